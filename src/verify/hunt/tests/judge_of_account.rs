//! Checks the account of the service from outside: at random moments, a copy of the world gets a
//! real SET for a slot at every node that a place can reach. Only [`disagreement`] and
//! [`check_history`] look at the account.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use rayon::prelude::*;

use crate::hunt::Hunt;
use engine::base::{Address, Dur, Rng, SimTime};
use engine::redis::Addr;
use engine::resp::Value;
use engine::service::{Availability, MIN_OUTAGE, RunningAvailability, Service};
use engine::trace::{HostId, Level};
use engine::world::{World, plan::Formation};
use scenario::Scenario;
use slot::{SLOTS, key_slot};
use testkit::sweep;

const MOMENTS: usize = 30;
const ROUND_TRIP: Dur = Dur::ms(1);

/// What the replies show about a slot, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Served,
    /// A master says OK, but no reply shows whether the place knows it.
    Undecided,
    Unserved,
}

#[derive(Debug, Default)]
struct Tally {
    served: usize,
    unserved: usize,
    undecided: usize,
    mistakes: Vec<String>,
}

fn new_key_in(slot: u16) -> String {
    static TAGS: OnceLock<Vec<u32>> = OnceLock::new();
    let tags = TAGS.get_or_init(|| {
        let mut tags = vec![0; usize::from(SLOTS)];
        for tag in 1..200_000 {
            tags[usize::from(key_slot(tag.to_string().as_bytes()))] = tag;
        }
        tags
    });
    let key = format!("{{{}}}judge", tags[usize::from(slot)]);
    assert_eq!(key_slot(key.as_bytes()), slot);
    key
}

fn is_connected(w: &World, from: Option<HostId>, to: HostId) -> bool {
    from.is_none_or(|from| !w.net.is_cut(from, to) && !w.net.is_cut(to, from))
}

fn node_at(w: &World, ip: &str, port: &str) -> Option<HostId> {
    w.host_at(Addr { ip: Address::parse(ip), port: port.parse().ok()? })
}

/// Sends a SET to a node. It has a round trip to reply, because its cron may come first.
fn reply_to_set(copy: &mut World, node: HostId, key: &str) -> Option<Value> {
    copy.leave_blocked_connection(node);
    let earlier = copy.replies.len();
    let reply = copy.ask(node, &["SET", key, "x"]);
    if reply.is_some() || !copy.hosts[node].is_active() {
        return reply;
    }
    let mut later = copy.clone();
    later.run_for(ROUND_TRIP);
    let mut replies = later.replies[earlier..].iter();
    replies.find(|(_, by, ..)| *by == node).map(|(.., reply)| reply.clone())
}

/// Sends a SET to a node, and follows an ASK.
fn says_ok(copy: &mut World, from: Option<HostId>, node: HostId, key: &str) -> bool {
    let Some(reply) = reply_to_set(copy, node, key) else { return false };
    let text = reply.as_str().unwrap_or_default();
    let Some(redirection) = text.strip_prefix("ASK ") else { return text == "OK" };
    let address = redirection.split_once(' ').and_then(|(_, at)| at.rsplit_once(':'));
    let target = address.and_then(|(ip, port)| node_at(copy, ip, port));
    let Some(target) = target.filter(|&target| is_connected(copy, from, target)) else {
        return false;
    };
    copy.ask(target, &["ASKING"]);
    reply_to_set(copy, target, key).is_some_and(|reply| reply.as_str() == Some("OK"))
}

fn masters_that_say_ok(w: &World, from: Option<HostId>, slot: u16) -> BTreeSet<HostId> {
    let mut copy = w.clone();
    let mut masters = BTreeSet::new();
    for (node, server) in w.servers().filter(|&(node, _)| is_connected(w, from, node)) {
        if says_ok(&mut copy, from, node, &new_key_in(slot)) && !server.repl.is_replica() {
            masters.insert(node);
        }
    }
    masters
}

