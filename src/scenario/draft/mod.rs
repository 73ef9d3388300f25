//! The first scenario for a deployment, as `slotscope new` writes it: a client writes, and a master
//! is killed. A [`Draft`] describes the deployment, and `text` writes it with comments.

mod remarks;
mod sentinels;
mod settings;
mod text;
mod toml;

use super::spread::{Spread, numbered};
use std::collections::BTreeMap;
use std::path::Path;

use super::MAX_NODES;
use crate::mixed_cluster::MixedCluster;
use crate::mixes::{ShardMember, mixes};
use engine::base::{Dur, Error, error, tr};
use engine::params::{Config, Source};
use engine::redis::rules::Version;
use slot::SlotSet;
use support::{Order as _, counted, grouped};

pub use remarks::Remarks;
pub use sentinels::{OwnSentinel, Sentinels};
pub use settings::Settings;

pub const NODE_TIMEOUT: &str = "cluster-node-timeout";

/// Directives of redis.conf with their values.
pub type Directives = BTreeMap<String, String>;

/// A deployment. Its nodes are in the order of scenarios: the masters, the first replica of each
/// master, the second one, and so on.
#[derive(Clone, Debug, Default)]
pub struct Draft {
    /// The number of masters of a cluster. Without a cluster, there is one master.
    pub masters: Option<usize>,
    /// The number of replicas that every master has.
    pub replicas: usize,
    /// The master of each further replica. These come last.
    extra_replicas: Vec<usize>,
    /// The slots of each master. Empty if they are divided evenly.
    pub slots: Vec<SlotSet>,
    pub sentinels: Option<Sentinels>,
    pub version: Version,
    /// The directives of all nodes.
    pub config: Directives,
    /// The versions and directives of the nodes that have their own, by index.
    own_versions: BTreeMap<usize, Version>,
    own_configs: BTreeMap<usize, Directives>,
    /// The host of each node, if they are known one by one.
    pub hosts: Vec<String>,
    /// The address of each node, and then of each sentinel. Empty if all are on loopback.
    pub ips: Vec<String>,
    spread: Spread,
    /// The number of replicas that must confirm each write.
    pub wait: Option<usize>,
    /// The nodes and sentinels that start again after they were killed, by the time that it takes.
    pub restarts: BTreeMap<Dur, Vec<String>>,
    /// Whether a run fails unless n1 is replaced. Otherwise, users can try any fault or timeout.
    pub expects_failover: bool,
    pub remarks: Remarks,
}

/// A node of a real deployment.
pub struct DraftNode {
    pub host: String,
    /// The index of its master.
    pub master: Option<usize>,
    pub version: Version,
    pub config: Directives,
}

/// The nodes of a draft that have the same role.
pub struct NodeGroup {
    /// The range of their names.
    pub names: String,
    /// A word for them, in the current language.
    pub role: String,
    pub hosts: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum GroupRole {
    Master,
    Replica,
    Sentinel,
}

impl NodeGroup {
    /// `first` is the number in the name of its first node. Returns `None` without hosts.
    fn new(role: GroupRole, first: usize, hosts: &[String]) -> Option<NodeGroup> {
        let letter = if role == GroupRole::Sentinel { 's' } else { 'n' };
        let names = text::range(letter, first, first + hosts.len() - 1)?;
        let role = match (role, hosts.len()) {
            (GroupRole::Master, 1) => tr!("master", "主节点"),
            (GroupRole::Master, _) => tr!("masters", "主节点"),
            (GroupRole::Replica, 1) => tr!("replica", "从节点"),
            (GroupRole::Replica, _) => tr!("replicas", "从节点"),
            (GroupRole::Sentinel, 1) => tr!("sentinel", "哨兵"),
            (GroupRole::Sentinel, _) => tr!("sentinels", "哨兵"),
        };
        Some(NodeGroup { names, role, hosts: hosts.to_vec() })
    }
}

impl Draft {
    /// Returns a cluster whose masters all have the same number of replicas or, without `masters`,
    /// a single master with replicas.
    pub fn regular(masters: Option<usize>, replicas: usize) -> Draft {
        Draft { masters, replicas, ..Draft::default() }
    }

