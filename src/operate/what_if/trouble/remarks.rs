//! What the plans leave to the operator. Each remark is a sentence without a full stop.

use super::deployment::Deployment;
use super::takeover::declines;
use analysis::{RemedyStep, RepairPlan, StepArgument};
use engine::base::{Id as _, tr};
use support::shell_quote;

pub(super) fn all(deployment: &Deployment, plans: &[RepairPlan]) -> Vec<String> {
    let steps = Vec::from_iter(plans.iter().flat_map(|plan| &plan.remedy.steps));
    let mut remarks = Vec::new();
    if steps.iter().any(|step| passes_login(step)) {
        remarks.push(tr!(
            "where a process needs a login, the plan gives it yours",
            "需要登录信息的进程，方案会把你的登录信息交给它"
        ));
    }
    remarks.extend(about_moved_keys(deployment, &steps));
    if steps.iter().any(|step| step.is_promotion()) {
        remarks.extend(about_promotions(deployment));
    }
    let declining = deployment.indices_where(|node| node.is_running() && declines(node));
    if !declining.is_empty() && !steps.is_empty() {
        let names = deployment.names(&declining);
        remarks.push(tr!(
            "after the plan, {names} will still be set not to take over",
            "方案执行后，{names} 仍然设置为不参与接替"
        ));
    }
    if let [plan] = plans {
        remarks.extend(how_to_forget(deployment, &optional_starts(plan)));
    }
    remarks
}

fn passes_login(step: &RemedyStep) -> bool {
    let RemedyStep::Command { arguments, .. } = step else { return false };
    arguments.iter().any(|word| matches!(word, StepArgument::User(_)))
}

fn about_moved_keys(deployment: &Deployment, steps: &[&RemedyStep]) -> Vec<String> {
    let mut targets = Vec::new();
    for step in steps {
        if let RemedyStep::MoveKeys { to, .. } = step {
            targets.push(to.index());
        }
    }
    if targets.is_empty() {
        return Vec::new();
    }
    let mut remarks = vec![tr!(
        "if both ends of a migration have a key, the plan keeps the source's value",
        "如果迁移的两端有同一个键，方案保留源节点的值"
    )];
    targets.retain(|&target| deployment.nodes[target].evicts_when_full());
    targets.dedup();
    if !targets.is_empty() {
        let names = deployment.names(&targets);
        remarks.push(tr!(
            "if the moved keys do not fit into the maxmemory of {names}, it evicts any of its \
             keys. Raise the limit first",
            "如果迁入的键超出 {names} 的 maxmemory，它的任何键都可能被淘汰。请先调高上限"
        ));
    }
    remarks
}

fn about_promotions(deployment: &Deployment) -> Vec<String> {
    let mut remarks = Vec::new();
    let full = deployment.indices_where(|node| node.share_to_evict().is_some());
    if !full.is_empty() {
        let names = deployment.names(&full);
        remarks.push(tr!(
            "as a master, {names} would evict keys to get below maxmemory",
            "{names} 成为主节点后会淘汰一些键，直到低于 maxmemory"
        ));
    }
    if deployment.doubts.may_hide_migration {
        remarks.push(tr!(
            "if a slot was being migrated between the silent masters, the keys that had moved \
             will be unreachable. Asking the deployment directly rules that out",
            "如果没有回复的主节点之间正在迁移槽，已迁走的键将无法访问。直接询问部署可以排除这种情况"
        ));
    }
    remarks
}

fn how_to_forget(deployment: &Deployment, processes: &[usize]) -> Option<String> {
    let names = deployment.names(processes);
    let forget = match &deployment.group {
        _ if processes.is_empty() => return None,
        Some(group) => tr!(
            "run `SENTINEL RESET {}` on one sentinel after the other, 30 s apart",
            "每隔 30 秒在一个哨兵上执行 `SENTINEL RESET {}`",
            shell_quote(group)
        ),
        None => tr!(
            "run CLUSTER FORGET with each id on all other nodes",
            "在其他所有节点上对每个 ID 执行 CLUSTER FORGET"
        ),
    };
    Some(tr!(
        "if {names} will never return, stop the script before that step. Once clients can \
         write, {forget}",
        "如果 {names} 不会再回来，就在那一步之前停止脚本。等客户端可以写入之后，{forget}"
    ))
}

/// Returns the processes that a plan starts at its end, and that do not become masters.
fn optional_starts(plan: &RepairPlan) -> Vec<usize> {
    let mut processes = Vec::new();
    for step in plan.remedy.steps.iter().rev().filter(|step| !step.is_wait()) {
        match step {
            RemedyStep::StartConnected(node) | RemedyStep::BringBack(node)
                if !plan.outcome.restarted.contains(node) =>
            {
                processes.insert(0, node.index());
            }
            _ => break,
        }
    }
    processes
}
