//! Draws courses as sparklines.

use super::band::{Band, common_step};
use super::{Course, failed_title, succeeded_title};
use crate::report::Scale;
use crate::report::chart::{Estimate, Mark};
use crate::report::spark::sparkline_up_to;
use engine::base::{Dur, tr};
use engine::world::readings::Period;
use support::{Report, fine_percent, padded, width};

const MAX_COLUMNS: u64 = 50;

/// Adds the requests to a report, with one character for each step.
pub fn add_to(report: &mut Report, courses: &[Course]) {
    let band = Band::new(courses, common_step(courses.iter(), MAX_COLUMNS));
    let failed = band.rates(|period| period.failed);

    let total =
        Period::joined(&Vec::from_iter(courses.iter().map(|it| Period::joined(&it.periods))));
    let share = fine_percent(total.failed, total.succeeded + total.failed);
    let share = tr!("{share} of all", "占 {share}");
    let mut rows = vec![
        SparkRow::with_peak(succeeded_title(), medians(&band.rates(|period| period.succeeded))),
        SparkRow { title: failed_title(), rates: medians(&failed), figure: share },
    ];
    if courses.len() > 1 {
        let worst = failed.iter().filter_map(|it| it.spread).map(|(_, high)| high).collect();
        rows.push(SparkRow::with_peak(tr!("failed, worst", "失败（最差）"), worst));
    }
    let indent = rows.iter().map(|row| width(&row.title) + 2).max().unwrap_or(0);
    let top = rows.iter().map(|row| peak(&row.rates)).fold(0.0, f64::max);
    for SparkRow { title, rates, figure } in &rows {
        let heights = Vec::from_iter(rates.iter().copied().map(height));
        let blocks = sparkline_up_to(&heights, height(top));
        report.verbatim(format!("{}{blocks} {figure}", padded(title, indent)));
    }
    let end = (band.step * failed.len() as u64).readable();
    let marks = marks_row(&band.marks(), band.step, failed.len());
    report.verbatim(format!("{:>1$} {marks} {end}", "0 s", indent - 1));
}

/// A line of the picture in a report.
struct SparkRow {
    title: String,
    rates: Vec<f64>,
    /// The number at the end of the line.
    figure: String,
}

impl SparkRow {
    fn with_peak(title: String, rates: Vec<f64>) -> SparkRow {
        let most = Scale::Number.exact(peak(&rates).round());
        SparkRow { title, rates, figure: tr!("peak {most}/s", "峰值 {most}/s") }
    }
}

fn medians(estimates: &[Estimate]) -> Vec<f64> {
    estimates.iter().map(|estimate| estimate.value.low()).collect()
}

fn peak(rates: &[f64]) -> f64 {
    rates.iter().copied().fold(0.0, f64::max)
}

/// Draws an axis with a `^` for each mark, and the labels that have room.
fn marks_row(marks: &[Mark], step: Dur, columns: usize) -> String {
    let column_of = |mark: &Mark| (mark.at * 1000.0) as usize / step.0 as usize;
    let mut marks = Vec::from_iter(marks.iter().filter(|mark| column_of(mark) < columns));
    marks.dedup_by_key(|mark| column_of(mark));
    let mut row = String::new();
    for (index, mark) in marks.iter().enumerate() {
        row += &"-".repeat(column_of(mark) - width(&row));
        row.push('^');
        let next = marks.get(index + 1).map_or(columns, |next| column_of(next));
        if width(&row) + width(&mark.label) < next {
            row += &mark.label;
        }
    }
    let rest = "-".repeat(columns - width(&row));
    row + &rest
}

/// Converts a rate to a whole number, so that even a tiny one gets a block.
fn height(rate: f64) -> usize {
    (rate * 1000.0).ceil() as usize
}
