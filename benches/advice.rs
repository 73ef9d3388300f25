//! The time for advice after a cluster has lost the majority of its masters, beside the time of one
//! plain run of that cluster: `cargo bench -p slotscope-benches --bench advice`.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // uses clocks and floats

use std::path::Path;
use std::process::{Command, ExitCode};
use std::time::Instant;

use slotscope::scenario;
use slotscope::trace::Level;

/// The same allocator as in the program.
#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// If this variable is set, the benchmark is the program `slotscope`.
const AS_PROGRAM: &str = "SLOTSCOPE_BENCH_AS_PROGRAM";
/// Numbers of nodes, each with the target for advice in seconds.
const CLUSTERS: [(usize, u32); 2] = [(6, 2), (200, 20)];
const REPEATS: usize = 3;

/// Returns a scenario in which just over half of the masters die.
fn lost_majority(masters: usize) -> String {
    let mut text = format!(
        "title = \"A lost majority\"\nend = \"60s\"\n\
         [cluster]\nmasters = {masters}\nreplicas-per-master = 1\nform = \"nodes.conf\"\n"
    );
    for master in 1..=masters / 2 + 1 {
        text += &format!("[[step]]\nat = \"1s\"\ndo.kill = \"n{master}\"\n");
    }
    text
}

/// Returns a node's reply to CLUSTER NODES at the end of a scenario.
fn table(text: &str, node: &str) -> Vec<u8> {
    let scenario = scenario::parse("bench", text, Path::new("")).expect("a valid scenario");
    let mut world = scenario.run(scenario.seed, Level::Headline).world;
    let witness = world.host(node).expect("a node");
    let reply = world.ask(witness, &["CLUSTER", "NODES"]).expect("a reply");
    reply.as_bytes().expect("a text").to_vec()
}

/// Returns the median time of a command, in seconds. Its report must contain `expected`.
fn seconds(command: &str, file: &Path, expected: &str) -> f64 {
    let mut times = Vec::new();
    for _ in 0..REPEATS {
        let mut program = Command::new(std::env::current_exe().expect("the benchmark is a file"));
        program.env(AS_PROGRAM, "1").env("COLUMNS", "1000");
        program.arg(command).arg(file).args(["--lang", "en"]);
        let start = Instant::now();
        let output = program.output().expect("the program starts");
        times.push(start.elapsed().as_secs_f64());
        let report = String::from_utf8_lossy(&output.stdout);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(report.contains(expected), "{command} lacks `{expected}`:\n{report}{errors}");
    }
    times.sort_by(f64::total_cmp);
    times[REPEATS / 2]
}

fn row(nodes: usize, target: u32) {
    let folder = tempfile::tempdir().expect("a folder");
    let scenario = folder.path().join("lost.toml");
    let paste = folder.path().join("nodes.txt");
    let masters = nodes / 2;
    let text = lost_majority(masters);
    std::fs::write(&scenario, &text).expect("a file");
    std::fs::write(&paste, table(&text, &format!("n{masters}"))).expect("a file");
    let run = seconds("run", &scenario, "cannot write");
    let what_if = seconds("what-if", &paste, "TAKEOVER");
    let explain = seconds("explain", &scenario, "In rehearsal");
    println!("{nodes:>6} {run:>9.3} {what_if:>9.3} {explain:>9.3} {target:>9}");
}

fn main() -> ExitCode {
    if std::env::var_os(AS_PROGRAM).is_some() {
        return slotscope::cli::main();
    }
    // `cargo test --benches` only checks that it runs.
    let is_test = std::env::args().any(|argument| argument == "--test");
    let clusters = if is_test { &CLUSTERS[..1] } else { &CLUSTERS[..] };
    println!("seconds after a lost majority, median of {REPEATS}");
    println!("{:>6} {:>9} {:>9} {:>9} {:>9}", "nodes", "run", "what-if", "explain", "target");
    for &(nodes, target) in clusters {
        row(nodes, target);
    }
    ExitCode::SUCCESS
}
