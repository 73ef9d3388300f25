//! The details of failovers by sentinels: phases, votes, the choice of a replica and timers.

use super::details::{MAX_IN_DETAIL, add_mechanisms, add_reasons};
use crate::account::failovers::{Failovers, TracedRun};
use crate::explain::recap::Recap;
use crate::explain::sentinel::{Attempt, Clock, Outcome, analyse};
use engine::base::{Dur, SimTime, tr};
use engine::redis::Addr;
use engine::world::World;
use support::{Cell, Column, Report, Table, Tone, counted};

/// The width of a timer's bar, in columns.
const BAR_WIDTH: u64 = 20;
/// The number of attempts in a row that are shown if they fail in the same way.
const MAX_ALIKE: usize = 3;

pub(super) fn add(report: &mut Report, w: &World, failovers: &Failovers) {
    let all = analyse(TracedRun::of(w), failovers);
    let mut shown = Vec::new();
    for alike in all.chunk_by(|(a, _), (b, _)| has_failed_alike(a, b)) {
        shown.extend(alike.iter().take(MAX_ALIKE));
    }
    shown.truncate(MAX_IN_DETAIL);
    for (attempt, recap) in &shown {
        add_heading(report, w, attempt, recap);
        add_reasons(report, recap);
        add_votes(report, w, attempt);
        add_choice(report, w, attempt);
        add_timers(report, w, attempt);
        add_mechanisms(report, &attempt.mechanisms);
    }
    if all.len() > shown.len() {
        let attempts = counted(all.len() - shown.len(), "more attempt", "次尝试");
        report.heading(tr!("{attempts}: --format json", "另有 {attempts}：--format json"));
    }
}

fn has_failed_alike(a: &Attempt, b: &Attempt) -> bool {
    a.master == b.master && a.outcome == b.outcome && !matches!(a.outcome, Outcome::Promoted(_))
}

fn add_heading(report: &mut Report, w: &World, attempt: &Attempt, recap: &Recap) {
    let Attempt { group, master, epoch, .. } = attempt;
    let by = w.names.host_name(attempt.by);
    let outcome = attempt.outcome.text();
    report.heading(if attempt.manual {
        tr!(
            "{by} leads the failover of {group} ({master}) in epoch {epoch}, by command: {outcome}",
            "{by} 按命令在纪元 {epoch} 发起 {group}（{master}）的故障转移：{outcome}"
        )
    } else {
        tr!(
            "{by} leads the failover of {group} ({master}) in epoch {epoch}: {outcome}",
            "{by} 在纪元 {epoch} 发起 {group}（{master}）的故障转移：{outcome}"
        )
    });
    report.aside(match &recap.trigger {
        Some(trigger) => tr!("Times are measured from when {trigger}.", "计时起点：{trigger}。"),
        None if recap.milestones.suspected > recap.milestones.began => tr!(
            "Times are measured from the step that delays the messages of {master}.",
            "计时起点：{master} 的消息开始延迟。"
        ),
        None => tr!(
            "Times are measured from when the first sentinel saw {master} as down.",
            "计时起点：第一个哨兵判定 {master} 下线。"
        ),
    });
}

fn add_votes(report: &mut Report, w: &World, attempt: &Attempt) {
    let mut table = Table::new([
        Column::left(tr!("votes", "投票")),
        Column::right(tr!("cast", "投出")),
        Column::right(tr!("heard", "收到")),
        Column::left(""),
    ]);
    let after = |at: Option<SimTime>| match at {
        Some(at) if at < attempt.began => tr!("earlier", "更早"),
        Some(at) => format!("+{}", at.since(attempt.began).readable()),
        None => String::new(),
    };
    for vote in &attempt.votes {
        let why = &vote.why;
        let answer = if vote.granted {
            tr!("yes: {why}", "同意：{why}")
        } else {
            tr!("no: {why}", "没有同意：{why}")
        };
        table.row([w.names.host_name(vote.of).into(), after(vote.at), after(vote.heard), answer]);
    }
    report.blank();
    report.table(table);
    if !attempt.votes.is_empty() && attempt.known > attempt.votes.len() {
        let gone = counted(attempt.known - attempt.votes.len(), "more sentinel", "个哨兵");
        report.item(tr!(
            "The majority is counted with {gone} that {} remembers until SENTINEL RESET.",
            "{} 还记得另外 {gone}，在 SENTINEL RESET 之前，它们也计入总数。",
            w.names.host_name(attempt.by)
        ));
    }
}

