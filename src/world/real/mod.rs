//! Hosts that run a real server or sentinel instead of the model.
//!
//! The world owns such a process's clock and network, and gives it a turn whenever the model would
//! have one. `bridge` translates between the world's inputs and the process's notes, and `log`
//! turns its log into the events of the trace. Declared data runs as a `miniature`.
//!
//! Checks and explanations read the state of the model. So a real host has a model program too,
//! which never runs: its `portrait`, restored from the answers of the real one. A forked copy gives
//! these answers, so looking at a process never changes it.

mod bridge;
mod files;
mod log;
mod miniature;
mod mishap;
mod portrait;
mod writes;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use super::probe::stances::Answer;
use super::turn::{First, context, note_read, still_open};
use super::{World, host::Program};
use crate::base::{Dur, Error, Id as _, NodeTime, Rng, SimTime};
use crate::params::Config;
use crate::real_server::wire::{NEVER, Note};
use crate::real_server::{End, Machine};
use crate::redis::server::boot::set_defaults;
use crate::redis::{Databases, Effect, Input, Timer};
use crate::trace::{ConnId, Fact, FactId, HostId};
use bridge::Bridge;
use log::{LogReader, LookBudget};
pub(crate) use mishap::{Mishap, MishapKind};
use writes::AnswerWatch;

/// The monotonic clock of every process at the start of a run. Programs take 0 for "never".
const UPTIME: Dur = Dur::secs(1000);

/// The real part of a host.
#[derive(Clone, Debug)]
pub(crate) struct RealHost {
    machine: Arc<Mutex<SharedMachine>>,
    turns: u64,
    /// Whether the files that the node starts with have been written.
    has_files: bool,
    log: LogReader,
    /// `None` while no process runs.
    process: Option<RealProcess>,
}

/// The clones of a world share the machine, and only one of them can go on.
#[derive(Debug)]
struct SharedMachine {
    machine: Box<dyn Machine>,
    turns: u64,
}

#[derive(Clone, Debug)]
struct RealProcess {
    bridge: Bridge,
    /// The configuration, with the changes that operators have made.
    conf: Arc<Config>,
    /// Whether it was last told that its disk is full.
    is_disk_full: bool,
    /// Whether its latest write to the append-only file has failed.
    has_failed_to_append: bool,
    /// Whether it has declared data in memory.
    holds_data: bool,
    /// Notes that wait for the next turn.
    pending: Vec<Note>,
    /// The times of the latest turn.
    clocks: Note,
    /// Whether the process has had a turn since its portrait was made.
    is_portrait_old: bool,
    /// Whether the portrait is known to be wrong.
    needs_portrait: bool,
    looks: LookBudget,
    /// What it would do with a write, if it is a master and has been asked.
    answer: Option<Answer>,
    /// Whether `answer` may have changed.
    is_answer_old: bool,
    answer_watch: AnswerWatch,
    /// The deadline that ended the latest turn, on the monotonic clock.
    wakes_at: u64,
    /// From when on it may suspect a node without logging that.
    may_suspect_from: Option<NodeTime>,
    /// When it has last got a packet of the cluster bus from each host.
    heard_at: BTreeMap<HostId, NodeTime>,
    /// Fetched when somebody asks for it, and forgotten at the next turn.
    data: OnceLock<Arc<Databases>>,
    /// What `data` was the last time.
    earlier_data: Arc<Databases>,
}

impl RealProcess {
    fn new(bridge: Bridge, conf: Arc<Config>) -> RealProcess {
        RealProcess {
            bridge,
            conf,
            is_disk_full: false,
            has_failed_to_append: false,
            holds_data: false,
            pending: Vec::new(),
            clocks: Note::Run { wall_clock: 0, monotonic_clock: 0, sync_time: 0 },
            is_portrait_old: true,
            needs_portrait: true,
            looks: LookBudget::default(),
            answer: None,
            is_answer_old: true,
            answer_watch: AnswerWatch::default(),
            wakes_at: 0,
            may_suspect_from: None,
            heard_at: BTreeMap::new(),
            data: OnceLock::new(),
            earlier_data: Arc::default(),
        }
    }

    /// Marks the portrait and the fetched data as older than the coming turn.
    fn outdate_snapshots(&mut self) {
        self.is_portrait_old = true;
        if let Some(data) = self.data.take() {
            self.earlier_data = data;
        }
    }
}

