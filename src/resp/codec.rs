//! Incremental RESP parsers for requests (server side) and replies (client side). Both enforce size
//! limits and never panic.

use super::{args::split_args, value::Value};

/// Maximum length of an inline request or a length header. redis: server.h
/// PROTO_INLINE_MAX_SIZE @7.0.15
const MAX_LINE: usize = 64 * 1024;

const MAX_WORDS_BEFORE_AUTH: i64 = 10;
const MAX_BULK_BEFORE_AUTH: i64 = 16_384;

/// Maximum nesting depth of a reply.
const MAX_DEPTH: usize = 64;
/// The header of a list reserves memory for at most this many items.
const MAX_RESERVED_ITEMS: usize = 1024;
/// Consumed bytes stay in a buffer until there are more than this many.
const MIN_DISCARDED: usize = 4096;

const CRLF: &[u8] = b"\r\n";

/// A protocol error in a request. The server sends it as an error reply and then closes the
/// connection.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Protocol error: {0}")]
pub struct ProtocolError(pub String);

impl ProtocolError {
    /// Returns the error reply: `ERR Protocol error: ...`.
    pub fn reply(&self) -> Value {
        Value::Error(format!("ERR {self}"))
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestLimits {
    /// Maximum size of an argument in bytes: `proto-max-bulk-len`.
    pub max_bulk: u64,
    /// Maximum number of unread bytes: `client-query-buffer-limit`.
    pub max_buffer: usize,
    /// Whether the client has yet to authenticate. Until it does, requests are limited to 10
    /// arguments of 16,384 bytes each.
    pub must_authenticate: bool,
}

impl Default for RequestLimits {
    fn default() -> Self {
        RequestLimits { max_bulk: 512 << 20, max_buffer: 1 << 30, must_authenticate: false }
    }
}

/// Reads requests, inline or as arrays of bulk strings.
///
/// redis: networking.c processInputBuffer, processInlineBuffer, processMultibulkBuffer @7.0.15
#[derive(Clone, Debug, Default)]
pub struct RequestReader {
    buffer: Buffer,
    limits: RequestLimits,
    /// Arguments parsed so far for the current request.
    words: Vec<Vec<u8>>,
    words_left: u64,
    bulk_len: Option<usize>,
    failed: bool,
}

impl RequestReader {
    pub fn new(limits: RequestLimits) -> Self {
        RequestReader { limits, ..Default::default() }
    }

    /// Changes the limits, for instance after AUTH.
    pub fn set_limits(&mut self, limits: RequestLimits) {
        self.limits = limits;
    }

    /// Buffers received bytes. Returns false if the buffer limit is exceeded, in which case Redis
    /// closes the connection without a reply. After a protocol error, input is discarded.
    pub fn feed(&mut self, bytes: &[u8]) -> bool {
        if self.failed {
            return true;
        }
        self.buffer.feed(bytes);
        self.buffer.rest().len() <= self.limits.max_buffer
    }

    /// Returns the next complete request, if any. An empty line or array yields an empty list.
    /// Redis ignores such requests, but treats them as keepalives if they come from a replica.
    pub fn next_request(&mut self) -> Result<Option<Vec<Vec<u8>>>, ProtocolError> {
        if self.failed {
            return Ok(None);
        }
        let result = match self.buffer.rest().first() {
            _ if self.words_left > 0 => self.read_bulks(),
            None => Ok(None),
            Some(b'*') => self.read_array(),
            Some(_) => self.read_inline(),
        };
        self.failed = result.is_err();
        result
    }

    fn read_inline(&mut self) -> Result<Option<Vec<Vec<u8>>>, ProtocolError> {
        let rest = self.buffer.rest();
        let Some(end) = find_before_nul(rest, b'\n') else {
            return if rest.len() > MAX_LINE { fail("too big inline request") } else { Ok(None) };
        };
        let line = rest[..end].strip_suffix(b"\r").unwrap_or(&rest[..end]);
        let Ok(words) = split_args(line) else { return fail("unbalanced quotes in request") };
        self.buffer.skip(end + 1);
        Ok(Some(words))
    }

    fn read_array(&mut self) -> Result<Option<Vec<Vec<u8>>>, ProtocolError> {
        let Some(line) = self.buffer.header_line("too big mbulk count string")? else {
            return Ok(None);
        };
        let count = integer(&line[1..]).filter(|&count| count <= i64::from(i32::MAX));
        let taken = line.len() + CRLF.len();
        match count {
            None => return fail("invalid multibulk length"),
            Some(count) if count > MAX_WORDS_BEFORE_AUTH && self.limits.must_authenticate => {
                return fail("unauthenticated multibulk length");
            }
            Some(count) => {
                self.buffer.skip(taken);
                self.words_left = count.max(0) as u64;
            }
        }
        if self.words_left == 0 { Ok(Some(Vec::new())) } else { self.read_bulks() }
    }

    fn read_bulks(&mut self) -> Result<Option<Vec<Vec<u8>>>, ProtocolError> {
        while self.words_left > 0 {
            if self.bulk_len.is_none() {
                self.bulk_len = self.read_bulk_len()?;
            }
            let Some(len) = self.bulk_len else { return Ok(None) };
            let rest = self.buffer.rest();
            if rest.len() < len + CRLF.len() {
                return Ok(None);
            }
            self.words.push(rest[..len].to_vec());
            self.buffer.skip(len + CRLF.len());
            self.bulk_len = None;
            self.words_left -= 1;
        }
        Ok(Some(std::mem::take(&mut self.words)))
    }

    /// Reads the `$LENGTH` line before an argument. Returns `None` if more input is needed.
    fn read_bulk_len(&mut self) -> Result<Option<usize>, ProtocolError> {
        let Some(line) = self.buffer.header_line("too big bulk count string")? else {
            return Ok(None);
        };
        let digits = match line {
            [b'$', digits @ ..] => digits,
            [0, ..] => return fail("expected '$', got '"),
            [] | [b'\r' | b'\n', ..] => return fail("expected '$', got ' '"),
            [other, ..] => return fail(format!("expected '$', got '{}'", *other as char)),
        };
        let len = match integer(digits) {
            Some(len @ 0..) if len as u64 <= self.limits.max_bulk => len,
            _ => return fail("invalid bulk length"),
        };
        if len > MAX_BULK_BEFORE_AUTH && self.limits.must_authenticate {
            return fail("unauthenticated bulk length");
        }
        let taken = line.len() + CRLF.len();
        self.buffer.skip(taken);
        Ok(Some(len as usize))
    }
}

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
            let Some(&kind) = line.first() else {
                return fail("an empty line where a reply begins");
            };
            let body = &line[1..];
            let value = match kind {
                b'+' => Some(Value::status(text(body)?)),
                b'-' => Some(Value::Error(text(body)?)),
                b',' => Some(Value::Double(text(body)?)),
                b':' => Some(Value::Int(integer(body).ok_or_else(|| error("bad integer value"))?)),
                b'_' if body.is_empty() => Some(Value::Nil),
                b'#' if body == b"t" => Some(Value::Bool(true)),
                b'#' if body == b"f" => Some(Value::Bool(false)),
                b'$' if body == b"-1" => Some(Value::Nil),
                b'*' if body == b"-1" => Some(Value::NilArray),
                b'$' | b'!' | b'=' | b'*' | b'%' | b'~' | b'>' => {
                    let len = integer(body).and_then(|len| usize::try_from(len).ok());
                    let Some(len) = len.filter(|&len| len <= self.max_len) else {
                        return fail("length out of range");
                    };
                    if matches!(kind, b'$' | b'!' | b'=') {
                        self.string = Some(OpenString { kind, len });
                        None
                    } else {
                        self.open_list(kind, len)?
                    }
                }
                other => return fail(format!("got {} as reply type byte", super::quote(&[other]))),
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

/// The receive buffer. Consumed bytes are discarded in batches to keep parsing linear in the input
/// size.
#[derive(Clone, Debug, Default)]
struct Buffer {
    bytes: Vec<u8>,
    read: usize,
    /// Number of bytes after `read` that have already been searched for `\r`.
    scanned: usize,
}

impl Buffer {
    fn feed(&mut self, bytes: &[u8]) {
        if self.read > MIN_DISCARDED && self.read * 2 > self.bytes.len() {
            self.bytes.drain(..self.read);
            self.read = 0;
        }
        self.bytes.extend_from_slice(bytes);
    }

    fn rest(&self) -> &[u8] {
        &self.bytes[self.read..]
    }

    fn skip(&mut self, len: usize) {
        self.read += len;
        self.scanned = 0;
    }

    /// Returns the line before the next `\r`. Returns `None` until the byte after the `\r` has
    /// arrived.
    fn header_line(&mut self, too_big: &str) -> Result<Option<&[u8]>, ProtocolError> {
        let len = self.rest().len();
        match find_before_nul(&self.rest()[self.scanned..], b'\r').map(|end| end + self.scanned) {
            None if len > MAX_LINE => fail(too_big),
            None => {
                // As in C, the search stops at a NUL byte.
                let nul = self.rest()[self.scanned..].iter().position(|&b| b == 0);
                self.scanned = nul.map_or(len, |nul| self.scanned + nul);
                Ok(None)
            }
            Some(end) if end + CRLF.len() > len => Ok(None),
            Some(end) => Ok(Some(&self.bytes[self.read..self.read + end])),
        }
    }
}

/// Finds a byte like C's `strchr`, which stops at the first NUL.
fn find_before_nul(bytes: &[u8], wanted: u8) -> Option<usize> {
    bytes.iter().position(|&b| b == wanted || b == 0).filter(|&i| bytes[i] == wanted)
}

/// Parses a 64-bit integer in canonical form, without a plus sign or leading zeros. redis: util.c
/// string2ll @7.0.15
pub fn integer(text: &[u8]) -> Option<i64> {
    let digits = text.strip_prefix(b"-").unwrap_or(text);
    if text != b"0" && !digits.first().is_some_and(|d| (b'1'..=b'9').contains(d)) {
        return None;
    }
    // An i64 has at most 19 digits, and a 19-digit number cannot overflow a u64.
    if digits.len() > 19 {
        return None;
    }
    let mut n = 0;
    for digit in digits {
        let digit = digit.wrapping_sub(b'0');
        if digit > 9 {
            return None;
        }
        n = 10 * n + u64::from(digit);
    }
    if digits.len() < text.len() { 0i64.checked_sub_unsigned(n) } else { n.try_into().ok() }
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

fn error(why: impl Into<String>) -> ProtocolError {
    ProtocolError(why.into())
}

fn fail<T>(why: impl Into<String>) -> Result<T, ProtocolError> {
    Err(error(why))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::resp::{Protocol, encode_command};

    fn requests(bytes: &[u8], piece: usize) -> Result<Vec<Vec<Vec<u8>>>, String> {
        let mut reader = RequestReader::default();
        let mut found = Vec::new();
        for piece in bytes.chunks(piece.max(1)) {
            assert!(reader.feed(piece));
            while let Some(words) = reader.next_request().map_err(|e| e.to_string())? {
                found.push(words);
            }
        }
        Ok(found)
    }

    fn replies(bytes: &[u8], piece: usize) -> Result<Vec<Value>, String> {
        let mut reader = ReplyReader::new(1 << 20);
        let mut found = Vec::new();
        for piece in bytes.chunks(piece.max(1)) {
            reader.feed(piece);
            while let Some(value) = reader.next_reply().map_err(|e| e.to_string())? {
                found.push(value);
            }
        }
        Ok(found)
    }

    #[test]
    fn reads_requests_in_pieces_of_any_size() {
        let bytes =
            b"*2\r\n$3\r\nGET\r\n$2\r\nk\n\r\nPING \"a b\"\r\n\n*0\r\n*1\r\n$0\r\n\r\n*-5\r\n";
        let want: Vec<Vec<Vec<u8>>> = vec![
            vec![b"GET".to_vec(), b"k\n".to_vec()],
            vec![b"PING".to_vec(), b"a b".to_vec()],
            vec![],
            vec![],
            vec![vec![]],
            vec![],
        ];
        for piece in 1..bytes.len() {
            assert_eq!(requests(bytes, piece).as_ref(), Ok(&want), "{piece}");
        }
    }

    /// Checks that the error messages are the same as in Redis's networking.c.
    #[test]
    fn refuses_broken_requests() {
        let error = |bytes: &[u8]| requests(bytes, bytes.len()).unwrap_err();
        assert_eq!(error(b"*x\r\n"), "Protocol error: invalid multibulk length");
        assert_eq!(error(b"*2147483648\r\n"), "Protocol error: invalid multibulk length");
        assert_eq!(error(b"*1\r\nx1\r\n"), "Protocol error: expected '$', got 'x'");
        assert_eq!(error(b"*1\r\n$-1\r\n"), "Protocol error: invalid bulk length");
        assert_eq!(error(b"*1\r\n$536870913\r\n"), "Protocol error: invalid bulk length");
        assert_eq!(error(b"set \"a\r\n"), "Protocol error: unbalanced quotes in request");
        assert_eq!(error(&[b'a'; 65537]), "Protocol error: too big inline request");
        let long = [b"*".to_vec(), vec![b'1'; 65537]].concat();
        assert_eq!(error(&long), "Protocol error: too big mbulk count string");
        let long = [b"*1\r\n$".to_vec(), vec![b'1'; 65537]].concat();
        assert_eq!(error(&long), "Protocol error: too big bulk count string");
        let mut reader =
            RequestReader::new(RequestLimits { must_authenticate: true, ..Default::default() });
        reader.feed(b"*11\r\n");
        assert_eq!(reader.next_request().unwrap_err().0, "unauthenticated multibulk length");
        assert_eq!(reader.next_request(), Ok(None), "nothing is read after an error");
    }

    #[test]
    fn refuses_broken_replies() {
        for bytes in [
            "?\r\n",
            "$x\r\n",
            ":1x\r\n",
            "$1\r\nabc",
            "=2\r\nab\r\n",
            "%99999999\r\n",
            "\r\n",
            "#y\r\n",
        ] {
            assert!(replies(bytes.as_bytes(), 1).is_err(), "{bytes:?}");
        }
        assert!(replies("*1\r\n".repeat(65).as_bytes(), 7).unwrap_err().contains("too deep"));
        assert_eq!(replies("*1\r\n".repeat(64).as_bytes(), 7), Ok(vec![]));
    }

    fn any_value() -> impl Strategy<Value = Value> {
        let line = "[ -~]{0,12}";
        let bytes = || prop::collection::vec(any::<u8>(), 0..20);
        let leaf = prop_oneof![
            line.prop_map(Value::status),
            line.prop_map(Value::Error),
            any::<i64>().prop_map(Value::Int),
            bytes().prop_map(Value::Bulk),
            Just(Value::Nil),
            bytes().prop_map(|text| Value::Verbatim { format: *b"txt", text }),
            any::<bool>().prop_map(Value::Bool),
            Just(Value::Double("3.25".into())),
        ];
        leaf.prop_recursive(4, 40, 6, |inner| {
            let list = || prop::collection::vec(inner.clone(), 0..6);
            prop_oneof![
                list().prop_map(Value::Array),
                list().prop_map(Value::Set),
                list().prop_map(Value::Push),
                prop::collection::vec((inner.clone(), inner.clone()), 0..4).prop_map(Value::Map),
            ]
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(crate::base::fuzz::cases(300)))]

        #[test]
        fn replies_come_back(values in prop::collection::vec(any_value(), 0..4), piece in 1usize..50) {
            let mut bytes = Vec::new();
            for value in &values {
                value.encode(Protocol::Resp3, &mut bytes);
            }
            prop_assert_eq!(replies(&bytes, piece), Ok(values.clone()));
            let mut bytes = Vec::new();
            for value in &values {
                value.encode(Protocol::Resp2, &mut bytes);
            }
            let flat: Vec<Value> = values.into_iter().map(Value::into_resp2).collect();
            prop_assert_eq!(bytes.len(), flat.iter().map(|v| v.encoded_len(Protocol::Resp2)).sum::<usize>());
            prop_assert_eq!(replies(&bytes, piece), Ok(flat));
        }

        #[test]
        fn requests_come_back(
            words in prop::collection::vec(prop::collection::vec(any::<u8>(), 0..30), 1..8),
            piece in 1usize..50,
        ) {
            let mut bytes = Vec::new();
            encode_command(&words, &mut bytes);
            prop_assert_eq!(requests(&bytes, piece), Ok(vec![words]));
        }

        /// Mutated input never causes a panic, and whether it is accepted does not depend on how it
        /// is chunked.
        #[test]
        fn mutated_bytes_never_panic(
            value in any_value(),
            changes in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 0..6),
            cut in any::<prop::sample::Index>(),
            piece in 1usize..20,
        ) {
            let mut bytes = value.to_bytes(Protocol::Resp3);
            bytes.extend_from_slice(b"*2\r\n$3\r\nGET\r\n$1\r\nk\r\nSET a \"b c\"\r\n");
            for (at, byte) in changes {
                let at = at.index(bytes.len());
                bytes[at] = byte;
            }
            bytes.truncate(cut.index(bytes.len()) + 1);
            prop_assert_eq!(replies(&bytes, piece).is_ok(), replies(&bytes, bytes.len()).is_ok());
            prop_assert_eq!(requests(&bytes, piece).is_ok(), requests(&bytes, bytes.len()).is_ok());
        }
    }
}
