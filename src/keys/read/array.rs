//! Counts keys in arrays of quoted strings, as redis-cli prints them with --csv or --json.

use std::io::Read;

use super::scan::ListStart;
use super::source::SampleExtent;
use super::{BUFFER_BYTES, InputError, KeyCounts, Reading, check_length};
use engine::base::tr;
use engine::redis_output::{Form, ListKind, Token, Tokens};

/// The most cells in a row of a table without a header: key, count and bytes.
pub(super) const MAX_TABLE_WIDTH: usize = 3;

/// Returns whether a key list is written as arrays of strings: the output of `redis-cli --csv` (all
/// keys on one line) or `redis-cli --json`, or comma-separated string literals as in source code.
///
/// A CSV table with every cell quoted does not match. It is recognised by having many lines of two
/// or three cells.
pub fn is_array(sample: &[u8], extent: SampleExtent) -> bool {
    let is_json = sample.trim_ascii_start().starts_with(b"[");
    let mut has_commas = false;
    let mut lines = 0;
    let mut on_line = 0;
    let mut most_on_line = 0;
    let mut follows_string = false;
    let mut tokens = Tokens::new(sample, Form::Cells);
    while let Some(token) = tokens.next() {
        match token {
            Token::Comma => has_commas = true,
            Token::LineEnd => on_line = 0,
            Token::Open(ListKind::Array) | Token::Close if is_json => {}
            Token::Unclosed(_) if extent == SampleExtent::Start && tokens.rest().is_empty() => {}
            Token::Quoted(_) if !follows_string => {
                lines += usize::from(on_line == 0);
                on_line += 1;
                most_on_line = most_on_line.max(on_line);
            }
            _ => return false,
        }
        follows_string = matches!(token, Token::Quoted(_));
    }
    let is_row_or_column = has_commas && (lines <= 1 || most_on_line == 1);
    let has_keys = lines > 0 || extent == SampleExtent::Start;
    has_keys && (is_json || most_on_line > MAX_TABLE_WIDTH || is_row_or_column)
}

/// Counts the keys in arrays of quoted strings. The cursor at the start of a SCAN reply is not a
/// key. JSON shows it by its brackets, but CSV does not, so `rows_have_cursors` must say it.
pub fn count_array(
    mut input: impl Read,
    rows_have_cursors: bool,
    reading: Reading<'_>,
) -> Result<KeyCounts, InputError> {
    let mut counted = reading.empty_counts();
    let mut start = ListStart::default();
    let mut is_first = rows_have_cursors;
    let mut buffer = Vec::new();
    let mut bytes_read = 0;
    loop {
        // The buffer grows only for a string that does not fit.
        let room = BUFFER_BYTES.max(buffer.len());
        let read = input.by_ref().take(room as u64).read_to_end(&mut buffer)?;
        bytes_read += read as u64;
        let mut tokens = Tokens::new(&buffer, Form::Cells);
        let unread = loop {
            let unread = tokens.rest().trim_ascii_start().len();
            let at = bytes_read - unread as u64;
            match tokens.next() {
                None => break 0,
                Some(Token::Quoted(string)) => {
                    start.add(&string, is_first, &mut counted);
                    if rows_have_cursors {
                        start.drop_cursor();
                    }
                    is_first = false;
                }
                Some(Token::Open(ListKind::Array)) => {
                    start.drop_cursor();
                    is_first = true;
                }
                Some(Token::Close) => start.release(&mut counted),
                Some(Token::LineEnd) => is_first |= rows_have_cursors,
                Some(Token::Comma) => {}
                Some(Token::Unclosed(string)) if read > 0 && tokens.rest().is_empty() => {
                    check_length(string.len(), at)?;
                    break unread;
                }
                Some(token) => return Err(not_a_string(&token, at)),
            }
        };
        if read == 0 {
            start.release(&mut counted);
            return Ok(counted);
        }
        buffer.drain(..buffer.len() - unread);
    }
}

fn not_a_string(token: &Token<'_>, at: u64) -> InputError {
    let what = if matches!(token, Token::Unclosed(_)) {
        tr!("unclosed quote; the list may be cut off", "引号没有闭合；列表可能被截断了")
    } else {
        tr!(
            "expected a quoted string, as before; --raw treats each line as a key",
            "这里应当和前面一样是带引号的字符串；--raw 会把每一行当作一个键"
        )
    };
    InputError::Syntax { at, what }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinguishes_arrays_from_tables_and_keys() {
        for text in [
            &b"\"a\",\"b\",\"1\"\n"[..],
            b"\"1\",\"2\",\"3\"",
            b"\"a\",\"b\",\"c\",\"d\"\n\"e\"\n",
            b"[\"a\",\"b\"]",
            b"[\"12\",[\"a\"]]\n",
            b"[\n  \"a\",\n  \"b\"\n]\n",
            b"\"a\",\n\"b\",\n\"c\"\n",
        ] {
            assert!(is_array(text, SampleExtent::Whole), "{}", text.escape_ascii());
        }
        for text in [
            &b"\"a\",\"1\"\n\"b\",\"2\"\n"[..],
            b"\"a\"\n\"b\"\n",
            b"\"a\" \"b\"\n",
            b"a,b\n",
            b"[a]:1\n",
            b"\"a\",\"b",
            b"",
        ] {
            assert!(!is_array(text, SampleExtent::Whole), "{}", text.escape_ascii());
        }
        assert!(is_array(b"\"a\",\"b", SampleExtent::Start));
    }

    fn keys(text: &str) -> Option<u64> {
        let reading = Reading::Counts(std::num::NonZeroUsize::MIN);
        count_array(text.as_bytes(), false, reading).ok().map(|counted| counted.tally.total().keys)
    }

    #[test]
    fn does_not_count_cursors() {
        assert_eq!(keys(r#"["12",["a","b"]]"#), Some(2));
        assert_eq!(keys(r#"["12","13"]"#), Some(2));
        assert_eq!(keys(r#"["0",["12"]]["0",[]]"#), Some(1));
        assert_eq!(keys(r#""12","a\"","b""#), Some(3));
        assert_eq!([keys(r#""a","b"#), keys(r#""a",b"#)], [None, None]);
    }

    #[test]
    fn reads_strings_across_buffers() {
        let long = format!("\"{}\"", "x".repeat(3 * BUFFER_BYTES));
        assert_eq!(keys(&(r#""\"\xff\\","#.repeat(BUFFER_BYTES) + &long)), Some(1 + (256 << 10)));
    }
}
