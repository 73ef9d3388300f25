//! RESP values, their encoding in RESP2 and RESP3, and how redis-cli prints them.

use std::{borrow::Cow, fmt};

use super::args::quote;

/// A RESP reply. RESP2 has no maps, sets, verbatim strings, doubles, booleans or pushes, so these
/// are converted for RESP2 clients as they are in Redis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// `+OK`: a short single-line string.
    Status(Cow<'static, str>),
    /// `-ERR ...`: the error code and message, without the leading dash.
    Error(String),
    Int(i64),
    Bulk(Vec<u8>),
    /// A null bulk string (`$-1`, in RESP3 `_`).
    Nil,
    /// A null array (`*-1`, in RESP3 `_`).
    NilArray,
    Array(Vec<Value>),
    /// Ordered key-value pairs. Encoded as a flat array in RESP2.
    Map(Vec<(Value, Value)>),
    Set(Vec<Value>),
    /// Text with a three-letter format tag such as `txt`. Encoded as a bulk string in RESP2.
    Verbatim {
        format: [u8; 3],
        text: Vec<u8>,
    },
    /// A double, formatted as Redis prints it. Encoded as a bulk string in RESP2.
    Double(String),
    /// Encoded as the integer 1 or 0 in RESP2.
    Bool(bool),
    /// An out-of-band message. Encoded as an array in RESP2.
    Push(Vec<Value>),
}

/// A connection's RESP version, as selected by `HELLO`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Protocol {
    #[default]
    Resp2,
    Resp3,
}

impl Value {
    /// Creates the reply `+OK`.
    pub fn ok() -> Self {
        Value::Status(Cow::Borrowed("OK"))
    }

    /// Creates a status reply, as in `Value::status("PONG")`.
    pub fn status(text: impl Into<Cow<'static, str>>) -> Self {
        Value::Status(text.into())
    }

    /// Creates an error reply, as in `Value::error("ERR syntax error")`.
    pub fn error(text: impl Into<String>) -> Self {
        Value::Error(text.into())
    }

    /// Creates a bulk string.
    pub fn bulk(bytes: impl AsRef<[u8]>) -> Self {
        Value::Bulk(bytes.as_ref().to_vec())
    }

    /// Creates a verbatim string of format `txt`, the reply type of INFO and CLUSTER NODES.
    pub fn text(text: impl AsRef<[u8]>) -> Self {
        Value::Verbatim { format: *b"txt", text: text.as_ref().to_vec() }
    }

    /// Creates an array of bulk strings.
    pub fn bulks<B: AsRef<[u8]>>(items: impl IntoIterator<Item = B>) -> Self {
        Value::Array(items.into_iter().map(Value::bulk).collect())
    }

