//! Decides when a process has a turn: at once, or after it was paused, busy or in a blocking call.

use super::host::Power;
use super::inbox::{conn_of, next_input};
use super::net::Flight;
use super::{Ev, World, turn::First};
use crate::base::{Dur, SimTime};
use crate::redis::{Input, Timer};
use crate::trace::{ConnId, Fact, FactId, HostId};

impl World {
    /// Stalls the process for `time`, for example because another process has the CPU. Input is
    /// queued in the meantime.
    pub fn stall(&mut self, host: HostId, time: Dur) {
        self.unpark_links_of(host);
        let until = self.now + time;
        let h = &mut self.hosts[host];
        if h.power == Power::Up && until > h.busy_until {
            h.busy_until = until;
            self.queue.push(until, Ev::Free { host, life: h.life });
            self.note_stance(host);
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
        self.external.neighbour_time = time;
        self.send_as_operator(node, words);
        self.external.neighbour_time = Dur::ZERO;
        let answered = self.hosts[node].busy_until.max(self.now);
        if time > Dur::ZERO {
            self.stall(node, (answered + time).since(self.now));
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
        if h.reads_at_once(conn_of(&input), self.now) {
            self.turn(host, First::Input(input, cause));
        } else {
            h.inbox.push_back((input, cause));
        }
    }

    /// Like [`World::input`], for a message from the network.
    pub(super) fn receive(&mut self, host: HostId, conn: ConnId, tag: u32, flight: Flight) {
        let h = &mut self.hosts[host];
        if h.reads_at_once(Some(conn), self.now) {
            self.turn(host, First::Message { conn, tag, flight });
            return;
        }
        let cause = self.net.flight(flight).cause;
        let message = self.net.take_message(flight);
        if h.power == Power::Up {
            h.inbox.push_back((Input::Message { conn, tag, message }, cause));
        }
    }

    /// Terminates the process if it has a pending exit code. Returns true if it was terminated.
    pub(super) fn exit_if_pending(&mut self, host: HostId) -> bool {
        let Some(code) = self.hosts[host].exiting.take() else { return false };
        let fact = self.emit(host, FactId::NONE, Fact::Exited { code });
        self.end_process(host, fact);
        true
    }

    /// Resumes a process that was paused or busy, and passes it the input that arrived in the
    /// meantime.
    pub(super) fn wake(&mut self, host: HostId) {
        let now = self.now;
        if self.hosts[host].is_running(now) && self.exit_if_pending(host) {
            return;
        }
        if self.hosts[host].is_reading(now) {
            self.resume_event_loop(host);
        } else {
            self.resume_blocking_call(host);
        }
    }

    fn resume_event_loop(&mut self, host: HostId) {
        let now = self.now;
        if std::mem::take(&mut self.hosts[host].timers_first) {
            self.turn(host, First::OnlyTimers);
            // The timer handlers take time, and input is only read once they are done.
            let handler_time = self.hosts[host].last_poll.since(now);
            if handler_time > Dur::ZERO {
                self.stall(host, handler_time);
                return;
            }
        }
        if self.hosts[host].is_reading(now) {
            self.turn(host, First::Nothing);
        }
    }

    /// During a blocking call, the process reads only from the connection it is blocked on.
    fn resume_blocking_call(&mut self, host: HostId) {
        let now = self.now;
        let h = &mut self.hosts[host];
        let Some(conn) = h.waits_for else { return };
        if !h.is_running(now) {
            return;
        }
        if let Some((input, cause)) = next_input(&mut h.inbox, Some(conn)) {
            self.turn(host, First::Input(input, cause));
        } else if h.timers.iter().any(|t| t.timer == Timer::SyncIo && t.armed && t.at <= now) {
            self.blocking_call_timed_out(host);
        }
    }

    /// Times out the process's blocking call.
    pub(super) fn blocking_call_timed_out(&mut self, host: HostId) {
        self.hosts[host].timer_mut(Timer::SyncIo).disarm();
        self.turn(host, First::Input(Input::Timer(Timer::SyncIo), FactId::NONE));
    }
}
