//! Recognises files that are clearly not lists of keys. Each function says what the file is, and
//! how to get the keys.

use std::collections::BTreeSet;

use super::reply::{Item, is_number, items};
use super::{InputError, cluster_info};
use crate::display_key;
use engine::base::tr;
use engine::params::{blank_secrets, directive, without_echoed_arguments};
use support::paste::{Kind, kind};

const GZIP_MAGIC: &[u8] = &[0x1f, 0x8b];
/// The number of lines that decide whether a text is other output of Redis.
const SAMPLE_LINES: usize = 100;
/// How redis-cli begins a line that reports an error.
const ERROR_STARTS: [&str; 17] = [
    "(error) ",
    "AUTH failed: ",
    "CLUSTERDOWN ",
    "Could not connect to ",
    "DENIED ",
    "ERR ",
    "ERROR,\"",
    "Error: ERR ",
    "LOADING ",
    "MASTERDOWN ",
    "MOVED ",
    "NOAUTH ",
    "NOPERM ",
    "Unrecognized option or ",
    "WRONGPASS ",
    "WRONGTYPE ",
    "error:\"",
];

/// Recognises an archive, a log, and the replies that have lines of their own kind.
pub(super) fn known(sample: &[u8]) -> Option<String> {
    if sample.starts_with(GZIP_MAGIC) {
        return Some(tr!(
            "this file is compressed: use `zcat FILE | slotscope slot --keys -`",
            "这是压缩文件：请用 `zcat FILE | slotscope slot --keys -`"
        ));
    }
    let text = String::from_utf8_lossy(sample);
    let is_error = |line: &&str| {
        let line = line.strip_prefix('-').unwrap_or(line);
        // An error is a sentence, whereas `ERR 404` may be a key.
        ERROR_STARTS.iter().any(|start| line.starts_with(start)) && line.matches(' ').count() > 1
    };
    if let Some(line) = text.lines().find(is_error) {
        let line = display_key(without_echoed_arguments(line).as_bytes());
        return Some(tr!(
            "this has an error of redis-cli in the place of keys: `{line}`",
            "这里不是键，而是 redis-cli 的报错：`{line}`"
        ));
    }
    if text.lines().take(SAMPLE_LINES).any(|line| line.contains(">>> Calling")) {
        return Some(not_keys(&tr!(
            "the output of `redis-cli --cluster call`, with addresses before the replies",
            " `redis-cli --cluster call` 的输出，每份响应前面带有地址"
        )));
    }
    let message = not_keys(&output_kind(&text)?.to_string());
    Some(match cluster_info::spread(&text) {
        Some(spread) => tr!("{message}. {spread}", "{message}。{spread}"),
        None => message,
    })
}

/// Recognises any other reply by what no list of keys has.
pub(super) fn other_reply(sample: &[u8]) -> Option<String> {
    let text = String::from_utf8_lossy(sample);
    let items = items(&text);
    // With --csv and --json, a text of many lines is one string.
    if let [only] = &items[..]
        && let Some(kind) = output_kind(&only.text)
    {
        return Some(not_keys(&kind.to_string()));
    }
    // These kinds are recognised by their words, which a key could contain too.
    if items.iter().filter(|item| is_number(&item.text)).count() > 1
        && let Some(kind @ (Kind::ClusterSlots | Kind::ClusterShards | Kind::ClusterLinks)) =
            kind(&text)
    {
        return Some(not_keys(&kind.to_string()));
    }
    // Keys may be JSON objects themselves, but a reply has only one.
    let has_objects = text.lines().filter(|line| line.starts_with("{\"")).count() > 1;
    if has_objects {
        return None;
    }
    let sign = if items.iter().any(|item| item.is_typed) {
        tr!("numbers or fields", "数字或字段")
    } else if has_names_and_values(&items) || has_assignments(&items) {
        tr!("names and their values", "名称及其取值")
    } else if repeats_words(&items) {
        tr!("words or numbers that repeat", "反复出现的单词或数字")
    } else {
        return None;
    };
    Some(not_keys(&tr!("a reply with {sign}", "含有{sign}的响应")))
}

/// Recognises a table whose first row is too long for its header to be detected.
pub(super) fn wide_table(sample: &[u8]) -> Option<String> {
    const MAX_SEPARATORS: usize = 1000;
    let first_line = sample.split(|&byte| byte == b'\n').next()?;
    let separators = first_line.iter().filter(|byte| b",;\t".contains(byte)).count();
    (separators > MAX_SEPARATORS).then(|| {
        tr!(
            "the first line has more than {MAX_SEPARATORS} cells: give each key its own line, and \
             remove the other columns",
            "第一行的单元格超过 {MAX_SEPARATORS} 个：请让每个键各占一行，并删去其他列"
        )
    })
}

