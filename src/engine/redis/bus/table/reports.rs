//! Failure reports: which nodes say that a node is failing, and when they last said so.

use std::num::NonZeroU32;

use crate::redis::bus::node::Node;

/// When the base time has to move, it is set this long before the new report. That leaves room for
/// earlier times, in case the clock is set back.
const ROOM_BEFORE_MS: u64 = 1 << 31;

/// The time of a report, in ms after [`Reports::base_ms`].
type Offset = NonZeroU32;

/// All failure reports known to one node, as a matrix with a line for each reporter and a column
/// for each suspect.
///
/// When hundreds of masters fail together, every node has a report from each of the others about
/// each of them. That is most of the memory of such a run, so a report takes only four bytes.
#[derive(Clone, Debug, Default)]
pub(super) struct Reports {
    /// For each row of the node table, the column that has the reports about it.
    columns: Vec<Option<u16>>,
    suspects: Vec<Suspect>,
    free_columns: Vec<u16>,
    /// For each row of the node table, when that node last reported each suspect.
    lines: Vec<Vec<Option<Offset>>>,
    base_ms: u64,
}

#[derive(Clone, Copy, Debug)]
struct Suspect {
    node: Node,
    reports: u32,
    /// No report about the node is older than this.
    oldest_ms: u64,
}

impl Reports {
    fn column(&self, about: Node) -> Option<usize> {
        self.columns.get(about.index())?.map(usize::from)
    }

    /// Returns the number of reports about the node, including expired ones.
    pub fn count(&self, about: Node) -> u32 {
        self.column(about).map_or(0, |column| self.suspects[column].reports)
    }

    /// Returns the nodes that have reported this one at `time_ms` or later.
    pub fn reporters_since(&self, about: Node, time_ms: u64) -> Vec<Node> {
        let Some(column) = self.column(about) else { return Vec::new() };
        let mut reporters = Vec::new();
        for (reporter, line) in self.lines.iter().enumerate() {
            if let Some(&Some(offset)) = line.get(column)
                && self.base_ms + u64::from(offset.get()) >= time_ms
            {
                reporters.push(Node::at(reporter));
            }
        }
        reporters
    }

    /// Adds or renews a report. Returns true if it is new.
    pub fn add(&mut self, about: Node, by: Node, at_ms: u64) -> bool {
        let column = self.column(about).unwrap_or_else(|| self.add_suspect(about, at_ms));
        let offset = self.offset_of(at_ms);
        if self.lines.len() <= by.index() {
            self.lines.resize(by.index() + 1, Vec::new());
        }
        let line = &mut self.lines[by.index()];
        if line.len() <= column {
            // A node that reports one suspect usually reports most of the others, too.
            let length = (column + 1).next_multiple_of(if column < 8 { 8 } else { 64 });
            line.reserve_exact(length - line.len());
            line.resize(length, None);
        }
        let is_new = line[column].replace(offset).is_none();
        let suspect = &mut self.suspects[column];
        suspect.reports += u32::from(is_new);
        suspect.oldest_ms = suspect.oldest_ms.min(at_ms);
        is_new
    }

    /// Returns true if there was such a report.
    pub fn remove(&mut self, about: Node, by: Node) -> bool {
        let Some(column) = self.column(about) else { return false };
        let cell = self.lines.get_mut(by.index()).and_then(|line| line.get_mut(column));
        let existed = cell.and_then(Option::take).is_some();
        if existed {
            self.subtract_one(column);
        }
        existed
    }

    /// Removes the reports about the node that are older than `time_ms`.
    pub fn remove_before(&mut self, about: Node, time_ms: u64) {
        let Some(column) = self.column(about) else { return };
        if self.suspects[column].oldest_ms >= time_ms {
            return;
        }
        let mut oldest_ms = u64::MAX;
        for reporter in 0..self.lines.len() {
            let Some(&Some(offset)) = self.lines[reporter].get(column) else { continue };
            let at_ms = self.base_ms + u64::from(offset.get());
            if at_ms < time_ms {
                self.lines[reporter][column] = None;
                self.subtract_one(column);
            } else {
                oldest_ms = oldest_ms.min(at_ms);
            }
        }
        self.suspects[column].oldest_ms = oldest_ms;
    }

