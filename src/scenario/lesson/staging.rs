//! The stops of a lesson at which the learner types keys, turns a dial or fixes a script, and the
//! mistakes that an exercise expects.

use std::sync::Arc;

use super::exam::{replay, shuffled};
use super::goal::{Goal, GoalResult, check_all};
use super::pointer::Pointer;
use super::{Measure, Text, TimeUnit};
use crate::vary::{Setting, vary};
use crate::{Directives, Source};
use engine::base::{Dur, Error, localized};
use engine::check::Book;
use engine::service::Availability;
use engine::world::World;
use engine::world::plan::{Action, Plan, Step};

/// A stop at which the learner types keys and sees their slots.
#[derive(Clone, Debug)]
pub struct Keys {
    /// `None` means after the last text.
    pub at: Option<Dur>,
    pub text: Text,
    pub first: String,
}

/// A setting that the learner can turn.
#[derive(Clone, Debug)]
pub struct Dial {
    pub text: Text,
    /// The name of the setting on the screen.
    pub label: Text,
    pub notches: Vec<Notch>,
    /// The index of the notch that the lesson itself runs with.
    pub start: usize,
    /// The moment to show.
    pub at: Dur,
    /// The moment to measure.
    pub until: Dur,
    pub pointers: Vec<Pointer>,
    pub readings: Vec<Reading>,
}

/// A position of a dial.
#[derive(Clone, Debug)]
pub struct Notch {
    pub label: Text,
    pub settings: Vec<Setting>,
}

/// The run of a notch.
pub struct NotchRun {
    pub plan: Arc<Plan>,
    /// The value of each `Reading`, if the run has one.
    pub numbers: Vec<Option<u64>>,
}

/// A number that a dial compares.
#[derive(Clone, Debug)]
pub struct Reading {
    pub label: Text,
    pub quantity: Quantity,
    /// What to show if the run has no such number.
    pub none: Option<Text>,
    /// The steps of the run in which it is measured. Empty for the lesson's.
    pub steps: Vec<Step>,
}

#[derive(Clone, Debug)]
pub enum Quantity {
    Number(Measure),
    /// The longest outage, in microseconds.
    Outage,
}

/// A script with a mistake, and its possible fixes.
#[derive(Clone, Debug)]
pub struct Bug {
    pub section: String,
    pub text: Text,
    pub because: Text,
    pub pointers: Vec<Pointer>,
    /// When the script starts.
    pub at: Dur,
    /// When the goals are checked.
    pub end: Dur,
    pub goals: Vec<Goal>,
    /// The lines of the script before the mistake, and after it.
    pub before: Vec<String>,
    pub after: Vec<String>,
    /// The script as it is, then each fix.
    pub variants: Vec<Variant>,
}

/// One version of a script.
#[derive(Clone, Debug)]
pub struct Variant {
    /// The lines in which the versions differ.
    pub lines: Vec<String>,
    pub does: Vec<ScriptLine>,
    pub prints: Vec<String>,
    /// The setup and the script's actions.
    pub steps: Vec<Step>,
    pub why: Option<Text>,
}

/// One thing that a script does.
#[derive(Clone, Debug)]
pub struct ScriptLine {
    pub at: Dur,
    /// The line as the file lists it.
    pub text: String,
    /// Empty if the line only prints or sleeps.
    pub actions: Vec<Action>,
}

/// A wrong approach to an exercise.
#[derive(Clone, Debug)]
pub struct Mistake {
    pub steps: Vec<Step>,
    /// Part of a console line by which to recognise it. `None` compares the steps.
    pub like: Option<String>,
    /// What `why` says has happened.
    pub facts: Vec<Goal>,
    pub why: Text,
}

impl Notch {
    /// Returns the plan of the lesson in `source` with the settings of this notch.
    pub(super) fn plan(&self, source: &Source) -> Result<Arc<Plan>, Error> {
        Ok(vary(source, &self.settings, Directives::Known)?.plan)
    }
}

impl Dial {
    /// Runs a notch. `source` is the lesson's file, and `own` its plan.
    ///
    /// # Errors
    /// Says why the settings of the notch are invalid.
    pub fn run(
        &self,
        notch: usize,
        source: &Source,
        own: &Arc<Plan>,
        seed: u64,
    ) -> Result<NotchRun, Error> {
        let plan =
            if notch == self.start { own.clone() } else { self.notches[notch].plan(source)? };
        Ok(NotchRun { numbers: self.measure(&plan, seed), plan })
    }

    /// Returns the value of each reading for the plan of a notch.
    pub(super) fn measure(&self, plan: &Arc<Plan>, seed: u64) -> Vec<Option<u64>> {
        let (world, book) = replay(plan, seed, &[], self.until);
        let mut numbers = Vec::new();
        for reading in &self.readings {
            if reading.steps.is_empty() {
                numbers.push(reading.value(&world, &book));
            } else {
                let own = Arc::new(Plan { steps: reading.steps.clone(), ..Plan::clone(plan) });
                let (world, book) = replay(&own, seed, &[], self.until);
                numbers.push(reading.value(&world, &book));
            }
        }
        numbers
    }
}

impl Bug {
    /// The index of the unfixed script among the variants. A fix has its number as its index.
    pub const ORIGINAL: usize = 0;

    /// Returns the indices of the fixes among the variants, in the order in which they are shown.
    pub fn order(&self, seed: u64) -> Vec<usize> {
        shuffled(self.variants.len() - 1, seed, &self.text.en).into_iter().map(|i| i + 1).collect()
    }

    /// Runs one version of the script, and checks the goals.
    pub fn run(&self, variant: usize, lesson: &Plan, seed: u64) -> Vec<GoalResult> {
        let variant = &self.variants[variant];
        let (world, book) = replay(&variant.plan(lesson), seed, &[], self.end);
        check_all(&self.goals, &world, &book, &variant.prints)
    }

    /// Returns the lines of one version of the script.
    pub fn code<'a>(&'a self, variant: &'a Variant) -> impl Iterator<Item = &'a String> {
        self.before.iter().chain(&variant.lines).chain(&self.after)
    }
}

impl Reading {
    /// Returns the result of a run, if it has one.
    fn value(&self, world: &World, book: &Book) -> Option<u64> {
        match &self.quantity {
            Quantity::Number(measure) => measure.value(world, book),
            Quantity::Outage => Some(Availability::of(world).longest_outage()?.span.length().0),
        }
    }

    /// Formats the result of a run.
    pub fn text(&self, number: Option<u64>) -> String {
        match (number, &self.quantity, &self.none) {
            (
                Some(n),
                Quantity::Number(Measure::Between { unit: TimeUnit::Milliseconds, .. }),
                _,
            ) => Dur::ms(n).rounded(),
            (Some(n), Quantity::Number(measure), _) => measure.with_unit(&n),
            (Some(n), Quantity::Outage, _) => Dur(n).rounded(),
            (None, _, Some(none)) => none.get().into(),
            (None, _, None) => localized("did not happen", "没有发生").get().into(),
        }
    }
}

impl Variant {
    /// Returns the lines in which this version differs, without their common indentation.
    pub fn snippet(&self) -> String {
        let first = &self.lines[0];
        let indent = &first[..first.len() - first.trim_start().len()];
        let lines = self.lines.iter().map(|line| line.strip_prefix(indent).unwrap_or(line));
        lines.collect::<Vec<_>>().join("\n")
    }

    /// Returns the plan in which this script runs on the lesson's deployment.
    pub fn plan(&self, lesson: &Plan) -> Arc<Plan> {
        Arc::new(Plan { steps: self.steps.clone(), ..lesson.clone() })
    }
}
