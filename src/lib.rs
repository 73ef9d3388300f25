//! Slotscope is a deterministic simulator of Redis Cluster, Valkey Cluster and Redis Sentinel.
//!
//! A run is `(Plan, Seed) -> Trace`. The same plan and seed always give the same events, on any
//! machine. Everything else writes plans or reads traces. Cargo features select the parts you need:
//!
//! | feature | contents | requires |
//! | --- | --- | --- |
//! | none | [`slot`]: hash slots of keys, using the processor's fastest instructions | |
//! | `engine` | simulated deployments: [`scenario`], [`world`], [`explain`] | |
//! | `lab` | experiments with many runs: [`lab`] | `engine` |
//! | `terminal` | screens and sockets: [`tui`], `serve`; with `lab` also `cli` | `engine` |
//!
//! All features are enabled by default. For hash slots only, set `default-features = false`.
//!
//! ```
//! use slotscope::slot::{Keys, key_slot, key_slots};
//!
//! assert_eq!(key_slot(b"{user:1000}.cart"), key_slot(b"user:1000"));
//! // Batches are several times as fast. This one contains `foo` and `bar`.
//! let mut slots = [0; 2];
//! key_slots(&Keys::packed(b"foobar", &[0, 3, 6])?, &mut slots);
//! assert_eq!(slots, [12182, 5061]);
//! # Ok::<(), slotscope::slot::BadOffsets>(())
//! ```
//!
//! With `engine`, run a scenario in which one of six nodes is killed. This also works with the path
//! of your own file:
//!
//! ```
//! use slotscope::{explain, scenario, trace::Level};
//! use std::path::Path;
//!
//! let scenario = scenario::load(Path::new("cluster/chapter-cluster"))
//!     .unwrap_or_else(|e| panic!("{e}"));
//! let outcome = scenario.run(1, Level::Headline);
//! assert!(outcome.ok(), "an expectation or an invariant failed");
//!
//! let world = &outcome.world;
//! for failover in explain::failovers(&world.trace, &world.names, &world.plan) {
//!     println!(
//!         "{} was replaced after {:?}",
//!         world.names.host_name(failover.victim),
//!         failover.outage()
//!     );
//! }
//! ```
//!
//! With `lab`, calculate statistics over several seeds. [`lab`] has an example with different
//! settings:
//!
//! ```
//! use slotscope::lab::stats::{Bootstrap, Summary};
//! use slotscope::{explain, scenario, trace::Level};
//! use std::path::Path;
//!
//! let scenario = scenario::load(Path::new("cluster/chapter-cluster"))
//!     .unwrap_or_else(|e| panic!("{e}"));
//! let failover = |seed| {
//!     let world = scenario.run(seed, Level::Headline).world;
//!     explain::failovers(&world.trace, &world.names, &world.plan)
//!         .first()?
//!         .outage()
//!         .map(|t| t.0 as f64 / 1e6)
//! };
//! let seconds: Vec<f64> = (1..=5).filter_map(failover).collect();
//! let summary = Summary::of("failover", &seconds, 5, Bootstrap { seed: 0, resamples: 100 })
//!     .expect("five failovers");
//! println!("median failover: {:.1} s", summary.median);
//! ```
//!
//! With `terminal`, render the player's screen as an image:
//!
//! ```
//! use slotscope::scenario;
//! use slotscope::tui::{
//!     Model,
//!     cast::settle,
//!     picture::picture,
//!     theme::{Depth, Theme},
//! };
//! use std::path::Path;
//!
//! let scenario = scenario::load(Path::new("cluster/chapter-cluster"))
//!     .unwrap_or_else(|e| panic!("{e}"));
//! let mut screen = Model::new(scenario.plan, 1, None, Theme::new(Depth::True), (120, 36));
//! settle(&mut screen);
//! assert!(picture(&screen).starts_with("<svg"));
//! ```
//!
//! # Entry points
//!
//! - the slot of a key, and its owner: [`slot::key_slot`], [`slot::even_split`]
//! - `CLUSTER NODES`, nodes.conf, `INFO`, redis.conf: [`redis_output::parse_nodes`],
//!   [`redis_output::parse_info`], [`params::parse_conf`]
//! - the Redis protocol: [`resp::Value`], [`resp::encode_command`]
//! - scenarios from files or text: [`scenario::load`], [`scenario::parse`],
//!   [`scenario::write`](fn@scenario::write)
//! - a run with its results: [`scenario::Scenario::run`], [`check::Outcome`]
//! - the causes of an outage: [`explain::failovers`], [`explain::sentinel::attempts`]
//! - a run that you can rewind and change: [`world::timeline::Timeline`]
//! - many runs, with distributions and the effect of settings: [`lab::experiment::Experiment`]
//! - the player's screen as an image: [`tui::picture::picture`]
//!
//! This documentation shows the entry points and the types that they need, and hides the other
//! public items. All public items keep their path and meaning in later releases. If one is renamed,
//! the old name stays as a deprecated alias. Only the internals of the engine may change:
//!
//! - the module `redis`, apart from the types that public items of other modules name
//! - the methods, fields and constants of a type that are `#[doc(hidden)]`
//! - whatever the crate `slotscope-engine` has, and this one does not export
//!
//! # Layers
//!
//! The modules are layers. A module only imports from modules above it in this table, which a test
//! checks. `slot` and the engine are crates of their own.
//!
//! | layer | module | contents |
//! | --- | --- | --- |
//! | L0 | [`slot`] | hash slots of keys, and sets of slots |
//! | L0 | [`base`] | time, random streams, distributions, typed ids, addresses |
//! | L1 | [`resp`] | RESP values, quoting, and the output format of redis-cli |
//! | L1 | [`params`] | the directives of redis.conf |
//! | L1 | [`redis_output`] | parsers for CLUSTER NODES, nodes.conf, INFO, SLOTS, SHARDS and LINKS |
//! | L1 | [`trace`] | the events of a run, each with its time, host and cause |
//! | L1 | `real_server` | the interface between the world and a real server that runs in it |
//! | L2 | `redis` | Redis, Sentinel, redis-cli and clients as pure state machines |
//! | L3 | [`world`] | a deterministic world: hosts, network, plan, time travel |
//! | L4 | `service` | when slots accepted writes, and otherwise why not |
//! | L4 | [`check`] | expectations of a scenario, and invariants of every run |
//! | L4 | `rerun` | what would happen if: a plan with a change, or a copy of a world |
//! | L4 | `platform` | the differences between Linux, macOS and Windows |
//! | L4 | `files` | reading and writing users' files, and escaping text for terminals |
//! | L4 | `report` | reports and errors for people: width, colour, tables and plurals |
//! | L5 | `support` | threads, quantiles and metrics |
//! | L5 | [`scenario`] | scenario files |
//! | L5 | [`explain`] | the phases, causes and votes of each failover |
//! | L5 | `hindsight` | the changes that would have reduced the harm of a run |
//! | L5 | `advice` | the verdict on a deployment, and remedies that have been simulated |
//! | L5 | `player` | everything that the terminal and the browser page share |
//! | L5 | [`lab`] | experiments with many runs, their statistics and reports |
//! | L5 | `ingest` | the failovers in the logs of a real deployment |
//! | L5 | `what_if` | what is wrong with a real deployment, and which failures it survives |
//! | L5 | `import` | scenarios from compose files, and from the replies of servers |
//! | L5 | `servers` | real servers on loopback: their ports, files and processes |
//! | L5 | `hunt` | the search for defects, its bug reports, and the comparison of two builds |
//! | L5 | `fidelity` | comparison with recordings and with real servers |
//! | L5 | `preload` | real servers as processes under a preloaded library |
//! | L5 | `keys` | lists of real keys, and how they spread over slots and masters |
//! | L6 | `web` | the engine of the browser page |
//! | L6 | [`tui`] | the terminal interface |
//! | L6 | `browser` | the browser page, served on loopback |
//! | L6 | `serve` | real clients connected to a simulated deployment |
//! | L6 | `cli` | the command line, one file per subcommand |

