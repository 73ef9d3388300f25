//! The view of a cluster. Shows either the true state or what one node believes.

use std::collections::BTreeMap;

use super::view::{
    ClusterView, Health, HealthLevel, Issue, NodeView, Observer, Opinion, Process, SlotRun,
    SlotState, fill_lags, health, opinion, role,
};
use crate::base::{Dur, Id};
use crate::redis::bus::node::{Flags, Node};
use crate::redis::bus::{Bus, nodes_conf::flags_text, time::Mstime};
use crate::redis::repl::LinkState;
use crate::slot::SLOTS;
use crate::trace::{HostId, NodeId};
use crate::world::World;

/// A node without a host is named after this many digits of its id.
const SHORT_ID_LEN: usize = 8;

impl World {
    pub(super) fn view_of_stopped_node(&self, host: HostId) -> ClusterView {
        let issues = vec![Issue::ObserverDown(&self.hosts[host].name).text()];
        ClusterView {
            at: self.now(),
            observer: Observer::Node(host),
            observer_runs: false,
            nodes: self.node_hosts().map(|h| self.blank_node_view(h)).collect(),
            slots: vec![SlotRun {
                first: 0,
                last: SLOTS - 1,
                owner: None,
                state: SlotState::Unassigned,
            }],
            health: Health::without_slots(HealthLevel::Unhealthy, 0, issues),
        }
    }

    pub(super) fn view_of(&self, me: HostId, bus: &Bus) -> ClusterView {
        let mut nodes: Vec<NodeView> = self.node_hosts().map(|h| self.blank_node_view(h)).collect();
        let now_ms = self.hosts[me].clock.read(self.now()).ms();
        let mut index_of = BTreeMap::new();
        for &node in bus.nodes.order() {
            let id = bus.row(node).id;
            let seen = self.row_view(bus, node, now_ms);
            if let Some(host) = self.node_with_id(id) {
                let known = &mut nodes[host.index()];
                let NodeView { process, state_ok, .. } = *known;
                let name = known.name.clone();
                *known = NodeView { host: Some(host), name, process, state_ok, ..seen };
                index_of.insert(id, host.index());
            } else {
                // A node's old id gets a row of its own.
                index_of.insert(id, nodes.len());
                nodes.push(seen);
            }
        }
        let slots = believed_slots(bus, &nodes, &index_of);
        let state_issue = (!bus.state_ok).then_some(Issue::StateFail);
        let health = health(&slots, state_issue, bus.current_epoch);
        let observer = Observer::Node(me);
        ClusterView { at: self.now(), observer, observer_runs: true, nodes, slots, health }
    }

    /// Builds the view of a node in the observer's node table.
    fn row_view(&self, bus: &Bus, node: Node, now_ms: u64) -> NodeView {
        let row = bus.row(node);
        let pong_received = Mstime::or_zero(bus.nodes.heartbeat(node).pong_received);
        let myself = row.is(Flags::MYSELF);
        let master = bus.master_row(row);
        let offset = if myself {
            let server = self.names.owner(row.id).and_then(|host| self.server(host));
            server.map_or(0, |server| server.repl.announced_offset())
        } else {
            row.repl_offset
        };
        NodeView {
            host: None,
            name: self.names.node_name(row.id).to_string()[..SHORT_ID_LEN].to_string(),
            role: role(row.flags),
            master: master.map(|m| self.names.nick(m.id)),
            process: Process::Off,
            opinion: opinion(row),
            doubts: bus.nodes.report_count(node),
            is_observer: myself,
            flags: flags_text(row.flags),
            epoch: bus.shown_epoch(row),
            offset,
            lag: master.filter(|m| m.repl_offset > 0).map(|m| (m.repl_offset - offset).max(0)),
            slots: row.numslots,
            link: (!myself).then(|| row.link.is_some()),
            pong_age: (!myself && pong_received > 0)
                .then(|| Dur::ms(now_ms.saturating_sub(pong_received))),
            state_ok: None,
        }
    }

