//! Turns the steps of a remedy into actions on a simulated world.

use super::{RemedyStep, StepArgument};
use crate::advice::machines::broken_links;
use engine::base::{Dur, Id as _};
use engine::redis::users::DEFAULT;
use engine::trace::HostId;
use engine::world::World;
use engine::world::plan::Action;
use slot::key_slot;

const MIGRATE_TIMEOUT_MS: &str = "10000";

impl RemedyStep {
    /// Returns what the step does to a world. Waits do nothing.
    pub fn actions(&self, w: &World) -> Vec<Action> {
        let name = |node: &HostId| w.names.host_name(*node).to_string();
        match self {
            RemedyStep::Start(node) => vec![Action::Start { node: name(node), wipe: false }],
            RemedyStep::StartConnected(node) => RemedyStep::BringBack(*node).actions(w),
            RemedyStep::Resume(node) => vec![Action::Resume { node: name(node) }],
            RemedyStep::BringBack(node) | RemedyStep::Reconnect(node) => {
                let mut actions = Vec::from_iter(heal_node(w, *node));
                if w.hosts[*node].paused {
                    actions.extend(RemedyStep::Resume(*node).actions(w));
                } else if !w.hosts[*node].is_up() && matches!(self, RemedyStep::BringBack(_)) {
                    actions.extend(RemedyStep::Start(*node).actions(w));
                }
                actions
            }
            RemedyStep::Restart(node) => {
                let mut actions = Vec::new();
                if !w.hosts[*node].is_active() {
                    actions.push(Action::Restart { node: name(node), wipe: false });
                }
                actions.extend(heal_node(w, *node));
                actions
            }
            RemedyStep::RepairNetwork(_) => repair_network(w),
            RemedyStep::FreeDisk(node) => vec![Action::DiskFull { node: name(node), full: false }],
            RemedyStep::FreeMemory(node) => {
                let words = words_in(w, &["CONFIG", "SET", "maxmemory", "0"], &[]);
                vec![Action::Command { node: name(node), words }]
            }
            RemedyStep::MoveKeys { slot, from, to } => {
                match migrate_arguments(w, *slot, *from, *to) {
                    Some(arguments) => {
                        let words = words_in(w, &["MIGRATE"], &arguments);
                        vec![Action::Command { node: name(from), words }]
                    }
                    None => Vec::new(),
                }
            }
            RemedyStep::Command { node, name: command, arguments } => {
                let words = words_in(w, &Vec::from_iter(command.split(' ')), arguments);
                vec![Action::Command { node: name(node), words }]
            }
            RemedyStep::Tool { name, arguments } => {
                let words = words_in(w, &["--cluster", name], arguments);
                vec![Action::RedisCli { words, answers: Vec::new() }]
            }
            RemedyStep::Wait(_) | RemedyStep::Retry(..) | RemedyStep::Sleep(_) => Vec::new(),
        }
    }
}

impl StepArgument {
    fn localized_text(&self, w: &World) -> String {
        let address = |node: &HostId| w.plan.nodes[node.index()].addr();
        match self {
            StepArgument::Text(text) | StepArgument::FormerId(_, text) => text.clone(),
            StepArgument::Id(node) => format!("{{{}.id}}", w.names.host_name(*node)),
            StepArgument::Host(node) => address(node).ip.to_string(),
            StepArgument::Port(node) => address(node).port.to_string(),
            StepArgument::Address(node) => address(node).to_string(),
            StepArgument::Password(node) => password(w, *node).to_string(),
            StepArgument::User(_) => DEFAULT.into(),
            StepArgument::Setting(node, name) => {
                w.saved_config(*node).value(name).unwrap_or_default()
            }
        }
    }
}

/// Returns the password of a node's default user, which may be empty.
pub(crate) fn password(w: &World, node: HostId) -> &str {
    match (w.server(node), w.sentinel(node)) {
        (Some(server), _) => &server.conf.requirepass,
        (_, Some(sentinel)) => &sentinel.conf.requirepass,
        _ => &w.saved_config(node).requirepass,
    }
}

/// Returns the words of a command, with its arguments as they are in this world.
fn words_in(w: &World, command: &[&str], arguments: &[StepArgument]) -> Vec<String> {
    let command = command.iter().map(ToString::to_string);
    command.chain(arguments.iter().map(|word| word.localized_text(w))).collect()
}

/// Returns the action that repairs the links of a node, if any of them is cut.
fn heal_node(w: &World, node: HostId) -> Option<Action> {
    let from = vec![w.names.host_name(node).to_string()];
    is_cut(w, node).then(|| Action::Heal { from, to: everybody(w) })
}

/// Returns the actions that repair all cut or slow links.
fn repair_network(w: &World) -> Vec<Action> {
    let mut actions = vec![Action::Heal { from: Vec::new(), to: Vec::new() }];
    if broken_links(w).len() > w.net.cuts.len() {
        actions.push(Action::Slow { from: everybody(w), to: everybody(w), extra: Dur::ZERO });
    }
    actions
}

/// Returns the names of all nodes and clients.
fn everybody(w: &World) -> Vec<String> {
    let nodes = w.plan.nodes.iter().map(|node| node.name.clone());
    nodes.chain(w.plan.clients.iter().map(|client| client.name.clone())).collect()
}

/// Returns the arguments of a MIGRATE for all keys of a slot. `None` if there is no key.
fn migrate_arguments(w: &World, slot: u16, from: HostId, to: HostId) -> Option<Vec<StepArgument>> {
    let mut keys = Vec::new();
    for (key, _) in w.server(from)?.db.iter().filter(|(key, _)| key_slot(key) == slot) {
        keys.push(StepArgument::of(String::from_utf8_lossy(key)));
    }
    let mut arguments = vec![StepArgument::Host(to), StepArgument::Port(to)];
    // With KEYS, the single key must be empty. The database is 0.
    arguments.extend(["", "0", MIGRATE_TIMEOUT_MS, "REPLACE"].map(StepArgument::of));
    if !password(w, to).is_empty() {
        arguments.extend([StepArgument::of("AUTH"), StepArgument::Password(to)]);
    }
    arguments.push(StepArgument::of("KEYS"));
    (!keys.is_empty()).then(|| [arguments, keys].concat())
}

/// Returns whether any link of a node is cut.
pub(crate) fn is_cut(w: &World, node: HostId) -> bool {
    w.net.cuts.keys().any(|&(from, to)| from == node || to == node)
}
