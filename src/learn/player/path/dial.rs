//! The dial: the lesson is run with each value of a setting. A table compares them, and a turn
//! puts one of the runs on the stage.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::card::{Card, CardBlock, LessonInput};
use super::{LessonClock, LessonPath, LessonRun, Stop, words};
use crate::player::ink::Ink;
use crate::player::stage::{FULL_LENGTH, Figure, FigureRow, FigureShape, Segment, Span, Texture};
use engine::base::Bilingual;
use engine::world::plan::Plan;
use scenario::{Dial, NotchRun};

/// The notches that have been run. An `Error` here would cost the page's session its `UnwindSafe`.
pub(super) type NotchRuns = BTreeMap<usize, Result<NotchRun, Bilingual>>;

impl LessonPath {
    /// Runs a notch, unless that has been done.
    fn run_notch(&mut self, notch: usize) {
        let Some(dial) = &self.lesson.dial else { return };
        if notch >= dial.notches.len() {
            return;
        }
        self.notch_runs.entry(notch).or_insert_with(|| {
            let run = dial.run(notch, &self.source, &self.plan, self.attempt.seed);
            run.map_err(|why| Bilingual::new(|| why.to_string()))
        });
    }

    /// Returns a notch whose row the dial on the screen still lacks.
    fn missing_notch(&self) -> Option<usize> {
        if self.stop() != Stop::Dial {
            return None;
        }
        let dial = self.lesson.dial.as_ref()?;
        (0..dial.notches.len()).find(|notch| !self.notch_runs.contains_key(notch))
    }

    pub fn has_dial_work(&self) -> bool {
        self.missing_notch().is_some()
    }

    /// Fills one more row of the dial, so that a screen can be drawn between two runs.
    pub fn work_on_dial(&mut self) {
        if let Some(notch) = self.missing_notch() {
            self.run_notch(notch);
        }
    }

    pub(super) fn turn_dial(&mut self, notch: usize) {
        self.run_notch(notch);
        let (Some(dial), Some(result)) = (&self.lesson.dial, self.notch_runs.get(&notch)) else {
            return;
        };
        let is_varied = notch != dial.start && result.is_ok();
        let run = if is_varied { LessonRun::Dial(notch) } else { LessonRun::Lesson };
        self.clock = LessonClock::at(run, dial.at);
        self.attempt.has_turned |= notch != dial.start;
        self.attempt.notch = notch;
    }

    /// Goes on, but not before the dial has been turned once.
    pub(super) fn leave_dial(&mut self) {
        let Some(dial) = &self.lesson.dial else { return };
        if self.attempt.has_turned {
            self.forward();
        } else if dial.start + 1 < dial.notches.len() {
            self.turn_dial(dial.start + 1);
        } else {
            self.turn_dial(dial.start - 1);
        }
    }

    pub(super) fn turned_plan(&self, notch: usize) -> Arc<Plan> {
        match self.notch_runs.get(&notch) {
            Some(Ok(turned)) => turned.plan.clone(),
            _ => self.plan.clone(),
        }
    }

    pub(super) fn dial_card(&self, card: &mut Card) {
        let Some(dial) = &self.lesson.dial else { return };
        card.heading = words::DIAL.get().into();
        card.text(dial.text.get(), Ink::Voice);
        let values = dial.notches.iter().map(|notch| notch.label.get().into()).collect();
        let label = dial.label.get().into();
        card.blocks.push(CardBlock::Dial { label, values, chosen: self.attempt.notch });
        if !self.attempt.has_turned {
            card.button(LessonInput::Enter, words::TURN.get());
        }
        if let Some(Err(why)) = self.notch_runs.get(&self.attempt.notch) {
            card.code(why.get().lines().map(String::from), Ink::Bad);
        }
        card.cue.pointers.clone_from(&dial.pointers);
        card.cue.figures.push(self.comparison(dial));
    }

    /// Returns a row for each value and a column for each measure.
    fn comparison(&self, dial: &Dial) -> Figure {
        let titles = dial.readings.iter().map(|it| Span::new(it.label.get(), Ink::Text));
        let mut rows = vec![FigureRow::text(dial.label.get(), titles.collect())];
        let amounts = (0..dial.notches.len()).map(|notch| self.bar_amount(notch));
        let largest = amounts.max().unwrap_or(0);
        for (notch, value) in dial.notches.iter().enumerate() {
            let (sign, ink) =
                if notch == self.attempt.notch { ('●', Ink::Accent) } else { ('○', Ink::Text) };
            let part = u128::from(self.bar_amount(notch)) * u128::from(FULL_LENGTH);
            let length = part.div_ceil(largest.max(1).into()) as u32;
            let text = self.readings(dial, notch, ink);
            rows.push(FigureRow {
                label: format!("{sign} {}", value.label.get()),
                gauge: Some(vec![Segment { length, texture: Texture::Solid, ink }]),
                text,
            });
        }
        Figure { shape: FigureShape::Table, rows, lit: true }
    }

    /// The bar of a notch shows its first measure, and is empty while that is unknown.
    fn bar_amount(&self, notch: usize) -> u64 {
        self.numbers(notch).and_then(|numbers| *numbers.first()?).unwrap_or(0)
    }

    /// Returns `None` until the notch has been run.
    fn numbers(&self, notch: usize) -> Option<&[Option<u64>]> {
        Some(&self.notch_runs.get(&notch)?.as_ref().ok()?.numbers)
    }

    fn readings(&self, dial: &Dial, notch: usize, ink: Ink) -> Vec<Span> {
        let Some(numbers) = self.numbers(notch) else {
            return vec![Span::new("…", Ink::Faint); dial.readings.len()];
        };
        let mut spans = Vec::new();
        for (reading, &number) in dial.readings.iter().zip(numbers) {
            let ink = if number.is_some() { ink } else { Ink::Warn };
            spans.push(Span::new(reading.text(number), ink));
        }
        spans
    }
}
