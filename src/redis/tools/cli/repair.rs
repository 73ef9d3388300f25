//! The parts of `redis-cli --cluster fix` that repair uncovered slots and slots with multiple
//! owners.

use super::move_slot::{DelSlot, MostKeys, MoveSlot, SetOwner, SetSlot};
use super::{Cx, Event, Flow, Step, Tool, fix::refuses_unreachable, node::ranges};

/// Assigns each uncovered slot to a node that has keys in it, or to a random one. Sets [`Tool::ok`]
/// if any slot was assigned.
///
/// redis: redis-cli.c clusterManagerFixSlotsCoverage, clusterManagerNodeMasterRandom @7.0.15
///
/// deviates: the random node is drawn from the simulation's random stream. redis-cli seeds `rand()`
/// with the time.
#[derive(Clone, Debug, Default)]
pub(super) struct FixCoverage {
    uncovered: Vec<u16>,
    at: At,
    masters: Vec<usize>,
    /// Index of the current slot in `uncovered`.
    slot: usize,
    /// Number of masters that have been asked about the current slot.
    asked: usize,
    /// Masters that have keys in the current slot.
    holders: Vec<usize>,
    /// The uncovered slots, grouped by how many nodes have keys in them: none, one or several.
    groups: [Vec<(u16, Vec<usize>)>; 3],
    fixed: u32,
    chosen: usize,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum At {
    #[default]
    Begin,
    Keys,
    /// About to process the next slot in this group.
    Group(usize),
    /// The current slot in this group has been assigned an owner.
    Covered(usize),
    MostKeys,
}

const TITLES: [&str; 3] = [
    "The following uncovered slots have no keys across the cluster:",
    "The following uncovered slots have keys in just one node:",
    "The following uncovered slots have keys in multiple nodes:",
];
const QUESTIONS: [&str; 3] = [
    "Fix these slots by covering with a random node?",
    "Fix these slots by covering with those nodes?",
    "Fix these slots by moving keys into a single node?",
];

impl FixCoverage {
    pub fn of(uncovered: Vec<u16>) -> FixCoverage {
        FixCoverage { uncovered, ..FixCoverage::default() }
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match self.at {
            At::Begin => {
                if refuses_unreachable(t, cx, "slots coverage") {
                    return Flow::Exit(1);
                }
                t.println(cx, ">>> Fixing slots coverage...");
                self.masters = t.list.iter().copied().filter(|&n| t.nodes[n].is_master()).collect();
                self.at = At::Keys;
                self.ask(t, cx)
            }
            At::Keys => {
                let node = self.masters[self.asked];
                let Some(keys) = t.checked(cx, node, event) else { return Flow::Fail };
                if keys.as_array().is_some_and(|k| !k.is_empty()) {
                    self.holders.push(node);
                }
                self.asked += 1;
                self.ask(t, cx)
            }
            At::Group(g) => self.next(t, cx, g),
            At::Covered(g) => {
                let (slot, holders) = self.groups[g].remove(0);
                t.nodes[self.chosen].slots.insert(slot);
                self.fixed += 1;
                self.at = At::Group(g);
                if g < 2 { self.next(t, cx, g) } else { self.gather(slot, &holders) }
            }
            At::MostKeys => {
                let Some(target) = t.found else { return Flow::Fail };
                let addr = t.addr(target);
                let slot = self.groups[2][0].0;
                say!(t, cx, ">>> Covering slot {slot} moving keys to {addr}");
                self.cover(2, target)
            }
        }
    }

    /// Asks the next master whether it has keys in the current slot.
    fn ask(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        while let Some(&slot) = self.uncovered.get(self.slot) {
            if let Some(&node) = self.masters.get(self.asked) {
                return Flow::ask(node, format!("CLUSTER GETKEYSINSLOT {slot} 1"));
            }
            let holders = std::mem::take(&mut self.holders);
            self.groups[holders.len().min(2)].push((slot, holders));
            self.slot += 1;
            self.asked = 0;
        }
        self.begin_group(t, cx, 0)
    }

    fn begin_group(&mut self, t: &mut Tool, cx: &mut Cx<'_>, g: usize) -> Flow {
        if g == 3 {
            t.ok = self.fixed > 0;
            return Flow::Done;
        }
        self.at = At::Group(g);
        if self.groups[g].is_empty() {
            return self.begin_group(t, cx, g + 1);
        }
        let slots = self.groups[g].iter().map(|(slot, _)| *slot).collect();
        t.println(cx, TITLES[g]);
        t.println(cx, ranges(&slots));
        // redis-cli ignores --cluster-yes here.
        if !t.confirm(cx, QUESTIONS[g]) {
            self.groups[g].clear();
        }
        self.next(t, cx, g)
    }

