//! Chooses the rows of the scorecard that its table lists.

use super::{Finding, Role, Row, Strength, rank};
use crate::lab::metric::Metric;
use crate::lab::report::{conclusion::Conclusion, study::Study};
use crate::scenario::faults::StandardFault;

/// Returns whether a row is listed however little room there is.
pub(super) fn is_needed(conclusion: &Conclusion<'_>, row: &Row) -> bool {
    row.role == Role::Asked || conclusion.cites(row)
}

/// Returns whether a row shows some variants to differ.
fn is_shown(row: &Row) -> bool {
    rank(&[row]).is_some_and(|ranking| ranking.lead.strength == Strength::Shown)
}

/// Returns whether a row belongs in the table.
pub(super) fn is_listed(study: &Study<'_>, conclusion: &Conclusion<'_>, row: &Row) -> bool {
    if is_needed(conclusion, row) {
        return true;
    }
    if !study.asked_metrics.is_empty() {
        return false;
    }
    match (&row.metric, row.role) {
        (Metric::NoRecovery | Metric::Lost | Metric::Downtime, _) => true,
        (Metric::FullSyncs, _) if !study.scorecard.rows_of(&Metric::TimeToSync).is_empty() => false,
        (_, Role::Cost | Role::Figure) if study.is_comparison() => is_shown(row),
        (Metric::LatencyMedian, _) => !study.has_occurred(&study.downtime),
        // A single one only retells the scenario.
        (Metric::Failovers | Metric::FullSyncs, _) => row.baseline().mean() != 1.0,
        _ => row.has_occurred(),
    }
}

/// Returns whether a row belongs in the whole table of a review, under this fault.
pub(super) fn is_listed_under(
    fault: &StandardFault,
    conclusion: &Conclusion<'_>,
    row: &Row,
) -> bool {
    let is_of_fault = row.fault.is_some_and(|it| it.name == fault.name);
    let is_telling = match row.role {
        Role::Asked | Role::Harm => row.has_occurred(),
        Role::Cost => is_shown(row),
        Role::Figure => false,
    };
    is_of_fault && (is_telling || conclusion.cites(row))
}

/// Returns the worst harm in which the variants differ, or else the worst one that they have. For
/// each direction, these are added: the worst harm with a verdict, the worst large difference, and
/// the worst disaster that a few trials of only one side had.
pub(super) fn telling_rows<'a>(rows: &[&'a Row], conclusion: &Conclusion<'_>) -> Vec<&'a Row> {
    let mut chosen = vec![rank(rows).map_or(rows[0], |ranking| ranking.lead.row)];
    let mut findings = Vec::new();
    for row in rows {
        findings.extend(row.measured().filter_map(|side| row.difference(row.baseline(), side)));
    }
    let (worse, better): (Vec<_>, Vec<_>) =
        findings.into_iter().partition(Finding::favours_baseline);
    for mut alike in [worse, better] {
        let is_disaster =
            |it: &&Finding<'_>| it.strength == Strength::Seen && it.is_large() && it.is_sizeable();
        chosen.extend(alike.iter().find(is_disaster).map(|it| it.row));
        alike.retain(|it| it.strength >= Strength::Suspected);
        chosen.extend(alike.iter().find(|it| it.strength == Strength::Shown).map(|it| it.row));
        chosen.extend(alike.iter().find(|it| it.is_large()).map(|it| it.row));
    }
    let is_chosen = |row: &Row| chosen.iter().any(|it| std::ptr::eq(*it, row));
    let is_listed = |row: &&Row| is_chosen(row) || is_needed(conclusion, row);
    rows.iter().copied().filter(is_listed).collect()
}
