//! Parses the replies that a client receives.

use super::{Buffer, CRLF, ProtocolError, error, fail, integer};
use crate::resp::quote;
use crate::resp::value::Value;

/// Maximum nesting depth of a reply.
const MAX_DEPTH: usize = 64;
/// The header of a list reserves memory for at most this many items.
const MAX_RESERVED_ITEMS: usize = 1024;

/// Parses RESP2 and RESP3 replies. Strings that [`Value`] stores as text must be valid UTF-8.
#[derive(Clone, Debug)]
pub struct ReplyReader {
    buffer: Buffer,
    /// Maximum string length in bytes, and maximum list length in items.
    max_len: usize,
    /// Incomplete lists, outermost first.
    open_lists: Vec<OpenList>,
    string: Option<OpenString>,
}

/// A string of which only the header has been read.
#[derive(Clone, Copy, Debug)]
struct OpenString {
    kind: u8,
    len: usize,
}

#[derive(Clone, Debug)]
struct OpenList {
    kind: u8,
    left: usize,
    items: Vec<Value>,
}

/// The first line of a value.
enum ReplyLine {
    /// A value that has no more than this line.
    Value(Value),
    String(OpenString),
    List {
        kind: u8,
        len: usize,
    },
}

impl ReplyLine {
    fn parse(line: &[u8], max_len: usize) -> Result<ReplyLine, ProtocolError> {
        let Some((&kind, body)) = line.split_first() else {
            return fail("an empty line where a reply begins");
        };
        let value = match kind {
            b'+' => Value::status(text(body)?),
            b'-' => Value::Error(text(body)?),
            b',' => Value::Double(text(body)?),
            b':' => Value::Int(integer(body).ok_or_else(|| error("bad integer value"))?),
            b'_' if body.is_empty() => Value::Nil,
            b'#' if body == b"t" => Value::Bool(true),
            b'#' if body == b"f" => Value::Bool(false),
            b'$' if body == b"-1" => Value::Nil,
            b'*' if body == b"-1" => Value::NilArray,
            b'$' | b'!' | b'=' => {
                return Ok(ReplyLine::String(OpenString { kind, len: length(body, max_len)? }));
            }
            b'*' | b'%' | b'~' | b'>' => {
                return Ok(ReplyLine::List { kind, len: length(body, max_len)? });
            }
            other => return fail(format!("got {} as reply type byte", quote(&[other]))),
        };
        Ok(ReplyLine::Value(value))
    }
}

fn length(digits: &[u8], max_len: usize) -> Result<usize, ProtocolError> {
    let len = integer(digits).and_then(|len| usize::try_from(len).ok());
    len.filter(|&len| len <= max_len).ok_or_else(|| error("length out of range"))
}

impl Default for ReplyReader {
    fn default() -> Self {
        ReplyReader::new(512 << 20)
    }
}

impl ReplyReader {
    /// Creates a reader that rejects strings of more than `max_len` bytes and lists of more than
    /// `max_len` items.
    pub fn new(max_len: usize) -> Self {
        ReplyReader { buffer: Buffer::default(), max_len, open_lists: Vec::new(), string: None }
    }

    pub fn feed(&mut self, bytes: &[u8]) {
        self.buffer.feed(bytes);
    }

    /// Returns the next complete reply, if any. After an error the reader must not be used again.
    pub fn next_reply(&mut self) -> Result<Option<Value>, ProtocolError> {
        while let Some(value) = self.read_leaf()? {
            let mut complete = Some(value);
            // Close all lists that this value completes.
            while let Some(value) = complete {
                let Some(list) = self.open_lists.last_mut() else { return Ok(Some(value)) };
                list.items.push(value);
                list.left -= 1;
                complete = self.open_lists.pop_if(|list| list.left == 0).map(close_list);
            }
        }
        Ok(None)
    }

    /// Reads the next scalar or empty list, opening any lists that start before it. Returns `None`
    /// if more input is needed.
    fn read_leaf(&mut self) -> Result<Option<Value>, ProtocolError> {
        loop {
            if let Some(string) = self.string {
                return self.read_string(string);
            }
            let Some(line) = self.buffer.header_line("too big line in a reply")? else {
                return Ok(None);
            };
            let taken = line.len() + CRLF.len();
            let value = match ReplyLine::parse(line, self.max_len)? {
                ReplyLine::Value(value) => Some(value),
                ReplyLine::String(string) => {
                    self.string = Some(string);
                    None
                }
                ReplyLine::List { kind, len } => self.open_list(kind, len)?,
            };
            self.buffer.skip(taken);
            if let Some(value) = value {
                return Ok(Some(value));
            }
        }
    }

    fn read_string(&mut self, string: OpenString) -> Result<Option<Value>, ProtocolError> {
        let OpenString { kind, len } = string;
        let rest = self.buffer.rest();
        if rest.len() < len + CRLF.len() {
            return Ok(None);
        }
        let (bytes, end) = rest[..len + CRLF.len()].split_at(len);
        if end != CRLF {
            return fail("a string does not end with a line end");
        }
        let value = string_value(kind, bytes)?;
        self.buffer.skip(len + CRLF.len());
        self.string = None;
        Ok(Some(value))
    }

    /// Starts parsing a list. An empty list is already complete and is returned immediately.
    fn open_list(&mut self, kind: u8, len: usize) -> Result<Option<Value>, ProtocolError> {
        let left = if kind == b'%' { len.saturating_mul(2) } else { len };
        let list = OpenList { kind, left, items: Vec::with_capacity(left.min(MAX_RESERVED_ITEMS)) };
        if left == 0 {
            return Ok(Some(close_list(list)));
        }
        if self.open_lists.len() >= MAX_DEPTH {
            return fail("nested too deep");
        }
        self.open_lists.push(list);
        Ok(None)
    }
}

fn string_value(kind: u8, bytes: &[u8]) -> Result<Value, ProtocolError> {
    match (kind, bytes) {
        (b'$', _) => Ok(Value::Bulk(bytes.to_vec())),
        (b'!', _) => Ok(Value::Error(text(bytes)?)),
        (_, &[a, b, c, b':', ref rest @ ..]) => {
            Ok(Value::Verbatim { format: [a, b, c], text: rest.to_vec() })
        }
        _ => fail("a verbatim string without its format"),
    }
}

fn close_list(list: OpenList) -> Value {
    match list.kind {
        b'~' => Value::Set(list.items),
        b'>' => Value::Push(list.items),
        b'%' => {
            let mut items = list.items.into_iter();
            Value::Map(std::iter::from_fn(|| items.next().zip(items.next())).collect())
        }
        _ => Value::Array(list.items),
    }
}

fn text(bytes: &[u8]) -> Result<String, ProtocolError> {
    String::from_utf8(bytes.to_vec()).map_err(|_| error("a line that is not UTF-8"))
}
