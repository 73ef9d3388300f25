//! The record of what each node would have done with a write, from time zero on.
//!
//! The world notes a node's [`Stance`] after everything that can change it, and keeps only the
//! changes. So idle time costs nothing, and a world that is cloned or rewound has its own record.
//! `service` turns the record into outages.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;

use smallvec::SmallVec;

use crate::base::{Dur, Id as _, NodeTime, SimTime};
use crate::redis::bus::Bus;
use crate::redis::registry::ClaimId;
use crate::redis::sentinel::Sentinel;
use crate::redis::server::{Server, refusal::Refusal};
use crate::trace::HostId;
use crate::world::World;
use crate::world::host::{Host, Program};

/// An interruption that is shorter than this is latency, and no outage.
pub(crate) const MIN_OUTAGE: Dur = Dur::ms(50);

/// What a node would do with a client's request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stance {
    pub role: Role,
    pub is_frozen: bool,
    /// Whether the process is in a call that blocks, such as MIGRATE.
    pub is_blocked: bool,
    /// The end of the latest work that took at least [`MIN_OUTAGE`].
    pub busy_until: SimTime,
    /// What that work was.
    pub work: Work,
    pub is_loading: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Work {
    Fork,
    /// The dump before a shutdown.
    FinalSave,
    #[default]
    Other,
}

impl Stance {
    /// Returns whether the process runs, but would not reply.
    pub fn is_silent_at(&self, at: SimTime) -> bool {
        self.role != Role::Down && (self.is_frozen || self.is_blocked || at < self.busy_until)
    }

    pub fn is_down_or_exiting(&self) -> bool {
        self.role == Role::Down || self.work == Work::FinalSave
    }

    pub fn refusal(&self) -> Option<Refusal> {
        match self.role {
            Role::Master(Master { answer: Answer::Refuses(refusal), .. }) => Some(refusal),
            _ => None,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Role {
    /// The process does not run.
    #[default]
    Down,
    Master(Master),
    /// In a cluster, `master` is the one that it had when it became a replica.
    Replica {
        master: Option<HostId>,
    },
    /// `masters` are those that it sends clients to.
    Sentinel {
        masters: SmallVec<[HostId; 2]>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Master {
    pub ip: Ipv4Addr,
    pub answer: Answer,
    /// `None` outside a cluster.
    pub slots: Option<ClaimId>,
    pub open_slots: Option<Arc<OpenSlots>>,
}

/// What a master does with a write to a slot of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Accepts,
    Refuses(Refusal),
    /// It holds the write back until then at most, and accepts it afterwards.
    PausesUntil(SimTime),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OpenSlots {
    /// Each slot with the node that gets its new keys.
    pub migrating: Vec<(u16, Option<HostId>)>,
    pub importing: Vec<u16>,
}

/// The links that are cut, each from one host to another.
pub(crate) type Cuts = BTreeSet<(HostId, HostId)>;

#[derive(Clone, Debug)]
pub(crate) enum Change {
    Stance(HostId, Stance),
    Cuts(Arc<Cuts>),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Stances {
    /// In chronological order.
    pub changes: Vec<(SimTime, Change)>,
    /// Grows whenever `changes` is edited.
    pub revision: u64,
    /// The latest stance of each node. Empty before time zero.
    latest: Vec<Stance>,
}

impl Stances {
    /// Returns the stance of a node at a moment, and since when it had it.
    pub fn at(&self, node: HostId, at: SimTime) -> Option<(SimTime, &Stance)> {
        let end = self.changes.partition_point(|(time, _)| *time <= at);
        stances_of(node, &self.changes[..end]).next_back()
    }

    /// Returns the stances that a node took from a moment on.
    pub fn since(&self, node: HostId, from: SimTime) -> impl Iterator<Item = (SimTime, &Stance)> {
        let first = self.changes.partition_point(|(time, _)| *time < from);
        stances_of(node, &self.changes[first..])
    }

    fn record(&mut self, now: SimTime, host: HostId, stance: Stance) {
        self.revision += 1;
        let previous = std::mem::replace(&mut self.latest[host.index()], stance.clone());
        // A reshard makes a blocking call for every few keys.
        let is_end_of_call = Stance { is_blocked: true, ..stance.clone() } == previous;
        if !is_end_of_call || !self.forget_short_call(now, host, &stance) {
            self.changes.push((now, Change::Stance(host, stance)));
        }
    }

    /// Removes the start of a short blocking call, if the node had this stance before it.
    fn forget_short_call(&mut self, now: SimTime, host: HostId, stance: &Stance) -> bool {
        let mut own = self.changes.iter().enumerate().rev().filter_map(|(i, (at, change))| {
            let Change::Stance(of, stance) = change else { return None };
            (*of == host).then_some((i, *at, stance))
        });
        let (Some((call, began, _)), Some((_, _, before))) = (own.next(), own.next()) else {
            return false;
        };
        let is_short = before == stance && now.since(began) < MIN_OUTAGE;
        if is_short {
            self.changes.remove(call);
        }
        is_short
    }
}

fn stances_of(
    node: HostId,
    changes: &[(SimTime, Change)],
) -> impl DoubleEndedIterator<Item = (SimTime, &Stance)> {
    changes.iter().filter_map(move |(at, change)| match change {
        Change::Stance(of, stance) if *of == node => Some((*at, stance)),
        _ => None,
    })
}

impl World {
    /// Returns the sentinels or, in a cluster, the masters with slots. A node that was down at that
    /// moment counts with its last role.
    pub(crate) fn voters_at(&self, at: SimTime) -> BTreeSet<HostId> {
        let mut voters = BTreeSet::new();
        for (_, change) in self.stances.changes.iter().take_while(|(time, _)| *time <= at) {
            let Change::Stance(node, stance) = change else { continue };
            let votes = match &stance.role {
                Role::Down => continue,
                Role::Sentinel { .. } => true,
                Role::Master(master) => master.slots.is_some_and(|it| it != ClaimId::EMPTY),
                Role::Replica { .. } => false,
            };
            if votes {
                voters.insert(*node);
            } else {
                voters.remove(node);
            }
        }
        voters
    }

    /// Returns the other nodes of a node's shard: those that it had followed up to a moment, those
    /// that had followed it, and so on.
    pub(crate) fn shard_mates_at(&self, node: HostId, at: SimTime) -> BTreeSet<HostId> {
        let mut links = Vec::new();
        for (_, change) in self.stances.changes.iter().take_while(|(time, _)| *time <= at) {
            if let Change::Stance(replica, Stance { role: Role::Replica { master }, .. }) = change {
                links.extend(master.map(|master| [*replica, master]));
            }
        }
        let mut shard = BTreeSet::from([node]);
        while let Some(link) = links.iter().find(|[a, b]| shard.contains(a) != shard.contains(b)) {
            shard.extend(link);
        }
        shard.remove(&node);
        shard
    }

    /// Returns the time up to which the record is final. Later changes may yet be forgotten.
    pub(crate) fn stances_settled_until(&self) -> Option<SimTime> {
        self.now.0.checked_sub(MIN_OUTAGE.0).map(SimTime)
    }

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
