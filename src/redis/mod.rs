//! The simulated programs as pure state machines: Redis, Sentinel, redis-cli and clients.
//!
//! - [`bus`]: the cluster bus: failure detection, elections, slots
//! - [`repl`]: replication between masters and replicas
//! - [`sentinel`]: Redis Sentinel
//! - [`rules`]: the differences between versions of Redis and Valkey
//! - [`server`], [`data`], [`tools`]: event loop and commands; the dataset; redis-cli and clients
//!
//! A program receives an [`Input`], changes its state and returns [`Effect`]s through its context
//! [`Cx`]. It knows only the clock of its host and what it received in messages, never true time or
//! the state of another host.
//!
//! In a turn of the event loop a program handles all pending inputs (sockets before timers), then
//! runs `before_sleep`. Then its effects are applied in order.
//!
//! This module is public only for tests and may change with any release. Programs that use the
//! library should use [`world`](crate::world).

pub mod access;
pub mod bus;
pub mod catalog;
pub mod data;
pub mod machine;
pub mod pubsub;
pub mod registry;
pub mod release;
pub mod renamed;
pub mod repl;
pub mod request;
#[cfg(test)]
mod rig;
pub mod rules;
pub mod sentinel;
pub mod server;
pub mod slot_words;
pub mod tools;
pub mod users;

use std::{net::Ipv4Addr, sync::Arc};

use crate::base::{Dur, NodeTime, Release, Rng, SimTime, address};
use crate::redis::request::Command;
use crate::resp::Value;
use crate::trace::{ConnId, Event, Fact, FactId, HostId, Level, Trace};
use bus::packet::Packet;
use registry::Registry;

pub use crate::redis::data::keyspace::{Databases, Keyspace, Moment};
pub use bus::nodes_conf::{NodesFile, NodesImage};
pub use repl::stream::StreamChunk;

/// An IP address and a port.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Addr {
    pub ip: Ipv4Addr,
    pub port: u16,
}

/// 0.0.0.0:0, the value of an address that is not known yet.
impl Default for Addr {
    fn default() -> Addr {
        Addr { ip: Ipv4Addr::UNSPECIFIED, port: 0 }
    }
}
impl Addr {
    /// Packs the IP address and port into one integer, for fast comparisons.
    pub(crate) fn number(self) -> u64 {
        u64::from(self.ip.to_bits()) << 16 | u64::from(self.port)
    }
}
impl Ord for Addr {
    fn cmp(&self, other: &Addr) -> std::cmp::Ordering {
        self.number().cmp(&other.number())
    }
}
impl PartialOrd for Addr {
    fn partial_cmp(&self, other: &Addr) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl std::fmt::Display for Addr {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", address::shown(self.ip), self.port)
    }
}

impl Addr {
    /// Formats the address as `ip:port`, or `[ip]:port` for IPv6, as in CLIENT LIST and replica
    /// names.
    ///
    /// redis: anet.c anetFormatAddr, sentinel.c announceSentinelAddrAndPort @7.0.15
    pub fn bracketed(self) -> String {
        let ip = address::shown(self.ip);
        if ip.contains(':') {
            format!("[{ip}]:{}", self.port)
        } else {
            format!("{ip}:{}", self.port)
        }
    }
}

/// Provides the addresses of all nodes, for clients that have no seed addresses.
pub trait ClusterShape {
    fn addresses(&self) -> Vec<Addr>;
    /// Returns how applications find their masters.
    fn discovery(&self) -> tools::clients::Discovery {
        tools::clients::Discovery::Cluster
    }
}

/// A message on a connection.
#[derive(Clone, Debug)]
pub enum Message {
    /// A packet of the cluster bus.
    Bus(Box<Packet>),

    Request(Command),

    Reply(Value),
    /// A Pub/Sub message.
    Published(Command),
    /// A run of commands from the replication stream.
    Stream(StreamChunk),
    /// An empty line sent as a keepalive during a full synchronisation. Masters send it to waiting
    /// replicas, and replicas send it to their master while loading.
    Newline,
    /// A part of a full synchronisation.
    Bulk(Arc<repl::BulkPart>),
}

impl Message {
    /// Length on the wire in bytes.
    #[inline(always)] // on the hot path of `World::send`
    pub fn wire_len(&self) -> u32 {
        match self {
            Message::Bus(p) => p.wire_len(),
            Message::Request(words) | Message::Published(words) => words.wire_len() as u32,
            Message::Reply(v) => v.encoded_len(crate::resp::Protocol::Resp2) as u32,
            Message::Stream(s) => {
                s.iter().map(|(_, command)| command.wire_len()).sum::<u64>() as u32
            }
            Message::Newline => 1,
            Message::Bulk(part) => part.len,
        }
    }
}

