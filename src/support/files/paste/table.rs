//! Finds CLUSTER NODES tables in terminal output, which may also contain other commands and wrapped
//! lines.

use std::collections::BTreeMap;

use super::PUNCTUATION;
use engine::redis_output::{NodeFlags, NodeName};

/// Length of a node id.
const ID_LEN: usize = 40;
const MIN_SHORT_ID_LEN: usize = 4;
/// Maximum length of a deliberately abbreviated id. A longer incomplete id is rejected as corrupt.
const MAX_SHORT_ID_LEN: usize = 20;

// Positions of words in a row.
const FLAGS_FIELD: usize = 2;
const MASTER_FIELD: usize = 3;
const LINK_STATE_FIELD: usize = 7;

/// A table extracted from the surrounding text.
#[derive(Default)]
pub(super) struct Table {
    /// The rows, with any lines wrapped by the terminal rejoined.
    pub rows: Vec<String>,
    /// The input line number of each row.
    pub lines: Vec<usize>,
}

/// The tables found in the input, in order.
#[derive(Default)]
pub(super) struct Tables {
    pub tables: Vec<Table>,
    /// Line numbers of the text outside all tables.
    pub left_out: Vec<usize>,
    /// The shortened ids and other words that stand for node ids, by their ids in `tables`.
    pub aliases: IdAliases,
}

pub(crate) type IdAliases = BTreeMap<NodeName, String>;

/// A row that has not been assigned to a table yet.
struct PastedRow {
    line: usize,
    text: String,
    id: Option<NodeName>,
    /// Identifies the block of consecutive rows that this row belongs to.
    block: usize,
}

impl PastedRow {
    fn is_myself(&self) -> bool {
        self.text
            .split_ascii_whitespace()
            .nth(FLAGS_FIELD)
            .is_some_and(|flags| flags.starts_with("myself"))
    }
}

/// Finds the node tables in a list of numbered lines. Returns `None` if no line describes a node.
pub(super) fn tables(lines: &[(usize, &str)]) -> Option<Tables> {
    let width = lines.iter().map(|(_, line)| line.chars().count()).max()?;
    let mut finder = RowFinder::default();
    for &(number, line) in lines {
        finder.add_line(number, line);
        finder.follows_full_line = line.chars().count() == width;
    }
    let RowFinder { rows, left_out, aliases, .. } = finder;
    if rows.iter().all(|row| row.id.is_none()) {
        return None;
    }
    Some(Tables { tables: split_into_tables(rows), left_out, aliases })
}

/// Collects the rows of all tables, line by line.
#[derive(Default)]
struct RowFinder<'a> {
    rows: Vec<PastedRow>,
    left_out: Vec<usize>,
    aliases: IdAliases,
    block: usize,
    /// The text before the latest row, such as the name of a host. `None` unless the previous line
    /// was part of that row.
    open_prefix: Option<&'a str>,
    /// Whether the previous line is as wide as the terminal.
    follows_full_line: bool,
}

impl<'a> RowFinder<'a> {
    fn add_line(&mut self, number: usize, whole: &'a str) {
        let start = if leading_id(whole).is_some() { 0 } else { find_row(whole).unwrap_or(0) };
        let (prefix, line) = whole.split_at(start);
        let open_row = if self.open_prefix.is_some() { self.rows.last_mut() } else { None };
        if let Some(text) = begin_row(line, open_row.as_deref(), &mut self.aliases) {
            if self.open_prefix != Some(prefix) {
                self.block += 1;
            }
            self.rows.push(PastedRow {
                line: number,
                id: leading_id(&text),
                text,
                block: self.block,
            });
            self.open_prefix = Some(prefix);
        } else if let Some(row) = open_row.filter(|row| is_continuation(&row.text, line)) {
            // A shorter line ended with a space, which has been trimmed.
            if !self.follows_full_line {
                row.text.push(' ');
            }
            row.text += line;
        } else {
            self.open_prefix = None;
            if is_damaged(line) || line.starts_with("vars ") {
                self.rows.push(PastedRow {
                    line: number,
                    text: line.into(),
                    id: None,
                    block: self.block,
                });
            } else if !line.trim().is_empty() {
                self.left_out.push(number);
            }
        }
    }
}

/// If the line begins a new row, returns its text with ids of full length.
fn begin_row(line: &str, open_row: Option<&PastedRow>, aliases: &mut IdAliases) -> Option<String> {
    if leading_id(line).is_none() {
        return is_row(line).then(|| with_long_ids(line, aliases));
    }
    // A row may have been wrapped just before the id of its master.
    let is_wrapped = !line.contains(':') && open_row.is_some_and(|row| !has_all_fields(&row.text));
    (!is_wrapped).then(|| line.to_string())
}

