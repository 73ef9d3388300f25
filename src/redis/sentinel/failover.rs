//! The failover state machine, which advances one step per timer tick.

use super::{
    Addr, Cx, Detail, GroupId, InstanceFlags, InstanceId, Kind, MAX_DESYNC, Ms, Pending, Sentinel,
    SentinelNote, State, address, place, time_since,
};
use crate::trace::thought::SentinelThought;

/// The smallest `TIMEOUT`, in ms, to pass to FAILOVER in a coordinated failover. With less time
/// left, the failover is aborted.
const MIN_COORDINATED: Ms = 1000;

impl Sentinel {
    /// Emits a failover event, with the previous failover event as its cause.
    fn step_event(
        &mut self,
        cx: &mut Cx<'_>,
        g: GroupId,
        kind: Kind,
        about: InstanceId,
        detail: Detail,
    ) {
        let cause = self.groups[g].because.or(cx.cause);
        self.groups[g].because = self.event_because(cx, kind, Some(about), detail, cause);
    }

    /// redis: sentinelStartFailover @7.0.15
    pub(super) fn start_failover(&mut self, cx: &mut Cx<'_>, g: GroupId) {
        let now = cx.now.ms() as Ms;
        self.current_epoch += 1;
        let epoch = self.current_epoch;
        let group = &mut self.groups[g];
        group.state = State::WaitStart;
        group.failover_epoch = epoch;
        let me = group.me;
        self.instances[me].flags.insert(InstanceFlags::FAILOVER_IN_PROGRESS);
        self.step_event(cx, g, Kind::NewEpoch, me, Detail::Epoch(epoch));
        self.step_event(cx, g, Kind::TryFailover, me, Detail::None);
        let group = &mut self.groups[g];
        let start_in_ms = Ms::from(self.random.below(MAX_DESYNC));
        group.failover_start = Some(now + start_in_ms);
        group.state_change = Some(now);
        let group = &self.groups[g];
        self.think(cx, || SentinelThought::Candidate {
            group: group.name.clone(),
            epoch,
            voters: group.voters() as u32,
            needed: (group.voters() as i64 / 2 + 1).max(group.quorum) as u32,
            start_in_ms,
            election_ms: self.periods.election_timeout.min(group.failover_timeout),
        });
    }

    /// redis: sentinelStartFailoverIfNeeded @7.0.15
    pub(super) fn start_failover_if_needed(
        &mut self,
        cx: &mut Cx<'_>,
        g: GroupId,
        now: Ms,
    ) -> bool {
        let master = self.master(g);
        if !master.is(InstanceFlags::O_DOWN) || master.is(InstanceFlags::FAILOVER_IN_PROGRESS) {
            return false;
        }
        let group = &mut self.groups[g];
        let wait = group.failover_timeout * 2;
        let waited = time_since(group.failover_start, now);
        if waited < wait {
            if group.delay_logged != group.failover_start {
                group.delay_logged = group.failover_start;
                let until = ((now - waited + wait) / 1000) as u64;
                let note = SentinelNote::Delay { group: group.name.clone(), until };
                self.note(cx, note);
            }
            return false;
        }
        self.start_failover(cx, g);
        true
    }

    /// redis: sentinelFailoverStateMachine @7.0.15
    pub(super) fn failover_step(&mut self, cx: &mut Cx<'_>, g: GroupId, now: Ms) {
        if !self.master(g).is(InstanceFlags::FAILOVER_IN_PROGRESS) {
            return;
        }
        match self.groups[g].state {
            State::WaitStart => self.wait_start(cx, g, now),
            State::SelectSlave => self.choose(cx, g, now),
            State::SendSlaveofNoOne => self.promote(cx, g, now),
            // An INFO reply will show the promotion, so only the timeout is checked here.
            // redis: sentinelFailoverWaitPromotion @7.0.15
            State::WaitPromotion => self.abort_if_late(cx, g, now),
            State::ReconfSlaves => self.reconf_next(cx, g, now),
            State::None | State::UpdateConfig => {}
        }
    }

    fn go_to(&mut self, g: GroupId, state: State, now: Ms) {
        let group = &mut self.groups[g];
        debug_assert!(state > group.state, "the states of a failover only advance");
        group.state = state;
        group.state_change = Some(now);
    }

    /// redis: sentinelFailoverWaitStart @7.0.15
    fn wait_start(&mut self, cx: &mut Cx<'_>, g: GroupId, now: Ms) {
        let epoch = self.groups[g].failover_epoch;
        let cause = std::mem::replace(&mut cx.cause, self.groups[g].because);
        let leads = self.leader(cx, g, epoch).is_some_and(|leader| *leader == *self.myid);
        cx.cause = cause;
        let me = self.groups[g].me;
        if !leads && !self.master(g).is(InstanceFlags::FORCE_FAILOVER) {
            let group = &self.groups[g];
            let timeout = self.periods.election_timeout.min(group.failover_timeout);
            if time_since(group.failover_start, now) > timeout {
                self.abort(cx, g, Kind::AbortNotElected, now);
            }
            return;
        }
        self.step_event(cx, g, Kind::Elected, me, Detail::None);
        if self.crash_after_election {
            self.crash(cx);
            return;
        }
        self.go_to(g, State::SelectSlave, now);
        self.step_event(cx, g, Kind::SelectSlave, me, Detail::None);
    }

