//! The table of the changes that were tried on the run.

use crate::hindsight::words::{amount_text, comparison, drawback_sentences};
use crate::hindsight::words::{figures, gain_text, hidden_gap};
use crate::hindsight::{Change, Help, Hindsight};
use engine::base::tr;
use engine::rerun::gain::is_reduced;
use engine::rerun::{Amount, Evidence, HarmKind, Rerun};
use support::{Cell, Column, Report, Table, Tone, counted, shell_quote};

/// Settings share a cell up to this width.
const MAX_CHANGE_WIDTH: usize = 36;
/// A wider setting is wrapped, if the figures need the room.
const UNWRAPPED_WIDTH: usize = 39;

/// Adds at most `max_rows` changes that helped, and a line for all others, which `-v` lists. With
/// no room for a row, sentences describe the first change.
pub(super) fn add(report: &mut Report, hindsight: &Hindsight, max_rows: usize) {
    let Hindsight { helps, others, .. } = hindsight;
    if hindsight.tried() == 0 && !report.is_verbose() {
        return;
    }
    report.blank();
    if report.is_verbose() {
        if !helps.is_empty() || !others.is_empty() {
            add_table(report, hindsight, helps);
        }
        return add_lists_of_changes(report, hindsight);
    }
    let Some(first) = helps.first() else {
        let tried = counted(hindsight.tried(), "change", "项改动");
        return report.text(tr!(
            "Reruns with {tried} confirmed no gain. -v lists them.",
            "重跑时试了 {tried}，没有一项被证实有效。-v 会列出它们。"
        ));
    };
    if max_rows == 0 {
        return add_in_words(report, hindsight, first);
    }
    let (shown, hidden) = helps.split_at(max_rows.min(helps.len()));
    add_table(report, hindsight, shown);
    add_remaining_changes(report, hindsight, hidden);
}

fn add_table(report: &mut Report, hindsight: &Hindsight, helps: &[Help]) {
    let original = &hindsight.original;
    let mut columns = vec![
        Column::narrow(tr!("change (--set)", "改动（--set）"), UNWRAPPED_WIDTH),
        Column::right(tr!("downtime", "累计不可用")),
        Column::right(tr!("lost writes", "丢失写入")),
        Column::right(tr!("longest gap", "最长中断")),
    ];
    if is_measured(original, HarmKind::FailedRequests) {
        columns.push(Column::right(tr!("failed requests", "失败请求")));
    }
    let mut table = Table::new(columns);
    table.row(row(Cell::new(Tone::Dim, tr!("none", "无")), original, original));
    let most_drawbacks = if report.is_verbose() { usize::MAX } else { 1 };
    for help in helps {
        add_change(&mut table, Tone::Accent, &help.change, &help.run, original);
        let has_same_gap = !is_reduced(figures(original)[2], figures(&help.run)[2]);
        if !has_column(help.gain, &[original, &help.run])
            || help.gain == HarmKind::StuckClient && has_same_gap
        {
            table.note(tr!("{}.", "{}。", gain_text(hindsight, help)));
        }
        for sentence in drawback_sentences(hindsight, help).into_iter().take(most_drawbacks) {
            table.note(sentence);
        }
    }
    if report.is_verbose() {
        add_rows_of_others(&mut table, hindsight);
    }
    report.heading(tr!(
        "What would have helped? The same run, with one change at a time:",
        "哪些改动有用？同样的运行，每次只改一项："
    ));
    report.table(table);
}

/// Adds the changes that did not help, but moved a figure.
fn add_rows_of_others(table: &mut Table, hindsight: &Hindsight) {
    let original = &hindsight.original;
    let (harmful, unconfirmed): (Vec<_>, Vec<_>) =
        hindsight.others.iter().partition(|(_, run, rise)| {
            let mut pairs = figures(original).into_iter().zip(figures(run));
            rise.is_some() || pairs.any(|(old, new)| is_reduced(new, old))
        });
    let groups = [
        (tr!("No gain confirmed by other seeds:", "其他种子未证实有效："), unconfirmed),
        (tr!("Something got worse:", "有的方面变差了："), harmful),
    ];
    for (title, group) in groups {
        if !group.is_empty() {
            table.row([Cell::new(Tone::Dim, title)]);
        }
        for (change, run, rise) in group {
            add_change(table, Tone::Plain, change, run, original);
            if let Some(kind) = rise.filter(|&kind| !has_column(kind, &[run])) {
                table.note(tr!("{}.", "{}。", comparison(kind, original, run)));
            }
        }
    }
}

fn add_in_words(report: &mut Report, hindsight: &Hindsight, help: &Help) {
    let change = settings(&help.change).join(" ");
    let gain = gain_text(hindsight, help);
    let drawback = drawback_sentences(hindsight, help).swap_remove(0);
    let mut text = tr!(
        "`{change}` would have helped. {gain}. {drawback}",
        "`{change}` 有用：{gain}。{drawback}"
    );
    if hindsight.helps.len() > 1 {
        let more = hindsight.helps.len() - 1;
        text = tr!("{text} -v has {more} more.", "{text}-v 另有 {more} 项。");
    }
    report.text(text);
}

