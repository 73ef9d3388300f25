//! Errors for text that is not valid TOML: a file of another kind, or a slip in a scenario.

use super::diagnostics::{MAX_PROBLEMS, Problem, line_of};
use engine::base::tr;
use support::paste::{Kind, kind};
use support::{Order as _, reported_by, shell_quote};

/// A kind of file that people mistake for a scenario.
enum ForeignFile {
    Binary,
    Compose,
    Json,
    Yaml,
    Redis(Kind),
}

impl ForeignFile {
    fn of(text: &str) -> Option<ForeignFile> {
        if text.contains('\0') {
            return Some(ForeignFile::Binary);
        }
        if text.lines().any(is_toml) {
            return None;
        }
        let json = serde_json::from_str::<serde_json::Value>(text).ok();
        let json = json.filter(|json| json.is_object() || json.is_array());
        let has_services = text.lines().any(|line| line.starts_with("services:"));
        if has_services || json.as_ref().is_some_and(|json| json.get("services").is_some()) {
            return Some(ForeignFile::Compose);
        }
        if json.is_some() {
            return Some(ForeignFile::Json);
        }
        match kind(text) {
            Some(kind @ (Kind::ClusterNodes | Kind::Info | Kind::ClusterInfo)) => {
                Some(ForeignFile::Redis(kind))
            }
            _ if is_yaml(text) => Some(ForeignFile::Yaml),
            None | Some(Kind::Scenario) => None,
            Some(kind) => Some(ForeignFile::Redis(kind)),
        }
    }
}

/// If the text is another kind of file, returns one error that says what it is and what reads it.
pub(super) fn wrong_kind_of_file(path: &str, text: &str) -> Option<Problem> {
    let file = ForeignFile::of(text)?;
    let path = shell_quote(path);
    let convert = tr!(
        "make a scenario from it: `slotscope new --from {path}`",
        "可以用它生成场景：`slotscope new --from {path}`"
    );
    let create = tr!(
        "scenarios are TOML files, and `slotscope new` writes one",
        "场景是 TOML 文件，可以用 `slotscope new` 生成"
    );
    let (what, help) = match file {
        ForeignFile::Binary => {
            let message = tr!(
                "this is not a scenario; scenarios are text files in UTF-8",
                "这不是场景，场景是 UTF-8 编码的文本文件"
            );
            return Some(Problem::new(0..0, message, None));
        }
        ForeignFile::Compose => (tr!("a compose file", "一个 compose 文件"), convert),
        ForeignFile::Json => (tr!("JSON", "一个 JSON 文件"), create),
        ForeignFile::Yaml => (tr!("YAML", "一个 YAML 文件"), create),
        ForeignFile::Redis(kind @ Kind::ClusterNodes) => (kind.to_string(), convert),
        ForeignFile::Redis(kind @ (Kind::Info | Kind::ClusterInfo)) => (kind.to_string(), create),
        ForeignFile::Redis(kind) => match kind.reader() {
            Some(reader) => (kind.to_string(), tr!("use it with {reader}", "它适用于 {reader}")),
            None => (kind.to_string(), create),
        },
    };
    let message = tr!("this is {what}, not a scenario", "这是{what}，不是场景");
    Some(Problem::new(0..0, message, Some(help)))
}

/// Returns whether a line is an unindented `key = value`, or a table that only scenarios have.
fn is_toml(line: &str) -> bool {
    let is_bare = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    let is_key = |key: &str| !key.is_empty() && key.chars().all(is_bare);
    line.split_once(" =").is_some_and(|(key, _)| is_key(key.trim_end()))
        || ["[cluster]", "[replication]", "[[step]]"].iter().any(|table| line.starts_with(table))
}

/// Returns whether most lines are `key: value` or entries of a list.
fn is_yaml(text: &str) -> bool {
    let is_content = |line: &&str| !line.is_empty() && !line.starts_with('#');
    // `M:` and `S:` begin the lines of `redis-cli --cluster check`.
    let is_key = |word: &str| word.ends_with(':') && !matches!(word, "M:" | "S:");
    let first_words = text.lines().map(str::trim).filter(is_content);
    let first_words: Vec<&str> = first_words.filter_map(|line| line.split(' ').next()).collect();
    let keys = first_words.iter().filter(|word| is_key(word)).count();
    let entries = first_words.iter().filter(|word| matches!(**word, "-" | "---")).count();
    keys > 0 && 2 * (keys + entries) > first_words.len()
}

