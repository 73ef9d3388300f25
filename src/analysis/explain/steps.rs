//! The recap of a failover in a cluster, and what determined the length of each phase.

use std::collections::BTreeMap;

use super::recap::Recap;
use super::{rules_at, words};
use crate::account::failovers::cluster::ClusterDetails;
use crate::account::failovers::{
    AttemptRecord, EventKind, FailoverRecord, FirstSuspicion, TracedRun,
};
use engine::base::tr;
use engine::trace::FailoverKind;
use engine::trace::phase::Phase;

pub(super) fn recap(
    run: TracedRun<'_>,
    record: &FailoverRecord,
    details: &ClusterDetails,
) -> Recap {
    let common = Recap::outline(record, run);
    let is_given_up = record.milestones.given_up.is_some();
    let deciding = record.deciding_attempt().filter(|it| it.has_promoted() || is_given_up);
    let mut reasons = match record.kind {
        FailoverKind::Automatic => describe_detection(run, record, details),
        FailoverKind::Manual | FailoverKind::Forced => describe_handover(),
        FailoverKind::Takeover => BTreeMap::new(),
    };
    let candidate = deciding.map_or(record.winner_host(), |attempt| Some(attempt.candidate));
    let candidate = candidate.map_or("", |host| run.names.host_name(host));
    reasons.extend(describe_promotion(candidate, deciding));
    let time_zero = || run.trace.time_zero();
    Recap {
        first_to_confirm: record.detection.agreement.map(|it| run.names.host_name(it.by).into()),
        is_cluster_down: details.is_cluster_down,
        late_news: details.delays.late_news,
        earlier_election: details.delays.earlier_election.map(|at| at.since(time_zero())),
        votes: deciding.map(votes_of),
        votes_needed: deciding.and_then(|attempt| attempt.needed),
        remarks: remarks(run, record, details),
        reasons,
        ..common
    }
}

/// Logs only show the votes that were cast, and may lack even those of a winner.
fn votes_of(attempt: &AttemptRecord) -> u32 {
    match attempt.needed {
        Some(_) => attempt.received,
        None => attempt.granted().max(u32::from(attempt.has_promoted())),
    }
}

/// Returns sentences about what has cost time and, without a winner, why each replica lost.
fn remarks(run: TracedRun<'_>, record: &FailoverRecord, details: &ClusterDetails) -> Vec<String> {
    let mut remarks = Vec::new();
    if let Some(first) = record.contest().first() {
        let rules = rules_at(run.trace, run.plan, first.candidate, first.began);
        let mut costly = Vec::from_iter(details.mechanisms.iter().filter(|it| it.is_costly()));
        costly.dedup_by_key(|mechanism| std::mem::discriminant(*mechanism));
        remarks.extend(costly.iter().map(|it| it.text_by(run.names, &rules)));
    }
    // A command that has timed out has sentences of its own.
    if !record.is_won() && record.first_time(|it| it == EventKind::CommandTimesOut).is_none() {
        let losers = details.losers.iter().map(|loser| loser.text(run.names));
        remarks.extend(losers.map(|loser| tr!("{loser}.", "{loser}。")));
    }
    remarks
}

/// Describes the phases up to the election of an automatic failover.
fn describe_detection(
    run: TracedRun<'_>,
    record: &FailoverRecord,
    details: &ClusterDetails,
) -> BTreeMap<Phase, String> {
    let mut reasons = BTreeMap::new();
    if let Some(suspicion) = record.detection.suspicion {
        reasons.insert(Phase::Silence, describe_silence(run, record, suspicion));
    }
    if let Some(agreement) = record.detection.agreement {
        let name = run.names.host_name(agreement.by);
        let reason = tr!(
            "until {name} knows from gossip that a majority suspects it",
            "直到 {name} 从 gossip 得知多数主节点都怀疑它"
        );
        reasons.insert(Phase::Agreement, reason);
    }
    reasons.insert(Phase::FailedAttempt, describe_failed_attempt(run, record, details));
    if let Some(reason) = describe_election_delay(run, record, details) {
        reasons.insert(Phase::ElectionDelay, reason);
    }
    reasons
}

