//! The line that `slotscope serve` prints for each fault, failover and outage, as it happens.

use std::collections::BTreeSet;

use crate::cli::output;
use analysis::{Account, AccountReader, KeyMoment, Recap, Server, TracedRun};
use engine::base::{Dur, SimTime, tr};
use engine::service::{Availability, Watch};
use engine::world::World;
use support::{Cell, Column, Order as _, Report, Table, Tone};

/// How long a promotion waits to be printed together with the end of its outage.
const SPREAD_TIME: Dur = Dur::secs(1);
/// The times of all lines are aligned to this many columns.
const TIME_WIDTH: usize = 7;

/// Finds the faults, failovers and outages that have not been printed yet.
#[derive(Default)]
pub(super) struct EventFeed {
    seen_events: usize,
    seen_steps: usize,
    seen_delays: usize,
    recoveries: Option<RecoveryFeed>,
}

/// Finds the promotions, and the ends of outages, that have not been printed yet.
#[derive(Default)]
struct RecoveryFeed {
    /// The promotions that have been printed, each with the master that was replaced.
    printed_promotions: BTreeSet<(SimTime, Server)>,
    /// The beginnings of the outages that have been printed.
    printed_outages: BTreeSet<SimTime>,
    service: Watch,
    reader: AccountReader,
    was_down: bool,
    /// Whether a promotion has not been printed, because its outage is about to end.
    is_waiting: bool,
}

impl EventFeed {
    /// Returns a feed that reports failovers and outages too. The default one has only faults.
    pub fn with_recoveries() -> EventFeed {
        EventFeed { recoveries: Some(RecoveryFeed::default()), ..EventFeed::default() }
    }

    pub fn poll(&mut self, w: &World) -> Option<Report> {
        let formed = w.formed_at?;
        let mut moments = self.new_moments(w, formed);
        if moments.is_empty() {
            return None;
        }
        moments.order_by_key(|moment| moment.at);
        let mut table = Table::new([Column::right(""), Column::left("")]);
        for KeyMoment { at, text } in moments {
            let time = format!("{:>TIME_WIDTH$}", at.since(formed).readable());
            table.row([Cell::new(Tone::Dim, time), text.into()]);
        }
        let mut report = output::report();
        report.table(table);
        Some(report)
    }

    fn new_moments(&mut self, w: &World, formed: SimTime) -> Vec<KeyMoment> {
        let events = &w.trace.events[self.seen_events..];
        let events = &events[events.partition_point(|e| e.at < formed)..];
        self.seen_events = w.trace.events.len();
        let mut moments = analysis::faults(w, events);
        if self.seen_steps != w.plan.steps.len() || !events.is_empty() {
            self.seen_steps = w.plan.steps.len();
            let delays = analysis::delays(w);
            moments.extend(delays.iter().skip(self.seen_delays).cloned());
            self.seen_delays = delays.len();
        }
        if let Some(recoveries) = &mut self.recoveries {
            moments.extend(recoveries.poll(w, !events.is_empty()));
        }
        moments
    }
}

impl RecoveryFeed {
    fn poll(&mut self, w: &World, has_news: bool) -> Vec<KeyMoment> {
        let is_up = self.service.look(w, w.now()).is_up();
        let is_back = self.was_down && is_up;
        self.was_down = !is_up;
        if !is_back && !self.is_waiting && !has_news {
            return Vec::new();
        }
        let account = self.reader.read(w, None);
        // Failovers come first, because the line of one also covers its outage.
        let mut moments = self.new_failovers(w, &account);
        moments.extend(self.new_outages(w, &account.availability));
        moments
    }

    fn new_failovers(&mut self, w: &World, account: &Account) -> Vec<KeyMoment> {
        let availability = &account.availability;
        let run = TracedRun::of(w);
        let mut moments = Vec::new();
        self.is_waiting = false;
        for record in account.failovers.won() {
            let Some(promoted) = record.milestones.promoted else { continue };
            let outage = record.outage(availability).map(|outage| outage.span);
            if outage.is_some_and(|span| !span.is_over) && w.now() < promoted + SPREAD_TIME {
                self.is_waiting = true;
            } else if self.printed_promotions.insert((promoted, record.victim)) {
                let ended = outage.filter(|span| span.is_over);
                self.printed_outages.extend(ended.map(|span| span.from));
                let mut recap = Recap::of(record, run);
                recap.link_to(w, availability);
                moments.extend(analysis::takeover_moment(&recap));
            }
        }
        moments
    }

    /// Returns the ends of the outages that were not printed with a failover.
    fn new_outages(&mut self, w: &World, availability: &Availability) -> Vec<KeyMoment> {
        let mut moments = Vec::new();
        for outage in &availability.outages {
            if outage.span.is_over && self.printed_outages.insert(outage.span.from) {
                let length = outage.span.length().readable();
                let story = analysis::story(w, outage);
                let text = tr!(
                    "writes are back (outage: {length}; {story})",
                    "写入恢复（不可用时间 {length}；{story}）"
                );
                moments.push(KeyMoment { at: outage.span.to, text });
            }
        }
        moments
    }
}