/// The kinds of timer on a host. Arming a timer replaces any pending timer of the same kind.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Timer {
    /// `serverCron`: a time event of the event loop.
    Cron,
    /// A forked child wrote to its pipe or exited.
    Child,
    /// The next part of a dump file can be sent to replicas.
    Bulk,
    /// A dump has finished loading, or has been loading for another second.
    Load,
    /// The background thread has synced the append-only file.
    FsyncDone,
    /// Blocking I/O with another server has timed out.
    SyncIo,
    /// A timer used by a client or redis-cli.
    Tick(u8),
}

/// An event that a program handles.
#[derive(Clone, Debug)]
pub enum Input {
    /// The process starts.
    Boot(Disk),
    /// A connection to a listening port was accepted.
    Accepted {
        conn: ConnId,
        bus: bool,
        peer: Addr,
        /// Whether the client is authenticated from the start, as simulated clients are.
        trusted: bool,
    },
    /// An outgoing connection was established.
    Connected { conn: ConnId, tag: u32 },
    /// An outgoing connection attempt failed.
    ConnectFailed { conn: ConnId, tag: u32, error: &'static str },
    /// A message arrived on a connection.
    Message { conn: ConnId, tag: u32, message: Message },
    /// The peer closed or reset the connection.
    Closed { conn: ConnId, tag: u32 },
    /// A timer of this program has expired.
    Timer(Timer),
    /// The process received SIGTERM.
    Terminate,
}

/// Exit code of a process that was terminated by SIGABRT, for example after a failed assertion.
const ABORTED: i32 = 134;

/// An action that a program requests.
#[derive(Clone, Debug)]
pub enum Effect {
    Send(ConnId, Message, FactId),
    Connect(ConnId, Addr, u32),
    Close(ConnId),
    Tag(ConnId, u32),
    /// Sends immediately. The processing time of the turn does not delay the message.
    /// redis: replicationSetupSlaveForFullResync @7.0.15
    Write(ConnId, Message, FactId),
    Arm(Timer, Dur),
    /// Like `Arm`, but the countdown starts once everything sent on these connections has left the
    /// host.
    ArmWhenSent(Timer, Dur, Vec<ConnId>),
    /// A background thread syncs a file, then the timer fires.
    Fsync(Timer),
    /// The main thread calls fsync and waits until it has finished.
    FsyncNow,
    Disarm(Timer),
    Persist(DiskWrite),
    /// Blocks the event loop for this duration before the current turn's messages are sent.
    Busy(Dur),
    /// Ends this turn of the event loop. Later effects belong to the next turn, so their messages
    /// are written separately.
    NextTurn,
    /// Like `NextTurn`, but first blocks the event loop for the time spent processing this turn's
    /// inputs, which delays the turn's messages.
    NextRound(Dur),
    Exit(i32),
    /// Notifies the world that the program recorded this event while a scenario step was waiting
    /// for one. Has no effect on the program.
    Recorded(FactId),
    /// Sends an operator's command, which the trace shows on the server that receives it.
    Issue(ConnId, Command),
    /// Reports the server's reply to the last [`Effect::Issue`] on this connection.
    Answered(ConnId, Message),
}

impl Effect {
    /// Returns whether this effect can delay the turn's messages. That includes recorded events,
    /// because a scenario step may be waiting for one.
    pub fn takes_time(&self) -> bool {
        matches!(
            self,
            Effect::Busy(_)
                | Effect::NextRound(_)
                | Effect::FsyncNow
                | Effect::Recorded(_)
                | Effect::Persist(DiskWrite::NodesConf { .. })
        )
    }
}

/// A write to the host's disk.
#[derive(Clone, Debug)]
pub enum DiskWrite {
    /// The program has replaced nodes.conf. With `sync`, the process waits for fsync.
    NodesConf {
        file: NodesFile,
        sync: bool,
    },
    Rdb(Option<Arc<Rdb>>),
    /// Replaces the append-only file.
    Aof(Box<AofImage>),
    /// Appends to the append-only file. Carries the file's new contents and its new length in
    /// bytes.
    AofWritten(Held, u64),
    /// The bytes appended to the append-only file. Only sent if the simulator also writes real
    /// files.
    AofCommands(Vec<u8>),
    /// An fsync of the append-only file has completed. Carries the contents and the length in bytes
    /// now on disk.
    AofSynced(Held, u64),
    /// The configuration written by CONFIG REWRITE.
    Conf(Arc<crate::params::Config>),
    /// The configuration file of a sentinel.
    Sentinel(Arc<crate::params::SentinelConf>),
    /// Writes an operator's file (one that no server owns) to the given path.
    File(String, File),
}

/// The content of a file that an operator saves or copies, such as a backup of a node's dump.
#[derive(Clone, Debug)]
pub enum File {
    Rdb(Arc<Rdb>),
    NodesConf(NodesFile),
    Text(Arc<str>),
}

/// A dump file.
#[derive(Clone, Debug)]
pub struct Rdb {
    pub data: Arc<Databases>,
    /// The replication id and offset of the data, and the database selected in the replication
    /// stream.
    pub repl: Option<(ReplId, i64, u32)>,
}

/// The dataset that a file contains.
#[derive(Clone, Debug)]
pub enum Held {
    Data(Arc<Databases>),
    /// A reference to the running process's dataset as of an earlier point. Valid only while that
    /// process is running.
    Then(Moment),
}

impl Default for Held {
    fn default() -> Held {
        Held::Data(Arc::default())
    }
}

impl Held {
    /// Returns the point in the dataset's history that this refers to, or `None` if this is a copy
    /// of the data.
    pub fn then(&self) -> Option<Moment> {
        if let Held::Then(moment) = *self { Some(moment) } else { None }
    }
    /// Replaces a reference to an earlier state of `db` with a copy of that state.
    pub fn settle(&mut self, db: &Databases) {
        if let Some(moment) = self.then() {
            *self = Held::Data(Arc::new(db.at(moment)));
        }
    }
}

/// An append-only file, represented by the dataset that replaying it would produce.
#[derive(Clone, Debug)]
pub struct AofImage {
    /// The content as of the last write(2), which survives a crash of the process.
    pub written: Held,
    /// The content as of the last fsync, which also survives a crash of the machine.
    pub synced: Held,
    /// Length in bytes of the base file, which the last rewrite created.
    pub base_bytes: u64,
    /// Combined length in bytes of the base file and the incremental file.
    pub bytes: u64,
    pub synced_bytes: u64,
    /// The sequence number in the base file's name.
    pub sequence: u64,
    /// The incremental file's sequence number, or 0 if there is no incremental file.
    pub incremental: u64,
    /// The replication offset at the start of the incremental file, and at its end if the server
    /// was shut down.
    pub offsets: (i64, Option<i64>),
}

impl AofImage {
    /// Replaces references to earlier states of `db` with copies of these states. Must be called
    /// before the process ends.
    pub fn settle(&mut self, db: &Databases) {
        self.written.settle(db);
        self.synced.settle(db);
    }
}

/// A replication id of 160 random bits.
pub type ReplId = [u8; 20];

/// A process's files on disk.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    pub nodes_conf: Option<NodesFile>,
    pub rdb: Option<Arc<Rdb>>,
    pub aof: Option<Box<AofImage>>,
    /// The configuration file written by CONFIG REWRITE. If `None`, the process starts with the
    /// plan's configuration.
    pub conf: Option<Arc<crate::params::Config>>,
    /// The configuration file that a sentinel saved. If there is none, the sentinel starts with the
    /// one in the plan.
    pub sentinel_conf: Option<Arc<crate::params::SentinelConf>>,
}

