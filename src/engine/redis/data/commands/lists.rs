//! List commands.

use super::{
    CollectionType, End, check_type, index_range, modify_existing, modify_or_create,
    remove_elements, signal_modified, variants,
};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Kind, List, Object};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{
    NOT_POSITIVE, SYNTAX, arg_text, error, int, parse_non_negative, refuse, wrong_arity,
};
use crate::resp::Value;

const LIST: CollectionType<List> = (Kind::List, Object::list_mut);

/// redis: pushGenericCommand @7.0.15
fn push(server: &mut Server, cx: &Cx<'_>, caller: Caller, args: &Command, end: End) -> Reply {
    let len = modify_or_create(server, cx, caller, &args[1], LIST, |list| {
        for item in &args[2..] {
            list.push(Bytes::from(&item[..]), end.is_front());
        }
        list.len()
    })?;
    signal_modified(server, &args[1], args.len() as u64 - 2);
    Ok(Value::Int(len as i64))
}

fn push_if_exists(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    end: End,
) -> Reply {
    if check_type(server.lookup_write(cx, caller, &args[1]), Object::list)?.is_none() {
        return Ok(Value::Int(0));
    }
    push(server, cx, caller, args, end)
}

variants! {
    lpush = push(End::Front);
    rpush = push(End::Back);
    lpushx = push_if_exists(End::Front);
    rpushx = push_if_exists(End::Back);
}

/// Removes and returns up to `count` elements from one end of a list.
pub(super) fn pop_elements(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &[u8],
    end: End,
    count: usize,
) -> Result<Vec<Bytes>, Value> {
    let popped = modify_existing(server, cx, caller, key, LIST, |list| {
        (0..count).map_while(|_| list.pop(end.is_front())).collect::<Vec<_>>()
    })?;
    let popped = popped.unwrap_or_default();
    signal_modified(server, key, popped.len() as u64);
    Ok(popped)
}

/// redis: popGenericCommand @7.0.15
fn pop(server: &mut Server, cx: &Cx<'_>, caller: Caller, args: &Command, end: End) -> Reply {
    if args.len() > 3 {
        return wrong_arity(&arg_text(&args[0]));
    }
    let count = args.get(2).map(|word| parse_non_negative(word, NOT_POSITIVE)).transpose()?;
    let found = check_type(server.lookup_write(cx, caller, &args[1]), Object::list)?;
    if found.is_none() {
        return Ok(if count.is_some() { Value::NilArray } else { Value::Nil });
    }
    if count == Some(0) {
        return Ok(Value::Array(Vec::new()));
    }
    let popped = pop_elements(server, cx, caller, &args[1], end, count.unwrap_or(1))?;
    Ok(match (count, popped.first()) {
        (None, Some(item)) => Value::bulk(&**item),
        _ => Value::bulks(popped),
    })
}

variants! {
    lpop = pop(End::Front);
    rpop = pop(End::Back);
}

pub fn lrange(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let from = int(&args[2])?;
    let to = int(&args[3])?;
    let list = check_type(server.lookup_read(cx, caller, &args[1]), Object::list)?;
    let Some(list) = list else { return Ok(Value::Array(Vec::new())) };
    let range = index_range(list.len(), from, to);
    Ok(Value::bulks(list.iter().skip(range.start).take(range.len())))
}

pub fn llen(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let list = check_type(server.lookup_read(cx, caller, &args[1]), Object::list)?;
    Ok(Value::Int(list.map_or(0, |l| l.len() as i64)))
}

/// redis: lindexCommand @7.0.15
pub fn lindex(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let list = check_type(server.lookup_read(cx, caller, &args[1]), Object::list)?;
    let Some(list) = list else { return Ok(Value::Nil) };
    let index = int(&args[2])?;
    let at = if index < 0 { index.checked_add(list.len() as i64) } else { Some(index) };
    let item = at.and_then(|i| usize::try_from(i).ok()).and_then(|i| list.get(i));
    Ok(item.map_or(Value::Nil, |v| Value::bulk(&**v)))
}

/// LSET key index element. redis: lsetCommand @7.0.15
pub fn lset(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let list = check_type(server.lookup_write(cx, caller, &args[1]), Object::list)?;
    let Some(list) = list else { return refuse("no such key") };
    let len = list.len();
    let index = int(&args[2])?;
    let at = if index < 0 { index.checked_add(len as i64) } else { Some(index) };
    let Some(at) = at.and_then(|i| usize::try_from(i).ok()).filter(|&i| i < len) else {
        return refuse("index out of range");
    };
    let element = Bytes::from(&args[3][..]);
    modify_existing(server, cx, caller, &args[1], LIST, |list| list.set(at, element))?;
    signal_modified(server, &args[1], 1);
    Ok(Value::ok())
}

/// LTRIM key start stop. redis: ltrimCommand @7.0.15
pub fn ltrim(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let from = int(&args[2])?;
    let to = int(&args[3])?;
    let removed = modify_existing(server, cx, caller, &args[1], LIST, |list| {
        let len = list.len();
        let keep = index_range(len, from, to);
        let front = if keep.is_empty() { len } else { keep.start };
        for _ in 0..front {
            list.pop(true);
        }
        let back = list.len() - keep.len();
        for _ in 0..back {
            list.pop(false);
        }
        (front + back) as u64
    })?;
    if let Some(removed) = removed {
        server.signal_modified_key(&args[1]);
        server.dirty += removed;
    }
    Ok(Value::ok())
}

