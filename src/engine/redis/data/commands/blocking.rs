//! Commands that pop from the first non-empty key among several: LMPOP, ZMPOP, and blocking
//! commands such as BLPOP.

use super::lists::{move_element, parse_end, pop_elements};
use super::zsets::{pop_members, score_reply};
use super::{End, parse_positive, variants, wrong_type};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Kind, Score};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, NoReply, NoResult, Reply};
use crate::redis::server::commands::{SYNTAX, error, fail, refuse};
use crate::resp::Value;

/// Describes what to pop and where it goes.
#[derive(Clone, Debug)]
pub struct Pop {
    pub kind: Kind,
    end: End,
    pub target: Target,
}

#[derive(Clone, Debug)]
pub enum Target {
    /// Return one element to the client.
    One,
    /// Return up to this many elements to the client.
    Several(usize),
    /// Move one element to this end of another list.
    Move(Bytes, End),
    /// Move one element from the tail of the source list to the head of the named list, for
    /// BRPOPLPUSH.
    RPopLPush(Bytes),
}

/// What a command does if none of its keys exists.
#[derive(Clone, Copy)]
enum IfEmpty {
    Return,
    /// Block until this Unix time in ms, or without a limit.
    Block {
        deadline_ms: Option<u64>,
    },
}

/// Pops from a key, which must exist and have the right type. Propagated as the non-blocking
/// command, such as LPOP for BLPOP.
///
/// redis: serveClientBlockedOnList, listPopRangeAndReplyWithKey, genericZpopCommand @7.0.15
pub fn pop(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &Bytes,
    pop: &Pop,
) -> Result<Value, Value> {
    match &pop.target {
        Target::One => pop_to_client(server, cx, caller, key, pop, None),
        Target::Several(count) => pop_to_client(server, cx, caller, key, pop, Some(*count)),
        Target::Move(to, to_end) => {
            let item = move_element(server, cx, caller, (key, pop.end), (to, *to_end))?;
            let words = ["LMOVE".into(), key.clone(), to.clone(), side(pop.end), side(*to_end)];
            server.rewritten = Some(words.into());
            Ok(item)
        }
        Target::RPopLPush(to) => {
            let item = move_element(server, cx, caller, (key, End::Back), (to, End::Front))?;
            server.rewritten = Some(["RPOPLPUSH".into(), key.clone(), to.clone()].into());
            Ok(item)
        }
    }
}

fn side(end: End) -> Bytes {
    Bytes::from(if end.is_front() { "left" } else { "right" })
}

/// Pops `count` elements and replies with an array of them. Without a count, pops one.
fn pop_to_client(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &Bytes,
    pop: &Pop,
    count: Option<usize>,
) -> Result<Value, Value> {
    let limit = count.unwrap_or(1);
    let popped: Vec<Value> = if pop.kind == Kind::List {
        let items = pop_elements(server, cx, caller, key, pop.end, limit)?;
        items.into_iter().map(Value::bulk).collect()
    } else {
        let members = pop_members(server, cx, caller, key, pop.end, limit)?;
        let pair = |(score, member)| Value::Array(vec![Value::bulk(member), score_reply(score)]);
        members.into_iter().map(pair).collect()
    };
    let name = match (pop.kind, pop.end) {
        (Kind::List, End::Front) => "LPOP",
        (Kind::List, End::Back) => "RPOP",
        (_, End::Front) => "ZPOPMIN",
        (_, End::Back) => "ZPOPMAX",
    };
    let mut replicated = vec![Bytes::from(name), key.clone()];
    let mut reply = vec![Value::bulk(key)];
    if count.is_some() {
        replicated.push(Bytes::from(popped.len().to_string()));
        reply.push(Value::Array(popped));
    } else {
        for element in popped {
            match element {
                Value::Array(member_and_score) => reply.extend(member_and_score),
                item => reply.push(item),
            }
        }
    }
    server.rewritten = Some(replicated.into());
    Ok(Value::Array(reply))
}

/// Pops from the first key that exists, or else blocks the client or returns null. A transaction or
/// script never blocks.
///
/// redis: blockingPopGenericCommand, blockingGenericZpopCommand, blmoveGenericCommand,
/// mpopGenericCommand @7.0.15
fn pop_or_block(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    keys: &[Bytes],
    if_empty: IfEmpty,
    wanted: Pop,
) -> Reply {
    for key in keys {
        match server.lookup_write(cx, caller, key) {
            None => {}
            Some(object) if object.kind() != wanted.kind => return fail(wrong_type()),
            Some(_) => return Ok(pop(server, cx, caller, key, &wanted)?),
        }
    }
    match if_empty {
        IfEmpty::Block { deadline_ms } if !server.in_exec => {
            server.block_on_keys(caller.conn, keys, deadline_ms, wanted);
            Err(NoReply)
        }
        _ if matches!(wanted.target, Target::Move(..) | Target::RPopLPush(_)) => Ok(Value::Nil),
        _ => Ok(Value::NilArray),
    }
}

