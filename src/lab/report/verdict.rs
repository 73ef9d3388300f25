//! What a report says before any statistic: how many trials did not recover, and why trials failed.

use std::collections::BTreeMap;

use super::experiment::Results;
use super::rows::TrialRow;
use crate::lab::metric::{self, HELD, NOT_VIOLATED, VIOLATED};
use crate::lab::recovery::RunLength;

/// The number of reasons for failed trials that a report lists.
const REASONS: usize = 10;

/// Returns `1 trial`, `2 trials` and so on.
pub(crate) fn trials(count: usize) -> String {
    if count == 1 { "1 trial".into() } else { format!("{count} trials") }
}

/// Returns the number of trials that have not recovered.
pub(super) fn not_recovered(rows: &[TrialRow]) -> usize {
    rows.iter().filter(|row| !metric::has_recovered(&row.metrics)).count()
}

/// Returns the warnings that come first in a report. Empty if all trials recovered and passed.
pub(crate) fn paragraphs(r: &Results<'_>) -> Vec<String> {
    let length = r.grid.identity.run_length();
    let warning = recovery_warning(not_recovered(&r.rows), &trials(r.rows.len()), length);
    warning.into_iter().chain(failures(&r.rows)).collect()
}

/// Says that `open` of `all`, such as `50 trials`, did not recover. `None` if `open` is 0.
pub(crate) fn recovery_warning(open: usize, all: &str, length: RunLength) -> Option<String> {
    if open == 0 {
        return None;
    }
    let (when, advice) = match length {
        RunLength::Fixed => (
            "before the scenario's `end`",
            "Without `end`, each run waits for recovery, up to a limit.",
        ),
        RunLength::UntilRecovered => {
            ("within the time limit", "To change the limit, give the scenario an `end`.")
        }
    };
    Some(format!(
        "warning: {open} of {all} did not recover {when}.\n  \
         Figures that they could raise are lower bounds (≥).\n  {advice}"
    ))
}

/// Lists why trials failed, the most frequent reason first. `None` if none did.
fn failures(rows: &[TrialRow]) -> Option<String> {
    let failed: Vec<&TrialRow> = rows.iter().filter(|row| !row.ok).collect();
    if failed.is_empty() {
        return None;
    }
    let mut by_reason: BTreeMap<String, Vec<&TrialRow>> = BTreeMap::new();
    for row in &failed {
        for reason in reasons(row) {
            by_reason.entry(reason).or_default().push(row);
        }
    }
    let mut by_reason: Vec<_> = by_reason.into_iter().collect();
    by_reason.sort_by_key(|(_, rows)| std::cmp::Reverse(rows.len()));
    let is_sweep = rows.iter().any(|row| row.variant != rows[0].variant);
    let mut text = format!("FAILED: {} of {}", failed.len(), trials(rows.len()));
    for (reason, rows) in by_reason.iter().take(REASONS) {
        let TrialRow { seed, variant, .. } = rows[0];
        let point = if is_sweep { format!(" at {variant}") } else { String::new() };
        let first = if rows.len() > 1 { "first " } else { "" };
        text += &format!("\n  {reason} ({}, {first}with seed {seed}{point})", trials(rows.len()));
    }
    if by_reason.len() > REASONS {
        text += &format!("\n  and {} more; --format csv has all", by_reason.len() - REASONS);
    }
    Some(text)
}

/// Returns why a trial failed.
fn reasons(row: &TrialRow) -> Vec<String> {
    let mut reasons = Vec::new();
    for (name, value) in &row.metrics {
        if let Some(expectation) = name.strip_prefix(HELD)
            && *value == Some(0.0)
        {
            reasons.push(format!("expectation not met: {expectation}"));
        } else if let Some(check) = name.strip_prefix(VIOLATED) {
            reasons.push(format!("invariant violated: {check}"));
        } else if let Some(check) = name.strip_prefix(NOT_VIOLATED) {
            reasons.push(format!("{check} held, although `breaks` expects a violation"));
        }
    }
    if reasons.is_empty() {
        reasons.push("a check failed, but an older version did not store which".into());
    }
    reasons
}
