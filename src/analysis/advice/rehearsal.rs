//! Follows a remedy in a copy of a world, and measures the outcome.

use std::collections::{BTreeMap, BTreeSet};

use super::Case;
use super::diagnosis::{Diagnosis, Problem, ProblemKind, Scope};
use super::loss::{self, Discard};
use super::machines::is_responsive;
use super::remedy::{Condition, Remedy, RemedyStep};
use super::standing::Standing;
use crate::explain::gate::Gate;
use engine::base::{Dur, SimTime};
use engine::rerun::Branch;
use engine::trace::HostId;
use engine::world::World;
use engine::world::host::Power;
use engine::world::plan::Action;

/// The time that a shell needs for one command.
const COMMAND_TIME: Dur = Dur::ms(10);
/// The time that the script allows for a reply.
const REPLY_TIME: Dur = Dur::secs(15);
/// The time between two looks at the deployment.
const CHECK_INTERVAL: Dur = Dur::ms(500);
/// The time between two attempts of a wait, as in the script.
pub const RETRY: Dur = Dur::secs(1);
/// For how long a deployment has to stay healthy.
const MIN_HEALTHY_TIME: Dur = Dur::secs(5);
/// A manual failover has either happened within this time, or been given up.
const MANUAL_FAILOVER_TIME: Dur = Dur::secs(7);
/// From this number of nodes on, a rehearsal takes about a second, so they are shorter and fewer.
pub(super) const MANY_NODES: usize = 50;
/// The longest timer that does not depend on the configuration: the ban after CLUSTER FORGET.
const MAX_TIMER: Dur = Dur::secs(60);

/// How long a person takes before a remedy and for each manual step, by seed.
const DELAYS: [Dur; 4] = [Dur::ZERO, LONG_DELAY, Dur::secs(180), Dur::secs(2)];
const LONG_DELAY: Dur = Dur::secs(20);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Master,
    Replica,
}

/// The role of each running server.
pub(crate) type Roles = BTreeMap<HostId, Role>;

/// What a remedy has achieved, and what it has cost.
#[derive(Clone, Debug)]
pub struct RehearsalOutcome {
    pub standing: Standing,
    /// The step at which the failover is stuck in the end.
    pub gate: Option<Gate>,
    /// Whether all commands of the remedy were accepted, and all its waits ended.
    pub is_finished: bool,
    /// Whether the remedy came too late after a [`LONG_DELAY`], and waited without harm for a
    /// failover that did not come.
    pub(super) is_urgent: bool,
    /// From when on clients could write without a break.
    pub writable_after: Option<Dur>,
    pub healthy_after: Option<Dur>,
    /// Whether clients could write in the end in any of the merged rehearsals.
    pub was_ever_writable: bool,
    /// The roles before each step, as far as the merged rehearsals agree.
    pub roles: Vec<Roles>,
    /// The number of acknowledged writes that were lost meanwhile. `None` without clients.
    pub lost: Option<u64>,
    /// The number of writes that counted as lost before, and have not come back.
    pub(super) still_lost: u64,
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

impl RehearsalOutcome {
    /// Adds a rehearsal with another seed. One that came too late only shows that time matters.
    pub(super) fn add_trial(&mut self, other: &RehearsalOutcome) {
        if other.is_urgent {
            self.is_urgent = true;
        } else {
            self.merge(other);
        }
    }

