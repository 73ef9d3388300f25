//! Decides where a key goes: to the coach, the prompt, an input line, a menu or a shortcut.

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::{Ask, Model, Overlay};
use crate::learn::tui::keys::{self, Action};
use crate::learn::tui::panel::Panel;
use crate::scenario::console;

impl Model {
    pub(super) fn handle_key(&mut self, key: KeyEvent) {
        if keys::Key::of(key) == keys::OTHER_FAILOVER {
            self.choose_other_failover();
            return;
        }
        if self.coach_key(key) {
            return;
        }
        if self.is_for_prompt(key) {
            self.prompt_key(key);
        } else {
            self.handle_shortcut(key);
        }
    }

    /// Handles a key as if the stage had no prompt.
    pub(crate) fn handle_shortcut(&mut self, key: KeyEvent) {
        if self.prompt_line().is_some() {
            self.overlay = Overlay::None;
        }
        self.note = None;
        if self.interrupt_wait(key) {
            return;
        }
        let action = keys::action(key);
        if !matches!(action, Some(Action::NextPacket | Action::PrevPacket)) {
            self.pick_packet(None);
        }
        if action == Some(Action::Quit) && !self.is_typing(key) {
            self.quit = true;
            return;
        }
        self.derived.invalidate();
        match std::mem::replace(&mut self.overlay, Overlay::None) {
            Overlay::Asking(Ask::Console, line) => self.console_key(key, line),
            Overlay::Asking(ask, line) => self.question_key(key, ask, line),
            Overlay::Panels => self.choose_panel(key),
            Overlay::Acts => self.choose_action(key),
            overlay => match action {
                Some(action) => self.run_shortcut(action, key, overlay),
                None => self.overlay = overlay,
            },
        }
    }

    /// Returns whether a key must be queued until a quick command has finished, or until the
    /// current seek completes because it would change the run or earlier keys are already queued.
    pub(super) fn must_wait(&self, key: KeyEvent) -> bool {
        let is_text = self.is_for_prompt(key);
        let action = if is_text { None } else { keys::action(key) };
        let has_queue = self.playback.has_queued_keys();
        // Behind queued keys, a letter may turn out to be part of a command.
        let may_be_text = has_queue && self.has_prompt();
        if action == Some(Action::Quit) && !may_be_text {
            return false;
        }
        if self.is_finishing_command() {
            return true;
        }
        let is_busy = self.is_seeking() || self.is_forming_for_prompt();
        is_busy && (has_queue || self.key_changes_run(key, action))
    }

    fn key_changes_run(&self, key: KeyEvent, action: Option<Action>) -> bool {
        if keys::line(key).is_some() {
            return true;
        }
        match &self.overlay {
            Overlay::Asking(Ask::Console, _) => key.code == KeyCode::Enter,
            Overlay::Acts => true,
            Overlay::None | Overlay::Why => {
                matches!(
                    action,
                    Some(Action::KillOrStart | Action::PauseOrResume | Action::LessonHint)
                )
            }
            _ => false,
        }
    }

    /// Whether a key is text input or selects from a menu.
    fn is_typing(&self, key: KeyEvent) -> bool {
        self.overlay.takes_letters()
            && matches!(key.code, KeyCode::Char(_))
            && !key.modifiers.contains(KeyModifiers::CONTROL)
    }

    fn choose_panel(&mut self, key: KeyEvent) {
        if let Some(panel) = Panel::of(self).into_iter().find(|p| key.code.is_char(p.letter())) {
            self.show_panel(panel);
        }
    }

    fn choose_action(&mut self, key: KeyEvent) {
        if let Some((_, _, line)) =
            console::menu_actions(self.is_cluster()).find(|(k, ..)| key.code.is_char(*k))
        {
            let line = line.replace("{}", self.node_name(self.node));
            self.run_line(&line);
        }
    }
}
