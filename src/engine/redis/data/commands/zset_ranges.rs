//! Ranges of sorted sets by rank, by score, and in lexicographical order.

use std::sync::Arc;

use super::zsets::{ZSET, members_reply};
use super::{check_type, index_range, remove_elements, store_or_delete, variants};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Object, Score, ZSet};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{SYNTAX, error, int};
use crate::resp::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum By {
    Rank,
    Score,
    Lex,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Order {
    Ascending,
    Descending,
}

/// Which of the members in a range to return.
#[derive(Clone, Copy, Debug)]
struct Window {
    order: Order,
    skip: usize,
    take: usize,
}

impl Window {
    const ALL: Window = Window { order: Order::Ascending, skip: 0, take: usize::MAX };
}

#[derive(Clone, Debug)]
enum Range<'a> {
    /// Start and stop ranks. Negative ranks count from the end.
    Rank(i64, i64),
    Score(ScoreBound, ScoreBound),
    Lex(LexBound<'a>, LexBound<'a>),
}

#[derive(Clone, Copy, Debug)]
struct ScoreBound {
    score: Score,
    exclusive: bool,
}

impl ScoreBound {
    /// redis: zslParseRange @7.0.15
    fn parse(word: &[u8]) -> Option<ScoreBound> {
        let (text, exclusive) = word.strip_prefix(b"(").map_or((word, false), |rest| (rest, true));
        // `strtod` parses an empty string as zero.
        let score = if text.is_empty() { Score::ZERO } else { Score::parse(text)? };
        Some(ScoreBound { score, exclusive })
    }
}

/// redis: zslParseLexRange @7.0.15
#[derive(Clone, Copy, Debug)]
enum LexBound<'a> {
    Min,
    Max,
    Inclusive(&'a [u8]),
    Exclusive(&'a [u8]),
}

impl<'a> LexBound<'a> {
    fn parse(word: &'a [u8]) -> Option<LexBound<'a>> {
        match word {
            b"-" => Some(LexBound::Min),
            b"+" => Some(LexBound::Max),
            [b'(', rest @ ..] => Some(LexBound::Exclusive(rest)),
            [b'[', rest @ ..] => Some(LexBound::Inclusive(rest)),
            _ => None,
        }
    }

    /// Returns whether `member` satisfies this bound when it is used as the lower bound.
    fn admits_as_min(self, member: &[u8]) -> bool {
        match self {
            LexBound::Min => true,
            LexBound::Max => false,
            LexBound::Inclusive(end) => member >= end,
            LexBound::Exclusive(end) => member > end,
        }
    }

    /// Returns whether `member` satisfies this bound when it is used as the upper bound.
    fn admits_as_max(self, member: &[u8]) -> bool {
        match self {
            LexBound::Min => false,
            LexBound::Max => true,
            LexBound::Inclusive(end) => member <= end,
            LexBound::Exclusive(end) => member < end,
        }
    }
}

impl<'a> Range<'a> {
    fn parse(by: By, min: &'a [u8], max: &'a [u8]) -> Result<Range<'a>, Value> {
        let score =
            |word| ScoreBound::parse(word).ok_or_else(|| error("min or max is not a float"));
        let lex = |word| {
            LexBound::parse(word).ok_or_else(|| error("min or max not valid string range item"))
        };
        Ok(match by {
            By::Rank => Range::Rank(int(min)?, int(max)?),
            By::Score => Range::Score(score(min)?, score(max)?),
            By::Lex => Range::Lex(lex(min)?, lex(max)?),
        })
    }

    /// Returns the members in this range. Rank ranges only use the order of `window`.
    fn select<'z>(&self, set: &'z ZSet, window: Window) -> Vec<&'z (Score, Bytes)> {
        match *self {
            Range::Rank(from, to) => {
                let ranks = index_range(set.len(), from, to);
                window_of(
                    set,
                    0..set.len(),
                    Window { skip: ranks.start, take: ranks.len(), ..window },
                )
            }
            Range::Score(min, max) => {
                let from =
                    set.count_low(|(it, _)| *it < min.score || (min.exclusive && *it == min.score));
                let to = set
                    .count_low(|(it, _)| *it < max.score || (!max.exclusive && *it == max.score));
                window_of(set, from..to, window)
            }
            Range::Lex(min, max) => {
                let Some((lowest, first)) = set.iter().next() else { return Vec::new() };
                let Some((highest, last)) = set.iter().next_back() else { return Vec::new() };
                if !min.admits_as_min(last) || !max.admits_as_max(first) {
                    return Vec::new();
                }
                if lowest != highest {
                    return lex_with_different_scores(set, min, max, window);
                }
                let from = set.count_low(|(_, member)| !min.admits_as_min(member));
                let to = set.count_low(|(_, member)| max.admits_as_max(member));
                window_of(set, from..to, window)
            }
        }
    }
}

/// Returns a part of the members at `ranks`.
fn window_of(set: &ZSet, ranks: std::ops::Range<usize>, window: Window) -> Vec<&(Score, Bytes)> {
    let skip = window.skip.min(ranks.len());
    let take = window.take.min(ranks.len() - skip);
    if window.order == Order::Ascending {
        let first = ranks.start + skip;
        set.range(first..first + take).collect()
    } else {
        let end = ranks.end - skip;
        set.range(end - take..end).rev().collect()
    }
}

