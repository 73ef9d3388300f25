//! Gives two versions or two programs the same faults, and looks for those after which one of them
//! is clearly worse.
//!
//! The two draw other random numbers as soon as they differ at all, so one pair of runs proves
//! nothing. A difference counts only if fresh seeds keep showing it, and never the reverse.

use std::collections::BTreeSet;
use std::ops::Index;
use std::sync::Arc;

use super::shrink::shrink_while;
use super::{Hunt, catch_panic, run_for_search, signature, swarm::Fault};
use crate::base::{Dur, Error};
use crate::check::{CheckedRun, Invariant, Violation, ledger};
use crate::lab::parallel::{par_map, par_map_while};
use crate::real_server::Executable;
use crate::redis::rules::Version;
use crate::scenario::Scenario;

/// The fresh seeds that have to show a difference, with none that shows the reverse. Two equal
/// sides pass once in 256 times, and a reduced run has to pass again.
const WINS: usize = 8;
const MAX_FRESH_SEEDS: u64 = 32;
/// A difference that none of this many seeds shows is too rare to confirm.
const PATIENCE: u64 = 8;
/// The number of pairs of runs that are made at once.
const BATCH: u64 = 4;
/// The seeds of a confirmation with which a candidate of the reduction is run.
const REDUCING_SEEDS: usize = 3;

/// One side of a comparison: the implementation that runs the nodes.
#[derive(Clone, Debug)]
pub(crate) enum Side {
    Model(Version),
    Real(Arc<Executable>),
}

impl Side {
    pub fn name(&self) -> String {
        match self {
            Side::Model(version) => version.name(),
            Side::Real(program) => program.to_string(),
        }
    }

    /// # Errors
    /// If a real program cannot run the scenario.
    pub fn apply(&self, scenario: &Scenario) -> Result<Scenario, Error> {
        let mut scenario = scenario.clone();
        match self {
            Side::Model(version) => Arc::make_mut(&mut scenario.plan).set_version(*version),
            Side::Real(program) => scenario.install(program)?,
        }
        Ok(scenario)
    }
}

/// One of the two sides, in the order in which they were given.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Which {
    Old,
    New,
}

impl Which {
    pub fn other(self) -> Which {
        match self {
            Which::Old => Which::New,
            Which::New => Which::Old,
        }
    }
}

/// A value for each side.
pub(crate) struct Both<T> {
    pub old: T,
    pub new: T,
}

impl<T> Index<Which> for Both<T> {
    type Output = T;

    fn index(&self, which: Which) -> &T {
        match which {
            Which::Old => &self.old,
            Which::New => &self.new,
        }
    }
}

/// In what one side is worse.
#[derive(Clone, Debug)]
pub(crate) enum DuelHarm {
    /// Only this side violates the invariant.
    Violation(&'static Invariant, Violation),
    LostWrites,
    Downtime,
}

impl DuelHarm {
    /// Returns a text that is equal for harms of the same kind.
    fn key(&self) -> String {
        match self {
            DuelHarm::Violation(invariant, violation) => {
                signature(invariant.name, &violation.stored())
            }
            DuelHarm::LostWrites => "lost writes".into(),
            DuelHarm::Downtime => "downtime".into(),
        }
    }
}

/// The result of one run.
#[derive(Clone, Debug, Default)]
pub(crate) struct RunScore {
    violations: Vec<DuelHarm>,
    pub lost: u64,
    pub downtime: Dur,
}

impl RunScore {
    /// Returns in what this is clearly worse than the other, the most telling first.
    fn harms(&self, other: &RunScore) -> Vec<DuelHarm> {
        let mut harms = self.violations.clone();
        harms.retain(|harm| other.violations.iter().all(|theirs| theirs.key() != harm.key()));
        if self.lost > 2 * other.lost + 10 {
            harms.push(DuelHarm::LostWrites);
        }
        if self.downtime > other.downtime + Dur(other.downtime.0 / 4).max(Dur::secs(1)) {
            harms.push(DuelHarm::Downtime);
        }
        harms
    }

