//! S11: creates a cluster, and measures its traffic when idle.

use std::collections::BTreeMap;

use super::timing::{REQUEST, VIEW};
use super::{Recorder, WAIT_LIMIT_MS, max, min, round1};
use crate::fidelity::script::Script as _;
use engine::base::{Dur, SimTime};
use engine::redis::bus::{node::Flags, packet::Kind};
use engine::trace::HostId;
use slot::SLOTS;

/// The wall-clock times in ms at which the script first saw each step of the creation.
#[derive(Default)]
struct CreationTimes {
    first_meet: Option<f64>,
    cli_done: Option<f64>,
    knows_all: BTreeMap<HostId, f64>,
    slots_agree: BTreeMap<HostId, f64>,
    state_ok: BTreeMap<HostId, f64>,
}

impl CreationTimes {
    fn has_joined(&self, node: HostId) -> bool {
        [&self.knows_all, &self.slots_agree, &self.state_ok].iter().all(|at| at.contains_key(&node))
    }
}

/// What all nodes have sent on the bus.
#[derive(Default)]
struct SentOnBus {
    pings: u64,
    pongs: u64,
    messages: u64,
    bytes: u64,
}

impl Recorder<'_> {
    /// Creates the cluster with `redis-cli`, or in the variant `meet` command by command.
    pub(super) fn creation(&mut self, variant: &str) {
        self.w.run_until(SimTime::ZERO + self.launch_time);
        self.wait_up();
        let cli = if variant == "redis-cli" {
            self.start_clock();
            self.w.run_for(Dur::ms(4));
            Some(self.create_cluster())
        } else {
            self.create_by_hand();
            None
        };
        let t0 = self.t0;
        let seen = self.watch_creation(cli);
        if cli.is_some() {
            self.put_relative("redis_cli_total", seen.cli_done.or(Some(self.now())), t0);
            self.put_relative("first_meet_seen", seen.first_meet, t0);
        }
        self.put_first_and_last("knows_all", &seen.knows_all);
        self.put_first_and_last("slots_agree", &seen.slots_agree);
        self.put_first_and_last("state_ok", &seen.state_ok);
        if variant == "meet" {
            self.assign_replicas();
        }
        let stable = self.wait_stable(WAIT_LIMIT_MS).then(|| self.now());
        self.put_relative("stable", stable, t0);
        if self.setup.idle_s > 0 && self.turn == 0 {
            self.idle_traffic();
        }
    }

    /// Records when the first node took a step and, if all did, when the last one did.
    fn put_first_and_last(&mut self, step: &str, by_node: &BTreeMap<HostId, f64>) {
        let times: Vec<f64> = by_node.values().copied().collect();
        let last = if times.len() == self.nodes.len() { max(&times) } else { None };
        self.put_relative(&format!("{step}_first"), min(&times), self.t0);
        self.put_relative(&format!("{step}_last"), last, self.t0);
    }

    fn assign_replicas(&mut self) {
        let masters = self.setup.masters as usize;
        for i in masters..self.nodes.len() {
            let id = self.hex_id(self.nodes[i % masters]);
            self.command(i, &["CLUSTER", "REPLICATE", &id]);
        }
    }

    /// Assigns slots and epochs. The measurement starts with the first CLUSTER MEET.
    fn create_by_hand(&mut self) {
        let nodes = self.nodes.len();
        let masters = self.setup.masters as usize;
        let slots_each = f64::from(SLOTS) / masters as f64;
        for i in 0..masters {
            let first = (i as f64 * slots_each).round() as u32;
            let last = ((i + 1) as f64 * slots_each).round() as u32 - 1;
            self.command(i, &["CLUSTER", "ADDSLOTSRANGE", &first.to_string(), &last.to_string()]);
        }
        for i in 0..nodes {
            self.command(i, &["CLUSTER", "SET-CONFIG-EPOCH", &(i + 1).to_string()]);
        }
        self.start_clock();
        for i in 1..nodes {
            let peer = self.addr(self.nodes[i]);
            self.command(0, &["CLUSTER", "MEET", &peer.ip.to_string(), &peer.port.to_string()]);
        }
    }

    /// Polls the nodes until all have joined, and `cli` has ended.
    fn watch_creation(&mut self, cli: Option<HostId>) -> CreationTimes {
        let mut seen = CreationTimes::default();
        let end = self.now() + 90_000.0;
        while self.now() < end {
            if seen.cli_done.is_none() && cli.is_some_and(|cli| self.is_done(cli)) {
                seen.cli_done = Some(self.now());
            }
            for node in self.nodes.clone() {
                if !seen.has_joined(node) {
                    self.poll_joining_node(node, &mut seen);
                }
            }
            let awaits_cli = cli.is_some() && seen.cli_done.is_none();
            if !awaits_cli && self.nodes.iter().all(|&node| seen.has_joined(node)) {
                break;
            }
            self.sleep_ms(if self.nodes.len() > 12 { 50.0 } else { 30.0 });
        }
        seen
    }

    fn poll_joining_node(&mut self, node: HostId, seen: &mut CreationTimes) {
        self.spend(VIEW);
        let now = self.now();
        let Some(bus) = self.w.bus(node) else { return };
        if bus.nodes.len() > 1 {
            seen.first_meet.get_or_insert(now);
        }
        let known = bus.in_order().filter(|row| !row.is(Flags::HANDSHAKE)).count();
        if known == self.nodes.len() && bus.nodes.len() == known {
            seen.knows_all.entry(node).or_insert(now);
        }
        if bus.owners.unowned() == 0 {
            seen.slots_agree.entry(node).or_insert(now);
        }
        if seen.state_ok.contains_key(&node) {
            return;
        }
        self.spend(REQUEST);
        if self.w.bus(node).is_some_and(|bus| bus.state_ok) {
            seen.state_ok.insert(node, self.now());
        }
    }

    /// Sends a command to the node with this index.
    fn command(&mut self, index: usize, words: &[&str]) {
        self.spend(REQUEST);
        self.send(self.nodes[index], words);
    }

    fn idle_traffic(&mut self) {
        self.sleep_ms(5000.0);
        let before = self.bus_traffic();
        self.w.run_for(Dur::secs(self.setup.idle_s));
        let after = self.bus_traffic();
        let rate = |count: u64| count as f64 / self.setup.idle_s as f64 / self.nodes.len() as f64;
        let ping = rate(after.pings - before.pings);
        let pong = rate(after.pongs - before.pongs);
        let sent = rate(after.messages - before.messages);
        let bytes = rate(after.bytes - before.bytes);
        self.put("idle_ping_sent_per_s_per_node", round3(ping));
        self.put("idle_pong_sent_per_s_per_node", round3(pong));
        self.put("idle_sent_per_s_per_node", round3(sent));
        self.put("idle_bus_bytes_per_s_per_node", round1(bytes));
        self.put("idle_bytes_per_message", round1(bytes / sent));
    }

    fn bus_traffic(&self) -> SentOnBus {
        let mut sent =
            SentOnBus { bytes: self.w.net.bus_bytes.iter().sum(), ..SentOnBus::default() };
        for bus in self.w.servers().filter_map(|(_, server)| server.bus.as_ref()) {
            sent.pings += bus.sent.packets(Kind::Ping);
            sent.pongs += bus.sent.packets(Kind::Pong);
            sent.messages += bus.sent.all_packets();
        }
        sent
    }
}

/// Rounds to three decimals.
fn round3(value: f64) -> f64 {
    (value * 1000.0).round() / 1000.0
}
