//! The node table as one node sees it, with a [`Row`] for each known node. Rows can be looked up by
//! node id and iterated in the order of Redis's hash table.
//!
//! Rows are modified through [`RowMut`], which keeps derived data such as replica counts up to
//! date.

use super::node::{Heartbeat, ME, NO_ROW, Row, RowIdx, flag};
use super::{Bus, LARGE_CLUSTER, dict::Dict, fail_reports::Reports, slots::MigrationCounts};
use super::{recent::RecentPongs, sampler::Sampler};
use crate::base::{BitSet, prefetch, prefetch_all};
use crate::redis::registry::{NodeName, Profile, ProfileId, Registry};
use crate::trace::{ConnId, NodeId};

/// All nodes that one node knows, itself included.
#[derive(Clone, Debug, Default)]
pub struct NodeTable {
    /// Row 0 is the node itself.
    rows: Vec<Row>,
    /// A copy of each row's flags, so that gossip about failing nodes does not have to load whole
    /// rows.
    flags: Vec<u16>,
    /// The profile of each row, or `NONE` if the row is free, in a handshake or in `changed`.
    pub(super) profiles: Vec<ProfileId>,
    /// The rows whose profiles have changed since they were interned.
    pub(super) changed: BitSet,
    pub(super) sampler: Sampler,
    /// Whether `sampler` is up to date. It is only filled when needed, and again after nodes were
    /// added or removed.
    pub(super) has_odds: bool,
    /// The share of the nodes that a gossip section covers, and whether it takes consecutive nodes
    /// instead of drawing buckets.
    pub(super) percent: u32,
    pub(super) is_consecutive: bool,
    /// The heartbeat of each row. If the node is in `recent`, gossip may have advanced its last
    /// PONG there.
    pub(super) heartbeats: Vec<Heartbeat>,
    /// The nodes that are healthy, have no failure reports, and were heard of recently or never.
    pub(super) recent: RecentPongs,
    /// The other nodes whose times have to be checked one by one. They have an unanswered ping, are
    /// not in `recent`, or their time there is too early to rule out that they are silent.
    irregular: BitSet,
    /// A lower bound on every other node's [`Heartbeat::last_sign`], in ms.
    earliest_sign: u64,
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
    /// The rows that have changed since the table was last saved, and whether their order has.
    pub(super) unsaved: BitSet,
    pub(super) is_order_unsaved: bool,
    /// Nodes that cannot be picked at random for a gossip section: this node, PFAIL nodes, nodes in
    /// a handshake or without an address, and nodes with neither slots nor an outbound link.
    pub(super) ineligible: BitSet,
    /// Nodes that are in a handshake or lack an outbound link. With `wants_inbound`, also nodes
    /// that lack an inbound link.
    unlinked: BitSet,
    wants_inbound: bool,
    /// Counts of replicas for replica migration, cached until a role changes.
    pub(super) migration_counts: Option<MigrationCounts>,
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
    /// Creates an empty table. `key` seeds the hash function. If `wants_inbound` is set, the table
    /// also tracks missing inbound links for the cron.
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
    /// Returns whether the table has ever held as many nodes as a [`LARGE_CLUSTER`].
    pub(super) fn is_large(&self) -> bool {
        self.rows.len() >= LARGE_CLUSTER
    }
    /// The rows in Redis's iteration order.
    pub fn order(&self) -> &[RowIdx] {
        self.dict.rows()
    }
    pub fn row(&self, r: RowIdx) -> &Row {
        &self.rows[usize::from(r)]
    }
    /// Like [`Bus::row_mut`], but faster because it does not update derived data. Use it only for
    /// fields that nothing is derived from, and call `mark_unsaved` after changing a field that is
    /// stored in nodes.conf.
    pub(super) fn plain_row_mut(&mut self, r: RowIdx) -> &mut Row {
        &mut self.rows[usize::from(r)]
    }
    #[inline]
    pub fn find(&self, id: NodeId) -> Option<RowIdx> {
        self.by_id.get(id.0 as usize).copied().filter(|&r| r != NO_ROW)
    }
    /// Returns whether the row has any of these flags.
    #[inline]
    pub(super) fn is(&self, r: RowIdx, flags: u16) -> bool {
        self.flags[usize::from(r)] & flags != 0
    }
    #[inline]
    pub(super) fn heartbeat(&self, r: RowIdx) -> Heartbeat {
        self.heartbeats[usize::from(r)].with_gossip(self.recent.get(self.profiles[usize::from(r)]))
    }
    /// Sets the times of a node's unanswered ping and of its last PONG, in ms.
    #[inline(always)] // twice for each ping, where it is known whether `ping_sent` is 0
    pub(super) fn set_heartbeat(&mut self, r: RowIdx, ping_sent: u64, pong_received: u64) {
        let heartbeat = Heartbeat { ping_sent, pong_received };
        if heartbeat.second() > self.recent.end() {
            self.move_window(heartbeat.second());
        }
        self.store_heartbeat(r, heartbeat);
        if r != ME {
            self.earliest_sign = self.earliest_sign.min(heartbeat.last_sign());
        }
    }
    /// Stores a node's heartbeat, and decides whether the node belongs in `recent`.
    #[inline(always)] // as part of `set_heartbeat`
    fn store_heartbeat(&mut self, r: RowIdx, heartbeat: Heartbeat) {
        self.heartbeats[usize::from(r)] = heartbeat;
        self.mark_unsaved(r);
        let row = self.row(r);
        let profile = self.profiles[usize::from(r)];
        let is_other = row.id.is_some() && r != ME;
        let is_pinged = heartbeat.ping_sent != 0;
        let is_healthy =
            !row.is(flag::UNHEALTHY) && self.reports_of(r) == 0 && profile != ProfileId::NONE;
        let is_listed = is_healthy && self.recent.insert(profile, heartbeat.second(), is_pinged);
        if !is_listed {
            self.recent.remove(profile);
        }
        self.irregular.set(r, is_other && (is_pinged || !is_listed));
    }
    #[cold]
    fn move_window(&mut self, second: u32) {
        let old = std::mem::replace(&mut self.recent, RecentPongs::around(second));
        for r in 0..self.rows.len() {
            self.store_heartbeat(
                r as RowIdx,
                self.heartbeats[r].with_gossip(old.get(self.profiles[r])),
            );
        }
    }
    fn set_profile(&mut self, r: RowIdx, profile: ProfileId) {
        let heartbeat = self.heartbeat(r);
        let old = std::mem::replace(&mut self.profiles[usize::from(r)], profile);
        self.recent.remove(old);
        self.sampler.set(old, 0);
        self.store_heartbeat(r, heartbeat);
        self.update_odds(r);
    }
    /// Interns the profiles that have changed.
    #[cold]
    pub(super) fn intern_profiles(&mut self, names: &mut Registry) {
        for r in self.changed.to_vec() {
            self.set_profile(r, names.profile(profile_of(self.row(r))));
        }
        self.changed.clear();
    }
    /// Updates everything that depends on the order of `dict`.
    fn reordered(&mut self) {
        self.dict.sort(&mut self.pfail);
        self.has_odds = false;
        self.is_order_unsaved = true;
    }
    /// Returns the nodes whose unanswered ping or last PONG is older than `since` (ms), in table
    /// order if the cluster is small.
    pub(super) fn silent(&mut self, names: &Registry, since: u64) -> Vec<RowIdx> {
        let (early, others) = self.recent.take_early(since.div_ceil(1000));
        if !early.is_empty() {
            prefetch_all(&self.sampler.odds);
        }
        for profile in early {
            let r = self.by_id[names.profile_of(profile).node.0 as usize];
            self.irregular.set(r, r != ME);
        }
        self.earliest_sign = others.map_or(u64::MAX, |second| u64::from(second) * 1000);
        let mut rows = self.irregular.to_vec();
        // The first test saves loading an empty set.
        let is_linked = |r: &&RowIdx| !self.has_unlinked() || !self.unlinked.has(**r);
        for &r in rows.iter().filter(is_linked) {
            self.prefetch(r);
        }
        rows.retain(|&r| {
            let heartbeat = self.heartbeat(r);
            if heartbeat.ping_sent == 0 && u64::from(heartbeat.second()) * 1000 >= since {
                self.store_heartbeat(r, heartbeat);
            }
            self.earliest_sign = self.earliest_sign.min(heartbeat.last_sign());
            heartbeat.last_sign() < since
        });
        if !self.is_large() {
            self.dict.sort(&mut rows);
        }
        rows
    }
    /// Asks the processor to load a row, or row 0 if there is no such row. In a large cluster, rows
    /// are never in its cache.
    #[inline]
    pub(super) fn prefetch_row(&self, r: RowIdx) {
        let row = self.rows.get(usize::from(r)).unwrap_or(&self.rows[0]);
        prefetch!(*row, row.attached);
    }
    /// Asks the processor to load a row and its heartbeat.
    #[inline]
    pub(super) fn prefetch(&self, r: RowIdx) {
        self.prefetch_row(r);
        let r = usize::from(r).min(self.rows.len() - 1);
        prefetch!(self.heartbeats[r], self.profiles[r]);
    }
    /// Asks the processor to load the sets that the cron reads.
    #[inline]
    pub(super) fn prefetch_sets(&self) {
        for set in [&self.irregular, &self.unsaved, &self.unlinked, &self.ineligible] {
            prefetch_all(set.words());
        }
    }
    /// Returns whether any node is in a handshake or lacks an outbound link. With `wants_inbound`,
    /// missing inbound links also count.
    pub(super) fn has_unlinked(&self) -> bool {
        !self.unlinked.is_empty()
    }
    /// Returns the nodes that lack a link or are in a handshake. They are in table order if
    /// `is_order_needed` or the cluster is small. Otherwise they are in the order of their rows,
    /// which load faster that way.
    pub(super) fn unlinked(&self, is_order_needed: bool) -> Vec<RowIdx> {
        let mut rows = self.unlinked.to_vec();
        if is_order_needed || !self.is_large() {
            self.dict.sort(&mut rows);
        }
        rows
    }
    /// Returns a lower bound on every other node's [`Heartbeat::last_sign`], in ms.
    pub(super) fn earliest_sign(&self) -> u64 {
        self.earliest_sign
    }