fn add_choice(report: &mut Report, w: &World, attempt: &Attempt) {
    if attempt.choice.is_empty() {
        return;
    }
    let mut table = Table::new([
        Column::left(tr!("replica", "从节点")),
        Column::right(tr!("priority", "优先级")),
        Column::right(tr!("offset", "偏移量")),
        Column::left("runid"),
        Column::left(""),
    ]);
    for replica in &attempt.choice {
        let name = match w.host_at(Addr::from(replica.at)) {
            Some(host) => w.names.host_name(host).into(),
            None => format!("{}:{}", replica.at.address(), replica.at.port),
        };
        let unfit = replica.unfit.map(|why| tr!("not suitable: {}", "不合适：{}", why.text()));
        table.row([
            name,
            replica.priority.to_string(),
            replica.offset.to_string(),
            replica.runid.to_string(),
            unfit.unwrap_or_default(),
        ]);
    }
    report.blank();
    report.text(tr!(
        "The lowest priority wins, then the highest offset, then the smallest run id:",
        "先看优先级数值最小的，再看偏移量最大的，最后看 runid 最小的："
    ));
    report.table(table);
}

/// Adds the timers as bars on a common scale, and then the effect of each.
fn add_timers(report: &mut Report, w: &World, attempt: &Attempt) {
    if attempt.clocks.is_empty() {
        return;
    }
    let axis = TimerAxis::of(attempt);
    let mut effects: Vec<&str> = Vec::new();
    let mut table = Table::new([
        Column::left(""),
        Column::left(""),
        Column::right(""),
        Column::right(tr!("length", "时长")),
        Column::right(tr!("ran", "已走")),
        Column::right(""),
    ]);
    for clock in &attempt.clocks {
        let known = effects.iter().position(|effect| *effect == clock.what);
        let index = known.unwrap_or(effects.len());
        if known.is_none() {
            effects.push(&clock.what);
        }
        table.row([
            Cell::from(w.names.host_name(clock.host)),
            Cell::from(clock.name),
            Cell::new(Tone::Accent, axis.bar(clock)),
            Cell::from(clock.due.since(clock.from).readable()),
            Cell::from(clock.ended.since(clock.from).readable()),
            Cell::new(Tone::Dim, format!("({})", index + 1)),
        ]);
    }
    report.blank();
    report.text(tr!(
        "Timers over {} (# elapsed, . remaining, ! expired):",
        "{} 内的计时器（# 已走，. 剩余，! 到期）：",
        axis.length.readable()
    ));
    report.table(table);
    for (i, effect) in effects.iter().enumerate() {
        report.item(format!("({}) {effect}", i + 1));
    }
}

/// The time that the bars of an attempt's timers cover.
struct TimerAxis {
    from: SimTime,
    length: Dur,
}

impl TimerAxis {
    fn of(attempt: &Attempt) -> TimerAxis {
        let mut from = attempt.injected_at;
        let mut to = attempt.ended;
        for clock in &attempt.clocks {
            from = from.min(clock.from);
            to = to.max(clock.ended);
        }
        TimerAxis { from, length: to.since(from) }
    }

    fn column(&self, at: SimTime) -> u64 {
        at.since(self.from).0 * BAR_WIDTH / self.length.0.max(1)
    }

    fn bar(&self, clock: &Clock) -> String {
        let last = BAR_WIDTH - 1;
        let from = self.column(clock.from).min(last);
        let end = self.column(clock.ended).max(from);
        let due = self.column(clock.due);
        let mut bar = String::new();
        for column in 0..BAR_WIDTH {
            bar.push(if clock.struck() && column == end.min(last) {
                '!'
            } else if (from..=end).contains(&column) {
                '#'
            } else if end < column && column < due {
                '.'
            } else {
                ' '
            });
        }
        bar
    }
}
