//! The sentences with which a report begins. Each is derived from the trials.
//!
//! A comparison takes the variants with the lowest and the highest typical value, and compares
//! their trials seed by seed with a sign test. Because they were picked from all pairs of variants,
//! the p-value is multiplied by the number of pairs.

use super::study::{MetricAtPoint, Study, scale};
use super::topics::{describe_tail, describe_threshold, main_topic, topics};
use super::{Scale, verdict::trials};
use crate::base::{localized, tr};
use crate::check::recovery::RunLength;
use crate::lab::bounds::Value;
use crate::lab::metric::{
    BUS_BYTES, DOWNTIME, INCIDENTS, OUTAGES, STUCK, TWO_MASTERS, allowed_downtime,
};
use crate::lab::metric::{EndDependence, FAILOVERS, FIRST_FAILOVER, GAP, GAP_OF, LOST, OUTAGE};
use crate::lab::metric::{FULL_SYNCS, TIME_TO_SYNC};
use crate::report::grouped;

/// A difference is significant if its p-value is below this.
pub(crate) const SIGNIFICANCE: f64 = 0.01;

/// What the trials say about one metric.
pub(super) struct MetricFinding {
    pub metric: String,
    pub sentence: String,
    is_significant: bool,
}

/// The main finding, and what a reader must know besides.
pub(super) struct Conclusion {
    pub main: MetricFinding,
    /// The most important first.
    pub others: Vec<String>,
}

impl Conclusion {
    pub fn of(study: &Study<'_>) -> Conclusion {
        let mut findings = findings(study).into_iter();
        let main = findings.next().unwrap_or_else(|| finding(study, FAILOVERS));
        let mut others = Vec::new();
        if study.asked_metrics.is_empty() {
            others.extend(describe_two_masters(study));
            others.extend(describe_stuck_client(study));
        } else if main.metric.starts_with(INCIDENTS) && study.has_occurred(LOST) {
            // An availability says nothing about these.
            others.push(finding(study, LOST).sentence);
        }
        if let Some(second) = findings.next() {
            let is_urgent =
                second.is_significant || second.metric != LOST || study.has_occurred(LOST);
            others.insert(if is_urgent { 0 } else { others.len() }, second.sentence);
        }
        Conclusion { main, others }
    }

    /// Returns the main sentence, followed by this many of the others.
    pub fn text(&self, count: usize) -> String {
        let mut text = self.main.sentence.clone();
        for sentence in &self.others[..count] {
            text = tr!("{text} {sentence}", "{text}{sentence}");
        }
        text
    }
}

/// Returns the variant in which the most trials have a metric above zero, if any do.
fn most_affected(study: &Study<'_>, metric: &str) -> Option<usize> {
    let points = study.points().into_iter().rev();
    let point = points.max_by_key(|&point| study.count(point, metric))?;
    (study.count(point, metric) > 0).then_some(point)
}

/// Begins a sentence about the trials of a variant that have a metric: `In 3 of 10 trials`.
fn in_trials(study: &Study<'_>, point: usize, metric: &str) -> String {
    let some = grouped(study.count(point, metric));
    let all = trials(study.trials(point).len());
    if !study.is_comparison() {
        return tr!("In {some} of {all}", "{all}中有 {some} 次");
    }
    let name = study.name_in_sentence(point);
    tr!("In {some} of {all} with {name}", "{name} 的 {all}中有 {some} 次")
}

fn describe_two_masters(study: &Study<'_>) -> Option<String> {
    let point = most_affected(study, TWO_MASTERS)?;
    let trials = in_trials(study, point, TWO_MASTERS);
    let time = Scale::Time.cell(study.sample(point, TWO_MASTERS).quantile(1.0));
    Some(tr!(
        "{trials}, two masters accepted writes (at worst for {time}).",
        "{trials}出现两个主节点同时接受写入（最长 {time}）。"
    ))
}

