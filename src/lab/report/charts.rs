//! The charts of an experiment as SVG, and the colours that all charts share.
//!
//! The palette is colour-blind safe (Okabe and Ito, "Color Universal Design", 2008).

use plotters::style::RGBColor;

use super::chart::{Chart, Plot};
pub use super::odds::chances;
use super::{conclusion::about, experiment::Results, plots, study::Study};
use crate::lab::metric::Metric;
use crate::lab::provenance::Provenance;

pub(super) const COLOURS: [RGBColor; 7] = [
    RGBColor(0x00, 0x72, 0xB2),
    RGBColor(0xD5, 0x5E, 0x00),
    RGBColor(0x00, 0x9E, 0x73),
    RGBColor(0xCC, 0x79, 0xA7),
    RGBColor(0xE6, 0x9F, 0x00),
    RGBColor(0x56, 0xB4, 0xE9),
    RGBColor(0x33, 0x33, 0x33),
];
pub(super) const INK: RGBColor = RGBColor(0x22, 0x2A, 0x35);
pub(super) const SOFT: RGBColor = RGBColor(0x6B, 0x74, 0x80);
pub(super) const GRID: RGBColor = RGBColor(0xE6, 0xE9, 0xED);

fn with_study(
    results: &Results<'_>,
    asked: &[Metric],
    draw: impl FnOnce(&Study<'_>) -> Option<Chart>,
) -> Option<String> {
    let provenance = Provenance::from(results.grid.identity.clone());
    Some(draw(&Study::new(results, &provenance, asked))?.svg())
}

/// Returns the chart of one metric with the plot that `plot` chooses, if any.
fn of_metric(
    results: &Results<'_>,
    name: &str,
    plot: fn(&Study<'_>, &plots::Series) -> Option<Plot>,
) -> Option<String> {
    with_study(results, &[Metric::parse(name)], |study| {
        let metric = &study.asked_metrics[0];
        if !study.has_metric(metric) {
            return None;
        }
        let series = plots::Series::of_centres(study, metric);
        let title = about(study, &study.scorecard.rows_of(metric)).text;
        Some(plots::with_titles(study, &series, title, plot(study, &series)?))
    })
}

/// Draws the cumulative distribution of a metric, one line per point. A line stops short of 100%
/// by the share of trials that were not measured in time. `None` if no point has the metric, or too
/// many do.
pub fn distributions(results: &Results<'_>, metric: &str) -> Option<String> {
    with_study(results, &[], |study| plots::cumulative(study, &Metric::parse(metric)))
}

/// Draws a bar per point, with whiskers at its lowest and its highest value.
pub fn boxes(results: &Results<'_>, metric: &str) -> Option<String> {
    of_metric(results, metric, |study, series| Some(plots::bars(study, series)))
}

/// Draws one bar per point with the median lengths of the first failover's phases.
pub fn phases(results: &Results<'_>) -> Option<String> {
    with_study(results, &[], plots::phases)
}

/// Draws a heat map of a metric over two sweeps. Returns `None` if the experiment does not have
/// exactly two sweeps, or if no trial has the metric.
pub fn map(results: &Results<'_>, metric: &str) -> Option<String> {
    of_metric(results, metric, plots::grid)
}
