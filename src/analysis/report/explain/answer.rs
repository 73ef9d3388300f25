//! The default report: the outage and its largest share, the phases, and the causes.

use crate::story::RunStory;
use crate::story::ending::Ending;
use std::collections::BTreeSet;

use super::phases::{phase_spread_table, share_sentence};
use crate::explain::episodes::since_formed;
use crate::explain::experience::Experience;
use crate::explain::just_before;
use crate::explain::recap::Recap;
use crate::explain::summary::Summary;
use crate::report::{causes, notes, outages};
use engine::base::halt::unless_interrupted;
use engine::base::{Dur, SimTime, tr};
use engine::service::MIN_OUTAGE;
use engine::trace::phase::Phase;
use engine::world::probe::conditions::Conditions;
use engine::world::{World, unsimulated};
use support::{Column, Report, Table, Tone, abbreviated_names};

/// The number of failovers up to which each has a row. More are summarised by phase.
const MAX_ROWS: usize = 5;
/// The number of moments that tell the story of a run without a failover.
const MAX_MOMENTS: usize = 6;
const MOMENTS_BESIDE_PLAN: usize = 4;
/// The number of remarks on a failover without `-v`.
const MAX_REMARKS: usize = 2;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum StorySize {
    Full,
    WithoutPhases,
    /// Without the reasons why clients were stuck, too. The answer still names the worst of them.
    WithoutClients,
    /// Without the table of outages, the remarks and the sentences about replication, but with the
    /// clients.
    Minimal,
}

/// Adds what happened, and why. `unfinished` names the commands that have not succeeded.
pub(super) fn add(
    report: &mut Report,
    w: &World,
    summary: &Summary,
    ending: &Ending<'_>,
    unfinished: Option<String>,
    size: StorySize,
) {
    report.answer(ending.tone(Tone::Strong), ending.append_verdict(history(w, summary)));
    if let Some(unfinished) = unfinished {
        report.answer(Tone::Warning, unfinished);
    }
    report.caveat(unsimulated::caveat([&*w.plan]));
    notes::add_misses(report, w);
    report.blank();
    let shows_splits = report.is_verbose() && summary.account.availability.splits().count() > 0;
    if (needs_table_of_outages(summary) && size != StorySize::Minimal) || shows_splits {
        outages::add_table(report, w, summary);
    }
    let has_room = report.is_verbose() || (size == StorySize::Full && !ending.is_alarming());
    match summary.slowest() {
        Some(slowest) if has_room => {
            add_failovers(report, w, summary, slowest);
            add_causes(report, summary, slowest);
            add_obstacles(report, w, slowest);
        }
        Some(slowest) if !ending.is_alarming() => {
            if size != StorySize::Minimal {
                add_causes(report, summary, slowest);
            }
            add_obstacles(report, w, slowest);
        }
        None if report.is_verbose() => add_moments(report, w, summary, usize::MAX),
        None if summary.lost.len() <= 1 => {
            let most = if ending.is_alarming() { MOMENTS_BESIDE_PLAN } else { MAX_MOMENTS };
            add_moments(report, w, summary, most);
            // The obstacles explain the masters that are still lost.
            if summary.lost.is_empty() && size != StorySize::Minimal {
                add_failed_attempts(report, summary);
            }
        }
        _ => {}
    }
    report.blank();
    add_consequences(report, w, summary, size);
}

/// Says what happened and, after a single clean failover, what took the longest.
fn history(w: &World, summary: &Summary) -> String {
    let history = summary.verdict(w);
    match summary.clean_failover().and_then(share_sentence) {
        Some(share) if summary.account.stuck.is_empty() => {
            tr!("{history} {share}", "{history}{share}")
        }
        _ => history,
    }
}

/// Adds what the run meant for the clients and their data.
fn add_consequences(report: &mut Report, w: &World, summary: &Summary, size: StorySize) {
    if size != StorySize::WithoutClients {
        outages::add_clients(report, w, summary);
    }
    if size != StorySize::Minimal
        && let Some(headline) = summary.headline(w)
    {
        for sentence in
            Experience::of(w, &summary.account).sentences_except(w, Some(headline.topic))
        {
            report.text(sentence);
        }
    }
    causes::add_losses(report, w, summary);
    add_outdated_successors(report, w, summary);
    add_empty_restarts(report, w, summary);
    summary.add_conditions(report);
    summary.add_remarks(report);
}

/// Returns whether the headline and the story leave open when and why writes were down.
fn needs_table_of_outages(summary: &Summary) -> bool {
    let outages = &summary.account.availability.outages;
    let [outage] = &outages[..] else { return !outages.is_empty() };
    match &summary.failovers[..] {
        [] => {
            let began = outage.span.from + MIN_OUTAGE;
            summary.lost.iter().all(|lost| lost.since.is_some_and(|since| since > began))
        }
        [only] if only.milestones.is_planned() => {
            only.outage.is_none() || only.aftermath().is_some()
        }
        _ => summary.clean_failover().is_none(),
    }
}

