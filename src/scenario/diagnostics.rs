//! Errors in a scenario and its files, with positions and suggestions.

use std::{fmt, ops::Range, sync::Arc};

use engine::base::Error;
use support::{Screen, Severity, Styles, excerpt, first_few, notice, printable};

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
    /// Creates an error in the scenario file. The error's own help takes precedence.
    pub(super) fn new(
        span: Range<usize>,
        error: impl Into<Error>,
        help: Option<String>,
    ) -> Problem {
        let error = error.into();
        Problem {
            source: 0,
            span,
            message: error.statement().to_string(),
            help: error.help().map(ToString::to_string).or(help),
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
    pub(super) fn whole_file(
        name: &str,
        error: impl Into<Error>,
        help: Option<String>,
    ) -> Box<Diagnostics> {
        let problems = vec![Problem::new(0..0, error, help)];
        Box::new(Diagnostics { sources: vec![(name.into(), "".into())], problems })
    }

    /// Formats the errors as the program prints them, with labels and optional colour. `width` is
    /// in columns.
    pub fn fancy(&self, colour: bool, width: usize) -> String {
        let styles = if colour { Styles::Colours } else { Styles::None };
        let screen = Screen { width: width.max(40), styles };
        notice(Severity::Error, &self.error(), screen).trim_end().to_string()
    }

    /// Returns the first few problems as one error.
    pub(crate) fn error(&self) -> Error {
        let all = self.problems.iter().map(|problem| self.error_of(problem));
        let shown = first_few(all, MAX_PROBLEMS).into_iter().reduce(Error::and);
        shown.unwrap_or_else(|| Error::new(""))
    }

    fn error_of(&self, problem: &Problem) -> Error {
        let (name, text) = &self.sources[problem.source];
        let mut place = one_line(name);
        let mut message = one_line(&problem.message);
        if !text.is_empty() && problem.span != (0..0) {
            let start = text.floor_char_boundary(problem.span.start);
            let end = text.floor_char_boundary(problem.span.end).max(start);
            let line_start = text[..start].rfind('\n').map_or(0, |at| at + 1);
            let line = text[line_start..].split('\n').next().unwrap_or_default();
            let column = text[line_start..start].chars().count();
            let width = text[start..end].chars().count();
            place = format!("{place}:{}:{}", line_of(text, start), column + 1);
            message = format!("{message}\n{}", excerpt(line, column, width));
        }
        Error::new(message).at(place).with_optional_help(problem.help.as_deref().map(one_line))
    }
}

impl fmt::Display for Diagnostics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.error().fmt(f)
    }
}

impl From<Box<Diagnostics>> for Error {
    fn from(diagnostics: Box<Diagnostics>) -> Error {
        diagnostics.error()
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