impl RealHost {
    fn new(machine: Box<dyn Machine>) -> RealHost {
        RealHost {
            machine: Arc::new(Mutex::new(SharedMachine { machine, turns: 0 })),
            turns: 0,
            has_files: false,
            log: LogReader::default(),
            process: None,
        }
    }

    fn shared(&self) -> MutexGuard<'_, SharedMachine> {
        self.machine.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn sends_stream_on(&self, conn: ConnId) -> bool {
        self.process.as_ref().is_some_and(|process| process.bridge.leads_to_replica(conn))
    }

    fn turn(&mut self, notes: &[Note]) -> (Vec<Note>, Option<End>) {
        self.turns += 1;
        let mut shared = self.shared();
        shared.turns += 1;
        assert_eq!(shared.turns, self.turns, "a world with real programs cannot be branched");
        shared.machine.turn(notes)
    }
}

impl World {
    /// Returns whether the nodes run real programs. Such a world cannot be branched or rewound.
    pub(crate) fn is_real(&self) -> bool {
        self.plan.real_program().is_some()
    }

    /// Returns all that a real node has logged.
    pub(crate) fn real_log(&self, host: HostId) -> Option<Vec<u8>> {
        Some(self.hosts[host].real.as_ref()?.shared().machine.log_from(0))
    }

    fn real_process(&mut self, host: HostId) -> Option<&mut RealProcess> {
        self.hosts[host].real.as_mut()?.process.as_mut()
    }

    /// Starts the real process of a node, and gives it its first turn.
    pub(super) fn boot_real(&mut self, host: HostId) {
        if let Err(why) = self.start_real(host) {
            self.record_mishap(host, MishapKind::NotStarted(why));
            self.hosts[host].exiting = Some(1);
            self.exit_if_pending(host);
            return;
        }
        self.power_up(host);
        self.real_turn(host, First::Nothing);
    }

    fn start_real(&mut self, host: HostId) -> Result<(), Error> {
        let plan = self.plan.clone();
        let spec = &plan.nodes[host.index()];
        let mut conf = Arc::new(self.saved_config(host).clone());
        let scale = miniature::stream_scale(&plan);
        let has_declared_data = self.formed_at.is_some() && self.declared.bytes > 0;
        let h = &mut self.hosts[host];
        set_defaults(&mut conf, h.rules.version.release(), &h.rules.replication);
        let Some(program) = &h.rules.real else { unreachable!("only real nodes get here") };
        let real = match &mut h.real {
            Some(real) => real,
            none => none.insert(Box::new(RealHost::new((program.new_machine)()?))),
        };
        if !std::mem::replace(&mut real.has_files, true) {
            let scaled = miniature::settings(&conf, &plan);
            files::write_first(&mut *real.shared().machine, spec, &h.disk, &self.names, &scaled)?;
        }
        real.shared().machine.start(program, files::arguments(spec))?;
        let seed = Rng::named(self.key, &format!("{} boot {} entropy", h.name, h.boots)).u64();
        let start = Note::Start { pid: h.pid.into(), seed, address: bridge::to_wire(spec.addr()) };
        let mut pending = vec![start];
        pending.extend(has_declared_data.then(|| Note::Rates(miniature::rates(&plan))));
        let holds_data = has_declared_data && (h.disk.rdb.is_some() || h.disk.aof.is_some());
        let bridge = Bridge::new(spec, scale);
        real.process = Some(RealProcess { holds_data, pending, ..RealProcess::new(bridge, conf) });
        h.skips_idle_runs = false;
        Ok(())
    }

    /// Ends the real process of a host, if it has one.
    pub(super) fn stop_real(&mut self, host: HostId) {
        if self.real_process(host).is_none() {
            return;
        }
        self.portray_files(host);
        let h = &mut self.hosts[host];
        h.program = None;
        if let Some(real) = &mut h.real {
            real.process = None;
            real.shared().machine.kill();
        }
    }

