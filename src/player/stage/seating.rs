//! Arranges the nodes, so that shards and the sides of a partition stand together.

use super::Scene;

pub(super) struct Seating {
    /// The servers from left to right, each column from the top.
    pub columns: Vec<Vec<usize>>,
    pub sentinels: Vec<usize>,
}

impl Scene<'_> {
    /// Returns a column for each shard. Nodes without a shard fill the places of missing replicas,
    /// and then form columns of two.
    fn columns(&self) -> Vec<Vec<usize>> {
        let mut columns: Vec<Vec<usize>> =
            self.shards().iter().map(|shard| shard.nodes.clone()).collect();
        let is_alone = |node: &usize| !self.is_sentinel(*node) && self.shard_of(*node).is_none();
        let mut alone: Vec<usize> = self.node_hosts().filter(is_alone).collect();
        let width = (columns.len() + alone.len()).div_ceil(2).max(columns.len());
        for column in columns.iter_mut().filter(|column| column.len() == 1) {
            // Prefer the node that stood below this one before it had slots.
            let below = alone.iter().position(|&node| node == column[0] + width);
            if let Some(index) = below.or(alone.len().checked_sub(1)) {
                column.push(alone.remove(index));
            }
        }
        let more = alone.len().div_ceil(2);
        for first in 0..more {
            columns.push(alone.iter().skip(first).step_by(more).copied().collect());
        }
        columns
    }

    /// Orders hosts by their side, the main one last.
    fn side_rank(&self, host: usize) -> usize {
        let side = self.cut_off_sides().iter().position(|side| side.contains(&host));
        side.unwrap_or(self.cut_off_sides().len())
    }

    /// Nodes keep their usual places, unless that would split a side of the wall into islands.
    pub(super) fn seating(&self) -> Seating {
        let mut columns = self.columns();
        let mut sentinels = Vec::from_iter(self.node_hosts().filter(|&n| self.is_sentinel(n)));
        let is_shared = |side: &Vec<usize>| side.len() > 1;
        if !sentinels.is_empty() && self.cut_off_sides().iter().any(is_shared) {
            sentinels.sort_by_key(|&sentinel| self.side_rank(sentinel));
            // The servers of a single shard stand in a row, like the sentinels.
            if let [servers] = &columns[..] {
                columns = servers.iter().map(|&server| vec![server]).collect();
                columns.sort_by_key(|column| self.side_rank(column[0]));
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
        let is_neighbour = |&mut (column, row): &mut _| x.abs_diff(column) + y.abs_diff(row) == 1;
        reached.extend(seats.extract_if(.., is_neighbour));
    }
    seats.is_empty()
}