/// The kinds of files that this process cannot write or execute, because their paths are wrong.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Refused {
    /// Whether the dump file cannot be written.
    pub dump: bool,
    /// Whether the configuration file cannot be written.
    pub conf: bool,
    /// Whether the current request names a script that cannot be executed.
    pub script: bool,
}

/// The context in which a program handles an input.
pub struct Cx<'a> {
    /// The current time on the host's own clock.
    pub now: NodeTime,
    pub host: HostId,
    /// The address the process is bound to.
    pub ip: Ipv4Addr,
    pub seed: u64,
    /// How many times the host's process has been started.
    pub boot: u32,
    pub names: &'a mut Registry,
    pub trace: &'a mut Trace,
    /// The trace event that caused the current input or, if events have been emitted since, the
    /// latest of those.
    pub cause: FactId,
    /// The rules of the version that the program simulates.
    pub rules: &'a rules::Rules,
    pub machine: &'a machine::Machine,
    pub disk_full: bool,
    pub refused: Refused,
    /// The nodes.conf on the host's disk.
    pub(crate) nodes_conf: &'a mut Option<NodesFile>,
    pub out: &'a mut Vec<Effect>,
    pub conns: &'a mut ConnIds,
    pub(crate) at: SimTime,
    /// The distribution of the time taken to rewrite a configuration file.
    pub(crate) rewrite: &'a crate::base::Quantiles,
    /// Simulated processing time since `now`. It is added to the timestamps of log lines.
    pub(crate) spent: Dur,
}

