//! Works out which nodes a cluster has, from ids and addresses that may both have changed.

use std::collections::BTreeSet;

use super::tables::{TableView, TableViews};
use crate::what_if::evidence::{Address, Witness};
use engine::redis_output::{NodeFlags, NodeName, NodesText};
use support::Order as _;

#[derive(Default)]
pub(super) struct RosterMember<'a> {
    /// The id that the others know. `None` for a master of which only its replicas are left.
    pub id: Option<NodeName>,
    pub address: Option<Address>,
    pub witnesses: Vec<&'a Witness>,
    pub status: MemberStatus,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum MemberStatus {
    #[default]
    Original,
    /// A node whose id is not known has taken its address.
    AddressTaken,
    /// It has come back without its files, and so with this id.
    NewId(NodeName),
    /// It is only an entry that nobody has removed.
    Leftover,
}

impl RosterMember<'_> {
    pub fn is_leftover(&self) -> bool {
        self.status == MemberStatus::Leftover
    }

    pub fn is_replaced(&self) -> bool {
        matches!(self.status, MemberStatus::AddressTaken | MemberStatus::NewId(_))
    }

    pub fn new_id(&self) -> Option<NodeName> {
        if let MemberStatus::NewId(id) = self.status { Some(id) } else { None }
    }
}

pub(super) fn identify<'a>(
    tables: &TableViews<'a>,
    witnesses: &'a [Witness],
) -> Vec<RosterMember<'a>> {
    let mut members = listed_members(tables);
    for witness in witnesses {
        add_witness(&mut members, tables, witness);
    }
    // A successor is recognised by its address, so the addresses are settled first.
    for i in 0..members.len() {
        members[i].address = address_after_move(tables, &members[i])
            .or_else(|| members[i].address.clone())
            .or_else(|| address_known_to_replicas(tables, &members, members[i].id));
    }
    merge_successors(&mut members, tables);
    let leftovers = (0..members.len()).filter(|&i| is_left_over(tables, &members, &members[i]));
    for i in Vec::from_iter(leftovers) {
        let status = MemberStatus::Leftover;
        members[i] = RosterMember { id: members[i].id, status, ..RosterMember::default() };
    }
    members
}

/// Returns a member for each id in the tables.
fn listed_members<'a>(tables: &TableViews<'a>) -> Vec<RosterMember<'a>> {
    let mut known = BTreeSet::new();
    let mut members = Vec::new();
    for line in tables.all_lines().filter(|line| !line.flags.has(NodeFlags::HANDSHAKE)) {
        if !known.insert(line.name) {
            continue;
        }
        let id = Some(line.name);
        let is_taken = tables.own_line(id).is_none()
            && tables.lines(id).any(|(_, line)| line.flags.has(NodeFlags::NOADDR));
        members.push(RosterMember {
            id,
            address: listed_address(tables, line.name),
            witnesses: Vec::new(),
            status: if is_taken { MemberStatus::AddressTaken } else { MemberStatus::Original },
        });
    }
    members
}

/// Prefers an address at which others reach the node, and then the one in its own table.
fn listed_address(tables: &TableViews<'_>, id: NodeName) -> Option<Address> {
    let mut lines = Vec::from_iter(tables.lines(Some(id)));
    lines.order_by_key(|(view, line)| {
        (!view.gets_replies_from(line), line.flags.has(NodeFlags::MYSELF))
    });
    lines.iter().find_map(|(_, line)| Address::of_node(line))
}

/// Matches a witness by its id or address. A silent one may be a node that all tables lack.
fn add_witness<'a>(
    members: &mut Vec<RosterMember<'a>>,
    tables: &TableViews<'_>,
    witness: &'a Witness,
) {
    let id = witness.table.as_ref().and_then(NodesText::myself).map(|line| line.name);
    let address = witness.address.clone();
    let by_id = members.iter().position(|member| id.is_some() && member.id == id);
    let by_address =
        members.iter().position(|member| address.is_some() && member.address == address);
    if let Some(i) = by_id.or(by_address) {
        let member = &mut members[i];
        member.witnesses.push(witness);
        member.address = member.address.take().or(address);
    } else if witness.silence.is_some() && tables.views.iter().all(TableView::may_lack_nodes) {
        members.push(RosterMember { address, witnesses: vec![witness], ..RosterMember::default() });
    }
}

/// Returns the address at which a node has replied, if it has lost touch with the others.
fn address_after_move(tables: &TableViews<'_>, member: &RosterMember<'_>) -> Option<Address> {
    let replied = member.witnesses.iter().find(|witness| witness.table.is_some())?;
    let address = replied.address.clone()?;
    let (own, others): (Vec<_>, Vec<_>) =
        tables.lines(member.id).partition(|(_, line)| line.flags.has(NodeFlags::MYSELF));
    let is_isolated = !others.iter().any(|(view, line)| view.gets_replies_from(line))
        && own.iter().any(|(view, _)| !view.sees_majority());
    (address.is_remote_ip() && is_isolated).then_some(address)
}

fn address_known_to_replicas(
    tables: &TableViews<'_>,
    members: &[RosterMember<'_>],
    master: Option<NodeName>,
) -> Option<Address> {
    let replicas = members
        .iter()
        .filter(|member| tables.own_line(member.id).is_some_and(|line| line.master == master));
    let mut witnesses = replicas.flat_map(|replica| &replica.witnesses);
    witnesses.find_map(|witness| witness.fields.master())
}

/// Treats a new node that has taken the place of a member as that member, without its files.
fn merge_successors(members: &mut Vec<RosterMember<'_>>, tables: &TableViews<'_>) {
    let mut i = 0;
    while i < members.len() {
        if let Some(new_id) = members[i].id
            && let Some(old) = predecessor(tables, members, &members[i])
        {
            let new = std::mem::take(&mut members[i]);
            members[old] =
                RosterMember { id: members[old].id, status: MemberStatus::NewId(new_id), ..new };
            members.remove(i);
        } else {
            i += 1;
        }
    }
}

/// Returns the silent member whose place a running node without slots or a master has taken.
fn predecessor(
    tables: &TableViews<'_>,
    members: &[RosterMember<'_>],
    new: &RosterMember<'_>,
) -> Option<usize> {
    let line = tables.best_line(new.id)?;
    if !line.slots.is_empty() || line.master.is_some() || !tables.show_replies_from(new.id) {
        return None;
    }
    let is_unknown_to_some = tables.lines(new.id).count() < tables.views.len();
    members.iter().position(|old| {
        let has_place = old.address == new.address || old.address.is_none() && old.is_replaced();
        has_place
            && old.new_id().is_none()
            && !tables.show_replies_from(old.id)
            && (is_unknown_to_some || tables.show_slots_or_replicas_of(old.id))
    })
}

/// Returns whether an entry has no slots or replicas, and another node has its address.
fn is_left_over(
    tables: &TableViews<'_>,
    members: &[RosterMember<'_>],
    member: &RosterMember<'_>,
) -> bool {
    if member.id.is_none() || member.new_id().is_some() || tables.show_replies_from(member.id) {
        return false;
    }
    let has_successor = members
        .iter()
        .any(|other| other.address == member.address && tables.show_replies_from(other.id));
    (member.is_replaced() || has_successor) && !tables.show_slots_or_replicas_of(member.id)
}
