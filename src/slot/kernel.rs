//! Slot hashing kernels, run-time selection of the fastest one, and key batches.

use std::sync::atomic::{AtomicU8, Ordering};
use std::{error::Error, fmt, ops::Range};

use super::portable;

/// Maximum number of hashed bytes per key in a batch kernel. Longer keys are hashed one by one.
pub(super) const MAX_LEN: usize = 64;

/// A function that returns the slot of one key.
pub(super) type SingleFn = fn(&[u8]) -> u16;

/// An implementation of slot hashing. All kernels give the same results. [`kernels`] lists those
/// that this processor supports.
#[derive(Clone, Copy)]
pub struct Kernel {
    /// A short name: `portable`, `pclmul`, `avx2`, `avx512bw`, `vpclmul`, `avx512`, `zen4`,
    /// `pmull`.
    pub name: &'static str,
    /// One-line description of the kernel's requirements and method.
    pub about: &'static str,
    single: SingleFn,
    batch: fn(&Keys<'_>, &mut [u16]),
}

impl Kernel {
    pub(super) const fn new(
        name: &'static str,
        about: &'static str,
        single: SingleFn,
        batch: fn(&Keys<'_>, &mut [u16]),
    ) -> Kernel {
        Kernel { name, about, single, batch }
    }

    /// Returns the hash slot of a key.
    #[inline]
    pub fn slot(&self, key: &[u8]) -> u16 {
        (self.single)(key)
    }

    /// Computes the hash slots of a batch of keys. See [`key_slots`].
    pub fn slots(&self, keys: &Keys<'_>, out: &mut [u16]) -> usize {
        let count = keys.len().min(out.len());
        // Batch kernels gain nothing on long keys, so they start at the first short one.
        for (i, slot) in out[..count].iter_mut().enumerate() {
            let key = &keys.bytes[keys.starts[i] as usize..keys.ends[i] as usize];
            if key.len() <= MAX_LEN {
                (self.batch)(&keys.slice(i..count), &mut out[i..count]);
                break;
            }
            *slot = self.slot(key);
        }
        count
    }
}

/// The kernel that runs on every machine.
pub const PORTABLE: Kernel = Kernel::new(
    "portable",
    "safe code, 8 KiB of tables, any machine",
    portable::slot,
    slots_portable,
);

fn slots_portable(keys: &Keys<'_>, out: &mut [u16]) {
    for (slot, key) in out.iter_mut().zip(keys.iter()) {
        *slot = portable::slot(key);
    }
}

/// Hashes `bytes[starts[i]..ends[i]]` into `out[i]`. Batch kernels fall back to this with their own
/// single-key function, so that they do no more work than a loop over [`key_slot`].
#[cfg(any(target_arch = "aarch64", target_arch = "x86_64"))]
#[inline(always)]
pub(super) fn hash_one_by_one(
    bytes: &[u8],
    starts: &[u32],
    ends: &[u32],
    out: &mut [u16],
    single: SingleFn,
) {
    for (i, slot) in out.iter_mut().enumerate() {
        *slot = single(&bytes[starts[i] as usize..ends[i] as usize]);
    }
}

/// A kernel and the processor features it requires.
pub(super) struct Candidate {
    pub kernel: Kernel,
    /// Returns the required processor features, as (name, is supported) pairs.
    pub features: fn() -> Vec<(&'static str, bool)>,
    /// The implementation of [`in_bounds`] for processors with these features.
    pub in_bounds: fn(&[u32], &[u32], u32) -> bool,
}

impl Candidate {
    fn is_supported(&self) -> bool {
        (self.features)().iter().all(|&(_, here)| here)
    }
}

#[cfg(target_arch = "aarch64")]
use super::arm::CANDIDATES;
#[cfg(target_arch = "x86_64")]
use super::x86::CANDIDATES;
#[cfg(not(any(target_arch = "aarch64", target_arch = "x86_64")))]
static CANDIDATES: [Candidate; 1] = [FALLBACK];

/// The portable fallback, which works on every machine.
pub(super) const FALLBACK: Candidate =
    Candidate { kernel: PORTABLE, features: Vec::new, in_bounds };

/// 1-based index of the fastest kernel on this machine, or zero if it has not been determined yet.
static SELECTED: AtomicU8 = AtomicU8::new(0);

/// Single-key hash functions, indexed by [`SELECTED`]. A table look-up with a predictable indirect
/// call is cheaper than comparing and branching. The table has eight entries so that the compiler
/// can omit the bounds check.
static SINGLE: [SingleFn; 8] = {
    let mut all: [SingleFn; 8] = [|key| select_fastest().kernel.slot(key); 8];
    let mut i = 0;
    while i < CANDIDATES.len() {
        all[i + 1] = CANDIDATES[i].kernel.single;
        i += 1;
    }
    all
};

#[cold]
fn select_fastest() -> &'static Candidate {
    let fastest = CANDIDATES.iter().rposition(Candidate::is_supported).unwrap_or(0);
    SELECTED.store(fastest as u8 + 1, Ordering::Relaxed);
    &CANDIDATES[fastest]
}

fn selected() -> &'static Candidate {
    match SELECTED.load(Ordering::Relaxed) {
        0 => select_fastest(),
        n => &CANDIDATES[usize::from(n) - 1],
    }
}

/// Returns the kernels that this processor supports, from the slowest to the fastest. The first one
/// is always `portable`, and [`key_slot`](super::key_slot) uses the last one.
pub fn kernels() -> Vec<Kernel> {
    CANDIDATES
        .iter()
        .filter(|candidate| candidate.is_supported())
        .map(|candidate| candidate.kernel)
        .collect()
}

/// Returns all processor features that kernels use. The flag tells whether this processor has the
/// feature.
///
/// ```
/// # mod slotscope { pub use slotscope_slot as slot; }
/// for (name, here) in slotscope::slot::features() {
///     println!("{name}: {}", if here { "yes" } else { "no" });
/// }
/// ```
pub fn features() -> Vec<(&'static str, bool)> {
    let mut all = Vec::new();
    for feature in CANDIDATES.iter().flat_map(|candidate| (candidate.features)()) {
        if !all.contains(&feature) {
            all.push(feature);
        }
    }
    all
}

/// Returns the hash slot of a key: CRC16/XMODEM of its hash tag, mod 16384.
///
/// redis: cluster.c keyHashSlot @7.0.15
#[inline]
pub fn key_slot(key: &[u8]) -> u16 {
    SINGLE[usize::from(SELECTED.load(Ordering::Relaxed)) % SINGLE.len()](key)
}

/// Writes the hash slots of the keys to `out`, in order. Stops at the end of `out` and returns the
/// number of slots written.
///
/// For short keys, this is at least twice as fast as a loop over [`key_slot`]. Long keys take the
/// same time either way.
pub fn key_slots(keys: &Keys<'_>, out: &mut [u16]) -> usize {
    selected().kernel.slots(keys, out)
}

/// Returns whether `start <= end <= len` holds for every key. There is no early exit, so that the
/// compiler can vectorise the loop.
#[inline(always)]
pub(super) fn in_bounds(starts: &[u32], ends: &[u32], len: u32) -> bool {
    !starts.iter().zip(ends).fold(false, |wrong, (&s, &e)| wrong | (s > e) | (e > len))
}

/// A batch of keys in one buffer. Key `i` is `bytes[starts[i]..ends[i]]`. The constructors check
/// that all ranges are inside `bytes`, so the kernels don't have to.
#[derive(Clone, Copy)]
pub struct Keys<'a> {
    bytes: &'a [u8],
    starts: &'a [u32],
    ends: &'a [u32],
}

