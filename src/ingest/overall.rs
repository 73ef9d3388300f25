//! Combines the verdicts for the parts of a deployment with the findings that need no failover.

use super::link::MasterLink;
use super::servers::LoggedServers;
use super::startup::StartFailure;
use super::verdict::{Harm, LogProblem, LogVerdict};
use super::views::USUAL_DETECTION;
use super::{elapsed, standalone, sync_loops, wipes};
use crate::base::{Dur, tr};

/// Returns the verdict for logs that end at `end`. `parts` has those of the cluster and the groups.
pub(super) fn verdict(
    servers: LoggedServers<'_>,
    parts: impl Iterator<Item = LogVerdict>,
    data_losses: Vec<LogProblem>,
    node_timeout: Dur,
    end: u64,
) -> LogVerdict {
    let mut verdict = parts.reduce(LogVerdict::and).unwrap_or_else(|| standalone::verdict(servers));
    // This questions only what the parts concluded, so it comes before further problems.
    let detection = (node_timeout * 2).max(USUAL_DETECTION);
    doubt_unnoticed_losses(servers, &mut verdict, end, detection);
    verdict.problems.extend(data_losses);
    verdict.problems.extend(wipes::early_promotion(servers));
    verdict.problems.extend(wipes::suspect(servers));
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
    verdict.sort();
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

/// Withdraws "clients can write" if a replica has lost its master after the witness, and the
/// logs `end` before others could notice. That takes up to `detection`.
fn doubt_unnoticed_losses(
    servers: LoggedServers<'_>,
    verdict: &mut LogVerdict,
    end: u64,
    detection: Dur,
) {
    let Some(witnessed) = verdict.writes_evidence().map(|line| line.clock) else { return };
    for replica in servers.all().filter(|replica| !replica.run.is_isolated) {
        let MasterLink::Down(line) = &replica.run.link else { continue };
        let Some(since) = replica.contact.silent_since else { continue };
        let master = servers.master_of(replica).and_then(|host| servers.get(host));
        let has_logged_since = master.is_some_and(|master| master.last >= since);
        let silence = elapsed(since, end);
        if since < witnessed || silence > detection || has_logged_since {
            continue;
        }
        if let Some(problem) = verdict.problems.iter_mut().find(|p| p.evidence == *line) {
            problem.harm = Harm::Doubt;
            problem.details.push(tr!(
                "Its master has been silent for {}. If it has failed, the others may not have \
                 noticed yet.",
                "它的主节点已有 {} 没有回应。如果主节点发生了故障，其他节点可能还没有察觉。",
                silence.rounded()
            ));
        }
    }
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
