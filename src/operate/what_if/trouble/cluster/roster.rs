//! The members of a cluster, with what the tables say about each.

use std::collections::{BTreeMap, BTreeSet};

use super::members::{RosterMember, identify};
use super::tables::{TableView, TableViews};
use crate::what_if::evidence::Evidence;
use engine::redis_output::{NodeLine, NodeName};

pub(super) struct ClusterRoster<'a> {
    pub members: Vec<RosterMember<'a>>,
    pub tables: TableViews<'a>,
    /// The index of each member, under its old id and its new one.
    by_any_id: BTreeMap<NodeName, usize>,
}

impl<'a> ClusterRoster<'a> {
    pub fn of(evidence: &'a Evidence) -> ClusterRoster<'a> {
        let tables = TableViews::of(evidence);
        let members = identify(&tables, &evidence.witnesses);
        let mut by_any_id = BTreeMap::new();
        for (i, member) in members.iter().enumerate() {
            by_any_id.extend(member.id.into_iter().chain(member.new_id()).map(|id| (id, i)));
        }
        ClusterRoster { members, tables, by_any_id }
    }

    /// Returns the member that the others know by this id.
    pub fn find(&self, id: NodeName) -> Option<usize> {
        self.members.iter().position(|member| member.id == Some(id))
    }

    /// Returns the member that wrote a table.
    pub fn writer(&self, view: &TableView<'_>) -> Option<usize> {
        self.by_any_id.get(&view.writer?).copied()
    }

    /// Returns the members that no table lists.
    pub fn unlisted(&self) -> Vec<usize> {
        (0..self.members.len()).filter(|&i| self.members[i].id.is_none()).collect()
    }

    /// Returns what each table says about a member.
    pub fn lines(&self, member: usize) -> impl Iterator<Item = (&TableView<'a>, &'a NodeLine)> {
        self.tables.lines(self.members[member].id)
    }

    pub fn own_line(&self, member: usize) -> Option<&'a NodeLine> {
        self.tables.own_line(self.members[member].id)
    }

    /// See [`TableViews::best_line`].
    pub fn best_line(&self, member: usize) -> Option<&'a NodeLine> {
        self.tables.best_line(self.members[member].id)
    }

    /// Returns whether a member knows no other node, although others know it.
    pub fn is_loner(&self, member: usize) -> bool {
        let is_own = |view: &TableView<'_>| self.writer(view) == Some(member);
        self.tables.views.iter().any(|view| view.table.nodes.len() == 1 && is_own(view))
            && self.lines(member).any(|(view, _)| !is_own(view))
    }

    /// Returns whether some tables with slots have no node in common.
    pub fn is_divided(&self) -> bool {
        // A node that came back with a new id has the address of one that the others list.
        let addresses = Vec::from_iter(self.members.iter().filter_map(|m| m.address.as_ref()));
        let has_own_addresses = BTreeSet::from_iter(&addresses).len() == addresses.len();
        self.tables.are_disjoint() && has_own_addresses
    }
}
