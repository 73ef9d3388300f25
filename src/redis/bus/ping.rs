//! Heartbeats: sending PING, PONG and MEET, and the cron that decides which nodes to ping and when.

use super::super::{Cx, rules::MeetRetry};
use super::node::{Heartbeat, ME, NO_ROW, Row, RowIdx, flag};
use super::packet::{Body, Packet, kind};
use super::{Bus, Host, Order, gossip::Section, todo};
use crate::trace::{ConnId, Fact, Level, NodeId};

/// Maximum number of connection attempts to a node within half the node timeout, if the version
/// limits them.
const TRIES_PER_TIMEOUT: u64 = 10;

/// Up to this number of nodes, checking all of them is cheaper than waking the server.
const SMALL_CLUSTER: usize = 12;

/// The receivers of a broadcast PONG.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pongs {
    All,
    /// This node's sibling replicas or, if it is a master, its own replicas.
    LocalReplicas,
}

impl Bus {
    /// Runs every 100 ms.
    ///
    /// redis: clusterCron @7.0.15
    ///
    /// Redis loops over all nodes twice per run. For speed, the first loop here skips nodes that
    /// have a link and are not in a handshake, and the second skips nodes whose last PONG or
    /// unanswered PING is less than half the node timeout old.
    /// deviates: in a large cluster, only a loop that limits connection attempts is in table order.
    #[inline]
    pub fn cron(&mut self, cx: &mut Cx<'_>, host: &Host) {
        self.iteration += 1;
        let now = cx.now.ms();
        self.stats_pfail_nodes = self.nodes.pfail().len() as u32;
        let half = self.node_timeout / 2;
        // During a manual failover, check all nodes, because the master pings the replica in every
        // cron run.
        let silent_since = if self.manual.end == 0 { now.saturating_sub(half) } else { u64::MAX };
        if self.nodes.has_unlinked() {
            self.reconnect(cx, host, now);
        }
        self.has_foreign_data &= !host.repl_connected;
        if self.iteration.is_multiple_of(10) {
            self.ping_random_node(cx, host);
        }
        // In a small cluster, random pings leave no node silent. An outdated bound would wake the
        // server for nothing.
        if self.nodes.len() <= SMALL_CLUSTER
            && self.nodes.earliest_sign() < silent_since.saturating_add(1000)
        {
            self.nodes.renew_earliest_sign();
        }
        let update_state = self.nodes.earliest_sign() < silent_since
            && self.check_silent(cx, host, silent_since, now);
        let me = self.me();
        let replica = me.is(flag::SLAVE);
        if replica && !host.has_masterhost && me.slaveof != NO_ROW {
            let e = cx.names.endpoint_of(self.row(me.slaveof).endpoint);
            if let Some(ip) = e.ip {
                self.orders.push(Order::Follow { ip, port: e.port });
            }
        }
        self.check_manual_timeout(cx, now);
        if replica {
            self.handle_manual_failover(cx, host);
            self.handle_slave_failover(cx, host);
            self.consider_migration(cx, now);
        }
        if update_state || !self.state_ok {
            self.update_state(cx);
        }
    }

    /// Returns the number of cron runs before the next one that pings a random node.
    pub fn runs_to_ping(&self) -> u64 {
        9 - self.iteration % 10
    }

    /// Returns the earliest time, in ms, at which any node could have been silent for half the node
    /// timeout. Until then, the cron only pings random nodes. Returns 0 if any cron run could have
    /// other work to do.
    #[inline]
    pub fn next_duty(&mut self, has_masterhost: bool) -> u64 {
        let me = self.me();
        let follows = has_masterhost && me.slaveof != NO_ROW && !self.row(me.slaveof).failed();
        let is_content =
            me.is_master() || follows && self.election.cant.is_none() && !self.may_migrate();
        let is_calm = self.todo == 0
            && !self.nodes.has_unlinked()
            && self.state_ok
            && self.manual.end == 0
            && !self.has_foreign_data
            && self.stats_pfail_nodes as usize == self.nodes.pfail().len();
        if is_calm && is_content {
            self.nodes.earliest_sign().saturating_add(self.node_timeout / 2 + 1)
        } else {
            0
        }
    }