/// Parses a timeout in seconds. Zero means no limit.
///
/// redis: getTimeoutFromObjectOrReply @7.0.15
fn parse_timeout(cx: &Cx<'_>, seconds: &[u8]) -> Result<IfEmpty, Value> {
    match Score::parse(seconds).and_then(Score::thousandths) {
        None => Err(error("timeout is not a float or out of range")),
        Some(..0) => Err(error("timeout is negative")),
        Some(0) => Ok(IfEmpty::Block { deadline_ms: None }),
        Some(ms) => Ok(IfEmpty::Block { deadline_ms: Some(cx.now.ms().saturating_add(ms as u64)) }),
    }
}

/// `key [key ...] timeout`
fn pop_one(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    kind: Kind,
    end: End,
) -> Reply {
    let (timeout, keys) = args[1..].split_last().expect("its arity");
    let if_empty = parse_timeout(cx, timeout)?;
    pop_or_block(server, cx, caller, keys, if_empty, Pop { kind, end, target: Target::One })
}

variants! {
    blpop = pop_one(Kind::List, End::Front);
    brpop = pop_one(Kind::List, End::Back);
    bzpopmin = pop_one(Kind::ZSet, End::Front);
    bzpopmax = pop_one(Kind::ZSet, End::Back);
}

/// BLMOVE source destination (LEFT | RIGHT) (LEFT | RIGHT) timeout
pub fn blmove(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let end = parse_end(&args[3])?;
    let target = Target::Move(args[2].clone(), parse_end(&args[4])?);
    let if_empty = parse_timeout(cx, &args[5])?;
    pop_or_block(server, cx, caller, &args[1..2], if_empty, Pop { kind: Kind::List, end, target })
}

/// BRPOPLPUSH source destination timeout
pub fn brpoplpush(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let if_empty = parse_timeout(cx, &args[3])?;
    let wanted =
        Pop { kind: Kind::List, end: End::Back, target: Target::RPopLPush(args[2].clone()) };
    pop_or_block(server, cx, caller, &args[1..2], if_empty, wanted)
}

/// Parses `numkeys key [key ...] LEFT | RIGHT [COUNT count]`, with MIN | MAX for sorted sets.
///
/// redis: lmpopGenericCommand, zmpopGenericCommand @7.0.15
fn parse_mpop(words: &[Bytes], kind: Kind) -> Result<(&[Bytes], Pop), NoResult> {
    let number = parse_positive(&words[0], "numkeys should be greater than 0")?;
    let Some((keys, [end, options @ ..])) = words[1..].split_at_checked(number) else {
        return refuse(SYNTAX);
    };
    let end = match (kind, end.to_ascii_lowercase().as_slice()) {
        (Kind::List, _) => parse_end(end)?,
        (_, b"min") => End::Front,
        (_, b"max") => End::Back,
        _ => return refuse(SYNTAX),
    };
    let count = match options {
        [] => 1,
        [option, count, ..] if option.eq_ignore_ascii_case(b"count") => {
            parse_positive(count, "count should be greater than 0")?
        }
        _ => return refuse(SYNTAX),
    };
    if options.len() > 2 {
        return refuse(SYNTAX);
    }
    Ok((keys, Pop { kind, end, target: Target::Several(count) }))
}

fn mpop(server: &mut Server, cx: &Cx<'_>, caller: Caller, args: &Command, kind: Kind) -> Reply {
    let (keys, wanted) = parse_mpop(&args[1..], kind)?;
    pop_or_block(server, cx, caller, keys, IfEmpty::Return, wanted)
}

/// Like [`mpop`], with a timeout as the first argument. That is checked last.
fn blocking_mpop(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    kind: Kind,
) -> Reply {
    let (keys, wanted) = parse_mpop(&args[2..], kind)?;
    let if_empty = parse_timeout(cx, &args[1])?;
    pop_or_block(server, cx, caller, keys, if_empty, wanted)
}

variants! {
    lmpop = mpop(Kind::List);
    zmpop = mpop(Kind::ZSet);
    blmpop = blocking_mpop(Kind::List);
    bzmpop = blocking_mpop(Kind::ZSet);
}
