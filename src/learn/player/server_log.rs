//! The log file of a node, for lines such as `tail -f redis.log`.

use engine::base::Id;
use engine::trace::{LogLevel, log};
use engine::world::{World, plan::Plan};
use scenario::port_in_path;

/// Returns the node that a path names, as `n2.log` and `7001/redis.log` do. Otherwise, the log is
/// that of the `selected` node or, for `sentinel.log`, of a sentinel.
pub(super) fn owner(path: &str, plan: &Plan, selected: usize) -> usize {
    let nodes = &plan.nodes;
    let port = port_in_path(path);
    let is_named = |name: &str| path.split(['/', '.', ':']).any(|part| part == name);
    if let Some(node) = nodes.iter().position(|it| is_named(&it.name) || Some(it.conf.port) == port)
    {
        return node;
    }
    if path.contains("sentinel") && nodes[selected].sentinel.is_none() {
        return nodes.iter().position(|node| node.sentinel.is_some()).unwrap_or(selected);
    }
    selected
}

/// Returns the lines that a node has logged so far at Redis's default level.
pub(super) fn lines(world: &World, node: usize) -> Vec<String> {
    let mut lines = Vec::new();
    for (event, line) in log::all(&world.trace.events, &world.names) {
        if event.host.index() == node && line.level >= LogLevel::Notice {
            lines.push(line.to_string());
        }
    }
    lines
}
