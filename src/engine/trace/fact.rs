//! Everything that can happen in a run or appear in a real server's log. The message texts are in
//! `table`. "This node" always means the host on which the event occurred.

use crate::base::Address;
use std::sync::Arc;

use serde::Serialize;

use super::sentinel::{SentinelEvent, SentinelNote};
use super::{HostId, NodeId, thought::SentinelThought};
use crate::base::Dur;

/// The task of [`Fact::Busy`] when a scenario blocks a process.
pub(crate) const SLOW_COMMAND: &str = "slow command";

fn is_zero(number: &u64) -> bool {
    *number == 0
}

/// How much detail a trace records. Each level includes the ones before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub enum Level {
    /// What has come of an operator's commands. Every trace has these events. They only state the
    /// result of other events, so neither the digest nor a list of events includes them.
    Account,
    /// The main events of the run: faults, detection, votes, promotions, cluster states.
    Headline,
    /// Lines that Redis logs at the notice and warning levels.
    Notice,
    /// Lines that Redis logs at the verbose and debug levels, except those about packets.
    Debug,
    /// Every packet.
    Packet,
}

/// Redis's log levels.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub enum LogLevel {
    Debug,
    Verbose,
    Notice,
    Warning,
}

impl LogLevel {
    pub fn mark(self) -> char {
        match self {
            LogLevel::Debug => '.',
            LogLevel::Verbose => '-',
            LogLevel::Notice => '*',
            LogLevel::Warning => '#',
        }
    }
}

/// Why a vote was refused. redis: cluster.c clusterSendFailoverAuthIfNeeded @7.0.15
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum DenyReason {
    /// The request's epoch is older than the node's current epoch.
    OldEpoch { requested: u64, current: u64 },
    /// The node has already voted in this epoch.
    AlreadyVoted { epoch: u64 },
    /// The requesting node is a master.
    IsMaster,
    /// The requesting replica's master is unknown.
    UnknownMaster,
    /// The master is not marked as failed.
    MasterIsUp,
    /// The node voted for another replica of the same master less than two node timeouts ago.
    VotedRecently { wait_ms: u64 },
    /// The request claims a slot whose owner has a higher configEpoch.
    SlotEpoch { slot: u16, epoch: u64, requested: u64 },
    /// The master has only just started. Only Valkey 9.1 and later give this reason.
    JustStarted,
}

/// Why a replica cannot start a failover. redis: cluster.c clusterLogCantFailover @7.0.15
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum CantFailover {
    DataAge,
    WaitingDelay,
    Expired,
    WaitingVotes,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum FailClearReason {
    ReplicaReachable,
    MasterWithoutSlots,
    NobodyServesItsSlots,
}

/// Why a configEpoch changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum EpochCause {
    Failover,
    Bump,
    Import { slot: u16 },
    Command,
    HardReset,
    Collision { with: NodeId },
}

/// The job of a forked child process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Job {
    /// Writes a dump file.
    Disk,
    /// Streams a dump directly to the replicas' sockets.
    Sockets,
    /// Writes a new append-only file.
    Aof,
    /// Sends the keys in migrating slots to the target node.
    Slots,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum FailoverKind {
    Automatic,
    Manual,
    Forced,
    Takeover,
}

