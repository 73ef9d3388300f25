//! What is wrong with a real deployment, and what to do about it. The answer has three levels.
//!
//! 1. **Facts** need only the replies. `cluster` and `sentinel` read them into a `deployment`,
//!    from which `verdict`, `causes`, `known`, `datasets`, `table`, `warnings` and `way_out`
//!    are made.
//! 2. **A forecast** needs a world that gives the same replies. `guess` lists the ways to fill in
//!    what no reply shows, `history` leads a simulated deployment there, and `fit` compares.
//! 3. **A plan** comes from [`advise`]. `contacts` tells its script what to copy and to check.
//!
//! A [`ForecastObstacle`] ends the answer after the facts. `report` words the result. A text that
//! shows no deployment still gets its `clues`, and each error gets one of the `meanings`.
//!
//! The survey of further failures asks the `examiner`, which knows the flaws of the `heirs`.
//! `draft` writes the deployment as a scenario.

mod causes;
mod chains;
mod clues;
mod cluster;
mod contacts;
mod datasets;
mod deployment;
mod draft;
mod examiner;
mod facts;
mod fit;
mod guess;
mod heirs;
pub(super) mod history;
mod info;
mod known;
mod links;
mod lookup;
mod loss_kinds;
mod meanings;
mod node;
mod process;
mod question;
mod remarks;
mod replay;
mod report;
mod restart;
mod sentinel;
mod statements;
mod symptom;
mod table;
mod takeover;
#[cfg(test)]
mod tests;
mod verdict;
mod warnings;
mod way_out;

use crate::what_if::evidence::Evidence;
use analysis::{Advice, Directory, Writes, advise, recovery_limit, saved};
pub use clues::clues;
use deployment::Deployment;
pub use draft::draft;
use engine::base::Dur;
use engine::redis::rules::Version;
use engine::rerun::{Workers, map_with};
pub use examiner::{Examiner, Objection};
use facts::TroubleFacts;
use guess::Guess;
use history::{HealthyDeployment, Reconstruction};
use known::KnownTrouble;
use node::{LONG_SILENCE, ObservedNode};
pub(crate) use node::{PORT, ip};
pub use question::FollowUp;
pub use report::TroubleJson;
pub use restart::{Restart, RestartLoss};
use scenario::Scenario;
use statements::ReplyDifference;

/// The largest number of processes for which a deployment is rebuilt.
pub const MAX_REBUILT: usize = 100;

/// The values of `cluster-node-timeout` that can be simulated.
pub const NODE_TIMEOUTS_MS: std::ops::RangeInclusive<u64> = 100..=600_000;

/// Defaults for facts that the evidence does not show.
#[derive(Clone, Debug)]
pub struct Assumptions {
    pub version: Version,
    /// Whether that version also replaces those in the replies.
    pub overrides_versions: bool,
    pub node_timeout_ms: u64,
    /// Whether that timeout also replaces those in the replies.
    pub overrides_timeouts: bool,
}

/// What the replies show of a deployment's present state.
pub enum Present {
    /// Nothing that the replies show is known to be trouble.
    Calm(Calm),
    Troubled(Box<Trouble>),
}

#[derive(Default)]
pub struct Calm {
    /// The questions that processes have refused, as notes.
    pub refusals: Vec<String>,
    /// The mixes of versions that a failover would break, as sentences.
    pub warnings: Vec<String>,
    deployment: Option<Box<Deployment>>,
}

pub struct Trouble {
    deployment: Deployment,
    verdict: Writes,
    facts: TroubleFacts,
    known: Vec<KnownTrouble>,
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
    /// The deployment has [`KnownTrouble`].
    Known,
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
    /// Finds the facts, and simulates nothing.
    pub fn of(evidence: &Evidence, assumed: &Assumptions) -> Present {
        let Some(deployment) = read_deployment(evidence, assumed) else {
            return Present::Calm(Calm::default());
        };
        let known = KnownTrouble::all(&deployment);
        let obstacle = obstacle(&deployment, &known);
        let verdict = verdict::writes(&deployment);
        let facts = TroubleFacts::of(&deployment, evidence, &verdict, &known, obstacle.as_ref());
        let Some(facts) = facts else { return Present::Calm(Calm::of(deployment)) };
        let outlook = obstacle.map_or(Outlook::Pending, Outlook::Blocked);
        Present::Troubled(Box::new(Trouble { deployment, verdict, facts, known, outlook }))
    }
}

