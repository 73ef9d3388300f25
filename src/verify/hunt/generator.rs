//! Turns a kind of fault into steps, with random nodes and times.

use std::ops::Range;

use super::swarm::{Kind, all_hosts, command, initial_owner, master_count, move_command};
use engine::base::{Dur, Rng};
use engine::redis::tools::{cli::master_range, clients::ClientSpec};
use engine::world::plan::{Action, NodeSpec, Plan, Step};
use slot::{SLOTS, key_slot};

/// Maximum duration of a fault that ends before the final repair.
const MAX_FAULT_MS: u32 = 15_000;
const DELAY_MS: Range<u32> = 20..2000;
const BUSY_MS: Range<u32> = 100..10_000;
const CLOCK_JUMP_MS: Range<u32> = 100..60_000;

// Upper limits on the time between two steps of one fault.
const NEIGHBOUR_DELAY_MS: u32 = 5000;
const BEFORE_FAILOVER_MS: u32 = 3000;
const HANDOVER_MS: u32 = 100;
const LATE_HANDOVER_MS: u32 = 8000;
const BEFORE_RESTART_MS: u32 = 1000;
const BEFORE_CLIENT_KILL_MS: u32 = 5000;
const BEFORE_MEET_MS: u32 = 2000;
const BEFORE_REPLICATE_MS: u32 = 5000;
const BETWEEN_SETSLOTS_MS: u32 = 3000;

/// Collects the steps of a seed's faults, which lie between `begin` and `end`.
pub(super) struct FaultGenerator<'a> {
    pub plan: &'a Plan,
    pub rng: Rng,
    pub begin: Dur,
    pub end: Dur,
    pub steps: Vec<Step>,
}

/// A replica and its master at the start.
struct ReplicaPair<'a> {
    replica: &'a NodeSpec,
    master: &'a NodeSpec,
}

/// The shards of a migration. The index of a shard is also that of its first master.
pub(super) struct SlotMove {
    pub source: usize,
    pub target: usize,
}