/// Something that can happen on a host.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum Fact {
    // ---- the world: faults, processes, the plan ------------------------------------------------
    /// All nodes agree and all replicas are in sync. The times of the scenario's steps count from
    /// this event.
    Formed,
    /// The nodes are running but not connected (`form = "none"`). The scenario's step times are
    /// relative to this event.
    Begun,
    /// The process was launched. [`Fact::Ready`] follows once it has started up. `boot` is the
    /// launch count, or 0 if the log starts after the launch.
    Started { boot: u32, pid: u32 },
    /// The server is ready to accept connections.
    Ready { port: u16 },
    /// The process was killed with SIGKILL.
    Killed,
    /// The process exited by itself, after SHUTDOWN or a fatal error.
    Exited { code: i32 },
    /// The host lost power, so its peers see neither a FIN nor an RST and their connections stay
    /// open.
    Crashed,
    /// The machine's address changed.
    Moved { ip: Address },
    /// The node was restarted with a different server version.
    Upgraded { release: Arc<str> },
    /// The process received SIGSTOP, or its virtual machine stalled.
    Paused,
    /// The process received SIGCONT, or its virtual machine resumed.
    Resumed,
    /// A long-running task is blocking the event loop.
    Busy { what: &'static str, time: Dur },
    /// A client has written this text to the log with DEBUG LOG.
    DebugLog { text: Arc<str> },
    /// From now on, packets from `from` to `to` are dropped.
    LinkCut { from: HostId, to: HostId },
    /// Packets from `from` to `to` are delivered again.
    LinkHealed { from: HostId, to: HostId },
    /// The host's wall clock was changed.
    ClockJumped { by_ms: i64 },
    /// A node executed an operator's command.
    Command { text: Arc<str>, reply: Arc<str> },
    /// The first reply to the command that is this event's cause has reached the operator.
    Replied { reply: Arc<str> },
    /// An operator's command found no running process on this host.
    CommandMissed { text: Arc<str> },
    /// The scenario shows a caption to the reader (`say`).
    Say { text: Arc<str> },

    // ---- start ---------------------------------------------------------------------------------
    /// There was no nodes.conf, so this node generated a new id.
    NodeConfigNew { node: NodeId },
    /// This node read its id from nodes.conf.
    NodeConfigLoaded { node: NodeId },
    /// CLUSTER RESET HARD gave this node a new id.
    HardReset { node: NodeId },
    /// The data was loaded from a dump (`source` is `RDB`) or an append-only file (`AOF`).
    Loaded { keys: u64, ms: u64, source: &'static str },
    /// This master left out keys of its dump, because they had expired.
    ExpiredInDump { keys: u64 },
    /// A cluster node found keys outside database 0 and refuses to start.
    KeysOutsideDb0,
    /// This node holds keys in a slot it does not own. It claims the slot, or marks it as importing
    /// if another node owns it.
    SlotsTaken { slot: u16, owned_by_other: bool },

    // ---- links and membership ------------------------------------------------------------------
    /// This node learned its own address from the socket of a MEET or PING.
    IpLearned { ip: Address },
    /// Another node's address changed.
    AddressUpdated { node: NodeId, ip: Address, port: u16 },
    /// This node added a placeholder with a random id for an address it wants to meet.
    HandshakeStarted { node: NodeId, ip: Address, port: u16 },
    /// The reply to a MEET revealed the node's real id.
    Renamed { from: NodeId, to: NodeId },
    /// The node replied, which completes the handshake.
    HandshakeDone { node: NodeId },
    /// The node at this address was already known, so the handshake was dropped.
    HandshakeKnown { node: NodeId },
    /// The node did not reply within the handshake timeout, so the handshake was dropped.
    HandshakeTimedOut { node: NodeId },
    /// This node learned of a new node through gossip.
    NodeDiscovered { node: NodeId, from: NodeId },
    /// This node removed another node from its table.
    NodeForgotten { node: NodeId },
    /// A different node replied at this address, so this node dropped the link and forgot the
    /// address.
    WrongNode { node: NodeId, age_ms: u64, flags: u16 },
    /// The link to another node's bus port is up.
    LinkConnected { node: NodeId, ip: Address, cport: u16 },
    /// The other node's bus port refused the connection.
    LinkRefused { node: NodeId, ip: Address, cport: u16 },
    /// The other end closed the link.
    LinkLost { node: NodeId },
    /// This node closed a link because no reply came for half the node timeout.
    LinkDropped { node: NodeId },
    /// This node closed a link because more than `cluster-link-sendbuf-limit` waited to be sent.
    LinkOverfull { node: NodeId, inbound: bool, bytes: u64 },
    /// Another node connected to this node's bus port.
    LinkAccepted { ip: Address, port: u16 },
    /// This node sent its once-per-second PING, to whichever of five random nodes had the oldest
    /// PONG.
    Pinged { node: NodeId },
    /// A packet was sent. `kind` is its type on the bus, `len` its size in bytes.
    PacketSent { to: NodeId, kind: u16, len: u32 },
    /// A packet was received. `kind` is its type on the bus, `len` its size in bytes.
    PacketReceived { from: NodeId, kind: u16, len: u32 },
    /// Another node announced a new hostname.
    HostnameUpdated { node: NodeId, hostname: Arc<str> },
    /// This node learned the name under which a node appears in logs. It is empty if there is none.
    NodeNamed { node: NodeId, nodename: Arc<str> },

    // ---- failure detection ---------------------------------------------------------------------
    /// This node's `cluster-node-timeout` is now `ms`, after CONFIG SET or a start with a rewritten
    /// configuration file.
    NodeTimeoutSet { ms: u64 },
    /// `node` did not reply within the node timeout, so this node suspects that it has failed.
    Pfail { node: NodeId },
    /// A node that was flagged PFAIL replied, so the flag was cleared.
    PfailCleared { node: NodeId },
    /// The master `by` reported the node as unreachable.
    Reported { by: NodeId, node: NodeId },
    /// The master `by` reported the node as reachable again.
    ReportedBack { by: NodeId, node: NodeId },
    /// A majority of masters agree that the node has failed. `reports` counts this node only if it
    /// is itself a master.
    FailQuorum { node: NodeId, reports: u32, needed: u32 },
    /// `from` announced that the node has failed.
    FailMessage { from: NodeId, node: NodeId },
    /// The node was marked as failed because another node uses its address.
    NodeReplaced { node: NodeId, by: NodeId },
    /// An unknown node announced that a node has failed, and this node ignored it.
    FailMessageUnknown { from: NodeId, node: NodeId },
    /// A failed node is reachable again, and its FAIL flag was removed.
    FailCleared { node: NodeId, why: FailClearReason },
    /// `cluster_state` changed in this node's view.
    StateChanged { ok: bool },
    /// The reason for `cluster_state:fail`: either this node cannot reach a majority of the
    /// masters, or a slot has no working master. Occurs only in logs of real servers.
    DownBecause { minority: bool },

    // ---- failover ------------------------------------------------------------------------------
    /// This replica's master has failed. The replica will ask for votes after this delay.
    ElectionScheduled {
        delay_ms: i64,
        rank: u32,
        offset: i64,
        /// Number of other failed shards whose elections go first.
        #[serde(skip_serializing_if = "is_zero")]
        shard_rank: u64,
    },
    /// This replica's rank changed, which shifted its election time by `added_ms` (negative if
    /// earlier).
    RankUpdated { rank: u32, added_ms: i64 },
    /// The number of failed shards whose elections go first has changed, which shifted this
    /// election by `added_ms`.
    ShardRankUpdated { rank: u32, added_ms: i64 },
    /// All replicas of the failed master agree that this one has the newest data, so it starts its
    /// election without a delay. Occurs only in logs of real servers.
    BestRanked,
    /// This replica abandoned its election and may schedule the next one immediately.
    ElectionReset { epoch: u64 },
    /// This replica asked all masters for their votes in a new epoch.
    ElectionStarted {
        epoch: u64,
        /// The failed master's configEpoch, for versions that log it.
        #[serde(skip_serializing_if = "is_zero")]
        config_epoch: u64,
    },
    /// This master granted its vote.
    VoteGranted { to: NodeId, epoch: u64 },
    /// This master refused to vote.
    VoteDenied { to: NodeId, why: DenyReason },
    /// This replica received a vote. `needed` is the number of votes required to win.
    VoteReceived { from: NodeId, votes: u32, needed: u32 },
    /// The votes that this replica has received so far. Occurs only in logs of real servers, which
    /// do not name the voters.
    VotesCounted { votes: u32, needed: u32 },
    /// This replica received a majority of the votes.
    ElectionWon { kind: FailoverKind },
    /// This node's configEpoch changed.
    EpochSet { epoch: u64, cause: EpochCause },
    /// This replica cannot replace its failed master. Logged once per reason, then repeated at
    /// intervals.
    CantFailover { why: CantFailover },
    /// CLUSTER FAILOVER was accepted.
    ManualAccepted { forced: bool },
    /// CLUSTER FAILOVER TAKEOVER: this replica takes the slots without an election.
    TakingOver,
    /// A replica asked this master for a manual failover, so clients are paused.
    ManualRequested { by: NodeId },
    /// The paused master reported its replication offset.
    ManualOffset { offset: i64 },
    /// This replica has caught up with the paused master and can ask for votes.
    ManualReady,
    /// The manual failover took too long and was aborted.
    ManualTimedOut,

    // ---- slots and roles -----------------------------------------------------------------------
    /// This replica became a master and took all slots of its old master.
    Promoted { from: NodeId },
    /// A master that was failed over has rejoined as a replica of its successor. Occurs only in
    /// logs of real servers.
    ReplacedReturned { node: NodeId, by: NodeId, epoch: u64 },
    /// This node or its master lost its last slots, so this node now replicates the node that took
    /// them over.
    Reconfigured { master: NodeId },
    /// This master's last slot has moved to another shard, and it stays a master.
    LastSlotGone { to: NodeId },
    /// This replica's master is itself a replica, so this node now follows its master's master.
    SubReplica { master: NodeId },
    /// This replica's master claims to be a replica of this node.
    FollowedByMaster { master: NodeId },
    /// Replica migration: this replica moves to a master that has no replicas left.
    MigratingTo { master: NodeId },
    /// This node sent another node an UPDATE, because that node's view of `about` was outdated.
    UpdateSent { to: NodeId, about: NodeId },
    /// This node ignored an UPDATE about its own slots.
    UpdateAboutMyself,
    /// Slots changed owner in this node's table.
    SlotsMoved { to: NodeId, from: NodeId, count: u16 },
    /// Another node's role changed in this node's view.
    RoleSeen { node: NodeId, master: bool },
    /// This node deleted its keys in slots that it no longer owns.
    DirtySlotsDeleted { keys: u32 },

    // ---- atomic slot migration -----------------------------------------------------------------
    /// This node starts to migrate slots to another.
    SlotMoveBegun { slots: Arc<str>, to: NodeId },
    /// A forked child is sending a snapshot of the keys.
    SlotMoveCopies { keys: u64, to: NodeId },
    /// The snapshot is complete. This node now sends the writes made since the snapshot.
    SlotMoveStreams { to: NodeId },
    /// Almost all data has been sent. Writes are paused until the other node owns the slots.
    SlotMovePauses { to: NodeId },
    /// The source has sent everything, and the target takes over the slots with a new epoch.
    SlotMoveTaken { slots: Arc<str>, from: NodeId },
    /// The old owner learned that `to` owns the slots. `ms` is how long writes were paused, and
    /// `keys` is the number of keys that were migrated.
    SlotMoveDone { to: NodeId, ms: u64, keys: u32 },
    /// The migration failed, and the slots stay where they are.
    SlotMoveFailed { slots: Arc<str>, why: Arc<str> },
    /// This node has given up an import, and will not retry it. Occurs only in Redis.
    ImportCancelled { slots: Arc<str>, why: Arc<str> },
    /// This node has rejected a command from the source of an import.
    ImportRejected { error: Arc<str> },
    /// Any other log line: most are about a migration.
    SlotMoveLog { text: Arc<str>, warning: bool },

    // ---- replication ---------------------------------------------------------------------------
    /// The replication link to the master broke.
    MasterLinkLost,
    /// This replica cached its master's state after the link broke, so that it can attempt a
    /// partial resynchronisation.
    MasterCached,
    /// This replica is about to connect to its master.
    ConnectingToMaster { ip: Address, port: u16, again: bool },
    /// This replica started connecting to its master.
    SyncStarted,
    /// The connection to the master is up.
    SyncConnected,
    /// The connection to the master could not be opened.
    SyncConnectFailed { error: &'static str },
    /// The master replied to the first PING.
    MasterPonged,
    /// The master replied to the first PING with an error.
    MasterPingError { error: Arc<str> },
    /// This replica asked for a partial resynchronisation from this offset.
    PsyncTry { replid: [u8; 20], offset: i64 },
    /// This replica has no cached master, so a partial resynchronisation is not possible.
    PsyncNoCache,
    /// The master replied to PSYNC with FULLRESYNC.
    FullResync { replid: [u8; 20], offset: i64 },
    /// The master accepted a partial resynchronisation.
    PartialResync { new_replid: Option<[u8; 20]> },
    /// The master rejected this replica's password.
    MasterAuthError { error: Arc<str> },
    /// The master refused to synchronise.
    MasterRefused { error: Arc<str> },
    /// This replica started receiving the dump.
    SyncTransfer {
        eof: bool,
        bytes: u64,
        /// Whether the dump is loaded straight from the socket, without a temporary file.
        to_parser: bool,
    },
    /// This replica is flushing its old data.
    SyncFlushing,
    /// This replica is loading the dump it received.
    SyncLoading,
    /// This replica has the master's data and follows its replication stream.
    SyncDone,
    /// The master sent nothing for `repl-timeout`, so this replica closed the connection.
    MasterTimedOut,
    /// The handshake with the master, or the transfer of its data, took too long.
    SyncTimedOut { transfer: bool },
    /// A replica asked this master to synchronise.
    ReplicaAsks { addr: Arc<str> },
    /// This master accepted a partial resynchronisation.
    ReplicaPartial { addr: Arc<str>, bytes: i64, offset: i64 },
    /// This master refused a partial resynchronisation, so the replica needs a full
    /// resynchronisation.
    ReplicaFull { addr: Arc<str>, why: Arc<str> },
    /// The transfer is delayed briefly so that other replicas can join it.
    ReplicaDelayed,
    /// The replica has to wait for a save that is already in progress.
    ReplicaWaits,
    /// This node created its replication backlog.
    BacklogCreated { replid: [u8; 20] },
    /// The backlog was freed after `secs` seconds without any replicas.
    BacklogFreed { secs: u64 },
    /// A child was forked to write a dump for replicas.
    BgsaveStarted { sockets: bool },
    /// The child writing a dump for replicas exited.
    BgsaveDone {
        sockets: bool,
        ok: bool,
        /// Whether this node killed the child.
        killed: bool,
    },
    /// A child process was forked.
    ChildForked { job: Job },
    /// The child has written the whole dump to its pipe. `up` is the number of replicas still
    /// receiving.
    PipeDone { up: u32 },
    /// The dump for the replica has to wait because another child is running.
    BgsaveDelayed,
    /// The replica can share the dump that is already being written.
    ReplicaJoins,
    /// The replica cannot share the dump that is already being written.
    ReplicaCannotJoin,
    /// The replica asked for an offset that this master has not reached yet.
    ReplicaAhead { addr: Arc<str> },
    /// The child writing a dump for a replica failed.
    SyncChildFailed,
    /// The replica was disconnected because its output buffer exceeded a limit.
    ReplicaOverfull { addr: Arc<str> },
    /// The synchronisation failed, and this replica reconnects to its master immediately.
    ReconnectingToMaster { ip: Address, port: u16 },
    /// The connection broke during the transfer of the dump.
    SyncBroken { error: &'static str },
    /// The connection broke during the handshake.
    HandshakeBroken,
    /// The replica is fully synchronised and is following the replication stream.
    ReplicaSynced { addr: Arc<str> },
    /// The connection to a replica broke.
    ReplicaLost { addr: Arc<str> },
    /// A replica was disconnected because it had been silent for too long.
    ReplicaTimedOut { addr: Arc<str>, full: bool },
    /// This node was promoted, and its history continues under a new replication id.
    SecondaryReplid { old: [u8; 20], offset: i64, new: [u8; 20] },
    /// An operator or a sentinel made this node a replica of the given address.
    ReplicaofEnabled { ip: Address, port: u16, by: Arc<str> },
    /// An operator, a sentinel, or the old master's FAILOVER made this node a master.
    MasterModeEnabled { request: &'static str, by: Arc<str> },
    /// FAILOVER: writes are paused until the given replica (or any replica, if none is given) has
    /// caught up.
    FailoverRequested { to: Option<Arc<str>> },
    /// The target replica has caught up, so this node now replicates from it.
    FailoverSynced { to: Arc<str> },
    /// FAILOVER with FORCE timed out, so this node now replicates from the target even though the
    /// target may not have caught up.
    FailoverForced { to: Arc<str> },
    /// FAILOVER was aborted, and this node stays a master.
    FailoverAborted { to: Option<Arc<str>>, why: &'static str },
    /// The master asked this replica to take over, provided that its replication id matches.
    FailoverAsked { replid: Arc<str> },
    /// REPLICAOF named the master that this node already replicates from.
    AlreadyFollowing,
    /// The cached master was discarded.
    CachedMasterDropped,
    /// This former master turned its own replication state into a cached master, so that it can
    /// attempt a partial resynchronisation.
    CachedMasterMade,

    // ---- shutdown and saving -------------------------------------------------------------------
    /// This master has deleted data with FLUSHALL or FLUSHDB.
    Flushed,
    /// The process was asked to shut down.
    ShutdownRequested,
    /// Shutdown is waiting for lagging replicas to catch up.
    ShutdownWaiting,
    /// The number of replicas that were in sync at shutdown.
    ShutdownReplicas { in_sync: u32, of: u32 },
    /// This master asked a replica to take over before shutting down.
    Successor { node: NodeId },
    /// The final dump is being written before exit.
    SavingFinal,
    /// A dump was written.
    Saved,
    /// A dump could not be written because the disk is full.
    SaveFailed,
    /// Shutdown was cancelled because the data could not be saved.
    ShutdownFailed,
    /// An empty append-only file was created.
    AofCreated,
    /// An AOF rewrite was triggered because the file has grown by `percent` per cent since the last
    /// one.
    AofRewriteTriggered { percent: u64 },
    /// The AOF rewrite child exited.
    AofRewritten { ok: bool },
    /// fsync is taking too long, so this node writes to the append-only file without waiting for
    /// it.
    AofFsyncSlow,
    /// The append-only file could not be written. With `appendfsync always` the process exits.
    AofWriteFailed { always: bool },
    /// Writes to the append-only file are succeeding again after an error.
    AofWritesAgain,
    /// This replica cannot write a replicated command to its disk. If `fatal`, it exits.
    ReplicaCannotWrite { fatal: bool },
    /// A command of the master failed on this replica, so their data may differ from now on.
    ReplicatedCommandFailed { command: Arc<str>, error: Arc<str> },
    /// This replica exits after such a failure, as `propagation-error-behavior` demands.
    ReplicaPanicked { command: Arc<str> },
    /// The scenario filled the disk.
    DiskFull,
    /// The scenario freed space on the disk.
    DiskFreed,
    /// An operator copied a file. `found` is false if the source did not exist.
    FileCopied { from: Arc<str>, to: Arc<str>, found: bool },
    /// Each fsync now takes an extra `by`.
    DiskSlowed { by: Dur },
    /// From now on, this node replies to `command` with `error`.
    ErrorSet { command: Arc<str>, error: Arc<str> },
    /// This node has resumed replying normally to `command`.
    ErrorUnset { command: Arc<str> },
    /// The unsynced tail of the append-only file was lost when the host lost power.
    AofTailLost { bytes: u64 },
    /// The process is about to exit.
    ByeBye,
    /// A `save` rule was met, which triggers a background save.
    SaveTriggered { changes: u64, secs: u64 },

    /// CONFIG REWRITE saved the current configuration.
    ConfigRewritten,

    // ---- sentinels ---------------------------------------------------------------------------
    /// An event that a sentinel logged and published.
    Sentinel(Box<SentinelEvent>),
    /// Any other line in a sentinel's log.
    SentinelNote(SentinelNote),
    /// The state behind a sentinel's decision. Real sentinels do not log this.
    SentinelThought(Box<SentinelThought>),

    // ---- clients -------------------------------------------------------------------------------
    /// This node accepted a client's write, for the first time or after it had refused others.
    WriteAccepted { by: HostId, slot: u16 },
    /// A client's writes started to fail. Both clients and nodes record this, but nodes cannot
    /// identify the client in `by`.
    WriteRefused { by: HostId, slot: u16, error: Arc<str> },
    /// A client's write was acknowledged. `version` counts the client's writes to this key.
    WriteAcked { by: HostId, key: u32, version: u32, slot: u16 },
    /// A client's write was not acknowledged.
    WriteFailed { by: HostId, key: u32, version: u32, slot: u16, error: Arc<str> },
    /// redis-cli printed a line. `routine` marks repetitive ones, such as a dot per key.
    Printed { text: Arc<str>, routine: bool },
    /// redis-cli was started with this command line.
    ToolStarted { line: Arc<str> },
    /// This redis-cli has sent the command that is this event's cause.
    ToolSent,
    /// redis-cli has moved the keys of a slot, and the target has accepted it as its own.
    ToolMovedSlot { slot: u16 },
    /// redis-cli asks the servers to migrate these slots atomically.
    ToolRequestedMove { slots: Arc<str> },
    /// redis-cli exits without having done its task, whatever its exit code. `line` is the output
    /// that says so. `lacks_yes` is true if it has asked a question that `--cluster-yes` answers.
    ToolFailed { line: Arc<str>, lacks_yes: bool },
    /// redis-cli exited.
    ToolEnded { code: u8 },
    /// This node received a command.
    CommandRead { from: Address, text: Arc<str> },
}

impl Fact {
    /// Returns whether this fact marks time zero, from which the scenario's step times are
    /// measured.
    pub fn is_time_zero(&self) -> bool {
        matches!(self, Fact::Formed | Fact::Begun)
    }

    /// Returns the coarsest level that records this fact.
    pub fn level(&self) -> Level {
        self.kept_from()
    }
}
