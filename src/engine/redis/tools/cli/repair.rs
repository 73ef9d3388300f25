//! The parts of `redis-cli --cluster fix` that repair uncovered slots and slots with multiple
//! owners.

use std::collections::VecDeque;

use super::fix::refuse_if_masters_unreachable;
use super::move_slot::MoveSlot;
use super::node::format_slot_ranges;
use super::slot_steps::{DelSlot, MostKeys, SetOwner, SetSlot};
use super::step::{Event, Flow, Step};
use super::tool::Tool;
use crate::redis::Cx;

/// Assigns each uncovered slot to a node that has keys in it, or to a random one. Fails if the user
/// declines every repair.
///
/// redis: redis-cli.c clusterManagerFixSlotsCoverage, clusterManagerNodeMasterRandom @7.0.15
///
/// deviates: the random node is drawn from the simulation's random stream. redis-cli seeds `rand()`
/// with the time.
#[derive(Clone, Debug, Default)]
pub(super) struct FixCoverage {
    stage: CoverageStage,
    masters: Vec<usize>,
    /// The slots that are left. Once all masters have been asked, they are sorted by their spread.
    uncovered: VecDeque<UncoveredSlot>,
    /// The group of slots whose repair the user has accepted last.
    accepted: Option<KeySpread>,
}

#[derive(Clone, Debug)]
struct UncoveredSlot {
    slot: u16,
    /// The masters that have keys in it.
    holders: Vec<usize>,
}

impl UncoveredSlot {
    fn spread(&self) -> KeySpread {
        match self.holders[..] {
            [] => KeySpread::NoKeys,
            [_] => KeySpread::OneNode,
            _ => KeySpread::SeveralNodes,
        }
    }
}

/// Where the keys of a slot are. redis-cli repairs the groups in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum KeySpread {
    NoKeys,
    OneNode,
    SeveralNodes,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum CoverageStage {
    #[default]
    Begin,
    /// Asking for keys. The numbers are positions in `uncovered` and `masters`.
    Keys {
        entry: usize,
        master: usize,
    },
    MostKeys,
    Covered {
        owner: usize,
    },
    KeysMoved,
}

impl FixCoverage {
    pub fn of(uncovered: Vec<u16>) -> FixCoverage {
        let slots = uncovered.into_iter().map(|slot| UncoveredSlot { slot, holders: Vec::new() });
        FixCoverage { uncovered: slots.collect(), ..FixCoverage::default() }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match self.stage {
            CoverageStage::Begin => {
                if refuse_if_masters_unreachable(tool, cx, "slots coverage") {
                    return Flow::Exit(1);
                }
                tool.println(cx, ">>> Fixing slots coverage...");
                self.masters = tool.masters();
                self.masters.retain(|&n| tool.nodes[n].is_master());
                self.ask(tool, cx, 0, 0)
            }
            CoverageStage::Keys { entry, master } => {
                let node = self.masters[master];
                let Some(keys) = tool.check_reply(cx, node, event) else { return Flow::Fail };
                if keys.as_array().is_some_and(|k| !k.is_empty()) {
                    self.uncovered[entry].holders.push(node);
                }
                if master + 1 < self.masters.len() {
                    self.ask(tool, cx, entry, master + 1)
                } else {
                    self.ask(tool, cx, entry + 1, 0)
                }
            }
            CoverageStage::MostKeys => {
                let Some(owner) = event.node_with_most_keys() else { return Flow::Fail };
                let addr = tool.addr(owner);
                let slot = self.uncovered[0].slot;
                say!(tool, cx, ">>> Covering slot {slot} moving keys to {addr}");
                self.cover(owner)
            }
            CoverageStage::Covered { owner } => {
                let covered = self.uncovered.pop_front().expect("the slot that was being covered");
                tool.nodes[owner].slots.insert(covered.slot);
                if covered.spread() != KeySpread::SeveralNodes {
                    return self.next(tool, cx);
                }
                self.stage = CoverageStage::KeysMoved;
                Self::move_keys(covered, owner)
            }
            CoverageStage::KeysMoved => self.next(tool, cx),
        }
    }

    /// Asks a master whether it has keys in a slot. After the last slot, begins the repair.
    fn ask(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, entry: usize, master: usize) -> Flow {
        if let Some(&UncoveredSlot { slot, .. }) = self.uncovered.get(entry)
            && let Some(&node) = self.masters.get(master)
        {
            self.stage = CoverageStage::Keys { entry, master };
            return Flow::ask(node, format!("CLUSTER GETKEYSINSLOT {slot} 1"));
        }
        self.uncovered.make_contiguous().sort_by_key(UncoveredSlot::spread);
        self.next(tool, cx)
    }

    /// Begins to cover the next slot of a group that the user accepts.
    fn next(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        while let Some(spread) = self.uncovered.front().map(UncoveredSlot::spread) {
            if self.accepted == Some(spread) || self.confirm(tool, cx, spread) {
                self.accepted = Some(spread);
                return self.choose_owner(tool, cx);
            }
            self.uncovered.retain(|slot| slot.spread() != spread);
        }
        if self.accepted.is_some() { Flow::Done } else { Flow::Fail }
    }

