//! The history of the service: the outages of a run, and its times with two masters.

use std::collections::{BTreeMap, BTreeSet};

use super::replay::StanceReplay;
use super::{Cause, MIN_OUTAGE, Reason, Service};
use crate::base::{Dur, SimTime};
use crate::slot::SlotSet;
use crate::trace::HostId;
use crate::world::World;

/// A stretch of time. One that is not over ends at the present.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Span {
    pub from: SimTime,
    pub to: SimTime,
    pub is_over: bool,
}

#[derive(Clone, Copy)]
enum Ending {
    At(SimTime),
    /// The span still goes on at this time, which is the present.
    NotBy(SimTime),
}

impl Span {
    fn beginning_at(now: SimTime) -> Span {
        Span { from: now, to: now, is_over: false }
    }

    /// Ends it, unless it is over already.
    fn end_at(&mut self, now: SimTime) {
        if !self.is_over {
            self.to = now;
            self.is_over = true;
        }
    }

    fn close(&mut self, ending: Ending) {
        match ending {
            Ending::At(now) => self.end_at(now),
            Ending::NotBy(now) => self.to = now,
        }
    }

    pub fn length(self) -> Dur {
        self.to.since(self.from)
    }

    /// Returns how much of it lies between two times.
    pub fn overlap(self, from: SimTime, to: SimTime) -> Dur {
        self.to.min(to).since(self.from.max(from))
    }

    /// Returns whether it is over, and was too short to count.
    fn is_latency(self) -> bool {
        self.is_over && self.length() < MIN_OUTAGE
    }
}

/// An unbroken time in which some slot was not served at some place.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Outage {
    pub span: Span,
    /// The slots that were affected at any time. Outside a cluster, these are all.
    pub slots: SlotSet,
    /// The most slots that were not served at once, for more than latency.
    pub most_slots: u16,
    /// The sum of the times for which each slot was not served, in µs.
    pub slot_time: u64,
    /// The clients that were affected, each with the part of the outage in which it was.
    pub clients: BTreeMap<HostId, Span>,
    /// In the order in which they began. They may overlap.
    pub causes: Vec<(Cause, Span)>,
    /// The masters that each client could not reach when it needed them.
    pub out_of_reach: BTreeMap<HostId, BTreeSet<HostId>>,
}

impl Outage {
    /// Returns whether the service was back too briefly to end this outage. Between two pieces of
    /// work, however, a master serves all clients that have been waiting.
    fn goes_on_in(&self, next: &Outage) -> bool {
        let is_work =
            |outage: &Outage| outage.causes.iter().all(|(it, _)| it.reason == Reason::Busy);
        next.span.from.since(self.span.to) < MIN_OUTAGE && !(is_work(self) && is_work(next))
    }

    fn append(&mut self, next: Outage) {
        self.span = Span { from: self.span.from, ..next.span };
        self.slots.insert_all(&next.slots);
        self.most_slots = self.most_slots.max(next.most_slots);
        self.slot_time += next.slot_time;
        for (client, span) in next.clients {
            let from = self.clients.get(&client).map_or(span.from, |known| known.from);
            self.clients.insert(client, Span { from, ..span });
        }
        self.causes.extend(next.causes);
        for (client, masters) in next.out_of_reach {
            self.out_of_reach.entry(client).or_default().extend(masters);
        }
    }
}

/// An unbroken time in which two masters accepted writes to one slot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct TwoMasters {
    pub span: Span,
    pub masters: BTreeSet<HostId>,
    /// For how much of it clients could reach the one that was replaced.
    pub in_reach: Dur,
}

/// What happened to the service from time zero until now. The last outage and the last time with
/// two masters may not be over, and then count however short they are so far.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Account {
    /// In chronological order.
    pub outages: Vec<Outage>,
    /// In chronological order.
    pub two_masters: Vec<TwoMasters>,
    /// The times in which only forks held writes up, in chronological order.
    pub stalls: Vec<Outage>,
}

