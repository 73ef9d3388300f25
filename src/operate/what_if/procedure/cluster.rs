//! The steps that rearrange a cluster.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::contacts::{add_data, existing_contact, is_remote, new_contact};
use super::extract::extract;
use super::order::{ordered, orphans, running_replicas};
use super::{Procedure, RehearsedProcedure};
use crate::what_if::instance::{Instance, Instances as _};
use crate::what_if::layout::{Layout, Member};
use crate::what_if::moves::{Deed, Move};
use crate::what_if::survey::Observer;
use crate::what_if::trial::{self, SMALL};
use analysis::{Condition, Contact, CopySource, RemedyStep, StepArgument};
use engine::base::{Dur, Id as _, tr};
use engine::trace::HostId;
use engine::world::plan::{Action, Formation, Plan, Start};

const MIGRATION: &str = "cluster-allow-replica-migration";

/// A change to a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ClusterChange {
    /// A new node on this host joins as an empty master. It gets the next index.
    Join(String),
    /// A replica becomes an empty master.
    Detach(usize),
    /// All running masters get an equal share of the slots.
    Rebalance,
    Move(Move),
}

impl ClusterChange {
    /// Changes the roles in a layout. Afterwards it shows which masters have slots, but not which.
    pub(super) fn apply(&self, layout: &mut Layout) {
        match self {
            ClusterChange::Join(host) => layout
                .members
                .push(Member { instance: Instance::new("", host), ..Member::default() }),
            ClusterChange::Detach(node) => layout.members[*node].master = None,
            ClusterChange::Rebalance => {
                for member in &mut layout.members {
                    if member.master.is_none() && !member.instance.is_down {
                        // One slot is enough to make it a voter.
                        member.slots = vec![(0, 0)];
                    }
                }
            }
            ClusterChange::Move(change) => change.apply(layout),
        }
    }
}

/// Rehearses the tasks, in an extract if the cluster is large. See [`Procedure::rehearse`].
pub(crate) fn rehearse(
    layout: &Layout,
    tasks: &[ClusterChange],
    node_timeout_ms: u64,
    observer: &impl Observer,
) -> Option<RehearsedProcedure> {
    let tasks = ordered(layout, tasks);
    let whole = write(layout, &tasks, node_timeout_ms);
    if layout.members.len() <= SMALL || tasks.contains(&ClusterChange::Rebalance) {
        return whole.rehearse(observer);
    }
    let (part, first) = extract(layout, &tasks);
    let (time, scenario) = write(&part, &first, node_timeout_ms).simulate(observer)?;
    let summary = tr!(
        "An extract of {} nodes with a few keys was used to simulate {} of the {} changes. That \
         took {} and lost no key.",
        "演练只取了 {} 个节点和少量键，执行了 {} 项改动（共 {} 项），用时 {}，没有丢失任何键。",
        part.members.len(),
        first.len(),
        tasks.len(),
        time.rounded()
    );
    Some(whole.rehearsed(summary, time, scenario))
}

fn write(layout: &Layout, tasks: &[ClusterChange], node_timeout_ms: u64) -> Procedure {
    let mut writer = ClusterStepWriter {
        procedure: empty_procedure(layout, tasks, node_timeout_ms),
        layout: layout.clone(),
        contact: layout.voters().find(|&index| layout.is_running(index)).unwrap_or(0),
        new_masters: BTreeSet::new(),
        reassigned: BTreeSet::new(),
        departures: Vec::new(),
        demoted: BTreeSet::new(),
        migration_disabled: BTreeSet::new(),
        exposed: BTreeSet::new(),
    };
    for task in tasks {
        writer.add(task);
    }
    writer.restore_migration();
    writer.finish()
}

