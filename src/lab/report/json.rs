//! The report of an experiment as JSON.

use std::collections::BTreeMap;
use std::io::{self, Write};

use serde::Serialize;

use super::blind_spots;
use super::origin::Origin;
use super::rows::{TrialRow, write_json_with_extra_fields};
use super::scorecard::{Row, Side, Verdict};
use super::study::{Study, paired};
use crate::binomial::{CONFIDENCE, quantile_ranks};
use crate::bounds::{Sample, Value};
use crate::metric::Metric;
use crate::stats::Summary;
use engine::rerun::Evidence;

/// The statistics of one metric at one point. Those that are not exact are null.
#[derive(Serialize)]
struct Statistics<'a> {
    #[serde(flatten)]
    summary: &'a Summary,
    not_recovered: usize,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    at_least: BTreeMap<&'static str, f64>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    confidence: BTreeMap<&'static str, f64>,
}

/// One row of the scorecard at one point.
#[derive(Serialize)]
struct Score<'a> {
    /// The metric of the row. A gap counts as zero in a trial in which nothing failed, if something
    /// did in others. So does `time_to_sync` without a full synchronisation, unless `--metric`
    /// names it.
    metric: String,
    /// The standard fault, in a review.
    fault: Option<&'static str>,
    /// The point of the grid.
    variant: &'a str,
    /// The number of trials that have the metric.
    trials: usize,
    /// The number of those in which it is above zero.
    harmed: usize,
    /// `seen`, `absent`, or `not_measured` if no trial had the harm, but some were not over.
    evidence: &'static str,
    /// Their median, including those that never recover.
    typical: Option<f64>,
    /// Their maximum.
    worst: Option<f64>,
    /// Whether some of them only have a lower bound, which `typical` and `worst` then use.
    has_lower_bounds: bool,
    /// Against the first variant: `better`, `worse`, `same` or `cannot_tell`. For a metric that
    /// does not rank the variants, `lower` and `higher` replace the first two.
    verdict: Option<&'static str>,
    /// With `cannot_tell`, the number of trials that would tell, unless only longer ones would.
    trials_to_tell: Option<usize>,
}

impl<'a> Score<'a> {
    fn of(study: &'a Study<'_>, row: &Row, side: &Side) -> Score<'a> {
        let verdict = if study.unknown_rules.is_some() { None } else { row.verdict(side) };
        let harmed = side.harmed();
        Score {
            metric: row.metric.name(),
            fault: row.fault.map(|fault| fault.name),
            variant: &study.results.grid.points[side.point].label,
            trials: side.trials.len(),
            harmed: harmed.len(),
            evidence: match side.evidence() {
                Evidence::Seen(_) => "seen",
                Evidence::Absent => "absent",
                Evidence::NotMeasured(_) => "not_measured",
            },
            typical: side.typical().map(Value::low),
            worst: side.worst().map(Value::low),
            has_lower_bounds: !harmed.is_exact(),
            verdict: verdict.map(|verdict| match verdict {
                Verdict::Better => "better",
                Verdict::Worse => "worse",
                Verdict::Lower => "lower",
                Verdict::Higher => "higher",
                Verdict::Same => "same",
                Verdict::CannotTell(_) => "cannot_tell",
            }),
            trials_to_tell: match verdict {
                Some(Verdict::CannotTell(trials)) => trials,
                _ => None,
            },
        }
    }
}

/// Writes all trials, their statistics and the scorecard.
///
/// # Errors
/// If writing fails.
pub fn write(study: &Study<'_>, out: &mut impl Write) -> io::Result<()> {
    let results = study.results;
    let mut points = BTreeMap::new();
    for (p, point) in results.grid.points.iter().enumerate() {
        let Some(summaries) = results.summary.get(&point.label) else { continue };
        let not_recovered = study.not_recovered(p);
        let mut metrics = BTreeMap::new();
        for (name, summary) in summaries {
            let metric = Metric::parse(name);
            let value = |row: &TrialRow| metric.value(&row.metrics);
            let sample = Sample::from_iter(study.trials(p).iter().filter_map(value));
            let pairs =
                summary.difference.map(|_| paired(study.trials(p), study.trials(0), value).len());
            let at_least = lower_bounds(&sample);
            let confidence = low_confidences(sample.len(), pairs);
            metrics.insert(name, Statistics { summary, not_recovered, at_least, confidence });
        }
        points.insert(&point.label, metrics);
    }
    let mut scores = Vec::new();
    for row in &study.scorecard.rows {
        scores.extend(row.measured().map(|side| Score::of(study, row, side)));
    }
    let mut more = Vec::new();
    if !results.notes.is_empty() {
        more.push(("notes", serde_json::to_string(&results.notes)?));
    }
    more.push(("scorecard", serde_json::to_string(&scores)?));
    let spots = Vec::from_iter(study.blind_spots.iter().copied().map(blind_spots::key));
    more.push(("not_measured", serde_json::to_string(&spots)?));
    more.push(("origin", serde_json::to_string(&Origin::of(study))?));
    write_json_with_extra_fields(out, &results.rows, &points, results.stopped_at(), &more)
}

/// Returns the confidence of each interval that has too few values for 95%, by its field.
fn low_confidences(values: usize, pairs: Option<usize>) -> BTreeMap<&'static str, f64> {
    let mut all = BTreeMap::from([
        ("median_interval", quantile_ranks(values, 0.5).confidence),
        ("p90_interval", quantile_ranks(values, 0.9).confidence),
    ]);
    all.extend(pairs.map(|pairs| ("difference", quantile_ranks(pairs, 0.5).confidence)));
    all.retain(|_, confidence| *confidence < CONFIDENCE);
    all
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
