//! The node table as one node sees it, with a [`Row`] for each known node. Rows can be looked up by node id and iterated in the order
//! of Redis's hash table.
//!
//! Rows are modified through [`RowMut`], which keeps derived data such as replica counts up to date.

use super::gossip::Gossip;
use super::node::{Heartbeat, ME, NO_ROW, Row, RowIdx, flag};
use super::{Bus, dict::Dict, fail_reports::Reports, saved_table::CHUNK, slots::MigrationCounts};
use crate::redis::registry::NodeName;
use crate::trace::{ConnId, NodeId};

/// All nodes that one node knows, itself included.
#[derive(Clone, Debug, Default)]
pub struct NodeTable {
    /// Row 0 is the node itself.
    rows: Vec<Row>,
    /// The gossip entry for each node. Gossip picks nodes at random, so each access is a cache miss. Everything needed to send
    /// or receive an entry is therefore packed into these 16 bytes.
    pub(super) gossip: Vec<Gossip>,
    heartbeats: Vec<Heartbeat>,
    quiet: Quiet,
    /// The number of replicas of each row.
    replicas: Vec<u16>,
    by_id: Vec<RowIdx>,
    free: Vec<RowIdx>,
    pub(super) dict: Dict,
    /// Nodes with the flag PFAIL, in table order.
    pfail: Vec<RowIdx>,
    pub(super) reports: Reports,
    voters: Voters,
    /// Whether any stored failure reports might come from nodes that cannot vote.
    voter_lost: bool,
    /// The chunks of [`CHUNK`] rows that have changed since the table was last saved.
    pub(super) unsaved: RowSet,
    /// Nodes that cannot be picked at random for a gossip section: this node, PFAIL nodes, nodes in a handshake or without an
    /// address, and nodes with neither slots nor an outbound link.
    pub(super) ineligible: RowSet,
    /// The nodes that the current gossip section already mentions, or must not mention.
    pub(super) mentioned: RowSet,
    /// Nodes that are in a handshake or lack an outbound link. With `wants_inbound`, also nodes that lack an inbound link.
    unlinked: RowSet,
    wants_inbound: bool,
    /// Counts of replicas for replica migration, cached until a role changes.
    pub(super) migration_counts: Option<MigrationCounts>,
}

/// A set of rows, with one bit per row.
#[derive(Clone, Debug, Default)]
pub(super) struct RowSet(pub(super) Vec<u64>);

impl RowSet {
    pub fn has(&self, r: RowIdx) -> bool {
        self.0[usize::from(r) / 64] >> (r % 64) & 1 != 0
    }
    /// Adds or removes a row. Returns true if the set has changed.
    pub fn set(&mut self, r: RowIdx, is_in: bool) -> bool {
        let changes = self.has(r) != is_in;
        self.0[usize::from(r) / 64] ^= u64::from(changes) << (r % 64);
        changes
    }
}

/// A cached list of the nodes that may soon need a ping, so that the cron rarely has to scan all nodes. A node's `last_sign` is
/// the time of its unanswered ping or, failing that, of its last PONG. All times are in ms.
#[derive(Clone, Debug, Default)]
struct Quiet {
    /// The nodes whose [`Heartbeat::last_sign`] was before `until` when the list was built, each with a lower bound on that
    /// time.
    rows: Vec<(RowIdx, u64)>,
    until: u64,
    /// The earliest [`Heartbeat::last_sign`] among the nodes not in `rows`, as of when the list was built.
    others: u64,
    /// A lower bound on every node's [`Heartbeat::last_sign`].
    earliest: u64,
}

/// Counts of the masters with slots. Only these nodes may vote.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Voters {
    pub all: u32,
    /// Number of masters that have slots and are neither PFAIL nor FAIL.
    pub reachable: u32,
    pub failed: u32,
}

impl NodeTable {
    /// Creates an empty table. `key` seeds the hash function. If `wants_inbound` is set, the table also tracks missing inbound
    /// links for the cron.
    pub fn new(key: u64, wants_inbound: bool) -> NodeTable {
        NodeTable { dict: Dict::new(key), wants_inbound, ..NodeTable::default() }
    }

