//! Extracts the sentinels' view of each master from a simulated world.

use std::collections::BTreeMap;

use crate::account::failovers::sentinel::sentinel_event;
use crate::explain::obstacle::{Drawback, Heir};
use crate::explain::watch::{KnownPeer, MonitoredMaster, SentinelKnowledge, UnresolvedName};
use engine::base::{Address, Id as _};
use engine::params::{MonitorConf, SentinelConf};
use engine::redis::Addr;
use engine::redis::sentinel::state::InstanceFlags;
use engine::trace::{HostId, sentinel::Kind, sentinel::SentinelEvent, thought::Unfit};
use engine::world::World;

/// Which obstacles to a failover to take into account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Horizon {
    /// All current obstacles, including transient ones such as TILT, a stale INFO reply or a broken
    /// connection.
    Now,
    /// Only persistent obstacles.
    Later,
}

/// Returns what the sentinels know about each master that they monitor or initially monitored. If a
/// sentinel is down, its configuration file is used instead.
pub(super) fn monitored_masters(w: &World, when: Horizon) -> Vec<MonitoredMaster> {
    let mut initial_masters: BTreeMap<String, String> = BTreeMap::new();
    let mut views: BTreeMap<String, Vec<SentinelKnowledge>> = BTreeMap::new();
    for host in w.node_hosts() {
        let Some(given) = &w.plan.nodes[host.index()].sentinel else { continue };
        let disk = &w.hosts[host].disk;
        let conf = match w.sentinel(host) {
            Some(s) => s.current_config(),
            None => (**disk.sentinel_conf.as_ref().unwrap_or(given)).clone(),
        };
        for monitor in &conf.masters {
            let view = sentinel_view(w, host, &conf, monitor, when);
            views.entry(monitor.name.clone()).or_default().push(view);
        }
        for monitor in &given.masters {
            initial_masters
                .entry(monitor.name.clone())
                .or_insert_with(|| name_at(w, &monitor.host, monitor.port));
        }
    }
    // The newest configuration names the master, unless all sentinels have stopped monitoring it.
    let mut masters = initial_masters;
    for (group, sentinels) in &views {
        if let Some(newest) = sentinels.iter().rev().max_by_key(|s| s.config_epoch) {
            masters.insert(group.clone(), newest.master.clone());
        }
    }
    let mut all = Vec::new();
    for (group, master) in masters {
        let sentinels = views.remove(&group).unwrap_or_default();
        let is_down = is_down(w, &master, &sentinels);
        let unresolved_name = w.node_hosts().find_map(|host| unresolved_name(w, host, &group));
        all.push(MonitoredMaster { group, master, is_down, sentinels, unresolved_name });
    }
    all
}

fn is_down(w: &World, master: &str, sentinels: &[SentinelKnowledge]) -> bool {
    let Some(host) = w.host(master).filter(|&host| w.hosts[host].is_active()) else {
        return true;
    };
    // A sentinel that mistakenly monitors a replica reports it as down even while it is running.
    let is_replica = w.server(host).is_some_and(|server| server.repl.is_replica());
    !is_replica && sentinels.iter().any(|s| s.sees_down && s.master == master)
}

/// Returns the host name by which a sentinel knows a master, if it does not resolve.
fn unresolved_name(w: &World, host: HostId, group: &str) -> Option<UnresolvedName> {
    let sentinel = w.sentinel(host)?;
    let name = sentinel.master(sentinel.group(group)?).host.host_name()?;
    let lookup = w.names.failed_lookup_time(name)?;
    let is_recognised = w.hosts[host].rules.sentinel.names_again;
    Some(UnresolvedName { name: name.to_string(), lookup, is_recognised })
}

fn sentinel_view(
    w: &World,
    sentinel_host: HostId,
    conf: &SentinelConf,
    monitor: &MonitorConf,
    when: Horizon,
) -> SentinelKnowledge {
    let name = w.names.host_name(sentinel_host).to_string();
    let view = MonitorView { w, host: sentinel_host, monitor };
    let peers = monitor.sentinels.iter();
    let replicas = monitor.replicas.iter();
    SentinelKnowledge {
        myid: conf.myid.clone().unwrap_or_else(|| name.clone()),
        name,
        master: name_at(w, &monitor.host, monitor.port),
        config_epoch: monitor.config_epoch,
        quorum: usize::try_from(monitor.quorum).unwrap_or(usize::MAX),
        has_wrong_address: has_wrong_address(w, sentinel_host, conf),
        peers: peers
            .map(|(host, port, id)| KnownPeer { id: id.clone(), at: format!("{host}:{port}") })
            .collect(),
        replicas: replicas
            .map(|(host, port)| Heir {
                name: name_at(w, host, *port),
                drawback: view.drawback(addr(host, *port), when),
            })
            .collect(),
        sees_down: view.master_has(InstanceFlags::S_DOWN),
        is_forcing: view.master_has(InstanceFlags::FORCE_FAILOVER),
        tilt: when == Horizon::Now && view.is_in_tilt(),
        was_reset: view.was_reset(),
    }
}

