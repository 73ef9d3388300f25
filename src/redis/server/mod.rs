//! A redis-server process: event loop, command dispatch, redirection, persistence and client
//! sessions.
//!
//! [`Server::handle`] takes one input, and [`Server::before_sleep`] ends a turn of the event loop.
//! The cluster bus and replication are in `redis::bus` and `redis::repl`, the dataset and its
//! commands in `redis::data`.

pub(crate) mod boot;
pub mod command;
pub mod commands;
pub(crate) mod dispatch;
mod failover;
mod idle;
pub(crate) mod memory;
mod migrate;
#[cfg(test)]
mod move_steps;
pub mod persist;
pub(crate) mod portrait;
mod redirect;
pub(crate) mod refusal;
mod sessions;
mod shutdown;
mod slot_migration;
pub mod stats;
#[cfg(test)]
mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use self::command::{CommandFlags, Spec, lookup};
use self::idle::Duty;
pub use self::idle::IdleRuns;
use self::migrate::{MIGRATE_TAG, Migration, Sockets};
pub use self::sessions::{Client, Sessions};
use self::slot_migration::{SLOTS_TAG, SlotMigrations};
use self::{commands::client::control::Pause, persist::Persist, shutdown::Shutdown, stats::Stats};
use super::bus::{Bus, Host, Order, links::LinkTag, packet::Packet, receive::Link};
use super::repl::replica::{Apply, MASTER_TAG};
use super::repl::{LinkState, Repl};
use super::{Addr, Cx, Effect, Input, Message, Timer, pubsub::Table};
use crate::base::{Address, Bytes, Dur};
use crate::params::Config;
use crate::redis::data::{keyspace::Databases, script::Scripts};
use crate::redis::request::Command;
use crate::resp::Value;
use crate::slot::key_slot;
use crate::trace::{ConnId, Fact, HostId, Level};

/// Tells a server that the scenario begins, and that it has had the declared data all along.
pub(crate) const TAKE_BALLAST: Timer = Timer::Tick(0);

/// The `tag` that identifies inputs from client connections.
const CLIENT_TAG: u32 = 0x0800_0000;
/// Time from the start of the event loop to the first serverCron. redis: initServer @7.0.15
const FIRST_CRON: Dur = Dur::ms(1);
const GETACK: &[u8] = b"GETACK";
const LAZY_DELETION: &str = "lazyfree-lazy-server-del";

/// A running redis-server process.
#[derive(Clone, Debug)]
pub struct Server {
    cron_loops: u64,
    /// The time of the last cron run, in ms. redis: updateCachedTime @7.0.15
    mstime: u64,
    /// Unix time of the last cron run, in seconds.
    unixtime: u64,
    pub loading: bool,
    /// Whether to send REPLCONF GETACK to replicas at the end of the turn.
    ask_for_acks: bool,
    /// Known while the server is idle, and forgotten once anything but the cluster bus may have
    /// changed.
    duty: Option<Duty>,
    pub(crate) migration: Option<Box<Migration>>,
    pub conf: Arc<Config>,
    pub dirty: u64,
    pub sessions: Sessions,
    pub repl: Repl,
    pub bus: Option<Bus>,
    pub db: Databases,
    pub ip: Address,
    pub pid: u32,
    pub run_id: [u8; 20],
    pub started_unix: u64,
    pub persist: Persist,
    pub last_save: u64,
    /// Commands to send to replicas and the AOF after the current command, each with its database.
    pub(crate) also_propagate: Vec<(u32, Command)>,
    /// The command to propagate instead of the current one.
    pub(crate) rewritten: Option<Command>,
    /// Whether to propagate the current command even if it changed nothing.
    pub(crate) force_propagation: bool,
    /// Whether a transaction or script is running, in which commands must not block.
    pub(crate) in_exec: bool,
    /// Whether memory was exhausted when the current command arrived. Only valid with `maxmemory`.
    pub(crate) began_out_of_memory: bool,
    /// Whether DEBUG SET-ACTIVE-EXPIRE has turned off active expiry, so that expired keys are only
    /// deleted on access.
    pub(crate) active_expire_disabled: bool,
    /// The active expire cycle's cursor in each database.
    pub(crate) expire_cursors: BTreeMap<u32, u64>,
    /// The databases and keys to which clients of a writable replica have given a TTL.
    pub(crate) own_expiries: BTreeSet<(u32, Bytes)>,
    /// The random number generator for RANDOMKEY, SPOP and similar commands.
    pub(crate) random: crate::base::Rng,
    migrate_sockets: Sockets,
    shutdown: Option<Shutdown>,
    /// redis: redisServer shutdown_asap @7.0.15
    has_sigterm: bool,
    pub stats: Stats,
    /// The number of keys in the most recently loaded dataset, whether from disk or from the
    /// master.
    pub keys_loaded: u64,
    /// The number of keys that were left out of it, because they had expired.
    pub keys_expired_on_load: u64,
    /// Whether the last write was accepted. `None` after a start or role change, until the first
    /// write is accepted.
    last_write_accepted: Option<bool>,
    pub cluster_enabled: bool,
    pub good_replicas: usize,
    slot_migrations: SlotMigrations,
    pub(crate) scripts: Scripts,
}

