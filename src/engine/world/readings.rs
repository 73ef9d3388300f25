//! What a dashboard would show of a run: requests and replication lag over time. Readings change
//! nothing, and are not part of the digest.

use std::collections::{BTreeMap, VecDeque};

use super::{World, plan::ClientPlan};
use crate::base::{Dur, SimTime};
use crate::redis::repl::Repl;
use crate::redis::tools::clients::{App, ClientSpec};
use crate::trace::HostId;

/// The time between two readings.
const INTERVAL: Dur = Dur::ms(100);
/// When a run needs more periods than this, neighbouring periods are merged.
const MAX_PERIODS: usize = 1024;
/// Two stored offsets are at least this fraction (1/n) of the current lag apart in time.
const LAG_RESOLUTION: u64 = 64;

/// The requests that ended in one period, and the replication lag during it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Period {
    pub succeeded: u64,
    pub failed: u64,
    /// Those of the failed ones that were never sent, because too many others were in flight.
    pub dropped: u64,
    /// The worst of all replicas: the age of the oldest write that it lacked.
    pub lag: Dur,
    pub lag_bytes: u64,
}

impl Period {
    pub fn joined(periods: &[Period]) -> Period {
        let mut all = Period::default();
        for period in periods {
            all.succeeded += period.succeeded;
            all.failed += period.failed;
            all.dropped += period.dropped;
            all.lag = all.lag.max(period.lag);
            all.lag_bytes = all.lag_bytes.max(period.lag_bytes);
        }
        all
    }
}

#[derive(Clone, Copy, Debug)]
struct OffsetReading {
    at: SimTime,
    offset: i64,
}

/// The offsets that a master has had, and that one of its replicas has not reached yet.
#[derive(Clone, Debug)]
struct MissingOffsets {
    /// In a chain of replicas, this is the node at its head.
    master: HostId,
    offsets: VecDeque<OffsetReading>,
    /// The master's offset at the reading before the first of `offsets`.
    reached: i64,
    /// The offset up to which the replica has applied the stream. If it has never had this master's
    /// history, the offset at which it began to follow.
    applied: i64,
}

#[derive(Clone, Debug)]
pub struct Readings {
    /// The length of each period. The first begins when the deployment is formed.
    pub period: Dur,
    pub periods: Vec<Period>,
    /// The largest output buffer that a replica has had on its master, in bytes.
    pub peak_buffer: u64,
    /// The time of the next reading. `None` if the run takes no readings.
    next_at: Option<SimTime>,
    /// The time of the last reading, since the deployment was formed.
    last: Dur,
    /// The number of requests up to the last reading.
    total: Period,
    missing: BTreeMap<HostId, MissingOffsets>,
}

impl Default for Readings {
    fn default() -> Readings {
        Readings {
            period: INTERVAL,
            periods: Vec::new(),
            peak_buffer: 0,
            next_at: None,
            last: Dur::ZERO,
            total: Period::default(),
            missing: BTreeMap::new(),
        }
    }
}

impl Readings {
    /// Adds `reading` to the period of the previous reading. A reading is taken before the first
    /// turn of each interval, so everything since then belongs to that period.
    fn add(&mut self, reading: Period) {
        while self.last.0 / self.period.0 >= MAX_PERIODS as u64 {
            self.periods = self.periods.chunks(2).map(Period::joined).collect();
            self.period = self.period * 2;
        }
        let index = (self.last.0 / self.period.0) as usize;
        self.periods.resize(index + 1, Period::default());
        self.periods[index] = Period::joined(&[self.periods[index], reading]);
    }

    fn read(&mut self, w: &World) {
        let mut reading = Period::default();
        for app in w.apps() {
            reading.succeeded += app.history.latencies.count();
            reading.failed += app.history.failures();
            reading.dropped += app.history.counts.dropped;
        }
        let before = std::mem::replace(&mut self.total, reading);
        reading.succeeded -= before.succeeded;
        reading.dropped -= before.dropped;
        reading.failed -= before.failed;
        // The offsets of real servers cannot be read without sending them commands.
        if !w.is_real() {
            self.read_replicas(w, &mut reading);
        }
        self.add(reading);
        self.last = w.now().since(w.formed_at.unwrap_or_default());
    }

