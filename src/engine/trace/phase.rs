//! The milestones of a failover, and the phases between them.
//!
//! Whoever observes a failover fills in [`Milestones`]: the account of a run, or the reader of
//! real logs. Any milestone may be missing. [`Milestones::phases`] is the only
//! place that turns them into phases, and [`Milestones::outage`] is their sum.
//!
//! | failover | phases of the outage |
//! | --- | --- |
//! | Cluster | silence, agreement, (failed attempt,) election delay, votes, first write |
//! | `CLUSTER FAILOVER` | (wait,) request, offset, catch-up, start, votes, first write |
//! | Sentinel | as Cluster, with selection, instruction and promotion after the votes |
//! | `SENTINEL FAILOVER` | (wait,) start, then as above from the votes on |

use std::fmt;

use crate::base::{Dur, Localized, SimTime, localized};

/// A phase of a failover. The variants are in chronological order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    Silence,
    Agreement,
    /// Silence and agreement together, if the first suspicion is unknown.
    Detection,
    FailedAttempt,
    ElectionDelay,
    /// The master is down, and the command that will replace it has not been given yet.
    Wait,
    Request,
    Offset,
    CatchUp,
    Start,
    Votes,
    Selection,
    Instruction,
    Promotion,
    /// The time between two milestones if those in between are unknown.
    Unknown,
    FirstWrite,
    Reconfiguration,
    Propagation,
}

impl Phase {
    pub const ALL: [Phase; 18] = [
        Phase::Silence,
        Phase::Agreement,
        Phase::Detection,
        Phase::FailedAttempt,
        Phase::ElectionDelay,
        Phase::Wait,
        Phase::Request,
        Phase::Offset,
        Phase::CatchUp,
        Phase::Start,
        Phase::Votes,
        Phase::Selection,
        Phase::Instruction,
        Phase::Promotion,
        Phase::Unknown,
        Phase::FirstWrite,
        Phase::Reconfiguration,
        Phase::Propagation,
    ];

    /// Returns the name that people read.
    pub const fn name(self) -> Localized {
        match self {
            Phase::Silence => localized("silence", "无响应"),
            Phase::Agreement => localized("agreement", "达成共识"),
            Phase::Detection => localized("detection", "故障检测"),
            Phase::FailedAttempt => localized("failed attempt", "失败的选举"),
            Phase::ElectionDelay => localized("election delay", "选举前等待"),
            Phase::Wait => localized("wait", "等待命令"),
            Phase::Request => localized("request", "请求"),
            Phase::Offset => localized("offset", "获取偏移量"),
            Phase::CatchUp => localized("catch-up", "追平数据"),
            Phase::Start => localized("start", "发起"),
            Phase::Votes => localized("votes", "投票"),
            Phase::Selection => localized("selection", "挑选从节点"),
            Phase::Instruction => localized("instruction", "下达命令"),
            Phase::Promotion => localized("promotion", "提升"),
            Phase::Unknown => localized("not recorded", "没有记录"),
            Phase::FirstWrite => localized("first write", "首次写入"),
            Phase::Reconfiguration => localized("reconfiguration", "重新配置"),
            Phase::Propagation => localized("propagation", "传播"),
        }
    }

    /// Returns the name that programs read, in JSON and in the metric `phase: KEY`.
    pub const fn key(self, by_sentinels: bool) -> &'static str {
        match self {
            Phase::Silence => "silence",
            Phase::Agreement => "agreement",
            Phase::Detection => "detection",
            Phase::FailedAttempt => "failed attempt",
            Phase::ElectionDelay if by_sentinels => "epoch",
            Phase::ElectionDelay => "election delay",
            Phase::Wait => "wait",
            Phase::Request => "request",
            Phase::Offset => "offset",
            Phase::CatchUp => "catch-up",
            Phase::Start if by_sentinels => "command",
            Phase::Start => "start",
            Phase::Votes if by_sentinels => "election",
            Phase::Votes => "votes",
            Phase::Selection => "selection",
            Phase::Instruction => "order",
            Phase::Promotion => "promotion",
            Phase::Unknown => "not recorded",
            // With sentinels, the key `first write` counts from the replica's REPLICAOF NO ONE,
            // and so overlaps the promotion.
            Phase::FirstWrite if by_sentinels => "first write after promotion",
            Phase::FirstWrite => "first write",
            Phase::Reconfiguration => "reconfiguration",
            Phase::Propagation if by_sentinels => "switch",
            Phase::Propagation => "propagation",
        }
    }

    /// Returns the phase that has this [key](Phase::key).
    pub fn with_key(key: &str, by_sentinels: bool) -> Option<Phase> {
        Phase::ALL.into_iter().find(|phase| phase.key(by_sentinels) == key)
    }

    /// Returns false for the phases that go on while clients can already write.
    pub fn is_part_of_outage(self) -> bool {
        self <= Phase::FirstWrite
    }
}

