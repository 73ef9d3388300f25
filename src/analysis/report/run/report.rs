//! The report of a run: its verdict, its story, its writes and its checks.

use crate::story::RunStory;
use crate::story::ending::Ending;
use std::collections::BTreeMap;

use super::{checks, event_list, writes::Writes};
use crate::explain::experience::Experience;
use crate::explain::operations::unfinished;
use crate::explain::summary::Summary;
use crate::report::notes::{add_mishaps, add_misses, add_notes, title};
use crate::report::{MAX_LINES, causes, outages};
use engine::base::tr;
use engine::check::Outcome;
use engine::trace::MODEL;
use engine::world::probe::health::Overall;
use engine::world::{World, unsimulated};
use scenario::{MixedCluster, Scenario};
use support::{DEFAULT_WIDTH, Detail, Order as _, Report, Table, Tone, abbreviated_names, counted};

/// The verdict should be within this many lines of the top of the report.
const VERDICT_LINES: usize = 3;
/// The number of moments in the longest and in the shortest story. Faults may need more.
const MAX_MOMENTS: usize = 12;
const MIN_MOMENTS: usize = 2;
const MOMENTS_BESIDE_CHART: usize = 6;
/// Faults and commands get this many lines even if the report then needs more than one screen.
const MAX_FAULT_LINES: usize = 14;
/// A report that is still longer than [`MAX_LINES`] keeps fewer of them. Below this minimum, it
/// first drops the table of outages and the sentences about replication.
const MIN_FAULT_LINES: usize = 6;
/// The number of failovers whose phases `-v` shows. The slowest ones are chosen.
const MAX_FAILOVERS: usize = 20;

/// The parts of a short report.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Layout {
    WithChart,
    WithoutChart,
    /// Without the table of outages and the sentences about replication, too.
    Minimal,
}

/// What the command line adds to a report.
#[derive(Clone, Copy)]
pub struct RunOptions<'a> {
    pub detail: Detail,
    /// The arguments with which another command repeats the run.
    pub arguments: &'a str,
    /// Draws the requests over time, if any have failed. Charts belong to `lab`.
    pub add_chart: Option<&'a dyn Fn(&mut Report)>,
}

struct RunReport<'a> {
    scenario: &'a Scenario,
    outcome: &'a Outcome,
    world: &'a World,
    options: RunOptions<'a>,
    summary: &'a Summary,
    ending: Ending<'a>,
    writes: Writes,
    experience: Experience<'a>,
}

/// Builds the report of a run. Without `-v`, shortens it to fit on one screen if possible.
pub fn describe(scenario: &Scenario, outcome: &Outcome, options: RunOptions<'_>) -> Report {
    let world = &outcome.world;
    let ending = Ending::of_run(outcome);
    let summary = &ending.summary();
    let writes = Writes::of(world, &summary.account);
    let experience = Experience::of(world, &summary.account);
    let run = RunReport { scenario, outcome, world, options, summary, ending, writes, experience };
    if Report::new(options.detail).is_verbose() {
        return run.full_report();
    }
    let mut story = RunStory::of(world, run.summary);
    // A lesson's narration describes the player's screen.
    if scenario.lesson.is_none()
        && run.summary.failovers.is_empty()
        && run.summary.attempts.is_empty()
    {
        story.add_narration(world);
    }
    run.one_screen_report(&story).unwrap_or_else(|| run.overlong_report(&story))
}

/// Says in a few sentences what happened.
pub fn verdict(outcome: &Outcome) -> String {
    let ending = Ending::of_run(outcome);
    let summary = ending.summary();
    join_verdict(&outcome.world, &ending, &summary, &Writes::of(&outcome.world, &summary.account))
}

fn join_verdict(w: &World, ending: &Ending<'_>, summary: &Summary, writes: &Writes) -> String {
    let verdict = ending.append_verdict(summary.verdict(w));
    let writes = writes.sentence(w).unwrap_or_default();
    tr!("{verdict} {writes}", "{verdict}{writes}")
}

