//! The nodes that one node knows: `clusterState.nodes`.
//!
//! This file has the questions that the protocol asks. Where Redis loops over all nodes to answer
//! one, the table keeps the answer ready, in the private modules. Without
//! [shortcuts](crate::redis::machine::Machine::shortcuts), it lets the protocol loop as Redis does,
//! and [checks](NodeTable::check_caches) all that it keeps.

mod caches;
mod dict;
mod parked;
mod reports;
mod saved;
mod set;
mod silence;

use std::ops::{Deref, DerefMut};

use super::gossip::Gossip;
use super::node::{Flags, Heartbeat, ME, Node, Row};
use super::time::Mstime;
use crate::redis::registry::{EndpointId, NodeName};
use crate::trace::NodeId;
use caches::Caches;
use dict::Dict;
use parked::ParkedNodes;
use reports::Reports;
pub use saved::SavedTable;
use saved::Saver;
pub(super) use set::NodeSet;
use silence::Silence;

/// All nodes that one node knows, itself included.
#[derive(Clone, Debug)]
pub struct NodeTable {
    /// The row of a removed node has no id until it is used again.
    rows: Vec<Row>,
    outlines: Vec<Outline>,
    free: Vec<Node>,
    by_id: Vec<Option<Node>>,
    dict: Dict,
    reports: Reports,

    /// Whether the cron has work for a node without an inbound link.
    expects_inbound_links: bool,
    shortcuts: bool,
    caches: Caches,
    silence: Silence,
    saver: Saver,
    pub(super) parked: ParkedNodes,
}

/// All that gossip needs of a node. In a large cluster gossip spends its time waiting for memory,
/// so this is kept together, apart from the much longer rows.
#[derive(Clone, Copy, Debug)]
struct Outline {
    summary: Summary,
    heartbeat: Heartbeat,
}

/// A copy of the most needed fields of a [`Row`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Summary {
    pub id: NodeId,
    pub endpoint: EndpointId,
    pub flags: Flags,
    pub slaveof: Option<Node>,
    pub has_slots: bool,
    /// Without parked links: see [`NodeTable::has_link`].
    has_link: bool,
    pub has_inbound: bool,
}

impl Summary {
    fn of(row: &Row) -> Summary {
        Summary {
            id: row.id,
            endpoint: row.endpoint,
            flags: row.flags,
            slaveof: row.slaveof,
            has_slots: row.numslots > 0,
            has_link: row.link.is_some(),
            has_inbound: row.inbound.is_some(),
        }
    }

    /// Returns whether the node has any of these flags.
    pub fn is(self, flags: Flags) -> bool {
        self.flags.intersects(flags)
    }

    fn may_vote(self) -> bool {
        self.is(Flags::MASTER) && self.has_slots
    }

    fn master(self) -> Option<Node> {
        if self.is(Flags::SLAVE) { self.slaveof } else { None }
    }
}

/// Counts of the masters with slots. Only these nodes may vote.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Voters {
    pub all: u32,
    /// Those that are neither PFAIL nor FAIL.
    pub reachable: u32,
    pub failed: u32,
}

/// How the replicas that have not failed are spread over the masters that have not.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReplicaCensus {
    /// The number of masters that have slots, and have lost all their replicas.
    pub orphaned_masters: u32,
    pub most: u32,
    pub of_my_master: u32,
}

// ---- rows ---------------------------------------------------------------------------------------

impl NodeTable {
    /// Creates an empty table. `key` seeds the hash function.
    pub fn new(key: u64, expects_inbound_links: bool, shortcuts: bool) -> NodeTable {
        NodeTable {
            rows: Vec::new(),
            outlines: Vec::new(),
            free: Vec::new(),
            by_id: Vec::new(),
            dict: Dict::new(key),
            reports: Reports::default(),
            expects_inbound_links,
            shortcuts,
            caches: Caches::default(),
            silence: Silence::default(),
            saver: Saver::default(),
            parked: ParkedNodes::default(),
        }
    }

