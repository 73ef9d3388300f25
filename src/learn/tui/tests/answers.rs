//! An exercise is judged by its effect: right answers pass however they are typed, and wrong ones
//! fail whenever they are given.

use serde::Deserialize;

use super::exercises::{EXAM, Learner, assert_none_wrong, exercises};
use engine::base::{Dur, Lang};
use engine::world::plan::Step;
use scenario::{Assignment, all_met, code_parts};
use testkit::sweep;

const TIMES: u64 = 10;

#[derive(Deserialize)]
struct Answers {
    right: Vec<Answer>,
    wrong: Vec<Answer>,
}

#[derive(Deserialize)]
struct Answer {
    lesson: usize,
    seed: Option<u64>,
    lines: Vec<String>,
    /// Part of the card that rejects it.
    #[serde(default)]
    says: String,
}

fn answers() -> Answers {
    toml::from_str(include_str!("answers.toml")).expect("valid answers")
}

impl Answer {
    /// Types the lines and asks for a check. Returns the whole attempt unless the card has `words`.
    fn flaw_unless_told(&self, words: &[&str]) -> Option<String> {
        let mut learner = Learner::new((self.lesson, self.seed));
        for line in &self.lines {
            learner.enter(line);
        }
        let card = learner.check();
        if words.iter().all(|word| card.contains(word)) {
            return None;
        }
        let mut flaw = format!("lesson {}, {:?}: {card}", self.lesson, self.lines);
        for (at, _, line) in learner.player.model.transcript() {
            flaw += &format!("\n    {at:?} {line}");
        }
        Some(flaw)
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn three_other_right_answers_solve_each_exercise() {
    let right = answers().right;
    for lesson in 1..=EXAM {
        assert!(right.iter().filter(|it| it.lesson == lesson).count() >= 3, "lesson {lesson}");
    }
    assert_none_wrong(sweep::every(4, right), |answer| answer.flaw_unless_told(&["Solved"]));
}

#[test]
#[ignore = "slow: .ci/run long"]
fn an_answer_that_only_looks_right_is_told_what_remains_to_do() {
    assert_none_wrong(sweep::every(4, answers().wrong), |answer| {
        answer.flaw_unless_told(&["Not solved yet", &answer.says])
    });
}

fn assignments() -> Vec<(usize, Assignment)> {
    exercises().into_iter().map(|it| (it.0, Learner::new(it).assignment)).collect()
}

#[test]
#[ignore = "slow: .ci/run long"]
fn each_mistake_and_doing_nothing_fail_at_ten_times() {
    let assignments = assignments();
    let mut cases = Vec::new();
    for (lesson, assignment) in &assignments {
        let exercise = &assignment.exercise;
        let length = exercise.end.saturating_sub(exercise.pause);
        let mistakes = exercise.mistakes.iter().map(|mistake| &mistake.steps[..]);
        for steps in mistakes.chain([&[][..]]) {
            for time in 0..TIMES {
                cases.push((lesson, assignment, steps, Dur(length.0 * time / (TIMES - 1))));
            }
        }
    }
    assert_none_wrong(sweep::every(7, cases), |(lesson, assignment, steps, delay)| {
        let delayed = |step: &Step| Step::new(step.at + delay, step.action.clone());
        let answer = Vec::from_iter(steps.iter().map(delayed));
        // Somebody who does nothing may also let the clock run past the end.
        let now = if steps.is_empty() { assignment.exercise.pause + delay * 2 } else { Dur::ZERO };
        let results = assignment.check(&answer, assignment.check_time(&answer, now));
        all_met(&results).then(|| format!("lesson {lesson}, {delay} later: {steps:?}"))
    });
}

/// Returns the keys, commands, nodes and numbers that a text names. Zero is none of them.
fn names_in(text: &str) -> Vec<&str> {
    let mut names = Vec::new();
    for part in code_parts(text) {
        if part.is_code {
            names.push(part.text);
        } else {
            let words = part.text.split(|c: char| !c.is_ascii_alphanumeric());
            names.extend(words.filter(|word| word.contains(|c| matches!(c, '1'..='9'))));
        }
    }
    names
}

#[test]
fn each_goal_names_only_what_its_task_does_and_says_what_remains_to_do() {
    assert_none_wrong(assignments(), |(lesson, Assignment { exercise, .. })| {
        for goal in &exercise.goals {
            let (Some(text), Some(todo)) = (&goal.text, &goal.todo) else {
                return Some(format!("lesson {lesson}: a goal lacks `goal` or `todo`"));
            };
            for lang in Lang::ALL {
                let _language = lang.enter();
                let names = [names_in(text.get()), names_in(todo.get())].concat();
                if let Some(name) = names.iter().find(|it| !exercise.task.get().contains(*it)) {
                    return Some(format!("lesson {lesson}, {lang:?}: the task lacks {name}"));
                }
            }
        }
        None
    });
}

#[test]
fn nodes_that_one_line_starts_all_reply_to_the_next() {
    let mut learner = Learner::new((EXAM, Some(1003)));
    for line in ["start n1 n4", "n1> PING", "n4> PING"] {
        learner.enter(line);
    }
    let transcript = learner.player.model.transcript();
    let pongs = transcript.iter().filter(|(.., line)| line == "PONG");
    assert_eq!(pongs.count(), 2, "{transcript:?}");
}
