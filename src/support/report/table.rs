//! Tables that fit the screen.
//!
//! A table that is too wide first wraps its titles and its text. If that is not enough, the columns
//! that are left over form another table below, which repeats the first column.

use super::wrap::{self, width};
use super::{INDENT, Screen, Tone};
use crate::files::printable;

const GAP: &str = "  ";
/// Text is not wrapped to fewer columns than this.
const MIN_TEXT_WIDTH: usize = 24;

#[derive(Clone, Debug)]
pub struct Column {
    title: String,
    is_right_aligned: bool,
    /// The number of columns to which its cells may be wrapped. `None` if they never are.
    narrowest: Option<usize>,
}

impl Column {
    /// A column of text. Its cells may be wrapped.
    pub fn left(title: impl Into<String>) -> Column {
        Column { title: title.into(), is_right_aligned: false, narrowest: Some(MIN_TEXT_WIDTH) }
    }

    /// A column of a few words, which gives way rather than let the table be split.
    pub fn narrow(title: impl Into<String>, narrowest: usize) -> Column {
        Column { narrowest: Some(narrowest), ..Column::left(title) }
    }

    /// A column of names or bars. Its cells are never wrapped.
    pub fn fixed(title: impl Into<String>) -> Column {
        Column { title: title.into(), is_right_aligned: false, narrowest: None }
    }

    /// A column of numbers or times. Its cells are never wrapped.
    pub fn right(title: impl Into<String>) -> Column {
        Column { title: title.into(), is_right_aligned: true, narrowest: None }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Cell {
    text: String,
    tone: Tone,
}

impl Cell {
    pub fn new(tone: Tone, text: impl AsRef<str>) -> Cell {
        Cell { text: printable(text.as_ref()).replace(['\n', '\t'], " "), tone }
    }
}

impl<T: AsRef<str>> From<T> for Cell {
    fn from(text: T) -> Cell {
        Cell::new(Tone::Plain, text)
    }
}

/// Rows of cells. If no column has a title, there is no header. A newline in a title starts a
/// new line.
#[derive(Clone, Debug)]
pub struct Table {
    columns: Vec<Column>,
    header: Vec<Cell>,
    rows: Vec<Vec<Cell>>,
    /// Each with the number of rows above it.
    notes: Vec<(usize, String)>,
}

/// A column's place in the table, and the room that it gets and needs.
#[derive(Clone, Copy)]
struct ColumnWidth {
    index: usize,
    room: usize,
    min: usize,
}

/// Where a cell stands in a row that has more lines than the cell.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Align {
    Top,
    Bottom,
}

impl Table {
    pub fn new(columns: impl IntoIterator<Item = Column>) -> Table {
        let columns: Vec<Column> = columns.into_iter().collect();
        let title =
            |column: &Column| Cell { text: printable(&column.title).into(), tone: Tone::Dim };
        let header = columns.iter().map(title).collect();
        Table { columns, header, rows: Vec::new(), notes: Vec::new() }
    }

    /// Adds a row. Missing cells are empty.
    pub fn row(&mut self, cells: impl IntoIterator<Item = impl Into<Cell>>) {
        let mut row: Vec<Cell> = cells.into_iter().map(Into::into).collect();
        debug_assert!(row.len() <= self.columns.len(), "more cells than columns");
        row.resize(self.columns.len(), Cell::default());
        self.rows.push(row);
    }

    /// Adds a sentence below the last row, across all columns.
    pub fn note(&mut self, text: impl AsRef<str>) {
        self.notes.push((self.rows.len(), printable(text.as_ref()).into()));
    }

    /// Returns no lines if there are no rows.
    pub(super) fn lines(&self, screen: Screen) -> Vec<String> {
        let mut lines = Vec::new();
        if self.rows.is_empty() {
            return lines;
        }
        let mut notes = self.notes.iter().peekable();
        for mut group in self.column_groups(screen.width) {
            shrink(&mut group, screen.width);
            if !lines.is_empty() {
                lines.push(String::new());
            }
            if self.header.iter().any(|title| !title.text.is_empty()) {
                lines.extend(self.row_lines(&self.header, &group, Align::Bottom, screen));
            }
            for (count, row) in (1..).zip(&self.rows) {
                lines.extend(self.row_lines(row, &group, Align::Top, screen));
                while let Some((_, note)) = notes.next_if(|(above, _)| *above == count) {
                    let indent = INDENT.repeat(2);
                    lines.extend(wrap::wrap_hanging(note, screen.width, &indent, &indent));
                }
            }
        }
        lines
    }

