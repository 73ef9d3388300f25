//! The parts of `ingest`'s report that say how the logs end, and what else went wrong in them.

use serde_json::{Value, json};

use super::report::{Room, format_timestamp};
use crate::base::{listed, tr};
use crate::production::ingest::verdict::{Harm, Problem, Quote, Verdict};
use crate::production::ingest::{Analysis, outage::time_of_day, warnings::Warning};
use crate::report::{Report, Tone, counted};
use crate::trace::read::is_id;

/// Without `-v`, the maximum number of problems, and of kinds of warnings.
const MAX_PROBLEMS: usize = 2;
const MAX_WARNINGS: usize = 4;
const DAY_US: u64 = 86_400_000_000;

/// Adds the first sentences if something is still wrong, and returns whether that is so.
pub(super) fn add_headline(report: &mut Report, verdict: &Verdict) -> bool {
    let Some(worst) = verdict.problems.first() else { return false };
    let tone = if verdict.writable() == Some(false) { Tone::Bad } else { Tone::Warning };
    report.answer(tone, tr!("{} {}", "{}{}", writes_sentence(verdict), worst.text));
    true
}

/// Returns how many entries of a list to show, if there is normally room for `most`.
fn max_shown(report: &Report, room: Room, most: usize) -> usize {
    match room {
        _ if report.is_verbose() => usize::MAX,
        Room::Enough => most,
        Room::Tight => most / 2,
    }
}

fn writes_sentence(verdict: &Verdict) -> String {
    match (verdict.writable(), verdict.problems.first().map(|worst| worst.harm)) {
        (Some(true), _) => {
            tr!("Clients can write when the logs end.", "日志结束时，客户端可以写入。")
        }
        (Some(false), Some(Harm::TwoMasters)) => {
            tr!("There is more than one master when the logs end.", "日志结束时，主节点不止一个。")
        }
        (Some(false), _) => tr!("Writes fail when the logs end.", "日志结束时，写入会失败。"),
        (None, _) => tr!(
            "The logs do not show whether clients can write to exactly one master in the end.",
            "日志中看不出最终客户端能否写入唯一的主节点。"
        ),
    }
}

fn replicas_sentence(verdict: &Verdict) -> String {
    match verdict.replicas_follow() {
        Some(true) => tr!("The replicas follow.", "从节点都跟随各自的主节点。"),
        Some(false) => tr!("Not all replicas follow.", "并非所有从节点都在跟随主节点。"),
        None => tr!(
            "The logs do not show whether the replicas follow.",
            "日志中看不出从节点是否在跟随。"
        ),
    }
}

fn agreement_sentence(verdict: &Verdict) -> String {
    match verdict.all_agree() {
        Some(true) => tr!("All agree.", "各方看法一致。"),
        Some(false) => tr!("Not all agree.", "各方看法不一致。"),
        None => tr!("The logs do not show whether all agree.", "日志中看不出各方看法是否一致。"),
    }
}

/// Adds the three answers, the problems with their evidence, and the command that settles them.
pub(super) fn add_ending(report: &mut Report, analysis: &Analysis, room: Room) {
    let verdict = &analysis.verdict;
    let answers = match (verdict.writable(), verdict.replicas_follow(), verdict.all_agree()) {
        (None, None, None) => writes_sentence(verdict),
        (_, None, None) => tr!(
            "{} The logs do not show whether the replicas follow, or whether all agree.",
            "{}日志中看不出从节点是否在跟随，也看不出各方看法是否一致。",
            writes_sentence(verdict)
        ),
        _ => tr!(
            "{} {} {}",
            "{}{}{}",
            writes_sentence(verdict),
            replicas_sentence(verdict),
            agreement_sentence(verdict)
        ),
    };
    report.text(answers);
    if let Some(gate) = verdict.gate() {
        report.text(tr!("What holds it up: {}.", "未能恢复的原因：{}。", gate.failure()));
    }
    let shown = max_shown(report, room, MAX_PROBLEMS);
    for problem in verdict.problems.iter().take(shown) {
        report.item(problem_text(problem));
        report.item(format_quote(&problem.evidence, analysis));
    }
    if verdict.problems.len() > shown {
        let more = counted(verdict.problems.len() - shown, "more problem", "个问题");
        report.aside(tr!("{more}: -v", "另有 {more}：-v"));
    }
    if let Some(command) = verdict.command() {
        report.text(tr!(
            "To find out more and get a rehearsed plan, run this read-only command:",
            "要进一步查明情况并得到经过演练的方案，请运行这条只读命令："
        ));
        report.command(command);
    }
    if let Some(warning) = verdict.warning() {
        report.warning(warning);
    }
}

