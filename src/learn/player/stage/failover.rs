//! The failover that the captions are about. Its phases are in `timeline`.

use std::sync::Arc;

use super::Scene;
use super::writes::EndedWrite;
use crate::player::failovers::{absent_since, detection_times, drawn_phases};
use analysis::{FailoverEvent, FailoverRecord};
use engine::base::{Dur, Id, SimTime};
use engine::service::Span;
use engine::trace::{FailoverKind, HostId};
use engine::world::probe::lanes::MarkKind;
use support::Order as _;

/// How long after the start of a failover the first write is looked for.
const FIRST_WRITE_DEADLINE: Dur = Dur::secs(120);
/// How long after its request for votes a manual failover counts as open.
const HANDOVER_SHOWN: Dur = Dur::secs(2);

/// What the captions select from the record of a failover, as far as it has come.
#[derive(Clone, Debug)]
pub(super) struct FailoverProgress {
    pub victim: usize,
    pub winner: Option<usize>,
    /// The time of the fault or, in a manual failover, of the command.
    pub began: SimTime,
    pub is_manual: bool,
    /// `None` until the promotion.
    pub kind: Option<FailoverKind>,
    /// The outage that it explains, which may go on after the promotion.
    pub outage: Option<Span>,
    /// The time of the promotion or, until then, `began`.
    pub promoted: SimTime,
    pub awaits_first_write: bool,
}

impl FailoverProgress {
    fn open(victim: usize, began: SimTime, is_manual: bool) -> FailoverProgress {
        FailoverProgress {
            victim,
            winner: None,
            began,
            is_manual,
            kind: None,
            outage: None,
            promoted: began,
            awaits_first_write: false,
        }
    }

    /// Returns the promotion or, if that is later, the end of the outage so far.
    pub fn served_at(&self) -> SimTime {
        self.promoted.max(self.outage.map_or(SimTime::ZERO, |span| span.to))
    }
}

/// The start of an election by a replica or a sentinel.
#[derive(Clone, Copy)]
pub(super) struct VoteRequest {
    pub candidate: usize,
    pub at: SimTime,
}

