//! Finds changes of master that only the servers have logged: FAILOVER, REPLICAOF NO ONE, and a
//! master that steps down.

use std::collections::BTreeMap;

use super::incident::Incident;
use super::outage::Sign;
use super::servers::LoggedServers;
use engine::base::{Dur, tr};
use engine::trace::{Fact, HostId, Trace};

/// A change this close to another incident is part of it.
const MARGIN: Dur = Dur::secs(30);

/// A change of role, or an attempt at one.
struct Handover {
    /// The server that has logged it.
    host: HostId,
    began: u64,
    ended: u64,
    kind: HandoverKind,
}

enum HandoverKind {
    Failover(FailoverTarget),
    AbortedFailover,
    Promotion,
    Demotion,
}

/// A FAILOVER command that a master is carrying out.
struct PendingFailover {
    asked: u64,
    target: Option<FailoverTarget>,
}

/// The replica that a master has told to take over.
struct FailoverTarget {
    address: String,
    is_forced: bool,
}

/// Returns the changes that are not part of a `known` incident, such as a failover by sentinels.
pub(super) fn find(trace: &Trace, servers: LoggedServers<'_>, known: &[Incident]) -> Vec<Incident> {
    let to_incident = |handover: Handover| handover.incident(servers);
    let mut found: Vec<Incident> = failover_commands(trace).into_iter().map(to_incident).collect();
    found.retain(|incident| !is_part_of(known, incident.last_time()));

    let mut others = promotions(trace, servers);
    others.retain(|it| !is_part_of(known, it.ended) && !is_part_of(&found, it.ended));
    if known.is_empty() {
        others.extend(demotions(servers));
    }
    found.extend(others.into_iter().map(to_incident));
    found
}

fn is_part_of(incidents: &[Incident], at: u64) -> bool {
    incidents.iter().any(|incident| incident.time_span().is_near(at, MARGIN))
}

/// Returns the servers outside a cluster that a command has made masters.
fn promotions(trace: &Trace, servers: LoggedServers<'_>) -> Vec<Handover> {
    let mut promotions = Vec::new();
    for event in &trace.events {
        if matches!(event.fact, Fact::MasterModeEnabled { .. })
            && servers.get(event.host).is_some_and(|server| !server.cluster.is_enabled)
        {
            promotions.push(Handover::instant(event.host, event.clock, HandoverKind::Promotion));
        }
    }
    promotions
}

/// Returns the masters of a cluster that have stepped down, for logs that show no election.
fn demotions(servers: LoggedServers<'_>) -> Vec<Handover> {
    let mut demotions = Vec::new();
    for server in servers.all() {
        for demotion in &server.cluster.demotions {
            demotions.push(Handover::instant(server.host, demotion.at, HandoverKind::Demotion));
        }
    }
    demotions
}

fn failover_commands(trace: &Trace) -> Vec<Handover> {
    let mut pending: BTreeMap<HostId, PendingFailover> = BTreeMap::new();
    let mut handovers = Vec::new();
    for event in &trace.events {
        let host = event.host;
        let now = event.clock;
        let begun = PendingFailover { asked: now, target: None };
        match &event.fact {
            Fact::FailoverRequested { .. } => {
                pending.insert(host, begun);
            }
            Fact::FailoverSynced { to } | Fact::FailoverForced { to } => {
                let is_forced = matches!(event.fact, Fact::FailoverForced { .. });
                let failover = pending.entry(host).or_insert(begun);
                failover.target = Some(FailoverTarget { address: to.to_string(), is_forced });
            }
            Fact::FailoverAborted { .. } => {
                let began = pending.remove(&host).map_or(now, |failover| failover.asked);
                handovers.push(Handover {
                    host,
                    began,
                    ended: now,
                    kind: HandoverKind::AbortedFailover,
                });
            }
            // The target accepts the old master as its replica only once it has taken over.
            Fact::PartialResync { .. } | Fact::FullResync { .. } => {
                if let Some(PendingFailover { asked, target: Some(target) }) = pending.remove(&host)
                {
                    let kind = HandoverKind::Failover(target);
                    handovers.push(Handover { host, began: asked, ended: now, kind });
                }
            }
            Fact::Started { .. } => {
                pending.remove(&host);
            }
            _ => {}
        }
    }
    handovers
}

impl Handover {
    fn instant(host: HostId, at: u64, kind: HandoverKind) -> Handover {
        Handover { host, began: at, ended: at, kind }
    }

    fn incident(self, servers: LoggedServers<'_>) -> Incident {
        let name = servers.name(self.host);
        let old_master = match self.kind {
            HandoverKind::Promotion => None,
            _ => Some(name.to_string()),
        };
        let mut incident = Incident::new(old_master, Some((self.began, Sign::Command)));
        incident.recap.milestones.is_manual = true;
        incident.lasted_until = Some(self.ended);
        incident.ended = Some(self.ended);
        incident.title = self.kind.title(name);
        incident.remarks.extend(self.kind.remark(name));
        if let HandoverKind::Failover(target) = self.kind {
            incident.recap.successor = Some(servers.name_at(&target.address).into());
            incident.addressed_successor = Some(target.address);
        }
        incident
    }
}

impl HandoverKind {
    fn title(&self, name: &str) -> Option<String> {
        match self {
            HandoverKind::Failover(_) => None,
            HandoverKind::AbortedFailover => Some(tr!(
                "A FAILOVER command on {name} was aborted",
                "{name} 上的 FAILOVER 命令被中止了"
            )),
            HandoverKind::Promotion => {
                Some(tr!("A command made {name} a master", "{name} 按命令成为了主节点"))
            }
            HandoverKind::Demotion => Some(tr!(
                "{name} found that another node has its slots, and became a replica",
                "{name} 发现自己的槽已归别的节点所有，于是成为了从节点"
            )),
        }
    }

    fn remark(&self, name: &str) -> Option<String> {
        match self {
            HandoverKind::Failover(FailoverTarget { address: target, is_forced: true }) => {
                Some(tr!(
                    "FORCE handed over although {target} had not caught up",
                    "{target} 还没有追平数据，FORCE 就完成了交接"
                ))
            }
            HandoverKind::Demotion => Some(tr!(
                "that is normal after its last slot has been moved. Otherwise, look for a stall, a \
                 restart or a network fault of {name}",
                "如果它的最后一个槽已被迁走，这是正常现象。否则请排查 {name} 是否卡顿、重启或断网过"
            )),
            _ => None,
        }
    }
}