/// Returns a procedure without steps, for the cluster and the nodes that will join it.
fn empty_procedure(layout: &Layout, tasks: &[ClusterChange], node_timeout_ms: u64) -> Procedure {
    let mut procedure =
        Procedure::new(plan(layout, tasks, node_timeout_ms), contacts(layout, tasks));
    for node in layout.down() {
        let kill = Action::Kill { node: procedure.name(HostId::new(node)) };
        procedure.prologue.push((kill, Dur::ZERO));
    }
    // The others need time to notice the failures.
    if let Some((_, time)) = procedure.prologue.last_mut() {
        *time = Dur::ms(2 * node_timeout_ms);
    }
    procedure
}

fn contacts(layout: &Layout, tasks: &[ClusterChange]) -> Vec<Contact> {
    let has_remote = layout.instances().any(|instance| is_remote(&instance.addr));
    let mut entries = Vec::new();
    for (node, member) in layout.members.iter().enumerate() {
        let mut contact = Contact {
            id: Some(member.instance.id.clone()),
            is_tls: member.tls,
            machine: member.instance.known_host().map(String::from),
            ..existing_contact(&member.instance.addr, has_remote)
        };
        let source = match member.master {
            _ if member.instance.is_down => CopySource::Files,
            Some(_) => CopySource::Master,
            None => CopySource::Memory,
        };
        add_data(&mut contact, member.master.unwrap_or(node), source);
        entries.push(contact);
    }
    let is_tls = layout.members.iter().any(|member| member.tls);
    for task in tasks {
        if let ClusterChange::Join(host) = task {
            let number = entries.len() - layout.members.len() + 1;
            let name = tr!("new node {number}", "新节点 {number}");
            entries.push(Contact { is_tls, ..new_contact(&name, host) });
        }
    }
    entries
}

/// Returns a plan in which the nodes that will join exist, but do not start.
fn plan(layout: &Layout, tasks: &[ClusterChange], node_timeout_ms: u64) -> Plan {
    let old = layout.members.len();
    let mut all = layout.clone();
    for join in tasks.iter().filter(|task| matches!(task, ClusterChange::Join(_))) {
        join.apply(&mut all);
    }
    let mut plan = trial::plan(&all, node_timeout_ms);
    if let Formation::Seats(seats) = &mut plan.formation {
        seats.truncate(old);
    }
    for (node, member) in plan.nodes.iter_mut().zip(&layout.members) {
        Arc::make_mut(&mut node.conf).cluster_replica_no_failover = member.no_failover;
    }
    for node in &mut plan.nodes[old..] {
        node.start = Start::Never;
    }
    plan
}

/// A node that was sent CLUSTER REPLICATE.
#[derive(Clone, Copy)]
struct Departure {
    node: usize,
    /// The master that it left. `None` if it was an empty master.
    former_master: Option<usize>,
}

struct ClusterStepWriter {
    procedure: Procedure,
    /// The roles after the steps so far.
    layout: Layout,
    /// The node through which others join.
    contact: usize,
    /// The nodes that have become masters, which the others may not know yet.
    new_masters: BTreeSet<usize>,
    /// The replicas that have a new master, which the others may not know yet.
    reassigned: BTreeSet<usize>,
    departures: Vec<Departure>,
    /// The former masters. Until a node hears from one, its successor may seem to have no replica.
    demoted: BTreeSet<usize>,
    /// The nodes on which replica migration is turned off.
    migration_disabled: BTreeSet<usize>,
    /// The masters whose last replica has left at some point.
    exposed: BTreeSet<usize>,
}

impl ClusterStepWriter {
    fn add(&mut self, task: &ClusterChange) {
        let mut after = self.layout.clone();
        task.apply(&mut after);
        match *task {
            ClusterChange::Join(_) => self.join(self.layout.members.len()),
            ClusterChange::Detach(node) => self.detach(node),
            ClusterChange::Rebalance => {
                self.disable_migration(&after);
                self.rebalance(&after);
            }
            ClusterChange::Move(Move { node, deed: Deed::Replicate(master) }) => {
                self.disable_migration(&after);
                self.replicate(node, master);
            }
            ClusterChange::Move(Move { node, deed: Deed::Failover }) => {
                self.demoted.extend(self.layout.members[node].master);
                self.disable_migration(&after);
                self.fail_over(node);
            }
        }
        self.procedure.changes.push(self.describe(task));
        self.layout = after;
    }

