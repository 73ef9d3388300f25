//! Time travel: a checkpointed run that can seek to any point in time.
//!
//! Checkpoints are a fixed number of events apart, so seeking back replays at most that many. When
//! checkpoints take too much memory, every other one is dropped and the spacing doubles.
//!
//! The writes are counted along the way: each checkpoint has the [`Book`] of its world.
//!
//! Beyond [`MAX_DEBUG_FACTS`], debug-level facts are no longer recorded.

mod replay;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use super::plan::{Action, Plan};
use super::{World, weight::Weight};
use crate::base::{Dur, SimTime};
use crate::check::ledger::{Book, RequestHistory};
use crate::redis::registry::Registry;
use crate::trace::{Event, Fact, Level, Trace};

pub use self::replay::Replay;

/// Number of events between two checkpoints. Replaying them takes a few milliseconds.
const SPACING: u64 = 4_000;
/// Number of recent commands that are checked for late replies.
const RECENT_COMMANDS: usize = 64;
/// A deployment forms in steps of this length, so as not to overshoot the time when it is formed.
const FORMING_STEP: Dur = Dur::ms(10);
/// Approximate memory limit for checkpoints, in bytes.
const BUDGET: u64 = 192 << 20;
/// Debug-level facts are no longer recorded once the trace reaches this length, which takes an hour
/// at 500 writes a second.
pub const MAX_DEBUG_FACTS: usize = 2_000_000;

/// A run that can be viewed at any point in time. Seeking back restores a checkpoint and replays
/// the events after it.
#[derive(Clone, Debug)]
pub struct Timeline {
    /// The checkpoints, sorted by time. The first is at the start of the run.
    checkpoints: Vec<Arc<Checkpoint>>,
    spacing: u64,
    /// Approximate memory limit for the checkpoints, in bytes.
    budget: u64,
    world: World,
    /// Has watched `world`.
    book: Book,
    requests: RequestHistory,
    /// The world at `known_to`, while `world` is at an earlier time.
    furthest: Option<Arc<Checkpoint>>,
    /// Number of `actions` that have been added to the plan of `world`.
    actions_done: usize,
    /// The user's actions, in chronological order.
    actions: Vec<(SimTime, Action)>,
    /// Every fact recorded so far, up to the furthest time that this run has reached.
    record: Trace,
    /// Indices of the commands in `record`.
    commands: Vec<usize>,
    /// The furthest simulation time that this run has reached.
    known_to: SimTime,
    formed_at: Option<SimTime>,
    /// Number of facts after which debug facts are no longer recorded: [`MAX_DEBUG_FACTS`], except
    /// in tests.
    max_debug_facts: usize,
}

/// A snapshot of the world. Its facts are stored separately, in [`Timeline::record`].
#[derive(Clone, Debug)]
struct Checkpoint {
    world: World,
    book: Book,
    facts: usize,
    actions_done: usize,
    /// Indices in [`Timeline::record`] of the commands that had no reply yet when the checkpoint
    /// was saved.
    unanswered: Vec<usize>,
    weight: Weight,
}

impl Timeline {
    pub fn new(plan: Arc<Plan>, seed: u64, level: Level) -> Timeline {
        Timeline::with_checkpoint_interval(plan, seed, level, SPACING)
    }

    /// Like [`Timeline::new`], with `spacing` events between checkpoints.
    pub fn with_checkpoint_interval(
        plan: Arc<Plan>,
        seed: u64,
        level: Level,
        spacing: u64,
    ) -> Timeline {
        Timeline::of(World::new(plan, seed, level), spacing)
    }

    /// Creates a timeline from a world that may already have run. It cannot seek to before the
    /// world's current time.
    pub fn of(mut world: World, spacing: u64) -> Timeline {
        world.begin_tapping();
        let mut timeline = Timeline {
            checkpoints: Vec::new(),
            spacing: spacing.max(1),
            budget: BUDGET,
            world,
            book: Book::default(),
            requests: RequestHistory::default(),
            furthest: None,
            actions_done: 0,
            actions: Vec::new(),
            record: Trace::new(Level::Debug),
            commands: Vec::new(),
            known_to: SimTime::ZERO,
            formed_at: None,
            max_debug_facts: MAX_DEBUG_FACTS,
        };
        timeline.book.watch(&timeline.world);
        timeline.checkpoint();
        timeline
    }

