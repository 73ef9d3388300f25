//! How an application with a library finds its master through sentinels, and finds it again.
//!
//! A lookup is a refresh of the slot map whose sources are the sentinels. [`SentinelRules`] say
//! when one starts, and what becomes of the connections to the former master.

use super::app::{App, Failure, ReadFrom, Wake};
use super::discovery::{
    Discovery, announced_master, host_and_port, replicas_of_master, usable_address, usable_master,
};
use super::lanes::NEVER;
use super::library::Sharing;
use super::links::{Expected, LinkId};
use super::sentinel_rules::{Occasion, Question, SentinelRules};
use super::topology::Node;
use crate::base::{Dur, NodeTime};
use crate::redis::request::request;
use crate::redis::{Addr, Cx, Message};
use crate::resp::Value;
use crate::trace::ConnId;

/// The tag of the subscription to the first sentinel. The tags of links are lower.
pub(super) const SUBSCRIPTION_TAG: u32 = 1 << 24;

#[derive(Clone, Debug, Default)]
pub(super) struct Lookup {
    /// The sentinel that named the master last.
    pub last_answer: Option<Node>,
    /// How often the current lookup has been repeated.
    repetitions: u32,
    /// Whether an event has arrived since the current question was asked.
    is_outdated: bool,
    /// The shared connection that is reopened after the current lookup.
    reconnecting: Option<LinkId>,
    /// When the attempt to open the shared connection fails.
    connect_deadline: NodeTime,
    replicas: Vec<Addr>,
    subscriptions: Vec<Subscription>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Subscription {
    sentinel: Node,
    /// `ConnId::NONE` while the connection is lost.
    conn: ConnId,
}

impl App {
    pub(super) fn sentinel_rules(&self) -> Option<&SentinelRules> {
        self.spec.rules.sentinel.as_ref()
    }

    fn asks(&self, occasion: Occasion) -> bool {
        self.sentinel_rules().is_some_and(|rules| rules.asks == occasion)
    }

    fn group(&self) -> String {
        match &self.discovery {
            Discovery::Sentinel { group, .. } => group.clone(),
            Discovery::Cluster | Discovery::Replication | Discovery::Endpoint => String::new(),
        }
    }

    pub(super) fn master(&self) -> Option<Node> {
        self.topology.shard(0).map(|shard| shard.master)
    }

    /// Returns whether all commands to this node use one connection.
    pub(super) fn shares_link_to(&self, node: Node) -> bool {
        self.spec.rules.sharing == Sharing::Shared
            && (self.sentinel_rules().is_none() || self.master() == Some(node))
    }

    // ---- asking ---------------------------------------------------------------------------------

    /// Returns whether a command has to wait for an answer of the sentinels.
    pub(super) fn needs_lookup(&self) -> bool {
        if self.asks(Occasion::AfterEvents) {
            return self.refresh.is_some();
        }
        self.asks(Occasion::BeforeConnecting)
            && self.spec.rules.sharing == Sharing::Pool
            && self.master().is_some_and(|master| !self.links.has_idle(master))
    }

    fn look_up(&mut self, cx: &mut Cx<'_>) {
        if self.refresh.is_none() {
            self.start_refresh(cx, None);
        }
    }

    /// Starts a lookup, if the library makes one whenever a connection fails.
    pub(super) fn look_up_after_loss(&mut self, cx: &mut Cx<'_>) {
        if self.asks(Occasion::AfterEvents) {
            self.look_up(cx);
        }
    }

    pub(super) fn ask_sentinel(&mut self, cx: &mut Cx<'_>, link: LinkId, question: Question) {
        let group = self.group();
        self.lookup.is_outdated = false;
        if self.spec.read_from == ReadFrom::Replica {
            self.links.send_words(cx, link, &["SENTINEL", "REPLICAS", &group], Expected::Replicas);
        }
        self.links.send_words(cx, link, &question.words(&group), Expected::Map);
    }

    pub(super) fn receive_replicas(&mut self, reply: &Value) {
        let entries = reply.as_array().unwrap_or_default().iter();
        let unusable = ["s_down", "o_down", "disconnected"];
        self.lookup.replicas = entries.filter_map(|it| usable_address(it, &unusable)).collect();
    }

    /// Applies a sentinel's answer. Returns false if it names no usable master.
    pub(super) fn apply_answer(
        &mut self,
        cx: &mut Cx<'_>,
        link: LinkId,
        question: Question,
        reply: &Value,
    ) -> bool {
        let sentinel = self.links.get(link).node;
        // Libraries without a pool connect to a sentinel for each question.
        if self.spec.rules.sharing == Sharing::Shared {
            self.drop_link(cx, link);
        }
        if let Some(refresh) = &mut self.refresh {
            refresh.link = None;
            if question == Question::OneMaster && !reply.is_error() {
                refresh.queue.clear();
            }
        }
        let Some(master) = usable_master(question, reply, &self.group()) else { return false };
        self.lookup.last_answer = Some(sentinel);
        self.update_subscriptions(cx, sentinel);
        self.adopt_master(cx, master);
        true
    }

