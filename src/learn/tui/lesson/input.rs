//! Decides whether a key or a click is meant for the path or for the model.

use ratatui::crossterm::event::{
    Event as TermEvent, KeyCode, KeyEvent, KeyModifiers, MouseButton, MouseEvent, MouseEventKind,
};
use ratatui::layout::Position;

use super::{LessonPlayer, Stage};
use crate::player::path::{CardBlock, LessonInput, Stop};
use crate::tui::keys::{self, Action, KEY_REPEAT, LOCK_TIME};
use crate::tui::model::{Msg, update};
use crate::tui::stage::{self, Control};
use engine::base::Dur;

impl LessonPlayer {
    pub(super) fn handle_key(&mut self, key: KeyEvent) {
        if self.is_typing() || self.model.overlay().is_some() {
            self.send_to_model(key);
            return;
        }
        self.model.note = None;
        if let Some(input) = self.card_input(key) {
            match input {
                LessonInput::Choose(choice) => self.choose(choice),
                input => self.press(input),
            }
        } else if let Some(action) = keys::action(key) {
            self.handle_shortcut(action, key);
        } else if keys::typed_char(key).is_some() {
            self.begin_command();
            self.send_to_model(key);
        }
    }

    pub(super) fn is_typing(&self) -> bool {
        self.model.prompt_line().is_some_and(|line| !line.is_empty())
    }

    /// Leaves the result of a failed check, and lets Enter check the next command at once.
    fn begin_command(&mut self) {
        if self.current_stage() == Stage::Advice && !self.path.clock().is_playing() {
            self.press(LessonInput::Enter);
        }
        if self.card.has_console {
            self.locked_for = Dur::ZERO;
        }
    }

    fn has_own_replies(&self) -> bool {
        self.model.prompt_line().is_some() && !self.model.transcript().is_empty()
    }

    fn has_long_reply(&self) -> bool {
        self.has_own_replies() && (self.model.scroll() > 0 || stage::overflow(&self.model) > 0)
    }

    /// Pastes into the card's field, or else into the console.
    pub(super) fn paste(&mut self, pasted: &str) {
        if self.has_text_field() {
            self.press(LessonInput::Type(format!("{}{}", self.path.typed(), pasted.trim())));
            return;
        }
        self.begin_command();
        if self.takes_commands() {
            self.model.paste(pasted);
        }
    }

    fn handle_shortcut(&mut self, action: Action, key: KeyEvent) {
        let is_exercise = self.path.stop() == Stop::Exercise;
        let is_question = matches!(self.current_stage(), Stage::Ask(_));
        let offers = |input| self.card.buttons.iter().any(|button| button.input == input);
        match action {
            // The learner may be trying to move the cursor.
            Action::Back | Action::Forward if self.has_text_field() => {}
            Action::Proceed if self.model.time_of_row().is_some() && !self.is_view_only() => {
                self.send_to_model(key)
            }
            Action::Proceed => self.enter(),
            Action::PlayPause if self.is_at_stop() => self.enter(),
            Action::Close if is_question && !self.model.has_something_open() => self.skip(),
            Action::Back if !is_exercise => self.back(),
            Action::Forward if !is_exercise => self.enter(),
            // Presentation clickers send PgDn and PgUp.
            Action::ScrollDown if !self.has_long_reply() => self.enter(),
            Action::ScrollUp if !self.has_own_replies() => self.back(),
            Action::Exercise => self.press(LessonInput::Exercise),
            Action::NextCoreLesson if offers(LessonInput::Core) => self.press(LessonInput::Core),
            Action::Review if offers(LessonInput::Restart) => self.press(LessonInput::Restart),
            Action::Undo if self.path.takes_undo() => self.press(LessonInput::Undo),
            Action::Advice => self.press(LessonInput::Hint),
            Action::Save if offers(LessonInput::HandIn) => self.press(LessonInput::HandIn),
            Action::Save if self.card.report.is_some() => self.save_report(),
            _ if self.allows(action) => self.send_to_model(key),
            _ => {}
        }
    }

    fn skip(&mut self) {
        if !self.ignores_repeat() {
            self.press(LessonInput::Skip);
        }
    }

    pub(super) fn has_choices_or_field(&self) -> bool {
        let mut blocks = self.card.blocks.iter();
        blocks.any(|block| matches!(block, CardBlock::Choices { .. } | CardBlock::Field { .. }))
    }

    fn has_text_field(&self) -> bool {
        let mut blocks = self.card.blocks.iter();
        blocks.any(|block| matches!(block, CardBlock::Field { is_number: false, .. }))
    }

