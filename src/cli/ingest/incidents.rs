//! The failovers and other outages in the report of `slotscope ingest`.

use super::layout::{Room, format_span, format_timestamp};
use super::verdict::format_quote;
use engine::base::{Dur, listed, tr};
use operate::{
    Analysis, FailoverOption, Incident, Lapse, Period, Sign, count_outages, time_of_day,
};
use support::{Cell, Column, Report, Table, Tone, counted, shell_quote};

/// Without `-v`, the maximum number of incidents to list.
const MAX_INCIDENTS: usize = 4;
/// Without `-v`, the number of remarks to keep at each end of a long list.
const REMARKS_PER_END: usize = 3;

/// Says what the logs show about the replacement of a master.
fn takeover_sentence(incident: &Incident) -> String {
    let old = &incident.recap.master;
    let milestones = &incident.recap.milestones;
    let Some(new) = &incident.recap.successor else {
        return if incident.is_undecided {
            tr!(
                "The logs do not show whether {old} was replaced.",
                "日志中看不出 {old} 是否被接替。"
            )
        } else if let (Some(marked), Some(back)) = (milestones.failed, incident.ended)
            && !milestones.by_sentinels
        {
            let time = Dur(back.saturating_sub(marked.0)).readable();
            tr!(
                "{old} was marked FAIL for {time}, and was not replaced.",
                "{old} 被标记为 FAIL 达 {time}，没有被接替。"
            )
        } else if incident.is_over() && incident.is_master_known {
            tr!("{old} was not replaced.", "{old} 没有被接替。")
        } else {
            tr!("No log shows that {old} was replaced.", "没有日志表明 {old} 已被接替。")
        };
    };
    if let Some(option) = incident.option.map(FailoverOption::word) {
        return tr!(
            "{new} took over from {old} by CLUSTER FAILOVER {option}.",
            "{new} 通过 CLUSTER FAILOVER {option} 接替了 {old}。"
        );
    }
    let Some(time) = incident.length().map(Dur::rounded) else {
        return tr!("{new} replaced {old}.", "{new} 接替了 {old}。");
    };
    if milestones.is_manual {
        tr!(
            "{new} took over from {old} by command in {time}.",
            "{new} 按命令接替了 {old}，用时 {time}。"
        )
    } else if incident.sign.is_some_and(Sign::is_estimate) {
        tr!("{new} replaced {old} after at most {time}.", "{new} 接替了 {old}，最多用时 {time}。")
    } else {
        tr!("{new} replaced {old} after {time}.", "{new} 接替了 {old}，用时 {time}。")
    }
}

/// Sums up all incidents. The last one that has not ended matters most.
pub(super) fn summary(incidents: &[Incident], unresolved: &[&Incident]) -> String {
    if let Some((last, others)) = unresolved.split_last() {
        let sentence = incident_sentence(last);
        if others.is_empty() {
            return sentence;
        }
        let masters = listed(&Vec::from_iter(others.iter().map(|it| &it.recap.master)));
        return tr!(
            "{sentence} The logs show no end to the failure of {masters} either.",
            "{sentence}{masters} 的故障在日志中也没有恢复。"
        );
    }
    let replaced: Vec<_> = incidents.iter().filter(|it| it.recap.successor.is_some()).collect();
    let Some(longest) = incidents.iter().max_by_key(|incident| duration(incident)) else {
        return tr!("No failover in these logs.", "这些日志中没有故障转移。");
    };
    let outages = count_outages(incidents);
    let failovers = counted(replaced.len(), "failover", "次故障转移");
    let all = if outages > replaced.len() {
        counted(outages, "outage", "次不可用")
    } else if outages < replaced.iter().filter(|it| it.is_outage()).count() {
        tr!("{} and {failovers}", "{}和 {failovers}", counted(outages, "outage", "次不可用"))
    } else {
        failovers
    };
    let is_timed = longest.length().is_some() || longest.recap.successor.is_none();
    match replaced[..] {
        _ if outages.max(replaced.len()) > 1 && is_timed => {
            let sentence = incident_sentence(longest);
            tr!("{sentence} These logs show {all} in all.", "{sentence}这些日志中共有 {all}。")
        }
        _ if outages.max(replaced.len()) > 1 => {
            tr!("These logs show {all}.", "这些日志中有 {all}。")
        }
        _ if incidents.len() == 1 || longest.is_outage() => incident_sentence(longest),
        [only] => incident_sentence(only),
        _ => tr!(
            "These logs show {}, but no completed failover.",
            "这些日志中有 {}，但没有完成的故障转移。",
            counted(incidents.len(), "incident", "次异常")
        ),
    }
}

