//! Reads the state of a cluster from the tables of its nodes.

mod facts;
mod keys;
mod members;
mod node;
mod roster;
mod shards;
mod tables;
pub(super) mod tags;
mod views;

use super::Assumptions;
use super::deployment::{Citation, Deployment};
use super::node::{ObservedNode, Presence};
use super::takeover::is_stuck;
use crate::base::Dur;
use crate::operate::what_if::evidence::{Evidence, SlotClaims};
use crate::redis::bus::failover::is_too_old;
use crate::redis_output::{NodeFlags, NodeLine};
use crate::slot::SLOTS;
use crate::world::plan::Formation;
use facts::{Caveat, ClusterFact, NodeFact, UnlistedSign};
use roster::ClusterRoster;
use shards::ShardLayout;
pub(super) use tables::slots_of;
use tables::{TableView, count_slots};

const FULL_COVERAGE: &str = "cluster-require-full-coverage";
/// Longer times in a reply count as this many seconds, so that they cannot overflow.
const MAX_AGE_S: i64 = 1 << 32;

pub(super) fn read_deployment(evidence: &Evidence, assumed: &Assumptions) -> Deployment {
    let mut roster = ClusterRoster::of(evidence);
    let shards = ShardLayout::of(&mut roster);
    let mut nodes = node::all(&roster, &shards, evidence, assumed);
    if roster.is_divided() {
        for node in &mut nodes {
            node.faults.is_contested = false;
        }
        return Deployment { is_divided: true, ..Deployment::new(nodes, Formation::None) };
    }
    if shards.claims.slots.is_empty() {
        let mut deployment = Deployment::new(nodes, Formation::None);
        let has_met = roster.tables.views.iter().any(|view| view.table.nodes.len() > 1);
        let fact = if has_met { ClusterFact::MetWithoutSlots } else { ClusterFact::NeverCreated };
        fact.add_to(&mut deployment);
        return deployment;
    }
    let mut deployment = Deployment::new(nodes, shards.formation());
    if shards.has_gap {
        deployment.is_cut_short = !deployment.is_complete();
    }
    deployment.is_coverage_unknown = roster.tables.views.iter().any(lacks_coverage)
        && deployment.nodes.iter().all(|node| node.field(FULL_COVERAGE).is_none());
    deployment.doubts.slots = SlotClaims::of(evidence.witnesses.iter()).in_doubt();
    add_eligibility(&mut deployment, &roster);
    add_links(&mut deployment, &roster);
    add_age(&mut deployment, &roster, Dur::ms(assumed.node_timeout_ms));
    add_stale_tables(&mut deployment, &roster);
    keys::add(&mut deployment, &roster, &shards);
    deployment.add_broken_links();
    add_facts(&mut deployment, &roster);
    views::add(&mut deployment, &roster, &shards);
    add_signs_of_others(&mut deployment, evidence);
    add_gaps(&mut deployment, &shards, evidence);
    add_bus_ports(&mut deployment, &roster);
    add_leftovers(&mut deployment);
    deployment
}

/// Says what it may mean that no table has a whole range of slots.
fn add_gaps(deployment: &mut Deployment, shards: &ShardLayout, evidence: &Evidence) {
    let holds_keys = |node: &ObservedNode| {
        deployment.doubts.slots.iter().any(|slot| node.keys_in(slot) > Some(0))
    };
    if shards.has_gap
        && !deployment.nodes.iter().any(holds_keys)
        && shards.unaccounted_keys.is_empty()
    {
        Caveat::UnlistedOwner.add_to(deployment);
    }
    if deployment.is_cut_short && evidence.gap.is_none() {
        Caveat::IncompleteText.add_to(deployment);
    }
    if shards.has_gap && deployment.nodes.len() == 1 {
        ClusterFact::OnlyOneNode.add_to(deployment);
    }
}

fn add_leftovers(deployment: &mut Deployment) {
    // Leftovers are common, and harmless enough not to get in the way of a quick look.
    if deployment.is_complete()
        || !deployment.findings.facts.is_empty()
        || !deployment.absences().is_empty()
    {
        let leftovers = deployment.indices_where(|node| node.presence == Presence::Gone);
        NodeFact::Leftover.add_to(deployment, &leftovers);
    }
}

