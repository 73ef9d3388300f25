//! Kernels for x86-64. `sse`, `avx2` and `avx512` use carry-less multiplication at different
//! register widths. `lookup_256` and `lookup_512` hash batches with look-up tables. This file lists
//! the kernels and contains their shared helpers.

mod avx2;
mod avx512;
mod lookup_256;
mod lookup_512;
mod sse;

use self::avx2::{slot_vpclmul, slots_vpclmul};
use self::avx512::{slot_avx512, slots_avx512};
use self::sse::{slot_pclmul, slots_pclmul};
use super::kernel::{self, Candidate, Kernel, Keys};
use super::pieces::*;

/// Declares a kernel from its name, description, single-key and batch functions, bounds check, and
/// required processor features.
macro_rules! candidate {
    ($name:literal, $about:literal, $slot:path, $slots:path, $in_bounds:expr, $($feature:tt)*) => {
        Candidate {
            // SAFETY: a kernel is only selected if the processor has the listed features, which its
            // functions are compiled for.
            kernel: Kernel::new(
                $name, $about, |key| unsafe { $slot(key) }, |keys, out| unsafe { $slots(keys, out) },
            ),
            features: || vec![$(($feature, is_x86_feature_detected!($feature))),*],
            in_bounds: $in_bounds,
        }
    };
}

/// The kernels, from slowest to fastest. The first one runs on every machine.
pub(super) static CANDIDATES: [Candidate; 7] = [
    kernel::FALLBACK,
    candidate!(
        "pclmul", "128-bit carry-less multiplication: SSE4.1, PCLMULQDQ",
        slot_pclmul, slots_pclmul, kernel::in_bounds, "pclmulqdq" "ssse3" "sse4.1"
    ),
    candidate!(
        "avx2", "the same for one key; batches by tables in 256-bit registers: AVX2, PCLMULQDQ",
        slot_pclmul, lookup_256::slots, IN_BOUNDS_256, "pclmulqdq" "avx2" "bmi1" "bmi2" "lzcnt" "popcnt"
    ),
    // `avx512bw` does its bounds check in 256-bit registers. Using 512-bit registers would
    // temporarily lower the clock speed, which is not worth it for this check.
    candidate!(
        "avx512bw", "the same for one key; batches by tables in 512-bit registers: AVX-512 BW and CD, PCLMULQDQ",
        slot_pclmul, lookup_512::slots, IN_BOUNDS_256, "pclmulqdq" "avx2" "bmi1" "bmi2" "lzcnt" "popcnt"
        "avx512f" "avx512bw" "avx512vl" "avx512dq" "avx512cd"
    ),
    candidate!(
        "vpclmul",
        "256-bit carry-less multiplication; batches with tags or middle lengths like avx2: AVX2, VPCLMULQDQ",
        slot_vpclmul, slots_vpclmul, IN_BOUNDS_256,
        "pclmulqdq" "vpclmulqdq" "avx2" "bmi1" "bmi2" "lzcnt" "popcnt"
    ),
    candidate!(
        "avx512", "512-bit carry-less multiplication: AVX-512 VBMI2, VPCLMULQDQ",
        slot_avx512, slots_avx512, |starts, ends, len| unsafe { in_bounds_512(starts, ends, len) },
        "pclmulqdq" "vpclmulqdq" "avx2" "bmi1" "bmi2" "lzcnt" "popcnt"
        "avx512f" "avx512bw" "avx512vl" "avx512vbmi" "avx512vbmi2"
    ),
    // Requiring SSE4a restricts this kernel to AMD processors.
    candidate!(
        "zen4", "avx512 for one key; for batches the fastest kernel for their length: AMD since Zen 4",
        slot_avx512, slots_zen4, |starts, ends, len| unsafe { in_bounds_512(starts, ends, len) },
        "pclmulqdq" "vpclmulqdq" "avx2" "bmi1" "bmi2" "lzcnt" "popcnt"
        "avx512f" "avx512bw" "avx512vl" "avx512dq" "avx512cd" "avx512vbmi" "avx512vbmi2" "sse4a"
    ),
];