    /// Makes [`NodeTable::earliest_sign`] exact.
    pub(super) fn renew_earliest_sign(&mut self) {
        let others = self.order().iter().filter(|&&r| r != ME);
        self.earliest_sign =
            others.fold(u64::MAX, |earliest, &r| earliest.min(self.heartbeat(r).last_sign()));
    }

    /// Updates the sets that depend on a row's links.
    #[inline(always)] // on the hot path of `Bus::set_link`
    fn update_sets(&mut self, r: RowIdx) {
        self.mark_unsaved(r);
        let row = &self.rows[usize::from(r)];
        let is_odd = row.is(flag::MYSELF | flag::PFAIL | flag::HANDSHAKE | flag::NOADDR);
        let is_ineligible = is_odd || !row.link.is_some() && row.numslots == 0;
        let is_linked = row.link.is_some() && (!self.wants_inbound || row.inbound.is_some());
        let is_unlinked = row.id.is_some()
            && !row.is(flag::MYSELF | flag::NOADDR)
            && (row.in_handshake() || !is_linked);
        self.unlinked.set(r, is_unlinked);
        if self.ineligible.set(r, is_ineligible) {
            self.update_odds(r);
        }
    }

    #[inline]
    pub(super) fn mark_unsaved(&mut self, r: RowIdx) {
        self.unsaved.set(r, true);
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
    #[inline]
    pub(super) fn add_report(&mut self, r: RowIdx, by: RowIdx, at: u64) -> bool {
        let is_new = self.reports.add(r, by, at);
        if is_new {
            self.reported(r, by);
        }
        is_new
    }
    fn reported(&mut self, r: RowIdx, by: RowIdx) {
        self.voter_lost |= !self.row(by).may_vote();
        if self.reports_of(r) == 1 {
            self.store_heartbeat(r, self.heartbeat(r));
        }
    }
    /// Drops failure reports from nodes that are no longer voters.
    pub(super) fn drop_reports_without_vote(&mut self) {
        if std::mem::take(&mut self.voter_lost) {
            let rows = (0..).zip(&self.rows);
            for (by, _) in rows.filter(|(_, row)| !row.may_vote()) {
                self.reports.forget_reporter(by);
            }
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
            None => pfail
                .insert(pfail.partition_point(|&known| dict.position(known) < dict.position(r)), r),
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
                self.flags.push(0);
                self.profiles.push(ProfileId::NONE);
                self.heartbeats.push(Heartbeat::default());
                self.replicas.push(0);
                let sets = [
                    &mut self.unsaved,
                    &mut self.ineligible,
                    &mut self.irregular,
                    &mut self.unlinked,
                    &mut self.changed,
                ];
                for set in sets {
                    set.grow(self.rows.len());
                }
                self.rows.len() as RowIdx - 1
            }
        };
        self.set_heartbeat(r, 0, 0);
        self.index(id, r);
        self.dict.add(r, name);
        self.reordered();
        self.get_mut(r).id = id;
        r
    }
}

