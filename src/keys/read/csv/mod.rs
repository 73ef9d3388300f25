//! Counts the keys in CSV tables, as saved by spreadsheets and RDB tools.

mod header;
mod notes;

use std::borrow::Cow;
use std::io::Read;

use super::source::is_fence;
use super::{InputError, KeyCounts, Reading};
use crate::escape::unescape;
use engine::base::tr;
use engine::redis_output::unquote;
use header::key_column;
pub use header::{could_be_table, detect_shape, has_header};
use notes::{OddRows, header_notes};
use slot::{Load, key_slot};
use support::lookalike::{Lookalike, is_wide_separator};
use support::table::{Header, Row, TableError, whole_number};

/// Known column names: key, count and bytes, followed by the columns that identify the output of
/// RDB tools, and that of `slot --format csv`.
const COLUMNS: [&[&str]; 10] = [
    &["key", "name", "key name", "keyname", "redis key", "cache key", "键", "键名"],
    &["count", "keys", "数量", "个数"],
    &["bytes", "size", "memory", "size in bytes", "memory usage", "字节", "字节数", "大小", "内存"],
    &["database", "db"],
    &["type", "类型"],
    &["encoding"],
    &["num elements"],
    &["expiry", "ttl", "expires"],
    &["slot"],
    &["owner"],
];

/// Where a table has the [`COLUMNS`].
#[derive(Default, PartialEq, Eq)]
struct KeyColumns {
    key: Option<usize>,
    count: Option<usize>,
    bytes: Option<usize>,
    database: Option<usize>,
    value_type: Option<usize>,
    encoding: Option<usize>,
    elements: Option<usize>,
    expiry: Option<usize>,
    slot: Option<usize>,
    owner: Option<usize>,
    /// The number of all columns, known or not.
    width: usize,
}

/// rdb-tools does not quote keys, so a key that contains commas spans several cells.
const RDB_TOOLS: KeyColumns = KeyColumns {
    database: Some(0),
    value_type: Some(1),
    key: Some(2),
    bytes: Some(3),
    encoding: Some(4),
    elements: Some(5),
    expiry: Some(7),
    count: None,
    slot: None,
    owner: None,
    width: 8,
};

impl KeyColumns {
    fn without_header() -> KeyColumns {
        KeyColumns { key: Some(0), count: Some(1), bytes: Some(2), width: 3, ..Self::default() }
    }

    fn of(header: &Header) -> KeyColumns {
        let [key, count, bytes, database, value_type, encoding, elements, expiry, slot, owner] =
            header.columns[..]
        else {
            unreachable!("a header has a position for each of the wanted columns");
        };
        let width = header.width;
        KeyColumns {
            key,
            count,
            bytes,
            database,
            value_type,
            encoding,
            elements,
            expiry,
            slot,
            owner,
            width,
        }
    }

    fn positions(&self) -> impl Iterator<Item = usize> {
        let Self {
            key,
            count,
            bytes,
            database,
            value_type,
            encoding,
            elements,
            expiry,
            slot,
            owner,
            ..
        } = *self;
        [key, count, bytes, database, value_type, encoding, elements, expiry, slot, owner]
            .into_iter()
            .flatten()
    }
}

/// Returns whether a table comes from `slot --format csv`.
pub fn is_table_of_slots(start: &[u8]) -> bool {
    let columns = detect_shape(start).header.map(|header| KeyColumns::of(&header));
    columns.is_some_and(|columns| columns.key.is_some() && columns.slot.is_some())
}

