//! Compares hash slots with other ways to place keys on masters.
//!
//! All of them hash the same part of a key, so keys with one hash tag always stay together.

use serde::Serialize;

use super::coverage::missing_slots;
use super::distribution::DistributionOptions;
use super::evenness::Spread;
use super::layout::SlotOwners;
use super::resize::resize;
use super::statistics::expected_max;
use engine::base::rng::mix;
use engine::base::{Localized, localized};
use engine::redis::data::keyspace::rdb::checksum;
use slot::{Keys, Load, SLOTS, SlotSet, TagRule, Tally, hash_tag, key_slot};

/// As in libketama.
const POINTS_PER_MASTER: u64 = 160;

#[derive(Serialize)]
pub struct Placements {
    /// Number of masters.
    pub masters: u16,
    /// The expected `fullest` if each key, or each hash tag, went to a random master.
    pub fullest_by_chance: f64,
    /// As in the report on a list. If there are any, the other figures say little about the
    /// cluster.
    pub missing_slots: String,
    /// How evenly hash slots spread the keys. Null if keys are missing.
    pub spread: Option<Spread>,
    #[serde(skip)]
    pub keys_with_empty_tag: usize,
    /// The ways to place keys.
    pub methods: Vec<Placement>,
}

#[derive(Serialize)]
pub struct Placement {
    /// `slots`, `modulo`, `ring` or `jump`.
    pub name: &'static str,
    #[serde(skip)]
    pub label: Localized,
    /// The keys of the fullest master, divided by the average.
    pub fullest: f64,
    /// Share of the keys that move when a master joins, from 0 to 1.
    pub moved_on_join: f64,
    /// The same when a master leaves, as the mean over the masters. Null if there is only one.
    pub moved_on_leave: Option<f64>,
}

/// What a method does when a master leaves.
#[derive(Clone, Copy)]
enum Departure {
    /// Only the keys of that master move.
    OwnKeys,
    /// Masters are numbered without gaps, so the last one takes the number that is freed.
    Renumbering,
}

impl Placements {
    /// There must be at least one key.
    pub fn of(keys: Keys<'_>, layout: &SlotOwners, options: &DistributionOptions) -> Placements {
        use Departure::{OwnKeys, Renumbering};
        let owners = &layout.slot_sets();
        let masters = owners.len() as u16;
        let slots = Vec::from_iter(keys.iter().map(key_slot));
        let hashes = Vec::from_iter(keys.iter().map(|key| mix(checksum(hash_tag(key)))));
        let by_slots = |masters| {
            let owner_of = owner_of_each_slot(&resize(owners, masters).masters);
            slots.iter().map(|&slot| owner_of[usize::from(slot)]).collect()
        };
        let by_modulo =
            |masters| hashes.iter().map(|hash| (hash % u64::from(masters)) as u16).collect();
        let by_ring = |masters| {
            let ring = Ring::new(masters);
            hashes.iter().map(|&hash| ring.owner(hash)).collect()
        };
        let by_jumps = |masters| hashes.iter().map(|&hash| jump(hash, masters)).collect();
        let methods = vec![
            Placement::of("slots", localized("hash slots", "哈希槽"), masters, OwnKeys, by_slots),
            Placement::of(
                "modulo",
                localized("hash mod N", "哈希取模"),
                masters,
                Renumbering,
                by_modulo,
            ),
            Placement::of(
                "ring",
                localized("ring (ketama)", "哈希环（ketama）"),
                masters,
                OwnKeys,
                by_ring,
            ),
            Placement::of(
                "jump",
                localized("jump hash", "跳跃哈希"),
                masters,
                Renumbering,
                by_jumps,
            ),
        ];
        let mut tally = Tally::default();
        for &slot in &slots {
            tally.add(slot, Load { keys: 1, bytes: 0 });
        }
        let missing = missing_slots(&tally, layout);
        Placements {
            masters,
            fullest_by_chance: fullest_by_chance(hashes, masters),
            missing_slots: missing.to_string(),
            spread: options.judge(&tally, layout, &missing),
            keys_with_empty_tag: keys
                .iter()
                .filter(|key| TagRule::of(key) == TagRule::Empty)
                .count(),
            methods,
        }
    }
}

impl Placement {
    /// `place` returns the master of each key, for a number of masters.
    fn of(
        name: &'static str,
        label: Localized,
        masters: u16,
        departure: Departure,
        place: impl Fn(u16) -> Vec<u16>,
    ) -> Placement {
        let now = place(masters);
        let share = |keys: usize| keys as f64 / now.len() as f64;
        let moved = |later: Vec<u16>| share(now.iter().zip(later).filter(|(a, b)| *a != b).count());
        let mut loads = vec![0; masters.into()];
        for &master in &now {
            if let Some(load) = loads.get_mut(usize::from(master)) {
                *load += 1;
            }
        }
        // Each key is counted once for every master whose departure would move it.
        let moves_on_leave = || match departure {
            Departure::OwnKeys => loads.iter().sum(),
            Departure::Renumbering => moves_by_renumbering(&now, &place(masters - 1), masters),
        };
        Placement {
            name,
            label,
            fullest: share(loads.iter().copied().max().unwrap_or(0)) * f64::from(masters),
            moved_on_join: moved(place(masters + 1)),
            moved_on_leave: (masters > 1).then(|| share(moves_on_leave()) / f64::from(masters)),
        }
    }
}

