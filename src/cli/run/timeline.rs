//! The timeline of `slotscope run -v`: a line per event, with repetitive events combined.

use std::{collections::BTreeMap, mem::discriminant};

use crate::base::{Dur, Lang, SimTime, tr};
use crate::player::words;
use crate::report::{Cell, Column, Report, Table, Tone, counted};
use crate::trace::text::{Topic, headline_in};
use crate::trace::{Event, Fact, HostId, Level, NodeId};
use crate::world::World;

/// Similar events within this time of each other are combined.
const TOGETHER: Dur = Dur::secs(1);
/// A timeline with more lines than this is printed in short form.
const MOST_LINES: usize = 5_000;

pub(super) fn add(report: &mut Report, w: &World) {
    // Events from before the deployment was formed appear only in the --trace and --log output.
    let is_shown =
        |e: &&Event| w.formed_at.is_none_or(|t| e.at >= t) && e.fact.level() == Level::Headline;
    let shown: Vec<&Event> = w.trace.events.iter().filter(is_shown).collect();
    let moves = moves(&shown);
    let mut table = Table::new([Column::right(""), Column::left(""), Column::left("")]);
    if shown.iter().filter(|e| move_of(&moves, e).is_none()).count() > MOST_LINES {
        add_in_short(&mut table, w, &shown);
    } else {
        let mut printed = vec![false; moves.len()];
        for e in shown {
            match move_of(&moves, e) {
                Some(i) if std::mem::replace(&mut printed[i], true) => {}
                Some(i) => table.row(row(w, e, &tr!("nodes", "各节点"), moves[i].text(w))),
                None => table.row(row(w, e, &source(w, e), text(w, e))),
            }
        }
    }
    report.table(table);
    report.blank();
    let marks = Topic::ALL.map(|topic| format!("{} {}", topic.mark(), words::topic(topic)));
    for line in marks.chunks(4) {
        report.aside(line.join("  "));
    }
}

fn row(w: &World, e: &Event, source: &str, text: String) -> [Cell; 3] {
    let source = format!("{} {source}", Topic::of(&e.fact).mark());
    [Cell::new(Tone::Dim, seconds(w, e.at)), source.into(), text.into()]
}

fn source(w: &World, e: &Event) -> String {
    if w.hosts.get(e.host).is_some() {
        w.names.host_name(e.host).into()
    } else {
        tr!("world", "全局")
    }
}

fn text(w: &World, e: &Event) -> String {
    match &e.fact {
        // Tool output is never abbreviated.
        Fact::Printed { text, .. } => format!("| {text}"),
        Fact::Say { text } => w.plan.text_in(text, Lang::current()).into(),
        fact => headline_in(fact, &w.names, Lang::current()),
    }
}

/// Formats a time as seconds since the formation of the deployment. Milliseconds tell the events of
/// an election apart. Earlier times are negative.
fn seconds(w: &World, at: SimTime) -> String {
    let us = w.since_formed(at);
    let sign = if us < 0 { "-" } else { "" };
    format!("{sign}{}.{:03} s", us.unsigned_abs() / 1_000_000, us.unsigned_abs() / 1000 % 1000)
}

/// Adds events, collapsing similar events within one second into a single line with a count.
fn add_in_short(table: &mut Table, w: &World, events: &[&Event]) {
    let mut groups: Vec<(&Event, usize, SimTime)> = Vec::new();
    let mut latest: Vec<usize> = Vec::new();
    for &e in events {
        let is_alike = |&&i: &&usize| discriminant(&groups[i].0.fact) == discriminant(&e.fact);
        let known = latest.iter().find(is_alike).copied();
        match known.filter(|&i| e.at.since(groups[i].0.at) <= TOGETHER) {
            Some(i) => {
                groups[i].1 = groups[i].1 + 1;
                groups[i].2 = e.at;
            }
            None => {
                latest.retain(|&i| Some(i) != known);
                latest.push(groups.len());
                groups.push((e, 0, e.at));
            }
        }
    }
    for (e, more, last) in groups {
        let mut text = text(w, e);
        if more > 0 {
            let last = seconds(w, last);
            text += &tr!(
                " (and {more} more like this until {last})",
                "（到 {last} 为止还有 {more} 条类似事件）"
            );
        }
        table.row(row(w, e, &source(w, e), text));
    }
}

/// Slots that are migrated one at a time between two nodes.
#[derive(Debug)]
struct Move {
    pair: (NodeId, NodeId),
    first: SimTime,
    last: SimTime,
    /// For each node, how many slots moved in its slot table, and how many events reported those
    /// moves.
    seen: BTreeMap<HostId, (u32, u32)>,
}

impl Move {
    fn text(&self, w: &World) -> String {
        let name = |node| {
            w.names
                .owner(node)
                .map_or_else(|| tr!("a node", "某个节点"), |h| w.names.host_name(h).to_string())
        };
        let slots = self.seen.values().map(|seen| seen.0).max().unwrap_or(0);
        let slots = counted(slots, "slot", "个槽");
        let from = name(self.pair.0);
        let to = name(self.pair.1);
        let last = seconds(w, self.last);
        tr!(
            "move {slots} from {from} to {to} in their slot tables, one by one until {last}",
            "在各自的槽表里把 {slots}逐个从 {from} 改到 {to} 名下，直到 {last}"
        )
    }
}

fn pair(e: &Event) -> Option<((NodeId, NodeId), u16)> {
    match e.fact {
        Fact::SlotsMoved { to, from, count } => Some(((from, to), count)),
        _ => None,
    }
}

/// Finds slots that are migrated one at a time between two nodes and would otherwise each take up a
/// line. Ignores slots that move together, as in a failover.
fn moves(events: &[&Event]) -> Vec<Move> {
    let mut all: Vec<Move> = Vec::new();
    let mut latest: BTreeMap<(NodeId, NodeId), usize> = BTreeMap::new();
    for e in events {
        let Some((pair, count)) = pair(e) else { continue };
        let open = latest.get(&pair).copied().filter(|&i| e.at.since(all[i].last) <= TOGETHER);
        let i = open.unwrap_or_else(|| {
            all.push(Move { pair, first: e.at, last: e.at, seen: BTreeMap::new() });
            all.len() - 1
        });
        latest.insert(pair, i);
        all[i].last = e.at;
        let seen = all[i].seen.entry(e.host).or_default();
        *seen = (seen.0 + u32::from(count), seen.1 + 1);
    }
    all.retain(|m| m.seen.values().any(|seen| seen.1 > 2));
    all
}

fn move_of(moves: &[Move], e: &Event) -> Option<usize> {
    let (pair, _) = pair(e)?;
    moves.iter().position(|m| m.pair == pair && (m.first..=m.last).contains(&e.at))
}
