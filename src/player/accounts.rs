//! Tracks write counts, outages and takeovers, so that they can be shown for any point in a run.
//!
//! Writes can only be counted from the beginning of a run, so a second run with the same plan, seed
//! and actions counts them in the background.

use std::sync::Arc;

use super::last_action::{LastAction, Snapshots};
use super::protection::Protection;
use super::service_cache::ServiceCache;
use crate::base::{Dur, Lang, SimTime};
use crate::check::ledger::WriteSet;
use crate::check::{Book, Cause, Ledger, ledger};
use crate::explain::{RunningPromotions, recap::Recap, summary::Lost};
use crate::service::{Account, RunningAccount, Service, Span};
use crate::trace::{Event, Fact, Level, sentinel::Kind};
use crate::world::{World, plan::Plan, timeline::Timeline};

/// Interval between write count snapshots. An event such as a failover or an accepted write
/// triggers the next snapshot early, but no sooner than [`MIN_INTERVAL`] after the previous one.
const SNAPSHOT_PERIOD: Dur = Dur::ms(500);
/// Minimum interval between write count snapshots. Without it, resharding would add thousands of
/// entries.
const MIN_INTERVAL: Dur = Dur::ms(20);
/// Maximum number of clients for which per-client write counts are kept.
const MAX_SEPARATE_CLIENTS: usize = 8;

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

/// The write counts, outages and takeovers over the course of a run.
#[derive(Clone, Debug)]
pub struct Accounts {
    counting_run: Option<(World, Book)>,
    plan: Arc<Plan>,
    seed: u64,
    /// Number of user actions that the counts reflect.
    actions: usize,
    /// Timestamped snapshots of the write counts. Each is valid until the next one.
    snapshots: Vec<(SimTime, Ledger)>,
    /// Like `snapshots`, but separately for each client. Recorded only if there are 2 to
    /// [`MAX_SEPARATE_CLIENTS`] clients.
    by_client: Vec<(SimTime, Vec<Ledger>)>,
    /// The lost writes, recorded whenever their number changes.
    lost: Vec<(SimTime, WriteSet)>,
    /// The outages of the counting run.
    outages: Vec<Span>,
    counted_service: ServiceCache,
    /// The service of the run on the screen, which may be at another time than the counting run.
    shown_service: ServiceCache,
    /// What the death of each master would do.
    pub(super) protection: Protection,
    /// The world around the latest action.
    pub(super) around_action: Snapshots,
    promotions: RunningPromotions,
    takeovers: Vec<Takeover>,
    /// The length of the trace when it was last searched for promotions.
    searched_events: usize,
    /// When the last write count snapshot was taken, and when the next one is due.
    last_snapshot: SimTime,
    next_snapshot: SimTime,
}

impl Accounts {
    pub fn new(timeline: &Timeline) -> Accounts {
        Accounts {
            counting_run: None,
            plan: timeline.plan(),
            seed: timeline.world().seed,
            actions: timeline.actions().len(),
            snapshots: Vec::new(),
            by_client: Vec::new(),
            lost: Vec::new(),
            outages: Vec::new(),
            counted_service: ServiceCache::default(),
            shown_service: ServiceCache::default(),
            protection: Protection::default(),
            around_action: Snapshots::default(),
            promotions: RunningPromotions::default(),
            takeovers: Vec::new(),
            searched_events: 0,
            last_snapshot: SimTime::ZERO,
            next_snapshot: SimTime::ZERO,
        }
    }

    pub fn clients(&self) -> usize {
        self.plan.clients.len()
    }

    /// Returns the simulation time up to which writes have been counted.
    pub fn counted_to(&self) -> SimTime {
        self.counting_run.as_ref().map_or(SimTime::ZERO, |(w, _)| w.now())
    }

    /// Returns whether counting has caught up with the simulation.
    pub fn are_ready(&self, timeline: &Timeline) -> bool {
        self.clients() == 0 || self.reach(timeline, timeline.known_to())
    }

    /// Returns whether writes have been counted up to time `to`.
    pub fn reach(&self, timeline: &Timeline, to: SimTime) -> bool {
        self.actions == timeline.actions().len() && self.counted_to() >= to
    }

    pub fn at(&self, t: SimTime) -> Option<&Ledger> {
        last_before(&self.snapshots, t)
    }

