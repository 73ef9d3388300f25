//! Leads a healthy simulated deployment to the state that a picture and a guess describe.
//!
//! A few keys stand for the data: two that were written long ago, one that only the best replica
//! has received, and one that no replica has.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::guess::{Complication, Fate, Guess};
use super::picture::{Node, Opinion, Picture, Presence, hosts, ip};
use crate::advice::Case;
use crate::base::{Dur, Id as _, Lang, localized};
use crate::check::Script;
use crate::redis::sentinel::state::InstanceFlags;
use crate::scenario::{EPOCH_US, Scenario};
use crate::trace::{HostId, Level};
use crate::world::files::AOF_DIR;
use crate::world::net::NetModel;
use crate::world::plan::{Action, Plan, Step};
use crate::world::{DUMP, World};

const SEED: u64 = 1;
/// Enough time for a write to be replicated, and for a replica to reconnect.
const MOMENT: Dur = Dur::ms(1500);
/// Enough time for a process to start, or for a command to take effect.
const INSTANT: Dur = Dur::ms(100);

/// The healthy deployment.
pub(super) struct HealthyDeployment<'a> {
    picture: &'a Picture,
    world: World,
}

pub(super) struct Reconstruction {
    pub guess: Guess,
    pub case: Case,
    pub history: Scenario,
    /// Whether the simulated nodes think what the real ones do.
    pub fits: bool,
}

impl<'a> HealthyDeployment<'a> {
    /// Returns `None` if the deployment does not form.
    pub fn new(picture: &'a Picture) -> Option<HealthyDeployment<'a>> {
        let title = localized("A rehearsal of the repair", "修复演练");
        let nodes = picture.nodes.iter().map(|node| node.spec.clone()).collect();
        let mut plan = Plan {
            formation: picture.formation.clone(),
            network: NetModel::LAN,
            epoch_us: EPOCH_US,
            translations: vec![Lang::ALL.map(|lang| title.get(lang).to_string())],
            ..Plan::new(title.en, nodes)
        };
        plan.formations = plan.usual_formations();
        let mut world = World::new(Arc::new(plan), SEED, Level::Headline);
        world.run_until_formed().then_some(HealthyDeployment { picture, world })
    }

    pub fn reconstruct(&self, guess: &Guess) -> Reconstruction {
        let played = self.run(guess, false);
        let is_replaced = |opinion: &Opinion| is_agreed(&played.case.world, opinion).is_none();
        // The real master has not been replaced, for a reason that the evidence does not show.
        if self.picture.opinions.iter().any(is_replaced) { self.run(guess, true) } else { played }
    }

    fn run(&self, guess: &Guess, blocks_failovers: bool) -> Reconstruction {
        let picture = self.picture;
        let mut history = History { picture, guess: *guess, now: Dur::ZERO, steps: Vec::new() };
        history.write(blocks_failovers);
        let mut world = self.world.clone();
        let formed = world.formed_at.unwrap_or_default();
        for step in &history.steps {
            world.add_step(formed + step.at, step.action.clone());
        }
        world.run_until(formed + history.now);
        let fits = picture.opinions.iter().all(|o| is_agreed(&world, o) == Some(o.is_agreed));
        let plan = Plan { steps: history.steps, ..Plan::clone(&self.world.plan) };
        let case = Case {
            silent: hosts(&picture.indices_where(|node| node.presence.is_unsure())),
            masters: hosts(
                &picture.indices_where(|node| node.presence.is_unsure() && node.tag.is_some()),
            ),
            dispensable: hosts(&picture.indices_where(|node| node.is_dispensable)),
            unchecked: unchecked(picture),
            supposition: guess.supposition(picture),
            finding: guess.finding(picture),
            ..Case::of_world(world)
        };
        Reconstruction { guess: *guess, case, history: scenario(plan, history.now), fits }
    }
}

pub(crate) fn scenario(plan: Plan, end: Dur) -> Scenario {
    Scenario {
        name: "rehearsal".into(),
        title: plan.title.clone(),
        teaches: Vec::new(),
        seed: SEED,
        model: Some(crate::trace::MODEL),
        plan: Arc::new(plan),
        script: Script { end, ..Script::default() },
        questions: Vec::new(),
        notes: Vec::new(),
        oracle: None,
        lesson: None,
    }
}

/// Returns whether the simulated witness has seen agreement that a master is down. `None` if it
/// has seen the master replaced.
fn is_agreed(w: &World, opinion: &Opinion) -> Option<bool> {
    let witness = HostId::new(opinion.witness);
    let master = HostId::new(opinion.master);
    if let Some(sentinel) = w.sentinel(witness) {
        let group = *sentinel.group_order.first()?;
        let is_named = w.last_host_at(sentinel.current_address(group)) == Some(master);
        return is_named.then(|| sentinel.master(group).has_any(InstanceFlags::O_DOWN));
    }
    let rows = w.bus(witness)?.in_order();
    let mut owning = rows.filter(|row| row.may_vote() && w.names.owner(row.id) == Some(master));
    owning.next().map(|row| row.failed())
}

/// Returns, for each server of a troubled shard, the servers that certainly have all its writes.
fn unchecked(picture: &Picture) -> BTreeMap<HostId, Vec<HostId>> {
    let mut unchecked = BTreeMap::new();
    for master in picture.masters().into_iter().filter(|&master| picture.is_troubled(master)) {
        let shard = [picture.replicas(master), vec![master]].concat();
        for &node in &shard {
            let mut holders = shard.clone();
            holders.retain(|&other| {
                picture.has_all_writes_of(other, node) && !picture.nodes[other].is_contested
            });
            // While a master that still runs is suspected, any replica may win an election.
            let may_win =
                |other: &usize| picture.nodes[*other].is_running() && !holders.contains(other);
            if picture.is_suspected(master) && shard.iter().any(may_win) {
                holders.clear();
            }
            unchecked.insert(HostId::new(node), hosts(&holders));
        }
    }
    unchecked
}

struct History<'a> {
    picture: &'a Picture,
    guess: Guess,
    now: Dur,
    steps: Vec<Step>,
}

