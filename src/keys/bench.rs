//! Benchmark of slot functions for `slotscope slot --bench`, and for `benches/slot.rs`, which adds
//! other crates.

use std::time::{Duration, Instant};
use std::{hint::black_box, ops::Range};

use crate::base::tr;
use crate::report::{Column, Report, Screen, Table};
use crate::slot::{self, Keys, SLOTS};

/// Keys to hash. `bytes` holds the concatenated keys, and `offsets` marks their boundaries.
pub struct Workload {
    pub name: String,
    pub bytes: Vec<u8>,
    pub offsets: Vec<u32>,
}

impl Workload {
    pub fn new(name: &str, keys: impl IntoIterator<Item = Vec<u8>>) -> Workload {
        let mut workload = Workload { name: name.to_owned(), bytes: Vec::new(), offsets: vec![0] };
        for key in keys {
            workload.bytes.extend_from_slice(&key);
            workload
                .offsets
                .push(u32::try_from(workload.bytes.len()).expect("bench keys are small"));
        }
        workload
    }

    fn keys_in(&self, part: Range<usize>) -> Keys<'_> {
        Keys::packed(&self.bytes, &self.offsets[part.start..=part.end])
            .expect("the offsets were made from the keys")
    }

    /// Splits the keys into small chunks, so that a burst of noise affects only a few measurements.
    fn chunks(&self) -> Vec<Range<usize>> {
        const PART: usize = 8192;
        (0..self.len()).step_by(PART).map(|first| first..self.len().min(first + PART)).collect()
    }

    pub fn len(&self) -> usize {
        self.offsets.len() - 1
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn mean_len(&self) -> f64 {
        self.bytes.len() as f64 / self.len() as f64
    }
}

/// A pseudorandom generator with fixed seeds, so that every benchmark hashes the same keys.
struct Xorshift(u64);

impl Xorshift {
    fn next(&mut self) -> u64 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 >> 8
    }

    fn below(&mut self, n: u64) -> u64 {
        self.next() % n
    }
}

/// Returns keys of a fixed length, few enough to fit in the L1 cache.
pub fn of_length(len: usize) -> Workload {
    let mut rng = Xorshift(len as u64 + 1);
    let count = (24 * 1024 / len).clamp(16, 1000);
    let letters = b"abcdefghijklmnopqrstuvwxyz:0123456789";
    let keys = (0..count)
        .map(|_| (0..len).map(|_| letters[rng.below(letters.len() as u64) as usize]).collect());
    Workload::new(&format!("{len} B"), keys.collect::<Vec<_>>())
}

/// Returns keys such as `{user1000}.following`.
pub fn tagged() -> Workload {
    let mut rng = Xorshift(77);
    let tails = [".following", ".followers", ":cart", ".inbox"];
    let keys = (0..1000).map(|_| {
        format!("{{user{}}}{}", 1000 + rng.below(9000), tails[rng.below(4) as usize]).into_bytes()
    });
    Workload::new("tagged", keys.collect::<Vec<_>>())
}

/// Returns realistic application keys: counters, sessions, UUIDs, tagged keys and a few long ones.
/// Their mean length is 26.7 bytes.
pub fn mixed(count: usize) -> Workload {
    let mut rng = Xorshift(4711);
    let mut key = || {
        let n = rng.next();
        match rng.below(100) {
            0..18 => format!("user:{}", n % 10_000_000),
            18..26 => format!("order:{:010}", n % 10_000_000_000),
            26..42 => format!("session:{:016x}{:016x}", n, rng.next()),
            42..54 => {
                format!(
                    "{{user{}}}.{}",
                    n % 1_000_000,
                    ["following", "followers", "inbox"][n as usize % 3]
                )
            }
            54..64 => format!("cache:product:{}:v{}", n % 1_000_000, n % 9),
            64..72 => format!("rate:10.{}.{}.{}", n % 256, n / 256 % 256, n / 65536 % 256),
            72..84 => {
                let n = n as u32;
                let low = rng.next() & 0xFFFF_FFFF_FFFF;
                format!(
                    "{n:08x}-{:04x}-4{:03x}-a{:03x}-{low:012x}",
                    low % 65536,
                    n % 4096,
                    n % 4095
                )
            }
            84..92 => format!("{{tenant:{}}}:cart:{:x}", n % 500, rng.next() as u32),
            92..95 => format!("queue:mail:{}", n % 1000),
            _ => format!(
                "page:/en/shop/{}/item-{}?sort=price&page={}&ref=newsletter-{}",
                n % 99,
                n,
                n % 50,
                n % 9999
            ),
        }
    };
    let name = if count >= 1_000_000 { "mixed 1M" } else { "mixed 1k" };
    Workload::new(name, (0..count).map(|_| key().into_bytes()).collect::<Vec<_>>())
}