fn describe_silence(run: TracedRun<'_>, record: &FailoverRecord, first: FirstSuspicion) -> String {
    let name = run.names.host_name(first.by);
    let timeout = first.timeout_ms.unwrap_or_default();
    let is_start_unknown = record.detection.trigger.is_none() && record.began() == first.at;
    if is_start_unknown {
        tr!(
            "not measured, because no fault is known. Times count from when {name} had waited \
                 {timeout} ms without an answer",
            "没有找到对应的故障，无法测量。时间从 {name} 等了 {timeout} ms 仍没有回应时算起"
        )
    } else {
        tr!(
            "until the first node, {name}, has waited {timeout} ms without an answer",
            "直到 {name} 作为第一个节点等了 {timeout} ms 仍没有回应"
        )
    }
}

fn describe_failed_attempt(
    run: TracedRun<'_>,
    record: &FailoverRecord,
    details: &ClusterDetails,
) -> String {
    let earlier = details.delays.earlier_election.zip(details.delays.held);
    let Some((winner, (at, held))) = record.winner_host().zip(earlier) else {
        return tr!(
            "an election without a majority, and the wait before the next one",
            "一次没有得到多数票的选举，以及下一次之前的等待"
        );
    };
    let winner = run.names.host_name(winner);
    let held = held.as_ms();
    let at = at.since(run.trace.time_zero()).readable();
    tr!(
        "{winner} may not ask for {held} ms, because it has lost an election at {at}",
        "{winner} 有 {held} ms 不能请求投票：它在 {at} 的选举中落选了"
    )
}

fn describe_election_delay(
    run: TracedRun<'_>,
    record: &FailoverRecord,
    details: &ClusterDetails,
) -> Option<String> {
    let plan = details.winning_plan?;
    let host = record.winner_host()?;
    let winner = run.names.host_name(host);
    let delay = plan.delay_ms;
    // An upgrade may have changed the formula.
    let rules = rules_at(run.trace, run.plan, host, plan.scheduled);
    let parts = words::describe_delay(&rules, details.winner_timeout?, delay);
    let mut reason = tr!("{winner} waits {delay} ms: {parts}", "{winner} 等待 {delay} ms：{parts}");
    if let Some(held) = details.delays.held
        && details.delays.earlier_election.is_none()
    {
        reason = tr!(
            "{winner} may not ask for {} ms, because its data is too old for \
             cluster-replica-validity-factor; then {reason}",
            "{winner} 有 {} ms 不能请求投票：数据对 cluster-replica-validity-factor 来说太旧；\
             然后 {reason}",
            held.as_ms()
        );
    }
    if details.is_cluster_down {
        reason = tr!(
            "{reason}; meanwhile, all masters refuse writes",
            "{reason}；这期间所有主节点都拒绝写入"
        );
    }
    Some(reason)
}

/// Describes the phases up to the election of a manual failover.
fn describe_handover() -> BTreeMap<Phase, String> {
    let request =
        tr!("until the master gets the request and pauses writes", "直到主节点收到请求并暂停写入");
    let offset = tr!(
        "until the replica knows the offset at which its master stopped",
        "直到从节点知道主节点停在哪个偏移量"
    );
    let catch_up =
        tr!("until the replica has all of its master's data", "直到从节点追平主节点的数据");
    BTreeMap::from([
        (Phase::Request, request),
        (Phase::Offset, offset),
        (Phase::CatchUp, catch_up),
        (Phase::Start, tr!("until it asks for votes", "直到它请求投票")),
    ])
}

/// Describes the phases from the election on. `attempt` is the one that decided.
fn describe_promotion(winner: &str, attempt: Option<&AttemptRecord>) -> BTreeMap<Phase, String> {
    let votes = match attempt {
        Some(&AttemptRecord { received: 1, needed: Some(needed), .. }) => {
            tr!("1 vote for {winner}, {needed} needed", "{winner} 得到 1 票，需要 {needed} 票")
        }
        Some(&AttemptRecord { received, needed: Some(needed), .. }) => tr!(
            "{} votes for {winner}, {} needed",
            "{winner} 得到 {} 票，需要 {} 票",
            received,
            needed
        ),
        // Real logs don't record how many votes were needed.
        _ => {
            tr!(
                "{} votes for {winner}",
                "{winner} 得到 {} 票",
                attempt.map_or(0, |it| it.granted())
            )
        }
    };
    let serves = tr!("{winner} starts to serve the slots", "{winner} 开始服务这些槽");
    let spreads = tr!(
        "until the last running node knows who serves the slots",
        "直到最后一个运行中的节点知道这些槽由谁负责"
    );
    BTreeMap::from([
        (Phase::Votes, votes),
        (Phase::FirstWrite, serves),
        (Phase::Propagation, spreads),
    ])
}
