//! `explain --format json`. Times are in ms since the fault or command that began each failover.

use serde_json::{Value, json};

use super::cluster::{mechanisms, why};
use super::plan::Rehearsed;
use crate::base::{Dur, SimTime, address};
use crate::cli::ending::Ending;
use crate::explain::recap::Recap;
use crate::explain::sentinel::{self, Attempt, Placement, placements_now};
use crate::explain::summary::{Lost, unexplained};
use crate::explain::{self, Failover, Phase};
use crate::scenario::Scenario;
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
    all["advice"] = json!(rehearsed.map(|rehearsed| rehearsed.advice.json(directory)));
    if w.plan.has_sentinels() {
        all["sentinel"] = sentinel_json(w);
        return all;
    }
    let outlook = rehearsed.map(|rehearsed| rehearsed.sentences(directory)).unwrap_or_default();
    let (failovers, recaps): (Vec<Failover>, Vec<Recap>) = explain::analyse(w).into_iter().unzip();
    let described = failovers.iter().zip(&recaps);
    all["failovers"] = described.map(|(f, recap)| failover_json(f, recap, w, &outlook)).collect();
    let away = explain::absences(&w.trace, &w.names, &w.plan, &failovers);
    let describe = |lost: Lost| {
        let hindrances = [&lost.causes[..], &outlook].concat();
        json!({ "masters": lost.masters, "hindrances": hindrances })
    };
    all["unserved"] = unexplained(w, &failovers, &away).into_iter().map(describe).collect();
    all
}

/// Converts µs to ms with one decimal.
fn ms(us: i64) -> Value {
    json!((us as f64 / 1000.0 * 10.0).round() / 10.0)
}

fn outage(recap: &Recap) -> Option<Value> {
    recap.outage().map(|Dur(us)| ms(us as i64))
}

/// Returns why the master was not replaced and the `outlook`, or nothing if it was replaced.
fn hindrances(f: &Failover, w: &World, outlook: &[String]) -> Vec<String> {
    if f.winner.is_some() {
        return Vec::new();
    }
    match Lost::of(w, f.victim, Some(f.victim_node), None) {
        Some(lost) => [&lost.causes, outlook].concat(),
        None => vec!["it is back when the run ends".into()],
    }
}

fn failover_json(f: &Failover, recap: &Recap, w: &World, outlook: &[String]) -> Value {
    let name = |h| w.names.host_name(h).to_string();
    let at = |t: SimTime| ms(f.since(t));
    let event = |id| {
        w.trace.get(id).map(|e| {
            json!({
                "at": at(e.at), "host": name(e.host), "what": headline(&e.fact, &w.names),
                "why": why(w, f, e),
            })
        })
    };
    let phases = f
        .phases
        .iter()
        .map(|p| json!({ "name": p.name, "from": at(p.from), "to": at(p.to), "what": p.what }));
    let ballots = f.ballots.iter().map(|b| {
        json!({
            "candidate": name(b.candidate), "epoch": b.epoch, "started": at(b.started),
            "won": b.won,
            "granted": b.granted.iter()
                .map(|&(h, t)| json!({ "by": name(h), "at": at(t) }))
                .collect::<Vec<_>>(),
            "denied": b.denied.iter()
                .map(|r| json!({ "by": name(r.by), "at": at(r.at), "why": denied(&r.why) }))
                .collect::<Vec<_>>(),
            "silent": b.silent.iter().map(|&h| name(h)).collect::<Vec<_>>(),
        })
    });
    json!({
        "victim": name(f.victim), "winner": f.winner.map(name),
        "hindrances": hindrances(f, w, outlook),
        "phases": phases.collect::<Vec<_>>(),
        "chain": f.chain.iter().filter_map(|&id| event(id)).collect::<Vec<_>>(),
        "ballots": ballots.collect::<Vec<_>>(),
        "losers": f.losers.iter().map(|l| l.text(&w.names)).collect::<Vec<_>>(),
        "seen_here": mechanisms(w, f),
        "outage": outage(recap),
    })
}

/// Returns the failover attempts as JSON, along with a table for each monitored master that shows
/// which hosts can fail without blocking a failover.
fn sentinel_json(w: &World) -> Value {
    let all = sentinel::analyse(&w.trace, &w.names, &w.plan);
    let attempts: Vec<Value> = all.iter().map(|(a, recap)| attempt_json(a, recap, w)).collect();
    let table = |p: &Placement| {
        let rows = p.rows.iter().map(|r| {
            json!({
                "lost": r.lost, "sentinels_left": r.sentinels_left, "detects": r.detects,
                "authorises": r.authorises, "master_lost": r.master_lost,
                "replicas_left": r.replicas_left, "verdict": r.verdict(),
            })
        });
        let hosts: serde_json::Map<String, Value> =
            p.hosts.iter().map(|(host, what)| (host.clone(), json!(what))).collect();
        json!({
            "group": p.group, "sentinels": p.sentinels, "gone": p.gone, "quorum": p.quorum,
            "votes_needed": p.needed,
            "hosts": hosts, "rows": rows.collect::<Vec<_>>(),
        })
    };
    let tables: Vec<Value> = placements_now(w).iter().map(table).collect();
    json!({ "attempts": attempts, "placements": tables })
}

fn attempt_json(a: &Attempt, recap: &Recap, w: &World) -> Value {
    let name = |h: HostId| w.names.host_name(h).to_string();
    let at = |t: SimTime| ms(a.since(t));
    let cause = a.injected.and_then(|id| w.trace.get(id));
    let phase =
        |p: &Phase| json!({ "name": p.name, "from": at(p.from), "to": at(p.to), "what": p.what });
    let votes = a.votes.iter().map(|v| {
        json!({
            "of": name(v.of), "at": v.at.map(at), "granted": v.granted, "heard": v.heard.map(at),
            "why": v.why,
        })
    });
    let choice = a.choice.iter().map(|r| {
        json!({
            "address": format!("{}:{}", address::shown(r.at.ip), r.at.port), "priority": r.priority,
            "offset": r.offset,
            "runid": r.runid, "not_possible": r.unfit.map(|u| u.text()),
        })
    });
    let clocks = a.clocks.iter().map(|c| {
        json!({
            "host": name(c.host), "name": c.name, "from": at(c.from), "due": at(c.due),
            "ended": at(c.ended),
            "struck": c.struck(), "what": c.what,
        })
    });
    json!({
        "group": a.group, "by": name(a.by), "epoch": a.epoch, "manual": a.manual,
        "master": a.master,
        "cause": cause.map(|e| format!("{} {}", name(e.host), headline(&e.fact, &w.names))),
        "began": at(a.began), "ended": at(a.ended), "outcome": a.outcome.word(),
        "result": a.outcome.text(),
        "phases": a.phases.iter().map(phase).collect::<Vec<_>>(),
        "votes": votes.collect::<Vec<_>>(),
        "replicas": choice.collect::<Vec<_>>(), "clocks": clocks.collect::<Vec<_>>(),
        "seen_here": a.mechanisms, "outage": outage(recap),
    })
}
