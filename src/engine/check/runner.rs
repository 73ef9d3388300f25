//! Runs a plan, and checks expectations and invariants along the way.

use std::sync::Arc;

use super::{
    Book, Downtime, Monitor, Onlooker, Outcome, Script, Verdict, Wording, judge_in, mishap,
    routines, service, unreached,
};
use crate::base::{Dur, SimTime};
use crate::trace::Level;
use crate::world::{World, plan::Plan};

/// How often a search checks whether its run may end.
const REST_CHECK_PERIOD: Dur = Dur::secs(1);

/// Runs the plan to the end of the script.
pub fn run(plan: &Arc<Plan>, script: &Script, seed: u64, level: Level) -> Outcome {
    Run::new(plan, seed, level).complete(script)
}

/// Like [`run`], with verdicts that are worded for people, in the current language.
pub fn run_for_people(plan: &Arc<Plan>, script: &Script, seed: u64, level: Level) -> Outcome {
    let mut run = Run::new(plan, seed, level);
    run.word_for_people();
    run.complete(script)
}

/// Like [`run`], but also checks the invariants that only searches use, and ends as
/// soon as the deployment has come to rest.
pub fn run_for_search(plan: &Arc<Plan>, script: &Script, seed: u64) -> (Outcome, Downtime) {
    let mut run = Run::new(plan, seed, Level::Headline);
    run.is_search = true;
    if !run.advance_until_rest(script) {
        run.advance(script, script.over());
    }
    let downtime = run.monitor.downtime(&run.world);
    (run.finish(script), downtime)
}

/// A run in progress and its results so far. Clone it to explore different continuations.
#[derive(Clone, Debug)]
pub struct Run {
    pub world: World,
    pub(super) monitor: Monitor,
    pub(super) verdicts: Vec<Verdict>,
    wording: Wording,
    is_search: bool,
}

impl Run {
    /// Starts a run and advances it until the deployment is formed, if that ever happens.
    pub fn new(plan: &Arc<Plan>, seed: u64, level: Level) -> Run {
        Run::watched(plan, seed, level, Onlooker::default())
    }

    /// Like [`Run::new`], for a run that an onlooker follows and may stop.
    pub fn watched(plan: &Arc<Plan>, seed: u64, level: Level, onlooker: Onlooker) -> Run {
        let mut run = Run::unformed(plan, seed, level, onlooker);
        form(&mut run.world, &mut run.monitor);
        run
    }

    fn unformed(plan: &Arc<Plan>, seed: u64, level: Level, onlooker: Onlooker) -> Run {
        let world = World::new(plan.clone(), seed, level);
        let mut monitor = Monitor::default();
        monitor.onlooker = onlooker;
        Run { world, monitor, verdicts: Vec::new(), wording: Wording::Stored, is_search: false }
    }

    /// Returns the book that has watched the run so far.
    pub fn book(&self) -> &Book {
        &self.monitor.book
    }

    /// Returns whether the onlooker has stopped the run. It then advances no further.
    pub fn is_stopped(&self) -> bool {
        self.monitor.onlooker.has_stopped()
    }

    /// Marks the run as one that has not reached its end.
    pub fn stop(&mut self) {
        self.monitor.onlooker.stop();
    }

    /// Words the verdicts for people from now on, in the current language.
    pub fn word_for_people(&mut self) {
        self.wording = Wording::People;
    }

    /// Starts a run and advances it only as far as other seeds share it. See [`Plan::formations`].
    pub fn new_shared(plan: &Arc<Plan>, seed: u64, level: Level, onlooker: Onlooker) -> Run {
        let mut run = Run::unformed(plan, seed, level, onlooker);
        form_until(&mut run.world, &mut run.monitor, |world| world.agreed_at.is_some());
        run
    }

    /// Turns a [shared](Run::new_shared) run into the one that [`Run::new`] returns for `seed`.
    pub fn continue_as(&mut self, seed: u64) {
        self.world.continue_as(seed);
        form(&mut self.world, &mut self.monitor);
    }

