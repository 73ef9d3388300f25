//! One host: a process with its program, timers, clock, disk and pending input.

mod clock;
mod program;

use std::{net::Ipv4Addr, sync::Arc};

use super::inbox::Inbox;
use super::parking::ParkedLinks;
use super::plan::{HostModel, Place};
use super::real::RealHost;
use crate::base::{Address, Dur, Rng, SimTime};
use crate::redis::{
    Disk, Effect, Rdb, Refused, Timer, rules::Rules, sentinel::Sentinel, server::IdleRuns,
    server::Server, tools::clients::Client,
};
use crate::trace::{ConnId, FactId};

pub use self::clock::Clock;
pub use self::program::Program;

/// The state of a machine and its process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Power {
    /// The machine is off. Connection attempts time out.
    Off,
    /// The process is not running. Connections are refused.
    Stopped,
    /// The process is starting and is not listening yet.
    Starting,
    Up,
}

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
    pub(super) wakes_at: SimTime,
    /// When the timer's queued event is due. Any cron runs before that are idle, so they need no
    /// event.
    pub(super) event_at: SimTime,
    /// Number of upcoming cron runs known to be idle. Only valid until `idle_until`.
    pub(super) idle_runs: u32,
    idle_until: SimTime,
    /// Number of times the timer has been armed.
    pub(super) runs: u32,
}

impl CronTimer {
    /// Arms the timer after a cron run that began at `from`. Returns the time at which that run
    /// ended.
    ///
    /// redis: ae.c processTimeEvents @7.0.15
    fn arm(&mut self, from: SimTime, period: Dur, random: u64, model: &HostModel) -> SimTime {
        // The timer is re-armed when the handler returns, so add the handler's run time.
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

/// A machine, and the process that it runs.
#[derive(Clone, Debug)]
pub struct Host {
    // The machine, which outlives its processes.
    pub name: String,
    pub ip: Ipv4Addr,
    pub place: Place,
    pub power: Power,
    pub clock: Clock,
    pub rng: Rng,
    pub boots: u32,

    // Its disk.
    pub disk: Disk,
    pub disk_full: bool,
    /// Extra latency added to each fsync.
    pub slow_disk: Dur,
    pub refused: Refused,
    /// Whether an [`Ev::Writeback`](super::Ev) is in the queue.
    pub writeback_due: bool,
    /// When a blocking save replaces the dump, and the dump that stays if the process ends before.
    pub(super) unfinished_dump: Option<(SimTime, Option<Arc<Rdb>>)>,

    // The process.
    pub program: Option<Program>,
    /// Set if the host runs a real server. `program` is then only its portrait.
    pub(super) real: Option<Box<RealHost>>,
    /// The version-specific rules that the program follows.
    pub rules: Arc<Rules>,
    pub pid: u32,
    /// Incremented when the process starts or ends. Events that were scheduled with an older value
    /// are ignored.
    pub life: u32,
    pub paused: bool,
    /// The trace event that stopped, paused or delayed the process.
    pub fault: FactId,
    /// The exit code, if the process is going to exit once its current work is done.
    pub exiting: Option<i32>,

    // Its event loop.
    /// Inputs that arrived while the process could not read.
    pub inbox: Inbox,
    pub busy_until: SimTime,
    /// When the process last entered `epoll_wait`.
    pub last_poll: SimTime,
    /// The connection that the process is blocked on, if any. All other input waits until the
    /// blocking call returns.
    pub waits_for: Option<ConnId>,
    /// Effects of the current turn that are deferred until its blocking call returns.
    pub held: Vec<Effect>,
    pub cron: CronTimer,
    pub timers: Vec<TimerSlot>,
    /// Timers that cannot fire until all data queued on the listed connections has been sent.
    pub gates: Vec<(Timer, Vec<ConnId>)>,
    /// Whether the process runs its timers before reading input when it resumes.
    pub timers_first: bool,

    // Shortcuts.
    /// Whether cron runs that have nothing to do are counted instead of run.
    pub(super) skips_idle_runs: bool,
    /// Whether its bus links keep their ids when they are refused, and so can be parked.
    pub(super) keeps_refused_links: bool,
    pub(super) parked: ParkedLinks,
}

impl Host {
    /// Creates a machine with an empty disk and no process.
    pub(super) fn new(name: &str, ip: Ipv4Addr, clock: Clock, rng: Rng, model: &HostModel) -> Host {
        Host {
            name: name.to_string(),
            ip,
            place: Place::default(),
            power: Power::Stopped,
            clock,
            rng,
            boots: 0,
            disk: Disk::default(),
            disk_full: false,
            slow_disk: Dur::ZERO,
            refused: Default::default(),
            writeback_due: false,
            unfinished_dump: None,
            program: None,
            real: None,
            rules: Arc::default(),
            pid: 0,
            life: 0,
            paused: false,
            fault: FactId::NONE,
            exiting: None,
            inbox: Default::default(),
            busy_until: SimTime::ZERO,
            last_poll: SimTime::ZERO,
            waits_for: None,
            held: Vec::new(),
            cron: Default::default(),
            timers: Vec::new(),
            gates: Vec::new(),
            timers_first: false,
            skips_idle_runs: model.machine.shortcuts,
            keeps_refused_links: false,
            parked: Default::default(),
        }
    }

    pub(crate) fn address(&self) -> Address {
        self.ip.into()
    }

    pub fn server(&self) -> Option<&Server> {
        match &self.program {
            Some(Program::Server(server)) => Some(server),
            _ => None,
        }
    }

    pub fn sentinel(&self) -> Option<&Sentinel> {
        match &self.program {
            Some(Program::Sentinel(sentinel)) => Some(sentinel),
            _ => None,
        }
    }

    pub fn client(&self) -> Option<&Client> {
        match &self.program {
            Some(Program::Client(client)) => Some(client),
            _ => None,
        }
    }

    /// Returns whether the process can read input now.
    pub fn is_reading(&self, now: SimTime) -> bool {
        self.is_running(now) && self.waits_for.is_none()
    }

    /// Returns whether the process is up, not paused and not busy. It may be in a blocking call.
    pub fn is_running(&self, now: SimTime) -> bool {
        self.power == Power::Up && !self.paused && self.busy_until <= now
    }

    /// Returns whether input on this connection is read immediately.
    pub fn reads_at_once(&self, conn: Option<ConnId>, now: SimTime) -> bool {
        let awaited = self.waits_for.is_some() && conn == self.waits_for;
        self.is_running(now) && (awaited || (self.waits_for.is_none() && self.inbox.is_empty()))
    }

    /// Returns whether the process is up and not paused. It may be busy.
    pub(crate) fn is_active(&self) -> bool {
        self.is_up() && !self.paused
    }

    /// Returns whether the process is up. It may be paused.
    pub fn is_up(&self) -> bool {
        self.power == Power::Up
    }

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
    pub(super) fn skip_idle_runs(&mut self, now: SimTime, model: &HostModel) {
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
    pub(super) fn predict_idle_runs(&mut self) -> SimTime {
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