impl Calm {
    fn of(deployment: Deployment) -> Calm {
        Calm {
            refusals: causes::refusals(&deployment),
            warnings: deployment.version_warnings(),
            deployment: Some(Box::new(deployment)),
        }
    }

    pub fn shows_deployment(&self) -> bool {
        self.deployment.is_some()
    }

    /// Returns how to ask the processes that have not been asked. `None` if all have.
    pub fn question(&self) -> Option<FollowUp> {
        FollowUp::if_incomplete(self.deployment.as_ref()?)
    }

    pub fn unknown_timers(&self) -> Option<String> {
        self.deployment.as_ref()?.unknown_timers()
    }

    pub fn examiner(&self, evidence: &Evidence) -> Option<Examiner> {
        let deployment = self.deployment.as_ref()?;
        Some(Examiner::of(deployment, evidence, rebuild(deployment)))
    }
}

impl Trouble {
    /// Returns whether a replica cannot load the dumps of its master.
    pub fn has_unreadable_dumps(&self) -> bool {
        self.known.iter().any(|trouble| matches!(trouble, KnownTrouble::UnreadableDumps(_)))
    }

    pub fn unknown_timers(&self) -> Option<String> {
        self.deployment.unknown_timers()
    }

    pub fn examiner(&self, evidence: &Evidence) -> Examiner {
        let healthy = if self.is_urgent() { None } else { rebuild(&self.deployment) };
        Examiner::of(&self.deployment, evidence, healthy)
    }

    /// Rebuilds the deployment, and rehearses the remedies if the result fits the evidence.
    /// The outlook stays pending if the work is cancelled.
    pub fn rehearse(&mut self, evidence: &Evidence, workers: &dyn Workers) {
        if matches!(self.outlook, Outlook::Pending) {
            self.outlook = self.find_outlook(evidence, workers).unwrap_or(Outlook::Pending);
        }
    }

    /// Returns `None` if the work was cancelled.
    fn find_outlook(&self, evidence: &Evidence, workers: &dyn Workers) -> Option<Outlook> {
        let deployment = &self.deployment;
        let Some(healthy) = HealthyDeployment::new(deployment) else {
            return Some(Outlook::Blocked(ForecastObstacle::Differences(Vec::new())));
        };
        let attempts = map_with(workers, &Guess::all(deployment), |guess| {
            let world = healthy.reconstruct(guess);
            let differences = fit::differences(deployment, evidence, &world.case.world);
            (world, differences)
        })?;
        let mut worlds = Vec::new();
        let mut misfits = Vec::new();
        for (world, differences) in attempts {
            if differences.is_empty() {
                worlds.push(world);
            } else {
                misfits.push(differences);
            }
        }
        if worlds.is_empty() {
            let closest = misfits.into_iter().min_by_key(Vec::len).unwrap_or_default();
            return Some(Outlook::Blocked(ForecastObstacle::Differences(closest)));
        }
        let cases = Vec::from_iter(worlds.iter().map(|world| world.case.clone()));
        let mut advice = advise(&cases, workers)?;
        let mut directory = deployment.directory(recovery_limit(&cases[0].world));
        evidence.add_surroundings(&mut directory, deployment.group.as_deref());
        advice.withhold_hazards(&directory);
        Some(Outlook::Rehearsed(Box::new(RehearsedAdvice { worlds, directory, advice })))
    }

    fn rehearsed(&self) -> Option<&RehearsedAdvice> {
        if let Outlook::Rehearsed(rehearsed) = &self.outlook { Some(rehearsed) } else { None }
    }

