//! S10: redis-cli moves slots to another master while clients write to them.

use std::{collections::BTreeMap, sync::Arc};

use super::timing::REQUEST;
use super::{Recorder, round1};
use crate::fidelity::script::{Script as _, round2};
use engine::base::Address;
use engine::base::Dur;
use engine::redis::Addr;
use engine::redis::data::keyspace::Object;
use engine::redis::tools::clients::setter::{Answers, Pick, Setter, Spec};
use engine::trace::{EpochCause, Fact, HostId};
use engine::world::host::Program;
use slot::{SLOTS, key_slot};

/// The data to move, and the clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Load {
    pub slots: u32,
    pub keys_per_slot: u32,
    pub value_size: u32,
    /// Whether a second client writes to the slot being migrated. Early recordings lack this client
    /// and use different names for some metrics.
    pub chaser: bool,
}

impl Default for Load {
    fn default() -> Load {
        Load { slots: 1000, keys_per_slot: 20, value_size: 100, chaser: true }
    }
}

/// Overhead of Python's asyncio for spawning a process and noticing that it has exited.
const SPAWN: Dur = Dur::ms(4);

/// A client that writes during the reshard, with what it had counted before.
struct ReshardWriter {
    pick: Pick,
    host: HostId,
    earlier_answers: Answers,
    earlier_latencies: usize,
}

fn client_name(pick: Pick) -> &'static str {
    match pick {
        Pick::All => "filler",
        Pick::Uniform => "uniform",
        Pick::Chaser => "chaser",
    }
}

