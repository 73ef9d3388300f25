//! How far the failover of a lost master has got, and what keeps its replicas from taking over.

use super::deployment::Deployment;
use super::node::ObservedNode;
use crate::base::tr;
use crate::explain::gate::Gate;
use crate::redis::rules::majority;

/// How far the others have got with a silent master, and whether they have had time to get further.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    JustSuspected,
    LongSuspected,
    JustAgreed,
    LongAgreed,
}

impl Stage {
    /// Returns `None` if the replies show no flag or no time.
    pub fn of(deployment: &Deployment, master: usize) -> Option<Stage> {
        let node = &deployment.nodes[master];
        if node.peer_view.flag.is_none() || node.peer_view.silent_for.is_none() {
            return None;
        }
        let is_recent = deployment.ask_again.is_some();
        if node.peer_view.is_marked_down {
            Some(if is_recent { Stage::JustAgreed } else { Stage::LongAgreed })
        } else if is_recent {
            Some(Stage::JustSuspected)
        } else if node.was_asked {
            // Nobody reaches a master that does not reply to the operator either.
            None
        } else {
            Some(Stage::LongSuspected)
        }
    }

    pub fn describe(self, deployment: &Deployment) -> String {
        let enough = match deployment.group {
            Some(_) => tr!("quorum", "足够多的哨兵"),
            None => tr!("majority", "多数主节点"),
        };
        match self {
            Stage::JustSuspected | Stage::LongSuspected => {
                tr!("no {enough} has agreed that it has failed", "还没有{enough}认定它已故障")
            }
            Stage::JustAgreed => {
                tr!("a {enough} agrees that it has failed", "{enough}已认定它故障")
            }
            Stage::LongAgreed => tr!(
                "no replica has taken over, although a {enough} agrees that it has failed",
                "{enough}已认定它故障，但没有从节点接替"
            ),
        }
    }
}

/// Returns whether the replies show that no replica can replace a master, however long one waits.
pub(super) fn is_stuck(deployment: &Deployment, master: usize) -> bool {
    TakeoverBlocker::of(deployment, master) != TakeoverBlocker::Unknown
}

/// The reason why a replica cannot take over.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TakeoverBlocker {
    NoReplica,
    ReplicasDown,
    NoMajority(Voters),
    Declining,
    TooOld,
    ConfigMissing,
    Unknown,
}

impl TakeoverBlocker {
    pub fn of(deployment: &Deployment, master: usize) -> TakeoverBlocker {
        let replicas =
            Vec::from_iter(heirs(deployment, master).iter().map(|&r| &deployment.nodes[r]));
        let running = Vec::from_iter(replicas.iter().filter(|replica| replica.is_running()));
        let is_cluster = deployment.is_cluster();
        let is_too_old =
            |node: &ObservedNode| node.faults.is_too_old || is_cluster && node.has_restarted();
        if deployment.is_cut_short {
            TakeoverBlocker::Unknown
        } else if replicas.is_empty() {
            TakeoverBlocker::NoReplica
        } else if running.is_empty() {
            TakeoverBlocker::ReplicasDown
        } else if let Some(blocker) = lack_of_voters(deployment) {
            blocker
        } else if running.iter().all(|replica| declines(replica)) {
            TakeoverBlocker::Declining
        } else if running.iter().all(|replica| declines(replica) || is_too_old(replica)) {
            TakeoverBlocker::TooOld
        } else if !is_cluster && running.iter().all(|replica| lacks_config(replica)) {
            TakeoverBlocker::ConfigMissing
        } else {
            TakeoverBlocker::Unknown
        }
    }

    pub fn gate(self) -> Option<Gate> {
        match self {
            TakeoverBlocker::NoMajority(..) => Some(Gate::Agreement),
            TakeoverBlocker::ConfigMissing => Some(Gate::Promotion),
            TakeoverBlocker::Unknown => None,
            _ => Some(Gate::Candidate),
        }
    }

