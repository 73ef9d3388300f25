//! Asks the processor to load what the next events need, because large clusters spend much of their time waiting for memory.
//! Nothing here changes a result.
//!
//! An event's data is found by following pointers: from its connection to a host, its server, and that server's tables. To
//! avoid waiting for any of them, one more pointer is followed each time the event moves up in the queue.

use super::{Ev, World, host::Host};
use crate::base::{prefetch, prefetch_all};
use crate::redis::{Message, bus::packet::Packet, server::Server};

impl World {
    #[inline(never)]
    pub(super) fn prefetch_events(&mut self) {
        let Some([fifth, fourth, third, second, first]) = self.queue.upcoming() else { return };
        if let Ev::Deliver { conn, .. } | Ev::SynAck { conn, .. } = fifth {
            self.net.prefetch(conn);
        }
        if let Some((host, packet, _)) = self.receiver(fourth) {
            prefetch!(*host, host.cron.runs, host.inbox, host.boots);
            packet.into_iter().for_each(|packet| prefetch!(*packet, packet.kind));
        }
        if let Some((host, ..)) = self.receiver(third) {
            host.server().into_iter().for_each(Server::prefetch);
        }
        if let Some((host, _, tag)) = self.receiver(second) {
            host.bus().into_iter().for_each(|bus| bus.prefetch_tables(tag));
        }
        if let Some((host, Some(packet), tag)) = self.receiver(first) {
            host.bus().into_iter().for_each(|bus| bus.prefetch_masters(tag));
            prefetch_all(packet.gossip());
        }
    }

    /// Returns the host that runs its cron or receives a packet, the packet, and the tag of its link or else 0.
    #[inline(always)]
    fn receiver(&self, ev: Ev) -> Option<(&Host, Option<&Packet>, u32)> {
        match ev {
            Ev::Cron { host, .. } => Some((&self.hosts[host], None, 0)),
            Ev::Deliver { conn, side, flight, .. } => {
                let (conn, to) = (self.net.conn(conn), usize::from(side == 0));
                let Message::Bus(packet) = &self.net.flight(flight).message else { return None };
                Some((self.hosts.get(conn.hosts[to])?, Some(packet), conn.tags[to]))
            }
            _ => None,
        }
    }
}
