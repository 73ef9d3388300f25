//! Judges how evenly masters share something. Random keys are never shared exactly, so a master
//! only stands out if it is beyond both the user's threshold and chance. Chance explains nothing
//! that large tags or keys cause.

use libm::log;
use serde::Serialize;

use super::statistics::upper_gamma;
use super::unit::Unit;
use engine::base::tr;
use slot::{Load, Measure, SLOTS, Tally};

/// The share of random lists that may be called uneven.
const FALSE_ALARMS: f64 = 0.01;
/// A hash tag or a key is large if it has more than this.
pub const LARGE: Load = Load { keys: 10, bytes: 10_000 };
/// A deviation within this many percentage points of the threshold is rounded to it.
pub const ROUNDING_MARGIN: f64 = 0.05;
/// The default of `--threshold`, in per cent.
pub const DEFAULT_THRESHOLD: f64 = 2.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Evenness {
    /// All masters are within the threshold.
    Even,
    /// Some are beyond it, but no farther than with random keys of ordinary size.
    Chance,
    Uneven,
}

/// The verdict, and the master that it rests on. Figures are in per cent of the average.
#[derive(Clone, Debug, Serialize)]
pub struct Spread {
    /// `even` if all masters are within `--threshold` of the average. Otherwise `chance` if random
    /// keys of ordinary size differ as much, or else `uneven`.
    pub verdict: Evenness,
    /// The master that is farthest from the average. If some are beyond chance, one of those.
    pub master: String,
    /// How far it is above the average, in per cent. Negative if it is below.
    pub deviation_percent: f64,
    /// How far chance can take a master in that direction. 0 for CPU time and traffic.
    pub chance_percent: f64,
    #[serde(skip)]
    unit: Unit,
    #[serde(skip)]
    threshold: f64,
}

impl Spread {
    /// Judges the `amounts` of named masters, which chance would have dealt in this many
    /// `draws`. `None` if all amounts are zero.
    pub fn judge(
        amounts: &[(&str, u64)],
        unit: Unit,
        draws: f64,
        threshold: f64,
    ) -> Option<Spread> {
        let total: f64 = amounts.iter().map(|&(_, amount)| amount as f64).sum();
        if total == 0.0 {
            return None;
        }
        let masters = amounts.len() as f64;
        let chance_limit = |most: f64| {
            if unit.is_work() { 0.0 } else { 100.0 * limit_of_chance(most, draws, masters) }
        };
        let above = chance_limit(masters - 1.0);
        let below = chance_limit(-1.0);
        let spread_of = |&(name, amount): &(&str, u64)| {
            let deviation = 100.0 * (amount as f64 * masters / total - 1.0);
            let chance = if deviation > 0.0 { above } else { below };
            let verdict = if deviation.abs() < threshold + ROUNDING_MARGIN {
                Evenness::Even
            } else if deviation.abs() < chance + ROUNDING_MARGIN {
                Evenness::Chance
            } else {
                Evenness::Uneven
            };
            let master = name.to_string();
            Spread {
                verdict,
                master,
                deviation_percent: deviation,
                chance_percent: chance,
                unit,
                threshold,
            }
        };
        amounts
            .iter()
            .map(spread_of)
            .reduce(|worst, next| if next.exceeds(&worst) { next } else { worst })
    }

    fn exceeds(&self, other: &Spread) -> bool {
        let rank = |it: &Spread| (it.verdict == Evenness::Uneven, it.deviation_percent.abs());
        rank(self) > rank(other)
    }

