//! Conversions between RESP replies and Lua values.

use mlua::{Lua, LuaString, Result, Table, Value};

use super::arguments::to_i64;
use super::errors::{error_table, is_counted};
use super::state::{Dialect, charge_instructions};
use crate::redis::data::keyspace::Score;
use crate::resp;

/// Maximum nesting depth of a script's result.
const MAX_DEPTH: usize = 256;
/// The cost of each element of a result, in Lua instructions. Without this charge, a table that
/// contains itself twice would expand until memory ran out.
const ELEMENT_COST: u64 = 32;

/// Converts a command's reply to the Lua value returned to the script.
///
/// redis: redisProtocolToLuaType @7.0.15
pub fn from_reply(lua: &Lua, reply: &resp::Value, resp3: bool) -> Result<Value> {
    use resp::Value::*;
    let table = || lua.create_table();
    let string = |text: &[u8]| lua.create_string(text);
    let convert = |value| from_reply(lua, value, resp3);
    let wrap = |name: &str, inner: Value| {
        let outer = table()?;
        outer.raw_set(name, inner)?;
        Ok(Value::Table(outer))
    };
    match reply {
        Int(n) => Ok(Value::Number(*n as f64)),
        Bulk(bytes) => string(bytes).map(Value::String),
        Nil | NilArray => Ok(if resp3 { Value::Nil } else { Value::Boolean(false) }),
        Status(status) => wrap("ok", Value::String(string(status.as_bytes())?)),
        Error(error) => error_table(lua, error, true).map(Value::Table),
        Array(items) | Push(items) => {
            let list = table()?;
            for (i, item) in items.iter().enumerate() {
                list.raw_set(i + 1, convert(item)?)?;
            }
            Ok(Value::Table(list))
        }
        Bool(yes) => Ok(Value::Boolean(*yes)),
        Double(digits) => wrap("double", Value::Number(digits.parse().unwrap_or(f64::NAN))),
        Verbatim { format, text } => {
            let inner = table()?;
            inner.raw_set("string", string(text)?)?;
            inner.raw_set("format", string(format)?)?;
            wrap("verbatim_string", Value::Table(inner))
        }
        Map(pairs) => {
            let map = table()?;
            for (key, value) in pairs {
                map.raw_set(convert(key)?, convert(value)?)?;
            }
            wrap("map", Value::Table(map))
        }
        Set(items) => {
            let set = table()?;
            for item in items {
                set.raw_set(convert(item)?, true)?;
            }
            wrap("set", Value::Table(set))
        }
    }
}

/// Converts a script's result to a reply. `resp3` is true if the script selected RESP3; the
/// client's own protocol is irrelevant here.
///
/// redis: luaReplyToRedisReply @7.0.15
/// deviates: nesting is limited to 256 levels instead of a few thousand; a large number is returned
/// as a string.
pub fn to_reply(lua: &Lua, value: &Value, resp3: bool, depth: usize) -> Result<resp::Value> {
    charge_instructions(lua, ELEMENT_COST)?;
    if depth > MAX_DEPTH {
        return Ok(resp::Value::error("ERR reached lua stack limit"));
    }
    Ok(match value {
        Value::String(text) => resp::Value::bulk(&*text.as_bytes()),
        Value::Boolean(yes) if resp3 => resp::Value::Bool(*yes),
        Value::Boolean(true) => resp::Value::Int(1),
        Value::Integer(n) => resp::Value::Int(*n),
        Value::Number(n) => resp::Value::Int(to_i64(*n)),
        Value::Table(table) => return table_to_reply(lua, table, resp3, depth),
        _ => resp::Value::Nil,
    })
}

fn table_to_reply(lua: &Lua, table: &Table, resp3: bool, depth: usize) -> Result<resp::Value> {
    let field = |name: &str| table.raw_get::<Value>(name);
    let convert = |value: &Value| to_reply(lua, value, resp3, depth + 1);
    let one_line = |text: &LuaString| text.to_string_lossy().replace(['\r', '\n'], " ");
    if let Value::String(error) = field("err")? {
        return Ok(resp::Value::error(error.to_string_lossy().trim_matches(['\r', '\n'])));
    }
    if let Value::String(status) = field("ok")? {
        return Ok(resp::Value::status(one_line(&status)));
    }
    if let number @ (Value::Integer(_) | Value::Number(_)) = field("double")? {
        let number = lua.coerce_number(number)?.unwrap_or(f64::NAN);
        return Ok(resp::Value::Double(format_number(number)));
    }
    if let Value::String(number) = field("big_number")? {
        return Ok(resp::Value::bulk(one_line(&number)));
    }
    if let Value::Table(inner) = field("verbatim_string")?
        && let (Value::String(format), Value::String(text)) =
            (inner.raw_get("format")?, inner.raw_get("string")?)
    {
        let mut letters = [b' '; 3];
        for (to, from) in letters.iter_mut().zip(&*format.as_bytes()) {
            *to = *from;
        }
        return Ok(resp::Value::Verbatim { format: letters, text: text.as_bytes().to_vec() });
    }
    if let Value::Table(map) = field("map")? {
        let pairs = map
            .pairs::<Value, Value>()
            .map(|pair| pair.and_then(|(k, v)| Ok((convert(&k)?, convert(&v)?))));
        return pairs.collect::<Result<_>>().map(resp::Value::Map);
    }
    if let Value::Table(set) = field("set")? {
        let items = set.pairs::<Value, Value>().map(|pair| convert(&pair?.0));
        return items.collect::<Result<_>>().map(resp::Value::Set);
    }
    let mut items = Vec::new();
    loop {
        match table.raw_get(items.len() + 1)? {
            Value::Nil => return Ok(resp::Value::Array(items)),
            item => items.push(convert(&item)?),
        }
    }
}

/// Returns whether a result is, or is a list containing, an error already counted in INFO's error
/// statistics.
pub fn has_counted_error(value: &Value) -> bool {
    let counted = |value: &Value| matches!(value, Value::Table(table) if is_counted(table));
    let Value::Table(table) = value else { return false };
    counted(value)
        || table.sequence_values::<Value>().any(|item| item.is_ok_and(|item| counted(&item)))
}

/// Formats a number like `%.17g`.
pub fn format_number(number: f64) -> String {
    match Score::from_bits(number.to_bits()) {
        Some(score) => score.text(),
        None => if number.is_sign_negative() { "-nan" } else { "nan" }.to_string(),
    }
}

/// Formats a number that a script passes to a command.
///
/// redis: luaArgsToRedisArgv @7.0.15
pub fn format_argument(number: f64, dialect: Dialect) -> String {
    if dialect.plain_integers && number.fract() == 0.0 && number.abs() <= (i64::MAX / 2) as f64 {
        (number as i64).to_string()
    } else if dialect.short_numbers && number.is_finite() && number != 0.0 {
        format_shortest(number)
    } else {
        format_number(number)
    }
}

/// Formats a number like `fpconv_dtoa` of Redis 7.2, but always with the fewest digits. That
/// function sometimes needs one more.
fn format_shortest(number: f64) -> String {
    let scientific = format!("{number:e}");
    let (mantissa, exponent) = scientific.split_once('e').expect("scientific notation");
    let exponent: i32 = exponent.parse().expect("an exponent");
    let digits = mantissa.bytes().filter(u8::is_ascii_digit).count() as i32;
    let decimals = digits - 1 - exponent;
    let is_plain =
        if decimals <= 0 { exponent < digits + 7 } else { decimals < 7 || exponent.abs() < 4 };
    if is_plain { number.to_string() } else { format!("{mantissa}e{exponent:+}") }
}