impl Server {
    /// Returns whether this node is a master. In a cluster, a node can count as a replica before
    /// replication has started.
    ///
    /// redis: iAmMaster @7.0.15
    pub(crate) fn is_master(&self) -> bool {
        match &self.bus {
            Some(bus) => bus.me().is_master(),
            None => !self.repl.is_replica(),
        }
    }

    /// Passes a changed configuration to the cluster bus.
    pub fn reconfigure_bus(&mut self, cx: &mut Cx<'_>) {
        if let Some(bus) = &mut self.bus {
            bus.reconfigure(cx, self.conf.clone());
        }
    }

    /// The parts of the server's state that the cluster bus needs.
    fn bus_host(&self) -> Host {
        Host {
            repl_offset: self.repl.announced_offset(),
            has_masterhost: self.repl.is_replica(),
            repl_connected: self.repl.state == LinkState::Connected,
            repl_last_io: self.repl.last_io_for_failover(),
            mstime: self.mstime,
            unixtime: self.unixtime,
            has_keys: self.db.has_keys(),
        }
    }

    /// Calls `f` with the cluster bus, then performs any actions that the bus requested, such as
    /// following a new master. Returns `None` if there is no cluster bus.
    pub fn with_bus<T>(
        &mut self,
        cx: &mut Cx<'_>,
        f: impl FnOnce(&mut Bus, &mut Cx<'_>, &Host) -> T,
    ) -> Option<T> {
        let host = self.bus_host();
        let bus = self.bus.as_mut()?;
        let out = f(bus, cx, &host);
        if !bus.orders.is_empty() {
            let orders = std::mem::take(&mut bus.orders);
            self.execute_orders(cx, orders);
        }
        self.fit_ballast_to_slots(cx);
        Some(out)
    }

    fn execute_orders(&mut self, cx: &mut Cx<'_>, orders: Vec<Order>) {
        self.duty = None;
        for order in orders {
            self.execute_order(cx, order);
        }
    }

    fn execute_order(&mut self, cx: &mut Cx<'_>, order: Order) {
        match order {
            Order::Follow { ip, port } => {
                self.cancel_export_of_lost_slots(cx);
                self.set_master(cx, Addr { ip, port });
                if cx.rules.cluster.unpauses {
                    self.unpause();
                }
            }
            Order::Lead => {
                self.last_write_accepted = None;
                self.repl.unset_master(cx);
                self.slot_migrations_after_promotion(cx);
            }
            Order::UpdateState => {
                self.with_bus(cx, |bus, cx, _| bus.update_state(cx));
            }
            Order::PauseWrites { ms } => {
                self.sessions.paused_until = self.sessions.paused_until.max(Some(cx.now.ms() + ms))
            }
            Order::Unpause if !cx.rules.cluster.unpauses => {}
            Order::Unpause => self.unpause(),
            Order::DeleteKeys { slot } => {
                if !self.delete_exported_slot(slot) && self.db.has_keys_in_slot(slot) {
                    let keys = if cx.rules.cluster.lost_keys_replicated {
                        let lazily =
                            self.conf.value(LAZY_DELETION).is_some_and(|value| value == "yes");
                        self.delete_slot_keys(slot, lazily)
                    } else {
                        self.db.clear_slot(slot) as u32
                    };
                    cx.emit(Fact::DirtySlotsDeleted { keys });
                }
            }
            Order::FlushAll => {
                self.signal_replaced_data(None, cx.now.ms());
                self.db.clear_all();
            }
            Order::Publish { words, shard } => {
                let table = if shard { Table::Shards } else { Table::Channels };
                self.sessions
                    .pubsub
                    .publish(table, &words[1], &words[2], |conn, said| cx.send(conn, said));
            }
            Order::CloseChannels(slots) => {
                self.sessions
                    .pubsub
                    .remove_shard_channels(cx, |channel| slots.contains(key_slot(channel)));
            }
            Order::Exit { code } => cx.out.push(Effect::Exit(code)),
        }
    }

    /// Reseeds all random streams so that a cloned run can diverge from the original.
    pub fn branch(&mut self, salt: u64) {
        self.random.branch(salt);
        self.repl.branch(salt);
        if let Some(bus) = &mut self.bus {
            bus.branch(salt);
        }
    }

    pub fn is_paused(&self, now_ms: u64) -> bool {
        self.paused_until_ms().is_some_and(|until| now_ms < until)
    }

    /// Returns the end of the pause that ends last.
    pub(crate) fn paused_until_ms(&self) -> Option<u64> {
        let asked = self.sessions.client_pause.until_ms;
        asked.max(self.sessions.paused_until).max(self.slot_migrations.paused_until)
    }

    /// Describes the pause that ends last: its reason, the commands it delays (`all` or `write`),
    /// and the ms remaining.
    fn pause_left(&self, now_ms: u64) -> Option<(&'static str, &'static str, u64)> {
        let asked = (
            self.sessions.client_pause.until_ms,
            "client_pause",
            if self.sessions.client_pause.all { "all" } else { "write" },
        );
        let handing_over = (self.sessions.paused_until, "failover_in_progress", "write");
        let moving = (self.slot_migrations.paused_until, "slot_migration_in_progress", "write");
        let (until, why, what) = asked.max(handing_over).max(moving);
        Some((why, what, until?.checked_sub(now_ms).filter(|&left| left > 0)?))
    }

    // ---- inputs ---------------------------------------------------------------------------------

    /// Returns the only connection that the server reads from during a MIGRATE or a diskless load.
    pub fn blocked_on(&self) -> Option<ConnId> {
        if self.is_blocked_in_read() {
            return Some(self.repl.conn);
        }
        self.migration.as_ref().map(|migration| migration.conn)
    }

    pub fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        if self.migration.is_some() {
            self.handle_migrate_input(cx, input);
            return;
        }
        if !self.is_idle() && self.slot_migrations.in_progress {
            self.announce_taken_slots();
        }
        match input {
            Input::Message { conn, tag, message: Message::Bus(packet) } => {
                self.receive_packet(cx, conn, tag, &packet);
            }
            Input::Timer(Timer::Cron) => self.cron(cx),
            Input::ConnectFailed { conn, tag, .. }
                if let Some(LinkTag::Out(node)) = LinkTag::unpack(tag)
                    && let Some(bus) = &mut self.bus =>
            {
                bus.link_failed(cx, node, conn);
            }
            input => self.handle_other(cx, input),
        }
    }