/// The settings that do not fit into the first cell follow below it.
fn add_change(table: &mut Table, tone: Tone, change: &Change, run: &Rerun, original: &Rerun) {
    let mut settings = settings(change).into_iter().peekable();
    let mut cell;
    if let Some(title) = &change.title {
        cell = title.to_string();
    } else {
        cell = settings.next().unwrap_or_default();
        while let Some(next) = settings.next_if(|next| cell.len() + next.len() < MAX_CHANGE_WIDTH) {
            cell = format!("{cell} {next}");
        }
    }
    table.row(row(Cell::new(tone, cell), run, original));
    let rest = Vec::from_iter(settings).join(" ");
    if change.title.is_some() {
        table.note(tr!("This row sets {rest}.", "这一行设置了 {rest}。"));
    } else if !rest.is_empty() {
        table.note(tr!("This row also sets {rest}.", "这一行还设置了 {rest}。"));
    }
    if let Some(gap) = hidden_gap(original, run) {
        table.note(tr!("{gap}.", "{gap}。"));
    }
}

fn row(change: Cell, run: &Rerun, original: &Rerun) -> Vec<Cell> {
    let [downtime, lost, gap, failed] = figures(run);
    let [old_downtime, _, old_gap, _] = figures(original);
    // Runs give up at different times, so two figures that are still growing would not compare.
    // The gap of a client that has never written has no figure.
    let time = |new: Amount, old: Amount| {
        if new.is_open && (old.is_open || new.value == 0) {
            Cell::from(tr!("ongoing", "未恢复"))
        } else {
            amount_text(HarmKind::Downtime, new).into()
        }
    };
    let mut cells = vec![change, time(downtime, old_downtime)];
    if is_measured(run, HarmKind::LostWrites) {
        cells.push(amount_text(HarmKind::LostWrites, lost).into());
        cells.push(time(gap, old_gap));
    } else {
        cells.extend([Cell::default(), Cell::default()]);
    }
    if is_measured(original, HarmKind::FailedRequests) {
        // A count that is still growing only shows when the run gave up. Its share compares.
        cells.push(if failed.is_open {
            format!("{}%", run.harm.failed_percent()).into()
        } else {
            amount_text(HarmKind::FailedRequests, failed).into()
        });
    }
    cells
}

fn is_measured(run: &Rerun, kind: HarmKind) -> bool {
    !matches!(run.harm.evidence(kind), Evidence::NotMeasured(_))
}

/// Returns whether the figures of these runs show a difference in this harm.
fn has_column(kind: HarmKind, runs: &[&Rerun]) -> bool {
    match kind {
        HarmKind::NoRecovery => runs.iter().any(|run| run.harm.amount(HarmKind::Downtime).is_open),
        HarmKind::LostWrites
        | HarmKind::Downtime
        | HarmKind::StuckClient
        | HarmKind::FailedRequests => true,
        _ => false,
    }
}

/// Lists the changes that have no row.
fn add_lists_of_changes(report: &mut Report, hindsight: &Hindsight) {
    let Hindsight { without_effect, incomparable, untried, .. } = hindsight;
    let lists = [
        (tr!("About the same figures", "数字相差不大"), without_effect),
        (tr!("Not comparable, because the faults differ", "故障不同，无法比较"), incomparable),
        (tr!("Not tried", "没有试"), untried),
    ];
    for (title, changes) in lists.iter().filter(|(_, changes)| !changes.is_empty()) {
        let changes = Vec::from_iter(changes.iter().map(|it| settings(it).join(" "))).join(", ");
        report.item(tr!("{title}: {changes}", "{title}：{changes}"));
    }
}

/// Counts the changes that only `-v` has.
fn add_remaining_changes(report: &mut Report, hindsight: &Hindsight, hidden_helps: &[Help]) {
    let useless = hindsight.others.len() + hindsight.without_effect.len();
    let helps = counted(hidden_helps.len(), "more change", "项改动");
    let others = counted(useless, "other change", "项改动");
    report.item(match (hidden_helps.len(), useless) {
        (0, 0) => return,
        (0, _) => tr!(
            "{others} did nothing, or did harm: -v lists them.",
            "另有 {others}没有用或者有害，见 -v。"
        ),
        (_, 0) => tr!("-v has {helps} that helped.", "-v 另有 {helps}有用。"),
        _ => tr!(
            "-v has {helps} that helped, and {useless} that did nothing or did harm.",
            "-v 另有 {helps}有用，{others}没有用或者有害。"
        ),
    });
}

fn settings(change: &Change) -> Vec<String> {
    change.settings.iter().map(|it| format!("{}={}", it.key, shell_quote(&it.value))).collect()
}
