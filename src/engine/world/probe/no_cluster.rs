//! The view of a non-cluster deployment of masters, replicas and sentinels. Shows either the true
//! state or what one node knows.

use super::view::{
    ClusterView, Health, HealthLevel, NodeView, Observer, Opinion, Process, Role, fill_lags,
};
use crate::base::{Address, Id, tr};
use crate::redis::sentinel::state::{Instance, InstanceFlags, InstanceId, Role as ReportedRole};
use crate::redis::{Addr, repl::LinkState, sentinel::Sentinel, server::Server};
use crate::trace::HostId;
use crate::world::{World, plan::NodeSpec};

impl World {
    /// Returns whether the deployment has cluster nodes.
    pub fn is_cluster(&self) -> bool {
        self.plan.nodes.iter().any(|n| n.conf.cluster_enabled && n.sentinel.is_none())
    }

    /// Returns the node in the plan that has this address.
    pub fn host_at(&self, addr: Addr) -> Option<HostId> {
        let known =
            self.addresses.planned.get(&addr).filter(|port| !port.is_bus).map(|port| port.host);
        known.or_else(|| self.listener_at(addr))
    }

    /// Returns the first node in the plan that listens at this address, which may be a host name.
    pub(crate) fn listener_at(&self, addr: Addr) -> Option<HostId> {
        self.plan.nodes.iter().position(|node| node.listens_at(addr)).map(HostId::new)
    }

    /// Returns the node at an address, falling back to the last node that moved away from it.
    pub fn last_host_at(&self, addr: Addr) -> Option<HostId> {
        let now = self.plan.nodes.iter().position(|n| n.addr() == addr).map(HostId::new);
        now.or_else(|| self.addresses.former.get(&addr).copied())
    }

    /// Returns the master that a node would follow if it started now.
    pub fn configured_master(&self, host: HostId) -> Option<HostId> {
        let master = self.saved_config(host).replicaof.as_ref()?;
        let is_named = |node: &NodeSpec| {
            node.names.contains(&master.host) || Address::from_reply(&master.host) == Some(node.ip)
        };
        let mut nodes = self.plan.nodes.iter();
        nodes.position(|node| node.addr().port == master.port && is_named(node)).map(HostId::new)
    }

    pub(super) fn is_sentinel(&self, host: HostId) -> bool {
        self.plan.nodes.get(host.index()).is_some_and(|n| n.sentinel.is_some())
    }

    pub(super) fn non_cluster_view(&self, observer: Observer) -> ClusterView {
        let mut nodes: Vec<NodeView> = self.node_hosts().map(|h| self.blank_node_view(h)).collect();
        match observer {
            Observer::Truth => {
                for h in self.node_hosts() {
                    self.fill_true_state(h, &mut nodes[h.index()]);
                }
                self.fill_doubts(&mut nodes);
                fill_lags(&mut nodes);
            }
            Observer::Node(me) if self.can_observe(observer) => {
                if let Some(sentinel) = self.sentinel(me) {
                    self.fill_from_sentinel(sentinel, &mut nodes);
                } else if let Some(server) = self.server(me) {
                    self.fill_from_server(server, &mut nodes);
                }
                self.fill_true_state(me, &mut nodes[me.index()]);
                nodes[me.index()].is_observer = true;
            }
            Observer::Node(_) => {}
        }
        let health = self.non_cluster_health(observer, &nodes);
        ClusterView {
            at: self.now(),
            observer,
            observer_runs: self.can_observe(observer),
            nodes,
            slots: Vec::new(),
            health,
        }
    }

    fn can_observe(&self, observer: Observer) -> bool {
        match observer {
            Observer::Truth => true,
            Observer::Node(me) => self.sentinel(me).is_some() || self.server(me).is_some(),
        }
    }

    pub fn sentinels(&self) -> impl Iterator<Item = (HostId, &Sentinel)> {
        self.node_hosts().filter_map(|h| Some((h, self.sentinel(h)?)))
    }

    /// Returns the name of the node at an address, falling back to the address itself.
    pub(super) fn name_of(&self, addr: Addr) -> String {
        self.host_at(addr).map_or_else(|| addr.to_string(), |h| self.hosts[h].name.clone())
    }

    fn fill_true_state(&self, host: HostId, node: &mut NodeView) {
        node.opinion = Opinion::Fine;
        if self.is_sentinel(host) {
            node.role = Role::Sentinel;
            return;
        }
        let Some(server) = self.server(host) else { return };
        node.offset = server.repl.announced_offset();
        node.role = self.view_role(host);
        if server.repl.is_replica() {
            node.link = Some(server.repl.state == LinkState::Connected);
            node.master = server.repl.masterhost.map(|a| self.name_of(a));
        }
    }

    /// Adds the opinions of all running sentinels to `nodes`.
    fn fill_doubts(&self, nodes: &mut [NodeView]) {
        for (_, sentinel) in self.sentinels() {
            for instance in instances(sentinel).map(|i| &sentinel.instances[i]) {
                let Some(at) = self.host_at(instance.addr) else { continue };
                let node = &mut nodes[at.index()];
                node.doubts += u32::from(opinion(instance) != Opinion::Fine);
                node.opinion = node.opinion.max(opinion(instance));
            }
        }
    }

