//! Steps that are decided while the run goes on: faults by role or at random, repeated faults, and
//! rolling restarts. Each is resolved to plain actions, as an operator would type them.
//!
//! A [`Routine`] comes with a template: an action whose nodes may be [`Selector`]s.

mod roll;
mod selector;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::faults::FaultId;
use super::plan::{Action, Step};
use super::{Ev, World};
use crate::base::{Dur, Rng, SimTime};
use crate::trace::HostId;
use roll::Roll;
pub(crate) use roll::{Holdup, ReadinessProbe, Rolling};
use selector::Members;
pub(crate) use selector::{Group, SEPARATOR, Selector};

/// How often a routine looks at the deployment while it waits.
const POLL: Dur = Dur::ms(250);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Routine {
    Fault(Schedule),
    Rolling(Rolling),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Schedule {
    pub times: u32,
    /// The shortest and the longest time from one fault to the next.
    pub every: (Dur, Dur),
    /// After this time, each fault ends.
    pub lasts: Option<Dur>,
}

/// Which limit of a routine's length is meant.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extreme {
    Shortest,
    Longest,
}

impl Routine {
    /// Returns how long the routine takes, not counting its waits for the deployment.
    pub fn length(self, template: &Action, extreme: Extreme) -> Dur {
        let is_longest = extreme == Extreme::Longest;
        match self {
            Routine::Fault(Schedule { times, every: (least, most), lasts }) => {
                let interval = if is_longest { most } else { least };
                interval * u64::from(times - 1) + lasts.unwrap_or_default()
            }
            Routine::Rolling(Rolling { down, pause, .. }) => {
                let per_node = if is_longest { down + pause } else { down };
                per_node * template.node().unwrap_or_default().split(SEPARATOR).count() as u64
            }
        }
    }
}

/// The hosts that a selector stood for.
#[derive(Clone, Debug)]
pub(crate) struct Choice {
    pub at: SimTime,
    pub selector: Selector,
    pub hosts: Vec<HostId>,
}

/// Why a routine could not do what it says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Setback {
    /// Only this many of what the selector asks for were running.
    TooFew(Selector, usize),
    /// A rolling restart gave up at this node.
    GaveUp(HostId, Holdup),
}

/// One routine in a run.
#[derive(Clone, Debug)]
pub(crate) struct Progress {
    /// The index of the template in the plan.
    pub step: usize,
    pub routine: Routine,
    pub is_over: bool,
    /// The first setback, and its time.
    pub setback: Option<(SimTime, Setback)>,
    faults: u32,
    /// When the next fault is due. The first is due at once.
    next_fault: SimTime,
    endings: Endings,
    roll: Option<Roll>,
}

/// The faults that end by themselves, by the time at which they do.
type Endings = BTreeMap<(SimTime, FaultId), Action>;

