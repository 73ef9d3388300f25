//! The record of one failover.

use super::cluster::ClusterDetails;
use super::{AttemptRecord, EventKind, FailoverEvent};
use engine::base::SimTime;
use engine::redis::registry::Registry;
use engine::service::{Availability, Outage};
use engine::trace::phase::Milestones;
use engine::trace::sentinel::Place;
use engine::trace::{FactId, FailoverKind, HostId};

/// Everything from the first suspicion of a master, or the first command, until that master is
/// replaced or the others give up. A suspicion that comes to nothing has a record, too.
#[derive(Clone, Debug, PartialEq)]
pub struct FailoverRecord {
    pub method: Method,
    pub kind: FailoverKind,
    /// The master that was to be replaced.
    pub victim: Server,
    pub winner: Option<Server>,
    /// `began` is always known. With sentinels, these are the milestones of the attempt that
    /// promoted the winner, or else of the last one.
    pub milestones: Milestones,
    pub detection: Detection,
    /// The elections in the order of their start, including those of rivals and latecomers.
    pub attempts: Vec<AttemptRecord>,
    /// What each node did, in the order of the trace.
    pub events: Vec<FailoverEvent>,
    pub first_write: Option<FirstWrite>,
    /// When the old master became a replica.
    pub rejoined: Option<SimTime>,
    /// When it ended without a winner, because no suspicion and no command was left.
    pub abandoned: Option<SimTime>,
}

/// Who replaces the master.
#[derive(Clone, Debug, PartialEq)]
pub enum Method {
    Cluster(Box<ClusterDetails>),
    /// Each attempt has the details, in `AttemptRecord::leadership`.
    Sentinel,
    /// `REPLICAOF NO ONE` or `FAILOVER`, without a cluster or sentinels.
    Command,
}

/// A master or a replica. Sentinels may watch an address at which no node listens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Server {
    Host(HostId),
    Address(Place),
}

/// What began a failover, and how the failure was noticed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Detection {
    /// The fault or command. Without one, the failover begins with the step that delayed the
    /// master's messages, or else with the first suspicion.
    pub trigger: Option<FactId>,
    /// `None` in a failover by command, like `agreement`.
    pub suspicion: Option<FirstSuspicion>,
    pub agreement: Option<Agreement>,
}

/// The first PFAIL or SDOWN.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FirstSuspicion {
    pub by: HostId,
    pub at: SimTime,
    /// The `cluster-node-timeout` or `down-after-milliseconds` that was in force, if known.
    pub timeout_ms: Option<u64>,
    /// For how long a sentinel had had no answer.
    pub silent_ms: Option<i64>,
    /// For how long the master had told a sentinel that it is a replica, if that was the reason.
    pub replica_ms: Option<i64>,
}

/// The first FAIL, or the leader's ODOWN.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Agreement {
    pub by: HostId,
    /// The number of masters or sentinels that suspected the master.
    pub count: u32,
    pub needed: u32,
}

/// The first write that the winner accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FirstWrite {
    pub at: SimTime,
    /// `None` if no client had been refused, because the trace then names none.
    pub client: Option<HostId>,
}

impl Server {
    pub fn host(self) -> Option<HostId> {
        match self {
            Server::Host(host) => Some(host),
            Server::Address(_) => None,
        }
    }

    pub fn name(self, names: &Registry) -> String {
        match self {
            Server::Host(host) => names.host_name(host).to_string(),
            Server::Address(at) => format!("{}:{}", at.address(), at.port),
        }
    }
}

impl FailoverRecord {
    /// Returns the time of the fault or command, or else of the first suspicion.
    pub fn began(&self) -> SimTime {
        self.milestones.began.unwrap_or_default()
    }

    pub fn is_about(&self, master: HostId) -> bool {
        self.victim == Server::Host(master)
    }

    pub fn winner_host(&self) -> Option<HostId> {
        self.winner?.host()
    }

    pub fn is_won(&self) -> bool {
        self.winner.is_some()
    }

    pub fn is_won_by(&self, time: SimTime) -> bool {
        self.milestones.promoted.is_some_and(|won| won <= time)
    }

    /// Returns whether it was won or abandoned at that time or earlier.
    pub fn is_over_by(&self, time: SimTime) -> bool {
        self.is_won_by(time) || self.abandoned.is_some_and(|end| end <= time)
    }

    /// Returns whether a replica, a sentinel or a command has tried to replace the master, so far
    /// without success.
    pub fn is_failed(&self) -> bool {
        !self.is_won() && self.events.iter().any(|event| event.kind.is_effort())
    }

    /// Returns whether reports tell of it: it was won or tried, or a cluster lost the master.
    pub fn is_notable(&self) -> bool {
        self.is_won() || self.is_failed() || self.cluster().is_some_and(|it| it.is_victim_lost)
    }

    pub fn cluster(&self) -> Option<&ClusterDetails> {
        if let Method::Cluster(details) = &self.method { Some(details) } else { None }
    }

    /// Returns the attempt that promoted the winner, or else the last one.
    pub fn deciding_attempt(&self) -> Option<&AttemptRecord> {
        self.attempts.iter().find(|attempt| attempt.has_promoted()).or(self.attempts.last())
    }

    /// Returns the attempts from the trigger up to the promotion.
    pub fn contest(&self) -> &[AttemptRecord] {
        let won = self.milestones.promoted.unwrap_or(SimTime::MAX);
        let first = self.attempts.partition_point(|attempt| attempt.began < self.began());
        let end = self.attempts.partition_point(|attempt| attempt.began <= won);
        &self.attempts[first.min(end)..end]
    }

    /// Returns the events from `from` up to and including `to`.
    pub fn events_between(&self, from: SimTime, to: SimTime) -> &[FailoverEvent] {
        super::event::between(&self.events, from, to)
    }

    /// Returns the time of the first event of a kind.
    pub fn first_time(&self, test: impl Fn(EventKind) -> bool) -> Option<SimTime> {
        self.events.iter().find(|event| test(event.kind)).map(|event| event.at)
    }

    /// Returns the outage that the promotion explains.
    pub fn outage<'a>(&self, availability: &'a Availability) -> Option<&'a Outage> {
        let times = &self.milestones;
        availability.outage_of(self.victim.host()?, times.outage_start()?, times.promoted?)
    }
}
