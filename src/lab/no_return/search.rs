//! Branches a run at evenly spread times, and bisects the intervals in which the odds jump.

use super::events::{MAX_NAMED_EVENTS, packets};
use super::{CERTAIN, Leap, Moment, Named, Question, Unfinished, UnfinishedAt};
use crate::stats::fisher_exact;
use engine::base::Dur;
use engine::check::Run;
use engine::check::recovery::{Recovery, RunLength, recovery};
use engine::rerun::continue_run;
use support::{Order as _, par_map_while};

/// Minimum change in the outcome's probability, in percentage points, that counts as a jump.
const MIN_LEAP_PERCENT: u32 = 20;
/// Significance level: a change with a higher p-value may be due to chance.
const MAX_P_VALUE: f64 = 0.05;
/// Maximum number of jumps in the outcome's probability to examine, largest first.
const MAX_LEAPS: usize = 3;
/// While bisecting an interval, a change counts as gradual if neither half accounts for at least
/// this fraction of it.
const MIN_STEEPNESS: f64 = 0.6;

pub(super) struct BranchSearch<'a> {
    question: &'a Question<'a>,
    length: RunLength,
    events: &'a [Named],
    /// Snapshots of the run, sorted by time.
    snapshots: Vec<(Dur, Run)>,
    on_progress: &'a (dyn Fn(u64) -> bool + Sync),
    /// The branch points that were examined.
    pub moments: Vec<Moment>,
    pub unfinished: UnfinishedAt,
    pub is_stopped: bool,
}

/// How one branch ended.
struct BranchEnd {
    /// Whether it has the outcome of the original run. `None` if it could still go either way.
    has_outcome: Option<bool>,
    has_recovered: bool,
}

impl<'a> BranchSearch<'a> {
    pub fn new(
        question: &'a Question<'a>,
        length: RunLength,
        events: &'a [Named],
        on_progress: &'a (dyn Fn(u64) -> bool + Sync),
    ) -> Self {
        BranchSearch {
            question,
            length,
            events,
            snapshots: Vec::new(),
            on_progress,
            moments: Vec::new(),
            unfinished: UnfinishedAt::new(),
            is_stopped: false,
        }
    }

    /// Branches a run that has just formed at evenly spread times up to `end`. Returns the number
    /// of branches that were completed from each.
    pub fn survey(&mut self, mut run: Run, end: Dur) -> u32 {
        let last = u64::from(self.question.moments.max(2) - 1);
        let times: Vec<Dur> = (0..=last).map(|i| Dur(end.0 * i / last)).collect();
        for &at in &times {
            run.advance(&self.question.scenario.script, at);
            self.snapshots.push((at, run.clone()));
        }
        self.moments = self.branch_at(&times);
        self.moments[0].of
    }

    /// Narrows down the largest changes that the survey has found, and returns them sorted by time.
    pub fn find_leaps(&mut self) -> Vec<Leap> {
        let mut leaps = largest_changes(&self.moments);
        for leap in &mut leaps {
            self.bisect(leap);
            leap.events = self.events_during(leap);
        }
        self.moments.order_by_key(|moment| moment.at_us);
        self.moments.dedup_by_key(|moment| moment.at_us);
        leaps.order_by_key(|leap| leap.before.at_us);
        leaps
    }

    /// Returns the first branch point from which the outcome is certain. `None` if there are
    /// undecided branches, which could make it certain sooner.
    pub fn certain_from_us(&self) -> Option<u64> {
        if self.unfinished.values().any(|branches| branches.undecided > 0) {
            return None;
        }
        let certain = self.moments.iter().rev().take_while(|moment| moment.share() >= CERTAIN);
        certain.last().map(|moment| moment.at_us)
    }

    /// Halves the interval of a leap until it is an instant, or the change turns out to be gradual.
    fn bisect(&mut self, leap: &mut Leap) {
        while !self.is_stopped && !leap.is_sudden() {
            let at = Dur(u64::midpoint(leap.before.at_us, leap.after.at_us));
            let middle = self.branch_at(&[at]).remove(0);
            if self.is_stopped {
                return;
            }
            self.moments.push(middle.clone());
            let first = Leap::between(&leap.before, &middle);
            let second = Leap::between(&middle, &leap.after);
            let steeper = if first.height() > second.height() { first } else { second };
            if !steeper.is_large() || steeper.height() < MIN_STEEPNESS * leap.height() {
                leap.gradual = true;
                return;
            }
            *leap = steeper;
        }
    }

