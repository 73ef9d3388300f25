//! String and counter commands.

use super::{Overwrite, check_type, signal_modified, variants, wrong_type};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{LongDouble, Object, StringEncoding};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{SYNTAX, arg_text, error, fail, int, refuse, wrong_arity};
use crate::resp::Value;

/// The maximum length of a string, in bytes. redis: proto_max_bulk_len @7.0.15
pub(super) const MAX_LEN: usize = 512 << 20;
const TOO_LONG: &str = "string exceeds maximum allowed size (proto-max-bulk-len)";

/// The format of an expiry argument: seconds or milliseconds, and relative or absolute (Unix time).
///
/// redis: OBJ_EX, OBJ_PX, OBJ_EXAT, OBJ_PXAT @7.0.15
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ExpiryUnit {
    seconds: bool,
    relative: bool,
}

pub(super) const EX: ExpiryUnit = ExpiryUnit { seconds: true, relative: true };
pub(super) const PX: ExpiryUnit = ExpiryUnit { seconds: false, relative: true };
pub(super) const EXAT: ExpiryUnit = ExpiryUnit { seconds: true, relative: false };
pub(super) const PXAT: ExpiryUnit = ExpiryUnit { seconds: false, relative: false };

impl ExpiryUnit {
    /// Converts an expiry argument to a Unix time in ms. `None` if that overflows.
    pub(super) fn unix_ms(self, cx: &Cx<'_>, given: i64) -> Option<i64> {
        let ms = given.checked_mul(if self.seconds { 1000 } else { 1 })?;
        ms.checked_add(if self.relative { cx.now.ms() as i64 } else { 0 })
    }
}

pub(super) fn invalid_expiry_error(args: &Command) -> Value {
    error(&format!("invalid expire time in '{}' command", arg_text(&args[0]).to_ascii_lowercase()))
}

/// Converts an expiry argument to a Unix time in ms. redis: getExpireMillisecondsOrReply @7.0.15
fn parse_expiry(cx: &Cx<'_>, args: &Command, word: &[u8], unit: ExpiryUnit) -> Result<u64, Value> {
    let given = int(word)?;
    match unit.unix_ms(cx, given) {
        Some(at) if given > 0 => Ok(at as u64),
        _ => Err(invalid_expiry_error(args)),
    }
}

/// The options of SET or GETEX.
#[derive(Clone, Debug, Default)]
struct Options<'a> {
    nx: bool,
    xx: bool,
    get: bool,
    keep_ttl: bool,
    persist: bool,
    expire: Option<(ExpiryUnit, &'a [u8])>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum OptionsOf {
    Set,
    Getex,
}

/// redis: parseExtendedStringArgumentsOrReply @7.0.15
fn parse_options(mut rest: &[Bytes], command: OptionsOf) -> Result<Options<'_>, Value> {
    let is_set = command == OptionsOf::Set;
    let mut options = Options::default();
    while let Some(word) = rest.split_off_first() {
        let timed = options.expire.is_some();
        let unit = match word.to_ascii_lowercase().as_slice() {
            b"ex" => Some(EX),
            b"px" => Some(PX),
            b"exat" => Some(EXAT),
            b"pxat" => Some(PXAT),
            _ => None,
        };
        match (word.to_ascii_lowercase().as_slice(), unit, rest) {
            (b"nx", ..) if is_set && !options.xx => options.nx = true,
            (b"xx", ..) if is_set && !options.nx => options.xx = true,
            (b"get", ..) if is_set => options.get = true,
            (b"keepttl", ..) if is_set && !timed => options.keep_ttl = true,
            (b"persist", ..) if !is_set && !timed => options.persist = true,
            (_, Some(unit), [time, more @ ..])
                if !options.keep_ttl
                    && !options.persist
                    && options.expire.is_none_or(|(before, _)| before == unit) =>
            {
                options.expire = Some((unit, time));
                rest = more;
            }
            _ => return Err(error(SYNTAX)),
        }
    }
    Ok(options)
}

