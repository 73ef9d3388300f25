//! The report of `slotscope what-if`, which is the same for clusters and for Sentinel.

use serde::Serialize;

use super::WhatIfArgs;
use super::present::CurrentState;
use super::rows::{ClassCounts, FailureRow, detailed_table, grouped_singles_table};
use crate::advice::clauses::sentence;
use crate::base::tr;
use crate::cli::output;
use crate::cli::progress::format_progress;
use crate::report::{Report, Tone, counted, grouped};
use crate::what_if::Class;
use crate::what_if::procedure::{RehearsedProcedure, Rejection};

/// The default of `--show`, without and with `-v`.
const DEFAULT_ROWS: usize = 4;
const VERBOSE_ROWS: usize = 10;
/// The number of changes that a report names without its steps.
const MAX_CHANGES: usize = 4;

pub(super) struct SurveySummary<'a> {
    /// The noun for the deployment in sentences, without an article.
    pub subject: String,
    /// One line about the deployment and the assumptions.
    pub deployment: String,
    /// The options that change the assumptions.
    pub options: &'static str,
    pub hosts: usize,
    pub present: &'a CurrentState,
    pub notes: Vec<String>,
    /// All single failures, worst first.
    pub singles: Vec<FailureRow<'a>>,
    pub doubles: Doubles<'a>,
    pub repair: Repair<'a>,
    pub stopped: Option<Interruption>,
}

/// How far the survey had got when Ctrl-C stopped it. This is also its JSON.
#[derive(Clone, Copy, Serialize)]
pub(super) struct Interruption {
    pub losses: u64,
    pub losses_tried: u64,
}

/// The result of simulating failures again with the suggested changes. This is also its JSON.
#[derive(Clone, Copy, Default, Serialize)]
pub(super) struct Proof {
    pub losses: usize,
    pub served_again: usize,
}

impl From<(usize, usize)> for Proof {
    fn from((losses, served_again): (usize, usize)) -> Proof {
        Proof { losses, served_again }
    }
}

impl Proof {
    pub fn is_complete(self) -> bool {
        self.served_again == self.losses
    }
}

/// The double failures, of which there may be millions.
pub(super) struct Doubles<'a> {
    pub counts: ClassCounts,
    /// The first few of each class.
    pub worst: Vec<FailureRow<'a>>,
}

impl Doubles<'_> {
    pub fn max_rows(show: Option<usize>) -> usize {
        show.unwrap_or(VERBOSE_ROWS)
    }
}

/// The number of single points of failure before and after the changes.
#[derive(Clone, Copy, Default)]
pub(super) struct FatalCounts {
    pub before: usize,
    pub after: usize,
}

/// The changes that remove single points of failure.
pub(super) struct Repair<'a> {
    /// Sentences that say what the deployment lacks.
    pub requirements: Vec<String>,
    pub plan: Option<&'a RehearsedProcedure>,
    pub rejection: Option<&'a Rejection>,
    pub fatal_counts: FatalCounts,
    /// About the failures that are fatal without the changes.
    pub confirmed: Proof,
    pub holds_after_failover: bool,
    /// The risk that remains once a failover has changed the roles.
    pub after_failover: Option<String>,
    /// The message to show if no change helps.
    pub no_repair_message: String,
}

/// Whether the deployment survives every single failure.
enum Survival<'a> {
    /// `certain` is the number of fatal failures that rest on no guess.
    Fatal {
        worst: &'a FailureRow<'a>,
        certain: usize,
    },
    NotAlways(&'a FailureRow<'a>),
    ByLayout,
    Simulated,
}