    /// Schedules another round of a lookup that has failed. Returns false if the library gives up.
    pub(super) fn repeat_lookup_later(&mut self, cx: &mut Cx<'_>) -> bool {
        let retries = self.sentinel_rules().and_then(|rules| rules.lookup_retries);
        let Some(retries) = retries.filter(|it| self.lookup.repetitions < it.count) else {
            return false;
        };
        let Some(refresh) = &mut self.refresh else { return false };
        refresh.link = None;
        refresh.deadline = NEVER;
        self.lookup.repetitions += 1;
        let pause = Dur(retries.step.0 * u64::from(self.lookup.repetitions)).min(retries.max);
        self.schedule_wake(cx, pause, Wake::Lookup);
        true
    }

    /// Starts a periodic lookup, or the next round of one that has failed.
    pub(super) fn resume_lookup(&mut self, cx: &mut Cx<'_>) {
        if self.refresh.as_ref().is_some_and(|refresh| refresh.link.is_some()) {
            return;
        }
        let waiting = self.refresh.take().map(|refresh| refresh.waiting).unwrap_or_default();
        self.start_refresh_for(cx, None, waiting);
    }

    pub(super) fn finish_lookup(&mut self, cx: &mut Cx<'_>, succeeded: bool) {
        let Some(asks) = self.sentinel_rules().map(|rules| rules.asks) else { return };
        self.lookup.repetitions = 0;
        if let Some(link) = self.lookup.reconnecting.take()
            && self.links.is_closed(link)
        {
            if succeeded {
                self.open_link(cx, link);
            } else {
                self.links.get_mut(link).attempts += 1;
                self.schedule_reconnect(cx, link);
            }
        }
        if let Occasion::Every(interval) = asks {
            self.wakes.retain(|&(_, what)| what != Wake::Lookup);
            self.schedule_wake(cx, interval, Wake::Lookup);
        }
        if std::mem::take(&mut self.lookup.is_outdated) && succeeded {
            self.look_up(cx);
        }
    }

    // ---- changing the master --------------------------------------------------------------------

    fn adopt_master(&mut self, cx: &mut Cx<'_>, addr: Addr) {
        let former = self.master();
        self.lookup.replicas.retain(|&replica| replica != addr);
        self.topology.set_only_shard(addr, &self.lookup.replicas);
        let master = self.topology.add_node(addr);
        let Some(former) = former.filter(|&former| former != master) else { return };
        if let Some(link) = self.links.shared(former) {
            self.move_shared_link(cx, link, master);
        }
        while let Some(idle) = self.links.take_idle(former) {
            self.drop_link(cx, idle);
        }
        if self.sentinel_rules().is_some_and(|rules| rules.interrupts_commands) {
            for link in self.links.open_to(former) {
                self.break_link(cx, link);
            }
        }
    }

    /// Connects the shared link to another node, where its commands are sent again.
    fn move_shared_link(&mut self, cx: &mut Cx<'_>, link: LinkId, node: Node) {
        let conn = self.links.get(link).conn;
        if conn.is_some() {
            cx.close(conn);
        }
        self.requeue_unanswered(link);
        self.links.move_shared(link, node);
        for lane in self.lanes.iter_mut().filter(|lane| lane.waits_for(link)) {
            lane.node = node;
        }
        self.wakes.retain(|&(_, what)| what != Wake::Link(link));
        self.open_link(cx, link);
    }

    /// Stops reading from a replica that did not answer.
    pub(super) fn forget_replica(&mut self, node: Node) {
        let Some(master) = self.master().filter(|&master| master != node) else { return };
        let Some(&addr) = self.topology.nodes.get(usize::from(node)) else { return };
        if self.lookup.replicas.contains(&addr) {
            self.lookup.replicas.retain(|&replica| replica != addr);
            self.topology.set_only_shard(self.addr(master), &self.lookup.replicas);
        }
    }

    // ---- the shared connection ------------------------------------------------------------------

    /// Reopens a connection, after a lookup if the library makes one first.
    pub(super) fn reopen_link(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        if self.links.get(link).shared && self.asks(Occasion::BeforeConnecting) {
            self.lookup.reconnecting = Some(link);
            self.look_up(cx);
        } else {
            self.open_link(cx, link);
        }
    }