/// redis: setKey @7.0.15
fn set_key(server: &mut Server, key: &[u8], value: Bytes, keep_ttl: bool) {
    server.db.set(key, Object::String(value));
    if !keep_ttl {
        server.db.persist(key);
    }
    server.signal_modified_key(key);
}

fn get_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &[u8],
) -> Result<Value, Value> {
    let found = check_type(server.lookup_read(cx, caller, key), Object::string)?;
    Ok(found.map_or(Value::Nil, |v| Value::bulk(&**v)))
}

pub fn get(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    Ok(get_generic(server, cx, caller, &args[1])?)
}

/// The result of a SET.
struct SetOutcome {
    was_set: bool,
    /// The previous value, if the GET option has asked for it.
    old: Option<Value>,
}

/// Sets the key `args[1]` to `value`, if the options allow that.
///
/// redis: setGenericCommand @7.0.15
fn set_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    value: &Bytes,
    options: &Options<'_>,
) -> Result<SetOutcome, Value> {
    let key = &args[1];
    let at = options.expire.map(|(unit, time)| parse_expiry(cx, args, time, unit)).transpose()?;
    let old = if options.get { Some(get_generic(server, cx, caller, key)?) } else { None };
    if options.nx || options.xx {
        let found = server.lookup_write(cx, caller, key).is_some();
        if (options.nx && found) || (options.xx && !found) {
            return Ok(SetOutcome { was_set: false, old });
        }
    } else {
        server.expire_if_needed(cx, caller, key, true);
    }
    set_key(server, key, value.clone(), options.keep_ttl);
    server.dirty += 1;
    if let Some(at) = at {
        server.db.set_expire(key, at);
        let words =
            ["SET".into(), key.clone(), value.clone(), "PXAT".into(), at.to_string().into()];
        server.rewritten = Some(words.into());
    } else if options.get {
        let (head, rest) = args.split_at(3);
        let other_options = rest.iter().filter(|word| !word.eq_ignore_ascii_case(b"get"));
        server.rewritten = Some(head.iter().chain(other_options).cloned().collect());
    }
    Ok(SetOutcome { was_set: true, old })
}

/// SET key value \[NX | XX\] \[GET\] \[EX s | PX ms | EXAT s | PXAT ms | KEEPTTL\]
pub fn set(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    if let [_, key, value] = &**args {
        // The fast path for a plain SET.
        server.expire_if_needed(cx, caller, key, true);
        set_key(server, key, value.clone(), false);
        server.dirty += 1;
        return Ok(Value::ok());
    }
    let options = parse_options(&args[3..], OptionsOf::Set)?;
    let SetOutcome { was_set, old } = set_generic(server, cx, caller, args, &args[2], &options)?;
    Ok(old.unwrap_or_else(|| if was_set { Value::ok() } else { Value::Nil }))
}

pub fn setnx(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let options = Options { nx: true, ..Options::default() };
    let outcome = set_generic(server, cx, caller, args, &args[2], &options)?;
    Ok(Value::Int(outcome.was_set.into()))
}

fn set_expiring(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    unit: ExpiryUnit,
) -> Reply {
    let options = Options { expire: Some((unit, &args[2])), ..Options::default() };
    set_generic(server, cx, caller, args, &args[3], &options)?;
    Ok(Value::ok())
}

variants! {
    setex = set_expiring(EX);
    psetex = set_expiring(PX);
}

/// GETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST]. redis: getexCommand @7.0.15
pub fn getex(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let options = parse_options(&args[2..], OptionsOf::Getex)?;
    let key = &args[1];
    let value = get_generic(server, cx, caller, key)?;
    if value == Value::Nil {
        return Ok(value);
    }
    if let Some((unit, time)) = options.expire {
        let at = parse_expiry(cx, args, time, unit)?;
        let db = &mut server.db;
        if !unit.relative && at <= cx.now.ms() && !server.repl.is_replica() {
            db.remove(key);
            server.rewritten = Some([Bytes::from("DEL"), key.clone()].into());
        } else {
            db.set_expire(key, at);
            server.rewritten =
                Some([Bytes::from("PEXPIREAT"), key.clone(), Bytes::from(at.to_string())].into());
        }
        signal_modified(server, key, 1);
    } else if options.persist && server.db.persist(key) {
        server.rewritten = Some([Bytes::from("PERSIST"), key.clone()].into());
        signal_modified(server, key, 1);
    }
    Ok(value)
}

/// redis: getdelCommand @7.0.15
pub fn getdel(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let value = get_generic(server, cx, caller, &args[1])?;
    if server.db.remove(&args[1]).is_some() {
        server.rewritten = Some([Bytes::from("DEL"), args[1].clone()].into());
        signal_modified(server, &args[1], 1);
    }
    Ok(value)
}

/// redis: getsetCommand @7.0.15
pub fn getset(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let value = get_generic(server, cx, caller, &args[1])?;
    set_key(server, &args[1], args[2].clone(), false);
    server.dirty += 1;
    server.rewritten = Some([Bytes::from("SET"), args[1].clone(), args[2].clone()].into());
    Ok(value)
}

pub fn mget(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let value = |key: &Bytes| {
        server.lookup_read(cx, caller, key).and_then(Object::string).map_or(Value::Nil, Value::bulk)
    };
    Ok(Value::Array(args[1..].iter().map(value).collect()))
}

/// redis: msetGenericCommand @7.0.15
fn mset_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    overwrite: Overwrite,
) -> Reply {
    let nx = overwrite == Overwrite::Never;
    if args.len().is_multiple_of(2) {
        return wrong_arity(&arg_text(&args[0]));
    }
    if nx && args[1..].iter().step_by(2).any(|key| server.lookup_write(cx, caller, key).is_some()) {
        return Ok(Value::Int(0));
    }
    for [key, value] in args[1..].as_chunks().0 {
        server.lookup_write(cx, caller, key);
        set_key(server, key, value.clone(), false);
    }
    server.dirty += (args.len() / 2) as u64;
    Ok(if nx { Value::Int(1) } else { Value::ok() })
}

variants! {
    mset = mset_generic(Overwrite::Allowed);
    msetnx = mset_generic(Overwrite::Never);
}

pub fn strlen(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let found = check_type(server.lookup_read(cx, caller, &args[1]), Object::string)?;
    Ok(Value::Int(found.map_or(0, |v| v.len() as i64)))
}

/// redis: appendCommand @7.0.15
pub fn append(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let key = &args[1];
    let more = &args[2];
    let found = check_type(server.lookup_write(cx, caller, key), Object::string)?;
    let encoding = if found.is_some() { StringEncoding::Raw } else { StringEncoding::Shortest };
    let new: Bytes = match found {
        None => Bytes::from(&more[..]),
        Some(old) if old.len() + more.len() > MAX_LEN => return refuse(TOO_LONG),
        Some(old) => [&**old, more].concat().into(),
    };
    let len = new.len();
    set_string(server, key, new, encoding);
    signal_modified(server, key, 1);
    Ok(Value::Int(len as i64))
}

/// GETRANGE key start end, and SUBSTR
pub fn getrange(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let from = int(&args[2])?;
    let to = int(&args[3])?;
    let found = check_type(server.lookup_read(cx, caller, &args[1]), Object::string)?;
    let Some(value) = found else { return Ok(Value::bulk("")) };
    // redis: getrangeCommand: unlike LRANGE, this clamps an end index that falls before the start
    // of the string to the first byte.
    let len = value.len() as i64;
    if from < 0 && to < 0 && from > to {
        return Ok(Value::bulk(""));
    }
    let at = |i: i64| (if i < 0 { len.saturating_add(i) } else { i }).max(0);
    let from = at(from);
    let to = at(to).min(len - 1);
    let part = if from > to || len == 0 { &[][..] } else { &value[from as usize..=to as usize] };
    Ok(Value::bulk(part))
}

