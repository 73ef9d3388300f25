//! Whether the masters outside a cluster are served, with sentinels or without.

use crate::base::Address;
use std::collections::{BTreeMap, BTreeSet};

use super::places::{ClientPlace, ClientPlaces};
use super::replay::Nodes;
use super::{Cause, MIN_OUTAGE, Reason, Service};
use crate::base::{IdVec, SimTime};
use crate::slot::{SLOTS, SlotSet};
use crate::trace::HostId;
use crate::world::World;
use crate::world::probe::stances::Role;

/// Servers that share their data. It is named after the node that was its first master.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct ReplicationShard(HostId);

#[derive(Clone, Copy, Debug)]
struct UsedMaster {
    node: HostId,
    /// The address that it had when the clients were sent to it.
    ip: Address,
    since: SimTime,
}

#[derive(Clone, Debug)]
pub(super) struct Replication {
    shard_of: IdVec<HostId, ReplicationShard>,
    /// For each shard that has had a master, the latest one.
    latest_master: BTreeMap<ReplicationShard, HostId>,
    /// The servers that a sentinel has ever named.
    monitored: BTreeSet<HostId>,
    /// The masters that a sentinel has named since they became masters or started.
    announced: BTreeSet<HostId>,
    /// The masters that no sentinel has named, although they ran beside one that was named.
    strays: BTreeSet<HostId>,
    /// The master that a place, by its index, was last sent to.
    in_use: BTreeMap<(usize, ReplicationShard), UsedMaster>,
}

impl Replication {
    pub fn new(w: &World) -> Replication {
        Replication {
            shard_of: w.node_hosts().map(ReplicationShard).collect(),
            latest_master: BTreeMap::new(),
            monitored: BTreeSet::new(),
            announced: BTreeSet::new(),
            strays: BTreeSet::new(),
            in_use: BTreeMap::new(),
        }
    }

    pub fn has_had_master(&self) -> bool {
        !self.latest_master.is_empty()
    }

    /// Returns whether a master is the latest of its shard, or most sentinels name it.
    pub fn is_latest(&self, nodes: &Nodes, master: HostId) -> bool {
        let sentinels =
            nodes.all().filter(|&node| matches!(nodes.role(node), Role::Sentinel { .. }));
        let (naming, others): (Vec<_>, Vec<_>) =
            sentinels.partition(|&sentinel| named_by(nodes, sentinel).contains(&master));
        naming.len() > others.len()
            || self.latest_master.get(&self.shard_of[master]) == Some(&master)
    }

    /// Notes that a node has gone from one role to another.
    pub fn note(&mut self, node: HostId, previous: &Role, role: &Role) {
        if !matches!(role, Role::Master(_)) {
            self.announced.remove(&node);
            self.strays.remove(&node);
        }
        if let Role::Sentinel { masters } = role {
            self.monitored.extend(masters.iter());
        }
        let shard = self.shard_of[node];
        match (previous, role) {
            (Role::Replica { .. }, Role::Master(_)) => {
                self.latest_master.insert(shard, node);
            }
            (_, Role::Master(_)) => {
                self.latest_master.entry(shard).or_insert(node);
            }
            (_, Role::Replica { master: Some(master) }) => self.join(node, self.shard_of[*master]),
            // Sentinels may also choose a node that has never stopped being a master.
            (Role::Sentinel { masters: before }, Role::Sentinel { masters }) => {
                for &master in masters.iter().filter(|master| !before.contains(master)) {
                    self.latest_master.entry(self.shard_of[master]).and_modify(|it| *it = master);
                }
            }
            _ => {}
        }
    }

    /// Moves a replica to the shard of its master. If it led its own shard, the rest comes along.
    fn join(&mut self, replica: HostId, new: ReplicationShard) {
        let old = self.shard_of[replica];
        if old == new {
            return;
        }
        self.shard_of[replica] = new;
        if self.latest_master.get(&old).is_none_or(|&master| master == replica) {
            self.latest_master.remove(&old);
            for shard in self.shard_of.iter_mut().filter(|shard| **shard == old) {
                *shard = new;
            }
        }
    }

    /// Lets each place whose master does not serve it move on to one that a sentinel names.
    /// It also leaves a master that was named only for a moment, because clients take time to ask.
    pub fn follow_sentinels(&mut self, nodes: &Nodes, places: &ClientPlaces, now: SimTime) {
        self.note_announcements(nodes);
        for (index, place) in places.all.iter().enumerate() {
            let named = named_at(nodes, places, place);
            let is_serving = |node| nodes.accepts_writes(node) && places.can_reach(place, node);
            let stays_with = |used: UsedMaster| {
                let is_found = named.contains(&used.node) || now.since(used.since) >= MIN_OUTAGE;
                is_found && is_serving(used.node)
            };
            for &node in &named {
                let shard = self.shard_of[node];
                if is_serving(node)
                    && !self.used_master(nodes, index, shard).is_some_and(stays_with)
                    && let Some(master) = nodes.master(node)
                {
                    let used = UsedMaster { node, ip: master.ip, since: now };
                    self.in_use.insert((index, shard), used);
                }
            }
        }
    }

