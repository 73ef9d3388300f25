//! One turn of an event loop: how a process reads its input, and when its output is sent.
//!
//! Start with [`World::turn`], then read [`World::apply_effects`].

use super::host::{CronTimer, Host, Program, TimerSlot, UnfinishedDump};
use super::inbox::{Inbox, next_input, sort_by_read};
use super::net::{self, Flight, Network};
use super::{Ev, World, plan::HostModel, queue::Queue};
use crate::base::{Dur, SimTime};
use crate::redis::{Cx, DiskWrite, Effect, Input, Message, Timer};
use crate::trace::{ConnId, FactId, HostId};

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

/// Output from a round of reads is sent at the end of that round, and all other output at the end
/// of the turn.
struct TurnTimes {
    /// The end of each round except the last.
    round_ends: Vec<SimTime>,
    end: SimTime,
}

/// Builds the [`Cx`] for a host's program. This is a macro because it borrows only some fields of
/// the world.
macro_rules! context {
    ($world:ident, $id:ident, $host:ident) => {
        $crate::redis::Cx {
            now: $host.clock.read($world.now),
            host: $id,
            ip: $host.ip.into(),
            seed: $world.stream_seed,
            boot: $host.boots,
            names: &mut $world.names,
            trace: $crate::redis::Recorder::new(&mut $world.trace, $world.now),
            cause: $crate::trace::FactId::NONE,
            rules: &$host.rules,
            machine: &$world.plan.host.machine,
            declared: &$world.declared,
            disk_full: $host.disk_full,
            refused: $host.refused,
            nodes_conf: &mut $host.disk.nodes_conf,
            out: &mut $world.outbox,
            conns: &mut $world.conns,
            rewrite: &$world.plan.host.rewrite,
            spent: $crate::base::Dur::ZERO,
        }
    };
}
pub(super) use context;

impl World {
    /// Runs one turn of a host's event loop: reads all input, runs due timers and `beforeSleep`,
    /// then applies the effects.
    ///
    /// redis: aeProcessEvents, aeMain @7.0.15
    /// deviates: after a slow command, timers run after the last round of reads, not the first.
    pub(super) fn turn(&mut self, host: HostId, first: First) {
        self.take_due_reading();
        if self.hosts[host].real.is_some() {
            return self.real_turn(host, first);
        }
        let reads_inbox = !matches!(first, First::OnlyTimers);
        let now = self.now;
        self.catch_up(host);
        let h = &mut self.hosts[host];
        let Some(program) = &mut h.program else { return };
        debug_assert!(self.outbox.is_empty());
        // After an input, the cron may have work to do.
        h.cron.idle_runs = 0;
        if h.waits_for.take().is_some() {
            // The turn is resuming after a blocking call, so restore the effects that were deferred
            // during the call.
            self.outbox.append(&mut h.held);
        }
        // A process that has finished its work sleeps until something happens.
        let mut is_woken = !matches!(first, First::Nothing) || !h.inbox.is_empty();
        let mut cx = context!(self, host, h);
        match first {
            First::Nothing | First::OnlyTimers => {}
            First::Message { conn, tag, flight } => {
                cx.cause = self.net.flight(flight).cause;
                self.net.note_read(conn, host, now);
                let message = self.net.take_message(flight);
                self.net.note_if_late(conn, &message);
                program.handle(&mut cx, Input::Message { conn, tag, message });
            }
            First::Input(input, cause) => {
                cx.cause = cause;
                note_read(&mut self.net, &mut self.queue, &input, host, now);
                program.handle(&mut cx, input);
            }
        }
        let mut ended = Vec::new();
        if reads_inbox && !h.inbox.is_empty() {
            ended = read_all(program, &mut cx, &mut h.inbox, &mut self.net, &mut self.queue, now);
        }
        if program.blocked_on().is_none() {
            is_woken |= fire_due_timers(program, &mut cx, &mut h.timers, &h.gates, now);
            is_woken |= fire_due_cron(program, &mut cx, &mut h.cron, now);
            if is_woken {
                program.before_sleep(&mut cx);
            }
        }
        h.last_poll = now;
        if let Some(conn) = program.blocked_on() {
            self.enter_blocking_call(host, conn);
        }
        self.finish_turn(host, &ended);
    }

    /// Blocks the process on a connection, and defers the effects that are not part of that call.
    fn enter_blocking_call(&mut self, host: HostId, conn: ConnId) {
        self.unpark_links_of(host);
        let h = &mut self.hosts[host];
        h.waits_for = Some(conn);
        h.held.extend(self.outbox.extract_if(.., |effect| !belongs_to_call(effect, conn)));
    }

