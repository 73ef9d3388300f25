//! Reads CSV-like tables from spreadsheets and other tools. [`Shape::of`] detects the separator and
//! the header, then [`Rows`] returns one row at a time.
//!
//! Cells are bytes, because keys are. The crate `csv` splits them, and writes tables.

mod shape;

use std::borrow::Cow;
use std::io::{self, Read, Write};

use csv::ByteRecord;
use encoding_rs::Encoding;
use memchr::{memchr, memchr_iter};

use super::lookalike;
use engine::base::tr;

pub use super::number::whole_number;
pub use shape::normalized_name;
pub use shape::{Header, Shape};

/// Maximum length of a row in bytes. A spreadsheet allows 32,767 characters per cell.
pub const MAX_ROW_BYTES: usize = 16 << 20;

/// Maximum number of cells in a row. Spreadsheets have the same limit.
pub const MAX_CELLS: usize = 16_384;

/// Number of bytes sampled to detect a table's [`Shape`].
pub const SAMPLE_BYTES: usize = 64 << 10;

/// Why reading a table stopped.
#[derive(Debug, thiserror::Error)]
pub enum TableError {
    #[error("{}", super::os_error(.0))]
    Io(#[from] io::Error),
    /// An error on a specific line, numbered from 1.
    #[error("{}", tr!("line {}: {}", "第 {} 行：{}", .line, .what))]
    Line { line: u64, what: String },
}

/// Reads a table row by row and skips empty rows.
pub struct Rows<R> {
    reader: csv::Reader<Recorder<R>>,
    record: ByteRecord,
    shape: Shape,
    line_ends: LineEnds,
}

/// Counts lines that end with LF, CR or both. `csv` only counts LFs, and not those of empty lines
/// above a row.
#[derive(Default)]
struct LineEnds {
    feeds: usize,
    returns: usize,
}

impl LineEnds {
    /// Returns the number of the line on which a row begins, and counts the line ends in its text.
    fn pass(&mut self, above: &[u8], row: &[u8]) -> u64 {
        self.count(above);
        let line = 1 + self.feeds.max(self.returns);
        self.count(row);
        line as u64
    }

    fn count(&mut self, text: &[u8]) {
        self.feeds += memchr_iter(b'\n', text).count();
        self.returns += memchr_iter(b'\r', text).count();
    }
}

#[derive(Clone, Copy)]
pub struct Row<'a> {
    /// The line number on which the row begins, starting at 1.
    pub line: u64,
    /// Whether any cell was quoted.
    pub quoted: bool,
    pub separator: u8,
    padded: bool,
    encoding: &'static Encoding,
    record: &'a ByteRecord,
}

impl<'a> Row<'a> {
    /// Returns the number of cells, excluding trailing empty ones.
    #[allow(clippy::len_without_is_empty)]
    pub fn len(&self) -> usize {
        let is_filled = |&at: &usize| self.get(at).is_some_and(|cell| !cell.is_empty());
        (0..self.width()).rfind(is_filled).map_or(0, |at| at + 1)
    }

    /// Returns the number of cells, including trailing empty ones.
    pub fn width(&self) -> usize {
        self.record.len()
    }

    pub fn get(&self, at: usize) -> Option<&'a [u8]> {
        Some(match self.record.get(at)? {
            [b' ', b'"', cell @ .., b'"'] | [b' ', cell @ ..] if self.padded && at > 0 => cell,
            cell => cell,
        })
    }

    /// Returns a cell as text, which is empty if the row is too short.
    pub fn text(&self, at: usize) -> Cow<'a, str> {
        self.encoding.decode_without_bom_handling(self.get(at).unwrap_or_default()).0
    }

    /// Returns the texts of the cells up to the last non-empty one.
    pub fn texts(self) -> impl Iterator<Item = Cow<'a, str>> {
        (0..self.len()).map(move |at| self.text(at))
    }
}

