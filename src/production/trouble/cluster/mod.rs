//! Reads the picture of a cluster from the tables of its nodes.

mod roster;
mod shards;
mod views;

use super::Assumptions;
use super::picture::{Node, Opinion, Picture, Presence};
use crate::base::{Dur, tr};
use crate::production::evidence::{Address, Evidence};
use crate::redis::bus::failover::is_too_old;
use crate::text::{NodeFlags, NodeLine};
use crate::world::plan::Formation;
use roster::{Member, Roster, View};
use shards::Shards;

pub(super) fn picture(evidence: &Evidence, assumed: Assumptions) -> Picture {
    let mut roster = Roster::of(evidence);
    let shards = Shards::of(&mut roster);
    let mut nodes = Vec::new();
    for (i, member) in roster.members.iter().enumerate() {
        let mut node = node(i, member, &roster, evidence, assumed);
        node.master = shards.layout[i].master.map(|master| master as usize);
        node.tag = shards.tag(i);
        node.is_contested = shards.losers.contains(&i);
        nodes.push(node);
    }
    for i in 0..nodes.len() {
        let replica =
            nodes.iter().find(|node| node.master == Some(i)).map(|n| n.entry.name.clone());
        if let Some(replica) = replica
            && nodes[i].entry.name.is_empty()
        {
            nodes[i].entry.name = tr!("the old master of {replica}", "{replica} 原来的主节点");
            nodes[i].presence = Presence::Stopped;
        }
    }
    if shards.claimed.is_empty() {
        let mut picture = Picture::new(nodes, Formation::None);
        picture.facts.push(tr!(
            "no slot was ever assigned: `redis-cli --cluster create` makes a cluster of three or \
             more nodes",
            "从未分配过槽：用 `redis-cli --cluster create` 可以把三个或更多节点组成集群"
        ));
        return picture;
    }
    let mut picture = Picture::new(nodes, Formation::Seats(shards.layout.clone()));
    if shards.has_gap {
        picture.is_cut_short = !picture.is_complete();
    }
    add_links(&mut picture, &roster);
    add_age(&mut picture, &roster, Dur::ms(assumed.node_timeout_ms));
    picture.add_common_facts();
    add_facts(&mut picture, &roster);
    views::add(&mut picture, &roster, &shards);
    if shards.has_gap {
        picture.facts.push(tr!(
            "a master that is not listed may have had these slots, and their keys",
            "这些槽和其中的键，可能原本属于一个没有列出的主节点"
        ));
    }
    if picture.is_cut_short && evidence.gap.is_none() {
        picture.facts.push(tr!(
            "the text may be incomplete: check that it has all lines of the reply",
            "文本可能不完整：请确认回复的每一行都在其中"
        ));
    }
    // Leftovers are common, and harmless enough not to get in the way of a quick look.
    if picture.is_complete() || !picture.facts.is_empty() {
        picture.add_fact(
            |node| node.presence == Presence::Gone,
            |names| {
                tr!(
                    "the tables still list {names}, but no node has such an id",
                    "节点表里还留着 {names}，但已经没有节点使用这样的 ID"
                )
            },
        );
    }
    picture
}

fn node(
    i: usize,
    member: &Member,
    roster: &Roster,
    evidence: &Evidence,
    assumed: Assumptions,
) -> Node {
    let mut node = Node::new(i, member.address.as_ref(), assumed.version);
    node.conf().cluster_enabled = true;
    node.conf().cluster_node_timeout = assumed.node_timeout_ms;
    let id = member.id.map(|id| evidence.shown_id(id));
    if member.address.is_none() {
        node.entry.name = id.iter().flat_map(|id| id.chars().take(8)).collect();
    }
    if member.is_leftover {
        node.presence = Presence::Gone;
        node.entry.former_id = id;

        return node;
    }
    let lines = || roster.lines(i);
    if !lines().any(|(view, line)| view.gets_replies_from(line)) {
        node.presence = Presence::Silent;
    }
    for witness in &member.witnesses {
        node.apply_replies(witness);
    }
    node.is_emptied = member.is_replaced && member.new_id.is_some();
    if member.is_replaced && !node.was_asked && lines().any(|(_, l)| l.flags.has(NodeFlags::NOADDR))
    {
        // Some node answers at its address, or the flag would not be set.
        node.is_emptied = true;
        node.presence = Presence::Running;
    }
    let is_spare = |(view, line): (&View, &NodeLine)| match line.master {
        Some(master) => {
            view.line(Some(master)).is_some_and(|master| view.gets_replies_from(master))
        }
        None => line.slots.is_empty(),
    };
    let is_agreed =
        |(view, line): (&View, &NodeLine)| view.sees_majority() && line.flags.has(NodeFlags::FAIL);
    node.is_dispensable = matches!(node.presence, Presence::Frozen | Presence::Silent)
        && lines().filter(|(view, _)| view.sees_majority()).all(is_spare)
        && lines().any(is_agreed);
    node.entry.is_tls = lines().any(|(_, line)| line.client_port().1);
    if node.is_emptied {
        node.entry.former_id = id;
        node.entry.id = member.new_id.map(|id| evidence.shown_id(id));
    } else {
        node.entry.id = id;
    }
    let own = roster.own_line(i).and_then(Address::of_node);
    let is_elsewhere = |line: &NodeLine| Address::of_node(line).is_some_and(|at| Some(at) != own);
    node.has_moved = own.is_some()
        && lines().any(|(view, line)| !view.gets_replies_from(line) && is_elsewhere(line));

    let age = node.number("master_link_down_since_seconds").unwrap_or(0).max(0) as u64;
    let conf = node.conf();

    let declines = lines().any(|(_, line)| line.flags.has(NodeFlags::NOFAILOVER));
    conf.cluster_replica_no_failover = declines || is_too_old(conf, age);
    node
}

