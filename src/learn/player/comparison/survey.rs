//! Simulates a run to where `slotscope run` would end it, and keeps what a comparison needs of it.

use std::sync::Arc;

use crate::player::{branch::Branch, outline::Outline, stage::Scene, totals::Totals};
use engine::base::{Dur, Error};
use engine::check::recovery::{Ending, Recovery, RunLength, patience, recovery};
use engine::world::plan::Action;
use scenario::steps;

#[derive(Clone)]
pub(super) struct RunSummary {
    /// When the run ends, and its totals at that time.
    pub end: i64,
    pub totals: Arc<Totals>,
    /// The moments that matter. They go on after a fixed end, until the run has recovered.
    pub moments: Vec<i64>,
    /// The last moment that brings anything new. A run that never recovers only repeats itself.
    pub last_news: Option<i64>,
    pub has_recovered: bool,
    /// The steps of the scenario and the actions of the user that change the run.
    pub changes: Vec<(Dur, Action)>,
    pub digest: String,
}

impl RunSummary {
    /// Whether the scenario ends while more is still to happen.
    pub fn is_cut_short(&self) -> bool {
        self.last_news > Some(self.end)
    }
}

pub(super) struct Survey {
    pub outline: Outline,
    /// Follows the run from its end, or in a sandbox from the last action, until it has recovered.
    recovery: Option<Ending>,
    pub summary: Option<RunSummary>,
}

impl Survey {
    pub fn new(outline: &Outline) -> Survey {
        Survey { outline: outline.without_narration(), recovery: None, summary: None }
    }

    pub fn work(&mut self, run: &mut Branch, events: u64) -> Result<(), Error> {
        if !run.is_formed() {
            return run.form(events);
        }
        if !self.outline.is_sandbox && run.totals_at_end().is_none() {
            run.find_end(&self.outline, events);
            return Ok(());
        }
        let ending = self.recovery.get_or_insert_with(|| recovery_ending(&self.outline, run));
        let reached = run.formed_at() + ending.end;
        if run.run_ahead(reached, events).is_some_and(|world| !ending.postpone(world)) {
            let now = run.current_timeline().now();
            run.stop_running_ahead();
            run.seek(reached);
            self.summary = Some(summary(run, &self.outline));
            run.seek(now);
        }
        Ok(())
    }
}

fn recovery_ending(outline: &Outline, run: &Branch) -> Ending {
    let patience = patience(&run.timeline().world().plan);
    let (start, patience) = match outline.length {
        _ if outline.is_sandbox => {
            (run.actions().last().map_or(run.formed_at(), |(at, _)| *at), patience)
        }
        RunLength::Fixed => (run.end(outline), patience),
        RunLength::UntilRecovered => (run.end(outline), Dur::ZERO),
    };
    Ending::new(start.since(run.formed_at()), patience)
}

/// Sums up a run that stands at the last time that was simulated for its recovery.
fn summary(run: &Branch, outline: &Outline) -> RunSummary {
    let whole = run.totals();
    let totals = Arc::clone(run.totals_at_end().unwrap_or(&whole));
    let moment = run.moment();
    let plan = moment.timeline.plan();
    let mut changes = Vec::from_iter(plan.steps.iter().map(|step| (step.at, step.action.clone())));
    changes.retain(|(_, action)| steps::changes(action) && !matches!(action, Action::Say { .. }));

    let digest = moment.timeline.world().trace.digest.to_string();
    let mut moments = moment.moments(outline);
    moments.extend(Scene::new(moment).last_change_of_clients());
    let has_recovered = recovery(moment.timeline.world()) == Recovery::Complete;
    let mut last_news = moments.iter().copied().max();
    if !has_recovered {
        let mut causes = Vec::from_iter(changes.iter().map(|(at, _)| run.formed_at() + *at));
        causes.extend(whole.outages.iter().map(|it| if it.is_over { it.to } else { it.from }));
        causes.extend(whole.takeovers.iter().map(|takeover| takeover.at));
        causes.extend(whole.losses.iter().map(|loss| loss.at));
        if let Some(last) = causes.into_iter().max() {
            let noticed = last + plan.detection_time() * 2;
            last_news = moments.iter().copied().filter(|at| *at <= noticed).chain([last]).max();
        }
    }
    RunSummary {
        end: run.relative(totals.at),
        totals,
        moments: moments.into_iter().map(|at| run.relative(at)).collect(),
        last_news: last_news.map(|at| run.relative(at)),
        has_recovered,
        changes,
        digest,
    }
}
