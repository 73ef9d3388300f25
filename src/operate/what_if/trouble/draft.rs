//! Turns a deployment into the draft of a scenario, for `new --from`.

use std::collections::{BTreeMap, BTreeSet};

use super::deployment::Deployment;
use super::node::ObservedNode;
use super::{Assumptions, read_deployment};
use crate::what_if::Layout;
use crate::what_if::evidence::Reading;
use crate::what_if::instance::ASKED;
use crate::what_if::sentinels::{Watch, is_sentinel};
use engine::base::{Error, error, tr};
use engine::params::{Config, any_directive, strange_to};
use engine::redis::rules::Version;
use scenario::{Draft, DraftNode, NODE_TIMEOUT, Remarks, Sentinels, Settings};
use slot::SlotSet;
use support::paste::without_notes;
use support::{Order as _, abbreviated_names, sentence};

const PRIORITY: &str = "replica-priority";
const NO_FAILOVER: &str = "cluster-replica-no-failover";
/// The masters' shares count as equal if they differ by at most one part in this many.
const TOLERANCE: u16 = 20;

/// Translates the replies in the file `name`. `wanted` replaces the versions of all processes, and
/// `has_timeout` says that the caller will set the timeout.
///
/// # Errors
/// If the replies do not describe a whole deployment.
pub fn draft(
    name: &str,
    text: &str,
    wanted: Option<Version>,
    has_timeout: bool,
) -> Result<Draft, Vec<Error>> {
    let reading = Reading::of(name, text)?;
    // What is not enough for a survey is not enough for a scenario.
    if is_sentinel(text) {
        Watch::of(&reading)?;
    } else {
        Layout::of(&reading)?;
    }
    let known_version = wanted.or_else(|| Version::detect(&without_notes(text)));
    let assumed = Assumptions {
        version: known_version.unwrap_or(Version::NEWEST_REDIS),
        overrides_versions: wanted.is_some(),
        node_timeout_ms: Config::default().cluster_node_timeout,
        overrides_timeouts: has_timeout,
    };
    let deployment = read_deployment(&reading.evidence, &assumed)
        .filter(|deployment| !deployment.masters().is_empty())
        .ok_or_else(|| vec![error!("{name} shows no one deployment", "{name} 中看不出单个部署")])?;
    let mut draft = deployment.draft();
    if let Some(gap) = &reading.evidence.gap {
        draft.remarks.warn(sentence(&gap.describe()));
    }
    let shows_timeout = deployment.nodes.iter().any(|node| node.field(NODE_TIMEOUT).is_some());
    if deployment.is_cluster() && !has_timeout && !shows_timeout {
        let timeout = draft.timeout().rounded();
        draft.remarks.assume(tr!(
            "cluster-node-timeout is {timeout}. --timeout changes it.",
            "cluster-node-timeout 为 {timeout}，可用 --timeout 修改。"
        ));
    }
    if wanted.is_none() && deployment.nodes.iter().all(|node| node.release().is_none()) {
        let version = assumed.version;
        draft.remarks.assume(tr!(
            "The version is {version}. --version changes it.",
            "版本为 {version}，可用 --version 修改。"
        ));
    }
    draft.remarks.assume(tr!(
        "Settings that the replies do not show have their defaults.",
        "回复中没有给出的设置均为默认值。"
    ));
    draft.warn_about_min_replicas();
    draft.warn_about_versions();
    Ok(draft)
}

impl Deployment {
    /// Returns the masters, their working replicas, and all sentinels.
    fn draft(&self) -> Draft {
        let mut masters = self.masters();
        masters.order_by_key(|&master| self.nodes[master].claims.iter().next());
        let mut servers = Vec::from_iter(masters.iter().map(|&master| (&self.nodes[master], None)));
        let mut left_out = Vec::new();
        for node in self.nodes.iter().filter(|node| !node.is_sentinel() && !node.heads_shard()) {
            match masters.iter().position(|&master| node.master == Some(master)) {
                Some(master) if node.is_running() => servers.push((node, Some(master))),
                _ => left_out.push(&node.contact.name),
            }
        }
        let mut remarks = Remarks::default();
        if !left_out.is_empty() {
            let nodes = abbreviated_names(&left_out);
            remarks.leave_out(tr!(
                "Replicas that are failing, and nodes that serve no slots: {nodes}.",
                "有故障的从节点，以及不负责任何槽的节点：{nodes}。"
            ));
        }
        let revived =
            self.indices_where(|it| !it.is_running() && (it.heads_shard() || it.is_sentinel()));
        if !revived.is_empty() {
            let names = self.names(&revived);
            remarks.assume(tr!(
                "All processes work at the start, including {names}.",
                "开始时所有进程都正常，包括 {names}。"
            ));
        }
        let mut draft = Draft::of_nodes(draft_nodes(&servers, &mut remarks), self.is_cluster());
        match &self.group {
            Some(group) => draft.sentinels = Some(self.draft_sentinels(group, &mut remarks)),
            None => draft.slots = self.uneven_shares(&masters),
        }
        remarks.assume(tr!(
            "Nodes with the same IP address share a host.",
            "IP 地址相同的节点位于同一台主机。"
        ));
        draft.remarks = remarks;
        draft
    }

