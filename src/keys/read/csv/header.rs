//! Tells a table with a header from a list whose keys contain commas, and finds its keys.

use super::COLUMNS;
use engine::base::{listed, tr};
use support::table::{Header, Rows, Shape, TableError, normalized_name, whole_number};

/// The number of rows that decide whether the row above them is a header.
const SAMPLED_ROWS: usize = 100;

/// Detects the columns of a table. Without a header, they are key, count and bytes.
pub fn detect_shape(start: &[u8]) -> Shape {
    let known = known_shape(start);
    if known.named_columns() > 1 {
        return known;
    }
    if let Some(shape) = known.with_any_header(start, &COLUMNS, is_header) {
        return shape;
    }
    if known.header.is_some() || known.fits {
        return known;
    }
    // With the wrong separator, each whole row would be a key.
    let has_tabs = start.contains(&b'\t');
    Shape::of(start, &COLUMNS, |row| row.width() > 1 || has_tabs && row.separator == b'\t')
}

/// Returns whether a list is a table with a header.
pub fn has_header(start: &[u8]) -> bool {
    let known = known_shape(start);
    if known.named_columns() > 1 {
        let rows = sample(known.rows(start));
        let with_cells = rows.iter().filter(|row| row.len() > 1).count();
        // One line alone may be a reply of `redis-cli --csv`.
        return with_cells * 2 >= rows.len() && (with_cells > 0 || !start.starts_with(b"\""));
    }
    known.with_any_header(start, &COLUMNS, is_header).is_some()
}

/// Returns whether each line of a list could be a key with its count.
pub fn could_be_table(start: &[u8]) -> bool {
    known_shape(start).fits
}

fn known_shape(start: &[u8]) -> Shape {
    Shape::of(start, &COLUMNS, |row| {
        (2..=3).contains(&row.width())
            && row.texts().skip(1).all(|cell| cell.is_empty() || whole_number(&cell).is_ok())
    })
}

/// Returns whether a row of unknown names is a header. Nearly all rows below must have its width.
/// It also needs an index, a name for keys, or a name above a column of numbers or keys.
fn is_header(header: &Header, rows: Rows<&[u8]>) -> bool {
    let names = &header.names;
    let has_index = names.first().is_some_and(|name| is_index(name));
    if names.len() < 2 || !(has_index || names.iter().all(|name| is_name(name))) {
        return false;
    }
    let mut rows = sample(rows);
    let all = rows.len();
    rows.retain(|row| (names.len()..=header.width).contains(&row.len()));
    let repeats_name = |row: &Vec<String>| row.iter().zip(names).any(|(cell, name)| cell == name);
    if rows.len() * 4 < all * 3 || rows.iter().all(repeats_name) {
        return false;
    }
    let has_no_names = |at: usize| rows.iter().all(|row| !is_name(&row[at]));
    has_index
        || header.columns[0].is_some()
        || (rows.len() > 1 && (0..names.len()).any(has_no_names))
}

fn sample(mut rows: Rows<&[u8]>) -> Vec<Vec<String>> {
    let mut sample = Vec::new();
    while sample.len() < SAMPLED_ROWS
        && let Ok(Some(row)) = rows.next_row()
    {
        sample.push((0..row.width()).map(|at| row.text(at).trim().into()).collect());
    }
    sample
}

/// Returns whether a cell could name a column, unlike a number or a key such as `user:1`.
fn is_name(cell: &str) -> bool {
    cell.starts_with(char::is_alphabetic) && !cell.contains([':', '{', '='])
}

/// pandas writes its index without a name, and calls it `Unnamed: 0` after reading it again.
fn is_index(name: &str) -> bool {
    name.is_empty() || name.starts_with("Unnamed: ")
}

/// Returns the position of the keys: the column `key`, one with a similar name, or the only one
/// beside an index that counts the rows.
pub fn key_column(shape: &Shape, header: &Header, start: &[u8]) -> Result<usize, TableError> {
    let names = &header.names;
    let exact = names.iter().position(|name| normalized_name(name) == "key");
    if let Some(column) = exact.or(header.columns[0]) {
        return Ok(column);
    }
    let is_numbered = sample(shape.rows(start)).iter().all(|row| whole_number(&row[0]).is_ok());
    if names.len() == 2 && is_index(&names[0]) && is_numbered && shape.named_columns() == 0 {
        return Ok(1);
    }
    let mut shown = Vec::new();
    for name in names {
        shown.push(if name.is_empty() {
            tr!("one without a name", "一个无名列")
        } else {
            format!("`{name}`")
        });
    }
    let what = tr!(
        "the columns of this table are {}: rename the one with the keys to `key`; --raw treats \
         each line as a key",
        "这个表格的列是 {}：请把键所在的列改名为 `key`；--raw 会把每一行当作一个键",
        listed(&shown)
    );
    Err(TableError::Line { line: shape.above, what })
}