/// Splits rows into tables. If a node reappears in a later block of consecutive rows, that block
/// starts a new table. If it reappears within the same block, the repeated row starts a new table,
/// but only if both tables then have a `myself` row. Otherwise, the duplicate stays in the table
/// and the parser reports an error.
fn split_into_tables(rows: Vec<PastedRow>) -> Vec<Table> {
    let mut myself_rows_left = rows.iter().filter(|row| row.is_myself()).count();
    let mut tables = Vec::new();
    let mut current = Vec::<PastedRow>::new();
    let mut block_of_node: BTreeMap<NodeName, usize> = BTreeMap::new();
    let mut has_myself = false;
    for row in rows {
        let next_table_start = match row.id.and_then(|id| block_of_node.get(&id)) {
            Some(&block) if block < row.block => {
                Some(current.partition_point(|earlier| earlier.block < row.block))
            }
            Some(_) if has_myself && myself_rows_left > 0 => Some(current.len()),
            _ => None,
        };
        if let Some(start) = next_table_start {
            let next = current.split_off(start);
            tables.push(std::mem::replace(&mut current, next));
            block_of_node = current.iter().filter_map(|row| Some((row.id?, row.block))).collect();
            has_myself = current.iter().any(PastedRow::is_myself);
        }
        if row.is_myself() {
            myself_rows_left -= 1;
            has_myself = true;
        }
        block_of_node.extend(row.id.map(|id| (id, row.block)));
        current.push(row);
    }
    tables.push(current);
    let table = |rows: Vec<PastedRow>| {
        let (lines, rows) = rows.into_iter().map(|r| (r.line, r.text)).unzip();
        Table { rows, lines }
    };
    tables.into_iter().map(table).collect()
}

/// Returns the node id at the start of a line.
fn leading_id(line: &str) -> Option<NodeName> {
    NodeName::new(line.split_ascii_whitespace().next()?)
}

/// Returns the byte offset at which a row of CLUSTER NODES begins in a line. Skips text before the
/// row, such as a host name or a command, even if there is no space between the text and the node
/// id.
pub(super) fn find_row(line: &str) -> Option<usize> {
    let mut offset = 0;
    for word in line.split(|c: char| c.is_ascii_whitespace()) {
        if !word.is_empty() && is_row(&line[offset..]) {
            let glued = word.len().saturating_sub(ID_LEN);
            let has_id = word.get(glued..).and_then(NodeName::new).is_some();
            return Some(if has_id { offset + glued } else { offset });
        }
        offset += word.len() + 1;
    }
    None
}

/// Returns whether a line begins with a node id, an address and flags. The id may be shortened, or
/// run on from preceding text without a space.
fn is_row(line: &str) -> bool {
    let mut words = line.split_ascii_whitespace();
    let is_flags =
        |word: &str| word.split(',').all(|f| f == "noflags" || NodeFlags::NAMES.contains(&f));
    let (Some(id), Some(addr), Some(flags)) = (words.next(), words.next(), words.next()) else {
        return false;
    };
    let is_named =
        || id.len() >= ID_LEN || as_short_id(id).is_some() || is_alias(id) && has_all_fields(line);
    addr.contains(':') && is_flags(flags) && is_named()
}

/// Returns whether a person may have written the word in place of a node id. A long word that
/// consists mostly of hexadecimal digits is a damaged id.
fn is_alias(word: &str) -> bool {
    word != "-"
        && word.len() < ID_LEN
        && word.bytes().filter(u8::is_ascii_hexdigit).count() <= MAX_SHORT_ID_LEN
}

/// If the word is a shortened node id, such as `07c37dfe` or `07c37dfe...`, returns it without the
/// dots.
fn as_short_id(word: &str) -> Option<&str> {
    let start = word.trim_end_matches(['.', '…']);
    let is_hex = start.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    (is_hex && (MIN_SHORT_ID_LEN..=MAX_SHORT_ID_LEN).contains(&start.len())).then_some(start)
}

/// Replaces the words that stand for node ids in a row: its own, its master's, and those in open
/// slots.
fn with_long_ids(line: &str, aliases: &mut IdAliases) -> String {
    let mut row = Vec::new();
    for (i, word) in line.split_ascii_whitespace().enumerate() {
        let arrow = word.find("->-").or_else(|| word.find("-<-"));
        row.push(match (arrow, word.strip_suffix(']')) {
            _ if i == 0 || i == MASTER_FIELD => long_id(word, aliases),
            (Some(at), Some(open)) => {
                let (slot, node) = open.split_at(at + "->-".len());
                format!("{slot}{}]", long_id(node, aliases))
            }
            _ => word.into(),
        });
    }
    row.join(" ")
}

/// Returns the id that a word stands for, and records it in `aliases`. The id is padded with `x`,
/// which never occurs in a real one.
pub(super) fn long_id(word: &str, aliases: &mut IdAliases) -> String {
    let id = match as_short_id(word) {
        Some(start) => format!("{start:x<ID_LEN$}"),
        None if is_alias(word) => {
            let letters = word.chars().filter(char::is_ascii_alphanumeric).take(MAX_SHORT_ID_LEN);
            let start = letters.collect::<String>().to_lowercase();
            // The hash tells words with the same letters apart, such as `M-1` and `m1`.
            format!("{start:x<24}{:016x}", hash(word))
        }
        None => return word.into(),
    };
    aliases.extend(NodeName::new(&id).map(|name| (name, word.to_string())));
    id
}