pub fn workloads() -> Vec<Workload> {
    let mut all: Vec<Workload> = [9, 10, 12, 16, 32, 64, 256, 1024].map(of_length).into();
    all.extend([tagged(), mixed(1000), mixed(1_000_000)]);
    all
}

/// Lists the processor features that the kernels use, and whether this machine has them.
pub fn processor() -> String {
    let (present, missing): (Vec<_>, Vec<_>) =
        slot::features().into_iter().partition(|&(_, is_present)| is_present);
    tr!(
        "processor features: {}; missing: {}\n",
        "处理器特性：{}；缺少：{}\n",
        feature_names(&present),
        feature_names(&missing)
    )
}

fn feature_names(features: &[(&str, bool)]) -> String {
    let names: Vec<&str> = features.iter().map(|&(name, _)| name).collect();
    if names.is_empty() { tr!("none", "无") } else { names.join(" ") }
}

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

pub(crate) const BASELINE: &str = "crc16 0.4";

/// Computes a slot with the `crc16` crate, like redis-rs.
pub fn baseline(key: &[u8]) -> u16 {
    crc16::State::<crc16::XMODEM>::calculate(plain_tag(key)) & (SLOTS - 1)
}

/// Returns the hashed part of a key, as most clients compute it.
pub fn plain_tag(key: &[u8]) -> &[u8] {
    let Some(open) = key.iter().position(|&b| b == b'{') else { return key };
    match key[open + 1..].iter().position(|&b| b == b'}') {
        Some(len) if len > 0 => &key[open + 1..open + 1 + len],
        _ => key,
    }
}

/// Returns the functions to benchmark: the baseline, all kernels that this machine supports,
/// `key_slot` and `key_slots`. Each kernel appears twice, for single keys and for batches.
pub fn ours() -> Vec<Contender<'static>> {
    let mut all = vec![Contender::single(BASELINE, baseline)];
    // Use a closure rather than a function pointer, so that it can be inlined just like the other
    // crates' functions.
    all.push(Contender::single(slot::PORTABLE.name, |key| slot::PORTABLE.slot(key)));
    for kernel in slot::kernels().into_iter().skip(1) {
        all.push(Contender::single(kernel.name, move |key| kernel.slot(key)));
    }
    all.push(Contender::single("key_slot", slot::key_slot));
    for kernel in slot::kernels() {
        all.push(Contender::batch(&format!("{} batch", kernel.name), move |keys, out| {
            kernel.slots(keys, out);
        }));
    }
    all.push(Contender::batch("key_slots", |keys, out| {
        slot::key_slots(keys, out);
    }));
    all
}

