//! The facts that server log messages report. `pattern` explains the syntax of the table.
//!
//! redis: the `serverLog` calls of cluster.c, replication.c and server.c @7.0.15, their equivalents
//! in 2.8 to 8.0, and those in Valkey 7.2 to 9.1

use super::pattern::captures;
use crate::base::{Address, Hex};
use crate::trace::{
    CantFailover, DenyReason, EpochCause, Fact, FailClearReason, FailoverKind, NodeId,
};

/// A pattern's captures, with node ids resolved.
struct Fields<'a> {
    nodes: [NodeId; 2],
    words: [&'a str; 2],
    numbers: [i64; 3],
}

impl Fields<'_> {
    fn number(&self, at: usize) -> u64 {
        self.numbers[at].max(0) as u64
    }
}

struct Phrase {
    pattern: &'static str,
    make: fn(&Fields<'_>) -> Option<Fact>,
}

/// Defines log line patterns as `"pattern" => fact;`. The `fact` expression can access the captures
/// through `t`.
macro_rules! phrases {
    ($t:ident; $($phrase:literal => $fact:expr;)*) => {
        #[allow(unused_variables)]
        const PHRASES: &[Phrase] = &[$(Phrase { pattern: $phrase, make: |$t| Some($fact) },)*];
    };
}

phrases! { t;
    // ---- processes
    "User requested shutdown" => Fact::ShutdownRequested;
    "Received shutdown signal" => Fact::ShutdownRequested;
    "Redis is now ready to exit" => Fact::ByeBye;
    "Sentinel is now ready to exit" => Fact::ByeBye;
    // Shells report death by signal as exit code 128 plus the signal number.
    "Redis ~ crashed by signal: %" => Fact::Exited { code: 128 + t.number(0).min(127) as i32 };
    // ---- failure detection
    "*** NODE @ possibly failing" => Fact::Pfail { node: t.nodes[0] };
    "NODE @ possibly failing" => Fact::Pfail { node: t.nodes[0] };
    "Node @ reported node @ as not reachable" => Fact::Reported { by: t.nodes[0], node: t.nodes[1] };
    "Node @ reported node @ is back online" => Fact::ReportedBack { by: t.nodes[0], node: t.nodes[1] };
    "Marking node @ as failing (quorum reached)" =>
        Fact::FailQuorum { node: t.nodes[0], reports: 0, needed: 0 };
    "FAIL message received from @ about @" => Fact::FailMessage { from: t.nodes[0], node: t.nodes[1] };
    "Clear FAIL state for node @~replica is reachable" =>
        Fact::FailCleared { node: t.nodes[0], why: FailClearReason::ReplicaReachable };
    "Clear FAIL state for node @~master without slots is reachable" =>
        Fact::FailCleared { node: t.nodes[0], why: FailClearReason::MasterWithoutSlots };
    "Clear FAIL state for node @" =>
        Fact::FailCleared { node: t.nodes[0], why: FailClearReason::NobodyServesItsSlots };
    "Cluster state changed: ok" => Fact::StateChanged { ok: true };
    "Cluster state changed: fail" => Fact::StateChanged { ok: false };
    "Cluster is currently down: I am part of a minority" => Fact::DownBecause { minority: true };
    "Cluster is currently down: " => Fact::DownBecause { minority: false };
    // ---- elections
    "Start of election delayed for % milliseconds (rank #%,~offset %" =>
        Fact::ElectionScheduled { delay_ms: t.numbers[0], rank: t.number(1) as u32, offset: t.numbers[2], shard_rank: 0 };
    "Replica rank updated to #%, added % milliseconds" =>
        Fact::RankUpdated { rank: t.number(0) as u32, added_ms: t.numbers[1] };
    "Failed primary rank updated to #%, added % milliseconds" =>
        Fact::ShardRankUpdated { rank: t.number(0) as u32, added_ms: t.numbers[1] };
    "Myself become the best ranked replica" => Fact::BestRanked;
    "This is the best ranked replica" => Fact::BestRanked;
    "Needed quorum: %. Number of votes received so far: %" =>
        Fact::VotesCounted { votes: t.number(1) as u32, needed: t.number(0) as u32 };
    "Failover election in progress for epoch %, but received" => Fact::ElectionReset { epoch: t.number(0) };
    "Starting a failover election for epoch %" =>
        Fact::ElectionStarted { epoch: t.number(0), config_epoch: 0 };
    "Failover election won" => Fact::ElectionWon { kind: FailoverKind::Automatic };
    "configEpoch set to % after successful failover" =>
        Fact::EpochSet { epoch: t.number(0), cause: EpochCause::Failover };
    "New configEpoch set to %" => epoch_set(t, EpochCause::Bump);
    "configEpoch set to % via CLUSTER SET-CONFIG-EPOCH" => epoch_set(t, EpochCause::Command);
    "configEpoch set to % via CLUSTER RESET HARD" => epoch_set(t, EpochCause::HardReset);
    "WARNING: configEpoch collision with node @. configEpoch set to %" =>
        epoch_set(t, EpochCause::Collision { with: t.nodes[0] });
    "configEpoch collision with node @. configEpoch set to %" =>
        epoch_set(t, EpochCause::Collision { with: t.nodes[0] });
    "Setting myself to master in shard ~; my old master is @" => Fact::Promoted { from: t.nodes[0] };
    "Failover auth granted to @ for epoch %" => Fact::VoteGranted { to: t.nodes[0], epoch: t.number(0) };
    "Failover auth denied to @~reqEpoch (%) < curEpoch(%" =>
        denied(t, DenyReason::OldEpoch { requested: t.number(0), current: t.number(1) });
    "Failover auth denied to @~already voted for epoch %" =>
        denied(t, DenyReason::AlreadyVoted { epoch: t.number(0) });
    "Failover auth denied to @~can't vote about this master before % " =>
        denied(t, DenyReason::VotedRecently { wait_ms: t.numbers[0].try_into().ok()? });
    "Failover auth denied to @~slot % epoch (%) > req~Epoch (%" => {
        let slot = t.number(0) as u16;
        let epoch = t.number(1);
        let requested = t.number(2);
        denied(t, DenyReason::SlotEpoch { slot, epoch, requested })
    };
    "Failover auth denied to @~it is a master" => denied(t, DenyReason::IsMaster);
    "Failover auth denied to @~it is not safe to vote" => denied(t, DenyReason::JustStarted);
    "Failover auth denied to @~I don't know its master" => denied(t, DenyReason::UnknownMaster);
    "Failover auth denied to @~its master is up" => denied(t, DenyReason::MasterIsUp);
    "Currently unable to failover: Disconnected" => cant_failover(CantFailover::DataAge);
    "Currently unable to failover: Waiting for votes" => cant_failover(CantFailover::WaitingVotes);
    "Currently unable to failover: Waiting" => cant_failover(CantFailover::WaitingDelay);
    "Currently unable to failover: " => cant_failover(CantFailover::Expired);
    // ---- failovers by command
    "Forced failover user request accepted" => Fact::ManualAccepted { forced: true };
    "Forced failover primary request accepted" => Fact::ManualAccepted { forced: true };
    "Perform auto failover to replica @ on shutdown" => Fact::Successor { node: t.nodes[0] };
    "Unable to find a replica to perform the auto failover" => Fact::Successor { node: NodeId::NONE };
    "Unable to perform auto failover on shutdown" => Fact::Successor { node: NodeId::NONE };
    "Manual failover user request accepted" => Fact::ManualAccepted { forced: false };
    "Taking over the master (user request" => Fact::TakingOver;
    "Manual failover requested by replica @" => Fact::ManualRequested { by: t.nodes[0] };
    "Received replication offset for paused master manual failover: %" =>
        Fact::ManualOffset { offset: t.numbers[0] };
    "All master replication stream processed" => Fact::ManualReady;
    "Manual failover timed out" => Fact::ManualTimedOut;
    // ---- roles
    "Configuration change detected. Reconfiguring myself as a replica of node @" =>
        Fact::Reconfigured { master: t.nodes[0] };
    "Configuration change detected. Reconfiguring myself as a replica of @" =>
        Fact::Reconfigured { master: t.nodes[0] };
    "Lost my last slot during slot migration. Reconfiguring myself as a replica of @" =>
        Fact::Reconfigured { master: t.nodes[0] };
    "I'm a sub-replica! Reconfiguring myself as a replica of grandmaster @" =>
        Fact::SubReplica { master: t.nodes[0] };
    "I'm a sub-replica! Reconfiguring myself as a replica of @" => Fact::SubReplica { master: t.nodes[0] };
    "Migrating to orphaned master @" => Fact::MigratingTo { master: t.nodes[0] };
    "A failover occurred in shard ~; node @~ to node @ with a config epoch of %" =>
        Fact::ReplacedReturned { node: t.nodes[0], by: t.nodes[1], epoch: t.number(0) };
    "Node @ is no longer master of shard" => Fact::RoleSeen { node: t.nodes[0], master: false };
    "Node @ is now a replica of node @" => Fact::RoleSeen { node: t.nodes[0], master: false };
    "Reconfiguring node @ as master for shard" => Fact::RoleSeen { node: t.nodes[0], master: true };
    "REPLICAOF ~:% enabled" => replicaof_enabled(t)?;
    "SLAVE OF ~:% enabled" => replicaof_enabled(t)?;
    "MASTER MODE enabled (failover" => Fact::MasterModeEnabled { request: "failover", by: "".into() };
    "MASTER MODE enabled (" => Fact::MasterModeEnabled { request: "user", by: "".into() };
    "Stop replication and turning myself into empty master" =>
        Fact::MasterModeEnabled { request: "user", by: "".into() };
    "FAILOVER requested to any replica" => Fact::FailoverRequested { to: None };
    "FAILOVER requested to ~.$" => Fact::FailoverRequested { to: Some(t.words[0].into()) };
    "Failover target ~ is synced" => Fact::FailoverSynced { to: t.words[0].into() };
    "FAILOVER to ~ time out exceeded" => Fact::FailoverForced { to: t.words[0].into() };
    "FAILOVER to ~ aborted: ~$" => {
        let why = ABORT_REASONS.iter().find(|why| t.words[1] == **why);
        let why = why.unwrap_or(&"the failover was aborted");
        Fact::FailoverAborted { to: Some(t.words[0].into()), why }
    };
    "Failover request received for replid ~.$" => Fact::FailoverAsked { replid: t.words[0].into() };
    // ---- replication
    "Connection with master lost" => Fact::MasterLinkLost;
    "MASTER timeout: no data nor PING received" => Fact::MasterTimedOut;
    "MASTER <-> REPLICA sync started" => Fact::SyncStarted;
    "Full resync from master: ~:%" => Fact::FullResync { replid: Hex::parse(t.words[0])?, offset: t.numbers[0] };
    "Starting to receive RDB and replication stream in parallel" => DUAL_CHANNEL_RESYNC;
    "Dual channel replication: ~RDB load in background" => DUAL_CHANNEL_RESYNC;
    "MASTER <-> REPLICA sync: ~RDB load in background" => DUAL_CHANNEL_RESYNC;
    "MASTER <-> REPLICA sync: Finished with success" => Fact::SyncDone;
    "Successful partial resynchronization with master" => Fact::PartialResync { new_replid: None };
}

/// With a second connection for the copy, a replica does not log the id and the offset.
const DUAL_CHANNEL_RESYNC: Fact = Fact::FullResync { replid: [0; 20], offset: -1 };

/// Reasons that Redis logs when a FAILOVER is aborted.
const ABORT_REASONS: [&str; 4] = [
    "Failover manually aborted",
    "Failover target rejected psync request",
    "Replica never caught up before timeout",
    "Write error to failover target",
];

fn denied(fields: &Fields<'_>, why: DenyReason) -> Fact {
    Fact::VoteDenied { to: fields.nodes[0], why }
}

fn cant_failover(why: CantFailover) -> Fact {
    Fact::CantFailover { why }
}

fn epoch_set(fields: &Fields<'_>, cause: EpochCause) -> Fact {
    Fact::EpochSet { epoch: fields.number(0), cause }
}

fn replicaof_enabled(fields: &Fields<'_>) -> Option<Fact> {
    let ip = Address::from_reply(fields.words[0])?;
    let port = fields.number(0) as u16;
    Some(Fact::ReplicaofEnabled { ip, port, by: "".into() })
}

/// Parses the text of a log line. Returns `None` if it matches none of the patterns.
pub(super) fn fact(text: &str, node: &mut dyn FnMut(&str) -> Option<NodeId>) -> Option<Fact> {
    for phrase in PHRASES {
        let Some(captured) = captures(phrase.pattern, text) else { continue };
        let mut nodes = [NodeId::NONE; 2];
        for (to, id) in nodes.iter_mut().zip(captured.ids()) {
            *to = node(id)?;
        }
        return (phrase.make)(&Fields { nodes, words: captured.words, numbers: captured.numbers });
    }
    None
}
