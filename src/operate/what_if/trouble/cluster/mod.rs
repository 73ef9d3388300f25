//! Reads the state of a cluster from the tables of its nodes.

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
use crate::what_if::evidence::{Evidence, SlotClaims};
use engine::base::{Dur, tr};
use engine::redis::bus::failover::is_too_old;
use engine::redis_output::{NodeFlags, NodeLine};
use engine::world::plan::Formation;
use roster::ClusterRoster;
use shards::ShardLayout;
use slot::SLOTS;
use support::counted;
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
        deployment.findings.facts.push(describe_unformed(&roster));
        return deployment;
    }
    let mut deployment = Deployment::new(nodes, shards.formation());
    if shards.has_gap {
        deployment.is_cut_short = !deployment.is_complete();
    }
    deployment.is_coverage_unknown = roster.tables.views.iter().any(lacks_coverage)
        && deployment.nodes.iter().all(|node| node.fields.flag(FULL_COVERAGE).is_none());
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

/// Says how to go on with nodes of which none has a slot.
fn describe_unformed(roster: &ClusterRoster<'_>) -> String {
    let has_met = roster.tables.views.iter().any(|view| view.table.nodes.len() > 1);
    if has_met {
        tr!(
            "no slot is assigned, but the nodes know each other, so `redis-cli --cluster \
             create` would refuse them. Use CLUSTER ADDSLOTSRANGE and CLUSTER REPLICATE",
            "没有分配任何槽，但各节点已经互相认识，所以 `redis-cli --cluster create` 会拒绝它们。\
             请使用 CLUSTER ADDSLOTSRANGE 和 CLUSTER REPLICATE"
        )
    } else {
        tr!(
            "no slot is assigned: `redis-cli --cluster create` makes a cluster of three \
             or more nodes",
            "没有分配任何槽：用 `redis-cli --cluster create` 可以把三个或更多节点组成集群"
        )
    }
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
        deployment.findings.caveats.push(tr!(
            "a master that is not listed may have had these slots, and their keys",
            "这些槽和其中的键，可能原本属于一个没有列出的主节点"
        ));
    }
    if deployment.is_cut_short && evidence.gap.is_none() {
        let caveat = tr!("the text may lack lines of the reply", "文本可能缺少回复中的某些行");
        deployment.findings.caveats.push(caveat);
    }
    if shards.has_gap && deployment.nodes.len() == 1 {
        deployment.findings.facts.push(tr!("no other node is listed", "没有列出其他节点"));
    }
}

fn add_leftovers(deployment: &mut Deployment) {
    // Leftovers are common, and harmless enough not to get in the way of a quick look.
    if deployment.is_complete()
        || !deployment.findings.facts.is_empty()
        || !deployment.absences().is_empty()
    {
        let leftovers = deployment.indices_where(|node| node.presence == Presence::Gone);
        deployment.add_fact_about(&leftovers, |names| {
            tr!(
                "the tables still list {names}, but no node has such an id. That breaks some \
                 clients, and CLUSTER FORGET removes it",
                "节点表里还留着 {names}，但已经没有节点使用这样的 ID。\
                 这会让一些客户端出错，可以用 CLUSTER FORGET 删除"
            )
        });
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
        let host = &line.ip;
        deployment.findings.facts.push(tr!(
            "the handshake with {host} on bus port {port} has not finished",
            "与 {host} 在总线端口 {port} 上的握手还没有完成"
        ));
    }
    let lines = || roster.tables.all_lines().filter(|line| line.cport > 0);
    let is_usual = |line: &NodeLine| line.cport == line.usual_bus_port();
    if let Some(line) = lines().find(|line| is_flagged(line) && !is_usual(line))
        && lines().any(is_usual)
    {
        let NodeLine { ip, port, cport, .. } = line;
        deployment.findings.facts.push(tr!(
            "{ip}:{port} has the unusual bus port {cport}",
            "{ip}:{port} 的总线端口是 {cport}，与通常的不同"
        ));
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
        let names = deployment.names(&replaced);
        deployment.findings.signs_of_others.push(tr!(
            "another node answers at the address of {names}, which has lost its nodes.conf or has \
             moved. If it came back empty, its replicas may have copied that",
            "{names} 的地址上是另一个节点在应答：它要么丢了 nodes.conf，要么换了地址。\
             如果它是以空数据重启的，从节点可能已经照搬了空数据"
        ));
    }
    let moved = deployment.indices_where(|node| node.faults.has_moved);
    let silent =
        deployment.indices_where(|node| !node.is_running() && node.presence != Presence::Gone);
    if !moved.is_empty() && !silent.is_empty() {
        let moved = deployment.names(&moved);
        let silent = deployment.names(&silent);
        deployment.findings.signs_of_others.push(tr!(
            "the address of {moved} has changed, so {silent} may run at new addresses too",
            "{moved} 的地址变了，所以 {silent} 也可能在新的地址上运行"
        ));
    }
    for master in deployment.masters() {
        let Some(replies) = deployment.nodes[master].replies else { continue };
        let connected = evidence.witnesses[replies].connected_replicas().len();
        let listed = deployment.replicas(master).len();
        if connected > listed && deployment.is_troubled(master) {
            let name = deployment.names(&[master]);
            deployment.findings.signs_of_others.push(tr!(
                "{connected} replicas are connected to {name}, but the tables list only {listed}",
                "有 {connected} 个从节点连着 {name}，节点表里却只有 {listed} 个"
            ));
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
                let master = deployment.names(&[master]);
                let failed = deployment.names(&[failed]);
                let slots = counted(count_slots(line), "slot", "个槽");
                deployment.findings.facts.push(tr!(
                    "the table of {master} still gives {slots} to the failed node {failed}",
                    "{master} 的节点表仍把 {slots}分给已故障的 {failed}"
                ));
            }
        }
    }
}

