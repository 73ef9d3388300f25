//! The scorecard of an experiment: each harm in each variant, the worst harm first, and which
//! variant comes out best. The sentences, the table and the chart of a report are made from it.

mod comparison;
mod finding;
mod harms;
mod ranking;
mod review;
mod row;
mod sheet;
#[cfg(test)]
mod tests;

use super::rows::TrialRow;
use crate::metric::Metric;
pub(crate) use comparison::{MIN_PAIRS, Verdict};
use engine::rerun::drills::StandardFault;
pub(crate) use finding::{Finding, Strength};
use harms::{figures, harms, is_harm_in, row};
pub(super) use ranking::{Ranking, TradeOff, rank};
pub(crate) use row::{Amount, Role, Row, Side};
pub(super) use sheet::{label, sheet, verdict_legend};
use support::Order as _;

/// The chance that equal variants get any verdict of "better" or "worse", in all rows together.
const SIGNIFICANCE: f64 = 0.05;

pub struct Scorecard {
    /// The metrics that were asked for, then the harms, then other figures. In a review, each has a
    /// row for each fault, beginning with the one in which the variants differ most.
    pub rows: Vec<Row>,
}

/// The trials of all variants under one fault, or under the scenario's own steps.
pub struct Case<'a> {
    pub fault: Option<&'static StandardFault>,
    /// The point in the grid of each variant, and its trials.
    pub variants: Vec<(usize, &'a [TrialRow])>,
}

impl Scorecard {
    pub fn new(cases: &[Case<'_>], asked: &[Metric]) -> Scorecard {
        let trials = cases.iter().flat_map(|case| &case.variants).flat_map(|(_, rows)| *rows);
        let trials = Vec::from_iter(trials.map(|row| &row.metrics));
        let asked = asked.iter().map(|metric| (row_metric(metric), Role::Asked));
        let harms = harms(cases, &trials).into_iter().map(|metric| (metric, Role::Harm));
        let figures = figures(&trials).into_iter().map(|metric| (metric, Role::Figure));
        let mut rows: Vec<Row> = Vec::new();
        let costs = [Metric::ReshardTime, Metric::LatencyMedian].map(|metric| (metric, Role::Cost));
        for (metric, role) in asked.chain(harms).chain(costs).chain(figures) {
            if rows.iter().all(|row| row.metric != metric) {
                rows.extend(rows_by_fault(cases, &metric, role));
            }
        }
        share_significance(&mut rows);
        Scorecard { rows }
    }

    pub fn with_role(&self, role: Role) -> Vec<&Row> {
        self.rows.iter().filter(|row| row.role == role && !row.is_hidden()).collect()
    }

    /// Returns the harms that some trial has.
    pub fn harms(&self) -> Vec<&Row> {
        self.rows.iter().filter(|row| row.role == Role::Harm && row.has_occurred()).collect()
    }

    /// Returns the rows in which less is better, and that some trial has.
    pub fn judged(&self) -> Vec<&Row> {
        self.rows.iter().filter(|row| row.is_judged() && row.has_occurred()).collect()
    }

    /// Returns the rows of a metric, one for each fault.
    pub fn rows_of(&self, metric: &Metric) -> Vec<&Row> {
        let metric = row_metric(metric);
        self.rows.iter().filter(|row| row.metric == metric).collect()
    }

    /// Returns the worst harm of the first variant that is worse in any than the baseline.
    pub fn first_worse(&self) -> Option<Finding<'_>> {
        let rows = self.judged();
        (1..rows.first()?.sides.len()).find_map(|variant| ranking::worst_excess(&rows, variant, 0))
    }
}

/// Returns the rows that a metric deserves, the one in which the variants differ most first.
fn rows_by_fault(cases: &[Case<'_>], metric: &Metric, role: Role) -> Vec<Row> {
    let cases = cases.iter().filter(|case| role != Role::Harm || is_harm_in(case, metric));
    let mut rows = Vec::from_iter(cases.map(|case| row(case, metric, role)));
    if role != Role::Asked && !matches!(metric, Metric::Downtime | Metric::FirstFailover) {
        rows.retain(|row| row.measured().next().is_some());
    }
    if role == Role::Figure {
        rows.retain(Row::has_occurred);
    }
    rows.order_by(|a, b| spread(b).total_cmp(&spread(a)));
    rows
}

/// Divides the chance of a false verdict among the rows and their pairs of variants, as Bonferroni
/// does. The first metric that any trial has gets half, because it is the one that matters most.
fn share_significance(rows: &mut [Row]) {
    let tested = Vec::from_iter(rows.iter().filter(|row| row.has_occurred()));
    let Some(first) = tested.first().map(|row| row.metric.clone()) else { return };
    let of_first = tested.iter().filter(|row| row.metric == first).count();
    let others = tested.len() - of_first;
    let halves = if others > 0 { 2 } else { 1 };
    for row in rows {
        let sharers = if row.metric == first { of_first } else { others };
        let variants = row.measured().count();
        let pairs = variants * variants.saturating_sub(1) / 2;
        row.significance = SIGNIFICANCE / (halves * sharers * pairs).max(1) as f64;
    }
}

/// An availability is judged by the downtime.
fn row_metric(metric: &Metric) -> Metric {
    if matches!(metric, Metric::Incidents(_)) { Metric::Downtime } else { metric.clone() }
}

/// Returns how far the means of the variants are apart.
fn spread(row: &Row) -> f64 {
    row.extremes().map_or(0.0, |(low, high)| high.mean() - low.mean())
}
