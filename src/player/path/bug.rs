//! Spot the bug: the learner reads a script, watches it fail, and tries fixes until one passes.

use super::card::{Card, CardBlock, CardChoice, CodeLine, LessonInput, TextPiece};
use super::exercise::goal_line;
use super::{LessonClock, LessonPath, LessonRun, with_section, words};
use crate::base::Lang;
use crate::player::panels::Ink;
use crate::scenario::lesson::goal::{GoalResult, all_met};
use crate::scenario::lesson::staging::{Bug, Variant};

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
    pub(super) fn begin_bug(&mut self, i: usize) {
        self.bug = BugState::default();
        self.clock = LessonClock::at(LessonRun::Script(i, ORIGINAL), self.staging.bugs[i].at);
    }

    /// Returns whether the card of a bug shows the script, rather than its output.
    pub fn shows_script(&self) -> bool {
        !matches!(self.bug.step, BugStep::Ran(_))
    }

    pub(super) fn fix_count(&self, i: usize) -> usize {
        if self.bug.step == BugStep::Pick { self.staging.bugs[i].variants.len() - 1 } else { 0 }
    }

    pub(super) fn continue_bug(&mut self, i: usize) {
        let order = self.staging.bugs[i].order(self.seed);
        match self.bug.step {
            BugStep::Read => self.run_script(i, ORIGINAL),
            BugStep::Pick => self.run_script(i, order[self.highlighted]),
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

    fn run_script(&mut self, i: usize, version: usize) {
        let bug = &self.staging.bugs[i];
        self.bug.results = bug.run(version, &self.plan, self.seed);
        self.bug.step = BugStep::Ran(version);
        self.clock = LessonClock { run: LessonRun::Script(i, version), from: bug.at, to: bug.end };
    }

    pub(super) fn bug_card(&self, card: &mut Card, i: usize, lang: Lang) {
        let bug = &self.staging.bugs[i];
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
                card.text(words::PICK.get(lang), Ink::Strong);
                let choice = |version: usize| CardChoice {
                    pieces: vec![TextPiece {
                        text: bug.variants[version].snippet(),
                        is_code: true,
                    }],
                    has_failed: self.bug.failed.contains(&version),
                };
                let choices = bug.order(self.seed).into_iter().map(choice).collect();
                card.blocks.push(CardBlock::Choices { choices, highlighted: self.highlighted });
                card.button(LessonInput::Enter, words::RUN.get(lang));
            }
            BugStep::Fixed(version) => {
                card.blocks.push(listing(bug, &bug.variants[version], Ink::Good));
                card.text(bug.because.get(lang), Ink::Voice);
            }
        }
    }

    fn outcome_card(&self, card: &mut Card, bug: &Bug, version: usize, lang: Lang) {
        let variant = &bug.variants[version];
        card.cue.pointers.clone_from(&bug.pointers);
        if !variant.prints.is_empty() {
            let label = words::PRINTS.get(lang);
            card.code(variant.prints.iter().map(|line| format!("{label}{line}")), Ink::Text);
        }
        for met in &self.bug.results {
            card.verdict(met.ok, &goal_line(met, None, lang));
        }
        if self.bug.is_fixed_by(version) {
            return;
        }
        if let Some(why) = &variant.why {
            card.text(why.get(lang), Ink::Voice);
        }
        card.button(
            LessonInput::Enter,
            if version == ORIGINAL { words::FIX } else { words::TRY_ANOTHER }.get(lang),
        );
    }
}

/// Returns a version of the script, with the lines in which it differs in `ink`.
fn listing(bug: &Bug, variant: &Variant, ink: Ink) -> CardBlock {
    let marked = bug.before.len()..bug.before.len() + variant.lines.len();
    let line = |(i, text): (usize, &String)| CodeLine {
        text: text.clone(),
        ink: if marked.contains(&i) { ink } else { Ink::Text },
    };
    CardBlock::Code { lines: bug.code(variant).enumerate().map(line).collect() }
}
