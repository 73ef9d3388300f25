//! Reproduces the observable behaviour of Redis's node hash table: its iteration order and the bias
//! of its random picks.

use super::node::RowIdx;
use crate::base::{BitSet, rng::mix};
use crate::redis::registry::NodeName;

/// Orders the rows of a node table like Redis's hash table, whose hash function has a random key in
/// each process.
///
/// redis: dict.c dictGetRandomKey, dictExpand @7.0.15
/// deviates: a resize completes immediately; Redis moves one bucket per operation.
#[derive(Clone, Debug, Default)]
pub struct Dict {
    /// Rows, sorted by bucket. Within a bucket the latest addition comes first.
    order: Vec<RowIdx>,
    /// The index of each row in `order`.
    positions: Vec<u16>,
    hashes: Vec<u32>,
    /// For each row, the number of nodes in its bucket, or 0 if the row is free.
    sharing: Vec<u8>,
    key: u64,
    /// The number of buckets minus 1.
    mask: u32,
}

impl Dict {
    pub fn new(key: u64) -> Dict {
        Dict { key, mask: 3, ..Dict::default() }
    }

    fn hash(&self, name: NodeName) -> u32 {
        let b = name.0;
        let w = |i: usize| {
            u64::from_le_bytes([
                b[i],
                b[i + 1],
                b[i + 2],
                b[i + 3],
                b[i + 4],
                b[i + 5],
                b[i + 6],
                b[i + 7],
            ])
        };
        mix(self.key ^ mix(w(0) ^ mix(w(8) ^ mix(w(12))))) as u32
    }

    fn bucket(&self, row: RowIdx) -> u32 {
        self.hashes[usize::from(row)] & self.mask
    }

    pub fn add(&mut self, row: RowIdx, name: NodeName) {
        if self.order.len() > self.mask as usize {
            // redis: _dictExpandIfNeeded grows to the next power of two above the number of
            // entries.
            self.mask = (self.order.len() as u32 + 1).next_power_of_two() - 1;
            let mut order = std::mem::take(&mut self.order);
            order.sort_by_key(|&r| self.bucket(r));
            self.order = order;
            self.index_from(0);
            for at in 0..self.order.len() {
                self.count_sharing(self.bucket(self.order[at]));
            }
        }
        let r = usize::from(row);
        if self.hashes.len() <= r {
            self.hashes.resize(r + 1, 0);
            self.positions.resize(r + 1, 0);
            self.sharing.resize(r + 1, 0);
        }
        self.hashes[r] = self.hash(name);
        let bucket = self.bucket(row);
        let at = self.order.partition_point(|&r| self.bucket(r) < bucket);
        self.order.insert(at, row);
        self.index_from(at);
        self.count_sharing(bucket);
    }

    pub fn remove(&mut self, row: RowIdx) {
        let at = self.position(row);
        let bucket = self.bucket(row);
        self.order.remove(at);
        self.index_from(at);
        self.sharing[usize::from(row)] = 0;
        self.count_sharing(bucket);
    }

    /// Updates `positions` for all rows at or after the position `from`.
    fn index_from(&mut self, from: usize) {
        for (position, &r) in self.order.iter().enumerate().skip(from) {
            self.positions[usize::from(r)] = position as u16;
        }
    }

    fn count_sharing(&mut self, bucket: u32) {
        let first = self.order.partition_point(|&r| self.bucket(r) < bucket);
        let count = self.order[first..].iter().take_while(|&&r| self.bucket(r) == bucket).count();
        for &r in &self.order[first..first + count] {
            self.sharing[usize::from(r)] = count.min(u8::MAX.into()) as u8;
        }
    }

    /// Heap memory in bytes.
    pub fn bytes(&self) -> usize {
        self.order.capacity() * 9
    }

