//! Takes the measurements that answer a lesson's questions.

use std::collections::BTreeSet;

use super::exam::holds;
use super::{Measure, TimeUnit};
use engine::base::{Dur, SimTime};
use engine::check::Writes;
use engine::check::expect::{SlotsWanted, WriteCount};
use engine::check::ledger::{self, Book};
use engine::check::{Expect, Pattern, last_reply};
use engine::redis::bus::Bus;
use engine::trace::Event;
use engine::world::{World, plan::NodeSpec};
use slot::key_slot;

impl Measure {
    /// Returns the measurements that an expectation depends on.
    pub fn of(expect: &Expect) -> Vec<Measure> {
        match expect {
            Expect::Writes(want) => {
                let counts = want.conditions().map(|(what, _)| what.index());
                counts.map(|count| Measure::Writes { client: want.client.clone(), count }).collect()
            }
            Expect::Happened { what, since: None, .. } => vec![Measure::Times(what.clone())],
            Expect::Slots { node, want: SlotsWanted::Count(_) } => {
                vec![Measure::Slots(node.clone())]
            }
            Expect::Epoch { node: Some(node), .. } => vec![Measure::Epoch(node.clone())],
            _ => Vec::new(),
        }
    }

    /// Returns whether it counts writes over the course of a run. Which writes are unserved is the
    /// state of one moment instead.
    pub(super) fn counts_writes(&self) -> bool {
        matches!(self, Measure::Writes { count, .. } if *count != WriteCount::Unserved.index())
    }

    /// Returns the value in the current state of `world`, or `None` if it cannot be measured.
    pub fn value(&self, world: &World, book: &Book) -> Option<u64> {
        match self {
            Measure::Slot(key) => Some(key_slot(key.as_bytes()).into()),
            Measure::Slots(node) => {
                bus(world, node).map(|bus| world.names.claim_len(bus.me().slots).into())
            }
            Measure::Epoch(node) => bus(world, node).map(|bus| bus.current_epoch),
            Measure::Times(what) => Some(matching_events(world, what)?.count() as u64),
            Measure::HostsWith(what) => {
                let hosts = BTreeSet::from_iter(matching_events(world, what)?.map(|e| e.host));
                Some(hosts.len() as u64)
            }
            Measure::Nodes(role) => {
                let has_role = |node: &&NodeSpec| {
                    let expect = Expect::Role { node: node.name.clone(), role: role.clone() };
                    node.sentinel.is_none() && holds(world, book, Dur::ZERO, &expect).ok
                };
                Some(world.plan.nodes.iter().filter(has_role).count() as u64)
            }
            Measure::Between { from, to, unit } => {
                let formed = world.formed_at?;
                let begin = first_event(world, &world.trace.events, from, formed)?;
                let end = first_event(world, &world.trace.events, to, begin.at)?;
                Some(rounded(end.at.since(begin.at), *unit))
            }
            Measure::Gap(client) => {
                let gap = Writes::of(world, book).of_client(world.host(client)?)?.gap_length()?;
                Some(rounded(gap, TimeUnit::Seconds))
            }
            Measure::Writes { client, count } => {
                let what = *WriteCount::ALL.get(*count)?;
                Some(ledger::ledger(world, book, client.as_deref()).count(what))
            }
            Measure::Reply { node, field } => number_in(last_reply(world, node)?, field.as_deref()),
        }
    }
}

/// Returns a duration in the nearest whole number of units.
fn rounded(Dur(micros): Dur, unit: TimeUnit) -> u64 {
    let Dur(step) = match unit {
        TimeUnit::Seconds => Dur::secs(1),
        TimeUnit::Milliseconds => Dur::ms(1),
    };
    (micros + step / 2) / step
}

fn bus<'a>(world: &'a World, node: &str) -> Option<&'a Bus> {
    world.bus(world.host(node)?)
}

/// Returns `None` unless the deployment has been formed.
fn matching_events<'a>(
    world: &'a World,
    what: &'a Pattern,
) -> Option<impl Iterator<Item = &'a Event>> {
    let formed = world.formed_at?;
    Some(world.trace.events.iter().filter(move |e| e.at >= formed && what.matches(world, e)))
}

fn first_event<'a>(
    world: &World,
    record: &'a [Event],
    what: &Pattern,
    from: SimTime,
) -> Option<&'a Event> {
    let i = record.partition_point(|e| e.at < from);
    record[i..].iter().find(|e| what.matches(world, e))
}

/// Parses a reply as a number. If `field` is given, parses the number that follows `field:`
/// instead.
fn number_in(text: &str, field: Option<&str>) -> Option<u64> {
    let text = match field {
        None => text.trim_start_matches("(integer) "),
        Some(field) => text.lines().find_map(|l| l.strip_prefix(field)?.strip_prefix(':'))?,
    };
    text.trim_matches(['"', ' ']).split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::number_in;

    #[test]
    fn finds_numbers_in_replies() {
        assert_eq!(number_in("(integer) 5798", None), Some(5798));
        assert_eq!(
            number_in("cluster_state:ok\r\ncluster_size:3\r\n", Some("cluster_size")),
            Some(3)
        );
        assert_eq!(number_in("lag=1", Some("lag")), None);
        assert_eq!(number_in("OK", None), None);
    }
}
