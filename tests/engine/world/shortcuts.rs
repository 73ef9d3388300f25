//! The engine's shortcuts must not change a run. Each test runs a plan with and without them.

use std::sync::Arc;

use engine::base::{Dur, SimTime};
use engine::redis::rules::Version;
use engine::trace::{Event, Level};
use engine::world::World;
use engine::world::host::Program;
use engine::world::plan::Plan;
use rayon::prelude::*;
use slotscope::scenario::{self, Scenario};
use verify::Hunt;

use super::levels::assert_same_data;
use super::settled::parse_cluster;
use super::{files, load};
use testkit::sweep;

/// The scenarios that random faults are added to.
const BASES: [&str; 2] = ["two-replicas", "chapter-sentinel"];

/// A fast and a plain run of one plan.
struct Pair {
    fast: World,
    plain: World,
}

impl Pair {
    fn new(plan: &Plan, seed: u64, level: Level) -> Pair {
        let world = |shortcuts: bool| {
            let mut plan = plan.clone();
            plan.host.machine.shortcuts = shortcuts;
            World::new(Arc::new(plan), seed, level)
        };
        Pair { fast: world(true), plain: world(false) }
    }

    fn run_until(&mut self, end: SimTime) {
        self.fast.run_until(end);
        self.plain.run_until(end);
    }

    fn agrees(&self) -> bool {
        self.fast.trace.digest == self.plain.trace.digest
            && self.fast.dispatched() == self.plain.dispatched()
            && self.fast.net.bus_messages == self.plain.net.bus_messages
    }

    /// Runs on until the digests differ, and describes the first event that does.
    fn first_difference(&mut self, end: SimTime) -> Option<String> {
        while self.agrees() {
            if self.fast.now() >= end {
                return None;
            }
            self.run_until(self.fast.now() + Dur::secs(1));
        }
        let fast = &self.fast.trace.events;
        let plain = &self.plain.trace.events;
        let index = fast.iter().zip(plain).take_while(|(fast, plain)| fast == plain).count();
        let describe = |event: Option<&Event>| match event {
            Some(event) => {
                let host = self.fast.hosts.get(event.host).map_or("", |host| &host.name);
                format!("{:?} {host} {:?}", event.at, event.fact)
            }
            None => format!("nothing more by {:?}", self.fast.now()),
        };
        Some(format!(
            "event {index} differs\n  fast:  {}\n  plain: {}",
            describe(fast.get(index)),
            describe(plain.get(index))
        ))
    }
}

/// Compares the runs up to a second after the scenario's end.
fn assert_same_run(scenario: &Scenario, version: Option<Version>) {
    let mut plan = Plan::clone(&scenario.plan);
    let mut name = format!("{}, seed {}", scenario.name, scenario.seed);
    if let Some(version) = version {
        plan.set_version(version);
        name += &format!(", {}", version.name());
    }
    let mut pair = Pair::new(&plan, scenario.seed, Level::Headline);
    pair.fast.run_until_formed();
    let end = pair.fast.now() + scenario.script.end + Dur::secs(1);
    pair.run_until(end);
    if !pair.agrees() {
        let difference = Pair::new(&plan, scenario.seed, Level::Packet).first_difference(end);
        panic!("{name}: {}", difference.unwrap_or("differs only without a trace".into()));
    }
    assert_same_data(&name, &pair.fast, &pair.plain);
    for (_, server) in pair.fast.servers() {
        if let Some(bus) = &server.bus {
            bus.nodes.check_caches();
        }
    }
}

fn built_in(name: &str) -> Scenario {
    load(name.as_ref())
}

fn assert_same_with_random_faults(version: Version, seeds: std::ops::Range<u64>) {
    for base in BASES {
        let mut base = built_in(base);
        Arc::make_mut(&mut base.plan).set_version(version);
        let hunt = Hunt::new(&base, &[]).expect("faults fit");
        for seed in seeds.clone() {
            assert_same_run(&hunt.scenario(seed), Some(version));
        }
    }
}

#[test]
fn shortcuts_do_not_change_a_failover() {
    for name in
        ["chapter-cluster", "chapter-sentinel", "replica-migration", "aimed/one-vote-is-too-few"]
    {
        assert_same_run(&built_in(name), None);
    }
}

#[test]
fn shortcuts_do_not_change_a_settled_cluster() {
    let cluster = r#"
        masters = 8
        form = "settled"
        [[step]]
        at = "1s"
        do.kill = "n1"
    "#;
    for version in [Version::REDIS_70, Version::VALKEY_91] {
        assert_same_run(&parse_cluster(cluster), Some(version));
    }
}

/// Three nodes are dead. A refusal takes so long that most steps and packets meet an attempt that
/// is under way.
fn with_dead_nodes(action: &str) -> Scenario {
    parse_cluster(&format!(
        r#"
        masters = 4
        form = "settled"
        config.cluster-node-timeout = 3000
        [network]
        loss = "1%"
        [[step]]
        at = "0s"
        do.slow = {{ from = "n1..n4", to = "n5..n8", extra = "30ms" }}
        [[step]]
        at = "1s"
        do.kill = ["n1", "n6", "n7"]
        [[step]]
        at = "2s"
        times = 12
        every = "500ms..2s"
        {action}
        "#
    ))
}

