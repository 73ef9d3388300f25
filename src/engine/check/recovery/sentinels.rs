//! Decides whether the sentinels agree on their masters, and no failover is due or under way.

use std::collections::BTreeSet;

use super::{are_connected, is_ping_delayed};
use crate::redis::Addr;
use crate::redis::sentinel::Sentinel;
use crate::redis::sentinel::state::{FailoverState, GroupId, InstanceFlags};
use crate::trace::HostId;
use crate::world::World;

/// A sentinel's record of one monitored master.
#[derive(Clone, Copy)]
struct Watcher<'a> {
    host: HostId,
    sentinel: &'a Sentinel,
    group: GroupId,
}

impl Watcher<'_> {
    /// Returns whether the sentinel has its master at this address, and no reason to replace it.
    fn trusts_master_at(&self, w: &World, address: Addr) -> bool {
        let group = &self.sentinel.groups[self.group];
        let master = self.sentinel.master(self.group);
        let ping_sent = self.sentinel.link(group.master).pending_ping_since;
        let is_late = ping_sent.is_some_and(|sent| {
            is_ping_delayed(w, self.host, sent as u64, master.down_after as u64)
        });
        master.addr == address
            && group.state == FailoverState::None
            && !master.has_any(InstanceFlags::S_DOWN)
            && !is_late
    }
}

/// Returns the sentinels that run and are not paused.
pub(super) fn live_sentinels(w: &World) -> impl Iterator<Item = (HostId, &Sentinel)> {
    w.sentinels().filter(|&(host, _)| w.hosts[host].is_active())
}

pub(super) fn are_settled(w: &World) -> bool {
    let mut names = BTreeSet::new();
    for (_, sentinel) in live_sentinels(w) {
        names.extend(sentinel.group_order.iter().map(|&group| &sentinel.groups[group].name));
    }
    names.into_iter().all(|name| is_monitored_master_settled(w, &watchers_of(w, name)))
}

fn watchers_of<'a>(w: &'a World, master_name: &str) -> Vec<Watcher<'a>> {
    let mut watchers = Vec::new();
    for (host, sentinel) in live_sentinels(w) {
        if let Some(group) = sentinel.group(master_name) {
            watchers.push(Watcher { host, sentinel, group });
        }
    }
    watchers
}

fn is_monitored_master_settled(w: &World, watchers: &[Watcher<'_>]) -> bool {
    let newest =
        watchers.iter().max_by_key(|watcher| watcher.sentinel.groups[watcher.group].config_epoch);
    let Some(&Watcher { sentinel, group, .. }) = newest else { return true };
    let address = sentinel.current_address(group);
    let Some(master) = w.host_at(address).filter(|&host| w.hosts[host].is_active()) else {
        return false;
    };

    let config = &sentinel.groups[group];
    let (near, cut_off): (Vec<Watcher<'_>>, Vec<Watcher<'_>>) =
        watchers.iter().partition(|watcher| are_connected(w, watcher.host, master));
    let can_be_elected = |watcher: &Watcher<'_>| {
        let voters = watchers.iter().filter(|other| are_connected(w, watcher.host, other.host));
        voters.count() > config.sentinels.len().div_ceil(2)
    };
    if cut_off.len() as i64 >= config.quorum && cut_off.iter().any(can_be_elected) {
        return false;
    }

    let awaits_demotion = |host| is_live_master(w, host) && are_connected(w, host, master);
    let mut replicas =
        config.replicas.iter().filter_map(|&r| w.host_at(sentinel.instances[r].addr));
    is_live_master(w, master)
        && near.iter().all(|watcher| watcher.trusts_master_at(w, address))
        && !replicas.any(awaits_demotion)
}

fn is_live_master(w: &World, host: HostId) -> bool {
    w.hosts[host].is_active() && w.server(host).is_some_and(|s| !s.repl.is_replica())
}
