//! Turns the states of the service into outages, and into times with two masters.

use std::collections::{BTreeMap, BTreeSet};

use super::availability::{Availability, Outage, Span, TwoMasters};
use super::{Cause, MIN_OUTAGE, Reason, Service};
use crate::base::{Dur, SimTime};
use crate::slot::SlotSet;

#[derive(Clone, Debug, Default)]
pub(super) struct Bookkeeper {
    availability: Availability,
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
    pub fn new(detection_time: Dur) -> Bookkeeper {
        Bookkeeper { detection_time, ..Bookkeeper::default() }
    }

    /// Enters the state that the service has from `now` on.
    pub fn note(&mut self, now: SimTime, service: &Service) {
        self.count_time_until(now);
        self.is_split = service.is_split();
        if service.is_up() {
            self.close_outage(Ending::At(now));
        } else {
            self.outage.get_or_insert_with(|| OpenOutage::new(now, service)).note(now, service);
        }
        if service.has_two_masters() {
            let time = self.two_masters.get_or_insert_with(|| TwoMasters {
                span: Span::beginning_at(now),
                masters: BTreeSet::new(),
                in_reach: Dur::ZERO,
            });
            time.masters.extend(&service.rivals);
        } else {
            self.close_two_masters(Ending::At(now));
        }
    }

    fn count_time_until(&mut self, now: SimTime) {
        let elapsed = now.since(self.since);
        self.since = now;
        if let Some(outage) = &mut self.outage {
            *outage.outage.time_by_slots.entry(outage.unserved).or_default() += elapsed;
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
        match self.availability.outages.last_mut() {
            _ if is_stall && !may_fail_over => self.availability.stalls.push(outage),
            Some(last) if last.goes_on_in(&outage) => last.append(outage),
            _ => self.availability.outages.push(outage),
        }
    }

    fn close_two_masters(&mut self, ending: Ending) {
        let Some(mut time) = self.two_masters.take() else { return };
        time.span.close(ending);
        if !time.span.is_latency() {
            self.availability.two_masters.push(time);
        }
    }

    pub fn finish(mut self, now: SimTime) -> Availability {
        self.count_time_until(now);
        self.close_outage(Ending::NotBy(now));
        self.close_two_masters(Ending::NotBy(now));
        self.availability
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
            time_by_slots: BTreeMap::from([(unserved, Dur::ZERO)]),
            clients: BTreeMap::new(),
            causes: Vec::new(),
            out_of_reach: BTreeMap::new(),
        };
        OpenOutage { outage, open_causes: BTreeMap::new(), is_stall: service.is_stalled, unserved }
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

    /// Returns whether it is over, and was too short to count.
    fn is_latency(self) -> bool {
        self.is_over && self.length() < MIN_OUTAGE
    }
}

impl Outage {
    /// Returns whether the service was back too briefly to end this outage. Between two pieces of
    /// work, however, a master serves all clients that have been waiting.
    fn goes_on_in(&self, next: &Outage) -> bool {
        let is_work = |(cause, _): &(Cause, Span)| cause.reason == Reason::Busy;
        let mut first_causes = next.causes.iter().filter(|(_, span)| span.from == next.span.from);
        let is_more_work = self.causes.iter().all(is_work) && first_causes.all(is_work);
        next.span.from.since(self.span.to) < MIN_OUTAGE && !is_more_work
    }

    fn append(&mut self, next: Outage) {
        self.span = Span { from: self.span.from, ..next.span };
        self.slots.insert_all(&next.slots);
        for (slots, time) in next.time_by_slots {
            *self.time_by_slots.entry(slots).or_default() += time;
        }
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
