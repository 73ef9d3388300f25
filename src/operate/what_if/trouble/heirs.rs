//! The replicas that the replies show to be of no use in a failover.

use super::deployment::Deployment;
use super::node::ObservedNode;
use super::symptom::Symptom;
use super::takeover::declines;
use engine::base::{Dur, tr};
use engine::redis::sentinel::max_link_down;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flaw {
    Silent,
    Declining,
    Chained,
    /// It answers the sentinels with an error.
    Rejecting,
    NeverSynced,
    OutOfSync,
    RefusesWrites,
    Evicts,
    NoHostname,
}

/// A master that has a flawed replica, with all its replicas.
pub(super) struct Succession {
    master: usize,
    heirs: Vec<Heir>,
}

struct Heir {
    node: usize,
    flaw: Option<Flaw>,
    /// The lowest is promoted, and chance decides between equals. `None` if it never is.
    rank: Option<Rank>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    priority: u32,
    lacks_data: bool,
}

impl Succession {
    pub fn all(deployment: &Deployment) -> Vec<Succession> {
        let mut all = Vec::new();
        for master in deployment.indices_where(|node| node.heads_shard() && node.is_running()) {
            let replicas = deployment.replicas(master);
            let heirs = Vec::from_iter(replicas.into_iter().map(|node| Heir::of(deployment, node)));
            if heirs.iter().any(|heir| heir.flaw.is_some()) {
                all.push(Succession { master, heirs });
            }
        }
        all
    }

    /// Returns the flawed replica on which the shard would depend after a loss.
    pub fn weak_heir(&self, lost: &[usize]) -> Option<(usize, Flaw)> {
        if !lost.contains(&self.master) {
            return None;
        }
        let left = self.heirs.iter().filter(|heir| !lost.contains(&heir.node));
        // The heir that would be promoted comes first. Of equal ones, a flawed one is assumed.
        let first = left.min_by_key(|heir| {
            let is_silent = heir.flaw == Some(Flaw::Silent);
            (heir.rank.is_none(), is_silent, heir.rank, heir.flaw.is_none())
        })?;
        Some((first.node, first.flaw?))
    }
}

impl Heir {
    fn of(deployment: &Deployment, replica: usize) -> Heir {
        let node = &deployment.nodes[replica];
        let flaw = Flaw::of(deployment, replica);
        let is_passed_over = match flaw {
            Some(Flaw::Silent | Flaw::Declining | Flaw::Chained | Flaw::Rejecting) => true,
            Some(Flaw::OutOfSync) => node.time_apart() > longest_time_apart(deployment),
            _ => false,
        };
        let lacks_data = matches!(flaw, Some(Flaw::NeverSynced | Flaw::OutOfSync));
        let priority = node.spec.conf.replica_priority;
        let rank = (!is_passed_over).then_some(Rank { priority, lacks_data });
        Heir { node: replica, flaw, rank }
    }
}

/// `None` in a cluster, where a replica that lacks data never comes first anyway.
fn longest_time_apart(deployment: &Deployment) -> Option<Dur> {
    let monitors = deployment.nodes.iter().filter_map(|node| node.spec.sentinel.as_ref());
    let down_after = monitors.map(|conf| conf.masters[0].down_after_ms).max()?;
    Some(Dur::ms(max_link_down(down_after, 0).unsigned_abs()))
}

/// Returns whether a replica does not get the writes of its master.
pub(super) fn is_unlinked(node: &ObservedNode) -> bool {
    node.is_link_down() || node.has_lost_touch()
}

impl Flaw {
    fn of(deployment: &Deployment, replica: usize) -> Option<Flaw> {
        let node = &deployment.nodes[replica];
        Some(if !node.is_running() {
            Flaw::Silent
        } else if declines(node) {
            Flaw::Declining
        } else if deployment.is_chained(replica) {
            Flaw::Chained
        } else if node.faults.is_rejecting {
            Flaw::Rejecting
        } else if node.has_restarted() {
            Flaw::NeverSynced
        } else if is_unlinked(node) || node.is_master() {
            Flaw::OutOfSync
        } else if Symptom::of(&node.fields).is_some() || node.has_disk_error() {
            Flaw::RefusesWrites
        } else if node.would_evict_much() {
            Flaw::Evicts
        } else if node.lacks_hostname() {
            Flaw::NoHostname
        } else {
            return None;
        })
    }

    /// Says what is wrong with the replica `name`, as a clause.
    pub fn describe(self, name: &str) -> String {
        match self {
            Flaw::Silent => tr!("{name} does not reply", "{name} 没有回复"),
            Flaw::Declining => tr!("{name} is set not to take over", "{name} 设置为不参与接替"),
            Flaw::Chained => tr!("{name} replicates a replica", "{name} 复制的是另一个从节点"),
            Flaw::Rejecting => tr!("{name} rejects the sentinels", "{name} 拒绝哨兵的请求"),
            Flaw::NeverSynced => {
                tr!("{name} has not synced since it started", "{name} 启动以来还没有同步过")
            }
            Flaw::OutOfSync => tr!("{name} is not in sync", "{name} 没有保持同步"),
            Flaw::RefusesWrites => {
                tr!("{name} may refuse writes as a master", "{name} 成为主节点后可能拒绝写入")
            }
            Flaw::Evicts => {
                tr!("{name} would evict keys as a master", "{name} 成为主节点后会淘汰键")
            }
            Flaw::NoHostname => tr!("{name} announces no hostname", "{name} 没有公布主机名"),
        }
    }
}
