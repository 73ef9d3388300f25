//! Errors in a scenario and its files, with positions and suggestions.

use std::fmt::{self, Write as _};
use std::{borrow::Cow, ops::Range, sync::Arc};

use annotate_snippets::{AnnotationKind, Level, Renderer, Snippet, renderer::DecorStyle};

use crate::files::{acts, printable};

/// Maximum number of errors to report.
pub const MAX_PROBLEMS: usize = 50;
/// Maximum number of characters shown per source line. Longer lines are trimmed to the part around
/// the error.
const SCREEN: usize = 120;

/// An error in a scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Index of the file in [`Diagnostics::sources`].
    pub source: usize,
    /// Byte range in the file, or `0..0` if the error applies to the whole file.
    pub span: Range<usize>,
    pub message: String,
    /// A suggestion for fixing the error.
    pub help: Option<String>,
}

/// All errors in a scenario, in source order. Never empty.
///
/// `Display` prints plain text with a caret under each error. [`Diagnostics::fancy`] is for
/// terminals.
#[derive(Clone, Debug)]
pub struct Diagnostics {
    /// The name and contents of the scenario file and of each file it refers to.
    pub sources: Vec<(String, Arc<str>)>,
    pub problems: Vec<Problem>,
}

impl std::error::Error for Diagnostics {}

impl Diagnostics {
    /// Creates an error that applies to a whole file.
    pub(super) fn whole_file(
        name: &str,
        message: impl Into<String>,
        help: Option<&str>,
    ) -> Diagnostics {
        let problem =
            Problem { source: 0, span: 0..0, message: message.into(), help: help.map(Into::into) };
        Diagnostics { sources: vec![(name.into(), "".into())], problems: vec![problem] }
    }

    /// Formats the errors for a terminal, with marked source lines and optional colour. `width` is
    /// in columns.
    pub fn fancy(&self, colour: bool, width: usize) -> String {
        let renderer = if colour { Renderer::styled() } else { Renderer::plain() };
        let renderer = renderer.decor_style(DecorStyle::Unicode).term_width(width.max(40));
        let mut out = String::new();
        for p in &self.problems {
            let (name, text) = &self.sources[p.source];
            // If there is no source text or the line is very long, fall back to the plain format,
            // which truncates long lines.
            if text.is_empty() || Place::of(text, &p.span).too_wide {
                let _ = writeln!(out, "{}\n", Plain(self, p));
                continue;
            }
            let (text, message) = (calm(text), printable(&p.message));
            let (path, help) = (printable(name), p.help.as_deref().map(printable));
            let end = p.span.end.max(p.span.start + 1).min(text.len());
            let place = AnnotationKind::Primary.span(p.span.start.min(end)..end);
            let mistake = Level::ERROR
                .primary_title(message)
                .element(Snippet::source(text).path(path).annotation(place))
                .elements(help.map(|help| Level::HELP.message(help)));
            let _ = writeln!(out, "{}\n", renderer.render(&[mistake]));
        }
        out.push_str(&self.count());
        out
    }

    fn count(&self) -> String {
        match self.problems.len() {
            1 => "1 mistake".into(),
            n if n >= MAX_PROBLEMS => format!("{n} mistakes, there may be more"),
            n => format!("{n} mistakes"),
        }
    }
}

impl fmt::Display for Diagnostics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for p in &self.problems {
            writeln!(f, "{}", Plain(self, p))?;
        }
        f.write_str(&self.count())
    }
}

/// The position of a span, with the line shortened to fit on a screen.
struct Place {
    /// 1-based line number.
    line: usize,
    column: usize,
    text: String,
    caret: (usize, usize),
    too_wide: bool,
}

impl Place {
    fn of(text: &str, span: &Range<usize>) -> Place {
        let start = text.floor_char_boundary(span.start);
        let from = text[..start].rfind('\n').map_or(0, |i| i + 1);
        let to = text[start..].find('\n').map_or(text.len(), |i| start + i);
        let end = text.floor_char_boundary(span.end).clamp(start, to);
        let column = text[from..start].chars().count();
        let skip = column.saturating_sub(SCREEN / 2);
        let tidy = |c: char| if c == '\t' || acts(c) { ' ' } else { c };
        let line: String = text[from..to].chars().skip(skip).take(SCREEN).map(tidy).collect();
        let width = text[start..end].chars().count().clamp(1, SCREEN - (column - skip));
        Place {
            line: 1 + text[..from].matches('\n').count(),
            column: column + 1,
            text: line.trim_end().to_string(),
            caret: (column - skip, width),
            too_wide: to - from > 4 * SCREEN,
        }
    }
}

/// Replaces control characters with spaces, so that the terminal does not interpret them. Byte
/// offsets are preserved.
fn calm(text: &str) -> Cow<'_, str> {
    if !text.contains(acts) {
        return Cow::Borrowed(text);
    }
    let mut out = String::with_capacity(text.len());
    for (i, c) in text.char_indices() {
        match c {
            '\r' if text[i + 1..].starts_with('\n') => out.push(c),
            c if acts(c) => out.extend(std::iter::repeat_n(' ', c.len_utf8())),
            c => out.push(c),
        }
    }
    Cow::Owned(out)
}

/// Returns the 1-based line number of byte offset `at`.
pub(super) fn line_of(text: &str, at: usize) -> u32 {
    1 + text.as_bytes()[..at.min(text.len())].iter().filter(|&&b| b == b'\n').count() as u32
}

struct Plain<'a>(&'a Diagnostics, &'a Problem);

impl fmt::Display for Plain<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Plain(all, p) = self;
        let (name, text) = &all.sources[p.source];
        let (name, message) = (printable(name), printable(&p.message));
        if text.is_empty() {
            write!(f, "{name}: {message}")?;
        } else {
            let place = Place::of(text, &p.span);
            writeln!(f, "{name}:{}:{}: {message}", place.line, place.column)?;
            writeln!(f, "  | {}", place.text)?;
            write!(f, "  | {}{}", " ".repeat(place.caret.0), "^".repeat(place.caret.1))?;
        }
        p.help.iter().try_for_each(|help| write!(f, "\n  = help: {}", printable(help)))
    }
}