fn problem_text(problem: &Problem) -> String {
    let mut text = problem.text.clone();
    for detail in &problem.details {
        text = tr!("{text} {detail}", "{text}{detail}");
    }
    text
}

/// Formats a line with its log and its time. Ids are shortened.
fn format_quote(line: &Quote, analysis: &Analysis) -> String {
    let short = |word: &str| if is_id(word) { format!("{}~", &word[..8]) } else { word.into() };
    let words: Vec<String> = line.text.split(' ').map(short).collect();
    let log = analysis.all.names.host_name(line.host);
    let is_one_day = analysis.span.is_some_and(|(first, last)| first / DAY_US == last / DAY_US);
    let time = if is_one_day { time_of_day(line.clock) } else { format_timestamp(line.clock) };
    format!("> {log} {time} {}", words.join(" "))
}

/// Adds one line of each kind that reports trouble and that nothing else explains.
pub(super) fn add_warnings(report: &mut Report, analysis: &Analysis, room: Room) {
    let mut warnings: Vec<&Warning> = analysis.warnings.iter().collect();
    warnings.retain(|warning| report.is_verbose() || !warning.is_routine);
    if warnings.is_empty() {
        return;
    }
    report.text(tr!("Other lines that report trouble:", "其他报告异常的日志："));
    let shown = max_shown(report, room, MAX_WARNINGS);
    for warning in warnings.iter().take(shown) {
        let line = format_quote(&warning.first, analysis);
        report.item(match (warning.count, warning.hosts.len()) {
            (1, _) => line,
            (count, 1) => tr!("{line} ({count} times)", "{line}（{count} 次）"),
            (count, 2..=3) => {
                let logs = listed(&log_names(warning, analysis));
                tr!("{line} ({count} times in {logs})", "{line}（{logs} 共 {count} 次）")
            }
            (count, logs) => {
                tr!("{line} ({count} times in {logs} logs)", "{line}（{logs} 份日志共 {count} 次）")
            }
        });
    }
    if let Some(rest) = warnings.get(shown..).filter(|rest| !rest.is_empty()) {
        let lines = counted(rest.iter().map(|w| w.count).sum::<u64>(), "line", "行");
        let kinds = counted(rest.len(), "other kind", "类");
        report.aside(tr!("{lines} of {kinds}: -v", "另有 {kinds}，共 {lines}：-v"));
    }
    report.blank();
}

fn log_names<'a>(warning: &Warning, analysis: &'a Analysis) -> Vec<&'a str> {
    warning.hosts.iter().map(|&host| analysis.all.names.host_name(host)).collect()
}

fn quote_json(line: &Quote, analysis: &Analysis) -> Value {
    let log = analysis.all.names.host_name(line.host);
    json!({"log": log, "time": format_timestamp(line.clock), "text": line.text})
}

pub(super) fn to_json(analysis: &Analysis) -> Value {
    let verdict = &analysis.verdict;
    let problem = |problem: &Problem| {
        json!({
            "text": problem_text(problem),
            "gate": problem.gate.map(|gate| gate.name()),
            "line": quote_json(&problem.evidence, analysis),
        })
    };
    json!({
        "writable": verdict.writable(),
        "replicas_follow": verdict.replicas_follow(),
        "all_agree": verdict.all_agree(),
        "gate": verdict.gate().map(|gate| gate.name()),
        "problems": verdict.problems.iter().map(problem).collect::<Vec<_>>(),
        "command": verdict.command(),
    })
}

pub(super) fn warnings_json(analysis: &Analysis) -> Value {
    let entry = |warning: &Warning| {
        json!({
            "line": quote_json(&warning.first, analysis),
            "count": warning.count,
            "logs": log_names(warning, analysis),
            "routine": warning.is_routine,
        })
    };
    analysis.warnings.iter().map(entry).collect()
}