    pub fn remove_all_about(&mut self, about: Node) {
        self.remove_before(about, u64::MAX);
    }

    pub fn remove_all_by(&mut self, reporter: Node) {
        let Some(line) = self.lines.get_mut(reporter.index()) else { return };
        for (column, cell) in std::mem::take(line).into_iter().enumerate() {
            if cell.is_some() {
                self.subtract_one(column);
            }
        }
    }

    fn subtract_one(&mut self, column: usize) {
        let suspect = &mut self.suspects[column];
        suspect.reports -= 1;
        if suspect.reports == 0 {
            self.columns[suspect.node.index()] = None;
            self.free_columns.push(column as u16);
        }
    }

    /// Returns the new suspect's column.
    fn add_suspect(&mut self, node: Node, at_ms: u64) -> usize {
        let suspect = Suspect { node, reports: 0, oldest_ms: at_ms };
        let column = self.free_columns.pop().map_or(self.suspects.len(), usize::from);
        match self.suspects.get_mut(column) {
            Some(free) => *free = suspect,
            None => self.suspects.push(suspect),
        }
        if self.columns.len() <= node.index() {
            self.columns.resize(node.index() + 1, None);
        }
        self.columns[node.index()] = Some(column as u16);
        column
    }

    /// Converts a time to an offset. If it is out of reach, moves the base time first.
    fn offset_of(&mut self, at_ms: u64) -> Offset {
        if at_ms <= self.base_ms || at_ms - self.base_ms > u64::from(u32::MAX) {
            let base_ms = at_ms.saturating_sub(ROOM_BEFORE_MS);
            for offset in self.lines.iter_mut().flatten().flatten() {
                let time_ms = self.base_ms + u64::from(offset.get());
                *offset = clamped(time_ms.saturating_sub(base_ms));
            }
            self.base_ms = base_ms;
        }
        clamped(at_ms - self.base_ms)
    }

    /// # Panics
    /// If a suspect's count differs from the number of its reports.
    pub fn check_counts(&self) {
        for (column, suspect) in self.suspects.iter().enumerate() {
            let cells = self.lines.iter().filter_map(|line| *line.get(column)?);
            assert_eq!(suspect.reports as usize, cells.count(), "reports about {suspect:?}");
        }
    }
}

fn clamped(ms: u64) -> Offset {
    Offset::new(u32::try_from(ms).unwrap_or(u32::MAX)).unwrap_or(Offset::MIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_reports_until_they_expire_or_are_removed() {
        let mut all = Reports::default();
        let [a, b, c] = [7, 9, 8].map(Node::at);
        let [x, y, z] = [3, 4, 5].map(Node::at);
        let counts = |all: &Reports| [x, y, z].map(|node| all.count(node));
        assert!(all.add(x, a, 10_000) && all.add(x, b, 12_000) && all.add(y, b, 12_000));
        assert!(!all.add(x, a, 15_000), "a repeats its report");
        assert_eq!(counts(&all), [2, 1, 0]);
        all.remove_before(x, 13_000);
        assert_eq!(counts(&all), [1, 1, 0], "the report of b has expired");
        assert!(!all.remove(x, b) && all.remove(x, a));
        assert_eq!(counts(&all), [0, 1, 0]);
        assert!(all.add(z, c, 16_000) && all.add(y, c, 16_000), "z gets the column of x");
        assert_eq!(counts(&all), [0, 2, 1]);
        all.remove_all_by(c);
        assert_eq!(counts(&all), [0, 1, 0]);
        all.remove_all_about(y);
        assert_eq!(counts(&all), [0, 0, 0]);
        all.check_counts();
    }

    #[test]
    fn survives_a_clock_that_is_set_by_months() {
        const DAY: u64 = 24 * 3_600_000;
        let mut all = Reports::default();
        let [suspect, a, b, c] = [0, 1, 2, 3].map(Node::at);
        all.add(suspect, a, 150 * DAY);
        all.add(suspect, b, 30 * DAY);
        all.remove_before(suspect, 30 * DAY);
        assert_eq!(all.count(suspect), 2, "neither report has expired");
        all.add(suspect, c, 300 * DAY);
        all.remove_before(suspect, 299 * DAY);
        assert_eq!(all.count(suspect), 1, "only the new report is left");
    }
}
