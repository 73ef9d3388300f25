//! The latest commands and their replies.

use super::{Cue, Exchange, ReplyLine, Scene};
use crate::player::panels::Ink;
use crate::player::transcript::{self, Outcome, exchanges};
use crate::scenario::lesson::pointer::Pointer;

/// The largest number of commands on the stage, and of lines from each reply.
const MAX_EXCHANGES: usize = 12;
const MAX_LINES: usize = 300;

impl Scene<'_> {
    pub(super) fn transcript(&self, cue: &Cue) -> Vec<Exchange> {
        let mut all = exchanges(self.timeline, self.lang);
        all.retain(|exchange| exchange.by_user || !cue.blind);
        let first = all.len().saturating_sub(MAX_EXCHANGES);
        let mut shown: Vec<Exchange> = all[first..].iter().map(exchange).collect();
        if let Some(latest) = shown.last_mut() {
            for pointer in &cue.pointers {
                if let Pointer::Reply(text) = pointer {
                    light(latest, text);
                }
            }
        }
        shown
    }
}

fn exchange(exchange: &transcript::Exchange) -> Exchange {
    let has_failed = matches!(exchange.outcome, Outcome::Failed | Outcome::Refused);
    let line = |text: &str, ink| ReplyLine { text: text.into(), ink, lit: false };
    let first = exchange.reply.len().saturating_sub(MAX_LINES);
    let mut reply = Vec::new();
    for text in &exchange.reply[first..] {
        let is_error = has_failed && exchange.reply.len() == 1 || text.starts_with("[ERR]");
        reply.push(line(text, if is_error { Ink::Warn } else { Ink::Text }));
    }
    reply.extend(exchange.notes.iter().map(|note| line(note, Ink::Faint)));
    Exchange { command: exchange.command.clone(), reply, lit: false }
}

/// Highlights the lines that contain `text`, and their command.
fn light(exchange: &mut Exchange, text: &str) {
    exchange.lit |= text.is_empty();
    for line in exchange.reply.iter_mut().filter(|line| line.text.contains(text)) {
        line.lit = true;
        exchange.lit = true;
    }
}
