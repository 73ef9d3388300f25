//! Counts the trials that failed by their reasons.

use std::collections::BTreeMap;

use super::{omitted_note, trials};
use crate::metric::Metric;
use crate::report::{rows::TrialRow, sheets::Sheet, study::Study};
use engine::base::tr;
use support::{Order as _, grouped};

/// Why trials failed.
pub struct Failures {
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
        reasons.order_by_key(|reason| std::cmp::Reverse(reason.count));
        Some(Failures {
            summary: failure_summary(study, failed, &kinds),
            reasons,
            keys: study.keys(),
        })
    }

    /// Lists at most this many reasons under a title.
    pub fn sheet(&self, title: String, most: usize) -> Sheet {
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
