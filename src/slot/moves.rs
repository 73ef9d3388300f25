//! Plans slot moves that balance the load across masters, using only integer arithmetic.

use super::{Measure, SLOTS, SlotSet, Tally};

/// Returns the slots that `redis-cli --cluster create` assigns to each master, given the number of
/// masters.
///
/// redis: redis-cli.c clusterManagerCommandCreate @7.0.15
pub fn even_split(masters: u16) -> Vec<SlotSet> {
    let n = u32::from(masters.max(1));
    let mut first = 0u32;
    let mut sets = Vec::new();
    for i in 1..=n {
        // End of the i-th range, rounded to the nearest slot.
        let next = (2 * i * u32::from(SLOTS) + n) / (2 * n);
        sets.push((first..next).map(|slot| slot as u16).collect());
        first = next;
    }
    sets
}

/// A single slot move. Masters are identified by index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Move {
    pub slot: u16,
    pub from: usize,
    pub to: usize,
    pub load: u64,
}

/// A list of moves and the balance they achieve.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MovePlan {
    pub moves: Vec<Move>,
    /// The resulting load of each master.
    pub after: Vec<u64>,
    /// Whether all masters end up within the threshold.
    pub reached: bool,
    /// A lower bound on the load that any plan must move to get within the threshold.
    pub at_least: u64,
}

impl MovePlan {
    /// Returns the total load that is moved.
    pub fn moved(&self) -> u64 {
        self.moves.iter().map(|m| m.load).sum()
    }
}

/// How to select the slot that a master gives away next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Choice {
    /// The heaviest slot whose move pushes neither master past the mean load, or else the lightest
    /// slot.
    Any,
    /// Always the lowest slot, like `redis-cli --cluster reshard`. Slots keep going the same way
    /// while that helps, so that few commands are needed.
    Lowest,
}

/// Plans moves that bring each master's load to within `permille` thousandths of the mean.
///
/// Slots move one at a time from the most loaded to the least loaded master, and no slot moves
/// twice. [`Choice::Any`] keeps the total load moved close to the minimum. Stops early if
/// individual slots are so large that any further move would worsen the balance.
pub fn plan_moves(
    tally: &Tally,
    masters: &[SlotSet],
    measure: Measure,
    permille: u64,
    choice: Choice,
) -> MovePlan {
    let mut load: Vec<u64> = masters.iter().map(|set| tally.of(set).by(measure)).collect();
    let mut owned =
        Vec::from_iter(masters.iter().map(|set| movable_slots(tally, set, measure, choice)));
    let band = LoadBand::around_mean(&load, permille);
    let at_least = band.least_to_move(&load);
    let mut moves: Vec<Move> = Vec::new();
    // Moved slots are removed from `owned`, so each slot moves at most once.
    while !band.contains_all(&load) {
        let by_load = |&i: &usize| (load[i], i);
        let Some(mut from) = (0..load.len()).max_by_key(by_load) else { break };
        let Some(mut to) = (0..load.len()).min_by_key(by_load) else { break };
        if choice == Choice::Lowest
            && let Some(last) = moves.last()
            && let Some(next) = owned[last.from].first()
            && band.gains_by(load[last.from], load[last.to], next.weight)
        {
            from = last.from;
            to = last.to;
        }
        let gap = load[from] - load[to];
        let surplus = load[from].saturating_sub(band.mean);
        let shortfall = band.mean.saturating_sub(load[to]);
        let wanted = surplus.min(shortfall).max(1);
        let pick = match choice {
            Choice::Lowest => 0,
            Choice::Any => {
                owned[from].partition_point(|slot| slot.weight <= wanted).saturating_sub(1)
            }
        };
        let Some(&WeighedSlot { slot, weight }) = owned[from].get(pick) else { break };
        if weight >= gap {
            break;
        }
        owned[from].remove(pick);
        load[from] -= weight;
        load[to] += weight;
        moves.push(Move { slot, from, to, load: weight });
    }
    MovePlan { reached: band.contains_all(&load), moves, after: load, at_least }
}

/// The range of loads at which a master counts as balanced.
struct LoadBand {
    low: u64,
    mean: u64,
    high: u64,
}