/// redis: incrDecrCommand @7.0.15
fn incr_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    by: i64,
) -> Reply {
    let key = &args[1];
    let old = match server.lookup_write(cx, caller, key) {
        None => 0,
        Some(Object::String(v)) => int(v)?,
        Some(_) => return fail(wrong_type()),
    };
    let Some(new) = old.checked_add(by) else {
        return refuse("increment or decrement would overflow");
    };
    server.db.set(key, Object::String(Bytes::from(new.to_string().as_bytes())));
    signal_modified(server, key, 1);
    Ok(Value::Int(new))
}

variants! {
    incr = incr_generic(1);
    decr = incr_generic(-1);
}

pub fn incrby(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    incr_generic(server, cx, caller, args, int(&args[2])?)
}

/// redis: decrbyCommand @7.0.15
pub fn decrby(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    match int(&args[2])?.checked_neg() {
        None => refuse("decrement would overflow"),
        Some(by) => incr_generic(server, cx, caller, args, by),
    }
}

/// Stores a string with the given encoding, preserving the key's expiry.
pub(super) fn set_string(server: &mut Server, key: &[u8], value: Bytes, encoding: StringEncoding) {
    server.db.set(key, Object::String(value));
    server.db.set_string_encoding(key, encoding);
}

/// Copies a string, and pads it with zeros to at least `len` bytes.
pub(super) fn zero_padded(old: &[u8], len: usize) -> Vec<u8> {
    let mut new = old.to_vec();
    new.resize(len.max(old.len()), 0);
    new
}

/// SETRANGE key offset value. redis: setrangeCommand @7.0.15
pub fn setrange(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let key = &args[1];
    let value = &args[3];
    let Ok(offset) = usize::try_from(int(&args[2])?) else {
        return refuse("offset is out of range");
    };
    let old = check_type(server.lookup_write(cx, caller, key), Object::string)?.cloned();
    let old = old.unwrap_or(Bytes::EMPTY);
    if value.is_empty() {
        return Ok(Value::Int(old.len() as i64));
    }
    let end = offset.saturating_add(value.len());
    if end > MAX_LEN {
        return refuse(TOO_LONG);
    }
    let mut new = zero_padded(&old, end);
    new[offset..end].copy_from_slice(value);
    let len = new.len();
    set_string(server, key, new.into(), StringEncoding::Raw);
    signal_modified(server, key, 1);
    Ok(Value::Int(len as i64))
}

/// redis: getLongDoubleFromObjectOrReply @7.0.15
pub(super) fn parse_long_double(word: &[u8]) -> Result<LongDouble, Value> {
    LongDouble::parse(word).ok_or_else(|| error("value is not a valid float"))
}

/// Returns the sum formatted as a decimal string. redis: incrbyfloatCommand @7.0.15
pub(super) fn float_sum(a: LongDouble, b: LongDouble) -> Result<String, &'static str> {
    let sum = a.plus(b);
    if sum.is_finite() { Ok(sum.text()) } else { Err("increment would produce NaN or Infinity") }
}

/// INCRBYFLOAT key increment. redis: incrbyfloatCommand @7.0.15
pub fn incrbyfloat(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let key = &args[1];
    let old = check_type(server.lookup_write(cx, caller, key), Object::string)?;
    let old = old.map_or(Ok(LongDouble::ZERO), |value| parse_long_double(value))?;
    let by = parse_long_double(&args[2])?;
    let new = float_sum(old, by).map_err(error)?.into_bytes();
    set_string(server, key, Bytes::from(&new[..]), StringEncoding::Text);
    signal_modified(server, key, 1);
    server.rewritten = Some(["SET".into(), key.clone(), new[..].into(), "KEEPTTL".into()].into());
    Ok(Value::Bulk(new))
}
