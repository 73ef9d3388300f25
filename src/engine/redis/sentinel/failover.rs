//! The failover state machine, which advances one step per timer tick.

use super::{
    Addr, Cx, Detail, FailoverState, Group, GroupId, InstanceFlags, InstanceId, Kind, MAX_DESYNC,
    Ms, Sentinel, SentinelNote, place, time_since,
};
use crate::redis::Effect;
use crate::trace::thought::SentinelThought;

/// The smallest `TIMEOUT`, in ms, to pass to FAILOVER in a coordinated failover. With less time
/// left, the failover is aborted.
const MIN_COORDINATED_TIMEOUT: Ms = 1000;

impl Sentinel {
    /// Emits a failover event, with the previous failover event as its cause.
    fn emit_failover_event(&mut self, cx: &mut Cx<'_>, kind: Kind, about: InstanceId) {
        self.emit_failover_detail(cx, kind, about, Detail::None);
    }

    fn emit_failover_detail(
        &mut self,
        cx: &mut Cx<'_>,
        kind: Kind,
        about: InstanceId,
        detail: Detail,
    ) {
        let group_id = self.instances[about].group;
        let cause = self.group_of(about).cause.or(cx.cause);
        self.groups[group_id].cause =
            self.emit_event_with_cause(cx, kind, Some(about), detail, cause);
    }

    /// Moves the failover of an instance's group to its next state, and emits `event`.
    fn advance(
        &mut self,
        cx: &mut Cx<'_>,
        state: FailoverState,
        event: Kind,
        about: InstanceId,
        now: Ms,
    ) {
        self.groups[self.instances[about].group].enter_state(state, now);
        self.emit_failover_event(cx, event, about);
    }

    /// redis: sentinelStartFailover @7.0.15
    pub(super) fn start_failover(&mut self, cx: &mut Cx<'_>, group_id: GroupId) {
        let now = cx.now.ms() as Ms;
        self.current_epoch += 1;
        let epoch = self.current_epoch;
        let group = &mut self.groups[group_id];
        group.become_candidate(epoch, now);
        let master_id = group.master;
        self.instances[master_id].flags.insert(InstanceFlags::FAILOVER_IN_PROGRESS);
        self.emit_failover_detail(cx, Kind::NewEpoch, master_id, Detail::Epoch(epoch));
        self.emit_failover_event(cx, Kind::TryFailover, master_id);
        let start_in_ms = Ms::from(self.random.below(MAX_DESYNC));
        self.groups[group_id].failover_start = Some(now + start_in_ms);
        self.trace_reason(cx, || self.candidacy(group_id, start_in_ms));
    }

    /// Describes the election that has just begun.
    pub(super) fn candidacy(&self, group_id: GroupId, start_in_ms: Ms) -> SentinelThought {
        let group = &self.groups[group_id];
        SentinelThought::Candidate {
            group: group.name.clone(),
            epoch: group.failover_epoch,
            voters: group.voters() as u32,
            needed: group.votes_needed() as u32,
            start_in_ms,
            election_ms: group.election_timeout(&self.periods),
        }
    }

    /// redis: sentinelStartFailoverIfNeeded @7.0.15
    pub(super) fn start_failover_if_needed(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        now: Ms,
    ) -> bool {
        let master = self.master(group_id);
        if !master.has_any(InstanceFlags::O_DOWN)
            || master.has_any(InstanceFlags::FAILOVER_IN_PROGRESS)
        {
            return false;
        }
        let group = &mut self.groups[group_id];
        let wait = group.retry_delay();
        let waited = time_since(group.failover_start, now);
        if waited < wait {
            if group.delay_logged != group.failover_start {
                group.delay_logged = group.failover_start;
                let until = ((now - waited + wait) / 1000) as u64;
                let note = SentinelNote::Delay { group: group.name.clone(), until };
                self.emit_note(cx, note);
            }
            return false;
        }
        self.start_failover(cx, group_id);
        true
    }