fn masters_that_sentinels_name(w: &World, from: Option<HostId>, group: &str) -> BTreeSet<HostId> {
    let mut copy = w.clone();
    let mut masters = BTreeSet::new();
    for node in w.node_hosts().filter(|&n| w.sentinel(n).is_some() && is_connected(w, from, n)) {
        let reply = copy.ask(node, &["SENTINEL", "get-master-addr-by-name", group]);
        if let Some([ip, port]) = reply.as_ref().and_then(Value::as_array) {
            masters.extend(ip.as_str().zip(port.as_str()).and_then(|(i, p)| node_at(w, i, p)));
        }
    }
    masters
}

fn verdict_at(w: &World, from: Option<HostId>, slot: u16) -> Verdict {
    let willing = masters_that_say_ok(w, from, slot);
    if willing.is_empty() {
        return Verdict::Unserved;
    }
    let monitors = w.plan.nodes.iter().flat_map(|node| &node.sentinel).flat_map(|s| &s.masters);
    let groups = BTreeSet::from_iter(monitors.map(|monitor| &monitor.name));
    let is_named =
        |group: &&String| !masters_that_sentinels_name(w, from, group).is_disjoint(&willing);
    let servers = w.plan.nodes.iter().filter(|node| node.sentinel.is_none());
    let first_masters = servers.filter(|node| node.conf.replicaof.is_none()).count();
    let has_unmonitored_shards = !w.is_cluster() && first_masters > groups.len().max(1);
    if groups.iter().all(is_named) && !has_unmonitored_shards {
        Verdict::Served
    } else {
        Verdict::Undecided
    }
}

fn verdict(w: &World, slot: u16) -> Verdict {
    let clients = w.plan.clients.iter().filter_map(|client| w.host(&client.name));
    if w.net.cuts.is_empty() {
        return verdict_at(w, None, slot);
    }
    if let Some(worst) = clients.map(|client| verdict_at(w, Some(client), slot)).max() {
        return worst;
    }
    // No reply shows which side of a partition counts.
    let all = BTreeSet::from_iter(w.node_hosts().map(|node| verdict_at(w, Some(node), slot)));
    if all.len() == 1 { all.into_iter().next().unwrap() } else { Verdict::Undecided }
}

/// Returns a random slot, one of each of a few masters, and some that are open.
fn slots_to_try(w: &World, rng: &mut Rng) -> BTreeSet<u16> {
    let mut slots = BTreeSet::from([rng.below(SLOTS.into()) as u16]);
    for node in w.node_hosts().take(9) {
        slots.extend(w.claimed(node).and_then(|claimed| claimed.iter().next()));
        slots.extend(w.bus(node).and_then(|bus| bus.migrating_to.keys().next()));
    }
    slots
}

/// Returns whether a node is about to finish some work. That is latency, but `ask` does not wait.
fn is_work_ending(w: &World) -> bool {
    let soon = w.now() + MIN_OUTAGE;
    w.node_hosts().any(|node| (w.now()..soon).contains(&w.hosts[node].busy_until))
}

fn disagreement(w: &World, slot: u16, verdict: Verdict) -> Option<String> {
    let service = Service::of(w);
    let claim = if service.unserved.contains(slot) { Verdict::Unserved } else { Verdict::Served };
    (verdict != Verdict::Undecided && verdict != claim).then(|| {
        let at = Dur(w.since_formed(w.now()) as u64);
        format!("at {at}, slot {slot} is {verdict:?}, but the account has {:?}", service.causes)
    })
}

/// Returns whether a pause is about to end that may be too short for an outage. Such a pause leaves
/// no change in the history.
fn is_in_short_pause(w: &World) -> bool {
    if Service::of(w).is_up() {
        return false;
    }
    let mut later = w.clone();
    while later.now() < w.now() + MIN_OUTAGE {
        later.run_for(ROUND_TRIP);
        if Service::of(&later).is_up() {
            return true;
        }
    }
    false
}

