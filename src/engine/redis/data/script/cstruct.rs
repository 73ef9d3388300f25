//! The Lua `struct` library, which packs and unpacks numbers and strings as C structs.

use mlua::{MultiValue, Result, Value};

use super::arguments::{Args, LibraryFn, to_i64};
use super::errors::lua_error;

/// redis: lua_struct.c thislib @7.0.15
pub const FUNCTIONS: &[(&str, LibraryFn)] = &[("pack", pack), ("size", size), ("unpack", unpack)];

/// redis: lua_struct.c MAXINTSIZE @7.0.15
const MAX_INTEGER_SIZE: usize = 32;
/// redis: lua_struct.c MAXALIGN @7.0.15
const DEFAULT_ALIGN: usize = 8;

/// Iterates over the options of a format string. redis: lua_struct.c Header @7.0.15
struct Format<'a> {
    args: &'a Args<'a>,
    text: Vec<u8>,
    at: usize,
    big_endian: bool,
    align: usize,
}

/// One option of a format string.
struct Item {
    letter: u8,
    size: usize,
    /// Number of alignment padding bytes before the value.
    padding: usize,
}

impl<'a> Format<'a> {
    fn new(args: &'a Args<'a>) -> Result<Format<'a>> {
        let text = args.string(1)?;
        let text = text.as_bytes().iter().copied().take_while(|&b| b != 0).collect();
        Ok(Format { args, text, at: 0, big_endian: false, align: 1 })
    }

    /// redis: lua_struct.c getnum @7.0.15
    fn number(&mut self, default: usize) -> Result<usize> {
        let digits = self.text[self.at..].iter().take_while(|b| b.is_ascii_digit()).count();
        let text = String::from_utf8_lossy(&self.text[self.at..self.at + digits]).into_owned();
        self.at += digits;
        match text.parse::<i32>() {
            _ if digits == 0 => Ok(default),
            Ok(number) => Ok(number as usize),
            Err(_) => Err(lua_error(self.args.lua, "integral size overflow")),
        }
    }

    /// Returns the next option, with the padding that it needs at `offset`.
    ///
    /// redis: lua_struct.c optsize, gettoalign @7.0.15
    fn next(&mut self, offset: usize) -> Result<Option<Item>> {
        let Some(&letter) = self.text.get(self.at) else { return Ok(None) };
        self.at += 1;
        let size = match letter {
            b'B' | b'b' | b'x' => 1,
            b'H' | b'h' => 2,
            b'L' | b'l' | b'T' | b'd' => 8,
            b'f' => 4,
            b'c' => self.number(1)?,
            b'i' | b'I' => {
                let size = self.number(4)?;
                if size > MAX_INTEGER_SIZE {
                    let text =
                        format!("integral size {size} is larger than limit of {MAX_INTEGER_SIZE}");
                    return Err(lua_error(self.args.lua, text));
                }
                size
            }
            _ => 0,
        };
        let unit = size.min(self.align);
        let padding = match letter {
            b'c' => 0,
            _ if unit == 0 => 0,
            _ => unit.wrapping_sub(offset & (unit - 1)) & (unit - 1),
        };
        Ok(Some(Item { letter, size, padding }))
    }

    /// Applies a byte order or alignment option. redis: lua_struct.c controloptions @7.0.15
    fn apply_control_option(&mut self, letter: u8) -> Result<()> {
        match letter {
            b' ' => {}
            b'>' => self.big_endian = true,
            b'<' => self.big_endian = false,
            b'!' => {
                let align = self.number(DEFAULT_ALIGN)?;
                if !align.is_power_of_two() {
                    let text = format!("alignment {align} is not a power of 2");
                    return Err(lua_error(self.args.lua, text));
                }
                self.align = align;
            }
            other => {
                let text = format!("invalid format option '{}'", char::from(other));
                return Err(self.args.argument_error(1, &text));
            }
        }
        Ok(())
    }

    /// Converts between little-endian and the format string's current byte order.
    fn in_byte_order(&self, mut bytes: Vec<u8>) -> Vec<u8> {
        if self.big_endian {
            bytes.reverse();
        }
        bytes
    }
}

