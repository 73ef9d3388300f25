//! The failover state machine, which advances one step per timer tick.

use super::{
    Addr, Cx, Detail, FailoverState, GroupId, InstanceFlags, InstanceId, Kind, MAX_DESYNC, Ms,
    Pending, Sentinel, SentinelNote, place, time_since,
};
use crate::trace::thought::SentinelThought;

/// The smallest `TIMEOUT`, in ms, to pass to FAILOVER in a coordinated failover. With less time
/// left, the failover is aborted.
const MIN_COORDINATED_TIMEOUT: Ms = 1000;

impl Sentinel {
    /// Emits a failover event, with the previous failover event as its cause.
    fn emit_failover_event(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        kind: Kind,
        about: InstanceId,
        detail: Detail,
    ) {
        let cause = self.groups[group_id].cause.or(cx.cause);
        self.groups[group_id].cause =
            self.emit_event_with_cause(cx, kind, Some(about), detail, cause);
    }

    /// redis: sentinelStartFailover @7.0.15
    pub(super) fn start_failover(&mut self, cx: &mut Cx<'_>, group_id: GroupId) {
        let now = cx.now.ms() as Ms;
        self.current_epoch += 1;
        let epoch = self.current_epoch;
        let group = &mut self.groups[group_id];
        group.state = FailoverState::WaitStart;
        group.failover_epoch = epoch;
        let me = group.master;
        self.instances[me].flags.insert(InstanceFlags::FAILOVER_IN_PROGRESS);
        self.emit_failover_event(cx, group_id, Kind::NewEpoch, me, Detail::Epoch(epoch));
        self.emit_failover_event(cx, group_id, Kind::TryFailover, me, Detail::None);
        let group = &mut self.groups[group_id];
        let start_in_ms = Ms::from(self.random.below(MAX_DESYNC));
        group.failover_start = Some(now + start_in_ms);
        group.state_changed_at = Some(now);
        self.trace_reason(cx, || self.candidacy(group_id, start_in_ms));
    }