    /// Lets the checkpoints take about this many bytes. With fewer, seeking back takes longer.
    pub fn limit_checkpoints(&mut self, bytes: u64) {
        self.budget = bytes;
    }

    /// Returns this run, with its actions and at its current time, for a plan that has additional
    /// late nodes.
    pub fn with_plan(&self, plan: Arc<Plan>) -> Timeline {
        let start = &self.checkpoints[0].world;
        let mut timeline = Timeline::new(plan, start.seed, start.trace.level);
        timeline.budget = self.budget;
        timeline.actions.clone_from(&self.actions);
        timeline.seek(self.now());
        timeline
    }

    /// Returns the world at the current time.
    pub fn world(&self) -> &World {
        &self.world
    }

    /// Returns the book that has watched the run up to the current time.
    pub fn book(&self) -> &Book {
        &self.book
    }

    /// Returns the clients' requests up to [`Timeline::known_to`].
    pub fn requests(&self) -> &RequestHistory {
        &self.requests
    }

    /// Returns the world at [`Timeline::known_to`], with its book. Its trace may be empty.
    pub fn furthest(&self) -> (&World, &Book) {
        match &self.furthest {
            Some(furthest) if self.now() < self.known_to => (&furthest.world, &furthest.book),
            _ => (&self.world, &self.book),
        }
    }

    pub fn now(&self) -> SimTime {
        self.world.now()
    }

    /// Returns the names of all nodes in the record, including nodes that join after the current
    /// time.
    pub fn names(&self) -> &Registry {
        let now = &self.world.names;
        let last = self.checkpoints.last().map(|checkpoint| &checkpoint.world.names);
        last.filter(|n| n.node_count() > now.node_count()).unwrap_or(now)
    }

    pub fn actions(&self) -> &[(SimTime, Action)] {
        &self.actions
    }

    /// Returns all known facts of this run, including facts after the current time.
    pub fn record(&self) -> &[Event] {
        &self.record.events
    }

    /// Like [`Timeline::record`], as a trace without a digest.
    pub fn recorded_trace(&self) -> &Trace {
        &self.record
    }

    /// Returns the furthest simulation time that this run has reached.
    pub fn known_to(&self) -> SimTime {
        self.known_to
    }

    /// Returns the time at which the deployment was formed, if the run has got that far.
    pub fn formed_at(&self) -> Option<SimTime> {
        self.formed_at
    }

    /// Seeks to `t`, dispatching all events up to and including that time.
    pub fn seek(&mut self, t: SimTime) {
        while !self.seek_at_most(t, u64::MAX) {}
    }

    /// Like [`Timeline::seek`], but stops after `events` events so that the screen stays
    /// responsive. Returns whether `t` was reached.
    pub fn seek_at_most(&mut self, t: SimTime, events: u64) -> bool {
        self.restore_checkpoint(t);
        let mut left = events;
        loop {
            let action = self.actions.get(self.actions_done).filter(|(at, _)| *at <= t).cloned();
            let stop = action.as_ref().map_or(t, |(at, _)| just_before(*at));
            while self.world.next_time().is_some_and(|next| next <= stop) {
                if left == 0 {
                    self.record_new_facts();
                    return false;
                }
                left -= 1;
                self.step();
                self.checkpoint_if_due();
            }
            self.requests.sample_before(&self.world, stop + Dur::us(1));
            self.world.run_until(stop);
            let Some((at, action)) = action else {
                self.record_new_facts();
                return true;
            };
            self.world.add_step(at, action);
            self.actions_done += 1;
        }
    }

