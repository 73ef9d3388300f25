//! Turns the transcript into lines. A line is wrapped or left out, but never cut off.

use super::{MarkedLine, columns};
use crate::player::stage::{ReplyLine, ShownExchange, Span};
use crate::tui::{lesson::wrap::fold, theme::Ink};
use engine::base::localized;

/// What stands between a command and a reply in the same row.
const ARROW: &str = " → ";

/// The room for the transcript.
pub(super) struct Viewport {
    pub format: ExchangeFormat,
    pub rows: usize,
    pub can_scroll: bool,
}

impl Viewport {
    /// Returns the latest exchanges that fit, or the lines that are `scroll` rows further back.
    pub fn lines(&self, exchanges: &[ShownExchange], scroll: usize) -> Vec<MarkedLine> {
        let Some((latest, earlier)) = exchanges.split_last() else { return Vec::new() };
        if scroll > 0 {
            return self.scrolled(exchanges, scroll);
        }
        let mut lines = self.format.whole(latest);
        if lines.len() > self.rows {
            if latest.lit {
                let rest = latest.reply.iter().any(|line| !line.lit).then(|| faint("…"));
                return self.format.lit_part(latest).into_iter().chain(rest).collect();
            }
            return self.shortened(latest);
        }
        for exchange in earlier.iter().rev() {
            let before = self.format.whole(exchange);
            if before.len() + lines.len() > self.rows {
                break;
            }
            lines.splice(0..0, before);
        }
        lines
    }

    fn scrolled(&self, exchanges: &[ShownExchange], scroll: usize) -> Vec<MarkedLine> {
        let all: Vec<MarkedLine> = exchanges.iter().flat_map(|e| self.format.whole(e)).collect();
        let first = all.len().saturating_sub(self.rows + scroll);
        let has_more = first + self.rows < all.len();
        let rows = self.rows.saturating_sub(usize::from(has_more));
        let more = localized("… (pgdn shows more)", "……（pgdn 查看更多）").get();
        let mut lines: Vec<MarkedLine> = all.into_iter().skip(first).take(rows).collect();
        if has_more {
            lines.push(faint(more));
        }
        lines
    }

    /// Returns the command, and as much of its reply as fits. That is the end, as in a terminal,
    /// unless it is a node's reply and the user cannot scroll.
    fn shortened(&self, exchange: &ShownExchange) -> Vec<MarkedLine> {
        let mut lines = self.format.command(exchange);
        let Some(room) = self.rows.checked_sub(lines.len() + 1) else { return Vec::new() };
        let filled = exchange.reply.iter().filter(|line| !line.text.trim().is_empty());
        let reply: Vec<MarkedLine> = filled.flat_map(|line| self.format.reply(line)).collect();
        let more = localized("… (pgup shows more)", "……（pgup 查看更多）").get();
        if self.can_scroll || exchange.command.contains("--cluster") {
            lines.push(faint(if self.can_scroll { more } else { "…" }));
            lines.extend_from_slice(&reply[reply.len().saturating_sub(room)..]);
        } else {
            lines.extend(reply.into_iter().take(room));
            lines.push(faint("…"));
        }
        lines
    }
}

/// How a command and its reply are broken into lines.
#[derive(Clone, Copy)]
pub(super) struct ExchangeFormat {
    pub width: u16,
}

impl ExchangeFormat {
    /// Returns the rows that the part which the lesson points at needs.
    pub fn min_rows(&self, exchanges: &[ShownExchange]) -> usize {
        let Some(lit) = exchanges.last().filter(|exchange| exchange.lit) else { return 0 };
        self.whole(lit).len().min(self.lit_part(lit).len())
    }

    /// Returns the rows that the latest command needs with its whole reply.
    pub fn latest_rows(&self, exchanges: &[ShownExchange]) -> usize {
        exchanges.last().map_or(0, |exchange| self.whole(exchange).len())
    }

    pub fn all_rows(&self, exchanges: &[ShownExchange]) -> usize {
        exchanges.iter().map(|exchange| self.whole(exchange).len()).sum()
    }

    fn folded(&self, text: &str, ink: Ink, lit: bool) -> Vec<MarkedLine> {
        let line = |part: String| MarkedLine { spans: vec![Span::new(part, ink)], lit };
        fold(text, usize::from(self.width)).into_iter().map(line).collect()
    }

    fn command(&self, exchange: &ShownExchange) -> Vec<MarkedLine> {
        self.folded(&exchange.command, Ink::Accent, exchange.lit)
    }

    fn reply(&self, line: &ReplyLine) -> Vec<MarkedLine> {
        self.folded(&line.text, line.ink, line.lit)
    }

    fn whole(&self, exchange: &ShownExchange) -> Vec<MarkedLine> {
        let mut lines = self.command(exchange);
        if let [reply] = &exchange.reply[..]
            && columns(&exchange.command) + columns(ARROW) + columns(&reply.text) <= self.width
        {
            lines[0].spans.push(Span::new(ARROW, Ink::Faint));
            lines[0].spans.push(Span::new(&reply.text, reply.ink));
            return lines;
        }
        lines.extend(exchange.reply.iter().flat_map(|line| self.reply(line)));
        lines
    }

    /// Returns the command, and the lines of its reply that the lesson points at.
    fn lit_part(&self, exchange: &ShownExchange) -> Vec<MarkedLine> {
        let mut lines = self.command(exchange);
        lines.extend(
            exchange.reply.iter().filter(|line| line.lit).flat_map(|line| self.reply(line)),
        );
        lines
    }
}

fn faint(text: &str) -> MarkedLine {
    MarkedLine { spans: vec![Span::new(text, Ink::Faint)], lit: false }
}
