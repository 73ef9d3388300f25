//! The part of a report that says which slots to move.

use engine::base::tr;
use keys::{
    Balance, Evenness, MovesReport, MovesRow, ROUNDING_MARGIN, Spread, Unit, format_percent,
};
use support::{Column, Report, Table, counted, percent};

/// The numbers of commands and of slots that are listed without `-v`.
const MAX_COMMANDS: usize = 8;
const MAX_SLOTS: usize = 20;

pub(super) struct Moves<'a> {
    pub balance: &'a Balance,
    /// The name and the load of each master.
    pub masters: Vec<(&'a str, u64)>,
    pub load_per_slot: &'a [u64],
    pub unit: Unit,
    /// The hash tags that have most of their slot's load, with that slot.
    pub tags: &'a [(u16, String)],
}

impl Moves<'_> {
    pub fn describe(&self, spread: &Spread, report: &mut Report) {
        let Balance { plan, relief, .. } = self.balance;
        let is_wanted = match spread.verdict {
            Evenness::Even => false,
            // Differences by chance are not worth a reshard.
            Evenness::Chance => report.is_verbose(),
            Evenness::Uneven => true,
        };
        if !is_wanted || plan.reached && plan.moves.is_empty() {
            return;
        }
        report.blank();
        if !plan.reached {
            report.text(self.describe_obstacle());
        }
        let Some(text) = self.describe_plan(plan) else { return };
        if report.is_verbose() || plan.slots <= MAX_SLOTS {
            report.text(text);
            report.table(self.table(&plan.moves));
        } else {
            if 2 * relief.len() < plan.slots
                && let Some(gain) = self.describe_gain(relief)
            {
                let slots = counted(relief.len(), "slot", "个槽");
                report.text(tr!("Moving just {slots} {gain}:", "只迁移 {slots}，{gain}："));
                report.table(self.table(relief));
            }
            report.text(tr!("{text} -v lists them.", "{text}-v 会列出这些槽。"));
        }
        if report.is_verbose() && plan.reached {
            let least = self.unit.named_amount(plan.at_least);
            report.aside(tr!("Any plan moves at least {least}.", "任何方案都至少要迁移 {least}。"));
            report.blank();
        }
        self.describe_commands(report);
    }

    fn describe_commands(&self, report: &mut Report) {
        let Balance { plan, redis_cli, commands, .. } = self.balance;
        let slots = counted(redis_cli.slots, "slot", "个槽");
        let load = self.unit.named_amount(redis_cli.moved);
        let halfway = f64::midpoint(self.excess_after(&[]), self.excess_after(&plan.moves));
        let text = if redis_cli.reached {
            tr!(
                "redis-cli only moves a master's lowest slots, so it needs {slots} ({load})",
                "redis-cli 只会迁移主节点编号最小的槽，因此要迁移 {slots}（{load}）"
            )
        } else if let Some(gain) = self.describe_gain(&redis_cli.moves)
            && self.excess_after(&redis_cli.moves) <= halfway
        {
            tr!(
                "redis-cli only moves a master's lowest slots. With {slots} ({load}), it {gain}",
                "redis-cli 只会迁移主节点编号最小的槽。用它迁移 {slots}（{load}），{gain}"
            )
        } else {
            return report.text(tr!(
                "redis-cli only moves a master's lowest slots, so use CLUSTER SETSLOT and MIGRATE.",
                "redis-cli 只会迁移主节点编号最小的槽，因此请用 CLUSTER SETSLOT 和 MIGRATE。"
            ));
        };
        if !self.balance.has_real_nodes {
            return report.text(tr!(
                "{text}. For its commands, add --nodes FILE.",
                "{text}。加上 --nodes FILE 即可得到命令。"
            ));
        }
        if !report.is_verbose() && commands.len() > MAX_COMMANDS {
            let count = commands.len();
            return report.text(tr!(
                "{text}. -v lists its {count} commands.",
                "{text}。-v 会列出这 {count} 条命令。"
            ));
        }
        report.text(tr!("{text}:", "{text}："));
        for command in commands {
            report.command(command);
        }
    }

    /// Says in a clause what moves do for the fullest master. `None` if its figure stays the same.
    fn describe_gain(&self, moves: &[MovesRow]) -> Option<String> {
        let [before, after] = [&[], moves].map(|moves| format_percent(self.excess_after(moves)));
        (before != after).then(|| {
            tr!(
                "takes the fullest master from {before} above the average to {after}",
                "最满的主节点超出平均值的幅度就从 {before} 降到 {after}"
            )
        })
    }

    /// Returns how far the fullest master is above the average after these moves, in per cent.
    fn excess_after(&self, moves: &[MovesRow]) -> f64 {
        let loads = self.loads_after(moves);
        let most = loads.iter().copied().max().unwrap_or(0);
        100.0 * (most as f64 * loads.len() as f64 / loads.iter().sum::<u64>() as f64 - 1.0)
    }

    fn loads_after(&self, moves: &[MovesRow]) -> Vec<u64> {
        let mut loads = Vec::new();
        for &(name, load) in &self.masters {
            let gains = moves.iter().filter(|row| row.to == name);
            let losses = moves.iter().filter(|row| row.from == name);
            let gained: u64 = gains.map(|row| row.load).sum();
            let lost: u64 = losses.map(|row| row.load).sum();
            loads.push((load + gained).saturating_sub(lost));
        }
        loads
    }

    /// Returns `None` for a plan that is of no use.
    fn describe_plan(&self, plan: &MovesReport) -> Option<String> {
        let slots = counted(plan.slots, "slot", "个槽");
        let load = self.unit.named_amount(plan.moved);
        if !plan.reached {
            let gain = self.describe_gain(&plan.moves)?;
            return Some(tr!(
                "Moving {slots} ({load}) {gain}.",
                "迁移 {slots}（{load}），{gain}。"
            ));
        }
        let loads = self.loads_after(&plan.moves);
        let least = loads.iter().copied().min().unwrap_or(0);
        let most = loads.iter().copied().max().unwrap_or(0);
        let average = loads.iter().sum::<u64>() as f64 / loads.len() as f64;
        let furthest = 100.0 * (most as f64 - average).max(average - least as f64) / average;
        let threshold = self.balance.threshold_percent;
        // The plan rounds its bounds to whole keys, which matters in a short list.
        let misses_threshold = furthest >= threshold + ROUNDING_MARGIN;
        if misses_threshold && most - least <= 1 {
            return Some(tr!(
                "Moving {slots} ({load}) makes the masters as even as these keys allow.",
                "迁移 {slots}（{load}）后，各主节点就达到了这些键所能达到的最均衡状态。"
            ));
        }
        let within = if misses_threshold { (furthest * 10.0).ceil() / 10.0 } else { threshold };
        Some(tr!(
            "Moving {slots} ({load}) brings all masters within {within}% of the average.",
            "迁移 {slots}（{load}）后，所有主节点与平均值相差不超过 {within}%。"
        ))
    }

    fn table(&self, moves: &[MovesRow]) -> Table {
        let mut table = Table::new([
            Column::left(tr!("from", "源")),
            Column::left(tr!("to", "目标")),
            Column::right(tr!("amount", "迁移量")),
            Column::left(tr!("slots", "槽")),
        ]);
        for row in moves {
            table.row([&row.from, &row.to, &self.unit.amount(row.load), &row.slots]);
        }
        table
    }

    /// Says why no plan balances the masters, and names the largest slot.
    fn describe_obstacle(&self) -> String {
        let slots = (0_u16..).zip(self.load_per_slot.iter().copied());
        let (slot, load) = slots.max_by_key(|&(_, load)| load).unwrap_or_default();
        let total: u64 = self.masters.iter().map(|&(_, load)| load).sum();
        let share = percent(load, self.load_per_slot.iter().sum::<u64>());
        let noun = self.unit.noun();
        let threshold = self.balance.threshold_percent;
        let most = (1.0 + threshold / 100.0) * total as f64 / self.masters.len() as f64;
        let text = if load as f64 > most {
            tr!(
                "No move can even that out: slot {slot} alone has {share} of the {noun}.",
                "迁移槽无法做到均衡：仅槽 {slot} 就占了全部{noun}的 {share}。"
            )
        } else {
            tr!(
                "No plan was found that brings all masters within {threshold}% of the average, \
                 because single slots hold too much. Slot {slot} has {share} of the {noun}.",
                "单个槽太大，没有找到能让所有主节点与平均值相差不超过 {threshold}% 的迁移方案。\
                 槽 {slot} 占了全部{noun}的 {share}。"
            )
        };
        match self.tags.iter().find(|(its, _)| *its == slot) {
            Some((_, tag)) => tr!(
                "{text} Use several hash tags instead of {{{tag}}}.",
                "{text}请把 {{{tag}}} 拆成多个哈希标签。"
            ),
            None => text,
        }
    }
}
