//! Which slots of a cluster are served.

use std::collections::BTreeMap;

use super::places::{ClientPlace, ClientPlaces};
use super::replay::Nodes;
use super::{Cause, Reason, Service};
use crate::redis::registry::ClaimId;
use crate::slot::{SLOTS, SlotSet};
use crate::trace::HostId;
use crate::world::World;
use crate::world::probe::stances::Role;

#[derive(Clone, Debug, Default)]
pub(super) struct ClusterState {
    /// The slots that had a master at time zero, or have accepted writes since.
    pub counted: SlotSet,
    /// The slots that any node has claimed.
    claimed: SlotSet,
    owners: BTreeMap<HostId, Owner>,
}

#[derive(Clone, Debug, Default)]
struct Owner {
    /// What it claimed when it last ran.
    claim: Option<ClaimId>,
    /// The slots that it was the last to begin claiming.
    slots: SlotSet,
}

/// A master that accepts writes.
struct WritableMaster<'a> {
    node: HostId,
    /// Without those that are migrating.
    slots: SlotSet,
    migrating: &'a [(u16, Option<HostId>)],
}

impl ClusterState {
    /// Notes the new role of a node. `counts` says whether its slots are in service.
    pub fn note(&mut self, w: &World, node: HostId, role: &Role, counts: bool) {
        let claim = match role {
            Role::Down | Role::Sentinel { .. } => return,
            Role::Master(master) => master.slots.unwrap_or(ClaimId::EMPTY),
            Role::Replica { .. } => ClaimId::EMPTY,
        };
        let slots = w.names.slots(claim);
        if counts {
            self.counted.insert_all(slots);
        }
        let previous = self.owners.get(&node).and_then(|owner| owner.claim);
        let previous = previous.unwrap_or(ClaimId::EMPTY);
        if claim == previous {
            return;
        }
        let gained = slots.without(w.names.slots(previous));
        if overlaps(&gained, &self.claimed) {
            for owner in self.owners.values_mut() {
                owner.slots.remove_all(&gained);
            }
        }
        self.claimed.insert_all(&gained);
        let owner = self.owners.entry(node).or_default();
        owner.claim = Some(claim);
        owner.slots.insert_all(&gained);
    }

    /// Returns whether a master was the last to begin claiming any of these slots.
    pub fn is_latest(&self, master: HostId, slots: &SlotSet) -> bool {
        self.owners.get(&master).is_some_and(|owner| overlaps(&owner.slots, slots))
    }

    pub fn service(&self, w: &World, nodes: &Nodes, places: &ClientPlaces) -> Service {
        let writers = self.writers(w, nodes);
        let mut service = Service::default();
        add_rivals(&mut service, &writers);
        for place in &places.all {
            let unserved = unserved_at(w, place, places, nodes, &writers);
            if unserved.is_empty() {
                continue;
            }
            service.unserved.insert_all(&unserved);
            service.clients.extend(&place.clients);
            for (&master, owner) in &self.owners {
                if let Some(slot) = first_common_slot(&owner.slots, &unserved) {
                    let reason = reason(w, nodes, master, slot, places.can_reach(place, master));
                    let cause = match busy_target(nodes, master, slot) {
                        Some(target) if reason == Reason::BrokenMigration => {
                            Cause { reason: Reason::Busy, master: target }
                        }
                        _ => Cause { reason, master },
                    };
                    service.add_cause(cause, &place.clients);
                }
            }
        }
        service
    }

    fn writers<'a>(&self, w: &World, nodes: &'a Nodes) -> Vec<WritableMaster<'a>> {
        let mut writers = Vec::new();
        for &node in self.owners.keys().filter(|&&node| nodes.accepts_writes(node)) {
            let Some(master) = nodes.master(node) else { continue };
            let Some(claim) = master.slots.filter(|&claim| claim != ClaimId::EMPTY) else {
                continue;
            };
            let migrating = master.open_slots.as_ref().map_or(&[][..], |open| &open.migrating);
            let mut slots = SlotSet::clone(w.names.slots(claim));
            for &(slot, _) in migrating {
                slots.remove(slot);
            }
            writers.push(WritableMaster { node, slots, migrating });
        }
        writers
    }
}

fn add_rivals(service: &mut Service, writers: &[WritableMaster<'_>]) {
    let mut accepted = SlotSet::default();
    for writer in writers {
        if overlaps(&writer.slots, &accepted) {
            let mut shared = writer.slots.clone();
            shared.keep_all(&accepted);
            service.contested.insert_all(&shared);
        }
        accepted.insert_all(&writer.slots);
        service.writers.push(writer.node);
    }
    if !service.contested.is_empty() {
        let rivals = writers.iter().filter(|writer| overlaps(&writer.slots, &service.contested));
        service.rivals = rivals.map(|writer| writer.node).collect();
    }
}

fn unserved_at(
    w: &World,
    place: &ClientPlace,
    places: &ClientPlaces,
    nodes: &Nodes,
    writers: &[WritableMaster<'_>],
) -> SlotSet {
    let mut unserved = SlotSet::from_range(0..=SLOTS - 1);
    for writer in writers.iter().filter(|writer| places.can_reach(place, writer.node)) {
        unserved.remove_all(&writer.slots);
        for &(slot, target) in writer.migrating {
            if let Some(target) = target
                && claims(w, nodes, writer.node, slot)
                && places.can_reach(place, target)
                && nodes.accepts_writes(target)
                && is_importing(nodes, target, slot)
            {
                unserved.remove(slot);
            }
        }
    }
    unserved
}

/// Returns why a slot is not served by its last owner.
fn reason(w: &World, nodes: &Nodes, master: HostId, slot: u16, is_reachable: bool) -> Reason {
    if let Some(reason) = nodes.silence(master) {
        reason
    } else if !is_reachable {
        Reason::CutOff
    } else if !claims(w, nodes, master, slot) {
        Reason::Resigned
    } else {
        nodes.hindrance(master).unwrap_or(Reason::BrokenMigration)
    }
}

/// Returns the node that would take the new keys of a migrating slot if it were not busy.
fn busy_target(nodes: &Nodes, source: HostId, slot: u16) -> Option<HostId> {
    let migrating = &nodes.master(source)?.open_slots.as_ref()?.migrating;
    let &(_, target) = migrating.iter().find(|&&(open, _)| open == slot)?;
    target.filter(|&it| nodes.silence(it) == Some(Reason::Busy) && is_importing(nodes, it, slot))
}

fn claims(w: &World, nodes: &Nodes, node: HostId, slot: u16) -> bool {
    let claim = nodes.master(node).and_then(|master| master.slots);
    claim.is_some_and(|claim| w.names.slots(claim).contains(slot))
}

fn is_importing(nodes: &Nodes, node: HostId, slot: u16) -> bool {
    let open = nodes.master(node).and_then(|master| master.open_slots.as_ref());
    open.is_some_and(|open| open.importing.binary_search(&slot).is_ok())
}

fn first_common_slot(a: &SlotSet, b: &SlotSet) -> Option<u16> {
    let mut common = a.clone();
    common.keep_all(b);
    common.iter().next()
}

fn overlaps(a: &SlotSet, b: &SlotSet) -> bool {
    a.words().iter().zip(b.words()).any(|(a, b)| a & b != 0)
}
