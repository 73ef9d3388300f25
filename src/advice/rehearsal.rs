//! Follows a remedy in a copy of a world, and measures the outcome.

use std::collections::{BTreeMap, BTreeSet};

use super::Case;
use super::diagnosis::{Diagnosis, Problem, ProblemKind, Standing};
use super::loss::{self, Discard};
use super::remedy::{Condition, Remedy, Step};
use crate::base::{Dur, SimTime};
use crate::check::Book;
use crate::explain::gate::Gate;
use crate::trace::HostId;
use crate::world::World;
use crate::world::host::Power;
use crate::world::plan::Action;

/// The time that a shell needs for one command.
const COMMAND_TIME: Dur = Dur::ms(10);
/// The time between two looks at the deployment.
const CHECK_INTERVAL: Dur = Dur::ms(500);
/// The time between two attempts of a wait, as in the script.
pub(crate) const RETRY: Dur = Dur::secs(1);
/// For how long a deployment has to stay healthy.
const MIN_HEALTHY_TIME: Dur = Dur::secs(5);
/// A manual failover has either happened within this time, or been given up.
const MANUAL_FAILOVER_TIME: Dur = Dur::secs(7);
/// From this number of nodes on, a rehearsal takes about a second, so they are shorter and fewer.
pub(super) const MANY_NODES: usize = 50;
/// The longest timer that does not depend on the configuration: the ban after CLUSTER FORGET.
const LONGEST_TIMER: Dur = Dur::secs(60);

/// What a remedy has achieved, and what it has cost.
#[derive(Clone, Debug)]
pub(crate) struct Outcome {
    pub standing: Standing,
    /// The step at which the failover is stuck in the end.
    pub gate: Option<Gate>,
    /// Whether all waits of the remedy ended.
    pub is_finished: bool,
    /// From when on clients could write without a break.
    pub writable_after: Option<Dur>,
    pub healthy_after: Option<Dur>,
    /// The number of acknowledged writes that were lost meanwhile. `None` without clients.
    pub lost: Option<u64>,
    /// The nodes that had data which the masters lack in the end.
    pub(super) discards: BTreeMap<HostId, Discard>,
    /// The masters that were down, and now serve whatever their files held.
    pub restarted: BTreeSet<HostId>,
    /// The masters that accepted writes beside another one, and have lost.
    pub demoted: BTreeSet<HostId>,
    /// The number of running nodes whose replication stream no master has continued. They would
    /// have lost data if there had been any.
    pub(super) resets: usize,
    /// What is still wrong in the end.
    pub problems: Vec<Problem>,
}

impl Outcome {
    /// Keeps the worse of each figure.
    pub(super) fn merge(&mut self, other: &Outcome) {
        let later = |a: Option<Dur>, b: Option<Dur>| Some(a?.max(b?));
        if other.standing < self.standing {
            self.standing = other.standing;
            self.problems.clone_from(&other.problems);
        }
        if self.gate != other.gate {
            self.gate = None;
        }
        self.is_finished &= other.is_finished;
        self.writable_after = later(self.writable_after, other.writable_after);
        self.healthy_after = later(self.healthy_after, other.healthy_after);
        self.lost = self.lost.max(other.lost);
        self.resets = self.resets.max(other.resets);
        for (&node, &discard) in &other.discards {
            let known = self.discards.entry(node).or_insert(discard);
            *known = discard.max(*known);
        }
        self.restarted.extend(&other.restarted);
        self.demoted.extend(&other.demoted);
    }
}

/// Follows a remedy to its end. Seed 0 continues the case as it would go on by itself.
pub(crate) fn rehearse(case: &Case, remedy: &Remedy, seed: u64) -> Outcome {
    let mut rehearsal = Rehearsal::new(case, seed);
    let is_finished = rehearsal.follow(remedy);
    rehearsal.outcome(case, is_finished)
}

pub(crate) struct Rehearsal {
    pub world: World,
    book: Option<Book>,
    began: SimTime,
    next_check: SimTime,
    /// The result of the latest look.
    last_diagnosis: Diagnosis,
    writable_since: Option<SimTime>,
    healthy_since: Option<SimTime>,
    /// Whether the latest step has ordered a promotion.
    is_promoting: bool,
    /// What has been done so far, and when.
    pub actions: Vec<(SimTime, Action)>,
}

impl Rehearsal {
    pub fn new(case: &Case, seed: u64) -> Rehearsal {
        let mut world = case.world.clone();
        if seed > 0 {
            world.branch(seed);
        }
        let mut rehearsal = Rehearsal {
            book: case.book.clone(),
            began: world.now(),
            next_check: world.now(),
            last_diagnosis: Diagnosis::default(),
            writable_since: None,
            healthy_since: None,
            is_promoting: false,
            actions: Vec::new(),
            world,
        };
        rehearsal.diagnose();
        rehearsal
    }

    /// Carries out the steps, and lets the deployment come to rest. Returns false if a wait never
    /// ended.
    pub fn follow(&mut self, remedy: &Remedy) -> bool {
        for step in &remedy.steps {
            if !self.take_step(step) {
                return false;
            }
        }
        self.settle(recovery_limit(&self.world));
        true
    }