    /// Returns the number of known nodes, including this node itself.
    pub fn len(&self) -> usize {
        self.dict.rows().len()
    }
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
    /// The rows in Redis's iteration order.
    pub fn order(&self) -> &[RowIdx] {
        self.dict.rows()
    }
    pub fn row(&self, r: RowIdx) -> &Row {
        &self.rows[usize::from(r)]
    }
    /// Like [`Bus::row_mut`], but faster because it does not update derived data. Use it only for fields that nothing is
    /// derived from, and call `mark_unsaved` after changing a field that is stored in nodes.conf.
    pub(super) fn plain_row_mut(&mut self, r: RowIdx) -> &mut Row {
        &mut self.rows[usize::from(r)]
    }
    #[inline]
    pub fn find(&self, id: NodeId) -> Option<RowIdx> {
        self.by_id.get(id.0 as usize).copied().filter(|&r| r != NO_ROW)
    }
    #[inline]
    pub(super) fn heartbeat(&self, r: RowIdx) -> Heartbeat {
        self.heartbeats[usize::from(r)].with_gossip(&self.gossip[usize::from(r)])
    }
    /// Sets the times of a node's unanswered ping and of its last PONG, in ms.
    #[inline]
    pub(super) fn set_heartbeat(&mut self, r: RowIdx, ping_sent: u64, pong_received: u64) {
        let (heartbeat, gossip) = (Heartbeat { ping_sent, pong_received }, &mut self.gossip[usize::from(r)]);
        self.heartbeats[usize::from(r)] = heartbeat;
        (gossip.pong_received, gossip.pinged) = ((pong_received / 1000) as u32, ping_sent != 0);
        let sign = heartbeat.last_sign();
        if sign < self.quiet.until {
            self.quiet = Quiet::default();
        }
        self.quiet.earliest = self.quiet.earliest.min(sign);
    }
    /// Returns the nodes whose unanswered ping or last PONG is older than `since` (ms), in table order. A full scan is usually
    /// needed only once every `ahead` ms.
    pub(super) fn silent(&mut self, since: u64, ahead: u64) -> Vec<RowIdx> {
        let NodeTable { quiet, heartbeats, gossip, .. } = self;
        let until = since.saturating_add(ahead);
        if since > quiet.until || until < quiet.until {
            quiet.rows.clear();
            let mut others = u64::MAX;
            // Row 0 is the node itself.
            for r in 1..gossip.len() {
                // The gossip entry usually shows that the last PONG is recent, which avoids a cache miss on `heartbeats`.
                let mut sign = u64::from(gossip[r].pong_received) * 1000;
                if sign < until || gossip[r].pinged {
                    sign = heartbeats[r].with_gossip(&gossip[r]).last_sign();
                }
                if sign < until { quiet.rows.push((r as RowIdx, sign)) } else { others = others.min(sign) }
            }
            (quiet.until, quiet.others) = (until, others);
        }
        quiet.earliest = quiet.others;
        let mut silent = Vec::new();
        for (r, sign) in &mut quiet.rows {
            if *sign < since {
                *sign = heartbeats[usize::from(*r)].with_gossip(&gossip[usize::from(*r)]).last_sign();
            }
            if *sign < since {
                silent.push(*r);
            }
            quiet.earliest = quiet.earliest.min(*sign);
        }
        self.dict.sort(&mut silent);
        silent
    }
    /// Returns whether any node is in a handshake or lacks an outbound link. With `wants_inbound`, missing inbound links also
    /// count.
    pub(super) fn has_unlinked(&self) -> bool {
        self.unlinked.0.iter().any(|word| *word != 0)
    }
    /// Returns the nodes that lack a link or are in a handshake, in table order.
    pub(super) fn unlinked(&self) -> Vec<RowIdx> {
        let mut rows = Vec::new();
        for (first, mut word) in (0..).step_by(64).zip(self.unlinked.0.iter().copied()) {
            while word != 0 {
                rows.push(first + word.trailing_zeros() as RowIdx);
                word &= word - 1;
            }
        }
        self.dict.sort(&mut rows);
        rows
    }
    /// Returns a lower bound on every node's [`Heartbeat::last_sign`], in ms.
    pub(super) fn earliest_sign(&self) -> u64 {
        self.quiet.earliest
    }

