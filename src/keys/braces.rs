//! Suggests hash tags that put the keys of one command into the same slot.

use std::collections::BTreeSet;

use super::display_key;
use slot::key_slot;

/// Keys rewritten with a common hash tag, so that they share a slot.
pub struct TagProposal {
    keys: Vec<Vec<u8>>,
    pub tag: Vec<u8>,
    /// Whether the tag identifies a single object, like `user:1`, rather than a kind of object,
    /// like `user`.
    pub is_specific: bool,
}

/// Maximum number of words in a hash tag. The tag must also start within this many words.
const MAX_PARTS: usize = 32;

impl TagProposal {
    /// Wraps the keys' longest common part in braces, preferring parts that contain a number.
    /// Returns `None` if the keys already share a slot, have no common part, or would lose their
    /// distinct names.
    pub fn of(keys: &[&[u8]]) -> Option<TagProposal> {
        let first = key_slot(keys.first()?);
        if keys.iter().all(|key| key_slot(key) == first) || differ_only_in_braces(keys) {
            return None;
        }
        let plain: Vec<Vec<u8>> = keys.iter().map(|key| without_braces(key)).collect();
        let tag = best_common_part(&plain)?;
        let keys: Option<Vec<Vec<u8>>> = plain.iter().map(|key| with_braces(key, tag)).collect();
        let keys = keys?;
        let slot = key_slot(tag);
        if keys.iter().any(|key| key_slot(key) != slot) {
            return None;
        }
        Some(TagProposal { tag: tag.to_vec(), keys, is_specific: identifies_one_object(tag) })
    }

    /// Returns the keys, escaped for the terminal.
    pub fn escaped_keys(&self) -> Vec<String> {
        self.keys.iter().map(|key| display_key(key)).collect()
    }
}

/// Returns whether two of the keys would get the same name from the same hash tag.
pub fn differ_only_in_braces(keys: &[&[u8]]) -> bool {
    let plain = BTreeSet::from_iter(keys.iter().map(|key| without_braces(key)));
    plain.len() < BTreeSet::from_iter(keys).len()
}

/// Returns the sequence of words in all keys that makes the best hash tag.
fn best_common_part(keys: &[Vec<u8>]) -> Option<&[u8]> {
    let first = keys.first()?;
    let parts = word_ranges(first);
    let rank = |part: &[u8]| (identifies_one_object(part), part.len());
    let mut best: Option<&[u8]> = None;
    for (i, &(start, _)) in parts.iter().enumerate().take(MAX_PARTS) {
        for &(_, end) in parts.iter().skip(i).take(MAX_PARTS) {
            let part = &first[start..end];
            let is_better = best.is_none_or(|best| rank(best) < rank(part));
            if is_better && keys.iter().all(|key| find_at_word_boundary(key, part).is_some()) {
                best = Some(part);
            }
        }
    }
    best
}

fn without_braces(key: &[u8]) -> Vec<u8> {
    key.iter().copied().filter(|b| !matches!(b, b'{' | b'}')).collect()
}

/// Returns the start and end of each word in a key.
fn word_ranges(key: &[u8]) -> Vec<(usize, usize)> {
    let mut found: Vec<(usize, usize)> = Vec::new();
    for (i, _) in key.iter().enumerate().filter(|(_, b)| is_word_byte(**b)) {
        match found.last_mut() {
            Some((_, end)) if *end == i => *end = i + 1,
            _ => found.push((i, i + 1)),
        }
    }
    found
}

fn is_word_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte >= 0x80
}

/// Returns the position of `part` in `key`, matching only at word boundaries.
fn find_at_word_boundary(key: &[u8], part: &[u8]) -> Option<usize> {
    let alone = |at: usize| {
        let before = at.checked_sub(1).and_then(|i| key.get(i));
        !before.is_some_and(|b| is_word_byte(*b))
            && !key.get(at + part.len()).is_some_and(|b| is_word_byte(*b))
    };
    memchr::memmem::find_iter(key, part).find(|&at| alone(at))
}

fn with_braces(key: &[u8], part: &[u8]) -> Option<Vec<u8>> {
    let at = find_at_word_boundary(key, part)?;
    Some([&key[..at], b"{", part, b"}", &key[at + part.len()..]].concat())
}

/// Returns whether a part probably identifies a single object: a number, or a word with several
/// digits.
fn identifies_one_object(part: &[u8]) -> bool {
    part.split(|&b| !is_word_byte(b)).any(|word| {
        let digits = word.iter().filter(|b| b.is_ascii_digit()).count();
        digits > 1 || (digits > 0 && digits == word.len())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proposed(keys: &[&str]) -> Option<(Vec<String>, bool)> {
        let keys: Vec<&[u8]> = keys.iter().map(|k| k.as_bytes()).collect();
        TagProposal::of(&keys).map(|p| (p.escaped_keys(), p.is_specific))
    }

    #[test]
    fn puts_braces_around_the_common_part() {
        for (keys, wanted, is_one) in [
            (["user:1:cart", "user:1:orders"], ["{user:1}:cart", "{user:1}:orders"], true),
            (["cart:1001", "orders:1001:open"], ["cart:{1001}", "orders:{1001}:open"], true),
            (
                ["{user1000}.following", "user1000:cart"],
                ["{user1000}.following", "{user1000}:cart"],
                true,
            ),
            (["user:1", "user:2"], ["{user}:1", "{user}:2"], false),
            (["v2:user:7", "v2:order:7"], ["v2:user:{7}", "v2:order:{7}"], true),
            (["user:12", "user:1:2:12"], ["user:{12}", "user:1:2:{12}"], true),
        ] {
            assert_eq!(proposed(&keys), Some((wanted.map(String::from).to_vec(), is_one)));
        }
        assert_eq!(proposed(&["foo", "bar"]), None);
        assert_eq!(proposed(&["{a}1", "{a}2"]), None, "they are together already");
        assert_eq!(proposed(&["::", "{}"]), None);
    }

    #[test]
    fn never_gives_two_keys_one_name() {
        assert_eq!(proposed(&["user:{42}", "user:42"]), None);
        assert_eq!(proposed(&["user:42:cart", "{user}:42", "user:{}42"]), None);
        assert!(proposed(&["user:42", "user:42", "cart:42"]).is_some(), "one key, named twice");
    }
}
