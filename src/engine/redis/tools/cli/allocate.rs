//! The layout of a new cluster: masters, their slots, and their replicas.

use std::collections::VecDeque;

use super::tool::Tool;
use crate::base::{Address, Rng};
use crate::redis::Cx;
use crate::slot::{SLOTS, SlotSet};

/// The anti-affinity penalty for each replica that shares a host with its master.
const MASTER_PENALTY: u64 = 10_000;
const MAX_SWAPS: usize = 4000;

/// A layout under construction. Nodes are identified by their index in [`Tool::cluster_nodes`].
struct Layout {
    ips: Vec<Address>,
    /// The master that each node has been assigned to, if any.
    master: Vec<Option<usize>>,
    /// Nodes that will become replicas but have not been assigned a master yet.
    unassigned: VecDeque<usize>,
}

/// A node's place in the layout. The order of the fields is the sort order.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Member {
    shard: usize,
    ip: Address,
    is_replica: bool,
    node: usize,
}

/// Assigns roles and slots to all nodes and prints them. Prints an error and returns false if there
/// are too few nodes.
///
/// redis: redis-cli.c clusterManagerCommandCreate @7.0.15
pub(super) fn allocate(tool: &mut Tool, cx: &mut Cx<'_>) -> bool {
    let n = tool.cluster_nodes.len();
    let replicas = tool.options.replicas as usize;
    let masters = n / (replicas + 1);
    if (1..3).contains(&masters) && cx.rules.texts.cli_creates_small_clusters {
        say!(
            tool,
            cx,
            "Requested to create a cluster with {masters} primaries and {replicas} replicas per \
             primary."
        );
        let question = "Valkey cluster requires at least 3 primary nodes for automatic failover. \
                        Are you sure?";
        if !tool.options.yes && !tool.confirm(cx, question) {
            return false;
        }
    } else if masters < 3 {
        tool.println(cx, "*** ERROR: Invalid configuration for cluster creation.");
        tool.println(cx, "*** Redis Cluster requires at least 3 master nodes.");
        say!(tool, cx, "*** This is not possible with {n} nodes and {replicas} replicas per node.");
        say!(tool, cx, "*** At least {} nodes are required.", 3 * (replicas + 1));
        return false;
    }
    say!(tool, cx, ">>> Performing hash slots allocation on {n} nodes...");
    let ips = tool.cluster_nodes.iter().map(|&node| tool.nodes[node].addr.ip).collect();
    let mut layout = Layout { ips, master: vec![None; n], unassigned: VecDeque::new() };
    let order = if tool.options.masters_first { (0..n).collect() } else { layout.interleave() };
    let (master_nodes, other_nodes) = order.split_at(masters);
    assign_slots(tool, cx, master_nodes);
    layout.unassigned = other_nodes.iter().copied().collect();
    if !layout.unassigned.is_empty() {
        layout.unassigned.rotate_left(1);
    }
    layout.assign_replicas(tool, cx, master_nodes, replicas);
    if !layout.unassigned.is_empty() {
        tool.println(cx, "Adding extra replicas...");
        layout.assign_replicas(tool, cx, master_nodes, 1);
    }
    layout.optimize_anti_affinity(tool, cx, master_nodes);
    layout.record_masters(tool);
    true
}

fn assign_slots(tool: &mut Tool, cx: &mut Cx<'_>, masters: &[usize]) {
    for (i, &master) in masters.iter().enumerate() {
        let (first, last) = master_range(i as u32, masters.len() as u32);
        let node = &mut tool.nodes[tool.cluster_nodes[master]];
        node.slots = SlotSet::from_range(first..=last);
        node.slots_count = last - first + 1;
        node.dirty = true;
        say!(tool, cx, "Master[{i}] -> Slots {first} - {last}");
    }
}

impl Layout {
    /// Stores the id of each replica's master in the tool's nodes.
    fn record_masters(&self, tool: &mut Tool) {
        for (replica, master) in self.master.iter().enumerate() {
            let Some(master) = *master else { continue };
            let id = tool.nodes[tool.cluster_nodes[master]].id.clone();
            let node = &mut tool.nodes[tool.cluster_nodes[replica]];
            node.replicate = Some(id);
            node.dirty = true;
        }
    }

    /// Returns the nodes in round-robin order across hosts.
    fn interleave(&self) -> Vec<usize> {
        let mut hosts: Vec<(Address, VecDeque<usize>)> = Vec::new();
        for (i, ip) in self.ips.iter().enumerate() {
            match hosts.iter_mut().find(|(known, _)| known == ip) {
                Some((_, list)) => list.push_back(i),
                None => hosts.push((*ip, VecDeque::from([i]))),
            }
        }
        let mut out = Vec::new();
        while out.len() < self.ips.len() {
            for (_, list) in &mut hosts {
                out.extend(list.pop_front());
            }
        }
        out
    }

