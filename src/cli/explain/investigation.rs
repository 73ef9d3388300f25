//! Decides which further runs the output of `explain` needs, and runs them.

use super::ExplainArgs;
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::progress::new_job;
use analysis::plan::Rehearsed;
use analysis::{Case, Change, Ending, Investigation, Original, Reruns, advise, causes, hindsight};
use engine::base::halt::unless_interrupted;
use engine::base::{Error, tr};
use engine::check::Outcome;
use engine::rerun::Budget;
use engine::rerun::readiness::{Victim, readiness};
use engine::world::World;
use scenario::{Directives, Scenario, Source};

pub(super) fn investigate(
    args: &ExplainArgs,
    source: Source,
    scenario: &Scenario,
    outcome: &Outcome,
    ending: &Ending<'_>,
) -> Result<Investigation, Error> {
    let mut found = Investigation::default();
    if args.wants_reruns(&outcome.world) {
        let rerun = unless_interrupted(|| args.rerun(source, scenario, outcome, ending));
        found.reruns = rerun.unwrap_or(Ok(None))?;
        if found.reruns.is_none() {
            return Ok(found);
        }
    }
    if args.wants_plan(ending) {
        found.rehearsed = unless_interrupted(|| rehearse(outcome)).flatten();
        if found.rehearsed.is_none() {
            return Ok(found);
        }
    }
    Ok(Investigation { is_complete: true, ..found })
}

/// Returns `None` after Ctrl-C.
fn run_reruns(
    original: &Original<'_>,
    changes: Vec<Change>,
    victims: Vec<Victim>,
    events: u64,
) -> Option<Reruns> {
    let job = new_job(0, &tr!("reruns", "次重跑"));
    let mut budget = Budget::new(events, &job);
    let causes = causes(original, &mut budget);
    let hindsight = hindsight(original, changes, &mut budget);
    let answers = readiness(&original.outcome.world, &victims, &mut budget);
    job.bar.finish_and_clear();
    let readiness = victims.into_iter().zip(answers).collect();
    (!job.is_stopped()).then(|| Reruns { causes, hindsight, readiness, events: budget.spent() })
}

/// Returns `None` after Ctrl-C.
fn rehearse(outcome: &Outcome) -> Option<Rehearsed> {
    let case = Case::of_run(&outcome.world, &outcome.book);
    let job = new_job(0, &tr!("simulations", "次演练"));
    let advice = advise(std::slice::from_ref(&case), &job);
    job.bar.finish_and_clear();
    Some(Rehearsed { case, advice: advice? })
}

impl ExplainArgs {
    fn wants_reruns(&self, w: &World) -> bool {
        let is_shown = matches!(self.format, Format::Json) || !output::report().is_quiet();
        is_shown && self.budget > 0 && w.formed_at.is_some() && !w.is_real()
    }

    /// Returns `None` after Ctrl-C.
    fn rerun(
        &self,
        source: Source,
        scenario: &Scenario,
        outcome: &Outcome,
        ending: &Ending<'_>,
    ) -> Result<Option<Reruns>, Error> {
        let length = self.overrides.run_length(&source);
        let source = self.overrides.apply(source, Directives::Known)?;
        let mut changes = analysis::changes(&source.text, &scenario.plan);
        if self.overrides.version.is_some() {
            // That option would override the setting that repeats such a change.
            changes.retain(|change| change.settings.iter().all(|it| it.key != "version"));
        }
        let victims = self.victims(&outcome.world, ending);
        let original = Original { source: &source, scenario, outcome, length };
        Ok(run_reruns(&original, changes, victims, self.budget))
    }

    /// Returns whose failure to try at the end of the run.
    fn victims(&self, w: &World, ending: &Ending<'_>) -> Vec<Victim> {
        if ending.is_alarming() {
            return Vec::new();
        }
        let mut victims = Victim::all(w);
        let wants_all = matches!(self.format, Format::Json) || output::report().is_verbose();
        if !wants_all {
            let has_lasting_problem = ending.has_problems() && !ending.is_settling();
            victims.retain(|victim| has_lasting_problem && matches!(victim, Victim::Master(_)));
        }
        victims
    }

    fn wants_plan(&self, ending: &Ending<'_>) -> bool {
        // Only the model can be branched to rehearse a plan.
        if self.no_plan || !self.servers.paths.is_empty() || !ending.has_problems() {
            return false;
        }
        let is_for_program = self.save.is_some() || matches!(self.format, Format::Json);
        is_for_program || output::report().is_verbose() || ending.needs_plan()
    }
}