    /// Keeps the worse of each figure.
    pub(super) fn merge(&mut self, other: &RehearsalOutcome) {
        self.is_urgent |= other.is_urgent;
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
        self.was_ever_writable |= other.was_ever_writable;
        for (known, roles) in self.roles.iter_mut().zip(&other.roles) {
            known.retain(|node, role| roles.get(node) == Some(role));
        }
        self.lost = self.lost.max(other.lost);
        self.still_lost = self.still_lost.max(other.still_lost);
        self.resets = self.resets.max(other.resets);
        for (&node, &discard) in &other.discards {
            let known = self.discards.entry(node).or_insert(discard);
            let was_in_memory = known.was_in_memory || discard.was_in_memory;
            *known = Discard { was_in_memory, ..discard.max(*known) };
        }
        self.restarted.extend(&other.restarted);
        self.demoted.extend(&other.demoted);
    }
}

/// Follows a remedy to its end. Seed 0 continues the case as it would go on by itself.
pub(crate) fn rehearse(case: &Case, remedy: &Remedy, seed: u64) -> RehearsalOutcome {
    let mut rehearsal = Rehearsal::new(case, seed);
    let is_finished = rehearsal.follow(remedy);
    let last_step = rehearsal.roles.len().checked_sub(1).map(|index| &remedy.steps[index]);
    let has_waited_in_vain = !is_finished && matches!(last_step, Some(RemedyStep::Wait(_)));
    let is_late = has_waited_in_vain && rehearsal.delay >= LONG_DELAY && !case.world.is_cluster();
    let outcome = rehearsal.outcome(case, is_finished);
    let is_unchanged = outcome.discards.is_empty() && outcome.standing == Standing::Outage;
    RehearsalOutcome { is_urgent: is_late && is_unchanged, ..outcome }
}

pub struct Rehearsal {
    pub branch: Branch,
    scope: Scope,
    began: SimTime,
    next_check: SimTime,
    /// The result of the latest look.
    last_diagnosis: Diagnosis,
    writable_since: Option<SimTime>,
    healthy_since: Option<SimTime>,
    /// Whether the latest step has ordered a promotion.
    is_promoting: bool,
    /// See [`DELAYS`].
    delay: Dur,
    /// The sum of the delays so far, which the times of the outcome leave out.
    time_lost: Dur,
    roles: Vec<Roles>,
    /// What has been done so far, and when.
    pub actions: Vec<(SimTime, Action)>,
}

impl Rehearsal {
    pub fn new(case: &Case, seed: u64) -> Rehearsal {
        let mut rehearsal = Rehearsal {
            branch: Branch::new(&case.world, case.book.as_ref(), seed),
            scope: case.scope(),
            began: case.world.now(),
            next_check: case.world.now(),
            last_diagnosis: Diagnosis::default(),
            writable_since: None,
            healthy_since: None,
            is_promoting: false,
            delay: if case.is_real { DELAYS[seed as usize % DELAYS.len()] } else { Dur::ZERO },
            time_lost: Dur::ZERO,
            roles: Vec::new(),
            actions: Vec::new(),
        };
        rehearsal.diagnose();
        rehearsal
    }

    fn world(&self) -> &World {
        &self.branch.world
    }

    fn now(&self) -> SimTime {
        self.world().now()
    }

    /// Carries out the steps, and lets the deployment come to rest. Returns false if a step failed.
    pub fn follow(&mut self, remedy: &Remedy) -> bool {
        // Real sentinels choose among equal replicas by run id, so their roles are not known.
        let mut undecided: BTreeSet<HostId> = BTreeSet::new();
        for (index, step) in remedy.steps.iter().enumerate() {
            self.roles.push(self.roles_except(&undecided));
            undecided.extend(step.open_choice());
            if self.delay > Dur::ZERO && (index == 0 || step.is_repair()) {
                self.run_for(self.delay);
                self.time_lost += self.delay;
            }
            if !self.take_step(step) {
                return false;
            }
        }
        self.settle(recovery_limit(self.world()));
        true
    }

    fn roles_except(&self, left_out: &BTreeSet<HostId>) -> Roles {
        let mut roles = Roles::new();
        for (node, server) in self.world().servers() {
            if is_responsive(self.world(), node) && !left_out.contains(&node) {
                roles.insert(node, if server.is_master() { Role::Master } else { Role::Replica });
            }
        }
        roles
    }

