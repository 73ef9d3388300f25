//! Speed of the simulation: simulated seconds per second of CPU time for clusters of several sizes,
//! checkpoints, seeks, and trials of experiments.
//!
//! `cargo bench -p slotscope-benches --bench engine` prints a table, then the figures of criterion
//! for checkpoints and seeks.

#![allow(clippy::disallowed_types)] // uses clocks and floats

use std::hint::black_box;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use criterion::{BatchSize, Criterion};
use engine::base::Address;
use engine::base::{Dur, Rng, SimTime};
use engine::params::{Config, MonitorConf, ReplicaOf, SentinelConf};
use engine::redis::tools::clients::workload::{Keys, Load, Spread};
use engine::redis::tools::clients::{AppSpec, ClientSpec, LibraryRules, ReadFrom};
use engine::trace::Level;
use engine::world::World;
use engine::world::plan::{ClientPlan, Formation, NodeSpec, Plan};
use engine::world::time_travel::Timeline;
use lab::{Experiment, FORMAT, Identity};
use rayon::prelude::*;

/// The same allocator as in the program.
#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Plans an idle cluster that has been running for a long time.
fn plan(nodes: u32, node_timeout: u64) -> Arc<Plan> {
    let text = format!(
        "title = '{nodes} idle nodes'\nend = '1s'\n[network]\npreset = 'lan'\n\
         [cluster]\nmasters = {}\nform = 'settled'\n\
         config = {{ cluster-node-timeout = {node_timeout}, save = '' }}\n",
        nodes / 2
    );
    slotscope::scenario::parse("idle", &text, Path::new("")).expect("a scenario").plan
}

fn formed(nodes: u32, node_timeout: u64) -> World {
    let mut w = World::new(plan(nodes, node_timeout), 1, Level::Headline);
    assert!(w.run_until_formed(), "{nodes} nodes form a cluster");
    w
}

/// Returns the CPU time of this process, or the wall time since `since` if the kernel does not
/// provide it.
fn cpu_time(since: Instant) -> Duration {
    let text = std::fs::read_to_string("/proc/self/schedstat").unwrap_or_default();
    let ns = text.split(' ').next().and_then(|n| n.parse().ok());
    ns.map_or_else(|| since.elapsed(), Duration::from_nanos)
}

/// Returns the resident memory in bytes.
fn resident_bytes() -> u64 {
    let text = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    text.split(' ').nth(1).and_then(|p| p.parse::<u64>().ok()).unwrap_or(0) * 4096
}

/// Parses an option for profiling: `--nodes 6,100` runs only the table, with these sizes.
/// `--masters 1` selects a row of the sentinels' table. `--seconds 1000` sets the simulated time.
fn option_numbers(flag: &str) -> Option<Vec<u64>> {
    let mut args = std::env::args().skip_while(|a| a != flag).skip(1);
    Some(args.next()?.split(',').filter_map(|n| n.parse().ok()).collect())
}

const TIMEOUT_MS: u64 = 15_000;
/// Cluster sizes with their speed targets, in simulated seconds per CPU second.
const CLUSTERS: [(u32, Option<f64>); 8] = [
    (6, Some(150_000.0)),
    (20, None),
    (24, Some(20_000.0)),
    (60, None),
    (100, Some(2_500.0)),
    (200, None),
    (1000, Some(35.0)),
    (2000, None),
];

fn table(only: Option<&[u64]>) {
    println!("idle clusters, cluster-node-timeout {TIMEOUT_MS}, headline trace");
    println!(
        "{:>6} {:>12} {:>9} {:>9} {:>10} {:>12} {:>12} {:>11} {:>8}",
        "nodes",
        "sim s per s",
        "floor",
        "of floor",
        "Mevents/s",
        "events/sim s",
        "msgs/node s",
        "B per pair",
        "MiB"
    );
    for (nodes, floor) in CLUSTERS {
        match only {
            None => row_in_a_process_of_its_own(nodes),
            Some(sizes) if sizes.contains(&u64::from(nodes)) => row(nodes, floor),
            Some(_) => {}
        }
    }
}