    /// Splits the columns into groups that can be fitted to `room`. Empty columns are left out.
    fn column_groups(&self, room: usize) -> Vec<Vec<ColumnWidth>> {
        let all = (0..self.columns.len()).map(|index| self.measure(index));
        let mut groups: Vec<Vec<ColumnWidth>> = Vec::new();
        let mut group: Vec<ColumnWidth> = Vec::new();
        for column in all.filter(|column| column.room > 0) {
            let needed = total_width(group.iter().chain([&column]).map(|column| column.min));
            if needed > room && group.len() > 1 {
                let first = group[0];
                groups.push(std::mem::replace(&mut group, vec![first]));
            }
            group.push(column);
        }
        groups.push(group);
        groups
    }

    fn measure(&self, index: usize) -> ColumnWidth {
        let title = &self.header[index].text;
        let widest = self.rows.iter().map(|row| width(&row[index].text)).max().unwrap_or(0);
        let column = &self.columns[index];
        let least = column.narrowest.map_or(widest, |narrowest| widest.min(narrowest));
        let title_width = title.lines().map(width).max().unwrap_or(0);
        let room = widest.max(title_width);
        // A line of a title takes about two lines at most.
        let widest_word = title.lines().map(wrap::widest_word).max().unwrap_or(0);
        let least_for_title = widest_word.max(title_width.div_ceil(2));
        ColumnWidth { index, room, min: least.max(least_for_title) }
    }

    fn row_lines(
        &self,
        row: &[Cell],
        group: &[ColumnWidth],
        align: Align,
        screen: Screen,
    ) -> Vec<String> {
        let mut cells: Vec<Vec<String>> = Vec::new();
        for column in group {
            let lines = row[column.index].text.split('\n');
            cells.push(lines.flat_map(|line| wrap::wrap_cell(line, column.room)).collect());
        }
        let height = cells.iter().map(Vec::len).max().unwrap_or(0);
        for cell in &mut cells {
            let missing = height - cell.len();
            cell.resize(height, String::new());
            if align == Align::Bottom {
                cell.rotate_right(missing);
            }
        }
        let mut lines = Vec::new();
        for y in 0..height {
            let mut texts = Vec::new();
            for (column, cell) in group.iter().zip(&cells) {
                let text = screen.paint(row[column.index].tone, &cell[y]);
                let padding = " ".repeat(column.room.saturating_sub(width(&cell[y])));
                let is_right_aligned = self.columns[column.index].is_right_aligned;
                texts.push(if is_right_aligned { padding + &text } else { text + &padding });
            }
            lines.push(format!("{INDENT}{}", texts.join(GAP)).trim_end().to_string());
        }
        lines
    }
}

/// Returns the width of a table whose columns have these widths.
fn total_width(columns: impl Iterator<Item = usize>) -> usize {
    let with_gaps: usize = columns.map(|room| room + GAP.len()).sum();
    (INDENT.len() + with_gaps).saturating_sub(GAP.len())
}

/// Takes room from the columns that can spare the most, until the table fits.
fn shrink(group: &mut [ColumnWidth], room: usize) {
    for column in &mut *group {
        column.room = column.room.min(room).max(column.min);
    }
    while total_width(group.iter().map(|column| column.room)) > room {
        match group.iter_mut().max_by_key(|column| column.room - column.min) {
            Some(column) if column.room > column.min => column.room -= 1,
            _ => return,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::report::Styles;

    fn lines(table: &Table, width: usize) -> Vec<String> {
        table.lines(Screen { width, styles: Styles::None })
    }

    #[test]
    fn aligns_wide_characters() {
        let mut table = Table::new([Column::left("客户端"), Column::right("lost writes")]);
        table.row(["app", "1,144"]);
        assert_eq!(lines(&table, 80), ["  客户端  lost writes", "  app           1,144"]);
    }

    #[test]
    fn a_title_may_have_two_lines() {
        let mut table = Table::new(["outage\nmedian", "max"].map(Column::right));
        table.row(["8 s", "9 s"]);
        assert_eq!(lines(&table, 80), ["  outage", "  median  max", "     8 s  9 s"]);
    }

    #[test]
    fn wraps_text_under_itself() {
        let mut table = Table::new([Column::right(""), Column::left("")]);
        table.row(["23.4 s", "n2 marks n1 FAIL, and all masters refuse writes"]);
        let expected = ["  23.4 s  n2 marks n1 FAIL, and all", "          masters refuse writes"];
        assert_eq!(lines(&table, 36), expected);
    }

    #[test]
    fn continues_below_when_the_columns_do_not_fit() {
        let titles = ["client", "lost writes", "acknowledged"];
        let mut table = Table::new(titles.map(Column::right));
        table.row(["app", "0", "5,320"]);
        let expected = [
            "  client  lost writes",
            "     app            0",
            "",
            "  client  acknowledged",
            "     app         5,320",
        ];
        assert_eq!(lines(&table, 24), expected);
        let expected = [
            "            lost",
            "  client  writes  acknowledged",
            "     app       0         5,320",
        ];
        assert_eq!(lines(&table, 30), expected);
    }
}
