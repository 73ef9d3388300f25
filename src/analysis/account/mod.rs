//! The account of a run. Every figure that a report, an experiment or the player shows is in it.
//!
//! | part | what it has |
//! | --- | --- |
//! | `availability` | each outage, with its slots and its causes |
//! | [`failovers`] | each failover with its attempts and votes, also an open one |
//! | `writes` | the fate of each request, the lost writes, and each client's longest gap |
//! | `syncs` | the synchronisations of replicas, and the times in which they were out of sync |
//! | [`operations`] | each command of an operator, with its outcome |
//! | `service` | what is still wrong |
//!
//! Each part has one reader, which follows a run as it proceeds. Whoever uses the account selects
//! from it and words it, and does not search the trace. The parts that checks and reruns need as
//! well are defined in the engine.

pub(crate) mod failovers;
pub(crate) mod operations;

use engine::base::SimTime;
use engine::check::{Book, Outcome, Writes};
use engine::service::syncs::{SyncReader, Syncs};
use engine::service::{Availability, RunningAvailability, Service, StuckClient};
use engine::world::World;
use failovers::{FailoverReader, Failovers, TracedRun};
use operations::{Operations, OperationsReader};

/// What has happened in a run up to a moment.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Account {
    pub at: SimTime,
    /// The state at that moment.
    pub service: Service,
    pub availability: Availability,
    pub failovers: Failovers,
    pub writes: Writes,
    /// The worst comes first.
    pub stuck: Vec<StuckClient>,
    pub syncs: Syncs,
    pub operations: Operations,
}

impl Account {
    pub fn of_run(outcome: &Outcome) -> Account {
        Account::of(&outcome.world, Some(&outcome.book))
    }

    /// Without a book that has watched the run, the account has no writes.
    pub fn of(w: &World, book: Option<&Book>) -> Account {
        AccountReader::default().read(w, book)
    }
}

/// Follows one run as it goes forward, for a caller that asks often.
#[derive(Clone, Debug, Default)]
pub struct AccountReader {
    availability: RunningAvailability,
    failovers: FailoverReader,
    syncs: SyncReader,
    operations: OperationsReader,
}

impl AccountReader {
    /// Reads what is new, and returns the account at the world's time.
    pub fn read(&mut self, w: &World, book: Option<&Book>) -> Account {
        let (service, availability) = self.availability.read(w);
        self.failovers.read(TracedRun::of(w));
        self.operations.read(&w.trace.events, &w.names);
        Account {
            at: w.now(),
            service,
            failovers: self.failovers.failovers(TracedRun::of(w)),
            writes: book.map(|book| Writes::of(w, book)).unwrap_or_default(),
            stuck: availability.stuck_clients(w),
            availability,
            syncs: self.syncs.read(w),
            operations: self.operations.at(w.now()),
        }
    }
}
