//! Lays out TOML with comments, for people to read.

use std::fmt::Display;

use crate::write::{list, quoted};
use support::{DEFAULT_WIDTH, padded, printable, width, wrap};

/// The column of comments that follow a key.
const COMMENT_COLUMN: usize = 34;

#[derive(Default)]
pub(super) struct Toml {
    pub text: String,
}

impl Toml {
    pub fn table(&mut self, header: &str, comment: impl Into<Option<String>>) {
        self.text.push('\n');
        self.commented_line(header, comment.into());
    }

    pub fn key(&mut self, key: &str, value: impl Display, comment: impl Into<Option<String>>) {
        self.commented_line(&format!("{key} = {value}"), comment.into());
    }

    /// Writes a list of names, on several lines if it is long.
    pub fn names(&mut self, key: &str, names: &[String]) {
        let line = format!("{key} = {}", list(names));
        if width(&line) <= DEFAULT_WIDTH {
            self.line(&line);
            return;
        }
        self.line(&format!("{key} = ["));
        let mut row = String::new();
        for name in names {
            let entry = format!(" {},", quoted(name));
            if !row.is_empty() && width(&row) + width(&entry) > DEFAULT_WIDTH {
                self.line(&std::mem::take(&mut row));
            }
            if row.is_empty() {
                row.push_str("   ");
            }
            row += &entry;
        }
        self.line(&row);
        self.line("]");
    }

    pub fn line(&mut self, text: &str) {
        self.text += text;
        self.text.push('\n');
    }

    /// Writes a line with its comment, which goes above it if there is no room beside it.
    fn commented_line(&mut self, code: &str, comment: Option<String>) {
        let Some(comment) = comment else { return self.line(code) };
        let beside = format!("{} # {comment}", padded(code, COMMENT_COLUMN - 1));
        if width(&beside) <= DEFAULT_WIDTH {
            self.line(&printable(&beside).replace('\n', " "));
        } else {
            self.comment(&comment);
            self.line(code);
        }
    }

    pub fn comment(&mut self, comment: &str) {
        self.wrapped_comment("", comment);
    }

    /// Writes a comment of any length, with `bullet` before its first line.
    pub fn wrapped_comment(&mut self, bullet: &str, comment: &str) {
        let mut prefix = bullet.to_string();
        for line in wrap(&printable(comment), DEFAULT_WIDTH - "# ".len() - bullet.len()) {
            self.line(format!("# {prefix}{line}").trim_end());
            prefix = " ".repeat(bullet.len());
        }
    }
}