impl<'a> FaultGenerator<'a> {
    pub fn pick<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.rng.below(all.len() as u32) as usize].clone()
    }

    pub fn one_in(&mut self, n: u32) -> bool {
        self.rng.below(n) == 0
    }

    fn random_ms(&mut self, range: Range<u32>) -> Dur {
        Dur::ms(u64::from(range.start + self.rng.below(range.end - range.start)))
    }

    /// Returns a random time up to `most_ms` after `at`, but not after the end of the window.
    fn time_after(&mut self, at: Dur, most_ms: u32) -> Dur {
        let after = at + Dur::ms(1 + u64::from(self.rng.below(most_ms)));
        after.min(self.end).max(self.begin)
    }

    pub fn push(&mut self, at: Dur, action: Action) {
        self.steps.push(Step::new(at, action));
    }

    /// Picks a random node matching `fits` from the initial deployment.
    pub fn pick_node(&mut self, fits: impl Fn(&NodeSpec) -> bool) -> Option<String> {
        let all: Vec<&NodeSpec> =
            self.plan.nodes.iter().filter(|n| n.start.is_by_itself() && fits(n)).collect();
        let k = self.rng.below(all.len() as u32) as usize;
        all.get(k).map(|n| n.name.clone())
    }

    /// Adds a fault at a random node that it suits.
    pub fn inject(&mut self, kind: Kind, at: Dur) {
        let is_data = |n: &NodeSpec| n.sentinel.is_none();
        let target = match kind {
            Kind::RestartEmpty | Kind::Proxy | Kind::Failover | Kind::Force | Kind::BumpEpoch => {
                self.pick_node(is_data)
            }
            Kind::SentinelFailover | Kind::SentinelReset => {
                self.pick_node(|n| n.sentinel.is_some())
            }
            _ => self.pick_node(|_| true),
        };
        if let Some(node) = target {
            self.inject_at_node(kind, at, node);
        }
    }

    /// Adds a fault. Those that involve several nodes choose their own, and ignore `node`.
    pub fn inject_at_node(&mut self, kind: Kind, at: Dur, node: String) {
        match kind {
            Kind::Kill | Kind::LostName => {
                self.push(at, Action::Kill { node: node.clone() });
                if !self.one_in(4) {
                    let then = self.time_after(at, MAX_FAULT_MS);
                    self.push(then, Action::Start { node, wipe: false });
                }
            }
            Kind::Restart => self.push(at, Action::Restart { node, wipe: false }),
            Kind::RestartEmpty => self.push(at, Action::Restart { node, wipe: true }),
            Kind::PowerOff => {
                if !self.steps.iter().any(|s| matches!(s.action, Action::Crash { .. })) {
                    self.push(at, Action::Crash { node });
                }
            }
            Kind::Pause => self.pause(at, node),
            Kind::Cut => self.cut(at, node),
            Kind::Slow => {
                let (from, to) = self.split_off(node);
                let extra = self.random_ms(DELAY_MS);
                self.slow(at, from, to, extra, MAX_FAULT_MS);
            }
            Kind::OneNeighbour => self.slow_all_but_one(at),
            Kind::Clock => {
                let by = self.random_ms(CLOCK_JUMP_MS).0 as i64;
                let by_us = if self.one_in(2) { -by } else { by };
                self.push(at, Action::ClockJump { node, by_us });
            }
            Kind::Busy => {
                let time = self.random_ms(BUSY_MS);
                self.push(at, Action::Busy { node, time });
            }
            Kind::Failover => self.command(at, &node, "CLUSTER FAILOVER"),
            Kind::Force => self.command(at, &node, "CLUSTER FAILOVER FORCE"),
            Kind::BumpEpoch => self.command(at, &node, "CLUSTER BUMPEPOCH"),
            Kind::MoveSlot => self.move_slot(at),
            Kind::MoveRange => self.move_range(at),
            Kind::Reset => self.reset(at),
            Kind::Proxy => self.proxy(at, node),
            Kind::Forget => self.forget(at),
            // Nothing to do here, because `draw_storm` adds the upgrade once per run.
            Kind::Upgrade => {}
            Kind::SentinelReset => self.command(at, &node, "SENTINEL RESET *"),
            Kind::SentinelFailover => self.sentinel_failover(at, &node, ""),
            Kind::SecondFailure => self.fail_twice(at),
            Kind::Together => self.fail_together(at),
            Kind::OneLink => self.delay_one_link(at),
            Kind::RepeatedFailover => self.repeat_failovers(at),
            Kind::ReplaceNode => self.replace_node(at),
            Kind::Reshard => self.reshard(at),
        }
    }

    /// Sends SENTINEL FAILOVER for the first master. `option` is appended to it as it is.
    pub fn sentinel_failover(&mut self, at: Dur, node: &str, option: &str) {
        let conf = self.plan.nodes.iter().find_map(|n| n.sentinel.as_ref());
        if let Some(master) = conf.and_then(|conf| conf.masters.first()) {
            self.command(at, node, &format!("SENTINEL FAILOVER {}{option}", master.name));
        }
    }

    pub fn command(&mut self, at: Dur, node: &str, line: &str) {
        self.push(at, command(node, line));
    }

    fn pause(&mut self, at: Dur, node: String) {
        self.push(at, Action::Pause { node: node.clone() });
        let then = self.time_after(at, MAX_FAULT_MS);
        self.push(then, Action::Resume { node });
    }

    /// Adds latency between two groups of hosts, and removes it after at most `most_ms` ms.
    fn slow(&mut self, at: Dur, from: Vec<String>, to: Vec<String>, extra: Dur, most_ms: u32) {
        let then = self.time_after(at, most_ms);
        self.push(at, Action::Slow { from: from.clone(), to: to.clone(), extra });
        self.push(then, Action::Slow { from, to, extra: Dur::ZERO });
    }

    fn pick_replica(&mut self) -> ReplicaPair<'a> {
        let masters = master_count(self.plan);
        let replicas = self.plan.nodes.iter().filter(|n| n.start.is_by_itself()).count() - masters;
        let k = self.rng.below(replicas as u32) as usize;
        let nodes = &self.plan.nodes;
        ReplicaPair { replica: &nodes[masters + k], master: &nodes[k % masters] }
    }

    fn pick_other_shard(&mut self, shard: usize) -> usize {
        let shards = master_count(self.plan);
        (shard + 1 + self.rng.below(shards as u32 - 1) as usize) % shards
    }

    /// Delays packets between a replica and all hosts but one (its master or a random node). During
    /// the delay, pauses or kills a master, or sends CLUSTER FAILOVER to a replica.
    fn slow_all_but_one(&mut self, at: Dur) {
        let plan = self.plan;
        let ReplicaPair { replica, master } = self.pick_replica();
        let any = self.pick(&Vec::from_iter(&plan.nodes));
        let neighbour = if self.one_in(2) { master } else { any };
        let extra = self.random_ms(DELAY_MS);
        let (slowed, mut others) = self.split_off(replica.name.clone());
        others.retain(|name| *name != neighbour.name);
        self.slow(at, slowed, others, extra, NEIGHBOUR_DELAY_MS);
        let then = self.time_after(at, BEFORE_FAILOVER_MS);
        let second = self.pick_replica();
        let failing = if self.one_in(2) { master } else { second.master };
        let faults =
            [(Kind::Pause, failing), (Kind::Kill, failing), (Kind::Failover, second.replica)];
        let (kind, node) = self.pick(&faults);
        self.inject_at_node(kind, then, node.name.clone());
    }

    /// Returns two groups: the node, and all other hosts.
    pub fn split_off(&self, node: String) -> (Vec<String>, Vec<String>) {
        let others = all_hosts(self.plan).filter(|name| *name != node).collect();
        (vec![node], others)
    }

    fn cut(&mut self, at: Dur, node: String) {
        let (from, to) = if self.one_in(2) {
            self.split_off(node)
        } else {
            let all: Vec<String> = all_hosts(self.plan).collect();
            all.into_iter().partition(|name| *name == node || self.one_in(2))
        };
        if to.is_empty() {
            return;
        }
        let both = !self.one_in(4);
        let all: Vec<String> = all_hosts(self.plan).collect();
        self.push(at, Action::Cut { from: from.clone(), to, both });
        if !self.one_in(4) {
            let then = self.time_after(at, MAX_FAULT_MS);
            // Keep the names in deployment order, as scenario files do.
            let from = all.iter().filter(|name| from.contains(name)).cloned().collect();
            self.push(then, Action::Heal { from, to: all });
        }
    }

    /// Picks a slot. Half of the time, it is one that a client writes to.
    fn pick_slot(&mut self) -> u16 {
        let any = self.rng.below(SLOTS.into()) as u16;
        let wants_written = self.one_in(2);
        let index = self.rng.below(self.plan.clients.len() as u32) as usize;
        if !wants_written {
            return any;
        }
        let Some(client) = self.plan.clients.get(index) else {
            return any;
        };
        match &client.spec {
            ClientSpec::App(app) => {
                key_slot(&app.key(&client.name, self.rng.below(app.keys.count)))
            }
            ClientSpec::Writer { key, .. } | ClientSpec::Prober { key, .. } => {
                key_slot(key.as_bytes())
            }
            _ => any,
        }
    }

    /// Starts an atomic migration of at most `most` slots. Returns `None` if the version has none.
    pub fn start_atomic_move(&mut self, at: Dur, most: u16) -> Option<SlotMove> {
        let plan = self.plan;
        let masters = master_count(self.plan);
        let command = move_command(plan)?;
        let from = self.rng.below(masters as u32) as usize;
        let to = self.pick_other_shard(from);
        let (first, last) = master_range(from as u32, masters as u32);
        let begin = first + self.rng.below(u32::from(last - first)) as u16;
        let end = begin + self.rng.below(u32::from(most.min(last - begin))) as u16;
        let target = &plan.nodes[to].name;
        if plan.nodes[from].rules.version.release().valkey {
            let line = format!("{command} {begin} {end} NODE {{{target}.id}}");
            self.command(at, &plan.nodes[from].name, &line);
        } else {
            self.command(at, target, &format!("{command} {begin} {end}"));
        }
        Some(SlotMove { source: from, target: to })
    }

    /// Starts an atomic slot migration between two masters. Usually, one of them is also paused or
    /// failed over around the time of the handover.
    fn move_range(&mut self, at: Dur) {
        let plan = self.plan;
        let masters = master_count(self.plan);
        let Some(moved) = self.start_atomic_move(at, SLOTS) else { return };
        if self.one_in(4) {
            return;
        }
        // Half of the time, delay propagation of the handover, so that a failover can begin before
        // other nodes learn of it.
        let is_late = self.one_in(2);
        if is_late {
            let (target, others) = self.split_off(plan.nodes[moved.target].name.clone());
            let extra = self.random_ms(DELAY_MS);
            self.slow(at, target, others, extra, MAX_FAULT_MS);
        }
        let then = self.time_after(at, if is_late { LATE_HANDOVER_MS } else { HANDOVER_MS });
        let failing = if self.one_in(2) { moved.source } else { moved.target };
        let successor = plan.nodes.get(failing + masters).filter(|n| n.start.is_by_itself());
        if let Some(replica) = successor
            && !self.one_in(3)
        {
            self.inject_at_node(Kind::Force, then, replica.name.clone());
        } else {
            self.inject_at_node(Kind::Pause, then, plan.nodes[failing].name.clone());
        }
    }

    /// Makes all servers connect from the source address of a local proxy. Then restarts `node`, so
    /// that its client ids are small, and kills one of its connections.
    fn proxy(&mut self, at: Dur, node: String) {
        for server in self.plan.nodes.iter().filter(|n| n.sentinel.is_none()) {
            // Set both in one command, so that shrinking cannot drop just the announced address,
            // which would be a misconfiguration in any version.
            let mut own = server.conf.replica_announce_ip.clone();
            if own.is_empty() {
                own = server.ip.to_string();
            }
            let line = format!("CONFIG SET bind-source-addr 127.0.0.6 replica-announce-ip {own}");
            self.command(at, &server.name, &line);
        }
        let restart = self.time_after(at, BEFORE_RESTART_MS);
        self.inject_at_node(Kind::Restart, restart, node.clone());
        let then = self.time_after(restart, BEFORE_CLIENT_KILL_MS);
        let id = 1 + self.rng.below(2 * self.plan.nodes.len() as u32);
        self.command(then, &node, &format!("CLIENT KILL ID {id}"));
    }

    /// Removes a replica from the cluster and adds it again.
    fn reset(&mut self, at: Dur) {
        let ReplicaPair { replica: node, master } = self.pick_replica();
        let how = if self.one_in(2) { "HARD" } else { "SOFT" };
        self.command(at, &node.name, &format!("CLUSTER RESET {how}"));
        let met = self.time_after(at, BEFORE_MEET_MS);
        let meet = format!("CLUSTER MEET {} {}", master.ip, master.conf.port);
        self.command(met, &node.name, &meet);
        let then = self.time_after(met, BEFORE_REPLICATE_MS);
        self.command(then, &node.name, &format!("CLUSTER REPLICATE {{{}.id}}", master.name));
    }

    /// Makes either all or about half of the other nodes forget a replica.
    fn forget(&mut self, at: Dur) {
        let plan = self.plan;
        let forgotten = &self.pick_replica().replica.name;
        let all = self.one_in(2);
        for node in plan.nodes.iter().filter(|n| n.start.is_by_itself()) {
            if node.name != *forgotten && (all || self.one_in(2)) {
                self.command(at, &node.name, &format!("CLUSTER FORGET {{{forgotten}.id}}"));
            }
        }
    }

    /// Performs a rolling upgrade to the plan's versions, spread over the window: first sentinels
    /// and replicas, then each master after a failover.
    pub fn upgrade(&mut self) {
        let plan = self.plan;
        let masters = master_count(self.plan);
        let nodes: Vec<&NodeSpec> = plan.nodes.iter().filter(|n| n.start.is_by_itself()).collect();
        let each = Dur(self.end.saturating_sub(self.begin).0 / nodes.len() as u64);
        for (turn, index) in (0..nodes.len()).rev().enumerate() {
            let at = self.begin + each * turn as u64;
            if index < masters
                && let Some(replica) = nodes.get(index + masters)
            {
                self.inject_at_node(Kind::Failover, at, replica.name.clone());
            } else if index == 0 && plan.has_sentinels() {
                self.inject(Kind::SentinelFailover, at);
            }
            let then = self.time_after(at, each.as_ms() as u32);
            let NodeSpec { name, rules, .. } = nodes[index];
            self.push(
                then,
                Action::Upgrade { node: name.clone(), version: rules.version, wipe: false },
            );
        }
    }

    /// Sends two to six of the commands that move a slot or cancel its move, in random order.
    fn move_slot(&mut self, mut at: Dur) {
        let plan = self.plan;
        let masters = master_count(plan);
        let slot = self.pick_slot();
        let owner = initial_owner(slot, masters);
        let other = self.pick_other_shard(owner);
        let from = &plan.nodes[owner].name;
        let to = &plan.nodes[other].name;
        let mut commands = vec![
            (to, format!("IMPORTING {{{from}.id}}")),
            (from, format!("MIGRATING {{{to}.id}}")),
            (to, format!("NODE {{{to}.id}}")),
            (from, format!("NODE {{{to}.id}}")),
            (to, format!("NODE {{{from}.id}}")),
            (from, format!("NODE {{{from}.id}}")),
            (to, "STABLE".to_string()),
            (from, "STABLE".to_string()),
        ];
        for _ in 0..2 + self.rng.below(5) {
            let index = self.rng.below(commands.len() as u32) as usize;
            let (node, arguments) = commands.remove(index);
            self.command(at, node, &format!("CLUSTER SETSLOT {slot} {arguments}"));
            at = self.time_after(at, BETWEEN_SETSLOTS_MS);
        }
    }
}
