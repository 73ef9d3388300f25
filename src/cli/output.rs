//! Standard output and standard error for all commands. A failed write to standard output is an
//! error, unless the pipe was closed (`| head`). Control characters in user-supplied text are
//! escaped.

use std::borrow::Cow;
use std::io::{self, IsTerminal, StdoutLock, Write};
use std::sync::OnceLock;

use serde::Serialize;

use engine::base::{Error, error};
use learn::{Palette, enable_escapes};
use support::{
    DEFAULT_WIDTH, Detail, Report, Screen, Severity, Styles, acts, ascii, notice, printable,
};

/// Reports are not fitted to fewer columns than this.
const MIN_WIDTH: usize = 40;

/// The options that apply to the output of every command.
#[derive(Clone, Copy, Default)]
pub(super) struct Preferences {
    pub detail: Detail,
    pub palette: Option<Palette>,
}

static PREFERENCES: OnceLock<Preferences> = OnceLock::new();

/// Applies the options to all later output.
pub(super) fn set_preferences(preferences: Preferences) {
    PREFERENCES.get_or_init(|| preferences);
}

fn preferences() -> Preferences {
    PREFERENCES.get().copied().unwrap_or_default()
}

/// Returns an empty report with the detail that `-v` or `-q` asked for.
pub(super) fn report() -> Report {
    Report::new(detail())
}

pub(super) fn detail() -> Detail {
    preferences().detail
}

/// Prints a report to standard output.
///
/// # Errors
/// Same as [`print`].
pub(super) fn show(report: &Report) -> Result<(), Error> {
    show_rest(report, &Report::default())
}

/// Prints what has been added to a report since its beginning was `shown`.
///
/// # Errors
/// Same as [`print`].
pub(super) fn show_rest(report: &Report, shown: &Report) -> Result<(), Error> {
    let screen = screen(&io::stdout());
    let mut text = report.render(screen).split_off(shown.render(screen).len());
    if is_dumb_terminal() {
        text = ascii(&text);
    }
    // The report has escaped its text, and escaping it again would spoil its colours.
    EscapedStdout::new(|text| Cow::Borrowed(text)).print(|out| out.write_all(text.as_bytes()))
}

/// Prints an error to standard error. Commands return theirs to [`finish`](super::exit::finish).
pub(super) fn error(message: impl Into<Error>) {
    print_notice(Severity::Error, &message.into());
}

/// Prints a warning to standard error.
pub(super) fn warn(message: impl Into<Error>) {
    print_notice(Severity::Warning, &message.into());
}

/// Prints a note to standard error.
pub(super) fn note(message: impl Into<Error>) {
    print_notice(Severity::Note, &message.into());
}

fn print_notice(severity: Severity, message: &Error) {
    let text = notice(severity, message, screen(&io::stderr()));
    // There is nowhere left to report a failure.
    let _ = io::stderr().write_all(text.as_bytes());
}

fn is_dumb_terminal() -> bool {
    std::env::var_os("TERM").is_some_and(|term| term == "dumb")
}

/// Returns the width and styles of an output stream. `COLUMNS` overrides the width.
fn screen(stream: &impl IsTerminal) -> Screen {
    let var = |name: &str| std::env::var(name).ok().filter(|value| !value.is_empty());
    let mut width = var("COLUMNS").and_then(|columns| columns.parse().ok());
    if width.is_none() && stream.is_terminal() {
        width = crossterm::terminal::size().ok().map(|(columns, _)| usize::from(columns));
    }
    let width = width.filter(|width| *width > 0).unwrap_or(DEFAULT_WIDTH).max(MIN_WIDTH);
    let shows_styles = stream.is_terminal() && !is_dumb_terminal() && enable_escapes();
    if !shows_styles || var("NO_COLOR").is_some() {
        return Screen { width, styles: Styles::None };
    }
    let named = || Palette::of(&var("SLOTSCOPE_PALETTE")?);
    let styles = match preferences().palette.or_else(named).unwrap_or_default() {
        Palette::OkabeIto => Styles::Colours,
        Palette::Brightness => Styles::Brightness,
        Palette::Plain => Styles::None,
    };
    Screen { width, styles }
}

