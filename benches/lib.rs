//! Benchmarks of the simulator: `cargo bench -p slotscope-benches`. Those of slots are in `slot/`.
