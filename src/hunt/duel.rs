//! Gives two versions or two programs the same faults, and looks for those after which one of them
//! is clearly worse.
//!
//! The two draw other random numbers as soon as they differ at all, so one pair of runs proves
//! nothing. A difference counts only if fresh seeds keep showing it, and never the reverse.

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
/// Lost writes differ clearly if one side loses this many more than twice the other's.
const LOSS_MARGIN: u64 = 10;

/// Returns whether the comparison has to end, because it was stopped or its time is up.
type IsOver<'a> = &'a (dyn Fn() -> bool + Sync);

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
        let is_only_loser = self.lost > 0 && other.lost == 0;
        if is_only_loser || self.lost > 2 * other.lost + LOSS_MARGIN {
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
    /// The fresh seeds that have shown it.
    pub shown_by: Vec<u64>,
    /// The number of fresh seeds that were tried.
    pub tried: u64,
}

/// A harm that one pair of runs has shown, which may be chance.
pub(crate) struct Suspicion {
    pub worse: Which,
    pub harm: DuelHarm,
    pub seed: u64,
}

pub(crate) struct Duel {
    pub sides: Both<Side>,
    hunts: [Hunt; 2],
    pub differences: Vec<Difference>,
    /// The suspicions that the comparison ended too early to confirm or dismiss.
    pub unconfirmed: Vec<Suspicion>,
    /// The number of seeds whose runs were compared.
    pub compared: u64,
    /// The number of seeds that need different commands on the two sides, or that one cannot run.
    pub skipped: u64,
    /// Whether the comparison ended before its last seed, confirmation or reduction.
    pub is_unfinished: bool,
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
        Ok(Duel {
            sides,
            hunts,
            differences: Vec::new(),
            unconfirmed: Vec::new(),
            compared: 0,
            skipped: 0,
            is_unfinished: false,
        })
    }

    /// Returns the number of seeds that were tried.
    pub fn seeds(&self) -> u64 {
        self.compared + self.skipped
    }

    /// Tries `count` seeds from `first` on, and calls `on_seed` after each. `is_over` is asked
    /// before each pair of runs, also while a difference is confirmed or reduced.
    pub fn run(&mut self, first: u64, count: u64, on_seed: &(dyn Fn() + Sync), is_over: IsOver) {
        while self.seeds() < count && !self.is_unfinished {
            let next = first + self.seeds();
            let wanted = (count - self.seeds()).min(BATCH * BATCH) as usize;
            let runs = par_map_while(wanted, |i| {
                if is_over() {
                    return None;
                }
                let run = self.try_seed(next + i as u64);
                on_seed();
                Some(run)
            });
            self.is_unfinished = runs.len() < wanted;
            for run in runs {
                let Some((scenario, scores)) = run else {
                    self.skipped += 1;
                    continue;
                };
                self.compared += 1;
                for worse in [Which::New, Which::Old] {
                    self.follow_up(&scenario, &scores, worse, is_over);
                }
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

    /// Looks into the harms of one side in a pair of runs, until one of them is a difference. The
    /// later ones are then most likely its consequences.
    fn follow_up(
        &mut self,
        found: &Scenario,
        scores: &Both<RunScore>,
        worse: Which,
        is_over: IsOver,
    ) {
        for harm in scores[worse].harms(&scores[worse.other()]) {
            let key = harm.key();
            if self.differences.iter().any(|d| d.worse == worse && d.harm.key() == key) {
                return;
            }
            let suspicion = Suspicion { worse, harm, seed: found.seed };
            let difference = self.establish(found, &suspicion, is_over);
            let is_cut_off = is_over();
            self.is_unfinished |= is_cut_off;
            if let Some(difference) = difference {
                self.differences.push(difference);
                return;
            }
            if is_cut_off {
                if !self.unconfirmed.iter().any(|s| s.worse == worse && s.harm.key() == key) {
                    self.unconfirmed.push(suspicion);
                }
                return;
            }
        }
    }

    /// Confirms a suspicion twice, and reduces its run. The reduction comes last, so that a
    /// difference is not lost if the time runs out during it.
    fn establish(
        &self,
        found: &Scenario,
        suspicion: &Suspicion,
        is_over: IsOver,
    ) -> Option<Difference> {
        let Suspicion { worse, harm, .. } = suspicion;
        let seeds = self.confirm(found, suspicion, 0, is_over)?.shown_by;
        let unreduced = self.confirm(found, suspicion, 2, is_over);
        let is_kept = |candidate: &Scenario| {
            let shown = par_map(REDUCING_SEEDS, |i| {
                if is_over() {
                    return None;
                }
                let scores = self.scores(candidate, seeds[i])?;
                scores[*worse].find(&scores[worse.other()], harm)
            });
            shown.into_iter().flatten().count() > REDUCING_SEEDS / 2
        };
        let (small, _) = shrink_while(found, &is_kept, &|_, _| !is_over());
        self.confirm(&small, suspicion, 1, is_over).or(unreduced)
    }

    /// Tests a suspicion with fresh seeds. Each `round` has its own.
    fn confirm(
        &self,
        scenario: &Scenario,
        suspicion: &Suspicion,
        round: u64,
        is_over: IsOver,
    ) -> Option<Difference> {
        let worse = suspicion.worse;
        let first = suspicion.seed.wrapping_add(1 + round * MAX_FRESH_SEEDS);
        let mut example = None;
        let mut shown_by = Vec::new();
        let mut tried = 0;
        while shown_by.len() < WINS {
            if tried == MAX_FRESH_SEEDS || tried == PATIENCE && shown_by.is_empty() {
                return None;
            }
            let seed = |i: usize| first.wrapping_add(tried + i as u64);
            let batch = par_map_while(BATCH as usize, |i| {
                (!is_over()).then(|| self.scores(scenario, seed(i)))
            });
            if batch.len() < BATCH as usize {
                return None;
            }
            for (i, scores) in batch.into_iter().enumerate() {
                let Some(scores) = scores else { continue };
                if scores[worse.other()].find(&scores[worse], &suspicion.harm).is_some() {
                    return None;
                }
                if let Some(harm) = scores[worse].find(&scores[worse.other()], &suspicion.harm) {
                    shown_by.push(seed(i));
                    example.get_or_insert((harm, scores));
                }
            }
            tried += BATCH;
        }
        let (harm, scores) = example?;
        let scenario = Scenario { seed: shown_by[0], ..scenario.clone() };
        Some(Difference {
            worse,
            harm,
            found_with: suspicion.seed,
            scenario,
            scores,
            shown_by,
            tried,
        })
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    #[test]
    fn any_loss_is_worse_than_none() {
        let losing = |lost| RunScore { lost, ..RunScore::default() };
        let is_worse = |a, b| !losing(a).harms(&losing(b)).is_empty();
        assert!(is_worse(1, 0) && is_worse(21, 5));
        assert!(!is_worse(0, 0) && !is_worse(0, 1) && !is_worse(20, 5));
    }

    /// Compares a seed in which the new side is worse, with time for this many pairs of runs.
    fn with_time_for(pairs: u64) -> Duel {
        let base = crate::scenario::load(Path::new("hunt/cluster")).expect("a scenario");
        let side = |name| Side::Model(Version::read(name).expect("a version"));
        let sides = Both { old: side("valkey-9.1"), new: side("valkey-8.0") };
        let mut duel = Duel::new(&base, sides, &["repeated-failover".into()]).expect("a duel");
        let asked = AtomicU64::new(0);
        duel.run(22, 1, &|| (), &|| asked.fetch_add(1, Ordering::Relaxed) >= pairs);
        duel
    }

    #[test]
    fn a_suspicion_is_kept_if_the_time_runs_out_before_its_confirmation() {
        let duel = with_time_for(1);
        assert!(duel.is_unfinished && duel.differences.is_empty());
        assert!(duel.unconfirmed.iter().any(|suspicion| suspicion.worse == Which::New));
    }

    #[test]
    fn a_difference_is_kept_if_the_time_runs_out_during_its_reduction() {
        let mut pairs = 1 + 2 * WINS as u64;
        let mut duel = with_time_for(pairs);
        while duel.differences.is_empty() && duel.is_unfinished {
            pairs += 2 * BATCH;
            duel = with_time_for(pairs);
        }
        assert!(duel.is_unfinished);
        assert!(duel.differences.iter().any(|difference| difference.worse == Which::New));
    }
}
