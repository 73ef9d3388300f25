//! Carries out the reruns of `hindsight` a few events at a time, without a thread.

use analysis::{ChangeSearch, Hindsight, Original, changes};
use engine::base::Dur;
use engine::check::Script;
use engine::check::recovery::{RunLength, patience};
use engine::rerun::{Budget, OneByOne, Rerun, RunRequest, SlicedRun};
use scenario::Scenario;

/// The events of all reruns together. It is enough for ten minutes in a sandbox.
const BUDGET: u64 = 30_000_000;
/// The part of them that the unchanged run may use.
const OWN_BUDGET: u64 = BUDGET / 10;
const FULL_PROGRESS: u64 = 1000;
/// Each run goes on without the user until it has recovered, so that an outage counts in full.
const LENGTH: RunLength = RunLength::UntilRecovered;

pub(super) enum Conclusion {
    Found {
        hindsight: Box<Hindsight>,
        /// The length of the unchanged run.
        length: Dur,
    },
    NoHarm,
    TooLong,
}

pub(super) struct SlicedSearch {
    /// The user's run as a scenario.
    own: Scenario,
    /// `None` until the unchanged run has ended.
    search: Option<ChangeSearch>,
    own_length: Dur,
    run: Option<SlicedRun>,
    /// The reruns that the search has asked for, and the results of the first ones.
    wanted: Vec<RunRequest>,
    results: Vec<Option<Rerun>>,
    events_left: u64,
    pub runs_done: usize,
    /// In thousandths. It never goes back, even if more reruns turn out to be needed.
    pub progress: u64,
}

impl SlicedSearch {
    /// The faults of the scenario are over at `end`.
    pub fn new(own: Scenario, end: Dur) -> SlicedSearch {
        let script = Script { end, ..Script::default() };
        SlicedSearch {
            own: Scenario { script, ..own },
            search: None,
            own_length: end,
            run: None,
            wanted: Vec::new(),
            results: Vec::new(),
            events_left: BUDGET,
            runs_done: 0,
            progress: 0,
        }
    }

    /// Begins a run, or dispatches about this many of its events. Returns the conclusion once
    /// there is one.
    pub fn work(&mut self, events: u64) -> Option<Conclusion> {
        let Some(mut run) = self.run.take() else {
            self.run = Some(self.begin_run());
            return None;
        };
        if !run.advance(events) {
            self.run = Some(run);
            return None;
        }
        self.events_left = self.events_left.saturating_sub(run.dispatched());
        self.runs_done += 1;
        match self.wanted.get(self.results.len()) {
            Some(request) => self.results.push(request.conclude(run)),
            None => match self.begin_search(run) {
                Ok(search) => self.search = Some(search),
                Err(conclusion) => return Some(conclusion),
            },
        }
        self.consult_search()
    }

    fn begin_run(&self) -> SlicedRun {
        let Some(request) = self.wanted.get(self.results.len()) else {
            let Scenario { plan, seed, script, .. } = &self.own;
            return SlicedRun::new(plan, *seed, script.end, LENGTH, patience(plan), OWN_BUDGET);
        };
        let runs_left = self.wanted.len() - self.results.len();
        request.begin(self.events_left / runs_left as u64)
    }

    fn begin_search(&mut self, unchanged: SlicedRun) -> Result<ChangeSearch, Conclusion> {
        let outcome = unchanged.finish().ok_or(Conclusion::TooLong)?;
        self.own_length = outcome.world.now().since(outcome.world.formed_at.unwrap_or_default());
        let scenario = &self.own;
        let source = &scenario.source;
        let original = Original { source, scenario, outcome: &outcome, length: LENGTH };
        let budget = Budget::new(self.events_left, &OneByOne);
        ChangeSearch::new(&original, changes(&source.text, &scenario.plan), &budget)
            .ok_or(Conclusion::NoHarm)
    }

    /// Hands the results over if they are complete, and asks for the next reruns.
    fn consult_search(&mut self) -> Option<Conclusion> {
        let search = self.search.as_mut()?;
        if self.results.len() == self.wanted.len() {
            if !self.results.is_empty() {
                search.enter(std::mem::take(&mut self.results));
            }
            let Some(runs) = search.next_runs(&Budget::new(self.events_left, &OneByOne)) else {
                let hindsight = Box::new(search.result());
                return Some(Conclusion::Found { hindsight, length: self.own_length });
            };
            self.wanted = runs;
        }
        let runs_left = search.expected_runs().saturating_sub(self.results.len());
        self.progress += (FULL_PROGRESS - self.progress) / (runs_left as u64 + 1);
        None
    }
}
