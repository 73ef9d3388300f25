//! Parses the replies of a sentinel, and other lists, in any output format of redis-cli.
//!
//! - terminal: `1) 1) "name"`, and `2) "cache"` on the next line
//! - terminal, `-3`: `1# "name" => "cache"`
//! - `--raw`, or in a pipe: `name`, and `cache` on the next line; an empty value is an empty line
//! - the same, `-3`: `name cache`
//! - `--csv`: `"name","cache"`
//! - `--json`: `"name":"cache"`
//! - the same, `-2`: `"name","cache"`

use std::{iter, slice};

use serde::de::IgnoredAny;

use super::Fields;
use engine::base::{Bilingual, Error, text};
use engine::params::blank_secrets;
use engine::redis_output::{Form, ListKind, Token, Tokens};
use support::Order as _;
use support::lookalike::plain;
use support::paste::{Kind, join_lines, kind};

/// The line number on which a process's record starts, and its fields keyed by name.
pub(crate) type NumberedRecord = (usize, Fields);

/// The entries in the replies of one sentinel.
#[derive(Clone, Debug, Default)]
pub struct Records {
    pub numbered: Vec<NumberedRecord>,
}

impl Records {
    pub fn iter(&self) -> impl Iterator<Item = &Fields> {
        self.into_iter()
    }

    pub fn is_empty(&self) -> bool {
        self.numbered.is_empty()
    }
}

impl<'a> IntoIterator for &'a Records {
    type Item = &'a Fields;
    type IntoIter = iter::Map<slice::Iter<'a, NumberedRecord>, fn(&NumberedRecord) -> &Fields>;

    fn into_iter(self) -> Self::IntoIter {
        self.numbered.iter().map(|(_, fields)| fields)
    }
}

/// The kinds of text that consist of records.
pub(super) const ANSWERS: [Kind; 3] =
    [Kind::SentinelMasters, Kind::SentinelReplicas, Kind::SentinelSentinels];

/// The first field of every record.
const FIRST: &str = "name";

/// A mistake in a reply.
#[derive(Debug)]
pub(super) struct RecordError {
    line: usize,
    problem: Bilingual,
}

impl RecordError {
    pub fn in_file(self, name: &str) -> Error {
        Error::new(self.problem).at(format!("{name}:{}", self.line))
    }
}

/// Returns whether the lines look like the reply of a sentinel.
pub(super) fn has_records(lines: &[(usize, &str)]) -> bool {
    let has_flags =
        |all: Vec<NumberedRecord>| all.first().is_some_and(|(_, r)| r.contains_key("flags"));
    kind(&join_lines(lines)).is_some_and(|kind| ANSWERS.contains(&kind))
        || records(lines).is_ok_and(has_flags)
}

/// Parses the reply to CONFIG GET.
pub(super) fn settings(lines: &[(usize, &str)]) -> Result<Fields, RecordError> {
    // The empty line for the last value may be missing.
    let lines = [lines, &[(0, "")]].concat();
    // No name of a setting has a space.
    let (_, first) = lines[0];
    let is_spaced = first.trim().contains(' ');
    let mut settings = Fields::new();
    for pair in pairs(&lines, is_spaced)? {
        pair.add_to(Some(&mut settings))?;
    }
    Ok(settings)
}

/// Returns the strings and numbers in a reply, without its structure.
pub(super) fn words(lines: &[(usize, &str)]) -> Vec<String> {
    let tokens = lines.iter().flat_map(|(_, line)| Tokens::new(line.as_bytes(), Form::Lines));
    tokens.filter_map(|token| token.text()).filter(|word| !word.is_empty()).collect()
}

/// Parses all records in some numbered lines.
///
/// # Errors
/// Returns the first error, with its line number.
pub(super) fn records(lines: &[(usize, &str)]) -> Result<Vec<NumberedRecord>, RecordError> {
    let mut records = Vec::new();
    for pair in pairs(lines, false)? {
        if pair.key == FIRST {
            records.push((pair.line, Fields::new()));
        }
        pair.add_to(records.last_mut().map(|(_, record)| record))?;
    }
    Ok(records)
}

