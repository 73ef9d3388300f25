//! How a simulated application refreshes its slot map, and parks commands meanwhile.

use super::Outcome;
use super::app::{App, Failure, Refresh};
use super::discovery::{Discovery, host_and_port, replicas_of_master};
use super::lanes::{Activity, LaneId, NEVER};
use super::library::{OnFailure, Sources};
use super::links::{Expected, LinkId};
use super::topology::{NO_INDEX, Node};
use crate::base::Dur;
use crate::redis::{Addr, Cx};
use crate::resp::Value;
use crate::trace::client_error;

/// Minimum interval between searches for a replica to read from, while none is known.
const REPLICA_SEARCH: Dur = Dur::secs(1);

impl App {
    /// Parks a command until a new slot map arrives. The command then goes to its chosen node or,
    /// if it has none ([`NO_INDEX`]), is routed using the new map. If `first` is given, that node
    /// is asked for the map first.
    pub(super) fn await_map(&mut self, cx: &mut Cx<'_>, lane: LaneId, first: Option<Node>) {
        let command = &mut self.lanes[lane];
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
    pub(super) fn reroute_with_new_map(&mut self, cx: &mut Cx<'_>, lane: LaneId) {
        self.lanes[lane].node = NO_INDEX;
        self.await_map(cx, lane, None);
    }

    /// Refreshes the slot map in the background, unless a refresh is in progress or the last
    /// background refresh started less than `min_interval` ago.
    pub(super) fn refresh_in_background(&mut self, cx: &mut Cx<'_>, min_interval: Dur) {
        if self.refresh.is_some()
            || self.discovery == Discovery::Endpoint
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
        if matches!(self.discovery, Discovery::Cluster | Discovery::Endpoint)
            || self.refresh.is_some()
        {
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
        waiting: Vec<LaneId>,
    ) {
        let mut queue = self.sources_in_order();
        queue.reverse();
        if let Some(first) = first {
            queue.retain(|&n| n != first);
            queue.push(first);
        }
        self.refresh = Some(Refresh { queue, link: None, deadline: NEVER, waiting });
        self.ask_next_node(cx);
    }

    /// Returns the nodes to ask, in the order that the library uses.
    fn sources_in_order(&mut self) -> Vec<Node> {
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
        queue
    }

    /// Requests the slot map from the next node.
    pub(super) fn ask_next_node(&mut self, cx: &mut Cx<'_>) {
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
        let timeout =
            if up { self.answer_timeout() } else { rules.map_timeout.or(rules.connect_timeout) };
        let deadline = timeout.map_or(NEVER, |t| cx.now + t);
        if let Some(refresh) = &mut self.refresh {
            refresh.link = Some(link);
            refresh.deadline = deadline;
        }
        self.schedule_expiry(cx, deadline);
        if up {
            self.request_map(cx, link);
        }
    }

    /// Returns how long the client waits for a slot map, or for the answer of a sentinel.
    fn answer_timeout(&self) -> Option<Dur> {
        let rules = &self.spec.rules;
        match rules.sentinel {
            Some(own) if own.timeout.is_some() || !own.shares_timeout => own.timeout,
            _ => rules.map_timeout.or(rules.timeout),
        }
    }

    pub(super) fn request_map(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let deadline = self.answer_timeout().map_or(NEVER, |t| cx.now + t);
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

    pub(super) fn receive_map(&mut self, cx: &mut Cx<'_>, link: LinkId, reply: &Value) {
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
            if self.lanes[lane].stage != Activity::NeedsMap {
                continue;
            }
            let node = self.lanes[lane].node;
            if !self.topology.is_known() || (!succeeded && self.spec.rules.needs_map) {
                self.finish_command(cx, lane, Outcome::Refused, error);
            } else if node == NO_INDEX {
                self.route_by_map(cx, lane);
            } else {
                self.send_to(cx, lane, node);
            }
        }
    }

    /// Fails the commands that wait for a connection to a node that has left the slot map.
    fn fail_commands_for_former_nodes(&mut self, cx: &mut Cx<'_>) {
        for lane in self.lanes.ids() {
            let command = &self.lanes[lane];
            if command.stage == Activity::Connecting && !self.topology.has_node(command.node) {
                self.handle_failure(cx, lane, Failure::Closed);
            }
        }
    }
}
