//! Determines the correct answers to predictions, and checks exercises.

use std::sync::Arc;

use super::{Answer, Exercise, Lesson, Measure, Prediction};
use engine::base::{Dur, Rng, SimTime};
use engine::check::ledger::Book;
use engine::check::{Expect, Expectation, Monitor, Verdict, Wording, advance, form, judge_in};
use engine::trace::Level;
use engine::world::World;
use engine::world::plan::{Action, Plan};
use support::Order as _;

/// The correct answer to a prediction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Truth {
    /// The index of the correct choice.
    Choice(usize),
    Number(u64),
}

/// Runs a plan with extra actions until time `to`, which is relative to when the deployment was
/// formed.
///
/// The actions must be sorted by time. As in [`engine::world::time_travel::Timeline::act`], an
/// action runs after all other events with the same timestamp.
pub fn replay(
    plan: &Arc<Plan>,
    seed: u64,
    actions: &[(SimTime, Action)],
    to: Dur,
) -> (World, Book) {
    let mut run = Replay::new(plan, seed, actions);
    run.run_to(to);
    (run.world, run.monitor.book)
}

/// A [`replay`] that can stop on its way.
pub(super) struct Replay<'a> {
    pub world: World,
    pub monitor: Monitor,
    /// The actions that are still to come.
    actions: &'a [(SimTime, Action)],
}

impl<'a> Replay<'a> {
    pub fn new(plan: &Arc<Plan>, seed: u64, actions: &'a [(SimTime, Action)]) -> Replay<'a> {
        let mut world = World::new(plan.clone(), seed, Level::Headline);
        let mut monitor = Monitor::default();
        form(&mut world, &mut monitor);
        Replay { world, monitor, actions }
    }

    pub fn run_to(&mut self, to: Dur) {
        let Some(formed) = self.world.formed_at else { return };
        while let [(at, action), later @ ..] = self.actions
            && *at <= formed + to
        {
            advance(&mut self.world, &mut self.monitor, *at);
            self.world.act(action);
            self.actions = later;
        }
        advance(&mut self.world, &mut self.monitor, formed + to);
        self.monitor.watch(&self.world);
    }
}

/// Returns when the deployment is formed with this seed.
pub fn formed_at(plan: &Arc<Plan>, seed: u64) -> SimTime {
    let (world, _) = replay(plan, seed, &[], Dur::ZERO);
    world.formed_at.unwrap_or_default()
}

/// Returns the numbers below `count` in an order that depends only on the seed and the name.
pub(super) fn shuffled(count: usize, seed: u64, name: &str) -> Vec<usize> {
    let mut rng = Rng::named(seed, name);
    let mut order: Vec<usize> = (0..count).collect();
    for i in 1..count {
        order.swap(i, rng.below(i as u32 + 1) as usize);
    }
    order
}

impl Prediction {
    /// Returns the indices of the choices in the order in which they are shown.
    pub fn order(&self, seed: u64) -> Vec<usize> {
        match &self.answer {
            Answer::Choice(choices) => shuffled(choices.len(), seed, &self.question.en),
            Answer::Number { .. } => Vec::new(),
        }
    }

    /// Returns the correct answer, or `None` if there is none or it is ambiguous. The world must
    /// have been run up to `until`.
    pub fn truth(&self, world: &World, book: &Book) -> Option<Truth> {
        match &self.answer {
            Answer::Choice(choices) => {
                let is_true = |expect| holds(world, book, self.until, expect).ok;
                let mut right =
                    (0..choices.len()).filter(|&i| choices[i].expect.iter().all(is_true));
                let first = right.next()?;
                right.next().is_none().then_some(Truth::Choice(first))
            }
            Answer::Number { measure, .. } => measure.value(world, book).map(Truth::Number),
        }
    }

    /// Returns whether a wrong numeric answer is a near miss. Always false when the answer is a
    /// hash slot.
    pub fn is_close(&self, given: Truth, truth: Truth) -> bool {
        match (&self.answer, given, truth) {
            (Answer::Number { measure: Measure::Slot(_), .. }, ..) => false,
            (Answer::Number { near, .. }, Truth::Number(guess), Truth::Number(actual)) => {
                // Twice the accepted error, or a tenth of the answer if that is more.
                let margin = (2 * near).max(actual / 10).max(1);
                !self.is_right(given, truth) && guess.abs_diff(actual) <= margin
            }
            _ => false,
        }
    }

    /// Returns whether an answer is accepted.
    pub fn is_right(&self, given: Truth, truth: Truth) -> bool {
        match (&self.answer, given, truth) {
            (Answer::Number { near, .. }, Truth::Number(guess), Truth::Number(actual)) => {
                guess.abs_diff(actual) <= *near
            }
            (Answer::Choice(_), given, truth) => given == truth,
            _ => false,
        }
    }
}

impl Lesson {
    /// Runs the lesson's plan and returns the correct answer to each prediction.
    pub fn truths(&self, plan: &Arc<Plan>, seed: u64) -> Vec<Option<Truth>> {
        let mut world = World::new(plan.clone(), seed, Level::Headline);
        let mut monitor = Monitor::default();
        form(&mut world, &mut monitor);
        let mut order: Vec<usize> = (0..self.predictions.len()).collect();
        order.order_by_key(|&i| self.predictions[i].until);
        let mut found = vec![None; order.len()];
        for i in order {
            let prediction = &self.predictions[i];
            if let Some(formed) = world.formed_at {
                advance(&mut world, &mut monitor, formed + prediction.until);
                found[i] = prediction.truth(&world, &monitor.book);
            }
        }
        found
    }

    /// Returns the index of the explanation shown at time `at`, which is relative to when the
    /// deployment was formed.
    pub fn saying(&self, at: Dur) -> Option<usize> {
        self.says.partition_point(|s| s.at <= at).checked_sub(1)
    }
}

impl Exercise {
    /// Returns the exercise's plan, which combines the lesson's deployment with the exercise's
    /// steps.
    pub fn plan(&self, lesson: &Plan) -> Arc<Plan> {
        Arc::new(Plan { steps: self.steps.clone(), ..lesson.clone() })
    }
}

pub(super) fn holds(world: &World, book: &Book, at: Dur, expect: &Expect) -> Verdict {
    judge_in(world, book, &Expectation { at, line: 0, expect: expect.clone() }, Wording::People)
}
