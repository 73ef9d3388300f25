//! Decides whether a key or a click is meant for the path or for the model.

use ratatui::crossterm::event::{
    Event as TermEvent, KeyCode, KeyEvent, KeyModifiers, MouseButton, MouseEvent, MouseEventKind,
};
use ratatui::layout::Position;

use super::{LOCK_TIME, LessonPlayer, Stage};
use crate::base::{Dur, localized};
use crate::player::path::{CardBlock, LessonInput, Stop};
use crate::tui::console::{self, Request};
use crate::tui::keys::{self, Action, Group, KEYMAP};
use crate::tui::model::{Msg, Overlay, update};

impl LessonPlayer {
    pub(super) fn handle_key(&mut self, key: KeyEvent) {
        if let Some(input) = self.control_input(key) {
            self.press(input);
            return;
        }
        if key.code == KeyCode::Enter
            && let Some(line) = self.typed_line()
        {
            if line.trim().is_empty() {
                self.enter();
                return;
            }
            if self.card.cue.is_blind && self.reveals_state(line) {
                let text = localized("Here you have to ask the nodes.", "这里只能向节点查询。");
                self.model.note = Some(text.get(self.lang).into());
                return;
            }
        }
        if self.model.overlay != Overlay::None {
            self.send_to_model(key);
            return;
        }
        self.model.note = None;
        if let Some(input) = self.card_input(key) {
            let is_choice = matches!(input, LessonInput::Choose(_));
            self.press(input);
            if is_choice {
                // The learner may confirm the digit with Enter.
                self.locked_for = LOCK_TIME;
            }
            return;
        }
        if let Some(c) = self.first_of_command(key) {
            if self.takes_commands() {
                self.model.open_console(c.into());
            }
            return;
        }
        self.handle_shortcut(key);
    }

    /// Returns the input for a key that works even while the console is open.
    fn control_input(&self, key: KeyEvent) -> Option<LessonInput> {
        if !key.modifiers.contains(KeyModifiers::CONTROL) {
            return None;
        }
        let offers_core = self.card.buttons.iter().any(|button| button.input == LessonInput::Core);
        match key.code {
            KeyCode::Char('r') if self.path.stop() == Stop::Exercise => Some(LessonInput::Exercise),
            KeyCode::Char('n') if offers_core => Some(LessonInput::Core),
            _ => None,
        }
    }

    fn handle_shortcut(&mut self, key: KeyEvent) {
        let is_ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
        let is_checked = self.path.stop() == Stop::Exercise && !self.card.has_console;
        let is_unsolved = is_checked && !self.path.clock().is_playing() && !self.path.has_passed();
        let has_field = self
            .card
            .blocks
            .iter()
            .any(|block| matches!(block, CardBlock::Field { is_number: false, .. }));
        match (key.code, keys::action(key)) {
            (KeyCode::Char(c), _)
                if is_unsolved && c.is_ascii_lowercase() && c != 'q' && !is_ctrl =>
            {
                self.press(LessonInput::Enter);
                self.model.open_console(c.into());
            }
            // The learner may still be typing a command, or trying to move the cursor.
            (KeyCode::Char(c), _) if is_checked && c.is_alphanumeric() && c != 'q' => {}
            (KeyCode::Left | KeyCode::Right, _) if has_field => {}
            (KeyCode::Enter, _) => self.enter(),
            (KeyCode::Char(' '), _) if self.is_at_stop() => self.enter(),
            (KeyCode::Esc, _)
                if matches!(self.current_stage(), Stage::Ask(_)) && self.model.shows_stage() =>
            {
                self.press(LessonInput::Skip);
            }
            (KeyCode::Left, _) if self.path.stop() != Stop::Exercise => self.back(),
            (_, Some(Action::LessonUp)) => self.back(),
            (KeyCode::Right, _) if self.path.stop() != Stop::Exercise => self.enter(),
            (_, Some(Action::LessonDown)) => self.enter(),
            (_, Some(Action::Save)) if self.card.report.is_some() => self.save_report(),
            (_, Some(Action::LessonOn)) => self.press(LessonInput::Exercise),
            (_, Some(Action::LessonCheck)) => self.press(LessonInput::Check),
            (_, Some(Action::LessonHint)) => self.press(LessonInput::Hint),
            (_, Some(Action::LessonShow)) => self.press(LessonInput::Solution),
            (_, Some(action)) if self.allows(action) => self.send_to_model(key),
            _ => {}
        }
    }

    /// Returns the letter or digit with which the learner begins a command. They are keys only in
    /// the details, and in an exercise whose console has been closed.
    fn first_of_command(&self, key: KeyEvent) -> Option<char> {
        let is_held = key.modifiers.intersects(KeyModifiers::CONTROL | KeyModifiers::ALT);
        let is_named = matches!(keys::action(key), Some(Action::Quit | Action::LessonOn));
        if is_held || is_named || !self.model.shows_stage() || self.path.stop() == Stop::Exercise {
            return None;
        }
        key.code.as_char().filter(|c| c.is_alphanumeric())
    }

