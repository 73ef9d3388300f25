//! Fuzzing helpers for parser tests.

use proptest::prelude::*;
use proptest::sample::{Index, select};

/// Bytes that mean something to most parsers.
const SYNTAX: &[u8] = b" -:@,[]><\n\"0x";

/// Returns the number of inputs to try: `all` or a sample, unless `SLOTSCOPE_FUZZ_CASES` is set.
#[allow(clippy::disallowed_methods)]
pub fn cases(all: u32) -> u32 {
    let usual = super::sweep::choose(all / 8, all);
    std::env::var("SLOTSCOPE_FUZZ_CASES").ok().and_then(|text| text.parse().ok()).unwrap_or(usual)
}

#[derive(Clone, Copy, Debug)]
enum Edit {
    Replace,
    ReplaceWithSyntax,
    Remove,
    Insert,
    Truncate,
    Repeat,
}

/// A random edit of an input.
#[derive(Clone, Debug)]
pub struct Change {
    at: Index,
    edit: Edit,
    byte: u8,
}

pub fn changes() -> impl Strategy<Value = Vec<Change>> {
    use Edit::*;
    let edit = select(vec![Replace, ReplaceWithSyntax, Remove, Insert, Truncate, Repeat]);
    let parts = (any::<Index>(), edit, any::<u8>());
    prop::collection::vec(parts.prop_map(|(at, edit, byte)| Change { at, edit, byte }), 0..8)
}

/// Applies random edits to an input.
pub fn mutate(text: &[u8], changes: &[Change]) -> Vec<u8> {
    let mut text = text.to_vec();
    for Change { at, edit, byte } in changes {
        if text.is_empty() {
            break;
        }
        let at = at.index(text.len());
        match edit {
            Edit::Replace => text[at] = *byte,
            Edit::ReplaceWithSyntax => text[at] = SYNTAX[*byte as usize % SYNTAX.len()],
            Edit::Remove => drop(text.remove(at)),
            Edit::Insert => text.insert(at, *byte),
            Edit::Truncate => text.truncate(at),
            Edit::Repeat => {
                let end = (at + *byte as usize).min(text.len());
                let part = text[at..end].to_vec();
                text.splice(at..at, part);
            }
        }
    }
    text
}
