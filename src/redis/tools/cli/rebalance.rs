//! `rebalance`: moves slots between masters until each has a share proportional to its weight.

use super::move_slot::{MoveOptions, MoveSlot};
use super::{
    Cx, Event, Flow, Tool, check::Check, move_slots::MoveSlots, reshard::table, single::Single,
};

/// redis: redis-cli.c clusterManagerCommandRebalance @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Rebalance {
    at: At,
    /// The masters to balance, sorted by slot surplus once that is known.
    nodes: Vec<usize>,
    total_weight: Single,
    /// Indices of the current target and source in `nodes`.
    ends: (usize, usize),
    /// The slots to move in the current transfer.
    table: Vec<u16>,
}

#[derive(Clone, Copy, Debug, Default)]
enum At {
    #[default]
    Begin,
    Checked,
    /// Number of slots moved so far in the current transfer.
    Moved(usize),
}

impl Rebalance {
    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if matches!(event, Event::Failed) {
            if let Some(error) = t.error.take().filter(|_| matches!(self.at, At::Moved(_))) {
                say!(t, cx, "*** clusterManagerMoveSlot: {error}");
            }
            return Flow::Fail;
        }
        match self.at {
            At::Begin => {
                if !self.weigh(t, cx) {
                    return Flow::Fail;
                }
                self.at = At::Checked;
                Flow::Again(vec![Check::new(true).into()])
            }
            At::Checked => {
                if !t.errors.is_empty() {
                    return t.fail(cx, "*** Please fix your cluster problems before rebalancing");
                }
                if !self.balance(t) {
                    let most = t.options.threshold;
                    say!(
                        t,
                        cx,
                        "*** No rebalancing needed! All nodes are within the {most}% threshold."
                    );
                    return Flow::Done;
                }
                let n = self.nodes.len();
                let weight = self.total_weight;
                say!(t, cx, ">>> Rebalancing across {n} nodes. Total weight = {weight}");
                self.ends = (0, n - 1);
                self.transfer(t, cx)
            }
            At::Moved(i) => {
                t.print(cx, "#");
                self.next(t, cx, i)
            }
        }
    }

    fn weigh(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> bool {
        for (id, weight) in t.options.weights.clone() {
            let Some(n) = t.by_prefix(&id) else {
                say!(t, cx, "*** No such master node {id}");
                return false;
            };
            t.nodes[n].weight = weight;
        }
        for &n in &t.list {
            let node = &t.nodes[n];
            if node.is_master() && (t.options.use_empty_masters || node.slots_count > 0) {
                self.total_weight = self.total_weight.add(node.weight);
                self.nodes.push(n);
            }
        }
        true
    }

    /// Calculates each master's slot surplus. Returns whether any surplus or deficit exceeds the
    /// threshold.
    fn balance(&mut self, t: &mut Tool) -> bool {
        let threshold = t.options.threshold;
        let part = Single::from_int(16_384).div(self.total_weight);
        let mut over = false;
        let mut total = 0;
        for &n in &self.nodes {
            let node = &mut t.nodes[n];
            let has = i32::from(node.slots_count);
            let expected = part.mul(node.weight).floor() as i32;
            node.balance = has - expected;
            total += node.balance;
            over |= match has {
                _ if threshold.is_zero() => false,
                0 => expected > 1,
                _ => threshold.is_below(100 * u64::from(node.balance.unsigned_abs()), has as u64),
            };
        }
        // Rounding leaves some slots unallocated. Distribute them round-robin among the masters
        // without a surplus.
        while over && total > 0 && self.nodes.iter().any(|&n| t.nodes[n].balance <= 0) {
            for &n in &self.nodes {
                if t.nodes[n].balance <= 0 && total > 0 {
                    t.nodes[n].balance -= 1;
                    total -= 1;
                }
            }
        }
        self.nodes.sort_by_key(|&n| t.nodes[n].balance);
        over
    }

    /// Starts the next transfer, from the master with the largest surplus to the one with the
    /// largest deficit.
    fn transfer(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        while self.ends.0 < self.ends.1 {
            let to = self.nodes[self.ends.0];
            let from = self.nodes[self.ends.1];
            let slots =
                t.nodes[to].balance.unsigned_abs().min(t.nodes[from].balance.unsigned_abs());
            if slots == 0 {
                self.settle(t, 0);
                continue;
            }
            say!(t, cx, "Moving {slots} slots from {} to {}", t.addr(from), t.addr(to));
            self.table = table(t, &[from], slots).into_iter().map(|(_, slot)| slot).collect();
            if self.table.len() != slots as usize {
                t.print(cx, "*** Assertion failed: Reshard table != number of slots");
                return Flow::Fail;
            }
            t.routine();
            if t.options.simulate {
                t.println(cx, "#".repeat(slots as usize));
                self.settle(t, slots as i32);
                continue;
            }
            return self.next(t, cx, 0);
        }
        Flow::Done
    }

    fn next(&mut self, t: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let to = self.nodes[self.ends.0];
        let from = self.nodes[self.ends.1];
        match self.table.get(i) {
            Some(_) if t.options.atomic => {
                self.at = At::Moved(self.table.len());
                Flow::Again(vec![
                    MoveSlots::new(from, to, self.table.iter().copied().collect()).into(),
                ])
            }
            Some(&slot) => {
                self.at = At::Moved(i + 1);
                let how = MoveOptions {
                    quiet: true,
                    update: true,
                    keep_error: true,
                    ..MoveOptions::default()
                };
                Flow::Again(vec![MoveSlot::new(from, to, slot, how).into()])
            }
            None => {
                t.print(cx, "\n");
                self.settle(t, self.table.len() as i32);
                self.transfer(t, cx)
            }
        }
    }

    fn settle(&mut self, t: &mut Tool, slots: i32) {
        let to = self.nodes[self.ends.0];
        let from = self.nodes[self.ends.1];
        t.nodes[to].balance += slots;
        t.nodes[from].balance -= slots;
        self.ends.0 += usize::from(t.nodes[to].balance == 0);
        self.ends.1 = self.ends.1.saturating_sub(usize::from(t.nodes[from].balance == 0));
    }
}