    /// Handles the inputs that can change more than the cluster bus.
    fn handle_other(&mut self, cx: &mut Cx<'_>, input: Input) {
        self.duty = None;
        match input {
            Input::Message { conn, tag, message } => self.receive_message(cx, conn, tag, message),
            Input::Timer(Timer::Child) => self.child_step(cx),
            Input::Timer(Timer::Bulk) => {
                self.repl.send_file(cx);
                self.refresh_good_replicas(cx.now.unix());
            }
            Input::Timer(Timer::Load) => self.load_step(cx),
            Input::Timer(Timer::SyncIo) if self.is_blocked_in_read() => {
                self.repl.time_out_parsing(cx);
                self.abort_diskless_load(cx);
            }
            Input::Timer(Timer::FsyncDone) => self.fsync_done(cx),
            Input::Timer(TAKE_BALLAST) => self.take_ballast(cx),
            Input::Timer(Timer::Cron | Timer::Tick(_) | Timer::SyncIo) | Input::Boot(_) => {}
            Input::Accepted { conn, bus: true, peer, .. } => {
                cx.tag(conn, LinkTag::Stranger.pack());
                cx.note(Level::Debug, || Fact::LinkAccepted {
                    ip: peer.ip.into(),
                    port: peer.port,
                });
            }
            Input::Accepted { conn, peer, trusted, .. } => {
                self.accept_client(cx, conn, peer, trusted)
            }
            Input::Connected { conn, tag: SLOTS_TAG } => self.migration_connected(cx, conn, None),
            Input::ConnectFailed { conn, tag: SLOTS_TAG, error } => {
                self.migration_connected(cx, conn, Some(error))
            }
            // The server may have abandoned the connection while it was still being established.
            Input::Connected { conn, tag } => match LinkTag::unpack(tag) {
                Some(LinkTag::Out(node)) => {
                    self.with_bus(cx, |bus, cx, host| {
                        if bus.row(node).link == Some(conn) {
                            bus.link_connected(cx, host, node);
                        }
                    });
                }
                _ if conn == self.repl.conn => self.repl.on_connected(cx, &self.conf),
                _ => {}
            },
            Input::ConnectFailed { conn, error, .. } if conn == self.repl.conn => {
                self.repl.on_connect_failed(cx, error)
            }
            Input::ConnectFailed { .. } => {}
            Input::Closed { conn, tag } => self.handle_closed(cx, conn, tag),
            Input::SendBufferFull { conn, tag, bytes } => match LinkTag::unpack(tag) {
                Some(link) => {
                    self.with_bus(cx, |bus, cx, _| bus.free_overfull_link(cx, link, bytes));
                }
                None => {
                    self.repl.time_out_replica(cx, conn);
                    self.refresh_good_replicas(cx.now.unix());
                }
            },
            Input::Terminate => self.receive_sigterm(cx),
        }
    }

