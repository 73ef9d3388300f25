//! A deployment as the evidence shows it: how it was when it was healthy, and what has changed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::node::ObservedNode;
use super::replay::Replay;
use crate::what_if::evidence::VERSION_CHECK;
use analysis::{Directory, SMALLEST_CLUSTER};
use engine::base::{Dur, Id as _};
use engine::params::Source;
use engine::redis::rules::Rules;
use engine::trace::HostId;
use engine::world::plan::Formation;
use slot::SlotSet;

/// The beginnings of the settings that a rebuilt server does not take over, because they say where
/// it runs or can be given as options.
pub(super) const OWN_SETTINGS: [&str; 5] = [
    "cluster-announce",
    "cluster-preferred-endpoint",
    "cluster-port",
    "cluster-config-file",
    "cluster-node-timeout",
];

pub(super) struct Deployment {
    pub nodes: Vec<ObservedNode>,
    pub formation: Formation,
    /// The sentinels' name for the master. `None` for a cluster.
    pub group: Option<String>,
    /// The most sentinels that one of them knows, including itself.
    pub most_known_sentinels: Option<usize>,
    /// The user with whom the operator has logged in.
    pub user: Option<String>,
    /// The other groups of the sentinels that are not known to be healthy.
    pub doubtful_groups: BTreeSet<String>,
    /// Whether the nodes belong to several clusters.
    pub is_divided: bool,
    /// Whether slots lack a master, and no reply shows if that stops the whole cluster.
    pub is_coverage_unknown: bool,
    /// Whether the operator has said which `cluster-node-timeout` all nodes have.
    pub is_timeout_given: bool,
    /// Pairs of running nodes, the first of which cannot reach the second.
    pub cuts: BTreeSet<(usize, usize)>,
    pub replay: Replay,
    /// The time after which to ask again, if the deployment is still reacting.
    pub ask_again: Option<Dur>,
    /// Whether the text may lack nodes that matter, so that no plan can be based on it.
    pub is_cut_short: bool,
    pub doubts: SlotDoubts,
    pub findings: Findings,
}

/// The slots whose keys may be on any node, and what is not known about these keys.
#[derive(Default)]
pub(super) struct SlotDoubts {
    /// The slots that are open or have no owner.
    pub slots: SlotSet,
    /// Whether a master has not been asked for its keys in these slots.
    pub lacks_counts: bool,
    /// Whether nodes have keys whose slots are not known.
    pub hides_keys: bool,
    /// Whether two silent masters may have an open slot, and their replicas were not asked.
    pub may_hide_migration: bool,
}

/// What the report says about the deployment.
#[derive(Default)]
pub(super) struct Findings {
    /// The trouble that the evidence shows, as sentences without a full stop.
    pub facts: Vec<String>,
    /// What the evidence leaves open about that trouble, in the same form.
    pub caveats: Vec<String>,
    /// The signs of processes whose addresses are not known, in the same form.
    pub signs_of_others: Vec<String>,
    pub citation: Option<Citation>,
}

/// A line of the evidence about the first lost master.
pub(super) struct Citation {
    /// The node that wrote it.
    pub witness: usize,
    pub line: String,
}

impl Deployment {
    pub fn new(nodes: Vec<ObservedNode>, formation: Formation) -> Deployment {
        let mut deployment = Deployment {
            nodes,
            formation,
            group: None,
            most_known_sentinels: None,
            user: None,
            doubtful_groups: BTreeSet::new(),
            is_divided: false,
            is_coverage_unknown: false,
            is_timeout_given: false,
            cuts: BTreeSet::new(),
            replay: Replay::default(),
            ask_again: None,
            is_cut_short: false,
            doubts: SlotDoubts::default(),
            findings: Findings::default(),
        };
        deployment.copy_settings();
        deployment
    }

    /// Gives each server its own settings, or else those of the first one that has shown them.
    fn copy_settings(&mut self) {
        let mut usual = BTreeMap::new();
        for node in self.nodes.iter().rev() {
            let settings = node.fields.iter().filter(|(name, _)| is_shared_setting(name));
            usual.extend(settings.map(|(name, value)| (name.to_string(), value.to_string())));
        }
        for node in self.nodes.iter_mut().filter(|node| !node.is_sentinel()) {
            for (name, value) in &usual {
                let value = node.field(name).unwrap_or(value).to_string();
                // A value that the simulator does not accept shows up as a difference.
                let _ = node.conf().set(name, &[&value], Source::File);
            }
            if let Some(check) = node.field(VERSION_CHECK).map(String::from) {
                let _ = node.conf().set(VERSION_CHECK, &[&check], Source::File);
            }
            node.conf().replica_read_only = node.fields.flag("slave_read_only") != Some(false);
        }
    }

    /// Gives each process the version that it has shown. A server that has shown none gets the
    /// version with the oldest dump format in its shard, so that no mix is made up.
    pub fn copy_versions(&mut self) {
        let shown = Vec::from_iter(self.nodes.iter().map(|node| node.release()?.version()));
        for index in 0..self.nodes.len() {
            let version = shown[index].or_else(|| {
                let shard = self.shard(self.nodes[index].master.unwrap_or(index));
                shard.into_iter().filter_map(|node| shown[node]).min_by_key(|it| it.dump_format())
            });
            if let Some(version) = version {
                self.nodes[index].spec.rules = Arc::new(Rules::of(version));
            }
        }
    }

