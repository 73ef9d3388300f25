//! The steps of a remedy in words.

use std::collections::BTreeSet;

use super::copies::Copies;
use super::directory::Directory;
use super::remedy::{Condition, Remedy, RemedyStep};
use engine::base::tr;
use engine::trace::HostId;
use support::sentence;

/// Returns what a remedy does, as one clause for its copies and for each group of similar steps.
pub(crate) fn clauses(remedy: &Remedy, directory: &Directory) -> Vec<String> {
    let copies = Copies::of(remedy, directory).clause(directory);
    copies.into_iter().chain(step_clauses(remedy, directory)).collect()
}

pub(super) fn step_clauses(remedy: &Remedy, directory: &Directory) -> Vec<String> {
    let mut clauses = Vec::new();
    let mut steps: Vec<RemedyStep> =
        remedy.steps.iter().map(|step| step.without_retry().clone()).collect();
    // A wait for a master that no step has promoted is a wait for the deployment's own failover.
    let is_own = !steps.iter().any(RemedyStep::is_promotion);
    let mut has_repaired = false;
    steps.retain(|step| {
        has_repaired |= step.is_repair();
        step.is_essential()
            || is_own && matches!(step, RemedyStep::Wait(Condition::IsMaster(_)))
            || has_repaired && step.separates_repairs()
    });
    for clause in steps.chunk_by(is_alike).filter_map(|steps| clause(steps, directory)) {
        if !clauses.contains(&clause) {
            clauses.push(clause);
        }
    }
    clauses
}

pub(super) fn is_alike(a: &RemedyStep, b: &RemedyStep) -> bool {
    match (a, b) {
        (RemedyStep::Command { name: a, .. }, RemedyStep::Command { name: b, .. }) => a == b,
        (RemedyStep::MoveKeys { to: a, .. }, RemedyStep::MoveKeys { to: b, .. }) => a == b,
        _ => std::mem::discriminant(a) == std::mem::discriminant(b),
    }
}

/// Describes steps that are all alike. `None` if they only wait for the effect of other steps.
pub(super) fn clause(steps: &[RemedyStep], directory: &Directory) -> Option<String> {
    let nodes: BTreeSet<HostId> = steps.iter().flat_map(RemedyStep::subjects).collect();
    let names = directory.names(&Vec::from_iter(nodes));
    Some(match steps.first()? {
        RemedyStep::Start(_) | RemedyStep::StartConnected(_) => {
            tr!("start {names}", "启动 {names}")
        }
        RemedyStep::Restart(_) => tr!("restart {names}", "重启 {names}"),
        RemedyStep::Resume(_) => tr!("resume {names}", "让 {names} 继续运行"),
        RemedyStep::BringBack(_) => tr!("bring back {names}", "让 {names} 恢复运行"),
        RemedyStep::Reconnect(_) => tr!("resume or reconnect {names}", "唤醒 {names} 或修复其网络"),
        RemedyStep::RepairNetwork(_) => tr!("repair the network of {names}", "修复 {names} 的网络"),
        RemedyStep::FreeDisk(_) => tr!("free disk space on {names}", "为 {names} 腾出磁盘空间"),
        RemedyStep::FreeMemory(_) => tr!("free memory on {names}", "为 {names} 释放内存"),
        RemedyStep::MoveKeys { to, .. } => {
            let target = directory.names(&[*to]);
            tr!(
                "move the remaining keys from {names} to {target}",
                "把剩下的键从 {names} 迁到 {target}"
            )
        }
        RemedyStep::Command { name, .. } => {
            tr!("run {name} on {names}", "在 {names} 上执行 {name}")
        }
        RemedyStep::Tool { name, .. } => {
            tr!("run `redis-cli --cluster {name}`", "执行 `redis-cli --cluster {name}`")
        }
        RemedyStep::Wait(Condition::IsMaster(_)) => {
            tr!("wait for the failover", "等待故障转移完成")
        }
        RemedyStep::Wait(_) | RemedyStep::Retry(..) | RemedyStep::Sleep(_) => return None,
    })
}