    fn describe(&self, task: &ClusterChange) -> String {
        let name = |node: usize| self.procedure.real_name(HostId::new(node));
        match *task {
            ClusterChange::Join(_) => tr!("add {}", "加入{}", name(self.layout.members.len())),
            ClusterChange::Detach(node) => {
                tr!("turn {} into an empty master", "把 {} 变成空的主节点", name(node))
            }
            ClusterChange::Rebalance => {
                tr!("spread the slots over all masters", "把槽平均分给所有主节点")
            }
            ClusterChange::Move(Move { node, deed: Deed::Replicate(master) }) => {
                tr!("make {} a replica of {}", "让 {} 成为 {} 的从节点", name(node), name(master))
            }
            ClusterChange::Move(Move { node, deed: Deed::Failover }) => {
                tr!("make {} the master of its shard", "让 {} 成为所在分片的主节点", name(node))
            }
        }
    }

    fn join(&mut self, node: usize) {
        self.procedure.start(HostId::new(node));
        let arguments =
            [node, self.contact].map(|index| StepArgument::Address(HostId::new(index))).into();
        self.procedure.steps.push(RemedyStep::Tool { name: "add-node", arguments });
        self.procedure.wait(Condition::ClusterOk(HostId::new(node)));
        self.new_masters.insert(node);
    }

    /// Uses CLUSTER MEET, because `add-node` rejects a node that the cluster already knows.
    fn detach(&mut self, node: usize) {
        let contact = HostId::new(self.contact);
        self.procedure.command(HostId::new(node), "CLUSTER RESET", []);
        let address = [StepArgument::Host(contact), StepArgument::Port(contact)];
        self.procedure.command(HostId::new(node), "CLUSTER MEET", address);
        self.procedure.wait(Condition::ClusterOk(HostId::new(node)));
        self.new_masters.insert(node);
    }

    fn rebalance(&mut self, after: &Layout) {
        for node in after.voters() {
            for master in after.voters().filter(|&master| master != node) {
                self.wait_until_master_known(node, master);
            }
        }
        let contact = StepArgument::Address(HostId::new(self.contact));
        let arguments = vec![contact, StepArgument::of("--cluster-use-empty-masters")];
        self.procedure.steps.push(RemedyStep::Tool { name: "rebalance", arguments });
    }

    /// Waits until a node knows a master, if either has not always been one.
    fn wait_until_master_known(&mut self, node: usize, master: usize) {
        if self.new_masters.contains(&node) || self.new_masters.contains(&master) {
            let node = HostId::new(node);
            let master = HostId::new(master);
            self.procedure.wait(Condition::KnowsMaster { node, master });
        }
    }

    fn wait_until_known(&mut self, node: usize, master: usize, replica: usize) {
        self.procedure.wait(Condition::KnowsReplica {
            node: HostId::new(node),
            master: HostId::new(master),
            replica: HostId::new(replica),
        });
    }

    fn replicate(&mut self, node: usize, master: usize) {
        let former = self.layout.members[node].master;
        if let Some(former) = former
            && !self.layout.members[former].slots.is_empty()
            && running_replicas(&self.layout, former) == [node]
        {
            self.exposed.insert(former);
        }
        self.wait_until_master_known(node, master);
        let id = StepArgument::Id(HostId::new(master));
        self.procedure.command(HostId::new(node), "CLUSTER REPLICATE", [id]);
        // Until the node has changed its master, the link that is up is the old one.
        self.wait_until_known(node, master, node);
        self.procedure.wait(Condition::InSync(HostId::new(node)));
        self.reassigned.insert(node);
        self.departures.push(Departure { node, former_master: former });
    }

