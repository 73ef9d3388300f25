//! The report of `explain`.
//!
//! `report` lays the text out, beginning with the `answer`. `cluster` and `sentinel` add the
//! details of `-v`. `reruns` has the changes that `helps` lists, and `plan` a rehearsed repair.

mod answer;
pub(crate) mod cluster;
mod details;
mod helps;
mod phases;
pub(crate) mod plan;
pub(crate) mod report;
pub(crate) mod reruns;
mod sentinel;

use crate::story::ending::Ending;
use engine::check::Outcome;
use engine::world::World;
use plan::Rehearsed;
use reruns::Reruns;
use scenario::Scenario;
use support::Detail;

pub struct ExplainedRun<'a> {
    pub scenario: &'a Scenario,
    pub outcome: &'a Outcome,
    pub world: &'a World,
    pub ending: Ending<'a>,
    pub detail: Detail,
    /// The arguments with which another command repeats the run.
    pub arguments: String,
    /// The events that reruns may take.
    pub budget: u64,
    /// Whether the user has asked for the plan as a file.
    pub saves_plan: bool,
}

/// The reruns and the plan, as far as the output needs them and Ctrl-C has let them finish.
#[derive(Default)]
pub struct Investigation {
    pub reruns: Option<Reruns>,
    pub rehearsed: Option<Rehearsed>,
    pub is_complete: bool,
}