/// Names the client that was stuck in the most trials of one variant.
fn describe_stuck_client(study: &Study<'_>) -> Option<String> {
    let mut cases = Vec::new();
    for metric in study.results.known() {
        if let Some(client) = metric.strip_prefix(STUCK)
            && let Some(point) = most_affected(study, metric)
        {
            cases.push((client, metric, point));
        }
    }
    let (client, metric, point) =
        cases.into_iter().rev().max_by_key(|&(_, metric, point)| study.count(point, metric))?;
    let trials = in_trials(study, point, metric);
    let gap = Scale::Time.cell(study.sample(point, &format!("{GAP_OF}{client}")).quantile(1.0));
    Some(tr!(
        "{trials}, {client} was stuck much longer than the servers (longest gap: {gap}).",
        "{trials}，{client} 写不进去的时间远长于服务器不可用的时间（最长中断 {gap}）。"
    ))
}

/// Describes the outage if no trial of some variant sees it end.
fn describe_no_recovery(study: &Study<'_>) -> Option<String> {
    let (down, others): (Vec<usize>, Vec<usize>) =
        study.points().into_iter().partition(|&point| study.stays_down(point));
    let &first = down.first()?;
    let text = if down.iter().all(|&point| study.run_length(point) == RunLength::UntilRecovered) {
        localized("recovers", "恢复")
    } else {
        localized("recovers before its end", "在结束前恢复")
    };
    let recovers = text.to_string();
    if others.is_empty() {
        let lows = down.iter().filter_map(|&point| study.sample(point, OUTAGE).quantile(0.0));
        let time = Scale::Time.exact(lows.map(Value::low).fold(f64::INFINITY, f64::min));
        return Some(tr!(
            "No trial {recovers}: the outage lasts at least {time}.",
            "没有一次试验{recovers}：不可用时间至少为 {time}。"
        ));
    }
    let mut worst = study.name_in_sentence(first);
    if down.len() > 1 {
        worst = tr!("{worst} and {} more", "{worst} 及另外 {} 种取值", down.len() - 1);
    }
    let measured = study.measured(OUTAGE).into_iter().filter(|at| others.contains(&at.point));
    let best = measured.min_by(|a, b| a.value.low().total_cmp(&b.value.low()))?;
    let time = Scale::Time.value(best.value);
    let best = study.name_in_sentence(best.point);
    Some(tr!(
        "With {worst}, no trial {recovers}. With {best}, the median outage is {time}.",
        "{worst}：没有一次试验{recovers}。{best}：不可用时间的中位数是 {time}。"
    ))
}

/// Returns the findings that are worth telling, the most important first.
fn findings(study: &Study<'_>) -> Vec<MetricFinding> {
    if !study.asked_metrics.is_empty() {
        return study.asked_metrics.iter().take(2).map(|metric| finding(study, metric)).collect();
    }
    let has_outage = study.shows_outage();
    let outage =
        if study.outage == OUTAGE && has_several_outages(study) { DOWNTIME } else { study.outage };
    let topics = topics(study);
    let significant = |metrics: &[&str]| {
        let all = metrics.iter().map(|metric| finding(study, metric));
        Vec::from_iter(all.filter(|finding| finding.is_significant))
    };
    let mut findings = Vec::new();
    if study.points().into_iter().any(|point| study.stays_down(point)) {
        findings = significant(&[study.outage, LOST, FAILOVERS, GAP]);
    } else if has_outage && describe_tail(study, outage).is_some() {
        findings = significant(&[outage, LOST]);
    } else if has_outage && outage == DOWNTIME {
        findings = significant(&[LOST, outage, FAILOVERS, GAP]);
    } else if has_outage {
        findings = significant(&[LOST, FAILOVERS, outage, GAP]);
    }
    if findings.is_empty() {
        findings = significant(&[&[LOST], &topics[..]].concat());
    }
    if findings.is_empty() && !has_outage {
        findings = significant(&[GAP, BUS_BYTES]);
    }
    // The longest gap usually only repeats the outage.
    if findings.iter().any(|finding| [outage, OUTAGE].contains(&finding.metric.as_str())) {
        findings.retain(|finding| finding.metric != GAP);
    }
    // Two findings about synchronisations tell the same story.
    findings
        .dedup_by(|a, b| [a, b].iter().all(|it| [FULL_SYNCS, TIME_TO_SYNC].contains(&&*it.metric)));
    let usual = if has_outage { outage } else { main_topic(study).unwrap_or(FAILOVERS) };
    for metric in [usual, LOST] {
        if study.has_metric(metric) && findings.iter().all(|finding| finding.metric != metric) {
            findings.push(finding(study, metric));
        }
    }
    findings
}