    /// Creates a map whose keys are bulk strings.
    pub fn fields<'a>(fields: impl IntoIterator<Item = (&'a str, Value)>) -> Self {
        Value::Map(fields.into_iter().map(|(name, value)| (Value::bulk(name), value)).collect())
    }

    pub fn is_error(&self) -> bool {
        matches!(self, Value::Error(_))
    }

    /// Returns the bytes of any kind of string, including errors and doubles.
    pub fn as_bytes(&self) -> Option<&[u8]> {
        match self {
            Value::Status(text) => Some(text.as_bytes()),
            Value::Error(text) | Value::Double(text) => Some(text.as_bytes()),
            Value::Bulk(bytes) | Value::Verbatim { text: bytes, .. } => Some(bytes),
            _ => None,
        }
    }

    /// Returns the text of any kind of string, including errors and doubles, if it is UTF-8.
    pub fn as_str(&self) -> Option<&str> {
        match self {
            Value::Status(text) => Some(text),
            Value::Error(text) => Some(text),
            _ => self.as_bytes().and_then(|bytes| std::str::from_utf8(bytes).ok()),
        }
    }

    /// Returns the value of an integer reply.
    pub fn as_int(&self) -> Option<i64> {
        match self {
            Value::Int(number) => Some(*number),
            _ => None,
        }
    }

    /// Returns the items of an array, set or push.
    pub fn as_array(&self) -> Option<&[Value]> {
        match self {
            Value::Array(items) | Value::Set(items) | Value::Push(items) => Some(items),
            _ => None,
        }
    }

    /// Returns the key-value pairs of a map, or of the flat array that represents a map in RESP2.
    pub fn as_pairs(&self) -> Option<Vec<(&Value, &Value)>> {
        match self {
            Value::Map(pairs) => Some(pairs.iter().map(|(key, value)| (key, value)).collect()),
            Value::Array(items) if items.len().is_multiple_of(2) => {
                Some(items.as_chunks().0.iter().map(|[key, value]| (key, value)).collect())
            }
            _ => None,
        }
    }

    /// Returns the value with this name in a map, in either protocol.
    pub fn field(&self, name: &str) -> Option<&Value> {
        let (_, value) =
            self.as_pairs()?.into_iter().find(|(key, _)| key.as_str() == Some(name))?;
        Some(value)
    }

    /// Appends the encoded value. redis: networking.c addReply* @7.0.15
    pub fn encode(&self, protocol: Protocol, out: &mut Vec<u8>) {
        self.emit(protocol, out);
    }

    /// Returns the encoded value.
    pub fn to_bytes(&self, protocol: Protocol) -> Vec<u8> {
        let mut out = Vec::with_capacity(self.encoded_len(protocol));
        self.emit(protocol, &mut out);
        out
    }

    /// Returns the length of the encoded value in bytes, without encoding it.
    pub fn encoded_len(&self, protocol: Protocol) -> usize {
        if let Value::Status(text) = self {
            // Fast path for the most common reply: `+`, the text and CRLF.
            return text.len() + 3;
        }
        let mut len = Length(0);
        self.emit(protocol, &mut len);
        len.0
    }

    /// Converts the reply to RESP2. For example, maps become flat arrays.
    pub fn into_resp2(self) -> Self {
        let list = |items: Vec<Value>| items.into_iter().map(Value::into_resp2).collect();
        match self {
            Value::Map(pairs) => Value::Array(
                pairs
                    .into_iter()
                    .flat_map(|(key, value)| [key.into_resp2(), value.into_resp2()])
                    .collect(),
            ),
            Value::Array(items) | Value::Set(items) | Value::Push(items) => {
                Value::Array(list(items))
            }
            Value::Verbatim { text, .. } => Value::Bulk(text),
            Value::Double(text) => Value::Bulk(text.into_bytes()),
            Value::Bool(yes) => Value::Int(yes.into()),
            other => other,
        }
    }

    /// Formats the value as redis-cli does when its output is not a terminal, but without the final
    /// newline.
    ///
    /// redis: redis-cli.c cliFormatReplyRaw @7.0.15
    pub fn to_raw(&self) -> Vec<u8> {
        match self {
            Value::Nil | Value::NilArray => Vec::new(),
            Value::Error(text) => format!("{text}\n").into(),
            Value::Bool(yes) => if *yes { "(true)" } else { "(false)" }.into(),
            Value::Int(number) => number.to_string().into(),
            Value::Map(pairs) => {
                let lines =
                    pairs.iter().map(|(key, value)| [key.to_raw(), value.to_raw()].join(&b' '));
                lines.collect::<Vec<_>>().join(&b'\n')
            }
            _ => match self.as_array() {
                Some(items) => items.iter().map(Value::to_raw).collect::<Vec<_>>().join(&b'\n'),
                None => self.as_bytes().unwrap_or_default().to_vec(),
            },
        }
    }

    fn emit(&self, protocol: Protocol, out: &mut impl Sink) {
        let resp3 = protocol == Protocol::Resp3;
        match self {
            Value::Status(text) => write_line(out, b'+', text.as_bytes()),
            Value::Error(text) => write_line(out, b'-', text.as_bytes()),
            Value::Int(number) => {
                out.byte(b':');
                if *number < 0 {
                    out.byte(b'-');
                }
                out.number(number.unsigned_abs());
                out.put(b"\r\n");
            }
            Value::Bulk(bytes) => write_bulk(out, bytes),
            Value::Nil | Value::NilArray if resp3 => out.put(b"_\r\n"),
            Value::Nil => out.put(b"$-1\r\n"),
            Value::NilArray => out.put(b"*-1\r\n"),
            Value::Array(items) => write_list(out, protocol, b'*', items),
            Value::Set(items) => write_list(out, protocol, if resp3 { b'~' } else { b'*' }, items),
            Value::Push(items) => write_list(out, protocol, if resp3 { b'>' } else { b'*' }, items),
            Value::Map(pairs) => {
                let (kind, len) = if resp3 { (b'%', pairs.len()) } else { (b'*', pairs.len() * 2) };
                write_header(out, kind, len);
                for (key, value) in pairs {
                    key.emit(protocol, out);
                    value.emit(protocol, out);
                }
            }
            Value::Verbatim { format, text } if resp3 => {
                write_header(out, b'=', text.len() + 4);
                out.put(format);
                out.byte(b':');
                out.put(text);
                out.put(b"\r\n");
            }
            Value::Verbatim { text, .. } => write_bulk(out, text),
            Value::Double(text) if resp3 => write_line(out, b',', text.as_bytes()),
            Value::Double(text) => write_bulk(out, text.as_bytes()),
            Value::Bool(yes) if resp3 => out.put(if *yes { b"#t\r\n" } else { b"#f\r\n" }),
            Value::Bool(yes) => out.put(if *yes { b":1\r\n" } else { b":0\r\n" }),
        }
    }

    /// redis: redis-cli.c cliFormatReplyTTY @7.0.15
    fn write_tty(&self, out: &mut String, prefix: &str) {
        let text = match self {
            Value::Error(text) => format!("(error) {text}"),
            Value::Status(text) => text.to_string(),
            Value::Int(number) => format!("(integer) {number}"),
            Value::Double(text) => format!("(double) {text}"),
            Value::Bool(yes) => format!("({yes})"),
            Value::Nil | Value::NilArray => "(nil)".into(),
            Value::Bulk(bytes) => quote(bytes),
            Value::Verbatim { text, .. } => String::from_utf8_lossy(text).into_owned(),
            Value::Array(items) if items.is_empty() => "(empty array)".into(),
            Value::Push(items) if items.is_empty() => "(empty push)".into(),
            Value::Set(items) if items.is_empty() => "(empty set)".into(),
            Value::Map(pairs) if pairs.is_empty() => "(empty hash)".into(),
            Value::Array(_) | Value::Push(_) | Value::Set(_) | Value::Map(_) => {
                self.write_tty_items(out, prefix);
                return;
            }
        };
        out.push_str(&text);
        out.push('\n');
    }

    /// Writes the numbered items of an array, push, set or map.
    fn write_tty_items(&self, out: &mut String, prefix: &str) {
        let items = self.as_array().unwrap_or_default();
        let (mark, len) = match self {
            Value::Map(pairs) => ('#', pairs.len()),
            Value::Set(_) => ('~', items.len()),
            _ => (')', items.len()),
        };
        let width = decimal_len(len as u64);
        let inner = format!("{prefix}{}", " ".repeat(width + 2));
        let index = |out: &mut String, i: usize| {
            let lead = if i == 0 { "" } else { prefix };
            out.push_str(&format!("{lead}{:width$}{mark} ", i + 1));
        };
        if let Value::Map(pairs) = self {
            for (i, (key, value)) in pairs.iter().enumerate() {
                index(out, i);
                key.write_tty(out, &inner);
                out.pop();
                out.push_str(" => ");
                if value.is_multiline() {
                    out.push('\n');
                    out.push_str(&inner);
                }
                value.write_tty(out, &inner);
            }
        }
        for (i, item) in items.iter().enumerate() {
            index(out, i);
            item.write_tty(out, &inner);
        }
    }

    /// redis: redis-cli.c cliIsMultilineValueTTY @7.0.15
    fn is_multiline(&self) -> bool {
        match self {
            Value::Map(pairs) => {
                pairs.len() > 1 || pairs.iter().any(|(_, value)| value.is_multiline())
            }
            _ => self
                .as_array()
                .is_some_and(|items| items.len() > 1 || items.iter().any(Value::is_multiline)),
        }
    }
}

