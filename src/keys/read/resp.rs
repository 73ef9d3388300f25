//! Counts the keys in RESP replies.

use std::io::{BufRead, BufReader, Read};

use super::scan::ListStart;
use super::{BUFFER_BYTES, InputError, KeyCounts, Reading, check_length};
use engine::base::tr;

/// Maximum nesting depth of a reply.
const MAX_DEPTH: usize = 64;

/// Counts the keys in a series of RESP replies: KEYS and SCAN replies, sets, and single bulk
/// strings. Skips SCAN cursors and maps, such as the reply to HELLO 3.
pub fn count(input: impl Read, reading: Reading<'_>) -> Result<KeyCounts, InputError> {
    let mut reader = RespReader { input: BufReader::with_capacity(BUFFER_BYTES, input), offset: 0 };
    let mut counted = reading.empty_counts();
    let mut open: Vec<OpenList> = Vec::new();
    let mut start = ListStart::default();
    let mut key = Vec::new();
    let mut is_first = false;
    while let Some(header) = reader.read_header()? {
        let has_keys = open.last().is_none_or(|list| list.has_keys);
        // Attributes do not count as elements of a list.
        if let Some(list) = open.last_mut()
            && !matches!(header, RespHeader::List(ListKind::Attributes, _))
        {
            list.remaining -= 1;
        }
        if matches!(header, RespHeader::List(..)) {
            start.drop_cursor();
        }
        match header {
            RespHeader::Verbatim(len @ 0..) => reader.read_bulk(len, &mut key)?,
            RespHeader::Bulk(len @ 0..) => {
                reader.read_bulk(len, &mut key)?;
                if has_keys {
                    start.add(&key, is_first, &mut counted);
                }
            }
            RespHeader::Number if has_keys && !open.is_empty() => {
                let what = tr!(
                    "the reply has a number, so it is not a list of keys",
                    "响应中有数字，所以它不是键的列表"
                );
                return Err(InputError::Syntax { at: reader.offset, what });
            }
            RespHeader::List(kind, len @ 1..) => {
                if open.len() == MAX_DEPTH {
                    let what = tr!("the reply is nested too deeply", "响应嵌套得太深");
                    return Err(InputError::Syntax { at: reader.offset, what });
                }
                let has_pairs = matches!(kind, ListKind::Map | ListKind::Attributes);
                open.push(OpenList {
                    remaining: if has_pairs { len as u64 * 2 } else { len as u64 },
                    has_keys: has_keys && matches!(kind, ListKind::Array | ListKind::Set),
                });
            }
            _ => {}
        }
        is_first = matches!(header, RespHeader::List(ListKind::Array, 2));
        while open.pop_if(|list| list.remaining == 0).is_some() {
            start.release(&mut counted);
        }
    }
    let Some(&OpenList { remaining: left, .. }) = open.last() else { return Ok(counted) };
    let more = support::counted(left, "more element", "个元素");
    let what =
        tr!("the reply is cut off: {more} should follow", "响应被截断了：后面应当还有 {more}");
    Err(InputError::Syntax { at: reader.offset, what })
}

/// The first line of a value, with its length. A negative length means null.
#[derive(Clone, Copy)]
enum RespHeader {
    Bulk(i64),
    Verbatim(i64),
    List(ListKind, i64),
    Number,
    /// Any other value that fits in its line.
    Simple,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ListKind {
    Array,
    Set,
    Push,
    Map,
    Attributes,
}

impl RespHeader {
    fn parse(line: &[u8]) -> Result<RespHeader, String> {
        let Some(text) = line.strip_suffix(b"\r\n") else {
            return Err(tr!(
                "expected a line of RESP, which ends with CR LF",
                "这里应当是一行以 CR LF 结尾的 RESP"
            ));
        };
        match text.first() {
            Some(b'$') => Ok(RespHeader::Bulk(length_in(text)?)),
            Some(b'=') => Ok(RespHeader::Verbatim(length_in(text)?)),
            Some(b'*') => Ok(RespHeader::List(ListKind::Array, length_in(text)?)),
            Some(b'~') => Ok(RespHeader::List(ListKind::Set, length_in(text)?)),
            Some(b'>') => Ok(RespHeader::List(ListKind::Push, length_in(text)?)),
            Some(b'%') => Ok(RespHeader::List(ListKind::Map, length_in(text)?)),
            Some(b'|') => Ok(RespHeader::List(ListKind::Attributes, length_in(text)?)),
            Some(b':' | b',' | b'(') => Ok(RespHeader::Number),
            Some(b'+' | b'_' | b'#') => Ok(RespHeader::Simple),
            Some(b'-' | b'!') => Err(tr!(
                "the reply is an error: {}",
                "响应是一条错误：{}",
                text[1..].escape_ascii()
            )),
            _ => {
                let start = text[..text.len().min(40)].escape_ascii();
                Err(tr!(
                    "'{start}' is not RESP: lines start with one of * $ + : -",
                    "'{start}' 不是 RESP：每行应以 * $ + : - 之一开头"
                ))
            }
        }
    }
}

fn length_in(header: &[u8]) -> Result<i64, String> {
    let length = std::str::from_utf8(&header[1..]).ok().and_then(|digits| digits.parse().ok());
    length.ok_or_else(|| {
        tr!(
            "expected a number after the first character of '{}'",
            "'{}' 的第一个字符之后应当是数字",
            header.escape_ascii()
        )
    })
}

/// An array that is being read.
struct OpenList {
    /// Number of elements left to read.
    remaining: u64,
    has_keys: bool,
}

struct RespReader<R> {
    input: BufReader<R>,
    offset: u64,
}

impl<R: Read> RespReader<R> {
    fn read_header(&mut self) -> Result<Option<RespHeader>, InputError> {
        let at = self.offset;
        let mut line = Vec::new();
        // The longest lines are error messages, which are much shorter than this.
        self.offset += (&mut self.input).take(64 << 10).read_until(b'\n', &mut line)? as u64;
        if line.is_empty() {
            return Ok(None);
        }
        RespHeader::parse(&line).map(Some).map_err(|what| InputError::Syntax { at, what })
    }

    fn read_bulk(&mut self, len: i64, key: &mut Vec<u8>) -> Result<(), InputError> {
        let at = self.offset;
        let len = usize::try_from(len).unwrap_or(usize::MAX);
        check_length(len, at)?;
        key.clear();
        // Don't preallocate `len` bytes, because the length may be bogus.
        let got = (&mut self.input).take(len as u64).read_to_end(key)?;
        let mut end = [0; 2];
        let ended = got == len && self.input.read_exact(&mut end).is_ok() && end == *b"\r\n";
        self.offset += got as u64 + 2;
        if !ended {
            let what = tr!(
                "the string of {len} bytes is cut off, or not followed by CR LF",
                "长度为 {len} 字节的字符串被截断了，或者后面没有 CR LF"
            );
            return Err(InputError::Syntax { at, what });
        }
        Ok(())
    }
}
