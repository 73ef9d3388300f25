//! Suggests hash tags that put the keys of one command into the same slot.

use super::shown;
use crate::base::tr;
use crate::report::Report;
use crate::slot::key_slot;

/// Keys rewritten with a common hash tag, so that they share a slot.
pub struct Proposal {
    keys: Vec<Vec<u8>>,
    tag: Vec<u8>,
    /// Whether the tag identifies a single object, like `user:1`, rather than a kind of object,
    /// like `user`.
    is_one: bool,
}

/// Maximum number of words in a hash tag. The tag must also start within this many words.
const MAX_PARTS: usize = 32;

impl Proposal {
    /// Wraps the keys' longest common part in braces, preferring parts that contain a number.
    /// Returns `None` if the keys already share a slot or have no common part.
    pub fn of(keys: &[&[u8]]) -> Option<Proposal> {
        let first = key_slot(keys.first()?);
        if keys.iter().all(|key| key_slot(key) == first) {
            return None;
        }
        let plain: Vec<Vec<u8>> = keys.iter().map(|key| without_braces(key)).collect();
        let parts = parts(&plain[0]);
        let mut best: Option<(bool, usize, &[u8])> = None;
        for (i, &(start, _)) in parts.iter().enumerate().take(MAX_PARTS) {
            for &(_, end) in parts.iter().skip(i).take(MAX_PARTS) {
                let part = &plain[0][start..end];
                let rank = (is_one(part), part.len(), part);
                if best.is_none_or(|b| (b.0, b.1) < (rank.0, rank.1))
                    && plain.iter().all(|k| find(k, part).is_some())
                {
                    best = Some(rank);
                }
            }
        }
        let (is_one, _, tag) = best?;
        let keys: Option<Vec<Vec<u8>>> = plain.iter().map(|key| with_braces(key, tag)).collect();
        let keys = keys?;
        let slot = key_slot(tag);
        keys.iter().all(|key| key_slot(key) == slot).then(|| Proposal {
            tag: tag.to_vec(),
            keys,
            is_one,
        })
    }

    /// Returns the keys, escaped for the terminal.
    pub fn shown(&self) -> Vec<String> {
        self.keys.iter().map(|key| shown(key)).collect()
    }
}

/// Adds advice on how to handle keys that are in different slots.
pub fn advise(report: &mut Report, keys: &[&[u8]]) {
    let Some(proposal) = Proposal::of(keys) else {
        return report.text(tr!(
            "Their names have nothing in common. Use a separate command for each, or rename them \
             with a common hash tag, such as {{cart7}}:items and {{cart7}}:total.",
            "这些键名没有共同的部分。请分别使用单独的命令，或者给它们加上相同的哈希标签，\
             例如 {{cart7}}:items 和 {{cart7}}:total。"
        ));
    };
    report.text(tr!(
        "Braces around their common part put them into one slot:",
        "给共同的部分加上花括号，它们就会落在同一个槽："
    ));
    for key in proposal.shown() {
        report.item(format!("'{key}'"));
    }
    if !proposal.is_one {
        let tag = shown(&proposal.tag);
        report.text(tr!(
            "But then all keys with {{{tag}}} are in that slot, however many there are. If they \
             are unrelated, use a separate command for each.",
            "但这样一来，所有带 {{{tag}}} 的键不论多少都会挤在这个槽里。如果它们互不相关，\
             请分别使用单独的命令。"
        ));
    }
}

fn without_braces(key: &[u8]) -> Vec<u8> {
    key.iter().copied().filter(|b| !matches!(b, b'{' | b'}')).collect()
}

/// Returns the start and end of each word in a key.
fn parts(key: &[u8]) -> Vec<(usize, usize)> {
    let mut found: Vec<(usize, usize)> = Vec::new();
    for (i, _) in key.iter().enumerate().filter(|(_, b)| is_word(**b)) {
        match found.last_mut() {
            Some((_, end)) if *end == i => *end = i + 1,
            _ => found.push((i, i + 1)),
        }
    }
    found
}

fn is_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || byte >= 0x80
}

/// Returns the position of `part` in `key`, matching only at word boundaries.
fn find(key: &[u8], part: &[u8]) -> Option<usize> {
    let alone = |at: usize| {
        let before = at.checked_sub(1).and_then(|i| key.get(i));
        !before.is_some_and(|b| is_word(*b))
            && !key.get(at + part.len()).is_some_and(|b| is_word(*b))
    };
    memchr::memmem::find_iter(key, part).find(|&at| alone(at))
}

fn with_braces(key: &[u8], part: &[u8]) -> Option<Vec<u8>> {
    let at = find(key, part)?;
    Some([&key[..at], b"{", part, b"}", &key[at + part.len()..]].concat())
}

/// Returns whether a part probably identifies a single object: a number, or a word with several
/// digits.
fn is_one(part: &[u8]) -> bool {
    part.split(|&b| !is_word(b)).any(|word| {
        let digits = word.iter().filter(|b| b.is_ascii_digit()).count();
        digits > 1 || (digits > 0 && digits == word.len())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn proposed(keys: &[&str]) -> Option<(Vec<String>, bool)> {
        let keys: Vec<&[u8]> = keys.iter().map(|k| k.as_bytes()).collect();
        Proposal::of(&keys).map(|p| (p.shown(), p.is_one))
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
}
