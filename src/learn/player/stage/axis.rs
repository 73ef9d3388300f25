//! The timeline: the stretch of time that it shows, and what is drawn along it.

use std::ops::Range;

use super::lanes::fold_lanes;
use super::subject::{MAX_FIGURES, Subject};
use super::writes::GradedWrite;
use super::{AtRisk, Cue, OutageLane, Scene, Span, Texture, TimeAxis, TimeMark};
use crate::analysis::explain::marks::{Mark, past_marks};
use crate::base::Dur;
use crate::learn::player::panels::Ink;
use crate::scenario::lesson::pointer::Pointer;

const SECOND_US: i64 = 1_000_000;
/// The axis grows by one of these steps, so that nothing on it moves with every frame.
const STEPS_US: [i64; 3] = [5 * SECOND_US, 10 * SECOND_US, LARGEST_STEP_US];
const LARGEST_STEP_US: i64 = 30 * SECOND_US;
const MAX_STEPS: i64 = 4;
/// Beyond this length, the axis scrolls.
const MAX_LENGTH_US: i64 = MAX_STEPS * LARGEST_STEP_US;
/// The time that is shown before and after trouble.
const MARGIN_US: i64 = SECOND_US;
/// After this much calm, new trouble gets the axis to itself.
const CALM_US: i64 = 60 * SECOND_US;
const MAX_OTHER_LANES: usize = 4;

fn time_mark(mark: Mark) -> TimeMark {
    let ink = if mark.is_fault { Ink::Bad } else { Ink::Good };
    TimeMark { at: mark.at.0 as i64, label: Span::new(mark.text, ink) }
}

impl Scene<'_> {
    pub(super) fn axis(&self, cue: &Cue, subject: &Subject, at_risk: &AtRisk) -> TimeAxis {
        let mut lanes = self.lanes(cue);
        let mut marks = Vec::from_iter(past_marks(self.world).into_iter().map(time_mark));
        let oldest = self.ago(Dur((MAX_LENGTH_US + LARGEST_STEP_US) as u64));
        let writes = self.graded_writes(oldest, at_risk);
        let scale = self.empty_axis(self.times_of_trouble(&lanes, &marks, &writes), cue);
        marks.retain(|mark| mark.at >= scale.from);
        let lane = lanes.pop();
        let other_lanes = fold_lanes(&lanes, MAX_OTHER_LANES, self.lang);
        let is_about_writes = cue.has(&Pointer::Writes);
        let has_writes = is_about_writes || subject.has_troubled_writes;
        let writes =
            if has_writes { self.writes_figure(&writes, &scale, is_about_writes) } else { None };
        let figures = subject.figures.len() + usize::from(!subject.transcript.is_empty());
        let mut axis = TimeAxis { lane, other_lanes, marks, writes, ..scale };
        let is_needless = axis.lane.is_none() || figures >= MAX_FIGURES;
        axis.is_hidden = cue.is_lesson && is_needless && !axis.is_pointed_at();
        axis
    }

    /// Returns the times that the axis should show. Faults and failed writes count only if there is
    /// an outage or a failover.
    fn times_of_trouble(
        &self,
        lanes: &[OutageLane],
        marks: &[TimeMark],
        writes: &[GradedWrite],
    ) -> Vec<Range<i64>> {
        if lanes.is_empty() {
            return Vec::new();
        }
        let phases = lanes.iter().flat_map(|lane| &lane.phases);
        let mut trouble = Vec::from_iter(phases.map(|phase| phase.from..phase.to));
        trouble.extend(marks.iter().map(|mark| mark.at..mark.at));
        for graded in writes.iter().filter(|graded| graded.texture != Texture::Solid) {
            let at = self.relative(graded.write.at);
            trouble.push(at..at);
        }
        trouble
    }

    /// Returns an axis around the latest trouble or, without any, from the beginning until now.
    pub(super) fn empty_axis(&self, trouble: Vec<Range<i64>>, cue: &Cue) -> TimeAxis {
        let now = self.relative(self.now()).max(0);
        let wanted = match latest_stretch(trouble) {
            Some(Range { start, end }) if now - start < MAX_LENGTH_US => {
                start - MARGIN_US..end + MARGIN_US
            }
            _ => now - MAX_LENGTH_US..now,
        };
        let first = wanted.start.max(0);
        let last = wanted.end.min(now);
        let is_enough = |step: &i64| last - first < MAX_STEPS * step;
        let step = STEPS_US.into_iter().find(is_enough).unwrap_or(LARGEST_STEP_US);
        let from = first / step * step;
        let to = ((last / step + 1) * step).max(from + 2 * step);
        TimeAxis { from, to, now, step, lit: cue.has(&Pointer::Timeline), ..TimeAxis::default() }
    }
}

/// Joins the latest span of time with those that went shortly before it.
fn latest_stretch(mut spans: Vec<Range<i64>>) -> Option<Range<i64>> {
    spans.sort_by_key(|span| span.end);
    let mut stretch = spans.pop()?;
    for span in spans.into_iter().rev() {
        if span.end + CALM_US < stretch.start {
            break;
        }
        stretch.start = stretch.start.min(span.start);
    }
    Some(stretch)
}
