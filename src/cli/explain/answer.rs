//! The default report: the outage and its largest share, the phases, and the causes.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::halt::unless_interrupted;
use crate::base::{Dur, SimTime, tr};
use crate::cli::{causes, ending::Ending, outages};
use crate::explain::blame::just_before;
use crate::explain::experience::Experience;
use crate::explain::recap::Recap;
use crate::explain::summary::{Lost, Restart, Summary, abbreviated_names};
use crate::report::{Column, Report, Table, Tone, percent};
use crate::service::MIN_OUTAGE;
use crate::trace::Fact;
use crate::trace::phase::Phase;
use crate::world::World;
use crate::world::unsimulated;

/// The number of failovers up to which each has a row. More are summarised by phase.
const MAX_ROWS: usize = 5;
/// The number of moments that tell the story of a run without a failover.
const MAX_MOMENTS: usize = 5;

/// A part of an outage that has one cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Share {
    Command,
    Detection,
    Retry,
    Election,
    HandOver,
    Promotion,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PhaseTable {
    Shown,
    Omitted,
}

/// Adds what happened, and why.
pub(super) fn add(
    report: &mut Report,
    w: &World,
    summary: &Summary,
    ending: &Ending<'_>,
    phases: PhaseTable,
) {
    let mut history = summary.verdict(w);
    if let Some(share) = summary.clean_failover().and_then(share_sentence)
        && summary.stuck.is_empty()
    {
        history = tr!("{history} {share}", "{history}{share}");
    }
    report.answer(ending.tone(Tone::Strong), ending.append_verdict(history));
    report.caveat(unsimulated::caveat([&*w.plan]));
    report.blank();
    if needs_table_of_outages(summary)
        || report.is_verbose() && summary.account.splits().count() > 0
    {
        outages::add_table(report, w, summary);
    }
    let has_room = phases == PhaseTable::Shown && !ending.is_alarming() || report.is_verbose();
    match summary.slowest() {
        Some(slowest) if has_room => {
            add_failovers(report, w, summary, slowest);
            add_causes(report, summary, slowest);
            add_obstacles(report, w, slowest);
        }
        None if summary.lost.len() <= 1 || report.is_verbose() => add_moments(report, w, summary),
        _ => {}
    }
    report.blank();
    outages::add_clients(report, w, summary);
    if let Some(headline) = summary.headline(w) {
        for sentence in Experience::of(w).sentences_except(w, Some(headline.topic)) {
            report.text(sentence);
        }
    }
    causes::add_losses(report, w, summary);
    add_empty_restarts(report, w, summary);
    summary.add_remarks(report);
}

/// Returns whether the headline and the story leave open when and why writes were down.
fn needs_table_of_outages(summary: &Summary) -> bool {
    if summary.account.outages.len() != 1 {
        return !summary.account.outages.is_empty();
    }
    match &summary.failovers[..] {
        [] => {
            let began = summary.account.outages[0].span.from + MIN_OUTAGE;
            summary.lost.iter().all(|lost| lost.since.is_some_and(|since| since > began))
        }
        [only] if only.milestones.is_planned() => {
            only.outage.is_none() || only.aftermath().is_some()
        }
        _ => summary.clean_failover().is_none(),
    }
}

/// Says what took the longest in the outage of a failover.
fn share_sentence(recap: &Recap) -> Option<String> {
    let (share, length) = largest_share(recap)?;
    let what = match share {
        Share::Command => tr!("Waiting for the command", "等待命令"),
        Share::Detection => tr!("Detecting the failure", "发现故障"),
        Share::Retry => tr!("Waiting for another election", "等待再次选举"),
        Share::Election => tr!("The election", "选举"),
        Share::HandOver => tr!("Handing over", "交接"),
        Share::Promotion => tr!("Selecting and promoting a replica", "选择并提升从节点"),
    };
    let outage = recap.outage?.length();
    let percent = percent(length.min(outage).0, outage.0);
    Some(tr!("{what} took {percent} of that.", "其中 {percent} 的时间用于{what}。"))
}

