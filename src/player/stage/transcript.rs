//! The latest commands and their replies.

use super::{Cue, ReplyLine, Scene, ShownExchange};
use crate::base::{Dur, SimTime};
use crate::player::transcript::{CommandExchange, CommandStatus, exchanges};
use crate::player::{panels::Ink, steps};
use crate::scenario::lesson::pointer::Pointer;

/// The largest number of commands on the stage, and of lines from each reply.
const MAX_EXCHANGES: usize = 12;
const MAX_LINES: usize = 300;
/// How long the reply to a step of the scenario is news.
const FRESH_FOR: Dur = Dur::secs(2);
/// `redis-cli --cluster` begins the line of an error with this.
const REDIS_CLI_ERROR: &str = "[ERR]";

impl Scene<'_> {
    pub(super) fn transcript(&self, cue: &Cue) -> Vec<ShownExchange> {
        let all = self.telling_exchanges(cue);
        let last_few = &all[all.len().saturating_sub(MAX_EXCHANGES)..];
        let mut shown = Vec::from_iter(last_few.iter().map(|it| self.show_exchange(it)));
        if let Some(latest) = shown.last_mut() {
            for pointer in &cue.pointers {
                if let Pointer::Reply(text) = pointer {
                    highlight(latest, text);
                }
            }
        }
        shown
    }

    /// Returns the commands whose outcome the picture does not show by itself.
    fn telling_exchanges(&self, cue: &Cue) -> Vec<CommandExchange> {
        let mut all = exchanges(self.timeline, self.lang);
        if cue.is_blind || cue.only_typed {
            all.retain(|exchange| exchange.by_user);
        }
        let is_pointed_at = cue.pointers.iter().any(|it| matches!(it, Pointer::Reply(_)));
        let latest = all.last().map_or(SimTime::ZERO, |exchange| exchange.at);
        let news_from = if is_pointed_at { latest } else { self.ago(FRESH_FOR) };
        all.retain(|exchange| match &exchange.reply[..] {
            // A fault has neither a request nor a reply.
            [] => cue.is_blind || exchange.request.is_some() || !exchange.notes.is_empty(),
            [reply] if &**reply == "OK" => exchange.by_user || exchange.at >= news_from,
            _ => true,
        });
        all
    }

    fn show_exchange(&self, exchange: &CommandExchange) -> ShownExchange {
        let reply = reply_lines(exchange);
        let is_news = exchange.by_user
            || exchange.status == CommandStatus::Pending
            || exchange.at >= self.ago(FRESH_FOR);
        let is_fresh = is_news && !reply.is_empty();
        ShownExchange { command: steps::with_names(&exchange.command), reply, is_fresh, lit: false }
    }
}

/// Returns the last lines of the output, and then the notes.
fn reply_lines(exchange: &CommandExchange) -> Vec<ReplyLine> {
    let has_failed = matches!(exchange.status, CommandStatus::Failed | CommandStatus::Refused);
    let is_bare_error = has_failed && exchange.reply.len() == 1;
    let line = |text: &str, ink| ReplyLine { text: text.into(), ink, lit: false };
    let first = exchange.reply.len().saturating_sub(MAX_LINES);
    let mut lines = Vec::new();
    for text in &exchange.reply[first..] {
        let is_error = is_bare_error || text.starts_with(REDIS_CLI_ERROR);
        lines.push(line(text, if is_error { Ink::Warn } else { Ink::Text }));
    }
    lines.extend(exchange.notes.iter().map(|note| line(note, Ink::Faint)));
    lines
}

/// Highlights the lines that contain `text`, and their command. An empty text is in every line.
fn highlight(exchange: &mut ShownExchange, text: &str) {
    exchange.lit |= text.is_empty();
    for line in exchange.reply.iter_mut().filter(|line| line.text.contains(text)) {
        line.lit = true;
        exchange.lit = true;
    }
}
