//! Diagnoses and advice for programs. Texts must be made in English.

use serde_json::{Value, json};

use super::diagnosis::Diagnosis;
use super::directory::Directory;
use super::script::Branch;
use super::{Advice, Answer, Plan, clauses, script};
use crate::base::Dur;
use crate::trace::HostId;
use crate::world::World;

impl Diagnosis {
    pub fn json(&self, w: &World, directory: &Directory) -> Value {
        let stall = self.stall(w);
        let evidence = |witness: HostId, line: &str| json!({ "from": directory.entry(witness).name, "line": line });
        json!({
            "standing": self.standing().name(),
            "problems": self.findings(directory, true),
            "gate": stall.as_ref().map(|stall| stall.gate.name()),
            "evidence": stall.as_ref().map(|stall| evidence(stall.witness, &stall.line)),
        })
    }
}

impl Advice {
    pub fn json(&self, directory: &Directory) -> Value {
        let plans: Vec<Value> = self.plans().iter().map(|plan| plan.json(directory)).collect();
        let warnings: Vec<String> =
            self.warnings.iter().filter_map(|w| w.text(directory)).collect();
        let answer = match self.answer {
            Answer::Plan(_) => "plan",
            Answer::Depends(_) => "depends",
            Answer::NoRemedy => "no remedy",
        };
        json!({
            "answer": answer,
            "writable_by_itself_ms": self.idle.writable_after.map(Dur::as_ms),
            "recovers_by_itself": self.recovers_by_itself(),
            "plans": plans,
            "fallback": self.fallback.as_ref().map(|plan| plan.json(directory)),
            "warnings": warnings,
        })
    }
}

impl Plan {
    fn json(&self, directory: &Directory) -> Value {
        let name = |node: &HostId| &directory.entry(*node).name;
        json!({
            "if": (!self.finding.is_empty()).then_some(&self.finding),
            "summary": clauses::clauses(&self.remedy, directory),
            "script": script::lines(&[Branch { condition: String::new(), ..self.branch(directory) }], directory),
            "keeps": self.kept.iter().map(name).collect::<Vec<_>>(),
            "standing": self.outcome.standing.name(),
            "writable_ms": self.outcome.writable_after.map(Dur::as_ms),
            "healthy_ms": self.outcome.healthy_after.map(Dur::as_ms),
            "lost_writes": self.outcome.lost,
            "discards_data_of": self.outcome.discards.keys().map(name).collect::<Vec<_>>(),
            "restarts_from_files": self.outcome.restarted.iter().map(name).collect::<Vec<_>>(),
        })
    }
}
