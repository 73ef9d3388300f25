//! The words of a consultation, as a list that the terminal and the page lay out.

use serde::Serialize;

use super::Consultation;
use crate::player::{ink::Ink, stage::format_clock};
use analysis::{Advice, Standing};
use engine::base::tr;

const MAX_FINDINGS: usize = 3;

#[derive(Clone, Debug, Serialize)]
pub(crate) struct SheetEntry {
    pub part: SheetPart,
    pub text: String,
    pub ink: Ink,
    /// The line that takes this step. Only the next step has one.
    pub line: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum SheetPart {
    Sentence,
    /// A detail of the verdict, which a small screen leaves out.
    Finding,
    Done,
    /// The first step that is not done.
    Next,
    Later,
}

impl SheetEntry {
    fn new(part: SheetPart, text: String, ink: Ink) -> SheetEntry {
        SheetEntry { part, text, ink, line: None }
    }

    pub fn sentence(text: String, ink: Ink) -> SheetEntry {
        SheetEntry::new(SheetPart::Sentence, text, ink)
    }
}

impl Consultation {
    /// Returns the verdict, the forecast, the plan and the warnings. Once the user has begun with
    /// the plan, returns only the plan.
    pub fn sheet(&self) -> Vec<SheetEntry> {
        let mut sheet = if self.has_begun() { Vec::new() } else { self.verdict() };
        if let Some(advice) = &self.advice {
            sheet.extend(self.plan(advice));
        }
        sheet
    }

    fn time(&self) -> String {
        format_clock(self.at.0 as i64)
    }

    fn verdict(&self) -> Vec<SheetEntry> {
        if let (Standing::Healthy, Some(client)) = (self.diagnosis.standing(), &self.stuck_client) {
            let verdict = tr!(
                "At {}: The servers are healthy, but {client} cannot write. `review` tries what \
                 would have helped.",
                "{} 时：服务器一切正常，但 {client} 写不进去。`review` 可以试验哪些改动有用。",
                self.time()
            );
            return vec![SheetEntry::sentence(verdict, Ink::Warn)];
        }
        let ink = match self.diagnosis.standing() {
            Standing::Healthy => Ink::Good,
            Standing::Degraded => Ink::Warn,
            Standing::Outage | Standing::Split => Ink::Bad,
        };
        let verdict = tr!("At {}: {}", "{} 时：{}", self.time(), self.diagnosis.verdict());
        let mut sheet = vec![SheetEntry::sentence(verdict, ink)];
        let mut findings = self.diagnosis.findings(&self.directory);
        findings.truncate(MAX_FINDINGS);
        if let Some(stall) = &self.stall {
            findings.push(stall.gate.cite(&self.directory.entry(stall.witness).name, &stall.line));
        }
        sheet.extend(
            findings.into_iter().map(|text| SheetEntry::new(SheetPart::Finding, text, Ink::Text)),
        );
        let Some(advice) = &self.advice else { return sheet };
        if self.has_later_steps {
            let text = tr!(
                "The simulations include the later steps of the scenario.",
                "演练包含了场景中后面的步骤。"
            );
            sheet.push(SheetEntry::sentence(text, Ink::Text));
        }
        sheet.extend(advice.forecast().map(|text| SheetEntry::sentence(text, Ink::Text)));
        sheet
    }

    fn plan(&self, advice: &Advice) -> Vec<SheetEntry> {
        let Some(plan) = advice.plans().first() else {
            return vec![SheetEntry::sentence(analysis::no_remedy(), Ink::Strong)];
        };
        let headline = if self.has_begun() {
            tr!("The plan as of {}:", "{} 时演练的方案：", self.time())
        } else if self.tasks.is_empty() {
            plan.headline(&self.directory)
        } else {
            tr!("Plan:", "方案：")
        };
        let mut sheet = vec![SheetEntry::sentence(headline, Ink::Strong)];
        for (index, task) in self.tasks.iter().enumerate() {
            let text = task.describe(&self.directory);
            let ink = if task.line().is_some() { Ink::Accent } else { Ink::Text };
            sheet.push(if index < self.tasks_done {
                SheetEntry::new(SheetPart::Done, text, Ink::Faint)
            } else if index == self.tasks_done {
                let line = task.line().map(String::from);
                SheetEntry { part: SheetPart::Next, text, ink, line }
            } else {
                SheetEntry::new(SheetPart::Later, text, ink)
            });
        }
        sheet.push(SheetEntry::sentence(plan.effect(&self.directory), Ink::Text));
        if !self.has_begun() {
            let warnings = advice.warnings.iter().filter_map(|w| w.text(&self.directory));
            sheet.extend(warnings.map(|text| SheetEntry::sentence(text, Ink::Warn)));
        }
        sheet
    }
}