impl Account {
    pub fn of(w: &World) -> Account {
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

/// Keeps the account of one run for a caller that asks often, such as for every frame. As long as
/// the run goes forward, only the end of its record is read again.
#[derive(Clone, Debug, Default)]
pub(crate) struct RunningAccount {
    /// Has read the part of the record that the world no longer edits.
    settled: Option<RecordReader>,
}

impl RunningAccount {
    /// Returns the same as [`Service::of`] and [`Account::of`].
    pub fn read(&mut self, w: &World) -> (Service, Account) {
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

/// Enters the changes and deadlines of a record in an account.
#[derive(Clone, Debug)]
struct RecordReader {
    replay: StanceReplay,
    book: Bookkeeper,
    /// The time of the latest entry.
    position: Option<SimTime>,
}

impl RecordReader {
    fn new(w: &World) -> RecordReader {
        let book = Bookkeeper { detection_time: w.plan.detection_time(), ..Bookkeeper::default() };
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

/// Turns the states of the service into an [`Account`].
#[derive(Clone, Debug, Default)]
struct Bookkeeper {
    account: Account,
    outage: Option<OpenOutage>,
    two_masters: Option<TwoMasters>,
    /// Zero if nothing would replace a silent master.
    detection_time: Dur,
    /// When the latest state began.
    since: SimTime,
    /// Whether clients could reach a replaced master in that state.
    is_split: bool,
}

impl Bookkeeper {
    fn note(&mut self, now: SimTime, service: &Service) {
        self.count_time_until(now);
        self.is_split = service.is_split();
        if service.is_up() {
            self.close_outage(Ending::At(now));
        } else {
            self.outage.get_or_insert_with(|| OpenOutage::new(now, service)).note(now, service);
        }
        if service.has_two_masters() {
            let span = Span::beginning_at(now);
            let new = || TwoMasters { span, masters: BTreeSet::new(), in_reach: Dur::ZERO };
            self.two_masters.get_or_insert_with(new).masters.extend(&service.rivals);
        } else {
            self.close_two_masters(Ending::At(now));
        }
    }

    fn count_time_until(&mut self, now: SimTime) {
        let elapsed = now.since(std::mem::replace(&mut self.since, now));
        if let Some(outage) = &mut self.outage {
            outage.count_time(elapsed);
        }
        if self.is_split
            && let Some(time) = &mut self.two_masters
        {
            time.in_reach += elapsed;
        }
    }

    fn close_outage(&mut self, ending: Ending) {
        let Some(OpenOutage { mut outage, is_stall, .. }) = self.outage.take() else { return };
        let causes = outage.causes.iter_mut().map(|(_, span)| span);
        for span in causes.chain(outage.clients.values_mut()).chain([&mut outage.span]) {
            if !span.is_over {
                span.close(ending);
            }
        }
        if outage.span.is_latency() {
            return;
        }
        let may_fail_over =
            self.detection_time > Dur::ZERO && outage.span.length() >= self.detection_time;
        match self.account.outages.last_mut() {
            _ if is_stall && !may_fail_over => self.account.stalls.push(outage),
            Some(last) if last.goes_on_in(&outage) => last.append(outage),
            _ => self.account.outages.push(outage),
        }
    }

    fn close_two_masters(&mut self, ending: Ending) {
        let Some(mut time) = self.two_masters.take() else { return };
        time.span.close(ending);
        if !time.span.is_latency() {
            self.account.two_masters.push(time);
        }
    }

    fn finish(mut self, now: SimTime) -> Account {
        self.count_time_until(now);
        self.close_outage(Ending::NotBy(now));
        self.close_two_masters(Ending::NotBy(now));
        self.account
    }
}

/// An outage that is under way.
#[derive(Clone, Debug)]
struct OpenOutage {
    outage: Outage,
    /// The causes that still hold, each with its index in `outage`.
    open_causes: BTreeMap<Cause, usize>,
    /// Whether only forks have caused it so far.
    is_stall: bool,
    /// The number of slots that the latest state does not serve.
    unserved: u16,
}

impl OpenOutage {
    fn new(now: SimTime, service: &Service) -> OpenOutage {
        let unserved = service.unserved.len();
        let outage = Outage {
            span: Span::beginning_at(now),
            slots: SlotSet::default(),
            most_slots: unserved,
            slot_time: 0,
            clients: BTreeMap::new(),
            causes: Vec::new(),
            out_of_reach: BTreeMap::new(),
        };
        OpenOutage { outage, open_causes: BTreeMap::new(), is_stall: service.is_stalled, unserved }
    }

    fn count_time(&mut self, elapsed: Dur) {
        self.outage.slot_time += u64::from(self.unserved) * elapsed.0;
        if elapsed >= MIN_OUTAGE {
            self.outage.most_slots = self.outage.most_slots.max(self.unserved);
        }
    }

    fn note(&mut self, now: SimTime, service: &Service) {
        self.is_stall &= service.is_stalled;
        self.unserved = service.unserved.len();
        self.outage.slots.insert_all(&service.unserved);
        self.note_clients(now, service);
        self.note_causes(now, &service.causes);
    }

    fn note_clients(&mut self, now: SimTime, service: &Service) {
        let outage = &mut self.outage;
        for &(client, master) in &service.cut_pairs {
            outage.out_of_reach.entry(client).or_default().insert(master);
        }
        for span in outage.clients.values_mut() {
            span.end_at(now);
        }
        // A client has one span, which reopens if it is still or again affected.
        for &client in &service.clients {
            outage.clients.entry(client).or_insert(Span::beginning_at(now)).is_over = false;
        }
    }

    fn note_causes(&mut self, now: SimTime, present: &BTreeSet<Cause>) {
        let causes = &mut self.outage.causes;
        for (_, index) in self.open_causes.extract_if(.., |cause, _| !present.contains(cause)) {
            let (_, span) = &mut causes[index];
            span.end_at(now);
        }
        for &cause in present {
            self.open_causes.entry(cause).or_insert_with(|| {
                causes.push((cause, Span::beginning_at(now)));
                causes.len() - 1
            });
        }
    }
}