    /// Returns a deployment with these nodes. The masters must come first.
    pub fn of_nodes(nodes: Vec<DraftNode>, is_cluster: bool) -> Draft {
        let masters = nodes.iter().filter(|node| node.master.is_none()).count();
        let replicas_of = |master| nodes.iter().filter(|node| node.master == Some(master)).count();
        let replicas = (0..masters).map(replicas_of).min().unwrap_or(0);
        let nodes = in_scenario_order(nodes, masters);
        let mut draft = Draft::regular(is_cluster.then_some(masters), replicas);
        draft.extra_replicas =
            nodes.iter().skip(draft.node_count()).filter_map(|n| n.master).collect();
        if let Some(first) = nodes.first() {
            draft.version = first.version;
            draft.config = first.config.clone();
        }
        draft.config.retain(|name, value| nodes.iter().all(|n| n.config.get(name) == Some(value)));
        for (index, mut node) in nodes.into_iter().enumerate() {
            if node.version != draft.version {
                draft.own_versions.insert(index, node.version);
            }
            node.config.retain(|name, _| !draft.config.contains_key(name));
            draft.own_configs.insert(index, node.config);
            draft.hosts.push(node.host);
        }
        draft
    }

    fn master_count(&self) -> usize {
        self.masters.unwrap_or(1)
    }

    /// Returns the number of nodes without the extra replicas.
    fn regular_count(&self) -> usize {
        self.master_count() * (self.replicas + 1)
    }

    fn node_count(&self) -> usize {
        self.regular_count() + self.extra_replicas.len()
    }

    /// Returns the index of a node's master, if it is a replica.
    fn master_of(&self, node: usize) -> Option<usize> {
        if let Some(extra) = node.checked_sub(self.regular_count()) {
            return self.extra_replicas.get(extra).copied();
        }
        (node >= self.master_count()).then(|| node % self.master_count())
    }

    /// Checks that a scenario may have this many nodes.
    pub fn check_size(&self) -> Result<(), Error> {
        if self.node_count() <= MAX_NODES {
            return Ok(());
        }
        let nodes = grouped(self.node_count());
        let most = grouped(MAX_NODES);
        Err(error!(
            "{nodes} nodes are too many. A scenario can have {most}",
            "{nodes} 个节点太多了，一个场景最多有 {most} 个"
        ))
    }

    /// Returns how long a master may be silent before it is suspected. Nodes may have their own.
    pub fn timeout(&self) -> Dur {
        if let Some(sentinels) = &self.sentinels {
            let own =
                sentinels.own.iter().flat_map(|own| &own.conf.masters).map(|it| it.down_after_ms);
            return Dur::ms(own.fold(sentinels.monitor.down_after_ms, i64::max).unsigned_abs());
        }
        let set = self.config.get(NODE_TIMEOUT).and_then(|value| value.parse::<u32>().ok());
        Dur::ms(set.map_or(Config::default().cluster_node_timeout, u64::from))
    }

    /// Returns the time after which n1 starts again, if it does.
    pub fn restart_delay(&self) -> Option<Dur> {
        let mut groups = self.restarts.iter();
        groups.find(|(_, names)| names.iter().any(|name| name == "n1")).map(|(delay, _)| *delay)
    }

    pub fn set_timeout(&mut self, timeout: Dur) {
        if let Some(sentinels) = &mut self.sentinels {
            sentinels.monitor.down_after_ms = timeout.as_ms() as i64;
            for monitor in sentinels.own.iter_mut().flat_map(|own| &mut own.conf.masters) {
                monitor.down_after_ms = sentinels.monitor.down_after_ms;
            }
        } else if self.masters.is_some() {
            self.config.insert(NODE_TIMEOUT.into(), timeout.as_ms().to_string());
            for config in self.own_configs.values_mut() {
                config.remove(NODE_TIMEOUT);
            }
        }
    }

    /// Spreads the nodes and the sentinels over this many hosts and zones, either of which may be
    /// 0.
    pub fn spread(&mut self, hosts: usize, zones: usize) {
        self.spread = Spread([numbered("zones", zones), Vec::new(), numbered("hosts", hosts)]);
    }

    /// Describes the deployment in a few words: `3 masters, 3 replicas`.
    pub fn summary(&self) -> String {
        let mut parts = vec![
            counted(self.master_count(), "master", "个主节点"),
            counted(self.node_count() - self.master_count(), "replica", "个从节点"),
        ];
        if let Some(sentinels) = &self.sentinels {
            parts.push(counted(sentinels.count, "sentinel", "个哨兵"));
        }
        parts.join(&tr!(", ", "、"))
    }

