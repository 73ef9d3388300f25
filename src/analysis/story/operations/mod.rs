//! The faults, repairs, commands and takeovers of a run in one line each, for `run` and `serve`.

mod commands;
mod links;
mod targets;

use std::mem::discriminant;

use super::Rank;
use super::routines::origin;
use crate::account::operations::Operations;
use crate::explain::recap::{KeyMoment, Recap};
use commands::command_lines;
use engine::base::{Dur, Id as _, SimTime, tr};
use engine::trace::text::{Topic, localized_headline};
use engine::trace::{Event, Fact, HostId};
use engine::world::World;
use engine::world::journal::FaultKind;
use engine::world::plan::Action;
use engine::world::probe::stances::Role;
use links::describe_links;
use support::Order as _;
use targets::target_names;

/// If a process needs longer to exit, the SIGTERM has its own line.
const PROMPT_EXIT: Dur = Dur::ms(200);

/// A fault, a repair or a command.
#[derive(Clone, Debug)]
pub(super) struct Operation {
    pub at: SimTime,
    pub text: String,
    /// Empty for an operation on the network or on files, and for redis-cli.
    pub nodes: Vec<HostId>,
    pub rank: Rank,
}

/// Something that happens to one node.
struct NodeEvent {
    at: SimTime,
    node: HostId,
    kind: NodeEventKind,
    rank: Rank,
}

#[derive(PartialEq, Eq)]
enum NodeEventKind {
    Kill,
    Shutdown,
    Start,
    Crash,
    Pause,
    Resume,
    Move,
    /// A SIGTERM after which the process does not exit at once.
    Terminate,
    /// Any other event, as a predicate in the singular.
    Other(String),
}

impl NodeEventKind {
    fn sentence(&self, names: &str, is_plural: bool) -> String {
        let is = if is_plural { "are" } else { "is" };
        let s = if is_plural { "" } else { "s" };
        match self {
            Self::Kill => tr!("{names} {is} killed", "{names} 被杀死"),
            Self::Shutdown => tr!("{names} shut{s} down", "{names} 关闭"),
            Self::Start => tr!("{names} start{s}", "{names} 启动"),
            Self::Crash => tr!("{names} lose{s} power", "{names} 断电"),
            Self::Pause => tr!("{names} {is} paused", "{names} 被暂停"),
            Self::Resume => tr!("{names} resume{s}", "{names} 继续运行"),
            Self::Move if is_plural => tr!("{names} get new addresses", "{names} 更换地址"),
            Self::Move => tr!("{names} gets a new address", "{names} 更换地址"),
            Self::Terminate => tr!("{names} {is} sent SIGTERM", "{names} 收到 SIGTERM"),
            Self::Other(what) if is_plural => tr!("each of {names} {what}", "{names} 都{what}"),
            Self::Other(what) => tr!("{names} {what}", "{names} {what}"),
        }
    }
}

/// Returns all faults, repairs and commands in chronological order.
pub(super) fn operations(w: &World, events: &[Event], commands: &Operations) -> Vec<Operation> {
    let mut all = describe_node_events(w, slow_shutdowns(w, events));
    all.extend(fault_operations(w, events));
    all.extend(delay_operations(w));
    all.extend(command_lines(w, commands));
    all.order_by_key(|operation| operation.at);
    all
}

/// Describes the events. Those of one kind at the very same instant share a line.
fn describe_node_events(w: &World, events: Vec<NodeEvent>) -> Vec<Operation> {
    let mut groups: Vec<(NodeEvent, Vec<HostId>)> = Vec::new();
    for event in events {
        let node = event.node;
        let mut simultaneous = groups.iter_mut().rev().take_while(|(it, _)| it.at == event.at);
        match simultaneous.find(|(first, _)| first.kind == event.kind) {
            Some((_, nodes)) if !nodes.contains(&node) => nodes.push(node),
            _ => groups.push((event, vec![node])),
        }
    }
    let mut operations = Vec::new();
    for (NodeEvent { at, kind, rank, .. }, nodes) in groups {
        let text = kind.sentence(&target_names(w, at, &nodes), nodes.len() > 1);
        operations.push(Operation { at, text, nodes, rank });
    }
    operations
}

fn key_moment(operation: Operation) -> KeyMoment {
    KeyMoment { at: operation.at, text: operation.text }
}

/// Returns the end of a failover in one line, if a replica was promoted.
pub fn takeover_moment(recap: &Recap) -> Option<KeyMoment> {
    let at = recap.milestones.promoted?;
    let replacement = recap.replacement()?;
    let text = match recap.outage.filter(|outage| outage.is_over) {
        Some(outage) => {
            let outage = outage.length().readable();
            tr!("{replacement} (outage: {outage})", "{replacement}（不可用时间 {outage}）")
        }
        None => replacement,
    };
    Some(KeyMoment { at, text })
}

/// Describes the faults and repairs among the events.
pub fn faults(w: &World, events: &[Event]) -> Vec<KeyMoment> {
    fault_operations(w, events).into_iter().map(key_moment).collect()
}

