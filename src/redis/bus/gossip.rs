//! The gossip section of PING, PONG and MEET, which contains the sender's view of some other nodes.
//!
//! To add a field, declare it in [`Gossip`], fill it in [`RowMut`](super::table::RowMut) and read it in `Bus::process_gossip`.

use super::super::{Cx, registry::EndpointId, rules::ReportEnds};
use super::node::{ME, RowIdx, flag};
use super::{Bus, Host, dict::BATCH, table::NodeTable};
use crate::base::rng::{Counter, scale};
use crate::params::GOSSIP_SHARE;
use crate::trace::{Fact, Level, NodeId};

/// A gossiped PONG time more than this far in the future is ignored.
const FUTURE_TOLERANCE_MS: u64 = 500;
/// In a cluster with more masters than this, only the first failure report about a node is traced at `Level::Headline`.
const MAX_HEADLINE_REPORTERS: u32 = 100;

/// One entry of a packet's gossip section. redis: cluster.h clusterMsgDataGossip @7.0.15
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[repr(align(16))]
pub struct Gossip {
    pub node: NodeId,
    pub endpoint: EndpointId,
    /// Time of the node's latest PONG that the sender knows of, in Unix seconds. Zero if there is none.
    pub pong_received: u32,
    pub flags: u16,
    /// Whether the sender has an unanswered ping to the node.
    pub pinged: bool,
}

impl Gossip {
    pub fn is(self, flags: u16) -> bool {
        self.flags & flags != 0
    }
}

impl NodeTable {
    /// Adds gossip about up to `wanted` different nodes, each drawn at random. redis: clusterSetGossipEntry @7.0.15
    fn random_gossip(
        &mut self,
        rng: &mut Counter,
        wanted: usize,
        skipped: Option<RowIdx>,
        to: &mut Vec<Gossip>,
    ) {
        self.mentioned.0.copy_from_slice(&self.ineligible.0);
        if let Some(r) = skipped {
            self.mentioned.set(r, true);
        }
        // Number of nodes that can still be picked: initially all but the sender and the receiver.
        let mut fresh = self.len().saturating_sub(2);
        let mut tries = wanted * 3;
        let mut picks = [0; 2 * BATCH];
        let (mentioned, gossip) = (&mut self.mentioned.0[..], &self.gossip[..]);
        loop {
            let count = (wanted - to.len()).min(fresh).min(tries).min(BATCH);
            if count == 0 {
                return;
            }
            tries -= count;
            self.dict.fill_random(rng, &mut picks, count);
            for &r in &picks[..count] {
                let (word, bit) = (&mut mentioned[usize::from(r) / 64], 1 << (r % 64));
                if *word & bit == 0 {
                    *word |= bit;
                    to.push(gossip[usize::from(r)]);
                    fresh -= 1;
                } else if r != ME && self.ineligible.has(r) && !gossip[usize::from(r)].is(flag::PFAIL) {
                    fresh -= 1;
                }
            }
        }
    }

    /// Adds gossip about up to `wanted` consecutive nodes of the table, starting at a random position. Valkey's table has
    /// a different order, but it is just as random.
    fn consecutive_gossip(
        &self,
        rng: &mut Counter,
        wanted: usize,
        skipped: Option<RowIdx>,
        to: &mut Vec<Gossip>,
    ) {
        let (before, after) = self.order().split_at(scale(rng.u32(), self.len()));
        let others = after.iter().chain(before).filter(|&&r| !self.ineligible.has(r) && Some(r) != skipped);
        others.take(wanted).for_each(|&r| to.push(self.gossip[usize::from(r)]));
    }
}