    /// Returns the masters, the replicas and the sentinels. Groups without hosts are left out.
    pub fn groups(&self) -> Vec<NodeGroup> {
        let by_rule =
            |shards: Vec<usize>| self.spread.places(&shards).into_iter().filter_map(|it| it.host);
        let mut hosts = self.hosts.clone();
        hosts.extend(by_rule(
            (0..self.node_count()).map(|node| node % self.master_count()).collect(),
        ));
        let (masters, replicas) = hosts.split_at(self.master_count().min(hosts.len()));
        let mut sentinels = Vec::new();
        if let Some(all) = &self.sentinels {
            sentinels.extend(all.hosts.iter().cloned().chain(by_rule(vec![0; all.count])));
        }
        let groups = [
            NodeGroup::new(GroupRole::Master, 1, masters),
            NodeGroup::new(GroupRole::Replica, masters.len() + 1, replicas),
            NodeGroup::new(GroupRole::Sentinel, 1, &sentinels),
        ];
        groups.into_iter().flatten().collect()
    }

    /// Adds a warning if a master needs more replicas to accept writes than it has.
    pub fn warn_about_min_replicas(&mut self) {
        for master in 0..self.master_count() {
            let needed = self.number(master, "min-replicas-to-write").unwrap_or(0);
            let is_enforced = self.number(master, "min-replicas-max-lag") != Some(0);
            let extra = self.extra_replicas.iter().filter(|its| **its == master).count();
            if is_enforced && needed > self.replicas + extra {
                let number = master + 1;
                let replicas = counted(self.replicas + extra, "replica", "个从节点");
                self.remarks.warn(tr!(
                    "n{number} refuses all writes, because `min-replicas-to-write` is {needed} and \
                     it has {replicas}.",
                    "n{number} 会拒绝所有写入，因为 `min-replicas-to-write` 是 {needed}，\
                     而它只有 {replicas}。"
                ));
            }
        }
    }

    /// Adds a warning for each mix of versions in which a full synchronisation or the cluster
    /// bus fails.
    pub fn warn_about_versions(&mut self) {
        let member = |node: usize| {
            let mut conf = Config::default();
            let own = self.own_configs.get(&node).into_iter().flatten();
            for (name, value) in self.config.iter().chain(own) {
                // Directives of several words are rejected here, and do not concern dumps.
                let _ = conf.set(name, &[value], Source::File);
            }
            let release = self.own_versions.get(&node).unwrap_or(&self.version).release();
            Some(ShardMember::new(format!("n{}", node + 1), release, conf, self.master_of(node)))
        };
        let members = Vec::from_iter((0..self.node_count()).map(member));
        for mix in mixes(&members) {
            self.remarks.warn(mix.warning());
        }
        if self.masters.is_some() {
            let releases = members.iter().flatten().map(ShardMember::release);
            for warning in MixedCluster::of(releases).warnings() {
                self.remarks.warn(warning);
            }
        }
    }

    /// Returns the value of a node's numeric directive, unless that has its default.
    fn number(&self, node: usize, directive: &str) -> Option<usize> {
        let own = self.own_configs.get(&node).and_then(|config| config.get(directive));
        own.or(self.config.get(directive))?.parse().ok()
    }

    /// Returns the text of the scenario, with comments in the current language.
    ///
    /// # Errors
    /// If the text is not a valid scenario. The message calls it `name`.
    pub fn text(&self, name: &str) -> Result<String, Error> {
        self.check_size()?;
        let text = text::write(self);
        super::parse(name, &text, Path::new(""))?;
        Ok(text)
    }
}

/// Sorts nodes like those of a [`Draft`]: the masters, the first replica of each, and so on.
fn in_scenario_order(nodes: Vec<DraftNode>, masters: usize) -> Vec<DraftNode> {
    let mut replica_counts = vec![0; masters];
    let mut ranked = Vec::new();
    for node in nodes {
        let mut rank = 0;
        if let Some(master) = node.master {
            replica_counts[master] += 1;
            rank = replica_counts[master];
        }
        ranked.push((rank, node));
    }
    ranked.order_by_key(|(rank, node)| (*rank, node.master));
    ranked.into_iter().map(|(_, node)| node).collect()
}
