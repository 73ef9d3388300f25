//! Maintains the connections and the timers of a simulated application.

use std::collections::VecDeque;

use super::app::{App, Failure, ReadFrom, Wake};
use super::discovery::Discovery;
use super::lanes::{Activity, LaneId, NEVER};
use super::library::{OnFailure, ReconnectDelay};
use super::links::{Expected, LinkId};
use super::replies::MAX_DOUBLINGS;
use super::topology::{NO_INDEX, Node};
use super::{EXPIRE, WAKE};
use crate::base::{Dur, NodeTime};
use crate::redis::{Addr, Cx, Timer};
use crate::resp::Value;
use crate::trace::ConnId;

impl App {
    pub(super) fn addr(&self, node: Node) -> Addr {
        self.topology.nodes[usize::from(node)]
    }

    // ---- connections ----------------------------------------------------------------------------

    pub(super) fn take_link(&mut self, node: Node) -> Option<LinkId> {
        if self.shares_link_to(node) { self.links.shared(node) } else { self.links.take_idle(node) }
    }

    /// Returns an idle or shared connection to the node, or opens one.
    pub(super) fn link_to(&mut self, cx: &mut Cx<'_>, node: Node) -> LinkId {
        if let Some(link) = self.take_link(node) {
            return link;
        }
        let link = self.links.add(node, self.shares_link_to(node));
        self.open_link(cx, link);
        link
    }

    pub(super) fn open_link(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let node = self.links.get(link).pool;
        let conn = cx.connect(self.addr(node), link.tag());
        let state = self.links.get_mut(link);
        state.node = node;
        state.conn = conn;
        state.attempts += 1;
        self.limit_connecting(cx, link, self.spec.rules.connect_timeout);
    }

    pub(super) fn on_connected(&mut self, cx: &mut Cx<'_>, conn: ConnId, tag: u32) {
        if let Some(link) = self.links.find(conn, tag)
            && !self.start_role_check(cx, link)
        {
            self.start_using(cx, link);
        }
    }

    /// Sends what has been waiting for a new connection.
    pub(super) fn start_using(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let state = self.links.get_mut(link);
        state.up = true;
        // The kernel of a frozen node accepts connections, so only a reply proves that one works.
        if !matches!(self.spec.rules.on_failure, OnFailure::FailAndReconnect { .. })
            || self.spec.rules.timeout.is_none()
        {
            state.forget_failures();
        }
        let waiting = std::mem::take(&mut state.waiting);
        if self.spec.read_from == ReadFrom::Replica && self.discovery == Discovery::Cluster {
            self.links.send_words(cx, link, &["READONLY"], Expected::Nothing);
        }
        if self.refresh.as_ref().is_some_and(|refresh| refresh.link == Some(link)) {
            self.request_map(cx, link);
        }
        if waiting.is_empty() && self.discovery == Discovery::Endpoint {
            self.links.release(link);
        }
        for lane in waiting {
            if self.lanes[lane].waits_for(link) {
                self.transmit(cx, lane);
            }
        }
    }

    /// Closes a connection, and goes on as if the other side had closed it.
    pub(super) fn break_link(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let conn = self.links.get(link).conn;
        cx.close(conn);
        self.lose_link(cx, link, Failure::Closed);
    }

    pub(super) fn on_connection_lost(
        &mut self,
        cx: &mut Cx<'_>,
        conn: ConnId,
        tag: u32,
        why: Failure,
    ) {
        if let Some(link) = self.links.find(conn, tag) {
            self.lose_link(cx, link, why);
        }
    }

    fn lose_link(&mut self, cx: &mut Cx<'_>, link: LinkId, why: Failure) {
        let refreshing = self.refresh.as_ref().is_some_and(|refresh| refresh.link == Some(link));
        let (dials, pause) = self.spec.rules.dials;
        let state = self.links.get_mut(link);
        if why == Failure::Refused && state.attempts < dials {
            state.conn = ConnId::NONE;
            self.schedule_wake(cx, pause, Wake::Link(link));
            return;
        }
        if state.shared && self.waits_for_reconnect() {
            self.keep_commands_and_reconnect(cx, link);
        } else if let OnFailure::FailAndReconnect { refresh_after } = self.spec.rules.on_failure {
            self.fail_commands_and_reconnect(cx, link, refresh_after);
        } else {
            let gone = self.links.remove(link);
            self.fail_unanswered(cx, gone.expected, why);
            for lane in gone.waiting {
                if self.lanes[lane].waits_for(link) {
                    self.handle_failure(cx, lane, why);
                }
            }
        }
        if refreshing {
            self.ask_next_node(cx);
        }
    }