    /// Dispatches an event, and stops recording debug events once the trace is too long.
    /// Checking this on every step ensures that all replays record the same events.
    fn step(&mut self) {
        if let Some(next) = self.world.next_time() {
            self.requests.sample_before(&self.world, next);
        }
        self.world.step();
        self.book.watch_notices(&self.world);
        if self.world.trace.events.len() >= self.max_debug_facts {
            self.world.trace.level = self.world.trace.level.min(Level::Notice);
        }
    }

    /// Applies an action at the next time when no other event is due, a few microseconds from now,
    /// and advances to that time.
    ///
    /// The action becomes a step in the run's plan. Everything recorded after the current time,
    /// including later actions, is discarded. Does nothing before the deployment is formed.
    pub fn act(&mut self, action: Action) {
        if self.world.formed_at.is_none() {
            return;
        }
        self.seek(self.world.now());
        let at = self.run_to_free_time();
        self.forget_future();
        self.actions.push((at, action));
        self.seek(at);
    }

    /// Dispatches events until the next microsecond has none, and returns that microsecond.
    fn run_to_free_time(&mut self) -> SimTime {
        let mut at = self.world.now() + Dur::us(1);
        while self.world.next_time() == Some(at) {
            while self.world.next_time() == Some(at) {
                self.step();
            }
            at += Dur::us(1);
        }
        at
    }

    fn forget_future(&mut self) {
        self.actions.truncate(self.actions_done);
        self.record.events.truncate(self.world.trace.events.len());
        self.commands.retain(|&i| i < self.record.events.len());
        self.checkpoints.retain(|checkpoint| checkpoint.world.now() <= self.world.now());
        self.requests.forget_after(self.world.now());
        self.furthest = None;
        self.formed_at = self.world.formed_at;
        self.known_to = self.world.now();
    }

    /// Prepares a replay from `from` to `to`, for inspecting details that were not recorded.
    pub fn replay(&self, from: SimTime, to: SimTime, level: Level) -> Replay {
        let checkpoint = self.checkpoint_before(from);
        let actions = self.actions[checkpoint.actions_done..]
            .iter()
            .filter(|(at, _)| *at <= to)
            .cloned()
            .collect();
        Replay::new(checkpoint.world.clone(), actions, from, to, level)
    }

    /// Returns the world as it was at a time, without the earlier part of its trace.
    pub fn world_at(&self, at: SimTime) -> World {
        let mut replay = self.replay(at, at, Level::Headline);
        replay.approach(u64::MAX);
        replay.into_world()
    }

    /// Returns the plan with the user's actions as steps. With the same seed, that plan gives the
    /// same run.
    pub fn plan(&self) -> Arc<Plan> {
        let mut plan = Plan::clone(&self.checkpoints[0].world.plan);
        let formed = self.formed_at.unwrap_or_default();
        for (at, action) in &self.actions {
            plan.insert_step(at.since(formed), action.clone());
        }
        Arc::new(plan)
    }

    fn checkpoint_before(&self, t: SimTime) -> &Arc<Checkpoint> {
        let later = self.checkpoints.partition_point(|checkpoint| checkpoint.world.now() <= t);
        &self.checkpoints[later.saturating_sub(1)]
    }

    /// Runs until the deployment is formed. Returns false if that does not happen within 10
    /// simulated minutes.
    pub fn run_until_formed(&mut self) -> bool {
        self.form_at_most(u64::MAX) == Some(true)
    }

    /// Like [`Timeline::run_until_formed`], but returns `None` after about `events` events so that
    /// the UI stays responsive.
    pub fn form_at_most(&mut self, events: u64) -> Option<bool> {
        let most = self.world.dispatched().saturating_add(events);
        while self.world.formed_at.is_none() {
            if self.world.now() >= SimTime::ZERO + super::FORMATION_LIMIT {
                return Some(false);
            }
            if self.world.dispatched() >= most {
                return None;
            }
            self.seek(self.world.now() + FORMING_STEP);
        }
        self.seek(self.world.formed_at?);
        Some(true)
    }