/// Checks that the outages and stalls of the finished run are those moments at which a slot was not
/// served. A very short interruption begins none, and a very short recovery ends none.
fn check_history(w: &World, moments: &[(SimTime, bool)], tally: &mut Tally) {
    let availability = Availability::of(w);
    let changes = Vec::from_iter(w.stances.changes.iter().map(|(at, _)| *at));
    for &(at, was_up) in moments {
        let mut spans =
            availability.outages.iter().chain(&availability.stalls).map(|outage| outage.span);
        let is_in_outage = spans.any(|span| span.from <= at && at < span.to);
        let is_about_to_change =
            changes.iter().any(|change| (at..at + MIN_OUTAGE).contains(change));
        if is_in_outage == was_up && !is_about_to_change {
            tally
                .mistakes
                .push(format!("at {at:?}, up: {was_up}, but in an outage: {is_in_outage}"));
        }
    }
}

fn judge(scenario: &Scenario, seed: u64) -> Tally {
    let mut tally = Tally::default();
    let mut w = World::new(scenario.plan.clone(), seed, Level::Headline);
    if !w.run_until_formed() {
        return tally;
    }
    let formed = w.now();
    let starts_in_service = scenario.plan.formation != Formation::None && Service::of(&w).is_up();
    let length = scenario.script.over();
    let mut rng = Rng::named(seed, "judge");
    let times = BTreeSet::from_iter((0..MOMENTS).map(|_| formed + Dur(rng.below64(length.0))));
    let mut moments = Vec::new();
    let mut running = RunningAvailability::default();
    for at in times {
        w.run_until(at);
        if running.read(&w) != (Service::of(&w), Availability::of(&w)) {
            tally.mistakes.push(format!("at {at:?}, the running account differs from a new one"));
        }
        if is_work_ending(&w) {
            continue;
        }
        for slot in slots_to_try(&w, &mut rng) {
            let verdict = verdict(&w, slot);
            match verdict {
                Verdict::Served => tally.served += 1,
                Verdict::Unserved => tally.unserved += 1,
                Verdict::Undecided => tally.undecided += 1,
            }
            tally.mistakes.extend(disagreement(&w, slot, verdict));
        }
        if !is_in_short_pause(&w) {
            moments.push((at, Service::of(&w).is_up()));
        }
    }
    w.run_until(formed + length + MIN_OUTAGE);
    if starts_in_service {
        check_history(&w, &moments, &mut tally);
    }
    tally
}

/// Judges all runs, and checks that the judge has seen enough of both kinds of moments.
fn assert_agreement(runs: Vec<(String, Scenario, u64)>) {
    let tallies: Vec<Tally> = runs.par_iter().map(|(_, run, seed)| judge(run, *seed)).collect();
    let mut sum = Tally::default();
    for ((name, ..), tally) in runs.iter().zip(tallies) {
        sum.served += tally.served;
        sum.unserved += tally.unserved;
        sum.undecided += tally.undecided;
        sum.mistakes.extend(tally.mistakes.first().map(|mistake| format!("{name}: {mistake}")));
    }
    println!("{} runs: {sum:#?}", runs.len());
    assert!(sum.mistakes.is_empty(), "{:#?}", sum.mistakes);
    assert!(sum.unserved > sum.served / 50 && sum.undecided < sum.served / 10, "{sum:?}");
}

fn pick<'a>(rng: &mut Rng, choices: &[&'a str]) -> &'a str {
    choices[rng.below(choices.len() as u32) as usize]
}

