//! Mends what is still wrong with a cluster in which all nodes run.

use std::collections::{BTreeMap, BTreeSet};

use super::checks::{knows, replica_counts, stale_ids, unfinished_slots};
use super::{has_slots, master_of, node_with_id, views};
use crate::advice::SMALLEST_CLUSTER;
use crate::advice::diagnosis::{Diagnosis, ProblemKind};
use crate::advice::operator::{DeadEnd, Operator};
use crate::advice::remedy::{Condition, RemedyStep, StepArgument};
use engine::base::Dur;
use engine::redis::bus::Bus;
use engine::redis::rules::Version;
use engine::trace::HostId;
use engine::world::World;
use slot::{SLOTS, SlotSet};

/// Up to this number, slots are listed one by one, which all versions understand.
const FEW_SLOTS: u16 = 8;
/// Bans expire in whole seconds, and each node's at a slightly different time.
const BAN_MARGIN: Dur = Dur::secs(2);

/// The two forms of a command that changes slots.
#[derive(Clone, Copy)]
struct SlotCommand {
    one_by_one: &'static str,
    by_range: &'static str,
}

const ADD: SlotCommand =
    SlotCommand { one_by_one: "CLUSTER ADDSLOTS", by_range: "CLUSTER ADDSLOTSRANGE" };
const DELETE: SlotCommand =
    SlotCommand { one_by_one: "CLUSTER DELSLOTS", by_range: "CLUSTER DELSLOTSRANGE" };

pub(super) fn mend(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    let diagnosis = operator.diagnosis();
    let members = &diagnosis.members;
    let w = operator.world();
    if views(w, members).all(|(_, bus)| bus.owners.unowned() == SLOTS) {
        return create_cluster(operator, members);
    }
    if !diagnosis.nodes(ProblemKind::Strangers).is_empty() {
        if !operator.is_in_a_run() {
            drop_stale_claims(operator, members);
        }
        // Once the nodes have met, gossip may repair the rest.
        return meet_all(operator, members);
    }
    assign_slots(operator, members);
    attach_replicas(operator, &diagnosis)?;
    forget_stale_ids(operator, members);
    close_slots(operator, &diagnosis)
}

fn create_cluster(operator: &mut Operator<'_>, nodes: &[HostId]) -> Result<(), DeadEnd> {
    if nodes.len() < SMALLEST_CLUSTER {
        return Ok(());
    }
    let replicas = usize::from(nodes.len() >= 2 * SMALLEST_CLUSTER);
    let mut arguments: Vec<StepArgument> =
        nodes.iter().map(|&node| StepArgument::Address(node)).collect();
    arguments.extend([StepArgument::of("--cluster-replicas"), StepArgument::of(replicas)]);
    arguments.push(StepArgument::of("--cluster-yes"));
    operator.take_step(RemedyStep::Tool { name: "create", arguments })
}

/// Makes each node that knows no other give up the slots that others own. With an equal epoch it
/// might win them, and their owners would delete the keys. Pasted replies lack the true epochs.
fn drop_stale_claims(operator: &mut Operator<'_>, members: &[HostId]) {
    for &node in members {
        let w = operator.world();
        let knows_nobody = |node: HostId| w.bus(node).is_some_and(|bus| bus.nodes.len() == 1);
        let Some(claimed) = w.claimed(node) else { continue };
        let mut own = claimed.clone();
        let others = members.iter().filter(|&&member| !knows_nobody(member));
        for slots in others.filter_map(|&other| w.claimed(other)) {
            own.remove_all(slots);
        }
        if knows_nobody(node) {
            change_slots(operator, node, &claimed.without(&own), DELETE);
        }
    }
}

/// Makes all nodes know each other. One node meets the others, and gossip does the rest.
fn meet_all(operator: &mut Operator<'_>, members: &[HostId]) -> Result<(), DeadEnd> {
    let w = operator.world();
    let Introductions { meetings, longest_ban_ms } = introductions(w, members).ok_or(DeadEnd)?;
    let orphans = replicas_without_their_master(w, members);
    let mut strangers = meetings.clone();
    strangers.retain(|&(node, other)| !Condition::Knows { node, other }.holds_in(w));
    if longest_ban_ms > 0 {
        let ban = Dur::secs(longest_ban_ms.div_ceil(1000));
        operator.act(RemedyStep::Sleep(ban + BAN_MARGIN));
    }
    for &(node, other) in &meetings {
        operator.command(node, "CLUSTER MEET", meet_arguments(operator.world(), other));
    }
    for (node, other) in strangers {
        operator.wait(Condition::Knows { node, other })?;
    }
    for (replica, master) in orphans {
        operator.wait(Condition::Finds { node: replica, other: master })?;
        operator.command(replica, "CLUSTER REPLICATE", [StepArgument::Id(master)]);
    }
    Ok(())
}

