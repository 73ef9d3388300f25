//! The table of the changes that were tried on the run.

use crate::analysis::hindsight::words::{amount_text, comparison, drawback_sentences};
use crate::analysis::hindsight::words::{endless, gain_text, gap_text, has_figure};
use crate::analysis::hindsight::{Change, Hindsight};
use crate::support::files::shell_quote;
use crate::support::report::{Cell, Column, Report, Table, Tone, counted};
use engine::base::tr;
use engine::rerun::{Evidence, HarmKind, Rerun};

const MAX_CHANGE_WIDTH: usize = 40;

/// Adds at most `max_rows` changes that made a difference, and one line for all others.
pub(super) fn add(report: &mut Report, hindsight: &Hindsight, outages: usize, max_rows: usize) {
    let Hindsight { original, helps, harmful, .. } = hindsight;
    if hindsight.tried() == 0 && !report.is_verbose() {
        return;
    }
    let mut table = Table::new([
        Column::fixed(tr!("change (--set)", "改动（--set）")),
        Column::right(if outages > 1 {
            tr!("downtime", "累计不可用")
        } else {
            tr!("outage", "不可用")
        }),
        Column::right(tr!("lost writes", "丢失写入")),
        Column::right(tr!("longest gap", "最长中断")),
    ]);
    table.row(row(Cell::new(Tone::Dim, tr!("none", "无")), original));
    for help in helps.iter().take(max_rows) {
        add_change(&mut table, Tone::Accent, &help.change, &help.run);
        if !has_column(help.gain, &[original, &help.run]) {
            table.note(tr!("{}.", "{}。", gain_text(hindsight, help)));
        }
        let most = if report.is_verbose() { usize::MAX } else { 1 };
        for sentence in drawback_sentences(hindsight, help).into_iter().take(most) {
            table.note(sentence);
        }
    }
    if !harmful.is_empty() && max_rows > helps.len() {
        table.row([Cell::new(Tone::Dim, tr!("Worse with this seed:", "用这个种子反而更糟："))]);
    }
    for (change, run, kind) in harmful.iter().take(max_rows.saturating_sub(helps.len())) {
        add_change(&mut table, Tone::Plain, change, run);
        if !has_column(*kind, &[run]) {
            table.note(tr!("{}.", "{}。", comparison(*kind, original, run)));
        }
    }
    let rows = helps.len() + harmful.len();
    let hidden = rows.saturating_sub(max_rows);
    report.blank();
    if hidden == rows && !helps.is_empty() {
        let helps = counted(helps.len(), "change", "项改动");
        return report.text(tr!("{helps} would have helped: see -v.", "有 {helps}有用，见 -v。"));
    }
    if hidden < rows {
        report.heading(tr!(
            "What would have helped? The same run, with one change at a time:",
            "哪些改动有用？同样的运行，每次只改一项："
        ));
        report.table(table);
    }
    add_other_changes(report, hindsight, hidden);
}

/// The settings that do not fit into the first cell follow below it.
fn add_change(table: &mut Table, tone: Tone, change: &Change, run: &Rerun) {
    let mut settings = settings(change).into_iter().peekable();
    let mut cell = settings.next().unwrap_or_default();
    while let Some(next) = settings.next_if(|next| cell.len() + next.len() < MAX_CHANGE_WIDTH) {
        cell = format!("{cell} {next}");
    }
    table.row(row(Cell::new(tone, cell), run));
    let rest = Vec::from_iter(settings).join(" ");
    if !rest.is_empty() {
        table.note(tr!("This row also sets {rest}.", "这一行还设置了 {rest}。"));
    }
}

fn row(change: Cell, run: &Rerun) -> [Cell; 4] {
    let harm = &run.harm;
    let downtime = harm.amount(HarmKind::Downtime);
    let outage =
        if downtime.is_open { endless() } else { amount_text(HarmKind::Downtime, downtime) };
    if matches!(harm.evidence(HarmKind::LostWrites), Evidence::NotMeasured(_)) {
        return [change, outage.into(), Cell::default(), Cell::default()];
    }
    let lost = amount_text(HarmKind::LostWrites, harm.amount(HarmKind::LostWrites));
    let gap = if downtime.is_open { endless() } else { gap_text(run) };
    [change, outage.into(), lost.into(), gap.into()]
}

/// Returns whether the figures of these runs show a difference in this harm.
fn has_column(kind: HarmKind, runs: &[&Rerun]) -> bool {
    match kind {
        HarmKind::NoRecovery => runs.iter().any(|run| run.harm.amount(HarmKind::Downtime).is_open),
        _ => has_figure(kind),
    }
}

fn add_other_changes(report: &mut Report, hindsight: &Hindsight, hidden_rows: usize) {
    let Hindsight { without_effect, incomparable, untried, .. } = hindsight;
    if report.is_verbose() {
        let lists = [
            (tr!("No clear effect", "没有明显效果"), without_effect),
            (tr!("Not comparable, because the faults differ", "故障不同，无法比较"), incomparable),
            (tr!("Not tried", "没有试"), untried),
        ];
        for (title, changes) in lists.iter().filter(|(_, changes)| !changes.is_empty()) {
            let changes =
                Vec::from_iter(changes.iter().map(|it| settings(it).join(" "))).join(", ");
            report.item(tr!("{title}: {changes}", "{title}：{changes}"));
        }
        return;
    }
    let changes = counted(without_effect.len(), "other change", "项改动");
    if hindsight.helps.is_empty() && hidden_rows == hindsight.harmful.len() {
        let tried = counted(hindsight.tried(), "change", "项改动");
        report.text(tr!(
            "Of {tried} tried on this run, none clearly helped. -v lists them.",
            "对这次运行试了 {tried}，没有一项明显有用。-v 会列出它们。"
        ));
    } else if hidden_rows > 0 {
        let rows = counted(hidden_rows, "more row", "行");
        report.item(tr!(
            "-v has {rows}, and {changes} with no clear effect.",
            "-v 另有 {rows}，以及 {changes}没有明显效果。"
        ));
    } else if !without_effect.is_empty() {
        report.item(tr!(
            "{changes} had no clear effect: -v lists them.",
            "另有 {changes}没有明显效果，见 -v。"
        ));
    }
}

fn settings(change: &Change) -> Vec<String> {
    change.settings.iter().map(|it| format!("{}={}", it.key, shell_quote(&it.value))).collect()
}
