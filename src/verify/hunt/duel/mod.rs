//! Gives two versions or two programs the same faults, and looks for those after which one of them
//! is worse.
//!
//! With one seed, the two run alike until they differ at all, and from then on they draw other
//! random numbers. So one pair of runs only raises a suspicion, which fresh seeds have to confirm.
//!
//! `cases` chooses what to run, `runs` runs it and keeps the results, `score` says in what one
//! run is worse than another, and `describe` puts that into words. `judge` makes the model
//! one side, and a real program the other.

mod cases;
mod describe;
mod judge;
mod runs;
mod score;
mod side;

use std::collections::BTreeSet;
use std::path::Path;

use super::shrink::shrink_while;
use super::{Hunt, swarm::Fault};
use crate::tolerance::Tolerance;
use engine::base::Error;
use runs::{Pair, Runs};
use scenario::Scenario;

pub use cases::aimed_cases;
pub use describe::Description;
pub(crate) use judge::{Effort, Judge, Ruling};
pub use runs::{Case, Origin, RUNS};
pub(crate) use score::{Harm, RunScore};
pub use side::{Both, Side, Which};

/// A fresh seed that shows a harm scores a point, and one that shows the reverse costs this many.
const REVERSE_POINTS: i64 = 3;
/// The points that confirm a harm. Two equal sides reach them less than once in 100,000 times,
/// and a comparison tests up to a thousand suspicions.
const CONFIRMING_POINTS: i64 = 20;
/// A harm is too rare to confirm if it takes more fresh seeds than this for each point.
const SEEDS_PER_POINT: i64 = 8;
/// The number of fresh seeds that are run at once.
const FRESH_BATCH: u64 = 2;
/// The number of cases that are run at once.
const CASE_BATCH: usize = 8;
/// The number of seeds with which each aimed scenario runs.
pub const ROUNDS: u64 = 2;
/// The number of seeds in the model for a scenario whose traces differ between the sides.
const MODEL_ROUNDS: u64 = 8;
/// The model chooses seeds from this many at a time, and takes a tenth of them.
const CANDIDATES: u64 = 200;
const CANDIDATES_PER_SEED: u64 = 10;
/// The most harms that one difference lists.
const MAX_HARMS: usize = 3;
/// The distance from the seeds that have guided a reduction to those that confirm its result.
const UNUSED_SEEDS: u64 = 1000;

/// A harm that fresh seeds have confirmed.
pub struct Evidence {
    /// The harm and the scores with the first seed of `shown_by`.
    pub harm: Harm,
    pub scores: Both<RunScore>,
    pub shown_by: Vec<u64>,
    /// The number of fresh seeds that have shown the reverse.
    pub reversed: u64,
    pub tried: u64,
}

/// A case in which one side is worse.
pub struct Difference {
    pub worse: Which,
    /// Random faults are reduced if possible.
    pub case: Case,
    /// At least one, the most telling first.
    pub evidence: Vec<Evidence>,
}

pub fn count_ways(differences: &[Difference], worse: Which) -> usize {
    differences.iter().filter(|found| found.worse == worse).count()
}

/// A harm that one pair of runs has shown, which may be chance.
pub struct Suspicion {
    pub worse: Which,
    pub harm: Harm,
    pub origin: Origin,
}

/// The seeds that draw random faults.
#[derive(Clone, Copy)]
pub struct SeedPlan {
    pub first: u64,
    pub count: u64,
    /// Whether the model chooses them among ten times as many.
    pub are_chosen: bool,
}

/// The parts of a comparison that involve the terminal and the clock.
pub trait Referee: Sync {
    /// Returns whether the comparison was stopped, or its time is up.
    fn is_over(&self) -> bool;

    /// Returns whether these differences are all that is wanted.
    fn has_enough(&self, differences: &[Difference]) -> bool;

    /// Returns whether fresh seeds should be spent on a harm that one pair of runs has shown.
    fn is_worth_testing(&self, _worse: Which, _: &Harm) -> bool {
        true
    }

    /// Returns how many harms of one difference are worth confirming.
    fn most_harms(&self) -> usize {
        MAX_HARMS
    }

    /// Is called when a case has run with one seed on both sides.
    fn pair_finished(&self) {}

    /// Is called as soon as a difference is confirmed, before its reduction.
    fn confirmed(&self, _: &Difference) {}
}

/// How many cases were compared.
#[derive(Clone, Copy, Default)]
pub struct Coverage {
    pub compared: u64,
    /// Those that a side cannot run, or for which the sides need different commands.
    pub skipped: u64,
}

impl Coverage {
    pub fn tried(self) -> u64 {
        self.compared + self.skipped
    }

