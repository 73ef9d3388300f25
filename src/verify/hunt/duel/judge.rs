//! Compares the model with a real program, in the same way as two builds are compared, but with
//! a tolerance.

use std::path::Path;

use super::{Both, Case, Description, Difference, Duel, Harm, Referee, RunScore, Side, Which};
use super::{REVERSE_POINTS, SEEDS_PER_POINT};
use crate::tolerance::Tolerance;
use engine::base::Error;

/// A harm has to stand out with this many more seeds.
const MORE_SEEDS: u64 = 9;
const TOLERANCE: Tolerance = Tolerance::OF_THE_MODEL;

/// The side that is taken to be right. Its runs are kept, and serve for any number of models.
pub(crate) struct Judge {
    duel: Duel,
}

/// What the comparison of one case has found.
pub(crate) enum Ruling {
    Same,
    /// A side has failed to run with one of the seeds.
    Incomplete,
    Different(Box<Difference>),
}

/// With how many seeds a comparison begins.
#[derive(Clone, Copy)]
pub(crate) struct Effort {
    pub seeds: u64,
    /// If set, the model runs with this many, and only harms that stand out among them are tested.
    /// That saves most real runs, and overlooks differences that are small beside those of seeds.
    pub simulated: Option<u64>,
}

impl Judge {
    pub fn new(side: Side) -> Judge {
        Judge { duel: Duel::between(Both { old: side.clone(), new: side }, TOLERANCE) }
    }

    /// See [`Duel::keep_in`].
    pub fn keep_in(&mut self, dir: &Path) -> Result<Vec<String>, Error> {
        self.duel.keep_in(dir)
    }

    /// Runs a case until fresh seeds confirm that one side is worse.
    ///
    /// # Errors
    /// If the folder cannot be written.
    pub fn compare(
        &mut self,
        model: &Side,
        case: &Case,
        effort: Effort,
        is_over: &(dyn Fn() -> bool + Sync),
    ) -> Result<Ruling, Error> {
        self.duel.runs.sides.new = model.clone();
        let first_runs = effort
            .simulated
            .map(|simulated| self.first_runs(case, effort.seeds, simulated, is_over));
        let seeds = (0..effort.seeds).map(|i| (case, case.scenario.seed.wrapping_add(i)));
        let referee = UntilDifferent { first_runs, is_over };
        let coverage = self.duel.compare(&Vec::from_iter(seeds), &referee);
        if let Some(error) = self.duel.error() {
            return Err(error.clone());
        }
        Ok(match self.duel.differences.pop() {
            Some(difference) => Ruling::Different(Box::new(difference)),
            None if coverage.skipped > 0 => Ruling::Incomplete,
            None => Ruling::Same,
        })
    }

    /// Runs both sides, and adds runs of the judge for as long as a harm stands out.
    fn first_runs(
        &self,
        case: &Case,
        seeds: u64,
        simulated: u64,
        is_over: &(dyn Fn() -> bool + Sync),
    ) -> Both<Vec<RunScore>> {
        let scores = |which, count| self.duel.runs.scores(which, case, count, is_over);
        let mut runs = Both { old: Vec::new(), new: scores(Which::New, simulated) };
        for count in seeds..=seeds + MORE_SEEDS {
            runs.old = scores(Which::Old, count);
            if !has_suspect(&runs, seeds as usize) {
                break;
            }
        }
        runs
    }

    /// Returns a sentence for each harm of the latest difference.
    pub fn describe(&self, difference: &Difference, names: Both<String>) -> Vec<String> {
        let description = Description { sides: &self.duel.runs.sides, names };
        difference.evidence.iter().map(|it| description.harm(difference, it)).collect()
    }
}

struct UntilDifferent<'a> {
    first_runs: Option<Both<Vec<RunScore>>>,
    is_over: &'a (dyn Fn() -> bool + Sync),
}

impl Referee for UntilDifferent<'_> {
    fn is_over(&self) -> bool {
        (self.is_over)()
    }

    fn has_enough(&self, differences: &[Difference]) -> bool {
        !differences.is_empty()
    }

    fn is_worth_testing(&self, worse: Which, harm: &Harm) -> bool {
        self.first_runs.as_ref().is_none_or(|runs| stands_out(runs, worse, harm))
    }

    fn most_harms(&self) -> usize {
        1
    }
}

/// Pairs each run with every run of the other side, and requires the same rate of points as
/// the confirmation with fresh seeds.
fn stands_out(runs: &Both<Vec<RunScore>>, worse: Which, harm: &Harm) -> bool {
    let mut points = 0;
    for run in &runs[worse] {
        for other in &runs[worse.other()] {
            if run.find(other, harm, TOLERANCE).is_some() {
                points += 1;
            } else if other.find(run, harm, TOLERANCE).is_some() {
                points -= REVERSE_POINTS;
            }
        }
    }
    points * SEEDS_PER_POINT >= (runs.old.len() * runs.new.len()) as i64
}

/// Returns whether a harm of the first pairs stands out.
fn has_suspect(runs: &Both<Vec<RunScore>>, pairs: usize) -> bool {
    Which::BOTH.into_iter().any(|worse| {
        let pairs = runs[worse].iter().zip(&runs[worse.other()]).take(pairs);
        let mut harms = pairs.flat_map(|(run, other)| run.harms(other, TOLERANCE));
        harms.any(|harm| stands_out(runs, worse, &harm))
    })
}
