//! The latest messages on the cluster bus, and those from and to sentinels, with their contents.
//!
//! The trace has no room for them. Only a world that somebody watches keeps them, and a world that
//! is rewound has its own. Nothing in a run reads them.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::base::{Dur, SimTime};
use crate::redis::Message;
use crate::trace::{ConnId, HostId};
use crate::world::World;
use crate::world::net::Flight;

/// Larger deployments send more than a picture can show, and keep only a few messages.
const MAX_NODES: usize = 16;
const KEPT_IF_LARGE: usize = 100;
/// How long a message is kept after it has arrived.
const KEPT_FOR: Dur = Dur::secs(3);
/// Only a flood of Pub/Sub messages reaches this number.
const MAX_KEPT: usize = 2000;

/// A message that a host has put on the wire.
#[derive(Debug)]
pub struct Tapped {
    pub from: HostId,
    pub to: HostId,
    pub sent: SimTime,
    /// `None` if the link is cut, or if the receiver's machine is off.
    pub arrives: Option<SimTime>,
    /// For how long the receiver had not heard from the sender when this was sent.
    pub silence: Option<Dur>,
    pub message: Message,
}

/// In the order in which they were sent.
pub(in crate::world) type Tap = VecDeque<Arc<Tapped>>;

impl World {
    pub(in crate::world) fn begin_tapping(&mut self) {
        self.tap.get_or_insert_default();
    }

    /// Whether all messages of the last seconds are kept.
    pub fn is_tapped(&self) -> bool {
        self.tap.is_some() && self.plan.nodes.len() <= MAX_NODES
    }

    /// Returns all messages of the last seconds, the oldest first, or none in a large deployment.
    pub fn tapped(&self) -> impl DoubleEndedIterator<Item = &Tapped> {
        self.latest_messages().filter(|_| self.is_tapped())
    }

    /// Returns the messages that have been kept, the oldest first.
    pub fn latest_messages(&self) -> impl DoubleEndedIterator<Item = &Tapped> {
        let is_recent = |it: &&Tapped| it.sent <= self.now() && !it.is_old_at(self.now());
        self.tap.iter().flatten().map(Arc::as_ref).filter(is_recent)
    }

    pub(in crate::world) fn note_on_wire(
        &mut self,
        conn: ConnId,
        side: usize,
        flight: Flight,
        sent: SimTime,
        arrives: Option<SimTime>,
    ) {
        if self.tap.is_none() {
            return;
        }
        let conn = self.net.conn(conn);
        let from = conn.hosts[side];
        let to = conn.hosts[1 - side];
        let is_sentinel = |host: HostId| self.sentinel(host).is_some();
        if !conn.is_bus() && !is_sentinel(from) && !is_sentinel(to) {
            return;
        }
        let silence = self.silence(to, from).map(|silence| silence.passed);
        let message = self.net.flight(flight).message.clone();
        let now = self.now();
        let most = if self.is_tapped() { MAX_KEPT } else { KEPT_IF_LARGE };
        let tap = self.tap.get_or_insert_default();
        while tap.len() >= most || tap.front().is_some_and(|oldest| oldest.is_old_at(now)) {
            tap.pop_front();
        }
        tap.push_back(Arc::new(Tapped { from, to, sent, arrives, silence, message }));
    }
}

impl Tapped {
    fn is_old_at(&self, now: SimTime) -> bool {
        self.arrives.unwrap_or(self.sent) + KEPT_FOR < now
    }
}
