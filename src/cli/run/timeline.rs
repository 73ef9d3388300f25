//! The timeline that `slotscope run` prints: a line per event, with repetitive events combined.

use std::io::{self, Write};
use std::{collections::BTreeMap, mem::discriminant};

use super::seconds;
use crate::base::{Dur, SimTime};
use crate::trace::text::{Topic, headline};
use crate::trace::{Event, Fact, HostId, Level, NodeId};
use crate::world::World;

/// Similar events within this time of each other are combined.
const TOGETHER: Dur = Dur::secs(1);
/// A timeline with more lines than this is printed in short form.
const MOST_LINES: usize = 5_000;

pub(super) fn write(out: &mut impl Write, w: &World) -> io::Result<()> {
    // Events from before the deployment was formed appear only in the --trace and --log output.
    let is_shown =
        |e: &&Event| w.formed_at.is_none_or(|t| e.at >= t) && e.fact.level() == Level::Headline;
    let shown: Vec<&Event> = w.trace.events.iter().filter(is_shown).collect();
    let moves = moves(&shown);
    if shown.iter().filter(|e| move_of(&moves, e).is_none()).count() > MOST_LINES {
        return write_in_short(out, w, &shown);
    }
    let mut printed = vec![false; moves.len()];
    for e in shown {
        let mark = Topic::of(&e.fact).mark();
        let (host, text) = match (move_of(&moves, e), &e.fact) {
            (Some(i), _) if std::mem::replace(&mut printed[i], true) => continue,
            (Some(i), _) => ("nodes", moves[i].text(w)),
            // Tool output is never abbreviated.
            (_, Fact::Printed { text, .. }) => (w.names.host_name(e.host), format!("| {text}")),
            (_, fact) => (w.names.host_name(e.host), headline(fact, &w.names)),
        };
        writeln!(out, "{:>10}s {mark} {host:<6} {text}", seconds(w, e.at))?;
    }
    Ok(())
}

/// Prints events, collapsing similar events within one second into a single line with a count.
fn write_in_short(out: &mut impl Write, w: &World, events: &[&Event]) -> io::Result<()> {
    let mut groups: Vec<(&Event, usize, SimTime)> = Vec::new();
    let mut latest: Vec<usize> = Vec::new();
    for &e in events {
        let is_alike = |&&i: &&usize| discriminant(&groups[i].0.fact) == discriminant(&e.fact);
        let known = latest.iter().find(is_alike).copied();
        match known.filter(|&i| e.at.since(groups[i].0.at) <= TOGETHER) {
            Some(i) => (groups[i].1, groups[i].2) = (groups[i].1 + 1, e.at),
            None => {
                latest.retain(|&i| Some(i) != known);
                latest.push(groups.len());
                groups.push((e, 0, e.at));
            }
        }
    }
    for (e, more, last) in groups {
        let (mark, host) = (Topic::of(&e.fact).mark(), w.names.host_name(e.host));
        let text = headline(&e.fact, &w.names);
        let more = if more > 0 {
            &format!("   and {more} more like this until {}s", seconds(w, last))
        } else {
            ""
        };
        writeln!(out, "{:>10}s {mark} {host:<6} {text}{more}", seconds(w, e.at))?;
    }
    Ok(())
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
                .map_or_else(|| "a node".into(), |h| w.names.host_name(h).to_string())
        };
        let slots = self.seen.values().map(|seen| seen.0).max().unwrap_or(0);
        let (from, to) = (name(self.pair.0), name(self.pair.1));
        let last = seconds(w, self.last);
        format!(
            "move {slots} slots from {from} to {to} in their slot tables, one by one until {last}s"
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
