//! SCAN, HSCAN, SSCAN and ZSCAN.

use super::{variants, wrong_type};
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::data::keyspace::{Kind, Object};
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::fail;
use crate::redis::server::commands::{SYNTAX, error, int};
use crate::resp::{Value, glob_match};

/// redis: parseScanCursorOrReply @7.0.15
fn parse_cursor(word: &[u8]) -> Result<u64, Value> {
    let number = std::str::from_utf8(word).ok().and_then(|text| text.parse::<i128>().ok());
    let number = number.filter(|n| n.unsigned_abs() <= u64::MAX.into());
    // `strtoul` wraps negative numbers, and parses an empty string as zero.
    number.map(|n| n as u64).or(word.is_empty().then_some(0)).ok_or_else(|| error("invalid cursor"))
}

/// `[MATCH pattern] [COUNT count] [TYPE type]`
struct Options<'a> {
    count: usize,
    pattern: Option<&'a Bytes>,
    kind: Option<&'a Bytes>,
}

impl<'a> Options<'a> {
    /// redis: scanGenericCommand @7.0.15
    fn parse(words: &'a [Bytes], with_type: bool) -> Result<Options<'a>, Value> {
        let mut options = Options { count: 10, pattern: None, kind: None };
        for pair in words.chunks(2) {
            let [option, value] = pair else { return Err(error(SYNTAX)) };
            match option.to_ascii_lowercase().as_slice() {
                b"count" => match int(value)? {
                    ..1 => return Err(error(SYNTAX)),
                    count => options.count = usize::try_from(count).unwrap_or(usize::MAX),
                },
                b"match" => options.pattern = Some(value),
                b"type" if with_type => options.kind = Some(value),
                _ => return Err(error(SYNTAX)),
            }
        }
        Ok(options)
    }
    fn matches(&self, name: &[u8]) -> bool {
        self.pattern.is_none_or(|pattern| glob_match(pattern, name, false))
    }
}

fn reply(next: u64, found: Vec<Value>) -> Reply {
    Ok(Value::Array(vec![Value::bulk(next.to_string()), Value::Array(found)]))
}

/// SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]
///
/// redis: scanGenericCommand @7.0.15
/// deviates: each call returns COUNT keys, ordered by slot and then by a fixed hash; Redis returns
/// whole buckets.
pub fn scan(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let from = parse_cursor(&args[1])?;
    let options = Options::parse(&args[2..], true)?;
    let (next, found) = server.db.scan(from, options.count);
    let matches = |(key, object): &(&Bytes, &Object)| {
        let kind = object.kind().name().as_bytes();
        options.matches(key)
            && !server.db.is_hidden(key)
            && options.kind.is_none_or(|wanted| wanted.eq_ignore_ascii_case(kind))
    };
    let found: Vec<Bytes> = found.into_iter().filter(matches).map(|(key, _)| key.clone()).collect();
    let unexpired = found.iter().filter(|key| server.peek(cx, caller, key).is_some());
    reply(next, unexpired.map(Value::bulk).collect())
}

/// HSCAN, SSCAN or ZSCAN key cursor [MATCH pattern] [COUNT count]
fn scan_elements(
    server: &mut Server,
    cx: &Cx<'_>,
    caller: Caller,
    args: &Command,
    kind: Kind,
) -> Reply {
    let from = parse_cursor(&args[2])?;
    let Some(object) = server.lookup_read(cx, caller, &args[1]) else {
        return reply(0, Vec::new());
    };
    if object.kind() != kind {
        return fail(wrong_type());
    }
    let options = Options::parse(&args[3..], false)?;
    let (next, mut found) = object.scan(from, options.count);
    found.retain(|(name, _)| options.matches(name));
    let words = found.into_iter().flat_map(|(name, value)| [Some(name), value]).flatten();
    reply(next, words.map(Value::Bulk).collect())
}

variants! {
    hscan = scan_elements(Kind::Hash);
    sscan = scan_elements(Kind::Set);
    zscan = scan_elements(Kind::ZSet);
}
