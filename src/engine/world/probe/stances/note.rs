//! Reads the stance of a node from its host, and records it if it has changed.

use std::sync::Arc;

use smallvec::SmallVec;

use super::{Answer, Change, MIN_OUTAGE, Master, OpenSlots, Role, Stance, Work};
use crate::base::{Id as _, NodeTime};
use crate::redis::{bus::Bus, sentinel::Sentinel, server::Server};
use crate::trace::HostId;
use crate::world::World;
use crate::world::host::{Host, Program};

impl World {
    /// Begins the record.
    pub(in crate::world) fn note_first_stances(&mut self) {
        self.stances.latest = vec![Stance::default(); self.plan.nodes.len()];
        for host in self.node_hosts() {
            self.ask_real_master(host);
        }
        self.note_all_stances();
        self.note_cuts();
    }

    pub(in crate::world) fn note_all_stances(&mut self) {
        for host in self.node_hosts() {
            self.note_stance(host);
        }
    }

    pub(in crate::world) fn note_stance(&mut self, host: HostId) {
        let Some(latest) = self.stances.latest.get(host.index()) else { return };
        let h = &self.hosts[host];
        // While a cluster node stays a replica, nothing about it decides who can write.
        if matches!(latest.role, Role::Replica { .. }) && is_cluster_replica(h) {
            return;
        }
        self.update_stance(host);
    }

    fn update_stance(&mut self, host: HostId) {
        let latest = &self.stances.latest[host.index()];
        let h = &self.hosts[host];
        let is_long_busy = h.busy_until >= self.now + MIN_OUTAGE;
        let busy_until = if is_long_busy { h.busy_until } else { latest.busy_until };
        let work = match latest.role {
            Role::Down => Work::Other,
            _ if busy_until == latest.busy_until => latest.work,
            _ => self.work_of(h),
        };
        let stance = Stance {
            role: self.role_of(h),
            is_frozen: h.paused,
            is_blocked: h.waits_for.is_some(),
            busy_until: busy_until.min(h.busy_until),
            work,
            is_loading: h.server().is_some_and(|server| server.loading),
        };
        if stance != *latest {
            self.follow_claim(host, &stance.role);
            self.stances.record(self.now, host, stance);
        }
    }

    pub(in crate::world) fn note_cuts(&mut self) {
        if self.formed_at.is_some() {
            let cuts = Arc::new(self.net.cuts.keys().copied().collect());
            self.stances.changes.push((self.now, Change::Cuts(cuts)));
            self.stances.revision += 1;
        }
    }

    /// Returns what takes most of the time for which a process has just become busy.
    fn work_of(&self, host: &Host) -> Work {
        if host.exiting.is_some() {
            return Work::FinalSave;
        }
        let Some(persist) = host.server().map(|server| &server.persist) else { return Work::Other };
        let second = host.clock.read(self.now).unix();
        let fork = match &persist.child {
            _ if host.real.is_some() => self.plan.host.machine.fork(self.declared.bytes),
            Some(child) if child.since == second => persist.last_fork,
            _ => return Work::Other,
        };
        let time = host.busy_until.since(self.now);
        if fork <= time && time < fork * 2 { Work::Fork } else { Work::Other }
    }

    fn role_of(&self, host: &Host) -> Role {
        match &host.program {
            Some(Program::Server(server)) if host.is_up() => self.role_of_server(host, server),
            Some(Program::Sentinel(sentinel)) if host.is_up() => self.role_of_sentinel(sentinel),
            _ => Role::Down,
        }
    }

    fn role_of_server(&self, host: &Host, server: &Server) -> Role {
        let bus = server.bus.as_ref();
        if !server.is_master() {
            let master = match bus {
                Some(bus) => bus.me().slaveof.and_then(|master| self.names.owner(bus.id(master))),
                None => server.repl.masterhost.and_then(|at| self.host_at(at)),
            };
            return Role::Replica { master };
        }
        Role::Master(Master {
            ip: host.ip,
            answer: host.real_answer().unwrap_or_else(|| self.answer_of(host, server)),
            slots: bus.map(|bus| bus.me().slots),
            open_slots: bus.and_then(|bus| self.open_slots(bus)),
        })
    }

    fn role_of_sentinel(&self, sentinel: &Sentinel) -> Role {
        let mut masters = SmallVec::new();
        for &group in &sentinel.group_order {
            if let Some(master) = self.host_at(sentinel.current_address(group)) {
                masters.push(master);
            }
        }
        Role::Sentinel { masters }
    }

    fn answer_of(&self, host: &Host, server: &Server) -> Answer {
        if let Some(refusal) = server.refusal_of_set(&host.rules.texts) {
            return Answer::Refuses(refusal);
        }
        match server.paused_until_ms() {
            Some(ms) if server.is_paused(host.clock.read(self.now).ms()) => {
                Answer::PausesUntil(host.clock.earliest_time_at(NodeTime(ms.saturating_mul(1000))))
            }
            _ => Answer::Accepts,
        }
    }

    fn open_slots(&self, bus: &Bus) -> Option<Arc<OpenSlots>> {
        if bus.migrating_to.is_empty() && bus.importing_from.is_empty() {
            return None;
        }
        let targets = bus.migrating_to.iter().map(|(&slot, &to)| (slot, self.names.owner(to)));
        let importing = bus.importing_from.keys().copied().collect();
        Some(Arc::new(OpenSlots { migrating: targets.collect(), importing }))
    }
}

fn is_cluster_replica(host: &Host) -> bool {
    let Some(Program::Server(server)) = &host.program else { return false };
    host.is_up() && server.bus.is_some() && !server.is_master()
}
