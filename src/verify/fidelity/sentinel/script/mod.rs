//! The steps that the Sentinel recorder's scenarios share: deployment, clients, waits and metrics.
//!
//! All pauses and timeouts are the script's. They are in seconds, and measured times are in ms.

mod scenarios;

use std::sync::Arc;

use super::setup::{GROUP, Knobs, Setup};
use super::{events::events, writers};
use crate::fidelity::script::{KILL, Script, secs};
use engine::base::Address;
use engine::base::{Dur, Quantiles, Rng};
use engine::redis::Addr;
use engine::redis::tools::clients::sentinel::{Preset, SentinelClient, SentinelClientSpec};
use engine::trace::sentinel::{Kind, SentinelEvent, Watched};
use engine::trace::{Fact, HostId, Level};
use engine::world::{World, host::Program};
use lab::{Metrics, round1};
use operate::{Extract, Line, Marks, extract};

/// The time for a command on a new connection. It was measured with 900 commands to idle sentinels,
/// then scaled up by 50% because the writers run as threads in the same Python interpreter.
const COMMAND: Quantiles = Quantiles::new(200, 450, 900, 2700, 10_000);

/// The recorder's script on one simulated deployment.
pub struct Recorder<'a> {
    setup: &'a Setup,
    knobs: Knobs,
    variant: String,
    pub w: World,
    rng: Rng,
    /// The unrounded wall-clock time of the fault, in ms.
    pub t0: f64,
    pub marks: Marks,
    metrics: Metrics,
    master: HostId,
    replicas: Vec<HostId>,
    sentinels: Vec<HostId>,
    writers: Vec<HostId>,
    /// Index of the first event after the fault.
    first_event: usize,
}

impl Script for Recorder<'_> {
    fn world(&self) -> &World {
        &self.w
    }

    fn world_mut(&mut self) -> &mut World {
        &mut self.w
    }

    fn rng(&mut self) -> &mut Rng {
        &mut self.rng
    }

    fn t0(&self) -> f64 {
        self.t0
    }

    fn metrics(&mut self) -> &mut Metrics {
        &mut self.metrics
    }
}