/// The introductions needed for all nodes to know each other.
struct Introductions {
    /// The node that gets CLUSTER MEET, and the node that it meets.
    meetings: Vec<(HostId, HostId)>,
    /// How long to wait first for bans that the nodes gossip about.
    longest_ban_ms: u64,
}

/// Lets the node that knows the most meet the others. `None` if no member runs.
fn introductions(w: &World, members: &[HostId]) -> Option<Introductions> {
    let (hub, table) =
        views(w, members).min_by_key(|(_, bus)| std::cmp::Reverse(bus.nodes.len()))?;
    let mut meetings = Vec::new();
    let mut longest_ban_ms = 0;
    for (node, bus) in views(w, members) {
        if node != hub && !(knows(w, table, node) && knows(w, bus, hub)) {
            meetings.push((hub, node));
        }
        let now = w.hosts[node].clock.read(w.now()).ms();
        for &(id, until) in bus.blacklist.iter().filter(|(_, until)| *until > now) {
            let Some(other) = node_with_id(w, id).filter(|other| members.contains(other)) else {
                continue;
            };
            if w.hosts[node].rules.cluster.forget_gossiped {
                longest_ban_ms = longest_ban_ms.max(until - now);
            } else if node != hub {
                // The ban after CLUSTER FORGET only applies to gossip.
                meetings.push((node, other));
            }
        }
    }
    // The hub need not meet a node that meets the hub.
    let all = meetings.clone();
    meetings.retain(|&(node, other)| node != hub || !all.contains(&(other, hub)));
    Some(Introductions { meetings, longest_ban_ms })
}

/// Returns each replica that does not know its master, with that master. Gossip does not always
/// tell a replica the new address of its master.
fn replicas_without_their_master(w: &World, members: &[HostId]) -> Vec<(HostId, HostId)> {
    let mut pairs = Vec::new();
    for (node, bus) in views(w, members) {
        if let Some(master) = master_of(w, node)
            && !knows(w, bus, master)
        {
            pairs.push((node, master));
        }
    }
    pairs
}

fn meet_arguments(w: &World, node: HostId) -> Vec<StepArgument> {
    let mut arguments = vec![StepArgument::Host(node), StepArgument::Port(node)];
    let bus_port = w.server(node).map_or(0, |server| server.conf.cluster_port);
    if bus_port != 0 {
        arguments.push(StepArgument::of(bus_port));
    }
    arguments
}

/// Gives every slot that no master claims to one, and makes all nodes accept each claim.
fn assign_slots(operator: &mut Operator<'_>, members: &[HostId]) {
    let w = operator.world();
    let mut doubted = doubted_masters(w, members);
    let mut free = SlotSet::from_range(0..=SLOTS - 1);
    for slots in views(w, members).filter_map(|(node, _)| w.claimed(node)) {
        free.remove_all(slots);
    }
    let mut assignments: BTreeMap<HostId, SlotSet> = BTreeMap::new();
    for slot in free.iter() {
        if let Some(master) = new_owner_of(w, members, slot) {
            assignments.entry(master).or_default().insert(slot);
        }
    }
    for (master, slots) in assignments {
        let w = operator.world();
        let is_contested = views(w, members).any(|(_, bus)| !with_owner(bus, &slots).is_empty());
        let taken = w.bus(master).map(|bus| with_owner(bus, &slots)).unwrap_or_default();
        change_slots(operator, master, &taken, DELETE);
        change_slots(operator, master, &slots, ADD);
        if is_contested {
            doubted.insert(master);
        }
    }
    for master in doubted {
        operator.command(master, "CLUSTER BUMPEPOCH", []);
    }
}

/// Returns the masters that some node credits with fewer slots than they claim.
fn doubted_masters(w: &World, members: &[HostId]) -> BTreeSet<HostId> {
    let mut doubted = BTreeSet::new();
    for (master, own) in views(w, members) {
        let Some(slots) = w.claimed(master) else { continue };
        let lacks_some = |bus: &Bus| {
            let row = bus.find(own.me().id).map(|row| bus.row(row));
            row.is_some_and(|row| !slots.without(w.names.slots(row.slots)).is_empty())
        };
        if views(w, members).any(|(_, bus)| lacks_some(bus)) {
            doubted.insert(master);
        }
    }
    doubted
}