    pub(super) fn mark_unsaved(&mut self, r: RowIdx) {
        self.unsaved.set(r / CHUNK as RowIdx, true);
    }

    /// Returns the nodes flagged PFAIL, in table order.
    pub fn pfail(&self) -> &[RowIdx] {
        &self.pfail
    }
    pub fn voters(&self) -> Voters {
        self.voters
    }

    /// Returns the number of failure reports about the node, including expired ones.
    #[inline]
    pub fn reports_of(&self, r: RowIdx) -> u32 {
        self.reports.about(r)
    }
    /// Adds or renews a failure report. Returns true if it is new.
    pub(super) fn add_report(&mut self, r: RowIdx, by: NodeId, at: u64) -> bool {
        let is_new = self.reports.add(r, by, at);
        if is_new {
            self.voter_lost |= !self.find(by).is_some_and(|by| self.row(by).may_vote());
        }
        is_new
    }
    /// Drops failure reports from nodes that are no longer voters.
    pub(super) fn drop_reports_without_vote(&mut self) {
        if std::mem::take(&mut self.voter_lost) {
            let votes = |by: NodeId| self.find(by).is_some_and(|r| self.row(r).may_vote());
            let gone: Vec<NodeId> = self.reports.reporters().filter(|&by| !votes(by)).collect();
            gone.into_iter().for_each(|by| self.reports.forget_reporter(by));
        }
    }

    fn get_mut(&mut self, r: RowIdx) -> RowMut<'_> {
        let before = Role::of(self.row(r));
        RowMut { table: self, r, before }
    }

    fn index(&mut self, id: NodeId, r: RowIdx) {
        let i = id.0 as usize;
        if self.by_id.len() <= i {
            self.by_id.resize(i + 1, NO_ROW);
        }
        self.by_id[i] = r;
    }

    /// Adds a row to the list of PFAIL nodes, or removes it if it is already there.
    fn toggle_pfail(&mut self, r: RowIdx) {
        let NodeTable { pfail, dict, .. } = self;
        match pfail.iter().position(|&known| known == r) {
            Some(i) => drop(pfail.remove(i)),
            None => pfail.insert(pfail.partition_point(|&known| dict.position(known) < dict.position(r)), r),
        }
    }

    fn add(&mut self, id: NodeId, name: NodeName, row: Row) -> RowIdx {
        let r = match self.free.pop() {
            Some(r) => {
                self.rows[usize::from(r)] = row;
                r
            }
            None => {
                self.rows.push(row);
                self.gossip.push(Gossip::default());
                self.heartbeats.push(Heartbeat::default());
                self.replicas.push(0);
                let sets = [&mut self.unsaved, &mut self.ineligible, &mut self.mentioned, &mut self.unlinked];
                for set in sets {
                    set.0.resize(self.rows.len().div_ceil(64), 0);
                }
                self.rows.len() as RowIdx - 1
            }
        };
        self.set_heartbeat(r, 0, 0);
        self.index(id, r);
        self.dict.add(r, name);
        self.dict.sort(&mut self.pfail);
        self.get_mut(r).id = id;
        r
    }
}

/// The part of a row from which the table derives its counts.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Role {
    id: NodeId,
    flags: u16,
    slaveof: RowIdx,
    has_slots: bool,
}

impl Role {
    fn of(row: &Row) -> Role {
        Role { id: row.id, flags: row.flags, slaveof: row.slaveof, has_slots: row.numslots > 0 }
    }
    fn is(self, flags: u16) -> bool {
        self.flags & flags != 0
    }
    fn master(self) -> Option<usize> {
        let follows = self.id.is_some() && self.is(flag::SLAVE) && self.slaveof != NO_ROW;
        follows.then_some(usize::from(self.slaveof))
    }
    fn voters(self) -> Voters {
        let may_vote = self.is(flag::MASTER) && self.has_slots;
        Voters {
            all: u32::from(may_vote),
            reachable: u32::from(may_vote && !self.is(flag::PFAIL | flag::FAIL)),
            failed: u32::from(may_vote && self.is(flag::FAIL)),
        }
    }
}

/// A mutable reference to a row. When it is dropped, the table updates the counts and indexes that depend on the row.
pub struct RowMut<'a> {
    table: &'a mut NodeTable,
    r: RowIdx,
    before: Role,
}

