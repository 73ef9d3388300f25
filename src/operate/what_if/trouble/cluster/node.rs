//! Reads the state of each node of a cluster, from its own replies and the tables of the others.

use super::roster::ClusterRoster;
use super::shards::ShardLayout;
use super::tables::{TableView, slots_of};
use super::{FULL_COVERAGE, is_flagged, lacks_coverage};
use crate::what_if::evidence::{Address, Evidence};
use crate::what_if::trouble::Assumptions;
use crate::what_if::trouble::node::{ObservedNode, PeerView, Presence};
use engine::base::{Dur, tr};
use engine::redis_output::{NodeFlags, NodeLine};

/// A node without an address is named by this many characters of its id.
const SHORT_ID_LEN: usize = 8;

pub(super) fn all(
    roster: &ClusterRoster<'_>,
    shards: &ShardLayout,
    evidence: &Evidence,
    assumed: &Assumptions,
) -> Vec<ObservedNode> {
    let mut nodes = Vec::new();
    for index in 0..roster.members.len() {
        let mut node = node(index, roster, evidence, assumed);
        node.master = shards.layout[index].master;
        node.served = shards.served_keys(index);
        node.faults.is_contested = shards.claims.contested.contains(&index);
        nodes.push(node);
    }
    // A master that has neither an id nor an address is only known from its replicas.
    for (index, member) in roster.members.iter().enumerate() {
        if member.id.is_none()
            && member.address.is_none()
            && let Some(replica) = nodes.iter().find(|node| node.master == Some(index))
        {
            let replica = replica.contact.name.clone();
            nodes[index].contact.name = tr!("the master of {replica}", "{replica} 的主节点");
            nodes[index].presence = Presence::Stopped;
        }
    }
    nodes
}

fn node(
    index: usize,
    roster: &ClusterRoster<'_>,
    evidence: &Evidence,
    assumed: &Assumptions,
) -> ObservedNode {
    let member = &roster.members[index];
    let mut node = ObservedNode::new(index, member.address.as_ref(), assumed.version);
    node.conf().cluster_enabled = true;
    node.conf().cluster_node_timeout = assumed.node_timeout_ms;
    let id = member.id.map(|id| evidence.shown_id(id));
    if member.address.is_none() {
        node.contact.name = id.iter().flat_map(|id| id.chars().take(SHORT_ID_LEN)).collect();
    }
    if member.is_leftover() {
        node.presence = Presence::Gone;
        node.contact.former_id = id;
        return node;
    }
    let lines = || roster.lines(index);
    if !lines().any(|(view, line)| view.gets_replies_from(line)) {
        node.presence = Presence::Silent;
    }
    for witness in &member.witnesses {
        // A node that has moved is silent at its old address.
        if witness.has_replied() || node.replies.is_none() {
            node.apply_replies(witness, evidence);
        }
    }
    if let Some(own) = node.number("cluster-node-timeout")
        && !assumed.overrides_timeouts
    {
        let limits = &super::super::NODE_TIMEOUTS_MS;
        node.conf().cluster_node_timeout = own.unsigned_abs().clamp(*limits.start(), *limits.end());
    }
    node.claims = roster.best_line(index).map(slots_of).unwrap_or_default();
    node.peer_view = peer_view(roster, index);
    node.faults.sees_cluster_down = sees_cluster_down(&node, roster, index);
    node.faults.is_emptied = member.new_id().is_some();
    if member.is_replaced()
        && !node.was_asked
        && lines().any(|(_, line)| line.flags.has(NodeFlags::NOADDR))
    {
        // Some node answers at its address, or the flag would not be set.
        node.faults.is_emptied = true;
        node.presence = Presence::Running;
    }
    node.is_dispensable = matches!(node.presence, Presence::Frozen | Presence::Silent)
        && is_failed_spare(roster, index);
    node.contact.is_tls = lines().any(|(_, line)| {
        let (_, uses_tls) = line.client_port();
        uses_tls
    });
    if node.faults.is_emptied {
        node.contact.former_id = id;
        node.contact.id = member.new_id().map(|id| evidence.shown_id(id));
    } else {
        node.contact.id = id;
    }
    node.faults.has_moved = has_moved(roster, index);
    node
}

fn sees_cluster_down(node: &ObservedNode, roster: &ClusterRoster<'_>, member: usize) -> bool {
    if let Some(is_ok) = node.fields.flag("cluster_state") {
        return !is_ok;
    }
    let mut own = roster.tables.views.iter().filter(|view| roster.writer(view) == Some(member));
    own.any(|view| is_down(view, node))
}

fn peer_view(roster: &ClusterRoster<'_>, member: usize) -> PeerView {
    let lines = || roster.lines(member);
    let master = roster.best_line(member).and_then(|line| line.master);
    let mut peer_view = PeerView {
        is_unlisted: lines().next().is_none(),
        was_following: master.is_some(),
        listed_master: master.and_then(|id| roster.find(id)),
        unheard: lines().filter_map(|(view, line)| view.time_since_pong(line)).min(),
        ..PeerView::default()
    };
    for (view, line) in lines() {
        if view.gets_replies_from(line) {
            peer_view.is_connected |= view.has_links;
            continue;
        }
        if line.flags.has(NodeFlags::FAIL) {
            peer_view.is_marked_down = true;
            peer_view.flag = Some("fail");
        } else if line.flags.has(NodeFlags::PFAIL) {
            peer_view.flag.get_or_insert("fail?");
        }
        let silence = view.silence(line);
        // A table only shows the present time while some node still replies.
        let mut others = view.table.nodes.iter().filter(|it| !it.flags.has(NodeFlags::MYSELF));
        let is_timed = others.any(|other| view.gets_replies_from(other));
        if view.has_links && is_timed && silence >= Dur::secs(1) {
            peer_view.silent_for =
                Some(peer_view.silent_for.map_or(silence, |known| known.min(silence)));
        }
    }
    peer_view
}

/// Returns whether the majority has marked a member as failed, and does not need its data.
fn is_failed_spare(roster: &ClusterRoster<'_>, member: usize) -> bool {
    let lines = || roster.lines(member).filter(|(view, _)| view.sees_majority());
    lines().all(|(view, line)| is_spare(view, line))
        && lines().any(|(_, line)| line.flags.has(NodeFlags::FAIL))
}

/// Returns whether a line shows a replica of a working master, or a master without slots.
fn is_spare(view: &TableView<'_>, line: &NodeLine) -> bool {
    match line.master {
        Some(master) => {
            view.line(Some(master)).is_some_and(|master| view.gets_replies_from(master))
        }
        None => line.slots.is_empty(),
    }
}

fn has_moved(roster: &ClusterRoster<'_>, member: usize) -> bool {
    let address = &roster.members[member].address;
    roster.own_line(member).is_some()
        && roster.lines(member).any(|(view, line)| {
            let is_doubted = line.flags.has(NodeFlags::MYSELF) || !view.gets_replies_from(line);
            is_doubted && Address::of_node(line).is_some_and(|at| Some(at) != *address)
        })
}

/// Returns whether a node with this table certainly replies CLUSTERDOWN.
fn is_down(view: &TableView<'_>, node: &ObservedNode) -> bool {
    let needs_all = node.fields.flag(FULL_COVERAGE) == Some(true);
    let masters = view.table.nodes.iter().filter(|line| !line.slots.is_empty());
    let lacks_majority =
        2 * masters.clone().filter(|line| is_flagged(line)).count() >= masters.count();
    needs_all && lacks_coverage(view) || !view.is_check && lacks_majority
}
