//! What is wrong with a real deployment, and what to do about it. The answer has three levels.
//!
//! 1. **Facts** need only the replies. `cluster` and `sentinel` turn them into a `picture`, from
//!    which `verdict`, `causes`, `datasets` and `table` are made.
//! 2. **A forecast** needs a world that gives the same replies. `guess` lists the ways to fill in
//!    what no reply shows, `history` leads a simulated deployment there, and `fit` compares.
//! 3. **A plan** comes from [`advise`]. `contacts` tells its script what to copy and to check.
//!
//! An [`ForecastObstacle`] ends the answer after the facts. `report` words the result.

mod causes;
mod cluster;
mod contacts;
mod datasets;
mod fit;
mod guess;
pub(super) mod history;
mod node;
mod picture;
mod question;
mod report;
mod sentinel;
mod symptom;
mod table;
mod verdict;

use crate::advice::directory::Directory;
use crate::advice::rehearsal::recovery_limit;
use crate::advice::{Advice, advise, saved};
use crate::base::{Dur, tr};
use crate::explain::gate::Gate;
use crate::redis::rules::Version;
use crate::rerun::{Workers, map_with};
use crate::scenario::Scenario;
use crate::what_if::evidence::{Complaint, Evidence};
use fit::ReplyDifference;
use guess::Guess;
use history::{HealthyDeployment, Reconstruction};
use node::{LONG_SILENCE, PicturedNode};
use picture::Picture;
pub(crate) use question::FollowUp;
pub(crate) use report::TroubleJson;
use verdict::WriteVerdict;

/// The largest number of processes for which a deployment is rebuilt.
pub(crate) const MAX_REBUILT: usize = 100;

/// Defaults for facts that the evidence does not show.
#[derive(Clone, Debug)]
pub(crate) struct Assumptions {
    pub version: Version,
    pub node_timeout_ms: u64,
    /// The user with whom the operator has logged in.
    pub user: Option<String>,
}

/// What the replies show of a deployment's present state.
pub(crate) enum Present {
    /// Nothing that the replies show is known to be trouble.
    Calm(Calm),
    Troubled(Box<Trouble>),
}

#[derive(Default)]
pub(crate) struct Calm {
    /// How to ask the processes that have not been asked. `None` if all have.
    pub question: Option<FollowUp>,
    /// The replies that a simulation of the deployment would not give, as notes.
    pub doubts: Vec<String>,
}

pub(crate) struct Trouble {
    picture: Picture,
    verdict: WriteVerdict,
    /// Sentences without a full stop, the cause first.
    facts: Vec<String>,
    gate: Option<Gate>,
    /// Whether an error may hide that clients cannot write, or that no failover would work.
    has_errors: bool,
    outlook: Outlook,
}

enum Outlook {
    /// The rehearsals have not been run to their end.
    Pending,
    Blocked(ForecastObstacle),
    Rehearsed(Box<RehearsedAdvice>),
}

/// Why there is neither a forecast nor a plan.
enum ForecastObstacle {
    /// There are signs of processes whose addresses are not known.
    UnknownProcesses,
    Unasked,
    Errors,
    /// The deployment needs this much time to react.
    Changing(Dur),
    /// A replica would lose much of its data as a master.
    Eviction,
    /// Nodes have keys whose slots are not known.
    HiddenKeys,
    TooSmall,
    TooLarge,
    Differences(Vec<ReplyDifference>),
}

struct RehearsedAdvice {
    /// The rebuilt worlds that fit the evidence.
    worlds: Vec<Reconstruction>,
    directory: Directory,
    advice: Advice,
}

