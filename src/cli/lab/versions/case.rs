//! The tables and the remarks for one value of `--killed`.

use engine::base::{Lang, listed, tr};
use engine::redis::rules::rule;
use engine::trace::phase::Phase;
use lab::{Cause, Figures, KilledCase, RuleEffect, Scale, VersionRow};
use support::{Column, Order as _, Report, Table, counted, grouped};

/// The number of rules that are listed without `-v`.
const LISTED_RULES: usize = 3;

/// A column of the table of versions.
#[derive(Clone, Copy)]
enum FigureColumn {
    Median,
    P99,
    Max,
    Change,
    NotRecovered,
    LostWrites,
    Elections,
    Messages,
}

impl FigureColumn {
    fn title(self) -> String {
        match self {
            Self::Median => tr!("median outage", "不可用时间中位数"),
            Self::P99 => "p99".into(),
            Self::Max => tr!("max", "最大"),
            Self::Change => tr!("change", "变化"),
            Self::NotRecovered => tr!("not recovered", "未恢复"),
            Self::LostWrites => tr!("lost writes", "丢失的写入"),
            Self::Elections => tr!("elections", "选举次数"),
            Self::Messages => tr!("messages/s", "每秒消息数"),
        }
    }

    fn cell(self, row: &VersionRow) -> String {
        match self {
            Self::Median => Scale::Time.cell(row.outage(0.5)),
            Self::P99 => Scale::Time.cell(row.outage(0.99)),
            Self::Max => Scale::Time.cell(row.outage(1.0)),
            Self::Change if row.is_identical => tr!("identical", "完全相同"),
            Self::Change => row.change.map(format_signed_time).unwrap_or_default(),
            Self::NotRecovered => grouped(row.figures.not_recovered),
            Self::LostWrites => Scale::Number.cell(row.figures.losses.mean()),
            Self::Elections => Scale::Number.cell(row.elections().map(lab::Value::Exact)),
            Self::Messages => Scale::Number.exact(row.figures.messages),
        }
    }
}

pub(super) fn case_name(case: &KilledCase) -> Option<String> {
    Some(match case.killed? {
        1 => tr!("One master dies", "一个主节点宕机"),
        n => tr!("{n} masters die together", "{n} 个主节点同时宕机"),
    })
}

pub(super) fn write_case(case: &KilledCase, report: &mut Report, trials: u64) {
    write_table(case, report);
    report.blank();
    write_reasons(case, report);
    write_causes(case, report);
    let remarks = no_failover_remarks(case, trials);
    if report.is_verbose() || remarks.len() == 1 {
        report.text(remarks.join("\n"));
    } else if !remarks.is_empty() {
        report.text(tr!(
            "With {} versions, some trials recovered without a failover (-v).",
            "在 {} 个版本中，有试验未经故障转移就恢复了（-v）。",
            remarks.len()
        ));
    }
}

/// Explains the largest change between two versions or, with `-v`, each one.
fn write_reasons(case: &KilledCase, report: &mut Report) {
    let pairs = case.rows.iter().zip(case.rows.iter().skip(1));
    let mut pairs: Vec<_> = pairs.filter(|(_, row)| row.effects.is_some()).collect();
    if !report.is_verbose() {
        let size = |row: &VersionRow| row.change.unwrap_or_default().abs();
        pairs.order_by(|(_, a), (_, b)| size(b).total_cmp(&size(a)));
        pairs.truncate(1);
    }
    for (before, row) in pairs {
        write_reason(row, report, before);
    }
}

fn write_table(case: &KilledCase, report: &mut Report) {
    let columns = columns(case, report);
    let titles = columns.iter().map(|column| Column::right(column.title()));
    let mut table = Table::new([Column::left(tr!("version", "版本"))].into_iter().chain(titles));
    for row in &case.rows {
        let cells = columns.iter().map(|column| column.cell(row));
        table.row([row.version.name()].into_iter().chain(cells));
    }
    report.table(table);
}

/// Returns the columns that have something to show.
fn columns(case: &KilledCase, report: &Report) -> Vec<FigureColumn> {
    let mut columns = vec![FigureColumn::Median];
    if case.rows.iter().all(|row| row.figures.outages().supports(0.99)) {
        columns.push(FigureColumn::P99);
    }
    columns.push(FigureColumn::Max);
    if case.rows.len() > 2 && case.rows.iter().any(|row| row.change.is_some() || row.is_identical) {
        columns.push(FigureColumn::Change);
    }
    columns.push(FigureColumn::NotRecovered);
    if case.rows.iter().any(|row| !row.figures.lost.is_empty()) {
        columns.push(FigureColumn::LostWrites);
    }
    if report.is_verbose() {
        columns.extend([FigureColumn::Elections, FigureColumn::Messages]);
    }
    columns
}

