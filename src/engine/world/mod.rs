//! The simulation engine. Hosts with event loops, a network, and a plan of what happens to
//! them.
//!
//! [`World::new`] takes a plan and a seed. [`World::run_until`] dispatches events. A world is plain
//! data, so a clone is a checkpoint. [`World::act`] applies faults and operators' commands.
//!
//! Start with `event`.
//!
//! | topic | modules |
//! | --- | --- |
//! | event loops | `wake`, `turn`, `timers`, and `parking` (a shortcut for dead nodes) |
//! | TCP | `net`, `connect`, `io`, `retransmit`, `endpoint` |
//! | machines | `process`, `disk`, and `real` (the hosts of real servers) |
//! | up to time zero | `build`, `formation`, `settled` |
//! | steps | `act`, `links`, `operator`, `routine`, and `faults` (those that overlap) |
//! | observers | `probe`, `journal` (the faults so far), `readings` (figures over time) |

mod act;
mod addresses;
mod build;
pub mod conf_file;
mod connect;
mod data_limit;
pub mod dataset;
mod disk;
mod endpoint;
mod event;
mod external;
mod faults;
pub mod files;
mod formation;
pub mod host;
mod inbox;
mod io;
pub mod journal;
mod layout;
mod links;
pub mod net;
mod operator;
mod parking;
mod placeholders;
pub mod plan;
pub mod probe;
mod process;
pub mod queue;
pub mod readings;
pub(crate) mod real;
pub(crate) mod rejections;
mod resend;
mod retransmit;
pub mod routine;
mod settled;
mod steps;
pub mod time_travel;
mod timers;
pub mod trigger;
mod turn;
pub mod unsimulated;
mod wake;
mod weight;

use std::{collections::BTreeMap, sync::Arc};

use crate::base::{Dur, IdVec, Quantiles, SimTime, rng::mix};
use crate::params::Declared;
use crate::redis::tools::clients::Backends;
use crate::redis::{ConnIds, Databases, Effect, File, registry::Registry};
use crate::trace::{Event, Fact, FactId, HostId, Level, Trace};
use addresses::{AddressBook, NodePort};
pub use event::Ev;
pub use formation::FORMATION_LIMIT;
use host::{Host, Program};
use net::Network;
use plan::Plan;
use queue::Queue;

/// Stands in for a host where there is none, such as for the operator or for a network fault.
pub const NO_HOST: HostId = HostId::NONE;

/// The complete state of a simulated deployment at one point in its run.
#[derive(Clone, Debug)]
pub struct World {
    // The input.
    pub plan: Arc<Plan>,
    pub seed: u64,
    /// Seed for new random streams. It differs from `seed` only while forming a deployment that
    /// several runs share. See [`Plan::formations`].
    stream_seed: u64,
    // Copies of parts of the plan.
    boot_model: Quantiles,
    pub(crate) declared: Declared,

    // Time and events.
    now: SimTime,
    queue: Queue,
    /// Exclusive upper bound on how far [`Ev::Cron`] may fast-forward the clock when nothing else
    /// is due.
    fast_forward_limit: SimTime,
    /// The host whose cron event is being handled. `None` during other events.
    ticking: Option<HostId>,
    /// The effects of the current turn.
    outbox: Vec<Effect>,
    /// These are not in the digest. See `parking`.
    events_of_retries: u64,
    events_since_data_check: usize,

    // Hosts and the network.
    pub names: Registry,
    pub hosts: IdVec<HostId, Host>,
    pub net: Network,
    addresses: AddressBook,
    /// Allocates ids for new connections.
    conns: ConnIds,
    /// Sequence number of the current write. On an outgoing bus link, all messages of a write share
    /// a TCP segment.
    write_number: u32,
    external: external::External,
    /// The master and the addresses behind the applications' one address, if they use one.
    endpoint: Option<(HostId, Backends)>,

    // Progress through the plan.
    forming: formation::Forming,
    /// When the nodes came to agree, if the run then had to diverge from others. See `formation`.
    pub agreed_at: Option<SimTime>,
    /// When the deployment was formed. The plan's step times are relative to this.
    pub formed_at: Option<SimTime>,
    pub(crate) waiting: Vec<trigger::Waiting>,
    pub routines: routine::Routines,
    faults: faults::Faults,