fn fault_operations(w: &World, events: &[Event]) -> Vec<Operation> {
    let mut faults: Vec<&Event> = events.iter().filter(|event| is_fault(w, event)).collect();
    // Unlike other faults, a power loss is in the trace even if it hits nothing.
    for miss in w.journal.misses.iter().filter(|miss| miss.kind == Some(FaultKind::PowerLoss)) {
        let is_miss =
            |e: &&Event| (e.at, Some(e.host), &e.fact) == (miss.at, miss.node, &Fact::Crashed);
        if let Some(index) = faults.iter().rposition(is_miss) {
            faults.remove(index);
        }
    }
    let is_of_link = |e: &&Event| matches!(e.fact, Fact::LinkCut { .. } | Fact::LinkHealed { .. });
    let (of_links, of_nodes): (Vec<_>, Vec<_>) = faults.into_iter().partition(is_of_link);
    let of_nodes = of_nodes.into_iter().map(|event| node_event(w, event)).collect();
    let mut operations = describe_node_events(w, of_nodes);
    let is_alike =
        |a: &&Event, b: &&Event| a.at == b.at && discriminant(&a.fact) == discriminant(&b.fact);
    for group in of_links.chunk_by(is_alike) {
        let Event { at, fact, .. } = group[0];
        let text = describe_links(w, group);
        operations.push(Operation { at: *at, text, nodes: Vec::new(), rank: rank_of(fact) });
    }
    operations
}

fn is_fault(w: &World, event: &Event) -> bool {
    match event.fact {
        Fact::Formed | Fact::Begun | Fact::Say { .. } => false,
        Fact::Command { .. } | Fact::ToolStarted { .. } | Fact::FileCopied { .. } => false,
        // A sentinel's echo of a command.
        Fact::Sentinel(_) | Fact::SentinelNote(_) => false,
        Fact::Started { .. } | Fact::Exited { .. } => event.host.index() < w.plan.nodes.len(),
        _ => Topic::of(&event.fact) == Topic::Action,
    }
}

fn node_event(w: &World, event: &Event) -> NodeEvent {
    let fault = origin(w, event.at, Some(event.host));
    let has_empty_disk = matches!(event.fact, Fact::Started { .. })
        && fault.is_some_and(|fault| fault.kind == FaultKind::EmptyDisk);
    let kind = match &event.fact {
        Fact::Killed => NodeEventKind::Kill,
        _ if has_empty_disk => {
            NodeEventKind::Other(tr!("starts with an empty disk", "以空磁盘启动"))
        }
        Fact::Started { .. } => NodeEventKind::Start,
        Fact::Exited { code: 0 } => NodeEventKind::Shutdown,
        Fact::Crashed => NodeEventKind::Crash,
        Fact::Paused => NodeEventKind::Pause,
        Fact::Resumed => NodeEventKind::Resume,
        Fact::Moved { .. } => NodeEventKind::Move,
        fact => NodeEventKind::Other(localized_headline(fact, &w.names)),
    };
    let rank = if has_empty_disk { Rank::Fault } else { rank_of(&event.fact) };
    NodeEvent { at: event.at, node: event.host, kind, rank }
}

fn rank_of(fact: &Fact) -> Rank {
    match fact {
        Fact::Started { .. } | Fact::Resumed | Fact::LinkHealed { .. } => Rank::Repair,
        Fact::DiskFreed | Fact::DiskSlowed { by: Dur::ZERO } | Fact::ErrorUnset { .. } => {
            Rank::Repair
        }
        Fact::AofTailLost { .. } | Fact::DebugLog { .. } => Rank::Effect,
        _ => Rank::Fault,
    }
}

/// Describes each SIGTERM after which the process goes on for a while, or never exits.
fn slow_shutdowns(w: &World, events: &[Event]) -> Vec<NodeEvent> {
    let mut signals = Vec::new();
    for (at, step) in w.step_times().filter(|(at, _)| *at <= w.now()) {
        let Action::Terminate { node } = &step.action else { continue };
        let Some(host) = w.host(node) else { continue };
        if w.stances.at(host, at).is_some_and(|(_, stance)| stance.role == Role::Down) {
            continue;
        }
        let later = &events[events.partition_point(|e| e.at < at)..];
        let mut soon = later.iter().take_while(|e| e.at <= at + PROMPT_EXIT);
        if soon.any(|e| e.host == host && matches!(e.fact, Fact::Exited { .. })) {
            continue;
        }
        signals.push(NodeEvent {
            at,
            node: host,
            kind: NodeEventKind::Terminate,
            rank: Rank::Fault,
        });
    }
    signals
}

/// Describes the delays that have been set so far. The trace has no events for them.
pub fn delays(w: &World) -> Vec<KeyMoment> {
    delay_operations(w).into_iter().map(key_moment).collect()
}

fn delay_operations(w: &World) -> Vec<Operation> {
    let mut operations = Vec::new();
    for (at, step) in w.step_times().filter(|(at, _)| *at <= w.now()) {
        let Action::Slow { from, to, extra } = &step.action else { continue };
        let [from, to] =
            [from, to].map(|side| Vec::from_iter(side.iter().filter_map(|it| w.host(it))));
        let names = target_names(w, at, &from);
        let is_every_link = w.node_hosts().all(|node| from.contains(&node) || to.contains(&node));
        let links = if to.is_empty() || is_every_link {
            tr!("links of {names}", "{names} 的链路")
        } else {
            let others = target_names(w, at, &to);
            tr!("links between {names} and {others}", "{names} 与 {others} 之间的链路")
        };
        let (rank, text) = if *extra == Dur::ZERO {
            (Rank::Repair, tr!("a delay on {links} ends", "{links}延迟结束"))
        } else {
            let extra = extra.readable();
            (Rank::Fault, tr!("{links} get a delay of {extra}", "{links}增加 {extra} 的延迟"))
        };
        operations.push(Operation { at, text, nodes: Vec::new(), rank });
    }
    operations
}
