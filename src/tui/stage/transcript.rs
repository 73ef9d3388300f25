//! Turns the transcript into lines. A line is wrapped or left out, but never cut off.

use super::{Line, columns};
use crate::base::{Lang, localized};
use crate::player::stage::{Exchange, ReplyLine, Span};
use crate::tui::{lesson::wrap::fold, theme::Ink};

/// The room for the transcript. If it is tight, a short reply stands beside its command.
pub(super) struct View {
    pub width: u16,
    pub rows: usize,
    pub is_tight: bool,
    pub can_scroll: bool,
    pub lang: Lang,
}

/// Returns the rows that the part which the lesson points at needs.
pub(super) fn least_rows(exchanges: &[Exchange], width: u16, is_tight: bool) -> usize {
    let Some(lit) = exchanges.last().filter(|exchange| exchange.lit) else { return 0 };
    let view = View { width, rows: 0, is_tight, can_scroll: false, lang: Lang::En };
    view.whole(lit).len().min(view.lit_part(lit).len())
}

/// Returns the rows that the latest command needs with its whole reply.
pub(super) fn latest_rows(exchanges: &[Exchange], width: u16, is_tight: bool) -> usize {
    let view = View { width, rows: 0, is_tight, can_scroll: false, lang: Lang::En };
    exchanges.last().map_or(0, |exchange| view.whole(exchange).len())
}

impl View {
    /// Returns the latest exchanges that fit, or the lines that are `scroll` rows further back.
    pub fn lines(&self, exchanges: &[Exchange], scroll: usize) -> Vec<Line> {
        let Some((latest, earlier)) = exchanges.split_last() else { return Vec::new() };
        if scroll > 0 {
            let all: Vec<Line> = exchanges.iter().flat_map(|e| self.whole(e)).collect();
            let first = all.len().saturating_sub(self.rows + scroll);
            return all.into_iter().skip(first).take(self.rows).collect();
        }
        let mut lines = self.whole(latest);
        if lines.len() > self.rows {
            if latest.lit {
                return self.lit_part(latest);
            }
            return if latest.is_fresh { self.ending(latest) } else { Vec::new() };
        }
        for exchange in earlier.iter().rev() {
            let before = self.whole(exchange);
            if before.len() + lines.len() > self.rows {
                break;
            }
            lines.splice(0..0, before);
        }
        lines
    }

    fn folded(&self, text: &str, ink: Ink, lit: bool) -> Vec<Line> {
        let line = |part: String| Line { spans: vec![Span::new(part, ink)], lit };
        fold(text, usize::from(self.width)).into_iter().map(line).collect()
    }

    fn command(&self, exchange: &Exchange) -> Vec<Line> {
        self.folded(&exchange.command, Ink::Accent, exchange.lit)
    }

    fn reply(&self, line: &ReplyLine) -> Vec<Line> {
        self.folded(&line.text, line.ink, line.lit)
    }

    fn whole(&self, exchange: &Exchange) -> Vec<Line> {
        let mut lines = self.command(exchange);
        if let [reply] = &exchange.reply[..]
            && self.is_tight
            && columns(&exchange.command) + 3 + columns(&reply.text) <= self.width
        {
            lines[0].spans.push(Span::new(" → ", Ink::Faint));
            lines[0].spans.push(Span::new(&reply.text, reply.ink));
            return lines;
        }
        lines.extend(exchange.reply.iter().flat_map(|line| self.reply(line)));
        lines
    }

    /// Returns the command, and the lines of its reply that the lesson points at.
    fn lit_part(&self, exchange: &Exchange) -> Vec<Line> {
        let mut lines = self.command(exchange);
        lines.extend(
            exchange.reply.iter().filter(|line| line.lit).flat_map(|line| self.reply(line)),
        );
        if exchange.reply.iter().any(|line| !line.lit) {
            lines.push(Line { spans: vec![Span::new("…", Ink::Faint)], lit: false });
        }
        lines
    }

    /// Returns the command, and as many of the last lines of its reply as fit.
    fn ending(&self, exchange: &Exchange) -> Vec<Line> {
        let mut lines = self.command(exchange);
        let Some(room) = self.rows.checked_sub(lines.len() + 1) else { return Vec::new() };
        let more = localized("… (pgup shows more)", "……（pgup 查看更多）").get(self.lang);
        let more = if self.can_scroll { more } else { "…" };
        lines.push(Line { spans: vec![Span::new(more, Ink::Faint)], lit: false });
        let first = lines.len();
        for line in exchange.reply.iter().rev().filter(|line| !line.text.trim().is_empty()) {
            let line = self.reply(line);
            if lines.len() - first + line.len() > room {
                break;
            }
            lines.splice(first..first, line);
        }
        lines
    }
}
