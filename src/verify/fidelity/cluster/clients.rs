//! The recorder's clients: a writer, probers that test whether a node accepts writes, and
//! redis-cli. All times are wall-clock times in ms.

use super::timing::LATE_BESIDE_CLIENTS;
use super::{Recorder, round1};
use crate::fidelity::script::Script as _;
use engine::base::Address;
use engine::base::{Dur, Rng};
use engine::redis::tools::cli::Admin;
use engine::redis::tools::clients::{Answer, Client, ClientSpec, Outcome, Write};
use engine::trace::HostId;
use engine::world::{host::Program, plan::Action};
use slot::key_slot;

/// How often the victim's replicas and the other masters are probed.
pub(super) const FAST_PROBE: Dur = Dur::ms(10);
const SLOW_PROBE: Dur = Dur::ms(20);

/// A change in the answers that a prober gets.
struct ProberChange {
    at: f64,
    is_ok: bool,
}

impl Recorder<'_> {
    pub(super) fn add_client(&mut self, name: &str, spec: ClientSpec) -> HostId {
        let mut client = Client::new(&spec, &*self.w.plan);
        let seed = u64::from(self.rng.below(1 << 30));
        client.starts_at_boot = true;
        client.wake_latency = Some((LATE_BESIDE_CLIENTS, Rng::named(seed, name)));
        self.w.add_client(name, Address::LOCALHOST, Program::Client(Box::new(client)))
    }

    /// Runs `redis-cli --cluster create` with all nodes.
    pub(super) fn create_cluster(&mut self) -> HostId {
        let addrs = self.nodes.iter().map(|&node| self.addr(node)).collect();
        let admin = Program::Admin(Box::new(Admin::create(addrs, self.setup.replicas)));
        self.w.add_client("redis-cli", Address::LOCALHOST, admin)
    }

    /// Returns whether the redis-cli process on host `cli` has finished.
    pub(super) fn is_done(&self, cli: HostId) -> bool {
        matches!(&self.w.hosts[cli].program, Some(Program::Admin(admin)) if admin.is_done())
    }

    pub(super) fn send(&mut self, node: HostId, words: &[&str]) {
        let words = words.iter().map(|word| word.to_string()).collect();
        self.act(Action::Command { node: self.name(node), words });
    }

    pub(super) fn writer_client(&self) -> Option<&Client> {
        self.w.client(self.writer?)
    }

    pub(super) fn writes(&self) -> &[Write] {
        self.writer_client().map_or(&[], |writer| &writer.writes)
    }

    /// Returns the times in ms at which the writer's commands ended with this outcome.
    pub(super) fn write_times(&self, outcome: Outcome) -> Vec<f64> {
        let ended =
            self.writes().iter().filter_map(|write| write.done).filter(|(_, end)| *end == outcome);
        ended.map(|(at, _)| at.0 as f64 / 1000.0).collect()
    }

    fn prober_changes(&self, node: HostId) -> Vec<ProberChange> {
        let Some(prober) = self.probers.get(&node).and_then(|&host| self.w.client(host)) else {
            return Vec::new();
        };
        prober
            .changes
            .iter()
            .map(|(at, answer)| ProberChange {
                at: at.0 as f64 / 1000.0,
                is_ok: *answer == Answer::Ok,
            })
            .collect()
    }

    /// Returns the first time at or after `after` at which the node accepted writes, in ms.
    pub(super) fn first_ok(&self, node: HostId, after: f64) -> Option<f64> {
        let changes = self.prober_changes(node);
        for (i, change) in changes.iter().enumerate() {
            let lasts = changes.get(i + 1).is_none_or(|next| next.at > after);
            if change.is_ok && (change.at >= after || lasts) {
                return Some(change.at.max(after));
            }
        }
        None
    }

    /// Returns the first time at or after `after` at which the node stopped accepting writes.
    pub(super) fn first_write_failure(&self, node: HostId, after: f64) -> Option<f64> {
        let changes = self.prober_changes(node);
        changes.iter().find(|change| change.at >= after && !change.is_ok).map(|change| change.at)
    }

    /// Returns the total time in ms since `after` during which the node rejected writes, excluding
    /// any ongoing outage.
    pub(super) fn down_ms(&self, node: HostId, after: f64) -> f64 {
        let mut total = 0.0;
        let mut down_since = None::<f64>;
        for ProberChange { at, is_ok } in self.prober_changes(node) {
            if !is_ok {
                down_since.get_or_insert(at);
            } else if let Some(since) = down_since.take() {
                total += (at - since.max(after)).max(0.0);
            }
        }
        round1(total)
    }

    /// Returns a short hash tag that maps to one of the node's slots.
    pub(super) fn tag(&self, master: HostId) -> String {
        let bus = self.w.bus(master).expect("a master runs");
        let is_owned = |tag: &String| bus.owners.get(key_slot(tag.as_bytes())) == Some(bus.me().id);
        (0u32..).map(|i| format!("t{i}")).find(is_owned).expect("every range of slots has tags")
    }

    /// Starts the probers and the writer, and lets them run before the fault.
    pub(super) fn settle(&mut self) {
        self.start_probers();
        self.start_writer();
        self.wait_before_fault();
    }

    pub(super) fn start_probers(&mut self) {
        let tag = self.tag(self.victim);
        self.writer_key = format!("w{}:{{{tag}}}", self.turn % self.setup.numbers);
        for replica in self.replicas.clone() {
            self.probe(replica, &tag, FAST_PROBE, self.turn);
        }
        for master in self.masters.clone() {
            if master != self.victim {
                self.probe(master, &self.tag(master), SLOW_PROBE, self.turn);
            }
        }
    }

    fn start_writer(&mut self) {
        if self.setup.rate > 0.0 {
            let spec = ClientSpec::Writer {
                node: self.addr(self.victim),
                key: self.writer_key.clone(),
                interval: Dur::us((1_000_000.0 / self.setup.rate) as u64),
                reconnects: false,
            };
            self.writer = Some(self.add_client(&format!("writer {}", self.turn), spec));
        }
    }

    /// Waits for the quiet period, plus a random time of up to 1.5 s.
    pub(super) fn wait_before_fault(&mut self) {
        let extra = f64::from(self.rng.below(1_500_000)) / 1000.0;
        self.sleep_ms(self.setup.settle as f64 + extra);
    }

    /// Adds a client that tests every `period` whether the node accepts writes. `number` makes its
    /// name unique.
    pub(super) fn probe(&mut self, node: HostId, tag: &str, period: Dur, number: u64) {
        let key = format!("p:{{{tag}}}");
        let spec = ClientSpec::Prober { node: self.addr(node), key, period };
        let client = self.add_client(&format!("prober {} {number}", self.name(node)), spec);
        self.probers.insert(node, client);
    }
}