/// LREM key count element. redis: lremCommand @7.0.15
pub fn lrem(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let count = int(&args[2])?;
    let max = if count == 0 {
        usize::MAX
    } else {
        usize::try_from(count.unsigned_abs()).unwrap_or(usize::MAX)
    };
    remove_elements(server, cx, caller, &args[1], LIST, |list| {
        let equal = list.iter().enumerate().filter(|(_, item)| ***item == *args[3]).map(|(i, _)| i);
        let mut indexes: Vec<usize> =
            if count < 0 { equal.rev().take(max).collect() } else { equal.take(max).collect() };
        indexes.sort_unstable();
        for &i in indexes.iter().rev() {
            list.remove(i);
        }
        indexes.len()
    })
}

/// LINSERT key BEFORE | AFTER pivot element. redis: linsertCommand @7.0.15
pub fn linsert(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let after = match args[2].to_ascii_lowercase().as_slice() {
        b"after" => 1,
        b"before" => 0,
        _ => return refuse(SYNTAX),
    };
    let inserted = modify_existing(server, cx, caller, &args[1], LIST, |list| {
        let at = list.iter().position(|item| **item == *args[3])?;
        list.insert(at + after, Bytes::from(&args[4][..]));
        Some(list.len() as i64)
    })?;
    if let Some(Some(_)) = inserted {
        signal_modified(server, &args[1], 1);
    }
    Ok(Value::Int(inserted.map_or(0, |len| len.unwrap_or(-1))))
}

/// Parses LEFT or RIGHT. redis: getListPositionFromObjectOrReply @7.0.15
pub(super) fn parse_end(word: &[u8]) -> Result<End, Value> {
    match word.to_ascii_lowercase().as_slice() {
        b"left" => Ok(End::Front),
        b"right" => Ok(End::Back),
        _ => Err(error(SYNTAX)),
    }
}

/// Moves an element from an end of one list to an end of another.
///
/// redis: lmoveGenericCommand @7.0.15
pub(super) fn move_element(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    (from, from_end): (&[u8], End),
    (to, to_end): (&[u8], End),
) -> Result<Value, Value> {
    if check_type(server.lookup_write(cx, caller, from), Object::list)?.is_none() {
        return Ok(Value::Nil);
    }
    check_type(server.lookup_write(cx, caller, to), Object::list)?;
    let item = if from == to {
        // Rotate in place, so that a single-element list is not deleted between the pop and the
        // push.
        modify_existing(server, cx, caller, from, LIST, |list| {
            let item = list.pop(from_end.is_front())?;
            list.push(item.clone(), to_end.is_front());
            Some(item)
        })?
    } else {
        let item =
            modify_existing(server, cx, caller, from, LIST, |list| list.pop(from_end.is_front()))?
                .flatten();
        if let Some(item) = item.clone() {
            modify_or_create(server, cx, caller, to, LIST, |list| {
                list.push(item, to_end.is_front())
            })?;
        }
        Some(item)
    };
    server.signal_modified_key(to);
    server.signal_modified_key(from);
    server.dirty += 1;
    Ok(item.flatten().map_or(Value::Nil, Value::bulk))
}

/// LMOVE source destination LEFT | RIGHT LEFT | RIGHT
pub fn lmove(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let from_end = parse_end(&args[3])?;
    let to_end = parse_end(&args[4])?;
    Ok(move_element(server, cx, caller, (&args[1], from_end), (&args[2], to_end))?)
}

pub fn rpoplpush(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    Ok(move_element(server, cx, caller, (&args[1], End::Back), (&args[2], End::Front))?)
}

/// LPOS key element [RANK rank] [COUNT count] [MAXLEN length]. redis: lposCommand @7.0.15
pub fn lpos(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let mut rank = 1i64;
    let mut count = None;
    let mut max_len = 0;
    for pair in args[3..].chunks(2) {
        let [option, value] = pair else { return refuse(SYNTAX) };
        match option.to_ascii_lowercase().as_slice() {
            b"rank" => {
                rank = int(value)?;
                if rank == 0 {
                    return refuse(
                        "RANK can't be zero: use 1 to start from the first match, 2 from the \
                         second ... or use negative to start from the end of the list",
                    );
                }
            }
            b"count" => count = Some(parse_non_negative(value, "COUNT can't be negative")?),
            b"maxlen" => max_len = parse_non_negative(value, "MAXLEN can't be negative")?,
            _ => return refuse(SYNTAX),
        }
    }
    let list = check_type(server.lookup_read(cx, caller, &args[1]), Object::list)?;
    let none = if count.is_some() { Value::Array(Vec::new()) } else { Value::Nil };
    let Some(list) = list else { return Ok(none) };
    let max_len = if max_len == 0 { usize::MAX } else { max_len };
    let skip = usize::try_from(rank.unsigned_abs() - 1).unwrap_or(usize::MAX);
    let is_equal = |(_, item): &(usize, &Bytes)| ***item == *args[2];
    let take = count.map_or(1, |n| if n == 0 { usize::MAX } else { n });
    let all = list.iter().enumerate();
    let found: Vec<usize> = if rank < 0 {
        all.rev().take(max_len).filter(is_equal).map(|(i, _)| i).skip(skip).take(take).collect()
    } else {
        all.take(max_len).filter(is_equal).map(|(i, _)| i).skip(skip).take(take).collect()
    };
    Ok(match (count, found.first()) {
        (Some(_), _) => Value::Array(found.iter().map(|&i| Value::Int(i as i64)).collect()),
        (None, Some(&i)) => Value::Int(i as i64),
        (None, None) => Value::Nil,
    })
}