impl Recorder<'_> {
    pub(super) fn reshard(&mut self) {
        self.victim = self.masters[0];
        let source = self.victim;
        let target = self.masters[1 + (self.turn % (self.masters.len() as u64 - 1)) as usize];
        let spec = self.spec(source);
        let filler = self.add_setter(Pick::All, &spec);
        self.run_until(60_000.0, |recorder| recorder.setter_at(filler).is_done());
        self.sleep_ms(1000.0);
        let writers = self.warm_up_writers(&spec);

        let t0 = self.start_clock();
        let cli = self.run_reshard(source, target);
        let done_at = self.now();
        self.put_relative("reshard_ms", Some(done_at), t0);
        self.put("ms_per_slot", round2((done_at - t0) / f64::from(self.setup.load.slots)));
        let agreed = self.wait_for_agreement(target, &spec);
        self.put_relative("views_agree_after_reshard", agreed, done_at);
        self.sleep_ms(1000.0);

        self.stop_writers(&writers);
        self.put_moves(cli, target);
        self.put("writes_lost", self.count_lost_keys(&writers, target) as f64);
        for writer in &writers {
            self.put_answers(writer);
            self.put_latencies(writer);
        }

        self.wait_stable(30_000.0);
        for master in self.masters.clone() {
            self.send(master, &["FLUSHALL"]);
        }
        self.sleep_ms(1000.0);
    }

    /// Records what redis-cli has moved, and how often the target bumped its epoch for that.
    fn put_moves(&mut self, cli: HostId, target: HostId) {
        let load = self.setup.load;
        let moved = match &self.w.hosts[cli].program {
            Some(Program::Admin(admin)) => {
                admin.output().iter().filter(|line| line.starts_with("Moving slot")).count()
            }
            _ => 0,
        };
        self.put("slots_moved", moved as f64);
        let keys = f64::from(load.slots * load.keys_per_slot);
        self.put(if load.chaser { "keys_preloaded" } else { "keys_moved" }, keys);
        let bumps = self.logged_times(self.t0, |host, fact| {
            host == target
                && matches!(fact, Fact::EpochSet { cause: EpochCause::Import { .. }, .. })
        });
        self.put("epoch_bumps_importing", bumps.len() as f64);
    }

    /// Starts the writers, and lets them run for a second.
    fn warm_up_writers(&mut self, spec: &Spec) -> Vec<ReshardWriter> {
        let mut started = vec![(Pick::Uniform, self.add_setter(Pick::Uniform, spec))];
        if self.setup.load.chaser {
            started.push((Pick::Chaser, self.add_setter(Pick::Chaser, spec)));
        }
        self.sleep_ms(1000.0);
        let writers = started.into_iter().map(|(pick, host)| ReshardWriter {
            pick,
            host,
            earlier_answers: self.setter_at(host).answers,
            earlier_latencies: self.setter_at(host).latencies.len(),
        });
        writers.collect()
    }

    /// Runs redis-cli to its end, and returns its host.
    fn run_reshard(&mut self, source: HostId, target: HostId) -> HostId {
        self.w.run_for(SPAWN);
        let at = self.addr(source);
        let from = self.hex_id(source);
        let to = self.hex_id(target);
        let slots = self.setup.load.slots;
        let line = format!(
            "--cluster reshard {at} --cluster-from {from} --cluster-to {to} --cluster-slots \
             {slots} --cluster-yes"
        );
        let words: Vec<String> = line.split(' ').map(String::from).collect();
        let cli = self.w.run_redis_cli(&words, &[]);
        self.run_until(300_000.0, |recorder| recorder.is_done(cli));
        cli
    }

    /// Returns the settings for a client that writes to the source node's lowest slots.
    fn spec(&self, source: HostId) -> Spec {
        let load = self.setup.load;
        let bus = self.w.bus(source).expect("a master runs");
        let mine = bus.me().id;
        let owned = (0..SLOTS).filter(|&slot| bus.owners.get(slot) == Some(mine));
        let slots: Vec<u16> = owned.take(load.slots as usize).collect();
        let mut tags: BTreeMap<u16, String> = BTreeMap::new();
        let mut candidates = (0u32..).map(|i| format!("t{i}"));
        while tags.len() < slots.len()
            && let Some(tag) = candidates.next()
        {
            let slot = key_slot(tag.as_bytes());
            if slots.binary_search(&slot).is_ok() {
                tags.entry(slot).or_insert(tag);
            }
        }
        Spec {
            pick: Pick::All,
            slots: Arc::new(tags.into_iter().collect()),
            keys_per_slot: load.keys_per_slot,
            value: vec![b'0'; load.value_size as usize],
            source: self.addr(source),
            seed: self.addr(self.nodes[0]),
            interval: Dur::us((1_000_000.0 / self.setup.rate) as u64),
        }
    }

    fn add_setter(&mut self, pick: Pick, spec: &Spec) -> HostId {
        let name = format!("{} {}", client_name(pick), self.turn);
        let program = Program::Setter(Box::new(Setter::new(Spec { pick, ..spec.clone() })));
        self.w.add_client(&name, Address::LOCALHOST, program)
    }

    fn setter_at(&self, client: HostId) -> &Setter {
        match &self.w.hosts[client].program {
            Some(Program::Setter(setter)) => setter,
            _ => panic!("not a client of this trial"),
        }
    }

    /// Runs the world until the condition holds or the time limit is reached.
    fn run_until(&mut self, limit_ms: f64, done: impl Fn(&Self) -> bool) {
        let end = self.now() + limit_ms;
        while !done(self) && self.now() < end {
            self.w.run_for(Dur::us(500));
        }
    }

    /// Waits until every node knows the new owner of all moved slots. Returns the time at which the
    /// last node found out, or `None` after a 30 s timeout.
    fn wait_for_agreement(&mut self, target: HostId, spec: &Spec) -> Option<f64> {
        let id = self.node_id(target);
        let mut left = self.nodes.clone();
        let end = self.now() + 30_000.0;
        let mut last = None;
        while !left.is_empty() && self.now() < end {
            for node in left.clone() {
                self.spend(REQUEST);
                let Some(bus) = self.w.bus(node) else { continue };
                if spec.slots.iter().all(|(slot, _)| bus.owners.get(*slot) == Some(id)) {
                    left.retain(|&other| other != node);
                    last = Some(self.now());
                }
            }
            self.sleep_ms(20.0);
        }
        if left.is_empty() { last } else { None }
    }

    fn stop_writers(&mut self, writers: &[ReshardWriter]) {
        for writer in writers {
            if let Some(Program::Setter(setter)) = &mut self.w.hosts[writer.host].program {
                setter.stop();
            }
        }
        self.run_until(5000.0, |recorder| {
            writers.iter().all(|writer| recorder.setter_at(writer.host).is_done())
        });
    }

    /// Counts the keys whose last acknowledged value is neither on the node that their writer
    /// treats as the owner, nor on the target.
    fn count_lost_keys(&self, writers: &[ReshardWriter], target: HostId) -> usize {
        let mut lost = 0;
        for writer in writers {
            let setter = self.setter_at(writer.host);
            for (key, value) in &setter.last_values {
                let key = key.as_bytes();
                let value = value.as_bytes();
                let owners = [setter.known_owner(key_slot(key)), self.addr(target)];
                lost += usize::from(!owners.into_iter().any(|addr| self.holds(addr, key, value)));
            }
        }
        lost
    }

    fn holds(&self, addr: Addr, key: &[u8], value: &[u8]) -> bool {
        let node = self.nodes.iter().find(|&&node| self.addr(node) == addr);
        let found = node.and_then(|&node| self.w.db(node)?.get(key));
        matches!(found, Some(Object::String(stored)) if **stored == *value)
    }

    /// Records how often a writer got each kind of answer after its warm-up.
    fn put_answers(&mut self, writer: &ReshardWriter) {
        let before = writer.earlier_answers;
        let after = self.setter_at(writer.host).answers;
        let acked = (after.ok - before.ok) as f64;
        let mut prefix = String::new();
        if self.setup.load.chaser {
            prefix = format!("{}_", client_name(writer.pick));
            self.put(format!("{prefix}ok_writes"), acked);
            self.put(format!("{prefix}other_seen"), (after.other - before.other) as f64);
        } else {
            self.put("writes_ok_during", acked);
        }
        for (error, count) in [
            ("moved", after.moved - before.moved),
            ("ask", after.ask - before.ask),
            ("tryagain", after.tryagain - before.tryagain),
            ("clusterdown", after.clusterdown - before.clusterdown),
        ] {
            self.put(format!("{prefix}{error}_seen"), count as f64);
        }
    }

    fn put_latencies(&mut self, writer: &ReshardWriter) {
        let latencies = &self.setter_at(writer.host).latencies[writer.earlier_latencies..];
        let ms = Vec::from_iter(latencies.iter().map(|time| time.0 as f64 / 1000.0));
        let ms = lab::sorted(&ms);
        let prefix = if writer.pick == Pick::Chaser { "chaser" } else { "write" };
        self.put(format!("{prefix}_latency_max_ms"), ms.last().copied().map(round1));
        self.put(format!("{prefix}_latency_p50_ms"), lab::quantile(&ms, 0.5).map(round2));
    }
}
