//! Spot the bug: the learner reads a script, watches it fail, and tries fixes until one passes.

use super::card::{Card, CardBlock, CardChoice, CodeLine, LessonInput, TextPiece};
use super::exercise_card::goal_line;
use super::{LessonClock, LessonPath, LessonRun, words};
use crate::learn::player::ink::Ink;
use crate::scenario::lesson::goal::{GoalResult, all_met};
use crate::scenario::lesson::staging::{Bug, Variant};
use crate::scenario::lesson::with_section;
use engine::base::Lang;

/// The version of a script that has the mistake. All others are attempts to fix it.
const ORIGINAL: usize = 0;

#[derive(Default)]
pub(super) struct BugState {
    step: BugStep,
    /// The versions that have failed.
    failed: Vec<usize>,
    /// The goals after the last run.
    results: Vec<GoalResult>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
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
    /// `version` is the one that ran last.
    fn is_fixed_by(&self, version: usize) -> bool {
        version != ORIGINAL && all_met(&self.results)
    }
}

impl LessonPath {
    pub(super) fn begin_bug(&mut self, bug_index: usize) {
        self.bug = BugState::default();
        self.clock =
            LessonClock::at(LessonRun::Script(bug_index, ORIGINAL), self.lesson.bugs[bug_index].at);
    }

    /// Returns whether the card of a bug shows the script, rather than its output.
    pub fn shows_script(&self) -> bool {
        !matches!(self.bug.step, BugStep::Ran(_))
    }

    pub(super) fn fix_count(&self, bug_index: usize) -> usize {
        if self.bug.step == BugStep::Pick {
            self.lesson.bugs[bug_index].variants.len() - 1
        } else {
            0
        }
    }

    pub(super) fn continue_bug(&mut self, bug_index: usize) {
        let order = self.lesson.bugs[bug_index].order(self.seed);
        match self.bug.step {
            BugStep::Read => self.run_script(bug_index, ORIGINAL),
            BugStep::Pick => self.run_script(bug_index, order[self.highlighted]),
            BugStep::Ran(version) if self.bug.is_fixed_by(version) => {
                self.bug.step = BugStep::Fixed(version);
            }
            BugStep::Ran(version) => {
                self.bug.failed.push(version);
                self.bug.step = BugStep::Pick;
                match order.iter().position(|version| !self.bug.failed.contains(version)) {
                    Some(untried) => self.highlighted = untried,
                    // With another seed, no fix may pass.
                    None => self.forward(),
                }
            }
            BugStep::Fixed(_) => self.forward(),
        }
    }

    fn run_script(&mut self, bug_index: usize, version: usize) {
        let bug = &self.lesson.bugs[bug_index];
        self.bug.results = bug.run(version, &self.plan, self.seed);
        self.bug.step = BugStep::Ran(version);
        self.clock =
            LessonClock { run: LessonRun::Script(bug_index, version), from: bug.at, to: bug.end };
    }

    pub(super) fn bug_card(&self, card: &mut Card, bug_index: usize, lang: Lang) {
        let bug = &self.lesson.bugs[bug_index];
        card.heading = with_section(words::BUG.get(lang), &bug.section, lang);
        match self.bug.step {
            BugStep::Read => {
                card.text(bug.text.get(lang), Ink::Voice);
                card.blocks.push(listing(bug, &bug.variants[ORIGINAL], Ink::Text));
                card.button(LessonInput::Enter, words::RUN.get(lang));
            }
            BugStep::Ran(_) if self.clock.is_playing() => card.aside(words::RUNNING.get(lang)),
            BugStep::Ran(version) => self.outcome_card(card, bug, version, lang),
            BugStep::Pick => {
                card.blocks.push(listing(bug, &bug.variants[ORIGINAL], Ink::Bad));
                card.heading = words::PICK.get(lang).into();
                card.blocks.push(self.fixes(bug));
                card.button(LessonInput::Enter, words::RUN.get(lang));
            }
            BugStep::Fixed(version) => {
                card.blocks.push(listing(bug, &bug.variants[version], Ink::Good));
                card.text(bug.because.get(lang), Ink::Voice);
            }
        }
    }

    /// Returns the fixes that the learner can choose from.
    fn fixes(&self, bug: &Bug) -> CardBlock {
        let mut choices = Vec::new();
        for version in bug.order(self.seed) {
            let code = TextPiece { text: bug.variants[version].snippet(), is_code: true };
            let has_failed = self.bug.failed.contains(&version);
            choices.push(CardChoice { pieces: vec![code], has_failed });
        }
        CardBlock::Choices { choices, highlighted: self.highlighted }
    }

    fn outcome_card(&self, card: &mut Card, bug: &Bug, version: usize, lang: Lang) {
        let variant = &bug.variants[version];
        card.cue.pointers.clone_from(&bug.pointers);
        card.cue.has_history = true;
        if !variant.prints.is_empty() {
            let label = words::PRINTS.get(lang);
            card.code(variant.prints.iter().map(|line| format!("{label}{line}")), Ink::Text);
        }
        for goal in &self.bug.results {
            card.verdict(goal.ok, &goal_line(goal, None, lang));
        }
        if self.bug.is_fixed_by(version) {
            return;
        }
        if let Some(why) = &variant.why {
            card.text(why.get(lang), Ink::Voice);
        }
        let label = if version == ORIGINAL { words::FIX } else { words::TRY_ANOTHER };
        card.button(LessonInput::Enter, label.get(lang));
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
