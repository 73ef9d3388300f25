//! Groups the trace into the rows of the event list. Each event is read once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::causes::Causes;
use super::sentences::{Sentence, Weight};
use crate::player::stage::Scene;
use engine::base::{Dur, Id, Lang, SimTime};
use engine::trace::{Event, Fact, Level};
use engine::world::probe::view::Role;

const FEW_NODES: usize = 10;
/// A host that does the same as another one joins its row, unless this much time lies between them.
const MAX_GAP: Dur = Dur::secs(10);

/// Keeps the index from one frame to the next.
#[derive(Debug, Default)]
pub(crate) struct EventCache(Mutex<EventIndex>);

#[derive(Clone, Debug, Default)]
pub(super) struct EventIndex {
    pub rows: Vec<EventRow>,
    pub causes: Causes,
    /// The search and the language of the rows.
    wording: Option<(String, Lang)>,
    /// The number of events that have been read, and the last of them.
    read: usize,
    last: Option<Event>,
    /// The rows that further hosts may join, by their sentences.
    open: BTreeMap<String, OpenRow>,
    /// The clients whose latest news is a failed write, and whether anything was repaired since.
    refused: BTreeMap<usize, bool>,
}

/// One thing that one or more hosts have done.
#[derive(Clone, Debug)]
pub(super) struct EventRow {
    /// Indexes in the trace, in ascending order.
    pub events: Vec<usize>,
    pub sentence: Sentence,
}

#[derive(Clone, Debug)]
struct OpenRow {
    index: usize,
    latest: SimTime,
    hosts: BTreeSet<usize>,
}

impl Clone for EventCache {
    fn clone(&self) -> EventCache {
        EventCache::default()
    }
}

impl EventCache {
    /// Returns an index that has at least the first `count` events.
    pub(super) fn read(
        &self,
        scene: &Scene<'_>,
        search: &str,
        count: usize,
    ) -> MutexGuard<'_, EventIndex> {
        let mut index = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let record = scene.timeline.record();
        let wording = Some((search.to_string(), Lang::current()));
        // An action changes the run from its time on.
        let last = index.read.checked_sub(1).and_then(|last| record.get(last));
        if index.wording != wording || last != index.last.as_ref() {
            *index = EventIndex { wording, ..EventIndex::default() };
        }
        if index.read < count {
            for (number, event) in record[..count].iter().enumerate().skip(index.read) {
                index.add(scene, search, number, event);
            }
            index.read = count;
            index.last = record[..count].last().cloned();
        }
        index
    }
}

impl EventIndex {
    fn add(&mut self, scene: &Scene<'_>, search: &str, number: usize, event: &Event) {
        if !(Level::Headline..=Level::Notice).contains(&event.fact.level())
            || matches!(event.fact, Fact::Say { .. })
        {
            return;
        }
        self.causes.read(scene, number, event);
        let is_news = self.is_news(event) && event.at >= scene.formed_at();
        let weight = if is_news { scene.weight(event) } else { Weight::Routine };
        if weight == Weight::Routine && search.is_empty() {
            return;
        }
        let sentence = scene.event_sentence(event, weight);
        let actor = scene.name_span(actor_of(event)).text;
        if scene.is_found(&format!("{actor} {}", sentence.text), search) {
            self.place(scene, number, event, sentence);
        }
    }

    /// A successful write is only news after a failed one and a repair. Others go to other shards.
    fn is_news(&mut self, event: &Event) -> bool {
        let host = event.host.index();
        match event.fact {
            Fact::WriteRefused { .. } => _ = self.refused.entry(host).or_insert(false),
            Fact::WriteAccepted { .. } if self.refused.get(&host) == Some(&true) => {
                self.refused.remove(&host);
            }
            Fact::WriteAccepted { .. } => return false,
            Fact::Promoted { .. }
            | Fact::MasterModeEnabled { .. }
            | Fact::StateChanged { ok: true }
            | Fact::Ready { .. }
            | Fact::Resumed
            | Fact::LinkHealed { .. }
            | Fact::DiskFreed
            | Fact::ErrorUnset { .. }
            | Fact::Command { .. } => {
                for is_repaired in self.refused.values_mut() {
                    *is_repaired = true;
                }
            }
            _ => {}
        }
        true
    }

    /// Adds an event to the row of others that did the same, or else to a new row.
    fn place(&mut self, scene: &Scene<'_>, number: usize, event: &Event, sentence: Sentence) {
        let host = event.host.index();
        let (key, may_repeat) = match &event.fact {
            Fact::LinkCut { .. } => ("cut".into(), true),
            Fact::LinkHealed { .. } => ("healed".into(), true),
            Fact::WriteRefused { error, .. } if sentence.weight > Weight::Routine => {
                (error.to_string(), true)
            }
            _ => (sentence.text.clone(), false),
        };
        let is_step = sentence.weight == Weight::Step;
        if is_step {
            self.open.retain(|_, row| row.latest == event.at);
        }
        // In a partition, each node suspects several.
        let has_own_row = scene.has_own_row(event) && !self.causes.has_cuts();
        if !has_own_row
            && let Some(row) = self.open.get_mut(&key)
            && event.at <= row.latest + MAX_GAP
            && (row.hosts.insert(host) || may_repeat)
        {
            row.latest = event.at;
            self.rows[row.index].events.push(number);
            return;
        }
        if !has_own_row {
            let hosts = BTreeSet::from([host]);
            self.open.insert(key, OpenRow { index: self.rows.len(), latest: event.at, hosts });
        }
        self.rows.push(EventRow { events: vec![number], sentence });
    }
}

/// Returns the host that an event's sentence is about.
pub(super) fn actor_of(event: &Event) -> usize {
    match event.fact {
        Fact::LinkCut { from, .. } | Fact::LinkHealed { from, .. } => from.index(),
        _ => event.host.index(),
    }
}

impl Scene<'_> {
    /// Whether there are few enough nodes to tell each one's part.
    pub(super) fn is_small(&self) -> bool {
        self.node_count() <= FEW_NODES
    }

    /// Whether an event is one of the few suspicions and votes that decide a failover.
    fn has_own_row(&self, event: &Event) -> bool {
        let host = event.host.index();
        let decides = match event.fact {
            Fact::Pfail { .. } => self.lanes.at(host, event.at).role == Role::Master,
            Fact::VoteGranted { .. } => true,
            _ => false,
        };
        decides && self.is_small()
    }
}
