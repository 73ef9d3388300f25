//! Counts the keys in RESP replies.

use std::io::{BufRead, BufReader, Read};

use super::{InputError, KeyCounts, check_length};
use crate::base::tr;

/// Maximum nesting depth of a reply.
const MAX_DEPTH: usize = 64;

/// Counts the keys in a series of RESP replies: KEYS and SCAN replies, sets, and single bulk
/// strings. Skips SCAN cursors and maps, such as the reply to HELLO 3.
pub fn count(input: impl Read) -> Result<KeyCounts, InputError> {
    let mut reader = RespReader { input: BufReader::with_capacity(1 << 18, input), offset: 0 };
    let mut counted = KeyCounts::default();
    let mut open: Vec<OpenList> = Vec::new();
    let mut key = Vec::new();
    while let Some((kind, number)) = reader.read_header()? {
        let is_list = matches!(kind, b'*' | b'~' | b'>' | b'%' | b'|');
        let skipped = open.last().is_some_and(|l| l.is_skipped);
        if let Some(list) = open.last_mut() {
            // If an array follows, the first element is a SCAN cursor.
            let is_cursor = is_list && list.remaining == 1;
            if let Some(first) = list.first.take()
                && !is_cursor
            {
                counted.add_key(&first);
            }
            // Attributes do not count as elements of the array.
            list.remaining -= u64::from(kind != b'|');
        }
        if matches!(kind, b'$' | b'=') && number >= 0 {
            reader.read_bulk(number, &mut key)?;
            match open.last_mut() {
                _ if skipped || kind == b'=' => {}
                Some(list) if list.may_be_scan => {
                    list.first = Some(std::mem::take(&mut key));
                    list.may_be_scan = false;
                }
                _ => counted.add_key(&key),
            }
        } else if is_list && number > 0 {
            if open.len() == MAX_DEPTH {
                let what = tr!("the reply is nested too deeply", "响应嵌套得太深");
                return Err(InputError::Syntax { at: reader.offset, what });
            }
            let pairs = matches!(kind, b'%' | b'|');
            let left = if pairs { (number as u64).saturating_mul(2) } else { number as u64 };
            let skipped = skipped || pairs || kind == b'>';
            open.push(OpenList {
                remaining: left,
                is_skipped: skipped,
                may_be_scan: kind == b'*' && left == 2,
                first: None,
            });
        }
        while let Some(list) = open.pop_if(|list| list.remaining == 0) {
            if let Some(first) = list.first {
                counted.add_key(&first);
            }
        }
    }
    let Some(&OpenList { remaining: left, .. }) = open.last() else { return Ok(counted) };
    let more = crate::report::counted(left, "more element", "个元素");
    let what =
        tr!("the reply is cut off: {more} should follow", "响应被截断了：后面应当还有 {more}");
    Err(InputError::Syntax { at: reader.offset, what })
}

/// An array that is being read.
struct OpenList {
    /// Number of elements left to read.
    remaining: u64,
    /// Whether to skip the elements because they are not keys.
    is_skipped: bool,
    /// Whether this may be a reply to SCAN: an array with two elements, none of which has been read
    /// yet.
    may_be_scan: bool,
    /// The first element of a possible reply to SCAN. It is the cursor if an array follows,
    /// otherwise a key.
    first: Option<Vec<u8>>,
}

struct RespReader<R> {
    input: BufReader<R>,
    offset: u64,
}

impl<R: Read> RespReader<R> {
    /// Reads the next line. Returns its type and, for arrays and strings, its length.
    fn read_header(&mut self) -> Result<Option<(u8, i64)>, InputError> {
        let at = self.offset;
        let wrong = |what: String| InputError::Syntax { at, what };
        let mut line = Vec::new();
        // The longest lines are error messages, which are much shorter than this.
        self.offset += (&mut self.input).take(64 << 10).read_until(b'\n', &mut line)? as u64;
        if line.is_empty() {
            return Ok(None);
        }
        let Some(text) = line.strip_suffix(b"\r\n") else {
            return Err(wrong(tr!(
                "expected a line of RESP, which ends with CR LF",
                "这里应当是一行以 CR LF 结尾的 RESP"
            )));
        };
        Err(wrong(match text {
            [kind @ (b'*' | b'$' | b'~' | b'>' | b'%' | b'|' | b'='), number @ ..] => {
                match std::str::from_utf8(number).ok().and_then(|n| n.parse().ok()) {
                    Some(number) => return Ok(Some((*kind, number))),
                    None => {
                        tr!(
                            "expected a number after the first character of '{}'",
                            "'{}' 的第一个字符之后应当是数字",
                            text.escape_ascii()
                        )
                    }
                }
            }
            [kind @ (b'+' | b':' | b'_' | b',' | b'#' | b'('), ..] => return Ok(Some((*kind, 0))),
            [b'-' | b'!', error @ ..] => {
                tr!("the reply is an error: {}", "响应是一条错误：{}", error.escape_ascii())
            }
            _ => {
                let start = text[..text.len().min(40)].escape_ascii();
                tr!(
                    "'{start}' is not RESP: lines start with one of * $ + : -",
                    "'{start}' 不是 RESP：每行应以 * $ + : - 之一开头"
                )
            }
        }))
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