impl Progress {
    /// Returns the node at which a rolling restart is, and what it waits for.
    pub fn holdup(&self) -> Option<(HostId, Holdup)> {
        self.roll.as_ref()?.holdup()
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Routines {
    /// In the order of their steps.
    pub all: Vec<Progress>,
    pub choices: Vec<Choice>,
    /// The actions that the routines have come to so far.
    pub(super) performed: Vec<Step>,
    /// For each node of a cluster, a slot that its shard had at first.
    first_slots: BTreeMap<HostId, u16>,
    are_cancelled: bool,
}

impl Routines {
    /// Returns the index in `all` of the routine whose template is this step of the plan.
    pub(super) fn number_of(&self, step: usize) -> Option<usize> {
        self.all.binary_search_by_key(&step, |progress| progress.step).ok()
    }
}

impl World {
    pub(super) fn prepare_routine(&mut self, step: usize, routine: Routine) {
        if self.routines.all.is_empty() {
            let slot_of = |host| Some((host, self.first_slot_of_shard(host)?));
            self.routines.first_slots = self.node_hosts().filter_map(slot_of).collect();
        }
        self.routines.all.push(Progress {
            step,
            routine,
            is_over: false,
            setback: None,
            faults: 0,
            next_fault: SimTime::ZERO,
            endings: Endings::new(),
            roll: None,
        });
    }

    /// Drops the rest of the plan. Faults that would have ended by themselves stay.
    pub(crate) fn cancel_steps(&mut self) {
        self.routines.are_cancelled = true;
        self.waiting.clear();
    }

    /// Carries out a step that is due, or the next part of its routine.
    pub(super) fn take_step(&mut self, step: usize) {
        if !self.routines.are_cancelled {
            self.on_behalf_of_step(step, |w| w.go_on_with_step(step));
        }
    }

    fn go_on_with_step(&mut self, step: usize) {
        let plan = self.plan.clone();
        let action = &plan.steps[step].action;
        let Some(number) = self.routines.number_of(step) else {
            return self.act(action);
        };
        self.catch_up_all();
        self.look_at_real_nodes();
        let endings = std::mem::take(&mut self.routines.all[number].endings);
        let mut progress = Progress { endings, ..self.routines.all[number].clone() };
        let mut rng = Rng::named(self.seed, &format!("routine {number} fault {}", progress.faults));
        let next = match progress.routine {
            Routine::Fault(schedule) => {
                self.go_on_with_faults(&mut progress, schedule, action, &mut rng)
            }
            Routine::Rolling(rolling) => {
                self.go_on_rolling(&mut progress, rolling, action, &mut rng)
            }
        };
        progress.is_over = next.is_none();
        self.routines.all[number] = progress;
        if let Some(next) = next {
            self.queue.push(next, Ev::Step(step as u32));
        }
    }

    /// Returns when there is more to do.
    fn go_on_with_faults(
        &mut self,
        progress: &mut Progress,
        schedule: Schedule,
        template: &Action,
        rng: &mut Rng,
    ) -> Option<SimTime> {
        self.end_due_faults(&mut progress.endings);
        if progress.faults < schedule.times && progress.next_fault <= self.now {
            let (least, most) = schedule.every;
            progress.faults += 1;
            progress.next_fault = self.now + least + Dur(rng.below64(most.0 - least.0 + 1));
            match self.resolve(template, rng) {
                Ok(faults) => self.inject(faults, schedule.lasts, &mut progress.endings),
                Err(setback) => {
                    progress.setback.get_or_insert((self.now, setback));
                }
            }
        }
        let next_fault = (progress.faults < schedule.times).then_some(progress.next_fault);
        let next_ending = progress.endings.keys().next().map(|&(due, _)| due);
        next_ending.into_iter().chain(next_fault).min()
    }

    fn end_due_faults(&mut self, endings: &mut Endings) {
        while let Some(first) = endings.first_entry() {
            let (due, id) = *first.key();
            if due > self.now {
                break;
            }
            let fault = first.remove();
            if self.is_still_stopping(&fault) {
                endings.insert((self.now + POLL, id), fault);
            } else if self.end_fault(id, &fault)
                && let Some(repair) = fault.undoing()
            {
                self.remember(repair);
            }
        }
    }

    /// Returns whether all that is left of a routine is to wait for paused processes to exit.
    pub(crate) fn awaits_frozen_process(&self, progress: &Progress) -> bool {
        let Routine::Fault(schedule) = progress.routine else {
            return false;
        };
        let is_frozen = |fault: &Action| {
            let host = fault.node().and_then(|node| self.running(node));
            self.is_still_stopping(fault) && host.is_some_and(|it| self.hosts[it].paused)
        };
        progress.faults == schedule.times && progress.endings.values().all(is_frozen)
    }

    /// Returns whether the fault is a SIGTERM whose process has yet to exit.
    fn is_still_stopping(&self, fault: &Action) -> bool {
        let Action::Terminate { node } = fault else { return false };
        let Some(host) = self.running(node) else { return false };
        // A real server does not tell whether it is waiting for its replicas.
        self.faults.is_down_for_a_while(host) && (self.is_shutting_down(host) || self.is_real())
    }

    fn inject(&mut self, faults: Vec<Action>, lasts: Option<Dur>, endings: &mut Endings) {
        for fault in faults {
            let Some(time) = lasts else {
                self.operate(fault);
                continue;
            };
            let id = self.begin_fault(&fault);
            self.remember(fault.clone());
            endings.insert((self.now + time, id), fault);
        }
    }

    fn operate(&mut self, action: Action) {
        self.act(&action);
        self.remember(action);
    }

    /// Keeps an action for reports.
    fn remember(&mut self, action: Action) {
        let at = self.now.since(self.formed_at.unwrap_or_default());
        self.routines.performed.push(Step { at, action });
    }

    /// Returns the actions that a template stands for now.
    fn resolve(&mut self, template: &Action, rng: &mut Rng) -> Result<Vec<Action>, Setback> {
        let mut action = template.clone();
        if let Action::Cut { from, to, .. } | Action::Slow { from, to, .. } = &mut action {
            let near = self.choose(from, &[], Members::NodesAndClients, rng)?;
            let mut far = self.choose(to, &near, Members::NodesAndClients, rng)?;
            if to.is_empty() {
                far = self.planned_hosts().filter(|host| !near.contains(host)).collect();
            }
            *from = self.names_of(&near);
            *to = self.names_of(&far);
            return Ok(vec![action]);
        }
        let Some(words) = template.node() else { return Ok(vec![action]) };
        let hosts =
            self.choose(&Vec::from_iter(words.split(SEPARATOR)), &[], Members::Nodes, rng)?;
        Ok(self.names_of(&hosts).into_iter().map(|name| template.at_node(name)).collect())
    }

    fn names_of(&self, hosts: &[HostId]) -> Vec<String> {
        hosts.iter().map(|&host| self.names.host_name(host).to_string()).collect()
    }

    /// Returns the running master of the shard in which a node began.
    fn master_of_shard(&self, node: HostId) -> Option<HostId> {
        let master = match self.routines.first_slots.get(&node) {
            Some(&slot) => self.true_owner(slot),
            None if self.is_cluster() => None,
            None => self.present_master(),
        };
        master.filter(|&master| self.server(master).is_some_and(|server| server.is_master()))
    }
}