impl LoadBand {
    fn around_mean(loads: &[u64], permille: u64) -> LoadBand {
        let n = loads.len().max(1) as u64;
        let total: u64 = loads.iter().sum();
        let mean = total / n;
        let slack =
            u64::try_from(u128::from(total) * u128::from(permille) / (1000 * u128::from(n)))
                .unwrap_or(u64::MAX);
        let low = mean.saturating_sub(slack);
        let high = total.div_ceil(n).saturating_add(slack);
        LoadBand { low, mean, high }
    }

    fn contains_all(&self, loads: &[u64]) -> bool {
        loads.iter().all(|load| (self.low..=self.high).contains(load))
    }

    /// Returns whether moving `weight` from one load to another helps either of them into the band,
    /// without taking one of them past the mean.
    fn gains_by(&self, from: u64, to: u64, weight: u64) -> bool {
        let has_room = from - weight >= self.mean && to + weight <= self.mean;
        has_room && !self.contains_all(&[from, to])
    }

    /// Returns a lower bound on the load that must move to bring all masters into the band.
    fn least_to_move(&self, loads: &[u64]) -> u64 {
        let over: u64 = loads.iter().map(|&load| load.saturating_sub(self.high)).sum();
        let under: u64 = loads.iter().map(|&load| self.low.saturating_sub(load)).sum();
        over.max(under)
    }
}

struct WeighedSlot {
    slot: u16,
    weight: u64,
}

/// Returns the slots that a master can give away, the lowest or the lightest first.
fn movable_slots(
    tally: &Tally,
    set: &SlotSet,
    measure: Measure,
    choice: Choice,
) -> Vec<WeighedSlot> {
    let mut slots = Vec::new();
    for slot in set.iter() {
        slots.push(WeighedSlot { slot, weight: tally.slot(slot).by(measure) });
    }
    if choice == Choice::Any {
        slots.retain(|slot| slot.weight > 0);
        slots.sort_by_key(|slot| slot.weight);
    }
    slots
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Load;

    #[test]
    fn splits_slots_like_redis_cli() {
        let three: Vec<String> = even_split(3).iter().map(|s| s.to_string()).collect();
        assert_eq!(three, ["0-5460", "5461-10922", "10923-16383"]);
        for n in [1, 2, 5, 7, 1000, 16384] {
            let all = even_split(n);
            assert_eq!(all.len(), usize::from(n));
            assert_eq!(all.iter().map(|s| u32::from(s.len())).sum::<u32>(), 16384);
            assert!(all.iter().all(|s| s.ranges().len() == 1));
        }
    }

    fn tally(load: impl Fn(u16) -> u64) -> Tally {
        let mut t = Tally::default();
        for s in 0..SLOTS {
            t.add(s, Load { keys: load(s), bytes: 0 });
        }
        t
    }

    #[test]
    fn reaches_the_threshold_with_almost_minimal_moves() {
        for choice in [Choice::Any, Choice::Lowest] {
            let t = tally(|s| if s < 5461 { 150 } else { 100 + u64::from(s % 7) });
            let plan = plan_moves(&t, &even_split(3), Measure::Keys, 20, choice);
            assert!(plan.reached);
            assert!(plan.moved() >= plan.at_least);
            assert_eq!(plan.after.iter().sum::<u64>(), t.total().keys);
            let mut seen = SlotSet::EMPTY;
            assert!(plan.moves.iter().all(|m| m.from != m.to && seen.insert(m.slot)));
        }
    }

    #[test]
    fn redis_cli_needs_fewer_commands_than_there_are_masters() {
        for masters in [3, 6, 20] {
            let t = tally(|s| 100 + u64::from(s / 400) + u64::from(s % 7));
            let plan = plan_moves(&t, &even_split(masters), Measure::Keys, 20, Choice::Lowest);
            let commands = plan.moves.chunk_by(|a, b| (a.from, a.to) == (b.from, b.to)).count();
            assert!(plan.reached && commands < masters.into(), "{commands} for {masters}");
            assert!(plan.moved() <= plan.at_least * 3 / 2, "{} for {masters}", plan.moved());
        }
    }

    #[test]
    fn cannot_balance_a_single_hot_slot() {
        let t = tally(|s| if s == 7 { 1_000_000 } else { 1 });
        let plan = plan_moves(&t, &even_split(3), Measure::Keys, 20, Choice::Any);
        assert!(!plan.reached);
        assert!(plan.moves.len() < 16384);
        let nothing = plan_moves(&tally(|_| 0), &even_split(3), Measure::Keys, 20, Choice::Any);
        assert!(nothing.reached && nothing.moves.is_empty());
    }
}
