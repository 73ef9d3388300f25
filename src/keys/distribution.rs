//! How a list of keys is distributed over slots and masters.

use std::cmp::Reverse;

use serde::Serialize;

use super::coverage::missing_slots;
use super::evenness::{Spread, draws};
use super::layout::{Master, SlotOwners};
use super::resize::resize;
use super::statistics::{chi_square, expected_max};
use super::tags::CountedTag;
use super::unit::Unit;
use super::{display_key, read::KeyCounts};
use engine::base::tr;
use slot::{Choice, Measure, Move, MovePlan, SLOTS, SlotSet, Tally, plan_moves};

/// The move of a single large slot has to relieve its master by this fraction of the average.
const MIN_RELIEF: u64 = 10;

pub struct DistributionOptions {
    pub unit: Unit,
    /// Allowed deviation of a master's load from the mean, in per mille.
    pub permille: u64,
    /// Number of hash tags or slots to list.
    pub top: usize,
    /// Node address to use in the suggested commands.
    pub address: String,
}

impl DistributionOptions {
    fn threshold_percent(&self) -> f64 {
        self.permille as f64 / 10.0
    }

    /// Orders plans, the best first. Keys and bytes have to be copied, whereas CPU time and traffic
    /// only follow their slots.
    fn rank(&self, plan: &MovePlan) -> (Option<u64>, u64) {
        let cost = if self.unit.is_work() { plan.moves.len() as u64 } else { plan.moved() };
        ((!plan.reached).then(|| fullest(plan)), cost)
    }

    /// Returns `None` if slots are `missing`, or there is nothing to compare.
    pub fn judge(&self, tally: &Tally, layout: &SlotOwners, missing: &SlotSet) -> Option<Spread> {
        if !missing.is_empty() {
            return None;
        }
        let measure = self.unit.measure();
        // It is no accident that a master without slots has no keys.
        let has_new_master = layout.masters.iter().any(|master| master.slots.is_empty());
        let draws = if has_new_master { f64::INFINITY } else { draws(tally, measure) };
        Spread::judge(&layout.amounts(tally, measure), self.unit, draws, self.threshold_percent())
    }
}

#[derive(Serialize)]
pub struct Distribution {
    /// Number of keys.
    pub keys: u64,
    /// Total length of the keys in bytes, or their total size if the list contains sizes.
    pub bytes: u64,
    /// Number of lines without a key.
    pub empty_lines_skipped: u64,
    /// Unit of each `load` below: `keys` or `bytes`.
    pub measure: &'static str,
    /// Distribution over the slots.
    pub slots: SlotsReport,
    /// Slots, keys and bytes of each master.
    pub masters: Vec<MasterRow>,
    /// Keys in slots without an owner.
    pub unowned: Totals,
    /// Ranges of slots that have no key although they should, because the list seems to lack the
    /// keys of some nodes. Then there is no plan. Empty if there are none.
    pub missing_slots: String,
    /// How evenly the masters share the load. Null if keys are missing, or there are none.
    pub spread: Option<Spread>,
    /// How many keys have a hash tag, and the most frequent tags.
    pub tags: TagsReport,
    /// How the load would spread over fewer or more masters.
    pub masters_more_or_less: Vec<Resize>,
    /// Slot migrations that would balance the load of the masters.
    pub balance: Balance,
    /// Number of keys in each slot, indexed by slot.
    pub keys_per_slot: Vec<u64>,
    /// Number of bytes in each slot, indexed by slot.
    pub bytes_per_slot: Vec<u64>,
    /// The hash tags that have most of their slot's load, with that slot.
    #[serde(skip)]
    pub main_tags: Vec<(u16, String)>,
}

#[derive(Serialize)]
pub struct SlotsReport {
    /// Number of slots with keys.
    pub used: usize,
    /// Mean number of keys per slot.
    pub mean_keys: f64,
    /// Number of keys in the fullest slot.
    pub max_keys: u64,
    /// The fullest slot.
    pub max_slot: u16,
    /// Expected number of keys in the fullest slot if keys are distributed randomly.
    pub expected_max_keys: f64,
    /// Chi-square statistic of the keys per slot against a uniform distribution. Null if there are
    /// no keys.
    pub chi_square: Option<f64>,
    /// Probability that randomly distributed keys would be at least this uneven.
    pub p_value: Option<f64>,
}

