//! The part of the report on a list of keys that says which moves would even out the load.

use super::{KeyListSummary, ROUNDING_MARGIN};
use crate::base::tr;
use crate::keys::distribution::MovesReport;
use crate::report::{Column, Report, Table, counted, grouped, percent};
use crate::slot::Measure;

/// The number of commands that are listed without `-v`.
const MAX_COMMANDS: usize = 3;

/// How even the load is after the moves of a plan.
enum Evenness {
    WithinPercent(f64),
    /// The loads miss the threshold, but differ by at most one.
    BestPossible,
    Uneven,
}

impl KeyListSummary<'_> {
    pub(super) fn list_moves(&self, report: &mut Report) {
        if self.is_balanced() {
            return;
        }
        let balance = &self.list.balance;
        report.blank();
        if !balance.plan.reached
            && let Some(reason) = self.describe_overloaded_slot()
        {
            report.text(reason);
            return;
        }
        if report.is_verbose() || !balance.redis_cli.reached {
            report.text(self.describe_plan(&balance.plan));
        }
        if report.is_verbose() {
            self.list_cheapest_moves(report);
        }
        if !balance.redis_cli.reached {
            if balance.plan.reached {
                report.text(tr!(
                    "redis-cli cannot do that, because it only moves a master's lowest slots.",
                    "redis-cli 做不到这一点，因为它只会迁移主节点编号最小的槽。"
                ));
            }
            return;
        }
        if report.is_verbose() {
            report.text(tr!(
                "redis-cli only moves a master's lowest slots, so it needs another plan.",
                "redis-cli 只会迁移主节点编号最小的槽，因此需要另一套方案。"
            ));
        }
        report.text(self.describe_plan(&balance.redis_cli));
        if report.is_verbose() || balance.commands.len() <= MAX_COMMANDS {
            for command in &balance.commands {
                report.command(command);
            }
        }
    }

    fn loads_after(&self, plan: &MovesReport) -> Vec<u64> {
        let mut loads = Vec::new();
        for master in &self.list.masters {
            let gains = plan.moves.iter().filter(|row| row.to == master.name);
            let losses = plan.moves.iter().filter(|row| row.from == master.name);
            let gained: u64 = gains.map(|row| row.load).sum();
            let lost: u64 = losses.map(|row| row.load).sum();
            loads.push((self.load(master) + gained).saturating_sub(lost));
        }
        loads
    }

    fn evenness_after(&self, plan: &MovesReport) -> Evenness {
        if !plan.reached {
            return Evenness::Uneven;
        }
        let threshold = self.list.balance.threshold_percent;
        let loads = self.loads_after(plan);
        let least = loads.iter().copied().min().unwrap_or(0);
        let most = loads.iter().copied().max().unwrap_or(0);
        let average = loads.iter().sum::<u64>() as f64 / loads.len() as f64;
        let furthest = 100.0 * (most as f64 - average).max(average - least as f64) / average;
        // The plan rounds its bounds to whole keys, which matters in a short list.
        let misses_threshold = furthest >= threshold + ROUNDING_MARGIN;
        if !misses_threshold {
            Evenness::WithinPercent(threshold)
        } else if most - least <= 1 {
            Evenness::BestPossible
        } else {
            Evenness::WithinPercent((furthest * 10.0).ceil() / 10.0)
        }
    }

    fn describe_plan(&self, plan: &MovesReport) -> String {
        let slots = counted(plan.slots, "slot", "个槽");
        let load = self.format_load(plan.moved);
        let threshold = self.list.balance.threshold_percent;
        match self.evenness_after(plan) {
            Evenness::BestPossible => tr!(
                "Moving {slots} ({load}) makes the load as even as these keys allow.",
                "迁移 {slots}（{load}）后，负载就达到了这些键所能达到的最均衡状态。"
            ),
            Evenness::WithinPercent(within) => tr!(
                "Moving {slots} ({load}) brings all masters within {within}% of the average.",
                "迁移 {slots}（{load}）后，所有主节点与平均值相差不超过 {within}%。"
            ),
            Evenness::Uneven => tr!(
                "No moves were found that bring all masters within {threshold}% of the average, \
                 because single slots hold too much.",
                "单个槽的负载太大，没有找到能让所有主节点与平均值相差不超过 {threshold}% 的迁移方案。"
            ),
        }
    }

    fn list_cheapest_moves(&self, report: &mut Report) {
        let plan = &self.list.balance.plan;
        let mut table = Table::new([
            Column::left(tr!("from", "源")),
            Column::left(tr!("to", "目标")),
            Column::right(tr!("load", "负载")),
            Column::right(tr!("count", "槽数")),
            Column::left(tr!("slots", "槽")),
        ]);
        for row in &plan.moves {
            let load = grouped(row.load);
            let count = grouped(row.count);
            table.row([&row.from, &row.to, &load, &count, &row.slots]);
        }
        report.table(table);
        let least = self.format_load(plan.at_least);
        report.aside(tr!("Any plan moves at least {least}.", "任何方案都至少要迁移 {least}。"));
        report.blank();
    }

    /// Describes the fullest slot if its load alone is more than one master is allowed to carry.
    fn describe_overloaded_slot(&self) -> Option<String> {
        let loads = self.load_per_slot();
        let (slot, &load) = (0_u16..).zip(loads).max_by_key(|(_, load)| **load)?;
        let total: u64 = loads.iter().sum();
        let most =
            (1.0 + self.list.balance.threshold_percent / 100.0) / self.list.masters.len() as f64;
        if load as f64 <= most * total as f64 {
            return None;
        }
        let cure = match self.list.tags.top.iter().find(|tag| tag.slot == slot) {
            Some(row) => {
                tr!(
                    " Use several hash tags instead of {{{}}}.",
                    "请把 {{{}}} 拆成多个哈希标签。",
                    row.tag
                )
            }
            None => String::new(),
        };
        let share = percent(load, total);
        Some(tr!(
            "Moving slots cannot help: slot {slot} alone holds {share} of the load.{cure}",
            "迁移槽解决不了问题：仅槽 {slot} 就占了 {share} 的负载。{cure}"
        ))
    }

    fn format_load(&self, load: u64) -> String {
        match self.measure {
            Measure::Keys => counted(load, "key", "个键"),
            Measure::Bytes => counted(load, "byte", "字节"),
        }
    }
}
