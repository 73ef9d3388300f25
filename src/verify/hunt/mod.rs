//! `hunt`, the search for bugs by fault injection. Each seed adds random faults to a scenario,
//! then heals them all, and the deployment must recover. A run that violates an invariant is
//! reduced to a minimal scenario that still does.
//!
//! [`swarm`] draws the faults, [`shrink`](mod@shrink) reduces a scenario, and
//! [`engine::check::invariant`] lists the invariants. `search` runs many seeds, `results` adds them
//! up, and `store` keeps them in a folder. `upstream` knows the defects that have been reported.
//! `duel` compares two versions or programs, and a `mistake` changes one rule of a version.
//! `defect` and `replay` examine a finding, and `report` and `script` write its bug report. Read
//! first: [`Hunt`], then [`swarm::FAULTS`].

mod defect;
pub(crate) mod defect_folder;
pub(crate) mod duel;
mod generator;
mod healing;
mod known;
pub(crate) mod mistake;
mod orders;
pub(crate) mod replay;
pub(crate) mod report;
mod report_events;
pub(crate) mod results;
mod script;
pub(crate) mod search;
mod seed;
pub mod shrink;
mod signature;
pub(crate) mod store;
mod stories;
pub mod swarm;
pub(crate) mod target;
pub(crate) mod upstream;
pub(crate) mod with_data;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use engine::base::{Dur, Error, error, halt};
use engine::check::invariant::{self, INVARIANTS, InvariantResult};
use engine::check::{self, Downtime, Invariant, InvariantStatus, Outcome};
use engine::trace::Level;
use engine::world::World;
use scenario::Scenario;

pub use known::Known;
use seed::Damage;
use swarm::Fault;

/// A scenario and the fault kinds to inject into it.
#[derive(Clone, Debug)]
pub struct Hunt {
    base: Scenario,
    faults: Vec<&'static Fault>,
    order_goal: Option<Arc<OrderGoal>>,
}

/// The goal of a search over message [`orders`].
#[derive(Debug)]
struct OrderGoal {
    /// The invariants that the search tries to violate. Empty means any.
    targets: Vec<&'static Invariant>,
    known: Known,
}

/// The result of one seed. Findings are in the order of [`INVARIANTS`].
#[derive(Clone, Debug)]
pub struct Verdict {
    pub seed: u64,
    pub findings: Vec<InvariantResult>,
}

/// The result of searching one seed.
struct Searched {
    scenario: Scenario,
    verdict: Verdict,
    /// The number of message orders tried.
    orders: u64,
    /// Whether the violations need a command that no operator would send.
    is_stray: bool,
    damage: Damage,
}

impl Searched {
    /// Runs a scenario that has the faults of `seed`. Also returns its world.
    fn run(scenario: Scenario, seed: u64) -> (Searched, World) {
        let (outcome, downtime) = run_for_search(&scenario);
        let damage = Damage::of(&outcome, downtime);
        let verdict = Verdict { seed, findings: outcome.invariants };
        let searched = Searched { scenario, verdict, orders: 0, is_stray: false, damage };
        (searched, outcome.world)
    }
}

/// The results for one invariant across all seeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tally {
    pub invariant: &'static str,
    pub kind: invariant::Kind,
    /// Number of seeds for which the invariant could be checked.
    pub judged: u64,
    /// Number of seeds that violated the invariant. If its kind is `sometimes`, the number of seeds
    /// in which it held.
    pub hits: u64,
    /// The smallest seed counted in `hits`, and a description of the violation (empty for
    /// invariants of kind `sometimes`).
    pub first: Option<(u64, String)>,
}

/// Length of the period in which faults are injected.
pub const WINDOW: Dur = Dur::secs(30);
/// Time between the scenario's last step and the first fault.
const QUIET_PERIOD: Dur = Dur::secs(1);

impl Hunt {
    /// Creates a hunt from a scenario's deployment, clients and steps, ignoring its expectations
    /// and questions. `names` selects the fault kinds. If it is empty, every kind that applies to
    /// the deployment is used.
    ///
    /// # Errors
    /// If a named fault is unknown or doesn't apply to the deployment, or if no fault applies.
    pub fn new(base: &Scenario, names: &[String]) -> Result<Hunt, Error> {
        let faults = swarm::select_faults(&base.plan, names)?;
        let mut base = base.clone();
        base.script.expectations.clear();
        base.script.breaks.clear();
        base.questions.clear();
        base.oracle = None;
        Ok(Hunt { base, faults, order_goal: None })
    }

