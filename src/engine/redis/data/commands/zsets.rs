//! Sorted set commands.

use super::{
    CollectionType, End, check_type, modify_existing, modify_or_create, parse_random_options,
    reads, remove_elements, signal_modified, variants,
};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Kind, Object, Score, ZSet};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{
    NOT_POSITIVE, SYNTAX, arg_text, error, parse_non_negative, refuse, wrong_arity,
};
use crate::resp::Value;

pub(super) const ZSET: CollectionType<ZSet> = (Kind::ZSet, Object::zset_mut);

pub(super) fn score_reply(score: Score) -> Value {
    Value::Double(score.text())
}

/// Builds a reply listing members, optionally with their scores. If `nested` is set (RESP3), each
/// member and its score form a separate array.
pub(super) fn members_reply<'a>(
    members: impl Iterator<Item = (Score, &'a [u8])>,
    with_scores: bool,
    nested: bool,
) -> Value {
    let mut items = Vec::new();
    for (score, member) in members {
        let member = Value::bulk(member);
        match (with_scores, nested) {
            (false, _) => items.push(member),
            (true, false) => items.extend([member, score_reply(score)]),
            (true, true) => items.push(Value::Array(vec![member, score_reply(score)])),
        }
    }
    Value::Array(items)
}

/// redis: ZADD_IN_* @7.0.15
#[derive(Clone, Copy, Debug, Default)]
struct AddOptions {
    nx: bool,
    xx: bool,
    gt: bool,
    lt: bool,
    incr: bool,
    /// Whether the reply also counts the members whose score has changed.
    ch: bool,
}

impl AddOptions {
    /// Adds the options at the start of `words`, and returns the remaining words.
    fn parse<'a>(&mut self, mut words: &'a [Bytes]) -> &'a [Bytes] {
        while let [word, rest @ ..] = words {
            match word.to_ascii_lowercase().as_slice() {
                b"nx" => self.nx = true,
                b"xx" => self.xx = true,
                b"ch" => self.ch = true,
                b"incr" => self.incr = true,
                b"gt" => self.gt = true,
                b"lt" => self.lt = true,
                _ => break,
            }
            words = rest;
        }
        words
    }
}

/// The effect of ZADD on one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AddOutcome {
    New(Score),
    Updated(Score),
    Unchanged(Score),
    /// Skipped because of an option such as NX.
    Skipped,
}

impl AddOutcome {
    fn score(self) -> Option<Score> {
        match self {
            AddOutcome::New(score) | AddOutcome::Updated(score) | AddOutcome::Unchanged(score) => {
                Some(score)
            }
            AddOutcome::Skipped => None,
        }
    }
}

/// redis: zsetAdd @7.0.15
fn add_member(
    set: &mut ZSet,
    member: &[u8],
    score: Score,
    options: AddOptions,
) -> Result<AddOutcome, &'static str> {
    let Some(old) = set.score(member) else {
        if options.xx {
            return Ok(AddOutcome::Skipped);
        }
        set.set(member, score);
        return Ok(AddOutcome::New(score));
    };
    if options.nx {
        return Ok(AddOutcome::Skipped);
    }
    let score = if options.incr {
        score.plus(old).ok_or("resulting score is not a number (NaN)")?
    } else {
        score
    };
    if (options.lt && score >= old) || (options.gt && score <= old) {
        return Ok(AddOutcome::Skipped);
    }
    if score == old {
        return Ok(AddOutcome::Unchanged(score));
    }
    set.set(member, score);
    Ok(AddOutcome::Updated(score))
}

/// ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member [score member...], and ZINCRBY.
///
/// redis: zaddGenericCommand @7.0.15
fn add_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    mut options: AddOptions,
) -> Reply {
    let pairs = options.parse(&args[2..]);
    if pairs.is_empty() || !pairs.len().is_multiple_of(2) {
        return refuse(SYNTAX);
    }
    if options.nx && options.xx {
        return refuse("XX and NX options at the same time are not compatible");
    }
    if (options.nx && (options.gt || options.lt)) || (options.gt && options.lt) {
        return refuse("GT, LT, and/or NX options at the same time are not compatible");
    }
    if options.incr && pairs.len() > 2 {
        return refuse("INCR option supports a single increment-element pair");
    }
    let scores: Option<Vec<Score>> = pairs.iter().step_by(2).map(|w| Score::parse(w)).collect();
    let Some(scores) = scores else { return refuse("value is not a valid float") };
    let members = || pairs.iter().skip(1).step_by(2).zip(&scores);
    let found = check_type(server.lookup_write(cx, caller, &args[1]), Object::zset)?.is_some();
    let mut done: Result<Vec<AddOutcome>, &str> = Ok(Vec::new());
    if found || !options.xx {
        done = modify_or_create(server, cx, caller, &args[1], ZSET, |set| {
            members().map(|(member, score)| add_member(set, member, *score, options)).collect()
        })?;
    }
    let done = done.map_err(error)?;
    let added = done.iter().filter(|a| matches!(a, AddOutcome::New(_))).count();
    let updated = done.iter().filter(|a| matches!(a, AddOutcome::Updated(_))).count();
    signal_modified(server, &args[1], (added + updated) as u64);
    if options.incr {
        return Ok(done
            .first()
            .and_then(|outcome| outcome.score())
            .map_or(Value::Nil, score_reply));
    }
    let count = if options.ch { added + updated } else { added };
    Ok(Value::Int(count as i64))
}

