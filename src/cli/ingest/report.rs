//! The report of `slotscope ingest`.

use super::{IngestArgs, verdict};
use crate::base::{Dur, Error, Lang, tr};
use crate::cli::output;
use crate::files::shell_quote;
use crate::ingest::incident::{FailoverOption, Incident, unresolved};
use crate::ingest::outage::{Sign, time_of_day};
use crate::ingest::verdict::Harm;
use crate::ingest::warnings::LogWarning;
use crate::ingest::{Analysis, Fault, Ingested};
use crate::report::{Cell, Column, Report, Table, Tone, counted};
use crate::trace::read::is_without_year;
use crate::trace::text::{Topic, headline_in};
use crate::trace::{Event, Fact, Level, log::Date};

/// Without `-v`, the maximum number of incidents to list.
const MAX_INCIDENTS: usize = 4;
/// Without `-v`, the number of remarks to keep at each end of a long list.
const REMARKS_PER_END: usize = 3;
/// The timeline is laid out in parts of this many rows, because it can have millions.
const TIMELINE_ROWS: usize = 10_000;

/// Whether the report has to leave out details to fit a screen.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Room {
    Enough,
    Tight,
}

pub(super) fn show(args: &IngestArgs, analysis: &Analysis) -> Result<(), Error> {
    let mut report = overview(args, analysis, Room::Enough);
    if !report.is_verbose() && !report.fits_screen() {
        report = overview(args, analysis, Room::Tight);
    }
    let events: Vec<&Event> = if report.is_verbose() && !args.brief {
        analysis.all.trace.events.iter().filter(|e| is_shown(&e.fact)).collect()
    } else {
        Vec::new()
    };
    report.blank();
    let zero = args.fault.iter().map(|fault| fault.clock).min().unwrap_or(analysis.all.zero);
    for day in events.chunk_by(|a, b| format_date(a.clock) == format_date(b.clock)) {
        report.heading(tr!("Timeline of {}", "{} 的时间线", format_date(day[0].clock)));
        for part in day.chunks(TIMELINE_ROWS) {
            report.table(timeline(part, &analysis.all, zero));
            if part.len() == TIMELINE_ROWS {
                output::show(&std::mem::replace(&mut report, output::report()))?;
            }
        }
    }
    output::show(&report)
}

/// Returns all of the report but the timeline.
fn overview(args: &IngestArgs, analysis: &Analysis, room: Room) -> Report {
    let mut report = output::report();
    let worst = analysis.verdict.problems.first().map(|problem| problem.harm);
    let is_wrong = worst.is_some();
    let mut incidents = analysis.incidents.clone();
    if worst == Some(Harm::LostData) {
        // The verdict describes these.
        incidents.retain(|incident| !incident.is_data_loss);
    }
    let incidents = &incidents;
    let unresolved: Vec<&Incident> = unresolved(incidents).iter().map(|&i| &incidents[i]).collect();
    add_answer(&mut report, analysis, incidents, &unresolved, room);
    let logs = counted(analysis.logs, "log", "份日志");
    report.aside(match analysis.span {
        Some(times) => tr!("{logs}, {}", "{logs}，{}", format_span(times)),
        None => tr!("{logs}, with no line in this time range", "{logs}，这段时间内没有任何记录"),
    });
    if let [only] = &incidents[..] {
        add_incident(&mut report, only, room);
    } else if room == Room::Tight && is_wrong {
        add_list(&mut report, incidents);
    } else {
        add_several(&mut report, incidents, &unresolved, room);
    }
    if room == Room::Enough {
        report.blank();
    }
    verdict::add_warnings(&mut report, analysis, room);
    for finding in &analysis.all.findings {
        report.text(finding);
    }
    let unused = args.fault.iter().filter(|fault| is_unused(fault, incidents));
    let notes = unused.map(unused_note).chain(analysis.all.notes.iter().cloned());
    report.notes(&notes.collect::<Vec<_>>());
    if room == Room::Enough {
        report.blank();
    }
    if is_wrong {
        verdict::add_advice(&mut report, &analysis.verdict);
    } else {
        verdict::add_verdict(&mut report, analysis, room);
    }
    add_hint(&mut report, incidents, room);
    report
}

