//! Parses a scenario's text into the `schema` types. Invalid parts are reported and skipped, so
//! that one pass finds all syntax errors.

use std::{fmt::Display, ops::Range};

use serde_spanned::Spanned;
use toml::de::{DeTable, DeValue};

use super::diagnostics::{MAX_PROBLEMS, Problem};
use super::table::{Key, Shape};
use super::{lookalikes, schema::File, syntax};
use engine::base::{Error, Localized, localized, tr};
use engine::params::{choices, suggestion};
use support::paste::clean_verbatim;

/// A TOML value with its position.
pub(super) type Value<'a> = Spanned<DeValue<'a>>;

/// A type that can be parsed from a TOML value.
pub(super) trait FromValue: Sized {
    /// The values that [`FromValue::from_value`] accepts.
    const SHAPE: Shape;

    /// Parses the value. If that fails, reports the error and returns `None`.
    fn from_value(value: &Value<'_>, reader: &mut Reader) -> Option<Self>;
}

/// Parses a value into `field`, leaving the field unchanged on failure.
pub(super) fn read_into<T: FromValue>(field: &mut T, value: &Value<'_>, reader: &mut Reader) {
    if let Some(found) = T::from_value(value, reader) {
        *field = found;
    }
}

/// The parsed file and any errors found in it.
#[derive(Default)]
pub(super) struct ParsedFile {
    pub file: File,
    pub problems: Vec<Problem>,
    /// Top-level keys that contain errors, such as `cluster` or `step`. Their invalid parts were
    /// skipped.
    pub invalid_keys: Vec<String>,
    /// Whether the result is worth validating further. False after a TOML syntax error, or if there
    /// are already too many errors.
    pub is_usable: bool,
    pub is_toml: bool,
    /// A note that begins with its line number.
    pub note: Option<String>,
}

/// Strips copy-and-paste debris, such as a shell prompt or a Markdown fence, and returns a note if
/// anything was removed. Valid TOML is left alone, because its strings may contain text that looks
/// like a prompt.
pub(super) fn without_paste(text: String) -> (String, Option<String>) {
    let mistakes = |text: &str| DeTable::parse_recoverable(text).1.len();
    let before = mistakes(&text);
    if before == 0 {
        return (text, None);
    }
    let spaced = lookalikes::without_pasted_blanks(&text);
    if mistakes(&spaced) == 0 {
        return (spaced, None);
    }
    let pasted = clean_verbatim(&spaced);
    if mistakes(&pasted.text) >= before {
        return (text, None);
    }
    let note = pasted.note();
    (pasted.text.into_owned(), note)
}

/// Parses the text of a scenario. `path` is used in messages.
pub(super) fn read(path: &str, text: &str) -> ParsedFile {
    if text.trim().is_empty() {
        let help = tr!("`slotscope new` writes one", "可以用 `slotscope new` 生成一个");
        let problem = Problem::new(0..0, tr!("the scenario is empty", "场景是空的"), Some(help));
        return ParsedFile { problems: vec![problem], ..ParsedFile::default() };
    }
    let (tree, errors) = DeTable::parse_recoverable(text);
    if !errors.is_empty() {
        if let Some(problem) = syntax::wrong_kind_of_file(path, text) {
            return ParsedFile { problems: vec![problem], ..ParsedFile::default() };
        }
        let mut problems = syntax::problems(text, &errors);
        lookalikes::blame_syntax(text, &mut problems);
        return ParsedFile { problems, ..ParsedFile::default() };
    }
    let mut reader = Reader::default();
    let tree = Spanned::new(tree.span(), DeValue::Table(tree.into_inner()));
    let found = lookalikes::Lookalikes::of(text, &tree);
    if !found.problems.is_empty() {
        return ParsedFile { problems: found.problems, is_toml: true, ..ParsedFile::default() };
    }
    let file = File::from_value(&tree, &mut reader);
    let usable = file.is_some() && reader.problems.len() < MAX_PROBLEMS;
    let note = found.note();
    ParsedFile {
        file: file.unwrap_or_default(),
        problems: reader.problems,
        invalid_keys: reader.invalid_keys,
        is_usable: usable,
        is_toml: true,
        note,
    }
}

const STRING: Localized = localized("a string in quotes", "带引号的字符串");
const LIST: Localized = localized("a list", "列表");
pub(super) const TABLE: Localized = localized("a table", "表");

/// Returns the message for a value of the wrong type.
fn mismatch(value: &Value<'_>, wanted: impl Display) -> String {
    let found = match value.get_ref() {
        DeValue::String(_) => localized("a string", "字符串"),
        DeValue::Integer(_) => localized("a number", "数字"),
        DeValue::Float(_) => localized("a decimal number", "小数"),
        DeValue::Boolean(_) => localized("a boolean", "布尔值"),
        DeValue::Datetime(_) => localized("a date or time", "日期或时间"),
        DeValue::Array(_) => LIST,
        DeValue::Table(_) => TABLE,
    };
    tr!("expected {wanted}, found {found}", "这里应为{wanted}，实际是{found}")
}

/// Collects errors during parsing.
#[derive(Default)]
pub(super) struct Reader {
    problems: Vec<Problem>,
    invalid_keys: Vec<String>,
    /// The key path to the current value, outermost key first.
    path: Vec<String>,
}

impl Reader {
    pub fn report(&mut self, span: Range<usize>, message: impl Into<Error>, help: Option<String>) {
        if self.problems.len() < MAX_PROBLEMS {
            self.problems.push(Problem::new(span, message, help));
            self.invalid_keys.extend(self.path.first().cloned());
        }
    }