#[derive(Serialize, Clone, Copy)]
pub struct Totals {
    /// Number of keys.
    pub keys: u64,
    /// Total length of these keys in bytes, or their total size if the list contains sizes.
    pub bytes: u64,
}

#[derive(Serialize)]
pub struct MasterRow {
    /// The master's address, or a name if the address is unknown.
    pub name: String,
    /// Number of slots that the master owns.
    pub slots: u16,
    /// Number of keys in the master's slots.
    pub keys: u64,
    /// Number of bytes in the master's slots.
    pub bytes: u64,
    /// The master's share of the load, divided by its share of the slots.
    pub against_share: f64,
}

#[derive(Serialize)]
pub struct TagsReport {
    /// Number of keys with a hash tag.
    pub keys_with_tag: u64,
    /// Share of all keys that have a hash tag, from 0 to 1.
    pub share: f64,
    /// Number of keys whose first pair of braces is empty, which disables any hash tag.
    pub keys_with_empty_tag: u64,
    /// Upper bound on how much any tag is undercounted.
    pub count_may_miss: u64,
    /// The tags with the most keys.
    pub top: Vec<TagRow>,
    /// The tag with the most keys, even with `--top 0`.
    #[serde(skip)]
    pub largest: Option<TagRow>,
}

#[derive(Serialize)]
pub struct TagRow {
    /// The hash tag without its braces, escaped and truncated to 61 bytes.
    pub tag: String,
    /// The slot of all keys with this tag.
    pub slot: u16,
    /// Number of keys with this tag.
    pub keys: u64,
    /// Total size of the keys with this tag, in bytes.
    pub bytes: u64,
    /// Share of all keys that have this tag, from 0 to 1.
    pub share: f64,
}

#[derive(Serialize)]
pub struct Resize {
    /// Number of masters.
    pub masters: u16,
    /// Mean load per master.
    pub mean: u64,
    /// Load of the most heavily loaded master.
    pub max: u64,
    /// Load of the slots that have to move.
    pub moved: u64,
    /// Number of slots that have to move.
    pub moved_slots: u64,
}

#[derive(Serialize)]
pub struct Balance {
    /// Allowed deviation of a master's load from the mean, in percent.
    pub threshold_percent: f64,
    /// The cheapest moves found. If none reach the threshold, those that help the fullest master
    /// most.
    pub plan: MovesReport,
    /// The moves that redis-cli would make. It always takes a master's lowest slots.
    pub redis_cli: MovesReport,
    /// The commands that carry out the `redis_cli` plan. They balance the masters only if
    /// `redis_cli.reached` is true.
    pub commands: Vec<String>,
    /// Moves of single large slots that each relieve the fullest master.
    pub relief: Vec<MovesRow>,
    /// Whether the commands name real nodes, instead of placeholders.
    #[serde(skip)]
    pub has_real_nodes: bool,
}

#[derive(Serialize)]
pub struct MovesReport {
    /// Whether all masters are within the threshold after the moves.
    pub reached: bool,
    /// Number of slots that move.
    pub slots: usize,
    /// Total load of the slots that move.
    pub moved: u64,
    /// Lower bound on the load that any plan has to move.
    pub at_least: u64,
    /// The slots to move, with their old and new masters.
    pub moves: Vec<MovesRow>,
}

#[derive(Serialize)]
pub struct MovesRow {
    /// The master that gives up the slots.
    pub from: String,
    /// The master that receives the slots.
    pub to: String,
    /// The slots, as ranges.
    pub slots: String,
    /// Number of slots.
    pub count: u16,
    /// Load of the slots.
    pub load: u64,
}

