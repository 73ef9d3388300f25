//! The gossip section of PING, PONG and MEET, which contains the sender's view of some other nodes.
//!
//! To add a field, declare it in [`Gossip`], fill it in `Bus::gossip_about` and read it in
//! `Bus::process_entry`. If it says something about healthy nodes, `NodeTable::absorb` must leave
//! such entries alone.

use super::node::{Flags, Heartbeat, ME, Node, Row};
use super::table::NodeSet;
use super::{Bus, Host, time::Mstime};
use crate::base::rng::{Counter, scale};
use crate::redis::{Cx, registry::EndpointId, rules::ReportEnds};
use crate::trace::{Fact, Level, NodeId};

/// Redis gives up on a section after this many draws for each entry that it wants.
const DRAWS_PER_ENTRY: usize = 3;
/// The most nodes that are drawn from one [`Halves`]. Changing it changes the run of a seed.
const MAX_BATCH: usize = 16;
/// A gossiped PONG time more than this far in the future is ignored.
const FUTURE_TOLERANCE_MS: u64 = 500;
/// In a cluster with more masters than this, only the first failure report about a node is traced
/// at `Level::Headline`.
const MAX_HEADLINE_REPORTERS: u32 = 100;

/// One entry of a packet's gossip section. redis: cluster.h clusterMsgDataGossip @7.0.15
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gossip {
    pub id: NodeId,
    pub endpoint: EndpointId,
    pub flags: Flags,
    /// The node's latest PONG that the sender knows of, in Unix seconds as on the wire.
    pub pong_second: u32,
}

impl Gossip {
    pub fn is_failing(&self) -> bool {
        self.flags.intersects(Flags::FAILING)
    }

    pub fn pong_received(&self) -> Option<Mstime> {
        Mstime::read(u64::from(self.pong_second) * 1000)
    }
}

/// Makes two random 32-bit numbers of each 64-bit one.
struct Halves<'a> {
    rng: &'a mut Counter,
    upper: Option<u32>,
}

impl Halves<'_> {
    fn next(&mut self) -> u32 {
        if let Some(upper) = self.upper.take() {
            return upper;
        }
        let both = self.rng.u64();
        self.upper = Some((both >> 32) as u32);
        both as u32
    }
}

// ---- sending ------------------------------------------------------------------------------------

impl Bus {
    /// Returns the section for one packet. By default, it covers a tenth of the nodes (at least
    /// three), followed by the PFAIL nodes.
    ///
    /// redis: the gossip part of clusterSendPing @7.0.15
    pub(super) fn build_gossip(&mut self, cx: &Cx<'_>, receiver: Option<Node>) -> Vec<Gossip> {
        let rules = &cx.rules.cluster;
        let wanted = self.section_len();
        let left_out = if rules.gossips_about_receiver { None } else { receiver };

        let mut section = Vec::with_capacity(wanted + self.stats_pfail_nodes);
        if rules.gossip_consecutive {
            self.add_consecutive_nodes(&mut section, wanted, left_out);
        } else {
            self.add_random_nodes(&mut section, wanted, left_out);
        }
        self.add_suspected_nodes(&mut section);
        section
    }

    /// Returns the number of entries that a section should have, apart from the PFAIL nodes.
    pub(super) fn section_len(&self) -> usize {
        (self.nodes.len() * self.gossip_percent / 100).max(3).min(self.fresh_nodes())
    }

    /// The sender and the receiver are no news to the receiver.
    fn fresh_nodes(&self) -> usize {
        self.nodes.len().saturating_sub(2)
    }

