//! One turn of a real process: its inputs become notes, and its answer becomes effects.

use super::{Freshness, UPTIME, bridge, writes};
use crate::real_server::wire::Note;
use crate::redis::Input;
use crate::trace::{ConnId, FactId, HostId};
use crate::world::turn::{First, note_read, still_open};
use crate::world::{World, net::opposite};

#[derive(Default)]
struct TurnInputs {
    /// Each with its cause.
    inputs: Vec<(Input, FactId)>,
    /// The connections that they end.
    ended: Vec<ConnId>,
}

impl World {
    /// Gives a real process a turn, and carries out what it has done.
    pub(in crate::world) fn real_turn(&mut self, host: HostId, first: First) {
        let TurnInputs { inputs, ended } = self.take_inputs(host, first);
        if inputs.iter().any(|(input, _)| bridge::may_end(input)) {
            // The ledger will need the data when nobody can ask for it.
            self.db(host);
        }
        self.measure_send_buffers(host);
        let cause = inputs.iter().fold(FactId::NONE, |earlier, (_, cause)| cause.or(earlier));
        let Some(notes) = self.begin_real_turn(host, inputs) else { return };
        let Some(real) = &mut self.hosts[host].real else { return };
        let (notes, end) = real.turn(&notes);
        let cause = self.trace_real_turn(host, &notes, cause, end.as_ref());
        let without_delay = self.add_real_effects(host, notes, cause);
        if let Some(end) = end {
            self.end_real(host, end);
        }
        self.apply_effects(host);
        for conn in without_delay {
            self.net.conn_mut(conn).set_no_delay(host);
        }
        for conn in ended {
            self.release_connection(conn);
        }
        self.schedule_cron(host);
        if self.formed_at.is_some() && self.real_process(host).is_some_and(|it| it.writes.is_old) {
            self.ask_real_master(host);
        }
        self.note_stance(host);
    }

    /// Returns the notes that begin a turn, and marks what that turn may make stale. `None` if the
    /// host has no process.
    fn begin_real_turn(&mut self, host: HostId, inputs: Vec<(Input, FactId)>) -> Option<Vec<Note>> {
        let may_suspect = self.may_suspect_silently(host);
        self.note_senders(host, &inputs);
        let h = &mut self.hosts[host];
        h.last_poll = self.now;
        h.cron.armed = false;
        let process = h.real.as_mut()?.process.as_mut()?;

        let mut notes = std::mem::take(&mut process.pending);
        if process.is_disk_full != h.disk_full {
            process.is_disk_full = h.disk_full;
            notes.push(Note::DiskSpace { is_full: h.disk_full });
        }
        for (input, _) in inputs {
            process.bridge.translate(input, &mut notes);
        }
        let monotonic_clock = (self.now + UPTIME).0;
        process.clocks = Note::Run {
            wall_clock: h.clock.read(self.now).0,
            monotonic_clock,
            sync_time: (self.plan.host.machine.fsync + h.slow_disk).0,
        };
        notes.push(process.clocks.clone());

        let runs_cron = process.wakes_at <= monotonic_clock;
        if runs_cron && may_suspect {
            process.portrait = Freshness::Wrong;
        }
        process.writes.is_old |= runs_cron && process.has_write_limits()
            || process.writes.is_paused()
            || notes.iter().any(writes::has_pause);
        process.outdate_snapshots();
        Some(notes)
    }

    /// Tells the process in its next turn which of its connections have become full, or have room
    /// again.
    fn measure_send_buffers(&mut self, host: HostId) {
        let Some(process) = self.real_process(host) else { return };
        for conn in process.bridge.nearly_full() {
            let (waiting, unread) = self.waiting_and_unread_bytes(host, conn);
            let ends = self.net.conn(conn);
            let peer = self.hosts.get(ends.hosts[opposite(ends.side_of(host))]);
            let in_peer = peer.and_then(|peer| peer.real.as_ref()?.process.as_ref());
            let unread = unread + in_peer.map_or(0, |peer| peer.bridge.unread(conn));
            let Some(process) = self.real_process(host) else { return };
            process.pending.extend(process.bridge.set_unread(conn, waiting + unread));
        }
    }

    fn take_inputs(&mut self, host: HostId, first: First) -> TurnInputs {
        let mut inputs = Vec::new();
        let mut ended = Vec::new();
        match first {
            First::OnlyTimers => return TurnInputs::default(),
            First::Nothing => {}
            First::Input(input, cause) => inputs.push((input, cause)),
            First::Message { conn, tag, flight } => {
                let cause = self.net.flight(flight).cause;
                let message = self.net.take_message(flight);
                inputs.push((Input::Message { conn, tag, message }, cause));
            }
        }
        while let Some((mut input, cause)) = self.hosts[host].inbox.pop_front() {
            if let Input::Closed { conn, .. } = input {
                ended.push(conn);
            }
            if still_open(&self.net, &[], &mut input, host) {
                inputs.push((input, cause));
            }
        }
        for (input, _) in &inputs {
            note_read(&mut self.net, &mut self.queue, input, host, self.now);
        }
        TurnInputs { inputs, ended }
    }
}
