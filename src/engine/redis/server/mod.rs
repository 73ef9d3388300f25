//! A redis-server process: event loop, command dispatch, redirection, persistence and client
//! sessions.
//!
//! [`Server::handle`] takes one input, and [`Server::before_sleep`] ends a turn of the event loop.
//! The cluster bus and replication are in `redis::bus` and `redis::repl`, the dataset and its
//! commands in `redis::data`.

pub(crate) mod boot;
mod bus_orders;
pub mod command;
pub mod commands;
pub mod dispatch;
mod early_packets;
mod event_loop;
mod failover;
pub(crate) mod flush;
mod idle;
pub(crate) mod memory;
mod migrate;
#[cfg(test)]
mod move_steps;
mod pause;
pub mod persist;
pub(crate) mod portrait;
mod propagate;
mod redirect;
pub mod refusal;
mod sessions;
mod shutdown;
mod slot_migration;
pub mod stats;
#[cfg(test)]
mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use self::early_packets::EarlyPacket;
use self::flush::{FREED, LazyFree};
use self::idle::Duty;
pub use self::idle::IdleRuns;
use self::migrate::{MIGRATE_TAG, Migration, Sockets};
pub use self::sessions::{Client, Sessions};
use self::slot_migration::{SLOTS_TAG, SlotMigrations};
use self::{persist::Persist, shutdown::Shutdown, stats::Stats};
use super::bus::{Bus, links::LinkTag, packet::Kind, packet::Packet, receive::Link};
use super::repl::replica::MASTER_TAG;
use super::repl::{LinkState, Repl};
use super::{Addr, Cx, Effect, Input, Message, Timer};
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

/// A server's own events about writes name no client.
const NO_CLIENT: HostId = HostId(u32::MAX);

/// A running redis-server process.
#[derive(Clone, Debug)]
pub struct Server {
    /// The number of cron runs so far.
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
    /// The MIGRATE that blocks the process.
    pub(crate) migration: Option<Box<Migration>>,
    pub conf: Arc<Config>,
    /// The number of changes since the last save.
    pub dirty: u64,
    pub sessions: Sessions,
    pub repl: Repl,
    pub bus: Option<Bus>,
    /// Set from the start of a load from the disk until the first cron.
    early_packets: Option<Vec<EarlyPacket>>,
    pub db: Databases,
    pub ip: Address,
    pub pid: u32,
    pub run_id: [u8; 20],
    pub started_unix: u64,
    pub persist: Persist,
    /// Unix time of the last successful save, in seconds.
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
    lazy_free: LazyFree,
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
    /// The number of replicas that count for `min-replicas-to-write`.
    pub good_replicas: usize,
    slot_migrations: SlotMigrations,
    pub(crate) scripts: Scripts,
}

impl Server {
    /// Returns whether this node is a master. In a cluster, a node can count as a replica before
    /// replication has started.
    ///
    /// redis: iAmMaster @7.0.15
    pub fn is_master(&self) -> bool {
        match &self.bus {
            Some(bus) => bus.me().is_master(),
            None => !self.repl.is_replica(),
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
            Input::Timer(FREED) => self.end_lazy_free(cx),
            Input::Timer(Timer::Cron | Timer::Tick(_) | Timer::SyncIo) | Input::Boot(_) => {}
            Input::Accepted { conn, bus: true, peer, .. } => {
                cx.tag(conn, LinkTag::Stranger.pack());
                cx.note(Level::Debug, || Fact::LinkAccepted { ip: peer.ip, port: peer.port });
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
        if let Some(early) = &mut self.early_packets {
            early.push(EarlyPacket { conn, packet: packet.clone(), cause: cx.cause });
        } else if let Some(tag) = LinkTag::unpack(tag) {
            // The offset that the bus replies with must include the end of the migration.
            if self.slot_migrations.in_progress && packet.kind == Kind::MfStart {
                self.cancel_task(cx, "manual failover");
            }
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

    fn handle_closed(&mut self, cx: &mut Cx<'_>, conn: ConnId, tag: u32) {
        if let Some(link) = LinkTag::unpack(tag) {
            if let Some(early) = &mut self.early_packets {
                early.retain(|packet| packet.conn != conn);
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
        if let Some(shutdown) = &mut self.shutdown {
            shutdown.waiting.retain(|&c| c != conn);
        }
        if self.repl.remove_replica(cx, conn) {
            self.refresh_good_replicas(cx.now.unix());
        }
    }

    // ---- writes ---------------------------------------------------------------------------------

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
        let by = NO_CLIENT;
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
