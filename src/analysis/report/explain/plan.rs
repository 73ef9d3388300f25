//! The rehearsed way out of the trouble in which a run ends.

use std::path::Path;

use crate::advice::directory::Directory;
use crate::advice::{Advice, Case};
use crate::story::ending::Ending;
use engine::base::tr;
use support::{Report, shell_quote};

pub struct Rehearsed {
    pub case: Case,
    pub advice: Advice,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum PlanSize {
    Steps,
    Sentence,
}

impl Rehearsed {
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

/// Says how to watch a saved rehearsal.
pub fn add_saved(report: &mut Report, path: &Path) {
    report.text(tr!("Saved the plan. Watch it:", "演练已保存。观看它："));
    report.command(format!("slotscope play {}", shell_quote(&path.to_string_lossy())));
}
