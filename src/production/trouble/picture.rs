//! A deployment as the evidence shows it: how it was when it was healthy, and what has changed.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;

use crate::advice::SMALLEST_CLUSTER;
use crate::advice::directory::{Contact, Directory};
use crate::base::{Dur, Id as _, tr};
use crate::params::{Config, Source};
use crate::production::evidence::{Address, Fields, Silence, Witness};
use crate::redis::rules::{Rules, Version};
use crate::trace::HostId;
use crate::world::plan::{Action, Formation, NodeSpec, Start};

pub(super) const PORT: u16 = 6379;

/// A master pings its replicas every 10 s.
const LONG_SILENCE_S: i64 = 12;

/// The settings that matter in an outage, and that CONFIG GET may have shown.
const SETTINGS: [&str; 7] = [
    "cluster-require-full-coverage",
    "cluster-replica-no-failover",
    "cluster-replica-validity-factor",
    "cluster-allow-replica-migration",
    "cluster-migration-barrier",
    "min-replicas-to-write",
    "min-replicas-max-lag",
];

pub(super) struct Picture {
    pub nodes: Vec<Node>,
    pub formation: Formation,
    /// The sentinels' name for the master. `None` for a cluster.
    pub group: Option<String>,
    /// Pairs of running nodes, the first of which cannot reach the second.
    pub cuts: BTreeSet<(usize, usize)>,
    /// For how long the trouble has to be simulated.
    pub age: Dur,
    /// What the witnesses think of lost masters, if the others have had time to agree.
    pub opinions: Vec<Opinion>,
    /// What happens right after the faults.
    pub consequences: Vec<Action>,
    /// What happens just before the evidence is taken.
    pub last_actions: Vec<Action>,
    /// Whether a failover is under way, so that the evidence is already outdated.
    pub is_changing: bool,
    /// Whether the text may lack nodes that matter, so that no plan can be based on it.
    pub is_cut_short: bool,
    /// The trouble that the evidence shows, as sentences without a full stop.
    pub facts: Vec<String>,
    /// A line of the evidence about the first lost master, and the node that wrote it.
    pub citation: Option<(usize, String)>,
}

pub(super) struct Opinion {
    pub witness: usize,
    pub master: usize,
    /// Whether the master is marked FAIL, or objectively down.
    pub is_agreed: bool,
}

#[derive(Clone)]
pub(super) struct Node {
    pub entry: Contact,
    pub spec: NodeSpec,
    pub presence: Presence,
    /// Whether its own view of the others is known.
    pub is_witness: bool,
    /// Whether the node has been asked everything that there is to ask.
    pub was_asked: bool,
    /// The node that it followed when all was well.
    pub master: Option<usize>,
    /// For a master, a hash tag of keys that it serves.
    pub tag: Option<String>,
    /// What INFO has shown, or what a sentinel knows of it.
    pub fields: Fields,
    /// Whether it may be frozen, and will only copy the data of a running master when it is back.
    pub is_dispensable: bool,
    /// Whether it came back without its files.
    pub is_emptied: bool,
    /// Whether the others know it by an old address.
    pub has_moved: bool,
    /// Whether it answers the sentinels with an error.
    pub is_rejecting: bool,
    /// Whether it is a master that may have to yield its keys to another one at any moment.
    pub is_contested: bool,
}

/// What is known about a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Presence {
    /// It has replied, to the operator or to another process.
    Running,
    Stopped,
    Frozen,
    /// Its host is off, or cut off.
    Unreachable,
    /// It is stopped, frozen or cut off.
    Silent,
    /// Only its id is left in the tables of others.
    Gone,
}

impl Presence {
    /// Returns what the operator's own question has shown, if it was asked.
    pub fn of(witness: &Witness) -> Option<Presence> {
        match &witness.silence {
            None if witness.has_replied() => Some(Presence::Running),
            None => None,
            Some(Silence::Error(_)) => Some(Presence::Running),
            Some(Silence::Refused) => Some(Presence::Stopped),
            Some(Silence::Hung) => Some(Presence::Frozen),
            Some(Silence::Unreachable) => Some(Presence::Unreachable),
            Some(Silence::TimedOut) => Some(Presence::Silent),
        }
    }

