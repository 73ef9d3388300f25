//! What every report must say besides its statistics: how many trials did not recover, and why
//! trials failed.

mod failures;

use super::phrases::contrast;
use super::rows::TrialRow;
use super::{blind_spots, study::Study};
use crate::metric::{self, Metric, Unsettled};
use engine::base::tr;
use engine::check::recovery::RunLength;
use engine::rerun::BlindSpot;
pub use failures::Failures;
use support::{counted, grouped};

/// Returns `1 trial`, `2 trials` and so on.
pub fn trials(count: usize) -> String {
    counted(count, "trial", "次试验")
}

/// Returns the number of trials that have not recovered.
pub(super) fn not_recovered(rows: &[TrialRow]) -> usize {
    rows.iter().filter(|row| !metric::has_recovered(&row.metrics)).count()
}

/// Says that `open` of `all`, such as `50 trials`, did not recover. `None` if `open` is 0.
pub fn recovery_warning(open: usize, all: &str, length: RunLength) -> Option<String> {
    if open == 0 {
        return None;
    }
    let open = grouped(open);
    Some(match length {
        RunLength::Fixed => tr!(
            "{open} of {all} did not recover before the scenario's `end`, so figures with ≥ are \
             lower bounds. Add `--set end=off` to wait for recovery.",
            "{all}中有 {open} 次到场景的 `end` 时仍未恢复，带 ≥ 的数字只是下界。\
             加上 `--set end=off` 可以一直等到恢复。"
        ),
        RunLength::UntilRecovered => tr!(
            "{open} of {all} did not recover within the time limit, so figures with ≥ are lower \
             bounds. To change the limit, give the scenario an `end`.",
            "{all}中有 {open} 次在时限内没有恢复，带 ≥ 的数字只是下界。\
             要修改时限，请给场景设置 `end`。"
        ),
    })
}

/// Says how many trials did not recover, and what has not settled in those that serve writes.
pub fn warnings(study: &Study<'_>) -> Vec<String> {
    // A review has a row for the trials that did not recover, and no `end` to change.
    if !study.faults.is_empty() {
        return Vec::new();
    }
    let all = trials(study.results.rows.len());
    let mut warnings = Vec::from_iter(outage_warning(study, &all));
    for unsettled in Unsettled::ALL {
        let metric = Metric::from(unsettled);
        let count: usize = study.points().iter().map(|&point| study.count(point, &metric)).sum();
        if count > 0 {
            let count = grouped(count);
            let what = unsettled.text();
            let is_cut_short = |point: usize| {
                study.count(point, &metric) > 0 && study.run_length(point) == RunLength::Fixed
            };
            warnings.push(if unsettled == Unsettled::Work && study.points().into_iter().any(is_cut_short) {
                tr!(
                    "in {count} of {all}, {what} at the scenario's `end`. Add `--set end=off` to \
                     wait for it.",
                    "{all}中有 {count} 次到场景的 `end` 时{what}。加上 `--set end=off` 可以等它完成。"
                )
            } else {
                tr!(
                    "at the end of {count} of {all}, the servers accepted writes, but {what}.",
                    "{all}中有 {count} 次结束时服务器已能接受写入，但{what}。"
                )
            });
        }
    }
    warnings
}

/// Returns the [`recovery_warning`] for the trials whose outage is not known.
fn outage_warning(study: &Study<'_>, all: &str) -> Option<String> {
    let point = study
        .points()
        .into_iter()
        .find(|&point| study.trials(point).iter().any(has_open_outage))?;
    let open = study.results.rows.iter().filter(|row| has_open_outage(row)).count();
    recovery_warning(open, all, study.run_length(point))
}

fn has_open_outage(row: &TrialRow) -> bool {
    !metric::has_recovered(&row.metrics) && !metric::is_only_unsettled(&row.metrics)
}

/// Says why `--fail-if-worse` fails, if it does. It only passes on evidence.
pub fn objection(study: &Study<'_>) -> Option<String> {
    let is_unformed = study.blind_spots.contains(&BlindSpot::NeverForms);
    let reason = match study.scorecard.first_worse() {
        _ if study.unknown_rules.is_some() => tr!("There is no verdict.", "没有结论。"),
        Some(finding) if !is_unformed => contrast(study, &finding),
        _ => blind_spots::scope(study)?,
    };
    Some(tr!("--fail-if-worse fails. {reason}", "--fail-if-worse 未通过。{reason}"))
}

/// Says that a list has been cut short, if it has.
pub(super) fn omitted_note(omitted: usize) -> Option<String> {
    (omitted > 0).then(|| tr!("and {omitted} more", "还有 {omitted} 行"))
}
