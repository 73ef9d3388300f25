//! Intersection, union and difference of sets.

use std::sync::Arc;

use super::{check_type, parse_positive, variants};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Object, Set};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{SYNTAX, parse_non_negative, refuse};
use crate::resp::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Op {
    Inter,
    Union,
    Diff,
}

/// Returns the set stored at each key, or `None` for a missing key.
fn lookup_sets(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    keys: &[Bytes],
) -> Result<Vec<Option<Object>>, Value> {
    let set = |key: &Bytes| {
        let object = server.lookup_read(cx, caller, key);
        check_type(object, Object::set).map(|_| object.cloned())
    };
    keys.iter().map(set).collect()
}

/// redis: sinterGenericCommand, sunionDiffGenericCommand @7.0.15
/// deviates: unless all members are integers, they are ordered by a fixed hash; Redis seeds its
/// hash function randomly.
fn combine(keys: &[Bytes], sets: &[Option<Object>], op: Op) -> Set {
    let set_or_empty =
        |o: &Option<Object>| o.as_ref().and_then(Object::set).cloned().unwrap_or_default();
    let mut all: Vec<Set> = sets.iter().map(set_or_empty).collect();
    let mut out = Set::default();
    if op == Op::Inter {
        all.sort_by_key(Set::len);
    }
    let (first, rest) = all.split_first().expect("a command has a key");
    match op {
        Op::Union => out.add_all(all.iter().flat_map(Set::iter)),
        Op::Inter => out.add_all(first.iter().filter(|m| rest.iter().all(|set| set.contains(m)))),
        Op::Diff if keys[1..].contains(&keys[0]) => {}
        Op::Diff => {
            let existing = sets.iter().flatten().count();
            if first.len() * existing / 2 <= all.iter().map(Set::len).sum() {
                out.add_all(first.iter().filter(|m| !rest.iter().any(|set| set.contains(m))));
            } else {
                // This yields the same members as the other branch, but possibly a different
                // encoding: the result starts as a copy of the first set, and removing members
                // never changes the encoding.
                out.add_all(first.iter());
                for member in rest.iter().flat_map(Set::iter) {
                    out.remove(&member);
                }
            }
        }
    }
    out
}

fn combine_and_reply(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    op: Op,
) -> Reply {
    let sets = lookup_sets(server, cx, caller, &args[1..])?;
    Ok(Value::Set(combine(&args[1..], &sets, op).iter().map(Value::Bulk).collect()))
}

fn combine_and_store(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    op: Op,
) -> Reply {
    let sets = lookup_sets(server, cx, caller, &args[2..])?;
    let result = Object::Set(Arc::new(combine(&args[2..], &sets, op)));
    Ok(Value::Int(super::store_or_delete(server, cx, caller, &args[1], result) as i64))
}

variants! {
    sinter = combine_and_reply(Op::Inter);
    sunion = combine_and_reply(Op::Union);
    sdiff = combine_and_reply(Op::Diff);
    sinterstore = combine_and_store(Op::Inter);
    sunionstore = combine_and_store(Op::Union);
    sdiffstore = combine_and_store(Op::Diff);
}

/// SINTERCARD numkeys key [key...] [LIMIT limit]. redis: sinterCardCommand @7.0.15
pub fn sintercard(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let count = parse_positive(&args[1], "numkeys should be greater than 0")?;
    if count > args.len() - 2 {
        return refuse("Number of keys can't be greater than number of args");
    }
    let (keys, options) = args[2..].split_at(count);
    let mut limit = 0;
    for pair in options.chunks(2) {
        let [option, value] = pair else { return refuse(SYNTAX) };
        if !option.eq_ignore_ascii_case(b"limit") {
            return refuse(SYNTAX);
        }
        limit = parse_non_negative(value, "LIMIT can't be negative")?;
    }
    let sets = lookup_sets(server, cx, caller, keys)?;
    let len = combine(keys, &sets, Op::Inter).len();
    Ok(Value::Int(if limit == 0 { len } else { len.min(limit) } as i64))
}
