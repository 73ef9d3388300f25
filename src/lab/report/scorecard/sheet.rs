//! The scorecard as a table.

use super::selection::{is_listed, is_listed_under, is_needed, telling_rows};
use super::{Role, Row, Side, Verdict};
use crate::base::tr;
use crate::lab::metric::Metric;
use crate::lab::report::conclusion::Conclusion;
use crate::lab::report::sheets::{Sheet, usual_phases};
use crate::lab::report::spark::{Glyphs, spark};
use crate::lab::report::{Scale, study::Study};
use crate::lab::{bounds::Value, stats::quantile};
use crate::report::{Tone, grouped, percent};
use crate::trace::phase::Phase;

/// The width of the picture of a distribution.
const SPARK_WIDTH: usize = 16;

#[derive(Default, PartialEq)]
struct FigureCells {
    /// The share of the trials that have the harm.
    share: String,
    typical: String,
    worst: String,
}

impl FigureCells {
    fn only_share(share: String) -> FigureCells {
        FigureCells { share, ..FigureCells::default() }
    }
}

/// A line of the table.
struct Line {
    label: String,
    /// `None` if the table has no column for variants.
    variant: Option<String>,
    figures: FigureCells,
    /// Its verdict, or the picture of its distribution.
    remark: (Tone, String),
}

/// Returns the scorecard with about `most` lines at most. The rows that the conclusion cites are
/// always there. A review has a row for each fault, and without a limit all of its harms.
pub(crate) fn sheet(study: &Study<'_>, conclusion: &Conclusion<'_>, most: Option<usize>) -> Sheet {
    let mut labels = vec![String::new()];
    if study.is_comparison() {
        labels.push(String::new());
    }
    let numbers = vec![tr!("trials", "试验"), tr!("typical", "典型"), tr!("worst", "最差")];
    let mut sheet = Sheet::new(labels, numbers);
    let lines = if !study.faults.is_empty() {
        review_lines(study, conclusion, most.is_none())
    } else if study.is_comparison() {
        let (lines, omitted) = comparison_lines(study, conclusion, most.unwrap_or(usize::MAX));
        sheet.omitted = omitted;
        lines
    } else {
        single_lines(study, conclusion)
    };
    for Line { label, variant, figures, remark } in lines {
        let mut cells = vec![label];
        cells.extend(variant);
        cells.extend([figures.share, figures.typical, figures.worst]);
        sheet.rows.push(cells);
        sheet.remarks.push(remark);
    }
    sheet
}

/// Says how to read the verdicts, if there are any.
pub(crate) fn verdict_legend(study: &Study<'_>, sheet: &Sheet) -> Option<String> {
    if !study.is_comparison() {
        return None;
    }
    let keys = study.variant_keys();
    let mut legend = if keys.len() > 1 {
        let keys = keys.join(" / ");
        tr!(
            "Variants: {keys}. Verdicts compare with the first.",
            "取值：{keys}。结论都是与第一种相比。"
        )
    } else {
        let first = study.name_in_sentence(0);
        tr!("Verdicts compare with {first}.", "结论都是与 {first} 相比。")
    };
    if sheet.remarks.iter().any(|(tone, _)| *tone == Tone::Warning) {
        legend = tr!(
            "{legend} In brackets: the trials that would tell.",
            "{legend}括号内是得出结论所需的试验次数。"
        );
    }
    let mut sides = study.scorecard.rows.iter().flat_map(|row| &row.sides);
    if sides.any(|side| (1..side.trials.len()).contains(&side.never_recovered())) {
        legend = tr!(
            "{legend} Typical: of the trials that recover.",
            "{legend}典型值只统计恢复了的试验。"
        );
    }
    if !study.has_metric(&Metric::Lost) && study.asked_metrics.is_empty() {
        legend = tr!(
            "{legend} Lost writes and failed requests need a [[client]].",
            "{legend}要测量丢失的写入和失败的请求，需要添加 [[client]]。"
        );
    }
    Some(legend)
}

fn verdict_cell(verdict: Verdict) -> (Tone, String) {
    match verdict {
        Verdict::Better => (Tone::Good, tr!("better", "更好")),
        Verdict::Worse => (Tone::Bad, tr!("worse", "更差")),
        Verdict::Lower => (Tone::Plain, tr!("lower", "更低")),
        Verdict::Higher => (Tone::Plain, tr!("higher", "更高")),
        Verdict::Same => (Tone::Dim, tr!("same", "相同")),
        Verdict::CannotTell(None) => (Tone::Dim, tr!("cannot tell", "无法判断")),
        Verdict::CannotTell(Some(trials)) => {
            (Tone::Warning, tr!("cannot tell ({})", "无法判断（{}）", grouped(trials)))
        }
    }
}

/// Names a row.
pub(crate) fn label(study: &Study<'_>, row: &Row) -> String {
    match (&row.metric, row.role) {
        (Metric::NoRecovery, _) => tr!("never recovers", "始终未恢复"),
        (Metric::DataWiped, _) => tr!("data wiped", "数据被清空"),
        (Metric::TwoMasters, Role::Harm | Role::Figure) => tr!("two masters", "双主"),
        (Metric::FailedShare, Role::Harm) => tr!("failed or hung", "失败或挂起"),
        (Metric::TimeToSync, Role::Harm) => tr!("full resync", "全量同步"),
        (metric, _) => study.label(metric),
    }
}

fn figures(row: &Row, side: &Side) -> FigureCells {
    let harmed = side.harmed();
    if side.trials.is_empty() {
        return FigureCells::only_share("-".into());
    }
    let share = percent(harmed.len() as u64, side.trials.len() as u64);
    if row.metric.is_flag() || harmed.len() == 0 {
        return FigureCells::only_share(share);
    }
    let scale = row.metric.scale();
    FigureCells { share, typical: scale.cell(side.typical()), worst: scale.cell(side.worst()) }
}

