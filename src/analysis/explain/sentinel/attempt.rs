//! The attempts of sentinels, as the library and the details of `explain` show them.

use super::{Attempt, Outcome, clocks::clocks, votes::votes};
use crate::account::failovers::sentinel::{Circumstance, Leadership};
use crate::account::failovers::{AttemptEnd, AttemptRecord, FailoverRecord, Failovers, TracedRun};
use crate::explain::recap::Recap;
use engine::redis::registry::Registry;
use engine::trace::Trace;
use engine::world::plan::Plan;
use support::Order as _;

/// Returns every Sentinel failover attempt, in chronological order. The trace must contain all
/// events up to `Level::Notice`.
pub fn attempts(trace: &Trace, names: &Registry, plan: &Plan) -> Vec<Attempt> {
    let run = TracedRun { trace, names, plan };
    analyse(run, &Failovers::of(run)).into_iter().map(|(attempt, _)| attempt).collect()
}

/// Like [`attempts`], with a recap of each.
pub fn analyse(run: TracedRun<'_>, failovers: &Failovers) -> Vec<(Attempt, Recap)> {
    let mut all = Vec::new();
    for record in &failovers.records {
        for view in AttemptView::all(run, record) {
            let recap = view.recap();
            all.push((view.attempt(&recap), recap));
        }
    }
    all.order_by_key(|(attempt, _)| attempt.began);
    all
}

impl Attempt {
    /// Returns the attempt that has promoted the winner of a failover by sentinels.
    #[doc(hidden)]
    pub fn winning(record: &FailoverRecord, run: TracedRun<'_>) -> Option<Attempt> {
        let view = AttemptView::all(run, record).find(|view| view.attempt.has_promoted())?;
        Some(view.attempt(&view.recap()))
    }
}

/// One attempt, with what is needed to word it.
#[derive(Clone, Copy)]
pub(super) struct AttemptView<'a> {
    pub run: TracedRun<'a>,
    pub record: &'a FailoverRecord,
    pub attempt: &'a AttemptRecord,
    pub leadership: &'a Leadership,
}

impl<'a> AttemptView<'a> {
    pub fn all(
        run: TracedRun<'a>,
        record: &'a FailoverRecord,
    ) -> impl DoubleEndedIterator<Item = AttemptView<'a>> {
        record.attempts.iter().filter_map(move |attempt| {
            Some(AttemptView { run, record, attempt, leadership: attempt.leadership.as_deref()? })
        })
    }

    pub fn candidate(self) -> &'a str {
        self.run.names.host_name(self.attempt.candidate)
    }

    pub fn master(self) -> String {
        self.record.victim.name(self.run.names)
    }

    pub fn outcome(self) -> Outcome {
        match self.attempt.ending() {
            Some(AttemptEnd::Completed) => {
                let selected = self.leadership.selected;
                Outcome::Promoted(selected.map(|it| it.name(self.run.names)).unwrap_or_default())
            }
            Some(AttemptEnd::NotElected) => Outcome::NotElected,
            Some(AttemptEnd::NoFitReplica) => Outcome::NoGoodSlave,
            Some(AttemptEnd::PromotionTimedOut) => Outcome::SlaveTimeout,
            Some(AttemptEnd::Superseded(by)) => Outcome::Superseded(by.clone()),
            Some(AttemptEnd::Died) => Outcome::Died,
            None => Outcome::Unfinished,
        }
    }

    /// Returns a sentence for each circumstance that passes a test.
    pub fn describe(self, test: impl Fn(&Circumstance) -> bool) -> Vec<String> {
        let chosen = self.leadership.circumstances.iter().filter(|it| test(it));
        chosen.map(|it| it.describe(self.run, &self.master(), self.candidate())).collect()
    }

    fn attempt(self, recap: &Recap) -> Attempt {
        let AttemptView { attempt, leadership, .. } = self;
        Attempt {
            group: leadership.group.to_string(),
            by: attempt.candidate,
            epoch: attempt.epoch,
            manual: leadership.milestones.is_manual,
            master: self.master(),
            injected: leadership.detection.trigger,
            injected_at: leadership.milestones.began.unwrap_or(attempt.began),
            began: attempt.began,
            ended: leadership.until,
            outcome: self.outcome(),
            phases: self.explained_phases(recap),
            votes: votes(attempt),
            known: leadership.known,
            choice: leadership.choice.clone(),
            clocks: clocks(&leadership.timers, self.run.names),
            mechanisms: self.describe(|it| !matches!(it, Circumstance::TiltEnded { .. })),
        }
    }
}
