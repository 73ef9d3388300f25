//! The latest commands and their replies.

use super::{Cue, ReplyLine, Scene, ShownExchange};
use crate::base::{Dur, SimTime};
use crate::player::transcript::{self, CommandStatus, exchanges};
use crate::player::{panels::Ink, steps};
use crate::scenario::lesson::pointer::Pointer;

/// The largest number of commands on the stage, and of lines from each reply.
const MAX_EXCHANGES: usize = 12;
const MAX_LINES: usize = 300;
/// How long the reply to a step of the scenario is news.
const FRESH_FOR: Dur = Dur::secs(2);

impl Scene<'_> {
    pub(super) fn transcript(&self, cue: &Cue) -> Vec<ShownExchange> {
        let mut all = exchanges(self.timeline, self.lang);
        all.retain(|exchange| exchange.by_user || !(cue.is_blind || cue.only_typed));
        // The picture shows what a fault has done, and the scenario's earlier commands, too.
        let is_pointed_at = cue.pointers.iter().any(|it| matches!(it, Pointer::Reply(_)));
        let latest = all.last().map_or(SimTime::ZERO, |exchange| exchange.at);
        let news_from = if is_pointed_at { latest } else { self.ago(FRESH_FOR) };
        all.retain(|exchange| match &exchange.reply[..] {
            [] => cue.is_blind || exchange.request.is_some() || !exchange.notes.is_empty(),
            [reply] if &**reply == "OK" => exchange.by_user || exchange.at >= news_from,
            _ => true,
        });
        let first = all.len().saturating_sub(MAX_EXCHANGES);
        let mut shown: Vec<ShownExchange> =
            all[first..].iter().map(|e| exchange(e, self.ago(FRESH_FOR))).collect();
        if let Some(latest) = shown.last_mut() {
            for pointer in &cue.pointers {
                if let Pointer::Reply(text) = pointer {
                    highlight(latest, text);
                }
            }
        }
        shown
    }
}

fn exchange(exchange: &transcript::CommandExchange, fresh_from: SimTime) -> ShownExchange {
    let has_failed = matches!(exchange.status, CommandStatus::Failed | CommandStatus::Refused);
    let line = |text: &str, ink| ReplyLine { text: text.into(), ink, lit: false };
    let first = exchange.reply.len().saturating_sub(MAX_LINES);
    let mut reply = Vec::new();
    for text in &exchange.reply[first..] {
        let is_error = has_failed && exchange.reply.len() == 1 || text.starts_with("[ERR]");
        reply.push(line(text, if is_error { Ink::Warn } else { Ink::Text }));
    }
    reply.extend(exchange.notes.iter().map(|note| line(note, Ink::Faint)));
    let is_news =
        exchange.by_user || exchange.status == CommandStatus::Pending || exchange.at >= fresh_from;
    let is_fresh = is_news && !reply.is_empty();
    ShownExchange { command: steps::with_names(&exchange.command), reply, is_fresh, lit: false }
}

/// Highlights the lines that contain `text`, and their command.
fn highlight(exchange: &mut ShownExchange, text: &str) {
    exchange.lit |= text.is_empty();
    for line in exchange.reply.iter_mut().filter(|line| line.text.contains(text)) {
        line.lit = true;
        exchange.lit = true;
    }
}