/// Returns a line for each variant, or one for all if their figures are the same.
fn lines_of(study: &Study<'_>, row: &Row) -> Vec<Line> {
    let first = figures(row, row.baseline());
    let is_same = |side: &Side| {
        figures(row, side) == first && row.verdict(side).is_none_or(|it| it == Verdict::Same)
    };
    if row.sides.iter().all(is_same) {
        return vec![common_line(label(study, row), first)];
    }
    variant_lines(study, row, &[label(study, row)])
}

fn common_line(label: String, figures: FigureCells) -> Line {
    Line {
        label, variant: Some(tr!("all", "全部")), figures, remark: verdict_cell(Verdict::Same)
    }
}

/// Returns a line for each variant. The lines of the heading run down the first column.
fn variant_lines(study: &Study<'_>, row: &Row, heading: &[String]) -> Vec<Line> {
    let line = |side: &Side| Line {
        label: heading.get(side.variant).cloned().unwrap_or_default(),
        variant: Some(study.variant_label(side.point)),
        figures: figures(row, side),
        remark: row.verdict(side).map(verdict_cell).unwrap_or_default(),
    };
    row.sides.iter().map(line).collect()
}

/// Returns the lines that fit, and the number of those that do not.
fn comparison_lines(
    study: &Study<'_>,
    conclusion: &Conclusion<'_>,
    most: usize,
) -> (Vec<Line>, usize) {
    let rows = study.scorecard.rows.iter().filter(|row| is_listed(study, conclusion, row));
    let blocks = Vec::from_iter(rows.map(|row| (row, lines_of(study, row))));
    let needed =
        blocks.iter().filter(|(row, _)| is_needed(conclusion, row)).map(|(_, lines)| lines.len());
    let mut room = most.saturating_sub(needed.sum());
    let mut lines = Vec::new();
    let mut omitted = 0;
    for (row, mut block) in blocks {
        if is_needed(conclusion, row) {
            omitted += block.len().saturating_sub(most);
            block.truncate(most);
        } else if block.len() <= room {
            room -= block.len();
        } else {
            omitted += block.len();
            continue;
        }
        lines.extend(block);
    }
    (lines, omitted)
}

fn review_lines(study: &Study<'_>, conclusion: &Conclusion<'_>, is_whole: bool) -> Vec<Line> {
    let mut lines = Vec::new();
    for fault in &study.faults {
        let mut rows = Vec::from_iter(&study.scorecard.rows);
        rows.retain(|row| is_listed_under(fault, conclusion, row));
        if rows.is_empty() {
            let no_harm = FigureCells::only_share(percent(0, 1));
            lines.push(common_line(fault.text.to_string(), no_harm));
            continue;
        }
        if !is_whole {
            rows = telling_rows(&rows, conclusion);
        }
        for row in rows {
            let heading = [fault.text.to_string(), format!("  {}", label(study, row))];
            lines.extend(variant_lines(study, row, &heading));
        }
    }
    lines
}

/// Lists the harms of an experiment without sweeps, with the parts that they consist of.
fn single_lines(study: &Study<'_>, conclusion: &Conclusion<'_>) -> Vec<Line> {
    let mut lines = Vec::new();
    for row in study.scorecard.rows.iter().filter(|row| is_listed(study, conclusion, row)) {
        let side = row.baseline();
        lines.push(Line {
            label: label(study, row),
            variant: None,
            figures: figures(row, side),
            remark: (Tone::Plain, picture(row, side)),
        });
        if row.role == Role::Harm && row.has_occurred() {
            for (name, metric) in parts(study, &row.metric) {
                let sample = study.sample(0, &metric);
                lines.push(part_line(&name, sample.exact(), metric.scale()));
            }
        }
    }
    lines
}

fn picture(row: &Row, side: &Side) -> String {
    match side.harmed().exact() {
        values @ [low, .., high] if low < high && !row.metric.is_flag() => {
            spark(values, *low, *high, SPARK_WIDTH, Glyphs::Unicode)
        }
        _ => String::new(),
    }
}

/// Returns the name and the metric of each part of a harm.
fn parts(study: &Study<'_>, harm: &Metric) -> Vec<(String, Metric)> {
    let mut parts = Vec::new();
    if *harm == Metric::Lost && study.clients().len() > 1 {
        parts.extend(study.clients().into_iter().map(|it| (it.clone(), Metric::LostOf(it))));
        parts.retain(|(_, it)| study.count(0, it) > 0 && study.sample(0, it).is_exact());
    }
    if matches!(harm, Metric::Downtime | Metric::FirstFailover) {
        let name = |phase: Phase| phase.name().to_string();
        parts.extend(usual_phases(study, 0).into_iter().map(|(phase, it)| (name(phase), it)));
        if study.trials(0).iter().any(|row| Metric::Outages.get(&row.metrics) > Some(1.0)) {
            parts.push((tr!("longest outage", "最长的一次"), Metric::Outage));
            parts.push((study.label(&Metric::Outages), Metric::Outages));
        }
    }
    parts
}

fn part_line(name: &str, values: &[f64], scale: Scale) -> Line {
    let [typical, worst] = [0.5, 1.0].map(|q| scale.cell(quantile(values, q).map(Value::Exact)));
    let figures = FigureCells { share: String::new(), typical, worst };
    Line {
        label: format!("  {name}"),
        variant: None,
        figures,
        remark: (Tone::Plain, String::new()),
    }
}
