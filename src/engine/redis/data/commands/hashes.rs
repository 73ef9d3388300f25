//! Hash commands.

use super::strings::{float_sum, parse_long_double};
use super::{
    CollectionType, check_type, modify_or_create, parse_random_options, reads, remove_elements,
    signal_modified,
};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Hash, Kind, LongDouble, Object};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{arg_text, error, int, refuse, wrong_arity};
use crate::resp::{Value, integer};

const HASH: CollectionType<Hash> = (Kind::Hash, Object::hash_mut);

fn bulk(value: Option<&Bytes>) -> Value {
    value.map_or(Value::Nil, |v| Value::bulk(&**v))
}

/// HSET and HMSET key field value [field value...]. redis: hsetCommand @7.0.15
pub fn hset(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    if !args.len().is_multiple_of(2) {
        return wrong_arity(&arg_text(&args[0]));
    }
    let pairs = &args[2..];
    let created = modify_or_create(server, cx, caller, &args[1], HASH, |hash| {
        hash.convert_if_too_long(pairs.iter().map(|w| &w[..]));
        let mut created = 0;
        for [field, value] in pairs.as_chunks().0 {
            if hash.set(Bytes::from(&field[..]), Bytes::from(&value[..])) {
                created += 1;
            }
        }
        created
    })?;
    signal_modified(server, &args[1], (pairs.len() / 2) as u64);
    Ok(if args[0].eq_ignore_ascii_case(b"hmset") { Value::ok() } else { Value::Int(created) })
}

pub fn hsetnx(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let created = modify_or_create(server, cx, caller, &args[1], HASH, |hash| {
        hash.get(&args[2]).is_none()
            && hash.set(Bytes::from(&args[2][..]), Bytes::from(&args[3][..]))
    })?;
    signal_modified(server, &args[1], u64::from(created));
    Ok(Value::Int(i64::from(created)))
}

pub fn hdel(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    remove_elements(server, cx, caller, &args[1], HASH, |hash| {
        args[2..].iter().filter(|field| hash.remove(field)).count()
    })
}

reads! { Object::hash;
    hlen = |hash, args| Value::Int(hash.map_or(0, |h| h.len() as i64));
    hexists = |hash, args| Value::Int(hash.is_some_and(|h| h.get(&args[2]).is_some()).into());
    hstrlen = |hash, args| {
        let value = hash.and_then(|h| h.get(&args[2]));
        Value::Int(value.map_or(0, |value| value.len() as i64))
    };
    hget = |hash, args| bulk(hash.and_then(|h| h.get(&args[2])));
    hmget = |hash, args| {
        let values = args[2..].iter().map(|field| hash.and_then(|h| h.get(field)));
        Value::Array(values.map(bulk).collect())
    };
    hkeys = |hash, args| Value::bulks(hash.into_iter().flat_map(Hash::iter).map(|(k, _)| k));
    hvals = |hash, args| Value::bulks(hash.into_iter().flat_map(Hash::iter).map(|(_, v)| v));
}

/// HGETALL key
///
/// redis: genericHgetallCommand @7.0.15
/// deviates: fields of a large hash are ordered by a fixed hash function; Redis seeds its hash
/// function randomly.
pub fn hgetall(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let hash = check_type(server.lookup_read(cx, caller, &args[1]), Object::hash)?;
    let pairs =
        hash.into_iter().flat_map(Hash::iter).map(|(k, v)| (Value::bulk(&**k), Value::bulk(&**v)));
    Ok(Value::Map(pairs.collect()))
}

/// HINCRBY key field increment. redis: hincrbyCommand @7.0.15
pub fn hincrby(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let by = int(&args[3])?;
    let sum = modify_or_create(server, cx, caller, &args[1], HASH, |hash| {
        let old = hash
            .get(&args[2])
            .map_or(Some(0), |v| integer(v))
            .ok_or("hash value is not an integer")?;
        let new = old.checked_add(by).ok_or("increment or decrement would overflow")?;
        hash.set(Bytes::from(&args[2][..]), Bytes::from(new.to_string().as_bytes()));
        Ok(new)
    })?;
    let sum = sum.map_err(error)?;
    signal_modified(server, &args[1], 1);
    Ok(Value::Int(sum))
}

/// HINCRBYFLOAT key field increment. redis: hincrbyfloatCommand @7.0.15
pub fn hincrbyfloat(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let by = parse_long_double(&args[3])?;
    if !by.is_finite() {
        return refuse("value is NaN or Infinity");
    }
    let sum = modify_or_create(server, cx, caller, &args[1], HASH, |hash| {
        let old = hash.get(&args[2]).map_or(Some(LongDouble::ZERO), |v| LongDouble::parse(v));
        let new = float_sum(old.ok_or("hash value is not a float")?, by)?;
        hash.set(Bytes::from(&args[2][..]), Bytes::from(new.as_bytes()));
        Ok(new.into_bytes())
    })?;
    let sum = sum.map_err(error)?;
    signal_modified(server, &args[1], 1);
    server.rewritten =
        Some([b"HSET".into(), args[1].clone(), args[2].clone(), sum[..].into()].into());
    Ok(Value::Bulk(sum))
}

/// HRANDFIELD key \[count \[WITHVALUES\]\]
///
/// redis: hrandfieldCommand, hrandfieldWithCountCommand @7.0.15
/// deviates: with a positive count, fields are returned in the hash's iteration order.
pub fn hrandfield(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let (count, with_values) = parse_random_options(&args[2..], b"withvalues")?;
    let found = server.lookup_read(cx, caller, &args[1]).cloned();
    let hash = check_type(found.as_ref(), Object::hash)?;
    let len = hash.map_or(0, Hash::len);
    let nth = |i: usize| hash?.nth(i);
    let Some(count) = count else {
        let chosen = server.random_index(len).and_then(nth);
        return Ok(bulk(chosen.map(|(field, _)| field)));
    };
    let nested = server.uses_resp3(caller);
    let mut items = Vec::new();
    for (field, value) in server.random_indexes(len, count).into_iter().filter_map(nth) {
        let field = Value::bulk(&**field);
        let value = Value::bulk(&**value);
        match (with_values, nested) {
            (false, _) => items.push(field),
            (true, false) => items.extend([field, value]),
            (true, true) => items.push(Value::Array(vec![field, value])),
        }
    }
    Ok(Value::Array(items))
}
