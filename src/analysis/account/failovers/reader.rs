//! Follows a run as it proceeds, and keeps the record of each failover up to date.

use std::sync::Arc;

use super::cases::{Case, Cases, ClusterSorter, SentinelSorter};
use super::story::{StoryIndex, TraceStory};
use super::{FailoverRecord, by_command, cluster, sentinel};
use engine::base::{Dur, Id, SimTime};
use engine::redis::registry::Registry;
use engine::trace::{Event, FactId, HostId, Level, Trace};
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

/// A command made a replica a master while its own master was running. That is no failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SecondMaster {
    pub at: SimTime,
    pub old: HostId,
    pub new: HostId,
}

/// The figures that all reports give for the failovers of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct FailoverCounts {
    pub won: usize,
    /// Failovers that were tried, and have no winner so far.
    pub failed: usize,
    /// The attempts of all failovers.
    pub elections: usize,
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
    /// Reads a whole run.
    pub fn of(run: TracedRun<'_>) -> FailoverReader {
        let mut reader = FailoverReader::default();
        reader.read(run);
        reader
    }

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

    /// Returns the failovers that have a winner, in the order of their promotions.
    pub fn won(&self) -> Vec<&FailoverRecord> {
        let mut won = Vec::from_iter(self.records.iter().map(Arc::as_ref).filter(|it| it.is_won()));
        won.sort_by_key(|record| record.milestones.promoted);
        won
    }

    /// Returns the failovers that reports tell of: those that are won, the failed ones, the masters
    /// of a cluster that nobody has tried to replace, and last the failed handovers.
    pub fn notable(&self) -> Vec<&FailoverRecord> {
        let all = self.records.iter().map(Arc::as_ref);
        let mut others = Vec::from_iter(all.filter(|it| !it.is_won() && it.is_notable()));
        others.sort_by_cached_key(|it| {
            (it.milestones.is_planned(), !it.is_failed(), it.cluster().map(|it| it.victim_node))
        });
        [self.won(), others].concat()
    }

    pub fn counts(&self) -> FailoverCounts {
        let mut counts = FailoverCounts::default();
        for record in &self.records {
            counts.won += usize::from(record.is_won());
            counts.failed += usize::from(record.is_failed());
            counts.elections += record.attempts.len();
        }
        counts
    }

    pub fn second_masters(&self) -> &[SecondMaster] {
        &self.second_masters
    }

    /// Returns the time of the latest fault or command that could begin a failover.
    pub fn last_trouble(&self) -> Option<SimTime> {
        self.index.last_trouble
    }

    pub(in crate::analysis) fn story<'a>(&'a self, run: TracedRun<'a>) -> TraceStory<'a> {
        TraceStory::new(run, &self.index)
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
