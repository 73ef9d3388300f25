use rayon::prelude::*;

use super::*;
use engine::base::{Dur, SimTime};
use engine::trace::phase::Phase;
use engine::trace::{DenyReason, Level};
use engine::world::World;
use scenario::Scenario;
use testkit::sweep;

const CLUSTER: &str = "cluster = { form = 'settled', config.cluster-node-timeout = 1000 }\n";
const SENTINELS: &str = "replication.replicas = 2\nsentinel.down-after-milliseconds = 1000\n";
const PAUSES: &str = "end = '200s'
    step = [{ at = '1s', do.pause = 'any master', for = '4s', times = 6, every = '30s' }]";
/// Longer runs are read up to here.
const LONGEST_RUN: Dur = Dur::secs(200);

fn parse(text: &str) -> Scenario {
    scenario::parse("t", &format!("title = 't'\n{text}"), "".as_ref()).expect("a scenario")
}

fn run(scenario: &Scenario) -> World {
    scenario.run(scenario.seed, Level::Notice).world
}

fn read(w: &World) -> Failovers {
    Failovers::of(TracedRun::of(w))
}

/// Reads a run while it proceeds, and compares each stage with other ways to read it.
fn assert_laws(name: &str, scenario: &Scenario) -> Failovers {
    let mut w = World::new(scenario.plan.clone(), scenario.seed, Level::Notice);
    let mut in_parts = FailoverReader::default();
    let mut stages = Vec::new();
    while w.now() < SimTime::ZERO + LONGEST_RUN {
        w.run_for(Dur::ms(1700));
        let before = in_parts.failovers(TracedRun::of(&w)).counts();
        in_parts.read(TracedRun::of(&w));
        assert!(in_parts.failovers(TracedRun::of(&w)).counts().won >= before.won, "{name}");
        stages.push((w.now(), in_parts.records().to_vec()));
    }
    assert_eq!(in_parts.records(), read(&w).records, "{name}");
    for (time, records) in stages.into_iter().step_by(3) {
        let mut earlier = FailoverReader::default();
        earlier.read_until(TracedRun::of(&w), time);
        assert_eq!(earlier.records(), records, "{name} at {time:?}");
    }
    in_parts.failovers(TracedRun::of(&w))
}

#[test]
fn many_failovers_read_the_same_in_parts_and_at_once() {
    for deployment in [CLUSTER, SENTINELS] {
        let failovers = assert_laws(deployment, &parse(&format!("{deployment}{PAUSES}")));
        assert_eq!(failovers.counts().won, 6, "{deployment}");
    }
}

#[test]
fn built_in_scenarios_read_the_same_in_parts_and_at_once() {
    let sample = ["split-vote", "chosen-replica-dies", "takeover-conflict"];
    let is_sampled = |path: &String| sample.iter().any(|it| path.contains(it));
    let paths = library::all_paths().filter(|path| sweep::choose(is_sampled(path), true));
    Vec::from_iter(paths).par_iter().for_each(|path| {
        let scenario = Scenario::load(path.as_ref()).expect("a scenario");
        if scenario.plan.nodes.len() <= 20 {
            assert_laws(path, &scenario);
        }
    });
}

#[test]
fn a_suspicion_that_is_withdrawn_is_no_failed_failover() {
    let steps =
        "end = '10s'\nstep = [{ at = '1s', do.cut = { from = 'n1', to = 'n2' }, for = '3s' }]";
    let failovers = read(&run(&parse(&format!("{CLUSTER}{steps}"))));
    assert_eq!(failovers.records.len(), 2, "each suspects the other");
    assert!(failovers.records.iter().all(|record| record.abandoned.is_some()));
    assert!(failovers.notable().is_empty());
}

#[test]
fn commands_that_split_the_votes_are_failed_attempts() {
    let step = |node| {
        format!("{{ at = '2s', do.command = {{ node = '{node}', run = 'CLUSTER FAILOVER' }} }}")
    };
    let steps = ["n4", "n5", "n6"].map(step).join(", ");
    let cluster =
        "cluster = { version = 'redis-8.8', form = 'settled', config.cluster-node-timeout = 5000 }";
    let client = "client = [{ name = 'app', kind = 'app', rate = 50, in-flight = 1000 }]";
    let failovers =
        read(&run(&parse(&format!("end = '20s'\n{cluster}\n{client}\nstep = [{steps}]"))));
    let counts = failovers.counts();
    assert_eq!((counts.won, counts.failed, counts.elections), (0, 3, 3));
    for attempt in failovers.records.iter().flat_map(|record| &record.attempts) {
        assert_eq!(attempt.ending(), Some(&AttemptEnd::NotElected));
        assert_eq!(attempt.rivals.len(), 2);
        let has_voted = |vote: &VoteRecord| {
            matches!(vote.answer, Answer::Denied(DenyReason::AlreadyVoted { .. }))
        };
        assert!(attempt.votes.iter().any(has_voted), "{attempt:?}");
    }
}

#[test]
fn a_failed_attempt_of_sentinels_is_no_election_delay() {
    for path in ["sentinel/split-vote", "sentinel/chosen-replica-dies"] {
        let failovers = read(&run(&Scenario::load(path.as_ref()).expect("a scenario")));
        let [record] = failovers.won()[..] else { panic!("{path} has one failover") };
        assert_eq!(failovers.counts().failed, record.attempts.len() - 1, "{path}");
        assert!(record.attempts.len() > 1, "{path}");
        let longest = record.milestones.outage_phases().into_iter().max_by_key(|it| it.length());
        assert_eq!(longest.map(|it| it.phase), Some(Phase::FailedAttempt), "{path}");
    }
}

#[test]
fn the_first_suspicion_has_the_timeout_in_force() {
    let command = |at: &str, node: &str, run: &str| {
        format!("{{ at = '{at}', do.command = {{ node = '{node}', run = '{run}' }} }},")
    };
    let to_replicas = |at, run| ["n4", "n5", "n6"].map(|node| command(at, node, run)).concat();
    let shorten = to_replicas("1s", "CONFIG SET cluster-node-timeout 400");
    let rewrite = to_replicas("2s", "CONFIG REWRITE");
    let restart = "{ at = '3s', do.kill = ['n4', 'n5', 'n6'], for = '200ms' },";
    let set = "SENTINEL SET mymaster down-after-milliseconds 3000";
    let lengthen = ["s1", "s2", "s3"].map(|node| command("1s", node, set)).concat();
    let cases = [
        (CLUSTER, shorten.clone(), 400),
        (CLUSTER, format!("{shorten}{restart}"), 1000),
        (CLUSTER, format!("{shorten}{rewrite}{restart}"), 400),
        (SENTINELS, lengthen, 3000),
    ];
    for (deployment, steps, timeout) in cases {
        let text =
            format!("end = '25s'\n{deployment}step = [{steps}{{ at = '15s', do.kill = 'n1' }}]");
        let failovers = read(&run(&parse(&text)));
        let suspicion = failovers.won()[0].detection.suspicion.expect("a suspicion");
        assert_eq!(suspicion.timeout_ms, Some(timeout), "{steps}");
    }
}