    /// Carries out one step. Returns false if it gets an error, or is a wait that does not end.
    pub fn take_step(&mut self, step: &RemedyStep) -> bool {
        let next_reply = self.world().replies.len();
        let actions = step.actions(self.world());
        let expects_reply = !actions.is_empty() && !step.is_repair() && !step.may_fail();
        for action in actions {
            self.run_for(COMMAND_TIME);
            self.branch.world.act(&action);
            self.actions.push((self.now(), action));
        }
        if !matches!(step, RemedyStep::Wait(_)) {
            self.is_promoting = step.is_promotion();
        }
        let limit = recovery_limit(self.world());
        match step {
            RemedyStep::Wait(condition) => self.wait(condition, limit),
            RemedyStep::Tool { .. } => self.wait_until(limit, |w| w.tools().all(|t| t.is_done())),
            RemedyStep::Retry(command, heirs) => self.retry(command, heirs),
            RemedyStep::Sleep(time) => {
                self.run_for(*time);
                true
            }
            _ if expects_reply => self.await_success(next_reply) || self.is_heir_elected(step),
            _ => true,
        }
    }

    /// CLUSTER FAILOVER gets a harmless error if the replica has just won an election by itself.
    fn is_heir_elected(&self, step: &RemedyStep) -> bool {
        step.cluster_heir()
            .is_some_and(|heir| Condition::IsMaster(vec![heir]).holds_in(self.world()))
    }

    /// Waits for the reply with this index, and returns whether it is no error.
    fn await_success(&mut self, reply: usize) -> bool {
        let end = self.now() + REPLY_TIME;
        while self.world().replies.len() <= reply && self.now() < end {
            self.run_for(COMMAND_TIME);
        }
        self.world().replies.get(reply).is_some_and(|(.., value)| !value.is_error())
    }

    fn retry(&mut self, command: &RemedyStep, heirs: &[HostId]) -> bool {
        let end = self.now() + reaction_time(self.world());
        let is_promoted = Condition::IsMaster(heirs.to_vec());
        let mut is_accepted = false;
        while !is_promoted.holds_in(self.world()) && self.now() < end {
            is_accepted = is_accepted || self.take_step(command);
            self.run_for(RETRY);
        }
        is_promoted.holds_in(self.world())
    }

    pub fn wait(&mut self, condition: &Condition, limit: Dur) -> bool {
        self.run_for(COMMAND_TIME);
        let is_absent = |node: &HostId| {
            let host = &self.world().hosts[*node];
            host.paused || matches!(host.power, Power::Off | Power::Stopped)
        };
        // Nothing is gained by simulating a long wait that cannot end.
        let is_brief = match condition {
            Condition::Replies(node) => is_absent(node),
            Condition::IsMaster(_) => self.is_promoting,
            _ => false,
        };
        let limit = if is_brief { limit.min(MANUAL_FAILOVER_TIME) } else { limit };
        self.wait_until(limit, |w| condition.holds_in(w))
    }

    pub fn wait_until(&mut self, limit: Dur, is_over: impl Fn(&World) -> bool) -> bool {
        let end = self.now() + limit;
        while !is_over(self.world()) {
            if self.now() >= end {
                return false;
            }
            self.run_for(RETRY);
        }
        true
    }

