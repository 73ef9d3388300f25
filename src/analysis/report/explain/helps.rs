//! The table of the changes that were tried on the run.

use crate::analysis::hindsight::words::{amount_text, comparison, drawback_sentences};
use crate::analysis::hindsight::words::{figures, gain_text, hidden_gap};
use crate::analysis::hindsight::{Change, Hindsight};
use crate::support::files::shell_quote;
use crate::support::report::{Cell, Column, Report, Table, Tone, counted};
use engine::base::tr;
use engine::rerun::gain::is_reduced;
use engine::rerun::{Amount, Evidence, HarmKind, Rerun};

const MAX_CHANGE_WIDTH: usize = 40;

/// Adds at most `max_rows` changes that made a difference, and one line for all others.
pub(super) fn add(report: &mut Report, hindsight: &Hindsight, max_rows: usize) {
    let Hindsight { original, helps, others, .. } = hindsight;
    if hindsight.tried() == 0 && !report.is_verbose() {
        return;
    }
    let mut table = Table::new([
        Column::fixed(tr!("change (--set)", "改动（--set）")),
        Column::right(tr!("downtime", "累计不可用")),
        Column::right(tr!("lost writes", "丢失写入")),
        Column::right(tr!("longest gap", "最长中断")),
    ]);
    table.row(row(Cell::new(Tone::Dim, tr!("none", "无")), original, original));
    for help in helps.iter().take(max_rows) {
        add_change(&mut table, Tone::Accent, &help.change, &help.run, original);
        let has_same_gap = !is_reduced(figures(original)[2], figures(&help.run)[2]);
        if !has_column(help.gain, &[original, &help.run])
            || help.gain == HarmKind::StuckClient && has_same_gap
        {
            table.note(tr!("{}.", "{}。", gain_text(hindsight, help)));
        }
        let most = if report.is_verbose() { usize::MAX } else { 1 };
        for sentence in drawback_sentences(hindsight, help).into_iter().take(most) {
            table.note(sentence);
        }
    }
    if !others.is_empty() && max_rows > helps.len() {
        let caveat = tr!("No gain confirmed by other seeds:", "其他种子未证实有效：");
        table.row([Cell::new(Tone::Dim, caveat)]);
    }
    for (change, run, rise) in others.iter().take(max_rows.saturating_sub(helps.len())) {
        add_change(&mut table, Tone::Plain, change, run, original);
        if let Some(kind) = rise.filter(|&kind| !has_column(kind, &[run])) {
            table.note(tr!("{}.", "{}。", comparison(kind, original, run)));
        }
    }
    let rows = helps.len() + others.len();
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
fn add_change(table: &mut Table, tone: Tone, change: &Change, run: &Rerun, original: &Rerun) {
    let mut settings = settings(change).into_iter().peekable();
    let mut cell = settings.next().unwrap_or_default();
    while let Some(next) = settings.next_if(|next| cell.len() + next.len() < MAX_CHANGE_WIDTH) {
        cell = format!("{cell} {next}");
    }
    table.row(row(Cell::new(tone, cell), run, original));
    let rest = Vec::from_iter(settings).join(" ");
    if !rest.is_empty() {
        table.note(tr!("This row also sets {rest}.", "这一行还设置了 {rest}。"));
    }
    if let Some(gap) = hidden_gap(original, run) {
        table.note(tr!("{gap}.", "{gap}。"));
    }
}

fn row(change: Cell, run: &Rerun, original: &Rerun) -> [Cell; 4] {
    let [downtime, lost, gap] = figures(run);
    let [old_downtime, _, old_gap] = figures(original);
    // Runs give up at different times, so two figures that are still growing would not compare.
    let time = |new: Amount, old: Amount| {
        if new.is_open && old.is_open {
            Cell::from(tr!("ongoing", "未恢复"))
        } else {
            amount_text(HarmKind::Downtime, new).into()
        }
    };
    let downtime = time(downtime, old_downtime);
    if matches!(run.harm.evidence(HarmKind::LostWrites), Evidence::NotMeasured(_)) {
        return [change, downtime, Cell::default(), Cell::default()];
    }
    [change, downtime, amount_text(HarmKind::LostWrites, lost).into(), time(gap, old_gap)]
}

/// Returns whether the figures of these runs show a difference in this harm.
fn has_column(kind: HarmKind, runs: &[&Rerun]) -> bool {
    match kind {
        HarmKind::NoRecovery => runs.iter().any(|run| run.harm.amount(HarmKind::Downtime).is_open),
        _ => matches!(kind, HarmKind::LostWrites | HarmKind::Downtime | HarmKind::StuckClient),
    }
}

fn add_other_changes(report: &mut Report, hindsight: &Hindsight, hidden_rows: usize) {
    let Hindsight { without_effect, incomparable, untried, .. } = hindsight;
    if report.is_verbose() {
        let lists = [
            (tr!("About the same figures", "数字相差不大"), without_effect),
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
    let same = counted(without_effect.len(), "change", "项改动");
    let rows = counted(hidden_rows, "more row", "行");
    if hindsight.helps.is_empty() && hidden_rows == hindsight.others.len() {
        let tried = counted(hindsight.tried(), "change", "项改动");
        report.text(tr!(
            "Reruns with {tried} confirmed no gain. -v lists them.",
            "重跑时试了 {tried}，没有一项被证实有效。-v 会列出它们。"
        ));
    } else if hidden_rows > 0 {
        report.item(tr!(
            "-v has {rows}, and {same} that left these figures about the same.",
            "-v 另有 {rows}，以及数字相差不大的 {same}。"
        ));
    } else if !without_effect.is_empty() {
        report.item(tr!(
            "{same} left these figures about the same: -v lists them.",
            "另有 {same}的数字相差不大，见 -v。"
        ));
    }
}

fn settings(change: &Change) -> Vec<String> {
    change.settings.iter().map(|it| format!("{}={}", it.key, shell_quote(&it.value))).collect()
}