    /// Applies the effects of a turn, frees the connections that it has seen closed, and prepares
    /// the next wake-up.
    fn finish_turn(&mut self, host: HostId, ended: &[ConnId]) {
        if !self.outbox.is_empty() {
            self.apply_effects(host);
        }
        for &conn in ended {
            self.release_connection(conn);
        }
        let cron = &self.hosts[host].cron;
        if cron.event_at > cron.wakes_at {
            self.schedule_cron(host);
        }
        if self.hosts[host].parked.are_connecting() {
            self.unpark_unless_idle(host);
        }
        self.note_stance(host);
    }

    /// Applies the effects of a turn.
    pub(super) fn apply_effects(&mut self, host: HostId) {
        self.begin_write();
        let TurnTimes { round_ends, end } = if self.outbox.iter().any(Effect::takes_time) {
            self.occupy_process(host)
        } else {
            TurnTimes { round_ends: Vec::new(), end: self.now }
        };
        if !self.hosts[host].parked.is_empty() {
            self.follow_parked_links(host, Some(end));
        }
        let mut round_ends = round_ends.into_iter();
        let mut round_end = round_ends.next().unwrap_or(end);
        let mut exit = None;
        let mut blocked_until = self.now;
        let mut effects = std::mem::take(&mut self.outbox);
        for effect in effects.drain(..) {
            match effect {
                Effect::Send(conn, message, cause) => {
                    let is_bus = matches!(message, Message::Bus(_));
                    if is_bus && self.hosts[host].rules.cluster.one_write_per_packet {
                        self.begin_write();
                    }
                    let at =
                        if is_bus { round_end + self.external.neighbour_time } else { round_end };
                    self.send(host, conn, message, cause, at);
                }
                Effect::Write(conn, message, cause) => {
                    self.send(host, conn, message, cause, self.now)
                }
                Effect::Connect(conn, addr, tag) => self.connect(host, conn, addr, tag, round_end),
                Effect::Close(conn) => self.close(host, conn, round_end),
                Effect::Tag(conn, tag) => {
                    let c = self.net.conn_mut(conn);
                    c.tags[c.side_of(host)] = tag;
                }
                Effect::Arm(Timer::Cron, delay) => {
                    self.hosts[host].set_cron(round_end, delay, &self.plan.host)
                }
                Effect::Arm(timer, delay) => self.arm(host, timer, round_end, delay),
                Effect::ArmWhenSent(timer, delay, conns) => {
                    self.arm_when_sent(host, timer, round_end, delay, conns)
                }
                Effect::CheckSendBuffer(conn, limit) => {
                    self.check_send_buffer(host, conn, limit, round_end)
                }
                Effect::Fsync(timer) => self.arm(host, timer, round_end, self.fsync_time(host)),
                Effect::NextTurn => self.begin_write(),
                Effect::NextRound(_) => {
                    self.begin_write();
                    round_end = round_ends.next().unwrap_or(end);
                }
                Effect::Disarm(timer) => self.hosts[host].timer_mut(timer).disarm(),
                Effect::Persist(write) => {
                    if matches!(write, DiskWrite::Rdb(_)) && blocked_until > self.now {
                        let h = &mut self.hosts[host];
                        let previous = h.disk.rdb.clone();
                        h.unfinished_dump =
                            Some(UnfinishedDump { done_at: blocked_until, previous });
                    }
                    self.persist(host, write)
                }
                Effect::Busy(time) => blocked_until += time,
                Effect::Recorded(_) | Effect::FsyncNow => {}
                Effect::Issue(conn, words) => self.send_tool_command(host, conn, words, round_end),
                Effect::Answered(conn, message) => self.record_tool_reply(conn, message),
                Effect::Exit(code) => exit = Some(code),
            }
        }
        self.outbox = effects;
        self.collect_rejection(host);
        if let Some(code) = exit {
            self.hosts[host].exiting = Some(code);
            if end <= self.now {
                self.exit_if_pending(host);
            }
        }
    }

    /// Returns how long this host takes to sync a file to its disk.
    fn fsync_time(&self, host: HostId) -> Dur {
        self.plan.host.machine.fsync + self.hosts[host].slow_disk
    }

    /// Marks the process as busy for the duration of its turn. Also triggers any steps waiting for
    /// an event from this turn.
    ///
    /// redis: clusterSaveConfig @7.0.15
    /// deviates: overwriting and syncing nodes.conf does not take longer on a machine with a slower
    /// fsync.
    fn occupy_process(&mut self, host: HostId) -> TurnTimes {
        let mut round_ends = Vec::new();
        let mut end = self.now;
        let mut events = Vec::new();
        for effect in &self.outbox {
            match effect {
                Effect::Recorded(event) => events.push(*event),
                Effect::Busy(time) => end += *time,
                Effect::NextRound(time) => {
                    end += *time;
                    round_ends.push(end);
                }
                Effect::FsyncNow => end += self.fsync_time(host),
                Effect::Persist(DiskWrite::NodesConf { sync: false, .. }) => {
                    end += self.plan.host.write.draw(&mut self.hosts[host].rng);
                }
                Effect::Persist(DiskWrite::NodesConf { sync: true, .. }) => {
                    end += synced_save_time(&mut self.hosts[host], &self.plan.host);
                }
                // A rewrite syncs the new file, and then its folder.
                Effect::Persist(DiskWrite::Conf(_) | DiskWrite::Sentinel(_)) => {
                    end += self.hosts[host].slow_disk * 2;
                }
                _ => {}
            }
        }
        for event in events {
            self.trigger_steps(event);
        }
        if end > self.now {
            let h = &mut self.hosts[host];
            h.busy_until = end;
            h.last_poll = end;
            self.queue.push(end, Ev::Free { host, life: h.life });
        }
        TurnTimes { round_ends, end }
    }
}

