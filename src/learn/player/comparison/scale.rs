//! The stretch of time that a comparison shows: all that happens in either run, and little else.

use super::survey::RunSummary;
use crate::player::speed::Speed;

const SECOND: i64 = 1_000_000;
const SHORTEST: i64 = 4 * SECOND;
/// The length for two runs in which nothing happens, unless they end earlier.
const UNEVENTFUL: i64 = 30 * SECOND;
/// The most wall-clock time for playing the whole scale.
const LONGEST_PLAYBACK: i64 = 40 * SECOND;
/// The calm before the first moment, and after the last one, is this part of the time between them.
const MARGIN_PARTS: i64 = 5;
/// The scale has at least this many steps.
const STEPS: i64 = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Scale {
    pub from: i64,
    pub to: i64,
}

impl Scale {
    pub fn of(runs: [&RunSummary; 2]) -> Scale {
        let end = runs[0].end.max(runs[1].end);
        let first = runs.iter().flat_map(|run| &run.moments).copied().min();
        let last = runs.iter().filter_map(|run| run.last_news).max();
        let Some((first, last)) = first.zip(last) else {
            return Scale { from: 0, to: if end > 0 { end } else { UNEVENTFUL } };
        };
        let length = (last - first).max(SHORTEST);
        let margin = length / MARGIN_PARTS;
        // A short wait for the first moment is worth a scale that begins at zero.
        let from = if first <= length / 2 { 0 } else { (first - margin) / SECOND * SECOND };
        let mut to = first + length + margin;
        if runs.iter().any(|run| !run.has_recovered) {
            to += margin;
        }
        let is_harmless = |run: &&RunSummary| {
            run.totals.outages.is_empty() && run.totals.failed() == 0 && run.totals.lost() == 0
        };
        if last <= end && runs.iter().all(is_harmless) {
            to = to.max(end);
        }
        Scale { from, to: from }.stretched_to(to)
    }

    /// Returns a scale that ends at a whole second, and no earlier than `time`.
    pub fn stretched_to(self, time: i64) -> Scale {
        Scale { to: self.to.max((time + SECOND - 1) / SECOND * SECOND), ..self }
    }

    /// Returns a scale that also has `now`. It grows in leaps, so that the bands rarely move.
    pub fn including(mut self, now: i64) -> Scale {
        if now < self.from {
            self.from = 0;
        }
        while now > self.to {
            self.to += self.to - self.from;
        }
        self
    }

    pub fn speed(self) -> Speed {
        Speed::times(((self.to - self.from) as u64).div_ceil(LONGEST_PLAYBACK as u64))
    }

    /// Returns a power of ten.
    pub fn step(self) -> i64 {
        10_i64.pow(((self.to - self.from) / STEPS).max(1).ilog10())
    }
}
