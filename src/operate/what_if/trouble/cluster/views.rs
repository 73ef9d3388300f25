//! Finds the commands that make the tables of a healthy cluster differ as the real ones do.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use super::roster::ClusterRoster;
use super::shards::ShardLayout;
use super::tables::{TableView, slots_of};
use super::tags::tag_of;
use crate::what_if::trouble::deployment::{Deployment, hosts};
use crate::what_if::trouble::node::ObservedNode;
use analysis::{Problem, ProblemKind};
use engine::base::{Dur, tr};
use engine::redis_output::{NodeFlags, NodeLine, OpenSlot};
use engine::world::plan::Action;
use slot::{SLOTS, SlotSet, key_slot};
use support::Order as _;

/// The most slots of one node that are reassigned or opened one by one.
const MAX_SLOTS: usize = 16;
const TAKEOVER: &str = "CLUSTER FAILOVER TAKEOVER";
const TAKEOVER_TIME: Dur = Dur::secs(3);

pub(super) fn add(deployment: &mut Deployment, roster: &ClusterRoster<'_>, shards: &ShardLayout) {
    add_promotions(deployment, shards);
    add_slot_views(deployment, roster, shards);
    add_keys(deployment, shards);
    let sources = replaced_sources(deployment, roster);
    for &Replacement { old, new } in &sources {
        deployment.replay.preparations.push((deployment.command(old, TAKEOVER), TAKEOVER_TIME));
        deployment.replay.consequences.push(deployment.command(new, TAKEOVER));
    }
    add_open_slots(deployment, roster, shards, &sources);
    add_strangers(deployment, roster);
    add_unknown_masters(deployment, roster);
    add_idle_masters(deployment);
}

fn add_promotions(deployment: &mut Deployment, shards: &ShardLayout) {
    for &promoted in &shards.claims.promoted {
        deployment.replay.consequences.push(deployment.command(promoted, TAKEOVER));
        let new = deployment.names(&[promoted]);
        let old = deployment.names(deployment.nodes[promoted].master.as_slice());
        deployment.findings.facts.push(tr!(
            "{old} claims slots that {new} has with a higher epoch",
            "{old} 声称拥有的槽，{new} 也以更高的纪元持有"
        ));
    }
}

fn add_idle_masters(deployment: &mut Deployment) {
    let idle = deployment
        .indices_where(|node| node.is_witness && !node.heads_shard() && node.master.is_none());
    let masters = deployment.masters();
    let lacks_replicas = |&master: &usize| deployment.replicas(master).is_empty();
    if masters.iter().any(lacks_replicas) && !masters.iter().all(lacks_replicas) {
        add_problem(deployment, ProblemKind::Idle, &idle, SlotSet::default());
    }
}

fn add_problem(deployment: &mut Deployment, kind: ProblemKind, nodes: &[usize], slots: SlotSet) {
    if !nodes.is_empty() || !slots.is_empty() {
        let problem = Problem { kind, nodes: hosts(nodes), slots };
        deployment.findings.facts.push(problem.describe(&deployment.directory(Dur::ZERO)));
    }
}

/// Returns the index of a node's table. A node that was not asked is assumed to agree with the
/// first one.
fn table_of(roster: &ClusterRoster<'_>, node: usize) -> usize {
    roster.tables.views.iter().position(|view| roster.writer(view) == Some(node)).unwrap_or(0)
}

/// How a table differs from the layout.
struct TableDeviations {
    unowned: SlotSet,
    /// The members that it credits with slots which they do not have.
    wrong: BTreeMap<usize, SlotSet>,
}

impl TableDeviations {
    /// Returns `None` if the table has only its writer.
    fn of(
        view: &TableView<'_>,
        roster: &ClusterRoster<'_>,
        shards: &ShardLayout,
    ) -> Option<TableDeviations> {
        let mut unowned = SlotSet::from_range(0..=SLOTS - 1);
        let mut wrong = BTreeMap::new();
        for (i, member) in roster.members.iter().enumerate() {
            let Some(line) = view.line(member.id) else {
                unowned.remove_all(&shards.layout[i].slots);
                continue;
            };
            let believed = slots_of(line);
            unowned.remove_all(&believed);
            let slots = believed.without(&shards.layout[i].slots);
            if !slots.is_empty() {
                wrong.insert(i, slots);
            }
        }
        (view.table.nodes.len() > 1).then_some(TableDeviations { unowned, wrong })
    }
}