impl std::ops::Deref for RowMut<'_> {
    type Target = Row;
    fn deref(&self) -> &Row {
        &self.table.rows[usize::from(self.r)]
    }
}
impl std::ops::DerefMut for RowMut<'_> {
    fn deref_mut(&mut self) -> &mut Row {
        &mut self.table.rows[usize::from(self.r)]
    }
}
impl Drop for RowMut<'_> {
    fn drop(&mut self) {
        let RowMut { table, r, before } = self;
        table.mark_unsaved(*r);
        let (row, gossip) = (&table.rows[usize::from(*r)], &mut table.gossip[usize::from(*r)]);
        (gossip.node, gossip.endpoint, gossip.flags) = (row.id, row.endpoint, row.flags);
        let is_odd = row.is(flag::MYSELF | flag::PFAIL | flag::HANDSHAKE | flag::NOADDR);
        table.ineligible.set(*r, is_odd || !row.link.is_some() && row.numslots == 0);
        let is_linked = row.link.is_some() && (row.inbound.is_some() || !table.wants_inbound);
        let is_unlinked =
            row.id.is_some() && !row.is(flag::MYSELF | flag::NOADDR) && (row.in_handshake() || !is_linked);
        table.unlinked.set(*r, is_unlinked);
        let after = Role::of(table.row(*r));
        if after == *before {
            return;
        }
        table.migration_counts = None;
        if let Some(master) = after.master() {
            table.replicas[master] += 1;
        }
        if let Some(master) = before.master() {
            table.replicas[master] -= 1;
        }
        let (new, old) = (after.voters(), before.voters());
        table.voters.all = table.voters.all + new.all - old.all;
        table.voters.reachable = table.voters.reachable + new.reachable - old.reachable;
        table.voters.failed = table.voters.failed + new.failed - old.failed;
        table.voter_lost |= new.all < old.all;
        if after.is(flag::PFAIL) != before.is(flag::PFAIL) {
            table.toggle_pfail(*r);
        }
    }
}