    /// Reconnects a shared connection after a delay. Its commands stay queued, including those sent
    /// but not yet answered.
    fn keep_commands_and_reconnect(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        self.requeue_unanswered(link);
        self.limit_waiting(cx, link);
        self.look_up_after_loss(cx);
        if let OnFailure::Reconnect { refresh: Some(trigger) } = self.spec.rules.on_failure
            && self.links.get(link).attempts >= trigger.attempts
        {
            self.refresh_in_background(cx, trigger.min_interval);
        }
        self.schedule_reconnect(cx, link);
    }

    /// Marks a shared connection as closed, and queues its unanswered commands again.
    pub(super) fn requeue_unanswered(&mut self, link: LinkId) {
        let state = self.links.get_mut(link);
        state.up = false;
        state.conn = ConnId::NONE;
        for expected in std::mem::take(&mut state.expected) {
            let Expected::Command { lane, serial } = expected else { continue };
            let command = &mut self.lanes[lane];
            let is_sent = matches!(command.stage, Activity::Sent | Activity::WaitSent);
            if command.serial != serial || !is_sent {
                continue;
            }
            command.stage = Activity::Connecting;
            command.serial = command.serial.wrapping_add(1);
            command.maybe_executed = true;
            if self.spec.rules.timeout_closes_shared {
                command.deadline = NEVER;
            }
            self.links.add_waiter(link, lane);
        }
    }

    /// Reconnects a shared connection after a delay. Only commands that were not sent stay queued.
    fn fail_commands_and_reconnect(&mut self, cx: &mut Cx<'_>, link: LinkId, refresh_after: Dur) {
        let state = self.links.get_mut(link);
        state.up = false;
        state.conn = ConnId::NONE;
        let unanswered = std::mem::take(&mut state.expected);
        let lost_at = *state.lost_at.get_or_insert(cx.now);
        if cx.now.since(lost_at) >= refresh_after && self.topology.has_node(state.node) {
            state.lost_at = Some(cx.now);
            self.refresh_in_background(cx, Dur::ZERO);
        }
        self.fail_unanswered(cx, unanswered, Failure::Closed);
        self.schedule_reconnect(cx, link);
    }

    fn fail_unanswered(&mut self, cx: &mut Cx<'_>, unanswered: VecDeque<Expected>, why: Failure) {
        for expected in unanswered {
            if let Expected::Command { lane, serial } = expected
                && self.lanes[lane].serial == serial
            {
                self.handle_failure(cx, lane, why);
            }
        }
    }

    pub(super) fn schedule_reconnect(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let ReconnectDelay { first, max, jitter } = self.spec.rules.reconnect_delay;
        let mut delay = Dur(first.0 << self.links.get(link).attempts.min(MAX_DOUBLINGS)).min(max);
        if jitter > Dur::ZERO {
            delay += Dur(self.retry_rng.below64(jitter.0));
        }
        self.schedule_wake(cx, delay, Wake::Link(link));
    }

    pub(super) fn on_reply(&mut self, cx: &mut Cx<'_>, conn: ConnId, tag: u32, reply: &Value) {
        let Some(link) = self.links.find(conn, tag) else { return };
        let state = self.links.get_mut(link);
        if state.up {
            state.forget_failures();
        }
        match state.expected.pop_front() {
            Some(Expected::Command { lane, serial }) if self.lanes[lane].serial == serial => {
                self.handle_command_reply(cx, lane, reply);
            }
            Some(Expected::Map) => self.receive_map(cx, link, reply),
            Some(Expected::Replicas) => self.receive_replicas(reply),
            Some(Expected::Role) => self.receive_role(cx, link, reply),
            _ => {}
        }
    }

    // ---- time -----------------------------------------------------------------------------------

    pub(super) fn schedule_wake(&mut self, cx: &mut Cx<'_>, after: Dur, what: Wake) {
        let at = cx.now + after;
        self.wakes.insert((at, what));
        if at < self.wake_at {
            self.wake_at = at;
            cx.arm(Timer::Tick(WAKE), after);
        }
    }

