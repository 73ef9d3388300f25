//! Reads the picture of a cluster from the tables of its nodes.

mod keys;
mod members;
mod node;
mod roster;
mod shards;
mod tables;
mod tags;
mod views;

use super::Assumptions;
use super::causes::is_stuck;
use super::node::{PicturedNode, Presence};
use super::picture::{Citation, Picture};
use crate::base::{Dur, tr};
use crate::redis::bus::failover::is_too_old;
use crate::redis_output::{NodeFlags, NodeLine};
use crate::report::counted;
use crate::slot::SLOTS;
use crate::what_if::evidence::{Evidence, SlotClaims};
use crate::world::plan::Formation;
use roster::ClusterRoster;
use shards::ShardLayout;
pub(super) use tables::slots_of;
use tables::{TableView, count_slots};

const FULL_COVERAGE: &str = "cluster-require-full-coverage";

pub(super) fn picture(evidence: &Evidence, assumed: &Assumptions) -> Picture {
    let mut roster = ClusterRoster::of(evidence);
    let shards = ShardLayout::of(&mut roster);
    let mut nodes = node::all(&roster, &shards, evidence, assumed);
    if roster.is_divided() {
        for node in &mut nodes {
            node.faults.is_contested = false;
        }
        return Picture { is_divided: true, ..Picture::new(nodes, Formation::None) };
    }
    if shards.claims.slots.is_empty() {
        let mut picture = Picture::new(nodes, Formation::None);
        picture.facts.push(describe_empty_cluster(&roster));
        return picture;
    }
    let mut picture = Picture::new(nodes, shards.formation());
    if shards.has_gap {
        picture.is_cut_short = !picture.is_complete();
    }
    picture.is_coverage_unknown = roster.tables.views.iter().any(lacks_coverage)
        && picture.nodes.iter().all(|node| node.field(FULL_COVERAGE).is_none());
    picture.slots_in_doubt = SlotClaims::of(evidence.witnesses.iter()).in_doubt();
    add_eligibility(&mut picture, &roster);
    add_links(&mut picture, &roster);
    add_age(&mut picture, &roster, Dur::ms(assumed.node_timeout_ms));
    add_stale_tables(&mut picture, &roster);
    keys::add(&mut picture, &roster, &shards);
    picture.add_broken_links();
    add_facts(&mut picture, &roster);
    views::add(&mut picture, &roster, &shards);
    add_signs_of_others(&mut picture, evidence);
    add_gaps(&mut picture, &shards, evidence);
    if !picture.facts.is_empty() || picture.nodes.len() == 1 {
        picture.facts.extend(unanswered_handshake(&roster));
    }
    picture.facts.extend(unusual_bus_port(&roster));
    add_leftovers(&mut picture);
    picture
}

