//! The failover that the stage is about, and when each of its phases ended.

use super::Scene;
use crate::base::{Dur, Id, SimTime};
use crate::scenario::lesson::pointer::Phase;
use crate::trace::{Event, Fact, HostId};
use crate::world::probe::lanes::{FailoverPhases, MarkKind};

/// How long after a promotion the first write is looked for.
const LAST_FIRST_WRITE: Dur = Dur::secs(120);

/// A failover as far as it has come.
#[derive(Clone, Debug)]
pub(super) struct Failover {
    pub victim: usize,
    pub winner: Option<usize>,
    /// The time of the fault or, in a manual failover, of the request for votes.
    pub began: SimTime,
    pub is_manual: bool,
    /// The phases that are over, each with its end. A forced failover skips some.
    pub done: Vec<(Phase, SimTime)>,
    pub current: Option<Phase>,
}

impl Failover {
    pub fn end_of(&self, phase: Phase) -> Option<SimTime> {
        self.done.iter().find(|(done, _)| *done == phase).map(|(_, end)| *end)
    }

    /// Returns when the last finished phase ended.
    pub fn reached(&self) -> SimTime {
        self.done.last().map_or(self.began, |(_, end)| *end)
    }

    /// Returns the finished phases with their durations.
    pub fn durations(&self) -> Vec<(Phase, Dur)> {
        let mut from = self.began;
        let mut durations = Vec::new();
        for &(phase, end) in &self.done {
            durations.push((phase, end.since(from)));
            from = end;
        }
        durations
    }
}

