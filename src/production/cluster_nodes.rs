//! Translates the output of CLUSTER NODES to the draft of a scenario.

use super::what_if::Layout;
use crate::base::tr;
use crate::explain::summary::some_names;
use crate::report::percent;
use crate::scenario::draft::{Directives, Draft, Node, Remarks};
use crate::slot::SLOTS;

/// The masters' shares count as equal if they differ by at most one part in this many.
const TOLERANCE: u32 = 20;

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
    draft
}

fn remarks(layout: &Layout, masters: &[usize], left_out: &[&str]) -> Remarks {
    let mut remarks = Remarks::default();
    let masters = || masters.iter().map(|&master| &layout.members[master]);
    if !left_out.is_empty() {
        let nodes = some_names(left_out);
        remarks.leave_out(tr!(
            "Nodes that are failing or serve no slots: {nodes}.",
            "有故障或不负责任何槽的节点：{nodes}。"
        ));
    }
    let failing: Vec<&str> = masters().filter(|m| m.failing).map(|m| m.addr.as_str()).collect();
    if !failing.is_empty() {
        let masters = some_names(&failing);
        remarks.assume(tr!(
            "All masters work at the start, including {masters}.",
            "开始时所有主节点都正常，包括 {masters}。"
        ));
    }
    let least = masters().map(|master| master.owned()).min().unwrap_or(0);
    let most = masters().map(|master| master.owned()).max().unwrap_or(0);
    if most - least > (most / TOLERANCE).max(1) {
        let [least, most] = [least, most].map(|slots| percent(slots.into(), SLOTS.into()));
        remarks.assume(tr!(
            "The slots are divided evenly. The real masters have from {least} to {most}.",
            "槽是平均分配的，而实际上各主节点分别负责 {least} 到 {most}。"
        ));
    }
    remarks.assume(tr!(
        "Nodes with the same IP address share a host.",
        "IP 地址相同的节点位于同一台主机。"
    ));
    remarks
}