/// Measures in a new process, so that memory freed by other sizes does not distort the result.
fn row_in_a_process_of_its_own(nodes: u32) {
    let me = std::env::current_exe().expect("the bench is a file");
    let run = Command::new(me).args(["--row", &nodes.to_string()]).status().expect("it runs again");
    assert!(run.success(), "the benchmark with {nodes} nodes failed");
}

/// Simulates for about two seconds of real time and at least `at_least` simulated seconds, or for
/// `--seconds`. Returns the simulated seconds and the CPU time in seconds.
fn simulate(w: &mut World, at_least: u64) -> (f64, f64) {
    let limit = option_numbers("--seconds").and_then(|n| n.first().copied());
    let mut step = Dur::secs(1);
    let mut done = 0u64;
    let mut spent = Duration::ZERO;
    let began = Instant::now();
    let enough = |spent, done| spent >= Duration::from_millis(1500) && done >= at_least;
    while !limit.map_or_else(|| enough(spent, done), |limit| done >= limit) {
        let t = cpu_time(began);
        w.run_for(step);
        spent += cpu_time(began) - t;
        done += step.0 / 1_000_000;
        step = step * 2;
    }
    (done as f64, spent.as_secs_f64())
}

fn row(nodes: u32, floor: Option<f64>) {
    let before = resident_bytes();
    let mut w = formed(nodes, TIMEOUT_MS);
    let events_before = w.dispatched();
    let messages_before = w.net.bus_messages.iter().sum::<u64>();
    let (done, secs) = simulate(&mut w, TIMEOUT_MS / 1000);
    let memory = resident_bytes().saturating_sub(before) as f64;
    let events = (w.dispatched() - events_before) as f64;
    let messages = (w.net.bus_messages.iter().sum::<u64>() - messages_before) as f64;
    let pairs = f64::from(nodes) * f64::from(nodes - 1);
    let per_pair = memory / pairs;
    let of_floor = floor.map_or("-".into(), |f| format!("{:.2} x", done / secs / f));
    println!(
        "{nodes:>6} {:>12.0} {:>9} {of_floor:>9} {:>10.2} {:>12.0} {:>12.2} {per_pair:>11.0} \
         {:>8.0}",
        done / secs,
        floor.map_or("-".into(), |f| f.to_string()),
        events / secs / 1e6,
        events / done,
        messages / done / f64::from(nodes),
        memory / f64::from(1 << 20),
    );
}

/// Measures writes, including replication: ten clients with 1,000 writes per second each, on 3
/// masters and 3 replicas.
fn writes() {
    let mut plan = Arc::unwrap_or_clone(plan(6, 15000));
    plan.clients = (1..=10)
        .map(|i| ClientPlan {
            name: format!("app{i}"),
            ip: Address::LOCALHOST,
            place: Default::default(),
            spec: ClientSpec::App(Box::new(AppSpec {
                throughput: None,
                seeds: Vec::new(),
                rules: LibraryRules::PLAIN,
                load: Load::Open { interval: Dur::ms(1), poisson: false, in_flight: 64 },
                reads: 0,
                read_from: ReadFrom::Master,
                keys: Keys { count: 1000, spread: Spread::Uniform, tag: None },
                value_size: 16,
                wait: None,
                endpoint: None,
                reconnects_on_read_only: false,
            })),
        })
        .collect();
    let mut w = World::new(Arc::new(plan), 1, Level::Headline);
    assert!(w.run_until_formed(), "the cluster forms");
    // After this, all keys exist and the replication backlogs are full.
    w.run_for(Dur::secs(40));
    let acked = |w: &World| -> u64 {
        w.hosts.iter().filter_map(|h| h.client()?.app()).map(|a| a.history.counts.acked).sum()
    };
    let before = resident_bytes();
    let events_before = w.dispatched();
    let acked_before = acked(&w);
    let (simulated, spent) = simulate(&mut w, 60);
    let events = (w.dispatched() - events_before) as f64;
    let done = (acked(&w) - acked_before) as f64;
    let grown = resident_bytes().saturating_sub(before) as f64;
    println!(
        "3+3 with 10 clients at 1,000 writes/s: {:.0} sim s per s, floor {:.1} x; {:.2} us and \
         {:.1} events per write; memory grows by {:.1} bytes per write, {:.1} MiB resident",
        simulated / spent,
        simulated / spent / 100.0,
        spent * 1e6 / done,
        events / done,
        grown / done,
        resident_bytes() as f64 / f64::from(1 << 20),
    );
}

