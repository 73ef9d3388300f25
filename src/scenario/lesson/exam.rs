//! Determines the correct answers to predictions, and checks exercises.

use std::sync::Arc;

use super::{Answer, Exercise, Lang, Lesson, Measure, Prediction};
use crate::base::{Dur, Rng, SimTime, localized};
use crate::check::expect::ReplyWanted;
use crate::check::ledger::Book;
use crate::check::{
    Expect, Expectation, Monitor, Verdict, Wording, advance, form, judge_in, last_reply,
};
use crate::trace::Level;
use crate::world::World;
use crate::world::plan::{Action, Plan, Step};

/// A reply that is quoted as evidence is cut to this length.
const MAX_REPLY_CHARS: usize = 200;

/// The correct answer to a prediction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Truth {
    /// The index of the correct choice.
    Choice(usize),
    Number(u64),
}

/// The result of checking an expectation, with the measurements that it depends on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    pub verdict: Verdict,
    pub numbers: Vec<(Measure, u64)>,
    /// A description of the failover or reply that decided the verdict. Falls back to the verdict's
    /// own text.
    pub evidence: String,
}

/// One way in which the learner's actions changed an exercise's result, compared with a run without
/// them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    Number { what: Measure, before: u64, after: u64 },
    Verdict { what: String, before: String, after: String },
}

/// Runs a plan with extra actions until time `to`, which is relative to when the deployment was
/// formed.
///
/// The actions must be sorted by time. As in [`crate::world::timeline::Timeline::act`], an action
/// runs after all other events with the same timestamp.
pub fn replay(
    plan: &Arc<Plan>,
    seed: u64,
    actions: &[(SimTime, Action)],
    to: Dur,
) -> (World, Book) {
    let mut world = World::new(plan.clone(), seed, Level::Headline);
    let mut monitor = Monitor::default();
    form(&mut world, &mut monitor);
    if let Some(formed) = world.formed_at {
        for (at, action) in actions.iter().filter(|(at, _)| *at <= formed + to) {
            advance(&mut world, &mut monitor, *at);
            world.act(action);
        }
        advance(&mut world, &mut monitor, formed + to);
        monitor.watch(&world);
    }
    (world, monitor.book)
}

/// Like [`replay`], for actions whose times are relative to when the deployment was formed.
pub(crate) fn replay_steps(plan: &Arc<Plan>, seed: u64, steps: &[Step], to: Dur) -> (World, Book) {
    let formed = formed_at(plan, seed);
    let actions: Vec<_> = steps.iter().map(|s| (formed + s.at, s.action.clone())).collect();
    replay(plan, seed, &actions, to)
}

/// Returns when the deployment is formed with this seed.
pub(super) fn formed_at(plan: &Arc<Plan>, seed: u64) -> SimTime {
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
    pub(crate) fn order(&self, seed: u64) -> Vec<usize> {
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
                let is_true = |expect| holds(world, book, self.until, expect, Lang::En).ok;
                let mut right =
                    (0..choices.len()).filter(|&i| choices[i].expect.iter().all(is_true));
                let first = right.next()?;
                right.next().is_none().then_some(Truth::Choice(first))
            }
            Answer::Number { measure, .. } => measure.value(world, book).map(Truth::Number),
        }
    }

    /// Checks the expectations behind the correct choice and returns the results. Empty if the
    /// answer is a number.
    pub fn proof(&self, world: &World, book: &Book, truth: Truth, lang: Lang) -> Vec<Found> {
        let (Answer::Choice(choices), Truth::Choice(i)) = (&self.answer, truth) else {
            return Vec::new();
        };
        let expected = choices.get(i).map_or(&[][..], |c| &c.expect);
        expected.iter().map(|e| check_with_evidence(world, book, self.until, e, lang)).collect()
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
        order.sort_by_key(|&i| self.predictions[i].until);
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

    /// Translates an explanation of this lesson. Returns any other string unchanged.
    pub fn translate<'a>(&'a self, text: &'a str, lang: Lang) -> &'a str {
        self.says.iter().find(|s| s.text.en == text).map_or(text, |s| s.text.get(lang))
    }
}

impl Exercise {
    /// Returns the exercise's plan, which combines the lesson's deployment with the exercise's
    /// steps.
    pub fn plan(&self, lesson: &Plan) -> Arc<Plan> {
        Arc::new(Plan { steps: self.steps.clone(), ..lesson.clone() })
    }

