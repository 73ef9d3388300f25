//! Automatic and manual failovers: when a replica starts an election, how masters vote, and how the
//! winner takes over.
//!
//! The delay before an election is `Cluster::election_delay_ms` in the
//! [rules](crate::redis::rules).

use super::super::Cx;
use super::super::rules::{Cluster, EmptyReplica, Refusals, ResetsElection};
use super::node::{ME, NO_ROW, RowIdx, flag};
use super::packet::{Body, Packet, kind, mflag};
use super::{Bus, Host, Order, ping::Pongs, todo};
use crate::params::{Config, MANUAL_TIMEOUT};
use crate::trace::{
    CantFailover, ConnId, DenyReason, EpochCause, Fact, FactId, FailoverKind, NodeId,
};

/// Writes are paused for this multiple of the manual failover timeout. redis:
/// CLUSTER_MF_PAUSE_MULT @7.0.15
const MF_PAUSE_MULT: u64 = 2;
/// Minimum time between two log lines with the same reason. redis:
/// CLUSTER_CANT_FAILOVER_RELOG_PERIOD @7.0.15
const RELOG_PERIOD_S: u64 = 300;
/// The reason a failover is stalled is logged only once the master has been FAIL for the node
/// timeout plus this long.
const NO_LOG_GRACE_MS: u64 = 5000;

/// The state of this replica's own election. redis: clusterState failover_auth_* @7.0.15
#[derive(Clone, Debug, Default)]
pub struct Election {
    /// The election's start time in ms, which may be in the future; 0 if none is scheduled.
    pub time: u64,
    /// Votes received.
    pub count: u32,
    /// Number of vote refusals received.
    refusals: u32,
    pub sent: bool,
    pub rank: u32,
    /// Number of other shards with a failed master whose elections start before this one.
    pub shard_rank: u32,
    pub epoch: u64,
    /// Why the failover is currently stalled.
    pub cant: Option<CantFailover>,
    logged_at_s: u64,
    /// The trace event that scheduled or started this election.
    pub(super) because: FactId,
}

/// A manual failover. redis: clusterState mf_* @7.0.15
#[derive(Clone, Debug)]
pub struct ManualFailover {
    /// When the manual failover times out, in ms; 0 if none is running.
    pub end: u64,
    /// On the master: the replica that asked for the failover.
    pub replica: RowIdx,
    /// On the replica: the master's offset when it paused writes, or -1 if it is not known yet.
    pub master_offset: i64,
    pub can_start: bool,
    pub kind: FailoverKind,
}

impl Default for ManualFailover {
    fn default() -> Self {
        ManualFailover {
            end: 0,
            replica: NO_ROW,
            master_offset: -1,
            can_start: false,
            kind: FailoverKind::Automatic,
        }
    }
}

/// The options of CLUSTER FAILOVER.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailoverOption {
    Plain,
    Force,
    Takeover,
}

/// Returns whether data that is `seconds` old is too stale for a replica with this configuration to
/// start an election.
pub fn is_too_old(conf: &Config, seconds: u64) -> bool {
    let timeout = conf.cluster_node_timeout;
    let mut age = seconds * 1000;
    if age > timeout {
        age -= timeout;
    }
    let factor = u64::from(conf.cluster_replica_validity_factor);
    factor != 0 && age > u64::from(conf.repl_ping_replica_period) * 1000 + timeout * factor
}

impl Bus {
    fn auth_timeout(&self) -> u64 {
        (self.node_timeout * 2).max(2000)
    }

    /// Returns whether this replica has a reason to replace its master: either a manual failover
    /// can start, or the master has failed and `cluster-replica-no-failover` is off. In some
    /// versions, the master must also have slots.
    #[inline]
    fn has_reason_to_fail_over(&self, rules: &Cluster) -> bool {
        let manual = self.manual.end != 0 && self.manual.can_start;
        let me = self.me();
        let master = me.slaveof;
        !me.is_master()
            && master != NO_ROW
            && (self.row(master).failed() || manual)
            && (!self.conf.cluster_replica_no_failover || manual)
            && (self.row(master).numslots > 0 || rules.replaces_empty_master)
    }

    /// Schedules an election, starts it, and takes over once it is won. Called on every cron run on
    /// a replica, and from `before_sleep` after events such as a vote.
    ///
    /// redis: clusterHandleSlaveFailover @7.0.15
    #[inline]
    pub(super) fn handle_slave_failover(&mut self, cx: &mut Cx<'_>, host: &Host) {
        self.todo &= !todo::HANDLE_FAILOVER;
        if self.has_reason_to_fail_over(&cx.rules.cluster) {
            self.run_election(cx, host);
        } else {
            self.election.cant = None;
        }
    }

