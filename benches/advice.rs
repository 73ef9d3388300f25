//! The time of `explain failover` beside that of its trials, and the time for advice after a
//! cluster has lost the majority of its masters, beside one plain run of that cluster:
//! `cargo bench -p slotscope-benches --bench advice`.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // uses clocks and floats

use std::path::Path;
use std::process::{Command, ExitCode};
use std::time::Instant;

use engine::trace::Level;
use slotscope::scenario;

/// The same allocator as in the program.
#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// If this variable is set, the benchmark is the program `slotscope`.
const AS_PROGRAM: &str = "SLOTSCOPE_BENCH_AS_PROGRAM";
/// The numbers of nodes for which plans are rehearsed.
const CLUSTERS: [usize; 3] = [6, 30, 100];
/// The number of nodes for which only the facts are printed, and how many of them are asked.
const MANY_NODES: usize = 500;
const ASKED: usize = 252;
const REPEATS: usize = 3;
/// `explain failover` may cost as much as this many trials of it.
const TRIALS: &str = "150";

/// Returns a scenario in which just over half of the masters die. Each node has its own machine,
/// because `what-if` withholds plans that could overwrite a neighbour's dump.
fn lost_majority(masters: usize) -> String {
    let mut text = format!(
        r#"
        title = "A lost majority"
        end = "60s"

        [cluster]
        masters = {masters}
        replicas-per-master = 1
        ips = "fd00::N"
        form = "settled"

        [[client]]
        kind = "app"
        rate = 200
        "#
    );
    for master in 1..=masters / 2 + 1 {
        text += &format!("[[step]]\nat = \"10s\"\ndo.kill = \"n{master}\"\n");
    }
    text
}

/// Returns the replies of the first nodes at the end of a scenario.
fn transcript(text: &str, nodes: usize) -> String {
    let scenario = scenario::parse("bench", text, Path::new("")).expect("a valid scenario");
    let mut world = scenario.run(scenario.seed, Level::Headline).world;
    let mut transcript = String::new();
    for node in &scenario.plan.nodes[..nodes] {
        let host = world.host(&node.name).expect("a node");
        let address = node.addr();
        for question in [&["cluster", "nodes"][..], &["info"]] {
            transcript += &format!("{address}> {}\n", question.join(" "));
            let Some(reply) = world.ask(host, question) else {
                transcript += &format!("Could not connect to Redis at {address}: ");
                transcript += "Connection refused\n";
                break;
            };
            transcript += &String::from_utf8_lossy(reply.as_bytes().expect("a text"));
        }
    }
    transcript
}

/// Returns the median time of a command, in seconds. Its report must contain `expected`.
fn seconds(command: &[&str], file: &Path, expected: &str) -> f64 {
    let mut times = Vec::new();
    for _ in 0..REPEATS {
        let mut program = Command::new(std::env::current_exe().expect("the benchmark is a file"));
        program.env(AS_PROGRAM, "1").env("COLUMNS", "1000");
        program.args(command).arg(file).args(["--lang", "en"]);
        let start = Instant::now();
        let output = program.output().expect("the program starts");
        times.push(start.elapsed().as_secs_f64());
        let report = String::from_utf8_lossy(&output.stdout);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(report.contains(expected), "{command:?} lacks `{expected}`:\n{report}{errors}");
    }
    times.sort_by(f64::total_cmp);
    times[REPEATS / 2]
}

fn row(nodes: usize, has_plans: bool) {
    let folder = tempfile::tempdir().expect("a folder");
    let scenario = folder.path().join("lost.toml");
    let replies = folder.path().join("replies.txt");
    let text = lost_majority(nodes / 2);
    std::fs::write(&scenario, &text).expect("a file");
    std::fs::write(&replies, transcript(&text, nodes.min(ASKED))).expect("a file");
    if !has_plans {
        let facts = seconds(&["what-if"], &replies, "Clients cannot write");
        println!("{nodes:>6} {:>9} {facts:>9.3} (facts only)", "");
        return;
    }
    let run = seconds(&["run"], &scenario, "cannot write");
    let what_if = seconds(&["what-if", "-v"], &replies, "In rehearsal");
    let explain = seconds(&["explain", "--budget=0"], &scenario, "In rehearsal");
    println!("{nodes:>6} {run:>9.3} {what_if:>9.3} {explain:>9.3}");
}

fn reruns() {
    let file = Path::new("failover");
    let explain = seconds(&["explain", "--threads=1"], file, "What would have helped");
    let trials = seconds(&["lab", "--threads=1", "--trials", TRIALS], file, "trials");
    println!("`failover` on one thread, median of {REPEATS}");
    println!(
        "explain {explain:.2} s, {TRIALS} trials {trials:.2} s, ratio {:.2}",
        explain / trials
    );
}

fn main() -> ExitCode {
    if std::env::var_os(AS_PROGRAM).is_some() {
        return slotscope::internal::main();
    }
    // `cargo test --benches` only checks that it runs.
    let is_test = std::env::args().any(|argument| argument == "--test");
    if !is_test {
        reruns();
    }
    println!("seconds after a lost majority, median of {REPEATS}");
    println!("{:>6} {:>9} {:>9} {:>9}", "nodes", "run", "what-if", "explain");
    if is_test {
        row(CLUSTERS[0], true);
        return ExitCode::SUCCESS;
    }
    for nodes in CLUSTERS {
        row(nodes, true);
    }
    row(MANY_NODES, false);
    ExitCode::SUCCESS
}
