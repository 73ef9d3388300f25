//! The story of an outage: what was wrong with which masters.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::grounds::{Backdrop, Ground, grounds};
pub use super::impact::{
    describe_setback, outages_sentence, shifting_sentence, split_sentence, stalls_sentence,
    stuck_sentence, why_on_replica, why_stuck,
};
use engine::base::{Dur, tr};
use engine::service::{Outage, Reason, Refusal};
use engine::trace::HostId;
use engine::world::World;
use support::{Order as _, abbreviated_names, counted};

/// The number of reasons that the story of an outage names.
const MAX_REASONS: usize = 3;

/// Says what caused an outage, where there is no room for the time of each cause.
pub fn story(w: &World, outage: &Outage) -> String {
    let mut all: Vec<(Ground, Dur)> = Vec::new();
    for new in grounds(w, outage) {
        let length = new.span.length();
        let recurs = |it: &Ground| !it.masters.is_disjoint(&new.masters);
        let is_near = |it: &Ground| new.span.from.since(it.span.from) * 5 <= outage.span.length();
        match all.iter_mut().find(|(it, _)| it.is_like(&new) && (recurs(it) || is_near(it))) {
            Some((known, total)) => {
                *total = if recurs(known) { *total + length } else { length.max(*total) };
                known.masters.extend(new.masters);
            }
            None => all.push((new, length)),
        }
    }
    let left_out = all.len().saturating_sub(MAX_REASONS);
    all.order_by_key(|&(_, total)| Reverse(total));
    all.truncate(MAX_REASONS);
    all.order_by_key(|(ground, _)| ground.span.from);
    let mut clauses = Vec::from_iter(all.iter().map(|(it, _)| describe_ground(w, outage, it)));
    if left_out > 0 {
        let others = counted(left_out, "other cause", "个原因");
        clauses.push(tr!("and {others}", "另有 {others}"));
    }
    clauses.join(&tr!("; ", "；"))
}

pub(crate) fn describe_ground(w: &World, outage: &Outage, ground: &Ground) -> String {
    let masters = &ground.masters;
    match ground.backdrop {
        Some(backdrop) => describe_backdrop(w, backdrop, masters),
        None if ground.reason == Reason::CutOff => describe_cuts(w, outage, masters),
        None => describe_reason(w, ground.reason, masters),
    }
}

/// Says which clients could not reach which of these masters.
fn describe_cuts(w: &World, outage: &Outage, masters: &BTreeSet<HostId>) -> String {
    let mut groups: BTreeMap<Vec<&HostId>, Vec<HostId>> = BTreeMap::new();
    for (&client, out_of_reach) in &outage.out_of_reach {
        let masters = Vec::from_iter(out_of_reach.iter().filter(|it| masters.contains(it)));
        if !masters.is_empty() {
            groups.entry(masters).or_default().push(client);
        }
    }
    if groups.is_empty() {
        return describe_reason(w, Reason::CutOff, masters);
    }
    let mut clauses = Vec::new();
    for (masters, clients) in groups.into_iter().take(MAX_REASONS) {
        let clients = names(w, &clients);
        let masters = names(w, masters);
        clauses.push(tr!("{clients} could not reach {masters}", "{clients} 连不上 {masters}"));
    }
    clauses.join(&tr!("; ", "；"))
}

/// Lists the first few of some hosts, and counts the rest.
pub fn names<'a>(w: &World, hosts: impl IntoIterator<Item = &'a HostId>) -> String {
    abbreviated_names(&Vec::from_iter(hosts.into_iter().map(|&host| w.names.host_name(host))))
}