/// Counts the keys in a CSV table with the columns key, count and bytes. The count defaults to 1,
/// and bytes to the key's length times the count.
pub fn count_csv(input: impl Read, reading: Reading<'_>) -> Result<KeyCounts, InputError> {
    let (start, input) = super::source::read_sample(input)?;
    let shape = detect_shape(&start);
    let mut rows = shape.rows(start.as_slice().chain(input));
    let header = shape.header.as_ref();
    let mut columns = header.map_or_else(KeyColumns::without_header, KeyColumns::of);
    let mut counted = reading.empty_counts();
    if let Some(header) = header {
        columns.key = Some(key_column(&shape, header, &start)?);
        counted.notes.extend(header_notes(&header.names, &columns));
    }
    let mut counter =
        RowCounter { columns, has_header: header.is_some(), counted, odd_rows: OddRows::default() };
    while let Some(row) = rows.next_row()? {
        counter.add(&row)?;
    }
    let RowCounter { mut counted, odd_rows, columns, .. } = counter;
    counted.notes.extend(odd_rows.notes());
    // The slots beside the keys have confirmed even their odd bytes.
    if columns.slot.is_none() {
        counted.notes.extend(counted.odd_keys.encoding_note());
    }
    Ok(counted)
}

struct RowCounter {
    columns: KeyColumns,
    has_header: bool,
    counted: KeyCounts,
    odd_rows: OddRows,
}

impl RowCounter {
    fn add(&mut self, row: &Row<'_>) -> Result<(), TableError> {
        if is_one_bare_cell(row) && is_fence(&row.text(0)) {
            return Ok(());
        }
        let is_rdb_tools = self.columns == RDB_TOOLS;
        let extra_cells =
            if is_rdb_tools { row.width().saturating_sub(self.columns.width) } else { 0 };
        self.check_width(row, extra_cells)?;
        let key_column = self.columns.key.unwrap_or_default();
        let Some(mut key) = row.get(key_column).map(Cow::Borrowed) else {
            self.odd_rows.short += 1;
            return Ok(());
        };
        for part in (1..=extra_cells).filter_map(|offset| row.get(key_column + offset)) {
            key.to_mut().push(row.separator);
            key.to_mut().extend_from_slice(part);
        }
        let keys = self.parse_amount(row, self.columns.count)?;
        let bytes = self.parse_amount(row, self.columns.bytes.map(|at| at + extra_cells))?;
        if is_total(&row.text(key_column), keys, bytes, &self.counted) {
            self.odd_rows.totals.push(row.line);
            return Ok(());
        }
        if let Some(column) = self.columns.slot {
            // Several tables may have been joined.
            if row.get(column) == Some(b"slot") {
                return Ok(());
            }
            let slot = parse_number_cell(row, Some(column)).unwrap_or_else(|_| {
                self.odd_rows.changed.add(row.line);
                None
            });
            key = self.restore_key(&key, slot, row.line).into();
        } else if key.is_empty() && row.width() > 1 {
            self.odd_rows.unnamed.add(row.line);
        } else if key.trim_ascii().len() < key.len() {
            self.odd_rows.padded.add(row.line);
        }
        let keys = keys.unwrap_or(1);
        let bytes = bytes.unwrap_or((key.len() as u64).saturating_mul(keys));
        self.counted.add(&key, Load { keys, bytes });
        Ok(())
    }

    /// Parses a count or a size. Without a header, the column may well be something else.
    fn parse_amount(
        &self,
        row: &Row<'_>,
        column: Option<usize>,
    ) -> Result<Option<u64>, TableError> {
        match parse_number_cell(row, column) {
            Err(TableError::Line { line, what }) if !self.has_header => {
                let what = tr!(
                    "{what}. Without a header, the columns are key, count and bytes: add one that \
                     names a column `key`; --raw treats each line as a key",
                    "{what}。没有表头时，各列依次为键、数量和字节数：请加上表头，把键所在的列命名为 \
                     `key`；--raw 会把每一行当作一个键"
                );
                Err(TableError::Line { line, what })
            }
            parsed => parsed,
        }
    }

