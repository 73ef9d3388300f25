//! Opens TCP connections: the SYN, and its answer or refusal.

use super::host::{Power, Program};
use super::net::{Attempt, CLIENT, ConnState, SERVER, SYN_BYTES};
use super::parking::EVENTS_PER_RETRY;
use super::resend::next_syn;
use super::retransmit::retry_event;
use super::{Ev, NodePort, World};
use crate::base::{Address, Id as _, SimTime};
use crate::redis::{Addr, Input, access::is_loopback_only};
use crate::trace::{ConnId, FactId, HostId};

/// The range of ports from which clients connect.
pub(super) const FIRST_SOURCE_PORT: u16 = 40_000;
const SOURCE_PORTS: u32 = 20_000;

impl World {
    pub(super) fn connect(&mut self, host: HostId, id: ConnId, addr: Addr, tag: u32, at: SimTime) {
        let addr = Addr { ip: self.names.resolve_or_keep(addr.ip), ..addr };
        if let Some(time) = addr.ip.host_name().and_then(|name| self.names.failed_lookup_time(name))
            && self.hosts[host].server().is_some()
        {
            // The name does not resolve, so a server blocks until the lookup fails. Sentinels have
            // already done the lookup.
            self.stall(host, time);
        }
        let is_node = self.begin_attempt(host, id, addr, tag, at);
        if self.net.conn(id).is_retry {
            self.events_of_retries += EVENTS_PER_RETRY;
        }
        if is_node {
            self.send_syn(id, at);
        } else if addr.ip.host_name().is_some() || self.has_running_machine_at(addr.ip) {
            // The name does not resolve, or the machine is running but none of its nodes uses this
            // port.
            let generation = self.net.conn(id).generation;
            let rtt = self.net.latency(id, CLIENT, SYN_BYTES, at);
            self.queue.push(at + rtt, Ev::Refused { conn: id, generation });
        }
        // Otherwise no machine has this address, and the SYN is never answered.
    }

    fn has_running_machine_at(&self, ip: Address) -> bool {
        self.hosts.iter().any(|host| host.address() == ip && host.power != Power::Off)
    }

    /// Creates the connection. Returns whether the address belongs to a node.
    pub(super) fn begin_attempt(
        &mut self,
        host: HostId,
        id: ConnId,
        addr: Addr,
        tag: u32,
        at: SimTime,
    ) -> bool {
        let found = self.addresses.owner(addr);
        let NodePort { host: server, is_bus: bus } = found.unwrap_or(NodePort::client(host));
        let zones_differ = self.zones_differ(host, server);
        let real = matches!(self.hosts[host].program, Some(Program::Outside(_)));
        self.net.open(id, Attempt { client: host, server, bus, zones_differ, real, tag, at });
        if self.hosts[host].real.is_none() && self.hosts[host].rules.cluster.no_delay {
            self.net.conn_mut(id).set_no_delay(host);
        }
        found.is_some()
    }

    pub(super) fn zones_differ(&self, a: HostId, b: HostId) -> bool {
        self.hosts[a].place.zone != self.hosts[b].place.zone
    }

    /// Queues the arrival of a SYN, or of its refusal.
    fn queue_for_attempt(&mut self, at: SimTime, id: ConnId, ev: Ev) {
        if self.net.conn(id).is_retry {
            self.queue.push_retry(at, id, ev);
        } else {
            self.queue.push(at, ev);
        }
    }

    pub(super) fn send_syn(&mut self, id: ConnId, at: SimTime) {
        let conn = self.net.conn(id);
        let [from, to] = conn.hosts;
        let generation = conn.generation;
        let tries = conn.syn_tries();
        if self.is_unreachable(from, to) {
            self.queue.push(next_syn(at, tries), retry_event(id, generation, CLIENT));
            return;
        }
        let latency = self.net.latency(id, CLIENT, SYN_BYTES, at);
        self.queue_for_attempt(at + latency, id, Ev::Syn { conn: id, generation });
    }

