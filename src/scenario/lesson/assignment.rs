//! An exercise as one learner gets it, and the check of an answer. The terminal, the page and
//! `lessons --check` all use [`Assignment::check`].

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::exam::{Replay, formed_at};
use super::goal::{Goal, GoalResult, GoalTime, all_met, ask_again};
use super::harm::{EndedRun, needless_harm};
use super::incident::{Fault, Pool};
use super::{Exercise, Lesson, Text};
use engine::base::{Dur, SimTime, tr};
use engine::check::Book;
use engine::params::ignored_in_command;
use engine::world::World;
use engine::world::plan::{Action, Plan, Step};

#[derive(Clone, Debug)]
pub struct Assignment {
    pub exercise: Exercise,
    /// The faults that the seed has drawn. `exercise` has their steps, hints and solutions.
    pub faults: Vec<Fault>,
    /// The deployment with the exercise's steps.
    pub plan: Arc<Plan>,
    pub seed: u64,
}

impl Assignment {
    pub fn new(lesson: &Lesson, plan: &Plan, seed: u64) -> Assignment {
        let Some(pool) = Pool::of_seed(&lesson.pools, seed) else {
            let exercise = lesson.exercise.clone();
            return Assignment { plan: exercise.plan(plan), exercise, faults: vec![], seed };
        };
        let faults = pool.draw(seed);
        let mut exercise = pool.exercise_with(&faults);
        for report in faults.iter().flat_map(|fault| &fault.report) {
            let task = &exercise.task;
            exercise.task = Text::of(|| format!("{}\n\n{}", task.get(), report.get()));
        }
        let plan = exercise.plan(pool.deployment.as_deref().unwrap_or(plan));
        Assignment { exercise, faults, plan, seed }
    }

    /// Returns for each hint of the exercise the index of the fault that it is about, if any.
    pub fn hint_topics(&self) -> Vec<Option<usize>> {
        let mut topics = Vec::new();
        for (i, fault) in self.faults.iter().enumerate() {
            topics.extend(fault.hints.iter().map(|_| Some(i)));
        }
        let general = self.exercise.hints.len() - topics.len();
        [vec![None; general], topics].concat()
    }

    /// Converts the actions of a timeline to steps, whose times count from the formation.
    pub fn steps_of(&self, actions: &[(SimTime, Action)]) -> Vec<Step> {
        let formed = formed_at(&self.plan, self.seed);
        let step = |(at, action): &(SimTime, Action)| Step::new(at.since(formed), action.clone());
        actions.iter().map(step).collect()
    }

    /// Returns when to check an answer that is handed in at `now`. Its last command gets as much
    /// time to take effect as the last command of the solution.
    pub fn check_time(&self, answer: &[Step], now: Dur) -> Dur {
        let Exercise { end, pause, solution, .. } = &self.exercise;
        let last = |steps: &[Step]| steps.last().map_or(*pause, |step| step.at);
        now.max(*end + last(answer).saturating_sub(last(solution)))
    }

    /// Returns whether the run with an answer meets these goals instead of the exercise's.
    pub fn meets(&self, goals: &[Goal], answer: &[Step], now: Dur) -> bool {
        goals.is_empty() || all_met(&self.results_of(goals, &self.run(answer, now, goals)))
    }

    /// Checks only the exercise's own goals.
    pub fn check_goals(&self, answer: &[Step], now: Dur) -> Vec<GoalResult> {
        self.own_results(&self.run(answer, now, self.own_goals()))
    }

    /// Checks an answer at the end of the exercise or at `now`, whichever is later. If it meets the
    /// exercise's own goals, one more result says whether it has done so in time, and without
    /// needless harm.
    pub fn check(&self, answer: &[Step], now: Dur) -> Vec<GoalResult> {
        let run = self.run(answer, now, self.own_goals());
        let mut results = self.own_results(&run);
        let at = self.exercise.end.max(now);
        if let Some(todo) = unsimulated_setting(answer) {
            results.push(GoalResult::of_todo(at, todo));
        } else if all_met(&results) {
            results.push(match self.missed_deadline(answer, now) {
                Some(todo) => GoalResult::of_todo(at, todo),
                None => GoalResult::of_harm(at, self.harm(&run, now)),
            });
        }
        results
    }

    /// Returns a missed goal if the answer needs commands that come after the deadline.
    fn missed_deadline(&self, answer: &[Step], now: Dur) -> Option<Text> {
        let deadline = self.exercise.deadline?;
        let in_time = &answer[..answer.partition_point(|step| step.at <= deadline)];
        if in_time.len() == answer.len() || all_met(&self.check_goals(in_time, now)) {
            return None;
        }
        let deadline = deadline.rounded();
        Some(Text::of(|| {
            tr!(
                "Meet the goals without your commands after {deadline}",
                "请不要依靠 {deadline} 之后的命令来达成目标"
            )
        }))
    }

