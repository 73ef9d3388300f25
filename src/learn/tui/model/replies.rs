//! Long replies, which cover the stage while the user reads them, and the output of the prompt's
//! own commands, such as `help`.

use super::{Model, time::Towards};
use crate::player::pending::{changes_cluster, is_pending};
use crate::player::stage::{ReplyLine, ShownExchange};
use crate::player::transcript::{CommandStatus, transcript};
use crate::tui::{stage, theme::Ink};
use engine::base::{Dur, SimTime};

/// A reply of up to this many lines fits below the stage as it is.
const SHORT_REPLY_LINES: usize = 3;
/// The stage keeps its size during a command that takes longer, to show what the command does.
const QUICK_REPLY: Dur = Dur::ms(500);
/// The rows by which PgUp and PgDn scroll.
const SCROLL_ROWS: u16 = 5;

#[derive(Default)]
pub(super) struct Replies {
    is_reading: bool,
    /// The number of lines below the visible ones.
    scroll: u16,
    /// Whether the user has sent a command since choosing the figure.
    pub is_fresh: bool,
    /// Whether the reply to the latest line has yet to arrive.
    pub is_awaited: bool,
    /// Whether that reply has yet to be shown from its first line.
    pub starts_at_top: bool,
    printed: Option<Printed>,
}

/// One of the prompt's own commands, with its output.
struct Printed {
    at: SimTime,
    command: String,
    lines: Vec<String>,
}

impl Model {
    pub(crate) fn is_reading_replies(&self) -> bool {
        self.replies.is_reading
    }

    pub(crate) fn scroll(&self) -> u16 {
        self.replies.scroll
    }

    pub(super) fn close_replies(&mut self) {
        self.replies = Replies::default();
        self.is_derived_current = false;
    }

    pub(super) fn scroll_replies(&mut self, towards: Towards) {
        let from = self.replies.scroll;
        self.replies.scroll = match towards {
            Towards::Next => from.saturating_sub(SCROLL_ROWS),
            Towards::Previous if self.replies.is_reading => from.saturating_add(SCROLL_ROWS),
            Towards::Previous => 1,
        };
        if self.replies.scroll > 0 {
            self.replies.is_reading = true;
            // One line keeps the earlier commands on the screen even if all of them fit.
            self.replies.scroll = self.replies.scroll.min(stage::hidden_replies(self).max(1));
        }
    }

    /// Shows the output of one of the prompt's own commands, from its first line.
    pub(super) fn print(&mut self, command: &str, lines: Vec<String>) {
        let printed = Printed { at: self.now(), command: command.trim().into(), lines };
        self.replies = Replies { is_reading: true, printed: Some(printed), ..Replies::default() };
        self.replies.scroll = stage::overflow(self);
    }

    pub(super) fn printed_exchange(&self) -> Option<ShownExchange> {
        let Printed { command, lines, .. } = self.replies.printed.as_ref()?;
        let line = |text: &String| ReplyLine { text: text.clone(), ink: Ink::Text, lit: false };
        let reply = lines.iter().map(line).collect();
        Some(ShownExchange { command: command.clone(), reply, is_asked_for: true, lit: false })
    }

    /// Returns the commands and replies up to the current time. The flag is true for lines that the
    /// user typed.
    pub fn transcript(&self) -> Vec<(SimTime, bool, String)> {
        let mut all = transcript(self.timeline(), self.branch().accounts(), &self.branch().typed);
        if let Some(Printed { at, command, lines }) = &self.replies.printed {
            all.push((*at, true, command.clone()));
            all.extend(lines.iter().map(|line| (*at, false, line.clone())));
        }
        all
    }

    /// Scrolls to the first line of a long reply, once it has arrived.
    pub(super) fn scroll_to_reply(&mut self) {
        self.unfold_long_reply();
        if self.replies.starts_at_top && !is_pending(self.branch().watched_run()) {
            self.replies.starts_at_top = false;
            if self.replies.is_reading {
                self.replies.scroll = stage::overflow(self);
            }
        }
    }

    /// Makes room for the reply to the latest line, if it is long, has come at once, and tells
    /// more than the stage does. In a lesson, the clock stands and every long reply gets room.
    fn unfold_long_reply(&mut self) {
        if !self.replies.is_awaited {
            return;
        }
        let all = self.branch().typed.exchanges(self.branch().watched_run());
        let Some(latest) = all.into_iter().rfind(|it| it.by_user) else { return };
        let is_lesson = self.lesson.is_some();
        let is_quick = self.now().since(latest.at) <= QUICK_REPLY;
        if latest.status == CommandStatus::Pending && (is_quick || is_lesson) {
            return;
        }
        self.replies.is_awaited = false;
        let is_on_stage = match latest.status {
            CommandStatus::Pending => true,
            CommandStatus::Done => !is_lesson && changes_cluster(latest.command.split(' ')),
            CommandStatus::Failed | CommandStatus::Refused => false,
        };
        self.replies.is_reading |= latest.reply.len() > SHORT_REPLY_LINES && !is_on_stage;
    }
}
