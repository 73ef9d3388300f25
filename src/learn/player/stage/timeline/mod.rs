//! The figures along time: a failover in its phases, and a stretch of the run to scale.
//!
//! `story` finds the phases of a failover, and `marks` what each node did in them. `history` has
//! the `state` of a node over time, and `lanes` turns that into the bands of a row. `figure` lays
//! out a failover, with `spacing` for its columns and `headings` above them. `to_scale` lays out
//! the other figure.
//!
//! The layout of a failover knows its next events, so that nothing shifts when they come. It shows
//! only those that have happened.

mod band;
mod figure;
mod headings;
mod history;
mod lanes;
mod marks;
mod network;
mod parts;
mod spacing;
mod state;
mod story;
#[cfg(test)]
mod tests;
mod to_scale;

pub(super) use band::Band;
pub(crate) use band::Tone;
pub(crate) use headings::DURATION_WIDTH;
pub(super) use marks::Message;
pub(crate) use parts::*;
pub(super) use story::Story;

use super::{Cue, Scene};
use scenario::Pointer;

/// A narrower figure has no numbers for its phases, and fewer digits in their durations.
const WIDE: u16 = 90;

impl Scene<'_> {
    /// Whether the caption is about a master that has yet to be replaced.
    pub fn has_open_failover(&self) -> bool {
        self.story().is_some_and(|story| self.is_open(&story.attempt))
    }

    /// Returns the number of failovers from which [`Cue::failover`] can choose.
    pub fn failover_count(&self) -> usize {
        self.attempts().len()
    }

    /// Returns the figure that the cue points at, or else the failover, or else the latest minute.
    pub fn time_figure(&self, cue: &Cue) -> Option<TimeFigure> {
        let wants_writes = cue.has(&Pointer::Writes) && !cue.pointers.iter().any(is_about_failover);
        if !wants_writes && let Some(story) = self.chosen_story(cue) {
            return Some(self.failover_figure(&story, cue));
        }
        let is_wanted = cue.has(&Pointer::Writes) || cue.has(&Pointer::Timeline);
        (is_wanted || !cue.is_lesson).then(|| self.recent_figure(cue))
    }
}

pub(super) fn is_about_failover(pointer: &Pointer) -> bool {
    matches!(pointer, Pointer::Timeline | Pointer::Phase(_) | Pointer::Quorum | Pointer::Majority)
}