    /// Returns the writes that have been lost by time `t`, if there are any.
    pub(crate) fn lost_at(&self, t: SimTime) -> Option<&WriteSet> {
        last_before(&self.lost, t)
    }

    /// Returns the write counts of each client in plan order, or `None` if there is only one client
    /// or too many.
    pub(crate) fn by_client(&self, t: SimTime) -> Option<&[Ledger]> {
        last_before(&self.by_client, t).map(Vec::as_slice)
    }

    /// Returns the length of the longest outage up to `t`, or `None` if there has been none.
    pub fn outage(&self, t: SimTime) -> Option<Dur> {
        let begun = self.outages.iter().filter(|span| span.from <= t);
        begun.map(|span| span.overlap(span.from, t)).max()
    }

    /// Returns whether an outage is under way at `t`.
    pub(crate) fn is_down(&self, t: SimTime) -> bool {
        self.outages.iter().any(|span| span.from <= t && (t < span.to || !span.is_over))
    }

    /// Returns the state and the history of the service at the current time of the timeline. They
    /// do not depend on how far writes have been counted.
    pub(crate) fn service(&self, timeline: &Timeline) -> (Service, Account) {
        self.shown_service.read(timeline.world())
    }

    /// Returns the account that has followed the run on the screen.
    pub(super) fn running_account(&self) -> RunningAccount {
        self.shown_service.running_account()
    }

    /// Returns whether the caption would have to replay the run up to the latest action.
    pub(crate) fn is_snapshot_due(&self, timeline: &Timeline) -> bool {
        let last = LastAction::of(timeline.world(), |_| true);
        last.is_some_and(|last| !self.around_action.has(&last))
    }

    /// Does that replay now, so that no frame has to.
    pub(crate) fn prepare_snapshot(&self, timeline: &Timeline) {
        if let Some(last) = LastAction::of(timeline.world(), |_| true) {
            self.around_action.of(timeline, &last);
        }
    }

    /// Returns whether every slot is served at the current time of the timeline.
    pub(super) fn is_served(&self, timeline: &Timeline) -> bool {
        self.shown_service.is_up(timeline.world())
    }

    /// Returns the masters that have not been replaced at the current time of the timeline.
    pub(crate) fn lost_masters(&self, timeline: &Timeline, lang: Lang) -> Vec<Lost> {
        self.shown_service.lost_masters(timeline.world(), lang)
    }

    pub fn takeovers(&self, t: SimTime) -> &[Takeover] {
        &self.takeovers[..self.takeovers.partition_point(|o| o.at <= t)]
    }

    /// Returns all write count snapshots with their timestamps.
    pub fn pages(&self) -> &[(SimTime, Ledger)] {
        &self.snapshots
    }

    /// Processes up to `events` more events of the run, and updates the counts.
    pub fn go_on(&mut self, timeline: &Timeline, events: u64) {
        self.go_to(timeline, timeline.known_to(), events);
    }

    /// Like [`Accounts::go_on`], but stops at time `to`.
    pub fn go_to(&mut self, timeline: &Timeline, to: SimTime, events: u64) {
        if self.actions != timeline.actions().len() {
            *self = Accounts::new(timeline);
        }
        let (mut world, mut book) = self
            .counting_run
            .take()
            .unwrap_or_else(|| (counting_world(&self.plan, self.seed), Book::default()));
        for _ in 0..events {
            if world.next_time().is_none_or(|next| next > to) {
                world.run_until(to);
                self.take_snapshot(&world, &mut book);
                break;
            }
            let before = world.trace.events.len();
            world.step();
            book.watch(&world);
            if world.trace.events[before..].iter().any(may_change_counts) {
                self.next_snapshot = self.next_snapshot.min(self.last_snapshot + MIN_INTERVAL);
            }
            if world.formed_at.is_some() && world.now() >= self.next_snapshot {
                self.last_snapshot = world.now();
                self.next_snapshot = world.now() + SNAPSHOT_PERIOD;
                self.take_snapshot(&world, &mut book);
            }
        }
        self.update_promotions(&world);
        self.update_outages(&world);
        self.counting_run = Some((world, book));
    }