fn add_slot_views(deployment: &mut Deployment, roster: &ClusterRoster<'_>, shards: &ShardLayout) {
    let beliefs = Vec::from_iter(
        roster.tables.views.iter().map(|view| TableDeviations::of(view, roster, shards)),
    );
    let mut has_disagreement = false;
    // An owner has to give a slot up before the others, or they learn of it again.
    let mut nodes = deployment.indices_where(|node| node.is_running() && !node.faults.is_emptied);
    nodes.order_by_key(|&node| !deployment.nodes[node].heads_shard());
    for node in nodes {
        if let Some(Some(deviations)) = beliefs.get(table_of(roster, node)) {
            has_disagreement |= reproduce_deviations(deployment, shards, node, deviations);
        }
    }
    let free = SlotSet::from_range(0..=SLOTS - 1).without(&shards.claims.slots);
    if !free.is_empty() {
        deployment.findings.facts.push(describe_unowned(deployment, roster, free));
    } else if has_disagreement {
        deployment.findings.facts.push(tr!(
            "the nodes disagree about the owners of slots",
            "各节点对槽的归属看法不一致"
        ));
    }
}

/// Makes the table of a simulated node deviate too. Returns whether it gets any wrong owner.
fn reproduce_deviations(
    deployment: &mut Deployment,
    shards: &ShardLayout,
    node: usize,
    deviations: &TableDeviations,
) -> bool {
    let mut has_wrong_owner = false;
    let mut unowned = deviations.unowned.clone();
    for (&owner, wrong) in &deviations.wrong {
        let are_masters =
            deployment.nodes[node].master.is_none() && deployment.nodes[owner].heads_shard();
        if are_masters && usize::from(wrong.len()) <= MAX_SLOTS {
            for slot in wrong.iter() {
                let line = format!(
                    "CLUSTER SETSLOT {slot} NODE {{{}.id}}",
                    deployment.simulated_name(owner)
                );
                deployment.send_last(node, &line);
                has_wrong_owner = true;
            }
        } else if deployment.nodes[node].heads_shard() {
            // No command can assign these slots, but the node's own can at least be given up.
            let mut own = shards.layout[node].slots.clone();
            own.keep_all(wrong);
            unowned.insert_all(&own);
        }
    }
    for range in unowned.ranges() {
        deployment.send_last(node, &delete_command(range));
    }
    has_wrong_owner
}

fn delete_command(range: RangeInclusive<u16>) -> String {
    if range.len() > MAX_SLOTS {
        return format!("CLUSTER DELSLOTSRANGE {} {}", range.start(), range.end());
    }
    let slots: Vec<String> = range.map(|slot| slot.to_string()).collect();
    format!("CLUSTER DELSLOTS {}", slots.join(" "))
}

fn describe_unowned(deployment: &Deployment, roster: &ClusterRoster<'_>, slots: SlotSet) -> String {
    let problem = Problem { kind: ProblemKind::Unassigned, nodes: Vec::new(), slots };
    let fact = problem.describe(&deployment.directory(Dur::ZERO));
    // redis-cli lists only the nodes that it reaches.
    if roster.tables.views.iter().all(|view| view.is_check) {
        return tr!("{fact} among the listed nodes", "在列出的节点中，{fact}");
    }
    fact
}

/// Gives a master a key of a slot that `owner` has. The slot stays open.
fn import_key(deployment: &mut Deployment, master: usize, slot: u16, owner: usize) {
    let owner = deployment.simulated_name(owner);
    deployment.prepare(master, &format!("CLUSTER SETSLOT {slot} IMPORTING {{{owner}.id}}"));
    deployment.prepare(master, "ASKING");
    deployment.prepare(master, &format!("SET {{{}}}moved 1", tag_of(slot)));
}

