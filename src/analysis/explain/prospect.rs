//! What the death of one master would do, and why. The answer can be worked out in slices.

use super::lost_masters;
use engine::base::Bilingual;
use engine::rerun::drills::KILL;
use engine::rerun::readiness::{Drill, Readiness, ways_to_break_ties, without_failover_by};
use engine::service::{Cause, RunningAvailability, Service};
use engine::trace::HostId;
use engine::world::World;

/// A drill that needs more events than this has no answer.
const MAX_EVENTS: u64 = 2_000_000;
/// A failover is overdue after this multiple of the time that detects a failure.
const OVERDUE_AFTER: u64 = 3;

#[derive(Clone, Debug)]
pub struct Prospect {
    pub master: HostId,
    pub readiness: Readiness,
    /// Why no replica would take over, as a clause.
    pub obstacle: Option<Bilingual>,
    /// Why writes would stay down.
    pub causes: Vec<Cause>,
}

/// Finds the prospects of some masters in one world.
#[derive(Clone, Debug)]
pub struct ProspectSearch {
    world: World,
    availability: RunningAvailability,
    /// The drills that have not begun, the next one last: a master, and the replicas to pass over.
    waiting: Vec<(HostId, Vec<HostId>)>,
    current: Option<MasterDrill>,
    pub prospects: Vec<Prospect>,
}

#[derive(Clone, Debug)]
struct MasterDrill {
    master: HostId,
    before: World,
    drill: Drill,
    /// The first obstacle in the drill. Later ones may only follow from the long wait.
    obstacle: Option<Bilingual>,
}

impl ProspectSearch {
    /// `availability` saves time if it has followed the world's run.
    pub fn new(
        world: World,
        masters: &[HostId],
        availability: RunningAvailability,
    ) -> ProspectSearch {
        let mut waiting = Vec::new();
        for &master in masters.iter().rev() {
            waiting
                .extend(ways_to_break_ties(&world, &[master]).into_iter().map(|it| (master, it)));
        }
        ProspectSearch { world, availability, waiting, current: None, prospects: Vec::new() }
    }

    /// Finds the prospect of n1 at once.
    pub fn of_first_master(world: World) -> Option<Prospect> {
        let mut search = ProspectSearch::new(world, &[HostId(0)], RunningAvailability::default());
        while !search.is_done() {
            search.advance(u64::MAX);
        }
        search.prospects.pop()
    }

    pub fn is_done(&self) -> bool {
        self.current.is_none() && self.waiting.is_empty()
    }

    /// Dispatches about this many events.
    pub fn advance(&mut self, events: u64) {
        let Some(mut current) = self.current.take().or_else(|| self.begin_next()) else { return };
        if let Some(readiness) = current.advance(events.min(MAX_EVENTS)) {
            self.keep_worst(current.into_prospect(readiness));
        } else if current.drill.world.dispatched() < self.world.dispatched() + MAX_EVENTS {
            self.current = Some(current);
        }
    }

    fn begin_next(&mut self) -> Option<MasterDrill> {
        let (master, passed_over) = self.waiting.pop()?;
        let before = without_failover_by(&self.world, &passed_over);
        let drill = Drill::strike(&before, &[master], &KILL, self.availability.clone());
        Some(MasterDrill { master, before, drill, obstacle: None })
    }

    fn keep_worst(&mut self, prospect: Prospect) {
        match self.prospects.iter_mut().find(|known| known.master == prospect.master) {
            Some(known) if known.readiness < prospect.readiness => *known = prospect,
            Some(_) => {}
            None => self.prospects.push(prospect),
        }
    }
}

impl MasterDrill {
    fn advance(&mut self, events: u64) -> Option<Readiness> {
        let master = self.master;
        let overdue = self.before.now() + self.before.plan.detection_time() * OVERDUE_AFTER;
        self.drill.advance(&self.before, events, |w: &World| {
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
