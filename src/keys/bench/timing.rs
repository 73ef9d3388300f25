//! Times slot functions, and discards the samples that other work on the core has disturbed.

use std::hint::black_box;
use std::ops::Range;
use std::time::{Duration, Instant};

use super::workload::Workload;
use slot::Keys;

/// A sample is disturbed if the fixed work took this many times as long as at best.
const MAX_SLOWDOWN: f64 = 1.08;
const MIN_ROUNDS: usize = 5;
/// A result is disturbed if its spread is a larger share of it.
const MAX_SPREAD: f64 = 0.1;
/// Some processors lower their clock for about 2 ms after instructions on 512-bit registers.
const CLOCK_RECOVERY: Duration = Duration::from_millis(3);
const WARM_UP: Duration = Duration::from_millis(100);

type Run<'a> = Box<dyn FnMut(&Keys<'_>, &mut [u16]) + 'a>;

/// A slot function in the benchmark.
pub struct Contender<'a> {
    pub name: String,
    run: Run<'a>,
}

impl<'a> Contender<'a> {
    /// Creates a contender from a function that hashes one key.
    pub fn single(name: &str, f: impl Fn(&[u8]) -> u16 + 'a) -> Contender<'a> {
        let run = move |keys: &Keys<'_>, out: &mut [u16]| {
            for (slot, key) in out.iter_mut().zip(keys.iter()) {
                *slot = f(key);
            }
        };
        Contender { name: name.to_owned(), run: Box::new(run) }
    }

    /// Creates a contender from a function that hashes many keys.
    pub fn batch(name: &str, run: impl FnMut(&Keys<'_>, &mut [u16]) + 'a) -> Contender<'a> {
        Contender { name: name.to_owned(), run: Box::new(run) }
    }

    /// Computes the slots of all keys of a workload.
    pub fn run(&mut self, workload: &Workload, out: &mut [u16]) {
        self.run_part(workload, 0..workload.len(), out);
    }

    fn run_part(&mut self, workload: &Workload, part: Range<usize>, out: &mut [u16]) {
        (self.run)(&black_box(workload.keys_in(part)), out);
        black_box(out);
    }
}

/// Returns the index of a key for which the functions give different results, if there is one.
pub fn first_disagreement(workload: &Workload, contenders: &mut [Contender<'_>]) -> Option<usize> {
    let (first, others) = contenders.split_first_mut()?;
    let mut expected = vec![0; workload.len()];
    first.run(workload, &mut expected);
    others.iter_mut().find_map(|other| {
        let mut found = vec![u16::MAX; workload.len()];
        other.run(workload, &mut found);
        found.iter().zip(&expected).position(|(found, expected)| found != expected)
    })
}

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

/// A result, and how far it can be trusted.
#[derive(serde::Serialize)]
pub struct Timing {
    #[serde(flatten)]
    pub measured: Measured,
    /// Half the distance between the quartiles of the time per key, in nanoseconds.
    pub spread_ns: f64,
    /// Whether other work on the machine may have changed the result.
    pub disturbed: bool,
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

/// Brings the processor up to full speed, and returns the shortest [`time_fixed_work`] seen.
fn warm_up() -> f64 {
    let start = Instant::now();
    let mut calmest = f64::INFINITY;
    while start.elapsed() < WARM_UP {
        calmest = f64::min(calmest, time_fixed_work());
    }
    calmest
}

/// Keeps a function from paying for the previous one, which may have lowered the clock.
fn await_full_speed(calmest: f64) {
    let start = Instant::now();
    while time_fixed_work() > calmest * MAX_SLOWDOWN && start.elapsed() < CLOCK_RECOVERY {}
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
pub fn time(workload: &Workload, contenders: &mut [Contender<'_>], effort: Effort) -> Vec<Timing> {
    let mut out = vec![0; workload.len()];
    let calmest = warm_up();
    let mut all = Vec::new();
    for contender in contenders {
        let passes = passes_per_sample(workload, contender, &mut out, effort);
        let parts =
            workload.chunks().into_iter().map(|keys| PartSamples { keys, samples: Vec::new() });
        all.push(ContenderSamples { contender, passes, parts: parts.collect() });
    }
    sample_in_rounds(&mut all, workload, &mut out, effort, calmest);
    let mut rows = Vec::new();
    let mut baseline_ns = None;
    for timed in all {
        let calm = timed.undisturbed();
        let noise_limit = timed.noise_limit();
        // Even on an idle machine, chance leaves some part with few undisturbed samples.
        let all_calm: usize = timed.parts.iter().map(|part| part.undisturbed(noise_limit)).sum();
        let has_few_samples = all_calm < MIN_ROUNDS * timed.parts.len();
        let ContenderSamples { contender, parts, .. } = timed;
        let quartiles = Vec::from_iter(parts.into_iter().map(|part| part.quartiles(noise_limit)));
        let per_key = |quartile: usize| {
            quartiles.iter().map(|part| part[quartile]).sum::<f64>() / workload.len() as f64
        };
        let [low, median, high] = [0, 1, 2].map(per_key);
        let measured = Measured {
            workload: workload.name.clone(),
            mean_len: workload.mean_len(),
            contender: contender.name.clone(),
            ns_per_key: median,
            ratio: *baseline_ns.get_or_insert(median) / median,
            calm,
        };
        let spread_ns = (high - low) / 2.0;
        let disturbed = has_few_samples || spread_ns > median * MAX_SPREAD;
        rows.push(Timing { measured, spread_ns, disturbed });
    }
    rows
}

/// Takes samples until enough are undisturbed, or the time is up.
fn sample_in_rounds(
    all: &mut [ContenderSamples<'_, '_>],
    workload: &Workload,
    out: &mut [u16],
    effort: Effort,
    calmest: f64,
) {
    let begin = Instant::now();
    for round in 0.. {
        let has_enough = all.iter().all(|timed| timed.undisturbed() >= effort.rounds);
        if has_enough || (round >= MIN_ROUNDS && begin.elapsed() >= effort.patience) {
            break;
        }
        for timed in all.iter_mut() {
            await_full_speed(calmest);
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
    /// Each function has its own limit, because it may lower the clock itself.
    fn noise_limit(&self) -> f64 {
        let samples = self.parts.iter().flat_map(|part| &part.samples);
        samples.map(|sample| sample.noise).fold(f64::INFINITY, f64::min) * MAX_SLOWDOWN
    }

    /// Returns the number of undisturbed samples of the part that has the fewest.
    fn undisturbed(&self) -> usize {
        let noise_limit = self.noise_limit();
        self.parts.iter().map(|part| part.undisturbed(noise_limit)).min().unwrap_or(0)
    }

    fn sample_each_part(&mut self, workload: &Workload, out: &mut [u16]) {
        // An untimed pass fills the caches, and lets the clock settle.
        if let Some(first) = self.parts.first() {
            for _ in 0..self.passes {
                self.contender.run_part(workload, first.keys.clone(), out);
            }
        }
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

    /// Returns the three quartiles of the undisturbed samples, in nanoseconds. If fewer than a
    /// quarter are undisturbed, uses the least disturbed quarter.
    fn quartiles(mut self, noise_limit: f64) -> [f64; 3] {
        let enough = self.undisturbed(noise_limit).max(self.samples.len() / 4).max(1);
        self.samples.sort_by(|a, b| a.noise.total_cmp(&b.noise));
        let kept = &mut self.samples[..enough];
        kept.sort_by(|a, b| a.ns.total_cmp(&b.ns));
        [1, 2, 3].map(|quarters| kept[kept.len() * quarters / 4].ns)
    }
}
