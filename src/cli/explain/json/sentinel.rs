//! The attempts of sentinels, and which hosts can fail without blocking a failover.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{PhaseJson, ms};
use analysis::sentinel::{self, Attempt, Clock, Placement, Row, Vote, placements_now};
use analysis::{DEFAULT_BUDGET, Failovers, Recap, TracedRun};
use engine::base::Dur;
use engine::rerun::{Budget, OneByOne};
use engine::trace::text::headline;
use engine::trace::thought::Eligible;
use engine::world::World;

#[derive(Serialize)]
pub(super) struct SentinelJson<'a> {
    /// Each attempt of a sentinel to fail a master over, by time.
    attempts: Vec<AttemptJson<'a>>,
    /// What the placement of the sentinels can bear, for each monitored master.
    placements: Vec<PlacementJson>,
}

#[derive(Serialize)]
struct AttemptJson<'a> {
    /// The name of the monitored master.
    group: String,
    /// The sentinel that tries.
    by: &'a str,
    /// The epoch in which it tries.
    epoch: u64,
    /// Asked for with SENTINEL FAILOVER: no votes are needed.
    manual: bool,
    /// The master that is to be replaced, by its address.
    master: String,
    /// The fault or the command that began it.
    cause: Option<String>,
    /// When the sentinel began to try.
    began: f64,
    /// When the attempt was over.
    ended: f64,
    /// `promoted`, `not-elected`, `no-good-slave`, `slave-timeout`, `superseded`, `died` or
    /// `unfinished`.
    outcome: &'static str,
    /// The same as a sentence.
    result: String,
    /// Where the time went, in order.
    phases: Vec<PhaseJson>,
    /// How each sentinel voted.
    votes: Vec<VoteJson<'a>>,
    /// The replicas when one was chosen, the chosen one first.
    replicas: Vec<ReplicaJson>,
    /// The time limits that were running.
    clocks: Vec<ClockJson<'a>>,
    /// The time until the first write or, without one, until the promotion; null if the attempt
    /// failed.
    outage: Option<f64>,
    /// What makes this attempt differ from the usual one, in sentences.
    seen_here: Vec<String>,
}

#[derive(Serialize)]
struct VoteJson<'a> {
    /// The sentinel that was asked.
    of: &'a str,
    /// When it decided, if it did.
    at: Option<f64>,
    /// Whether the candidate got its vote.
    granted: bool,
    /// When the candidate heard of it.
    heard: Option<f64>,
    /// Why, or whom it voted for instead.
    why: String,
}

#[derive(Serialize)]
struct ReplicaJson {
    /// HOST:PORT.
    address: String,
    /// Its replica-priority.
    priority: i64,
    /// Up to where it has the master's data, in bytes of the stream.
    offset: u64,
    /// The first digits of its run id, if it is known.
    runid: String,
    /// Why it could not be chosen.
    not_possible: Option<String>,
}

#[derive(Serialize)]
struct ClockJson<'a> {
    /// Whose limit it is.
    host: &'a str,
    /// Redis's name of the setting or constant.
    name: &'static str,
    /// Its beginning.
    from: f64,
    /// When it would strike.
    due: f64,
    /// When it struck or was not needed any more.
    ended: f64,
    /// Whether it ran out.
    struck: bool,
    /// What its end meant.
    what: String,
}

#[derive(Serialize)]
struct PlacementJson {
    /// The name of the monitored master.
    group: String,
    /// How many sentinels are known to watch it, those that are gone counted too.
    sentinels: usize,
    /// Addresses of sentinels that others remember and that are not there; they count.
    gone: Vec<String>,
    /// How many must say that the master is down.
    quorum: usize,
    /// Votes that a leader needs.
    votes_needed: usize,
    /// The servers and sentinels on each host, by the name of the host.
    hosts: BTreeMap<String, Vec<String>>,
    /// What is left after hosts are lost.
    rows: Vec<LostHostsJson>,
}

#[derive(Serialize)]
struct LostHostsJson {
    /// The hosts that are lost.
    lost: Vec<String>,
    /// Running sentinels on the other hosts.
    sentinels_left: usize,
    /// Enough sentinels are left to agree that the master is down.
    detects: bool,
    /// Enough are left to elect one of them.
    authorises: bool,
    /// The master is on a lost host, or is down, paused or cut off.
    master_lost: bool,
    /// Replicas on the other hosts that run, can be reached and may be promoted.
    replicas_left: usize,
    /// What it comes to, in a sentence.
    verdict: &'static str,
}

