//! The scorecard of a review as a table, with a column for each variant.

use super::ranking::worst_excess;
use super::sheet::{label, verdict_cell};
use super::{Role, Row, Side};
use crate::report::{blind_spots, conclusion::Conclusion, sheets::Sheet, study::Study};
use engine::base::tr;
use engine::rerun::Evidence;
use engine::rerun::drills::StandardFault;
use support::grouped;

/// Lists for each fault the worst harm that grows and the worst one that shrinks, or else all.
pub(super) fn sheet(study: &Study<'_>, conclusion: &Conclusion<'_>, is_whole: bool) -> Sheet {
    let points = (0..study.results.grid.points.len()).step_by(study.faults.len());
    let variants = points.map(|point| study.variant_label(point)).collect();
    let mut sheet = Sheet::new(vec![tr!("fault", "故障"), tr!("effect", "后果")], variants);
    for fault in &study.faults {
        let mut rows = rows_under(study, fault);
        let telling = telling_rows(&rows);
        rows.retain(|&row| {
            let is_seen = row.role == Role::Harm && row.has_occurred();
            let is_missing = row.metric == study.downtime && !row.sides.iter().all(|it| it.has_run);
            is_seen && (is_whole || row.metric.is_fatal())
                || is_missing
                || row.role == Role::Asked
                || conclusion.cites(row)
                || telling.iter().any(|&it| std::ptr::eq(it, row))
        });
        let mut heading = fault.text.to_string();
        for row in rows {
            let mut cells = vec![std::mem::take(&mut heading), label(study, row)];
            cells.extend(row.sides.iter().map(|side| cell(row, side)));
            sheet.rows.push(cells);
            if let [_, after] = &row.sides[..] {
                sheet.remarks.push(verdict_cell(study, row, after));
            }
        }
    }
    sheet
}

fn rows_under<'a>(study: &'a Study<'_>, fault: &StandardFault) -> Vec<&'a Row> {
    let rows = study.scorecard.rows.iter();
    rows.filter(|row| row.fault.is_some_and(|it| it.name == fault.name)).collect()
}

/// A cost is the same under every fault, and is left to the conclusion.
fn telling_rows<'a>(rows: &[&'a Row]) -> Vec<&'a Row> {
    let harms = Vec::from_iter(rows.iter().copied().filter(|row| row.role == Role::Harm));
    let mut findings = Vec::new();
    for variant in 1..rows.first().map_or(0, |row| row.sides.len()) {
        findings.extend(worst_excess(&harms, variant, 0));
        findings.extend(worst_excess(&harms, 0, variant));
    }
    findings.iter().map(|finding| finding.row).collect()
}

fn cell(row: &Row, side: &Side) -> String {
    let harmed = match side.evidence() {
        Evidence::Seen(harmed) => harmed.len(),
        Evidence::Absent => return tr!("none", "无"),
        Evidence::NotMeasured(spot) => return blind_spots::cell(spot),
    };
    let share = format!("{}/{}", grouped(harmed), grouped(side.trials.len()));
    let scale = row.metric.scale();
    let mut typical = scale.cell(side.typical());
    if side.worst().zip(side.typical()).is_some_and(|(worst, it)| worst.low() >= 2.0 * it.low()) {
        typical = tr!("{typical}, max {}", "{typical}，最差 {}", scale.cell(side.worst()));
    }
    if row.metric.is_flag() {
        share
    } else if harmed == side.trials.len() {
        typical
    } else {
        format!("{typical} ({share})")
    }
}