/// Gives a key to each master that has some, or may have, in a slot which is open or has no owner.
fn add_keys(deployment: &mut Deployment, shards: &ShardLayout) {
    for slot in deployment.doubts.slots.clone().iter() {
        let owner = shards.layout.iter().position(|node| node.slots.contains(slot));
        let Some(owner) = owner else { continue };
        let holders = deployment.indices_where(|node| node.keys_in(slot) > Some(0));
        let masters =
            holders.iter().map(|&holder| deployment.nodes[holder].master.unwrap_or(holder));
        let mut masters = BTreeSet::from_iter(masters);
        if !deployment.nodes[owner].is_running() || shards.unaccounted_keys.contains_key(&owner) {
            masters.insert(owner);
        }
        for node in masters {
            if node == owner {
                deployment.prepare(node, &format!("SET {{{}}}left 1", tag_of(slot)));
            } else {
                import_key(deployment, node, slot, owner);
                deployment.prepare(node, &format!("CLUSTER SETSLOT {slot} STABLE"));
            }
        }
    }
}

/// A former master, and its successor.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Replacement {
    old: usize,
    new: usize,
}

/// Returns the former masters that an importing node still takes for the owner of a slot, each with
/// its successor. A node ignores what others say about a slot that it imports.
fn replaced_sources(deployment: &Deployment, roster: &ClusterRoster<'_>) -> BTreeSet<Replacement> {
    let mut sources = BTreeSet::new();
    for table in roster.tables.views.iter().map(|view| view.table) {
        for open in table.myself().iter().flat_map(|line| &line.open) {
            let OpenSlot::Importing(slot, _) = *open else { continue };
            let owner = table.nodes.iter().find(|line| slots_of(line).contains(slot));
            let Some(old) = owner.and_then(|line| roster.find(line.name)) else { continue };
            sources.extend(deployment.nodes[old].master.map(|new| Replacement { old, new }));
        }
    }
    sources
}

/// `sources` are from [`replaced_sources`]. The former masters lead their shards meanwhile.
fn add_open_slots(
    deployment: &mut Deployment,
    roster: &ClusterRoster<'_>,
    shards: &ShardLayout,
    sources: &BTreeSet<Replacement>,
) {
    let mut nodes = Vec::new();
    let mut slots = SlotSet::default();
    for node in 0..deployment.nodes.len() {
        let Some(line) = roster.best_line(node).filter(|line| !line.open.is_empty()) else {
            continue;
        };
        nodes.push(node);
        for open in line.open.iter().take(MAX_SLOTS) {
            slots.insert(open.slot());
            let master = deployment.nodes[node].master.unwrap_or(node);
            let Some(other) = other_end(deployment, roster, master, open) else { continue };
            // A slot that has changed hands stays open, but cannot be opened in the same way.
            let slot = open.slot();
            let owns = shards.layout[master].slots.contains(slot) && slots_of(line).contains(slot);
            let state = if owns { "MIGRATING" } else { "IMPORTING" };
            let peer = deployment.simulated_name(interim_master(sources, other));
            let command = format!("CLUSTER SETSLOT {slot} {state} {{{peer}.id}}");
            deployment.prepare(interim_master(sources, master), &command);
            // Only the target's own line shows its half. If it is silent, it may have keys.
            if owns && roster.own_line(other).is_none() {
                import_key(deployment, other, slot, master);
            }
        }
    }
    add_problem(deployment, ProblemKind::OpenSlots, &nodes, slots);
}

/// Returns the node that leads the shard of a master while the slots are opened.
fn interim_master(sources: &BTreeSet<Replacement>, master: usize) -> usize {
    sources.iter().find(|it| it.new == master).map_or(master, |it| it.old)
}

/// Returns the master at the other end of a migration. The named node may have been replaced by its
/// replica. If it has been forgotten, any other master will do.
fn other_end(
    deployment: &Deployment,
    roster: &ClusterRoster<'_>,
    master: usize,
    open: &OpenSlot,
) -> Option<usize> {
    let (OpenSlot::Migrating(_, id) | OpenSlot::Importing(_, id)) = *open;
    let named = roster.find(id).map(|node| deployment.nodes[node].master.unwrap_or(node));
    named.into_iter().chain(deployment.masters()).find(|&other| other != master)
}

/// Names the replicas whose line has `-` for the master, unless other trouble may explain that.
fn add_unknown_masters(deployment: &mut Deployment, roster: &ClusterRoster<'_>) {
    let lacks_master = |line: &NodeLine| line.flags.has(NodeFlags::SLAVE) && line.master.is_none();
    let mut replicas = deployment.indices_where(ObservedNode::is_running);
    replicas.retain(|&node| roster.lines(node).any(|(_, line)| lacks_master(line)));
    if deployment.findings.facts.is_empty() {
        deployment.add_fact_about(&replicas, |names| {
            tr!(
                "a table has no master for {names}, as after CLUSTER FORGET",
                "有的节点表里没有 {names} 的主节点，执行 CLUSTER FORGET 之后就会这样"
            )
        });
    }
}