variants! {
    zadd = add_generic(AddOptions::default());
    zincrby = add_generic(AddOptions { incr: true, ..AddOptions::default() });
}

pub fn zrem(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    remove_elements(server, cx, caller, &args[1], ZSET, |set| {
        args[2..].iter().filter(|member| set.remove(member)).count()
    })
}

reads! { Object::zset;
    zcard = |set, args| Value::Int(set.map_or(0, |z| z.len() as i64));
    zscore = |set, args| set.and_then(|z| z.score(&args[2])).map_or(Value::Nil, score_reply);
    zmscore = |set, args| {
        let score = |m: &Bytes| set.and_then(|z| z.score(m)).map_or(Value::Nil, score_reply);
        Value::Array(args[2..].iter().map(score).collect())
    };
}

variants! {
    zrank = rank(ZSet::rank);
    zrevrank = rank(|set, member| Some(set.len() - 1 - set.rank(member)?));
}

/// `key member [WITHSCORE]`. Redis 7.2 added WITHSCORE. redis: zrankGenericCommand @7.0.15
fn rank(
    server: &mut Server,
    cx: &mut Cx<'_>,
    caller: Caller,
    args: &Command,
    position: fn(&ZSet, &[u8]) -> Option<usize>,
) -> Reply {
    let with_score = match &args[3..] {
        [] => false,
        [word] if word.eq_ignore_ascii_case(b"withscore") => true,
        [_] => return refuse(SYNTAX),
        _ => return wrong_arity(&arg_text(&args[0])),
    };
    let set = check_type(server.lookup_read(cx, caller, &args[1]), Object::zset)?;
    let found = set.and_then(|set| Some((position(set, &args[2])?, set.score(&args[2])?)));
    Ok(match found {
        None if with_score => Value::NilArray,
        None => Value::Nil,
        Some((rank, score)) if with_score => {
            Value::Array(vec![Value::Int(rank as i64), score_reply(score)])
        }
        Some((rank, _)) => Value::Int(rank as i64),
    })
}

/// Removes up to `count` members with the lowest or highest scores, and returns them.
pub(super) fn pop_members(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &[u8],
    end: End,
    count: usize,
) -> Result<Vec<(Score, Bytes)>, Value> {
    let popped = modify_existing(server, cx, caller, key, ZSET, |set| {
        let chosen: Vec<(Score, Bytes)> = if end.is_front() {
            set.iter().take(count).cloned().collect()
        } else {
            set.iter().rev().take(count).cloned().collect()
        };
        for (_, member) in &chosen {
            set.remove(member);
        }
        chosen
    })?;
    let popped = popped.unwrap_or_default();
    signal_modified(server, key, popped.len() as u64);
    Ok(popped)
}

/// ZPOPMIN and ZPOPMAX key [count]. redis: zpopMinMaxCommand @7.0.15
fn pop(server: &mut Server, cx: &Cx<'_>, caller: Caller, args: &Command, end: End) -> Reply {
    if args.len() > 3 {
        return refuse(SYNTAX);
    }
    let count = args.get(2).map(|word| parse_non_negative(word, NOT_POSITIVE)).transpose()?;
    let popped = pop_members(server, cx, caller, &args[1], end, count.unwrap_or(1))?;
    let nested = count.is_some() && server.uses_resp3(caller);
    Ok(members_reply(popped.iter().map(|(score, member)| (*score, &**member)), true, nested))
}

variants! {
    zpopmin = pop(End::Front);
    zpopmax = pop(End::Back);
}

/// ZRANDMEMBER key \[count \[WITHSCORES\]\]
///
/// redis: zrandmemberCommand, zrandmemberWithCountCommand @7.0.15
/// deviates: with a positive count, members come in descending order.
pub fn zrandmember(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let (count, with_scores) = parse_random_options(&args[2..], b"withscores")?;
    let nested = server.uses_resp3(caller);
    let found = server.lookup_read(cx, caller, &args[1]).cloned();
    let set = check_type(found.as_ref(), Object::zset)?;
    let len = set.map_or(0, ZSet::len);
    let nth = |i: usize| set?.range(len - 1 - i..len - i).next();
    let Some(count) = count else {
        let chosen = server.random_index(len).and_then(nth);
        return Ok(chosen.map_or(Value::Nil, |(_, member)| Value::bulk(member)));
    };
    let chosen = server.random_indexes(len, count).into_iter().filter_map(nth);
    Ok(members_reply(chosen.map(|(score, member)| (*score, &**member)), with_scores, nested))
}
