//! S5 to S7: too few masters for a majority, an isolated master, and a replica with stale data.

use super::polling::Rejoined;
use super::{FactFilter, Recorder, WAIT_LIMIT_MS, is_win, max, min};
use crate::fidelity::script::Script as _;
use engine::base::Dur;
use engine::redis::tools::clients::Outcome;
use engine::trace::{Fact, HostId};

/// The defaults of `repl-ping-replica-period` and `cluster-replica-validity-factor`, which limit
/// the age of a candidate's data.
const REPL_PING_PERIOD_MS: u64 = 10_000;
const DEFAULT_VALIDITY_FACTOR: u64 = 10;

impl Recorder<'_> {
    /// S5: kills half of the masters, rounded up, and later restarts one of them.
    pub(super) fn no_majority(&mut self) {
        self.start_probers();
        self.wait_before_fault();
        let count = self.masters.len();
        let start = self.masters.iter().position(|&master| master == self.victim).unwrap_or(0);
        let to_kill = count.div_ceil(2);
        let down: Vec<HostId> = (0..to_kill).map(|i| self.masters[(start + i) % count]).collect();
        let survivor = self.masters.iter().copied().find(|master| !down.contains(master));
        let live = self.live_without(&down);
        let hold = self.setup.hold.unwrap_or(4 * self.setup.node_timeout) as f64;
        self.start_clock();
        for &master in &down {
            self.kill_node(master);
        }
        self.hold_fault(hold);
        self.put_outage(&down, &live, survivor);
        self.restore_majority(&down, &live, survivor);
        for master in down {
            if self.w.server(master).is_none() {
                self.restart(master);
            }
        }
    }

    fn put_outage(&mut self, down: &[HostId], live: &[HostId], survivor: Option<HostId>) {
        let t0 = self.t0;
        for (number, &master) in (1..).zip(down) {
            let pfails = self.suspicion_times(master, live);
            self.put_range(&format!("pfail_*_{number}"), &pfails, t0);
        }
        self.put_count("fail_marked_while_down", |fact| {
            matches!(fact, Fact::FailQuorum { .. } | Fact::FailMessage { .. })
        });
        self.put_count("elections_while_down", |fact| matches!(fact, Fact::ElectionStarted { .. }));
        self.put_count("promotions_while_down", |fact| matches!(fact, Fact::ElectionWon { .. }));
        let state_fails =
            Vec::from_iter(live.iter().filter_map(|&node| self.first_state_fail(node)));
        self.put_range("state_fail_*", &state_fails, t0);
        if let Some(survivor) = survivor.filter(|survivor| self.probers.contains_key(survivor)) {
            let stop = self.first_write_failure(survivor, t0);
            self.put_relative("survivor_stops_writes", stop, t0);
        }
    }

    /// Records how often any node has logged a fact since the fault.
    fn put_count(&mut self, name: &str, pick: FactFilter) {
        let count = self.find_logged(self.t0, |_, fact| pick(fact)).len();
        self.put(name, count as f64);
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
        let live = [live, &[back]].concat();
        let limit = (6 * self.setup.node_timeout + 10_000) as f64;
        self.poll_until(|recorder| recorder.has_recovered(&live, base), limit, &[]);
        self.sleep_ms(500.0);

        self.put_return_to_ok(&live, base);
        let survivor_ok = survivor.and_then(|survivor| self.first_state_ok(survivor, base));
        self.put_relative("survivor_ok_after_back", survivor_ok, base);
        self.put_relative("returning_master_ok_after_back", self.first_state_ok(back, base), base);
        self.put_relative("ready_after_back", self.ready(back, base), base);
        let gone_failed = min(&self.fail_times(gone, &live, base));
        let back_failed = min(&self.fail_times(back, &live, base));
        self.put_relative("fail_of_gone_first_after_back", gone_failed, base);
        self.put_relative("fail_of_back_after_back", back_failed, base);
        let wins = self.logged_times(base, is_win);
        self.put_relative("won_after_back", wins.first().copied(), base);
        self.put("promotions_after_back", wins.len() as f64);
    }

    /// Records when the `live` nodes reported `ok` again after a master came back at `base`.
    fn put_return_to_ok(&mut self, live: &[HostId], base: f64) {
        let firsts =
            Vec::from_iter(live.iter().filter_map(|&node| self.first_state_ok(node, base)));
        let finals =
            Vec::from_iter(live.iter().filter_map(|&node| self.final_state_ok(node, base)));
        let last_of_all = |times: &[f64]| if times.len() == live.len() { max(times) } else { None };
        self.put_relative("first_ok_first_node_after_back", min(&firsts), base);
        self.put_relative("first_ok_last_node_after_back", last_of_all(&firsts), base);
        self.put_relative("final_ok_last_node_after_back", last_of_all(&finals), base);
    }

    /// S6: cuts a master off from all other nodes, and later heals the network.
    pub(super) fn partition(&mut self) {
        self.settle();
        let rest = self.live_without(&[self.victim]);
        let hold = self.setup.hold.unwrap_or(4 * self.setup.node_timeout) as f64;
        self.cut_between(&[self.victim], &rest);
        self.w.run_for(Dur::us(500));
        let t0 = self.start_clock();
        self.watch_failover(&rest);
        self.hold_fault(hold);
        self.evaluate(&rest);
        let victim = self.victim;
        let pfails: Vec<f64> =
            rest.iter().filter_map(|&node| self.first_suspicion(victim, node)).collect();
        self.put_range("minority_pfail_*", &pfails, t0);
        let fail = self.first_state_fail(victim);
        self.put_relative("minority_state_fail", fail, t0);
        self.heal_partition();
    }

    fn heal_partition(&mut self) {
        let t0 = self.t0;
        let victim = self.victim;
        self.heal_network();
        self.w.run_for(Dur::us(500));
        let healed_at = self.now();
        self.put_relative("heal_at", Some(healed_at), t0);
        let Rejoined { demoted, synced, .. } = self.rejoin(victim, healed_at);
        self.put_relative("demoted_after_heal", demoted, healed_at);
        self.put_relative("in_sync_after_heal", synced, healed_at);
        self.poll_until(|recorder| recorder.all_ok(&recorder.nodes), 20_000.0, &[]);
        self.sleep_ms(500.0);
        let ok =
            self.states(victim, healed_at).iter().rfind(|state| state.is_ok).map(|state| state.at);
        self.put_relative("old_master_state_ok_after_heal", ok, healed_at);
        self.put_fail_cleared("after_heal", healed_at);
        if self.promoted().is_some() {
            let acked = self.write_times(Outcome::Acked);
            self.put_relative("minority_last_ack", acked.last().copied(), t0);
            self.put("writes_acked_after_cut", acked.iter().filter(|at| **at >= t0).count() as f64);
            self.put_lost_writes();
        }
    }

    /// S7: cuts a replica off from its master, and then kills the master. In the variant `stale`,
    /// the cut lasts for so long that the replica may not take over.
    pub(super) fn validity(&mut self, variant: &str) {
        let is_stale = variant == "stale";
        let replica = self.replicas[0];
        let factor = self.setup.validity_factor.unwrap_or(DEFAULT_VALIDITY_FACTOR);
        let allowed = REPL_PING_PERIOD_MS + factor * self.setup.node_timeout;
        let too_long = self.setup.hold.unwrap_or(allowed + 2 * self.setup.node_timeout + 3000);
        let hold = if is_stale { too_long } else { allowed / 3 };
        self.cut_between(&[replica], &[self.victim]);
        let cut = self.now();
        self.sleep_ms((hold as f64 - 3000.0).max(100.0));
        self.settle();
        let live = self.live_without(&[self.victim]);
        let t0 = self.start_clock();
        self.put_relative("cut_at", Some(cut), t0);
        self.kill_node(self.victim);
        if is_stale {
            self.poll_until(|_| false, (self.setup.node_timeout * 4 + 8000) as f64, &live);
        } else {
            self.watch_failover(&live);
        }
        self.sleep_ms(300.0);
        self.evaluate(&live);
        let refusals = self.logged_times(t0, |host, fact| {
            host == replica && matches!(fact, Fact::CantFailover { .. })
        });
        self.put_relative("refused_first", refusals.first().copied(), t0);
        self.put("refusals_logged", refusals.len() as f64);
        self.put("promoted", f64::from(self.promoted().is_some()));
        self.heal_network();
        self.sleep_ms(10.0);
        let restarted_at = self.restart(self.victim);
        self.put_relative("restart_at", Some(restarted_at), t0);
        self.wait_stable(WAIT_LIMIT_MS);
        if is_stale {
            let ok = self.logged_times(restarted_at, |_, fact| {
                matches!(fact, Fact::StateChanged { ok: true })
            });
            self.put_range("state_ok_*_after_restart", &ok, restarted_at);
            self.put_relative(
                "won_after_restart",
                self.first_logged(restarted_at, is_win),
                restarted_at,
            );
        }
    }
}
