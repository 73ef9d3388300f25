//! S8 and S9: replica migration to an orphaned master, and a rolling restart.

use std::collections::BTreeMap;

use super::clients::FAST_PROBE;
use super::log::LoggedFact;
use super::timing::{HALF_AFTER_SLEEP, REQUEST};
use super::{Recorder, WAIT_LIMIT_MS, is_win, round1};
use crate::fidelity::script::{Script as _, median};
use engine::base::Dur;
use engine::trace::{Fact, HostId};
use support::Order as _;

/// When the script saw a restarted node report `ok`, and then the whole cluster stable.
struct Comeback {
    ok_at: Option<f64>,
    stable: Option<f64>,
}

impl Recorder<'_> {
    /// Forms a cluster in which the first master has an additional replica.
    pub(super) fn form_with_spare(&mut self) -> bool {
        let spare = self.nodes.pop().expect("nodes");
        self.wait_up();
        let cli = self.create_cluster();
        self.retry(600, |recorder| recorder.is_done(cli));
        self.sleep_ms(8000.0);
        self.choose_shard();
        let master = *self.masters.iter().min().expect("masters");
        self.add_replica(spare, master);
        self.wait_stable(WAIT_LIMIT_MS)
    }

    /// Starts a node that is not yet part of the cluster, and makes it a replica.
    fn add_replica(&mut self, spare: HostId, master: HostId) {
        self.restart(spare);
        self.sleep_ms(500.0);
        let ip = self.addr(spare).ip.to_string();
        let port = self.addr(spare).port.to_string();
        self.send(self.nodes[0], &["CLUSTER", "MEET", &ip, &port]);
        let id = self.hex_id(master);
        let knows_master = |recorder: &Self| {
            recorder.w.bus(spare).is_some_and(|bus| bus.find(recorder.node_id(master)).is_some())
        };
        if self.retry(200, knows_master) {
            self.send(spare, &["CLUSTER", "REPLICATE", &id]);
        }
        self.nodes.push(spare);
    }

    /// Checks a condition every 100 ms. Returns whether it holds within this many attempts.
    fn retry(&mut self, attempts: u32, holds: impl Fn(&Self) -> bool) -> bool {
        for _ in 0..attempts {
            self.sleep_ms(100.0);
            if holds(self) {
                return true;
            }
        }
        false
    }

    /// S8: leaves a master without replicas, by killing the `replica` or the `master` of a shard
    /// that has only these two nodes.
    pub(super) fn migration(&mut self, variant: &str) {
        let master = self.choose_master_with_one_replica();
        self.victim = master;
        self.replicas = self.replicas_of(master);
        self.settle();
        let replica = self.replicas[0];
        self.victim = if variant == "replica" { replica } else { master };
        let live = self.live_without(&[self.victim]);
        let t0 = self.start_clock();
        self.kill_node(self.victim);
        let has_failover = variant == "master";
        let observers = if has_failover { &live[..] } else { &[] };
        let limit = self.failover_timeout_ms() + 30_000.0;
        self.poll_until(|recorder| recorder.migrant_in_sync().is_some(), limit, observers);
        self.sleep_ms(500.0);
        self.evaluate(&live);
        if let Some(&LoggedFact { at, host: migrant, .. }) = self.migrations(t0).first() {
            let orphaned =
                if has_failover { self.recorded("won") } else { self.fail_known_to(migrant) };
            self.put_migration(at, orphaned);
        }
        self.put("migrations", self.migrations(t0).len() as f64);

        let restarted_at = self.restart(self.victim);
        let synced = self.rejoin(self.victim, restarted_at).synced;
        self.put_relative("in_sync_after_restart", synced, restarted_at);
        self.wait_stable(WAIT_LIMIT_MS);
        self.sleep_ms(2000.0);
        self.put("migrations_after_restart", self.migrations(restarted_at).len() as f64);
    }

    fn choose_master_with_one_replica(&self) -> HostId {
        let mut masters = self.masters.clone();
        masters.order_by_key(|&master| self.name(master));
        masters.retain(|&master| self.replicas_of(master).len() == 1);
        masters[(self.turn % masters.len() as u64) as usize]
    }

    /// Returns the ms from the fault until this node, or else any, marked the victim as failed.
    fn fail_known_to(&mut self, node: HostId) -> Option<f64> {
        match self.fail_times(self.victim, &[node], self.t0).pop() {
            Some(at) => Some(round1(at - self.t0)),
            None => self.recorded("fail_first"),
        }
    }

    /// Records a migration at the wall-clock time `at`. `orphaned` is when its new master lost the
    /// last replica, in ms since the fault.
    fn put_migration(&mut self, at: f64, orphaned: Option<f64>) {
        let migrated = round1(at - self.t0);
        self.put("migrated", migrated);
        if let Some(orphaned) = orphaned {
            self.put("migrated_after_orphaned", round1(migrated - orphaned));
        }
        self.put_relative("migrated_in_sync", self.migrant_in_sync(), self.t0);
    }

    fn migrations(&self, after: f64) -> Vec<LoggedFact<'_>> {
        self.find_logged(after, |_, fact| matches!(fact, Fact::MigratingTo { .. }))
    }

    /// Returns when the first replica that migrated was in sync with its new master.
    fn migrant_in_sync(&self) -> Option<f64> {
        let migration = *self.migrations(self.t0).first()?;
        self.first_logged_by(migration.host, migration.at, |fact| {
            matches!(fact, Fact::SyncDone | Fact::PartialResync { .. })
        })
    }

    /// S9: restarts one node after the other, and records the median times of each role.
    pub(super) fn rolling(&mut self, variant: &str) {
        for master in self.masters.clone() {
            let tag = self.tag(master);
            for i in 0..1000 {
                self.send(master, &["SET", &format!("k{i}:{{{tag}}}"), &"x".repeat(64)]);
            }
        }
        self.sleep_ms(1000.0);
        let mut order = self.nodes.clone();
        order.order_by_key(|node| (self.masters.contains(node), *node));
        if variant == "masters-first" {
            order.reverse();
        }
        let t0 = self.start_clock();
        let mut times_by_metric: BTreeMap<String, Vec<f64>> = BTreeMap::new();
        for node in order {
            let is_master = self.w.bus(node).is_some_and(|bus| bus.me().is_master());
            let role = if is_master { "master" } else { "replica" };
            for (field, ms) in self.roll_node(node, is_master) {
                times_by_metric.entry(format!("{role}_{field}")).or_default().push(ms);
            }
        }
        for (metric, times) in times_by_metric {
            self.put(metric, median(&times).map(round1));
        }
        self.put_relative("total_ms", Some(self.now()), t0);
        self.put("failovers", self.find_logged(t0, is_win).len() as f64);
    }

    /// Shuts a node down and starts it again. Returns the metrics that have a value.
    fn roll_node(&mut self, node: HostId, is_master: bool) -> Vec<(&'static str, f64)> {
        self.probers.clear();
        if is_master {
            self.probe(node, &self.tag(node), FAST_PROBE, self.w.now().0);
        }
        let extra = f64::from(self.rng.below(1_000_000)) / 1000.0;
        self.sleep_ms(500.0 + extra);
        let stopping_at = self.now();
        self.shut_down(node, stopping_at + 15_000.0);
        let stopped_at = self.now();
        self.sleep_ms(self.setup.lead as f64);
        let started_at = self.restart(node);
        let Comeback { ok_at, stable } = self.await_comeback(node, started_at);
        self.sleep_ms(300.0);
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
        if let Some(&prober) = self.probers.get(&node) {
            self.w.stop_client(prober);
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
        let end = self.now() + WAIT_LIMIT_MS;
        let is_ready = |recorder: &Self| {
            recorder
                .first_logged_by(node, started_at, |fact| matches!(fact, Fact::Ready { .. }))
                .is_some()
        };
        self.poll_until(is_ready, 10_000.0, &[]);
        let mut ok_at = None;
        while self.now() < end {
            self.spend(REQUEST);
            if ok_at.is_none() && self.w.bus(node).is_some_and(|bus| bus.state_ok) {
                ok_at = Some(self.now());
            }
            if ok_at.is_some() && self.poll_stability() {
                return Comeback { ok_at, stable: Some(self.now()) };
            }
            self.sleep_ms(30.0);
        }
        Comeback { ok_at, stable: None }
    }
}
