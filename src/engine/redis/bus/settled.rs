//! Gives a node what it would know after a long time in its cluster. This is not part of Redis, and
//! only the settled start of a world uses it.

use super::cron::{RANDOM_PING_CANDIDATES, RUNS_PER_RANDOM_PING};
use super::node::{Heartbeat, ME, Node};
use super::packet::{Body, GOSSIP_LEN, HEADER_LEN, Kind, Packet};
use super::{Bus, Host, links::LinkTag, nodes_conf::NodesImage, receive::Link, time::Mstime};
use crate::base::rng::{Counter, scale};
use crate::redis::Cx;
use crate::trace::{ConnId, NodeId};

/// The time from one run of the cron to the next. The timer is set to 100 ms after a run, and the
/// event loop sleeps for whole milliseconds.
const CRON_PERIOD_MS: u32 = 101;
/// Heartbeats are followed for this many ping intervals, and for this long at most.
const PING_INTERVALS: u32 = 12;
const LONGEST_MS: u32 = 120_000;
/// Silent nodes are rare, and counting them among this many is quicker than looking at each.
const CHUNK: usize = 64;

impl Bus {
    /// Adds the nodes of a table that this node does not know yet, and opens links to them.
    pub(crate) fn add_other_shards(&mut self, cx: &mut Cx<'_>, table: &NodesImage) {
        let mut lines = Vec::from_iter(&table.nodes);
        lines.retain(|line| self.find(line.id).is_none());
        self.load_lines(cx, &lines);
        for line in lines {
            let node = self.find(line.id).expect("the line has been loaded");
            self.open_link(cx, node);
            self.row_mut(node).link_up = true;
        }
    }

    /// Returns the bytes of a PING in a healthy cluster, apart from its extensions.
    pub(crate) fn usual_heartbeat_len(&self) -> u32 {
        HEADER_LEN + GOSSIP_LEN * self.section_len() as u32
    }

    /// Returns a packet that tells all about this node, and nothing about others.
    pub(crate) fn introduction(&self, cx: &Cx<'_>, host: &Host) -> Box<Packet> {
        self.build_packet(cx, host, Kind::Pong, Body::Gossip(Vec::new()))
    }

    /// Handles another node's introduction as the first packet on the link that it has opened.
    pub(crate) fn accept_introduction(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        conn: ConnId,
        packet: &Packet,
    ) {
        self.receive(cx, host, Link { conn, tag: LinkTag::Stranger }, packet);
        if let Some(sender) = self.find(packet.sender) {
            self.update_address_if_needed(cx, sender, conn, packet);
        }
    }

    /// Makes the rows and their links older than any timeout, and sets the age of each last PONG.
    pub(crate) fn grow_old(
        &mut self,
        cx: &mut Cx<'_>,
        pong_ages_ms: impl Iterator<Item = (NodeId, u32)>,
    ) {
        let now_ms = cx.now.ms();
        let long_ago = Mstime::read(now_ms.saturating_sub(self.handshake_timeout() + 1));
        for (id, age_ms) in pong_ages_ms {
            let Some(node) = self.find(id).filter(|&node| node != ME) else { continue };
            self.backdate(node, long_ago);
            let pong_received = Mstime::read(now_ms.saturating_sub(age_ms.into()));
            self.nodes.set_heartbeat(node, Heartbeat { ping_sent: None, pong_received });
        }
        self.update_state(cx);
        self.save(cx, false);
    }

    fn backdate(&mut self, node: Node, time: Option<Mstime>) {
        let mut row = self.row_mut(node);
        row.created = time.unwrap_or(row.created);
        row.link_created = time;
    }
}

/// The times of the last PONGs in a cluster that has run for a long time.
///
/// They decide who pings whom next, and no formula describes them: gossip spreads each fresh time,
/// and all nodes that it has not reached ping together. So this follows the heartbeats for a while,
/// with nothing else of the protocol, which is many times quicker. `benches/settled.rs`
/// compares the result with whole clusters.
pub(crate) struct PongTimes {
    /// For each node, when it last heard of each other one, in ms.
    times: Vec<Vec<u32>>,
    /// For each node, the number of entries in its gossip.
    section_lens: Vec<usize>,
    end_ms: u32,
    rng: Counter,
}