    fn confirm(&self, tool: &mut Tool, cx: &mut Cx<'_>, spread: KeySpread) -> bool {
        let (keys, remedy) = match spread {
            KeySpread::NoKeys => ("no keys across the cluster", "covering with a random node"),
            KeySpread::OneNode => ("keys in just one node", "covering with those nodes"),
            KeySpread::SeveralNodes => ("keys in multiple nodes", "moving keys into a single node"),
        };
        let group = self.uncovered.iter().filter(|it| it.spread() == spread);
        say!(tool, cx, "The following uncovered slots have {keys}:");
        tool.println(cx, format_slot_ranges(&group.map(|it| it.slot).collect()));
        // redis-cli ignores --cluster-yes here.
        tool.confirm(cx, &format!("Fix these slots by {remedy}?"))
    }

    fn choose_owner(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        let UncoveredSlot { slot, holders } = &self.uncovered[0];
        let node = match holders[..] {
            [] => {
                let masters = tool.masters();
                // redis-cli reseeds `rand()` with the time in seconds before each pick, so all
                // picks within one second are the same.
                let mut rng = cx.random_stream(&format!("random master {}", cx.now.0 / 1_000_000));
                masters[rng.below(masters.len() as u32) as usize]
            }
            [holder] => holder,
            _ => {
                self.stage = CoverageStage::MostKeys;
                return Flow::Call(vec![MostKeys::new(tool, holders, *slot).into()]);
            }
        };
        tool.mark_routine();
        say!(tool, cx, ">>> Covering slot {slot} with {}", tool.addr(node));
        self.cover(node)
    }

    fn cover(&mut self, owner: usize) -> Flow {
        self.stage = CoverageStage::Covered { owner };
        let next = &self.uncovered[0];
        let step = match next.spread() {
            KeySpread::SeveralNodes => SetOwner::closing(owner, next.slot),
            KeySpread::NoKeys | KeySpread::OneNode => SetOwner::new(owner, next.slot),
        };
        Flow::Call(vec![step.into()])
    }

    /// Moves the keys of the slot from all other nodes to the new owner.
    fn move_keys(UncoveredSlot { slot, holders }: UncoveredSlot, target: usize) -> Flow {
        let mut steps: Vec<Step> = Vec::new();
        for &node in holders.iter().filter(|&&n| n != target) {
            steps.push(SetSlot::new(node, slot, "NODE", target).into());
            // This node no longer owns the slot but still holds its keys. Mark the slot as
            // importing, so that the node executes MIGRATE instead of redirecting it.
            steps.push(SetSlot::new(node, slot, "IMPORTING", target).into());
            steps.push(MoveSlot::keys_only(node, target, slot).into());
            steps.push(SetSlot::stable(node, slot).into());
        }
        Flow::Call(steps)
    }
}

/// Makes the node with the most keys in a slot its sole owner.
///
/// redis: redis-cli.c clusterManagerFixMultipleSlotOwners @7.0.15
#[derive(Clone, Debug)]
pub(super) struct FixOwners {
    slot: u16,
    owners: Vec<usize>,
    stage: OwnersStage,
    owner: usize,
    /// All masters but `owner`.
    others: Vec<usize>,
}

/// The numbers are indices into [`FixOwners::others`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum OwnersStage {
    Begin,
    MostKeys,
    Owned,
    Count(usize),
    Moved(usize),
}

impl FixOwners {
    pub fn of(slot: u16, owners: Vec<usize>) -> FixOwners {
        FixOwners { slot, owners, stage: OwnersStage::Begin, owner: 0, others: Vec::new() }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let slot = self.slot;
        match self.stage {
            OwnersStage::Begin => {
                say!(tool, cx, ">>> Fixing multiple owners for slot {slot}...");
                self.stage = OwnersStage::MostKeys;
                Flow::Call(vec![MostKeys::new(tool, &self.owners, slot).into()])
            }
            OwnersStage::MostKeys => {
                self.owner = event.node_with_most_keys().unwrap_or(self.owners[0]);
                say!(tool, cx, ">>> Setting slot {slot} owner: {}", tool.addr(self.owner));
                self.others = tool.masters();
                self.others.retain(|&n| n != self.owner);
                self.stage = OwnersStage::Owned;
                Flow::Call(vec![SetOwner::new(self.owner, slot).into()])
            }
            OwnersStage::Owned => self.count_keys(0),
            OwnersStage::Moved(i) => self.count_keys(i + 1),
            OwnersStage::Count(i) => {
                let node = self.others[i];
                let Some(keys) = tool.check_reply(cx, node, event).and_then(|v| v.as_int()) else {
                    return Flow::Fail;
                };
                let mut steps: Vec<Step> = vec![
                    DelSlot::new(node, slot).ignore_errors().into(),
                    SetSlot::new(node, slot, "node", self.owner).into(),
                ];
                if keys > 0 {
                    steps.push(MoveSlot::keys_only(node, self.owner, slot).into());
                }
                self.stage = OwnersStage::Moved(i);
                Flow::Call(steps)
            }
        }
    }

    fn count_keys(&mut self, i: usize) -> Flow {
        self.stage = OwnersStage::Count(i);
        self.others.get(i).map_or(Flow::Done, |&node| Flow::count_keys(node, self.slot))
    }
}
