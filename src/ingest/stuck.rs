//! Finds out why sentinels have not replaced a master that they consider down. `stuck_hints` has
//! the words.

use super::groups::{GroupJudge, HostAndView};
use super::stuck_hints::no_sentinel_running;
use super::verdict::{Harm, LogProblem, Quote};
use super::views::{AttemptStep, LoggedView};
use crate::explain::gate::Gate;
use crate::trace::sentinel::Kind;

/// What holds up a failover.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Hindrance {
    NoQuorum,
    NoAttempt,
    /// A sentinel without a log may have won the election.
    MaybeOutvoted,
    NotElected,
    NoSuitableReplica,
    PromotionTimedOut,
    NotPromoted,
}

impl Hindrance {
    fn gate(self) -> Option<Gate> {
        match self {
            Hindrance::NoQuorum => Some(Gate::Agreement),
            Hindrance::NoAttempt | Hindrance::MaybeOutvoted => None,
            Hindrance::NotElected => Some(Gate::Votes),
            Hindrance::NoSuitableReplica => Some(Gate::Candidate),
            Hindrance::PromotionTimedOut | Hindrance::NotPromoted => Some(Gate::Promotion),
        }
    }
}

pub(super) struct StuckFailover<'a> {
    pub hindrance: Hindrance,
    pub line: &'a Quote,
    /// Whether it may only need more time.
    is_pending: bool,
}

impl<'a> GroupJudge<'a> {
    pub(super) fn master_down(&self, running: &[HostAndView<'a>]) -> Option<LogProblem> {
        let suspicions = running.iter().filter_map(|&(_, view)| view.announced_master_down());
        let Some(first_down) = suspicions.min_by_key(|line| line.clock) else {
            let last_lines = self.views.by_host.values().filter_map(|view| view.last.as_ref());
            return last_lines.max_by_key(|line| line.clock).map(no_sentinel_running);
        };
        let stuck = self.stuck_failover(running, first_down);
        let harm = match stuck.hindrance {
            Hindrance::NoQuorum if self.lacks_logs(running) => Harm::Doubt,
            Hindrance::MaybeOutvoted => Harm::Doubt,
            _ => Harm::Outage,
        };
        let address = self.views.by_host[&first_down.host].announced_master();
        let server = self.server_at(address);
        let demoted = server.filter(|server| server.run.is_replica).map(|server| server.host);
        Some(LogProblem {
            gate: stuck.hindrance.gate(),
            details: self.explain_stuck(&stuck, first_down.host, running, demoted),
            is_master_down: demoted.is_none(),
            down_master: server.map(|server| server.host),
            pending_since: stuck.is_pending.then_some(first_down.clock),
            ..LogProblem::new(harm, self.describe_suspicion(address, running), stuck.line)
        })
    }

    fn stuck_failover(
        &self,
        running: &[HostAndView<'a>],
        first_down: &'a Quote,
    ) -> StuckFailover<'a> {
        if running.iter().any(|(_, view)| view.has_quorum()) {
            return self.furthest_attempt(running, first_down);
        }
        let reset = running.iter().find_map(|&(_, view)| view.reset_without_peers());
        StuckFailover {
            hindrance: Hindrance::NoQuorum,
            line: reset.unwrap_or(first_down),
            is_pending: !running.iter().all(|(_, view)| is_cut_off(view)),
        }
    }

    /// Returns whether a sentinel without a log may see things differently.
    fn lacks_logs(&self, running: &[HostAndView<'a>]) -> bool {
        let known = running.iter().map(|(_, view)| view.sentinels.len() + 1).max().unwrap_or(0);
        self.views.by_host.len() < known.max(2)
    }

    /// Finds where the attempt that came furthest has stopped, after the line `first_down`.
    fn furthest_attempt(
        &self,
        running: &[HostAndView<'a>],
        first_down: &'a Quote,
    ) -> StuckFailover<'a> {
        const FURTHEST_LAST: [Kind; 6] = [
            Kind::TryFailover,
            Kind::AbortNotElected,
            Kind::Elected,
            Kind::AbortNoGoodSlave,
            Kind::AbortMasterTimeout,
            Kind::AbortSlaveTimeout,
        ];
        let steps = running.iter().filter_map(|&(_, view)| view.failure.progress.as_ref());
        let rank = |kind: Kind| FURTHEST_LAST.iter().position(|other| *other == kind);
        let furthest = steps.max_by_key(|step| (rank(step.kind), step.line.clock));
        let Some(AttemptStep { kind, line }) = furthest else {
            return StuckFailover {
                hindrance: Hindrance::NoAttempt,
                line: first_down,
                is_pending: true,
            };
        };
        let view = &self.views.by_host[&line.host];
        let reaches_all = view.sentinels.values().all(|peer| peer.down.is_none());
        let lost_once_with_own_vote = view.failure.defeats == [1];
        let may_have_rival = lost_once_with_own_vote && reaches_all && self.lacks_logs(running);
        let hindrance = match kind {
            Kind::AbortNotElected if may_have_rival => Hindrance::MaybeOutvoted,
            Kind::TryFailover | Kind::AbortNotElected => Hindrance::NotElected,
            Kind::AbortNoGoodSlave => Hindrance::NoSuitableReplica,
            Kind::AbortSlaveTimeout => Hindrance::PromotionTimedOut,
            _ => Hindrance::NotPromoted,
        };
        StuckFailover {
            hindrance,
            line,
            is_pending: matches!(kind, Kind::TryFailover | Kind::Elected),
        }
    }
}

fn is_cut_off(view: &LoggedView) -> bool {
    view.reset_without_peers().is_some() || view.sentinels.values().any(|peer| peer.down.is_some())
}