    pub(super) fn syn(&mut self, id: ConnId, generation: u16) {
        let Some(conn) = self.net.current(id, generation) else { return };
        let [from, to] = conn.hosts;
        let bus = conn.is_bus();
        let tries = conn.syn_tries();
        let back = self.net.latency(id, SERVER, SYN_BYTES, self.now);
        if self.net.is_cut(to, from) {
            // The SYN-ACK is lost, so the client sends its SYN again.
            let at = next_syn(self.now, tries);
            self.queue.push(at, retry_event(id, generation, CLIENT));
            return;
        }
        if !self.is_listening(to) || !self.accepts_connections(to, from) {
            self.queue_for_attempt(self.now + back, id, Ev::Refused { conn: id, generation });
            return;
        }
        self.net.conn_mut(id).set_open(SERVER, true);
        self.queue.push(self.now + back, Ev::SynAck { conn: id, generation });
        let port = FIRST_SOURCE_PORT + (id.0 % SOURCE_PORTS) as u16;
        let peer = Addr { ip: self.source_address(from, id), port };
        // Simulated clients are trusted. Servers, sentinels and real programs have to authenticate.
        let trusted = !matches!(
            self.hosts[from].program,
            Some(Program::Server(_) | Program::Sentinel(_) | Program::Outside(_))
        );
        self.input(to, Input::Accepted { conn: id, bus, peer, trusted }, FactId::NONE);
    }

    /// Returns the address from which a client's connection comes.
    fn source_address(&self, client: HostId, id: ConnId) -> Address {
        let chosen = match &self.hosts[client].program {
            Some(Program::Outside(outside)) => outside.source_of(self.net.conn(id).tags[CLIENT]),
            Some(Program::Server(server)) => Address::parse_ip(&server.conf.bind_source_addr),
            _ => None,
        };
        chosen.unwrap_or(self.hosts[client].address())
    }

    /// A real process may need several turns before it listens.
    fn is_listening(&self, host: HostId) -> bool {
        let h = &self.hosts[host];
        h.is_up()
            && (h.real.is_none()
                || self.addresses.listening.contains_key(&self.plan.nodes[host.index()].addr()))
    }

    /// Returns whether `to` accepts connections from `from`. A process that is bound only to its
    /// loopback interface does not accept connections from other machines.
    pub fn accepts_connections(&self, to: HostId, from: HostId) -> bool {
        let to = &self.hosts[to];
        let from = &self.hosts[from];
        let conf = match &to.program {
            Some(Program::Server(s)) => &s.conf,
            Some(Program::Sentinel(s)) => &s.conf,
            _ => return true,
        };
        let same_machine = to.address().is_loopback()
            || to.ip == from.ip
            || (to.place.host.is_some() && to.place.host == from.place.host);
        same_machine || !is_loopback_only(conf)
    }

    pub(super) fn syn_ack(&mut self, id: ConnId, generation: u16) {
        let Some(conn) = self.net.current(id, generation) else { return };
        if conn.state() != ConnState::Connecting || !conn.open(CLIENT) {
            return;
        }
        let host = conn.hosts[CLIENT];
        let tag = conn.tags[CLIENT];
        self.net.conn_mut(id).establish();
        self.input(host, Input::Connected { conn: id, tag }, FactId::NONE);
        // Data queued during the handshake goes out ahead of this turn's data.
        if self.net.current(id, generation).is_some()
            && let Some(waiting) = self.net.take_waiting(id, CLIENT)
        {
            self.send_waiting(id, CLIENT, waiting);
        }
    }

    pub(super) fn refused(&mut self, id: ConnId, generation: u16, error: &'static str) {
        let Some(conn) = self.net.current(id, generation) else { return };
        let host = conn.hosts[CLIENT];
        let tag = conn.tags[CLIENT];
        let is_awaited = conn.open(CLIENT);
        let kept = self.keep_for_retry(id);
        if kept.is_none() {
            self.release_connection(id);
        }
        if is_awaited {
            self.input(host, Input::ConnectFailed { conn: id, tag, error }, FactId::NONE);
        }
        if let Some(node) = kept {
            self.try_to_park(id, node);
        }
    }
}
