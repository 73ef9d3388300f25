//! The part of a search's report that shows a reduced run and its steps.

use super::summary::{CauseRow, add_omitted_count, invariant_names, listed_entries};
use engine::base::tr;
use engine::check::{Invariant, InvariantResult};
use engine::world::plan::Plan;
use lab::{step_in_words, with_routine};
use scenario::Scenario;
use support::{Column, Report, Table, counted};
use verify::Way;

/// A run that violates invariants, before and after it was reduced.
pub(super) struct Reduced {
    pub original: Scenario,
    pub reduced_scenario: Scenario,
    pub broken: Vec<&'static Invariant>,
    /// The number of runs that the reduction took.
    pub runs: u64,
    /// The results of the reduced run, unless it was halted.
    pub findings: Vec<InvariantResult>,
}

impl Reduced {
    /// Describes the reduced run. `examples` are the violations that the report has shown already.
    pub fn add_to(&self, report: &mut Report, examples: &[CauseRow]) {
        let plan = &self.reduced_scenario.plan;
        report.text(self.heading());
        add_steps(report, plan);
        self.add_violations(report, examples);
        if report.is_verbose() {
            let runs = counted(self.runs, "run", "次运行");
            let clients = counted(plan.clients.len(), "client", "个客户端");
            report.aside(tr!(
                "The reduction took {runs} and left {clients}.",
                "精简用了 {runs}，保留了 {clients}。"
            ));
        }
    }

    fn heading(&self) -> String {
        let seed = self.original.seed;
        let broken = invariant_names(&self.broken);
        let plan = &self.reduced_scenario.plan;
        let original = self.original.plan.steps.len();
        let before = counted(original, "step", "个步骤");
        let after = plan.steps.len();
        let nodes = counted(plan.nodes.len(), "node", "个节点");
        if after == 0 {
            tr!(
                "Seed {seed} violates {broken}, even without any fault, on {nodes}:",
                "种子 {seed} 违反了 {broken}，在 {nodes}上即使没有任何故障也是如此："
            )
        } else if after >= original {
            tr!(
                "Seed {seed} violates {broken}, on {nodes}:",
                "种子 {seed} 违反了 {broken}，只用 {nodes}："
            )
        } else {
            tr!(
                "Seed {seed} violates {broken}. Reduced from {before} to {after}, on {nodes}:",
                "种子 {seed} 违反了 {broken}。已从 {before}精简到 {after} 个，只用 {nodes}："
            )
        }
    }

    fn add_violations(&self, report: &mut Report, examples: &[CauseRow]) {
        for finding in self.findings.iter().filter(|finding| finding.is_violated()) {
            let is_target = self.broken.iter().any(|it| it.name == finding.invariant.name);
            let is_shown = examples.iter().any(|row| is_example(&row.cause.way, finding));
            if report.is_verbose() {
                report.text(finding.to_string());
                report.item(finding.invariant.meaning().to_string());
            } else if is_target && !is_shown {
                report.text(finding.to_string());
            }
        }
    }
}

pub(super) fn add_steps(report: &mut Report, plan: &Plan) {
    let mut table = Table::new([Column::right(""), Column::left("")]);
    for step in listed_entries(report, &plan.steps) {
        let words = step_in_words(plan, &step.action, step.trigger.as_ref());
        table.row([step.at.readable(), with_routine(words, step.routine)]);
    }
    report.table(table);
    add_omitted_count(report, plan.steps.len());
}

fn is_example(way: &Way, result: &InvariantResult) -> bool {
    let (_, example) = &way.first;
    result.violation().is_some_and(|(_, violation)| violation.stored() == example.stored())
}