fn hash(word: &str) -> u64 {
    word.bytes().fold(0, |sum: u64, byte| sum.wrapping_mul(257).wrapping_add(byte.into()))
}

/// Returns whether a row has all the fields that precede the slots.
fn has_all_fields(row: &str) -> bool {
    let state = row.split_ascii_whitespace().nth(LINK_STATE_FIELD).unwrap_or_default();
    is_link_state(state.trim_end_matches(PUNCTUATION))
}

pub(super) fn is_link_state(word: &str) -> bool {
    matches!(word, "connected" | "disconnected")
}

/// Returns whether `line` is a continuation of `row`, wrapped by the terminal.
fn is_continuation(row: &str, line: &str) -> bool {
    let is_slots = |word: &str| {
        word.bytes().all(|b| b.is_ascii_digit() || b == b'-')
            || word.starts_with('[')
            || word.ends_with(']')
    };
    let is_replica =
        row.split_ascii_whitespace().nth(MASTER_FIELD).is_some_and(|master| master != "-");
    let has_slots = !is_replica && line.split_ascii_whitespace().all(is_slots);
    !line.trim().is_empty() && (!has_all_fields(row) || has_slots)
}

/// Returns whether a line looks like a node row despite lacking a valid id. Such lines must be
/// reported, not dropped.
fn is_damaged(line: &str) -> bool {
    line.split_ascii_whitespace().any(is_link_state)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a table of two nodes, with enough slots that each row wraps to three lines on a
    /// narrow terminal.
    fn nodes() -> String {
        let a = "a".repeat(40);
        let b = "b".repeat(40);
        format!(
            "{a} 10.0.0.1:7000@17000 myself,master - 0 1700000000000 1 connected 0-99 200-299 \
             400-499 [9->-{b}]\n{b} 10.0.0.2:7000@17000 slave {a} 0 1700000000000 1 connected"
        )
    }

    fn read(text: &str) -> Tables {
        let lines: Vec<(usize, &str)> = (1..).zip(text.lines()).collect();
        tables(&lines).expect("a table")
    }

    fn last(text: &str) -> String {
        read(text).tables.last().expect("a table").rows.join("\n")
    }

    #[test]
    fn joins_rows_that_a_terminal_broke() {
        for width in 41..180 {
            for keeps_blanks in [true, false] {
                let broken = |row: &str| {
                    let parts = row.as_bytes().chunks(width).map(|part| {
                        let part = String::from_utf8_lossy(part).into_owned();
                        if keeps_blanks { part } else { part.trim_end().to_string() }
                    });
                    parts.collect::<Vec<_>>().join("\n")
                };
                let text = nodes().lines().map(broken).collect::<Vec<_>>().join("\n");
                // The terminal width can only be inferred if at least one line fills it.
                if text.lines().any(|line| line.len() == width) {
                    assert_eq!(last(&text), nodes(), "{width}");
                }
            }
        }
    }

    #[test]
    fn separates_the_tables_of_a_session() {
        let text = format!("before:\n{}\n\nafter:\n{}\ncluster_state:ok\n", nodes(), nodes());
        let found = read(&text);
        assert_eq!((found.tables.len(), &found.left_out[..]), (2, &[1, 5, 8][..]));
        assert_eq!((last(&text), &found.tables[1].lines[..]), (nodes(), &[6, 7][..]));
        // Only the `myself` flags distinguish two back-to-back tables from one table that lists
        // each node twice.
        assert_eq!(read(&format!("{}\n{}", nodes(), nodes())).tables.len(), 2);
        let twice = nodes().replace("myself,", "");
        assert_eq!(read(&format!("{twice}\n{twice}")).tables.len(), 1);
        assert!(tables(&[(1, "cluster_state:ok")]).is_none());
        let damaged = nodes().replacen("aaaa", "a", 1);
        assert_eq!(last(&damaged), damaged);
    }

    #[test]
    fn finds_rows_after_other_words() {
        let glued = format!("$ redis-cli cluster nodes{}", nodes());
        let prefixed: String = nodes().lines().map(|l| format!("a/nodes.txt:{l}\n")).collect();
        let timed: String =
            (0..2).zip(nodes().lines()).map(|(i, l)| format!("10:00:0{i} {l}\n")).collect();
        for text in [glued, prefixed, timed] {
            assert_eq!(last(&text), nodes(), "{text}");
        }
        let short =
            nodes().replace(&"a".repeat(40), "aaaaaaaa").replace(&"b".repeat(40), "bbbbbbbb...");
        let found = read(&short);
        assert!(
            !found.aliases.is_empty() && found.tables[0].rows[1].contains(" slave aaaaaaaaxxxx"),
            "{short}"
        );
    }
}
