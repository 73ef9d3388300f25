//! S8 and S9: replica migration to an orphaned master, and a rolling restart.

use std::collections::BTreeMap;

use super::log::LoggedFact;
use super::{HALF_AFTER_SLEEP, REQUEST, Recorder, is_win, round1};
use crate::base::Dur;
use crate::fidelity::script::Script as _;
use crate::lab::stats::{quantile, sorted};
use crate::trace::{Fact, HostId};
use crate::world::probe;

/// When the script saw a restarted node report `ok`, and then the whole cluster stable.
struct Comeback {
    ok_at: Option<f64>,
    stable: Option<f64>,
}

impl Recorder<'_> {
    // ---- S8 -------------------------------------------------------------------------------------

    /// Forms a cluster in which the first master has an additional replica.
    pub(super) fn form_with_spare(&mut self) -> bool {
        let spare = self.nodes.pop().expect("nodes");
        self.wait_up();
        let cli = self.create_cluster();
        for _ in 0..600 {
            self.sleep(100.0);
            if self.is_done(cli) {
                break;
            }
        }
        self.sleep(8000.0);
        self.choose_shard();
        let rich = *self.masters.iter().min().expect("masters");
        self.restart(spare);
        self.sleep(500.0);
        let ip = self.addr(spare).ip.to_string();
        let port = self.addr(spare).port.to_string();
        self.send(self.nodes[0], &["CLUSTER", "MEET", &ip, &port]);
        let id = self.w.names.node_name(self.node_id(rich)).to_string();
        for _ in 0..200 {
            self.sleep(100.0);
            if self.w.bus(spare).is_some_and(|b| b.find(self.node_id(rich)).is_some()) {
                self.send(spare, &["CLUSTER", "REPLICATE", &id]);
                break;
            }
        }
        self.nodes.push(spare);
        self.wait_stable(60000.0)
    }

    pub(super) fn migration(&mut self, variant: &str) {
        let mut by_name = self.masters.clone();
        by_name.sort_by_key(|&m| self.name(m));
        let single: Vec<HostId> =
            by_name.into_iter().filter(|&m| self.replicas_of(m).len() == 1).collect();
        let poor = single[(self.turn % single.len() as u64) as usize];
        self.victim = poor;
        self.replicas = self.replicas_of(poor);
        self.settle();
        let rep = self.replicas[0];
        self.victim = if variant == "replica" { rep } else { poor };
        let live = self.live_without(&[self.victim]);
        self.t0 = self.now();
        let t0 = self.t0;
        self.kill_node(self.victim);
        let done = |r: &Self| r.migrant_in_sync().is_some();
        let views = if variant == "master" { &live[..] } else { &[] };
        self.poll_until(done, self.failover_timeout_ms() + 30000.0, views);
        self.sleep(500.0);
        self.evaluate(&live);
        if let Some(&LoggedFact { at: t, host, .. }) = self.migrations(t0).first() {
            self.put_relative("migrated", Some(t), t0);
            let own = self.fail_times(self.victim, &[host], t0).pop();
            let reference = if variant == "master" {
                self.m.get("won").copied().flatten()
            } else {
                own.map(|t| round1(t - t0)).or(self.m.get("fail_first").copied().flatten())
            };
            if let Some(r) = reference {
                self.put("migrated_after_orphaned", Some(round1(round1(t - t0) - r)));
            }
            self.put_relative("migrated_in_sync", self.migrant_in_sync(), t0);
        }
        self.put("migrations", Some(self.migrations(t0).len() as f64));
        let base = self.restart(self.victim);
        let synced = self.rejoin(self.victim, base).synced;
        self.put_relative("in_sync_after_restart", synced, base);
        self.wait_stable(60000.0);
        self.sleep(2000.0);
        let again = self.migrations(base).len();
        self.put("migrations_after_restart", Some(again as f64));
    }

    fn migrations(&self, after: f64) -> Vec<LoggedFact<'_>> {
        self.find_logged(after, |_, fact| matches!(fact, Fact::MigratingTo { .. }))
    }

    /// Returns when the first replica that migrated was in sync with its new master.
    fn migrant_in_sync(&self) -> Option<f64> {
        let migration = *self.migrations(self.t0).first()?;
        self.first_logged(migration.at, |host, fact| {
            host == migration.host && matches!(fact, Fact::SyncDone | Fact::PartialResync { .. })
        })
    }

    // ---- S9 -------------------------------------------------------------------------------------

    pub(super) fn rolling(&mut self, variant: &str) {
        for m in self.masters.clone() {
            let tag = self.tag(m);
            for i in 0..1000 {
                self.send(m, &["SET", &format!("k{i}:{{{tag}}}"), &"x".repeat(64)]);
            }
        }
        self.sleep(1000.0);
        let mut order = self.nodes.clone();
        order.sort_by_key(|h| (self.masters.contains(h), *h));
        if variant == "masters-first" {
            order.reverse();
        }
        self.t0 = self.now();
        let t0 = self.t0;
        let mut steps: BTreeMap<(&str, &str), Vec<f64>> = BTreeMap::new();
        for node in order {
            let is_master = self.w.bus(node).is_some_and(|bus| bus.me().is_master());
            let role = if is_master { "master" } else { "replica" };
            for (field, ms) in self.roll_node(node, is_master) {
                steps.entry((role, field)).or_default().push(ms);
            }
        }
        for ((role, field), v) in steps {
            let mid = quantile(&sorted(&v), 0.5);
            self.put(format!("{role}_{field}"), mid.map(round1));
        }
        self.put_relative("total_ms", Some(self.now()), t0);
        self.put("failovers", self.find_logged(t0, is_win).len() as f64);
    }

    /// Shuts a node down and starts it again. Returns the metrics that have a value.
    fn roll_node(&mut self, node: HostId, is_master: bool) -> Vec<(&'static str, f64)> {
        self.probers.clear();
        if is_master {
            self.probe(node, &self.tag(node), 10, self.w.now().0);
        }
        let extra = f64::from(self.rng.below(1_000_000)) / 1000.0;
        self.sleep(500.0 + extra);
        let stopping_at = self.now();
        self.shut_down(node, stopping_at + 15000.0);
        let stopped_at = self.now();
        self.sleep(self.setup.lead as f64);
        let started_at = self.restart(node);
        let Comeback { ok_at, stable } = self.await_comeback(node, started_at);
        self.sleep(300.0);
        let ready = self.ready(node, started_at);
        let logged = self.states(node, started_at).first().map(|state| state.at);
        let since_start = |at: Option<f64>| at.map(|at| round1(at - started_at));
        let times = [
            ("shutdown_ms", Some(round1(stopped_at - stopping_at))),
            ("ready_after_start", since_start(ready)),
            ("state_ok_after_start", since_start(logged.or(ok_at))),
            ("all_stable_after_start", since_start(stable)),
            ("write_down_ms", is_master.then(|| self.down_ms(node, stopping_at))),
        ];
        if let Some(&c) = self.probers.get(&node) {
            self.w.stop_client(c);
        }
        times.into_iter().filter_map(|(name, ms)| Some((name, ms?))).collect()
    }

    fn shut_down(&mut self, node: HostId, deadline: f64) {
        self.send(node, &["SHUTDOWN", "SAVE"]);
        while self.w.server(node).is_some() && self.now() < deadline {
            self.w.run_for(Dur::us(100));
        }
        self.spend(HALF_AFTER_SLEEP);
    }

    fn await_comeback(&mut self, node: HostId, started_at: f64) -> Comeback {
        let end = self.now() + 60000.0;
        let mut ok_at = None;
        let mut stable = None;
        let is_ready = |r: &Self| {
            r.first_logged(started_at, |h, f| h == node && matches!(f, Fact::Ready { .. }))
                .is_some()
        };
        self.poll_until(is_ready, 10000.0, &[]);
        while self.now() < end {
            self.spend(REQUEST);
            if ok_at.is_none() && self.w.bus(node).is_some_and(|bus| bus.state_ok) {
                ok_at = Some(self.now());
            }
            if ok_at.is_some() {
                self.poll_all_nodes();
                if probe::is_stable(&self.w) {
                    stable = Some(self.now());
                    break;
                }
            }
            self.sleep(30.0);
        }
        Comeback { ok_at, stable }
    }
}
