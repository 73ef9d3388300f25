//! The report on a list of keys, for people.

use super::heat;
use super::moves::Moves;
use engine::base::tr;
use keys::{Distribution, Evenness, LARGE, MasterRow, Spread, TagRow, Unit};
use support::{Cell, Column, Order as _, Report, Table, Tone, bar, counted, grouped, percent};

/// The number of masters that the default report lists.
pub(super) const MAX_MASTERS: usize = 8;
/// Lists the keys of each master that has slots.
const SCAN_ALL_MASTERS: [&str; 3] = [
    "redis-cli -h HOST -p PORT cluster nodes >nodes.txt",
    "awk -F'[ @]' 'NF > 9 {print $2}' nodes.txt | xargs -I% redis-cli -u redis://% --scan >keys.txt",
    "slotscope slot --keys keys.txt --nodes nodes.txt",
];
pub(super) const BAR_WIDTH: usize = 16;
/// Below this p-value, the slots count as less even than with random keys.
const SIGNIFICANCE: f64 = 0.001;
/// With fewer keys per slot, the chi-square test is weak.
const MIN_MEAN_KEYS: f64 = 5.0;

pub fn describe(list: &Distribution, unit: Unit, report: &mut Report) {
    KeyListSummary { list, unit }.describe(report);
}

pub(super) fn only_some_nodes() -> String {
    tr!(
        "This list seems to have only some nodes' keys, so it cannot show how evenly they are spread.",
        "这个列表似乎只包含部分节点的键，无法判断分布是否均匀。"
    )
}

/// Says that `{}` disables the hash tags of some keys, which makes their spread look better.
pub(super) fn disabled_tags(disabled: u64, all: u64) -> Option<String> {
    let keys = counted(all, "key", "个键");
    (disabled > 0).then(|| {
        tr!(
            "In {} of {keys}, an empty {{}} disables the hash tag. The whole key is hashed, so keys \
             that belong together can get CROSSSLOT.",
            "{keys}中有 {} 个的哈希标签因为空的 {{}} 而失效。参与哈希的是整个键，\
             所以本该在一起的键可能遇到 CROSSSLOT。",
            grouped(disabled)
        )
    })
}

pub(super) fn tone_of(spread: &Spread) -> Tone {
    match spread.verdict {
        Evenness::Even => Tone::Good,
        Evenness::Chance => Tone::Strong,
        Evenness::Uneven => Tone::Warning,
    }
}

struct KeyListSummary<'a> {
    list: &'a Distribution,
    unit: Unit,
}

