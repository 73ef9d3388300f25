//! Counts the keys that redis-cli reports with --bigkeys, --memkeys, --hotkeys and --keystats.

use std::io::{BufRead, BufReader, Read};
use std::{borrow::Cow, collections::BTreeMap};

use super::session::on_screen;
use super::{InputError, KeyCounts, Reading, terminal::MAX_LINE_BYTES};
use engine::base::tr;
use engine::redis_output::unquote;
use slot::Load;
use support::paste::is_shell_noise;

/// How the parts of a report begin.
const HEADINGS: [&str; 3] = ["# Scanning the entire keyspace ", "-------- ", "--- Top "];

struct ReportedKey<'a> {
    key: Cow<'a, [u8]>,
    /// `None` if the line gives a number of items or of accesses instead.
    bytes: Option<u64>,
}

/// Returns whether the text is a report, or a part of one. A key may look like any of its lines, so
/// one line is not enough.
pub fn is_bigkeys_output(sample: &[u8]) -> bool {
    let screen = Vec::from_iter(sample.split(|&byte| byte == b'\n').map(on_screen));
    let lines = Vec::from_iter(screen.iter().map(|line| line.trim_ascii()));
    let is_heading = |line: &[u8]| HEADINGS.iter().any(|it| line.starts_with(it.as_bytes()));
    if lines.windows(2).any(|two| two[0].is_empty() && is_heading(two[1])) {
        return true;
    }
    let with_keys = lines.iter().filter(|line| parse_line(line).is_some()).count();
    let is_foreign = |line: &[u8]| {
        let text = String::from_utf8_lossy(line);
        let is_total = text.contains("% of keys, ") || text.starts_with("Total key length ");
        let is_frame = text.starts_with(['#', '-', '`']) || sampled_count(line).is_some();
        !text.is_empty() && !is_total && !is_frame && !is_shell_noise(&text)
    };
    with_keys > 0 && 2 * with_keys > lines.iter().filter(|line| is_foreign(line)).count()
}

/// Counts the keys in a report. A key that is listed several times counts once. Sizes are only used
/// if the report gives them in bytes for all keys.
pub fn count_bigkeys(input: impl Read, reading: Reading<'_>) -> Result<KeyCounts, InputError> {
    let mut input = BufReader::new(input);
    let mut all = BTreeMap::new();
    let mut line = Vec::new();
    let mut sampled = None;
    while input.by_ref().take(MAX_LINE_BYTES).read_until(b'\n', &mut line)? > 0 {
        let shown = on_screen(&line);
        let text = shown.trim_ascii();
        if let Some(ReportedKey { key, bytes }) = parse_line(text) {
            let known: &mut Option<u64> = all.entry(key.into_owned()).or_default();
            *known = bytes.or(*known);
        }
        sampled = sampled_count(text).or(sampled);
        line.clear();
    }
    // --bigkeys gives bytes for strings, but the number of items for lists.
    let all_have_sizes = all.values().all(Option::is_some);
    let mut counted = reading.empty_counts();
    for (key, bytes) in &all {
        let bytes = match bytes {
            Some(bytes) if all_have_sizes => *bytes,
            _ => key.len() as u64,
        };
        counted.add(key, Load { keys: 1, bytes });
    }
    counted.notes.push(selection_note(all.len(), sampled));
    Ok(counted)
}

fn selection_note(listed: usize, sampled: Option<u64>) -> String {
    let of = sampled.map(|n| tr!(" of {n}", "（共 {n} 个）")).unwrap_or_default();
    tr!(
        "this output names only the biggest or hottest keys, {}{of}; `redis-cli --scan` lists all \
         keys",
        "这份输出只列出了最大或最热的 {} 个键{of}；`redis-cli --scan` 可以列出全部键",
        listed
    )
}

/// Reads a line that names a key.
fn parse_line(line: &[u8]) -> Option<ReportedKey<'_>> {
    let open = memchr::memchr2(b'\'', b'"', line)?;
    let close = memchr::memrchr(line[open], line).filter(|&close| close > open)?;
    // Redis 5 puts the key in single quotes, Redis 8 in double quotes, and the others in both.
    let quoted = if line[open] == b'"' { &line[open..=close] } else { &line[open + 1..close] };
    let key = unquote(quoted).unwrap_or(Cow::Borrowed(quoted));
    let before = str::from_utf8(&line[..open]).ok()?;
    let before = before.split_once("%] ").map_or(before, |(_progress, rest)| rest);
    let before = Vec::from_iter(before.trim_start_matches("> ").split_whitespace());
    let after = Vec::from_iter(str::from_utf8(&line[close + 1..]).ok()?.split_whitespace());
    let bytes = match (&before[..], &after[..]) {
        (["Biggest", _, "found", ..], ["with" | "has", size, "bytes", ..]) => size.parse().ok(),
        (["Biggest", _, "found", ..], ["with" | "has", ..]) => None,
        (["Hot", "key"] | ["hot", "key", "found", .., "keyname:"], _) => None,
        // The three lists of --keystats.
        ([rank, size, _type], []) if rank.parse::<u64>().is_ok() => Some(rounded_size(size)?),
        ([_type], ["is", size]) => Some(rounded_size(size)?),
        ([_type], ["has", length]) if rounded_size(length).is_some() => None,
        ([_type], ["has", count, _items]) if count.parse::<u64>().is_ok() => None,
        _ => return None,
    };
    Some(ReportedKey { key, bytes })
}

/// Reads a size such as `331B` or `3.03K`.
fn rounded_size(text: &str) -> Option<u64> {
    let (number, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    let unit_bytes = 1_u64 << (10 * "BKMGT".find(unit)?);
    Some((number.parse::<f64>().ok()? * unit_bytes as f64).round() as u64)
}

/// Reads the number from `Sampled 1000 keys in the keyspace!` or `Keys sampled: 1000`.
fn sampled_count(line: &[u8]) -> Option<u64> {
    let after = line.strip_prefix(b"Sampled ").or(line.strip_prefix(b"Keys sampled: "))?;
    str::from_utf8(after).ok()?.split(' ').next()?.parse().ok()
}
