//! Checks of sentinels, during a run and at its end.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{InvariantId, Monitor};
use crate::base::Dur;
use crate::check::violation::{self, SkipReason};
use crate::redis::{Addr, sentinel::Sentinel, sentinel::state::GroupId};
use crate::trace::sentinel::{self, SentinelEvent, SentinelNote};
use crate::trace::{Event, Fact, HostId};
use crate::world::World;

/// The time for the result of a failover to reach every sentinel.
const PROPAGATION_TIME: Dur = Dur::secs(10);

#[derive(Clone, Debug, Default)]
pub(super) struct SentinelHistory {
    /// The leader for each group and epoch.
    leaders: BTreeMap<(Arc<str>, u64), HostId>,
    /// Processes that started after the deployment was formed and have not yet synced with a master
    /// or been promoted.
    unsynced: BTreeSet<HostId>,
    /// The sentinels whose next failover an operator has forced, so that it needs no election.
    forced_leaders: BTreeSet<HostId>,
}

impl SentinelHistory {
    pub fn watch(&mut self, w: &World, e: &Event) {
        match e.fact {
            Fact::Ready { .. } if has_loaded_aof(w, e.host) => {}
            Fact::Ready { .. } if w.formed_at.is_some() => {
                self.unsynced.insert(e.host);
            }
            Fact::SyncDone | Fact::PartialResync { .. } | Fact::MasterModeEnabled { .. } => {
                self.unsynced.remove(&e.host);
            }
            Fact::SentinelNote(SentinelNote::Manual { .. }) => {
                self.forced_leaders.insert(e.host);
            }
            _ => {}
        }
    }
}

/// Returns whether a server has started with all but its last second of data.
fn has_loaded_aof(w: &World, host: HostId) -> bool {
    let has_data = w.db(host).is_some_and(|db| db.total_keys() > 0 || db.ballast.bytes > 0);
    has_data && w.saved_config(host).appendonly
}

impl Monitor {
    pub(super) fn check_sentinel_event(&mut self, w: &World, e: &Event, event: &SentinelEvent) {
        let (Some(observer), Some(about)) = (w.sentinel(e.host), &event.about) else { return };
        match event.event {
            sentinel::Kind::Elected => self.check_leader(w, e, observer, &about.group),
            sentinel::Kind::Selected => self.check_selected_replica(w, e, about.at.into()),
            _ => {}
        }
    }

    /// Checks that no other sentinel was elected for this master in the same epoch.
    fn check_leader(&mut self, w: &World, e: &Event, leader: &Sentinel, master_name: &Arc<str>) {
        if self.sentinels.forced_leaders.remove(&e.host) {
            return;
        }
        let Some(group) = leader.group(master_name) else { return };
        let epoch = leader.groups[group].failover_epoch;
        if let Some(other) = self.sentinels.leaders.insert((master_name.clone(), epoch), e.host)
            && other != e.host
        {
            let seen =
                violation::two_leaders(w.names.host_name(other), w.names.host_name(e.host), epoch);
            self.record_violation(InvariantId::OneLeader, e.at, seen);
        }
    }

    fn check_selected_replica(&mut self, w: &World, e: &Event, address: Addr) {
        if let Some(replica) = w.listener_at(address)
            && self.sentinels.unsynced.contains(&replica)
        {
            let seen =
                violation::unsynced_chosen(w.names.host_name(e.host), w.names.host_name(replica));
            self.record_violation(InvariantId::ChosenHasData, e.at, seen);
        }
    }

    /// Checks that a Sentinel failover has had enough time to finish and propagate to every
    /// sentinel.
    pub(super) fn require_settled_sentinels(&self, w: &World) -> Result<(), SkipReason> {
        let mut longest = None;
        for (_, sentinel) in w.sentinels() {
            for &group in &sentinel.group_order {
                let ms =
                    2 * sentinel.groups[group].failover_timeout + sentinel.master(group).down_after;
                longest = longest.max(Some(Dur::ms(ms.max(0) as u64)));
            }
        }
        let longest = longest.ok_or(SkipReason::NoSentinels)?;
        if w.now().since(self.faults.last) < longest + PROPAGATION_TIME {
            return Err(SkipReason::TooSoon);
        }
        Ok(())
    }

    fn check_phantoms(&mut self, w: &World, host: HostId, observer: &Sentinel, group: GroupId) {
        let mut known = observer.groups[group].replicas.iter().map(|&r| &observer.instances[r]);
        let exists = |at| w.last_host_at(at).is_some() || w.listener_at(at).is_some();
        if let Some(phantom) = known.find(|replica| !exists(replica.addr)) {
            let seen = violation::phantom(w.names.host_name(host), &phantom.name);
            self.record_violation(InvariantId::NoPhantoms, w.now(), seen);
        }
    }

    pub(super) fn check_settled_sentinels(&mut self, w: &World) {
        // For each master's name, the first sentinel that monitors it, and the address it has.
        let mut first_views = BTreeMap::new();
        for (host, observer) in w.sentinels().filter(|&(host, _)| !w.hosts[host].paused) {
            for &group in &observer.group_order {
                self.check_phantoms(w, host, observer, group);
                let name = &observer.groups[group].name;
                let addr = observer.current_address(group);
                let (first_host, first_addr) = *first_views.entry(name).or_insert((host, addr));
                if first_addr != addr {
                    let first = w.names.host_name(first_host);
                    let second = w.names.host_name(host);
                    let seen = violation::two_masters(first, first_addr, name, second, addr);
                    self.record_violation(InvariantId::SentinelsAgree, w.now(), seen);
                }
            }
        }
        for (name, (_, addr)) in first_views {
            self.check_role_of_named_master(w, name, addr);
        }
    }

    fn check_role_of_named_master(&mut self, w: &World, name: &str, addr: Addr) {
        let node = w.plan.nodes.iter().find(|node| node.addr() == addr);
        let server = node.and_then(|node| w.server(w.host(&node.name)?));
        if server.is_some_and(|server| server.repl.is_replica()) {
            let seen = violation::master_is_replica(addr, name);
            self.record_violation(InvariantId::SentinelsAgree, w.now(), seen);
        }
    }
}
