//! The timers of processes. A cron that has nothing to do gets no event; its runs are counted when
//! something else happens to the host.

use super::host::Power;
use super::{Ev, World, turn::First};
use crate::base::{Dur, SimTime};
use crate::redis::Timer;
use crate::trace::{ConnId, HostId};

/// How often to check whether a socket has finished sending its queued data.
const GATE_POLL: Dur = Dur::ms(10);

impl World {
    pub(super) fn arm(&mut self, host: HostId, timer: Timer, from: SimTime, delay: Dur) {
        let h = &mut self.hosts[host];
        let index = h.timer_index(timer);
        let generation = h.timers[index].arm(from + delay);
        self.queue.push(from + delay, Ev::Timer { host, index: index as u8, generation });
    }

    pub(super) fn arm_when_sent(
        &mut self,
        host: HostId,
        timer: Timer,
        from: SimTime,
        delay: Dur,
        conns: Vec<ConnId>,
    ) {
        let sent = conns.iter().map(|&c| self.net.all_sent_at(c, host)).max().unwrap_or_default();
        self.arm(host, timer, from, delay.max(sent.since(from)));
        let gates = &mut self.hosts[host].gates;
        gates.retain(|(t, _)| *t != timer);
        gates.push((timer, conns));
    }

    /// Catches up on the host's idle cron runs and refusals. Must be called before anything else
    /// reads or changes the host's state.
    pub(super) fn catch_up(&mut self, host: HostId) {
        if self.hosts[host].parked.are_connecting() {
            self.catch_up_on_refusals(host);
        }
        let h = &mut self.hosts[host];
        // When several hosts' crons are due at the same time, they run in host order.
        let has_had_its_turn = self.ticking.is_none_or(|ticking| host <= ticking);
        let is_due = h.cron.wakes_at < self.now || h.cron.wakes_at == self.now && has_had_its_turn;
        if is_due && h.cron.idle_runs > 0 {
            h.skip_idle_runs(self.now, &self.plan.host);
        }
    }

    pub(super) fn catch_up_all(&mut self) {
        for host in self.hosts.ids() {
            self.catch_up(host);
        }
    }

    /// Makes every cron run a separate event, even if it has nothing to do.
    pub(super) fn stop_skipping_crons(&mut self) {
        self.unpark_all_links();
        for host in self.hosts.ids() {
            self.catch_up(host);
            self.hosts[host].skips_idle_runs = false;
            self.schedule_cron(host);
        }
    }

    /// Schedules the host's next cron run that could have work to do.
    pub(super) fn schedule_cron(&mut self, host: HostId) {
        let h = &mut self.hosts[host];
        let idle_until = h.predict_idle_runs();
        if idle_until >= h.cron.event_at || !h.cron.armed {
            return;
        }
        // If the process is in a blocking call, its cron may be overdue. Schedule it for now, not
        // for a time in the past.
        let at = idle_until.max(h.next_run()).max(self.now);
        if at < h.cron.event_at {
            h.cron.event_at = at;
            let generation = h.cron.renew();
            self.queue.push_tick(at, host, Ev::Cron { host, generation });
        }
    }

    /// Runs the host's cron if it is due. Each wake-up since the timer was armed can delay the cron
    /// by up to 1 ms, because the event loop sleeps for whole milliseconds.
    pub(super) fn tick(&mut self, host: HostId, generation: u32) {
        let h = &self.hosts[host];
        if !h.cron.armed || h.cron.generation != generation || h.power != Power::Up {
            return;
        }
        self.catch_up(host);
        let at = self.hosts[host].next_run();
        let next_event =
            self.queue.next_time().unwrap_or(SimTime::MAX).min(self.fast_forward_limit);
        if self.plan.host.machine.shortcuts && self.now < at && at < next_event {
            // No other event is due before the next cron run, so skip straight to it, bypassing the
            // queue.
            self.now = at;
            self.catch_up(host);
        }
        let h = &mut self.hosts[host];
        h.cron.event_at = SimTime::MAX;
        if h.next_run() > self.now {
            h.cron.event_at = h.next_run();
            h.cron.idle_runs = 0;
            self.queue.push_tick(h.cron.event_at, host, Ev::Cron { host, generation });
        } else if h.is_reading(self.now) {
            self.turn(host, First::Nothing);
        }
    }

    /// Fires a host's timer, unless it has been re-armed or cancelled.
    pub(super) fn fire_timer(&mut self, host: HostId, index: u8, generation: u32) {
        let h = &self.hosts[host];
        let t = &h.timers[usize::from(index)];
        if !t.armed || t.generation != generation || h.power != Power::Up {
            return;
        }
        let timer = t.timer;
        if !h.gates.is_empty() && self.is_held_back(host, timer) {
            self.queue.push(self.now + GATE_POLL, Ev::Timer { host, index, generation });
            return;
        }
        let h = &self.hosts[host];
        if timer == Timer::SyncIo && h.waits_for.is_some() {
            if h.is_running(self.now) {
                self.blocking_call_timed_out(host);
            }
        } else if h.is_reading(self.now) {
            self.turn(host, First::Nothing);
        }
    }

    /// Returns whether the timer is still waiting for a connection to flush its queued data.
    fn is_held_back(&mut self, host: HostId, timer: Timer) -> bool {
        let gates = &self.hosts[host].gates;
        let Some(i) = gates.iter().position(|(t, _)| *t == timer) else { return false };
        let (_, conns) = &gates[i];
        if conns.iter().any(|&conn| self.unsent_bytes(host, conn) > 0) {
            return true;
        }
        self.hosts[host].gates.swap_remove(i);
        false
    }
}
