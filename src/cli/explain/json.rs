//! `explain --format json`. Times are in ms since the fault or command that began each failover.

use serde_json::{Value, json};

use super::cluster::{explain_event, mechanisms};
use super::plan::Rehearsed;
use crate::base::{Dur, SimTime};
use crate::cli::{ending::Ending, outages::ServiceJson};
use crate::explain::recap::Recap;
use crate::explain::sentinel::{self, Attempt, Placement, placements_now};
use crate::explain::summary::{Lost, other_lost_masters};
use crate::explain::{self, Failover, Phase};
use crate::scenario::Scenario;
use crate::service::Account;
use crate::trace::HostId;
use crate::trace::text::{denied, headline};
use crate::world::World;

pub(super) fn of(
    scenario: &Scenario,
    w: &World,
    ending: &Ending<'_>,
    rehearsed: Option<&Rehearsed>,
) -> Value {
    let directory = &ending.directory;
    let mut all = json!({ "scenario": scenario.title, "seed": scenario.seed });
    all["verdict"] = json!(ending.json());
    all["service"] = json!(ServiceJson::of(w));
    all["advice"] = json!(rehearsed.map(|rehearsed| rehearsed.advice.json(directory)));
    if w.plan.has_sentinels() {
        all["sentinel"] = sentinel_json(w);
        return all;
    }
    let outlook = rehearsed.map(|rehearsed| rehearsed.sentences(directory)).unwrap_or_default();
    let (failovers, mut recaps): (Vec<Failover>, Vec<Recap>) =
        explain::analyse(w).into_iter().unzip();
    let account = Account::of(w);
    for recap in &mut recaps {
        recap.link_to(w, &account);
    }
    let described = failovers.iter().zip(&recaps);
    all["failovers"] =
        described.map(|(failover, recap)| failover_json(failover, recap, w, &outlook)).collect();
    let away = explain::absences(&w.trace, &w.names, &w.plan, &failovers);
    let describe = |lost: Lost| {
        let hindrances = [&lost.causes[..], &outlook].concat();
        json!({ "masters": lost.masters, "hindrances": hindrances })
    };
    all["unserved"] = other_lost_masters(w, &failovers, &away).into_iter().map(describe).collect();
    all
}

/// Converts µs to ms with one decimal.
fn ms(us: i64) -> Value {
    json!((us as f64 / 1000.0 * 10.0).round() / 10.0)
}

/// Returns the outage that a failover explains: 0 if there was none, and nothing if it is not over.
fn outage(recap: &Recap) -> Option<Value> {
    match recap.outage {
        Some(outage) => outage.is_over.then(|| ms(outage.length().0 as i64)),
        None => recap.successor.is_some().then(|| ms(0)),
    }
}

/// Returns why the master was not replaced and the `outlook`, or nothing if it was replaced.
fn hindrances(failover: &Failover, w: &World, outlook: &[String]) -> Vec<String> {
    if failover.winner.is_some() {
        return Vec::new();
    }
    match Lost::of(w, failover.victim, Some(failover.victim_node), None) {
        Some(lost) => [&lost.causes, outlook].concat(),
        None => vec!["it is back when the run ends".into()],
    }
}

fn failover_json(failover: &Failover, recap: &Recap, w: &World, outlook: &[String]) -> Value {
    let name = |h| w.names.host_name(h).to_string();
    let at = |t: SimTime| ms(failover.since(t));
    let event = |id| {
        w.trace.get(id).map(|e| {
            json!({
                "at": at(e.at), "host": name(e.host), "what": headline(&e.fact, &w.names),
                "why": explain_event(w, failover, e),
            })
        })
    };
    let phases = failover
        .phases
        .iter()
        .map(|p| json!({ "name": p.name, "from": at(p.from), "to": at(p.to), "what": p.what }));
    let ballots = failover.ballots.iter().map(|ballot| {
        json!({
            "candidate": name(ballot.candidate), "epoch": ballot.epoch, "started": at(ballot.started),
            "won": ballot.won,
            "granted": ballot.granted.iter()
                .map(|&(h, t)| json!({ "by": name(h), "at": at(t) }))
                .collect::<Vec<_>>(),
            "denied": ballot.denied.iter()
                .map(|r| json!({ "by": name(r.by), "at": at(r.at), "why": denied(&r.why) }))
                .collect::<Vec<_>>(),
            "silent": ballot.silent.iter().map(|&h| name(h)).collect::<Vec<_>>(),
        })
    });
    json!({
        "victim": name(failover.victim), "winner": failover.winner.map(name),
        "hindrances": hindrances(failover, w, outlook),
        "phases": phases.collect::<Vec<_>>(),
        "chain": failover.chain.iter().filter_map(|&id| event(id)).collect::<Vec<_>>(),
        "ballots": ballots.collect::<Vec<_>>(),
        "losers": failover.losers.iter().map(|l| l.text(&w.names)).collect::<Vec<_>>(),
        "seen_here": mechanisms(w, failover),
        "outage": outage(recap),
    })
}