struct Pair {
    line: usize,
    key: String,
    value: Option<String>,
}

impl Pair {
    fn add_to(self, record: Option<&mut Fields>) -> Result<(), RecordError> {
        let Pair { line, key, value } = self;
        let name = blank_secrets(&key);
        let problem = match (value, record) {
            (None, _) => {
                text!("`{name}` has no value: the text is cut off", "`{name}` 没有值：文本被截断了")
            }
            (_, None) => text!(
                "`{name}` begins no record: expected what redis-cli prints for SENTINEL \
                 MASTERS, REPLICAS and SENTINELS",
                "记录不能以 `{name}` 开头：这里应是 redis-cli 执行 SENTINEL MASTERS、\
                 REPLICAS 和 SENTINELS 的输出"
            ),
            (Some(value), Some(record)) => {
                if record.insert(key.clone(), value).is_none() {
                    return Ok(());
                }
                text!("`{name}` is there twice in one record", "`{name}` 在一条记录中出现了两次")
            }
        };
        Err(RecordError { line, problem })
    }
}

/// Pairs each key with its value. `is_spaced` says that raw lines have the form `key value`.
fn pairs(lines: &[(usize, &str)], is_spaced: bool) -> Result<Vec<Pair>, RecordError> {
    let is_json = is_json(lines)?;
    let mut reader = PairReader { is_spaced, ..PairReader::default() };
    for &(number, line) in lines {
        let line = line.trim();
        let is_csv = line.starts_with('"') && line.contains("\",\"");
        let form = if is_json || is_csv { Form::Cells } else { Form::Lines };
        let tokens = Vec::from_iter(Tokens::new(line.as_bytes(), form));
        if form == Form::Lines && matches!(tokens[..], [] | [Token::Bare(_)]) {
            reader.raw_line(number, line);
        } else {
            reader.tokens(number, &tokens);
        }
    }
    // At the end of the text, the empty line after `runid` may be missing.
    if reader.is_raw && reader.open_key() == Some("runid") {
        reader.word(0, "");
    }
    Ok(reader.pairs)
}

/// Returns whether the text begins like JSON, and fails if it does not go on like it.
fn is_json(lines: &[(usize, &str)]) -> Result<bool, RecordError> {
    let text = join_lines(lines);
    if !text.trim_start().starts_with(['[', '{']) {
        return Ok(false);
    }
    for value in serde_json::Deserializer::from_str(&text).into_iter::<IgnoredAny>() {
        value.map_err(|e| RecordError {
            line: lines.get(e.line().saturating_sub(1)).map_or(0, |&(number, _)| number),
            problem: text!("not JSON: {e}", "不是有效的 JSON"),
        })?;
    }
    Ok(true)
}

#[derive(Default)]
struct PairReader {
    pairs: Vec<Pair>,
    /// Whether the next word is the value of the last pair.
    is_open: bool,
    /// Whether the last word had neither quotes nor a number, so that an empty line is a value.
    is_raw: bool,
    is_spaced: bool,
    /// The first pair of the current JSON object.
    object_start: Option<usize>,
}

impl PairReader {
    fn open_key(&self) -> Option<&str> {
        self.pairs.last().filter(|_| self.is_open).map(|pair| pair.key.as_str())
    }

    fn raw_line(&mut self, number: usize, line: &str) {
        let (key, value) = line.split_once(' ').unwrap_or((line, ""));
        self.is_spaced |= !self.is_open && key == FIRST && !value.is_empty();
        if self.is_spaced && !line.is_empty() {
            self.is_open = false;
            self.word(number, key);
            self.word(number, value);
        } else if self.is_raw || !line.is_empty() {
            self.word(number, line);
            self.is_raw = true;
        }
    }

