//! The role and the state of each process, as the table shows them.

use super::deployment::Deployment;
use super::node::{ObservedNode, Presence};
use super::symptom::Symptom;
use crate::base::Dur;

pub(super) struct ProcessRow<'a> {
    pub name: &'a str,
    pub role: ProcessRole,
    /// The node that a replica replicates.
    pub upstream: Option<usize>,
    pub state: ProcessState<'a>,
    pub seen: Option<SeenState>,
    pub keys: Option<u64>,
    pub lag: Option<ReplicaLag>,
    pub saves: Option<Saves>,
    /// Whether the row stays when the table is shortened.
    pub matters: bool,
}

#[derive(Clone, Copy)]
pub(super) enum ProcessRole {
    Sentinel,
    Unknown,
    Replica,
    WithoutSlots,
    Master,
}

#[derive(Clone, Copy)]
pub(super) enum ProcessState<'a> {
    Up,
    NotAsked,
    NotListed,
    Down,
    Frozen,
    Unreachable,
    Silent,
    /// It replies with this error code.
    Error(&'a str),
    Paused,
    MaybePaused,
    NewId,
}

/// What the tables or the sentinels show of a process that was not asked.
#[derive(Clone, Copy)]
pub(super) enum SeenState {
    Replied,
    Connected,
    Flagged { flag: &'static str, silent_for: Option<Dur> },
}

#[derive(Clone, Copy)]
pub(super) enum ReplicaLag {
    Syncing,
    NeverLinked,
    Bytes(i64),
    /// It is in sync, but an offset is not known.
    Unknown,
    NoLink(Option<Dur>),
    NoNews(Dur),
}

#[derive(Clone, Copy)]
pub(super) enum Saves {
    Aof,
    Rdb,
    Nothing,
    /// It is not known whether it writes RDB files.
    NoAof,
}

impl ProcessState<'_> {
    pub fn is_well(self) -> bool {
        matches!(self, ProcessState::Up | ProcessState::NotAsked)
    }
}

/// Returns a row for each process, shard by shard.
pub(super) fn rows(deployment: &Deployment) -> Vec<ProcessRow<'_>> {
    let mut order = deployment.indices_where(|node| node.presence != Presence::Gone);
    order.sort_by_key(|&i| {
        let node = &deployment.nodes[i];
        (node.is_sentinel(), node.master.unwrap_or(i), node.master.is_some())
    });
    order.into_iter().map(|i| row(deployment, i)).collect()
}

fn row(deployment: &Deployment, i: usize) -> ProcessRow<'_> {
    let node = &deployment.nodes[i];
    let has_data = node.is_running() && !node.is_sentinel();
    ProcessRow {
        name: &node.contact.name,
        role: role(deployment, node),
        upstream: deployment.upstream(i).or(node.peer_view.listed_master),
        state: state(node),
        seen: if node.was_asked { None } else { seen(deployment, node) },
        keys: if has_data { node.keys() } else { None },
        lag: if has_data { lag(deployment, i) } else { None },
        saves: if has_data { saves(node) } else { None },
        matters: node.is_sentinel()
            || deployment.is_troubled(node.master.unwrap_or(i))
            || node.error.is_some()
            || Symptom::of(&node.fields).is_some(),
    }
}

fn role(deployment: &Deployment, node: &ObservedNode) -> ProcessRole {
    let is_replica = match node.field("role") {
        Some(role) => role != "master",
        None if !deployment.is_cluster() => node.master.is_some(),
        None => node.claims.is_empty() && node.peer_view.was_following,
    };
    if node.is_sentinel() {
        ProcessRole::Sentinel
    } else if node.has_unknown_role() {
        ProcessRole::Unknown
    } else if is_replica {
        ProcessRole::Replica
    } else if node.claims.is_empty() && deployment.is_cluster() && !node.is_forgotten() {
        ProcessRole::WithoutSlots
    } else {
        ProcessRole::Master
    }
}

fn state(node: &ObservedNode) -> ProcessState<'_> {
    if node.is_forgotten() {
        return ProcessState::NotListed;
    }
    match node.presence {
        Presence::Stopped | Presence::Gone => ProcessState::Down,
        Presence::Frozen => ProcessState::Frozen,
        Presence::Unreachable => ProcessState::Unreachable,
        Presence::Silent => ProcessState::Silent,
        Presence::Running => running_state(node),
    }
}

fn running_state(node: &ObservedNode) -> ProcessState<'_> {
    if let Some(error) = &node.error {
        ProcessState::Error(error.split(' ').next().unwrap_or_default())
    } else if let Some(symptom) = Symptom::of(&node.fields) {
        symptom.code().map_or(ProcessState::Paused, ProcessState::Error)
    } else if node.faults.is_emptied {
        ProcessState::NewId
    } else if node.field("cluster_state") == Some("fail") && !node.claims.is_empty() {
        ProcessState::Error("CLUSTERDOWN")
    } else if node.faults.may_be_paused {
        ProcessState::MaybePaused
    } else if node.was_asked {
        ProcessState::Up
    } else {
        ProcessState::NotAsked
    }
}

fn seen(deployment: &Deployment, node: &ObservedNode) -> Option<SeenState> {
    let view = &node.peer_view;
    if !node.is_running() {
        Some(SeenState::Flagged { flag: view.flag?, silent_for: view.silent_for })
    } else if !state(node).is_well() {
        None
    } else if node.is_witness {
        Some(SeenState::Replied)
    } else if let Some(flag) = view.flag
        && !deployment.is_cluster()
    {
        Some(SeenState::Flagged { flag, silent_for: None })
    } else {
        view.is_connected.then_some(SeenState::Connected)
    }
}

fn lag(deployment: &Deployment, replica: usize) -> Option<ReplicaLag> {
    let node = &deployment.nodes[replica];
    if node.field("role") != Some("slave") {
        None
    } else if node.is_syncing() {
        Some(ReplicaLag::Syncing)
    } else if node.has_restarted() {
        Some(ReplicaLag::NeverLinked)
    } else if deployment.is_in_sync(replica) {
        let master =
            deployment.followed(replica).and_then(|master| deployment.nodes[master].offset());
        Some(match (master, node.offset()) {
            (Some(ahead), Some(own)) => ReplicaLag::Bytes(ahead.saturating_sub(own).max(0)),
            _ => ReplicaLag::Unknown,
        })
    } else if node.is_link_down() {
        Some(ReplicaLag::NoLink(node.time_apart()))
    } else {
        node.time_apart().map(ReplicaLag::NoNews)
    }
}

pub(super) fn saves(node: &ObservedNode) -> Option<Saves> {
    Some(match (node.field("aof_enabled")?, node.field("save")) {
        ("1", _) => Saves::Aof,
        // `save ""` turns snapshots off.
        (_, Some("")) => Saves::Nothing,
        (_, Some(_)) => Saves::Rdb,
        (_, None) => Saves::NoAof,
    })
}
