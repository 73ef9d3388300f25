//! The part of `fix` that repairs open slots, meaning slots in migrating or importing state.

use super::move_slot::{MoveOptions, MoveSlot};
use super::slot_steps::{DelSlot, MostKeys, SetOwner, SetSlot};
use super::step::{Event, Flow, Step};
use super::tool::Tool;
use crate::redis::Cx;

/// Closes one open slot, if it falls under a case that redis-cli handles.
///
/// redis: redis-cli.c clusterManagerFixOpenSlot @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct FixOpen {
    slot: u16,
    stage: FixStage,
    masters: Vec<usize>,
    /// Index of the node that is being asked for its keys, in `masters` or `importing`.
    asked: usize,
    /// Nodes that own the slot or have keys in it.
    owners: Vec<usize>,
    migrating: Vec<usize>,
    importing: Vec<usize>,
    /// The addresses of the nodes that were migrating the slot before any repair, for output.
    migrating_addresses: Vec<String>,
    /// The addresses of the nodes that were importing the slot before any repair, for output.
    importing_addresses: Vec<String>,
    owner: Option<usize>,
    /// The node that will receive the slot in case 3: the migrating node's target, if it is
    /// importing the slot.
    target: Option<usize>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum FixStage {
    #[default]
    Begin,
    /// Asking which masters have keys in the slot.
    Owners,
    /// Asking which masters count as importing the slot.
    States,
    /// Looking for the master with the most keys.
    Choose,
    /// Making that master the owner.
    Chosen,
    /// Taking the slot from its other owners.
    SingleOwner,
    /// Asking whether the importing nodes have keys.
    Importing,
    /// Asking whether the migrating node has keys.
    MigratingKeys,
}

/// Prints an error and returns true if any master is unreachable, unless
/// `--cluster-fix-with-unreachable-masters` is set.
///
/// redis: redis-cli.c CLUSTER_MANAGER_CMD_FLAG_FIX_WITH_UNREACHABLE_MASTERS @7.0.15
pub(super) fn refuse_if_masters_unreachable(tool: &mut Tool, cx: &mut Cx<'_>, what: &str) -> bool {
    let n = tool.unreachable_masters;
    if n == 0 || tool.options.fix_with_unreachable_masters {
        return false;
    }
    say!(
        tool,
        cx,
        "*** Fixing {what} with {n} unreachable masters is dangerous: redis-cli will assume that \
         slots about masters that are not reachable are not covered, and will try to reassign \
         them to the reachable nodes. This can cause data loss and is rarely what you want to do. \
         If you really want to proceed use the --cluster-fix-with-unreachable-masters option."
    );
    true
}

/// Returns a node's reply to CLUSTER COUNTKEYSINSLOT, or `None` if the command failed.
fn key_count(tool: &mut Tool, cx: &mut Cx<'_>, node: usize, event: Event) -> Option<i64> {
    tool.check_reply(cx, node, event)?.as_int()
}

impl FixOpen {
    pub fn slot(slot: u16) -> FixOpen {
        FixOpen { slot, ..FixOpen::default() }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match self.stage {
            FixStage::Begin => {
                if refuse_if_masters_unreachable(tool, cx, "open slots") {
                    return Flow::Exit(1);
                }
                say!(tool, cx, ">>> Fixing open slot {}", self.slot);
                self.masters = tool.masters();
                self.stage = FixStage::Owners;
                self.next_owner(tool, cx)
            }
            FixStage::Owners => self.receive_owner_count(tool, cx, event),
            FixStage::States => self.receive_state_count(tool, cx, event),
            FixStage::Importing => self.receive_importing_count(tool, cx, event),
            FixStage::Choose => self.assign_chosen_owner(tool, cx, event.node_with_most_keys()),
            FixStage::Chosen => {
                let owner = self.chosen_owner();
                tool.nodes[owner].slots.insert(self.slot);
                self.migrating.retain(|&n| n != owner);
                self.importing.retain(|&n| n != owner);
                self.remove_other_owners(tool, cx)
            }
            FixStage::SingleOwner => self.fix_by_case(tool, cx),
            FixStage::MigratingKeys => match tool.check_reply(cx, self.migrating[0], event) {
                Some(keys) if keys.as_array().is_some_and(|k| k.is_empty()) => self.close(tool, cx),
                Some(_) => self.give_up(tool, cx),
                None => Flow::Fail,
            },
        }
    }

    fn chosen_owner(&self) -> usize {
        self.owner.expect("the repair stops if no owner can be chosen")
    }

