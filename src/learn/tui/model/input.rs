//! Decides where a key goes: to the coach's menu, to the prompt or to a shortcut.

use ratatui::crossterm::event::KeyEvent;

use super::Model;
use crate::tui::keys::{self, Action, KEY_REPEAT, LOCK_TIME};
use engine::base::Dur;

impl Model {
    pub(super) fn handle_key(&mut self, key: KeyEvent) {
        self.is_derived_current = false;
        if self.is_comparing() && self.overlay.is_none() {
            self.comparison_key(key);
            return;
        }
        if self.coach_key(key) {
            return;
        }
        let is_repeat = self.playback.last_key.replace(key) == Some(key) && self.has_locked_key();
        match self.shortcut_of(key) {
            // These keys do the opposite the second time.
            Some(Action::KillOrStart | Action::FreezeOrResume) if is_repeat => {
                self.playback.locked_for = self.playback.locked_for.max(KEY_REPEAT);
            }
            Some(action @ (Action::KillOrStart | Action::FreezeOrResume)) => {
                self.playback.locked_for = LOCK_TIME;
                self.run_shortcut(action);
            }
            Some(action) => self.run_shortcut(action),
            None => self.prompt_key(key),
        }
    }

    pub(crate) fn has_locked_key(&self) -> bool {
        self.playback.locked_for > Dur::ZERO
    }

    /// Returns the action of a key, or `None` if the key is for the prompt.
    fn shortcut_of(&self, key: KeyEvent) -> Option<Action> {
        let action = keys::action(key)?;
        let is_for_prompt = match action {
            Action::Quit | Action::ScrollUp | Action::ScrollDown => false,
            _ if self.overlay.is_some() => false,
            _ if !self.prompt.line.is_empty() => true,
            Action::Up | Action::Down => !self.has_rows(),
            Action::NextFigure => self.consultation().is_some_and(|it| it.next_line().is_some()),
            _ => false,
        };
        (!is_for_prompt).then_some(action)
    }

    /// Returns whether a key must be queued until a quick command has finished, or until the
    /// current seek completes because it would change the run or earlier keys are already queued.
    pub(super) fn must_wait(&self, key: KeyEvent) -> bool {
        if keys::action(key) == Some(Action::Quit) {
            return false;
        }
        if self.is_finishing_command() {
            return true;
        }
        let is_busy = self.is_seeking() || self.is_forming();
        is_busy && (self.playback.has_queued_keys() || self.needs_final_time(key))
    }

    /// Whether the effect of a key depends on the time at which the seek ends.
    fn needs_final_time(&self, key: KeyEvent) -> bool {
        matches!(
            keys::action(key),
            Some(
                Action::Proceed
                    | Action::PreviousMoment
                    | Action::KillOrStart
                    | Action::FreezeOrResume
                    | Action::Undo
                    | Action::Advice
                    | Action::Review
                    | Action::Challenges
            )
        )
    }
}