impl SurveySummary<'_> {
    pub fn report(&self, args: &WhatIfArgs) -> Report {
        let show = args.show;
        let mut report = output::report();
        let present = self.present;
        if !present.is_urgent() {
            self.add_verdict(&mut report);
        }
        if let Some(stopped) = self.stopped {
            let part = format_progress(stopped.losses_tried, stopped.losses);
            report.warning(tr!("stopped after {part} failures", "已中断，只检查了 {part} 种故障"));
        }
        if report.is_verbose() {
            report.aside(&self.deployment);
            self.add_all_failures(&mut report, Doubles::max_rows(show));
        } else if present.has_trouble() {
            if let Some(worst) = self.worst_row() {
                report.item(&worst.reason.specific);
            }
            report.notes(&self.notes);
            report.aside(tr!("Each failure: -v", "逐项查看：-v"));
            return report;
        } else {
            report.aside(&self.deployment);
            self.add_grouped_failures(&mut report, show.unwrap_or(DEFAULT_ROWS));
        }
        let doubts = if report.is_verbose() { present.doubts() } else { present.brief_doubts() };
        report.notes(&[doubts, self.notes.clone()].concat());
        report.blank();
        if present.is_healthy() {
            self.add_repair(&mut report, args);
        }
        report.blank();
        if let Some(question) = present.open_question() {
            question.add_briefly(&mut report);
        }
        if !report.is_verbose() {
            report.aside(tr!(
                "Each failure: -v. Other assumptions: {}",
                "逐项查看：-v。修改假设：{}",
                self.options
            ));
        }
        report
    }

    fn fatal_rows(&self) -> Vec<&FailureRow<'_>> {
        self.singles.iter().filter(|row| row.class == Class::Fatal).collect()
    }

    /// Returns the first fatal failure, and if possible one that rests on no guess.
    fn worst_row(&self) -> Option<&FailureRow<'_>> {
        self.fatal_rows().into_iter().min_by_key(|row| row.guessed.is_some())
    }

    fn survival(&self) -> Survival<'_> {
        if let Some(worst) = self.worst_row() {
            let certain = self.fatal_rows().iter().filter(|row| row.guessed.is_none()).count();
            return Survival::Fatal { worst, certain };
        }
        match self.singles.iter().find(|row| row.outages.unrecovered_trials() > 0) {
            Some(row) => Survival::NotAlways(row),
            None if self.present.examiner.has_tried_all() => Survival::Simulated,
            None => Survival::ByLayout,
        }
    }

    fn add_verdict(&self, report: &mut Report) {
        let subject = &self.subject;
        let has_trouble = self.present.has_trouble();
        let survival = self.survival();
        let tone = match survival {
            Survival::Fatal { .. } => Tone::Bad,
            Survival::NotAlways(_) => Tone::Warning,
            Survival::Simulated if !has_trouble => Tone::Good,
            Survival::Simulated | Survival::ByLayout => Tone::Plain,
        };
        let verdict = match survival {
            Survival::Fatal { worst, certain } => fatal_verdict(subject, &worst.title(), certain),
            Survival::NotAlways(row) => tr!(
                "The {subject} did not always recover from the failure of {}.",
                "{} 故障后，{subject}并非每次都能恢复。",
                row.title()
            ),
            Survival::ByLayout if has_trouble => tr!(
                "Apart from that, the layout has no single point of failure.",
                "除此之外，单看布局没有单点。"
            ),
            Survival::Simulated if has_trouble => tr!(
                "Apart from that, the {subject} has no single point of failure.",
                "除此之外，{subject}没有单点。"
            ),
            Survival::ByLayout => tr!(
                "By its layout, the {subject} would survive any single failure.",
                "单看布局，{subject}能承受任何单个故障。"
            ),
            Survival::Simulated => tr!(
                "The {subject} would survive any single failure.",
                "{subject}能承受任何单个故障。"
            ),
        };
        report.answer(tone, verdict);
    }

    fn add_grouped_failures(&self, report: &mut Report, most: usize) {
        report.blank();
        report.table(grouped_singles_table(&self.singles, self.hosts, most));
        report.blank();
        if let Some(doubles) = doubles_sentence(self.doubles.counts) {
            report.text(doubles);
        }
    }

    fn add_all_failures(&self, report: &mut Report, most: usize) {
        let singles = ClassCounts::of(self.singles.iter().map(|row| row.class));
        for (rows, counts, en, zh) in [
            (&self.singles, singles, "single failure", "种单个故障"),
            (&self.doubles.worst, self.doubles.counts, "double failure", "种双重故障"),
        ] {
            let all = counts.total();
            if all == 0 {
                continue;
            }
            let fatal = grouped(counts.fatal);
            let outage = grouped(counts.degraded);
            let harmless = grouped(counts.survivable);
            report.heading(tr!(
                "{}: {fatal} fatal, {outage} with an outage, {harmless} harmless",
                "{}：{fatal} 种致命，{outage} 种短暂不可用，{harmless} 种无害",
                counted(all, en, zh)
            ));
            report.table(detailed_table(rows, counts, most));
        }
        report.blank();
    }

    fn add_repair(&self, report: &mut Report, args: &WhatIfArgs) {
        let repair = &self.repair;
        if self.fatal_rows().is_empty() && repair.requirements.is_empty() {
            return;
        }
        for sentence in &repair.requirements {
            report.text(sentence);
        }
        let Some(plan) = repair.plan else {
            report.text(self.why_no_plan());
            return;
        };
        report.paragraph(Tone::Strong, repair.heading(plan.changes.len()));
        if args.shows_steps() {
            plan.add_steps(report);
            add_script_hint(report, args);
            report.blank();
            report.text(plan.remarks.join(&tr!(" ", "")));
        } else {
            add_changes(report, &plan.changes);
        }
        if self.stopped.is_some() {
            return;
        }
        report.blank();
        let mut sentences = Vec::from_iter(self.confirmation());
        if repair.holds_after_failover && repair.confirmed.is_complete() {
            sentences.push(tr!(
                "No new single point of failure appears after a failover.",
                "故障转移之后也不会出现新的单点。"
            ));
        }
        sentences.extend(repair.after_failover.clone());
        report.text(sentences.join(&tr!(" ", "")));
    }

    fn why_no_plan(&self) -> String {
        if self.stopped.is_some() {
            tr!("The search for changes that help was interrupted.", "寻找改进方案的过程被中断了。")
        } else if let Some(Rejection::Withheld(reason)) = self.repair.rejection {
            reason.clone()
        } else if self.repair.rejection.is_some() {
            tr!(
                "Some changes would help, but their script failed its rehearsal and is not shown.",
                "有些改动会有帮助，但对应的脚本没有通过演练，因此不予显示。"
            )
        } else {
            self.repair.no_repair_message.clone()
        }
    }

    fn confirmation(&self) -> Option<String> {
        let subject = &self.subject;
        let Proof { losses: tried, served_again: survived } = self.repair.confirmed;
        let failures = match self.fatal_rows()[..] {
            _ if tried == 0 => return None,
            [only] if survived == 1 => tr!("the failure of {}", "{} 的故障", only.title()),
            ref fatal if survived == fatal.len() => tr!("each of these failures", "上述每一种故障"),
            ref fatal => tr!(
                "{survived} of these {} failures",
                "上述 {} 种故障中的 {survived} 种",
                fatal.len()
            ),
        };
        Some(tr!(
            "In a simulation of that layout, the {subject} survives {failures}.",
            "在新布局的模拟中，{subject}承受住了{failures}。"
        ))
    }
}

