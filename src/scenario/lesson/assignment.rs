//! An exercise as one learner gets it, and the check of an answer. The terminal, the page and
//! `lessons --check` all use [`Assignment::check`].

use std::sync::Arc;

use super::exam::replay;
use super::goal::{GoalResult, all_met, check_all};
use super::harm::{EndedRun, needless_harm};
use super::staging::{Staging, Task};
use super::{Exercise, Lesson, Text};
use crate::base::{Dur, SimTime, tr};
use crate::params::ignored_in_command;
use crate::world::plan::{Action, Plan, Step};

#[derive(Clone, Debug)]
pub(crate) struct Assignment {
    pub exercise: Exercise,
    pub task: Task,
    /// The deployment with the exercise's steps.
    pub plan: Arc<Plan>,
    pub seed: u64,
}

impl Assignment {
    pub fn new(lesson: &Lesson, staging: &Staging, plan: &Plan, seed: u64) -> Assignment {
        let exercise = lesson.exercise.clone();
        Assignment { plan: exercise.plan(plan), exercise, task: staging.exercise.clone(), seed }
    }

    /// Converts the actions of a timeline to steps, whose times count from the formation.
    pub fn steps_of(&self, actions: &[(SimTime, Action)]) -> Vec<Step> {
        let formed = self.formed_at();
        let step = |(at, action): &(SimTime, Action)| Step {
            at: at.since(formed),
            action: action.clone(),
        };
        actions.iter().map(step).collect()
    }

    /// Checks only the exercise's own goals.
    pub fn check_goals(&self, answer: &[Step], now: Dur) -> Vec<GoalResult> {
        let run = self.run(answer, now);
        check_all(&self.task.goals, &run.world, &run.book, &[])
    }

    /// Checks an answer at the end of the exercise or at `now`, whichever is later. If it meets the
    /// exercise's own goals, one more result says whether it has done needless harm.
    pub fn check(&self, answer: &[Step], now: Dur) -> Vec<GoalResult> {
        let run = self.run(answer, now);
        let mut results = check_all(&self.task.goals, &run.world, &run.book, &[]);
        let at = self.exercise.end.max(now);
        if let Some(text) = unsimulated_setting(answer) {
            results.push(GoalResult { at, text, ..GoalResult::default() });
        } else if all_met(&results) {
            let solution = self.run(&self.exercise.solution, now);
            let harm = needless_harm(&run, &solution, || self.run(&[], now));
            let text = Text::of(|lang| match &harm {
                Some(harm) => harm.sentence(&run.world, lang),
                None => tr!(lang, "Nothing else was harmed", "没有造成其他损害"),
            });
            let ok = harm.is_none();
            results.push(GoalResult { ok, at, text, is_about_harm: true, ..GoalResult::default() });
        }
        results
    }

    fn formed_at(&self) -> SimTime {
        replay(&self.plan, self.seed, &[], Dur::ZERO).0.formed_at.unwrap_or_default()
    }

    fn run(&self, answer: &[Step], now: Dur) -> EndedRun {
        let formed = self.formed_at();
        let actions = Vec::from_iter(answer.iter().map(|it| (formed + it.at, it.action.clone())));
        let (world, book) = replay(&self.plan, self.seed, &actions, self.exercise.end.max(now));
        EndedRun { world, book, acted_at: actions.iter().map(|(at, _)| *at).collect() }
    }
}

/// Returns a missed goal if the answer changes a setting that the simulator ignores. On a real
/// server it has an effect, which may be to destroy the data.
fn unsimulated_setting(answer: &[Step]) -> Option<Text> {
    let requests = answer.iter().filter_map(|step| step.action.request());
    let setting = requests.filter_map(ignored_in_command).flat_map(|(_, all)| all).next()?;
    let name = &setting.name;
    Some(Text::of(|lang| {
        tr!(
            lang,
            "Start over, and do without `{name}`, whose effect is not simulated",
            "请重新开始，不要用 `{name}`，它的效果没有模拟"
        )
    }))
}
