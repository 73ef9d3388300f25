//! Times slot functions, and discards the samples that other work on the core has disturbed.

use std::hint::black_box;
use std::ops::Range;
use std::time::{Duration, Instant};

use super::{Contender, Workload};

/// A sample is disturbed if the fixed work took this many times as long as at best.
const MAX_SLOWDOWN: f64 = 1.08;
const MIN_ROUNDS: usize = 5;

/// The result of one function on one workload.
#[derive(serde::Serialize)]
pub struct Measured {
    /// Name of the workload.
    pub workload: String,
    /// Mean length of a key in bytes.
    pub mean_len: f64,
    /// Name of the slot function.
    pub contender: String,
    /// Median time per key in nanoseconds, over undisturbed measurements.
    pub ns_per_key: f64,
    /// Speed relative to the baseline.
    pub ratio: f64,
    /// Number of undisturbed measurements, taking the minimum over all chunks of keys. If fewer
    /// than a quarter are undisturbed, `ns_per_key` is based on the least disturbed quarter.
    pub calm: usize,
}

impl Measured {
    /// Returns the throughput in GB/s.
    pub fn gb_per_s(&self) -> f64 {
        self.mean_len / self.ns_per_key
    }
}

/// How thoroughly to measure a workload.
#[derive(Clone, Copy)]
pub struct Effort {
    /// Approximate duration of a measurement.
    pub slice: Duration,
    /// Required number of undisturbed measurements of each function on each part of the workload.
    pub rounds: usize,
    /// Time limit, although at least five rounds always run. If fewer than a quarter of the
    /// measurements are undisturbed when it expires, the least disturbed quarter is used.
    pub patience: Duration,
}

impl Effort {
    pub fn normal(workload: &Workload) -> Effort {
        let (rounds, seconds) = if workload.len() > 100_000 { (7, 10) } else { (21, 4) };
        Effort { slice: Duration::from_micros(100), rounds, patience: Duration::from_secs(seconds) }
    }
}

/// Returns the time taken by a fixed amount of work, in nanoseconds. The time goes up if something
/// else is running on the same core.
fn time_fixed_work() -> f64 {
    let start = Instant::now();
    let mut lanes = [1u64, 2, 3, 4, 5, 6, 7, 8];
    for i in 0..1500u64 {
        for (k, lane) in lanes.iter_mut().enumerate() {
            *lane = black_box(*lane ^ i).wrapping_add(k as u64);
        }
    }
    black_box(lanes);
    start.elapsed().as_nanos() as f64
}

/// Spins for 100 ms to bring the processor up to full speed, and returns the shortest
/// [`time_fixed_work`] time seen.
fn warm_up() -> f64 {
    let start = Instant::now();
    let mut calmest = f64::INFINITY;
    while start.elapsed() < Duration::from_millis(100) {
        calmest = f64::min(calmest, time_fixed_work());
    }
    calmest
}

/// The time of one measurement, and the slower of the [`time_fixed_work`] runs before and after it.
/// Both are in nanoseconds.
#[derive(Clone, Copy)]
struct Sample {
    noise: f64,
    ns: f64,
}

/// Benchmarks all functions on one workload, with the first as the baseline. The functions take
/// turns in each round. A measurement is discarded if something else ran on the core, because
/// interference does not slow all functions equally.
pub fn measure(
    workload: &Workload,
    contenders: &mut [Contender<'_>],
    effort: Effort,
) -> Vec<Measured> {
    let mut out = vec![0; workload.len()];
    let noise_limit = warm_up() * MAX_SLOWDOWN;
    let mut all = Vec::new();
    for contender in contenders {
        let passes = passes_per_sample(workload, contender, &mut out, effort);
        let parts =
            workload.chunks().into_iter().map(|keys| PartSamples { keys, samples: Vec::new() });
        all.push(ContenderSamples { contender, passes, parts: parts.collect() });
    }
    sample_in_rounds(&mut all, workload, &mut out, effort, noise_limit);
    let mut rows = Vec::new();
    let mut baseline_ns = None;
    for ContenderSamples { contender, parts, .. } in all {
        let calm = parts.iter().map(|part| part.undisturbed(noise_limit)).min();
        let ns: f64 = parts.into_iter().map(|part| part.median_ns(noise_limit)).sum();
        let ns_per_key = ns / workload.len() as f64;
        rows.push(Measured {
            workload: workload.name.clone(),
            mean_len: workload.mean_len(),
            contender: contender.name.clone(),
            ns_per_key,
            ratio: *baseline_ns.get_or_insert(ns_per_key) / ns_per_key,
            calm: calm.unwrap_or(0),
        });
    }
    rows
}

/// Takes samples until enough are undisturbed, or the time is up.
fn sample_in_rounds(
    all: &mut [ContenderSamples<'_, '_>],
    workload: &Workload,
    out: &mut [u16],
    effort: Effort,
    noise_limit: f64,
) {
    let begin = Instant::now();
    for round in 0.. {
        let mut parts = all.iter().flat_map(|timed| &timed.parts);
        let has_enough = parts.all(|part| part.undisturbed(noise_limit) >= effort.rounds);
        if has_enough || (round >= MIN_ROUNDS && begin.elapsed() >= effort.patience) {
            break;
        }
        for timed in all.iter_mut() {
            timed.sample_each_part(workload, out);
        }
    }
}

/// Returns the number of passes over the keys for one measurement.
fn passes_per_sample(
    workload: &Workload,
    contender: &mut Contender<'_>,
    out: &mut [u16],
    effort: Effort,
) -> u128 {
    contender.run(workload, out);
    let start = Instant::now();
    let mut n = 0u32;
    while n < 2 || start.elapsed() < effort.slice / 2 {
        contender.run(workload, out);
        n += 1;
    }
    let once = start.elapsed() / n;
    (effort.slice.as_nanos() / once.as_nanos().max(1)).max(1)
}

struct ContenderSamples<'c, 'a> {
    contender: &'c mut Contender<'a>,
    /// The number of passes over the keys in one sample.
    passes: u128,
    parts: Vec<PartSamples>,
}

impl ContenderSamples<'_, '_> {
    fn sample_each_part(&mut self, workload: &Workload, out: &mut [u16]) {
        let mut before = time_fixed_work();
        for PartSamples { keys, samples } in &mut self.parts {
            let start = Instant::now();
            for _ in 0..self.passes {
                self.contender.run_part(workload, keys.clone(), &mut out[keys.clone()]);
            }
            let ns = start.elapsed().as_nanos() as f64 / self.passes as f64;
            let after = time_fixed_work();
            samples.push(Sample { noise: f64::max(before, after), ns });
            before = after;
        }
    }
}

/// The samples of one function on one part of the keys.
struct PartSamples {
    keys: Range<usize>,
    samples: Vec<Sample>,
}

impl PartSamples {
    fn undisturbed(&self, noise_limit: f64) -> usize {
        self.samples.iter().filter(|sample| sample.noise < noise_limit).count()
    }

    /// Returns the median time of the undisturbed samples. If fewer than a quarter are
    /// undisturbed, uses the least disturbed quarter.
    fn median_ns(mut self, noise_limit: f64) -> f64 {
        let enough = self.undisturbed(noise_limit).max(self.samples.len() / 4).max(1);
        self.samples.sort_by(|a, b| a.noise.total_cmp(&b.noise));
        let kept = &mut self.samples[..enough];
        kept.sort_by(|a, b| a.ns.total_cmp(&b.ns));
        kept[kept.len() / 2].ns
    }
}