    fn tokens(&mut self, number: usize, tokens: &[Token<'_>]) {
        self.is_raw = false;
        self.is_open &= !tokens.contains(&Token::Arrow);
        // Text after the last quote is a note.
        let tokens = match tokens {
            [values @ .., Token::Bare(_)] if matches!(values, [.., Token::Quoted(_)]) => values,
            _ => tokens,
        };
        for token in tokens {
            if let Some(text) = token.text() {
                self.word(number, &text);
            } else if *token == Token::Open(ListKind::Map) {
                self.object_start = Some(self.pairs.len());
            } else if *token == Token::Close {
                self.is_open = false;
                // JSON fields can come in any order, but a record must start with `name`.
                if let Some(start) = self.object_start.take() {
                    self.pairs[start..].order_by_key(|pair| pair.key != FIRST);
                }
            }
        }
    }

    fn word(&mut self, line: usize, word: &str) {
        // Quotes and escapes hide lookalikes, and the spaces that they became, from `clean`.
        let word = plain(word).trim().to_string();
        // If blank lines were stripped from the paste, `flags` directly follows an empty `runid`.
        if self.open_key() == Some("runid") && word == "flags" {
            self.word(line, "");
        }
        if self.is_open
            && let Some(pair) = self.pairs.last_mut()
        {
            pair.value = Some(word);
            self.is_open = false;
        } else if !word.is_empty() {
            self.pairs.push(Pair { line, key: word, value: None });
            self.is_open = true;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Vec<NumberedRecord>, RecordError> {
        records(&(1..).zip(text.lines()).collect::<Vec<_>>())
    }

    fn shown(text: &str) -> String {
        let records = read(text).unwrap_or_else(|e| panic!("{e:?}\n{text}"));
        let fields = |(_, r): &NumberedRecord| {
            r.iter().map(|(k, v)| format!("{k}={v}")).collect::<Vec<_>>().join(" ")
        };
        records.iter().map(fields).collect::<Vec<_>>().join(" | ")
    }

    #[test]
    fn reads_all_output_formats_of_redis_cli() {
        let same = "flags=master name=a \"b\" runid= | flags=slave name=c runid=9";
        for text in [
            "1)  1) \"name\"\n    2) \"a \\\"b\\\"\"\n    3) \"runid\"\n    4) \"\"\n    5) \
             \"flags\"\n    6) \"master\"\n(empty array)\n1) 1) \"name\"\n   2) \"c\"\n   3) \
             \"runid\"\n   4) \"9\"\n   5) \"flags\"\n   6) \"slave\"\n",
            "1) 1# \"name\" => \"a \\\"b\\\"\"\n   2# \"runid\" => \"\"\n   3# \"flags\" => \
             \"master\"\n\n1# \"name\" => \"c\"\n2# \"runid\" => \"9\"\n3# \"flags\" => \
             \"slave\"\n",
            "name\na \"b\"\nrunid\n\nflags\nmaster\n\nname\nc\nrunid\n9\nflags\nslave\n",
            "name\na \"b\"\nrunid\nflags\nmaster\nname\nc\nrunid\n9\nflags\nslave\n",
            "name a \"b\"\nrunid \nflags master\n\nname c\nrunid 9\nflags slave\n",
            "\"name\",\"a \
             \\\"b\\\"\",\"runid\",\"\",\"flags\",\"master\"\n\n\"name\",\"c\",\"runid\",\"9\",\"\
             flags\",\"slave\"\n",
            "[{\"flags\":\"master\",\"name\":\"a \
             \\\"b\\\"\",\"runid\":\"\"}]\n[]\n{\"name\":\"c\",\"runid\":9,\"flags\":\"slave\"}\n",
            "[[\"name\",\"a \
             \\\"b\\\"\",\"runid\",\"\",\"flags\",\"master\"]]\n[\"name\",\"c\",\"runid\",\"9\",\"\
             flags\",\"slave\"]",
        ] {
            assert_eq!(shown(text), same, "{text}");
        }
    }

    #[test]
    fn reports_errors_with_their_lines() {
        for (text, says) in [
            ("name\na\nflags\n", "3: `flags` has no value"),
            ("name\na\nflags\nx\nflags\ny\n", "5: `flags` is there twice"),
            ("1) \"name\"\n", "1: `name` has no value"),
            ("[{\"name\":\n", "not JSON"),
        ] {
            let e = read(text).unwrap_err().in_file("t").to_string();
            assert!(e.contains(says), "{e}");
        }
    }
}