impl fmt::Display for Phase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.name().fmt(f)
    }
}

/// When a phase began and ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PhaseTime {
    pub phase: Phase,
    pub from: SimTime,
    pub to: SimTime,
}

impl PhaseTime {
    pub fn length(self) -> Dur {
        self.to.since(self.from)
    }
}

/// The times of one failover. A milestone is `None` if it was not reached or not observed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Milestones {
    pub by_sentinels: bool,
    /// Whether a command started the failover.
    pub is_manual: bool,
    /// When the master went down, if that was before the command that replaced it.
    pub down_since: Option<SimTime>,
    /// The fault or the command.
    pub began: Option<SimTime>,
    /// The first PFAIL or SDOWN.
    pub suspected: Option<SimTime>,
    /// The last node of a cluster marked the master PFAIL.
    pub suspected_by_all: Option<SimTime>,
    /// The first FAIL, or the leader's ODOWN.
    pub failed: Option<SimTime>,
    /// The last node of a cluster marked the master FAIL.
    pub failed_by_all: Option<SimTime>,
    /// In a cluster, the winner scheduled the election that it won.
    pub scheduled: Option<SimTime>,
    /// The pause after a failed attempt ended: a replica scheduled its next election, or a sentinel
    /// asked for votes again.
    pub retried: Option<SimTime>,
    /// In `CLUSTER FAILOVER`, the master paused writes.
    pub paused: Option<SimTime>,
    /// In `CLUSTER FAILOVER`, the replica learned its master's last offset.
    pub offset_known: Option<SimTime>,
    /// In `CLUSTER FAILOVER`, the replica reached that offset.
    pub caught_up: Option<SimTime>,
    /// The winning replica or the leader asked for votes.
    pub asked: Option<SimTime>,
    /// In a cluster, the winner got its first vote in any election.
    pub first_vote: Option<SimTime>,
    /// A sentinel was elected leader. A cluster's election ends with `promoted`.
    pub elected: Option<SimTime>,
    /// The leader selected a replica.
    pub selected: Option<SimTime>,
    /// The leader sent REPLICAOF NO ONE.
    pub instructed: Option<SimTime>,
    /// The replica won its election, or the leader saw that it is a master.
    pub promoted: Option<SimTime>,
    /// The new master accepted its first write. In a cluster without writes, it was ready to.
    pub writable: Option<SimTime>,
    /// The other replicas followed the new master.
    pub reconfigured: Option<SimTime>,
    /// The last node or sentinel learned of the new master.
    pub propagated: Option<SimTime>,
    /// The last running node's `cluster_state` became `ok`. `None` if no state changed, or if a
    /// node ends in `fail`.
    pub all_ok: Option<SimTime>,
    /// The attempt ended without a promotion. This ends the phase that was under way.
    pub given_up: Option<SimTime>,
}

