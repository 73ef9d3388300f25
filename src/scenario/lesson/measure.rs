//! Takes the measurements that answer a lesson's questions.

use super::{Measure, TimeUnit};
use crate::base::{Dur, SimTime};
use crate::check::expect::{SlotsWanted, WriteCount};
use crate::check::ledger::{self, Book, ledger as count_writes};
use crate::check::{Expect, Pattern, last_reply};
use crate::redis::bus::Bus;
use crate::slot::key_slot;
use crate::trace::Event;
use crate::world::World;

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

    /// Returns the events up to `until` from which the measurement is derived. Empty if it is not
    /// based on events.
    pub fn events<'a>(&self, w: &World, record: &'a [Event], until: SimTime) -> Vec<&'a Event> {
        let from = w.formed_at.unwrap_or_default();
        let record = &record[..record.partition_point(|e| e.at <= until)];
        match self {
            Measure::Times(what) => {
                record.iter().filter(|e| e.at >= from && what.matches(w, e)).collect()
            }
            Measure::Between { from: begin, to, .. } => {
                let Some(begin) = first_event(w, record, begin, from) else { return Vec::new() };
                first_event(w, record, to, begin.at).map_or(Vec::new(), |end| vec![begin, end])
            }
            _ => Vec::new(),
        }
    }

    /// Returns the measured value in the current state of `w`, or `None` if it cannot be measured.
    pub fn value(&self, w: &World, book: &Book) -> Option<u64> {
        match self {
            Measure::Slot(key) => Some(key_slot(key.as_bytes()).into()),
            Measure::Slots(node) => bus(w, node).map(|b| w.names.claim_len(b.me().slots).into()),
            Measure::Epoch(node) => bus(w, node).map(|b| b.current_epoch),
            Measure::Times(what) => {
                let from = w.formed_at?;
                let found = w.trace.events.iter().filter(|e| e.at >= from && what.matches(w, e));
                Some(found.count() as u64)
            }
            Measure::Between { from, to, unit } => {
                let formed = w.formed_at?;
                let begin = first_event(w, &w.trace.events, from, formed)?;
                let end = first_event(w, &w.trace.events, to, begin.at)?;
                Some(rounded(end.at.since(begin.at), *unit))
            }
            Measure::Gap(client) => {
                let host = w.host(client)?;
                let (_, client) = ledger::clients(w).find(|(h, _)| *h == host)?;
                let now = w.hosts[host].clock.read(w.now());
                Some(rounded(client.app()?.history.outages.longest(now), TimeUnit::Seconds))
            }
            Measure::Writes { client, count } => {
                let what = *WriteCount::ALL.get(*count)?;
                Some(count_writes(w, book, client.as_deref()).count(what))
            }
            Measure::Reply { node, field } => number_in(last_reply(w, node)?, field.as_deref()),
        }
    }
}

fn rounded(Dur(us): Dur, unit: TimeUnit) -> u64 {
    match unit {
        TimeUnit::Seconds => (us + 500_000) / 1_000_000,
        TimeUnit::Milliseconds => (us + 500) / 1000,
    }
}

fn bus<'a>(w: &'a World, node: &str) -> Option<&'a Bus> {
    w.bus(w.host(node)?)
}

fn first_event<'a>(
    w: &World,
    record: &'a [Event],
    what: &Pattern,
    from: SimTime,
) -> Option<&'a Event> {
    let i = record.partition_point(|e| e.at < from);
    record[i..].iter().find(|e| what.matches(w, e))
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
