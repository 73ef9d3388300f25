use super::judge::{Coverage, judge};
use super::{Player, actions_of, parse, pick};
use engine::base::{Dur, Rng};
use scenario::{Scenario, action_step_text};
use testkit::sweep;

const LENGTH_MS: u64 = 24_000;
const CLUSTER: &str = "[cluster]\nmasters = 3\nreplicas-per-master = 1\nform = 'nodes.conf'
config = { cluster-node-timeout = 2000, save = '' }\n";
const SENTINELS: &str = "[replication]\nreplicas = 2
config = { repl-diskless-sync-delay = 0, save = '' }
[sentinel]\nsentinels = 3\ndown-after-milliseconds = 2000\nfailover-timeout = 5000\n";
const APPS: [&str; 5] = [
    "kind = 'app'\nrate = 50",
    "kind = 'app'\nrate = 50\nlibrary = 'jedis'\nin-flight = 10",
    "kind = 'app'\nlibrary = 'redis-py'\nworkers = 3\nthink = '50ms'\ntimeout = '1s'",
    "kind = 'app'\nrate = 80\nlibrary = 'go-redis'\nreads = 50\nread-from = 'replica'\nkeys = 20",
    "kind = 'writer'\nnode = 'n1'\nrate = 30",
];
const SENTINEL_WRITER: &str = "kind = 'sentinel-writer'\nlibrary = 'jedis'\nrate = 50";
/// Each fault with what may follow it. `#` stands for a node.
const FAULTS: [(&str, &str); 10] = [
    ("kill #", "start #"),
    ("pause #", "resume #"),
    ("cut #", "heal"),
    ("cut # a", "heal"),
    ("cut # a b", "heal"),
    ("slow # 300ms", "kill #"),
    ("slow # 3s", "heal"),
    ("restart #", "#> SET b 2"),
    ("#> FLUSHALL", "kill #"),
    ("#> SET b 3", "#> INCR b"),
];

/// Returns console lines with their times in milliseconds, in chronological order.
fn random_lines(rng: &mut Rng, is_cluster: bool) -> Vec<(u64, String)> {
    let mut lines = Vec::new();
    for _ in 0..1 + rng.below(3) {
        let node = pick(rng, &["n1", "n1", "n1", "n2", "n3"]);
        let (fault, sequel) = pick(rng, &FAULTS);
        let at = 1000 + rng.below64(12_000);
        lines.push((at, fault.replace('#', node)));
        lines.push((at + rng.below64(4000), format!("n1> SET b {}", rng.below(100))));
        lines.push((at + 500 + rng.below64(9000), sequel.replace('#', node)));
    }
    if rng.below(4) == 0 {
        let line = if is_cluster {
            pick(rng, &["n4> CLUSTER FAILOVER", "n4> CLUSTER FAILOVER TAKEOVER"])
        } else {
            "s1> SENTINEL FAILOVER mymaster"
        };
        lines.push((1000 + rng.below64(15_000), line.into()));
    }
    lines.sort();
    lines
}

/// About half of the lines are steps of the scenario. The others are typed, each after a look at
/// the future that it drops.
fn judge_random_scenario(seed: u64, coverage: &mut Coverage) {
    let rng = &mut Rng::named(seed, "scenario");
    let is_cluster = rng.below(3) > 0;
    let first = if is_cluster { pick(rng, &APPS) } else { pick(rng, &[SENTINEL_WRITER, APPS[0]]) };
    let second = if is_cluster { pick(rng, &APPS) } else { APPS[0] };
    let deployment = if is_cluster { CLUSTER } else { SENTINELS };
    let text =
        format!("{deployment}[[client]]\nname = 'a'\n{first}\n[[client]]\nname = 'b'\n{second}\n");
    let lines = random_lines(rng, is_cluster);
    println!("seed {seed}\n{text}{lines:?}");
    let plan = parse(&text).plan;
    let mut scripted = text.clone();
    let mut typed = Vec::new();
    for (at, line) in lines {
        if rng.below(2) == 0 {
            typed.push((at, line));
            continue;
        }
        for action in actions_of(&line, &plan) {
            scripted += &action_step_text(&plan, Dur::ms(at), &action);
        }
    }
    let plan = parse(&scripted).plan;
    let mut player = Player::new(&plan, seed).expect("the deployment forms");
    for (at, line) in typed {
        player.go(at + 3000);
        player.go(at);
        player.enter(&line);
    }
    for at in [LENGTH_MS, 2000 + rng.below64(10_000), 12_000 + rng.below64(10_000)] {
        player.go(at);
        judge(&player, coverage);
    }
}

#[test]
fn random_scenarios_have_the_counts_of_run() {
    let mut coverage = Coverage::default();
    for seed in sweep::choose(1..=12, 1..=200) {
        judge_random_scenario(seed, &mut coverage);
    }
    println!("{coverage:?}");
    let Coverage { failed, at_risk, lost_in_failover, lost_otherwise, lost_commands, .. } =
        coverage;
    assert!(![failed, at_risk, lost_in_failover, lost_otherwise, lost_commands].contains(&0));
}

#[test]
fn built_in_scenarios_have_the_counts_of_run() {
    let mut coverage = Coverage::default();
    for path in sweep::every(60, library::all_paths()) {
        println!("{path}");
        let scenario = Scenario::load(path.as_ref()).expect("a built-in scenario");
        let Some(mut player) = Player::new(&scenario.plan, scenario.seed) else { continue };
        let end = scenario.script.over().as_ms();
        for at in [end, end / 3, end * 2 / 3] {
            player.go(at);
            judge(&player, &mut coverage);
        }
    }
    println!("{coverage:?}");
    assert!(coverage.failed > 0);
}
