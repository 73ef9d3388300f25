//! Slot ownership, taken from an even split over N masters, CLUSTER NODES,
//! `redis-cli --cluster check` or a nodes.conf.

use engine::base::{Error, error, tr};
use engine::redis_output::{NodeFlags, NodeLine};
use slot::{Measure, SLOTS, SlotSet, Tally, even_split};
use support::paste::nodes;

/// The masters, and the owner of each slot.
pub struct SlotOwners {
    pub masters: Vec<Master>,
    /// Index in `masters` of each slot's owner.
    owners: Vec<Option<usize>>,
}

/// A master and its slots.
pub struct Master {
    /// The node's address or, if that is unknown, a prefix of its id. In an even split, `master 1`
    /// and so on.
    pub name: String,
    /// Id of the node, if it is known.
    pub id: Option<String>,
    pub slots: SlotSet,
}

impl Master {
    fn of(node: &NodeLine) -> Master {
        let mut slots = SlotSet::EMPTY;
        for &(first, last) in &node.slots {
            slots.insert_range(first..=last.min(SLOTS - 1));
        }
        let (port, _) = node.client_port();
        let host = if node.ip.is_empty() { &node.hostname } else { &node.ip };
        let name = if host.is_empty() {
            node.name.as_str()[..8].to_owned()
        } else {
            format!("{host}:{port}")
        };
        Master { name, id: Some(node.name.as_str().to_owned()), slots }
    }
}

impl SlotOwners {
    fn new(masters: Vec<Master>) -> SlotOwners {
        let mut owners = vec![None; usize::from(SLOTS)];
        for (i, master) in masters.iter().enumerate() {
            for slot in master.slots.iter() {
                owners[usize::from(slot)] = Some(i);
            }
        }
        SlotOwners { masters, owners }
    }

    /// Splits the slots like `redis-cli --cluster create`.
    pub fn even(masters: u16) -> SlotOwners {
        let master =
            |(i, slots)| Master { name: tr!("master {i}", "主节点 {i}"), id: None, slots };
        SlotOwners::new((1_usize..).zip(even_split(masters)).map(master).collect())
    }

    /// Parses a nodes.conf, or the output of CLUSTER NODES or `redis-cli --cluster check`. Also
    /// returns notes on what was left out.
    pub fn parse(file: &str, text: &str) -> Result<(SlotOwners, Vec<String>), Error> {
        let (nodes, note) = nodes(file, text).map_err(Error::listed)?;
        let mut masters = Vec::new();
        for node in nodes.nodes.iter().filter(|node| node.flags.has(NodeFlags::MASTER)) {
            // A master that was replaced stays listed without slots, and cannot take any.
            let is_gone = [NodeFlags::FAIL, NodeFlags::PFAIL, NodeFlags::NOADDR]
                .into_iter()
                .any(|flag| node.flags.has(flag));
            if !node.slots.is_empty() || !is_gone {
                masters.push(Master::of(node));
            }
        }
        if masters.iter().all(|master| master.slots.is_empty()) {
            return Err(error!("{file}: no master owns a slot", "{file}: 没有任何主节点拥有槽"));
        }
        Ok((SlotOwners::new(masters), Vec::from_iter(note)))
    }

    pub fn owner(&self, slot: u16) -> Option<&Master> {
        self.masters.get((*self.owners.get(usize::from(slot))?)?)
    }

    /// Returns the name of each master, and the sum of its slots.
    pub fn amounts(&self, tally: &Tally, measure: Measure) -> Vec<(&str, u64)> {
        self.masters.iter().map(|it| (it.name.as_str(), tally.of(&it.slots).by(measure))).collect()
    }

    pub fn slot_sets(&self) -> Vec<SlotSet> {
        self.masters.iter().map(|master| master.slots.clone()).collect()
    }
}
