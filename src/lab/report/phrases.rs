//! The clauses of which the conclusion is made. Each begins in lower case, and has no full stop.

use super::Scale;
use super::scorecard::{Finding, Role, Row, Side};
use super::statistic::{HarmRange, Measure, SummaryKind};
use super::{study::Study, verdict::trials};
use crate::base::tr;
use crate::check::recovery::RunLength;
use crate::lab::bounds::Value;
use crate::lab::metric::Metric;
use crate::report::grouped;

/// Says where something was seen: `with after.toml, when a master is killed`.
pub(super) fn situation(row: &Row, variant: &str) -> String {
    match row.fault {
        Some(fault) => tr!("with {variant}, when {}", "使用 {variant} 且{}时", fault.text),
        None => tr!("with {variant}", "使用 {variant} 时"),
    }
}

/// Whether a clause names the variant that it compares with.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LowSide {
    Named,
    Implied,
}

impl LowSide {
    pub fn named_if(is_ambiguous: bool) -> LowSide {
        if is_ambiguous { LowSide::Named } else { LowSide::Implied }
    }
}

/// Says what happened on the high side of a finding, and what on the low side instead.
pub(super) fn contrast(study: &Study<'_>, finding: &Finding<'_>, low_side: LowSide) -> String {
    let situation = situation(finding.row, &study.name_in_sentence(finding.high.point));
    tr!("{situation}, {}", "{situation}，{}", figures(study, finding, low_side))
}

/// Like [`contrast`], directly after a clause about the same two sides.
pub(super) fn further_contrast(study: &Study<'_>, finding: &Finding<'_>) -> String {
    let figures = figures(study, finding, LowSide::Implied);
    match finding.row.fault {
        Some(fault) => tr!("when {}, {figures}", "{}时，{figures}", fault.text),
        None => figures,
    }
}

fn figures(study: &Study<'_>, finding: &Finding<'_>, low_side: LowSide) -> String {
    let Finding { row, high, low, .. } = *finding;
    let measure = Measure::of(finding);
    let other = bare_figure(row, low, measure);
    let statement = statement(study, row, high, measure);
    if low_side == LowSide::Implied {
        return tr!("{statement} (against {other})", "{statement}（另一方为 {other}）");
    }
    let name = study.name_in_sentence(low.point);
    tr!("{statement} (against {other} with {name})", "{statement}（{name} 为 {other}）")
}

/// Gives a figure without its name, for the brackets after a statement.
fn bare_figure(row: &Row, side: &Side, measure: Measure) -> String {
    let scale = row.metric.scale();
    let some = grouped(measure.count(row, side));
    let all = trials(side.trials.len());
    match measure {
        Measure::Typical if side.is_mostly_harmed() => scale.cell(side.typical()),
        Measure::Typical => {
            let typical = scale.cell(side.typical());
            tr!("{typical} in {some} of {all}", "{typical}，见于 {all}中的 {some} 次")
        }
        Measure::Mean => scale.cell(side.sample().mean()),
        Measure::Share | Measure::ShareFrom(_) if is_percentage(&row.metric) => share(side),
        Measure::Share | Measure::ShareFrom(_) => tr!("{some} of {all}", "{all}中的 {some} 次"),
    }
}

/// Returns whether a metric is a flag without a [`predicate`], and so is given as a percentage.
fn is_percentage(metric: &Metric) -> bool {
    metric.is_flag() && !matches!(metric, Metric::NoRecovery | Metric::DataWiped)
}

/// Says what all trials of a side have met.
pub(super) fn summary(study: &Study<'_>, row: &Row, side: &Side) -> String {
    let quantity = quantity(study, &row.metric);
    let scale = row.metric.scale();
    let typical = scale.cell(side.typical());
    match SummaryKind::of(row, side) {
        SummaryKind::Absent => {
            let value = scale.cell(side.sample().quantile(1.0));
            tr!("the {quantity} was {value} in all trials", "所有试验的{quantity}都是 {value}")
        }
        SummaryKind::Frequency => statement(study, row, side, Measure::Share),
        SummaryKind::Constant => tr!("the {quantity} was {typical}", "{quantity}为 {typical}"),
        SummaryKind::Varying => {
            let worst = scale.cell(side.worst());
            tr!(
                "the typical {quantity} was {typical}, and the maximum {worst}",
                "{quantity}的典型值为 {typical}，最大为 {worst}"
            )
        }
    }
}

fn statement(study: &Study<'_>, row: &Row, side: &Side, measure: Measure) -> String {
    let scale = row.metric.scale();
    let count = measure.count(row, side);
    match measure {
        Measure::Typical if side.is_mostly_harmed() => typical(study, row, side),
        Measure::Typical => {
            let typical = typical(study, row, side);
            let some = grouped(count);
            let all = trials(side.trials.len());
            tr!(
                "in the {some} of {all} affected, {typical}",
                "{all}中有 {some} 次受到影响，{typical}"
            )
        }
        Measure::Mean => {
            let quantity = quantity(study, &row.metric);
            let mean = scale.cell(side.sample().mean());
            tr!("the mean {quantity} was {mean}", "{quantity}的平均值为 {mean}")
        }
        Measure::Share | Measure::ShareFrom(_) if is_percentage(&row.metric) => {
            let label = study.label(&row.metric);
            tr!("the share of {label} was {}", "{label}占 {}", share(side))
        }
        Measure::Share => frequency(study, row, side, count, &range(side, scale)),
        Measure::ShareFrom(level) => {
            let amount = tr!("{} or more", "至少 {}", scale.exact(level));
            frequency(study, row, side, count, &amount)
        }
    }
}

