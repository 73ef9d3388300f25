//! The role and the state of each process, as the table shows them.

use super::deployment::Deployment;
use super::node::{ObservedNode, Presence};
use super::symptom::Symptom;
use super::table::roughly;
use crate::what_if::evidence::Role;
use engine::base::tr;
use support::{Order as _, grouped};

pub(super) struct ProcessRow<'a> {
    pub name: &'a str,
    pub role: String,
    /// The node that a replica replicates.
    pub upstream: Option<usize>,
    pub state: ProcessState<'a>,
    /// What the tables or the sentinels show of a process that was not asked.
    pub seen: Option<String>,
    pub keys: Option<u64>,
    pub lag: Option<String>,
    pub saves: Option<Saves>,
    /// Whether the row stays when the table is shortened.
    pub matters: bool,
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
    order.order_by_key(|&i| {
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

fn role(deployment: &Deployment, node: &ObservedNode) -> String {
    let is_replica = match node.fields.role() {
        Some(role) => role == Role::Replica,
        None if !deployment.is_cluster() => node.master.is_some(),
        None => node.claims.is_empty() && node.peer_view.was_following,
    };
    if node.is_sentinel() {
        tr!("sentinel", "哨兵")
    } else if node.has_unknown_role() {
        tr!("unknown", "未知")
    } else if is_replica {
        tr!("replica", "从节点")
    } else if node.claims.is_empty() && deployment.is_cluster() && !node.is_forgotten() {
        tr!("no slots", "没有槽")
    } else {
        tr!("master", "主节点")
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
    } else if node.fields.flag("cluster_state") == Some(false) && !node.claims.is_empty() {
        ProcessState::Error("CLUSTERDOWN")
    } else if node.faults.may_be_paused {
        ProcessState::MaybePaused
    } else if node.was_asked {
        ProcessState::Up
    } else {
        ProcessState::NotAsked
    }
}

fn seen(deployment: &Deployment, node: &ObservedNode) -> Option<String> {
    let view = &node.peer_view;
    if !node.is_running() {
        let flag = view.flag?;
        Some(match view.silent_for {
            Some(time) => tr!("{flag}, silent for {}", "{flag}，已有 {} 没有回复", roughly(time)),
            None => flag.into(),
        })
    } else if !state(node).is_well() {
        None
    } else if node.is_witness {
        Some(tr!("replied", "已回复"))
    } else if let Some(flag) = view.flag
        && !deployment.is_cluster()
    {
        Some(flag.into())
    } else {
        view.is_connected.then(|| tr!("connected", "已连接"))
    }
}

fn lag(deployment: &Deployment, replica: usize) -> Option<String> {
    let node = &deployment.nodes[replica];
    if !node.is_replica() {
        None
    } else if node.is_syncing() {
        Some(tr!("syncing", "正在同步"))
    } else if node.has_restarted() {
        Some(tr!("never linked", "从未连上"))
    } else if deployment.is_in_sync(replica) {
        let master =
            deployment.followed(replica).and_then(|master| deployment.nodes[master].offset());
        Some(match (master, node.offset()) {
            (Some(ahead), Some(own)) => {
                let bytes = ahead.saturating_sub(own).max(0);
                format!("{} B", grouped(bytes))
            }
            _ => "?".into(),
        })
    } else if node.is_link_down() {
        Some(match node.time_apart() {
            Some(time) => tr!("no link for {}", "已断开 {}", roughly(time)),
            None => tr!("no link", "已断开"),
        })
    } else {
        node.time_apart().map(|time| tr!("no news for {}", "{} 没有消息", roughly(time)))
    }
}

pub(super) fn saves(node: &ObservedNode) -> Option<Saves> {
    Some(match (node.fields.flag("aof_enabled")?, node.fields.flag("save")) {
        (true, _) => Saves::Aof,
        (_, Some(false)) => Saves::Nothing,
        (_, Some(true)) => Saves::Rdb,
        (_, None) => Saves::NoAof,
    })
}
