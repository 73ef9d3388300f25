//! String and counter commands.

use super::super::keyspace::LongDouble;
use super::{
    Bytes, Caller, Command, Cx, Object, Reply, SYNTAX, Server, StringEncoding, Value, error,
    granted, int, refuse, shown, signal_modified, typed, variants, wrong_arity, wrong_type,
};

/// The maximum length of a string, in bytes. redis: proto_max_bulk_len @7.0.15
pub(super) const MAX_LEN: usize = 512 << 20;
const TOO_LONG: &str = "string exceeds maximum allowed size (proto-max-bulk-len)";

/// The format of an expiry argument: seconds or milliseconds, and relative or absolute (Unix time).
///
/// redis: OBJ_EX, OBJ_PX, OBJ_EXAT, OBJ_PXAT @7.0.15
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Unit {
    seconds: bool,
    relative: bool,
}

pub(super) const EX: Unit = Unit { seconds: true, relative: true };
pub(super) const PX: Unit = Unit { seconds: false, relative: true };
pub(super) const EXAT: Unit = Unit { seconds: true, relative: false };
pub(super) const PXAT: Unit = Unit { seconds: false, relative: false };

impl Unit {
    /// Converts an expiry argument to a Unix time in ms. `None` if that overflows.
    pub(super) fn unix_ms(self, cx: &Cx<'_>, given: i64) -> Option<i64> {
        let ms = given.checked_mul(if self.seconds { 1000 } else { 1 })?;
        ms.checked_add(if self.relative { cx.now.ms() as i64 } else { 0 })
    }
}

pub(super) fn bad_expiry(args: &Command) -> Value {
    error(&format!("invalid expire time in '{}' command", shown(&args[0]).to_ascii_lowercase()))
}

/// Converts an expiry argument to a Unix time in ms. redis: getExpireMillisecondsOrReply @7.0.15
fn expiry(cx: &Cx<'_>, args: &Command, word: &[u8], unit: Unit) -> Result<u64, Value> {
    let given = int(word)?;
    let at = unit.unix_ms(cx, given).filter(|_| given > 0);
    at.map(|at| at as u64).ok_or_else(|| bad_expiry(args))
}

/// The options of SET or GETEX.
#[derive(Clone, Debug, Default)]
struct Options<'a> {
    nx: bool,
    xx: bool,
    get: bool,
    keep_ttl: bool,
    persist: bool,
    expire: Option<(Unit, &'a [u8])>,
}

/// redis: parseExtendedStringArgumentsOrReply @7.0.15
fn parse_options(mut rest: &[Bytes], set: bool) -> Result<Options<'_>, Value> {
    let mut o = Options::default();
    while let Some(word) = rest.split_off_first() {
        let timed = o.expire.is_some();
        let unit = match word.to_ascii_lowercase().as_slice() {
            b"ex" => Some(EX),
            b"px" => Some(PX),
            b"exat" => Some(EXAT),
            b"pxat" => Some(PXAT),
            _ => None,
        };
        match (word.to_ascii_lowercase().as_slice(), unit, rest) {
            (b"nx", ..) if set && !o.xx => o.nx = true,
            (b"xx", ..) if set && !o.nx => o.xx = true,
            (b"get", ..) if set => o.get = true,
            (b"keepttl", ..) if set && !timed => o.keep_ttl = true,
            (b"persist", ..) if !set && !timed => o.persist = true,
            (_, Some(unit), [time, more @ ..])
                if !o.keep_ttl
                    && !o.persist
                    && o.expire.is_none_or(|(before, _)| before == unit) =>
            {
                o.expire = Some((unit, time));
                rest = more;
            }
            _ => return Err(error(SYNTAX)),
        }
    }
    Ok(o)
}

/// redis: setKey @7.0.15
fn store(s: &mut Server, key: &[u8], value: Bytes, keep_ttl: bool) {
    s.db.set(key, Object::String(value));
    if !keep_ttl {
        s.db.persist(key);
    }
    s.touched(key);
}

fn get_generic(s: &mut Server, cx: &Cx<'_>, caller: Caller, key: &[u8]) -> Result<Value, Value> {
    let found = typed(s.lookup_read(cx, caller, key), Object::string)?;
    Ok(found.map_or(Value::Nil, |v| Value::bulk(&**v)))
}

pub fn get(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    Some(granted!(get_generic(s, cx, caller, &args[1])))
}

/// redis: setGenericCommand @7.0.15
fn set_generic(
    s: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    (key, value): (&Bytes, &Bytes),
    o: &Options<'_>,
    (done, not_done): (Value, Value),
) -> Reply {
    let at = granted!(o.expire.map(|(unit, time)| expiry(cx, args, time, unit)).transpose());
    let old = if o.get { Some(granted!(get_generic(s, cx, caller, key))) } else { None };
    if o.nx || o.xx {
        let found = s.lookup_write(cx, caller, key).is_some();
        if o.nx == found {
            return Some(old.unwrap_or(not_done));
        }
    } else {
        s.expire_if_needed(cx, caller, key, true);
    }
    store(s, key, value.clone(), o.keep_ttl);
    s.dirty += 1;
    if let Some(at) = at {
        s.db.set_expire(key, at);
        let words =
            ["SET".into(), key.clone(), value.clone(), "PXAT".into(), at.to_string().into()];
        s.rewritten = Some(words.into());
    } else if o.get {
        let is_get = |(i, w): &(usize, &Bytes)| *i >= 3 && w.eq_ignore_ascii_case(b"get");
        let words: Vec<_> =
            args.iter().enumerate().filter(|w| !is_get(w)).map(|(_, w)| w.clone()).collect();
        s.rewritten = Some(words.into());
    }
    Some(old.unwrap_or(done))
}