    /// Handles the key count that [`Self::next_owner`] asked for.
    fn receive_owner_count(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let node = self.masters[self.asked];
        let Some(keys) = key_count(tool, cx, node, event) else { return Flow::Fail };
        if keys > 0 {
            let addr = tool.addr(node);
            let slot = self.slot;
            say!(tool, cx, "*** Found keys about slot {slot} in non-owner node {addr}!");
            self.owners.push(node);
        }
        self.asked += 1;
        self.next_owner(tool, cx)
    }

    /// Handles the key count that [`Self::next_state`] asked for.
    fn receive_state_count(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let node = self.masters[self.asked];
        let Some(keys) = key_count(tool, cx, node, event) else { return Flow::Fail };
        if keys > 0 {
            let addr = tool.addr(node);
            let slot = self.slot;
            say!(tool, cx, "*** Found keys about slot {slot} in node {addr}!");
            self.add_importing(tool, node);
        }
        self.asked += 1;
        self.next_state(tool, cx)
    }

    /// Handles the key count that [`Self::next_importing`] asked for. An error counts as no keys.
    fn receive_importing_count(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let node = self.importing[self.asked];
        if key_count(tool, cx, node, event).is_some_and(|keys| keys > 0) {
            return self.give_up(tool, cx);
        }
        let source = &tool.nodes[self.migrating[0]];
        let to = source.migrating.iter().find(|(open, _)| *open == self.slot);
        if to.is_some_and(|(_, id)| *id == tool.nodes[node].id) {
            self.target = Some(node);
        }
        self.asked += 1;
        self.next_importing(tool, cx)
    }

    /// Collects the slot's owners. Any master with keys in the slot also counts as an owner, so the
    /// others are queried for keys.
    fn next_owner(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        while let Some(&node) = self.masters.get(self.asked) {
            if !tool.nodes[node].slots.contains(self.slot) {
                return Flow::count_keys(node, self.slot);
            }
            self.owners.push(node);
            self.asked += 1;
        }
        if let [one] = self.owners[..] {
            self.owner = Some(one);
        }
        self.stage = FixStage::States;
        self.asked = 0;
        self.next_state(tool, cx)
    }

    /// Collects the nodes that are migrating or importing the slot. A node that merely has keys in
    /// it counts as importing.
    fn next_state(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        while let Some(&node) = self.masters.get(self.asked) {
            let has = |list: &[(u16, String)]| list.iter().any(|(slot, _)| *slot == self.slot);
            if has(&tool.nodes[node].migrating) {
                self.add_migrating(tool, node);
            } else if has(&tool.nodes[node].importing) {
                self.add_importing(tool, node);
            } else if self.owner != Some(node) {
                return Flow::count_keys(node, self.slot);
            }
            self.asked += 1;
        }
        if !self.migrating.is_empty() {
            say!(tool, cx, "Set as migrating in: {}", self.migrating_addresses.join(","));
        }
        if !self.importing.is_empty() {
            say!(tool, cx, "Set as importing in: {}", self.importing_addresses.join(","));
        }
        if self.owner.is_some() {
            return self.remove_other_owners(tool, cx);
        }
        tool.println(
            cx,
            ">>> No single clear owner for the slot, selecting an owner by # of keys...",
        );
        self.stage = FixStage::Choose;
        Flow::Call(vec![MostKeys::new(tool, &tool.cluster_nodes, self.slot).into()])
    }

    fn add_migrating(&mut self, tool: &Tool, node: usize) {
        self.migrating.push(node);
        self.migrating_addresses.push(tool.addr(node).to_string());
    }

    fn add_importing(&mut self, tool: &Tool, node: usize) {
        self.importing.push(node);
        self.importing_addresses.push(tool.addr(node).to_string());
    }

    /// Gives the slot to the node with the most keys, before any key moves. If the former owner
    /// hears of that before [`Self::remove_other_owners`] reaches it, it deletes its keys of the
    /// slot, as in the scenario `fix-deletes-keys`.
    ///
    /// redis: redis-cli.c clusterManagerFixOpenSlot, clusterManagerSetSlotOwner @7.0.15
    fn assign_chosen_owner(
        &mut self,
        tool: &mut Tool,
        cx: &mut Cx<'_>,
        chosen: Option<usize>,
    ) -> Flow {
        self.owner = chosen;
        let Some(owner) = self.owner else {
            return tool.fail(cx, "[ERR] Can't select a slot owner. Impossible to fix.");
        };
        say!(tool, cx, "*** Configuring {} as the slot owner", tool.addr(owner));
        self.stage = FixStage::Chosen;
        let slot = self.slot;
        Flow::Call(vec![SetSlot::stable(owner, slot).into(), SetOwner::new(owner, slot).into()])
    }