impl KeyListSummary<'_> {
    fn describe(&self, report: &mut Report) {
        report.caveat(disabled_tags(self.list.tags.keys_with_empty_tag, self.list.keys));
        if !self.list.missing_slots.is_empty() {
            return self.ask_for_other_nodes(report);
        }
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

    fn ask_for_other_nodes(&self, report: &mut Report) {
        let keys = counted(self.list.keys, "key", "个键");
        report.answer(Tone::Warning, only_some_nodes());
        report.text(tr!(
            "Of its {keys}, none is in the slots {}.",
            "在这 {keys}中，没有一个属于槽 {}。",
            self.list.missing_slots
        ));
        self.list_tags(report);
        report.blank();
        report.text(tr!(
            "SCAN and dumps cover one node. Give --keys a file for each master, or run:",
            "SCAN 和 RDB 文件只包含一个节点的键。请给 --keys 提供每个主节点的文件，或者运行："
        ));
        for command in SCAN_ALL_MASTERS {
            report.command(command);
        }
    }

    fn load(&self, master: &MasterRow) -> u64 {
        if self.unit == Unit::Keys { master.keys } else { master.bytes }
    }

    fn load_per_slot(&self) -> &[u64] {
        if self.unit == Unit::Keys { &self.list.keys_per_slot } else { &self.list.bytes_per_slot }
    }

    /// Returns how far a master's load is above the average, in per cent.
    fn percent_above_average(&self, master: &MasterRow) -> f64 {
        let total: u64 = self.list.masters.iter().map(|master| self.load(master)).sum();
        if total == 0 {
            return 0.0;
        }
        100.0 * (self.load(master) as f64 * self.list.masters.len() as f64 / total as f64 - 1.0)
    }

    /// Returns the masters, the one furthest from the average first.
    fn by_deviation(&self) -> Vec<&MasterRow> {
        let mut masters: Vec<&MasterRow> = self.list.masters.iter().collect();
        masters.order_by(|a, b| {
            self.percent_above_average(b).abs().total_cmp(&self.percent_above_average(a).abs())
        });
        masters
    }

    fn answer(&self, report: &mut Report) {
        if self.list.keys == 0 {
            return report.answer(Tone::Strong, tr!("The list has no keys.", "列表中没有键。"));
        }
        match &self.list.spread {
            Some(spread) => report.answer(tone_of(spread), spread.describe()),
            None => report.answer(
                Tone::Warning,
                tr!("No master has any {}.", "所有主节点都没有{}。", self.unit.noun()),
            ),
        }
        let keys = counted(self.list.keys, "key", "个键");
        let bytes = counted(self.list.bytes, "byte", "字节");
        report.aside(tr!("{keys}, {bytes}", "{keys}，共 {bytes}"));
    }

    fn is_uneven(&self) -> bool {
        self.list.spread.as_ref().is_some_and(|spread| spread.verdict == Evenness::Uneven)
    }

    fn list_moves(&self, report: &mut Report) {
        let Some(spread) = &self.list.spread else { return };
        let masters = self.list.masters.iter();
        let moves = Moves {
            balance: &self.list.balance,
            masters: masters.map(|master| (master.name.as_str(), self.load(master))).collect(),
            load_per_slot: self.load_per_slot(),
            unit: self.unit,
            tags: &self.list.main_tags,
        };
        moves.describe(spread, report);
    }

    fn list_masters(&self, report: &mut Report) {
        let empty = self.list.masters.iter().filter(|master| master.keys == 0).count();
        if self.is_uneven() && empty > 1 {
            let all = self.list.masters.len();
            report.text(tr!(
                "{empty} of the {all} masters have no keys at all.",
                "{all} 个主节点中，有 {empty} 个一个键也没有。"
            ));
        }
        report.blank();
        if report.is_verbose() {
            report.table(self.full_master_table());
            return;
        }
        let mut listed: Vec<&MasterRow> = self.list.masters.iter().collect();
        if listed.len() > MAX_MASTERS {
            listed = self.by_deviation();
            listed.truncate(MAX_MASTERS);
        }
        report.table(self.short_master_table(&listed));
        let more = self.list.masters.len() - listed.len();
        if more > 0 {
            report.item(tr!(
                "and {more} more, no farther from the average",
                "其余 {more} 个的偏差不比这些大"
            ));
        }
    }

    fn short_master_table(&self, masters: &[&MasterRow]) -> Table {
        let mut table = Table::new([
            Column::left(tr!("master", "主节点")),
            Column::right(tr!("keys", "键")),
            Column::right(tr!("bytes", "字节")),
            Column::right(tr!("vs. average", "相对平均值")),
            Column::fixed(""),
        ]);
        let most = self.list.masters.iter().map(|master| self.load(master)).max().unwrap_or(0);
        for master in masters {
            table.row([
                Cell::from(&master.name),
                Cell::from(grouped(master.keys)),
                Cell::from(grouped(master.bytes)),
                Cell::from(format!("{:+.1}%", self.percent_above_average(master))),
                Cell::new(Tone::Accent, bar(self.load(master), most, BAR_WIDTH)),
            ]);
        }
        table
    }

    fn full_master_table(&self) -> Table {
        let mut table = Table::new([
            Column::left(tr!("master", "主节点")),
            Column::right(tr!("slots", "槽")),
            Column::right(tr!("keys", "键")),
            Column::right(tr!("bytes", "字节")),
            Column::right(tr!("vs. average", "相对平均值")),
            Column::right(tr!("vs. its slots", "相对其槽数")),
        ]);
        for master in &self.list.masters {
            table.row([
                master.name.clone(),
                grouped(master.slots),
                grouped(master.keys),
                grouped(master.bytes),
                format!("{:+.1}%", self.percent_above_average(master)),
                format!("{:.3}", master.against_share),
            ]);
        }
        table
    }

    fn list_tags(&self, report: &mut Report) {
        let tags = &self.list.tags;
        if tags.keys_with_tag == 0 {
            return;
        }
        report.blank();
        let share = percent(tags.keys_with_tag, self.list.keys);
        report.text(tr!("{share} of the keys have a hash tag.", "{share} 的键带有哈希标签。"));
        // With too many tags to count, the small ones that remain are arbitrary.
        let wants_all = report.is_verbose() && tags.count_may_miss == 0;
        let listed = Vec::from_iter(tags.top.iter().filter(|tag| wants_all || self.is_large(tag)));
        if listed.is_empty() {
            if self.list.tags.largest.as_ref().is_none_or(|tag| !self.is_large(tag)) {
                report.text(self.describe_small_tags());
            }
            return;
        }
        let mut table = Table::new([
            Column::left(tr!("largest tags", "最大的标签")),
            Column::right(tr!("keys", "键")),
            Column::right(tr!("share", "占比")),
            Column::right(tr!("slot", "槽")),
        ]);
        for row in listed {
            let tag = format!("{{{}}}", row.tag);
            table.row([
                tag,
                grouped(row.keys),
                percent(row.keys, self.list.keys),
                row.slot.to_string(),
            ]);
        }
        report.table(table);
        if tags.count_may_miss > 0 {
            let most = grouped(tags.count_may_miss);
            report.aside(tr!(
                "There are so many tags that each count may be too low by up to {most}.",
                "标签种类太多，每项计数最多可能偏小 {most}。"
            ));
        }
    }

    /// Returns whether a tag has a hundredth of an average master's keys. In a short list, a few
    /// keys reach that, so it needs more than [`LARGE`] or a tenth of the list.
    fn is_large(&self, tag: &TagRow) -> bool {
        let average = self.list.keys / self.list.masters.len().max(1) as u64;
        tag.keys >= average / 100 && (tag.keys > LARGE.keys || tag.share >= 0.1)
    }

    fn describe_small_tags(&self) -> String {
        let tags = &self.list.tags;
        let most = tags.largest.as_ref().map_or(0, |tag| tag.keys) + tags.count_may_miss;
        let most = counted(most, "key", "个键");
        if self.unit == Unit::Keys {
            tr!("No tag is large: none has more than {most}.", "没有大的标签：每个最多 {most}。")
        } else {
            tr!("No tag has more than {most}.", "每个标签最多 {most}。")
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
            let verdict = describe_evenness(p, slots.mean_keys);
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
        let noun = self.unit.noun();
        let titles = [
            tr!("masters", "主节点数"),
            tr!("average {noun}", "平均{noun}数"),
            tr!("most {noun}", "最多{noun}数"),
            tr!("{noun} to move", "需迁移的{noun}"),
            tr!("slots to move", "需迁移的槽"),
        ];
        let mut table = Table::new(titles.map(Column::right));
        for size in &self.list.masters_more_or_less {
            let row = [size.masters.into(), size.mean, size.max, size.moved, size.moved_slots];
            table.row(row.map(grouped));
        }
        report.table(table);
    }
}

fn describe_evenness(p: f64, mean_keys: f64) -> String {
    if p < SIGNIFICANCE {
        tr!("The slots are less even than with random keys", "各槽的键数比随机分布更不均匀")
    } else if mean_keys < MIN_MEAN_KEYS {
        tr!(
            "The keys per slot look random, but the test is weak with fewer than 5 each",
            "各槽的键数看起来是随机的，但每槽不足 5 个键时检验效力很低"
        )
    } else {
        tr!("The slots are as even as with random keys", "各槽的键数与随机分布一样均匀")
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
