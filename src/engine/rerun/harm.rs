//! What a run has cost, in the amounts by which reruns are compared.

use super::{BlindSpot, Evidence};
use crate::base::{Dur, Histogram};
use crate::check::recovery::{RunLength, are_writes_unconfirmed};
use crate::check::{Writes, ledger};
use crate::service::syncs::Syncs;
use crate::service::{Availability, Service};
use crate::world::World;

/// A shorter downtime is not worth a change.
const NOTABLE_DOWNTIME: Dur = Dur::secs(1);

/// The kinds of harm, the worst first. The order decides what is said first, not what a user has to
/// prefer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HarmKind {
    /// Writes are still down when the run ends, or WAIT still fails for lack of replicas.
    NoRecovery,
    /// The number of keys that no client wrote, and that were wiped or rolled back.
    LostData,
    /// The number of acknowledged writes that were lost.
    LostWrites,
    /// The sum of all outages, in µs.
    Downtime,
    /// The time for which the worst of the stuck clients could not write, in µs.
    StuckClient,
    /// The number of requests that were refused, timed out or were dropped. Every outage has some,
    /// so they are never notable in themselves.
    FailedRequests,
    /// The longest time for which a replica gave no protection, in µs.
    OutOfSync,
    /// The number of slots that stay down, or else their mean during the outages.
    Slots,
    /// The number of failovers. They are only a harm after a brief fault.
    Failovers,
    /// The median latency of requests, in µs.
    Latency,
}

impl HarmKind {
    pub const ALL: [HarmKind; 10] = [
        HarmKind::NoRecovery,
        HarmKind::LostData,
        HarmKind::LostWrites,
        HarmKind::Downtime,
        HarmKind::StuckClient,
        HarmKind::FailedRequests,
        HarmKind::OutOfSync,
        HarmKind::Slots,
        HarmKind::Failovers,
        HarmKind::Latency,
    ];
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

    /// Returns an amount that is final, and not worth a mention.
    pub fn plain(value: u64) -> Amount {
        Amount { value, ..Amount::default() }
    }

    /// Returns the number by which amounts of one kind are compared.
    pub fn weight(self) -> u64 {
        if self.is_open { Amount::ENDLESS } else { self.value }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Harm {
    /// In the order of [`HarmKind::ALL`].
    amounts: [Amount; HarmKind::ALL.len()],
    has_writer: bool,
    requests: Option<Requests>,
}

/// The requests of all applications that have ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Requests {
    succeeded: u64,
    failed: u64,
}

impl Requests {
    /// Returns `None` without an application.
    fn of(writes: &Writes) -> Option<Requests> {
        let all = writes.requests();
        writes.has_apps().then(|| Requests { succeeded: all.succeeded(), failed: all.failed() })
    }
}

impl Harm {
    /// Returns the harm of a run that has ended. Its trace must be at `Level::Notice` or above.
    pub fn of(w: &World, writes: &Writes, length: RunLength) -> Harm {
        let availability = Availability::of(w);
        let service = Service::of(w);
        let is_down = availability.open_outage().is_some();
        let downtime = availability.downtime();
        let is_long = downtime >= NOTABLE_DOWNTIME;
        let slots =
            if is_down { service.unserved.len().into() } else { mean_slots_down(&availability) };
        let is_endless = is_down || are_writes_unconfirmed(w);
        let lost_keys = writes.lost_keys();
        let stuck = stuck_time(w, &availability);
        let requests = Requests::of(writes);
        let amounts = HarmKind::ALL.map(|kind| match kind {
            HarmKind::NoRecovery => {
                Amount { value: 0, is_open: is_endless, is_notable: is_endless }
            }
            HarmKind::LostData => Amount { is_notable: lost_keys > 0, ..Amount::plain(lost_keys) },
            HarmKind::LostWrites => lost_writes(writes.lost(), &service, length),
            HarmKind::Downtime => {
                Amount { value: downtime.0, is_open: is_down, is_notable: is_long }
            }
            HarmKind::StuckClient => stuck,
            HarmKind::FailedRequests => {
                let failed = requests.map_or(0, |it| it.failed);
                let is_open = failed > 0 && (is_endless || stuck.is_open);
                Amount { is_open, ..Amount::plain(failed) }
            }
            HarmKind::OutOfSync => time_out_of_sync(w),
            HarmKind::Slots => Amount { is_notable: is_long, ..Amount::plain(slots) },
            HarmKind::Failovers => Amount::plain(w.promotions().len() as u64),
            HarmKind::Latency => Amount::plain(median_latency(w).0),
        });
        Harm { amounts, has_writer: writes.is_measured(), requests }
    }

    /// Returns how much of a harm was seen. Zero does not say that it was looked for.
    pub fn amount(&self, kind: HarmKind) -> Amount {
        self.amounts[kind as usize]
    }

    pub fn evidence(&self, kind: HarmKind) -> Evidence<Amount> {
        let amount = self.amount(kind);
        let is_watched = match kind {
            HarmKind::LostWrites | HarmKind::StuckClient => self.has_writer,
            HarmKind::FailedRequests => self.requests.is_some(),
            _ => true,
        };
        if amount.weight() > 0 {
            Evidence::Seen(amount)
        } else if !is_watched {
            Evidence::NotMeasured(BlindSpot::NoWriter)
        } else {
            Evidence::Absent
        }
    }

    /// Returns the share of the requests that failed, rounded up to a whole percent.
    pub fn failed_percent(&self) -> u64 {
        self.requests.map_or(0, |it| (100 * it.failed).div_ceil((it.failed + it.succeeded).max(1)))
    }

    /// Returns the kinds that are worth a mention, the worst first.
    pub fn kinds(&self) -> impl Iterator<Item = HarmKind> {
        HarmKind::ALL.into_iter().filter(|&kind| self.amount(kind).is_notable)
    }
}

fn lost_writes(lost: u64, service: &Service, length: RunLength) -> Amount {
    // Such a run has only ended because of its time limit.
    let is_open = lost > 0 && length == RunLength::UntilRecovered && service.is_split();
    Amount { value: lost, is_open, is_notable: lost > 0 }
}

fn stuck_time(w: &World, availability: &Availability) -> Amount {
    let Some(&worst) = availability.stuck_clients(w).first() else { return Amount::default() };
    Amount { value: worst.span.length().0, is_open: !worst.span.is_over, is_notable: true }
}

fn time_out_of_sync(w: &World) -> Amount {
    let syncs = Syncs::of(w);
    let is_open = syncs.worst_gap().is_some_and(|(_, gap)| !gap.is_over);
    Amount { value: syncs.longest_gap().0, is_open, is_notable: syncs.is_notable() }
}

fn mean_slots_down(availability: &Availability) -> u64 {
    let times = availability.outages.iter().flat_map(|outage| &outage.time_by_slots);
    let slot_time: u64 = times.map(|(&slots, time)| u64::from(slots) * time.0).sum();
    slot_time / availability.downtime().0.max(1)
}

fn median_latency(w: &World) -> Dur {
    let mut latencies = Histogram::default();
    for app in ledger::clients(w).filter_map(|(_, client)| client.app()) {
        latencies.add_all(&app.history.latencies);
    }
    latencies.percentile(50).unwrap_or_default()
}
