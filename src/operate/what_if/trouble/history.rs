//! Leads a healthy simulated deployment to the state that the replies and a guess describe.
//!
//! A few keys stand for the data: two that were written long ago, one that only the best replica
//! has received, and one that no replica has.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::deployment::{Deployment, hosts};
use super::guess::{Guess, SilentFate};
use super::heirs::is_unlinked;
use super::node::{LONG_SILENCE, ObservedNode, Presence, ip};
use super::symptom::Symptom;
use analysis::Case;
use engine::base::{Dur, Id as _, Lang, localized};
use engine::check::Script;
use engine::trace::{HostId, Level};
use engine::world::files::AOF_DIR;
use engine::world::net::NetModel;
use engine::world::plan::{Action, Formation, Plan, Step};
use engine::world::{DUMP, World};
use scenario::{EPOCH_US, Scenario};

const SEED: u64 = 1;
/// The network of the nodes that have come back at another address.
const NEW_NETWORK: u8 = 9;
/// Enough time for a write to be replicated, and for a replica to reconnect.
const REPLICATION_TIME: Dur = Dur::ms(1500);
/// Enough time for a process to start, or for a command to take effect.
const REACTION_TIME: Dur = Dur::ms(100);

/// The time in which a state would pass if the rebuilt deployment could not hold it.
const SETTLING_TIME: Dur = Dur::secs(3);
/// Steps at different times have a definite order, and are too close for a reconnection.
const STEP_INTERVAL: Dur = Dur(10);

pub(super) struct HealthyDeployment<'a> {
    deployment: &'a Deployment,
    world: World,
}

pub(super) struct Reconstruction {
    pub case: Case,
    pub history: Scenario,
}

impl<'a> HealthyDeployment<'a> {
    /// Returns `None` if the deployment does not form.
    pub fn new(deployment: &'a Deployment) -> Option<HealthyDeployment<'a>> {
        let title = localized("A simulation of the repair", "修复演练");
        let nodes = deployment.nodes.iter().map(|node| node.spec.clone()).collect();
        let mut plan = Plan {
            formation: deployment.formation.clone(),
            network: NetModel::LAN,
            epoch_us: EPOCH_US,
            translations: vec![Lang::ALL.map(|lang| lang.scope(|| title.get()).to_string())],
            ..Plan::new(title.en, nodes)
        };
        plan.is_settled = true;
        let mut world = World::new(Arc::new(plan), SEED, Level::Headline);
        world.run_until_formed().then_some(HealthyDeployment { deployment, world })
    }

    /// Returns the most likely world. A replica without a link has none there either, whatever the
    /// real cause is, and lacks a write.
    pub fn present_state(&self) -> World {
        let deployment = self.deployment;
        let mut world = self.reconstruct(&Guess::all(deployment)[0]).case.world;
        for replica in deployment.indices_where(|node| node.is_running() && is_unlinked(node)) {
            let Some(master) = deployment.nodes[replica].master else { continue };
            let tag = deployment.nodes[master].served.tag();
            world.act(&deployment.command(replica, "CONFIG SET masterauth wrong"));
            world.act(&deployment.command(replica, "CLIENT KILL TYPE master"));
            world.run_for(REACTION_TIME);
            world.act(&deployment.command(master, &format!("SET {{{tag}}}missed 1")));
            world.run_for(REPLICATION_TIME);
        }
        world
    }

    pub fn reconstruct(&self, guess: &Guess) -> Reconstruction {
        let deployment = self.deployment;
        let mut history = HistoryWriter { deployment, guess, now: Dur::ZERO, steps: Vec::new() };
        history.write();
        let mut world = self.world.clone();
        let formed = world.formed_at.unwrap_or_default();
        for step in &history.steps {
            world.add_step(formed + step.at, step.action.clone());
        }
        world.run_until(formed + history.now);
        let plan = Plan { steps: history.steps, ..Plan::clone(&self.world.plan) };
        Reconstruction { case: self.case(guess, world), history: scenario(plan, history.now) }
    }

    fn case(&self, guess: &Guess, world: World) -> Case {
        let deployment = self.deployment;
        let hosts_where = |test: fn(&ObservedNode) -> bool| hosts(&deployment.indices_where(test));
        Case {
            is_real: true,
            kept: hosts(&guess.kept),
            slots_in_doubt: deployment.doubts.slots.clone(),
            silent: hosts_where(|node| node.presence.is_unsure()),
            masters: hosts_where(|node| node.presence.is_unsure() && node.heads_shard()),
            dispensable: hosts_where(|node| node.is_dispensable),
            may_lack_epoch: hosts_where(|node| !node.knows_higher_epoch()),
            unchecked: unchecked(deployment, guess),
            supposition: guess.supposition(deployment),
            finding: guess.finding(deployment),
            ..Case::of_world(world)
        }
    }
}

pub(crate) fn scenario(plan: Plan, end: Dur) -> Scenario {
    Scenario {
        name: "rehearsal".into(),
        title: plan.title.clone(),
        teaches: Vec::new(),
        seed: SEED,
        model: Some(engine::trace::MODEL),
        plan: Arc::new(plan),
        script: Script { end, ..Script::default() },
        questions: Vec::new(),
        notes: Vec::new(),
        oracle: None,
        lesson: None,
        ignored_directives: Vec::new(),
        source: Default::default(),
        settings: Vec::new(),
    }
}

/// Returns, for each server of a troubled shard, the servers that certainly have all its writes.
fn unchecked(deployment: &Deployment, guess: &Guess) -> BTreeMap<HostId, Vec<HostId>> {
    let mut unchecked = BTreeMap::new();
    for master in deployment.troubled_masters() {
        let shard = deployment.shard(master);
        for &node in &shard {
            let mut holders = shard.clone();
            holders.retain(|&other| {
                let holder = &deployment.nodes[other];
                // The files of a stopped server may be empty.
                let is_safe = !holder.faults.is_contested && !guess.fate.stops(holder);
                other == node || is_safe && deployment.has_all_writes_of(other, node)
            });
            if deployment.nodes[node].keys() != Some(0) {
                unchecked.insert(HostId::new(node), hosts(&holders));
            }
        }
    }
    unchecked
}

struct HistoryWriter<'a> {
    deployment: &'a Deployment,
    guess: &'a Guess,
    now: Dur,
    steps: Vec<Step>,
}