    /// Advances the iteration counter past cron runs that were skipped because they had nothing to
    /// do.
    pub fn rest(&mut self, runs: u32) {
        self.iteration += u64::from(runs);
    }

    /// Expires handshakes and opens missing links. This is the first loop of `clusterCron`.
    ///
    /// redis: clusterNodeCronHandleReconnect @7.0.15
    #[inline(never)]
    fn reconnect(&mut self, cx: &mut Cx<'_>, host: &Host, now: u64) {
        let handshake_timeout = self.handshake_timeout();
        let mut attempts = self.connection_attempts();
        for r in self.nodes.unlinked(cx.rules.cluster.reconnect_limited) {
            let row = self.row(r);
            if row.in_handshake() && now.saturating_sub(row.ctime) > handshake_timeout {
                let node = row.id;
                self.delete_node(cx, r);
                cx.note(Level::Debug, || Fact::HandshakeTimedOut { node });
                continue;
            }
            if row.link.is_some() {
                if cx.rules.cluster.meet_retry == MeetRetry::Again && !row.inbound.is_some() {
                    self.meet_again(cx, host, r, now);
                }
                continue;
            }
            let waits =
                now.saturating_sub(row.link_ctime) < self.node_timeout / 2 / TRIES_PER_TIMEOUT;
            if cx.rules.cluster.reconnect_limited
                && waits
                && attempts == 0
                && !row.inbound.is_some()
            {
                continue;
            }
            attempts -= 1;
            self.open_link(cx, r);
        }
    }

    /// Returns how many connections one cron run may open before it starts skipping recently tried
    /// nodes. The caller decrements this budget. As in Valkey, nodes are skipped only while it is
    /// exactly 0, not once it goes negative. In a small cluster it starts at 0.
    fn connection_attempts(&self) -> i64 {
        let nodes = self.nodes.len() as u64 * 100 / (self.node_timeout / 2).max(1);
        (nodes * TRIES_PER_TIMEOUT) as i64
    }

    /// Sends MEET to a known node that has not connected back within the handshake timeout, since
    /// it may not know this node.
    fn meet_again(&mut self, cx: &mut Cx<'_>, host: &Host, r: RowIdx, now: u64) {
        let row = self.row(r);
        let since = row.inbound_ctime.max(row.ctime).max(row.rare().meet_sent);
        let is_odd = row.is(flag::UNHEALTHY);
        if !is_odd && now.saturating_sub(since) > self.handshake_timeout() {
            self.row_mut(r).rare_mut().meet_sent = now;
            self.set_flags(r, flag::MEET, 0);
            self.send_ping(cx, host, r, kind::MEET);
        }
    }

    pub(super) fn handshake_timeout(&self) -> u64 {
        self.node_timeout.max(1000)
    }

    /// Picks five random nodes, and pings the one whose last PONG is the oldest.
    #[inline]
    fn ping_random_node(&mut self, cx: &mut Cx<'_>, host: &Host) {
        let mut picks = [ME; 5];
        let mut count = 0;
        while count < picks.len() {
            let (r, is_accepted) = self.nodes.dict.pick(self.rng_ping.u32());
            picks[count] = r;
            count += usize::from(is_accepted);
        }
        if self.nodes.is_large() {
            for &r in picks.iter() {
                self.nodes.prefetch(r);
            }
            self.prefetch_gossip();
        }
        let mut oldest = u64::MAX;
        let mut r = NO_ROW;
        for pick in picks {
            let Heartbeat { ping_sent, pong_received } = self.nodes.heartbeat(pick);
            let may_ping =
                |row: &Row| row.link.is_some() && !row.is(flag::MYSELF | flag::HANDSHAKE);
            if pong_received < oldest && ping_sent == 0 && may_ping(self.row(pick)) {
                oldest = pong_received;
                r = pick;
            }
        }
        if r != NO_ROW {
            let node = self.row(r).id;
            cx.note(Level::Debug, || Fact::Pinged { node });
            self.send_ping(cx, host, r, kind::PING);
        }
    }

