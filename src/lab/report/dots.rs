//! The chart that shows every trial of the rows that a sentence cites, as a dot.

use super::chart::{Chart, Plot, Strip, StripPanel, Strips};
use super::conclusion::{Exhibit, Sentence};
use super::format::capitalised;
use super::phrases::Measure;
use super::scorecard::{Amount, Finding, Row, Side, Strength};
use super::{Scale, plots, study::Study};
use crate::base::tr;
use crate::lab::bounds::{Sample, Value};
use crate::lab::metric::Metric;
use crate::report::grouped;

pub(super) fn chart(study: &Study<'_>, sentence: &Sentence<'_>) -> Chart {
    let sides = &sentence.exhibits[0].row.sides;
    let mut exhibits = sentence.exhibits.clone();
    exhibits.dedup_by(|a, b| std::ptr::eq(drawn_row(study, a.row), drawn_row(study, b.row)));
    let mut panels = Vec::new();
    for drawn in exhibits.iter().map(|exhibit| drawn_row(study, exhibit.row)) {
        let is_of_panel = |it: &&Exhibit<'_>| std::ptr::eq(drawn_row(study, it.row), drawn);
        let findings = sentence.exhibits.iter().filter(is_of_panel).filter_map(|it| it.finding);
        panels.push(panel(study, drawn, &Vec::from_iter(findings)));
    }
    // The same harm under two faults is drawn to one scale.
    if let [first, second] = &mut panels[..]
        && first.axis.title == second.axis.title
    {
        first.highest = first.highest.max(second.highest);
        second.highest = first.highest;
    }
    let mut caption = tr!("Each dot is a trial.", "每个点是一次试验。");
    if panels.iter().flat_map(|panel| &panel.strips).any(|strip| strip.is_worse) {
        caption = tr!("{caption} Orange: worse in this respect.", "{caption}橙色：在这方面较差。");
    }
    let is_of_files = study.results.grid.scenario_count() == sides.len();
    let plot = Plot::Strips(Strips {
        labels_title: if is_of_files { String::new() } else { study.variant_keys().join(" / ") },
        labels: sides.iter().map(|side| study.variant_label(side.point)).collect(),
        panels,
    });
    Chart { title: sentence.text.clone(), subtitle: study.subject(), caption, plot }
}

/// Returns the row whose values are drawn for a row. Trials that never recover are drawn at the
/// end of the downtime, and wiped data as lost writes.
pub(super) fn drawn_row<'a>(study: &'a Study<'_>, row: &'a Row) -> &'a Row {
    let metric = match row.metric {
        Metric::NoRecovery => &study.downtime,
        Metric::DataWiped => &Metric::Lost,
        _ => return row,
    };
    let name = |row: &Row| row.fault.map(|fault| fault.name);
    study.scorecard.rows_of(metric).into_iter().find(|it| name(it) == name(row)).unwrap_or(row)
}

/// Returns whether a value only shows when the trial was given up.
fn is_endless(row: &Row, amount: &Amount) -> bool {
    amount.never_recovers && amount.value.exact().is_none() && row.metric.scale() == Scale::Time
}

/// Returns the values of a side, of which only the endless ones are bounds.
pub(super) fn sample(side: &Side, row: &Row) -> Sample {
    let value =
        |it: &Amount| if is_endless(row, it) { it.value } else { Value::Exact(it.value.low()) };
    side.trials.iter().map(value).collect()
}

fn panel(study: &Study<'_>, row: &Row, findings: &[Finding<'_>]) -> StripPanel {
    let measure = findings.first().map_or(Measure::Typical, Measure::of);
    let is_trade_off = matches!(findings, [a, b] if a.low.variant == b.high.variant);
    let mut strips = Vec::new();
    for side in &row.sides {
        let is_worse = !is_trade_off && findings.iter().any(|it| is_worse(it, side.variant));
        let values = sample(side, row).exact().to_vec();
        let mut notes = notes(row, side, measure);
        if let Some(finding) = findings.iter().find(|it| it.row.metric == Metric::DataWiped) {
            notes.splice(..0, wiped_note(&finding.row.sides[side.variant], side));
        }
        strips.push(Strip { endless: side.trials.len() - values.len(), values, notes, is_worse });
    }
    let title = row.fault.map(|fault| capitalised(&fault.text.to_string())).unwrap_or_default();
    let highest =
        strips.iter().filter_map(|strip| strip.values.last()).copied().fold(0.0, f64::max);
    StripPanel { title, axis: plots::axis(study, row), highest, strips }
}

/// Returns whether a variant is worse than the low side of a finding.
fn is_worse(finding: &Finding<'_>, variant: usize) -> bool {
    let row = finding.row;
    let is_against =
        |it: &Finding<'_>| it.high.variant == variant && it.strength >= Strength::Suspected;
    let own = row.difference(finding.low, &row.sides[variant]);
    row.is_judged() && (is_against(finding) || own.as_ref().is_some_and(is_against))
}

/// Labels the trials that have lost all data, because their number of writes does not show that.
fn wiped_note(wiped: &Side, lost: &Side) -> Option<(f64, String)> {
    let pairs = wiped.trials.iter().zip(&lost.trials);
    let losses =
        Sample::from_iter(pairs.filter(|(it, _)| it.value.low() > 0.0).map(|(_, it)| it.value));
    let some = grouped(losses.len());
    let all = grouped(lost.trials.len());
    let text = tr!("{some} of {all}: all data", "{some} / {all}：全部数据");
    Some((losses.quantile(0.5)?.low(), text))
}

/// Returns the labels of a strip, beginning with the figure that the sentence has.
fn notes(row: &Row, side: &Side, measure: Measure) -> Vec<(f64, String)> {
    let scale = row.metric.scale();
    let drawn = Vec::from_iter(side.trials.iter().filter(|amount| !is_endless(row, amount)));
    let from = |least: f64| -> Sample {
        drawn.iter().map(|it| it.value).filter(|it| it.low() > 0.0 && it.low() >= least).collect()
    };
    let all = grouped(side.trials.len());
    let mut notes = Vec::new();
    if let Measure::ShareFrom(level) = measure
        && let Some(least) = from(level).quantile(0.0)
    {
        let some = grouped(from(level).len());
        let least_text = scale.exact(least.low());
        let text =
            tr!("{some} of {all}: {least_text} or more", "{some} / {all}：至少 {least_text}");
        notes.push((least.low(), text));
    }
    let harmed = from(0.0);
    let (Some(typical), Some(worst)) = (harmed.quantile(0.5), harmed.quantile(1.0)) else {
        let none = (!drawn.is_empty()).then(|| (0.0, tr!("none", "无")));
        return Vec::from_iter(none);
    };
    let value = scale.value(typical);
    if measure == Measure::Mean && drawn.len() == side.trials.len() {
        notes.push((side.mean(), tr!("mean {}", "平均 {}", scale.cell(side.sample().mean()))));
    }
    let some = grouped(harmed.len());
    notes.push(if harmed.len() == side.trials.len() {
        (typical.low(), tr!("typical {value}", "典型 {value}"))
    } else if harmed.len() == 1 {
        (typical.low(), tr!("1 of {all}: {value}", "1 / {all}：{value}"))
    } else {
        (typical.low(), tr!("{some} of {all}: typical {value}", "{some} / {all}：典型 {value}"))
    });
    notes.push((worst.low(), tr!("worst {}", "最差 {}", scale.value(worst))));
    notes
}
