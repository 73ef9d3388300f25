//! The timeline of `slotscope run -v`: a line per event. Only a migration of slots shares one.

use std::collections::{BTreeMap, BTreeSet};

use engine::base::{Dur, Localized, SimTime, localized, tr};
use engine::trace::text::{Topic, localized_headline};
use engine::trace::{Event, Fact, HostId, Level, NodeId};
use engine::world::World;
use support::{Cell, Column, Report, Table, Tone, counted};

/// Moves of slots within this time of each other belong to one migration.
const MERGE_WINDOW: Dur = Dur::secs(1);
/// The number of entries in each line of the legend.
const MARKS_PER_LINE: usize = 4;
/// The number of moves that one node must see before they share a line.
const MIN_SERIES: u32 = 3;

pub(super) fn add(report: &mut Report, w: &World) {
    // Events from before the deployment was formed appear only in the --trace and --log output.
    let is_shown = |event: &&Event| {
        w.formed_at.is_none_or(|t| event.at >= t) && event.fact.level() == Level::Headline
    };
    let shown: Vec<&Event> = w.trace.events.iter().filter(is_shown).collect();
    let moves = find_migrations(&shown);
    let mut table = Table::new([Column::right(""), Column::left(""), Column::left("")]);
    let mut printed = BTreeSet::new();
    for event in shown {
        let Some(series) = migration_of(&moves, event) else {
            table.row(row(w, event, &source_name(w, event), event_text(w, event)));
            continue;
        };
        if printed.insert((series.pair, series.first)) {
            table.row(row(w, event, &tr!("nodes", "各节点"), series.text(w)));
        }
    }
    report.table(table);
    report.blank();
    let marks = Topic::ALL.map(|topic| format!("{} {}", topic.mark(), topic_name(topic)));
    for line in marks.chunks(MARKS_PER_LINE) {
        report.aside(line.join("  "));
    }
}

fn topic_name(topic: Topic) -> Localized {
    let zh = match topic {
        Topic::Action => "故障或步骤",
        Topic::Detection => "故障检测",
        Topic::Election => "选举",
        Topic::Role => "角色与槽",
        Topic::State => "集群状态",
        Topic::Process => "进程或链路",
        Topic::Replication => "复制",
        Topic::Client => "客户端",
    };
    localized(topic.name(), zh)
}

fn row(w: &World, event: &Event, source: &str, text: String) -> [Cell; 3] {
    let source = format!("{} {source}", Topic::of(&event.fact).mark());
    [Cell::new(Tone::Dim, format_time(w, event.at)), source.into(), text.into()]
}

fn source_name(w: &World, event: &Event) -> String {
    if w.hosts.get(event.host).is_some() {
        w.names.host_name(event.host).into()
    } else {
        tr!("world", "全局")
    }
}

fn event_text(w: &World, event: &Event) -> String {
    match &event.fact {
        // Tool output is never abbreviated.
        Fact::Printed { text, .. } => format!("| {text}"),
        Fact::Say { text } => w.plan.localized_text(text).into(),
        fact => localized_headline(fact, &w.names),
    }
}

/// Formats a time as seconds since the formation of the deployment. Milliseconds tell the events of
/// an election apart. Earlier times are negative.
fn format_time(w: &World, at: SimTime) -> String {
    let us = w.since_formed(at);
    let sign = if us < 0 { "-" } else { "" };
    format!("{sign}{}.{:03} s", us.unsigned_abs() / 1_000_000, us.unsigned_abs() / 1000 % 1000)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct NodePair {
    from: NodeId,
    to: NodeId,
}

/// The slots that moved in one node's slot table, and the events that reported them.
#[derive(Debug, Default)]
struct SeenMoves {
    slots: u32,
    events: u32,
}

/// Slots that are migrated one at a time between two nodes.
#[derive(Debug)]
struct SlotSeries {
    pair: NodePair,
    first: SimTime,
    last: SimTime,
    seen: BTreeMap<HostId, SeenMoves>,
}

impl SlotSeries {
    fn new(pair: NodePair, at: SimTime) -> SlotSeries {
        SlotSeries { pair, first: at, last: at, seen: BTreeMap::new() }
    }

    fn text(&self, w: &World) -> String {
        let name = |node| {
            w.names
                .owner(node)
                .map_or_else(|| tr!("a node", "某个节点"), |h| w.names.host_name(h).to_string())
        };
        let slots = self.seen.values().map(|seen| seen.slots).max().unwrap_or(0);
        let slots = counted(slots, "slot", "个槽");
        let from = name(self.pair.from);
        let to = name(self.pair.to);
        tr!(
            "begin to move {slots} from {from} to {to} in their slot tables, one by one",
            "开始在各自的槽表里把 {slots}逐个从 {from} 改到 {to} 名下"
        )
    }
}

fn moved_slots(event: &Event) -> Option<(NodePair, u16)> {
    match event.fact {
        Fact::SlotsMoved { to, from, count } => Some((NodePair { from, to }, count)),
        _ => None,
    }
}

/// Finds slots that are migrated one at a time between two nodes and would otherwise each take up a
/// line. Ignores slots that move together, as in a failover.
fn find_migrations(events: &[&Event]) -> Vec<SlotSeries> {
    let mut all: Vec<SlotSeries> = Vec::new();
    let mut open: BTreeMap<NodePair, SlotSeries> = BTreeMap::new();
    for event in events {
        let Some((pair, count)) = moved_slots(event) else { continue };
        let series = open.entry(pair).or_insert_with(|| SlotSeries::new(pair, event.at));
        if event.at.since(series.last) > MERGE_WINDOW {
            all.push(std::mem::replace(series, SlotSeries::new(pair, event.at)));
        }
        series.last = event.at;
        let seen = series.seen.entry(event.host).or_default();
        seen.slots += u32::from(count);
        seen.events += 1;
    }
    all.extend(open.into_values());
    all.retain(|series| series.seen.values().any(|seen| seen.events >= MIN_SERIES));
    all
}

fn migration_of<'a>(moves: &'a [SlotSeries], event: &Event) -> Option<&'a SlotSeries> {
    let (pair, _) = moved_slots(event)?;
    moves.iter().find(|m| m.pair == pair && (m.first..=m.last).contains(&event.at))
}
