//! Assigns the milestones that the facts show to failovers.

use super::{FailoverPhases, Lanes, pairs_starting_with};
use crate::base::{Dur, Id, SimTime};
use crate::trace::HostId;
use crate::world::probe::view::Role;

/// If the cluster recovers within this time after a promotion, that is part of the failover.
const SPREAD_WINDOW: Dur = Dur::secs(2);

impl Lanes {
    /// Returns the unfinished failover of `victim`, or adds one that began at the time `fault`.
    pub(super) fn open_failover(
        &mut self,
        victim: HostId,
        fault: Option<SimTime>,
    ) -> &mut FailoverPhases {
        let open = self.failovers.iter().rposition(|f| f.victim == victim && !f.is_over());
        let i = open.unwrap_or_else(|| {
            self.failovers.push(FailoverPhases { victim, fault, ..FailoverPhases::default() });
            self.failovers.len() - 1
        });
        &mut self.failovers[i]
    }

    /// Like [`Lanes::open_failover`], with the victim's last fault.
    pub(super) fn failover_after_fault(&mut self, victim: HostId) -> &mut FailoverPhases {
        self.open_failover(victim, self.last_fault(victim))
    }

    pub(super) fn note_promotion(
        &mut self,
        victim: HostId,
        winner: HostId,
        at: SimTime,
    ) -> &mut FailoverPhases {
        self.faults.remove(&victim);
        let failover = self.open_failover(victim, None);
        failover.winner = Some(winner);
        failover.won = Some(at);
        failover
    }

    /// Returns when the node last stopped responding, or when its messages stopped reaching most
    /// other nodes, whichever is later.
    fn last_fault(&self, host: HostId) -> Option<SimTime> {
        let links = || self.cuts.range(pairs_starting_with(host));
        let is_cut_off = links().count() * 2 > self.lanes.len() - 1;
        let cut = if is_cut_off { links().map(|(_, at)| *at).max() } else { None };
        self.faults.get(&host).copied().max(cut)
    }

    /// Returns whether the node is a master that has not been replaced.
    pub(super) fn is_master(&self, host: HostId) -> bool {
        self.has_lane(host)
            && self.current_state(host).role == Role::Master
            && !self.is_replaced(host)
    }

    /// Returns whether another node has replaced this one, in which case a late failure report does
    /// not start a new failover.
    pub(super) fn is_replaced(&self, host: HostId) -> bool {
        let last = self.failovers.iter().rfind(|f| f.victim == host || f.winner == Some(host));
        last.is_some_and(|f| f.victim == host && f.is_over())
    }

    /// Records that a node or a sentinel has learned who replaces `victim`.
    pub(super) fn note_spread(&mut self, victim: HostId, winner: Option<HostId>, at: SimTime) {
        let mut failovers = self.failovers.iter_mut();
        if let Some(failover) = failovers.rfind(|f| f.victim == victim && f.winner == winner) {
            failover.spread = Some(at);
        }
    }

    /// Called when a node's cluster state returns to ok at `at`. If all running nodes now report
    /// ok, extends recent failovers to that time.
    pub(super) fn extend_spread(&mut self, at: SimTime) {
        let are_all_ok = (0..self.lanes.len())
            .map(|i| self.current_state(HostId::new(i)))
            .all(|state| state.state_ok || !state.process.runs());
        if !are_all_ok {
            return;
        }
        for failover in &mut self.failovers {
            if failover.won.is_some_and(|won| at.since(won) < SPREAD_WINDOW) {
                failover.spread = Some(at);
            }
        }
    }
}