/// Sums up the keys that move when each master leaves in turn. `now` and `later` have the number of
/// each key's master, before and after.
fn moves_by_renumbering(now: &[u16], later: &[u16], masters: u16) -> usize {
    let mut moves = 0;
    for (&old, &new) in now.iter().zip(later) {
        moves += usize::from(if old == new {
            1
        } else if old == masters - 1 {
            // The key stays only if its master takes over the number `new`.
            masters - 1
        } else {
            masters
        });
    }
    moves
}

/// A slot without an owner gets a number that no master has.
fn owner_of_each_slot(masters: &[SlotSet]) -> Vec<u16> {
    let mut owners = vec![u16::MAX; SLOTS.into()];
    for (master, slots) in (0..).zip(masters) {
        for slot in slots.iter() {
            owners[usize::from(slot)] = master;
        }
    }
    owners
}

/// Points on a circle, each with its master. A key belongs to the next point.
struct Ring(Vec<(u64, u16)>);

impl Ring {
    fn new(masters: u16) -> Ring {
        let mut points = Vec::new();
        for master in 0..masters {
            for point in 0..POINTS_PER_MASTER {
                points.push((mix(u64::from(master) * POINTS_PER_MASTER + point), master));
            }
        }
        points.sort_unstable();
        Ring(points)
    }

    fn owner(&self, hash: u64) -> u16 {
        let next = self.0.partition_point(|&(point, _)| point < hash);
        let (_, master) = self.0[next % self.0.len()];
        master
    }
}

/// Lamping and Veach, "A Fast, Minimal Memory, Consistent Hash Algorithm", 2014.
fn jump(mut hash: u64, masters: u16) -> u16 {
    let mut master = 0;
    loop {
        hash = hash.wrapping_mul(2_862_933_555_777_941_757).wrapping_add(1);
        let next = ((master + 1) << 31) / ((hash >> 33) + 1);
        if next >= masters.into() {
            return master as u16;
        }
        master = next;
    }
}

/// Keys that share a tag are one draw, so they vary as much as a smaller number of single keys.
fn fullest_by_chance(mut hashes: Vec<u64>, masters: u16) -> f64 {
    hashes.sort_unstable();
    let squares: f64 = hashes.chunk_by(|a, b| a == b).map(|tag| (tag.len() as f64).powi(2)).sum();
    let mean = (hashes.len() as f64).powi(2) / squares / f64::from(masters);
    expected_max(mean, masters.into()) / mean
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::{Workload, mixed};
    use crate::unit::Unit;

    fn placements(keys: &Workload, masters: u16) -> Placements {
        let options =
            DistributionOptions { unit: Unit::Keys, permille: 20, top: 0, address: String::new() };
        Placements::of(keys.keys(), &SlotOwners::even(masters), &options)
    }

    #[test]
    fn the_shares_of_moved_keys_agree_with_theory() {
        let keys = mixed(20_000);
        for masters in [3, 10] {
            let n = f64::from(masters);
            for method in placements(&keys, masters).methods {
                let (on_join, on_leave) = match method.name {
                    "modulo" => (n / (n + 1.0), (n - 1.0) / n),
                    // Unless the last master leaves, most of its keys move too.
                    "jump" => (1.0 / (n + 1.0), 2.0 * (n - 1.0) / (n * n)),
                    _ => (1.0 / (n + 1.0), 1.0 / n),
                };
                // A master's part of the ring varies by one in the root of its 160 points.
                let tolerance = if method.name == "ring" { 0.25 } else { 0.08 };
                let is_near = |found: f64, share: f64| (found / share - 1.0).abs() < tolerance;
                assert!(is_near(method.moved_on_join, on_join), "{}, {n}", method.name);
                assert!(is_near(method.moved_on_leave.unwrap(), on_leave), "{}, {n}", method.name);
            }
        }
    }

    #[test]
    fn the_share_that_moves_on_leaving_does_not_depend_on_which_master_is_last() {
        // The first of three masters has the tag `b`, and the last has `a`.
        for tag in ["a", "b"] {
            let keys = Workload::new("", (0..100).map(|i| format!("{{{tag}}}{i}").into_bytes()));
            let moved = placements(&keys, 3).methods[0].moved_on_leave.unwrap();
            assert!((moved - 1.0 / 3.0).abs() < 1e-9, "{tag}: {moved}");
        }
    }

    #[test]
    fn chance_predicts_the_fullest_master_also_with_hash_tags() {
        for keys_per_tag in [1, 20] {
            let mut by_chance = 0.0;
            let mut found = 0.0;
            for list in 0..30 {
                let key = |i: usize| format!("{{{list}:{}}}{i}", i / keys_per_tag).into_bytes();
                let keys = Workload::new("", (0..1000).map(key));
                let placements = placements(&keys, 4);
                by_chance += placements.fullest_by_chance - 1.0;
                found += placements.methods[1].fullest - 1.0;
            }
            assert!((0.75..1.25).contains(&(found / by_chance)), "{found}, not {by_chance}");
        }
    }
}
