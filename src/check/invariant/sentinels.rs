//! Checks of sentinels, during a run and at its end.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{InvariantId, Monitor};
use crate::base::Dur;
use crate::check::violation::{self, SkipReason};
use crate::redis::Addr;
use crate::trace::sentinel::{self, SentinelEvent};
use crate::trace::{Event, HostId};
use crate::world::{World, plan::NodeSpec};

impl Monitor {
    pub(super) fn check_sentinel_event(&mut self, w: &World, e: &Event, event: &SentinelEvent) {
        let (Some(observer), Some(about)) = (w.sentinel(e.host), &event.about) else { return };
        match event.event {
            sentinel::Kind::Elected => {
                if self.forced_leaders.remove(&e.host) {
                    return;
                }
                let Some(g) = observer.group(&about.group) else { return };
                let epoch = observer.groups[g].failover_epoch;
                let other = self.leaders.insert((about.group.clone(), epoch), e.host);
                if let Some(other) = other.filter(|&other| other != e.host) {
                    let a = w.names.host_name(other);
                    let b = w.names.host_name(e.host);
                    self.record_violation(
                        InvariantId::OneLeader,
                        e.at,
                        violation::two_leaders(a, b, epoch),
                    );
                }
            }
            sentinel::Kind::Selected => {
                let here = |n: &NodeSpec| n.listens_at(about.at.into());
                let chosen = w.plan.nodes.iter().position(here).map(|i| HostId(i as u32));
                if let Some(chosen) = chosen.filter(|h| self.unsynced.contains(h)) {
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
        let sentinels = w.node_hosts().filter_map(|h| w.sentinel(h));
        let long = sentinels.flat_map(|s| {
            s.group_order.iter().map(|&g| {
                let group = &s.groups[g];
                let master = s.master(g);
                2 * group.failover_timeout + master.down_after
            })
        });
        match long.max() {
            None => Err(SkipReason::NoSentinels),
            Some(ms)
                if w.now().since(self.last_fault) < Dur::ms(ms.max(0) as u64) + Dur::secs(10) =>
            {
                Err(SkipReason::TooSoon)
            }
            Some(_) => Ok(()),
        }
    }

    pub(super) fn check_settled_sentinels(&mut self, w: &World) {
        let mut named: BTreeMap<Arc<str>, (HostId, Addr)> = BTreeMap::new();
        for (host, observer) in w.node_hosts().filter_map(|h| Some((h, w.sentinel(h)?))) {
            if w.hosts[host].paused {
                continue;
            }
            for &g in &observer.group_order {
                let mut known = observer.groups[g].replicas.iter().map(|&r| &observer.instances[r]);
                let exists = |at: Addr| {
                    w.last_host_at(at).is_some() || w.plan.nodes.iter().any(|n| n.listens_at(at))
                };
                if let Some(phantom) = known.find(|r| !exists(r.addr)) {
                    let seen = violation::phantom(w.names.host_name(host), &phantom.name);
                    self.record_violation(InvariantId::NoPhantoms, w.now(), seen);
                }
                let name = observer.groups[g].name.clone();
                let addr = observer.current_address(g);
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
