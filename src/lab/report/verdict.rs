//! What every report must say besides its statistics: how many trials did not recover, and why
//! trials failed.

use std::collections::{BTreeMap, BTreeSet};

use super::phrases::{LowSide, contrast};
use super::rows::TrialRow;
use super::sheets::Sheet;
use super::{Scale, scorecard::Strength, study::Study};
use crate::base::{listed, tr};
use crate::check::recovery::RunLength;
use crate::lab::bounds::Value;
use crate::lab::experiment::{SCENARIO, SERVER};
use crate::lab::metric::{self, Metric, Unsettled};
use crate::report::{counted, grouped};
use crate::scenario::faults::FAULT;

/// Returns `1 trial`, `2 trials` and so on.
pub(crate) fn trials(count: usize) -> String {
    counted(count, "trial", "次试验")
}

/// Returns the number of trials that have not recovered.
pub(super) fn not_recovered(rows: &[TrialRow]) -> usize {
    rows.iter().filter(|row| !metric::has_recovered(&row.metrics)).count()
}

/// Says that `open` of `all`, such as `50 trials`, did not recover. `None` if `open` is 0.
pub(crate) fn recovery_warning(open: usize, all: &str, length: RunLength) -> Option<String> {
    if open == 0 {
        return None;
    }
    let open = grouped(open);
    Some(match length {
        RunLength::Fixed => tr!(
            "{open} of {all} did not recover before the scenario's `end`, so figures with ≥ are \
             lower bounds. Add `--set end=off` to wait for recovery.",
            "{all}中有 {open} 次到场景的 `end` 时仍未恢复，带 ≥ 的数字只是下界。\
             加上 `--set end=off` 可以一直等到恢复。"
        ),
        RunLength::UntilRecovered => tr!(
            "{open} of {all} did not recover within the time limit, so figures with ≥ are lower \
             bounds. To change the limit, give the scenario an `end`.",
            "{all}中有 {open} 次在时限内没有恢复，带 ≥ 的数字只是下界。\
             要修改时限，请给场景设置 `end`。"
        ),
    })
}

/// Says how many trials did not recover, and what has not settled in those that serve writes.
pub(crate) fn warnings(study: &Study<'_>) -> Vec<String> {
    let all = trials(study.results.rows.len());
    let mut warnings = Vec::from_iter(outage_warning(study, &all));
    for unsettled in Unsettled::ALL {
        let metric = Metric::from(unsettled);
        let count: usize = study.points().iter().map(|&point| study.count(point, &metric)).sum();
        if count > 0 {
            let count = grouped(count);
            let what = unsettled.text();
            warnings.push(tr!(
                "{count} of {all} ended with writes served, but {what}. Their outage is exact, and \
                 figures with ≥ are lower bounds.",
                "{all}中有 {count} 次结束时可以写入，但{what}。它们的不可用时间是准确的，\
                 带 ≥ 的数字只是下界。"
            ));
        }
    }
    warnings
}

/// Returns the [`recovery_warning`] for the trials whose outage is not known.
fn outage_warning(study: &Study<'_>, all: &str) -> Option<String> {
    let is_open = |row: &&TrialRow| {
        !metric::has_recovered(&row.metrics) && !metric::is_only_unsettled(&row.metrics)
    };
    let point =
        study.points().into_iter().find(|&p| study.trials(p).iter().any(|r| is_open(&r)))?;
    recovery_warning(
        study.results.rows.iter().filter(is_open).count(),
        all,
        study.run_length(point),
    )
}

/// Names each sweep whose values all gave the same runs.
pub(super) fn sweeps_without_effect(study: &Study<'_>) -> Vec<String> {
    let mut notes = Vec::new();
    for (index, sweep) in study.results.grid.identity.sweeps.iter().enumerate() {
        let key = sweep.key.as_str();
        if [SCENARIO, SERVER, FAULT].contains(&key) || !is_without_effect(study, index) {
            continue;
        }
        notes.push(if key.ends_with("cluster-node-timeout") && study.has_sentinels(0) {
            tr!(
                "`{key}` has no effect without a cluster. Sentinels use `down-after-milliseconds`",
                "`{key}` 只对集群有效，哨兵使用的是 `down-after-milliseconds`"
            )
        } else {
            tr!(
                "`{key}` had no effect: all of its values gave the same runs",
                "`{key}` 没有起作用：它的各个取值得到的运行完全相同"
            )
        });
    }
    notes
}

/// Returns whether trials that differ only in this sweep were compared, and were all the same.
fn is_without_effect(study: &Study<'_>, sweep: usize) -> bool {
    let mut first_rows: BTreeMap<(Vec<usize>, u64), &TrialRow> = BTreeMap::new();
    for point in study.points() {
        let mut others = study.results.grid.points[point].at.clone();
        others.remove(sweep);
        for row in study.trials(point) {
            let first = first_rows.entry((others.clone(), row.trial)).or_insert(row);
            if first.digest != row.digest || first.metrics != row.metrics {
                return false;
            }
        }
    }
    first_rows.len() < study.results.rows.len() && study.results.stopped_at().is_none()
}

