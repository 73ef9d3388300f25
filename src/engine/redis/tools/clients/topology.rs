//! A client's slot map: the nodes it knows and the slots they serve.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use crate::base::Address;
use crate::redis::Addr;
use crate::resp::Value;
use crate::slot::SLOTS;

/// Index of a node in [`Topology::nodes`].
pub type Node = u16;
/// A placeholder index meaning "no node" or "no shard".
pub const NO_INDEX: u16 = u16::MAX;

/// Maximum number of slot ranges to search linearly. Beyond that, the per-slot table is used.
const MAX_LINEAR_RANGES: usize = 8;

/// A master and its replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shard {
    pub master: Node,
    pub replicas: Vec<Node>,
}

/// A row of CLUSTER SLOTS.
#[derive(Clone, Debug, PartialEq, Eq)]
struct SlotRange {
    slots: Range<usize>,
    /// Index into [`Topology::shards`].
    shard: u16,
}

/// The slot map.
#[derive(Clone, Debug, Default)]
pub struct Topology {
    /// All addresses ever seen. Their indices never change.
    pub nodes: Vec<Addr>,
    by_addr: BTreeMap<Addr, Node>,
    shards: Vec<Shard>,
    /// The shard index for each slot. Empty until the first slot map arrives.
    shard_of_slot: Arc<Vec<u16>>,
    /// The latest CLUSTER SLOTS reply. Cleared when MOVED changes the map.
    ranges: Vec<SlotRange>,
}

impl Topology {
    pub fn add_node(&mut self, addr: Addr) -> Node {
        *self.by_addr.entry(addr).or_insert_with(|| {
            self.nodes.push(addr);
            (self.nodes.len() - 1) as Node
        })
    }

    /// Returns whether a slot map has been received yet.
    pub fn is_known(&self) -> bool {
        !self.shard_of_slot.is_empty()
    }

    pub fn shard(&self, slot: u16) -> Option<&Shard> {
        let slot = usize::from(slot);
        // Searching a few ranges is faster than a random access to the large table.
        let shard = if (1..=MAX_LINEAR_RANGES).contains(&self.ranges.len()) {
            // Later ranges override earlier ones.
            self.ranges.iter().rfind(|range| range.slots.contains(&slot))?.shard
        } else {
            *self.shard_of_slot.get(slot)?
        };
        self.shards.get(usize::from(shard))
    }

    pub fn has_node(&self, node: Node) -> bool {
        self.shards.iter().any(|shard| shard.master == node || shard.replicas.contains(&node))
    }

    /// Reassigns a slot to `node` in response to a MOVED redirect.
    pub fn apply_moved(&mut self, slot: u16, node: Node) {
        if !self.is_known() || self.shard(slot).is_some_and(|shard| shard.master == node) {
            return;
        }
        // If a replica was promoted, the old master becomes its replica.
        let mut replicas = Vec::new();
        if let Some(old) = self.shard(slot).filter(|shard| shard.replicas.contains(&node)) {
            replicas.extend(old.replicas.iter().copied().filter(|&replica| replica != node));
            replicas.push(old.master);
        }
        let shard = find_or_add(&mut self.shards, Shard { master: node, replicas });
        Arc::make_mut(&mut self.shard_of_slot)[usize::from(slot)] = shard;
        self.ranges.clear();
    }

    /// Applies a CLUSTER SLOTS reply from `from`. Returns false if the reply is malformed or empty.
    pub fn apply_slots_reply(&mut self, slots: &Value, from: Addr) -> bool {
        let Some(rows) = slots.as_array() else { return false };
        let mut ranges = Vec::new();
        let mut shards: Vec<Shard> = Vec::new();
        for row in rows {
            let Some([first, last, master, replicas @ ..]) = row.as_array() else { return false };
            let (Some(first), Some(last)) = (first.as_int(), last.as_int()) else { return false };
            let Some(master) = address(master, from) else { continue };
            let master = self.add_node(master);
            let replicas = replicas
                .iter()
                .filter_map(|r| address(r, from))
                .map(|a| self.add_node(a))
                .collect();
            let shard = find_or_add(&mut shards, Shard { master, replicas });
            let start = first.clamp(0, i64::from(SLOTS)) as usize;
            let end = (last + 1).clamp(0, i64::from(SLOTS)) as usize;
            ranges.push(SlotRange { slots: start..end, shard });
        }
        // redis-cli and all libraries ignore a map without slots.
        if shards.is_empty() {
            return false;
        }
        self.set(shards, ranges);
        true
    }

