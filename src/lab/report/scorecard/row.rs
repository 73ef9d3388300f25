//! One metric in all variants, and how two variants differ in it.
//!
//! Trials with the same seed form a pair, and every test is a sign test of these pairs. One asks
//! which side is higher. A rare disaster would drown there among small differences, so if the
//! values fall into groups, another test asks which side is more often in the upper group.

use crate::lab::binomial::sign_test;
use crate::lab::bounds::{NOTICEABLE, Sample, Value};
use crate::lab::metric::Metric;
use crate::scenario::faults::StandardFault;

/// A group of values begins where one is at least this many times the one before.
const JUMP: f64 = 2.0;
/// A difference matters in itself from this multiple of its row's resolution on.
const SIZEABLE: f64 = 10.0;
/// The number of upper groups that get a test.
const MAX_LEVELS: usize = 2;
/// A difference that is not shown is still suspected below this p-value.
const SUSPICION: f64 = 0.01;
/// A harm that only one side has is suspected from this many trials on. A review has so many rows
/// that one of them would often get there by chance, and needs more.
const ONE_SIDED: usize = 3;
const ONE_SIDED_IN_REVIEW: usize = 5;
/// The most trials that `lab` runs.
const MAX_TRIALS: usize = 1_000_000;

pub(crate) struct Row {
    pub metric: Metric,
    pub role: Role,
    pub fault: Option<&'static StandardFault>,
    /// One for each variant.
    pub sides: Vec<Side>,
    /// The chance of a false verdict that this row may have for each pair of variants.
    pub significance: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// A metric of `--metric`.
    Asked,
    Harm,
    /// Something that every trial has, such as latency. It is judged like a harm, but only
    /// mentioned if it differs.
    Cost,
    /// A figure that only matters if nothing else differs.
    Figure,
}

/// The trials of one variant that have the metric.
pub(crate) struct Side {
    pub variant: usize,
    /// Its point in the grid.
    pub point: usize,
    /// In the order of their seeds.
    pub trials: Vec<Amount>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Amount {
    pub trial: u64,
    pub value: Value,
    pub never_recovers: bool,
}

/// The evidence that a metric is higher on one side.
#[derive(Clone, Copy)]
pub(crate) struct Finding<'a> {
    pub row: &'a Row,
    pub high: &'a Side,
    pub low: &'a Side,
    /// The lowest value of the upper group, if the finding is about how often trials reach it.
    pub level: Option<f64>,
    pub strength: Strength,
    pairs: PairCounts,
    significance: f64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Strength {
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
struct PairCounts {
    all: usize,
    /// The pairs that support a finding, and those that contradict it.
    wins: usize,
    losses: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Better,
    Worse,
    /// For what is not a harm.
    Lower,
    Higher,
    /// No pair of trials differs noticeably, or the difference is shown to be tiny.
    Same,
    /// With the number of trials that would tell. `None` if the trials would have to be longer.
    CannotTell(Option<usize>),
}

impl Side {
    pub fn sample(&self) -> Sample {
        self.trials.iter().map(|amount| amount.value).collect()
    }

    /// Returns the values above zero.
    pub fn harmed(&self) -> Sample {
        self.trials.iter().map(|amount| amount.value).filter(|value| value.low() > 0.0).collect()
    }

    /// Returns the values above zero of the trials that recover, or of all if none does. Where the
    /// others end only depends on the time limit.
    pub fn usual(&self) -> Sample {
        let recovered = self.trials.iter().filter(|amount| !amount.never_recovers);
        let harmed = Sample::from_iter(recovered.map(|it| it.value).filter(|it| it.low() > 0.0));
        if harmed.len() > 0 { harmed } else { self.harmed() }
    }

    pub fn typical(&self) -> Option<Value> {
        self.usual().quantile(0.5)
    }

    pub fn worst(&self) -> Option<Value> {
        self.harmed().quantile(1.0)
    }

    pub fn never_recovered(&self) -> usize {
        self.trials.iter().filter(|amount| amount.never_recovers).count()
    }

    pub fn mean(&self) -> f64 {
        let sum: f64 = self.trials.iter().map(|amount| amount.value.low()).sum();
        sum / self.trials.len().max(1) as f64
    }
}

impl Row {
    pub fn has_occurred(&self) -> bool {
        let least = if self.role == Role::Figure { self.resolution() } else { 0.0 };
        self.sides.iter().any(|side| side.mean() > least)
    }

    /// Returns whether a higher value is called worse.
    pub fn is_judged(&self) -> bool {
        self.role != Role::Figure && self.metric.is_harm()
    }

    pub fn is_about_losses(&self) -> bool {
        matches!(self.metric, Metric::DataWiped | Metric::Lost | Metric::LostOf(_))
    }

    /// Returns the sides that have trials.
    pub fn measured(&self) -> impl Iterator<Item = &Side> {
        self.sides.iter().filter(|side| !side.trials.is_empty())
    }

    /// Returns the first side with the lowest mean, and the last one with the highest.
    pub fn extremes(&self) -> Option<(&Side, &Side)> {
        let by_mean = |a: &&Side, b: &&Side| a.mean().total_cmp(&b.mean());
        self.measured().min_by(by_mean).zip(self.measured().max_by(by_mean))
    }

    /// Returns the values of a side that are at least `level`.
    pub fn reaching(&self, side: &Side, level: f64) -> Sample {
        let amounts = side.trials.iter().filter(|amount| self.weight(amount) >= level);
        amounts.map(|amount| amount.value).collect()
    }

    /// Compares a side with the first one. `None` if they have no seed in common.
    pub fn verdict(&self, side: &Side) -> Option<Verdict> {
        let first = &self.sides[0];
        let pairs = pairs(first, side);
        if side.variant == first.variant || pairs.is_empty() {
            return None;
        }
        let Some(finding) = self.difference(first, side) else {
            let is_open = pairs.iter().any(|(a, b)| self.cannot_be_ranked(a, b));
            return Some(if is_open { Verdict::CannotTell(None) } else { Verdict::Same });
        };
        if finding.strength < Strength::Shown {
            return Some(Verdict::CannotTell(Some(finding.trials_to_tell())));
        }
        Some(match (self.is_judged(), finding.high.variant == side.variant) {
            (true, true) => Verdict::Worse,
            (true, false) => Verdict::Better,
            (false, true) => Verdict::Higher,
            (false, false) => Verdict::Lower,
        })
    }

    /// Returns the finding that matters most. `None` if the sides are the same.
    pub fn difference<'a>(&'a self, a: &'a Side, b: &'a Side) -> Option<Finding<'a>> {
        let findings = self.findings(a, b);
        let Some(first) = findings.iter().find(|it| it.strength >= Strength::Suspected) else {
            let seen = findings.iter().find(|it| it.strength == Strength::Seen);
            return seen.or(findings.last()).copied();
        };
        let agreeing = findings.iter().filter(|it| it.high.variant == first.high.variant);
        Some(Finding { strength: agreeing.map(|it| it.strength).max()?, ..*first })
    }