    /// redis: sentinelFailoverSelectSlave @7.0.15
    fn choose(&mut self, cx: &mut Cx<'_>, g: GroupId, now: Ms) {
        self.note_choice(cx, g, now);
        let Some(r) = self.select_slave(g, now) else {
            self.abort(cx, g, Kind::AbortNoGoodSlave, now);
            return;
        };
        self.step_event(cx, g, Kind::Selected, r, Detail::None);
        self.instances[r].flags.insert(InstanceFlags::PROMOTED);
        self.groups[g].promoted = Some(r);
        self.go_to(g, State::SendSlaveofNoOne, now);
        self.step_event(cx, g, Kind::SendSlaveofNoOne, r, Detail::None);
    }

    /// Promotes the selected replica. redis: sentinelFailoverSendSlaveOfNoOne @7.0.15
    fn promote(&mut self, cx: &mut Cx<'_>, g: GroupId, now: Ms) {
        let Some(r) = self.groups[g].promoted else { return };
        if self.master(g).is(InstanceFlags::COORDINATED) {
            self.start_coordinated(cx, g, r, now);
            return;
        }
        if self.link(r).disconnected {
            self.abort_if_late(cx, g, now);
            return;
        }
        let cause = std::mem::replace(&mut cx.cause, self.groups[g].because);
        self.send_slaveof(cx, r, None);
        cx.cause = cause;
        self.step_event(cx, g, Kind::WaitPromotion, r, Detail::None);
        self.go_to(g, State::WaitPromotion, now);
    }

    /// Sends FAILOVER to the master, which waits for the selected replica to catch up and then
    /// hands over to it.
    fn start_coordinated(&mut self, cx: &mut Cx<'_>, g: GroupId, r: InstanceId, now: Ms) {
        let group = &self.groups[g];
        let me = group.me;
        let left = group.failover_timeout - time_since(group.state_change, now);
        if left < MIN_COORDINATED {
            self.abort(cx, g, Kind::AbortMasterTimeout, now);
            return;
        }
        if self.link(me).disconnected {
            return;
        }
        let to = self.announced(r);
        let host = address::shown(to.ip);
        let port = to.port.to_string();
        let ms = left.to_string();
        let cause = std::mem::replace(&mut cx.cause, self.groups[g].because);
        self.send(cx, me, Pending::Discard, &["MULTI"]);
        self.send(cx, me, Pending::Discard, &["CLIENT", "PAUSE", &ms, "WRITE"]);
        self.send(cx, me, Pending::Discard, &["FAILOVER", "TO", &host, &port, "TIMEOUT", &ms]);
        self.send(cx, me, Pending::Discard, &["EXEC"]);
        cx.cause = cause;
        self.step_event(cx, g, Kind::WaitPromotion, r, Detail::None);
        self.go_to(g, State::WaitPromotion, now);
    }

    /// Ends the write pause of a coordinated failover. Disconnects the clients first, so that they
    /// look up the master again.
    pub(super) fn end_pause(&mut self, cx: &mut Cx<'_>, x: InstanceId) {
        self.send(cx, x, Pending::Discard, &["MULTI"]);
        self.disconnect_clients(cx, x);
        self.send(cx, x, Pending::Discard, &["CLIENT", "UNPAUSE"]);
        self.send(cx, x, Pending::Discard, &["EXEC"]);
    }

    /// Tells a server to persist its role with CONFIG REWRITE and to disconnect its clients.
    fn disconnect_clients(&mut self, cx: &mut Cx<'_>, x: InstanceId) {
        self.send(cx, x, Pending::Discard, &["CONFIG", "REWRITE"]);
        self.send(cx, x, Pending::Discard, &["CLIENT", "KILL", "TYPE", "normal"]);
        self.send(cx, x, Pending::Discard, &["CLIENT", "KILL", "TYPE", "pubsub"]);
    }

    fn abort_if_late(&mut self, cx: &mut Cx<'_>, g: GroupId, now: Ms) {
        let group = &self.groups[g];
        if time_since(group.state_change, now) > group.failover_timeout {
            self.abort(cx, g, Kind::AbortSlaveTimeout, now);
        }
    }

