//! The input to a simulation: deployment, network, clients and steps. Scenario files are compiled
//! into a plan.

mod action;

use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

use super::net::NetModel;
use crate::base::{Address, Dur, Lang, Quantiles};
use crate::params::{Config, Declared, MonitorConf, SentinelConf};
use crate::real_server::Executable;
use crate::redis::rules::{Rules, Version};
use crate::redis::tools::clients::{ClientSpec, Discovery};
use crate::redis::{Addr, Disk, access::Access, machine::Machine};

pub use self::action::Action;
pub use super::steps::Step;

/// The numbers of nodes with which trials share their formed clusters by default.
const SHARED_SIZES: std::ops::RangeInclusive<usize> = 200..=1000;
/// The number of formed clusters that they then share.
const SHARED_FORMATIONS: u64 = 2;
/// The default distance from the client port to the cluster bus port.
const BUS_PORT_OFFSET: u16 = 10_000;

/// A deployment with its clients, and the steps of the scenario. Together with a seed, it
/// determines a run.
#[derive(Clone, Debug)]
pub struct Plan {
    pub title: String,
    /// Translations of the title and of [`Action::Say`] captions, as (English, Chinese) pairs.
    pub translations: Vec<[String; 2]>,
    pub nodes: Vec<NodeSpec>,
    pub clients: Vec<ClientPlan>,
    pub formation: Formation,
    /// Number of distinct formed deployments shared between runs, or 0 if every run forms its own.
    /// Formation uses the run's seed modulo this number, and the rest of the run uses the full
    /// seed.
    pub formations: u64,
    pub network: NetModel,
    pub host: HostModel,
    pub steps: Vec<Step>,
    /// What `[data]` says.
    pub declared: Declared,
    /// Whether nodes that have a cluster's nodes.conf start as if they had been running for a long
    /// time, rather than from that file.
    pub is_settled: bool,
    /// Makes the model notice that it has formed as late as with real programs. Otherwise the steps
    /// would meet the servers' timers in another phase, which changes the odds of races.
    pub forms_like_real: bool,
    /// The hosts' wall clock at the start of the simulation, in microseconds since the Unix epoch.
    pub epoch_us: u64,
}

impl Plan {
    /// Returns the default for [`Plan::formations`]. Forming a large cluster takes longer than a
    /// trial, but above 1,000 nodes the copies would take too much memory.
    pub fn usual_formations(&self) -> u64 {
        let is_cluster = matches!(
            self.formation,
            Formation::RedisCli { .. } | Formation::NodesConf { .. } | Formation::Seats(_)
        );
        let is_slow = is_cluster && !self.starts_settled();
        if is_slow && SHARED_SIZES.contains(&self.nodes.len()) { SHARED_FORMATIONS } else { 0 }
    }

    /// Returns whether the cluster starts as if it had been running for a long time.
    pub fn starts_settled(&self) -> bool {
        self.starts_with_nodes_conf() && self.is_settled
    }

    fn starts_with_nodes_conf(&self) -> bool {
        matches!(self.formation, Formation::NodesConf { .. } | Formation::Seats(_))
    }

    /// Gives a rule this value on all nodes.
    ///
    /// # Errors
    /// If there is no such rule or value.
    pub fn set_rule(&mut self, key: &str, value: &str) -> Result<(), crate::base::Error> {
        for node in &mut self.nodes {
            Arc::make_mut(&mut node.rules).set(key, value)?;
        }
        Ok(())
    }

    /// Creates a plan with a loopback network, no clients and no steps.
    pub fn new(title: impl Into<String>, nodes: Vec<NodeSpec>) -> Plan {
        Plan {
            title: title.into(),
            translations: Vec::new(),
            declared: Declared::NOTHING,
            is_settled: false,
            forms_like_real: false,
            nodes,
            clients: Vec::new(),
            formation: Formation::None,
            formations: 0,
            network: NetModel::LOOPBACK,
            host: HostModel::default(),
            steps: Vec::new(),
            epoch_us: 1_800_000_000_000_000,
        }
    }

