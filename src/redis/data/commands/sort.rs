//! SORT: sorts the elements of a list, a set or a sorted set.

use std::sync::Arc;

use super::{
    super::keyspace::List, Bytes, Caller, Command, Cx, Object, Reply, SYNTAX, Score, Server, Value,
    error, granted, int, refuse, store, variants, wrong_type,
};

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

/// redis: sortCommandGeneric @7.0.15
fn parse_options<'a>(
    s: &Server,
    mut rest: &'a [Bytes],
    can_store: bool,
) -> Result<Options<'a>, Value> {
    let mut o = Options::default();
    let denied = |what: &str| Err(error(&format!("{what} option of SORT denied in Cluster mode.")));
    while let Some(option) = rest.split_off_first() {
        match (option.to_ascii_lowercase().as_slice(), rest) {
            (b"asc", _) => o.descending = false,
            (b"desc", _) => o.descending = true,
            (b"alpha", _) => o.alpha = true,
            (b"limit", [first, count, more @ ..]) => {
                o.skip = int(first)?.max(0) as usize;
                o.take = usize::try_from(int(count)?).ok();
                rest = more;
            }
            (b"store", [key, more @ ..]) if can_store => {
                o.store = Some(key);
                rest = more;
            }
            (b"by", [pattern, ..]) if s.cluster_enabled && pattern.contains(&b'*') => {
                return denied("BY");
            }
            (b"by", [pattern, more @ ..]) => {
                o.by = Some(pattern);
                rest = more;
            }
            (b"get", [_, ..]) if s.cluster_enabled => return denied("GET"),
            (b"get", [pattern, more @ ..]) => {
                o.get.push(pattern);
                rest = more;
            }
            _ => return Err(error(SYNTAX)),
        }
    }
    Ok(o)
}

/// Looks up the value for an element by substituting it for the first `*` in the pattern and
/// reading that key. A pattern ending in `->field` reads that field of the hash instead. The
/// pattern `#` returns the element itself.
/// redis: lookupKeyByPattern @7.0.15
fn lookup_by_pattern(
    s: &mut Server,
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
    let found = s.lookup_read(cx, caller, &[before, &element[..], after].concat())?;
    match field {
        Some(field) => found.hash()?.get(field).cloned(),
        None => found.string().cloned(),
    }
}

/// Parses a weight like `strtod`. redis: sortCommandGeneric @7.0.15
fn weight(text: &[u8]) -> Option<Score> {
    if text.is_empty() { Some(Score::ZERO) } else { Score::parse(text.trim_ascii_start()) }
}

/// `key [BY pattern] [LIMIT offset count] [GET pattern...] [ASC | DESC] [ALPHA] [STORE
/// destination]`
///
/// redis: sortCommandGeneric, sortCompare @7.0.15
/// deviates: the sort is stable; ALPHA compares bytes, as in the C locale.
fn sort_generic(
    s: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    can_store: bool,
) -> Reply {
    let mut o = granted!(parse_options(s, &args[2..], can_store));
    let mut sorts = o.by.is_none_or(|pattern| pattern.contains(&b'*'));
    let found = s.lookup_read(cx, caller, &args[1]);
    let is_set = matches!(found, Some(Object::Set(_)));
    let mut elements: Vec<Bytes> = match found {
        None => Vec::new(),
        Some(Object::List(list)) => list.iter().cloned().collect(),
        Some(Object::ZSet(set)) => set.iter().map(|(_, member)| member.clone()).collect(),
        Some(Object::Set(set)) => {
            if !sorts && o.store.is_some() {
                // Set iteration order differs between master and replica, so force a sort to make
                // both store the same list.
                sorts = true;
                o.alpha = true;
                o.by = None;
            }
            set.iter().map(Bytes::from).collect()
        }
        Some(_) => return Some(wrong_type()),
    };
    if sorts {
        let mut weighted = Vec::with_capacity(elements.len());
        for element in elements {
            let weight_text = match o.by {
                Some(pattern) => lookup_by_pattern(s, cx, caller, pattern, &element),
                None => Some(element.clone()),
            };
            weighted.push((weight_text, Score::ZERO, element));
        }
        if o.alpha {
            weighted.sort_by(|a, b| a.0.cmp(&b.0));
        } else {
            for (text, score, _) in &mut weighted {
                let Some(number) = text.as_ref().map_or(Some(Score::ZERO), |text| weight(text))
                else {
                    return refuse("One or more scores can't be converted into double");
                };
                *score = number;
            }
            weighted.sort_by(|a, b| (a.1, &a.2).cmp(&(b.1, &b.2)));
        }
        elements = weighted.into_iter().map(|(.., element)| element).collect();
    }
    if o.descending && (sorts || !is_set) {
        elements.reverse();
    }
    let chosen = elements.into_iter().skip(o.skip).take(o.take.unwrap_or(usize::MAX));
    let mut out: Vec<Option<Bytes>> = Vec::new();
    for element in chosen {
        out.extend(o.get.iter().map(|pattern| lookup_by_pattern(s, cx, caller, pattern, &element)));
        if o.get.is_empty() {
            out.push(Some(element));
        }
    }
    let Some(to) = o.store else {
        return Some(Value::Array(
            out.into_iter().map(|v| v.map_or(Value::Nil, Value::bulk)).collect(),
        ));
    };
    let mut list = List::default();
    for value in out {
        list.push(value.unwrap_or(Bytes::EMPTY), false);
    }
    let len = store(s, cx, caller, to, Object::List(Arc::new(list)));
    // Redis counts one change for each element, and `store` has counted only one.
    s.dirty += len.saturating_sub(1) as u64;
    Some(Value::Int(len as i64))
}

variants! {
    sort = sort_generic(true);
    sort_ro = sort_generic(false);
}

/// Returns the argument positions of the source key and of the last STORE destination. redis:
/// sortGetKeys @7.0.15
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
