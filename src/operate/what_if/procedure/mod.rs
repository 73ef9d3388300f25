//! Turns changes to a deployment into steps with waits between them, and rehearses these steps.
//!
//! `cluster` and `sentinel` write a [`Procedure`]. Only its rehearsal yields a script.

pub(crate) mod cluster;
mod contacts;
mod extract;
mod goal;
pub(super) mod order;
mod participants;
pub(crate) mod sentinel;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;

use super::survey::Observer;
use crate::what_if::evidence::Evidence;
use crate::what_if::trouble::history::scenario;
use analysis::hazards::{self, hazards};
use analysis::script::{self, ScriptBranch};
use analysis::{
    Case, Condition, Contact, Directory, Rehearsal, Remedy, RemedyStep, StepArgument, commands,
    listing,
};
use engine::base::{Dur, Id as _, Lang, Localized, localized, tr};
use engine::trace::{HostId, Level};
use engine::world::World;
use engine::world::plan::{self, Action, Plan};
use goal::{IntendedState, serving_masters};
use scenario::{EPOCH_US, Scenario};
use slot::key_slot;
use support::Report;

const CAPTION: Localized = localized("The script starts here.", "脚本从这里开始。");
const KEYS_PER_MASTER: usize = 4;
/// Enough names of keys to find some for a master with a single slot.
const KEY_NAMES: usize = 200_000;
/// The time after the last step, in which replicas would migrate if the steps had left a cause.
const AFTERMATH: Dur = Dur::secs(20);
/// The time within which `redis-cli --cluster rebalance` has moved all slots.
const MAX_TOOL: Dur = Dur::secs(1800);

/// The steps that rearrange a deployment, and what is needed to try them.
pub(crate) struct Procedure {
    plan: Plan,
    directory: Directory,
    /// Actions that bring the formed deployment into the real state, each with its duration.
    prologue: Vec<(Action, Dur)>,
    steps: Vec<RemedyStep>,
    /// What the steps change, as clauses.
    changes: Vec<String>,
    goal: IntendedState,
    /// What the operator has to know before the first step, as sentences.
    remarks: Vec<String>,
}

/// A procedure that has reached its goal in a simulation, with all keys.
pub struct RehearsedProcedure {
    /// The changes, as clauses. Each may take several commands.
    pub changes: Vec<String>,
    remedy: Remedy,
    directory: Directory,
    time: Dur,
    /// What was rehearsed, and what the operator has to know, as sentences.
    pub remarks: Vec<String>,
    pub scenario: Scenario,
}

/// Why changes that would help get no script.
pub enum Rejection {
    FailedRehearsal,
    /// The steps have a hazard, which these sentences describe.
    Withheld(String),
}

impl Rejection {
    /// Says why the steps are withheld. `None` if their rehearsal failed.
    pub fn why_withheld(&self) -> Option<String> {
        let Rejection::Withheld(reason) = self else { return None };
        Some(reason.clone())
    }
}

/// Returns the result of a rehearsal, unless it failed or its steps have a hazard. `group` is the
/// sentinels' name for the master.
pub(crate) fn approve(
    rehearsed: Option<RehearsedProcedure>,
    evidence: &Evidence,
    group: Option<&str>,
) -> Result<RehearsedProcedure, Rejection> {
    let mut plan = rehearsed.ok_or(Rejection::FailedRehearsal)?;
    evidence.add_surroundings(&mut plan.directory, group);
    let hazards = hazards(&[&plan.remedy], &plan.directory);
    if hazards.is_empty() {
        return Ok(plan);
    }
    let lead = tr!(
        "Some changes would help, but their script is not known to be safe, and is not shown.",
        "有些改动会有帮助，但无法确认对应的脚本是否安全，因此不予显示。"
    );
    Err(Rejection::Withheld(hazards::explain(lead, &hazards, &plan.directory)))
}

impl RehearsedProcedure {
    pub fn script(&self) -> Vec<String> {
        script::lines(&[ScriptBranch::of(&self.remedy)], &self.directory)
    }

    pub fn add_steps(&self, report: &mut Report) {
        listing::add_to(report, &self.remedy, &self.directory);
    }

    pub fn json(&self) -> ProcedureJson {
        ProcedureJson {
            commands: commands::lines(&self.remedy.steps, &self.directory),
            rehearsal_ms: Some(self.time.as_ms()),
            script: self.script(),
        }
    }
}

/// The fields that a plan adds to the JSON of a report. The default stands for no plan.
#[derive(Default, Serialize)]
pub struct ProcedureJson {
    commands: Vec<String>,
    rehearsal_ms: Option<u64>,
    script: Vec<String>,
}

impl Procedure {
    /// Returns the lines of the script that change something.
    #[cfg(test)]
    pub fn commands(&self) -> Vec<String> {
        commands::lines(&self.steps, &self.directory)
    }

    fn new(mut plan: Plan, entries: Vec<Contact>) -> Procedure {
        let title = localized("A simulation of the changes", "改动演练");
        plan.title = title.en.into();
        plan.translations = vec![translations_of(title), translations_of(CAPTION)];
        plan.epoch_us = EPOCH_US;
        Procedure {
            directory: Directory {
                entries,
                patience: plan.recovery_time(),
                ..Directory::default()
            },
            plan,
            prologue: Vec::new(),
            steps: Vec::new(),
            changes: Vec::new(),
            goal: IntendedState::default(),
            remarks: Vec::new(),
        }
    }

