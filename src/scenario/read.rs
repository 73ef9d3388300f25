//! Parses a scenario's text into the `schema` types. Invalid parts are reported and skipped, so
//! that one pass finds all syntax errors.

use std::ops::Range;

use serde_spanned::Spanned;
use toml::de::{DeTable, DeValue};

use super::diagnostics::{MAX_PROBLEMS, Problem};
use super::{
    lookalikes,
    schema::File,
    table::{Key, Shape},
};
use crate::params::{directive, nearest};
use crate::text::paste::clean_verbatim;

/// A TOML value with its position.
pub(super) type Value<'a> = Spanned<DeValue<'a>>;

/// A type that can be parsed from a TOML value.
pub(super) trait FromValue: Sized {
    /// The values that [`FromValue::from_value`] accepts.
    const SHAPE: Shape;

    /// Parses the value. If that fails, reports the error to `r` and returns `None`.
    fn from_value(value: &Value<'_>, r: &mut Reader) -> Option<Self>;
}

/// Parses a value into `field`, leaving the field unchanged on failure.
pub(super) fn read_into<T: FromValue>(field: &mut T, value: &Value<'_>, r: &mut Reader) {
    if let Some(found) = T::from_value(value, r) {
        *field = found;
    }
}

/// The parsed file and any errors found in it.
#[derive(Default)]
pub(super) struct Read {
    pub file: File,
    pub problems: Vec<Problem>,
    /// Top-level keys that contain errors, such as `cluster` or `step`. Their invalid parts were
    /// skipped.
    pub cut: Vec<String>,
    /// Whether the result is worth validating further. False after a TOML syntax error, or if there
    /// are already too many errors.
    pub usable: bool,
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

/// Parses the text of a scenario.
pub(super) fn read(text: &str) -> Read {
    let (tree, errors) = DeTable::parse_recoverable(text);
    let mut r = Reader::default();
    if let Some((kind, key)) = conf_kind(text).filter(|_| !errors.is_empty()) {
        let help = format!("name it in {key} of a scenario");
        r.wrong(0..0, format!("this is a {kind}, not a scenario"), Some(help));
        return Read { problems: r.problems, ..Read::default() };
    }
    if !errors.is_empty() {
        for e in &errors {
            r.wrong(e.span().unwrap_or(0..0), e.message().trim().replace('\n', "; "), None);
        }
        lookalikes::blame_syntax(text, &mut r.problems);
        return Read { problems: r.problems, ..Read::default() };
    }
    let tree = Spanned::new(tree.span(), DeValue::Table(tree.into_inner()));
    let found = lookalikes::Found::of(text, &tree);
    if !found.problems.is_empty() {
        return Read { problems: found.problems, ..Read::default() };
    }
    let file = File::from_value(&tree, &mut r);
    let usable = file.is_some() && r.problems.len() < MAX_PROBLEMS;
    let note = found.note();
    Read { file: file.unwrap_or_default(), problems: r.problems, cut: r.cut, usable, note }
}

/// Detects a configuration file passed as a scenario. Returns its kind and the scenario key used to
/// refer to such files.
fn conf_kind(text: &str) -> Option<(&'static str, &'static str)> {
    let lines =
        text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let mut names = Vec::new();
    for line in lines {
        let mut words = line.split_whitespace();
        names.extend(words.next());
        if line.starts_with('[') || words.next().is_some_and(|word| word.starts_with('=')) {
            return None;
        }
    }
    if names.contains(&"sentinel") {
        return Some(("sentinel.conf", "`[sentinel] conf-files`"));
    }
    let is_redis = names.iter().any(|name| directive(name).is_some());
    is_redis.then_some(("redis.conf", "`[cluster] conf-files` or `[replication] conf-files`"))
}

/// Collects errors during parsing.
#[derive(Default)]
pub(super) struct Reader {
    problems: Vec<Problem>,
    cut: Vec<String>,
    /// The key path to the current value, outermost key first.
    path: Vec<String>,
}

impl Reader {
    pub fn wrong(&mut self, span: Range<usize>, message: impl Into<String>, help: Option<String>) {
        if self.problems.len() < MAX_PROBLEMS {
            self.problems.push(Problem { source: 0, span, message: message.into(), help });
            self.cut.extend(self.path.first().cloned());
        }
    }

    /// Reports a value of the wrong type.
    pub fn unwanted<T>(&mut self, value: &Value<'_>, wanted: &str) -> Option<T> {
        let (found, help) = match value.get_ref() {
            DeValue::String(text) => (format!("string {text:?}"), None),
            DeValue::Integer(n) => (format!("integer `{n}`"), None),
            DeValue::Float(n) => (format!("floating point `{n}`"), None),
            DeValue::Boolean(b) => (format!("boolean `{b}`"), None),
            DeValue::Datetime(t) => (format!("date `{t}`"), None),
            DeValue::Array(_) => ("a list".to_string(), None),
            DeValue::Table(_) if wanted == "a list" => (
                "a table".to_string(),
                Some("each of several tables has two brackets: [[step]], not [step]"),
            ),
            DeValue::Table(_) => ("a table".to_string(), None),
        };
        self.wrong(
            value.span(),
            format!("{found} where {wanted} is wanted"),
            help.map(str::to_string),
        );
        None
    }

