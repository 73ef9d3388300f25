//! The single outages and losses of a run, in a form that can be found again in a rerun.

use std::collections::BTreeMap;

use super::losses::{LostWrites, lost_writes};
use crate::base::{Dur, SimTime};
use crate::check::{self, Outcome};
use crate::rerun::Amount;
use crate::service::{self, Account, Span};
use crate::trace::HostId;
use crate::world::World;
use crate::world::journal::Entry;

/// What went wrong, and on which master.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Symptom {
    Outage(service::Cause),
    Loss(check::Cause, Option<HostId>),
}

/// One master's part in an outage, or writes that were lost in one way. Times count from the
/// formation, which differs between seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Episode {
    pub from: Dur,
    pub to: Dur,
    pub symptom: Symptom,
    /// The µs of an outage, or the number of lost writes.
    size: u64,
    is_open: bool,
}

/// The faults and commands that each episode needs.
pub(crate) struct Blame(pub BTreeMap<Episode, Vec<Entry>>);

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
        for outage in Account::of(w).outages {
            all.extend(outage.causes.iter().map(|&(cause, span)| Episode::outage(w, cause, span)));
        }
        all.extend(lost_writes(w, &outcome.book).iter().map(|lost| Episode::loss(w, lost)));
        all.sort();
        all
    }

    pub fn outage(w: &World, cause: service::Cause, span: Span) -> Episode {
        Episode {
            from: since_formed(w, span.from),
            to: since_formed(w, span.to),
            symptom: Symptom::Outage(cause),
            size: span.length().0,
            is_open: !span.is_over,
        }
    }

    pub fn loss(w: &World, lost: &LostWrites) -> Episode {
        let loss = lost.loss;
        Episode {
            from: since_formed(w, loss.at.min(loss.last_ack)),
            to: since_formed(w, loss.at.max(loss.last_ack)),
            symptom: Symptom::Loss(loss.cause, loss.course.master()),
            size: lost.count,
            is_open: false,
        }
    }

    pub fn master(self) -> Option<HostId> {
        match self.symptom {
            Symptom::Outage(cause) => Some(cause.master),
            Symptom::Loss(_, master) => master,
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

pub(crate) fn since_formed(w: &World, at: SimTime) -> Dur {
    at.since(w.formed_at.unwrap_or_default())
}
