//! One host: a process with its program, timers, clock, disk and pending input.

use std::{net::Ipv4Addr, sync::Arc};

use super::inbox::Inbox;
use super::parking::ParkedLinks;
use super::plan::{ClockSpec, HostModel, Place};
use super::real::RealHost;
use crate::base::{Address, Dur, NodeTime, Rng, SimTime};
use crate::redis::tools::clients::{
    Client, sentinel::SentinelClient, session::Outside, setter::Setter,
};
use crate::redis::{
    Cx, Disk, Effect, Input, Rdb, Refused, Timer, machine::Machine, rules::Rules,
    sentinel::Sentinel, server::IdleRuns, server::Server, tools::cli::Admin,
};
use crate::trace::{ConnId, FactId};

/// The program that a host runs.
#[derive(Clone, Debug)]
pub enum Program {
    Server(Box<Server>),
    Client(Box<Client>),
    Admin(Box<Admin>),
    Sentinel(Box<Sentinel>),
    SentinelClient(Box<SentinelClient>),
    /// A client that keeps writing during a recorded reshard.
    Setter(Box<Setter>),
    /// Real programs that are connected to the simulation.
    Outside(Box<Outside>),
}

impl Program {
    /// Passes an input to the program.
    pub(super) fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        match self {
            Program::Server(server) => server.handle(cx, input),
            Program::Client(client) => client.handle(cx, input),
            Program::Admin(admin) => admin.handle(cx, input),
            Program::Sentinel(sentinel) => sentinel.handle(cx, input),
            Program::SentinelClient(client) => client.handle(cx, input),
            Program::Setter(setter) => setter.handle(cx, input),
            Program::Outside(outside) => outside.handle(cx, input),
        }
    }
    /// Returns the CPU time in ns that a server needs for an input, or 0 for other programs. The
    /// caller ignores it unless several inputs are waiting.
    pub(super) fn cpu_time_of(&self, machine: &Machine, input: &Input) -> u64 {
        match self {
            Program::Server(server) => server.input_cpu_ns(machine, input),
            _ => 0,
        }
    }
    pub(super) fn branch(&mut self, salt: u64) {
        match self {
            Program::Server(server) => server.branch(salt),
            Program::Client(client) => client.branch(salt),
            Program::Sentinel(sentinel) => sentinel.branch(salt),
            Program::Setter(setter) => setter.branch(salt),
            // These programs use no random numbers, or create a new generator whenever they need
            // one.
            Program::Admin(_) | Program::SentinelClient(_) | Program::Outside(_) => {}
        }
    }
    pub(super) fn before_sleep(&mut self, cx: &mut Cx<'_>) {
        if let Program::Server(server) = self {
            server.before_sleep(cx);
        }
    }
    /// Returns the connection that the process is blocked on, if any. All other input waits until
    /// the blocking call returns.
    pub(super) fn blocked_on(&self) -> Option<ConnId> {
        match self {
            Program::Server(server) => server.blocked_on(),
            _ => None,
        }
    }
}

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

/// A host's wall clock, which may be offset and may drift.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    base: SimTime,
    base_clock: u64,
    drift_ppm: i32,
}

impl Clock {
    pub fn new(epoch_us: u64, spec: ClockSpec) -> Clock {
        Clock {
            base: SimTime::ZERO,
            base_clock: epoch_us.saturating_add_signed(spec.offset_us),
            drift_ppm: spec.drift_ppm,
        }
    }
    /// Returns a lower bound on the simulation time at which this clock reaches `t`.
    pub(super) fn earliest_time_at(&self, t: NodeTime) -> SimTime {
        let left = t.0.saturating_sub(self.base_clock);
        let drift = if self.drift_ppm > 0 {
            (left / 1_000_000 + 1).saturating_mul(self.drift_ppm as u64)
        } else {
            0
        };
        SimTime(self.base.0.saturating_add(left.saturating_sub(drift)))
    }
    pub fn read(&self, now: SimTime) -> NodeTime {
        let passed = now.since(self.base).0;
        if self.drift_ppm == 0 {
            return NodeTime(self.base_clock + passed);
        }
        let drift = i128::from(passed) * i128::from(self.drift_ppm) / 1_000_000;
        NodeTime((self.base_clock + passed).saturating_add_signed(drift as i64))
    }
    pub fn jump(&mut self, now: SimTime, by_us: i64) {
        self.base_clock = self.read(now).0.saturating_add_signed(by_us);
        self.base = now;
    }
}

/// One host.
#[derive(Clone, Debug)]
pub struct Host {
    pub power: Power,
    pub paused: bool,
    /// Whether the process runs its timers before reading input when it resumes.
    pub timers_first: bool,
    pub disk_full: bool,
    pub refused: Refused,
    /// Whether an [`Ev::Writeback`](super::Ev) is in the queue.
    pub writeback_due: bool,
    pub busy_until: SimTime,
    /// When a blocking save replaces the dump, and the dump that stays if the process ends before.
    pub(super) unfinished_dump: Option<(SimTime, Option<Arc<Rdb>>)>,
    /// When the process last entered `epoll_wait`.
    pub last_poll: SimTime,
    pub cron: CronTimer,
    pub timers: Vec<TimerSlot>,
    pub program: Option<Program>,
    /// Set if the host runs a real server. `program` is then only its portrait.
    pub(super) real: Option<Box<RealHost>>,
    pub clock: Clock,
    /// The version-specific rules that the program follows.
    pub rules: Arc<Rules>,
    /// The connection that the process is blocked on, if any. All other input waits until the
    /// blocking call returns.
    pub waits_for: Option<ConnId>,
    /// Inputs that arrived while the process could not read.
    pub inbox: Inbox,
    pub ip: Ipv4Addr,
    pub boots: u32,
    /// Whether cron runs that have nothing to do are counted instead of run.
    pub(super) skips_idle_runs: bool,
    /// Whether its bus links keep their ids when they are refused, and so can be parked.
    pub(super) keeps_refused_links: bool,
    pub(super) parked: ParkedLinks,
    pub rng: Rng,
    pub pid: u32,
    /// Incremented when the process starts or ends. Events that were scheduled with an older value
    /// are ignored.
    pub life: u32,
    /// The trace event that stopped, paused or delayed the process.
    pub fault: FactId,
    /// Timers that cannot fire until all data queued on the listed connections has been sent.
    pub gates: Vec<(Timer, Vec<ConnId>)>,
    /// Effects of the current turn that are deferred until its blocking call returns.
    pub held: Vec<Effect>,
    pub name: String,
    pub place: Place,
    pub disk: Disk,
    /// Extra latency added to each fsync.
    pub slow_disk: Dur,
    /// The exit code, if the process is going to exit once its current work is done.
    pub exiting: Option<i32>,
}

impl Host {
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
