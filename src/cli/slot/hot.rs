//! The report on CLUSTER SLOT-STATS, for people: which slots are hot, and which to move.

use std::cmp::Reverse;

use super::SlotArgs;
use super::moves::Moves;
use super::summary::{BAR_WIDTH, MAX_MASTERS, tone_of};
use engine::base::tr;
use keys::{SlotLoads, Unit};
use support::{Cell, Column, Order as _, Report, Table, Tone, bar, counted, grouped, percent};

/// Asks each master that has slots about all of them.
const ASK_ALL_MASTERS: [&str; 3] = [
    "redis-cli -h HOST -p PORT cluster nodes >nodes.txt",
    "awk -F'[ @]' 'NF > 9 {print $2}' nodes.txt | xargs -I% redis-cli -u redis://% cluster slot-stats slotsrange 0 16383 >stats.txt",
    "slotscope slot --keys stats.txt --nodes nodes.txt",
];

pub(super) fn describe(args: &SlotArgs, loads: &SlotLoads, unit: Unit, report: &mut Report) {
    let is_whole = loads.missing_slots.is_empty();
    match &loads.spread {
        Some(spread) if !unit.is_work() => report.answer(tone_of(spread), spread.describe()),
        _ if loads.hot_slots > 0 => report.answer(Tone::Warning, headline(loads, unit)),
        _ => report.answer(Tone::Strong, headline(loads, unit)),
    }
    let slots = counted(loads.slots_listed, "slot", "个槽");
    let total = unit.amount(loads.load);
    report.aside(tr!(
        "CLUSTER SLOT-STATS of {slots}: {total}",
        "{slots}的 CLUSTER SLOT-STATS：{total}"
    ));
    if args.by.is_none() && !unit.is_work() {
        report.text(tr!(
            "These replies only count keys. To measure requests too, the masters need `cluster-slot-stats-enabled yes`.",
            "这些响应只统计了键的数量。要统计请求，请设置 `cluster-slot-stats-enabled yes`。"
        ));
    }
    if loads.load == 0 {
        return;
    }
    report.blank();
    report.table(slot_table(loads, unit));
    if is_whole {
        add_masters(loads, unit, report);
    }
    if let Some(top) = loads.top_slots.first().filter(|top| top.hot) {
        report.blank();
        let slot = top.slot;
        report.text(tr!(
            "To see the keys in slot {slot}, ask its master:",
            "要查看槽 {slot} 里有哪些键，请问它的主节点："
        ));
        report.command(format!("CLUSTER GETKEYSINSLOT {slot} 10"));
    }
    if !is_whole {
        report.blank();
        report.text(tr!(
            "To compare the masters and see what to move, ask each about all its slots:",
            "要比较各主节点、确定迁移哪些槽，请向每个主节点查询它的全部槽："
        ));
        for command in ASK_ALL_MASTERS {
            report.command(command);
        }
    } else if args.input.nodes.is_none() {
        let masters = counted(args.input.masters, "master", "个主节点");
        report.aside(tr!(
            "This assumes {masters} with equal ranges. --nodes FILE reads the real owners.",
            "这里假定 {masters}平分所有槽。--nodes FILE 可以读取真实的归属。"
        ));
    }
}

fn headline(loads: &SlotLoads, unit: Unit) -> String {
    let noun = unit.noun();
    let is_whole = loads.missing_slots.is_empty();
    let (slot, load) = loads.busiest;
    if loads.load == 0 {
        return tr!("The listed slots have no {noun}.", "列出的槽都没有{noun}。");
    }
    let share = percent(load, loads.load);
    let part = if is_whole {
        tr!("{share} of the {noun}", "占全部{noun}的 {share}")
    } else {
        tr!("{share} of the listed {noun}", "占所列{noun}的 {share}")
    };
    match loads.hot_slots {
        1 if unit.is_work() => {
            tr!("Slot {slot} is hot: it takes {part}.", "槽 {slot} 是热点：{part}。")
        }
        count @ 2.. if unit.is_work() => tr!(
            "{count} slots are hot. Slot {slot} takes the most, {part}.",
            "有 {count} 个热点槽。最热的是槽 {slot}，{part}。"
        ),
        0 if unit.is_work() && is_whole => tr!(
            "No slot is hot. The busiest is slot {slot}, with {part}.",
            "没有热点槽。最忙的是槽 {slot}，{part}。"
        ),
        _ => tr!("Slot {slot} has the most, {part}.", "最多的是槽 {slot}，{part}。"),
    }
}

fn slot_table(loads: &SlotLoads, unit: Unit) -> Table {
    let mut table = Table::new([
        Column::right(tr!("slot", "槽")),
        Column::left(tr!("owner", "归属")),
        Column::right(tr!("keys", "键")),
        Column::right(if unit == Unit::Keys { String::new() } else { unit.noun() }),
        Column::right(tr!("share", "占比")),
        Column::left(""),
    ]);
    for slot in &loads.top_slots {
        table.row([
            slot.slot.to_string(),
            slot.owner.clone().unwrap_or_else(|| "-".into()),
            grouped(slot.keys),
            if unit == Unit::Keys { String::new() } else { unit.amount(slot.load) },
            percent(slot.load, loads.load),
            if slot.hot && unit.is_work() { tr!("hot", "热点") } else { String::new() },
        ]);
    }
    table
}

fn add_masters(loads: &SlotLoads, unit: Unit, report: &mut Report) {
    let Some(spread) = &loads.spread else { return };
    let masters = Vec::from_iter(loads.masters.iter().map(|it| (it.name.as_str(), it.load)));
    let mut listed = masters.clone();
    if listed.len() > MAX_MASTERS && !report.is_verbose() {
        listed.order_by_key(|&(_, load)| Reverse(load));
        listed.truncate(MAX_MASTERS);
    }
    let mut table = Table::new([
        Column::left(tr!("master", "主节点")),
        Column::right(unit.noun()),
        Column::right(tr!("share", "占比")),
        Column::fixed(""),
    ]);
    let most = listed.iter().map(|&(_, load)| load).max().unwrap_or(0);
    for &(name, load) in &listed {
        table.row([
            Cell::from(name),
            Cell::from(unit.amount(load)),
            Cell::from(percent(load, loads.load)),
            Cell::new(Tone::Accent, bar(load, most, BAR_WIDTH)),
        ]);
    }
    report.blank();
    if unit.is_work() {
        report.paragraph(tone_of(spread), spread.describe());
    }
    report.table(table);
    if let more @ 1.. = masters.len() - listed.len() {
        report.item(tr!("and {more} more, with less", "其余 {more} 个都比这些少"));
    }
    let per_slot = loads.tally.slots().iter().map(|load| load.by(unit.measure()));
    let load_per_slot = &Vec::from_iter(per_slot);
    let moves = Moves { balance: &loads.balance, masters, load_per_slot, unit, tags: &[] };
    moves.describe(spread, report);
}