    /// Checks the nodes that have been silent since before `since`. Returns true if it marked any
    /// of them PFAIL.
    #[inline(never)]
    fn check_silent(&mut self, cx: &mut Cx<'_>, host: &Host, since: u64, now: u64) -> bool {
        let silent = self.nodes.silent(cx.names, since);
        silent.into_iter().fold(false, |marked, r| marked | self.check_node(cx, host, r, now))
    }

    /// Checks a node in the second loop of the cron: closes a dead link, sends a ping that is due,
    /// or marks the node PFAIL. Returns true if it marked the node.
    fn check_node(&mut self, cx: &mut Cx<'_>, host: &Host, r: RowIdx, now: u64) -> bool {
        let nt = self.node_timeout;
        let half = nt / 2;
        let since = |t: u64| now.saturating_sub(t);
        let row = self.row(r);
        if !row.id.is_some() || row.is(flag::MYSELF | flag::NOADDR | flag::HANDSHAKE) {
            return false;
        }
        let Heartbeat { ping_sent, pong_received } = self.nodes.heartbeat(r);
        let pinged = ping_sent != 0;
        let ping_delay = since(ping_sent);
        let data_delay = since(row.data_received);
        if pinged
            && row.link.is_some()
            && since(row.link_ctime) > nt
            && ping_delay > half
            && data_delay > half
        {
            let node = row.id;
            self.free_link(cx, r);
            cx.note(Level::Debug, || Fact::LinkDropped { node });
        }
        let row = self.row(r);
        let linked = row.link.is_some();
        let asks_for_more =
            self.manual.end != 0 && self.manual.replica == r && self.me().is_master();
        if linked && (!pinged && since(pong_received) > half || asks_for_more) {
            self.send_ping(cx, host, r, kind::PING);
            return false;
        }
        if self.pfail_time(r).is_some_and(|end| now > end) {
            self.mark_pfail(cx, host, r);
            return true;
        }
        false
    }

    /// Returns when a node will be marked PFAIL if it stays silent, in Unix milliseconds. `None` if
    /// it has no unanswered ping or is already marked.
    pub fn pfail_time(&self, r: RowIdx) -> Option<u64> {
        let row = self.row(r);
        let ping_sent = self.nodes.heartbeat(r).ping_sent;
        let waits = ping_sent != 0 && !row.is(flag::PFAIL | flag::FAIL);
        waits.then(|| ping_sent.max(row.data_received) + self.node_timeout)
    }

    /// Sends PING, MEET or PONG on the outbound link to the node.
    #[inline]
    pub(super) fn send_ping(&mut self, cx: &mut Cx<'_>, host: &Host, r: RowIdx, kind: u16) {
        let link = self.row(r).link;
        self.send_ping_on(cx, host, link, Some(r), kind);
    }

    /// Sends PING, MEET or PONG on the given link. A PING starts the failure timer for the node at
    /// the other end.
    ///
    /// redis: clusterSendPing @7.0.15
    pub(super) fn send_ping_on(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        conn: ConnId,
        node: Option<RowIdx>,
        kind: u16,
    ) {
        let mut packet =
            cx.spare_packets.pop().unwrap_or_else(|| Packet::new(Body::Gossip(Section::default())));
        self.fill_header(cx, host, kind, &mut packet);
        if let Body::Gossip(section) = &mut packet.body {
            self.fill_gossip(cx, node, section);
        }
        if let Some(r) = node.filter(|_| kind == kind::PING) {
            self.nodes.set_heartbeat(r, cx.now.ms(), self.pong_received(r));
        }
        let to = node.map_or(NodeId::NONE, |r| self.row(r).id);
        self.post(cx, conn, to, packet);
    }

    /// redis: clusterBroadcastPong @7.0.15
    pub(super) fn broadcast_pong(&mut self, cx: &mut Cx<'_>, host: &Host, to: Pongs) {
        if to == Pongs::All {
            self.todo &= !todo::BROADCAST;
        }
        let mine = self.my_master_or_me();
        for r in self.nodes.order().to_vec() {
            let row = self.row(r);
            let is_wanted = to == Pongs::All || row.is(flag::SLAVE) && row.slaveof == mine;
            if is_wanted && row.link.is_some() && r != ME && !row.in_handshake() {
                self.send_ping(cx, host, r, kind::PONG);
            }
        }
    }
}