    /// Gives a real process a turn, and carries out what it has done.
    pub(super) fn real_turn(&mut self, host: HostId, first: First) {
        let (inputs, ended) = self.take_inputs(host, first);
        if inputs.iter().any(|(input, _)| bridge::may_end(input)) {
            // The ledger will need the data when nobody can ask for it.
            self.db(host);
        }
        self.measure_send_buffers(host);
        let may_suspect = self.may_suspect_silently(host);
        self.note_senders(host, &inputs);

        let h = &mut self.hosts[host];
        let clocks = Note::Run {
            wall_clock: h.clock.read(self.now).0,
            monotonic_clock: (self.now + UPTIME).0,
            sync_time: (self.plan.host.machine.fsync + h.slow_disk).0,
        };
        h.last_poll = self.now;
        h.cron.armed = false;
        let Some(real) = &mut h.real else { return };
        let Some(process) = &mut real.process else { return };
        let mut notes = std::mem::take(&mut process.pending);
        if std::mem::replace(&mut process.is_disk_full, h.disk_full) != h.disk_full {
            notes.push(Note::DiskSpace { is_full: h.disk_full });
        }
        let mut cause = FactId::NONE;
        for (input, its_cause) in inputs {
            cause = its_cause.or(cause);
            process.bridge.translate(input, &mut notes);
        }
        notes.push(clocks.clone());
        process.clocks = clocks;
        let runs_cron = process.wakes_at <= (self.now + UPTIME).0;
        process.needs_portrait |= runs_cron && may_suspect;
        process.is_answer_old |= process.may_change_answer_silently(runs_cron);
        process.is_answer_old |= notes.iter().any(writes::has_pause);
        process.outdate_snapshots();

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
        if self.formed_at.is_some() && self.real_process(host).is_some_and(|p| p.is_answer_old) {
            self.ask_real_master(host);
        }
        self.note_stance(host);
    }

    /// Tells the process in its next turn which of its connections have become full, or have room
    /// again.
    fn measure_send_buffers(&mut self, host: HostId) {
        let Some(process) = self.real_process(host) else { return };
        for conn in process.bridge.nearly_full() {
            let (waiting, unread) = self.waiting_and_unread_bytes(host, conn);
            let ends = self.net.conn(conn);
            let peer = self.hosts.get(ends.hosts[1 - ends.side_of(host)]);
            let in_peer = peer.and_then(|peer| peer.real.as_ref()?.process.as_ref());
            let unread = unread + in_peer.map_or(0, |peer| peer.bridge.unread(conn));
            let Some(process) = self.real_process(host) else { return };
            process.pending.extend(process.bridge.set_unread(conn, waiting + unread));
        }
    }

    /// Returns the inputs of a turn with their causes, and the connections that they end.
    fn take_inputs(&mut self, host: HostId, first: First) -> (Vec<(Input, FactId)>, Vec<ConnId>) {
        let mut inputs = Vec::new();
        let mut ended = Vec::new();
        match first {
            First::OnlyTimers => return (inputs, ended),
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
        (inputs, ended)
    }

    /// Turns the notes of a process into effects. Returns the connections on which it has turned
    /// off Nagle's algorithm.
    fn add_real_effects(&mut self, host: HostId, notes: Vec<Note>, cause: FactId) -> Vec<ConnId> {
        let mut without_delay = Vec::new();
        let mut busy_until = self.now;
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
                note => self.pass_to_network(host, note, cause),
            }
            if busy > Dur::ZERO {
                // What the process has written so far is already on its way.
                self.outbox.extend([Effect::NextRound(Dur::ZERO), Effect::Busy(busy)]);
                busy_until += busy;
            }
        }
        without_delay
    }

    fn pass_to_network(&mut self, host: HostId, note: Note, cause: FactId) {
        let h = &mut self.hosts[host];
        let Some(process) = h.real.as_mut().and_then(|real| real.process.as_mut()) else { return };
        let mut cx = context!(self, host, h);
        cx.cause = cause;
        let mut has_changed_silently = false;
        process.bridge.carry_out(&mut cx, note, |cx, request, reply| {
            if let Some(Program::Server(server)) = &mut h.program {
                server.note_real_reply(cx, request, reply);
            }
            if !reply.is_error() {
                process.is_answer_old |= process.answer_watch.may_change(request, reply);
                has_changed_silently |=
                    files::follow_config(&mut process.conf, &mut h.disk.conf, request);
            }
        });
        if has_changed_silently {
            self.portray(host);
        }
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
    fn follow_real_data(&mut self, host: HostId, fact: &Fact) {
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
