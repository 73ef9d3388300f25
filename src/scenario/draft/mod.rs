//! The first scenario for a deployment, as `slotscope new` writes it: a client writes, and a master
//! is killed. A [`Draft`] describes the deployment, and `text` writes it with comments.

mod remarks;
mod settings;
mod text;

use std::collections::BTreeMap;
use std::path::Path;

use super::{DEFAULT_MASTER_NAME, MAX_NODES};
use crate::base::{Dur, Error, error, tr};
use crate::files::lookalike;
use crate::params::{Config, MonitorConf};
use crate::redis::rules::{Version, majority};
use crate::report::{counted, grouped};
use crate::slot::SlotSet;
pub(crate) use remarks::Remarks;
pub(crate) use settings::Settings;

pub(crate) const NODE_TIMEOUT: &str = "cluster-node-timeout";

/// Directives of redis.conf with their values.
pub(crate) type Directives = BTreeMap<String, String>;

/// A deployment. Its nodes are in the order of scenarios: the masters, the first replica of each
/// master, the second one, and so on.
#[derive(Clone, Debug, Default)]
pub(crate) struct Draft {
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
    pub places: Places,
    /// The number of replicas that must confirm each write.
    pub wait: Option<usize>,
    pub remarks: Remarks,
}

/// A node of a real deployment.
pub(crate) struct DraftNode {
    pub host: String,
    /// The index of its master.
    pub master: Option<usize>,
    pub version: Version,
    pub config: Directives,
}

/// The host and the zone of each node or sentinel. Either list may be empty.
#[derive(Clone, Debug, Default)]
pub(crate) struct Places {
    pub hosts: Vec<String>,
    pub zones: Vec<String>,
}

#[derive(Clone, Debug)]
pub(crate) struct Sentinels {
    pub count: usize,
    pub monitor: MonitorConf,
    pub version: Option<Version>,
    pub places: Places,
}

impl Sentinels {
    /// The numeric settings for a master, by their names in a sentinel's replies.
    pub const NUMBERS: [&str; 4] =
        ["quorum", "down-after-milliseconds", "failover-timeout", "parallel-syncs"];

    /// Returns sentinels with the default settings, whose quorum is a majority.
    pub fn new(count: usize) -> Sentinels {
        let monitor =
            MonitorConf::new(DEFAULT_MASTER_NAME, String::new(), 0, majority(count as i64));
        Sentinels { count, monitor, version: None, places: Places::default() }
    }

    /// Sets one of [`Sentinels::NUMBERS`]. Returns false if a scenario cannot have this value.
    pub fn set_number(&mut self, setting: &str, number: i64) -> bool {
        const DAY_MS: i64 = 86_400_000;
        let monitor = &mut self.monitor;
        match (setting, number) {
            ("quorum", 1..=99) => monitor.quorum = number,
            ("down-after-milliseconds", 1..=DAY_MS) => monitor.down_after_ms = number,
            ("failover-timeout", 1..=DAY_MS) => monitor.failover_timeout_ms = number,
            ("parallel-syncs", 1..=DAY_MS) => monitor.parallel_syncs = number,
            _ => return false,
        }
        true
    }

    /// Sets the master's name, or says in `remarks` that a scenario cannot have it.
    pub fn set_name(&mut self, name: &str, remarks: &mut Remarks) {
        let is_plain = |c: char| c.is_ascii_graphic() || c.is_alphanumeric();
        if !name.is_empty() && name.chars().all(is_plain) && lookalike::first(name).is_none() {
            self.monitor.name = name.into();
            return;
        }
        remarks.assume(tr!(
            "The master is called `{DEFAULT_MASTER_NAME}`, because its name cannot be read.",
            "无法读取主节点的名称，因此使用 `{DEFAULT_MASTER_NAME}`。"
        ));
    }
}

/// The nodes of a draft that have the same role.
pub(crate) struct NodeGroup<'a> {
    /// The range of their names.
    pub names: String,
    /// A word for them, in the current language.
    pub role: String,
    pub hosts: &'a [String],
}

impl Draft {
    /// Returns a cluster whose masters all have the same number of replicas or, without `masters`,
    /// a single master with replicas.
    pub fn regular(masters: Option<usize>, replicas: usize) -> Draft {
        Draft { masters, replicas, ..Draft::default() }
    }