    /// Gives the shared connection this much time to become usable.
    pub(super) fn limit_connecting(&mut self, cx: &mut Cx<'_>, link: LinkId, limit: Option<Dur>) {
        if self.discovery == Discovery::Cluster || !self.links.get(link).shared {
            return;
        }
        self.lookup.connect_deadline = limit.map_or(NEVER, |limit| cx.now + limit);
        if let Some(limit) = limit {
            self.schedule_wake(cx, limit, Wake::ConnectTimeout(link));
        }
    }

    pub(super) fn expire_connecting(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let state = self.links.get(link);
        if !state.up && state.conn.is_some() && self.lookup.connect_deadline <= cx.now {
            self.break_link(cx, link);
        }
    }

    /// Asks a newly connected master for its role. Returns false if the library does not do that.
    pub(super) fn start_role_check(&mut self, cx: &mut Cx<'_>, link: LinkId) -> bool {
        let checks = self.sentinel_rules().is_some_and(|rules| rules.checks_role);
        if !checks || !self.links.get(link).shared {
            return false;
        }
        self.links.send_words(cx, link, &["ROLE"], Expected::Role);
        self.limit_connecting(cx, link, self.spec.rules.timeout);
        true
    }

    pub(super) fn receive_role(&mut self, cx: &mut Cx<'_>, link: LinkId, reply: &Value) {
        if reply.is_error() || replicas_of_master(reply).is_some() {
            self.start_using(cx, link);
        } else {
            self.break_link(cx, link);
        }
    }

    /// Fails the commands that wait for a connection, if the library has tried long enough.
    pub(super) fn limit_waiting(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let losses = self.links.get(link).attempts + 1;
        if !self.spec.rules.limits_waiting || !losses.is_multiple_of(self.spec.rules.retries + 1) {
            return;
        }
        for lane in std::mem::take(&mut self.links.get_mut(link).waiting) {
            if self.lanes[lane].waits_for(link) {
                self.handle_failure(cx, lane, Failure::Refused);
            }
        }
    }

    // ---- subscriptions --------------------------------------------------------------------------

    fn update_subscriptions(&mut self, cx: &mut Cx<'_>, answered: Node) {
        let Some(wanted) = self.sentinel_rules().and_then(|rules| rules.subscription) else {
            return;
        };
        if self.lookup.subscriptions.iter().any(|it| it.sentinel == answered) {
            return;
        }
        for open in self.lookup.subscriptions.drain(..).filter(|it| it.conn.is_some()) {
            cx.close(open.conn);
        }
        let count = self.spec.seeds.len() as Node;
        for sentinel in if wanted.to_all { 0..count } else { answered..answered + 1 } {
            self.lookup.subscriptions.push(Subscription { sentinel, conn: ConnId::NONE });
            self.subscribe(cx, sentinel);
        }
    }

    /// Opens the subscription to a sentinel, if it is still wanted.
    pub(super) fn subscribe(&mut self, cx: &mut Cx<'_>, sentinel: Node) {
        let Some(wanted) = self.sentinel_rules().and_then(|rules| rules.subscription) else {
            return;
        };
        let lost = Subscription { sentinel, conn: ConnId::NONE };
        let Some(at) = self.lookup.subscriptions.iter().position(|it| *it == lost) else { return };
        let conn = cx.connect(self.addr(sentinel), SUBSCRIPTION_TAG + u32::from(sentinel));
        self.lookup.subscriptions[at].conn = conn;
        if wanted.to_all {
            cx.send(conn, Message::Request(request(&Question::Address.words(&self.group()))));
        }
        cx.send(conn, Message::Request(request(wanted.command)));
    }

    pub(super) fn on_subscription_lost(&mut self, cx: &mut Cx<'_>, conn: ConnId) {
        let Some(wanted) = self.sentinel_rules().and_then(|rules| rules.subscription) else {
            return;
        };
        let Some(lost) = self.lookup.subscriptions.iter_mut().find(|it| it.conn == conn) else {
            return;
        };
        lost.conn = ConnId::NONE;
        let sentinel = lost.sentinel;
        self.schedule_wake(cx, wanted.pause, Wake::Subscription(sentinel));
        self.look_up_after_loss(cx);
    }

    /// Handles a reply on the connection of a subscription, which may be the master's address.
    pub(super) fn on_subscription_reply(&mut self, cx: &mut Cx<'_>, reply: &Value) {
        if let Some(master) = host_and_port(reply) {
            self.adopt_master(cx, master);
        }
    }

    pub(super) fn on_event(&mut self, cx: &mut Cx<'_>, message: &Value) {
        if self.asks(Occasion::AfterEvents) {
            self.lookup.is_outdated = true;
            self.look_up(cx);
        } else if let Some(master) = announced_master(message, &self.group()) {
            self.adopt_master(cx, master);
        }
    }
}
