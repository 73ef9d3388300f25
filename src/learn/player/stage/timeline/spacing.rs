//! Gives the events of a failover their columns: in order, and with room for their labels.

use std::ops::Range;

use engine::base::{Dur, SimTime};

/// If the next event is not known, the present has come half of the way after this time.
const HALF_WAY: Dur = Dur::secs(5);

/// The least number of columns between two stops, which are given by their indices.
#[derive(Clone, Copy)]
pub(super) struct Distance {
    pub from: usize,
    pub to: usize,
    pub columns: u16,
}

/// A moment at which something happens.
#[derive(Clone, Copy)]
pub(in crate::player::stage) struct Stop {
    /// `None` if it is not known when, or whether.
    pub at: Option<SimTime>,
    pub x: u16,
    /// Whether the caption changes.
    pub is_turn: bool,
}

/// The stops from left to right. The last one is the right edge of the figure.
#[derive(Default)]
pub(in crate::player::stage) struct Spacing {
    pub stops: Vec<Stop>,
    /// For each stop, the distances that end there.
    granted: Vec<Vec<Distance>>,
}

impl Spacing {
    /// Appends a stop, and returns its index.
    pub(super) fn push(&mut self, at: Option<SimTime>, is_turn: bool) -> usize {
        let to = self.stops.len();
        self.stops.push(Stop { at, x: 0, is_turn });
        let order = to.checked_sub(1).map(|from| Distance { from, to, columns: 0 });
        self.granted.push(Vec::from_iter(order));
        to
    }

    /// Returns the same distance between each two neighbours.
    pub(super) fn gaps(&self, columns: u16) -> Vec<Distance> {
        (1..self.stops.len()).map(|to| Distance { from: to - 1, to, columns }).collect()
    }

    /// Keeps these distances if all of them fit into the width, and otherwise none.
    pub(super) fn wish(&mut self, distances: &[Distance], width: u16) {
        for distance in distances {
            self.granted[distance.to].push(*distance);
        }
        if self.earliest().last().is_some_and(|&needed| needed > u32::from(width)) {
            for distance in distances {
                self.granted[distance.to].pop();
            }
        }
    }

    fn earliest(&self) -> Vec<u32> {
        let mut columns: Vec<u32> = Vec::with_capacity(self.stops.len());
        for distances in &self.granted {
            let ends = distances.iter().map(|it| columns[it.from] + u32::from(it.columns));
            columns.push(ends.max().unwrap_or(0));
        }
        columns
    }

    /// Puts each stop in the middle of its possible columns, and stretches all to the width.
    pub(super) fn settle(&mut self, width: u16) {
        let earliest = self.earliest();
        let needed = earliest.last().copied().unwrap_or(0).max(1);
        let mut latest = vec![needed; earliest.len()];
        for distance in self.granted.iter().rev().flatten() {
            let limit = latest[distance.to] - u32::from(distance.columns);
            latest[distance.from] = latest[distance.from].min(limit);
        }
        for (index, stop) in self.stops.iter_mut().enumerate().skip(1) {
            stop.x = ((earliest[index] + latest[index]) * u32::from(width) / (2 * needed)) as u16;
        }
    }

    /// Returns the indices of the last stop up to a time, and of the one after it.
    pub fn around(&self, time: SimTime) -> Range<usize> {
        let after = self.stops.partition_point(|stop| stop.at.is_some_and(|at| at <= time)).max(1);
        after - 1..after
    }

    /// Returns the column of a time. Between two stops, time passes evenly.
    pub(super) fn column(&self, time: SimTime) -> u16 {
        let Range { start, end } = self.around(time);
        let (before, after) = (self.stops[start], self.stops[end]);
        let from = before.at.unwrap_or(time).min(time);
        let passed = time.since(from).0;
        let whole = after.at.map_or(passed + HALF_WAY.0, |at| at.since(from).0.max(1));
        before.x + (u64::from(after.x - before.x) * passed / whole) as u16
    }
}