    pub fn len(&self) -> usize {
        self.order().len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// redis: clusterLookupNode @7.0.15
    pub fn find(&self, id: NodeId) -> Option<Node> {
        *self.by_id.get(id.0 as usize)?
    }

    pub fn get(&self, node: Node) -> &Row {
        &self.rows[node.index()]
    }

    pub fn summary(&self, node: Node) -> Summary {
        self.outlines[node.index()].summary
    }

    pub fn update(&mut self, node: Node) -> RowMut<'_> {
        RowMut { table: self, node }
    }

    /// Returns the nodes in "table order", the order in which Redis iterates over its hash table.
    pub fn order(&self) -> &[Node] {
        self.dict.order()
    }

    /// Returns the nodes with their rows, for questions to which the order does not matter.
    pub fn all(&self) -> impl Iterator<Item = (Node, &Row)> {
        let rows = self.rows.iter().enumerate();
        rows.filter(|(_, row)| row.id.is_some()).map(|(index, row)| (Node::at(index), row))
    }

    /// Returns a node at random, with the bias of Redis's hash table.
    pub fn random(&self, random_number: impl FnMut() -> u32) -> Node {
        self.dict.random(random_number)
    }

    /// redis: clusterAddNode @7.0.15
    pub fn insert(&mut self, name: NodeName, row: Row) -> Node {
        let node = self.free.pop().unwrap_or_else(|| self.add_free_row(row.created));
        self.set_index(row.id, Some(node));
        self.dict.add(node, name);
        self.order_changed();
        *self.update(node) = row;
        self.set_heartbeat(node, Heartbeat::default());
        node
    }

    fn add_free_row(&mut self, now: Mstime) -> Node {
        let row = Row::new(NodeId::NONE, Flags::empty(), now);
        self.outlines.push(Outline { summary: Summary::of(&row), heartbeat: Heartbeat::default() });
        self.caches.replica_counts.push(0);
        self.rows.push(row);
        Node::at(self.rows.len() - 1)
    }

    /// Removes a node, with the failure reports by it and about it. Its links must be closed, and
    /// its slots unassigned.
    pub fn remove(&mut self, node: Node) {
        self.set_index(self.get(node).id, None);
        let mut row = self.update(node);
        row.id = NodeId::NONE;
        row.flags = Flags::empty();
        row.slaveof = None;
        drop(row);
        self.dict.remove(node);
        self.order_changed();
        self.reports.remove_all_by(node);
        self.reports.remove_all_about(node);
        self.silence.forget(node);
        self.free.push(node);
    }

    /// redis: clusterRenameNode @7.0.15
    pub fn rename(&mut self, node: Node, id: NodeId, name: NodeName) {
        self.set_index(self.get(node).id, None);
        self.set_index(id, Some(node));
        self.dict.remove(node);
        self.dict.add(node, name);
        self.order_changed();
        self.update(node).id = id;
    }

    fn set_index(&mut self, id: NodeId, node: Option<Node>) {
        let index = id.0 as usize;
        if self.by_id.len() <= index {
            self.by_id.resize(index + 1, None);
        }
        self.by_id[index] = node;
    }

    /// Returns the memory of the table in bytes, without failure reports and snapshots.
    pub fn heap_bytes(&self) -> usize {
        self.rows.capacity() * size_of::<Row>()
            + self.outlines.capacity() * size_of::<Outline>()
            + self.by_id.capacity() * size_of::<Option<Node>>()
            + self.caches.replica_counts.capacity() * size_of::<u16>()
            + self.dict.heap_bytes()
    }
}

/// A mutable reference to a row. When it is dropped, the table takes note of the changes.
pub struct RowMut<'a> {
    table: &'a mut NodeTable,
    node: Node,
}

impl Deref for RowMut<'_> {
    type Target = Row;

    fn deref(&self) -> &Row {
        self.table.get(self.node)
    }
}

impl DerefMut for RowMut<'_> {
    fn deref_mut(&mut self) -> &mut Row {
        &mut self.table.rows[self.node.index()]
    }
}

