//! Translates the output of CLUSTER NODES to the draft of a scenario.

use super::what_if::Layout;
use crate::base::tr;
use crate::explain::summary::abbreviated_names;
use crate::scenario::draft::{Directives, Draft, Node, Remarks};
use crate::slot::{SLOTS, SlotSet};

/// The masters' shares count as equal if they differ by at most one part in this many.
const TOLERANCE: u16 = 20;

/// Returns the working masters and replicas of a cluster, with their hosts.
pub(crate) fn draft(layout: &Layout) -> Draft {
    let members = &layout.members;
    let mut masters: Vec<usize> = layout.voters().collect();
    masters.sort_by_key(|&master| members[master].slots.iter().min());
    let node = |index: usize, master| Node {
        host: members[index].host.clone(),
        master,
        version: layout.version,
        config: Directives::new(),
    };
    let mut nodes: Vec<Node> = masters.iter().map(|&master| node(master, None)).collect();
    let mut left_out = Vec::new();
    for (index, member) in members.iter().enumerate() {
        match masters.iter().position(|&master| Some(master) == member.master) {
            Some(master) if !member.failing => {
                let mut replica = node(index, Some(master));
                if member.no_failover {
                    replica.config.insert("cluster-replica-no-failover".into(), "yes".into());
                }
                nodes.push(replica);
            }
            _ if masters.contains(&index) => {}
            _ => left_out.push(member.addr.as_str()),
        }
    }
    let mut draft = Draft::of_nodes(nodes, true);
    draft.remarks = remarks(layout, &masters, &left_out);
    let mut free = SlotSet::from_range(0..=SLOTS - 1);
    let mut shares = Vec::new();
    for &master in &masters {
        let ranges = members[master].slots.iter();
        let mut slots: SlotSet = ranges.flat_map(|&(first, last)| first..=last).collect();
        slots.keep_all(&free);
        free.remove_all(&slots);
        shares.push(slots);
    }
    if !is_even(&shares) {
        draft.slots = shares;
    }
    draft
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
    remarks.assume(tr!(
        "Nodes with the same IP address share a host.",
        "IP 地址相同的节点位于同一台主机。"
    ));
    remarks
}
