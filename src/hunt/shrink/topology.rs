//! Removes nodes from a plan, and adjusts the steps and clients that name them.

use crate::redis::tools::clients::ClientSpec;
use crate::world::plan::{Action, Formation, NodeSpec, Plan, Step};
use crate::world::trigger::Trigger;

/// Drops the last node that satisfies the predicate `is`, along with its steps. Never drops the
/// only remaining sentinel.
pub(super) fn drop_last(plan: &mut Plan, is: impl Fn(&NodeSpec) -> bool) -> bool {
    let Some(k) = plan.nodes.iter().rposition(is) else { return false };
    if plan.nodes[k].sentinel.is_some()
        && plan.nodes.iter().filter(|n| n.sentinel.is_some()).count() == 1
    {
        return false;
    }
    let gone = plan.nodes.remove(k).name;
    drop_mentions(plan, &gone);
    true
}

/// Takes a host that has been removed out of the steps and the clients.
pub(super) fn drop_mentions(plan: &mut Plan, gone: &str) {
    rename_nodes(plan, &|name| (name != gone).then(|| name.to_string()));
}

#[derive(Clone, Copy)]
pub(super) enum Reduction {
    OneShard,
    OneReplicaPerShard,
}

/// Removes nodes, and returns whether that was possible. Renumbers the remaining nodes and updates
/// the steps, so that a step aimed at, say, the second master's first replica still targets it.
pub(super) fn reduce_topology(plan: &mut Plan, reduction: Reduction) -> bool {
    let deployed =
        plan.nodes.iter().filter(|n| n.sentinel.is_none() && n.start.is_by_itself()).count();
    let (old_masters, old_replicas) = match plan.formation {
        Formation::RedisCli { replicas } => (deployed / (replicas as usize + 1), replicas as usize),
        Formation::NodesConf { masters } => {
            (masters as usize, (deployed / (masters as usize).max(1)).max(1) - 1)
        }
        Formation::Replicas | Formation::Sentinel => (1, deployed - 1),
        Formation::None | Formation::Seats(_) => return false,
    };
    let least = if matches!(plan.formation, Formation::RedisCli { .. }) { 3 } else { 1 };
    let (new_masters, new_replicas) = match reduction {
        Reduction::OneShard if old_masters > least => (old_masters - 1, old_replicas),
        Reduction::OneReplicaPerShard if old_masters >= least && old_replicas > 0 => {
            (old_masters, old_replicas - 1)
        }
        _ => return false,
    };
    // The masters come first, then the first replica of each, and so on.
    let new_index = |old: usize| {
        let shard = old % old_masters;
        let rank = old / old_masters;
        (shard < new_masters && rank <= new_replicas).then_some(rank * new_masters + shard)
    };
    let names: Vec<String> = plan.nodes[..deployed].iter().map(|n| n.name.clone()).collect();
    match &mut plan.formation {
        Formation::RedisCli { replicas } => *replicas = new_replicas as u32,
        Formation::NodesConf { masters } => *masters = new_masters as u32,
        _ => {}
    }
    plan.nodes.drain(new_masters * (new_replicas + 1)..deployed);
    rename_nodes(plan, &|name| match names.iter().position(|n| n == name) {
        Some(k) => new_index(k).map(|k| names[k].clone()),
        None => Some(name.to_string()),
    });
    true
}

/// Renames the nodes in all steps, and drops steps and clients whose node no longer exists.
fn rename_nodes(plan: &mut Plan, to: &dyn Fn(&str) -> Option<String>) {
    let steps = std::mem::take(&mut plan.steps);
    let renamed =
        |step: Step| Some(Step { at: step.at, action: rename_in_action(step.action, to)? });
    plan.steps = steps.into_iter().filter_map(renamed).collect();
    let there: Vec<_> = plan.nodes.iter().map(|n| n.addr()).collect();
    plan.clients.retain_mut(|c| match &mut c.spec {
        ClientSpec::Writer { node, .. } | ClientSpec::Prober { node, .. } => there.contains(node),
        ClientSpec::Sentinel(spec) => {
            spec.sentinels.retain(|at| there.contains(at));
            true
        }
        ClientSpec::App(_) | ClientSpec::Outside(_) => true,
    });
}

fn rename_in_action(action: Action, to: &dyn Fn(&str) -> Option<String>) -> Option<Action> {
    let group = |names: Vec<String>| -> Option<Vec<String>> {
        let all: Vec<String> = names.iter().filter_map(|n| to(n)).collect();
        (names.is_empty() || !all.is_empty()).then_some(all)
    };
    if let Some(mut trigger) = Trigger::decode(&action) {
        for name in [&mut trigger.event.on, &mut trigger.event.about].into_iter().flatten() {
            *name = to(name)?;
        }
        return Some(trigger.encode());
    }
    Some(match action {
        Action::Cut { from, to: other, both } => {
            Action::Cut { from: group(from)?, to: group(other)?, both }
        }
        Action::Heal { from, to: other } => Action::Heal { from: group(from)?, to: group(other)? },
        Action::Slow { from, to: other, extra } => {
            Action::Slow { from: group(from)?, to: group(other)?, extra }
        }
        Action::Command { node, words } => {
            Action::Command { node: to(&node)?, words: rename_in_words(words, to)? }
        }
        Action::RedisCli { words, answers } => {
            Action::RedisCli { words: rename_in_words(words, to)?, answers }
        }
        other => match other.node() {
            Some(node) => other.at_node(to(node)?),
            None => other,
        },
    })
}

/// Renames the nodes in placeholders such as `{n1.id}`. `None` if one of them has no new name.
fn rename_in_words(words: Vec<String>, to: &dyn Fn(&str) -> Option<String>) -> Option<Vec<String>> {
    let mut renamed = Vec::new();
    for word in words {
        renamed.push(match word.strip_prefix('{').and_then(|rest| rest.strip_suffix(".id}")) {
            Some(name) => format!("{{{}.id}}", to(name)?),
            None => word,
        });
    }
    Some(renamed)
}