/// Selects a lexicographical range when the members' scores differ, a case that Redis documents as
/// unspecified. Like Redis, it starts at the first member that satisfies one bound and stops at the
/// first that violates the other.
///
/// redis: zzlFirstInLexRange, zzlLastInLexRange, genericZrangebylexCommand @7.0.15
fn lex_with_different_scores<'z>(
    set: &'z ZSet,
    min: LexBound<'_>,
    max: LexBound<'_>,
    Window { order, skip, take }: Window,
) -> Vec<&'z (Score, Bytes)> {
    if order == Order::Descending {
        let from = set.iter().rev().skip_while(|(_, m)| !max.admits_as_max(m)).skip(skip);
        from.take_while(|(_, m)| min.admits_as_min(m)).take(take).collect()
    } else {
        let from = set.iter().skip_while(|(_, m)| !min.admits_as_min(m)).skip(skip);
        from.take_while(|(_, m)| max.admits_as_max(m)).take(take).collect()
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Reply,
    Store,
}

struct Query<'a> {
    range: Range<'a>,
    window: Window,
    with_scores: bool,
}

/// Parses `min max [BYSCORE | BYLEX] [REV] [LIMIT offset count] [WITHSCORES]`. Commands like
/// ZREVRANGE imply `by` and `order`. redis: zrangeGenericCommand @7.0.15
fn parse(
    words: &[Bytes],
    mut by: Option<By>,
    mut order: Option<Order>,
    purpose: Purpose,
) -> Result<Query<'_>, Value> {
    let mut with_scores = false;
    let mut offset = 0;
    let mut limit = -1;
    let mut rest = &words[2..];
    while let Some(option) = rest.split_off_first() {
        match (option.to_ascii_lowercase().as_slice(), rest) {
            (b"withscores", _) if purpose == Purpose::Reply => with_scores = true,
            (b"limit", [first, count, more @ ..]) => {
                offset = int(first)?;
                limit = int(count)?;
                rest = more;
            }
            (b"rev", _) if order.is_none() => order = Some(Order::Descending),
            (b"bylex", _) if by.is_none() => by = Some(By::Lex),
            (b"byscore", _) if by.is_none() => by = Some(By::Score),
            _ => return Err(error(SYNTAX)),
        }
    }
    let by = by.unwrap_or(By::Rank);
    let order = order.unwrap_or(Order::Ascending);
    if limit != -1 && by == By::Rank {
        return Err(error(
            "syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX",
        ));
    }
    if with_scores && by == By::Lex {
        return Err(error("syntax error, WITHSCORES not supported in combination with BYLEX"));
    }
    let range = if order == Order::Descending && by != By::Rank {
        Range::parse(by, &words[1], &words[0])?
    } else {
        Range::parse(by, &words[0], &words[1])?
    };
    let or_max = |n: i64| usize::try_from(n).unwrap_or(usize::MAX);
    let window = Window { order, skip: or_max(offset), take: or_max(limit) };
    Ok(Query { range, window, with_scores })
}

fn zrange_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    by: Option<By>,
    order: Option<Order>,
) -> Reply {
    let query = parse(&args[2..], by, order, Purpose::Reply)?;
    let nested = server.uses_resp3(caller);
    let set = check_type(server.lookup_read(cx, caller, &args[1]), Object::zset)?;
    let chosen = set.map_or(Vec::new(), |set| query.range.select(set, query.window));
    Ok(members_reply(
        chosen.into_iter().map(|(score, member)| (*score, &**member)),
        query.with_scores,
        nested,
    ))
}

variants! {
    zrange = zrange_generic(None, None);
    zrevrange = zrange_generic(Some(By::Rank), Some(Order::Descending));
    zrangebyscore = zrange_generic(Some(By::Score), Some(Order::Ascending));
    zrevrangebyscore = zrange_generic(Some(By::Score), Some(Order::Descending));
    zrangebylex = zrange_generic(Some(By::Lex), Some(Order::Ascending));
    zrevrangebylex = zrange_generic(Some(By::Lex), Some(Order::Descending));
}

/// ZRANGESTORE destination source min max \[BYSCORE | BYLEX\] \[REV\] \[LIMIT offset count\]
pub fn zrangestore(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let query = parse(&args[3..], None, None, Purpose::Store)?;
    let set = check_type(server.lookup_read(cx, caller, &args[2]), Object::zset)?;
    let mut result = ZSet::default();
    for (score, member) in set.map_or(Vec::new(), |set| query.range.select(set, query.window)) {
        result.set(member, *score);
    }
    Ok(Value::Int(
        store_or_delete(server, cx, caller, &args[1], Object::ZSet(Arc::new(result))) as i64
    ))
}

fn count_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    by: By,
) -> Reply {
    let range = Range::parse(by, &args[2], &args[3])?;
    let set = check_type(server.lookup_read(cx, caller, &args[1]), Object::zset)?;
    Ok(Value::Int(set.map_or(0, |set| range.select(set, Window::ALL).len() as i64)))
}

variants! {
    zcount = count_generic(By::Score);
    zlexcount = count_generic(By::Lex);
}

/// redis: zremrangeGenericCommand @7.0.15
fn zremrange_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    by: By,
) -> Reply {
    let range = Range::parse(by, &args[2], &args[3])?;
    remove_elements(server, cx, caller, &args[1], ZSET, |set| {
        let chosen = range.select(set, Window::ALL).into_iter().map(|(_, member)| member.clone());
        let chosen: Vec<Bytes> = chosen.collect();
        chosen.iter().filter(|member| set.remove(member)).count()
    })
}

variants! {
    zremrangebyrank = zremrange_generic(By::Rank);
    zremrangebyscore = zremrange_generic(By::Score);
    zremrangebylex = zremrange_generic(By::Lex);
}
