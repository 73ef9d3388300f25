//! The timers of a process, and the cron runs that it skips because they have nothing to do.

use super::{Host, Program};
use crate::base::{Dur, SimTime};
use crate::redis::{Timer, server::IdleRuns};
use crate::world::plan::HostModel;

/// One timer of a host.
#[derive(Clone, Copy, Debug)]
pub struct TimerSlot {
    pub timer: Timer,
    pub at: SimTime,
    pub generation: u32,
    pub armed: bool,
}

impl TimerSlot {
    /// Sets the timer and returns its new generation. Events of earlier generations are ignored.
    pub fn arm(&mut self, at: SimTime) -> u32 {
        self.at = at;
        self.armed = true;
        self.generation += 1;
        self.generation
    }

    /// Cancels the timer. Its event stays in the queue but will be ignored.
    pub fn disarm(&mut self) {
        self.armed = false;
        self.generation += 1;
    }
}

/// The timer of `serverCron`, or of `sentinelTimer` in a sentinel.
#[derive(Clone, Copy, Debug, Default)]
pub struct CronTimer {
    pub armed: bool,
    /// The timer's current generation. Queued events from earlier generations are ignored.
    pub generation: u32,
    /// When the next run of the cron is due.
    pub at: SimTime,
    /// The kernel's wake-up latency for the next cron run.
    wake: Dur,
    period: Dur,
    /// The earliest time at which the timer wakes the process for the next cron run. Other input
    /// can wake it sooner.
    pub(in crate::world) wakes_at: SimTime,
    /// When the timer's queued event is due. Any cron runs before that are idle, so they need no
    /// event.
    pub(in crate::world) event_at: SimTime,
    /// Number of upcoming cron runs known to be idle. Only valid until `idle_until`.
    pub(in crate::world) idle_runs: u32,
    idle_until: SimTime,
    /// Number of times the timer has been armed.
    pub(in crate::world) runs: u32,
}

impl CronTimer {
    /// Arms the timer after a cron run that began at `from`. Returns the time at which that run
    /// ended.
    ///
    /// redis: ae.c processTimeEvents @7.0.15
    fn arm(&mut self, from: SimTime, period: Dur, random: u64, model: &HostModel) -> SimTime {
        // Each half of the random number decides one of the two times. The timer is re-armed when
        // the handler returns, so add the handler's run time.
        let end = SimTime(from.0 + model.cron.at(random as u32).0);
        self.at = end + period;
        self.period = period;
        self.wake = model.wake.at((random >> 32) as u32);
        self.wakes_at = self.fires(end, period);
        self.armed = true;
        self.runs += 1;
        end
    }

    /// Returns the time at which the timer fires if the process last polled at `last_poll`. Poll
    /// timeouts are whole milliseconds.
    pub fn due(&self, last_poll: SimTime) -> SimTime {
        self.fires(last_poll, self.at.since(last_poll))
    }

    fn fires(&self, last_poll: SimTime, timeout: Dur) -> SimTime {
        SimTime(last_poll.0 + timeout.ceil_ms().0 + self.wake.0)
    }

    /// Invalidates the timer's events that are already in the queue. Returns the generation for the
    /// next event.
    pub fn renew(&mut self) -> u32 {
        self.generation += 1;
        self.generation
    }
}

impl Host {
    /// Re-arms the cron timer after a cron run that began at `from`.
    pub fn set_cron(&mut self, from: SimTime, period: Dur, model: &HostModel) {
        let random = self.rng.u64();
        self.last_poll = self.cron.arm(from, period, random, model);
        self.cron.event_at = SimTime::MAX;
    }

    /// Returns the time of the next cron run, assuming nothing else wakes the process first. Each
    /// wake-up can shift this time in either direction.
    pub(crate) fn next_run(&self) -> SimTime {
        let has_woken = self.last_poll.0 + self.cron.period.0 != self.cron.at.0;
        if has_woken {
            self.cron.wakes_at.max(self.cron.due(self.last_poll))
        } else {
            self.cron.wakes_at
        }
    }

    /// Counts the idle cron runs up to `now` as done. They still take their random times.
    pub(in crate::world) fn skip_idle_runs(&mut self, now: SimTime, model: &HostModel) {
        let mut next_run = self.next_run();
        if !self.cron.armed || !self.is_reading(next_run) {
            return;
        }
        let Some(Program::Server(server)) = &mut self.program else { return };
        let cron = &mut self.cron;
        let mut last_run = now;
        let mut runs = 0;
        while next_run <= now && next_run < cron.idle_until && runs < cron.idle_runs {
            self.last_poll = cron.arm(next_run, cron.period, self.rng.u64(), model);
            last_run = next_run;
            next_run = cron.wakes_at;
            runs += 1;
        }
        if runs > 0 {
            cron.idle_runs -= runs;
            server.skip_cron_runs(runs, self.clock.read(last_run));
        }
    }

    /// Returns a time before which the cron has no work to do, assuming nothing else happens first.
    pub(in crate::world) fn predict_idle_runs(&mut self) -> SimTime {
        // Skipped runs repeat the timer's period, which is zero for the first run after a load.
        let may_skip = self.skips_idle_runs && self.cron.period > Dur::ZERO;
        let idle = match &mut self.program {
            Some(Program::Server(server)) if may_skip => server.idle_runs(&self.rules),
            _ => IdleRuns::default(),
        };
        self.cron.idle_runs = idle.count;
        self.cron.idle_until = self.clock.earliest_time_at(idle.until);
        let after_runs = self.cron.at + self.cron.period * u64::from(idle.count);
        after_runs.min(self.cron.idle_until)
    }

    /// Returns the index of a timer in `timers`, adding it if necessary.
    pub fn timer_index(&mut self, timer: Timer) -> usize {
        self.timers.iter().position(|t| t.timer == timer).unwrap_or_else(|| {
            self.timers.push(TimerSlot { timer, at: SimTime::MAX, generation: 0, armed: false });
            self.timers.len() - 1
        })
    }

    pub fn timer_mut(&mut self, timer: Timer) -> &mut TimerSlot {
        let i = self.timer_index(timer);
        &mut self.timers[i]
    }
}
