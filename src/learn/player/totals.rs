//! What the player selects from a run's account at a moment: writes, outages and takeovers.

use std::sync::{Arc, Mutex, PoisonError};

use super::service_cache::ServiceCache;
use analysis::FailoverRecord;
use engine::base::{Dur, SimTime};
use engine::check::ledger::{Loss, LossCourse, WriterLoss};
use engine::check::{Book, Cause, Writes};
use engine::service::{Availability, Span};
use engine::trace::HostId;
use engine::world::{World, time_travel::Timeline};
use support::Order as _;

/// The same figures as `run` reports for a run that ends at this moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Totals {
    pub at: SimTime,
    pub writes: Writes,
    /// In chronological order, like the next two.
    pub losses: Vec<LostWrites>,
    pub outages: Vec<Span>,
    pub takeovers: Vec<Takeover>,
}

/// Acknowledged writes that one event has cost.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostWrites {
    /// From when on the last of them was missing on the master of its slot.
    pub at: SimTime,
    pub count: u64,
    pub cause: Cause,
    /// `None` unless they were lost because their master was replaced.
    pub replacement: Option<Replacement>,
    pub(crate) by_writer: Vec<WriterLoss>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Replacement {
    pub at: SimTime,
    pub master: HostId,
}

/// The replacement of a master by one of its replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Takeover {
    pub at: SimTime,
    /// The name of the old master.
    pub from: String,
    /// The name of the new master.
    pub by: String,
    /// The length of the outage that it explains: zero if there was none, and `None` if that
    /// outage has not ended.
    pub outage: Option<Dur>,
}

impl Totals {
    /// Returns whether any write has ended. Otherwise, the counts of writes say nothing.
    pub fn has_writes(&self) -> bool {
        self.acked() + self.failed() > 0
    }

    pub fn acked(&self) -> u64 {
        self.writes.acked()
    }

    pub fn failed(&self) -> u64 {
        self.writes.failed_requests()
    }

    pub fn lost(&self) -> u64 {
        self.writes.lost()
    }

    /// An outage that is not over counts with its length so far.
    pub fn longest_outage(&self) -> Option<Span> {
        self.outages.iter().copied().max_by_key(|outage| outage.length())
    }

    pub fn is_down(&self) -> bool {
        self.outages.last().is_some_and(|outage| !outage.is_over)
    }
}

/// Keeps the totals from one frame to the next. It belongs to one run.
#[derive(Debug, Default)]
pub(super) struct TotalsCache(Mutex<CacheEntry>);

#[derive(Clone, Debug, Default)]
struct CacheEntry {
    present: Option<(WorldPosition, Arc<Totals>)>,
    known: Option<(WorldPosition, Arc<Totals>)>,
    known_service: ServiceCache,
}

/// Identifies a moment of a run, even among several at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct WorldPosition {
    time: SimTime,
    dispatched: u64,
}

impl WorldPosition {
    fn of(world: &World) -> WorldPosition {
        WorldPosition { time: world.now(), dispatched: world.dispatched() }
    }
}

impl Clone for TotalsCache {
    fn clone(&self) -> TotalsCache {
        TotalsCache(Mutex::new(self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()))
    }
}

impl TotalsCache {
    pub fn present(
        &self,
        timeline: &Timeline,
        service: &ServiceCache,
        failovers: &[Arc<FailoverRecord>],
    ) -> Arc<Totals> {
        let mut entry = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let world = timeline.world();
        if let Some(totals) = entry.find(world) {
            return totals;
        }
        let (_, availability) = service.read(world);
        let totals = CacheEntry::count(world, timeline.book(), &availability, failovers);
        entry.present = Some((WorldPosition::of(world), Arc::clone(&totals)));
        totals
    }

    pub fn known(&self, timeline: &Timeline, failovers: &[Arc<FailoverRecord>]) -> Arc<Totals> {
        let mut entry = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (world, book) = timeline.furthest();
        if let Some((position, totals)) = &entry.known
            && *position >= WorldPosition::of(world)
        {
            return Arc::clone(totals);
        }
        let totals = entry.find(world).unwrap_or_else(|| {
            let (_, availability) = entry.known_service.read(world);
            CacheEntry::count(world, book, &availability, failovers)
        });
        entry.known = Some((WorldPosition::of(world), Arc::clone(&totals)));
        totals
    }
}

impl CacheEntry {
    fn find(&self, world: &World) -> Option<Arc<Totals>> {
        let mut cached = self.present.iter().chain(&self.known);
        let (_, totals) = cached.find(|(position, _)| *position == WorldPosition::of(world))?;
        Some(Arc::clone(totals))
    }

    fn count(
        world: &World,
        book: &Book,
        availability: &Availability,
        failovers: &[Arc<FailoverRecord>],
    ) -> Arc<Totals> {
        let writes = Writes::of(world, book);
        Arc::new(Totals {
            at: world.now(),
            losses: losses(world, &writes),
            writes,
            outages: availability.outages.iter().map(|outage| outage.span).collect(),
            takeovers: takeovers(failovers, world, availability),
        })
    }
}

/// Selects the failovers that are won by the time of the world.
fn takeovers(
    failovers: &[Arc<FailoverRecord>],
    world: &World,
    availability: &Availability,
) -> Vec<Takeover> {
    let mut takeovers = Vec::new();
    for record in failovers.iter().filter(|record| record.is_won_by(world.now())) {
        let Some((at, winner)) = record.milestones.promoted.zip(record.winner) else { continue };
        let outage = match record.outage(availability) {
            Some(outage) => outage.span.is_over.then_some(outage.span.length()),
            None => Some(Dur::ZERO),
        };
        let from = record.victim.name(&world.names);
        takeovers.push(Takeover { at, from, by: winner.name(&world.names), outage });
    }
    takeovers.order_by_key(|takeover| takeover.at);
    takeovers
}

fn losses(world: &World, writes: &Writes) -> Vec<LostWrites> {
    let mut all: Vec<LostWrites> = Vec::new();
    for part in writes.losses.iter().cloned() {
        let at = time_of(world, part.loss);
        let cause = part.loss.cause;
        let replacement = replacement_of(part.loss);
        let count = part.writes.len();
        let is_same = |known: &&mut LostWrites| {
            let is_same_event = replacement.is_some() || known.at == at;
            known.cause == cause && known.replacement == replacement && is_same_event
        };
        if let Some(known) = all.iter_mut().find(is_same) {
            known.at = known.at.max(at);
            known.count += count;
            known.by_writer.push(part);
        } else {
            all.push(LostWrites { at, count, cause, replacement, by_writer: vec![part] });
        }
    }
    all.order_by_key(|lost| (lost.at, lost.count));
    all
}

/// A loss that no event has revealed is found only now. It gets the time of the latest step, so
/// that it does not move with the clock.
fn time_of(world: &World, loss: Loss) -> SimTime {
    if loss.at < world.now() || replacement_of(loss).is_some() {
        return loss.at.max(loss.last_ack);
    }
    let steps = world.step_times().map(|(at, _)| at);
    steps.filter(|at| *at <= world.now()).max().unwrap_or(world.now())
}

fn replacement_of(loss: Loss) -> Option<Replacement> {
    match loss.course {
        LossCourse::Unreplicated { master, .. }
        | LossCourse::Stray { master, was_replaced: true, .. } => {
            Some(Replacement { at: loss.at, master })
        }
        _ => None,
    }
}
