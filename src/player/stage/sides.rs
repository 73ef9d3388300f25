//! Groups all hosts into the sides of a partition, and seats the nodes of each side together.

use std::collections::BTreeSet;

use super::{Scene, commands::COMMAND_SHOWN};
use crate::base::Id;
use crate::trace::HostId;
use crate::world::World;

/// Returns the zone that consists of just these nodes, if there are several.
pub(super) fn zone_of<'a>(w: &'a World, nodes: &BTreeSet<HostId>) -> Option<&'a str> {
    let zone_of = |node: HostId| w.plan.nodes.get(node.index())?.place.zone.as_deref();
    let zone = zone_of(*nodes.first()?)?;
    let is_inside = |node: &HostId| w.hosts[*node].boots > 0 && zone_of(*node) == Some(zone);
    let whole = BTreeSet::from_iter(w.node_hosts().filter(is_inside));
    (nodes.len() > 1 && whole == *nodes).then_some(zone)
}

impl Scene<'_> {
    /// Whether the network between two hosts is cut in at least one direction.
    pub(super) fn is_cut(&self, a: usize, b: usize) -> bool {
        self.world.is_cut_between(HostId::new(a), HostId::new(b))
    }

    /// Whether a node is behind a wall, apart from the main side.
    pub(super) fn is_cut_off(&self, node: usize) -> bool {
        !self.main_side().contains(&node)
    }

    /// Returns the groups of nodes that can reach each other, the main one first. A client is on
    /// the first side that it can reach.
    pub(super) fn sides(&self) -> &[Vec<usize>] {
        self.derived.sides.get_or_init(|| self.find_sides())
    }

    pub(super) fn main_side(&self) -> &[usize] {
        &self.sides()[0]
    }

    pub(super) fn cut_off_sides(&self) -> &[Vec<usize>] {
        &self.sides()[1..]
    }

    pub(super) fn is_partitioned(&self) -> bool {
        !self.cut_off_sides().is_empty()
    }

    fn find_sides(&self) -> Vec<Vec<usize>> {
        if self.world.net.cuts.is_empty() {
            return vec![(0..=self.operator()).collect()];
        }
        self.sides_under(|a, b| self.is_cut(a, b))
    }

    /// Like [`Scene::sides`], for any cuts.
    pub(super) fn sides_under(&self, is_cut: impl Fn(usize, usize) -> bool) -> Vec<Vec<usize>> {
        let mut sides: Vec<Vec<usize>> = Vec::new();
        for node in self.node_hosts() {
            let reaches = |side: &Vec<usize>| side.iter().any(|&other| !is_cut(node, other));
            let (reached, others): (Vec<_>, Vec<_>) = sides.into_iter().partition(reaches);
            sides = others;
            sides.push(reached.into_iter().flatten().chain([node]).collect());
        }
        // A cluster goes on where most of its masters are, even if more nodes are elsewhere.
        let masters = if self.is_cluster() { self.voting_nodes() } else { Vec::new() };
        let has_majority = |side: &[usize]| {
            masters.iter().filter(|master| side.contains(master)).count() * 2 > masters.len()
        };
        sides.sort_by_key(|side| std::cmp::Reverse((has_majority(side), side.len())));
        for client in self.client_hosts() {
            let is_reached = |&host: &usize| self.is_node(host) && !is_cut(client, host);
            match sides.iter_mut().find(|side| side.iter().any(is_reached)) {
                Some(side) => side.push(client),
                None => sides.push(vec![client]),
            }
        }
        // No cut holds up the operator, whose redis-cli runs beside the node that it talks to.
        let reply = self.world.replies.last().filter(|(at, ..)| *at >= self.ago(COMMAND_SHOWN));
        let asked = reply.map(|(_, node, ..)| node.index());
        let side = sides.iter().position(|side| asked.is_some_and(|node| side.contains(&node)));
        sides[side.unwrap_or(0)].push(self.operator());
        sides
    }

    /// Orders hosts by their side, the main one last.
    fn side_rank(&self, host: usize) -> usize {
        let side = self.cut_off_sides().iter().position(|side| side.contains(&host));
        side.unwrap_or(usize::MAX)
    }

    /// Returns the columns of servers, and the sentinels. They keep their usual places unless that
    /// would split a side of the wall into islands.
    pub(super) fn seating(&self) -> (Vec<Vec<usize>>, Vec<usize>) {
        let mut columns = self.columns();
        let mut sentinels = Vec::from_iter(self.node_hosts().filter(|&n| self.is_sentinel(n)));
        let is_shared = |side: &Vec<usize>| side.len() > 1;
        if !sentinels.is_empty() && self.cut_off_sides().iter().any(is_shared) {
            sentinels.sort_by_key(|&sentinel| self.side_rank(sentinel));
            if let [servers] = &columns[..] {
                columns = servers.iter().map(|&server| vec![server]).collect();
                columns.sort_by_key(|column| self.side_rank(column[0]));
            }
            return (columns, sentinels);
        }
        if self.has_islands(&columns) {
            for column in &mut columns {
                column.sort_by_key(|&node| self.side_rank(node));
            }
        }
        if self.has_islands(&columns) {
            columns.sort_by_key(|column| Vec::from_iter(column.iter().map(|&n| self.side_rank(n))));
        }
        (columns, sentinels)
    }

    /// Whether some hosts behind a wall do not stand next to the others of their side.
    fn has_islands(&self, columns: &[Vec<usize>]) -> bool {
        for side in self.cut_off_sides() {
            let mut seats = Vec::new();
            for (x, column) in columns.iter().enumerate() {
                let rows = (0..column.len()).filter(|&y| side.contains(&column[y]));
                seats.extend(rows.map(|y| (x, y)));
            }
            // Clients stand above the first row.
            let has_client = side.iter().any(|&host| !self.is_node(host));
            let is_apart = has_client && !seats.is_empty() && seats.iter().all(|(_, y)| *y > 0);
            if is_apart || !are_connected(seats) {
                return true;
            }
        }
        false
    }
}

/// Whether each seat can be reached from the others through neighbouring ones.
fn are_connected(mut seats: Vec<(usize, usize)>) -> bool {
    let mut reached = Vec::from_iter(seats.pop());
    while let Some((x, y)) = reached.pop() {
        let is_neighbour = |seat: &mut (usize, usize)| x.abs_diff(seat.0) + y.abs_diff(seat.1) == 1;
        reached.extend(seats.extract_if(.., is_neighbour));
    }
    seats.is_empty()
}