// ---- trials of experiments ----------------------------------------------------------------------

/// The failover of `chapter-cluster`, with a hundred nodes.
const HUNDRED: &str = r#"
title = "One of fifty masters dies"
end = "60s"
[cluster]
masters = 50
replicas-per-master = 1
form = "nodes.conf"
config = { cluster-node-timeout = 15000, appendonly = "yes" }
[network]
preset = "loopback"
[[client]]
kind = "cluster-writer"
name = "app"
rate = 100
[[step]]
at = "5s"
do.kill = "n1"
"#;

fn scenario_text(path: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios").join(path);
    std::fs::read_to_string(path).expect("a scenario of the project")
}

fn experiment(text: &str, trials: u64) -> Experiment {
    let identity = Identity {
        format: FORMAT,
        scenario: "benchmark".into(),
        title: String::new(),
        text: text.into(),
        settings: Vec::new(),
        sweeps: Vec::new(),
        first_seed: 1,
        trials,
        precision: None,
    };
    Experiment::new(Path::new("scenarios/cluster"), identity).expect("a valid scenario")
}

/// Returns the most memory that has been resident so far, in MiB.
fn peak_mib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap_or_default();
    line.trim_end_matches("kB").trim().parse().unwrap_or(0) / 1024
}

/// Compares ten minutes of a loop of synchronisations with trials of a plain failover.
fn syncs() {
    let measure = |name: &str, text: &str, trials: u64| {
        let experiment = experiment(text, trials);
        let begun = Instant::now();
        for trial in 0..trials {
            black_box(experiment.trial(0, trial));
        }
        let seconds = begun.elapsed().as_secs_f64();
        println!("{name:<28} {seconds:>7.3} s {:>5} MiB at most so far", peak_mib());
        seconds
    };
    let text = scenario_text("operations/sync-buffers.toml");
    let seconds = measure("a loop with 20 GB", &text, 1);
    measure("a loop with 200 GB", &text.replace("20gb", "200gb"), 1);
    let usual =
        measure("200 trials of `failover`", &scenario_text("cluster/chapter-cluster.toml"), 200);
    println!("the loop takes {:.2} times as long as the trials; the aim is 1", seconds / usual);
}

/// Runs trials on all cores like `slotscope lab`. In each, a master dies and a minute is simulated.
fn trials() {
    println!(
        "\n{:<34} {:>8} {:>14} {:>14}",
        "trials of 60 s with a writer", "trials", "trials per s", "sim s per s"
    );
    let chapter = scenario_text("cluster/chapter-cluster.toml");
    for (name, text, n) in [
        ("chapter-cluster, 6 nodes", &chapter[..], 2000),
        ("the same kill among 100 nodes", HUNDRED, 100),
    ] {
        let experiment = experiment(text, n);
        let begun = Instant::now();
        (0..n).into_par_iter().for_each(|i| {
            black_box(experiment.trial(0, i));
        });
        let per_second = n as f64 / begun.elapsed().as_secs_f64();
        println!("{name:<34} {n:>8} {per_second:>14.1} {:>14.0}", per_second * 60.0);
    }
}

fn checkpoints(criterion: &mut Criterion) {
    let w = formed(6, 15000);
    criterion.bench_function("checkpoint 3+3", |b| {
        b.iter_batched(|| (), |()| w.clone(), BatchSize::SmallInput)
    });
    let mut t = Timeline::new(plan(6, 15000), 1, Level::Headline);
    t.seek(SimTime::ZERO + Dur::secs(600));
    let mut rng = Rng::named(2, "seek");
    criterion.bench_function("seek in 10 minutes of 3+3", |b| {
        b.iter(|| t.seek(SimTime(u64::from(rng.below(600_000_000)))));
    });
}