/// Adds the summary of the incidents and any problem that remains, the more important one first.
fn add_answer(
    report: &mut Report,
    analysis: &Analysis,
    incidents: &[Incident],
    unresolved: &[&Incident],
    room: Room,
) {
    let summary = summary(incidents, unresolved);
    match analysis.verdict.problems.first().map(|worst| worst.harm) {
        None if incidents.is_empty()
            && analysis.warnings.iter().any(LogWarning::needs_attention) =>
        {
            let trouble = verdict::first_meaning(analysis)
                .unwrap_or_else(|| tr!("Some lines report trouble.", "有些日志行报告了异常。"));
            report.answer(Tone::Warning, tr!("{trouble} {summary}", "{trouble}{summary}"));
        }
        None => {
            report.answer(Tone::Strong, summary);
        }
        Some(harm) if harm.outranks_downtime() || incidents.is_empty() => {
            verdict::add_verdict(report, analysis, room);
            report.blank();
            if !incidents.is_empty() {
                report.answer(Tone::Strong, summary);
            }
        }
        Some(_) => {
            report.answer(Tone::Strong, summary);
            verdict::add_verdict(report, analysis, room);
            report.blank();
        }
    }
}

fn add_hint(report: &mut Report, incidents: &[Incident], room: Room) {
    if room == Room::Tight {
        report.aside(tr!(
            "More details, and the merged timeline: -v",
            "更多详情和合并后的时间线：-v"
        ));
    } else if !report.is_verbose() {
        report.blank();
        report.aside(match incidents.len() {
            0 | 1 => tr!("Merged timeline: -v", "合并后的时间线：-v"),
            _ => {
                tr!("Each outage, and the merged timeline: -v", "每一次的详情和合并后的时间线：-v")
            }
        });
    }
}

fn summary(incidents: &[Incident], unresolved: &[&Incident]) -> String {
    if let Some(last) = unresolved.last() {
        return match unresolved.len() - 1 {
            0 => incident_sentence(last),
            more => tr!(
                "{} The logs show no end to {} either.",
                "{}另有 {}在日志中也没有恢复。",
                incident_sentence(last),
                counted(more, "other outage", "次不可用")
            ),
        };
    }
    let replaced = incidents.iter().filter(|incident| incident.recap.successor.is_some());
    let failovers = counted(replaced.clone().count(), "failover", "次故障转移");
    match (incidents, replaced.collect::<Vec<_>>().as_slice()) {
        ([], _) => tr!("No failover in these logs.", "这些日志中没有故障转移。"),
        ([only], _) => incident_sentence(only),
        (_, [only]) => incident_sentence(only),
        (_, []) => tr!(
            "These logs show {}, but no completed failover.",
            "这些日志中有 {}，但没有完成的故障转移。",
            counted(incidents.len(), "incident", "次异常")
        ),
        _ => tr!("These logs show {failovers}.", "这些日志中有 {failovers}。"),
    }
}

