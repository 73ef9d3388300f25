//! The processor time for a minute of six nodes with a writer and a failover, on the model and on
//! real servers: `cargo bench -p slotscope-benches --bench real -- [SERVER]...`.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // uses clocks and floats

use std::path::Path;
use std::process::{Command, ExitCode};

/// The same allocator as in the program.
#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// If this variable is set, the benchmark is the program `slotscope`.
const AS_PROGRAM: &str = "SLOTSCOPE_BENCH_AS_PROGRAM";
const TRIALS: u32 = 10;
/// The unit of the times in `/proc`.
const TICKS_PER_SECOND: f64 = 100.0;

/// Returns the processor time of all descendants that have ended, in seconds.
fn time_of_children() -> f64 {
    let status = std::fs::read_to_string("/proc/self/stat").expect("Linux");
    let (_, fields) = status.rsplit_once(") ").expect("a name in brackets");
    let user_and_system = fields.split(' ').skip(13).take(2);
    let ticks: f64 = user_and_system.map(|ticks| ticks.parse::<f64>().expect("a number")).sum();
    ticks / TICKS_PER_SECOND
}

fn seconds_per_trial(options: &[&str], trials: u32) -> f64 {
    let mut program = Command::new(std::env::current_exe().expect("the benchmark is a file"));
    program.env(AS_PROGRAM, "1").arg("lab");
    program.arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("six-nodes.toml"));
    program.args(["--threads", "1", "--trials", &trials.to_string()]).args(options);
    let before = time_of_children();
    let output = program.output().expect("the program starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    (time_of_children() - before) / f64::from(trials)
}

fn main() -> ExitCode {
    if std::env::var_os(AS_PROGRAM).is_some() {
        return slotscope::internal::main();
    }
    let mut servers =
        Vec::from_iter(std::env::args().skip(1).filter(|word| !word.starts_with('-')));
    if servers.is_empty() {
        servers.push("redis-server".into());
    }
    let model = seconds_per_trial(&[], 20 * TRIALS);
    println!("processor time of a simulated minute");
    println!("{model:>7.3} s          the model");
    for server in servers {
        let real = seconds_per_trial(&["--server", &server], TRIALS);
        println!("{real:>7.3} s {:>6.0}x  {server}", real / model);
    }
    ExitCode::SUCCESS
}