    /// Advances to `to`, measured from the formation of the deployment, and checks the expectations
    /// that fall due.
    pub fn advance(&mut self, script: &Script, to: Dur) {
        let Some(formed) = self.world.formed_at else { return };
        if self.is_search || script.breaks.iter().any(|broken| broken.is_for_searches()) {
            self.monitor.service.get_or_insert_default();
        }
        self.monitor.counts_unsaved_epochs = script.breaks.iter().any(|it| it.is_about_epochs());
        while let Some(expectation) =
            script.expectations.get(self.verdicts.len()).filter(|e| e.at <= to)
        {
            advance(&mut self.world, &mut self.monitor, formed + expectation.at);
            if self.is_stopped() {
                return;
            }
            let verdict = judge_in(&self.world, &self.monitor.book, expectation, self.wording);
            self.verdicts.push(verdict);
        }
        advance(&mut self.world, &mut self.monitor, formed + to);
    }

    /// Advances until nothing is left to happen. Returns false if that is not so before the end of
    /// the script, or if the deployment has come to rest in a state that violates an invariant.
    fn advance_until_rest(&mut self, script: &Script) -> bool {
        let Some(formed) = self.world.formed_at else { return false };
        let last_expectation = script.expectations.last().map_or(Dur::ZERO, |e| e.at);
        self.advance(script, last_expectation);
        let mut next = formed + last_expectation + REST_CHECK_PERIOD;
        while next < formed + script.over() {
            sample_until(&mut self.world, &mut self.monitor, next);
            if self.monitor.is_at_rest(&self.world) {
                self.world.look_at_real_nodes();
                return self.monitor.accept_as_end(&self.world);
            }
            next += REST_CHECK_PERIOD;
        }
        false
    }

    fn complete(mut self, script: &Script) -> Outcome {
        self.advance(script, script.over());
        self.finish(script)
    }

    /// Ends the run, checks the invariants that apply at its end, and returns all results.
    pub fn finish(mut self, script: &Script) -> Outcome {
        if self.world.formed_at.is_none() && self.world.mishaps.is_empty() {
            self.verdicts.extend(unreached::never_formed_verdicts(script, self.wording));
        }
        if !self.is_stopped() {
            self.verdicts.extend(unreached::trigger_verdicts(&self.world, self.wording));
            self.verdicts.extend(routines::verdicts(&self.world, self.wording));
        }
        if !script.breaks.iter().any(|broken| broken.is_about_crashes()) {
            self.verdicts.splice(..0, mishap::verdicts(&self.world, self.wording));
        }
        let mut invariants = self.monitor.conclude(&self.world);
        for result in &mut invariants {
            result.is_expected = script.breaks.iter().any(|i| i.name == result.invariant.name);
        }
        invariants.retain(|r| self.is_search || r.is_expected || !r.invariant.is_for_searches());
        let is_stopped = self.is_stopped();
        Outcome {
            world: self.world,
            expectations: script.expectations.clone(),
            verdicts: self.verdicts,
            invariants,
            book: self.monitor.book,
            is_stopped,
        }
    }
}

/// Dispatches events until the deployment is formed, `FORMATION_LIMIT` is reached, or no events are
/// left.
pub fn form(world: &mut World, monitor: &mut Monitor) {
    form_until(world, monitor, |_| false);
}

fn form_until(world: &mut World, monitor: &mut Monitor, stops: fn(&World) -> bool) {
    while world.is_forming() && !stops(world) && !monitor.onlooker.has_stopped() && world.step() {
        monitor.watch(world);
        monitor.onlooker.count_event(world);
    }
}

/// Dispatches all events up to and including the given time, and checks the invariants after each
/// of them.
pub fn advance(world: &mut World, monitor: &mut Monitor, t: SimTime) {
    sample_until(world, monitor, t);
    world.look_at_real_nodes();
}

/// Like [`advance`], without asking real servers for their state at the end.
fn sample_until(world: &mut World, monitor: &mut Monitor, t: SimTime) {
    if monitor.service.is_some() {
        let period = service::SAMPLE_PERIOD.0;
        let first = (world.now().0 + 1).next_multiple_of(period);
        for at in (first..=t.0).step_by(period as usize).map(SimTime) {
            watch_until(world, monitor, at);
            if monitor.onlooker.has_stopped() {
                return;
            }
            if let Some(service) = &mut monitor.service {
                service.sample(world, at);
            }
        }
    }
    watch_until(world, monitor, t);
    if !monitor.onlooker.has_stopped() {
        world.run_until(t);
    }
}

fn watch_until(world: &mut World, monitor: &mut Monitor, t: SimTime) {
    while !monitor.onlooker.has_stopped() && world.step_until(t) {
        monitor.watch(world);
        monitor.onlooker.count_event(world);
    }
}
