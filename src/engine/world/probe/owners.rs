//! Who truly owns which slots, when nodes may disagree.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use crate::slot::SLOTS;
use crate::trace::HostId;
use crate::world::World;

#[derive(Clone, Copy, Default)]
struct Claim {
    owner: Option<HostId>,
    config_epoch: u64,
}

/// The strongest claim on each run of slots, by its first slot. The last entry only ends a run.
struct Claims(BTreeMap<u16, Claim>);

impl Claims {
    fn new() -> Claims {
        Claims(BTreeMap::from([(0, Claim::default()), (SLOTS, Claim::default())]))
    }

    fn add(&mut self, slots: RangeInclusive<u16>, claim: Claim) {
        for boundary in [*slots.start(), slots.end() + 1] {
            let (_, &held) = self.0.range(..=boundary).next_back().expect("a run from slot 0");
            self.0.insert(boundary, held);
        }
        for (_, held) in self.0.range_mut(slots) {
            if held.owner.is_none() || claim.config_epoch > held.config_epoch {
                *held = claim;
            }
        }
    }

    fn runs(&self) -> Vec<(Range<u16>, Option<HostId>)> {
        let ends = self.0.keys().skip(1);
        self.0.iter().zip(ends).map(|((&start, claim), &end)| (start..end, claim.owner)).collect()
    }
}

impl World {
    /// Returns the owners of all slots according to the running node with the highest
    /// `currentEpoch`. A running master that claims a slot takes precedence if its `configEpoch`
    /// is higher, or if that node knows no owner.
    pub(super) fn true_owners(&self) -> Vec<(Range<u16>, Option<HostId>)> {
        let buses = || self.servers().filter_map(|(host, s)| Some((host, s.bus.as_ref()?)));
        let mut claims = Claims::new();
        let best = buses().max_by_key(|(host, bus)| (bus.current_epoch, Reverse(*host)));
        let Some((_, best)) = best else { return claims.runs() };
        for (run, owner) in best.owners.runs() {
            if let Some(row) = owner.and_then(|id| best.find(id)).map(|r| best.row(r)) {
                let owner = self.names.owner(row.id);
                claims.add(run, Claim { owner, config_epoch: row.config_epoch });
            }
        }
        for (host, bus) in buses().filter(|(_, bus)| bus.me().is_master()) {
            for run in self.names.slots(bus.me().slots).ranges() {
                claims.add(run, Claim { owner: Some(host), config_epoch: bus.me().config_epoch });
            }
        }
        claims.runs()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_claim_wins_slots_that_are_free_or_have_a_lower_epoch() {
        let [first, newer, equal] = [0, 1, 2].map(|i| Some(HostId(i)));
        let mut claims = Claims::new();
        claims.add(10..=99, Claim { owner: first, config_epoch: 5 });
        claims.add(10..=10, Claim { owner: newer, config_epoch: 6 });
        claims.add(11..=SLOTS - 1, Claim { owner: equal, config_epoch: 5 });
        let owners = [(0..10, None), (10..11, newer), (11..100, first), (100..SLOTS, equal)];
        assert_eq!(claims.runs(), owners);
    }
}
