//! What a run has cost, from the account of the service and the ledger of writes.

use crate::base::Dur;
use crate::check::recovery::RunLength;
use crate::check::{Book, ledger};
use crate::service::syncs::Syncs;
use crate::service::{Account, Service};
use crate::world::World;

/// A shorter downtime is not worth a change.
const NOTABLE_DOWNTIME: Dur = Dur::secs(1);

/// The kinds of harm, the worst first. The order decides what is said first, not what a user has to
/// prefer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum HarmKind {
    /// Writes have not come back when the run ends.
    NoRecovery,
    /// The number of acknowledged writes that were lost.
    LostWrites,
    /// The sum of all outages, in µs.
    Downtime,
    /// The time for which the worst of the stuck clients could not write, in µs.
    StuckClient,
    /// The longest time for which a replica gave no protection, in µs.
    OutOfSync,
    /// The number of slots that stay down, or else their mean during the outages.
    Slots,
}

impl HarmKind {
    pub const ALL: [HarmKind; 6] = [
        HarmKind::NoRecovery,
        HarmKind::LostWrites,
        HarmKind::Downtime,
        HarmKind::StuckClient,
        HarmKind::OutOfSync,
        HarmKind::Slots,
    ];
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Amount {
    pub value: u64,
    /// Whether it was still growing when the run ended.
    pub is_open: bool,
    /// Whether it is more than any failure brings with it.
    pub is_notable: bool,
}

impl Amount {
    /// Stands for a harm that does not end. It exceeds all others, and can still be multiplied.
    const ENDLESS: u64 = 1 << 48;

    /// Returns the number by which amounts of one kind are compared.
    pub fn weight(self) -> u64 {
        if self.is_open { Amount::ENDLESS } else { self.value }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Harm([Amount; HarmKind::ALL.len()]);

impl Harm {
    /// Returns the harm of a run that has ended. Its trace must be at `Level::Notice` or above.
    pub fn of(w: &World, book: &Book, length: RunLength) -> Harm {
        let account = Account::of(w);
        let service = Service::of(w);
        let is_down = account.open_outage().is_some();
        let downtime = account.downtime();
        let is_long = downtime >= NOTABLE_DOWNTIME;
        let lost = ledger(w, book, None).lost;
        // Such a run has only ended because of its time limit.
        let is_losing = lost > 0 && length == RunLength::UntilRecovered && service.is_split();
        let stuck = account.stuck_clients(w).first().map(|client| client.span);
        let syncs = Syncs::of(w);
        let slot_time: u64 = account.outages.iter().map(|outage| outage.slot_time).sum();
        Harm(HarmKind::ALL.map(|kind| {
            let (value, is_open, is_notable) = match kind {
                HarmKind::NoRecovery => (0, is_down, is_down),
                HarmKind::LostWrites => (lost, is_losing, lost > 0),
                HarmKind::Downtime => (downtime.0, is_down, is_long),
                HarmKind::StuckClient => {
                    let time = stuck.map_or(0, |span| span.length().0);
                    (time, stuck.is_some_and(|span| !span.is_over), stuck.is_some())
                }
                HarmKind::OutOfSync => {
                    let is_open = syncs.worst_gap().is_some_and(|(_, gap)| !gap.is_over);
                    (syncs.longest_gap().0, is_open, syncs.is_notable())
                }
                HarmKind::Slots if is_down => (service.unserved.len() as u64, false, is_long),
                HarmKind::Slots => (slot_time / downtime.0.max(1), false, is_long),
            };
            Amount { value, is_open, is_notable }
        }))
    }

    pub fn amount(&self, kind: HarmKind) -> Amount {
        self.0[kind as usize]
    }

    /// Returns the kinds that are worth a mention, the worst first.
    pub fn kinds(&self) -> impl Iterator<Item = HarmKind> {
        HarmKind::ALL.into_iter().filter(|&kind| self.amount(kind).is_notable)
    }
}
