//! Hash tags that put a key into a given slot.

use std::sync::LazyLock;

use slot::{SLOTS, key_slot};

/// For each slot, the smallest number that hashes to it.
static TAGS: LazyLock<Vec<u32>> = LazyLock::new(|| {
    let mut tags = vec![None; SLOTS.into()];
    let mut missing = tags.len();
    let mut number = 0;
    while missing > 0 {
        let tag = &mut tags[usize::from(key_slot(format!("{number}").as_bytes()))];
        if tag.is_none() {
            *tag = Some(number);
            missing -= 1;
        }
        number += 1;
    }
    tags.into_iter().flatten().collect()
});

/// Returns a hash tag of keys in a slot.
pub(in super::super) fn tag_of(slot: u16) -> String {
    TAGS[usize::from(slot)].to_string()
}
