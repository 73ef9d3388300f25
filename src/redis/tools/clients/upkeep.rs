//! Maintains the connections, the slot map and the timers of a simulated application.

use std::collections::VecDeque;

use super::app::{Activity, App, Failure, NEVER, ReadFrom, Refresh, Wake};
use super::discovery::{Discovery, host_and_port, replicas_of_master};
use super::library::{OnFailure, ReconnectDelay, Sources};
use super::links::{Expected, LinkId};
use super::topology::{NO_INDEX, Node};
use super::{EXPIRE, Outcome, WAKE};
use crate::base::{Dur, NodeTime};
use crate::redis::{Addr, Cx, Timer};
use crate::resp::Value;
use crate::trace::{ConnId, client_error};

/// Minimum interval between searches for a replica to read from, while none is known.
const REPLICA_SEARCH: Dur = Dur::secs(1);

impl App {
    pub(super) fn addr(&self, node: Node) -> Addr {
        self.topology.nodes[usize::from(node)]
    }

    // ---- connections ----------------------------------------------------------------------------

    fn take_link(&mut self, node: Node) -> Option<LinkId> {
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
        let addr = self.addr(self.links.get(link).node);
        let conn = cx.connect(addr, link.tag());
        let state = self.links.get_mut(link);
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
        for lane in waiting {
            if self.lanes[lane as usize].waits_for(link) {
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
                if self.lanes[lane as usize].waits_for(link) {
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
        if let OnFailure::Reconnect { refresh: Some((from, min_interval)) } =
            self.spec.rules.on_failure
            && self.links.get(link).attempts >= from
        {
            self.refresh_in_background(cx, min_interval);
        }
        self.schedule_reconnect(cx, link);
    }

    /// Marks a shared connection as closed, and queues its unanswered commands again.
    pub(super) fn requeue_unanswered(&mut self, link: LinkId) {
        let state = self.links.get_mut(link);
        state.up = false;
        state.conn = ConnId::NONE;
        for expected in std::mem::take(&mut state.expected) {
            if let Expected::Command { lane, serial } = expected {
                let command = &mut self.lanes[lane as usize];
                if command.serial == serial
                    && matches!(command.stage, Activity::Sent | Activity::WaitSent)
                {
                    command.stage = Activity::Connecting;
                    command.serial = command.serial.wrapping_add(1);
                    command.maybe_executed = true;
                    if self.spec.rules.timeout_closes_shared {
                        command.deadline = NEVER;
                    }
                    self.links.add_waiter(link, lane);
                }
            }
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
                && self.lanes[lane as usize].serial == serial
            {
                self.handle_failure(cx, lane, why);
            }
        }
    }

    /// Fails the commands that wait for a connection to a node that has left the slot map.
    fn fail_commands_for_former_nodes(&mut self, cx: &mut Cx<'_>) {
        for lane in 0..self.lanes.len() as u32 {
            let command = &self.lanes[lane as usize];
            if command.stage == Activity::Connecting && !self.topology.has_node(command.node) {
                self.handle_failure(cx, lane, Failure::Closed);
            }
        }
    }

    pub(super) fn schedule_reconnect(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let ReconnectDelay { first, max, jitter } = self.spec.rules.reconnect_delay;
        let mut delay = Dur(first.0 << self.links.get(link).attempts.min(20)).min(max);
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
            Some(Expected::Command { lane, serial })
                if self.lanes[lane as usize].serial == serial =>
            {
                self.handle_command_reply(cx, lane, reply);
            }
            Some(Expected::Map) => self.receive_map(cx, link, reply),
            Some(Expected::Replicas) => self.receive_replicas(reply),
            Some(Expected::Role) => self.receive_role(cx, link, reply),
            _ => {}
        }
    }

    // ---- slot map -------------------------------------------------------------------------------

    /// Parks a command until a new slot map arrives. The command then goes to its chosen node or,
    /// if it has none ([`NO_INDEX`]), is routed using the new map. If `first` is given, that node
    /// is asked for the map first.
    pub(super) fn await_map(&mut self, cx: &mut Cx<'_>, lane: u32, first: Option<Node>) {
        let command = &mut self.lanes[lane as usize];
        command.stage = Activity::NeedsMap;
        command.deadline = NEVER;
        if self.refresh.is_none() {
            self.start_refresh(cx, first);
        }
        match &mut self.refresh {
            Some(refresh) => refresh.waiting.push(lane),
            None => self.finish_command(cx, lane, Outcome::Refused, client_error::NOBODY_TO_ASK),
        }
    }

    /// Forgets a command's node, and parks the command until a new slot map arrives.
    pub(super) fn reroute_with_new_map(&mut self, cx: &mut Cx<'_>, lane: u32) {
        self.lanes[lane as usize].node = NO_INDEX;
        self.await_map(cx, lane, None);
    }

    /// Refreshes the slot map in the background, unless a refresh is in progress or the last
    /// background refresh started less than `min_interval` ago.
    pub(super) fn refresh_in_background(&mut self, cx: &mut Cx<'_>, min_interval: Dur) {
        if self.refresh.is_some()
            || self.background_refresh_at.is_some_and(|t| cx.now.since(t) < min_interval)
        {
            return;
        }
        self.background_refresh_at = Some(cx.now);
        self.start_refresh(cx, None);
    }

    pub(super) fn refresh_if_old(&mut self, cx: &mut Cx<'_>) {
        if let Some(age) = self.spec.rules.max_map_age
            && cx.now.since(self.refreshed_at) > age
        {
            self.refresh_in_background(cx, age);
        }
    }

    /// Asks again for the replicas of a master that listed none. ROLE leaves out a replica until it
    /// is in sync, and outside a cluster no redirect would ever cause a refresh.
    pub(super) fn look_for_replicas(&mut self, cx: &mut Cx<'_>, slot: u16) {
        if self.discovery == Discovery::Cluster || self.refresh.is_some() {
            return;
        }
        let Some(shard) = self.topology.shard(slot) else { return };
        let asked_at = self.refreshed_at.max(self.replica_search_at);
        if !shard.replicas.is_empty() || cx.now.since(asked_at) < REPLICA_SEARCH {
            return;
        }
        // Without sentinels, another server that claims to be a master would win the client over.
        let first = (self.discovery == Discovery::Replication).then_some(shard.master);
        self.replica_search_at = cx.now;
        self.start_refresh(cx, first);
    }

    /// Asks each node in turn for the slot map until one replies, starting with `first` if given.
    pub(super) fn start_refresh(&mut self, cx: &mut Cx<'_>, first: Option<Node>) {
        self.start_refresh_for(cx, first, Vec::new());
    }

    /// Starts a refresh for which some commands are already waiting.
    pub(super) fn start_refresh_for(
        &mut self,
        cx: &mut Cx<'_>,
        first: Option<Node>,
        waiting: Vec<u32>,
    ) {
        let mut queue: Vec<Node> = (0..self.topology.nodes.len() as Node).collect();
        if let Discovery::Sentinel { sentinels, .. } = &self.discovery {
            // A former master may still report that role, so only sentinels can be trusted.
            queue.truncate(sentinels.len());
        }
        if matches!(self.spec.rules.sources, Sources::Random | Sources::FailedLast) {
            for i in (1..queue.len()).rev() {
                queue.swap(i, self.retry_rng.below(i as u32 + 1) as usize);
            }
        }
        match (self.spec.rules.sources, self.lookup.last_answer) {
            (Sources::FailedLast, _) => queue.sort_by_key(|&node| node == self.last_failed),
            (Sources::LastAnswerFirst, Some(last)) => queue.sort_by_key(|&node| node != last),
            (Sources::InTurn, Some(last)) => queue.sort_by_key(|&node| node <= last),
            _ => {}
        }
        queue.reverse();
        if let Some(first) = first {
            queue.retain(|&n| n != first);
            queue.push(first);
        }
        self.refresh = Some(Refresh { queue, link: None, deadline: NEVER, waiting });
        self.ask_next_node(cx);
    }

    /// Requests the slot map from the next node.
    fn ask_next_node(&mut self, cx: &mut Cx<'_>) {
        let Some(node) = self.refresh.as_mut().and_then(|refresh| refresh.queue.pop()) else {
            if !self.repeat_lookup_later(cx) {
                self.finish_refresh(cx, false);
            }
            return;
        };
        // If this node's shared connection is reconnecting, skip to the next node.
        let link = match self.take_link(node) {
            Some(link) if self.links.is_up(link) => link,
            Some(_) => {
                self.ask_next_node(cx);
                return;
            }
            None => self.link_to(cx, node),
        };
        let up = self.links.is_up(link);
        let rules = &self.spec.rules;
        let timeout = if up { rules.timeout } else { rules.connect_timeout };
        let deadline = rules.map_timeout.or(timeout).map_or(NEVER, |t| cx.now + t);
        if let Some(refresh) = &mut self.refresh {
            refresh.link = Some(link);
            refresh.deadline = deadline;
        }
        self.schedule_expiry(cx, deadline);
        if up {
            self.request_map(cx, link);
        }
    }

    fn request_map(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let rules = &self.spec.rules;
        let deadline = rules.map_timeout.or(rules.timeout).map_or(NEVER, |t| cx.now + t);
        if let Some(refresh) = &mut self.refresh {
            refresh.deadline = deadline;
        }
        if let Some(rules) = self.sentinel_rules() {
            self.ask_sentinel(cx, link, rules.question);
        } else {
            let question = self.discovery.discovery_command(self.addr(self.links.get(link).node));
            self.links.send_words(cx, link, &question, Expected::Map);
        }
        self.schedule_expiry(cx, deadline);
    }

    fn receive_map(&mut self, cx: &mut Cx<'_>, link: LinkId, reply: &Value) {
        self.links.release(link);
        if self.refresh.as_ref().is_none_or(|refresh| refresh.link != Some(link)) {
            return;
        }
        let from = self.addr(self.links.get(link).node);
        let is_applied = match self.sentinel_rules() {
            Some(rules) => self.apply_answer(cx, link, rules.question, reply),
            None => self.apply_map(reply, from),
        };
        if !is_applied {
            self.ask_next_node(cx);
            return;
        }
        if self.first_map.is_none() {
            self.first_map = Some(self.topology.clone().into());
            self.history.outages.start_groups();
        }
        self.history.counts.refreshes += 1;
        self.refreshed_at = cx.now;
        self.finish_refresh(cx, true);
        if matches!(self.spec.rules.on_failure, OnFailure::FailAndReconnect { .. }) {
            self.fail_commands_for_former_nodes(cx);
        }
    }

    /// Applies a reply to [`Discovery::discovery_command`]. Returns false if another node must be
    /// asked.
    fn apply_map(&mut self, reply: &Value, from: Addr) -> bool {
        if self.discovery == Discovery::Cluster {
            return self.topology.apply_slots_reply(reply, from);
        }
        if let Some(replicas) = replicas_of_master(reply) {
            self.topology.set_only_shard(from, &replicas);
            return true;
        }
        // A sentinel has named the master, which is asked next.
        if let Some(master) = host_and_port(reply)
            && let Some(refresh) = &mut self.refresh
            && master != from
        {
            refresh.queue.push(self.topology.add_node(master));
        }
        false
    }

    /// Resumes the commands waiting for a slot map once the refresh has succeeded or failed.
    fn finish_refresh(&mut self, cx: &mut Cx<'_>, succeeded: bool) {
        let Some(refresh) = self.refresh.take() else { return };
        let error = match self.sentinel_rules() {
            Some(_) => client_error::NO_MASTER,
            None => client_error::NO_SLOT_MAP,
        };
        self.finish_lookup(cx, succeeded);
        for lane in refresh.waiting {
            if self.lanes[lane as usize].stage != Activity::NeedsMap {
                continue;
            }
            let node = self.lanes[lane as usize].node;
            if !self.topology.is_known() || (!succeeded && self.spec.rules.needs_map) {
                self.finish_command(cx, lane, Outcome::Refused, error);
            } else if node == NO_INDEX {
                self.route_by_map(cx, lane);
            } else {
                self.send_to(cx, lane, node);
            }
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
                Wake::Lane(lane) => match self.lanes[lane as usize].stage {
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

    fn retry_after_backoff(&mut self, cx: &mut Cx<'_>, lane: u32) {
        let node = self.lanes[lane as usize].node;
        let first = self.lanes[lane as usize].failures < 2;
        match self.spec.rules.on_failure {
            // No node has been chosen yet, because these libraries refresh the slot map before
            // retrying.
            OnFailure::RefreshAndRetry | OnFailure::RetryThenRefresh if node == NO_INDEX => {
                self.await_map(cx, lane, None)
            }
            OnFailure::Retry if !first => self.route(cx, lane),
            OnFailure::BackOffThenRefresh => {
                self.reroute_with_new_map(cx, lane);
            }
            OnFailure::BackOff => {
                self.refresh_if_old(cx);
                self.route(cx, lane);
            }
            _ if self.sentinel_rules().is_some() => self.route(cx, lane),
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
        for lane in 0..self.lanes.len() as u32 {
            let command = &self.lanes[lane as usize];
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

    fn expire_command(&mut self, cx: &mut Cx<'_>, lane: u32) {
        let link = self.lanes[lane as usize].link;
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