/// SET key value \[NX | XX\] \[GET\] \[EX s | PX ms | EXAT s | PXAT ms | KEEPTTL\]
pub fn set(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    if let [_, key, value] = &**args {
        // The fast path for a plain SET.
        s.expire_if_needed(cx, caller, key, true);
        store(s, key, value.clone(), false);
        s.dirty += 1;
        return Some(Value::ok());
    }
    let o = granted!(parse_options(&args[3..], true));
    set_generic(s, cx, caller, args, (&args[1], &args[2]), &o, (Value::ok(), Value::Nil))
}

pub fn setnx(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let o = Options { nx: true, ..Options::default() };
    set_generic(s, cx, caller, args, (&args[1], &args[2]), &o, (Value::Int(1), Value::Int(0)))
}

fn set_expiring(s: &mut Server, cx: &Cx<'_>, caller: Caller, args: &Command, unit: Unit) -> Reply {
    let o = Options { expire: Some((unit, &args[2])), ..Options::default() };
    set_generic(s, cx, caller, args, (&args[1], &args[3]), &o, (Value::ok(), Value::Nil))
}

variants! {
    setex = set_expiring(EX);
    psetex = set_expiring(PX);
}

/// GETEX key [EX s | PX ms | EXAT s | PXAT ms | PERSIST]. redis: getexCommand @7.0.15
pub fn getex(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let o = granted!(parse_options(&args[2..], false));
    let key = &args[1];
    let value = granted!(get_generic(s, cx, caller, key));
    if value == Value::Nil {
        return Some(value);
    }
    if let Some((unit, time)) = o.expire {
        let at = granted!(expiry(cx, args, time, unit));
        let db = &mut s.db;
        if !unit.relative && at <= cx.now.ms() && !s.repl.is_replica() {
            db.remove(key);
            s.rewritten = Some([Bytes::from("DEL"), key.clone()].into());
        } else {
            db.set_expire(key, at);
            s.rewritten =
                Some([Bytes::from("PEXPIREAT"), key.clone(), Bytes::from(at.to_string())].into());
        }
        signal_modified(s, key, 1);
    } else if o.persist && s.db.persist(key) {
        s.rewritten = Some([Bytes::from("PERSIST"), key.clone()].into());
        signal_modified(s, key, 1);
    }
    Some(value)
}

/// redis: getdelCommand @7.0.15
pub fn getdel(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let value = granted!(get_generic(s, cx, caller, &args[1]));
    if s.db.remove(&args[1]).is_some() {
        s.rewritten = Some([Bytes::from("DEL"), args[1].clone()].into());
        signal_modified(s, &args[1], 1);
    }
    Some(value)
}

/// redis: getsetCommand @7.0.15
pub fn getset(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let value = granted!(get_generic(s, cx, caller, &args[1]));
    store(s, &args[1], args[2].clone(), false);
    s.dirty += 1;
    s.rewritten = Some([Bytes::from("SET"), args[1].clone(), args[2].clone()].into());
    Some(value)
}

pub fn mget(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let value = |key: &Bytes| {
        s.lookup_read(cx, caller, key).and_then(Object::string).map_or(Value::Nil, Value::bulk)
    };
    Some(Value::Array(args[1..].iter().map(value).collect()))
}

/// redis: msetGenericCommand @7.0.15
fn mset_generic(s: &mut Server, cx: &Cx<'_>, caller: Caller, args: &Command, nx: bool) -> Reply {
    if args.len().is_multiple_of(2) {
        return wrong_arity(&shown(&args[0]));
    }
    if nx && args[1..].iter().step_by(2).any(|key| s.lookup_write(cx, caller, key).is_some()) {
        return Some(Value::Int(0));
    }
    for pair in args[1..].chunks_exact(2) {
        s.lookup_write(cx, caller, &pair[0]);
        store(s, &pair[0], pair[1].clone(), false);
    }
    s.dirty += (args.len() / 2) as u64;
    Some(if nx { Value::Int(1) } else { Value::ok() })
}

variants! {
    mset = mset_generic(false);
    msetnx = mset_generic(true);
}

pub fn strlen(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let found = granted!(typed(s.lookup_read(cx, caller, &args[1]), Object::string));
    Some(Value::Int(found.map_or(0, |v| v.len() as i64)))
}