    pub fn is_unsure(self) -> bool {
        matches!(self, Presence::Unreachable | Presence::Silent)
    }
}

impl Node {
    /// Creates a running master. `number` is its position in the plan.
    pub fn new(number: usize, address: Option<&Address>, version: Version) -> Node {
        let mut conf = Config::default();
        conf.port = PORT;
        conf.save.clear();
        // The files are current, unless a history removes them.
        for (name, value) in [("appendonly", "yes"), ("appendfsync", "always")] {
            conf.set(name, &[value], Source::File).expect("the setting is valid");
        }
        let spec = NodeSpec {
            ip: ip(0, number),
            start: Start::Random(Dur::secs(1)),
            rules: Arc::new(Rules::of(version)),
            ..NodeSpec::new(format!("n{}", number + 1), conf)
        };
        let entry = Contact {
            name: address.map(Address::to_string).unwrap_or_default(),
            address: address.map(|address| (address.host.clone(), address.port)),
            ..Contact::default()
        };
        Node {
            entry,
            spec,
            presence: Presence::Running,
            is_witness: false,
            was_asked: false,
            master: None,
            tag: None,
            fields: Fields::new(),
            is_dispensable: false,
            is_emptied: false,
            has_moved: false,
            is_rejecting: false,
            is_contested: false,
        }
    }

    /// Takes over what the node has replied, or how it has failed to.
    pub fn apply_replies(&mut self, witness: &Witness) {
        self.presence = Presence::of(witness).unwrap_or(self.presence);
        self.was_asked = witness.silence.is_some() || !witness.fields.is_empty();
        if self.presence == Presence::Running {
            self.is_witness = witness.table.is_some() || !witness.records.is_empty();
            if witness.fields.contains_key("role") {
                self.fields.clear();
            }
            self.fields.extend(witness.fields.clone());
        }
    }

    pub fn conf(&mut self) -> &mut Config {
        Arc::make_mut(&mut self.spec.conf)
    }

    pub fn is_running(&self) -> bool {
        self.presence == Presence::Running
    }

    pub fn is_sentinel(&self) -> bool {
        self.spec.sentinel.is_some()
    }

    pub fn field(&self, name: &str) -> Option<&str> {
        self.fields.get(name).map(String::as_str)
    }

    pub fn number(&self, name: &str) -> Option<i64> {
        self.field(name)?.parse().ok()
    }

    /// Returns the number of keys, if the node was asked for it.
    pub fn keys(&self) -> Option<u64> {
        let databases = self.fields.iter().filter(|(name, _)| name.starts_with("db"));
        let count = |text: &str| text.strip_prefix("keys=")?.split(',').next()?.parse::<u64>().ok();
        let counts: Vec<u64> = databases.filter_map(|(_, text)| count(text)).collect();
        // The full reply to INFO has no line for an empty database.
        let is_known = !counts.is_empty() || self.fields.contains_key("uptime_in_seconds");
        is_known.then(|| counts.iter().sum())
    }

    pub fn offset(&self) -> Option<i64> {
        self.number("slave_repl_offset").or(self.number("master_repl_offset"))
    }

    /// Returns whether a replica has not had a link to its master since it started.
    pub fn has_restarted(&self) -> bool {
        self.number("master_link_down_since_seconds").is_some_and(|seconds| seconds < 0)
    }

    pub fn is_link_down(&self) -> bool {
        self.field("master_link_status") == Some("down")
    }

    pub fn has_disk_error(&self) -> bool {
        let statuses = ["aof_last_write_status", "rdb_last_bgsave_status"];
        statuses.iter().any(|status| self.field(status) == Some("err"))
    }

    /// Returns whether a replica has not heard from its master for longer than a reconnection or a
    /// heartbeat takes.
    fn has_lost_touch(&self) -> bool {
        let down = self.number("master_link_down_since_seconds");
        let down = if self.has_restarted() { self.number("uptime_in_seconds") } else { down };
        let silence =
            if self.is_link_down() { down } else { self.number("master_last_io_seconds_ago") };
        silence > Some(LONG_SILENCE_S) && self.field("master_sync_in_progress") != Some("1")
    }
}

