//! Data for the chart and the animation: the lanes, events, failovers, packets and writes of the
//! whole run.

use serde_json::{Value, json};

use super::{branch::Branch, picture::role};
use crate::base::{Id, Lang, SimTime};
use crate::explain::{self, sentinel};
use crate::player::{text, words};
use crate::trace::text::{Topic, packet_kind};
use crate::trace::{Event, Fact, HostId, Level, Trace};
use crate::world::probe::lanes::{LaneState, MarkKind};
use crate::world::probe::messages;

/// Maximum number of packets in the chart, and also of writes. If a run has at least this many
/// events up to [`Level::Notice`], the chart lists only headlines.
const MAX_ITEMS: usize = 60_000;

pub fn chart(b: &Branch, end: SimTime, lang: Lang) -> Value {
    let line = b.timeline();
    let record = line.record();
    let from = record.partition_point(|e| e.at < b.formed());
    let lanes = b.lanes().lanes.iter().map(|lane| {
        let states: Vec<Value> =
            lane.states.iter().map(|(at, s)| json!([b.relative(*at), state(s)])).collect();
        let marks: Vec<Value> =
            lane.marks.iter().map(|m| json!([b.relative(m.at), mark(m.kind)])).collect();
        json!({"states": states, "marks": marks})
    });
    let flights = messages::recorded(&record[from..], line.names());
    let flights = flights.iter().filter(|m| m.to.is_some()).take(MAX_ITEMS);
    let time = |t: Option<SimTime>| t.map(|t| b.relative(t));
    let flights = flights.map(|m| {
        json!([m.from.0, m.to.map(|h| h.0), packet_kind(m.kind), time(m.sent), time(m.read)])
    });
    json!({
        "known": b.relative(b.reached().min(end)),
        "lanes": lanes.collect::<Vec<_>>(),
        "events": events(b, lang),
        "failovers": failovers(b, lang),
        "flights": flights.collect::<Vec<_>>(),
        "writes": writes(b),
    })
}

/// Lists the events up to [`Level::Notice`], or only the headlines if there are too many. `i` is
/// the index of an event, and `cause` the index of the event that caused it.
fn events(b: &Branch, lang: Lang) -> Vec<Value> {
    let line = b.timeline();
    let (record, names) = (line.record(), line.names());
    let notices = record.iter().filter(|e| e.fact.level() <= Level::Notice).count() < MAX_ITEMS;
    let most = if notices { Level::Notice } else { Level::Headline };
    let listed =
        record.iter().enumerate().filter(|(_, e)| e.fact.level() <= most && e.at >= b.formed());
    let plan = &line.world().plan;
    let one = |(i, e): (usize, &Event)| {
        let says = match &e.fact {
            Fact::Say { text } => Some(plan.text_in(text, lang)),
            _ => None,
        };
        json!({
            "i": i,
            "t": b.relative(e.at),
            "host": e.host.0 as i32,
            "who": if says.is_some() { "" } else { names.host_name(e.host) },
            "text": says.map_or_else(|| text::words_in(names, e, lang), str::to_string),
            "kind": Topic::of(&e.fact).mark().to_string(),
            "big": e.fact.level() == Level::Headline,
            "cause": if e.cause.is_some() { Some(e.cause.0) } else { None },
            "says": says.is_some(),
        })
    };
    listed.map(one).collect()
}

/// Lists the failovers with their phases and votes.
fn failovers(b: &Branch, lang: Lang) -> Vec<Value> {
    let line = b.timeline();
    let (names, plan) = (line.names(), &line.world().plan);
    let mut trace = Trace::new(Level::Notice);
    trace.events = line.record().to_vec();
    let phases = |all: &[explain::Phase]| -> Vec<Value> {
        let one = |p: &explain::Phase| {
            json!([
                words::phase(p.name).get(lang),
                b.relative(p.from),
                b.relative(p.to),
                p.what,
                p.name
            ])
        };
        all.iter().map(one).collect()
    };
    if plan.has_sentinels() {
        let one = |a: &sentinel::Attempt| {
            let votes = a
                .votes
                .iter()
                .filter_map(|v| Some(json!([v.of.0, a.by.0, b.relative(v.at?), v.granted])));
            let by = match &a.outcome {
                sentinel::Outcome::Promoted(by) => Some(by.clone()),
                _ => None,
            };
            json!({"of": a.master, "by": by, "phases": phases(&a.phases), "votes": votes.collect::<Vec<_>>(),
                   "began": b.relative(a.injected_at), "outage": a.outage().map(|d| d.0), "leader": names.host_name(a.by)})
        };
        return sentinel::attempts_in(&trace, names, plan, lang).iter().map(one).collect();
    }
    let one = |a: &explain::Failover| {
        let votes = a.ballots.iter().flat_map(|ballot| {
            let granted = ballot.granted.iter().map(|&(by, at)| (by, at, true));
            let all = granted.chain(ballot.denied.iter().map(|r| (r.by, r.at, false)));
            all.map(|(by, at, granted)| json!([by.0, ballot.candidate.0, b.relative(at), granted]))
        });
        json!({"of": names.host_name(a.victim), "by": a.winner.map(|w| names.host_name(w)), "phases": phases(&a.phases),
               "votes": votes.collect::<Vec<_>>(), "began": b.relative(a.injected_at), "outage": a.outage().map(|d| d.0)})
    };
    explain::failovers_in(&trace, names, plan, lang).iter().map(one).collect()
}

/// Lists the clients' writes: time, client, slot, and whether the write was acknowledged.
fn writes(b: &Branch) -> Vec<Value> {
    let line = b.timeline();
    let first = HostId::new(line.world().plan.nodes.len()).0;
    let one = |e: &Event| match e.fact {
        Fact::WriteAcked { by, slot, .. } | Fact::WriteFailed { by, slot, .. } => {
            let acked = u8::from(matches!(e.fact, Fact::WriteAcked { .. }));
            Some(json!([b.relative(e.at), by.0.checked_sub(first)?, slot, acked]))
        }
        _ => None,
    };
    line.record().iter().filter_map(one).take(MAX_ITEMS).collect()
}

fn state(s: &LaneState) -> &'static str {
    use crate::world::probe::view::Process;
    match s {
        s if s.failed_by > 0 => "fail",
        s if s.suspected_by > 0 => "pfail",
        LaneState { process: Process::Off | Process::Stopped, .. } => "down",
        LaneState { process: Process::Starting, .. } => "starting",
        LaneState { process: Process::Paused, .. } => "paused",
        LaneState { process: Process::Busy, .. } => "busy",
        s if s.syncing => "syncing",
        s if !s.state_ok => "refuses",
        s => role(s.role),
    }
}

fn mark(kind: MarkKind) -> &'static str {
    match kind {
        MarkKind::Down => "down",
        MarkKind::Started => "started",
        MarkKind::Paused => "paused",
        MarkKind::Resumed => "resumed",
        MarkKind::Command => "command",
        MarkKind::ElectionStarted => "election",
        MarkKind::Voted => "voted",
        MarkKind::Won => "won",
        MarkKind::Demoted => "demoted",
    }
}