impl Distribution {
    pub fn of(
        counted: &KeyCounts,
        layout: &SlotOwners,
        options: &DistributionOptions,
    ) -> Distribution {
        let tally = &counted.tally;
        let total = tally.total();
        let measure = options.unit.measure();
        let keys: Vec<u64> = tally.slots().iter().map(|l| l.keys).collect();
        let masters = layout
            .masters
            .iter()
            .map(|master| MasterRow::of(master, tally, measure, total.by(measure)))
            .collect();
        let mut unowned = SlotSet::from_range(0..=SLOTS - 1);
        for master in &layout.masters {
            unowned.remove_all(&master.slots);
        }
        let unowned = tally.of(&unowned);
        let missing = missing_slots(tally, layout);
        let mut tags = counted.tags.top(usize::MAX);
        tags.retain(|it| it.load.by(measure) > tally.slot(it.slot).by(measure) / 2);

        Distribution {
            keys: total.keys,
            bytes: total.bytes,
            empty_lines_skipped: counted.empty_lines,
            measure: options.unit.name(),
            slots: SlotsReport::of(&keys, total.keys),
            masters,
            unowned: Totals { keys: unowned.keys, bytes: unowned.bytes },
            missing_slots: missing.to_string(),
            spread: options.judge(tally, layout, &missing),
            tags: TagsReport::of(counted, options.top),
            masters_more_or_less: resize_estimates(counted, &layout.slot_sets(), measure),
            balance: Balance::of(tally, layout, options, missing.is_empty()),
            bytes_per_slot: tally.slots().iter().map(|l| l.bytes).collect(),
            keys_per_slot: keys,
            main_tags: tags.iter().map(|it| (it.slot, display_key(it.tag))).collect(),
        }
    }
}

impl Balance {
    pub(super) fn of(
        tally: &Tally,
        layout: &SlotOwners,
        options: &DistributionOptions,
        has_all_nodes: bool,
    ) -> Balance {
        let sets = if has_all_nodes { layout.slot_sets() } else { Vec::new() };
        let measure = options.unit.measure();
        let [mut plan, reshard] = [Choice::Any, Choice::Lowest].map(|choice| {
            let plan = plan_moves(tally, &sets, measure, options.permille, choice);
            MovePlan { reached: plan.reached && has_all_nodes, ..plan }
        });
        let reshard = for_redis_cli(reshard);
        let large = large_moves(tally, &sets, measure);
        let other = trim(plan_after(&large.moves, tally, sets, options));
        plan = trim(plan);
        if !large.moves.is_empty() && options.rank(&other) < options.rank(&plan) {
            plan = MovePlan { at_least: plan.at_least, ..other };
        }
        if !plan.reached && options.rank(&reshard).0 < options.rank(&plan).0 {
            plan = reshard.clone();
            plan.moves.retain(|step| step.load > 0);
        }
        Balance {
            relief: trim(large).moves.iter().map(|step| SlotBatch::of(step).row(layout)).collect(),
            has_real_nodes: layout.masters.iter().all(|master| master.id.is_some()),
            threshold_percent: options.threshold_percent(),
            commands: reshard_commands(&reshard, layout, &options.address),
            plan: moves_report(&plan, layout),
            redis_cli: moves_report(&reshard, layout),
        }
    }
}

impl SlotsReport {
    fn of(keys_per_slot: &[u64], total_keys: u64) -> SlotsReport {
        let (max_slot, max_keys) = (0u16..)
            .zip(keys_per_slot.iter().copied())
            .max_by_key(|&(slot, keys)| (keys, Reverse(slot)))
            .unwrap_or((0, 0));
        let test = chi_square(keys_per_slot);
        let mean_keys = total_keys as f64 / keys_per_slot.len() as f64;
        SlotsReport {
            used: keys_per_slot.iter().filter(|&&keys| keys > 0).count(),
            mean_keys,
            max_keys,
            max_slot,
            expected_max_keys: expected_max(mean_keys, u32::from(SLOTS)),
            chi_square: test.map(|test| test.statistic),
            p_value: test.map(|test| test.p_value),
        }
    }
}

impl MasterRow {
    fn of(master: &Master, tally: &Tally, measure: Measure, total_load: u64) -> MasterRow {
        let load = tally.of(&master.slots);
        let due = f64::from(master.slots.len()) / f64::from(SLOTS);
        MasterRow {
            name: master.name.clone(),
            slots: master.slots.len(),
            keys: load.keys,
            bytes: load.bytes,
            against_share: if due > 0.0 { share(load.by(measure), total_load) / due } else { 0.0 },
        }
    }
}

