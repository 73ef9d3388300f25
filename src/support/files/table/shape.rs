//! Detects the separator and the header of a table from its first rows.

use std::cmp::Reverse;
use std::io::Read;

use csv::{ByteRecord, ReaderBuilder};
use encoding_rs::Encoding;
use memchr::memrchr2;

use super::{LineEnds, Recorder, Row, Rows, SAMPLE_BYTES};
use crate::files::{lookalike, read::guess_encoding};

/// Number of rows to search for the header, since an export may have titles and notes above it.
const MAX_HEADER_ROW: usize = 10;
const SEPARATORS: [u8; 3] = *b",;\t";

/// The layout of a table, detected from its first rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shape {
    pub separator: u8,
    /// Whether a space follows each separator.
    pub padded: bool,
    /// The encoding of the names and numbers.
    pub(super) encoding: &'static Encoding,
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
    /// The names of the columns as they are typed, up to the last one that has a name.
    pub names: Vec<String>,
    /// Number of cells in the header.
    pub width: usize,
}

impl Shape {
    /// Returns the layout of a table that has this separator and no header.
    pub(super) fn new(start: &[u8], separator: u8) -> Shape {
        let encoding = guess_encoding(whole_lines(start));
        Shape { separator, padded: false, encoding, above: 0, fits: false, header: None }
    }

