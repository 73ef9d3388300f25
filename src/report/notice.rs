//! The one form of errors, warnings and notes.
//!
//! A message is a string, so that it passes through every `Result<_, String>`. Its first line says
//! what is wrong, and where. Indented lines below it, such as an excerpt of a file or a command,
//! are printed as they are. [`with_help`] adds what would be right. An empty line starts another
//! message.

use std::fmt::Display;

use super::{INDENT, Screen, Tone, counted, excerpt::MARGIN, wrap};
use crate::base::{Lang, tr};
use crate::files::printable;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Severity {
    Error,
    Warning,
    Note,
}

impl Severity {
    fn label(self) -> (String, Tone) {
        match self {
            Severity::Error => (tr!("error: ", "错误："), Tone::Bad),
            Severity::Warning => (tr!("warning: ", "警告："), Tone::Warning),
            Severity::Note => (tr!("note: ", "注意："), Tone::Strong),
        }
    }
}

fn help_label() -> String {
    format!("{INDENT}{}", tr!("help: ", "提示："))
}

/// Returns the message with a line that says what would be right.
pub(crate) fn with_help(message: impl Display, help: impl Display) -> String {
    format!("{message}\n{}{help}", help_label())
}

/// Splits a message of [`with_help`] into its two parts.
pub(crate) fn split_help(message: &str) -> (&str, Option<&str>) {
    match message.split_once(&format!("\n{}", help_label())) {
        Some((message, help)) => (message, Some(help)),
        None => (message, None),
    }
}

/// Passes on the message of another program, which is always in English. Chinese text quotes it.
pub(crate) fn reported_by(program: &str, message: &str) -> String {
    match Lang::current() {
        Lang::En => message.into(),
        Lang::Zh => format!("{program} 报错：`{}`", message.replace('`', "'")),
    }
}

/// Returns the first few messages, which fit one screen, and one more that counts the rest. The
/// reader has stopped looking for errors if there are `limit` of them.
pub(crate) fn first_few(all: impl ExactSizeIterator<Item = String>, limit: usize) -> Vec<String> {
    const SHOWN: usize = 4;
    let count = all.len();
    let mut messages: Vec<String> = all.take(SHOWN).collect();
    if count > SHOWN {
        let rest = counted(count - SHOWN, "more error", "个错误");
        messages.push(if count >= limit {
            tr!("at least {rest} not shown", "另有至少 {rest}未显示")
        } else {
            tr!("{rest} not shown", "另有 {rest}未显示")
        });
    }
    messages
}

/// Lays a message out. Each line ends with a newline.
pub(crate) fn notice(severity: Severity, message: &str, screen: Screen) -> String {
    let help = help_label();
    let mut lines = Vec::new();
    let mut is_first = true;
    for line in printable(message.trim_end()).lines() {
        if let Some(advice) = line.strip_prefix(&help) {
            lines.extend(labelled(&help, Tone::Accent, advice, screen));
        } else if is_first {
            let (label, tone) = severity.label();
            lines.extend(labelled(&label, tone, line, screen));
        } else if let Some(marks) = line.strip_prefix(MARGIN) {
            let is_carets = marks.trim_start().chars().all(|c| c == '^');
            let tone = if is_carets { Tone::Bad } else { Tone::Plain };
            lines.push(screen.paint(Tone::Dim, MARGIN) + &screen.paint(tone, marks));
        } else if line.is_empty() || line.starts_with(' ') {
            lines.push(line.to_string());
        } else {
            lines.extend(wrap::wrap_hanging(line, screen.width, INDENT, INDENT));
        }
        is_first = line.is_empty();
    }
    lines.join("\n") + "\n"
}

fn labelled(label: &str, tone: Tone, text: &str, screen: Screen) -> Vec<String> {
    let hanging = INDENT.repeat(if label.starts_with(INDENT) { 2 } else { 1 });
    let mut lines = wrap::wrap_hanging(text, screen.width, label, &hanging);
    if let Some(first) = lines.first_mut() {
        *first = first.replacen(label, &screen.paint(tone, label), 1);
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::Styles;

    #[test]
    fn an_error_has_a_label_an_excerpt_and_help() {
        let first = with_help("a.toml:1:1: unknown key `sed`\n  | sed = 1", "did you mean `seed`?");
        let screen = Screen { width: 30, styles: Styles::None };
        let text = notice(Severity::Error, &format!("{first}\n\nno nodes"), screen);
        let expected = [
            "error: a.toml:1:1: unknown key",
            "  `sed`",
            "  | sed = 1",
            "  help: did you mean `seed`?",
            "",
            "error: no nodes",
        ];
        assert_eq!(text.lines().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn labels_are_translated() {
        let text =
            Lang::Zh.scope(|| notice(Severity::Error, &with_help("甲", "乙"), Screen::PLAIN));
        assert_eq!(text, "错误：甲\n  提示：乙\n");
    }
}