#[test]
fn parked_links_change_nothing_whatever_disturbs_them() {
    for action in [
        "do.kill = 'any node'
         for = '450ms'",
        "do.pause = 'any node'
         for = '50ms'",
        "do.clock-jump = { node = 'n2', by = '-20s' }",
        "do.cut.from = 'any node'
         for = '300ms'",
        "do.command = { node = 'any node', run = 'PUBLISH news hello' }",
        "do.command = { node = 'any node', run = 'CLUSTER FORGET {n6.id}' }",
    ] {
        for (seed, version) in sweep::every(25, (0..50).zip(Version::ALL.into_iter().cycle())) {
            assert_same_run(&Scenario { seed, ..with_dead_nodes(action) }, Some(version));
        }
    }
}

#[test]
fn a_meet_tells_only_of_the_links_that_its_cron_has_opened() {
    // A lost SYN keeps a link connecting until the next cron, which sends MEET on it.
    let cluster = r#"
        form = "settled"
        config.cluster-node-timeout = 2000
        [network]
        loss = "10%"
        [[step]]
        at = "1s"
        do.kill = ["n2", "n4", "n5"]
    "#;
    for seed in 1..=3 {
        assert_same_run(&Scenario { seed, ..parse_cluster(cluster) }, Some(Version::VALKEY_81));
    }
}

#[test]
fn parked_links_have_no_events() {
    let cluster = r#"
        masters = 12
        form = "settled"
        [[step]]
        at = "1s"
        do.kill = "n1..n8"
    "#;
    let mut world = World::new(parse_cluster(cluster).plan, 1, Level::Headline);
    world.run_until_formed();
    let end = world.now() + Dur::secs(60);
    let mut steps = 0;
    while world.step_until(end) {
        steps += 1;
    }
    assert!(steps * 4 < world.dispatched(), "{steps} steps for {} events", world.dispatched());
}

#[test]
fn shortcuts_do_not_change_a_run_with_random_faults() {
    for (version, seeds) in sweep::every(2, [(Version::REDIS_70, 0..1), (Version::VALKEY_91, 1..2)])
    {
        assert_same_with_random_faults(version, seeds);
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn shortcuts_change_no_scenario_in_any_version() {
    files().par_iter().for_each(|file| {
        let scenario = load(file);
        assert_same_run(&scenario, None);
        for version in Version::ALL {
            assert_same_run(&scenario, Some(version));
        }
    });
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn shortcuts_change_no_random_faults_in_any_version() {
    Version::ALL.par_iter().for_each(|&version| assert_same_with_random_faults(version, 0..10));
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn shortcuts_do_not_change_a_cluster_of_300_nodes() {
    let text = r#"
        title = "One of 150 masters dies, and another hangs"
        end = "12s"

        [cluster]
        masters = 150
        replicas-per-master = 1
        form = "nodes.conf"
        config = { cluster-node-timeout = 5000 }

        [[step]]
        at = "1s"
        do.kill = "n1"

        [[step]]
        at = "2s"
        do.pause = "n2"
    "#;
    let scenario =
        scenario::parse("300 nodes", text, ".".as_ref()).unwrap_or_else(|e| panic!("{e}"));
    let versions = [Version::REDIS_70, Version::VALKEY_91];
    versions.par_iter().for_each(|&version| assert_same_run(&scenario, Some(version)));
}

#[test]
fn a_broken_shortcut_is_found_at_its_first_event() {
    let scenario = built_in("chapter-cluster");
    let mut pair = Pair::new(&scenario.plan, scenario.seed, Level::Packet);
    pair.fast.run_until_formed();
    let formed = pair.fast.now();
    pair.run_until(formed);
    assert!(pair.agrees());

    // As if n3 had slept through one more run of its cron than was due. Its next random PING is
    // then early.
    let n3 = pair.fast.host("n3").expect("n3");
    let Some(Program::Server(server)) = &mut pair.fast.hosts[n3].program else {
        panic!("n3 is not running")
    };
    server.bus.as_mut().expect("a cluster node").skip_cron_runs(1);
    let difference = pair.first_difference(formed + Dur::secs(5)).expect("the runs differ");
    assert!(difference.contains(" n3 "), "{difference}");
}

#[test]
fn a_plain_run_has_an_event_for_every_run_of_the_cron() {
    let scenario = built_in("chapter-cluster");
    let mut pair = Pair::new(&scenario.plan, scenario.seed, Level::Headline);
    let count_events = |world: &mut World| {
        let mut events = 0;
        while world.step_until(SimTime::ZERO + Dur::secs(60)) {
            events += 1;
        }
        events
    };
    let fast = count_events(&mut pair.fast);
    let plain = count_events(&mut pair.plain);
    assert!(fast + 1000 < plain, "{fast} events instead of {plain}");
}