impl Repair<'_> {
    fn heading(&self, changes: usize) -> String {
        let (changes, s) = match changes {
            1 => (tr!("This change", "这项改动"), "s"),
            count => (tr!("These {count} changes", "这 {count} 项改动"), ""),
        };
        match (self.fatal_counts.before, self.fatal_counts.after) {
            (0, 0) => tr!("{changes} reduce{s} that risk:", "{changes}可以降低这种风险："),
            (1, 0) => tr!(
                "{changes} remove{s} the only single point of failure:",
                "{changes}可以消除唯一的单点："
            ),
            (_, 0) => tr!(
                "{changes} remove{s} every single point of failure:",
                "{changes}可以消除所有单点："
            ),
            (_, left) => tr!(
                "{changes} help{s}, but leave{s} {} of failure:",
                "{changes}有所帮助，但仍会留下 {}：",
                counted(left, "single point", "个单点")
            ),
        }
    }
}

pub(super) fn add_script_hint(report: &mut Report, args: &WhatIfArgs) {
    if args.script.is_none() {
        report.aside(tr!(
            "For a script that takes these steps and checks each one: --script FILE",
            "生成逐步执行并检查的脚本：--script FILE"
        ));
    }
}

fn fatal_verdict(subject: &str, worst: &str, certain: usize) -> String {
    match certain {
        0 => tr!(
            "The {subject} might not survive the failure of {worst}.",
            "{subject}可能承受不了{worst} 的故障。"
        ),
        1 => tr!(
            "The {subject} would not survive the failure of {worst}.",
            "{subject}承受不了{worst} 的故障。"
        ),
        _ => tr!(
            "The {subject} has {} single points of failure, such as {worst}.",
            "{subject}有 {} 个单点，例如{worst}。",
            grouped(certain)
        ),
    }
}

fn add_changes(report: &mut Report, changes: &[String]) {
    let shown = if changes.len() > MAX_CHANGES { MAX_CHANGES - 1 } else { changes.len() };
    for change in &changes[..shown] {
        report.item(sentence(change));
    }
    if shown < changes.len() {
        report.item(tr!("And {} more.", "另有 {} 项。", changes.len() - shown));
    }
    report.aside(tr!("The steps: -v, or --script FILE", "具体步骤：-v 或 --script FILE"));
}

fn doubles_sentence(counts: ClassCounts) -> Option<String> {
    let all = counts.total();
    let are = if counts.fatal == 1 { "is" } else { "are" };
    (all > 0).then(|| {
        tr!(
            "Of {}, {} {are} fatal.",
            "{}中，有 {} 种是致命的。",
            counted(all, "double failure", "种双重故障"),
            grouped(counts.fatal)
        )
    })
}
