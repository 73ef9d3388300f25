//! Finds the hot slots in the replies to CLUSTER SLOT-STATS, and what moving them would do.

use std::cmp::Reverse;

use serde::Serialize;

use super::distribution::{Balance, DistributionOptions, share};
use super::evenness::Spread;
use super::layout::SlotOwners;
use super::read::slot_stats::SlotStats;
use slot::{SlotSet, Tally};

/// A hot slot has more than this multiple of the median slot, and this share of the average master.
const HOT_FACTOR: u64 = 10;
const HOT_SHARE: f64 = 0.1;

#[derive(Serialize)]
pub struct SlotLoads {
    /// Unit of each `load` below: `cpu` in µs, `network` in bytes, `bytes` of memory, or `keys`.
    pub measure: &'static str,
    /// Number of slots in the replies.
    pub slots_listed: u16,
    /// Ranges of slots that have an owner, but are not in the replies. Then there is no verdict on
    /// the masters and no plan. Empty if there are none.
    pub missing_slots: String,
    /// Total load of the listed slots.
    pub load: u64,
    /// The slots with the highest load, as many as `--top` says.
    pub top_slots: Vec<SlotLoad>,
    /// Number of hot slots.
    pub hot_slots: usize,
    /// The load of each master's listed slots.
    pub masters: Vec<MasterLoad>,
    /// How evenly the masters share the load. Null if slots are missing, or there is no load.
    pub spread: Option<Spread>,
    /// Slot migrations that would balance the masters.
    pub balance: Balance,
    #[serde(skip)]
    pub tally: Tally,
    /// The slot with the highest load, and that load.
    #[serde(skip)]
    pub busiest: (u16, u64),
}

#[derive(Serialize)]
pub struct SlotLoad {
    /// The hash slot.
    pub slot: u16,
    /// Its master, if it has one.
    pub owner: Option<String>,
    /// Number of keys in it.
    pub keys: u64,
    /// Its load.
    pub load: u64,
    /// Its share of the listed load, from 0 to 1.
    pub share: f64,
    /// Whether it has a tenth of an average master's load, and more than ten times that of the
    /// median slot.
    pub hot: bool,
}

#[derive(Serialize)]
pub struct MasterLoad {
    /// The master's address, or a name if the address is unknown.
    pub name: String,
    /// The load of its listed slots.
    pub load: u64,
}

impl SlotLoads {
    pub fn of(stats: &SlotStats, layout: &SlotOwners, options: &DistributionOptions) -> SlotLoads {
        let measure = options.unit.measure();
        let tally = stats.tally(options.unit);
        let listed = stats.slots();
        let mut missing: SlotSet = layout.masters.iter().flat_map(|it| it.slots.iter()).collect();
        missing.remove_all(&listed);
        let mut top_slots = ranked_slots(&tally, &listed, layout, options);
        let hot_slots = top_slots.iter().filter(|slot| slot.hot).count();
        let busiest = top_slots.first().map_or((0, 0), |top| (top.slot, top.load));
        top_slots.truncate(options.top);
        let master_load = |(name, load): (&str, u64)| MasterLoad { name: name.into(), load };
        SlotLoads {
            measure: options.unit.name(),
            slots_listed: listed.len(),
            missing_slots: missing.to_string(),
            load: tally.total().by(measure),
            top_slots,
            hot_slots,
            masters: layout.amounts(&tally, measure).into_iter().map(master_load).collect(),
            spread: options.judge(&tally, layout, &missing),
            balance: Balance::of(&tally, layout, options, missing.is_empty()),
            tally,
            busiest,
        }
    }
}

/// Returns the slots that have any load, the highest first.
fn ranked_slots(
    tally: &Tally,
    listed: &SlotSet,
    layout: &SlotOwners,
    options: &DistributionOptions,
) -> Vec<SlotLoad> {
    let measure = options.unit.measure();
    let load_of = |slot: u16| tally.slot(slot).by(measure);
    let mut slots = Vec::from_iter(listed.iter());
    slots.sort_by_key(|&slot| Reverse(load_of(slot)));
    let median = slots.get(slots.len() / 2).map_or(0, |&slot| load_of(slot));
    let total = tally.total().by(measure);
    let mut ranked = Vec::new();
    for slot in slots.into_iter().filter(|&slot| load_of(slot) > 0) {
        let load = load_of(slot);
        let share = share(load, total);
        ranked.push(SlotLoad {
            slot,
            owner: layout.owner(slot).map(|master| master.name.clone()),
            keys: tally.slot(slot).keys,
            load,
            share,
            hot: load > median.saturating_mul(HOT_FACTOR)
                && share * layout.masters.len() as f64 >= HOT_SHARE,
        });
    }
    ranked
}
