//! Event loops: when a process reads its input, and when its output is sent.
//!
//! Start with [`World::turn_of`], then read [`World::apply`].

use super::host::{Power, Program};
use super::inbox::{Inbox, conn_of, next_input, sort_by_read};
use super::net::{self, Flight, Network};
use super::{Ev, World, prefetch::prefetch_inbox, queue::Queue};
use crate::base::{Dur, SimTime};
use crate::redis::{Cx, DiskWrite, Effect, Input, Message, Timer};
use crate::trace::{ConnId, Fact, FactId, HostId};

/// The input that a turn of the event loop handles first, ahead of any queued input.
pub enum First {
    Nothing,
    /// Nothing, and queued input is skipped too, as after an interrupted poll.
    OnlyTimers,
    /// A message that has just arrived.
    Message {
        conn: ConnId,
        tag: u32,
        flight: Flight,
    },
    Input(Input, FactId),
}

/// Builds the [`Cx`] for a host's program. This is a macro because it borrows only some fields of
/// the world.
macro_rules! context {
    ($world:ident, $id:ident, $host:ident) => {
        $crate::redis::Cx {
            now: $host.clock.read($world.now),
            host: $id,
            ip: $host.ip,
            seed: $world.key,
            boot: $host.boots,
            names: &mut $world.names,
            trace: &mut $world.trace,
            cause: $crate::trace::FactId::NONE,
            rules: &$host.rules,
            machine: &$world.plan.host.machine,
            disk_full: $host.disk_full,
            refused: $host.refused,
            nodes_conf: &mut $host.disk.nodes_conf,
            out: &mut $world.outbox,
            spare_packets: &mut $world.spare_packets,
            conns: &mut $world.conns,
            at: $world.now,
            rewrite: &$world.plan.host.rewrite,
            spent: $crate::base::Dur::ZERO,
        }
    };
}
pub(super) use context;

/// How often to check whether a socket has finished sending its queued data.
const GATE_POLL: Dur = Dur::ms(10);

impl World {
    /// Stalls the process for `time`, for example because another process has the CPU. Input is
    /// queued in the meantime.
    pub fn hold(&mut self, host: HostId, time: Dur) {
        let until = self.now + time;
        let h = &mut self.hosts[host];
        if h.power == Power::Up && until > h.busy_until {
            h.busy_until = until;
            self.queue.push(until, Ev::Free { host, life: h.life });
        }
    }

    /// Sends a command to a node from another process on the same machine. The reply wakes that
    /// process, which then occupies the processor for `time`. Returns the time at which the reply
    /// is sent.
    ///
    /// The reply is sent at the end of the turn. Bus packets that the command causes are sent in
    /// the next turn, which begins only after the other process has run.
    ///
    /// redis: clusterSendMessage installs a write handler, handleClientsWithPendingWrites
    /// writes @7.0.15
    pub fn command_from_local_process(
        &mut self,
        node: HostId,
        words: &[&str],
        time: Dur,
    ) -> SimTime {
        self.gives_way = time;
        self.operate(node, words);
        self.gives_way = Dur::ZERO;
        let answered = self.hosts[node].busy_until.max(self.now);
        if time > Dur::ZERO {
            self.hold(node, (answered + time).since(self.now));
        }
        answered
    }

    /// Passes an input to the process, or queues it until the process can read again. Drops it if
    /// the process is not up.
    pub(super) fn input(&mut self, host: HostId, input: Input, cause: FactId) {
        let h = &mut self.hosts[host];
        if h.power != Power::Up {
            return;
        }
        if h.takes(conn_of(&input), self.now) {
            self.turn(host, First::Input(input, cause));
        } else {
            h.inbox.push_back((input, cause));
        }
    }

    /// Like [`World::input`], for a message from the network.
    #[inline(always)] // on the hot path, with a single caller
    pub(super) fn receive(&mut self, host: HostId, conn: ConnId, tag: u32, flight: Flight) {
        let h = &mut self.hosts[host];
        if h.power == Power::Up && h.takes(Some(conn), self.now) {
            return self.turn_of(host, First::Message { conn, tag, flight });
        }
        let cause = self.net.flight(flight).cause;
        let message = self.net.take(flight);
        if h.power == Power::Up {
            h.inbox.push_back((Input::Message { conn, tag, message }, cause));
        }
    }

