//! The gossip section of PING, PONG and MEET, which contains the sender's view of some other nodes.
//!
//! To add a field, declare it in [`Profile`], fill it in `table::profile_of` and read it in `Bus::process_news`.

use super::super::registry::{Profile, ProfileId, Registry};
use super::super::{Cx, rules::ReportEnds};
use super::node::{ME, RowIdx, flag};
use super::{Bus, Host, LARGE_CLUSTER, table::NodeTable};
use crate::base::rng::Counter;
use crate::trace::{Fact, Level, NodeId};

/// Redis gives up on a section after this many draws per entry that it wants.
const TRIES_PER_ENTRY: usize = 3;
/// Nodes are drawn in rounds of at most this many. A round ends with a whole random number, so this affects the results.
const ROUND: usize = 16;
/// A gossiped PONG time more than this far in the future is ignored.
const FUTURE_TOLERANCE_MS: u64 = 500;
/// In a cluster with more masters than this, only the first failure report about a node is traced at `Level::Headline`.
const MAX_HEADLINE_REPORTERS: u32 = 100;

/// One entry of a packet's gossip section. redis: cluster.h clusterMsgDataGossip @7.0.15
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Gossip {
    pub about: ProfileId,
    /// Time of the node's latest PONG that the sender knows of, in Unix seconds. Zero if there is none, or if the node is
    /// failing, because receivers ignore the time in that case.
    pub pong_received: u32,
}

impl NodeTable {
    /// Fills `section` with different nodes, each drawn at random. Returns the number of entries, which have no times yet.
    #[inline(never)] // its loop needs all the registers
    fn draw(&self, rng: &mut Counter, skipped: Option<RowIdx>, section: &mut [Gossip]) -> usize {
        const WORDS: usize = LARGE_CLUSTER.div_ceil(64);
        // `mentioned` has the nodes that are already in the section, and the one to skip.
        let (mut mentioned, ineligible) = ([0u64; WORDS], self.ineligible.words());
        let bit = |r: RowIdx| (usize::from(r) / 64 % WORDS, 1 << (r % 64));
        skipped.map(bit).into_iter().for_each(|(word, bit)| mentioned[word] |= bit);
        // Number of nodes that can still be picked: initially all but the sender and the receiver.
        let mut fresh = self.len().saturating_sub(2);
        let (mut tries, mut filled) = (section.len() * TRIES_PER_ENTRY, 0);
        while let mut left @ 1.. = (section.len() - filled).min(fresh).min(tries).min(ROUND) {
            tries -= left;
            while left > 0 {
                let random = rng.u64();
                for half in 0..2 {
                    let (r, true) = self.dict.pick((random >> (32 * half)) as u32) else { continue };
                    let (word, bit) = bit(r);
                    if ineligible[word] & bit != 0 {
                        fresh -= usize::from(r != ME && !self.is(r, flag::PFAIL));
                    } else if mentioned[word] & bit == 0 {
                        mentioned[word] |= bit;
                        section[filled].about = self.profiles[usize::from(r)];
                        (filled, fresh) = (filled + 1, fresh - 1);
                    }
                    left -= 1;
                    if left == 0 {
                        break;
                    }
                }
            }
        }
        filled
    }

    /// Returns a function that makes the entry about a node.
    #[inline]
    fn entries(&self, names: &Registry) -> impl Fn(ProfileId) -> Gossip {
        let listed = self.recent.lookup();
        move |about| Gossip {
            about,
            pong_received: listed(about).unwrap_or_else(|| self.unlisted_time(names, about)),
        }
    }

    /// Returns the time to report for a node that is not in `recent`.
    #[cold]
    fn unlisted_time(&self, names: &Registry, about: ProfileId) -> u32 {
        let Profile { node, flags, .. } = names.profile_of(about);
        let row = self.find(node).filter(|_| flags & flag::FAIL == 0);
        row.map_or(0, |r| self.heartbeat(r).second())
    }
}

