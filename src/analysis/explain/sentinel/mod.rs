//! Explains Sentinel failovers: the phases, votes and timers of each attempt, and which host
//! failures the deployment survives.
//!
//! [`attempts`] needs a trace with all events up to `Level::Notice`, because these include the
//! [reasons](engine::trace::thought) for a sentinel's decisions. `attempt` words the record of an
//! attempt, `steps` its phases, `votes` the votes, `clocks` the timers, and `mechanism` the unusual
//! circumstances. `placement` builds the table of host failures.

mod attempt;
mod clocks;
mod known;
mod lost;
mod mechanism;
mod placement;
mod steps;
mod votes;

use engine::base::{Dur, SimTime, tr};
use engine::trace::{FactId, HostId, phase, thought::Eligible};

pub use attempt::analyse;
pub use attempt::attempts;
pub(super) use lost::lost_masters;
pub use placement::{NO_NEW_CLIENTS, placements_now};
pub use placement::{Placement, Row};
pub(super) use steps::recap;

/// One sentinel's attempt at a failover.
#[derive(Clone, Debug)]
pub struct Attempt {
    /// The name of the monitored master.
    pub group: String,
    /// The sentinel that leads the attempt.
    pub by: HostId,
    pub epoch: u64,
    /// Whether SENTINEL FAILOVER triggered the attempt. A manual failover needs no votes unless it
    /// is COORDINATED.
    pub manual: bool,
    /// The master to replace.
    pub master: String,
    /// The fault or command that triggered the attempt. If this is `None`, `injected_at` is the
    /// time of the step that delayed the master's messages, or else the time at which the first
    /// sentinel considered the master down.
    pub injected: Option<FactId>,
    pub injected_at: SimTime,
    pub began: SimTime,
    pub ended: SimTime,
    pub outcome: Outcome,
    /// Ordered by time.
    pub phases: Vec<super::ExplainedPhase>,
    pub votes: Vec<Vote>,
    /// Number of sentinels that the candidate knows, including itself. The candidate needs votes
    /// from at least a majority of them, even if some are down.
    pub known: usize,
    /// The replicas as they were at selection time, with the selected one first.
    pub choice: Vec<Eligible>,
    pub clocks: Vec<Clock>,
    /// Sentences that explain unusual circumstances of the attempt, such as rival candidates, too
    /// few votes or TILT mode.
    pub mechanisms: Vec<String>,
}

impl Attempt {
    /// Returns the time from the trigger until the leading sentinel sees that the replica was
    /// promoted. `None` if the attempt failed.
    pub fn outage(&self) -> Option<Dur> {
        let promoted = matches!(self.outcome, Outcome::Promoted(_));
        let end = self.phases.iter().find(|p| promoted && p.name == phase::Phase::Promotion)?;
        Some(end.to.since(self.injected_at))
    }

    /// Returns the time from the trigger to `t` in microseconds.
    pub fn since(&self, t: SimTime) -> i64 {
        t.0 as i64 - self.injected_at.0 as i64
    }
}

/// How an attempt ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The selected replica was promoted. Contains its name or address.
    Promoted(String),
    NotElected,
    NoGoodSlave,
    /// The chosen replica was not promoted in time.
    SlaveTimeout,
    /// The leading sentinel adopted another sentinel's newer configuration. Contains the other
    /// sentinel's name.
    Superseded(String),
    /// The sentinel's process died.
    Died,
    /// The run ended before the attempt did.
    Unfinished,
}

/// One sentinel's vote in a leader election.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vote {
    pub of: HostId,
    /// When the sentinel cast its vote in this epoch (for any candidate), or else when it refused
    /// this candidate's request. `None` if it did neither.
    pub at: Option<SimTime>,
    /// Whether the sentinel voted for the candidate.
    pub granted: bool,
    /// When the candidate learned of the vote.
    pub heard: Option<SimTime>,
    /// Why the sentinel voted for the candidate, or why not.
    pub why: String,
}

/// A timer that ran on a sentinel during a failover attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clock {
    pub host: HostId,
    /// The Redis setting or constant that determines the length of the timer, such as
    /// `2 x failover-timeout`.
    pub name: &'static str,
    pub from: SimTime,
    /// When the timer expires if nothing ends it earlier.
    pub due: SimTime,
    pub ended: SimTime,
    /// The effect of the timer as text, such as `it watches and does not act`.
    pub what: String,
}

impl Clock {
    /// Returns whether the timer expired before something else ended it.
    pub fn struck(&self) -> bool {
        self.ended >= self.due
    }
}

impl Outcome {
    pub fn text(&self) -> String {
        match self {
            Outcome::Promoted(new) => tr!("{new} is the new master", "{new} 成为新的主节点"),
            Outcome::NotElected => tr!("given up: not elected in time", "放弃：没有及时当选"),
            Outcome::NoGoodSlave => {
                tr!("given up: no replica was suitable", "放弃：没有合适的从节点")
            }
            Outcome::SlaveTimeout => {
                tr!(
                    "given up: the selected replica was not promoted in time",
                    "放弃：选中的从节点没有及时提升"
                )
            }
            Outcome::Superseded(by) => {
                tr!("overtaken by the configuration of {by}", "被 {by} 的配置取代")
            }
            Outcome::Died => tr!("its process ended", "它的进程结束了"),
            Outcome::Unfinished => tr!("not over when the run ended", "运行结束时还没有完成"),
        }
    }

    /// Returns the outcome's name in JSON output.
    pub fn word(&self) -> &'static str {
        match self {
            Outcome::Promoted(_) => "promoted",
            Outcome::NotElected => "not-elected",
            Outcome::NoGoodSlave => "no-good-slave",
            Outcome::SlaveTimeout => "slave-timeout",
            Outcome::Superseded(_) => "superseded",
            Outcome::Died => "died",
            Outcome::Unfinished => "unfinished",
        }
    }
}