/// Says that `count` trials had this amount of the harm.
fn frequency(study: &Study<'_>, row: &Row, side: &Side, count: usize, amount: &str) -> String {
    let quantity = quantity(study, &row.metric);
    let some = grouped(count);
    let all = trials(side.trials.len());
    match predicate(study, row, side, amount) {
        Some(predicate) => tr!("{some} of {all} {predicate}", "{all}中有 {some} 次{predicate}"),
        None => tr!(
            "in {some} of {all}, the {quantity} was {amount}",
            "{all}中有 {some} 次的{quantity}为 {amount}"
        ),
    }
}

fn typical(study: &Study<'_>, row: &Row, side: &Side) -> String {
    let value = row.metric.scale().cell(side.typical());
    match &row.metric {
        Metric::Lost => {
            let writes = writes(&value, side.typical());
            tr!("the typical loss was {writes}", "典型情况下丢失 {writes}")
        }
        Metric::TimeToSync if row.role == Role::Harm => {
            tr!("a full synchronisation typically took {value}", "全量同步通常用时 {value}")
        }
        Metric::FailedShare if row.role == Role::Harm => {
            tr!(
                "typically {value} of the requests failed or hung",
                "通常有 {value} 的请求失败或挂起"
            )
        }
        Metric::LatencyMedian => tr!("a request typically took {value}", "请求通常用时 {value}"),
        Metric::Gap => {
            tr!("a client typically could not write for {value}", "客户端通常有 {value} 写不进去")
        }
        Metric::GapOf(client) => tr!(
            "the client {client} typically could not write for {value}",
            "客户端 {client} 通常有 {value} 写不进去"
        ),
        metric => {
            let quantity = quantity(study, metric);
            tr!("the typical {quantity} was {value}", "{quantity}的典型值为 {value}")
        }
    }
}

/// Adds the noun to an amount, whose greatest value is `largest`.
fn writes(amount: &str, largest: Option<Value>) -> String {
    if largest.is_some_and(|value| value.low() == 1.0) {
        tr!("{amount} write", "{amount} 条写入")
    } else {
        tr!("{amount} writes", "{amount} 条写入")
    }
}

/// Says in its own words what a trial has met, for the harms that have such words.
fn predicate(study: &Study<'_>, row: &Row, side: &Side, amount: &str) -> Option<String> {
    let largest = side.worst();
    Some(match &row.metric {
        Metric::NoRecovery if study.run_length(side.point) == RunLength::Fixed => {
            tr!("did not recover before the end", "到结束时仍未恢复")
        }
        Metric::NoRecovery => tr!("never recovered", "始终未恢复"),
        Metric::DataWiped => tr!("lost all data of a master", "丢失了一个主节点的全部数据"),
        Metric::Lost => tr!("lost {}", "丢失了 {}", writes(amount, largest)),
        Metric::TwoMasters => tr!("had two masters for {amount}", "出现双主，持续 {amount}"),
        Metric::FailedShare if row.role == Role::Harm => {
            tr!("had {amount} of their requests fail or hang", "有 {amount} 的请求失败或挂起")
        }
        Metric::StaleReads if largest.is_some_and(|most| most.low() > 1.0) => {
            tr!("had {amount} stale reads", "读到了 {amount} 次旧值")
        }
        Metric::Downtime => tr!("had {amount} of downtime", "有 {amount} 无法写入"),
        Metric::Gap => {
            tr!("left a client without writes for {amount}", "有客户端 {amount} 写不进去")
        }
        Metric::GapOf(client) => {
            tr!(
                "left the client {client} without writes for {amount}",
                "让客户端 {client} 有 {amount} 写不进去"
            )
        }
        Metric::TimeToSync if row.role == Role::Harm => {
            tr!(
                "needed a full synchronisation, with a replica out of sync for {amount}",
                "需要全量同步，从节点有 {amount} 未同步"
            )
        }
        _ => return None,
    })
}

/// Names a metric so that "the" can precede it.
pub(super) fn quantity(study: &Study<'_>, metric: &Metric) -> String {
    let label = study.label(metric);
    if metric.scale() == Scale::Number { tr!("number of {label}", "{label}") } else { label }
}

fn share(side: &Side) -> String {
    Scale::Share.exact(side.mean())
}

fn range(side: &Side, scale: Scale) -> String {
    match HarmRange::of(side, scale) {
        HarmRange::Single(value) => scale.exact(value),
        HarmRange::LongTail { typical, most } => {
            let typical = scale.exact(typical);
            tr!("typically {typical} and up to {}", "通常 {typical}、最多 {}", scale.exact(most))
        }
        HarmRange::UpTo(most) => tr!("up to {}", "最多 {}", scale.exact(most)),
        HarmRange::AsMuchAs(most) => tr!("as much as {}", "多达 {}", scale.exact(most)),
        HarmRange::AtLeast(least) => tr!("at least {}", "至少 {}", scale.exact(least)),
    }
}