/// Returns what gossip says about a row. MYSELF is left out, so that a node recognises its own
/// profile.
fn profile_of(row: &Row) -> Profile {
    Profile { node: row.id, endpoint: row.endpoint, flags: row.flags & !flag::MYSELF }
}

/// The part of a row from which the table derives its counts and profiles.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Role {
    profile: Profile,
    slaveof: RowIdx,
    has_slots: bool,
}

impl Role {
    fn of(row: &Row) -> Role {
        Role { profile: profile_of(row), slaveof: row.slaveof, has_slots: row.numslots > 0 }
    }
    fn is(self, flags: u16) -> bool {
        self.profile.flags & flags != 0
    }
    fn master(self) -> Option<usize> {
        let follows = self.profile.node.is_some() && self.is(flag::SLAVE) && self.slaveof != NO_ROW;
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

/// A mutable reference to a row. When it is dropped, the table updates the counts and indexes that
/// depend on the row.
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
        table.update_sets(*r);
        let after = Role::of(table.row(*r));
        if after == *before {
            return;
        }
        if after.profile != before.profile {
            table.flags[usize::from(*r)] = after.profile.flags;
            table.changed.set(*r, after.profile.node.is_some() && !after.is(flag::HANDSHAKE));
            table.set_profile(*r, ProfileId::NONE);
        }
        table.migration_counts = None;
        if let Some(master) = after.master() {
            table.replicas[master] += 1;
        }
        if let Some(master) = before.master() {
            table.replicas[master] -= 1;
        }
        let new = after.voters();
        let old = before.voters();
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

    /// Returns the time in ms at which the node was last known to be alive, from its own PONG or
    /// from gossip, or 0 if never.
    pub fn pong_received(&self, r: RowIdx) -> u64 {
        self.nodes.heartbeat(r).pong_received
    }

    /// Returns the time in ms at which the unanswered ping to the node was sent, or 0 if there is
    /// none.
    pub fn ping_sent(&self, r: RowIdx) -> u64 {
        self.nodes.heartbeat(r).ping_sent
    }

    /// Replaces the outbound link to the node, and marks it as not yet connected.
    #[inline]
    pub(super) fn set_link(&mut self, r: RowIdx, conn: ConnId) {
        let row = self.nodes.plain_row_mut(r);
        row.link = conn;
        row.link_up = false;
        self.nodes.update_sets(r);
    }

    /// Returns the node's row, or `None` if the node is unknown.
    pub fn find(&self, id: NodeId) -> Option<RowIdx> {
        self.nodes.find(id)
    }

    /// Heap memory of the table in bytes, not counting `Rare` fields.
    pub fn table_bytes(&self) -> usize {
        let NodeTable { rows, by_id, dict, .. } = &self.nodes;
        // Each row also has its flags, its number of replicas, its profile, its odds and its recent
        // PONG.
        let per_row = size_of::<Row>() + size_of::<Heartbeat>() + 2 + 2 + 4 + 1 + 1;
        rows.capacity() * per_row + by_id.capacity() * 2 + dict.bytes()
    }

    /// All nodes in table order.
    pub fn in_order(&self) -> impl Iterator<Item = &Row> {
        self.nodes.order().iter().map(|&r| self.row(r))
    }

    /// Returns the row of this node's master, or its own row if it is a master or its master is
    /// unknown.
    pub fn my_master_or_me(&self) -> RowIdx {
        if self.me().is(flag::SLAVE) && self.me().slaveof != NO_ROW {
            self.me().slaveof
        } else {
            ME
        }
    }

    /// Returns the id of a node's master, or `NONE` if it has no master or its master is unknown.
    pub fn master_of(&self, row: &Row) -> NodeId {
        self.master_row(row).map_or(NodeId::NONE, |master| master.id)
    }
    /// Returns the row of a replica's master, if it is known.
    pub(crate) fn master_row(&self, row: &Row) -> Option<&Row> {
        (row.is(flag::SLAVE) && row.slaveof != NO_ROW).then(|| self.row(row.slaveof))
    }

    /// Returns the config epoch to display for a node. Replicas show their master's epoch.
    pub fn shown_epoch(&self, row: &Row) -> u64 {
        self.master_row(row).unwrap_or(row).config_epoch
    }

    /// The replicas of a master, in the order in which they were attached to it.
    /// redis: cluster.h clusterNode slaves @7.0.15
    pub fn replicas_as_attached(&self, master: RowIdx) -> Vec<RowIdx> {
        let mut all: Vec<RowIdx> = self.replicas_of(master).collect();
        all.sort_by_key(|&r| self.row(r).attached);
        all
    }

    /// redis: clusterMastersHaveSlaves @7.0.15
    pub(super) fn masters_have_replicas(&self) -> bool {
        self.nodes.replicas.iter().fold(0, |any, count| any | count) != 0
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
        self.nodes.reordered();
        let mut row = self.row_mut(r);
        row.id = NodeId::NONE;
        row.flags = 0;
        row.slaveof = NO_ROW;
        drop(row);
        self.nodes.reports.clear(r);
        self.nodes.free.push(r);
    }

    /// redis: clusterRenameNode @7.0.15
    pub(super) fn rename_row(&mut self, r: RowIdx, id: NodeId, name: NodeName) {
        let old = self.row(r).id;
        self.nodes.by_id[old.0 as usize] = NO_ROW;
        self.nodes.index(id, r);
        self.nodes.dict.remove(r);
        self.nodes.dict.add(r, name);
        self.nodes.reordered();
        self.row_mut(r).id = id;
    }

    /// Sets and clears flags on a row.
    #[inline]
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
        let mut table = NodeTable::new(1, false);
        let mut names = Rng::named(1, "names");
        for i in 0..5 {
            table.add(NodeId(i), NodeName::random(&mut names), Row::new(0));
        }
        let mut registry = Registry::default();
        table.intern_profiles(&mut registry);
        let mut silent = |heard: &[(RowIdx, u64)], since: u64| {
            for &(r, at) in heard.iter() {
                table.set_heartbeat(r, 0, at);
            }
            let mut all = table.silent(&registry, since);
            all.sort_unstable();
            all
        };
        assert_eq!(silent(&[], 9000), [1, 2, 3, 4], "new nodes");
        assert_eq!(silent(&[(1, 10_100), (2, 10_200), (3, 10_300), (4, 12_000)], 10_250), [1, 2]);
        assert_eq!(silent(&[(1, 13_000)], 10_400), [2, 3]);
        assert_eq!(silent(&[(4, 10_350)], 10_400), [2, 3, 4], "the clock was set back");
        assert_eq!(
            silent(&[(2, 900_000)], 10_400),
            [3, 4],
            "the other times no longer fit in a byte"
        );
        assert_eq!(silent(&[], u64::MAX), [1, 2, 3, 4]);
    }
}
