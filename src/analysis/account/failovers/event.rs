//! What one node does in a failover.

use super::Server;
use engine::base::SimTime;
use engine::trace::{CantFailover, DenyReason, FactId, FailoverKind, HostId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FailoverEvent {
    pub at: SimTime,
    pub host: HostId,
    /// The event of the trace.
    pub id: FactId,
    pub kind: EventKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// PFAIL or SDOWN.
    Suspects,
    /// Learns that another master or sentinel suspects the victim.
    GetsReport {
        from: HostId,
    },
    /// FAIL or ODOWN. `reports` is `None` if another node has taken the victim's address.
    Condemns {
        reports: Option<u32>,
        needed: u32,
    },
    /// Believes a FAIL message. Logs may not show its sender.
    HearsVerdict {
        from: Option<HostId>,
    },
    /// A sentinel ends ODOWN.
    RetractsVerdict,
    /// Neither suspects the victim nor considers it failed any more.
    ClearsSuspicion,

    /// Accepts CLUSTER FAILOVER or FAILOVER, or begins the attempt that SENTINEL FAILOVER asks for.
    Commanded(FailoverKind),
    /// The victim stops writes, so that its replica can catch up.
    PausesWrites,
    /// The victim gives up waiting for its replica.
    ResumesWrites,
    LearnsOffset,
    CatchesUp,
    /// A replica gives up CLUSTER FAILOVER.
    CommandTimesOut,

    SchedulesElection {
        delay_ms: i64,
        rank: u32,
        offset: i64,
    },
    /// `rank` is `None` if another shard is the reason.
    MovesElection {
        added_ms: i64,
        rank: Option<u32>,
    },
    CannotFailOver(CantFailover),
    AsksForVotes {
        epoch: u64,
    },
    Votes {
        candidate: HostId,
        epoch: u64,
    },
    Refuses {
        candidate: HostId,
        why: DenyReason,
    },
    GetsVote {
        from: HostId,
        votes: u32,
        needed: u32,
    },
    IsElected,
    /// A replica abandons its election, or a sentinel was not elected in time.
    LosesElection,
    /// A candidate follows another master, or its process ends.
    Withdraws,

    /// The leader selects a replica.
    Selects(Server),
    FindsNoReplica,
    PromotionTimesOut,
    /// The winner becomes a master, or the leader sees that it has.
    Promotes,
    /// The victim becomes a replica.
    Rejoins,
}

impl EventKind {
    /// Returns whether the node now considers the victim FAIL or ODOWN.
    pub fn is_verdict(self) -> bool {
        matches!(self, EventKind::Condemns { .. } | EventKind::HearsVerdict { .. })
    }

    /// Returns whether a node stands for election, or says why it cannot.
    pub fn is_candidacy(self) -> bool {
        matches!(
            self,
            EventKind::SchedulesElection { .. }
                | EventKind::AsksForVotes { .. }
                | EventKind::CannotFailOver(_)
        )
    }

    pub fn is_command(self) -> bool {
        matches!(self, EventKind::Commanded(_))
    }

    /// Returns whether somebody tries to replace the victim.
    pub fn is_effort(self) -> bool {
        self.is_candidacy() || self.is_command()
    }
}

/// Returns the events from `from` up to and including `to`.
pub(super) fn between(events: &[FailoverEvent], from: SimTime, to: SimTime) -> &[FailoverEvent] {
    let past = &events[..events.partition_point(|event| event.at <= to)];
    &past[past.partition_point(|event| event.at < from)..]
}
