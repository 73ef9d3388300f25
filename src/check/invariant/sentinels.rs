//! Checks of sentinels, during a run and at its end.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::{InvariantId, Monitor};
use crate::base::Dur;
use crate::check::violation::{self, SkipReason};
use crate::redis::{Addr, sentinel::Sentinel, sentinel::state::GroupId};
use crate::trace::sentinel::{self, SentinelEvent, SentinelNote};
use crate::trace::{Event, Fact, HostId};
use crate::world::{World, plan::NodeSpec};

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

impl Monitor {
    pub(super) fn check_sentinel_event(&mut self, w: &World, e: &Event, event: &SentinelEvent) {
        let (Some(observer), Some(about)) = (w.sentinel(e.host), &event.about) else { return };
        match event.event {
            sentinel::Kind::Elected => {
                if self.sentinels.forced_leaders.remove(&e.host) {
                    return;
                }
                let Some(group) = observer.group(&about.group) else { return };
                let epoch = observer.groups[group].failover_epoch;
                let other = self.sentinels.leaders.insert((about.group.clone(), epoch), e.host);
                if let Some(other) = other.filter(|&other| other != e.host) {
                    let a = w.names.host_name(other);
                    let b = w.names.host_name(e.host);
                    let seen = violation::two_leaders(a, b, epoch);
                    self.record_violation(InvariantId::OneLeader, e.at, seen);
                }
            }
            sentinel::Kind::Selected => {
                let here = |n: &NodeSpec| n.listens_at(about.at.into());
                let chosen = w.plan.nodes.iter().position(here).map(|i| HostId(i as u32));
                if let Some(chosen) = chosen.filter(|h| self.sentinels.unsynced.contains(h)) {
                    let who = w.names.host_name(e.host);
                    let whom = w.names.host_name(chosen);
                    let seen = violation::unsynced_chosen(who, whom);
                    self.record_violation(InvariantId::ChosenHasData, e.at, seen);
                }
            }
            _ => {}
        }
    }

    /// Checks that a Sentinel failover has had enough time to finish and propagate to every
    /// sentinel.
    pub(super) fn require_settled_sentinels(&self, w: &World) -> Result<(), SkipReason> {
        let mut longest = None;
        for sentinel in w.node_hosts().filter_map(|host| w.sentinel(host)) {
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
        let exists = |at: Addr| {
            w.last_host_at(at).is_some() || w.plan.nodes.iter().any(|n| n.listens_at(at))
        };
        if let Some(phantom) = known.find(|r| !exists(r.addr)) {
            let seen = violation::phantom(w.names.host_name(host), &phantom.name);
            self.record_violation(InvariantId::NoPhantoms, w.now(), seen);
        }
    }

    pub(super) fn check_settled_sentinels(&mut self, w: &World) {
        let mut named: BTreeMap<Arc<str>, (HostId, Addr)> = BTreeMap::new();
        for (host, observer) in w.node_hosts().filter_map(|h| Some((h, w.sentinel(h)?))) {
            if w.hosts[host].paused {
                continue;
            }
            for &group in &observer.group_order {
                self.check_phantoms(w, host, observer, group);
                let name = observer.groups[group].name.clone();
                let addr = observer.current_address(group);
                let (first, other) = *named.entry(name.clone()).or_insert((host, addr));
                if other != addr {
                    let a = w.names.host_name(first);
                    let b = w.names.host_name(host);
                    let seen = violation::two_masters(a, other, name, b, addr);
                    self.record_violation(InvariantId::SentinelsAgree, w.now(), seen);
                }
            }
        }
        for (name, (_, addr)) in named {
            let node = w.plan.nodes.iter().find(|n| n.addr() == addr).and_then(|n| w.host(&n.name));
            let Some(server) = node.and_then(|h| w.server(h)) else { continue };
            if server.repl.is_replica() {
                let seen = violation::master_is_replica(addr, name);
                self.record_violation(InvariantId::SentinelsAgree, w.now(), seen);
            }
        }
    }
}