fn largest_share(recap: &Recap) -> Option<(Share, Dur)> {
    let mut shares: BTreeMap<Share, Dur> = BTreeMap::new();
    for time in recap.shown_phases() {
        let share = match time.phase {
            Phase::Silence | Phase::Agreement | Phase::Detection => Share::Detection,
            Phase::Wait => Share::Command,
            Phase::FailedAttempt => Share::Retry,
            Phase::ElectionDelay if recap.is_retry => Share::Retry,
            Phase::ElectionDelay | Phase::Votes => Share::Election,
            Phase::Request | Phase::Offset | Phase::CatchUp | Phase::Start => Share::HandOver,
            Phase::Selection | Phase::Instruction | Phase::Promotion => Share::Promotion,
            Phase::FirstWrite | Phase::Unknown | Phase::Reconfiguration | Phase::Propagation => {
                continue;
            }
        };
        *shares.entry(share).or_default() += time.length();
    }
    shares.into_iter().max_by_key(|(_, length)| *length)
}

fn add_failovers(report: &mut Report, w: &World, summary: &Summary, slowest: &Recap) {
    if summary.failovers.len() > MAX_ROWS {
        report.table(phase_spread_table(&summary.failovers));
        return;
    }
    if summary.failovers.len() > 1 {
        let mut table = Table::new([Column::right(""), Column::left("")]);
        for recap in &summary.failovers {
            let began = recap.milestones.outage_start();
            table.row([
                began.map(|at| time_since_formed(w, at)).unwrap_or_default(),
                recap.sentence(),
            ]);
        }
        report.table(table);
        let new = slowest.successor.as_deref().unwrap_or_default();
        report.heading(tr!(
            "The slowest, from {} to {new}:",
            "最慢的一次，从 {} 到 {new}：",
            slowest.master
        ));
    } else if summary.clean_failover().is_none() && !slowest.milestones.is_planned() {
        report.heading(slowest.sentence());
    }
    slowest.add_phases(report);
}

/// Returns the shortest, median and longest time of many failovers, and of each phase.
fn phase_spread_table(failovers: &[Recap]) -> Table {
    let mut phases: BTreeMap<Phase, Vec<Dur>> = BTreeMap::new();
    for time in failovers.iter().flat_map(Recap::shown_phases) {
        phases.entry(time.phase).or_default().push(time.length());
    }
    let whole =
        (tr!("failover", "故障转移"), failovers.iter().filter_map(Recap::duration).collect());
    let phases =
        phases.into_iter().map(|(phase, lengths)| (format!("  {}", phase.name()), lengths));
    let mut table = Table::new([
        Column::left(""),
        Column::right(tr!("shortest", "最短")),
        Column::right(tr!("median", "中位数")),
        Column::right(tr!("longest", "最长")),
        Column::right(tr!("failovers", "次数")),
    ]);
    for (name, mut lengths) in [whole].into_iter().chain(phases) {
        lengths.sort();
        let Some(last) = lengths.len().checked_sub(1) else { continue };
        let median = Dur((lengths[last / 2] + lengths[lengths.len() / 2]).0 / 2);
        let [shortest, median, longest] = [lengths[0], median, lengths[last]].map(Dur::rounded);
        table.row([name, shortest, median, longest, lengths.len().to_string()]);
    }
    table
}

/// Adds what made the failovers worse than usual.
fn add_causes(report: &mut Report, summary: &Summary, slowest: &Recap) {
    report.blank();
    let unusual = [slowest].into_iter().chain(&summary.failovers).find(|r| !r.remarks.is_empty());
    let has_delay = slowest.shown_phases().iter().any(|it| it.phase == Phase::ElectionDelay);
    match unusual {
        // The details have them all.
        Some(_) if report.is_verbose() => {}
        Some(recap) => report.text(recap.remarks[..recap.remarks.len().min(2)].join(&tr!(" ", ""))),
        None if slowest.is_cluster_down && has_delay => report.text(tr!(
            "During the election delay, the other masters refused all writes.",
            "在选举前等待期间，其他主节点拒绝一切写入。"
        )),
        None => {}
    }
}

