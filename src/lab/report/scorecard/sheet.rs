//! The scorecard as a table.

use super::{Role, Row, Side, Strength, Verdict, rank, review};
use crate::bounds::Sample;
use crate::metric::Metric;
use crate::report::conclusion::Conclusion;
use crate::report::sheets::{Sheet, usual_phases};
use crate::report::spark::spark;
use crate::report::{Scale, blind_spots, study::Study, verdict::trials};
use engine::base::tr;
use engine::rerun::Evidence;
use engine::trace::phase::Phase;
use support::{Tone, grouped};

/// The width of the picture of a distribution.
const SPARK_WIDTH: usize = 16;

#[derive(Default, PartialEq)]
struct FigureCells {
    /// How many of the trials have the harm: `3/20`.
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
/// always there.
pub(crate) fn sheet(study: &Study<'_>, conclusion: &Conclusion<'_>, most: Option<usize>) -> Sheet {
    if !study.faults.is_empty() {
        return review::sheet(study, conclusion, most.is_none());
    }
    let mut labels = vec![String::new()];
    if study.is_comparison() {
        labels.push(String::new());
    }
    let numbers = vec![tr!("seen in", "出现次数"), tr!("median", "中位数"), tr!("worst", "最差")];
    let mut sheet = Sheet::new(labels, numbers);
    let lines = if study.is_comparison() {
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
    if !study.is_comparison() || sheet.rows.is_empty() {
        return None;
    }
    if !study.faults.is_empty() {
        return Some(tr!("Figures are medians, or counts of trials.", "数字是中位数或试验次数。"));
    }
    if study.unknown_rules.is_some() {
        return None;
    }
    let keys = study.variant_keys();
    Some(if keys.len() > 1 {
        tr!("Variants: {}. Baseline: the first.", "取值：{}。比较基准：第一种。", keys.join(" / "))
    } else {
        tr!("Baseline: {}.", "比较基准：{}。", study.name_in_sentence(0))
    })
}

/// Says how a side compares with the first one, unless chance explains the difference well.
pub(super) fn verdict_cell(study: &Study<'_>, row: &Row, side: &Side) -> (Tone, String) {
    if study.unknown_rules.is_some() {
        return Default::default();
    }
    let is_suspected = || row.difference(row.baseline(), side).is_some_and(|it| it.is_notable());
    match row.verdict(side) {
        Some(Verdict::Better) => (Tone::Good, tr!("better", "更好")),
        Some(Verdict::Worse) => (Tone::Bad, tr!("worse", "更差")),
        Some(Verdict::Lower) => (Tone::Plain, tr!("lower", "更低")),
        Some(Verdict::Higher) => (Tone::Plain, tr!("higher", "更高")),
        Some(Verdict::CannotTell(Some(count))) if row.is_judged() && is_suspected() => {
            (Tone::Warning, tr!("unsure: try {}", "不确定：请试 {}", trials(count)))
        }
        _ => Default::default(),
    }
}

/// Names a row.
pub(crate) fn label(study: &Study<'_>, row: &Row) -> String {
    match (&row.metric, row.role) {
        (Metric::NoRecovery, _) => tr!("never recovers", "始终未恢复"),
        (Metric::Stranded(client), _) => {
            tr!("{client} stays stuck", "{client} 一直卡住")
        }
        // A review has little room beside the names of the faults.
        (Metric::Unprotected | Metric::AnyUnprotected, _) if row.fault.is_some() => {
            tr!("cannot fail over", "无法故障转移")
        }
        (Metric::AnyUnprotected, _) => tr!("a master cannot fail over", "有主节点无法故障转移"),
        (Metric::NoNewClients, _) => tr!("new clients fail", "新客户端连不上"),
        (Metric::DataWiped, _) => tr!("data wiped", "数据被清空"),
        (Metric::TwoMasters, Role::Harm | Role::Figure) => tr!("two masters", "双主"),
        (Metric::NeedlessFailover, _) => tr!("needless failover", "不必要的故障转移"),
        (Metric::Downtime, _) if study.is_downtime_one_outage(row) => Metric::Outage.label(),
        (Metric::TimeToSync, Role::Harm) => tr!("out of sync", "从节点未同步"),
        (metric, _) => study.label(metric),
    }
}

fn figures(row: &Row, side: &Side) -> FigureCells {
    if let Evidence::NotMeasured(spot) = side.evidence() {
        return FigureCells::only_share(blind_spots::cell(spot));
    }
    let harmed = side.harmed().len();
    let share = format!("{}/{}", grouped(harmed), grouped(side.trials.len()));
    if harmed == 0 || row.metric.is_flag() {
        return FigureCells::only_share(share);
    }
    let scale = row.metric.scale();
    FigureCells { share, typical: scale.cell(side.typical()), worst: scale.cell(side.worst()) }
}

/// Returns a line for each variant, or one for all if their figures are the same.
fn lines_of(study: &Study<'_>, row: &Row) -> Vec<Line> {
    let first = figures(row, row.baseline());
    let is_same =
        |side: &Side| figures(row, side) == first && row.difference(row.baseline(), side).is_none();
    if row.sides.iter().all(is_same) {
        let variant = Some(tr!("all", "全部"));
        return vec![Line {
            label: label(study, row),
            variant,
            figures: first,
            remark: Default::default(),
        }];
    }
    let line = |side: &Side| Line {
        label: if side.variant == 0 { label(study, row) } else { String::new() },
        variant: Some(study.variant_label(side.point)),
        figures: figures(row, side),
        remark: verdict_cell(study, row, side),
    };
    row.sides.iter().map(line).collect()
}

/// Returns whether a row is listed however little room there is.
fn is_needed(conclusion: &Conclusion<'_>, row: &Row) -> bool {
    row.role == Role::Asked || conclusion.cites(row) && row.has_occurred()
}

fn is_listed(study: &Study<'_>, conclusion: &Conclusion<'_>, row: &Row) -> bool {
    if is_needed(conclusion, row) {
        return true;
    }
    if !study.asked_metrics.is_empty() || row.is_hidden() {
        return false;
    }
    match (&row.metric, row.role) {
        (Metric::FullSyncs, _) if !study.scorecard.rows_of(&Metric::TimeToSync).is_empty() => false,
        (_, Role::Cost | Role::Figure) if study.is_comparison() => {
            rank(&[row]).is_some_and(|it| it.lead.strength == Strength::Shown)
        }
        (Metric::LatencyMedian, _) => !study.has_occurred(&study.downtime),
        // A single one only retells the scenario.
        (Metric::Failovers | Metric::FullSyncs, _) => row.baseline().mean() != 1.0,
        _ => row.has_occurred(),
    }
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
                lines.push(part_line(&name, &study.sample(0, &metric), metric.scale()));
            }
        }
    }
    lines
}

fn picture(row: &Row, side: &Side) -> String {
    match side.harmed().exact() {
        values @ [low, .., high] if low < high && !row.metric.is_flag() => {
            spark(values, *low, *high, SPARK_WIDTH)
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

fn part_line(name: &str, sample: &Sample, scale: Scale) -> Line {
    let [typical, worst] = [0.5, 1.0].map(|q| scale.cell(sample.quantile(q)));
    let figures = FigureCells { share: String::new(), typical, worst };
    Line {
        label: format!("  {name}"),
        variant: None,
        figures,
        remark: (Tone::Plain, String::new()),
    }
}
