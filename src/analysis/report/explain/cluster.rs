//! The details of failovers in a cluster: phases, chain of causes, votes and mechanisms.

use super::details::{MAX_IN_DETAIL, add_mechanisms, add_reasons};
use crate::account::failovers::Failovers;
use crate::explain::{self, Ballot, ChainLink, Failover};
use engine::base::{SimTime, tr};
use engine::rerun::first_master;
use engine::trace::text::{denied, localized_headline};
use engine::world::World;
use support::{Cell, Column, Report, Table, Tone, abbreviated_names};

pub(super) fn add(report: &mut Report, w: &World, failovers: &Failovers) {
    let mut all = explain::analyse(w, failovers);
    if all.len() > MAX_IN_DETAIL {
        report.heading(tr!("The slowest failover:", "最慢的一次故障转移："));
        let slowest = all
            .into_iter()
            .max_by_key(|(failover, _)| (failover.outage().is_none(), failover.outage()));
        all = slowest.into_iter().collect();
    }
    for (failover, recap) in &all {
        report.heading(recap.sentence());
        add_reasons(report, recap);
        add_chain(report, w, failover);
        for ballot in &failover.ballots {
            add_ballot(report, w, failover, ballot);
        }
        report.blank();
        for loser in &failover.losers {
            report.item(loser.text(&w.names));
        }
        add_mechanisms(report, &mechanisms(w, failover));
    }
}

/// Says which master `redis-cli` has given each replica.
pub(super) fn add_replica_assignments(report: &mut Report, w: &World) {
    let mut pairs = Vec::new();
    for replica in w.node_hosts() {
        let Some(master) = first_master(w, replica) else { continue };
        let [replica, master] = [replica, master].map(|host| w.names.host_name(host));
        pairs.push(tr!("{replica} follows {master}", "{replica} 跟随 {master}"));
    }
    report.aside(tr!("With this seed, {}.", "用这个种子时，{}。", abbreviated_names(&pairs)));
}

pub fn mechanisms(w: &World, failover: &Failover) -> Vec<String> {
    let rules = failover.rules(&w.trace, &w.plan);
    failover.mechanisms.iter().map(|mechanism| mechanism.text_by(&w.names, &rules)).collect()
}

fn add_chain(report: &mut Report, w: &World, failover: &Failover) {
    let mut table = Table::new([
        Column::right(tr!("time", "时间")),
        Column::right(tr!("gap", "间隔")),
        Column::left(tr!("chain of causes", "因果链")),
    ]);
    let mut last = failover.injected_at;
    for ChainLink { event, why } in failover.chain_links(w) {
        let gap = if event.at > last {
            format!("+{}", event.at.since(last).readable())
        } else {
            String::new()
        };
        let what = localized_headline(&event.fact, &w.names);
        let host = w.names.host_name(event.host);
        table.row([event.at.since(failover.injected_at).readable(), gap, format!("{host} {what}")]);
        if let Some(why) = why {
            table.row([Cell::default(), Cell::default(), Cell::new(Tone::Dim, format!("  {why}"))]);
        }
        last = event.at;
    }
    report.blank();
    report.table(table);
}

fn add_ballot(report: &mut Report, w: &World, failover: &Failover, ballot: &Ballot) {
    let name = |host| w.names.host_name(host).to_string();
    let candidate = name(ballot.candidate);
    let at = ballot.started.since(failover.injected_at).readable();
    let epoch = ballot.epoch;
    report.blank();
    report.text(if ballot.won {
        tr!(
            "At {at}, {candidate} asked for votes in epoch {epoch}, and won:",
            "{candidate} 在 {at} 时请求纪元 {epoch} 的投票，并当选："
        )
    } else {
        tr!(
            "At {at}, {candidate} asked for votes in epoch {epoch}, and did not win:",
            "{candidate} 在 {at} 时请求纪元 {epoch} 的投票，没有当选："
        )
    });
    let mut table = Table::new([Column::left(""), Column::right(""), Column::left("")]);
    let after = |at: SimTime| format!("+{}", at.since(ballot.started).readable());
    for &(by, at) in &ballot.granted {
        table.row([name(by), after(at), tr!("yes", "同意")]);
    }
    for refusal in &ballot.denied {
        let why = denied(&refusal.why);
        table.row([name(refusal.by), after(refusal.at), tr!("no: {why}", "拒绝：{why}")]);
    }
    for &host in &ballot.silent {
        let is_empty =
            w.bus(host).is_some_and(|bus| bus.me().is_master() && bus.me().numslots == 0);
        let why = if is_empty {
            tr!("has no slots, so it has no vote", "没有槽，所以没有投票权")
        } else {
            tr!("does not answer", "没有回应")
        };
        table.row([name(host), String::new(), why]);
    }
    report.table(table);
}
