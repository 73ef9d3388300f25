//! Writes the addresses, hosts, racks and zones of the nodes that one table creates.

use super::{list, put, put_if, quoted};
use crate::lower::ipv4_pattern_offset;
use engine::base::Address;
use engine::world::plan::{NodeSpec, Place};

/// Selects the host, the rack or the zone.
type PlacePart = fn(&Place) -> &Option<String>;

const PLACE_KEYS: [(&str, PlacePart); 3] = [
    ("hosts", |place| &place.host),
    ("racks", |place| &place.rack),
    ("zones", |place| &place.zone),
];

/// Writes `ips` if needed, and whichever of `hosts`, `racks` and `zones` is set on every node.
pub(super) fn places(out: &mut String, nodes: &[&NodeSpec]) {
    let needs_ips = nodes.iter().any(|node| node.ip != Address::LOCALHOST);
    put_if(out, needs_ips, "ips", addresses(nodes));
    for (key, part) in PLACE_KEYS {
        if let Some(names) = place_of_each(nodes, part) {
            put(out, key, list(shortest_cycle(&names)));
        }
    }
}

/// Returns the shortest list that gives these names when nodes take its entries in turn.
fn shortest_cycle(names: &[String]) -> &[String] {
    let mut starts = (1..names.len()).map(|len| &names[..len]);
    starts.find(|start| start.iter().cycle().take(names.len()).eq(names)).unwrap_or(names)
}

/// Formats the addresses of the nodes. Uses a single address or a pattern such as `10.0.0.N` if
/// possible, otherwise a list.
fn addresses(nodes: &[&NodeSpec]) -> String {
    let first = nodes[0].ip;
    if nodes.iter().all(|n| n.ip == first) {
        return quoted(&first.to_string());
    }
    if let Address::V4(first) = first {
        let [a, b, c, _] = first.octets();
        let start = Address::v4(a, b, c, 0);
        let nth = |i: usize| start.after(ipv4_pattern_offset(i));
        if nodes.iter().enumerate().all(|(i, n)| n.ip == nth(i)) {
            return quoted(&format!("{a}.{b}.{c}.N"));
        }
    }
    list(&nodes.iter().map(|n| n.ip.to_string()).collect::<Vec<_>>())
}

/// Returns the host, rack or zone of every node, or `None` if any node lacks one.
fn place_of_each(nodes: &[&NodeSpec], part: PlacePart) -> Option<Vec<String>> {
    nodes.iter().map(|n| part(&n.place).clone()).collect()
}

/// Returns the parts of a node's location that it inherits from the deployment's table.
pub(super) fn inherited_place(nodes: &[&NodeSpec], node: &NodeSpec) -> Place {
    let given =
        |part: PlacePart| place_of_each(nodes, part).and_then(|_| part(&node.place).clone());
    Place { host: given(|p| &p.host), rack: given(|p| &p.rack), zone: given(|p| &p.zone) }
}