    fn command(
        &mut self,
        node: HostId,
        name: &'static str,
        arguments: impl Into<Vec<StepArgument>>,
    ) {
        self.steps.push(RemedyStep::Command { node, name, arguments: arguments.into() });
    }

    /// Adds a wait, unless it has been waited for since the last change.
    fn wait(&mut self, sign: Condition) {
        let wait = RemedyStep::Wait(sign);
        if !self.steps.iter().rev().take_while(|step| step.is_wait()).any(|step| *step == wait) {
            self.steps.push(wait);
        }
    }

    fn start(&mut self, node: HostId) {
        self.steps.push(RemedyStep::Start(node));
        self.wait(Condition::Replies(node));
        let remark = tr!(
            "Start each new process empty, with the settings and passwords of the others.",
            "启动新进程时不要带数据，配置和密码要与其他进程一致。"
        );
        if !self.remarks.contains(&remark) {
            self.remarks.push(remark);
        }
    }

    /// Returns the operator's name for a node.
    fn real_name(&self, node: HostId) -> &str {
        &self.directory.entry(node).name
    }

    /// Returns the name that a node has in the simulation.
    fn name(&self, node: HostId) -> String {
        self.plan.nodes[node.index()].name.clone()
    }

    /// Returns `None` if a wait does not end, a key is lost, the result is not the intended one,
    /// or the work is cancelled.
    pub fn rehearse(&self, observer: &impl Observer) -> Option<RehearsedProcedure> {
        let (time, scenario) = self.simulate(observer)?;
        let summary = tr!(
            "In a simulation with a few keys, the script took {} and lost none.",
            "在只有少量键的演练中，脚本用时 {}，没有丢失任何键。",
            time.rounded()
        );
        Some(self.rehearsed(summary, time, scenario))
    }

    fn rehearsed(&self, summary: String, time: Dur, scenario: Scenario) -> RehearsedProcedure {
        let remarks = [summary].into_iter().chain(self.remarks.iter().cloned()).collect();
        RehearsedProcedure {
            changes: self.changes.clone(),
            remedy: Remedy { steps: self.steps.clone() },
            directory: self.directory.clone(),
            time,
            remarks,
            scenario,
        }
    }

    /// Writes the keys, and brings the deployment into the real state.
    fn run_prologue(&self, rehearsal: &mut Rehearsal, keys: &BTreeMap<String, HostId>) {
        let mut prologue = Vec::new();
        for (key, &master) in keys {
            let words = vec!["SET".into(), key.clone(), "1".into()];
            prologue.push((Action::Command { node: self.name(master), words }, Dur::ms(1)));
        }
        prologue.extend(self.prologue.iter().cloned());
        prologue.push((Action::Say { text: CAPTION.en.into() }, Dur::ZERO));
        for (action, time) in prologue {
            rehearsal.run_for(Dur::ms(1));
            rehearsal.branch.world.act(&action);
            rehearsal.actions.push((rehearsal.branch.world.now(), action));
            rehearsal.run_for(time);
        }
    }

    /// Takes the steps in a simulation. Returns their time, and the run as a scenario.
    fn simulate(&self, observer: &impl Observer) -> Option<(Dur, Scenario)> {
        let mut plan = self.plan.clone();
        let mut world = World::new(Arc::new(plan.clone()), 1, Level::Headline);
        if !observer.goes_on() || !world.run_until_formed() {
            return None;
        }
        let formed = world.formed_at?;
        let keys = some_keys(&world);
        let mut rehearsal = Rehearsal::new(&Case::of_world(world), 0);
        self.run_prologue(&mut rehearsal, &keys);
        let began = rehearsal.branch.world.now();
        for step in &self.steps {
            if !observer.goes_on() || !take(&mut rehearsal, step) {
                return None;
            }
        }
        let time = rehearsal.branch.world.now().since(began);
        rehearsal.run_for(AFTERMATH);
        let keys = keys.into_keys().map(String::into_bytes).collect();
        if !self.goal.is_reached(&rehearsal.branch.world, &keys) {
            return None;
        }
        for (at, action) in rehearsal.actions {
            plan.steps.push(plan::Step::new(at.since(formed), action));
        }
        let end = Dur::secs(rehearsal.branch.world.now().since(formed).as_ms().div_ceil(1000));
        Some((time, scenario(plan, end)))
    }
}

fn translations_of(text: Localized) -> [String; 2] {
    Lang::ALL.map(|lang| lang.scope(|| text.get()).to_string())
}

/// Like [`Rehearsal::take_step`], with more patience for redis-cli.
fn take(rehearsal: &mut Rehearsal, step: &RemedyStep) -> bool {
    if rehearsal.take_step(step) {
        return true;
    }
    matches!(step, RemedyStep::Tool { .. })
        && rehearsal.wait_until(MAX_TOOL, |w| w.tools().all(|tool| tool.is_done()))
}

/// Returns a few keys for each master, with that master.
fn some_keys(w: &World) -> BTreeMap<String, HostId> {
    let mut keys = BTreeMap::new();
    for master in serving_masters(w) {
        let is_own = |key: &String| {
            w.claimed(master).is_none_or(|slots| slots.contains(key_slot(key.as_bytes())))
        };
        let names = (0..KEY_NAMES).map(|number| format!("key:{number}"));
        keys.extend(names.filter(is_own).take(KEYS_PER_MASTER).map(|key| (key, master)));
    }
    keys
}
