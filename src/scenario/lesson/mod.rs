//! Lessons: scenarios with a goal, explanations, questions and an exercise.
//!
//! Lessons do not hard-code their answers. The answer to a [`Prediction`] is either measured in the
//! run ([`Measure`]) or is the choice whose expectations hold. An [`Exercise`] is checked with the
//! same expectations as a scenario (`exam`). Start with [`Lesson`], then `exam`. `staging` has
//! the stops between the run and the exercise. `assignment`
//! checks a learner's answer against each `goal`, and `harm` is the part of that check that all
//! exercises share.

pub(crate) mod assignment;
pub(crate) mod check;
pub(crate) mod course;
pub mod exam;
pub(crate) mod former_panels;
pub mod glossary;
pub(crate) mod goal;
mod harm;
pub(crate) mod incident;
pub mod main_figure;
mod measure;

pub(crate) mod pointer;
pub(crate) mod replies;
pub(crate) mod scripts;
pub mod shown;
pub(crate) mod staging;
pub mod text;

use engine::base::{Dur, Localized, localized, tr};
use engine::check::expect::Role;
use engine::check::{Expect, Pattern};
use engine::world::plan::Step;

use exam::Truth;
use goal::Goal;
use incident::Pool;
use pointer::Pointer;
pub use shown::Shown;
use staging::{Bug, Dial, Keys, Mistake};
pub use text::Text;

pub const DIAL: Localized = localized("Turn the dial", "调一调");
pub const BUG: Localized = localized("Spot the bug", "找出 bug");
pub const NOTES: Localized = localized(
    "For readers of the textbook chapter “Redis集群与高可用” (Redis Cluster and high availability)",
    "给读过教材《Redis集群与高可用》一章的人",
);

/// The content of `[lesson]` in a scenario file.
#[derive(Clone, Debug)]
pub struct Lesson {
    /// The lesson number, starting at 1.
    pub order: u32,
    /// The matching section of the textbook, such as `5.3.1`.
    pub chapter: String,
    pub title: Text,
    pub goal: Text,
    /// The explanations shown during the run, sorted by time.
    pub says: Vec<Say>,
    /// The questions asked during the run, in file order.
    pub predictions: Vec<Prediction>,
    pub keys: Option<Keys>,
    pub dial: Option<Dial>,
    pub bugs: Vec<Bug>,
    pub exercise: Exercise,
    /// Empty unless the exercise is drawn from the seed. The first has the lesson's deployment.
    pub pools: Vec<Pool>,
    pub summary: Text,
    /// Shell commands that reproduce the lesson on a real cluster.
    pub commands: Vec<Text>,
    pub picture: Option<Picture>,
    /// Notes for readers of the textbook.
    pub notes: Vec<Note>,
    /// How other versions of Redis and Valkey differ.
    pub versions: Option<Text>,
}

impl Lesson {
    /// Returns whether the seed decides which exercise the learner gets.
    pub fn draws_incident(&self) -> bool {
        !self.pools.is_empty()
    }
}

impl Prediction {
    /// Formats the correct answer to a prediction.
    pub fn answer_text(&self, truth: Option<Truth>) -> String {
        match (&self.answer, truth) {
            (Answer::Choice(choices), Some(Truth::Choice(i))) if i < choices.len() => {
                choices[i].text.get().to_string()
            }
            (Answer::Number { .. }, Some(Truth::Number(n))) => n.to_string(),
            _ => "?".into(),
        }
    }
}

/// Appends a section of the textbook to a title, if there is one.
pub fn with_section(title: &str, section: &str) -> String {
    if section.is_empty() {
        return title.into();
    }
    tr!("{title} (§{section})", "{title}（§{section}）")
}

impl Measure {
    /// Formats a number with the unit of this measure.
    pub fn with_unit(&self, n: &dyn std::fmt::Display) -> String {
        match self {
            Measure::Between { unit: TimeUnit::Seconds, .. } | Measure::Gap(_) => {
                tr!("{n} s", "{n} 秒")
            }
            Measure::Between { unit: TimeUnit::Milliseconds, .. } => {
                tr!("{n} ms", "{n} 毫秒")
            }
            _ => n.to_string(),
        }
    }
}

