//! Set commands.

use super::{
    CollectionType, check_type, modify_existing, modify_or_create, parse_random_count, reads,
    remove_elements, signal_modified,
};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Kind, Object, Set};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{NOT_POSITIVE, SYNTAX, parse_non_negative, refuse};
use crate::resp::Value;

const SET: CollectionType<Set> = (Kind::Set, Object::set_mut);

pub fn sadd(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let added = modify_or_create(server, cx, caller, &args[1], SET, |set| {
        args[2..].iter().filter(|m| set.add(m)).count() as u64
    })?;
    signal_modified(server, &args[1], added);
    Ok(Value::Int(added as i64))
}

pub fn srem(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    remove_elements(server, cx, caller, &args[1], SET, |set| {
        args[2..].iter().filter(|member| set.remove(member)).count()
    })
}

reads! { Object::set;
    scard = |set, args| Value::Int(set.map_or(0, |set| set.len() as i64));
    sismember = |set, args| Value::Int(set.is_some_and(|set| set.contains(&args[2])).into());
    smismember = |set, args| {
        let has = |m: &Bytes| Value::Int(set.is_some_and(|set| set.contains(m)).into());
        Value::Array(args[2..].iter().map(has).collect())
    };
}

/// SMEMBERS key
///
/// redis: sinterCommand @7.0.15
/// deviates: unless all members are integers, they are ordered by a fixed hash; Redis seeds its
/// hash function randomly.
pub fn smembers(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let set = check_type(server.lookup_read(cx, caller, &args[1]), Object::set)?;
    Ok(Value::Set(set.into_iter().flat_map(Set::iter).map(Value::Bulk).collect()))
}

/// SMOVE source destination member. redis: smoveCommand @7.0.15
pub fn smove(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let from = &args[1];
    let to = &args[2];
    let member = &args[3];
    let found = server.lookup_write(cx, caller, from).cloned();
    let target = server.lookup_write(cx, caller, to).cloned();
    let Some(set) = check_type(found.as_ref(), Object::set)? else {
        return Ok(Value::Int(0));
    };
    check_type(target.as_ref(), Object::set)?;
    if from == to || !set.contains(member) {
        return Ok(Value::Int(set.contains(member).into()));
    }
    // While these copies exist, a change would copy the whole set.
    drop((found, target));
    modify_existing(server, cx, caller, from, SET, |set| set.remove(member))?;
    let added = modify_or_create(server, cx, caller, to, SET, |set| set.add(member))?;
    signal_modified(server, from, 1);
    signal_modified(server, to, added.into());
    Ok(Value::Int(1))
}

/// SPOP key \[count\]. Replicated as SREM or DEL, because a replica would pick different members.
///
/// redis: spopCommand, spopWithCountCommand @7.0.15
pub fn spop(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let key = &args[1];
    let count = match &args[2..] {
        [] => None,
        [word] => Some(parse_non_negative(word, NOT_POSITIVE)?),
        _ => return refuse(SYNTAX),
    };
    let len = check_type(server.lookup_write(cx, caller, key), Object::set)?.map_or(0, Set::len);
    if len == 0 || count == Some(0) {
        return Ok(if count.is_some() { Value::Set(Vec::new()) } else { Value::Nil });
    }
    let indexes = match count {
        Some(count) => server.random_indexes(len, count.min(len) as i64),
        None => Vec::from_iter(server.random_index(len)),
    };
    let mut chosen = Vec::new();
    modify_existing(server, cx, caller, key, SET, |set| {
        chosen.extend(indexes.iter().filter_map(|&i| set.nth(i)));
        for member in &chosen {
            set.remove(member);
        }
    })?;
    signal_modified(server, key, chosen.len() as u64);
    let mut replicated: Vec<Command> = if count.is_some() && chosen.len() == len {
        vec![[Bytes::from(b"DEL"), key.clone()].into()]
    } else {
        chosen.iter().map(|m| [Bytes::from(b"SREM"), key.clone(), m.clone()].into()).collect()
    };
    server.rewritten = replicated.pop();
    for command in replicated {
        server.propagate(command);
    }
    Ok(match count {
        None => Value::bulk(&chosen[0]),
        Some(_) => Value::Set(chosen.iter().map(Value::bulk).collect()),
    })
}

/// SRANDMEMBER key \[count\]
///
/// redis: srandmemberCommand, srandmemberWithCountCommand @7.0.15
/// deviates: with a positive count, members are returned in the set's iteration order.
pub fn srandmember(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let count = match &args[2..] {
        [] => None,
        [word] => Some(parse_random_count(word)?),
        _ => return refuse(SYNTAX),
    };
    let found = server.lookup_read(cx, caller, &args[1]).cloned();
    let set = check_type(found.as_ref(), Object::set)?;
    let len = set.map_or(0, Set::len);
    let nth = |i: usize| Some(Value::bulk(&set?.nth(i)?));
    Ok(match count {
        None => server.random_index(len).and_then(nth).unwrap_or(Value::Nil),
        Some(count) => {
            Value::Array(server.random_indexes(len, count).into_iter().filter_map(nth).collect())
        }
    })
}
