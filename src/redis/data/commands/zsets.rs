//! Sorted set commands.

use super::{
    Bytes, Caller, Command, Cx, Kind, NOT_POSITIVE, Object, Reply, SYNTAX, Score, Server, Value,
    View, ZSet, change, change_existing, error, granted, not_negative, parse_random_options, reads,
    refuse, remove_elements, shown, signal_modified, typed, variants, wrong_arity,
};

pub(super) const ZSET: View<ZSet> = (Kind::ZSet, Object::zset_mut);

pub(super) fn double(score: Score) -> Value {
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
            (true, false) => items.extend([member, double(score)]),
            (true, true) => items.push(Value::Array(vec![member, double(score)])),
        }
    }
    Value::Array(items)
}

/// redis: ZADD_IN_* @7.0.15
#[derive(Clone, Copy, Debug, Default)]
struct Flags {
    nx: bool,
    xx: bool,
    gt: bool,
    lt: bool,
    incr: bool,
}

/// The effect of ZADD on one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Added {
    New(Score),
    Updated(Score),
    Unchanged(Score),
    /// Skipped because of an option such as NX.
    Refused,
}

/// redis: zsetAdd @7.0.15
fn add_member(
    set: &mut ZSet,
    member: &[u8],
    score: Score,
    f: Flags,
) -> Result<Added, &'static str> {
    let Some(old) = set.score(member) else {
        if f.xx {
            return Ok(Added::Refused);
        }
        set.set(member, score);
        return Ok(Added::New(score));
    };
    if f.nx {
        return Ok(Added::Refused);
    }
    let score = if f.incr {
        score.plus(old).ok_or("resulting score is not a number (NaN)")?
    } else {
        score
    };
    if (f.lt && score >= old) || (f.gt && score <= old) {
        return Ok(Added::Refused);
    }
    if score == old {
        return Ok(Added::Unchanged(score));
    }
    set.set(member, score);
    Ok(Added::Updated(score))
}

/// ZADD key [NX | XX] [GT | LT] [CH] [INCR] score member [score member...], and ZINCRBY. redis:
/// zaddGenericCommand @7.0.15
fn add_generic(s: &mut Server, cx: &Cx<'_>, caller: Caller, args: &Command, mut f: Flags) -> Reply {
    let mut count_updates = false;
    let mut at = 2;
    while let Some(word) = args.get(at) {
        let flag = match word.to_ascii_lowercase().as_slice() {
            b"nx" => &mut f.nx,
            b"xx" => &mut f.xx,
            b"ch" => &mut count_updates,
            b"incr" => &mut f.incr,
            b"gt" => &mut f.gt,
            b"lt" => &mut f.lt,
            _ => break,
        };
        *flag = true;
        at += 1;
    }
    let pairs = &args[at..];
    if pairs.is_empty() || !pairs.len().is_multiple_of(2) {
        return refuse(SYNTAX);
    }
    if f.nx && f.xx {
        return refuse("XX and NX options at the same time are not compatible");
    }
    if (f.nx && (f.gt || f.lt)) || (f.gt && f.lt) {
        return refuse("GT, LT, and/or NX options at the same time are not compatible");
    }
    if f.incr && pairs.len() > 2 {
        return refuse("INCR option supports a single increment-element pair");
    }
    let scores: Option<Vec<Score>> = pairs.iter().step_by(2).map(|w| Score::parse(w)).collect();
    let Some(scores) = scores else { return refuse("value is not a valid float") };
    let members = || pairs.iter().skip(1).step_by(2).zip(&scores);
    let found = granted!(typed(s.lookup_write(cx, caller, &args[1]), Object::zset)).is_some();
    let mut done: Result<Vec<Added>, &str> = Ok(Vec::new());
    if found || !f.xx {
        done = granted!(change(s, cx, caller, &args[1], ZSET, |set| {
            members().map(|(member, score)| add_member(set, member, *score, f)).collect()
        }));
    }
    let done = granted!(done.map_err(error));
    let added = done.iter().filter(|a| matches!(a, Added::New(_))).count();
    let updated = done.iter().filter(|a| matches!(a, Added::Updated(_))).count();
    signal_modified(s, &args[1], (added + updated) as u64);
    Some(match (f.incr, done.first()) {
        (true, Some(Added::New(score) | Added::Updated(score) | Added::Unchanged(score))) => {
            double(*score)
        }
        (true, _) => Value::Nil,
        (false, _) => Value::Int(if count_updates { added + updated } else { added } as i64),
    })
}

