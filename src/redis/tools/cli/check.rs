//! `check` and `info`. Several other subcommands run the same check.

use super::repair::{FixCoverage, FixOwners};
use super::{Cx, Event, Flow, Tool, fix::FixOpen, load::Consistent, single::Single};
use crate::slot::{SLOTS, SlotSet};

/// Prints the number of keys, slots and replicas of each master.
///
/// redis: redis-cli.c clusterManagerCommandInfo, clusterManagerShowClusterInfo @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct ShowInfo {
    at: usize,
    masters: Vec<usize>,
    keys: u32,
}

impl ShowInfo {
    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match event {
            Event::Go => self.masters = t.masters(),
            event => {
                let node = self.masters[self.at];
                let Some(keys) = t.checked(cx, node, event).and_then(|v| v.as_int()) else {
                    return Flow::Done;
                };
                let n = &t.nodes[node];
                let of_it =
                    |&&r: &&usize| t.nodes[r].slave && t.nodes[r].replicate.as_ref() == Some(&n.id);
                let replicas = t.list.iter().filter(of_it).count();
                let id = n.id.get(..8).unwrap_or("");
                let addr = n.addr;
                let slots = n.slots_count;
                say!(t, cx, "{addr} ({id}...) -> {keys} keys | {slots} slots | {replicas} slaves.");
                self.keys += keys as u32;
                self.at += 1;
            }
        }
        if let Some(&node) = self.masters.get(self.at) {
            return Flow::ask(node, "DBSIZE");
        }
        say!(t, cx, "[OK] {} keys in {} masters.", self.keys, self.masters.len());
        let average = Single::from_int(self.keys).div(Single::from_int(16_384));
        say!(t, cx, "{average} keys per slot on average.");
        Flow::Done
    }
}

