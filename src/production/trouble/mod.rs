//! What is wrong with a real deployment, and what to do about it.
//!
//! `cluster` and `sentinel` turn the evidence into a `picture`, which keeps what is unknown apart
//! from what is known. `guess` lists the ways to fill in the unknown, and `history` writes the
//! faults that lead a simulated deployment there. The worlds that still fit the evidence are the
//! cases for [`advise`]. `report` words the result.

mod cluster;
mod guess;
pub(super) mod history;
mod picture;
mod question;
mod report;
mod sentinel;

use crate::advice::diagnosis::Diagnosis;
use crate::advice::{Advice, Case, Workers, advise, map_with, saved};
use crate::production::evidence::{Evidence, Gap};
use crate::redis::rules::Version;
use crate::scenario::Scenario;
use guess::{Fate, Guess};
use history::HealthyDeployment;
use picture::Picture;
pub(crate) use question::Question;

/// What is assumed unless the evidence shows it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Assumptions {
    pub version: Version,
    pub node_timeout_ms: u64,
}

pub(crate) struct Trouble {
    picture: Picture,
    /// The lines of the input that report trouble, with their numbers.
    complaints: Vec<String>,
    /// Whether nothing but broken links fits the evidence.
    is_link_only: bool,
    cases: Vec<Case>,
    /// For each case, the scenario that leads to it, and what is wrong in it.
    histories: Vec<(Scenario, Diagnosis)>,
    /// `None` if the evidence shows nothing that can be simulated, or the work was cancelled.
    advice: Option<Advice>,
}

impl Trouble {
    /// Returns `None` if the evidence shows no trouble.
    pub fn of(evidence: &Evidence, assumed: Assumptions, workers: &dyn Workers) -> Option<Trouble> {
        let picture = picture(evidence, assumed)?;
        let complaints: Vec<String> = evidence.complaints.iter().map(report::complaint).collect();
        if picture.facts.is_empty() && complaints.is_empty() {
            return None;
        }
        let mut trouble = Trouble {
            picture,
            complaints,
            is_link_only: false,
            cases: Vec::new(),
            histories: Vec::new(),
            advice: None,
        };
        trouble.rehearse(workers);
        Some(trouble)
    }

    fn rehearse(&mut self, workers: &dyn Workers) -> Option<()> {
        let picture = &self.picture;
        if picture.facts.is_empty()
            || picture.is_too_small()
            || picture.is_changing
            || picture.is_cut_short
        {
            return None;
        }
        let stage = HealthyDeployment::new(picture)?;
        let mut worlds = map_with(workers, &Guess::all(picture), |guess| stage.reconstruct(guess))?;
        if worlds.iter().any(|world| world.fits) {
            worlds.retain(|world| world.fits);
        }
        self.is_link_only = worlds.iter().all(|world| world.guess.fate == Fate::LinksDown);
        for world in worlds {
            self.histories.push((world.history, Diagnosis::of(&world.case.world)));
            self.cases.push(world.case);
        }
        if self.histories.iter().all(|(_, diagnosis)| diagnosis.problems.is_empty()) {
            return None;
        }
        self.advice = advise(&self.cases, workers);
        Some(())
    }

    /// Returns each node's name in [`Trouble::scenario`], and what the operator calls it.
    pub fn names(&self) -> impl Iterator<Item = (&str, &str)> {
        self.picture.nodes.iter().map(|node| (node.spec.name.as_str(), node.entry.name.as_str()))
    }

    /// Returns the rehearsal of the first plan, or else the first case that fits the evidence.
    pub fn scenario(&self) -> Option<Scenario> {
        match self.advice.as_ref().and_then(|advice| advice.plans().first()) {
            Some(plan) => {
                Some(saved::scenario(&self.histories[plan.case].0, &self.cases[plan.case], plan))
            }
            None => self.histories.first().map(|(history, _)| history.clone()),
        }
    }
}

/// Returns how to ask the processes that have not been asked. `None` if all have.
pub(crate) fn question(evidence: &Evidence, assumed: Assumptions) -> Option<Question> {
    let picture = picture(evidence, assumed)?;
    (!picture.is_complete()).then(|| Question::about(&picture))
}

fn picture(evidence: &Evidence, assumed: Assumptions) -> Option<Picture> {
    let mut picture = if evidence.witnesses.iter().any(|witness| witness.table.is_some()) {
        cluster::picture(evidence, assumed)
    } else {
        sentinel::picture(evidence, assumed)?
    };
    if let Some(gap) = &evidence.gap {
        add_gap(&mut picture, gap);
    }
    Some(picture)
}

fn add_gap(picture: &mut Picture, gap: &Gap) {
    if gap.hides_nodes() {
        // Slots without an owner and replicas without a master are effects of the gap.
        picture.facts.clear();
        picture.add_common_facts();
    } else if picture.facts.is_empty() {
        return;
    }
    if gap.forbids_plans() {
        picture.is_cut_short = true;
        picture.facts.insert(0, gap.describe());
    } else {
        picture.facts.push(gap.describe());
    }
}
