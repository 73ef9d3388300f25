//! Determines for each combination of lost hosts whether the remaining sentinels can detect that
//! the master is down (quorum) and authorise a failover (majority).

use serde::Serialize;

use super::known::{Horizon, monitored_masters};
use crate::explain::reach::{NodeReach, machine_of};
use crate::explain::watch::{KnownPeer, MonitoredMaster, Prospect, SentinelKnowledge};
use engine::base::{Localized, localized};
use engine::rerun::Budget;
use engine::rerun::readiness::{Readiness, readiness_without};
use engine::world::World;

/// Maximum number of hosts for which the table covers every combination of failures. With more
/// hosts, it shows only single and double failures.
const MAX_HOSTS_FOR_ALL_FAILURES: usize = 5;

/// Describes [`Readiness::NoNewClients`].
pub const NO_NEW_CLIENTS: Localized = localized(
    "running clients go on, but new ones find no sentinel to ask",
    "已连接的客户端不受影响，但新客户端找不到哨兵，连不上主节点",
);

/// The hosts of a monitored master, its replicas and its sentinels, and the effects of losing these
/// hosts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Placement {
    pub group: String,
    /// Number of known sentinels, including those that no longer exist.
    pub sentinels: usize,
    /// Addresses of known sentinels that no longer exist. They count towards the majority until
    /// SENTINEL RESET.
    pub gone: Vec<String>,
    pub quorum: usize,
    /// Votes needed to elect a leader: the majority of all known sentinels, or the quorum if that
    /// is larger.
    pub needed: usize,
    /// Each host and the processes that run on it.
    pub hosts: Vec<(String, Vec<String>)>,
    /// Ordered by the number of lost hosts, starting with none.
    pub rows: Vec<Row>,
}

/// The effect of losing one combination of hosts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Row {
    pub lost: Vec<String>,
    pub sentinels_left: usize,
    /// Whether enough sentinels remain to agree that the master is down.
    pub detects: bool,
    /// Whether enough sentinels remain to elect a leader.
    pub authorises: bool,
    /// Whether the master is on a lost host, or is down, paused or cut off from the sentinels.
    pub master_lost: bool,
    /// Number of remaining replicas that can be promoted.
    pub replicas_left: usize,
}

impl Row {
    /// Summarises the result in a few words.
    pub fn verdict(&self) -> &'static str {
        let can_elect = self.detects && self.authorises;
        let verdict = match self {
            Row { master_lost: true, replicas_left: 0, .. } => localized(
                "no failover: no replica can be promoted",
                "无法故障转移：没有可提升的从节点",
            ),
            Row { master_lost: true, .. } if can_elect => localized("failover", "故障转移"),
            Row { master_lost: true, .. } => localized(
                "no failover: the sentinels cannot agree",
                "无法故障转移：哨兵无法达成一致",
            ),
            _ if !can_elect => localized(
                "the master keeps running, but no failover is possible",
                "主节点继续运行，但已无法故障转移",
            ),
            Row { replicas_left: 1.., .. } => localized(
                "the master keeps running, and a failover is possible",
                "主节点继续运行，需要时也能故障转移",
            ),
            Row { replicas_left: 0, .. } => localized(
                "the master keeps running, without a replica that could replace it",
                "主节点继续运行，但没有能接替它的从节点",
            ),
        };
        verdict.get()
    }
}