    /// Leaves the slot with a single owner. The other owners release it and mark it as importing.
    fn remove_other_owners(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        let slot = self.slot;
        let owner = self.chosen_owner();
        self.stage = FixStage::SingleOwner;
        if self.owners.len() < 2 {
            return self.fix_by_case(tool, cx);
        }
        let mut steps: Vec<Step> = Vec::new();
        for &node in self.owners.iter().filter(|&&n| n != owner) {
            steps.push(DelSlot::new(node, slot).into());
            steps.push(SetSlot::new(node, slot, "node", owner).into());
            steps.push(SetSlot::new(node, slot, "importing", owner).into());
            tool.nodes[node].slots.remove(slot);
            self.importing.retain(|&n| n != node);
            self.importing.push(node);
            self.migrating.retain(|&n| n != node);
        }
        Flow::Call(steps)
    }

    fn fix_by_case(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        let slot = self.slot;
        match (&self.migrating[..], &self.importing[..]) {
            (&[from], &[to]) => self.complete_move(tool, cx, from, to),
            ([], [_, ..]) => self.gather_at_owner(tool, cx),
            ([_], [_, _, ..]) => {
                self.stage = FixStage::Importing;
                self.asked = 0;
                self.next_importing(tool, cx)
            }
            (&[from], []) if self.owner == Some(from) => self.close(tool, cx),
            (&[from], []) => {
                self.stage = FixStage::MigratingKeys;
                Flow::ask(from, format!("CLUSTER GETKEYSINSLOT {slot} 10"))
            }
            _ => self.give_up(tool, cx),
        }
    }

    /// Case 1: one node is migrating the slot, and one is importing it.
    fn complete_move(&self, tool: &mut Tool, cx: &mut Cx<'_>, from: usize, to: usize) -> Flow {
        let slot = self.slot;
        say!(
            tool,
            cx,
            ">>> Case 1: Moving slot {slot} from {} to {}",
            tool.addr(from),
            tool.addr(to)
        );
        let options = MoveOptions { verbose: true, update: true, ..MoveOptions::default() };
        Flow::ReplaceWith(vec![MoveSlot::new(from, to, slot, options).into()])
    }

    /// Case 2: no node is migrating the slot. Moves all its keys to the owner.
    fn gather_at_owner(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        let slot = self.slot;
        let owner = self.chosen_owner();
        say!(
            tool,
            cx,
            ">>> Case 2: Moving all the {slot} slot keys to its owner {}",
            tool.addr(owner)
        );
        let mut steps: Vec<Step> = Vec::new();
        for &node in self.importing.iter().filter(|&&n| n != owner) {
            steps.push(MoveSlot::keys_only(node, owner, slot).into());
            steps.push(SetSlot::stable(node, slot).announced().into());
        }
        let others = self.masters.iter().filter(|&&n| n != owner);
        steps.extend(others.map(|&node| Step::from(SetSlot::new(node, slot, "NODE", owner))));
        Flow::ReplaceWith(steps)
    }

    /// Case 3: one node is migrating the slot, and several are importing it but have no keys in it.
    /// If the migration's target is one of the importing nodes, moves the slot there. Otherwise
    /// closes the slot on all nodes involved.
    fn next_importing(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if let Some(&node) = self.importing.get(self.asked) {
            return Flow::count_keys(node, self.slot);
        }
        let slot = self.slot;
        let from = self.migrating[0];
        let mut steps: Vec<Step> = Vec::new();
        if let Some(to) = self.target {
            let moving =
                format!("Moving slot {slot} from {} to {}", tool.addr(from), tool.addr(to));
            say!(tool, cx, ">>> Case 3: {moving} and closing it on all the other importing nodes.");
            let options = MoveOptions { verbose: true, ..MoveOptions::default() };
            steps.push(MoveSlot::new(from, to, slot, options).into());
        } else {
            say!(
                tool,
                cx,
                ">>> Case 3: Closing slot {slot} on both migrating and importing nodes."
            );
            steps.push(SetSlot::stable(from, slot).into());
        }
        let others = self.importing.iter().filter(|&&n| Some(n) != self.target);
        steps.extend(others.map(|&n| Step::from(SetSlot::stable(n, slot))));
        Flow::ReplaceWith(steps)
    }

    /// Case 4: no node is importing the slot, and the migrating node is the owner or has no keys.
    fn close(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        let slot = self.slot;
        let node = self.migrating[0];
        say!(tool, cx, ">>> Case 4: Closing slot {slot} on {}", tool.addr(node));
        Flow::ReplaceWith(vec![SetSlot::stable(node, slot).into()])
    }

    fn give_up(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        let owner = tool.addr(self.chosen_owner());
        let migrating = self.migrating_addresses.join(",");
        let importing = self.importing_addresses.join(",");
        say!(
            tool,
            cx,
            "[ERR] Sorry, redis-cli can't fix this slot yet (work in progress). Slot is set as \
             migrating in {migrating}, as importing in {importing}, owner is {owner}"
        );
        Flow::Fail
    }
}
