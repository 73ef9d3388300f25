//! The single outages and losses of a run, in a form that can be found again in a rerun.

use std::collections::BTreeMap;

use crate::account::Account;
use engine::base::{Dur, SimTime};
use engine::check::{self, Outcome, ledger::LossGroup};
use engine::rerun::{Amount, first_master};
use engine::service::{self, Reason, Span};
use engine::trace::HostId;
use engine::world::World;
use engine::world::journal::Entry;

/// What went wrong, and in which shard. In a rerun, another node may be its master, so a shard goes
/// by its first one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Symptom {
    Outage(Reason, HostId),
    Loss(check::Cause, Option<HostId>),
}

/// One master's part in an outage, or writes that were lost in one way. Times count from the
/// formation, which differs between seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Episode {
    pub from: Dur,
    pub to: Dur,
    pub symptom: Symptom,
    pub master: Option<HostId>,
    /// The µs of an outage, or the number of lost writes.
    size: u64,
    is_open: bool,
}

/// The faults and commands that each episode needs.
pub struct Blame(pub BTreeMap<Episode, Vec<Entry>>);

impl Blame {
    pub fn of(&self, episode: Episode) -> &[Entry] {
        self.0.get(&episode).map_or(&[], Vec::as_slice)
    }
}

impl Episode {
    /// Returns the episodes of a run in chronological order.
    pub fn all(outcome: &Outcome) -> Vec<Episode> {
        let w = &outcome.world;
        let mut all = Vec::new();
        let account = Account::of_run(outcome);
        for outage in &account.availability.outages {
            all.extend(outage.causes.iter().map(|&(cause, span)| Episode::outage(w, cause, span)));
        }
        let losses = account.writes.loss_groups(w).into_iter().filter(|it| !it.is_of_commands);
        all.extend(losses.map(|lost| Episode::loss(w, &lost)));
        all.sort();
        all
    }

    pub fn outage(w: &World, cause: service::Cause, span: Span) -> Episode {
        Episode {
            from: since_formed(w, span.from),
            to: since_formed(w, span.to),
            symptom: Symptom::Outage(cause.reason, shard_of(w, cause.master)),
            master: Some(cause.master),
            size: span.length().0,
            is_open: !span.is_over,
        }
    }

    pub fn loss(w: &World, lost: &LossGroup) -> Episode {
        let loss = lost.loss;
        let master = loss.course.master();
        Episode {
            from: since_formed(w, loss.at.min(loss.last_ack)),
            to: since_formed(w, loss.at.max(loss.last_ack)),
            symptom: Symptom::Loss(loss.cause, master.map(|node| shard_of(w, node))),
            master,
            size: lost.count,
            is_open: false,
        }
    }

    /// Adds up episodes of one symptom.
    pub fn sum<'a>(episodes: impl IntoIterator<Item = &'a Episode>) -> Amount {
        let mut sum = Amount::default();
        for episode in episodes {
            sum.value += episode.size;
            sum.is_open |= episode.is_open;
            sum.is_notable = true;
        }
        sum
    }
}

fn shard_of(w: &World, node: HostId) -> HostId {
    first_master(w, node).unwrap_or(node)
}

pub fn since_formed(w: &World, at: SimTime) -> Dur {
    at.since(w.formed_at.unwrap_or_default())
}
