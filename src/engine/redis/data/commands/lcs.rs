//! LCS: the longest common subsequence of two strings.

use super::strings::MAX_LEN;
use crate::base::Bytes;
use crate::redis::Cx;
use crate::redis::request::Command;
use crate::redis::server::Server;
use crate::redis::server::command::{Caller, Reply};
use crate::redis::server::commands::{SYNTAX, int, refuse};
use crate::resp::Value;

/// The length of the longest common subsequence for each pair of prefixes.
struct LcsTable {
    cells: Vec<u32>,
    width: usize,
}

impl LcsTable {
    fn new(a: &[u8], b: &[u8]) -> LcsTable {
        let width = b.len() + 1;
        let mut table = LcsTable { cells: vec![0; (a.len() + 1) * width], width };
        for (i, x) in a.iter().enumerate() {
            for (j, y) in b.iter().enumerate() {
                let longest = if x == y {
                    table.length(i, j) + 1
                } else {
                    table.length(i, j + 1).max(table.length(i + 1, j))
                };
                table.cells[(i + 1) * width + j + 1] = longest;
            }
        }
        table
    }
    /// Returns the length of the longest common subsequence of the first `i` bytes of one string
    /// and the first `j` bytes of the other.
    fn length(&self, i: usize, j: usize) -> u32 {
        self.cells[i * self.width + j]
    }
}

/// A run of matching bytes, with its offset in each string.
struct Match {
    a: usize,
    b: usize,
    len: usize,
}

/// Returns the longest common subsequence and its contiguous matching runs, last run first.
fn subsequence(a: &[u8], b: &[u8], table: &LcsTable) -> (Vec<u8>, Vec<Match>) {
    let mut i = a.len();
    let mut j = b.len();
    let mut text = Vec::new();
    let mut matches = Vec::<Match>::new();
    while i > 0 && j > 0 {
        if a[i - 1] == b[j - 1] {
            match matches.last_mut().filter(|last| (last.a, last.b) == (i, j)) {
                Some(last) => {
                    last.a = i - 1;
                    last.b = j - 1;
                    last.len += 1;
                }
                None => matches.push(Match { a: i - 1, b: j - 1, len: 1 }),
            }
            text.push(a[i - 1]);
            i -= 1;
            j -= 1;
        } else if table.length(i - 1, j) > table.length(i, j - 1) {
            i -= 1;
        } else {
            j -= 1;
        }
    }
    text.reverse();
    (text, matches)
}

/// LCS key key \[LEN\] \[IDX\] \[MINMATCHLEN length\] \[WITHMATCHLEN\]. redis: lcsCommand @7.0.15
pub fn lcs(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let mut string_at = |key: &Bytes| match server.lookup_read(cx, caller, key) {
        Some(object) => object.string().cloned(),
        None => Some(Bytes::EMPTY),
    };
    let a = string_at(&args[1]);
    let b = string_at(&args[2]);
    let Some((a, b)) = a.zip(b) else {
        return refuse("The specified keys must contain string values");
    };
    let mut with_indexes = false;
    let mut length_only = false;
    let mut with_length = false;
    let mut min_len = 0;
    let mut rest = &args[3..];
    while let Some(option) = rest.split_off_first() {
        match (option.to_ascii_lowercase().as_slice(), rest) {
            (b"idx", _) => with_indexes = true,
            (b"len", _) => length_only = true,
            (b"withmatchlen", _) => with_length = true,
            (b"minmatchlen", [length, more @ ..]) => {
                min_len = int(length)?.max(0);
                rest = more;
            }
            _ => return refuse(SYNTAX),
        }
    }
    if length_only && with_indexes {
        return refuse("If you want both the length and indexes, please just use IDX.");
    }
    if (a.len() + 1).saturating_mul(b.len() + 1).saturating_mul(4) > MAX_LEN {
        return refuse("Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len");
    }
    let table = LcsTable::new(&a, &b);
    let len = Value::Int(table.length(a.len(), b.len()).into());
    if length_only {
        return Ok(len);
    }
    let (text, matches) = subsequence(&a, &b, &table);
    if !with_indexes {
        return Ok(Value::Bulk(text));
    }
    let span = |from: usize, len: usize| {
        Value::Array([from as i64, (from + len) as i64 - 1].map(Value::Int).into())
    };
    let rows = matches.iter().filter(|run| run.len as i64 >= min_len).map(|run| {
        let mut row = vec![span(run.a, run.len), span(run.b, run.len)];
        if with_length {
            row.push(Value::Int(run.len as i64));
        }
        Value::Array(row)
    });
    let matches = Value::Array(rows.collect());
    Ok(Value::fields([("matches", matches), ("len", len)]))
}
