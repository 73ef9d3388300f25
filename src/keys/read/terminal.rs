//! Counts keys in redis-cli's terminal output: numbered lists of quoted keys.

use std::borrow::Cow;
use std::io::{BufRead, BufReader, Read};

use super::scan::ListStart;
use super::source::SampleExtent;
use super::wrong_file::refusal;
use super::{BUFFER_BYTES, InputError, KeyCounts, Reading};
use engine::base::tr;
use engine::redis_output::{Form, ListKind, Token, Tokens};
use engine::resp::Value;
use support::paste::is_shell_noise;

/// Maximum length of a line in bytes.
pub(super) const MAX_LINE_BYTES: u64 = 16 << 20;

/// A line of terminal output.
#[derive(Default)]
struct TerminalLine<'a> {
    key: Option<Cow<'a, [u8]>>,
    /// Whether the line has the number of an item, or is an empty list.
    is_in_list: bool,
    /// The position of the item in the outermost list that the line numbers.
    number: usize,
    /// Whether that item is a list itself.
    is_nested: bool,
}

/// How terminal output shows its keys.
pub enum TerminalStyle {
    Numbered,
    OnlyQuoted,
}

/// Returns `None` if the sample is not terminal output or has no list.
pub fn detect_terminal_output(sample: &[u8], extent: SampleExtent) -> Option<TerminalStyle> {
    let end = match extent {
        SampleExtent::Whole => sample.len(),
        SampleExtent::Start => memchr::memrchr(b'\n', sample)?,
    };
    let mut style = None;
    for line in sample[..end].split(|&b| b == b'\n') {
        let line = parse_line(line)?;
        if line.is_in_list {
            style = Some(TerminalStyle::Numbered);
        } else if line.key.is_some() {
            style = style.or(Some(TerminalStyle::OnlyQuoted));
        }
    }
    style
}

/// Counts the keys in terminal output.
pub fn count_terminal_output(
    input: impl Read,
    reading: Reading<'_>,
) -> Result<KeyCounts, InputError> {
    let mut input = BufReader::with_capacity(BUFFER_BYTES, input);
    let mut counted = reading.empty_counts();
    let mut start = ListStart::default();
    let mut line = Vec::new();
    for number in 1_u64.. {
        line.clear();
        if input.by_ref().take(MAX_LINE_BYTES).read_until(b'\n', &mut line)? == 0 {
            break;
        }
        let Some(item) = parse_line(&line) else {
            return Err(refusal(tr!(
                "line {number} is not a quoted key like the lines above it",
                "第 {number} 行不像前面各行那样是带引号的键"
            )));
        };
        if item.number == 2 && item.is_nested {
            start.drop_cursor();
        }
        if let Some(key) = &item.key {
            start.add(key, item.number == 1 && !item.is_nested, &mut counted);
        }
    }
    start.release(&mut counted);
    Ok(counted)
}

/// Returns `None` if the line is neither terminal output nor text that is pasted with it.
fn parse_line(line: &[u8]) -> Option<TerminalLine<'_>> {
    let mut text = line.trim_ascii();
    while let Some(quoted) = text.strip_prefix(b"> ") {
        text = quoted.trim_ascii_start();
    }
    let mut line = TerminalLine::default();
    for token in Tokens::new(text, Form::Lines) {
        match token {
            Token::Quoted(key) if line.key.is_none() => line.key = Some(key),
            Token::Index { number, kind: ListKind::Array | ListKind::Set, .. }
                if line.key.is_none() =>
            {
                line.is_nested = line.is_in_list;
                line.is_in_list = true;
                if !line.is_nested {
                    line.number = number;
                }
            }
            Token::Typed(Value::Array(_) | Value::Set(_) | Value::Nil) if line.key.is_none() => {
                line.is_nested = true;
                line.is_in_list = true;
            }
            _ => {
                let is_noise = text == b"```" || str::from_utf8(text).is_ok_and(is_shell_noise);
                return is_noise.then(TerminalLine::default);
            }
        }
    }
    // A number without an item is not from redis-cli.
    (line.key.is_some() || line.is_nested || !line.is_in_list).then_some(line)
}
