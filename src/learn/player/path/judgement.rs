//! Judges the commands of an exercise. The result depends on the arguments alone.
//!
//! Whatever a failed check says about its reason has been seen in a run.

use std::sync::Arc;

use super::ExerciseAttempt;
use crate::player::transcript::{CommandExchange, CommandStatus, exchanges};
use crate::player::{accounts::Accounts, coach::WatchedRun};
use engine::base::{Dur, SimTime};
use engine::trace::Level;
use engine::world::{plan::Step, time_travel::Timeline};
use scenario::{Assignment, GoalResult, Mistake, all_met, steps};

/// A shorter delay is not the learner's doing.
const MOMENT: Dur = Dur::ms(10);
/// The longest pauses that reruns leave between two commands, from the learner's own to none.
const PAUSES: [Dur; 5] = [Dur(u64::MAX), Dur::secs(8), Dur::secs(2), Dur::ms(100), Dur::ms(1)];

pub(super) struct CheckResult {
    pub results: Vec<GoalResult>,
    pub checked_at: Dur,
    /// The goals without the learner's actions, if the learner has met them.
    pub baseline: Vec<GoalResult>,
    /// The learner's commands at earlier times, if they fail only because they came too late.
    /// Empty if they fail at any time, but began too late even for the solution.
    pub in_time: Option<Vec<Step>>,
    /// The index of the mistake that the learner has made.
    pub mistake: Option<usize>,
    /// Whether even the solution would fail if the learner began with it now.
    pub is_out_of_time: bool,
    /// Whether commands from before an earlier check are part of this one.
    pub is_repeated: bool,
}

impl CheckResult {
    pub fn is_unexplained_failure(&self) -> bool {
        let is_explained = self.in_time.is_some() || self.mistake.is_some() || self.is_harmful();
        !all_met(&self.results) && !is_explained
    }

    pub fn is_harmful(&self) -> bool {
        self.results.iter().any(|goal| goal.is_about_harm && !goal.ok)
    }
}

/// Checks the learner's actions, of which the first `earlier` were part of an earlier check.
pub(super) fn judge(
    assignment: &Assignment,
    attempt: ExerciseAttempt<'_>,
    earlier: usize,
) -> CheckResult {
    let answer = assignment.steps_of(attempt.actions);
    let checked_at = assignment.check_time(&answer, attempt.now);
    let mut check = CheckResult {
        results: assignment.check(&answer, checked_at),
        checked_at,
        baseline: Vec::new(),
        in_time: None,
        mistake: None,
        is_out_of_time: false,
        is_repeated: earlier > 0,
    };
    if all_met(&check.results) {
        check.baseline = assignment.check_goals(&[], checked_at);
        return check;
    }
    check.in_time = earlier_answer_that_passes(assignment, &answer);
    let began_too_late = |first: &Step| !solution_passes_from(assignment, first.at);
    if check.in_time.is_none() && answer.first().is_some_and(began_too_late) {
        check.in_time = Some(Vec::new());
    } else if check.in_time.is_none() {
        check.mistake = find_mistake(assignment, &answer, earlier, &check);
        check.is_out_of_time = !solution_passes_from(assignment, attempt.now);
    }
    check
}

fn passes(assignment: &Assignment, answer: &[Step]) -> bool {
    all_met(&assignment.check(answer, assignment.check_time(answer, Dur::ZERO)))
}

/// Reruns the same commands from the start of the exercise, with ever shorter pauses between them.
fn earlier_answer_that_passes(assignment: &Assignment, answer: &[Step]) -> Option<Vec<Step>> {
    let mut tried_end = answer.last()?.at;
    for longest_pause in PAUSES {
        let mut at = assignment.exercise.pause + Dur::ms(1);
        let mut previous = answer[0].at;
        let mut moved = Vec::new();
        for step in answer {
            at += step.at.saturating_sub(previous).min(longest_pause);
            previous = step.at;
            moved.push(Step::new(at, step.action.clone()));
        }
        if at + MOMENT < tried_end {
            if passes(assignment, &moved) {
                return Some(moved);
            }
            tried_end = at;
        }
    }
    None
}

fn solution_passes_from(assignment: &Assignment, start: Dur) -> bool {
    let delay = start.saturating_sub(assignment.exercise.pause);
    let delayed = |step: &Step| Step::new(step.at + delay, step.action.clone());
    let solution = Vec::from_iter(assignment.exercise.solution.iter().map(delayed));
    delay < MOMENT || passes(assignment, &solution)
}