    /// Iterates over all clients and their connection ids.
    pub fn clients(&self) -> impl Iterator<Item = (&ConnId, &Client)> {
        self.sessions.clients.iter()
    }

    /// Returns the connection of the client with this CLIENT ID.
    fn client_with_id(&self, id: u64) -> Option<ConnId> {
        self.clients().find(|(_, c)| c.id == id).map(|(&conn, _)| conn)
    }

    fn receive_packet(&mut self, cx: &mut Cx<'_>, conn: ConnId, tag: u32, packet: &Packet) {
        if let Some(loading) = self.persist.loading.as_mut().filter(|it| it.blocks_bus()) {
            loading.hold_packet(conn, packet, cx.cause);
        } else if let Some(tag) = LinkTag::unpack(tag) {
            self.with_bus(cx, |bus, cx, host| bus.receive(cx, host, Link { conn, tag }, packet));
        }
    }

    fn receive_message(&mut self, cx: &mut Cx<'_>, conn: ConnId, tag: u32, message: Message) {
        match message {
            message if tag == SLOTS_TAG => self.migration_received(cx, conn, message),
            Message::Request(args) => self.handle_request(cx, conn, &args),
            other if tag == MASTER_TAG && self.repl.is_master_conn(conn) => {
                self.receive_from_master(cx, other)
            }
            Message::Newline => self.repl.note_newline(conn, cx.now.unix()),
            Message::Reply(Value::Int(offset)) => self.repl.note_window(conn, offset),
            _ => {}
        }
    }