    /// Runs until nothing more is to be expected, but for at most `limit`. Returns whether the
    /// deployment is healthy.
    pub fn settle(&mut self, limit: Dur) -> bool {
        let from = self.now();
        let calm = reaction_time(self.world());
        while self.now() < from + limit {
            self.run_for(CHECK_INTERVAL);
            let lasts = |since: Option<SimTime>, time: Dur| {
                since.is_some_and(|since| self.now() >= since.max(from) + time)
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
        let end = self.now() + time;
        while self.next_check <= end {
            self.branch.run_until(self.next_check);
            self.diagnose();
        }
        self.branch.run_until(end);
    }

    fn diagnose(&mut self) {
        let now = self.now();
        self.next_check = now + CHECK_INTERVAL;
        let diagnosis = self.scope.first_problems(self.world());
        if diagnosis.service.is_stalled {
            return;
        }
        self.last_diagnosis = diagnosis;
        let standing = self.last_diagnosis.standing();
        let since = |holds: bool, since: Option<SimTime>| holds.then(|| since.unwrap_or(now));
        self.writable_since = since(standing.is_writable(), self.writable_since);
        self.healthy_since = since(standing == Standing::Healthy, self.healthy_since);
    }

    fn outcome(mut self, case: &Case, is_finished: bool) -> RehearsalOutcome {
        self.diagnose();
        let diagnosis = case.diagnose(self.world());
        let balance = self.branch.balance(&case.world, case.book.as_ref());
        let was_down = |master: &HostId| !case.world.hosts[*master].is_up();
        let mut demoted = self.scope.first_problems(&case.world).nodes(ProblemKind::TwoMasters);
        demoted.retain(|master| !diagnosis.service.writers.contains(master));
        let after = |at: SimTime| at.since(self.began).saturating_sub(self.time_lost);
        RehearsalOutcome {
            is_urgent: false,
            demoted: BTreeSet::from_iter(demoted),
            standing: diagnosis.standing(),
            gate: diagnosis.gate(self.world()),
            is_finished,
            writable_after: self.writable_since.map(after),
            healthy_after: self.healthy_since.map(after),
            was_ever_writable: diagnosis.standing().is_writable(),
            lost: balance.map(|balance| balance.lost),
            still_lost: balance.map_or(0, |balance| balance.still_lost),
            discards: loss::discards(case, self.world(), &diagnosis),
            restarted: diagnosis.service.writers.iter().copied().filter(was_down).collect(),
            resets: loss::count_resets(&case.world, self.world(), &diagnosis.service.writers),
            problems: diagnosis.problems,
            roles: self.roles,
        }
    }
}

/// Returns how long a deployment may take to recover by itself.
pub fn recovery_limit(w: &World) -> Dur {
    if w.plan.nodes.len() >= MANY_NODES && w.is_cluster() {
        return reaction_time(w);
    }
    w.plan.recovery_time() + MAX_TIMER
}

/// Returns the time within which a deployment reacts to a change, or forgives a failure.
pub(super) fn reaction_time(w: &World) -> Dur {
    w.plan.detection_time() * 2 + Dur::secs(15)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use engine::base::Dur;
    use engine::check::Book;
    use engine::rerun::Branch;
    use engine::trace::Level;
    use engine::world::{World, plan::Action};

    /// The old master still has the writes that it lost, but going back to it loses the newer ones.
    #[test]
    fn writes_that_come_back_do_not_hide_those_that_are_lost() {
        let file = "tests/fixtures/inputs/outage/needless-failover.toml";
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file);
        let mut world = World::new(scenario::load(&path).unwrap().plan, 1, Level::Notice);
        assert!(world.run_until_formed());
        let mut book = Book::default();
        let end = world.now() + Dur::secs(17);
        while world.step_until(end) {
            book.watch(&world);
        }
        let balance = |branch: &Branch| branch.balance(&world, Some(&book)).unwrap();
        let mut branch = Branch::new(&world, Some(&book), 0);
        let lost_before = balance(&branch).still_lost;

        for node in ["s1", "s2", "s3", "n2", "n3"] {
            branch.world.act(&Action::Crash { node: node.into() });
        }
        let words = ["REPLICAOF", "NO", "ONE"].map(String::from).to_vec();
        branch.world.act(&Action::Command { node: "n1".into(), words });
        branch.run_until(end + Dur::secs(1));

        let rescued = lost_before - balance(&branch).still_lost;
        let lost = balance(&branch).lost;
        assert!(0 < lost && lost < rescued, "{lost} lost, {rescued} rescued");
    }
}
