//! `check` and `info`. Several other subcommands run the same check.

use super::fix::FixOpen;
use super::load::Consistent;
use super::repair::{FixCoverage, FixOwners};
use super::single::SoftFloat;
use super::step::{Event, Flow, StepResult};
use super::tool::Tool;
use crate::redis::Cx;
use crate::slot::{SLOTS, SlotSet};

/// Prints the number of keys, slots and replicas of each master.
///
/// redis: redis-cli.c clusterManagerCommandInfo, clusterManagerShowClusterInfo @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct ShowInfo {
    asked: usize,
    masters: Vec<usize>,
    keys: u32,
}

impl ShowInfo {
    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match event {
            Event::Go => self.masters = tool.masters(),
            event => {
                let node = self.masters[self.asked];
                let Some(keys) = tool.check_reply(cx, node, event).and_then(|v| v.as_int()) else {
                    return Flow::Done;
                };
                let master = &tool.nodes[node];
                let is_replica = |&&i: &&usize| {
                    tool.nodes[i].slave && tool.nodes[i].replicate.as_ref() == Some(&master.id)
                };
                let replicas = tool.cluster_nodes.iter().filter(is_replica).count();
                let id = master.id.get(..8).unwrap_or("");
                let addr = master.addr;
                let slots = master.slots_count;
                say!(
                    tool,
                    cx,
                    "{addr} ({id}...) -> {keys} keys | {slots} slots | {replicas} slaves."
                );
                self.keys += keys as u32;
                self.asked += 1;
            }
        }
        if let Some(&node) = self.masters.get(self.asked) {
            return Flow::ask(node, "DBSIZE");
        }
        say!(tool, cx, "[OK] {} keys in {} masters.", self.keys, self.masters.len());
        let average = SoftFloat::from_int(self.keys).div(SoftFloat::from_int(16_384));
        say!(tool, cx, "{average} keys per slot on average.");
        Flow::Done
    }
}

/// Checks that all nodes agree on the slot configuration, that no slot is open, and that every slot
/// has an owner. `fix` also repairs any problems found.
///
/// The result is stored in [`Tool::has_failed_check`].
///
/// redis: redis-cli.c clusterManagerCommandCheck, clusterManagerCommandFix,
/// clusterManagerCheckCluster @7.0.15
///
/// deviates: open and uncovered slots are listed in ascending order. redis-cli uses hash table
/// order.
#[derive(Clone, Debug, Default)]
pub(super) struct Check {
    quiet: bool,
    /// Whether a failed check makes the subcommand fail.
    sets_exit_code: bool,
    stage: CheckStage,
    result: bool,
    open: Vec<u16>,
    owners: Vec<usize>,
    slot: u16,
    /// Index of the current master in [`Tool::masters`].
    asked: usize,
    shared_slots: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum CheckStage {
    #[default]
    Begin,
    Agree,
    FixOpen(usize),
    Coverage,
    Owners,
    FixOwners,
}

impl Check {
    /// Creates a check to run as part of a subcommand other than `check` or `fix`.
    pub fn new() -> Check {
        Check { result: true, ..Check::default() }
    }

    /// Like [`Check::new`], but does not list the nodes.
    pub fn quiet() -> Check {
        Check { quiet: true, ..Check::new() }
    }

    /// Creates the check for the `check` and `fix` subcommands, where a failed check makes the
    /// subcommand fail.
    pub fn standalone() -> Check {
        Check { sets_exit_code: true, ..Check::new() }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let failed = matches!(event, Event::Failed);
        match self.stage {
            CheckStage::Begin if failed => Flow::Fail,
            CheckStage::Begin => {
                say!(
                    tool,
                    cx,
                    ">>> Performing Cluster Check (using node {})",
                    tool.addr(tool.cluster_nodes[0])
                );
                if !self.quiet {
                    tool.show_nodes(cx);
                }
                self.stage = CheckStage::Agree;
                Flow::Call(vec![Consistent::default().into()])
            }
            CheckStage::Agree => {
                if matches!(event, Event::Returned(StepResult::Consistent(true))) {
                    tool.println(cx, "[OK] All nodes agree about slots configuration.");
                } else {
                    tool.on_error(cx, "[ERR] Nodes don't agree about configuration!".into());
                    self.result = false;
                }
                self.check_open_slots(tool, cx)
            }
            CheckStage::FixOpen(i) => {
                self.result = !failed;
                match self.open.get(i) {
                    Some(&slot) if !failed => {
                        self.stage = CheckStage::FixOpen(i + 1);
                        Flow::Call(vec![FixOpen::slot(slot).into()])
                    }
                    _ => self.check_coverage(tool, cx),
                }
            }
            CheckStage::Coverage => {
                self.result |= !failed;
                self.check_owners(tool, cx)
            }
            CheckStage::Owners => {
                let node = tool.masters()[self.asked];
                if tool
                    .check_reply(cx, node, event)
                    .and_then(|v| v.as_int())
                    .is_some_and(|keys| keys > 0)
                {
                    self.owners.push(node);
                }
                self.asked += 1;
                self.next_owner(tool, cx)
            }
            CheckStage::FixOwners => {
                self.result = !failed;
                if !self.result {
                    say!(tool, cx, "Failed to fix multiple owners for slot {}", self.slot);
                    return self.finish_owner_check(tool, cx);
                }
                self.shared_slots -= 1;
                if self.next_slot() {
                    self.next_owner(tool, cx)
                } else {
                    self.finish_owner_check(tool, cx)
                }
            }
        }
    }

