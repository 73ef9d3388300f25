//! Whether a timeout meets a goal, and what to measure next in order to find the best one.

use std::ops::RangeInclusive;

use super::{MeasuredCost, Tick, recommended_among};
use crate::binomial::{share_interval, trials_to_rule_out};
use engine::base::Dur;

/// The shortest and the longest timeout that can be measured, in ms.
pub const TIMEOUTS: RangeInclusive<u64> = 100..=600_000;
/// More trials than this are only run if the user asks for them.
const MAX_TRIALS: usize = 3000;

/// What a timeout has to achieve.
#[derive(Clone, Copy, Debug)]
pub enum Goal {
    /// At most one outage in a hundred is longer than this.
    Outage(Dur),
    /// There are at most this many needless failovers per week.
    Failovers(f64),
}

/// How often the trials have missed a goal, and how often they may.
struct Tally {
    misses: usize,
    trials: usize,
    allowed_share: f64,
}

impl Tally {
    fn is_met(&self) -> bool {
        share_interval(self.misses, self.trials).high <= self.allowed_share
    }

    fn is_missed(&self) -> bool {
        share_interval(self.misses, self.trials).low > self.allowed_share
    }

    /// Returns the number of trials at which to look again. `None` if the answer is known, or if
    /// there is little hope that [`MAX_TRIALS`] will show the goal to be met.
    fn next_look(&self) -> Option<usize> {
        let fewest = trials_to_rule_out(self.allowed_share);
        let is_hopeless = self.allowed_share <= 0.0
            || self.trials as f64 >= fewest
                && self.misses as f64 > self.allowed_share * self.trials as f64;
        if self.is_met() || self.is_missed() || is_hopeless {
            return None;
        }
        let mut next = (2 * self.trials).min(MAX_TRIALS);
        if self.trials < fewest as usize {
            next = next.min(fewest as usize);
        }
        (next > self.trials && fewest <= MAX_TRIALS as f64).then_some(next)
    }
}

impl MeasuredCost {
    fn tally(&self, goal: Goal) -> Tally {
        match goal {
            Goal::Outage(limit) => {
                let within = self.cost.outage.partition_point(|ms| ms * 1000.0 <= limit.0 as f64);
                Tally { misses: self.runs - within, trials: self.runs, allowed_share: 0.01 }
            }
            Goal::Failovers(limit) => {
                let pauses = self.trials.long_pauses_per_week();
                let allowed_share = if pauses <= limit { 1.0 } else { limit / pauses };
                Tally { misses: self.cost.failovers, trials: self.cost.paused, allowed_share }
            }
        }
    }

    /// Returns whether the trials show that the timeout meets a goal.
    pub fn meets(&self, goal: Goal) -> bool {
        self.tally(goal).is_met()
    }

    /// Returns whether the trials show that the timeout misses a goal.
    pub fn misses(&self, goal: Goal) -> bool {
        self.tally(goal).is_missed()
    }

    /// Returns how many trials to add, in order to learn whether the timeout meets a goal.
    pub(crate) fn missing_trials(&self, goal: Goal) -> Option<usize> {
        let tally = self.tally(goal);
        Some(tally.next_look()? - tally.trials)
    }

    /// Returns whether the timeout meets a goal, or more trials could still show that.
    pub(crate) fn may_meet(&self, goal: Goal) -> bool {
        self.meets(goal) || self.missing_trials(goal).is_some()
    }

    /// Runs more trials of the kind that a goal depends on. `tick` can return false to stop.
    pub(crate) fn add_trials(&mut self, goal: Goal, count: usize, tick: Tick<'_>) {
        match goal {
            Goal::Outage(_) => self.trials.add_runs(count, tick),
            Goal::Failovers(_) => self.trials.add_pauses(count, tick),
        }
        *self = self.trials.clone().measure();
    }
}

/// Returns the index of the best timeout that may meet a goal: the
/// longest for a limit of the outage, and otherwise the one with the shortest outage.
pub fn best_candidate(measured: &[MeasuredCost], goal: Goal) -> Option<usize> {
    let candidates = measured.iter().filter(|m| m.may_meet(goal)).map(|m| &m.cost);
    let best = match goal {
        Goal::Outage(_) => candidates.max_by_key(|cost| cost.timeout)?,
        Goal::Failovers(_) => recommended_among(candidates, f64::INFINITY)?,
    };
    measured.iter().position(|m| m.cost.timeout == best.timeout)
}

/// Returns the round timeout to measure next in a binary search for the longest one whose outage
/// stays within `limit`, or `None` if the search is over.
pub fn next_timeout(measured: &[MeasuredCost], limit: Dur) -> Option<u64> {
    let best = best_candidate(measured, Goal::Outage(limit));
    let good = best.map_or(0, |index| measured[index].cost.timeout);
    let too_long = measured.iter().map(|m| m.cost.timeout).filter(|&ms| ms > good).min();
    round_timeout_between(good, too_long, limit)
}

fn round_timeout_between(good: u64, too_long: Option<u64>, limit: Dur) -> Option<u64> {
    let is_round = |ms: &u64| match ms {
        ..2000 => true,
        2000..10_000 => ms.is_multiple_of(500),
        10_000..60_000 => ms.is_multiple_of(1000),
        _ => ms.is_multiple_of(10_000),
    };
    let mut open: Vec<u64> = TIMEOUTS.step_by(100).filter(is_round).collect();
    open.retain(|&ms| good < ms && too_long.is_none_or(|too_long| ms < too_long));
    if too_long.is_some() {
        return open.get(open.len() / 2).copied();
    }
    // An outage is rarely shorter than its timeout.
    let guess = limit.as_ms().max(2 * good);
    open.iter().find(|&&ms| ms >= guess).or(open.last()).copied()
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::base::Rng;

    /// Runs trials that miss with this chance until the tally is decided.
    fn is_accepted(chance: f64, rng: &mut Rng) -> bool {
        let mut tally = Tally { misses: 0, trials: 0, allowed_share: 0.01 };
        let mut next = Some(20);
        while let Some(trials) = next {
            for _ in tally.trials..trials {
                tally.misses += usize::from(f64::from(rng.below(100_000)) < chance * 100_000.0);
            }
            tally.trials = trials;
            next = tally.next_look();
        }
        tally.is_met()
    }

    #[test]
    fn looking_again_rarely_accepts_a_timeout_that_misses_its_goal() {
        let mut rng = Rng::named(1, "tally");
        let mut accepted =
            |chance| -> u32 { (0..200).map(|_| u32::from(is_accepted(chance, &mut rng))).sum() };
        assert_eq!(accepted(0.0), 200);
        assert!(accepted(0.003) >= 190);
        assert!(accepted(0.0101) <= 16);
        assert_eq!(accepted(0.03), 0);
    }

    #[test]
    fn the_search_ends_at_the_longest_round_timeout_that_is_good() {
        for (threshold, expected) in
            [(50, 0), (170, 100), (6400, 6000), (42_500, 42_000), (u64::MAX, 600_000)]
        {
            let mut good = 0;
            let mut too_long = None;
            let mut steps = 0;
            while let Some(ms) = round_timeout_between(good, too_long, Dur::secs(10)) {
                if ms <= threshold {
                    good = ms;
                } else {
                    too_long = Some(ms);
                }
                steps += 1;
            }
            assert!(good == expected && steps <= 10, "{threshold}: {good} after {steps}");
        }
    }
}