    /// Assigns `count` of the remaining nodes to each master as replicas, preferring nodes on other
    /// hosts.
    fn assign_replicas(
        &mut self,
        tool: &mut Tool,
        cx: &mut Cx<'_>,
        masters: &[usize],
        count: usize,
    ) {
        for &m in masters {
            for _ in 0..count {
                let elsewhere = self.unassigned.iter().position(|&i| self.ips[i] != self.ips[m]);
                let Some(i) = self.unassigned.remove(elsewhere.unwrap_or(0)) else { break };
                self.master[i] = Some(m);
                say!(
                    tool,
                    cx,
                    "Adding replica {} to {}",
                    tool.addr(tool.cluster_nodes[i]),
                    tool.addr(tool.cluster_nodes[m])
                );
            }
        }
    }

    /// Returns the anti-affinity penalty, which is zero if no shard has two nodes on the same host.
    /// Also returns one offending replica from each group of nodes that share a shard and a host.
    ///
    /// redis: redis-cli.c clusterManagerGetAntiAffinityScore @7.0.15
    fn anti_affinity_score(
        &self,
        masters: &[usize],
        shard_of: &[usize],
        members: &mut Vec<Member>,
    ) -> (u64, Vec<usize>) {
        // `members` is sorted by shard, then by host. On each host, the shard's master comes before
        // its replicas.
        members.clear();
        for (shard, &node) in masters.iter().enumerate() {
            members.push(Member { shard, ip: self.ips[node], is_replica: false, node });
        }
        for (node, master) in self.master.iter().enumerate() {
            if let Some(master) = *master {
                let ip = self.ips[node];
                members.push(Member { shard: shard_of[master], ip, is_replica: true, node });
            }
        }
        members.sort();
        let mut score = 0;
        let mut offenders = Vec::new();
        for together in members.chunk_by(|a, b| a.shard == b.shard && a.ip == b.ip) {
            let others = together.len() as u64 - 1;
            if others == 0 {
                continue;
            }
            score += if together[0].is_replica { others + 1 } else { MASTER_PENALTY * others };
            if let Some(replica) = together.iter().find(|member| member.is_replica) {
                offenders.push(replica.node);
            }
        }
        (score, offenders)
    }

    /// Swaps random replicas until no shard has two nodes on one host.
    ///
    /// redis: redis-cli.c clusterManagerOptimizeAntiAffinity @7.0.15
    ///
    /// deviates: tries at most 4,000 swaps, and only 10 per node if all nodes share a host.
    /// redis-cli tries 500 per node.
    fn optimize_anti_affinity(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, masters: &[usize]) {
        // Only the entries of masters are ever read.
        let mut shard_of = vec![0; self.ips.len()];
        for (shard, &master) in masters.iter().enumerate() {
            shard_of[master] = shard;
        }
        let mut members = Vec::new();
        let (mut score, mut offenders) = self.anti_affinity_score(masters, &shard_of, &mut members);
        if score == 0 {
            return;
        }
        tool.println(cx, ">>> Trying to optimize slaves allocation for anti-affinity");
        let mut rng: Rng = cx.random_stream("anti-affinity");
        let replicas: Vec<usize> =
            (0..self.ips.len()).filter(|&i| self.master[i].is_some()).collect();
        // If all nodes are on one host, no swap can improve the score and the loop only shuffles,
        // so fewer steps suffice. Keep the count even, as Redis does, because its parity determines
        // which permutations are reachable.
        let one_host = self.ips.iter().all(|ip| *ip == self.ips[0]);
        let steps_per_node = if one_host { 10 } else { 500 };
        let steps = steps_per_node * self.ips.len();
        for _ in 0..steps.min(MAX_SWAPS) {
            if score == 0 || offenders.is_empty() || replicas.len() < 2 {
                break;
            }
            let first = offenders[rng.below(offenders.len() as u32) as usize];
            // Pick any replica other than `first`.
            let second = rng.below(replicas.len() as u32 - 1) as usize;
            let second = replicas[second + usize::from(replicas[second] >= first)];
            self.master.swap(first, second);
            let (new_score, new_offenders) =
                self.anti_affinity_score(masters, &shard_of, &mut members);
            if new_score > score {
                self.master.swap(first, second);
            } else {
                score = new_score;
                offenders = new_offenders;
            }
        }
        let text = match score {
            0 => "[OK] Perfect anti-affinity obtained!",
            MASTER_PENALTY.. => "[WARNING] Some slaves are in the same host as their master",
            _ => "[WARNING] Some slaves of the same master are in the same host",
        };
        tool.println(cx, text);
    }
}

/// Returns the slot range of master `i` out of `masters`. Matches redis-cli, which accumulates
/// 16384/masters in a float and rounds.
pub fn master_range(i: u32, masters: u32) -> (u16, u16) {
    let first = if i == 0 { 0 } else { last_slot(i - 1, masters) + 1 };
    (first, last_slot(i, masters))
}

/// Returns `(i + 1) * SLOTS / masters - 1`, rounded to the nearest slot.
fn last_slot(i: u32, masters: u32) -> u16 {
    let masters = u64::from(masters);
    let numerator = u64::from(SLOTS) * (u64::from(i) + 1) - masters;
    ((2 * numerator + masters) / (2 * masters)) as u16
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_slots_like_redis_cli() {
        let r: Vec<_> = (0..3).map(|i| master_range(i, 3)).collect();
        assert_eq!(r, [(0, 5460), (5461, 10922), (10923, 16383)]);
        assert_eq!(master_range(0, 1), (0, 16383));
    }
}