    /// redis: sentinelFailoverStateMachine @7.0.15
    pub(super) fn failover_step(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        if !self.master(group_id).has_any(InstanceFlags::FAILOVER_IN_PROGRESS) {
            return;
        }
        match self.groups[group_id].state {
            FailoverState::WaitStart => self.wait_start(cx, group_id, now),
            FailoverState::SelectSlave => self.choose_replica(cx, group_id, now),
            FailoverState::SendSlaveofNoOne => self.promote(cx, group_id, now),
            // An INFO reply will show the promotion, so only the timeout is checked here.
            // redis: sentinelFailoverWaitPromotion @7.0.15
            FailoverState::WaitPromotion => self.abort_if_timed_out(cx, group_id, now),
            FailoverState::ReconfSlaves => self.reconfigure_next_replicas(cx, group_id, now),
            FailoverState::None | FailoverState::UpdateConfig => {}
        }
    }

    /// redis: sentinelFailoverWaitStart @7.0.15
    fn wait_start(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let Group { master: master_id, failover_epoch: epoch, cause, .. } = self.groups[group_id];
        let outer_cause = std::mem::replace(&mut cx.cause, cause);
        let leads =
            self.elect_leader(cx, group_id, epoch).is_some_and(|leader| *leader == *self.myid);
        cx.cause = outer_cause;
        if !leads && !self.master(group_id).has_any(InstanceFlags::FORCE_FAILOVER) {
            let group = &self.groups[group_id];
            if time_since(group.failover_start, now) > group.election_timeout(&self.periods) {
                self.abort_failover(cx, group_id, Kind::AbortNotElected, now);
            }
            return;
        }
        self.emit_failover_event(cx, Kind::Elected, master_id);
        if self.crash_after_election {
            self.crash(cx);
            return;
        }
        self.advance(cx, FailoverState::SelectSlave, Kind::SelectSlave, master_id, now);
    }

    /// redis: sentinelFailoverSelectSlave @7.0.15
    fn choose_replica(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        self.trace_candidates(cx, group_id, now);
        let Some(replica_id) = self.select_slave(group_id, now) else {
            self.abort_failover(cx, group_id, Kind::AbortNoGoodSlave, now);
            return;
        };
        self.emit_failover_event(cx, Kind::Selected, replica_id);
        self.instances[replica_id].flags.insert(InstanceFlags::PROMOTED);
        self.groups[group_id].promoted = Some(replica_id);
        self.advance(cx, FailoverState::SendSlaveofNoOne, Kind::SendSlaveofNoOne, replica_id, now);
    }

    /// Promotes the selected replica. redis: sentinelFailoverSendSlaveOfNoOne @7.0.15
    fn promote(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let Group { promoted: Some(replica_id), cause, .. } = self.groups[group_id] else { return };
        if self.master(group_id).has_any(InstanceFlags::COORDINATED) {
            self.start_coordinated(cx, group_id, replica_id, now);
            return;
        }
        if self.link(replica_id).disconnected {
            self.abort_if_timed_out(cx, group_id, now);
            return;
        }
        let outer_cause = std::mem::replace(&mut cx.cause, cause);
        self.send_slaveof(cx, replica_id, None);
        cx.cause = outer_cause;
        self.advance(cx, FailoverState::WaitPromotion, Kind::WaitPromotion, replica_id, now);
    }

    /// Sends FAILOVER to the master, which waits for the selected replica to catch up and then
    /// hands over to it.
    fn start_coordinated(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        replica_id: InstanceId,
        now: Ms,
    ) {
        let group = &self.groups[group_id];
        let master_id = group.master;
        let left = group.time_left(now);
        if left < MIN_COORDINATED_TIMEOUT {
            self.abort_failover(cx, group_id, Kind::AbortMasterTimeout, now);
            return;
        }
        if self.link(master_id).disconnected {
            return;
        }
        let to = self.announced_addr(replica_id);
        let host = to.ip.to_string();
        let port = to.port.to_string();
        let ms = left.to_string();
        let outer_cause = std::mem::replace(&mut cx.cause, group.cause);
        self.instruct(cx, master_id, &["MULTI"]);
        self.instruct(cx, master_id, &["CLIENT", "PAUSE", &ms, "WRITE"]);
        self.instruct(cx, master_id, &["FAILOVER", "TO", &host, &port, "TIMEOUT", &ms]);
        self.instruct(cx, master_id, &["EXEC"]);
        cx.cause = outer_cause;
        self.advance(cx, FailoverState::WaitPromotion, Kind::WaitPromotion, replica_id, now);
    }