fn add_failovers(report: &mut Report, w: &World, summary: &Summary, slowest: &Recap) {
    if summary.failovers.len() > MAX_ROWS {
        report.table(phase_spread_table(&summary.failovers));
        return;
    }
    if summary.failovers.len() > 1 {
        let time = |recap: &Recap| {
            recap.milestones.promoted.map(|at| since_formed(w, at).readable()).unwrap_or_default()
        };
        let mut table = Table::new([Column::right(""), Column::left("")]);
        for recap in &summary.failovers {
            table.row([time(recap), recap.sentence()]);
        }
        report.table(table);
        let at = time(slowest);
        let old = &slowest.master;
        report.heading(tr!("The failover of {old} at {at}:", "{at} 时 {old} 的故障转移："));
    } else if summary.clean_failover().is_none() && !slowest.milestones.is_planned() {
        report.heading(slowest.sentence());
    }
    slowest.add_phases(report);
}

/// Adds what made the failovers worse than usual.
fn add_causes(report: &mut Report, summary: &Summary, slowest: &Recap) {
    report.blank();
    let unusual = [slowest].into_iter().chain(&summary.failovers).find(|r| !r.remarks.is_empty());
    // The details of `-v` have all remarks.
    if let Some(recap) = unusual
        && !report.is_verbose()
    {
        let shown = recap.remarks.len().min(MAX_REMARKS);
        report.text(recap.remarks[..shown].join(&tr!(" ", "")));
    }
}

/// Names the replicas that were promoted while they still followed an earlier master.
fn add_outdated_successors(report: &mut Report, w: &World, summary: &Summary) {
    for recap in &summary.failovers {
        if !w.is_cluster()
            && let Some(new) = &recap.successor
            && let Some((host, promoted)) = w.host(new).zip(recap.milestones.promoted)
            && let Some(followed) = w.last_master(host, promoted)
            && w.names.host_name(followed) != recap.master
        {
            let followed = w.names.host_name(followed);
            let old = &recap.master;
            report.text(tr!(
                "When {new} replaced {old}, it was still a replica of {followed}.",
                "{new} 接替 {old} 时，仍是 {followed} 的从节点。"
            ));
        }
    }
}

/// Adds what stood in the way of a failover that had to wait. That is gone when the run ends, so
/// this repeats the run up to a quarter of the longest phase.
fn add_obstacles(report: &mut Report, w: &World, recap: &Recap) {
    let Some(longest) = recap.shown_phases().into_iter().max_by_key(|time| time.length()) else {
        return;
    };
    if !matches!(longest.phase, Phase::Agreement | Phase::FailedAttempt | Phase::Wait) {
        return;
    }
    let quarter = Dur(longest.length().0 / 4);
    add_obstacles_at(report, w, &recap.master, longest.from + quarter);
}

fn add_obstacles_at(report: &mut Report, w: &World, master: &str, moment: SimTime) {
    let mut earlier = World::new(w.plan.clone(), w.seed, w.trace.level);
    if unless_interrupted(|| earlier.run_until(moment)).is_none() {
        return;
    }
    let mut all = Summary::of(&earlier).lost.into_iter();
    let lost = all.find(|lost| lost.masters.iter().any(|name| name == master));
    let causes = lost.map(|lost| lost.causes).unwrap_or_default();
    if causes.is_empty() {
        return;
    }
    report.heading(tr!("What held up the failover of {master}:", "阻碍 {master} 故障转移的原因："));
    for cause in causes {
        report.item(cause);
    }
}

/// Tells the story of a run in which no replica was promoted.
fn add_moments(report: &mut Report, w: &World, summary: &Summary, most: usize) {
    report.table(RunStory::of(w, summary).table(most, most.max(MAX_MOMENTS)));
    if let Some(restart) = summary.restarts.iter().find(|it| summary.was_found_down(it)) {
        add_obstacles_at(report, w, &restart.master, just_before(restart.to));
    }
}

fn add_failed_attempts(report: &mut Report, summary: &Summary) {
    report.blank();
    let remarks = summary.attempts.iter().flat_map(|attempt| &attempt.remarks);
    for remark in remarks.take(MAX_REMARKS) {
        report.text(remark);
    }
}

/// Names the masters that came back without data. With clients, the lost writes say more.
fn add_empty_restarts(report: &mut Report, w: &World, summary: &Summary) {
    let conditions = Conditions::of(&w.trace.events);
    let empty = summary.restarts.iter().filter(|restart| {
        let ready = w.host(&restart.master).and_then(|it| conditions.when_ready(it, restart.to));
        ready.is_some_and(|condition| !condition.has_loaded)
    });
    let masters = BTreeSet::from_iter(empty.map(|restart| &restart.master));
    if !summary.account.writes.is_measured()
        && summary.account.writes.lost_data.is_empty()
        && !masters.is_empty()
    {
        report.text(tr!(
            "{} had no file to load, and came back without data.",
            "{} 没有可加载的文件，重启后没有数据。",
            abbreviated_names(&Vec::from_iter(masters))
        ));
    }
}
