//! The sentences that describe one row of the scorecard.

use super::Scale;
use super::format::capitalised;
use super::scorecard::{self, Finding, Role, Row, Side};
use super::statistic::Measure;
use super::{blind_spots, study::Study, verdict::trials};
use crate::bounds::Value;
use crate::metric::Metric;
use engine::base::tr;
use engine::check::recovery::RunLength;
use engine::rerun::drills::StandardFault;
use engine::rerun::{BlindSpot, Evidence};
use support::{Order as _, counted, grouped};

/// Says where something was seen: `with after.toml, when a master is killed`.
pub(super) fn situation(row: &Row, variant: &str) -> String {
    match row.fault {
        Some(fault) => tr!("with {variant}, when {}", "使用 {variant} 且{}时", fault.text),
        None => tr!("with {variant}", "使用 {variant} 时"),
    }
}

/// Says what happens on the high side of a finding. The brackets have the low side's figure, unless
/// it is free of the harm and the advice names it.
pub(super) fn contrast(study: &Study<'_>, finding: &Finding<'_>) -> String {
    let Finding { row, high, low, .. } = *finding;
    let scale = row.metric.scale();
    let measure = Measure::of(finding);
    if row.fault.is_none()
        && measure == Measure::Typical
        && low.is_mostly_harmed()
        && high.is_mostly_harmed()
    {
        return side_by_side(study, row, [low, high]);
    }
    let often = frequency(measure.count(row, high), high);
    let (amount, mut basis) = match measure {
        Measure::Typical if high.is_mostly_harmed() => {
            (scale.cell(high.typical()), tr!("median", "中位数"))
        }
        Measure::Typical => (scale.cell(high.typical()), often),
        Measure::Mean => (scale.cell(high.sample().mean()), tr!("mean", "平均值")),
        Measure::Share => (range(high, scale), often),
        Measure::ShareFrom(level) => (tr!("at least {}", "至少 {}", scale.exact(level)), often),
    };
    if measure.count(row, low) > 0 {
        let other = match measure {
            Measure::Typical => scale.cell(low.typical()),
            Measure::Mean => scale.cell(low.sample().mean()),
            Measure::Share | Measure::ShareFrom(_) => trials(measure.count(row, low)),
        };
        let name = study.name_in_sentence(low.point);
        basis = tr!("{basis}; {other} with {name}", "{basis}；{name} 为 {other}");
    } else if !study.can_advise() {
        let name = short_name(study, low.point);
        basis = tr!("{basis}; none with {name}", "{basis}；{name} 则没有");
    }
    let name = study.name_in_sentence(high.point);
    let harm = under_fault(row, clause(study, row, high, &amount));
    tr!("With {name}, {harm} ({basis}).", "使用 {name} 时，{harm}（{basis}）。")
}

/// Gives the typical figure of both sides, in the order of the variants.
fn side_by_side(study: &Study<'_>, row: &Row, mut sides: [&Side; 2]) -> String {
    sides.order_by_key(|side| side.variant);
    let [first, second] = sides;
    let [amount, other] = sides.map(|side| row.metric.scale().cell(side.typical()));
    let harm = capitalised(&clause(study, row, first, &amount));
    let name = study.name_in_sentence(first.point);
    let other_name = short_name(study, second.point);
    tr!(
        "{harm} with {name}, and {other} with {other_name} (medians).",
        "使用 {name} 时，{harm}；使用 {other_name} 时为 {other}（中位数）。"
    )
}

/// Names a variant in a sentence that has already named the key of the only sweep.
fn short_name(study: &Study<'_>, point: usize) -> String {
    let name = study.name_in_sentence(point);
    match name.split_once('=') {
        Some((_, value)) if study.variant_keys().len() == 1 => value.into(),
        _ => name,
    }
}

/// Lists the worst harms of one side, whose variant is a fault.
pub(super) fn harms_of(study: &Study<'_>, fault: &StandardFault, variant: usize) -> String {
    const MAX_HARMS: usize = 2;
    let mut clauses = Vec::new();
    for row in study.scorecard.harms() {
        let side = &row.sides[variant];
        if side.harmed().len() > 0 {
            let harm = clause(study, row, side, &row.metric.scale().cell(side.typical()));
            let often = frequency(side.harmed().len(), side);
            clauses.push(if side.is_mostly_harmed() {
                harm
            } else {
                tr!("{harm} ({often})", "{harm}（{often}）")
            });
        }
    }
    clauses.truncate(MAX_HARMS);
    if clauses.is_empty() {
        clauses.push(tr!("nothing goes wrong in any trial", "各次试验都没有出现问题"));
    }
    tr!("If {}, {}.", "{}时，{}。", fault.text, clauses.join(&tr!(", and ", "，")))
}

