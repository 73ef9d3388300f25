//! The approaches to a cluster that has lost masters.

use super::checks::saved_masters;
use super::mend::mend;
use super::{has_slots, master_of, views};
use crate::advice::diagnosis::ProblemKind;
use crate::advice::operator::{Approach, DeadEnd, Intent, Operator, Side};
use crate::advice::remedy::Condition;
use crate::explain::copies::{cluster_holders, has_all_of};
use crate::explain::last_owners;
use engine::trace::{HostId, NodeId};
use engine::world::World;

/// How a replica is promoted without its master.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Promotion {
    /// By an election.
    Force,
    /// Without votes.
    Takeover,
}

impl Promotion {
    fn command(self) -> &'static str {
        match self {
            Promotion::Force => "CLUSTER FAILOVER FORCE",
            Promotion::Takeover => "CLUSTER FAILOVER TAKEOVER",
        }
    }
}

pub(in crate::advice) const APPROACHES: &[Approach] = &[
    Approach { intent: Intent::Wait, run: wait_for_failovers },
    Approach { intent: Intent::Restore, run: restore_the_masters },
    Approach {
        intent: Intent::Replace,
        run: |operator| replace_stopped_masters(operator, Promotion::Force),
    },
    Approach {
        intent: Intent::Replace,
        run: |operator| replace_stopped_masters(operator, Promotion::Takeover),
    },
    Approach { intent: Intent::Replace, run: replace_masters_that_lack_data },
    Approach {
        intent: Intent::Fallback,
        run: |operator| serve_on_one_side(operator, Side::Largest),
    },
    Approach {
        intent: Intent::Fallback,
        run: |operator| serve_on_one_side(operator, Side::SecondLargest),
    },
];

struct TroubledShard {
    master: HostId,
    /// The id under which the master owns its slots.
    id: NodeId,
}

impl TroubledShard {
    fn all(w: &World) -> Vec<TroubledShard> {
        let (owners, _) = last_owners(w);
        owners.into_iter().map(|(master, id)| TroubledShard { master, id }).collect()
    }

    /// Returns whether the master has stopped, or has come back as another node.
    fn is_gone(&self, w: &World) -> bool {
        !w.hosts[self.master].is_up() || w.node_id(self.master) != Some(self.id)
    }

    /// Returns the other nodes that may have the shard's data. The one with the most comes first.
    fn candidates(&self, w: &World) -> Vec<HostId> {
        let mut buses = w.node_hosts().filter_map(|node| w.bus(node));
        let observer = buses.find(|bus| bus.find(self.id).is_some_and(|r| bus.row(r).may_vote()));
        let holders = cluster_holders(w, self.master, self.id, observer);
        holders.iter().map(|holder| holder.host).collect()
    }

    /// Returns the candidate whose data has to be kept, or else the one with the most.
    fn heir(&self, operator: &Operator<'_>) -> Option<HostId> {
        let candidates = self.candidates(operator.world());
        operator.kept_among(&candidates).or(candidates.first().copied())
    }
}

fn wait_for_failovers(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    let w = operator.world();
    let lost = operator.diagnosis().nodes(ProblemKind::LostMaster);
    let mut shards = TroubledShard::all(w);
    shards.retain(|shard| lost.contains(&shard.master));
    let mut heirs: Vec<Vec<HostId>> = shards.iter().map(|shard| shard.candidates(w)).collect();
    for nodes in &mut heirs {
        nodes.retain(|&node| Condition::IsReplica(node).holds_in(w));
    }
    if heirs.is_empty() || heirs.iter().any(Vec::is_empty) {
        return Err(DeadEnd);
    }
    for nodes in heirs {
        operator.wait(Condition::IsMaster(nodes))?;
    }
    restore(operator)
}

/// A master that has come back as another node cannot be restored, if a replica can replace it.
fn restore_the_masters(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    let w = operator.world();
    let is_emptied = |shard: &TroubledShard| w.hosts[shard.master].is_up() && shard.is_gone(w);
    if TroubledShard::all(w)
        .iter()
        .any(|shard| is_emptied(shard) && !shard.candidates(w).is_empty())
    {
        return Err(DeadEnd);
    }
    restore(operator)
}

/// Brings everything back as it is, the masters first.
fn restore(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    operator.repair_running_nodes()?;
    let diagnosis = operator.diagnosis();
    operator.bring_back(&diagnosis.nodes(ProblemKind::LostMaster))?;
    operator.bring_back(&saved_masters(operator.world(), &diagnosis.members))?;
    operator.bring_back(&diagnosis.members)?;
    operator.fix_remaining(mend);
    Ok(())
}