/// Prints text for programs, such as CSV or a scenario, to standard output.
///
/// # Errors
/// If the write fails, for example because the disk is full. A closed pipe is not an error.
pub(super) fn print(write: impl FnOnce(&mut EscapedStdout) -> io::Result<()>) -> Result<(), Error> {
    EscapedStdout::new(printable).print(write)
}

/// Prints a value as JSON.
///
/// # Errors
/// Same as [`print`].
pub(super) fn json(value: &impl Serialize) -> Result<(), Error> {
    stream_json(|out| {
        serde_json::to_writer_pretty(out as &mut dyn Write, value)?;
        writeln!(out)
    })
}

/// Like [`json`], with the fields of each object in alphabetical order.
pub(super) fn sorted_json(value: &impl Serialize) -> Result<(), Error> {
    json(&serde_json::to_value(value).map_err(|e| Error::new(e.to_string()))?)
}

/// Streams the JSON that `write` produces to standard output.
///
/// # Errors
/// Same as [`print`].
pub(super) fn stream_json(
    write: impl FnOnce(&mut EscapedStdout) -> io::Result<()>,
) -> Result<(), Error> {
    EscapedStdout::new(escape_json).print(write)
}

/// Line-buffered standard output that escapes control characters.
pub(super) struct EscapedStdout {
    stdout: StdoutLock<'static>,
    buffer: Vec<u8>,
    /// Complete lines are flushed once the buffer exceeds this many bytes.
    capacity: usize,
    escape: fn(&str) -> Cow<'_, str>,
    error: Option<io::Error>,
}

impl EscapedStdout {
    fn new(escape: fn(&str) -> Cow<'_, str>) -> EscapedStdout {
        let stdout = io::stdout().lock();
        // Flush every line if the output is a terminal.
        let capacity = if stdout.is_terminal() { 0 } else { 16 << 10 };
        EscapedStdout { stdout, buffer: Vec::new(), capacity, escape, error: None }
    }

    fn print(
        mut self,
        write: impl FnOnce(&mut EscapedStdout) -> io::Result<()>,
    ) -> Result<(), Error> {
        let written = write(&mut self).and_then(|()| self.flush());
        match self.error.take().map_or(written, Err) {
            Err(e) if e.kind() != io::ErrorKind::BrokenPipe => {
                Err(error!("standard output: {e}", "标准输出：{e}"))
            }
            _ => Ok(()),
        }
    }

    /// Writes the first `bytes` bytes of the buffer to standard output.
    fn write_buffered(&mut self, bytes: usize) -> io::Result<()> {
        if let Some(e) = &self.error {
            return Err(e.kind().into());
        }
        let rest = self.buffer.split_off(bytes);
        let lines = std::mem::replace(&mut self.buffer, rest);
        let (text, _) = encoding_rs::UTF_8.decode_without_bom_handling(&lines);
        let escaped = (self.escape)(&text);
        let written = self.stdout.write_all(escaped.as_bytes()).and_then(|()| self.stdout.flush());
        if let Err(error) = written {
            let kind = error.kind();
            self.error = Some(error);
            return Err(kind.into());
        }
        Ok(())
    }
}

impl Write for EscapedStdout {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.buffer.extend_from_slice(bytes);
        if self.buffer.len() > self.capacity
            && let Some(end) = bytes.iter().rposition(|&b| b == b'\n')
        {
            self.write_buffered(self.buffer.len() - bytes.len() + end + 1)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.write_buffered(self.buffer.len())
    }
}

/// Escapes the control characters that serde leaves unescaped, without changing the JSON values.
fn escape_json(json: &str) -> Cow<'_, str> {
    if !json.contains(acts) {
        return Cow::Borrowed(json);
    }
    let escape = |c: char| if acts(c) { format!("\\u{:04x}", u32::from(c)) } else { c.into() };
    json.chars().map(escape).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_control_characters_in_json_without_changing_its_values() {
        let value = serde_json::json!({ "a\u{9b}2J": "主节点\u{202e}\u{7f}\x1b[2J\n" });
        let written = serde_json::to_string_pretty(&value).expect("JSON");
        let shown = escape_json(&written);
        assert!(shown.contains("\\u009b2J") && shown.contains("主节点\\u202e\\u007f"), "{shown}");
        assert_eq!(serde_json::from_str::<serde_json::Value>(&shown).expect("JSON"), value);
    }
}
