//! Diagnoses and advice for programs. Texts must be made in English. Fields are printed in
//! alphabetical order, so they are declared in that order.

use serde::Serialize;

use super::diagnosis::Diagnosis;
use super::directory::Directory;
use super::script::ScriptBranch;
use super::{Advice, Recommendation, RepairPlan, clauses, script};
use crate::explain::gate::Gate;
use engine::base::Dur;
use engine::trace::HostId;
use engine::world::World;

#[derive(Serialize)]
pub struct DiagnosisJson {
    evidence: Option<CitationJson>,
    gate: Option<&'static str>,
    problems: Vec<String>,
    standing: &'static str,
}

impl DiagnosisJson {
    /// Healthy servers are not enough for a healthy deployment.
    pub fn add_problems_of_clients(&mut self, problems: Vec<String>) {
        if !problems.is_empty() {
            self.standing = super::standing::Standing::Degraded.name();
        }
        self.problems.extend(problems);
    }
}

/// A line of a process's reply or log.
#[derive(Serialize)]
pub struct CitationJson {
    pub from: String,
    pub line: String,
}

#[derive(Serialize)]
pub struct AdviceJson {
    answer: AnswerJson,
    fallback: Option<PlanJson>,
    plans: Vec<PlanJson>,
    recovers_by_itself: Option<bool>,
    warnings: Vec<String>,
    writable_by_itself_ms: Option<u64>,
}

#[derive(Serialize)]
#[serde(rename_all = "lowercase")]
enum AnswerJson {
    Plan,
    Depends,
    #[serde(rename = "no remedy")]
    NoRemedy,
}

#[derive(Serialize)]
struct PlanJson {
    discards_data_of: Vec<String>,
    healthy_ms: Option<u64>,
    r#if: Option<String>,
    keeps: Vec<String>,
    lost_writes: Option<u64>,
    restarts_from_files: Vec<String>,
    script: Vec<String>,
    standing: &'static str,
    summary: Vec<String>,
    writable_ms: Option<u64>,
}

impl Diagnosis {
    pub fn json(&self, w: &World, directory: &Directory) -> DiagnosisJson {
        let stall = self.stall(w);
        DiagnosisJson {
            standing: self.standing().name(),
            problems: self.findings(directory),
            gate: self.gate(w).map(Gate::name),
            evidence: stall.map(|stall| CitationJson {
                from: directory.entry(stall.witness).name.clone(),
                line: stall.line,
            }),
        }
    }
}

impl AdviceJson {
    /// Tells programs that they have to ask the other processes first.
    pub fn unasked() -> AdviceJson {
        AdviceJson {
            answer: AnswerJson::Depends,
            fallback: None,
            plans: Vec::new(),
            recovers_by_itself: None,
            warnings: Vec::new(),
            writable_by_itself_ms: None,
        }
    }
}

impl Advice {
    pub fn json(&self, directory: &Directory) -> AdviceJson {
        let warnings = self.warnings.iter().filter_map(|warning| warning.text(directory));
        AdviceJson {
            answer: match self.answer {
                Recommendation::Plan(_) => AnswerJson::Plan,
                Recommendation::Depends(_) => AnswerJson::Depends,
                Recommendation::NoRemedy | Recommendation::Withheld => AnswerJson::NoRemedy,
            },
            fallback: self.fallback.as_ref().map(|plan| plan.json(directory)),
            plans: self.plans().iter().map(|plan| plan.json(directory)).collect(),
            recovers_by_itself: self.recovers_by_itself(),
            warnings: warnings.chain(self.plans().iter().find_map(RepairPlan::urgency)).collect(),
            writable_by_itself_ms: self.idle.writable_after.map(Dur::as_ms),
        }
    }
}

impl RepairPlan {
    fn json(&self, directory: &Directory) -> PlanJson {
        let name = |node: &HostId| directory.entry(*node).name.clone();
        let branch = ScriptBranch { condition: None, ..self.branch(directory) };
        PlanJson {
            discards_data_of: self.outcome.discards.keys().map(name).collect(),
            healthy_ms: self.outcome.healthy_after.map(Dur::as_ms),
            r#if: self.finding.clone(),
            keeps: self.kept.iter().map(name).collect(),
            lost_writes: self.outcome.lost,
            restarts_from_files: self.outcome.restarted.iter().map(name).collect(),
            script: script::lines(&[branch], directory),
            standing: self.outcome.standing.name(),
            summary: clauses::clauses(&self.remedy, directory),
            writable_ms: self.outcome.writable_after.map(Dur::as_ms),
        }
    }
}
