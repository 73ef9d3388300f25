//! Translates the output of CLUSTER NODES.

use std::collections::BTreeMap;

use super::{ListedSetting, NO_FAILOVER, Translator};
use crate::base::tr;
use crate::operate::what_if::Layout;
use crate::operate::what_if::evidence::Witness;
use crate::scenario::draft::{Draft, DraftNode, Remarks};
use crate::slot::{SLOTS, SlotSet};
use crate::support::report::abbreviated_names;

/// The masters' shares count as equal if they differ by at most one part in this many.
const TOLERANCE: u16 = 20;

/// Returns the working masters and replicas of a cluster, with their hosts.
pub(super) fn draft(layout: &Layout, translator: &mut Translator<'_>) -> Draft {
    let members = &layout.members;
    let mut masters: Vec<usize> = layout.voters().collect();
    masters.sort_by_key(|&master| members[master].slots.iter().min());
    let witnesses = &translator.evidence.witnesses;
    let by_id: BTreeMap<&str, &Witness> =
        witnesses.iter().filter_map(|w| Some((own_id(w)?, w))).collect();
    let mut node = |index: usize, master| {
        let member = &members[index];
        let witness = by_id.get(&*member.id).copied().or(translator.witness_at(&member.addr));
        let value = if member.no_failover { "yes" } else { "no" };
        translator.node(&member.host, master, witness, ListedSetting { name: NO_FAILOVER, value })
    };
    let mut nodes: Vec<DraftNode> = masters.iter().map(|&master| node(master, None)).collect();
    let mut left_out = Vec::new();
    for (index, member) in members.iter().enumerate() {
        match masters.iter().position(|&master| Some(master) == member.master) {
            Some(master) if !member.failing => nodes.push(node(index, Some(master))),
            _ if masters.contains(&index) => {}
            _ => left_out.push(member.addr.as_str()),
        }
    }
    let mut draft = Draft::of_nodes(nodes, true);
    draft.remarks = remarks(layout, &masters, &left_out);
    let shares = shares(layout, &masters);
    if !is_even(&shares) {
        draft.slots = shares;
    }
    draft
}

/// Returns each master's slots. A slot that several claim goes to the first.
fn shares(layout: &Layout, masters: &[usize]) -> Vec<SlotSet> {
    let mut free = SlotSet::from_range(0..=SLOTS - 1);
    let mut shares = Vec::new();
    for &master in masters {
        let ranges = layout.members[master].slots.iter();
        let mut slots: SlotSet = ranges.flat_map(|&(first, last)| first..=last).collect();
        slots.keep_all(&free);
        free.remove_all(&slots);
        shares.push(slots);
    }
    shares
}

fn own_id(witness: &Witness) -> Option<&str> {
    Some(witness.table.as_ref()?.myself()?.name.as_str())
}

fn is_even(shares: &[SlotSet]) -> bool {
    let least = shares.iter().map(SlotSet::len).min().unwrap_or(0);
    let most = shares.iter().map(SlotSet::len).max().unwrap_or(0);
    most - least <= (most / TOLERANCE).max(1)
}

fn remarks(layout: &Layout, masters: &[usize], left_out: &[&str]) -> Remarks {
    let mut remarks = Remarks::default();
    let masters = || masters.iter().map(|&master| &layout.members[master]);
    if !left_out.is_empty() {
        let nodes = abbreviated_names(left_out);
        remarks.leave_out(tr!(
            "Nodes that are failing or serve no slots: {nodes}.",
            "有故障或不负责任何槽的节点：{nodes}。"
        ));
    }
    let failing: Vec<&str> = masters().filter(|m| m.failing).map(|m| m.addr.as_str()).collect();
    if !failing.is_empty() {
        let masters = abbreviated_names(&failing);
        remarks.assume(tr!(
            "All masters work at the start, including {masters}.",
            "开始时所有主节点都正常，包括 {masters}。"
        ));
    }
    remarks
}