    fn harm(&self, run: &EndedRun, now: Dur) -> Option<Text> {
        let solution = self.run(&self.exercise.solution, now, []);
        let harm = needless_harm(run, &solution, &self.run(&[], now, []))?;
        Some(Text::of(|| harm.get().into()))
    }

    fn own_goals(&self) -> impl Iterator<Item = &Goal> {
        self.exercise.goals.iter().chain(self.faults.iter().flat_map(|fault| &fault.goals))
    }

    /// The run must have been made for these goals.
    fn results_of(&self, goals: &[Goal], run: &EndedRun) -> Vec<GoalResult> {
        goals.iter().map(|goal| self.result_of(goal, run)).collect()
    }

    fn result_of(&self, goal: &Goal, run: &EndedRun) -> GoalResult {
        let judge = |(world, book): &(World, Book)| self.judge(goal, world, book);
        match goal.time_in(self.exercise.end) {
            GoalTime::Check => self.judge(goal, &run.world, &run.book),
            GoalTime::At(time) => judge(&run.moments[&time]),
            GoalTime::By(time) => {
                let mut earlier = run.moments.range(..time).map(|(_, moment)| judge(moment));
                earlier.find(|result| result.ok).unwrap_or_else(|| judge(&run.moments[&time]))
            }
        }
    }

    /// A goal about a node's reply means the reply to the exercise's own last command to that node,
    /// if it has one. The learner may have acted since, so a copy of the run gets it again.
    fn judge(&self, goal: &Goal, world: &World, book: &Book) -> GoalResult {
        let mut world = Cow::Borrowed(world);
        for node in goal.replying_nodes() {
            let is_measuring = |step: &&Step| {
                step.at > self.exercise.pause
                    && matches!(&step.action, Action::Command { node: to, .. } if to == node)
            };
            if let Some(step) = self.exercise.steps.iter().rfind(is_measuring) {
                ask_again(world.to_mut(), &step.action);
            }
        }
        goal.check(&world, book, &[])
    }

    fn own_results(&self, run: &EndedRun) -> Vec<GoalResult> {
        let mut results = self.results_of(&self.exercise.goals, run);
        if !self.faults.is_empty() {
            results.push(self.repair_result(run));
        }
        results
    }

    /// The faults share one goal, whose line does not give them away.
    fn repair_result(&self, run: &EndedRun) -> GoalResult {
        let mut repaired = Vec::new();
        for (i, fault) in self.faults.iter().enumerate() {
            if all_met(&self.results_of(&fault.goals, run)) {
                repaired.push(i);
            }
        }
        let at = run.world.now().since(run.world.formed_at.unwrap_or_default());
        GoalResult::of_repairs(at, repaired, self.faults.len())
    }

    /// Runs an answer, and keeps the moments at which these goals are judged.
    fn run<'a>(
        &self,
        answer: &[Step],
        now: Dur,
        goals: impl IntoIterator<Item = &'a Goal>,
    ) -> EndedRun {
        let formed = formed_at(&self.plan, self.seed);
        let actions = Vec::from_iter(answer.iter().map(|it| (formed + it.at, it.action.clone())));
        let mut times = BTreeSet::new();
        for goal in goals {
            match goal.time_in(self.exercise.end) {
                GoalTime::Check => {}
                GoalTime::At(time) => times.extend([time]),
                GoalTime::By(time) => {
                    let before_steps = answer.iter().map(|step| step.at.saturating_sub(Dur(1)));
                    times.extend(before_steps.filter(|at| *at < time).chain([time]));
                }
            }
        }
        let mut replay = Replay::new(&self.plan, self.seed, &actions);
        let mut moments = BTreeMap::new();
        for time in times {
            replay.run_to(time);
            moments.insert(time, (replay.world.clone(), replay.monitor.book.clone()));
        }
        replay.run_to(self.exercise.end.max(now));
        let acted_at = actions.iter().map(|(at, _)| *at).collect();
        EndedRun { world: replay.world, book: replay.monitor.book, acted_at, moments }
    }
}

/// Returns a missed goal if the answer changes a setting that the simulator ignores. On a real
/// server it has an effect, which may be to destroy the data.
fn unsimulated_setting(answer: &[Step]) -> Option<Text> {
    let requests = answer.iter().filter_map(|step| step.action.request());
    let setting = requests.filter_map(ignored_in_command).flat_map(|(_, all)| all).next()?;
    let name = &setting.name;
    Some(Text::of(|| {
        tr!(
            "Start over, and do without `{name}`, whose effect is not simulated",
            "请重新开始，不要用 `{name}`，它的效果没有模拟"
        )
    }))
}
