//! What not to do. Warnings need only the replies, so no failed rehearsal can make one vanish.

use std::cmp::Reverse;

use super::node::Presence;
use super::picture::Picture;
use super::takeover::declines;
use crate::base::tr;
use crate::explain::summary::abbreviated_names;
use crate::report::counted;

/// Returns whole sentences.
pub(super) fn all(picture: &Picture) -> Vec<String> {
    let mut warnings = Vec::from_iter(wiping_start(picture));
    for master in picture.masters() {
        if let Some(replica) = risky_successor(picture, master) {
            warnings.push(describe_wiping_failover(picture, replica));
        }
        warnings.extend(last_copies(picture, master));
        warnings.extend(replicas_that_cannot_save(picture, master));
    }
    warnings.extend(other_groups(picture));
    warnings
}

/// A master that nobody has replaced passes on whatever it loads, even if that is nothing.
fn wiping_start(picture: &Picture) -> Option<String> {
    let mut masters = Vec::new();
    let mut victims = Vec::new();
    for master in picture.indices_where(|node| node.is_lost_master()) {
        let replicas = endangered_replicas(picture, master);
        if !replicas.is_empty() {
            masters.push(master);
            victims.extend(replicas);
        }
    }
    (!masters.is_empty()).then(|| describe_wiping_start(picture, &masters, &victims))
}

/// Returns the running replicas that would lose keys if a lost master started empty.
fn endangered_replicas(picture: &Picture, master: usize) -> Vec<usize> {
    let mut replicas = picture.replicas(master);
    replicas.retain(|&replica| picture.nodes[replica].is_running());
    let is_replaced = replicas.iter().any(|&replica| !picture.nodes[replica].claims.is_empty());
    if is_replaced || picture.nodes[master].entry.address.is_none() {
        return Vec::new();
    }
    replicas.retain(|&replica| picture.nodes[replica].keys() != Some(0));
    replicas
}

/// Returns `None` unless the keys of all these servers are known.
fn total_keys(picture: &Picture, servers: &[usize]) -> Option<u64> {
    servers.iter().try_fold(0, |sum, &it| Some(picture.nodes[it].keys()?.saturating_add(sum)))
}

fn describe_wiping_start(picture: &Picture, masters: &[usize], victims: &[usize]) -> String {
    let is_stopped = |&master: &usize| picture.nodes[master].presence == Presence::Stopped;
    let start = if masters.iter().all(is_stopped) {
        tr!("start", "启动")
    } else {
        tr!("restart", "重启")
    };
    let keys = total_keys(picture, victims);
    let amount = keys.map(|keys| tr!(" ({})", "（{}）", counted(keys, "key", "个键")));
    let amount = amount.unwrap_or_default();
    let [its, it_starts] = match masters.len() {
        1 => ["its", "it starts empty, it wipes"],
        _ => ["their", "they start empty, they wipe"],
    };
    let masters = picture.names(masters);
    let victims = picture.names(victims);
    tr!(
        "Do not {start} {masters} before a failover, unless you have checked {its} files. If \
         {it_starts} {victims}{amount}.",
        "完成故障转移之前，除非已经检查过文件，否则不要{start} {masters}。\
         如果以空数据启动，会清空 {victims}{amount}。"
    )
}

/// Returns the replica that a failover would promote, if it may lack data.
/// Sentinels choose by priority before they look at the data.
fn risky_successor(picture: &Picture, master: usize) -> Option<usize> {
    if picture.is_cluster() || picture.nodes[master].is_running() {
        return None;
    }
    let mut heirs = picture.replicas(master);
    heirs.retain(|&heir| picture.nodes[heir].is_running() && !picture.nodes[heir].is_master());
    let candidates = heirs.iter().copied().filter(|&heir| !declines(&picture.nodes[heir]));
    let first = candidates.min_by_key(|&heir| {
        let node = &picture.nodes[heir];
        (node.spec.conf.replica_priority, Reverse(node.offset()))
    })?;
    let node = &picture.nodes[first];
    let has_more = |&other: &usize| {
        picture.nodes[other].keys() > Some(0) && !picture.has_all_writes_of(first, other)
    };
    let is_empty = node.keys() == Some(0) && node.has_restarted();
    let may_lack_data = is_empty || node.keys().is_some() && heirs.iter().any(has_more);
    may_lack_data.then_some(first)
}

fn describe_wiping_failover(picture: &Picture, replica: usize) -> String {
    let name = picture.names(&[replica]);
    tr!(
        "Do not bring about a failover before you have copied all data. It may promote {name}, \
         which may lack data that another server has.",
        "备份全部数据之前，不要促成故障转移。它可能提升 {name}，而这个节点可能缺少其他服务器上的数据。"
    )
}

fn last_copies(picture: &Picture, master: usize) -> Option<String> {
    let mut silent = picture.replicas(master);
    silent.retain(|&replica| !picture.nodes[replica].is_running());
    if silent.is_empty() || picture.nodes[master].keys() != Some(0) {
        return None;
    }
    let master = picture.names(&[master]);
    let silent = picture.names(&silent);
    Some(tr!(
        "Do not start {silent} before you have copied the files. They may be all that is left of \
         the data, and {master} would replace them with its empty dataset.",
        "备份文件之前，不要启动 {silent}。这些文件可能是仅存的数据，而 {master} 会用空数据覆盖它们。"
    ))
}

fn replicas_that_cannot_save(picture: &Picture, master: usize) -> Option<String> {
    let mut replicas = picture.replicas(master);
    replicas.retain(|&replica| picture.nodes[replica].has_disk_error());
    if replicas.is_empty() || !picture.nodes[master].is_running() {
        return None;
    }
    Some(tr!(
        "Do not count on {}. Since Redis 7.0, a replica that cannot save exits at its next write \
         by default.",
        "不要指望 {}。从 Redis 7.0 起，无法保存数据的从节点默认会在收到下一条写命令时退出。",
        picture.names(&replicas)
    ))
}

fn other_groups(picture: &Picture) -> Option<String> {
    let groups = Vec::from_iter(&picture.doubtful_groups);
    let first = groups.first()?;
    let names = abbreviated_names(&groups);
    Some(tr!(
        "Do not start or stop a sentinel before you have asked with `--master {first}`. The \
         sentinels also watch {names}, which is not known to be healthy.",
        "用 `--master {first}` 询问之前，不要启动或停止哨兵。这些哨兵还监控着 {names}，\
         而它的状态未必正常。"
    ))
}
