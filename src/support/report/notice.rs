//! The one form in which errors, warnings and notes are printed.

use super::{INDENT, Screen, Tone, wrap};
use crate::files::printable;
use engine::base::excerpt::MARGIN;
use engine::base::{Bilingual, Error, Message, tr};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Severity {
    Error,
    Warning,
    Note,
}

/// The word that begins a paragraph.
struct NoticeLabel {
    text: String,
    tone: Tone,
    /// The number of indents before the wrapped part of the first line.
    depth: usize,
}

impl NoticeLabel {
    fn of(severity: Severity) -> NoticeLabel {
        let (text, tone) = match severity {
            Severity::Error => (tr!("error: ", "错误："), Tone::Bad),
            Severity::Warning => (tr!("warning: ", "警告："), Tone::Warning),
            Severity::Note => (tr!("note: ", "注意："), Tone::Strong),
        };
        NoticeLabel { text, tone, depth: 1 }
    }

    fn help() -> NoticeLabel {
        NoticeLabel { text: Message::help_label().to_string(), tone: Tone::Accent, depth: 2 }
    }
}

/// Lays out the messages of an error in the current language. Each line ends with a newline.
pub fn notice(severity: Severity, error: &Error, screen: Screen) -> String {
    let mut lines = Vec::new();
    for message in error.messages() {
        if message.is_continuation() {
            lines.extend(body(&printable(&message.statement().to_string()), screen));
        } else {
            if !lines.is_empty() {
                lines.push(String::new());
            }
            lines.extend(paragraph(&NoticeLabel::of(severity), &message.statement(), screen));
        }
        for help in message.help() {
            lines.extend(paragraph(&NoticeLabel::help(), help, screen));
        }
    }
    lines.join("\n") + "\n"
}

fn paragraph(label: &NoticeLabel, text: &Bilingual, screen: Screen) -> Vec<String> {
    let text = printable(text.get().trim_end());
    let (first, rest) = text.split_once('\n').unwrap_or((&text, ""));
    let mut lines =
        wrap::wrap_hanging(first, screen.width, &label.text, &INDENT.repeat(label.depth));
    // Colour comes after wrapping, which measures the plain text.
    if let Some(line) = lines.first_mut()
        && let Some(words) = line.strip_prefix(&label.text)
    {
        *line = screen.paint(label.tone, &label.text) + words;
    }
    lines.extend(body(rest, screen));
    lines
}

/// Lays out lines without a label. Indented ones, such as an excerpt or a command, stay as they
/// are.
fn body(text: &str, screen: Screen) -> Vec<String> {
    let mut lines = Vec::new();
    for line in text.lines() {
        if let Some(painted) = paint_excerpt(line, screen) {
            lines.push(painted);
        } else if line.is_empty() || line.starts_with(' ') {
            lines.push(line.to_string());
        } else {
            lines.extend(wrap::wrap_hanging(line, screen.width, INDENT, INDENT));
        }
    }
    lines
}

/// Colours a line of an excerpt. Returns `None` for any other line.
fn paint_excerpt(line: &str, screen: Screen) -> Option<String> {
    let content = line.strip_prefix(MARGIN)?;
    let is_carets = content.trim_start().chars().all(|c| c == '^');
    let tone = if is_carets { Tone::Bad } else { Tone::Plain };
    Some(screen.paint(Tone::Dim, MARGIN) + &screen.paint(tone, content))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::Styles;
    use engine::base::Lang;

    #[test]
    fn an_error_has_a_label_an_excerpt_and_help() {
        let first = Error::new("unknown key `sed`\n  | sed = 1")
            .at("a.toml:1:1")
            .with_help("did you mean `seed`?");
        let screen = Screen { width: 30, styles: Styles::None };
        let text = notice(Severity::Error, &first.and(Error::new("no nodes")), screen);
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
        let text = Lang::Zh
            .scope(|| notice(Severity::Error, &Error::new("甲").with_help("乙"), Screen::PLAIN));
        assert_eq!(text, "错误：甲\n  提示：乙\n");
    }
}