impl Drop for RowMut<'_> {
    fn drop(&mut self) {
        self.table.row_changed(self.node);
    }
}

// ---- heartbeats and links -----------------------------------------------------------------------

impl NodeTable {
    pub fn heartbeat(&self, node: Node) -> Heartbeat {
        self.outlines[node.index()].heartbeat
    }

    pub fn set_heartbeat(&mut self, node: Node, heartbeat: Heartbeat) {
        self.outlines[node.index()].heartbeat = heartbeat;
        self.saver.row_changed(node);
        if node != ME {
            self.silence.notice(node, heartbeat);
        }
    }

    /// Takes care of the beginning of a gossip section, as far as it says that healthy nodes are
    /// healthy. Such an entry can only advance the time of the last PONG, up to `latest_ms`.
    /// Returns the rest of the section.
    pub fn absorb<'a>(&mut self, mut section: &'a [Gossip], latest_ms: u64) -> &'a [Gossip] {
        while self.shortcuts
            && let [entry, rest @ ..] = section
            && !entry.is_failing()
            && let Some(node) = self.find(entry.id)
            && !self.summary(node).is(Flags::UNHEALTHY)
            && self.report_count(node) == 0
        {
            let heartbeat = &mut self.outlines[node.index()].heartbeat;
            let pong = entry.pong_received();
            let is_news = pong > heartbeat.pong_received && Mstime::or_zero(pong) <= latest_ms;
            if is_news && heartbeat.ping_sent.is_none() {
                heartbeat.pong_received = pong;
                self.saver.row_changed(node);
            }
            section = rest;
        }
        section
    }

    /// Returns nodes in table order, among them all whose unanswered ping or else last PONG is from
    /// before `time_ms`, unless they are parked and known to be failing.
    pub fn silent_since(&mut self, time_ms: u64) -> Vec<Node> {
        let others = self.outlines.iter().enumerate().skip(1);
        let others = others.filter(|(_, outline)| outline.summary.id.is_some());
        let mut silent =
            self.silence.before(time_ms, others.map(|(index, _)| Node::at(index)), |node| {
                self.outlines[node.index()].heartbeat
            });
        if !self.shortcuts {
            self.check_caches();
            return self.order().to_vec();
        }
        silent.retain(|&node| !self.is_given_up(node));
        self.dict.sort(&mut silent);
        silent
    }

    /// Returns a time in ms for which [`NodeTable::silent_since`] has nobody to return, nor for any
    /// earlier one.
    pub fn nobody_silent_since(&self) -> u64 {
        self.silence.earliest()
    }

    /// Returns nodes in table order, among them all that are in a handshake or lack a link
    /// that is not parked.
    pub fn unlinked(&self) -> Vec<Node> {
        if !self.shortcuts {
            return self.order().to_vec();
        }
        let mut nodes = self.caches.unlinked.to_vec();
        nodes.retain(|&node| !self.parked.all.contains(node));
        self.dict.sort(&mut nodes);
        nodes
    }

    pub fn is_fully_linked(&self) -> bool {
        self.caches.unlinked.is_empty()
    }
}

// ---- failures -----------------------------------------------------------------------------------

impl NodeTable {
    /// Returns the nodes with the flag PFAIL, in table order.
    pub fn suspected(&self) -> &[Node] {
        &self.caches.suspected
    }

    /// Returns the nodes with the flag PFAIL or FAIL.
    pub fn failing(&self) -> Vec<Node> {
        self.caches.failing.to_vec()
    }

    pub fn voters(&self) -> Voters {
        self.caches.voters
    }

    /// Returns the number of failure reports about the node, including expired ones.
    pub fn report_count(&self, about: Node) -> u32 {
        self.reports.count(about)
    }

    pub(super) fn reporters_since(&self, about: Node, time_ms: u64) -> Vec<Node> {
        self.reports.reporters_since(about, time_ms)
    }

    /// Adds or renews a failure report. Returns true if it is new.
    pub fn add_report(&mut self, about: Node, by: Node, at_ms: u64) -> bool {
        self.caches.has_reports_without_vote |= !self.summary(by).may_vote();
        self.reports.add(about, by, at_ms)
    }

