//! The gossip section of PING, PONG and MEET, which contains the sender's view of some other nodes.
//!
//! To add a field, declare it in [`Profile`], fill it in `table::profile_of` and read it in
//! `Bus::process_news`.

use super::super::registry::{Profile, ProfileId, Registry};
use super::super::{Cx, rules::ReportEnds};
use super::node::{ME, Row, RowIdx, flag};
use super::packet::{Body, Packet};
use super::{Bus, Host, LARGE_CLUSTER, recent::Block, table::NodeTable};
use crate::base::rng::{Counter, scale};
use crate::trace::{Fact, Level, NodeId};

/// Redis gives up on a section after this many draws per entry that it wants.
const TRIES_PER_ENTRY: usize = 3;
/// In 256ths, how likely these draws are to hit a bucket, for each percent of the nodes wanted.
/// There are about 0.6 buckets per node.
const ODDS_PER_PERCENT: u32 = 13;
/// Nodes are drawn in rounds of at most this many. A round ends with a whole random number, so this
/// affects the results.
const ROUND: usize = 16;
/// A gossiped PONG time more than this far in the future is ignored.
const FUTURE_TOLERANCE_MS: u64 = 500;
/// In a cluster with more masters than this, only the first failure report about a node is traced
/// at `Level::Headline`.
const MAX_HEADLINE_REPORTERS: u32 = 100;

/// One entry of a packet's gossip section. redis: cluster.h clusterMsgDataGossip @7.0.15
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Gossip {
    pub about: ProfileId,
    /// Time of the node's latest PONG that the sender knows of, in Unix seconds. Zero if there is
    /// none, or if the node is failing, because receivers ignore the time in that case.
    pub pong_received: u32,
}

/// The gossip section of a packet.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Section {
    pub entries: Vec<Gossip>,
    /// In a large cluster, the entries about healthy nodes, with times that count from `base`.
    pub(crate) blocks: Vec<Block>,
    pub(super) base: u32,
    /// The number of entries on the wire.
    pub len: u32,
}

impl NodeTable {
    /// Returns the number of entries that a section should have.
    #[inline]
    pub(super) fn wanted(&self) -> usize {
        (self.len() * self.percent as usize / 100).max(3).min(self.len().saturating_sub(2))
    }