fn write_causes(case: &KilledCase, report: &mut Report) {
    // Of two versions, only the second can have changed a rule.
    let names_versions = case.rows.len() > 2;
    let mut table = Table::new([
        Column::left(if names_versions { tr!("version", "版本") } else { String::new() }),
        Column::left(tr!("changed rule", "改变的规则")),
        Column::right(tr!("effect on the outage", "对不可用时间的影响")),
        Column::left(tr!("mostly in", "主要阶段")),
    ]);
    let mut causes = Vec::new();
    for row in &case.rows {
        causes.extend(row.significant_effects().map(|effect| (row, effect)));
    }
    causes.order_by(|(_, a), (_, b)| b.cause.worth.abs().total_cmp(&a.cause.worth.abs()));
    let count = if report.is_verbose() { causes.len() } else { LISTED_RULES };
    for (row, effect) in causes.iter().take(count) {
        let cause = &effect.cause;
        table.row([
            if names_versions { row.version.name() } else { String::new() },
            format!("{}={}", cause.key, cause.to),
            format_signed_time(outage_effect(cause)),
            main_phase(row, effect).map(|phase| phase.name().to_string()).unwrap_or_default(),
        ]);
    }
    report.blank();
    report.table(table);
    if causes.len() > count {
        report.item(tr!("and {} more (-v)", "还有 {} 条（-v）", causes.len() - count));
    }
    // The descriptions of rules exist only in English.
    if report.is_verbose() && Lang::current() == Lang::En {
        for (_, effect) in causes {
            let Cause { key, from, to, .. } = &effect.cause;
            report.blank();
            report.text(format!("{key} changed from `{from}` to `{to}`. {}", rule_doc(key)));
        }
    }
}

/// Returns a sentence for each version in which some trials recovered without a failover.
pub(super) fn no_failover_remarks(case: &KilledCase, trials: u64) -> Vec<String> {
    let mut remarks = Vec::new();
    for VersionRow { version, figures, .. } in &case.rows {
        let quiet = figures.without_failover;
        if quiet > 0 {
            remarks.push(tr!(
                "{version}: {quiet} of {} recovered without a failover.",
                "{version}：{}中有 {quiet} 次未经故障转移就恢复了。",
                counted(trials, "trial", "次试验")
            ));
        }
    }
    remarks
}

pub(super) fn rule_doc(key: &str) -> &'static str {
    rule(key).map_or("", |rule| rule.doc)
}

/// Returns the phase that a rule changes most, in the direction of its whole effect.
fn main_phase(row: &VersionRow, effect: &RuleEffect) -> Option<Phase> {
    let RuleEffect { cause, without, .. } = effect;
    let mut phases = row.figures.changed_phases(without);
    phases.retain(|(_, ms)| have_same_sign(outage_effect(cause), *ms));
    let largest = phases.into_iter().max_by(|(_, a), (_, b)| a.abs().total_cmp(&b.abs()));
    largest.map(|(phase, _)| phase)
}

/// Says which phases differ from `before`, and whether a rule is responsible.
fn write_reason(row: &VersionRow, report: &mut Report, before: &VersionRow) {
    let version = row.version;
    let phases = phase_changes(&row.figures, &before.figures);
    if !phases.is_empty() {
        report.text(tr!(
            "Phases that differ with {version}: {phases}.",
            "{version} 中有变化的阶段：{phases}。"
        ));
    }
    let Some(change) = row.change else { return };
    let mut effects = row.significant_effects().map(|effect| outage_effect(&effect.cause));
    if effects.any(|ms| have_same_sign(ms, change)) {
        return;
    }
    report.text(if change.abs() < row.figures.min_noticeable_change() {
        tr!(
            "The change with {version} is too small to trace to a rule.",
            "{version} 的变化太小，无法归因到某条规则。"
        )
    } else {
        tr!(
            "In these trials, no single rule explains the change with {version}.",
            "在这些试验中，没有哪一条规则能单独解释 {version} 的变化。"
        )
    });
}

/// Returns the ms that a changed rule adds to the outage. Its `worth` is the effect of undoing it.
fn outage_effect(cause: &Cause) -> f64 {
    -cause.worth
}

fn have_same_sign(a: f64, b: f64) -> bool {
    a * b > 0.0
}

fn format_signed_time(ms: f64) -> String {
    format!("{}{}", if ms > 0.0 { "+" } else { "" }, Scale::Time.exact(ms))
}

/// Writes `silence +2.31 s and election delay -750 ms`.
fn phase_changes(figures: &Figures, before: &Figures) -> String {
    let changes = figures.changed_phases(before).into_iter();
    let changes = changes.map(|(phase, ms)| format!("{} {}", phase.name(), format_signed_time(ms)));
    listed(&changes.collect::<Vec<_>>())
}
