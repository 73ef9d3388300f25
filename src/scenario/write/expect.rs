//! Formats expectations as the keys and values of `expect`.

use toml_edit::Key;

use super::steps::node_table;
use super::{quoted, table, time, words};
use crate::Scenario;
use engine::check::expect::{REFUSALS, ReplyWanted, SlotsWanted, WritesWanted};
use engine::check::{Count, Expect, Pattern, Role};

/// Formats all expectations without their line numbers, so that two scenarios can be compared.
pub(super) fn expectations(scenario: &Scenario) -> String {
    scenario.script.expectations.iter().map(|e| format!("{} {:?}\n", e.at, e.expect)).collect()
}

/// Formats a node's name as a key, in quotes if it needs them.
fn key(node: &str) -> String {
    Key::new(node).to_string()
}

fn count(n: Count) -> String {
    match n {
        Count::Exactly(n) => n.to_string(),
        Count::AtLeast(n) => quoted(&format!(">= {n}")),
        Count::AtMost(n) => quoted(&format!("<= {n}")),
    }
}

pub(super) fn pattern(event: &Pattern) -> [(&'static str, Option<String>); 3] {
    [
        ("what", Some(quoted(event.name()))),
        ("on", event.on.as_deref().map(quoted)),
        ("about", event.about.as_deref().map(quoted)),
    ]
}

/// Returns the key and value of an expectation.
pub(crate) fn expectation(expect: &Expect) -> (&'static str, String) {
    let node_or_all = |node: &Option<String>, value: String| {
        format!("{{ {} = {value} }}", key(node.as_deref().unwrap_or("all")))
    };
    let text = |t: &Option<String>| t.as_deref().map(quoted);
    match expect {
        Expect::ClusterState { node, ok } => {
            ("cluster-state", node_or_all(node, quoted(if *ok { "ok" } else { "fail" })))
        }
        Expect::Role { node, role } => {
            let role = match role {
                Role::Master => "master".to_string(),
                Role::Replica => "replica".into(),
                Role::ReplicaOf(of) => format!("replica of {of}"),
                Role::Down => "down".into(),
            };
            ("role", format!("{{ {} = {} }}", key(node), quoted(&role)))
        }
        Expect::Slots { node, want } => {
            let want = match want {
                SlotsWanted::Count(n) => count(*n),
                SlotsWanted::These(set) => quoted(&set.to_string()),
            };
            ("slots", format!("{{ {} = {want} }}", key(node)))
        }
        Expect::Epoch { node, want } => ("epoch", node_or_all(node, count(*want))),
        Expect::Failover { of, by, within } => {
            let by = (!by.is_empty()).then(|| words(by));
            (
                "failover",
                table(&[("of", Some(quoted(of))), ("by", by), ("within", within.map(time))]),
            )
        }
        Expect::NoFailover { of } => ("no-failover", quoted(of.as_deref().unwrap_or("any"))),
        Expect::Refused { node, why } => {
            let why = REFUSALS.iter().find(|(_, w)| w == why).map_or("", |(name, _)| name);
            ("refused", node_table(node, &[("why", Some(quoted(why)))]))
        }
        Expect::Migrated { node, to } => ("migrated", node_table(node, &[("to", text(to))])),
        Expect::Knows { who, node, knows } => {
            (if *knows { "known" } else { "forgotten" }, node_or_all(who, quoted(node)))
        }
        Expect::Writes(wanted) => ("writes", writes(wanted)),
        Expect::Link { node, up } => {
            ("link", format!("{{ {} = {} }}", key(node), quoted(if *up { "up" } else { "down" })))
        }
        Expect::Key { node, key, value } => {
            ("key", node_table(node, &[("name", Some(quoted(key))), ("value", text(value))]))
        }
        Expect::Health { node, overall } => ("health", node_or_all(node, quoted(overall.name()))),
        Expect::RedisCli { exit, prints } => {
            ("redis-cli", table(&[("exit", exit.map(|n| n.to_string())), ("prints", text(prints))]))
        }
        Expect::Reply { node, want } => {
            let want = match want {
                ReplyWanted::Is(t) => ("is", Some(quoted(t))),
                ReplyWanted::StartsWith(t) => ("starts", Some(quoted(t))),
                ReplyWanted::Contains(t) => ("contains", Some(quoted(t))),
            };
            ("reply", node_table(node, &[want]))
        }
        Expect::Happened { what, times, since } => {
            let mut pairs = pattern(what).to_vec();
            pairs.push(("times", (*times != Count::AtLeast(1)).then(|| count(*times))));
            pairs.push(("since", since.map(time)));
            ("happened", table(&pairs))
        }
        Expect::Order(list) => {
            let parts: Vec<String> = list.iter().map(|p| table(&pattern(p))).collect();
            ("order", format!("[{}]", parts.join(", ")))
        }
        Expect::Agreement => ("agreement", "true".into()),
    }
}

fn writes(wanted: &WritesWanted) -> String {
    let mut pairs = vec![("client", wanted.client.as_deref().map(quoted))];
    let names = ["acked", "kept", "lost", "refused", "unknown", "unserved", "stale-reads"];
    for (name, number) in names.into_iter().zip(wanted.counts) {
        pairs.push((name, number.map(count)));
    }
    let mut causes = Vec::new();
    for (cause, number) in &wanted.lost_by {
        causes.push(format!("{} = {}", quoted(cause.name()), count(*number)));
    }
    if !causes.is_empty() {
        pairs.push(("lost-by", Some(format!("{{ {} }}", causes.join(", ")))));
    }
    table(&pairs)
}