/// Returns whether most trials of some variant have more than one outage.
fn has_several_outages(study: &Study<'_>) -> bool {
    let median = |point| study.sample(point, OUTAGES).quantile(0.5).map_or(0.0, Value::low);
    study.points().into_iter().any(|point| median(point) > 1.0)
}

pub(super) fn finding(study: &Study<'_>, metric: &str) -> MetricFinding {
    if metric == OUTAGE
        && let Some(sentence) = describe_no_recovery(study)
    {
        return MetricFinding { metric: metric.into(), sentence, is_significant: true };
    }
    if let Some(sentence) = describe_threshold(study, metric) {
        return MetricFinding { metric: metric.into(), sentence, is_significant: true };
    }
    let measured = study.measured(metric);
    let by_value = |a: &&MetricAtPoint, b: &&MetricAtPoint| a.value.low().total_cmp(&b.value.low());
    let extremes = measured.iter().min_by(by_value).zip(measured.iter().max_by(by_value));
    let mut is_significant = false;
    let sentence = match extremes {
        None if metric.starts_with(INCIDENTS) => {
            tr!("No trial had an outage.", "所有试验都没有出现不可用。")
        }
        None => tr!("No trial has a value for `{metric}`.", "没有任何试验测到 `{metric}`。"),
        Some(_) if metric == OUTAGE && !study.has_occurred(OUTAGES) => {
            tr!("No trial had an outage.", "所有试验都没有出现不可用。")
        }
        Some(_) if let Some(sentence) = describe_zero(metric, &measured) => sentence,
        Some((only, _)) if !study.is_comparison() => describe_single(study, metric, only.value),
        Some((low, high)) => {
            let comparison = MetricComparison { study, metric, measured: &measured, low, high };
            is_significant = comparison.is_significant();
            if is_significant { comparison.difference() } else { comparison.no_difference() }
        }
    };
    MetricFinding { metric: metric.into(), sentence, is_significant }
}

/// Returns the sentence for a count that is zero in all trials, if it has one of its own.
fn describe_zero(metric: &str, measured: &[MetricAtPoint]) -> Option<String> {
    if measured.iter().any(|at| at.value.low() > 0.0) {
        return None;
    }
    let is_final = measured.iter().all(|at| at.value.exact().is_some());
    Some(match metric {
        LOST if is_final => tr!("No acknowledged write was lost.", "已确认的写入都没有丢失。"),
        LOST => tr!("No write was lost before the trials ended.", "到试验结束时还没有写入丢失。"),
        FAILOVERS if is_final => tr!("No failover happened.", "没有发生故障转移。"),
        FAILOVERS => {
            tr!(
                "No failover was completed before the trials ended.",
                "到试验结束时还没有完成故障转移。"
            )
        }
        _ => return None,
    })
}

/// Names the typical value of a metric: `median outage`.
fn quantity(study: &Study<'_>, metric: &str) -> String {
    let label = study.label(metric);
    match EndDependence::of(metric) {
        EndDependence::Time => tr!("median {label}", "{label}的中位数"),
        EndDependence::Total if scale(metric) != Scale::Number => {
            tr!("median {label}", "{label}的中位数")
        }
        EndDependence::Total => tr!("median number of {label}", "{label}的中位数"),
        EndDependence::Count => tr!("mean number of {label}", "平均 {label}"),
        EndDependence::Flag => tr!("share of {label}", "{label}所占的比例"),
    }
}