/// Adds the signs that a bus port cannot be reached.
fn add_bus_ports(deployment: &mut Deployment, roster: &ClusterRoster<'_>) {
    // In a cluster without other trouble, a handshake only means that a node is joining.
    let handshake = roster.tables.all_lines().find(|line| line.flags.has(NodeFlags::HANDSHAKE));
    if let Some(line) = handshake
        && (!deployment.findings.facts.is_empty() || deployment.nodes.len() == 1)
    {
        let port = if line.cport > 0 { line.cport } else { line.usual_bus_port() };
        ClusterFact::UnfinishedHandshake { host: &line.ip, port }.add_to(deployment);
    }
    let lines = || roster.tables.all_lines().filter(|line| line.cport > 0);
    let is_usual = |line: &NodeLine| line.cport == line.usual_bus_port();
    if let Some(line) = lines().find(|line| is_flagged(line) && !is_usual(line))
        && lines().any(is_usual)
    {
        ClusterFact::UnusualBusPort(line).add_to(deployment);
    }
}

fn is_flagged(line: &NodeLine) -> bool {
    line.flags.has(NodeFlags::PFAIL) || line.flags.has(NodeFlags::FAIL)
}

/// Returns whether a table has slots without an owner, or whose owner has failed.
fn lacks_coverage(view: &TableView<'_>) -> bool {
    let served = view.table.nodes.iter().filter(|line| !line.flags.has(NodeFlags::FAIL));
    !view.is_check && served.map(count_slots).sum::<u32>() < SLOTS.into()
}

/// Finds the replicas that will not take over by themselves.
fn add_eligibility(deployment: &mut Deployment, roster: &ClusterRoster) {
    let lost = deployment.indices_where(|node| !node.is_running() || node.faults.is_emptied);
    for (i, node) in deployment.nodes.iter_mut().enumerate() {
        let declines = roster.lines(i).any(|(_, line)| line.flags.has(NodeFlags::NOFAILOVER));
        node.conf().cluster_replica_no_failover = declines;
        let age = node.number("master_link_down_since_seconds").unwrap_or(0);
        let is_orphan = node.master.is_some_and(|master| lost.contains(&master));
        node.faults.is_too_old =
            is_orphan && is_too_old(&node.spec.conf, age.clamp(0, MAX_AGE_S) as u64);
    }
}

fn add_signs_of_others(deployment: &mut Deployment, evidence: &Evidence) {
    let replaced =
        deployment.indices_where(|node| node.faults.is_emptied && node.contact.id.is_none());
    if !replaced.is_empty() {
        UnlistedSign::AddressTaken(replaced).add_to(deployment);
    }
    let moved = deployment.indices_where(|node| node.faults.has_moved);
    let silent =
        deployment.indices_where(|node| !node.is_running() && node.presence != Presence::Gone);
    if !moved.is_empty() && !silent.is_empty() {
        UnlistedSign::MayHaveMoved { moved, silent }.add_to(deployment);
    }
    for master in deployment.masters() {
        let Some(replies) = deployment.nodes[master].replies else { continue };
        let connected = evidence.witnesses[replies].connected_replicas().len();
        let listed = deployment.replicas(master).len();
        if connected > listed && deployment.is_troubled(master) {
            UnlistedSign::MoreReplicas { master, connected, listed }.add_to(deployment);
        }
    }
}

fn add_links(deployment: &mut Deployment, roster: &ClusterRoster) {
    for (i, node) in deployment.nodes.iter().enumerate() {
        if !node.is_running() || node.faults.is_emptied || node.faults.has_moved {
            continue;
        }
        for (view, line) in roster.lines(i) {
            if let Some(viewer) =
                roster.writer(view).filter(|&viewer| deployment.nodes[viewer].is_running())
                && !view.gets_replies_from(line)
            {
                deployment.cuts.insert((viewer, i));
            }
        }
    }
}