/// The slots that a reset node still claims.
struct StaleClaims {
    slots: SlotSet,
    /// The slot of the keys in the files of the simulated node.
    loaded: u16,
}

/// Returns `None` if the node claims nothing, or if its epoch is too low to matter.
fn stale_claims(
    deployment: &Deployment,
    roster: &ClusterRoster<'_>,
    node: usize,
) -> Option<StaleClaims> {
    let master = deployment.nodes[node].master?;
    let line = roster.own_line(node)?;
    if line.slots.is_empty() || line.epoch < roster.best_line(master)?.epoch {
        return None;
    }
    let head = &deployment.nodes[master];
    let loaded = key_slot(head.served.tag().as_bytes());
    head.heads_shard().then(|| StaleClaims { slots: slots_of(line), loaded })
}

/// Resets a node. If it has stale claims, it keeps them, and its keys.
fn reset(deployment: &mut Deployment, roster: &ClusterRoster<'_>, node: usize) {
    let Some(StaleClaims { slots, loaded }) = stale_claims(deployment, roster, node) else {
        deployment.send_last(node, "CLUSTER RESET");
        return;
    };
    // A reset leaves the files, and a node claims the slots of the keys that it loads.
    deployment.replay.consequences.push(deployment.command(node, "CLUSTER RESET"));
    deployment
        .replay
        .consequences
        .push(Action::Restart { node: deployment.simulated_name(node), wipe: false });
    deployment.replay.age = deployment.replay.age.max(Dur::secs(1));
    let slots: Vec<String> = slots.iter().map(|slot| slot.to_string()).collect();
    deployment.send_last(node, &format!("CLUSTER DELSLOTS {loaded}"));
    deployment.send_last(node, &format!("CLUSTER ADDSLOTS {}", slots.join(" ")));
}

/// Returns the other members that a node's table lacks.
fn unknown_to(roster: &ClusterRoster<'_>, node: usize) -> BTreeSet<usize> {
    let view = roster.tables.views.get(table_of(roster, node));
    let Some(view) = view.filter(|view| !view.is_check) else { return BTreeSet::new() };
    let mut unknown = BTreeSet::new();
    for (other, member) in roster.members.iter().enumerate() {
        if other != node && view.line(member.id).is_none() && !member.is_leftover() {
            unknown.insert(other);
        }
    }
    unknown
}

fn add_strangers(deployment: &mut Deployment, roster: &ClusterRoster<'_>) {
    let mut strangers = BTreeSet::new();
    let running = deployment.indices_where(|node| node.is_running() && !node.faults.is_emptied);
    let missing = BTreeMap::from_iter(running.into_iter().map(|it| (it, unknown_to(roster, it))));
    for (&node, unknown) in &missing {
        let is_idle =
            !deployment.nodes[node].heads_shard() && deployment.nodes[node].master.is_none();
        let has_stale_claims = deployment.nodes[node].master.is_some() && roster.is_loner(node);
        if is_idle && unknown.len() > 1 || has_stale_claims {
            reset(deployment, roster, node);
            strangers.insert(node);
            continue;
        }
        for &other in unknown {
            // Where CLUSTER FORGET spreads, a node that some still know has not been forgotten.
            let spreads = deployment.nodes[node].spec.rules.cluster.forget_gossiped;
            if !spreads || !is_still_known(deployment, &missing, other) {
                let line = format!("CLUSTER FORGET {{{}.id}}", deployment.simulated_name(other));
                deployment.send_last(node, &line);
            }
            if roster.members[other].id.is_some() {
                strangers.insert(other);
            }
        }
    }
    add_problem(deployment, ProblemKind::Strangers, &Vec::from_iter(strangers), SlotSet::default());
}

/// Returns whether another node still lists `node`, apart from its replicas. `missing` has the
/// members that each table lacks.
fn is_still_known(
    deployment: &Deployment,
    missing: &BTreeMap<usize, BTreeSet<usize>>,
    node: usize,
) -> bool {
    missing.iter().any(|(&peer, unknown)| {
        peer != node && deployment.nodes[peer].master != Some(node) && !unknown.contains(&node)
    })
}