    pub fn describe(self, deployment: &Deployment, masters: &[usize]) -> Option<String> {
        let mut replicas = Vec::from_iter(masters.iter().flat_map(|&m| heirs(deployment, m)));
        if self != TakeoverBlocker::ReplicasDown {
            replicas.retain(|&replica| deployment.nodes[replica].is_running());
        }
        let names = deployment.names(&replicas);
        let is_cluster = deployment.is_cluster();
        let is_one = replicas.len() == 1;
        let has = if is_one { "has" } else { "have" };
        let its = if is_one { "its" } else { "their" };
        let does = if is_one { "does" } else { "do" };
        Some(match self {
            TakeoverBlocker::NoReplica => tr!("no replica is listed", "没有列出任何从节点"),
            TakeoverBlocker::ReplicasDown => tr!(
                "{names}, which could take over, {does} not reply",
                "本可接替的 {names} 也没有回复"
            ),
            TakeoverBlocker::NoMajority(voters) => voters.describe(deployment),
            TakeoverBlocker::Declining if is_cluster => tr!(
                "{names} {has} `cluster-replica-no-failover yes`",
                "{names} 设置了 `cluster-replica-no-failover yes`"
            ),
            TakeoverBlocker::Declining => {
                tr!("{names} {has} `replica-priority 0`", "{names} 设置了 `replica-priority 0`")
            }
            TakeoverBlocker::TooOld => tr!(
                "{names} may not take over, because {its} data is too old",
                "{names} 的数据太旧，不能接替"
            ),
            TakeoverBlocker::ConfigMissing => tr!(
                "sentinels cannot promote a replica without CONFIG",
                "没有 CONFIG 命令，哨兵就无法提升从节点"
            ),
            TakeoverBlocker::Unknown => return None,
        })
    }
}

/// The numbers of masters or sentinels that have a vote.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Voters {
    running: usize,
    all: usize,
    needed: usize,
}

impl Voters {
    fn describe(self, deployment: &Deployment) -> String {
        let Voters { running, all, needed } = self;
        let is_cluster = deployment.is_cluster();
        let is_second_hand =
            deployment.nodes.iter().any(|node| !node.is_running() && !node.was_asked);
        match running {
            0 if is_cluster && all == 1 => tr!(
                "no other master has slots, so nobody can vote",
                "其他主节点都没有槽，所以没有节点能投票"
            ),
            _ if is_second_hand && needed <= all => {
                let voters = if is_cluster {
                    tr!("masters", "主节点")
                } else {
                    tr!("sentinels", "哨兵")
                };
                let are = if running == 1 { "is" } else { "are" };
                tr!(
                    "a failover needs {needed} of the {all} {voters}, but {running} {are} known to \
                     run",
                    "故障转移需要 {all} 个{voters}中的 {needed} 个同意，而确定在运行的有 {running} 个"
                )
            }
            0 if is_cluster => tr!(
                "a failover needs {needed} of the {all} masters, but none can vote",
                "故障转移需要 {all} 个主节点中的 {needed} 个投票，现在一个也不能投票"
            ),
            _ if is_cluster => tr!(
                "a failover needs {needed} of the {all} masters, but only {running} can vote",
                "故障转移需要 {all} 个主节点中的 {needed} 个投票，现在只有 {running} 个能投票"
            ),
            _ if needed > all => tr!(
                "a failover needs {needed} sentinels that know each other, but there is only {running}",
                "故障转移需要 {needed} 个互相认识的哨兵，现在只有 {running} 个"
            ),
            _ => tr!(
                "a failover needs {needed} of the {all} sentinels, but only {running} can vote",
                "故障转移需要 {all} 个哨兵中的 {needed} 个同意，现在只有 {running} 个能投票"
            ),
        }
    }
}

/// Returns the replicas of a master, without those that only replicate another one.
fn heirs(deployment: &Deployment, master: usize) -> Vec<usize> {
    let mut replicas = deployment.replicas(master);
    replicas.retain(|&replica| !deployment.is_chained(replica));
    replicas
}

/// Returns whether a replica is set never to take over.
pub(super) fn declines(node: &ObservedNode) -> bool {
    let conf = &node.spec.conf;
    let is_set = conf.replica_priority == 0 || conf.cluster_replica_no_failover;
    is_set && node.master.is_some()
}

pub(super) fn lacks_config(node: &ObservedNode) -> bool {
    node.refusals.get("config get").is_some_and(|error| error.starts_with("ERR unknown command"))
}

fn lack_of_voters(deployment: &Deployment) -> Option<TakeoverBlocker> {
    let is_voter = |node: &&ObservedNode| match deployment.group {
        Some(_) => node.is_sentinel(),
        None => node.heads_shard(),
    };
    let voters = Vec::from_iter(deployment.nodes.iter().filter(is_voter));
    let running = voters.iter().filter(|node| node.is_running() && !node.faults.is_emptied).count();
    let quorums = voters.iter().filter_map(|node| node.spec.sentinel.as_ref()?.masters.first());
    let quorum = quorums.map(|monitor| monitor.quorum as usize).min().unwrap_or(0);
    let all = deployment.most_known_sentinels.unwrap_or(voters.len());
    let needed = quorum.max(majority(all));
    let running = running.min(all);
    (running < needed).then_some(TakeoverBlocker::NoMajority(Voters { running, all, needed }))
}
