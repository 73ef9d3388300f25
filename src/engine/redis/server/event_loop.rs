//! The periodic work of a server: its cron, and the end of each turn of the event loop.

use super::Server;
use super::commands::client::control::Pause;
use super::propagate::get_ack;
use crate::base::Dur;
use crate::redis::bus::Bus;
use crate::redis::{Cx, Effect, Message, Timer};

/// The cron runs at most this often in a second.
const MAX_HZ: u32 = 500;

impl Server {
    /// redis: serverCron @7.0.15
    pub(super) fn cron(&mut self, cx: &mut Cx<'_>) {
        let now = cx.now.ms();
        self.mstime = now;
        self.unixtime = cx.now.unix();
        let exits = self.shutdown_cron(cx);
        if exits || self.loading || self.is_loading_async() {
            return;
        }
        cx.arm(Timer::Cron, Dur::us((1_000_000 / self.conf.hz.clamp(1, MAX_HZ)).into()));
        if self.is_before_duty(now) {
            self.repl.cron_loops += u64::from(self.is_cron_due(1));
        } else {
            self.duty = None;
            self.cron_before_bus(cx, now);
        }
        if self.is_cron_due(10) {
            self.with_bus(cx, Bus::cron);
        }
        if self.duty.is_none() {
            self.cron_after_bus(cx);
        }
        self.cron_loops += 1;
        if self.early_packets.is_some() {
            self.read_early_packets(cx);
        }
    }

    fn cron_before_bus(&mut self, cx: &mut Cx<'_>, now: u64) {
        self.active_expire_cycle(cx);
        self.persist_cron(cx);
        if self.sessions.paused_until.is_some_and(|until| now >= until) {
            self.unpause();
        }
        if self.sessions.client_pause.until_ms.is_some_and(|until| now >= until) {
            self.sessions.client_pause = Pause::default();
            self.resume_postponed();
        }
        // Replication tasks run once a second, and ten times a second during a FAILOVER.
        if self.is_cron_due(if self.repl.failover.is_some() { 10 } else { 1 }) {
            self.replication_cron(cx, now);
        }
    }

    fn replication_cron(&mut self, cx: &mut Cx<'_>, now: u64) {
        let conf = self.conf.clone();
        self.update_failover(cx);
        let apply = self.repl.replica_cron(cx, &conf);
        self.apply_from_master(cx, apply);
        let manual = self.bus.as_ref().is_some_and(|bus| bus.manual.is_running())
            || self.repl.failover.as_ref().is_some_and(|f| f.deadline_ms.is_some());
        let paused = manual && self.is_paused(now);
        let job = self.persist.job();
        self.check_stalled_transfer(cx);
        if self.repl.master_cron(cx, &conf, job, paused) {
            self.fork_for_replicas(cx);
        }
        self.repl.enforce_output_limits(cx, &conf);
        self.refresh_good_replicas(self.unixtime);
    }

    fn cron_after_bus(&mut self, cx: &mut Cx<'_>) {
        if !self.slot_migrations.is_idle() && self.is_cron_due(10) {
            self.jobs_cron(cx);
            self.task_cron(cx);
        }
        if self.is_cron_due(1) {
            self.close_idle_migrate_sockets(cx);
        }
        // Redis checks at least five clients in each cron run. With more clients, it takes about a
        // second to check them all.
        if !self.sessions.key_waits.is_empty()
            && self.is_cron_due(if self.sessions.clients.len() > 5 { 1 } else { 10 })
        {
            self.redirect_key_waits(cx);
        }
    }

    /// Returns whether a task that runs `per_second` times a second is due in this cron run.
    pub(super) fn is_cron_due(&self, per_second: u64) -> bool {
        let period = u64::from(self.conf.hz.clamp(1, MAX_HZ)) / per_second;
        self.cron_loops.is_multiple_of(period.max(1))
    }

    pub(super) fn bus_has_deferred_work(&self) -> bool {
        self.bus.as_ref().is_some_and(|bus| !bus.todo.is_empty())
    }

    /// Ends a turn of the event loop, before the turn's messages are sent.
    ///
    /// redis: beforeSleep @7.0.15
    pub fn before_sleep(&mut self, cx: &mut Cx<'_>) {
        if !self.is_idle() || self.bus_has_deferred_work() {
            self.end_turn(cx);
            self.clean_up_after_replicas();
        }
    }

    /// redis: freeClient @7.0.15
    fn clean_up_after_replicas(&mut self) {
        while let Some(conn) = self.repl.closed_replicas.pop() {
            self.free_client(conn);
        }
        if std::mem::take(&mut self.repl.has_lost_reader_of_dump) {
            self.kill_unneeded_child();
        }
    }

    fn end_turn(&mut self, cx: &mut Cx<'_>) {
        if self.slot_migrations.in_progress {
            self.end_task_turn(cx);
        }
        self.run_deferred_bus_work(cx);
        if self.slot_migrations.in_progress {
            self.end_jobs_turn(cx);
        }
        if self.repl.is_connected()
            && self.repl.has_buffered_stream()
            && !self.has_pause()
            && !self.lazy_free.blocks_master()
        {
            let postponed = self.repl.take_buffered_stream();
            self.apply_from_master(cx, postponed);
        }
        self.end_session_turn(cx);
        if self.migration.is_some() {
            return;
        }
        if self.ask_for_acks && !self.is_paused(cx.now.ms()) {
            self.ask_for_acks = false;
            self.repl.feed_without_db(get_ack());
        }
        if self.repl.failover.is_some() {
            self.update_failover(cx);
        }
        if self.persist.aof.enabled {
            self.flush_aof(cx, false);
        }
        self.repl.open_window(cx, &self.conf);
        if !self.repl.replicas.is_empty() {
            self.write_to_replicas(cx);
        }
        if self.slot_migrations.in_progress {
            self.flush_slot_migrations(cx);
        }
    }

    /// If a bus packet is queued, its socket is writable, so the event loop wakes up again
    /// immediately and runs the bus's deferred work. Otherwise that work waits for the next event.
    fn run_deferred_bus_work(&mut self, cx: &mut Cx<'_>) {
        let mut written = 0;
        while self.bus_has_deferred_work() {
            if written > 0 {
                cx.out.push(Effect::NextTurn);
            }
            self.with_bus(cx, Bus::before_sleep);
            let queued =
                cx.out.iter().filter(|e| matches!(e, Effect::Send(_, Message::Bus(_), _))).count();
            if queued == written {
                break;
            }
            written = queued;
        }
    }

    fn write_to_replicas(&mut self, cx: &mut Cx<'_>) {
        self.repl.flush(|replica, missed| cx.send(replica, missed));
        let replicas = self.repl.replicas.len();
        self.repl.enforce_output_limits(cx, &self.conf);
        if self.repl.replicas.len() < replicas {
            self.refresh_good_replicas(cx.now.unix());
        }
    }
}