/// Says what the trials of a side have met. In a comparison, no other side is known to differ.
pub(super) fn summary(study: &Study<'_>, row: &Row, side: &Side) -> String {
    let label = scorecard::label(study, row);
    match side.evidence() {
        Evidence::NotMeasured(BlindSpot::EndedEarly) if row.metric == Metric::Lost => {
            tr!("No write was lost before the trials ended.", "到试验结束时还没有写入丢失。")
        }
        Evidence::NotMeasured(spot) => {
            tr!("{}: {}.", "{}：{}。", capitalised(&label), blind_spots::cell(spot))
        }
        Evidence::Absent => absence(&row.metric, &label),
        Evidence::Seen(_) => {
            let text = seen_harm(study, row, side);
            let is_general = row.sides.iter().all(|other| seen_harm(study, row, other) == text);
            let has_medians = !row.metric.is_flag() && row.sides.iter().all(Side::is_mostly_harmed);
            match row.extremes() {
                Some((low, high)) if !is_general && has_medians && row.fault.is_none() => {
                    side_by_side(study, row, [low, high])
                }
                _ => scoped(study, side.point, is_general, &text),
            }
        }
    }
}

/// Says how much of a row's harm a side has, and how often.
fn seen_harm(study: &Study<'_>, row: &Row, side: &Side) -> String {
    let scale = row.metric.scale();
    let harm = |amount: &str| under_fault(row, clause(study, row, side, amount));
    let [median, worst] = [side.typical(), side.worst()].map(|value| scale.cell(value));
    if row.metric.is_flag() || row.is_about_losses() || !side.is_mostly_harmed() {
        tr!("{} ({})", "{}（{}）", harm(&range(side, scale)), frequency(side.harmed().len(), side))
    } else if median == worst {
        harm(&worst)
    } else {
        tr!("{} (median; worst {worst})", "{}（中位数；最差 {worst}）", harm(&median))
    }
}

/// Says that a client cannot keep up even without a fault, if that is so in most trials of a point.
pub(super) fn overload(study: &Study<'_>) -> Option<String> {
    let mut points = study.points();
    points.retain(|&point| 2 * study.count(point, &Metric::Overloaded) > study.trials(point).len());
    let text = tr!(
        "a client cannot keep up even without a fault: raise its `in-flight`, or lower its `rate`",
        "即使没有故障，客户端也跟不上：请调大它的 `in-flight`，或调小 `rate`"
    );
    Some(scoped(study, *points.first()?, points.len() == study.points().len(), &text))
}

/// Says that an operator's command has failed, which makes a trial seem quick and harmless.
pub(super) fn failed_command(study: &Study<'_>) -> Option<String> {
    let count = |point: usize| study.count(point, &Metric::CommandFailed);
    let points = study.points();
    let point =
        points.iter().copied().rev().max_by_key(|&it| count(it)).filter(|&it| count(it) > 0)?;
    let some = grouped(count(point));
    let all = trials(study.trials(point).len());
    let slots = study.trials(point).iter().filter(|row| Metric::CommandFailed.is_in(&row.metrics));
    let most_slots = slots.filter_map(|row| Metric::SlotsMoved.get(&row.metrics)).reduce(f64::max);
    let mut text =
        tr!("an operator's command failed in {some} of {all}", "{all}中有 {some} 次运维命令失败");
    match most_slots.map(|slots| slots as u64) {
        None => {}
        Some(0) => text = tr!("{text}, and no slot moved", "{text}，没有迁移任何槽"),
        Some(slots) => {
            let slots = counted(slots, "slot", "个槽");
            text = tr!("{text}, and at most {slots} moved", "{text}，最多迁移了 {slots}");
        }
    }
    let mut sentence = scoped(study, point, false, &text);
    let others = points.iter().filter(|&&other| other != point && count(other) > 0).count();
    if others > 0 {
        let others = counted(others, "other variant", "种取值");
        sentence =
            tr!("{sentence} One failed in {others}, too.", "{sentence}另有 {others}也有命令失败。");
    }
    Some(sentence)
}

/// Says that a server has rejected the dump of another release, if one has.
pub(super) fn unreadable_dump(study: &Study<'_>) -> Option<String> {
    let metric = Metric::Violated("files-readable".into());
    let mut points = study.points();
    points.retain(|&point| study.count(point, &metric) > 0);
    let point = *points.first()?;
    let some = grouped(study.count(point, &metric));
    let all = trials(study.trials(point).len());
    let text = tr!(
        "a server cannot read the dump of another release ({some} of {all})",
        "有服务器无法读取另一个版本的 RDB 文件（{all}中有 {some} 次）"
    );
    Some(scoped(study, point, points.len() == study.points().len(), &text))
}

/// Makes a sentence that says whether a clause holds for all variants, or names that of `point`.
pub(super) fn scoped(study: &Study<'_>, point: usize, is_general: bool, text: &str) -> String {
    if !study.is_comparison() {
        tr!("{}.", "{}。", capitalised(text))
    } else if is_general {
        tr!("In all variants, {text}.", "各种取值下，{text}。")
    } else {
        tr!("With {}, {text}.", "使用 {} 时，{text}。", study.name_in_sentence(point))
    }
}

