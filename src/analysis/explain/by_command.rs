//! Sentences about commands that have replaced no master: a `REPLICAOF NO ONE` beside a running
//! master, and a `CLUSTER FAILOVER` that times out.

use std::collections::BTreeMap;

use crate::account::Account;
use crate::account::failovers::{
    AttemptRecord, EventKind, FailoverEvent, FailoverRecord, SecondMaster, TracedRun,
};
use engine::base::{SimTime, tr};
use engine::trace::HostId;
use support::{Order as _, abbreviated_names};

/// A `CLUSTER FAILOVER` that its replica gave up.
struct Timeout<'a> {
    at: SimTime,
    replica: HostId,
    /// `None` if the replica never asked for votes.
    election: Option<&'a AttemptRecord>,
}

pub(super) fn remarks(run: TracedRun<'_>, account: &Account) -> Vec<String> {
    let failovers = &account.failovers;
    let mut remarks = Vec::new();
    for &second in &failovers.second_masters {
        remarks.push(describe_second_master(run, second));
    }
    let mut all = Vec::from_iter(failovers.records.iter().flat_map(|record| timeouts(record)));
    all.order_by_key(|timeout| timeout.at);
    let mut split: BTreeMap<u64, Vec<HostId>> = BTreeMap::new();
    for timeout in &all {
        match timeout.election {
            Some(election) if is_split_vote(election) => {
                let rivals = election.rivals.iter().copied();
                split.insert(election.epoch, rivals.chain([timeout.replica]).collect());
            }
            // The report already has the failure of an operator's command.
            _ if account.operations.all.iter().any(|it| it.span.to == timeout.at) => {}
            _ => remarks.push(describe_timeout(run, timeout)),
        }
    }
    for (epoch, candidates) in split {
        let is_in_epoch = |it: &&Timeout<'_>| it.election.is_some_and(|it| it.epoch == epoch);
        let losers = all.iter().filter(is_in_epoch).map(|timeout| timeout.replica);
        remarks.push(describe_split_vote(run, losers.collect(), candidates));
    }
    remarks
}

fn timeouts(record: &FailoverRecord) -> Vec<Timeout<'_>> {
    let mut commands: BTreeMap<HostId, SimTime> = BTreeMap::new();
    let mut timeouts = Vec::new();
    for &FailoverEvent { at, host, kind, .. } in &record.events {
        if kind.is_command() {
            commands.insert(host, at);
        } else if kind == EventKind::CommandTimesOut
            && let Some(&since) = commands.get(&host)
        {
            let mut own = record.attempts.iter().filter(|attempt| attempt.candidate == host);
            let election = own.rfind(|attempt| (since..=at).contains(&attempt.began));
            timeouts.push(Timeout { at, replica: host, election });
        }
    }
    timeouts
}

fn is_split_vote(election: &AttemptRecord) -> bool {
    !election.rivals.is_empty() && election.denied() > 0
}

fn describe_second_master(run: TracedRun<'_>, second: SecondMaster) -> String {
    let old = run.names.host_name(second.old);
    let new = run.names.host_name(second.new);
    tr!(
        "At {}, a command made {new} a master while {old} was running.",
        "在 {} 时，一条命令让 {new} 成为主节点，而 {old} 仍在运行。",
        second.at.since(run.trace.time_zero()).rounded()
    )
}

fn describe_timeout(run: TracedRun<'_>, timeout: &Timeout<'_>) -> String {
    tr!(
        "At {}, CLUSTER FAILOVER on {} timed out.",
        "在 {} 时，{} 上的 CLUSTER FAILOVER 超时。",
        timeout.at.since(run.trace.time_zero()).rounded(),
        run.names.host_name(timeout.replica)
    )
}

fn describe_split_vote(run: TracedRun<'_>, losers: Vec<HostId>, candidates: Vec<HostId>) -> String {
    let [losers, candidates] = [losers, candidates].map(|mut hosts| {
        hosts.sort();
        abbreviated_names(&Vec::from_iter(hosts.iter().map(|&host| run.names.host_name(host))))
    });
    let reason = if losers == candidates {
        tr!("they asked in the same epoch", "它们在同一个纪元请求投票")
    } else {
        tr!("{candidates} asked in the same epoch", "{candidates} 在同一个纪元请求投票")
    };
    tr!(
        "CLUSTER FAILOVER timed out on {losers}, because {reason} and split the votes. Send the \
         commands one by one.",
        "{losers} 上的 CLUSTER FAILOVER 超时：{reason}，选票被瓜分。请逐个发送这些命令。"
    )
}
