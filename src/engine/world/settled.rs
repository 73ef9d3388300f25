//! The settled start of a cluster, which builds the state after a long run instead of running that
//! long.
//!
//! First each shard runs alone, which costs next to nothing, so that replication starts as it
//! really does. Then, in a single event, all nodes learn of each other: their links are open, and
//! their pings are spread.

use super::plan::Start;
use super::{NodePort, World, host::Program, turn::context};
use crate::base::{Dur, Id as _, Rng, SimTime, halt, rng::Counter};
use crate::redis::bus::{self, Bus, packet::Packet, settled::PongTimes};
use crate::redis::{Cx, Effect, NodesImage};
use crate::trace::{ConnId, HostId};

/// A synchronisation without data is over within this time after its delay.
const SYNC_TIME: Dur = Dur::secs(2);
/// No setting keeps the shards apart for longer than this.
const LONGEST_WAIT: Dur = Dur::secs(120);

/// A link that another node has opened.
#[derive(Clone, Copy)]
struct InboundLink {
    conn: ConnId,
    from: HostId,
}

impl World {
    /// Returns when the shards are joined: once each replica has synchronised and received a PING
    /// from its master, plus a random part of the period of these PINGs.
    pub(super) fn joining_time(&self) -> SimTime {
        let mut last_start = Dur::ZERO;
        let mut sync_delay = Dur::ZERO;
        let mut ping_period = Dur::secs(1);
        for node in &self.plan.nodes {
            if let Start::At(time) | Start::Random(time) = node.start {
                last_start = last_start.max(time);
            }
            sync_delay = sync_delay.max(Dur::secs(node.conf.repl_diskless_sync_delay.into()));
            ping_period = ping_period.max(Dur::secs(node.conf.repl_ping_replica_period.into()));
        }
        let wait = (sync_delay + SYNC_TIME + ping_period).min(LONGEST_WAIT);
        let part = Rng::named(self.stream_seed, "joining").below64(ping_period.min(LONGEST_WAIT).0);
        SimTime::ZERO + last_start + wait + Dur(part)
    }

    /// Makes one cluster of the shards. `table` has the lines of all nodes.
    pub(super) fn join_shards(&mut self, table: &NodesImage) {
        self.catch_up_all();
        let hosts = Vec::from_iter(self.forming_servers().filter(|&host| self.bus(host).is_some()));
        // First each node opens its links. Both lists are indexed by host.
        let mut introductions: Vec<Option<Box<Packet>>> = vec![None; self.hosts.len()];
        let mut inbound = vec![Vec::new(); self.hosts.len()];
        for &host in &hosts {
            self.change_bus(host, |bus, cx, server| {
                introductions[host.index()] = Some(bus.introduction(cx, server));
                bus.add_other_shards(cx, table);
            });
            self.open_links_at_once(host, &mut inbound);
            self.apply_effects(host);
        }

        // Then each node gets the first packet on every link to it.
        let ids = Vec::from_iter(hosts.iter().filter_map(|&host| Some(self.bus(host)?.me().id)));
        let pongs = self.pong_times(&hosts);
        for (index, &host) in hosts.iter().enumerate() {
            self.change_bus(host, |bus, cx, server| {
                for InboundLink { conn, from } in std::mem::take(&mut inbound[host.index()]) {
                    let packet = introductions[from.index()].as_ref().expect("it has a bus");
                    bus.accept_introduction(cx, server, conn, packet);
                }
                bus.grow_old(cx, ids.iter().copied().zip(pongs.ages_ms(index)));
            });
            self.apply_effects(host);
            self.schedule_cron(host);
        }
        self.net.count_traffic_from(self.now);
    }

    /// Draws when the nodes would last have heard of each other.
    fn pong_times(&self, hosts: &[HostId]) -> PongTimes {
        let buses = Vec::from_iter(hosts.iter().filter_map(|&host| self.bus(host)));
        let now_ms = (self.plan.epoch_us + self.now.0) / 1000;
        let rng = Counter::named(Rng::named(self.stream_seed, "pong times").u64(), 0, 0, 0);
        PongTimes::after_long_run(&buses, now_ms, rng)
    }

    /// Calls `change` with a node's bus. Its effects stay in the outbox.
    fn change_bus(&mut self, id: HostId, change: impl FnOnce(&mut Bus, &mut Cx<'_>, &bus::Host)) {
        // Joining a large cluster is one event that takes seconds.
        halt::if_interrupted();
        let host = &mut self.hosts[id];
        if let Some(Program::Server(server)) = &mut host.program {
            server.with_bus(&mut context!(self, id, host), change);
        }
    }

    /// Establishes the connections that the outbox asks for. One that its server would not accept
    /// fails in the usual way.
    fn open_links_at_once(&mut self, from: HostId, inbound: &mut [Vec<InboundLink>]) {
        let heartbeat_len = self.bus(from).map_or(0, Bus::usual_heartbeat_len);
        for effect in std::mem::take(&mut self.outbox) {
            let Effect::Connect(conn, addr, tag) = effect else {
                self.outbox.push(effect);
                continue;
            };
            if let Some(&NodePort { host: to, is_bus: true }) = self.addresses.listening.get(&addr)
                && self.accepts_connections(to, from)
            {
                self.begin_attempt(from, conn, addr, tag, self.now);
                self.net.establish_as_used(conn, heartbeat_len);
                inbound[to.index()].push(InboundLink { conn, from });
            } else {
                self.connect(from, conn, addr, tag, self.now);
            }
        }
    }
}
