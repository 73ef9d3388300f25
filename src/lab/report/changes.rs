//! How the figures of an experiment have changed since it was stored.

use super::experiment::Results;
use super::rows::TrialRow;
use super::scorecard::{self, Row};
use super::study::Study;
use crate::experiment::Grid;
use crate::provenance::Provenance;
use engine::base::tr;

const MAX_LINES: usize = 6;

/// Returns a line for each harm that has another typical figure, the worst first. `trials` has the
/// stored ones, and then the new ones.
pub fn changed_figures(
    grid: &Grid,
    provenance: &Provenance,
    trials: [&[TrialRow]; 2],
) -> Vec<String> {
    let results = trials.map(|rows| Results::new(grid, rows.to_vec()));
    let [then, now] = results.each_ref().map(|results| Study::new(results, provenance, &[]));
    let name = |row: &Row| row.fault.map(|fault| fault.name);
    let mut lines = Vec::new();
    for new in now.scorecard.judged() {
        let old = then.scorecard.rows_of(&new.metric);
        let Some(old) = old.into_iter().find(|old| name(old) == name(new)) else { continue };
        for side in old.measured() {
            let before = figure(old, side.variant);
            let after = figure(new, side.variant);
            if before != after {
                let harm = scorecard::label(&now, new);
                let label = &grid.points[side.point].label;
                lines.push(tr!(
                    "{harm} of `{label}`: {before} then, {after} now",
                    "`{label}` 的{harm}：当时 {before}，现在 {after}"
                ));
            }
        }
    }
    if lines.is_empty() {
        lines.push(tr!("all medians are the same", "各项的中位数都没有变"));
    }
    lines.truncate(MAX_LINES);
    lines
}

fn figure(row: &Row, variant: usize) -> String {
    let side = &row.sides[variant];
    if row.metric.is_flag() {
        format!("{}/{}", side.harmed().len(), side.trials.len())
    } else if side.harmed().len() == 0 {
        tr!("none", "无")
    } else {
        row.metric.scale().cell(side.typical())
    }
}
