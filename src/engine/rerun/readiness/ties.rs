//! Where chance would choose between replicas with different settings, lets each of them win.

use std::collections::BTreeMap;

use super::drill::quiet_copy;
use crate::base::Dur;
use crate::params::Config;
use crate::redis::repl::LinkState;
use crate::trace::HostId;
use crate::world::{World, plan::Action};

/// After this long, each sentinel has asked each replica for its priority.
const INFO_ROUND: Dur = Dur::secs(11);
/// The settings that keep a replica from taking over, with sentinels and in a cluster.
const NO_FAILOVER: [(&str, &str); 2] =
    [("replica-priority", "0"), ("cluster-replica-no-failover", "yes")];

/// Returns the replicas to pass over, once for each way in which chance could decide.
pub fn ways_to_break_ties(w: &World, lost: &[HostId]) -> Vec<Vec<HostId>> {
    let conf = |node: HostId| {
        let mut conf = Config::clone(&w.server(node)?.conf);
        conf.port = 0;
        Some(conf)
    };
    let mut ways = Vec::new();
    for &master in lost {
        let favourites = favourites(w, master, lost);
        for &winner in &favourites {
            let mut losers = favourites.clone();
            losers.retain(|&replica| conf(replica) != conf(winner));
            if !losers.is_empty() && !ways.contains(&losers) {
                ways.push(losers);
            }
        }
    }
    if ways.is_empty() {
        ways.push(Vec::new());
    }
    ways
}

/// Returns the surviving replicas of a master that are in sync, in reach, and have the best
/// priority.
fn favourites(w: &World, master: HostId, lost: &[HostId]) -> Vec<HostId> {
    let Some(master) = w.server(master).filter(|server| server.is_master()) else {
        return Vec::new();
    };
    let mut by_priority = BTreeMap::<u32, Vec<HostId>>::new();
    for (node, server) in w.servers().filter(|(node, _)| !lost.contains(node)) {
        let is_in_sync =
            server.repl.state == LinkState::Connected && server.repl.replid == master.repl.replid;
        let priority = if w.is_cluster() { 1 } else { server.conf.replica_priority };
        // Its link looks fine until it times out.
        let is_absent =
            !w.hosts[node].is_active() || w.node_hosts().any(|other| w.is_cut_between(node, other));
        if is_in_sync && !is_absent && priority != 0 && !server.conf.cluster_replica_no_failover {
            by_priority.entry(priority).or_default().push(node);
        }
    }
    by_priority.into_values().next().unwrap_or_default()
}

/// Returns a copy of the world in which these replicas do not take over.
pub fn without_failover_by(w: &World, replicas: &[HostId]) -> World {
    let mut world = quiet_copy(w);
    for &replica in replicas {
        for (setting, value) in NO_FAILOVER {
            let words = ["CONFIG", "SET", setting, value].map(String::from).to_vec();
            world.act(&Action::Command { node: w.names.host_name(replica).to_string(), words });
        }
    }
    if !replicas.is_empty() {
        world.run_for(INFO_ROUND);
    }
    world
}