/// Checks that all nodes agree on the slot configuration, that no slot is open, and that every slot
/// has an owner. `fix` also repairs any problems found.
///
/// The result is stored in [`Tool::ok`].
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
    decides: bool,
    at: At,
    result: bool,
    open: Vec<u16>,
    owners: Vec<usize>,
    slot: u16,
    /// Index of the current master in [`Tool::masters`].
    asked: usize,
    shared_slots: u32,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum At {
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
    pub fn new(quiet: bool) -> Check {
        Check { quiet, result: true, ..Check::default() }
    }

    /// Creates the check for the `check` and `fix` subcommands, where a failed check makes the
    /// subcommand fail.
    pub fn decisive() -> Check {
        Check { decides: true, ..Check::new(false) }
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let failed = matches!(event, Event::Failed);
        match self.at {
            At::Begin if failed => Flow::Fail,
            At::Begin => {
                say!(t, cx, ">>> Performing Cluster Check (using node {})", t.addr(t.list[0]));
                if !self.quiet {
                    t.show_nodes(cx);
                }
                self.at = At::Agree;
                Flow::Again(vec![Consistent::default().into()])
            }
            At::Agree => {
                if t.ok {
                    t.println(cx, "[OK] All nodes agree about slots configuration.");
                } else {
                    t.on_error(cx, "[ERR] Nodes don't agree about configuration!".into());
                    self.result = false;
                }
                self.open_slots(t, cx)
            }
            At::FixOpen(i) => {
                self.result = !failed;
                match self.open.get(i) {
                    Some(&slot) if !failed => {
                        self.at = At::FixOpen(i + 1);
                        Flow::Again(vec![FixOpen::slot(slot).into()])
                    }
                    _ => self.coverage(t, cx),
                }
            }
            At::Coverage => {
                self.result |= t.ok && !failed;
                self.owners(t, cx)
            }
            At::Owners => {
                let node = t.masters()[self.asked];
                if t.checked(cx, node, event).and_then(|v| v.as_int()).is_some_and(|keys| keys > 0)
                {
                    self.owners.push(node);
                }
                self.asked += 1;
                self.next_owner(t, cx)
            }
            At::FixOwners => {
                self.result = !failed && t.ok;
                if !self.result {
                    say!(t, cx, "Failed to fix multiple owners for slot {}", self.slot);
                    return self.end(t, cx);
                }
                self.shared_slots -= 1;
                if self.next_slot() { self.next_owner(t, cx) } else { self.end(t, cx) }
            }
        }
    }

    fn open_slots(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        t.println(cx, ">>> Check for open slots...");
        let mut open = SlotSet::EMPTY;
        for node in t.list.clone() {
            let n = &t.nodes[node];
            let lists = [("migrating", n.migrating.clone()), ("importing", n.importing.clone())];
            for (state, slots) in lists.into_iter().filter(|(_, slots)| !slots.is_empty()) {
                for (slot, _) in &slots {
                    open.insert(*slot);
                }
                let slots: Vec<String> = slots.iter().map(|(slot, _)| slot.to_string()).collect();
                let addr = t.addr(node);
                let slots = slots.join(",");
                t.on_error(
                    cx,
                    format!("[WARNING] Node {addr} has slots in {state} state {slots}."),
                );
            }
        }
        self.open = open.iter().collect();
        if !self.open.is_empty() {
            self.result = false;
            let slots: Vec<String> = self.open.iter().map(u16::to_string).collect();
            say!(t, cx, "[WARNING] The following slots are open: {}.", slots.join(","));
            if t.fixing {
                self.at = At::FixOpen(1);
                return Flow::Again(vec![FixOpen::slot(self.open[0]).into()]);
            }
        }
        self.coverage(t, cx)
    }

    /// redis: redis-cli.c clusterManagerGetCoveredSlots @7.0.15
    fn coverage(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        t.println(cx, ">>> Check slots coverage...");
        let mut covered = SlotSet::EMPTY;
        for &node in &t.list {
            covered.insert_all(&t.nodes[node].slots);
        }
        if covered.len() == SLOTS {
            t.println(cx, "[OK] All 16384 slots covered.");
            return self.owners(t, cx);
        }
        t.on_error(cx, "[ERR] Not all 16384 slots are covered by nodes.\n".into());
        self.result = false;
        if !t.fixing {
            return self.owners(t, cx);
        }
        self.at = At::Coverage;
        let uncovered = (0..SLOTS).filter(|&slot| !covered.contains(slot)).collect();
        Flow::Again(vec![FixCoverage::of(uncovered).into()])
    }

    // ---- multiple owners ------------------------------------------------------------------------

    fn owners(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if !t.options.search_multiple_owners {
            return self.result(t);
        }
        t.println(cx, ">>> Check for multiple slot owners...");
        self.next_owner(t, cx)
    }

    /// Continues the search for slots with several owners. A master that has keys in a slot counts
    /// as an owner.
    fn next_owner(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        self.at = At::Owners;
        let masters = t.masters();
        loop {
            while let Some(&node) = masters.get(self.asked) {
                if !t.nodes[node].slots.contains(self.slot) {
                    return Flow::count_keys(node, self.slot);
                }
                self.owners.push(node);
                self.asked += 1;
            }
            if self.owners.len() > 1 {
                self.result = false;
                say!(t, cx, "[WARNING] Slot {} has {} owners:", self.slot, self.owners.len());
                for &node in &self.owners {
                    say!(t, cx, "    {addr}", addr = t.addr(node));
                }
                self.shared_slots += 1;
                if t.fixing {
                    self.at = At::FixOwners;
                    return Flow::Again(vec![FixOwners::of(self.slot, self.owners.clone()).into()]);
                }
            }
            if !self.next_slot() {
                return self.end(t, cx);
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

    fn end(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if self.shared_slots == 0 {
            t.println(cx, "[OK] No multiple owners found.");
        }
        self.result(t)
    }

    fn result(&self, t: &mut Tool) -> Flow {
        t.ok = self.result;
        if self.decides && !self.result { Flow::Fail } else { Flow::Done }
    }
}
