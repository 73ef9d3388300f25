//! Finds changes of master that only the servers have logged: FAILOVER, REPLICAOF NO ONE, and a
//! master that steps down.

use std::collections::BTreeMap;

use super::elapsed;
use super::incident::Incident;
use super::outage::Sign;
use super::servers::LoggedServers;
use crate::base::{Dur, tr};
use crate::trace::{Fact, HostId, Trace};

/// A FAILOVER command that a master is carrying out.
struct PendingHandover {
    asked: u64,
    /// The replica that it has told to take over.
    target: Option<String>,
    is_forced: bool,
}

/// Returns the changes that are not part of a `known` incident, such as a failover by sentinels.
pub(super) fn find(trace: &Trace, servers: LoggedServers<'_>, known: &[Incident]) -> Vec<Incident> {
    let mut found = failover_commands(trace, servers);
    found.retain(|incident| !is_part_of(known, incident.last_time()));
    let mut promotions = Vec::new();
    for event in &trace.events {
        let is_standalone = servers.get(event.host).is_some_and(|server| !server.is_cluster_node);
        if matches!(event.fact, Fact::MasterModeEnabled { .. })
            && is_standalone
            && !is_part_of(known, event.clock)
            && !is_part_of(&found, event.clock)
        {
            let name = servers.name(event.host);
            let mut incident = by_command(None, event.clock, event.clock);
            incident.title =
                Some(tr!("A command made {name} a master", "{name} 按命令成为了主节点"));
            promotions.push(incident);
        }
    }
    found.extend(promotions);
    if known.is_empty() {
        found.extend(demotions(servers));
    }
    found
}

/// Returns the masters of a cluster that have stepped down, for logs that show no election.
fn demotions(servers: LoggedServers<'_>) -> Vec<Incident> {
    let mut incidents = Vec::new();
    for server in servers.all() {
        let name = servers.name(server.host);
        for demotion in &server.demotions {
            let mut incident = by_command(Some(name), demotion.at, demotion.at);
            incident.title = Some(tr!(
                "{name} found that another node has its slots, and became a replica",
                "{name} 发现自己的槽已归别的节点所有，于是成为了从节点"
            ));
            incident.remarks.push(tr!(
                "the log of that node says why. If it won an election, look for a stall, a restart \
                 or a network fault of {name}",
                "原因见那个节点的日志。如果它是选举上位的，请排查 {name} 是否卡顿、重启或断网过"
            ));
            incidents.push(incident);
        }
    }
    incidents
}

fn is_part_of(incidents: &[Incident], at: u64) -> bool {
    const MARGIN: Dur = Dur::secs(30);
    incidents
        .iter()
        .map(Incident::span)
        .any(|(first, last)| elapsed(at, first) <= MARGIN && elapsed(last, at) <= MARGIN)
}

fn by_command(master: Option<&str>, asked: u64, ended: u64) -> Incident {
    let mut incident = Incident::new(master.map(String::from), Some((asked, Sign::Command)));
    incident.recap.milestones.is_manual = true;
    incident.lasted_until = Some(ended);
    incident.ended = Some(ended);
    incident
}

fn failover_commands(trace: &Trace, servers: LoggedServers<'_>) -> Vec<Incident> {
    let mut pending: BTreeMap<HostId, PendingHandover> = BTreeMap::new();
    let mut incidents = Vec::new();
    for event in &trace.events {
        let now = event.clock;
        let name = servers.name(event.host);
        let begun = PendingHandover { asked: now, target: None, is_forced: false };
        match &event.fact {
            Fact::FailoverRequested { .. } => {
                pending.insert(event.host, begun);
            }
            Fact::FailoverSynced { to } | Fact::FailoverForced { to } => {
                let handover = pending.entry(event.host).or_insert(begun);
                handover.target = Some(to.to_string());
                handover.is_forced = matches!(event.fact, Fact::FailoverForced { .. });
            }
            Fact::FailoverAborted { .. } => {
                let asked = pending.remove(&event.host).map_or(now, |handover| handover.asked);
                let mut incident = by_command(Some(name), asked, now);
                incident.title = Some(tr!(
                    "A FAILOVER command on {name} was aborted",
                    "{name} 上的 FAILOVER 命令被中止了"
                ));
                incidents.push(incident);
            }
            // The target accepts the old master as its replica only once it has taken over.
            Fact::PartialResync { .. } | Fact::FullResync { .. } => {
                let handover = pending.remove(&event.host);
                incidents.extend(handover.and_then(|handover| handover.completed(name, now)));
            }
            Fact::Started { .. } => {
                pending.remove(&event.host);
            }
            _ => {}
        }
    }
    incidents
}

impl PendingHandover {
    fn completed(self, master: &str, now: u64) -> Option<Incident> {
        let target = self.target?;
        let mut incident = by_command(Some(master), self.asked, now);
        if self.is_forced {
            incident.remarks.push(tr!(
                "FORCE handed over although {target} had not caught up",
                "{target} 还没有追平数据，FORCE 就完成了交接"
            ));
        }
        incident.recap.successor = Some(target);
        Some(incident)
    }
}
