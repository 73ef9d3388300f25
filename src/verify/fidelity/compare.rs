//! Compares a simulation with a recording of real Redis, metric by metric.
//!
//! # The rule
//! A comparison passes if all of the following hold for the metrics of the recording:
//! 1. No test has `p < 0.01` after Holm's correction. The values are compared with the two-sample
//!    Kolmogorov-Smirnov test. If some trials have no value for a metric, a separate row
//!    (`has won`) compares the share of trials that have one with Fisher's exact test.
//! 2. The medians differ by at most 5%, or 25 ms for metrics in ms, or the 99.9% bootstrap interval
//!    of their difference contains 0.
//! 3. The simulation has all metrics of the recording.
//!
//! Some metrics are shown but not compared: times that the recorder sets itself
//! ([`PARAMETER_METRICS`]), and metrics that depend on the recording machine instead of Redis
//! ([`Exceptions`]). For `idle_` metrics, the share of trials is not compared, because it is a
//! parameter of the recorder.
//!
//! # Few trials
//! With fewer than [`FEW`] values on a side, the median has no 99.9% interval (see
//! [`Bootstrap::pooled_band`]), and the bootstrap's interval is far too narrow. With two recorded
//! values, the interval excludes 0 half of the time even if both sides have the same distribution.
//! The rule still applies to such rows. But if the medians are too far apart, and the pooled band
//! shows that this is normal for samples of these sizes, the row has a note about it. With
//! [`Options::few`], such a difference is accepted.
//!
//! # How reliable the rule is
//! Measured by splitting recordings at random, with 1,000 resamples. The test `rates` below repeats
//! this with 10,000.
//! - Two halves of the same recording agree in 962 (S1 at node timeout 2000; 987 with 10,000
//!   resamples, and [`Options::default`] uses 100,000), 995 (S1 at 5000), 1000 (S2), 999 (S4) and
//!   1000 (S5) of 1,000 splits.
//! - With 2, 5 and 10 trials of S1 as the recording and the rest as the simulation, 987, 989 and
//!   992 of 1,000 agree. Without the pooled band, only 7, 782 and 946 agree.
//! - A shift by 15% of the median between two halves of S1 (30 trials each) is detected in 98 of
//!   100 splits for `pfail_last`, 93 for `slots_served`, 91 for `won` and 72 for `fail_first`.
//!   Against all 60 trials, it is detected in every metric tried. With 30 trials per side, shifts
//!   smaller than the spread are rarely detected: 10% of `won` in 35 of 100 splits, 15% of
//!   `announced_delay` in 5.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::recording::Recording;
use crate::tolerance::Tolerance;
use engine::base::tr;
use lab::{Bootstrap, Interval, Samples, Unit, VariantSamples};
use support::{Order as _, par_map};

/// Metrics that the recorder itself controls. They are trial parameters, not results.
pub const PARAMETER_METRICS: [&str; 6] =
    ["restart_at", "cont_at", "heal_at", "killed_at", "back_at", "cut_at"];

/// Minimum number of values for which a median has a 99.9% confidence interval: `1 - 2^(1-n)` first
/// exceeds 99.9% at n = 11.
pub const FEW: usize = 11;

/// Settings for the comparison rule described in the module documentation.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Options {
    /// Minimum p-value after Holm's correction.
    pub alpha: f64,
    /// Allowed difference between the medians, as a fraction of the recorded median.
    pub relative: f64,
    /// Allowed difference between the medians, in milliseconds.
    pub absolute_ms: f64,
    /// Confidence level of the bootstrap interval for the difference, such as 0.999.
    pub level: f64,
    /// Whether to accept a difference between medians that lies within the pooled band when either
    /// side has few values. This relaxes the rule in the module documentation.
    pub few: bool,
    /// Bootstrap settings for all confidence intervals.
    pub bootstrap: Bootstrap,
}

