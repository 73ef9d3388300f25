//! The part of the report that says how to remove the single points of failure.

use super::WhatIfArgs;
use super::report::SurveySummary;
use engine::base::tr;
use operate::{FatalCounts, Proof, RehearsedProcedure, Rejection};
use support::{Report, Tone, counted, sentence};

/// The number of changes that a report names without its steps.
const MAX_CHANGES: usize = 4;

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

impl SurveySummary<'_> {
    pub(super) fn add_repair(&self, report: &mut Report, args: &WhatIfArgs) {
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
        if self.stopped.is_none() {
            self.add_proof(report);
        }
    }

    /// Adds what the simulations of the changed layout have shown.
    fn add_proof(&self, report: &mut Report) {
        let repair = &self.repair;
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
        match self.repair.rejection {
            _ if self.stopped.is_some() => tr!(
                "The search for changes that help was interrupted.",
                "寻找改进方案的过程被中断了。"
            ),
            Some(Rejection::Withheld(reason)) => reason.clone(),
            Some(_) => tr!(
                "Some changes would help, but their script failed in a simulation and is not shown.",
                "有些改动会有帮助，但对应的脚本没有通过演练，因此不予显示。"
            ),
            None => self.repair.no_repair_message.clone(),
        }
    }

    fn confirmation(&self) -> Option<String> {
        let subject = &self.subject;
        let Proof { losses: tried, served_again: survived } = self.repair.confirmed;
        if tried == 0 {
            return None;
        }
        let fatal = self.fatal_rows();
        let failures = match fatal[..] {
            [only] if survived == 1 => tr!("the failure of {}", "{} 的故障", only.title()),
            _ if survived == fatal.len() => tr!("each of these failures", "上述每一种故障"),
            _ => tr!(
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
            (_, after) => tr!(
                "{changes} help{s}, but the new layout has {} of failure:",
                "{changes}有所帮助，但新的布局有 {}：",
                counted(after, "single point", "个单点")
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