/// Chooses the fastest kernel for a batch based on the lengths of its first 32 keys. The thresholds
/// were measured on Zen 4, where carry-less multiplication is too slow for `avx512` to win at every
/// length.
#[target_feature(enable = "avx512f,avx512bw,avx512vl,avx512dq,avx512cd,avx512vbmi,avx512vbmi2")]
#[target_feature(enable = "vpclmulqdq,bmi1,bmi2,lzcnt,popcnt")]
fn slots_zen4(keys: &Keys<'_>, out: &mut [u16]) {
    let (bytes, starts, ends) = keys.parts();
    if starts.len() < 32 {
        slots_avx512(keys, out);
        return;
    }
    let first = &bytes[starts[0] as usize..ends[0] as usize];
    let longest = (0..32).map(|i| ends[i] - starts[i]).max().unwrap_or(0);
    match longest {
        ..=32 if first.contains(&b'{') => lookup_256::slots_with(keys, out, slot_avx512),
        17..=32 => lookup_512::slots_with(keys, out, slot_avx512),
        _ => slots_avx512(keys, out),
    }
}

// SAFETY: only kernels that require AVX2 use this.
const IN_BOUNDS_256: fn(&[u32], &[u32], u32) -> bool =
    |starts, ends, len| unsafe { in_bounds_256(starts, ends, len) };

#[target_feature(enable = "avx512f,avx512bw")]
fn in_bounds_512(starts: &[u32], ends: &[u32], len: u32) -> bool {
    kernel::in_bounds(starts, ends, len)
}

#[target_feature(enable = "avx2")]
fn in_bounds_256(starts: &[u32], ends: &[u32], len: u32) -> bool {
    kernel::in_bounds(starts, ends, len)
}

/// Prefetch distance in bytes, for groups with a key longer than 16 bytes, where the hardware
/// prefetcher cannot keep up.
const PREFETCH_DISTANCE: usize = 1536;

/// Forces the compiler to load the value from memory. Otherwise it would use immediates, or extract
/// the elements from a vector register that also holds them, which is slower.
#[inline(always)]
#[allow(clippy::pointers_in_nomem_asm_block)] // nothing is read or written there
fn force_load<T>(at: &T) -> &T {
    let mut at: *const T = at;
    // SAFETY: this emits no instruction, and the pointer and its lifetime are unchanged.
    unsafe {
        std::arch::asm!("/* {0} */", inout(reg) at, options(pure, nomem, nostack, preserves_flags));
        &*at
    }
}

/// Returns a bit mask of the hashed bytes of a key of up to 64 bytes. Branchless, because it is
/// hard to predict whether a key has a tag.
///
/// This is written in assembly because the compiler would otherwise vectorise it across four keys,
/// and moving the masks to and from a vector register takes longer than these seven instructions.
#[inline(always)]
fn hashed_bytes(live: u64, open: u64, close: u64) -> u64 {
    let hashed: u64;
    // SAFETY: this only does arithmetic on registers. All callers enable BMI1.
    unsafe {
        std::arch::asm!(
            "blsmsk {through}, {open}",           // up to the first brace; all ones if there is none
            "andn {hashed}, {through}, {close}",  // the closing braces after it
            "blsi {hashed}, {hashed}",            // the first of these
            "sub {hashed}, 1",                    // what is before it, but all ones if there is none,
            "adc {hashed}, 0",                    // in which case nothing
            "andn {hashed}, {through}, {hashed}", // what is between the two braces
            "cmovz {hashed}, {live}",             // or all, if that is nothing
            through = out(reg) _,
            hashed = out(reg) hashed,
            open = in(reg) open,
            close = in(reg) close,
            live = in(reg) live,
            options(pure, nomem, nostack),
        );
    }
    hashed
}
