//! Decides which further runs the output of `explain` needs, and runs them.

use super::ExplainArgs;
use super::plan::Rehearsed;
use super::reruns::Reruns;
use crate::analysis::hindsight::{self, Original};
use crate::analysis::story::ending::Ending;
use crate::cli::options::Format;
use crate::cli::output;
use crate::scenario::{Directives, Scenario, Source};
use engine::base::Error;
use engine::base::halt::unless_interrupted;
use engine::check::Outcome;
use engine::rerun::readiness::Victim;
use engine::world::World;

/// The reruns and the plan, as far as the output needs them and Ctrl-C has let them finish.
#[derive(Default)]
pub(super) struct Investigation {
    pub reruns: Option<Reruns>,
    pub rehearsed: Option<Rehearsed>,
    pub is_complete: bool,
}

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
        found.rehearsed = unless_interrupted(|| Rehearsed::rehearse(outcome)).flatten();
        if found.rehearsed.is_none() {
            return Ok(found);
        }
    }
    Ok(Investigation { is_complete: true, ..found })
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
        let mut changes = hindsight::changes(&source.text, &scenario.plan);
        if self.overrides.version.is_some() {
            // That option would override the setting that repeats such a change.
            changes.retain(|change| change.settings.iter().all(|it| it.key != "version"));
        }
        let victims = self.victims(&outcome.world, ending);
        let original = Original { source: &source, scenario, outcome, length };
        Ok(Reruns::run(&original, changes, victims, self.budget))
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