    /// Returns true if there was such a report.
    pub fn remove_report(&mut self, about: Node, by: Node) -> bool {
        self.reports.remove(about, by)
    }

    pub fn remove_reports_before(&mut self, about: Node, time_ms: u64) {
        self.reports.remove_before(about, time_ms);
    }

    /// Removes all reports by nodes that cannot vote.
    pub fn remove_reports_without_vote(&mut self) {
        if self.shortcuts && !self.caches.has_reports_without_vote {
            return;
        }
        self.caches.has_reports_without_vote = false;
        for (index, outline) in self.outlines.iter().enumerate() {
            if !outline.summary.may_vote() {
                self.reports.remove_all_by(Node::at(index));
            }
        }
    }
}

// ---- replicas -----------------------------------------------------------------------------------

impl NodeTable {
    pub fn replicas_of(&self, master: Node) -> impl Iterator<Item = Node> {
        let outlines = self.outlines.iter().enumerate();
        outlines
            .filter(move |(_, outline)| outline.summary.master() == Some(master))
            .map(|(index, _)| Node::at(index))
    }

    pub fn replica_count(&self, master: Node) -> u16 {
        self.caches.replica_counts[master.index()]
    }

    /// redis: clusterMastersHaveSlaves @7.0.15
    pub fn has_replicas(&self) -> bool {
        self.caches.replicas > 0
    }

    /// Returns a function that tells how many of a master's replicas have not failed.
    ///
    /// redis: clusterCountNonFailingSlaves @7.0.15
    pub fn working_replicas(&self) -> impl Fn(Node) -> u32 + use<> {
        let mut counts = vec![0; self.rows.len()];
        for Outline { summary, .. } in &self.outlines {
            if let Some(master) = summary.master()
                && !summary.is(Flags::FAIL)
            {
                counts[master.index()] += 1;
            }
        }
        move |master| counts[master.index()]
    }

    pub fn replica_census(&mut self) -> ReplicaCensus {
        let census = self.caches.census.unwrap_or_else(|| self.take_census());
        self.caches.census = Some(census);
        census
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::{NodeTime, Rng};

    fn table_of(nodes: u32) -> NodeTable {
        let mut table = NodeTable::new(1, false, true);
        let mut rng = Rng::named(1, "names");
        for id in 0..nodes {
            let row = Row::new(NodeId(id), Flags::MASTER, NodeTime(0).into());
            table.insert(NodeName::random(&mut rng), row);
        }
        table
    }

    #[test]
    fn finds_silent_nodes_even_after_the_clock_was_set_back() {
        let mut table = table_of(5);
        let mut silent = |pongs: &[(usize, u64)], since: u64| {
            for &(index, ms) in pongs {
                let heartbeat = Heartbeat { ping_sent: None, pong_received: Mstime::read(ms) };
                table.set_heartbeat(Node::at(index), heartbeat);
            }
            let mut found = Vec::from_iter(table.silent_since(since).into_iter().map(Node::index));
            table.check_caches();
            found.sort_unstable();
            found
        };
        assert_eq!(silent(&[], 9000), [1, 2, 3, 4], "new nodes");
        assert_eq!(silent(&[(1, 10_100), (2, 10_200), (3, 10_300), (4, 12_000)], 10_250), [1, 2]);
        assert_eq!(silent(&[(1, 13_000)], 10_400), [2, 3]);
        assert_eq!(silent(&[(4, 10_350)], 10_400), [2, 3, 4], "the clock was set back");
        assert_eq!(silent(&[(2, 900_000)], 10_400), [3, 4]);
        assert_eq!(silent(&[], 1_000_000), [1, 2, 3, 4]);
    }

    #[test]
    #[should_panic(expected = "the summary of")]
    fn the_check_finds_a_row_that_was_changed_in_secret() {
        let mut table = table_of(3);
        table.rows[2].flags |= Flags::PFAIL;
        table.check_caches();
    }
}
