//! Compares the periods that `ingest` reports with the true outages of a run. It may not omit one
//! that the logs show, or invent one.

use engine::base::{Dur, Id as _, SimTime};
use engine::service::{Availability, Cause, Outage, Reason, Refusal, Span};
use engine::trace::{Fact, HostId, NodeId, read};
use engine::world::journal::FaultKind;
use engine::world::{World, plan::Formation};
use serde_json::Value;

use crate::operate::ingest::broken::log_lines;

const MIN_OUTAGE: Dur = Dur::secs(3);
/// Replicas and sentinels try once a second, so a period may lack this much of the logged time.
const MAX_SHORTFALL: Dur = Dur::ms(2500);
/// A line and the change that it reports may be this far apart.
const LATENCY: Dur = Dur::ms(250);

/// The lines with which a master says that it takes no writes.
const OWN_SIGNS: [&str; 6] = [
    "User requested shutdown",
    "Running mode=",
    "Cluster state changed: fail",
    "Error writing to the AOF file",
    "Manual failover requested",
    "FAILOVER requested",
];

struct Reported {
    from: SimTime,
    to: SimTime,
    at_most: Option<Dur>,
    /// Whether it only says that a replaced master refused commands.
    is_cut_off: bool,
}

pub struct OutageJudge<'a> {
    world: &'a World,
    availability: Availability,
    reported: Vec<Reported>,
}