    pub(super) fn true_view(&self) -> ClusterView {
        let mut nodes: Vec<NodeView> = self.node_hosts().map(|h| self.true_node(h)).collect();
        self.add_doubts(&mut nodes);
        fill_lags(&mut nodes);
        let slots = self.true_slots(&nodes);
        let mut up = 0;
        let mut failing = 0;
        let mut epoch = 0;
        for h in self.node_hosts() {
            if let Some(bus) = self.bus(h)
                && self.process(h) == Process::Up
            {
                up += 1;
                failing += u32::from(!bus.state_ok);
                epoch = epoch.max(bus.current_epoch);
            }
        }
        let state_issue = if up == 0 {
            Some(Issue::NoNodeRuns)
        } else {
            (failing > 0).then_some(Issue::NodesReportFail { failing, up })
        };
        let health = health(&slots, state_issue, epoch);
        ClusterView {
            at: self.now(),
            observer: Observer::Truth,
            observer_runs: true,
            nodes,
            slots,
            health,
        }
    }

    fn true_slots(&self, nodes: &[NodeView]) -> Vec<SlotRun> {
        let mut slots: Vec<SlotRun> = Vec::new();
        for (run, owner) in self.true_owners() {
            let owner = owner.map(|h| h.index()).filter(|&i| i < nodes.len());
            let state = match owner.map(|i| nodes[i].process) {
                None => SlotState::Unassigned,
                Some(Process::Up) => SlotState::Served,
                Some(_) => SlotState::Failed,
            };
            match slots.last_mut() {
                Some(before) if before.owner == owner => before.last = run.end - 1,
                _ => slots.push(SlotRun { first: run.start, last: run.end - 1, owner, state }),
            }
        }
        slots
    }

    fn true_node(&self, host: HostId) -> NodeView {
        let mut node = self.blank_node_view(host);
        node.opinion = Opinion::Fine;
        let Some(server) = self.server(host) else { return node };
        node.offset = server.repl.announced_offset();
        if server.repl.is_replica() {
            node.link = Some(server.repl.state == LinkState::Connected);
        }
        let Some(bus) = &server.bus else { return node };
        let me = bus.me();
        node.role = role(me.flags);
        node.flags = flags_text(me.flags);
        node.epoch = bus.shown_epoch(me);
        node.slots = me.numslots;
        node.master = bus.master_row(me).map(|master| self.names.nick(master.id));
        node
    }

    /// Counts for each node the running nodes that consider it PFAIL or FAIL.
    fn add_doubts(&self, nodes: &mut [NodeView]) {
        let mut hosts_of: BTreeMap<NodeId, Vec<usize>> = BTreeMap::new();
        for host in self.node_hosts() {
            // Nodes that were started from copies of one nodes.conf share an id.
            if let Some(id) = self.node_id(host) {
                hosts_of.entry(id).or_default().push(host.index());
            }
        }
        for bus in self.servers().filter_map(|(_, server)| server.bus.as_ref()) {
            for row in bus.nodes.failing().into_iter().map(|node| bus.row(node)) {
                for &index in hosts_of.get(&row.id).into_iter().flatten() {
                    nodes[index].doubts += 1;
                    nodes[index].opinion = nodes[index].opinion.max(opinion(row));
                }
            }
        }
    }
}

/// Returns the slots as a node sees them. `index_of` has the place of each id in `nodes`.
fn believed_slots(
    bus: &Bus,
    nodes: &[NodeView],
    index_of: &BTreeMap<NodeId, usize>,
) -> Vec<SlotRun> {
    let mut slots = Vec::new();
    for (run, owner) in bus.owners.runs() {
        let owner = owner.and_then(|id| index_of.get(&id).copied());
        let state = match owner.map(|index| nodes[index].opinion) {
            None => SlotState::Unassigned,
            Some(Opinion::Failed) => SlotState::Failed,
            Some(Opinion::Suspected) => SlotState::Suspected,
            Some(_) => SlotState::Served,
        };
        slots.push(SlotRun { first: *run.start(), last: *run.end(), owner, state });
    }
    slots
}
