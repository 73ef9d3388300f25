//! Looks up the state and the past of the nodes that expectations and invariants are about.

use super::expect::Role;
use crate::base::SimTime;
use crate::redis::bus::Bus;
use crate::redis::server::Server;
use crate::trace::{Event, Fact, HostId};
use crate::world::World;
use crate::world::probe::promotions::Promotion;

/// Returns the node's last reply to an operator.
pub fn last_reply<'a>(w: &'a World, node: &str) -> Option<&'a str> {
    let host = w.host(node)?;
    let (_at, _node, text, value) = w.replies.iter().rfind(|(_, from, ..)| *from == host)?;
    Some(value.as_str().unwrap_or(text))
}

/// Returns the cluster nodes that are running and not paused.
pub fn running_nodes(w: &World) -> impl Iterator<Item = (HostId, &Bus)> {
    w.servers().filter(|(h, _)| !w.hosts[*h].paused).filter_map(|(h, s)| Some((h, s.bus.as_ref()?)))
}

pub(super) fn server<'a>(w: &'a World, node: &str) -> Option<&'a Server> {
    w.server(w.host(node)?)
}

/// Returns the events on a node since the deployment was formed.
pub(super) fn events_on<'a>(w: &'a World, node: &str) -> impl Iterator<Item = &'a Event> {
    let host = w.host(node);
    let from = w.formed_at.unwrap_or_default();
    w.trace.events.iter().filter(move |e| e.at >= from && Some(e.host) == host)
}

pub fn role_of(w: &World, node: &str) -> Role {
    let Some(server) = server(w, node) else { return Role::Down };
    match (&server.bus, server.repl.masterhost) {
        (Some(bus), _) if bus.me().is_replica() => Role::ReplicaOf(match bus.me().slaveof {
            Some(master) => w.names.nick(bus.id(master)),
            None => "nobody".into(),
        }),
        (None, Some(address)) => {
            let master = w.plan.nodes.iter().find(|node| node.addr() == address);
            Role::ReplicaOf(master.map_or_else(|| address.to_string(), |node| node.name.clone()))
        }
        _ => Role::Master,
    }
}

/// Returns the promotions that replaced the node `of`, or all of them.
pub(super) fn promotions(w: &World, of: Option<&str>) -> Vec<Promotion> {
    let mut found = w.promotions();
    if let Some(name) = of {
        found.retain(|promotion| promotion.replaced == w.host(name));
    }
    found
}

/// Returns the time of the last fault that affected the node, at or before `until`.
pub(super) fn last_fault(w: &World, node: &str, until: SimTime) -> Option<SimTime> {
    let host = w.host(node)?;
    w.trace.events.iter().rfind(|e| e.at <= until && is_fault_of(e, host)).map(|e| e.at)
}

/// Returns the time of the node's first fault after `from`.
pub(super) fn first_fault(w: &World, node: &str, from: SimTime) -> Option<SimTime> {
    let host = w.host(node)?;
    w.trace.events.iter().find(|e| e.at > from && is_fault_of(e, host)).map(|e| e.at)
}

/// Returns whether an event is a fault that affects the host: its process stops or hangs, or one of
/// its links is cut.
fn is_fault_of(e: &Event, host: HostId) -> bool {
    match e.fact {
        Fact::Killed | Fact::Crashed | Fact::Exited { .. } | Fact::ShutdownRequested => {
            e.host == host
        }
        Fact::Paused | Fact::Busy { .. } => e.host == host,
        Fact::LinkCut { from, to } => from == host || to == host,
        _ => false,
    }
}
