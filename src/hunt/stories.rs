//! Short sequences of related faults, as production has them. Each is timed by the deployment's own
//! timeouts, and little else happens in its seed. So the deployment is often calm while it should
//! recover, which is when lost time shows.

use super::generator::FaultGenerator;
use super::swarm::{Kind, master_count, move_command};
use crate::base::Dur;
use crate::trace::happening::{Pattern, happening};
use crate::world::plan::{Action, NodeSpec};
use crate::world::trigger::Trigger;

/// The most commands in a series of failovers.
const MAX_FAILOVERS: u32 = 4;
/// The most slots in an atomic move, so that it ends soon on a slow network, too.
const MAX_MOVED_SLOTS: u16 = 500;

impl FaultGenerator<'_> {
    /// Returns a random time between two multiples of the timeout, given in tenths.
    fn timeouts(&mut self, least: u64, most: u64) -> Dur {
        let tenth_ms = self.plan.detection_time().as_ms().max(1000) / 10;
        Dur::ms(least * tenth_ms + self.rng.below64((most - least) * tenth_ms))
    }

    fn pick<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.rng.below(all.len() as u32) as usize].clone()
    }

    /// Returns the servers of each shard at the start, the master first.
    fn shards(&self) -> Vec<Vec<String>> {
        let is_server = |n: &&NodeSpec| n.sentinel.is_none() && n.start.is_by_itself();
        let mut shards = vec![Vec::new(); master_count(self.plan).max(1)];
        for (k, node) in self.plan.nodes.iter().filter(is_server).enumerate() {
            let count = shards.len();
            shards[k % count].push(node.name.clone());
        }
        shards
    }

    fn pick_shard(&mut self) -> Vec<String> {
        let mut shards = self.shards();
        shards.retain(|shard| shard.len() > 1);
        self.pick(&shards)
    }

    /// Kills or freezes a node until the faults are healed.
    fn fail(&mut self, at: Dur, node: String) {
        let action = if self.one_in(3) { Action::Pause { node } } else { Action::Kill { node } };
        self.push(at, action);
    }

    /// Asks for a failover to a node or, with sentinels, to whichever they choose.
    fn ask_for_failover(&mut self, at: Dur, node: &str) {
        if self.plan.has_sentinels() {
            let is_known = self.plan.nodes.iter().all(|n| n.rules.sentinel.coordinated);
            let option = if is_known && self.one_in(2) { " COORDINATED" } else { "" };
            if let Some(sentinel) = self.pick_node(|n| n.sentinel.is_some()) {
                self.sentinel_failover(at, &sentinel, option);
            }
        } else {
            let kind = if self.one_in(5) { Kind::Force } else { Kind::Failover };
            self.inject_at_node(kind, at, node.into());
        }
    }

    pub(super) fn fail_twice(&mut self, at: Dur) {
        let shard = self.pick_shard();
        let replica = self.pick(&shard[1..]);
        let later = at + self.timeouts(18, 38);
        match self.rng.below(6) {
            0 => {
                self.ask_for_failover(at, &replica);
                let victim = self.pick(&shard);
                let soon = at + self.timeouts(0, 30);
                self.fail(soon, victim);
            }
            1 => {
                self.push(at, Action::Kill { node: shard[0].clone() });
                self.push(later, Action::Start { node: shard[0].clone(), wipe: false });
                let victim = self.pick(&shard);
                let again = later + self.timeouts(10, 60);
                self.fail(again, victim);
            }
            _ => {
                self.fail(at, shard[0].clone());
                self.fail(later, replica);
            }
        }
    }

    pub(super) fn fail_together(&mut self, at: Dur) {
        let mut shards = self.shards();
        let most = (shards.len() - 1) / 2;
        let first = shards.swap_remove(self.rng.below(shards.len() as u32) as usize);
        self.fail(at, first[0].clone());
        // A majority of the masters remains.
        for shard in shards.iter().take(most.saturating_sub(1)) {
            self.fail(at, shard[0].clone());
        }
        let masters = Vec::from_iter(shards.iter().chain([&first]).map(|shard| shard[0].clone()));
        if let Some(other) = self.pick_node(|n| !masters.contains(&n.name)) {
            self.fail(at, other);
        }
    }

    pub(super) fn delay_one_link(&mut self, at: Dur) {
        let shard = self.pick_shard();
        let replica = self.pick(&shard[1..]);
        let Some(other) = self.pick_node(|n| n.name != replica) else { return };
        let extra = self.timeouts(1, 10);
        let from = vec![replica.clone()];
        self.push(at, Action::Slow { from, to: vec![other], extra });
        let then = at + self.timeouts(0, 10);
        if self.one_in(3) {
            self.fail(then, shard[0].clone());
        } else {
            self.ask_for_failover(then, &replica);
        }
    }

    pub(super) fn repeat_failovers(&mut self, mut at: Dur) {
        let shard = self.pick_shard();
        if self.one_in(3) {
            // The first one finds some voters frozen.
            let until = at + self.timeouts(1, 30);
            for node in self.shards().into_iter().map(|other| other[0].clone()) {
                if node != shard[0] && !self.one_in(4) {
                    self.push(at, Action::Pause { node: node.clone() });
                    self.push(until, Action::Resume { node });
                }
            }
        }
        let mut node = self.pick(&shard[1..]);
        for _ in 0..2 + self.rng.below(MAX_FAILOVERS - 1) {
            self.ask_for_failover(at, &node);
            if self.one_in(5) {
                let other = self.pick_shard();
                node = self.pick(&other[1..]);
            } else {
                node = self.pick(&shard);
                let longest = if self.one_in(2) { 10 } else { 50 };
                at += self.timeouts(0, longest);
            }
        }
    }

    /// A node leaves, and one with a new id and no data joins at its address.
    pub(super) fn replace_node(&mut self, at: Dur) {
        let shard = self.pick_shard();
        let node = self.pick(&shard);
        let is_master = node == shard[0];
        let back = at + self.timeouts(0, 40);
        self.push(at, Action::Kill { node: node.clone() });
        let plan = self.plan;
        let others = plan.nodes.iter().filter(|n| n.name != node && n.start.is_by_itself());
        if !is_master && self.one_in(2) {
            for other in others.clone() {
                self.command(at, &other.name, &format!("CLUSTER FORGET {{{node}.id}}"));
            }
        }
        self.push(back, Action::Start { node: node.clone(), wipe: true });
        let peer = self.pick(&Vec::from_iter(others));
        let met = back + Dur::secs(1);
        self.command(met, &node, &format!("CLUSTER MEET {} {}", peer.address(), peer.conf.port));
        let master = &shard[usize::from(is_master)];
        let known = met + self.timeouts(30, 40);
        self.command(known, &node, &format!("CLUSTER REPLICATE {{{master}.id}}"));
    }

    pub(super) fn reshard(&mut self, at: Dur) {
        if move_command(self.plan).is_some() && self.one_in(2) {
            self.fail_over_at_handover(at);
        } else {
            self.reshard_with_redis_cli(at);
        }
    }

    /// Moves slots atomically. The news of the handover is late, and meanwhile one of the two
    /// shards fails over. The steps wait for the handover, whose time depends on the data and the
    /// network.
    fn fail_over_at_handover(&mut self, at: Dur) {
        let Some((from, to)) = self.start_atomic_move(at, MAX_MOVED_SLOTS) else { return };
        let shards = self.shards();
        let failing = if self.one_in(2) { &shards[from] } else { &shards[to] };
        let Some(replica) = failing.get(1) else { return };
        let taken = happening("move-taken").expect("a known event");
        let event = Pattern::new(taken, Some(shards[to][0].clone()), None);
        let after_handover = |by| Trigger { event: event.clone(), by }.encode();
        let (target, others) = self.split_off(shards[to][0].clone());
        let slow = |extra| Action::Slow { from: target.clone(), to: others.clone(), extra };
        let delay = self.timeouts(1, 3);
        let meanwhile = Dur::ms(self.rng.below64(delay.as_ms()));
        self.push(at, after_handover(Dur::ZERO));
        self.push(at, slow(delay));
        self.push(at, after_handover(meanwhile));
        self.inject_at_node(Kind::Force, at, replica.clone());
        self.push(at, after_handover(delay));
        self.push(at, slow(Dur::ZERO));
    }

    fn reshard_with_redis_cli(&mut self, at: Dur) {
        let mut shards = self.shards();
        let from = shards.swap_remove(self.rng.below(shards.len() as u32) as usize);
        let to = self.pick(&shards);
        let line = format!(
            "--cluster reshard {} --cluster-from {{{}.id}} --cluster-to {{{}.id}} --cluster-slots 1 \
             --cluster-yes",
            self.plan.nodes[0].addr(),
            from[0],
            to[0]
        );
        let words = line.split(' ').map(String::from).collect();
        self.push(at, Action::RedisCli { words, answers: Vec::new() });
        let shard = if self.one_in(3) { from } else { to };
        let soon = at + Dur::ms(100) + self.timeouts(0, 5);
        match shard.get(1) {
            Some(replica) if self.one_in(4) => self.ask_for_failover(soon, replica),
            _ => self.fail(soon, shard[0].clone()),
        }
    }
}