    fn check_open_slots(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        tool.println(cx, ">>> Check for open slots...");
        let mut open = SlotSet::EMPTY;
        for node in tool.cluster_nodes.clone() {
            let lists = [
                ("migrating", tool.nodes[node].migrating.clone()),
                ("importing", tool.nodes[node].importing.clone()),
            ];
            for (state, slots) in lists.into_iter().filter(|(_, slots)| !slots.is_empty()) {
                for (slot, _) in &slots {
                    open.insert(*slot);
                }
                let slots: Vec<String> = slots.iter().map(|(slot, _)| slot.to_string()).collect();
                let addr = tool.addr(node);
                let slots = slots.join(",");
                tool.on_error(
                    cx,
                    format!("[WARNING] Node {addr} has slots in {state} state {slots}."),
                );
            }
        }
        self.open = open.iter().collect();
        if !self.open.is_empty() {
            self.result = false;
            let slots: Vec<String> = self.open.iter().map(u16::to_string).collect();
            say!(tool, cx, "[WARNING] The following slots are open: {}.", slots.join(","));
            if tool.fixing {
                self.stage = CheckStage::FixOpen(1);
                return Flow::Call(vec![FixOpen::slot(self.open[0]).into()]);
            }
        }
        self.check_coverage(tool, cx)
    }

    /// redis: redis-cli.c clusterManagerGetCoveredSlots @7.0.15
    fn check_coverage(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        tool.println(cx, ">>> Check slots coverage...");
        let mut covered = SlotSet::EMPTY;
        for &node in &tool.cluster_nodes {
            covered.insert_all(&tool.nodes[node].slots);
        }
        if covered.len() == SLOTS {
            tool.println(cx, "[OK] All 16384 slots covered.");
            return self.check_owners(tool, cx);
        }
        tool.on_error(cx, "[ERR] Not all 16384 slots are covered by nodes.\n".into());
        self.result = false;
        if !tool.fixing {
            return self.check_owners(tool, cx);
        }
        self.stage = CheckStage::Coverage;
        let uncovered = (0..SLOTS).filter(|&slot| !covered.contains(slot)).collect();
        Flow::Call(vec![FixCoverage::of(uncovered).into()])
    }

    // ---- multiple owners ------------------------------------------------------------------------

    fn check_owners(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if !tool.options.search_multiple_owners {
            return self.finish(tool);
        }
        tool.println(cx, ">>> Check for multiple slot owners...");
        self.next_owner(tool, cx)
    }

    /// Continues the search for slots with several owners. A master that has keys in a slot counts
    /// as an owner.
    fn next_owner(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        self.stage = CheckStage::Owners;
        let masters = tool.masters();
        loop {
            while let Some(&node) = masters.get(self.asked) {
                if !tool.nodes[node].slots.contains(self.slot) {
                    return Flow::count_keys(node, self.slot);
                }
                self.owners.push(node);
                self.asked += 1;
            }
            if self.owners.len() > 1 {
                self.result = false;
                say!(tool, cx, "[WARNING] Slot {} has {} owners:", self.slot, self.owners.len());
                for &node in &self.owners {
                    say!(tool, cx, "    {addr}", addr = tool.addr(node));
                }
                self.shared_slots += 1;
                if tool.fixing {
                    self.stage = CheckStage::FixOwners;
                    return Flow::Call(vec![FixOwners::of(self.slot, self.owners.clone()).into()]);
                }
            }
            if !self.next_slot() {
                return self.finish_owner_check(tool, cx);
            }
        }
    }

    /// Moves on to the next slot. Returns false after the last one.
    fn next_slot(&mut self) -> bool {
        self.slot += 1;
        self.asked = 0;
        self.owners.clear();
        self.slot < SLOTS
    }

    fn finish_owner_check(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if self.shared_slots == 0 {
            tool.println(cx, "[OK] No multiple owners found.");
        }
        self.finish(tool)
    }

    fn finish(&self, tool: &mut Tool) -> Flow {
        tool.has_failed_check = !self.result;
        if self.sets_exit_code && !self.result { Flow::Fail } else { Flow::Done }
    }
}