impl Bus {
    /// Replaces the content of `section` with the entries for one packet. By default, they cover a tenth of the nodes (at least
    /// three), followed by the PFAIL nodes.
    ///
    /// redis: the gossip part of clusterSendPing, clusterSetGossipEntry @7.0.15
    /// deviates: in a large cluster, the buckets are consecutive instead of independent.
    #[inline(always)] // on the hot path, with a single caller
    pub(super) fn fill_gossip(
        &mut self,
        cx: &mut Cx<'_>,
        receiver: Option<RowIdx>,
        section: &mut Vec<Gossip>,
    ) {
        let (rules, nodes, rng) = (&cx.rules.cluster, &mut self.nodes, &mut self.rng_gossip);
        if !nodes.changed.is_empty() {
            nodes.intern_profiles(cx.names);
        }
        let percent = self.gossip_percent.unwrap_or(rules.gossip_percent) as usize;
        let wanted = (nodes.len() * percent / 100).max(3).min(nodes.len().saturating_sub(2));
        let skipped = receiver.filter(|_| !rules.gossips_about_receiver);
        // A reused packet usually has the right length already.
        if section.len() != wanted {
            section.resize(wanted, Gossip::default());
        }
        if rules.gossip_consecutive || nodes.is_large() {
            if nodes.candidates.is_empty() {
                nodes.list_candidates();
            }
            // Valkey ignores buckets. A section of more than half the nodes could not be filled with one node per bucket.
            let buckets = (!rules.gossip_consecutive && percent <= 50).then_some(wanted * TRIES_PER_ENTRY);
            skipped.into_iter().for_each(|r| nodes.candidates.update(nodes.dict.position(r), None));
            let filled = nodes.candidates.fill(rng, buckets, section, nodes.entries(cx.names));
            skipped.into_iter().for_each(|r| nodes.update_candidate(r));
            section.truncate(filled);
        } else {
            let (filled, entry) = (nodes.draw(rng, skipped, section), nodes.entries(cx.names));
            section.truncate(filled);
            section.iter_mut().for_each(|g| *g = entry(g.about));
        }
        if self.stats_pfail_nodes > 0 {
            section.reserve_exact(nodes.pfail().len());
            let suspects = nodes.pfail().iter().filter(|&&r| !nodes.is(r, flag::HANDSHAKE | flag::NOADDR));
            let entries =
                suspects.map(|&r| Gossip { about: nodes.profiles[usize::from(r)], pong_received: 0 });
            section.extend(entries.take(self.stats_pfail_nodes as usize));
        }
    }

    /// Processes the gossip section of a received packet. `sender` is `None` for a MEET from an unknown node, whose gossip is not allowed
    /// to add nodes.
    ///
    /// redis: clusterProcessGossipSection @7.0.15
    #[inline(always)] // on the hot path of `receive`
    pub(super) fn process_gossip(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        sender: Option<RowIdx>,
        section: &[Gossip],
    ) {
        let latest = ((host.mstime + FUTURE_TOLERANCE_MS) / 1000) as u32;
        let rest = self.nodes.recent.advance(section, latest);
        if !rest.is_empty() {
            self.process_news(cx, host, sender, latest, rest);
        }
    }

    /// Processes the rest of a gossip section, from the first entry that does more than advance a healthy node's PONG time.
    /// Times after `latest` are ignored.
    #[inline(never)]
    fn process_news(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        sender: Option<RowIdx>,
        latest: u32,
        mut section: &[Gossip],
    ) {
        let rules = &cx.rules.cluster;
        let may_report = sender.is_some_and(|s| {
            let row = self.row(s);
            row.is_master() && (row.numslots > 0 || !rules.only_voters_count)
        });
        let may_take_back = may_report || sender.is_some() && rules.report_ends != ReportEnds::WhenTakenBack;
        let by = sender.map_or(NodeId::NONE, |s| self.row(s).id);
        // Gossip does not update the PONG times of nodes with one of these flags.
        let excluded = if rules.pong_time_if_healthy { flag::UNHEALTHY } else { 0 };
        while let [entry, rest @ ..] = self.nodes.recent.advance(section, latest) {
            section = rest;
            let g = cx.names.profile_of(entry.about);
            let (is_failing, has_address) =
                (g.flags & (flag::PFAIL | flag::FAIL) != 0, g.flags & flag::NOADDR == 0);
            let Some(r) = self.find(g.node) else {
                if sender.is_some() && has_address && !self.blacklisted(host, g.node) {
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
            // If the sender merely sees another role or address, a healthy node's time advances as usual.
            let as_known = [Gossip { about: self.nodes.profiles[usize::from(r)], ..*entry }];
            if self.nodes.recent.advance(&as_known, latest).is_empty() {
                continue;
            }
            let mut is_reported = self.nodes.reports_of(r) > 0;
            if is_reported {
                if may_take_back && r != ME && self.remove_failure_report(cx, r, by) {
                    cx.note(Level::Debug, || Fact::ReportedBack { by, node: g.node });
                }
                is_reported = self.failure_reports(cx, r) > 0;
            }
            let is_pinged = || self.nodes.heartbeats[usize::from(r)].ping_sent != 0;
            if !is_reported && !is_pinged() && !self.nodes.is(r, excluded) && entry.pong_received <= latest {
                let heartbeat = self.nodes.heartbeat(r).with_gossip(Some(entry.pong_received));
                self.nodes.set_heartbeat(r, 0, heartbeat.pong_received);
            }
            let is_suspect = self.nodes.is(r, flag::FAIL | flag::PFAIL);
            if is_suspect && has_address && self.row(r).endpoint != g.endpoint {
                self.free_link(cx, r);
                self.row_mut(r).endpoint = g.endpoint;
                self.set_flags(r, 0, flag::NOADDR);
            }
        }
    }
}