    /// Returns the result of each test in which the sides differ, from the highest level down.
    pub fn findings<'a>(&'a self, a: &'a Side, b: &'a Side) -> Vec<Finding<'a>> {
        let pairs = pairs(a, b);
        let mut levels = Vec::from_iter(self.levels(&pairs).into_iter().map(Some));
        levels.push(None);
        let significance = self.significance / levels.len() as f64;
        let one_sided = if self.fault.is_some() { ONE_SIDED_IN_REVIEW } else { ONE_SIDED };
        let mut findings = Vec::new();
        for level in levels {
            let above = pairs.iter().filter(|(a, b)| self.exceeds(a, b, level)).count();
            let below = pairs.iter().filter(|(a, b)| self.exceeds(b, a, level)).count();
            if above + below == 0 {
                continue;
            }
            let is_a_higher = above > below || above == below && a.mean() > b.mean();
            let (high, low) = if is_a_higher { (a, b) } else { (b, a) };
            let counts =
                PairCounts { all: pairs.len(), wins: above.max(below), losses: above.min(below) };
            let mut strength = counts.strength(significance, one_sided);
            let rise = self.mean_rise(&pairs) * if is_a_higher { 1.0 } else { -1.0 };
            if level.is_none() && rise < NOTICEABLE {
                if strength == Strength::Shown {
                    continue;
                }
                strength = Strength::Chance;
            }
            findings.push(Finding {
                row: self,
                high,
                low,
                level,
                strength,
                pairs: counts,
                significance,
            });
        }
        findings
    }

    /// Returns where the upper groups of values begin, the highest first. This ignores the side
    /// that a value is on, and so cannot bias the tests.
    fn levels(&self, pairs: &[(Amount, Amount)]) -> Vec<f64> {
        let all = pairs.iter().flat_map(|(a, b)| [self.weight(a), self.weight(b)]);
        let mut values = Vec::from_iter(all.filter(|value| *value > 0.0 && value.is_finite()));
        values.sort_unstable_by(f64::total_cmp);
        let neighbours = values.windows(2).rev();
        let jumps = neighbours.filter(|it| it[1] >= JUMP * it[0] + SIZEABLE * self.resolution());
        jumps.map(|it| it[1]).take(MAX_LEVELS).collect()
    }

    /// Returns the number by which trials are ranked.
    fn weight(&self, amount: &Amount) -> f64 {
        let is_downtime =
            matches!(self.metric, Metric::Downtime | Metric::Outage | Metric::FirstFailover);
        let is_endless = is_downtime && amount.never_recovers && amount.value.exact().is_none();
        if is_endless { f64::INFINITY } else { amount.value.low() }
    }

    /// Returns the smallest difference that counts as one.
    fn resolution(&self) -> f64 {
        match self.metric {
            Metric::Downtime
            | Metric::Outage
            | Metric::TwoMasters
            | Metric::Gap
            | Metric::GapOf(_)
            | Metric::ReshardTime
            | Metric::Lag => 50.0,
            Metric::TimeToSync => 500.0,
            Metric::LatencyMedian => 0.1,
            Metric::Lost | Metric::LostOf(_) | Metric::StaleReads => 0.5,
            Metric::FailedShare => 1e-4,
            Metric::OutputBuffer => 1e6,
            _ => 0.0,
        }
    }

    /// Returns whether `a` is known to be noticeably higher than `b`, and if there is a level,
    /// whether only `a` reaches it.
    fn exceeds(&self, a: &Amount, b: &Amount, level: Option<f64>) -> bool {
        // Writes that are lost stay lost, so they count however the trials end.
        if !self.is_about_losses() {
            // A trial that never recovers has the worst outcome, and so is ahead in nothing else.
            let is_down = self.is_judged() && b.never_recovers && !a.never_recovers;
            if is_down || b.value.exact().is_none() {
                return false;
            }
        }
        let high = self.weight(a);
        let low = self.weight(b);
        self.is_noticeable(high, low) && level.is_none_or(|level| low < level && level <= high)
    }

    fn is_noticeable(&self, high: f64, low: f64) -> bool {
        high > low * (1.0 + NOTICEABLE) + self.resolution()
    }

    /// Returns whether two values differ, but the lower one comes from a trial that was not over.
    fn cannot_be_ranked(&self, a: &Amount, b: &Amount) -> bool {
        let only_seems_higher = |high: &Amount, low: &Amount| {
            self.is_noticeable(self.weight(high), self.weight(low))
                && !self.exceeds(high, low, None)
        };
        only_seems_higher(a, b) || only_seems_higher(b, a)
    }

    /// Returns by which share the first of a pair is higher on average, in the pairs that have the
    /// harm and can be ranked.
    fn mean_rise(&self, pairs: &[(Amount, Amount)]) -> f64 {
        let mut sum = 0.0;
        let mut count = 0.0;
        for (a, b) in pairs {
            let first = self.weight(a);
            let second = self.weight(b);
            let is_exact = a.value.exact().and(b.value.exact()).is_some();
            if self.exceeds(a, b, None) {
                sum += 1.0 - second / first;
            } else if self.exceeds(b, a, None) {
                sum -= 1.0 - first / second;
            } else if !is_exact || first + second == 0.0 {
                continue;
            }
            count += 1.0;
        }
        sum / f64::max(count, 1.0)
    }
}

/// Returns the trials of two sides that have the same seed.
fn pairs(a: &Side, b: &Side) -> Vec<(Amount, Amount)> {
    let pair = |amount: &Amount| {
        let index = b.trials.binary_search_by_key(&amount.trial, |other| other.trial).ok()?;
        Some((*amount, b.trials[index]))
    };
    a.trials.iter().filter_map(pair).collect()
}

impl PairCounts {
    fn strength(self, significance: f64, one_sided: usize) -> Strength {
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
    /// Returns whether the row has other variants besides these two.
    pub fn has_many_sides(&self) -> bool {
        self.row.measured().count() > 2
    }

    /// Returns whether the harm is at least twice as large on the high side.
    pub fn is_large(&self) -> bool {
        self.level.is_some() || self.high.mean() >= JUMP * self.low.mean()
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

    /// Returns whether chance alone would rarely give such a difference in one row.
    pub fn is_probable(&self) -> bool {
        sign_test(self.pairs.wins, self.pairs.losses) <= SUSPICION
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