/// Converts the errors of the TOML parser. Each line gets at most one, because the others follow
/// from it.
pub(super) fn problems(text: &str, errors: &[toml::de::Error]) -> Vec<Problem> {
    let mut problems = Vec::new();
    for error in errors.iter().take(MAX_PROBLEMS) {
        let span = error.span().unwrap_or(0..0);
        // `0..0` would mean the whole file.
        let span = span.start..span.end.max(1);
        let message = error.message().trim().replace('\n', "; ");
        problems.push(match SyntaxSlip::of(&message) {
            Some(slip) => Problem::new(span, slip.message(), slip.help()),
            None => Problem::new(span, reported_by("TOML", &message), None),
        });
    }
    problems.order_by_key(|problem| problem.span.start);
    problems.dedup_by_key(|problem| line_of(text, problem.span.start));
    problems
}

/// A common mistake, for which the parser's own message is replaced.
#[derive(Clone, Copy)]
enum SyntaxSlip {
    MissingQuotes,
    UnclosedString,
    DuplicateKey,
    MissingValue,
    UnclosedBracket,
    UnclosedBrace,
    MissingComma,
}

impl SyntaxSlip {
    /// Classifies a message of the TOML parser, whose errors have no codes.
    fn of(message: &str) -> Option<SyntaxSlip> {
        let what = message.split(", expected ").next().unwrap_or_default();
        let is_invalid_string = what.starts_with("invalid") && what.ends_with(" string");
        Some(match what {
            // The parser takes an unquoted `n1` for the start of `nan`.
            "string values must be quoted" | "missing opening quote" | "invalid float" => {
                Self::MissingQuotes
            }
            _ if is_invalid_string && message.ends_with('`') => Self::UnclosedString,
            "duplicate key" => Self::DuplicateKey,
            "key with no value" | "missing value for key" => Self::MissingValue,
            "unclosed table" | "unclosed array table" | "unclosed array" => Self::UnclosedBracket,
            "unclosed inline table" => Self::UnclosedBrace,
            "missing comma between array elements" | "missing comma between key-value pairs" => {
                Self::MissingComma
            }
            _ => return None,
        })
    }

    fn message(self) -> String {
        match self {
            Self::MissingQuotes => tr!("this value needs quotes", "这个值需要加引号"),
            Self::UnclosedString => tr!("this string is not closed", "字符串没有闭合"),
            Self::DuplicateKey => tr!("duplicate key", "键重复了"),
            Self::MissingValue => tr!("this key has no value", "这个键没有值"),
            Self::UnclosedBracket => tr!("a bracket is not closed", "方括号没有闭合"),
            Self::UnclosedBrace => tr!("a brace is not closed", "花括号没有闭合"),
            Self::MissingComma => tr!("a comma is missing", "缺少逗号"),
        }
    }

    fn help(self) -> Option<String> {
        Some(match self {
            Self::MissingQuotes => tr!(
                "names, durations and other text go in quotes: `at = \"5s\"`",
                "名字、时长和其他文本都要加引号，例如 `at = \"5s\"`"
            ),
            Self::UnclosedString => tr!("add the closing quote", "请补上结尾的引号"),
            Self::DuplicateKey => tr!(
                "a table has each key once; start another `[[step]]` for another action",
                "同一个表中每个键只能出现一次；另一个动作要另起一个 `[[step]]`"
            ),
            Self::MissingValue => tr!(
                "write `key = value`, or start a comment with `#`",
                "请写成 `key = value`；注释要以 `#` 开头"
            ),
            Self::UnclosedBracket => tr!("add the missing `]`", "请补上 `]`"),
            Self::UnclosedBrace => tr!("add the missing `}}`", "请补上 `}}`"),
            Self::MissingComma => return None,
        })
    }
}