    pub fn is_cluster(&self) -> bool {
        self.group.is_none()
    }

    pub fn indices_where(&self, test: impl Fn(&ObservedNode) -> bool) -> Vec<usize> {
        (0..self.nodes.len()).filter(|&i| test(&self.nodes[i])).collect()
    }

    pub fn masters(&self) -> Vec<usize> {
        self.indices_where(ObservedNode::heads_shard)
    }

    /// Returns the masters in whose shards anything is wrong.
    pub fn troubled_masters(&self) -> Vec<usize> {
        self.masters().into_iter().filter(|&master| self.is_troubled(master)).collect()
    }

    pub fn replicas(&self, master: usize) -> Vec<usize> {
        self.indices_where(|node| node.master == Some(master))
    }

    pub fn slots_of_silent_masters(&self) -> SlotSet {
        let mut slots = SlotSet::default();
        for node in self.nodes.iter().filter(|node| node.is_lost_master()) {
            slots.insert_all(&node.claims);
        }
        slots
    }

    /// Returns a master and its replicas.
    pub fn shard(&self, master: usize) -> Vec<usize> {
        [vec![master], self.replicas(master)].concat()
    }

    /// Returns the running masters under sentinels, if there are several.
    pub fn rivals(&self) -> Vec<usize> {
        let masters = self.indices_where(|node| node.is_running() && node.is_master());
        if !self.is_cluster() && masters.len() > 1 { masters } else { Vec::new() }
    }

    /// Returns whether some sentinel sends its clients to a server that runs as a replica.
    pub fn has_misled_clients(&self) -> bool {
        let is_named_replica = |node: &ObservedNode| !node.claims.is_empty() && node.is_replica();
        !self.is_cluster()
            && self.nodes.iter().any(|node| node.is_running() && is_named_replica(node))
    }

    /// Returns whether the only node of a cluster that was asked reaches none of several others.
    pub fn is_witness_alone(&self) -> bool {
        let witnesses = self.indices_where(|node| node.is_witness);
        self.is_cluster()
            && witnesses.len() == 1
            && self.indices_where(ObservedNode::is_running) == witnesses
            && self.indices_where(|node| node.presence.is_unsure()).len() > 1
    }

    /// Returns whether anything is wrong in the shard of a master.
    pub fn is_troubled(&self, master: usize) -> bool {
        let is_troubled = |member: usize| {
            let node = &self.nodes[member];
            !node.is_running()
                || node.faults.is_emptied
                || node.faults.has_moved
                || node.faults.is_contested
                || node.faults.stray_keys > 0
                || node.is_link_down()
                || node.has_disk_error()
                || self.is_cut(member)
        };
        !self.is_cluster() || self.shard(master).into_iter().any(is_troubled)
    }

    pub fn is_cut(&self, node: usize) -> bool {
        self.cuts.iter().any(|&(from, to)| from == node || to == node)
    }

    /// Returns whether every known process has been asked everything.
    pub fn is_complete(&self) -> bool {
        let is_done = |node: &ObservedNode| node.was_asked || node.contact.address.is_none();
        !self.is_cut_short && !self.doubts.lacks_counts && self.nodes.iter().all(is_done)
    }

    /// Names the running processes that take part in a failover, and have not shown their timeouts.
    pub fn unknown_timers(&self) -> Option<String> {
        let unknown = self.indices_where(|node| {
            let is_unknown = if self.is_cluster() {
                !self.is_timeout_given && node.field("cluster-node-timeout").is_none()
            } else {
                node.is_sentinel() && !node.is_witness
            };
            node.is_running() && is_unknown
        });
        (!unknown.is_empty()).then(|| self.names(&unknown))
    }

    /// Says that the deployment needs this much time before its state means anything.
    pub fn wait_for(&mut self, time: Dur) {
        self.ask_again = self.ask_again.max(Some(Dur::secs(time.as_ms().div_ceil(1000))));
    }

    /// Returns whether the nodes are not a cluster yet, and too few to become one.
    pub fn is_too_small(&self) -> bool {
        self.formation == Formation::None && self.nodes.len() < SMALLEST_CLUSTER
    }

    /// Names the first few of these nodes as the operator knows them.
    pub fn names(&self, nodes: &[usize]) -> String {
        let entries = self.nodes.iter().map(|node| node.contact.clone()).collect();
        Directory { entries, ..Directory::default() }.names(&hosts(nodes))
    }

    /// Adds a fact about these nodes, if there are any. `describe` gets their names.
    pub fn add_fact_about(&mut self, nodes: &[usize], describe: impl FnOnce(&str) -> String) {
        if !nodes.is_empty() {
            self.findings.facts.push(describe(&self.names(nodes)));
        }
    }
}

fn is_shared_setting(name: &str) -> bool {
    let matters = name.starts_with("cluster-") || name.starts_with("min-");
    matters && !OWN_SETTINGS.iter().any(|start| name.starts_with(start))
}

pub(super) fn hosts(nodes: &[usize]) -> Vec<HostId> {
    nodes.iter().map(|&node| HostId::new(node)).collect()
}