    /// Translates one of the plan's strings, falling back to the original if there is no
    /// translation.
    pub fn localized_text<'a>(&'a self, text: &'a str) -> &'a str {
        let translation = || self.translations.iter().find(|[en, _]| en == text);
        match Lang::current() {
            Lang::En => text,
            Lang::Zh => translation().map_or(text, |[_, zh]| zh),
        }
    }

    /// Returns the password that clients and operators use: the first `requirepass`.
    pub fn password(&self) -> Option<String> {
        let mut all = self.nodes.iter().map(|n| &n.conf.requirepass);
        all.find(|password| !password.is_empty()).cloned()
    }

    /// Switches all nodes to `version`, keeping any individually overridden rules.
    pub fn set_version(&mut self, version: Version) {
        for node in self.nodes.iter_mut() {
            node.rules = Arc::new(node.rules.in_version(version));
        }
    }

    /// Copies the rules of the first node in `of` to all nodes in this plan.
    pub fn take_rules(&mut self, of: &Plan) {
        if let Some(first) = of.nodes.first() {
            for node in self.nodes.iter_mut() {
                node.rules.clone_from(&first.rules);
            }
        }
    }

    /// Returns whether the run may depend on how `redis-cli` randomly assigns replicas to masters.
    /// That is the case only if nodes share an IP address and the steps affect both masters and
    /// replicas, but not all nodes.
    ///
    /// redis: redis-cli.c clusterManagerOptimizeAntiAffinity @7.0.15
    pub fn has_random_pairs(&self) -> bool {
        let Formation::RedisCli { replicas } = self.formation else { return false };
        let ips: BTreeSet<Address> = self.nodes.iter().map(|node| node.ip).collect();
        let mut named: BTreeSet<&str> = BTreeSet::new();
        for step in &self.steps {
            match &step.action {
                Action::Kill { node }
                | Action::Crash { node }
                | Action::Terminate { node }
                | Action::Pause { node } => {
                    named.insert(node);
                }
                Action::Cut { from, to, .. } | Action::Slow { from, to, .. } => {
                    named.extend(from.iter().chain(to).map(String::as_str));
                }
                _ => {}
            }
        }
        let masters = self.nodes.len() / (replicas as usize + 1);
        let (first, rest) = self.nodes.split_at(masters);
        let disturbs = |some: &[NodeSpec]| some.iter().any(|n| named.contains(&*n.name));
        ips.len() < self.nodes.len()
            && disturbs(first)
            && disturbs(rest)
            && named.len() < self.nodes.len()
    }

    /// Returns the real program that the nodes start with. `None` if they run the model.
    pub fn real_program(&self) -> Option<&Executable> {
        self.nodes.first()?.rules.real.as_deref()
    }

    pub fn has_upgrade(&self) -> bool {
        self.steps.iter().any(|step| matches!(step.action, Action::Upgrade { .. }))
    }

    /// Returns the nodes that clients are configured with: all but the late ones, which come last.
    pub fn known_nodes(&self) -> impl Iterator<Item = &NodeSpec> {
        self.nodes.iter().filter(|node| !node.is_late)
    }

    /// Returns the number of masters when the steps begin. `None` if the steps form the deployment.
    pub fn master_count(&self) -> Option<usize> {
        let servers =
            self.nodes.iter().filter(|it| it.sentinel.is_none() && it.start.is_by_itself());
        Some(match &self.formation {
            Formation::None => return None,
            Formation::RedisCli { replicas } => servers.count() / (*replicas as usize + 1),
            Formation::NodesConf { masters } => *masters as usize,
            Formation::Seats(seats) => seats.iter().filter(|seat| seat.master.is_none()).count(),
            _ => servers.filter(|node| node.conf.replicaof.is_none()).count(),
        })
    }

    pub fn has_sentinels(&self) -> bool {
        self.nodes.iter().any(|n| n.sentinel.is_some())
    }

    /// Returns how long a healed deployment is given to recover: enough for a failed election and
    /// a retry.
    pub fn recovery_time(&self) -> Dur {
        let retry = |m: &MonitorConf| 2 * m.failover_timeout_ms + 2 * m.down_after_ms;
        self.longest_timer(8, retry) + Dur::secs(20)
    }

