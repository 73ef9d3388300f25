//! Plants mistakes in the model, and measures which of them `hunt` and `verify` notice.

use super::duel::SeedPlan;
use crate::hunt::duel::{
    Both, Case, Difference, Duel, Effort, Judge, Origin, Referee, Ruling, Side,
};
use crate::hunt::planted::Mistake;
use engine::base::Dur;
use engine::base::{Error, Lang};
use engine::real_server::Executable;
use engine::redis::rules::Rule;
use scenario::Scenario;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;
use std::time::Instant;
use support::Job;

/// The effort of `verify --all --trials 3` in aimed scenarios.
const EFFORT: Effort = Effort { seeds: 3, simulated: None };

/// What the checks have made of one mistake.
pub struct PlantedTrial {
    pub mistake: Mistake,
    pub by_hunt: HuntResult,
    /// The first scenario in which `verify` says "differs".
    pub by_verify: Option<String>,
}

pub enum HuntResult {
    Noticed(Box<Difference>),
    NotNoticed,
    OutOfTime { pairs: u64 },
}

/// The checks that each mistake is given to.
pub struct Planting<'a> {
    pub bases: &'a [Scenario],
    pub aimed: &'a [Case],
    pub faults: &'a [String],
    pub seeds: SeedPlan,
    /// The time that `hunt` gets for each mistake.
    pub time: Option<Dur>,
    /// The program with which `verify` compares the model, if it is to be tried too.
    pub program: Option<&'a Arc<Executable>>,
    /// The folder that keeps the runs.
    pub dir: Option<&'a Path>,
}

impl Planting<'_> {
    /// Tries a mistake in each rule, until the job is stopped.
    pub fn run(&self, rules: &[&'static Rule], job: &Job) -> Result<Vec<PlantedTrial>, Error> {
        let mut judge = self.program.map(|program| Judge::new(Side::Real(program.clone())));
        if let (Some(judge), Some(dir)) = (&mut judge, self.dir) {
            for note in judge.keep_in(&dir.join("verify"))? {
                job.note(note);
            }
        }
        let mut trials = Vec::new();
        for rule in rules {
            let mistake = Mistake::of(rule);
            let by_hunt = self.hunt_for(&mistake, job)?;
            let mut by_verify = None;
            if let (Some(judge), Some(program)) = (&mut judge, self.program) {
                let version = program.release.version().unwrap_or_default();
                by_verify = verify(judge, mistake.in_version(rule, version), self.aimed, job)?;
            }
            if !job.advance(1) {
                break;
            }
            trials.push(PlantedTrial { mistake, by_hunt, by_verify });
        }
        Ok(trials)
    }

    /// Compares a version with and without a mistake, until one of them is worse.
    fn hunt_for(&self, mistake: &Mistake, job: &Job) -> Result<HuntResult, Error> {
        let sides =
            Both { old: Side::Model(mistake.version), new: Side::Mistaken(vec![mistake.clone()]) };
        let mut duel = Duel::new(self.bases, sides, self.faults)?;
        if let Some(dir) = self.dir {
            for note in duel.keep_in(dir)? {
                job.note(note);
            }
        }
        let referee = UntilNoticed {
            job,
            end: self.time.map(|time| Instant::now() + Duration::from_micros(time.0)),
            has_noticed: AtomicBool::new(false),
            pairs: AtomicU64::new(0),
        };
        Lang::En.scope(|| {
            duel.run_aimed(self.aimed, &referee);
            duel.run_seeds(self.seeds, &referee);
        });
        if let Some(error) = duel.error() {
            return Err(error.clone());
        }
        Ok(match duel.differences.pop() {
            Some(difference) => HuntResult::Noticed(Box::new(difference)),
            None if duel.is_cut_off => HuntResult::OutOfTime { pairs: referee.pairs.into_inner() },
            None => HuntResult::NotNoticed,
        })
    }
}

/// Returns the first scenario in which the program differs from the model only with the mistake.
fn verify(
    judge: &mut Judge,
    mistake: Mistake,
    aimed: &[Case],
    job: &Job,
) -> Result<Option<String>, Error> {
    let sound = Side::Model(mistake.version);
    let mistaken = Side::Mistaken(vec![mistake]);
    let mut sound_model = Judge::new(sound.clone());
    let differs = |judge: &mut Judge, model: &Side, case: &Case| {
        let found = Lang::En.scope(|| judge.compare(model, case, EFFORT, &|| job.is_stopped()));
        found.map(|ruling| matches!(ruling, Ruling::Different(_)))
    };
    for case in aimed {
        // Real runs are expensive, and cannot show a mistake that makes no difference in the model.
        if differs(&mut sound_model, &mistaken, case)?
            && differs(judge, &mistaken, case)?
            && !differs(judge, &sound, case)?
        {
            return Ok(Some(short_name(&case.origin)));
        }
    }
    Ok(None)
}

struct UntilNoticed<'a> {
    job: &'a Job,
    end: Option<Instant>,
    has_noticed: AtomicBool,
    pairs: AtomicU64,
}

impl Referee for UntilNoticed<'_> {
    fn is_over(&self) -> bool {
        self.has_noticed.load(Ordering::Relaxed)
            || self.job.is_stopped()
            || self.end.is_some_and(|end| Instant::now() >= end)
    }

    fn has_enough(&self, differences: &[Difference]) -> bool {
        !differences.is_empty()
    }

    fn pair_finished(&self) {
        self.pairs.fetch_add(1, Ordering::Relaxed);
    }

    fn confirmed(&self, _: &Difference) {
        self.has_noticed.store(true, Ordering::Relaxed);
    }
}

/// Names a scenario without its folder, so that it fits into the table.
pub fn short_name(origin: &Origin) -> String {
    match origin {
        Origin::Aimed(path) => path.rsplit('/').next().unwrap_or(path).into(),
        Origin::Seed(_) => origin.to_string(),
    }
}