    /// Wakes all workers and connections whose delay has elapsed.
    pub(super) fn wake_due_workers(&mut self, cx: &mut Cx<'_>) {
        self.wake_at = NEVER;
        while let Some(&(at, what)) = self.wakes.first().filter(|(at, _)| *at <= cx.now) {
            self.wakes.remove(&(at, what));
            match what {
                Wake::Lane(lane) => match self.lanes[lane].stage {
                    Activity::Thinking => self.resume_worker(cx, lane),
                    Activity::Sleeping => self.retry_after_backoff(cx, lane),
                    _ => {}
                },
                Wake::Link(link) if self.links.is_closed(link) => self.reopen_link(cx, link),
                Wake::Link(_) => {}
                Wake::ConnectTimeout(link) => self.expire_connecting(cx, link),
                Wake::Lookup => self.resume_lookup(cx),
                Wake::Subscription(sentinel) => self.subscribe(cx, sentinel),
            }
        }
        if let Some(&(at, _)) = self.wakes.first()
            && at < self.wake_at
        {
            self.wake_at = at;
            cx.arm(Timer::Tick(WAKE), at.since(cx.now));
        }
    }

    fn retry_after_backoff(&mut self, cx: &mut Cx<'_>, lane: LaneId) {
        let node = self.lanes[lane].node;
        let has_failed_twice = self.lanes[lane].failures >= 2;
        match self.spec.rules.on_failure {
            // No node has been chosen yet, because these libraries refresh the slot map before
            // retrying.
            OnFailure::RefreshAndRetry | OnFailure::RetryThenRefresh if node == NO_INDEX => {
                self.await_map(cx, lane, None)
            }
            OnFailure::Retry if has_failed_twice => self.route(cx, lane),
            OnFailure::BackOffThenRefresh => {
                self.reroute_with_new_map(cx, lane);
            }
            OnFailure::BackOff => {
                self.refresh_if_old(cx);
                self.route(cx, lane);
            }
            _ if self.sentinel_rules().is_some() || self.discovery == Discovery::Endpoint => {
                self.route(cx, lane)
            }
            _ => self.send_to(cx, lane, node),
        }
    }

    /// Schedules [`App::expire_requests`] to run no later than `deadline`.
    pub(super) fn schedule_expiry(&mut self, cx: &mut Cx<'_>, deadline: NodeTime) {
        if deadline < self.expiry_at {
            self.expiry_at = deadline;
            cx.arm(Timer::Tick(EXPIRE), deadline.since(cx.now));
        }
    }

    /// Handles all requests that have timed out.
    pub(super) fn expire_requests(&mut self, cx: &mut Cx<'_>) {
        self.expiry_at = NEVER;
        if let Some(refresh) = &self.refresh
            && refresh.deadline <= cx.now
        {
            if let Some(link) = refresh.link {
                self.drop_link(cx, link);
            }
            self.ask_next_node(cx);
        }
        for lane in self.lanes.ids() {
            let command = &self.lanes[lane];
            if command.deadline <= cx.now && command.can_time_out() {
                self.expire_command(cx, lane);
            }
        }
        let pending = self.lanes.iter().filter(|lane| lane.can_time_out());
        let next = pending
            .map(|lane| lane.deadline)
            .chain(self.refresh.as_ref().map(|refresh| refresh.deadline))
            .min();
        self.schedule_expiry(cx, next.unwrap_or(NEVER));
    }

    fn expire_command(&mut self, cx: &mut Cx<'_>, lane: LaneId) {
        let link = self.lanes[lane].link;
        let state = self.links.get(link);
        let closes_shared = self.spec.rules.timeout_closes_shared && state.shared && state.up;
        self.drop_link(cx, link);
        if closes_shared && self.waits_for_reconnect() {
            self.history.counts.timeouts += 1;
        } else {
            self.handle_failure(cx, lane, Failure::Timeout);
        }
        if closes_shared {
            self.break_link(cx, link);
        }
    }

    /// Closes a connection, unless it is shared.
    pub(super) fn drop_link(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        if !self.links.get(link).shared {
            let gone = self.links.remove(link);
            self.wakes.retain(|&(_, what)| what != Wake::Link(link));
            if gone.conn.is_some() {
                cx.close(gone.conn);
            }
        }
    }
}
