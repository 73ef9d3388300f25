//! The part of `ingest`'s report that says how the logs end.

use super::layout::{Room, format_timestamp};
use crate::base::tr;
use crate::ingest::Analysis;
use crate::ingest::incident::unresolved;
use crate::ingest::outage::time_of_day;
use crate::ingest::verdict::{Harm, LogProblem, LogVerdict, Quote};
use crate::ingest::warnings::LogWarning;
use crate::report::{Report, Tone, counted};
use crate::trace::read::is_id;

/// Without `-v`, the maximum number of problems.
const MAX_PROBLEMS: usize = 2;
const DAY_US: u64 = 86_400_000_000;
/// The number of digits to which a quote shortens an id.
const ID_DIGITS: usize = 8;

/// Adds the problems, each with its evidence, and whether clients can write, replicas follow and
/// all agree.
pub(super) fn add_verdict(report: &mut Report, analysis: &Analysis, room: Room) {
    let verdict = &analysis.verdict;
    let writes = FinalWrites::of(analysis).describe();
    let has_other_answers = verdict.writable().is_some()
        || verdict.replicas_follow().is_some()
        || verdict.all_agree().is_some();
    if let Some(worst) = verdict.problems.first() {
        if matches!(worst.harm, Harm::Outage | Harm::TwoMasters) {
            report.answer(Tone::Bad, tr!("{writes} {}", "{writes}{}", worst.text));
            add_problems(report, analysis, room);
            report.text(other_answers(verdict));
            return;
        }
        let tone = if worst.harm == Harm::LostData { Tone::Bad } else { Tone::Warning };
        report.answer(tone, &worst.text);
        add_problems(report, analysis, room);
    }
    if has_other_answers {
        report.text(tr!("{writes} {}", "{writes}{}", other_answers(verdict)));
    } else {
        report.text(writes);
    }
    add_writes_evidence(report, analysis);
}

/// Quotes the line that shows a working master. In uneventful logs, says that there is none.
fn add_writes_evidence(report: &mut Report, analysis: &Analysis) {
    if let Some(line) = analysis.verdict.writes_evidence() {
        report.item(format_quote(line, analysis));
    } else if analysis.verdict.problems.is_empty()
        && analysis.incidents.is_empty()
        && !analysis.warnings.iter().any(LogWarning::needs_attention)
    {
        report.item(tr!(
            "No line shows that a master is down, but none shows that all of them work.",
            "没有哪行日志表明有主节点下线，但也没有哪行表明主节点都在正常工作。"
        ));
    }
}

/// Adds the problems. The headline has already named the first one.
fn add_problems(report: &mut Report, analysis: &Analysis, room: Room) {
    let verdict = &analysis.verdict;
    let shown = max_shown(report, room, MAX_PROBLEMS);
    for (i, problem) in verdict.problems.iter().take(shown).enumerate() {
        if i > 0 {
            report.item(problem_text(problem));
        } else if !problem.details.is_empty() {
            report.item(joined(&problem.details));
        }
        report.item(format_quote(&problem.evidence, analysis));
    }
    if verdict.problems.len() > shown {
        let more = counted(verdict.problems.len() - shown, "more problem", "个问题");
        report.aside(tr!("{more}: -v", "另有 {more}：-v"));
    }
    let is_held_up = verdict.problems.first().is_some_and(|worst| match worst.harm {
        Harm::Outage => true,
        Harm::Doubt => !unresolved(&analysis.incidents).is_empty(),
        _ => false,
    });
    if is_held_up && let Some(gate) = verdict.gate() {
        report.text(tr!("What holds it up: {}.", "未能恢复的原因：{}。", gate.failure()));
    }
}

/// Returns how many entries of a list to show, if there is normally room for `most`.
pub(super) fn max_shown(report: &Report, room: Room, most: usize) -> usize {
    match room {
        _ if report.is_verbose() => usize::MAX,
        Room::Enough => most,
        Room::Tight => most / 2,
    }
}

/// Whether clients can write when the logs end. One log is the view of one process, which may be
/// the one that is cut off, so it only shows what is probable.
enum FinalWrites {
    Succeed,
    ProbablySucceed,
    Fail,
    ProbablyFail,
    TwoMasters,
    Unknown,
}

