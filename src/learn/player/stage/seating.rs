//! Arranges the servers in columns. Neither a failover nor a partition moves them.

use super::Scene;

impl Scene<'_> {
    /// Whether sentinels watch a single group. Its servers belong together, also while two of them
    /// are masters.
    pub(super) fn is_one_group(&self) -> bool {
        let confs = self.world.plan.nodes.iter().filter_map(|node| node.sentinel.as_ref());
        confs.map(|conf| conf.masters.len()).max() == Some(1)
    }

    /// Returns a column for each shard. Nodes without a shard fill the places of missing replicas,
    /// and then form columns of two.
    pub(super) fn columns(&self) -> Vec<Vec<usize>> {
        let servers = Vec::from_iter(self.node_hosts().filter(|&node| !self.is_sentinel(node)));
        if self.is_one_group() && !servers.is_empty() {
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