/// Says why `--fail-if-worse` fails, if it does.
pub(crate) fn worse_variant(study: &Study<'_>) -> Option<String> {
    let contrast = contrast(study, &study.scorecard.first_worse(Strength::Shown)?, LowSide::Named);
    Some(tr!("--fail-if-worse fails: {contrast}", "--fail-if-worse 未通过：{contrast}"))
}

/// Says that `--fail-if-worse` may only pass for lack of trials, if so.
pub(crate) fn suspected_variant(study: &Study<'_>) -> Option<String> {
    let finding = study.scorecard.first_worse(Strength::Suspected)?;
    let contrast = contrast(study, &finding, LowSide::Named);
    let needed = trials(finding.trials_to_tell());
    Some(tr!(
        "--fail-if-worse passes, but {contrast}. {needed} would tell whether that is chance",
        "--fail-if-worse 已通过，但{contrast}。需要 {needed}才能判断这是否出于偶然"
    ))
}

/// Returns what the gaps of the scorecard do not say about the clients.
pub(super) fn client_remark(study: &Study<'_>) -> Option<String> {
    if !study.faults.is_empty() {
        return None;
    }
    stuck_client(study).or_else(|| waiting_clients(study))
}

/// Says which clients were still waiting when a trial ended, although the servers had recovered.
fn waiting_clients(study: &Study<'_>) -> Option<String> {
    let writers = study.clients();
    let mut clients = BTreeSet::new();
    let mut count = 0;
    for row in study.results.rows.iter().filter(|row| metric::has_recovered(&row.metrics)) {
        let mut names = writers.clone();
        names.retain(|client| Metric::GapAtLeast(client.clone()).is_in(&row.metrics));
        count += usize::from(!names.is_empty());
        clients.extend(names);
    }
    let clients = Vec::from_iter(clients);
    let who = match clients.len() {
        0 => return None,
        1..=3 => listed(&clients),
        many => counted(many, "client", "个客户端"),
    };
    let trials = trials(count);
    Some(tr!(
        "{trials} ended during the longest gap of {who}, which is then a lower bound (≥).",
        "有 {trials}结束时，{who} 仍未恢复写入，其最长中断只是下界（≥）。"
    ))
}

/// The longest gap of a client, among the trials of a point in which it was stuck.
struct StuckGap {
    point: usize,
    client: String,
    longest: Value,
}

fn longest_stuck_gap(study: &Study<'_>) -> Option<StuckGap> {
    let mut worst: Option<StuckGap> = None;
    for client in study.clients() {
        let stuck = Metric::Stuck(client.clone());
        let gap = Metric::GapOf(client.clone());
        for point in study.points() {
            let rows = study.trials(point).iter().filter(|row| stuck.is_positive(&row.metrics));
            if let Some(longest) = rows.filter_map(|row| row.value(&gap)).reduce(Value::max)
                && worst.as_ref().is_none_or(|worst| longest.low() > worst.longest.low())
            {
                worst = Some(StuckGap { point, client: client.clone(), longest });
            }
        }
    }
    worst
}

/// Names the client that was stuck for the longest time, in any variant.
fn stuck_client(study: &Study<'_>) -> Option<String> {
    let StuckGap { point, client, longest } = longest_stuck_gap(study)?;
    let some = grouped(study.count(point, &Metric::Stuck(client.clone())));
    let mut all = trials(study.trials(point).len());
    if study.is_comparison() {
        all = tr!("{all} with {}", "{} 的 {all}", study.name_in_sentence(point));
    }
    let gap = Scale::Time.value(longest);
    Some(tr!(
        "In {some} of {all}, {client} was stuck much longer than the servers (longest gap: {gap}).",
        "{all}中有 {some} 次，{client} 写不进去的时间远长于服务器不可用的时间（最长中断 {gap}）。"
    ))
}

/// Why trials failed.
pub(crate) struct Failures {
    /// How many did.
    pub summary: String,
    /// The most frequent first.
    reasons: Vec<ReasonSummary>,
    keys: Vec<String>,
}

/// One reason for failures, and the first trial that shows it.
struct ReasonSummary {
    text: String,
    count: usize,
    seed: u64,
    /// The values of the sweeps in that trial.
    values: Vec<String>,
}