    fn merge(&mut self, other: Coverage) {
        self.compared += other.compared;
        self.skipped += other.skipped;
    }
}

pub struct Duel {
    runs: Runs,
    tolerance: Tolerance,
    /// The deployments that get random faults, each on both sides.
    hunts: Vec<Both<Hunt>>,
    pub differences: Vec<Difference>,
    /// The suspicions that the comparison ended too early to confirm or dismiss.
    pub unconfirmed: Vec<Suspicion>,
    pub aimed: Coverage,
    pub seeds: Coverage,
    /// The cases in which the two sides had different traces.
    differing: BTreeSet<Origin>,
    /// Whether the referee has ended it early.
    pub is_cut_off: bool,
}

impl Duel {
    /// # Errors
    /// If a side cannot run one of the deployments, or a fault does not suit it.
    pub fn new(bases: &[Scenario], sides: Both<Side>, faults: &[String]) -> Result<Duel, Error> {
        let mut hunts = Vec::new();
        for base in bases {
            let mut old = Hunt::new(&sides.old.apply(base)?, faults)?;
            let mut new = Hunt::new(&sides.new.apply(base)?, faults)?;
            let is_shared = |fault: &&Fault| new.faults.iter().any(|its| its.name == fault.name);
            old.faults.retain(is_shared);
            new.faults.clone_from(&old.faults);
            hunts.push(Both { old, new });
        }
        Ok(Duel { hunts, ..Duel::between(sides, Tolerance::NONE) })
    }

    /// Returns a duel without deployments for random faults.
    fn between(sides: Both<Side>, tolerance: Tolerance) -> Duel {
        Duel {
            runs: Runs::new(sides),
            tolerance,
            hunts: Vec::new(),
            differences: Vec::new(),
            unconfirmed: Vec::new(),
            aimed: Coverage::default(),
            seeds: Coverage::default(),
            differing: BTreeSet::new(),
            is_cut_off: false,
        }
    }

    /// Keeps all scores in a folder, and uses those that it has. Returns warnings about it.
    ///
    /// # Errors
    /// If the folder can't be written, or is in use by another process.
    pub fn keep_in(&mut self, dir: &Path) -> Result<Vec<String>, Error> {
        self.runs.keep_in(dir)
    }

    /// Returns the number of cases in which a side is worse.
    pub fn ways(&self, worse: Which) -> usize {
        count_ways(&self.differences, worse)
    }

    /// Returns the error that has ended the comparison, if its folder could not be written.
    pub fn error(&self) -> Option<&Error> {
        self.runs.error.get()
    }

    /// Runs all cases with one seed, then all with the next, until the new side is worse.
    pub fn run_aimed(&mut self, cases: &[Case], referee: &dyn Referee) {
        let rounds = if self.runs.sides.new.is_real() { ROUNDS } else { MODEL_ROUNDS };
        let mut cases = Vec::from_iter(cases);
        for round in 0..rounds {
            if round == ROUNDS {
                cases.retain(|case| self.differing.contains(&case.origin));
            }
            for batch in cases.chunks(CASE_BATCH) {
                let wanted = batch.iter().map(|&case| (case, case.scenario.seed + round));
                let coverage = self.compare(&Vec::from_iter(wanted), referee);
                if round == 0 {
                    self.aimed.merge(coverage);
                }
            }
            if self.ways(Which::New) > 0 {
                return;
            }
        }
    }

    /// Returns whether the two sides had different traces in any pair of runs.
    pub fn have_runs_differed(&self) -> bool {
        !self.differing.is_empty()
    }

    /// Gives random faults to the deployments. With several, each seed goes to the next one.
    pub fn run_seeds(&mut self, plan: SeedPlan, referee: &dyn Referee) {
        let mut next = plan.first;
        let mut turns = (0..self.hunts.len()).cycle();
        while self.seeds.tried() < plan.count && self.goes_on(referee) {
            let Some(hunts) = turns.next().map(|turn| self.hunts[turn].clone()) else { return };
            let share = plan.count.div_ceil(self.hunts.len() as u64);
            let left = share.min(plan.count - self.seeds.tried());
            let per_seed = if plan.are_chosen { CANDIDATES_PER_SEED } else { 1 };
            let candidates = (left * per_seed).min(CANDIDATES);
            let mut seeds = Vec::from_iter((0..candidates).map(|i| next + i));
            next = next.wrapping_add(candidates);
            if plan.are_chosen {
                let count = (candidates / per_seed) as usize;
                seeds = cases::most_promising(&hunts.old, &seeds, count);
            }
            for batch in seeds.chunks(CASE_BATCH) {
                self.compare_seeds(&hunts, batch, referee);
            }
        }
    }

