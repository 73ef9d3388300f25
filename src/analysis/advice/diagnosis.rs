//! The verdict on a world: can clients write to exactly one master for each slot, do the replicas
//! follow it, and do all agree?

use std::collections::BTreeSet;

use super::standing::{Standing, Writes};
use super::{cluster, replication};
use crate::explain::gate::Gate;
use crate::explain::{lost_masters, obstacle::LostMaster};
use engine::base::tr;
use engine::service::{Reason, Service};
use engine::trace::HostId;
use engine::world::World;
use slot::SlotSet;
use support::Order as _;

/// The kinds of problems, most severe first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProblemKind {
    // A split.
    TwoMasters,
    /// The nodes are sentinels that name different ones of these masters.
    Divided,

    // Outages.
    /// The nodes are masters that do not serve, and that nobody has replaced.
    LostMaster,
    /// No master claims the slots.
    Unassigned,
    /// The nodes are all replicas.
    NoMaster,
    /// The nodes are masters that reject writes with this error.
    Refusing(&'static str),
    /// The nodes are masters that hold writes back.
    Paused,
    /// The nodes are masters that send the new keys of an open slot to a node that refuses them.
    BrokenMigration,
    /// The nodes are masters that some clients cannot reach or find.
    OutOfReach,

    // Problems with which clients can still write.
    Stopped,
    Frozen,
    CutOff,
    DiskFull,
    /// The nodes run at other addresses than those that sentinels or replicas know.
    Moved,
    /// Other nodes still list an earlier id of these nodes.
    Ghosts,
    /// The nodes are masters beside the one that the sentinels name.
    Stray,
    /// The nodes do not let the sentinels use this command or channel.
    Denying(&'static str),
    OutOfSync,
    /// The nodes are masters without slots, while a shard has no replica.
    Idle,
    /// Other nodes do not know these nodes, or their addresses.
    Strangers,
    /// The nodes, or the sentinels, have an outdated view.
    Outdated,
    /// The nodes are sentinels that were told to forget the master.
    NotMonitoring,
    OpenSlots,
    /// The nodes are sentinels in TILT mode.
    Tilt,
    /// The sentinels cannot use these running processes, which reply with this error if any.
    Unwatched(Option<&'static str>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    pub kind: ProblemKind,
    pub nodes: Vec<HostId>,
    /// Empty unless the problem is about slots.
    pub slots: SlotSet,
}

/// The step of a failover at which an outage is stuck.
#[derive(Clone, Debug)]
pub struct Stall {
    pub gate: Gate,
    /// The process whose reply or log shows it.
    pub witness: HostId,
    /// The line, as Redis writes it.
    pub line: String,
}

#[derive(Clone, Debug, Default)]
pub struct Diagnosis {
    pub(super) scope: Scope,
    /// The nodes that belong to the deployment.
    pub members: Vec<HostId>,
    /// Whether clients can write, and to which masters.
    pub service: Service,
    /// Most severe first.
    pub problems: Vec<Problem>,
}

/// Adds the problems of one kind. Each check may rely on the results of those before it.
pub(super) type ProblemCheck = fn(&World, &mut Diagnosis);

fn checks(w: &World) -> &'static [ProblemCheck] {
    if w.is_cluster() { cluster::CHECKS } else { replication::CHECKS }
}

/// The scope of a diagnosis, beyond the members and slots that the tables show.
#[derive(Clone, Debug, Default)]
pub(super) struct Scope {
    /// Whether a running node that nobody lists belongs to the cluster, too.
    pub counts_loners: bool,
    /// The slots in which to look for keys on other masters than their owner.
    pub slots_in_doubt: SlotSet,
}

impl Scope {
    pub fn diagnose(&self, w: &World) -> Diagnosis {
        let mut diagnosis = self.empty_diagnosis(w);
        for check in checks(w) {
            check(w, &mut diagnosis);
        }
        diagnosis.problems.order_by_key(|problem| problem.kind);
        diagnosis
    }

    /// Like [`Scope::diagnose`], but stops at the first problems. They determine the standing.
    pub fn first_problems(&self, w: &World) -> Diagnosis {
        let mut diagnosis = self.empty_diagnosis(w);
        for check in checks(w) {
            if diagnosis.problems.is_empty() {
                check(w, &mut diagnosis);
            }
        }
        diagnosis
    }

    fn empty_diagnosis(&self, w: &World) -> Diagnosis {
        Diagnosis { scope: self.clone(), service: Service::of(w), ..Diagnosis::default() }
    }
}

impl Diagnosis {
    pub fn of(w: &World) -> Diagnosis {
        Scope::default().diagnose(w)
    }

    fn writes(&self) -> Writes {
        let splits = self.problems.iter().filter(|it| it.kind == ProblemKind::TwoMasters);
        // The rivals in a cluster may belong to several shards.
        let count = |split: &Problem| if split.slots.is_empty() { split.nodes.len() } else { 2 };
        let masters = splits.map(count).max().unwrap_or(1);
        Writes { refused: Some(self.service.unserved.len()), unknown: 0, masters }
    }

    pub fn standing(&self) -> Standing {
        match self.writes().standing() {
            Some(standing) if !standing.is_writable() || !self.problems.is_empty() => standing,
            _ => Standing::Healthy,
        }
    }

    /// Returns the nodes that have a problem of this kind.
    pub fn nodes(&self, kind: ProblemKind) -> Vec<HostId> {
        let found = self.problems.iter().filter(|problem| problem.kind == kind);
        found.flat_map(|problem| problem.nodes.clone()).collect()
    }

    /// Adds a problem, unless `nodes` is empty.
    pub(super) fn add(&mut self, kind: ProblemKind, nodes: impl IntoIterator<Item = HostId>) {
        let nodes: BTreeSet<HostId> = nodes.into_iter().collect();
        if !nodes.is_empty() {
            self.add_slots(kind, nodes, SlotSet::default());
        }
    }

    pub(super) fn add_slots(&mut self, kind: ProblemKind, nodes: BTreeSet<HostId>, slots: SlotSet) {
        self.problems.push(Problem { kind, nodes: Vec::from_iter(nodes), slots });
    }

    /// Returns where an outage is stuck. `None` if there is no outage, or nobody is left to ask.
    pub fn stall(&self, w: &World) -> Option<Stall> {
        if self.standing() != Standing::Outage {
            return None;
        }
        let gate =
            if w.is_cluster() { cluster::stall(w, self) } else { replication::stall(w, self) };
        gate.or_else(|| {
            self.problems.iter().find_map(|problem| {
                let ProblemKind::Refusing(error) = problem.kind else { return None };
                let line = first_sentence(error).to_string();
                Some(Stall { gate: Gate::Clients, witness: problem.nodes[0], line })
            })
        })
    }

    /// Returns the step that the failover cannot pass, or else the one that it has reached.
    pub fn gate(&self, w: &World) -> Option<Gate> {
        let blocked = lost_masters(w, &self.service).iter().filter_map(LostMaster::gate).min();
        blocked.or_else(|| Some(self.stall(w)?.gate))
    }

    /// Says in one sentence whether clients can write.
    pub fn verdict(&self) -> String {
        if self.standing() != Standing::Healthy {
            return self.writes().sentence();
        }
        tr!("The deployment is healthy.", "部署状态正常。")
    }
}

impl ProblemKind {
    /// Returns the problem of a master whose slots are not served.
    pub(super) fn of_master(w: &World, master: HostId, reason: Reason) -> ProblemKind {
        match reason {
            Reason::Down | Reason::Frozen | Reason::Busy => ProblemKind::LostMaster,
            Reason::Resigned => ProblemKind::NoMaster,
            Reason::CutOff | Reason::Unannounced => ProblemKind::OutOfReach,
            Reason::Paused => ProblemKind::Paused,
            Reason::BrokenMigration => ProblemKind::BrokenMigration,
            Reason::Refuses(refusal) => {
                ProblemKind::Refusing(write_error(w, master).or(refusal.code()).unwrap_or("ERR"))
            }
        }
    }

    /// Returns whether the problem lasts until somebody repairs a machine or the network.
    pub fn needs_repair(self) -> bool {
        matches!(
            self,
            ProblemKind::Stopped
                | ProblemKind::Frozen
                | ProblemKind::CutOff
                | ProblemKind::DiskFull
        )
    }
}

fn first_sentence(error: &str) -> &str {
    error.split_once(". ").map_or(error, |(first, _)| first)
}

/// Returns the error with which a running master would reject a write, if any.
pub(crate) fn write_error(w: &World, master: HostId) -> Option<&'static str> {
    w.server(master)?.write_error(&w.hosts[master].rules.texts)
}
