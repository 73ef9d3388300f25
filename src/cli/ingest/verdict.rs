//! The part of `ingest`'s report that says how the logs end.

use super::layout::{Room, format_timestamp};
use engine::base::tr;
use engine::trace::read::is_id;
use operate::{Analysis, Harm, LogProblem, LogVerdict, Quote, time_of_day, unresolved};
use support::{Report, Tone, counted};

/// Without `-v`, the maximum number of problems.
const MAX_PROBLEMS: usize = 2;
const DAY_US: u64 = 86_400_000_000;
/// The number of digits to which a quote shortens an id.
const ID_DIGITS: usize = 8;

/// Adds the problems, each with its evidence, and whether writes fail.
pub(super) fn add_verdict(report: &mut Report, analysis: &Analysis, room: Room) {
    let writes = analysis.verdict.writes();
    let worst = analysis.verdict.problems.first();
    if let Some(worst) = worst
        && worst.harm == Harm::Outage
    {
        let writes = writes.sentence().to_lowercase();
        // One process may be the one that is cut off.
        let state = match analysis.logs {
            1 => tr!("By this one log, {writes}", "仅从这一份日志看，{writes}"),
            _ => tr!("When the logs end, {writes}", "日志结束时，{writes}"),
        };
        report.answer(Tone::Bad, tr!("{state} {}", "{state}{}", worst.text));
        return add_problems(report, analysis, room);
    }
    if let Some(worst) = worst {
        let tone = if worst.harm < Harm::Doubt { Tone::Bad } else { Tone::Warning };
        report.answer(tone, &worst.text);
        add_problems(report, analysis, room);
    }
    if analysis
        .verdict
        .problems
        .iter()
        .any(|problem| matches!(problem.harm, Harm::TwoMasters | Harm::Doubt))
    {
        report.text(writes.sentence());
    } else {
        report.text(tr!(
            "No line shows that writes fail when the logs end.",
            "没有哪行日志表明日志结束时仍有写入失败。"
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