impl Present {
    /// Finds the facts. Only a calm deployment of which all processes were asked is simulated.
    pub fn of(evidence: &Evidence, assumed: &Assumptions) -> Present {
        let Some(picture) = picture(evidence, assumed) else {
            return Present::Calm(Calm::default());
        };
        let (mut facts, gate) = causes::of_masters(&picture);
        if let Some(gap) = evidence.gap.as_ref().filter(|gap| gap.hides_nodes()) {
            facts.insert(0, gap.describe());
        }
        let errors = causes::errors(&picture);
        let lacks_config =
            picture.group.is_some() && picture.nodes.iter().any(causes::lacks_config);
        let has_errors = lacks_config || !errors.is_empty();
        facts.extend(errors);
        if lacks_config {
            facts.push(tr!(
                "CONFIG is disabled or renamed, so no promotion works unless sentinel.conf has \
                 `rename-command` with its new name",
                "CONFIG 已被禁用或改名，除非 sentinel.conf 用 `rename-command` 给出了新名字，\
                 否则任何提升都不会成功"
            ));
        }
        facts.extend(picture.signs_of_others.iter().chain(&picture.facts).cloned());
        let obstacle = obstacle(&picture);
        if matches!(obstacle, None | Some(ForecastObstacle::TooLarge)) {
            facts.extend(picture.conflicts());
        }
        facts.extend(causes::symptoms(&picture, |node| node.tag.is_none()));
        facts.extend(picture.absences());
        facts.extend(causes::evictions(&picture));
        facts.extend(causes::stray_keys(&picture));
        facts.extend(evidence.complaints.iter().map(quote));
        let verdict = WriteVerdict::of(&picture);
        if facts.is_empty() {
            if verdict.standing().is_none_or(|standing| standing.is_writable()) {
                return Present::Calm(Calm::of(&picture, evidence));
            }
            facts.push(tr!("the replies do not show the cause", "从这些回复看不出原因"));
        }
        facts.extend(causes::refusals(&picture));
        if let Some(gap) = evidence.gap.as_ref().filter(|gap| !gap.hides_nodes()) {
            facts.insert(if gap.forbids_plans() { 0 } else { facts.len() }, gap.describe());
        }
        let outlook = obstacle.map_or(Outlook::Pending, Outlook::Blocked);
        Present::Troubled(Box::new(Trouble { picture, verdict, facts, gate, has_errors, outlook }))
    }
}

impl Calm {
    fn of(picture: &Picture, evidence: &Evidence) -> Calm {
        let mut doubts = causes::refusals(picture);
        if obstacle(picture).is_none()
            && let Some(healthy) = HealthyDeployment::new(picture)
        {
            let world = healthy.reconstruct(&Guess::all(picture)[0]).case.world;
            let differences = fit::differences(picture, evidence, &world);
            doubts.extend(differences.iter().map(|difference| difference.describe(picture)));
        }
        Calm { question: FollowUp::if_incomplete(picture), doubts }
    }
}

impl Trouble {
    /// Rebuilds the deployment, and rehearses the remedies if the result fits the evidence.
    /// Returns `None` if the work was cancelled.
    pub fn rehearse(&mut self, evidence: &Evidence, workers: &dyn Workers) -> Option<()> {
        if !matches!(self.outlook, Outlook::Pending) {
            return Some(());
        }
        let picture = &self.picture;
        let Some(healthy) = HealthyDeployment::new(picture) else {
            self.outlook = Outlook::Blocked(ForecastObstacle::Differences(Vec::new()));
            return Some(());
        };
        let attempts = map_with(workers, &Guess::all(picture), |guess| {
            let world = healthy.reconstruct(guess);
            let differences = fit::differences(picture, evidence, &world.case.world);
            (world, differences)
        })?;
        let (fitting, misfits): (Vec<_>, Vec<_>) =
            attempts.into_iter().partition(|(_, differences)| differences.is_empty());
        if fitting.is_empty() {
            let closest = misfits.into_iter().map(|(_, found)| found).min_by_key(Vec::len);
            self.outlook =
                Outlook::Blocked(ForecastObstacle::Differences(closest.unwrap_or_default()));
            return Some(());
        }
        let worlds = Vec::from_iter(fitting.into_iter().map(|(world, _)| world));
        let cases = Vec::from_iter(worlds.iter().map(|world| world.case.clone()));
        let mut advice = advise(&cases, workers)?;
        let mut directory = picture.directory(recovery_limit(&cases[0].world));
        evidence.add_surroundings(&mut directory, picture.group.as_deref());
        advice.withhold_hazards(&directory);
        self.outlook = Outlook::Rehearsed(Box::new(RehearsedAdvice { worlds, directory, advice }));
        Some(())
    }

