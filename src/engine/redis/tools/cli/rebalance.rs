//! `rebalance`: moves slots between masters until each has a share proportional to its weight.

use super::check::Check;
use super::move_slot::{MoveOptions, MoveSlot};
use super::move_slots::AtomicMigration;
use super::node::Node;
use super::reshard::{print_ignored_failure, reshard_table};
use super::single::SoftFloat;
use super::step::{Event, Flow};
use super::tool::Tool;
use crate::redis::Cx;
use crate::slot::SLOTS;

/// redis: redis-cli.c clusterManagerCommandRebalance @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Rebalance {
    stage: RebalanceStage,
    /// The masters to balance, sorted by slot surplus once that is known.
    nodes: Vec<usize>,
    total_weight: SoftFloat,
    /// Indices of the current target and source in `nodes`.
    target: usize,
    source: usize,
    /// The slots to move in the current transfer.
    table: Vec<u16>,
}

#[derive(Clone, Copy, Debug, Default)]
enum RebalanceStage {
    #[default]
    Begin,
    Checked,
    /// Number of slots moved so far in the current transfer.
    Moved(usize),
}

impl Rebalance {
    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if matches!(event, Event::Failed) {
            let error = tool.error.take();
            let is_moving = matches!(self.stage, RebalanceStage::Moved(_));
            if is_moving && cx.rules.texts.cli_ignores_failed_move {
                print_ignored_failure(tool, cx, error);
                self.record_transfer(tool, self.table.len() as i32);
                return self.start_transfer(tool, cx);
            }
            if let Some(error) = error
                && is_moving
            {
                say!(tool, cx, "*** clusterManagerMoveSlot: {error}");
            }
            return Flow::Fail;
        }
        match self.stage {
            RebalanceStage::Begin => {
                if !self.apply_weights(tool, cx) {
                    return Flow::Fail;
                }
                self.stage = RebalanceStage::Checked;
                Flow::Call(vec![Check::quiet().into()])
            }
            RebalanceStage::Checked => {
                if !tool.errors.is_empty() {
                    return tool
                        .fail(cx, "*** Please fix your cluster problems before rebalancing");
                }
                if !self.compute_balances(tool) {
                    let threshold = tool.options.threshold;
                    say!(
                        tool,
                        cx,
                        "*** No rebalancing needed! All nodes are within the {threshold}% \
                         threshold."
                    );
                    return Flow::Done;
                }
                let n = self.nodes.len();
                let weight = self.total_weight;
                say!(tool, cx, ">>> Rebalancing across {n} nodes. Total weight = {weight}");
                self.target = 0;
                self.source = n - 1;
                self.start_transfer(tool, cx)
            }
            RebalanceStage::Moved(i) => {
                tool.print(cx, "#");
                self.next(tool, cx, i)
            }
        }
    }

    /// Collects the masters and their total weight. Returns false if a weight names no node.
    fn apply_weights(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> bool {
        for (id, weight) in tool.options.weights.clone() {
            let Some(n) = tool.by_prefix(&id) else {
                say!(tool, cx, "*** No such master node {id}");
                return false;
            };
            tool.nodes[n].weight = weight;
        }
        for &n in &tool.cluster_nodes {
            let node = &tool.nodes[n];
            if node.is_master() && (tool.options.use_empty_masters || node.slots_count > 0) {
                self.total_weight = self.total_weight.add(node.weight);
                self.nodes.push(n);
            }
        }
        true
    }

    /// Calculates each master's slot surplus. Returns whether any surplus or deficit exceeds the
    /// threshold.
    fn compute_balances(&mut self, tool: &mut Tool) -> bool {
        let threshold = tool.options.threshold;
        let slots_per_weight = SoftFloat::from_int(SLOTS.into()).div(self.total_weight);
        let mut is_unbalanced = false;
        let mut total = 0;
        for &n in &self.nodes {
            let node = &mut tool.nodes[n];
            let expected = slots_per_weight.mul(node.weight).floor() as i32;
            node.balance = i32::from(node.slots_count) - expected;
            total += node.balance;
            is_unbalanced |= exceeds_threshold(node, expected, threshold);
        }
        if is_unbalanced {
            self.spread_leftover(tool, total);
        }
        self.nodes.sort_by_key(|&n| tool.nodes[n].balance);
        is_unbalanced
    }

    /// Distributes the slots that rounding has left over, round-robin among the masters without a
    /// surplus.
    fn spread_leftover(&self, tool: &mut Tool, mut leftover: i32) {
        while leftover > 0 && self.nodes.iter().any(|&n| tool.nodes[n].balance <= 0) {
            for &n in &self.nodes {
                if tool.nodes[n].balance <= 0 && leftover > 0 {
                    tool.nodes[n].balance -= 1;
                    leftover -= 1;
                }
            }
        }
    }

    /// Starts the next transfer, from the master with the largest surplus to the one with the
    /// largest deficit.
    fn start_transfer(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        while self.target < self.source {
            let to = self.nodes[self.target];
            let from = self.nodes[self.source];
            let slots =
                tool.nodes[to].balance.unsigned_abs().min(tool.nodes[from].balance.unsigned_abs());
            if slots == 0 {
                self.record_transfer(tool, 0);
                continue;
            }
            say!(tool, cx, "Moving {slots} slots from {} to {}", tool.addr(from), tool.addr(to));
            self.table = reshard_table(tool, &[from], slots)
                .into_iter()
                .map(|planned| planned.slot)
                .collect();
            if self.table.len() != slots as usize {
                tool.print(cx, "*** Assertion failed: Reshard table != number of slots");
                return Flow::Fail;
            }
            tool.mark_routine();
            if tool.options.simulate {
                tool.println(cx, "#".repeat(slots as usize));
                self.record_transfer(tool, slots as i32);
                continue;
            }
            return self.next(tool, cx, 0);
        }
        Flow::Done
    }

    fn next(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let to = self.nodes[self.target];
        let from = self.nodes[self.source];
        match self.table.get(i) {
            Some(_) if tool.options.atomic => {
                self.stage = RebalanceStage::Moved(self.table.len());
                Flow::Call(vec![
                    AtomicMigration::new(from, to, self.table.iter().copied().collect()).into(),
                ])
            }
            Some(&slot) => {
                self.stage = RebalanceStage::Moved(i + 1);
                let options = MoveOptions {
                    quiet: true,
                    update: true,
                    keep_error: true,
                    ..MoveOptions::default()
                };
                Flow::Call(vec![MoveSlot::new(from, to, slot, options).into()])
            }
            None => {
                tool.print(cx, "\n");
                if tool.options.atomic {
                    let moved = self.table.iter().copied().collect();
                    tool.nodes[from].slots.remove_all(&moved);
                }
                self.record_transfer(tool, self.table.len() as i32);
                self.start_transfer(tool, cx)
            }
        }
    }

    fn record_transfer(&mut self, tool: &mut Tool, slots: i32) {
        let to = self.nodes[self.target];
        let from = self.nodes[self.source];
        tool.nodes[to].balance += slots;
        tool.nodes[from].balance -= slots;
        if tool.nodes[to].balance == 0 {
            self.target += 1;
        }
        if tool.nodes[from].balance == 0 {
            self.source = self.source.saturating_sub(1);
        }
    }
}

/// Returns whether a master's surplus or deficit is more than `threshold` percent of its slots.
fn exceeds_threshold(node: &Node, expected_slots: i32, threshold: SoftFloat) -> bool {
    if threshold.is_zero() {
        return false;
    }
    if node.slots_count == 0 {
        return expected_slots > 1;
    }
    threshold.is_below(100 * u64::from(node.balance.unsigned_abs()), node.slots_count.into())
}