fn absence(metric: &Metric, label: &str) -> String {
    match metric {
        Metric::Downtime | Metric::Outage => {
            tr!("No trial had an outage.", "所有试验都没有出现不可用。")
        }
        Metric::FirstFailover => tr!("No trial had a failover.", "所有试验都没有发生故障转移。"),
        Metric::Lost => tr!("No acknowledged write was lost.", "已确认的写入都没有丢失。"),
        _ => tr!("{}: none.", "{}：无。", capitalised(label)),
    }
}

fn frequency(count: usize, side: &Side) -> String {
    let some = grouped(count);
    let all = trials(side.trials.len());
    tr!("{some} of {all}", "{all}中有 {some} 次")
}

fn under_fault(row: &Row, harm: String) -> String {
    match row.fault {
        None => harm,
        Some(fault) if fault.victims.is_empty() => {
            tr!("{harm} without any fault", "即使没有故障，{harm}")
        }
        Some(fault) if row.role == Role::Cost => tr!("{harm} when {}", "{}时，{harm}", fault.text),
        Some(fault) => tr!("{harm} after {}", "{}后，{harm}", fault.text),
    }
}

/// Says that a trial has this amount of a row's metric.
fn clause(study: &Study<'_>, row: &Row, side: &Side, amount: &str) -> String {
    let is_harm = row.role == Role::Harm;
    let label = study.label(&row.metric);
    let plural = if amount.rsplit([' ', '≥']).next() == Some("1") { "" } else { "s" };
    match &row.metric {
        Metric::NoRecovery if study.run_length(side.point) == RunLength::Fixed => {
            tr!("writes are still down at the end", "到结束时写入仍未恢复")
        }
        Metric::NoRecovery => tr!("writes never return", "写入始终无法恢复"),
        Metric::Stranded(client) if study.run_length(side.point) == RunLength::Fixed => {
            tr!(
                "the client {client} still cannot write at the end",
                "到结束时客户端 {client} 仍写不进去"
            )
        }
        Metric::Stranded(client) => {
            tr!("the client {client} never writes again", "客户端 {client} 始终无法恢复写入")
        }
        Metric::AnyUnprotected => tr!("a master can no longer fail over", "有主节点无法再故障转移"),
        Metric::DataWiped => tr!("a shard loses all its data", "一个分片的数据全部丢失"),
        Metric::NoNewClients => tr!("new clients find no master", "新客户端找不到主节点"),
        Metric::KeysLost => tr!("masters lose {amount} key{plural}", "丢失 {amount} 个键"),
        Metric::Lost => tr!("clients lose {amount} write{plural}", "丢失 {amount} 条写入"),
        Metric::TwoMasters => tr!("two masters accept writes for {amount}", "双主持续 {amount}"),
        Metric::Downtime if !study.is_downtime_one_outage(row) => {
            tr!("the downtime is {amount}", "不可用总时长为 {amount}")
        }
        Metric::Downtime | Metric::Outage => {
            tr!("the outage lasts {amount}", "不可用时间为 {amount}")
        }
        Metric::Gap => tr!("a client cannot write for {amount}", "客户端有 {amount} 写不进去"),
        Metric::GapOf(client) => tr!(
            "the client {client} cannot write for {amount}",
            "客户端 {client} 有 {amount} 写不进去"
        ),
        Metric::FailedShare => tr!("{amount} of the requests fail", "{amount} 的请求失败"),
        Metric::FailedRequests if plural.is_empty() => {
            tr!("{amount} request fails", "{amount} 个请求失败")
        }
        Metric::FailedRequests => tr!("{amount} requests fail", "{amount} 个请求失败"),
        Metric::Unprotected => tr!(
            "{amount} master{plural} can no longer fail over",
            "{amount} 个主节点无法再故障转移"
        ),
        Metric::StaleReads => {
            tr!("clients get {amount} stale read{plural}", "读到 {amount} 次旧值")
        }
        Metric::TimeToSync if is_harm => {
            tr!("a replica is out of sync for {amount}", "从节点有 {amount} 未同步")
        }
        Metric::NeedlessFailover => tr!("there is a needless failover", "发生不必要的故障转移"),
        Metric::LatencyMedian => tr!("a request takes {amount}", "请求用时 {amount}"),
        metric if metric.is_flag() => {
            tr!("the share of {label} is {}", "{label}占 {}", Scale::Share.exact(side.mean()))
        }
        metric if metric.scale() == Scale::Number => {
            tr!("the number of {label} is {amount}", "{label}为 {amount}")
        }
        _ => tr!("the {label} is {amount}", "{label}为 {amount}"),
    }
}

/// Describes the values above zero of a side, by their end that is known.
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
        // The upper end is open, but a tiny lower end would hide how much was seen.
        Some(Value::AtLeast(most)) if most > 2.0 * least => {
            tr!("as much as {}", "多达 {}", scale.exact(most))
        }
        _ => tr!("at least {}", "至少 {}", scale.exact(least)),
    }
}