    fn next(&mut self, t: &mut Tool, cx: &mut Cx<'_>, g: usize) -> Flow {
        let Some((slot, holders)) = self.groups[g].first() else {
            return self.begin_group(t, cx, g + 1);
        };
        let slot = *slot;
        let node = match g {
            0 => {
                let masters = t.masters();
                // redis-cli reseeds `rand()` with the time in seconds before each pick, so all
                // picks within one second are the same.
                let mut rng = cx.stream(&format!("random master {}", cx.now.0 / 1_000_000));
                masters[rng.below(masters.len() as u32) as usize]
            }
            1 => holders[0],
            _ => {
                self.at = At::MostKeys;
                return Flow::Again(vec![MostKeys::new(t, holders, slot).into()]);
            }
        };
        t.routine();
        say!(t, cx, ">>> Covering slot {slot} with {}", t.addr(node));
        self.cover(g, node)
    }

    fn cover(&mut self, g: usize, node: usize) -> Flow {
        self.chosen = node;
        self.at = At::Covered(g);
        Flow::Again(vec![SetOwner::new(node, self.groups[g][0].0, g == 2).into()])
    }

    /// Moves the keys of the slot from all other nodes to the new owner.
    fn gather(&self, slot: u16, holders: &[usize]) -> Flow {
        let target = self.chosen;
        let mut steps: Vec<Step> = Vec::new();
        for &node in holders.iter().filter(|&&n| n != target) {
            steps.push(SetSlot::new(node, slot, "NODE", target).into());
            // This node no longer owns the slot but still holds its keys. Mark the slot as
            // importing, so that the node executes MIGRATE instead of redirecting it.
            steps.push(SetSlot::new(node, slot, "IMPORTING", target).into());
            steps.push(MoveSlot::keys_only(node, target, slot).into());
            steps.push(SetSlot::stable(node, slot).into());
        }
        Flow::Again(steps)
    }
}

/// Makes the node with the most keys in a slot its sole owner. redis: redis-cli.c
/// clusterManagerFixMultipleSlotOwners @7.0.15
#[derive(Clone, Debug)]
pub(super) struct FixOwners {
    slot: u16,
    owners: Vec<usize>,
    at: OwnersAt,
    owner: usize,
    others: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum OwnersAt {
    Begin,
    MostKeys,
    Owned,
    Count(usize),
    Moved(usize),
}

impl FixOwners {
    pub fn of(slot: u16, owners: Vec<usize>) -> FixOwners {
        FixOwners { slot, owners, at: OwnersAt::Begin, owner: 0, others: Vec::new() }
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        t.ok = true;
        let slot = self.slot;
        match (self.at, event) {
            (_, Event::Failed) => {
                t.ok = false;
                Flow::Done
            }
            (OwnersAt::Begin, _) => {
                say!(t, cx, ">>> Fixing multiple owners for slot {slot}...");
                self.at = OwnersAt::MostKeys;
                Flow::Again(vec![MostKeys::new(t, &self.owners, slot).into()])
            }
            (OwnersAt::MostKeys, _) => {
                self.owner = t.found.unwrap_or(self.owners[0]);
                say!(t, cx, ">>> Setting slot {slot} owner: {addr}", addr = t.addr(self.owner));
                self.others = t.masters();
                self.others.retain(|&n| n != self.owner);
                self.at = OwnersAt::Owned;
                Flow::Again(vec![SetOwner::new(self.owner, slot, false).into()])
            }
            (OwnersAt::Owned, _) => self.count(0),
            (OwnersAt::Moved(i), _) => self.count(i + 1),
            (OwnersAt::Count(i), event) => {
                let node = self.others[i];
                let Some(keys) = t.checked(cx, node, event).and_then(|v| v.as_int()) else {
                    t.ok = false;
                    return Flow::Done;
                };
                let mut steps: Vec<Step> = vec![
                    DelSlot::new(node, slot).ignore_errors().into(),
                    SetSlot::new(node, slot, "node", self.owner).into(),
                ];
                if keys > 0 {
                    steps.push(MoveSlot::keys_only(node, self.owner, slot).into());
                }
                self.at = OwnersAt::Moved(i);
                Flow::Again(steps)
            }
        }
    }

    fn count(&mut self, i: usize) -> Flow {
        self.at = OwnersAt::Count(i);
        self.others.get(i).map_or(Flow::Done, |&node| Flow::count_keys(node, self.slot))
    }
}