    pub fn has_problems(&self) -> bool {
        !self.problems.is_empty()
    }

    /// Reports a value of the wrong type.
    pub fn report_wrong_type<T>(&mut self, value: &Value<'_>, wanted: impl Display) -> Option<T> {
        self.report(value.span(), mismatch(value, wanted), None);
        None
    }

    /// Reports an unknown key, and suggests a similar one or lists all allowed keys.
    pub fn report_unknown_key(&mut self, key: &Spanned<impl AsRef<str>>, known: &[&str]) {
        let name = key.get_ref().as_ref();
        let message = tr!("unknown key `{name}`", "未知的键 `{name}`");
        self.report(key.span(), message, Some(suggestion(name, known)));
    }

    /// Returns the index of the value in the list of allowed words.
    pub fn word(&mut self, value: &Value<'_>, known: &[&str]) -> Option<usize> {
        let DeValue::String(word) = value.get_ref() else {
            self.report(value.span(), mismatch(value, STRING), Some(choices(known)));
            return None;
        };
        let found = known.iter().position(|k| k == word);
        if found.is_none() {
            let message = tr!("unknown value `{word}`", "未知的值 `{word}`");
            self.report(value.span(), message, Some(suggestion(word, known)));
        }
        found
    }

    /// Calls `each` for every entry in a table, in key order. Returns false for any other value.
    pub fn entries(
        &mut self,
        value: &Value<'_>,
        each: &mut dyn FnMut(&Spanned<String>, &Value<'_>, &mut Reader),
    ) -> bool {
        let DeValue::Table(table) = value.get_ref() else {
            self.report(value.span(), mismatch(value, TABLE), None);
            return false;
        };
        for (key, value) in table {
            // The file will be rejected anyway, so skip the rest, which may be long.
            if self.problems.len() >= MAX_PROBLEMS {
                break;
            }
            self.path.push(key.get_ref().to_string());
            each(&Spanned::new(key.span(), key.get_ref().to_string()), value, self);
            self.path.pop();
        }
        true
    }

    /// Like [`Reader::entries`], for a table with known keys. Reports any other key.
    pub fn table(
        &mut self,
        value: &Value<'_>,
        keys: &[Key],
        each: &mut dyn FnMut(&str, &Value<'_>, &mut Reader),
    ) -> bool {
        let known: Vec<&str> = keys.iter().map(|k| k.name.as_str()).collect();
        if !matches!(value.get_ref(), DeValue::Table(_))
            && let Some(first) = known.first()
        {
            let help = tr!("write it as `{{ {first} = ... }}`", "请写成 `{{ {first} = ... }}`");
            self.report(value.span(), mismatch(value, TABLE), Some(help));
            return false;
        }
        self.entries(value, &mut |key, value, reader| {
            if known.contains(&key.get_ref().as_str()) {
                each(key.get_ref(), value, reader);
            } else {
                reader.report_unknown_key(key, &known);
            }
        })
    }

    /// Returns false, and reports it, if a table does not have exactly one entry.
    pub fn require_one_entry(&mut self, value: &Value<'_>) -> bool {
        let entries = value.get_ref().as_table().map_or(1, |table| table.len());
        if entries != 1 {
            let help =
                tr!("put each action in its own [[step]]", "每个动作应单独写在一个 [[step]] 中");
            let message = tr!(
                "expected exactly one entry, found {entries}",
                "这里只能有一项，实际有 {entries} 项"
            );
            self.report(value.span(), message, Some(help));
        }
        entries == 1
    }
}

impl<T: FromValue> FromValue for Option<T> {
    const SHAPE: Shape = T::SHAPE;

    fn from_value(value: &Value<'_>, reader: &mut Reader) -> Option<Self> {
        T::from_value(value, reader).map(Some)
    }
}

impl<T: FromValue> FromValue for Spanned<T> {
    const SHAPE: Shape = T::SHAPE;

    fn from_value(value: &Value<'_>, reader: &mut Reader) -> Option<Self> {
        T::from_value(value, reader).map(|t| Spanned::new(value.span(), t))
    }
}

impl<T: FromValue> FromValue for Vec<T> {
    const SHAPE: Shape = Shape::List(&T::SHAPE);

    fn from_value(value: &Value<'_>, reader: &mut Reader) -> Option<Self> {
        let DeValue::Array(all) = value.get_ref() else {
            let name = reader.path.join(".");
            let help =
                tr!("write `[[{name}]]` with two brackets", "请写成 `[[{name}]]`，用两层方括号");
            reader.report(
                value.span(),
                mismatch(value, LIST),
                value.get_ref().is_table().then_some(help),
            );
            return None;
        };
        Some(all.iter().filter_map(|value| T::from_value(value, reader)).collect())
    }
}

impl FromValue for String {
    const SHAPE: Shape = Shape::Text;

    fn from_value(value: &Value<'_>, reader: &mut Reader) -> Option<Self> {
        value
            .get_ref()
            .as_str()
            .map(str::to_string)
            .or_else(|| reader.report_wrong_type(value, STRING))
    }
}

impl FromValue for bool {
    const SHAPE: Shape = Shape::Boolean;

    fn from_value(value: &Value<'_>, reader: &mut Reader) -> Option<Self> {
        value.get_ref().as_bool().or_else(|| {
            reader.report_wrong_type(
                value,
                localized("`true` or `false`", "布尔值 `true` 或 `false`"),
            )
        })
    }
}

impl FromValue for i64 {
    const SHAPE: Shape = Shape::Integer;

    fn from_value(value: &Value<'_>, reader: &mut Reader) -> Option<Self> {
        let DeValue::Integer(n) = value.get_ref() else {
            return reader.report_wrong_type(value, localized("a whole number", "整数"));
        };
        let number = i64::from_str_radix(n.as_str(), n.radix()).ok();
        if number.is_none() {
            reader.report(value.span(), tr!("the number is too large", "数字太大"), None);
        }
        number
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::parse;

    #[test]
    fn stops_reading_after_too_many_errors() {
        let text: String = (0..200).map(|i| format!("k{i} = 1\n")).collect();
        let tree = DeTable::parse(&text).expect("TOML");
        let tree = Spanned::new(tree.span(), DeValue::Table(tree.into_inner()));
        let mut reader = Reader::default();
        let mut seen = 0;
        reader.entries(&tree, &mut |key, _, reader| {
            seen += 1;
            reader.report(key.span(), "unknown", None);
        });
        assert_eq!((seen, reader.problems.len()), (MAX_PROBLEMS, MAX_PROBLEMS));
    }

    #[test]
    fn reads_a_pasted_scenario() {
        let text = r#"title = "one"
[cluster]
masters = 3
[[step]]
at = "5s"
do.kill = "n1"
"#;
        let read = |text: &str| parse("one", text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
        let want = read(text);
        let quoted: String = text.lines().map(|l| format!("> {l}\n")).collect();
        for pasted in [
            format!("Try this:\n```toml\n{text}```\n"),
            format!("$ cat one.toml\n{text}$ "),
            quoted,
            text.replace('\n', "\r\n"),
        ] {
            let got = read(&pasted);
            assert_eq!(format!("{:?}", got.plan), format!("{:?}", want.plan), "{pasted}");
        }
        // Prompts inside strings are left alone, and errors keep their original line numbers.
        let kept = text.replace("\"one\"", "\"\"\"\n$ redis-cli\n\"\"\"");
        assert!(read(&kept).notes.is_empty());
        let wrong = parse(
            "one",
            &format!("```\n{}```\n", text.replace("masters", "mastres")),
            Path::new(""),
        );
        assert!(wrong.unwrap_err().to_string().contains("one:4:1"));
    }
}