/// Describes a metric in an experiment without sweeps.
fn describe_single(study: &Study<'_>, metric: &str, typical: Value) -> String {
    let sample = study.sample(0, metric);
    let count = study.trials(0).len();
    let all = trials(count);
    let scale = scale(metric);
    let highest = scale.cell(sample.quantile(1.0));
    if metric == LOST {
        let some = grouped(study.count(0, LOST));
        return tr!(
            "{some} of {all} lost acknowledged writes, at worst {highest}.",
            "{all}中有 {some} 次丢失了已确认的写入，最多丢失 {highest} 条。"
        );
    }
    if let Some(allowed) = allowed_downtime(metric) {
        let target = metric.trim_start_matches(INCIDENTS);
        let allowed = Scale::Time.exact(allowed);
        let count = scale.exact(typical.low().floor());
        let each = Scale::Time.cell(study.typical(0, DOWNTIME));
        return tr!(
            "{target} allows {count} such incidents in 30 days: {allowed} without writes, at a \
             median of {each} each.",
            "{target} 的可用性在 30 天内容许 {count} 次这样的事故：共可中断 {allowed}，\
             每次的中位数为 {each}。"
        );
    }
    let quantity = quantity(study, metric);
    let typical = scale.value(typical);
    let sentence = match scale {
        Scale::Time if metric.starts_with(GAP) => tr!(
            "The {quantity} is {typical}, and the maximum is {highest}.",
            "{quantity}是 {typical}，最长 {highest}。"
        ),
        Scale::Time => tr!(
            "The {quantity} is {typical}, and the longest is {highest}.",
            "{quantity}是 {typical}，最长 {highest}。"
        ),
        Scale::Number | Scale::FineShare | Scale::Size => tr!(
            "The {quantity} is {typical}, and the highest is {highest}.",
            "{quantity}是 {typical}，最高 {highest}。"
        ),
        Scale::Share => tr!("The {quantity} is {typical}.", "{quantity}是 {typical}。"),
    };
    if metric == OUTAGE && study.count(0, OUTAGES) < count {
        let some = grouped(study.count(0, OUTAGES));
        return tr!(
            "{some} of {all} had an outage. {sentence}",
            "{all}中有 {some} 次出现了不可用。{sentence}"
        );
    }
    if metric == FIRST_FAILOVER && sample.len() < count {
        let some = grouped(study.count(0, FAILOVERS));
        return tr!(
            "{some} of {all} had a failover. {sentence}",
            "{all}中有 {some} 次发生了故障转移。{sentence}"
        );
    }
    sentence
}

/// One metric in all variants that have it.
struct MetricComparison<'a> {
    study: &'a Study<'a>,
    metric: &'a str,
    measured: &'a [MetricAtPoint],
    low: &'a MetricAtPoint,
    high: &'a MetricAtPoint,
}