/// Returns the best known length of an incident's outage.
fn duration(incident: &Incident) -> Option<Dur> {
    let least = incident.period.as_ref().map(Period::at_least);
    match incident.sign {
        _ if incident.ended_by_return().is_some() => least,
        None | Some(Sign::LastLine | Sign::Timeout) => {
            let (noticed, (_, last)) = (incident.recap.milestones.failed, incident.span());
            least.max(noticed.map(|at| Dur(last.saturating_sub(at.0))))
        }
        _ => least.max(incident.length()),
    }
}

/// Says who replaced whom, or what else ended an outage, and how long that took.
fn incident_sentence(incident: &Incident) -> String {
    /// An outage may be this much longer than its failover, because news takes time.
    const MARGIN: Dur = Dur::secs(3);
    if let Some(period) = incident.ended_by_return() {
        return tr!("{}.", "{}。", period.title());
    }
    let sentence = match &incident.title {
        Some(title) if incident.is_over() => tr!("{title}.", "{title}。"),
        Some(title) => tr!("{title} when the logs end.", "日志结束时，{title}。"),
        None => takeover_sentence(incident),
    };
    let told = incident.length().unwrap_or_default();
    match &incident.period {
        Some(period) if period.end.is_some() && period.at_least() >= told + MARGIN => tr!(
            "{sentence} The outage lasted at least {}.",
            "{sentence}不可用至少持续了 {}。",
            period.at_least().readable()
        ),
        _ => sentence,
    }
}

/// Lists incidents with what else went down, except for the one that is `described` afterwards.
fn add_list(report: &mut Report, incidents: &[Incident], described: Option<&Incident>) {
    let mut list = Table::new(["", ""].map(Column::left));
    let earlier = incidents.len().saturating_sub(MAX_INCIDENTS);
    if earlier > 0 {
        list.row([Cell::new(Tone::Dim, tr!("{earlier} earlier", "更早还有 {earlier} 次"))]);
    }
    for incident in &incidents[earlier..] {
        let (began, _) = incident.span();
        list.row([format_timestamp(began), incident_sentence(incident)]);
        if let Some(companions) = &incident.companions
            && !described.is_some_and(|it| std::ptr::eq(it, incident))
        {
            list.row(["", companions]);
        }
    }
    report.blank();
    report.table(list);
}

/// Lists the latest incidents, and describes those that matter most. `-v` describes all.
pub(super) fn add_several(
    report: &mut Report,
    analysis: &Analysis,
    incidents: &[Incident],
    unresolved: &[&Incident],
    room: Room,
) {
    let mut described: Vec<&Incident> = incidents.iter().collect();
    if !report.is_verbose() {
        let longest = incidents.iter().max_by_key(|incident| duration(incident));
        let is_full = !analysis.verdict.problems.is_empty()
            || incidents.iter().any(|incident| incident.companions.is_some());
        let has_room = room == Room::Enough || !is_full;
        let chosen = if has_room { unresolved.last().copied().or(longest) } else { None };
        add_list(report, incidents, chosen);
        described = Vec::from_iter(chosen);
    }
    for incident in described {
        report.heading(incident_sentence(incident));
        add_incident(report, analysis, incident, room);
    }
}