    fn apply_from_master(&mut self, cx: &mut Cx<'_>, apply: Apply) {
        match apply {
            Apply::Nothing => {}
            Apply::Commands(commands) => {
                for (end, command) in commands {
                    if self.repl.has_buffered_stream() || self.is_paused_for(&command) {
                        self.repl.buffer_stream(end, command);
                    } else if end > self.repl.reploff {
                        self.apply_stream_command(cx, &command);
                        self.repl.mark_applied(end, command);
                    }
                }
            }
            Apply::BeginParsing => self.begin_diskless_load(cx),
            Apply::GoOnParsing => self.await_next_part(cx),
            Apply::Load { data, parsed, first } => {
                if parsed && first {
                    self.begin_diskless_load(cx);
                }
                self.load_from_master(cx, data, parsed);
            }
            Apply::Broken => self.abort_diskless_load(cx),
        }
    }

    fn handle_closed(&mut self, cx: &mut Cx<'_>, conn: ConnId, tag: u32) {
        if let Some(link) = LinkTag::unpack(tag) {
            if let Some(loading) = &mut self.persist.loading {
                loading.drop_packets(conn);
            }
            self.with_bus(cx, |bus, cx, _| bus.link_closed(cx, link));
        } else if tag == MASTER_TAG {
            if self.repl.is_master_conn(conn) && !(self.loading && self.repl.overlooks_close()) {
                let apply = self.repl.on_closed(cx, conn);
                self.apply_from_master(cx, apply);
            }
        } else if tag == MIGRATE_TAG {
            self.migrate_sockets.evict(conn);
        } else {
            self.client_closed(cx, conn);
        }
    }

    /// Cleans up after a client connection has closed. redis: freeClient @7.0.15
    pub(super) fn client_closed(&mut self, cx: &mut Cx<'_>, conn: ConnId) {
        self.free_client(conn);
        self.migration_closed(cx, conn);
        if let Some(s) = &mut self.shutdown {
            s.waiting.retain(|&c| c != conn);
        }
        if self.repl.remove_replica(cx, conn) {
            self.refresh_good_replicas(cx.now.unix());
        }
    }

    // ---- the loop -------------------------------------------------------------------------------

    /// redis: serverCron @7.0.15
    fn cron(&mut self, cx: &mut Cx<'_>) {
        let now = cx.now.ms();
        self.mstime = now;
        self.unixtime = cx.now.unix();
        let exits = self.shutdown_cron(cx);
        if exits || self.loading || self.is_loading_async() {
            return;
        }
        cx.arm(Timer::Cron, Dur::us((1_000_000 / self.conf.hz.clamp(1, 500)).into()));
        if self.is_before_duty(now) {
            self.repl.cron_loops += u64::from(self.is_cron_due(1));
        } else {
            self.duty = None;
            self.cron_before_bus(cx, now);
        }
        if self.is_cron_due(10) {
            self.with_bus(cx, Bus::cron);
        }
        if self.duty.is_none() {
            self.cron_after_bus(cx);
        }
        self.cron_loops += 1;
    }

