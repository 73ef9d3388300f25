//! Errors in a scenario and its files, with positions and suggestions.

use std::{fmt, ops::Range, sync::Arc};

use crate::files::printable;
use crate::report::{Screen, Severity, Styles, excerpt, first_few, notice, split_help, with_help};

/// Maximum number of errors to collect.
pub const MAX_PROBLEMS: usize = 50;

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

impl Problem {
    /// Creates an error in the scenario file. Help that is part of the message takes precedence.
    pub(super) fn new(span: Range<usize>, message: &str, help: Option<String>) -> Problem {
        let (message, own_help) = split_help(message);
        Problem {
            source: 0,
            span,
            message: message.into(),
            help: own_help.map(Into::into).or(help),
        }
    }
}

/// All errors in a scenario, in source order. Never empty.
///
/// `Display` prints the first few, each with its line and a caret, and counts the rest.
/// [`Diagnostics::fancy`] is for terminals.
#[derive(Clone, Debug)]
pub struct Diagnostics {
    /// The name and contents of the scenario file and of each file it refers to.
    pub sources: Vec<(String, Arc<str>)>,
    pub problems: Vec<Problem>,
}

impl std::error::Error for Diagnostics {}

impl Diagnostics {
    /// Creates an error that applies to a whole file.
    pub(super) fn whole_file(name: &str, message: &str, help: Option<String>) -> Box<Diagnostics> {
        let problems = vec![Problem::new(0..0, message, help)];
        Box::new(Diagnostics { sources: vec![(name.into(), "".into())], problems })
    }

    /// Formats the errors as the program prints them, with labels and optional colour. `width` is
    /// in columns.
    pub fn fancy(&self, colour: bool, width: usize) -> String {
        let styles = if colour { Styles::Colours } else { Styles::None };
        let screen = Screen { width: width.max(40), styles };
        notice(Severity::Error, &self.to_string(), screen).trim_end().to_string()
    }

    fn message(&self, problem: &Problem) -> String {
        let (name, text) = &self.sources[problem.source];
        let name = one_line(name);
        let what = one_line(&problem.message);
        let mut message = format!("{name}: {what}");
        if !text.is_empty() && problem.span != (0..0) {
            let start = text.floor_char_boundary(problem.span.start);
            let from = text[..start].rfind('\n').map_or(0, |end| end + 1);
            let line = text[from..].split('\n').next().unwrap_or_default();
            let column = text[from..start].chars().count();
            let length = text[start..text.floor_char_boundary(problem.span.end).max(start)].chars();
            let marked = excerpt(line, column, length.count());
            message = format!("{name}:{}:{}: {what}\n{marked}", line_of(text, start), column + 1);
        }
        match &problem.help {
            Some(help) => with_help(message, one_line(help)),
            None => message,
        }
    }
}

impl fmt::Display for Diagnostics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let messages = self.problems.iter().map(|problem| self.message(problem));
        f.write_str(&first_few(messages, MAX_PROBLEMS).join("\n\n"))
    }
}

/// Escapes a text that quotes the user's, so that it cannot begin another message.
fn one_line(text: &str) -> String {
    printable(text).replace('\n', "\\n")
}

/// Returns the 1-based line number of byte offset `at`.
pub(super) fn line_of(text: &str, at: usize) -> u32 {
    1 + text.as_bytes()[..at.min(text.len())].iter().filter(|&&b| b == b'\n').count() as u32
}
