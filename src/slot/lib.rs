//! Hash slots of keys, and sets of slots.
//!
//! Start with [`key_slot`], then [`hash_tag`] and [`SlotSet`]. `pieces` and `lookup` explain how
//! the fast kernels work.
//!
//! ```
//! # mod slotscope { pub use slotscope_slot as slot; }
//! use slotscope::slot::{even_split, hash_tag, key_slot};
//!
//! assert_eq!(key_slot(b"user:1000"), 1649);
//! // Only the text in braces is hashed, so one command can use both keys.
//! assert_eq!(hash_tag(b"{user:1000}.cart"), b"user:1000");
//! assert_eq!(key_slot(b"{user:1000}.cart"), key_slot(b"user:1000"));
//! // With three masters, `redis-cli --cluster create` assigns this slot to the first.
//! assert!(even_split(3)[0].contains(1649));
//! ```

#![deny(unsafe_code)]
#![deny(clippy::disallowed_types, clippy::disallowed_methods)]

#[cfg(target_arch = "aarch64")]
#[allow(unsafe_code)]
mod arm;
mod kernel;
#[cfg(any(target_arch = "aarch64", target_arch = "x86_64"))]
#[allow(unsafe_code)]
mod lookup;
mod moves;
#[cfg(any(target_arch = "aarch64", target_arch = "x86_64"))]
mod pieces;
mod portable;
mod set;
mod short;
mod tag;
mod tally;
#[cfg(test)]
mod tests;
#[cfg(target_arch = "x86_64")]
#[allow(unsafe_code)]
mod x86;

pub use kernel::{BadOffsets, Kernel, Keys, PORTABLE, features, kernels, key_slot, key_slots};
pub use moves::{Choice, Move, MovePlan, even_split, plan_moves};
pub use portable::{crc16, crc16_bitwise};
pub use set::{SLOTS, SlotSet};
pub use tag::{TagRule, hash_tag};
pub use tally::{Load, Measure, Tally};