/// Returns those of the slots for which a node knows an owner.
fn with_owner(bus: &Bus, slots: &SlotSet) -> SlotSet {
    slots.iter().filter(|&slot| bus.owners.get(slot).is_some()).collect()
}

/// Returns the master that has keys of a slot, or else the one that is thought to own it, or else
/// the owner of the nearest slot.
fn new_owner_of(w: &World, members: &[HostId], slot: u16) -> Option<HostId> {
    let mut masters = Vec::new();
    for (node, bus) in views(w, members) {
        if bus.me().is_master() {
            masters.push(node);
        }
    }
    for &master in &masters {
        if w.server(master).is_some_and(|server| server.db.has_keys_in_slot(slot)) {
            return Some(master);
        }
    }
    for (_, bus) in views(w, members) {
        if let Some(owner) = bus.owners.get(slot).and_then(|id| w.names.owner(id))
            && w.claimed(owner).is_some()
        {
            return Some(owner);
        }
    }
    masters.into_iter().min_by_key(|&master| distance_to_slot(w, master, slot))
}

/// Returns how far a slot is from the nearest end of a range that the node claims.
fn distance_to_slot(w: &World, node: HostId, slot: u16) -> u16 {
    let ranges = w.claimed(node).map(SlotSet::ranges).unwrap_or_default();
    let ends = ranges.iter().flat_map(|range| [*range.start(), *range.end()]);
    ends.map(|end| end.abs_diff(slot)).min().unwrap_or(SLOTS)
}

fn change_slots(
    operator: &mut Operator<'_>,
    node: HostId,
    slots: &SlotSet,
    SlotCommand { one_by_one, by_range }: SlotCommand,
) {
    let has_ranges = operator.world().hosts[node].rules.version >= Version::REDIS_70;
    if slots.len() > FEW_SLOTS && has_ranges {
        let ranges = slots.ranges();
        let ends = ranges.iter().flat_map(|range| [range.start(), range.end()]);
        operator.command(node, by_range, Vec::from_iter(ends.map(StepArgument::of)));
    } else if !slots.is_empty() {
        operator.command(node, one_by_one, Vec::from_iter(slots.iter().map(StepArgument::of)));
    }
}

/// Points each replica that is out of sync, and each idle master, to a master with slots.
fn attach_replicas(operator: &mut Operator<'_>, diagnosis: &Diagnosis) -> Result<(), DeadEnd> {
    let mut nodes =
        [diagnosis.nodes(ProblemKind::OutOfSync), diagnosis.nodes(ProblemKind::Idle)].concat();
    nodes.retain(|&node| !has_slots(operator.world(), node));
    for node in nodes {
        let w = operator.world();
        let counts = replica_counts(w, &diagnosis.members);
        let fewest_replicas =
            counts.iter().min_by_key(|(_, count)| **count).map(|(master, _)| *master);
        let own = master_of(w, node);
        let above = own.and_then(|master| master_of(w, master));
        let master = [own, above, fewest_replicas]
            .into_iter()
            .flatten()
            .find(|&member| has_slots(w, member))
            .ok_or(DeadEnd)?;
        let is_master_with_keys =
            w.server(node).is_some_and(|server| server.is_master() && server.db.has_keys());
        if is_master_with_keys {
            continue;
        }
        operator.share_password(node, master);
        if own.is_none() {
            operator.wait(Condition::Knows { node, other: master })?;
        }
        operator.command(node, "CLUSTER REPLICATE", [StepArgument::Id(master)]);
        operator.wait(Condition::InSync(node))?;
    }
    Ok(())
}

fn forget_stale_ids(operator: &mut Operator<'_>, members: &[HostId]) {
    let w = operator.world();
    let mut entries = Vec::new();
    for (node, bus) in views(w, members) {
        for id in stale_ids(w, bus) {
            let name = w.names.node_name(id).to_string();
            entries
                .extend(w.names.owner(id).map(|owner| (node, StepArgument::FormerId(owner, name))));
        }
    }
    for (node, id) in entries {
        operator.command(node, "CLUSTER FORGET", [id]);
    }
}