#![deny(unsafe_code)]
// Without all features, some parts of the engine are unused.
#![cfg_attr(
    all(feature = "engine", not(all(feature = "lab", feature = "terminal"))),
    allow(dead_code, unused_imports)
)]

#[cfg(feature = "engine")]
#[deny(clippy::disallowed_types, clippy::disallowed_methods)]
mod advice;

#[cfg(all(feature = "lab", feature = "terminal"))]
mod browser;
#[cfg(all(feature = "lab", feature = "terminal"))]
#[doc(hidden)]
#[allow(clippy::disallowed_types, clippy::disallowed_methods)] // the world outside: clocks, files
pub mod cli;
#[cfg(feature = "engine")]
mod deprecated;
#[cfg(feature = "engine")]
#[deny(clippy::disallowed_types, clippy::disallowed_methods)]
pub mod explain;
#[cfg(feature = "engine")]
mod exports;
#[cfg(feature = "lab")]
#[doc(hidden)]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
pub mod fidelity;
#[cfg(feature = "engine")]
#[doc(hidden)]
#[deny(clippy::disallowed_types, clippy::disallowed_methods)]
pub mod files;
#[cfg(feature = "engine")]
#[deny(clippy::disallowed_types, clippy::disallowed_methods)]
mod hindsight;
#[cfg(feature = "lab")]
#[doc(hidden)]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
pub mod hunt;
#[cfg(feature = "lab")]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
mod import;
#[cfg(feature = "lab")]
#[doc(hidden)]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
pub mod ingest;
#[cfg(all(feature = "lab", feature = "terminal"))]
#[allow(clippy::disallowed_types, clippy::disallowed_methods)] // floats, threads and the wall clock
mod keys;
#[cfg(feature = "lab")]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
pub mod lab;
#[cfg(feature = "engine")]
#[deny(clippy::disallowed_types, clippy::disallowed_methods)]
mod platform;
#[cfg(feature = "engine")]
#[doc(hidden)]
pub mod player;
#[cfg(all(feature = "lab", feature = "terminal"))]
mod preload;
#[cfg(feature = "engine")]
#[deny(clippy::disallowed_types, clippy::disallowed_methods)]
mod report;
#[cfg(feature = "engine")]
pub mod scenario;
#[cfg(feature = "terminal")]
#[doc(hidden)]
#[allow(clippy::disallowed_types, clippy::disallowed_methods)] // sockets and the wall clock
pub mod serve;
#[cfg(feature = "lab")]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
mod servers;
#[cfg(feature = "lab")]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
mod support;
#[cfg(feature = "terminal")]
#[allow(clippy::disallowed_types, clippy::disallowed_methods)] // the wall clock of the player
pub mod tui;
#[cfg(feature = "engine")]
#[doc(hidden)]
pub mod web;
#[cfg(feature = "lab")]
#[doc(hidden)]
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
pub mod what_if;

#[cfg(feature = "engine")]
#[doc(hidden)]
pub use deprecated::*;
#[cfg(feature = "engine")]
pub use exports::{base, check, params, redis_output, resp, trace, world};
#[cfg(feature = "engine")]
pub use slotscope_engine::id_type;
#[cfg(feature = "engine")]
#[doc(hidden)]
pub use slotscope_engine::redis;
#[cfg(feature = "engine")]
use slotscope_engine::{real_server, rerun, service};
#[doc(inline)]
pub use slotscope_slot as slot;
