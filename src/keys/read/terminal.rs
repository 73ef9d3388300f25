//! Counts keys in redis-cli's terminal output: numbered lists of quoted keys, and the keys reported
//! by --bigkeys, --memkeys and --hotkeys.

use std::io::{BufRead, BufReader, Cursor, Read};
use std::{borrow::Cow, collections::BTreeMap, num::NonZeroUsize};

use super::delimited::{Delimiter, count_delimited};
use super::quoted::unquote;
use super::{InputError, KeyCounts};
use crate::base::tr;
use crate::redis_output::paste::is_shell_noise;
use crate::slot::Load;

/// Maximum length of a line in bytes. Longer lines are not treated as terminal output.
const MAX_LINE_BYTES: u64 = 16 << 20;

/// A line of the input, interpreted as terminal output of redis-cli.
enum TerminalLine<'a> {
    Key {
        key: Cow<'a, [u8]>,
        /// Position of the item in the outermost list.
        number: u32,
        /// Number of nested lists that contain the key.
        depth: u32,
    },
    /// A line without a key, such as an empty list or the text around a list.
    Nothing { number: u32 },
    /// Not terminal output.
    Other,
}

impl TerminalLine<'_> {
    /// Returns whether it begins a list that is the second item of another, as in SCAN's reply.
    fn follows_cursor(&self) -> bool {
        match self {
            TerminalLine::Key { number, depth, .. } => *number == 2 && *depth > 1,
            TerminalLine::Nothing { number } => *number == 2,
            TerminalLine::Other => false,
        }
    }
}

fn parse_line(line: &[u8]) -> TerminalLine<'_> {
    let mut rest = line.trim_ascii();
    while let Some(quoted) = rest.strip_prefix(b"> ") {
        rest = quoted.trim_ascii_start();
    }
    let mut number = 0;
    let mut depth = 0;
    while let Some((n, after)) = strip_item_number(rest) {
        if depth == 0 {
            number = n;
        }
        depth += 1;
        rest = after;
    }
    if let Some(key) = unquote(rest) {
        return TerminalLine::Key { key, number, depth };
    }
    let empty = matches!(
        rest,
        b"(empty array)" | b"(empty list or set)" | b"(empty set)" | b"(nil)" | b"```"
    );
    let around = || depth == 0 && std::str::from_utf8(rest).is_ok_and(is_shell_noise);
    if rest.is_empty() || empty || around() {
        TerminalLine::Nothing { number }
    } else {
        TerminalLine::Other
    }
}

/// Strips a list item's number prefix, such as `12) ` or `12~ `, and returns the number and the
/// remaining text.
fn strip_item_number(text: &[u8]) -> Option<(u32, &[u8])> {
    let digits = text.iter().take(10).take_while(|b| b.is_ascii_digit()).count();
    let after =
        text[digits..].strip_prefix(b") ").or_else(|| text[digits..].strip_prefix(b"~ "))?;
    Some((std::str::from_utf8(&text[..digits]).ok()?.parse().ok()?, after.trim_ascii_start()))
}

/// How terminal output shows its keys.
pub enum TerminalStyle {
    Numbered,
    OnlyQuoted,
}

/// Returns `None` if the sample is not terminal output or has no keys. `whole` is true if the
/// sample is the entire list.
pub fn detect_terminal_output(sample: &[u8], whole: bool) -> Option<TerminalStyle> {
    let end = if whole { sample.len() } else { memchr::memrchr(b'\n', sample)? };
    let mut style = None;
    for line in sample[..end].split(|&b| b == b'\n') {
        match parse_line(line) {
            TerminalLine::Key { depth: 0, .. } => style = style.or(Some(TerminalStyle::OnlyQuoted)),
            TerminalLine::Key { .. } => style = Some(TerminalStyle::Numbered),
            TerminalLine::Nothing { .. } => {}
            TerminalLine::Other => return None,
        }
    }
    style
}