/// redis: lua_struct.c b_pack, putinteger @7.0.15
fn pack(args: &Args<'_>) -> Result<MultiValue> {
    // A missing argument counts as nil.
    let values = args.values.iter().cloned().chain([Value::Nil]).collect();
    let args = &Args { lua: args.lua, values };
    let mut format = Format::new(args)?;
    let mut out = Vec::new();
    let mut n = 1;
    while let Some(Item { letter, size, padding }) = format.next(out.len())? {
        out.resize(out.len() + padding, 0);
        let mut argument = || {
            n += 1;
            n
        };
        match letter {
            b'b' | b'B' | b'h' | b'H' | b'l' | b'L' | b'T' | b'i' | b'I' => {
                let number = args.number(argument())?;
                let number = if number < 0.0 { to_i64(number) as u64 } else { number as u64 };
                let mut bytes = number.to_le_bytes().to_vec();
                bytes.resize(size, 0);
                out.extend(format.in_byte_order(bytes));
            }
            b'x' => out.push(0),
            b'f' => out.extend(
                format.in_byte_order((args.number(argument())? as f32).to_le_bytes().to_vec()),
            ),
            b'd' => {
                out.extend(format.in_byte_order(args.number(argument())?.to_le_bytes().to_vec()))
            }
            b'c' | b's' => {
                let text = args.string(argument())?;
                let text = text.as_bytes();
                let size = if size == 0 { text.len() } else { size };
                let taken = text
                    .get(..size)
                    .ok_or_else(|| args.argument_error(n + 1, "string too short"))?;
                out.extend_from_slice(taken);
                if letter == b's' {
                    out.push(0);
                }
            }
            other => format.apply_control_option(other)?,
        }
    }
    args.results(args.new_string(out)?)
}

/// redis: lua_struct.c b_unpack, getinteger @7.0.15
fn unpack(args: &Args<'_>) -> Result<MultiValue> {
    const SHORT: &str = "data string too short";
    let mut format = Format::new(args)?;
    let data = args.string(2)?;
    let data = &*data.as_bytes();
    let first = args.integer_or(3, 1)?;
    if first == 0 {
        return Err(args.argument_error(3, "offset must be 1 or greater"));
    }
    let mut at = (first as usize).wrapping_sub(1);
    let mut values = MultiValue::new();
    while let Some(Item { letter, mut size, padding }) = format.next(at)? {
        at = at.saturating_add(padding);
        let bytes = |size: usize| {
            let bytes = at.checked_add(size).and_then(|end| data.get(at..end));
            bytes.ok_or_else(|| args.argument_error(2, SHORT))
        };
        let part = format.in_byte_order(bytes(size)?.to_vec());
        let low = |len: usize| part.iter().take(len).rev().fold(0, |n, b| n << 8 | u64::from(*b));
        match letter {
            b'b' | b'B' | b'h' | b'H' | b'l' | b'L' | b'T' | b'i' | b'I' => {
                let number = low(8);
                let unused = 64 - 8 * size.min(8) as u32;
                let is_signed = letter.is_ascii_lowercase() && size > 0;
                let number = if is_signed {
                    ((number << unused) as i64 >> unused) as f64
                } else {
                    number as f64
                };
                values.push_back(Value::Number(number));
            }
            b'x' => {}
            b'f' => values.push_back(Value::Number(f32::from_bits(low(4) as u32).into())),
            b'd' => values.push_back(Value::Number(f64::from_bits(low(8)))),
            b'c' => {
                if size == 0 {
                    let before =
                        values.pop_back().and_then(|value| args.lua.coerce_number(value).ok()?);
                    let before = before
                        .ok_or_else(|| lua_error(args.lua, "format 'c0' needs a previous size"))?;
                    size = to_i64(before) as usize;
                }
                values.push_back(args.new_string(bytes(size)?)?);
            }
            b's' => {
                let len = data[at..].iter().position(|&b| b == 0);
                let len = len.ok_or_else(|| lua_error(args.lua, "unfinished string in data"))?;
                values.push_back(args.new_string(&data[at..at + len])?);
                size = len + 1;
            }
            other => format.apply_control_option(other)?,
        }
        at += size;
    }
    values.push_back(Value::Integer(at as i64 + 1));
    Ok(values)
}

/// redis: lua_struct.c b_size @7.0.15
fn size(args: &Args<'_>) -> Result<MultiValue> {
    let mut format = Format::new(args)?;
    let mut len = 0_usize;
    while let Some(Item { letter, size, padding }) = format.next(len)? {
        match letter {
            b's' => return Err(args.argument_error(1, "option 's' has no fixed size")),
            b'c' if size == 0 => {
                return Err(args.argument_error(1, "option 'c0' has no fixed size"));
            }
            other if !other.is_ascii_alphanumeric() => format.apply_control_option(other)?,
            _ => {}
        }
        len = len.saturating_add(padding + size);
    }
    args.results(len)
}
