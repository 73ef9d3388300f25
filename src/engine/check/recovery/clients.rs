//! Decides whether the clients have found each new master, and get their writes confirmed.

use std::collections::BTreeSet;

use super::{are_connected, sentinels::live_sentinels};
use crate::check::ledger::clients;
use crate::redis::ClusterShape as _;
use crate::redis::tools::clients::{ClientSpec, Discovery, history::Setback, sentinel::Preset};
use crate::service::Service;
use crate::slot::key_slot;
use crate::trace::{Fact, HostId};
use crate::world::{World, plan::ClientPlan};

/// The number of a client's keys that are searched for one that belongs to a given master.
const KEYS_SEARCHED: u32 = 100_000;
/// The reads per 1,000 commands of an application that never writes.
const ONLY_READS: u32 = 1000;

/// Returns whether an application has yet to get a write confirmed in the way that it asks for.
pub fn is_client_struggling(w: &World) -> bool {
    clients(w).any(|(host, client)| {
        let now = w.hosts[host].clock.read(w.now());
        w.hosts[host].is_active() && client.app().and_then(|app| app.current_setback(now)).is_some()
    })
}

/// Returns the clients whose latest write has failed or is overdue.
pub fn struggling_clients(w: &World) -> Vec<(HostId, Setback)> {
    let mut found = Vec::new();
    for host in w.hosts.ids().filter(|&host| w.hosts[host].is_active()) {
        let now = w.hosts[host].clock.read(w.now());
        let setback = match w.sentinel_client(host) {
            Some(writer) => writer.current_setback(now),
            None => w.client(host).and_then(|client| {
                let app = client.app()?;
                app.current_setback(now).or(app.is_clogged(now).then_some(Setback::Waited))
            }),
        };
        found.extend(setback.map(|setback| (host, setback)));
    }
    found
}

/// Returns whether a master has fewer replicas in sync than one of its clients asks WAIT for.
pub fn lacks_replicas_for_wait(w: &World, service: &Service) -> bool {
    for client in &w.plan.clients {
        let ClientSpec::App(app) = &client.spec else { continue };
        let Some((wanted, _)) = app.wait else { continue };
        for &master in &service.writers {
            let is_fixed = w.plan.discovery() == Discovery::Replication;
            if replicas_in_sync(w, master).len() < wanted as usize
                && (is_fixed || would_write_to(w, client, master))
            {
                return true;
            }
        }
    }
    false
}

/// Returns whether the servers accept a client's writes, but too few replicas confirm them.
pub fn are_writes_unconfirmed(w: &World) -> bool {
    is_client_struggling(w) && lacks_replicas_for_wait(w, &Service::of(w))
}

/// Returns whether a master that needs replicas only accepts writes until it misses a silent one.
pub(super) fn is_about_to_refuse(w: &World) -> bool {
    w.servers().any(|(host, server)| {
        let needed = server.conf.min_replicas_to_write as usize;
        let needs_replicas = needed > 0 && server.conf.min_replicas_max_lag > 0;
        needs_replicas
            && replicas_in_sync(w, host).len() < needed
            && Service::of(w).writers.contains(&host)
    })
}

/// Returns the replicas that receive a master's stream, however much they lag.
pub fn replicas_in_sync(w: &World, master: HostId) -> Vec<HostId> {
    let is_in_sync = |&replica: &HostId| {
        w.hosts[replica].is_active()
            && are_connected(w, replica, master)
            && w.server(replica).is_some_and(|server| server.repl.is_connected())
    };
    w.followers(master).into_iter().filter(is_in_sync).collect()
}

/// Returns whether a promoted master is still waiting for the first write of a client.
pub(super) fn is_new_master_unused(w: &World) -> bool {
    if w.plan.clients.is_empty() {
        return false;
    }
    let mut promoted = BTreeSet::new();
    for event in w.trace.events.iter().filter(|event| w.since_formed(event.at) >= 0) {
        if let Fact::Promoted { .. } | Fact::MasterModeEnabled { .. } = event.fact {
            promoted.insert(event.host);
        }
    }
    promoted.into_iter().any(|host| {
        let is_unused = w.server(host).is_some_and(|s| !s.repl.is_replica() && !s.accepts_writes());
        is_unused && w.hosts[host].is_active() && has_writer(w, host)
    })
}

/// Returns whether a client that follows failovers has writes for this master, and can reach it.
fn has_writer(w: &World, master: HostId) -> bool {
    w.plan.clients.iter().any(|client| {
        let can_reach = w.host(&client.name).is_some_and(|host| are_connected(w, host, master));
        can_reach && would_write_to(w, client, master)
    })
}

fn would_write_to(w: &World, client: &ClientPlan, master: HostId) -> bool {
    match (&client.spec, w.claimed(master)) {
        (ClientSpec::App(app), _) if app.reads >= ONLY_READS => false,
        (ClientSpec::App(app), Some(slots)) => {
            let mut keys = 0..app.keys.count.min(KEYS_SEARCHED);
            keys.any(|n| slots.contains(key_slot(&app.key(&client.name, n))))
        }
        (ClientSpec::App(app), None) if app.endpoint.is_some() => {
            w.endpoint_master() == Some(master)
        }
        (ClientSpec::App(_), None) => match w.plan.discovery() {
            Discovery::Sentinel { group, .. } => is_monitored_as(w, master, &group),
            // Nothing tells clients which of several masters is the right one.
            Discovery::Replication | Discovery::Cluster | Discovery::Endpoint => false,
        },
        (ClientSpec::Sentinel(spec), _) if spec.preset != Preset::Sticky => {
            is_monitored_as(w, master, &spec.group)
        }
        _ => false,
    }
}

/// Returns whether a sentinel tells clients that this host is the master called `name`.
fn is_monitored_as(w: &World, master: HostId, name: &str) -> bool {
    live_sentinels(w).any(|(_, sentinel)| {
        let address = sentinel.group(name).map(|group| sentinel.current_address(group));
        address.and_then(|address| w.host_at(address)) == Some(master)
    })
}
