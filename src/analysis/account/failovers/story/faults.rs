//! Finds the faults that affected a host at a given time.

use super::just_before;
use super::{TraceStory, stops_process};
use engine::base::{Dur, Id, SimTime};
use engine::trace::{Event, Fact, FactId, HostId};
use engine::world::plan::Action;
use engine::world::routine::{Routine, Schedule};

impl TraceStory<'_> {
    /// Returns whether the event stops or freezes the host, or cuts a link to a voter that worked
    /// until then.
    pub fn is_fault_of(self, e: &Event, host: HostId) -> bool {
        match e.fact {
            Fact::LinkCut { from, to } => {
                e.cause == FactId::NONE && self.leads_to_voter(host, (from, to), e.at)
            }
            ref fact => {
                e.host == host && (stops_process(fact) || matches!(fact, Fact::Busy { .. }))
            }
        }
    }

    /// Returns whether a link is between a host and a node that has a say about its failure.
    fn leads_to_voter(self, host: HostId, (from, to): (HostId, HostId), at: SimTime) -> bool {
        if from != host && to != host {
            return false;
        }
        let other = if from == host { to } else { from };
        let node = self.plan.nodes.get(other.index());
        node.is_some_and(|node| node.sentinel.is_some()) || self.is_master(other, at)
    }

    /// Returns the fault with which a host's latest absence before `until` began. Of several at the
    /// same time, returns the first.
    pub fn start_of_absence(self, host: HostId, until: SimTime) -> Option<FactId> {
        let story = self.without_peer_reports();
        let mut began = None;
        for e in story.events(SimTime::ZERO, until).rev().filter(|e| self.is_fault_of(e, host)) {
            began = Some(e.at);
            if !self.is_absent(host, just_before(e.at)) {
                break;
            }
        }
        let began = began?;
        story.between(began, began).find(|(_, e)| self.is_fault_of(e, host)).map(|(id, _)| id)
    }

    /// Returns whether a node is dead, paused or busy, or cut off from at least half of the voters.
    fn is_absent(self, host: HostId, at: SimTime) -> bool {
        let (cut, voters) = self.cut_voters(host, at);
        self.is_silent(host, at) || cut > 0 && cut * 2 >= voters
    }

    fn is_silent(self, host: HostId, at: SimTime) -> bool {
        let slow_command = self.index.busy.get(&host).and_then(|all| all.range(..=at).next_back());
        !self.index.running.contains(host, at) || slow_command.is_some_and(|(_, &end)| end >= at)
    }

    /// Counts the voters from which a node is cut off, and all voters.
    fn cut_voters(self, host: HostId, at: SimTime) -> (usize, usize) {
        let nodes = (0..self.plan.nodes.len()).map(HostId::new);
        let voters = Vec::from_iter(nodes.filter(|&it| self.leads_to_voter(host, (host, it), at)));
        (voters.iter().filter(|&&voter| self.is_cut(host, voter, at)).count(), voters.len())
    }

    /// Returns whether a node is dead, paused or busy, or cut off from a voter.
    pub fn is_unreachable(self, host: HostId, at: SimTime) -> bool {
        self.is_silent(host, at) || self.cut_voters(host, at).0 > 0
    }

    /// Returns whether the link between two hosts is cut in any direction.
    pub fn is_cut(self, a: HostId, b: HostId, at: SimTime) -> bool {
        self.index.cuts.contains((a, b), at) || self.index.cuts.contains((b, a), at)
    }

    /// Returns the fault that explains why a node was found to have failed at `at`. `None` if the
    /// node could be reached during the timeout before.
    pub fn fault_behind_failure(self, host: HostId, at: SimTime) -> Option<FactId> {
        let silent_since = SimTime(at.0.saturating_sub(Dur::ms(self.node_timeout(host, at)).0));
        let moment = [at, silent_since].into_iter().find(|&it| self.is_unreachable(host, it))?;
        self.start_of_absence(host, moment)
    }

    /// Returns when the host's process stopped or froze, if it is not running at `at`.
    pub fn down_since(self, host: HostId, at: SimTime) -> Option<SimTime> {
        self.index.running.left(host, at)
    }

    /// Returns the time of the step that delays a host's messages at time `at`, if a round trip
    /// then takes at least `timeout_ms`. The trace has no event for such a step.
    pub fn delayed_since(self, host: HostId, at: SimTime, timeout_ms: u64) -> Option<SimTime> {
        let name = self.names.host_name(host);
        let mut delays = Vec::new();
        for step in &self.plan.steps {
            let Action::Slow { from, to, extra } = &step.action else { continue };
            let time = self.time_zero() + step.at;
            // Messages that were sent just before its end are delayed, too.
            let is_over = matches!(
                step.routine,
                Some(Routine::Fault(Schedule { lasts: Some(lasts), .. }))
                    if time + lasts + Dur::ms(timeout_ms) < at
            );
            if time <= at && !is_over && from.iter().chain(to).any(|node| node == name) {
                delays.push((time, *extra));
            }
        }
        let (since, extra) = delays.into_iter().max_by_key(|(time, _)| *time)?;
        (extra + extra >= Dur::ms(timeout_ms)).then_some(since)
    }
}