    pub fn describe(&self) -> String {
        let Spread { master, threshold, .. } = self;
        let noun = self.unit.noun();
        let are = if self.unit.is_work() { "is" } else { "are" };
        let deviation = format_percent(self.deviation_percent.abs());
        let finding = if self.deviation_percent > 0.0 {
            tr!("{master} has {deviation} more than the average", "{master} 比平均值多 {deviation}")
        } else if self.deviation_percent <= -100.0 {
            tr!("{master} has none", "{master} 完全没有")
        } else {
            tr!("{master} has {deviation} less than the average", "{master} 比平均值少 {deviation}")
        };
        match self.verdict {
            Evenness::Even => tr!(
                "The {noun} {are} spread evenly: all masters are within {threshold}% of the average.",
                "{noun}分布均匀：所有主节点与平均值相差不超过 {threshold}%。"
            ),
            Evenness::Chance if self.chance_percent > 100.0 - ROUNDING_MARGIN => tr!(
                "There are too few keys to judge how evenly they are spread.",
                "键太少，无法判断分布是否均匀。"
            ),
            Evenness::Chance => tr!(
                "No master stands out: {finding}, and chance explains up to {}.",
                "没有哪个主节点明显异常：{finding}，而随机波动最多可达 {}。",
                format_percent(self.chance_percent)
            ),
            Evenness::Uneven => {
                tr!("The {noun} {are} spread unevenly: {finding}.", "{noun}分布不均：{finding}。")
            }
        }
    }
}

/// Returns the number of independent draws that would vary as much as the ordinary keys do. Small
/// tags and differences in size make keys vary more than their number suggests. A slot with a large
/// tag or key adds to the total, but not to what chance explains. Infinite if all are large.
pub fn draws(tally: &Tally, measure: Measure) -> f64 {
    let total = tally.total();
    let is_large = |slot: &Load, by: Measure| {
        // In a long list, ordinary keys alone fill a slot up to twice the mean.
        slot.by(by) > total.by(by).div_ceil(SLOTS.into()) * 2 + LARGE.by(by)
    };
    let mut ordinary = Vec::from_iter(tally.slots());
    ordinary.retain(|slot| !is_large(slot, Measure::Keys) && !is_large(slot, measure));
    let keys: f64 = ordinary.iter().map(|slot| slot.keys as f64).sum();
    let amount: f64 = ordinary.iter().map(|slot| slot.by(measure) as f64).sum();
    let mean = amount / ordinary.len() as f64;
    let squares: f64 = ordinary.iter().map(|slot| (slot.by(measure) as f64 - mean).powi(2)).sum();
    let of_equal_keys = amount.powi(2) / keys.max(1.0);
    let variance = squares.clamp(of_equal_keys, of_equal_keys * LARGE.keys as f64);
    (total.by(measure) as f64).powi(2) / variance
}

/// Returns the largest deviation towards `most` that chance explains, as a share of the average.
fn limit_of_chance(most: f64, draws: f64, masters: f64) -> f64 {
    const HALVINGS: usize = 50;
    if draws.is_infinite() {
        return 0.0;
    }
    let mut usual = 0.0;
    let mut rare = most;
    for _ in 0..HALVINGS {
        let middle = f64::midpoint(usual, rare);
        // Any of the masters could be the one.
        if masters * p_value((1.0 + middle) / masters, 1.0 / masters, draws) < FALSE_ALARMS {
            rare = middle;
        } else {
            usual = middle;
        }
    }
    // Keys are whole, so the test needs half a key more to hold for short lists.
    (rare.abs() + 0.5 * masters / draws).min(most.abs())
}

/// Returns how often random keys give one master a `share` that is this far from its `due`. This is
/// the G-test, which also suits masters with few keys.
fn p_value(share: f64, due: f64, draws: f64) -> f64 {
    let term = |found: f64, due: f64| if found > 0.0 { found * log(found / due) } else { 0.0 };
    upper_gamma(0.5, draws * (term(share, due) + term(1.0 - share, 1.0 - due)))
}

