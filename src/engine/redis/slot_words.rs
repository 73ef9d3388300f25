//! A cache for CLUSTER ADDSLOTS commands, which have an argument for each slot.
//!
//! Every trial of an experiment creates its cluster with the same few commands, so building and
//! parsing them again would be slow.

use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};

use crate::base::Bytes;
use crate::redis::request::Command;
use crate::slot::{SLOTS, SlotSet};

/// Slot numbers as command arguments, indexed by slot.
static WORDS: LazyLock<Vec<Bytes>> =
    LazyLock::new(|| (0..SLOTS).map(|slot| Bytes::decimal(slot.into())).collect());

static CACHE: Mutex<Vec<(SlotSet, Command)>> = Mutex::new(Vec::new());
/// Maximum number of cached commands. This is enough for all masters of a typical deployment.
const CAPACITY: usize = 16;

fn cache() -> MutexGuard<'static, Vec<(SlotSet, Command)>> {
    CACHE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The CLUSTER ADDSLOTS command for these slots.
pub fn addslots_command(slots: &SlotSet) -> Command {
    if let Some((_, command)) = cache().iter().find(|(named, _)| named == slots) {
        return command.clone();
    }
    let mut words = Vec::with_capacity(usize::from(slots.len()) + 2);
    words.extend(["CLUSTER", "ADDSLOTS"].map(Bytes::from));
    words.extend(slots.iter().map(|slot| WORDS[usize::from(slot)].clone()));
    let command = Command::from(words);
    let mut cache = cache();
    if cache.len() == CAPACITY {
        cache.remove(0);
    }
    cache.push((slots.clone(), command.clone()));
    command
}

/// Returns the slots in a CLUSTER ADDSLOTS command, or `None` if the command is not in the cache.
pub fn cached_slots(command: &Command) -> Option<SlotSet> {
    cache().iter().find(|(_, c)| c.ptr_eq(command)).map(|(named, _)| named.clone())
}

#[test]
fn returns_the_slots_in_the_arguments_of_a_cached_command() {
    for first in 0..40 {
        let slots = SlotSet::from_range(first..=first + 300);
        let made = addslots_command(&slots);
        let again = addslots_command(&slots);
        assert_eq!(made, again);
        let expected: SlotSet =
            made[2..].iter().map(|w| String::from_utf8_lossy(w).parse::<u16>().unwrap()).collect();
        assert!(expected == slots && cached_slots(&made).is_none_or(|named| named == slots));
    }
    assert!(cached_slots(&Command::from(["CLUSTER", "ADDSLOTS", "1"].map(Bytes::from))).is_none());
}
