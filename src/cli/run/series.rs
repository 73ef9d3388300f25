//! Condenses repeated faults and commands, such as those of a rolling restart, into single lines.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::{Dur, SimTime, listed, tr};
use crate::cli::operations::{Operation, OperationKind, host_names, with_places};
use crate::report::grouped;
use crate::world::World;
use crate::world::journal::Entry;
use crate::world::routine::Routine;

/// The shortest series that is condensed, if its line can name all hosts.
const MIN_LENGTH: usize = 3;
/// The shortest series that is condensed, if its line only describes the first member.
const MIN_LENGTH_OF_SIMILAR: usize = 5;
const MAX_NAMES: usize = 9;

/// Operations that share a line.
pub(super) struct Series {
    /// Indexes of the operations, in ascending order.
    pub members: Vec<usize>,
    pub text: String,
}

/// Puts each operation into one series. Operations and series are in chronological order.
pub(super) fn condense(w: &World, operations: &[Operation]) -> Vec<Series> {
    let mut by_origin: BTreeMap<Option<Dur>, Vec<usize>> = BTreeMap::new();
    for (i, operation) in operations.iter().enumerate() {
        by_origin.entry(rolling_restart_of(w, operation)).or_default().push(i);
    }
    let mut all = Vec::new();
    for members in by_origin.into_values() {
        all.extend(condense_some(w, operations, members));
    }
    all.sort_by_key(|series| series.members[0]);
    all
}

/// Returns the time in the plan of the rolling restart to which an operation belongs. Another fault
/// must not vanish in its line.
fn rolling_restart_of(w: &World, operation: &Operation) -> Option<Dur> {
    let steps = w.routines.all.iter().map(|routine| routine.step);
    let mut rolling =
        steps.filter(|&it| matches!(w.plan.routine_at(it), Some(Routine::Rolling(_))));
    let host = *operation.hosts.first()?;
    let entries = &w.journal.entries;
    let earlier = &entries[..entries.partition_point(|entry| entry.from <= operation.at)];
    let is_origin = |entry: &&Entry| match operation.kind {
        OperationKind::Start | OperationKind::Shutdown => entry.kind.stops_process(),
        _ => entry.from == operation.at,
    };
    let step =
        earlier.iter().rev().filter(|entry| entry.node == Some(host)).find(is_origin)?.step?;
    rolling.any(|it| w.plan.steps[it].at == step).then_some(step)
}

fn condense_some(w: &World, operations: &[Operation], members: Vec<usize>) -> Vec<Series> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for i in members {
        match groups.iter_mut().find(|group| operations[group[0]].kind == operations[i].kind) {
            Some(group) => group.push(i),
            None => groups.push(vec![i]),
        }
    }
    let mut all = Vec::from_iter(take_restarts(w, operations, &mut groups));
    for members in groups {
        let group = Vec::from_iter(members.iter().map(|&i| &operations[i]));
        if let Some(text) = describe(w, &group) {
            all.push(Series { members, text });
            continue;
        }
        for i in members {
            all.push(Series { members: vec![i], text: operations[i].text.clone() });
        }
    }
    all
}

/// Joins the stops and the starts, if each stop is followed by the start of the same nodes.
fn take_restarts(
    w: &World,
    operations: &[Operation],
    groups: &mut Vec<Vec<usize>>,
) -> Option<Series> {
    let find = |kind| groups.iter().find(|group| operations[group[0]].kind == kind);
    let starts = find(OperationKind::Start)?;
    for (kind, predicate) in [
        (OperationKind::Shutdown, tr!("are restarted", "重启")),
        (OperationKind::Kill, tr!("are killed and restarted", "被杀死并重启")),
    ] {
        let Some(stops) = find(kind).filter(|stops| stops.len() == starts.len()) else { continue };
        let mut members = Vec::new();
        for (&stop, &start) in stops.iter().zip(starts) {
            members.extend([stop, start]);
        }
        let is_restart = |pair: &[usize]| operations[pair[0]].hosts == operations[pair[1]].hosts;
        let group = Vec::from_iter(stops.iter().map(|&i| &operations[i]));
        if group.len() < MIN_LENGTH || !members.is_sorted() || !members.chunks(2).all(is_restart) {
            continue;
        }
        let Some(text) = describe_turns(w, &group, &predicate, operations[*starts.last()?].at)
        else {
            continue;
        };
        groups.retain(|group| !members.contains(&group[0]));
        return Some(Series { members, text });
    }
    None
}

/// Returns `None` if the operations are better told one by one.
fn describe(w: &World, group: &[&Operation]) -> Option<String> {
    if group.len() < MIN_LENGTH {
        return None;
    }
    let first = &group[0].text;
    let end = group.last()?.at;
    if group.iter().all(|operation| operation.text == *first) {
        return Some(with_count(w, first, group.len(), end));
    }
    if let Some(predicate) = group[0].kind.predicate()
        && let Some(text) = describe_turns(w, group, &predicate, end)
    {
        return Some(text);
    }
    if group.len() < MIN_LENGTH_OF_SIMILAR {
        return None;
    }
    let more = grouped(group.len() - 1);
    let end = time_since_formed(w, end);
    Some(tr!(
        "{first} (and {more} more like this until {end})",
        "{first}（到 {end} 为止还有 {more} 次类似操作）"
    ))
}

/// Names the hosts in the order of their turns. Returns `None` if there is only one.
fn describe_turns(
    w: &World,
    group: &[&Operation],
    predicate: &str,
    end: SimTime,
) -> Option<String> {
    let mut hosts = Vec::from_iter(group.iter().flat_map(|operation| operation.hosts.clone()));
    let turns = hosts.len();
    let mut seen = BTreeSet::new();
    hosts.retain(|&host| seen.insert(host));
    if hosts.len() < 2 {
        return None;
    }
    let names = if hosts.len() <= MAX_NAMES {
        listed(&Vec::from_iter(hosts.iter().map(|&host| w.names.host_name(host))))
    } else {
        host_names(w, hosts.iter().copied())
    };
    let targets = group.iter().map(|operation| (operation.at, &operation.hosts[..]));
    let names = with_places(w, names, targets);
    if group[0].at == end {
        return Some(format!("{names} {predicate}"));
    }
    let text = tr!("{names} {predicate} in turn", "{names} 依次{predicate}");
    if turns > hosts.len() {
        return Some(with_count(w, &text, group.len(), end));
    }
    let end = time_since_formed(w, end);
    Some(tr!("{text}, until {end}", "{text}，直到 {end}"))
}

fn with_count(w: &World, text: &str, count: usize, end: SimTime) -> String {
    let count = grouped(count);
    let end = time_since_formed(w, end);
    tr!("{text} ({count} times, until {end})", "{text}（共 {count} 次，直到 {end}）")
}

fn time_since_formed(w: &World, at: SimTime) -> String {
    at.since(w.formed_at.unwrap_or_default()).readable().to_string()
}