    /// Assigns all slots to one master, as in a deployment that is not a cluster.
    pub fn set_only_shard(&mut self, master: Addr, replicas: &[Addr]) {
        let master = self.add_node(master);
        let replicas = replicas.iter().map(|&addr| self.add_node(addr)).collect();
        let all_slots = SlotRange { slots: 0..usize::from(SLOTS), shard: 0 };
        self.set(vec![Shard { master, replicas }], vec![all_slots]);
    }

    fn set(&mut self, shards: Vec<Shard>, ranges: Vec<SlotRange>) {
        self.shards = shards;
        // Rebuild the per-slot table only if the ranges have changed, which is rare.
        if ranges != self.ranges {
            let mut of_slot = vec![NO_INDEX; usize::from(SLOTS)];
            for range in &ranges {
                if let Some(part) = of_slot.get_mut(range.slots.clone()) {
                    part.fill(range.shard);
                }
            }
            self.shard_of_slot = Arc::new(of_slot);
            self.ranges = ranges;
        }
    }
}

/// Returns the index of the shard with the same master as `new`, which is added if there is none.
fn find_or_add(shards: &mut Vec<Shard>, new: Shard) -> u16 {
    if let Some(known) = shards.iter().position(|shard| shard.master == new.master) {
        return known as u16;
    }
    shards.push(new);
    (shards.len() - 1) as u16
}

/// Parses a node's address from a CLUSTER SLOTS entry. An empty endpoint means the host that sent
/// the reply.
fn address(node: &Value, from: Addr) -> Option<Addr> {
    let [endpoint, port, ..] = node.as_array()? else { return None };
    let port = u16::try_from(port.as_int()?).ok()?;
    match endpoint.as_str() {
        None | Some("") => Some(Addr { ip: from.ip, port }),
        Some(text) => Some(Addr { ip: Address::from_reply(text)?, port }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn addr(port: u16) -> Addr {
        Addr { ip: Address::LOCALHOST, port }
    }
    fn node(port: i64) -> Value {
        Value::Array(vec![
            Value::bulk("127.0.0.1"),
            Value::Int(port),
            Value::bulk("id"),
            Value::Array(vec![]),
        ])
    }
    fn map() -> Topology {
        let mut t = Topology::default();
        let rows = vec![
            Value::Array(vec![Value::Int(0), Value::Int(99), node(1), node(3)]),
            Value::Array(vec![Value::Int(100), Value::Int(16383), node(2), node(4)]),
        ];
        assert!(t.apply_slots_reply(&Value::Array(rows), addr(1)));
        t
    }

    #[test]
    fn moved_to_a_replica_changes_only_that_slot() {
        let mut t = map();
        let promoted = t.add_node(addr(3));
        t.apply_moved(7, promoted);
        assert_eq!(t.shard(7).map(|s| t.nodes[usize::from(s.master)]), Some(addr(3)));
        assert_eq!(
            t.shard(7).map(|s| s.replicas.len()),
            Some(1),
            "the old master is now a replica"
        );
        assert_eq!(t.shard(8).map(|s| t.nodes[usize::from(s.master)]), Some(addr(1)));
    }

    #[test]
    fn ignores_a_reply_without_slots() {
        let mut t = map();
        for bad in [Value::Array(vec![]), Value::error("ERR no"), Value::Array(vec![Value::Int(1)])]
        {
            assert!(!t.apply_slots_reply(&bad, addr(1)));
        }
        assert!(t.shard(0).is_some() && t.is_known());
    }
}
