//! S1 to S4: a master dies or pauses, or a replica receives CLUSTER FAILOVER.

use super::polling::Rejoined;
use super::timing::{HALF_AFTER_SLEEP, LOGS_BESIDE_TAKEOVER, REQUEST, SERVER_GOES_ON, VIEW};
use super::{FactFilter, Recorder, round1};
use crate::fidelity::script::{KILL, Script as _};
use engine::base::Dur;
use engine::redis::tools::clients::Outcome;
use engine::trace::{Fact, HostId};
use engine::world::plan::Action;

/// The option of CLUSTER FAILOVER.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FailoverMode {
    Plain,
    Force,
    Takeover,
}

impl FailoverMode {
    fn of_variant(variant: &str) -> FailoverMode {
        match variant {
            "force" => FailoverMode::Force,
            "takeover" => FailoverMode::Takeover,
            _ => FailoverMode::Plain,
        }
    }

    fn command(self) -> &'static [&'static str] {
        match self {
            FailoverMode::Plain => &["CLUSTER", "FAILOVER"],
            FailoverMode::Force => &["CLUSTER", "FAILOVER", "FORCE"],
            FailoverMode::Takeover => &["CLUSTER", "FAILOVER", "TAKEOVER"],
        }
    }
}

impl Recorder<'_> {
    /// S1 and S2: kills a master, and restarts it after the failover. In the variant `lag`, one of
    /// its replicas is cut off from it first.
    pub(super) fn master_dies(&mut self, variant: &str) {
        self.settle();
        let has_laggard = variant == "lag" && self.replicas.len() > 1;
        if has_laggard {
            let laggard = (self.turn / self.masters.len() as u64) as usize % self.replicas.len();
            self.cut_between(&[self.replicas[laggard]], &[self.victim]);
            self.sleep_ms(300.0);
        }
        for _ in 0..self.nodes.len() {
            self.spend(VIEW);
        }
        let live = self.live_without(&[self.victim]);
        self.start_clock();
        self.kill_node(self.victim);
        self.watch_failover(&live);
        self.sleep_ms(300.0);
        self.evaluate(&live);
        if has_laggard {
            self.heal_network();
            self.sleep_ms(15.0);
        }
        if self.promoted().is_some() {
            self.spend(REQUEST);
            self.put_lost_writes();
        }
        self.read_logs();
        self.sleep_ms(700.0);
        let restarted_at = self.restart(self.victim);
        self.put_relative("restart_at", Some(restarted_at), self.t0);
        let Rejoined { ready, demoted, synced } = self.rejoin(self.victim, restarted_at);
        self.put_relative("ready_after_restart", ready, restarted_at);
        self.put_relative("demoted_after_restart", demoted, restarted_at);
        self.put_relative("in_sync_after_restart", synced, restarted_at);
        self.sleep_ms(500.0);
        self.put_fail_cleared("after_restart", restarted_at);
    }

    /// S3: freezes a master until after its failover.
    pub(super) fn pause(&mut self) {
        self.settle();
        let live = self.live_without(&[self.victim]);
        let hold = self.setup.hold.unwrap_or(2 * self.setup.node_timeout + 3000) as f64;
        self.start_clock();
        let name = self.name(self.victim);
        self.act(Action::Pause { node: name.clone() });
        self.watch_failover(&live);
        self.evaluate(&live);
        let rest = (self.t0 + hold - self.now()).max(200.0);
        self.sleep_ms(rest);
        let resumed_at = self.now();
        let unanswered = self.writes().iter().filter(|write| write.done.is_none()).count();
        let queued = self.writer.is_some().then_some(unanswered);
        self.act(Action::Resume { node: name });
        self.put_relative("cont_at", Some(resumed_at), self.t0);
        let Rejoined { demoted, synced, .. } = self.rejoin(self.victim, resumed_at);
        self.put_relative("demoted_after_cont", demoted, resumed_at);
        self.put_relative("in_sync_after_cont", synced, resumed_at);
        self.sleep_ms(500.0);
        self.put_fail_cleared("after_cont", resumed_at);
        if self.promoted().is_some() {
            let late =
                self.write_times(Outcome::Acked).into_iter().filter(|at| *at >= resumed_at).count();
            self.put("writes_queued_at_cont", queued.map(|count| count as f64));
            self.put("writes_acked_after_cont", late as f64);
            self.put_lost_writes();
        }
    }

    /// S4: sends CLUSTER FAILOVER to a replica. Only in the variant `manual` is its master alive.
    pub(super) fn manual(&mut self, variant: &str) {
        self.settle();
        let replica = self.replicas[0];
        if variant == "manual" {
            self.measure_manual_failover(replica, FailoverMode::Plain, &self.nodes.clone());
            self.measure_handover(replica);
            self.put_lost_writes();
        } else {
            self.replace_dead_master(replica, FailoverMode::of_variant(variant));
        }
    }

    fn replace_dead_master(&mut self, replica: HostId, mode: FailoverMode) {
        let killed_at = self.now();
        self.kill_node(self.victim);
        self.spend(KILL);
        self.sleep_ms(self.setup.lead as f64);
        self.measure_manual_failover(replica, mode, &self.live_without(&[self.victim]));
        self.put_lost_writes();
        self.put_relative("killed_at", Some(killed_at), self.t0);
        self.sleep_ms(700.0);
        let restarted_at = self.restart(self.victim);
        let synced = self.rejoin(self.victim, restarted_at).synced;
        self.put_relative("in_sync_after_restart", synced, restarted_at);
    }

    /// Asks for a failover, and waits until all `observers` have seen it.
    fn measure_manual_failover(
        &mut self,
        replica: HostId,
        mode: FailoverMode,
        observers: &[HostId],
    ) {
        let t0 = self.start_clock();
        self.send_failover(replica, mode);
        self.put_relative("reply_ms", Some(self.now()), t0);
        self.watch_failover(observers);
        self.sleep_ms(300.0);
        self.evaluate(&self.live_without(&[self.victim]));
        let accepted = self
            .first_logged_by(replica, t0, |fact| matches!(fact, Fact::ManualAccepted { .. }))
            .or_else(|| self.first_logged_by(replica, t0, |fact| matches!(fact, Fact::TakingOver)));
        self.put_relative("user_request_logged", accepted, t0);
    }

    /// Sends CLUSTER FAILOVER, and waits for the reply.
    fn send_failover(&mut self, replica: HostId, mode: FailoverMode) {
        if mode == FailoverMode::Takeover {
            self.next_log_read = Some(LOGS_BESIDE_TAKEOVER.draw(&mut self.rng));
        }
        self.spend(HALF_AFTER_SLEEP);
        // The reply wakes the script, which either preempts the node until the logs have been read,
        // or runs in parallel while the node writes to the bus.
        let reply_time = HALF_AFTER_SLEEP.draw(&mut self.rng);
        let placement = self.draw_placement(replica);
        self.pinned = Some(placement);
        let preempted_for = match self.next_log_read {
            Some(log_read) if placement.is_beside_script => reply_time + log_read,
            _ => Dur::ZERO,
        };
        let answered = self.w.command_from_local_process(replica, mode.command(), preempted_for);
        // With TAKEOVER, the node saves nodes.conf before it replies.
        self.w.run_until(answered);
        self.w.run_for(reply_time);
        if !placement.is_beside_script && mode != FailoverMode::Force {
            let later = SERVER_GOES_ON.draw(&mut self.rng);
            self.hold_clients(later);
            self.w.run_for(later);
        }
    }

    /// Waits until the old master is in sync, and records the steps of its handover.
    fn measure_handover(&mut self, replica: HostId) {
        let t0 = self.t0;
        let victim = self.victim;
        self.put_logged("master_got_request", victim, |fact| {
            matches!(fact, Fact::ManualRequested { .. })
        });
        self.put_logged("replica_got_offset", replica, |fact| {
            matches!(fact, Fact::ManualOffset { .. })
        });
        self.put_logged("replica_caught_up", replica, |fact| matches!(fact, Fact::ManualReady));
        self.put_logged("old_master_demoted", victim, |fact| {
            matches!(fact, Fact::Reconfigured { .. })
        });
        let synced = self.rejoin(victim, t0).synced;
        self.put_relative("old_master_in_sync", synced, t0);
        let last_ack = self.write_times(Outcome::Acked).last().copied();
        let first_refusal = self.write_times(Outcome::Refused).first().copied();
        self.put_relative("old_master_last_ack", last_ack, t0);
        self.put_relative("old_master_first_moved", first_refusal, t0);
        if let Some(served) = self.recorded("slots_served")
            && let Some(last_ack) = last_ack
            && first_refusal.is_some()
        {
            self.put("writes_blocked_ms", round1(served - round1(last_ack - t0)));
        }
    }

    /// Records when a node first logged a fact, in ms since the fault.
    fn put_logged(&mut self, name: &str, node: HostId, pick: FactFilter) {
        self.put_relative(name, self.first_logged_by(node, self.t0, pick), self.t0);
    }
}
