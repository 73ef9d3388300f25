//! How a master answers a replica's request for its vote.

use super::node::{Flags, Node};
use super::packet::{Body, Kind, MessageFlags, Packet};
use super::{Bus, Host, Todo, time::Mstime};
use crate::redis::Cx;
use crate::redis::rules::{EmptyReplica, Refusals};
use crate::trace::{DenyReason, Fact};

impl Bus {
    /// redis: clusterSendFailoverAuthIfNeeded @7.0.15
    pub(super) fn vote_if_allowed(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        candidate: Node,
        request: &Packet,
    ) {
        if !self.me().may_vote() {
            return;
        }
        if cx.rules.cluster.empty_replica == EmptyReplica::IfAlone
            && self.has_better_rival(candidate, request)
        {
            return;
        }
        match self.check_vote_request(cx, candidate, request) {
            Ok(master) => self.grant_vote(cx, host, candidate, master),
            Err(why) => self.deny_vote(cx, host, candidate, request, why),
        }
    }

    /// Returns the master that the candidate wants to replace, or the reason to deny the vote. The
    /// checks run in the same order as in Redis.
    fn check_vote_request(
        &self,
        cx: &Cx<'_>,
        candidate: Node,
        request: &Packet,
    ) -> Result<Node, DenyReason> {
        let now = Mstime::from(cx.now);
        let rules = &cx.rules.cluster;
        if rules.no_vote_after_restart && self.has_just_started(now) {
            return Err(DenyReason::JustStarted);
        }
        if request.current_epoch < self.current_epoch {
            let requested = request.current_epoch;
            return Err(DenyReason::OldEpoch { requested, current: self.current_epoch });
        }
        if self.last_vote_epoch == self.current_epoch {
            return Err(DenyReason::AlreadyVoted { epoch: self.current_epoch });
        }
        if self.row(candidate).is_master() {
            return Err(DenyReason::IsMaster);
        }
        let Some(master) = self.row(candidate).slaveof else {
            return Err(DenyReason::UnknownMaster);
        };
        if !self.row(master).failed() && !request.mflags.contains(MessageFlags::FORCEACK) {
            return Err(DenyReason::MasterIsUp);
        }
        let since_last_vote = now.since(self.row(master).rare().voted_time);
        let pause = self.node_timeout() * 2;
        if rules.vote_once_per_two_timeouts && since_last_vote < pause {
            return Err(DenyReason::VotedRecently { wait_ms: pause - since_last_vote });
        }
        if let Some((slot, owner)) = self.newer_owner(cx, request, None) {
            let epoch = self.row(owner).config_epoch;
            return Err(DenyReason::SlotEpoch { slot, epoch, requested: request.config_epoch });
        }
        Ok(master)
    }

    /// Without a link to the candidate, the vote still counts as cast, but is never sent.
    ///
    /// redis: clusterSendFailoverAuth @7.0.15
    fn grant_vote(&mut self, cx: &mut Cx<'_>, host: &Host, candidate: Node, master: Node) {
        self.last_vote_epoch = self.current_epoch;
        self.row_mut(master).rare_mut().voted_time = Some(cx.now.into());
        self.todo |= Todo::SAVE_CONFIG | Todo::FSYNC_CONFIG;
        cx.emit(Fact::VoteGranted { to: self.id(candidate), epoch: self.current_epoch });
        let vote = self.build_packet(cx, host, Kind::AuthAck, Body::Empty);
        self.send(cx, candidate, vote);
    }

    /// Redis 7.0 only logs the reason. Later versions may tell the candidate.
    ///
    /// redis: clusterSendFailoverAuthIfNeeded @7.0.15
    /// deviates: with `vote.refusal-sent`, a refusal is also sent to candidates that ignore it;
    /// Valkey checks a flag first.
    fn deny_vote(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        candidate: Node,
        request: &Packet,
        why: DenyReason,
    ) {
        let rules = &cx.rules.cluster;
        cx.emit(Fact::VoteDenied { to: self.id(candidate), why });
        if matches!(why, DenyReason::SlotEpoch { .. })
            && rules.denied_vote_sends_update
            && let Some((_, owner)) = self.newer_owner(cx, request, None)
        {
            self.send_update(cx, host, candidate, owner);
        }
        if rules.refusals != Refusals::Silent {
            let of_epoch = matches!(
                why,
                DenyReason::OldEpoch { .. }
                    | DenyReason::AlreadyVoted { .. }
                    | DenyReason::SlotEpoch { .. }
            );
            let body = Body::Refusal { epoch: request.current_epoch, of_epoch };
            let refusal = self.build_packet(cx, host, Kind::AuthNack, body);
            self.send(cx, candidate, refusal);
        }
    }

    /// Returns whether the candidate of an automatic failover has no data, while a working replica
    /// of its master has some.
    fn has_better_rival(&self, candidate: Node, request: &Packet) -> bool {
        let Some(master) = self.row(candidate).slaveof else { return false };
        if request.offset != 0 || request.mflags.contains(MessageFlags::FORCEACK) {
            return false;
        }
        let mut rivals = self.nodes.replicas_of(master).map(|replica| self.row(replica));
        rivals.any(|rival| rival.repl_offset > 0 && !rival.is(Flags::FAIL | Flags::NOFAILOVER))
    }
}
