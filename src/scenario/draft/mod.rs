//! The first scenario for a deployment, as `slotscope new` writes it: a client writes, and a master
//! is killed. A [`Draft`] describes the deployment, and `text` writes it with comments.

mod text;

use std::collections::BTreeMap;
use std::path::Path;

use super::MAX_NODES;
use crate::base::{Dur, tr};
use crate::params::{Config, MonitorConf};
use crate::redis::rules::Version;
use crate::report::{counted, grouped};

const NODE_TIMEOUT: &str = "cluster-node-timeout";

/// Directives of redis.conf with their values.
pub(crate) type Directives = BTreeMap<String, String>;

/// A deployment. Its nodes are in the order of scenarios: the masters, the first replica of each
/// master, the second one, and so on.
#[derive(Clone, Debug, Default)]
pub(crate) struct Draft {
    /// The number of masters of a cluster. Without a cluster, there is one master.
    pub masters: Option<usize>,
    /// The number of replicas per master.
    pub replicas: usize,
    pub sentinels: Option<Sentinels>,
    pub version: Version,
    /// The directives of all nodes.
    pub config: Directives,
    pub places: Places,
    /// The number of replicas that must confirm each write.
    pub wait: Option<usize>,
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
    pub places: Places,
}

impl Sentinels {
    /// Returns sentinels with the default settings, whose quorum is a majority.
    pub fn new(count: usize) -> Sentinels {
        let monitor = MonitorConf::new("mymaster", String::new(), 0, count as i64 / 2 + 1);
        Sentinels { count, monitor, places: Places::default() }
    }
}

impl Draft {
    fn master_count(&self) -> usize {
        self.masters.unwrap_or(1)
    }

    fn node_count(&self) -> usize {
        self.master_count() * (self.replicas + 1)
    }

    /// Checks that a scenario may have this many nodes.
    pub fn check_size(&self) -> Result<(), String> {
        if self.node_count() <= MAX_NODES {
            return Ok(());
        }
        let nodes = grouped(self.node_count());
        let most = grouped(MAX_NODES);
        Err(tr!(
            "{nodes} nodes are too many. A scenario can have {most}",
            "{nodes} 个节点太多了，一个场景最多有 {most} 个"
        ))
    }

    /// Returns how long a master may be silent before it is suspected.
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
        }
    }

    /// Distributes the nodes and the sentinels over hosts and zones. As far as there are enough
    /// places, a master and its replicas are in different ones.
    pub fn spread(&mut self, hosts: &[String], zones: &[String]) {
        let masters = self.master_count();
        let nodes = (0..self.node_count()).map(|node| node % masters + node / masters);
        self.places = Places::in_turns(nodes, hosts, zones);
        if let Some(sentinels) = &mut self.sentinels {
            sentinels.places = Places::in_turns(0..sentinels.count, hosts, zones);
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

    /// Returns the text of the scenario, with comments in the current language.
    ///
    /// # Errors
    /// If the text is not a valid scenario. The message calls it `name`.
    pub fn text(&self, name: &str) -> Result<String, String> {
        let text = text::write(self);
        super::parse(name, &text, Path::new("")).map_err(|errors| errors.to_string())?;
        Ok(text)
    }
}

impl Places {
    /// Gives each turn a host and a zone. A host is always in the same zone.
    fn in_turns(turns: impl Iterator<Item = usize>, hosts: &[String], zones: &[String]) -> Places {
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