    /// Terminates the process if it has a pending exit code. Returns true if it was terminated.
    pub(super) fn exit(&mut self, host: HostId) -> bool {
        let Some(code) = self.hosts[host].exiting.take() else { return false };
        let fact = self.emit(host, FactId::NONE, Fact::Exited { code });
        self.end_process(host, fact);
        true
    }

    /// Resumes a process that was paused or busy, and passes it the input that arrived in the
    /// meantime.
    pub(super) fn wake(&mut self, host: HostId) {
        let now = self.now;
        if self.hosts[host].is_running(now) && self.exit(host) {
            return;
        }
        if self.hosts[host].is_reading(now) {
            if std::mem::take(&mut self.hosts[host].timers_first) {
                self.turn(host, First::OnlyTimers);
                // The timer handlers take time, and the process only reads its input once they are
                // done.
                let takes = self.hosts[host].last_poll.since(now);
                if takes > Dur::ZERO {
                    return self.hold(host, takes);
                }
            }
            if self.hosts[host].is_reading(now) {
                self.turn(host, First::Nothing);
            }
            return;
        }
        // During a blocking call, the process reads only from the connection it is blocked on.
        let h = &mut self.hosts[host];
        let Some(conn) = h.waits_for.filter(|_| h.is_running(now)) else { return };
        if let Some((input, cause)) = next_input(&mut h.inbox, Some(conn)) {
            self.turn(host, First::Input(input, cause));
        } else if h.timers.iter().any(|t| t.timer == Timer::SyncIo && t.armed && t.at <= now) {
            self.blocking_call_timed_out(host);
        }
    }

    /// Times out the process's blocking call.
    fn blocking_call_timed_out(&mut self, host: HostId) {
        self.hosts[host].timer_mut(Timer::SyncIo).disarm();
        self.turn(host, First::Input(Input::Timer(Timer::SyncIo), FactId::NONE));
    }

    /// Runs one turn of a host's event loop: reads all input, runs due timers and `beforeSleep`,
    /// then applies the effects.
    ///
    /// redis: aeProcessEvents, aeMain @7.0.15
    #[inline(never)]
    pub(super) fn turn(&mut self, host: HostId, first: First) {
        self.turn_of(host, first);
    }

    /// The body of [`World::turn`]. Messages and cron runs have their own copies, from which the
    /// compiler removes the rest.
    #[inline(always)]
    fn turn_of(&mut self, host: HostId, first: First) {
        let reads = !matches!(first, First::OnlyTimers);
        let now = self.now;
        self.rest(host);
        let h = &mut self.hosts[host];
        let Some(program) = &mut h.program else { return };
        debug_assert!(self.outbox.is_empty());
        if h.waits_for.take().is_some() {
            // The turn is resuming after a blocking call, so restore the effects that were deferred
            // during the call.
            self.outbox.append(&mut h.held);
        }
        let mut cx = context!(self, host, h);
        match first {
            First::Nothing | First::OnlyTimers => {}
            First::Message { conn, tag, flight } => {
                cx.cause = self.net.flight(flight).cause;
                self.net.read(conn, host, now);
                program
                    .handle(&mut cx, Input::Message { conn, tag, message: self.net.take(flight) });
            }
            First::Input(input, cause) => {
                cx.cause = cause;
                read(&mut self.net, &mut self.queue, &input, host, now);
                program.handle(&mut cx, input);
            }
        }
        let has_waiting = reads && !h.inbox.is_empty();
        let ended = has_waiting
            .then(|| read_all(program, &mut cx, &mut h.inbox, &mut self.net, &mut self.queue));
        if program.waits_for().is_none() {
            for t in &mut h.timers {
                if t.armed && t.at <= now {
                    t.disarm();
                    cx.cause = FactId::NONE;
                    program.handle(&mut cx, Input::Timer(t.timer));
                }
            }
            if h.cron.armed && h.cron.at <= now {
                h.cron.armed = false;
                cx.cause = FactId::NONE;
                program.handle(&mut cx, Input::Timer(Timer::Cron));
            }
            program.before_sleep(&mut cx);
        }
        h.last_poll = now;
        if let Some(conn) = program.waits_for() {
            h.waits_for = Some(conn);
            h.held.extend(self.outbox.extract_if(.., |effect| !is_of(effect, conn)));
        }
        if !self.outbox.is_empty() {
            self.apply(host);
        }
        if let Some(ended) = ended {
            for conn in ended {
                self.release(conn);
            }
        }
        let cron = &self.hosts[host].cron;
        if cron.event > cron.look {
            self.await_cron(host);
        }
    }

