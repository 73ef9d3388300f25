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
pub enum HarmKind {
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

    /// Returns the kind whose amount shows a gain in this one. A recovery has no amount of its own.
    pub fn measured_as(self) -> HarmKind {
        if self == HarmKind::NoRecovery { HarmKind::Downtime } else { self }
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Amount {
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

/// The amount of each [`HarmKind`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Harm {
    no_recovery: Amount,
    lost_writes: Amount,
    downtime: Amount,
    stuck_client: Amount,
    out_of_sync: Amount,
    slots: Amount,
}

impl Harm {
    /// Returns the harm of a run that has ended. Its trace must be at `Level::Notice` or above.
    pub fn of(w: &World, book: &Book, length: RunLength) -> Harm {
        let account = Account::of(w);
        let service = Service::of(w);
        let is_down = account.open_outage().is_some();
        let downtime = account.downtime();
        let is_long = downtime >= NOTABLE_DOWNTIME;
        let slots = if is_down { service.unserved.len().into() } else { mean_slots_down(&account) };
        Harm {
            no_recovery: Amount { value: 0, is_open: is_down, is_notable: is_down },
            lost_writes: lost_writes(w, book, &service, length),
            downtime: Amount { value: downtime.0, is_open: is_down, is_notable: is_long },
            stuck_client: stuck_time(w, &account),
            out_of_sync: time_out_of_sync(w),
            slots: Amount { value: slots, is_open: false, is_notable: is_long },
        }
    }

    pub fn amount(&self, kind: HarmKind) -> Amount {
        match kind {
            HarmKind::NoRecovery => self.no_recovery,
            HarmKind::LostWrites => self.lost_writes,
            HarmKind::Downtime => self.downtime,
            HarmKind::StuckClient => self.stuck_client,
            HarmKind::OutOfSync => self.out_of_sync,
            HarmKind::Slots => self.slots,
        }
    }

    /// Returns the kinds that are worth a mention, the worst first.
    pub fn kinds(&self) -> impl Iterator<Item = HarmKind> {
        HarmKind::ALL.into_iter().filter(|&kind| self.amount(kind).is_notable)
    }
}

fn lost_writes(w: &World, book: &Book, service: &Service, length: RunLength) -> Amount {
    let lost = ledger(w, book, None).lost;
    // Such a run has only ended because of its time limit.
    let is_open = lost > 0 && length == RunLength::UntilRecovered && service.is_split();
    Amount { value: lost, is_open, is_notable: lost > 0 }
}

fn stuck_time(w: &World, account: &Account) -> Amount {
    let Some(&worst) = account.stuck_clients(w).first() else { return Amount::default() };
    Amount { value: worst.span.length().0, is_open: !worst.span.is_over, is_notable: true }
}

fn time_out_of_sync(w: &World) -> Amount {
    let syncs = Syncs::of(w);
    let is_open = syncs.worst_gap().is_some_and(|(_, gap)| !gap.is_over);
    Amount { value: syncs.longest_gap().0, is_open, is_notable: syncs.is_notable() }
}

fn mean_slots_down(account: &Account) -> u64 {
    let slot_time: u64 = account.outages.iter().map(|outage| outage.slot_time).sum();
    slot_time / account.downtime().0.max(1)
}