impl Default for Options {
    fn default() -> Self {
        // Only one resample in 2,000 falls beyond each end of a 99.9% interval, so a large number
        // of resamples is needed.
        let bootstrap = Bootstrap { resamples: 100_000, ..Bootstrap::default() };
        Options {
            alpha: 0.01,
            relative: Tolerance::OF_THE_MODEL.0,
            absolute_ms: 25.0,
            level: 0.999,
            few: false,
            bootstrap,
        }
    }
}

/// The comparison of a simulation with a recording.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Comparison {
    /// The recording. Null if two sets of samples were compared.
    pub source: Option<Source>,
    /// The thresholds and other settings of the comparison.
    pub options: Options,
    /// Whether the simulation agrees with the recording.
    pub passes: bool,
    /// Number of statistical tests performed.
    pub tests: usize,
    /// Trials per variant.
    pub trials: BTreeMap<String, Trials>,
    /// All metrics, sorted by variant. Within a variant, times come first, sorted by their median.
    pub rows: Vec<Row>,
    /// Metrics that have no value in the simulation and none in the recording, formatted as
    /// `variant metric`.
    pub never: Vec<String>,
}

/// Number of trials of one variant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Trials {
    /// Number of simulated trials.
    pub simulated: usize,
    /// Number of recorded trials.
    pub recorded: usize,
}

/// Information about the recording.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Source {
    /// File name, without the directory.
    pub file: String,
    /// The recorder's name for the scenario, such as `S1`.
    pub scenario: String,
    /// The Redis version that was recorded.
    pub redis_version: String,
    /// cluster-node-timeout in ms.
    pub node_timeout: Option<u64>,
    /// Number of masters.
    pub masters: Option<u64>,
    /// Number of replicas per master.
    pub replicas: Option<u64>,
    /// Number of trials that the recorder could not finish.
    pub failed_trials: usize,
    /// The recorder's median and maximum scheduling delay in ms, which indicate how noisy its
    /// machine was.
    pub loop_lag_ms: Option<(f64, f64)>,
}

/// The simulated and recorded results for one metric of one variant.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Row {
    /// Name of the scenario variant.
    pub variant: String,
    /// Name of the metric.
    pub metric: String,
    /// How the metric is compared, or why it is not compared.
    pub kind: Kind,
    /// Unit of the metric.
    pub unit: Unit,
    /// Simulated values.
    pub simulated: Side,
    /// Recorded values.
    pub recorded: Side,
    /// Kolmogorov-Smirnov distance. Set only for rows of kind `value`.
    pub ks_distance: Option<f64>,
    /// p-value of the test.
    pub p: Option<f64>,
    /// p-value after Holm's correction.
    pub p_holm: Option<f64>,
    /// Simulated minus recorded median, in the unit of the metric.
    pub median_difference: Option<f64>,
    /// Bootstrap interval of `median_difference`.
    pub interval: Option<Interval>,
    /// Expected range of the difference between the medians if both sides have the same
    /// distribution. `None` if both sides have at least [`FEW`] values.
    pub pooled_band: Option<Interval>,
    /// Result of the comparison.
    pub verdict: Verdict,
    /// Reasons for the verdict, and any other remarks.
    pub notes: Vec<String>,
}

/// How a metric is compared, or why it is not compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Kind {
    /// Compares the values of a metric.
    Value,
    /// Compares the share of trials that have a value.
    Share,
    /// The metric is a parameter of the trial, which the recorder sets itself.
    Parameter,
    /// The metric depends on the recording machine.
    Machine,
    /// The simulation lacks this metric.
    OnlyRecorded,
    /// The recording lacks this metric.
    OnlySimulated,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    Agrees,
    Differs,
    NotCompared,
}

/// Statistics of a metric on one side: simulated or recorded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Side {
    /// Number of trials that have a value for the metric.
    pub n: usize,
    /// Total number of trials.
    pub trials: usize,
    /// 10th percentile.
    pub p10: Option<f64>,
    /// Median.
    pub median: Option<f64>,
    /// 90th percentile.
    pub p90: Option<f64>,
}

