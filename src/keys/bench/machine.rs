//! Notices other programs that keep the machine busy.
//!
//! The timing cannot: if another program shares its core all the time, every sample is equally
//! slow.

use std::thread;
use std::time::{Duration, Instant};

const PROBE_TIME: Duration = Duration::from_millis(150);
/// A thread that does not see the clock for this long has been put aside.
const MIN_PAUSE: Duration = Duration::from_micros(500);
/// The share of the processor time that other programs may take.
const MAX_OTHER_WORK: f64 = 0.15;

/// Runs a thread on every core for a moment, and returns whether they had to wait for their turn.
pub fn is_busy() -> bool {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let paused: Duration = thread::scope(|scope| {
        let probes = Vec::from_iter((0..cores).map(|_| scope.spawn(time_paused)));
        probes.into_iter().filter_map(|probe| probe.join().ok()).sum()
    });
    paused > PROBE_TIME.mul_f64(cores as f64 * MAX_OTHER_WORK)
}

fn time_paused() -> Duration {
    let start = Instant::now();
    let mut last = start;
    let mut paused = Duration::ZERO;
    while last - start < PROBE_TIME {
        let now = Instant::now();
        if now - last > MIN_PAUSE {
            paused += now - last;
        }
        last = now;
    }
    paused
}
