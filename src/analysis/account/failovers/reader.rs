//! Follows a run as it proceeds, and keeps the record of each failover up to date.

use std::sync::Arc;

use super::absence::absences;
use super::cases::{Case, Cases, ClusterSorter, SentinelSorter};
use super::story::{StoryIndex, TraceStory};
use super::{FailoverRecord, Failovers, SecondMaster, by_command, cluster, sentinel};
use engine::base::{Dur, Id, SimTime};
use engine::redis::registry::Registry;
use engine::trace::{Event, FactId, Level, Trace};
use engine::world::time_travel::Timeline;
use engine::world::{World, plan::Plan};

/// A failover that has had no event for this long, and whose winner has been replaced in turn,
/// keeps its record. So a long run does not work out its early failovers again and again.
const SETTLING_TIME: Dur = Dur::secs(60);

/// A trace, with what is needed to interpret it.
#[derive(Clone, Copy)]
pub struct TracedRun<'a> {
    pub trace: &'a Trace,
    pub names: &'a Registry,
    pub plan: &'a Plan,
}

impl<'a> TracedRun<'a> {
    pub fn of(w: &'a World) -> TracedRun<'a> {
        TracedRun { trace: &w.trace, names: &w.names, plan: &w.plan }
    }

    /// Includes the events that lie ahead of the timeline's present.
    pub fn known_to(timeline: &'a Timeline) -> TracedRun<'a> {
        let plan = &timeline.world().plan;
        TracedRun { trace: timeline.recorded_trace(), names: timeline.names(), plan }
    }
}

/// Belongs to one run, whose trace only grows.
#[derive(Clone, Debug, Default)]
pub struct FailoverReader {
    events_read: usize,
    index: StoryIndex,
    cases: Cases,
    cluster: ClusterSorter,
    sentinels: SentinelSorter,
    second_masters: Vec<SecondMaster>,
    /// One for each case.
    records: Vec<Arc<FailoverRecord>>,
}

impl FailoverReader {
    /// Reads the events that are new since the last call.
    pub fn read(&mut self, run: TracedRun<'_>) {
        self.read_until(run, SimTime::MAX);
    }

    /// Like [`FailoverReader::read`], as if the run had ended at `time`. A reader never goes back.
    pub fn read_until(&mut self, run: TracedRun<'_>, time: SimTime) {
        let end = run.trace.events.partition_point(|e| e.at <= time);
        let mut has_news = false;
        for position in self.events_read..end {
            let e = &run.trace.events[position];
            // Finer levels add nothing to a failover.
            if e.fact.level() <= Level::Notice {
                self.read_event(run, FactId::new(position), e);
                has_news = true;
            }
        }
        self.events_read = self.events_read.max(end);
        if has_news {
            self.update_records(run);
        }
    }

    /// Returns the failovers of the formed deployment, in the order of their first events.
    pub fn records(&self) -> &[Arc<FailoverRecord>] {
        &self.records
    }

    /// Returns all that has been read.
    pub fn failovers(&self, run: TracedRun<'_>) -> Failovers {
        let mut failovers = Failovers {
            records: self.records.clone(),
            absences: Vec::new(),
            second_masters: self.second_masters.clone(),
            last_trouble: self.index.last_trouble,
        };
        failovers.absences = absences(TraceStory::new(run, &self.index), &failovers.won());
        failovers
    }

    fn read_event(&mut self, run: TracedRun<'_>, id: FactId, e: &Event) {
        self.index.add(run, id, e);
        if e.fact.is_time_zero() {
            self.forget_formation();
        }
        let story = TraceStory::new(run, &self.index);
        let promotions = self.cases.promotions();
        self.cases.read_host_event(story, id, e);
        self.cluster.read(&mut self.cases, story, id, e);
        self.sentinels.read(&mut self.cases, story, id, e);
        self.second_masters.extend(by_command::read(&mut self.cases, story, id, e));
        if self.cases.promotions() > promotions {
            self.settle_old_cases(run, e.at);
        }
    }

    /// Drops what happened before the deployment was formed.
    fn forget_formation(&mut self) {
        self.cases = Cases::default();
        self.cluster = ClusterSorter::default();
        self.sentinels = SentinelSorter::default();
        self.second_masters.clear();
    }

    /// Happens at an event, so it does not depend on the parts in which the run is read.
    fn settle_old_cases(&mut self, run: TracedRun<'_>, now: SimTime) {
        let story = TraceStory::new(run, &self.index);
        for case in &mut self.cases.all {
            let is_quiet = case.events.last().is_some_and(|last| last.at + SETTLING_TIME < now);
            if case.settled.is_none() && is_quiet && case.is_history() {
                case.settled = Some(Arc::new(record_of(story, case)));
            }
        }
    }

    fn update_records(&mut self, run: TracedRun<'_>) {
        let story = TraceStory::new(run, &self.index);
        self.records.clear();
        for case in &self.cases.all {
            let record = case.settled.clone();
            self.records.push(record.unwrap_or_else(|| Arc::new(record_of(story, case))));
        }
    }
}

fn record_of(story: TraceStory<'_>, case: &Case) -> FailoverRecord {
    if let Some((victim, victim_node)) = case.victim.host().zip(case.victim_node) {
        cluster::record(story, case, victim, victim_node)
    } else if story.has_sentinels() {
        sentinel::record(story, case)
    } else {
        by_command::record(story, case)
    }
}