    /// Applies the effects of a turn.
    pub(super) fn apply(&mut self, host: HostId) {
        self.begin_write();
        // Output from a round of reads is sent at the end of that round, and all other output at
        // the end of the turn.
        let takes_time = self.outbox.iter().any(Effect::takes_time);
        let spent = takes_time.then(|| self.spend(host));
        let (rounds, end) =
            spent.as_ref().map_or((&[][..], self.now), |(rounds, end)| (rounds, *end));
        let mut rounds = rounds.iter().copied();
        let mut leave = rounds.next().unwrap_or(end);
        let mut exit = None;
        if self.is_large {
            for effect in &self.outbox {
                if let Effect::Send(conn, ..) = effect {
                    self.net.prefetch(*conn);
                }
            }
        }
        let mut next = 0;
        while let Some(effect) =
            self.outbox.get_mut(next).map(|effect| std::mem::replace(effect, Effect::NextTurn))
        {
            next += 1;
            match effect {
                Effect::Send(conn, message, cause) => {
                    let is_bus = matches!(message, Message::Bus(_));
                    if is_bus && self.hosts[host].rules.cluster.one_write_per_packet {
                        self.begin_write();
                    }
                    let at = if is_bus { leave + self.gives_way } else { leave };
                    self.send(host, conn, message, cause, at);
                }
                Effect::Write(conn, message, cause) => self.send_now(host, conn, message, cause),
                Effect::Connect(conn, addr, tag) => self.connect(host, conn, addr, tag, leave),
                Effect::Close(conn) => self.close(host, conn, leave),
                Effect::Tag(conn, tag) => {
                    let c = self.net.conn_mut(conn);
                    c.tags[c.side_of(host)] = tag;
                }
                Effect::Arm(Timer::Cron, d) => self.hosts[host].set_cron(leave, d, &self.plan.host),
                Effect::Arm(timer, d) => self.arm(host, timer, leave, d),
                Effect::ArmWhenSent(timer, d, conns) => {
                    self.arm_when_sent(host, timer, leave, d, conns)
                }
                Effect::Fsync(timer) => self.arm(host, timer, leave, self.fsync(host)),
                Effect::NextTurn => self.begin_write(),
                Effect::NextRound(_) => {
                    self.begin_write();
                    leave = rounds.next().unwrap_or(end);
                }
                Effect::Disarm(timer) => self.hosts[host].timer_mut(timer).disarm(),
                Effect::Persist(write) => self.persist(host, write),
                Effect::Busy(_) | Effect::Recorded(_) | Effect::FsyncNow => {}
                Effect::Issue(conn, words) => self.issue(host, conn, words, leave),
                Effect::Answered(conn, message) => self.answered(conn, message),
                Effect::Exit(code) => exit = Some(code),
            }
        }
        // The placeholders own no memory. Forgetting them takes a single store, while `clear` would
        // visit each one.
        while let Some(placeholder) = self.outbox.pop() {
            std::mem::forget(placeholder);
        }
        if !self.refusals.is_empty() {
            self.refuse_links(host, leave);
        }
        if let Some(code) = exit {
            self.hosts[host].exiting = Some(code);
            if end <= self.now {
                self.exit(host);
            }
        }
    }

    #[cold]
    fn send_now(&mut self, host: HostId, conn: ConnId, message: Message, cause: FactId) {
        self.send(host, conn, message, cause, self.now);
    }

    /// Returns how long this host takes to sync a file to its disk.
    fn fsync(&self, host: HostId) -> Dur {
        self.plan.host.machine.fsync + self.hosts[host].slow_disk
    }

