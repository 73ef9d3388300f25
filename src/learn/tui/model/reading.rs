//! At the automatic speed, each phase of a failover stays until its caption has been read.

use super::Model;
use super::time::SeekGoal;
use crate::base::{Dur, SimTime};
use crate::learn::player::pending::is_reply_imminent;
use crate::learn::player::stage::PhaseCaption;

#[derive(Default)]
pub(super) struct Reading {
    caption: Option<PhaseCaption>,
    /// The wall-clock time that the reader still needs.
    time_left: Dur,
    /// The moment of the last frame, if playback has come from there.
    pub(super) played_from: Option<SimTime>,
    /// Whether the clock stands at the end of the phase.
    is_at_end: bool,
    /// Whether the user wants the next phase at once.
    pub(super) is_skipping: bool,
}

impl Reading {
    /// Counts wall-clock time, and returns whether the clock has to wait.
    pub(super) fn holds_clock(&mut self, passed: Dur) -> bool {
        self.time_left = self.time_left.saturating_sub(passed);
        self.is_at_end && self.time_left > Dur::ZERO
    }
}

impl Model {
    /// Notes the caption of the present moment. If playback has left one that is still unread, goes
    /// back to its last frame instead, and returns false.
    pub(super) fn read_on(&mut self, caption: Option<PhaseCaption>) -> bool {
        let reading = &mut self.playback.reading;
        let played_from = reading.played_from.take();
        if caption == reading.caption {
            return true;
        }
        let both = caption.as_ref().zip(reading.caption.as_ref());
        let has_only_grown = both.is_some_and(|(new, old)| new.wording.starts_with(&old.wording));
        if let Some(last_frame) = played_from
            && !has_only_grown
            && reading.time_left > Dur::ZERO
            && !is_reply_imminent(&self.timeline)
        {
            reading.is_at_end = true;
            self.playback.goal = SeekGoal::Nothing;
            self.timeline.seek(last_frame);
            return false;
        }
        let time_left = Dur::ms(caption.as_ref().map_or(0, |it| it.reading_ms));
        *reading = Reading { caption, time_left, ..Reading::default() };
        true
    }

    /// Whether the run plays through a phase that Enter would skip.
    pub(crate) fn is_in_phase(&self) -> bool {
        self.playing && self.playback.reading.caption.is_some()
    }

    pub(super) fn skip_phase(&mut self) {
        let reading = &mut self.playback.reading;
        reading.time_left = Dur::ZERO;
        reading.is_skipping = !reading.is_at_end;
    }

    /// Lets the clock run, because the user has done something else.
    pub(super) fn stop_reading(&mut self) {
        self.playback.reading = Reading::default();
    }
}