    /// Fills in `nodes` with what a sentinel has learned from INFO and PING replies.
    fn fill_from_sentinel(&self, sentinel: &Sentinel, nodes: &mut [NodeView]) {
        for group in sentinel.group_order.iter().map(|&g| &sentinel.groups[g]) {
            let master = self.name_of(sentinel.instances[group.master].addr);
            for &i in [&group.master].into_iter().chain(&group.replicas).chain(&group.sentinels) {
                let instance = &sentinel.instances[i];
                let Some(node) = self.host_at(instance.addr).map(|h| &mut nodes[h.index()]) else {
                    continue;
                };
                node.opinion = opinion(instance);
                node.link = Some(!sentinel.link(i).disconnected);
                if group.sentinels.contains(&i) {
                    node.role = Role::Sentinel;
                } else if i == group.master {
                    node.role = Role::Master;
                    node.epoch = group.config_epoch;
                } else {
                    let is_replica = instance.role != ReportedRole::Master;
                    node.role = if is_replica { Role::Replica } else { Role::Master };
                    node.master = is_replica.then(|| master.clone());
                    node.offset = instance.slave.repl_offset as i64;
                }
            }
        }
    }

    /// Fills in `nodes` with what a server knows about its master and its replicas.
    fn fill_from_server(&self, server: &Server, nodes: &mut [NodeView]) {
        if let Some(h) = server.repl.masterhost.and_then(|a| self.host_at(a)) {
            nodes[h.index()].role = Role::Master;
            nodes[h.index()].opinion = Opinion::Fine;
        }
        for replica in &server.repl.replicas {
            if let Some(h) = self.host_at(Addr { ip: replica.ip, port: replica.port }) {
                let node = &mut nodes[h.index()];
                node.role = Role::Replica;
                node.opinion = Opinion::Fine;
                node.offset = replica.ack_offset;
            }
        }
    }

    /// Assesses the health of the deployment, which should have exactly one running master.
    fn non_cluster_health(&self, observer: Observer, nodes: &[NodeView]) -> Health {
        let is_up = |n: &&NodeView| match observer {
            Observer::Truth => n.process == Process::Up,
            Observer::Node(_) => n.opinion == Opinion::Fine,
        };
        let masters = nodes.iter().filter(|n| n.role == Role::Master).filter(is_up).count();
        let is_doubted = |n: &&NodeView| matches!(n.opinion, Opinion::Suspected | Opinion::Failed);
        let down = nodes.iter().filter(is_doubted).count();
        let mut issues = Vec::new();
        if !self.can_observe(observer) {
            issues.push(Issue::ObserverDown);
        } else if masters == 0 {
            issues.push(Issue::NoMaster);
        } else if masters > 1 {
            issues.push(Issue::SeveralMasters(masters));
        }
        if down > 0 {
            issues.push(Issue::SeenAsDown(down));
        }
        let level = issues.iter().map(Issue::level).max().unwrap_or(HealthLevel::Healthy);
        let issues = issues.iter().map(|issue| issue.text()).collect();
        let epoch = self.sentinels().map(|(_, s)| s.current_epoch).max().unwrap_or(0);
        Health::without_slots(level, epoch, issues)
    }
}

/// A reason why a deployment is not healthy.
enum Issue {
    ObserverDown,
    NoMaster,
    SeveralMasters(usize),
    SeenAsDown(usize),
}

impl Issue {
    fn level(&self) -> HealthLevel {
        match self {
            Issue::ObserverDown | Issue::NoMaster => HealthLevel::Unhealthy,
            Issue::SeveralMasters(_) | Issue::SeenAsDown(_) => HealthLevel::Degraded,
        }
    }

    fn text(&self) -> String {
        match self {
            Issue::ObserverDown => {
                tr!("it is not running and cannot be asked", "它没有运行，无法询问")
            }
            Issue::NoMaster => tr!("no master is available", "没有可用的主节点"),
            Issue::SeveralMasters(n) => tr!("{n} nodes are masters", "有 {n} 个主节点"),
            Issue::SeenAsDown(1) => {
                tr!("a sentinel sees 1 node as down", "有哨兵认为 1 个节点已下线")
            }
            Issue::SeenAsDown(n) => {
                tr!("a sentinel sees {n} nodes as down", "有哨兵认为 {n} 个节点已下线")
            }
        }
    }
}

/// Returns the masters, replicas and other sentinels that a sentinel knows.
pub(super) fn instances(sentinel: &Sentinel) -> impl Iterator<Item = InstanceId> {
    let groups = sentinel.group_order.iter().map(|&g| &sentinel.groups[g]);
    groups.flat_map(|g| [&g.master].into_iter().chain(&g.replicas).chain(&g.sentinels)).copied()
}

/// Maps S_DOWN (the opinion of one sentinel) to PFAIL, and O_DOWN (the opinion of a quorum) to
/// FAIL.
pub(super) fn opinion(instance: &Instance) -> Opinion {
    if instance.has_any(InstanceFlags::O_DOWN) {
        Opinion::Failed
    } else if instance.has_any(InstanceFlags::S_DOWN) {
        Opinion::Suspected
    } else {
        Opinion::Fine
    }
}
