//! Asks the processor to load what the next events need, because large clusters spend much of their
//! time waiting for memory. Nothing here changes a result.
//!
//! An event's data is found by following pointers: from its connection to a host, its server, and
//! that server's tables. To avoid waiting for any of them, one more pointer is followed each time
//! the event moves up in the queue.

use super::{Ev, World, host::Host, inbox::Inbox, net::CLIENT, net::Network};
use crate::base::{prefetch, prefetch_all};
use crate::redis::{Input, Message, bus::packet::Packet, server::Server};

impl World {
    #[inline(never)]
    pub(super) fn prefetch_events(&mut self) {
        let Some([fifth, fourth, third, second, first]) = self.queue.upcoming() else { return };
        if let Ev::Deliver { conn, .. } | Ev::Syn { conn, .. } | Ev::SynAck { conn, .. } = fifth {
            self.net.prefetch(conn);
        }
        if let Some((host, packet, _)) = self.receiver(fourth) {
            prefetch!(*host, host.cron.runs, host.inbox, host.boots);
            packet.into_iter().for_each(prefetch_packet);
        }
        if let Some((host, packet, _)) = self.receiver(third) {
            packet.into_iter().for_each(prefetch_section);
            host.server().into_iter().for_each(Server::prefetch);
        }
        if let Some((host, packet, tag)) = self.receiver(second) {
            if let Some(bus) = host.bus() {
                bus.prefetch_tables(tag, packet);
            }
        }
        if let Some((host, Some(packet), tag)) = self.receiver(first) {
            if let Some(bus) = host.bus() {
                bus.prefetch_rest(tag, packet);
            }
        }
    }

    /// Returns the host that runs its cron, is connected or receives a packet, the packet, and the
    /// tag of its link or else 0.
    #[inline(always)]
    fn receiver(&self, ev: Ev) -> Option<(&Host, Option<&Packet>, u32)> {
        let (conn, to, packet) = match ev {
            Ev::Cron { host, .. } => return Some((&self.hosts[host], None, 0)),
            Ev::SynAck { conn, .. } => (conn, CLIENT, None),
            Ev::Deliver { conn, side, flight, .. } => {
                let Message::Bus(packet) = &self.net.flight(flight).message else { return None };
                (conn, usize::from(side == 0), Some(&**packet))
            }
            _ => return None,
        };
        let conn = self.net.conn(conn);
        Some((self.hosts.get(conn.hosts[to])?, packet, conn.tags[to]))
    }
}

/// Does the same for the next two packets that a process reads from its inbox.
#[inline]
pub(super) fn prefetch_inbox(inbox: &Inbox, net: &Network) {
    if let Some((Input::Message { conn, message: Message::Bus(packet), .. }, _)) = inbox.get(1) {
        net.prefetch(*conn);
        prefetch_packet(packet);
    }
    if let Some((Input::Message { message: Message::Bus(packet), .. }, _)) = inbox.front() {
        prefetch_section(packet);
    }
}

#[inline(always)]
fn prefetch_packet(packet: &Packet) {
    prefetch!(*packet, packet.body, packet.kind);
}

#[inline(always)]
fn prefetch_section(packet: &Packet) {
    if let Some(section) = packet.gossip() {
        prefetch_all(&section.blocks);
        prefetch_all(&section.entries);
    }
}
