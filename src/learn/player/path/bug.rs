//! Spot the bug: the learner reads a script, watches it fail, and tries fixes until one passes.

use serde::{Deserialize, Serialize};

use super::card::{Card, CardBlock, CardChoice, CodeLine, LessonInput, TextPiece};
use super::exercise_card::goal_line;
use super::{LessonClock, LessonPath, LessonRun, words};
use crate::player::ink::Ink;
use scenario::{Bug, Variant, all_met, with_section};

/// The version of a script that has the mistake. All others are attempts to fix it.
const ORIGINAL: usize = 0;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct BugState {
    step: BugStep,
    /// The versions that have failed.
    failed: Vec<usize>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum BugStep {
    #[default]
    Read,
    /// This version runs or has run.
    Ran(usize),
    Pick,
    /// This version has passed, and the card explains why.
    Fixed(usize),
}

impl BugState {
    /// Returns the version that ran last.
    fn version(&self) -> usize {
        match self.step {
            BugStep::Ran(version) | BugStep::Fixed(version) => version,
            BugStep::Read | BugStep::Pick => self.failed.last().copied().unwrap_or(ORIGINAL),
        }
    }

    pub fn drop_outdated(&mut self, bug: &Bug) {
        if self.version() >= bug.variants.len() {
            *self = BugState::default();
        }
    }
}

impl LessonPath {
    pub(super) fn show_bug(&mut self, bug_index: usize) {
        let bug = &self.lesson.bugs[bug_index];
        let version = self.attempt.bug.version();
        let mut time = bug.at;
        if self.attempt.bug.step != BugStep::Read {
            self.script_results = bug.run(version, &self.plan, self.seed());
            time = bug.end;
        }
        self.clock = LessonClock::at(LessonRun::Script(bug_index, version), time);
    }

    /// `version` is the one that ran last.
    fn is_fixed_by(&self, version: usize) -> bool {
        version != ORIGINAL && all_met(&self.script_results)
    }

    /// Returns whether the card of a bug shows the script, rather than its output.
    pub fn shows_script(&self) -> bool {
        !matches!(self.attempt.bug.step, BugStep::Ran(_))
    }

    pub(super) fn fix_count(&self, bug_index: usize) -> usize {
        if self.attempt.bug.step == BugStep::Pick {
            self.lesson.bugs[bug_index].variants.len() - 1
        } else {
            0
        }
    }

    pub(super) fn continue_bug(&mut self, bug_index: usize) {
        let order = self.lesson.bugs[bug_index].order(self.seed());
        match self.attempt.bug.step {
            BugStep::Read => self.run_script(bug_index, ORIGINAL),
            BugStep::Pick => self.run_script(bug_index, order[self.attempt.highlighted]),
            BugStep::Ran(version) if self.is_fixed_by(version) => {
                self.attempt.bug.step = BugStep::Fixed(version);
            }
            BugStep::Ran(version) => {
                self.attempt.bug.failed.push(version);
                self.attempt.bug.step = BugStep::Pick;
                match order.iter().position(|version| !self.attempt.bug.failed.contains(version)) {
                    Some(untried) => self.attempt.highlighted = untried,
                    // With another seed, no fix may pass.
                    None => self.forward(),
                }
            }
            BugStep::Fixed(_) => self.forward(),
        }
    }

    fn run_script(&mut self, bug_index: usize, version: usize) {
        self.attempt.bug.step = BugStep::Ran(version);
        self.show_bug(bug_index);
        self.clock.from = self.lesson.bugs[bug_index].at;
    }

    pub(super) fn bug_card(&self, card: &mut Card, bug_index: usize) {
        let bug = &self.lesson.bugs[bug_index];
        card.heading = with_section(words::BUG.get(), &bug.section);
        match self.attempt.bug.step {
            BugStep::Read => {
                card.text(bug.text.get(), Ink::Voice);
                card.blocks.push(listing(bug, &bug.variants[ORIGINAL], Ink::Text));
                card.button(LessonInput::Enter, words::RUN.get());
            }
            BugStep::Ran(_) if self.clock.is_playing() => card.aside(words::RUNNING.get()),
            BugStep::Ran(version) => self.outcome_card(card, bug, version),
            BugStep::Pick => {
                card.blocks.push(listing(bug, &bug.variants[ORIGINAL], Ink::Bad));
                card.heading = words::PICK.get().into();
                card.blocks.push(self.fixes(bug));
                card.button(LessonInput::Enter, words::RUN.get());
            }
            BugStep::Fixed(version) => {
                card.blocks.push(listing(bug, &bug.variants[version], Ink::Good));
                card.text(bug.because.get(), Ink::Voice);
            }
        }
    }

    /// Returns the fixes that the learner can choose from.
    fn fixes(&self, bug: &Bug) -> CardBlock {
        let mut choices = Vec::new();
        for version in bug.order(self.seed()) {
            let code = TextPiece { text: bug.variants[version].snippet(), is_code: true };
            let has_failed = self.attempt.bug.failed.contains(&version);
            choices.push(CardChoice { pieces: vec![code], has_failed });
        }
        CardBlock::Choices { choices, highlighted: self.attempt.highlighted }
    }

    fn outcome_card(&self, card: &mut Card, bug: &Bug, version: usize) {
        let variant = &bug.variants[version];
        card.cue.pointers.clone_from(&bug.pointers);
        card.cue.has_history = true;
        if !variant.prints.is_empty() {
            let label = words::PRINTS.get();
            card.code(variant.prints.iter().map(|line| format!("{label}{line}")), Ink::Text);
        }
        for goal in &self.script_results {
            card.verdict(goal.ok, &goal_line(goal, None));
        }
        if self.is_fixed_by(version) {
            return;
        }
        if let Some(why) = &variant.why {
            card.text(why.get(), Ink::Voice);
        }
        let label = if version == ORIGINAL { words::FIX } else { words::TRY_ANOTHER };
        card.button(LessonInput::Enter, label.get());
    }
}

/// Returns a version of the script, with the lines in which it differs in `ink`.
fn listing(bug: &Bug, variant: &Variant, ink: Ink) -> CardBlock {
    let marked = bug.before.len()..bug.before.len() + variant.lines.len();
    let mut lines = Vec::new();
    for (number, text) in bug.code(variant).enumerate() {
        let ink = if marked.contains(&number) { ink } else { Ink::Text };
        lines.push(CodeLine { text: text.clone(), ink });
    }
    CardBlock::Code { lines }
}
