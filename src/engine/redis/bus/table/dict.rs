//! Reproduces the observable behaviour of Redis's node hash table: its iteration order and the bias
//! of its random picks.

use crate::base::rng::mix;
use crate::redis::bus::node::Node;
use crate::redis::registry::NodeName;

/// Orders the rows of a node table like Redis's hash table, whose hash function has a random key in
/// each process.
///
/// redis: dict.c dictGetRandomKey, dictExpand @7.0.15
/// deviates: a resize completes immediately; Redis moves one bucket per operation.
#[derive(Clone, Debug)]
pub(super) struct Dict {
    /// Sorted by bucket. Within a bucket the latest addition comes first.
    order: Vec<Node>,
    /// For each row, its index in `order`.
    positions: Vec<u16>,
    hashes: Vec<u32>,
    /// For each row, the number of nodes in its bucket, or 0 if the row is free.
    bucket_sizes: Vec<u8>,
    key: u64,
    /// The number of buckets minus 1.
    mask: u32,
}

impl Dict {
    pub fn new(key: u64) -> Dict {
        Dict {
            order: Vec::new(),
            positions: Vec::new(),
            hashes: Vec::new(),
            bucket_sizes: Vec::new(),
            key,
            mask: 3,
        }
    }

    fn hash(&self, name: NodeName) -> u32 {
        let word = |start: usize| u64::from_le_bytes(std::array::from_fn(|i| name.0[start + i]));
        mix(self.key ^ mix(word(0) ^ mix(word(8) ^ mix(word(12))))) as u32
    }

    fn bucket(&self, node: Node) -> u32 {
        self.hashes[node.index()] & self.mask
    }

    fn start_of(&self, bucket: u32) -> usize {
        self.order.partition_point(|&node| self.bucket(node) < bucket)
    }

    pub fn add(&mut self, node: Node, name: NodeName) {
        if self.order.len() > self.mask as usize {
            self.expand();
        }
        let index = node.index();
        if self.hashes.len() <= index {
            self.hashes.resize(index + 1, 0);
            self.positions.resize(index + 1, 0);
            self.bucket_sizes.resize(index + 1, 0);
        }
        self.hashes[index] = self.hash(name);
        let bucket = self.bucket(node);
        let position = self.start_of(bucket);
        self.order.insert(position, node);
        self.update_positions_from(position);
        self.update_size_of(bucket);
    }

    /// Grows to the next power of two above the number of entries.
    ///
    /// redis: dict.c _dictExpandIfNeeded @7.0.15
    fn expand(&mut self) {
        self.mask = (self.order.len() as u32 + 1).next_power_of_two() - 1;
        self.order.sort_by_key(|node| self.hashes[node.index()] & self.mask);
        self.update_positions_from(0);
        for position in 0..self.order.len() {
            self.update_size_of(self.bucket(self.order[position]));
        }
    }

    pub fn remove(&mut self, node: Node) {
        let position = self.position(node);
        self.order.remove(position);
        self.update_positions_from(position);
        self.bucket_sizes[node.index()] = 0;
        self.update_size_of(self.bucket(node));
    }

    fn update_positions_from(&mut self, first: usize) {
        for (position, node) in self.order.iter().enumerate().skip(first) {
            self.positions[node.index()] = position as u16;
        }
    }

    fn update_size_of(&mut self, bucket: u32) {
        let rest = &self.order[self.start_of(bucket)..];
        let size = rest.iter().take_while(|&&node| self.bucket(node) == bucket).count();
        for node in &rest[..size] {
            self.bucket_sizes[node.index()] = u8::try_from(size).unwrap_or(u8::MAX);
        }
    }

    pub fn heap_bytes(&self) -> usize {
        self.order.capacity() * size_of::<Node>()
            + self.positions.capacity() * size_of::<u16>()
            + self.hashes.capacity() * size_of::<u32>()
            + self.bucket_sizes.capacity()
    }

    pub fn order(&self) -> &[Node] {
        &self.order
    }

    /// Returns the index of a node in [`Dict::order`].
    pub fn position(&self, node: Node) -> usize {
        usize::from(self.positions[node.index()])
    }

    pub fn sort(&self, nodes: &mut [Node]) {
        nodes.sort_unstable_by_key(|&node| self.position(node));
    }

    /// Redis draws a non-empty bucket, then a node in it, so nodes that share a bucket are picked
    /// less often. Here a random number is scaled to the rows. Its whole part selects a row, and if
    /// `n` nodes share the bucket, its fraction accepts one draw in `n`.
    ///
    /// redis: dict.c dictGetRandomKey @7.0.15
    pub fn random(&self, mut random_number: impl FnMut() -> u32) -> Node {
        const ONE: u64 = 1 << 32;
        loop {
            let scaled = u64::from(random_number()) * self.bucket_sizes.len() as u64;
            let index = (scaled / ONE) as usize;
            let bucket_size = u64::from(self.bucket_sizes[index]);
            if bucket_size > 0 && scaled % ONE * bucket_size < ONE {
                return Node::at(index);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    #[test]
    fn grows_to_powers_of_two() {
        let mut rng = Rng::named(1, "names");
        let mut dict = Dict::new(9);
        let mut sizes = Vec::new();
        for index in 0..9 {
            dict.add(Node::at(index), NodeName::random(&mut rng));
            sizes.push(dict.mask + 1);
        }
        assert_eq!(sizes, [4, 4, 4, 4, 8, 8, 8, 8, 16]);
        let mut seen = dict.order().to_vec();
        seen.sort_unstable();
        assert_eq!(seen, Vec::from_iter((0..9).map(Node::at)));
        dict.remove(Node::at(3));
        assert_eq!(dict.order().len(), 8);
    }

    #[test]
    fn picks_nodes_of_a_shared_bucket_less_often() {
        const DRAWS: u32 = 40_000;
        let mut rng = Rng::named(2, "picks");
        let mut dict = Dict::new(9);
        for index in 0..8 {
            dict.add(Node::at(index), NodeName::random(&mut rng));
        }
        dict.remove(Node::at(4));
        let mut hits = [0u32; 8];
        for _ in 0..DRAWS {
            hits[dict.random(|| rng.u32()).index()] += 1;
        }
        let buckets = dict.order.chunk_by(|&a, &b| dict.bucket(a) == dict.bucket(b)).count() as u32;
        for (&got, &size) in hits.iter().zip(&dict.bucket_sizes) {
            let expected = (DRAWS / buckets).checked_div(size.into()).unwrap_or(0);
            assert!(got.abs_diff(expected) <= expected / 20, "{got} instead of {expected}");
        }
    }
}