    /// Returns the longest time for which a silent node is not suspected.
    pub fn detection_time(&self) -> Dur {
        self.longest_timer(1, |monitor| monitor.down_after_ms)
    }

    /// Returns the longest of all multiples of a node timeout, and of all times of sentinels.
    fn longest_timer(&self, node_timeouts: u64, of_sentinel: impl Fn(&MonitorConf) -> i64) -> Dur {
        let mut longest = 0;
        for node in &self.nodes {
            if node.conf.cluster_enabled {
                longest = longest.max(node_timeouts * node.conf.cluster_node_timeout);
            }
            for monitor in node.sentinel.iter().flat_map(|conf| &conf.masters) {
                longest = longest.max(of_sentinel(monitor).max(0) as u64);
            }
        }
        Dur::ms(longest)
    }
}

impl crate::redis::ClusterShape for Plan {
    fn addresses(&self) -> Vec<Addr> {
        self.known_nodes().map(NodeSpec::addr).collect()
    }

    fn discovery(&self) -> Discovery {
        if self.nodes.iter().any(|n| n.conf.cluster_enabled) {
            return Discovery::Cluster;
        }
        let sentinels = self.known_nodes().filter(|n| n.sentinel.is_some());
        let confs = self.nodes.iter().filter_map(|n| n.sentinel.as_ref());
        match confs.flat_map(|conf| &conf.masters).next() {
            Some(master) => Discovery::Sentinel {
                group: master.name.clone(),
                sentinels: sentinels.map(NodeSpec::addr).collect(),
            },
            None => Discovery::Replication,
        }
    }
}

/// One `redis-server`, possibly in sentinel mode.
#[derive(Clone, Debug)]
pub struct NodeSpec {
    pub name: String,
    pub ip: Address,
    pub conf: Arc<Config>,
    /// For a sentinel, the masters that it monitors.
    pub sentinel: Option<Arc<SentinelConf>>,
    pub place: Place,
    pub start: Start,
    /// Whether the rest of the run ignores the node until a step starts it.
    pub is_late: bool,
    pub disk: Disk,
    pub clock: ClockSpec,
    /// Access control settings from the configuration file.
    pub access: Access,
    /// Additional host names of the node's machine, besides those in `place` and `conf`.
    pub names: Vec<String>,
    /// The rules of the Redis or Valkey version that the node runs.
    pub rules: Arc<Rules>,
}

impl NodeSpec {
    /// Creates a node at 127.0.0.1 with an empty disk and a correct clock. It does not run until a
    /// step starts it.
    pub fn new(name: impl Into<String>, conf: Config) -> NodeSpec {
        // Nodes share the default rules.
        static RULES: LazyLock<Arc<Rules>> = LazyLock::new(Arc::default);
        NodeSpec {
            name: name.into(),
            ip: Address::LOCALHOST,
            conf: Arc::new(conf),
            sentinel: None,
            place: Place::default(),
            start: Start::Never,
            is_late: false,
            disk: Disk::default(),
            clock: ClockSpec::default(),
            access: Access::default(),
            names: Vec::new(),
            rules: RULES.clone(),
        }
    }

    pub fn addr(&self) -> Addr {
        Addr { ip: self.ip, port: self.conf.port }
    }

    /// Returns whether the node listens at this address, which may be a host name.
    pub fn listens_at(&self, Addr { ip, port }: Addr) -> bool {
        self.conf.port == port
            && (self.ip == ip || ip.host_name().is_some_and(|name| self.is_called(name)))
    }

    /// Returns the host names of the node's machine, including the announced ones.
    pub fn aliases(&self) -> impl Iterator<Item = &str> {
        let announced = [&self.conf.cluster_announce_hostname, &self.conf.replica_announce_ip];
        let announced = announced
            .into_iter()
            .filter(|name| !name.is_empty() && Address::parse_ip(name).is_none());
        announced.chain(&self.place.host).chain(&self.names).map(String::as_str)
    }

    /// Returns whether the node or its machine has this name.
    pub fn is_called(&self, name: &str) -> bool {
        self.name == name || self.aliases().any(|own| own.eq_ignore_ascii_case(name))
    }