    fn send_to_model(&mut self, key: KeyEvent) {
        update(&mut self.model, Msg::Term(TermEvent::Key(key)));
    }

    fn enter(&mut self) {
        if self.locked_for > Dur::ZERO {
            return;
        }
        if self.has_next_page() {
            self.scroll += 1;
        } else {
            self.press(LessonInput::Enter);
        }
    }

    fn back(&mut self) {
        if self.scroll > 0 {
            self.scroll -= 1;
        } else {
            self.press(LessonInput::Back);
        }
    }

    /// Returns whether the run waits where the path has stopped it, unchanged.
    fn is_at_stop(&self) -> bool {
        let clock = self.path.clock();
        let is_unchanged = self.model.timeline().actions().is_empty()
            && self.model.now() <= self.absolute_time(clock.to);
        let is_rewound =
            !self.model.is_waiting() && self.model.now() < self.absolute_time(clock.to);
        !clock.is_playing()
            && !self.card.has_console
            && (self.is_view_only() || is_unchanged && !is_rewound)
    }

    /// Returns the input for a key that works the card's choices, field or dial.
    fn card_input(&self, key: KeyEvent) -> Option<LessonInput> {
        self.card.blocks.iter().find_map(|block| match block {
            CardBlock::Choices { choices, highlighted } => match key.code {
                KeyCode::Up => Some(LessonInput::Highlight(highlighted.saturating_sub(1))),
                KeyCode::Down => {
                    Some(LessonInput::Highlight((highlighted + 1).min(choices.len() - 1)))
                }
                KeyCode::Char(c) => {
                    Some(LessonInput::Choose(c.to_digit(10)?.checked_sub(1)? as usize))
                }
                _ => None,
            },
            CardBlock::Dial { chosen, .. } => match key.code {
                KeyCode::Left => Some(LessonInput::Turn(chosen.saturating_sub(1))),
                KeyCode::Right => Some(LessonInput::Turn(chosen + 1)),
                _ => None,
            },
            CardBlock::Field { text, is_number, .. } => {
                edited(text, *is_number, key).map(LessonInput::Type)
            }
            _ => None,
        })
    }

    /// Returns whether a console line would show something that no node has been asked.
    fn reveals_state(&self, line: &str) -> bool {
        let plan = &self.model.timeline().world().plan;
        let request = console::parse(line, plan, self.model.node);
        matches!(request, Ok(Request::When { .. } | Request::Slot(_)))
    }

    fn allows(&self, action: Action) -> bool {
        match action {
            Action::Quit | Action::Help | Action::LessonWords | Action::Lessons => true,
            Action::PlayPause => !self.is_view_only() || self.path.clock().is_playing(),
            Action::Console => self.takes_commands(),
            Action::GoTo | Action::Faster | Action::Slower => !self.is_view_only(),
            _ if self.card.cue.is_blind => false,
            _ if self.is_view_only() => {
                KEYMAP.iter().any(|b| b.action == action && Group::looks(b.group))
            }
            _ => true,
        }
    }

    pub(super) fn handle_mouse(&mut self, mouse: MouseEvent) {
        let (_, rows) = self.size;
        let top = rows.saturating_sub(self.layout.height);
        let is_click = mouse.kind == MouseEventKind::Down(MouseButton::Left);
        let Some(row) = mouse.row.checked_sub(top) else {
            if !self.is_view_only() && !self.card.cue.is_blind {
                update(&mut self.model, Msg::Term(TermEvent::Mouse(mouse)));
            } else if is_click && self.model.shows_stage() && !self.model.playing {
                self.model.pick_packet_at(Position { x: mouse.column, y: mouse.row });
            }
            return;
        };
        if !is_click {
            return;
        }
        let is_input = |block: &CardBlock| {
            matches!(block, CardBlock::Choices { .. } | CardBlock::Field { .. })
        };
        match self.layout.choice_at(self.scroll, row) {
            Some(choice) => self.press(LessonInput::Choose(choice)),
            None if self.card.has_console || self.card.blocks.iter().any(is_input) => {}
            None => self.enter(),
        }
    }
}

/// Returns the text of a field after a key, or `None` if the key is not for the field.
fn edited(text: &str, is_number: bool, key: KeyEvent) -> Option<String> {
    let is_ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
    let mut text = text.to_string();
    match key.code {
        KeyCode::Backspace => {
            text.pop();
        }
        KeyCode::Char('u') if is_ctrl => text.clear(),
        KeyCode::Char(c) if !is_ctrl && (!is_number || c.is_ascii_digit()) => text.push(c),
        _ => return None,
    }
    Some(text)
}
