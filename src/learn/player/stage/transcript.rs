//! The latest commands and their replies.

use std::sync::Arc;

use super::{Cue, ReplyLine, Scene, ShownExchange};
use crate::player::ink::Ink;
use crate::player::pending::changes_cluster;
use crate::player::text::padded;
use crate::player::transcript::{CommandExchange, CommandStatus};
use engine::base::Dur;
use scenario::{Pointer, steps};
use support::width;

/// The largest number of commands on the stage, and of lines from each reply.
const MAX_EXCHANGES: usize = 12;
const MAX_LINES: usize = 300;
/// How long the reply to a step of the scenario is news.
const FRESH_FOR: Dur = Dur::secs(2);
/// How long it takes to read a short reply, or the end of a report that the picture shows, too.
const REPLY_SHOWN: Dur = Dur::secs(8);
/// Commands that are closer together are shown together.
const TOGETHER_WITHIN: Dur = Dur::secs(1);
/// `redis-cli --cluster` begins the line of an error with this.
const REDIS_CLI_ERROR: &str = "[ERR]";
/// The beginnings of the commands whose replies alternate between names and values.
const WITH_FIELDS: [&str; 7] = [
    "SENTINEL MASTER",
    "SENTINEL REPLICAS",
    "SENTINEL SLAVES",
    "SENTINEL SENTINELS",
    "CONFIG GET",
    "HGETALL",
    "CLUSTER LINKS",
];

impl Scene<'_> {
    /// A command of the scenario gives way if the stage `has_figure`, unless the cue points at it.
    pub(super) fn transcript(&self, cue: &Cue, has_figure: bool) -> Vec<ShownExchange> {
        let all = self.telling_exchanges(cue, has_figure);
        let last_few = &all[all.len().saturating_sub(MAX_EXCHANGES)..];
        let mut shown = Vec::from_iter(last_few.iter().map(show_exchange));
        if let Some(latest) = shown.last_mut() {
            for pointer in &cue.pointers {
                if let Pointer::Reply(text) = pointer {
                    highlight(latest, text);
                }
            }
        }
        shown
    }

    /// Returns the latest command while it is news, and those that came just before it.
    fn telling_exchanges(&self, cue: &Cue, has_figure: bool) -> Vec<CommandExchange> {
        let mut all = self.typed.exchanges(self.watched_run());
        if cue.is_blind || cue.only_typed {
            all.retain(|exchange| exchange.by_user);
        }
        // A fault has neither a request nor a reply, and the picture shows it.
        let is_telling = |it: &CommandExchange| {
            cue.is_blind
                || !it.by_user
                || it.request.is_some()
                || !it.reply.is_empty()
                || !it.notes.is_empty()
        };
        let Some(latest) = all.last().filter(|it| cue.has_history || is_telling(it)) else {
            return Vec::new();
        };
        let is_pointed_at = cue.pointers.iter().any(|it| matches!(it, Pointer::Reply(_)));
        let is_fresh = latest.status == CommandStatus::Pending || latest.at >= self.ago(FRESH_FOR);
        let is_news = !has_figure && (is_fresh || cue.has_history);
        let is_awaited =
            latest.by_user && (cue.is_lesson || cue.has_history || !self.is_old(latest));
        if !is_pointed_at && !is_awaited && !is_news {
            return Vec::new();
        }
        let latest = latest.at;
        all.retain(|it| is_telling(it) && (cue.has_history || it.at + TOGETHER_WITHIN > latest));
        all
    }

    /// Whether a reply has been read, and the stage has something newer to show.
    fn is_old(&self, exchange: &CommandExchange) -> bool {
        if exchange.status == CommandStatus::Pending {
            return false;
        }
        let since = self.events_since(exchange.at);
        let mut later = since.iter().filter(|event| event.at > exchange.at + TOGETHER_WITHIN);
        let is_read = exchange.at < self.ago(REPLY_SHOWN);
        let is_on_stage = changes_cluster(exchange.command.split(' '));
        let is_short = exchange.reply.len() == 1;
        later.any(|event| event.fact.is_turning_point())
            || is_read && is_short && !self.situation().is_calm()
            || is_on_stage
                && exchange.status == CommandStatus::Done
                && self.has_tool_ended_long_ago(exchange)
    }

    fn has_tool_ended_long_ago(&self, exchange: &CommandExchange) -> bool {
        let mut exits = self.operations().since(exchange.at).iter().filter_map(|it| it.exit);
        exits.all(|exit| exit.at < self.ago(REPLY_SHOWN))
    }
}

fn show_exchange(exchange: &CommandExchange) -> ShownExchange {
    let is_on_stage =
        exchange.status != CommandStatus::Failed && changes_cluster(exchange.command.split(' '));
    ShownExchange {
        command: steps::with_names(&exchange.command),
        reply: reply_lines(exchange),
        is_asked_for: exchange.by_user && !is_on_stage,
        lit: false,
    }
}

/// Returns a reply that consists of fields, with each value beside its name.
fn as_fields(exchange: &CommandExchange) -> Option<Vec<Arc<str>>> {
    let request = exchange.request.as_ref()?.join(" ").to_uppercase();
    let has_fields = WITH_FIELDS.iter().any(|command| request.starts_with(command));
    if !has_fields || !exchange.by_user || exchange.reply.len() <= 2 {
        return None;
    }
    let (pairs, []) = exchange.reply.as_chunks::<2>() else { return None };
    let widest = pairs.iter().map(|[name, _]| width(name)).max()?;
    let mut lines = Vec::new();
    for [name, numbered_value] in pairs {
        let (_, value) = numbered_value.split_once(") ")?;
        lines.push(format!("{} {value}", padded(name, widest)).into());
    }
    Some(lines)
}

/// Returns the last lines of the output, and then the notes.
fn reply_lines(exchange: &CommandExchange) -> Vec<ReplyLine> {
    let has_failed = matches!(exchange.status, CommandStatus::Failed | CommandStatus::Refused);
    let is_bare_error = has_failed && exchange.reply.len() == 1;
    let line = |text: &str, ink| ReplyLine { text: text.into(), ink, lit: false };
    let fields = as_fields(exchange);
    let reply = fields.as_ref().unwrap_or(&exchange.reply);
    let first = reply.len().saturating_sub(MAX_LINES);
    let mut lines = Vec::new();
    // The progress of redis-cli is a row of these signs, one for each slot.
    for text in reply[first..].iter().filter(|text| !text.starts_with("####")) {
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
