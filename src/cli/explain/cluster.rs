//! The details of failovers in a cluster: phases, chain of causes, votes and mechanisms.

use super::{MOST_IN_DETAIL, add_mechanisms, add_reasons};
use crate::base::{Id as _, Lang, SimTime, tr};
use crate::explain::{self, Ballot, Failover};
use crate::redis::bus::node::flag;
use crate::report::{Cell, Column, Report, Table, Tone};
use crate::trace::text::{denied_in, headline_in};
use crate::trace::{Event, Fact, FailoverKind};
use crate::world::World;

pub(super) fn add(report: &mut Report, w: &World) {
    let mut all = explain::analyse(w);
    if all.len() > MOST_IN_DETAIL {
        report.heading(tr!("The slowest failover:", "最慢的一次故障转移："));
        let slowest = all.into_iter().max_by_key(|(f, _)| (f.outage().is_none(), f.outage()));
        all = slowest.into_iter().collect();
    }
    for (f, recap) in &all {
        report.heading(recap.sentence());
        add_reasons(report, recap);
        add_chain(report, w, f);
        for ballot in &f.ballots {
            add_ballot(report, w, f, ballot);
        }
        report.blank();
        for loser in &f.losers {
            report.item(loser.text(&w.names));
        }
        add_mechanisms(report, &mechanisms(w, f));
    }
}

pub(super) fn mechanisms(w: &World, f: &Failover) -> Vec<String> {
    let rules = f.rules(&w.trace, &w.plan);
    f.mechanisms.iter().map(|mechanism| mechanism.text_by(&w.names, &rules)).collect()
}

/// Explains an event by the rules of the version that its node runs.
pub(super) fn why(w: &World, f: &Failover, e: &Event) -> Option<String> {
    if matches!(e.fact, Fact::ElectionScheduled { .. }) && f.kind != FailoverKind::Automatic {
        return Some(tr!(
            "A failover by command skips the delay.",
            "由命令发起的故障转移不必等待。"
        ));
    }
    let node = w.plan.nodes.get(e.host.index())?;
    let rules = explain::rules_at(&w.trace, &w.plan, e.host, e.at);
    explain::why_by(&e.fact, &rules, node.conf.cluster_node_timeout)
}

fn add_chain(report: &mut Report, w: &World, f: &Failover) {
    let mut table = Table::new([
        Column::right(tr!("time", "时间")),
        Column::right(tr!("gap", "间隔")),
        Column::left(tr!("chain of causes", "因果链")),
    ]);
    let mut last = f.injected_at;
    for e in f.chain.iter().filter_map(|&id| w.trace.get(id)) {
        let gap =
            if e.at > last { format!("+{}", e.at.since(last).rounded()) } else { String::new() };
        let what = headline_in(&e.fact, &w.names, Lang::current());
        let host = w.names.host_name(e.host);
        table.row([e.at.since(f.injected_at).rounded(), gap, format!("{host} {what}")]);
        if let Some(why) = why(w, f, e) {
            table.row([Cell::default(), Cell::default(), Cell::new(Tone::Dim, format!("  {why}"))]);
        }
        last = e.at;
    }
    report.blank();
    report.table(table);
}

fn add_ballot(report: &mut Report, w: &World, f: &Failover, ballot: &Ballot) {
    let name = |host| w.names.host_name(host).to_string();
    let candidate = name(ballot.candidate);
    let at = ballot.started.since(f.injected_at).rounded();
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
    let after = |at: SimTime| format!("+{}", at.since(ballot.started).rounded());
    for &(by, at) in &ballot.granted {
        table.row([name(by), after(at), tr!("yes", "同意")]);
    }
    for refusal in &ballot.denied {
        let why = denied_in(&refusal.why, Lang::current());
        table.row([name(refusal.by), after(refusal.at), tr!("no: {why}", "拒绝：{why}")]);
    }
    for &host in &ballot.silent {
        let is_empty =
            w.bus(host).is_some_and(|bus| bus.me().is(flag::MASTER) && bus.me().numslots == 0);
        let why = if is_empty {
            tr!("has no slots, so it has no vote", "没有槽，所以没有投票权")
        } else {
            tr!("does not answer", "没有回应")
        };
        table.row([name(host), String::new(), why]);
    }
    report.table(table);
}
