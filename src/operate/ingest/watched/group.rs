//! A master that sentinels monitor, and their attempts to replace it that are under way.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::ingest::servers::LoggedServers;
use crate::ingest::{Sighting, group_views::GroupViews, verdict::Quote, views::address};
use engine::base::SimTime;
use engine::trace::sentinel::{Kind, Subject};
use engine::trace::{HostId, phase::Milestones};

/// A server in its role as the master of a group.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct MonitoredMaster {
    pub group: Arc<str>,
    pub address: String,
}

impl MonitoredMaster {
    pub fn new(group: &str, address: String) -> MonitoredMaster {
        MonitoredMaster { group: group.into(), address }
    }

    /// Returns the master that an event is about, by its host name if the event has one.
    pub fn in_event(about: &Subject) -> MonitoredMaster {
        MonitoredMaster::new(&about.group, format!("{}:{}", about.host(), about.at.port))
    }

    /// Returns whether a name that the user gave is the group's, or the address.
    pub fn is_called(&self, name: &str) -> bool {
        *self.group == *name || self.address == name
    }

    pub fn addressed(&self) -> String {
        format!("{} ({})", self.group, self.address)
    }

    pub fn label(&self, servers: LoggedServers<'_>) -> String {
        format!("{} ({})", self.group, servers.name_at(&self.address))
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct LoggedCandidacy {
    /// The id of the candidate.
    pub id: Arc<str>,
    pub epoch: u64,
}

/// A failover attempt.
#[derive(Clone)]
pub(super) struct FailoverAttempt {
    pub by: HostId,
    pub master: MonitoredMaster,
    pub began: u64,
    /// The milestones that the sentinels logged. Of the beginning, they only know a command.
    pub milestones: Milestones,
    /// The sentinel that first considered the master down.
    pub first_to_suspect: Option<HostId>,
    /// The number of sentinels that agreed that the master is down.
    pub agreeing: Option<u32>,
    /// The first vote that the sentinel cast in this attempt, normally for itself.
    pub vote: Option<LoggedCandidacy>,
    /// The index of its outage, once a replica has been promoted.
    pub outage: Option<usize>,
}

impl FailoverAttempt {
    /// Creates an attempt of which only the first suspicion is known, if there is one.
    pub fn new(
        by: HostId,
        master: MonitoredMaster,
        down: Option<Sighting>,
        began: u64,
    ) -> FailoverAttempt {
        let suspected = down.map(|down| SimTime(down.at));
        let milestones = Milestones { by_sentinels: true, suspected, ..Milestones::default() };
        let first_to_suspect = down.map(|down| down.by);
        FailoverAttempt {
            by,
            master,
            began,
            milestones,
            first_to_suspect,
            agreeing: None,
            vote: None,
            outage: None,
        }
    }

    pub fn is_elected(&self) -> bool {
        self.milestones.elected.is_some()
    }
}

/// A REPLICAOF command from a sentinel that tells a data node to become a master or a replica.
pub(super) struct RoleCommand {
    pub line: Quote,
    /// The master that the node should follow. `None` if the node should be a master itself.
    pub follow: Option<String>,
}

/// A monitored master.
#[derive(Default)]
pub(super) struct LoggedGroup {
    pub views: GroupViews,
    pub commanded_at: Option<u64>,
    /// At most one for each sentinel.
    pub attempts: Vec<FailoverAttempt>,
    /// When the last failover ended, or the beginning of time.
    pub master_since: u64,
    /// The address of the master that it promoted.
    pub successor: Option<String>,
    /// The last REPLICAOF that a sentinel sent to each data node, keyed by the node's address.
    pub orders: BTreeMap<String, RoleCommand>,
}

impl LoggedGroup {
    /// Records the REPLICAOF that an event shows, if any.
    pub fn record_order(&mut self, line: &Quote, kind: Kind, about: &Subject) {
        let follow = match kind {
            Kind::ConvertToSlave | Kind::FixSlaveConfig => Some(address(&about.master)),
            Kind::WaitPromotion | Kind::Promoted => None,
            _ => return,
        };
        self.orders.insert(address(&about.at), RoleCommand { line: line.clone(), follow });
    }

    pub fn begin_attempt(&mut self, line: Quote, about: &Subject, first_down: Option<Sighting>) {
        let view = self.views.by_host.entry(line.host).or_default();
        let mut attempt = FailoverAttempt::new(
            line.host,
            MonitoredMaster::in_event(about),
            first_down,
            line.clock,
        );
        attempt.agreeing = view.agreeing;
        let milestones = &mut attempt.milestones;
        milestones.began = self.commanded_at.take().map(SimTime);
        milestones.is_manual = milestones.began.is_some();
        milestones.failed = view.agreed_at().map(SimTime);
        milestones.asked = Some(SimTime(line.clock));
        if !milestones.is_manual {
            view.record_quorum(line);
        }
        self.remove_attempt(attempt.by);
        self.attempts.push(attempt);
    }

    pub fn has_attempt(&self, by: HostId) -> bool {
        self.attempts.iter().any(|attempt| attempt.by == by)
    }

    pub fn attempt_mut(&mut self, by: HostId) -> Option<&mut FailoverAttempt> {
        self.attempts.iter_mut().find(|attempt| attempt.by == by)
    }

    pub fn remove_attempt(&mut self, by: HostId) -> Option<FailoverAttempt> {
        let index = self.attempts.iter().position(|attempt| attempt.by == by)?;
        Some(self.attempts.remove(index))
    }

    /// Returns what a sentinel knows `now` of a lost master, as an attempt that has taken no step.
    pub fn unstarted_attempt(&self, name: &str, host: HostId, now: u64) -> FailoverAttempt {
        let view = &self.views.by_host[&host];
        let master = MonitoredMaster::new(name, view.announced_master().into());
        let first = self.views.first_down(view.announced_master());
        let mut attempt = FailoverAttempt::new(host, master, first, now);
        if first.is_none() {
            attempt.milestones.failed = view.failure.down.as_ref().map(|line| SimTime(line.clock));
        }
        attempt
    }
}