/// Returns whether a sentinel has an `announce-ip` that does not lead to it.
fn has_wrong_address(w: &World, sentinel: HostId, conf: &SentinelConf) -> bool {
    let Some(ip) = conf.announce_ip.as_deref().and_then(Address::parse_ip) else { return false };
    let own_port = w.plan.nodes[sentinel.index()].conf.port;
    let port = u16::try_from(conf.announce_port).ok().filter(|port| *port > 0).unwrap_or(own_port);
    w.host_at(Addr { ip, port }) != Some(sentinel)
}

/// A sentinel, running or not, and one of the masters in its configuration.
struct MonitorView<'a> {
    w: &'a World,
    host: HostId,
    monitor: &'a MonitorConf,
}

impl MonitorView<'_> {
    fn master_addr(&self) -> Addr {
        addr(&self.monitor.host, self.monitor.port)
    }

    /// Returns why the sentinel would not promote the replica at this address.
    fn drawback(&self, replica: Addr, when: Horizon) -> Option<Drawback> {
        let w = self.w;
        let node = w.host_at(replica);
        // While a replica is cut off from its master, its data only gets older.
        let is_cut_off =
            node.zip(w.host_at(self.master_addr())).is_some_and(|(a, b)| w.is_cut_between(a, b));
        if (when == Horizon::Now || is_cut_off)
            && let Some(unfit) = self.why_ineligible(replica)
        {
            return Some(match unfit {
                Unfit::Down | Unfit::Disconnected | Unfit::Silent => Drawback::Silent,
                Unfit::PriorityZero => Drawback::Declining,
                Unfit::OldInfo => Drawback::OldInfo,
                Unfit::LinkDownTooLong => Drawback::TooOld,
            });
        }
        let Some(node) = node else { return Some(Drawback::Missing) };
        let conf = w.server(node).map_or(&w.plan.nodes[node.index()].conf, |server| &server.conf);
        (conf.replica_priority == 0).then_some(Drawback::Declining)
    }

    fn why_ineligible(&self, replica: Addr) -> Option<Unfit> {
        let sentinel = self.w.sentinel(self.host)?;
        let group = sentinel.group(&self.monitor.name)?;
        let mut replicas = sentinel.groups[group].replicas.iter().copied();
        let instance = replicas.find(|&instance| sentinel.announced_addr(instance) == replica)?;
        let now = self.w.hosts[self.host].clock.read(self.w.now()).ms() as i64;
        sentinel.why_ineligible(group, instance, now)
    }

    fn master_has(&self, flag: InstanceFlags) -> bool {
        let Some(sentinel) = self.w.sentinel(self.host) else { return false };
        let Some(group) = sentinel.group(&self.monitor.name) else { return false };
        // Late in a failover, the configuration already names the promoted replica, while the flags
        // are still those of the old master.
        sentinel.master(group).has_any(flag)
            && sentinel.announced_addr(sentinel.groups[group].master) == self.master_addr()
    }

    fn is_in_tilt(&self) -> bool {
        let sentinel = self.w.sentinel(self.host);
        sentinel.is_some_and(|s| s.group(&self.monitor.name).is_some() && s.is_in_tilt())
    }

    fn was_reset(&self) -> bool {
        let is_reset = |event: &SentinelEvent| {
            event.event == Kind::Reset && event.group() == Some(&*self.monitor.name)
        };
        let mut own = self.w.trace.events.iter().filter(|e| e.host == self.host);
        own.any(|e| sentinel_event(e).is_some_and(is_reset))
    }
}

fn addr(host: &str, port: u16) -> Addr {
    Addr { ip: Address::parse(host), port }
}

/// Returns the name of the node at an address, falling back to the address itself.
fn name_at(w: &World, host: &str, port: u16) -> String {
    let node = w.host_at(addr(host, port));
    node.map_or_else(|| format!("{host}:{port}"), |h| w.names.host_name(h).to_string())
}
