//! Arranges the nodes, so that shards and the sides of a partition stand together.

use super::Scene;

pub(super) struct Seating {
    /// The servers from left to right, each column from the top.
    pub columns: Vec<Vec<usize>>,
    pub sentinels: Vec<usize>,
}

/// A place in the grid of servers.
#[derive(Clone, Copy)]
struct Seat {
    column: usize,
    row: usize,
}

impl Seat {
    fn is_next_to(self, other: Seat) -> bool {
        self.column.abs_diff(other.column) + self.row.abs_diff(other.row) == 1
    }
}

impl Scene<'_> {
    /// Nodes keep their usual places, unless that would split a side of the wall into islands.
    pub(super) fn seating(&self) -> Seating {
        let mut columns = self.columns();
        let mut sentinels = Vec::from_iter(self.node_hosts().filter(|&n| self.is_sentinel(n)));
        let is_shared = |side: &Vec<usize>| side.len() > 1;
        if !sentinels.is_empty() && self.cut_off_sides().iter().any(is_shared) {
            sentinels.sort_by_key(|&sentinel| self.side_rank(sentinel));
            // The servers of a single shard stand in a row, like the sentinels.
            if let [servers] = &columns[..] {
                let mut row = servers.clone();
                row.sort_by_key(|&server| self.side_rank(server));
                columns = row.into_iter().map(|server| vec![server]).collect();
            }
            return Seating { columns, sentinels };
        }
        // Moving nodes within their columns disturbs less than moving the columns.
        if self.has_islands(&columns) {
            for column in &mut columns {
                column.sort_by_key(|&node| self.side_rank(node));
            }
        }
        if self.has_islands(&columns) {
            columns.sort_by_key(|column| Vec::from_iter(column.iter().map(|&n| self.side_rank(n))));
        }
        Seating { columns, sentinels }
    }

    /// Returns the members of each shard, and then those of each side of a partition.
    pub fn shards_and_sides(&self) -> Vec<Vec<usize>> {
        self.shards()
            .iter()
            .map(|shard| &shard.nodes)
            .chain(self.cut_off_sides())
            .cloned()
            .collect()
    }

    /// Returns a column for each shard. Nodes without a shard fill the places of missing replicas,
    /// and then form columns of two.
    fn columns(&self) -> Vec<Vec<usize>> {
        // The servers of a single group stay together, also while two of them are masters.
        let confs = self.world.plan.nodes.iter().filter_map(|node| node.sentinel.as_ref());
        let servers = Vec::from_iter(self.node_hosts().filter(|&node| !self.is_sentinel(node)));
        if confs.map(|conf| conf.masters.len()).max() == Some(1) && !servers.is_empty() {
            return vec![servers];
        }
        let mut columns = Vec::from_iter(self.shards().iter().map(|shard| shard.nodes.clone()));
        let is_alone = |node: &usize| !self.is_sentinel(*node) && self.shard_of(*node).is_none();
        let mut alone = Vec::from_iter(self.node_hosts().filter(is_alone));
        let width = (columns.len() + alone.len()).div_ceil(2).max(columns.len());
        for column in &mut columns {
            let [master] = column[..] else { continue };
            // Prefer the node that stood below this one before it had slots.
            match alone.iter().position(|&node| node == master + width) {
                Some(below) => column.push(alone.remove(below)),
                None => column.extend(alone.pop()),
            }
        }
        columns.extend(columns_of_two(&alone));
        columns
    }

    /// Orders hosts by their side, the main one last.
    fn side_rank(&self, host: usize) -> usize {
        let side = self.cut_off_sides().iter().position(|side| side.contains(&host));
        side.unwrap_or(self.cut_off_sides().len())
    }

    /// Whether some hosts behind a wall do not stand next to the others of their side.
    fn has_islands(&self, columns: &[Vec<usize>]) -> bool {
        self.cut_off_sides().iter().any(|side| {
            let seats = seats_of(side, columns);
            // Clients stand above the first row.
            let has_client = side.iter().any(|&host| !self.is_node(host));
            let is_below_first_row = !seats.is_empty() && seats.iter().all(|seat| seat.row > 0);
            has_client && is_below_first_row || !are_connected(seats)
        })
    }
}

/// Puts the first half of the nodes in the top row, and the second half below it.
pub(super) fn columns_of_two(nodes: &[usize]) -> Vec<Vec<usize>> {
    let (top, bottom) = nodes.split_at(nodes.len().div_ceil(2));
    let mut columns = Vec::from_iter(top.iter().map(|&node| vec![node]));
    for (column, &node) in columns.iter_mut().zip(bottom) {
        column.push(node);
    }
    columns
}

fn seats_of(hosts: &[usize], columns: &[Vec<usize>]) -> Vec<Seat> {
    let mut seats = Vec::new();
    for (column, nodes) in columns.iter().enumerate() {
        for (row, node) in nodes.iter().enumerate() {
            if hosts.contains(node) {
                seats.push(Seat { column, row });
            }
        }
    }
    seats
}

/// Whether each seat can be reached from the others through neighbouring ones.
fn are_connected(mut unreached: Vec<Seat>) -> bool {
    let mut frontier = Vec::from_iter(unreached.pop());
    while let Some(seat) = frontier.pop() {
        frontier.extend(unreached.extract_if(.., |other| other.is_next_to(seat)));
    }
    unreached.is_empty()
}