    /// Draws nodes one by one, as Redis does. The batches only decide which draws share a 64-bit
    /// random number.
    fn add_random_nodes(
        &mut self,
        section: &mut Vec<Gossip>,
        wanted: usize,
        left_out: Option<Node>,
    ) {
        let mut fresh_nodes = self.fresh_nodes();
        let mut mentioned = NodeSet::default();
        let mut draws_left = wanted * DRAWS_PER_ENTRY;
        let mut rng = self.rng_gossip;
        while fresh_nodes > 0 && section.len() < wanted && draws_left > 0 {
            // All three conditions of the loop hold for at least this many draws.
            let batch = fresh_nodes.min(wanted - section.len()).min(draws_left).min(MAX_BATCH);
            draws_left -= batch;
            let mut halves = Halves { rng: &mut rng, upper: None };
            for _ in 0..batch {
                let node = self.nodes.random(|| halves.next());
                // PFAIL nodes are added at the end.
                if node == ME || self.nodes.summary(node).is(Flags::PFAIL) {
                    continue;
                }
                if !self.is_worth_mentioning(node) {
                    fresh_nodes -= 1;
                    continue;
                }
                if Some(node) != left_out && mentioned.insert(node) {
                    section.push(self.gossip_about(node));
                    fresh_nodes -= 1;
                }
            }
        }
        self.rng_gossip = rng;
    }

    /// Adds the nodes that follow a random position in the table.
    fn add_consecutive_nodes(
        &mut self,
        section: &mut Vec<Gossip>,
        wanted: usize,
        left_out: Option<Node>,
    ) {
        let start = scale(self.rng_gossip.u32(), self.nodes.len());
        let (before, after) = self.nodes.order().split_at(start);
        for &node in after.iter().chain(before) {
            if section.len() == wanted {
                break;
            }
            if node == ME || Some(node) == left_out || self.nodes.summary(node).is(Flags::PFAIL) {
                continue;
            }
            if self.is_worth_mentioning(node) {
                section.push(self.gossip_about(node));
            }
        }
    }

    fn is_worth_mentioning(&self, node: Node) -> bool {
        let summary = self.nodes.summary(node);
        !summary.is(Flags::HANDSHAKE | Flags::NOADDR)
            && (self.nodes.has_link(node) || summary.has_slots)
    }

    /// Adds the PFAIL nodes, but no more than the last run of the cron has counted.
    fn add_suspected_nodes(&self, section: &mut Vec<Gossip>) {
        let mut wanted = self.stats_pfail_nodes;
        for &node in self.nodes.suspected() {
            if wanted == 0 {
                break;
            }
            if !self.nodes.summary(node).is(Flags::HANDSHAKE | Flags::NOADDR) {
                section.push(self.gossip_about(node));
                wanted -= 1;
            }
        }
    }

    /// redis: clusterSetGossipEntry @7.0.15
    pub(super) fn gossip_about(&self, node: Node) -> Gossip {
        let summary = self.nodes.summary(node);
        let pong_received = self.nodes.heartbeat(node).pong_received;
        Gossip {
            id: summary.id,
            endpoint: summary.endpoint,
            flags: summary.flags,
            pong_second: (Mstime::or_zero(pong_received) / 1000) as u32,
        }
    }
}

// ---- receiving ----------------------------------------------------------------------------------

impl Bus {
    /// `sender` is `None` for a MEET from an unknown node.
    ///
    /// redis: clusterProcessGossipSection @7.0.15
    pub(super) fn process_gossip(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        sender: Option<Node>,
        mut section: &[Gossip],
    ) {
        // A shortcut: `absorb` consumes the leading entries for which `process_entry` would only
        // call `accept_pong_time`, and returns the rest. Without shortcuts, it consumes none.
        while let [entry, rest @ ..] = self.nodes.absorb(section, latest_pong_ms(host)) {
            self.process_entry(cx, host, sender, entry);
            section = rest;
        }
    }

    fn process_entry(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        sender: Option<Node>,
        entry: &Gossip,
    ) {
        let Some(node) = self.find(entry.id) else {
            if let Some(sender) = sender {
                self.discover(cx, host, sender, entry);
            }
            return;
        };
        if let Some(sender) = sender
            && node != ME
        {
            if entry.is_failing() {
                self.process_failure_report(cx, host, sender, node);
            } else {
                self.process_recovery_report(cx, sender, node);
            }
        }
        if !entry.is_failing() {
            self.accept_pong_time(cx, host, node, entry);
            self.update_address_if_failing(cx, node, entry);
        }
    }

