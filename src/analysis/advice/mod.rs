//! Advice that has been rehearsed.
//!
//! A [`Case`] is a world that fits what is known. A run has one, and pasted replies have several.
//! [`advise`] works in three steps:
//!
//! 1. An `operator` tries a few approaches in each case, and writes down what it did. Each record
//!    is a `remedy`: a list of actions, and of waits between them. Doing nothing is one of them.
//! 2. A `rehearsal` follows each remedy blindly in every case, and measures the outcome.
//! 3. `choice` ranks the remedies by their outcomes, and by nothing else.
//!
//! `diagnosis` says what is wrong with a world, and `problem_text` words it. `cluster` and
//! `replication` have the diagnosis and the approaches for each kind of deployment, and share the
//! checks in `machines`. `clauses` and `report` word the advice, `script` turns it into shell
//! commands, and `saved` writes it as a scenario.
//!
//! A real deployment can differ from all its cases. So `copies` puts a copy before every step that
//! could overwrite data, whatever the rehearsals have shown. `hazards` withholds the plans that
//! could do harm where no copy helps.

mod choice;
pub(crate) mod clauses;
mod cluster;
pub(crate) mod copies;
pub(crate) mod diagnosis;
pub(crate) mod directory;
pub(crate) mod hazards;
pub(crate) mod json;
mod loss;
pub(crate) mod machines;
pub(crate) mod obstacles;
mod operator;
mod problem_text;
mod rank;
pub(crate) mod rehearsal;
mod rejection;
pub(crate) mod remedy;
mod replication;
mod report;
pub(crate) mod saved;
pub(crate) mod script;
pub(crate) mod standing;

use std::collections::BTreeMap;

pub use choice::advise;
use diagnosis::{Diagnosis, Scope};
use directory::Directory;
use engine::base::{Dur, tr};
use engine::check::Book;
use engine::trace::HostId;
use engine::world::World;
use hazards::Hazard;
pub(crate) use rehearsal::RehearsalOutcome;
use rejection::RejectedRemedy;
use remedy::{Remedy, RemedyStep};
pub use report::no_remedy;
use script::ScriptBranch;
use slot::SlotSet;

/// The fewest nodes from which `redis-cli --cluster create` makes a cluster.
pub const SMALLEST_CLUSTER: usize = 3;

/// One state that a deployment may be in.
#[derive(Clone, Debug)]
pub struct Case {
    pub world: World,
    /// The record of the clients' writes, if the world is that of a run.
    pub book: Option<Book>,
    /// Whether the world stands for real servers, whose operator needs time for each step.
    pub is_real: bool,
    /// The nodes whose data a remedy has to keep.
    pub kept: Vec<HostId>,
    /// The slots whose keys may be on a node that neither owns nor imports them.
    pub slots_in_doubt: SlotSet,
    /// The nodes that did not reply, and may be stopped, frozen or cut off.
    pub silent: Vec<HostId>,
    /// The silent nodes that were masters when they were last seen.
    pub masters: Vec<HostId>,
    /// The silent nodes that will only copy the data of a running master when they are back.
    pub dispensable: Vec<HostId>,
    /// The nodes that may know no higher epoch than that of their shard.
    pub may_lack_epoch: Vec<HostId>,
    /// The nodes that may have writes which the world lacks, each with the nodes that certainly
    /// have them too. Unless one of those ends as a master, the writes count as discarded.
    pub unchecked: BTreeMap<HostId, Vec<HostId>>,
    /// What this case assumes, as a clause such as "n1 has stopped, and its files are empty".
    pub supposition: Option<String>,
    /// What the operator would find on looking, or would decide, as a clause. Cases with the same
    /// finding get one plan.
    pub finding: Option<String>,
}

impl Case {
    /// Returns what is wrong with a later state of the case's world.
    fn diagnose(&self, w: &World) -> Diagnosis {
        self.scope().diagnose(w)
    }

    fn scope(&self) -> Scope {
        Scope { counts_loners: self.is_real, slots_in_doubt: self.slots_in_doubt.clone() }
    }

    /// Returns the only case of a run.
    pub fn of_run(world: &World, book: &Book) -> Case {
        Case { book: Some(book.clone()), ..Case::of_world(world.clone()) }
    }

    pub fn of_world(world: World) -> Case {
        Case {
            world,
            book: None,
            is_real: false,
            kept: Vec::new(),
            slots_in_doubt: SlotSet::default(),
            silent: Vec::new(),
            masters: Vec::new(),
            dispensable: Vec::new(),
            may_lack_epoch: Vec::new(),
            unchecked: BTreeMap::new(),
            supposition: None,
            finding: None,
        }
    }
}

