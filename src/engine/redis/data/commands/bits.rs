//! Bitmaps: GETBIT, SETBIT, BITCOUNT, BITPOS and BITOP.

use super::strings::{MAX_LEN, set_string, zero_padded};
use super::{check_type, signal_modified};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Object, StringEncoding};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{SYNTAX, error, int, refuse};
use crate::resp::{Value, integer};

/// Parses a bit offset into a byte index and a shift within that byte.
///
/// redis: getBitOffsetFromArgument @7.0.15
fn bit_offset(word: &[u8]) -> Result<(usize, u8), Value> {
    let offset = integer(word).and_then(|n| usize::try_from(n).ok()).filter(|n| n >> 3 < MAX_LEN);
    let offset = offset.ok_or_else(|| error("bit offset is not an integer or out of range"))?;
    Ok((offset >> 3, 7 - (offset & 7) as u8))
}

/// GETBIT key offset. redis: getbitCommand @7.0.15
pub fn getbit(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let (byte, bit) = bit_offset(&args[2])?;
    let found = check_type(server.lookup_read(cx, caller, &args[1]), Object::string)?;
    let value = found.and_then(|v| v.get(byte)).map_or(0, |b| b >> bit & 1);
    Ok(Value::Int(value.into()))
}

/// SETBIT key offset value. redis: setbitCommand @7.0.15
pub fn setbit(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let (byte, bit) = bit_offset(&args[2])?;
    let Some(on @ (0 | 1)) = integer(&args[3]) else {
        return refuse("bit is not an integer or out of range");
    };
    let on = on as u8;
    let found = check_type(server.lookup_write(cx, caller, &args[1]), Object::string)?;
    let old = found.cloned().unwrap_or(Bytes::EMPTY);
    let mut new = zero_padded(&old, byte + 1);
    let before = new[byte] >> bit & 1;
    let changes = new.len() != old.len() || before != on;
    new[byte] = new[byte] & !(1 << bit) | on << bit;
    set_string(server, &args[1], new.into(), StringEncoding::Raw);
    signal_modified(server, &args[1], changes.into());
    Ok(Value::Int(before.into()))
}

/// Converts a command's start and end arguments, given in bits or bytes, to inclusive bit offsets.
/// Negative arguments count from the end. Returns `None` for an empty range.
fn bit_range(len: usize, by_bit: bool, from: i64, to: i64) -> Option<(usize, usize)> {
    let unit = if by_bit { 1 } else { 8 };
    let count = len as i64 * 8 / unit;
    let at = |i: i64| (if i < 0 { count.saturating_add(i) } else { i }).max(0);
    let from = at(from);
    let to = at(to).min(count - 1);
    (from <= to).then_some(((from * unit) as usize, (to * unit + unit - 1) as usize))
}
/// Parses the optional unit of a range. Returns true for BIT and false for BYTE.
fn parse_bit_unit(unit: Option<&Bytes>) -> Result<bool, Value> {
    match unit.map(|w| w.to_ascii_lowercase()).as_deref() {
        None | Some(b"byte") => Ok(false),
        Some(b"bit") => Ok(true),
        Some(_) => Err(error(SYNTAX)),
    }
}

/// BITCOUNT key [start end [BYTE | BIT]]. redis: bitcountCommand @7.0.15
pub fn bitcount(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let found = check_type(server.lookup_read(cx, caller, &args[1]), Object::string)?;
    let Some(value) = found.cloned() else { return Ok(Value::Int(0)) };
    let ones = |bytes: &[u8]| bytes.iter().map(|b| i64::from(b.count_ones())).sum::<i64>();
    let (from, to) = match args.len() {
        2 => return Ok(Value::Int(ones(&value))),
        4 | 5 => (int(&args[2])?, int(&args[3])?),
        _ => return refuse(SYNTAX),
    };
    if from < 0 && to < 0 && from > to {
        return Ok(Value::Int(0));
    }
    let by_bit = parse_bit_unit(args.get(4))?;
    let Some((from, to)) = bit_range(value.len(), by_bit, from, to) else {
        return Ok(Value::Int(0));
    };
    let part = &value[from >> 3..=to >> 3];
    // Some bits of the first and last byte may be out of range.
    let before = part[0] & !(0xff >> (from & 7));
    let after = part[part.len() - 1] & !(0xff << (7 - (to & 7)));
    Ok(Value::Int(ones(part) - ones(&[before, after])))
}

/// BITPOS key bit [start [end [BYTE | BIT]]]. redis: bitposCommand @7.0.15
pub fn bitpos(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let on = match int(&args[2])? {
        0 => false,
        1 => true,
        _ => return refuse("The bit argument must be 1 or 0."),
    };
    let found = check_type(server.lookup_read(cx, caller, &args[1]), Object::string)?;
    let Some(value) = found else { return Ok(Value::Int(if on { -1 } else { 0 })) };
    if args.len() > 6 {
        return refuse(SYNTAX);
    }
    let from = args.get(3).map_or(Ok(0), |w| int(w))?;
    let by_bit = parse_bit_unit(args.get(5))?;
    let to = args.get(4).map_or(Ok(-1), |w| int(w))?;
    let Some((from, to)) = bit_range(value.len(), by_bit, from, to) else {
        return Ok(Value::Int(-1));
    };
    for at in from >> 3..=to >> 3 {
        // When looking for a zero, invert the byte so that the search is always for a one.
        let mut byte = if on { value[at] } else { !value[at] };
        if at == from >> 3 {
            byte &= 0xff >> (from & 7);
        }
        if at == to >> 3 {
            byte &= 0xff << (7 - (to & 7));
        }
        if byte != 0 {
            return Ok(Value::Int(at as i64 * 8 + i64::from(byte.leading_zeros())));
        }
    }
    // Without an explicit end, the string is treated as padded with zeros on the right.
    Ok(Value::Int(if on || args.len() > 4 { -1 } else { to as i64 + 1 }))
}

/// BITOP AND | OR | XOR | NOT destination key [key ...]. redis: bitopCommand @7.0.15
pub fn bitop(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let operation: fn(u8, u8) -> u8 = match args[1].to_ascii_lowercase().as_slice() {
        b"and" => |a, b| a & b,
        b"or" => |a, b| a | b,
        b"xor" => |a, b| a ^ b,
        b"not" if args.len() != 4 => {
            return refuse("BITOP NOT must be called with a single source key.");
        }
        b"not" => |a, _| a,
        _ => return refuse(SYNTAX),
    };
    let mut sources = Vec::new();
    for key in &args[3..] {
        let found = check_type(server.lookup_read(cx, caller, key), Object::string)?;
        sources.push(found.cloned().unwrap_or(Bytes::EMPTY));
    }
    let len = sources.iter().map(|source| source.len()).max().unwrap_or(0);
    let mut result = zero_padded(&sources[0], len);
    if args[1].eq_ignore_ascii_case(b"not") {
        for byte in &mut result {
            *byte = !*byte;
        }
    }
    for source in &sources[1..] {
        for (at, byte) in result.iter_mut().enumerate() {
            *byte = operation(*byte, source.get(at).copied().unwrap_or(0));
        }
    }
    let key = &args[2];
    if len > 0 {
        server.lookup_write(cx, caller, key);
        set_string(server, key, result.into(), StringEncoding::Raw);
        server.db.persist(key);
        signal_modified(server, key, 1);
    } else if server.db.remove(key).is_some() {
        signal_modified(server, key, 1);
    }
    Ok(Value::Int(len as i64))
}
