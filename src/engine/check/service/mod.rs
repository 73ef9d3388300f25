//! Every second without service needs an excuse.
//!
//! A [`ServiceCheck`] samples the service ten times a second. `faults` knows what has been done to
//! the deployment. `ideal` derives from that how long an ideal one with the same timeouts could be
//! down. If the real one is down for clearly longer, `outage` says what it is waiting for.
//! `commands` holds it to the commands that it has accepted while it was healthy.
//!
//! Only `outage` knows of particular defects, and it only chooses the words.

mod commands;
mod faults;
mod ideal;
mod outage;

use std::collections::BTreeMap;

use super::ledger::owners::{Owners, Process};
use super::violation::Violation;
use crate::base::{Dur, SimTime};
use crate::service::{Availability, Watch};
use crate::trace::{Event, Fact, FactId, HostId};
use crate::world::World;
use commands::AcceptedCommands;
use faults::Faults;
use ideal::Ideal;
use outage::{Delay, OutageKind};

pub(super) const SAMPLE_PERIOD: Dur = Dur::ms(100);
/// An outage has to outlast its excuse by this much.
const EXCUSE_MARGIN: Dur = Dur::ms(500);

/// The time that a run has spent without full service.
#[derive(Clone, Copy, Debug, Default)]
pub struct Downtime {
    pub total: Dur,
    /// The part of the first outage without an excuse.
    pub needless: Dur,
    pub with_two_masters: Dur,
    /// The time for which running replicas were not in sync, added up.
    pub out_of_sync: Dur,
}

#[derive(Clone, Debug, Default)]
pub(super) struct ServiceCheck {
    service: Watch,
    owners: Owners,
    /// The processes that own slots.
    masters: Vec<Process>,
    has_new_events: bool,
    faults: Faults,
    ideal: Ideal,
    commands: AcceptedCommands,
    down_since: Option<SimTime>,
    overdue: Option<Overdue>,
    out_of_sync: Dur,
    /// When each replica ends its latest load. A server that loads a dump in one turn of its event
    /// loop says from the start of that turn that it is in sync.
    loaded_at: BTreeMap<HostId, SimTime>,
}

/// The first outage that was too long.
#[derive(Clone, Debug)]
struct Overdue {
    since: SimTime,
    delay: Delay,
    /// For how long it has outlasted its excuse.
    needless: Dur,
    is_over: bool,
}

impl ServiceCheck {
    pub fn watch(&mut self, w: &World, id: FactId, e: &Event) {
        self.has_new_events = true;
        if matches!(e.fact, Fact::MasterModeEnabled { .. }) {
            self.owners.note_promotion(w, e.host);
        }
        if matches!(e.fact, Fact::SyncDone) {
            self.loaded_at.insert(e.host, w.hosts[e.host].busy_until);
        }
        self.faults.watch(e);
        self.ideal.watch(w, e);
        self.commands.watch(w, id, e, &self.owners);
    }

    pub fn sample(&mut self, w: &World, now: SimTime) {
        let is_first = self.masters.is_empty();
        if (std::mem::take(&mut self.has_new_events) || is_first)
            && !self.owners.update(w).is_empty()
        {
            self.masters = self.owners.processes();
            self.add_masters_never_seen(w);
        }
        self.out_of_sync += SAMPLE_PERIOD * self.replicas_out_of_sync(w, now);
        self.faults.sample(w, now, &self.masters);
        self.ideal.sample(w, now, &self.faults, &self.masters);
        let outage = OutageKind::find(w, now, self.service.look(w, now), &self.masters);
        let is_healthy = outage.is_none() && self.faults.is_calm(w, now);
        self.commands.sample(w, now, is_healthy, &self.faults, &self.owners);
        self.track_outage(w, now, outage);
    }

    /// Measures by how much the first overdue outage outlasts its excuse.
    fn track_outage(&mut self, w: &World, now: SimTime, outage: Option<OutageKind>) {
        let Some(outage) = outage else {
            self.down_since = None;
            if let Some(overdue) = &mut self.overdue {
                overdue.is_over = true;
            }
            return;
        };
        let down_since = *self.down_since.get_or_insert(now);
        let due = down_since.max(self.ideal.excuse(w, now, &self.faults, &self.masters, outage));
        match &mut self.overdue {
            None if now > due + EXCUSE_MARGIN => {
                let delay = outage.delay(w, down_since);
                let needless = now.since(due);
                self.overdue = Some(Overdue { since: due, delay, needless, is_over: false });
            }
            Some(overdue) if !overdue.is_over && now > due => overdue.needless += SAMPLE_PERIOD,
            _ => {}
        }
    }

    /// Adds the masters that ended before the first sample. Only the others' tables tell of them.
    fn add_masters_never_seen(&mut self, w: &World) {
        let Some(bus) = self.masters.iter().find_map(|master| w.bus(master.host)) else { return };
        for row in bus.rows() {
            let Some(slot) = w.names.slots(row.slots).iter().next() else { continue };
            if self.owners.owner_of(slot).is_none()
                && let Some(host) = w.names.owner(row.id)
            {
                self.masters.push(Process { host, boots: 1 });
            }
        }
    }

    pub fn downtime(&self, w: &World) -> Downtime {
        let availability = Availability::of(w);
        Downtime {
            total: availability.downtime(),
            needless: self.overdue.as_ref().map_or(Dur::ZERO, |overdue| overdue.needless),
            with_two_masters: availability.time_with_two_masters(),
            out_of_sync: self.out_of_sync,
        }
    }

    /// Returns whether one master serves each slot, all replicas are in sync, and no command is
    /// waiting for its result.
    pub fn is_at_rest(&mut self, w: &World) -> bool {
        self.down_since.is_none()
            && !self.service.look(w, w.now()).has_two_masters()
            && self.replicas_out_of_sync(w, w.now()) == 0
            && self.commands.are_all_decided()
    }

    /// Returns when the deployment first lost time, and how.
    pub fn lost_time(&self) -> Option<(SimTime, Violation)> {
        let overdue = self.overdue.as_ref()?;
        Some((overdue.since, overdue.delay.violation(overdue.needless)))
    }

    /// Returns when an accepted command first came to nothing, and how.
    pub fn failed_command(&self) -> Option<(SimTime, Violation)> {
        self.commands.failed.clone()
    }

    fn replicas_out_of_sync(&self, w: &World, now: SimTime) -> u64 {
        let mut count = 0;
        for (host, server) in w.servers() {
            let is_loading = self.loaded_at.get(&host).is_some_and(|&at| now < at);
            count +=
                u64::from(server.repl.is_replica() && (is_loading || !server.repl.is_connected()));
        }
        count
    }
}
