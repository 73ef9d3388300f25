//! The two figures along time: a failover, and the writes of the clients.
//!
//! `story` finds the phases of a failover, and `marks` what each node did in them. `lanes` groups
//! the nodes into rows, `spacing` gives each event a column, and `figure` puts it all into words.
//! `writes` has the lanes of clients.
//!
//! The layout of a failover knows its next events, so that nothing shifts when they come. It shows
//! only those that have happened.

mod band;
mod figure;
mod lanes;
mod marks;
mod parts;
mod spacing;
mod story;
#[cfg(test)]
mod tests;
mod writes;

pub(super) use band::Band;
pub(crate) use band::Tone;
pub(crate) use figure::DURATION_WIDTH;
pub(super) use marks::Message;
pub(crate) use parts::*;
pub(super) use story::Story;

use super::{Cue, Scene};
use crate::scenario::lesson::pointer::Pointer;

impl Scene<'_> {
    /// Whether the caption is about a master that has yet to be replaced.
    pub fn has_open_failover(&self) -> bool {
        self.story().is_some_and(|story| self.is_open(&story.attempt))
    }

    /// Returns the number of failovers from which [`Cue::failover`] can choose.
    pub fn failover_count(&self) -> usize {
        self.attempts().len()
    }

    /// Returns the figure that the cue points at, or else the failover, or else the writes.
    pub fn time_figure(&self, cue: &Cue) -> Option<TimeFigure> {
        let wants_writes = cue.has(&Pointer::Writes) && !cue.pointers.iter().any(is_about_failover);
        if !wants_writes && let Some(story) = self.chosen_story(cue) {
            return Some(self.failover_figure(&story, cue));
        }
        let is_wanted = cue.has(&Pointer::Writes) || cue.has(&Pointer::Timeline);
        (is_wanted || !cue.is_lesson).then(|| self.writes_figure(cue))
    }
}

pub(super) fn is_about_failover(pointer: &Pointer) -> bool {
    matches!(pointer, Pointer::Timeline | Pointer::Phase(_) | Pointer::Quorum | Pointer::Majority)
}
