//! Combines the outages and verdicts for the parts of a deployment with the findings that need no
//! failover.

use super::activity::LogActivity;
use super::companions;
use super::incident::{Incident, join_repeated, unresolved};
use super::link::MasterLink;
use super::periods::{self, Period, PeriodSources};
use super::process::LoggedProcess;
use super::servers::LoggedServers;
use super::startup::StartFailure;
use super::verdict::{Harm, LogProblem, LogVerdict};
use super::wipes::{self, Wipe};
use super::{cluster, discards, elapsed, handovers, standalone, sync_loops, watched, wipe_signs};
use engine::base::{Dur, tr};
use engine::trace::Trace;
use support::Order as _;

/// A little more than the default `down-after-milliseconds`.
const USUAL_DETECTION: Dur = Dur::secs(35);

/// Returns the incidents and the periods in chronological order, and the verdict.
pub(super) fn find(
    trace: &Trace,
    servers: LoggedServers<'_>,
    activity: &LogActivity,
    node_timeout: Dur,
) -> (Vec<Incident>, Vec<Period>, LogVerdict) {
    let end = activity.end().max(trace.events.last().map_or(0, |event| event.clock));
    let (mut incidents, cluster_verdict) =
        cluster::outages(trace, servers, activity, node_timeout, end);
    let (group_incidents, group_verdicts) = watched::outages(trace, servers, end);
    let wipes = wipes::find(servers);
    incidents.extend(group_incidents);
    incidents.extend(handovers::find(trace, servers, &incidents));
    incidents.extend(wipes.iter().map(|wipe| wipe.incident(servers)));
    incidents.order_by_key(Incident::first_time);

    let parts = cluster_verdict.into_iter().chain(group_verdicts);
    let mut verdict = verdict(servers, parts, &wipes, end);
    let periods = periods::find(PeriodSources {
        trace,
        servers,
        activity,
        incidents: &incidents,
        node_timeout,
        failing_until: verdict.has(Harm::Outage).then_some(end),
    });
    periods::add_to_incidents(&periods, &mut incidents);
    let mut incidents = join_repeated(incidents);
    for incident in &mut incidents {
        if let Some(sentence) = companions::describe(incident, trace, servers, node_timeout) {
            add_companions(sentence, incident, &mut verdict);
        }
    }
    verdict.problems.extend(discards::find(servers, &periods));
    verdict.sort();
    let detection = (node_timeout * 2).max(USUAL_DETECTION);
    verdict
        .health
        .master
        .take_if(|line| may_have_failed_since(line.clock, servers, end, detection));
    let is_undecided = ends_too_early(&verdict, end);
    for i in unresolved(&incidents) {
        incidents[i].advice = verdict.advice();
        incidents[i].is_undecided |= is_undecided;
    }
    (incidents, periods, verdict)
}

/// Adds the sentence to the problem of a master that is still down, which it may explain, or else
/// to the incident.
fn add_companions(sentence: String, incident: &mut Incident, verdict: &mut LogVerdict) {
    let mut lost = verdict.problems.iter_mut().filter(|problem| problem.is_master_down);
    match lost.find(|problem| problem.text.contains(incident.server())) {
        Some(problem) if !incident.is_over() => problem.details.insert(0, sentence),
        _ => incident.remarks.insert(0, incident.companions.insert(sentence).clone()),
    }
}

/// Returns whether a replica has lost its master since `clock`, and the logs `end` before others
/// could notice. That takes up to `detection`.
fn may_have_failed_since(clock: u64, servers: LoggedServers<'_>, end: u64, detection: Dur) -> bool {
    let misses_its_master = |replica: &LoggedProcess| {
        let Some(since) = replica.contact.silent_since else { return false };
        let master = servers.master_of(replica).and_then(|host| servers.get(host));
        matches!(replica.run.link, MasterLink::Down(_))
            && !replica.run.is_isolated
            && since >= clock
            && elapsed(since, end) <= detection
            && master.is_none_or(|master| master.last.clock < since)
    };
    servers.all().any(misses_its_master)
}

/// Returns whether masters are down, and all their failovers had only just begun at the `end`.
fn ends_too_early(verdict: &LogVerdict, end: u64) -> bool {
    let lost = Vec::from_iter(verdict.problems.iter().filter(|problem| problem.is_master_down));
    !lost.is_empty() && lost.iter().all(|problem| problem.early_end(end).is_some())
}

/// Returns the verdict for logs that end at `end`. `parts` has those of the cluster and the groups.
fn verdict(
    servers: LoggedServers<'_>,
    parts: impl Iterator<Item = LogVerdict>,
    wipes: &[Wipe<'_>],
    end: u64,
) -> LogVerdict {
    let mut verdict = parts.reduce(LogVerdict::and).unwrap_or_else(|| standalone::verdict(servers));
    verdict.problems.extend(wipes.iter().map(|wipe| wipe.problem(servers)));
    verdict.problems.extend(wipe_signs::early_promotion(servers));
    verdict.problems.extend(wipe_signs::suspect(servers));
    sync_loops::add_problems(servers, &mut verdict);
    // A failed start takes the place of the problem that it explains, so all must be known.
    for process in servers.processes {
        if let Some(failure) = &process.start_failure {
            let consequence = verdict.problems.extract_if(.., |it| failure.explains(it)).next();
            let problem = start_problem(failure, servers.name(process.host), consequence);
            verdict.problems.insert(0, problem);
        }
    }
    excuse_early_end(&mut verdict, end);
    verdict
}

/// Returns the problem of a failed start, which has the harm of its `consequence`.
fn start_problem(
    failure: &StartFailure,
    name: &str,
    consequence: Option<LogProblem>,
) -> LogProblem {
    let text = failure.describe(name);
    let Some(consequence) = consequence else {
        return LogProblem {
            has_cause: true,
            ..LogProblem::new(Harm::Replica, text, &failure.line)
        };
    };
    let mut details = consequence.details;
    if consequence.harm == Harm::Outage {
        details.insert(0, consequence.text);
    }
    LogProblem { text, details, evidence: failure.line.clone(), has_cause: true, ..consequence }
}

/// Names no obstacle for a failover that had only just begun when the logs `end`.
fn excuse_early_end(verdict: &mut LogVerdict, end: u64) {
    for problem in &mut verdict.problems {
        if problem.early_end(end).is_some() {
            problem.gate = None;
            problem.details.push(tr!(
                "The logs end too early to show whether anything holds up the failover.",
                "日志结束得太早，看不出故障转移是否受阻。"
            ));
        }
    }
}
