//! Carries out what a real process has done in a turn, with the times that the model has.

use super::{MishapKind, UPTIME, files};
use crate::base::{Dur, Id as _, SimTime};
use crate::real_server::wire::{NEVER, Note};
use crate::redis::server::flush::FlushWait;
use crate::redis::{Effect, Timer};
use crate::trace::{ConnId, Fact, FactId, HostId};
use crate::world::{World, host::Program, turn::context};

fn is_flush(command: &[u8]) -> bool {
    command.eq_ignore_ascii_case(b"FLUSHALL") || command.eq_ignore_ascii_case(b"FLUSHDB")
}

impl World {
    /// Turns the notes of a process into effects. Returns the connections on which it has turned
    /// off Nagle's algorithm.
    pub(super) fn add_real_effects(
        &mut self,
        host: HostId,
        notes: Vec<Note>,
        cause: FactId,
    ) -> Vec<ConnId> {
        let mut without_delay = Vec::new();
        let mut busy_until = self.now;
        let first_effect = self.outbox.len();
        for note in notes {
            let mut busy = Dur::ZERO;
            match note {
                Note::Sync { path } => busy = self.sync_time(host, &path),
                Note::Resolve { name } => busy = self.resolve_for(host, &name),
                Note::Unhandled { call } => {
                    let call = String::from_utf8_lossy(&call).into_owned();
                    self.record_mishap(host, MishapKind::Unhandled(call));
                }
                Note::NoDelay { socket } => {
                    let conn = self.real_process(host).and_then(|p| p.bridge.conn_of(socket));
                    without_delay.extend(conn);
                }
                Note::Wait { until } => self.wake_real_at(host, until, busy_until),
                Note::Listening => self.listen(host),
                Note::Saving { time } => busy = Dur(time),
                Note::Forked => busy = self.real_fork_time(host),
                Note::Appending { .. } if self.saved_config(host).appendonly => {
                    self.note_appending(host);
                    self.schedule_writeback(host);
                }
                Note::Opened { .. } | Note::Appending { .. } | Note::Synced { .. } => {}
                note => {
                    // The process may have written to its replicas before the reply.
                    if let Some(time) = self.pass_to_network(host, note, cause) {
                        self.outbox.insert(first_effect, Effect::Busy(time));
                        busy_until += time;
                    }
                }
            }
            if busy > Dur::ZERO {
                // What the process has written so far is already on its way.
                self.outbox.extend([Effect::NextRound(Dur::ZERO), Effect::Busy(busy)]);
                busy_until += busy;
            }
        }
        without_delay
    }

    /// Returns how long the process was blocked, if it has replied to a flush of declared data.
    fn pass_to_network(&mut self, host: HostId, note: Note, cause: FactId) -> Option<Dur> {
        let h = &mut self.hosts[host];
        let process = h.real.as_mut()?.process.as_mut()?;
        let mut flush_time = None;
        let mut cx = context!(self, host, h);
        cx.cause = cause;
        let mut has_changed_silently = false;
        process.bridge.carry_out(&mut cx, note, |cx, request, reply| {
            if let Some(Program::Server(server)) = &mut h.program {
                server.note_real_reply(cx, request, reply);
            }
            if !reply.is_error() {
                process.writes.note_command(request, reply);
                if request.first().is_some_and(|name| is_flush(name))
                    && reply.as_str() == Some("OK")
                    && std::mem::take(&mut process.holds_data)
                    && FlushWait::of(&request[1..], &process.conf, cx.rules)
                        == Some(FlushWait::Everybody)
                {
                    flush_time = Some(cx.machine.flush(cx.declared.keys));
                }
                has_changed_silently |=
                    files::follow_config(&mut process.conf, &mut h.disk.conf, request);
            }
        });
        if has_changed_silently {
            self.portray(host);
        }
        flush_time
    }

    /// The process sleeps in the kernel as the model does between two runs of its cron.
    fn wake_real_at(&mut self, host: HostId, until: u64, busy_until: SimTime) {
        let Some(process) = self.real_process(host) else { return };
        process.wakes_at = until;
        if !process.pending.is_empty() {
            self.outbox.push(Effect::Arm(Timer::Cron, Dur::ZERO));
        } else if until != NEVER {
            let time = SimTime(until).since(busy_until + UPTIME);
            self.outbox.push(Effect::Arm(Timer::Cron, time));
        }
    }

    /// Returns how long the main thread waits for a file or, after a rename, for its folder. These
    /// are the times that the model has.
    fn sync_time(&mut self, host: HostId, path: &[u8]) -> Dur {
        let model = &self.plan.host;
        let is_sentinel = self.plan.nodes[host.index()].sentinel.is_some();
        let h = &mut self.hosts[host];
        let name = path.rsplit(|&byte| byte == b'/').next().unwrap_or_default();
        let is_folder = !name.contains(&b'.');
        let time = if is_sentinel {
            // The whole rewrite is counted once, when the folder is synced.
            if is_folder { model.rewrite.draw(&mut h.rng) } else { Dur::ZERO }
        } else if is_folder {
            model.machine.replace_file
        } else if files::is_configuration(name) {
            model.save.draw(&mut h.rng)
        } else {
            model.machine.fsync
        };
        time + h.slow_disk
    }

    fn real_fork_time(&mut self, host: HostId) -> Dur {
        let time = self.plan.host.machine.fork(self.declared.bytes);
        let holds_data = self.real_process(host).is_some_and(|process| process.holds_data);
        if holds_data { time } else { Dur::ZERO }
    }

    /// Blocks a process for as long as it takes to free the data that a sync replaces.
    pub(super) fn follow_real_data(&mut self, host: HostId, fact: &Fact) {
        if self.declared.bytes == 0 || self.formed_at.is_none() {
            return;
        }
        let time = self.plan.host.machine.flush(self.declared.keys);
        let Some(process) = self.real_process(host) else { return };
        if *fact == Fact::SyncDone {
            process.holds_data = true;
        } else if *fact == Fact::SyncFlushing
            && std::mem::take(&mut process.holds_data)
            && !process.conf.replica_lazy_flush
        {
            self.outbox.push(Effect::Busy(time));
        }
    }

    /// Looks up a host name for a process. Returns how long that takes.
    fn resolve_for(&mut self, host: HostId, name: &[u8]) -> Dur {
        let name = String::from_utf8_lossy(name);
        let ip = self.names.resolve(&name).map(|ip| ip.to_string()).unwrap_or_default();
        if let Some(process) = self.real_process(host) {
            process.pending.push(Note::Resolved { ip: ip.into() });
        }
        self.names.failed_lookup_time(&name).unwrap_or_default()
    }
}