impl TagsReport {
    fn of(counted: &KeyCounts, top: usize) -> TagsReport {
        let total = counted.tally.total();
        let tagged = counted.tags.total().keys;
        let tag = |CountedTag { tag, slot, load }| TagRow {
            tag: display_key(tag),
            slot,
            keys: load.keys,
            bytes: load.bytes,
            share: share(load.keys, total.keys),
        };
        TagsReport {
            keys_with_tag: tagged,
            share: share(tagged, total.keys),
            keys_with_empty_tag: counted.tags.keys_with_empty_tag,
            count_may_miss: counted.tags.max_undercount(),
            top: counted.tags.top(top).into_iter().map(tag).collect(),
            largest: counted.tags.top(1).pop().map(tag),
        }
    }
}

pub(super) fn share(part: u64, all: u64) -> f64 {
    if all == 0 { 0.0 } else { part as f64 / all as f64 }
}

/// Returns the load distribution, and how much load would move, for cluster sizes from two fewer to
/// three more masters.
fn resize_estimates(counted: &KeyCounts, sets: &[SlotSet], measure: Measure) -> Vec<Resize> {
    let now = sets.len() as u16;
    let mut all = Vec::new();
    for masters in now.saturating_sub(2).max(1)..=(now + 3).min(SLOTS) {
        let resized = resize(sets, masters);
        let loads: Vec<u64> =
            resized.masters.iter().map(|slots| counted.tally.of(slots).by(measure)).collect();
        all.push(Resize {
            masters,
            mean: loads.iter().sum::<u64>() / u64::from(masters),
            max: loads.iter().copied().max().unwrap_or(0),
            moved: resized.moved.iter().map(|slot| counted.tally.slot(slot).by(measure)).sum(),
            moved_slots: u64::from(resized.moved.len()),
        });
    }
    all
}

/// Slots that move together. `from` and `to` are indexes of masters.
struct SlotBatch {
    from: usize,
    to: usize,
    slots: Vec<u16>,
    load: u64,
}

impl SlotBatch {
    fn of(step: &Move) -> SlotBatch {
        SlotBatch { from: step.from, to: step.to, slots: vec![step.slot], load: step.load }
    }

    fn add(&mut self, step: &Move) {
        self.slots.push(step.slot);
        self.load += step.load;
    }

    fn row(&self, layout: &SlotOwners) -> MovesRow {
        let from = layout.masters[self.from].name.clone();
        let to = layout.masters[self.to].name.clone();
        let slots: SlotSet = self.slots.iter().copied().collect();
        MovesRow { from, to, count: slots.len(), slots: slots.to_string(), load: self.load }
    }

    fn command(&self, layout: &SlotOwners, address: &str) -> String {
        let id = |i: usize| {
            let master = &layout.masters[i];
            master.id.clone().unwrap_or_else(|| tr!("<id of {}>", "<{} 的 ID>", master.name))
        };
        let nodes = format!("--cluster-from {} --cluster-to {}", id(self.from), id(self.to));
        let count = self.slots.len();
        format!(
            "redis-cli --cluster reshard {address} {nodes} --cluster-slots {count} --cluster-yes"
        )
    }
}

fn fullest(plan: &MovePlan) -> u64 {
    plan.after.iter().copied().max().unwrap_or(0)
}

/// Takes back the moves from this index on.
fn cut(plan: &mut MovePlan, from: usize) {
    for step in plan.moves.drain(from..).rev() {
        plan.after[step.from] += step.load;
        plan.after[step.to] -= step.load;
        plan.reached = false;
    }
}

/// Drops the last moves of a plan that misses its goal, if they don't help the fullest master.
fn trim(mut plan: MovePlan) -> MovePlan {
    while !plan.reached
        && let Some(last) = plan.moves.last()
        && plan.after[last.from] + last.load <= fullest(&plan)
    {
        let last = plan.moves.len() - 1;
        cut(&mut plan, last);
    }
    plan
}

