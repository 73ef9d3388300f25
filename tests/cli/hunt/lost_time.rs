//! Time without service, and commands that come to nothing.

use std::path::Path;

use slotscope::check::Judgement;
use slotscope::scenario;
use slotscope::trace::Level;

use crate::support::program::{Output, output, program};
use crate::support::sweep;

const ONE_REPLICA: &str = "[cluster]\nmasters = 3\nreplicas-per-master = 1\nform = 'nodes.conf'\n\
                           config = { cluster-node-timeout = 2000, save = '' }\n";
const SENTINELS: &str = "[replication]\nreplicas = 2\n[sentinel]\nsentinels = 3\n\
                         down-after-milliseconds = 2000\nfailover-timeout = 10000\n";
const FAILOVER: &str = "do.command = { node = 'NODE', run = 'CLUSTER FAILOVER' }";

/// Returns how a run violates an invariant. Each step is a second and a line.
fn violation(
    invariant: &str,
    deployment: &str,
    steps: &[(u32, &str)],
    seed: u64,
) -> Option<String> {
    let mut text = format!("title = 't'\nend = '45s'\nbreaks = ['{invariant}']\n{deployment}");
    for (second, line) in steps {
        text += &format!("[[step]]\nat = '{second}s'\n{line}\n");
    }
    let scenario = scenario::parse("t", &text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
    let findings = scenario.run(seed, Level::Headline).findings;
    match findings.into_iter().find(|f| f.invariant.name == invariant).expect("judged").held {
        Judgement::Yes => None,
        Judgement::No { seen, .. } => Some(seen),
        Judgement::Unjudged(why) => panic!("{why}"),
    }
}

pub(super) fn hunt(words: &str) -> Output {
    output(&mut program(["hunt"].into_iter().chain(words.split(' '))))
}

#[test]
fn the_protocol_working_as_designed_loses_no_time() {
    let cut = "do.cut = { from = 'n1', to = ['n2', 'n3', 'n4', 'n5', 'n6'] }";
    let stories: [&[(u32, &str)]; 7] = [
        &[(1, "do.kill = 'n1'")],
        &[(0, "do.kill = ['n1', 'n4']")],
        &[(1, "do.pause = 'n1'"), (4, "do.resume = 'n1'")],
        &[(1, "do.restart = { node = 'n1' }")],
        &[(1, cut), (20, "do.heal = 'all'")],
        &[(1, "do.kill = ['n1', 'n4']"), (25, "do.start = 'n1'")],
        &[(1, "do.kill = ['n1', 'n2']"), (15, "do.start = 'n2'")],
    ];
    for seed in 1..=sweep::choose(1, 3) {
        for steps in stories {
            assert_eq!(violation("no-lost-time", ONE_REPLICA, steps, seed), None, "{steps:?}");
        }
        assert_eq!(violation("no-lost-time", SENTINELS, stories[0], seed), None);
    }
}

#[test]
fn a_slot_move_may_pause_writes_while_its_data_is_on_the_way() {
    let slow = format!(
        "{ONE_REPLICA}version = 'valkey-9.1'\n[network]\nbandwidth = '10Mbit'\n\
         [[client]]\nkind = 'app'\nname = 'app'\nrate = 50\nkeys = 300\nvalue-size = 100000\n"
    );
    let run = "CLUSTER MIGRATESLOTS SLOTSRANGE 0 2000 NODE {n2.id}";
    let step = format!("do.command = {{ node = 'n1', run = '{run}' }}");
    assert_eq!(violation("no-lost-time", &slow, &[(15, &step)], 1), None);
}

#[test]
fn a_master_whose_node_has_lost_its_disk_is_replaced_only_by_valkey() {
    let steps = [(1, "do.restart = { node = 'n1', disk = 'empty' }")];
    let seen = violation("no-lost-time", ONE_REPLICA, &steps, 1).expect("a violation");
    assert!(seen.starts_with("n1 was not marked FAIL in time"), "{seen}");
    let valkey = format!("{ONE_REPLICA}version = 'valkey-8.1'\n");
    assert_eq!(violation("no-lost-time", &valkey, &steps, 1), None);
}

#[test]
fn a_command_must_succeed_only_in_a_healthy_deployment() {
    let [on_n1, on_n4, on_n7] = ["n1", "n4", "n7"].map(|node| FAILOVER.replace("NODE", node));
    let there_and_back = [(3, &*on_n4), (6, &on_n1), (9, &on_n7)];
    let redis = ONE_REPLICA.replace("2000", "5000").replace("master = 1", "master = 2");
    let seen = violation("commands-succeed", &redis, &there_and_back, 1).expect("a violation");
    assert!(seen.starts_with("n7 accepted CLUSTER FAILOVER, but"), "{seen}");
    let valkey = format!("{redis}version = 'valkey-8.1'\n");
    assert_eq!(violation("commands-succeed", &valkey, &there_and_back, 1), None);
    let without_voters = [(3, "do.kill = ['n2', 'n3']"), (3, &on_n4)];
    assert_eq!(violation("commands-succeed", ONE_REPLICA, &without_voters, 1), None);
}

#[test]
fn an_ordinary_run_is_not_judged_for_lost_time() {
    let mut scenario = scenario::load(Path::new("earlier-election")).expect("a scenario");
    scenario.script.breaks.clear();
    let outcome = scenario.run(scenario.seed, Level::Headline);
    assert!(outcome.ok() && outcome.findings.iter().all(|f| f.invariant.name != "no-lost-time"));
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn finds_a_replica_that_waits_for_its_earlier_election_unless_that_is_fixed() {
    let words = "hunt/cluster --set cluster.replicas-per-master=2 --faults second-failure \
                 --seeds 1..24 --check no-lost-time --version";
    hunt(&format!("{words} redis-8.4")).has(&["waited for its earlier"]);
    hunt(&format!("{words} valkey-8.0")).lacks(&["waited for its earlier"]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn finds_a_master_that_hears_of_a_demotion_first_unless_that_is_fixed() {
    let words = "hunt/cluster --faults one-link --seeds 1..60 --check no-lost-time --version";
    hunt(&format!("{words} redis-7.2.4")).has(&["knew no owner"]);
    hunt(&format!("{words} redis-7.4")).lacks(&["knew no owner"]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn finds_slots_that_go_back_after_a_failover_at_their_handover() {
    let words = "hunt/cluster --faults reshard --seeds 1..12 --check moved-slots-stay --version";
    let found = hunt(&format!("{words} valkey-9.1"));
    assert_eq!(found.code, Some(3), "{}", found.text());
    found.has(&["CLUSTER MIGRATESLOTS", "CLUSTER FAILOVER FORCE"]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_finding_with_a_stray_command_is_listed_last_and_not_reduced_first() {
    let found = hunt("hunt/cluster --faults move-slot,repeated-failover --seeds 11..16 -v");
    let row = |start: &str| found.out.lines().position(|line| line.trim().starts_with(start));
    assert!(row("no-lost-time").is_some(), "{}", found.text());
    assert!(row("no-lost-time") < row("no-ghost-keys *"), "{}", found.text());
    found.lacks(&["send `CLUSTER SETSLOT"]);
}
