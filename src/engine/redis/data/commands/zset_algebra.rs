//! Intersection, union and difference of sorted sets. Members of plain sets are treated as having a
//! score of 1.

use std::sync::Arc;

use super::set_algebra::Op;
use super::zsets::members_reply;
use super::{variants, wrong_type};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Object, Score, ZSet};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply, lookup};
use crate::redis::server::commands::{SYNTAX, error, int, parse_non_negative};
use crate::resp::Value;

/// redis: REDIS_AGGR_* @7.0.15
#[derive(Clone, Copy, Debug)]
enum Aggregate {
    Sum,
    Min,
    Max,
}

impl Aggregate {
    /// redis: zunionInterAggregate @7.0.15
    fn apply(self, a: Score, b: Score) -> Score {
        match self {
            // inf + -inf is 0.
            Aggregate::Sum => a.plus(b).unwrap_or(Score::ZERO),
            Aggregate::Min if b < a => b,
            Aggregate::Max if b > a => b,
            _ => a,
        }
    }
}

/// A source key with its weight.
struct Source {
    set: Option<Object>,
    weight: Score,
}

impl Source {
    fn len(&self) -> usize {
        self.set.as_ref().map_or(0, Object::len)
    }

    fn score(&self, member: &[u8]) -> Option<Score> {
        let score = match self.set.as_ref()? {
            Object::ZSet(set) => set.score(member)?,
            Object::Set(set) => set.contains(member).then_some(Score::ONE)?,
            _ => return None,
        };
        Some(score.times(self.weight))
    }

    fn members(&self) -> Vec<(Score, Bytes)> {
        let all: Vec<(Score, Bytes)> = match &self.set {
            Some(Object::ZSet(set)) => set.iter().cloned().collect(),
            Some(Object::Set(set)) => set.iter().map(|m| (Score::ONE, Bytes::from(m))).collect(),
            _ => Vec::new(),
        };
        all.into_iter().map(|(score, member)| (score.times(self.weight), member)).collect()
    }
}

struct Request {
    sources: Vec<Source>,
    aggregate: Aggregate,
    with_scores: bool,
    /// The value of the LIMIT option, or `None` for no limit.
    limit: Option<usize>,
}

/// How a command uses the result.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Purpose {
    Reply,
    Store,
    Count,
}

/// Parses `numkeys key [key ...]` and the options that the command accepts: `[WEIGHTS weight...]
/// [AGGREGATE SUM | MIN | MAX] [WITHSCORES] [LIMIT limit]`.
///
/// redis: zunionInterDiffGenericCommand @7.0.15
fn parse(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    op: Op,
    purpose: Purpose,
) -> Result<Request, Value> {
    let words = if purpose == Purpose::Store { &args[2..] } else { &args[1..] };
    let count = int(&words[0])?;
    if count < 1 {
        let name = lookup(&args[0]).map_or(String::new(), |spec| spec.name.into());
        return Err(error(&format!("at least 1 input key is needed for '{name}' command")));
    }
    let split = usize::try_from(count).ok().and_then(|count| words[1..].split_at_checked(count));
    let Some((keys, mut rest)) = split else { return Err(error(SYNTAX)) };
    let mut sources = Vec::with_capacity(keys.len());
    for key in keys {
        let set = server.lookup_read(cx, caller, key).cloned();
        if !matches!(set, None | Some(Object::ZSet(_) | Object::Set(_))) {
            return Err(wrong_type());
        }
        sources.push(Source { set, weight: Score::ONE });
    }
    let mut request =
        Request { sources, aggregate: Aggregate::Sum, with_scores: false, limit: None };
    let has_weights = op != Op::Diff && purpose != Purpose::Count;
    while let Some(option) = rest.split_off_first() {
        match (option.to_ascii_lowercase().as_slice(), rest) {
            (b"weights", _) if has_weights && rest.len() >= keys.len() => {
                let (weights, more) = rest.split_at(keys.len());
                for (source, weight) in request.sources.iter_mut().zip(weights) {
                    source.weight =
                        Score::parse(weight).ok_or_else(|| error("weight value is not a float"))?;
                }
                rest = more;
            }
            (b"aggregate", [how, more @ ..]) if has_weights => {
                request.aggregate = match how.to_ascii_lowercase().as_slice() {
                    b"sum" => Aggregate::Sum,
                    b"min" => Aggregate::Min,
                    b"max" => Aggregate::Max,
                    _ => return Err(error(SYNTAX)),
                };
                rest = more;
            }
            (b"withscores", _) if purpose == Purpose::Reply => request.with_scores = true,
            (b"limit", [limit, more @ ..]) if purpose == Purpose::Count => {
                let limit = parse_non_negative(limit, "LIMIT can't be negative")?;
                request.limit = (limit > 0).then_some(limit);
                rest = more;
            }
            _ => return Err(error(SYNTAX)),
        }
    }
    Ok(request)
}

/// redis: zunionInterDiffGenericCommand, zdiff @7.0.15
fn combine(mut request: Request, op: Op) -> ZSet {
    let mut result = ZSet::default();
    if op != Op::Diff {
        // The order matters, because it affects the rounding of sums.
        request.sources.sort_by_key(Source::len);
    }
    let aggregate = request.aggregate;
    let (first, rest) = request.sources.split_first().expect("there is a key");
    match op {
        Op::Union => {
            for (score, member) in request.sources.iter().flat_map(Source::members) {
                let score =
                    result.score(&member).map_or(score, |before| aggregate.apply(before, score));
                result.set(&member, score);
            }
        }
        Op::Inter => {
            for (score, member) in first.members() {
                let mut all = rest.iter().map(|source| source.score(&member));
                if let Some(score) =
                    all.try_fold(score, |sum, score| Some(aggregate.apply(sum, score?)))
                {
                    result.set(&member, score);
                }
            }
        }
        Op::Diff => {
            let is_own = |member: &Bytes| rest.iter().all(|source| source.score(member).is_none());
            for (score, member) in first.members().iter().filter(|(_, member)| is_own(member)) {
                result.set(member, *score);
            }
        }
    }
    result
}

fn combine_and_reply(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    op: Op,
) -> Reply {
    let request = parse(server, cx, caller, args, op, Purpose::Reply)?;
    let with_scores = request.with_scores;
    let nested = server.uses_resp3(caller);
    let result = combine(request, op);
    Ok(members_reply(result.iter().map(|(score, member)| (*score, &**member)), with_scores, nested))
}

fn combine_and_store(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    op: Op,
) -> Reply {
    let request = parse(server, cx, caller, args, op, Purpose::Store)?;
    let result = Object::ZSet(Arc::new(combine(request, op)));
    Ok(Value::Int(super::store_or_delete(server, cx, caller, &args[1], result) as i64))
}

variants! {
    zinter = combine_and_reply(Op::Inter);
    zunion = combine_and_reply(Op::Union);
    zdiff = combine_and_reply(Op::Diff);
    zinterstore = combine_and_store(Op::Inter);
    zunionstore = combine_and_store(Op::Union);
    zdiffstore = combine_and_store(Op::Diff);
}

/// ZINTERCARD numkeys key [key ...] [LIMIT limit]
pub fn zintercard(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let request = parse(server, cx, caller, args, Op::Inter, Purpose::Count)?;
    let limit = request.limit.unwrap_or(usize::MAX);
    Ok(Value::Int(combine(request, Op::Inter).len().min(limit) as i64))
}
