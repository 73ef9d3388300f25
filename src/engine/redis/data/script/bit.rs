//! The Lua `bit` library: bitwise operations on the low 32 bits of numbers.

use mlua::{MultiValue, Result};

use super::arguments::{Args, LibraryFn};

/// redis: lua_bit.c bit_funcs @7.0.15
pub const FUNCTIONS: &[(&str, LibraryFn)] = &[
    ("arshift", |args| shift(args, |b, n| (b as i32 >> n) as u32)),
    ("band", |args| fold(args, |a, b| a & b)),
    ("bnot", |args| result(args, !bits(args, 1)?)),
    ("bor", |args| fold(args, |a, b| a | b)),
    ("bswap", |args| result(args, bits(args, 1)?.swap_bytes())),
    ("bxor", |args| fold(args, |a, b| a ^ b)),
    ("lshift", |args| shift(args, |b, n| b << n)),
    ("rol", |args| shift(args, u32::rotate_left)),
    ("ror", |args| shift(args, u32::rotate_right)),
    ("rshift", |args| shift(args, |b, n| b >> n)),
    ("tobit", |args| result(args, bits(args, 1)?)),
    ("tohex", tohex),
];

/// redis: lua_bit.c barg @7.0.15
fn bits(args: &Args<'_>, n: usize) -> Result<u32> {
    // Adding 1.5 * 2^52 moves the integer part into the lowest bits.
    args.number(n).map(|number| (number + 6_755_399_441_055_744.0).to_bits() as u32)
}

fn result(args: &Args<'_>, bits: u32) -> Result<MultiValue> {
    args.results(bits as i32)
}

fn fold(args: &Args<'_>, operation: fn(u32, u32) -> u32) -> Result<MultiValue> {
    let mut all = bits(args, 1)?;
    for n in (2..=args.len()).rev() {
        all = operation(all, bits(args, n)?);
    }
    result(args, all)
}

fn shift(args: &Args<'_>, operation: fn(u32, u32) -> u32) -> Result<MultiValue> {
    let by = bits(args, 2);
    result(args, operation(bits(args, 1)?, by? & 31))
}

/// redis: lua_bit.c bit_tohex @7.0.15
fn tohex(args: &Args<'_>) -> Result<MultiValue> {
    let number = bits(args, 1)?;
    let digits = if args.len() < 2 { 8 } else { bits(args, 2)? as i32 };
    let text = if digits < 0 { format!("{number:08X}") } else { format!("{number:08x}") };
    args.results(&text[8 - digits.unsigned_abs().min(8) as usize..])
}
