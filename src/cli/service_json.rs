//! The outages of a run, in the JSON of `run` and `explain`.

use serde::Serialize;

use super::causes::FaultJson;
use super::json::{ms, names, since_formed};
use analysis::{Account, Blame, Episode, why_stuck};
use engine::service::{Outage, Reason, Span};
use engine::world::World;

/// When the service was down. Times are ms since the deployment was formed.
#[derive(Serialize)]
pub(super) struct ServiceJson<'a> {
    /// The longest outage so far, or 0.
    outage_ms: f64,
    /// The sum of all outages.
    downtime_ms: f64,
    /// The outages, in chronological order.
    outages: Vec<OutageJson<'a>>,
    /// The times in which only forks held writes up.
    stalls: Vec<StallJson<'a>>,
    /// The times in which two masters accepted writes to one slot.
    two_masters: Vec<TwoMastersJson<'a>>,
    /// The clients that went without writes for much longer than the servers were down.
    stuck_clients: Vec<StuckJson<'a>>,
}

#[derive(Serialize)]
struct OutageJson<'a> {
    /// When it began.
    from_ms: f64,
    /// When it ended; null if it had not when the run ended.
    to_ms: Option<f64>,
    /// The slots that were affected at any time, as ranges. Outside a cluster, these are all.
    slots: String,
    /// The clients that were affected at any time.
    clients: Vec<&'a str>,
    /// What was wrong with each master, in the order in which it began.
    causes: Vec<CauseJson<'a>>,
}

#[derive(Serialize)]
struct CauseJson<'a> {
    /// The node that was last the master of the slots.
    master: &'a str,
    /// `down`, `frozen`, `busy`, `cut-off`, `resigned`, `paused`, `broken-migration`, `refuses` or
    /// `unannounced`.
    reason: &'static str,
    /// With `refuses`, the code of the error, such as `NOREPLICAS`.
    error: Option<&'static str>,
    /// When it began.
    from_ms: f64,
    /// When it ended; null if it had not when the run ended.
    to_ms: Option<f64>,
    /// The faults and commands that it [needs](run.md#causes).
    faults: Vec<FaultJson<'a>>,
}

#[derive(Serialize)]
struct StallJson<'a> {
    /// When it began.
    from_ms: f64,
    /// When it ended; null if it had not when the run ended.
    to_ms: Option<f64>,
    /// The masters that forked.
    masters: Vec<&'a str>,
}

#[derive(Serialize)]
struct TwoMastersJson<'a> {
    /// When it began.
    from_ms: f64,
    /// When it ended; null if it had not when the run ended.
    to_ms: Option<f64>,
    /// The masters.
    masters: Vec<&'a str>,
    /// For how much of that time clients could reach the one that had been replaced.
    in_reach_ms: f64,
}

#[derive(Serialize)]
struct StuckJson<'a> {
    /// The client.
    client: &'a str,
    /// When the gap began in which it was stuck.
    from_ms: f64,
    /// When that gap ended; null if it had not when the run ended.
    to_ms: Option<f64>,
    /// For how much of it its writes failed or waited, although the servers accepted writes.
    own_part_ms: f64,
    /// What the client met, as a sentence. `explain` finds the settings that would have helped.
    why: String,
}

impl ServiceJson<'_> {
    /// Must be called in English.
    pub fn of<'a>(w: &'a World, account: &Account, blame: &Blame) -> ServiceJson<'a> {
        let availability = &account.availability;
        let mut two_masters = Vec::new();
        for time in &availability.two_masters {
            let (from_ms, to_ms) = ends(w, time.span);
            let masters = names(w, &time.masters);
            two_masters.push(TwoMastersJson {
                from_ms,
                to_ms,
                masters,
                in_reach_ms: ms(time.in_reach),
            });
        }
        let mut stuck_clients = Vec::new();
        for stuck in &account.stuck {
            let (from_ms, to_ms) = ends(w, stuck.span);
            stuck_clients.push(StuckJson {
                client: w.names.host_name(stuck.client),
                from_ms,
                to_ms,
                own_part_ms: ms(stuck.own_part),
                why: why_stuck(w, &[stuck.client], stuck.setback),
            });
        }
        ServiceJson {
            outage_ms: availability.longest_outage().map_or(0.0, |outage| ms(outage.span.length())),
            downtime_ms: ms(availability.downtime()),
            outages: availability
                .outages
                .iter()
                .map(|outage| outage_json(w, outage, blame))
                .collect(),
            stalls: availability.stalls.iter().map(|stall| stall_json(w, stall)).collect(),
            two_masters,
            stuck_clients,
        }
    }
}

fn stall_json<'a>(w: &'a World, stall: &Outage) -> StallJson<'a> {
    let (from_ms, to_ms) = ends(w, stall.span);
    let masters = names(w, stall.causes.iter().map(|(cause, _)| &cause.master));
    StallJson { from_ms, to_ms, masters }
}

fn outage_json<'a>(w: &'a World, outage: &Outage, blame: &Blame) -> OutageJson<'a> {
    let mut causes = Vec::new();
    for &(cause, span) in &outage.causes {
        let (from_ms, to_ms) = ends(w, span);
        let (reason, error) = match cause.reason {
            Reason::Down => ("down", None),
            Reason::Frozen => ("frozen", None),
            Reason::Busy => ("busy", None),
            Reason::CutOff => ("cut-off", None),
            Reason::Resigned => ("resigned", None),
            Reason::Paused => ("paused", None),
            Reason::BrokenMigration => ("broken-migration", None),
            Reason::Refuses(refusal) => ("refuses", refusal.code()),
            Reason::Unannounced => ("unannounced", None),
        };
        let master = w.names.host_name(cause.master);
        let faults = FaultJson::all(w, blame.of(Episode::outage(w, cause, span)));
        causes.push(CauseJson { master, reason, error, from_ms, to_ms, faults });
    }
    let (from_ms, to_ms) = ends(w, outage.span);
    let slots = outage.slots.to_string();
    OutageJson { from_ms, to_ms, slots, clients: names(w, outage.clients.keys()), causes }
}

fn ends(w: &World, span: Span) -> (f64, Option<f64>) {
    (since_formed(w, span.from), span.is_over.then(|| since_formed(w, span.to)))
}
