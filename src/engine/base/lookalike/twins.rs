//! Finds different names that look the same, such as `node` with a Latin and with a Cyrillic `o`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use unicode_security::skeleton;

use super::{Lookalike, normalized};
use crate::base::tr;

/// Two names that differ, although a reader cannot tell them apart.
pub struct Twins<'a> {
    /// The name that contains the unusual character.
    pub unusual: &'a str,
    other: &'a str,
    /// The first characters in which they differ. `None` if they differ only in spaces.
    differing_chars: Option<(char, char)>,
}

/// Returns the first two names that look the same. Names that differ in ASCII characters, such as
/// `h1` and `hl`, are different.
pub fn twins<'a>(names: impl IntoIterator<Item = &'a str>) -> Option<Twins<'a>> {
    let mut by_looks: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for name in names.into_iter().collect::<BTreeSet<_>>() {
        let similar = by_looks.entry(skeleton(&normalized(name)).collect()).or_default();
        if let Some(found) = similar.iter().find_map(|other| Twins::of(name, other)) {
            return Some(found);
        }
        similar.push(name);
    }
    None
}

impl<'a> Twins<'a> {
    /// Compares two names that have the same skeleton.
    fn of(name: &'a str, other: &'a str) -> Option<Twins<'a>> {
        if name.split_whitespace().eq(other.split_whitespace()) {
            return Some(Twins { unusual: name, other, differing_chars: None });
        }
        for (a, b) in name.chars().zip(other.chars()) {
            if a > b && !a.is_ascii() {
                return Some(Twins { unusual: name, other, differing_chars: Some((a, b)) });
            }
            if b > a && !b.is_ascii() {
                return Some(Twins { unusual: other, other: name, differing_chars: Some((b, a)) });
            }
        }
        None
    }
}

impl fmt::Display for Twins<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Twins { unusual, other, differing_chars } = self;
        f.write_str(&match differing_chars.map(|(one, another)| [describe(one), describe(another)])
        {
            Some([one, another]) => tr!(
                "`{unusual}` and `{other}` look the same, but have {one} and {another}",
                "`{unusual}` 和 `{other}` 看起来一样，但分别含有 {one} 和 {another}"
            ),
            None => tr!(
                "`{unusual}` and `{other}` look the same, but differ in their spaces",
                "`{unusual}` 和 `{other}` 看起来一样，但其中的空格不同"
            ),
        })
    }
}

pub(super) fn describe(c: char) -> String {
    Lookalike::of(c).map_or(format!("U+{:04X} (`{c}`)", u32::from(c)), |l| l.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_the_character_in_which_twins_differ() {
        for (names, says) in [
            (["node", "n\u{43e}de"], "U+043E"),
            (["机房一", "机房\u{2f00}"], "U+2F00"),
            (["机房（一）", "机房(一)"], "U+FF08 (full-width parenthesis)"),
            (["m\u{fc}", "mu\u{308}"], "U+00FC"),
            (["db 1", "db  1 "], "differ in their spaces"),
        ] {
            let found = twins(names).map(|twins| twins.to_string()).unwrap_or_default();
            assert!(found.contains(says), "{names:?}: {found}");
        }
        assert!(twins(["h1", "hl", "h1", "H1", "机房1", "机房l", "机房一", "机房二"]).is_none());
    }
}