impl<R: Read> Rows<R> {
    /// Returns the next row, or `None` at the end.
    ///
    /// # Errors
    /// Fails if the input cannot be read, if a row exceeds [`MAX_ROW_BYTES`] or [`MAX_CELLS`], or
    /// if its quoting is malformed.
    pub fn next_row(&mut self) -> Result<Option<Row<'_>>, TableError> {
        loop {
            let start = self.reader.position().byte();
            let is_row = self.reader.read_byte_record(&mut self.record).map_err(io_error)?;
            let len = (self.reader.position().byte() - start) as usize;
            let text = self.reader.get_mut().take_text(len);
            let empty_lines = text.iter().take_while(|byte| matches!(byte, b'\r' | b'\n')).count();
            let (above, text) = text.split_at(empty_lines);
            let line = self.line_ends.pass(above, text);
            let in_line = |what| TableError::Line { line, what };
            check_limits(len, &self.record).map_err(in_line)?;
            if !is_row {
                return Ok(None);
            }
            let Shape { separator, padded, encoding, .. } = self.shape;
            let quoted = check_quotes(text, &self.record, padded).map_err(in_line)?;
            // `""` is one empty cell, whereas `;;;` is an empty row.
            let is_empty = self.record.as_slice().trim_ascii().is_empty()
                && !(quoted && self.record.len() == 1);
            if !is_empty && line > self.shape.above {
                let record = &self.record;
                return Ok(Some(Row { line, quoted, separator, padded, encoding, record }));
            }
        }
    }
}

/// Writes a row. Unlike `csv`'s own conversion, the error keeps its kind, such as a broken pipe.
pub fn write_row(
    table: &mut csv::Writer<impl Write>,
    cells: impl IntoIterator<Item: AsRef<[u8]>>,
) -> io::Result<()> {
    table.write_record(cells).map_err(io_error)
}

fn io_error(error: csv::Error) -> io::Error {
    match error.into_kind() {
        csv::ErrorKind::Io(error) => error,
        other => io::Error::other(format!("{other:?}")),
    }
}

/// Keeps the text of a row as it is in the file, and cuts off an endless one.
struct Recorder<R> {
    input: R,
    text: Vec<u8>,
    /// The number of bytes of `text` that belong to earlier rows.
    taken: usize,
}

impl<R> Recorder<R> {
    fn take_text(&mut self, len: usize) -> &[u8] {
        self.taken += len;
        &self.text[self.taken - len..self.taken]
    }
}

impl<R: Read> Read for Recorder<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        self.text.drain(..std::mem::take(&mut self.taken));
        let len = if self.text.len() > MAX_ROW_BYTES { 0 } else { self.input.read(out)? };
        self.text.extend_from_slice(&out[..len]);
        Ok(len)
    }
}

fn check_limits(len: usize, record: &ByteRecord) -> Result<(), String> {
    if record.len() > MAX_CELLS {
        return Err(tr!(
            "more than {MAX_CELLS} cells in one row; each row needs its own line",
            "一行中的单元格超过 {MAX_CELLS} 个，每条记录应各占一行"
        ));
    }
    if len > MAX_ROW_BYTES {
        return Err(tr!(
            "a row of more than {} MiB: each row needs its own line, and each quote its end",
            "一行超过了 {} MiB：每条记录应各占一行，引号都要闭合",
            MAX_ROW_BYTES >> 20
        ));
    }
    Ok(())
}

/// Compares the cells of a row with its text, and returns whether any is quoted. `csv` accepts all
/// quotes, so one that is never closed would silently swallow the rows below it.
fn check_quotes(mut text: &[u8], record: &ByteRecord, padded: bool) -> Result<bool, String> {
    let mut quoted = false;
    for cell in record {
        if text.starts_with(b"\"") {
            quoted = true;
            text = skip_quoted(text, cell).ok_or_else(|| quote_error(text))?;
        } else if padded
            && let Some(rest) = cell.strip_prefix(b" \"")
            && memchr(b'"', rest).is_none_or(|end| end + 1 < rest.len())
        {
            // After a space, `csv` takes a quote for text, and splits the cell at a separator.
            return Err(quote_error(text));
        } else {
            text = text.get(cell.len()..).unwrap_or_default();
        }
        text = text.get(1..).unwrap_or_default();
    }
    Ok(quoted)
}

/// Returns the rest of a text that begins with the cell in quotes.
fn skip_quoted<'a>(mut text: &'a [u8], cell: &[u8]) -> Option<&'a [u8]> {
    for part in cell.split(|&byte| byte == b'"') {
        text = text.strip_prefix(b"\"")?.strip_prefix(part)?.strip_prefix(b"\"")?;
    }
    Some(text)
}

