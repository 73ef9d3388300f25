//! Detects the format of a key list from its first 64 KiB, and counts the keys. If the sample is
//! ambiguous, the whole list is counted under both interpretations.

use std::num::NonZeroUsize;

use super::input::{Counted, InputError, count_delimited};
use super::sheet::{count_csv, list_shape};
use super::{decorated, dumped, quoted, replies, source::List, spread, terminal};
use crate::text::paste::{Kind, kind};

/// Counts the keys of a list in any format. With `csv`, the list is read as a table unless it is
/// clearly an RDB file, RESP or output of redis-cli.
pub fn count(mut list: List<'_>, csv: bool, threads: NonZeroUsize) -> Result<Counted, InputError> {
    if dumped::is_dump(list.sample().0) {
        return dumped::count(list.input());
    }
    if !csv {
        list.end_lines();
    }
    let has_array = |line: &[u8]| line.starts_with(b"[\"") || line.trim_ascii_end() == b"[";
    let array_line = list.sample().0.split(|&b| b == b'\n').position(has_array);
    if array_line.is_some() && list.is_pasted() {
        list.clean();
    }
    let (sample, whole) = list.sample();
    if let Some(what) = wrong_file(sample) {
        return Err(InputError::Other(format!("{what}; --raw treats each line as a key")));
    }
    let mut notes = list.notes.clone();
    let counted = if terminal::names_biggest(sample) {
        terminal::count_biggest(list.input())
    } else if is_resp(sample) {
        notes.push("read as RESP replies; --raw treats each line as a key".into());
        replies::count(list.input())
    } else if !is_quoted_table(sample) && quoted::is_array(sample, whole) {
        notes.push(
            "read as an array of keys, as redis-cli prints it; --raw treats each line as a key"
                .into(),
        );
        quoted::count_array(list.input())
    } else if let Some(numbers) = terminal::is_shown(sample, whole)
        && (numbers || !csv)
    {
        terminal::count_shown(list.input(), threads)
    } else if csv {
        if list.is_pasted() {
            list.clean();
            notes.clone_from(&list.notes);
        }
        count_csv(list.input())
    } else {
        list.clean();
        notes.clone_from(&list.notes);
        if let Some(index) = array_line {
            let line = index + 1;
            notes.push(format!(
                "line {line} counts as one key; if it is an array of keys, remove the other lines"
            ));
        }
        lines(list, &mut notes, threads)
    };
    let mut counted = counted?;
    counted.notes.splice(..0, notes);
    Ok(counted)
}

/// Counts the keys in a list with one key per line.
fn lines(
    list: List<'_>,
    notes: &mut Vec<String>,
    threads: NonZeroUsize,
) -> Result<Counted, InputError> {
    if has_header(list.sample().0) {
        notes.push(
            "treated as one key per line, but it has a header: use --csv to read a table".into(),
        );
    }
    let sample = list.sample().0;
    notes.extend(decorated::note(sample).or_else(|| decorated::indent_note(sample)));
    let (end, marked) = (list.end(), list.marked);
    let counted = count_delimited(list.input(), end, threads)?;
    let mut left_out = Vec::new();
    left_out.extend(marked.then_some("the byte-order mark at the start"));
    left_out.extend(counted.crlf.then_some("the CR at the end of each line"));
    if !left_out.is_empty() {
        notes.push(format!("ignored {}; --raw keeps all bytes", left_out.join(" and ")));
    }
    let all = counted.tally.total().keys;
    let mut kept = |count: u64, what: &str, command: &str| {
        if count > 0 {
            let note = format!(
                "{count} of {all} keys end with {what}, which counts as part of the key; remove \
                 it with `{command}`"
            );
            notes.push(note);
        }
    };
    kept(if counted.crlf { 0 } else { counted.returns }, "a CR", "tr -d '\\r'");
    kept(counted.blanks, "a blank", "sed 's/[[:blank:]]*$//'");
    notes.extend(counted.odd.nul_note());
    Ok(counted)
}

/// Returns whether the sample has a header with at least two recognised column names.
fn has_header(sample: &[u8]) -> bool {
    list_shape(sample).header.is_some_and(|h| h.columns.iter().flatten().count() > 1)
}

/// Returns whether the sample is a table with a header, not the output of `redis-cli --csv`, which
/// has all keys in one line.
fn is_quoted_table(sample: &[u8]) -> bool {
    sample.trim_ascii_end().contains(&b'\n') && has_header(sample)
}

/// If a file is clearly not a key list, returns a message explaining what kind of file it is and
/// how to extract the keys.
fn wrong_file(sample: &[u8]) -> Option<String> {
    if sample.starts_with(&[0x1f, 0x8b]) {
        return Some("this file is compressed: use `zcat FILE | slotscope slot --keys -`".into());
    }
    if sample.starts_with(b"VALKEY0") {
        return Some(
            "this is an RDB file of Valkey, but only the format of Redis 3.2 to 7.2 is supported"
                .into(),
        );
    }
    let text = String::from_utf8_lossy(sample);
    let lines = || text.lines().take(100).filter(|line| !line.trim().is_empty());
    let is_other =
        |k: &Kind| matches!(k, Kind::ClusterNodes | Kind::ClusterCheck | Kind::Log | Kind::Monitor);
    let most = lines().filter_map(kind).filter(is_other).count() * 2 > lines().count();
    let is_info = || lines().any(|line| line.starts_with("# ") && kind(line) == Some(Kind::Info));
    let is_totals = || lines().any(|line| kind(line) == Some(Kind::ClusterTotals));
    let kind = if most || is_info() || is_totals() { kind(&text)? } else { return None };
    let judgement = spread::judgement(&text).unwrap_or_default();
    Some(format!("this is {kind}, not a list of keys: `redis-cli --scan` lists them{judgement}"))
}

/// Returns whether the sample begins with a RESP array, set, map or string.
fn is_resp(sample: &[u8]) -> bool {
    let Some(end) = sample.windows(2).take(16).position(|two| two == b"\r\n") else { return false };
    let (head, next) = (&sample[..end], sample.get(end + 2).copied().unwrap_or(b'*'));
    let counts = |number: &[u8]| !number.is_empty() && number.iter().all(u8::is_ascii_digit);
    match head {
        [b'*' | b'~' | b'%', number @ ..] => counts(number) && b"*~%$:+_".contains(&next),
        [b'$', number @ ..] => {
            // The string must end where its length prefix says it does.
            let len = std::str::from_utf8(number).ok().and_then(|n| n.parse::<usize>().ok());
            let after = len.and_then(|len| sample.get(end + 2 + len..)?.get(..2));
            counts(number) && after == Some(b"\r\n")
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinguishes_replies_from_keys() {
        for text in
            [&b"*1\r\n$1\r\na\r\n"[..], b"%7\r\n$6\r\nserver\r\n", b"$3\r\nfoo\r\n", b"~0\r\n"]
        {
            assert!(is_resp(text), "{}", text.escape_ascii());
        }
        for text in [
            &b"*\r\na\r\n"[..],
            b"$5\r\na\r\n",
            b"*1\nfoo\n",
            b"%a\r\n$1\r\n",
            b"*12\r\nfoo\r\n",
            b"",
        ] {
            assert!(!is_resp(text), "{}", text.escape_ascii());
        }
    }
}
