//! The Sentinel recorder's scenarios, T1 to T10. All pauses and timeouts are the script's, in
//! seconds.

use super::Recorder;
use crate::fidelity::script::Script as _;
use crate::fidelity::sentinel::{setup::GROUP, writers};
use engine::base::Address;
use engine::base::{Dur, Quantiles};
use engine::redis::{Addr, tools::clients::sentinel::Preset};
use engine::resp::Value;
use engine::trace::{HostId, sentinel::Kind};
use engine::world::plan::Action;
use lab::round1;

/// The length of the partition in T6.
const PARTITION_MS: f64 = 15_000.0;
/// The time for which a resumed sentinel occupies the script's processor. That was noticeable in 3
/// of 6 measurements.
const RESUME: Quantiles = Quantiles::new(40, 300, 800, 1500, 3000);

impl Recorder<'_> {
    pub(super) fn run_scenario(&mut self) {
        match self.setup.scenario.as_str() {
            "T1" => self.kill_master(),
            "T2" => self.five_sentinels(),
            "T3" => self.stop_master(),
            "T4" => self.manual(),
            "T5" => self.two_sentinels(),
            "T6" => self.partition(),
            "T7" => self.replica_selection(),
            "T8" => self.replica_dies(),
            "T9" => self.fast_restart(),
            _ => self.tilt(),
        }
    }

    /// T1: kills the master. In the `return` variant, the master is restarted after the failover.
    fn kill_master(&mut self) {
        self.add_resolving_client();
        self.sleep_secs(1.0);
        self.mark_fault_time();
        self.kill(self.master);
        self.wait_switch(self.knobs.down_after as f64 / 1000.0 + 60.0);
        self.sleep_secs(1.0);
        if self.variant == "return" {
            self.sleep_secs(1.0);
            self.mark("restart");
            self.exec(self.master);
            self.wait_synced(self.master, 60.0);
            self.sleep_secs(0.5);
        }
        self.finish(self.current_master());
    }

    /// T2: kills the master of a deployment with five sentinels. In the variant `nomajority`, three
    /// of them are killed first.
    fn five_sentinels(&mut self) {
        self.add_resolving_client();
        let dead = self.random_sentinels(if self.variant == "nomajority" { 3 } else { 0 });
        for &sentinel in &dead {
            self.kill(sentinel);
        }
        self.sleep_secs(if dead.is_empty() { 1.0 } else { 3.0 });
        self.mark_fault_time();
        self.kill(self.master);
        if !dead.is_empty() {
            self.expect_no_failover(48.0);
            return;
        }
        self.wait_switch(60.0);
        self.sleep_secs(1.5);
        self.finish(self.current_master());
    }

    /// T3: pauses the master for 3, 6 or 15 seconds, depending on the variant.
    fn stop_master(&mut self) {
        let time = match self.variant.as_str() {
            "stop3" => 3.0,
            "stop15" => 15.0,
            _ => 6.0,
        };
        self.add_resolving_client();
        self.add_sticky_client("sticky", 1);
        self.add_sticky_client("stickypipe", 10_000);
        self.sleep_secs(1.0);
        self.mark_fault_time();
        let node = self.name(self.master);
        self.act(Action::Pause { node: node.clone() });
        self.sleep_until_secs(time);
        self.mark("cont");
        self.act(Action::Resume { node });
        self.read_queued_replies();
        self.wait_switch(30.0);
        self.wait_synced(self.master, 60.0);
        self.sleep_secs(1.0);
        self.finish(self.current_master());
    }

    /// T4: sends SENTINEL FAILOVER to a random sentinel.
    fn manual(&mut self) {
        self.add_resolving_client();
        self.add_sticky_client("sticky", 1);
        self.sleep_secs(1.0);
        let sentinel = self.random_sentinels(1)[0];
        self.spend_on_commands(1);
        self.mark_fault_time();
        // Account for the time that the command takes to reach the sentinel.
        self.w.run_for(Dur::us(100 + u64::from(self.rng.below(150))));
        self.w.ask(sentinel, &["SENTINEL", "FAILOVER", GROUP]);
        let second = self.w.ask(sentinel, &["SENTINEL", "FAILOVER", GROUP]);
        debug_assert!(
            second.is_none_or(|reply| reply == Value::error("INPROG Failover already in progress"))
        );
        self.wait_switch(30.0);
        self.wait_synced(self.master, 60.0);
        self.sleep_secs(1.0);
        self.finish(self.current_master());
    }

    /// T5: kills the master and one of two sentinels.
    fn two_sentinels(&mut self) {
        self.add_resolving_client();
        self.sleep_secs(1.0);
        let sentinel = self.random_sentinels(1)[0];
        self.mark_fault_time();
        self.kill(self.master);
        self.kill(sentinel);
        self.expect_no_failover(48.0);
    }

    /// T6: isolates the master together with one client for 15 s.
    fn partition(&mut self) {
        let majority = self.add_writer("w", Preset::Resolve, 1, Address::v4(127, 0, 2, 102));
        let minority = self.add_writer("minority", Preset::Sticky, 1, Address::v4(127, 0, 2, 101));
        self.sleep_secs(1.0);
        self.mark_fault_time();
        let rest = [&self.replicas[..], &self.sentinels, &[majority]].concat();
        self.cut_between(&[self.master, minority], &rest);
        self.sleep_until_secs(PARTITION_MS / 1000.0);
        self.mark("heal");
        self.heal_network();
        self.wait_synced(self.master, 90.0);
        self.sleep_secs(1.0);
        self.finish(self.current_master());

        let client = self.w.sentinel_client(minority);
        let acks = client.map(|client| writers::ack_times(client, self.t0)).unwrap_or_default();
        let (before, after): (Vec<f64>, Vec<f64>) =
            acks.into_iter().partition(|&ms| ms < PARTITION_MS);
        self.put("minority_last_ack_before_heal", before.last().copied().map(round1));
        self.put("minority_acks_after_heal", after.len() as f64);
    }

    /// T7: kills the master, to find out which replica is promoted.
    fn replica_selection(&mut self) {
        if self.variant != "tie" {
            self.add_resolving_client();
        }
        self.sleep_secs(1.0);
        let run_id = |&replica: &HostId| self.w.server(replica).map(|server| server.run_id);
        let with_smallest_id = self.replicas.iter().copied().min_by_key(run_id);
        let with_low_priority = self.replicas.get(1).copied();
        let laggard = match self.variant.as_str() {
            "offset" => with_smallest_id,
            "lowprio_lagging" => with_low_priority,
            _ => None,
        };
        if let Some(laggard) = laggard {
            self.cut_between(&[self.master], &[laggard]);
            // Wait until every sentinel has sent INFO again, which it does every 10 s.
            self.sleep_secs(11.5);
        }
        self.spend_on_commands(self.replicas.len());
        self.mark_fault_time();
        self.kill(self.master);
        if self.variant == "allprio0" {
            self.expect_no_failover(30.0);
            return;
        }
        self.wait_switch(40.0);
        self.sleep_secs(1.5);
        let extracted = self.finish(self.current_master());
        let expected = match self.variant.as_str() {
            "offset" => self.replicas.iter().copied().find(|&replica| Some(replica) != laggard),
            "tie" => with_smallest_id,
            _ => with_low_priority,
        };
        let expected = expected.map(|replica| self.name(replica));
        self.put("chosen_as_expected", f64::from(extracted.promoted == expected));
    }

    /// T8: kills the selected replica during the failover.
    fn replica_dies(&mut self) {
        self.add_resolving_client();
        self.sleep_secs(1.0);
        let kind = if self.variant == "at_selected" { Kind::Selected } else { Kind::WaitPromotion };
        self.mark_fault_time();
        self.kill(self.master);
        if let Some(event) = self.wait_event(kind, 40.0) {
            let at = event.about.map(|about| Addr::from(about.at));
            let selected = self.replicas.iter().find(|&&replica| Some(self.addr(replica)) == at);
            if let Some(&victim) = selected {
                self.kill(victim);
            }
        }
        self.wait_switch(70.0);
        self.sleep_secs(1.5);
        self.finish(self.current_master());
    }

    /// T9: restarts the master 300 ms after it stopped.
    fn fast_restart(&mut self) {
        self.add_resolving_client();
        self.sleep_secs(2.0);
        self.spend_on_commands(self.replicas.len() + 1);
        self.mark_fault_time();
        if self.variant == "rdb_shutdown" {
            self.shut_down_master();
        } else {
            self.kill(self.master);
        }
        self.reap();
        self.sleep_secs(0.3);
        self.mark("restart");
        self.exec(self.master);
        self.poll_until(10.0, 0.02, |recorder| {
            recorder.w.server(recorder.master).is_some_and(|master| !master.loading)
        });
        self.wait_for_resyncs();
        // Long enough for the sentinels to see the new run id in INFO.
        self.sleep_secs(12.0);
        self.put_failover_happened();
        self.finish(self.current_master());

        let mut reboots = self.events();
        reboots.retain(|line| line.text.starts_with("+reboot"));
        if let (Some(first), Some(last)) = (reboots.first(), reboots.last()) {
            self.put("reboot_first", first.ms);
            self.put("reboot_last", last.ms);
        }
    }

    fn shut_down_master(&mut self) {
        self.w.ask(self.master, &["SHUTDOWN", "SAVE"]);
        let end = self.now() + 5000.0;
        while self.w.server(self.master).is_some() && self.now() < end {
            self.w.run_for(Dur::us(200));
        }
    }

    /// Waits until all replicas are in sync with a master that has just restarted. What they report
    /// in the first 300 ms does not count.
    fn wait_for_resyncs(&mut self) {
        let master_ready_ms = round1(self.elapsed_ms());
        let mut waiting = self.replicas.clone();
        let end = self.now() + 20_000.0;
        while !waiting.is_empty() && self.now() < end {
            for replica in self.replicas.clone() {
                self.spend_on_commands(1);
                let offset =
                    self.w.server(replica).map_or(0, |server| server.repl.announced_offset());
                let counts = master_ready_ms < self.elapsed_ms() - 300.0;
                if counts && self.is_in_sync(replica) && offset > 0 {
                    waiting.retain(|&other| other != replica);
                }
            }
            self.sleep_secs(0.05);
        }
    }

    /// T10: pauses one or two sentinels for 5 s. In some variants, the master is killed afterwards.
    fn tilt(&mut self) {
        self.add_resolving_client();
        self.sleep_secs(1.0);
        let stopped = self.random_sentinels(if self.variant == "two_kill" { 2 } else { 1 });
        self.mark_fault_time();
        for &sentinel in &stopped {
            self.act(Action::Pause { node: self.name(sentinel) });
        }
        self.sleep_until_secs(5.0);
        self.mark("cont");
        for &sentinel in &stopped {
            self.act(Action::Resume { node: self.name(sentinel) });
            self.w.run_for(RESUME.draw(&mut self.rng));
        }
        if self.variant == "one" {
            self.sleep_secs(36.5);
        } else {
            self.sleep_secs(1.0);
            self.mark("master_killed");
            self.kill(self.master);
            self.wait_switch(60.0);
            self.sleep_until_secs(37.0);
        }
        self.finish(self.current_master());

        self.put_since_mark("cont", "d_cont_to", &["tilt_first", "tilt_end_first"]);
        if let Some(begin) = self.recorded("tilt_first")
            && let Some(end) = self.recorded("tilt_end_first")
        {
            self.put("d_tilt_length", round1(end - begin));
        }
        let failover = [
            "leader_try",
            "leader_elected",
            "leader_switch",
            "sdown_first",
            "odown_first",
            "switch_last",
            "first_write_new_master",
        ];
        self.put_since_mark("master_killed", "d_kill_to", &failover);
    }

    /// Records these times again under a prefix, as the ms since a mark, if the trial has it.
    fn put_since_mark(&mut self, mark: &str, prefix: &str, names: &[&str]) {
        let Some(&marked) = self.marks.get(mark) else { return };
        for name in names {
            if let Some(at) = self.recorded(name) {
                self.put(format!("{prefix}_{name}"), round1(at - marked));
            }
        }
    }
}