    fn rehearsed(&self) -> Option<&RehearsedAdvice> {
        if let Outlook::Rehearsed(rehearsed) = &self.outlook { Some(rehearsed) } else { None }
    }

    /// Returns how to ask the processes that have not been asked. `None` if all have.
    pub fn question(&self) -> Option<FollowUp> {
        FollowUp::if_incomplete(&self.picture)
    }

    /// Returns the lines of the script for all plans. Empty if there is none.
    pub fn script(&self) -> Vec<String> {
        self.rehearsed().map(|it| it.advice.script(&it.directory)).unwrap_or_default()
    }

    /// Returns each node's name in [`Trouble::scenario`], and what the operator calls it.
    pub fn names(&self) -> impl Iterator<Item = (&str, &str)> {
        self.picture.nodes.iter().map(|node| (node.spec.name.as_str(), node.entry.name.as_str()))
    }

    /// Returns the rehearsal of the first plan, or else the first case that fits the evidence.
    pub fn scenario(&self) -> Option<Scenario> {
        let RehearsedAdvice { worlds, advice, .. } = self.rehearsed()?;
        Some(match advice.plans().first() {
            Some(plan) => {
                saved::scenario(&worlds[plan.case].history, &worlds[plan.case].case, plan)
            }
            None => worlds[0].history.clone(),
        })
    }
}

/// Returns what rules out a forecast before anything is simulated.
fn obstacle(picture: &Picture) -> Option<ForecastObstacle> {
    if picture.nodes.iter().any(|node| node.error.is_some() || !node.refusals.is_empty()) {
        Some(ForecastObstacle::Errors)
    } else if !picture.signs_of_others.is_empty() {
        Some(ForecastObstacle::UnknownProcesses)
    } else if picture.is_too_small() {
        Some(ForecastObstacle::TooSmall)
    } else if !picture.is_complete() {
        Some(ForecastObstacle::Unasked)
    } else if let Some(time) = picture.ask_again {
        Some(ForecastObstacle::Changing(time))
    } else if picture.nodes.iter().any(PicturedNode::would_evict_much) {
        Some(ForecastObstacle::Eviction)
    } else if picture.hides_keys {
        Some(ForecastObstacle::HiddenKeys)
    } else {
        (picture.nodes.len() > MAX_REBUILT).then_some(ForecastObstacle::TooLarge)
    }
}

fn quote(Complaint { line, text }: &Complaint) -> String {
    tr!("line {line} says: `{text}`", "第 {line} 行的原话：`{text}`")
}

fn picture(evidence: &Evidence, assumed: &Assumptions) -> Option<Picture> {
    let mut picture = if evidence.witnesses.iter().any(|witness| witness.table.is_some()) {
        cluster::picture(evidence, assumed)
    } else {
        sentinel::picture(evidence, assumed)?
    };
    picture.user.clone_from(&assumed.user);
    if let Some(gap) = &evidence.gap {
        picture.is_cut_short |= gap.forbids_plans();
        if gap.hides_nodes() {
            // Slots without an owner and replicas without a master are effects of the gap.
            picture.facts.clear();
            picture.signs_of_others.clear();
            picture.add_broken_links();
        }
    }
    if picture.nodes.iter().any(PicturedNode::is_loading) {
        picture.wait_for(LONG_SILENCE);
    }
    if picture.facts.is_empty() && picture.nodes.iter().all(PicturedNode::is_running) {
        picture.age = Dur::ZERO;
    }
    Some(picture)
}