/// redis: appendCommand @7.0.15
pub fn append(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let key = &args[1];
    let more = &args[2];
    let found = granted!(typed(s.lookup_write(cx, caller, key), Object::string));
    let encoding = if found.is_some() { StringEncoding::Raw } else { StringEncoding::Shortest };
    let new: Bytes = match found {
        None => Bytes::from(&more[..]),
        Some(old) if old.len() + more.len() > MAX_LEN => return refuse(TOO_LONG),
        Some(old) => [&**old, more].concat().into(),
    };
    let len = new.len();
    set_string(s, key, new, encoding);
    signal_modified(s, key, 1);
    Some(Value::Int(len as i64))
}

/// GETRANGE key start end, and SUBSTR
pub fn getrange(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let from = granted!(int(&args[2]));
    let to = granted!(int(&args[3]));
    let found = granted!(typed(s.lookup_read(cx, caller, &args[1]), Object::string));
    let Some(value) = found else { return Some(Value::bulk("")) };
    // redis: getrangeCommand: unlike LRANGE, this clamps an end index that falls before the start
    // of the string to the first byte.
    let len = value.len() as i64;
    if from < 0 && to < 0 && from > to {
        return Some(Value::bulk(""));
    }
    let at = |i: i64| (if i < 0 { len.saturating_add(i) } else { i }).max(0);
    let from = at(from);
    let to = at(to).min(len - 1);
    let part = if from > to || len == 0 { &[][..] } else { &value[from as usize..=to as usize] };
    Some(Value::bulk(part))
}

/// redis: incrDecrCommand @7.0.15
fn add(s: &mut Server, cx: &Cx<'_>, caller: Caller, args: &Command, by: i64) -> Reply {
    let key = &args[1];
    let old = match s.lookup_write(cx, caller, key) {
        None => 0,
        Some(Object::String(v)) => granted!(int(v)),
        Some(_) => return Some(wrong_type()),
    };
    let Some(new) = old.checked_add(by) else {
        return refuse("increment or decrement would overflow");
    };
    s.db.set(key, Object::String(Bytes::from(new.to_string().as_bytes())));
    signal_modified(s, key, 1);
    Some(Value::Int(new))
}

variants! {
    incr = add(1);
    decr = add(-1);
}

pub fn incrby(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    add(s, cx, caller, args, granted!(int(&args[2])))
}

/// redis: decrbyCommand @7.0.15
pub fn decrby(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    match granted!(int(&args[2])).checked_neg() {
        None => refuse("decrement would overflow"),
        Some(by) => add(s, cx, caller, args, by),
    }
}

/// Stores a string with the given encoding, preserving the key's expiry.
pub(super) fn set_string(s: &mut Server, key: &[u8], value: Bytes, encoding: StringEncoding) {
    s.db.set(key, Object::String(value));
    s.db.set_string_encoding(key, encoding);
}

/// Copies a string, and pads it with zeros to at least `len` bytes.
pub(super) fn zero_padded(old: &[u8], len: usize) -> Vec<u8> {
    let mut new = old.to_vec();
    new.resize(len.max(old.len()), 0);
    new
}

/// SETRANGE key offset value. redis: setrangeCommand @7.0.15
pub fn setrange(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let key = &args[1];
    let value = &args[3];
    let Ok(offset) = usize::try_from(granted!(int(&args[2]))) else {
        return refuse("offset is out of range");
    };
    let old = granted!(typed(s.lookup_write(cx, caller, key), Object::string)).cloned();
    let old = old.unwrap_or(Bytes::EMPTY);
    if value.is_empty() {
        return Some(Value::Int(old.len() as i64));
    }
    let end = offset.saturating_add(value.len());
    if end > MAX_LEN {
        return refuse(TOO_LONG);
    }
    let mut new = zero_padded(&old, end);
    new[offset..end].copy_from_slice(value);
    let len = new.len();
    set_string(s, key, new.into(), StringEncoding::Raw);
    signal_modified(s, key, 1);
    Some(Value::Int(len as i64))
}

/// redis: getLongDoubleFromObjectOrReply @7.0.15
pub(super) fn long_double(word: &[u8]) -> Result<LongDouble, Value> {
    LongDouble::parse(word).ok_or_else(|| error("value is not a valid float"))
}

/// Returns the sum formatted as a decimal string. redis: incrbyfloatCommand @7.0.15
pub(super) fn float_sum(a: LongDouble, b: LongDouble) -> Result<String, &'static str> {
    let sum = a.plus(b);
    if sum.is_finite() { Ok(sum.text()) } else { Err("increment would produce NaN or Infinity") }
}

/// INCRBYFLOAT key increment. redis: incrbyfloatCommand @7.0.15
pub fn incrbyfloat(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let key = &args[1];
    let old = granted!(typed(s.lookup_write(cx, caller, key), Object::string));
    let old = granted!(old.map_or(Ok(LongDouble::ZERO), |value| long_double(value)));
    let by = granted!(long_double(&args[2]));
    let new = granted!(float_sum(old, by).map_err(error)).into_bytes();
    set_string(s, key, Bytes::from(&new[..]), StringEncoding::Text);
    signal_modified(s, key, 1);
    s.rewritten = Some(["SET".into(), key.clone(), new[..].into(), "KEEPTTL".into()].into());
    Some(Value::Bulk(new))
}
