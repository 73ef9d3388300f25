//! The history of the service: the outages of a run, and its times with two masters.

use std::collections::{BTreeMap, BTreeSet};

use super::bookkeeper::Bookkeeper;
use super::replay::StanceReplay;
use super::{Cause, MIN_OUTAGE, Service};
use crate::base::{Dur, SimTime};
use crate::slot::SlotSet;
use crate::trace::HostId;
use crate::world::World;

/// A stretch of time. One that is not over ends at the present.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    pub from: SimTime,
    pub to: SimTime,
    pub is_over: bool,
}

impl Span {
    pub fn length(self) -> Dur {
        self.to.since(self.from)
    }

    /// Returns how much of it lies between two times.
    pub fn overlap(self, from: SimTime, to: SimTime) -> Dur {
        self.to.min(to).since(self.from.max(from))
    }
}

/// An unbroken time in which some slot was not served at some place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outage {
    pub span: Span,
    /// The slots that were affected at any time. Outside a cluster, these are all.
    pub slots: SlotSet,
    /// For how long each number of slots was not served.
    pub time_by_slots: BTreeMap<u16, Dur>,
    /// The clients that were affected, each with the part of the outage in which it was.
    pub clients: BTreeMap<HostId, Span>,
    /// In the order in which they began. They may overlap.
    pub causes: Vec<(Cause, Span)>,
    /// The masters that each client could not reach when it needed them.
    pub out_of_reach: BTreeMap<HostId, BTreeSet<HostId>>,
}

/// An unbroken time in which two masters accepted writes to one slot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TwoMasters {
    pub span: Span,
    pub masters: BTreeSet<HostId>,
    /// For how much of it clients could reach the one that was replaced.
    pub in_reach: Dur,
}

/// What happened to the service from time zero until now. The last outage and the last time with
/// two masters may not be over, and then count however short they are so far.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Availability {
    /// In chronological order.
    pub outages: Vec<Outage>,
    /// In chronological order.
    pub two_masters: Vec<TwoMasters>,
    /// The times in which only forks held writes up, in chronological order.
    pub stalls: Vec<Outage>,
}

impl Availability {
    pub fn of(w: &World) -> Availability {
        let mut reader = RecordReader::new(w);
        reader.read_until(w, w.now());
        reader.book.finish(w.now())
    }

    /// Returns the longest outage. One that is not over counts with its length so far.
    pub fn longest_outage(&self) -> Option<&Outage> {
        self.outages.iter().max_by_key(|outage| outage.span.length())
    }

    /// Returns the outage that has not ended.
    pub fn open_outage(&self) -> Option<&Outage> {
        self.outages.last().filter(|outage| !outage.span.is_over)
    }

    /// Returns the sum of all outages.
    pub fn downtime(&self) -> Dur {
        Dur(self.outages.iter().map(|outage| outage.span.length().0).sum())
    }

    /// Returns the times with two masters in which clients could reach the one that was replaced.
    pub fn splits(&self) -> impl Iterator<Item = &TwoMasters> {
        self.two_masters.iter().filter(|time| time.in_reach >= MIN_OUTAGE)
    }

    pub fn time_with_two_masters(&self) -> Dur {
        Dur(self.two_masters.iter().map(|time| time.span.length().0).sum())
    }

    /// Returns the outage that a failover explains: the last one that its old master had caused
    /// from the failover's beginning to its promotion.
    pub fn outage_of(&self, master: HostId, began: SimTime, promoted: SimTime) -> Option<&Outage> {
        let begun = &self.outages[..self.outages.partition_point(|it| it.span.from <= promoted)];
        begun.iter().rev().take_while(|outage| began < outage.span.to).find(|outage| {
            let mut own = outage.causes.iter().filter(|(cause, _)| cause.master == master);
            own.any(|(_, span)| span.from <= promoted && began < span.to)
        })
    }
}

/// Keeps the availability of one run for a caller that asks often, such as for every frame. As long
/// as the run goes forward, only the end of its record is read again.
#[derive(Clone, Debug, Default)]
pub struct RunningAvailability {
    /// Has read the part of the record that the world no longer edits.
    settled: Option<RecordReader>,
}

impl RunningAvailability {
    /// Returns the same as [`Service::of`] and [`Availability::of`].
    pub fn read(&mut self, w: &World) -> (Service, Availability) {
        self.settled.take_if(|reader| !reader.can_continue(w));
        let settled = self.settled.get_or_insert_with(|| RecordReader::new(w));
        if let Some(until) = w.stances_settled_until() {
            settled.read_until(w, until);
        }
        let mut reader = settled.clone();
        reader.read_until(w, w.now());
        (reader.replay.service_at(w, w.now()), reader.book.finish(w.now()))
    }
}

/// Enters the changes and deadlines of a record in the history.
#[derive(Clone, Debug)]
struct RecordReader {
    replay: StanceReplay,
    book: Bookkeeper,
    /// The time of the latest entry.
    position: Option<SimTime>,
}

impl RecordReader {
    fn new(w: &World) -> RecordReader {
        let book = Bookkeeper::new(w.plan.detection_time());
        RecordReader { replay: StanceReplay::new(w), book, position: None }
    }

    fn can_continue(&self, w: &World) -> bool {
        self.position <= w.stances_settled_until() && self.replay.can_continue(w)
    }

    fn read_until(&mut self, w: &World, until: SimTime) {
        loop {
            let change = self.replay.next_change(w).filter(|&change| change <= until);
            let deadline = self.replay.next_deadline().filter(|&deadline| deadline <= until);
            // A deadline comes first, so that two pieces of work in a row are not one long one.
            let now = match (deadline, change) {
                (Some(deadline), _) if change.is_none_or(|change| deadline <= change) => deadline,
                (_, Some(change)) => {
                    self.replay.apply_next_changes(w);
                    change
                }
                (_, None) => return,
            };
            let mut service = self.replay.service_at(w, now);
            self.replay.keep_counted(&mut service.unserved);
            self.book.note(now, &service);
            self.position = Some(now);
        }
    }
}
