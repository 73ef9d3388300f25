//! What must be true of every account, at every moment of its run.

use analysis::{Account, AccountReader};
use engine::base::{Dur, Rng, SimTime};
use engine::check::ledger::LossCourse;
use engine::check::{self, Run, Script};
use engine::redis::tools::clients::Client;
use engine::rerun::readiness::{Aftermath, readiness_without};
use engine::rerun::{Budget, OneByOne};
use engine::service::{MIN_OUTAGE, Outage, Reason, Refusal};
use engine::trace::{Event, Fact, HostId, Level};
use engine::world::World;
use engine::world::plan::Action;
use engine::world::probe::stances::Role;
use engine::world::readings::Period;

use super::scenarios::Subject;

/// How often the account of each run is read.
const MOMENTS: u64 = 24;

/// Follows a run, and returns the laws that its account breaks.
pub fn violations(subject: &Subject) -> Vec<String> {
    let scenario = &subject.scenario;
    let mut rng = Rng::named(0, &subject.name);
    let length = scenario.script.over();
    let mut moments = Vec::from_iter((1..MOMENTS).map(|_| Dur(rng.below64(length.0 + 1))));
    moments.push(length);
    moments.sort();
    let early_end = moments[rng.below64(MOMENTS) as usize];

    let mut run = Run::new(&scenario.plan, scenario.seed, Level::Notice);
    let mut reader = AccountReader::default();
    let mut before = Account::default();
    let mut events_seen = 0;
    let mut all = Vec::new();
    for moment in moments {
        run.advance(&scenario.script, moment);
        let w = &run.world;
        let account = reader.read(w, Some(run.book()));
        let mut mistakes = Vec::new();
        if account != Account::of(w, Some(run.book())) {
            mistakes.push("reading in parts differs from reading at once".into());
        }
        if moment == early_end && w.formed_at.is_some() {
            let script = Script { end: moment, ..Script::default() };
            let short = check::run(&scenario.plan, &script, scenario.seed, Level::Notice);
            if account != Account::of_run(&short) {
                mistakes.push("a run that ends now has another account".into());
            }
        }
        mistakes.extend(requests_without_one_fate(w, &account));
        mistakes.extend(fallen_figures(&before, &account, &w.trace.events[events_seen..]));
        mistakes.extend(parts_that_do_not_add_up(w, &account));
        mistakes.extend(gaps_shorter_than_outages(w, &account));
        all.extend(mistakes.iter().map(|mistake| format!("at {moment}, {mistake}")));
        events_seen = w.trace.events.len();
        before = account;
    }
    all
}

fn requests_without_one_fate(w: &World, account: &Account) -> Vec<String> {
    let mut mistakes = Vec::new();
    for client in &account.writes.clients {
        let it = &client.ledger;
        let has_one_fate = it.sent == it.acked + it.refused + it.unknown + it.pending;
        if !has_one_fate || it.acked != it.kept + it.lost + it.unserved {
            mistakes.push(format!("the requests do not add up: {it:?}"));
        }
    }
    // The chart of requests counts them as they end.
    if let Some(readings) = w.readings() {
        let drawn = Period::joined(&readings.periods);
        let requests = account.writes.sum(|client| client.is_app);
        if (drawn.succeeded, drawn.failed) != (requests.succeeded(), requests.failed()) {
            mistakes.push(format!("the chart has {drawn:?}, and the account {requests:?}"));
        }
    }
    mistakes
}

/// Returns the figures that only grow. An interruption that may yet end as latency is left out.
fn growing_figures(account: &Account) -> Vec<(String, u64)> {
    let outages = account.availability.outages.iter().map(|outage| outage.span.length());
    let outages = Vec::from_iter(outages.filter(|&length| length >= MIN_OUTAGE));
    let mut figures = vec![
        ("outages".to_string(), outages.len() as u64),
        ("downtime".into(), outages.iter().map(|length| length.0).sum()),
        ("failovers".into(), account.failovers.counts().won as u64),
        ("elections".into(), account.failovers.counts().elections as u64),
        ("syncs".into(), account.syncs.attempts.len() as u64),
    ];
    for client in &account.writes.clients {
        let it = &client.ledger;
        let own = [
            ("sent", it.sent),
            ("acknowledged", it.acked),
            ("refused", it.refused),
            ("unknown", it.unknown),
            ("dropped", it.dropped),
            ("reads", it.reads),
            ("failed reads", it.failed_reads),
            ("longest gap", client.gap_length().unwrap_or_default().0),
        ];
        figures.extend(own.map(|(name, value)| (format!("{name} of {:?}", client.host), value)));
    }
    figures
}

fn fallen_figures(before: &Account, now: &Account, events: &[Event]) -> Vec<String> {
    let mut pairs = Vec::from_iter(growing_figures(before).into_iter().zip(growing_figures(now)));
    let may_bring_data_back = |event: &Event| {
        let is_new_master =
            matches!(event.fact, Fact::Promoted { .. } | Fact::MasterModeEnabled { .. });
        is_new_master || matches!(event.fact, Fact::Ready { .. } | Fact::SlotsMoved { .. })
    };
    if before.service.writers == now.service.writers && !events.iter().any(may_bring_data_back) {
        let lost = |account: &Account| ("lost writes".to_string(), account.writes.lost());
        pairs.push((lost(before), lost(now)));
    }
    pairs.retain(|((_, old), (_, new))| new < old);
    pairs.iter().map(|((name, old), (_, new))| format!("{name} fell from {old} to {new}")).collect()
}