fn add_links(picture: &mut Picture, roster: &Roster) {
    for (i, node) in picture.nodes.iter().enumerate() {
        if !node.is_running() || node.is_emptied || node.has_moved {
            continue;
        }
        for (view, line) in roster.lines(i) {
            if let Some(viewer) = view.owner.filter(|&viewer| picture.nodes[viewer].is_running())
                && !view.gets_replies_from(line)
            {
                picture.cuts.insert((viewer, i));
            }
        }
    }
}

/// Determines for how long nodes have been silent, and what that must have led to.
fn add_age(picture: &mut Picture, roster: &Roster, timeout: Dur) {
    let silence = |(view, line): (&View, &NodeLine)| {
        let is_flagged = line.flags.has(NodeFlags::PFAIL) || line.flags.has(NodeFlags::FAIL);
        let least = if is_flagged { timeout } else { Dur::ZERO };
        (!view.gets_replies_from(line)).then(|| view.silence(line).max(least))
    };
    let age_of = |node: usize| roster.lines(node).filter_map(silence).max();
    // By then, nodes have agreed and held an election, if they ever will.
    let settled = timeout * 2 + Dur::secs(5);
    let lost =
        picture.indices_where(|node| node.tag.is_some() && (!node.is_running() || node.is_emptied));
    let ages: Vec<Dur> = lost.iter().map(|&master| age_of(master).unwrap_or_default()).collect();
    let oldest = picture
        .indices_where(|node| node.presence != Presence::Gone)
        .into_iter()
        .filter_map(age_of)
        .max()
        .unwrap_or_default();
    let age = ages.iter().copied().min().unwrap_or(oldest);
    // A more recent failure is simulated from before its detection, so that no forecast is early.
    picture.age = if age >= settled { settled } else { age.min(Dur(timeout.0 / 2)) };
    if lost.is_empty() && age >= timeout {
        picture.age = settled;
    }
    for master in lost {
        let owning = roster
            .lines(master)
            .filter(|(view, line)| !line.slots.is_empty() && !view.gets_replies_from(line));
        let Some((view, line)) = owning.max_by_key(|(_, line)| line.flags.has(NodeFlags::FAIL))
        else {
            continue;
        };
        let Some(witness) = view.owner else { continue };
        let address = format!("{}:{}@{}", line.ip, line.port, line.cport);
        picture.citation.get_or_insert((witness, format!("{address} {}", line.flags)));
        if age >= settled {
            let is_agreed = line.flags.has(NodeFlags::FAIL);
            picture.opinions.push(Opinion { witness, master, is_agreed });
        }
    }
}

fn add_facts(picture: &mut Picture, roster: &Roster) {
    let witnesses = picture.witnesses();
    if picture.indices_where(|node| node.presence.is_unsure()).len() > 1
        && picture.indices_where(Node::is_running) == witnesses
        && witnesses.len() == 1
    {
        let witness = picture.names(&witnesses);
        picture.facts =
            vec![tr!("{witness} reaches no other node", "{witness} 连不上任何其他节点")];
    }
    picture.add_fact(
        |node| node.is_emptied && node.entry.id.is_some(),
        |names| {
            tr!(
                "{names} came back as a new node, without data",
                "{names} 以新节点的身份回来了，没有数据"
            )
        },
    );
    picture.add_fact(
        |node| node.is_emptied && node.entry.id.is_none(),
        |names| {
            tr!(
                "another node answers at the address of {names}, which has come back empty or has \
             moved. If it came back empty, its replicas may have copied that: compare DBSIZE",
                "{names} 的地址上是另一个节点在应答：它要么以空数据重启了，要么换了地址。\
             如果是前者，从节点可能已经照搬了空数据，请比较 DBSIZE"
            )
        },
    );
    picture.add_fact(
        |node| node.has_moved,
        |names| {
            tr!(
                "the other nodes have an old address of {names}",
                "其他节点记录的是 {names} 的旧地址"
            )
        },
    );
    let is_forgotten = |i: &usize| roster.members[*i].id.is_none();
    let forgotten: Vec<usize> = (0..picture.nodes.len()).filter(is_forgotten).collect();
    let orphans: Vec<usize> =
        forgotten.iter().flat_map(|&master| picture.replicas(master)).collect();
    if !orphans.is_empty() {
        let names = picture.names(&orphans);
        picture.facts.push(tr!(
            "{names} followed a master that is not listed, and may have the only copy of its data",
            "{names} 跟随的主节点不在节点表中，它们可能存有唯一的一份数据"
        ));
    }
}
