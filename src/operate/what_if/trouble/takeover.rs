//! Reads from the replies what decides whether a lost master can be replaced.

use super::deployment::Deployment;
use super::node::{ObservedNode, Presence};
use analysis::{Drawback, Gate, Heir, LostMaster, Votes, votes_needed};

pub(super) fn lost_master(deployment: &Deployment, master: usize) -> LostMaster {
    let view = &deployment.nodes[master].peer_view;
    let mut lost = LostMaster {
        name: deployment.names(&[master]),
        by_sentinels: !deployment.is_cluster(),
        reached: (view.flag.is_some() && !view.is_marked_down).then_some(Gate::Agreement),
        ..LostMaster::default()
    };
    if deployment.is_cut_short {
        return lost;
    }
    lost.votes = Some(votes(deployment));
    lost.knows_all_replicas = true;
    for replica in deployment.replicas(master) {
        let node = &deployment.nodes[replica];
        // A master without slots has a place in a shard only so that it can be simulated.
        let is_idle = deployment.is_cluster() && !node.peer_view.was_following;
        if !is_idle && !deployment.is_chained(replica) {
            let drawback = drawback(deployment, node);
            lost.replicas.push(Heir { name: deployment.names(&[replica]), drawback });
        }
    }
    lost
}

/// Returns whether the replies show that no replica can replace a master, however long one waits.
pub(super) fn is_stuck(deployment: &Deployment, master: usize) -> bool {
    !lost_master(deployment, master).obstacles().is_empty()
}

fn drawback(deployment: &Deployment, replica: &ObservedNode) -> Option<Drawback> {
    if replica.presence == Presence::Stopped {
        Some(Drawback::Down)
    } else if !replica.is_running() {
        Some(Drawback::Silent)
    } else if declines(replica) {
        Some(Drawback::Declining)
    } else if deployment.is_cluster() && replica.has_restarted() {
        Some(Drawback::NeverSynced)
    } else if replica.faults.is_too_old {
        Some(Drawback::TooOld)
    } else {
        (!deployment.is_cluster() && lacks_config(replica)).then_some(Drawback::LacksConfig)
    }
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

fn votes(deployment: &Deployment) -> Votes {
    let is_voter = |node: &&ObservedNode| match deployment.group {
        Some(_) => node.is_sentinel(),
        None => node.heads_shard(),
    };
    let voters = Vec::from_iter(deployment.nodes.iter().filter(is_voter));
    let running = voters.iter().filter(|node| node.is_running() && !node.faults.is_emptied).count();
    let monitors = voters.iter().filter_map(|node| node.spec.sentinel.as_ref()?.masters.first());
    let quorum = monitors.map(|monitor| monitor.quorum as usize).min().unwrap_or(0);
    let all = deployment.most_known_sentinels.unwrap_or(voters.len());
    Votes {
        able: running.min(all),
        needed: votes_needed(all, quorum),
        all,
        is_second_hand: voters.iter().any(|node| node.presence.is_unsure()),
    }
}