    /// Runs [`Exercise::plan`] with the learner's `actions`, and checks the result at the end of
    /// the exercise or at `now`, whichever is later.
    pub fn judge(
        &self,
        plan: &Arc<Plan>,
        seed: u64,
        actions: &[(SimTime, Action)],
        now: Dur,
    ) -> Vec<Verdict> {
        self.examine(plan, seed, actions, now, Lang::En)
            .into_iter()
            .map(|found| found.verdict)
            .collect()
    }

    /// Like [`Exercise::judge`], but localises the messages and includes the measurements behind
    /// each verdict.
    pub fn examine(
        &self,
        plan: &Arc<Plan>,
        seed: u64,
        actions: &[(SimTime, Action)],
        now: Dur,
        lang: Lang,
    ) -> Vec<Found> {
        let (world, book) = replay(plan, seed, actions, self.end.max(now));
        self.check_expectations(&world, &book, lang)
    }

    /// Checks the exercise's expectations. The world must have been run to the end of the exercise.
    pub(crate) fn check_expectations(&self, world: &World, book: &Book, lang: Lang) -> Vec<Found> {
        let at = world.now().since(world.formed_at.unwrap_or_default());
        self.check.iter().map(|e| check_with_evidence(world, book, at, e, lang)).collect()
    }

    /// Runs [`Exercise::plan`] with the model solution's actions and checks the result.
    pub fn solved(&self, plan: &Arc<Plan>, seed: u64) -> Vec<Verdict> {
        let (world, book) = replay_steps(plan, seed, &self.solution, self.end);
        self.check_expectations(&world, &book, Lang::En)
            .into_iter()
            .map(|found| found.verdict)
            .collect()
    }
}

/// Returns the differences between two runs of an exercise. For each expectation, reports the
/// measurements that changed or, if none did, any change in the verdict.
pub fn changes(before: &[Found], after: &[Found], lang: Lang) -> Vec<Change> {
    before.iter().zip(after).flat_map(|(before, after)| after.changes_from(before, lang)).collect()
}

impl Found {
    fn changes_from(&self, earlier: &Found, lang: Lang) -> Vec<Change> {
        let mut changes = Vec::new();
        for (what, after) in &self.numbers {
            let changed =
                earlier.numbers.iter().find(|(measure, before)| measure == what && before != after);
            if let Some((_, before)) = changed {
                changes.push(Change::Number { what: what.clone(), before: *before, after: *after });
            }
        }
        if changes.is_empty() && earlier.verdict.ok != self.verdict.ok {
            changes.push(Change::Verdict {
                what: self.verdict.text.clone(),
                before: earlier.summary(lang),
                after: self.summary(lang),
            });
        }
        changes
    }

    /// Returns "yes" or "no", unless a failover or a reply gives more detail.
    fn summary(&self, lang: Lang) -> String {
        if self.evidence == self.verdict.text {
            yes_or_no(self.verdict.ok, lang)
        } else {
            self.evidence.clone()
        }
    }
}

pub(super) fn yes_or_no(ok: bool, lang: Lang) -> String {
    if ok { localized("yes", "是") } else { localized("no", "否") }.get(lang).into()
}

fn check_with_evidence(world: &World, book: &Book, at: Dur, expect: &Expect, lang: Lang) -> Found {
    let mut numbers = Vec::new();
    for measure in Measure::of(expect) {
        numbers.extend(measure.value(world, book).map(|value| (measure, value)));
    }
    let verdict = holds(world, book, at, expect, lang);
    let evidence = match expect {
        Expect::Failover { .. } => verdict.seen.clone(),
        Expect::Reply { node, .. } if verdict.ok => {
            let reply =
                last_reply(world, node).unwrap_or_default().chars().take(MAX_REPLY_CHARS).collect();
            Expect::Reply { node: node.clone(), want: ReplyWanted::Is(reply) }.text(lang)
        }
        _ => verdict.text.clone(),
    };
    Found { verdict, numbers, evidence }
}

pub(super) fn holds(world: &World, book: &Book, at: Dur, expect: &Expect, lang: Lang) -> Verdict {
    judge_in(
        world,
        book,
        &Expectation { at, line: 0, expect: expect.clone() },
        Wording::People(lang),
    )
}
