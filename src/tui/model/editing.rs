//! Edits and submits the input line of a question or of the console.

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::{Ask, Model, Overlay};
use crate::base::Error;
use crate::player::adviser::Consultation;
use crate::tui::console;

const MAX_ANSWER_BYTES: usize = 120;
const MAX_COMMAND_BYTES: usize = 500;
/// The rows by which PgUp and PgDn scroll the console.
const SCROLL_ROWS: u16 = 5;

impl Model {
    pub(super) fn open_prompt(&mut self, ask: Ask, line: String) {
        self.overlay = Overlay::Asking(ask, line);
    }

    pub(super) fn question_key(&mut self, key: KeyEvent, ask: Ask, mut line: String) {
        match key.code {
            KeyCode::Esc => return,
            KeyCode::Enter => {
                if let Err(why) = self.submit_answer(ask, line) {
                    self.show_error(&why);
                }
                return;
            }
            KeyCode::Backspace => {
                line.pop();
            }
            KeyCode::Char(c) if line.len() < MAX_ANSWER_BYTES => line.push(c),
            _ => {}
        }
        self.overlay = Overlay::Asking(ask, line);
    }

    fn submit_answer(&mut self, ask: Ask, line: String) -> Result<(), Error> {
        match ask {
            Ask::GoTo => self.go_to(&line)?,
            Ask::Search => {
                self.filter.search = line;
                self.rebuild_list();
            }
            Ask::Slot => self.choose_slot(&line)?,
            Ask::Save if !line.trim().is_empty() => self.save(line.trim())?,
            Ask::Name if !line.trim().is_empty() => {
                self.futures[self.future].name = line.trim().to_string();
            }
            Ask::Save | Ask::Name | Ask::Console => {}
        }
        Ok(())
    }

    pub(super) fn console_key(&mut self, key: KeyEvent, mut line: String) {
        let is_ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
        match key.code {
            KeyCode::Esc => return,
            KeyCode::Enter => {
                self.overlay = Overlay::Asking(Ask::Console, String::new());
                if !line.trim().is_empty() {
                    self.run_line(&line);
                }
                return;
            }
            KeyCode::Tab => line = self.completed(&line),
            KeyCode::Up => line = self.history.recall(-1).unwrap_or(line),
            KeyCode::Down => line = self.history.recall(1).unwrap_or(line),
            KeyCode::PageUp => self.scroll = self.scroll.saturating_add(SCROLL_ROWS),
            KeyCode::PageDown => self.scroll = self.scroll.saturating_sub(SCROLL_ROWS),
            KeyCode::Backspace => {
                line.pop();
            }
            KeyCode::Char('u') if is_ctrl => line.clear(),
            KeyCode::Char(c) if line.len() < MAX_COMMAND_BYTES && !is_ctrl => {
                line.push(c);
            }
            _ => {}
        }
        self.overlay = Overlay::Asking(Ask::Console, line);
    }

    /// Completes a line. An empty one becomes the next step of the advice, if there is any.
    fn completed(&self, line: &str) -> String {
        if line.is_empty()
            && let Some(next) = self.consultation().and_then(Consultation::next_line)
        {
            return next.into();
        }
        console::complete(line, &self.timeline.world().plan)
    }
}
