//! The columns of the tables in a report.

use super::number;
use crate::lab::stats::{Difference, Interval, Summary};

/// A column that shows one statistic of a [`Summary`].
pub(super) struct Column {
    pub head: &'static str,
    /// The column's width in a text table, in characters.
    width: usize,
    tables: &'static [Table],
    pub cell: fn(&Summary) -> String,
}

/// The kinds of tables in which a column can appear.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Table {
    /// Text, one row per metric.
    Metrics,
    /// Text, one row per point of a grid.
    Points,
    /// HTML, one row per point of a grid.
    Html,
}

use Table::{Html, Metrics, Points};

#[rustfmt::skip]
const COLUMNS: &[Column] = &[
    Column { head: "n", width: 6, tables: &[Metrics, Points, Html], cell: |s| s.n.to_string() },
    Column { head: "median", width: 8, tables: &[Metrics, Points, Html], cell: |s| number(s.median) },
    Column { head: "95% interval", width: 20, tables: &[Metrics, Points, Html], cell: |s| interval(s.median_interval) },
    Column { head: "p90", width: 8, tables: &[Metrics, Points, Html], cell: |s| number(s.p90) },
    Column { head: "95% interval", width: 20, tables: &[Metrics, Html], cell: |s| interval(s.p90_interval) },
    Column { head: "p99", width: 8, tables: &[Points, Html], cell: |s| number(s.p99) },
    Column { head: "max", width: 8, tables: &[Metrics, Points, Html], cell: |s| number(s.max) },
    Column { head: "vs. first row, same seeds", width: 29, tables: &[Points, Html], cell: |s| s.difference.map_or_else(String::new, difference) },
];

impl Table {
    pub fn columns(self) -> impl Iterator<Item = &'static Column> {
        COLUMNS.iter().filter(move |c| c.tables.contains(&self))
    }

    /// Returns the heading line of a text table.
    pub fn heads(self) -> String {
        self.columns().map(|c| format!(" {:>1$}", c.head, c.width)).collect()
    }

    /// Returns one row of a text table.
    pub fn row(self, s: &Summary) -> String {
        self.columns().map(|c| format!(" {:>1$}", (c.cell)(s), c.width)).collect()
    }
}

fn interval(i: Interval) -> String {
    format!("({} .. {})", number(i.low), number(i.high))
}

fn difference(d: Difference) -> String {
    let sign = if d.median > 0.0 { "+" } else { "" };
    format!("{sign}{} {}", number(d.median), interval(d.interval))
}