    /// Reconfigures the other replicas, `parallel-syncs` at a time. redis:
    /// sentinelFailoverReconfNextSlave @7.0.15
    fn reconf_next(&mut self, cx: &mut Cx<'_>, g: GroupId, now: Ms) {
        let busy = InstanceFlags::RECONF_SENT | InstanceFlags::RECONF_INPROG;
        let replicas = self.groups[g].replicas.clone();
        let mut in_progress =
            replicas.iter().filter(|&&r| self.instances[r].is(busy)).count() as i64;
        for r in replicas {
            if in_progress >= self.groups[g].parallel_syncs {
                break;
            }
            let replica = &self.instances[r];
            if replica.is(InstanceFlags::PROMOTED | InstanceFlags::RECONF_DONE) {
                continue;
            }
            if replica.is(InstanceFlags::RECONF_SENT)
                && now - replica.slave.reconf_sent > self.periods.slave_reconf_timeout
            {
                self.step_event(cx, g, Kind::ReconfTimeout, r, Detail::None);
                let flags = &mut self.instances[r].flags;
                flags.remove(InstanceFlags::RECONF_SENT);
                flags.insert(InstanceFlags::RECONF_DONE);
            }
            if self.instances[r].is(busy) || self.link(r).disconnected {
                continue;
            }
            let Some(to) = self.groups[g].promoted.map(|p| self.announced(p)) else { break };
            self.send_slaveof(cx, r, Some(to));
            let replica = &mut self.instances[r];
            replica.flags.insert(InstanceFlags::RECONF_SENT);
            replica.slave.reconf_sent = now;
            self.step_event(cx, g, Kind::ReconfSent, r, Detail::None);
            in_progress += 1;
        }
        self.detect_end(cx, g, now);
    }

    /// Ends the failover when all reachable replicas follow the new master, or after a timeout. The
    /// failover does not end while the new master is down. redis: sentinelFailoverDetectEnd @7.0.15
    fn detect_end(&mut self, cx: &mut Cx<'_>, g: GroupId, now: Ms) {
        let group = &self.groups[g];
        let me = group.me;
        let elapsed = time_since(group.state_change, now);
        let limit = group.failover_timeout;
        let Some(promoted) =
            group.promoted.filter(|&p| !self.instances[p].is(InstanceFlags::S_DOWN))
        else {
            return;
        };
        let settled = InstanceFlags::PROMOTED | InstanceFlags::RECONF_DONE | InstanceFlags::S_DOWN;
        let late = elapsed > limit;
        if late {
            self.step_event(cx, g, Kind::EndForTimeout, me, Detail::None);
        }
        if late || self.groups[g].replicas.iter().all(|&r| self.instances[r].is(settled)) {
            self.step_event(cx, g, Kind::End, me, Detail::None);
            self.go_to(g, State::UpdateConfig, now);
        }
        if !late {
            return;
        }
        let to = self.announced(promoted);
        for r in self.groups[g].replicas.clone() {
            let told =
                InstanceFlags::PROMOTED | InstanceFlags::RECONF_DONE | InstanceFlags::RECONF_SENT;
            if self.instances[r].is(told) || self.link(r).disconnected {
                continue;
            }
            self.send_slaveof(cx, r, Some(to));
            self.step_event(cx, g, Kind::ReconfSentBestEffort, r, Detail::None);
            self.instances[r].flags.insert(InstanceFlags::RECONF_SENT);
        }
    }

    /// Makes the promoted replica the master of the group. redis:
    /// sentinelFailoverSwitchToPromotedSlave @7.0.15
    pub(super) fn switch_to_promoted(&mut self, cx: &mut Cx<'_>, g: GroupId) {
        let group = &self.groups[g];
        let me = group.me;
        let new = group.promoted.unwrap_or(me);
        let from = place(self.announced(me));
        let to = place(self.announced(new));
        self.step_event(cx, g, Kind::Switch, me, Detail::Switch { from, to });
        let addr = self.instances[new].addr;
        let host = self.instances[new].host;
        self.change_address(cx, g, addr, host);
    }

    /// Aborts the failover. `failover_start` is kept, because it delays the next attempt. redis:
    /// sentinelAbortFailover @7.0.15
    fn abort(&mut self, cx: &mut Cx<'_>, g: GroupId, why: Kind, now: Ms) {
        let me = self.groups[g].me;
        self.step_event(cx, g, why, me, Detail::None);
        let group = &mut self.groups[g];
        assert!(
            group.state <= State::WaitPromotion,
            "a failover cannot be aborted after the promotion"
        );
        group.state = State::None;
        group.state_change = Some(now);
        if let Some(p) = group.promoted.take() {
            self.instances[p].flags.remove(InstanceFlags::PROMOTED);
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
    pub(super) fn send_slaveof(&mut self, cx: &mut Cx<'_>, x: InstanceId, to: Option<Addr>) {
        let (host, port) = to
            .map_or(("NO".into(), "ONE".into()), |to| (address::shown(to.ip), to.port.to_string()));
        self.send(cx, x, Pending::Discard, &["MULTI"]);
        if self.instances[x].failover_since.is_some() {
            // SLAVEOF is rejected during a FAILOVER.
            self.send(cx, x, Pending::Discard, &["FAILOVER", "ABORT"]);
        }
        self.send(cx, x, Pending::Discard, &["SLAVEOF", &host, &port]);
        self.disconnect_clients(cx, x);
        self.send(cx, x, Pending::Discard, &["EXEC"]);
    }
}