    /// Returns each master's slots, unless they are divided evenly. A slot that several claim goes
    /// to the first.
    fn uneven_shares(&self, masters: &[usize]) -> Vec<SlotSet> {
        let mut taken = SlotSet::default();
        let mut shares = Vec::new();
        for &master in masters {
            shares.push(self.nodes[master].claims.without(&taken));
            taken.insert_all(&self.nodes[master].claims);
        }
        let least = shares.iter().map(SlotSet::len).min().unwrap_or(0);
        let most = shares.iter().map(SlotSet::len).max().unwrap_or(0);
        if most - least <= (most / TOLERANCE).max(1) { Vec::new() } else { shares }
    }

    fn draft_sentinels(&self, group: &str, remarks: &mut Remarks) -> Sentinels {
        let all = Vec::from_iter(self.nodes.iter().filter(|node| node.is_sentinel()));
        let mut sentinels = Sentinels::new(all.len());
        sentinels.set_name(group, remarks);
        for node in all {
            for monitor in node.spec.sentinel.iter().flat_map(|conf| &conf.masters) {
                sentinels.add_own(monitor, node.spec.rules.version);
            }
            sentinels.hosts.push(node.host());
            if node.contact.address.is_none() {
                remarks.assume(tr!(
                    "The sentinel that was asked has a host of its own, `{ASKED}`.",
                    "被询问的哨兵独占一台主机，名为 `{ASKED}`。"
                ));
            }
            if !node.is_witness {
                remarks.assume(tr!(
                    "Sentinels that were not asked have the settings of one that was.",
                    "没有问过的哨兵，沿用问过的哨兵的设置。"
                ));
            }
        }
        sentinels
    }
}

/// Gives each server its own settings, or else those that another one has shown. The servers come
/// with the positions of their masters.
fn draft_nodes(
    servers: &[(&ObservedNode, Option<usize>)],
    remarks: &mut Remarks,
) -> Vec<DraftNode> {
    let mut usual = BTreeMap::from_iter(servers.iter().rev().flat_map(|(node, _)| node.settings()));
    usual.retain(|name, _| name != PRIORITY && name != NO_FAILOVER);
    let mut without_effect = BTreeSet::new();
    let mut nodes = Vec::new();
    for &(node, master) in servers {
        let own = node.settings();
        let version = node.spec.rules.version;
        let mut values = usual.clone();
        values.retain(|name, _| strange_to(version.release(), name).is_none());
        if values.keys().any(|name| !own.contains_key(name)) {
            remarks.assume(tr!(
                "Nodes that did not show their settings have those of the first one that did.",
                "没有给出设置的节点，沿用第一个给出设置的节点的设置。"
            ));
        }
        values.extend(own);
        let mut settings = Settings::default();
        for (name, value) in &values {
            if !settings.set(name, &[value]) {
                remarks.assume(tr!(
                    "`{name}` has its default, because the replies show no usable value.",
                    "回复中没有 `{name}` 的可用取值，因此使用默认值。"
                ));
            }
        }
        without_effect.append(&mut settings.without_effect);
        nodes.push(DraftNode { host: node.host(), master, version, config: settings.directives() });
    }
    remarks.leave_out_directives(&without_effect);
    nodes
}

impl ObservedNode {
    fn host(&self) -> String {
        self.contact.address.as_ref().map_or(ASKED.into(), |address| address.host.clone())
    }

    /// Returns the directives that its replies show, and those that the others list for it.
    fn settings(&self) -> BTreeMap<String, String> {
        let yes_or_no = |is_on: bool| if is_on { "yes" } else { "no" }.to_string();
        let mut settings = BTreeMap::from([
            (PRIORITY.into(), self.spec.conf.replica_priority.to_string()),
            (NO_FAILOVER.into(), yes_or_no(self.spec.conf.cluster_replica_no_failover)),
        ]);
        for (name, value) in self.fields.iter() {
            if let Some(known) = any_directive(name) {
                settings.insert(known.name.into(), value.into());
            }
        }
        // Each simulated server has a disk of its own.
        settings.retain(|name, _| name != "dir" && name != "dbfilename");
        for (field, name) in [("configured_hz", "hz"), ("repl_backlog_size", "repl-backlog-size")] {
            settings.extend(self.field(field).map(|value| (name.into(), value.into())));
        }
        if let Some(flag) = self.fields.flag("aof_enabled") {
            settings.insert("appendonly".into(), yes_or_no(flag));
        }
        settings
    }
}
