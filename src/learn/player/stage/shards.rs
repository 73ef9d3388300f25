//! Groups the nodes into shards.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Scene;
use crate::player::ink::Ink;
use analysis::FailoverRecord;
use engine::base::{Id, SimTime};
use engine::trace::HostId;
use engine::world::probe::view::{Role, SlotRun};

/// The number of colours that the terminal and the page have for shards.
pub(crate) const SHARD_COLOURS: usize = 6;

/// A master with its replicas, and with the masters that it has replaced.
#[derive(Clone, Debug)]
pub(super) struct StageShard {
    /// The current or last master.
    pub master: usize,
    /// All nodes in ascending order, so that a failover does not move them.
    pub nodes: Vec<usize>,
}

/// Returns the node that has replaced this master by `now`, if any.
pub(crate) fn successor(
    failovers: &[Arc<FailoverRecord>],
    node: usize,
    now: SimTime,
) -> Option<usize> {
    let host = HostId::new(node);
    let won = failovers.iter().filter(|record| record.is_won_by(now));
    let own = won.filter(|record| record.is_about(host) || record.winner_host() == Some(host));
    let last = own.max_by_key(|record| record.milestones.promoted)?;
    last.winner_host().filter(|&winner| winner != host).map(HostId::index)
}

impl Scene<'_> {
    /// Returns the node that has replaced this master, unless it has been given slots again.
    pub(super) fn successor(&self, node: usize) -> Option<usize> {
        let successor = successor(&self.failovers, node, self.now())?;
        if self.owns_slots(node) && self.is_responsive(node) { None } else { Some(successor) }
    }

    fn owns_slots(&self, node: usize) -> bool {
        !self.owned_ranges(node).is_empty()
    }

    pub(super) fn owned_ranges(&self, node: usize) -> &[SlotRun] {
        let ranges = self.derived.owned_ranges.get_or_init(|| {
            let mut ranges = vec![Vec::new(); self.view.nodes.len()];
            for run in &self.view.slots {
                if let Some(owner) = run.owner {
                    ranges[owner].push(*run);
                }
            }
            ranges
        });
        ranges.get(node).map_or(&[], Vec::as_slice)
    }

    /// Returns the master of a replica. If the replica is down, it is the master that the other
    /// nodes remember, or the one in its configuration.
    pub(super) fn master_of(&self, node: usize) -> Option<usize> {
        if self.node(node).role != Role::Unknown {
            let master = self.node(node).master.as_ref()?;
            return self.host_named(master).filter(|&host| self.is_node(host));
        }
        let host = HostId::new(node);
        if !self.is_cluster() {
            return self.world.configured_master(host).map(HostId::index);
        }
        let id = self.world.node_id(host)?;
        let mut buses = self.world.servers().filter_map(|(_, server)| server.bus.as_ref());
        let (bus, row) = buses.find_map(|bus| Some((bus, bus.find(id)?)))?;
        let master = bus.master_of(bus.row(row))?;
        self.world.names.owner(master).map(HostId::index)
    }

    /// Follows replicas to their master, and replaced masters to their successor.
    fn root_master(&self, node: usize) -> usize {
        let mut leader = node;
        // Nodes may follow each other in a circle for a moment.
        for _ in 0..self.node_count() {
            let is_promoted = self.node(leader).role == Role::Unknown && self.has_won_last(leader);
            let master = if is_promoted { None } else { self.master_of(leader) };
            match master.or_else(|| self.successor(leader)) {
                Some(next) => leader = next,
                None => break,
            }
        }
        leader
    }

    /// Whether the node was promoted, and has not been replaced since.
    pub(super) fn has_won_last(&self, node: usize) -> bool {
        let has_won = |record: &Arc<FailoverRecord>| {
            record.winner_host() == Some(HostId::new(node)) && record.is_won_by(self.now())
        };
        self.failovers.iter().any(has_won) && self.successor(node).is_none()
    }

    /// Returns the shards. Cluster nodes without slots, replicas or a master belong to none.
    pub(super) fn shards(&self) -> &[StageShard] {
        self.derived.shards.get_or_init(|| self.find_shards())
    }

    fn find_shards(&self) -> Vec<StageShard> {
        let mut shards: Vec<StageShard> = Vec::new();
        let mut indexes = BTreeMap::new();
        for node in self.node_hosts().filter(|&node| !self.is_sentinel(node)) {
            let master = self.root_master(node);
            let index = *indexes.entry(master).or_insert(shards.len());
            match shards.get_mut(index) {
                Some(shard) => shard.nodes.push(node),
                None => shards.push(StageShard { master, nodes: vec![node] }),
            }
        }
        if self.is_cluster() {
            shards.retain(|shard| {
                shard.nodes.len() > 1
                    || self.owns_slots(shard.master)
                    || self.node(shard.master).slots > 0
            });
        }
        shards
    }

    pub(super) fn shard_of(&self, node: usize) -> Option<&StageShard> {
        Some(&self.shards()[self.shard_index(node)?])
    }

    /// Returns the index of the shard that serves a slot. Without cluster mode, that is the first.
    pub(super) fn shard_for(&self, slot: u16) -> Option<usize> {
        if !self.is_cluster() {
            return (!self.shards().is_empty()).then_some(0);
        }
        let runs = &self.view.slots;
        let run = &runs[runs.partition_point(|run| run.last < slot)];
        self.shard_index(run.owner?)
    }

    fn shard_index(&self, node: usize) -> Option<usize> {
        let indexes = self.derived.shard_indexes.get_or_init(|| {
            let mut indexes = vec![None; self.node_count()];
            for (index, shard) in self.shards().iter().enumerate() {
                for &node in &shard.nodes {
                    indexes[node] = Some(index);
                }
            }
            indexes
        });
        *indexes.get(node)?
    }

    /// Returns the colour of a node's shard.
    pub(super) fn colour(&self, node: usize) -> Ink {
        let colours = self.derived.colours.get_or_init(|| self.choose_colours());
        self.shard_index(node).map_or(Ink::Text, |shard| Ink::Node(colours[shard]))
    }

    /// Gives each shard the colour of its index, or the next that its neighbours on the map lack.
    fn choose_colours(&self) -> Vec<usize> {
        if self.is_one_group() {
            return vec![0; self.shards().len()];
        }
        let owners = self.view.slots.iter().filter_map(|run| self.shard_index(run.owner?));
        let owners = Vec::from_iter(owners);
        let mut neighbours = vec![Vec::new(); self.shards().len()];
        for pair in owners.windows(2) {
            neighbours[pair[0]].push(pair[1]);
            neighbours[pair[1]].push(pair[0]);
        }
        let mut colours = Vec::new();
        for (shard, others) in neighbours.iter().enumerate() {
            let taken = Vec::from_iter(others.iter().filter_map(|&it| colours.get(it).copied()));
            let mut all = (shard..shard + SHARD_COLOURS).map(|colour| colour % SHARD_COLOURS);
            colours
                .push(all.find(|colour| !taken.contains(colour)).unwrap_or(shard % SHARD_COLOURS));
        }
        colours
    }
}
