//! Why a file cannot be used as a recording, and what would be right.

use std::{cell::Cell, fmt, io};

use serde::de;

use super::MAX_BYTES;
use engine::base::{Error, Localized, tr};
use support::shorten;

/// How much of a line is shown on each side of an error.
const CHARS_BEFORE: usize = 36;
const CHARS_AFTER: usize = 24;
const MAX_QUOTED_COLUMNS: usize = 200;
const MIB: u64 = 1024 * 1024;

/// Why a file can't be used as a recording.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct RecordingError {
    pub file: String,
    /// Line and byte column, both starting at 1.
    pub at: Option<(usize, usize)>,
    pub what: String,
    /// How to fix the error.
    pub help: String,
    /// The text around the error.
    pub near: Option<String>,
}

impl fmt::Display for RecordingError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}; {}{}", self.problem(), self.help, self.surroundings())
    }
}

impl RecordingError {
    /// Returns the error in the form that the program prints.
    pub fn message(&self) -> Error {
        Error::new(self.problem() + &self.surroundings()).with_help(self.help.as_str())
    }

    fn problem(&self) -> String {
        match self.at {
            Some((line, column)) => format!("{}:{line}:{column}: {}", self.file, self.what),
            None => format!("{}: {}", self.file, self.what),
        }
    }

    fn surroundings(&self) -> String {
        let Some(near) = &self.near else { return String::new() };
        tr!(" (near `{near}`)", "（在 `{near}` 附近）")
    }

    pub(super) fn json(file: &str, text: &str, e: &serde_json::Error) -> RecordingError {
        let line = e.line();
        let column = e.column();
        let line_text = text.lines().nth(line.saturating_sub(1)).unwrap_or_default();
        // The column points to the last byte that serde_json read.
        let (before, after) =
            line_text.split_at_checked(column.saturating_sub(1)).unwrap_or((line_text, ""));
        RecordingError {
            file: file.to_owned(),
            at: Some((line, column)),
            what: json_problem(e),
            help: json_help(e, line_text, before.len()),
            near: excerpt(before, after),
        }
    }
}

/// Returns the parser's message without its position. The parser has no accessor for that.
fn json_problem(e: &serde_json::Error) -> String {
    let message = e.to_string();
    let problem = message.rsplit_once(" at line ").map_or(message.as_str(), |(start, _)| start);
    escape(&problem.replace("expected f64", "expected a number"))
}

/// Returns the printable text on both sides of an error, if there is any.
fn excerpt(before: &str, after: &str) -> Option<String> {
    let skipped = before.chars().count().saturating_sub(CHARS_BEFORE);
    let around = before.chars().skip(skipped).chain(after.chars().take(CHARS_AFTER));
    let printable: String = around.filter(|c| !c.is_control()).collect();
    (!printable.is_empty()).then_some(printable)
}

/// Returns the help for an error at this byte `offset` of a line.
fn json_help(e: &serde_json::Error, line: &str, offset: usize) -> String {
    let is_near = |word: &str| {
        line.get(offset.saturating_sub(word.len())..).is_some_and(|rest| rest.contains(word))
    };
    if let Some(help) = REJECTION_HELP.take() {
        help.to_string()
    } else if ["NaN", "Infinity", "-Infinity"].into_iter().any(is_near) {
        tr!(
            "JSON has no NaN or Infinity; use null for metrics that did not happen",
            "JSON 没有 NaN 和 Infinity；没有发生的指标请写 null"
        )
    } else if e.is_data() {
        tr!("a recording has a different type there", "录制文件在这里应当是另一种类型")
    } else if e.is_eof() {
        tr!("the file is incomplete; was it still being written?", "文件不完整；是不是还没有写完？")
    } else {
        tr!("from here on, it isn't valid JSON", "从这里开始不是有效的 JSON")
    }
}