impl RunReport<'_> {
    /// Returns the longest report that fits on one screen. The story is shortened somewhat before
    /// the chart of requests is dropped.
    fn one_screen_report(&self, story: &RunStory) -> Option<Report> {
        for (layout, fewest) in
            [(Layout::WithChart, MOMENTS_BESIDE_CHART), (Layout::WithoutChart, MIN_MOMENTS)]
        {
            for moments in (fewest..=MAX_MOMENTS).rev() {
                let report = self.short_report(story.table(moments, MAX_FAULT_LINES), layout);
                if report.fits_screen() {
                    return Some(report);
                }
            }
        }
        None
    }

    /// Aims for [`MAX_LINES`], at the cost of faults if necessary.
    fn overlong_report(&self, story: &RunStory) -> Report {
        let table = story.table(MOMENTS_BESIDE_CHART, MAX_FAULT_LINES);
        let mut report = self.short_report(table, Layout::WithChart);
        for (layout, fewest) in [(Layout::WithoutChart, MIN_FAULT_LINES), (Layout::Minimal, 1)] {
            for faults in (fewest..=MAX_FAULT_LINES).rev() {
                if report.height() <= MAX_LINES {
                    return report;
                }
                report = self.short_report(story.table(MIN_MOMENTS, faults), layout);
            }
        }
        report
    }

    fn short_report(&self, story: Table, layout: Layout) -> Report {
        let mut report = self.start_report();
        self.summary.add_conditions(&mut report);
        report.table(story);
        if layout != Layout::Minimal && self.needs_table_of_outages() {
            outages::add_table(&mut report, self.world, self.summary);
        }
        if layout == Layout::WithChart {
            self.add_requests(&mut report);
        }
        self.writes.add_clients(&mut report);
        if layout != Layout::Minimal {
            self.add_replication(&mut report);
        }
        outages::add_clients(&mut report, self.world, self.summary);
        causes::add_losses(&mut report, self.world, self.summary);
        self.ending.add_state(&mut report, &self.summary.lost);
        checks::add_result(&mut report, self.outcome, self.writes.has_losses());
        self.add_next_command(&mut report);
        report
    }

    /// The story describes a single outage, unless it would seem to come from a failover.
    fn needs_table_of_outages(&self) -> bool {
        let Summary { account, failovers, .. } = self.summary;
        let outages = account.availability.outages.len();
        let is_unrelated = !failovers.is_empty() && failovers.iter().all(|it| it.outage.is_none());
        outages > 1 || (outages == 1 && is_unrelated)
    }

    fn full_report(&self) -> Report {
        let w = self.world;
        let mut report = self.start_report();
        event_list::add(&mut report, w);
        outages::add_table(&mut report, w, self.summary);
        self.add_failovers(&mut report);
        self.summary.add_conditions(&mut report);
        self.summary.add_remarks(&mut report);
        self.ending.add_state(&mut report, &self.summary.lost);
        report.blank();
        self.add_requests(&mut report);
        self.writes.add_clients(&mut report);
        self.add_replication(&mut report);
        outages::add_clients(&mut report, w, self.summary);
        causes::add_losses(&mut report, w, self.summary);
        add_health(&mut report, w);
        checks::add_all(&mut report, self.outcome);
        let digest = w.trace.digest.value();
        let events = counted(w.dispatched(), "event", "个事件");
        let time = w.now().since(w.formed_at.unwrap_or_default()).readable();
        report.aside(tr!(
            "digest {digest:016x}, {events} in {time}, model {MODEL}",
            "摘要 {digest:016x}，{time} 内共 {events}，模型 {MODEL}"
        ));
        checks::add_result(&mut report, self.outcome, self.writes.has_losses());
        if self.can_rehearse() {
            report.aside(tr!("Causes and repairs:", "原因与修复："));
            report.command(format!("slotscope explain {}", self.options.arguments));
        }
        report
    }

    /// Adds a chart of the requests if any failed, and their latency otherwise. `-v` shows both.
    fn add_requests(&self, report: &mut Report) {
        report.blank();
        let has_room = self.options.add_chart.is_none() || report.is_verbose();
        if let Some(add_chart) = self.options.add_chart {
            add_chart(report);
        }
        if has_room && let Some(sentence) = self.experience.request_sentence(self.world) {
            report.text(sentence);
        }
    }

    /// Adds the sentences about replication that are not already in the verdict.
    fn add_replication(&self, report: &mut Report) {
        let w = self.world;
        let in_verdict = self.summary.headline(w).map(|headline| headline.topic);
        if in_verdict.is_none() && !self.experience.syncs.is_notable() && !report.is_verbose() {
            return;
        }
        let sentences = self.experience.sentences_except(w, in_verdict);
        if !sentences.is_empty() {
            report.text(sentences.join(&tr!(" ", "")));
        }
    }

    /// Starts a report with the title, the verdict and the scenario's notes.
    fn start_report(&self) -> Report {
        let mut report = Report::new(self.options.detail);
        let title = title(self.scenario, self.world.seed);
        let failure = checks::failure(self.outcome);
        let verdict = join_verdict(self.world, &self.ending, self.summary, &self.writes);
        let caveat = unsimulated::caveat([&*self.scenario.plan]);
        let is_lesson = self.scenario.lesson.is_some();
        let operations = self.experience.operations;
        let unfinished = unfinished(self.outcome, operations, is_lesson, report.is_verbose());
        let dormant = self.scenario.dormant_settings();
        let others = [&dormant, &failure, &caveat, &unfinished];
        let texts = [&title, &verdict].into_iter().chain(others.into_iter().flatten());
        let lines: usize = texts.map(|text| support::wrap(text, DEFAULT_WIDTH).len()).sum();
        // The title moves below the verdict if it would push the verdict too far down.
        let title_fits_above = lines <= VERDICT_LINES;
        let has_spare_line = lines < VERDICT_LINES;
        if title_fits_above {
            report.aside(&title);
        }
        if has_spare_line {
            report.blank();
        }
        report.caveat(dormant);
        if let Some(failure) = failure {
            report.answer(Tone::Bad, failure);
        }
        let has_losses =
            self.writes.has_losses() || !self.summary.account.writes.lost_data.is_empty();
        let mixed = MixedCluster::of_run(self.world);
        let known_failures = mixed.known_failures();
        let tone =
            if has_losses || !known_failures.is_empty() { Tone::Warning } else { Tone::Strong };
        report.answer(self.ending.tone(tone), verdict);
        if let Some(unfinished) = unfinished {
            report.answer(Tone::Warning, unfinished);
        }
        report.caveat(caveat);
        let is_simulated = self.world.plan.real_program().is_none();
        for warning in if is_simulated { mixed.warnings() } else { known_failures } {
            report.warning(warning);
        }
        if !title_fits_above {
            report.aside(&title);
        }
        add_notes(&mut report, self.scenario);
        add_misses(&mut report, self.world);
        report.blank();
        add_mishaps(&mut report, self.world);
        report
    }

    fn add_failovers(&self, report: &mut Report) {
        let mut recaps: Vec<_> =
            self.summary.failovers.iter().chain(&self.summary.attempts).collect();
        if recaps.len() > MAX_FAILOVERS {
            recaps.order_by_key(|recap| std::cmp::Reverse(recap.duration()));
            report.heading(tr!(
                "The {MAX_FAILOVERS} slowest of {} failovers:",
                "{} 次故障转移中最慢的 {MAX_FAILOVERS} 次：",
                recaps.len()
            ));
            recaps.truncate(MAX_FAILOVERS);
        }
        for recap in recaps {
            report.heading(recap.sentence());
            recap.add_phases(report);
        }
    }

    /// Only the model can be branched to rehearse a plan.
    fn can_rehearse(&self) -> bool {
        self.ending.needs_plan() && !self.world.is_real()
    }

    fn is_calm(&self) -> bool {
        let Summary { unformed, failovers, attempts, lost, remarks, account, .. } = self.summary;
        unformed.is_none()
            && failovers.is_empty()
            && attempts.is_empty()
            && lost.is_empty()
            && account.availability.outages.is_empty()
            && remarks.is_empty()
    }

    fn add_next_command(&self, report: &mut Report) {
        let (purpose, command) = if self.can_rehearse() {
            (tr!("Causes and repairs", "原因与修复"), "explain")
        } else if self.is_calm() && !self.world.is_real() {
            (tr!("Watch the run", "观看这次运行"), "play")
        } else {
            (tr!("Causes", "原因分析"), "explain")
        };
        let lead = tr!("All events: -v. {purpose}: ", "全部事件：-v。{purpose}：");
        let command = format!("slotscope {command} {}", self.options.arguments);
        if support::width(&lead) + support::width(&command) <= DEFAULT_WIDTH {
            report.aside(lead + &command);
        } else {
            report.aside(lead);
            report.command(command);
        }
    }
}

/// Adds the health that each node reports at the end, unless it sees a healthy cluster.
fn add_health(report: &mut Report, w: &World) {
    let mut nodes: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for host in w.node_hosts() {
        let Some(health) = w.health(host) else { continue };
        if health.overall != Overall::Healthy {
            nodes.entry(health.text()).or_default().push(w.names.host_name(host));
        }
    }
    if !nodes.is_empty() {
        report.heading(tr!("Health at the end", "运行结束时的健康状况"));
    }
    for (health, names) in nodes {
        report.item(tr!("{}: {health}", "{}：{health}", abbreviated_names(&names)));
    }
}
