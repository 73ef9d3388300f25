//! Finds the keys that are on another node than the owner of their slot.

use super::roster::ClusterRoster;
use super::shards::{ShardLayout, UnaccountedKeys};
use super::tables::slots_of;
use crate::what_if::evidence::{Witness, count_field, counted_keys};
use crate::what_if::trouble::deployment::Deployment;
use crate::what_if::trouble::node::ObservedNode;
use engine::base::tr;
use engine::redis_output::OpenSlot;
use slot::{SLOTS, SlotSet};
use support::counted;

pub(super) fn add(deployment: &mut Deployment, roster: &ClusterRoster<'_>, shards: &ShardLayout) {
    let lacks_counts = |node: &ObservedNode| {
        let may_have_keys = node.is_running() && node.is_master();
        may_have_keys && deployment.doubts.slots.iter().any(|slot| node.keys_in(slot).is_none())
    };
    deployment.doubts.lacks_counts = deployment.nodes.iter().any(lacks_counts);
    add_dead_ends(deployment, roster);
    add_strays(deployment);
    add_hidden_keys(deployment, shards);
    add_other_databases(deployment);
}

/// Keys are counted and moved only in database 0.
fn add_other_databases(deployment: &mut Deployment) {
    let holders =
        deployment.indices_where(|node| node.fields.numbered("db").into_keys().max() > Some(0));
    if !holders.is_empty() && !deployment.doubts.slots.is_empty() {
        deployment.doubts.hides_keys = true;
        deployment.add_fact_about(&holders, |names| {
            tr!(
                "the keys of {names} outside database 0 may be in these slots too",
                "{names} 在 0 号以外的数据库里也有键，它们可能同样位于这些槽中"
            )
        });
    }
}

/// Finds the migrations whose target is known not to take keys.
fn add_dead_ends(deployment: &mut Deployment, roster: &ClusterRoster<'_>) {
    for source in deployment.masters() {
        for open in roster.own_line(source).iter().flat_map(|line| &line.open) {
            let OpenSlot::Migrating(slot, id) = *open else { continue };
            let Some(target) = roster.find(id) else { continue };
            let takes_keys = match roster.own_line(target) {
                Some(line) => {
                    let is_importing = line.open.iter().any(|open| open.slot() == slot);
                    line.master.is_none() && is_importing || slots_of(line).contains(slot)
                }
                None => deployment.nodes[target].is_running(),
            };
            if !takes_keys && deployment.nodes[source].claims.contains(slot) {
                deployment.nodes[source].faults.dead_ends.insert(slot);
            }
        }
    }
    let sources = deployment.indices_where(|node| !node.faults.dead_ends.is_empty());
    deployment.add_fact_about(&sources, |names| {
        tr!(
            "new keys of an open slot on {names} are sent to a node that does not take them",
            "{names} 把迁移中的槽的新键转给了不接收它们的节点"
        )
    });
}

/// Finds the migrations of which both ends are silent, by the keys on the target's replicas.
fn add_strays(deployment: &mut Deployment) {
    let hidden = deployment.slots_of_silent_masters();
    for replica in deployment.indices_where(|node| node.is_running() && node.keys() > Some(0)) {
        let node = &deployment.nodes[replica];
        let Some(master) = node.master.filter(|&m| !deployment.nodes[m].is_running()) else {
            continue;
        };
        let foreign = hidden.without(&deployment.nodes[master].claims);
        let strays: SlotSet = foreign.iter().filter(|&slot| node.keys_in(slot) > Some(0)).collect();
        deployment.doubts.may_hide_migration |=
            foreign.iter().any(|slot| node.keys_in(slot).is_none());
        if !strays.without(&deployment.doubts.slots).is_empty() {
            deployment.doubts.slots.insert_all(&strays);
            let name = deployment.names(&[replica]);
            let slots = counted(strays.len(), "slot", "个槽");
            deployment.findings.facts.push(tr!(
                "{name} has keys in {slots} of another shard, so a migration was interrupted",
                "{name} 上有其他分片的 {slots}里的键，说明有迁移被中断了"
            ));
        }
    }
}

/// Describes the keys that no slot accounts for. If they are all in one shard, and slots have no
/// owner, these slots were that shard's.
fn add_hidden_keys(deployment: &mut Deployment, shards: &ShardLayout) {
    let has_unowned = shards.claims.slots.len() < SLOTS;
    let is_explained = has_unowned && shards.unaccounted_keys.len() == 1;
    for &UnaccountedKeys { node, count } in shards.unaccounted_keys.values() {
        if !has_unowned && deployment.nodes[node].is_master() {
            // All slots have owners, so no plan depends on these keys. They are only copied.
            deployment.nodes[node].faults.stray_keys = count;
            continue;
        }
        let name = deployment.names(&[node]);
        let keys = counted(count, "key", "个键");
        deployment.findings.facts.push(tr!(
            "{name} has {keys} in slots that it does not serve",
            "{name} 上有 {keys}位于它不负责的槽中"
        ));
        deployment.doubts.hides_keys |= !is_explained;
    }
}

/// Returns how many keys of a node are in none of the slots that were counted. `None` unless those
/// include all that its shard serves.
pub(super) fn unaccounted(witness: &Witness, served: &SlotSet) -> Option<u64> {
    let fields = &witness.fields;
    let is_counted = |slot: u16| fields.contains_key(&count_field(slot));
    if served.is_empty() || !served.iter().all(is_counted) {
        return None;
    }
    Some(fields.pairs("db0")?.count("keys")?.saturating_sub(counted_keys(fields)))
}
