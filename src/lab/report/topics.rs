//! Finds the subject of an experiment when it is not the usual outage: synchronisations, stale
//! reads, the length of a reshard, the requests, or a few very long outages.

use super::Scale;
use super::conclusion::SIGNIFICANCE;
use super::verdict::trials;
use super::{rows::TrialRow, study::Study};
use crate::base::tr;
use crate::lab::bounds::Value;
use crate::lab::metric::{self, DOWNTIME, INCIDENTS, LOST, OUTAGE, TIME_TO_SYNC, TOOL_TIME};
use crate::lab::metric::{FAILED_SHARE, FULL_SYNCS, LAG, LATENCY_P99, STALE_AGE, STALE_READS};
use crate::report::grouped;
use crate::service::syncs::SyncCause;

/// Returns the metrics that are not zero in all trials, the most important first. Beside an outage,
/// only those count that do not simply follow from it.
pub(super) fn topics(study: &Study<'_>) -> Vec<&'static str> {
    let mut syncs = [FULL_SYNCS, TIME_TO_SYNC];
    let points = study.points();
    let is_about_loops = points.iter().any(|&point| never_syncs(study, point))
        && points.iter().all(|&point| study.count(point, FULL_SYNCS) > 0);
    if !study.is_comparison() || is_about_loops {
        syncs.reverse();
    }
    let mut metrics = [&[TOOL_TIME, STALE_READS][..], &syncs].concat();
    if !study.shows_outage() {
        // The price of avoiding stale reads is failed requests, so they follow directly.
        let after_stale_reads = metrics.len() - syncs.len();
        let place = if study.has_occurred(STALE_READS) { after_stale_reads } else { metrics.len() };
        metrics.insert(place, FAILED_SHARE);
        metrics.extend([STALE_AGE, LAG]);
    } else if !study.has_occurred(FULL_SYNCS) {
        metrics.retain(|metric| *metric != TIME_TO_SYNC);
    }
    metrics.retain(|metric| study.has_occurred(metric));
    if !study.shows_outage() && study.has_metric(LATENCY_P99) {
        metrics.push(LATENCY_P99);
    }
    metrics
}

/// Returns the topic to begin with if no difference is significant.
/// Some lag and latency are always there.
pub(super) fn main_topic(study: &Study<'_>) -> Option<&'static str> {
    let mut topics = topics(study);
    topics.retain(|metric| ![LAG, LATENCY_P99].contains(metric));
    let varies = |metric: &&str| {
        study.measured(metric).windows(2).any(|pair| pair[0].value.low() != pair[1].value.low())
    };
    topics.iter().copied().find(varies).or(topics.first().copied())
}

/// Returns whether each trial of a variant ends with a replica in a loop of synchronisations.
fn never_syncs(study: &Study<'_>, point: usize) -> bool {
    let repeats = |row: &TrialRow| {
        let mut causes = SyncCause::ALL.into_iter().filter(|cause| cause.is_repetition());
        causes.any(|cause| row.metrics.contains_key(&metric::full_syncs_by(cause)))
    };
    study.sample(point, TIME_TO_SYNC).exact().is_empty() && study.trials(point).iter().all(repeats)
}

/// Returns the first variant that is good, with a neighbour that is not.
fn boundary(study: &Study<'_>, is_good: impl Fn(usize) -> bool) -> Option<(usize, usize)> {
    let points = study.points();
    let pair = points.windows(2).find(|pair| is_good(pair[0]) != is_good(pair[1]))?;
    Some(if is_good(pair[0]) { (pair[0], pair[1]) } else { (pair[1], pair[0]) })
}

/// Describes a metric whose trouble ends at some variant.
pub(super) fn describe_threshold(study: &Study<'_>, metric: &str) -> Option<String> {
    match metric {
        FULL_SYNCS => describe_avoided_sync(study),
        TIME_TO_SYNC => describe_loop(study),
        LOST => describe_first_loss(study),
        _ if metric.starts_with(INCIDENTS) => describe_no_downtime(study, metric),
        _ => describe_tail(study, metric),
    }
}

/// Says where losses begin, if several values of a sweep have none and the rest always have some.
fn describe_first_loss(study: &Study<'_>) -> Option<String> {
    let is_safe = |point| study.sample(point, LOST).quantile(1.0) == Some(Value::Exact(0.0));
    let (safe, others): (Vec<_>, Vec<_>) = study.points().into_iter().partition(|&it| is_safe(it));
    let always_loses = |&point: &usize| study.count(point, LOST) == study.trials(point).len();
    let changes = study.points().windows(2).filter(|it| is_safe(it[0]) != is_safe(it[1])).count();
    let is_cliff = safe.len() > 1 && changes == 1 && others.iter().all(always_loses);
    if !is_cliff || study.keys().len() > 1 || study.numeric(0).is_none() {
        return None;
    }
    let (good, bad) = boundary(study, is_safe)?;
    let lost = Scale::Number.cell(study.typical(bad, LOST));
    let good = study.name_in_sentence(good);
    let bad = study.contrasting_name(bad);
    Some(tr!(
        "{good} still loses no writes, but {bad} loses {lost} per trial.",
        "{good} 还不会丢失写入，而取 {bad} 时平均每次试验丢失 {lost} 条。"
    ))
}

fn describe_no_downtime(study: &Study<'_>, metric: &str) -> Option<String> {
    let (good, bad) = boundary(study, |point| study.typical(point, metric).is_none())?;
    let count = Scale::Number.exact(study.typical(bad, metric)?.low().floor());
    let target = metric.trim_start_matches(INCIDENTS);
    let good = study.name_in_sentence(good);
    let bad = study.contrasting_name(bad);
    Some(tr!(
        "With {good} there is no downtime, while with {bad}, {target} allows {count} such \
         incidents in 30 days.",
        "{good} 没有不可用时间；取 {bad} 时，{target} 的可用性在 30 天内容许 {count} 次这样的事故。"
    ))
}

fn describe_avoided_sync(study: &Study<'_>) -> Option<String> {
    let (good, bad) = boundary(study, |point| study.count(point, FULL_SYNCS) == 0)?;
    let some = study.count(bad, FULL_SYNCS);
    let all = study.trials(bad).len();
    if 2 * some <= all {
        return None;
    }
    let some = grouped(some);
    let all = trials(all);
    let good = study.name_in_sentence(good);
    let bad = study.contrasting_name(bad);
    Some(tr!(
        "{good} avoids a full synchronisation, which {some} of {all} need with {bad}.",
        "{good} 可以避免全量同步，而取 {bad} 时，{all}中有 {some} 次需要全量同步。"
    ))
}

fn describe_loop(study: &Study<'_>) -> Option<String> {
    if study.points().iter().all(|&point| never_syncs(study, point)) {
        return Some(tr!(
            "In every trial, a replica is caught in a loop of full synchronisations.",
            "每次试验都有从节点陷入全量同步的循环。"
        ));
    }
    let (good, bad) = boundary(study, |point| study.sample(point, TIME_TO_SYNC).is_exact())?;
    let time = Scale::Time.cell(study.typical(good, TIME_TO_SYNC));
    let is_loop = never_syncs(study, bad);
    let good = study.name_in_sentence(good);
    let bad = study.contrasting_name(bad);
    is_loop.then(|| {
        tr!(
            "With {good}, the replica is in sync after {time}, but with {bad} it loops.",
            "{good} 让从节点在 {time} 后恢复同步，而取 {bad} 时它会反复全量同步。"
        )
    })
}

/// Describes a variant in which a minority of the trials is far worse than any trial of another.
/// Medians would hide that.
pub(super) fn describe_tail(study: &Study<'_>, metric: &str) -> Option<String> {
    if ![OUTAGE, DOWNTIME].contains(&metric) {
        return None;
    }
    let worst_of = |point| Some((point, study.sample(point, metric).quantile(1.0)?));
    let mut worst = Vec::from_iter(study.points().into_iter().filter_map(worst_of));
    worst.sort_by(|a, b| a.1.low().total_cmp(&b.1.low()));
    let [(good, Value::Exact(usual)), .., (bad, _)] = worst[..] else { return None };
    let sample = study.trials(bad);
    let times = sample.iter().filter_map(|row| metric::value(&row.metrics, metric));
    let tail = Vec::from_iter(times.map(Value::low).filter(|&time| time > 2.0 * usual));
    // Without a difference, each of these trials would be in either variant with equal chance.
    let pairs = worst.len() * (worst.len() - 1);
    let chance = pairs as f64 / (1u64 << tail.len().min(63)) as f64;
    if usual == 0.0 || chance >= SIGNIFICANCE || 2 * tail.len() > sample.len() {
        return None;
    }
    let long = Scale::Time.exact(tail.iter().copied().fold(f64::INFINITY, f64::min));
    let usual = Scale::Time.exact(usual);
    let some = grouped(tail.len());
    let all = trials(sample.len());
    let bad = study.name_in_sentence(bad);
    let good = study.contrasting_name(good);
    Some(tr!(
        "With {bad}, {some} of {all} are without writes for {long} or more, but with {good} none \
         for more than {usual}.",
        "{bad} 的 {all}中有 {some} 次至少 {long} 无法写入，而取 {good} 时最长只有 {usual}。"
    ))
}
