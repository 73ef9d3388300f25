//! Edits the line at the prompt.

use crossterm::event::Event;
use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use tui_input::InputRequest;
use tui_input::backend::crossterm::to_input_request;

use super::Model;
use crate::player::adviser::Consultation;
use crate::tui::keys;
use engine::base::text;

const MAX_PASTED_BYTES: usize = 1_000_000;
const MAX_PASTED_LINES: usize = 2000;

impl Model {
    pub(super) fn prompt_key(&mut self, key: KeyEvent) {
        let mut line = self.prompt.line.clone();
        if line.is_empty() && keys::typed_char(key).is_some() {
            // A command closes a popup that is only there to be read.
            self.overlay = None;
            self.prompt.is_called = self.prompt.is_hidden;
        }
        if self.overlay.is_some() || self.prompt_line().is_none() {
            return;
        }
        if matches!(key.code, KeyCode::Tab | KeyCode::Up | KeyCode::Down | KeyCode::Esc) {
            self.prompt.after_cursor = 0;
        }
        match key.code {
            KeyCode::Enter => {
                self.submit_line();
                return;
            }
            KeyCode::Esc => line.clear(),
            // Many programs open their prompt with this key.
            KeyCode::Char(':') if line.is_empty() => {}
            KeyCode::Tab => line = self.completed(&line),
            KeyCode::Up => line = self.history.recall(-1).unwrap_or(line),
            KeyCode::Down => line = self.history.recall(1).unwrap_or(line),
            _ => line = self.edited(line, key),
        }
        self.set_line(line);
    }

    /// Splits the input line at the cursor.
    pub(crate) fn split_at_cursor<'a>(&self, line: &'a str) -> (&'a str, &'a str) {
        let after = line.char_indices().rev().take(self.prompt.after_cursor);
        line.split_at(after.last().map_or(line.len(), |(offset, _)| offset))
    }

    /// Applies a character, or one of the editing keys of a shell.
    fn edited(&mut self, line: String, key: KeyEvent) -> String {
        let request = match (key.modifiers, key.code) {
            (KeyModifiers::ALT, KeyCode::Char('b') | KeyCode::Left) => {
                Some(InputRequest::GoToPrevWord)
            }
            (KeyModifiers::ALT, KeyCode::Char('f') | KeyCode::Right) => {
                Some(InputRequest::GoToNextWord)
            }
            (KeyModifiers::ALT, KeyCode::Char('d')) => Some(InputRequest::DeleteNextWord),
            (KeyModifiers::CONTROL, KeyCode::Char('d')) => Some(InputRequest::DeleteNextChar),
            _ => to_input_request(&Event::Key(key)),
        };
        let Some(request) = request else { return line };
        let cursor = self.split_at_cursor(&line).0.chars().count();
        let editor = &mut self.prompt.editor;
        *editor = std::mem::take(editor).with_value(line).with_cursor(cursor);
        editor.handle(request);
        self.prompt.after_cursor = editor.value().chars().count() - editor.cursor();
        editor.value().into()
    }

    /// Inserts text at the cursor. Each line that this completes will run in turn.
    pub(crate) fn paste(&mut self, pasted: &str) {
        if self.is_comparing() {
            return;
        }
        self.is_derived_current = false;
        self.coach.close_menu();
        self.note = None;
        if pasted.len() > MAX_PASTED_BYTES
            || pasted.matches(['\r', '\n']).count() > MAX_PASTED_LINES
        {
            self.notify(text!(
                "Nothing was pasted: the limits are {MAX_PASTED_LINES} lines and 1 MB.",
                "没有粘贴：一次最多 {MAX_PASTED_LINES} 行、1 MB。"
            ));
            return;
        }
        self.overlay = None;
        self.prompt.is_called = self.prompt.is_hidden;
        let line = self.prompt.line.clone();
        let (before, after) = self.split_at_cursor(&line);
        self.prompt.after_cursor = after.chars().count();
        let text = [before, pasted, after].concat().replace("\r\n", "\n").replace('\r', "\n");
        let text = text.replace("\\\n", " ");
        let (complete, rest) = text.rsplit_once('\n').unwrap_or(("", &text));
        self.prompt.waiting.extend(complete.lines().map(String::from));
        self.set_line(rest.into());
        self.hold_for_overlay();
    }

    /// Completes a line. An empty one becomes the next step of the advice, if there is any.
    fn completed(&self, line: &str) -> String {
        if line.is_empty()
            && let Some(next) = self.consultation().and_then(Consultation::next_line)
        {
            return next.into();
        }
        scenario::complete(line, &self.timeline().world().plan)
    }
}
