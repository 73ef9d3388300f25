//! What each fact of the trace changes in the lanes.

use super::{Discovery, Doubt, Hello, HelloNews, Lanes, Mark, MarkKind, pairs_starting_with};
use crate::base::{Id, SimTime};
use crate::redis::{Addr, registry::Registry};
use crate::trace::sentinel::{Kind, SentinelEvent, SentinelNote};
use crate::trace::{Event, Fact, FactId, HostId, NodeId};
use crate::world::NO_HOST;
use crate::world::probe::view::{Process, Role};

impl Lanes {
    pub(super) fn read_fact(&mut self, id: FactId, e: &Event, names: &Registry) {
        self.note_master(e);
        self.read_host_fact(id, e);
        self.read_replication_fact(id, e);
        self.read_cluster_fact(id, e, names);
        if let Fact::Sentinel(event) = &e.fact {
            self.read_sentinel_event(e.host, e.at, id, event);
        }
    }

    fn note_master(&mut self, e: &Event) {
        let Some(lane) = self.lanes.get_mut(e.host.index()) else { return };
        match &e.fact {
            Fact::ConnectingToMaster { ip, port, .. } => {
                let master = Addr { ip: *ip, port: *port };
                // A replica says this every second while its master is down.
                if lane.master.replace(master) != Some(master) {
                    lane.masters.push((e.at, Some(master)));
                }
            }
            Fact::Started { .. } => lane.master = None,
            Fact::Promoted { .. } | Fact::MasterModeEnabled { .. } => {
                lane.master = None;
                lane.masters.push((e.at, None));
            }
            _ => {}
        }
    }

    fn read_host_fact(&mut self, id: FactId, e: &Event) {
        let Event { host, at, .. } = *e;
        match &e.fact {
            Fact::Killed | Fact::Exited { .. } => self.record_down(host, at, id, Process::Stopped),
            Fact::Crashed => self.record_down(host, at, id, Process::Off),
            Fact::Started { .. } => {
                // Redis saves nodes.conf when it marks a node as FAIL, but not when it marks a node
                // as PFAIL. So normally, only FAIL survives a restart.
                self.opinions.retain(|(_, holder), doubt| *holder != host || *doubt == Doubt::Fail);
                self.set_process(host, at, Process::Starting);
                self.update_state(host, at, |state| state.syncing = false);
            }
            Fact::Ready { .. } | Fact::SentinelNote(SentinelNote::Running { .. }) => {
                self.set_process(host, at, Process::Up);
            }
            Fact::Paused => {
                self.set_process(host, at, Process::Paused);
                self.add_mark(host, at, MarkKind::Paused, id);
            }
            Fact::Resumed => {
                self.set_process(host, at, Process::Up);
            }
            Fact::Busy { time, .. } => {
                self.update_state(host, at, |state| state.process = Process::Busy);
                self.update_state(host, at + *time, |state| state.process = Process::Up);
            }
            _ => {}
        }
    }

    fn read_replication_fact(&mut self, id: FactId, e: &Event) {
        let Event { host, at, .. } = *e;
        match &e.fact {
            Fact::FullResync { .. } => self.update_state(host, at, |state| state.syncing = true),
            Fact::SyncDone
            | Fact::MasterLinkLost
            | Fact::SyncTimedOut { .. }
            | Fact::SyncBroken { .. } => {
                self.update_state(host, at, |state| state.syncing = false);
            }
            Fact::MasterModeEnabled { .. } => {
                self.update_state(host, at, |state| state.role = Role::Master)
            }
            Fact::Reconfigured { .. }
            | Fact::MigratingTo { .. }
            | Fact::ReplicaofEnabled { .. } => {
                if self.has_lane(host) && self.current_state(host).role == Role::Master {
                    self.add_mark(host, at, MarkKind::Demoted, id);
                }
                self.update_state(host, at, |state| state.role = Role::Replica);
            }
            _ => {}
        }
    }

