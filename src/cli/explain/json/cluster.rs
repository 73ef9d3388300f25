//! The failovers of a cluster, and its masters that nobody replaced.

use serde::Serialize;

use super::{PhaseJson, ms};
use analysis::{Account, Ballot, ChainLink, Failover, Lost, Recap, mechanisms};
use engine::service::Service;
use engine::trace::text::{denied, headline};
use engine::world::World;

#[derive(Serialize)]
pub(super) struct ClusterJson<'a> {
    /// By time.
    failovers: Vec<FailoverJson<'a>>,
    /// Outages that last until the end of the run, although no replica tried to take over.
    unserved: Vec<UnservedJson>,
}

#[derive(Serialize)]
struct FailoverJson<'a> {
    /// The master whose slots were to be taken.
    victim: &'a str,
    /// The replica that took them; null if none did.
    winner: Option<&'a str>,
    /// Without a winner: what stood in the way, then the simulated forecast and plan, in sentences.
    hindrances: Vec<String>,
    /// Where the time went, in order.
    phases: Vec<PhaseJson>,
    /// From the fault to the first write that the winner took, each event caused by the one before.
    chain: Vec<ChainLinkJson<'a>>,
    /// The elections, by time.
    ballots: Vec<BallotJson<'a>>,
    /// Why each other replica did not win, in sentences.
    losers: Vec<String>,
    /// The length of the outage that it explains, or 0; null if clients could not write again.
    outage: Option<f64>,
    /// The known mechanisms that the failover shows, in sentences.
    seen_here: Vec<String>,
}

#[derive(Serialize)]
struct ChainLinkJson<'a> {
    /// Its time.
    at: f64,
    /// Where it happened.
    host: &'a str,
    /// The event in words.
    what: String,
    /// The rule behind it, if there is more to say.
    why: Option<String>,
}

#[derive(Serialize)]
struct BallotJson<'a> {
    /// The replica that asks for votes.
    candidate: &'a str,
    /// The epoch in which it asks.
    epoch: u64,
    /// When it asks.
    started: f64,
    /// Whether a majority voted for it.
    won: bool,
    /// The masters that voted for it.
    granted: Vec<GrantJson<'a>>,
    /// The masters that refused.
    denied: Vec<DenialJson<'a>>,
    /// The masters that said nothing.
    silent: Vec<&'a str>,
}

#[derive(Serialize)]
struct GrantJson<'a> {
    /// The master.
    by: &'a str,
    /// When it voted.
    at: f64,
}

#[derive(Serialize)]
struct DenialJson<'a> {
    /// The master.
    by: &'a str,
    /// When it refused.
    at: f64,
    /// Why.
    why: String,
}

#[derive(Serialize)]
struct UnservedJson {
    /// The masters that do not serve their slots.
    masters: Vec<String>,
    /// The reasons, then the simulated forecast and plan, in sentences.
    hindrances: Vec<String>,
}

impl<'a> ClusterJson<'a> {
    /// `outlook` is the simulated forecast and plan, in sentences.
    pub fn of(w: &'a World, account: &Account, outlook: &[String]) -> Self {
        let (failovers, recaps): (Vec<Failover>, Vec<Recap>) =
            analysis::analyse(w, &account.failovers).into_iter().unzip();
        let mut json = ClusterJson { failovers: Vec::new(), unserved: Vec::new() };
        for (failover, mut recap) in failovers.iter().zip(recaps) {
            recap.link_to(w, &account.availability);
            json.failovers.push(FailoverJson::of(failover, &recap, w, outlook));
        }
        let is_told = |name: &String| {
            failovers.iter().any(|it| it.winner.is_none() && w.host(name) == Some(it.victim))
        };
        for mut lost in Lost::all(w, &Service::of(w)) {
            lost.masters.retain(|name| !is_told(name));
            if lost.masters.is_empty() {
                continue;
            }
            let hindrances = [&lost.causes, outlook].concat();
            json.unserved.push(UnservedJson { masters: lost.masters, hindrances });
        }
        json
    }
}

impl<'a> FailoverJson<'a> {
    fn of(failover: &Failover, recap: &Recap, w: &'a World, outlook: &[String]) -> Self {
        let at = |time| ms(failover.since(time));
        let chain = failover.chain_links(w).into_iter();
        FailoverJson {
            victim: w.names.host_name(failover.victim),
            winner: failover.winner.map(|host| w.names.host_name(host)),
            hindrances: hindrances(failover, w, outlook),
            phases: failover.phases.iter().map(|phase| PhaseJson::of(phase, false, at)).collect(),
            chain: chain.map(|link| ChainLinkJson::of(link, failover, w)).collect(),
            ballots: failover.ballots.iter().map(|b| BallotJson::of(b, failover, w)).collect(),
            losers: failover.losers.iter().map(|loser| loser.text(&w.names)).collect(),
            outage: outage(recap),
            seen_here: mechanisms(w, failover),
        }
    }
}

impl<'a> ChainLinkJson<'a> {
    fn of(ChainLink { event, why }: ChainLink<'_>, failover: &Failover, w: &'a World) -> Self {
        ChainLinkJson {
            at: ms(failover.since(event.at)),
            host: w.names.host_name(event.host),
            what: headline(&event.fact, &w.names),
            why,
        }
    }
}

impl<'a> BallotJson<'a> {
    fn of(ballot: &Ballot, failover: &Failover, w: &'a World) -> Self {
        let mut json = BallotJson {
            candidate: w.names.host_name(ballot.candidate),
            epoch: ballot.epoch,
            started: ms(failover.since(ballot.started)),
            won: ballot.won,
            granted: Vec::new(),
            denied: Vec::new(),
            silent: ballot.silent.iter().map(|&host| w.names.host_name(host)).collect(),
        };
        for &(host, at) in &ballot.granted {
            json.granted
                .push(GrantJson { by: w.names.host_name(host), at: ms(failover.since(at)) });
        }
        for refusal in &ballot.denied {
            json.denied.push(DenialJson {
                by: w.names.host_name(refusal.by),
                at: ms(failover.since(refusal.at)),
                why: denied(&refusal.why),
            });
        }
        json
    }
}

/// Returns the outage that a failover explains: 0 if there was none, and nothing if it is not over.
fn outage(recap: &Recap) -> Option<f64> {
    match recap.outage {
        Some(outage) => outage.is_over.then(|| ms(outage.length().0 as i64)),
        None => recap.successor.is_some().then_some(0.0),
    }
}

/// Returns why the master was not replaced and the `outlook`, or nothing if it was replaced.
fn hindrances(failover: &Failover, w: &World, outlook: &[String]) -> Vec<String> {
    if failover.winner.is_some() {
        return Vec::new();
    }
    match analysis::lost_master(w, failover.victim, Some(failover.victim_node)) {
        Some(lost) => [&lost.reasons(), outlook].concat(),
        None if failover.milestones.is_planned() => vec!["the command was not completed".into()],
        None => vec!["it is back when the run ends".into()],
    }
}
