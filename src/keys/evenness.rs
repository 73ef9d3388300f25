//! Judges how evenly masters share something. Random keys are never shared exactly, so a master
//! only stands out if it is beyond both the user's threshold and chance.

use libm::log;
use serde::Serialize;

use super::statistics::upper_gamma;
use super::unit::Unit;
use crate::base::tr;

/// The share of random lists that may be called uneven.
const FALSE_ALARMS: f64 = 0.01;
/// A deviation within this many percentage points of the threshold is rounded to it.
pub const ROUNDING_MARGIN: f64 = 0.05;
/// The default of `--threshold`, in per cent.
pub const DEFAULT_THRESHOLD: f64 = 2.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Evenness {
    /// All masters are within the threshold.
    Even,
    /// Some are beyond it, but no farther than with random keys.
    Chance,
    Uneven,
}

/// The verdict, and the master that it rests on. Figures are in per cent of the average.
#[derive(Clone, Debug, Serialize)]
pub struct Spread {
    /// `even` if all masters are within `--threshold` of the average. Otherwise `chance` if random
    /// keys differ as much, or else `uneven`.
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
    /// Judges the `amounts` of named masters, which have this many `keys` together. `None` if all
    /// amounts are zero.
    pub fn judge(amounts: &[(&str, u64)], unit: Unit, keys: u64, threshold: f64) -> Option<Spread> {
        let total: f64 = amounts.iter().map(|&(_, amount)| amount as f64).sum();
        if total == 0.0 {
            return None;
        }
        let masters = amounts.len() as f64;
        let chance_limit = |most: f64| {
            if unit.is_work() { 0.0 } else { 100.0 * limit_of_chance(most, keys as f64, masters) }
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
        } else {
            tr!("{master} has {deviation} less than the average", "{master} 比平均值少 {deviation}")
        };
        match self.verdict {
            Evenness::Even => tr!(
                "The {noun} {are} spread evenly: all masters are within {threshold}% of the average.",
                "{noun}分布均匀：所有主节点与平均值相差不超过 {threshold}%。"
            ),
            Evenness::Chance => tr!(
                "No master stands out: {finding}, but with so few keys, chance explains up to {}.",
                "没有哪个主节点明显异常：{finding}，但键这么少时，随机波动最多可达 {}。",
                format_percent(self.chance_percent)
            ),
            Evenness::Uneven => {
                tr!("The {noun} {are} spread unevenly: {finding}.", "{noun}分布不均：{finding}。")
            }
        }
    }
}

/// Returns the largest deviation towards `most` that chance explains, as a share of the average.
fn limit_of_chance(most: f64, keys: f64, masters: f64) -> f64 {
    const HALVINGS: usize = 50;
    let mut usual = 0.0;
    let mut rare = most;
    for _ in 0..HALVINGS {
        let middle = f64::midpoint(usual, rare);
        // Any of the masters could be the one.
        if masters * p_value((1.0 + middle) / masters, 1.0 / masters, keys) < FALSE_ALARMS {
            rare = middle;
        } else {
            usual = middle;
        }
    }
    rare.abs()
}

/// Returns how often random keys give one master a `share` that is this far from its `due`. This is
/// the G-test, which also suits masters with few keys.
fn p_value(share: f64, due: f64, keys: f64) -> f64 {
    let term = |found: f64, due: f64| if found > 0.0 { found * log(found / due) } else { 0.0 };
    upper_gamma(0.5, keys * (term(share, due) + term(1.0 - share, 1.0 - due)))
}

fn format_percent(percent: f64) -> String {
    if percent < 10.0 { format!("{percent:.1}%") } else { format!("{percent:.0}%") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;
    use crate::slot::{SLOTS, even_split, key_slot};

    /// Judges random keys, of which the first master gets `excess` per cent more.
    fn judge_random(rng: &mut Rng, keys: u64, masters: u16, excess: u64) -> Spread {
        let mut owners = vec![0; SLOTS.into()];
        for (master, slots) in even_split(masters).iter().enumerate() {
            for slot in slots.iter() {
                owners[usize::from(slot)] = master;
            }
        }
        let mut amounts = vec![("another", 0); masters.into()];
        amounts[0].0 = "the first";
        for _ in 0..keys {
            let slot = key_slot(&rng.below64(u64::MAX).to_le_bytes());
            amounts[owners[usize::from(slot)]].1 += 1;
        }
        let extra = amounts[0].1 * excess / 100;
        amounts[0].1 += extra;
        Spread::judge(&amounts, Unit::Keys, keys + extra, DEFAULT_THRESHOLD).expect("keys")
    }

    #[test]
    fn random_keys_are_rarely_called_uneven() {
        let mut rng = Rng::named(1, "random lists");
        let mut uneven = 0;
        for list in 0..200 {
            let keys = [1_000, 3_000, 10_000, 30_000, 100_000][list % 5];
            let masters = 3 + rng.below64(28) as u16;
            uneven +=
                u32::from(judge_random(&mut rng, keys, masters, 0).verdict == Evenness::Uneven);
        }
        assert!(uneven <= 10, "{uneven} of 200");
    }

    #[test]
    fn an_excess_of_a_tenth_is_found_in_a_long_list() {
        let mut rng = Rng::named(1, "skewed lists");
        for masters in [3, 5, 10, 20, 30] {
            let spread = judge_random(&mut rng, 5000 * u64::from(masters), masters, 10);
            assert_eq!((spread.verdict, spread.master.as_str()), (Evenness::Uneven, "the first"));
        }
    }

    #[test]
    fn a_single_master_is_even_and_no_keys_get_no_verdict() {
        let verdict =
            |keys| Spread::judge(&[("a", keys)], Unit::Keys, keys, 2.0).map(|it| it.verdict);
        assert_eq!(verdict(7), Some(Evenness::Even));
        assert_eq!(verdict(0), None);
    }
}
