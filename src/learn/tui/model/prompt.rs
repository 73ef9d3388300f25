//! The prompt below the stage, and the lines that wait there for their turn.

use std::collections::VecDeque;

use super::Model;
use crate::player::pending::{is_changing_cluster, is_reply_imminent};
use crate::player::prompt::{LOCKED, ProgramWord, prompt_node};
use scenario::without_prefix;

#[derive(Default)]
pub(super) struct Prompt {
    pub line: String,
    /// The number of characters between the cursor and the end of the line.
    pub after_cursor: usize,
    /// Applies the editing keys, and keeps the text that Ctrl-Y brings back.
    pub editor: tui_input::Input,
    /// The lines that wait for an earlier one to finish, as in a shell.
    pub waiting: VecDeque<String>,
    /// Whether the prompt appears only when the user types, as between a lesson's exercises.
    pub is_hidden: bool,
    /// Whether typing has made a hidden prompt appear. The clock stands meanwhile.
    pub is_called: bool,
    /// Whether commands are refused, because a lesson shows a question or a verdict.
    pub is_locked: bool,
}

impl Model {
    /// Returns the text at the prompt, or `None` while a lesson hides the prompt.
    pub fn prompt_line(&self) -> Option<&str> {
        (!self.prompt.is_hidden || self.prompt.is_called).then_some(&self.prompt.line)
    }

    pub(crate) fn hide_prompt(&mut self, is_hidden: bool) {
        if is_hidden != self.prompt.is_hidden {
            self.prompt = Prompt { is_hidden, ..Prompt::default() };
        }
    }

    pub(crate) fn lock_prompt(&mut self, is_locked: bool) {
        self.prompt.is_locked = is_locked;
    }

    /// Lets a hidden prompt disappear again.
    pub(crate) fn dismiss_prompt(&mut self) {
        if std::mem::take(&mut self.prompt.is_called) {
            self.set_line(String::new());
        }
    }

    /// Puts the beginning of a line at the prompt.
    pub(crate) fn begin_line(&mut self, line: &str) {
        self.prompt.after_cursor = 0;
        self.prompt.is_called = self.prompt.is_hidden;
        self.set_line(line.into());
        self.hold_for_overlay();
    }

    /// Replaces the text at the prompt. The list follows a search while it is typed.
    pub(super) fn set_line(&mut self, line: String) {
        let search = line.strip_prefix('/').filter(|_| self.has_rows());
        if search.is_some() || self.prompt.line.starts_with('/') {
            self.selection.search = search.unwrap_or_default().into();
            self.selection.row = None;
        }
        self.prompt.line = line;
    }

    /// Runs the line at the prompt, or lets it wait for its turn.
    pub(super) fn submit_line(&mut self) {
        let typed = std::mem::take(&mut self.prompt.line);
        let line = typed.trim();
        self.note = None;
        if line.starts_with('/') && self.has_rows() {
            self.dismiss_prompt();
        } else if ProgramWord::parse(line).is_some() {
            self.run_line(line);
        } else if self.prompt.is_locked {
            self.dismiss_prompt();
            self.notify(LOCKED);
        } else if self.must_queue(line) {
            self.prompt.waiting.push_back(line.into());
        } else {
            self.stop_waiting();
            self.run_line(line);
        }
    }

    /// Whether a line needs the result of the line before it.
    fn must_queue(&self, line: &str) -> bool {
        if line.ends_with('\\') || line == "undo" {
            return false;
        }
        // Faults and Redis commands do not wait, so that they can disturb a reshard.
        let is_early = without_prefix(line).contains("redis-")
            && is_changing_cluster(self.branch().watched_run());
        let is_running = self.playing && self.playback.awaited.is_none();
        !self.prompt.waiting.is_empty()
            || is_running && (is_early || is_reply_imminent(self.branch().watched_run()))
    }

    /// Returns the number of lines that wait for an earlier one.
    pub(crate) fn waiting_lines(&self) -> usize {
        self.prompt.waiting.len()
    }

    pub(super) fn is_line_due(&self) -> bool {
        if self.prompt.waiting.is_empty() || self.is_waiting() || self.playback.awaited.is_some() {
            return false;
        }
        let run = self.branch().watched_run();
        !self.playing || !is_changing_cluster(run) && !is_reply_imminent(run)
    }

    /// Runs the next waiting line, if its turn has come.
    pub(super) fn run_waiting_line(&mut self) {
        if self.is_line_due()
            && let Some(line) = self.prompt.waiting.pop_front()
        {
            self.run_line(&line);
            // A pasted `exit` is meant for redis-cli.
            self.quit = false;
        }
    }

    pub(crate) fn prompt_node(&self) -> usize {
        prompt_node(self.timeline().world(), self.node, self.cue.is_blind)
    }

    pub(super) fn follow_redirection(&mut self) {
        if let Some(node) = self.connection.take_redirection(self.branches.current().watched_run())
        {
            self.select(node);
        }
    }
}