impl MetricComparison<'_> {
    /// Returns the p-value below which the test of the extremes counts.
    fn threshold(&self) -> f64 {
        let variants = self.measured.len() as f64;
        SIGNIFICANCE / (variants * (variants - 1.0) / 2.0)
    }

    fn is_significant(&self) -> bool {
        let differences = self.study.differences(self.high.point, self.low.point, self.metric);
        self.low.value.low() < self.high.value.low() && differences.sign_test() < self.threshold()
    }

    fn is_exact(&self) -> bool {
        self.measured.iter().all(|at| at.value.exact().is_some())
    }

    fn value(&self, at: &MetricAtPoint) -> String {
        scale(self.metric).value(at.value)
    }

    /// Returns the names of the lowest and the highest variant.
    fn names(&self) -> [String; 2] {
        [self.low.point, self.high.point].map(|point| self.study.name_in_sentence(point))
    }

    fn difference(&self) -> String {
        if let Some(sentence) = self.trend() {
            return sentence;
        }
        let [better, worse] = self.names();
        let low = self.value(self.low);
        let high = self.value(self.high);
        if self.metric == LOST && self.low.value == Value::Exact(0.0) {
            return tr!(
                "{better} loses no writes, while {worse} loses {high} per trial.",
                "{better} 不丢失写入，而 {worse} 平均每次试验丢失 {high} 条。"
            );
        }
        if self.metric == LOST {
            return tr!(
                "{better} loses fewer writes than {worse}: {low} instead of {high} per trial.",
                "{better} 丢失的写入比 {worse} 少：平均每次试验 {low} 条，后者为 {high} 条。"
            );
        }
        let gain = self.high.value.low() - self.low.value.low();
        let gain = format!("{}{}", self.high.value.prefix(), Scale::Time.exact(gain));
        let is_time = scale(self.metric) == Scale::Time && self.low.value.exact().is_some();
        // The variant that comes first is the one that the other is compared with.
        let is_rise = self.low.point < self.high.point;
        let quantity = quantity(self.study, self.metric);
        match (is_time, is_rise) {
            _ if self.measured.len() > 2 && self.is_exact() => tr!(
                "The {quantity} ranges from {low} ({better}) to {high} ({worse}).",
                "{quantity}最低为 {low}（{better}），最高为 {high}（{worse}）。"
            ),
            (true, true) => tr!(
                "The {quantity} is {gain} longer with {worse} ({high}) than with {better} ({low}).",
                "{quantity}：{worse} 为 {high}，比 {better} 的 {low} 长 {gain}。"
            ),
            (true, false) => tr!(
                "The {quantity} is {gain} shorter with {better} ({low}) than with {worse} \
                 ({high}).",
                "{quantity}：{better} 为 {low}，比 {worse} 的 {high} 短 {gain}。"
            ),
            (false, true) => tr!(
                "The {quantity} is higher with {worse} ({high}) than with {better} ({low}).",
                "{quantity}：{worse} 为 {high}，高于 {better} 的 {low}。"
            ),
            (false, false) => tr!(
                "The {quantity} is lower with {better} ({low}) than with {worse} ({high}).",
                "{quantity}：{better} 为 {low}，低于 {worse} 的 {high}。"
            ),
        }
    }

    /// Describes a metric that only grows or only falls along the one numeric sweep.
    fn trend(&self) -> Option<String> {
        let [key] = &self.study.keys()[..] else { return None };
        let mut along = Vec::new();
        for (point, _) in self.study.numeric(0)?.values {
            along.push(self.measured.iter().find(|at| at.point == point)?);
        }
        // Lower bounds only fit a trend if they are its highest values.
        let is_hidden = |at: &&MetricAtPoint| {
            at.value.exact().is_none() && at.value.low() < self.high.value.low()
        };
        if along.iter().any(is_hidden) || !self.is_exact() && self.high.value.exact().is_some() {
            return None;
        }
        let start = along.first()?;
        let end = along.last()?;
        let first = self.study.values_label(start.point);
        let last = self.study.values_label(end.point);
        let from = self.value(start);
        let to = self.value(end);
        let quantity = quantity(self.study, self.metric);
        let steps = || along.windows(2).map(|pair| pair[1].value.low() - pair[0].value.low());
        if steps().all(|step| step >= 0.0) {
            Some(tr!(
                "The {quantity} grows with {key}, from {from} at {first} to {to} at {last}.",
                "{key} 从 {first} 增至 {last}，{quantity}从 {from} 升到 {to}。"
            ))
        } else if steps().all(|step| step <= 0.0) {
            Some(tr!(
                "The {quantity} falls as {key} grows, from {from} at {first} to {to} at {last}.",
                "{key} 从 {first} 增至 {last}，{quantity}从 {from} 降到 {to}。"
            ))
        } else {
            None
        }
    }

    fn no_difference(&self) -> String {
        let low = self.value(self.low);
        let high = self.value(self.high);
        let pairs = self.study.differences(self.high.point, self.low.point, self.metric).len();
        // Even if every seed agreed, the p-value would be this.
        let least_p = 2.0 * libm::pow(0.5, pairs as f64);
        let quantity = quantity(self.study, self.metric);
        if self.measured.len() == 1 {
            let [name, _] = self.names();
            tr!(
                "The {quantity} is {low} with {name}, the only variant that has it.",
                "只有 {name} 测到了{quantity}：{low}。"
            )
        } else if !self.is_exact() {
            tr!(
                "The {quantity} ({low} to {high}) cannot be ranked, because some values are \
                 only lower bounds.",
                "{quantity}为 {low} 到 {high}，其中有的只是下界，无法判断高低。"
            )
        } else if low == high {
            tr!("The {quantity} is {low} in each case.", "{quantity}都是 {low}。")
        } else if least_p >= self.threshold() {
            tr!(
                "The {quantity} is between {low} and {high}. The trials are too few to tell \
                 whether that is chance.",
                "{quantity}在 {low} 到 {high} 之间。试验次数太少，无法判断差异是否出于偶然。"
            )
        } else {
            tr!(
                "The {quantity} is between {low} and {high}, with no significant difference.",
                "{quantity}在 {low} 到 {high} 之间，差异不显著。"
            )
        }
    }
}
