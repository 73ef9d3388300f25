//! The columns of the tables in a report.

use super::number;
use crate::lab::bounds::Sample;
use crate::lab::stats::{Difference, Interval, Summary};

/// A column that shows one statistic of a [`Summary`].
pub(super) struct Column {
    pub head: &'static str,
    /// The column's width in a text table, in characters.
    width: usize,
    tables: &'static [Table],
    pub cell: fn(&Summary, &Sample) -> String,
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
    Column { head: "n", width: 6, tables: &[Metrics, Points, Html], cell: |s, _| s.n.to_string() },
    Column { head: "median", width: 8, tables: &[Metrics, Points, Html], cell: |_, v| at(v, 0.5) },
    Column { head: "95% interval", width: 20, tables: &[Metrics, Points, Html],
             cell: |s, _| interval(s.median_interval) },
    Column { head: "p90", width: 8, tables: &[Metrics, Points, Html], cell: |_, v| at(v, 0.9) },
    Column { head: "95% interval", width: 20, tables: &[Metrics, Html],
             cell: |s, _| interval(s.p90_interval) },
    Column { head: "p99", width: 8, tables: &[Points, Html], cell: |_, v| at(v, 0.99) },
    Column { head: "max", width: 8, tables: &[Metrics, Points, Html], cell: |_, v| at(v, 1.0) },
    Column { head: "vs. first row, same seeds", width: 29, tables: &[Points, Html],
             cell: |s, _| s.difference.map_or_else(String::new, difference) },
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
    pub fn row(self, summary: &Summary, sample: &Sample) -> String {
        self.columns().map(|c| format!(" {:>1$}", (c.cell)(summary, sample), c.width)).collect()
    }
}

fn at(sample: &Sample, q: f64) -> String {
    sample.quantile(q).map_or_else(String::new, |value| value.to_string())
}

fn interval(i: Interval) -> String {
    let end = |x: f64| if x.is_nan() { "?".into() } else { number(x) };
    format!("({} .. {})", end(i.low), end(i.high))
}

fn difference(d: Difference) -> String {
    let sign = if d.median > 0.0 { "+" } else { "" };
    format!("{sign}{} {}", number(d.median), interval(d.interval))
}