    /// Restores the last checkpoint at or before `t`, unless the current world is between that
    /// checkpoint and `t`.
    fn restore_checkpoint(&mut self, t: SimTime) {
        let goes_back = t < self.world.now();
        let checkpoint = Arc::clone(self.checkpoint_before(t));
        if !goes_back && checkpoint.world.dispatched() <= self.world.dispatched() {
            return;
        }
        if self.now() >= self.known_to {
            self.furthest = Some(Arc::new(self.snapshot()));
        }
        let mut world = checkpoint.world.clone();
        // Reuse the facts that both worlds share instead of copying them, because the record can be
        // long.
        let mut events = std::mem::take(&mut self.world.trace.events);
        events.truncate(checkpoint.facts);
        events.extend_from_slice(&self.record.events[events.len()..checkpoint.facts]);
        world.trace.events = events;
        for &i in &checkpoint.unanswered {
            if let Fact::Command { reply, .. } = &mut world.trace.events[i].fact {
                *reply = "".into();
            }
        }
        self.actions_done = checkpoint.actions_done;
        self.world = world;
        self.book = checkpoint.book.clone();
    }

    fn checkpoint_if_due(&mut self) {
        let last = self.checkpoints.last().map_or(0, |checkpoint| checkpoint.world.dispatched());
        if self.world.dispatched() >= last + self.spacing {
            self.checkpoint();
        }
    }

    fn snapshot(&mut self) -> Checkpoint {
        self.record_new_facts();
        let events = std::mem::take(&mut self.world.trace.events);
        let world = self.world.clone();
        self.world.trace.events = events;
        Checkpoint {
            weight: Weight::of(&world).with_own(self.book.bytes()),
            world,
            book: self.book.clone(),
            facts: self.world.trace.events.len(),
            actions_done: self.actions_done,
            unanswered: self.unanswered(&self.world.trace.events),
        }
    }

    fn checkpoint(&mut self) {
        let checkpoint = self.snapshot();
        self.checkpoints.push(Arc::new(checkpoint));
        while self.checkpoints.len() > 1 && self.checkpoint_bytes() > self.budget {
            self.checkpoints = self.checkpoints.drain(..).step_by(2).collect();
            self.spacing *= 2;
        }
    }

    /// Returns the memory usage of all checkpoints, in bytes.
    fn checkpoint_bytes(&self) -> u64 {
        let mut bytes = 0;
        let mut before = Weight::default();
        for checkpoint in &self.checkpoints {
            bytes += checkpoint.weight.bytes_added_to(before);
            before = checkpoint.weight;
        }
        bytes
    }

    /// Returns the indices in `facts` of unanswered commands. Only the latest commands are
    /// checked, because a dead node never replies.
    fn unanswered(&self, facts: &[Event]) -> Vec<usize> {
        let is_unanswered = |i: &usize| match &facts[*i].fact {
            Fact::Command { reply, .. } => reply.is_empty(),
            _ => false,
        };
        let sent = &self.commands[..self.commands.partition_point(|&i| i < facts.len())];
        sent.iter().rev().take(RECENT_COMMANDS).copied().filter(is_unanswered).collect()
    }

    /// Adds new facts and late replies to the record.
    fn record_new_facts(&mut self) {
        let facts = &self.world.trace.events;
        if facts.len() >= self.record.events.len() {
            for i in self.unanswered(&self.record.events) {
                self.record.events[i] = facts[i].clone();
            }
            let known = self.record.events.len();
            let is_command = |&i: &usize| matches!(facts[i].fact, Fact::Command { .. });
            self.commands.extend((known..facts.len()).filter(is_command));
            self.record.events.extend_from_slice(&facts[known..]);
        }
        self.known_to = self.known_to.max(self.world.now());
        self.formed_at = self.formed_at.or(self.world.formed_at);
    }
}

/// Returns the last time at which a step that is due `at` can still be added.
fn just_before(at: SimTime) -> SimTime {
    SimTime(at.0 - 1)
}
