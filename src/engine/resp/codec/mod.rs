//! Incremental RESP parsers for requests (server side) and replies (client side). Both enforce size
//! limits and never panic.

mod reply;
mod request;

use super::value::Value;

pub use reply::ReplyReader;
pub use request::{RequestLimits, RequestReader};

/// Maximum length of an inline request or a length header. redis: server.h
/// PROTO_INLINE_MAX_SIZE @7.0.15
const MAX_LINE: usize = 64 * 1024;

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
        #![proptest_config(ProptestConfig::with_cases(testkit::fuzz::cases(300)))]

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