impl<'a> Recorder<'a> {
    pub fn new(setup: &'a Setup, variant: &str, seed: u64) -> Recorder<'a> {
        let knobs = setup.knobs_of(variant);
        let plan = setup.plan(&knobs, variant);
        let servers = knobs.replicas + 1;
        Recorder {
            setup,
            variant: variant.into(),
            w: World::new(Arc::new(plan), seed, Level::Notice),
            rng: Rng::named(seed, "recorder"),
            t0: 0.0,
            marks: Marks::new(),
            metrics: Metrics::new(),
            master: HostId(0),
            replicas: (1..servers).map(HostId).collect(),
            sentinels: (servers..servers + knobs.sentinels).map(HostId).collect(),
            writers: Vec::new(),
            knobs,
            first_event: 0,
        }
    }

    /// Runs the trial and returns its metrics. `None` if the deployment doesn't start.
    pub fn run(&mut self) -> Option<Metrics> {
        if !self.deploy() {
            return None;
        }
        self.run_scenario();
        Some(std::mem::take(&mut self.metrics))
    }

    /// Sleeps for `seconds`, plus the script's wake-up latency.
    fn sleep_secs(&mut self, seconds: f64) {
        let late = self.wake_up_latency();
        self.w.run_for(secs(seconds.max(0.0)) + late);
    }

    /// Sleeps until `seconds` have passed since the fault.
    fn sleep_until_secs(&mut self, seconds: f64) {
        self.sleep_secs(seconds - self.elapsed_ms() / 1000.0);
    }

    /// Advances the world by the time taken by `count` commands, each on a new connection.
    fn spend_on_commands(&mut self, count: usize) {
        for _ in 0..count {
            self.w.run_for(COMMAND.draw(&mut self.rng));
        }
    }

    /// Returns `count` different sentinels, chosen at random.
    fn random_sentinels(&mut self, count: usize) -> Vec<HostId> {
        let mut left = self.sentinels.clone();
        (0..count).map(|_| left.remove(self.rng.below(left.len() as u32) as usize)).collect()
    }

    /// Notes the time of one of the script's own actions.
    fn mark(&mut self, name: &str) {
        self.marks.insert(name.into(), round1(self.elapsed_ms()));
    }

    /// Waits for a killed process to exit, like Python's `Popen.wait`, which polls at intervals of
    /// 1, 2, 4, ... ms.
    fn reap(&mut self) {
        let exited = self.w.now() + KILL.draw(&mut self.rng);
        let mut pause = 0.001;
        while self.w.now() < exited {
            self.sleep_secs(pause);
            pause *= 2.0;
        }
    }

    /// Polls a condition every `step` seconds. Returns whether it holds within `limit` seconds.
    fn poll_until(&mut self, limit: f64, step: f64, holds: impl Fn(&Self) -> bool) -> bool {
        let end = self.now() + limit * 1000.0;
        while self.now() < end {
            self.spend_on_commands(1);
            self.w.look_at_real_nodes();
            if holds(self) {
                return true;
            }
            self.sleep_secs(step);
        }
        false
    }

    /// Starts all nodes, and lets them settle. Returns false if they do not find each other.
    fn deploy(&mut self) -> bool {
        // Start at a random offset within the second, because servers count in whole seconds.
        let phase = self.uniform(0.0, 1.0);
        self.sleep_secs(phase);
        if !self.start_servers() || !self.start_sentinels() {
            return false;
        }
        let (shortest, longest) = self.knobs.settle;
        let settle = self.uniform(shortest, longest);
        self.sleep_secs(settle);
        true
    }

    /// Returns whether all replicas get in sync.
    fn start_servers(&mut self) -> bool {
        for server in [self.master].into_iter().chain(self.replicas.clone()) {
            self.exec(server);
            self.sleep_secs(0.002);
        }
        if !self.poll_until(20.0, 0.05, Self::are_replicas_online) {
            return false;
        }
        // Write some keys, so that the sentinels see a non-zero replication offset.
        for i in 0..10 {
            self.w.ask(self.master, &["SET", &format!("seed:{i}"), &i.to_string()]);
        }
        self.sleep_secs(0.01);
        true
    }

    fn are_replicas_online(&self) -> bool {
        let master = self.w.server(self.master);
        master.is_some_and(|master| master.online_replicas() == self.replicas.len())
            && self.replicas.iter().all(|&replica| self.is_in_sync(replica))
    }

    /// Returns whether all sentinels get to know the whole deployment.
    fn start_sentinels(&mut self) -> bool {
        for sentinel in self.sentinels.clone() {
            self.exec(sentinel);
            let wait = self.uniform(0.0, 0.3);
            self.sleep_secs(wait);
        }
        self.poll_until(40.0, 0.1, |recorder| {
            recorder.sentinels.iter().all(|&host| recorder.knows_all(host))
        })
    }

    /// Returns whether a sentinel knows all other sentinels, and sees every replica in sync.
    fn knows_all(&self, host: HostId) -> bool {
        let Some(sentinel) = self.w.sentinel(host) else { return false };
        let Some(group) = sentinel.group(GROUP) else { return false };
        let group = &sentinel.groups[group];
        sentinel.flags_text(group.master) == "master"
            && group.sentinels.len() + 1 == self.sentinels.len()
            && group.replicas.len() == self.replicas.len()
            && group
                .sentinels
                .iter()
                .all(|&peer| sentinel.flags_text(peer) == Watched::Sentinel.name())
            && group.replicas.iter().all(|&replica| {
                let slave = &sentinel.instances[replica].slave;
                sentinel.flags_text(replica) == Watched::Slave.name()
                    && slave.link_up
                    && slave.repl_offset > 0
            })
    }

    /// Starts a writer that has at most `window` unanswered writes.
    fn add_writer(&mut self, name: &str, preset: Preset, window: usize, ip: Address) -> HostId {
        let spec = SentinelClientSpec {
            preset,
            group: GROUP.into(),
            sentinels: self.sentinels.iter().map(|&sentinel| self.addr(sentinel)).collect(),
            addr: (preset == Preset::Sticky).then(|| self.addr(self.master)),
            prefix: name.into(),
            interval: secs(1.0 / self.knobs.rate.max(0.001)),
            window,
            timeout: Dur::ms(500),
        };
        let mut client = SentinelClient::new(spec);
        client.starts_at_boot = true;
        let host = self.w.add_client(name, ip, Program::SentinelClient(Box::new(client)));
        self.writers.push(host);
        host
    }

    fn add_resolving_client(&mut self) {
        self.add_writer("w", Preset::Resolve, 1, Address::LOCALHOST);
    }

    fn add_sticky_client(&mut self, name: &str, window: usize) {
        self.add_writer(name, Preset::Sticky, window, Address::LOCALHOST);
    }

    /// Advances time to account for the two commands that the recorder sends to each sentinel, then
    /// records the time of the fault. Call this immediately before injecting the fault.
    fn mark_fault_time(&mut self) {
        self.spend_on_commands(2 * self.sentinels.len());
        self.t0 = self.now();
        self.first_event = self.w.trace.events.len();
    }

    /// Returns the sentinel events since the fault.
    fn sentinel_events(&self) -> impl Iterator<Item = (HostId, &SentinelEvent)> {
        self.w.trace.events[self.first_event..].iter().filter_map(|e| match &e.fact {
            Fact::Sentinel(event) => Some((e.host, &**event)),
            _ => None,
        })
    }

    /// Delays the other writers while the last one reads hundreds of replies, because all writers
    /// are threads of the same Python interpreter. Reading a reply takes 3 us (2.4 to 3.7 in four
    /// trials).
    fn read_queued_replies(&mut self) {
        let Some((&pipelining, others)) = self.writers.split_last() else { return };
        let ack_count =
            |w: &World| w.sentinel_client(pipelining).map_or(0, |client| client.acks.len());
        let before = ack_count(&self.w);
        let end = self.w.now() + Dur::ms(100);
        while ack_count(&self.w) == before && self.w.now() < end {
            self.w.run_for(Dur::us(20));
        }
        let answers = ack_count(&self.w) - before;
        for &other in others {
            self.w.stall(other, Dur::us(answers as u64 * 3));
        }
    }

    /// Waits until every running sentinel has logged +switch-master, for at most `limit` seconds.
    fn wait_switch(&mut self, limit: f64) {
        let mut running = self.sentinels.clone();
        running.retain(|&sentinel| self.w.sentinel(sentinel).is_some());
        let end = self.now() + limit * 1000.0;
        while self.now() < end && !running.iter().all(|&sentinel| self.has_switched(sentinel)) {
            self.sleep_secs(0.02);
        }
    }

    fn has_switched(&self, sentinel: HostId) -> bool {
        self.sentinel_events().any(|(host, e)| host == sentinel && e.event == Kind::Switch)
    }

    /// Waits up to `limit` seconds for a sentinel to publish an event of this kind. The script
    /// subscribes to these events.
    fn wait_event(&mut self, kind: Kind, limit: f64) -> Option<SentinelEvent> {
        let end = self.now() + limit * 1000.0;
        while self.now() < end {
            let found =
                self.sentinel_events().find(|(_, e)| e.event == kind).map(|(_, e)| e.clone());
            if found.is_some() {
                // Account for the time that the message takes to reach the script's main thread.
                let us = 200 + u64::from(self.rng.below(600));
                self.w.run_for(Dur::us(us));
                return found;
            }
            self.w.run_for(Dur::us(200));
        }
        None
    }

    /// Polls ROLE until the node is a connected replica, for at most `limit` seconds.
    fn wait_synced(&mut self, node: HostId, limit: f64) {
        self.poll_until(limit, 0.05, |recorder| recorder.is_in_sync(node));
    }

    fn put_failover_happened(&mut self) {
        let has_happened = self.sentinel_events().any(|(_, e)| e.event == Kind::Switch);
        self.put("failover_happened", f64::from(has_happened));
    }

    /// Waits for `seconds` seconds, records whether there was a failover, and finishes the trial.
    fn expect_no_failover(&mut self, seconds: f64) {
        self.sleep_secs(seconds);
        self.put_failover_happened();
        self.finish(None);
    }

    /// Returns the master reported by the most running sentinels.
    fn current_master(&self) -> Option<HostId> {
        let named = self.sentinels.iter().filter_map(|&host| {
            let sentinel = self.w.sentinel(host)?;
            Some(sentinel.current_address(sentinel.group(GROUP)?))
        });
        let named: Vec<Addr> = named.collect();
        // In a tie, the address that was counted first wins, as in Python's `Counter`.
        let addr = *named
            .iter()
            .rev()
            .max_by_key(|addr| named.iter().filter(|other| other == addr).count())?;
        self.w.node_hosts().find(|&host| self.addr(host) == addr)
    }

    /// Returns the log lines that the recorder would save.
    pub fn events(&self) -> Vec<Line> {
        events(&self.w, self.t0)
    }

    /// Stops the clients and computes the metrics. `final_master` should have all writes.
    fn finish(&mut self, final_master: Option<HostId>) -> Extract {
        for &writer in &self.writers {
            self.w.stop_client(writer);
        }
        let Addr { ip, port } = self.addr(self.master);
        let old_address = format!("{ip} {port}");
        let extracted = extract(&self.events(), &self.name(self.master), &old_address, &self.marks);
        let mut metrics = extracted.metrics.clone();
        if let Some(first_write) = self.first_write_to_new_master() {
            metrics.insert("first_write_new_master".into(), Some(first_write));
            if let Some(switch) = metrics.get("switch_first").copied().flatten() {
                metrics.insert(
                    "d_switch_first_to_first_write".into(),
                    Some(round1(first_write - switch)),
                );
            }
        }
        for &writer in &self.writers {
            writers::report(&self.w, writer, final_master, &mut metrics);
        }
        // What the scenario has recorded itself takes precedence.
        metrics.append(&mut self.metrics);
        self.metrics = metrics;
        extracted
    }

    /// Returns the ms from the fault until the resolving client first wrote to another node.
    fn first_write_to_new_master(&self) -> Option<f64> {
        let client = self.w.sentinel_client(*self.writers.first()?)?;
        if client.spec.preset != Preset::Resolve {
            return None;
        }
        writers::first_write_elsewhere(client, self.addr(self.master), self.t0)
    }
}
