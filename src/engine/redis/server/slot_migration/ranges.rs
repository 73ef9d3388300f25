//! The slot ranges of a migration, in the order given in the request.

use std::sync::Arc;

use crate::base::Bytes;
use crate::slot::SlotSet;

/// Non-overlapping slot ranges.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ranges {
    pub list: Arc<[(u16, u16)]>,
    pub slots: Arc<SlotSet>,
    /// The ranges as text, such as `0-99 200-200`.
    pub text: Arc<str>,
}

impl Ranges {
    pub fn new(list: Vec<(u16, u16)>) -> Ranges {
        let mut slots = SlotSet::EMPTY;
        for &(first, last) in &list {
            slots.insert_range(first..=last);
        }
        let text: Vec<String> =
            list.iter().map(|(first, last)| format!("{first}-{last}")).collect();
        Ranges { text: text.join(" ").into(), list: list.into(), slots: Arc::new(slots) }
    }

    /// Converts a slot set to ranges in ascending order.
    pub fn from_set(slots: &SlotSet) -> Ranges {
        Ranges::new(
            slots.ranges().into_iter().map(|range| (*range.start(), *range.end())).collect(),
        )
    }

    /// Returns the range bounds as command arguments.
    pub fn words(&self) -> impl Iterator<Item = Bytes> + '_ {
        self.list
            .iter()
            .flat_map(|&(first, last)| [first, last])
            .map(|slot| Bytes::decimal(slot.into()))
    }

    /// Whether `self` and `other` have a slot in common.
    pub fn overlaps(&self, other: &Ranges) -> bool {
        let mut both = (*self.slots).clone();
        both.keep_all(&other.slots);
        !both.is_empty()
    }
}

#[test]
fn keeps_the_order_of_ranges() {
    let ranges = Ranges::new(vec![(20, 29), (3, 3)]);
    assert_eq!((&*ranges.text, ranges.slots.len()), ("20-29 3-3", 11));
    assert_eq!(
        ranges.words().map(|w| w.to_vec()).collect::<Vec<_>>(),
        [&b"20"[..], b"29", b"3", b"3"]
    );
    assert!(
        ranges.overlaps(&Ranges::new(vec![(0, 3)]))
            && !ranges.overlaps(&Ranges::new(vec![(4, 19)]))
    );
}