    /// Returns how to ask the processes that have not been asked. `None` if all have.
    pub fn question(&self) -> Option<FollowUp> {
        FollowUp::if_incomplete(&self.deployment)
    }

    /// Returns the lines of the script for all plans. Empty if there is none.
    pub fn script(&self) -> Vec<String> {
        self.rehearsed().map(|it| it.advice.script(&it.directory)).unwrap_or_default()
    }

    /// Returns each node's name in [`Trouble::scenario`], and what the operator calls it.
    pub fn names(&self) -> impl Iterator<Item = (&str, &str)> {
        self.deployment
            .nodes
            .iter()
            .map(|node| (node.spec.name.as_str(), node.contact.name.as_str()))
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

fn has_refusals(deployment: &Deployment) -> bool {
    deployment.nodes.iter().any(|node| node.error.is_some() || !node.refusals.is_empty())
}

/// Returns `None` if the replies are not enough for a simulation, or if it does not form.
fn rebuild(deployment: &Deployment) -> Option<HealthyDeployment<'_>> {
    if !deployment.is_complete() || has_refusals(deployment) || deployment.nodes.len() > MAX_REBUILT
    {
        return None;
    }
    HealthyDeployment::new(deployment)
}

/// Returns what rules out a forecast before anything is simulated.
fn obstacle(deployment: &Deployment, known: &[KnownTrouble]) -> Option<ForecastObstacle> {
    if has_refusals(deployment) {
        Some(ForecastObstacle::Errors)
    } else if deployment.is_divided {
        Some(ForecastObstacle::Known)
    } else if !deployment.findings.signs_of_others.is_empty() {
        Some(ForecastObstacle::UnknownProcesses)
    } else if deployment.is_too_small() {
        Some(ForecastObstacle::TooSmall)
    } else if !deployment.is_complete() {
        Some(ForecastObstacle::Unasked)
    } else if !known.is_empty() {
        Some(ForecastObstacle::Known)
    } else if let Some(time) = deployment.ask_again {
        Some(ForecastObstacle::Changing(time))
    } else if deployment.nodes.iter().any(ObservedNode::would_evict_much) {
        Some(ForecastObstacle::Eviction)
    } else if deployment.doubts.hides_keys {
        Some(ForecastObstacle::HiddenKeys)
    } else {
        (deployment.nodes.len() > MAX_REBUILT).then_some(ForecastObstacle::TooLarge)
    }
}

fn read_deployment(evidence: &Evidence, assumed: &Assumptions) -> Option<Deployment> {
    let mut deployment = if evidence.witnesses.iter().any(|witness| witness.table.is_some()) {
        cluster::read_deployment(evidence, assumed)
    } else {
        sentinel::read_deployment(evidence, assumed)?
    };
    if !assumed.overrides_versions {
        deployment.copy_versions();
    }
    deployment.is_timeout_given = assumed.overrides_timeouts;
    deployment.user.clone_from(&evidence.login.user);
    if let Some(group) = &deployment.group {
        deployment.doubtful_groups = evidence.other_groups(group).doubtful;
    }
    for node in &mut deployment.nodes {
        node.contact.is_tls |= evidence.login.uses_tls;
    }
    if let Some(gap) = &evidence.gap {
        deployment.is_cut_short |= gap.forbids_plans();
        if gap.hides_nodes() {
            // Slots without an owner and replicas without a master are effects of the gap.
            deployment.findings.facts.clear();
            deployment.findings.signs_of_others.clear();
            deployment.add_broken_links();
        }
    }
    if deployment.nodes.iter().any(ObservedNode::is_loading) {
        deployment.wait_for(LONG_SILENCE);
    }
    if deployment.findings.facts.is_empty() && deployment.nodes.iter().all(ObservedNode::is_running)
    {
        deployment.replay.age = Dur::ZERO;
    }
    Some(deployment)
}