fn replace_stopped_masters(
    operator: &mut Operator<'_>,
    promotion: Promotion,
) -> Result<(), DeadEnd> {
    start_replicas_if_all_are_down(operator)?;
    if !TroubledShard::all(operator.world()).iter().any(|shard| shard.is_gone(operator.world())) {
        return Err(DeadEnd);
    }
    operator.repair_running_nodes()?;
    let w = operator.world();
    let gone = TroubledShard::all(w).into_iter().filter(|shard| shard.is_gone(w));
    let heirs: Vec<HostId> = gone.filter_map(|shard| shard.heir(operator)).collect();
    promote(operator, &heirs, promotion)?;
    restore(operator)
}

/// Replaces only the masters that would make a replica lose data, before they can reach it.
fn replace_masters_that_lack_data(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    start_replicas_if_all_are_down(operator)?;
    let w = operator.world();
    let mut heirs = Vec::new();
    let mut sole_holders = Vec::new();
    for shard in TroubledShard::all(w) {
        let Some(heir) = shard.heir(operator) else { continue };
        let is_better = match operator.kept_among(&[shard.master, heir]) {
            Some(kept) => kept == heir,
            None => !has_all_of(w, shard.master, heir),
        };
        if is_better || w.node_id(shard.master) != Some(shard.id) {
            heirs.push(heir);
        } else if w.dataset(heir).keys() == 0 {
            sole_holders.push(shard.master);
        }
    }
    // A takeover can restore the majority, which would elect their empty replicas too.
    operator.bring_back(&sole_holders)?;
    promote(operator, &heirs, Promotion::Takeover)?;
    restore(operator)
}

/// Gives every shard a master among the nodes that reach each other.
fn serve_on_one_side(operator: &mut Operator<'_>, side: Side) -> Result<(), DeadEnd> {
    let w = operator.world();
    let side = operator.nodes_on(side)?;
    let mut heirs = Vec::new();
    for shard in TroubledShard::all(w) {
        if shard.is_gone(w) || !side.contains(&shard.master) {
            let heir = shard.candidates(w).into_iter().find(|heir| side.contains(heir));
            heirs.push(heir.ok_or(DeadEnd)?);
        }
    }
    if !heirs.is_empty() {
        promote(operator, &heirs, Promotion::Takeover)?;
        operator.wait_briefly(Condition::ClusterOk(heirs[0]))?;
    }
    operator.disable_min_replicas();
    Ok(())
}

/// Only running nodes know who owns the slots, and replicas cannot harm anybody's data.
fn start_replicas_if_all_are_down(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    let w = operator.world();
    let mut replicas = operator.diagnosis().members;
    if views(w, &replicas).next().is_some() {
        return Ok(());
    }
    let masters = saved_masters(w, &replicas);
    replicas.retain(|node| !masters.contains(node));
    operator.bring_back(&replicas)
}

/// Fails if there is nobody to promote.
fn promote(
    operator: &mut Operator<'_>,
    heirs: &[HostId],
    promotion: Promotion,
) -> Result<(), DeadEnd> {
    if heirs.is_empty() {
        return Err(DeadEnd);
    }
    // A node that comes back may be a former master, which first has to learn that it was replaced.
    let mut unconfirmed = heirs.to_vec();
    unconfirmed.retain(|&heir| !Condition::IsReplica(heir).holds_in(operator.world()));
    operator.bring_back(heirs)?;
    for &heir in &unconfirmed {
        operator.wait_briefly(Condition::IsReplica(heir))?;
    }
    if promotion == Promotion::Takeover {
        begin_new_epochs(operator, heirs)?;
    }
    for &heir in heirs {
        if promotion == Promotion::Force && unconfirmed.contains(&heir) {
            wait_for_the_voters(operator, heir)?;
        }
        operator.command(heir, promotion.command(), []);
        operator.wait_briefly(Condition::IsMaster(vec![heir]))?;
    }
    Ok(())
}

/// TAKEOVER keeps a replica's epoch if that is the highest one, and a replica that has restarted
/// has the epoch of its master. The master could then win its slots back, and overwrite the data.
/// An election begins a new epoch even if nobody votes.
fn begin_new_epochs(operator: &mut Operator<'_>, heirs: &[HostId]) -> Result<(), DeadEnd> {
    for &heir in heirs {
        if operator.may_lack_epoch(heir) {
            operator.command(heir, Promotion::Force.command(), []);
            operator.wait_briefly(Condition::HasNewEpoch(heir))?;
        }
    }
    Ok(())
}

/// Masters deny their votes until they have learned that a node is a replica.
fn wait_for_the_voters(operator: &mut Operator<'_>, replica: HostId) -> Result<(), DeadEnd> {
    let w = operator.world();
    let master = master_of(w, replica).ok_or(DeadEnd)?;
    let mut voters = operator.diagnosis().members;
    voters.retain(|&node| w.hosts[node].is_active() && has_slots(w, node));
    for node in voters {
        operator.wait_briefly(Condition::KnowsReplica { node, master, replica })?;
    }
    Ok(())
}
