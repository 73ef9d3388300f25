//! An operator who sees everything, tries an approach, and writes down each step.

use super::diagnosis::{Diagnosis, ProblemKind};
use super::rehearsal::{Rehearsal, reaction_time, recovery_limit};
use super::remedy::{Condition, Remedy, RemedyStep, StepArgument, is_cut, password};
use super::{Case, cluster, replication};
use engine::base::Dur;
use engine::redis::server::dispatch::NOREPLICAS;
use engine::trace::HostId;
use engine::world::World;
use support::Order as _;

/// How often an operator looks for what is still wrong.
const ROUNDS: usize = 5;

/// How an approach deals with lost masters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Intent {
    /// Leaves them to the deployment.
    Wait,
    /// Brings them back as masters.
    Restore,
    /// Promotes replicas, and then brings them back.
    Replace,
    /// Promotes replicas, and repairs neither nodes nor links.
    Fallback,
}

/// A group of running nodes that reach each other.
#[derive(Clone, Copy)]
pub(super) enum Side {
    Largest,
    SecondLargest,
}

/// An approach does not apply, or has got stuck.
pub(super) struct DeadEnd;

/// A way to go about a repair.
#[derive(Clone, Copy)]
pub(super) struct Approach {
    pub intent: Intent,
    pub run: fn(&mut Operator<'_>) -> Result<(), DeadEnd>,
}

/// Returns the approaches for a world, the mildest first.
pub(super) fn approaches(w: &World) -> &'static [Approach] {
    if w.is_cluster() { cluster::APPROACHES } else { replication::APPROACHES }
}

/// Returns the remedies to which an approach leads in a case: without its pauses, and with them.
pub(super) fn propose(case: &Case, approach: Approach) -> Vec<Remedy> {
    let rehearsal = Rehearsal::new(case, 0);
    let mut operator = Operator { case, rehearsal, log: Vec::new() };
    if (approach.run)(&mut operator).is_err() {
        return Vec::new();
    }
    let hurried = Remedy { steps: operator.steps().cloned().collect() };
    let all = operator.log.into_iter().map(|entry| match entry {
        LogEntry::Step(step) => step,
        LogEntry::Pause(time) => RemedyStep::Sleep(time),
    });
    let mut remedies = vec![hurried, Remedy { steps: all.collect() }];
    remedies.dedup();
    remedies
}

pub(super) struct Operator<'a> {
    case: &'a Case,
    rehearsal: Rehearsal,
    log: Vec<LogEntry>,
}

enum LogEntry {
    Step(RemedyStep),
    /// The operator watched the deployment, which later steps may or may not depend on.
    Pause(Dur),
}

