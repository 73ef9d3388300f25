//! The report of an experiment as JSON.

use std::collections::BTreeMap;
use std::io::{self, Write};

use serde::Serialize;

use super::experiment::Results;
use super::rows::write_json_with;
use crate::lab::bounds::{Sample, Value};
use crate::lab::stats::Summary;

/// The statistics of one metric at one point. Those that are not exact are null.
#[derive(Serialize)]
struct Statistics<'a> {
    #[serde(flatten)]
    summary: &'a Summary,
    not_recovered: usize,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    at_least: BTreeMap<&'static str, f64>,
}

/// Writes all trials and their statistics.
///
/// # Errors
/// If writing fails.
pub(crate) fn write(results: &Results<'_>, out: &mut impl Write) -> io::Result<()> {
    let mut points = BTreeMap::new();
    for (p, point) in results.grid.points.iter().enumerate() {
        let Some(summaries) = results.summary.get(&point.label) else { continue };
        let not_recovered = results.not_recovered(p);
        let mut metrics = BTreeMap::new();
        for (metric, summary) in summaries {
            let at_least = lower_bounds(&results.sample(p, metric));
            metrics.insert(metric, Statistics { summary, not_recovered, at_least });
        }
        points.insert(&point.label, metrics);
    }
    write_json_with(out, &results.rows, &points, results.stopped_at(), &results.notes)
}

/// Returns the lower bounds of the statistics that are not exact, by the name of their field.
fn lower_bounds(sample: &Sample) -> BTreeMap<&'static str, f64> {
    let quantiles =
        [("min", 0.0), ("p10", 0.1), ("median", 0.5), ("p90", 0.9), ("p99", 0.99), ("max", 1.0)];
    let all = quantiles.map(|(name, q)| (name, sample.quantile(q)));
    let mut bounds = BTreeMap::new();
    for (name, value) in all.into_iter().chain([("mean", sample.mean())]) {
        if let Some(Value::AtLeast(bound)) = value {
            bounds.insert(name, bound);
        }
    }
    bounds
}