impl FinalWrites {
    fn of(analysis: &Analysis) -> FinalWrites {
        let verdict = &analysis.verdict;
        let is_outage = verdict.problems.iter().any(|problem| problem.harm == Harm::Outage);
        let has_one_log = analysis.logs == 1;
        match verdict.writable() {
            Some(true) if has_one_log => FinalWrites::ProbablySucceed,
            Some(true) => FinalWrites::Succeed,
            Some(false) if !is_outage => FinalWrites::TwoMasters,
            Some(false) if has_one_log => FinalWrites::ProbablyFail,
            Some(false) => FinalWrites::Fail,
            None => FinalWrites::Unknown,
        }
    }

    fn describe(self) -> String {
        match self {
            FinalWrites::Succeed => {
                tr!("Clients can write when the logs end.", "日志结束时，客户端可以写入。")
            }
            FinalWrites::ProbablySucceed => tr!(
                "By this one log, clients can probably write.",
                "仅从这一份日志看，客户端多半可以写入。"
            ),
            FinalWrites::Fail => tr!("Writes fail when the logs end.", "日志结束时，写入会失败。"),
            FinalWrites::ProbablyFail => {
                tr!("By this one log, writes probably fail.", "仅从这一份日志看，写入多半会失败。")
            }
            FinalWrites::TwoMasters => {
                tr!(
                    "There is more than one master when the logs end.",
                    "日志结束时，主节点不止一个。"
                )
            }
            FinalWrites::Unknown => tr!(
                "The logs do not show whether clients can write in the end.",
                "日志中看不出最终客户端能否写入。"
            ),
        }
    }
}

fn replicas_sentence(verdict: &LogVerdict) -> String {
    match verdict.replicas_follow() {
        Some(true) => tr!("The replicas are in sync.", "从节点都保持同步。"),
        Some(false) => tr!("Not all servers are in sync.", "并非所有服务器都保持同步。"),
        None => tr!(
            "The logs do not show whether the replicas are in sync.",
            "日志中看不出从节点是否保持同步。"
        ),
    }
}

fn other_answers(verdict: &LogVerdict) -> String {
    let agreement = match verdict.all_agree() {
        Some(true) => tr!("All agree on the roles.", "各方对角色的看法一致。"),
        Some(false) => tr!("Not all agree on the roles.", "各方对角色的看法不一致。"),
        None => return replicas_sentence(verdict),
    };
    tr!("{} {agreement}", "{}{agreement}", replicas_sentence(verdict))
}

/// Adds the command that shows the present state, unless the logs show the cause, and the warning.
pub(super) fn add_advice(report: &mut Report, verdict: &LogVerdict) {
    if verdict.needs_servers()
        && let Some(command) = verdict.command()
    {
        report.text(tr!(
            "To find out more, run this read-only command:",
            "要进一步查明情况，请运行这条只读命令："
        ));
        report.command(command);
    }
    if let Some(warning) = verdict.warning() {
        report.warning(warning);
    }
}

pub(super) fn problem_text(problem: &LogProblem) -> String {
    joined([&problem.text].into_iter().chain(&problem.details))
}

fn joined<'a>(sentences: impl IntoIterator<Item = &'a String>) -> String {
    let sentences = sentences.into_iter().cloned();
    sentences.reduce(|text, next| tr!("{text} {next}", "{text}{next}")).unwrap_or_default()
}

/// Formats a line with its log and its time. Ids are shortened.
pub(super) fn format_quote(line: &Quote, analysis: &Analysis) -> String {
    let short =
        |word: &str| if is_id(word) { format!("{}~", &word[..ID_DIGITS]) } else { word.into() };
    let words: Vec<String> = line.text.split(' ').map(short).collect();
    let log = analysis.all.names.host_name(line.host);
    let is_one_day = analysis.span.is_some_and(|(first, last)| first / DAY_US == last / DAY_US);
    let time = if is_one_day { time_of_day(line.clock) } else { format_timestamp(line.clock) };
    format!("> {log} {time} {}", words.join(" "))
}