    fn fail_over(&mut self, node: usize) {
        let Some(master) = self.layout.members[node].master else { return };
        if self.reassigned.contains(&node) {
            // A master only votes for a node that it knows as a replica.
            let others = self.layout.voters().filter(|&voter| voter != master);
            let others: Vec<usize> = others.take(self.layout.voters().count() / 2).collect();
            for witness in [node, master].into_iter().chain(others) {
                self.wait_until_known(witness, master, node);
            }
        }
        self.procedure.wait(Condition::InSync(HostId::new(node)));
        self.procedure.command(HostId::new(node), "CLUSTER FAILOVER", []);
        self.procedure.wait(Condition::IsMaster(vec![HostId::new(node)]));
        self.procedure.wait(Condition::InSync(HostId::new(master)));
        self.new_masters.insert(node);
        self.reassigned.extend(self.layout.replicas(master).chain([master]));
    }

    /// Turns migration off on the spare replicas, if another master lacks a replica or seems to.
    /// They would move there after five seconds, which is less than a sync or the gossip takes.
    fn disable_migration(&mut self, after: &Layout) {
        let mut targets = orphans(after);
        targets.extend(self.demoted.iter().map(|&node| after.members[node].master.unwrap_or(node)));
        let donors = after.voters().filter(|master| targets.iter().any(|target| target != master));
        let shards = donors.map(|master| running_replicas(after, master));
        for replica in shards.filter(|replicas| replicas.len() > 1).flatten() {
            if self.migration_disabled.insert(replica) {
                let words = [StepArgument::of(MIGRATION), StepArgument::of("no")];
                self.procedure.command(HostId::new(replica), "CONFIG SET", words);
            }
        }
    }

    /// Waits until a replica has no outdated view that would make it migrate.
    fn wait_for_current_view(&mut self, layout: &Layout, node: usize) {
        let Some(own) = layout.members[node].master else { return };
        let is_spare = running_replicas(layout, own).len() > 1;
        for Departure { node: other, former_master } in self.departures.clone() {
            let Some(master) = layout.members[other].master else { continue };
            let is_alone = running_replicas(layout, master) == [other];
            if other != node && (former_master == Some(own) || is_spare && is_alone) {
                self.wait_until_known(node, master, other);
            }
        }
        for other in self.demoted.clone() {
            let Some(master) = layout.members[other].master else { continue };
            if is_spare && master != own {
                self.wait_until_known(node, master, other);
            }
        }
    }

    /// Restores the setting, once that makes no replica migrate.
    fn restore_migration(&mut self) {
        let layout = self.layout.clone();
        let pinned = self.migration_disabled.clone();
        for &node in &pinned {
            self.wait_for_current_view(&layout, node);
        }
        // The original value is read from a node that exists before the first step.
        let exists = |&node: &usize| self.procedure.directory.entries[node].id.is_some();
        let sample = HostId::new(pinned.iter().copied().find(exists).unwrap_or(self.contact));
        for node in pinned {
            let words = [StepArgument::of(MIGRATION), StepArgument::Setting(sample, MIGRATION)];
            self.procedure.command(HostId::new(node), "CONFIG SET", words);
        }
    }

    fn finish(self) -> Procedure {
        let mut procedure = self.procedure;
        procedure.goal.masters = self.layout.voters().map(HostId::new).collect();
        for (index, member) in self.layout.members.iter().enumerate() {
            if member.instance.is_down {
                continue;
            }
            let node = HostId::new(index);
            procedure.goal.signs.push(Condition::ClusterOk(node));
            if let Some(master) = member.master {
                procedure.goal.replicas.push((node, HostId::new(master)));
            }
        }
        if !self.exposed.is_empty() {
            let exposed: Vec<HostId> = self.exposed.into_iter().map(HostId::new).collect();
            procedure.remarks.push(tr!(
                "During the syncs, no replica has the data of {}.",
                "同步期间，没有从节点持有 {} 的数据。",
                procedure.directory.names(&exposed)
            ));
        }
        procedure
    }
}

/// Returns the procedure for a cluster with the default timeout.
#[cfg(test)]
pub(crate) fn procedure(layout: &Layout, tasks: &[ClusterChange]) -> Procedure {
    write(layout, &ordered(layout, tasks), engine::params::Config::default().cluster_node_timeout)
}
