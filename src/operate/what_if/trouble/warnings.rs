//! What not to do. Warnings need only the replies, so no failed rehearsal can make one vanish.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::deployment::Deployment;
use super::node::Presence;
use super::takeover::declines;
use engine::base::tr;
use support::{abbreviated_names, counted};

/// Returns whole sentences.
pub(super) fn all(deployment: &Deployment) -> Vec<String> {
    let mut warnings = Vec::from_iter(wiping_start(deployment));
    for master in deployment.masters() {
        if let Some(replica) = risky_successor(deployment, master) {
            warnings.push(describe_wiping_failover(deployment, replica));
        }
        warnings.extend(last_copies(deployment, master));
        warnings.extend(replicas_that_cannot_save(deployment, master));
    }
    warnings.extend(deployment.version_warnings());
    warnings.extend(other_groups(deployment));
    warnings
}

/// A master that nobody has replaced passes on whatever it loads, even if that is nothing.
fn wiping_start(deployment: &Deployment) -> Option<String> {
    let mut masters = Vec::new();
    let mut victims = Vec::new();
    for master in deployment.indices_where(|node| node.is_lost_master()) {
        let replicas = endangered_replicas(deployment, master);
        if !replicas.is_empty() {
            masters.push(master);
            victims.extend(replicas);
        }
    }
    (!masters.is_empty()).then(|| describe_wiping_start(deployment, &masters, &victims))
}

/// Returns the running replicas that would lose keys if a lost master started empty.
fn endangered_replicas(deployment: &Deployment, master: usize) -> Vec<usize> {
    let mut replicas = deployment.replicas(master);
    replicas.retain(|&replica| deployment.nodes[replica].is_running());
    let is_replaced = replicas.iter().any(|&replica| !deployment.nodes[replica].claims.is_empty());
    if is_replaced || deployment.nodes[master].contact.address.is_none() {
        return Vec::new();
    }
    replicas.retain(|&replica| deployment.nodes[replica].keys() != Some(0));
    replicas
}

/// Returns the keys of the fullest of these replicas in each shard. `None` unless all are known.
fn total_keys(deployment: &Deployment, replicas: &[usize]) -> Option<u64> {
    let mut fullest = BTreeMap::new();
    for node in replicas.iter().map(|&replica| &deployment.nodes[replica]) {
        let keys = fullest.entry(node.master).or_insert(0);
        *keys = node.keys()?.max(*keys);
    }
    Some(fullest.into_values().fold(0, u64::saturating_add))
}

fn describe_wiping_start(deployment: &Deployment, masters: &[usize], victims: &[usize]) -> String {
    let is_stopped = |&master: &usize| deployment.nodes[master].presence == Presence::Stopped;
    let start = if masters.iter().all(is_stopped) {
        tr!("start", "启动")
    } else {
        tr!("restart", "重启")
    };
    let keys = total_keys(deployment, victims);
    let amount = keys.map(|keys| tr!(" ({})", "（{}）", counted(keys, "key", "个键")));
    let amount = amount.unwrap_or_default();
    let is_one = masters.len() == 1;
    let its = if is_one { "its" } else { "their" };
    let it_starts =
        if is_one { "it starts empty, it wipes" } else { "they start empty, they wipe" };
    let masters = deployment.names(masters);
    let victims = deployment.names(victims);
    tr!(
        "Do not {start} {masters} before a failover, unless you have checked {its} files. If \
         {it_starts} {victims}{amount}.",
        "完成故障转移之前，除非已经检查过文件，否则不要{start} {masters}。\
         如果以空数据启动，会清空 {victims}{amount}。"
    )
}

/// Returns the replica that a failover would promote, if it may lack data.
/// Sentinels choose by priority before they look at the data.
fn risky_successor(deployment: &Deployment, master: usize) -> Option<usize> {
    if deployment.is_cluster() || deployment.nodes[master].is_running() {
        return None;
    }
    let mut heirs = deployment.replicas(master);
    heirs
        .retain(|&heir| deployment.nodes[heir].is_running() && !deployment.nodes[heir].is_master());
    let candidates = heirs.iter().copied().filter(|&heir| !declines(&deployment.nodes[heir]));
    let first = candidates.min_by_key(|&heir| {
        let node = &deployment.nodes[heir];
        (node.spec.conf.replica_priority, Reverse(node.offset()))
    })?;
    let node = &deployment.nodes[first];
    let has_more = |&other: &usize| {
        deployment.nodes[other].keys() > Some(0) && !deployment.has_all_writes_of(first, other)
    };
    let is_empty = node.keys() == Some(0) && node.has_restarted();
    let may_lack_data = is_empty || node.keys().is_some() && heirs.iter().any(has_more);
    may_lack_data.then_some(first)
}

fn describe_wiping_failover(deployment: &Deployment, replica: usize) -> String {
    let name = deployment.names(&[replica]);
    tr!(
        "Do not bring about a failover before you have copied all data. It may promote {name}, \
         which may lack data that another server has.",
        "备份全部数据之前，不要促成故障转移。它可能提升 {name}，而这个节点可能缺少其他服务器上的数据。"
    )
}

fn last_copies(deployment: &Deployment, master: usize) -> Option<String> {
    let mut silent = deployment.replicas(master);
    silent.retain(|&replica| !deployment.nodes[replica].is_running());
    if silent.is_empty() || deployment.nodes[master].keys() != Some(0) {
        return None;
    }
    let master = deployment.names(&[master]);
    let silent = deployment.names(&silent);
    Some(tr!(
        "Do not start {silent} before you have copied the files. They may be all that is left of \
         the data, and {master} would replace them with its empty dataset.",
        "备份文件之前，不要启动 {silent}。这些文件可能是仅存的数据，而 {master} 会用空数据覆盖它们。"
    ))
}

fn replicas_that_cannot_save(deployment: &Deployment, master: usize) -> Option<String> {
    let mut replicas = deployment.replicas(master);
    replicas.retain(|&replica| deployment.nodes[replica].has_disk_error());
    if replicas.is_empty() || !deployment.nodes[master].is_running() {
        return None;
    }
    Some(tr!(
        "Do not count on {}. Since Redis 7.0, a replica that cannot save exits at its next write \
         by default.",
        "不要指望 {}。从 Redis 7.0 起，无法保存数据的从节点默认会在收到下一条写命令时退出。",
        deployment.names(&replicas)
    ))
}

fn other_groups(deployment: &Deployment) -> Option<String> {
    let groups = Vec::from_iter(&deployment.doubtful_groups);
    let first = groups.first()?;
    let names = abbreviated_names(&groups);
    Some(tr!(
        "Do not start or stop a sentinel before you have asked with `--master {first}`. The \
         sentinels also watch {names}, which is not known to be healthy.",
        "用 `--master {first}` 询问之前，不要启动或停止哨兵。这些哨兵还监控着 {names}，\
         而它的状态未必正常。"
    ))
}
