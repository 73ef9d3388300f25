//! Decides whether time must run for the user's last command to finish.

use engine::base::{Dur, Id, SimTime};
use engine::check;
use engine::redis::{
    Addr,
    tools::cli::{Admin, has_subcommand, subcommand},
};
use engine::trace::{Event, Fact, FactId, HostId, sentinel::Kind};
use engine::world::{World, plan::Action, probe::view::Process, time_travel::Timeline};

/// Maximum simulated time to wait for a command.
pub(crate) const MAX_WAIT: Dur = Dur::secs(120);
/// The limit in a lesson, where an exercise may have a deadline.
pub(crate) const MAX_WAIT_IN_LESSON: Dur = Dur::secs(20);

/// A command that takes longer is blocked or held up, and the user may want to interfere.
const ORDINARY_REPLY: Dur = Dur::ms(200);
/// The longest wait for the nodes to agree after redis-cli has changed the cluster.
const MAX_GOSSIP_TIME: Dur = Dur::secs(10);

/// The server that a command is waiting for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CommandBlocker {
    /// It will reply if time runs.
    Working(Addr),
    /// It is paused or powered off, or there is no such machine. Waiting does not help.
    Silent(Addr),
}

impl CommandBlocker {
    pub(super) fn at(world: &World, node: HostId) -> CommandBlocker {
        let addr = world.plan.nodes.get(node.index()).map(|spec| spec.addr()).unwrap_or_default();
        match world.process(node) {
            Process::Paused | Process::Off => CommandBlocker::Silent(addr),
            _ => CommandBlocker::Working(addr),
        }
    }
}

pub(super) fn blocker(world: &World, tool: &Admin) -> Option<CommandBlocker> {
    let addr = tool.awaited_server()?;
    if let Some(node) = world.host_at(addr) {
        return Some(CommandBlocker::at(world, node));
    }
    // A running machine refuses the connection.
    let has_machine = world.plan.nodes.iter().any(|node| node.ip == addr.ip);
    Some(if has_machine { CommandBlocker::Working(addr) } else { CommandBlocker::Silent(addr) })
}

/// Returns whether the user's last action before now is a command that needs more time: it may
/// still get a reply, or it has started a failover that is in progress.
///
/// A command that waits for a paused or unreachable node is not pending, because only the user can
/// end that wait. The transcript names the node.
pub(crate) fn is_pending(timeline: &Timeline) -> bool {
    let world = timeline.world();
    let Some((at, action)) = last_action(timeline) else { return false };
    let events = &world.trace.events;
    let first = events.partition_point(|e| e.at < *at);
    match action {
        Action::Command { .. } => {
            let command = (first..events.len()).find(|&i| is_command(&events[i]));
            command.is_some_and(|i| events[i].at == *at && is_node_working(world, i))
        }
        Action::RedisCli { .. } => is_tool_working(world, first),
        Action::Start { node, .. } | Action::Restart { node, .. } => {
            world.host(node).is_some_and(|host| world.process(host) == Process::Starting)
        }
        _ => false,
    }
}

fn last_action(timeline: &Timeline) -> Option<&(SimTime, Action)> {
    timeline.actions().iter().rfind(|(at, _)| *at <= timeline.now())
}

/// Returns whether the first redis-cli from this index in the trace on is still at work, or the
/// node that got its last command.
fn is_tool_working(world: &World, first: usize) -> bool {
    let events = &world.trace.events;
    let started = events[first..].iter().find(|e| matches!(e.fact, Fact::ToolStarted { .. }));
    let Some(host) = started.map(|e| e.host) else { return false };
    let Some(tool) = world.tool(host) else { return false };
    if !tool.is_done() {
        let is_stuck = matches!(blocker(world, tool), Some(CommandBlocker::Silent(_)));
        return !is_stuck && !tool.is_listening();
    }
    let has_ended = |e: &Event| e.host == host && matches!(e.fact, Fact::ToolEnded { .. });
    let while_running = (first..events.len()).take_while(|&i| !has_ended(&events[i]));
    let command = while_running.filter(|&i| is_command(&events[i])).last();
    command.is_some_and(|i| is_node_working(world, i))
}

/// Returns whether redis-cli has only just sent the user's last command, and has no reply yet.
pub(crate) fn is_reply_imminent(timeline: &Timeline) -> bool {
    let Some((at, Action::RedisCli { .. })) = last_action(timeline) else { return false };
    timeline.now().since(*at) < ORDINARY_REPLY && is_pending(timeline)
}

/// Returns whether the user's last action is still starting a node or running `redis-cli
/// --cluster`, or whether gossip is still spreading what that has changed.
pub(crate) fn is_changing_cluster(timeline: &Timeline) -> bool {
    match last_action(timeline) {
        Some((_, Action::Start { .. })) => is_pending(timeline),
        Some((_, Action::RedisCli { words, .. })) if has_subcommand(words) => {
            let changes = changes_cluster(words.iter().map(String::as_str));
            is_pending(timeline) || changes && is_gossip_spreading(timeline.world())
        }
        _ => false,
    }
}

/// Returns whether the nodes disagree, shortly after redis-cli has succeeded.
fn is_gossip_spreading(world: &World) -> bool {
    let events = world.trace.events.iter().rev();
    let mut recent = events.take_while(|e| world.now().since(e.at) < MAX_GOSSIP_TIME);
    !check::nodes_agree(world) && recent.any(|e| matches!(e.fact, Fact::ToolEnded { code: 0 }))
}

/// Returns whether the words of a line run `redis-cli --cluster` to change members or slots.
pub(crate) fn changes_cluster<'a>(words: impl Iterator<Item = &'a str>) -> bool {
    matches!(
        subcommand(words),
        Some("create" | "add-node" | "del-node" | "reshard" | "rebalance" | "fix")
    )
}

fn is_command(event: &Event) -> bool {
    matches!(event.fact, Fact::Command { .. })
}

/// Returns whether a node is still working on the command with this index in the trace.
fn is_node_working(world: &World, command: usize) -> bool {
    let events = &world.trace.events[command..];
    let node = events[0].host;
    // Paused and stopped nodes don't reply.
    if !matches!(world.process(node), Process::Up | Process::Busy) {
        return false;
    }
    world.awaits_reply(FactId::new(command)) || has_open_failover(node, events)
}

fn has_open_failover(node: HostId, events: &[Event]) -> bool {
    let mut is_open = false;
    for event in events.iter().filter(|event| event.host == node) {
        match &event.fact {
            Fact::Killed | Fact::Crashed | Fact::Exited { .. } => return false,
            Fact::ManualAccepted { .. } | Fact::FailoverRequested { .. } => is_open = true,
            Fact::Promoted { .. }
            | Fact::ManualTimedOut
            | Fact::FailoverAborted { .. }
            | Fact::PartialResync { .. }
            | Fact::FullResync { .. } => is_open = false,
            Fact::Sentinel(event) => match event.event {
                Kind::TryFailover => is_open = true,
                Kind::Switch
                | Kind::ConfigUpdate
                | Kind::AbortNotElected
                | Kind::AbortNoGoodSlave
                | Kind::AbortSlaveTimeout
                | Kind::AbortMasterTimeout => is_open = false,
                _ => {}
            },
            _ => {}
        }
    }
    is_open
}
