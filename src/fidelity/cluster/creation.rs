//! S11: creates a cluster, and measures its traffic when idle.

use super::*;
use std::collections::BTreeMap;

impl Recorder<'_> {
    pub(super) fn creation(&mut self, variant: &str) {
        self.w.run_until(SimTime::ZERO + self.launch_time);
        self.wait_up();
        let n = self.nodes.len();
        let masters = self.setup.masters as usize;
        let mut cli = None;
        self.t0 = self.now();
        if variant == "redis-cli" {
            self.w.run_for(Dur::ms(4));
            cli = Some(self.create_cluster());
        } else {
            let step = 16384.0 / masters as f64;
            for i in 0..masters {
                let lo = (i as f64 * step).round() as u32;
                let hi = ((i + 1) as f64 * step).round() as u32 - 1;
                self.command(i, &["CLUSTER", "ADDSLOTSRANGE", &lo.to_string(), &hi.to_string()]);
            }
            for i in 0..n {
                self.command(i, &["CLUSTER", "SET-CONFIG-EPOCH", &(i + 1).to_string()]);
            }
            self.t0 = self.now();
            for i in 1..n {
                let a = self.addr(self.nodes[i]);
                self.command(0, &["CLUSTER", "MEET", &a.ip.to_string(), &a.port.to_string()]);
            }
        }
        let t0 = self.t0;
        let mut meet = None;
        let mut cli_done = None;
        let mut knows: BTreeMap<HostId, f64> = BTreeMap::new();
        let mut slots: BTreeMap<HostId, f64> = BTreeMap::new();
        let mut state: BTreeMap<HostId, f64> = BTreeMap::new();
        let end = self.now() + 90000.0;
        while self.now() < end {
            if cli_done.is_none() && cli.is_some_and(|cli| self.is_done(cli)) {
                cli_done = Some(self.now());
            }
            for h in self.nodes.clone() {
                if state.contains_key(&h) && knows.contains_key(&h) && slots.contains_key(&h) {
                    continue;
                }
                self.spend(VIEW);
                let now = self.now();
                let Some(bus) = self.w.bus(h) else { continue };
                let real = bus.in_order().filter(|r| !r.is(Flags::HANDSHAKE)).count();
                if bus.nodes.len() > 1 && meet.is_none() {
                    meet = Some(now);
                }
                if real == n && bus.nodes.len() == n {
                    knows.entry(h).or_insert(now);
                }
                if bus.owners.unowned() == 0 {
                    slots.entry(h).or_insert(now);
                }
                if state.contains_key(&h) {
                    continue;
                }
                self.spend(REQUEST);
                if self.w.bus(h).is_some_and(|b| b.state_ok) {
                    state.insert(h, self.now());
                }
            }
            if [&state, &knows, &slots].iter().all(|x| x.len() == n)
                && cli.is_some() == cli_done.is_some()
            {
                break;
            }
            self.sleep(if n > 12 { 50.0 } else { 30.0 });
        }
        if cli.is_some() {
            let done = cli_done.or(Some(self.now()));
            self.put_relative("redis_cli_total", done, t0);
            self.put_relative("first_meet_seen", meet, t0);
        }
        for (name, seen) in [("knows_all", &knows), ("slots_agree", &slots), ("state_ok", &state)] {
            let times: Vec<f64> = seen.values().copied().collect();
            let last = if times.len() == n { max(&times) } else { None };
            self.put_relative(&format!("{name}_first"), min(&times), t0);
            self.put_relative(&format!("{name}_last"), last, t0);
        }
        if variant == "meet" {
            for i in masters..n {
                let id = self.w.names.node_name(self.node_id(self.nodes[i % masters])).to_string();
                self.command(i, &["CLUSTER", "REPLICATE", &id]);
            }
        }
        let stable = self.wait_stable(60000.0).then(|| self.now());
        self.put_relative("stable", stable, t0);
        if self.setup.idle_s > 0 && self.turn == 0 {
            self.idle_traffic();
        }
    }

    fn command(&mut self, i: usize, words: &[&str]) {
        self.spend(REQUEST);
        self.send(self.nodes[i], words);
    }

    fn idle_traffic(&mut self) {
        self.sleep(5000.0);
        let before = self.bus_traffic();
        self.w.run_for(Dur::secs(self.setup.idle_s));
        let after = self.bus_traffic();
        let per = |i: usize| {
            (after[i] - before[i]) as f64 / self.setup.idle_s as f64 / self.nodes.len() as f64
        };
        let [ping, pong, sent, bytes] = std::array::from_fn(per);
        self.put("idle_ping_sent_per_s_per_node", round3(ping));
        self.put("idle_pong_sent_per_s_per_node", round3(pong));
        self.put("idle_sent_per_s_per_node", round3(sent));
        self.put("idle_bus_bytes_per_s_per_node", round1(bytes));
        self.put("idle_bytes_per_message", round1(bytes / sent));
    }

    /// Counts the PINGs, PONGs, messages of any type, and bytes that all nodes have sent.
    fn bus_traffic(&self) -> [u64; 4] {
        let mut ping = 0;
        let mut pong = 0;
        let mut all = 0;
        for bus in self.w.servers().filter_map(|(_, server)| server.bus.as_ref()) {
            ping += bus.sent.packets(Kind::Ping);
            pong += bus.sent.packets(Kind::Pong);
            all += bus.sent.all_packets();
        }
        [ping, pong, all, self.w.net.bus_bytes.iter().sum()]
    }
}