impl Operator<'_> {
    pub fn world(&self) -> &World {
        &self.rehearsal.branch.world
    }

    pub fn diagnosis(&self) -> Diagnosis {
        self.case.diagnose(self.world())
    }

    /// Fails if the step gets an error, or is a wait that does not end.
    pub fn take_step(&mut self, step: RemedyStep) -> Result<(), DeadEnd> {
        let succeeded = self.rehearsal.take_step(&step);
        self.record(step);
        if succeeded { Ok(()) } else { Err(DeadEnd) }
    }

    /// Takes a step, and goes on even if it fails. The rehearsals of the remedy will show that.
    pub fn act(&mut self, step: RemedyStep) {
        self.rehearsal.take_step(&step);
        self.record(step);
    }

    /// Returns whether the world is a simulation only, so that its whole state is known.
    pub fn is_in_a_run(&self) -> bool {
        !self.case.is_real
    }

    pub fn may_lack_epoch(&self, node: HostId) -> bool {
        self.case.may_lack_epoch.contains(&node)
    }

    /// Returns the one of these nodes whose data has to be kept, if there is one.
    pub fn kept_among(&self, nodes: &[HostId]) -> Option<HostId> {
        nodes.iter().copied().find(|node| self.case.kept.contains(node))
    }

    /// Returns the servers that were masters when they were last seen, and that are not active.
    pub fn absent_masters(&self) -> Vec<HostId> {
        let mut masters = self.case.diagnose(&self.case.world).nodes(ProblemKind::LostMaster);
        masters.retain(|&master| !self.world().hosts[master].is_active());
        masters
    }

    pub fn nodes_on(&self, side: Side) -> Result<Vec<HostId>, DeadEnd> {
        let sides = partitions(self.world(), &self.diagnosis().members);
        let rank = match side {
            Side::Largest => 0,
            Side::SecondLargest => 1,
        };
        sides.into_iter().nth(rank).ok_or(DeadEnd)
    }

    /// Returns the steps so far, without the pauses.
    pub fn steps(&self) -> impl Iterator<Item = &RemedyStep> {
        self.log.iter().filter_map(|entry| match entry {
            LogEntry::Step(step) => Some(step),
            LogEntry::Pause(_) => None,
        })
    }

    fn record(&mut self, step: RemedyStep) {
        self.log.push(LogEntry::Step(step));
    }

    pub fn command(
        &mut self,
        node: HostId,
        name: &'static str,
        arguments: impl Into<Vec<StepArgument>>,
    ) {
        self.act(RemedyStep::Command { node, name, arguments: arguments.into() });
    }

    /// Waits for as long as the deployment may need.
    pub fn wait(&mut self, condition: Condition) -> Result<(), DeadEnd> {
        self.wait_within(condition, recovery_limit(self.world()))
    }

    /// Waits for the direct effect of a command.
    pub fn wait_briefly(&mut self, condition: Condition) -> Result<(), DeadEnd> {
        self.wait_within(condition, reaction_time(self.world()))
    }

    fn wait_within(&mut self, condition: Condition, limit: Dur) -> Result<(), DeadEnd> {
        if matches!(condition, Condition::Knows { .. })
            && self.steps().any(|step| matches!(step, RemedyStep::Wait(done) if *done == condition))
        {
            return Ok(());
        }
        let is_over = self.rehearsal.wait(&condition, limit);
        self.record(RemedyStep::Wait(condition));
        if is_over { Ok(()) } else { Err(DeadEnd) }
    }

    /// Lets the deployment come to rest, and calls `mend` for what is still wrong, until it is
    /// healthy, or `mend` takes no step or gets stuck.
    pub fn fix_remaining(&mut self, mend: fn(&mut Operator<'_>) -> Result<(), DeadEnd>) {
        for _ in 0..ROUNDS {
            let calm = reaction_time(self.world());
            if self.rehearsal.settle(calm) {
                break;
            }
            let round_start = self.log.len();
            self.log.push(LogEntry::Pause(calm));
            let is_stuck = mend(self).is_err();
            let took_no_step = matches!(self.log.last(), Some(LogEntry::Pause(_)));
            if is_stuck || took_no_step {
                self.log.truncate(round_start);
                break;
            }
        }
    }

    /// Starts or resumes the nodes that need it, and waits for them.
    pub fn bring_back(&mut self, nodes: &[HostId]) -> Result<(), DeadEnd> {
        let mut absent = nodes.to_vec();
        absent.retain(|&node| !self.world().hosts[node].is_active());
        for &node in &absent {
            let step = if self.is_dispensable(node) {
                RemedyStep::Restart(node)
            } else if self.case.silent.contains(&node) {
                self.recovery_step(node)
            } else if self.world().hosts[node].is_up() {
                RemedyStep::Resume(node)
            } else if self.is_in_a_run() {
                RemedyStep::Start(node)
            } else {
                RemedyStep::StartConnected(node)
            };
            self.act(step);
        }
        for node in absent {
            self.wait(Condition::Replies(node))?;
        }
        Ok(())
    }

    /// Returns whether a node may be frozen, and has nothing that is still needed. If it woke up,
    /// it would act on what it was sent meanwhile, before it learns what has changed.
    fn is_dispensable(&self, node: HostId) -> bool {
        let w = self.world();
        let is_frozen_master =
            w.hosts[node].paused && w.server(node).is_some_and(|server| server.is_master());
        let is_replaced = || self.diagnosis().standing().is_writable();
        self.case.dispensable.contains(&node) || is_frozen_master && is_replaced()
    }

    /// Returns the step for a silent node. It does not start a master that is thought to run.
    fn recovery_step(&self, node: HostId) -> RemedyStep {
        if self.case.dispensable.contains(&node) {
            return RemedyStep::Restart(node);
        }
        let is_running_master =
            self.case.masters.contains(&node) && self.world().hosts[node].is_up();
        if is_running_master { RemedyStep::Reconnect(node) } else { RemedyStep::BringBack(node) }
    }

    /// Repairs the network, disks and memory, and resumes frozen nodes. Starts nothing.
    pub fn repair_running_nodes(&mut self) -> Result<(), DeadEnd> {
        let diagnosis = self.diagnosis();
        self.free_disks_and_memory(&diagnosis);
        self.repair_network()?;
        // A replica that woke up before its master could replace it.
        let mut frozen = diagnosis.nodes(ProblemKind::Frozen);
        frozen.order_by_key(|&node| self.world().server(node).is_none_or(|s| !s.is_master()));
        self.bring_back(&frozen)
    }

    fn free_disks_and_memory(&mut self, diagnosis: &Diagnosis) {
        for node in diagnosis.nodes(ProblemKind::DiskFull) {
            self.act(RemedyStep::FreeDisk(node));
            // After a failed dump, a server rejects writes until it has written one.
            if self.world().server(node).is_some_and(|server| !server.persist.bgsave_ok) {
                self.command(node, "BGSAVE", []);
            }
        }
        let full = self.world().servers().filter(|(_, server)| server.exceeds_maxmemory());
        for node in Vec::from_iter(full.map(|(node, _)| node)) {
            self.act(RemedyStep::FreeMemory(node));
        }
    }

    fn repair_network(&mut self) -> Result<(), DeadEnd> {
        let mut isolated = self.case.silent.clone();
        isolated.retain(|&node| self.world().hosts[node].is_active() && is_cut(self.world(), node));
        for &node in &isolated {
            self.act(self.recovery_step(node));
        }
        let cut_off = self.diagnosis().nodes(ProblemKind::CutOff);
        if !cut_off.is_empty() {
            self.act(RemedyStep::RepairNetwork(cut_off));
        }
        for node in isolated {
            self.wait(Condition::Replies(node))?;
        }
        Ok(())
    }

    /// Gives a replica the password of its master, unless it has it.
    pub fn share_password(&mut self, replica: HostId, master: HostId) {
        let w = self.world();
        let Some(conf) = w.server(replica).map(|server| &server.conf) else { return };
        if !conf.masteruser.is_empty() || conf.masterauth == password(w, master) {
            return;
        }
        self.command(replica, "CONFIG SET masterauth", [StepArgument::Password(master)]);
        if !self.is_in_a_run() {
            self.command(replica, "CONFIG SET masteruser", [StepArgument::User(master)]);
            self.command(replica, "CONFIG REWRITE", []);
        }
    }

    /// Lets the masters that lack replicas accept writes without them.
    pub fn disable_min_replicas(&mut self) {
        let refusing = ProblemKind::Refusing(NOREPLICAS);
        for master in self.diagnosis().nodes(refusing) {
            self.command(master, "CONFIG SET min-replicas-to-write", [StepArgument::of(0)]);
        }
    }
}

/// Returns the groups of running nodes that reach each other, the largest first.
fn partitions(w: &World, nodes: &[HostId]) -> Vec<Vec<HostId>> {
    let mut sides: Vec<Vec<HostId>> = Vec::new();
    for &node in nodes.iter().filter(|&&node| w.hosts[node].is_active()) {
        let reaches = |side: &&mut Vec<HostId>| side.iter().all(|&n| !w.is_cut_between(n, node));
        match sides.iter_mut().find(reaches) {
            Some(side) => side.push(node),
            None => sides.push(vec![node]),
        }
    }
    sides.order_by_key(|side| std::cmp::Reverse(side.len()));
    sides
}
