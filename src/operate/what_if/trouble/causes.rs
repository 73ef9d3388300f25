//! Why clients cannot write, as far as the replies show it. Each cause is a sentence without a
//! full stop.

use std::collections::BTreeMap;

use super::deployment::Deployment;
use super::node::{ObservedNode, Presence};
use super::symptom::{Symptom, describe_memory};
use super::table::roughly;
use super::takeover::lost_master;
use analysis::Gate;
use engine::base::tr;

/// Returns what keeps masters from serving, and the step at which the first failover is stuck.
pub(super) fn of_masters(deployment: &Deployment) -> (Vec<String>, Option<Gate>) {
    let lost = deployment.indices_where(ObservedNode::is_lost_master);
    // The masters with the same presence and the same reason share a sentence.
    let mut groups: Vec<(Presence, Option<String>, Vec<usize>)> = Vec::new();
    for &master in &lost {
        let presence = deployment.nodes[master].presence;
        let record = lost_master(deployment, master);
        let symptom = record.reached.map(|gate| gate.failure().to_string());
        let why = record.reasons().into_iter().next().or(symptom);
        match groups.iter_mut().find(|group| group.0 == presence && group.1 == why) {
            Some((_, _, masters)) => masters.push(master),
            None => groups.push((presence, why, vec![master])),
        }
    }
    let mut causes = Vec::new();
    for (presence, why, masters) in groups {
        let loss = describe_loss(deployment, presence, &masters);
        causes.push(match why {
            Some(why) => tr!("{loss}, and {why}", "{loss}；{why}"),
            None => loss,
        });
    }
    causes.extend(symptoms(deployment, ObservedNode::heads_shard));
    (causes, lost.first().and_then(|&master| lost_master(deployment, master).gate()))
}

/// Describes the symptoms of the running servers that pass a test.
pub(super) fn symptoms(deployment: &Deployment, test: fn(&ObservedNode) -> bool) -> Vec<String> {
    let mut texts = Vec::new();
    for server in deployment.indices_where(|node| node.is_running() && test(node)) {
        let node = &deployment.nodes[server];
        let symptom =
            Symptom::of(&node.fields).or(node.has_disk_error().then_some(Symptom::DiskError));
        texts
            .extend(symptom.and_then(|it| it.describe(&deployment.names(&[server]), &node.fields)));
    }
    texts
}

fn describe_loss(deployment: &Deployment, presence: Presence, masters: &[usize]) -> String {
    let names = deployment.names(masters);
    let is_one = masters.len() == 1;
    let is = if is_one { "is" } else { "are" };
    let does = if is_one { "does" } else { "do" };
    let has = if is_one { "has" } else { "have" };
    // A master that no table lists is already called "the old master of" its replica.
    if masters.iter().all(|&master| deployment.nodes[master].is_forgotten()) {
        return tr!("{names} {is} not listed", "{names} 没有被列出");
    }
    let nodes = masters.iter().map(|&master| &deployment.nodes[master]);
    let subject = if nodes.clone().any(ObservedNode::has_unknown_role) {
        tr!("{names}, which may own the missing slots,", "可能拥有缺失槽的 {names}")
    } else if is_one {
        tr!("the master {names}", "主节点 {names}")
    } else {
        tr!("the masters {names}", "主节点 {names}")
    };
    let time = nodes.clone().map(|node| node.peer_view.silent_for).min().flatten().map(roughly);

    let witnesses = deployment.names(&deployment.indices_where(|node| node.is_witness));
    let is_second_hand =
        nodes.clone().any(|node| !node.was_asked && !node.peer_view.is_marked_down);
    match (presence, time) {
        (Presence::Stopped, _) => tr!("{subject} {is} down", "{subject} 没有运行"),
        (Presence::Frozen, _) => tr!("{subject} {is} frozen", "{subject} 卡住了"),
        (_, Some(time)) if is_second_hand && !witnesses.is_empty() => tr!(
            "{subject} {has} not replied to {witnesses} for {time}",
            "{subject} 没有回复 {witnesses}，已有 {time}"
        ),
        (_, Some(time)) => {
            tr!("{subject} {has} not replied for {time}", "{subject} 已有 {time} 没有回复")
        }
        (_, None) => tr!("{subject} {does} not reply", "{subject} 没有回复"),
    }
}

/// Quotes the errors with which processes have refused to answer.
pub(super) fn errors(deployment: &Deployment) -> Vec<String> {
    let mut by_error: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (index, node) in deployment.nodes.iter().enumerate() {
        if let Some(error) = &node.error {
            by_error.entry(error).or_default().push(index);
        }
    }
    let mut texts = Vec::new();
    for (error, nodes) in by_error {
        let names = deployment.names(&nodes);
        let reply = if nodes.len() == 1 { "replies" } else { "reply" };
        let error = error.trim_end_matches('.');
        let quote = tr!("{names} {reply} `{error}`", "{names} 回复 `{error}`");
        texts.push(match hint(error) {
            Some(hint) => tr!("{quote}. {hint}", "{quote}。{hint}"),
            None => quote,
        });
    }
    texts
}

fn hint(error: &str) -> Option<String> {
    Some(match error.split(' ').next()? {
        "NOAUTH" | "WRONGPASS" => tr!(
            "Put the password in REDISCLI_AUTH, and that of the sentinels in SENTINEL_PASSWORD",
            "请把密码放在 REDISCLI_AUTH 中，哨兵的密码放在 SENTINEL_PASSWORD 中"
        ),
        "NOPERM" => tr!("Ask as a user who may run that command", "请换一个有权执行该命令的用户"),
        "BUSY" => tr!(
            "SCRIPT KILL ends a script that has not written yet",
            "如果脚本还没有写入过数据，可以用 SCRIPT KILL 终止它"
        ),
        _ => return None,
    })
}

/// Quotes the errors in reply to the questions that only add details.
pub(super) fn refusals(deployment: &Deployment) -> Vec<String> {
    let mut by_error: BTreeMap<(&str, &str), Vec<usize>> = BTreeMap::new();
    for (index, node) in deployment.nodes.iter().enumerate() {
        for (command, error) in &node.refusals {
            if node.error.as_ref() != Some(error) {
                by_error.entry((command, error)).or_default().push(index);
            }
        }
    }
    let mut texts = Vec::new();
    for ((command, error), nodes) in by_error {
        let names = deployment.names(&nodes);
        let command = command.to_uppercase();
        texts.push(tr!(
            "{command} gets `{error}` from {names}",
            "{names} 对 {command} 回复 `{error}`"
        ));
    }
    texts
}

/// Describes the replicas that would lose much of their data as masters.
pub(super) fn evictions(deployment: &Deployment) -> Vec<String> {
    let mut texts = Vec::new();
    for replica in deployment.indices_where(ObservedNode::would_evict_much) {
        let name = deployment.names(&[replica]);
        let usage = describe_memory(&deployment.nodes[replica].fields);
        texts.push(tr!(
            "{name} would evict keys as a master: {usage}",
            "{name} 成为主节点后会淘汰键：{usage}"
        ));
    }
    texts
}