    fn find(&self, other: &RunScore, harm: &DuelHarm) -> Option<DuelHarm> {
        self.harms(other).into_iter().find(|found| found.key() == harm.key())
    }
}

/// Faults after which one side is worse.
pub(crate) struct Difference {
    pub worse: Which,
    pub harm: DuelHarm,
    /// The seed that has drawn the faults.
    pub found_with: u64,
    /// The faults, reduced if possible, with a seed that shows the difference.
    pub scenario: Scenario,
    /// The score of each side with that seed.
    pub scores: Both<RunScore>,
    /// How many fresh seeds have shown it, and how many were tried.
    pub shown: (usize, u64),
}

/// The fresh seeds that have shown a difference, and the number of those that were tried.
struct Confirmation {
    seeds: Vec<u64>,
    tried: u64,
}

pub(crate) struct Duel {
    pub sides: Both<Side>,
    hunts: [Hunt; 2],
    pub differences: Vec<Difference>,
    /// The number of seeds that were run.
    pub seeds: u64,
    /// The sides and kinds of harm that have been reported.
    reported: BTreeSet<(Which, String)>,
}

impl Duel {
    /// # Errors
    /// If a side cannot run the scenario, or a fault does not suit it.
    pub fn new(base: &Scenario, sides: Both<Side>, faults: &[String]) -> Result<Duel, Error> {
        let mut hunts = [
            Hunt::try_new(&sides.old.apply(base)?, faults)?,
            Hunt::try_new(&sides.new.apply(base)?, faults)?,
        ];
        let [of_old, of_new] = hunts.each_ref().map(|hunt| hunt.faults.clone());
        let is_shared = |fault: &&Fault| of_new.iter().any(|other| other.name == fault.name);
        for hunt in &mut hunts {
            hunt.faults = of_old.iter().copied().filter(is_shared).collect();
        }
        Ok(Duel { sides, hunts, differences: Vec::new(), seeds: 0, reported: BTreeSet::new() })
    }

    /// Tries `count` seeds from `first` on. `goes_on` is asked before each seed, and `is_stopped`
    /// also while a difference is confirmed.
    pub fn run(
        &mut self,
        first: u64,
        count: u64,
        goes_on: &(dyn Fn() -> bool + Sync),
        is_stopped: &dyn Fn() -> bool,
    ) {
        while self.seeds < count {
            let next = first + self.seeds;
            let wanted = (count - self.seeds).min(BATCH * BATCH) as usize;
            let runs = par_map_while(wanted, |i| goes_on().then(|| self.try_seed(next + i as u64)));
            let is_last = runs.len() < wanted;
            for run in runs {
                self.seeds += 1;
                if let Some((scenario, scores)) = run {
                    self.follow_up(&scenario, &scores, is_stopped);
                }
            }
            if is_last {
                return;
            }
        }
    }

    /// Returns `None` if the sides would need different commands.
    fn try_seed(&self, seed: u64) -> Option<(Scenario, Both<RunScore>)> {
        let [scenario, other] = self.hunts.each_ref().map(|hunt| hunt.with_faults(seed));
        let steps = |scenario: &Scenario| format!("{:?}", scenario.plan.steps);
        if steps(&scenario) != steps(&other) {
            return None;
        }
        let scores = self.scores(&scenario, seed)?;
        Some((scenario, scores))
    }

    fn scores(&self, scenario: &Scenario, seed: u64) -> Option<Both<RunScore>> {
        let score = |side: &Side| {
            let scenario = Scenario { seed, ..side.apply(scenario).ok()? };
            let (CheckedRun { outcome, invariants }, downtime) =
                catch_panic(|| run_for_search(&scenario))?;
            let mut violations = Vec::new();
            for result in &invariants {
                if let Some((_, violation)) = result.violation() {
                    violations.push(DuelHarm::Violation(result.invariant, violation.clone()));
                }
            }
            let lost = ledger(&outcome.world, &outcome.book, None).lost;
            Some(RunScore { violations, lost, downtime: downtime.total })
        };
        Some(Both { old: score(&self.sides.old)?, new: score(&self.sides.new)? })
    }