impl HistoryWriter<'_> {
    fn write(&mut self) {
        let deployment = self.deployment;
        let masters = deployment.troubled_masters();
        self.prepare();
        self.write_old_keys(&masters);
        self.hold_back_replicas(&masters);
        self.write_unreplicated_keys(&masters);
        self.inject_faults();
        self.wait(REACTION_TIME);
        for action in &deployment.replay.consequences {
            self.act(action.clone());
        }
        self.wait(deployment.replay.age);
        self.write_behind_the_cut(&masters);
        for action in &deployment.replay.last_actions {
            self.act(action.clone());
        }
        self.exhaust_memory();
        self.wait(SETTLING_TIME);
    }

    fn prepare(&mut self) {
        let deployment = self.deployment;
        // Forbidding a takeover spares simulating the age of a replica.
        let forbid = if deployment.is_cluster() {
            "CONFIG SET cluster-replica-no-failover yes"
        } else {
            "CONFIG SET replica-priority 0"
        };
        for replica in deployment.indices_where(|node| node.faults.is_too_old) {
            self.command(replica, forbid);
        }
        // Sentinels need this time to find the replicas, unless the formation has waited for them.
        if deployment.formation == Formation::Replicas {
            self.wait(LONG_SILENCE);
        }
        for (action, time) in &deployment.replay.preparations {
            self.act(action.clone());
            self.wait(*time);
        }
    }

    fn write_unreplicated_keys(&mut self, masters: &[usize]) {
        for &master in masters {
            if self.may_have_unreplicated_writes(master) {
                self.command(master, "CLIENT KILL TYPE replica");
                self.set(master, "unreplicated");
            }
        }
    }

    /// Comes last, because the servers accept no keys afterwards.
    fn exhaust_memory(&mut self) {
        for node in self.deployment.indices_where(ObservedNode::is_running) {
            if Symptom::of(&self.node(node).fields) == Some(Symptom::OutOfMemory) {
                self.command(node, "CONFIG SET maxmemory 1");
            }
        }
    }

    fn node(&self, node: usize) -> &ObservedNode {
        &self.deployment.nodes[node]
    }

    /// Returns whether a master may have had writes under way when it lost its replicas.
    fn may_have_unreplicated_writes(&self, master: usize) -> bool {
        let deployment = self.deployment;
        let has_all = |replica: usize| deployment.has_all_writes_of(replica, master);
        let is_in_sync = |replica: usize| deployment.is_in_sync(replica);
        let replicas = deployment.replicas(master);
        let is_apart = deployment.is_cut(master) || !replicas.iter().copied().all(is_in_sync);
        is_apart && !replicas.into_iter().any(has_all)
    }

    fn write_old_keys(&mut self, masters: &[usize]) {
        for &master in masters {
            if !self.has_only_empty_replicas(master) {
                self.set(master, "old-1");
                self.set(master, "old-2");
            }
        }
        self.wait(REPLICATION_TIME);
    }

    /// Returns whether a silent master has replicas, which all show that they have no keys.
    fn has_only_empty_replicas(&self, master: usize) -> bool {
        let replicas = self.deployment.replicas(master);
        let is_empty = |&replica: &usize| self.node(replica).keys() == Some(0);
        !self.node(master).is_running() && !replicas.is_empty() && replicas.iter().all(is_empty)
    }

    /// Writes a key that the replicas with less data do not receive.
    fn hold_back_replicas(&mut self, masters: &[usize]) {
        let mut held = Vec::new();
        for &master in masters.iter().filter(|&&master| !self.deployment.nodes[master].is_running())
        {
            let laggards = self.lagging_replicas(master);
            for &replica in &laggards {
                self.cut(&[replica], &[master]);
            }
            if !laggards.is_empty() {
                self.command(master, "CLIENT KILL TYPE replica");
                self.set(master, "recent");
                held.push(master);
            }
        }
        if !held.is_empty() {
            self.wait(REPLICATION_TIME);
            self.act(Action::Heal { from: Vec::new(), to: Vec::new() });
        }
    }

    /// Returns the running replicas of a master that have less data than another one.
    fn lagging_replicas(&self, master: usize) -> Vec<usize> {
        let mut replicas = self.deployment.replicas(master);
        replicas.retain(|&replica| self.node(replica).is_running());
        // The last replica is cut off first.
        replicas.reverse();
        let streams = replicas.iter().map(|&replica| self.node(replica).field("master_replid"));
        let is_one_stream = BTreeSet::from_iter(streams).len() == 1;
        // Offsets only compare within a stream. There, the keys matter only if there are none.
        let size = |replica: usize| {
            let node = self.node(replica);
            let keys = node.keys().map(|keys| if is_one_stream { keys.min(1) } else { keys });
            (keys, node.offset())
        };
        let Some(largest) = replicas.iter().copied().map(size).max() else { return Vec::new() };
        replicas.retain(|&replica| size(replica) < largest);
        replicas
    }

    /// Carries out the faults. A master can only have been marked as down while enough others ran.
    fn inject_faults(&mut self) {
        let deployment = self.deployment;
        let is_any_marked =
            deployment.nodes.iter().any(|node| node.heads_shard() && node.peer_view.is_marked_down);
        let has_voted = |node: &ObservedNode| {
            is_any_marked && node.heads_shard() && !node.peer_view.is_marked_down
        };
        let first = deployment.indices_where(|node| !node.is_running() && !has_voted(node));
        let later = deployment.indices_where(|node| !node.is_running() && has_voted(node));
        self.take_away(&first);
        for from in 0..deployment.nodes.len() {
            let to = deployment.cuts.range((from, 0)..(from + 1, 0)).map(|&(_, to)| to);
            self.cut(&[from], &Vec::from_iter(to));
        }
        for node in deployment.indices_where(ObservedNode::is_running) {
            self.reproduce_symptoms(node);
            self.reproduce_rejection(node);
        }
        if !later.is_empty() {
            self.wait(deployment.replay.age);
            self.take_away(&later);
        }
    }

    /// Stops, freezes or cuts off nodes that do not reply.
    fn take_away(&mut self, nodes: &[usize]) {
        let deployment = self.deployment;
        let mut apart = Vec::new();
        for &index in nodes {
            let node = deployment.simulated_name(index);
            match (self.node(index).presence, self.guess.fate) {
                (Presence::Gone, _) => {
                    self.command(index, "CLUSTER RESET HARD");
                    self.act(Action::Kill { node });
                }
                (Presence::Frozen, _) | (Presence::Silent, SilentFate::Frozen) => {
                    self.act(Action::Pause { node });
                }
                (presence, fate) if fate.stops(self.node(index)) => {
                    // A host that is off is noticed later than a process that has ended.
                    let is_refused = presence == Presence::Stopped;
                    self.act(if is_refused {
                        Action::Kill { node }
                    } else {
                        Action::Crash { node }
                    });
                    if !self.guess.has_files && self.node(index).heads_shard() {
                        self.remove_data(index);
                    }
                }
                _ => apart.push(index),
            }
        }
        let others = deployment.indices_where(|node| !node.presence.is_unsure());
        self.cut(&apart, &others);
    }

    /// Injects the faults that explain the symptoms of a running node.
    fn reproduce_symptoms(&mut self, index: usize) {
        let deployment = self.deployment;
        let node = &deployment.nodes[index];
        let name = deployment.simulated_name(index);
        let is_orphan = node.master.is_some_and(|master| !deployment.nodes[master].is_running());
        let has_data = |replica: usize| deployment.nodes[replica].keys() > Some(0);
        if node.faults.is_emptied && deployment.replicas(index).into_iter().any(has_data) {
            self.act(Action::Move { node: name, ip: ip(NEW_NETWORK, index), wipe: true });
        } else if node.faults.is_emptied {
            self.act(Action::Restart { node: name, wipe: true });
        } else if node.faults.has_moved {
            self.act(Action::Move { node: name, ip: ip(NEW_NETWORK, index), wipe: false });
        } else if is_orphan && node.keys() == Some(0) && node.has_restarted() {
            self.act(Action::Kill { node: name.clone() });
            self.remove_data(index);
            self.act(Action::Start { node: name, wipe: false });
        } else if is_orphan && node.has_restarted() {
            self.command(index, "SAVE");
            self.act(Action::Restart { node: name, wipe: false });
        } else if node.faults.is_locked_out {
            self.command(index, "CONFIG SET masterauth wrong");
            self.command(index, "CLIENT KILL TYPE master");
        } else if node.fields.flag("aof_last_write_status") == Some(false) {
            self.command(index, "CONFIG SET appendfsync everysec");
            self.act(Action::DiskFull { node: name, full: true });
            self.set(node.master.unwrap_or(index), "unsaved");
        } else if node.has_disk_error() {
            self.act(Action::DiskFull { node: name, full: true });
            self.command(index, "BGSAVE");
        }
    }

    /// Makes the passwords of sentinels and servers disagree, if a node shows that they do.
    fn reproduce_rejection(&mut self, index: usize) {
        let deployment = self.deployment;
        let node = &deployment.nodes[index];
        if let Some(group) = &deployment.group
            && node.faults.is_rejecting
        {
            if node.is_sentinel() {
                self.command(index, &format!("SENTINEL SET {group} auth-pass wrong"));
            } else {
                self.command(index, "CONFIG SET requirepass changed");
                self.command(index, "CLIENT KILL TYPE normal");
            }
        }
    }

    fn remove_data(&mut self, node: usize) {
        for file in [AOF_DIR, DUMP] {
            self.act(Action::Remove {
                file: format!("{}:{file}", self.deployment.simulated_name(node)),
            });
        }
    }

    /// Writes to whichever nodes may have become masters where the witnesses cannot see it.
    fn write_behind_the_cut(&mut self, masters: &[usize]) {
        if self.guess.fate != SilentFate::CutOff {
            return;
        }
        for &master in masters {
            for node in self.deployment.shard(master) {
                if self.node(node).presence.is_unsure() {
                    let tag = self.node(master).served.tag();
                    self.command(node, &format!("SET {{{tag}}}unseen 1"));
                }
            }
        }
    }

    fn set(&mut self, master: usize, key: &str) {
        let node = &self.deployment.nodes[master];
        if node.heads_shard() {
            let tag = node.served.tag();
            self.command(master, &format!("SET {{{tag}}}{key} 1"));
        }
    }

    fn cut(&mut self, from: &[usize], to: &[usize]) {
        let names = |nodes: &[usize]| {
            nodes.iter().map(|&node| self.deployment.simulated_name(node)).collect()
        };
        if !from.is_empty() && !to.is_empty() {
            self.act(Action::Cut { from: names(from), to: names(to), both: true });
        }
    }

    fn command(&mut self, node: usize, line: &str) {
        self.act(self.deployment.command(node, line));
    }

    fn act(&mut self, action: Action) {
        self.now += STEP_INTERVAL;
        self.steps.push(Step::new(self.now, action));
    }

    fn wait(&mut self, time: Dur) {
        self.now += time;
    }
}

/// Brings out the trouble that waits for the next write, such as a replica that cannot save.
pub(super) fn write_to_each_master(deployment: &Deployment, world: &mut World) {
    for (master, node) in deployment.nodes.iter().enumerate().filter(|(_, node)| node.is_running())
    {
        if node.heads_shard() {
            let tag = node.served.tag();
            world.act(&deployment.command(master, &format!("SET {{{tag}}}next 1")));
        }
    }
    world.run_for(REPLICATION_TIME);
}
