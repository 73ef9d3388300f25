//! Groups all hosts into the sides of a partition.

use std::collections::BTreeMap;

use super::{Cue, Phrase, Scene, StageFrame, Wall, commands::COMMAND_SHOWN};
use crate::player::ink::Ink;
use engine::base::{Id, tr};
use engine::trace::HostId;
use scenario::Pointer;
use support::Order as _;

/// The groups of hosts that can reach each other.
#[derive(Clone)]
pub(super) struct PartitionSides {
    /// The side on which the deployment goes on.
    pub main: Vec<usize>,
    /// Empty unless the network is split.
    pub cut_off: Vec<Vec<usize>>,
}

impl PartitionSides {
    /// The main side comes first.
    pub fn iter(&self) -> impl Iterator<Item = &Vec<usize>> {
        [&self.main].into_iter().chain(&self.cut_off)
    }
}

impl Scene<'_> {
    /// Whether the network between two hosts is cut in at least one direction.
    pub(super) fn is_cut(&self, a: usize, b: usize) -> bool {
        self.world.is_cut_between(HostId::new(a), HostId::new(b))
    }

    /// Whether a node is behind a wall, apart from the main side.
    pub(super) fn is_cut_off(&self, node: usize) -> bool {
        self.cut_off_sides().iter().any(|side| side.contains(&node))
    }

    pub(super) fn sides(&self) -> &PartitionSides {
        self.derived.sides.get_or_init(|| self.find_sides())
    }

    pub(super) fn main_side(&self) -> &[usize] {
        &self.sides().main
    }

    pub(super) fn cut_off_sides(&self) -> &[Vec<usize>] {
        &self.sides().cut_off
    }

    pub(super) fn is_partitioned(&self) -> bool {
        !self.cut_off_sides().is_empty()
    }

    pub(super) fn wall(&self, cue: &Cue) -> Option<Wall> {
        let mut clients = self.cut_off_sides().first()?.clone();
        clients.retain(|host| self.client_hosts().contains(host));
        let short = tr!("cut off", "被隔离");
        let names = self.names(&clients);
        let long =
            (!clients.is_empty()).then(|| tr!("{short}, with {names}", "与 {names} 一起{short}"));
        let label = Phrase::of(Vec::from_iter(long.into_iter().chain([short])), Ink::Bad);
        Some(Wall { sides: self.cut_off_sides().to_vec(), label, lit: cue.has(&Pointer::Wall) })
    }

    /// Marks each host behind a wall, because a wall alone does not tell inside from outside.
    pub(super) fn mark_sides(&self, stage: &mut StageFrame) {
        let sides = self.cut_off_sides();
        let cut_off = tr!("cut off", "被隔离");
        let mut marks = BTreeMap::new();
        for (index, side) in sides.iter().enumerate() {
            let number = index + 1;
            let mark = match sides.len() {
                1 => Phrase::new(&cut_off, Ink::Bad).or("╳"),
                _ => Phrase::new(format!("{cut_off} #{number}"), Ink::Bad).or(format!("#{number}")),
            };
            marks.extend(side.iter().map(|&host| (host, mark.clone())));
        }
        let servers = stage.shards.iter_mut().flatten();
        for actor in servers.chain(&mut stage.sentinels).chain(&mut stage.clients) {
            actor.side = marks.remove(&actor.host);
        }
    }

    fn find_sides(&self) -> PartitionSides {
        if self.world.net.cuts.is_empty() {
            return PartitionSides { main: (0..=self.operator()).collect(), cut_off: Vec::new() };
        }
        self.sides_under(|a, b| self.is_cut(a, b))
    }

    /// Like [`Scene::sides`], for any cuts. A client is on the first side that it can reach.
    pub(super) fn sides_under(&self, is_cut: impl Fn(usize, usize) -> bool) -> PartitionSides {
        let mut sides = self.connected_nodes(&is_cut);
        for client in self.client_hosts() {
            let is_reached = |&host: &usize| self.is_node(host) && !is_cut(client, host);
            match sides.iter_mut().find(|side| side.iter().any(is_reached)) {
                Some(side) => side.push(client),
                None => sides.push(vec![client]),
            }
        }
        let mut main = sides.remove(0);
        // No cut holds up the operator, whose redis-cli runs beside the node that it talks to.
        let reply = self.world.replies.last().filter(|(at, ..)| *at >= self.ago(COMMAND_SHOWN));
        let asked = reply.map(|(_, node, ..)| node.index());
        let side = asked.and_then(|node| sides.iter_mut().find(|side| side.contains(&node)));
        side.unwrap_or(&mut main).push(self.operator());
        PartitionSides { main, cut_off: sides }
    }

    /// Returns the groups of nodes that can reach each other, the strongest first.
    fn connected_nodes(&self, is_cut: impl Fn(usize, usize) -> bool) -> Vec<Vec<usize>> {
        let mut sides: Vec<Vec<usize>> = Vec::new();
        for node in self.node_hosts() {
            let reaches = |side: &Vec<usize>| side.iter().any(|&other| !is_cut(node, other));
            let (reached, others): (Vec<_>, Vec<_>) = sides.into_iter().partition(reaches);
            sides = others;
            sides.push(reached.into_iter().flatten().chain([node]).collect());
        }
        // A cluster goes on where most of its masters are, even if more nodes are elsewhere.
        let masters = if self.is_cluster() { self.voting_nodes() } else { Vec::new() };
        let has_majority = |side: &[usize]| {
            masters.iter().filter(|master| side.contains(master)).count() * 2 > masters.len()
        };
        sides.order_by_key(|side| std::cmp::Reverse((has_majority(side), side.len())));
        sides
    }
}
