//! The part of `ingest`'s report that quotes other lines which report trouble.

use std::cmp::Reverse;

use super::layout::Room;
use super::verdict::{format_quote, max_shown};
use engine::base::{Dur, listed, tr};
use operate::{Analysis, LogWarning};
use support::{Order as _, Report, counted};

/// Without `-v`, the maximum number of kinds of warnings.
const MAX_WARNINGS: usize = 4;

/// Says what the first known line of trouble means.
pub(super) fn first_meaning(analysis: &Analysis) -> Option<String> {
    analysis
        .warnings
        .iter()
        .filter(|it| it.needs_attention())
        .find_map(|it| it.meaning(&analysis.all.names))
}

/// Says for how long each process was down whose log shows both its shutdown and its next start.
pub(super) fn add_restarts(report: &mut Report, analysis: &Analysis, room: Room) {
    let downtimes = analysis.restarts.iter();
    let mut restarts =
        Vec::from_iter(downtimes.map(|it| (Dur(it.started.saturating_sub(it.stopped)), it.host)));
    restarts.order_by_key(|&(time, _)| Reverse(time));
    for (time, host) in restarts.into_iter().take(max_shown(report, room, MAX_WARNINGS)) {
        let name = analysis.all.names.host_name(host);
        report.item(tr!("{name} was down for {}.", "{name} 停止了 {}。", time.readable()));
    }
}

/// Adds one line of each kind that reports trouble. Symptoms and routine lines need `-v`.
pub(super) fn add_warnings(report: &mut Report, analysis: &Analysis, room: Room) {
    let mut warnings: Vec<&LogWarning> = analysis.warnings.iter().collect();
    if !report.is_verbose() {
        let quoted = analysis.verdict.problems.first().map(|worst| &worst.evidence);
        warnings.retain(|warning| warning.needs_attention());
        warnings.retain(|warning| Some(&warning.first) != quoted);
    }
    if warnings.is_empty() {
        return;
    }
    let is_eventful = !analysis.verdict.problems.is_empty() || !analysis.incidents.is_empty();
    let mut shown_meanings = Vec::new();
    if is_eventful {
        report.text(tr!("Other lines that report trouble:", "其他报告异常的日志："));
    } else {
        report.text(tr!("The lines that report trouble:", "报告异常的日志："));
        // The headline has already said what the first one means.
        shown_meanings.extend(first_meaning(analysis));
    }
    let shown = max_shown(report, room, MAX_WARNINGS);
    for warning in warnings.iter().take(shown) {
        report.item(format_warning(warning, analysis));
        if let Some(meaning) = warning.meaning(&analysis.all.names)
            && !shown_meanings.contains(&meaning)
        {
            report.item(&meaning);
            shown_meanings.push(meaning);
        }
    }
    if let Some(rest) = warnings.get(shown..).filter(|rest| !rest.is_empty()) {
        let lines = counted(rest.iter().map(|w| w.count).sum::<u64>(), "line", "行");
        let kinds = counted(rest.len(), "other kind", "类");
        report.aside(tr!("{lines} of {kinds}: -v", "另有 {kinds}，共 {lines}：-v"));
    }
    report.blank();
}

/// Quotes the first line of a kind, and says how many there are.
fn format_warning(warning: &LogWarning, analysis: &Analysis) -> String {
    let line = format_quote(&warning.first, analysis);
    match (warning.count, warning.hosts.len()) {
        (1, _) => line,
        (count, 1) => tr!("{line} ({count} such lines)", "{line}（同类共 {count} 行）"),
        (count, 2..=3) => {
            let logs = listed(&log_names(warning, analysis));
            tr!("{line} ({count} such lines in {logs})", "{line}（{logs} 中同类共 {count} 行）")
        }
        (count, logs) => {
            tr!(
                "{line} ({count} such lines in {logs} logs)",
                "{line}（{logs} 份日志中同类共 {count} 行）"
            )
        }
    }
}

pub(super) fn log_names<'a>(warning: &LogWarning, analysis: &'a Analysis) -> Vec<&'a str> {
    warning.hosts.iter().map(|&host| analysis.all.names.host_name(host)).collect()
}
