//! Named random streams.
//!
//! Each source of randomness in a run has its own stream: ChaCha8 keyed by the run's seed, with the
//! hash of a name as the stream number. So adding a host, a link or a draw does not change the
//! numbers of other sources. Paired experiments and shrinking depend on that.
//!
//! [`Rng`] is for programs and hosts. [`Counter`] needs only 8 bytes. It is for links, of which
//! there can be millions.

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng as _, SeedableRng};

/// One named stream of random integers.
#[derive(Clone)]
pub struct Rng(ChaCha8Rng);

impl Rng {
    /// Returns the random stream `name` of the run with this seed.
    pub fn named(seed: u64, name: &str) -> Rng {
        Rng::on_stream(seed, hash_name(name))
    }

    fn on_stream(seed: u64, stream: u64) -> Rng {
        let mut source = ChaCha8Rng::seed_from_u64(seed);
        source.set_stream(stream);
        Rng(source)
    }

    /// Reseeds the stream from its next number and `salt`. Clones with different salts then return
    /// different numbers.
    pub fn branch(&mut self, salt: u64) {
        *self = Rng::on_stream(self.u64() ^ mix(salt), self.0.get_stream());
    }

    pub fn u32(&mut self) -> u32 {
        self.0.next_u32()
    }

    pub fn u64(&mut self) -> u64 {
        self.0.next_u64()
    }

    /// Returns a uniform number in `0..n`, or 0 if `n` is 0. Uses Lemire's multiply-shift with
    /// rejection.
    pub fn below(&mut self, n: u32) -> u32 {
        let mut product = u64::from(self.u32()) * u64::from(n);
        if (product as u32) < n {
            let floor = n.wrapping_neg() % n.max(1);
            while (product as u32) < floor {
                product = u64::from(self.u32()) * u64::from(n);
            }
        }
        (product >> 32) as u32
    }

    /// Like [`Rng::below`], for 64-bit ranges.
    pub fn below64(&mut self, n: u64) -> u64 {
        if let Ok(small) = u32::try_from(n) {
            return u64::from(self.below(small));
        }
        let mask = u64::MAX >> n.leading_zeros();
        loop {
            let value = self.u64() & mask;
            if value < n {
                return value;
            }
        }
    }
}

impl std::fmt::Debug for Rng {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Rng(stream {:016x}, word {})", self.0.get_stream(), self.0.get_word_pos())
    }
}

/// A random stream with only 8 bytes of state: SplitMix64.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Counter(u64);

/// The increment of SplitMix64: the fractional part of the golden ratio.
const STEP: u64 = 0x9E37_79B9_7F4A_7C15;

impl Counter {
    /// A placeholder for a stream that is not used.
    pub(crate) const UNSEEDED: Counter = Counter(0);

    /// Opens the stream that `kind`, `a` and `b` identify. `key` should come from a named [`Rng`].
    pub fn named(key: u64, kind: u64, a: u64, b: u64) -> Counter {
        Counter(mix(key ^ mix(kind ^ mix(a ^ mix(b)))))
    }

    /// Reseeds the stream from its next number and `salt`. Clones with different salts then return
    /// different numbers.
    pub fn branch(&mut self, salt: u64) {
        *self = Counter(mix(self.u64() ^ mix(salt)));
    }

    pub fn u64(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(STEP);
        mix(self.0)
    }

    pub fn u32(&mut self) -> u32 {
        (self.u64() >> 32) as u32
    }
}

/// Scales a 32-bit random number to an index below `n`. The bias is below `n / 2^32`;
/// [`Rng::below`] has none, but may take several draws.
pub fn scale(draw: u32, n: usize) -> usize {
    ((u64::from(draw) * n as u64) >> 32) as usize
}

/// Scrambles the bits of a number, with the finaliser of SplitMix64 (Steele, Lea, Flood 2014).
pub fn mix(mut z: u64) -> u64 {
    z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    z ^ (z >> 31)
}

/// Hashes a name with FNV-1a and [`mix`]. The result is the same on all platforms and in all
/// versions.
pub fn hash_name(name: &str) -> u64 {
    let mut hash: u64 = 0xCBF2_9CE4_8422_2325;
    for byte in name.bytes() {
        hash = (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01B3);
    }
    mix(hash)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn streams_are_stable_and_independent() {
        let mut a = Rng::named(1, "n1 cron");
        let mut b = Rng::named(1, "n2 cron");
        let mut again = Rng::named(1, "n1 cron");
        let first: Vec<u32> = (0..4).map(|_| a.u32()).collect();
        assert_eq!(first, (0..4).map(|_| again.u32()).collect::<Vec<_>>());
        assert_ne!(first, (0..4).map(|_| b.u32()).collect::<Vec<_>>());
        // This number must never change, because saved scenarios depend on the streams.
        assert_eq!(Rng::named(42, "pin").u64(), 15_026_032_319_316_618_179);
    }

    #[test]
    fn a_branch_depends_on_its_salt_and_position() {
        let after = |draws: u32, salt: u64| {
            let mut long = Rng::named(1, "n1 cron");
            let mut small = Counter::named(1, 2, 3, 4);
            for _ in 0..draws {
                long.u32();
                small.u32();
            }
            long.branch(salt);
            small.branch(salt);
            (long.u64(), small.u64())
        };
        assert_eq!(after(3, 7), after(3, 7));
        for other in [after(3, 8), after(4, 7)] {
            assert!(after(3, 7).0 != other.0 && after(3, 7).1 != other.1);
        }
    }

    #[test]
    fn below_is_uniform() {
        let mut rng = Rng::named(7, "below");
        let mut seen = [0u32; 6];
        for _ in 0..60_000 {
            seen[rng.below(6) as usize] += 1;
        }
        assert!(seen.iter().all(|&n| (9_600..10_400).contains(&n)), "{seen:?}");
        assert_eq!(rng.below(0), 0);
        assert_eq!(rng.below64(1), 0);
        assert!(rng.below64(1 << 40) < 1 << 40);
    }
}
