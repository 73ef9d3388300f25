//! Whether a settled start agrees with a cluster that was formed and has run for ten minutes.
//!
//! `cargo bench -p slotscope-benches --bench settled` takes half an hour of processor time, and
//! fails if a metric differs. Numbers after `--` choose among the sizes.

#[path = "../tests/support/settled.rs"]
mod settled;

use std::process::ExitCode;

use settled::{Cluster, LONG_RUN};

#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Each number of nodes with its trials.
const SIZES: [(u32, u64); 3] = [(6, 200), (100, 200), (300, 30)];

fn main() -> ExitCode {
    let chosen = Vec::from_iter(std::env::args().filter_map(|word| word.parse::<u32>().ok()));
    let mut code = ExitCode::SUCCESS;
    for (nodes, trials) in SIZES {
        if !chosen.is_empty() && !chosen.contains(&nodes) {
            continue;
        }
        for version in ["redis-8.8", "valkey-9.1"] {
            let title = format!("{nodes} nodes, {version}, {trials} trials");
            println!("\n{title:<40} {:>10} {:>10} {:>6}", "settled", "formed", "p");
            for row in (Cluster { nodes, version, trials }).compare(LONG_RUN) {
                let verdict = if row.differs() { "  differs" } else { "" };
                println!(
                    "{:<40} {:>10.1} {:>10.1} {:>6.3}{verdict}",
                    row.metric, row.settled_median, row.formed_median, row.p
                );
                if row.differs() {
                    code = ExitCode::FAILURE;
                }
            }
        }
    }
    code
}
