//! The report on a list of keys, for people.

use super::heat;
use crate::base::tr;
use crate::keys::distribution::{Distribution, MasterRow, MovesReport};
use crate::report::{Cell, Column, Report, Table, Tone, bar, counted, grouped, percent};
use crate::slot::Measure;

/// The number of masters, hash tags and commands that the default report lists.
const MAX_MASTERS: usize = 8;
const MAX_TAGS: usize = 3;
const MAX_COMMANDS: usize = 3;
/// A deviation within this many percentage points of the threshold is rounded to it.
const ROUNDING_MARGIN: f64 = 0.05;
const BAR_WIDTH: usize = 16;

/// Describes a list whose load was calculated by `measure`.
pub fn describe(list: &Distribution, measure: Measure, report: &mut Report) {
    KeyListSummary { list, measure }.describe(report);
}

/// How even the load is after the moves of a plan.
enum Evenness {
    WithinPercent(f64),
    /// The loads miss the threshold, but differ by at most one.
    BestPossible,
    Uneven,
}

struct KeyListSummary<'a> {
    list: &'a Distribution,
    measure: Measure,
}

impl KeyListSummary<'_> {
    fn describe(&self, report: &mut Report) {
        self.answer(report);
        if self.list.empty_lines_skipped > 0 {
            let lines = counted(self.list.empty_lines_skipped, "empty line", "个空行");
            report.aside(tr!(
                "Skipped {lines}. With --null, an empty record is the empty key.",
                "跳过了 {lines}。使用 --null 时，空记录算作空键。"
            ));
        }
        if self.list.keys == 0 {
            return;
        }
        if self.list.unowned.keys > 0 {
            let keys = counted(self.list.unowned.keys, "key", "个键");
            report.warning(tr!(
                "no master owns the slots of {keys}",
                "{keys}所在的槽不属于任何主节点"
            ));
        }
        self.list_masters(report);
        self.list_tags(report);
        if report.is_verbose() {
            self.list_slots(report);
            self.list_cluster_sizes(report);
        }
        self.list_moves(report);
        if !report.is_verbose() {
            report.blank();
            report.aside(tr!(
                "Heat map: --svg FILE. Statistics and all commands: -v",
                "热力图：--svg FILE。统计数据和全部命令：-v"
            ));
        }
    }

    fn load(&self, master: &MasterRow) -> u64 {
        match self.measure {
            Measure::Keys => master.keys,
            Measure::Bytes => master.bytes,
        }
    }

    fn load_per_slot(&self) -> &[u64] {
        match self.measure {
            Measure::Keys => &self.list.keys_per_slot,
            Measure::Bytes => &self.list.bytes_per_slot,
        }
    }

    fn format_load(&self, load: u64) -> String {
        match self.measure {
            Measure::Keys => counted(load, "key", "个键"),
            Measure::Bytes => counted(load, "byte", "字节"),
        }
    }

    /// Returns how far a master's load is above the average, in per cent.
    fn percent_above_average(&self, master: &MasterRow) -> f64 {
        let total: u64 = self.list.masters.iter().map(|master| self.load(master)).sum();
        if total == 0 {
            return 0.0;
        }
        100.0 * (self.load(master) as f64 * self.list.masters.len() as f64 / total as f64 - 1.0)
    }

    fn is_balanced(&self) -> bool {
        self.list.balance.plan.reached && self.list.balance.plan.moves.is_empty()
    }

    /// Returns the masters, the one furthest from the average first.
    fn by_deviation(&self) -> Vec<&MasterRow> {
        let mut masters: Vec<&MasterRow> = self.list.masters.iter().collect();
        masters.sort_by(|a, b| {
            self.percent_above_average(b).abs().total_cmp(&self.percent_above_average(a).abs())
        });
        masters
    }

    fn answer(&self, report: &mut Report) {
        let keys = counted(self.list.keys, "key", "个键");
        let list = tr!("{keys}, {}", "{keys}，共 {}", counted(self.list.bytes, "byte", "字节"));
        let threshold = self.list.balance.threshold_percent;
        if self.list.keys == 0 {
            report.answer(Tone::Strong, tr!("The list has no keys.", "列表中没有键。"));
            return;
        }
        let furthest = self.by_deviation()[0];
        let name = &furthest.name;
        let excess = self.percent_above_average(furthest);
        let off = format!("{:.*}%", usize::from(excess.abs() < 10.0), excess.abs());
        // The plan rounds its bounds to whole keys, which matters in a short list.
        if self.is_balanced() && excess.abs() >= threshold + ROUNDING_MARGIN {
            let text = tr!(
                "There are too few keys to judge the load to within {threshold}%.",
                "键太少，无法按 {threshold}% 的精度判断负载是否均衡。"
            );
            report.answer(Tone::Strong, text);
        } else if self.is_balanced() {
            let text = tr!(
                "The load is even: all masters are within {threshold}% of the average.",
                "负载均衡：所有主节点与平均值相差不超过 {threshold}%。"
            );
            report.answer(Tone::Good, text);
        } else if excess > 0.0 {
            let text = tr!(
                "The load is uneven: {name} has {off} more than the average.",
                "负载不均：{name} 比平均值多 {off}。"
            );
            report.answer(Tone::Warning, text);
        } else {
            let text = tr!(
                "The load is uneven: {name} has {off} less than the average.",
                "负载不均：{name} 比平均值少 {off}。"
            );
            report.answer(Tone::Warning, text);
        }
        report.aside(list);
    }

    fn list_masters(&self, report: &mut Report) {
        let mut columns = vec![Column::left(tr!("master", "主节点"))];
        if report.is_verbose() {
            columns.push(Column::right(tr!("slots", "槽")));
        }
        columns.push(Column::right(tr!("keys", "键")));
        columns.push(Column::right(tr!("bytes", "字节")));
        columns.push(Column::right(tr!("vs. average", "相对平均值")));
        if report.is_verbose() {
            columns.push(Column::right(tr!("vs. its slots", "相对其槽数")));
        } else {
            columns.push(Column::fixed(""));
        }
        let mut listed: Vec<&MasterRow> = self.list.masters.iter().collect();
        if !report.is_verbose() && listed.len() > MAX_MASTERS {
            listed = self.by_deviation();
            listed.truncate(MAX_MASTERS);
        }
        let most = self.list.masters.iter().map(|master| self.load(master)).max().unwrap_or(0);
        let mut table = Table::new(columns);
        for master in &listed {
            let mut row: Vec<Cell> = vec![master.name.as_str().into()];
            if report.is_verbose() {
                row.push(grouped(master.slots).into());
            }
            row.push(grouped(master.keys).into());
            row.push(grouped(master.bytes).into());
            row.push(format!("{:+.1}%", self.percent_above_average(master)).into());
            if report.is_verbose() {
                row.push(format!("{:.3}", master.against_share).into());
            } else {
                row.push(Cell::new(Tone::Accent, bar(self.load(master), most, BAR_WIDTH)));
            }
            table.row(row);
        }
        report.blank();
        report.table(table);
        let more = self.list.masters.len() - listed.len();
        if more > 0 {
            report
                .item(tr!("and {more} more, closer to the average", "其余 {more} 个更接近平均值"));
        }
    }

    fn list_tags(&self, report: &mut Report) {
        let tags = &self.list.tags;
        if tags.keys_with_tag == 0 {
            return;
        }
        report.blank();
        let share = percent(tags.keys_with_tag, self.list.keys);
        report.text(tr!("{share} of the keys have a hash tag.", "{share} 的键带有哈希标签。"));
        let mut table = Table::new([
            Column::left(tr!("largest tags", "最大的标签")),
            Column::right(tr!("keys", "键")),
            Column::right(tr!("share", "占比")),
            Column::right(tr!("slot", "槽")),
        ]);
        let most = if report.is_verbose() { usize::MAX } else { MAX_TAGS };
        for row in tags.top.iter().take(most) {
            let tag = format!("{{{}}}", row.tag);
            table.row([
                tag,
                grouped(row.keys),
                percent(row.keys, self.list.keys),
                row.slot.to_string(),
            ]);
        }
        report.table(table);
        if tags.count_may_miss > 0 && !tags.top.is_empty() {
            let most = grouped(tags.count_may_miss);
            report.aside(tr!(
                "There are so many tags that each count may be too low by up to {most}.",
                "标签种类太多，每项计数最多可能偏小 {most}。"
            ));
        }
    }

    fn list_slots(&self, report: &mut Report) {
        let slots = &self.list.slots;
        report.heading(tr!("Slots", "槽"));
        report.text(tr!(
            "{} of 16,384 slots are used, with {:.1} keys per slot on average. The fullest is slot \
             {} with {}. With random keys, it would have about {:.0}.",
            "16,384 个槽中用到了 {} 个，平均每槽 {:.1} 个键。最满的是槽 {}，有 {}；\
             键随机分布时约为 {:.0} 个。",
            grouped(slots.used),
            slots.mean_keys,
            slots.max_slot,
            counted(slots.max_keys, "key", "个键"),
            slots.expected_max_keys
        ));
        if let (Some(chi_square), Some(p)) = (slots.chi_square, slots.p_value) {
            let verdict = if p < 0.001 {
                tr!("The slots are less even than with random keys", "各槽的键数比随机分布更不均匀")
            } else if slots.mean_keys < 5.0 {
                tr!(
                    "Nothing is unusual, but the test is weak with fewer than 5 keys per slot",
                    "没有异常，但每槽不足 5 个键时检验效力很低"
                )
            } else {
                tr!("The slots are as even as with random keys", "各槽的键数与随机分布一样均匀")
            };
            report.text(tr!(
                "{verdict} (chi-square {chi_square:.0}, 16,383 degrees of freedom, p {}).",
                "{verdict}（卡方值 {chi_square:.0}，自由度 16,383，p {}）。",
                format_p_value(p)
            ));
        }
        report.blank();
        report.verbatim(heat::text(self.load_per_slot()));
        report.aside(heat::legend());
    }

    fn list_cluster_sizes(&self, report: &mut Report) {
        report.heading(tr!("Other numbers of masters", "其他主节点数量"));
        let titles = [
            tr!("masters", "主节点数"),
            tr!("average load", "平均负载"),
            tr!("highest load", "最高负载"),
            tr!("load to move", "需迁移的负载"),
            tr!("slots to move", "需迁移的槽"),
        ];
        let mut table = Table::new(titles.map(Column::right));
        for size in &self.list.masters_more_or_less {
            let row = [size.masters.into(), size.mean, size.max, size.moved, size.moved_slots];
            table.row(row.map(grouped));
        }
        report.table(table);
    }

    fn list_moves(&self, report: &mut Report) {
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
}

fn format_p_value(p: f64) -> String {
    if p < 1e-15 {
        "< 1e-15".into()
    } else if p < 0.001 {
        format!("= {p:.1e}")
    } else {
        format!("= {p:.3}")
    }
}
