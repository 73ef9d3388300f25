//! Finds names that are probably one name, once with and once without decoration.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::IpAddr;

use unicode_normalization::{UnicodeNormalization as _, char::is_combining_mark};

use super::{normalized, twins::describe};
use crate::base::tr;

/// Two names that differ only in quotes, punctuation, symbols or an appended remark.
pub struct Variants<'a>(&'a str, &'a str);

/// Returns the first two names that are probably the same. All must be of one kind, such as hosts.
pub fn variants<'a>(names: impl IntoIterator<Item = &'a str>) -> Option<Variants<'a>> {
    let is_name =
        |name: &&str| name.parse::<IpAddr>().is_err() && !letters_and_digits(name).is_empty();
    let names: BTreeSet<&str> = names.into_iter().filter(is_name).collect();
    let mut by_core = BTreeMap::new();
    for &name in &names {
        if let Some(other) = by_core.insert(letters_and_digits(name), name) {
            return Some(Variants(name, other));
        }
    }
    for name in names {
        let plain = normalized(name);
        let before_remark = plain.split(['(', '[', '#', '&']).next().unwrap_or_default();
        for shorter in [before_remark, plain.trim_matches(may_be_misdecoded)] {
            match by_core.get(&letters_and_digits(shorter)) {
                Some(&other) if other != name => return Some(Variants(name, other)),
                _ => {}
            }
        }
    }
    None
}

/// Returns the letters and digits of a name. Numbers stay apart, so that `1-11` is not `11-1`.
fn letters_and_digits(name: &str) -> String {
    let mut core = String::new();
    let mut is_after_gap = false;
    for c in normalized(name).nfkc() {
        // Unicode counts the long vowel mark as a letter, but Japanese keyboards type it for `-`.
        let is_dash = c == 'ー' && core.is_ascii();
        if is_dash || !(c.is_alphanumeric() || is_combining_mark(c)) {
            is_after_gap = true;
            continue;
        }
        if is_after_gap && c.is_numeric() && core.ends_with(char::is_numeric) {
            core.push('-');
        }
        core.push(c);
        is_after_gap = false;
    }
    core
}

/// A space or quote in an unknown encoding is decoded as an accented Latin letter.
fn may_be_misdecoded(c: char) -> bool {
    ('\u{80}'..'\u{250}').contains(&c)
}

impl fmt::Display for Variants<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Variants(name, other) = self;
        f.write_str(&tr!(
            "`{name}` and `{other}` may be the same name",
            "`{name}` 和 `{other}` 可能是同一个名字"
        ))?;
        let only_in = |one: &str, another: &str| one.chars().find(|&c| !another.contains(c));
        match only_in(name, other).max(only_in(other, name)) {
            Some(c) => {
                f.write_str(&tr!(", but only one has {}", "，但只有一个含有 {}", describe(c)))
            }
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn different_names_are_no_variants() {
        let names = "h1 h11 h1-1 h1-11 h11-1 h1-b h1.example.com rack#1 rack#2 Ö1 Ä1 机房 机房一 \
                     主机（一） 主机（二） サーバ サバ 🔴 🔵 fe80::a:b fe80::ab";
        assert_eq!(variants(names.split(' ')).map(|found| found.to_string()), None);
    }
}