    /// Returns whether the sender's failure reports count.
    pub(super) fn may_report(&self, cx: &Cx<'_>, sender: Node) -> bool {
        let sender = self.nodes.summary(sender);
        sender.is(Flags::MASTER) && (sender.has_slots || !cx.rules.cluster.only_voters_count)
    }

    /// Returns whether the sender's opinion of other nodes is looked at. In some versions, a node
    /// that may not report failures can still withdraw its reports. In Redis 7.0, this and
    /// [`Bus::may_report`] both mean that the sender is a master.
    fn has_a_say(&self, cx: &Cx<'_>, sender: Node) -> bool {
        self.may_report(cx, sender) || cx.rules.cluster.report_ends != ReportEnds::WhenTakenBack
    }

    fn process_failure_report(&mut self, cx: &mut Cx<'_>, host: &Host, sender: Node, node: Node) {
        if !self.has_a_say(cx, sender) {
            return;
        }
        if self.may_report(cx, sender) && self.add_failure_report(cx, node, sender) {
            let is_first = self.nodes.report_count(node) == 1;
            let is_headline = is_first || self.size <= MAX_HEADLINE_REPORTERS;
            let level = if is_headline { Level::Headline } else { Level::Debug };
            cx.note(level, || Fact::Reported { by: self.id(sender), node: self.id(node) });
        }
        self.mark_as_failing_if_needed(cx, host, node);
    }

    fn process_recovery_report(&mut self, cx: &mut Cx<'_>, sender: Node, node: Node) {
        if self.has_a_say(cx, sender) && self.remove_failure_report(cx, node, sender) {
            cx.note(Level::Debug, || Fact::ReportedBack {
                by: self.id(sender),
                node: self.id(node),
            });
        }
    }

    /// If nobody doubts the node, takes over the sender's later PONG time, which saves a ping.
    ///
    /// redis: clusterProcessGossipSection @7.0.15
    /// deviates: old failure reports expire here even while a ping is unanswered.
    fn accept_pong_time(&mut self, cx: &Cx<'_>, host: &Host, node: Node, entry: &Gossip) {
        let heartbeat = self.nodes.heartbeat(node);
        if self.count_failure_reports(cx, node) > 0 || heartbeat.ping_sent.is_some() {
            return;
        }
        if cx.rules.cluster.pong_time_if_healthy && self.row(node).is(Flags::UNHEALTHY) {
            return;
        }
        let pong_received = entry.pong_received();
        let is_plausible = Mstime::or_zero(pong_received) <= latest_pong_ms(host);
        if is_plausible && pong_received > heartbeat.pong_received {
            self.nodes.set_heartbeat(node, Heartbeat { pong_received, ..heartbeat });
        }
    }

    /// If the sender reaches a node that this one cannot reach, tries the sender's address for it.
    fn update_address_if_failing(&mut self, cx: &mut Cx<'_>, node: Node, entry: &Gossip) {
        let row = self.row(node);
        let has_address = !entry.flags.contains(Flags::NOADDR);
        if row.is(Flags::FAILING) && has_address && row.endpoint != entry.endpoint {
            self.free_link(cx, node);
            let mut row = self.row_mut(node);
            row.endpoint = entry.endpoint;
            row.flags.remove(Flags::NOADDR);
            drop(row);
            if cx.rules.cluster.replication_follows_gossip && self.my_master() == Some(node) {
                self.order_replication_of(cx, node);
            }
        }
    }

    /// Adds a node that a known sender has mentioned.
    fn discover(&mut self, cx: &mut Cx<'_>, host: &Host, sender: Node, entry: &Gossip) {
        if entry.flags.contains(Flags::NOADDR) || self.is_blacklisted(host, entry.id) {
            return;
        }
        let mut row = Row::new(entry.id, entry.flags, cx.now.into());
        row.endpoint = entry.endpoint;
        self.nodes.insert(cx.names.node_name(entry.id), row);
        cx.note(Level::Headline, || Fact::NodeDiscovered { node: entry.id, from: self.id(sender) });
    }
}

fn latest_pong_ms(host: &Host) -> u64 {
    host.mstime + FUTURE_TOLERANCE_MS
}