impl Side {
    /// Returns the fraction of trials that have a value for the metric. `None` if there are no
    /// trials.
    pub fn share(&self) -> Option<f64> {
        (self.trials > 0).then(|| self.n as f64 / self.trials as f64)
    }
}

impl Comparison {
    /// Returns the rows in which the simulation disagrees with the recording.
    pub fn failures(&self) -> impl Iterator<Item = &Row> {
        self.rows.iter().filter(|r| r.verdict == Verdict::Differs)
    }
}

/// Metrics that depend on the recording machine rather than on Redis. Maps (variant, metric) to the
/// reason.
pub type Exceptions = BTreeMap<(String, String), String>;

/// Like [`compare_recording`], without some more metrics.
pub fn compare_recording(
    file: &str,
    simulated: &Samples,
    recording: &Recording,
    options: Options,
    mut except: Exceptions,
) -> Comparison {
    let params = &recording.params;
    let name = file.rsplit(['/', '\\']).next().unwrap_or(file);
    let source = Source {
        file: name.to_owned(),
        scenario: recording.scenario.clone(),
        redis_version: recording.redis_version.clone(),
        node_timeout: params.node_timeout,
        masters: params.masters,
        replicas: params.replicas,
        failed_trials: recording.failed.len(),
        loop_lag_ms: recording.loop_lag_ms(),
    };
    except.extend(super::sentinel::machines_own(recording));
    let comparison = compare_except(simulated, &recording.samples(), options, &except);
    Comparison { source: Some(source), ..comparison }
}

/// Compares two sets of samples. Metrics that only the simulation has are listed but not compared.
pub fn compare(simulated: &Samples, recorded: &Samples, options: Options) -> Comparison {
    compare_except(simulated, recorded, options, &Exceptions::new())
}

pub(super) fn compare_except(
    simulated: &Samples,
    recorded: &Samples,
    options: Options,
    skip: &Exceptions,
) -> Comparison {
    let nothing = VariantSamples::default();
    let variants: BTreeSet<&String> =
        simulated.variants.keys().chain(recorded.variants.keys()).collect();
    let mut pairs = Vec::new();
    let mut never = Vec::new();
    let mut trials: BTreeMap<String, Trials> = BTreeMap::new();
    for variant in variants {
        let simulated = simulated.variants.get(variant).unwrap_or(&nothing);
        let recorded = recorded.variants.get(variant).unwrap_or(&nothing);
        trials.insert(
            variant.clone(),
            Trials { simulated: simulated.trials, recorded: recorded.trials },
        );
        let metrics: BTreeSet<&String> =
            simulated.metrics.keys().chain(recorded.metrics.keys()).collect();
        for metric in metrics {
            let reason = skip.get(&(variant.clone(), metric.clone())).map(String::as_str);
            let pair = Pair { variant, metric, simulated, recorded, reason };
            if pair.values(simulated).is_empty() && pair.values(recorded).is_empty() {
                never.push(format!("{variant} {metric}"));
            } else {
                pairs.push(pair);
            }
        }
    }
    let mut rows: Vec<Row> =
        par_map(pairs.len(), |i| pairs[i].rows(&options)).into_iter().flatten().collect();
    sort_rows(&mut rows);
    correct_p_values(&mut rows, Kind::Value);
    correct_p_values(&mut rows, Kind::Share);
    for row in &mut rows {
        judge(row, &options);
    }
    let lacks_variant = trials.values().any(|count| count.recorded > 0 && count.simulated == 0);
    let passes = !lacks_variant
        && rows.iter().all(|row| row.verdict != Verdict::Differs)
        && rows.iter().any(|row| row.verdict == Verdict::Agrees);
    let tests = rows.iter().filter(|r| r.p.is_some()).count();
    Comparison { source: None, options, passes, tests, trials, rows, never }
}