    /// Fills `section` with different nodes, each drawn at random. Returns the number of entries,
    /// which have no times yet.
    #[inline(never)] // its loop needs all the registers
    fn draw(&self, rng: &mut Counter, skipped: Option<RowIdx>, section: &mut [Gossip]) -> usize {
        const WORDS: usize = LARGE_CLUSTER.div_ceil(64);
        // `mentioned` has the nodes that are already in the section, and the one to skip.
        let mut mentioned = [0u64; WORDS];
        let ineligible = self.ineligible.words();
        let bit = |r: RowIdx| (usize::from(r) / 64 % WORDS, 1 << (r % 64));
        if let Some((word, bit)) = skipped.map(bit) {
            mentioned[word] |= bit;
        }
        // Number of nodes that can still be picked: initially all but the sender and the receiver.
        let mut fresh = self.len().saturating_sub(2);
        let mut tries = section.len() * TRIES_PER_ENTRY;
        let mut filled = 0;
        while let mut left @ 1.. = (section.len() - filled).min(fresh).min(tries).min(ROUND) {
            tries -= left;
            while left > 0 {
                let random = rng.u64();
                for half in 0..2 {
                    let (r, true) = self.dict.pick((random >> (32 * half)) as u32) else {
                        continue;
                    };
                    let (word, bit) = bit(r);
                    if ineligible[word] & bit != 0 {
                        fresh -= usize::from(r != ME && !self.is(r, flag::PFAIL));
                    } else if mentioned[word] & bit == 0 {
                        mentioned[word] |= bit;
                        section[filled].about = self.profiles[usize::from(r)];
                        filled = filled + 1;
                        fresh = fresh - 1;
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

    /// Like [`NodeTable::draw`], but takes consecutive nodes from a random position on.
    fn take_consecutive(
        &self,
        rng: &mut Counter,
        skipped: Option<RowIdx>,
        section: &mut [Gossip],
    ) -> usize {
        let (before, after) = self.order().split_at(scale(rng.u32(), self.len()));
        let rows =
            after.iter().chain(before).filter(|&&r| Some(r) != skipped && !self.ineligible.has(r));
        section.iter_mut().zip(rows).map(|(g, &r)| g.about = self.profiles[usize::from(r)]).count()
    }

    /// Fills a section in a large cluster.
    #[inline(never)]
    fn sample(
        &mut self,
        names: &Registry,
        rng: &mut Counter,
        skipped: Option<RowIdx>,
        s: &mut Section,
    ) {
        if !std::mem::replace(&mut self.has_odds, true) {
            for r in 0..self.profiles.len() {
                self.update_odds(r as RowIdx);
            }
        }
        if let Some(r) = skipped {
            self.sampler.set(self.profiles[usize::from(r)], 0);
        }
        s.entries.clear();
        s.base = self.recent.base;
        s.len = self.sampler.pick(rng, self.wanted(), |block, picked| {
            let entry = |about| Gossip { about, pong_received: self.unlisted_time(names, about) };
            s.blocks.push(self.recent.tell(block, picked, |node| s.entries.push(entry(node))));
        });
        if let Some(r) = skipped {
            self.update_odds(r);
        }
    }

    /// Gives a node its [odds](super::sampler). All blocks together then yield about as many nodes
    /// as all of Redis's draws.
    #[inline]
    pub(super) fn update_odds(&mut self, r: RowIdx) {
        let profile = self.profiles[usize::from(r)];
        if self.has_odds && profile != ProfileId::NONE {
            // A section of more than half the nodes takes nearly all that it finds, whatever their
            // buckets.
            let sharing = if self.is_consecutive || self.percent > 50 {
                1
            } else {
                self.dict.sharing(r).max(1)
            };
            let odds = (self.percent * ODDS_PER_PERCENT).min(255) as u8 / sharing;
            self.sampler.set(profile, if self.ineligible.has(r) { 0 } else { odds });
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
    /// Replaces the content of `section` with the entries for one packet. By default, they cover a
    /// tenth of the nodes (at least three), followed by the PFAIL nodes.
    ///
    /// redis: the gossip part of clusterSendPing, clusterSetGossipEntry @7.0.15
    /// deviates: in a large cluster, all versions pick entries from random blocks of 32 nodes;
    /// their number is right on average.
    #[inline(always)] // on the hot path, with a single caller
    pub(super) fn fill_gossip(
        &mut self,
        cx: &mut Cx<'_>,
        receiver: Option<RowIdx>,
        section: &mut Section,
    ) {
        let rules = &cx.rules.cluster;
        let nodes = &mut self.nodes;
        let rng = &mut self.rng_gossip;
        if !nodes.changed.is_empty() {
            nodes.intern_profiles(cx.names);
        }
        let skipped = receiver.filter(|_| !rules.gossips_about_receiver);
        section.blocks.clear();
        if nodes.is_large() {
            nodes.sample(cx.names, rng, skipped, section);
        } else {
            let entries = &mut section.entries;
            let wanted = nodes.wanted();
            // A reused packet usually has the right length already.
            if entries.len() != wanted {
                entries.resize(wanted, Gossip::default());
            }
            let pick =
                if nodes.is_consecutive { NodeTable::take_consecutive } else { NodeTable::draw };
            let filled = pick(nodes, rng, skipped, entries);
            entries.truncate(filled);
            for g in entries {
                g.pong_received = nodes
                    .recent
                    .get(g.about)
                    .unwrap_or_else(|| nodes.unlisted_time(cx.names, g.about));
            }
            section.len = filled as u32;
        }
        if self.stats_pfail_nodes > 0 {
            let before = section.entries.len();
            section.entries.reserve_exact(nodes.pfail().len());
            let suspects =
                nodes.pfail().iter().filter(|&&r| !nodes.is(r, flag::HANDSHAKE | flag::NOADDR));
            let entries = suspects
                .map(|&r| Gossip { about: nodes.profiles[usize::from(r)], pong_received: 0 });
            section.entries.extend(entries.take(self.stats_pfail_nodes as usize));
            section.len += (section.entries.len() - before) as u32;
        }
    }

    /// Processes the gossip section of a received packet. `sender` is `None` for a MEET from an
    /// unknown node, whose gossip is not allowed to add nodes.
    ///
    /// redis: clusterProcessGossipSection @7.0.15
    #[inline(always)] // on the hot path of `receive`
    pub(super) fn process_gossip(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        sender: Option<RowIdx>,
        p: &Packet,
    ) {
        let Body::Gossip(section) = &p.body else { return };
        let latest = ((host.mstime + FUTURE_TOLERANCE_MS) / 1000) as u32;
        if !section.blocks.is_empty() {
            self.process_blocks(cx, host, sender, latest, section);
        }
        let rest = self.nodes.recent.advance(&section.entries, latest);
        if !rest.is_empty() {
            self.process_news(cx, host, sender, latest, rest);
        }
    }

    #[inline(never)]
    fn process_blocks(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        by: Option<RowIdx>,
        latest: u32,
        s: &Section,
    ) {
        let mut news = Vec::new();
        for block in s.blocks.iter() {
            self.nodes.recent.hear(block, s.base, latest, &mut news);
        }
        if !news.is_empty() {
            self.process_news(cx, host, by, latest, &news);
        }
    }

    /// Processes the rest of a gossip section, from the first entry that does more than advance a
    /// healthy node's PONG time. Times after `latest` are ignored.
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
        let has_say = |row: &Row| row.is_master() && (row.numslots > 0 || !rules.only_voters_count);
        let may_report = sender.is_some_and(|s| has_say(self.row(s)));
        // The sender, if it may at least take its reports back.
        let reporter =
            sender.filter(|_| may_report || rules.report_ends != ReportEnds::WhenTakenBack);
        let by = sender.map_or(NodeId::NONE, |s| self.row(s).id);
        // Gossip does not update the PONG times of nodes with one of these flags.
        let excluded = if rules.pong_time_if_healthy { flag::UNHEALTHY } else { 0 };
        while let [entry, rest @ ..] = self.nodes.recent.advance(section, latest) {
            section = rest;
            let g = cx.names.profile_of(entry.about);
            let is_failing = g.flags & (flag::PFAIL | flag::FAIL) != 0;
            let has_address = g.flags & flag::NOADDR == 0;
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
                if let Some(s) = reporter.filter(|_| r != ME) {
                    if may_report && self.add_failure_report(cx, r, s) {
                        let is_headline =
                            self.size <= MAX_HEADLINE_REPORTERS || self.nodes.reports_of(r) == 1;
                        let level = if is_headline { Level::Headline } else { Level::Debug };
                        cx.note(level, || Fact::Reported { by, node: g.node });
                    }
                    self.mark_as_failing_if_needed(cx, host, r);
                }
                continue;
            }
            // If the sender merely sees another role or address, a healthy node's time advances as
            // usual.
            let as_known = [Gossip { about: self.nodes.profiles[usize::from(r)], ..*entry }];
            if self.nodes.recent.advance(&as_known, latest).is_empty() {
                continue;
            }
            let mut is_reported = self.nodes.reports_of(r) > 0;
            if is_reported {
                if r != ME && reporter.is_some_and(|s| self.remove_failure_report(cx, r, s)) {
                    cx.note(Level::Debug, || Fact::ReportedBack { by, node: g.node });
                }
                is_reported = self.failure_reports(cx, r) > 0;
            }
            let is_pinged = || self.nodes.heartbeats[usize::from(r)].ping_sent != 0;
            if !is_reported
                && !is_pinged()
                && !self.nodes.is(r, excluded)
                && entry.pong_received <= latest
            {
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Rng;
    use crate::redis::{registry::NodeName, rig::Rig};

    #[test]
    fn a_large_cluster_mentions_each_node_about_as_often_as_redis_draws_it() {
        const NODES: usize = 250;
        const SECTIONS: usize = 6000;
        let mut rig = Rig::new(&["n1"]);
        let mut rng = Rng::named(1, "names");
        let mut bus = Bus::new(&mut rig.cx(), Default::default());
        for i in 1..NODES {
            let name = NodeName::random(&mut rng);
            let r = bus.add_row(rig.names.node(name), name, flag::MASTER, 0);
            // Nodes without slots or a link may not be mentioned. These fill the first block and a
            // part of the second.
            bus.row_mut(r).numslots = u16::from(i >= 50);
            bus.nodes.set_heartbeat(r, 0, 1_000_000);
        }
        let nodes = &mut bus.nodes;
        let mut rng = Counter::named(1, 0, 0, 0);
        nodes.intern_profiles(&mut rig.names);
        let mut sampled = [0u32; NODES];
        let mut drawn = [0u32; NODES];
        for _ in 0..SECTIONS {
            let mut section = Section::default();
            let mut entries = [Gossip::default(); NODES / 10];
            nodes.sample(&rig.names, &mut rng, Some(60), &mut section);
            assert_eq!(section.len as usize, entries.len());
            // Everything is news to an empty list.
            let mut empty = crate::redis::bus::recent::RecentPongs::default();
            for b in section.blocks.iter() {
                empty.hear(b, section.base, u32::MAX, &mut section.entries);
            }
            for g in section.entries.iter() {
                sampled[g.about.0 as usize] += 1;
            }
            let filled = nodes.draw(&mut rng, Some(60), &mut entries);
            for g in entries[..filled].iter() {
                drawn[g.about.0 as usize] += 1;
            }
        }
        assert_eq!(sampled.map(|times| times > 0), std::array::from_fn(|r| r >= 50 && r != 60));
        let is_close = |(a, b): (u32, u32), percent: u32| a.abs_diff(b) * 100 <= b * percent;
        let sums = |has: &dyn Fn(usize) -> bool| {
            (0..NODES).filter(|&r| has(r)).fold((0, 0), |(a, b), r| (a + sampled[r], b + drawn[r]))
        };
        assert!(is_close(sums(&|_| true), 1), "{:?}", sums(&|_| true));
        for sharing in 1..=3 {
            let times = sums(&|r| nodes.dict.sharing(r as RowIdx) == sharing);
            assert!(is_close(times, 7), "buckets of {sharing}: {times:?}");
        }
        for block in 1..NODES / 32 {
            let times = sums(&|r| r / 32 == block);
            assert!(is_close(times, 5), "block {block}: {times:?}");
        }
    }
}