    /// Marks the process as busy for the duration of its turn. Returns the end time of each round
    /// of reads except the last, and the end time of the turn. Also triggers any steps waiting for
    /// an event from this turn.
    ///
    /// redis: clusterSaveConfig @7.0.15
    /// deviates: overwriting and syncing nodes.conf does not take longer on a machine with a slower
    /// fsync.
    #[cold]
    fn spend(&mut self, host: HostId) -> (Vec<SimTime>, SimTime) {
        let mut rounds = Vec::new();
        let mut leave = self.now;
        let mut events = Vec::new();
        for effect in &self.outbox {
            match effect {
                Effect::Recorded(event) => events.push(*event),
                Effect::Busy(d) => leave += *d,
                Effect::NextRound(d) => {
                    leave += *d;
                    rounds.push(leave);
                }
                Effect::FsyncNow => leave += self.fsync(host),
                Effect::Persist(DiskWrite::NodesConf { sync, .. }) => {
                    let model = &self.plan.host;
                    let takes = if *sync { model.save } else { model.write };
                    leave += takes.draw(&mut self.hosts[host].rng);
                    if *sync {
                        let h = &self.hosts[host];
                        leave += h.slow_disk;
                        if h.rules.cluster.replaces_conf {
                            leave += model.machine.replace + h.slow_disk;
                        }
                    }
                }
                _ => {}
            }
        }
        for event in events {
            self.trigger_steps(event);
        }
        if leave > self.now {
            let h = &mut self.hosts[host];
            h.busy_until = leave;
            h.last_poll = leave;
            self.queue.push(leave, Ev::Free { host, life: h.life });
        }
        (rounds, leave)
    }

    pub(super) fn arm(&mut self, host: HostId, timer: Timer, from: SimTime, d: Dur) {
        let h = &mut self.hosts[host];
        let index = h.timer_index(timer);
        let generation = h.timers[index].arm(from + d);
        self.queue.push(from + d, Ev::Timer { host, index: index as u8, generation });
    }

    #[cold]
    fn arm_when_sent(
        &mut self,
        host: HostId,
        timer: Timer,
        from: SimTime,
        d: Dur,
        conns: Vec<ConnId>,
    ) {
        let sent = conns.iter().map(|&c| self.net.sent_by(c, host)).max().unwrap_or_default();
        self.arm(host, timer, from, d.max(sent.since(from)));
        let gates = &mut self.hosts[host].gates;
        gates.retain(|(t, _)| *t != timer);
        gates.push((timer, conns));
    }

    /// Catches up on the host's idle cron runs that are due. Must be called before anything else
    /// reads or changes the host's state.
    #[inline(always)] // nearly always returns immediately
    pub(super) fn rest(&mut self, host: HostId) {
        let h = &mut self.hosts[host];
        // When several hosts' crons are due at the same time, they run in host order.
        let is_due = h.cron.look < self.now || h.cron.look == self.now && host <= self.ticking;
        if is_due && h.cron.idle_runs > 0 {
            h.rest(self.now, &self.plan.host);
        }
    }

    pub(super) fn all_rest(&mut self) {
        for host in self.hosts.ids() {
            self.rest(host);
        }
    }

    /// Makes every cron run a separate event, even if it has nothing to do.
    pub(super) fn show_ticks(&mut self) {
        for host in self.hosts.ids() {
            self.rest(host);
            self.hosts[host].shows_ticks = true;
            self.await_cron(host);
        }
    }