/// Puts the rows into the order of [`Comparison::rows`].
fn sort_rows(rows: &mut [Row]) {
    let group = |row: &Row| (row.variant.clone(), row.kind == Kind::Share, row.unit);
    let median = |row: &Row| row.recorded.median.or(row.simulated.median).unwrap_or(f64::INFINITY);
    rows.order_by(|a, b| {
        let by_median = median(a).total_cmp(&median(b));
        group(a).cmp(&group(b)).then(by_median).then_with(|| a.metric.cmp(&b.metric))
    });
}

/// The simulated and the recorded values of one metric of one variant.
struct Pair<'a> {
    variant: &'a str,
    metric: &'a str,
    simulated: &'a VariantSamples,
    recorded: &'a VariantSamples,
    /// Why the metric depends on the recording machine, if it does.
    reason: Option<&'a str>,
}

impl Pair<'_> {
    fn values<'v>(&self, side: &'v VariantSamples) -> &'v [f64] {
        side.metrics.get(self.metric).map_or(&[], Vec::as_slice)
    }

    fn rows(&self, options: &Options) -> Vec<Row> {
        if let Some(row) = self.excluded_row() {
            return vec![row];
        }
        let simulated = self.values(self.simulated);
        let recorded = self.values(self.recorded);
        let mut rows = Vec::new();
        if !simulated.is_empty() && !recorded.is_empty() {
            rows.push(self.compare_values(options));
        }
        let is_in_all_trials =
            simulated.len() == self.simulated.trials && recorded.len() == self.recorded.trials;
        if !is_in_all_trials && !self.metric.starts_with("idle_") {
            rows.push(self.compare_shares());
        }
        rows
    }

    /// Returns the only row of a metric that gets no statistical test.
    fn excluded_row(&self) -> Option<Row> {
        if PARAMETER_METRICS.contains(&self.metric) {
            Some(self.row(Kind::Parameter, Verdict::NotCompared))
        } else if let Some(reason) = self.reason {
            Some(Row {
                notes: vec![reason.into()],
                ..self.row(Kind::Machine, Verdict::NotCompared)
            })
        } else if !self.simulated.metrics.contains_key(self.metric) {
            Some(Row {
                notes: vec![tr!("missing from the simulation", "模拟中没有这项指标")],
                ..self.row(Kind::OnlyRecorded, Verdict::Differs)
            })
        } else if !self.recorded.metrics.contains_key(self.metric) {
            Some(Row {
                notes: vec![tr!("missing from the recording", "录制中没有这项指标")],
                ..self.row(Kind::OnlySimulated, Verdict::NotCompared)
            })
        } else {
            None
        }
    }

    fn compare_shares(&self) -> Row {
        let hits_and_trials = |side: &VariantSamples| {
            let hits = self.values(side).len();
            (hits, side.trials.max(hits))
        };
        let p = lab::fisher_exact(hits_and_trials(self.simulated), hits_and_trials(self.recorded));
        Row { unit: Unit::Count, p: Some(p), ..self.row(Kind::Share, Verdict::Agrees) }
    }

    fn compare_values(&self, options: &Options) -> Row {
        let simulated = self.values(self.simulated);
        let recorded = self.values(self.recorded);
        let mut row = self.row(Kind::Value, Verdict::Agrees);
        if let Some(ks) = lab::ks_two_sample(simulated, recorded) {
            row.ks_distance = Some(ks.distance);
            row.p = Some(ks.p);
        }
        if let (Some(simulated), Some(recorded)) = (row.simulated.median, row.recorded.median) {
            row.median_difference = Some(simulated - recorded);
        }
        let stream = format!("{} {}", self.variant, self.metric);
        let bootstrap = options.bootstrap;
        row.interval = bootstrap.median_difference(&stream, simulated, recorded, options.level);
        if simulated.len().min(recorded.len()) < FEW {
            row.pooled_band = bootstrap.pooled_band(
                &format!("{stream} pooled"),
                simulated,
                recorded,
                options.level,
            );
        }
        let are_whole = |values: &[f64]| values.iter().all(|x| x.fract() == 0.0);
        if row.unit == Unit::Ms
            && recorded.len() >= FEW
            && are_whole(recorded)
            && !are_whole(simulated)
        {
            row.notes.push(tr!("recorded in whole ms", "录制的精度为整毫秒"));
        }
        row
    }

    fn row(&self, kind: Kind, verdict: Verdict) -> Row {
        let side = |samples: &VariantSamples| {
            let values = lab::sorted(self.values(samples));
            let at = |q| lab::quantile(&values, q);
            Side {
                n: values.len(),
                trials: samples.trials,
                p10: at(0.1),
                median: at(0.5),
                p90: at(0.9),
            }
        };
        Row {
            variant: self.variant.to_owned(),
            metric: self.metric.to_owned(),
            kind,
            unit: Unit::of(self.metric),
            simulated: side(self.simulated),
            recorded: side(self.recorded),
            ks_distance: None,
            p: None,
            p_holm: None,
            median_difference: None,
            interval: None,
            pooled_band: None,
            verdict,
            notes: Vec::new(),
        }
    }
}