/// Tells the operator to take a step that redis-cli cannot take, in a sentence.
pub(super) fn instruction(step: &RemedyStep, directory: &Directory) -> String {
    let name = step.subjects().first().map_or("", |&node| &directory.entry(node).name);
    sentence(&match step {
        RemedyStep::Start(_) => tr!("start {name}", "启动 {name}"),
        RemedyStep::Resume(_) => tr!("resume {name}", "让 {name} 继续运行"),
        RemedyStep::BringBack(_) => {
            tr!("start, resume or reconnect {name}", "启动、唤醒 {name} 或修复其网络")
        }
        RemedyStep::StartConnected(_) => tr!(
            "start {name}, and make sure that its network works",
            "启动 {name}，并确保其网络正常"
        ),
        RemedyStep::Restart(_) => tr!(
            "kill {name} if it hangs, then start or reconnect it",
            "如果 {name} 卡住了就杀死它，然后启动它或修复其网络"
        ),
        RemedyStep::FreeMemory(_) => tr!(
            "free memory on {name}, or raise its maxmemory",
            "为 {name} 释放内存，或者调高它的 maxmemory"
        ),
        _ => clause(std::slice::from_ref(step), directory).unwrap_or_default(),
    })
}

/// Says what a wait without a condition is for.
pub(super) fn settle() -> String {
    tr!("wait until all processes have noticed the state", "等待所有进程察觉当前状态")
}

pub fn describe_wait(condition: &Condition, directory: &Directory) -> String {
    let name = |node: &HostId| &directory.entry(*node).name;
    match condition {
        Condition::Replies(node) => tr!("wait until {} replies", "等到 {} 有响应", name(node)),
        Condition::IsMaster(nodes) if nodes.len() == 1 => {
            tr!("wait until {} is a master", "等到 {} 成为主节点", name(&nodes[0]))
        }
        Condition::IsMaster(nodes) => {
            let names = directory.names(nodes);
            tr!("wait until one of {names} is a master", "等到 {names} 之一成为主节点")
        }
        Condition::IsReplica(node) => {
            tr!("wait until {} is a replica", "等到 {} 成为从节点", name(node))
        }
        Condition::InSync(node) => tr!("wait until {} is in sync", "等到 {} 完成同步", name(node)),
        Condition::ClusterOk(node) => {
            tr!("wait until {} says cluster_state:ok", "等到 {} 报告 cluster_state:ok", name(node))
        }
        Condition::HasNewEpoch(node) => tr!(
            "wait until {} has begun a new epoch, so that its old master cannot win the slots back",
            "等到 {} 进入新的纪元，这样旧主节点就夺不回槽了",
            name(node)
        ),
        Condition::KnowsMaster { node, master } => {
            tr!(
                "wait until {} lists {} as a master",
                "等到 {} 把 {} 列为主节点",
                name(node),
                name(master)
            )
        }
        Condition::KnowsReplica { node, replica, .. } if node == replica => {
            tr!("wait until {} follows its new master", "等到 {} 跟随新的主节点", name(node))
        }
        Condition::KnowsReplica { node, replica, .. } => {
            tr!(
                "wait until {} lists {} as a replica",
                "等到 {} 把 {} 列为从节点",
                name(node),
                name(replica)
            )
        }
        Condition::Knows { node, other }
        | Condition::Finds { node, other }
        | Condition::Lists { sentinel: node, replica: other, .. } => {
            tr!("wait until {} knows {}", "等到 {} 认识 {}", name(node), name(other))
        }
        Condition::Counts { sentinel, count, .. } => tr!(
            "wait until {} counts {count} usable sentinels",
            "等到 {} 看到 {count} 个可用的哨兵",
            name(sentinel)
        ),
        Condition::Monitors { sentinel, master: Some(master), .. } => tr!(
            "wait until {} names {} as the master",
            "等到 {} 把 {} 当作主节点",
            name(sentinel),
            name(master)
        ),
        Condition::Monitors { sentinel, master: None, .. } => {
            tr!("wait until {} sees a working master", "等到 {} 看到正常的主节点", name(sentinel))
        }
    }
}
