//! A snapshot of the deployment, in the form that the page draws.

use serde_json::{Value, json};

use crate::base::{Id, Lang};
use crate::check::{Ledger, ledger::clients};
use crate::player::words;
use crate::world::probe::view::{NodeView, Observer, Opinion, Role, SlotRun, SlotState};
use crate::world::{World, probe::beliefs::Beliefs};

pub fn picture(w: &World, by: Observer, ledger: Option<&Ledger>, lang: Lang) -> Value {
    let view = w.view_in(by, lang);
    let who = match by {
        Observer::Truth => None,
        Observer::Node(host) => Some(host),
    };
    let waits = w.waits();
    let beliefs =
        if view.nodes.iter().any(|n| n.doubts > 0) { w.beliefs() } else { Beliefs::default() };
    let nodes = view.nodes.iter().enumerate().map(|(i, n)| {
        let mut shown = node(n, lang);
        let waiting = waits
            .iter()
            .filter(|wait| wait.of.index() == i && who.is_none_or(|who| who == wait.by));
        shown["patience"] = waiting.map(|wait| wait.left.0).min().into();
        let doubts =
            |by: &usize| beliefs.get(*by, i).is_some_and(|b| b.opinion > Opinion::Stranger);
        shown["doubters"] = (0..beliefs.rows.len()).filter(doubts).collect::<Vec<_>>().into();
        shown
    });
    json!({
        "runs": view.observer_runs,
        "nodes": nodes.collect::<Vec<_>>(),
        "slots": view.slots.iter().map(slots).collect::<Vec<_>>(),
        "health": view.health.level.word(),
        "issues": view.health.issues,
        "epoch": view.health.current_epoch,
        "cuts": w.net.cuts.keys().map(|(from, to)| json!([from.0, to.0])).collect::<Vec<_>>(),
        "clients": clients(w).map(|(_, c)| client(c)).collect::<Vec<_>>(),
        "writes": ledger.map(writes),
    })
}

fn node(n: &NodeView, lang: Lang) -> Value {
    json!({
        "name": n.name,
        "role": role(n.role),
        "master": n.master,
        "process": n.process.word(),
        "does": words::process(n.process).get(lang),
        "opinion": n.opinion.word(),
        "doubts": n.doubts,
        "slots": n.slots,
        "epoch": n.epoch,
        "lag": n.lag,
        "link": n.link,
    })
}

pub fn role(r: Role) -> &'static str {
    match r {
        Role::Master => "master",
        Role::Replica => "replica",
        Role::Sentinel => "sentinel",
        Role::Unknown => "unknown",
    }
}

/// Returns a slot range's first and last slot, owner index and state.
fn slots(r: &SlotRun) -> Value {
    let state = match r.state {
        SlotState::Served => "served",
        SlotState::Suspected => "suspected",
        SlotState::Failed => "failed",
        SlotState::Unassigned => "unassigned",
    };
    json!([r.first, r.last, r.owner, state])
}

fn client(c: &crate::redis::tools::clients::Client) -> Value {
    let counts = c.app().map(|app| app.history.counts);
    counts.map_or(
        Value::Null,
        |n| json!({"acked": n.acked, "refused": n.refused, "unknown": n.unknown}),
    )
}

/// Serialises the clients' write counts as JSON.
pub fn writes(l: &Ledger) -> Value {
    json!({"acked": l.acked, "lost": l.lost, "refused": l.refused, "unknown": l.unknown, "unserved": l.unserved})
}