/// Measures idle masters and replicas with sentinels, in simulated seconds per CPU second.
fn sentinels() {
    println!(
        "{:>8} {:>9} {:>10} {:>14} {:>12}",
        "masters", "replicas", "sentinels", "sim s per s", "floor"
    );
    let only = option_numbers("--masters");
    let wanted = |masters| only.as_ref().is_none_or(|only| only.contains(&u64::from(masters)));
    for (masters, replicas, watching, floor) in [(1u32, 2u32, 3u32, 50_000.0), (100, 0, 5, 300.0)] {
        if !wanted(masters) {
            continue;
        }
        let mut w = World::new(sentinel_plan(masters, replicas, watching), 1, Level::Headline);
        assert!(w.run_until_formed(), "the sentinels find everything");
        w.run_for(Dur::secs(5));
        let (done, secs) = simulate(&mut w, 1);
        let speed = done / secs;
        println!(
            "{masters:>8} {replicas:>9} {watching:>10} {speed:>14.0} {:>11.1}x",
            speed / floor
        );
    }
}

/// Plans masters with `replicas` replicas each, and sentinels that monitor all of them.
fn sentinel_plan(masters: u32, replicas: u32, sentinels: u32) -> Arc<Plan> {
    let mut plan = (*plan(2, 15000)).clone();
    let first = plan.nodes[0].clone();
    let ip = |net: u8, i: u32| Address::v4(10, net, (i / 250) as u8, (i % 250 + 1) as u8);
    let node = |name: String, ip, conf: Config, sentinel: Option<SentinelConf>| NodeSpec {
        name,
        ip,
        conf: Arc::new(conf),
        sentinel: sentinel.map(Arc::new),
        ..first.clone()
    };
    plan.nodes.clear();
    let mut watched = SentinelConf::default();
    for m in 0..masters {
        let of = ip(1, m * (replicas + 1));
        for r in 0..=replicas {
            let mut conf = Config::default();
            conf.port = 6379;
            conf.save.clear();
            conf.replicaof = (r > 0).then(|| ReplicaOf { host: of.to_string(), port: 6379 });
            plan.nodes.push(node(format!("m{m}r{r}"), ip(1, m * (replicas + 1) + r), conf, None));
        }
        let quorum = i64::from(sentinels / 2 + 1);
        watched.masters.push(MonitorConf::new(format!("master{m}"), of.to_string(), 6379, quorum));
    }
    for s in 0..sentinels {
        let mut conf = Config::default();
        conf.port = 26379;
        plan.nodes.push(node(format!("s{s}"), ip(2, s), conf, Some(watched.clone())));
    }
    plan.formation = Formation::Sentinel;
    Arc::new(plan)
}

fn main() {
    // `cargo bench -p slotscope-benches --bench engine -- writes` prints only these rows, for
    // profiling. Also `sentinels`, `syncs` and `trials`.
    if std::env::args().any(|a| a == "syncs") {
        syncs();
        return;
    }
    if std::env::args().any(|a| a == "trials") {
        trials();
        return;
    }
    if std::env::args().any(|a| a == "writes") {
        writes();
        return;
    }
    if std::env::args().any(|a| a == "sentinels") {
        sentinels();
        return;
    }
    // `cargo test --benches` only checks that it runs.
    if std::env::args().any(|a| a == "--test") {
        let mut w = formed(6, 15000);
        w.run_for(Dur::secs(60));
        return;
    }
    if let Some(nodes) = option_numbers("--row") {
        for (size, floor) in CLUSTERS {
            if nodes.contains(&u64::from(size)) {
                row(size, floor);
            }
        }
        return;
    }
    let sizes = option_numbers("--nodes");
    table(sizes.as_deref());
    if sizes.as_deref().is_none_or(|s| s.contains(&0)) {
        sentinels();
    }
    if sizes.is_some() {
        return;
    }
    writes();
    trials();
    let mut criterion = Criterion::default()
        .warm_up_time(Duration::from_millis(300))
        .measurement_time(Duration::from_secs(1))
        .configure_from_args();
    checkpoints(&mut criterion);
    criterion.final_summary();
}
