//! The account of a run. Every figure that a report, an experiment or the player shows is in it.
//!
//! | part | what it has |
//! | --- | --- |
//! | `availability` | each outage, with its slots and its causes |
//! | `writes` | the fate of each request, the lost writes, and each client's longest gap |
//! | `syncs` | the synchronisations of replicas, and the times in which they were out of sync |
//! | `service` | what is still wrong |
//!
//! An [`AccountReader`] reads each event once, as the run proceeds. Whoever uses the account selects
//! from it and words it, and does not search the trace. The parts that the checks of a run need as
//! well are defined in the engine.

pub(crate) mod failovers;
pub(crate) mod operations;

use engine::base::SimTime;
use engine::check::{Book, Outcome, Writes};
use engine::service::syncs::{SyncReader, Syncs};
use engine::service::{Availability, RunningAvailability, Service, StuckClient};
use engine::trace::Event;
use engine::world::World;

/// What has happened in a run up to a moment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Account {
    pub at: SimTime,
    /// The state at that moment.
    pub service: Service,
    pub availability: Availability,
    pub writes: Writes,
    /// The worst comes first.
    pub stuck: Vec<StuckClient>,
    pub syncs: Syncs,
}

impl Account {
    pub fn of_run(outcome: &Outcome) -> Account {
        Account::of(&outcome.world, Some(&outcome.book))
    }

    /// Without a book that has watched the run, the account has no writes.
    pub fn of(w: &World, book: Option<&Book>) -> Account {
        AccountReader::default().read(w, book, &w.trace.events)
    }
}

/// Follows one run, for a caller that asks often.
#[derive(Clone, Debug, Default)]
pub struct AccountReader {
    availability: RunningAvailability,
    syncs: SyncReader,
}

impl AccountReader {
    /// Returns the account at the world's time. `events` are those of the run so far.
    pub fn read(&mut self, w: &World, book: Option<&Book>, events: &[Event]) -> Account {
        let (service, availability) = self.availability.read(w);
        Account {
            at: w.now(),
            service,
            writes: book.map(|book| Writes::of(w, book)).unwrap_or_default(),
            stuck: availability.stuck_clients(w),
            availability,
            syncs: self.syncs.read(w, events),
        }
    }
}
