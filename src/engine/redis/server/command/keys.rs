//! Locates the keys in a request, for redirection and for COMMAND.

use super::Spec;
use crate::base::Bytes;
use crate::redis::catalog::actual_flags;
use crate::resp::integer;

/// The position of one or more keys in a request, with flags as listed in [`FLAGS`].
///
/// redis: server.h keySpec @7.0.15
#[derive(Clone, Copy, Debug)]
pub struct KeySpec {
    pub begin: Begin,
    pub find: Find,
    pub flags: &'static str,
}

/// Where to start looking for keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Begin {
    Index(i32),
    /// After the given keyword, which is searched for backwards from the given position. Negative
    /// positions count from the end.
    Keyword(&'static str, i32),
    Unknown,
}

/// Which arguments are keys, relative to the position found by [`Begin`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Find {
    /// Every `step`th argument up to `last`, which is relative to the first key or, if negative, to
    /// the end of the request.
    Range { last: i32, step: i32 },
    /// The first argument is `numkeys`, and the keys follow it.
    Counted,
}

/// Maps the letters in [`KeySpec::flags`] to their COMMAND INFO names.
///
/// redis: server.c addReplyFlagsForKeyArgs @7.0.15
pub const FLAGS: [(char, &str); 11] = [
    ('r', "RO"),
    ('w', "RW"),
    ('o', "OW"),
    ('m', "RM"),
    ('A', "access"),
    ('U', "update"),
    ('I', "insert"),
    ('D', "delete"),
    ('N', "not_key"),
    ('X', "incomplete"),
    ('V', "variable_flags"),
];

pub(crate) const fn key(index: i32, flags: &'static str) -> KeySpec {
    keys(index, 0, 1, flags)
}
pub(crate) const fn keys(index: i32, last: i32, step: i32, flags: &'static str) -> KeySpec {
    KeySpec { begin: Begin::Index(index), find: Find::Range { last, step }, flags }
}
/// Keys after a `numkeys` argument, which is at position `index`.
pub(crate) const fn counted_keys(index: i32, flags: &'static str) -> KeySpec {
    KeySpec { begin: Begin::Index(index), find: Find::Counted, flags }
}
/// A key spec for all arguments after `word`, which is searched for backwards from position `from`.
/// Negative positions count from the end.
pub(crate) const fn keys_after(word: &'static str, from: i32, flags: &'static str) -> KeySpec {
    KeySpec { begin: Begin::Keyword(word, from), find: Find::Range { last: -1, step: 1 }, flags }
}
/// Keys that only [`Spec::find_keys`] can locate.
pub(crate) const fn unknown_keys(flags: &'static str) -> KeySpec {
    KeySpec { begin: Begin::Unknown, find: Find::Counted, flags }
}

impl KeySpec {
    /// Returns whether this key spec makes COMMAND INFO report the `movablekeys` flag.
    pub fn is_movable(&self) -> bool {
        !matches!((self.begin, self.find), (Begin::Index(_), Find::Range { .. }))
            || self.flags.contains('X')
    }

    /// The positions of the keys. `None` if the request is malformed or lacks the keyword, or if
    /// only [`Spec::find_keys`] can locate them.
    fn positions(&self, words: &[Bytes]) -> Option<impl Iterator<Item = usize> + use<>> {
        let len = words.len() as i64;
        let mut first = match self.begin {
            Begin::Index(index) => i64::from(index),
            Begin::Keyword(word, from) => {
                let from = if from < 0 { len + i64::from(from) } else { from.into() };
                let is_word = |at: &i64| words[*at as usize].eq_ignore_ascii_case(word.as_bytes());
                (1..=from).rev().find(is_word)? + 1
            }
            Begin::Unknown => return None,
        };
        if first >= len {
            return None;
        }
        let (last, step) = match self.find {
            Find::Counted => {
                let count = integer(&words[first as usize])?;
                first += 1;
                ((first - 1).saturating_add(count), 1)
            }
            Find::Range { last: last @ ..0, step } => (len + i64::from(last), step),
            Find::Range { last, step } => (first + i64::from(last), step),
        };
        (first <= last && last < len)
            .then(|| (first as usize..=last as usize).step_by(step as usize))
    }
}

/// The positions of all keys and channels in a request, with their flags. Empty if the request is
/// malformed.
///
/// redis: getKeysFromCommandWithSpecs, getKeysUsingKeySpecs @7.0.15
/// deviates: keys that only command-specific code can locate are left out.
pub fn key_positions(specs: &[KeySpec], words: &[Bytes]) -> Vec<(usize, &'static str)> {
    let mut all = Vec::new();
    for spec in specs {
        match spec.positions(words) {
            Some(positions) => {
                if let Begin::Keyword(..) = spec.begin {
                    // With KEYS, MIGRATE's single-key argument is an empty string, so only the keys
                    // after KEYS count.
                    all.clear();
                }
                all.extend(positions.map(|at| (at, spec.flags)));
            }
            None if matches!(spec.begin, Begin::Index(_)) => return Vec::new(),
            None => {}
        }
    }
    all
}

impl Spec {
    /// Returns the positions and flags of all keys, for ACL checks.
    pub fn keys_with_flags(&self, words: &[Bytes]) -> Vec<(usize, &'static str)> {
        let mut keys = key_positions(self.keys, words);
        for at in self.find_keys.map_or(Vec::new(), |find| find(words)) {
            if !keys.iter().any(|&(known, _)| known == at) {
                // This is the destination of SORT ... STORE.
                keys.push((at, "oU"));
            }
        }
        for (_, flags) in keys.iter_mut().filter(|(_, flags)| flags.contains('V')) {
            *flags = actual_flags(self.name, words);
        }
        keys
    }

    /// Returns the keys and channels that decide which node serves a request.
    ///
    /// redis: getKeysFromCommand @7.0.15
    pub fn keys_of<'a>(&self, words: &'a [Bytes]) -> impl Iterator<Item = &'a Bytes> + use<'a> {
        let positions = match self.find_keys {
            Some(find) => find(words),
            None => key_positions(self.keys, words).into_iter().map(|(at, _)| at).collect(),
        };
        positions.into_iter().map(|at| &words[at])
    }
}