impl<'a> OutageJudge<'a> {
    /// Returns `None` if the clocks of the machines differ, because times then mean little.
    pub fn new(world: &'a World, report: &Value) -> Option<OutageJudge<'a>> {
        let epoch = world.plan.epoch_us;
        if world.trace.events.iter().any(|it| it.clock.abs_diff(epoch + it.at.0) > LATENCY.0 / 5) {
            return None;
        }
        let time = |value: &Value| {
            SimTime(read::clock(value.as_str().expect("a text")).expect("a time") - epoch)
        };
        let mut reported = Vec::new();
        for period in report["periods"].as_array().into_iter().flatten() {
            // No log mentions slots, so the loss of a master without any counts too.
            let name = period["masters"][0].as_str().unwrap_or_default();
            if period["kind"] != "two-masters" && !has_never_had_slots(world, name) {
                let at_most = period["at_most_ms"].as_f64().map(|ms| Dur::ms(ms as u64));
                reported.push(Reported {
                    from: time(&period["from"]),
                    to: time(&period["to"]),
                    at_most,
                    is_cut_off: period["kind"] == "cut-off",
                });
            }
        }
        Some(OutageJudge { world, availability: Availability::of(world), reported })
    }

    /// Returns the outages whose start and end are in the logs, and that the report lacks.
    pub fn omissions(&self) -> Vec<String> {
        let mut omissions = Vec::new();
        for logged in self.logged_outages() {
            let parts = self.reported.iter().map(|it| logged.overlap(it.from, it.to));
            let told = parts.fold(Dur::ZERO, |sum, part| sum + part);
            let is_missing = told == Dur::ZERO && logged.length() * 2 > MAX_SHORTFALL;
            if is_missing || told + MAX_SHORTFALL < logged.length() {
                let Span { from, to, .. } = logged;
                omissions.push(format!("it has {told} of the outage from {from:?} to {to:?}"));
            }
        }
        omissions
    }

    /// Returns the times from the first line about a cause of an outage to the end of that cause.
    pub fn logged_outages(&self) -> Vec<Span> {
        let lines = log_lines(self.world);
        let mut spans = Vec::new();
        for outage in &self.availability.outages {
            if !outage.span.is_over || outage.span.length() < MIN_OUTAGE {
                continue;
            }
            for &(cause, span) in outage.causes.iter().filter(|(cause, _)| is_logged(cause.reason))
            {
                let first = lines.iter().find_map(|(host, line)| {
                    let at = SimTime(line.clock - self.world.plan.epoch_us);
                    let is_within = span.from <= at + LATENCY && at < span.to;
                    (is_within && self.shows(cause, *host, &line.text)).then_some(at)
                });
                // After a failover, only clients behind a broken link miss the old master.
                let mut promotions = self.world.trace.events.iter().filter(|event| {
                    matches!(event.fact, Fact::Promoted { .. } | Fact::MasterModeEnabled { .. })
                });
                let is_hidden = cause.reason.is_absence() && !outage.out_of_reach.is_empty();
                let promotion =
                    promotions.find(|it| is_hidden && span.from <= it.at && it.at < span.to);
                let to = promotion.map_or(span.to, |event| event.at);
                spans.extend(first.map(|from| Span { from, to, ..span }));
            }
        }
        spans
    }

    /// Returns whether a line of `host` shows this cause.
    fn shows(&self, cause: Cause, host: HostId, text: &str) -> bool {
        let world = self.world;
        let master = &world.plan.nodes[cause.master.index()];
        let is_verdict = match text.strip_prefix("Marking node ") {
            Some(rest) => {
                let ids = (0..world.names.node_count()).map(NodeId::new);
                let mut own = ids.filter(|&id| world.names.owner(id) == Some(cause.master));
                own.any(|id| rest.starts_with(&world.names.node_name(id).to_string()))
            }
            None => text.starts_with("+odown") && text.contains(&format!(" {} ", master.conf.port)),
        };
        host == cause.master && OWN_SIGNS.iter().any(|sign| text.starts_with(sign))
            || cause.reason == Reason::Down && text.ends_with("SYNC: Connection refused")
            || cause.reason.is_absence() && is_verdict
    }

    /// Returns the periods in which writes did not fail, or whose upper bound is too low.
    pub fn false_bounds(&self) -> Vec<String> {
        let mut mistakes = Vec::new();
        for &Reported { from, to, at_most, is_cut_off } in &self.reported {
            let outages = self.availability.outages.iter().chain(&self.availability.stalls);
            let mut spans = Vec::from_iter(outages.map(|it| (it.span.from, it.span.to)));
            // No log shows on which side of a broken link the clients are.
            let faults = self.world.journal.during(from, to);
            let cuts = faults.filter(|it| matches!(it.kind, FaultKind::Cut | FaultKind::Delay));
            let cuts = Vec::from_iter(cuts.map(|it| (it.from, it.until)));
            spans.extend(&cuts);
            let invented = uncovered(from, to, spans);
            if invented > LATENCY && (!is_cut_off || cuts.is_empty()) {
                mistakes.push(format!("writes worked for {invented} from {from:?} to {to:?}"));
            }
            let real = self
                .availability
                .outages
                .iter()
                .find(|it| it.span.from <= to && from <= it.span.to);
            if let Some((most, real)) = at_most.zip(real.and_then(logged_length))
                && most < real
                && cuts.is_empty()
            {
                mistakes.push(format!("the outage at {from:?} lasted {real}, not at most {most}"));
            }
        }
        mistakes
    }
}

fn has_never_had_slots(world: &World, name: &str) -> bool {
    let position = world.plan.nodes.iter().position(|node| node.name == name);
    position.is_some_and(|node| {
        matches!(&world.plan.formation, Formation::Seats(all) if all.get(node).is_some_and(|it| it.master.is_none() && it.slots.is_empty()))
    })
}

fn is_logged(reason: Reason) -> bool {
    use Refusal::{ClusterDown, DiskError, Loading};
    reason.is_absence()
        || matches!(reason, Reason::Paused | Reason::Refuses(ClusterDown | DiskError | Loading))
}

/// Returns the length of an outage, if it has only causes that servers log.
fn logged_length(outage: &Outage) -> Option<Dur> {
    let is_plain = |cause: &Cause| is_logged(cause.reason) || cause.reason == Reason::Unannounced;
    outage.causes.iter().all(|(cause, _)| is_plain(cause)).then(|| outage.span.length())
}

/// Returns how much of the time from `from` to `to` is in none of the spans.
fn uncovered(from: SimTime, to: SimTime, mut spans: Vec<(SimTime, SimTime)>) -> Dur {
    spans.sort();
    let mut reached = from;
    let mut free = Dur::ZERO;
    for (start, end) in spans {
        free += start.min(to).since(reached);
        reached = reached.max(end);
    }
    free + to.since(reached)
}