fn describe_backdrop(w: &World, backdrop: Backdrop, masters: &BTreeSet<HostId>) -> String {
    let was = if masters.len() == 1 { "was" } else { "were" };
    let masters = names(w, masters);
    match backdrop {
        Backdrop::Fork => tr!("{masters} {was} blocked by a fork", "{masters} 被 fork 阻塞"),
        Backdrop::FinalSave => {
            tr!("{masters} {was} saving before a shutdown", "{masters} 在关闭前保存数据")
        }
        Backdrop::SlowCommand => {
            tr!("{masters} {was} blocked by a slow command", "{masters} 被慢命令阻塞")
        }
        Backdrop::SlowDisk => tr!("{masters} waited for a slow disk", "{masters} 在等待缓慢的磁盘"),
        Backdrop::Loading => {
            tr!("{masters} {was} loading data after a restart", "{masters} 重启后在加载数据")
        }
        Backdrop::Starting => tr!(
            "{masters} had just started, and did not serve yet",
            "{masters} 刚刚启动，还没有开始服务"
        ),
        Backdrop::Failed(failed) => {
            let failed = w.names.host_name(failed);
            tr!(
                "{masters} had marked {failed} FAIL (CLUSTERDOWN)",
                "{masters} 把 {failed} 标记为 FAIL（CLUSTERDOWN）"
            )
        }
        Backdrop::NoMajority => tr!(
            "{masters} had no replies from a majority of the masters (CLUSTERDOWN)",
            "{masters} 得不到多数主节点的回复（CLUSTERDOWN）"
        ),
    }
}

/// Describes what was wrong with some masters, in a clause.
fn describe_reason(w: &World, reason: Reason, masters: &BTreeSet<HostId>) -> String {
    let was = if masters.len() == 1 { "was" } else { "were" };
    let masters = names(w, masters);
    match reason {
        Reason::Down => tr!("{masters} {was} down", "{masters} 下线"),
        Reason::Frozen => tr!("{masters} {was} frozen", "{masters} 被暂停"),
        Reason::Busy => tr!("{masters} {was} blocked", "{masters} 被阻塞"),
        Reason::CutOff => tr!("{masters} {was} cut off", "{masters} 的网络不通"),
        Reason::Resigned if w.is_cluster() => {
            tr!("{masters} no longer claimed slots", "{masters} 不再持有这些槽")
        }
        Reason::Resigned => tr!("{masters} stopped being the master", "{masters} 不再是主节点"),
        Reason::Paused => tr!("{masters} paused writes", "{masters} 暂停了写入"),
        Reason::BrokenMigration => tr!(
            "{masters} redirected new keys (ASK) to a node that refused them",
            "{masters} 把新的键转给了不接收它们的节点"
        ),
        Reason::Refuses(refusal) => describe_refusal(refusal, &masters, was),
        Reason::Unannounced => {
            tr!(
                "no reachable sentinel sent clients to {masters}",
                "连得上的哨兵都没有指向 {masters}"
            )
        }
    }
}

/// `was` is the form of the English verb that suits `masters`.
fn describe_refusal(refusal: Refusal, masters: &str, was: &str) -> String {
    let code = refusal.code().unwrap_or_default();
    match refusal {
        Refusal::Other => {
            tr!("{masters} replied with errors", "{masters} 返回错误")
        }
        Refusal::OutOfMemory => {
            tr!("{masters} {was} at maxmemory ({code})", "{masters} 的内存达到 maxmemory（{code}）")
        }
        Refusal::DiskError => {
            tr!(
                "{masters} could not save to disk ({code})",
                "{masters} 的数据存不到磁盘上（{code}）"
            )
        }
        Refusal::TooFewReplicas => tr!(
            "{masters} had fewer replicas than min-replicas-to-write ({code})",
            "{masters} 的从节点少于 min-replicas-to-write（{code}）"
        ),
        Refusal::Loading => {
            tr!("{masters} {was} loading data ({code})", "{masters} 在加载数据（{code}）")
        }
        Refusal::ClusterDown => {
            tr!(
                "{masters} considered the cluster down ({code})",
                "{masters} 认为集群不可用（{code}）"
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use engine::{service::Availability, trace::Level};

    #[test]
    fn two_short_pauses_of_a_master_outweigh_a_longer_one() {
        let mut text = "title = 't'\nend = '50s'\n[cluster]\nmasters = 4\n".to_string();
        text += "form = 'settled'\nconfig.cluster-node-timeout = 60000\n";
        for (node, at, length) in [(2, 1, 10), (3, 10, 11), (4, 20, 17), (1, 29, 6), (1, 36, 6)] {
            text += &format!("[[step]]\nat = '{at}s'\ndo.pause = 'n{node}'\nfor = '{length}s'\n");
        }
        let scenario = scenario::parse("t", &text, "".as_ref()).unwrap();
        let w = scenario.run(1, Level::Headline).world;
        assert_eq!(
            super::story(&w, &Availability::of(&w).outages[0]),
            "n3 was frozen; n4 was frozen; n1 was frozen; and 1 other cause"
        );
    }
}
