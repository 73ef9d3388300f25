//! `check` and `info`. Several other subcommands run the same check.

use super::fix::FixOpen;
use super::load::Consistent;
use super::node::Node;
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
                print_master(tool, cx, node, keys);
                self.keys += keys as u32;
                self.asked += 1;
            }
        }
        if let Some(&node) = self.masters.get(self.asked) {
            return Flow::ask(node, "DBSIZE");
        }
        say!(tool, cx, "[OK] {} keys in {} masters.", self.keys, self.masters.len());
        let average = SoftFloat::from_int(self.keys).div(SoftFloat::from_int(SLOTS.into()));
        say!(tool, cx, "{average} keys per slot on average.");
        Flow::Done
    }
}

fn print_master(tool: &mut Tool, cx: &mut Cx<'_>, node: usize, keys: i64) {
    let master = &tool.nodes[node];
    let nodes = tool.cluster_nodes.iter().map(|&n| &tool.nodes[n]);
    let replicas = nodes.filter(|n| n.slave && n.replicate.as_ref() == Some(&master.id)).count();
    let id = master.id.get(..8).unwrap_or("");
    let addr = master.addr;
    let slots = master.slots_count;
    say!(tool, cx, "{addr} ({id}...) -> {keys} keys | {slots} slots | {replicas} slaves.");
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
    /// Whether no problem is left. As in redis-cli, a successful repair sets it again.
    is_ok: bool,
    open: Vec<u16>,
    /// The slot whose owners are being collected in `owners`.
    slot: u16,
    owners: Vec<usize>,
    /// Index of the current master in [`Tool::masters`].
    asked: usize,
    /// The number of slots that still have several owners.
    shared_slots: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum CheckStage {
    #[default]
    Begin,
    Agree,
    /// Repairing an open slot. The number is the index of the next one.
    FixOpen(usize),
    Coverage,
    Owners,
    FixOwners,
}

impl Check {
    /// Creates a check to run as part of a subcommand other than `check` or `fix`.
    pub fn new() -> Check {
        Check { is_ok: true, ..Check::default() }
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
            CheckStage::Begin => self.begin(tool, cx),
            CheckStage::Agree => {
                if matches!(event, Event::Returned(StepResult::Consistent(true))) {
                    tool.println(cx, "[OK] All nodes agree about slots configuration.");
                } else {
                    tool.on_error(cx, "[ERR] Nodes don't agree about configuration!".into());
                    self.is_ok = false;
                }
                self.check_open_slots(tool, cx)
            }
            CheckStage::FixOpen(i) => {
                self.is_ok = !failed;
                match self.open.get(i) {
                    Some(&slot) if !failed => {
                        self.stage = CheckStage::FixOpen(i + 1);
                        Flow::Call(vec![FixOpen::slot(slot).into()])
                    }
                    _ => self.check_coverage(tool, cx),
                }
            }
            CheckStage::Coverage => {
                self.is_ok |= !failed;
                self.check_owners(tool, cx)
            }
            CheckStage::Owners => self.receive_key_count(tool, cx, event),
            CheckStage::FixOwners if failed => {
                self.is_ok = false;
                say!(tool, cx, "Failed to fix multiple owners for slot {}", self.slot);
                self.finish_owner_check(tool, cx)
            }
            CheckStage::FixOwners => {
                self.is_ok = true;
                self.shared_slots -= 1;
                if self.next_slot() {
                    self.next_owner(tool, cx)
                } else {
                    self.finish_owner_check(tool, cx)
                }
            }
        }
    }

    fn begin(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        let seed = tool.addr(tool.cluster_nodes[0]);
        say!(tool, cx, ">>> Performing Cluster Check (using node {seed})");
        if !self.quiet {
            tool.show_nodes(cx);
        }
        self.stage = CheckStage::Agree;
        Flow::Call(vec![Consistent::default().into()])
    }

    fn check_open_slots(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        tool.println(cx, ">>> Check for open slots...");
        let mut open = SlotSet::EMPTY;
        for node in tool.cluster_nodes.clone() {
            let Node { addr, migrating, importing, .. } = tool.nodes[node].clone();
            for (state, entries) in [("migrating", migrating), ("importing", importing)] {
                if entries.is_empty() {
                    continue;
                }
                let slots: Vec<u16> = entries.iter().map(|&(slot, _)| slot).collect();
                let list = slot_list(&slots);
                let warning = format!("[WARNING] Node {addr} has slots in {state} state {list}.");
                tool.on_error(cx, warning);
                for slot in slots {
                    open.insert(slot);
                }
            }
        }
        self.open = open.iter().collect();
        if !self.open.is_empty() {
            self.is_ok = false;
            say!(tool, cx, "[WARNING] The following slots are open: {}.", slot_list(&self.open));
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
        self.is_ok = false;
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

    fn receive_key_count(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let node = tool.masters()[self.asked];
        let keys = tool.check_reply(cx, node, event).and_then(|reply| reply.as_int());
        if keys.is_some_and(|keys| keys > 0) {
            self.owners.push(node);
        }
        self.asked += 1;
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
                self.is_ok = false;
                say!(tool, cx, "[WARNING] Slot {} has {} owners:", self.slot, self.owners.len());
                for &node in &self.owners {
                    say!(tool, cx, "    {}", tool.addr(node));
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
        tool.has_failed_check = !self.is_ok;
        if self.sets_exit_code && !self.is_ok { Flow::Fail } else { Flow::Done }
    }
}

fn slot_list(slots: &[u16]) -> String {
    slots.iter().map(u16::to_string).collect::<Vec<_>>().join(",")
}
