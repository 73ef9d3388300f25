//! Parses replies in the format that redis-cli prints on a terminal.

use super::{Line, TextError, split_lines};
use crate::resp::{Value, split_words};

/// Maximum nesting depth.
const MAX_DEPTH: usize = 64;
/// The most spaces and digits that are read as the index of an item.
const MAX_INDEX_SPACES: usize = 16;
const MAX_INDEX_DIGITS: usize = 10;
/// Separates a key of a map from its value.
const ARROW: &str = " => ";

/// Parses one reply that redis-cli printed on a terminal. This is the inverse of `Value`'s
/// `Display`.
///
/// With RESP2, redis-cli prints maps as arrays, so they are parsed as arrays. Unrecognised text is
/// parsed as a status reply.
///
/// redis: redis-cli.c cliFormatReplyTTY @7.0.15
pub fn parse_cli(text: impl AsRef<[u8]>) -> Result<Value, TextError> {
    let mut lines = split_lines(text.as_ref())?;
    while lines.len() > 1 && lines.last().is_some_and(|line| line.text.is_empty()) {
        lines.pop();
    }
    let mut reader = Reader { lines, at: 0 };
    let value = reader.value(0, 0)?;
    match reader.lines.get(reader.at) {
        None => Ok(value),
        Some(line) => Err(line.error_at(line.text, "does not belong to the reply before it")),
    }
}

struct Reader<'a> {
    lines: Vec<Line<'a>>,
    /// Index of the next line.
    at: usize,
}

impl<'a> Reader<'a> {
    /// Parses the value that starts at byte `column` of the current line, and advances to the line
    /// after it.
    fn value(&mut self, column: usize, depth: usize) -> Result<Value, TextError> {
        let line = self.lines[self.at];
        let text = line.text.get(column..).unwrap_or_default();
        if depth > MAX_DEPTH {
            return Err(line.error_at(text, "nested too deep"));
        }
        match parse_index(text) {
            Some(first) if first.number == 1 => self.list(column, first, depth),
            _ => {
                self.at += 1;
                parse_leaf(&line, text)
            }
        }
    }

    /// Parses an array, set or map whose indexes start at `column`.
    fn list(&mut self, column: usize, first: Index, depth: usize) -> Result<Value, TextError> {
        let inner = column + first.width + ") ".len();
        let mut items = Vec::new();
        let mut pairs = Vec::new();
        loop {
            if first.kind == ListKind::Map {
                pairs.push(self.pair(inner, depth)?);
            } else {
                items.push(self.value(inner, depth + 1)?);
            }
            let Some(next) = self.next_index(column, first) else { break };
            let expected = items.len() + pairs.len() + 1;
            if next.number != expected {
                let message = format!("expected item {expected} here");
                return Err(self.lines[self.at].error(column, next.width, message));
            }
        }
        Ok(match first.kind {
            ListKind::Map => Value::Map(pairs),
            ListKind::Set => Value::Set(items),
            ListKind::Array => Value::Array(items),
        })
    }

    /// Returns the index on the next line, if it continues the list that began with `first`.
    fn next_index(&self, column: usize, first: Index) -> Option<Index> {
        let (indent, text) = self.lines.get(self.at)?.text.split_at_checked(column)?;
        let next = parse_index(text)?;
        let is_aligned = indent.bytes().all(|byte| byte == b' ') && next.width == first.width;
        (is_aligned && next.kind == first.kind).then_some(next)
    }

    /// Parses `key => value`. The value may begin on the next line.
    fn pair(&mut self, column: usize, depth: usize) -> Result<(Value, Value), TextError> {
        let line = self.lines[self.at];
        let text = line.text.get(column..).unwrap_or_default();
        let Some(arrow) = find_arrow(text) else {
            return Err(line.error_at(text, "not 'key => value'"));
        };
        let key = parse_leaf(&line, &text[..arrow])?;
        let rest = &text[arrow + ARROW.len()..];
        if rest.is_empty() {
            self.at += 1;
            if self.at == self.lines.len() {
                return Err(line.error_at(text, "a key without a value"));
            }
            return Ok((key, self.value(column, depth + 1)?));
        }
        if parse_index(rest).is_some() {
            return Ok((key, self.value(column + arrow + ARROW.len(), depth + 1)?));
        }
        self.at += 1;
        Ok((key, parse_leaf(&line, rest)?))
    }
}