impl Placement {
    /// Returns the verdict of a drill. The row's counts only say why, or stand in without one.
    pub fn verdict(&self, w: &World, row: &Row, budget: &mut Budget<'_>) -> &'static str {
        if w.is_real() || w.formed_at.is_none() {
            return row.verdict();
        }
        let hosts = self.hosts.iter().filter(|(host, _)| row.lost.contains(host));
        let lost = hosts.flat_map(|(_, processes)| processes).filter_map(|name| w.host(name));
        let [Some(aftermath)] = readiness_without(w, &[lost.collect()], budget)[..] else {
            return row.verdict();
        };
        let can_fail_over = row.detects && row.authorises && row.replicas_left > 0;
        let looks_fatal = row.master_lost && !can_fail_over;
        let verdict = match aftermath.readiness {
            Readiness::WaitFails | Readiness::NoRecovery if !looks_fatal => {
                localized("writes stop", "写入中断")
            }
            Readiness::NoNewClients { .. } => NO_NEW_CLIENTS,
            Readiness::Ready { .. } if looks_fatal => localized("writes return", "写入恢复"),
            _ => return row.verdict(),
        };
        verdict.get()
    }
}

/// Returns how host failures would affect each monitored master, by what the sentinels know now.
/// Nodes that are down, paused or cut off stay so in every row.
pub fn placements_now(w: &World) -> Vec<Placement> {
    monitored_masters(w, Horizon::Later).iter().map(|watch| placement(w, watch)).collect()
}

fn placement(w: &World, watch: &MonitoredMaster) -> Placement {
    let hosts = processes_by_host(w, watch);
    let names: Vec<&str> = hosts.iter().map(|(host, _)| host.as_str()).collect();
    let max_lost = if names.len() <= MAX_HOSTS_FOR_ALL_FAILURES { names.len() } else { 2 };
    let combinations = (0..=max_lost).flat_map(|count| subsets(&names, count));
    let rows = combinations.map(|lost| effect_of_losing(w, watch, &lost)).collect();
    let best = watch.best_prospect(NodeReach::Ideal);
    let by = best.as_ref().map(|best| best.by);
    let is_gone = |other: &&KnownPeer| watch.sentinels.iter().all(|s| s.myid != other.id);
    Placement {
        group: watch.group.clone(),
        sentinels: by.map_or(0, SentinelKnowledge::known_sentinels),
        gone: by
            .iter()
            .flat_map(|s| &s.peers)
            .filter(is_gone)
            .map(|other| other.at.clone())
            .collect(),
        quorum: by.map_or(0, |s| s.quorum),
        needed: by.map_or(0, SentinelKnowledge::votes_needed),
        hosts,
        rows,
    }
}

/// Returns each host with the processes of this master that run on it.
fn processes_by_host(w: &World, watch: &MonitoredMaster) -> Vec<(String, Vec<String>)> {
    let replicas = watch.sentinels.iter().flat_map(|s| &s.replicas).map(|r| &r.name);
    let sentinels = watch.sentinels.iter().map(|s| &s.name);
    let mut hosts: Vec<(String, Vec<String>)> = Vec::new();
    for name in [&watch.master].into_iter().chain(replicas).chain(sentinels) {
        let Some(machine) = machine_of(w, name) else { continue };
        match hosts.iter_mut().find(|(host, _)| host == machine) {
            Some((_, all)) if all.contains(name) => {}
            Some((_, all)) => all.push(name.clone()),
            None => hosts.push((machine.to_string(), vec![name.clone()])),
        }
    }
    hosts
}

fn effect_of_losing(w: &World, watch: &MonitoredMaster, lost: &[&str]) -> Row {
    let reach = NodeReach::AfterLoss { w, machines: lost };
    let best = watch.best_prospect(reach);
    let is_unreachable = best.as_ref().is_some_and(|best| {
        best.has_quorum() && !NodeReach::Actual(w).connects(&best.by.name, &watch.master)
    });
    let replicas_left = match &best {
        Some(best) => best.eligible_replicas,
        None => watch.sentinels.iter().map(|it| fit_replicas(it, reach)).max().unwrap_or(0),
    };
    Row {
        sentinels_left: watch.sentinels.iter().filter(|s| reach.is_running(&s.name)).count(),
        detects: best.as_ref().is_some_and(Prospect::has_quorum),
        authorises: best.as_ref().is_some_and(Prospect::has_majority),
        master_lost: !reach.is_running(&watch.master) || is_unreachable,
        replicas_left,
        lost: lost.iter().map(|host| host.to_string()).collect(),
    }
}

/// Counts the running replicas that a sentinel would promote.
fn fit_replicas(sentinel: &SentinelKnowledge, reach: NodeReach<'_>) -> usize {
    let running = sentinel.replicas.iter().filter(|replica| reach.is_running(&replica.name));
    running.filter(|replica| replica.drawback.is_none()).count()
}

/// Returns every combination of `count` names.
fn subsets<'a>(names: &[&'a str], count: usize) -> Vec<Vec<&'a str>> {
    if count == 0 {
        return vec![Vec::new()];
    }
    let mut all = Vec::new();
    for (index, &first) in names.iter().enumerate() {
        for mut subset in subsets(&names[index + 1..], count - 1) {
            subset.insert(0, first);
            all.push(subset);
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_every_combination_once_and_in_order() {
        assert_eq!(subsets(&["a", "b", "c"], 2), [["a", "b"], ["a", "c"], ["b", "c"]]);
        assert_eq!(subsets(&["a"], 0).len(), 1);
    }
}