impl History<'_> {
    fn write(&mut self, blocks_failovers: bool) {
        let picture = self.picture;
        let mut masters = picture.masters();
        masters.retain(|&master| picture.is_troubled(master));
        if blocks_failovers {
            self.block_failovers();
        }
        self.write_old_keys(&masters);
        self.hold_back_replicas(&masters);
        for &master in &masters {
            if self.may_have_unreplicated_writes(master) {
                self.command(master, "CLIENT KILL TYPE replica");
                self.set(master, "unreplicated");
            }
        }
        self.inject_faults();
        self.wait(INSTANT);
        for action in &picture.consequences {
            self.act(action.clone());
        }
        self.wait(picture.age);
        self.write_behind_the_cut(&masters);
        for action in &picture.last_actions {
            self.act(action.clone());
        }
        self.write_to_rivals();
        self.wait(INSTANT);
    }

    fn node(&self, node: usize) -> &Node {
        &self.picture.nodes[node]
    }

    /// Returns whether a master may have had writes under way when it lost its replicas.
    fn may_have_unreplicated_writes(&self, master: usize) -> bool {
        let is_cut = |replica: usize| {
            let cuts = &self.picture.cuts;
            !self.node(replica).is_running() || cuts.contains(&(replica, master))
        };
        let is_watched_away = self.picture.cuts.iter().any(|&(_, to)| to == master);
        !self.node(master).is_running()
            || is_watched_away
            || self.picture.replicas(master).into_iter().any(is_cut)
    }

    fn block_failovers(&mut self) {
        let setting = match self.picture.group {
            Some(_) => "CONFIG SET replica-priority 0",
            None => "CONFIG SET cluster-replica-no-failover yes",
        };
        for opinion in &self.picture.opinions {
            for replica in self.picture.replicas(opinion.master) {
                if self.node(replica).is_running() {
                    self.command(replica, setting);
                }
            }
        }
    }

    fn write_old_keys(&mut self, masters: &[usize]) {
        for &master in masters {
            self.set(master, "old-1");
            self.set(master, "old-2");
        }
        self.wait(MOMENT);
    }

    /// Writes a key that the replicas with less data do not receive.
    fn hold_back_replicas(&mut self, masters: &[usize]) {
        let mut held = Vec::new();
        for &master in masters.iter().filter(|&&master| !self.picture.nodes[master].is_running()) {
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
            self.wait(MOMENT);
            self.act(Action::Heal { from: Vec::new(), to: Vec::new() });
        }
    }

    /// Returns the running replicas of a master that have less data than another one, or may have.
    fn lagging_replicas(&self, master: usize) -> Vec<usize> {
        let mut replicas = self.picture.replicas(master);
        replicas.retain(|&replica| self.node(replica).is_running());
        if self.guess.complication != Some(Complication::LastReplicaAhead) {
            replicas.reverse();
        }
        let history = |replica: &usize| self.node(*replica).field("master_replid");
        let is_one_history = replicas.windows(2).all(|pair| history(&pair[0]) == history(&pair[1]));
        let size = |replica: usize| {
            let node = self.node(replica);
            let keys = node.keys().map(|keys| if is_one_history { keys.min(1) } else { keys });
            (keys, node.offset())
        };
        let Some(best) = replicas.iter().copied().max_by_key(|&replica| size(replica)) else {
            return Vec::new();
        };
        let is_unknown = self.node(best).offset().is_none();
        replicas.retain(|&replica| replica != best && (is_unknown || size(replica) < size(best)));
        replicas
    }

    /// Carries out the faults.
    fn inject_faults(&mut self) {
        let picture = self.picture;
        let mut apart = Vec::new();
        for (i, node) in picture.nodes.iter().enumerate() {
            let name = picture.name(i);
            match (node.presence, self.guess.fate) {
                (Presence::Gone, _) => {
                    self.command(i, "CLUSTER RESET HARD");
                    self.act(Action::Kill { node: name });
                }
                (_, Fate::Moved) => {
                    self.act(Action::Move { node: name, ip: ip(9, i), wipe: false })
                }
                (Presence::Running, _) => {}
                (Presence::Frozen, _) | (Presence::Silent, Fate::Frozen) => {
                    self.act(Action::Pause { node: name });
                }
                (Presence::Stopped, _) | (_, Fate::Stopped) => {
                    // A host that is off is noticed later than a process that has ended.
                    let is_refused = node.presence == Presence::Stopped;
                    self.act(if is_refused {
                        Action::Kill { node: name }
                    } else {
                        Action::Crash { node: name }
                    });
                    if !self.guess.has_files && node.tag.is_some() {
                        self.remove_data(i);
                    }
                }
                _ => apart.push(i),
            }
        }
        let others = match self.guess.fate {
            Fate::LinksDown => picture.witnesses(),
            _ => (0..picture.nodes.len()).filter(|i| !apart.contains(i)).collect(),
        };
        self.cut(&apart, &others);
        for from in 0..picture.nodes.len() {
            let to = picture.cuts.range((from, 0)..(from + 1, 0)).map(|&(_, to)| to);
            self.cut(&[from], &Vec::from_iter(to));
        }
        for node in picture.indices_where(Node::is_running) {
            self.reproduce_symptoms(node);
        }
    }

    /// Does to a running node what it shows the marks of.
    fn reproduce_symptoms(&mut self, i: usize) {
        let picture = self.picture;
        let node = &picture.nodes[i];
        let name = picture.name(i);
        let is_orphan = node.master.is_some_and(|master| !picture.nodes[master].is_running());
        let may_be_empty =
            node.keys().is_none() && self.guess.complication == Some(Complication::ReplicasEmpty);
        let has_data = |replica: usize| match picture.nodes[replica].keys() {
            Some(keys) => keys > 0,
            None => self.guess.complication == Some(Complication::ReplicasKeptData),
        };
        if node.is_emptied && picture.replicas(i).into_iter().any(has_data) {
            self.act(Action::Move { node: name, ip: ip(9, i), wipe: true });
        } else if node.is_emptied {
            self.act(Action::Restart { node: name, wipe: true });
        } else if node.has_moved {
            self.act(Action::Move { node: name, ip: ip(9, i), wipe: false });
        } else if is_orphan && (node.keys() == Some(0) || may_be_empty) || self.has_lost_data(i) {
            self.restart_without_data(i);
        } else if is_orphan && node.has_restarted() {
            self.command(i, "SAVE");
            self.act(Action::Restart { node: name, wipe: false });
        } else if node.has_disk_error()
            || node.is_rejecting && self.guess.complication == Some(Complication::DiskFull)
        {
            self.command(i, "CONFIG SET appendfsync everysec");
            self.act(Action::DiskFull { node: name, full: true });
            self.set(node.master.unwrap_or(i), "unsaved");
        } else if node.is_rejecting {
            self.command(i, "CONFIG SET requirepass changed");
            self.command(i, "CLIENT KILL TYPE normal");
        }
    }

    /// Returns whether a master has fewer keys than a replica of another history that it cannot
    /// reach.
    fn has_lost_data(&self, master: usize) -> bool {
        let node = self.node(master);
        self.picture.replicas(master).into_iter().any(|i| {
            let replica = self.node(i);
            let has_more = node.keys().is_some() && replica.keys() > node.keys();
            has_more
                && !self.picture.has_all_writes_of(master, i)
                && self.picture.cuts.contains(&(i, master))
        })
    }

    fn restart_without_data(&mut self, node: usize) {
        let keys = self.node(node).keys();
        self.act(Action::Kill { node: self.picture.name(node) });
        self.remove_data(node);
        self.act(Action::Start { node: self.picture.name(node), wipe: false });
        if self.node(node).tag.is_some() && keys > Some(0) {
            // A master of a cluster accepts no write during its first two seconds.
            self.wait(MOMENT * 2);
            self.set(node, "since-restart");
        }
    }

    fn remove_data(&mut self, node: usize) {
        for file in [AOF_DIR, DUMP] {
            let from = format!("{}:{file}", self.picture.name(node));
            self.act(Action::Copy { from, to: String::new() });
        }
    }

    /// Writes to whichever nodes may have become masters where the witnesses cannot see it.
    fn write_behind_the_cut(&mut self, masters: &[usize]) {
        if !matches!(self.guess.fate, Fate::CutOff | Fate::LinksDown) {
            return;
        }
        for &master in masters {
            for node in self.picture.replicas(master).into_iter().chain([master]) {
                if self.node(node).presence.is_unsure() {
                    let tag = self.node(master).tag.as_deref().unwrap_or_default();
                    self.command(node, &format!("SET {{{tag}}}unseen 1"));
                }
            }
        }
    }

    /// Gives each of several masters under sentinels writes of its own, and most to the largest.
    fn write_to_rivals(&mut self) {
        let picture = self.picture;
        let mut rivals = picture.rivals();
        rivals.sort_by_key(|&rival| picture.nodes[rival].keys());
        if self.guess.complication == Some(Complication::OtherMasterAhead) {
            rivals.reverse();
        }
        for (rank, rival) in rivals.into_iter().enumerate() {
            // Each rank outweighs the keys that only the first master has.
            for key in 0..=2 * rank {
                self.command(rival, &format!("SET {}-{key} 1", picture.name(rival)));
            }
        }
    }

    fn set(&mut self, master: usize, key: &str) {
        if let Some(tag) = &self.picture.nodes[master].tag {
            self.command(master, &format!("SET {{{tag}}}{key} 1"));
        }
    }

    fn cut(&mut self, from: &[usize], to: &[usize]) {
        let names = |nodes: &[usize]| nodes.iter().map(|&node| self.picture.name(node)).collect();
        if !from.is_empty() && !to.is_empty() {
            self.act(Action::Cut { from: names(from), to: names(to), both: true });
        }
    }

    fn command(&mut self, node: usize, line: &str) {
        self.act(self.picture.command(node, line));
    }

    fn act(&mut self, action: Action) {
        // Steps at different times have a definite order, and are too close for a reconnection.
        self.now += Dur(10);
        self.steps.push(Step { at: self.now, action });
    }

    fn wait(&mut self, time: Dur) {
        self.now += time;
    }
}