/// Returns the baseline and the functions of the named kernels, or of all kernels if `names` is
/// empty.
///
/// # Errors
/// Fails if this machine does not support one of the kernels.
pub fn of_kernels(names: &[String]) -> Result<Vec<Contender<'static>>, String> {
    let known: Vec<&str> = slot::kernels().iter().map(|kernel| kernel.name).collect();
    if let Some(wrong) = names.iter().find(|name| !known.contains(&name.as_str())) {
        return Err(tr!(
            "this machine has no kernel `{wrong}`, only {}",
            "本机没有内核 `{wrong}`，只有 {}",
            known.join(", ")
        ));
    }
    let mut all = ours();
    let wanted = |name: &str| names.iter().any(|n| *n == name.trim_end_matches(" batch"));
    all.retain(|contender| {
        names.is_empty() || contender.name == BASELINE || wanted(&contender.name)
    });
    Ok(all)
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
    /// A sample is disturbed if the fixed work took this many times as long as at best.
    const MAX_SLOWDOWN: f64 = 1.08;
    const MIN_ROUNDS: usize = 5;
    let mut out = vec![0; workload.len()];
    let noise_limit = warm_up() * MAX_SLOWDOWN;
    let mut all = Vec::new();
    for contender in contenders {
        let passes = passes_per_sample(workload, contender, &mut out, effort);
        let parts =
            workload.chunks().into_iter().map(|keys| PartSamples { keys, samples: Vec::new() });
        all.push(ContenderSamples { contender, passes, parts: parts.collect() });
    }
    let begin = Instant::now();
    for round in 0.. {
        let mut parts = all.iter().flat_map(|timed| &timed.parts);
        let has_enough = parts.all(|part| part.undisturbed(noise_limit) >= effort.rounds);
        if has_enough || (round >= MIN_ROUNDS && begin.elapsed() >= effort.patience) {
            break;
        }
        for timed in &mut all {
            timed.sample_each_part(workload, &mut out);
        }
    }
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

/// Formats the results as a table.
pub fn table(rows: &[Measured]) -> String {
    let mut report = Report::default();
    report.table(all_results(rows));
    report.render(Screen::PLAIN)
}

pub(crate) fn all_results(rows: &[Measured]) -> Table {
    let mut table = Table::new([
        Column::fixed(tr!("keys", "键")),
        Column::right(tr!("mean length", "平均长度")),
        Column::fixed(tr!("function", "函数")),
        Column::right(tr!("ns/key", "ns/键")),
        Column::right("GB/s"),
        Column::right(tr!("speed", "速度")),
    ]);
    for row in rows {
        table.row([
            row.workload.clone(),
            format!("{:.1}", row.mean_len),
            row.contender.clone(),
            format!("{:.2}", row.ns_per_key),
            format!("{:.2}", row.gb_per_s()),
            format!("{:.1}x", row.ratio),
        ]);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Benchmark results are only comparable across versions if the keys stay the same.
    #[test]
    fn the_mixed_workload_does_not_change() {
        let workload = mixed(100_000);
        assert!((26.6..26.8).contains(&workload.mean_len()), "{}", workload.mean_len());
        let tagged =
            workload.keys_in(0..workload.len()).iter().filter(|k| k.starts_with(b"{")).count();
        assert!((19_000..21_000).contains(&tagged), "{tagged}");
    }

    #[test]
    fn measures_all_functions_on_all_parts() {
        let workload = mixed(20_000);
        let effort = Effort { slice: Duration::ZERO, rounds: 1, patience: Duration::ZERO };
        let rows = measure(&workload, &mut ours(), effort);
        assert_eq!(rows.len(), ours().len());
        assert!(rows.iter().all(|r| r.ns_per_key > 0.0 && r.ratio > 0.0));
        assert_eq!(rows[0].ratio, 1.0);
        assert_eq!(table(&rows).lines().count(), 1 + rows.len());
    }

    #[test]
    fn selects_kernels_by_name() {
        let names = |of: &[&str]| -> Result<Vec<String>, String> {
            let of: Vec<String> = of.iter().map(|&name| name.to_owned()).collect();
            Ok(of_kernels(&of)?.into_iter().map(|contender| contender.name).collect())
        };
        assert_eq!(names(&[]).map(|all| all.len()), Ok(ours().len()));
        assert_eq!(names(&["portable"]).unwrap(), [BASELINE, "portable", "portable batch"]);
        assert!(names(&["fastest"]).unwrap_err().contains("only portable"));
        assert!(processor().starts_with("processor features: "));
    }
}