    /// Schedules the host's next cron run that could have work to do.
    pub(super) fn await_cron(&mut self, host: HostId) {
        let h = &mut self.hosts[host];
        let duty = h.next_duty();
        if duty >= h.cron.event || !h.cron.armed {
            return;
        }
        // If the process is in a blocking call, its cron may be overdue. Schedule it for now, not
        // for a time in the past.
        let at = duty.max(h.next_run()).max(self.now);
        if at < h.cron.event {
            h.cron.event = at;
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
        self.rest(host);
        let at = self.hosts[host].next_run();
        if at > self.now && at < self.queue.next_time().unwrap_or(SimTime::MAX).min(self.limit) {
            // No other event is due before the next cron run, so skip straight to it, bypassing the
            // queue.
            self.now = at;
            self.rest(host);
        }
        let h = &mut self.hosts[host];
        h.cron.event = SimTime::MAX;
        if h.next_run() > self.now {
            h.cron.event = h.next_run();
            h.cron.idle_runs = 0;
            self.queue.push_tick(h.cron.event, host, Ev::Cron { host, generation });
        } else if h.is_reading(self.now) {
            self.turn_of(host, First::Nothing);
        }
    }

    /// Fires a host's timer, unless it has been re-armed or cancelled.
    pub(super) fn timer(&mut self, host: HostId, index: u8, generation: u32) {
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
        let gates = &mut self.hosts[host].gates;
        let Some(i) = gates.iter().position(|(t, _)| *t == timer) else { return false };
        let waits = |&conn: &ConnId| {
            let c = self.net.conn(conn);
            c.state() != net::ConnState::Free
                && c.hosts.contains(&host)
                && c.waiting(c.side_of(host))
        };
        if gates[i].1.iter().any(waits) {
            return true;
        }
        gates.swap_remove(i);
        false
    }
}

/// Passes all pending inputs to the program, in one or more event loop iterations. Returns the
/// connections that were closed.
#[cold]
fn read_all(
    program: &mut Program,
    cx: &mut Cx<'_>,
    inbox: &mut Inbox,
    net: &mut Network,
    queue: &mut Queue,
) -> Vec<ConnId> {
    let host = cx.host;
    let now = cx.at;
    let mut rounds = sort_by_read(inbox, cx.rules.replication.reuses_buffer);
    let mut ended = Vec::new();
    while let Some((mut input, cause)) = next_input(inbox, program.waits_for()) {
        prefetch_inbox(inbox, net);
        cx.cause = cause;
        if let Input::Closed { conn, .. } = input {
            ended.push(conn);
        }
        cx.spent += rounds.work(program.work_of(cx.machine, &input));
        if still_open(net, cx.out, &mut input, host) {
            read(net, queue, &input, host, now);
            program.handle(cx, input);
        }
        if let Some(work) = rounds.read().filter(|_| program.waits_for().is_none()) {
            program.before_sleep(cx);
            cx.out.push(Effect::NextRound(work));
        }
    }
    let work = rounds.rest();
    if work > Dur::ZERO {
        cx.busy(work);
    }
    ended
}

/// Returns whether an input's connection is still open. The program may have closed it while the
/// input was queued, even earlier in this turn. Also refreshes the input's tag, which may have
/// changed in the meantime.
fn still_open(net: &Network, out: &[Effect], input: &mut Input, host: HostId) -> bool {
    let (id, tag) = match input {
        Input::Message { conn, tag, .. }
        | Input::Closed { conn, tag }
        | Input::Connected { conn, tag } => (*conn, tag),
        _ => return true,
    };
    let c = net.conn(id);
    let side = c.side_of(host);
    *tag = c.tags[side];
    let mut open = c.state() != net::ConnState::Free && c.open(side);
    for effect in out {
        match effect {
            Effect::Tag(conn, new) if *conn == id => *tag = *new,
            Effect::Close(conn) if *conn == id => open = false,
            _ => {}
        }
    }
    open
}

/// Returns whether an effect belongs to the blocking call on this connection. All other effects are
/// applied at the end of the turn.
fn is_of(effect: &Effect, waits_for: ConnId) -> bool {
    match effect {
        Effect::Send(conn, ..)
        | Effect::Write(conn, ..)
        | Effect::Connect(conn, ..)
        | Effect::Close(conn)
        | Effect::Tag(conn, _) => *conn == waits_for,
        Effect::Arm(timer, _) | Effect::Disarm(timer) => *timer == Timer::SyncIo,
        Effect::Busy(_) | Effect::Recorded(_) => true,
        Effect::Persist(_)
        | Effect::Exit(_)
        | Effect::Issue(..)
        | Effect::Answered(..)
        | Effect::ArmWhenSent(..)
        | Effect::Fsync(_)
        | Effect::FsyncNow
        | Effect::NextTurn
        | Effect::NextRound(_) => false,
    }
}

/// Records that the process has read a message. If the sender is holding data back until the ACK
/// arrives, schedules a flush.
fn read(net: &mut Network, queue: &mut Queue, input: &Input, host: HostId, now: SimTime) {
    if let Input::Message { conn, .. } = *input
        && net.read(conn, host, now)
    {
        let c = net.conn(conn);
        queue.push(c.acked_at(), Ev::Flush { conn, generation: c.generation });
    }
}