    fn goes_on(&self, referee: &dyn Referee) -> bool {
        !self.is_cut_off && !referee.has_enough(&self.differences)
    }

    fn compare_seeds(&mut self, hunts: &Both<Hunt>, seeds: &[u64], referee: &dyn Referee) {
        if !self.goes_on(referee) {
            return;
        }
        self.runs.forget_recent();
        let mut cases = Vec::new();
        for &seed in seeds {
            let scenario = hunts.old.with_faults(seed);
            let other = hunts.new.with_faults(seed);
            if format!("{:?}", scenario.plan.steps) == format!("{:?}", other.plan.steps) {
                cases.push(Case::new(scenario, Origin::Seed(seed)));
            } else {
                self.seeds.skipped += 1;
                referee.pair_finished();
            }
        }
        let wanted = Vec::from_iter(cases.iter().map(|case| (case, case.scenario.seed)));
        let coverage = self.compare(&wanted, referee);
        self.seeds.merge(coverage);
    }

    /// Runs each case with its seed, and follows up what differs.
    fn compare(&mut self, wanted: &[(&Case, u64)], referee: &dyn Referee) -> Coverage {
        let mut coverage = Coverage::default();
        if !self.goes_on(referee) {
            return coverage;
        }
        let pairs = self.pairs(wanted, referee);
        self.is_cut_off |= pairs.len() < wanted.len();
        for (&(case, seed), pair) in wanted.iter().zip(pairs) {
            referee.pair_finished();
            let Some(scores) = pair else {
                coverage.skipped += 1;
                continue;
            };
            coverage.compared += 1;
            if scores.old.digest != scores.new.digest {
                self.differing.insert(case.origin.clone());
            }
            for worse in [Which::New, Which::Old] {
                if !referee.has_enough(&self.differences) {
                    self.follow_up(case, seed, &scores, worse, referee);
                }
            }
        }
        coverage
    }

    fn pairs(&self, wanted: &[(&Case, u64)], referee: &dyn Referee) -> Vec<Pair> {
        self.runs.pairs(wanted, &|| referee.is_over())
    }

    /// Tests those harms of one side in a pair of runs that no difference has yet.
    fn follow_up(
        &mut self,
        case: &Case,
        seed: u64,
        scores: &Both<RunScore>,
        worse: Which,
        referee: &dyn Referee,
    ) {
        // What a regression saves in the same case is no improvement.
        let mut same_case =
            self.differences.iter().filter(|found| found.case.origin == case.origin);
        if same_case.any(|found| found.worse == worse || found.worse == Which::New) {
            return;
        }
        let mut harms = self.new_harms(scores, worse);
        harms.retain(|harm| referee.is_worth_testing(worse, harm));
        let Some(first) = harms.first().cloned() else { return };
        if let Some(difference) = self.confirm_any(case, worse, &harms, seed, referee) {
            referee.confirmed(&difference);
            let reduced = self.reduce(&difference, seed, referee);
            self.differences.push(reduced.unwrap_or(difference));
        } else if referee.is_over() {
            self.unconfirmed.push(Suspicion { worse, harm: first, origin: case.origin.clone() });
        }
        self.is_cut_off |= referee.is_over();
    }

    /// Returns the harms of one side that no confirmed difference covers.
    fn new_harms(&self, scores: &Both<RunScore>, worse: Which) -> Vec<Harm> {
        let known = self.differences.iter().filter(|found| found.worse == worse);
        let mut harms = scores[worse].harms(&scores[worse.other()], self.tolerance);
        for evidence in known.flat_map(|found| &found.evidence) {
            // The index of an expectation means nothing in another case.
            if !matches!(evidence.harm, Harm::Expectation(_)) {
                harms.retain(|harm| !evidence.harm.matches(harm));
            }
        }
        harms
    }

    /// Returns a harm with the figures of a pair of runs, if one side is worse in it.
    fn find(&self, scores: &Both<RunScore>, worse: Which, harm: &Harm) -> Option<Harm> {
        scores[worse].find(&scores[worse.other()], harm, self.tolerance)
    }

    /// Tests harms with the seeds after `seed`. Returns `None` if none of them is confirmed.
    fn confirm_any(
        &self,
        case: &Case,
        worse: Which,
        harms: &[Harm],
        seed: u64,
        referee: &dyn Referee,
    ) -> Option<Difference> {
        let confirmed = harms.iter().filter_map(|h| self.confirm(case, worse, h, seed, referee));
        let evidence = Vec::from_iter(confirmed.take(referee.most_harms()));
        (!evidence.is_empty()).then(|| Difference { worse, case: case.clone(), evidence })
    }

