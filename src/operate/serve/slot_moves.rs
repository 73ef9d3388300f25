//! Notices when slots begin to move between the masters of a cluster, and when they have arrived.

use std::collections::BTreeMap;

use engine::trace::{Fact, HostId};
use engine::world::World;
use slot::SlotSet;

#[derive(Debug, Default)]
pub(super) struct SlotMoves {
    /// The state of each node at the last update. A dead node keeps its entry.
    nodes: BTreeMap<HostId, NodeState>,
    /// For each node, the number of moves that have begun but not finished.
    open: BTreeMap<HostId, u32>,
    /// Number of trace events processed so far.
    events_read: usize,
}

#[derive(Clone, Debug)]
struct NodeState {
    is_master: bool,
    owned: SlotSet,
    migrating: SlotSet,
}

/// What has happened between two updates. Slots are ranges separated by blanks, as in the trace.
pub(super) struct MoveChanges {
    pub begun: Vec<BegunMove>,
    pub finished: Vec<FinishedMove>,
    /// The number of open moves of each node that no longer moves any slots.
    pub cancelled: BTreeMap<HostId, u32>,
}

pub(super) struct BegunMove {
    pub from: HostId,
    pub slots: String,
}

pub(super) struct FinishedMove {
    pub from: HostId,
    pub to: HostId,
    pub slots: String,
}

impl SlotMoves {
    pub fn update(&mut self, world: &World) -> MoveChanges {
        let before = self.nodes.clone();
        self.read_nodes(world);
        let begun = self.begun_moves(world, &before);
        let finished = self.finished_moves(world, &before);
        self.events_read = world.trace.events.len();

        for BegunMove { from, .. } in &begun {
            *self.open.entry(*from).or_default() += 1;
        }
        if !finished.is_empty() {
            // The clients of all nodes hear of a finished move.
            for count in self.open.values_mut() {
                *count = count.saturating_sub(1);
            }
        }
        let cancelled =
            self.open.extract_if(.., |&host, _| !is_moving_slots(world, host)).collect();
        MoveChanges { begun, finished, cancelled }
    }

    fn read_nodes(&mut self, world: &World) {
        for host in world.node_hosts() {
            let Some(bus) = world.bus(host) else { continue };
            let state = NodeState {
                is_master: bus.me().is_master(),
                owned: world.claimed(host).cloned().unwrap_or(SlotSet::EMPTY),
                migrating: bus.migrating_to.keys().copied().collect(),
            };
            self.nodes.insert(host, state);
        }
    }

    fn begun_moves(&self, world: &World, before: &BTreeMap<HostId, NodeState>) -> Vec<BegunMove> {
        let mut begun = Vec::new();
        for event in &world.trace.events[self.events_read..] {
            if let Fact::SlotMoveBegun { slots, .. } = &event.fact {
                begun.push(BegunMove { from: event.host, slots: slots.to_string() });
            }
        }
        for (&from, node) in &self.nodes {
            let old = before.get(&from).map_or(&SlotSet::EMPTY, |old| &old.migrating);
            let new = node.migrating.without(old);
            if !new.is_empty() {
                begun.push(BegunMove { from, slots: new.to_string() });
            }
        }
        begun
    }

    /// Returns the slots that have moved from a running master to another one. A failover is no
    /// such move, because client libraries do not expect a replica as the destination.
    fn finished_moves(
        &self,
        world: &World,
        before: &BTreeMap<HostId, NodeState>,
    ) -> Vec<FinishedMove> {
        let mut finished = Vec::new();
        for (&to, node) in &self.nodes {
            let Some(old) = before.get(&to).filter(|old| old.is_master) else { continue };
            let gained = node.owned.without(&old.owned);
            if gained.is_empty() {
                continue;
            }
            for (&from, source) in before.iter().filter(|(from, _)| **from != to) {
                let mut taken = gained.clone();
                taken.keep_all(&source.owned);
                if !taken.is_empty() && world.bus(from).is_some() {
                    finished.push(FinishedMove { from, to, slots: taken.to_string() });
                }
            }
        }
        finished
    }
}

fn is_moving_slots(world: &World, host: HostId) -> bool {
    world.bus(host).is_some_and(|bus| !bus.migrating_to.is_empty())
        || world.server(host).is_some_and(|server| server.is_handing_over())
}
