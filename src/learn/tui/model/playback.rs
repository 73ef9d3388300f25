//! The state that playback keeps between frames.

use std::collections::VecDeque;

use ratatui::crossterm::event::KeyEvent;

use super::{Model, time::SeekGoal, wait::AwaitedCommand};
use crate::player::speed::Speed;
use engine::base::{Dur, SimTime};

#[derive(Default)]
pub(super) struct Playback {
    pub(super) goal: SeekGoal,
    /// The command whose result the user is waiting for.
    pub(super) awaited: Option<AwaitedCommand>,
    /// When the hanging command was sent that the user has given up with Ctrl-C.
    pub(super) abandoned: Option<SimTime>,
    /// The multiple of real time at which a lesson plays to its next stop, apart from slow motion.
    pub(super) lesson_speed: Option<u64>,
    /// Whether playback resumes when the popup closes.
    pub(super) is_suspended: bool,
    /// The rounding remainder from converting wall-clock time to simulated time.
    remainder: u64,
    /// How long the run has been playing while the note was visible.
    note_shown_for: Dur,
    /// Key presses that wait for the current seek to complete.
    queued_keys: VecDeque<KeyEvent>,
    pub(super) last_key: Option<KeyEvent>,
    /// The time left in which the last key does not count again, if it would do the opposite.
    pub(super) locked_for: Dur,
}

impl Playback {
    /// Converts wall-clock time to simulated time at this speed. Rounding errors do not accumulate.
    pub(super) fn simulated(&mut self, passed: Dur, speed: Speed) -> Dur {
        let us = passed.0 * speed.simulated + self.remainder % speed.real;
        self.remainder = us % speed.real;
        Dur(us / speed.real)
    }

    pub(super) fn restart_note(&mut self) {
        self.note_shown_for = Dur::ZERO;
    }

    /// Adds to the time for which the note has been visible, and returns the total.
    pub(super) fn show_note_for(&mut self, passed: Dur) -> Dur {
        self.note_shown_for += passed;
        self.note_shown_for
    }

    pub(super) fn queue_key(&mut self, key: KeyEvent) {
        self.queued_keys.push_back(key);
    }

    pub(super) fn next_key(&mut self) -> Option<KeyEvent> {
        self.queued_keys.pop_front()
    }

    pub(super) fn has_queued_keys(&self) -> bool {
        !self.queued_keys.is_empty()
    }
}

impl Model {
    /// Starts playback. If a popup is open, playback starts when it closes.
    pub fn play(&mut self) {
        self.playing = true;
        self.selection.row = None;
        self.hold_for_overlay();
    }

    /// Sets [`Playback::lesson_speed`].
    pub(in crate::tui) fn set_lesson_speed(&mut self, factor: Option<u64>) {
        self.playback.lesson_speed = factor;
    }

    /// Whether a popup, or typing in a lesson, keeps the run from playing.
    pub(super) fn is_held_by_overlay(&self) -> bool {
        self.overlay.is_some() || self.prompt.is_called
    }

    /// Pauses playback while a popup needs the user's attention, and resumes it afterwards.
    pub(in crate::tui) fn hold_for_overlay(&mut self) {
        if !self.is_held_by_overlay() && !self.coach.has_menu() {
            self.playing |= std::mem::take(&mut self.playback.is_suspended);
        } else if self.playback.awaited.is_none() {
            self.playback.is_suspended |= std::mem::take(&mut self.playing);
        }
    }
}
