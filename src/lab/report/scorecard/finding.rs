//! A difference between two variants: how certain it is, and how large.

use super::{Row, Side};
use crate::{binomial::sign_test, bounds::Value};

/// A group of values begins where one is at least this many times the one before.
pub(super) const JUMP: f64 = 2.0;
/// A difference matters in itself from this multiple of its row's resolution on.
pub(super) const SIZEABLE: f64 = 10.0;
/// A difference that is not shown is still suspected below this p-value.
const SUSPICION: f64 = 0.01;
/// A harm that only one side has is suspected from this many trials on. A review has so many rows
/// that one of them would often get there by chance, and needs more.
const ONE_SIDED: usize = 3;
const ONE_SIDED_IN_REVIEW: usize = 5;
/// The most trials that `lab` runs.
const MAX_TRIALS: usize = 1_000_000;

/// The evidence that a metric is higher on one side.
#[derive(Clone, Copy)]
pub struct Finding<'a> {
    pub row: &'a Row,
    pub high: &'a Side,
    pub low: &'a Side,
    /// The lowest value of the upper group, if the finding is about how often trials reach it.
    pub level: Option<f64>,
    pub strength: Strength,
    pub(super) pairs: PairCounts,
    pub(super) significance: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Strength {
    /// Chance explains it well.
    Chance,
    /// It was only seen on one side, but in very few trials.
    Seen,
    /// It may be chance, but nobody should choose a side without knowing it.
    Suspected,
    /// It has passed its test.
    Shown,
}

#[derive(Clone, Copy, Default)]
pub(super) struct PairCounts {
    pub all: usize,
    /// The pairs that support a finding, and those that contradict it.
    pub wins: usize,
    pub losses: usize,
}

impl PairCounts {
    pub fn strength(self, row: &Row, significance: f64) -> Strength {
        let one_sided = if row.fault.is_some() { ONE_SIDED_IN_REVIEW } else { ONE_SIDED };
        let PairCounts { all, wins, losses } = self;
        let p = sign_test(wins, losses);
        let is_frequent = wins >= one_sided || 2 * wins >= all;
        if p <= significance {
            Strength::Shown
        } else if p <= SUSPICION || losses == 0 && is_frequent {
            Strength::Suspected
        } else if losses == 0 {
            Strength::Seen
        } else {
            Strength::Chance
        }
    }
}

impl Finding<'_> {
    /// Returns whether the finding counts in a ranking and in the gate: it has passed its test, or
    /// nothing speaks against it and only more trials are missing.
    pub fn is_decisive(&self) -> bool {
        let Finding { row, low, level, pairs, strength, .. } = *self;
        let is_low_spared = row.reaching(low, level.unwrap_or(f64::MIN_POSITIVE)).len() == 0;
        match strength {
            Strength::Shown => true,
            _ if row.metric.is_fatal() => {
                is_low_spared || pairs.losses == 0 && pairs.wins >= ONE_SIDED
            }
            Strength::Suspected => is_low_spared || pairs.wins == pairs.all && self.is_sizeable(),
            Strength::Seen | Strength::Chance => false,
        }
    }

    /// Returns whether it is worth more trials, if it is not shown yet.
    pub fn is_notable(&self) -> bool {
        self.is_decisive() || self.strength >= Strength::Seen && self.is_sizeable()
    }

    /// Returns whether the row has other variants besides these two.
    pub fn has_many_sides(&self) -> bool {
        self.row.measured().count() > 2
    }

    /// Returns whether the difference matters in itself, like half a second of downtime or five
    /// lost writes. If the harm is more frequent on the high side, its worst trial there counts.
    pub fn is_sizeable(&self) -> bool {
        let Finding { row, high, low, .. } = self;
        let size = |value: Option<Value>| value.map_or(0.0, Value::low);
        let is_more_frequent = high.harmed().len() > low.harmed().len() * 5 / 4
            || high.never_recovered() > low.never_recovered();
        let difference = if is_more_frequent || self.level.is_some() {
            size(high.worst())
        } else {
            f64::max(size(high.typical()) - size(low.typical()), high.mean() - low.mean())
        };
        difference >= SIZEABLE * row.resolution()
    }

    /// Returns a round number of trials that would show the difference, if it is real and as large
    /// as it seems. Half as many again are counted, because other seeds may show less of it.
    pub fn trials_to_tell(&self) -> usize {
        let PairCounts { all, wins, losses } = self.pairs;
        let wins = wins.max(losses + 1);
        let mut power = 10;
        while power < MAX_TRIALS {
            for trials in [power, 2 * power, 5 * power] {
                let expected = |count: usize| count * trials * 2 / (3 * all);
                if trials > all && sign_test(expected(wins), expected(losses)) <= self.significance
                {
                    return trials;
                }
            }
            power *= 10;
        }
        MAX_TRIALS
    }
}