impl Bus {
    pub fn me(&self) -> &Row {
        self.row(ME)
    }
    pub fn me_mut(&mut self) -> RowMut<'_> {
        self.row_mut(ME)
    }
    pub fn row(&self, r: RowIdx) -> &Row {
        self.nodes.row(r)
    }
    pub fn row_mut(&mut self, r: RowIdx) -> RowMut<'_> {
        self.nodes.get_mut(r)
    }
    /// Returns all rows, including free ones, whose id is `NONE`.
    pub fn rows(&self) -> &[Row] {
        &self.nodes.rows
    }

    /// Returns the time in ms at which the node was last known to be alive, from its own PONG or from gossip, or 0 if never.
    pub fn pong_received(&self, r: RowIdx) -> u64 {
        self.nodes.heartbeat(r).pong_received
    }

    /// Replaces the outbound link to the node, and marks it as not yet connected.
    pub(super) fn set_link(&mut self, r: RowIdx, conn: ConnId) {
        let mut row = self.row_mut(r);
        (row.link, row.link_up) = (conn, false);
    }

    /// Returns the node's row, or `None` if the node is unknown.
    pub fn find(&self, id: NodeId) -> Option<RowIdx> {
        self.nodes.find(id)
    }

    /// Heap memory of the table in bytes, not counting `Rare` fields.
    pub fn table_bytes(&self) -> usize {
        let per_row = size_of::<Row>() + size_of::<Gossip>() + size_of::<Heartbeat>() + 2;
        self.nodes.rows.capacity() * per_row + self.nodes.by_id.capacity() * 2 + self.nodes.dict.bytes()
    }

    /// All nodes in table order.
    pub fn in_order(&self) -> impl Iterator<Item = &Row> {
        self.nodes.order().iter().map(|&r| self.row(r))
    }

    /// Returns the row of this node's master, or its own row if it is a master or its master is unknown.
    pub fn my_master_or_me(&self) -> RowIdx {
        if self.me().is(flag::SLAVE) && self.me().slaveof != NO_ROW { self.me().slaveof } else { ME }
    }

    /// Returns the id of a node's master, or `NONE` if it has no master or its master is unknown.
    pub fn master_of(&self, row: &Row) -> NodeId {
        if row.is(flag::SLAVE) && row.slaveof != NO_ROW { self.row(row.slaveof).id } else { NodeId::NONE }
    }

    /// Returns the config epoch to display for a node. Replicas show their master's epoch.
    pub fn shown_epoch(&self, row: &Row) -> u64 {
        if row.is(flag::SLAVE) && row.slaveof != NO_ROW {
            self.row(row.slaveof).config_epoch
        } else {
            row.config_epoch
        }
    }

    /// The replicas of a master, in the order in which they were attached to it.
    /// redis: cluster.h clusterNode slaves @7.0.15
    pub fn replicas_as_attached(&self, master: RowIdx) -> Vec<RowIdx> {
        let mut all: Vec<RowIdx> = self.replicas_of(master).collect();
        if all.len() > 1 {
            all.sort_by_key(|&r| self.row(r).attached);
        }
        all
    }

    pub(super) fn count_replicas(&self, master: RowIdx) -> u16 {
        self.nodes.replicas[usize::from(master)]
    }

    /// Returns the replicas of a master, in the order of their rows.
    pub fn replicas_of(&self, master: RowIdx) -> impl Iterator<Item = RowIdx> + '_ {
        (0..self.rows().len() as RowIdx).filter(move |&r| {
            let row = self.row(r);
            row.slaveof == master && row.id.is_some() && row.is(flag::SLAVE)
        })
    }

    /// redis: createClusterNode, clusterAddNode @7.0.15
    pub(super) fn add_row(&mut self, id: NodeId, name: NodeName, flags: u16, now: u64) -> RowIdx {
        let r = self.nodes.add(id, name, Row::new(now));
        self.set_shard(r, NodeId::NONE);
        self.row_mut(r).flags = flags;
        r
    }

    /// Removes a row. Its links must already be closed and its slots unassigned.
    pub(super) fn drop_row(&mut self, r: RowIdx) {
        let id = self.row(r).id;
        self.nodes.by_id[id.0 as usize] = NO_ROW;
        self.nodes.dict.remove(r);
        // Prevent `silent` from returning the freed row.
        self.nodes.set_heartbeat(r, 0, u64::MAX);
        let mut row = self.row_mut(r);
        row.id = NodeId::NONE;
        row.flags = 0;
        row.slaveof = NO_ROW;
        drop(row);
        self.nodes.reports.clear(r);
        self.nodes.free.push(r);
        self.nodes.dict.sort(&mut self.nodes.pfail);
    }

    /// redis: clusterRenameNode @7.0.15
    pub(super) fn rename_row(&mut self, r: RowIdx, id: NodeId, name: NodeName) {
        let old = self.row(r).id;
        self.nodes.by_id[old.0 as usize] = NO_ROW;
        self.nodes.index(id, r);
        self.nodes.dict.remove(r);
        self.nodes.dict.add(r, name);
        self.nodes.dict.sort(&mut self.nodes.pfail);
        self.row_mut(r).id = id;
    }

    /// Sets and clears flags on a row.
    pub(super) fn set_flags(&mut self, r: RowIdx, set: u16, clear: u16) {
        let old = self.row(r).flags;
        let new = (old & !clear) | set;
        if old != new {
            self.row_mut(r).flags = new;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    #[test]
    fn finds_silent_nodes_even_after_the_clock_was_set_back() {
        let (mut table, mut names) = (NodeTable::new(1, false), Rng::named(1, "names"));
        for i in 0..5 {
            table.add(NodeId(i), NodeName::random(&mut names), Row::new(0));
        }
        let mut silent = |heard: &[(RowIdx, u64)], since: u64| {
            heard.iter().for_each(|&(r, at)| table.set_heartbeat(r, 0, at));
            let mut all = table.silent(since, 1000);
            all.sort_unstable();
            all
        };
        assert_eq!(silent(&[], 9000), [1, 2, 3, 4], "new nodes");
        assert_eq!(silent(&[(1, 10_100), (2, 10_200), (3, 10_300), (4, 12_000)], 10_250), [1, 2]);
        assert_eq!(silent(&[(1, 13_000)], 10_400), [2, 3]);
        assert_eq!(silent(&[(4, 10_350)], 10_400), [2, 3, 4], "the clock was set back");
    }
}