    /// Updates which servers are announced or strays.
    fn note_announcements(&mut self, nodes: &Nodes) {
        for sentinel in nodes.all() {
            for &named in named_by(nodes, sentinel) {
                if nodes.master(named).is_some() {
                    self.announced.insert(named);
                    self.strays.remove(&named);
                }
                if let Some(&latest) = self.latest_master.get(&self.shard_of[named])
                    && nodes.accepts_writes(named)
                    && nodes.master(latest).is_some()
                    && !self.announced.contains(&latest)
                {
                    self.strays.insert(latest);
                }
            }
        }
    }

    /// Returns the master that a place uses, if it still is one, and at the same address.
    fn used_master(
        &self,
        nodes: &Nodes,
        place: usize,
        shard: ReplicationShard,
    ) -> Option<UsedMaster> {
        let &used = self.in_use.get(&(place, shard))?;
        (nodes.master(used.node)?.ip == used.ip).then_some(used)
    }

    pub fn service(&self, nodes: &Nodes, places: &ClientPlaces) -> Service {
        let mut service = Service::default();
        for &shard in self.latest_master.keys() {
            self.add_shard(&mut service, shard, nodes, places);
        }
        if !service.causes.is_empty() || !self.has_had_master() {
            service.unserved = SlotSet::from_range(0..=SLOTS - 1);
        }
        service
    }

    /// Adds the writers and rivals of a shard, and a cause for each place that it does not serve.
    fn add_shard(
        &self,
        service: &mut Service,
        shard: ReplicationShard,
        nodes: &Nodes,
        places: &ClientPlaces,
    ) {
        let members = Vec::from_iter(nodes.all().filter(|&node| self.shard_of[node] == shard));
        let is_monitored = members.iter().any(|member| self.monitored.contains(member));
        let masters = Vec::from_iter(members.into_iter().filter(|&m| nodes.accepts_writes(m)));
        let mut writers = BTreeSet::new();
        for &master in &masters {
            if !is_monitored || self.announced.contains(&master) {
                writers.insert(master);
            }
        }
        for (index, place) in places.all.iter().enumerate() {
            let named = named_at(nodes, places, place);
            let is_sent_away = |used: &HostId| {
                let mut own = named.iter().filter(|&&node| self.shard_of[node] == shard);
                !named.contains(used)
                    && own.any(|&new| nodes.master(new).is_some() && places.can_reach(place, new))
            };
            let used = self.used_master(nodes, index, shard).map(|used| used.node);
            let used = used.filter(|used| !is_sent_away(used));
            let mut known = masters.clone();
            known.retain(|master| !is_monitored || named.contains(master) || used == Some(*master));
            writers.extend(&known);
            known.retain(|&master| places.can_reach(place, master));
            if !known.is_empty() {
                service.is_unannounced |=
                    is_monitored && !known.iter().any(|it| named.contains(it));
                continue;
            }
            let reachable = used.filter(|&master| places.can_reach(place, master));
            let master = self.master_to_blame(nodes, shard, reachable, &named);
            let reason = reason(nodes, master, places.can_reach(place, master));
            service.add_cause(Cause { reason, master }, &place.clients);
            service.clients.extend(&place.clients);
        }
        if writers.len() > 1 {
            service.rivals.extend(&writers);
        }
        service.writers.extend(writers);
    }

    /// Returns the master that is the cause of a place's outage: the one that it uses, if that
    /// still replies. Otherwise it is the latest one or, if that is a stray, a silent one that the
    /// sentinels name.
    fn master_to_blame(
        &self,
        nodes: &Nodes,
        shard: ReplicationShard,
        used: Option<HostId>,
        named: &BTreeSet<HostId>,
    ) -> HostId {
        if let Some(master) = used.filter(|&master| nodes.silence(master).is_none()) {
            return master;
        }
        let latest = self.latest_master[&shard];
        let mut own = named.iter().filter(|&&node| self.shard_of[node] == shard);
        match own.find(|&&node| nodes.silence(node).is_some()) {
            Some(&missed) if self.strays.contains(&latest) => missed,
            _ => latest,
        }
    }
}

fn reason(nodes: &Nodes, master: HostId, is_reachable: bool) -> Reason {
    if let Some(reason) = nodes.silence(master) {
        reason
    } else if !is_reachable {
        Reason::CutOff
    } else {
        nodes.hindrance(master).unwrap_or(Reason::Unannounced)
    }
}

fn named_by(nodes: &Nodes, sentinel: HostId) -> &[HostId] {
    match nodes.role(sentinel) {
        Role::Sentinel { masters } => masters,
        _ => &[],
    }
}

/// Returns the servers that the sentinels name which would reply to a place.
fn named_at(nodes: &Nodes, places: &ClientPlaces, place: &ClientPlace) -> BTreeSet<HostId> {
    let mut named = BTreeSet::new();
    for node in nodes.all() {
        if nodes.silence(node).is_none() && places.can_reach(place, node) {
            named.extend(named_by(nodes, node));
        }
    }
    named
}