fn add_facts(deployment: &mut Deployment, roster: &ClusterRoster) {
    if deployment.is_witness_alone() {
        // The facts so far follow from this one.
        deployment.findings.facts.clear();
        let witnesses = deployment.indices_where(|node| node.is_witness);
        deployment.add_fact_about(&witnesses, |names| {
            tr!("{names} reaches no other node", "{names} 连不上任何其他节点")
        });
    }
    add_emptied_nodes(deployment);
    let moved = deployment.indices_where(|node| node.faults.has_moved);
    deployment.add_fact_about(&moved, |names| {
        tr!("the other nodes have an old address of {names}", "其他节点记录的是 {names} 的旧地址")
    });
    let orphans =
        Vec::from_iter(roster.unlisted().iter().flat_map(|&master| deployment.replicas(master)));
    deployment.add_fact_about(&orphans, |names| {
        tr!(
            "{names} followed a master that is not listed, and may have the only copy of its data",
            "{names} 跟随的主节点不在节点表中，它们可能存有唯一的一份数据"
        )
    });
}

fn add_emptied_nodes(deployment: &mut Deployment) {
    let mut masters = deployment.indices_where(|node| node.faults.is_emptied && node.heads_shard());
    for &master in &masters {
        let replicas = deployment.replicas(master);
        let is_empty = |&replica: &usize| deployment.nodes[replica].keys() == Some(0);
        if !replicas.is_empty() && replicas.iter().all(is_empty) {
            let master = deployment.names(&[master]);
            let replicas = deployment.names(&replicas);
            deployment.findings.facts.push(tr!(
                "{master} came back empty, and there are no keys on {replicas} either, so the data \
                 of this shard is gone. It takes a backup to restore it",
                "{master} 重启后没有数据，{replicas} 上也没有任何键，所以这个分片的数据已经丢失，\
                 只能从备份恢复"
            ));
        }
    }
    let renamed =
        deployment.indices_where(|node| node.faults.is_emptied && node.contact.id.is_some());
    deployment.add_fact_about(&renamed, |names| {
        tr!(
            "{names} came back as a new node, without data",
            "{names} 以新节点的身份回来了，没有数据"
        )
    });
    masters.retain(|&master| deployment.nodes[master].contact.id.is_none());
    deployment.add_fact_about(&masters, |names| {
        tr!(
            "the master {names} has no address (`noaddr`): a node with another id answered \
             there, as after the loss of nodes.conf",
            "主节点 {names} 没有地址（`noaddr`）：在原地址上回复的是另一个 ID 的节点，\
             比如 nodes.conf 丢失之后"
        )
    });
}
