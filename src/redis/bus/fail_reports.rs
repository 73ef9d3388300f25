//! Failure reports: which nodes say that a node is failing, and when they last said so.

use super::node::RowIdx;

/// All failure reports known to one node.
///
/// They are grouped by reporter, because a packet contains one node's reports about many nodes.
/// This saves time when hundreds of masters fail together.
#[derive(Clone, Debug, Default)]
pub struct Reports {
    /// For each row, its index in `suspects` plus one, or 0 if there is no report about it.
    places: Vec<u16>,
    suspects: Vec<Suspect>,
    free: Vec<u16>,
    /// For each row, when that node last reported each suspect, in ms after `since`, or `NEVER`.
    pub(super) reporters: Vec<Vec<u32>>,
    /// The base time, in ms, that the timestamps in `reporters` are relative to.
    since: u64,
}

/// A node that has been reported as failing.
#[derive(Clone, Copy, Debug)]
struct Suspect {
    row: RowIdx,
    reports: u32,
    /// A lower bound on the timestamps of all reports about this node, in ms.
    oldest: u64,
}

const NEVER: u32 = 0;

impl Reports {
    /// When `since` has to be rebased, it is set this many ms before the new report. This leaves
    /// room for earlier timestamps, in case the clock is set back.
    const REACH_MS: u64 = 1 << 31;

    #[inline]
    fn place(&self, about: RowIdx) -> Option<usize> {
        self.places.get(usize::from(about)).filter(|&&p| p > 0).map(|&p| usize::from(p) - 1)
    }

    /// The number of reports about the node, including expired ones.
    #[inline]
    pub fn about(&self, about: RowIdx) -> u32 {
        self.place(about).map_or(0, |place| self.suspects[place].reports)
    }

    /// Adds or renews a report. Returns true if it is new.
    #[inline]
    pub fn add(&mut self, about: RowIdx, by: RowIdx, at: u64) -> bool {
        let place = self.place(about).unwrap_or_else(|| self.add_suspect(about, at));
        let ms = self.within_reach(at);
        if self.reporters.len() <= usize::from(by) {
            self.reporters.resize(usize::from(by) + 1, Vec::new());
        }
        let times = &mut self.reporters[usize::from(by)];
        if times.len() <= place {
            // A node that reports one suspect usually reports most of the others, too.
            times.reserve_exact(padded_len(place) - times.len());
            times.resize(padded_len(place), NEVER);
        }
        let before = std::mem::replace(&mut times[place], ms);
        if before == NEVER || before > ms {
            let suspect = &mut self.suspects[place];
            (suspect.reports, suspect.oldest) =
                (suspect.reports + u32::from(before == NEVER), suspect.oldest.min(at));
        }
        before == NEVER
    }

    /// Removes a report. Returns true if there was one.
    pub fn remove(&mut self, about: RowIdx, by: RowIdx) -> bool {
        let Some(place) = self.place(about) else { return false };
        let found = self.reporters.get_mut(usize::from(by)).and_then(|times| times.get_mut(place));
        let had = found.is_some_and(|at| std::mem::replace(at, NEVER) != NEVER);
        if had {
            self.subtract(place, 1);
        }
        had
    }

    /// Drops the reports about the node that are older than `time`.
    pub fn drop_before(&mut self, about: RowIdx, time: u64) {
        let Some(place) = self.place(about).filter(|&place| self.suspects[place].oldest < time)
        else {
            return;
        };
        let since = self.since;
        let mut oldest = u64::MAX;
        self.retain_at(place, |at| {
            let at = since + u64::from(at);
            if at >= time {
                oldest = oldest.min(at);
            }
            at >= time
        });
        self.suspects[place].oldest = oldest;
    }

    /// Drops all reports about the node.
    pub fn clear(&mut self, about: RowIdx) {
        if let Some(place) = self.place(about) {
            self.retain_at(place, |_| false);
        }
    }

