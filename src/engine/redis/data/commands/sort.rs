//! SORT: sorts the elements of a list, a set or a sorted set.

use std::sync::Arc;

use super::{store_or_delete, variants, wrong_type};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{List, Object, Score};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{SYNTAX, error, fail, int};
use crate::resp::Value;

#[derive(Debug, Default)]
struct Options<'a> {
    descending: bool,
    alpha: bool,
    skip: usize,
    take: Option<usize>,
    by: Option<&'a Bytes>,
    get: Vec<&'a Bytes>,
    store: Option<&'a Bytes>,
}

/// Whether a command has the STORE option.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Store {
    Allowed,
    Refused,
}

/// redis: sortCommandGeneric @7.0.15
fn parse_options<'a>(
    server: &Server,
    mut rest: &'a [Bytes],
    store: Store,
) -> Result<Options<'a>, Value> {
    let mut options = Options::default();
    let denied = |what: &str| Err(error(&format!("{what} option of SORT denied in Cluster mode.")));
    while let Some(option) = rest.split_off_first() {
        match (option.to_ascii_lowercase().as_slice(), rest) {
            (b"asc", _) => options.descending = false,
            (b"desc", _) => options.descending = true,
            (b"alpha", _) => options.alpha = true,
            (b"limit", [first, count, more @ ..]) => {
                options.skip = int(first)?.max(0) as usize;
                options.take = usize::try_from(int(count)?).ok();
                rest = more;
            }
            (b"store", [key, more @ ..]) if store == Store::Allowed => {
                options.store = Some(key);
                rest = more;
            }
            (b"by", [pattern, ..]) if server.cluster_enabled && pattern.contains(&b'*') => {
                return denied("BY");
            }
            (b"by", [pattern, more @ ..]) => {
                options.by = Some(pattern);
                rest = more;
            }
            (b"get", [_, ..]) if server.cluster_enabled => return denied("GET"),
            (b"get", [pattern, more @ ..]) => {
                options.get.push(pattern);
                rest = more;
            }
            _ => return Err(error(SYNTAX)),
        }
    }
    Ok(options)
}

/// Looks up the value for an element by substituting it for the first `*` in the pattern and
/// reading that key. A pattern ending in `->field` reads that field of the hash instead. The
/// pattern `#` returns the element itself.
/// redis: lookupKeyByPattern @7.0.15
fn lookup_by_pattern(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    pattern: &[u8],
    element: &Bytes,
) -> Option<Bytes> {
    if pattern == b"#" {
        return Some(element.clone());
    }
    let star = pattern.iter().position(|&b| b == b'*')?;
    let before = &pattern[..star];
    let after = &pattern[star + 1..];
    let arrow = after.windows(2).position(|pair| pair == b"->").filter(|at| at + 2 < after.len());
    let (after, field) = arrow.map_or((after, None), |at| (&after[..at], Some(&after[at + 2..])));
    let found = server.lookup_read(cx, caller, &[before, &element[..], after].concat())?;
    match field {
        Some(field) => found.hash()?.get(field).cloned(),
        None => found.string().cloned(),
    }
}

/// Parses a weight like `strtod`. redis: sortCommandGeneric @7.0.15
fn parse_weight(text: &[u8]) -> Option<Score> {
    if text.is_empty() { Some(Score::ZERO) } else { Score::parse(text.trim_ascii_start()) }
}

/// Sorts elements in ascending order, by themselves or by the values that BY names.
fn sorted(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    elements: Vec<Bytes>,
    options: &Options<'_>,
) -> Result<Vec<Bytes>, Value> {
    let mut by_text = Vec::with_capacity(elements.len());
    for element in elements {
        let text = match options.by {
            Some(pattern) => lookup_by_pattern(server, cx, caller, pattern, &element),
            None => Some(element.clone()),
        };
        by_text.push((text, element));
    }
    if options.alpha {
        by_text.sort_by(|(a, _), (b, _)| a.cmp(b));
        return Ok(by_text.into_iter().map(|(_, element)| element).collect());
    }
    let mut by_score = Vec::with_capacity(by_text.len());
    for (text, element) in by_text {
        let Some(score) = parse_weight(text.as_deref().unwrap_or_default()) else {
            return Err(error("One or more scores can't be converted into double"));
        };
        by_score.push((score, element));
    }
    by_score.sort();
    Ok(by_score.into_iter().map(|(_, element)| element).collect())
}

/// `key [BY pattern] [LIMIT offset count] [GET pattern...] [ASC | DESC] [ALPHA] [STORE
/// destination]`
///
/// redis: sortCommandGeneric, sortCompare @7.0.15
/// deviates: the sort is stable; ALPHA compares bytes, as in the C locale.
fn sort_generic(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    store: Store,
) -> Reply {
    let mut options = parse_options(server, &args[2..], store)?;
    let mut sorts = options.by.is_none_or(|pattern| pattern.contains(&b'*'));
    let found = server.lookup_read(cx, caller, &args[1]);
    let is_set = matches!(found, Some(Object::Set(_)));
    let mut elements: Vec<Bytes> = match found {
        None => Vec::new(),
        Some(Object::List(list)) => list.iter().cloned().collect(),
        Some(Object::ZSet(set)) => set.iter().map(|(_, member)| member.clone()).collect(),
        Some(Object::Set(set)) => {
            if !sorts && options.store.is_some() {
                // Set iteration order differs between master and replica, so force a sort to make
                // both store the same list.
                sorts = true;
                options.alpha = true;
                options.by = None;
            }
            set.iter().map(Bytes::from).collect()
        }
        Some(_) => return fail(wrong_type()),
    };
    if sorts {
        elements = sorted(server, cx, caller, elements, &options)?;
    }
    if options.descending && (sorts || !is_set) {
        elements.reverse();
    }
    let chosen = elements.into_iter().skip(options.skip).take(options.take.unwrap_or(usize::MAX));
    let mut out: Vec<Option<Bytes>> = Vec::new();
    for element in chosen {
        for pattern in &options.get {
            out.push(lookup_by_pattern(server, cx, caller, pattern, &element));
        }
        if options.get.is_empty() {
            out.push(Some(element));
        }
    }
    let Some(to) = options.store else {
        return Ok(Value::Array(
            out.into_iter().map(|v| v.map_or(Value::Nil, Value::bulk)).collect(),
        ));
    };
    let mut list = List::default();
    for value in out {
        list.push(value.unwrap_or(Bytes::EMPTY), false);
    }
    let len = store_or_delete(server, cx, caller, to, Object::List(Arc::new(list)));
    // Redis counts one change for each element, and `store` has counted only one.
    server.dirty += len.saturating_sub(1) as u64;
    Ok(Value::Int(len as i64))
}

variants! {
    sort = sort_generic(Store::Allowed);
    sort_ro = sort_generic(Store::Refused);
}

/// Returns the argument positions of the source key and of the last STORE destination.
///
/// redis: sortGetKeys @7.0.15
pub fn find_keys(args: &[Bytes]) -> Vec<usize> {
    let mut keys = vec![1];
    let mut i = 2;
    while let Some(word) = args.get(i) {
        i += match word.to_ascii_lowercase().as_slice() {
            b"limit" => 3,
            b"get" | b"by" => 2,
            b"store" if i + 1 < args.len() => {
                keys.truncate(1);
                keys.push(i + 1);
                1
            }
            _ => 1,
        };
    }
    keys
}