/// Formats the value like redis-cli on a terminal, without the final newline.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut out = String::new();
        self.write_tty(&mut out, "");
        f.write_str(out.strip_suffix('\n').unwrap_or(&out))
    }
}

/// Returns the number of decimal digits.
pub(super) fn decimal_len(number: u64) -> usize {
    if number < 10 { 1 } else { number.ilog10() as usize + 1 }
}

/// The encoder's output: either a byte buffer or a byte counter.
trait Sink {
    fn put(&mut self, bytes: &[u8]);
    fn byte(&mut self, byte: u8) {
        self.put(&[byte]);
    }

    fn number(&mut self, number: u64);
}

impl Sink for Vec<u8> {
    fn put(&mut self, bytes: &[u8]) {
        self.extend_from_slice(bytes);
    }

    fn number(&mut self, number: u64) {
        self.extend_from_slice(number.to_string().as_bytes());
    }
}

struct Length(usize);

impl Sink for Length {
    fn put(&mut self, bytes: &[u8]) {
        self.0 += bytes.len();
    }

    fn number(&mut self, number: u64) {
        self.0 += decimal_len(number);
    }
}

fn write_header(out: &mut impl Sink, kind: u8, len: usize) {
    out.byte(kind);
    out.number(len as u64);
    out.put(b"\r\n");
}