    /// Returns a deployment with these nodes. The masters must come first.
    pub fn of_nodes(mut nodes: Vec<DraftNode>, is_cluster: bool) -> Draft {
        let masters = nodes.iter().filter(|node| node.master.is_none()).count();
        // Replicas are sorted by their rank among those of their master.
        let mut counts = vec![0; masters];
        let mut ranked = Vec::new();
        for node in nodes {
            let rank = node.master.map(|master| {
                counts[master] += 1;
                (counts[master], master)
            });
            ranked.push((rank, node));
        }
        ranked.sort_by_key(|(rank, _)| *rank);
        nodes = ranked.into_iter().map(|(_, node)| node).collect();

        let replicas = counts.into_iter().min().unwrap_or(0);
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
            draft.places.hosts.push(node.host);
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
            return Dur::ms(sentinels.monitor.down_after_ms.unsigned_abs());
        }
        let set = self.config.get(NODE_TIMEOUT).and_then(|value| value.parse::<u32>().ok());
        Dur::ms(set.map_or(Config::default().cluster_node_timeout, u64::from))
    }

    pub fn set_timeout(&mut self, timeout: Dur) {
        if let Some(sentinels) = &mut self.sentinels {
            sentinels.monitor.down_after_ms = timeout.as_ms() as i64;
        } else if self.masters.is_some() {
            self.config.insert(NODE_TIMEOUT.into(), timeout.as_ms().to_string());
            for config in self.own_configs.values_mut() {
                config.remove(NODE_TIMEOUT);
            }
        }
    }

    /// Distributes the nodes and the sentinels over hosts and zones. As far as there are enough
    /// places, a master and its replicas are in different ones.
    pub fn spread(&mut self, hosts: &[String], zones: &[String]) {
        let masters = self.master_count();
        let nodes = (0..self.node_count()).map(|node| node % masters + node / masters);
        self.places = Places::round_robin(nodes, hosts, zones);
        if let Some(sentinels) = &mut self.sentinels {
            sentinels.places = Places::round_robin(0..sentinels.count, hosts, zones);
        }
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
    pub fn groups(&self) -> Vec<NodeGroup<'_>> {
        let hosts = &self.places.hosts;
        let (masters, replicas) = hosts.split_at(self.master_count().min(hosts.len()));
        let sentinels = self.sentinels.as_ref().map_or(&[][..], |s| &s.places.hosts);
        let mut groups = Vec::new();
        for (letter, before, hosts, one, several) in [
            ('n', 0, masters, tr!("master", "主节点"), tr!("masters", "主节点")),
            ('n', masters.len(), replicas, tr!("replica", "从节点"), tr!("replicas", "从节点")),
            ('s', 0, sentinels, tr!("sentinel", "哨兵"), tr!("sentinels", "哨兵")),
        ] {
            if !hosts.is_empty() {
                let names = text::range(letter, before + 1, before + hosts.len());
                let role = if hosts.len() == 1 { one } else { several };
                groups.push(NodeGroup { names, role, hosts });
            }
        }
        groups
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

    /// Returns the value of a node's numeric directive, unless that has its default.
    fn number(&self, node: usize, directive: &str) -> Option<usize> {
        let own = self.own_configs.get(&node).and_then(|config| config.get(directive));
        own.or(self.config.get(directive))?.parse().ok()
    }

    /// Says why n1 will not be replaced, if its deployment is the reason.
    pub fn obstacle(&self) -> Option<String> {
        if self.replicas == 0 && !self.extra_replicas.contains(&0) {
            return Some(tr!(
                "n1 has no replica, so nothing can replace it",
                "n1 没有从节点，无法被接替"
            ));
        }
        match (self.masters, &self.sentinels) {
            (Some(..3), _) => Some(tr!(
                "a failover needs a majority of the masters, so a cluster needs at least 3",
                "故障转移需要过半数的主节点同意，所以集群至少要有 3 个主节点"
            )),
            (None, None) => Some(tr!(
                "there are no sentinels, so no replica will replace n1",
                "没有哨兵，所以不会有从节点接替 n1"
            )),
            (_, Some(sentinels)) if sentinels.monitor.quorum > sentinels.count as i64 => {
                let quorum = sentinels.monitor.quorum;
                let all = counted(sentinels.count, "sentinel", "个哨兵");
                Some(tr!(
                    "{all} cannot reach a quorum of {quorum}, so n1 will not be replaced",
                    "{all}达不到 quorum {quorum}，所以 n1 不会被接替"
                ))
            }
            _ => None,
        }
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

impl Places {
    /// Gives each turn a host and a zone. A host is always in the same zone.
    fn round_robin(
        turns: impl Iterator<Item = usize>,
        hosts: &[String],
        zones: &[String],
    ) -> Places {
        let mut places = Places::default();
        for mut turn in turns {
            if !hosts.is_empty() {
                turn %= hosts.len();
                places.hosts.push(hosts[turn].clone());
            }
            if !zones.is_empty() {
                places.zones.push(zones[turn % zones.len()].clone());
            }
        }
        places
    }
}