impl Bus {
    /// Returns the entries for one packet's gossip section. By default, it covers a tenth of the nodes (at least three),
    /// followed by the PFAIL nodes.
    ///
    /// redis: the gossip part of clusterSendPing @7.0.15
    pub(super) fn gossip_section(&mut self, cx: &Cx<'_>, receiver: Option<RowIdx>) -> Vec<Gossip> {
        let rules = &cx.rules.cluster;
        let percent = self.conf.set_number(GOSSIP_SHARE).unwrap_or(rules.gossip_percent) as usize;
        let wanted = (self.nodes.len() * percent / 100).max(3).min(self.nodes.len().saturating_sub(2));
        let skipped = receiver.filter(|_| !rules.gossips_about_receiver);
        let mut section = Vec::with_capacity(wanted + self.nodes.pfail().len());
        if rules.gossip_consecutive {
            self.nodes.consecutive_gossip(&mut self.rng_gossip, wanted, skipped, &mut section);
        } else {
            self.nodes.random_gossip(&mut self.rng_gossip, wanted, skipped, &mut section);
        }
        let suspects = self.nodes.pfail().iter().map(|&r| self.nodes.gossip[usize::from(r)]);
        let suspects = suspects.filter(|g| !g.is(flag::HANDSHAKE | flag::NOADDR));
        section.extend(suspects.take(self.stats_pfail_nodes as usize));
        section
    }

    /// Processes the gossip section of a received packet. `sender` is `None` for a MEET from an unknown node, whose gossip is not allowed
    /// to add nodes.
    ///
    /// redis: clusterProcessGossipSection @7.0.15
    pub(super) fn process_gossip(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        sender: Option<RowIdx>,
        section: &[Gossip],
    ) {
        let rules = &cx.rules.cluster;
        let may_report = sender.is_some_and(|s| {
            let row = self.row(s);
            row.is_master() && (row.numslots > 0 || !rules.only_voters_count)
        });
        let may_take_back = may_report || sender.is_some() && rules.report_ends != ReportEnds::WhenTakenBack;
        let by = sender.map_or(NodeId::NONE, |s| self.row(s).id);
        let latest = ((host.mstime + FUTURE_TOLERANCE_MS) / 1000) as u32;
        // Gossip does not update the PONG times of nodes with one of these flags.
        let unhealthy = flag::HANDSHAKE | flag::MEET | flag::PFAIL | flag::FAIL;
        let excluded = if rules.pong_time_if_healthy { unhealthy } else { 0 };
        for g in section {
            let is_failing = g.is(flag::PFAIL | flag::FAIL);
            let Some(r) = self.find(g.node) else {
                if sender.is_some() && !g.is(flag::NOADDR) && !self.blacklisted(host, g.node) {
                    let name = cx.names.node_name(g.node);
                    let r = self.add_row(g.node, name, g.flags, cx.now.ms());
                    self.row_mut(r).endpoint = g.endpoint;
                    cx.note(Level::Headline, || Fact::NodeDiscovered { node: g.node, from: by });
                }
                continue;
            };
            if is_failing {
                if may_take_back && r != ME {
                    if may_report && self.add_failure_report(cx, r, by) {
                        let is_headline =
                            self.size <= MAX_HEADLINE_REPORTERS || self.nodes.reports_of(r) == 1;
                        let level = if is_headline { Level::Headline } else { Level::Debug };
                        cx.note(level, || Fact::Reported { by, node: g.node });
                    }
                    self.mark_as_failing_if_needed(cx, host, r);
                }
                continue;
            }
            let mut is_reported = self.nodes.reports_of(r) > 0;
            if is_reported {
                if may_take_back && r != ME && self.remove_failure_report(cx, r, by) {
                    cx.note(Level::Debug, || Fact::ReportedBack { by, node: g.node });
                }
                is_reported = self.failure_reports(cx, r) > 0;
            }
            let known = &mut self.nodes.gossip[usize::from(r)];
            if !is_reported && !known.pinged && !known.is(excluded) && g.pong_received <= latest {
                known.pong_received = known.pong_received.max(g.pong_received);
            }
            if known.is(flag::FAIL | flag::PFAIL) && !g.is(flag::NOADDR) && known.endpoint != g.endpoint {
                self.free_link(cx, r);
                self.row_mut(r).endpoint = g.endpoint;
                self.set_flags(r, 0, flag::NOADDR);
            }
        }
    }
}
