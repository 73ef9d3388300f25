//! How many incidents fit into an availability such as 99.95%. Their downtimes add up, so this
//! takes the mean.

use super::format::capitalised;
use super::phrases::situation;
use super::scorecard::{Row, Side};
use super::sheets::Sheet;
use super::{Scale, study::Study, verdict::trials};
use crate::metric::Metric;
use engine::base::tr;
use support::grouped;

/// Returns the number of incidents like those of a side that fit into `allowed` ms. It is infinite
/// without downtime, and `None` if an incident can last for ever.
pub(super) fn incidents(side: &Side, allowed: f64) -> Option<f64> {
    Some((allowed / side.sample().mean()?.exact()?).floor())
}

/// The variants of which the fewest and the most incidents fit into an availability.
pub(super) struct IncidentAllowance<'a> {
    /// The downtime.
    pub row: &'a Row,
    target: &'a str,
    /// The downtime that the target allows in a month, in ms.
    allowed: f64,
    worst: &'a Side,
    best: &'a Side,
}

impl<'a> IncidentAllowance<'a> {
    /// Returns `None` if the metric is not an availability, or the row has no trials.
    pub fn of(metric: &'a Metric, row: &'a Row) -> Option<Self> {
        let Metric::Incidents(target) = metric else { return None };
        let allowed = metric.allowed_downtime()?;
        let fits = |side: &&Side| incidents(side, allowed).unwrap_or(f64::NEG_INFINITY);
        let worst = row.measured().min_by(|a, b| fits(a).total_cmp(&fits(b)))?;
        let best = row.measured().max_by(|a, b| fits(a).total_cmp(&fits(b)))?;
        Some(IncidentAllowance { row, target, allowed, worst, best })
    }

    pub fn sentence(&self, study: &Study<'_>) -> String {
        let IncidentAllowance { row, target, allowed, worst, best } = *self;
        let promise = promise(target, worst, allowed);
        if !study.is_comparison() {
            if !incidents(worst, allowed).is_some_and(f64::is_finite) {
                return tr!("{promise}.", "{promise}。");
            }
            let all = Scale::Time.exact(allowed);
            let each = Scale::Time.exact(worst.mean());
            return tr!(
                "{promise}: {all} without writes, at a mean of {each} each.",
                "{promise}：共可中断 {all}，平均每次 {each}。"
            );
        }
        let first = capitalised(&situation(row, &study.name_in_sentence(worst.point)));
        let name = study.name_in_sentence(best.point);
        match incidents(best, allowed).map(count) {
            Some(most) if best.variant != worst.variant => tr!(
                "{first}, {promise}; with {name}, it allows {most}.",
                "{first}，{promise}；使用 {name} 时容许 {most} 次。"
            ),
            _ => tr!("{first}, {promise}.", "{first}，{promise}。"),
        }
    }
}

fn promise(target: &str, side: &Side, allowed: f64) -> String {
    let some = grouped(side.never_recovered());
    let all = trials(side.trials.len());
    match incidents(side, allowed) {
        None => tr!(
            "{target} cannot be promised, because {some} of {all} did not recover",
            "无法保证 {target} 的可用性，因为 {all}中有 {some} 次没有恢复"
        ),
        Some(f64::INFINITY) => {
            tr!(
                "{target} holds, because no trial had an outage",
                "{target} 可以达到，因为没有出现不可用"
            )
        }
        Some(1.0) => {
            tr!(
                "{target} allows 1 such incident in 30 days",
                "{target} 的可用性在 30 天内容许 1 次这样的事故"
            )
        }
        Some(number) => tr!(
            "{target} allows {} such incidents in 30 days",
            "{target} 的可用性在 30 天内容许 {} 次这样的事故",
            count(number)
        ),
    }
}

fn count(incidents: f64) -> String {
    if incidents.is_finite() {
        Scale::Number.exact(incidents)
    } else {
        tr!("any number", "任意多")
    }
}

/// Lists the incidents that each variant of a comparison allows, for each availability that was
/// asked for.
pub(super) fn sheets(study: &Study<'_>) -> Vec<Sheet> {
    if !study.is_comparison() {
        return Vec::new();
    }
    let mut sheets = Vec::new();
    for metric in &study.asked_metrics {
        let Some(allowed) = metric.allowed_downtime() else { continue };
        let titles = vec![tr!("mean outage", "平均不可用时长"), study.label(metric)];
        let mut sheet = Sheet::new(study.keys(), titles);
        let rows = study.scorecard.rows_of(metric);
        for side in rows.iter().flat_map(|row| row.measured()) {
            let fits = incidents(side, allowed).map_or(tr!("no promise", "无法保证"), count);
            let cells = vec![Scale::Time.cell(side.sample().mean()), fits];
            sheet.rows.push([study.values_at(side.point), cells].concat());
        }
        sheets.push(sheet);
    }
    sheets
}