    fn send_to_model(&mut self, key: KeyEvent) {
        update(&mut self.model, Msg::Term(TermEvent::Key(key)));
    }

    /// Returns whether the card is still locked. If so, it stays locked while a key is held.
    fn ignores_repeat(&mut self) -> bool {
        if self.locked_for == Dur::ZERO {
            return false;
        }
        self.locked_for = self.locked_for.max(KEY_REPEAT);
        true
    }

    fn choose(&mut self, choice: usize) {
        if !self.ignores_repeat() {
            self.press(LessonInput::Choose(choice));
            // The learner may confirm the digit with Enter.
            self.locked_for = LOCK_TIME;
        }
    }

    fn enter(&mut self) {
        if self.ignores_repeat() {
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
        if clock.is_playing() || self.card.has_console {
            return false;
        }
        let now = self.model.now();
        let stop = self.absolute_time(clock.to);
        let is_at_or_heading_for_stop = now == stop || now < stop && self.model.is_waiting();
        self.is_view_only()
            || is_at_or_heading_for_stop && self.model.timeline().actions().is_empty()
    }

    /// Returns the input for a key that works the card's choices, field or dial.
    fn card_input(&self, key: KeyEvent) -> Option<LessonInput> {
        if self.model.has_rows() && matches!(key.code, KeyCode::Up | KeyCode::Down) {
            return None;
        }
        self.card.blocks.iter().find_map(|block| block_input(block, key))
    }

    fn allows(&self, action: Action) -> bool {
        match action {
            Action::Quit | Action::Help | Action::Close => true,
            Action::ScrollUp | Action::ScrollDown | Action::Up | Action::Down => true,
            Action::PlayPause => !self.is_view_only() || self.path.clock().is_playing(),
            Action::Faster | Action::Slower => !self.is_view_only(),
            _ if self.card.cue.is_blind => false,
            _ => action.only_looks() || !self.is_view_only(),
        }
    }

    pub(super) fn handle_mouse(&mut self, mouse: MouseEvent) {
        let (_, rows) = self.size;
        let top = rows.saturating_sub(self.layout.height);
        match mouse.row.checked_sub(top) {
            _ if self.model.overlay().is_some() => {
                update(&mut self.model, Msg::Term(TermEvent::Mouse(mouse)))
            }
            None => self.mouse_above_card(mouse),
            Some(row) if is_click(mouse) => self.click_card(row),
            Some(_) => {}
        }
        if is_click(mouse) {
            self.locked_for = LOCK_TIME;
        }
    }

    fn mouse_above_card(&mut self, mouse: MouseEvent) {
        let at = Position { x: mouse.column, y: mouse.row };
        let is_list_control = is_click(mouse)
            && matches!(
                stage::control_at(&self.model, at),
                Some(Control::Tab(_) | Control::Row(_))
            );
        let is_wheel = matches!(mouse.kind, MouseEventKind::ScrollUp | MouseEventKind::ScrollDown);
        if is_wheel || !self.card.cue.is_blind && (is_list_control || !self.is_view_only()) {
            update(&mut self.model, Msg::Term(TermEvent::Mouse(mouse)));
        } else if is_click(mouse) && !self.model.playing {
            self.model.pick_packet_at(at);
        }
    }

    fn click_card(&mut self, row: u16) {
        match self.layout.choice_at(self.scroll, row) {
            Some(choice) => self.choose(choice),
            None if self.card.has_console || self.has_choices_or_field() => {}
            None => self.enter(),
        }
    }
}

fn is_click(mouse: MouseEvent) -> bool {
    mouse.kind == MouseEventKind::Down(MouseButton::Left)
}

fn block_input(block: &CardBlock, key: KeyEvent) -> Option<LessonInput> {
    match block {
        CardBlock::Choices { choices, highlighted } => match key.code {
            KeyCode::Up => Some(LessonInput::Highlight(highlighted.saturating_sub(1))),
            KeyCode::Down => Some(LessonInput::Highlight((highlighted + 1).min(choices.len() - 1))),
            KeyCode::Char(digit @ '1'..='9') => {
                Some(LessonInput::Choose(digit as usize - '1' as usize))
            }
            _ => None,
        },
        CardBlock::Dial { chosen, .. } => match key.code {
            KeyCode::Up | KeyCode::Left => Some(LessonInput::Turn(chosen.saturating_sub(1))),
            KeyCode::Down | KeyCode::Right => Some(LessonInput::Turn(chosen + 1)),
            _ => None,
        },
        CardBlock::Field { text, is_number, .. } => {
            edited(text, *is_number, key).map(LessonInput::Type)
        }
        _ => None,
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