    /// Returns whether a seed shows the harm on the `worse` side, and whether on the other.
    fn shows(&self, scenario: &Scenario, seed: u64, worse: Which, harm: &DuelHarm) -> (bool, bool) {
        let Some(scores) = self.scores(scenario, seed) else { return (false, false) };
        let has = |side: Which| scores[side].find(&scores[side.other()], harm).is_some();
        (has(worse), has(worse.other()))
    }

    fn follow_up(
        &mut self,
        scenario: &Scenario,
        scores: &Both<RunScore>,
        is_stopped: &dyn Fn() -> bool,
    ) {
        for worse in [Which::Old, Which::New] {
            let harms = scores[worse].harms(&scores[worse.other()]);
            let is_reported = |harm: &DuelHarm| self.reported.contains(&(worse, harm.key()));
            // The later harms of a run are most likely consequences of the first.
            let Some(harm) = harms.into_iter().next().filter(|harm| !is_reported(harm)) else {
                continue;
            };
            if let Some(difference) = self.establish(scenario, worse, &harm, is_stopped) {
                self.reported.insert((worse, harm.key()));
                self.differences.push(difference);
            }
        }
    }

    /// Confirms a difference, reduces its run, and confirms that again.
    fn establish(
        &self,
        found: &Scenario,
        worse: Which,
        harm: &DuelHarm,
        is_stopped: &dyn Fn() -> bool,
    ) -> Option<Difference> {
        let confirm = |scenario: &Scenario, round: u64| {
            let first = found.seed.wrapping_add(1 + round * MAX_FRESH_SEEDS);
            self.confirm(scenario, first, worse, harm, is_stopped)
        };
        let seeds = confirm(found, 0)?.seeds;
        let is_kept = |candidate: &Scenario| {
            let shown = par_map(REDUCING_SEEDS, |i| self.shows(candidate, seeds[i], worse, harm).0);
            shown.into_iter().filter(|&is_shown| is_shown).count() > REDUCING_SEEDS / 2
        };
        let (small, _) = shrink_while(found, &is_kept, &|_, _| !is_stopped());
        let (mut scenario, Confirmation { seeds, tried }) = match confirm(&small, 1) {
            Some(confirmation) => (small, confirmation),
            None => (found.clone(), confirm(found, 2)?),
        };
        scenario.seed = seeds[0];
        let scores = self.scores(&scenario, scenario.seed)?;
        let harm = scores[worse].find(&scores[worse.other()], harm)?;
        let shown = (seeds.len(), tried);
        Some(Difference { worse, harm, found_with: found.seed, scenario, scores, shown })
    }

    fn confirm(
        &self,
        scenario: &Scenario,
        first: u64,
        worse: Which,
        harm: &DuelHarm,
        is_stopped: &dyn Fn() -> bool,
    ) -> Option<Confirmation> {
        let mut seeds = Vec::new();
        let mut tried = 0;
        while seeds.len() < WINS {
            if tried == MAX_FRESH_SEEDS || tried == PATIENCE && seeds.is_empty() || is_stopped() {
                return None;
            }
            let seed = |i: usize| first.wrapping_add(tried + i as u64);
            let batch = par_map(BATCH as usize, |i| self.shows(scenario, seed(i), worse, harm));
            for (i, (is_shown, is_reversed)) in batch.into_iter().enumerate() {
                if is_reversed {
                    return None;
                }
                seeds.extend(is_shown.then(|| seed(i)));
            }
            tried += BATCH;
        }
        Some(Confirmation { seeds, tried })
    }
}