impl Scene<'_> {
    /// Returns the failover that is under way or, if there is none, the last one.
    pub(super) fn find_failover(&self) -> Option<Failover> {
        if !self.is_cluster() && !self.world.plan.has_sentinels() {
            return None;
        }
        let masters = self.shards.iter().map(|shard| shard.master);
        let mut troubled = masters.filter(|&master| self.needs_replacing(master)).peekable();
        if troubled.peek().is_some() {
            return troubled.find_map(|master| self.open_failover(master));
        }
        let is_done = |f: &&FailoverPhases| f.won.is_some_and(|won| won <= self.now());
        let last = self.lanes.failovers.iter().filter(is_done).max_by_key(|f| f.won);
        let handover = self.open_handover(last.and_then(|failover| failover.won));
        handover.or_else(|| self.finished_failover(last?))
    }

    /// Whether a master is down, cut off, or has been declared failed.
    pub(super) fn needs_replacing(&self, master: usize) -> bool {
        let is_failed = self.lanes.at(master, self.now()).failed_by > 0;
        self.was_started(master) && (!self.answers(master) || self.is_cut_off(master) || is_failed)
    }

    /// Returns when a node last went down, was paused, or was cut off by a wall that still stands.
    pub(super) fn fault(&self, node: usize) -> Option<SimTime> {
        let marks = self.lanes.lanes[node].marks.iter().filter(|mark| mark.at <= self.now());
        let mut faults = marks.filter(|m| matches!(m.kind, MarkKind::Down | MarkKind::Paused));
        if !self.answers(node) {
            return faults.next_back().map(|mark| mark.at);
        }
        if !self.is_cut_off(node) {
            return None;
        }
        let cuts = self.world.net.cuts.iter();
        let own = cuts.filter(|((from, to), _)| from.index() == node || to.index() == node);
        own.filter_map(|(_, fact)| Some(self.timeline.record().get(fact.index())?.at)).max()
    }

    fn open_failover(&self, victim: usize) -> Option<Failover> {
        let shard = self.shard_of(victim)?;
        if !shard.nodes.iter().any(|&node| node != victim && self.answers(node)) {
            return None;
        }
        let fault = self.fault(victim);
        let is_open = |f: &&FailoverPhases| {
            f.victim.index() == victim && f.won.is_none_or(|won| won > self.now())
        };
        let known = self.lanes.failovers.iter().find(is_open);
        let suspected = known.and_then(|f| f.suspected).filter(|at| *at <= self.now());
        let began = fault.or(known.and_then(|f| f.fault)).or(suspected)?.min(self.now());
        let asked = self.first_request(victim, began);
        let ends = [suspected, known.and_then(|f| f.failed), asked];
        let done = self.ended(began, &ends);
        let next = done.last().map_or(0, |(phase, _)| *phase as usize + 1);
        let current = Some(if asked.is_some() { Phase::Vote } else { Phase::ALL[next] });
        Some(Failover { victim, winner: None, began, is_manual: false, done, current })
    }

    /// Returns a manual failover whose votes are being collected.
    fn open_handover(&self, last_won: Option<SimTime>) -> Option<Failover> {
        let (candidate, began) = self.latest_request()?;
        let is_recent = began > self.ago(Dur::secs(2)) && last_won.is_none_or(|won| won < began);
        if !is_recent || self.is_sentinel(candidate) {
            return None;
        }
        let victim = self.master_of(candidate)?;
        let current = Some(Phase::Vote);
        Some(Failover { victim, winner: None, began, is_manual: true, done: Vec::new(), current })
    }

    fn finished_failover(&self, known: &FailoverPhases) -> Option<Failover> {
        let victim = known.victim.index();
        let winner = known.winner?.index();
        let won = known.won?;
        if victim.max(winner) >= self.node_count() {
            return None;
        }
        let was_down = !self.lanes.at(victim, won).process.runs();
        let marks = self.lanes.lanes[victim].marks.iter();
        let mut downs = marks.filter(|mark| mark.kind == MarkKind::Down && mark.at <= won);
        let went_down = if was_down { downs.next_back().map(|mark| mark.at) } else { None };
        let fault = known.fault.or(went_down).or(known.suspected);
        let began = fault.or(known.election).unwrap_or(won);
        let before_win = |time: Option<SimTime>| time.filter(|at| *at <= won);
        let asked = fault.and_then(|fault| self.first_request(victim, fault));
        let first_write = self.first_write(winner, won);
        let ends = [
            before_win(known.suspected),
            before_win(known.failed),
            before_win(asked),
            Some(won),
            first_write,
        ];
        let waits = first_write.is_none() && self.has_writers_for(winner, began);
        Some(Failover {
            victim,
            winner: Some(winner),
            began,
            is_manual: fault.is_none(),
            done: self.ended(began, &ends),
            current: waits.then_some(Phase::FirstWrite),
        })
    }

    /// Pairs the phases with their ends, and leaves out those that have not ended.
    fn ended(&self, began: SimTime, ends: &[Option<SimTime>]) -> Vec<(Phase, SimTime)> {
        let mut ends = ends.to_vec();
        let is_reached = |end: Option<SimTime>| end.is_some_and(|end| end <= self.now());
        // A forced failover does not wait for agreement, so the silence lasts until the vote.
        if !is_reached(ends[Phase::Agreement as usize]) && is_reached(ends[Phase::Delay as usize]) {
            ends[Phase::Silence as usize] = ends[Phase::Delay as usize].take();
            ends[Phase::Agreement as usize] = None;
        }
        let mut reached = began;
        let mut done = Vec::new();
        for (phase, end) in Phase::ALL.into_iter().zip(ends) {
            if let Some(end) = end.filter(|end| (began..=self.now()).contains(end)) {
                reached = reached.max(end);
                done.push((phase, reached));
            }
        }
        done
    }

    /// Returns each request for votes so far, as the candidate and the time.
    pub(super) fn requests(&self) -> impl Iterator<Item = (usize, SimTime)> {
        self.lanes.lanes.iter().enumerate().flat_map(|(node, lane)| {
            let marks = lane.marks.iter().filter(|mark| mark.kind == MarkKind::ElectionStarted);
            marks.filter(|mark| mark.at <= self.now()).map(move |mark| (node, mark.at))
        })
    }

    pub(super) fn latest_request(&self) -> Option<(usize, SimTime)> {
        self.requests().max_by_key(|(_, at)| *at)
    }

    /// Returns the requests of sentinels and of the victim's shard. Other shards may be holding
    /// elections of their own.
    fn requests_about(&self, victim: usize) -> impl Iterator<Item = (usize, SimTime)> {
        let shard = self.shard_of(victim);
        self.requests().filter(move |(node, _)| {
            self.is_sentinel(*node) || shard.is_some_and(|shard| shard.nodes.contains(node))
        })
    }

    pub(super) fn latest_request_about(&self, victim: usize) -> Option<(usize, SimTime)> {
        self.requests_about(victim).max_by_key(|(_, at)| *at)
    }

    fn first_request(&self, victim: usize, from: SimTime) -> Option<SimTime> {
        self.requests_about(victim).map(|(_, at)| at).filter(|at| *at >= from).min()
    }

    fn is_slot_of(&self, slot: u16, node: usize) -> bool {
        self.shard_for(slot).is_some_and(|shard| self.shards[shard].nodes.contains(&node))
    }

    /// Returns when a client's write to the winner's shard first succeeded after it had won.
    fn first_write(&self, winner: usize, won: SimTime) -> Option<SimTime> {
        let succeeds = |event: &&Event| match event.fact {
            Fact::WriteAcked { by, slot, .. } | Fact::WriteAccepted { by, slot } => {
                // A client behind the wall may still be writing to the old master.
                by == event.host
                    && self.is_slot_of(slot, winner)
                    && !self.world.is_cut_between(by, HostId::new(winner))
            }
            _ => false,
        };
        let events = self.since(won).iter();
        let mut soon = events.take_while(|event| event.at < won + LAST_FIRST_WRITE);
        soon.find(succeeds).map(|event| event.at)
    }

    /// Whether a client that can find a new master has failed to write to its shard since `from`.
    fn has_writers_for(&self, winner: usize, from: SimTime) -> bool {
        let fails = |event: &Event| match event.fact {
            Fact::WriteFailed { slot, .. } => self.is_slot_of(slot, winner),
            Fact::WriteRefused { by, .. } => by == event.host && !self.is_cluster(),
            _ => false,
        };
        self.now() < from + LAST_FIRST_WRITE && self.since(from).iter().any(fails)
    }
}