/// Returns a deployment with random settings, and with trouble that `hunt` does not make.
fn random_deployment(seed: u64) -> String {
    let rng = &mut Rng::named(seed, "deployment");
    let version = pick(rng, &["redis-6.2", "redis-7.0", "redis-7.0", "redis-8.8", "valkey-9.1"]);
    let timeout = pick(rng, &["1000", "2000", "3000"]);
    let replicas = pick(rng, &["1", "1", "2"]);
    let setting = pick(
        rng,
        &[
            "save = \"\"",
            "save = \"1 1\"",
            "min-replicas-to-write = 1, min-replicas-max-lag = 2",
            "appendonly = \"yes\"",
            "appendonly = \"yes\", appendfsync = \"always\"",
            "maxmemory = 6000",
            "replica-read-only = \"no\"",
        ],
    );
    let mut text = String::from("title = \"t\"\nend = \"10s\"\n");
    let version = format!("version = \"{version}\"");
    let replication =
        format!("[replication]\n{version}\nreplicas = {replicas}\nconfig = {{ {setting} }}\n");
    text += &match rng.below(5) {
        0 => replication,
        1 | 2 => format!(
            "{replication}[sentinel]\ndown-after-milliseconds = {timeout}\nfailover-timeout = 5000\n"
        ),
        _ => format!(
            "[cluster]\n{version}\nform = \"nodes.conf\"\nreplicas-per-master = {replicas}\nconfig = {{ \
             {setting}, cluster-node-timeout = {timeout}, cluster-require-full-coverage = \"{}\" }}\n",
            pick(rng, &["yes", "no"])
        ),
    };
    for client in 0..rng.below(3) {
        text += &format!("[[client]]\nkind = \"app\"\nname = \"c{client}\"\nrate = 10\n");
    }
    let trouble = pick(
        rng,
        &[
            "say = \"nothing\"",
            "do.command = { node = \"n1\", run = \"CLIENT PAUSE 3000 WRITE\" }",
            "do.command = { node = \"n1\", run = \"CONFIG SET min-replicas-to-write 1\" }",
            "do.command = { node = \"n2\", run = \"REPLICAOF NO ONE\" }",
            "do.command = { node = \"n1\", run = \"FAILOVER\" }",
            "do.command = { node = \"n1\", run = \"SHUTDOWN\" }",
            "do.fill-disk = \"n1\"",
        ],
    );
    text + &format!("[[step]]\nat = \"{}s\"\n{trouble}\n", 1 + rng.below(9))
}

fn random_run(seed: u64) -> Scenario {
    let text = random_deployment(seed);
    let base = scenario::parse("t", &text, "".as_ref()).unwrap_or_else(|e| panic!("{text}{e}"));
    Hunt::new(&base, &[]).expect("some faults apply").scenario(seed)
}

#[test]
fn real_writes_confirm_the_account_under_random_faults_and_settings() {
    let seeds = 1..=sweep::choose(10, 1000);
    assert_agreement(seeds.map(|seed| (format!("seed {seed}"), random_run(seed), seed)).collect());
}

#[test]
#[ignore = "slow: .ci/run long"]
fn real_writes_confirm_the_account_of_every_built_in_scenario() {
    let all = scenario::built_in_scenarios().into_iter().chain(scenario::built_in_lessons());
    let mut runs = Vec::from_iter(all.map(|(name, scenario)| (name, scenario, 1)));
    runs.retain(|(name, ..)| sweep::choose(name.contains("partition"), true));
    assert_agreement(runs);
}

#[test]
fn the_judge_notices_a_change_that_the_record_has_missed() {
    let scenario = scenario::load("cluster/chapter-cluster".as_ref()).expect("a scenario");
    let mut w = World::new(scenario.plan, 1, Level::Headline);
    assert!(w.run_until_formed());
    let n1 = w.host("n1").expect("a node");
    w.ask(n1, &["CONFIG", "SET", "min-replicas-to-write", "2"]);
    w.run_for(Dur::ms(10));
    assert_eq!(verdict(&w, 0), Verdict::Unserved);
    assert_eq!(disagreement(&w, 0, verdict(&w, 0)), None);
    w.stances.changes.pop();
    assert!(disagreement(&w, 0, verdict(&w, 0)).is_some());
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_running_account_follows_a_reshard_forward_and_back() {
    let scenario = scenario::load("lessons/11-reshard".as_ref()).expect("a scenario");
    let mut w = World::new(scenario.plan, 1, Level::Headline);
    assert!(w.run_until_formed());
    let mut running = RunningAvailability::default();
    let mut earlier_worlds = Vec::new();
    while w.stances.changes.len() < 500 {
        let revision = w.stances.revision;
        assert!(w.since_formed(w.now()) < scenario.script.over().0 as i64, "no reshard");
        w.step();
        if w.stances.revision != revision {
            assert_eq!(running.read(&w), (Service::of(&w), Availability::of(&w)));
            if revision.is_multiple_of(50) {
                earlier_worlds.push(w.clone());
            }
        }
    }
    assert!(!earlier_worlds.is_empty());
    for w in earlier_worlds.iter().rev() {
        assert_eq!(running.read(w), (Service::of(w), Availability::of(w)));
    }
}