/// A command of an answer, and what has come of it.
struct TriedCommand {
    at: Dur,
    /// In lower case.
    line: String,
    /// `None` if it has not failed. Otherwise the code of its error, such as MOVED, if it has one.
    error: Option<String>,
}

/// Returns the first mistake whose explanation is true of the answer: the learner has typed its
/// commands, got its errors and misses its goals, and the time is not to blame.
fn find_mistake(
    assignment: &Assignment,
    answer: &[Step],
    earlier: usize,
    check: &CheckResult,
) -> Option<usize> {
    let mistakes = &assignment.exercise.mistakes;
    let typed = tried_commands(assignment, answer, check.checked_at);
    let is_made_in = |typed: &[TriedCommand], mistake: &Mistake| {
        let Some(at) = time_of_mistake(assignment, mistake, typed) else { return false };
        let expected = assignment.check(&mistake.steps, Dur::ZERO);
        expected.iter().zip(&check.results).all(|(a, b)| a.ok == b.ok)
            && assignment.meets(&mistake.facts, answer, check.checked_at)
            && solution_passes_from(assignment, at)
    };
    // The latest commands explain the result better than those of an earlier try.
    let latest = typed.get(earlier..).unwrap_or(&[]);
    let made_in = |typed| mistakes.iter().position(|mistake| is_made_in(typed, mistake));
    match made_in(latest) {
        None if earlier > 0 => made_in(&typed),
        found => found,
    }
}

/// Returns when the learner began to type a mistake, if they did and it had the same outcome.
fn time_of_mistake(
    assignment: &Assignment,
    mistake: &Mistake,
    typed: &[TriedCommand],
) -> Option<Dur> {
    let like = mistake.like.as_deref().map(str::to_lowercase);
    let time_of = |part: &str, model: Option<&TriedCommand>| {
        let is_alike = |it: &&TriedCommand| {
            let has_text = if like.is_some() { it.line.contains(part) } else { it.line == part };
            has_text && model.is_none_or(|model| it.has_outcome_of(model))
        };
        typed.iter().find(is_alike).map(|it| it.at)
    };
    // The run of the mistake is needed only if the text fits.
    time_of(&like.clone().unwrap_or(line_of(mistake.steps.first()?)), None)?;
    let models = tried_commands(assignment, &mistake.steps, assignment.exercise.end);
    if let Some(like) = &like {
        return time_of(like, models.iter().find(|model| model.line.contains(like)));
    }
    let times = models.iter().map(|model| time_of(&model.line, Some(model)));
    times.collect::<Option<Vec<Dur>>>()?.into_iter().min()
}

fn line_of(step: &Step) -> String {
    steps::line(&step.action).to_lowercase()
}

impl TriedCommand {
    /// A command that was only sent to the wrong node is like one that was accepted.
    fn has_outcome_of(&self, model: &TriedCommand) -> bool {
        self.error == model.error || model.error.is_none() && self.error.as_deref() == Some("MOVED")
    }
}

fn tried_commands(assignment: &Assignment, answer: &[Step], end: Dur) -> Vec<TriedCommand> {
    let mut timeline =
        Timeline::new(Arc::clone(&assignment.plan), assignment.seed, Level::Headline);
    if answer.is_empty() || !timeline.run_until_formed() {
        return Vec::new();
    }
    let formed = timeline.formed_at().unwrap_or_default();
    for step in answer {
        // An action happens in the next microsecond.
        timeline.seek(SimTime((formed + step.at).0.saturating_sub(1)).max(timeline.now()));
        timeline.act(step.action.clone());
    }
    timeline.seek((formed + end).max(timeline.now()));
    let run = WatchedRun { timeline: &timeline, accounts: &Accounts::default() };
    let own = exchanges(run).into_iter().filter(|it| it.by_user);
    let command = |(step, exchange): (&Step, CommandExchange)| TriedCommand {
        at: step.at,
        line: line_of(step),
        error: error_code(&exchange),
    };
    answer.iter().zip(own).map(command).collect()
}

fn error_code(exchange: &CommandExchange) -> Option<String> {
    if exchange.status == CommandStatus::Done {
        return None;
    }
    let error = exchange.reply.iter().find_map(|line| line.strip_prefix("(error) "));
    Some(error.and_then(|error| error.split(' ').next()).unwrap_or_default().into())
}