    fn run_election(&mut self, cx: &mut Cx<'_>, host: &Host) {
        let manual = self.manual.end != 0 && self.manual.can_start;
        if !manual
            && cx.rules.cluster.empty_replica == EmptyReplica::Never
            && self.offset(host) == 0
        {
            self.election.cant = None;
            return;
        }
        let now = cx.now.ms();
        let needed = self.size / 2 + 1;
        let auth_timeout = self.auth_timeout();
        let mut auth_age = now as i64 - self.election.time as i64;

        let data_age = host.unixtime.saturating_sub(host.repl_last_io);
        if is_too_old(&self.conf, data_age) && !manual {
            self.log_cant_failover(cx, CantFailover::DataAge);
            return;
        }

        if auth_age > (auth_timeout * 2) as i64 {
            self.schedule_election(cx, host, now);
            if !cx.rules.cluster.election_starts_immediately || now < self.election.time {
                return;
            }
            auth_age = 0;
        } else if !self.election.sent && self.manual.end == 0 {
            self.update_ranks(cx, host, now);
        }

        if now < self.election.time {
            self.log_cant_failover(cx, CantFailover::WaitingDelay);
            return;
        }
        if auth_age > auth_timeout as i64 {
            self.log_cant_failover(cx, CantFailover::Expired);
            return;
        }
        if !self.election.sent {
            self.current_epoch += 1;
            self.election.epoch = self.current_epoch;
            cx.cause = self.election.because;
            let config_epoch =
                if cx.rules.texts.tells_old_epoch { self.shown_epoch(self.me()) } else { 0 };
            self.election.because =
                cx.emit(Fact::ElectionStarted { epoch: self.current_epoch, config_epoch });
            self.request_votes(cx, host);
            self.election.sent = true;
            self.todo |= todo::SAVE_CONFIG | todo::UPDATE_STATE | todo::FSYNC_CONFIG;
            return;
        }
        if self.election.count >= needed {
            let kind = if manual { self.manual.kind } else { FailoverKind::Automatic };
            cx.cause = self.election.because;
            cx.emit(Fact::ElectionWon { kind });
            if self.me().config_epoch < self.election.epoch {
                let epoch = self.election.epoch;
                self.me_mut().config_epoch = epoch;
                cx.emit(Fact::EpochSet { epoch, cause: EpochCause::Failover });
            }
            self.replace_my_master(cx, host);
        } else {
            self.log_cant_failover(cx, CantFailover::WaitingVotes);
        }
    }

    fn schedule_election(&mut self, cx: &mut Cx<'_>, host: &Host, now: u64) {
        let me_master = Some(self.me().slaveof).filter(|&m| m != NO_ROW);
        let rank = self.replica_rank(cx, host);
        let shard_rank = self.shard_rank(cx);
        let rules = &cx.rules.cluster;
        let delay = rules.election_delay_ms(self.node_timeout);
        let never_synced =
            if self.offset(host) == 0 { u64::from(rules.delay_never_synced) } else { 0 };
        self.election.time = now
            + delay.fixed
            + u64::from(self.rng_election.below(delay.random))
            + u64::from(rank) * delay.per_rank
            + u64::from(shard_rank) * delay.per_master
            + never_synced;
        self.election.count = 0;
        self.election.refusals = 0;
        self.election.sent = false;
        self.election.rank = rank;
        self.election.shard_rank = shard_rank;
        if self.manual.end != 0 {
            // A manual failover has no delay. This also applies to an automatic election that is
            // scheduled during one.
            self.election.rank = 0;
            self.election.shard_rank = 0;
        }
        if self.manual.end != 0 || self.is_best(cx, host) {
            self.election.time = now;
            if !rules.election_starts_immediately {
                self.todo |= todo::HANDLE_FAILOVER;
            }
        }
        let fact = Fact::ElectionScheduled {
            delay_ms: self.election.time as i64 - now as i64,
            rank: self.election.rank,
            offset: self.offset(host),
            shard_rank: self.election.shard_rank.into(),
        };
        // Prefer the cause recorded for our own master, because `self.because` may refer to another
        // master that failed later.
        let failed = match me_master {
            Some(m) if self.manual.end == 0 => self.row(m).rare().because,
            _ => FactId::NONE,
        };
        let cause = failed.or(self.because).or(cx.cause);
        self.election.because = cx.emit_because(fact, cause);
        cx.cause = self.election.because;
        // The other replicas need our offset to compute their rank.
        self.broadcast_pong(cx, host, Pongs::LocalReplicas);
    }

