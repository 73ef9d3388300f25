//! Version-dependent rules for the cluster bus: failure detection, elections, slots and membership.
//!
//! To change a version's behaviour, edit the rule's row in the table below. If the rule's type has
//! no suitable variant, add one.

use super::Choice;

choices! {
    /// Which nodes check for a quorum as soon as they mark a node PFAIL, instead of waiting for the
    /// next gossip about it.
    PfailCheck {
        Nobody = "nobody",
        /// Only a master that is the sole owner of slots, since no other node can report the
        /// failure.
        SoleMaster = "sole-master",
        /// Any master, provided that only one master has slots. Otherwise no node.
        IfSoleVoter = "if-sole-voter",
        Masters = "masters",
    }
    /// The events that remove a failure report before it expires. The reporter is the node that
    /// sent the report.
    ReportEnds {
        /// The reporter withdraws the report, and is still a master.
        WhenTakenBack = "no",
        /// The reporter withdraws the report or loses its slots.
        WithVote = "yes",
        /// The reporter withdraws the report, even if it has since become a replica.
        WhenAnybodyTakesBack = "if-taken-back",
    }
    /// The delay before a replica asks for votes: see [`Cluster::election_delay_ms`].
    ElectionDelay {
        /// The sum of `election.delay-fixed`, a random time below `election.delay-random`, and
        /// `election.delay-per-rank` for each replica that ranks higher.
        Fixed = "fixed",
        /// Like `Fixed`, but if the node timeout is below 15 s, all three parts are scaled down in
        /// proportion.
        Scaled = "scaled",
    }
    /// How replicas with equal offsets are ranked.
    RankTie {
        Shared = "shared",
        /// The replica with the smaller node id comes first. If a replica's rank improves, its
        /// delay is shortened.
        NodeId = "node-id",
    }
    /// When a replica resets its last election, so that it can start the next one without waiting.
    ResetsElection {
        Never = "never",
        Following = "following",
        /// When the replica switches to another master or becomes a master itself.
        FollowingOrWinning = "following-or-winning",
    }
    /// Which denied votes count towards giving up an election early.
    Refusals {
        /// A master that denies its vote sends nothing.
        Silent = "no",
        All = "yes",
        /// Only denials that a new epoch could overcome: the master has already voted, or knows a
        /// newer currentEpoch or configEpoch.
        OfEpoch = "of-epoch",
    }
    /// When a replica without any data can replace a failed master.
    EmptyReplica {
        Always = "always",
        /// Masters refuse to vote for an empty replica if they know of a healthy sibling replica
        /// that has data.
        IfAlone = "if-alone",
        /// The replica does not start an election.
        Never = "never",
    }
    /// The role changes after which a node broadcasts a PONG. Each value includes the ones above
    /// it.
    RoleBroadcast {
        Never = "never",
        /// After CLUSTER REPLICATE.
        Command = "replicate",
        /// After the node starts replicating from the master that took over its shard's slots.
        NewMaster = "new-master",
        Always = "always",
    }
    /// Who owns a demoted master's slots until the new master of its shard claims them.
    Demotion {
        Nobody = "nobody",
        Old = "old-master",
        New = "new-master",
    }
    /// Which packets from a demoted master are ignored as stale.
    StaleDemotion {
        Nothing = "none",
        /// Packets whose epoch is older than the new master's.
        OlderThanNew = "older-than-new-master",
        /// Packets whose epoch is older than the new master's, or older than the old master's last
        /// known epoch if the old master had slots.
        OlderThanEither = "older-than-either",
    }
    /// When a sub-replica (a replica of a replica) switches to the actual master.
    SubReplica {
        Never = "never",
        SlotsDiffer = "slots-differ",
        /// As soon as the replica learns that its master has become a replica.
        MasterChanges = "master-changes",
        /// After any heartbeat, if the replica takes its master's master for a master.
        Heartbeat = "heartbeat",
    }
    /// The replication offset that a replica reports after moving to another shard, until it has
    /// that shard's data.
    MovedOffset {
        Kept = "kept",
        Zero = "zero",
        /// Zero, and its data also counts as too old for an election.
        NeverSynced = "never-synced",
    }
    /// Who gets a slot that its owner has stopped claiming.
    UnclaimedSlot {
        Owner = "owner",
        /// The first node that claims the slot, even if its epoch is older.
        FirstToClaim = "first-to-claim",
    }
    /// When a master becomes a replica after giving away its last slot with CLUSTER SETSLOT.
    LastSlot {
        /// When the master receives the new owner's claim.
        Gossip = "gossip",
        /// Immediately if `cluster-allow-replica-migration` is enabled. Otherwise the same as
        /// `Gossip`.
        AtOnce = "at-once",
        /// Immediately if `cluster-allow-replica-migration` is enabled. Otherwise the node stays a
        /// master.
        IfAllowed = "if-allowed",
    }
    /// How often a node sends MEET.
    MeetRetry {
        Once = "once",
        UntilPong = "until-pong",
        /// Resends MEET until a PONG arrives, and again if a known node has not connected back
        /// within the handshake timeout.
        Again = "until-connected",
    }
}

