//! Detects a group without a master, because sentinels have told each server to follow another.

use super::group::LoggedGroup;
use crate::ingest::verdict::{Harm, LogProblem, Quote};
use crate::ingest::{incident::Incident, outage::Sign, servers::LoggedServers};
use analysis::Gate;
use engine::base::{listed, tr};

pub(super) struct ReplicationCircle<'a> {
    group: &'a str,
    links: Vec<OrderedLink<'a>>,
    last_order: &'a Quote,
    gate: Gate,
}

/// A sentinel's last order to a server.
struct OrderedLink<'a> {
    replica: &'a str,
    master: &'a str,
    by: &'a str,
}

impl<'a> ReplicationCircle<'a> {
    pub fn find(
        name: &'a str,
        group: &'a LoggedGroup,
        servers: LoggedServers<'a>,
    ) -> Option<ReplicationCircle<'a>> {
        let last_order = &group.orders.values().max_by_key(|order| order.line.clock)?.line;
        // An order may not have arrived, and the logs of the servers say so.
        if servers.running().any(|server| !server.run.is_replica) {
            return None;
        }
        let mut links = Vec::new();
        for (replica, order) in &group.orders {
            let master = order.follow.as_ref().filter(|at| group.orders.contains_key(*at))?;
            let (replica, master) = (servers.name_at(replica), servers.name_at(master));
            links.push(OrderedLink { replica, master, by: servers.name(order.line.host) });
        }
        let gate = if group.views.is_down() { Gate::Clients } else { Gate::Suspicion };
        Some(ReplicationCircle { group: name, links, last_order, gate })
    }

    /// Returns the outage, which lasts until the logs `end`.
    pub fn incident(&self, end: u64) -> Incident {
        let name = self.group;
        Incident {
            title: Some(tr!("{name} has no master", "{name} 没有主节点")),
            remarks: self.links.iter().map(OrderedLink::describe).collect(),
            lasted_until: Some(end),
            ..Incident::new(Some(name.into()), Some((self.last_order.clock, Sign::Command)))
        }
    }

    pub fn problem(&self) -> LogProblem {
        let text = if let [OrderedLink { master, by, .. }] = self.links[..] {
            tr!("{by} has told {master} to replicate itself.", "{by} 让 {master} 去复制它自己。")
        } else {
            let who = listed(&Vec::from_iter(self.links.iter().map(|link| link.replica)));
            tr!("{who} were told to follow each other.", "{who} 被要求互相跟随。")
        };
        LogProblem::new(Harm::Outage, text, self.last_order).at(self.gate)
    }
}

impl OrderedLink<'_> {
    fn describe(&self) -> String {
        let OrderedLink { replica, master, by } = self;
        tr!(
            "{replica} follows {master}, which {by} considers the master",
            "{replica} 在复制 {master}，因为 {by} 认为后者是主节点"
        )
    }
}