/// Returns an address for the simulated node with this position.
pub(super) fn ip(network: u8, number: usize) -> Ipv4Addr {
    Ipv4Addr::new(10, network, (number / 250) as u8, (number % 250 + 1) as u8)
}

impl Picture {
    pub fn new(nodes: Vec<Node>, formation: Formation) -> Picture {
        let mut picture = Picture {
            nodes,
            formation,
            group: None,
            cuts: BTreeSet::new(),
            age: Dur::ZERO,
            opinions: Vec::new(),
            consequences: Vec::new(),
            last_actions: Vec::new(),
            is_changing: false,
            is_cut_short: false,
            facts: Vec::new(),
            citation: None,
        };
        picture.copy_settings();
        picture
    }

    /// Gives each server its own settings, or else those of the first one that has shown them.
    fn copy_settings(&mut self) {
        for name in SETTINGS {
            let Some(usual) = self.nodes.iter().find_map(|node| node.fields.get(name)).cloned()
            else {
                continue;
            };
            for node in self.nodes.iter_mut().filter(|node| !node.is_sentinel()) {
                let value = node.fields.get(name).unwrap_or(&usual).clone();
                // A value that the simulator does not accept leaves the default.
                let _ = node.conf().set(name, &[&value], Source::File);
            }
        }
    }

    pub fn indices_where(&self, test: impl Fn(&Node) -> bool) -> Vec<usize> {
        (0..self.nodes.len()).filter(|&i| test(&self.nodes[i])).collect()
    }

    pub fn masters(&self) -> Vec<usize> {
        self.indices_where(|node| node.tag.is_some())
    }

    pub fn replicas(&self, master: usize) -> Vec<usize> {
        self.indices_where(|node| node.master == Some(master))
    }

    /// Returns the running masters under sentinels, if there are several.
    pub fn rivals(&self) -> Vec<usize> {
        let masters =
            self.indices_where(|node| node.is_running() && node.field("role") == Some("master"));
        if self.group.is_some() && masters.len() > 1 { masters } else { Vec::new() }
    }

    /// Returns the node that a replica names as its master.
    fn followed(&self, replica: usize) -> Option<usize> {
        let node = &self.nodes[replica];
        let address = (node.field("master_host")?.into(), node.field("master_port")?.parse().ok()?);
        self.nodes.iter().position(|master| master.entry.address.as_ref() == Some(&address))
    }

    /// Returns whether anything is wrong in the shard of a master.
    pub fn is_troubled(&self, master: usize) -> bool {
        let is_troubled = |member: usize| {
            let node = &self.nodes[member];
            !node.is_running()
                || node.is_emptied
                || node.has_moved
                || node.is_contested
                || node.is_link_down()
                || self.is_cut(member)
        };
        self.group.is_some()
            || is_troubled(master)
            || self.replicas(master).into_iter().any(is_troubled)
    }

    /// Returns whether others cannot reach a master that may be running.
    pub fn is_suspected(&self, master: usize) -> bool {
        match self.nodes[master].presence {
            Presence::Running => self.is_cut(master),
            presence => presence != Presence::Stopped,
        }
    }

    fn is_cut(&self, node: usize) -> bool {
        self.cuts.iter().any(|&(from, to)| from == node || to == node)
    }

    /// Returns whether the evidence shows that one server of a shard has all writes of another.
    pub fn has_all_writes_of(&self, holder: usize, other: usize) -> bool {
        let has = &self.nodes[holder];
        let had = &self.nodes[other];
        if holder == other || had.keys() == Some(0) {
            return true;
        }
        if had.is_emptied && !had.was_asked {
            return false;
        }
        if !has.is_running() || !had.is_running() {
            // A master that has stopped had whatever it sent to its replicas.
            // A replica that has had no link to it may still have the writes of an earlier master.
            let has_others = had.field("role") == Some("master")
                || had.has_restarted()
                || self.followed(other).is_some_and(|master| master != holder);
            return had.is_running() && had.master == Some(holder) && !has_others;
        }
        let (Some(history), Some(_)) = (had.field("master_replid"), has.field("master_replid"))
        else {
            let is_apart = |i: usize| {
                let node = &self.nodes[i];
                let has_master = node.master.is_some_and(|master| self.nodes[master].is_running());
                self.is_cut(i)
                    || has_master && (node.is_link_down() || node.field("role") == Some("master"))
            };
            return !is_apart(holder) && !is_apart(other) && !has.is_emptied;
        };
        if has.field("master_replid") == Some(history) {
            // The replies were not written at the same moment.
            let follows = has.field("master_link_status") == Some("up") && !self.is_cut(holder);
            return follows || has.field("role") == Some("master") || has.offset() >= had.offset();
        }
        has.field("master_replid2") == Some(history)
            && has.number("second_repl_offset") > had.offset()
    }