/// Returns the part of a plan of lowest slots that `redis-cli --cluster reshard` can carry out.
fn for_redis_cli(mut plan: MovePlan) -> MovePlan {
    // An empty slot only moves to uncover the next one, and goes where that one goes.
    let mut targets = vec![None; plan.after.len()];
    let mut moves = Vec::new();
    for step in plan.moves.iter().rev() {
        if step.load > 0 {
            targets[step.from] = Some(step.to);
        }
        moves.extend(targets[step.from].map(|to| Move { to, ..*step }));
    }
    moves.reverse();
    // A master that has received slots might hand those on, instead of its own.
    let mut gives = vec![None; plan.after.len()];
    let changes_role = moves.iter().position(|step| {
        !*gives[step.from].get_or_insert(true) || *gives[step.to].get_or_insert(false)
    });
    plan.moves = moves;
    if let Some(index) = changes_role {
        cut(&mut plan, index);
        // The empty slots before that move have lost their purpose.
        return for_redis_cli(plan);
    }
    trim(plan)
}

/// Moves the largest slots of the fullest master to the emptiest, while that clearly helps.
/// `plan_moves` avoids a slot that takes its new master past the mean, however slightly.
fn large_moves(tally: &Tally, sets: &[SlotSet], measure: Measure) -> MovePlan {
    let mut loads = Vec::from_iter(sets.iter().map(|slots| tally.of(slots).by(measure)));
    let least_gain = (loads.iter().sum::<u64>() / loads.len().max(1) as u64 / MIN_RELIEF).max(1);
    let load_of = |slot: u16| tally.slot(slot).by(measure);
    let mut sets = sets.to_vec();
    let mut moves = Vec::new();
    while let Some(from) = (0..loads.len()).max_by_key(|&master| loads[master])
        && let Some(to) = (0..loads.len()).min_by_key(|&master| loads[master])
    {
        let helpful = least_gain..=(loads[from] - loads[to]).saturating_sub(least_gain);
        let slots = sets[from].iter().filter(|&slot| helpful.contains(&load_of(slot)));
        let Some(slot) = slots.min_by_key(|&slot| Reverse(load_of(slot))) else { break };
        let load = load_of(slot);
        sets[from].remove(slot);
        loads[from] -= load;
        loads[to] += load;
        moves.push(Move { slot, from, to, load });
    }
    MovePlan { moves, after: loads, reached: false, at_least: 0 }
}

/// Returns a plan that begins with these moves. It ends before it would move a slot twice.
fn plan_after(
    first: &[Move],
    tally: &Tally,
    mut sets: Vec<SlotSet>,
    options: &DistributionOptions,
) -> MovePlan {
    let moved: SlotSet = first.iter().map(|step| step.slot).collect();
    for step in first {
        sets[step.from].remove(step.slot);
        sets[step.to].insert(step.slot);
    }
    let mut rest = plan_moves(tally, &sets, options.unit.measure(), options.permille, Choice::Any);
    if let Some(again) = rest.moves.iter().position(|step| moved.contains(step.slot)) {
        cut(&mut rest, again);
    }
    MovePlan { moves: [first, &rest.moves].concat(), ..rest }
}

fn moves_report(plan: &MovePlan, layout: &SlotOwners) -> MovesReport {
    let mut batches: Vec<SlotBatch> = Vec::new();
    for step in &plan.moves {
        match batches.iter_mut().find(|batch| batch.from == step.from && batch.to == step.to) {
            Some(batch) => batch.add(step),
            None => batches.push(SlotBatch::of(step)),
        }
    }
    MovesReport {
        reached: plan.reached,
        slots: plan.moves.len(),
        moved: plan.moved(),
        at_least: plan.at_least,
        moves: batches.iter().map(|batch| batch.row(layout)).collect(),
    }
}

/// Returns the `redis-cli --cluster reshard` commands for the moves of a plan, in order.
fn reshard_commands(plan: &MovePlan, layout: &SlotOwners, address: &str) -> Vec<String> {
    let mut batches: Vec<SlotBatch> = Vec::new();
    // `reshard` takes the lowest slots of the source. So moves from one master to another can share
    // a command, unless the source gives slots to a third master in between.
    for step in &plan.moves {
        match batches.iter_mut().rfind(|batch| batch.from == step.from) {
            Some(batch) if batch.to == step.to => batch.add(step),
            _ => batches.push(SlotBatch::of(step)),
        }
    }
    batches.iter().map(|batch| batch.command(layout, address)).collect()
}
