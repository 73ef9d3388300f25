//! The Lua `cmsgpack` library, which encodes and decodes MessagePack.

use mlua::{Lua, MultiValue, Result, Table, Value};

use super::arguments::{Args, LibraryFn, to_i64};
use super::errors::lua_error;

/// redis: lua_cmsgpack.c cmds @7.0.15
pub const FUNCTIONS: &[(&str, LibraryFn)] = &[
    ("pack", pack),
    ("unpack", |args| unpack(args, 0, 0)),
    ("unpack_limit", |args| unpack(args, args.integer(2)?, args.integer_or(3, 0)?)),
    ("unpack_one", |args| unpack(args, 1, args.integer_or(2, 0)?)),
];

/// Tables nested deeper than this are encoded as nil.
///
/// redis: lua_cmsgpack.c LUACMSGPACK_MAX_NESTING @7.0.15
const MAX_PACK_DEPTH: usize = 16;
/// Maximum nesting depth of the tables that `cmsgpack.unpack` decodes.
const MAX_UNPACK_DEPTH: usize = 200;

/// redis: lua_cmsgpack.c mp_pack @7.0.15
fn pack(args: &Args<'_>) -> Result<MultiValue> {
    if args.len() == 0 {
        return Err(args.argument_error(0, "MessagePack pack needs input."));
    }
    let mut out = Vec::new();
    for value in &args.values {
        encode(value, 0, &mut out)?;
    }
    args.results(args.new_string(out)?)
}

/// redis: lua_cmsgpack.c mp_encode_lua_type, mp_encode_lua_table @7.0.15
fn encode(value: &Value, depth: usize, out: &mut Vec<u8>) -> Result<()> {
    match value {
        Value::String(text) => {
            let text = text.as_bytes();
            encode_len(out, text.len(), &STRING);
            out.extend_from_slice(&text);
        }
        Value::Boolean(yes) => out.push(0xc2 | u8::from(*yes)),
        Value::Integer(n) => encode_integer(*n, out),
        Value::Number(n) if to_i64(*n) as f64 == *n => encode_integer(to_i64(*n), out),
        Value::Number(n) if f64::from(*n as f32) == *n => {
            out.extend([0xca].into_iter().chain((*n as f32).to_be_bytes()))
        }
        Value::Number(n) => out.extend([0xcb].into_iter().chain(n.to_be_bytes())),
        Value::Table(table) if depth < MAX_PACK_DEPTH => match array_len(table)? {
            Some(len) => {
                encode_len(out, len, &ARRAY);
                for i in 1..=len {
                    encode(&table.get::<Value>(i)?, depth + 1, out)?;
                }
            }
            None => {
                let len = table.pairs::<Value, Value>().count();
                encode_len(out, len, &MAP);
                for pair in table.pairs::<Value, Value>() {
                    let (key, value) = pair?;
                    encode(&key, depth + 1, out)?;
                    encode(&value, depth + 1, out)?;
                }
            }
        },
        _ => out.push(0xc0),
    }
    Ok(())
}

/// The type bytes of a kind of value that has a length.
struct TypeBytes {
    /// A length up to `max_short` is packed into this byte.
    short: u8,
    max_short: usize,
    /// Precedes an 8-bit length, which only strings have.
    len8: Option<u8>,
    len16: u8,
    len32: u8,
}

const STRING: TypeBytes =
    TypeBytes { short: 0xa0, max_short: 31, len8: Some(0xd9), len16: 0xda, len32: 0xdb };
const ARRAY: TypeBytes =
    TypeBytes { short: 0x90, max_short: 15, len8: None, len16: 0xdc, len32: 0xdd };
const MAP: TypeBytes =
    TypeBytes { short: 0x80, max_short: 15, len8: None, len16: 0xde, len32: 0xdf };

/// Writes a type byte and a length, in the shortest form.
fn encode_len(out: &mut Vec<u8>, len: usize, types: &TypeBytes) {
    if len <= types.max_short {
        out.push(types.short | len as u8);
    } else if let (Some(code), Ok(len)) = (types.len8, u8::try_from(len)) {
        out.extend([code, len]);
    } else if let Ok(len) = u16::try_from(len) {
        out.push(types.len16);
        out.extend(len.to_be_bytes());
    } else {
        out.push(types.len32);
        out.extend((len as u32).to_be_bytes());
    }
}

/// redis: lua_cmsgpack.c mp_encode_int @7.0.15
fn encode_integer(n: i64, out: &mut Vec<u8>) {
    let (code, bytes) = match n {
        -32..=127 => {
            out.push(n as u8);
            return;
        }
        128..=0xff => (0xcc, 1),
        0x100..=0xffff => (0xcd, 2),
        0x1_0000..=0xffff_ffff => (0xce, 4),
        0x1_0000_0000.. => (0xcf, 8),
        -0x80..-32 => (0xd0, 1),
        -0x8000..-0x80 => (0xd1, 2),
        -0x8000_0000..-0x8000 => (0xd2, 4),
        _ => (0xd3, 8),
    };
    out.push(code);
    out.extend_from_slice(&n.to_be_bytes()[8 - bytes..]);
}

