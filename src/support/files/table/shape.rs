//! Detects the separator and the header of a table from its first rows.

use std::cmp::Reverse;
use std::io::BufRead;

use memchr::memrchr;

use super::{Row, Rows, SAMPLE_BYTES, TableError};
use crate::support::files::{decode_lossy, lookalike};

/// Number of rows to search for the header, since an export may have titles and notes above it.
const MAX_HEADER_ROW: usize = 10;
const SEPARATORS: [u8; 3] = [b',', b';', b'\t'];

/// The layout of a table, detected from its first rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shape {
    pub separator: u8,
    /// Whether a space follows each separator.
    pub padded: bool,
    /// The number of the last line before the data. Zero if the data begins on the first line.
    pub above: u64,
    /// Whether all sampled rows passed the caller's check, for tables without a header.
    pub fits: bool,
    pub header: Option<Header>,
}

/// The row that names the columns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Header {
    /// The index of each wanted column in a row. `None` if the header does not name the column.
    pub columns: Vec<Option<usize>>,
    /// Number of cells in the header.
    pub width: usize,
}

impl Shape {
    /// Detects the layout from the first [`SAMPLE_BYTES`] of a table.
    ///
    /// A row counts as the header if, with any separator, it contains a name from `wanted[0]` and
    /// one other wanted name. On the first line or below a title, a name from `wanted[0]` is
    /// enough. Case and text in brackets are ignored.
    ///
    /// Without a header, uses the first separator for which all sampled rows pass `fits`, falling
    /// back to a comma. If the first line is `sep=;` or similar, only that separator is tried.
    pub fn of(start: &[u8], wanted: &[&[&str]], fits: impl Fn(&Row<'_>) -> bool) -> Shape {
        let start = &start[..start.len().min(SAMPLE_BYTES)];
        let declared = declared_separator(start);
        let separators: Vec<u8> = declared.map_or(SEPARATORS.to_vec(), |s| vec![s]);
        let with_header =
            separators.iter().filter_map(|&separator| find_header(start, separator, wanted));
        // Of the headers with the most wanted names, the first one wins.
        if let Some(found) = with_header.min_by_key(|shape| Reverse(shape.named_columns())) {
            return found;
        }
        let above = u64::from(declared.is_some());
        let fallback =
            Shape { separator: separators[0], padded: false, above, fits: false, header: None };
        for separator in separators {
            let shape = Shape { separator, fits: true, ..fallback.clone() };
            if shape.all_fit(start, &fits) {
                return shape;
            }
        }
        fallback
    }

    /// Returns a reader for the rows below the header.
    ///
    /// # Errors
    /// Same as [`Rows::next`].
    pub fn rows<R: BufRead>(&self, input: R) -> Result<Rows<R>, TableError> {
        let mut rows = Rows::new(input, self.separator, self.padded);
        while rows.line <= self.above && rows.read_row()? {}
        Ok(rows)
    }

    /// Returns the names of all columns as they are typed. Empty if there is no header.
    pub(crate) fn column_names(&self, start: &[u8], wanted: &[&[&str]]) -> Vec<String> {
        let mut rows = Rows::new(start, self.separator, false);
        let mut names = Vec::new();
        while self.header.is_some()
            && rows.line <= self.above
            && let Ok(Some(row)) = rows.next()
        {
            names = row.cells().flat_map(|cell| names_in(cell, wanted)).collect();
        }
        names
    }

    fn named_columns(&self) -> usize {
        self.header.as_ref().map_or(0, |header| header.columns.iter().flatten().count())
    }

    fn all_fit(&self, start: &[u8], fits: impl Fn(&Row<'_>) -> bool) -> bool {
        // The last line of a full sample may be incomplete.
        let whole = if start.len() < SAMPLE_BYTES {
            start.len()
        } else {
            memrchr(b'\n', start).unwrap_or(0)
        };
        let Ok(mut rows) = self.rows(&start[..whole]) else { return false };
        let mut any = false;
        loop {
            match rows.next() {
                Ok(None) => return any,
                Ok(Some(row)) if fits(&row) => any = true,
                _ => return false,
            }
        }
    }
}

/// Parses a first line such as `sep=;`, the spreadsheet convention for declaring the separator.
fn declared_separator(start: &[u8]) -> Option<u8> {
    let line = start.split(|b| matches!(b, b'\r' | b'\n')).next()?;
    let line = line.strip_prefix(b"\"").and_then(|l| l.strip_suffix(b"\"")).unwrap_or(line);
    let (separator, prefix) = line.split_last()?;
    prefix.eq_ignore_ascii_case(b"sep=").then_some(*separator)
}

fn find_header(start: &[u8], separator: u8, wanted: &[&[&str]]) -> Option<Shape> {
    let mut rows = Rows::new(start, separator, false);
    // A row with only one of the wanted names counts as the header only if it is the first row, or
    // if all rows above it are titles. Such a row looks the same with every separator, so accept it
    // only with the first separator, or with the one that a `sep=` line declares.
    let mut one_name_suffices =
        separator == SEPARATORS[0] || declared_separator(start) == Some(separator);
    for _ in 0..MAX_HEADER_ROW {
        let row = rows.next().ok()??;
        let typed = row.cells().flat_map(|cell| names_in(cell, wanted));
        let names: Vec<String> = typed.map(|name| normalized_name(&name)).collect();
        let columns: Vec<Option<usize>> =
            wanted.iter().map(|synonyms| position_of(synonyms, &names)).collect();
        let has_main_column = columns.first()?.is_some();
        let has_several = columns.iter().flatten().count() > 1;
        if has_main_column && (has_several || one_name_suffices) {
            let padded = row.len() > 1 && row.cells().skip(1).all(|cell| cell.starts_with(b" "));
            let trailing_empty_cells = row.width() - row.len();
            let header = Some(Header { columns, width: names.len() + trailing_empty_cells });
            return Some(Shape { separator, padded, above: rows.line - 1, fits: false, header });
        }
        one_name_suffices &= is_title(&row, &names);
    }
    None
}

fn position_of(synonyms: &[&str], names: &[String]) -> Option<usize> {
    names.iter().position(|name| synonyms.contains(&name.as_str()))
}

/// Returns whether a row declares the separator, or is a single cell of several words.
fn is_title(row: &Row<'_>, names: &[String]) -> bool {
    let Some(first) = names.first() else { return false };
    first.starts_with("sep=") || (row.len() == 1 && first.contains(' '))
}

/// Returns the name in a cell of a header, or several if a full-width separator joins a wanted name
/// to others.
fn names_in(cell: &[u8], wanted: &[&[&str]]) -> Vec<String> {
    let text = decode_lossy(cell);
    let parts: Vec<String> =
        text.split(lookalike::is_wide_separator).map(|part| part.trim().into()).collect();
    let is_wanted =
        |part: &String| wanted.iter().any(|names| names.contains(&normalized_name(part).as_str()));
    if parts.iter().any(is_wanted) && !text.contains(['(', '（']) {
        parts
    } else {
        vec![text.trim().into()]
    }
}

/// Normalises a column name, so that `Size (bytes)` equals `size`, and `Size in bytes` equals
/// `size_in_bytes`.
pub(crate) fn normalized_name(cell: &str) -> String {
    let text = lookalike::normalized(cell).to_lowercase().replace(['_', '-'], " ");
    text.split(['(', '[']).next().unwrap_or("").trim().to_string()
}
