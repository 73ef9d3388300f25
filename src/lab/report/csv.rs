//! The trials of an experiment as CSV, with the columns that grouping and averaging need.

use crate::bounds::Value;
use std::io::{self, Write};

use super::rows::{TrialRow, write_csv_with};
use super::study::Study;
use crate::metric::{self, Metric};
use engine::check::Cause;

const COLUMNS: [&str; 4] = ["no_recovery", "capped_outage", "release", "model"];

pub fn write(study: &Study<'_>, out: &mut impl Write) -> io::Result<()> {
    let grid = study.results.grid;
    let rows = &study.results.rows;
    let absent_causes = absent_causes(rows);
    let mut titles = Vec::from_iter(absent_causes.iter().map(Metric::name));
    titles.extend(COLUMNS.map(String::from));
    titles.extend(grid.identity.sweeps.iter().map(|sweep| format!("sweep: {}", sweep.key)));
    let cap = longest_time(rows);
    let points = grid.numbers();
    write_csv_with(out, rows, &titles, |row| {
        let never_recovers = metric::never_recovers(&row.metrics);
        let cell = |cause: &Metric| cause.cell(&row.metrics).map(|it| it.to_string());
        let mut cells = Vec::from_iter(absent_causes.iter().map(|it| cell(it).unwrap_or_default()));
        cells.extend([
            u8::from(never_recovers).to_string(),
            capped_downtime(row, cap).to_string(),
            study.provenance.release.clone().unwrap_or_default(),
            study.provenance.model.map(|model| model.to_string()).unwrap_or_default(),
        ]);
        cells.extend(grid.swept_settings(points[row.variant.as_str()]).map(|it| it.value));
        cells
    })
}

/// Returns the longest downtime or gap. One cap serves all variants, because a variant with short
/// timeouts is also given up sooner.
pub(super) fn longest_time(rows: &[TrialRow]) -> f64 {
    let gap = |row: &TrialRow| row.value(&Metric::Gap).map_or(0.0, Value::low);
    rows.iter().map(|row| downtime(row).max(gap(row))).fold(0.0, f64::max)
}

/// Returns the downtime of a trial, or `cap` if it never recovers.
pub(super) fn capped_downtime(row: &TrialRow, cap: f64) -> f64 {
    if metric::never_recovers(&row.metrics) { cap } else { downtime(row) }
}

/// Earlier releases only measured the first failover.
fn downtime(row: &TrialRow) -> f64 {
    let has_account = metric::has_account(&row.metrics);
    let metric = if has_account { Metric::Downtime } else { Metric::FirstFailover };
    row.value(&metric).map_or(0.0, Value::low)
}

/// Returns the causes for which no trial lost a write. They get columns too, so that a program
/// finds the column of a cause whatever happened.
pub(super) fn absent_causes(rows: &[TrialRow]) -> Vec<Metric> {
    let is_column = |metric: &Metric| rows.iter().any(|row| metric.is_in(&row.metrics));
    if !is_column(&Metric::Lost) {
        return Vec::new();
    }
    let causes = Cause::ALL.map(|cause| Metric::LostBy(cause.name().into()));
    causes.into_iter().filter(|cause| !is_column(cause)).collect()
}