    /// Returns the state of the run at `at`, by advancing the nearest earlier snapshot.
    fn run_at(&self, at: Dur) -> Run {
        let earlier = self.snapshots.partition_point(|(taken_at, _)| *taken_at <= at);
        let (_, snapshot) = &self.snapshots[earlier.saturating_sub(1)];
        let mut run = snapshot.clone();
        run.advance(&self.question.scenario.script, at);
        run
    }

    /// Branches the run at each of `times` and simulates the branches. Even if it is stopped
    /// early, it reports the same number of branches for each time.
    fn branch_at(&mut self, times: &[Dur]) -> Vec<Moment> {
        let script = &self.question.scenario.script;
        let runs: Vec<Run> = times.iter().map(|&t| self.run_at(t)).collect();
        // Go round-robin over the branch points, so that an interrupted search has results for all
        // of them.
        let ended = par_map_while(times.len() * self.question.futures as usize, |i| {
            let seed = (i / times.len()) as u64 + 1;
            let run = continue_run(&runs[i % times.len()], script, self.length, seed);
            let has_recovered = recovery(&run.world) == Recovery::Complete;
            let has_outcome = self.question.ending.is_met(&run.finish(script));
            (self.on_progress)(1).then_some(BranchEnd { has_outcome, has_recovered })
        });
        let rounds = ended.chunks_exact(times.len());
        let completed = rounds.len() as u32;
        self.is_stopped |= completed < self.question.futures;
        let mut moments = Vec::new();
        for (index, &Dur(at_us)) in times.iter().enumerate() {
            let mut with_outcome = 0;
            let mut unfinished = Unfinished::default();
            for branch in rounds.clone().map(|round| &round[index]) {
                with_outcome += u32::from(branch.has_outcome == Some(true));
                unfinished.undecided += u32::from(branch.has_outcome.is_none());
                unfinished.not_recovered += u32::from(!branch.has_recovered);
            }
            self.unfinished.insert(at_us, unfinished);
            let event = self.events_until(at_us).last().cloned();
            moments.push(Moment { at_us, so: with_outcome, of: completed, event });
        }
        moments
    }

    fn events_until(&self, at_us: u64) -> &[Named] {
        &self.events[..self.events.partition_point(|event| event.at_us <= at_us as i64)]
    }

    /// Returns the first headline events of a leap or, if a sudden one has none, its packets.
    fn events_during(&self, leap: &Leap) -> Vec<Named> {
        let earlier = self.events_until(leap.before.at_us).len();
        let headlines = &self.events_until(leap.after.at_us)[earlier..];
        if headlines.is_empty() && !leap.gradual && !self.is_stopped {
            return packets(self.question, &leap.before, &leap.after);
        }
        headlines.iter().take(MAX_NAMED_EVENTS).cloned().collect()
    }
}

impl Leap {
    fn between(before: &Moment, after: &Moment) -> Leap {
        Leap { before: before.clone(), after: after.clone(), gradual: false, events: Vec::new() }
    }

    /// Returns how much the outcome's probability changes, from 0 to 1.
    fn height(&self) -> f64 {
        (self.after.share() - self.before.share()).abs()
    }

    pub(super) fn is_large(&self) -> bool {
        self.after.so.abs_diff(self.before.so) * 100 >= MIN_LEAP_PERCENT * self.after.of
    }

    fn is_significant(&self) -> bool {
        let counts = |moment: &Moment| (moment.so as usize, moment.of as usize);
        fisher_exact(counts(&self.before), counts(&self.after)) < MAX_P_VALUE
    }
}

/// Returns the intervals in which the outcome's probability changes most, largest change first.
fn largest_changes(moments: &[Moment]) -> Vec<Leap> {
    let mut leaps = Vec::from_iter(moments.windows(2).map(|it| Leap::between(&it[0], &it[1])));
    leaps.retain(|leap| leap.is_large() && leap.is_significant());
    leaps.order_by(|a, b| b.height().total_cmp(&a.height()));
    leaps.truncate(MAX_LEAPS);
    leaps
}