    /// Ends the write pause of a coordinated failover. Disconnects the clients first, so that they
    /// look up the master again.
    pub(super) fn end_pause(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId) {
        self.instruct(cx, instance_id, &["MULTI"]);
        self.disconnect_clients(cx, instance_id);
        self.instruct(cx, instance_id, &["CLIENT", "UNPAUSE"]);
        self.instruct(cx, instance_id, &["EXEC"]);
    }

    /// Tells a server to persist its role with CONFIG REWRITE and to disconnect its clients.
    fn disconnect_clients(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId) {
        self.instruct(cx, instance_id, &["CONFIG", "REWRITE"]);
        self.instruct(cx, instance_id, &["CLIENT", "KILL", "TYPE", "normal"]);
        self.instruct(cx, instance_id, &["CLIENT", "KILL", "TYPE", "pubsub"]);
    }

    fn abort_if_timed_out(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        if self.groups[group_id].time_left(now) < 0 {
            self.abort_failover(cx, group_id, Kind::AbortSlaveTimeout, now);
        }
    }

    /// Reconfigures the other replicas, `parallel-syncs` at a time.
    ///
    /// redis: sentinelFailoverReconfNextSlave @7.0.15
    fn reconfigure_next_replicas(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let busy = InstanceFlags::RECONF_SENT | InstanceFlags::RECONF_INPROG;
        let group = &self.groups[group_id];
        let Group { parallel_syncs, promoted, .. } = *group;
        let mut in_progress =
            self.replicas(group_id).filter(|(_, replica)| replica.has_any(busy)).count() as i64;
        for replica_id in group.replicas.clone() {
            if in_progress >= parallel_syncs {
                break;
            }
            let replica = &self.instances[replica_id];
            if replica.has_any(InstanceFlags::PROMOTED | InstanceFlags::RECONF_DONE) {
                continue;
            }
            if replica.has_any(InstanceFlags::RECONF_SENT)
                && now - replica.slave.reconf_sent_at > self.periods.slave_reconf_timeout
            {
                self.emit_failover_event(cx, Kind::ReconfTimeout, replica_id);
                let flags = &mut self.instances[replica_id].flags;
                flags.remove(InstanceFlags::RECONF_SENT);
                flags.insert(InstanceFlags::RECONF_DONE);
            }
            if self.instances[replica_id].has_any(busy) || self.link(replica_id).disconnected {
                continue;
            }
            let Some(promoted_id) = promoted else { break };
            self.send_slaveof(cx, replica_id, Some(self.announced_addr(promoted_id)));
            let replica = &mut self.instances[replica_id];
            replica.flags.insert(InstanceFlags::RECONF_SENT);
            replica.slave.reconf_sent_at = now;
            self.emit_failover_event(cx, Kind::ReconfSent, replica_id);
            in_progress += 1;
        }
        self.detect_failover_end(cx, group_id, now);
    }

    /// Ends the failover when all reachable replicas follow the new master, or after a timeout. The
    /// failover does not end while the new master is down. redis: sentinelFailoverDetectEnd @7.0.15
    fn detect_failover_end(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let group = &self.groups[group_id];
        let master_id = group.master;
        let Some(promoted_id) = group.promoted else { return };
        if self.instances[promoted_id].has_any(InstanceFlags::S_DOWN) {
            return;
        }
        let is_late = group.time_left(now) < 0;
        let settled = InstanceFlags::PROMOTED | InstanceFlags::RECONF_DONE | InstanceFlags::S_DOWN;
        if is_late {
            self.emit_failover_event(cx, Kind::EndForTimeout, master_id);
        } else if !self.replicas(group_id).all(|(_, replica)| replica.has_any(settled)) {
            return;
        }
        self.advance(cx, FailoverState::UpdateConfig, Kind::End, master_id, now);
        if is_late {
            self.reconfigure_remaining_replicas(cx, promoted_id);
        }
    }