/// Says who replaced whom, and how long that took.
fn incident_sentence(incident: &Incident) -> String {
    if let Some(title) = &incident.title {
        if incident.is_over() {
            return tr!("{title}.", "{title}。");
        }
        return tr!("{title} when the logs end.", "日志结束时，{title}。");
    }
    let recap = &incident.recap;
    let old = &recap.master;
    let Some(new) = &recap.successor else {
        return if incident.is_undecided {
            tr!(
                "The logs do not show whether {old} was replaced.",
                "日志中看不出 {old} 是否被接替。"
            )
        } else if incident.is_over() && incident.is_master_known {
            tr!("{old} was not replaced.", "{old} 没有被接替。")
        } else {
            tr!("No log shows that {old} was replaced.", "没有日志表明 {old} 已被接替。")
        };
    };
    if let Some(option) = incident.option.map(FailoverOption::word) {
        return tr!(
            "{new} took over from {old} by CLUSTER FAILOVER {option}.",
            "{new} 通过 CLUSTER FAILOVER {option} 接替了 {old}。"
        );
    }
    let Some(length) = incident.length().map(Dur::rounded) else {
        return tr!("{new} replaced {old}.", "{new} 接替了 {old}。");
    };
    if recap.milestones.is_manual {
        tr!(
            "{new} took over from {old} by command in {length}.",
            "{new} 按命令接替了 {old}，用时 {length}。"
        )
    } else if incident.sign == Some(Sign::LastLine) {
        tr!(
            "{new} replaced {old} after at most {length}.",
            "{new} 接替了 {old}，最多用时 {length}。"
        )
    } else {
        tr!("{new} replaced {old} after {length}.", "{new} 接替了 {old}，用时 {length}。")
    }
}

fn add_list(report: &mut Report, incidents: &[Incident]) {
    let mut list = Table::new(["", ""].map(Column::left));
    let earlier = incidents.len().saturating_sub(MAX_INCIDENTS);
    if earlier > 0 {
        list.row([Cell::new(Tone::Dim, tr!("{earlier} earlier", "更早还有 {earlier} 次"))]);
    }
    for incident in &incidents[earlier..] {
        let (began, _) = incident.span();
        list.row([format_timestamp(began), incident_sentence(incident)]);
    }
    report.blank();
    report.table(list);
}

/// Lists the latest incidents, and describes those that matter most. `-v` describes all.
fn add_several(report: &mut Report, incidents: &[Incident], unresolved: &[&Incident], room: Room) {
    let mut described: Vec<&Incident> = incidents.iter().collect();
    if !report.is_verbose() {
        add_list(report, incidents);
        let longest = incidents.iter().max_by_key(|incident| incident.length());
        described = Vec::from_iter(unresolved.last().copied().or(longest));
    }
    for incident in described {
        report.heading(incident_sentence(incident));
        add_incident(report, incident, room);
    }
}

fn add_incident(report: &mut Report, incident: &Incident, room: Room) {
    let recap = &incident.recap;
    report.blank();
    if room == Room::Enough || incident.is_over() {
        recap.add_phases(report);
    }
    if room == Room::Enough {
        report.blank();
    }
    let (first, last) = incident.span();
    report.text(if first == last {
        tr!("{}.", "{}。", format_timestamp(first))
    } else {
        tr!("{} ({}).", "{}（{}）。", format_span((first, last)), Dur(last - first).readable())
    });
    if let Some(evidence) = start_evidence(incident)
        && (room == Room::Enough || incident.length().is_some())
    {
        report.text(evidence);
    }
    if let Some(at) = recap.rejoined {
        let at = time_of_day(at.0);
        report.text(tr!("{} became a replica at {at}.", "{} 在 {at} 成为从节点。", recap.master));
    }
    add_remarks(report, incident, room);
}

fn add_remarks(report: &mut Report, incident: &Incident, room: Room) {
    let mut remarks = incident.remarks.clone();
    if report.is_verbose() {
        remarks.splice(..0, incident.recap.reasons.values().cloned());
    } else if remarks.len() > 2 * REMARKS_PER_END + 1 {
        let end = remarks.len() - REMARKS_PER_END;
        remarks.splice(
            REMARKS_PER_END..end,
            [tr!("{} more: -v", "另有 {} 条：-v", end - REMARKS_PER_END)],
        );
    }
    if room == Room::Enough {
        report.blank();
    }
    for remark in remarks {
        report.item(remark);
    }
}