    fn cron_before_bus(&mut self, cx: &mut Cx<'_>, now: u64) {
        self.active_expire_cycle(cx);
        self.persist_cron(cx);
        if self.sessions.paused_until.is_some_and(|until| now >= until) {
            self.unpause();
        }
        if self.sessions.client_pause.until_ms.is_some_and(|until| now >= until) {
            self.sessions.client_pause = Pause::default();
            self.resume_postponed();
        }
        // Replication tasks run once a second, and ten times a second during a FAILOVER.
        if self.is_cron_due(if self.repl.failover.is_some() { 10 } else { 1 }) {
            let conf = self.conf.clone();
            self.update_failover(cx);
            let apply = self.repl.replica_cron(cx, &conf);
            self.apply_from_master(cx, apply);
            let manual = self.bus.as_ref().is_some_and(|bus| bus.manual.is_running())
                || self.repl.failover.as_ref().is_some_and(|f| f.deadline_ms.is_some());
            let paused = manual && self.is_paused(now);
            let job = self.persist.job();
            self.check_stalled_transfer(cx);
            if self.repl.master_cron(cx, &conf, job, paused) {
                self.fork_for_replicas(cx);
            }
            self.repl.enforce_output_limits(cx, &conf);
            self.refresh_good_replicas(self.unixtime);
        }
    }

    fn cron_after_bus(&mut self, cx: &mut Cx<'_>) {
        if !self.slot_migrations.is_idle() && self.is_cron_due(10) {
            self.jobs_cron(cx);
            self.task_cron(cx);
        }
        if self.is_cron_due(1) {
            self.close_idle_migrate_sockets(cx);
        }
        // Redis checks at least five clients in each cron run. With more clients, it takes about a
        // second to check them all.
        if !self.sessions.key_waits.is_empty()
            && self.is_cron_due(if self.sessions.clients.len() > 5 { 1 } else { 10 })
        {
            self.redirect_key_waits(cx);
        }
    }

    /// Returns whether a task that runs `per_second` times a second is due in this cron run.
    fn is_cron_due(&self, per_second: u64) -> bool {
        let period = u64::from(self.conf.hz.clamp(1, 500)) / per_second;
        self.cron_loops.is_multiple_of(period.max(1))
    }

    fn bus_has_deferred_work(&self) -> bool {
        self.bus.as_ref().is_some_and(|bus| !bus.todo.is_empty())
    }

    /// Ends a turn of the event loop, before the turn's messages are sent.
    ///
    /// redis: beforeSleep @7.0.15
    pub fn before_sleep(&mut self, cx: &mut Cx<'_>) {
        if !self.is_idle() || self.bus_has_deferred_work() {
            self.end_turn(cx);
            self.clean_up_after_replicas();
        }
    }

    /// redis: freeClient @7.0.15
    fn clean_up_after_replicas(&mut self) {
        while let Some(conn) = self.repl.closed_replicas.pop() {
            self.free_client(conn);
        }
        if std::mem::take(&mut self.repl.has_lost_reader_of_dump) {
            self.kill_unneeded_child();
        }
    }

    fn end_turn(&mut self, cx: &mut Cx<'_>) {
        if self.slot_migrations.in_progress {
            self.end_task_turn(cx);
        }
        // If a bus packet is queued, its socket is writable, so the event loop wakes up again
        // immediately and runs the bus's deferred work. Otherwise that work waits for the next
        // event.
        let mut written = 0;
        while self.bus_has_deferred_work() {
            if written > 0 {
                cx.out.push(Effect::NextTurn);
            }
            self.with_bus(cx, Bus::before_sleep);
            let queued =
                cx.out.iter().filter(|e| matches!(e, Effect::Send(_, Message::Bus(_), _))).count();
            if queued == written {
                break;
            }
            written = queued;
        }
        if self.slot_migrations.in_progress {
            self.end_jobs_turn(cx);
        }
        if self.repl.is_connected() && self.repl.has_buffered_stream() && !self.has_pause() {
            let postponed = self.repl.take_buffered_stream();
            self.apply_from_master(cx, postponed);
        }
        self.end_session_turn(cx);
        if self.migration.is_some() {
            return;
        }
        if self.ask_for_acks && !self.is_paused(cx.now.ms()) {
            self.ask_for_acks = false;
            self.repl.feed_without_db(get_ack());
        }
        if self.repl.failover.is_some() {
            self.update_failover(cx);
        }
        if self.persist.aof.enabled {
            self.flush_aof(cx, false);
        }
        self.repl.open_window(cx, &self.conf);
        if !self.repl.replicas.is_empty() {
            self.write_to_replicas(cx);
        }
        if self.slot_migrations.in_progress {
            self.flush_slot_migrations(cx);
        }
    }