/// Returns the failover attempts as JSON, along with a table for each monitored master that shows
/// which hosts can fail without blocking a failover.
fn sentinel_json(w: &World) -> Value {
    let all = sentinel::analyse(&w.trace, &w.names, &w.plan);
    let attempts: Vec<Value> =
        all.iter().map(|(attempt, recap)| attempt_json(attempt, recap, w)).collect();
    let table = |placement: &Placement| {
        let rows = placement.rows.iter().map(|row| {
            json!({
                "lost": row.lost, "sentinels_left": row.sentinels_left, "detects": row.detects,
                "authorises": row.authorises, "master_lost": row.master_lost,
                "replicas_left": row.replicas_left, "verdict": row.verdict(),
            })
        });
        let hosts: serde_json::Map<String, Value> =
            placement.hosts.iter().map(|(host, what)| (host.clone(), json!(what))).collect();
        json!({
            "group": placement.group, "sentinels": placement.sentinels, "gone": placement.gone, "quorum": placement.quorum,
            "votes_needed": placement.needed,
            "hosts": hosts, "rows": rows.collect::<Vec<_>>(),
        })
    };
    let tables: Vec<Value> = placements_now(w).iter().map(table).collect();
    json!({ "attempts": attempts, "placements": tables })
}

fn attempt_json(attempt: &Attempt, recap: &Recap, w: &World) -> Value {
    let name = |h: HostId| w.names.host_name(h).to_string();
    let at = |t: SimTime| ms(attempt.since(t));
    let cause = attempt.injected.and_then(|id| w.trace.get(id));
    let phase =
        |p: &Phase| json!({ "name": p.name, "from": at(p.from), "to": at(p.to), "what": p.what });
    let votes = attempt.votes.iter().map(|vote| {
        json!({
            "of": name(vote.of), "at": vote.at.map(at), "granted": vote.granted, "heard": vote.heard.map(at),
            "why": vote.why,
        })
    });
    let choice = attempt.choice.iter().map(|replica| {
        json!({
            "address": format!("{}:{}", replica.at.address(), replica.at.port), "priority": replica.priority,
            "offset": replica.offset,
            "runid": replica.runid, "not_possible": replica.unfit.map(|u| u.text()),
        })
    });
    let clocks = attempt.clocks.iter().map(|clock| {
        json!({
            "host": name(clock.host), "name": clock.name, "from": at(clock.from), "due": at(clock.due),
            "ended": at(clock.ended),
            "struck": clock.struck(), "what": clock.what,
        })
    });
    json!({
        "group": attempt.group, "by": name(attempt.by), "epoch": attempt.epoch, "manual": attempt.manual,
        "master": attempt.master,
        "cause": cause.map(|e| format!("{} {}", name(e.host), headline(&e.fact, &w.names))),
        "began": at(attempt.began), "ended": at(attempt.ended), "outcome": attempt.outcome.word(),
        "result": attempt.outcome.text(),
        "phases": attempt.phases.iter().map(phase).collect::<Vec<_>>(),
        "votes": votes.collect::<Vec<_>>(),
        "replicas": choice.collect::<Vec<_>>(), "clocks": clocks.collect::<Vec<_>>(),
        "seen_here": attempt.mechanisms,
        "outage": recap.milestones.outage().map(|Dur(us)| ms(us as i64)),
    })
}
