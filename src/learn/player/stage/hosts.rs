//! The hosts on the stage. They are numbered as the page receives them: the nodes of the plan, then
//! its clients, then the operator's redis-cli.

use std::ops::Range;

use super::Scene;
use engine::base::Id;
use engine::redis::tools::clients::ClientSpec;
use engine::trace::{HostId, NodeId};
use engine::world::probe::view::{NodeView, Process, Role};

/// A host, with its index among the nodes or the clients of the plan.
pub(super) enum StageHost {
    Node(usize),
    Client(usize),
    Operator,
}

impl<'a> Scene<'a> {
    pub(super) fn node_count(&self) -> usize {
        self.world.plan.nodes.len()
    }

    pub(super) fn node_hosts(&self) -> Range<usize> {
        0..self.node_count()
    }

    pub(super) fn client_hosts(&self) -> Range<usize> {
        self.node_count()..self.operator()
    }

    pub(super) fn operator(&self) -> usize {
        self.node_count() + self.world.plan.clients.len()
    }

    pub(super) fn is_node(&self, host: usize) -> bool {
        self.node_hosts().contains(&host)
    }

    pub(super) fn kind_of(&self, host: usize) -> StageHost {
        if self.is_node(host) {
            StageHost::Node(host)
        } else if self.client_hosts().contains(&host) {
            StageHost::Client(host - self.node_count())
        } else {
            StageHost::Operator
        }
    }

    /// Panics unless the host is one of [`Scene::client_hosts`].
    pub(super) fn client_spec(&self, host: usize) -> &'a ClientSpec {
        &self.world.plan.clients[host - self.node_count()].spec
    }

    pub(super) fn node(&self, node: usize) -> &NodeView {
        &self.view.nodes[node]
    }

    pub(super) fn name(&self, host: usize) -> &'a str {
        let plan = &self.world.plan;
        match self.kind_of(host) {
            StageHost::Node(index) => &plan.nodes[index].name,
            StageHost::Client(index) => &plan.clients[index].name,
            StageHost::Operator => "redis-cli",
        }
    }

    pub(super) fn host_named(&self, name: &str) -> Option<usize> {
        let hosts = || (0..self.operator()).rev().map(|host| (self.name(host), host)).collect();
        self.derived.hosts_by_name.get_or_init(hosts).get(name).copied()
    }

    /// Returns the node at an address such as `127.0.0.1:7000`.
    pub(super) fn node_at(&self, address: &str) -> Option<usize> {
        self.world.plan.nodes.iter().position(|node| node.addr().to_string() == address)
    }

    /// Returns the node that has or had this ID.
    pub(super) fn owner(&self, id: NodeId) -> Option<usize> {
        self.world.names.owner(id).map(HostId::index).filter(|&node| self.is_node(node))
    }

    /// Joins the names of hosts with spaces.
    pub(super) fn names(&self, hosts: &[usize]) -> String {
        let names: Vec<&str> = hosts.iter().map(|&host| self.name(host)).collect();
        names.join(" ")
    }

    pub(super) fn is_cluster(&self) -> bool {
        !self.view.slots.is_empty()
    }

    pub(super) fn is_sentinel(&self, node: usize) -> bool {
        self.world.plan.nodes[node].sentinel.is_some()
    }

    pub(super) fn is_master(&self, node: usize) -> bool {
        self.node(node).role == Role::Master
    }

    /// Whether the node replies to commands, if only after a slow one.
    pub(super) fn is_responsive(&self, node: usize) -> bool {
        matches!(self.node(node).process, Process::Up | Process::Busy)
    }

    pub(super) fn was_started(&self, node: usize) -> bool {
        self.world.hosts[HostId::new(node)].boots > 0
    }

    /// Whether a node would reject a write that is meant for it, for whatever reason.
    pub(super) fn refuses_writes(&self, node: usize) -> bool {
        let stance = self.world.stances.at(HostId::new(node), self.now());
        self.is_refusing(node) || stance.is_some_and(|(_, it)| it.refusal().is_some())
    }

    /// Whether a master rejects commands for its own slots.
    pub(super) fn is_refusing(&self, node: usize) -> bool {
        let view = self.node(node);
        view.role == Role::Master && view.state_ok == Some(false) && view.slots > 0
    }
}