    /// Reports an unknown word, and suggests a similar one or lists all allowed words.
    pub fn unknown(&mut self, what: &str, word: &str, span: Range<usize>, known: &[&str]) {
        let near =
            nearest(word, known.iter().copied()).map(|near| format!("did you mean `{near}`?"));
        let help = near.unwrap_or_else(|| format!("known here: {}", known.join(", ")));
        self.wrong(span, format!("unknown {what} `{word}`"), Some(help));
    }

    /// Returns the index of the value in the list of allowed words.
    pub fn word(&mut self, value: &Value<'_>, known: &[&str]) -> Option<usize> {
        let DeValue::String(word) = value.get_ref() else {
            return self.unwanted(value, &format!("one of {}", known.join(", ")));
        };
        let found = known.iter().position(|k| k == word);
        if found.is_none() {
            self.unknown("word", word, value.span(), known);
        }
        found
    }

    /// Calls `each` for every entry in a table, in key order.
    pub fn entries(
        &mut self,
        value: &Value<'_>,
        each: &mut dyn FnMut(&Spanned<String>, &Value<'_>, &mut Reader),
    ) -> Option<()> {
        let DeValue::Table(table) = value.get_ref() else { return self.unwanted(value, "a table") };
        for (key, value) in table {
            // The file will be rejected anyway, so skip the rest, which may be long.
            if self.problems.len() >= MAX_PROBLEMS {
                break;
            }
            self.path.push(key.get_ref().to_string());
            each(&Spanned::new(key.span(), key.get_ref().to_string()), value, self);
            self.path.pop();
        }
        Some(())
    }

    /// Like [`Reader::entries`], for a table with known keys. `each` gets the index of the key.
    pub fn table(
        &mut self,
        value: &Value<'_>,
        keys: &[Key],
        each: &mut dyn FnMut(usize, &Value<'_>, &mut Reader),
    ) -> Option<()> {
        let known: Vec<&str> = keys.iter().map(|k| k.name.as_str()).collect();
        self.entries(value, &mut |key, value, r| match known
            .iter()
            .position(|name| name == key.get_ref())
        {
            Some(number) => each(number, value, r),
            None => r.unknown("key", key.get_ref(), key.span(), &known),
        })
    }

    /// Checks that a table has exactly one entry.
    pub fn only(&mut self, value: &Value<'_>) -> Option<()> {
        let entries = value.get_ref().as_table().map_or(1, |table| table.len());
        if entries != 1 {
            let help = "put each action in its own [[step]]".to_string();
            let message = format!("expected exactly one entry, found {entries}");
            self.wrong(value.span(), message, Some(help));
        }
        (entries == 1).then_some(())
    }
}

impl<T: FromValue> FromValue for Option<T> {
    const SHAPE: Shape = T::SHAPE;

    fn from_value(value: &Value<'_>, r: &mut Reader) -> Option<Self> {
        T::from_value(value, r).map(Some)
    }
}

impl<T: FromValue> FromValue for Spanned<T> {
    const SHAPE: Shape = T::SHAPE;

    fn from_value(value: &Value<'_>, r: &mut Reader) -> Option<Self> {
        T::from_value(value, r).map(|t| Spanned::new(value.span(), t))
    }
}

impl<T: FromValue> FromValue for Vec<T> {
    const SHAPE: Shape = Shape::List(&T::SHAPE);

    fn from_value(value: &Value<'_>, r: &mut Reader) -> Option<Self> {
        let DeValue::Array(all) = value.get_ref() else { return r.unwanted(value, "a list") };
        Some(all.iter().filter_map(|value| T::from_value(value, r)).collect())
    }
}

impl FromValue for String {
    const SHAPE: Shape = Shape::Text;

    fn from_value(value: &Value<'_>, r: &mut Reader) -> Option<Self> {
        value
            .get_ref()
            .as_str()
            .map(str::to_string)
            .or_else(|| r.unwanted(value, "a string in quotes"))
    }
}

impl FromValue for bool {
    const SHAPE: Shape = Shape::Boolean;

    fn from_value(value: &Value<'_>, r: &mut Reader) -> Option<Self> {
        value.get_ref().as_bool().or_else(|| r.unwanted(value, "true or false"))
    }
}

impl FromValue for i64 {
    const SHAPE: Shape = Shape::Integer;

    fn from_value(value: &Value<'_>, r: &mut Reader) -> Option<Self> {
        let DeValue::Integer(n) = value.get_ref() else {
            return r.unwanted(value, "a whole number");
        };
        let number = i64::from_str_radix(n.as_str(), n.radix()).ok();
        if number.is_none() {
            r.wrong(value.span(), "the number is too large", None);
        }
        number
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::scenario::parse;

    #[test]
    fn stops_reading_after_too_many_errors() {
        let text: String = (0..200).map(|i| format!("k{i} = 1\n")).collect();
        let tree = DeTable::parse(&text).expect("TOML");
        let tree = Spanned::new(tree.span(), DeValue::Table(tree.into_inner()));
        let (mut r, mut seen) = (Reader::default(), 0);
        r.entries(&tree, &mut |key, _, r| {
            seen += 1;
            r.wrong(key.span(), "unknown", None);
        });
        assert_eq!((seen, r.problems.len()), (MAX_PROBLEMS, MAX_PROBLEMS));
    }

    #[test]
    fn reads_a_pasted_scenario() {
        let text =
            "title = \"one\"\n[cluster]\nmasters = 3\n[[step]]\nat = \"5s\"\ndo.kill = \"n1\"\n";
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
