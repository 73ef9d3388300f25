//! The JSON of `slotscope ingest`. Fields are printed in alphabetical order, so they are declared
//! in that order.

use serde::Serialize;

use super::layout::format_timestamp;
use super::verdict::problem_text;
use super::warnings::log_names;
use crate::cli::json::ms;
use engine::trace::phase::PhaseTime;
use operate::{
    Analysis, FailoverOption, Incident, Lapse, LogProblem, LogWarning, Period, PeriodEnd, Quote,
    Sign,
};

#[derive(Serialize)]
pub(super) struct AnalysisJson<'a> {
    findings: &'a [String],
    logs: usize,
    notes: &'a [String],
    outages: Vec<IncidentJson<'a>>,
    periods: Vec<PeriodJson<'a>>,
    verdict: LogVerdictJson<'a>,
    warnings: Vec<WarningJson<'a>>,
}

#[derive(Serialize)]
struct IncidentJson<'a> {
    advice: &'a [String],
    evidence: Option<&'static str>,
    from: String,
    leader: Option<&'a str>,
    manual: bool,
    master: Option<&'a str>,
    option: Option<&'static str>,
    outage_ms: Option<f64>,
    phases: Vec<PhaseTimeJson>,
    remarks: &'a [String],
    to: String,
    votes: Option<u32>,
    winner: Option<&'a str>,
}

#[derive(Serialize)]
struct PeriodJson<'a> {
    at_least_ms: f64,
    at_most_ms: Option<f64>,
    ended_by: Option<&'static str>,
    from: String,
    kind: &'static str,
    lines: Vec<QuoteJson<'a>>,
    masters: &'a [String],
    to: String,
}

#[derive(Serialize)]
struct PhaseTimeJson {
    ms: f64,
    name: &'static str,
}

#[derive(Serialize)]
struct LogVerdictJson<'a> {
    all_agree: Option<bool>,
    command: Option<String>,
    gate: Option<&'static str>,
    problems: Vec<ProblemJson<'a>>,
    replicas_follow: Option<bool>,
    writable: Option<bool>,
    writable_line: Option<QuoteJson<'a>>,
}

#[derive(Serialize)]
struct ProblemJson<'a> {
    gate: Option<&'static str>,
    line: QuoteJson<'a>,
    text: String,
}

#[derive(Serialize)]
struct WarningJson<'a> {
    count: u64,
    line: QuoteJson<'a>,
    logs: Vec<&'a str>,
    routine: bool,
}

#[derive(Serialize)]
struct QuoteJson<'a> {
    log: &'a str,
    text: &'a str,
    time: String,
}

/// Must be called in English.
pub(super) fn of(analysis: &Analysis) -> AnalysisJson<'_> {
    let unexplained = analysis.warnings.iter().filter(|warning| !warning.is_explained);
    AnalysisJson {
        findings: &analysis.all.findings,
        logs: analysis.logs,
        notes: &analysis.all.notes,
        outages: analysis.incidents.iter().map(incident_json).collect(),
        periods: analysis.periods.iter().map(|period| period_json(period, analysis)).collect(),
        verdict: verdict_json(analysis),
        warnings: unexplained.map(|warning| warning_json(warning, analysis)).collect(),
    }
}

fn incident_json(incident: &Incident) -> IncidentJson<'_> {
    let recap = &incident.recap;
    let (first, last) = incident.span();
    let master = incident.addressed_master.as_ref().unwrap_or(&recap.master);
    IncidentJson {
        advice: &incident.advice,
        evidence: incident.sign.map(sign_name),
        from: format_timestamp(first),
        leader: recap.leader.as_deref(),
        manual: recap.milestones.is_manual,
        master: incident.is_master_known.then_some(master),
        option: incident.option.map(FailoverOption::word),
        outage_ms: incident.length().map(ms),
        phases: recap.milestones.outage_phases().into_iter().map(phase_json).collect(),
        remarks: &incident.remarks,
        to: format_timestamp(last),
        votes: recap.votes,
        winner: incident.addressed_successor.as_deref().or(recap.successor.as_deref()),
    }
}

fn period_json<'a>(period: &'a Period, analysis: &'a Analysis) -> PeriodJson<'a> {
    let lines = period.first_line.iter().chain(&period.last_line);
    PeriodJson {
        at_least_ms: ms(period.at_least()),
        at_most_ms: period.at_most.map(ms),
        ended_by: period.end.map(|end| match end {
            PeriodEnd::Failover => "failover",
            PeriodEnd::Return => "return",
            PeriodEnd::StepDown => "step-down",
        }),
        from: format_timestamp(period.from),
        kind: match period.lapse {
            Lapse::Stopped => "stopped",
            Lapse::Silent => "silent",
            Lapse::ClusterDown => "cluster-down",
            Lapse::DiskError => "disk-error",
            Lapse::Paused => "paused",
            Lapse::SecondMaster => "two-masters",
            Lapse::CutOff => "cut-off",
        },
        lines: lines.map(|line| quote_json(line, analysis)).collect(),
        masters: &period.masters,
        to: format_timestamp(period.to),
    }
}

fn sign_name(sign: Sign) -> &'static str {
    match sign {
        Sign::Fault => "fault",
        Sign::Command => "logged",
        Sign::Exit => "shutdown",
        Sign::Link => "connection",
        Sign::LastLine => "last-line",
        Sign::Timeout => "timeout",
    }
}

fn phase_json(time: PhaseTime) -> PhaseTimeJson {
    PhaseTimeJson { ms: ms(time.length()), name: time.phase.name().en }
}

fn verdict_json(analysis: &Analysis) -> LogVerdictJson<'_> {
    let verdict = &analysis.verdict;
    LogVerdictJson {
        all_agree: verdict.all_agree(),
        command: verdict.command(),
        gate: verdict.gate().map(|gate| gate.name()),
        problems: verdict.problems.iter().map(|problem| problem_json(problem, analysis)).collect(),
        replicas_follow: verdict.replicas_follow(),
        writable: verdict.writable(),
        writable_line: verdict.writable_line().map(|line| quote_json(line, analysis)),
    }
}

fn problem_json<'a>(problem: &'a LogProblem, analysis: &'a Analysis) -> ProblemJson<'a> {
    ProblemJson {
        gate: problem.gate.map(|gate| gate.name()),
        line: quote_json(&problem.evidence, analysis),
        text: problem_text(problem),
    }
}

fn warning_json<'a>(warning: &'a LogWarning, analysis: &'a Analysis) -> WarningJson<'a> {
    WarningJson {
        count: warning.count,
        line: quote_json(&warning.first, analysis),
        logs: log_names(warning, analysis),
        routine: warning.is_routine,
    }
}

fn quote_json<'a>(line: &'a Quote, analysis: &'a Analysis) -> QuoteJson<'a> {
    QuoteJson {
        log: analysis.all.names.host_name(line.host),
        text: &line.text,
        time: format_timestamp(line.clock),
    }
}
