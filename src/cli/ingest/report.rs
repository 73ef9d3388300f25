//! The report of `slotscope ingest`.

use super::incidents::{add_incident, add_several, summary};
use super::layout::{Room, format_span};
use super::{IngestArgs, merged_events, verdict, warnings};
use crate::cli::output;
use engine::base::{Error, tr};
use engine::trace::log::Date;
use engine::trace::read::is_without_year;
use operate::{Analysis, Fault, Harm, Incident, LogWarning, Sign, unresolved};
use support::{Report, Tone, counted};

pub(super) fn show(args: &IngestArgs, analysis: &Analysis) -> Result<(), Error> {
    let mut report = overview(args, analysis, Room::Enough);
    if !report.is_verbose() && !report.fits_screen() {
        report = overview(args, analysis, Room::Tight);
    }
    if !report.is_verbose() || args.brief {
        return output::show(&report);
    }
    let zero = args.fault.iter().map(|fault| fault.clock).min().unwrap_or(analysis.all.zero);
    merged_events::show_after(report, &analysis.all, zero)
}

/// Returns all of the report but the timeline.
fn overview(args: &IngestArgs, analysis: &Analysis, room: Room) -> Report {
    let mut report = output::report();
    let worst = analysis.verdict.problems.first().map(|problem| problem.harm);
    let mut incidents = analysis.incidents.clone();
    if worst == Some(Harm::LostData) {
        // The verdict describes these.
        incidents.retain(|incident| !incident.is_data_loss);
    }
    let incidents = &incidents;
    let unresolved: Vec<&Incident> = unresolved(incidents).iter().map(|&i| &incidents[i]).collect();
    add_answer(&mut report, analysis, incidents, &unresolved, room);
    report.aside(describe_logs(analysis));
    if let [only] = &incidents[..] {
        add_incident(&mut report, analysis, only, room);
    } else {
        add_several(&mut report, analysis, incidents, &unresolved, room);
    }
    room.add_blank(&mut report);
    warnings::add_warnings(&mut report, analysis, room);
    add_notes(&mut report, analysis, &args.fault, incidents);
    room.add_blank(&mut report);
    if worst.is_some() {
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
            let trouble = warnings::first_meaning(analysis)
                .unwrap_or_else(|| tr!("Some lines report trouble.", "有些日志行报告了异常。"));
            report.answer(Tone::Warning, tr!("{trouble} {summary}", "{trouble}{summary}"));
            warnings::add_restarts(report, analysis, room);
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

fn describe_logs(analysis: &Analysis) -> String {
    let logs = counted(analysis.logs, "log", "份日志");
    match analysis.span {
        Some(times) => tr!("{logs}, {}", "{logs}，{}", format_span(times)),
        None => tr!("{logs}, with no line in this time range", "{logs}，这段时间内没有任何记录"),
    }
}

fn add_notes(report: &mut Report, analysis: &Analysis, faults: &[Fault], incidents: &[Incident]) {
    for finding in &analysis.all.findings {
        report.text(finding);
    }
    let unused = faults.iter().filter(|fault| is_unused(fault, incidents));
    let notes = unused.map(unused_note).chain(analysis.all.notes.iter().cloned());
    report.notes(&notes.collect::<Vec<_>>());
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

/// Returns whether the logs contain outages, none of which starts with this fault. Always false if
/// the fault's timestamp has no year.
fn is_unused(fault: &Fault, incidents: &[Incident]) -> bool {
    let begins_with_it = |incident: &Incident| incident.began() == Some((fault.clock, Sign::Fault));
    !incidents.is_empty() && !is_without_year(fault.clock) && !incidents.iter().any(begins_with_it)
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