pub fn format_percent(percent: f64) -> String {
    if percent < 10.0 { format!("{percent:.1}%") } else { format!("{percent:.0}%") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::distribution::DistributionOptions;
    use crate::layout::SlotOwners;
    use engine::base::Rng;
    use slot::{SlotSet, key_slot};

    /// Returns a list with this many random names, each of which gets the `load`.
    fn random_list(rng: &mut Rng, names: u64, load: impl Fn(&mut Rng) -> Load) -> Tally {
        let mut tally = Tally::default();
        for _ in 0..names {
            tally.add(key_slot(&rng.below64(u64::MAX).to_le_bytes()), load(rng));
        }
        tally
    }

    fn one_key(_: &mut Rng) -> Load {
        Load { keys: 1, bytes: 8 }
    }

    fn judge(tally: &Tally, masters: u16, unit: Unit) -> Option<Spread> {
        let options = DistributionOptions { unit, permille: 20, top: 0, address: String::new() };
        options.judge(tally, &SlotOwners::even(masters), &SlotSet::EMPTY)
    }

    fn is_uneven(tally: &Tally, masters: u16, unit: Unit) -> bool {
        judge(tally, masters, unit).expect("keys").verdict == Evenness::Uneven
    }

    #[test]
    fn random_lists_of_any_length_are_rarely_called_uneven() {
        const LISTS: u32 = 2000;
        let mut rng = Rng::named(1, "random lists");
        for (keys, masters) in [(5, 3), (8, 2), (12, 3), (20, 4), (40, 30), (100, 3), (400, 10)] {
            let mut uneven = 0;
            for _ in 0..LISTS {
                let mut amounts = vec![("", 0); masters];
                for _ in 0..keys {
                    amounts[rng.below64(masters as u64) as usize].1 += 1;
                }
                let spread = Spread::judge(&amounts, Unit::Keys, keys.into(), 2.0).expect("keys");
                uneven += u32::from(spread.verdict == Evenness::Uneven);
            }
            // The sample may exceed the share by two standard deviations.
            assert!(uneven <= LISTS / 100 + 9, "{uneven} lists of {keys} keys");
        }
        let mut uneven = 0;
        for list in 0..200 {
            let keys = [10, 100, 1_000, 10_000, 100_000][list % 5];
            let masters = 3 + rng.below64(28) as u16;
            let tally = random_list(&mut rng, keys, one_key);
            uneven += u32::from(is_uneven(&tally, masters, Unit::Keys));
        }
        assert!(uneven <= 4, "{uneven} of 200");
    }

    #[test]
    fn what_large_tags_or_keys_cause_is_never_put_down_to_chance() {
        let mut rng = Rng::named(1, "large");
        let tag = Load { keys: 50, bytes: 400 };
        let value = Load { keys: 1, bytes: 1 << 20 };
        for names in [5, 30, 200, 1000] {
            for (load, unit) in [(tag, Unit::Keys), (tag, Unit::Bytes), (value, Unit::Bytes)] {
                let spread = judge(&random_list(&mut rng, names, |_| load), 6, unit).expect("keys");
                assert_eq!(spread.chance_percent, 0.0, "{names} times {load:?}");
            }
        }
    }

    #[test]
    fn nor_are_small_tags_and_values_of_many_sizes() {
        let mut rng = Rng::named(1, "clumps");
        let mut uneven = 0;
        for _ in 0..20 {
            let tagged = random_list(&mut rng, 300, |_| Load { keys: 10, bytes: 80 });
            uneven += u32::from(is_uneven(&tagged, 3, Unit::Keys));
            let sized =
                random_list(&mut rng, 3000, |rng| Load { keys: 1, bytes: 1 << rng.below64(14) });
            uneven += u32::from(is_uneven(&sized, 3, Unit::Bytes));
        }
        assert!(uneven <= 2, "{uneven} of 40");
    }

    #[test]
    fn an_excess_of_a_tenth_is_found_in_a_long_list() {
        let mut rng = Rng::named(1, "skewed lists");
        for masters in [3, 5, 10, 20, 30] {
            let mut tally = random_list(&mut rng, 5000 * u64::from(masters), one_key);
            for _ in 0..500 {
                tally.add(rng.below64((SLOTS / masters).into()) as u16, one_key(&mut rng));
            }
            let spread = judge(&tally, masters, Unit::Keys).expect("keys");
            assert_eq!((spread.verdict, spread.master.as_str()), (Evenness::Uneven, "master 1"));
        }
    }

    #[test]
    fn a_single_master_is_even_and_no_keys_get_no_verdict() {
        let tally = random_list(&mut Rng::named(1, "few"), 7, one_key);
        assert!(!is_uneven(&tally, 1, Unit::Keys));
        assert!(judge(&Tally::default(), 3, Unit::Keys).is_none());
    }
}
