//! The dial: each turn runs the lesson with another setting, and compares it with its own run.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::card::{Card, CardBlock, LessonInput};
use super::{LessonClock, LessonPath, LessonRun, words};
use crate::base::{Bilingual, Lang};
use crate::player::stage::{FULL_LENGTH, Figure, FigureRow, Gauge, Segment, Span, Texture};
use crate::player::{answers::labelled, panels::Ink};
use crate::scenario::lesson::staging::{Dial, NotchRun};
use crate::world::plan::Plan;

#[derive(Default)]
pub(super) struct DialState {
    notch: usize,
    /// Whether the learner has turned the dial since coming to it.
    has_turned: bool,
    /// The notches that have been run. An `Error` here would cost the page's session its
    /// `UnwindSafe`.
    results: BTreeMap<usize, Result<NotchRun, Bilingual>>,
}

impl LessonPath {
    pub(super) fn begin_dial(&mut self) {
        self.turn_dial(self.staging.dial.as_ref().map_or(0, |dial| dial.start));
        self.dial.has_turned = false;
    }

    pub(super) fn turn_dial(&mut self, notch: usize) {
        let (Some(dial), Some(source)) = (&self.staging.dial, &self.source) else { return };
        if notch >= dial.notches.len() {
            return;
        }
        let run = || {
            dial.run(notch, source, &self.plan, self.seed)
                .map_err(|why| Bilingual::new(|| why.to_string()))
        };
        let result = self.dial.results.entry(notch).or_insert_with(run);
        let is_varied = notch != dial.start && result.is_ok();
        self.clock = LessonClock::at(
            if is_varied { LessonRun::Dial(notch) } else { LessonRun::Lesson },
            dial.at,
        );
        self.dial.has_turned |= notch != dial.start;
        self.dial.notch = notch;
    }

    /// Goes on, but not before the dial has been turned once.
    pub(super) fn leave_dial(&mut self) {
        let Some(dial) = &self.staging.dial else { return };
        if self.dial.has_turned {
            self.forward();
        } else if dial.start + 1 < dial.notches.len() {
            self.turn_dial(dial.start + 1);
        } else {
            self.turn_dial(dial.start - 1);
        }
    }

    pub(super) fn turned_plan(&self, notch: usize) -> Arc<Plan> {
        match self.dial.results.get(&notch) {
            Some(Ok(turned)) => turned.plan.clone(),
            _ => self.plan.clone(),
        }
    }

    pub(super) fn dial_card(&self, card: &mut Card, lang: Lang) {
        let Some(dial) = &self.staging.dial else { return };
        card.heading = words::DIAL.get(lang).into();
        card.text(dial.text.get(lang), Ink::Voice);
        let values = dial.notches.iter().map(|notch| notch.label.get(lang).into()).collect();
        let label = dial.label.get(lang).into();
        card.blocks.push(CardBlock::Dial { label, values, chosen: self.dial.notch });
        if !self.dial.has_turned {
            card.button(LessonInput::Enter, words::TURN.get(lang));
        }
        let mut compared = vec![dial.start, self.dial.notch];
        compared.dedup();
        let mut runs = Vec::new();
        for notch in compared {
            match &self.dial.results[&notch] {
                Ok(turned) => runs.push((notch, turned)),
                Err(why) => card.code(why.get(lang).lines().map(String::from), Ink::Bad),
            }
        }
        card.cue.pointers.clone_from(&dial.pointers);
        card.cue.figures.push(comparison(dial, &runs, lang));
    }
}

/// Returns a bar for each measure and run. The first run is the lesson's own.
fn comparison(dial: &Dial, runs: &[(usize, &NotchRun)], lang: Lang) -> Figure {
    let mut rows = Vec::new();
    for (i, reading) in dial.readings.iter().enumerate() {
        let largest = runs.iter().filter_map(|(_, run)| run.numbers[i]).max().unwrap_or(0);
        for (notch, run) in runs {
            let ink = if *notch == dial.start { Ink::Text } else { Ink::Accent };
            let value = dial.notches[*notch].label.get(lang);
            let label = format!("{} {value}", dial.label.get(lang));
            let number = reading.text(run.numbers[i], lang);
            let text = labelled(reading.label.get(lang), &number, lang);
            let Some(n) = run.numbers[i] else {
                rows.push(FigureRow { label, gauge: None, text: vec![Span::new(text, Ink::Warn)] });
                continue;
            };
            let length =
                (u128::from(n) * u128::from(FULL_LENGTH)).div_ceil(largest.max(1).into()) as u32;
            let gauge = Some(Gauge::Bar(vec![Segment { length, texture: Texture::Solid, ink }]));
            rows.push(FigureRow { label, gauge, text: vec![Span::new(text, ink)] });
        }
    }
    Figure::new(rows, true)
}
