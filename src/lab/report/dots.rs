//! The chart that shows every trial of the rows that a sentence cites, as a dot.

use super::chart::{Chart, Plot, Strip, StripNote, StripPanel, Strips};
use super::conclusion::Exhibit;
use super::conclusion::Sentence;
use super::format::capitalised;
use super::scorecard::{Amount, Finding, Row, Side, Strength};
use super::statistic::Measure;
use super::{Scale, blind_spots, plots, study::Study};
use crate::binomial::{CONFIDENCE, quantile_ranks};
use crate::bounds::{Sample, Value};
use crate::metric::Metric;
use engine::base::tr;
use engine::rerun::Evidence;
use support::grouped;

pub(super) fn chart(study: &Study<'_>, sentence: &Sentence<'_>) -> Chart {
    let sides = &sentence.exhibits[0].row.sides;
    let panels = panels(study, &sentence.exhibits);
    let mut caption = tr!("Each dot is a trial.", "每个点是一次试验。");
    let strips = || panels.iter().flat_map(|panel| &panel.strips);
    if strips().any(|strip| strip.interval.is_some()) {
        caption = tr!(
            "{caption} Grey: 95% interval of the median.",
            "{caption}灰色：中位数的 95% 置信区间。"
        );
    }
    if strips().any(|strip| strip.is_worse) {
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

/// Returns a panel for each row that is drawn, with all findings about it.
fn panels(study: &Study<'_>, exhibits: &[Exhibit<'_>]) -> Vec<StripPanel> {
    let mut rows = Vec::from_iter(exhibits.iter().map(|exhibit| drawn_row(study, exhibit.row)));
    rows.dedup_by(|a, b| std::ptr::eq(*a, *b));
    let mut panels = Vec::new();
    for row in rows {
        let about_row = exhibits.iter().filter(|it| std::ptr::eq(drawn_row(study, it.row), row));
        let findings = Vec::from_iter(about_row.filter_map(|exhibit| exhibit.finding));
        panels.push(panel(study, row, &findings));
    }
    // The same harm under two faults is drawn to one scale.
    if let [first, second] = &mut panels[..]
        && first.axis.title == second.axis.title
    {
        first.highest = first.highest.max(second.highest);
        second.highest = first.highest;
    }
    panels
}

/// Returns the row whose values are drawn for a row. Trials that never recover are drawn at the
/// end of the downtime, and wiped data as lost writes.
pub(super) fn drawn_row<'a>(study: &'a Study<'_>, row: &'a Row) -> &'a Row {
    let metric = match row.metric {
        Metric::NoRecovery if !study.has_occurred(&Metric::Unconfirmed) => &study.downtime,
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
        let endless = side.trials.len() - values.len();
        let interval = typical_interval(&values, endless);
        strips.push(Strip { values, endless, interval, notes, is_worse });
    }
    let title = row.fault.map(|fault| capitalised(&fault.text.to_string())).unwrap_or_default();
    let highest =
        strips.iter().filter_map(|strip| strip.values.last()).copied().fold(0.0, f64::max);
    StripPanel { title, axis: plots::axis(study, row), highest, strips }
}

/// Returns the interval of the median of the values above zero, if there are enough of them. The
/// `endless` ones count as the highest.
fn typical_interval(sorted: &[f64], endless: usize) -> Option<(f64, f64)> {
    let harmed = &sorted[sorted.partition_point(|value| *value <= 0.0)..];
    let ranks = quantile_ranks((harmed.len() + endless).max(1), 0.5);
    let interval = (*harmed.get(ranks.low)?, *harmed.get(ranks.high)?);
    (ranks.confidence >= CONFIDENCE).then_some(interval)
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
fn wiped_note(wiped: &Side, lost: &Side) -> Option<StripNote> {
    let pairs = wiped.trials.iter().zip(&lost.trials);
    let losses =
        Sample::from_iter(pairs.filter(|(it, _)| it.value.low() > 0.0).map(|(_, it)| it.value));
    let some = grouped(losses.len());
    let all = grouped(lost.trials.len());
    let text = tr!("{some} of {all}: all data", "{some} / {all}：全部数据");
    Some(StripNote { value: losses.quantile(0.5)?.low(), text })
}

/// Returns the labels of a strip, beginning with the figure that the sentence has.
fn notes(row: &Row, side: &Side, measure: Measure) -> Vec<StripNote> {
    let scale = row.metric.scale();
    if let Evidence::NotMeasured(spot) = side.evidence() {
        return vec![StripNote { value: 0.0, text: blind_spots::cell(spot) }];
    }
    let mut drawn = side.trials.clone();
    drawn.retain(|amount| !is_endless(row, amount));
    if drawn.is_empty() {
        return Vec::new();
    }
    let positive = drawn.iter().map(|amount| amount.value).filter(|value| value.low() > 0.0);
    let highest = Sample::from_iter(positive.clone()).quantile(1.0);
    let (Some(typical), Some(highest)) = (side.typical(), highest) else {
        return vec![StripNote { value: 0.0, text: tr!("none", "无") }];
    };
    let mut notes = Vec::new();
    if let Measure::ShareFrom(level) = measure {
        let reaching = positive.filter(|value| value.low() >= level).collect();
        notes.extend(level_note(&reaching, side, scale));
    } else if measure == Measure::Mean && drawn.len() == side.trials.len() {
        let text = tr!("mean {}", "平均 {}", scale.cell(side.sample().mean()));
        notes.push(StripNote { value: side.mean(), text });
    }
    // The trials that never recover have a label of their own, and no place on the axis.
    if typical.low() <= highest.low() {
        notes.push(typical_note(typical, side.harmed().len(), side, scale));
    }
    if drawn.len() == side.trials.len() {
        let text = tr!("worst {}", "最差 {}", scale.value(highest));
        notes.push(StripNote { value: highest.low(), text });
    }
    notes
}

/// Labels the lowest of the trials that reach a level, if any does.
fn level_note(reaching: &Sample, side: &Side, scale: Scale) -> Option<StripNote> {
    let value = reaching.quantile(0.0)?.low();
    let some = grouped(reaching.len());
    let all = grouped(side.trials.len());
    let least = scale.exact(value);
    let text = tr!("{some} of {all}: {least} or more", "{some} / {all}：至少 {least}");
    Some(StripNote { value, text })
}

fn typical_note(typical: Value, harmed: usize, side: &Side, scale: Scale) -> StripNote {
    let value = scale.value(typical);
    let some = grouped(harmed);
    let all = grouped(side.trials.len());
    let text = if harmed == side.trials.len() {
        tr!("median {value}", "中位数 {value}")
    } else if harmed == 1 {
        tr!("1 of {all}: {value}", "1 / {all}：{value}")
    } else {
        tr!("{some} of {all}: median {value}", "{some} / {all}：中位数 {value}")
    };
    StripNote { value: typical.low(), text }
}
