//! Predicts which slots move if a cluster gains or loses masters.

use slot::{SlotSet, even_split};

/// A cluster's slots after a change of its number of masters.
pub(super) struct Resized {
    /// The slots of each master.
    pub masters: Vec<SlotSet>,
    pub moved: SlotSet,
}

/// A master's slots, with their number, which is slow to count for each move.
struct Holding {
    slots: SlotSet,
    count: u16,
}

/// As in redis-cli, new masters take the lowest slots from the masters that have the most. When
/// shrinking, the last masters are removed, and their slots go to the masters that have the fewest.
pub(super) fn resize(before: &[SlotSet], masters: u16) -> Resized {
    let (kept, removed) = before.split_at(before.len().min(masters.into()));
    let mut holdings: Vec<Holding> =
        kept.iter().map(|slots| Holding { slots: slots.clone(), count: slots.len() }).collect();
    let mut moved = SlotSet::EMPTY;
    for slot in removed.iter().flat_map(SlotSet::iter) {
        let Some(poorest) = holdings.iter_mut().min_by_key(|it| it.count) else { break };
        poorest.count += u16::from(poorest.slots.insert(slot));
        moved.insert(slot);
    }
    for share in even_split(masters).iter().skip(before.len()) {
        let mut new = Holding { slots: SlotSet::EMPTY, count: share.len() };
        for _ in 0..new.count {
            let Some(slot) = take_from_richest(&mut holdings) else { break };
            new.slots.insert(slot);
            moved.insert(slot);
        }
        holdings.push(new);
    }
    Resized { masters: holdings.into_iter().map(|it| it.slots).collect(), moved }
}

/// Removes the lowest slot of the master that has the most.
fn take_from_richest(holdings: &mut [Holding]) -> Option<u16> {
    let richest = holdings.iter_mut().max_by_key(|it| it.count)?;
    let slot = richest.slots.iter().next()?;
    richest.slots.remove(slot);
    richest.count -= 1;
    Some(slot)
}