    /// The rows in Redis's iteration order.
    pub fn rows(&self) -> &[RowIdx] {
        &self.order
    }
    /// Returns the number of nodes in a row's bucket.
    pub fn sharing(&self, row: RowIdx) -> u8 {
        self.sharing[usize::from(row)]
    }
    /// Sorts distinct rows into iteration order.
    pub fn sort(&self, rows: &mut [RowIdx]) {
        if rows.len() < 32 {
            return rows.sort_unstable_by_key(|&r| self.positions[usize::from(r)]);
        }
        // A bitmap of positions sorts in linear time. With hundreds of nodes down, every cron run
        // may sort them.
        let mut positions = BitSet::default();
        positions.grow(self.order.len());
        for &r in &*rows {
            positions.set(self.positions[usize::from(r)], true);
        }
        for (r, at) in rows.iter_mut().zip(positions.to_vec()) {
            *r = self.order[usize::from(at)];
        }
    }
    /// Returns the index of a row in [`Dict::rows`].
    pub fn position(&self, row: RowIdx) -> usize {
        usize::from(self.positions[usize::from(row)])
    }

    /// Maps a random number to a row, and returns whether the draw is accepted. If it is not, the
    /// caller has to draw again.
    ///
    /// Redis draws a non-empty bucket, then a node in it, so nodes that share a bucket are picked
    /// less often. Here the upper half of the scaled number selects a row. If `n` nodes share its
    /// bucket, the lower half accepts only one draw in `n`.
    ///
    /// redis: dict.c dictGetRandomKey @7.0.15
    #[inline]
    pub fn pick(&self, random: u32) -> (RowIdx, bool) {
        let scaled = u64::from(random) * self.sharing.len() as u64;
        let r = (scaled >> 32) as usize;
        (r as RowIdx, u64::from(scaled as u32) < ACCEPTED_BELOW[usize::from(self.sharing[r])])
    }
}

/// Acceptance thresholds for [`Dict::pick`], indexed by the number of nodes `n` in a bucket. A
/// random 32-bit number falls below the threshold with probability `1 / n` (never for a free row).
/// Precomputed to avoid a division.
const ACCEPTED_BELOW: [u64; 1 << u8::BITS] = {
    let mut limits = [0; 1 << u8::BITS];
    let mut sharing = 1;
    while sharing < limits.len() {
        limits[sharing] = (1u64 << 32).div_ceil(sharing as u64);
        sharing += 1;
    }
    limits
};

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;

    #[test]
    fn grows_to_powers_of_two() {
        let mut rng = Rng::named(1, "names");
        let mut d = Dict::new(9);
        let sizes: Vec<u32> = (0..9)
            .map(|i| {
                d.add(i, NodeName::random(&mut rng));
                d.mask + 1
            })
            .collect();
        assert_eq!(sizes, [4, 4, 4, 4, 8, 8, 8, 8, 16]);
        let mut seen: Vec<RowIdx> = d.rows().to_vec();
        seen.sort_unstable();
        assert_eq!(seen, (0..9).collect::<Vec<_>>());
        d.remove(3);
        assert_eq!(d.rows().len(), 8);
    }

    #[test]
    fn picks_nodes_of_a_shared_bucket_less_often() {
        let mut rng = Rng::named(2, "picks");
        let mut dict = Dict::new(9);
        for r in 0..8 {
            dict.add(r, NodeName::random(&mut rng));
        }
        dict.remove(4);
        let mut hits = [0u32; 8];
        let used = dict.order.chunk_by(|&a, &b| dict.bucket(a) == dict.bucket(b)).count() as u32;
        for (r, hit) in (0..60_000).map(|_| dict.pick(rng.u32())) {
            hits[usize::from(r)] += u32::from(hit);
        }
        let all: u32 = hits.iter().sum();
        for (&got, &sharing) in hits.iter().zip(&dict.sharing) {
            let expected = (all / used).checked_div(sharing.into()).unwrap_or(0);
            assert!(got.abs_diff(expected) <= expected / 20, "{got} instead of {expected}");
        }
    }
}
