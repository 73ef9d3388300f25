//! The cards of the exercise: its task with a hint or the solution, and the result of a check.

use super::card::{Card, LessonInput};
use super::exercise::{ExerciseAttempt, ExerciseRequest};
use super::judgement::CheckResult;
use super::{LessonPath, words};
use crate::player::answers::labelled;
use crate::player::ink::Ink;
use crate::player::text::seconds;
use engine::base::{Dur, tr};
use engine::world::plan::{Action, Step};
use scenario::{GoalResult, all_met, steps};
use support::counted;

impl LessonPath {
    pub(super) fn exercise_card(&self, card: &mut Card, attempt: ExerciseAttempt<'_>) {
        card.heading = words::EXERCISE.get().into();
        if self.is_exam() {
            card.heading += &tr!(" · seed {}", " · 种子 {}", self.seed());
        }
        card.cue.is_blind = self.assignment.exercise.blind;
        card.cue.pointers.clone_from(&self.assignment.exercise.pointers);
        match self.shown_check() {
            None => self.task_card(card, attempt),
            Some(_) if self.clock.is_playing() => card.aside(words::CHECKING.get()),
            Some(outcome) => self.checked_card(card, outcome, attempt),
        }
    }

    fn task_card(&self, card: &mut Card, attempt: ExerciseAttempt<'_>) {
        let exercise = &self.assignment.exercise;
        card.has_console = true;
        if self.shows_solution() {
            card.heading = words::SOLUTION.get().into();
            card.cue.pointers.clear();
            card.aside(exercise.task.get());
            card.code(
                solution_lines(&exercise.solution, self.assignment.exercise.pause),
                Ink::Text,
            );
        } else if let Some(dropped) = self.dropped_commands() {
            card.text(exercise.task.get(), Ink::Voice);
            card.text(&dropped, Ink::Bad);
        } else if let Some(hint) = self.current_hint() {
            card.text(exercise.task.get(), Ink::Voice);
            card.text(&self.numbered_hint(hint), Ink::Text);
        } else {
            card.text(exercise.task.get(), Ink::Voice);
            let node = self.example_node();
            card.aside(&tr!(
                "To send a command to {node}, put its name first: `{node}> PING`. See also `help`.",
                "要把命令发给 {node}，在前面写上它的名字：`{node}> PING`。另见 `help`。"
            ));
        }
        let request = self.request_of_enter(attempt);
        let enter = match request {
            ExerciseRequest::Check => words::CHECK,
            ExerciseRequest::Hint => words::GET_HINT,
            ExerciseRequest::Solution => words::GET_SOLUTION,
            ExerciseRequest::GiveUp => words::GIVE_UP,
        };
        card.button(LessonInput::Enter, enter.get());
        if !matches!(request, ExerciseRequest::Check) {
            card.button(LessonInput::Check, words::CHECK.get());
        }
        self.add_ways_out(card);
    }

    fn add_ways_out(&self, card: &mut Card) {
        card.button(LessonInput::Exercise, words::START_OVER.get());
        if self.is_exam() {
            card.button(LessonInput::HandIn, words::HAND_IN.get());
        }
    }

    /// Tells the learner that the last command, typed at an earlier time, has replaced later ones.
    fn dropped_commands(&self) -> Option<String> {
        let count = self.attempt.dropped_by_last_command()?;
        let commands = counted(count, "later command", "条命令");
        Some(tr!(
            "You went back in time, so the check leaves out {commands}. `undo` reverses that.",
            "你回到了更早的时刻，之后的 {commands}不再参与检查。输入 `undo` 可以恢复。"
        ))
    }

    /// Numbers a hint among those on the same topic.
    fn numbered_hint(&self, index: usize) -> String {
        let hint = self.assignment.exercise.hints[index].get();
        let topics = self.assignment.hint_topics();
        let number = topics[..=index].iter().filter(|topic| **topic == topics[index]).count();
        let count = topics.iter().filter(|topic| **topic == topics[index]).count();
        tr!("Hint {number} of {count}: {hint}", "提示 {number}/{count}：{hint}")
    }

    /// Returns a node to which the card suggests a command: a sentinel or the second node, unless
    /// the exercise has killed it. With drawn faults, skipping a node would give it away.
    fn example_node(&self) -> &str {
        let is_killed = |name: &str| {
            let mut steps = self.assignment.exercise.steps.iter();
            !self.is_exam()
                && steps.any(|step| matches!(&step.action, Action::Kill { node } if node == name))
        };
        let nodes = &self.assignment.plan.nodes;
        let sentinels = nodes.iter().filter(|node| node.sentinel.is_some());
        let mut candidates = sentinels.chain(&nodes[1..]);
        &candidates.find(|node| !is_killed(&node.name)).unwrap_or(&nodes[0]).name
    }

