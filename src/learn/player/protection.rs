//! Finds out whether each shard would survive its master, by killing it in a copy of the world.
//!
//! The work is done in slices between frames. The moment that is judged depends only on the run, so
//! going back in time gives the same answers.

use std::collections::VecDeque;

use super::{MAX_RERUN_NODES, accounts::Accounts};
use crate::analysis::explain::lost_masters;
use crate::base::{Bilingual, Dur, SimTime};
use crate::check::recovery::time_limit;
use crate::rerun::readiness::{Drill, Readiness, Victim, masters};
use crate::service::{Cause, RunningAccount, Service};
use crate::trace::{HostId, Level};
use crate::world::World;
use crate::world::time_travel::{Replay, Timeline};

/// A drill that needs more events than this has no answer.
const MAX_EVENTS: u64 = 2_000_000;
/// Time alone can make a replica unfit, so a run is judged this often for a while after a step.
const PERIOD: Dur = Dur::secs(2);
/// A failover is overdue after this multiple of the time that detects a failure.
const OVERDUE_AFTER: u64 = 3;

/// What the death of a master would do.
#[derive(Clone, Debug)]
pub(crate) struct Prospect {
    pub master: HostId,
    pub readiness: Readiness,
    /// Why no replica would take over, as a clause.
    pub obstacle: Option<Bilingual>,
    /// Why writes would stay down.
    pub causes: Vec<Cause>,
}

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

#[derive(Clone, Debug)]
enum Work {
    /// A copy of the world is on its way to the moment.
    Approach(Box<Replay>),
    Drills(Box<Drills>),
}

#[derive(Clone, Debug)]
struct Drills {
    world: World,
    account: RunningAccount,
    /// The masters whose drills have not begun.
    waiting: VecDeque<HostId>,
    current: Option<MasterDrill>,
    prospects: Vec<Prospect>,
}

#[derive(Clone, Debug)]
struct MasterDrill {
    master: HostId,
    drill: Drill,
    /// The first obstacle in the drill. Later ones may only follow from the long wait.
    obstacle: Option<Bilingual>,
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
        let account = self.running_account();
        let protection = &mut self.protection;
        // Work on a recent moment goes on, or a busy run would never get an answer.
        protection.work.take_if(|(at, _)| *at > moment || moment.since(*at) > PERIOD);
        let (at, work) = protection.work.take().unwrap_or_else(|| {
            (moment, Work::Approach(Box::new(timeline.replay(moment, moment, Level::Headline))))
        });
        match work {
            Work::Approach(mut replay) => {
                let next = if replay.approach(events) {
                    Work::Drills(Box::new(Drills::of(replay.into_world(), account)))
                } else {
                    Work::Approach(replay)
                };
                protection.work = Some((at, next));
            }
            Work::Drills(mut drills) => {
                drills.advance(events);
                if drills.are_done() {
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
        let mut recent = w.trace.events.iter().rev().take_while(|event| event.at > since);
        let change = recent.find(|event| event.fact.level() <= Level::Notice);
        Some(change.map_or(periodic, |event| event.at))
    }
}

impl Drills {
    fn of(world: World, mut account: RunningAccount) -> Drills {
        let (service, _) = account.read(&world);
        let waiting = masters(&service).into();
        Drills { world, account, waiting, current: None, prospects: Vec::new() }
    }

    fn are_done(&self) -> bool {
        self.current.is_none() && self.waiting.is_empty()
    }

    fn begin_next(&mut self) -> Option<MasterDrill> {
        let master = self.waiting.pop_front()?;
        let drill = Drill::begin(&self.world, &Victim::Master(master), self.account.clone());
        Some(MasterDrill { master, drill, obstacle: None })
    }

    fn advance(&mut self, events: u64) {
        let Some(mut current) = self.current.take().or_else(|| self.begin_next()) else { return };
        if let Some(readiness) = current.advance(&self.world, events) {
            self.prospects.push(current.into_prospect(readiness));
        } else if current.drill.world.dispatched() < self.world.dispatched() + MAX_EVENTS {
            self.current = Some(current);
        }
    }
}

impl MasterDrill {
    /// `start` is the world in which the drill began.
    fn advance(&mut self, start: &World, events: u64) -> Option<Readiness> {
        let master = self.master;
        let overdue = start.now() + start.plan.detection_time() * OVERDUE_AFTER;
        self.drill.advance(start, events, |w: &World| {
            if self.obstacle.is_none() && w.now() >= overdue && obstacle(w, master).is_some() {
                self.obstacle = Some(Bilingual::new(|| obstacle(w, master).unwrap_or_default()));
            }
        })
    }

    fn into_prospect(mut self, readiness: Readiness) -> Prospect {
        let service = self.drill.service();
        let is_unreplaced = service.absent_masters().contains(&self.master);
        Prospect {
            master: self.master,
            readiness,
            obstacle: if is_unreplaced { self.obstacle } else { None },
            causes: Vec::from_iter(service.causes),
        }
    }
}

/// Says why a dead master has not been replaced, in the current language.
fn obstacle(w: &World, master: HostId) -> Option<String> {
    let mut lost = lost_masters(w, &Service::of(w)).into_iter();
    lost.find(|lost| lost.name == w.names.host_name(master))?.reasons().into_iter().next()
}