    /// Cancels this replica's election, so that the next one can be scheduled immediately.
    fn reset_election(&mut self, cx: &mut Cx<'_>) {
        if self.election.time != 0 {
            cx.emit(Fact::ElectionReset { epoch: self.election.epoch });
            self.election.time = 0;
        }
    }

    /// Cancels this replica's election if another master's epoch is at least as high, because its
    /// claim would be rejected.
    pub(super) fn check_rival_epoch(&mut self, cx: &mut Cx<'_>, epoch: u64) {
        let outdated =
            self.election.time != 0 && self.election.sent && epoch >= self.election.epoch;
        if cx.rules.cluster.newer_epoch_resets_election && outdated {
            self.reset_election(cx);
            self.todo |= todo::HANDLE_FAILOVER;
        }
    }

    /// redis: clusterRequestFailoverAuth @7.0.15
    fn request_votes(&mut self, cx: &mut Cx<'_>, host: &Host) {
        let mut packet = self.packet(cx, host, kind::AUTH_REQUEST, Body::Empty);
        // This flag makes masters vote even if they do not consider our master FAIL.
        if self.manual.end != 0 || self.is_best(cx, host) {
            packet.mflags |= mflag::FORCEACK;
        }
        self.broadcast(cx, &packet);
    }

    /// redis: clusterLogCantFailover @7.0.15
    fn log_cant_failover(&mut self, cx: &mut Cx<'_>, why: CantFailover) {
        let now_s = cx.now.unix();
        if self.election.cant == Some(why)
            && now_s.saturating_sub(self.election.logged_at_s) < RELOG_PERIOD_S
        {
            return;
        }
        self.election.cant = Some(why);
        let master = self.me().slaveof;
        let fail_time = if master == NO_ROW { 0 } else { self.row(master).rare().fail_time };
        if master != NO_ROW
            && self.row(master).failed()
            && cx.now.ms().saturating_sub(fail_time) < self.node_timeout + NO_LOG_GRACE_MS
        {
            return;
        }
        self.election.logged_at_s = now_s;
        let because = self.election.because.or(self.because);
        cx.emit_because(Fact::CantFailover { why }, because);
    }

    /// Grants or denies a replica's vote request.
    ///
    /// redis: clusterSendFailoverAuthIfNeeded @7.0.15
    /// deviates: with `vote.refusal-sent`, a refusal is also sent to candidates that ignore it;
    /// Valkey checks a flag first.
    pub(super) fn vote_if_allowed(&mut self, cx: &mut Cx<'_>, host: &Host, s: RowIdx, p: &Packet) {
        let rules = &cx.rules.cluster;
        if !self.me().may_vote()
            || rules.empty_replica == EmptyReplica::IfAlone && self.has_better_rival(s, p)
        {
            return;
        }
        let to = self.row(s).id;
        let master = self.row(s).slaveof;
        let (kind, body) = match self.reason_to_deny(cx, s, p) {
            Some(why) => {
                cx.emit(Fact::VoteDenied { to, why });
                if matches!(why, DenyReason::SlotEpoch { .. })
                    && rules.denied_vote_sends_update
                    && let Some((_, owner)) = self.newer_owner(cx, p, NodeId::NONE)
                {
                    self.send_update(cx, host, s, owner);
                }
                if rules.refusals == Refusals::Silent {
                    return;
                }
                let of_epoch = matches!(
                    why,
                    DenyReason::OldEpoch { .. }
                        | DenyReason::AlreadyVoted { .. }
                        | DenyReason::SlotEpoch { .. }
                );
                (kind::AUTH_NACK, Body::Refusal { epoch: p.current_epoch, of_epoch })
            }
            None => {
                self.row_mut(master).rare_mut().voted_time = cx.now.ms();
                self.last_vote_epoch = self.current_epoch;
                self.todo |= todo::SAVE_CONFIG | todo::FSYNC_CONFIG;
                cx.emit(Fact::VoteGranted { to, epoch: self.current_epoch });
                (kind::AUTH_ACK, Body::Empty)
            }
        };
        let link = self.row(s).link;
        if link.is_some() {
            // If there is no link, the vote still counts as cast but is never sent.
            let packet = self.packet(cx, host, kind, body);
            self.post(cx, link, to, packet);
        }
    }