variants! {
    zadd = add_generic(Flags::default());
    zincrby = add_generic(Flags { incr: true, ..Flags::default() });
}

pub fn zrem(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    remove_elements(s, cx, caller, &args[1], ZSET, |set| {
        args[2..].iter().filter(|member| set.remove(member)).count()
    })
}

reads! { Object::zset;
    zcard = |set, args| Value::Int(set.map_or(0, |z| z.len() as i64));
    zscore = |set, args| set.and_then(|z| z.score(&args[2])).map_or(Value::Nil, double);
    zmscore = |set, args| {
        let score = |m: &Bytes| set.and_then(|z| z.score(m)).map_or(Value::Nil, double);
        Value::Array(args[2..].iter().map(score).collect())
    };
}

variants! {
    zrank = rank(|set, member| set.iter().position(|(_, m)| **m == *member));
    zrevrank = rank(|set, member| set.iter().rev().position(|(_, m)| **m == *member));
}

/// `key member [WITHSCORE]`. Redis 7.2 added WITHSCORE. redis: zrankGenericCommand @7.0.15
fn rank(
    s: &mut Server,
    cx: &mut Cx<'_>,
    caller: Caller,
    args: &Command,
    position: fn(&ZSet, &[u8]) -> Option<usize>,
) -> Reply {
    let with_score = match &args[3..] {
        [] => false,
        [word] if word.eq_ignore_ascii_case(b"withscore") => true,
        [_] => return refuse(SYNTAX),
        _ => return wrong_arity(&shown(&args[0])),
    };
    let set = granted!(typed(s.lookup_read(cx, caller, &args[1]), Object::zset));
    let found = set.and_then(|set| Some((position(set, &args[2])?, set.score(&args[2])?)));
    Some(match found {
        None if with_score => Value::NilArray,
        None => Value::Nil,
        Some((rank, score)) if with_score => {
            Value::Array(vec![Value::Int(rank as i64), double(score)])
        }
        Some((rank, _)) => Value::Int(rank as i64),
    })
}

/// Removes up to `count` members with the lowest or highest scores, and returns them.
pub(super) fn pop_members(
    s: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    key: &[u8],
    lowest: bool,
    count: usize,
) -> Result<Vec<(Score, Bytes)>, Value> {
    let popped = change_existing(s, cx, caller, key, ZSET, |set| {
        let chosen: Vec<(Score, Bytes)> = match lowest {
            true => set.iter().take(count).cloned().collect(),
            false => set.iter().rev().take(count).cloned().collect(),
        };
        for (_, member) in chosen.iter() {
            _ = set.remove(member);
        }
        chosen
    })?;
    let popped = popped.unwrap_or_default();
    signal_modified(s, key, popped.len() as u64);
    Ok(popped)
}

/// ZPOPMIN and ZPOPMAX key [count]. redis: zpopMinMaxCommand @7.0.15
fn pop(s: &mut Server, cx: &Cx<'_>, caller: Caller, args: &Command, lowest: bool) -> Reply {
    if args.len() > 3 {
        return refuse(SYNTAX);
    }
    let count = granted!(args.get(2).map(|word| not_negative(word, NOT_POSITIVE)).transpose());
    let popped = granted!(pop_members(s, cx, caller, &args[1], lowest, count.unwrap_or(1)));
    let nested = count.is_some() && s.speaks_resp3(caller);
    Some(members_reply(popped.iter().map(|(score, member)| (*score, &**member)), true, nested))
}

variants! {
    zpopmin = pop(true);
    zpopmax = pop(false);
}

/// ZRANDMEMBER key \[count \[WITHSCORES\]\]
///
/// redis: zrandmemberCommand, zrandmemberWithCountCommand @7.0.15
/// deviates: with a positive count, members come in descending order.
pub fn zrandmember(s: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let (count, with_scores) = granted!(parse_random_options(&args[2..], b"withscores"));
    let nested = s.speaks_resp3(caller);
    let set = granted!(typed(s.lookup_read(cx, caller, &args[1]), Object::zset));
    let members: Vec<(Score, Bytes)> =
        set.into_iter().flat_map(|z| z.iter().rev()).cloned().collect();
    let chosen = s.random_indexes(members.len(), count.unwrap_or(-1));
    let mut chosen = chosen.into_iter().map(|i| (members[i].0, &*members[i].1));
    Some(match count {
        None => chosen.next().map_or(Value::Nil, |(_, member)| Value::bulk(member)),
        Some(_) => members_reply(chosen, with_scores, nested),
    })
}