/// Applies Holm's correction to the tests of one kind. Values and shares are corrected separately,
/// so that the share tests do not reduce the power of the value tests.
fn correct_p_values(rows: &mut [Row], kind: Kind) {
    let tested = Vec::from_iter(rows.iter_mut().filter(|row| row.kind == kind && row.p.is_some()));
    let p_values = Vec::from_iter(tested.iter().filter_map(|row| row.p));
    for (row, corrected) in tested.into_iter().zip(lab::holm(&p_values)) {
        row.p_holm = Some(corrected);
    }
}

/// Applies conditions 1 and 2 of the rule to a row that has a test.
fn judge(row: &mut Row, options: &Options) {
    let Some(p) = row.p_holm else { return };
    let mut reasons = Vec::new();
    if p < options.alpha {
        reasons.push(describe_failed_test(row));
    }
    if let Some(gap) = median_gap(row, options) {
        let is_excused = gap.is_within_pooled_band && options.few;
        if !is_excused {
            reasons.push(gap.describe());
        }
        if gap.is_within_pooled_band {
            row.notes.push(pooled_band_note(row, options));
        }
    }
    if !reasons.is_empty() {
        row.verdict = Verdict::Differs;
        row.notes.splice(..0, reasons);
    }
}

/// A difference between the medians that violates condition 2 of the rule.
struct MedianGap {
    difference: f64,
    recorded: f64,
    is_within_pooled_band: bool,
}

fn median_gap(row: &Row, options: &Options) -> Option<MedianGap> {
    let difference = row.median_difference?;
    let recorded = row.recorded.median?;
    // Allow for rounding error, since recorded values have one decimal place and are not exact in
    // binary.
    let slack = 1e-9 * recorded.abs().max(1.0);
    if Tolerance(options.relative).allows(difference.abs() - slack, recorded)
        || (row.unit == Unit::Ms && difference.abs() <= options.absolute_ms + slack)
        || row.interval.is_some_and(|i| i.low <= slack && i.high >= -slack)
    {
        return None;
    }
    let is_within_pooled_band = row
        .pooled_band
        .is_some_and(|band| band.low - slack <= difference && difference <= band.high + slack);
    Some(MedianGap { difference, recorded, is_within_pooled_band })
}

impl MedianGap {
    fn describe(&self) -> String {
        let side =
            if self.difference > 0.0 { tr!("above", "高于") } else { tr!("below", "低于") };
        let share = self.difference.abs() / self.recorded.abs();
        if share.is_finite() {
            tr!("median {:.0}% {side}", "中位数偏差 {:.0}%，{side}真实值", (share * 100.0).max(1.0))
        } else {
            tr!("median {side}", "中位数{side}真实值")
        }
    }
}

