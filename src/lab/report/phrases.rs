//! The clauses of which the conclusion is made. Each begins in lower case, and has no full stop.

use super::Scale;
use super::scorecard::{Finding, Role, Row, Side, Strength};
use super::{study::Study, verdict::trials};
use crate::base::tr;
use crate::check::recovery::RunLength;
use crate::lab::bounds::{NOTICEABLE, Value};
use crate::lab::metric::Metric;
use crate::report::grouped;

/// The figure by which two sides are told apart. The sentence and the chart show the same one.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Measure {
    /// The share of the trials that have the harm at all.
    Share,
    /// The share of the trials that reach this value.
    ShareFrom(f64),
    Typical,
    /// For a difference that the typical trials do not show.
    Mean,
}

impl Measure {
    pub fn of(finding: &Finding<'_>) -> Measure {
        let Finding { row, high, low, level, .. } = *finding;
        let (Some(above), Some(below)) = (high.typical(), low.typical()) else {
            return Measure::Share;
        };
        if let Some(level) = level {
            let reaching = high.usual().at_least(level);
            let is_usual = 2 * reaching > high.usual().len().max(low.usual().len());
            let is_typical = is_usual && below.low() < level;
            return if is_typical { Measure::Typical } else { Measure::ShareFrom(level) };
        }
        let times_as_often = high.harmed().len() as f64 / low.harmed().len() as f64;
        let times_as_much = above.low() / below.low();
        if row.metric.is_flag() || times_as_often > times_as_much.max(1.0) {
            Measure::Share
        } else if times_as_much > 1.0 + NOTICEABLE || finding.strength == Strength::Chance {
            Measure::Typical
        } else {
            Measure::Mean
        }
    }

    /// Returns the number of trials that a share counts.
    pub fn count(self, row: &Row, side: &Side) -> usize {
        match self {
            Measure::ShareFrom(level) => row.reaching(side, level).len(),
            Measure::Share | Measure::Typical | Measure::Mean => side.harmed().len(),
        }
    }
}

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
    let other = match (measure, measure.count(row, low)) {
        (Measure::Typical, count) if 2 * count <= low.trials.len() => {
            let typical = row.metric.scale().cell(low.typical());
            let some = grouped(count);
            let all = trials(low.trials.len());
            tr!("{typical} in {some} of {all}", "{typical}，见于 {all}中的 {some} 次")
        }
        (Measure::Typical, _) => row.metric.scale().cell(low.typical()),
        (Measure::Mean, _) => row.metric.scale().cell(low.sample().mean()),
        _ if row.metric.is_flag() && event(study, row, low).is_none() => share(low),
        (_, count) => {
            let some = grouped(count);
            let all = trials(low.trials.len());
            tr!("{some} of {all}", "{all}中的 {some} 次")
        }
    };
    let statement = statement(study, row, high, measure);
    if low_side == LowSide::Implied {
        return tr!("{statement} (against {other})", "{statement}（另一方为 {other}）");
    }
    let name = study.name_in_sentence(low.point);
    tr!("{statement} (against {other} with {name})", "{statement}（{name} 为 {other}）")
}

/// Says what all trials of a side have met.
pub(super) fn summary(study: &Study<'_>, row: &Row, side: &Side) -> String {
    let quantity = quantity(study, &row.metric);
    let scale = row.metric.scale();
    let is_event = row.metric.is_flag()
        || matches!(row.metric, Metric::Lost | Metric::TwoMasters)
        || row.metric == Metric::TimeToSync && row.role == Role::Harm;
    let harmed = side.harmed().len();
    if harmed == 0 && !row.metric.is_flag() {
        let value = scale.cell(side.sample().quantile(1.0));
        return tr!("the {quantity} was {value} in all trials", "所有试验的{quantity}都是 {value}");
    }
    if is_event || 2 * harmed <= side.trials.len() {
        return statement(study, row, side, Measure::Share);
    }
    let typical = scale.cell(side.typical());
    let worst = scale.cell(side.worst());
    if typical == worst && harmed == side.trials.len() {
        return tr!("the {quantity} was {typical}", "{quantity}为 {typical}");
    }
    tr!(
        "the typical {quantity} was {typical}, and the maximum {worst}",
        "{quantity}的典型值为 {typical}，最大为 {worst}"
    )
}