    /// Returns the key that a cell stands for. Its slot tells the escapes of this release from
    /// those up to 0.1.7: a `'` before a formula, and `\n` and the like.
    fn restore_key(&mut self, cell: &[u8], slot: Option<u64>, line: u64) -> Vec<u8> {
        let fits = |key: &Vec<u8>| slot.is_none_or(|slot| slot == u64::from(key_slot(key)));
        let key = unescape(cell);
        if fits(&key) {
            return key;
        }
        let mut older = Vec::new();
        for cell in [cell, cell.strip_prefix(b"'").unwrap_or(cell)] {
            older.push(cell.to_vec());
            older.extend(unquote(&[b"\"", cell, b"\""].concat()).map(Cow::into_owned));
        }
        older.into_iter().find(fits).unwrap_or_else(|| {
            self.odd_rows.changed.add(line);
            key
        })
    }

    /// Notes or rejects a row whose cells do not fit the table. Its key takes `extra_cells`.
    fn check_width(&mut self, row: &Row<'_>, extra_cells: usize) -> Result<(), TableError> {
        if row.width() < self.columns.width && !row.quoted {
            check_separators(row, self.has_header)?;
        }
        if self.has_header {
            let lacks_cells = self.columns.positions().any(|column| column >= row.width());
            if lacks_cells || row.len() > self.columns.width + extra_cells {
                self.odd_rows.uneven.add(row.line);
            }
        } else if is_one_bare_cell(row) && has_other_columns(row) {
            self.odd_rows.unsplit.add(row.line);
        }
        Ok(())
    }
}

fn is_one_bare_cell(row: &Row<'_>) -> bool {
    row.width() == 1 && !row.quoted
}

/// Returns whether the only cell of a row may be a title, or have columns between bars or spaces.
fn has_other_columns(row: &Row<'_>) -> bool {
    let cell = row.text(0);
    cell.contains(['|', '│', '｜']) || cell.split_whitespace().nth(1).is_some()
}

/// Rejects a short row in which another separator precedes a number, as in `user:2，1，5600`.
/// Without a header, only full-width separators are suspect.
fn check_separators(row: &Row<'_>, has_header: bool) -> Result<(), TableError> {
    for cell in row.texts() {
        for (at, c) in cell.char_indices() {
            let is_separator =
                is_wide_separator(c) || (has_header && matches!(c, ',' | ';' | '\t'));
            let rest = &cell[at + c.len_utf8()..];
            if is_separator && rest.trim_start().starts_with(char::is_numeric) {
                return Err(wrong_separator_error(row, c));
            }
        }
    }
    Ok(())
}

fn wrong_separator_error(row: &Row<'_>, c: char) -> TableError {
    let found = Lookalike::of(c).map_or(format!("`{}`", c.escape_default()), |w| w.to_string());
    let wanted = row.separator.escape_ascii();
    let what = tr!(
        "too few cells: replace {found} with `{wanted}`, or put the key in quotes",
        "单元格太少：请把 {found} 换成 `{wanted}`，或者给键加上引号"
    );
    TableError::Line { line: row.line, what }
}

/// Parses the number in a cell. Returns `None` if the cell is empty.
fn parse_number_cell(row: &Row<'_>, column: Option<usize>) -> Result<Option<u64>, TableError> {
    let cell = column.map(|at| row.text(at)).filter(|cell| !cell.is_empty());
    let number = cell.map(|cell| whole_number(&cell)).transpose();
    number.map_err(|error| TableError::Line { line: row.line, what: error.to_string() })
}

/// Returns whether a row is named `total` or similar, and its numbers equal the sums of the rows
/// above it.
fn is_total(key: &str, keys: Option<u64>, bytes: Option<u64>, above: &KeyCounts) -> bool {
    const NAMES: [&str; 6] = ["total", "totals", "sum", "grand total", "合计", "总计"];
    let key = key.trim();
    if !NAMES.iter().any(|name| key.eq_ignore_ascii_case(name)) {
        return false;
    }
    let sum = above.tally.total();
    (keys.is_some() || bytes.is_some())
        && keys.is_none_or(|keys| keys == sum.keys)
        && bytes.is_none_or(|bytes| bytes == sum.bytes)
}