/// The index before an item, such as ` 3) `.
#[derive(Clone, Copy)]
struct Index {
    number: usize,
    /// Width of the number, including leading spaces.
    width: usize,
    kind: ListKind,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ListKind {
    Array,
    Set,
    Map,
}

fn parse_index(text: &str) -> Option<Index> {
    let bytes = text.as_bytes();
    let spaces = bytes.iter().take(MAX_INDEX_SPACES).take_while(|&&b| b == b' ').count();
    let digits =
        bytes[spaces..].iter().take(MAX_INDEX_DIGITS).take_while(|b| b.is_ascii_digit()).count();
    let width = spaces + digits;
    let kind = match text.get(width..width + 2)? {
        ") " => ListKind::Array,
        "~ " => ListKind::Set,
        "# " => ListKind::Map,
        _ => return None,
    };
    Some(Index { number: text[spaces..width].parse().ok()?, width, kind })
}

/// Finds ` => ` outside quotes.
fn find_arrow(text: &str) -> Option<usize> {
    let bytes = text.as_bytes();
    let mut quoted = false;
    let mut escaped = false;
    for i in 0..bytes.len() {
        match bytes[i] {
            _ if escaped => escaped = false,
            b'\\' if quoted => escaped = true,
            b'"' => quoted = !quoted,
            b' ' if !quoted && bytes[i..].starts_with(ARROW.as_bytes()) => return Some(i),
            _ => {}
        }
    }
    None
}

/// Parses a value that fits on one line.
fn parse_leaf(line: &Line<'_>, text: &str) -> Result<Value, TextError> {
    let after = |head: &str| text.strip_prefix(head);
    Ok(match text {
        "(nil)" => Value::Nil,
        "(true)" => Value::Bool(true),
        "(false)" => Value::Bool(false),
        "(empty array)" => Value::Array(Vec::new()),
        "(empty hash)" => Value::Map(Vec::new()),
        "(empty set)" => Value::Set(Vec::new()),
        "(empty push)" => Value::Push(Vec::new()),
        _ if let Some(number) = after("(integer) ") => {
            Value::Int(number.parse().map_err(|_| line.error_at(number, "not an integer"))?)
        }
        _ if let Some(error) = after("(error) ") => Value::Error(error.into()),
        _ if let Some(double) = after("(double) ") => Value::Double(double.into()),
        _ if text.starts_with('"') => match split_words(text.as_bytes()).as_deref() {
            Ok([word]) if word.len == text.len() => Value::bulk(&word.bytes),
            _ => return Err(line.error_at(text, "not a string in quotes")),
        },
        _ => Value::status(text.to_string()),
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::base::fuzz;

    fn any_value() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![
            "[A-Z]{1,5}( [a-z]+)?".prop_map(Value::status),
            "ERR [a-z ]{1,9}".prop_map(Value::Error),
            any::<i64>().prop_map(Value::Int),
            prop::collection::vec(any::<u8>(), 0..12).prop_map(Value::Bulk),
            Just(Value::Nil),
            any::<bool>().prop_map(Value::Bool),
        ];
        leaf.clone().prop_recursive(4, 60, 12, move |inner| {
            let list = || prop::collection::vec(inner.clone(), 0..12);
            prop_oneof![
                list().prop_map(Value::Array),
                list().prop_map(Value::Set),
                prop::collection::vec((leaf.clone(), inner.clone()), 0..12).prop_map(Value::Map),
            ]
        })
    }

    #[test]
    fn mistakes_have_places() {
        let error = parse_cli("1) \"a\"\n3) \"b\"\n").unwrap_err();
        assert_eq!(
            (error.line, error.column, error.message.as_str()),
            (2, 1, "expected item 2 here")
        );
        let error = parse_cli("1) 1) (integer) x\n").unwrap_err();
        assert_eq!((error.line, error.column), (1, 17));
        assert!(parse_cli("OK\nOK").is_err());
        assert!(parse_cli("1) ".repeat(1000)).unwrap_err().message.contains("too deep"));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(crate::base::fuzz::cases(300)))]

        #[test]
        fn printed_replies_come_back(value in any_value()) {
            prop_assert_eq!(parse_cli(value.to_string()), Ok(value));
        }

        #[test]
        fn mutated_texts_are_read_or_refused(value in any_value(), changes in fuzz::changes()) {
            let text = fuzz::mutate(value.to_string().as_bytes(), &changes);
            if let Err(error) = parse_cli(&text) {
                prop_assert!(error.start + error.len <= text.len());
            }
        }
    }
}
