//! The rehearsed way out of the trouble in which a run ends.

use crate::support::job::Job;
use std::path::Path;

use crate::analysis::advice::directory::Directory;
use crate::analysis::advice::{Advice, Case, advise, saved};
use crate::analysis::story::ending::Ending;
use crate::scenario::{self, Scenario};
use crate::support::files::{replace_file, shell_quote};
use crate::support::report::Report;
use engine::base::{Error, error, tr};
use engine::check::Outcome;

pub(super) struct Rehearsed {
    case: Case,
    pub advice: Advice,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PlanSize {
    Steps,
    Sentence,
}

impl Rehearsed {
    /// Returns `None` after Ctrl-C.
    pub fn rehearse(outcome: &Outcome) -> Option<Rehearsed> {
        let case = Case::of_run(&outcome.world, &outcome.book);
        let job = Job::new(0, &tr!("simulations", "次演练"));
        let advice = advise(std::slice::from_ref(&case), &job);
        job.bar.finish_and_clear();
        Some(Rehearsed { case, advice: advice? })
    }

    pub fn add_to(&self, report: &mut Report, ending: &Ending<'_>, size: PlanSize) {
        if let Some(forecast) = self.advice.bare_forecast() {
            report.text(forecast);
        }
        let directory = &ending.directory;
        if size == PlanSize::Sentence
            && let Some(plan) = self.advice.plans().first()
        {
            let (headline, effect) = (plan.headline(directory), plan.effect(directory));
            report.text(tr!("{headline} {effect}", "{headline}{effect}"));
        } else {
            self.advice.add_plans(report, directory);
        }
        // While clients can write, nobody is tempted to do what the warnings are about.
        if ending.is_alarming() || report.is_verbose() {
            self.advice.add_warnings(report, directory);
        }
    }

    /// Returns the forecast and the headline of the plan, as far as they exist.
    pub fn sentences(&self, directory: &Directory) -> Vec<String> {
        let headlines = self.advice.plans().iter().map(|plan| plan.headline(directory));
        self.advice.forecast().into_iter().chain(headlines).collect()
    }
}

/// Writes the scenario, continued with the steps of the plan.
pub(super) fn save(
    path: &Path,
    history: &Scenario,
    rehearsed: Option<&Rehearsed>,
) -> Result<(), Error> {
    let found = rehearsed.and_then(|found| Some((&found.case, found.advice.plans().first()?)));
    let Some((case, plan)) = found else {
        let path = path.display();
        return Err(error!(
            "{path} was not written: there is no plan for the end of this run",
            "没有写入 {path}：这次运行结束时没有可保存的方案"
        ));
    };
    replace_file(path, scenario::write(&saved::scenario(history, case, plan))?.as_bytes())
}

/// Says how to watch a saved rehearsal.
pub(super) fn add_saved(report: &mut Report, path: &Path) {
    report.text(tr!("Saved the plan. Watch it:", "演练已保存。观看它："));
    report.command(format!("slotscope play {}", shell_quote(&path.to_string_lossy())));
}
