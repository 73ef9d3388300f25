//! The shell commands that configure the servers, connect them, and start their clients.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::sync::Arc;

use super::templates::{WRITERS, fill};
use super::{port_of, sleep_command};
use crate::servers::login::Login;
use engine::base::Dur;
use engine::check::{Outcome, Role, ledger, role_of};
use engine::world::World;
use engine::world::conf_file::Site;
use engine::world::plan::{Formation, NodeSpec, Plan};
use scenario::Scenario;
use slot::{SlotSet, key_slot};
use support::shell_quote;

/// Begins a loop over the ports of the running servers.
const EACH: &str = "for p in $started; do";

/// Replaces `$cli` with a program that logs in as `$user`.
const WRAP_CLI: &str = r#"cli=$dir/cli
printf '#!/bin/sh\nexec "$real_cli" --user "$user" "$@"\n' > "$cli" && chmod +x "$cli""#;

/// Returns the `case` branches of the shell function that prints a server's configuration.
/// Identical configurations share a branch.
pub(super) fn configurations(plan: &Plan) -> String {
    let mut known: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for node in &plan.nodes {
        known.entry(node.conf_text(Site::Script)).or_default().push(node.conf.port.to_string());
    }
    let branch = |(text, ports): (String, Vec<String>)| {
        format!("    {}) cat <<'END' ;;\n{text}END\n", ports.join(" | "))
    };
    known.into_iter().map(branch).collect()
}

/// Returns the commands that start the servers and recreate the deployment of `w`.
pub(super) fn formation_commands(w: &World, plan: &Plan) -> String {
    let nodes = plan.nodes.iter().filter(|node| node.start.is_by_itself());
    let ports = Vec::from_iter(nodes.clone().map(|node| node.conf.port.to_string()));
    let members = Vec::from_iter(nodes.filter(|node| node.conf.cluster_enabled));
    let mut lines = Vec::new();
    if let Some(login) = plan.nodes.iter().filter_map(Login::of).find(|it| !it.is_anonymous()) {
        lines.push(format!("export REDISCLI_AUTH={}", shell_quote(&login.password)));
        if let Some(user) = login.user {
            // redis-cli has no variable for the user.
            lines.push(format!("export real_cli=\"$cli\" user={}", shell_quote(&user)));
            lines.push(WRAP_CLI.into());
        }
    }
    lines.extend([
        format!("started=\"{}\"", ports.join(" ")),
        format!("{EACH} start \"$p\"; done"),
        format!("{EACH} logged 'Ready to accept|Sentinel ID' \"$p\"; done"),
    ]);
    let mut calm = Dur::ZERO;
    if let Some(first) = members.first() {
        lines.extend(cluster_commands(w, plan, &members));
        // Each node hears from all others within half a node timeout.
        calm = Dur::ms(first.conf.cluster_node_timeout / 2) + Dur::secs(3);
    } else if plan.formation != Formation::None {
        // Sentinels find each other and the replicas within 10 s.
        calm = Dur::secs(15);
    }
    lines.push(sleep_command(calm));
    let mut out = String::new();
    for line in lines.iter().flat_map(|line| line.lines()) {
        let _ = writeln!(out, "    {line}");
    }
    out
}

/// Returns the commands that give the members of a cluster their slots and roles in `w`.
fn cluster_commands(w: &World, plan: &Plan, members: &[&NodeSpec]) -> Vec<String> {
    let mut lines = Vec::new();
    let mut epoch = 0;
    let mut replicas = Vec::new();
    let mut synced = Vec::new();
    for node in members {
        let port = node.conf.port;
        if let Role::ReplicaOf(master) = role_of(w, &node.name) {
            let master = port_of(plan, &master).unwrap_or(0);
            replicas.push(format!("await {port} OK cluster replicate \"$(node_id {master})\""));
            synced.push(format!("await {port} master_link_status:up info replication"));
            continue;
        }
        epoch += 1;
        lines.push(format!("ask {port} cluster set-config-epoch {epoch}"));
        for range in slots_of(w, &node.name).map(|slots| slots.ranges()).unwrap_or_default() {
            let (first, last) = range.into_inner();
            lines.push(format!("ask {port} cluster addslots $(seq {first} {last})"));
        }
    }
    let first_port = members[0].conf.port;
    let count = members.len();
    lines.push(format!("{EACH} ask \"$p\" cluster meet 127.0.0.1 {first_port}; done"));
    lines.push(format!("{EACH} await \"$p\" cluster_known_nodes:{count} cluster info; done"));
    lines.push(format!("{EACH} ask \"$p\" cluster myid > \"$dir/$p/id\"; done"));
    lines.extend(replicas.into_iter().chain(synced));
    lines.push(format!("{EACH} await \"$p\" cluster_state:ok cluster info; done"));
    lines
}

/// Returns shell commands that stand in for the scenario's clients. Each data node gets a writer
/// that uses a key in its shard. The combined write rate to the masters matches that of the
/// simulated clients.
pub(super) fn writers(
    scenario: &Scenario,
    plan: &Plan,
    formed: &World,
    outcome: &Outcome,
) -> String {
    let data = plan.nodes.iter().filter(|node| node.sentinel.is_none());
    let keys: Vec<(u16, String)> =
        data.filter_map(|node| Some((node.conf.port, key_in_shard(formed, node)?))).collect();
    let shards = keys.iter().map(|(_, key)| key).collect::<BTreeSet<_>>().len() as u64;
    let sent = ledger(&outcome.world, &outcome.book, None).sent.max(1);
    let interval = format!("{:.4}", (scenario.script.over().0 * shards / sent) as f64 / 1e6);
    let starts: String =
        keys.iter().map(|(port, key)| format!("writer {port} {key} &\n")).collect();
    fill(WRITERS, &[("@INTERVAL@", &interval), ("@STARTS@", &starts)])
}

/// Returns a key that belongs to the node's shard.
fn key_in_shard(formed: &World, node: &NodeSpec) -> Option<String> {
    let slots = match role_of(formed, &node.name) {
        Role::ReplicaOf(master) => slots_of(formed, &master),
        _ => slots_of(formed, &node.name),
    };
    let mut keys = (0..1_000_000).map(|k| format!("k{k}"));
    keys.find(|key| slots.is_none_or(|slots| slots.contains(key_slot(key.as_bytes()))))
}

/// Returns the slots that a node claims. `None` outside a cluster.
fn slots_of<'a>(w: &'a World, node: &str) -> Option<&'a Arc<SlotSet>> {
    let bus = w.bus(w.host(node)?)?;
    Some(w.names.slots(bus.me().slots))
}
