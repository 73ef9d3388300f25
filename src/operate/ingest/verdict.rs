//! The state of a deployment when its logs end, and the lines that show it.

use super::elapsed;
use analysis::{Gate, LostMaster, Writes};
use engine::base::Dur;
use engine::trace::{HostId, sentinel::SentinelEvent};
use slot::SLOTS;
use support::Order as _;

/// A line of a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quote {
    pub host: HostId,
    pub clock: u64,
    pub text: String,
}

impl Quote {
    pub(super) fn new(host: HostId, clock: u64, text: &str) -> Quote {
        const MAX_BYTES: usize = 400;
        Quote { host, clock, text: text[..text.floor_char_boundary(MAX_BYTES)].into() }
    }

    pub(super) fn of_sentinel(host: HostId, clock: u64, event: &SentinelEvent) -> Quote {
        Quote::new(host, clock, &format!("{} {event}", event.event.name()))
    }
}

pub(super) fn latest<'a>(lines: impl IntoIterator<Item = &'a Quote>) -> Option<Quote> {
    lines.into_iter().max_by_key(|line| line.clock).cloned()
}

/// What a problem means for the deployment. The worst comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Harm {
    TwoMasters,
    /// Some writes find no master that accepts them.
    Outage,
    /// Replicas gave up their data for the copy of a master that had none, or older data.
    LostData,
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
pub struct LogProblem {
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

/// The lines that show a deployment at work. Silence shows nothing.
#[derive(Clone, Debug, Default)]
pub(super) struct SignsOfHealth {
    /// The latest line that shows a working master.
    pub master: Option<Quote>,
    /// Whether a replica has finished a sync.
    pub has_synced_replica: bool,
    /// Whether several processes have logged the same opinion.
    pub has_agreement: bool,
}

impl SignsOfHealth {
    /// Each part of a deployment needs its own signs, and the whole is as recent as the older one.
    fn and(self, other: SignsOfHealth) -> SignsOfHealth {
        let both = self.master.zip(other.master);
        SignsOfHealth {
            master: both.map(|(a, b)| std::cmp::min_by_key(a, b, |line| line.clock)),
            has_synced_replica: self.has_synced_replica && other.has_synced_replica,
            has_agreement: self.has_agreement && other.has_agreement,
        }
    }
}

/// The state when the logs end. A "no" needs a problem, and a "yes" needs a sign of health that no
/// problem contradicts. Otherwise the answer is `None`.
#[derive(Clone, Debug, Default)]
pub struct LogVerdict {
    /// The worst problem comes first.
    pub problems: Vec<LogProblem>,
    pub(super) health: SignsOfHealth,
    /// `HOST:PORT` of a node or sentinel that was running when the logs end.
    pub(super) running: Option<String>,
}

impl LogVerdict {
    pub(super) fn has(&self, harm: Harm) -> bool {
        self.problems.iter().any(|problem| problem.harm == harm)
    }

    /// Returns what the report for people says about writes, which is only that they fail.
    pub fn writes(&self) -> Writes {
        Writes {
            refused: if self.has(Harm::Outage) { None } else { Some(0) },
            unknown: SLOTS,
            masters: 1,
        }
    }

    /// Returns whether clients can write to exactly one master for each slot or group.
    pub fn writable(&self) -> Option<bool> {
        if self.has(Harm::Outage) || self.has(Harm::TwoMasters) {
            return Some(false);
        }
        self.writable_line().map(|_| true)
    }

    /// Returns the line that shows a working master, unless a problem casts doubt on it.
    pub fn writable_line(&self) -> Option<&Quote> {
        if self.has(Harm::Outage) || self.may_have_other_masters() {
            return None;
        }
        self.health.master.as_ref()
    }

    pub fn replicas_follow(&self) -> Option<bool> {
        if self.has(Harm::Replica) || self.has(Harm::SyncLoop) {
            return Some(false);
        }
        (self.health.has_synced_replica && self.writable_line().is_some()).then_some(true)
    }

    pub fn all_agree(&self) -> Option<bool> {
        if self.has(Harm::Disagreement) || self.has(Harm::TwoMasters) {
            return Some(false);
        }
        (self.health.has_agreement && !self.may_have_other_masters()).then_some(true)
    }

    fn may_have_other_masters(&self) -> bool {
        self.has(Harm::TwoMasters) || self.has(Harm::Doubt) || self.has(Harm::OldMaster)
    }

    /// Returns the step at which the worst problem is stuck.
    pub fn gate(&self) -> Option<Gate> {
        self.problems.first()?.gate
    }

    /// Puts the worst problem first. Of equal ones, one with a known cause comes first, then a
    /// doubt about which server is the master, and then the one with the earliest gate.
    pub(super) fn sort(&mut self) {
        self.problems.order_by_key(|p| {
            let is_about_masters = p.harm == Harm::Doubt && p.gate == Some(Gate::Clients);
            (p.harm, !p.has_cause, !is_about_masters, p.gate.is_none(), p.gate)
        });
    }

    /// Combines the verdicts for two parts of a deployment.
    pub(super) fn and(mut self, other: LogVerdict) -> LogVerdict {
        self.problems.extend(other.problems);
        self.health = self.health.and(other.health);
        self.running = self.running.or(other.running);
        self
    }
}
