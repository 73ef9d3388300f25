//! Sets of small numbers.

/// A set of numbers below a limit, with one bit per number.
#[derive(Clone, Debug, Default)]
pub(crate) struct BitSet {
    words: Vec<u64>,
    len: u32,
}

impl BitSet {
    /// Makes room for the numbers below `limit`.
    pub fn grow(&mut self, limit: usize) {
        self.words.resize(limit.div_ceil(64), 0);
    }
    pub fn len(&self) -> usize {
        self.len as usize
    }
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }
    /// Returns the bits, with 0 in the lowest bit of the first word.
    pub fn words(&self) -> &[u64] {
        &self.words
    }
    #[inline]
    pub fn has(&self, n: u16) -> bool {
        self.words[usize::from(n) / 64] >> (n % 64) & 1 != 0
    }
    /// Adds or removes a number. Returns true if the set has changed.
    #[inline]
    pub fn set(&mut self, n: u16, is_in: bool) -> bool {
        let changes = self.has(n) != is_in;
        if changes {
            self.words[usize::from(n) / 64] ^= 1 << (n % 64);
            self.len = if is_in { self.len + 1 } else { self.len - 1 };
        }
        changes
    }
    pub fn clear(&mut self) {
        self.words.fill(0);
        self.len = 0;
    }
    /// Returns the numbers in ascending order.
    pub fn to_vec(&self) -> Vec<u16> {
        let mut all = Vec::with_capacity(self.len());
        for (i, mut word) in self.words.iter().copied().enumerate() {
            while word != 0 {
                all.push((i * 64) as u16 + word.trailing_zeros() as u16);
                word &= word - 1;
            }
        }
        all
    }
}