    /// Returns the reason to deny the candidate in row `s` a vote, if any. The checks run in the
    /// same order as in Redis.
    fn reason_to_deny(&self, cx: &Cx<'_>, s: RowIdx, p: &Packet) -> Option<DenyReason> {
        let now = cx.now.ms();
        let master = self.row(s).slaveof;
        let guard = self.node_timeout * 2;
        let since_vote = || now.saturating_sub(self.row(master).rare().voted_time);
        Some(if cx.rules.cluster.no_vote_after_restart && self.has_just_started(now) {
            DenyReason::JustStarted
        } else if p.current_epoch < self.current_epoch {
            DenyReason::OldEpoch { requested: p.current_epoch, current: self.current_epoch }
        } else if self.last_vote_epoch == self.current_epoch {
            DenyReason::AlreadyVoted { epoch: self.current_epoch }
        } else if self.row(s).is_master() {
            DenyReason::IsMaster
        } else if master == NO_ROW {
            DenyReason::UnknownMaster
        } else if !self.row(master).failed() && p.mflags & mflag::FORCEACK == 0 {
            DenyReason::MasterIsUp
        } else if cx.rules.cluster.vote_once_per_two_timeouts && since_vote() < guard {
            DenyReason::VotedRecently { wait_ms: guard - since_vote() }
        } else {
            let (slot, owner) = self.newer_owner(cx, p, NodeId::NONE)?;
            DenyReason::SlotEpoch {
                slot,
                epoch: self.row(owner).config_epoch,
                requested: p.config_epoch,
            }
        })
    }

    /// Returns whether the candidate of an automatic failover has no data, while a working replica
    /// of its master has some.
    fn has_better_rival(&self, s: RowIdx, p: &Packet) -> bool {
        let is_better =
            |r| self.row(r).repl_offset > 0 && !self.row(r).is(flag::FAIL | flag::NOFAILOVER);
        let master = self.row(s).slaveof;
        p.offset == 0
            && p.mflags & mflag::FORCEACK == 0
            && master != NO_ROW
            && self.replicas_of(master).any(is_better)
    }

    /// Counts a denied vote, and cancels the election if too few masters remain for a majority. As
    /// in Valkey, a master that refused and then failed is subtracted twice (valkey #4626).
    pub(super) fn receive_refusal(
        &mut self,
        cx: &mut Cx<'_>,
        s: RowIdx,
        epoch: u64,
        of_epoch: bool,
    ) {
        let rule = cx.rules.cluster.refusals;
        let counts = rule == Refusals::All || rule == Refusals::OfEpoch && of_epoch;
        let is_running =
            self.election.time != 0 && self.election.sent && epoch == self.election.epoch;
        if !counts || !is_running || !self.row(s).may_vote() || self.row(s).failed() {
            return;
        }
        self.election.refusals += 1;
        let failed = self.rows().iter().filter(|row| row.may_vote() && row.failed()).count() as u32;
        if self.size.saturating_sub(failed + self.election.refusals) <= self.size / 2 {
            self.reset_election(cx);
            self.todo |= todo::HANDLE_FAILOVER;
        }
    }

    /// Counts a vote for this replica. `handle_slave_failover` checks for a majority later.
    ///
    /// redis: the AUTH_ACK branch of clusterProcessPacket @7.0.15
    pub(super) fn receive_vote(&mut self, cx: &mut Cx<'_>, s: RowIdx, p: &Packet) {
        let row = self.row(s);
        let from = row.id;
        let may_vote = row.may_vote();
        if may_vote && p.current_epoch >= self.election.epoch {
            self.election.count += 1;
            let votes = self.election.count;
            let needed = self.size / 2 + 1;
            self.election.because = cx.emit(Fact::VoteReceived { from, votes, needed });
            self.todo |= todo::HANDLE_FAILOVER;
        }
    }

    /// Promotes this replica to master, with the slots of its old master.
    ///
    /// redis: clusterFailoverReplaceYourMaster @7.0.15
    pub(super) fn replace_my_master(&mut self, cx: &mut Cx<'_>, host: &Host) {
        let old = self.me().slaveof;
        if self.me().is_master() || old == NO_ROW {
            return;
        }
        let from = self.row(old).id;
        self.set_node_as_master(cx, ME);
        self.orders.push(Order::Lead);
        let slots = cx.names.slots(self.row(old).slots).clone();
        self.assign_slots(cx, &slots, Some(ME));
        cx.emit(Fact::Promoted { from });
        self.because = cx.cause;
        self.orders.push(Order::UpdateState);
        self.save(cx, true);
        self.broadcast_pong(cx, host, Pongs::All);
        self.reset_manual_failover();
        if cx.rules.cluster.new_master_resets_election == ResetsElection::FollowingOrWinning {
            self.election.time = 0;
        }
    }

