//! Names the events of the original run that lie between two branch points.

use super::{Leap, Moment, Named, Question};
use engine::base::{Dur, tr};
use engine::check::{Outcome, Run};
use engine::trace::text::{headline, localized_headline, packet_kind};
use engine::trace::{Event, Fact, Level};
use engine::world::World;

/// Maximum number of events to list as possible causes of a jump in the outcome's probability.
pub(super) const MAX_NAMED_EVENTS: usize = 8;

/// Returns the headline events since the deployment was formed, sorted by time.
pub(super) fn headline_events(whole: &Outcome) -> Vec<Named> {
    let w = &whole.world;
    let shown = w.trace.events.iter().filter(|e| e.fact.level() == Level::Headline);
    shown.filter(|e| w.since_formed(e.at) >= 0).map(|e| describe_event(w, e)).collect()
}

fn describe_event(w: &World, event: &Event) -> Named {
    Named {
        at_us: w.since_formed(event.at),
        host: w.names.host_name(event.host).to_string(),
        text: headline(&event.fact, &w.names),
    }
}

/// Reruns the scenario with full tracing and returns up to eight events, including packets, between
/// the two branch points.
pub(super) fn packets(question: &Question<'_>, before: &Moment, after: &Moment) -> Vec<Named> {
    let (w, events) = trace_between(question, before, after);
    events.iter().take(MAX_NAMED_EVENTS).map(|e| describe_event(&w, e)).collect()
}

/// Reruns the scenario with full tracing, and returns the events between two branch points.
fn trace_between(question: &Question<'_>, before: &Moment, after: &Moment) -> (World, Vec<Event>) {
    let mut run = Run::new(&question.scenario.plan, question.seed, Level::Packet);
    run.advance(&question.scenario.script, Dur(after.at_us));
    let w = run.world;
    let meanwhile =
        |e: &&Event| (before.at_us as i64 + 1..=after.at_us as i64).contains(&w.since_formed(e.at));
    let events = w.trace.events.iter().filter(meanwhile).cloned().collect();
    (w, events)
}

/// Returns the events of a leap for people, in the current language. Only the most important kind
/// is kept: headlines, or else decisions of nodes, or else packets.
pub fn turning_events(question: &Question<'_>, leap: &Leap) -> Vec<Named> {
    let (w, mut events) = trace_between(question, &leap.before, &leap.after);
    // A gradual change spans too many details for any of them to matter.
    let best = if leap.is_sudden() {
        events.iter().map(EventRank::of).min()
    } else {
        Some(EventRank::Headline)
    };
    events.retain(|e| Some(EventRank::of(e)) == best);
    events
        .iter()
        .take(MAX_NAMED_EVENTS)
        .map(|e| Named { text: describe_fact(&w, &e.fact), ..describe_event(&w, e) })
        .collect()
}

/// Kinds of events, the most important first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum EventRank {
    Headline,
    Decision,
    Packet,
}

impl EventRank {
    fn of(event: &Event) -> EventRank {
        match event.fact {
            Fact::PacketSent { .. } | Fact::PacketReceived { .. } => EventRank::Packet,
            _ if event.fact.level() == Level::Headline => EventRank::Headline,
            _ => EventRank::Decision,
        }
    }
}

fn describe_fact(w: &World, fact: &Fact) -> String {
    match *fact {
        Fact::PacketSent { to, kind, .. } => {
            let packet = packet_kind(kind).to_uppercase();
            let receiver = w.names.nick(to);
            tr!("sends {packet} to {receiver}", "向 {receiver} 发送 {packet}")
        }
        Fact::PacketReceived { from, kind, .. } => {
            let packet = packet_kind(kind).to_uppercase();
            let sender = w.names.nick(from);
            tr!("receives {packet} from {sender}", "收到 {sender} 的 {packet}")
        }
        _ => localized_headline(fact, &w.names),
    }
}