/// Says what the beginning of the outage is based on. `None` if it is certain.
fn start_evidence(incident: &Incident) -> Option<String> {
    let master = incident.recap.master.as_str();
    // With sentinels, the name is that of the group, followed by the master's address.
    let node = master.split_once('(').map_or(master, |(_, at)| at.trim_end_matches(')'));
    let fault = format!("--fault {}=TIME", shell_quote(node));
    Some(match incident.sign {
        None if incident.is_undecided => return None,
        None if !incident.is_master_known => tr!(
            "The logs do not show which master failed, or when.",
            "日志中看不出是哪个主节点故障，也看不出故障的时间。"
        ),
        None => tr!(
            "The logs do not show when the master failed. Its log or SLOWLOG may say why.\n\
             If you know when, add `{fault}`.",
            "日志中看不出主节点故障的时间。原因可以查它自己的日志或 SLOWLOG。\n\
             如果你知道时间，请加上 `{fault}`。"
        ),
        Some(Sign::LastLine) => tr!(
            "Measured from the last line that {master} logged.\nIf it failed later, add `{fault}`.",
            "从 {master} 的最后一行日志算起。\n如果故障发生得更晚，请加上 `{fault}`。"
        ),
        Some(Sign::Link) => tr!(
            "Measured from the moment a replica lost its connection; --fault sets the start.",
            "以从节点断开连接的时刻为起点；可以用 --fault 另行指定。"
        ),
        Some(Sign::Exit) => {
            tr!("Measured from the shutdown of {master}.", "从 {master} 关闭的时刻算起。")
        }
        Some(Sign::Fault | Sign::Command) => return None,
    })
}

/// Returns whether the logs contain outages, none of which starts with this fault. Always false if
/// the fault's timestamp has no year.
fn is_unused(fault: &Fault, incidents: &[Incident]) -> bool {
    let is_it = |incident: &Incident| incident.began() == Some((fault.clock, Sign::Fault));
    !incidents.is_empty() && !is_without_year(fault.clock) && !incidents.iter().any(is_it)
}

fn unused_note(fault: &Fault) -> String {
    tr!(
        "no outage starts with the failure of {} at {}. Give the time by the clock of the logs \
         (usually UTC in containers)",
        "没有哪次不可用是从 {} 在 {} 的故障开始的。请按日志的时钟给出时间（容器中通常是 UTC）",
        fault.node,
        Date(fault.clock)
    )
}

/// Returns whether the timeline shows an event. Besides headlines, it shows shutdown requests and
/// role changes, which help to explain an outage if other logs are missing.
fn is_shown(fact: &Fact) -> bool {
    fact.level() == Level::Headline
        || matches!(fact, Fact::ShutdownRequested | Fact::RoleSeen { .. })
}

/// Lists events with their logged time of day and their distance from `zero`.
fn timeline(events: &[&Event], all: &Ingested, zero: u64) -> Table {
    let mut table =
        Table::new([Column::right(""), Column::right(""), Column::left(""), Column::left("")]);
    for event in events {
        let sign = if event.clock < zero { '-' } else { '+' };
        let text = headline_in(&event.fact, &all.names, Lang::current());
        table.row([
            Cell::from(time_of_day(event.clock)),
            Cell::new(Tone::Dim, format!("{sign}{}", Dur(event.clock.abs_diff(zero)).readable())),
            Cell::from(Topic::of(&event.fact).mark().to_string()),
            Cell::from(format!("{} {text}", all.names.host_name(event.host))),
        ]);
    }
    table
}

/// Formats the date part of a timestamp, including the year if the logs have one.
fn format_date(clock: u64) -> String {
    let date = Date(clock).to_string();
    let pattern = if is_without_year(clock) { "DD Mon" } else { "DD Mon YYYY" };
    date[..pattern.len()].to_string()
}

/// Formats a timestamp as Redis does, and as `--from` accepts it.
pub(super) fn format_timestamp(clock: u64) -> String {
    format!("{} {}", format_date(clock), time_of_day(clock))
}

fn format_span((first, last): (u64, u64)) -> String {
    let end = if format_date(first) == format_date(last) {
        time_of_day(last)
    } else {
        format_timestamp(last)
    };
    tr!("{} to {end}", "{} 至 {end}", format_timestamp(first))
}