    /// Enables the search over message [`orders`]: for each seed, orders are tried until one
    /// violates `targets` in a way that is not already `known`.
    ///
    /// # Errors
    /// If the deployment is not a cluster.
    pub(crate) fn try_orders(
        &mut self,
        targets: &[&'static Invariant],
        known: &Known,
    ) -> Result<(), Error> {
        if !self.base.plan.nodes.iter().any(|n| n.conf.cluster_enabled) {
            return Err(error!(
                "--orders varies messages of the cluster bus, and this deployment is not a cluster",
                "--orders 改变的是集群总线上的消息，而这个部署不是集群"
            ));
        }
        self.order_goal =
            Some(Arc::new(OrderGoal { targets: targets.to_vec(), known: known.clone() }));
        Ok(())
    }

    /// Returns the kinds of faults to inject.
    pub fn faults(&self) -> &[&'static Fault] {
        &self.faults
    }

    /// Returns the scenario with this seed's random faults added, followed by steps that heal them
    /// and time to recover.
    pub fn scenario(&self, seed: u64) -> Scenario {
        match self.order_goal {
            Some(_) => self.search(seed).scenario,
            None => self.with_faults(seed),
        }
    }

    fn with_faults(&self, seed: u64) -> Scenario {
        let mut scenario = self.base.clone();
        let plan = Arc::make_mut(&mut scenario.plan);
        let mut end =
            plan.steps.iter().map(|step| step.at).max().unwrap_or_default() + QUIET_PERIOD;
        if !self.faults.is_empty() {
            end = swarm::add_faults(plan, &self.faults, seed, end);
        }
        scenario.seed = seed;
        scenario.script.end = end + plan.recovery_time();
        scenario
    }

    /// Like [`Hunt::search`], but leaves out stray commands if the seed is a hit without them.
    fn search_for(&self, seed: u64, targets: &[&'static Invariant], known: &Known) -> Searched {
        let found = self.search(seed);
        let own = self.base.plan.steps.len();
        let has_stray = found.scenario.plan.steps.iter().skip(own).any(swarm::is_stray);
        if !has_stray || !found.verdict.findings.iter().any(InvariantResult::is_violated) {
            return found;
        }
        let mut scenario = found.scenario.clone();
        let steps = &mut Arc::make_mut(&mut scenario.plan).steps;
        let drawn = steps.split_off(own);
        steps.extend(drawn.into_iter().filter(|step| !swarm::is_stray(step)));
        let (without_stray, _) = Searched::run(scenario, seed);
        if known.is_hit(&without_stray.verdict, targets) {
            Searched { orders: found.orders, ..without_stray }
        } else {
            Searched { is_stray: true, ..found }
        }
    }

    /// Runs one seed. If an order of messages triggers a target violation, returns that order.
    fn search(&self, seed: u64) -> Searched {
        let (mut plain, world) = Searched::run(self.with_faults(seed), seed);
        if let Some(goal) = &self.order_goal
            && !goal.known.is_hit(&plain.verdict, &goal.targets)
        {
            for order in orders::orders(&plain.scenario.clone(), &world) {
                let (ordered, _) = Searched::run(order, seed);
                plain.orders += 1;
                if goal.known.is_hit(&ordered.verdict, &goal.targets) {
                    return Searched { orders: plain.orders, ..ordered };
                }
            }
        }
        plain
    }
}

/// Runs a scenario with the seed that it specifies.
pub fn run(scenario: &Scenario) -> Outcome {
    scenario.run(scenario.seed, Level::Headline)
}

/// Like [`run`], with the invariants that only a search checks.
pub(crate) fn run_for_search(scenario: &Scenario) -> (Outcome, Downtime) {
    check::run_for_search(&scenario.plan, &scenario.script, scenario.seed)
}

/// Calls `run`, returning `None` if the simulator panics.
fn catch_panic<T>(run: impl FnOnce() -> T) -> Option<T> {
    let result = catch_unwind(AssertUnwindSafe(|| halt::catch(run))).ok()?;
    Some(result.unwrap_or_else(|halt| halt.raise()))
}

/// Counts the results by invariant.
pub fn tally(verdicts: &[Verdict]) -> Vec<Tally> {
    INVARIANTS.iter().map(|invariant| tally_of(invariant, verdicts)).collect()
}

fn tally_of(&Invariant { name, kind, .. }: &Invariant, verdicts: &[Verdict]) -> Tally {
    let mut tally = Tally { invariant: name, kind, judged: 0, hits: 0, first: None };
    let is_rare_event = kind == invariant::Kind::Sometimes;
    for Verdict { seed, findings } in verdicts {
        let Some(finding) = findings.iter().find(|f| f.invariant.name == name) else { continue };
        tally.judged += u64::from(!matches!(finding.status, InvariantStatus::Skipped(_)));
        let seen = match &finding.status {
            InvariantStatus::Passed if is_rare_event => String::new(),
            InvariantStatus::Violated(_, violation) if !is_rare_event => violation.stored(),
            _ => continue,
        };
        tally.hits += 1;
        if tally.first.as_ref().is_none_or(|(first, _)| seed < first) {
            tally.first = Some((*seed, seen));
        }
    }
    tally
}

/// Returns whether a run violated all of these invariants.
fn breaks_all(findings: &[InvariantResult], wanted: &[&'static Invariant]) -> bool {
    wanted.iter().all(|i| findings.iter().any(|f| f.is_violated() && f.invariant.name == i.name))
}

/// Looks up an invariant by name. Excludes those of kind `sometimes`, which can't be violated.
///
/// # Errors
/// If there is no such invariant. The message suggests a similar name.
pub fn wanted(name: &str) -> Result<&'static Invariant, Error> {
    invariant::violable(name)
}

#[cfg(test)]
mod tests {
    mod judge_of_account;
    mod planted;
    mod rest;
}
