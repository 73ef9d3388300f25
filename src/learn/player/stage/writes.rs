//! The clients' writes: where they go, and when each has ended.

use std::collections::BTreeSet;

use super::Scene;
use engine::base::{Dur, Id, NodeTime, SimTime};
use engine::check::ledger::{RequestCounts, WriteSet};
use engine::redis::tools::clients::{App, ClientSpec, Outcome, topology};
use engine::trace::{Fact, HostId};
use support::Order as _;

/// Enough keys to meet every master of a deployment whose arrows can be drawn.
const SAMPLED_KEYS: usize = 300;
/// A client has begun to write after this time.
const FIRST_WRITE_WITHIN: Dur = Dur::ms(100);
/// An application's share of reads is given in thousandths.
const ALL_READS: u32 = 1000;

/// A write that has ended.
pub(super) struct EndedWrite {
    pub at: SimTime,
    pub client: usize,
    /// `None` if the client does not use slots.
    pub slot: Option<u16>,
    /// `None` if it failed.
    acked: Option<AckedWrite>,
}

/// Identifies a client's write in a [`WriteSet`].
#[derive(Clone, Copy)]
struct AckedWrite {
    key: u32,
    number: u32,
}

impl AckedWrite {
    /// A client that is not an application numbers all its writes in one sequence.
    fn in_sequence(index: usize) -> AckedWrite {
        AckedWrite { key: 0, number: index as u32 + 1 }
    }
}

impl EndedWrite {
    pub fn succeeded(&self) -> bool {
        self.acked.is_some()
    }

    pub fn is_in(&self, writes: &WriteSet, client: HostId) -> bool {
        let is_among = |acked: AckedWrite| writes.contains(client, acked.key, acked.number);
        self.client == client.index() && self.acked.is_some_and(is_among)
    }
}

impl Scene<'_> {
    /// Returns the writes of all clients that have ended since `from`, in that order.
    pub(super) fn writes_since(&self, from: SimTime) -> Vec<EndedWrite> {
        self.writes_between(from, self.now())
    }

    /// Counts the requests of a client that have ended between two times. Successes are exact only
    /// for multiples of [`engine::check::ledger::SUCCESS_PERIOD`], and for the present.
    pub(super) fn requests_between(
        &self,
        client: usize,
        from: SimTime,
        to: SimTime,
    ) -> RequestCounts {
        let history = self.timeline.requests();
        let index = client - self.node_count();
        let last = if to < self.now() {
            history.counts_at(index, to)
        } else {
            history.sample_now(self.world, index).counts
        };
        last - history.counts_at(index, from)
    }

    pub(super) fn writes_between(&self, from: SimTime, to: SimTime) -> Vec<EndedWrite> {
        let mut writes = Vec::new();
        for event in self.events_since(from).iter().take_while(|event| event.at <= to) {
            let (slot, acked) = match event.fact {
                Fact::WriteAcked { key, version, slot, .. } => {
                    (slot, Some(AckedWrite { key, number: version }))
                }
                Fact::WriteFailed { slot, .. } => (slot, None),
                _ => continue,
            };
            writes.push(EndedWrite {
                at: event.at,
                client: event.host.index(),
                slot: Some(slot),
                acked,
            });
        }
        for client in self.client_hosts() {
            self.add_untraced_writes(client, from, &mut writes);
        }
        writes.retain(|write| write.at <= to);
        writes.order_by_key(|write| write.at);
        writes
    }

    /// Only applications record each write in the trace. Other clients keep their own lists.
    fn add_untraced_writes(&self, client: usize, from: SimTime, writes: &mut Vec<EndedWrite>) {
        let simulated = |at: NodeTime| SimTime(at.0.saturating_sub(self.world.plan.epoch_us));
        if let Some(writer) = self.world.client(HostId::new(client)) {
            for (index, write) in writer.writes.iter().enumerate().rev() {
                let Some((at, outcome)) = write.done else { continue };
                let at = simulated(at);
                if at < from {
                    break;
                }
                let acked = (outcome == Outcome::Acked).then_some(AckedWrite::in_sequence(index));
                writes.push(EndedWrite { at, client, slot: Some(write.slot), acked });
            }
        }
        if let Some(writer) = self.world.sentinel_client(HostId::new(client)) {
            for (index, &(_, acked_at, _)) in writer.acks.iter().enumerate().rev() {
                let at = simulated(acked_at);
                if at < from {
                    break;
                }
                let acked = Some(AckedWrite::in_sequence(index));
                writes.push(EndedWrite { at, client, slot: None, acked });
            }
        }
    }

    /// Returns the host of a node in an application's slot map.
    pub(super) fn host_in_map(&self, app: &App, node: topology::Node) -> Option<usize> {
        let address = app.topology.nodes.get(usize::from(node))?;
        self.world.last_host_at(*address).map(HostId::index)
    }

    /// Returns the nodes that a client sends its writes to.
    pub(super) fn write_targets(&self, client: usize) -> Vec<usize> {
        let mut targets = Vec::from_iter(self.single_target(client));
        if let Some(app) = self.world.client(HostId::new(client)).and_then(|client| client.app()) {
            let slots = app.slots().take(SAMPLED_KEYS);
            let masters = BTreeSet::from_iter(slots.filter_map(|slot| app.write_target(slot)));
            targets.extend(masters.into_iter().filter_map(|node| self.host_in_map(app, node)));
        }
        // Before its first write, a client without a slot map has only one choice.
        let has_begun = self.now() > self.formed_at() + FIRST_WRITE_WITHIN;
        if targets.is_empty() && !has_begun && !self.is_cluster() {
            targets.extend(self.shards().first().map(|shard| shard.master));
        }
        targets.sort_unstable();
        targets
    }

    /// Returns the node of a client that talks to one at a time.
    fn single_target(&self, client: usize) -> Option<usize> {
        let address = match self.client_spec(client) {
            ClientSpec::Writer { node, .. } | ClientSpec::Prober { node, .. } => *node,
            ClientSpec::Sentinel(_) => self.world.sentinel_client(HostId::new(client))?.master()?,
            ClientSpec::App(_) | ClientSpec::Outside(_) => return None,
        };
        self.world.last_host_at(address).map(HostId::index)
    }

    /// Returns how many commands of a client wait for a reply from the node.
    pub(super) fn pending_commands(&self, client: usize, node: usize) -> usize {
        let Some(program) = self.world.client(HostId::new(client)) else { return 0 };
        if let Some(app) = program.app() {
            return app
                .nodes_awaiting_reply()
                .filter(|&to| self.host_in_map(app, to) == Some(node))
                .count();
        }
        if !self.write_targets(client).contains(&node) {
            return 0;
        }
        program.writes.iter().rev().take_while(|write| write.done.is_none()).count()
    }
}

pub(super) fn only_reads(client: &ClientSpec) -> bool {
    matches!(client, ClientSpec::App(app) if app.reads == ALL_READS)
}

/// Whether a write counts only once WAIT confirms it. One that does not count may still be there.
pub(super) fn waits_for_replicas(client: &ClientSpec) -> bool {
    matches!(client, ClientSpec::App(app) if app.wait.is_some())
}