    fn retain_at(&mut self, place: usize, mut keep: impl FnMut(u32) -> bool) {
        let mut lost = 0;
        for times in &mut self.reporters {
            if let Some(at) = times.get_mut(place).filter(|at| **at != NEVER)
                && !keep(*at)
            {
                *at = NEVER;
                lost += 1;
            }
        }
        self.subtract(place, lost);
    }

    /// Decreases a suspect's report count by `reports`, and frees its index if the count reaches
    /// zero.
    fn subtract(&mut self, place: usize, reports: u32) {
        let suspect = &mut self.suspects[place];
        suspect.reports -= reports;
        if suspect.reports == 0 && reports > 0 {
            self.places[usize::from(suspect.row)] = 0;
            self.free.push(place as u16);
        }
    }

    /// Drops all reports that the node `by` sent.
    pub fn forget_reporter(&mut self, by: RowIdx) {
        let gone = self.reporters.get_mut(usize::from(by)).map(std::mem::take).unwrap_or_default();
        for (place, _) in gone.iter().enumerate().filter(|&(_, &at)| at != NEVER) {
            self.subtract(place, 1);
        }
    }

    #[cold]
    fn add_suspect(&mut self, row: RowIdx, at: u64) -> usize {
        let suspect = Suspect { row, reports: 0, oldest: at };
        let place = match self.free.pop().map(usize::from) {
            Some(place) => {
                self.suspects[place] = suspect;
                place
            }
            None => {
                self.suspects.push(suspect);
                self.suspects.len() - 1
            }
        };
        let r = usize::from(row);
        if self.places.len() <= r {
            self.places.resize(r + 1, 0);
        }
        self.places[r] = place as u16 + 1;
        place
    }

    /// Converts a time in ms to a 32-bit offset from `since`. If it does not fit, rebases `since`
    /// and all stored offsets, clamping them as needed.
    fn within_reach(&mut self, at: u64) -> u32 {
        if at <= self.since || at - self.since > u64::from(u32::MAX) {
            let since = at.saturating_sub(Reports::REACH_MS);
            for at in self.reporters.iter_mut().flatten().filter(|at| **at != NEVER) {
                let ms = (self.since + u64::from(*at)).saturating_sub(since);
                *at = ms.clamp(1, u32::MAX.into()) as u32;
            }
            self.since = since;
        }
        (at - self.since).max(1) as u32
    }
}

/// Returns the length a reporter's list needs in order to hold index `place`, rounded up so that it
/// rarely has to grow.
fn padded_len(place: usize) -> usize {
    (place + 1).next_multiple_of(if place < 8 { 8 } else { 64 })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_reports_until_they_expire_or_are_removed() {
        let mut all = Reports::default();
        let a = 7;
        let b = 9;
        let c = 8;
        assert!(all.add(3, a, 10_000) && all.add(3, b, 12_000) && all.add(4, b, 12_000));
        assert!(!all.add(3, a, 15_000), "a repeats its report");
        assert_eq!((all.about(3), all.about(4), all.about(5)), (2, 1, 0));
        all.drop_before(3, 13_000);
        assert_eq!(all.about(3), 1, "the report of b has expired");
        assert!(!all.remove(3, b) && all.remove(3, a));
        assert_eq!((all.about(3), all.about(4)), (0, 1));
        assert!(all.add(5, c, 16_000) && all.add(4, c, 16_000), "another suspect reuses the index");
        assert_eq!((all.about(3), all.about(4), all.about(5)), (0, 2, 1));
        all.forget_reporter(c);
        assert_eq!((all.about(4), all.about(5)), (1, 0));
        all.clear(4);
        assert_eq!(all.about(4), 0);
    }

    #[test]
    fn survives_a_clock_that_is_set_by_months() {
        let day = 24 * 3_600_000;
        let mut all = Reports::default();
        all.add(1, 0, 150 * day);
        all.add(1, 1, 30 * day);
        all.drop_before(1, 30 * day);
        assert_eq!(all.about(1), 2, "neither report has expired");
        all.add(1, 2, 300 * day);
        all.drop_before(1, 299 * day);
        assert_eq!(all.about(1), 1, "only the new report is left");
    }
}