fn write_bulk(out: &mut impl Sink, bytes: &[u8]) {
    write_header(out, b'$', bytes.len());
    out.put(bytes);
    out.put(b"\r\n");
}

/// Writes a single-line reply. Embedded line breaks are replaced with spaces, because they would
/// terminate the reply early.
///
/// redis: networking.c addReplyErrorSdsEx @7.0.15
fn write_line(out: &mut impl Sink, kind: u8, text: &[u8]) {
    out.byte(kind);
    for part in text.split_inclusive(|&b| b == b'\r' || b == b'\n') {
        match part.split_last() {
            Some((b'\r' | b'\n', rest)) => {
                out.put(rest);
                out.byte(b' ');
            }
            _ => out.put(part),
        }
    }
    out.put(b"\r\n");
}

fn write_list(out: &mut impl Sink, protocol: Protocol, kind: u8, items: &[Value]) {
    write_header(out, kind, items.len());
    for item in items {
        item.emit(protocol, out);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wire(value: &Value, protocol: Protocol) -> String {
        let bytes = value.to_bytes(protocol);
        assert_eq!(bytes.len(), value.encoded_len(protocol), "{value:?}");
        String::from_utf8(bytes).unwrap()
    }

    #[test]
    fn encodes_in_resp2_and_resp3() {
        let map = Value::Map(vec![
            (Value::bulk("a"), Value::Int(-12)),
            (Value::bulk("b"), Value::Array(vec![Value::Nil, Value::NilArray, Value::Bool(true)])),
        ]);
        assert_eq!(
            wire(&map, Protocol::Resp2),
            "*4\r\n$1\r\na\r\n:-12\r\n$1\r\nb\r\n*3\r\n$-1\r\n*-1\r\n:1\r\n"
        );
        assert_eq!(
            wire(&map, Protocol::Resp3),
            "%2\r\n$1\r\na\r\n:-12\r\n$1\r\nb\r\n*3\r\n_\r\n_\r\n#t\r\n"
        );
        assert_eq!(wire(&map, Protocol::Resp2), wire(&map.clone().into_resp2(), Protocol::Resp2));
        assert_eq!(wire(&Value::text("hi"), Protocol::Resp2), "$2\r\nhi\r\n");
        assert_eq!(wire(&Value::text("hi"), Protocol::Resp3), "=6\r\ntxt:hi\r\n");
        assert_eq!(wire(&Value::Double("0.5".into()), Protocol::Resp3), ",0.5\r\n");
        assert_eq!(wire(&Value::Push(vec![Value::ok()]), Protocol::Resp3), ">1\r\n+OK\r\n");
        assert_eq!(wire(&Value::error("ERR a\r\nb"), Protocol::Resp2), "-ERR a  b\r\n");
        assert_eq!(wire(&Value::Int(i64::MIN), Protocol::Resp2), ":-9223372036854775808\r\n");
    }

    #[test]
    fn prints_like_redis_cli() {
        let shown = |value: Value| value.to_string();
        assert_eq!(shown(Value::ok()), "OK");
        assert_eq!(shown(Value::error("ERR syntax error")), "(error) ERR syntax error");
        assert_eq!(shown(Value::Int(3)), "(integer) 3");
        assert_eq!(shown(Value::bulk("a\n\"b\"")), r#""a\n\"b\"""#);
        assert_eq!(shown(Value::Nil), "(nil)");
        assert_eq!(shown(Value::Array(vec![])), "(empty array)");
        let mut nested = vec![Value::bulk("x"); 9];
        nested.push(Value::Array(vec![
            Value::Int(1),
            Value::Array(vec![Value::bulk("y"), Value::Nil]),
        ]));
        let text = shown(Value::Array(nested));
        let last: Vec<&str> = text.lines().skip(8).collect();
        assert_eq!(last, [" 9) \"x\"", "10) 1) (integer) 1", "    2) 1) \"y\"", "       2) (nil)"]);
        let map = Value::Map(vec![
            (Value::bulk("k"), Value::Int(1)),
            (Value::bulk("l"), Value::Array(vec![Value::Int(1), Value::Int(2)])),
        ]);
        assert_eq!(
            shown(map.clone()),
            "1# \"k\" => (integer) 1\n2# \"l\" => \n   1) (integer) 1\n   2) (integer) 2"
        );
        assert_eq!(map.to_raw(), b"k 1\nl 1\n2");
    }
}