    /// Describes the election that has just begun.
    pub(super) fn candidacy(&self, group_id: GroupId, start_in_ms: Ms) -> SentinelThought {
        let group = &self.groups[group_id];
        SentinelThought::Candidate {
            group: group.name.clone(),
            epoch: group.failover_epoch,
            voters: group.voters() as u32,
            needed: (group.voters() as i64 / 2 + 1).max(group.quorum) as u32,
            start_in_ms,
            election_ms: self.periods.election_timeout.min(group.failover_timeout),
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
        let wait = group.failover_timeout * 2;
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

    fn enter_state(&mut self, group_id: GroupId, state: FailoverState, now: Ms) {
        let group = &mut self.groups[group_id];
        debug_assert!(state > group.state, "the states of a failover only advance");
        group.state = state;
        group.state_changed_at = Some(now);
    }

    /// redis: sentinelFailoverWaitStart @7.0.15
    fn wait_start(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let epoch = self.groups[group_id].failover_epoch;
        let cause = std::mem::replace(&mut cx.cause, self.groups[group_id].cause);
        let leads =
            self.elect_leader(cx, group_id, epoch).is_some_and(|leader| *leader == *self.myid);
        cx.cause = cause;
        let me = self.groups[group_id].master;
        if !leads && !self.master(group_id).has_any(InstanceFlags::FORCE_FAILOVER) {
            let group = &self.groups[group_id];
            let timeout = self.periods.election_timeout.min(group.failover_timeout);
            if time_since(group.failover_start, now) > timeout {
                self.abort_failover(cx, group_id, Kind::AbortNotElected, now);
            }
            return;
        }
        self.emit_failover_event(cx, group_id, Kind::Elected, me, Detail::None);
        if self.crash_after_election {
            self.crash(cx);
            return;
        }
        self.enter_state(group_id, FailoverState::SelectSlave, now);
        self.emit_failover_event(cx, group_id, Kind::SelectSlave, me, Detail::None);
    }

    /// redis: sentinelFailoverSelectSlave @7.0.15
    fn choose_replica(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        self.trace_candidates(cx, group_id, now);
        let Some(replica_id) = self.select_slave(group_id, now) else {
            self.abort_failover(cx, group_id, Kind::AbortNoGoodSlave, now);
            return;
        };
        self.emit_failover_event(cx, group_id, Kind::Selected, replica_id, Detail::None);
        self.instances[replica_id].flags.insert(InstanceFlags::PROMOTED);
        self.groups[group_id].promoted = Some(replica_id);
        self.enter_state(group_id, FailoverState::SendSlaveofNoOne, now);
        self.emit_failover_event(cx, group_id, Kind::SendSlaveofNoOne, replica_id, Detail::None);
    }

    /// Promotes the selected replica. redis: sentinelFailoverSendSlaveOfNoOne @7.0.15
    fn promote(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let Some(replica_id) = self.groups[group_id].promoted else { return };
        if self.master(group_id).has_any(InstanceFlags::COORDINATED) {
            self.start_coordinated(cx, group_id, replica_id, now);
            return;
        }
        if self.link(replica_id).disconnected {
            self.abort_if_timed_out(cx, group_id, now);
            return;
        }
        let cause = std::mem::replace(&mut cx.cause, self.groups[group_id].cause);
        self.send_slaveof(cx, replica_id, None);
        cx.cause = cause;
        self.emit_failover_event(cx, group_id, Kind::WaitPromotion, replica_id, Detail::None);
        self.enter_state(group_id, FailoverState::WaitPromotion, now);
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
        let me = group.master;
        let left = group.failover_timeout - time_since(group.state_changed_at, now);
        if left < MIN_COORDINATED_TIMEOUT {
            self.abort_failover(cx, group_id, Kind::AbortMasterTimeout, now);
            return;
        }
        if self.link(me).disconnected {
            return;
        }
        let to = self.announced_addr(replica_id);
        let host = to.ip.to_string();
        let port = to.port.to_string();
        let ms = left.to_string();
        let cause = std::mem::replace(&mut cx.cause, self.groups[group_id].cause);
        self.send(cx, me, Pending::Discard, &["MULTI"]);
        self.send(cx, me, Pending::Discard, &["CLIENT", "PAUSE", &ms, "WRITE"]);
        self.send(cx, me, Pending::Discard, &["FAILOVER", "TO", &host, &port, "TIMEOUT", &ms]);
        self.send(cx, me, Pending::Discard, &["EXEC"]);
        cx.cause = cause;
        self.emit_failover_event(cx, group_id, Kind::WaitPromotion, replica_id, Detail::None);
        self.enter_state(group_id, FailoverState::WaitPromotion, now);
    }

    /// Ends the write pause of a coordinated failover. Disconnects the clients first, so that they
    /// look up the master again.
    pub(super) fn end_pause(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId) {
        self.send(cx, instance_id, Pending::Discard, &["MULTI"]);
        self.disconnect_clients(cx, instance_id);
        self.send(cx, instance_id, Pending::Discard, &["CLIENT", "UNPAUSE"]);
        self.send(cx, instance_id, Pending::Discard, &["EXEC"]);
    }

    /// Tells a server to persist its role with CONFIG REWRITE and to disconnect its clients.
    fn disconnect_clients(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId) {
        self.send(cx, instance_id, Pending::Discard, &["CONFIG", "REWRITE"]);
        self.send(cx, instance_id, Pending::Discard, &["CLIENT", "KILL", "TYPE", "normal"]);
        self.send(cx, instance_id, Pending::Discard, &["CLIENT", "KILL", "TYPE", "pubsub"]);
    }

    fn abort_if_timed_out(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let group = &self.groups[group_id];
        if time_since(group.state_changed_at, now) > group.failover_timeout {
            self.abort_failover(cx, group_id, Kind::AbortSlaveTimeout, now);
        }
    }

    /// Reconfigures the other replicas, `parallel-syncs` at a time. redis:
    /// sentinelFailoverReconfNextSlave @7.0.15
    fn reconfigure_next_replicas(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let busy = InstanceFlags::RECONF_SENT | InstanceFlags::RECONF_INPROG;
        let replicas = self.groups[group_id].replicas.clone();
        let mut in_progress =
            replicas.iter().filter(|&&replica_id| self.instances[replica_id].has_any(busy)).count()
                as i64;
        for replica_id in replicas {
            if in_progress >= self.groups[group_id].parallel_syncs {
                break;
            }
            let replica = &self.instances[replica_id];
            if replica.has_any(InstanceFlags::PROMOTED | InstanceFlags::RECONF_DONE) {
                continue;
            }
            if replica.has_any(InstanceFlags::RECONF_SENT)
                && now - replica.slave.reconf_sent_at > self.periods.slave_reconf_timeout
            {
                self.emit_failover_event(
                    cx,
                    group_id,
                    Kind::ReconfTimeout,
                    replica_id,
                    Detail::None,
                );
                let flags = &mut self.instances[replica_id].flags;
                flags.remove(InstanceFlags::RECONF_SENT);
                flags.insert(InstanceFlags::RECONF_DONE);
            }
            if self.instances[replica_id].has_any(busy) || self.link(replica_id).disconnected {
                continue;
            }
            let Some(to) =
                self.groups[group_id].promoted.map(|promoted_id| self.announced_addr(promoted_id))
            else {
                break;
            };
            self.send_slaveof(cx, replica_id, Some(to));
            let replica = &mut self.instances[replica_id];
            replica.flags.insert(InstanceFlags::RECONF_SENT);
            replica.slave.reconf_sent_at = now;
            self.emit_failover_event(cx, group_id, Kind::ReconfSent, replica_id, Detail::None);
            in_progress += 1;
        }
        self.detect_failover_end(cx, group_id, now);
    }

    /// Ends the failover when all reachable replicas follow the new master, or after a timeout. The
    /// failover does not end while the new master is down. redis: sentinelFailoverDetectEnd @7.0.15
    fn detect_failover_end(&mut self, cx: &mut Cx<'_>, group_id: GroupId, now: Ms) {
        let group = &self.groups[group_id];
        let me = group.master;
        let elapsed = time_since(group.state_changed_at, now);
        let limit = group.failover_timeout;
        let Some(promoted) = group
            .promoted
            .filter(|&promoted_id| !self.instances[promoted_id].has_any(InstanceFlags::S_DOWN))
        else {
            return;
        };
        let settled = InstanceFlags::PROMOTED | InstanceFlags::RECONF_DONE | InstanceFlags::S_DOWN;
        let late = elapsed > limit;
        if late {
            self.emit_failover_event(cx, group_id, Kind::EndForTimeout, me, Detail::None);
        }
        if late
            || self.groups[group_id]
                .replicas
                .iter()
                .all(|&replica_id| self.instances[replica_id].has_any(settled))
        {
            self.emit_failover_event(cx, group_id, Kind::End, me, Detail::None);
            self.enter_state(group_id, FailoverState::UpdateConfig, now);
        }
        if !late {
            return;
        }
        let to = self.announced_addr(promoted);
        for replica_id in self.groups[group_id].replicas.clone() {
            let told =
                InstanceFlags::PROMOTED | InstanceFlags::RECONF_DONE | InstanceFlags::RECONF_SENT;
            if self.instances[replica_id].has_any(told) || self.link(replica_id).disconnected {
                continue;
            }
            self.send_slaveof(cx, replica_id, Some(to));
            self.emit_failover_event(
                cx,
                group_id,
                Kind::ReconfSentBestEffort,
                replica_id,
                Detail::None,
            );
            self.instances[replica_id].flags.insert(InstanceFlags::RECONF_SENT);
        }
    }

    /// Makes the promoted replica the master of the group. redis:
    /// sentinelFailoverSwitchToPromotedSlave @7.0.15
    pub(super) fn switch_to_promoted(&mut self, cx: &mut Cx<'_>, group_id: GroupId) {
        let group = &self.groups[group_id];
        let me = group.master;
        let new = group.promoted.unwrap_or(me);
        let from = place(self.announced_addr(me));
        let to = place(self.announced_addr(new));
        self.emit_failover_event(cx, group_id, Kind::Switch, me, Detail::Switch { from, to });
        let addr = self.instances[new].addr;
        let host = self.instances[new].host;
        self.change_address(cx, group_id, addr, host);
    }

    /// Aborts the failover. `failover_start` is kept, because it delays the next attempt. redis:
    /// sentinelAbortFailover @7.0.15
    fn abort_failover(&mut self, cx: &mut Cx<'_>, group_id: GroupId, why: Kind, now: Ms) {
        let me = self.groups[group_id].master;
        self.emit_failover_event(cx, group_id, why, me, Detail::None);
        let group = &mut self.groups[group_id];
        assert!(
            group.state <= FailoverState::WaitPromotion,
            "a failover cannot be aborted after the promotion"
        );
        group.state = FailoverState::None;
        group.state_changed_at = Some(now);
        if let Some(promoted_id) = group.promoted.take() {
            self.instances[promoted_id].flags.remove(InstanceFlags::PROMOTED);
        }
        self.instances[me].flags.remove(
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
        self.send(cx, instance_id, Pending::Discard, &["MULTI"]);
        if self.instances[instance_id].failover_since.is_some() {
            // SLAVEOF is rejected during a FAILOVER.
            self.send(cx, instance_id, Pending::Discard, &["FAILOVER", "ABORT"]);
        }
        self.send(cx, instance_id, Pending::Discard, &["SLAVEOF", &host, &port]);
        self.disconnect_clients(cx, instance_id);
        self.send(cx, instance_id, Pending::Discard, &["EXEC"]);
    }
}