    fn take_snapshot(&mut self, world: &World, book: &mut Book) {
        book.read_histories(world);
        let book = &book.closed_copy(world);
        let counts = ledger(world, book, None);
        if counts.lost != self.snapshots.last().map_or(0, |(_, before)| before.lost) {
            self.lost.push((world.now(), book.lost_writes(world)));
        }
        push_if_changed(&mut self.snapshots, world.now(), counts);
        if (2..=MAX_SEPARATE_CLIENTS).contains(&self.clients()) {
            let each = self
                .plan
                .clients
                .iter()
                .map(|c| ledger::ledger_of_client(world, book, Some(&c.name)));
            push_if_changed(&mut self.by_client, world.now(), each.collect());
        }
    }

    fn update_promotions(&mut self, world: &World) {
        let events = &world.trace.events;
        if events[self.searched_events..].iter().any(is_promotion) {
            self.promotions.update(&world.trace, &world.names, &world.plan);
        }
        self.searched_events = events.len();
    }

    fn update_outages(&mut self, world: &World) {
        let (_, account) = self.counted_service.read(world);
        self.outages = account.outages.iter().map(|outage| outage.span).collect();
        self.takeovers.clear();
        for mut recap in self.promotions.all().into_iter().cloned() {
            recap.link_to(world, &account);
            self.takeovers.extend(takeover(recap));
        }
    }

    /// Returns the times at which acknowledged writes were lost, with the number of lost writes.
    pub fn losses(&self) -> impl DoubleEndedIterator<Item = (SimTime, u64)> + '_ {
        (0..self.snapshots.len()).filter_map(|i| {
            let (at, counts) = &self.snapshots[i];
            let before = if i == 0 { 0 } else { self.snapshots[i - 1].1.lost };
            (counts.lost > before).then(|| (*at, counts.lost - before))
        })
    }

    /// Returns when writes were last lost up to `t`, and why most of them were.
    pub(crate) fn latest_cause_of_loss(&self, t: SimTime) -> Option<(SimTime, Cause)> {
        let past = &self.snapshots[..self.snapshots.partition_point(|(at, _)| *at <= t)];
        for (index, (at, counts)) in past.iter().enumerate().rev() {
            let earlier = past[..index].last().map(|(_, counts)| &counts.lost_by_cause);
            let growth = |cause: &Cause| {
                let before = earlier.and_then(|lost| lost.get(cause)).copied().unwrap_or(0);
                counts.lost_by_cause[cause].saturating_sub(before)
            };
            let grown = counts.lost_by_cause.keys().copied().filter(|cause| growth(cause) > 0);
            if let Some(cause) = grown.max_by_key(growth) {
                return Some((*at, cause));
            }
        }
        None
    }

    pub fn next_loss(&self, after: SimTime) -> Option<SimTime> {
        self.losses().map(|(t, _)| t).find(|t| *t > after)
    }

    pub fn last_loss(&self, before: SimTime) -> Option<SimTime> {
        self.losses().rev().map(|(t, _)| t).find(|t| *t < before)
    }
}

/// Returns a new world that records only what is needed to count its writes.
pub(super) fn counting_world(plan: &Arc<Plan>, seed: u64) -> World {
    let level = if plan.has_sentinels() { Level::Notice } else { Level::Headline };
    World::new(Arc::clone(plan), seed, level)
}

fn may_change_counts(event: &Event) -> bool {
    matches!(
        event.fact,
        Fact::Promoted { .. }
            | Fact::SlotsMoved { .. }
            | Fact::Ready { .. }
            | Fact::Killed
            | Fact::WriteAccepted { .. }
    )
}

/// Returns the latest value recorded at or before `t`.
fn last_before<T>(all: &[(SimTime, T)], t: SimTime) -> Option<&T> {
    let i = all.partition_point(|(at, _)| *at <= t);
    i.checked_sub(1).map(|i| &all[i].1)
}

/// Appends a value, unless it equals the previous one.
fn push_if_changed<T: PartialEq>(all: &mut Vec<(SimTime, T)>, now: SimTime, value: T) {
    if all.last().is_none_or(|(_, last)| *last != value) {
        all.push((now, value));
    }
}

fn is_promotion(event: &Event) -> bool {
    match &event.fact {
        Fact::Promoted { .. } => true,
        Fact::Sentinel(told) => told.event == Kind::Promoted,
        _ => false,
    }
}

fn takeover(recap: Recap) -> Option<Takeover> {
    let outage = match recap.outage {
        Some(span) => span.is_over.then_some(span.length()),
        None => Some(Dur::ZERO),
    };
    let at = recap.milestones.promoted?;
    Some(Takeover { at, by: recap.successor?, from: recap.master, outage })
}