    /// Carries out one step. Returns false if it is a wait that does not end.
    pub fn take_step(&mut self, step: &Step) -> bool {
        for action in step.actions(&self.world) {
            self.run_for(COMMAND_TIME);
            self.world.act(&action);
            self.actions.push((self.world.now(), action));
        }
        if !matches!(step, Step::Wait(_)) {
            self.is_promoting = step.is_promotion();
        }
        let limit = recovery_limit(&self.world);
        match step {
            Step::Wait(condition) => return self.wait(condition, limit),
            Step::Tool { .. } => return self.wait_until(limit, |w| w.tools().all(|t| t.is_done())),
            Step::Retry(command, heirs) => return self.retry(command, heirs),
            Step::Sleep(time) => self.run_for(*time),
            _ => {}
        }
        true
    }

    fn retry(&mut self, command: &Step, heirs: &[HostId]) -> bool {
        let end = self.world.now() + reaction_time(&self.world);
        let is_promoted = Condition::IsMaster(heirs.to_vec());
        while !is_promoted.holds_in(&self.world) && self.world.now() < end {
            self.take_step(command);
            self.run_for(RETRY);
        }
        is_promoted.holds_in(&self.world)
    }

    pub fn wait(&mut self, condition: &Condition, limit: Dur) -> bool {
        self.run_for(COMMAND_TIME);
        let is_absent = |node: &HostId| {
            let host = &self.world.hosts[*node];
            host.paused || matches!(host.power, Power::Off | Power::Stopped)
        };
        // Nothing is gained by simulating a long wait that cannot end.
        let is_brief = match condition {
            Condition::Replies(node) => is_absent(node),
            Condition::IsMaster(_) => self.is_promoting,
            _ => false,
        };
        self.wait_until(if is_brief { limit.min(MANUAL_FAILOVER_TIME) } else { limit }, |w| {
            condition.holds_in(w)
        })
    }

    pub fn wait_until(&mut self, limit: Dur, is_over: impl Fn(&World) -> bool) -> bool {
        let end = self.world.now() + limit;
        while !is_over(&self.world) {
            if self.world.now() >= end {
                return false;
            }
            self.run_for(RETRY);
        }
        true
    }

    /// Runs until nothing more is to be expected, but for at most `limit`. Returns whether the
    /// deployment is healthy.
    pub fn settle(&mut self, limit: Dur) -> bool {
        let from = self.world.now();
        let calm = reaction_time(&self.world);
        while self.world.now() < from + limit {
            self.run_for(CHECK_INTERVAL);
            let lasts = |since: Option<SimTime>, time: Dur| {
                since.is_some_and(|since| self.world.now() >= since.max(from) + time)
            };
            let needs_repair = self.last_diagnosis.problems.iter().any(|p| p.kind.needs_repair());
            if lasts(self.healthy_since, MIN_HEALTHY_TIME)
                || needs_repair && lasts(self.writable_since, calm)
            {
                break;
            }
        }
        self.healthy_since.is_some()
    }

    pub fn run_for(&mut self, time: Dur) {
        let end = self.world.now() + time;
        while self.next_check <= end {
            self.run_until(self.next_check);
            self.diagnose();
        }
        self.run_until(end);
    }

    fn run_until(&mut self, end: SimTime) {
        if let Some(book) = &mut self.book {
            book.watch(&self.world);
            while self.world.step_until(end) {
                book.watch(&self.world);
            }
        }
        self.world.run_until(end);
    }

    fn diagnose(&mut self) {
        let now = self.world.now();
        self.next_check = now + CHECK_INTERVAL;
        self.last_diagnosis = Diagnosis::first_problems(&self.world);
        let standing = self.last_diagnosis.standing();
        let since = |holds: bool, since: Option<SimTime>| holds.then(|| since.unwrap_or(now));
        self.writable_since = since(standing.is_writable(), self.writable_since);
        self.healthy_since = since(standing == Standing::Healthy, self.healthy_since);
    }

    fn outcome(mut self, case: &Case, is_finished: bool) -> Outcome {
        self.diagnose();
        let diagnosis = Diagnosis::of(&self.world);
        let lost = |w: &World, book: &Book| book.closed_copy(w).lost_writes(w);
        let has_clients = !case.world.plan.clients.is_empty();
        let books = if has_clients { case.book.as_ref().zip(self.book.as_ref()) } else { None };
        let was_down = |master: &HostId| !case.world.hosts[*master].is_up();
        let rivals =
            Diagnosis::first_problems(&case.world).nodes(ProblemKind::TwoMasters).into_iter();
        Outcome {
            demoted: rivals.filter(|master| !diagnosis.service.writers.contains(master)).collect(),
            standing: diagnosis.standing(),
            gate: diagnosis.stall(&self.world).map(|stall| stall.gate),
            is_finished,
            writable_after: self.writable_since.map(|at| at.since(self.began)),
            healthy_after: self.healthy_since.map(|at| at.since(self.began)),
            lost: books.map(|(before, after)| {
                lost(&self.world, after).count_not_in(&lost(&case.world, before), &self.world)
            }),
            discards: loss::discards(case, &self.world, &diagnosis),
            restarted: diagnosis.service.writers.iter().copied().filter(was_down).collect(),
            resets: loss::count_resets(&case.world, &self.world, &diagnosis.service.writers),
            problems: diagnosis.problems,
        }
    }
}

/// Returns how long a deployment may take to recover by itself.
pub(super) fn recovery_limit(w: &World) -> Dur {
    if w.plan.nodes.len() >= MANY_NODES && w.is_cluster() {
        return reaction_time(w);
    }
    w.plan.recovery_time() + LONGEST_TIMER
}

/// Returns the time within which a deployment reacts to a change, or forgives a failure.
pub(super) fn reaction_time(w: &World) -> Dur {
    w.plan.detection_time() * 2 + Dur::secs(15)
}
