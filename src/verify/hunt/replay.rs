//! Repeats a finding on a real program in virtual time. Until that works, it is only a finding of
//! the model.

use std::sync::Arc;

use super::defect::Defect;
use super::run;
use engine::base::Error;
use engine::real_server::Executable;
use scenario::Scenario;
use support::par_filter_map;

/// The number of seeds that are tried at once.
const ROUND: u64 = 10;
/// No further round begins once the defect has shown, or after this many seeds.
const MAX_SEEDS: u64 = 40;

pub(super) struct RealReplay {
    program: Arc<Executable>,
    result: ReplayResult,
}

enum ReplayResult {
    /// `example` is the scenario on the program, with one of the seeds that show the defect.
    Confirmed {
        example: Box<Scenario>,
        shown: usize,
        tried: u64,
    },
    NotConfirmed,
    NotTried(Error),
}

impl RealReplay {
    pub(super) fn of(
        defect: &Defect,
        scenario: &Scenario,
        program: &Arc<Executable>,
    ) -> RealReplay {
        let mut real = scenario.clone();
        let result = match real.install(program) {
            Ok(()) => try_seeds(defect, real),
            Err(why) => ReplayResult::NotTried(why),
        };
        RealReplay { program: program.clone(), result }
    }

    pub(super) fn example(&self) -> Option<&Scenario> {
        match &self.result {
            ReplayResult::Confirmed { example, .. } => Some(example),
            ReplayResult::NotConfirmed | ReplayResult::NotTried(_) => None,
        }
    }

    /// Describes the result, with the command that repeats it.
    pub(super) fn markdown(&self) -> String {
        let RealReplay { program, result } = self;
        let title = program.title();
        match result {
            ReplayResult::Confirmed { example, shown, tried } => format!(
                "**Confirmed on {title}**, unmodified and in virtual time: {shown} of {tried} seeds \
                 show it. This command repeats it every time, and keeps the servers' logs:\n\n    \
                 slotscope run scenario.toml --server {}-server --seed {} --log logs\n",
                program.release.server(),
                example.seed
            ),
            ReplayResult::NotConfirmed => {
                format!("**Not confirmed on {title}:** none of {MAX_SEEDS} seeds shows it.\n")
            }
            ReplayResult::NotTried(why) => {
                format!("**Not tried on {title}:** {}.\n", why.statement())
            }
        }
    }
}

fn try_seeds(defect: &Defect, real: Scenario) -> ReplayResult {
    for first in (0..MAX_SEEDS).step_by(ROUND as usize) {
        let shown = par_filter_map(ROUND as usize, |i| {
            let seed = real.seed.wrapping_add(first + i as u64);
            let outcome = run(&Scenario { seed, ..real.clone() });
            defect.lost_writes_in(&outcome).map(|_| (seed, outcome.ok()))
        });
        let best = shown.iter().find(|(_, meets_expectations)| *meets_expectations);
        if let Some(&(seed, _)) = best.or(shown.first()) {
            let example = Box::new(Scenario { seed, ..real });
            return ReplayResult::Confirmed { example, shown: shown.len(), tried: first + ROUND };
        }
    }
    ReplayResult::NotConfirmed
}