/// Finds out whether the cluster has had the time to replace its lost masters.
fn add_age(deployment: &mut Deployment, roster: &ClusterRoster, timeout: Dur) {
    let silence = |(view, line): (&TableView, &NodeLine)| {
        let least = if is_flagged(line) { timeout } else { Dur::ZERO };
        (!view.gets_replies_from(line)).then(|| view.silence(line).max(least))
    };
    let age_of = |node: usize| roster.lines(node).filter_map(silence).max();
    // By then, nodes have agreed and held an election, if they ever will.
    let settled = timeout * 2 + Dur::secs(5);
    let lost = deployment
        .indices_where(|node| node.heads_shard() && (!node.is_running() || node.faults.is_emptied));
    deployment.replay.age = settled;
    for master in lost {
        let age = age_of(master).unwrap_or_default();
        let is_noticed = roster.lines(master).all(|(_, line)| is_flagged(line));
        let is_listed = roster.members[master].id.is_some();
        if age < settled && is_listed && !(is_noticed && is_stuck(deployment, master)) {
            deployment.wait_for(settled - age);
        }
        if deployment.findings.citation.is_none() {
            deployment.findings.citation = cite_lost_master(roster, master);
        }
    }
}

/// Returns the gravest line in which another node shows a master as silent, and with its slots.
fn cite_lost_master(roster: &ClusterRoster, master: usize) -> Option<Citation> {
    let lines = roster.lines(master);
    let owning =
        lines.filter(|(view, line)| !line.slots.is_empty() && !view.gets_replies_from(line));
    let (view, line) = owning.max_by_key(|(_, line)| line.flags.has(NodeFlags::FAIL))?;
    let NodeLine { ip, port, cport, flags, .. } = line;
    Some(Citation { witness: roster.writer(view)?, line: format!("{ip}:{port}@{cport} {flags}") })
}

/// Names the masters that may be down only because their own table gives slots to a failed node.
fn add_stale_tables(deployment: &mut Deployment, roster: &ClusterRoster) {
    for view in &roster.tables.views {
        let Some(master) = roster.writer(view) else { continue };
        let writer = &deployment.nodes[master];
        let may_be_down = writer.faults.sees_cluster_down || deployment.is_coverage_unknown;
        if !may_be_down || !writer.heads_shard() {
            continue;
        }
        for line in &view.table.nodes {
            if line.flags.has(NodeFlags::FAIL)
                && !line.slots.is_empty()
                && let Some(failed) = roster.find(line.name)
                && !deployment.nodes[failed].heads_shard()
            {
                ClusterFact::StaleTable { master, failed, slots: count_slots(line) }
                    .add_to(deployment);
            }
        }
    }
}

fn add_facts(deployment: &mut Deployment, roster: &ClusterRoster) {
    if deployment.is_witness_alone() {
        // The facts so far follow from this one.
        deployment.findings.facts.clear();
        let witnesses = deployment.indices_where(|node| node.is_witness);
        NodeFact::ReachesNobody.add_to(deployment, &witnesses);
    }
    add_emptied_nodes(deployment);
    let moved = deployment.indices_where(|node| node.faults.has_moved);
    NodeFact::KnownByOldAddress.add_to(deployment, &moved);
    let orphans =
        Vec::from_iter(roster.unlisted().iter().flat_map(|&master| deployment.replicas(master)));
    NodeFact::FollowedUnlistedMaster.add_to(deployment, &orphans);
}

fn add_emptied_nodes(deployment: &mut Deployment) {
    let mut masters = deployment.indices_where(|node| node.faults.is_emptied && node.heads_shard());
    for &master in &masters {
        let replicas = deployment.replicas(master);
        let is_empty = |&replica: &usize| deployment.nodes[replica].keys() == Some(0);
        if !replicas.is_empty() && replicas.iter().all(is_empty) {
            ClusterFact::DataGone { master, replicas }.add_to(deployment);
        }
    }
    let renamed =
        deployment.indices_where(|node| node.faults.is_emptied && node.contact.id.is_some());
    NodeFact::CameBackAsNew.add_to(deployment, &renamed);
    masters.retain(|&master| deployment.nodes[master].contact.id.is_none());
    NodeFact::LostAddress.add_to(deployment, &masters);
}