    // ---- manual failover ------------------------------------------------------------------------

    /// Returns the timeout of a manual failover in ms.
    fn manual_timeout(&self, cx: &Cx<'_>) -> u64 {
        self.conf.set_number(MANUAL_TIMEOUT).unwrap_or(cx.rules.cluster.manual_timeout).into()
    }

    /// Executes a valid CLUSTER FAILOVER on the replica.
    ///
    /// redis: clusterCommand FAILOVER @7.0.15
    pub fn start_manual_failover(&mut self, cx: &mut Cx<'_>, host: &Host, how: FailoverOption) {
        self.reset_manual_failover();
        self.manual.end = cx.now.ms() + self.manual_timeout(cx);
        match how {
            FailoverOption::Takeover => {
                self.because = cx.emit(Fact::TakingOver);
                self.bump_epoch(cx);
                self.replace_my_master(cx, host);
            }
            FailoverOption::Force => {
                self.because = cx.emit(Fact::ManualAccepted { forced: true });
                self.allow_manual_failover(cx);
                self.manual.kind = FailoverKind::Forced;
                if cx.rules.cluster.force_starts_immediately {
                    self.todo |= todo::HANDLE_MANUALFAILOVER;
                }
            }
            FailoverOption::Plain => {
                self.because = cx.emit(Fact::ManualAccepted { forced: false });
                self.manual.kind = FailoverKind::Manual;
                let r = self.me().slaveof;
                let link = self.row(r).link;
                let id = self.row(r).id;
                let packet = self.packet(cx, host, kind::MFSTART, Body::Empty);
                self.post(cx, link, id, packet);
            }
        }
    }

    /// Allows the manual failover to proceed to its election.
    fn allow_manual_failover(&mut self, cx: &mut Cx<'_>) {
        if cx.rules.cluster.manual_resets_election {
            self.reset_election(cx);
        }
        self.manual.can_start = true;
    }

    /// On the master, pauses writes for a manual failover and sends the current offset to the
    /// replica.
    ///
    /// redis: the MFSTART branch of clusterProcessPacket @7.0.15
    pub(super) fn receive_mfstart(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        conn: ConnId,
        s: RowIdx,
    ) {
        if !self.me().is_master() || self.row(s).slaveof != ME {
            return;
        }
        self.reset_manual_failover();
        let timeout = self.manual_timeout(cx);
        self.manual.end = cx.now.ms() + timeout;
        self.manual.replica = s;
        self.orders.push(Order::PauseWrites { ms: timeout * MF_PAUSE_MULT });
        let by = self.row(s).id;
        cx.emit(Fact::ManualRequested { by });
        self.send_ping_on(cx, host, conn, Some(s), kind::PING);
    }

    /// redis: clusterHandleManualFailover @7.0.15
    #[inline]
    pub(super) fn handle_manual_failover(&mut self, cx: &mut Cx<'_>, host: &Host) {
        if self.manual.end == 0 || self.manual.can_start || self.manual.master_offset == -1 {
            return;
        }
        if self.manual.master_offset == host.repl_offset {
            self.allow_manual_failover(cx);
            self.because = cx.emit(Fact::ManualReady);
            self.todo |= todo::HANDLE_FAILOVER;
            return;
        }
        self.todo |= todo::HANDLE_MANUALFAILOVER;
    }

    /// redis: manualFailoverCheckTimeout @7.0.15
    #[inline]
    pub(super) fn check_manual_timeout(&mut self, cx: &mut Cx<'_>, now: u64) {
        if self.manual.end != 0 && self.manual.end < now {
            let because = self.because;
            cx.emit_because(Fact::ManualTimedOut, because);
            self.reset_manual_failover();
        }
    }

    /// Resets the manual failover, but not the election.
    ///
    /// redis: resetManualFailover @7.0.15
    pub fn reset_manual_failover(&mut self) {
        if self.manual.replica != NO_ROW {
            self.orders.push(Order::Unpause);
        }
        self.manual = ManualFailover::default();
    }
}