impl Scene<'_> {
    /// Returns the failover that is under way or, if there is none, the last one, unless another
    /// outage has begun since.
    pub(super) fn failover(&self) -> Option<&FailoverProgress> {
        self.derived.failover.get_or_init(|| self.find_failover()).as_ref()
    }

    fn find_failover(&self) -> Option<FailoverProgress> {
        if self.world.formed_at.is_none() || !self.can_fail_over() {
            return None;
        }
        let masters = self.shards().iter().map(|shard| shard.master);
        let mut troubled = masters.filter(|&master| self.needs_replacing(master)).peekable();
        if troubled.peek().is_some() {
            return troubled.find_map(|master| self.open_failover(master));
        }
        let last = self.won_failovers().max_by_key(|failover| failover.milestones.promoted);
        let handover = self.open_handover(last.and_then(|failover| failover.milestones.promoted));
        handover.or_else(|| self.still_relevant(last?))
    }

    /// Returns the failovers in which a replica has been promoted by now.
    fn won_failovers(&self) -> impl Iterator<Item = &FailoverRecord> {
        self.failovers.iter().map(Arc::as_ref).filter(|record| record.is_won_by(self.now()))
    }

    /// Returns what the nodes have done about a master between two times, in order.
    pub(super) fn events_about(
        &self,
        victim: usize,
        from: SimTime,
        to: SimTime,
    ) -> Vec<FailoverEvent> {
        let mut events = Vec::new();
        for record in self.failovers.iter().filter(|it| it.is_about(HostId::new(victim))) {
            events.extend_from_slice(record.events_between(from, to));
        }
        events.order_by_key(|event| event.id);
        events
    }

    /// Returns the progress of the last failover, unless another outage has begun since.
    fn still_relevant(&self, last: &FailoverRecord) -> Option<FailoverProgress> {
        let mut finished = self.finished_failover(last)?;
        finished.awaits_first_write = self.awaits_first_write(&finished, last);
        let last_outage = self.availability.outages.last();
        let is_outdated = last_outage.is_some_and(|outage| outage.span.from > finished.served_at());
        (!is_outdated).then_some(finished)
    }

    /// Whether any outage touches this time, also one that no failover explains.
    pub(super) fn has_outage_between(&self, from: SimTime, to: SimTime) -> bool {
        self.availability.outages.iter().any(|it| it.span.from <= to && from <= it.span.to)
    }

    pub(super) fn can_fail_over(&self) -> bool {
        self.is_cluster() || self.world.plan.has_sentinels()
    }

    /// Whether a master is cut off or has been declared failed, or is down and missed.
    pub(super) fn needs_replacing(&self, master: usize) -> bool {
        let is_failed = self.lanes.at(master, self.now()).failed_by > 0;
        if self.is_responsive(master) {
            return is_failed || self.is_cut_off(master);
        }
        // A promoted replica takes the blame before the sentinels name it.
        let is_being_replaced = self.is_down() && (is_failed || self.world.plan.has_sentinels());
        let is_missed = self.service.absent_masters().contains(&HostId::new(master));
        self.was_started(master) && (is_missed || is_being_replaced)
    }

    /// Returns when a node last went down, was paused, or was cut off by a wall that still stands.
    pub(super) fn fault_time(&self, node: usize) -> Option<SimTime> {
        let marks = self.lanes.lanes[node].marks.iter().filter(|mark| mark.at <= self.now());
        let mut faults = marks.filter(|m| matches!(m.kind, MarkKind::Down | MarkKind::Paused));
        if !self.is_responsive(node) {
            return faults.next_back().map(|mark| mark.at);
        }
        if !self.is_cut_off(node) {
            return None;
        }
        let cuts = self.world.net.cuts.iter();
        let own = cuts.filter(|((from, to), _)| from.index() == node || to.index() == node);
        own.filter_map(|(_, fact)| Some(self.timeline.record().get(fact.index())?.at)).max()
    }

    fn open_failover(&self, victim: usize) -> Option<FailoverProgress> {
        let shard = self.shard_of(victim)?;
        if !shard.nodes.iter().any(|&node| node != victim && self.is_responsive(node)) {
            return None;
        }
        Some(FailoverProgress::open(victim, self.missed_since(victim)?, false))
    }

    /// Returns since when a master that has yet to be replaced has been in trouble.
    pub(super) fn missed_since(&self, victim: usize) -> Option<SimTime> {
        let fault = self.fault_time(victim);
        let is_open = |it: &&Arc<FailoverRecord>| {
            it.is_about(HostId::new(victim)) && !it.is_over_by(self.now())
        };
        let known = self.failovers.iter().find(is_open);
        let suspected = known.and_then(|it| detection_times(it)[0]).filter(|at| *at <= self.now());
        let began = fault
            .or(known.and_then(|it| it.milestones.outage_start()))
            .or(suspected)?
            .min(self.now());
        let host = HostId::new(victim);
        let outage = self
            .availability
            .outage_of(host, began, self.now())
            .or(self.availability.open_outage());
        Some(outage.map_or(began, |outage| absent_since(outage, host, began)))
    }

    /// Returns a manual failover whose votes are being collected.
    fn open_handover(&self, last_won: Option<SimTime>) -> Option<FailoverProgress> {
        let VoteRequest { candidate, at: began } = self.latest_vote_request()?;
        let is_recent = began > self.ago(HANDOVER_SHOWN) && last_won.is_none_or(|won| won < began);
        if !is_recent || self.is_sentinel(candidate) {
            return None;
        }
        Some(FailoverProgress::open(self.master_of(candidate)?, began, true))
    }

    fn finished_failover(&self, known: &FailoverRecord) -> Option<FailoverProgress> {
        let victim = known.victim.host()?.index();
        let winner = known.winner_host()?.index();
        let won = known.milestones.promoted?;
        if !self.is_node(victim) || !self.is_node(winner) {
            return None;
        }
        let outage = known.outage(&self.availability).map(|outage| outage.span);
        let began = drawn_phases(&known.milestones).first().map_or(won, |time| time.from);
        Some(FailoverProgress {
            victim,
            winner: Some(winner),
            began,
            is_manual: known.milestones.is_planned(),
            kind: Some(known.kind),
            outage,
            promoted: won,
            awaits_first_write: false,
        })
    }

    /// Whether the outage is over, but no client has written to the new master yet.
    fn awaits_first_write(&self, failover: &FailoverProgress, known: &FailoverRecord) -> bool {
        let Some((winner, won)) = failover.winner.zip(known.milestones.promoted) else {
            return false;
        };
        known.first_write.is_none_or(|write| write.at > self.now())
            && failover.outage.is_none_or(|span| span.is_over)
            && self.now() < failover.began + FIRST_WRITE_DEADLINE
            && self.has_waiting_writers(winner, failover.began, won)
    }

    /// Returns each request for votes so far.
    pub(super) fn vote_requests(&self) -> impl Iterator<Item = VoteRequest> {
        let attempts = self.failovers.iter().flat_map(|record| &record.attempts);
        let begun = attempts.filter(|attempt| attempt.began <= self.now());
        begun.map(|attempt| VoteRequest { candidate: attempt.candidate.index(), at: attempt.began })
    }

    pub(super) fn latest_vote_request(&self) -> Option<VoteRequest> {
        self.vote_requests().max_by_key(|request| (request.at, request.candidate))
    }

    /// Considers sentinels and the victim's shard. Other shards may hold their own elections.
    pub(super) fn latest_request_about(&self, victim: usize) -> Option<VoteRequest> {
        let shard = self.shard_of(victim);
        let requests = self.vote_requests().filter(|VoteRequest { candidate, .. }| {
            self.is_sentinel(*candidate) || shard.is_some_and(|it| it.nodes.contains(candidate))
        });
        requests.max_by_key(|request| (request.at, request.candidate))
    }

    fn is_slot_of(&self, slot: u16, node: usize) -> bool {
        self.shard_for(slot).is_some_and(|shard| self.shards()[shard].nodes.contains(&node))
    }

    /// Whether a write to the winner's shard has failed since `began`, and none has succeeded since
    /// the promotion.
    fn has_waiting_writers(&self, winner: usize, began: SimTime, won: SimTime) -> bool {
        let mut writes = self.writes_since(began);
        writes.retain(|write| write.slot.is_none_or(|slot| self.is_slot_of(slot, winner)));
        // A client behind the wall may still be writing to the old master.
        let has_reached_winner = |write: &EndedWrite| {
            write.succeeded()
                && write.at >= won
                && !self.world.is_cut_between(HostId::new(write.client), HostId::new(winner))
        };
        writes.iter().any(|write| !write.succeeded()) && !writes.iter().any(has_reached_winner)
    }
}
