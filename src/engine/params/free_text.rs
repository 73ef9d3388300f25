//! Tells the free text in a line of configuration from its names and numbers. Invisible and
//! full-width characters are mistakes in the latter, but may be meant in the former.

use std::ops::Range;

use super::{Kind, directive, later};

/// Setting name prefixes of the modules that ship with Redis 8. Settings of other modules contain a
/// dot.
const MODULE_PREFIXES: [&str; 5] = ["search-", "ts-", "bf-", "cf-", "vset-"];

/// Returns whether a directive or an option of `sentinel` takes free text, such as a password, a
/// path or a title. Any character may be meant there.
pub fn takes_free_text(name: &str) -> bool {
    const OTHERS: &[&str] = &[
        "auth-pass",
        "auth-user",
        "sentinel-pass",
        "sentinel-user",
        "notification-script",
        "client-reconfig-script",
        "user",
        "include",
        "loadmodule",
        "rename-command",
    ];
    const ADDRESSES: [&str; 4] = [
        "bind-source-addr",
        "cluster-announce-ip",
        "cluster-announce-hostname",
        "replica-announce-ip",
    ];
    let is_text = |kind: Kind| matches!(kind, Kind::Text(_));
    OTHERS.iter().any(|other| other.eq_ignore_ascii_case(name))
        || directive(name).is_some_and(|d| is_text(d.kind) && !ADDRESSES.contains(&d.name))
        || later(name).is_some_and(|later| is_text(later.kind))
}

/// Returns the length of the part of a line in which lookalikes are mistakes: the directive with
/// its names and numbers, up to any free text.
pub(super) fn checked_len(line: &str) -> usize {
    match &first_words(line)[..] {
        [name, ..] if takes_free_text(name.text) || is_module_setting(name.text) => name.span.end,
        [name, option, master, _] if is_sentinel(name.text) && takes_free_text(option.text) => {
            master.span.end
        }
        [name, option, _] if is_sentinel(name.text) && takes_free_text(option.text) => {
            option.span.end
        }
        _ => line.len(),
    }
}

/// Returns the position of the master's name in a `sentinel` line.
pub(super) fn master_name(line: &str) -> Option<Range<usize>> {
    match &first_words(line)[..] {
        [name, _, master, _] if is_sentinel(name.text) => Some(master.span.clone()),
        _ => None,
    }
}

/// A word as it is written, with any quotes.
struct RawWord<'a> {
    text: &'a str,
    span: Range<usize>,
}

/// Returns up to four words, which is enough for `sentinel OPTION MASTER VALUE`.
fn first_words(line: &str) -> Vec<RawWord<'_>> {
    let mut words = Vec::new();
    let mut end = 0;
    for text in line.split_ascii_whitespace().take(4) {
        let start = line.len() - line[end..].trim_ascii_start().len();
        end = start + text.len();
        words.push(RawWord { text, span: start..end });
    }
    words
}

fn is_sentinel(word: &str) -> bool {
    word.eq_ignore_ascii_case("sentinel")
}

/// Returns whether a name has the form `module.setting`, or belongs to a module of Redis 8.
pub(super) fn is_module_setting(name: &str) -> bool {
    let is_word = |word: &str| {
        !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
    };
    let is_dotted = name.split_once('.').is_some_and(|(module, setting)| {
        module.starts_with(|c: char| c.is_ascii_alphabetic()) && is_word(module) && is_word(setting)
    });
    is_dotted || MODULE_PREFIXES.iter().any(|start| name.starts_with(start))
}
