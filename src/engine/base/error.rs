//! The error of everything that can fail for a reason that people must read.
//!
//! An error holds its sentences in both languages, so it can be made anywhere, and the language is
//! chosen when it is printed.

use std::fmt::{self, Display};
use std::{io, sync::Arc};

use super::{Bilingual, text};

/// Like `tr!`, but makes an [`Error`] in the user's input.
#[macro_export]
macro_rules! error {
    ($($argument:tt)*) => {
        $crate::base::Error::new($crate::base::text!($($argument)*))
    };
}
pub use error;

/// What has to change for the command to succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ErrorKind {
    /// An option, or the contents of a file.
    Input,
    /// Something on this machine, such as a missing file or a port in use.
    System(io::ErrorKind),
}

/// One or more mistakes. `Display` writes them in the current language, with an empty line between
/// them.
#[derive(Clone, Debug)]
pub struct Error {
    /// Never empty.
    messages: Vec<Message>,
    source: Option<Arc<io::Error>>,
}

/// Where a mistake is, what is wrong, and what would be right.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// From the outside in, such as a file and an option in it.
    places: Vec<Bilingual>,
    /// Indented lines after the first, such as an excerpt or a command, are printed as they are.
    problem: Bilingual,
    help: Vec<Bilingual>,
    /// Whether it follows the previous message directly, without an empty line or a label.
    is_continuation: bool,
}

impl Error {
    pub fn new(problem: impl Into<Bilingual>) -> Error {
        let problem = problem.into();
        let message =
            Message { places: Vec::new(), problem, help: Vec::new(), is_continuation: false };
        Error { messages: vec![message], source: None }
    }

    /// Puts a file, a line or an option in front of the first message.
    pub fn at(mut self, place: impl Display) -> Error {
        self.messages[0].places.insert(0, Bilingual::new(|| place.to_string()));
        self
    }

    /// Says what would be right after the last message.
    pub fn with_help(mut self, help: impl Into<Bilingual>) -> Error {
        let last = self.messages.len() - 1;
        self.messages[last].help.push(help.into());
        self
    }

    pub fn with_optional_help(self, help: Option<impl Into<Bilingual>>) -> Error {
        match help {
            Some(help) => self.with_help(help),
            None => self,
        }
    }

    /// Records the failure of the operating system that the message describes.
    pub fn caused_by(mut self, source: io::Error) -> Error {
        self.source = Some(Arc::new(source));
        self
    }

    /// Replaces the first message, with its place, by a sentence that contains it. Its help stays.
    pub fn within(mut self, sentence: impl FnOnce(Bilingual) -> Bilingual) -> Error {
        let first = &mut self.messages[0];
        first.problem = sentence(first.statement());
        first.places.clear();
        self
    }

    /// Adds the messages of another error.
    pub fn and(mut self, other: Error) -> Error {
        self.messages.extend(other.messages);
        self
    }

    /// Fails with all of the errors, if there are any.
    pub fn check_all(errors: impl IntoIterator<Item = Error>) -> Result<(), Error> {
        errors.into_iter().reduce(Error::and).map_or(Ok(()), Err)
    }

    /// Like [`Error::and`], but the other error continues on the next line.
    pub fn and_below(self, mut other: Error) -> Error {
        other.messages[0].is_continuation = true;
        self.and(other)
    }

    /// Joins errors with [`Error::and_below`].
    pub fn listed(errors: Vec<Error>) -> Error {
        errors.into_iter().reduce(Error::and_below).unwrap_or_else(|| Error::new(""))
    }

    pub fn kind(&self) -> ErrorKind {
        match &self.source {
            Some(source) => ErrorKind::System(source.kind()),
            None => ErrorKind::Input,
        }
    }

    pub fn messages(&self) -> &[Message] {
        &self.messages
    }

    /// Returns the first message with its place, but without help.
    pub fn statement(&self) -> Bilingual {
        self.messages[0].statement()
    }

    /// Returns the first help of the first message.
    pub fn help(&self) -> Option<&Bilingual> {
        self.messages[0].help.first()
    }
}

impl Message {
    /// Returns the place and the problem.
    pub fn statement(&self) -> Bilingual {
        Bilingual::new(|| {
            let places: String = self.places.iter().map(|place| format!("{place}: ")).collect();
            format!("{places}{}", self.problem)
        })
    }

    pub fn help(&self) -> &[Bilingual] {
        &self.help
    }

    pub fn is_continuation(&self) -> bool {
        self.is_continuation
    }

    /// Returns the start of the line with the help.
    pub fn help_label() -> Bilingual {
        text!("  help: ", "  提示：")
    }
}

impl Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, message) in self.messages.iter().enumerate() {
            if index > 0 {
                f.write_str(if message.is_continuation { "\n" } else { "\n\n" })?;
            }
            write!(f, "{}", message.statement())?;
            for help in message.help() {
                write!(f, "\n{}{help}", Message::help_label())?;
            }
        }
        Ok(())
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        Some(self.source.as_deref()?)
    }
}

impl PartialEq for Error {
    fn eq(&self, other: &Error) -> bool {
        self.kind() == other.kind() && self.messages == other.messages
    }
}

impl Eq for Error {}

/// For a text in one language only, such as an error of Redis.
impl From<String> for Error {
    fn from(message: String) -> Error {
        Error::new(message)
    }
}

impl From<&String> for Error {
    fn from(message: &String) -> Error {
        Error::new(message.as_str())
    }
}

impl From<&str> for Error {
    fn from(message: &str) -> Error {
        Error::new(message)
    }
}

impl From<Bilingual> for Error {
    fn from(problem: Bilingual) -> Error {
        Error::new(problem)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Lang;

    #[test]
    fn the_language_is_chosen_when_an_error_is_printed() {
        let error = error!("{} is empty", "{} 是空的", "a").with_help(text!("fill it", "请填写"));
        let error = error.at(text!("line 2", "第 2 行")).at("a.toml");
        assert_eq!(error.to_string(), "a.toml: line 2: a is empty\n  help: fill it");
        assert_eq!(
            Lang::Zh.scope(|| error.to_string()),
            "a.toml: 第 2 行: a 是空的\n  提示：请填写"
        );
    }

    #[test]
    fn an_error_below_another_has_no_empty_line() {
        let error = Error::new("a").with_help("b").and_below(Error::new("c")).and(Error::new("d"));
        assert_eq!(error.to_string(), "a\n  help: b\nc\n\nd");
    }

    #[test]
    fn an_error_within_a_sentence_keeps_its_help_and_kind() {
        let missing = io::Error::from(io::ErrorKind::NotFound);
        let error = error!("no file", "没有文件").at("a").with_help("b").caused_by(missing);
        let error = error.within(|why| text!("cannot start: {why}", "无法启动：{why}"));
        assert_eq!(error.to_string(), "cannot start: a: no file\n  help: b");
        assert_eq!(error.kind(), ErrorKind::System(io::ErrorKind::NotFound));
    }
}