pub(super) fn add_incident(
    report: &mut Report,
    analysis: &Analysis,
    incident: &Incident,
    room: Room,
) {
    let recap = &incident.recap;
    report.blank();
    if let Some(period) = incident.ended_by_return() {
        add_period(report, analysis, period);
        return add_remarks(report, incident, room);
    }
    if room == Room::Enough || incident.is_over() {
        recap.add_phases(report);
    }
    room.add_blank(report);
    let (first, last) = incident.span();
    if first == last {
        report.text(tr!("{}.", "{}。", format_timestamp(first)));
    } else if incident.sign.is_some() {
        let length = Dur(last - first).readable();
        report.text(tr!("{} ({length}).", "{}（{length}）。", format_span((first, last))));
    } else {
        report.text(tr!("{}.", "{}。", format_span((first, last))));
    }
    if let Some(evidence) = start_evidence(incident)
        && (room == Room::Enough || incident.is_over())
    {
        report.text(evidence);
    }
    if let Some(at) = recap.rejoined {
        let at = time_of_day(at.0);
        report.text(tr!("{} became a replica at {at}.", "{} 在 {at} 成为从节点。", recap.master));
    }
    add_remarks(report, incident, room);
}

/// Adds the times of an outage, and the lines with which it begins and ends.
fn add_period(report: &mut Report, analysis: &Analysis, period: &Period) {
    let span = format_span((period.from, period.to));
    report.text(match period.at_most {
        Some(_) if period.first_line.is_none() => {
            tr!("This line shows {} back:", "{} 恢复时的日志：", listed(&period.masters))
        }
        Some(most) => {
            let most = most.readable();
            tr!("{span}. The outage lasted at most {most}.", "{span}。最多持续了 {most}。")
        }
        None if period.lapse > Lapse::ClusterDown => tr!("{span}.", "{span}。"),
        None => {
            tr!("{span}. The outage may have begun earlier.", "{span}。实际开始的时间可能更早。")
        }
    });
    for line in period.first_line.iter().chain(&period.last_line) {
        report.item(format_quote(line, analysis));
    }
    if let Some(meaning) = period.meaning(&analysis.all.names) {
        report.item(meaning);
    }
}

fn add_remarks(report: &mut Report, incident: &Incident, room: Room) {
    let mut remarks = incident.remarks.clone();
    if report.is_verbose() {
        remarks.splice(..0, incident.recap.reasons.values().cloned());
    } else if remarks.len() > 2 * REMARKS_PER_END + 1 {
        let end = remarks.len() - REMARKS_PER_END;
        remarks.splice(
            REMARKS_PER_END..end,
            [tr!("{} more: -v", "另有 {} 条：-v", end - REMARKS_PER_END)],
        );
    }
    room.add_blank(report);
    for remark in remarks {
        report.item(remark);
    }
}

/// Says what the beginning of the outage is based on. `None` if it is certain.
fn start_evidence(incident: &Incident) -> Option<String> {
    let master = incident.recap.master.as_str();
    let server = incident.server();
    let fault = format!("--fault {}=TIME", shell_quote(server));
    Some(match incident.sign {
        None if incident.is_undecided => return None,
        None if !incident.is_master_known => tr!(
            "The logs do not show which master failed, or when.",
            "日志中看不出是哪个主节点故障，也看不出故障的时间。"
        ),
        None => tr!(
            "The logs do not show when {server} failed. If you know, add `{fault}`.",
            "日志中看不出 {server} 故障的时间。如果你知道，请加上 `{fault}`。"
        ),
        Some(Sign::LastLine) => tr!(
            "Measured from the last line that {master} logged.\nIf it failed later, add `{fault}`.",
            "从 {master} 的最后一行日志算起。\n如果故障发生得更晚，请加上 `{fault}`。"
        ),
        Some(Sign::Timeout) => tr!(
            "Measured from the earliest failure that the node timeout allows.\nIf you know when {master} failed, add `{fault}`.",
            "从节点超时所允许的最早故障时刻算起。\n如果你知道 {master} 何时故障，请加上 `{fault}`。"
        ),
        Some(Sign::Link) => tr!(
            "Measured from the loss of replication from {server}; --fault sets the start.",
            "以来自 {server} 的复制中断为起点；可以用 --fault 另行指定。"
        ),
        Some(Sign::Exit) => {
            tr!("Measured from the shutdown of {master}.", "从 {master} 关闭的时刻算起。")
        }
        Some(Sign::Fault | Sign::Command) => return None,
    })
}
