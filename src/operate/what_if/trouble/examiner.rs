//! Gives the verdict on each failure, by killing its processes in a world that has the settings and
//! the state of the real ones. A replica that the replies show to be useless never counts. The
//! layout only decides where there is no such world, or no budget.

use std::collections::{BTreeMap, BTreeSet};

use super::MAX_REBUILT;
use super::deployment::{Deployment, hosts};
use super::fit;
use super::heirs::{Flaw, Succession};
use super::history::{HealthyDeployment, write_to_each_master};
use super::loss_kinds::{LossKind, LossKinds};
use super::process::saves;
use super::restart::{self, Restart};
use crate::what_if::Class;
use crate::what_if::evidence::{Address, Evidence};
use crate::what_if::instance::{Instance, Instances};
use analysis::sentinel::NO_NEW_CLIENTS;
use engine::base::{Dur, Id as _, tr};
use engine::rerun::readiness::{Aftermath, Readiness, masters, readiness_without};
use engine::rerun::{Budget, Workers};
use engine::service::{Reason, Refusal, Service};
use engine::trace::HostId;
use engine::world::World;

/// The events for all single failures, and again for all double failures.
const EVENTS: u64 = 30_000_000;

/// Why a failure is fatal, although the layout would survive it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Objection {
    /// The shard would depend on the replica with this name.
    WeakHeir(String, Flaw),
    TooFewReplicas,
    NoRecovery,
    NoNewClients,
    LosesData,
}

/// The default knows nothing, and objects to nothing.
#[derive(Default)]
pub struct Examiner {
    processes: Vec<Process>,
    successions: Vec<Succession>,
    world: Option<World>,
    kinds: LossKinds,
    /// How the replies of the world differ from the real ones, as sentences without a full stop.
    pub differences: Vec<String>,
    /// For each process of the survey, its position in `processes`.
    positions: Vec<Option<usize>>,
    /// Whether the survey has a running process that the world lacks.
    has_strangers: bool,
    /// The result of each kind of loss that was tried. `None` if the budget did not suffice.
    drills: BTreeMap<LossKind, Option<Aftermath>>,
    /// If restarts could not be tried, only those that are sure to lose everything, or else `None`.
    pub restarts: Option<Vec<Restart>>,
}

struct Process {
    name: String,
    address: Option<Address>,
    id: Option<String>,
    is_sentinel: bool,
}

impl Examiner {
    /// Without a `healthy` deployment to simulate, only the flaws of replicas are examined.
    pub(super) fn of(
        deployment: &Deployment,
        evidence: &Evidence,
        healthy: Option<HealthyDeployment<'_>>,
    ) -> Examiner {
        let mut examiner =
            Examiner { successions: Succession::all(deployment), ..Examiner::default() };

        examiner.world = healthy.map(|healthy| healthy.present_state());
        if let Some(world) = &mut examiner.world {
            let differences = fit::differences(deployment, evidence, world);
            examiner.differences = differences.iter().map(|it| it.describe(deployment)).collect();
            write_to_each_master(deployment, world);
            // After a replay, nodes may differ in their links, their tables or their open slots.
            let replay = &deployment.replay;
            let is_replayed = !replay.preparations.is_empty() || !replay.last_actions.is_empty();
            examiner.kinds =
                if is_replayed { LossKinds::apart(world) } else { LossKinds::of(world) };
        }
        for node in &deployment.nodes {
            examiner.processes.push(Process {
                name: node.contact.name.clone(),
                address: node.contact.address.clone(),
                id: node.contact.id.clone(),
                is_sentinel: node.is_sentinel(),
            });
        }
        if let Some(mut world) = examiner.faithful_world().cloned() {
            let files = |master: HostId| saves(&deployment.nodes[master.index()]);
            let mut masters = masters(&Service::of(&world)).into_iter();
            if masters.all(|master| restart::adopt_files(&mut world, master, files(master))) {
                examiner.try_restarts(&world);
            }
        }
        examiner.restarts = examiner.restarts.or_else(|| restart::certain_wipes(deployment));
        examiner
    }

    /// Returns the examiner of a deployment that is a simulation itself.
    pub fn of_world(world: World) -> Examiner {
        let mut processes = Vec::new();
        for (index, node) in world.plan.nodes.iter().enumerate() {
            processes.push(Process {
                name: node.name.clone(),
                address: Address::parse(&node.addr().to_string()),
                id: world
                    .node_id(HostId::new(index))
                    .map(|id| world.names.node_name(id).to_string()),
                is_sentinel: node.sentinel.is_some(),
            });
        }
        let mut examiner =
            Examiner { processes, kinds: LossKinds::of(&world), ..Examiner::default() };
        examiner.try_restarts(&world);
        Examiner { world: Some(world), ..examiner }
    }

    fn try_restarts(&mut self, world: &World) {
        let restart = |(master, loses): (HostId, _)| Restart {
            master: self.processes[master.index()].name.clone(),
            loses,
        };
        let losses = restart::losses(world, EVENTS);
        self.restarts = losses.map(|losses| losses.into_iter().map(restart).collect());
    }

    /// Returns the world, if it gives the real replies.
    fn faithful_world(&self) -> Option<&World> {
        if self.differences.is_empty() && !self.has_strangers { self.world.as_ref() } else { None }
    }

    /// Returns the world in which outages are timed. `None` if a model of the layout has to do.
    pub fn timing_world(&self) -> Option<&World> {
        if self.processes.len() <= MAX_REBUILT { self.faithful_world() } else { None }
    }

    /// Returns the nodes of the world that stand for these processes of the survey.
    pub fn nodes(&self, lost: &BTreeSet<usize>) -> Vec<HostId> {
        hosts(&self.translate(lost))
    }

