//! S5 to S7: too few masters for a majority, an isolated master, and a replica with stale data.

use super::{Recorder, Rejoined, Test, is_win, max, min};
use crate::base::Dur;
use crate::fidelity::script::Script as _;
use crate::redis::tools::clients::Outcome;
use crate::trace::{Fact, HostId};
use crate::world::plan::Action;

impl Recorder<'_> {
    // ---- S5 -------------------------------------------------------------------------------------

    pub(super) fn no_majority(&mut self) {
        self.start_probers();
        self.wait_before_fault();
        let n = self.masters.len();
        let start = self.masters.iter().position(|&m| m == self.victim).unwrap_or(0);
        let need = n - n / 2;
        let down: Vec<HostId> = (0..need).map(|j| self.masters[(start + j) % n]).collect();
        let survivor = self.masters.iter().copied().find(|m| !down.contains(m));
        let live = self.live_without(&down);
        let hold = self.setup.hold.unwrap_or(4 * self.setup.node_timeout) as f64;
        self.t0 = self.now();
        let t0 = self.t0;
        for &d in &down {
            self.kill_node(d);
        }
        while self.now() < t0 + hold {
            self.sleep(50.0);
        }
        self.put_outage(&down, &live, survivor);
        self.restore_majority(&down, &live, survivor);
        for d in down {
            if self.w.server(d).is_none() {
                self.restart(d);
            }
        }
    }

    fn put_outage(&mut self, down: &[HostId], live: &[HostId], survivor: Option<HostId>) {
        let t0 = self.t0;
        for (j, &d) in down.iter().enumerate() {
            let pfails: Vec<f64> =
                live.iter().filter_map(|&h| self.first_suspicion(h, d)).collect();
            self.put_range(&format!("pfail_*_{}", j + 1), &pfails, t0);
        }
        let counted: [(&str, Test); 3] = [
            ("fail_marked", |f| matches!(f, Fact::FailQuorum { .. } | Fact::FailMessage { .. })),
            ("elections", |f| matches!(f, Fact::ElectionStarted { .. })),
            ("promotions", |f| matches!(f, Fact::ElectionWon { .. })),
        ];
        for (name, is_it) in counted {
            self.put(
                format!("{name}_while_down"),
                self.find_logged(t0, |_, f| is_it(f)).len() as f64,
            );
        }
        let state_fails = Vec::from_iter(live.iter().filter_map(|&h| self.first_state_fail(h)));
        self.put_range("state_fail_*", &state_fails, t0);
        if let Some(s) = survivor.filter(|s| self.probers.contains_key(s)) {
            let stop = self.first_write_failure(s, t0);
            self.put_relative("survivor_stops_writes", stop, t0);
        }
    }

    /// Returns whether an election was won since `base`, and all these nodes then report `ok`.
    fn has_recovered(&self, nodes: &[HostId], base: f64) -> bool {
        let Some(win) = self.find_logged(base, is_win).pop() else { return false };
        nodes.iter().all(|&node| {
            self.final_state_ok(node, base).is_some_and(|at| node != win.host || at >= win.at - 1.0)
        })
    }

    /// Restarts the last of the masters that are down, and measures the recovery.
    fn restore_majority(&mut self, down: &[HostId], live: &[HostId], survivor: Option<HostId>) {
        let back = *down.last().expect("at least one");
        let gone = down[0];
        let base = self.restart(back);
        self.put_relative("back_at", Some(base), self.t0);
        let now_live = [live, &[back]].concat();
        let limit = (6 * self.setup.node_timeout + 10000) as f64;
        self.poll_until(|r| r.has_recovered(&now_live, base), limit, &[]);
        self.sleep(500.0);
        let first_ok = |h: HostId| self.first_state_ok(h, base);
        let final_ok = |h: HostId| self.final_state_ok(h, base);
        let firsts: Vec<f64> = now_live.iter().copied().filter_map(first_ok).collect();
        let finals: Vec<f64> = now_live.iter().copied().filter_map(final_ok).collect();
        let back_ok = first_ok(back);
        let survivor_ok = survivor.and_then(first_ok);
        let last = |times: &[f64]| if times.len() == now_live.len() { max(times) } else { None };
        self.put_relative("first_ok_first_node_after_back", min(&firsts), base);
        self.put_relative("first_ok_last_node_after_back", last(&firsts), base);
        self.put_relative("final_ok_last_node_after_back", last(&finals), base);
        self.put_relative("returning_master_ok_after_back", back_ok, base);
        self.put_relative("survivor_ok_after_back", survivor_ok, base);
        self.put_relative("ready_after_back", self.ready(back, base), base);
        for (name, host) in
            [("fail_of_gone_first_after_back", gone), ("fail_of_back_after_back", back)]
        {
            self.put_relative(name, min(&self.fail_times(host, &now_live, base)), base);
        }
        let wins = self.logged_times(base, is_win);
        self.put_relative("won_after_back", wins.first().copied(), base);
        self.put("promotions_after_back", Some(wins.len() as f64));
    }

    // ---- S6 -------------------------------------------------------------------------------------

    pub(super) fn partition(&mut self) {
        self.settle();
        let rest = self.live_without(&[self.victim]);
        let hold = self.setup.hold.unwrap_or(4 * self.setup.node_timeout) as f64;
        self.cut_between(&[self.victim], &rest);
        self.w.run_for(Dur::us(500));
        self.t0 = self.now();
        let t0 = self.t0;
        self.watch_failover(&rest);
        while self.now() < t0 + hold {
            self.sleep(50.0);
        }
        self.evaluate(&rest);
        let victim = self.victim;
        let pfails: Vec<f64> =
            rest.iter().filter_map(|&h| self.first_suspicion(victim, h)).collect();
        self.put_range("minority_pfail_*", &pfails, t0);
        let fail = self.first_state_fail(victim);
        self.put_relative("minority_state_fail", fail, t0);
        self.act(Action::Heal { from: vec![], to: vec![] });
        self.w.run_for(Dur::us(500));
        let base = self.now();
        self.put_relative("heal_at", Some(base), t0);
        let Rejoined { demoted, synced, .. } = self.rejoin(victim, base);
        self.put_relative("demoted_after_heal", demoted, base);
        self.put_relative("in_sync_after_heal", synced, base);
        self.poll_until(|r| r.all_ok(&r.nodes), 20000.0, &[]);
        self.sleep(500.0);
        let ok = self.states(victim, base).iter().rfind(|state| state.is_ok).map(|state| state.at);
        self.put_relative("old_master_state_ok_after_heal", ok, base);
        self.put_fail_cleared("after_heal", base);
        if self.promoted().is_some() {
            let acked = self.write_times(Outcome::Acked);
            self.put_relative("minority_last_ack", acked.last().copied(), t0);
            self.put("writes_acked_after_cut", acked.iter().filter(|t| **t >= t0).count() as f64);
            self.put_lost_writes();
        }
    }

    // ---- S7 -------------------------------------------------------------------------------------

    pub(super) fn validity(&mut self, variant: &str) {
        let replica = self.replicas[0];
        let factor = self.setup.validity_factor.unwrap_or(10);
        let allowed = 10000 + factor * self.setup.node_timeout;
        let too_long = self.setup.hold.unwrap_or(allowed + 2 * self.setup.node_timeout + 3000);
        let hold = if variant == "stale" { too_long } else { allowed / 3 } as f64;
        self.cut_between(&[replica], &[self.victim]);
        let cut = self.now();
        self.sleep((hold - 3000.0).max(100.0));
        self.settle();
        let live = self.live_without(&[self.victim]);
        self.t0 = self.now();
        let t0 = self.t0;
        self.put_relative("cut_at", Some(cut), t0);
        self.kill_node(self.victim);
        if variant == "stale" {
            self.poll_until(|_| false, (self.setup.node_timeout * 4 + 8000) as f64, &live);
        } else {
            self.watch_failover(&live);
        }
        self.sleep(300.0);
        self.evaluate(&live);
        let refusals =
            self.logged_times(t0, |h, f| h == replica && matches!(f, Fact::CantFailover { .. }));
        self.put_relative("refused_first", refusals.first().copied(), t0);
        self.put("refusals_logged", Some(refusals.len() as f64));
        self.put("promoted", f64::from(u8::from(self.promoted().is_some())));
        self.act(Action::Heal { from: vec![], to: vec![] });
        self.sleep(10.0);
        let base = self.restart(self.victim);
        self.put_relative("restart_at", Some(base), t0);
        self.wait_stable(60000.0);
        if variant == "stale" {
            let ok = self.logged_times(base, |_, f| matches!(f, Fact::StateChanged { ok: true }));
            self.put_range("state_ok_*_after_restart", &ok, base);
            self.put_relative("won_after_restart", self.first_logged(base, is_win), base);
        }
    }
}