/// Fires the timers that are due, unless they wait for data to be sent. Returns whether any fired.
fn fire_due_timers(
    program: &mut Program,
    cx: &mut Cx<'_>,
    timers: &mut [TimerSlot],
    gates: &[(Timer, Vec<ConnId>)],
    now: SimTime,
) -> bool {
    let mut has_fired = false;
    for slot in timers {
        let is_gated = gates.iter().any(|(timer, _)| *timer == slot.timer);
        if slot.armed && slot.at <= now && !is_gated {
            slot.disarm();
            has_fired = true;
            cx.cause = FactId::NONE;
            program.handle(cx, Input::Timer(slot.timer));
        }
    }
    has_fired
}

/// Runs the cron if it is due. Returns whether it was.
fn fire_due_cron(
    program: &mut Program,
    cx: &mut Cx<'_>,
    cron: &mut CronTimer,
    now: SimTime,
) -> bool {
    let is_due = cron.armed && cron.at <= now;
    if is_due {
        cron.armed = false;
        cx.cause = FactId::NONE;
        program.handle(cx, Input::Timer(Timer::Cron));
    }
    is_due
}

/// Returns a random time for writing nodes.conf and syncing it to the disk.
fn synced_save_time(host: &mut Host, model: &HostModel) -> Dur {
    let mut time = model.save.draw(&mut host.rng) + host.slow_disk;
    if host.rules.cluster.replaces_conf {
        time += model.machine.replace_file + host.slow_disk;
    }
    time
}

/// Passes all pending inputs to the program, in one or more event loop iterations. Returns the
/// connections that were closed.
fn read_all(
    program: &mut Program,
    cx: &mut Cx<'_>,
    inbox: &mut Inbox,
    net: &mut Network,
    queue: &mut Queue,
    now: SimTime,
) -> Vec<ConnId> {
    let host = cx.host;
    let mut rounds = sort_by_read(inbox, cx.rules.replication.reuses_buffer);
    let mut ended = Vec::new();
    while let Some((mut input, cause)) = next_input(inbox, program.blocked_on()) {
        cx.cause = cause;
        if let Input::Closed { conn, .. } = input {
            ended.push(conn);
        }
        cx.spent += rounds.add_work(program.cpu_time_of(cx.machine, &input));
        if still_open(net, cx.out, &mut input, host) {
            note_read(net, queue, &input, host, now);
            program.handle(cx, input);
        }
        if let Some(work) = rounds.finish_input()
            && program.blocked_on().is_none()
        {
            program.before_sleep(cx);
            cx.out.push(Effect::NextRound(work));
        }
    }
    let work = rounds.take_work();
    if work > Dur::ZERO {
        cx.block_for(work);
    }
    ended
}

/// Returns whether an input's connection is still open. The program may have closed it while the
/// input was queued, even earlier in this turn. Also refreshes the input's tag, which may have
/// changed in the meantime.
pub(super) fn still_open(net: &Network, out: &[Effect], input: &mut Input, host: HostId) -> bool {
    let (id, tag) = match input {
        Input::Message { conn, tag, .. }
        | Input::Closed { conn, tag }
        | Input::SendBufferFull { conn, tag, .. }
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
fn belongs_to_call(effect: &Effect, waits_for: ConnId) -> bool {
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
        | Effect::CheckSendBuffer(..)
        | Effect::Fsync(_)
        | Effect::FsyncNow
        | Effect::NextTurn
        | Effect::NextRound(_) => false,
    }
}

/// Records that the process has read a message. If the sender is holding data back until the ACK
/// arrives, schedules a flush.
pub(super) fn note_read(
    net: &mut Network,
    queue: &mut Queue,
    input: &Input,
    host: HostId,
    now: SimTime,
) {
    let &Input::Message { conn, ref message, .. } = input else { return };
    net.note_if_late(conn, message);
    if net.note_read(conn, host, now) {
        let c = net.conn(conn);
        queue.push(c.acked_at(), Ev::Flush { conn, generation: c.generation });
    }
}