#[derive(Clone, Debug)]
pub struct Advice {
    /// The worst outcome of doing nothing.
    pub idle: RehearsalOutcome,
    /// For how long doing nothing was tried.
    pub time_tried: Dur,
    pub answer: Recommendation,
    /// The way to restore service if no node and no link can be repaired. Only set if the plan
    /// depends on such a repair.
    pub fallback: Option<RepairPlan>,
    pub warnings: Vec<HarmfulRemedy>,
    /// The remedies that were tried, if none of them is a plan.
    rejections: Vec<RejectedRemedy>,
    /// Why the plans, or else the fallback, are withheld.
    hazards: Vec<Hazard>,
}

#[derive(Clone, Debug)]
pub enum Recommendation {
    /// This plan is safe, and works, in every case.
    Plan(Box<RepairPlan>),
    /// No plan is. These are the plans for each finding that has one.
    Depends(Vec<RepairPlan>),
    /// No remedy is safe, and improves anything.
    NoRemedy,
    /// The plans have a `Hazard`.
    Withheld,
}

#[derive(Clone, Debug)]
pub struct RepairPlan {
    /// See [`Case::finding`]. `None` if the plan holds in all cases.
    pub finding: Option<String>,
    pub remedy: Remedy,
    /// The worst outcome over its cases and seeds.
    pub outcome: RehearsalOutcome,
    /// The index of one of its cases.
    pub case: usize,
    /// See [`Case::kept`].
    pub kept: Vec<HostId>,
}

/// An obvious remedy that does more harm than the best one.
#[derive(Clone, Debug)]
pub struct HarmfulRemedy {
    /// The steps that do the harm. They are all alike.
    steps: Vec<RemedyStep>,
    /// See [`Case::supposition`].
    supposition: Option<String>,
    lost: Option<u64>,
    /// The nodes that lose data which the best remedy keeps.
    victims: Vec<HostId>,
    until: Until,
}

/// For how long a warning holds.
#[derive(Clone, Copy, Debug)]
enum Until {
    /// The plan takes these steps later.
    TheirTurn,
    /// They are part of the fallback.
    PlanIsImpossible,
    /// They are right in some cases.
    CaseIsKnown,
    /// No plan says when to take them.
    DataIsChosen,
    OutageIsOver,
}

impl Advice {
    /// Returns the plans, in the order in which they are printed.
    pub fn plans(&self) -> &[RepairPlan] {
        match &self.answer {
            Recommendation::Plan(plan) => std::slice::from_ref(plan),
            Recommendation::Depends(plans) => plans,
            Recommendation::NoRemedy | Recommendation::Withheld => &[],
        }
    }

    /// Returns one script for all plans and the fallback. Empty if there is nothing to do.
    pub fn script(&self, directory: &Directory) -> Vec<String> {
        let branches = match (self.plans(), &self.fallback) {
            ([plan], Some(fallback)) => {
                let can_repair =
                    tr!("the processes and the network can be repaired", "进程和网络能够修复");
                let cannot = tr!("they cannot be repaired", "无法修复");
                vec![
                    ScriptBranch { condition: Some(can_repair), ..plan.branch(directory) },
                    ScriptBranch { condition: Some(cannot), ..fallback.branch(directory) },
                ]
            }
            (plans, _) => plans.iter().map(|plan| plan.branch(directory)).collect(),
        };
        script::lines(&branches, directory)
    }
}

impl RepairPlan {
    /// Returns the processes that do not reply, and that lose what only their memory has.
    fn abandoned(&self, directory: &Directory) -> Vec<HostId> {
        let mut nodes = Vec::new();
        for (&node, discard) in &self.outcome.discards {
            if discard.was_in_memory && directory.entry(node).is_silent_server() {
                nodes.push(node);
            }
        }
        nodes
    }

    /// Returns the stopped masters whose files replace the keys of running servers.
    fn restored(&self, directory: &Directory) -> Vec<HostId> {
        let shard = |node: HostId| Some(directory.entry(node).holding.as_ref()?.shard);
        let has_keys = |node: &HostId| {
            directory.entry(*node).holding.as_ref().is_some_and(|holding| holding.keys > Some(0))
        };
        let losers = Vec::from_iter(self.outcome.discards.keys().copied().filter(has_keys));
        let mut masters = Vec::from_iter(self.outcome.restarted.iter().copied());
        masters.retain(|&master| losers.iter().any(|&loser| shard(loser) == shard(master)));
        masters
    }

    fn branch(&self, directory: &Directory) -> ScriptBranch<'_> {
        ScriptBranch {
            condition: self.finding.clone(),
            remedy: &self.remedy,
            roles: &self.outcome.roles,
            abandoned: self.abandoned(directory),
            restored: self.restored(directory),
        }
    }
}