impl Failures {
    /// Returns `None` if all trials passed.
    pub fn of(study: &Study<'_>) -> Option<Failures> {
        let mut by_reason: BTreeMap<FailureReason, ReasonSummary> = BTreeMap::new();
        let mut failed = 0;
        for point in study.checked_points() {
            for row in study.trials(point).iter().filter(|row| !row.ok) {
                failed += 1;
                for reason in reasons(row) {
                    let summary =
                        by_reason.entry(reason).or_insert_with_key(|reason| ReasonSummary {
                            text: reason.text(study),
                            count: 0,
                            seed: row.seed,
                            values: study.values_at(point),
                        });
                    summary.count += 1;
                }
            }
        }
        if failed == 0 {
            return None;
        }
        let (kinds, mut reasons): (Vec<_>, Vec<_>) = by_reason.into_iter().unzip();
        reasons.sort_by_key(|reason| std::cmp::Reverse(reason.count));
        Some(Failures {
            summary: failure_summary(study, failed, &kinds),
            reasons,
            keys: study.keys(),
        })
    }

    /// Lists at most this many reasons under a title.
    pub(super) fn sheet(&self, title: String, most: usize) -> Sheet {
        let first = if self.keys.is_empty() {
            tr!("first seed", "首个种子")
        } else {
            tr!("first case", "首例")
        };
        let mut sheet = Sheet::new(vec![title], vec![tr!("trials", "次数"), first]);
        for cause in self.reasons.iter().take(most) {
            let mut case = cause.seed.to_string();
            if !self.keys.is_empty() {
                case = tr!("{}, seed {case}", "{}，种子 {case}", cause.values.join(" / "));
            }
            sheet.rows.push(vec![cause.text.clone(), grouped(cause.count), case]);
        }
        sheet.omitted = self.reasons.len().saturating_sub(most);
        sheet
    }

    /// Lists at most this many reasons as sentences.
    pub fn lines(&self, most: usize) -> Vec<String> {
        let line = |ReasonSummary { text, count, seed, values }: &ReasonSummary| {
            let mut case = vec![tr!("seed {seed}", "种子 {seed}")];
            case.extend(self.keys.iter().zip(values).map(|(key, value)| format!("{key} {value}")));
            let case = case.join(&tr!(", ", "，"));
            tr!("{text} ({}, first {case})", "{text}（{}，首例：{case}）", trials(*count))
        };
        let mut lines: Vec<String> = self.reasons.iter().take(most).map(line).collect();
        lines.extend(omitted_note(self.reasons.len().saturating_sub(most)));
        lines
    }
}

fn failure_summary(study: &Study<'_>, failed: usize, reasons: &[FailureReason]) -> String {
    let failed = grouped(failed);
    let all = trials(study.results.rows.len());
    let is_expectation = |reason: &FailureReason| match reason {
        FailureReason::Missed(text) => study.has_expectation(text),
        _ => false,
    };
    if reasons.iter().all(is_expectation) {
        tr!(
            "FAILED: {failed} of {all} missed an expectation.",
            "未通过：{all}中有 {failed} 次未满足预期。"
        )
    } else if reasons.iter().all(|reason| matches!(reason, FailureReason::Violated(_))) {
        tr!(
            "FAILED: {failed} of {all} violated an invariant.",
            "未通过：{all}中有 {failed} 次违反了不变量。"
        )
    } else {
        tr!("FAILED: {failed} of {all} did not pass.", "未通过：{all}中有 {failed} 次不符合要求。")
    }
}

/// Says that a list has been cut short, if it has.
pub(super) fn omitted_note(omitted: usize) -> Option<String> {
    (omitted > 0).then(|| tr!("and {omitted} more", "还有 {omitted} 行"))
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum FailureReason {
    Violated(String),
    Missed(String),
    NotViolated(String),
    NotStored,
}

impl FailureReason {
    fn text(&self, study: &Study<'_>) -> String {
        match self {
            FailureReason::Violated(name) => {
                tr!("invariant violated: {name}", "违反不变量：{name}")
            }
            FailureReason::Missed(text) => {
                tr!("expected that {}", "未满足预期：{}", study.expectation(text))
            }
            FailureReason::NotViolated(name) => tr!(
                "{name} held, although `breaks` expects a violation",
                "`breaks` 预期 {name} 会被违反，但它成立"
            ),
            FailureReason::NotStored => {
                tr!("an older version did not store the reason", "旧版本没有保存原因")
            }
        }
    }
}

fn reasons(row: &TrialRow) -> Vec<FailureReason> {
    let mut reasons = Vec::new();
    for (name, value) in &row.metrics {
        match Metric::parse(name) {
            Metric::Held(text) if *value == Some(0.0) => reasons.push(FailureReason::Missed(text)),
            Metric::Violated(invariant) => reasons.push(FailureReason::Violated(invariant)),
            Metric::NotViolated(invariant) => reasons.push(FailureReason::NotViolated(invariant)),
            _ => {}
        }
    }
    if reasons.is_empty() {
        reasons.push(FailureReason::NotStored);
    }
    reasons
}
