//! S1 to S4: a master dies or pauses, or a replica receives CLUSTER FAILOVER.

use super::{
    HALF_AFTER_SLEEP, KILL, LOGS_BESIDE_TAKEOVER, PROCESSORS, REQUEST, Recorder, Rejoined,
    SERVER_GOES_ON, Test, VIEW, round1,
};
use crate::base::Dur;
use crate::fidelity::script::Script as _;
use crate::redis::tools::clients::Outcome;
use crate::trace::{Fact, HostId};
use crate::world::plan::Action;

impl Recorder<'_> {
    /// S1 and S2.
    pub(super) fn master_dies(&mut self, variant: &str) {
        self.settle();
        let lags = variant == "lag" && self.replicas.len() > 1;
        if lags {
            let i = (self.turn / self.masters.len() as u64) as usize % self.replicas.len();
            self.cut_between(&[self.replicas[i]], &[self.victim]);
            self.sleep(300.0);
        }
        for _ in 0..self.nodes.len() {
            self.spend(VIEW);
        }
        let live = self.live_without(&[self.victim]);
        self.t0 = self.now();
        self.kill_node(self.victim);
        self.watch_failover(&live);
        self.sleep(300.0);
        self.evaluate(&live);
        if lags {
            self.act(Action::Heal { from: vec![], to: vec![] });
            self.sleep(15.0);
        }
        if self.promoted().is_some() {
            self.spend(REQUEST);
            self.put_lost_writes();
        }
        self.read_logs();
        self.sleep(700.0);
        let base = self.restart(self.victim);
        self.put_relative("restart_at", Some(base), self.t0);
        let Rejoined { ready, demoted, synced } = self.rejoin(self.victim, base);
        self.put_relative("ready_after_restart", ready, base);
        self.put_relative("demoted_after_restart", demoted, base);
        self.put_relative("in_sync_after_restart", synced, base);
        self.sleep(500.0);
        self.put_fail_cleared("after_restart", base);
    }

    /// S3.
    pub(super) fn pause(&mut self) {
        self.settle();
        let live = self.live_without(&[self.victim]);
        let hold = self.setup.hold.unwrap_or(2 * self.setup.node_timeout + 3000) as f64;
        self.t0 = self.now();
        let name = self.name(self.victim);
        self.act(Action::Pause { node: name.clone() });
        self.watch_failover(&live);
        self.evaluate(&live);
        let rest = (self.t0 + hold - self.now()).max(200.0);
        self.sleep(rest);
        let base = self.now();
        let unanswered = self.writes().iter().filter(|write| write.done.is_none()).count();
        let queued = self.writer.is_some().then_some(unanswered);
        self.act(Action::Resume { node: name });
        self.put_relative("cont_at", Some(base), self.t0);
        let Rejoined { demoted, synced, .. } = self.rejoin(self.victim, base);
        self.put_relative("demoted_after_cont", demoted, base);
        self.put_relative("in_sync_after_cont", synced, base);
        self.sleep(500.0);
        self.put_fail_cleared("after_cont", base);
        if self.promoted().is_some() {
            let late = self.write_times(Outcome::Acked).into_iter().filter(|t| *t >= base).count();
            self.put("writes_queued_at_cont", queued.map(|q| q as f64));
            self.put("writes_acked_after_cont", late as f64);
            self.put_lost_writes();
        }
    }

    /// S4.
    pub(super) fn manual(&mut self, variant: &str) {
        self.settle();
        let replica = self.replicas[0];
        let live = self.live_without(&[self.victim]);
        let killed = (variant != "manual").then(|| self.now());
        if killed.is_some() {
            self.kill_node(self.victim);
            self.spend(KILL);
            self.sleep(self.setup.lead as f64);
        }
        self.send_failover(replica, variant);
        self.put_relative("reply_ms", Some(self.now()), self.t0);
        let watchers = if killed.is_some() { live.clone() } else { self.nodes.clone() };
        self.watch_failover(&watchers);
        self.sleep(300.0);
        self.evaluate(&live);
        let t0 = self.t0;
        let user = self
            .first_logged(t0, |h, f| h == replica && matches!(f, Fact::ManualAccepted { .. }))
            .or_else(|| {
                self.first_logged(t0, |h, f| h == replica && matches!(f, Fact::TakingOver))
            });
        self.put_relative("user_request_logged", user, t0);
        if variant == "manual" {
            self.measure_handover(replica);
        }
        self.put_lost_writes();
        if let Some(at) = killed {
            self.put_relative("killed_at", Some(at), t0);
            self.sleep(700.0);
            let base = self.restart(self.victim);
            let synced = self.rejoin(self.victim, base).synced;
            self.put_relative("in_sync_after_restart", synced, base);
        }
    }

    /// Starts the measurement, sends CLUSTER FAILOVER, and waits for the reply.
    fn send_failover(&mut self, replica: HostId, variant: &str) {
        let words: &[&str] = match variant {
            "force" => &["CLUSTER", "FAILOVER", "FORCE"],
            "takeover" => &["CLUSTER", "FAILOVER", "TAKEOVER"],
            _ => &["CLUSTER", "FAILOVER"],
        };
        if variant == "takeover" {
            self.next_log_read = Some(LOGS_BESIDE_TAKEOVER.draw(&mut self.rng));
        }
        self.t0 = self.now();
        self.spend(HALF_AFTER_SLEEP);
        // The reply wakes the script, which either preempts the node until the logs have been read,
        // or runs in parallel while the node writes to the bus.
        let back = HALF_AFTER_SLEEP.draw(&mut self.rng);
        let beside = self.rng.below(PROCESSORS) == 0;
        self.shares_processor = Some((replica, beside));
        let reads = match self.next_log_read {
            Some(reads) if beside => back + reads,
            _ => Dur::ZERO,
        };
        let answered = self.w.command_from_local_process(replica, words, reads);
        // With TAKEOVER, the node saves nodes.conf before it replies.
        self.w.run_until(answered);
        self.w.run_for(back);
        if !beside && variant != "force" {
            let later = SERVER_GOES_ON.draw(&mut self.rng);
            self.hold_clients(later);
            self.w.run_for(later);
        }
    }

    /// Waits until the old master is in sync, and records the steps of its handover.
    fn measure_handover(&mut self, replica: HostId) {
        let t0 = self.t0;
        let victim = self.victim;
        let steps: [(&str, HostId, Test); 4] = [
            ("master_got_request", victim, |f| matches!(f, Fact::ManualRequested { .. })),
            ("replica_got_offset", replica, |f| matches!(f, Fact::ManualOffset { .. })),
            ("replica_caught_up", replica, |f| matches!(f, Fact::ManualReady)),
            ("old_master_demoted", victim, |f| matches!(f, Fact::Reconfigured { .. })),
        ];
        for (name, host, is_it) in steps {
            self.put_relative(name, self.first_logged(t0, |h, f| h == host && is_it(f)), t0);
        }
        let synced = self.rejoin(victim, t0).synced;
        self.put_relative("old_master_in_sync", synced, t0);
        let last_ok = self.write_times(Outcome::Acked).last().copied();
        let first_bad = self.write_times(Outcome::Refused).first().copied();
        self.put_relative("old_master_last_ack", last_ok, t0);
        self.put_relative("old_master_first_moved", first_bad, t0);
        let served = self.m.get("slots_served").copied().flatten();
        if let (Some(served), Some(ok), Some(_)) = (served, last_ok, first_bad) {
            self.put("writes_blocked_ms", Some(round1(served - round1(ok - t0))));
        }
    }
}