    fn read_replicas(&mut self, w: &World, reading: &mut Period) {
        for (host, server) in w.servers() {
            self.peak_buffer = self.peak_buffer.max(server.repl.peak_output_buffer);
            let head = w.head_of_chain(host);
            if head == host {
                self.missing.remove(&host);
            } else if let Some(master) = w.server(head)
                && self.missing.get(&host).is_none_or(|known| known.master != head)
            {
                self.missing.insert(host, MissingOffsets::new(head, &server.repl, &master.repl));
            }
        }
        // The master goes on taking writes while a replica, or a node between them, is down.
        for (&host, missing) in &mut self.missing {
            let Some(master) = w.server(missing.master) else { continue };
            missing.record(w.now(), master.repl.offset);
            let Some(replica) = w.server(host) else { continue };
            missing.update_applied(&replica.repl, &master.repl);
            reading.lag = reading.lag.max(missing.lag(w.now(), &master.repl));
            let lag_bytes = (master.repl.offset - missing.applied).max(0) as u64;
            reading.lag_bytes = reading.lag_bytes.max(lag_bytes);
        }
    }

    /// Returns the memory needed for a copy, in bytes.
    pub(super) fn bytes(&self) -> u64 {
        size_of_val(&self.periods[..]) as u64
    }
}

/// Returns the offset of a replica's data, if it belongs to the history of its master.
fn position(replica: &Repl, master: &Repl) -> Option<i64> {
    let has_history = replica.is_connected() || replica.cached_master.is_some();
    let is_shared = [master.replid, master.replid2].contains(&replica.replid);
    (has_history && is_shared).then(|| replica.announced_offset())
}

impl MissingOffsets {
    fn new(master: HostId, of_replica: &Repl, of_master: &Repl) -> MissingOffsets {
        let offsets = VecDeque::new();
        MissingOffsets { master, offsets, reached: of_replica.offset, applied: of_master.offset }
    }

    fn update_applied(&mut self, replica: &Repl, master: &Repl) {
        // A replica that waits for a snapshot or loads one applies nothing. The offset of a master
        // that has restarted may have gone back.
        self.applied = position(replica, master).unwrap_or(self.applied.min(master.offset));
    }

    /// Records the master's offset. The longer the replica has lagged, the fewer offsets are kept.
    fn record(&mut self, now: SimTime, offset: i64) {
        self.offsets.retain(|earlier| earlier.offset <= offset);
        if let (Some(first), Some(last)) = (self.offsets.front(), self.offsets.back()) {
            let is_too_soon = now.since(last.at) * LAG_RESOLUTION < now.since(first.at);
            if last.offset == offset || is_too_soon {
                return;
            }
        }
        self.offsets.push_back(OffsetReading { at: now, offset });
    }

    /// Returns the age of the oldest write that the replica lacks.
    fn lag(&mut self, now: SimTime, master: &Repl) -> Dur {
        let write_end = master.backlog.as_ref().and_then(|all| all.end_of_next(self.applied));
        self.age_of(write_end.unwrap_or(self.applied + 1), now)
    }

    /// Returns how long ago the stream reached an offset. Between two readings, it is taken to have
    /// grown evenly.
    fn age_of(&mut self, offset: i64, now: SimTime) -> Dur {
        while let Some(earlier) = self.offsets.pop_front_if(|known| known.offset < offset) {
            self.reached = earlier.offset;
        }
        let Some(next) = self.offsets.front() else { return Dur::ZERO };
        let growth = (next.offset - self.reached.min(offset - 1)) as u64;
        now.since(next.at) + Dur(INTERVAL.0 * (next.offset - offset) as u64 / growth)
    }
}

impl World {
    /// Returns the applications among the clients.
    pub fn apps(&self) -> impl Iterator<Item = &App> {
        let clients = self.hosts.iter().skip(self.plan.nodes.len());
        clients.filter_map(|host| host.client()?.app())
    }

    /// Returns the readings up to now. `None` without an application.
    pub fn readings(&self) -> Option<Readings> {
        self.readings.next_at.is_some().then(|| {
            let mut readings = self.readings.clone();
            readings.read(self);
            readings
        })
    }

    pub(super) fn start_readings(&mut self) {
        let is_app = |client: &ClientPlan| matches!(client.spec, ClientSpec::App(_));
        if self.plan.clients.iter().any(is_app) {
            self.readings.next_at = Some(self.now + INTERVAL);
        }
    }

    /// Must be called before each turn of a process.
    pub(super) fn take_due_reading(&mut self) {
        if self.readings.next_at.is_none_or(|due| self.now < due) {
            return;
        }
        let mut readings = std::mem::take(&mut self.readings);
        readings.read(self);
        readings.next_at = Some(self.now + Dur(INTERVAL.0 - readings.last.0 % INTERVAL.0));
        self.readings = readings;
    }
}
