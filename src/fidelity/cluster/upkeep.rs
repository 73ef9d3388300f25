//! S8 and S9: replica migration to an orphaned master, and a rolling restart.

use super::*;
use crate::lab::stats::{quantile, sorted};
use std::collections::BTreeMap;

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
        self.settle(true);
        let rep = self.replicas[0];
        self.victim = if variant == "replica" { rep } else { poor };
        let live = self.live_without(&[self.victim]);
        self.t0 = self.now();
        let t0 = self.t0;
        self.kill_node(self.victim);
        let migrations = |r: &Self| r.find_logged(t0, |_, f| matches!(f, Fact::MigratingTo { .. }));
        let synced = |r: &Self, t: f64, h: HostId| {
            r.first_logged(t, |x, f| {
                x == h && matches!(f, Fact::SyncDone | Fact::PartialResync { .. })
            })
        };
        let done =
            |r: &Self| migrations(r).first().is_some_and(|&(t, h)| synced(r, t, h).is_some());
        let views = if variant == "master" { &live[..] } else { &[] };
        self.poll_until(done, self.failover_timeout_ms() + 30000.0, views);
        self.sleep(500.0);
        self.evaluate(&live);
        let moves = migrations(self);
        if let Some(&(t, h)) = moves.first() {
            self.put_relative("migrated", Some(t), t0);
            let own = self.fail_times(self.victim, &[h], t0).pop();
            let reference = if variant == "master" {
                self.m.get("won").copied().flatten()
            } else {
                own.map(|t| round1(t - t0)).or(self.m.get("fail_first").copied().flatten())
            };
            if let Some(r) = reference {
                self.put("migrated_after_orphaned", Some(round1(round1(t - t0) - r)));
            }
            self.put_relative("migrated_in_sync", synced(self, t, h), t0);
        }
        self.put("migrations", Some(moves.len() as f64));
        let base = self.restart(self.victim);
        let [_, _, synced] = self.rejoin(self.victim, base);
        self.put_relative("in_sync_after_restart", synced, base);
        self.wait_stable(60000.0);
        self.sleep(2000.0);
        let again = self.find_logged(base, |_, f| matches!(f, Fact::MigratingTo { .. })).len();
        self.put("migrations_after_restart", Some(again as f64));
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
        for n in order {
            let master = self.w.bus(n).is_some_and(|stopped_at| stopped_at.me().is_master());
            let role = if master { "master" } else { "replica" };
            self.probers.clear();
            if master {
                self.probe(n, &self.tag(n), 10, self.w.now().0);
            }
            let extra = f64::from(self.rng.below(1_000_000)) / 1000.0;
            self.sleep(500.0 + extra);
            let stopping_at = self.now();
            self.send(n, &["SHUTDOWN", "SAVE"]);
            while self.w.server(n).is_some() && self.now() < stopping_at + 15000.0 {
                self.w.run_for(Dur::us(100));
            }
            self.spend(HALF_AFTER_SLEEP);
            let stopped_at = self.now();
            self.sleep(self.setup.lead as f64);
            let started_at = self.restart(n);
            let end = self.now() + 60000.0;
            let mut ok_at = None;
            let mut stable = None;
            let is_ready = |r: &Self| {
                r.first_logged(started_at, |h, f| h == n && matches!(f, Fact::Ready { .. }))
                    .is_some()
            };
            self.poll_until(is_ready, 10000.0, &[]);
            while self.now() < end {
                self.spend(REQUEST);
                if ok_at.is_none() && self.w.bus(n).is_some_and(|stopped_at| stopped_at.state_ok) {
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
            self.sleep(300.0);
            let ready = self.ready(n, started_at);
            let logged = self.states(n, started_at).first().map(|x| x.0);
            let mut add = |field, v: Option<f64>| {
                if let Some(v) = v {
                    steps.entry((role, field)).or_default().push(v);
                }
            };
            add("shutdown_ms", Some(round1(stopped_at - stopping_at)));
            add("ready_after_start", ready.map(|t| round1(t - started_at)));
            add("state_ok_after_start", logged.or(ok_at).map(|t| round1(t - started_at)));
            add("all_stable_after_start", stable.map(|t| round1(t - started_at)));
            if master {
                add("write_down_ms", Some(self.down_ms(n, stopping_at)));
            }
            if let Some(&c) = self.probers.get(&n) {
                self.w.stop_client(c);
            }
        }
        for ((role, field), v) in steps {
            let mid = quantile(&sorted(&v), 0.5);
            self.put(format!("{role}_{field}"), mid.map(round1));
        }
        self.put_relative("total_ms", Some(self.now()), t0);
        self.put("failovers", self.find_logged(t0, is_win).len() as f64);
    }
}