/// Ends all migrations.
fn close_slots(operator: &mut Operator<'_>, diagnosis: &Diagnosis) -> Result<(), DeadEnd> {
    let members = &diagnosis.members;
    let mut open = BTreeSet::new();
    for (node, _) in views(operator.world(), members) {
        open.extend(unfinished_slots(operator.world(), node, &diagnosis.scope.slots_in_doubt));
    }
    for slot in open {
        finish_migration(operator, members, slot)?;
        let w = operator.world();
        let is_open = |(_, bus): &(HostId, &Bus)| {
            bus.migrating_to.contains_key(&slot) || bus.importing_from.contains_key(&slot)
        };
        // A replica has the open slots of its master.
        let nodes = views(w, members).filter(is_open);
        let masters = nodes.map(|(node, _)| master_of(w, node).unwrap_or(node));
        for master in BTreeSet::from_iter(masters) {
            operator.command(
                master,
                "CLUSTER SETSLOT",
                [StepArgument::of(slot), StepArgument::of("stable")],
            );
        }
    }
    Ok(())
}

/// Moves a slot to the master that has some of its keys, or may get some at any moment. Closing
/// the slot in any other way would strand these keys. Fails if two masters have some.
fn finish_migration(
    operator: &mut Operator<'_>,
    members: &[HostId],
    slot: u16,
) -> Result<(), DeadEnd> {
    let w = operator.world();
    let owns = |node: &HostId| w.claimed(*node).is_some_and(|slots| slots.contains(slot));
    let source = members.iter().copied().find(owns).ok_or(DeadEnd)?;
    let Some(target) = migration_target(w, members, slot, source)? else { return Ok(()) };
    let set = |state: &str, node: HostId| {
        [StepArgument::of(slot), StepArgument::of(state), StepArgument::Id(node)]
    };
    if awaits_former_owner(w, target, slot, source) {
        operator.wait(Condition::KnowsMaster { node: target, master: source })?;
        operator.command(target, "CLUSTER SETSLOT", set("node", source));
    }
    // Earlier steps may have changed roles, which both ends have to learn first.
    if operator.steps().next().is_some() {
        operator.wait(Condition::KnowsMaster { node: target, master: source })?;
        operator.wait(Condition::KnowsMaster { node: source, master: target })?;
        operator.wait(Condition::ClusterOk(source))?;
        operator.wait(Condition::ClusterOk(target))?;
    }
    operator.command(target, "CLUSTER SETSLOT", set("importing", source));
    operator.command(source, "CLUSTER SETSLOT", set("migrating", target));
    operator.take_step(RemedyStep::MoveKeys { slot, from: source, to: target })?;
    operator.command(target, "CLUSTER SETSLOT", set("node", target));
    operator.command(source, "CLUSTER SETSLOT", set("node", target));
    // Replicas close the slot when their masters' commands reach them.
    operator.wait(Condition::ClusterOk(source))
}

/// Returns whether a node still imports a slot from a master that `owner` has replaced. It ignores
/// all claims to that slot meanwhile, so its cluster may stay down.
fn awaits_former_owner(w: &World, node: HostId, slot: u16, owner: HostId) -> bool {
    w.bus(node).is_some_and(|bus| {
        let known_owner = bus.owners.get(slot).and_then(|id| w.names.owner(id));
        bus.importing_from.contains_key(&slot) && known_owner != Some(owner)
    })
}

/// Returns the master to which a slot of `source` has to move. `None` if the slot can stay.
fn migration_target(
    w: &World,
    members: &[HostId],
    slot: u16,
    source: HostId,
) -> Result<Option<HostId>, DeadEnd> {
    let mut holders = Vec::new();
    let mut importer = None;
    for (node, bus) in views(w, members) {
        if node == source || !bus.me().is_master() {
            continue;
        }
        if w.server(node).is_some_and(|server| server.db.has_keys_in_slot(slot)) {
            holders.push(node);
        } else if bus.importing_from.contains_key(&slot)
            && !awaits_former_owner(w, node, slot, source)
        {
            importer = Some(node);
        }
    }
    // A target that was replaced has passed its keys on, but not the open slot.
    let destination = w.bus(source).and_then(|bus| node_with_id(w, *bus.migrating_to.get(&slot)?));
    let successor = destination.map(|node| master_of(w, node).unwrap_or(node));
    match holders[..] {
        [] => Ok(importer.or(successor).filter(|&node| node != source)),
        [holder] => Ok(Some(holder)),
        _ => Err(DeadEnd),
    }
}