    pub fn name(&self, node: usize) -> String {
        self.nodes[node].spec.name.clone()
    }

    /// Returns a command for a node, as a step of a scenario.
    pub fn command(&self, node: usize, line: &str) -> Action {
        Action::Command { node: self.name(node), words: line.split(' ').map(Into::into).collect() }
    }

    pub fn is_complete(&self) -> bool {
        !self.is_cut_short
            && self.nodes.iter().all(|node| node.was_asked || node.entry.address.is_none())
    }

    /// Returns whether the nodes are not a cluster yet, and too few to become one.
    pub fn is_too_small(&self) -> bool {
        self.formation == Formation::None && self.nodes.len() < SMALLEST_CLUSTER
    }

    pub fn directory(&self) -> Directory {
        let entries = self.nodes.iter().map(|node| node.entry.clone()).collect();
        Directory { entries, is_real: true }
    }

    /// Names the first few of these nodes as the operator knows them.
    pub fn names(&self, nodes: &[usize]) -> String {
        self.directory().names(&hosts(nodes))
    }

    /// Adds a fact about the nodes that pass a test, if there are any.
    pub fn add_fact(&mut self, test: impl Fn(&Node) -> bool, text: impl Fn(&str) -> String) {
        let nodes = self.indices_where(test);
        if !nodes.is_empty() {
            self.facts.push(text(&self.names(&nodes)));
        }
    }

    /// Adds the cuts and facts that do not depend on the kind of deployment.
    pub fn add_common_facts(&mut self) {
        for replica in self.indices_where(|node| node.is_running() && node.has_lost_touch()) {
            if let Some(master) = self.followed(replica)
                && self.nodes[master].is_running()
                && self.nodes[master].field("role") != Some("slave")
            {
                self.cuts.insert((replica, master));
            }
        }
        let is = |presence: Presence| {
            move |node: &Node| node.presence == presence && node.entry.address.is_some()
        };
        self.add_fact(is(Presence::Stopped), |names| {
            tr!("nothing listens at {names}", "{names} 上没有进程在监听")
        });
        self.add_fact(is(Presence::Frozen), |names| {
            tr!("connections to {names} get no reply", "{names} 能连上，但没有回复")
        });
        let is_unsure = |node: &Node| node.presence.is_unsure() && node.entry.address.is_some();
        self.add_fact(is_unsure, |names| tr!("no reply from {names}", "{names} 没有回复"));
        if let Some(&(from, to)) = self.cuts.first() {
            let from = self.names(&[from]);
            let to = self.names(&[to]);
            let links: BTreeSet<_> = self.cuts.iter().map(|&(a, b)| (a.min(b), a.max(b))).collect();
            self.facts.push(match links.len() {
                1 => tr!("{from} cannot reach {to}, which runs", "{from} 连不上仍在运行的 {to}"),
                links => tr!(
                    "{links} links between running nodes are down, such as from {from} to {to}",
                    "运行中的节点之间有 {links} 条链路不通，例如从 {from} 到 {to}"
                ),
            });
        }
        self.add_fact(Node::has_disk_error, |names| {
            tr!("writes to disk fail on {names}", "{names} 写磁盘失败")
        });
        let is_apart = |node: &Node| {
            node.is_link_down() && node.master.is_some_and(|master| self.nodes[master].is_running())
        };
        let apart = self.indices_where(is_apart);
        if !apart.is_empty() {
            let names = self.names(&apart);
            self.facts.push(tr!("replication is down on {names}", "{names} 的复制已中断"));
        }
    }
}

pub(super) fn hosts(nodes: &[usize]) -> Vec<HostId> {
    nodes.iter().map(|&node| HostId::new(node)).collect()
}
