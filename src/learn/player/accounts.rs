//! Tracks write counts, outages and takeovers, so that they can be shown for any point in a run.
//!
//! Writes can only be counted from the beginning of a run, so a second run with the same plan, seed
//! and actions counts them in the background.

use std::sync::Arc;

use super::last_action::{LastAction, Snapshots};
use super::protection::Protection;
use super::service_cache::ServiceCache;
use super::totals::{Totals, TotalsCache};
use super::write_history::WriteHistory;
use crate::analysis::explain::obstacle::LostMaster;
use crate::analysis::explain::{RunningPromotions, recap::Recap};
use engine::base::{Dur, SimTime};
use engine::check::ledger::WriteSet;
use engine::check::{Book, Cause, Ledger};
use engine::service::{Account, RunningAccount, Service, Span};
use engine::trace::{Event, Fact, Level, sentinel::Kind};
use engine::world::{World, plan::Plan, time_travel::Timeline};

pub use super::totals::Takeover;

/// The write counts, outages and takeovers over the course of a run.
#[derive(Clone, Debug)]
pub struct Accounts {
    totals: TotalsCache,
    counting_run: Option<(World, Book)>,
    plan: Arc<Plan>,
    seed: u64,
    /// Number of user actions that the counts reflect.
    actions: usize,
    writes: WriteHistory,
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
}

impl Accounts {
    pub fn new(timeline: &Timeline) -> Accounts {
        Accounts {
            totals: TotalsCache::default(),
            counting_run: None,
            plan: timeline.plan(),
            seed: timeline.world().seed,
            actions: timeline.actions().len(),
            writes: WriteHistory::default(),
            outages: Vec::new(),
            counted_service: ServiceCache::default(),
            shown_service: ServiceCache::default(),
            protection: Protection::default(),
            around_action: Snapshots::default(),
            promotions: RunningPromotions::default(),
            takeovers: Vec::new(),
            searched_events: 0,
        }
    }

    /// Returns the totals at the current time of the timeline.
    pub fn totals(&self, timeline: &Timeline) -> Arc<Totals> {
        self.totals.present(timeline, &self.shown_service)
    }

    /// Returns the totals at the furthest time that any timeline of this run has reached, of those
    /// that this method has been given.
    pub fn known_totals(&self, timeline: &Timeline) -> Arc<Totals> {
        self.totals.known(timeline)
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
        self.writes.totals.at(t)
    }

    /// Returns the writes that have been lost by time `t`, if there are any.
    pub(crate) fn lost_at(&self, t: SimTime) -> Option<&WriteSet> {
        self.writes.lost.at(t)
    }

    /// Returns the write counts of each client in plan order, or `None` if there is only one client
    /// or too many.
    pub(crate) fn by_client(&self, t: SimTime) -> Option<&[Ledger]> {
        self.writes.by_client.at(t).map(Vec::as_slice)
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

    pub(crate) fn lost_master(&self, timeline: &Timeline, name: &str) -> Option<LostMaster> {
        self.shown_service.lost_master(timeline.world(), name)
    }

    pub fn takeovers(&self, t: SimTime) -> &[Takeover] {
        &self.takeovers[..self.takeovers.partition_point(|o| o.at <= t)]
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
                self.writes.take_snapshot(&world, &mut book);
                break;
            }
            let before = world.trace.events.len();
            world.step();
            book.watch(&world);
            self.writes.follow(&world, &mut book, &world.trace.events[before..]);
        }
        self.update_promotions(&world);
        self.update_outages(&world);
        self.counting_run = Some((world, book));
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
        for mut recap in self.promotions.all() {
            recap.link_to(world, &account);
            self.takeovers.extend(takeover(recap));
        }
    }

    /// Returns the times at which acknowledged writes were lost, with the number of lost writes.
    pub fn losses(&self) -> impl DoubleEndedIterator<Item = (SimTime, u64)> + '_ {
        self.writes.losses()
    }

    /// Returns when writes were last lost up to `t`, and why most of them were.
    pub(crate) fn latest_cause_of_loss(&self, t: SimTime) -> Option<(SimTime, Cause)> {
        self.writes.latest_cause_of_loss(t)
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
