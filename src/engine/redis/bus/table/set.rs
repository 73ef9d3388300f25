//! Sets of nodes.

use crate::redis::bus::node::Node;

/// A set of nodes of one table, with one bit for each.
#[derive(Clone, Debug, Default)]
pub(in crate::redis::bus) struct NodeSet {
    words: Vec<u64>,
}

/// Returns the index of a node's word, and its bit in that word.
fn place(node: Node) -> (usize, u64) {
    (node.index() / 64, 1 << (node.index() % 64))
}

impl NodeSet {
    pub fn is_empty(&self) -> bool {
        self.words.iter().all(|&word| word == 0)
    }

    pub fn contains(&self, node: Node) -> bool {
        let (index, bit) = place(node);
        self.words.get(index).is_some_and(|word| word & bit != 0)
    }

    /// Returns true if the node was not in the set.
    pub fn insert(&mut self, node: Node) -> bool {
        let (index, bit) = place(node);
        if self.words.len() <= index {
            self.words.resize(index + 1, 0);
        }
        let word = &mut self.words[index];
        let is_new = *word & bit == 0;
        *word |= bit;
        is_new
    }

    pub fn remove(&mut self, node: Node) {
        let (index, bit) = place(node);
        if let Some(word) = self.words.get_mut(index) {
            *word &= !bit;
        }
    }

    pub fn clear(&mut self) {
        self.words.clear();
    }

    /// Returns the nodes in the order of their rows.
    pub fn to_vec(&self) -> Vec<Node> {
        let mut nodes =
            Vec::with_capacity(self.words.iter().map(|word| word.count_ones() as usize).sum());
        for (index, mut word) in self.words.iter().copied().enumerate() {
            while word != 0 {
                nodes.push(Node::at(index * 64 + word.trailing_zeros() as usize));
                word &= word - 1;
            }
        }
        nodes
    }
}