    /// Sends SLAVEOF to all reachable replicas that have not been told about the new master.
    fn reconfigure_remaining_replicas(&mut self, cx: &mut Cx<'_>, promoted_id: InstanceId) {
        let to = self.announced_addr(promoted_id);
        let told =
            InstanceFlags::PROMOTED | InstanceFlags::RECONF_DONE | InstanceFlags::RECONF_SENT;
        for replica_id in self.group_of(promoted_id).replicas.clone() {
            if self.instances[replica_id].has_any(told) || self.link(replica_id).disconnected {
                continue;
            }
            self.send_slaveof(cx, replica_id, Some(to));
            self.emit_failover_event(cx, Kind::ReconfSentBestEffort, replica_id);
            self.instances[replica_id].flags.insert(InstanceFlags::RECONF_SENT);
        }
    }

    /// Makes the promoted replica the master of the group.
    ///
    /// redis: sentinelFailoverSwitchToPromotedSlave @7.0.15
    pub(super) fn switch_to_promoted(&mut self, cx: &mut Cx<'_>, group_id: GroupId) {
        let group = &self.groups[group_id];
        let master_id = group.master;
        let new = group.promoted.unwrap_or(master_id);
        let from = place(self.announced_addr(master_id));
        let to = place(self.announced_addr(new));
        self.emit_failover_detail(cx, Kind::Switch, master_id, Detail::Switch { from, to });
        let addr = self.instances[new].addr;
        let host = self.instances[new].host;
        self.drop_unsent_instructions(cx, group_id);
        self.change_address(cx, group_id, addr, host);
    }

    /// Commands are only written in the next turn of the event loop, and a switch closes the links
    /// first. So a SLAVEOF from the turn in which the failover ends never leaves.
    ///
    /// redis: sentinelHandleDictOfRedisInstances, instanceLinkCloseConnection @7.0.15
    fn drop_unsent_instructions(&self, cx: &mut Cx<'_>, group_id: GroupId) {
        for &replica_id in &self.groups[group_id].replicas {
            if self.instances[replica_id].has_any(InstanceFlags::RECONF_SENT)
                && let Some(conn) = self.link(replica_id).command_conn
            {
                cx.out.retain(|effect| !matches!(effect, Effect::Send(to, ..) if *to == conn));
            }
        }
    }

    /// redis: sentinelAbortFailover @7.0.15
    fn abort_failover(&mut self, cx: &mut Cx<'_>, group_id: GroupId, why: Kind, now: Ms) {
        let master_id = self.master_id(group_id);
        self.emit_failover_event(cx, why, master_id);
        if let Some(promoted_id) = self.groups[group_id].become_idle(now) {
            self.instances[promoted_id].flags.remove(InstanceFlags::PROMOTED);
        }
        self.instances[master_id].flags.remove(
            InstanceFlags::FAILOVER_IN_PROGRESS
                | InstanceFlags::FORCE_FAILOVER
                | InstanceFlags::COORDINATED,
        );
    }

    /// Makes a server a replica of `to`, or a master if `to` is `None`, and disconnects its clients
    /// so that they ask for the master again.
    ///
    /// redis: sentinelSendSlaveOf @7.0.15
    pub(super) fn send_slaveof(
        &mut self,
        cx: &mut Cx<'_>,
        instance_id: InstanceId,
        to: Option<Addr>,
    ) {
        let (host, port) =
            to.map_or(("NO".into(), "ONE".into()), |to| (to.ip.to_string(), to.port.to_string()));
        self.instruct(cx, instance_id, &["MULTI"]);
        if self.instances[instance_id].failover_since.is_some() {
            // SLAVEOF is rejected during a FAILOVER.
            self.instruct(cx, instance_id, &["FAILOVER", "ABORT"]);
        }
        self.instruct(cx, instance_id, &["SLAVEOF", &host, &port]);
        self.disconnect_clients(cx, instance_id);
        self.instruct(cx, instance_id, &["EXEC"]);
    }
}