/// The error returned when key offsets are invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BadOffsets {
    NoOffsets,
    Uneven { starts: usize, ends: usize },
    Range { index: usize, start: u32, end: u32, len: usize },
}

impl Error for BadOffsets {}

// Implemented by hand to keep this module free of dependencies.
impl fmt::Display for BadOffsets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            BadOffsets::NoOffsets => {
                f.write_str("packed keys need one offset more than there are keys, so at least one")
            }
            BadOffsets::Uneven { starts, ends } => {
                write!(f, "{starts} starts but {ends} ends of keys")
            }
            BadOffsets::Range { index, start, end, len } => {
                write!(f, "key {index} is said to be bytes {start} to {end} of {len}")
            }
        }
    }
}

impl<'a> Keys<'a> {
    /// Creates a batch of adjacent keys. Key `i` is `bytes[offsets[i]..offsets[i + 1]]`.
    ///
    /// # Errors
    /// Fails if there are no offsets, if an offset is less than the previous one, or if one is past
    /// the end of `bytes`.
    pub fn packed(bytes: &'a [u8], offsets: &'a [u32]) -> Result<Keys<'a>, BadOffsets> {
        let [starts @ .., _] = offsets else { return Err(BadOffsets::NoOffsets) };
        Keys::between(bytes, starts, &offsets[1..])
    }

    /// Creates a batch of keys at arbitrary positions in `bytes`. Key `i` is
    /// `bytes[starts[i]..ends[i]]`.
    ///
    /// # Errors
    /// Fails if `starts` and `ends` differ in length, or if any key ends before it starts or
    /// extends past the end of `bytes`.
    pub fn between(
        bytes: &'a [u8],
        starts: &'a [u32],
        ends: &'a [u32],
    ) -> Result<Keys<'a>, BadOffsets> {
        if starts.len() != ends.len() {
            return Err(BadOffsets::Uneven { starts: starts.len(), ends: ends.len() });
        }
        let len = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        let good = (selected().in_bounds)(starts, ends, len);
        if !good {
            for (index, (&start, &end)) in starts.iter().zip(ends).enumerate() {
                if start > end || end > len {
                    return Err(BadOffsets::Range { index, start, end, len: bytes.len() });
                }
            }
        }
        Ok(Keys { bytes, starts, ends })
    }

    pub fn len(&self) -> usize {
        self.starts.len()
    }

    pub fn is_empty(&self) -> bool {
        self.starts.is_empty()
    }

    pub fn get(&self, index: usize) -> Option<&'a [u8]> {
        let &start = self.starts.get(index)?;
        let &end = self.ends.get(index)?;
        self.bytes.get(start as usize..end as usize)
    }

    pub fn iter(&self) -> impl Iterator<Item = &'a [u8]> + use<'a> {
        let bytes = self.bytes;
        self.starts.iter().zip(self.ends).map(move |(&s, &e)| &bytes[s as usize..e as usize])
    }

    /// Returns `(bytes, starts, ends)`. `starts` and `ends` have the same length, and
    /// `start <= end <= bytes.len()` for each pair.
    pub fn parts(&self) -> (&'a [u8], &'a [u32], &'a [u32]) {
        (self.bytes, self.starts, self.ends)
    }

    fn slice(&self, range: Range<usize>) -> Keys<'a> {
        Keys { bytes: self.bytes, starts: &self.starts[range.clone()], ends: &self.ends[range] }
    }
}