/// An explanation that appears at a given time.
#[derive(Clone, Debug)]
pub struct Say {
    /// Time since the deployment was formed.
    pub at: Dur,
    pub text: Text,
    pub shown: Shown,
    pub pointers: Vec<Pointer>,
    /// Whether the file has `points`. Otherwise the pointers follow from `shown`.
    pub has_points: bool,
}

/// Something that the textbook describes differently or omits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// The section of the textbook, such as `5.6.1`.
    pub section: String,
    pub text: Text,
}

/// A question that asks the learner to predict what will happen.
#[derive(Clone, Debug)]
pub struct Prediction {
    /// When the run pauses for the learner's answer, relative to when the deployment was formed.
    pub at: Dur,
    /// When the outcome is known, relative to when the deployment was formed.
    pub until: Dur,
    pub question: Text,
    pub answer: Answer,
    /// The explanation of the answer.
    pub because: Text,
    pub question_pointers: Vec<Pointer>,
    pub answer_pointers: Vec<Pointer>,
}

/// The kind of answer expected, and how the correct one is determined.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The correct choice is the only one whose expectations all hold.
    Choice(Vec<Choice>),
    /// A numeric answer. `near` is the tolerance, in the same unit as `measure`.
    Number { measure: Measure, near: u64 },
}

/// A possible answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Choice {
    pub text: Text,
    /// This choice is correct if these expectations hold at [`Prediction::until`].
    pub expect: Vec<Expect>,
}

/// A number that can be measured in a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Measure {
    /// The hash slot of a key.
    Slot(String),
    /// Number of slots that a node believes it owns.
    Slots(String),
    /// A node's `currentEpoch`.
    Epoch(String),
    /// Number of events matching the pattern since the deployment was formed.
    Times(Pattern),
    /// Number of different hosts on which such an event has happened.
    HostsWith(Pattern),
    /// Number of data nodes that have this role in their own view.
    Nodes(Role),
    /// Time from the first event that matches `from` to the next one that matches `to`.
    Between { from: Pattern, to: Pattern, unit: TimeUnit },
    /// The longest time an `app` client went without a successful write to any one shard, in whole
    /// seconds.
    Gap(String),
    /// A count from the write ledger, for one client or for all of them. `count` is an index into
    /// [`engine::check::expect::WRITE_COUNTS`].
    Writes { client: Option<String>, count: usize },
    /// The node's last reply to an operator command, parsed as a number. If `field` is set, only
    /// the value after `field:` is parsed.
    Reply { node: String, field: Option<String> },
}

/// The unit of a duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeUnit {
    Seconds,
    Milliseconds,
}

/// A task for the learner, in a separate run with the same deployment.
#[derive(Clone, Debug)]
pub struct Exercise {
    pub task: Text,
    /// Hints, from a first clue to the complete solution.
    pub hints: Vec<Text>,
    /// Steps that run regardless of what the learner does.
    pub steps: Vec<Step>,
    /// When the result is checked, relative to when the deployment was formed.
    pub end: Dur,
    /// When the run waits for the learner.
    pub pause: Dur,
    /// The goals must also be met without the learner's commands after this time.
    pub deadline: Option<Dur>,
    pub blind: bool,
    pub pointers: Vec<Pointer>,
    pub goals: Vec<Goal>,
    pub mistakes: Vec<Mistake>,
    /// Actions that solve the exercise, ordered by time.
    pub solution: Vec<Step>,
}

/// The lesson's screenshot in the book.
#[derive(Clone, Debug)]
pub struct Picture {
    /// Time since the deployment was formed.
    pub at: Dur,
    /// Keys to press before the screenshot.
    pub keys: String,
    pub caption: Text,
    pub pointers: Vec<Pointer>,
}