    /// Learns the processes of the survey. Losses are sets of positions in this list.
    pub fn introduce(&mut self, surveyed: &impl Instances) {
        let found = Vec::from_iter(surveyed.instances().map(|process| self.find(process)));
        // A sentinel does not list itself, so it is the one that is left.
        let mut unlisted = (0..self.processes.len())
            .filter(|&index| self.processes[index].is_sentinel && !found.contains(&Some(index)));
        for (process, &position) in surveyed.instances().zip(&found) {
            let position = position.or_else(|| unlisted.next());
            self.has_strangers |= position.is_none() && !process.is_down;
            self.positions.push(position);
        }
    }

    fn find(&self, surveyed: &Instance) -> Option<usize> {
        let by_id = self.processes.iter().position(|it| it.id.as_ref() == Some(&surveyed.id));
        by_id.or_else(|| {
            let address = Address::parse(&surveyed.addr)?;
            self.processes.iter().position(|it| it.address.as_ref() == Some(&address))
        })
    }

    /// Converts positions in the survey to positions in `processes`.
    fn translate(&self, lost: &BTreeSet<usize>) -> Vec<usize> {
        lost.iter().filter_map(|&process| self.positions[process]).collect()
    }

    /// Returns whether there can be no objection.
    pub fn is_idle(&self) -> bool {
        self.world.is_none() && self.successions.is_empty()
    }

    /// Returns whether all losses so far were tried in a world that gives the real replies.
    pub fn has_tried_all(&self) -> bool {
        self.faithful_world().is_some() && self.drills.values().all(Option::is_some)
    }

    /// Tries one loss of each kind that has not been tried yet.
    pub fn try_losses(
        &mut self,
        losses: impl Iterator<Item = BTreeSet<usize>>,
        workers: &dyn Workers,
    ) {
        let Some(world) = &self.world else { return };
        let mut untried = BTreeMap::new();
        for lost in losses {
            let lost = self.translate(&lost);
            if self.weak_heir(&lost).is_none() && !self.kinds.takes_whole_shard(world, &lost) {
                untried.entry(self.kinds.of_loss(&lost)).or_insert_with(|| hosts(&lost));
            }
        }
        untried.retain(|kind, _| !self.drills.contains_key(kind));
        if self.processes.len() > MAX_REBUILT {
            // One drill of a zone would take millions of events. Bad settings show with one node.
            let large = untried.extract_if(.., |_, lost| lost.len() > 2);
            self.drills.extend(large.map(|(kind, _)| (kind, None)));
        }
        let (kinds, losses): (Vec<_>, Vec<_>) = untried.into_iter().unzip();
        let results = readiness_without(world, &losses, &mut Budget::new(EVENTS, workers));
        self.drills.extend(kinds.into_iter().zip(results));
    }

    pub fn objection(&self, lost: &BTreeSet<usize>) -> Option<Objection> {
        let lost = &self.translate(lost);
        if let Some((heir, flaw)) = self.weak_heir(lost) {
            return Some(Objection::WeakHeir(self.processes[heir].name.clone(), flaw));
        }
        self.world.as_ref()?;
        let Aftermath { readiness, reason } = (*self.drills.get(&self.kinds.of_loss(lost))?)?;
        match (readiness, reason) {
            // This follows from a setting, whatever else differs.
            (Readiness::NoRecovery, Some(Reason::Refuses(Refusal::TooFewReplicas))) => {
                Some(Objection::TooFewReplicas)
            }
            _ if !self.differences.is_empty() => None,
            (Readiness::WaitFails | Readiness::NoRecovery, _) => Some(Objection::NoRecovery),
            (Readiness::NoNewClients { .. }, _) => Some(Objection::NoNewClients),
            (Readiness::LosesData { .. }, _) => Some(Objection::LosesData),
            (Readiness::Ready { .. }, _) => None,
        }
    }

    /// Returns the class of a loss that the deployment has survived in a drill.
    pub fn survived_as(&self, lost: &BTreeSet<usize>) -> Option<Class> {
        self.faithful_world()?;
        let lost = &self.translate(lost);
        if self.weak_heir(lost).is_some() {
            return None;
        }
        match (*self.drills.get(&self.kinds.of_loss(lost))?)?.readiness {
            Readiness::Ready { downtime: Dur::ZERO } => Some(Class::Survivable),
            Readiness::Ready { .. } => Some(Class::Degraded),
            _ => None,
        }
    }

    fn weak_heir(&self, lost: &[usize]) -> Option<(usize, Flaw)> {
        self.successions.iter().find_map(|succession| succession.weak_heir(lost))
    }
}

impl Objection {
    /// Returns a clause.
    pub fn describe(&self) -> String {
        match self {
            Objection::WeakHeir(name, flaw) => flaw.describe(name),
            Objection::TooFewReplicas => tr!(
                "leaves a master with fewer replicas than min-replicas-to-write",
                "有主节点的从节点会少于 min-replicas-to-write"
            ),
            Objection::NoRecovery => tr!(
                "not all writes came back in a simulation of the present state",
                "按当前状态模拟，写入没有完全恢复"
            ),
            Objection::NoNewClients => NO_NEW_CLIENTS.to_string(),
            Objection::LosesData => tr!(
                "a replica that lacks data took over in a simulation of the present state",
                "按当前状态模拟，接替的从节点缺少数据"
            ),
        }
    }

    /// Says what has to change, in a sentence.
    pub fn cure(&self) -> String {
        match self {
            Objection::TooFewReplicas => tr!(
                "Each master needs one replica more than min-replicas-to-write.",
                "每个主节点的从节点，都要比 min-replicas-to-write 多一个。"
            ),
            _ => tr!(
                "Changes to the layout are proposed once that is fixed.",
                "解决这个问题之后，才会给出调整布局的建议。"
            ),
        }
    }
}