impl<'a> SentinelJson<'a> {
    pub fn of(w: &'a World, failovers: &Failovers) -> Self {
        let mut attempts = Vec::new();
        for (attempt, recap) in sentinel::analyse(TracedRun::of(w), failovers) {
            attempts.push(AttemptJson::of(&attempt, &recap, w));
        }
        let mut budget = Budget::new(DEFAULT_BUDGET, &OneByOne);
        let mut placements = Vec::new();
        for placement in placements_now(w) {
            placements.push(PlacementJson::of(w, placement, &mut budget));
        }
        SentinelJson { attempts, placements }
    }
}

impl<'a> AttemptJson<'a> {
    fn of(attempt: &Attempt, recap: &Recap, w: &'a World) -> Self {
        let at = |time| ms(attempt.since(time));
        let cause = attempt.injected.and_then(|id| w.trace.get(id)).map(|event| {
            format!("{} {}", w.names.host_name(event.host), headline(&event.fact, &w.names))
        });
        AttemptJson {
            group: attempt.group.clone(),
            by: w.names.host_name(attempt.by),
            epoch: attempt.epoch,
            manual: attempt.manual,
            master: attempt.master.clone(),
            cause,
            began: at(attempt.began),
            ended: at(attempt.ended),
            outcome: attempt.outcome.word(),
            result: attempt.outcome.text(),
            phases: attempt.phases.iter().map(|phase| PhaseJson::of(phase, true, at)).collect(),
            votes: attempt.votes.iter().map(|vote| VoteJson::of(vote, attempt, w)).collect(),
            replicas: attempt.choice.iter().map(ReplicaJson::of).collect(),
            clocks: attempt.clocks.iter().map(|clock| ClockJson::of(clock, attempt, w)).collect(),
            outage: recap.milestones.outage().map(|Dur(us)| ms(us as i64)),
            seen_here: attempt.mechanisms.clone(),
        }
    }
}

impl<'a> VoteJson<'a> {
    fn of(vote: &Vote, attempt: &Attempt, w: &'a World) -> Self {
        VoteJson {
            of: w.names.host_name(vote.of),
            at: vote.at.map(|time| ms(attempt.since(time))),
            granted: vote.granted,
            heard: vote.heard.map(|time| ms(attempt.since(time))),
            why: vote.why.clone(),
        }
    }
}

impl ReplicaJson {
    fn of(replica: &Eligible) -> ReplicaJson {
        ReplicaJson {
            address: format!("{}:{}", replica.at.address(), replica.at.port),
            priority: replica.priority,
            offset: replica.offset,
            runid: replica.runid.to_string(),
            not_possible: replica.unfit.map(|unfit| unfit.text().into()),
        }
    }
}

impl<'a> ClockJson<'a> {
    fn of(clock: &Clock, attempt: &Attempt, w: &'a World) -> Self {
        ClockJson {
            host: w.names.host_name(clock.host),
            name: clock.name,
            from: ms(attempt.since(clock.from)),
            due: ms(attempt.since(clock.due)),
            ended: ms(attempt.since(clock.ended)),
            struck: clock.struck(),
            what: clock.what.clone(),
        }
    }
}

impl PlacementJson {
    fn of(w: &World, placement: Placement, budget: &mut Budget<'_>) -> PlacementJson {
        let mut rows = Vec::new();
        for row in &placement.rows {
            rows.push(LostHostsJson::of(row.clone(), placement.verdict(w, row, budget)));
        }
        PlacementJson {
            group: placement.group,
            sentinels: placement.sentinels,
            gone: placement.gone,
            quorum: placement.quorum,
            votes_needed: placement.needed,
            hosts: placement.hosts.into_iter().collect(),
            rows,
        }
    }
}

impl LostHostsJson {
    fn of(row: Row, verdict: &'static str) -> LostHostsJson {
        LostHostsJson {
            verdict,
            lost: row.lost,
            sentinels_left: row.sentinels_left,
            detects: row.detects,
            authorises: row.authorises,
            master_lost: row.master_lost,
            replicas_left: row.replicas_left,
        }
    }
}
