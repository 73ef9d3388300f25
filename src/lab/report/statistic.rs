//! Chooses the figures that describe the trials of a variant.

use super::scorecard::{Finding, Row, Side, Strength};
use crate::bounds::NOTICEABLE;

/// The figure by which two sides are told apart. The sentence and the chart show the same one.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Measure {
    /// The share of the trials that have the harm at all.
    Share,
    /// The share of the trials that reach this value.
    ShareFrom(f64),
    Typical,
    /// For a difference that the typical trials do not show.
    Mean,
}

impl Measure {
    pub fn of(finding: &Finding<'_>) -> Measure {
        let Finding { row, high, low, level, .. } = *finding;
        let (Some(above), Some(below)) = (high.typical(), low.typical()) else {
            return Measure::Share;
        };
        if let Some(level) = level {
            let reaching = high.harmed().at_least(level);
            let is_usual = 2 * reaching > high.harmed().len().max(low.harmed().len());
            let is_typical = is_usual && below.low() < level;
            return if is_typical { Measure::Typical } else { Measure::ShareFrom(level) };
        }
        let times_as_often = high.harmed().len() as f64 / low.harmed().len() as f64;
        let times_as_much = above.low() / below.low();
        if row.metric.is_flag() || times_as_often > times_as_much.max(1.0) {
            Measure::Share
        } else if times_as_much > 1.0 + NOTICEABLE || finding.strength == Strength::Chance {
            Measure::Typical
        } else {
            Measure::Mean
        }
    }

    /// Returns the number of trials that a share counts.
    pub fn count(self, row: &Row, side: &Side) -> usize {
        match self {
            Measure::ShareFrom(level) => row.reaching(side, level).len(),
            Measure::Share | Measure::Typical | Measure::Mean => side.harmed().len(),
        }
    }
}
