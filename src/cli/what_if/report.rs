//! The report of `slotscope what-if`, which is the same for clusters and for Sentinel.

use serde::Serialize;

use super::WhatIfArgs;
use super::present::CurrentState;
use super::repair::Repair;
use super::rows::{ClassCounts, FailureRow, UnitNoun, detailed_table, grouped_singles_table};
use crate::cli::output;
use crate::cli::progress::format_progress;
use engine::base::tr;
use operate::Class;
use operate::trouble::RestartLoss;
use support::{Report, Tone, counted, grouped};

/// The default of `--show`, without and with `-v`.
const DEFAULT_ROWS: usize = 4;
const VERBOSE_ROWS: usize = 10;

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

impl SurveySummary<'_> {
    pub fn report(&self, args: &WhatIfArgs) -> Report {
        let show = args.show;
        let mut report = output::report();
        let present = self.present;
        if !present.is_urgent() {
            self.add_verdict(&mut report);
        }
        for warning in &present.warnings {
            report.warning(warning);
        }
        if let Some(stopped) = self.stopped {
            let part = format_progress(stopped.losses_tried, stopped.losses);
            report.warning(tr!("stopped after {part} failures", "已中断，只检查了 {part} 种故障"));
        }
        if report.is_verbose() {
            report.aside(&self.deployment);
            self.add_all_failures(&mut report, Doubles::max_rows(show));
        } else if present.has_trouble() {
            self.add_brief_outlook(&mut report);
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

    /// Beside the report on present trouble, further failures only get a few lines.
    fn add_brief_outlook(&self, report: &mut Report) {
        if let Some(worst) = self.worst_row() {
            report.item(&worst.reason.specific);
        }
        report.notes(&self.notes);
        report.aside(tr!("Each failure: -v", "逐项查看：-v"));
    }

    pub fn fatal_rows(&self) -> Vec<&FailureRow<'_>> {
        self.singles.iter().filter(|row| row.class == Class::Fatal).collect()
    }

    /// Returns the first fatal failure, and if possible one that rests on no guess.
    fn worst_row(&self) -> Option<&FailureRow<'_>> {
        self.fatal_rows().into_iter().min_by_key(|row| row.guessed.is_some())
    }

    fn add_verdict(&self, report: &mut Report) {
        let subject = &self.subject;
        let wiped = self.present.wiped_masters();
        let unsure = self.singles.iter().find(|row| row.outages.unrecovered_trials() > 0);
        if let Some(worst) = self.worst_row() {
            let certain = self.fatal_rows().iter().filter(|row| row.guessed.is_none()).count();
            report.answer(Tone::Bad, fatal_verdict(subject, &worst.title(), certain));
        } else if let Some(master) = wiped.first() {
            report.answer(
                Tone::Bad,
                tr!(
                    "The {subject} would not survive a restart of master {master}.",
                    "{subject}承受不了主节点 {master} 的重启。"
                ),
            );
        } else if let Some(row) = unsure {
            report.answer(
                Tone::Warning,
                tr!(
                    "The {subject} did not always recover from the failure of {}.",
                    "{} 故障后，{subject}并非每次都能恢复。",
                    row.title()
                ),
            );
        } else if self.present.has_bad_value() {
            report.answer(
                Tone::Warning,
                tr!(
                    "A value cannot be read, so it is not known what the {subject} would survive.",
                    "有一个值无法读取，所以不知道{subject}能承受哪些故障。"
                ),
            );
        } else {
            let is_clear = self.present.is_conclusive() && !self.present.has_trouble();
            report.answer(if is_clear { Tone::Good } else { Tone::Plain }, self.survival());
        }
        let is_survived = self.worst_row().is_none();
        if let Some(restarts) = self.describe_restarts()
            && (is_survived || !wiped.is_empty() && !self.present.has_trouble())
        {
            report.answer(Tone::Plain, restarts);
        }
        if is_survived && wiped.is_empty() {
            report.answer(
                Tone::Dim,
                if self.present.examiner.restarts.is_some() {
                    tr!(
                        "Not checked: partitions, logins, clients.",
                        "未检查：网络分区、登录认证、客户端。"
                    )
                } else {
                    tr!(
                        "Not checked: restarts, partitions, logins, clients.",
                        "未检查：重启、网络分区、登录认证、客户端。"
                    )
                },
            );
        }
    }

    /// Says which losses the deployment survives, and on what that rests.
    fn survival(&self) -> String {
        let subject = &self.subject;
        let has = |noun| self.singles.iter().any(|row| row.target().noun == noun);
        let units = match (has(UnitNoun::Rack), has(UnitNoun::Zone)) {
            (false, false) => tr!("node or host", "节点或主机"),
            (true, false) => tr!("node, host or rack", "节点、主机或机架"),
            (false, true) => tr!("node, host or zone", "节点、主机或可用区"),
            (true, true) => tr!("node, host, rack or zone", "节点、主机、机架或可用区"),
        };
        match (self.present.has_trouble(), self.present.is_conclusive()) {
            (true, true) => tr!(
                "Apart from that, the {subject} has no single point of failure.",
                "除此之外，{subject}没有单点。"
            ),
            (true, false) => tr!(
                "Apart from that, the layout has no single point of failure.",
                "除此之外，单看布局没有单点。"
            ),
            (false, true) => tr!(
                "The {subject} would survive the loss of any one {units}.",
                "{subject}能承受失去任何一个{units}。"
            ),
            (false, false) => tr!(
                "By its layout, the {subject} would survive the loss of any one {units}.",
                "单看布局，{subject}能承受失去任何一个{units}。"
            ),
        }
    }

    /// Says what the worst restart of a master loses. `None` if restarts were not tried.
    fn describe_restarts(&self) -> Option<String> {
        let restarts = self.present.examiner.restarts.iter().flatten();
        Some(match restarts.map(|restart| restart.loses).max()? {
            RestartLoss::Nothing => {
                tr!("A quick restart of a master keeps its data.", "主节点立即重启不会丢失数据。")
            }
            RestartLoss::RecentWrites => tr!(
                "A quick restart of a master can lose the writes since its last dump.",
                "主节点立即重启可能丢失上次快照之后的写入。"
            ),
            RestartLoss::Everything => tr!(
                "A master that saves nothing comes back empty, and wipes its replicas.",
                "不保存数据的主节点重启后是空的，还会连带清空它的从节点。"
            ),
        })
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
        if singles.total() > 0 {
            let title = counted(singles.total(), "single failure", "种单个故障");
            report.heading(class_heading(&title, singles));
            report.table(detailed_table(&self.singles, singles, most));
        }
        let doubles = self.doubles.counts;
        if doubles.total() > 0 {
            let title = counted(doubles.total(), "double failure", "种双重故障");
            report.heading(class_heading(&title, doubles));
            report.table(detailed_table(&self.doubles.worst, doubles, most));
        }
        report.blank();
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

fn class_heading(title: &str, counts: ClassCounts) -> String {
    let fatal = grouped(counts.fatal);
    let outage = grouped(counts.degraded);
    let harmless = grouped(counts.survivable);
    tr!(
        "{title}: {fatal} fatal, {outage} with an outage, {harmless} harmless",
        "{title}：{fatal} 种致命，{outage} 种短暂不可用，{harmless} 种无害"
    )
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
