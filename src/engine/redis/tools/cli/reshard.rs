//! `reshard`: moves a given number of slots from one or more masters to a target master.

use super::move_slot::{MoveOptions, MoveSlot};
use super::move_slots::AtomicMigration;
use super::single::SoftFloat;
use super::step::{Event, Flow};
use super::tool::Tool;
use crate::redis::Cx;
use crate::slot::SlotSet;

/// redis: redis-cli.c clusterManagerCommandReshard @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Reshard {
    /// Number of slot moves started so far. `None` until the slots have been chosen.
    moved: Option<usize>,
    target: usize,
    table: Vec<PlannedMove>,
}

/// An entry of the resharding plan.
#[derive(Clone, Copy, Debug)]
pub(super) struct PlannedMove {
    source: usize,
    pub slot: u16,
}

impl Reshard {
    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if matches!(event, Event::Failed) {
            let error = tool.error.take();
            if self.moved.is_some() && cx.rules.texts.cli_ignores_failed_move {
                print_ignored_failure(tool, cx, error);
                return Flow::Done;
            }
            if let Some(error) = error
                && self.moved.is_some()
            {
                say!(tool, cx, "clusterManagerMoveSlot failed: {error}");
            }
            return Flow::Fail;
        }
        if self.moved.is_none() {
            if !tool.errors.is_empty() {
                return tool.fail(cx, "*** Please fix your cluster problems before resharding");
            }
            if !self.plan(tool, cx) {
                return Flow::Fail;
            }
        }
        self.next(tool, self.moved.unwrap_or(0))
    }

    /// Moves the next slot or, with atomic migration, all the chosen slots from the next source.
    fn next(&mut self, tool: &Tool, i: usize) -> Flow {
        let Some(&PlannedMove { source, slot }) = self.table.get(i) else { return Flow::Done };
        if tool.options.atomic {
            let slots: SlotSet = self.table[i..]
                .iter()
                .take_while(|planned| planned.source == source)
                .map(|planned| planned.slot)
                .collect();
            self.moved = Some(i + usize::from(slots.len()));
            return Flow::Call(vec![AtomicMigration::new(source, self.target, slots).into()]);
        }
        self.moved = Some(i + 1);
        let options = MoveOptions { verbose: true, keep_error: true, ..MoveOptions::default() };
        Flow::Call(vec![MoveSlot::new(source, self.target, slot, options).into()])
    }

    /// Chooses the slots and prints the plan. Returns whether to carry it out.
    fn plan(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> bool {
        let to = tool.options.to.clone().unwrap_or_default();
        let Some(target) = node_for_resharding(tool, cx, &to) else { return false };
        self.target = target;
        let Some(sources) = source_nodes(tool, cx, target) else { return false };
        if sources.is_empty() {
            tool.println(cx, "*** No source nodes given, operation aborted.");
            return false;
        }
        self.table = reshard_table(tool, &sources, tool.options.slots);
        self.print_plan(tool, cx, &sources);
        tool.confirm_plan(cx, "Do you want to proceed with the proposed reshard plan (yes/no)? ")
    }

    fn print_plan(&self, tool: &mut Tool, cx: &mut Cx<'_>, sources: &[usize]) {
        say!(tool, cx, "\nReady to move {} slots.", tool.options.slots);
        tool.println(cx, "  Source nodes:");
        for &source in sources {
            tool.println(cx, tool.nodes[source].describe(4));
        }
        tool.println(cx, "  Destination node:");
        tool.println(cx, tool.nodes[self.target].describe(4));
        tool.println(cx, "  Resharding plan:");
        for &PlannedMove { source, slot } in &self.table {
            tool.mark_routine();
            say!(tool, cx, "    Moving slot {slot} from {}", tool.nodes[source].id);
        }
    }
}

/// valkey: valkey-cli.c clusterApplyReshardTable @9.1
pub(super) fn print_ignored_failure(tool: &mut Tool, cx: &mut Cx<'_>, error: Option<String>) {
    let what = if tool.options.atomic { "Atomic slot migration" } else { "clusterManagerMoveSlot" };
    let line = format!("{what} failed: {}", error.as_deref().unwrap_or("(null)"));
    tool.note_failure(&line);
    tool.println(cx, line);
}

/// Returns the masters that `--cluster-from` names, or `None` if one of them is unknown.
fn source_nodes(tool: &mut Tool, cx: &mut Cx<'_>, target: usize) -> Option<Vec<usize>> {
    let from = tool.options.from.clone().unwrap_or_default();
    let mut sources = Vec::new();
    for id in from.split(',').filter(|id| !id.is_empty()) {
        if id == "all" {
            let nodes = tool.cluster_nodes.iter().copied();
            return Some(nodes.filter(|&n| tool.nodes[n].is_master() && n != target).collect());
        }
        let node = node_for_resharding(tool, cx, id)?;
        if node == target {
            tool.println(cx, "*** It is not possible to use the target node as source node.");
        } else {
            sources.push(node);
        }
    }
    Some(sources)
}

/// redis: redis-cli.c clusterNodeForResharding @7.0.15
fn node_for_resharding(tool: &mut Tool, cx: &mut Cx<'_>, id: &str) -> Option<usize> {
    let found = tool.by_id(id).filter(|&n| !tool.nodes[n].slave);
    if found.is_none() {
        say!(tool, cx, "*** The specified node ({id}) is not known or not a master, please retry.");
    }
    found
}

/// Chooses the slots to move. Each source contributes its lowest-numbered slots, in proportion to
/// how many it owns. The largest source's share is rounded up and the others are rounded down.
///
/// redis: redis-cli.c clusterManagerComputeReshardTable @7.0.15
///
/// deviates: sources with the same number of slots keep their order. redis-cli's `qsort` does not
/// guarantee that.
pub(super) fn reshard_table(tool: &Tool, sources: &[usize], slots: u32) -> Vec<PlannedMove> {
    let mut sorted = sources.to_vec();
    sorted.sort_by_key(|&n| std::cmp::Reverse(tool.nodes[n].slots_count));
    let total: u32 = sources.iter().map(|&n| u32::from(tool.nodes[n].slots_count)).sum();
    let mut moved = Vec::new();
    for (i, &n) in sorted.iter().enumerate() {
        let node = &tool.nodes[n];
        let part = SoftFloat::from_int(slots).div(SoftFloat::from_int(total));
        let share = part.mul(SoftFloat::from_int(node.slots_count.into()));
        let most = if i == 0 { share.ceil() } else { share.floor() } as usize;
        let left = (slots as usize).saturating_sub(moved.len());
        moved.extend(
            node.slots.iter().take(most.min(left)).map(|slot| PlannedMove { source: n, slot }),
        );
    }
    moved
}
