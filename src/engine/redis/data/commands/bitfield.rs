//! BITFIELD: integers of any width within a string.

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

#[derive(Clone, Copy, Debug)]
struct Field {
    signed: bool,
    /// The field's width in bits: at most 64 if signed, or 63 if unsigned.
    bits: u32,
    /// The offset of the first bit.
    bit_offset: usize,
}

#[derive(Clone, Copy, Debug)]
enum Overflow {
    Wrap,
    Saturate,
    Fail,
}

#[derive(Clone, Copy, Debug)]
enum Op {
    Get,
    Set(i64, Overflow),
    Add(i64, Overflow),
}

impl Field {
    /// redis: getBitfieldTypeFromArgument, getBitOffsetFromArgument @7.0.15
    fn parse(kind: &[u8], offset: &[u8]) -> Result<Field, Value> {
        let wrong = "Invalid bitfield type. Use something like i16 u8. Note that u64 is not \
                     supported but i64 is.";
        let (signed, max) = match kind.first() {
            Some(b'i') => (true, 64),
            Some(b'u') => (false, 63),
            _ => return Err(error(wrong)),
        };
        let bits = integer(&kind[1..])
            .filter(|bits| (1..=max).contains(bits))
            .ok_or_else(|| error(wrong))?;
        // An offset of the form `#N` is in multiples of the field width, not in bits.
        let (unit, digits) = offset.strip_prefix(b"#").map_or((1, offset), |digits| (bits, digits));
        let at =
            integer(digits).and_then(|n| n.checked_mul(unit)).and_then(|n| usize::try_from(n).ok());
        let at = at.filter(|at| at >> 3 < MAX_LEN);
        let at = at.ok_or_else(|| error("bit offset is not an integer or out of range"))?;
        Ok(Field { signed, bits: bits as u32, bit_offset: at })
    }

    /// Returns the index of the byte that contains the field's last bit.
    fn last_byte(self) -> usize {
        (self.bit_offset + self.bits as usize - 1) >> 3
    }

    /// redis: getSignedBitfield, getUnsignedBitfield @7.0.15
    fn get(self, bytes: &[u8]) -> i64 {
        let bit =
            |at: usize| u64::from(bytes.get(at >> 3).map_or(0, |byte| byte >> (7 - (at & 7)) & 1));
        let value = (self.bit_offset..self.bit_offset + self.bits as usize)
            .fold(0, |value, at| value << 1 | bit(at));
        self.wrap(value.into())
    }

    /// redis: setSignedBitfield, setUnsignedBitfield @7.0.15
    fn set(self, bytes: &mut [u8], value: i64) {
        for i in 0..self.bits as usize {
            let at = self.bit_offset + i;
            let bit = (value >> (self.bits as usize - 1 - i) & 1) as u8;
            let shift = 7 - (at & 7);
            bytes[at >> 3] = bytes[at >> 3] & !(1 << shift) | bit << shift;
        }
    }

    /// Truncates a value to the width of the field.
    fn wrap(self, value: i128) -> i64 {
        let rest = 128 - self.bits;
        (if self.signed {
            value << rest >> rest
        } else {
            ((value as u128) << rest >> rest) as i128
        }) as i64
    }

    /// Returns the value to store under the given overflow policy, or `None` if it does not fit and
    /// the field must stay unchanged.
    ///
    /// redis: checkSignedBitfieldOverflow, checkUnsignedBitfieldOverflow @7.0.15
    fn apply_overflow(self, value: i128, overflow: Overflow) -> Option<i64> {
        let half = 1 << (self.bits - 1);
        let (min, max) = if self.signed { (-half, half - 1) } else { (0, 2 * half - 1) };
        match overflow {
            _ if (min..=max).contains(&value) => Some(value as i64),
            Overflow::Wrap => Some(self.wrap(value)),
            Overflow::Saturate => Some(value.clamp(min, max) as i64),
            Overflow::Fail => None,
        }
    }
}

fn parse_ops(mut words: &[Bytes]) -> Result<Vec<(Field, Op)>, Value> {
    let mut overflow = Overflow::Wrap;
    let mut ops = Vec::new();
    while let Some(name) = words.split_off_first() {
        match (name.to_ascii_lowercase().as_slice(), words) {
            (b"get", [kind, offset, rest @ ..]) => {
                ops.push((Field::parse(kind, offset)?, Op::Get));
                words = rest;
            }
            (name @ (b"set" | b"incrby"), [kind, offset, value, rest @ ..]) => {
                let op = if name == b"set" { Op::Set } else { Op::Add };
                ops.push((Field::parse(kind, offset)?, op(int(value)?, overflow)));
                words = rest;
            }
            (b"overflow", [how, rest @ ..]) => {
                overflow = match how.to_ascii_lowercase().as_slice() {
                    b"wrap" => Overflow::Wrap,
                    b"sat" => Overflow::Saturate,
                    b"fail" => Overflow::Fail,
                    _ => return Err(error("Invalid OVERFLOW type specified")),
                };
                words = rest;
            }
            _ => return Err(error(SYNTAX)),
        }
    }
    Ok(ops)
}

/// BITFIELD key [GET type offset | [OVERFLOW WRAP | SAT | FAIL] SET type offset value | INCRBY type
/// offset increment ...]
///
/// redis: bitfieldCommand, bitfieldGeneric @7.0.15
pub fn bitfield(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let ops = parse_ops(&args[2..])?;
    let key = &args[1];
    let written = ops.iter().filter(|(_, op)| !matches!(op, Op::Get)).map(|(f, _)| f.last_byte());
    let Some(last) = written.max() else { return read_fields(server, cx, caller, key, &ops) };
    let old = check_type(server.lookup_write(cx, caller, key), Object::string)?.cloned();
    let mut new = zero_padded(old.as_deref().unwrap_or_default(), last + 1);
    let grew = old.is_none_or(|old| old.len() != new.len());
    let mut changes = 0;
    let mut replies = Vec::new();
    for (field, op) in ops {
        let before = field.get(&new);
        let (wanted, overflow) = match op {
            Op::Get => {
                replies.push(Value::Int(before));
                continue;
            }
            Op::Set(value, overflow) if field.signed => (value.into(), overflow),
            Op::Set(value, overflow) => (i128::from(value as u64), overflow),
            Op::Add(by, overflow) => (i128::from(before) + i128::from(by), overflow),
        };
        let Some(after) = field.apply_overflow(wanted, overflow) else {
            replies.push(Value::Nil);
            continue;
        };
        field.set(&mut new, after);
        changes += u64::from(grew || before != after);
        replies.push(Value::Int(if matches!(op, Op::Set(..)) { before } else { after }));
    }
    set_string(server, key, new.into(), StringEncoding::Raw);
    signal_modified(server, key, changes);
    Ok(Value::Array(replies))
}

/// BITFIELD_RO key [GET type offset ...]. redis: bitfieldroCommand @7.0.15
pub fn bitfield_ro(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let ops = parse_ops(&args[2..])?;
    if ops.iter().any(|(_, op)| !matches!(op, Op::Get)) {
        return refuse("BITFIELD_RO only supports the GET subcommand");
    }
    read_fields(server, cx, caller, &args[1], &ops)
}

fn read_fields(
    server: &mut Server,
    cx: &mut Cx<'_>,
    caller: Caller,
    key: &[u8],
    ops: &[(Field, Op)],
) -> Reply {
    let found = check_type(server.lookup_read(cx, caller, key), Object::string)?;
    let bytes: &[u8] = found.map_or(&[], |value| value);
    Ok(Value::Array(ops.iter().map(|(field, _)| Value::Int(field.get(bytes))).collect()))
}