/// Like [`refusal`], but does not suggest --raw if that would print a password as a key.
pub(super) fn refusal_of(sample: &[u8], what: String) -> InputError {
    let has_secret = String::from_utf8_lossy(sample).lines().any(|it| blank_secrets(it) != it);
    if has_secret { InputError::Other(what) } else { refusal(what) }
}

pub(super) fn refusal(what: String) -> InputError {
    InputError::Other(tr!(
        "{what}; --raw treats each line as a key",
        "{what}；--raw 会把每一行当作一个键"
    ))
}

pub(super) fn not_keys(what: &str) -> String {
    tr!(
        "this is {what}, not a list of keys: `redis-cli --scan` lists them",
        "这是{what}，不是键的列表：可以用 `redis-cli --scan` 列出键"
    )
}

/// Returns the kind of a text that begins like a log, or like a reply that lists no keys.
fn output_kind(text: &str) -> Option<Kind> {
    let mut lines = 0;
    let mut foreign_lines = 0;
    for line in text.lines().take(SAMPLE_LINES).filter(|line| !line.trim().is_empty()) {
        lines += 1;
        match kind(line) {
            Some(Kind::ClusterTotals) => return kind(text),
            Some(Kind::ClusterInfo) if line.starts_with("cluster_slots_") => return kind(text),
            Some(Kind::Info) if line.starts_with("# ") => return kind(text),
            Some(Kind::ClusterNodes | Kind::ClusterCheck | Kind::Log | Kind::Monitor) => {
                foreign_lines += 1;
            }
            _ => {}
        }
    }
    if foreign_lines * 2 > lines { kind(text) } else { None }
}

/// Returns whether every other item is a word, and many of those between are numbers or switches.
fn has_names_and_values(items: &[Item]) -> bool {
    const MIN_PAIRS: usize = 4;
    const MAX_PAIRS_OF_SHORT_REPLY: usize = 32;
    let (mut pairs, _) = items.as_chunks::<2>();
    // A nested list further down may shift the pairs.
    if pairs.len() <= MAX_PAIRS_OF_SHORT_REPLY {
        pairs = &pairs[..pairs.len().min(2 * MIN_PAIRS)];
    }
    let is_value = |text: &str| is_number(text) || matches!(text, "yes" | "no");
    let values = pairs.iter().filter(|[_, value]| is_value(&value.text)).count();
    let are_settings = pairs.iter().all(|[name, _]| directive(&name.text).is_some());
    let are_words = pairs.len() >= MIN_PAIRS && pairs.iter().all(|[name, _]| is_word(&name.text));
    (are_settings || are_words) && values > 0 && values * 3 >= pairs.len()
}

/// Returns whether most items are like the lines of CLIENT LIST.
fn has_assignments(items: &[Item]) -> bool {
    const MIN_FIELDS: usize = 8;
    let is_field = |word: &&str| word.split_once('=').is_some_and(|(name, _)| is_word(name));
    let has_fields = |item: &&Item| item.text.split(' ').filter(is_field).count() >= MIN_FIELDS;
    items.iter().any(|item| has_fields(&item))
        && items.iter().filter(has_fields).count() * 2 >= items.len()
}

/// A database has each key once, but a reply of several records repeats their fields and values.
fn repeats_words(items: &[Item]) -> bool {
    const MIN_REPEATS: usize = 2;
    const MIN_PERCENT: usize = 10;
    let mut seen = BTreeSet::new();
    let plain =
        items.iter().map(|item| item.text.as_str()).filter(|text| is_word(text) || is_number(text));
    // Each scan ends with the cursor 0.
    let is_scan = items.first().is_some_and(|first| !first.is_typed && is_number(&first.text));
    let repeated = plain.filter(|text| !seen.insert(*text));
    let repeats = repeated.filter(|text| !is_scan || *text != "0").count();
    let has_both =
        seen.iter().any(|text| is_number(text)) && !items.iter().all(|it| is_number(&it.text));
    repeats >= MIN_REPEATS && repeats * 100 >= items.len() * MIN_PERCENT && has_both
}

/// Returns a note if most lines are there twice, as in a log of requests.
pub(super) fn repetition_note(sample: &[u8]) -> Option<String> {
    let lines = Vec::from_iter(sample.split(|&byte| byte == b'\n').filter(|line| !line.is_empty()));
    let distinct = BTreeSet::from_iter(&lines).len();
    (lines.len() > 2 * distinct).then(|| {
        tr!(
            "most lines repeat, and each counts as a key; `sort -u` leaves each key once",
            "大多数行是重复的，每一行都算作一个键；可以用 `sort -u` 去重"
        )
    })
}

/// Returns whether a text is like the name of a field or a flag.
fn is_word(text: &str) -> bool {
    let is_part = |c: char| c.is_ascii_alphabetic() || matches!(c, '-' | '_' | '.' | '@');
    !text.is_empty() && text.chars().all(is_part)
}