    fn read_cluster_fact(&mut self, id: FactId, e: &Event, names: &Registry) {
        let Event { host, at, .. } = *e;
        let host_of = |node: NodeId| names.owner(node).unwrap_or(NO_HOST);
        match &e.fact {
            Fact::NodeDiscovered { node, from } => {
                self.discoveries.push(Discovery {
                    at,
                    hearer: host,
                    teller: *from,
                    newcomer: *node,
                });
            }
            Fact::Pfail { node } => {
                self.set_opinion(host_of(*node), host, at, Some(Doubt::Pfail));
            }
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. } => {
                self.set_opinion(host_of(*node), host, at, None)
            }
            Fact::FailQuorum { node, .. } | Fact::FailMessage { node, .. } => {
                self.set_opinion(host_of(*node), host, at, Some(Doubt::Fail));
            }
            Fact::ElectionWon { .. } => self.add_mark(host, at, MarkKind::Won, id),
            Fact::Promoted { .. } => self.update_state(host, at, |state| state.role = Role::Master),
            _ => {}
        }
    }

    fn add_mark(&mut self, host: HostId, at: SimTime, kind: MarkKind, fact: FactId) {
        if let Some(lane) = self.lanes.get_mut(host.index()) {
            lane.marks.push(Mark { at, kind, fact });
        }
    }

    fn set_opinion(&mut self, about: HostId, holder: HostId, at: SimTime, opinion: Option<Doubt>) {
        if let Some(lane) = self.lanes.get_mut(about.index()) {
            lane.opinions.push((at, holder, opinion.map(|doubt| doubt == Doubt::Fail)));
        }
        match opinion {
            Some(doubt) => self.opinions.insert((about, holder), doubt),
            None => self.opinions.remove(&(about, holder)),
        };
        self.recount_opinions(about, at);
    }

    fn recount_opinions(&mut self, about: HostId, at: SimTime) {
        let runs = |h: HostId| self.has_lane(h) && self.current_state(h).process.runs();
        let opinions = self.opinions.range(pairs_starting_with(about));
        let failing =
            opinions.filter(|&(&(_, holder), &doubt)| doubt == Doubt::Fail && runs(holder));
        let failed_by = failing.count() as u16;
        self.update_state(about, at, |state| state.failed_by = failed_by);
    }

    fn set_process(&mut self, host: HostId, at: SimTime, process: Process) {
        self.update_state(host, at, |state| state.process = process);
        // A node's opinions only count while it is running.
        let held = self.opinions.keys().filter(|(_, holder)| *holder == host);
        let suspects: Vec<HostId> = held.map(|(about, _)| *about).collect();
        for suspect in suspects {
            self.recount_opinions(suspect, at);
        }
    }

    fn record_down(&mut self, host: HostId, at: SimTime, fact: FactId, process: Process) {
        self.set_process(host, at, process);
        self.add_mark(host, at, MarkKind::Down, fact);
    }

    /// Processes a sentinel event, treating S_DOWN as PFAIL and O_DOWN as FAIL.
    fn read_sentinel_event(&mut self, host: HostId, at: SimTime, id: FactId, e: &SentinelEvent) {
        let about = e.about.as_ref().and_then(|subject| self.host_at(subject.at));
        match (e.event, about) {
            (Kind::Sdown | Kind::OdownCleared, Some(about)) => {
                self.set_opinion(about, host, at, Some(Doubt::Pfail));
            }
            (Kind::Odown, Some(about)) => self.set_opinion(about, host, at, Some(Doubt::Fail)),
            (Kind::SdownCleared, Some(about)) => self.set_opinion(about, host, at, None),
            (Kind::Elected, _) => self.add_mark(host, at, MarkKind::Won, id),
            (Kind::Promoted, Some(winner)) => {
                self.add_mark(winner, at, MarkKind::Won, id);
                self.update_state(winner, at, |s| s.role = Role::Master);
            }
            (Kind::Sentinel, _) => self.add_hello(host, at, e, HelloNews::NewSentinel),
            (Kind::ConfigUpdate, _) => self.add_hello(host, at, e, HelloNews::NewMaster),
            _ => {}
        }
    }

    fn add_hello(&mut self, to: HostId, at: SimTime, e: &SentinelEvent, news: HelloNews) {
        if let Some(sender) = &e.about {
            self.hellos.push(Hello { at, from: sender.at, to, news });
        }
    }
}