/// Allocates connection ids.
#[derive(Clone, Debug, Default)]
pub struct ConnIds {
    /// Released ids. The most recently released one is reused first.
    pub free: Vec<ConnId>,
    pub next: u32,
}

impl ConnIds {
    pub fn take(&mut self) -> ConnId {
        self.free.pop().unwrap_or_else(|| {
            self.next += 1;
            ConnId(self.next - 1)
        })
    }
}

impl Cx<'_> {
    /// Returns the release that the simulated process reports.
    pub fn release(&self) -> Release {
        self.rules.version.release()
    }

    /// Returns a separate random stream for the purpose `what`, seeded from a name such as
    /// `n3 boot 2 gossip`.
    pub fn stream(&self, what: &str) -> Rng {
        Rng::named(
            self.seed,
            &format!("{} boot {} {what}", self.names.host_name(self.host), self.boot),
        )
    }

    /// Records an event and makes it the cause of any further events and effects of the current
    /// input.
    pub fn emit(&mut self, fact: Fact) -> FactId {
        let cause = self.cause;
        let id = self.emit_because(fact, cause);
        self.cause = id;
        id
    }

    /// Records an event with an explicit cause.
    pub fn emit_because(&mut self, fact: Fact, cause: FactId) -> FactId {
        if fact.level() == Level::Headline {
            self.trace.digest.detail(self.now.0);
            self.report_next_event();
        }
        let clock = self.now.0 + self.spent.0;
        self.trace.emit(Event { at: self.at, clock, host: self.host, cause, fact })
    }

    /// Notifies the world of the next event to be recorded, if a scenario step is waiting for an
    /// event.
    fn report_next_event(&mut self) {
        if self.names.reports_events {
            self.out.push(Effect::Recorded(FactId(self.trace.events.len() as u32)));
        }
    }

    /// Records an event if the trace includes its level. Otherwise `fact` is not called.
    #[inline(always)] // usually a single comparison
    pub fn note(&mut self, level: Level, fact: impl FnOnce() -> Fact) {
        if self.trace.keeps(level) {
            self.record(level, fact());
        }
    }

    fn record(&mut self, level: Level, fact: Fact) {
        if level == Level::Headline {
            self.report_next_event();
        }
        let at = self.at;
        let clock = self.now.0;
        let host = self.host;
        let cause = self.cause;
        self.trace.emit(Event { at, clock, host, cause, fact });
    }

    #[inline]
    pub fn send(&mut self, conn: ConnId, message: Message) {
        self.out.push(Effect::Send(conn, message, self.cause));
    }

    /// Sends a message immediately, not at the end of the turn.
    pub fn write_now(&mut self, conn: ConnId, message: Message) {
        self.out.push(Effect::Write(conn, message, self.cause));
    }

    /// Blocks the event loop for `time`.
    pub fn busy(&mut self, time: Dur) {
        self.out.push(Effect::Busy(time));
    }

    /// Blocks the event loop for `time`, and advances the timestamps of subsequent log lines
    /// accordingly.
    pub fn work(&mut self, time: Dur) {
        self.spent += time;
        self.busy(time);
    }

    #[inline]
    pub fn connect(&mut self, addr: Addr, tag: u32) -> ConnId {
        let conn = self.conns.take();
        self.out.push(Effect::Connect(conn, addr, tag));
        conn
    }

    pub fn close(&mut self, conn: ConnId) {
        self.out.push(Effect::Close(conn));
    }

    pub fn tag(&mut self, conn: ConnId, tag: u32) {
        self.out.push(Effect::Tag(conn, tag));
    }

    #[inline]
    pub fn arm(&mut self, timer: Timer, after: Dur) {
        self.out.push(Effect::Arm(timer, after));
    }

    pub fn persist(&mut self, write: DiskWrite) {
        self.out.push(Effect::Persist(write));
    }

    /// Blocks the event loop while a configuration file is rewritten.
    pub fn wait_for_rewrite(&mut self, rng: &mut Rng) {
        let time = self.rewrite.draw(rng);
        self.work(time);
    }
}