    /// Detects the layout from the first [`SAMPLE_BYTES`] of a table.
    ///
    /// A row counts as the header if, with any separator, it contains a name from `wanted[0]` and
    /// one other wanted name. On the first line or below a title, a name from `wanted[0]` is
    /// enough. Case and text in brackets are ignored.
    ///
    /// Without a header, uses the first separator for which all sampled rows pass `fits`, falling
    /// back to a comma. If the first line is `sep=;` or similar, only that separator is tried.
    pub fn of(start: &[u8], wanted: &[&[&str]], fits: impl Fn(&Row<'_>) -> bool) -> Shape {
        let declared = declared_separator(start);
        let separators: Vec<u8> = declared.map_or(SEPARATORS.to_vec(), |s| vec![s]);
        let plain = Shape::new(start, separators[0]);
        let start = whole_lines(start);
        let with_header = separators.iter().filter_map(|&separator| {
            find_header(start, &Shape { separator, ..plain.clone() }, wanted)
        });
        // Of the headers with the most wanted names, the first one wins.
        if let Some(found) = with_header.min_by_key(|shape| Reverse(shape.named_columns())) {
            return found;
        }
        let fallback = Shape { above: u64::from(declared.is_some()), ..plain };
        for separator in separators {
            let shape = Shape { separator, fits: true, ..fallback.clone() };
            if shape.all_fit(start, &fits) {
                return shape;
            }
        }
        fallback
    }

    /// Returns the layout whose header the caller `accepts`, whatever its names are. Only titles
    /// may stand above it: a single word, or a row with a phrase.
    pub fn with_any_header(
        &self,
        start: &[u8],
        wanted: &[&[&str]],
        accepts: impl Fn(&Header, Rows<&[u8]>) -> bool,
    ) -> Option<Shape> {
        let start = whole_lines(start);
        for separator in SEPARATORS {
            let mut rows = Shape { separator, padded: false, above: 0, ..self.clone() }.rows(start);
            for _ in 0..MAX_HEADER_ROW {
                let Ok(Some(row)) = rows.next_row() else { break };
                let shape = Shape::below(&row, wanted);
                if accepts(shape.header.as_ref()?, shape.rows(start)) {
                    return Some(shape);
                }
                let is_word = row.len() == 1 && !row.text(0).contains(':');
                if !is_word && !row.texts().any(|cell| cell.trim().contains(' ')) {
                    break;
                }
            }
        }
        None
    }

    /// Returns the layout of a table that has this row as its header.
    fn below(row: &Row<'_>, wanted: &[&[&str]]) -> Shape {
        let names: Vec<String> = row.texts().flat_map(|cell| names_in(&cell, wanted)).collect();
        let plain: Vec<String> = names.iter().map(|name| normalized_name(name)).collect();
        let columns = wanted.iter().map(|synonyms| position_of(synonyms, &plain)).collect();
        let width = names.len() + row.width() - row.len();
        Shape {
            separator: row.separator,
            padded: row.len() > 1 && row.texts().skip(1).all(|cell| cell.starts_with(' ')),
            encoding: row.encoding,
            above: row.line,
            fits: false,
            header: Some(Header { columns, names, width }),
        }
    }

    /// Returns a reader for the rows below the header.
    pub fn rows<R: Read>(&self, input: R) -> Rows<R> {
        let reader = ReaderBuilder::new()
            .delimiter(self.separator)
            .has_headers(false)
            .flexible(true)
            .buffer_capacity(SAMPLE_BYTES)
            .from_reader(Recorder { input, text: Vec::new(), taken: 0 });
        Rows {
            reader,
            record: ByteRecord::new(),
            shape: self.clone(),
            line_ends: LineEnds::default(),
        }
    }

    /// Returns the number of wanted columns that the header names.
    pub fn named_columns(&self) -> usize {
        self.header.as_ref().map_or(0, |header| header.columns.iter().flatten().count())
    }

    fn all_fit(&self, start: &[u8], fits: impl Fn(&Row<'_>) -> bool) -> bool {
        let mut rows = self.rows(start);
        let mut any = false;
        loop {
            match rows.next_row() {
                Ok(None) => return any,
                Ok(Some(row)) if fits(&row) => any = true,
                _ => return false,
            }
        }
    }
}

/// Returns the first [`SAMPLE_BYTES`] of a table, without a last line that may be incomplete.
fn whole_lines(start: &[u8]) -> &[u8] {
    let Some(sample) = start.get(..SAMPLE_BYTES) else { return start };
    &sample[..memrchr2(b'\n', b'\r', sample).unwrap_or(0)]
}

/// Parses a first line such as `sep=;`, the spreadsheet convention for declaring the separator.
fn declared_separator(start: &[u8]) -> Option<u8> {
    let line = start.split(|b| matches!(b, b'\r' | b'\n')).next()?;
    let line = line.strip_prefix(b"\"").and_then(|l| l.strip_suffix(b"\"")).unwrap_or(line);
    let (separator, prefix) = line.split_last()?;
    prefix.eq_ignore_ascii_case(b"sep=").then_some(*separator)
}

fn find_header(start: &[u8], plain: &Shape, wanted: &[&[&str]]) -> Option<Shape> {
    let separator = plain.separator;
    let mut rows = plain.rows(start);
    // A row with only one of the wanted names counts as the header only if it is the first row, or
    // if all rows above it are titles. Such a row looks the same with every separator, so accept it
    // only with the first separator, or with the one that a `sep=` line declares.
    let mut one_name_suffices =
        separator == SEPARATORS[0] || declared_separator(start) == Some(separator);
    for _ in 0..MAX_HEADER_ROW {
        let row = rows.next_row().ok()??;
        let shape = Shape::below(&row, wanted);
        let has_main_column = shape.header.as_ref()?.columns.first()?.is_some();
        if has_main_column && (shape.named_columns() > 1 || one_name_suffices) {
            return Some(shape);
        }
        one_name_suffices &= is_title(&row);
    }
    None
}

fn position_of(synonyms: &[&str], names: &[String]) -> Option<usize> {
    names.iter().position(|name| synonyms.contains(&name.as_str()))
}

/// Returns whether a row declares the separator, or is a single cell of several words.
fn is_title(row: &Row<'_>) -> bool {
    let first = normalized_name(&row.text(0));
    first.starts_with("sep=") || (row.len() == 1 && first.contains(' '))
}

/// Returns the name in a cell of a header, or several if a full-width separator joins a wanted name
/// to others.
fn names_in(text: &str, wanted: &[&[&str]]) -> Vec<String> {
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
pub fn normalized_name(cell: &str) -> String {
    let text = lookalike::normalized(cell).to_lowercase().replace(['_', '-'], " ");
    text.split(['(', '[']).next().unwrap_or("").trim().to_string()
}