fn quote_error(text: &[u8]) -> String {
    let what = tr!(
        "a quote is never closed, or does not stand directly beside the separator; inside a \
         quoted cell, write a quote twice",
        "引号没有闭合，或者没有紧挨着分隔符；单元格内的引号要连写两个，并给整个单元格加上引号"
    );
    lookalike::with_fix(what, String::from_utf8_lossy(text).lines().next().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use engine::base::Error;
    use testkit::fuzz;

    const WANTED: [&[&str]; 3] = [&["node"], &["host"], &["rack"]];

    /// Formats each row as its line number followed by its cells, separated by `|`.
    fn read(text: &[u8]) -> Result<Vec<String>, Error> {
        let shape = Shape::of(text, &WANTED, |row| row.width() > 1);
        let mut rows = shape.rows(text);
        let mut found = Vec::new();
        while let Some(row) = rows.next_row().map_err(|e| e.to_string())? {
            let cells = (0..row.len()).filter_map(|at| row.get(at));
            let cells: Vec<String> = cells.map(|c| c.escape_ascii().to_string()).collect();
            found.push(format!("{} {}", row.line, cells.join("|")));
        }
        Ok(found)
    }

    #[test]
    fn reads_the_same_table_in_every_format() {
        for text in [
            "Node,Host,Rack\na,db 1,r\nb,,r2\n",
            "node;host;rack\na;db 1;r\nb;;r2\n;;\n;;\n",
            "NODE\tHost (name)\tRack\t\r\na\tdb 1\tr\t\r\nb\t\tr2\t\r\n",
            "\"Node\";\"Host\";\"Rack\"\n\"a\";\"db 1\";\"r\"\n\"b\";\"\";\"r2\"",
            "node,host,rack\ra,db 1,r\rb,,r2\r",
            "node, host, rack\na, \"db 1\", r\nb, , r2\n",
        ] {
            assert_eq!(read(text.as_bytes()).unwrap(), ["2 a|db 1|r", "3 b||r2"], "{text}");
        }
        let above = "sep=;\nHosts of June;;\n;;\nNode;Host;Rack\na;db 1;r\n";
        assert_eq!(read(above.as_bytes()).unwrap(), ["5 a|db 1|r"]);
        assert_eq!(read(b"a;1\nb;2\n").unwrap(), ["1 a|1", "2 b|2"], "no header");
        assert_eq!(read(b"a;1\nb\n").unwrap(), ["1 a;1", "2 b"], "not a table of semicolons");
    }

    #[test]
    fn quoted_cells_may_contain_any_bytes() {
        let got = read(b"a,\"say \"\"x\"\"\",\xff\n\n\"\"\n\"b\nc\",d\ne").unwrap();
        assert_eq!(got, [r#"1 a|say \"x\"|\xff"#, "3 ", r"4 b\nc|d", "6 e"]);
    }

    #[test]
    fn reports_the_line_of_wrong_quotes_and_endless_rows() {
        let says = |text: &[u8]| read(text).unwrap_err();
        for text in [
            "a,1\nb,\"2\nc,3\n",
            "a,1\r\n\"b,2\r\nc,\"3\r\n",
            "\n\"b\"c\"\",\"d\"\n",
            "node, host\na, \"b, c\"\n",
        ] {
            let error = says(text.as_bytes()).to_string();
            assert!(error.starts_with("line 2: a quote is never closed"), "{text}: {error}");
        }
        assert!(
            says(&vec![b'x'; MAX_ROW_BYTES + SAMPLE_BYTES])
                .to_string()
                .starts_with("line 1: a row of more than 16 MiB")
        );
        assert!(
            says(&vec![b','; MAX_CELLS + 1])
                .to_string()
                .starts_with("line 1: more than 16384 cells")
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(fuzz::cases(300)))]

        #[test]
        fn what_is_written_in_quotes_is_read_back(cells in prop::collection::vec("x[a\";,\n\r\t]{0,5}", 1..5)) {
            let quoted: Vec<String> = cells.iter().map(|c| format!("\"{}\"", c.replace('"', "\"\""))).collect();
            for separator in *b",;\t" {
                let text = quoted.join(&char::from(separator).to_string());
                let mut rows = Shape::new(b"", separator).rows(text.as_bytes());
                let row = rows.next_row().unwrap().unwrap();
                prop_assert!(row.texts().eq(cells.iter().map(String::as_str)));
            }
        }
    }
}
