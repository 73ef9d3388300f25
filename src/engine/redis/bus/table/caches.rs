//! What the table derives from its rows, so that the protocol's questions need no loop over them.

use super::set::NodeSet;
use super::{NodeTable, ReplicaCensus, Summary, Voters};
use crate::redis::bus::node::{Flags, ME, Node};

#[derive(Clone, Debug, Default)]
pub(super) struct Caches {
    pub voters: Voters,
    /// The nodes with the flag PFAIL, in table order.
    pub suspected: Vec<Node>,
    /// The nodes with the flag PFAIL or FAIL.
    pub failing: NodeSet,
    /// The nodes that [lack a link](NodeTable::lacks_link).
    pub unlinked: NodeSet,
    /// For each row, the number of its replicas.
    pub replica_counts: Vec<u16>,
    /// The sum of `replica_counts`.
    pub replicas: usize,
    /// Kept until a role changes.
    pub census: Option<ReplicaCensus>,
    /// Whether any failure report may be from a node that cannot vote.
    pub has_reports_without_vote: bool,
}

impl Voters {
    fn of(summary: Summary) -> Voters {
        Voters {
            all: u32::from(summary.may_vote()),
            reachable: u32::from(summary.may_vote() && !summary.is(Flags::FAILING)),
            failed: u32::from(summary.may_vote() && summary.is(Flags::FAIL)),
        }
    }

    fn replace(&mut self, old: Voters, new: Voters) {
        self.all = self.all + new.all - old.all;
        self.reachable = self.reachable + new.reachable - old.reachable;
        self.failed = self.failed + new.failed - old.failed;
    }
}

impl NodeTable {
    /// Brings everything that is derived from a row up to date.
    pub(super) fn row_changed(&mut self, node: Node) {
        self.saver.row_changed(node);
        let new = Summary::of(self.get(node));
        let old = std::mem::replace(&mut self.outlines[node.index()].summary, new);
        if new == old {
            return;
        }
        if self.lacks_link(new) {
            self.caches.unlinked.insert(node);
        } else {
            self.caches.unlinked.remove(node);
        }
        if (new.flags, new.slaveof, new.has_slots) != (old.flags, old.slaveof, old.has_slots) {
            self.role_changed(node, old, new);
        }
    }

    fn role_changed(&mut self, node: Node, old: Summary, new: Summary) {
        let caches = &mut self.caches;
        caches.census = None;
        caches.voters.replace(Voters::of(old), Voters::of(new));
        if old.may_vote() && !new.may_vote() {
            caches.has_reports_without_vote = true;
        }
        if let Some(master) = old.master() {
            caches.replica_counts[master.index()] -= 1;
            caches.replicas -= 1;
        }
        if let Some(master) = new.master() {
            caches.replica_counts[master.index()] += 1;
            caches.replicas += 1;
        }
        if new.is(Flags::FAILING) {
            caches.failing.insert(node);
        } else {
            caches.failing.remove(node);
        }
        if old.is(Flags::PFAIL) && !new.is(Flags::PFAIL) {
            caches.suspected.retain(|&other| other != node);
        } else if new.is(Flags::PFAIL) && !old.is(Flags::PFAIL) {
            let is_earlier = |&other: &Node| self.dict.position(other) < self.dict.position(node);
            let position = caches.suspected.partition_point(is_earlier);
            caches.suspected.insert(position, node);
        }
    }

    pub(super) fn order_changed(&mut self) {
        self.dict.sort(&mut self.caches.suspected);
        self.saver.order_changed();
    }

    /// Returns whether a node is in a handshake or lacks a link that the cron cares about.
    fn lacks_link(&self, node: Summary) -> bool {
        let lacks_inbound = self.expects_inbound_links && !node.has_inbound;
        node.id.is_some()
            && !node.is(Flags::MYSELF | Flags::NOADDR)
            && (node.is(Flags::HANDSHAKE) || !node.has_link || lacks_inbound)
    }

    /// redis: the counting part of clusterCron @7.0.15
    pub(super) fn take_census(&self) -> ReplicaCensus {
        let mut census = ReplicaCensus::default();
        let working_replicas = self.working_replicas();
        for (node, row) in self.all() {
            let is_skipped = row.is(Flags::MYSELF | Flags::NOADDR | Flags::HANDSHAKE | Flags::FAIL);
            if is_skipped || !row.is_master() {
                continue;
            }
            let replicas = working_replicas(node);
            if replicas == 0 && row.numslots > 0 && row.is(Flags::MIGRATE_TO) {
                census.orphaned_masters += 1;
            }
            census.most = census.most.max(replicas);
            if self.get(ME).slaveof == Some(node) {
                census.of_my_master = replicas;
            }
        }
        census
    }

    /// Derives everything from the rows again, and compares.
    ///
    /// # Panics
    /// If a cache disagrees with the rows.
    pub fn check_caches(&self) {
        let caches = &self.caches;
        let mut voters = Voters::default();
        let mut suspected = Vec::new();
        let mut unlinked = Vec::new();
        let mut replica_counts = vec![0; self.rows.len()];
        for &node in self.order() {
            let summary = Summary::of(self.get(node));
            assert_eq!(self.summary(node), summary, "the summary of {node:?}");
            assert_eq!(self.find(summary.id), Some(node), "the index of ids");
            let is_covered = node == ME || self.silence.covers(node, self.heartbeat(node));
            assert!(is_covered, "the silence of {node:?} would go unnoticed");
            voters.replace(Voters::default(), Voters::of(summary));
            if summary.is(Flags::PFAIL) {
                suspected.push(node);
            }
            assert_eq!(caches.failing.contains(node), summary.is(Flags::FAILING), "{node:?}");
            if self.lacks_link(summary) {
                unlinked.push(node);
            }
            if let Some(master) = summary.master() {
                replica_counts[master.index()] += 1;
            }
        }
        unlinked.sort_unstable();
        assert_eq!(caches.voters, voters);
        assert_eq!(caches.suspected, suspected, "the nodes with PFAIL");
        assert_eq!(caches.unlinked.to_vec(), unlinked, "the nodes without a link");
        assert_eq!(caches.replica_counts, replica_counts, "the numbers of replicas");
        assert_eq!(caches.replicas, replica_counts.into_iter().map(usize::from).sum::<usize>());
        if let Some(census) = caches.census {
            assert_eq!(census, self.take_census());
        }
        self.reports.check_counts();
        self.check_saved();
    }
}