    fn confirm(
        &self,
        case: &Case,
        worse: Which,
        harm: &Harm,
        seed: u64,
        referee: &dyn Referee,
    ) -> Option<Evidence> {
        let mut example = None;
        let mut shown_by = Vec::new();
        let mut reversed = 0;
        let mut tried = 0;
        loop {
            let seeds = (1..=FRESH_BATCH).map(|i| (case, seed.wrapping_add(tried + i)));
            let wanted = Vec::from_iter(seeds);
            let pairs = self.pairs(&wanted, referee);
            if pairs.len() < wanted.len() {
                return None;
            }
            tried += FRESH_BATCH;
            for (&(_, fresh_seed), pair) in wanted.iter().zip(pairs) {
                let Some(scores) = pair else { continue };
                if let Some(shown) = self.find(&scores, worse, harm) {
                    shown_by.push(fresh_seed);
                    example.get_or_insert((shown, scores));
                } else if self.find(&scores, worse.other(), harm).is_some() {
                    reversed += 1;
                }
            }
            let points = shown_by.len() as i64 - REVERSE_POINTS * reversed as i64;
            if points >= CONFIRMING_POINTS {
                let (harm, scores) = example?;
                return Some(Evidence { harm, scores, shown_by, reversed, tried });
            }
            if tried as i64 >= SEEDS_PER_POINT * (points + 1) {
                return None;
            }
        }
    }

    /// Returns a difference of random faults with as few of them as possible.
    fn reduce(&self, found: &Difference, seed: u64, referee: &dyn Referee) -> Option<Difference> {
        let Difference { worse, case, evidence } = found;
        if matches!(case.origin, Origin::Aimed(_)) {
            return None;
        }
        let Evidence { harm, shown_by, .. } = &evidence[0];
        let &[first, second, third] = shown_by.first_chunk()?;
        let is_kept = |candidate: &Scenario| {
            let candidate = Case::new(candidate.clone(), case.origin.clone());
            let shows = |seed: u64| match &self.pairs(&[(&candidate, seed)], referee)[..] {
                [Some(scores)] => self.find(scores, *worse, harm).is_some(),
                _ => false,
            };
            // The first seed is the example. One more guards against chance.
            shows(first) && (shows(second) || shows(third))
        };
        let (small, _) = shrink_while(&case.scenario, &is_kept, &|_, _| !referee.is_over());
        let small = Case::new(small, case.origin.clone());
        let harms = Vec::from_iter(evidence.iter().map(|evidence| evidence.harm.clone()));
        self.confirm_any(&small, *worse, &harms, seed.wrapping_add(UNUSED_SEEDS), referee)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};

    use super::*;
    use engine::redis::rules::Version;

    /// Has time for a number of runs, or until a difference is confirmed.
    struct Impatient {
        runs_left: AtomicU64,
        has_confirmed: AtomicBool,
    }

    impl Referee for Impatient {
        fn is_over(&self) -> bool {
            let has_time = self.runs_left.try_update(Relaxed, Relaxed, |n| n.checked_sub(1));
            has_time.is_err() || self.has_confirmed.load(Relaxed)
        }

        fn has_enough(&self, _: &[Difference]) -> bool {
            false
        }

        fn confirmed(&self, _: &Difference) {
            self.has_confirmed.store(true, Relaxed);
        }
    }

    /// Compares a seed in which the new side is worse.
    fn with_time_for(runs: u64) -> Duel {
        let base = scenario::load(Path::new("hunt/cluster")).expect("a scenario");
        let side = |name| Side::Model(Version::read(name).expect("a version"));
        let sides = Both { old: side("valkey-9.1"), new: side("valkey-8.0") };
        let mut duel = Duel::new(&[base], sides, &["repeated-failover".into()]).expect("a duel");
        let referee = Impatient { runs_left: runs.into(), has_confirmed: false.into() };
        duel.run_seeds(SeedPlan { first: 22, count: 1, are_chosen: false }, &referee);
        duel
    }

    #[test]
    fn a_suspicion_is_kept_if_the_time_runs_out_before_its_confirmation() {
        let duel = with_time_for(2);
        assert!(duel.is_cut_off && duel.differences.is_empty());
        assert!(duel.unconfirmed.iter().any(|suspicion| suspicion.worse == Which::New));
    }

    #[test]
    fn a_difference_is_kept_if_the_time_runs_out_during_its_reduction() {
        let duel = with_time_for(u64::MAX);
        assert!(duel.is_cut_off);
        assert!(duel.differences.iter().any(|difference| difference.worse == Which::New));
    }
}