/// A problem that has no line and column.
pub(super) enum Unusable {
    Unreadable(io::Error),
    Directory,
    TooBig { bytes: u64 },
    Endless,
    NotText { offset: usize },
    Empty,
    List,
    NoTrialsField,
    NoScenarioField,
    NoTrials,
    AllFailed { total: usize, first_error: String },
}

impl Unusable {
    pub fn in_file(self, file: &str) -> RecordingError {
        RecordingError {
            file: file.to_owned(),
            at: None,
            what: self.problem(),
            help: self.help(),
            near: None,
        }
    }

    fn problem(&self) -> String {
        let too_big = |size: String| {
            tr!("is too big for a recording ({size})", "太大，不像是录制文件（{size}）")
        };
        match self {
            Unusable::Unreadable(e) => tr!("cannot be read: {e}", "无法读取：{e}"),
            Unusable::Directory => tr!("is a directory", "这是目录"),
            Unusable::TooBig { bytes } => too_big(format!("{} MiB", bytes / MIB)),
            Unusable::Endless => too_big(tr!("endless or growing", "没有尽头或仍在增长")),
            Unusable::NotText { offset } => {
                tr!("is not text: byte {} is not UTF-8", "不是文本：第 {} 字节不是 UTF-8", offset)
            }
            Unusable::Empty => tr!("is empty", "文件是空的"),
            Unusable::List => tr!("is a list, not a recording", "这是列表，不是录制文件"),
            Unusable::NoTrialsField => tr!(
                "is JSON, but not a recording: it has no `trials`",
                "这是 JSON，但不是录制文件：缺少 `trials`"
            ),
            Unusable::NoScenarioField => tr!(
                "is JSON, but not a recording: it has neither `scenario` nor `header`",
                "这是 JSON，但不是录制文件：既没有 `scenario` 也没有 `header`"
            ),
            Unusable::NoTrials => tr!("has no trials", "没有任何试验"),
            Unusable::AllFailed { total, first_error: why } => tr!(
                "has no finished trial; all {total} failed, the first one with: {why}",
                "没有完成的试验；{total} 次全部失败，第一次的原因是：{why}"
            ),
        }
    }

    fn help(&self) -> String {
        match self {
            Unusable::Unreadable(_) | Unusable::Directory => {
                tr!("expected the path of a recording", "应当是录制文件的路径")
            }
            Unusable::TooBig { .. } | Unusable::Endless => {
                let limit = MAX_BYTES / MIB;
                tr!("the limit is {limit} MiB", "上限为 {limit} MiB")
            }
            Unusable::NotText { .. } => {
                tr!("a recording is JSON in UTF-8", "录制文件是 UTF-8 编码的 JSON")
            }
            Unusable::Empty
            | Unusable::List
            | Unusable::NoTrialsField
            | Unusable::NoScenarioField => outline(),
            Unusable::NoTrials | Unusable::AllFailed { .. } => tr!(
                "a comparison needs at least one trial with metrics",
                "比较至少需要一次带有指标的试验"
            ),
        }
    }
}

fn outline() -> String {
    tr!(
        "a recording is an object with `scenario`, `parameters` and `trials` (cluster) or `header` \
         and `trials` (sentinel)",
        "录制文件是一个对象，包含 `scenario`、`parameters` 和 `trials`（集群），或者 `header` 和 \
         `trials`（哨兵）"
    )
}

thread_local! {
    /// The help for the error that [`reject`] has just made, until [`RecordingError::json`] takes
    /// it. An error of serde_json gains a line and a column, but has room for only one sentence.
    static REJECTION_HELP: Cell<Option<Localized>> = const { Cell::new(None) };
}

/// Makes an error that ends the parsing of a recording.
pub(super) fn reject<E: de::Error>(problem: &str, help: Localized) -> E {
    REJECTION_HELP.set(Some(help));
    E::custom(problem)
}

/// Makes text from a file safe to print, and truncates it to [`MAX_QUOTED_COLUMNS`].
pub(super) fn escape(text: &str) -> String {
    shorten(&text.replace(char::is_control, ""), MAX_QUOTED_COLUMNS)
}
