//! Tests how two variants differ in one metric.
//!
//! Trials with the same seed form a pair, and every test is a sign test of these pairs. One asks
//! which side is higher. A rare disaster would drown there among small differences, so if the
//! values fall into groups, another test asks which side is more often in the upper group.

use super::finding::{JUMP, PairCounts, SIZEABLE};
use super::{Amount, Finding, Row, Side, Strength};
use crate::metric::Metric;

/// The number of upper groups that get a test.
const MAX_LEVELS: usize = 2;
/// No sign test passes with fewer pairs, so they cannot show that two sides are the same either.
pub(crate) const MIN_PAIRS: usize = 6;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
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

impl Row {
    /// Compares a side with the first one. `None` if they have no seed in common.
    pub fn verdict(&self, side: &Side) -> Option<Verdict> {
        let first = self.baseline();
        let pairs = pairs(first, side);
        if side.variant == first.variant || pairs.is_empty() {
            return None;
        }
        let Some(finding) = self.difference(first, side) else {
            let is_final = |(a, b): &(Amount, Amount)| a.is_final && b.is_final;
            return Some(if !pairs.iter().all(is_final) {
                Verdict::CannotTell(None)
            } else if pairs.len() < MIN_PAIRS {
                Verdict::CannotTell(Some(MIN_PAIRS))
            } else {
                Verdict::Same
            });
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
        let seen = findings.iter().find(|it| it.strength >= Strength::Seen);
        first_decisive(&findings).or(seen.or(findings.last()).copied())
    }

    /// Returns the decisive finding in which the variant `high` is above `low`, if there is one.
    pub fn excess(&self, high: usize, low: usize) -> Option<Finding<'_>> {
        let mut findings = self.findings(&self.sides[low], &self.sides[high]);
        findings.retain(|finding| finding.high.variant == high);
        first_decisive(&findings)
    }

    /// Returns the result of each test in which the sides differ, from the highest level down.
    pub fn findings<'a>(&'a self, a: &'a Side, b: &'a Side) -> Vec<Finding<'a>> {
        let pairs = pairs(a, b);
        let levels = self.levels(&pairs);
        // Each level has a test, and the values as a whole have one more.
        let significance = self.significance / (levels.len() + 1) as f64;
        let test = |level| self.test(a, b, &pairs, level, significance);
        let mut findings = Vec::from_iter(levels.into_iter().filter_map(|level| test(Some(level))));
        if let Some(overall) = test(None) {
            let rise_of_a = self.mean_rise(&pairs);
            let rise = if overall.high.variant == a.variant { rise_of_a } else { -rise_of_a };
            // A sign test ignores sizes, so with many trials it passes for a tiny difference too.
            let is_tiny = rise < self.noticeable();
            if !is_tiny {
                findings.push(overall);
            } else if overall.strength != Strength::Shown {
                findings.push(Finding { strength: Strength::Chance, ..overall });
            }
        }
        findings
    }

    /// Runs one sign test on the pairs of `a` and `b`. `None` if no pair differs.
    fn test<'a>(
        &'a self,
        a: &'a Side,
        b: &'a Side,
        pairs: &[(Amount, Amount)],
        level: Option<f64>,
        significance: f64,
    ) -> Option<Finding<'a>> {
        let above = pairs.iter().filter(|(a, b)| self.exceeds(a, b, level)).count();
        let below = pairs.iter().filter(|(a, b)| self.exceeds(b, a, level)).count();
        if above + below == 0 {
            return None;
        }
        let is_a_higher = above > below || above == below && a.mean() > b.mean();
        let (high, low) = if is_a_higher { (a, b) } else { (b, a) };
        let counts =
            PairCounts { all: pairs.len(), wins: above.max(below), losses: above.min(below) };
        let strength = counts.strength(self, significance);
        Some(Finding { row: self, high, low, level, strength, pairs: counts, significance })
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
        // A review does not hold it against a change that it refuses writes instead of losing them.
        let saved = (b.lost_writes - a.lost_writes).max(0.0);
        if self.metric == Metric::FailedRequests
            && self.fault.is_some()
            && !self.is_noticeable(high - saved, low)
        {
            return false;
        }
        self.is_noticeable(high, low) && level.is_none_or(|level| low < level && level <= high)
    }

    fn is_noticeable(&self, high: f64, low: f64) -> bool {
        high > low * (1.0 + self.noticeable()) + self.resolution()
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

/// Returns the first decisive finding, with the strength of the best test that points the same way.
fn first_decisive<'a>(findings: &[Finding<'a>]) -> Option<Finding<'a>> {
    let first = findings.iter().find(|finding| finding.is_decisive())?;
    let agreeing = findings.iter().filter(|it| it.high.variant == first.high.variant);
    Some(Finding { strength: agreeing.map(|it| it.strength).max()?, ..*first })
}