    // The operator.
    operator: operator::OperatorState,
    /// Replies to operator commands, as (time, node, reply text, reply value).
    pub replies: Vec<(SimTime, HostId, String, crate::resp::Value)>,
    /// The operator's files, keyed by path.
    pub files: BTreeMap<String, File>,

    // Records for observers.
    pub trace: Trace,
    /// What has ended real processes against the plan.
    pub mishaps: Vec<real::Mishap>,
    pub stances: probe::stances::Stances,
    shards: probe::shards::Shards,
    pub journal: journal::Journal,
    readings: readings::Readings,
    pub(crate) rejections: Vec<rejections::Rejection>,
    /// What each master had in memory when its process last ended, if the ledger needs that.
    last_data: BTreeMap<HostId, Databases>,
    /// `None` unless somebody watches the run.
    tap: Option<probe::tap::Tap>,
    command_writes: Vec<probe::command_writes::CommandWrite>,
}

/// File names on a node's disk.
pub const DUMP: &str = "dump.rdb";
pub const NODES_CONF: &str = "nodes.conf";

impl World {
    pub fn now(&self) -> SimTime {
        self.now
    }

    /// Converts `t` to microseconds since the deployment was formed, or since the start of the run
    /// if it has not formed yet.
    pub fn since_formed(&self, t: SimTime) -> i64 {
        t.0 as i64 - self.formed_at.unwrap_or_default().0 as i64
    }

    /// Returns the number of events dispatched so far, excluding [`Ev::Cron`]. The two events of a
    /// retry after a refusal count when it begins, even if a shortcut skips them.
    pub fn dispatched(&self) -> u64 {
        self.trace.digest.events() + self.events_of_retries
    }

    pub fn next_time(&self) -> Option<SimTime> {
        self.queue.next_time()
    }

    pub fn host(&self, name: &str) -> Option<HostId> {
        self.names.find_host(name)
    }

    /// Stops a client from sending further requests. Replies to outstanding ones are still counted.
    pub fn stop_client(&mut self, host: HostId) {
        match &mut self.hosts[host].program {
            Some(Program::Client(c)) => c.stop(),
            Some(Program::SentinelClient(c)) => c.stop(),
            _ => {}
        }
    }

    /// Dispatches the next event. Returns false if there is none.
    pub fn step(&mut self) -> bool {
        self.dispatch_next(SimTime::MAX, SimTime::ZERO)
    }

    /// Dispatches the next event if it is due by `t`. Returns false if it is not.
    pub fn step_until(&mut self, t: SimTime) -> bool {
        self.dispatch_next(t, t)
    }

    /// Dispatches all events up to and including `t`, and sets the clock to `t`.
    pub fn run_until(&mut self, t: SimTime) {
        while self.step_until(t) {}
        self.now = self.now.max(t);
        self.catch_up_all();
    }

    pub fn run_for(&mut self, d: Dur) {
        self.run_until(self.now + d);
    }

    /// Reseeds all randomness from here on: latencies, delays, election jitter and clients' keys.
    /// In-flight messages and armed timers are unaffected. Branching at the same time with the same
    /// salt always gives the same run.
    pub fn branch(&mut self, salt: u64) {
        self.catch_up_all();
        self.unpark_all_links();
        self.seed = mix(self.seed ^ mix(salt));
        self.stream_seed = self.seed;
        self.net.branch(salt);
        for host in self.hosts.iter_mut() {
            host.rng.branch(salt);
            if let Some(program) = &mut host.program {
                program.branch(salt);
            }
        }
    }

    pub(crate) fn emit(&mut self, host: HostId, cause: FactId, fact: Fact) -> FactId {
        if fact.level() == Level::Headline {
            self.trace.digest.detail(self.now.0);
        }
        let clock = match self.hosts.get(host) {
            Some(host) => host.clock.read(self.now).0,
            None => self.plan.epoch_us + self.now.0,
        };
        let id = self.trace.emit(Event { at: self.now, clock, host, cause, fact });
        if self.names.reports_events && id != cause {
            self.trigger_steps(id);
        }
        id
    }
}