fn describe_failed_test(row: &Row) -> String {
    match row.kind {
        Kind::Share if row.simulated.share() < row.recorded.share() => {
            tr!("happens too rarely", "发生得太少")
        }
        Kind::Share => tr!("happens too often", "发生得太多"),
        _ => tr!("the distributions differ", "分布不同"),
    }
}

fn pooled_band_note(row: &Row, options: &Options) -> String {
    let few = row.simulated.n.min(row.recorded.n);
    if options.few {
        tr!(
            "passes by the pooled band, since it has only {few} values",
            "只有 {few} 个值，按合并区间判为通过"
        )
    } else {
        tr!(
            "within the pooled band, so with only {few} values this can be chance",
            "在合并区间之内；只有 {few} 个值，差异可能出于偶然"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::base::Rng;

    const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/oracle");

    fn fixture(name: &str) -> Samples {
        Recording::read(&std::path::Path::new(FOLDER).join(name))
            .unwrap_or_else(|e| panic!("{e}"))
            .samples()
    }

    fn quick() -> Options {
        Options { bootstrap: Bootstrap { seed: 3, ..Bootstrap::default() }, ..Options::default() }
    }

    /// Randomly splits each variant's trials into a group of `size` and the rest. Each metric is
    /// split separately, which makes the metrics independent. This is the worst case for false
    /// alarms.
    fn split(all: &Samples, rng: &mut Rng, size: impl Fn(usize) -> usize) -> (Samples, Samples) {
        let mut one = Samples::default();
        let mut two = Samples::default();
        for (name, v) in &all.variants {
            let mut a = VariantSamples::default();
            let mut b = VariantSamples::default();
            a.trials = size(v.trials);
            b.trials = v.trials - a.trials;
            for (metric, values) in &v.metrics {
                let mut slots: Vec<Option<f64>> = values.iter().copied().map(Some).collect();
                slots.resize(v.trials, None);
                for i in (1..slots.len()).rev() {
                    slots.swap(i, rng.below(i as u32 + 1) as usize);
                }
                let (left, right) = slots.split_at(a.trials);
                a.metrics.insert(metric.clone(), left.iter().copied().flatten().collect());
                b.metrics.insert(metric.clone(), right.iter().copied().flatten().collect());
            }
            one.variants.insert(name.clone(), a);
            two.variants.insert(name.clone(), b);
        }
        (one, two)
    }

    /// Splits a recording at random `rounds` times. Returns how often the two parts pass the
    /// comparison.
    fn accepted(name: &str, rounds: u32, options: Options, size: impl Fn(usize) -> usize) -> u32 {
        let all = fixture(name);
        let mut rng = Rng::named(11, name);
        let mut count = 0;
        let mut rejected = Vec::new();
        for _ in 0..rounds {
            let (recorded, simulated) = split(&all, &mut rng, &size);
            let c = compare(&simulated, &recorded, options);
            count += u32::from(c.passes);
            rejected.extend(c.failures().map(|r| format!("{} {}", r.metric, r.notes.join("; "))));
        }
        rejected.sort();
        println!("{name}: {rejected:?}");
        count
    }

    fn shifted(all: &Samples, metric: &str, by: f64) -> Samples {
        let mut s = all.clone();
        for v in s.variants.values_mut() {
            if let Some(values) = v.metrics.get_mut(metric) {
                let median = lab::quantile(&lab::sorted(values), 0.5).unwrap_or(0.0);
                for x in values {
                    *x += by * median;
                }
            }
        }
        s
    }

    #[test]
    #[ignore = "slow: .ci/run long"]
    fn a_recording_agrees_with_itself() {
        for name in [
            "S1_nt2000.json",
            "S2_nt2000.json",
            "S4_nt2000.json",
            "S5_nt2000.json",
            "S11_n6_nt2000.json",
        ] {
            let all = fixture(name);
            let c = compare(&all, &all, quick());
            assert!(c.passes, "{name}: {:?}", c.failures().collect::<Vec<_>>());
            assert!(c.rows.iter().filter_map(|r| r.p).all(|p| p > 0.9999));
        }
    }

    #[test]
    #[ignore = "slow: .ci/run long"]
    fn two_halves_of_a_recording_agree() {
        let recordings = ["S1_nt2000.json", "S2_nt2000.json", "S5_nt2000.json"];
        for name in testkit::sweep::every(3, recordings) {
            let n = accepted(name, 12, quick(), |n| n / 2);
            assert!(n >= 10, "{name}: {n} of 12");
        }
    }

    /// Prints the rates quoted in the module documentation: `cargo test --release fidelity::compare
    /// -- --ignored --nocapture`.
    #[test]
    #[ignore = "no check: it only prints rates"]
    fn rates() {
        let rounds = 1000;
        for name in [
            "S1_nt2000.json",
            "S1_nt5000.json",
            "S2_nt2000.json",
            "S4_nt2000.json",
            "S5_nt2000.json",
        ] {
            println!("{name} halves {} of {rounds}", accepted(name, rounds, quick(), |n| n / 2));
        }
        for size in [2, 5, 10] {
            for few in [true, false] {
                let n = accepted("S1_nt2000.json", rounds, Options { few, ..quick() }, |_| size);
                println!("S1_nt2000.json {size} against the rest, few {few}: {n} of {rounds}");
            }
        }
        let all = fixture("S1_nt2000.json");
        let metrics: Vec<String> = all.variants["kill"].metrics.keys().cloned().collect();
        let mut rng = Rng::named(5, "shift");
        for metric in metrics {
            let mut caught = [0; 3];
            for _ in 0..100 {
                let (recorded, simulated) = split(&all, &mut rng, |n| n / 2);
                for (i, by) in [0.05, 0.10, 0.15].into_iter().enumerate() {
                    let c = compare(&shifted(&simulated, &metric, by), &recorded, quick());
                    caught[i] += u32::from(c.failures().any(|r| r.metric == metric));
                }
            }
            println!("shift of {metric} by 5, 10, 15%: caught {caught:?} of 100");
        }
    }

    #[test]
    #[ignore = "slow: .ci/run long"]
    fn detects_a_shift_of_fifteen_percent() {
        let all = fixture("S1_nt2000.json");
        for metric in [
            "pfail_first",
            "fail_first",
            "won",
            "slots_served",
            "views_converged",
            "election_start",
        ] {
            let c = compare(&shifted(&all, metric, 0.15), &all, quick());
            let found: Vec<&str> = c.failures().map(|r| r.metric.as_str()).collect();
            assert_eq!((c.passes, found), (false, vec![metric]));
        }
        // A shift is also detected between two independent halves.
        let mut rng = Rng::named(2, "shift");
        let (recorded, simulated) = split(&all, &mut rng, |n| n / 2);
        let c = compare(&shifted(&simulated, "won", 0.15), &recorded, quick());
        assert!(!c.passes && c.failures().any(|r| r.metric == "won"));
    }

    fn of(variant: &str, trials: usize, metrics: &[(&str, &[f64])]) -> Samples {
        let metrics = metrics.iter().map(|(k, v)| ((*k).to_owned(), v.to_vec())).collect();
        Samples { variants: [(variant.to_owned(), VariantSamples { trials, metrics })].into() }
    }

    #[test]
    fn a_metric_that_happens_too_often_differs() {
        let twenty = [5.0; 20];
        let rec = of("kill", 20, &[("won", &twenty), ("split", &[]), ("once", &[7.0])]);
        let sim = of("kill", 20, &[("won", &twenty), ("split", &twenty), ("once", &[])]);
        let c = compare(&sim, &rec, quick());
        let row = |m: &str| c.rows.iter().find(|r| r.metric == m).unwrap();
        assert_eq!((row("split").kind, row("split").verdict), (Kind::Share, Verdict::Differs));
        assert_eq!(row("split").notes, ["happens too often"]);
        // One trial in twenty is not significantly different from none.
        assert_eq!((row("once").kind, row("once").verdict), (Kind::Share, Verdict::Agrees));
        assert_eq!((c.tests, c.passes), (3, false));
    }

    #[test]
    fn only_the_simulation_may_have_additional_metrics() {
        let v = [1.0, 2.0, 3.0];
        let both = of("kill", 3, &[("won", &v), ("restart_at", &v)]);
        let more =
            of("kill", 3, &[("won", &v), ("extra", &v), ("restart_at", &[100.0, 200.0, 300.0])]);
        let c = compare(&more, &both, quick());
        let kinds: Vec<(&str, Kind)> = c.rows.iter().map(|r| (r.metric.as_str(), r.kind)).collect();
        assert_eq!(
            kinds,
            [("extra", Kind::OnlySimulated), ("restart_at", Kind::Parameter), ("won", Kind::Value)]
        );
        assert!(c.passes);
        let c = compare(&both, &more, quick());
        assert!(!c.passes);
        assert_eq!(c.failures().next().unwrap().kind, Kind::OnlyRecorded);
        // A variant that was not simulated.
        let c = compare(&of("kill", 3, &[("won", &v)]), &of("lag", 3, &[("won", &v)]), quick());
        assert!(!c.passes && c.trials["lag"] == Trials { simulated: 0, recorded: 3 });
        // An empty comparison doesn't pass.
        assert!(!compare(&Samples::default(), &Samples::default(), quick()).passes);
    }

    #[test]
    fn the_absolute_tolerance_applies_to_milliseconds_only() {
        let row = |metric: &str, s: f64, r: f64| {
            let c = compare(
                &of("v", 40, &[(metric, &[s; 40])]),
                &of("v", 40, &[(metric, &[r; 40])]),
                quick(),
            );
            let row = c.rows[0].clone();
            (row.notes.iter().any(|n| n.starts_with("median")), row.median_difference.unwrap())
        };
        assert_eq!(row("won", 125.0, 100.0), (false, 25.0));
        assert_eq!(row("won", 126.0, 100.0), (true, 26.0));
        assert_eq!(row("won", 1050.0, 1000.0), (false, 50.0));
        assert_eq!(row("pfail_nodes", 4.0, 5.0), (true, -1.0));
        assert_eq!(row("writes_lost", 1.0, 0.0), (true, 1.0));
    }

    #[test]
    fn few_trials_can_pass_by_the_pooled_band() {
        let many: Vec<f64> = (0..400).map(|i| 2000.0 + f64::from(i)).collect();
        // Both recorded values are above the simulated median, but within the simulated range.
        let rec = of("meet", 2, &[("stable", &[2330.0, 2390.0])]);
        let sim = of("meet", 400, &[("stable", &many)]);
        let c = compare(&sim, &rec, Options { few: true, ..quick() });
        assert!(c.passes, "{:?}", c.rows);
        assert_eq!(c.rows[0].notes, ["passes by the pooled band, since it has only 2 values"]);
        // With the default options, the row fails, but a note says that it is within the pooled
        // band.
        let c = compare(&sim, &rec, quick());
        assert!(
            !c.passes && c.rows[0].notes.iter().any(|n| n.starts_with("within the pooled band"))
        );
        // Values far outside the band fail.
        let rec = of("meet", 2, &[("stable", &[3330.0, 3390.0])]);
        assert!(!compare(&sim, &rec, Options { few: true, ..quick() }).passes);
    }

    #[test]
    fn reports_are_reproducible() {
        let all = fixture("S2_nt2000.json");
        let one = serde_json::to_string(&compare(&all, &all, quick())).unwrap();
        assert_eq!(one, serde_json::to_string(&compare(&all, &all, quick())).unwrap());
    }
}
