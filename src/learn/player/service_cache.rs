//! Keeps the account of the service from one frame to the next, because making it replays the run.

use std::sync::{Mutex, MutexGuard, PoisonError};

use analysis::{LostMaster, lost_masters};
use engine::base::{Dur, SimTime};
use engine::service::{Availability, RunningAvailability, Service};
use engine::world::World;

/// Obstacles to a failover can arise from time alone, so they are looked for this often.
const OBSTACLE_PERIOD: Dur = Dur::secs(1);

/// Belongs to one run. It must be replaced when an action changes that run.
#[derive(Debug, Default)]
pub(super) struct ServiceCache(Mutex<CacheEntry>);

#[derive(Clone, Debug, Default)]
struct CacheEntry {
    running: RunningAvailability,
    /// The time of the world that was read last, and the revision of its record of stances.
    read_at: Option<(SimTime, u64)>,
    /// The length of that record.
    changes: usize,
    service: Service,
    availability: Availability,
    lost: Option<LostMasters>,
}

#[derive(Clone, Debug)]
struct LostMasters {
    /// The number of the [`OBSTACLE_PERIOD`] in which they were found.
    period: u64,
    masters: Vec<LostMaster>,
}

impl Clone for ServiceCache {
    fn clone(&self) -> ServiceCache {
        ServiceCache(Mutex::new(self.lock().clone()))
    }
}

impl ServiceCache {
    /// Returns the same as [`Service::of`] and [`Availability::of`].
    pub fn read(&self, w: &World) -> (Service, Availability) {
        let entry = self.current_entry(w);
        (entry.service.clone(), entry.availability.clone())
    }

    pub fn running_availability(&self) -> RunningAvailability {
        self.lock().running.clone()
    }

    /// Returns whether every slot is served.
    pub fn is_up(&self, w: &World) -> bool {
        self.current_entry(w).service.is_up()
    }

    /// Returns what is known about a lost master, as of at most [`OBSTACLE_PERIOD`] away from now.
    pub fn lost_master(&self, w: &World, name: &str) -> Option<LostMaster> {
        let entry = &mut *self.current_entry(w);
        let period = w.now().0 / OBSTACLE_PERIOD.0;
        entry.lost.take_if(|lost| lost.period != period);
        let find = || LostMasters { period, masters: lost_masters(w, &entry.service) };
        entry.lost.get_or_insert_with(find).masters.iter().find(|lost| lost.name == name).cloned()
    }

    fn current_entry(&self, w: &World) -> MutexGuard<'_, CacheEntry> {
        let mut entry = self.lock();
        let moment = (w.now(), w.stances.revision);
        if entry.read_at.replace(moment) != Some(moment) {
            entry.update(w);
        }
        entry
    }

    fn lock(&self) -> MutexGuard<'_, CacheEntry> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl CacheEntry {
    fn update(&mut self, w: &World) {
        let (service, availability) = self.running.read(w);
        let changes = w.stances.changes.len();
        // A pause ends without a change in the record.
        if self.changes != changes || self.service != service {
            self.lost = None;
        }
        self.changes = changes;
        self.service = service;
        self.availability = availability;
    }
}
