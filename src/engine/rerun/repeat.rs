//! Repeats a run from its start, with another plan or seed.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::budget::Spent;
use super::{Budget, Harm, SlicedRun};
use crate::base::Dur;
use crate::check::recovery::{Recovery, RunLength, patience, recovery};
use crate::check::{Outcome, Script, Writes};
use crate::trace::{Event, Fact, HostId};
use crate::world::World;
use crate::world::journal::FaultKind;
use crate::world::plan::Plan;
use crate::world::probe::stances::Role;

/// How the reruns of one run are made.
#[derive(Clone, Copy, Debug)]
pub struct Repeat {
    /// The end of the script.
    pub end: Dur,
    pub length: RunLength,
    /// For how long a rerun waits for recovery after its last step.
    pub patience: Dur,
    /// The events that a rerun is expected to need.
    pub events: u64,
}

/// One rerun that has yet to be made.
#[derive(Clone, Debug)]
pub struct RunRequest {
    pub repeat: Repeat,
    pub plan: Arc<Plan>,
    pub seed: u64,
}

/// The result of one rerun.
#[derive(Clone, Debug)]
pub struct Rerun {
    pub harm: Harm,
    /// The longest time for which a client had no successful write. `None` if none ever had one.
    pub longest_gap: Option<Dur>,
    /// The same for each client that had one, by its name.
    pub gaps: BTreeMap<String, Dur>,
    /// In chronological order.
    faults: Vec<MetFault>,
    /// The number of processes that ended with an error, and of commands that were refused.
    errors: usize,
}

/// A fault that a run has met.
#[derive(Clone, Debug)]
struct MetFault {
    kind: FaultKind,
    /// The time of its step in the plan.
    step: Option<Dur>,
    node: Option<String>,
    /// The master that the node followed at time zero.
    first_master: Option<HostId>,
}

impl Rerun {
    pub fn of(outcome: &Outcome, length: RunLength) -> Rerun {
        let w = &outcome.world;
        let mut faults = Vec::new();
        for entry in w.journal.entries.iter().filter(|entry| entry.kind != FaultKind::Command) {
            faults.push(MetFault {
                kind: entry.kind,
                step: entry.step,
                node: entry.node.map(|node| w.names.host_name(node).into()),
                first_master: entry.node.and_then(|node| first_master(w, node)),
            });
        }
        let is_error = |event: &&Event| match &event.fact {
            Fact::Exited { code } => *code != 0,
            Fact::Command { reply, .. } => reply.starts_with("(error)"),
            _ => false,
        };
        let errors = w.trace.events.iter().filter(is_error).count();
        let writes = Writes::of(w, &outcome.book);
        let longest_gap = longest_gap(w, &writes);
        let mut gaps = BTreeMap::new();
        for client in &writes.clients {
            gaps.extend(
                client.gap_length().map(|gap| (w.names.host_name(client.host).into(), gap)),
            );
        }
        Rerun { harm: Harm::of(w, &writes, length), longest_gap, gaps, faults, errors }
    }

    /// Returns whether this run has met the faults that `original` met with `plan`. A change may
    /// shift a rolling restart past another fault, keep a step from happening, or give a victim's
    /// name to a replica of another master.
    pub fn has_faults_of(&self, original: &Rerun, plan: &Plan) -> bool {
        let is_known = |name: &String| plan.nodes.iter().any(|node| node.name == *name);
        let mut faults = Vec::from_iter(&self.faults);
        faults.retain(|fault| fault.node.as_ref().is_none_or(is_known));
        let is_same = |(now, then): (&&MetFault, &MetFault)| {
            let has_moved = now.node == then.node && now.first_master != then.first_master;
            now.kind == then.kind && now.step == then.step && !has_moved
        };
        faults.len() == original.faults.len()
            && faults.iter().zip(&original.faults).all(is_same)
            && self.errors <= original.errors
    }
}

/// A client that is tied to one node only counts if there is no other, because it cannot recover.
fn longest_gap(w: &World, writes: &Writes) -> Option<Dur> {
    let follows_master = |host| w.client(host).is_none_or(|client| client.app().is_some());
    let gaps =
        writes.clients.iter().filter_map(|it| Some((follows_master(it.host), it.gap_length()?)));
    gaps.max().map(|(_, gap)| gap)
}

/// Returns the master that a node followed when it first had a role after time zero.
pub fn first_master(w: &World, node: HostId) -> Option<HostId> {
    let (_, stance) = w.stances.since(node, w.formed_at?).next()?;
    if let Role::Replica { master } = stance.role { master } else { None }
}

impl Repeat {
    /// Prepares reruns of a run that has ended. Many changes do not help, so they do not wait as
    /// long as the original did for a recovery that never came.
    pub fn of(original: &World, script: &Script, length: RunLength) -> Repeat {
        let end = script.over();
        let lasted = original.now().since(original.formed_at.unwrap_or_default());
        let mut repeat = Repeat {
            end,
            length,
            patience: patience(&original.plan),
            events: original.dispatched(),
        };
        let overtime = lasted.saturating_sub(end);
        if recovery(original) == Recovery::Complete {
            repeat.patience += overtime * 2;
        } else if overtime > repeat.patience && original.routines.all.is_empty() {
            repeat.events /= lasted.as_ms().div_ceil((end + repeat.patience).as_ms());
        }
        repeat
    }

    pub fn request(self, plan: &Arc<Plan>, seed: u64) -> RunRequest {
        RunRequest { repeat: self, plan: Arc::clone(plan), seed }
    }
}

impl RunRequest {
    /// Begins the rerun, which may dispatch `limit` events.
    pub fn begin(&self, limit: u64) -> SlicedRun {
        let Repeat { end, length, patience, .. } = self.repeat;
        SlicedRun::new(&self.plan, self.seed, end, length, patience, limit)
    }

    /// Measures the rerun once it has ended. `None` if it has hit its limit.
    pub fn conclude(&self, run: SlicedRun) -> Option<Rerun> {
        Some(Rerun::of(&run.finish()?, self.repeat.length))
    }
}

/// Makes the reruns. `None` for those for which the budget has run out.
pub fn run_all(requests: &[RunRequest], budget: &mut Budget<'_>) -> Vec<Option<Rerun>> {
    measure_all(requests, budget, Rerun::of)
}

/// Like [`run_all`], with another measure of each outcome.
pub fn measure_all<T: Send + Sync>(
    requests: &[RunRequest],
    budget: &mut Budget<'_>,
    measure: fn(&Outcome, RunLength) -> T,
) -> Vec<Option<T>> {
    let expected = requests.iter().map(|request| request.repeat.events).max().unwrap_or(0);
    budget.spend(requests, expected, |request, limit| {
        let mut run = request.begin(limit);
        run.advance_to_end();
        let events = run.dispatched();
        let answer = run.finish().map(|outcome| measure(&outcome, request.repeat.length));
        Spent { events, answer }
    })
}