/// Adds what stood in the way of a failover that had to wait. That is gone when the run ends, so
/// this repeats the run up to a quarter of the longest phase.
fn add_obstacles(report: &mut Report, w: &World, recap: &Recap) {
    let Some(longest) = recap.shown_phases().into_iter().max_by_key(|time| time.length()) else {
        return;
    };
    let has_waited = match longest.phase {
        Phase::Agreement | Phase::FailedAttempt | Phase::Wait => true,
        Phase::ElectionDelay => recap.is_retry,
        _ => false,
    };
    if !has_waited {
        return;
    }
    add_obstacles_at(report, w, &recap.master, longest.from + Dur(longest.length().0 / 4));
}

fn add_obstacles_at(report: &mut Report, w: &World, master: &String, moment: SimTime) {
    let mut earlier = World::new(w.plan.clone(), w.seed, w.trace.level);
    if unless_interrupted(|| earlier.run_until(moment)).is_none() {
        return;
    }
    let mut lost = Summary::of(&earlier).lost;
    lost.retain(|lost| lost.masters.contains(master));
    let Some(Lost { causes, .. }) = lost.first().filter(|lost| !lost.causes.is_empty()) else {
        return;
    };
    let time = time_since_formed(w, moment);
    report.heading(tr!("What holds up the failover at {time}:", "{time} 时阻碍故障转移的原因："));
    for cause in causes {
        report.item(cause);
    }
}

/// Tells the story of a run in which no replica was promoted.
fn add_moments(report: &mut Report, w: &World, summary: &Summary) {
    let mut table = Table::new([Column::right(""), Column::left("")]);
    let moments = summary.key_moments();
    let most = if report.is_verbose() { moments.len() } else { MAX_MOMENTS };
    for moment in moments.iter().take(most) {
        table.row([time_since_formed(w, moment.at), moment.text.clone()]);
    }
    if moments.len() > most {
        table.row([String::new(), tr!("and {} more", "另有 {} 条", moments.len() - most)]);
    }
    report.table(table);
    if let Some(restart) = summary.restarts.iter().find(|it| summary.was_found_down(it)) {
        add_obstacles_at(report, w, &restart.master, just_before(restart.to));
    }
    // The obstacles explain the masters that are still lost, and the details have all remarks.
    if summary.lost.is_empty() && !report.is_verbose() {
        report.blank();
        for remark in summary.attempts.iter().flat_map(|attempt| &attempt.remarks).take(2) {
            report.text(remark);
        }
    }
}

/// Names the masters that came back without data. With clients, the lost writes say more.
fn add_empty_restarts(report: &mut Report, w: &World, summary: &Summary) {
    let is_empty = |restart: &&Restart| {
        let later = &w.trace.events[w.trace.events.partition_point(|e| e.at < restart.to)..];
        let own = later.iter().filter(|e| w.names.host_name(e.host) == restart.master);
        let mut facts = own.map(|e| &e.fact);
        let first = facts.find(|fact| matches!(fact, Fact::Loaded { .. } | Fact::Ready { .. }));
        matches!(first, Some(Fact::Ready { .. }))
    };
    let masters =
        BTreeSet::from_iter(summary.restarts.iter().filter(is_empty).map(|it| &it.master));
    if summary.losses.is_none() && !masters.is_empty() {
        report.text(tr!(
            "{} had no file to load, and came back without data.",
            "{} 没有可加载的文件，重启后没有数据。",
            abbreviated_names(&Vec::from_iter(masters))
        ));
    }
}

/// Returns the time since the deployment formed.
fn time_since_formed(w: &World, at: SimTime) -> String {
    at.since(w.trace.time_zero()).readable()
}
