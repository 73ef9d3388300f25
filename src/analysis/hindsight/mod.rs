//! What would have helped? Repeats a run with the same faults and one change at a time.
//!
//! Each change is first tried with the seed of the run. If it makes a difference there, it is
//! compared with the unchanged plan over other seeds, until the difference either exceeds their
//! spread or turns out to be chance. `changes` lists what is tried, `search` tries it, `vetting`
//! finds its drawbacks in the drills, and `words` describes the result. `causes` and `blame` leave
//! faults out instead.

mod blame;
mod causes;
mod changes;
mod drawback;
mod search;
mod vetting;
pub(crate) mod words;

use std::collections::BTreeMap;

pub use blame::blame;
pub use causes::causes;
pub use changes::{Change, changes};
use drawback::Drawback;
use engine::check::Outcome;
use engine::check::recovery::RunLength;
use engine::rerun::{Budget, HarmKind, Rerun, run_all};
use scenario::{Scenario, Source};
pub use search::ChangeSearch;

#[derive(Clone, Debug)]
pub struct Hindsight {
    pub original: Rerun,
    /// In the order of the harms that they reduce, and otherwise in that of the catalogue.
    pub helps: Vec<Help>,
    /// The other changes that make a difference with the seed of the run, each with the worst harm
    /// that grows.
    pub others: Vec<(Change, Rerun, Option<HarmKind>)>,
    pub without_effect: Vec<Change>,
    /// The changes with which the faults hit other nodes, or do not happen.
    pub incomparable: Vec<Change>,
    /// The changes for which the budget was too small.
    pub untried: Vec<Change>,
    /// The number of drills that suit the deployment, and of those that the helps went through.
    pub drills: usize,
    pub drills_done: usize,
    /// The further events that are enough for all that was left out. Zero if nothing was.
    pub missing_events: u64,
}

impl Hindsight {
    /// Returns the number of changes for which there is an answer.
    pub fn tried(&self) -> usize {
        self.helps.len() + self.others.len() + self.without_effect.len() + self.incomparable.len()
    }
}

/// A change that reduces a harm, also with other seeds.
#[derive(Clone, Debug)]
pub struct Help {
    pub change: Change,
    /// The changed run, with the same seed.
    pub run: Rerun,
    /// The worst kind of harm that it reduces.
    pub gain: HarmKind,
    /// The worst kind of harm that it increases with the faults of the run.
    pub increases: Option<HarmKind>,
    /// For each kind of harm, the first runs in which it has grown.
    drawbacks: BTreeMap<HarmKind, Drawback>,
}

impl Help {
    fn add_drawbacks(&mut self, drawbacks: Vec<Drawback>) {
        for drawback in drawbacks {
            self.drawbacks.entry(drawback.kind).or_insert(drawback);
        }
    }
}

/// The run that is being explained.
pub struct Original<'a> {
    /// With all settings applied to its text.
    pub source: &'a Source,
    pub scenario: &'a Scenario,
    pub outcome: &'a Outcome,
    pub length: RunLength,
}

/// Tries the changes. `None` if the run had no notable harm.
pub fn hindsight(
    original: &Original<'_>,
    changes: Vec<Change>,
    budget: &mut Budget<'_>,
) -> Option<Hindsight> {
    let mut search = ChangeSearch::new(original, changes, budget)?;
    while let Some(runs) = search.next_runs(budget) {
        let reruns = run_all(&runs, budget);
        search.enter(reruns);
    }
    Some(search.result())
}
