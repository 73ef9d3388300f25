//! Finds out whether each shard would survive its master, by killing it in a copy of the world.
//!
//! The work is done in slices between frames. The moment that is judged depends only on the run, so
//! going back in time gives the same answers.

use super::{MAX_RERUN_NODES, accounts::Accounts};
use analysis::{Prospect, ProspectSearch};
use engine::base::{Dur, SimTime};
use engine::check::recovery::time_limit;
use engine::rerun::readiness::{Readiness, masters};
use engine::trace::Level;
use engine::world::World;
use engine::world::time_travel::{Replay, Timeline};
use support::Order as _;

/// Time alone can make a replica unfit, so a run is judged this often for a while after a step.
const PERIOD: Dur = Dur::secs(2);

/// Belongs to one run. It must be replaced when an action changes that run.
#[derive(Clone, Debug, Default)]
pub(crate) struct Protection {
    known: Option<Judgement>,
    /// The moment that is being judged.
    work: Option<(SimTime, Work)>,
}

#[derive(Clone, Debug)]
struct Judgement {
    at: SimTime,
    prospects: Vec<Prospect>,
}

impl Judgement {
    /// Returns the prospects that still hold in a later world. Time alone gives no master a
    /// successor, and the drill that finds none is by far the longest.
    fn lasting_prospects(&self, w: &World) -> Vec<Prospect> {
        let mut prospects = self.prospects.clone();
        let has_new_step = w.step_times().any(|(at, _)| self.at < at && at <= w.now());
        let has_changed = has_new_step || last_change_after(w, self.at).is_some();
        prospects.retain(|it| it.readiness == Readiness::NoRecovery && !has_changed);
        prospects
    }
}

#[derive(Clone, Debug)]
enum Work {
    /// A copy of the world is on its way to the moment.
    Approach(Box<Replay>),
    Drills(Box<ProspectSearch>),
}

impl Accounts {
    /// Returns the prospects of the masters. Empty while they are unknown or writes are down.
    pub(crate) fn prospects(&self, timeline: &Timeline) -> &[Prospect] {
        let Some(moment) = self.moment_to_judge(timeline) else { return &[] };
        let Some(known) = &self.protection.known else { return &[] };
        // The previous answers stay for the few frames that the next ones take.
        let is_recent = known.at <= moment && moment.since(known.at) <= PERIOD;
        if is_recent { &known.prospects } else { &[] }
    }

    /// Returns whether [`Accounts::judge_protection`] has work to do.
    pub(crate) fn is_protection_due(&self, timeline: &Timeline) -> bool {
        let judged = self.protection.known.as_ref().map(|known| known.at);
        self.moment_to_judge(timeline).is_some_and(|moment| judged != Some(moment))
    }

    /// Dispatches at most this many events in the copies.
    pub(crate) fn judge_protection(&mut self, timeline: &Timeline, events: u64) {
        let Some(moment) = self.moment_to_judge(timeline) else { return };
        let mut availability = self.running_availability();
        let protection = &mut self.protection;
        // Work on a recent moment goes on, or a busy run would never get an answer.
        protection.work.take_if(|(at, _)| *at > moment || moment.since(*at) > PERIOD);
        let (at, work) = protection.work.take().unwrap_or_else(|| {
            (moment, Work::Approach(Box::new(timeline.replay(moment, moment, Level::Headline))))
        });
        match work {
            Work::Approach(mut replay) => {
                let next = if replay.approach(events) {
                    let world = replay.into_world();
                    let (service, _) = availability.read(&world);
                    let known = protection.known.as_ref().filter(|known| known.at <= at);
                    let lasting =
                        known.map_or(Vec::new(), |it| it.lasting_prospects(timeline.world()));
                    let mut open = masters(&service);
                    open.retain(|&master| lasting.iter().all(|it| it.master != master));
                    let mut drills = ProspectSearch::new(world, &open, availability);
                    drills.prospects = lasting;
                    Work::Drills(Box::new(drills))
                } else {
                    Work::Approach(replay)
                };
                protection.work = Some((at, next));
            }
            Work::Drills(mut drills) => {
                drills.advance(events);
                if drills.is_done() {
                    drills.prospects.order_by_key(|prospect| prospect.master);
                    protection.known = Some(Judgement { at, prospects: drills.prospects });
                } else {
                    protection.work = Some((at, Work::Drills(drills)));
                }
            }
        }
    }

    /// Returns the latest time at which the answers may have changed. `None` while writes are down,
    /// or redis-cli is changing the cluster.
    fn moment_to_judge(&self, timeline: &Timeline) -> Option<SimTime> {
        let w = timeline.world();
        let formed = w.formed_at?;
        let is_tool_running = w.tools().any(|tool| !tool.is_done() && !tool.is_listening());
        if w.plan.nodes.len() > MAX_RERUN_NODES || is_tool_running || !self.is_served(timeline) {
            return None;
        }
        let steps = w.step_times().map(|(at, _)| at).filter(|at| *at <= w.now());
        let periodic = match steps.max() {
            Some(step) => {
                let age = w.now().since(step).min(time_limit(&w.plan));
                step + PERIOD * (age.0 / PERIOD.0)
            }
            None => formed,
        };
        let since = periodic.max(SimTime(w.now().0.saturating_sub(PERIOD.0)));
        Some(last_change_after(w, since).unwrap_or(periodic))
    }
}

fn last_change_after(w: &World, since: SimTime) -> Option<SimTime> {
    let mut recent = w.trace.events.iter().rev().take_while(|event| event.at > since);
    recent.find(|event| event.fact.level() <= Level::Notice).map(|event| event.at)
}