impl Milestones {
    /// Returns the milestones of a cluster under their names in JSON, metrics and recordings.
    pub fn named(&self) -> [(&'static str, Option<SimTime>); 11] {
        [
            ("pfail_first", self.suspected),
            ("pfail_last", self.suspected_by_all),
            ("fail_first", self.failed),
            ("fail_last", self.failed_by_all),
            ("scheduled", self.scheduled),
            ("election_start", self.asked),
            ("vote_first", self.first_vote),
            ("won", self.promoted),
            ("slots_served", self.writable),
            ("views_converged", self.propagated),
            ("state_ok_last", self.all_ok),
        ]
    }

    /// Returns the phases that are over: first those of the outage, without gaps, and then those
    /// that go on while clients can write.
    pub fn phases(&self) -> Vec<PhaseTime> {
        let mut phases = self.outage_phases();
        let Some(from) = self.promoted else { return phases };
        let later =
            [(Phase::Reconfiguration, self.reconfigured), (Phase::Propagation, self.propagated)];
        for (phase, end) in later {
            if let Some(to) = end.filter(|&to| from <= to) {
                phases.push(PhaseTime { phase, from, to });
            }
        }
        phases
    }

    /// Returns the phases that add up to the outage.
    pub fn outage_phases(&self) -> Vec<PhaseTime> {
        let mut phases = Vec::new();
        let mut reached = self.outage_start();
        // If a milestone is missing, `reached` is the beginning of an earlier phase than the next.
        let mut has_skipped = false;
        for (phase, milestone) in self.steps() {
            let end = if has_skipped { milestone } else { milestone.or(self.given_up) };
            let Some(to) = end.filter(|&to| reached.is_none_or(|from| from <= to)) else {
                has_skipped = true;
                continue;
            };
            let phase = match phase {
                _ if !has_skipped => phase,
                Phase::Agreement => Phase::Detection,
                _ => Phase::Unknown,
            };
            if let Some(from) = reached {
                phases.push(PhaseTime { phase, from, to });
            }
            if self.promoted.is_none() && self.given_up == Some(to) {
                break;
            }
            reached = Some(to);
            has_skipped = false;
        }
        phases
    }

    /// Returns the phases that this failover goes through, each with its end.
    fn steps(&self) -> Vec<(Phase, Option<SimTime>)> {
        let mut steps = Vec::new();
        // Some failovers skip these phases.
        let optional = |phase: Phase, end: Option<SimTime>| end.map(|_| (phase, end));
        if self.is_manual {
            steps.extend(optional(Phase::Wait, self.down_since.and(self.began)));
            steps.extend(optional(Phase::Request, self.paused));
            steps.extend(optional(Phase::Offset, self.offset_known));
            steps.extend(optional(Phase::CatchUp, self.caught_up));
            // TAKEOVER asks for no votes.
            steps.push((Phase::Start, self.asked.or(self.promoted)));
        } else {
            // A node can be marked FAIL before anybody suspects it, if it has lost its address.
            let is_in_order = |at: &SimTime| self.failed.is_none_or(|failed| *at <= failed);
            steps.push((Phase::Silence, self.suspected.filter(is_in_order)));
            steps.push((Phase::Agreement, self.failed));
            steps.extend(optional(Phase::FailedAttempt, self.retried));
            steps.push((Phase::ElectionDelay, self.asked));
        }
        if self.by_sentinels {
            steps.push((Phase::Votes, self.elected));
            steps.push((Phase::Selection, self.selected));
            steps.push((Phase::Instruction, self.instructed));
            steps.push((Phase::Promotion, self.promoted));
        } else if self.asked.is_some() || !self.is_manual {
            steps.push((Phase::Votes, self.promoted));
        }
        steps.extend(optional(Phase::FirstWrite, self.writable.and(self.outage_end())));
        steps
    }

    /// Returns the time of the fault or, if the master was running, of the command.
    pub fn outage_start(&self) -> Option<SimTime> {
        self.down_since.or(self.began)
    }

    /// Returns whether a command replaced a master that was running.
    pub fn is_planned(&self) -> bool {
        self.is_manual && self.down_since.is_none()
    }

    /// Returns when clients could write again. Sentinels name the new master from its promotion
    /// on, so that ends the outage if no write was seen.
    pub fn outage_end(&self) -> Option<SimTime> {
        if self.by_sentinels { self.writable.max(self.promoted) } else { self.writable }
    }

    /// Returns the time from the fault or command until clients could write again.
    pub fn outage(&self) -> Option<Dur> {
        Some(self.outage_end()?.since(self.outage_start()?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: u64) -> Option<SimTime> {
        Some(SimTime(ms * 1000))
    }

    fn lengths(milestones: Milestones) -> Vec<(&'static str, u64)> {
        let phases = milestones.phases().into_iter();
        phases.map(|time| (time.phase.name().en, time.length().0 / 1000)).collect()
    }

    #[test]
    fn missing_milestones_do_not_lengthen_a_named_phase() {
        let logged = Milestones {
            began: at(0),
            failed: at(30),
            promoted: at(37),
            writable: at(38),
            ..Milestones::default()
        };
        assert_eq!(lengths(logged), [("detection", 30), ("not recorded", 7), ("first write", 1)]);
        assert_eq!(logged.outage(), Some(Dur::ms(38)));
        let without_fault = Milestones { began: None, asked: at(35), ..logged };
        assert_eq!(lengths(without_fault)[0], ("election delay", 5));
        assert_eq!(without_fault.outage(), None);
    }

    #[test]
    fn giving_up_ends_the_phase_under_way() {
        let attempt = Milestones {
            by_sentinels: true,
            is_manual: true,
            began: at(0),
            asked: at(1),
            given_up: at(11),
            ..Milestones::default()
        };
        assert_eq!(lengths(attempt), [("start", 1), ("votes", 10)]);
        assert_eq!(attempt.outage(), None);
    }

    #[test]
    fn keys_are_unique() {
        for phase in Phase::ALL {
            for by_sentinels in [false, true] {
                assert_eq!(Phase::with_key(phase.key(by_sentinels), by_sentinels), Some(phase));
            }
        }
    }
}