/// Counts the keys in terminal output. If a line turns out not to be terminal output, treats the
/// whole input as a plain list with one key per line instead. Until then, each line is counted both
/// ways.
pub fn count_terminal_output(
    input: impl Read + Send,
    threads: NonZeroUsize,
) -> Result<KeyCounts, InputError> {
    let mut input = BufReader::with_capacity(1 << 18, input);
    let mut parsed = KeyCounts::default();
    let mut as_is = KeyCounts::default();
    // The first item of a list, if it is a number. If the second item is a list, the number is a
    // SCAN cursor.
    let mut first = None::<Vec<u8>>;
    let mut line = Vec::new();
    for number in 1_u64.. {
        line.clear();
        if input.by_ref().take(MAX_LINE_BYTES).read_until(b'\n', &mut line)? == 0 {
            break;
        }
        let text = line.strip_suffix(b"\n").unwrap_or(&line);
        let item = if line.len() as u64 == MAX_LINE_BYTES {
            TerminalLine::Other
        } else {
            parse_line(text)
        };
        if let Some(key) = first.take()
            && !item.follows_cursor()
        {
            parsed.add_key(&key);
        }
        match item {
            TerminalLine::Key { key, number: 1, depth: 1 }
                if key.iter().all(u8::is_ascii_digit) =>
            {
                first = Some(key.into_owned());
            }
            TerminalLine::Key { key, .. } => parsed.add_key(&key),
            TerminalLine::Nothing { .. } => {}
            TerminalLine::Other => {
                let rest = Cursor::new(std::mem::take(&mut line)).chain(input);
                as_is.merge(count_delimited(rest, Delimiter::Line, threads)?);
                as_is.notes.push(tr!(
                    "treated as one key per line: lines 1 to {} look like terminal output of \
                     redis-cli, but line {number} does not",
                    "按每行一个键处理：第 1 到 {} 行像是 redis-cli 的终端输出，但第 {number} \
                     行不像",
                    number - 1
                ));
                return Ok(as_is);
            }
        }
        if text.is_empty() {
            as_is.empty_lines += 1;
        } else {
            as_is.add_key(text);
        }
    }
    if let Some(key) = &first {
        parsed.add_key(key);
    }
    let note = tr!(
        "read as terminal output of redis-cli, without quotes and numbers; --raw treats each line \
         as a key",
        "按 redis-cli 的终端输出读取，去掉了引号和序号；--raw 会把每一行当作一个键"
    );
    parsed.notes.push(note);
    Ok(parsed)
}

/// Returns whether the text is the output of --bigkeys, --memkeys or --hotkeys.
pub fn is_bigkeys_output(sample: &[u8]) -> bool {
    sample.split(|&b| b == b'\n').any(|line| parse_bigkeys_line(line).is_some())
}

/// Counts the keys in the output of `--bigkeys`, `--memkeys` or `--hotkeys`. A key that is listed
/// several times counts once. Sizes are only used if the output gives them in bytes for all keys.
pub fn count_bigkeys(input: impl Read) -> Result<KeyCounts, InputError> {
    let mut input = BufReader::new(input);
    let mut all = BTreeMap::new();
    let mut line = Vec::new();
    let mut sampled = None;
    while input.by_ref().take(MAX_LINE_BYTES).read_until(b'\n', &mut line)? > 0 {
        if let Some((key, bytes)) = parse_bigkeys_line(&line) {
            all.insert(key.into_owned(), bytes);
        }
        let text = String::from_utf8_lossy(&line);
        if let Some((_, after)) = text.split_once("Sampled ") {
            sampled = after.split(' ').next().and_then(|n| n.parse::<u64>().ok()).or(sampled);
        }
        line.clear();
    }
    // --bigkeys gives bytes for strings, but the number of items for lists.
    let all_have_sizes = all.values().all(Option::is_some);
    let mut counted = KeyCounts::default();
    for (key, bytes) in &all {
        let bytes = match bytes {
            Some(bytes) if all_have_sizes => *bytes,
            _ => key.len() as u64,
        };
        counted.add(key, Load { keys: 1, bytes });
    }
    let of = sampled.map(|n| tr!(" of {n}", "（共 {n} 个）")).unwrap_or_default();
    counted.notes.push(tr!(
        "this output names only the biggest or hottest keys, {}{of}; `redis-cli --scan` lists all \
         keys",
        "这份输出只列出了最大或最热的 {} 个键{of}；`redis-cli --scan` 可以列出全部键",
        all.len()
    ));
    Ok(counted)
}

/// Extracts the key and, if present, its size in bytes from a line such as `Biggest string found so
/// far '"user:1"' with 5 bytes` or `Hot key '"a"' found so far with counter 3`.
fn parse_bigkeys_line(line: &[u8]) -> Option<(Cow<'_, [u8]>, Option<u64>)> {
    let line = line.trim_ascii();
    let text = match line.strip_prefix(b"[") {
        Some(after) => after[memchr::memchr(b']', after)? + 1..].trim_ascii_start(),
        None => line,
    };
    if !text.starts_with(b"Biggest ") && !text.starts_with(b"Hot key ") {
        return None;
    }
    let open = memchr::memchr(b'\'', text)?;
    let close = memchr::memrchr(b'\'', text)?;
    let inner = text.get(open + 1..close)?;
    // Up to Redis 5, redis-cli prints the key only in single quotes. Newer versions add double
    // quotes inside them.
    let key = unquote(inner).unwrap_or(Cow::Borrowed(inner));
    let size = std::str::from_utf8(&text[close + 1..]).ok()?.strip_suffix(" bytes");
    Some((key, size.and_then(|s| s.rsplit(' ').next()?.parse().ok())))
}