/// Returns the length of a table whose keys are 1 to n, or `None` for any other table.
///
/// redis: lua_cmsgpack.c table_is_an_array @7.0.15
fn array_len(table: &Table) -> Result<Option<usize>> {
    let mut max = 0;
    let mut count = 0;
    for pair in table.pairs::<Value, Value>() {
        let Value::Integer(i @ 1..=0x7fff_ffff) = pair?.0 else { return Ok(None) };
        max = max.max(i);
        count += 1;
    }
    Ok((max == count).then_some(count as usize))
}

struct Decoder<'a> {
    lua: &'a Lua,
    rest: &'a [u8],
}

impl<'a> Decoder<'a> {
    fn take(&mut self, len: u64) -> Result<&'a [u8]> {
        let split = usize::try_from(len).ok().and_then(|len| self.rest.split_at_checked(len));
        let (taken, rest) = split.ok_or_else(|| lua_error(self.lua, "Missing bytes in input."))?;
        self.rest = rest;
        Ok(taken)
    }
    fn unsigned(&mut self, bytes: u64) -> Result<u64> {
        Ok(self.take(bytes)?.iter().fold(0, |n, b| n << 8 | u64::from(*b)))
    }

    /// redis: lua_cmsgpack.c mp_decode_to_lua_type @7.0.15
    fn value(&mut self, depth: usize) -> Result<Value> {
        let code = self.take(1)?[0];
        // The lowest bits of a type byte say whether 1, 2, 4 or 8 bytes follow.
        let width = |first: u8| 1_u64 << (code - first);
        let short = u64::from(code & 0x0f);
        match code {
            0..=0x7f | 0xe0.. => Ok(Value::Integer(i64::from(code as i8))),
            0xc0 => Ok(Value::Nil),
            0xc2 | 0xc3 => Ok(Value::Boolean(code == 0xc3)),
            0xca => Ok(Value::Number(f32::from_bits(self.unsigned(4)? as u32).into())),
            0xcb => Ok(Value::Number(f64::from_bits(self.unsigned(8)?))),
            0xcc..=0xcf => Ok(Value::Integer(self.unsigned(width(0xcc))? as i64)),
            0xd0..=0xd3 => {
                let unused = 64 - 8 * width(0xd0);
                Ok(Value::Integer((self.unsigned(width(0xd0))? << unused) as i64 >> unused))
            }
            0xa0..=0xbf => self.string(u64::from(code & 0x1f)),
            0xd9..=0xdb => self.unsigned(width(0xd9)).and_then(|len| self.string(len)),
            0x90..=0x9f => self.array(short, depth),
            0xdc | 0xdd => self.unsigned(2 * width(0xdc)).and_then(|len| self.array(len, depth)),
            0x80..=0x8f => self.map(short, depth),
            0xde | 0xdf => self.unsigned(2 * width(0xde)).and_then(|len| self.map(len, depth)),
            _ => Err(lua_error(self.lua, "Bad data format in input.")),
        }
    }
    fn string(&mut self, len: u64) -> Result<Value> {
        let text = self.take(len)?;
        self.lua.create_string(text).map(Value::String)
    }
    /// redis: lua_cmsgpack.c mp_decode_to_lua_array @7.0.15
    fn array(&mut self, len: u64, depth: usize) -> Result<Value> {
        let table = self.table(depth)?;
        for i in 1..=len {
            table.raw_set(i, self.value(depth + 1)?)?;
        }
        Ok(Value::Table(table))
    }
    /// redis: lua_cmsgpack.c mp_decode_to_lua_hash @7.0.15
    fn map(&mut self, len: u64, depth: usize) -> Result<Value> {
        let table = self.table(depth)?;
        for _ in 0..len {
            let key = self.value(depth + 1)?;
            table.raw_set(key, self.value(depth + 1)?)?;
        }
        Ok(Value::Table(table))
    }
    fn table(&self, depth: usize) -> Result<Table> {
        if depth == MAX_UNPACK_DEPTH {
            let why = "too many return values at once; use unpack_one or unpack_limit instead.";
            return Err(lua_error(self.lua, format!("stack overflow ({why})")));
        }
        self.lua.create_table()
    }
}

/// Decodes up to `limit` values, starting at `offset`. If both are 0, decodes all values.
///
/// redis: lua_cmsgpack.c mp_unpack_full @7.0.15
/// deviates: nesting is limited to 200 levels; Redis allows a few thousand.
fn unpack(args: &Args<'_>, limit: i64, offset: i64) -> Result<MultiValue> {
    let text = args.string(1)?;
    let text = &*text.as_bytes();
    let lua = args.lua;
    let len = text.len();
    if offset < 0 || limit < 0 {
        let text = format!("Invalid request to unpack with offset of {offset} and limit of {len}.");
        return Err(lua_error(lua, text));
    }
    let Some(rest) = text.get(offset as usize..) else {
        return Err(lua_error(
            lua,
            format!("Start offset {offset} greater than input length {len}."),
        ));
    };
    let all = limit == 0 && offset == 0;
    let mut decoder = Decoder { lua, rest };
    let mut values = MultiValue::new();
    while !decoder.rest.is_empty() && (all || (values.len() as i64) < limit) {
        values.push_back(decoder.value(0)?);
    }
    if !all {
        let next = if decoder.rest.is_empty() { -1 } else { (len - decoder.rest.len()) as i64 };
        values.push_front(Value::Integer(next));
    }
    Ok(values)
}