rules! {
    /// Version differences in the cluster bus.
    Cluster = cluster;
    pfail_checks_quorum: PfailCheck = PfailCheck::Nobody, { "redis-7.2.5": PfailCheck::IfSoleVoter, "redis-7.4": PfailCheck::IfSoleVoter, "valkey-7.2.6": PfailCheck::SoleMaster, "valkey-8.0": PfailCheck::SoleMaster, "valkey-8.1": PfailCheck::Masters },
        "pfail.checks-quorum-at-once",
        "Which nodes count the failure reports about a node as soon as they mark it PFAIL.",
        "redis 12824, valkey 1061: clusterCron, markNodeAsFailingIfNeeded";
    only_voters_count: bool = false, { "valkey-7.2.6": true, "valkey-8.0": true },
        "fail.only-voters-count",
        "Whether failure reports of masters without slots are ignored.",
        "valkey 634: markNodeAsFailingIfNeeded, clusterProcessGossipSection";
    report_ends: ReportEnds = ReportEnds::WhenTakenBack, { "valkey-8.1": ReportEnds::WithVote, "valkey-9.0": ReportEnds::WhenAnybodyTakesBack },
        "fail.report-dies-with-vote",
        "Whether a failure report ends when its author loses its slots. With `if-taken-back` it does not, but any node can take its own report back.",
        "valkey 1184, 2277: clusterNodeCleanupFailureReports";
    report_rounded: bool = false, { "valkey-9.0": true },
        "fail.report-time-rounded",
        "Whether the time of a failure report is rounded up to a full second, so that it is valid for up to a second longer.",
        "valkey 2277, 2434: encodeFailureReportKey, clusterNodeAddFailureReport";
    noaddr_is_fail: bool = false, { "valkey-8.1": true },
        "fail.noaddr-is-fail",
        "Whether a node is marked FAIL when another node answers at its address, so that its replicas take over.",
        "valkey 1191, 2012: clusterProcessPacket";
    fail_schedules_failover: bool = false, { "valkey-9.0": true },
        "fail.starts-failover-at-once",
        "Whether a replica schedules its election as soon as it learns that its master is FAIL, not up to 100 ms later.",
        "valkey 2209: markNodeAsFailing, clusterBeforeSleep";
    master_failed_cleared: bool = false, { "valkey-9.2": true },
        "fail.master-flag-cleared",
        "Whether a replica stops telling others that its master is FAIL once that master recovers or is no longer its master. Otherwise the best replica skips its delay at the next failure, too.",
        "valkey 4533: clearNodeFailureIfNeeded, clusterSetPrimary";
    replication_follows_gossip: bool = false, { "valkey-7.2.7": true, "valkey-8.0": true },
        "gossip.moves-replication",
        "Whether a replica that learns its master's new address from gossip also replicates from there. Otherwise only the bus switches over.",
        "valkey 965: clusterProcessGossipSection";
    gossips_about_receiver: bool = true, { "redis-7.4": false, "valkey-8.0": false },
        "gossip.tells-receiver",
        "Whether a packet may contain gossip about its receiver, which leaves less room for other nodes.",
        "redis 13046: clusterSendPing";
    gossip_percent: u32 = 10, {},
        "gossip.share",
        "The percentage of nodes in the gossip section of a packet, at least three nodes: `cluster-message-gossip-perc` of Valkey 9.1.",
        "valkey 2746: clusterSendPing";
    gossip_consecutive: bool = false, { "valkey-9.1": true },
        "gossip.in-a-row",
        "Whether the nodes of a gossip section follow each other in the table, from a random one on. Otherwise each is drawn at random.",
        "valkey 3258: clusterSendPing";
    pong_time_if_healthy: bool = false, { "valkey-9.0": true },
        "gossip.pong-time-only-if-healthy",
        "Whether gossiped PONG times are ignored for nodes that are PFAIL or FAIL.",
        "valkey 2512: clusterProcessGossipSection";
    reconnect_limited: bool = false, { "valkey-9.0": true },
        "link.reconnect-limited",
        "Whether a node that has no link to or from a peer waits a twentieth of the node timeout between attempts to reconnect.",
        "valkey 2154: clusterNodeCronHandleReconnect, maxConnectionAttemptsPerCron";
    no_delay: bool = false, {},
        "link.no-delay",
        "Whether a node turns off Nagle's algorithm on the links that it opens, so that no packet waits for an acknowledgement. Valkey means to since 8.1, but skips it for connections that do not block, which these are.",
        "valkey 1763: anetTcpGenericConnect";
    election_delay: ElectionDelay = ElectionDelay::Fixed, { "valkey-9.0": ElectionDelay::Scaled },
        "election.delay",
        "How long a replica waits before it asks for votes: `fixed` is 500 to 999 ms, `scaled` is shorter with a node timeout below 15 s.",
        "valkey 2449: clusterHandleReplicaFailover";
    delay_fixed: u32 = 500, {},
        "election.delay-fixed",
        "The part of that delay in ms that is the same for every replica, so that all nodes hear of the failure.",
        "clusterHandleReplicaFailover";
    delay_random: u32 = 500, {},
        "election.delay-random",
        "The random part of that delay is shorter than this, in ms.",
        "clusterHandleReplicaFailover";
    delay_per_rank: u32 = 1000, {},
        "election.delay-per-rank",
        "The part of that delay in ms for each other replica with more data.",
        "clusterHandleReplicaFailover";
    delay_never_synced: u32 = 0, { "valkey-9.0": 500 },
        "election.delay-never-synced",
        "How many ms longer a replica without any data waits.",
        "valkey 2449: clusterHandleReplicaFailover";
    empty_replica: EmptyReplica = EmptyReplica::Always, {},
        "election.empty-replica",
        "When a replica without any data can replace a failed master. With `if-alone`, which was only proposed, masters don't vote for it while another replica has data. `never` gives all replicas `cluster-replica-no-failover if-empty` of Valkey 9.2.",
        "valkey 4317, 4425: clusterSendFailoverAuthIfNeeded, clusterHandleReplicaFailover";
    best_replica_does_not_wait: bool = false, { "valkey-9.1": true },
        "election.none-for-best",
        "Whether the replica with the newest data asks for votes without a delay once all replicas of its master have said that it is FAIL.",
        "valkey 2227: myselfIsBestRankedReplica, clusterRequestFailoverAuth";
    ranks_failed_masters: bool = false, { "valkey-8.1": true },
        "election.failed-master-rank",
        "Whether the elections of several failed masters start one after the other.",
        "valkey 1018, 2226: clusterGetFailedPrimaryRank";
    rank_tie: RankTie = RankTie::Shared, { "valkey-8.0": RankTie::NodeId },
        "election.rank-tie",
        "Whether replicas with equal offsets share a rank, or the one with the smaller node id comes first.",
        "valkey 762: clusterGetReplicaRank";
    replaces_empty_master: bool = false, { "valkey-8.0": true },
        "election.empty-master",
        "Whether a replica replaces a failed master that has no slots, and the other nodes of the shard follow the winner.",
        "valkey 445, 885: clusterHandleReplicaFailover, clusterUpdateSlotsConfigWith";
    newer_epoch_resets_election: bool = false, { "valkey-8.0.5": true, "valkey-8.1": true },
        "election.reset-by-rival",
        "Whether a replica cancels its election and schedules the next one when another master has the same epoch or a newer one.",
        "valkey 1009, 1339: clusterProcessPacket";
    new_master_resets_election: ResetsElection = ResetsElection::Never, { "valkey-8.0": ResetsElection::Following, "valkey-8.1": ResetsElection::FollowingOrWinning },
        "election.reset-on-new-master",
        "When a replica resets its last election. Otherwise the next one has to wait for four node timeouts.",
        "valkey 782, 1711: clusterSetPrimary, clusterFailoverReplaceYourPrimary";
    vote_once_per_two_timeouts: bool = true, { "valkey-8.1": false },
        "vote.once-per-2nt",
        "Whether a master denies a second vote about the same failed master within two node timeouts.",
        "valkey 1305, 1356: clusterSendFailoverAuthIfNeeded";
    denied_vote_sends_update: bool = false, { "valkey-7.2.10": true, "valkey-8.0.5": true, "valkey-8.1.2": true, "valkey-9.0": true },
        "vote.refusal-teaches",
        "Whether a master that denies a vote because of an old epoch sends the candidate the new one.",
        "valkey 2178, 2232: clusterSendFailoverAuthIfNeeded";
    refusals: Refusals = Refusals::Silent, { "valkey-9.2": Refusals::OfEpoch },
        "vote.refusal-sent",
        "Whether a master tells the candidate that it denies its vote. A candidate that can no longer get a majority schedules its next election immediately. With `of-epoch`, it ignores refusals that a new epoch would not change.",
        "valkey 3833, 4654, 4700: clusterProcessFailoverAuthNack";
    no_vote_after_restart: bool = false, { "valkey-9.1": true },
        "vote.not-after-restart",
        "Whether a restarted master does not vote for two seconds.",
        "valkey 1032: clusterSendFailoverAuthIfNeeded, clusterUpdateState";
    broadcasts_epoch: bool = false, { "redis-8.6": true, "valkey-8.1": true },
        "config-epoch.broadcast",
        "Whether a master that took a new epoch without a vote broadcasts it.",
        "valkey 1813, redis 14504: clusterHandleConfigEpochCollision, clusterBumpConfigEpochWithoutConsensus";
    defers_victory: bool = false, { "redis-8.6": true, "valkey-9.0": true },
        "promotion.broadcast-deferred",
        "Whether the winner of an election tells the others only after its next event, which on an idle replica is its next cron run, up to 100 ms later. Seen in Redis 8.6 and 8.8 and in Valkey 9.0 and 9.1.",
        "redis 14504: clusterFailoverReplaceYourMaster, clusterBeforeSleep";
    defers_saving_victory: bool = false, { "valkey-9.0": true },
        "promotion.save-deferred",
        "Whether the winner of an election saves nodes.conf only after its next event. If it dies before that, it starts as a replica again. Seen in Valkey 9.1.",
        "valkey 1813: clusterFailoverReplaceYourPrimary";
    defers_import: bool = false, { "valkey-9.1": true },
        "setslot.broadcast-deferred",
        "Whether a master that got a slot by SETSLOT NODE, and has waited for its replicas, tells the others only after its next event, up to 100 ms later. Seen in Valkey 9.1.0, but not in 9.0.3.",
        "valkey 9.1: clusterCommandSetSlot, clusterBeforeSleep";
    broadcasts_role: RoleBroadcast = RoleBroadcast::Never, { "redis-8.6": RoleBroadcast::Always, "valkey-8.0": RoleBroadcast::Command, "valkey-8.1": RoleBroadcast::NewMaster, "valkey-9.0": RoleBroadcast::Always },
        "role.broadcast",
        "After which changes a node broadcasts that it is now a replica.",
        "valkey 1295, 1677, redis 14504: clusterSetPrimary";
    demotion: Demotion = Demotion::Nobody, { "redis-7.2.8": Demotion::New, "redis-7.4": Demotion::New, "valkey-8.0": Demotion::Old, "valkey-9.0": Demotion::New },
        "demotion.moves-slots",
        "Who owns the slots of a master that says it is now a replica, until the new master claims them.",
        "redis 13055, valkey 445, 2301: clusterProcessPacket, clusterMoveNodeSlots";
    stale_demotion: StaleDemotion = StaleDemotion::Nothing, { "valkey-8.0.3": StaleDemotion::OlderThanNew, "valkey-8.1.1": StaleDemotion::OlderThanNew, "valkey-9.0": StaleDemotion::OlderThanNew, "valkey-9.1": StaleDemotion::OlderThanEither },
        "demotion.stale-message",
        "Which packets of a master that says it is now a replica are ignored.",
        "valkey 1777, 2811: clusterProcessPacket";
    sub_replica: SubReplica = SubReplica::Never, { "redis-7.0": SubReplica::SlotsDiffer, "redis-unstable": SubReplica::Heartbeat, "valkey-8.0": SubReplica::MasterChanges },
        "sub-replica.fixed-when",
        "When a replica of a replica moves to the actual master.",
        "redis 10489, 15530, valkey 445, 944: clusterProcessPacket, clusterUpdateSlotsConfigWith";
    moved_replica_offset: MovedOffset = MovedOffset::Kept, { "redis-unstable": MovedOffset::NeverSynced, "valkey-8.0": MovedOffset::Zero },
        "moved-replica.offset",
        "The replication offset of a replica that moved to another shard, until it has the new data. With `never-synced` it is zero, and the replica starts no election unless `cluster-replica-validity-factor` is 0.",
        "redis 15680, valkey 885, 944: clusterSetPrimary";
    unclaimed_slot: UnclaimedSlot = UnclaimedSlot::Owner, { "redis-7.0.13": UnclaimedSlot::FirstToClaim, "redis-7.2": UnclaimedSlot::FirstToClaim },
        "slot.given-up",
        "Who gets a slot that its owner no longer claims.",
        "redis 12344: isSlotUnclaimed";
    assignment_clears_mark: bool = false, { "redis-7.2.4": true, "redis-7.4": true },
        "slot.mark-cleared",
        "Whether a node forgets that a slot was given up whenever it assigns the slot, as with CLUSTER SETSLOT or in a failover. Otherwise only another node's claim clears that mark, so the new owner can lose the slot to an older epoch.",
        "redis 12564: clusterDelSlot";
    heeds_replica_claims: bool = true, { "valkey-8.0": false },
        "replica.claims-heeded",
        "Whether a node heeds the epoch and the slots that a replica announces for its master: it notes the epoch, and answers outdated slots with an UPDATE.",
        "valkey 754: clusterProcessPacket";
    lost_keys_replicated: bool = false, { "redis-7.2": true },
        "slot.lost-keys",
        "Whether the keys of a slot that a master lost are also deleted on its replicas. Otherwise they reappear when a replica is promoted.",
        "redis 11084: delKeysInSlot";
    tells_exports: bool = false, { "redis-8.4.1": true, "redis-8.6": true },
        "slot-migration.tells-replicas",
        "Whether a master tells its replicas which slots CLUSTER MIGRATION takes from it, so that a promoted replica deletes their keys.",
        "redis 14672: asmFinalizeMasterTask";
    rejection_fails_import: bool = false, { "redis-8.12": true, "valkey-9.0": true },
        "slot-migration.rejection-fails",
        "Whether an atomic migration fails if its target rejects a command, as for `min-replicas-to-write`. Otherwise the target takes the slots without these keys, and the source deletes them.",
        "redis 16176, valkey 1949: afterErrorReply";
    import_checks_memory: bool = false, { "valkey-9.0": true },
        "slot-migration.checks-memory",
        "Whether `maxmemory` applies to the keys of an atomic migration. Otherwise the target accepts them all, and then rejects the writes of its clients.",
        "valkey 1949: processCommand, isSafeToPerformEvictions";
    drops_foreign_keys: bool = false, { "valkey-9.0": true },
        "promotion.deletes-foreign-keys",
        "Whether a promoted replica deletes keys of slots that other nodes own. There are some if its master failed while it gave a slot away.",
        "valkey 1949: clusterFailoverReplaceYourPrimary, verifyClusterConfigWithData";
    last_slot: LastSlot = LastSlot::Gossip, { "redis-7.0": LastSlot::AtOnce, "valkey-8.0": LastSlot::IfAllowed },
        "last-slot.setslot",
        "When a master that gave its last slot away with CLUSTER SETSLOT becomes a replica.",
        "redis 10489, valkey 466, 981, 1285: clusterCommandSetSlot, clusterUpdateSlotsConfigWith";
    setslot_replicated: bool = false, { "valkey-8.0": true },
        "setslot.replicated",
        "Whether CLUSTER SETSLOT is replicated before it is executed, so that a slot migration survives a failover of either master.",
        "valkey 445, 586, 879, 2370: clusterCommandSetSlot, clusterUpdateSlotsConfigWith";
    manual_timeout: u32 = 5000, {},
        "manual.timeout",
        "The timeout of CLUSTER FAILOVER in ms: `cluster-manual-failover-timeout` since Valkey 8.1.",
        "valkey 1690: clusterCommandSpecial";
    force_starts_immediately: bool = false, { "valkey-8.0.5": true, "valkey-8.1": true },
        "manual.force-at-once",
        "Whether CLUSTER FAILOVER FORCE starts immediately, not up to 100 ms later.",
        "valkey 1067: clusterCommandSpecial";
    election_starts_immediately: bool = false, { "valkey-8.1": true },
        "manual.election-at-once",
        "Whether an election without a delay starts as soon as it is scheduled, not in the next turn of the event loop.",
        "valkey 1081: clusterHandleReplicaFailover";
    unpauses: bool = false, { "redis-6.2.8": true, "redis-7.0": true },
        "manual.unpauses",
        "Whether a master that was replaced in a manual failover answers its paused clients as soon as it is a replica. Otherwise they wait until the pause ends, after two manual failover timeouts.",
        "redis 9676: resetManualFailover";
    manual_resets_election: bool = false, { "valkey-8.0.5": true, "valkey-8.1": true },
        "manual.resets-election",
        "Whether CLUSTER FAILOVER can be repeated immediately after an election without a majority.",
        "valkey 1274: manualFailoverCanStart";
    meet_retry: MeetRetry = MeetRetry::Once, { "valkey-7.2.6": MeetRetry::UntilPong, "valkey-8.0": MeetRetry::UntilPong, "valkey-8.1": MeetRetry::Again },
        "meet.until-pong",
        "How often a node sends MEET.",
        "valkey 461, 1307, 1441: clusterNodeCronHandleReconnect, clusterLinkConnectHandler";
    forget_gossiped: bool = false, { "redis-7.2": true },
        "forget.gossiped",
        "Whether nodes tell each other about CLUSTER FORGET, so that sending it to one node is enough.",
        "redis 10869: writePingExtensions, clusterProcessPingExtensions";
    one_write_per_packet: bool = false, { "redis-7.2": true },
        "packet.written-apart",
        "Whether each packet of the cluster bus is written separately. TCP then holds back the second of two until the first is acknowledged, which can take 40 ms.",
        "redis 11343: clusterWriteHandler";
    replaces_conf: bool = false, { "redis-7.2": true },
        "nodes-conf.replaced",
        "Whether a node saves nodes.conf as a new file and also syncs its folder, instead of overwriting it. Candidates and voters wait for this.",
        "redis 10924: clusterSaveConfig";
    loads_replica_epoch: bool = true, { "redis-7.0.3": false, "redis-7.2": false },
        "nodes-conf.replica-epoch",
        "Whether a replica in nodes.conf gets the epoch on its line, which is its master's. Otherwise it gets 0, and nodes save the file again when they hear from the replica.",
        "redis 10798: clusterLoadConfig";
    extensions: u32 = 0, { "redis-7.2": 48, "redis-8.0": 96 },
        "packet.extensions",
        "Length in bytes of the ping extensions for the shard id and, since Redis 8.0, the cluster secret. With 0, nodes do not announce their shards.",
        "redis 10536, 13763: writePingExtensions";
}

/// The delay before an election, in ms.
#[derive(Clone, Copy, Debug)]
pub struct DelayMs {
    pub fixed: u64,
    /// Exclusive upper bound of the random part.
    pub random: u32,
    /// Multiplied by the replica's rank. The replica with the newest data has rank 0.
    pub per_rank: u64,
    /// Added for each other failed master whose replicas hold their election first. See
    /// `election.failed-master-rank`.
    pub per_master: u64,
}

impl Cluster {
    /// Returns the components of the election delay. `node_timeout` is in ms.
    pub fn election_delay_ms(&self, node_timeout: u64) -> DelayMs {
        // 500 ms. Since Valkey 9.0, a thirtieth of the node timeout if that is shorter.
        let unit = match self.election_delay {
            ElectionDelay::Fixed => 500,
            ElectionDelay::Scaled => (node_timeout / 30).min(500),
        };
        let scaled = |ms: u32| u64::from(ms) * unit / 500;
        DelayMs {
            fixed: scaled(self.delay_fixed),
            random: scaled(self.delay_random) as u32,
            per_rank: scaled(self.delay_per_rank),
            per_master: unit,
        }
    }
}
