//! An attempt at a lesson: everything that the learner has done, and nothing that follows from it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::Stop;
use super::bug::BugState;
use super::commands::{Commands, Discarded};

/// The number of attempts that are stored for each lesson.
const MAX_ATTEMPTS: usize = 5;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Attempt {
    pub lesson: String,
    /// Counts the learner's attempts at this lesson.
    pub(super) number: u32,
    pub(super) seed: u64,
    /// While the run plays, the stop that it leads to.
    pub(super) stop: Stop,
    /// Whether the learner has gone on from the last stop.
    pub is_finished: bool,
    /// Whether the learner has come back to the lesson, and has done nothing since.
    pub is_resumed: bool,
    /// The text of the card's field.
    pub(super) typed: String,
    /// The position of the highlighted choice.
    pub(super) highlighted: usize,
    /// The number or the index of the choice that was given to each question.
    pub(super) answers: BTreeMap<usize, u64>,
    /// The questions whose truth has been shown. Their answers are final.
    pub(super) revealed: Vec<usize>,
    pub(super) notch: usize,
    /// Whether the learner has turned the dial since coming to it.
    pub(super) has_turned: bool,
    pub(super) bug: BugState,
    pub(super) commands: Commands,
    /// The lines that were typed with a pipe or the like, by their time and their plain command.
    pub(super) typed_lines: BTreeMap<String, String>,
    /// What undo can bring back, the latest last.
    pub(super) discarded: Vec<Discarded>,
    /// The indices of the hints that have been given, the latest last.
    pub(super) hints: Vec<usize>,
    pub(super) saw_solution: bool,
    /// Whether the learner has handed in an unsolved exam, whose result names the faults.
    pub(super) saw_faults: bool,
    /// The last check since the commands were replaced.
    pub(super) last_check: Option<Check>,
    pub(super) shows_check: bool,
    /// The check that the result is about: the last one that has passed, or else the last one.
    pub(super) counted_check: Option<Check>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Check {
    pub commands: Commands,
    /// How many of the commands were part of the check before.
    pub earlier: usize,
}

impl Attempt {
    /// Returns whether both are states of one attempt.
    pub(super) fn is_same(&self, other: &Attempt) -> bool {
        (&self.lesson, self.number, self.seed) == (&other.lesson, other.number, other.seed)
    }

    /// Returns whether the learner has only looked at the first stop.
    pub(super) fn is_blank(&self) -> bool {
        let Attempt { number, seed, .. } = *self;
        *self == Attempt { lesson: self.lesson.clone(), number, seed, ..Attempt::default() }
    }

    pub fn has_reached_summary(&self) -> bool {
        matches!(self.stop, Stop::Summary | Stop::Notes | Stop::Commands)
    }

    pub(super) fn is_in_exercise(&self) -> bool {
        self.stop == Stop::Exercise && !self.shows_check
    }

    /// Adds what the learner has done in another window.
    pub(super) fn merge(&mut self, other: &Attempt) {
        for (&question, &answer) in &other.answers {
            if !self.revealed.contains(&question) {
                self.answers.entry(question).or_insert(answer);
            }
        }
        for &question in &other.revealed {
            self.answers.remove(&question);
            self.answers.extend(other.answers.get(&question).map(|&answer| (question, answer)));
        }
        add_missing(&mut self.revealed, &other.revealed);
        add_missing(&mut self.hints, &other.hints);
        self.saw_solution |= other.saw_solution;
        self.saw_faults |= other.saw_faults;
        self.merge_commands(other);
    }
}

fn add_missing(list: &mut Vec<usize>, others: &[usize]) {
    for other in others {
        if !list.contains(other) {
            list.push(*other);
        }
    }
}

/// The stored attempts at all lessons, the latest last. The text has a line of JSON for each.
#[derive(Default)]
pub(crate) struct Attempts {
    all: Vec<Attempt>,
    /// Lines that are damaged, or that a newer version has written.
    unknown: String,
}

impl Attempts {
    pub fn read(text: &str) -> Attempts {
        let mut attempts = Attempts::default();
        for line in text.lines() {
            let value: Value = serde_json::from_str(line).unwrap_or_default();
            match Attempt::deserialize(&value) {
                Ok(attempt) => attempts.all.push(attempt),
                Err(_) => attempts.unknown += &format!("{line}\n"),
            }
        }
        attempts
    }

    pub fn text(&self) -> String {
        let mut text = self.unknown.clone();
        for attempt in &self.all {
            text += &format!("{}\n", json!(attempt));
        }
        text
    }

    pub fn latest(&self) -> Option<&Attempt> {
        self.all.last()
    }

    /// Returns the attempts at a lesson, the latest first.
    pub(super) fn at<'a>(&'a self, lesson: &'a str) -> impl Iterator<Item = &'a Attempt> {
        self.all.iter().rev().filter(move |attempt| attempt.lesson == lesson)
    }

    /// Returns the seed of the latest attempt at a lesson, unless that is finished.
    pub fn unfinished_seed(&self, lesson: &str) -> Option<u64> {
        let latest = self.at(lesson).next()?;
        if latest.is_finished { None } else { Some(latest.seed) }
    }

    pub(super) fn put(&mut self, attempt: Attempt) {
        self.all.retain(|other| !other.is_same(&attempt));
        self.all.retain(|other| other.lesson != attempt.lesson || !other.is_blank());
        if self.at(&attempt.lesson).count() >= MAX_ATTEMPTS
            && let Some(oldest) = self.all.iter().position(|it| it.lesson == attempt.lesson)
        {
            self.all.remove(oldest);
        }
        self.all.push(attempt);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_the_attempts_of_release_9() {
        let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/released/9/attempts");
        let attempts = Attempts::read(&std::fs::read_to_string(file).expect("a file"));
        assert_eq!(attempts.unknown, "");
        assert_eq!(attempts.latest().expect("an attempt").hints, [0]);
        assert!(attempts.text().contains("n2> cluster keyslot kept:for:later"));
    }
}
