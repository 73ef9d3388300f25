//! Converts the roles and slots of a cluster's nodes: `slots` and `replica-of` in `[[node]]`.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use serde_spanned::Spanned;

use super::{Lower, expect::slot_set, first_given, span};
use crate::schema;
use engine::base::tr;
use engine::redis::tools::cli::master_range;
use engine::world::plan::NodeLayout;
use slot::{SLOTS, SlotSet};

/// Returns the key of a `[[node]]` table that sets the node's role, if there is one.
pub(super) fn role_key(node: &schema::Node) -> Option<(&'static str, Range<usize>)> {
    first_given([("slots", span(&node.slots)), ("replica-of", span(&node.replica_of))])
}

/// What the `[[node]]` tables have decided so far. Nodes are given by their index.
struct CustomRoles {
    free_slots: SlotSet,
    masters_with_own_slots: BTreeSet<usize>,
    /// Where the role of each node is set.
    keys: BTreeMap<usize, Range<usize>>,
}

impl Lower {
    /// Applies `slots` and `replica-of` to the regular layout. Errors about the whole cluster are
    /// reported at `place`.
    pub(super) fn custom_layout(&mut self, tables: &[Spanned<schema::Node>], place: Range<usize>) {
        let problems_before = self.problems.len();
        let mut roles = CustomRoles {
            free_slots: SlotSet::from_range(0..=SLOTS - 1),
            masters_with_own_slots: BTreeSet::new(),
            keys: BTreeMap::new(),
        };
        for table in tables {
            self.apply_role(table.get_ref(), &mut roles);
        }
        for index in 0..self.layout.len() {
            self.check_master_of(index, roles.keys.get(&index).unwrap_or(&place).clone());
        }

        let mut sharing = Vec::from_iter(0..self.layout.len());
        sharing.retain(|&index| self.layout[index].master.is_none());
        sharing.retain(|index| !roles.masters_with_own_slots.contains(index));
        for (turn, &index) in sharing.iter().enumerate() {
            self.layout[index].slots = share(&roles.free_slots, turn, sharing.len());
        }
        if sharing.is_empty() && self.problems.len() == problems_before {
            self.check_coverage(&roles.free_slots, place);
        }
    }

    fn apply_role(&mut self, node: &schema::Node, roles: &mut CustomRoles) {
        let (Some(name), Some((key, place))) = (&node.name, role_key(node)) else { return };
        let Some(index) = self.position_of(name.get_ref()) else { return };
        if index >= self.layout.len() {
            self.report_conflict(place, key, "extra");
            return;
        }
        roles.keys.insert(index, place.clone());
        match (&node.slots, &node.replica_of) {
            (Some(_), Some(_)) => self.report_conflict(place, "slots", "replica-of"),
            (Some(text), None) => {
                let slots = self.own_slots(text, &mut roles.free_slots);
                self.layout[index] = NodeLayout { slots, master: None };
                roles.masters_with_own_slots.insert(index);
            }
            (None, Some(master)) => {
                let master = self.node_index(master).map(|master| master as u32);
                self.layout[index] = NodeLayout { slots: SlotSet::EMPTY, master };
            }
            (None, None) => {}
        }
    }

    /// Reports slots without a master, unless all nodes can do without them.
    fn check_coverage(&mut self, free: &SlotSet, place: Range<usize>) {
        let deployed = &self.nodes[..self.layout.len()];
        let needs_all = deployed.iter().any(|n| n.conf.cluster_require_full_coverage);
        if !free.is_empty() && needs_all {
            let help = tr!(
                "add them to `slots` of a master, or set `cluster-require-full-coverage = \"no\"`",
                "请把它们加到某个主节点的 `slots` 中，或设置 \
                 `cluster-require-full-coverage = \"no\"`"
            );
            let message =
                tr!("no master has these slots: {free}", "这些槽不属于任何主节点：{free}");
            self.report(place, message, help);
        }
    }

    /// Parses the `slots` of a master, and removes them from the `free` ones.
    fn own_slots(&mut self, text: &Spanned<String>, free: &mut SlotSet) -> SlotSet {
        let Some(slots) = slot_set(text.get_ref()) else {
            let help = tr!(
                "write slots from 0 to 16383, such as \"0-5460 9000\", or \"\" for none",
                "请写 0 到 16383 之间的槽，例如 \"0-5460 9000\"；没有槽则写 \"\""
            );
            self.report(text.span(), tr!("this is not a list of slots", "这不是槽的列表"), help);
            return SlotSet::EMPTY;
        };
        let taken = slots.without(free);
        if !taken.is_empty() {
            self.report(
                text.span(),
                tr!(
                    "another master has these slots too: {taken}",
                    "另一个主节点也有这些槽：{taken}"
                ),
                tr!("give each slot to one master", "每个槽只能分给一个主节点"),
            );
        }
        free.remove_all(&slots);
        slots
    }

    /// Checks that a replica follows a master of the cluster.
    fn check_master_of(&mut self, index: usize, place: Range<usize>) {
        let Some(master) = self.layout[index].master.map(|master| master as usize) else { return };
        if self.layout.get(master).is_some_and(|node| node.master.is_none()) {
            return;
        }
        let name = &self.nodes[index].name;
        let master = &self.nodes[master].name;
        let message = tr!(
            "{name} is a replica of {master}, which is not a master of the cluster",
            "{name} 是 {master} 的从节点，但 {master} 不是集群中的主节点"
        );
        let help = tr!(
            "name a master in `replica-of` of {name}",
            "请在 {name} 的 `replica-of` 中写一个主节点"
        );
        self.report(place, message, help);
    }
}

/// Divides slots among `count` masters in redis-cli's proportions, and returns one share.
fn share(slots: &SlotSet, turn: usize, count: usize) -> SlotSet {
    let (first, last) = master_range(turn as u32, count as u32);
    let scaled = |slot: u16| usize::from(slot) * usize::from(slots.len()) / usize::from(SLOTS);
    slots.iter().take(scaled(last + 1)).skip(scaled(first)).collect()
}