fn describe_empty_cluster(roster: &ClusterRoster<'_>) -> String {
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
fn add_gaps(picture: &mut Picture, shards: &ShardLayout, evidence: &Evidence) {
    let holds_keys =
        |node: &PicturedNode| picture.slots_in_doubt.iter().any(|s| node.keys_in(s) > Some(0));
    if shards.has_gap && !picture.nodes.iter().any(holds_keys) && shards.unaccounted_keys.is_empty()
    {
        picture.caveats.push(tr!(
            "a master that is not listed may have had these slots, and their keys",
            "这些槽和其中的键，可能原本属于一个没有列出的主节点"
        ));
    }
    if picture.is_cut_short && evidence.gap.is_none() {
        picture.caveats.push(tr!(
            "the text may be incomplete: check that it has all lines of the reply",
            "文本可能不完整：请确认回复的每一行都在其中"
        ));
    }
    if shards.has_gap && picture.nodes.len() == 1 {
        picture.facts.push(tr!(
            "no other node is listed. If the cluster is new, check that its creation has finished, \
             and that the bus ports can be reached",
            "没有列出其他节点。如果是新建的集群，请确认创建已经完成，并且总线端口能连通"
        ));
    }
}

fn add_leftovers(picture: &mut Picture) {
    // Leftovers are common, and harmless enough not to get in the way of a quick look.
    if picture.is_complete() || !picture.facts.is_empty() || !picture.absences().is_empty() {
        picture.add_fact(
            |node| node.presence == Presence::Gone,
            |names| {
                tr!(
                    "the tables still list {names}, but no node has such an id. That breaks some \
                     clients, and CLUSTER FORGET removes it",
                    "节点表里还留着 {names}，但已经没有节点使用这样的 ID。\
                     这会让一些客户端出错，可以用 CLUSTER FORGET 删除"
                )
            },
        );
    }
}

/// Describes a node that has been met, and has not answered.
fn unanswered_handshake(roster: &ClusterRoster<'_>) -> Option<String> {
    let mut lines = roster.tables.all_lines();
    let line = lines.find(|line| line.flags.has(NodeFlags::HANDSHAKE))?;
    let host = &line.ip;
    let port = if line.cport > 0 { line.cport } else { usual_bus_port(line) };
    Some(tr!(
        "the handshake with {host} has not finished. Check that its bus port is {port}, and can be \
         reached",
        "与 {host} 的握手还没有完成。请确认它的总线端口是 {port}，并且能连上"
    ))
}

/// Describes a silent node whose bus port is not where others have theirs.
fn unusual_bus_port(roster: &ClusterRoster<'_>) -> Option<String> {
    let lines = || roster.tables.all_lines().filter(|it| it.cport > 0);
    let is_usual = |line: &NodeLine| line.cport == usual_bus_port(line);
    let NodeLine { ip, port, cport, .. } = lines().find(|it| is_flagged(it) && !is_usual(it))?;
    lines().any(is_usual).then(|| {
        tr!(
            "{ip}:{port} has the unusual bus port {cport}. Check that the others can reach it",
            "{ip}:{port} 的总线端口是 {cport}，与通常的不同。请确认其他节点能连上这个端口"
        )
    })
}

fn usual_bus_port(line: &NodeLine) -> u16 {
    line.port.saturating_add(10_000)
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
fn add_eligibility(picture: &mut Picture, roster: &ClusterRoster) {
    let lost = picture.indices_where(|node| !node.is_running() || node.faults.is_emptied);
    for (i, node) in picture.nodes.iter_mut().enumerate() {
        let declines = roster.lines(i).any(|(_, line)| line.flags.has(NodeFlags::NOFAILOVER));
        node.conf().cluster_replica_no_failover = declines;
        let age = node.number("master_link_down_since_seconds").unwrap_or(0);
        let is_orphan = node.master.is_some_and(|master| lost.contains(&master));
        node.faults.is_too_old =
            is_orphan && is_too_old(&node.spec.conf, age.clamp(0, 1 << 32) as u64);
    }
}

fn add_signs_of_others(picture: &mut Picture, evidence: &Evidence) {
    let replaced = picture.indices_where(|node| node.faults.is_emptied && node.entry.id.is_none());
    if !replaced.is_empty() {
        let names = picture.names(&replaced);
        picture.signs_of_others.push(tr!(
            "another node answers at the address of {names}, which has lost its nodes.conf or has \
             moved. If it came back empty, its replicas may have copied that",
            "{names} 的地址上是另一个节点在应答：它要么丢了 nodes.conf，要么换了地址。\
             如果它是以空数据重启的，从节点可能已经照搬了空数据"
        ));
    }
    let moved = picture.indices_where(|node| node.faults.has_moved);
    let silent =
        picture.indices_where(|node| !node.is_running() && node.presence != Presence::Gone);
    if !moved.is_empty() && !silent.is_empty() {
        let moved = picture.names(&moved);
        let silent = picture.names(&silent);
        picture.signs_of_others.push(tr!(
            "the address of {moved} has changed, so {silent} may run at new addresses too",
            "{moved} 的地址变了，所以 {silent} 也可能在新的地址上运行"
        ));
    }
    for master in picture.masters() {
        let Some(replies) = picture.nodes[master].replies else { continue };
        let connected = evidence.witnesses[replies].connected_replicas().len();
        let listed = picture.replicas(master).len();
        if connected > listed && picture.is_troubled(master) {
            let name = picture.names(&[master]);
            picture.signs_of_others.push(tr!(
                "{connected} replicas are connected to {name}, but the tables list only {listed}",
                "有 {connected} 个从节点连着 {name}，节点表里却只有 {listed} 个"
            ));
        }
    }
}

fn add_links(picture: &mut Picture, roster: &ClusterRoster) {
    for (i, node) in picture.nodes.iter().enumerate() {
        if !node.is_running() || node.faults.is_emptied || node.faults.has_moved {
            continue;
        }
        for (view, line) in roster.lines(i) {
            if let Some(viewer) =
                roster.writer(view).filter(|&viewer| picture.nodes[viewer].is_running())
                && !view.gets_replies_from(line)
            {
                picture.cuts.insert((viewer, i));
            }
        }
    }
}

/// Finds out whether the cluster has had the time to replace its lost masters.
fn add_age(picture: &mut Picture, roster: &ClusterRoster, timeout: Dur) {
    let silence = |(view, line): (&TableView, &NodeLine)| {
        let least = if is_flagged(line) { timeout } else { Dur::ZERO };
        (!view.gets_replies_from(line)).then(|| view.silence(line).max(least))
    };
    let age_of = |node: usize| roster.lines(node).filter_map(silence).max();
    // By then, nodes have agreed and held an election, if they ever will.
    let settled = timeout * 2 + Dur::secs(5);
    let lost = picture
        .indices_where(|node| node.heads_shard() && (!node.is_running() || node.faults.is_emptied));
    picture.replay.age = settled;
    for master in lost {
        let age = age_of(master).unwrap_or_default();
        let is_noticed = roster.lines(master).all(|(_, line)| is_flagged(line));
        let is_listed = roster.members[master].id.is_some();
        if age < settled && is_listed && !(is_noticed && is_stuck(picture, master)) {
            picture.wait_for(settled - age);
        }
        let owning = roster
            .lines(master)
            .filter(|(view, line)| !line.slots.is_empty() && !view.gets_replies_from(line));
        let Some((view, line)) = owning.max_by_key(|(_, line)| line.flags.has(NodeFlags::FAIL))
        else {
            continue;
        };
        let Some(witness) = roster.writer(view) else { continue };
        let address = format!("{}:{}@{}", line.ip, line.port, line.cport);
        let citation = Citation { witness, line: format!("{address} {}", line.flags) };
        picture.citation.get_or_insert(citation);
    }
}

/// Names the masters that may be down only because their own table gives slots to a failed node.
fn add_stale_tables(picture: &mut Picture, roster: &ClusterRoster) {
    for view in &roster.tables.views {
        let Some(master) = roster.writer(view) else { continue };
        if !picture.nodes[master].faults.sees_cluster_down && !picture.is_coverage_unknown {
            continue;
        }
        for line in &view.table.nodes {
            let has_failed = line.flags.has(NodeFlags::FAIL) && !line.slots.is_empty();
            let failed = if has_failed { roster.find(line.name) } else { None };
            if let Some(failed) = failed.filter(|&i| !picture.nodes[i].heads_shard())
                && picture.nodes[master].heads_shard()
            {
                let master = picture.names(&[master]);
                let failed = picture.names(&[failed]);
                let slots = counted(count_slots(line), "slot", "个槽");
                picture.facts.push(tr!(
                    "the table of {master} still gives {slots} to the failed node {failed}",
                    "{master} 的节点表仍把 {slots}分给已故障的 {failed}"
                ));
            }
        }
    }
}

fn add_facts(picture: &mut Picture, roster: &ClusterRoster) {
    if picture.is_witness_alone() {
        let witness = picture.names(&picture.indices_where(|node| node.is_witness));
        picture.facts =
            vec![tr!("{witness} reaches no other node", "{witness} 连不上任何其他节点")];
    }
    add_emptied_nodes(picture);
    picture.add_fact(
        |node| node.faults.has_moved,
        |names| {
            tr!(
                "the other nodes have an old address of {names}",
                "其他节点记录的是 {names} 的旧地址"
            )
        },
    );
    add_orphans(picture, roster);
}

fn add_emptied_nodes(picture: &mut Picture) {
    for master in picture.indices_where(|node| node.faults.is_emptied && node.heads_shard()) {
        let replicas = picture.replicas(master);
        if !replicas.is_empty() && replicas.iter().all(|&r| picture.nodes[r].keys() == Some(0)) {
            let master = picture.names(&[master]);
            let replicas = picture.names(&replicas);
            picture.facts.push(tr!(
                "{master} came back empty, and there are no keys on {replicas} either, so the data \
                 of this shard is gone. It takes a backup to restore it",
                "{master} 重启后没有数据，{replicas} 上也没有任何键，所以这个分片的数据已经丢失，\
                 只能从备份恢复"
            ));
        }
    }
    picture.add_fact(
        |node| node.faults.is_emptied && node.entry.id.is_some(),
        |names| {
            tr!(
                "{names} came back as a new node, without data",
                "{names} 以新节点的身份回来了，没有数据"
            )
        },
    );
    picture.add_fact(
        |node| node.faults.is_emptied && node.entry.id.is_none() && node.heads_shard(),
        |names| {
            tr!(
                "the master {names} has no address (`noaddr`): a node with another id answered \
                 there, as after the loss of nodes.conf",
                "主节点 {names} 没有地址（`noaddr`）：在原地址上回复的是另一个 ID 的节点，\
                 比如 nodes.conf 丢失之后"
            )
        },
    );
}

fn add_orphans(picture: &mut Picture, roster: &ClusterRoster) {
    let orphans: Vec<usize> =
        roster.unlisted().iter().flat_map(|&master| picture.replicas(master)).collect();
    if !orphans.is_empty() {
        let names = picture.names(&orphans);
        picture.facts.push(tr!(
            "{names} followed a master that is not listed, and may have the only copy of its data",
            "{names} 跟随的主节点不在节点表中，它们可能存有唯一的一份数据"
        ));
    }
}
