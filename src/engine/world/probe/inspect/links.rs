//! The state of the connections between each pair of nodes.

use crate::base::{Dur, Id as _};
use crate::trace::HostId;
use crate::world::World;
use crate::world::net::{CLIENT, ConnState, SERVER};

/// The connections between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkView {
    pub a: HostId,
    pub b: HostId,
    /// Number of cluster bus connections that are up. Normally two.
    pub bus: u8,
    /// Whether data is in flight or queued, from a to b and from b to a.
    pub moving: [bool; 2],
    /// Whether packets are dropped from a to b, and from b to a.
    pub cut: [bool; 2],
    /// Extra latency added by a fault.
    pub slow: Dur,
}

impl World {
    /// Returns all pairs of nodes that are connected, or whose link is cut.
    pub fn link_views(&self) -> Vec<LinkView> {
        let mut matrix = vec![None; self.plan.nodes.len().pow(2)];
        for conn in &self.net.conns {
            let [client, server] = conn.hosts;
            if conn.state() == ConnState::Free || client == server {
                continue;
            }
            let Some(view) = self.link_in(&mut matrix, client, server) else { continue };
            let is_up =
                conn.state() == ConnState::Established && conn.open(CLIENT) && conn.open(SERVER);
            view.bus += u8::from(conn.is_bus() && is_up);
            for side in [CLIENT, SERVER] {
                let [from_a, from_b] = &mut view.moving;
                let moving = if conn.hosts[side] == view.a { from_a } else { from_b };
                *moving |= conn.last_arrival[side] > self.now() || conn.waiting(side);
            }
        }
        for &(from, to) in self.net.cuts.keys() {
            self.link_in(&mut matrix, from, to);
        }
        matrix.into_iter().flatten().collect()
    }

    /// Returns the link between two hosts in a matrix of all nodes, and adds it if it is new.
    /// `None` unless both are nodes.
    fn link_in<'a>(
        &self,
        matrix: &'a mut [Option<LinkView>],
        one: HostId,
        other: HostId,
    ) -> Option<&'a mut LinkView> {
        let count = self.plan.nodes.len();
        let a = one.min(other);
        let b = one.max(other);
        if b.index() >= count {
            return None;
        }
        let cell = &mut matrix[a.index() * count + b.index()];
        Some(cell.get_or_insert_with(|| self.link_without_connections(a, b)))
    }

    fn link_without_connections(&self, a: HostId, b: HostId) -> LinkView {
        let slow = |x, y| self.net.slow.get(&(x, y)).copied().unwrap_or(Dur::ZERO);
        let cut = [(a, b), (b, a)].map(|link| self.net.cuts.contains_key(&link));
        LinkView { a, b, bus: 0, moving: [false; 2], cut, slow: slow(a, b).max(slow(b, a)) }
    }
}