    /// Returns whether the word is the node's name or port.
    pub fn is_called_by(&self, word: &str) -> bool {
        self.name == word || word.parse() == Ok(self.conf.port)
    }

    pub fn cport(&self) -> u16 {
        if self.conf.cluster_port != 0 {
            self.conf.cluster_port
        } else {
            self.conf.port.wrapping_add(BUS_PORT_OFFSET)
        }
    }
}

/// When a node starts for the first time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    At(Dur),
    /// The node starts at a random time between the start of the run and this offset.
    Random(Dur),
    /// The node does not start until a step starts it. The deployment forms without it.
    Never,
}

impl Start {
    /// Returns whether the node starts automatically, without a scenario step. Only such nodes take
    /// part in forming the deployment.
    pub fn is_by_itself(self) -> bool {
        self != Start::Never
    }
}

/// The location of a node, for faults that affect a whole machine, rack or zone.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    pub host: Option<String>,
    pub rack: Option<String>,
    pub zone: Option<String>,
}

/// The offset and drift of a host's clock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ClockSpec {
    pub offset_us: i64,
    /// Drift of the clock in parts per million. Positive if the clock runs too fast.
    pub drift_ppm: i32,
}

/// A client of the deployment. It runs on its own host, which is named after it.
#[derive(Clone, Debug)]
pub struct ClientPlan {
    pub name: String,
    pub ip: Address,
    pub place: Place,
    pub spec: ClientSpec,
}

/// How the nodes form a deployment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Formation {
    /// The nodes stay independent unless steps connect them.
    None,
    /// Replicas connect to the master named in their configuration. The deployment is formed once
    /// all of them are in sync.
    Replicas,
    /// Runs `redis-cli --cluster create` with `replicas` replicas per master, as soon as all nodes
    /// respond.
    RedisCli { replicas: u32 },
    /// Sentinels discover the data nodes and each other.
    Sentinel,
    /// The nodes start with the nodes.conf of an existing cluster. The first `masters` nodes share
    /// the slots, and the rest are assigned to them round-robin as replicas.
    NodesConf { masters: u32 },
    /// Like `NodesConf`, but with explicit slots and master for each node. Nodes that are started
    /// by a step have no entry.
    Seats(Vec<NodeLayout>),
}

/// A node's slots and, for a replica, its master.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeLayout {
    pub slots: crate::slot::SlotSet,
    /// Index of the master's entry in the layout. `None` if the node is a master itself.
    pub master: Option<u32>,
}

/// How long various operations take on a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HostModel {
    /// Time to start `redis-server` with an empty dataset.
    pub boot: Quantiles,
    /// The kernel's latency in waking a process whose poll has timed out.
    pub wake: Quantiles,
    /// Duration of one `serverCron` run.
    pub cron: Quantiles,
    /// Time to overwrite and fsync nodes.conf. Packets from the same event loop iteration are sent
    /// only afterwards.
    pub save: Quantiles,
    /// Time to write nodes.conf without an fsync.
    pub write: Quantiles,
    /// Time to rewrite sentinel.conf. This is about ten times `save`, because a sentinel reads the
    /// old file, writes a new one, renames it, and syncs the file twice and the directory once.
    pub rewrite: Quantiles,
    /// Cost of forks, dumps, loading and disk access.
    pub machine: Machine,
    /// Time from power-on until the server starts. Currently ignored: [`Action::Start`] starts the
    /// server immediately.
    pub reboot: Dur,
}

impl Default for HostModel {
    /// Durations measured on an idle machine with 2 cores.
    fn default() -> Self {
        HostModel {
            boot: Quantiles::new(9_000, 13_000, 21_000, 32_000, 60_000),
            wake: Quantiles::new(55, 80, 160, 400, 1500),
            cron: Quantiles::new(60, 110, 200, 500, 1500),
            save: Quantiles::new(60, 150, 350, 900, 3000),
            write: Quantiles::new(40, 60, 90, 250, 1500),
            rewrite: Quantiles::new(1150, 1700, 3000, 8000, 20_000),
            machine: Machine::default(),
            reboot: Dur::secs(20),
        }
    }
}
