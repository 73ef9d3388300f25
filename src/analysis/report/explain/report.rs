//! The layout of the report, whose two parts are shortened to fit on one screen together.

use super::answer::{self, StorySize};
use super::plan::PlanSize;
use super::{ExplainedRun, Investigation, cluster, helps, sentinel};
use crate::explain::operations::unfinished;
use crate::explain::summary::Summary;
use crate::report::MAX_LINES;
use crate::report::notes::{self, add_mishaps};
use engine::base::tr;
use engine::check::first_rejection;
use engine::world::World;
use support::{Report, Tone};

/// The lines that the story should leave for a table with two changes, and for the last line.
const ROOM_FOR_RERUNS: usize = 13;
/// The lines that the findings need without a table.
const LEAST_ROOM: usize = 8;

/// Returns the part that needs no further runs.
pub fn story(run: &ExplainedRun<'_>, summary: &Summary) -> Report {
    let mut story = lay_out_story(run, summary, StorySize::Full);
    if story.is_verbose() {
        return story;
    }
    // The phases explain only the outage, so they give way to a worse harm.
    let room = if summary.account.writes.lost() > 0 { ROOM_FOR_RERUNS } else { LEAST_ROOM };
    if story.height() + room > MAX_LINES {
        story = lay_out_story(run, summary, StorySize::WithoutPhases);
    }
    for size in [StorySize::WithoutClients, StorySize::Minimal] {
        if story.height() + LEAST_ROOM > MAX_LINES {
            story = lay_out_story(run, summary, size);
        }
    }
    story
}

fn lay_out_story(run: &ExplainedRun<'_>, summary: &Summary, size: StorySize) -> Report {
    let w = run.world;
    let mut report = Report::new(run.detail);
    report.caveat(run.scenario.dormant_settings());
    if let Some((_, violation)) = first_rejection(w) {
        report.answer(Tone::Bad, tr!("{violation}.", "{violation}。"));
    } else if let Some(mishap) = w.mishaps.first() {
        report.answer(Tone::Bad, tr!("{}.", "{}。", mishap.describe(w)));
        add_mishaps(&mut report, w);
    }
    let is_lesson = run.scenario.lesson.is_some();
    let operations = &summary.account.operations;
    let unfinished = unfinished(run.outcome, operations, is_lesson, report.is_verbose());
    answer::add(&mut report, w, summary, &run.ending, unfinished, size);
    if size != StorySize::Minimal {
        add_quick_return(&mut report, w, summary);
    }
    report.blank();
    run.ending.add_state(&mut report, &summary.lost);
    add_details(&mut report, w, summary);
    report
}

/// Says why no failover began, if the only master that was away came back too soon for one.
fn add_quick_return(report: &mut Report, w: &World, summary: &Summary) {
    let [restart] = &summary.restarts[..] else { return };
    let absence = restart.to.since(restart.from);
    let timeout = w.plan.detection_time();
    let has_failover = !summary.failovers.is_empty() || !summary.attempts.is_empty();
    if has_failover || absence >= timeout || !(w.is_cluster() || w.plan.has_sentinels()) {
        return;
    }
    let name = if w.is_cluster() { "cluster-node-timeout" } else { "down-after-milliseconds" };
    let master = &restart.master;
    let timeout = timeout.readable();
    report.text(tr!(
        "No failover began, because {master} was back within {name} ({timeout}).",
        "{master} 在 {name}（{timeout}）之内就恢复了，所以没有发起故障转移。"
    ));
}

/// Returns the story, followed by what further runs have found.
pub fn with_findings(
    run: &ExplainedRun<'_>,
    summary: &Summary,
    found: &Investigation,
    story: &Report,
) -> Report {
    let hindsight = found.reruns.as_ref().and_then(|reruns| reruns.hindsight.as_ref());
    let mut max_rows = hindsight.map_or(0, |it| it.helps.len());
    let mut plan = PlanSize::Steps;
    loop {
        let mut report = story.clone();
        if let Some(reruns) = &found.reruns {
            reruns.add_readiness(&mut report, run.world);
            report.blank();
            let most = if plan == PlanSize::Steps { 2 } else { 1 };
            reruns.add_causes(&mut report, run.world, &summary.account.availability, most);
            if let Some(hindsight) = hindsight {
                helps::add(&mut report, hindsight, max_rows);
            }
            reruns.add_left_out(&mut report, run.budget);
        }
        if let Some(rehearsed) = &found.rehearsed {
            report.blank();
            rehearsed.add_to(&mut report, &run.ending, plan);
        }
        report.blank();
        notes::add_notes(&mut report, run.scenario);
        let without_footer = report.clone();
        add_footer(&mut report, run, summary, found);
        if report.is_verbose() || report.height() <= MAX_LINES {
            return report;
        }
        // A change that helped matters more than the footer.
        let saves_table = max_rows > 0 && without_footer.height() <= MAX_LINES;
        if saves_table || plan == PlanSize::Sentence {
            return without_footer;
        }
        if max_rows > 0 {
            max_rows -= 1;
        } else {
            plan = PlanSize::Sentence;
        }
    }
}

fn add_details(report: &mut Report, w: &World, summary: &Summary) {
    if !report.is_verbose() || summary.unformed.is_some() {
        return;
    }
    if w.plan.has_sentinels() {
        sentinel::add(report, w, &summary.account.failovers);
    } else {
        cluster::add(report, w, &summary.account.failovers);
    }
}

fn add_footer(
    report: &mut Report,
    run: &ExplainedRun<'_>,
    summary: &Summary,
    found: &Investigation,
) {
    let scenario = run.scenario;
    let rehearsed = found.rehearsed.as_ref();
    if scenario.plan.has_random_pairs() {
        cluster::add_replica_assignments(report, run.world);
    }
    if report.is_verbose() {
        report.aside(notes::title(scenario, scenario.seed));
    } else if !run.saves_plan && rehearsed.is_some_and(|r| !r.advice.plans().is_empty()) {
        report.aside(tr!(
            "Details: -v. To save the plan as a scenario for `play`: --save FILE",
            "详情：-v。把方案存成场景，供 `play` 回放：--save FILE"
        ));
    } else if !summary.failovers.is_empty() || !summary.attempts.is_empty() {
        report.aside(tr!("Each step and the rule behind it: -v", "每一步及其背后的规则：-v"));
    } else {
        report.aside(tr!("To see all events of this run:", "查看这次运行的全部事件："));
        report.command(format!("slotscope run {} -v", run.arguments));
    }
}