fn parts_that_do_not_add_up(w: &World, account: &Account) -> Vec<String> {
    let mut mistakes = Vec::new();
    let writes = &account.writes;
    let groups = writes.loss_groups(w);
    let in_groups: u64 = groups.iter().map(|group| group.count).sum();
    let of_clients: u64 = groups.iter().filter(|it| !it.is_of_commands).map(|it| it.count).sum();
    let by_cause: u64 = writes.lost_by_cause().values().sum();
    if [in_groups, by_cause] != [writes.lost(); 2] || of_clients != writes.total().lost {
        mistakes.push(format!("{} writes are lost, but the groups are {groups:?}", writes.lost()));
    }
    for failover in account.failovers.won() {
        let phases = failover.milestones.outage_phases();
        let length: u64 = phases.iter().map(|phase| phase.to.since(phase.from).0).sum();
        let (Some(first), Some(last)) = (phases.first(), phases.last()) else { continue };
        let is_whole = Some(first.from) == failover.milestones.outage_start()
            && Some(last.to) >= failover.milestones.promoted;
        if !is_whole || length != last.to.since(first.from).0 {
            mistakes.push(format!("{phases:?} are not the whole of {:?}", failover.milestones));
        }
    }
    // The times come from the clients' own lists of acknowledgements.
    if let Some(group) = groups.iter().find(|group| group.ack_times().is_none()) {
        mistakes.push(format!("the acknowledged writes do not match the count of {group:?}"));
    }
    mistakes
}

fn gaps_shorter_than_outages(w: &World, account: &Account) -> Vec<String> {
    // A reply that is under way when the outage begins still arrives.
    let mut slack = MIN_OUTAGE + w.plan.network.latency_zones.max();
    for (_, step) in w.step_times() {
        if let Action::Slow { extra, .. } = step.action {
            slack += extra;
        }
    }
    let mut mistakes = Vec::new();
    for client in &account.writes.clients {
        let Some(gap) = client.gap_length() else { continue };
        // A master that has been replaced, and still accepts writes, hides the outage from them.
        let mut own = account.writes.losses.iter().filter(|lost| lost.client == Some(client.host));
        if own.any(|lost| matches!(lost.loss.course, LossCourse::Stray { .. })) {
            continue;
        }
        for outage in &account.availability.outages {
            let down = longest_time_down(w, account, outage, client.host);
            if gap + slack < down {
                let name = w.names.host_name(client.host);
                mistakes
                    .push(format!("{name} has a gap of {gap}, but a shard was down for {down}"));
            }
        }
    }
    mistakes
}

/// Returns for how long one master, to whose slots a client writes, has served none of them.
fn longest_time_down(w: &World, account: &Account, outage: &Outage, client: HostId) -> Dur {
    let Some(affected) = outage.clients.get(&client) else { return Dur::ZERO };
    let mut longest = Dur::ZERO;
    for (cause, span) in &outage.causes {
        let is_for_all = match cause.reason {
            Reason::CutOff => {
                outage.out_of_reach.get(&client).is_some_and(|it| it.contains(&cause.master))
            }
            Reason::BrokenMigration | Reason::Resigned => false,
            _ => true,
        };
        if is_for_all && writes_to(w, client, cause.master, span.from) {
            // After a failover, the cause may linger for a single slot that was being moved.
            let failovers =
                account.failovers.won().into_iter().filter(|it| it.is_about(cause.master));
            let mut promotions = failovers.filter_map(|it| it.milestones.promoted);
            let replaced = promotions.find(|&at| at > span.from).unwrap_or(SimTime::MAX);
            longest = longest.max(span.overlap(affected.from, affected.to.min(replaced)));
        }
    }
    longest
}

/// Returns whether a client follows failovers, and has keys in the slots that a master last had.
fn writes_to(w: &World, client: HostId, master: HostId, at: SimTime) -> bool {
    let Some(app) = w.client(client).and_then(Client::app) else {
        return w.sentinel_client(client).is_some();
    };
    let before = w.stances.since(master, SimTime::ZERO).take_while(|(since, _)| *since <= at);
    let claims = before.filter_map(|(_, stance)| match &stance.role {
        Role::Master(master) => master.slots,
        _ => None,
    });
    let claim = claims.last();
    app.slots().any(|slot| claim.is_none_or(|claim| w.names.slots(claim).contains(slot)))
}

/// Returns the harms that the account of a healthy run claims.
pub fn false_alarms(subject: &Subject) -> Vec<String> {
    let scenario = &subject.scenario;
    let script = Script { end: Dur::secs(8), ..Script::default() };
    let run = check::run(&scenario.plan, &script, scenario.seed, Level::Notice);
    let account = Account::of_run(&run);
    let mut alarms = Vec::new();
    if !account.availability.outages.is_empty() || !account.stuck.is_empty() {
        alarms.push(format!("{:?}, {:?}", account.availability.outages, account.stuck));
    }
    if account.writes.lost() + account.writes.lost_keys() > 0 || account.writes.acked() == 0 {
        alarms.push(format!("{:?}", account.writes));
    }
    let masters = Vec::from_iter(account.service.writers.iter().map(|&master| vec![master]));
    let found = readiness_without(&run.world, &masters, &mut Budget::new(u64::MAX, &OneByOne));
    for (master, aftermath) in masters.iter().zip(found) {
        let Aftermath { readiness, reason } = aftermath.expect("there is no budget");
        // With min-replicas-to-write, the only replica does take over, and then lacks one itself.
        if readiness.is_fatal() && reason != Some(Reason::Refuses(Refusal::TooFewReplicas)) {
            alarms.push(format!("{master:?} cannot fail over: {readiness:?}, {reason:?}"));
        }
    }
    alarms
}
