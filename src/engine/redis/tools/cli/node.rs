//! A node as redis-cli sees it, mostly from the node's own line in CLUSTER NODES.

use super::single::SoftFloat;
use crate::base::Address;
use crate::redis::Addr;
use crate::redis_output::{NodeFlags, NodeLine, OpenSlot};
use crate::slot::SlotSet;
use crate::trace::ConnId;

/// redis: redis-cli.c struct clusterManagerNode @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Node {
    pub addr: Addr,
    pub cport: u16,
    pub conn: Option<ConnId>,
    /// The node id. Empty until the node has been loaded.
    pub id: String,
    pub flags: NodeFlags,
    /// Whether this node has ever been a replica. redis-cli never resets this.
    pub slave: bool,
    /// Whether another node reports this one as failed or as having no address.
    pub failed: bool,
    /// Id of the master that this node replicates or will replicate. `None` for masters.
    pub replicate: Option<String>,
    pub slots: SlotSet,
    /// Number of slots when the node was loaded, or when `create` assigned them. Not updated when
    /// slots are moved.
    pub slots_count: u16,
    /// Migrating slots, each with the other node's id, in CLUSTER NODES order. `importing` has the
    /// same format.
    pub migrating: Vec<(u16, String)>,
    pub importing: Vec<(u16, String)>,
    pub epoch: u64,
    pub replicas: u32,
    pub weight: SoftFloat,
    pub balance: i32,
    /// Whether the tool has assigned slots or a master to this node but not yet sent it that
    /// configuration.
    pub dirty: bool,
}

impl Node {
    pub fn new(addr: Addr) -> Node {
        let cport = addr.port.wrapping_add(10_000);
        Node { addr, cport, weight: SoftFloat::from_int(1), ..Node::default() }
    }

    /// Updates the node from a line of CLUSTER NODES. Slots are only updated from the line that is
    /// marked `myself`.
    ///
    /// redis: redis-cli.c clusterManagerNodeLoadInfo @7.0.15
    pub fn update_from(&mut self, line: &NodeLine) {
        self.id = line.name.to_string();
        self.flags = line.flags;
        self.epoch = line.epoch;
        self.failed |= line.flags.has(NodeFlags::FAIL) || line.flags.has(NodeFlags::NOADDR);
        if line.flags.has(NodeFlags::SLAVE) {
            self.slave = true;
            self.replicate = Some(line.master.map_or_else(|| "-".to_string(), |m| m.to_string()));
        }
        if !line.flags.has(NodeFlags::MYSELF) {
            return;
        }
        self.cport = line.cport;
        self.slots = SlotSet::EMPTY;
        self.slots_count = 0;
        for &(first, last) in &line.slots {
            self.slots.insert_range(first..=last);
            self.slots_count += last - first + 1;
        }
        for open in &line.open {
            match open {
                OpenSlot::Migrating(slot, to) => self.migrating.push((*slot, to.to_string())),
                OpenSlot::Importing(slot, from) => self.importing.push((*slot, from.to_string())),
            }
        }
        self.dirty = false;
    }

    /// Returns whether the node has never been a replica and has not been assigned a master.
    pub fn is_master(&self) -> bool {
        !self.slave && self.replicate.is_none()
    }

    /// Returns the address from a CLUSTER NODES line, or `None` if the IP address or port is
    /// missing.
    pub fn address_in(line: &NodeLine) -> Option<Addr> {
        let ip = Address::parse_ip(&line.ip)?;
        (line.port != 0).then_some(Addr { ip, port: line.port })
    }

    /// Describes the node in a few lines, without a final newline.
    ///
    /// redis: redis-cli.c clusterManagerNodeInfo @7.0.15
    pub fn describe(&self, indent: usize) -> String {
        let space = " ".repeat(indent);
        let is_planned_replica = self.dirty && self.replicate.is_some();
        let role = if is_planned_replica || self.slave { 'S' } else { 'M' };
        let mut text = format!("{space}{role}: {} {}", self.id, self.addr);
        if !is_planned_replica {
            let slots = format_slot_ranges(&self.slots);
            let flags = self.flag_text();
            text += &format!("\n{space}   slots:{slots} ({} slots) {flags}", self.slots_count);
        }
        if let Some(master) = &self.replicate {
            text += &format!("\n{space}   replicates {master}");
        } else if self.replicas > 0 {
            text += &format!("\n{space}   {} additional replica(s)", self.replicas);
        }
        text
    }

    /// redis: redis-cli.c clusterManagerNodeFlagString @7.0.15
    pub fn flag_text(&self) -> String {
        self.flags.to_string().split(',').filter(|f| *f != "myself").collect::<Vec<_>>().join(",")
    }
}

/// Formats slots as redis-cli does: `[0-5460],[5462]`.
///
/// redis: redis-cli.c clusterManagerNodeSlotsString, clusterManagerPrintSlotsList @7.0.15
pub(super) fn format_slot_ranges(slots: &SlotSet) -> String {
    let each = |r: &std::ops::RangeInclusive<u16>| match (r.start(), r.end()) {
        (a, b) if a == b => format!("[{a}]"),
        (a, b) => format!("[{a}-{b}]"),
    };
    slots.ranges().iter().map(each).collect::<Vec<_>>().join(",")
}

/// Returns a signature of the slot ownership in a CLUSTER NODES reply, for comparing nodes. `None`
/// if no slot has an owner.
///
/// redis: redis-cli.c clusterManagerGetConfigSignature @7.0.15
pub(super) fn signature(nodes: &str) -> Option<String> {
    let owned = |line: &str| {
        let fields: Vec<&str> = line.split(' ').collect();
        let mut slots: Vec<&str> =
            fields.get(8..)?.iter().copied().filter(|field| !field.starts_with('[')).collect();
        slots.sort();
        (!slots.is_empty()).then(|| format!("{}:{}", fields[0], slots.join(",")))
    };
    let mut parts: Vec<String> = nodes.lines().filter_map(owned).collect();
    parts.sort();
    (!parts.is_empty()).then(|| parts.join("|"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis_output::parse_nodes;

    const TEXT: &str = "\
aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 10.0.0.1:7000@17000 myself,master - 0 0 1 connected \
                        0-5460 5462 [5461->-bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb]
bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb 10.0.0.2:7000@17000 slave \
                        aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 0 1 1 connected
";

    #[test]
    fn describes_a_node_like_redis_cli() {
        let nodes = parse_nodes(TEXT).expect("two lines");
        let mut node = Node::new(Node::address_in(&nodes.nodes[0]).expect("an address"));
        node.update_from(&nodes.nodes[0]);
        node.replicas = 1;
        assert_eq!(
            node.describe(4),
            "    M: aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 10.0.0.1:7000\n       \
             slots:[0-5460],[5462] (5462 slots) master\n       1 additional replica(s)"
        );
        assert_eq!(node.migrating, [(5461, "b".repeat(40))]);
    }

    #[test]
    fn the_signature_ignores_open_slots_and_line_order() {
        let turned: Vec<&str> = TEXT.lines().rev().collect();
        assert_eq!(signature(TEXT), signature(&turned.join("\n")));
        assert_eq!(signature(TEXT), Some(format!("{}:0-5460,5462", "a".repeat(40))));
        assert_eq!(signature("a 10.0.0.1:7000@17000 myself,master - 0 0 0 connected"), None);
    }
}