fn statement(study: &Study<'_>, row: &Row, side: &Side, measure: Measure) -> String {
    let scale = row.metric.scale();
    let quantity = quantity(study, &row.metric);
    let amount = match measure {
        Measure::Typical if 2 * side.harmed().len() > side.trials.len() => {
            return typical(study, row, side);
        }
        Measure::Typical => {
            let typical = typical(study, row, side);
            let some = grouped(side.harmed().len());
            let all = trials(side.trials.len());
            return tr!(
                "in the {some} of {all} affected, {typical}",
                "{all}中有 {some} 次受到影响，{typical}"
            );
        }
        Measure::Mean => {
            let mean = scale.cell(side.sample().mean());
            return tr!("the mean {quantity} was {mean}", "{quantity}的平均值为 {mean}");
        }
        Measure::ShareFrom(level) => tr!("{} or more", "至少 {}", scale.exact(level)),
        Measure::Share => range(side, scale),
    };
    let some = grouped(measure.count(row, side));
    let all = trials(side.trials.len());
    let event = event(study, row, side);
    if row.metric.is_flag() && event.is_none() {
        let label = study.label(&row.metric);
        return tr!("the share of {label} was {}", "{label}占 {}", share(side));
    }
    let predicate = event.or_else(|| predicate(row, &amount, side.worst()));
    match predicate {
        Some(predicate) => tr!("{some} of {all} {predicate}", "{all}中有 {some} 次{predicate}"),
        None => tr!(
            "in {some} of {all}, the {quantity} was {amount}",
            "{all}中有 {some} 次的{quantity}为 {amount}"
        ),
    }
}

/// Says what a trial has met, for the flags that are harms of the scorecard.
fn event(study: &Study<'_>, row: &Row, side: &Side) -> Option<String> {
    Some(match row.metric {
        Metric::NoRecovery if study.run_length(side.point) == RunLength::Fixed => {
            tr!("did not recover before the end", "到结束时仍未恢复")
        }
        Metric::NoRecovery => tr!("never recovered", "始终未恢复"),
        Metric::DataWiped => tr!("lost all data of a master", "丢失了一个主节点的全部数据"),
        _ => return None,
    })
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

/// Says in its own words what a trial has met, for the harms that have such words. `largest` is
/// the greatest value that `amount` covers.
fn predicate(row: &Row, amount: &str, largest: Option<Value>) -> Option<String> {
    Some(match &row.metric {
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

/// Describes the values above zero by their end that is known.
fn range(side: &Side, scale: Scale) -> String {
    let harmed = side.harmed();
    let least = harmed.quantile(0.0).map_or(0.0, Value::low);
    let typical = side.typical().map_or(0.0, Value::low);
    match harmed.quantile(1.0) {
        Some(Value::Exact(most)) if scale.exact(most) == scale.exact(least) => scale.exact(most),
        Some(Value::Exact(most)) if most >= 2.0 * typical => {
            let typical = scale.exact(typical);
            tr!("typically {typical} and up to {}", "通常 {typical}、最多 {}", scale.exact(most))
        }
        Some(Value::Exact(most)) => tr!("up to {}", "最多 {}", scale.exact(most)),
        // A tiny lower end would hide how much was seen.
        Some(Value::AtLeast(most)) if most > 2.0 * least => {
            tr!("as much as {}", "多达 {}", scale.exact(most))
        }
        _ => tr!("at least {}", "至少 {}", scale.exact(least)),
    }
}