    fn checked_card(&self, card: &mut Card, outcome: &CheckResult, attempt: ExerciseAttempt<'_>) {
        for (i, goal) in outcome.results.iter().enumerate() {
            card.verdict(goal.ok, &goal_line(goal, outcome.baseline.get(i)));
        }
        if all_met(&outcome.results) {
            card.heading = words::SOLVED.get().into();
            card.cue.is_blind = false;
            return;
        }
        card.heading = words::NOT_YET.get().into();
        card.cue.only_typed = !attempt.actions.is_empty();
        if let Some(dropped) = self.dropped_commands() {
            card.text(&dropped, Ink::Bad);
        } else if let Some(comment) = self.comment_on_failure(outcome, attempt) {
            card.text(&comment, Ink::Voice);
        }
        let enter = if let Some(steps) = &outcome.in_time {
            if steps.is_empty() { words::BACK_TO_START } else { words::GO_BACK }
        } else if attempt.actions.is_empty() {
            words::CONTINUE
        } else {
            words::TRY_AGAIN
        };
        card.button(LessonInput::Enter, enter.get());
        if outcome.is_out_of_time {
            card.text(words::OUT_OF_TIME.get(), Ink::Text);
        } else if outcome.is_repeated && outcome.in_time.is_none() {
            card.aside(words::STILL_COUNT.get());
        }
        self.add_ways_out(card);
    }

    /// Returns what the card says about a failed check, if anything.
    fn comment_on_failure(
        &self,
        outcome: &CheckResult,
        attempt: ExerciseAttempt<'_>,
    ) -> Option<String> {
        let comment = if let Some(steps) = &outcome.in_time {
            if steps.is_empty() { words::BEGAN_TOO_LATE } else { words::TOO_LATE }.get()
        } else if let Some(mistake) = outcome.mistake {
            self.assignment.exercise.mistakes[mistake].why.get()
        } else if outcome.is_harmful() {
            words::UNDO_HARM.get()
        } else if attempt.actions.is_empty() {
            words::NOTHING_DONE.get()
        } else {
            // A hint does not say what went wrong, so it must not look like it did.
            return Some(self.numbered_hint(self.current_hint()?));
        };
        Some(comment.into())
    }
}

/// Returns the console lines that carry out `steps` in a run that has paused at `now`. They never
/// go back in time, so they can also be typed later.
pub fn solution_lines(steps: &[Step], mut now: Dur) -> Vec<String> {
    let mut lines = Vec::new();
    for step in steps {
        if step.at > now {
            let exact = seconds(step.at.saturating_sub(now).0 as i64, 6);
            let time = exact.trim_start_matches('+').trim_end_matches('0').trim_end_matches('.');
            lines.push(format!("sleep {time}"));
            now = step.at;
        }
        lines.push(steps::with_names(&steps::line(&step.action)));
    }
    lines
}

/// Returns a goal's line with its number. `without` is the goal without the learner's actions.
pub fn goal_line(goal: &GoalResult, without: Option<&GoalResult>) -> String {
    if goal.ok || goal.is_about_harm {
        return goal_text(goal, without);
    }
    let Some(todo) = goal.todo.as_ref().map(|todo| todo.get()) else {
        let text = goal_text(goal, without);
        return tr!("Still to achieve: {text}", "还需做到：{text}");
    };
    match &goal.number {
        Some((measure, n)) => {
            let n = measure.with_unit(n);
            tr!("{todo} (in this run: {n})", "{todo}（这次是 {n}）")
        }
        None => todo.into(),
    }
}

fn goal_text(goal: &GoalResult, without: Option<&GoalResult>) -> String {
    let text = goal.text.get();
    let Some((measure, n)) = &goal.number else {
        let seen = goal.seen.get().lines().next().unwrap_or_default();
        if goal.ok || seen.is_empty() {
            return text.into();
        }
        return tr!("{text} (actual: {seen})", "{text}（实际：{seen}）");
    };
    let line = labelled(text.trim_end_matches(['.', '。']), &measure.with_unit(n));
    match without.and_then(|goal| goal.number.as_ref()) {
        Some((_, before)) if before != n => {
            let before = measure.with_unit(before);
            tr!("{line} ({before} without your changes)", "{line}（不做改动时是 {before}）")
        }
        _ => line,
    }
}