impl PongTimes {
    /// `now_ms` is the time on the wall clock.
    pub fn after_long_run(nodes: &[&Bus], now_ms: u64, mut rng: Counter) -> PongTimes {
        let interval_of = |bus: &Bus| (bus.node_timeout() / 2).min(LONGEST_MS.into()) as u32;
        let intervals = Vec::from_iter(nodes.iter().map(|bus| interval_of(bus)));
        let longest = intervals.iter().copied().max().unwrap_or(0);
        let length_ms = (longest * PING_INTERVALS).next_multiple_of(1000).min(LONGEST_MS);
        // The nodes join one by one. If they came at once, they would ping in step for minutes.
        let mut joining_times = Vec::new();
        for _ in nodes {
            joining_times.push(scale(rng.u32(), length_ms as usize / 3) as u32);
        }
        let mut pongs = PongTimes {
            times: vec![joining_times; nodes.len()],
            section_lens: nodes.iter().map(|bus| bus.section_len()).collect(),
            end_ms: length_ms + (now_ms % 1000) as u32,
            rng,
        };
        pongs.run_crons(&intervals);
        pongs
    }

    /// Returns how long ago a node last heard of each node, in ms.
    pub fn ages_ms(&self, observer: usize) -> impl Iterator<Item = u32> {
        self.times[observer].iter().map(|&time| self.end_ms.saturating_sub(time))
    }

    fn run_crons(&mut self, ping_intervals_ms: &[u32]) {
        let count = self.times.len() as u32;
        for run in 0..=self.end_ms / CRON_PERIOD_MS {
            for (node, &interval_ms) in ping_intervals_ms.iter().enumerate() {
                let now_ms = run * CRON_PERIOD_MS + CRON_PERIOD_MS * node as u32 / count;
                if now_ms > self.end_ms {
                    return;
                }
                let mut receivers = self.silent_nodes(node, now_ms, interval_ms);
                if (u64::from(run) + node as u64).is_multiple_of(RUNS_PER_RANDOM_PING) {
                    receivers.extend(self.random_receiver(node));
                }
                self.ping(node, &receivers, now_ms);
            }
        }
    }

    fn silent_nodes(&self, observer: usize, now_ms: u32, interval_ms: u32) -> Vec<usize> {
        let due_ms = now_ms.saturating_sub(interval_ms);
        let mut silent = Vec::new();
        for (index, times) in self.times[observer].chunks(CHUNK).enumerate() {
            let count: u32 = times.iter().map(|&time| u32::from(time < due_ms)).sum();
            if count == 0 {
                continue;
            }
            for (node, &time) in (index * CHUNK..).zip(times) {
                if time < due_ms && node != observer {
                    silent.push(node);
                }
            }
        }
        silent
    }

    fn random_receiver(&mut self, sender: usize) -> Option<usize> {
        let candidates = [(); RANDOM_PING_CANDIDATES].map(|()| self.random_node());
        let others = candidates.into_iter().filter(|&node| node != sender);
        others.min_by_key(|&node| self.times[sender][node])
    }

    fn random_node(&mut self) -> usize {
        scale(self.rng.u32(), self.times.len())
    }

    /// All PINGs of a run of the cron leave before the first PONG arrives.
    fn ping(&mut self, sender: usize, receivers: &[usize], now_ms: u32) {
        for &receiver in receivers {
            self.gossip(sender, receiver);
        }
        for &receiver in receivers {
            self.gossip(receiver, sender);
            self.times[sender][receiver] = now_ms;
        }
    }

    /// Passes on the times of some consecutive nodes, in whole seconds as on the wire.
    fn gossip(&mut self, sender: usize, receiver: usize) {
        let count = self.times.len();
        let start = self.random_node();
        let len = self.section_lens[sender];
        // The two themselves take no room in a section.
        let is_covered = |&node: &usize| (node + count - start) % count < len;
        let end = start + len + [sender, receiver].into_iter().filter(is_covered).count();
        let [told, known] =
            self.times.get_disjoint_mut([sender, receiver]).expect("nobody pings itself");
        for part in [start..end.min(count), 0..end.saturating_sub(count)] {
            for (known, told) in known[part.clone()].iter_mut().zip(&told[part]) {
                *known = (*known).max(told / 1000 * 1000);
            }
        }
    }
}
