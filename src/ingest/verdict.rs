//! The state of a deployment when its logs end, and the lines that show it.

use super::elapsed;
use crate::advice::standing::Writes;
use crate::base::Dur;
use crate::explain::gate::Gate;
use crate::explain::obstacle::LostMaster;
use crate::slot::SLOTS;
use crate::trace::HostId;

/// A line of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Quote {
    pub host: HostId,
    pub clock: u64,
    pub text: String,
}

impl Quote {
    pub(super) fn new(host: HostId, clock: u64, text: &str) -> Quote {
        const MAX_BYTES: usize = 400;
        Quote { host, clock, text: text[..text.floor_char_boundary(MAX_BYTES)].into() }
    }
}

/// What a problem means for the deployment. The worst comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Harm {
    /// Some writes find no master that accepts them.
    Outage,
    /// Replicas gave up their data for the copy of an empty master.
    LostData,
    TwoMasters,
    /// There may be an outage or a second master. The logs do not decide it.
    Doubt,
    /// A master that was replaced is out of reach, so it may not know that.
    OldMaster,
    /// A full sync has discarded replication, which need not have had any writes.
    Discarded,
    Disagreement,
    /// A replica begins one full sync after another.
    SyncLoop,
    /// A node that should be a replica does not follow its master.
    Replica,
    /// Nothing is affected until a master fails.
    Risk,
    /// A replica gave no protection for some time, which is over.
    Past,
}

impl Harm {
    /// Returns whether it is, or may be, worse than an outage that has ended.
    pub fn outranks_downtime(self) -> bool {
        self <= Harm::Doubt
    }
}

/// Something that is still wrong when the logs end, or harm that no outage accounts for.
#[derive(Clone, Debug)]
pub(crate) struct LogProblem {
    pub harm: Harm,
    /// The step at which the failover is stuck.
    pub gate: Option<Gate>,
    /// One short sentence.
    pub text: String,
    /// Further sentences about the cause.
    pub details: Vec<String>,
    pub evidence: Quote,
    /// Whether a master is down and has not been replaced.
    pub is_master_down: bool,
    /// The master that is considered down, if it is known which node it is.
    pub(super) down_master: Option<HostId>,
    /// When the failover could begin, unless a line shows that it has failed at `gate`.
    pub(super) pending_since: Option<u64>,
    /// Whether a line shows the cause, so that the running servers have nothing to add.
    pub(super) has_cause: bool,
}

impl LogProblem {
    pub(super) fn new(harm: Harm, text: String, evidence: &Quote) -> LogProblem {
        LogProblem {
            harm,
            gate: None,
            text,
            details: Vec::new(),
            evidence: evidence.clone(),
            is_master_down: false,
            down_master: None,
            pending_since: None,
            has_cause: false,
        }
    }

    /// Returns how long the failover had been under way when the logs `end`, if a healthy one can
    /// take that long.
    pub(super) fn early_end(&self, end: u64) -> Option<Dur> {
        const USUAL_FAILOVER: Dur = Dur::secs(3);
        Some(elapsed(self.pending_since?, end)).filter(|time| *time < USUAL_FAILOVER)
    }

    pub(super) fn at(self, gate: Gate) -> LogProblem {
        LogProblem { gate: Some(gate), ..self }
    }

    /// Adds the known reasons why nobody takes over.
    pub(super) fn with_reasons(mut self, lost: &LostMaster) -> LogProblem {
        self.details.extend(lost.obstacles().iter().map(|obstacle| lost.sentence(obstacle)));
        self
    }

    pub(super) fn because(mut self, detail: String) -> LogProblem {
        self.details.push(detail);
        self
    }
}

/// What is wrong when the logs end. Logs can show that something fails, but not that it works.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogVerdict {
    /// The worst problem comes first.
    pub problems: Vec<LogProblem>,
    /// `HOST:PORT` of a node or sentinel that was running when the logs end.
    pub(super) running: Option<String>,
}

impl LogVerdict {
    fn has(&self, harm: Harm) -> bool {
        self.problems.iter().any(|problem| problem.harm == harm)
    }

    pub fn writes(&self) -> Writes {
        Writes {
            refused: if self.has(Harm::Outage) { None } else { Some(0) },
            unknown: SLOTS,
            // No line shows that a master accepts writes.
            has_two_masters: false,
        }
    }

    pub fn has_lagging_replica(&self) -> bool {
        self.has(Harm::Replica) || self.has(Harm::SyncLoop)
    }

    pub fn has_disagreement(&self) -> bool {
        self.has(Harm::Disagreement) || self.has(Harm::TwoMasters)
    }

    /// Returns the step at which the worst problem is stuck.
    pub fn gate(&self) -> Option<Gate> {
        self.problems.first()?.gate
    }

    /// Puts the worst problem first. Of equal ones, one with a known cause comes first, and then
    /// the one with the earliest gate.
    pub(super) fn sort(&mut self) {
        self.problems.sort_by_key(|p| (p.harm, !p.has_cause, p.gate.is_none(), p.gate));
    }

    /// Combines the verdicts for two parts of a deployment.
    pub(super) fn and(mut self, other: LogVerdict) -> LogVerdict {
        self.problems.extend(other.problems);
        self.running = self.running.or(other.running);
        self
    }
}
