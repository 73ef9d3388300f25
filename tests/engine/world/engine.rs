//! The trace level must not change a run, and large or idle clusters must stay cheap.

use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::Arc;

use slotscope::base::{Dur, SimTime};
use slotscope::hunt::Hunt;
use slotscope::params::Config;
use slotscope::redis::bus::{gossip::Gossip, node::Row};
use slotscope::redis::server::Server;
use slotscope::scenario::{self, Scenario};
use slotscope::trace::Level;
use slotscope::world::World;
use slotscope::world::net::{Conn, NetModel};
use slotscope::world::plan::{Formation, NodeSpec, Plan, Start};

use crate::support::sweep;

/// Returns every scenario that describes a single run.
fn scenarios() -> Vec<Scenario> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios");
    let dirs =
        ["cluster", "incidents", "lessons", "operations", "regressions", "replication", "sentinel"];
    let mut files: Vec<_> = dirs
        .iter()
        .flat_map(|dir| std::fs::read_dir(root.join(dir)).expect("the scenarios are there"))
        .map(|entry| entry.expect("readable").path())
        .filter(|path| path.extension().is_some_and(|e| e == "toml"))
        .collect();
    files.sort();
    files.iter().map(|path| scenario::load(path).unwrap_or_else(|e| panic!("{e}"))).collect()
}

/// Runs a scenario at the highest and the lowest trace level and compares the results.
fn runs_alike_at_every_level(scenario: &Scenario, time: Dur) {
    let run = |level: Level| {
        let mut world = World::new(scenario.plan.clone(), scenario.seed, level);
        world.run_until(SimTime::ZERO + time);
        world
    };
    let much = run(Level::Packet);
    let little = run(Level::Headline);
    let name = format!("{}, seed {}", scenario.plan.title, scenario.seed);
    assert_eq!(much.trace.digest, little.trace.digest, "{name}");
    assert_same_data(&name, &much, &little);
}

fn counters(server: &Server) -> impl PartialEq + std::fmt::Debug {
    let Server { repl, dirty, stats, persist, .. } = server;
    (repl.offset, repl.reploff, *dirty, stats.commands, persist.aof.bytes)
}

/// Checks that all servers have the same keys, offsets and counters.
pub fn assert_same_data(name: &str, a: &World, b: &World) {
    for ((host, a), (_, b)) in a.servers().zip(b.servers()) {
        assert!(a.db == b.db, "{name}: different data in {host:?}");
        assert_eq!(counters(a), counters(b), "{name}: {host:?}");
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_trace_level_does_not_change_a_run() {
    let all = scenarios();
    assert!(all.len() > 5);
    for scenario in all.iter() {
        runs_alike_at_every_level(scenario, Dur::secs(60));
    }
}

/// The same with random faults.
#[test]
fn the_trace_level_does_not_change_a_run_with_random_faults() {
    let bases = ["two-replicas", "chapter-sentinel"];
    let all = scenarios();
    assert_eq!(all.iter().filter(|scenario| bases.contains(&&*scenario.name)).count(), bases.len());
    for scenario in all.iter().filter(|scenario| bases.contains(&&*scenario.name)) {
        let hunt = Hunt::new(scenario, &[]).expect("faults fit");
        for seed in 0..sweep::choose(1, 6) {
            runs_alike_at_every_level(&hunt.scenario(seed), Dur::secs(60));
        }
    }
}

/// A thousand nodes have a million pairs, and each pair has a table row, a connection and gossip.
#[test]
fn memory_per_pair_of_nodes_is_small() {
    assert!(size_of::<Gossip>() <= 16, "{}", size_of::<Gossip>());
    assert!(size_of::<Row>() <= 104, "{}", size_of::<Row>());
    assert!(size_of::<Conn>() <= 104, "{}", size_of::<Conn>());
    let world = idle(60);
    let bytes: usize = world
        .servers()
        .filter_map(|(_, server)| server.bus.as_ref())
        .map(|bus| bus.nodes.heap_bytes())
        .sum();
    assert!(bytes / (60 * 60) <= 160, "{}", bytes / (60 * 60));
}

/// Returns a cluster that has been idle for a minute after it formed.
fn idle(nodes: u8) -> World {
    let node = |i: u8| {
        let mut conf = Config::default();
        conf.port = 7000;
        conf.cluster_enabled = true;
        conf.cluster_node_timeout = 15_000;
        NodeSpec {
            ip: Ipv4Addr::new(10, 0, 0, i + 1),
            start: Start::Random(Dur::secs(1)),
            ..NodeSpec::new(format!("n{}", i + 1), conf)
        }
    };
    let plan = Plan {
        formation: Formation::NodesConf { masters: u32::from(nodes) / 2 },
        network: NetModel::LAN,
        ..Plan::new(format!("{nodes} idle nodes"), (0..nodes).map(node).collect())
    };
    let mut world = World::new(Arc::new(plan), 1, Level::Headline);
    assert!(world.run_until_formed());
    world.run_for(Dur::secs(60));
    world
}

/// Idle cron runs are not events, so the engine dispatches the messages and little else.
#[test]
fn an_idle_cluster_dispatches_little_more_than_its_messages() {
    let mut world = idle(6);
    let events_before = world.dispatched();
    let messages_before: u64 = world.net.bus_messages.iter().sum();
    world.run_for(Dur::secs(60));
    let events = world.dispatched() - events_before;
    let messages = world.net.bus_messages.iter().sum::<u64>() - messages_before;
    // Each node pings one node a second and gets a pong.
    assert!((6 * 60 * 2 - 12..=6 * 60 * 2 + 60).contains(&messages), "{messages} messages");
    assert!(events <= 2 * messages, "{events} events for {messages} messages");
}
