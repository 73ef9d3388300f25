//! Finds the nodes that have been silent for long, without looking at all of them.

use super::set::NodeSet;
use crate::redis::bus::node::{Heartbeat, Node};
use crate::redis::bus::time::Mstime;

/// A look at all nodes finds those that may count as silent within this time, too.
const LOOKAHEAD_MS: u64 = 1000;

/// Returns when a node's silence began, in ms: at the unanswered ping or else at the last PONG.
pub(super) fn silent_from(heartbeat: Heartbeat) -> u64 {
    Mstime::or_zero(heartbeat.ping_sent.or(heartbeat.pong_received))
}

/// The nodes that are silent or may be soon, and a bound on the times of the others. A time may
/// advance without notice.
#[derive(Clone, Debug, Default)]
pub(super) struct Silence {
    watched: NodeSet,
    /// The silence of a node that is not watched began at this time or later.
    unwatched_from: u64,
    /// No node's silence began before this time.
    earliest: u64,
}

impl Silence {
    pub fn earliest(&self) -> u64 {
        self.earliest
    }

    /// Takes note of a heartbeat that may be earlier than the node's previous one.
    pub fn notice(&mut self, node: Node, heartbeat: Heartbeat) {
        let from = silent_from(heartbeat);
        self.earliest = self.earliest.min(from);
        if from < self.unwatched_from {
            self.watched.insert(node);
        }
    }

    pub fn forget(&mut self, node: Node) {
        self.watched.remove(node);
    }

    /// Returns those of `nodes` whose silence began before `time_ms`.
    pub fn before(
        &mut self,
        time_ms: u64,
        nodes: impl Iterator<Item = Node>,
        heartbeat: impl Fn(Node) -> Heartbeat,
    ) -> Vec<Node> {
        if self.earliest >= time_ms {
            return Vec::new();
        }
        if self.unwatched_from < time_ms {
            let starts = nodes.map(|node| (node, silent_from(heartbeat(node))));
            self.watch_before(time_ms + LOOKAHEAD_MS, starts);
        }
        self.earliest = self.unwatched_from;
        let mut silent = self.watched.to_vec();
        silent.retain(|&node| {
            let from = silent_from(heartbeat(node));
            self.earliest = self.earliest.min(from);
            if from >= time_ms.max(self.unwatched_from) {
                self.watched.remove(node);
            }
            from < time_ms
        });
        silent
    }

    fn watch_before(&mut self, horizon: u64, starts: impl Iterator<Item = (Node, u64)>) {
        self.watched.clear();
        let mut earliest_unwatched: Option<u64> = None;
        for (node, from) in starts {
            if from < horizon {
                self.watched.insert(node);
            } else if earliest_unwatched.is_none_or(|earliest| from < earliest) {
                earliest_unwatched = Some(from);
            }
        }
        self.unwatched_from = earliest_unwatched.unwrap_or(horizon);
    }

    /// Returns whether [`Silence::before`] would find the node as soon as it is silent.
    pub fn covers(&self, node: Node, heartbeat: Heartbeat) -> bool {
        let from = silent_from(heartbeat);
        from >= self.earliest && (from >= self.unwatched_from || self.watched.contains(node))
    }
}