    fn write_to_replicas(&mut self, cx: &mut Cx<'_>) {
        self.repl.flush(|replica, missed| cx.send(replica, missed));
        let replicas = self.repl.replicas.len();
        self.repl.enforce_output_limits(cx, &self.conf);
        if self.repl.replicas.len() < replicas {
            self.refresh_good_replicas(cx.now.unix());
        }
    }

    // ---- writes ---------------------------------------------------------------------------------

    /// Returns whether a pause has begun, and has not been ended by the cron or a command yet.
    fn has_pause(&self) -> bool {
        self.sessions.paused_until.or(self.sessions.client_pause.until_ms).is_some()
    }

    /// Returns whether a command of the master has to wait. To a replica, it is a client like any
    /// other.
    ///
    /// redis: processCommand @7.0.15
    fn is_paused_for(&self, command: &Command) -> bool {
        let writes = |spec: &Spec| spec.has_any(CommandFlags::WRITE | CommandFlags::MAY_REPLICATE);
        self.has_pause()
            && (self.sessions.client_pause.all || lookup(&command[0]).is_some_and(writes))
    }

    /// Handles a command from the replication stream.
    fn apply_stream_command(&mut self, cx: &mut Cx<'_>, command: &Command) {
        if command.len() >= 2
            && command[0] == b"REPLCONF"
            && command[1].eq_ignore_ascii_case(GETACK)
        {
            self.repl.send_ack(cx);
            return;
        }
        self.apply_replicated(cx, command);
    }

    pub(crate) fn is_shutting_down(&self) -> bool {
        self.shutdown.is_some()
    }

    /// Returns whether a shutdown, a FAILOVER or an atomic slot migration is in progress.
    pub fn is_handing_over(&self) -> bool {
        self.shutdown.is_some() || self.repl.failover.is_some() || self.slot_migrations.in_progress
    }

    /// Returns whether this node has accepted a write in its current role, and refused none since.
    pub fn accepts_writes(&self) -> bool {
        self.last_write_accepted == Some(true)
    }

    /// Records in the trace when this node starts or stops accepting writes. Redirections are
    /// ignored.
    pub(crate) fn trace_write(
        &mut self,
        cx: &mut Cx<'_>,
        reply: &Value,
        slot: impl FnOnce() -> u16,
    ) {
        let ok = !reply.is_error();
        if self.last_write_accepted == Some(ok) {
            return;
        }
        let by = HostId(u32::MAX);
        if ok {
            self.last_write_accepted = Some(true);
            cx.note(Level::Headline, || Fact::WriteAccepted { by, slot: slot() });
            return;
        }
        let text = reply.as_str().unwrap_or("");
        if self.last_write_accepted.is_some()
            && !text.starts_with("MOVED ")
            && !text.starts_with("ASK ")
        {
            self.last_write_accepted = Some(false);
            cx.note(Level::Headline, || Fact::WriteRefused {
                by,
                slot: slot(),
                error: text.into(),
            });
        }
    }

    pub fn online_replicas(&self) -> usize {
        self.repl.replicas.iter().filter(|r| r.state.is_online()).count()
    }
}

/// Builds the REPLCONF GETACK command, which asks replicas for an acknowledgement.
fn get_ack() -> Command {
    [Bytes::from(b"REPLCONF"), Bytes::from(GETACK), Bytes::from(b"*")].into()
}
