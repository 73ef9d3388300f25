//! `what-if`: what is wrong with a real deployment now, and what happens when any node, host,
//! rack or zone fails, or any two of them.
//!
//! `evidence` reads or collects the replies of its processes. `trouble` rebuilds its present state
//! in the simulator, for advice. The other modules are about failures that have not happened yet.
//!
//! [`layout`] reads the nodes and their hosts, [`loss`] applies Redis's rules to a set of failed
//! nodes (using the counts in `shards`), and [`moves`] looks for the fewest commands that let the
//! cluster recover automatically from any single failure. `survey` checks the failure of each node,
//! host, rack and zone, and groups equivalent cases. [`trial`] simulates one case from each group,
//! on an `extract` if the cluster is large. [`sentinels`] and [`rearrange`] do the same for
//! Sentinel deployments. `procedure` turns the changes into a script, and rehearses it. Start with
//! [`loss::verdict`].

pub(crate) mod advice;
pub(crate) mod answers;
mod compare;
pub(crate) mod evidence;
pub(crate) mod extract;
pub mod grow;
mod host_map;
pub mod instance;
pub mod layout;
pub(crate) mod loopback;
pub mod loss;
pub mod moves;
pub(crate) mod outages;
mod places;
pub(crate) mod procedure;
pub(crate) mod promotion;
pub(crate) mod proof;
pub(crate) mod read;
pub mod rearrange;
mod search;
mod sentinel_trial;
pub mod sentinels;
pub(crate) mod shards;
pub(crate) mod simulated;
pub(crate) mod survey;
pub mod trial;
pub(crate) mod trouble;
pub(crate) mod weakening;

pub(crate) use engine::redis_output::is_loopback;
pub use layout::Layout;
pub use loss::Class;
