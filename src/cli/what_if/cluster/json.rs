//! The report on a cluster as JSON.

use serde::{Serialize, Serializer};

use super::ClusterFindings;
use crate::cli::what_if::already_down_note;
use crate::cli::what_if::json::{OutagesJson, UnitJson, version_name};
use crate::cli::what_if::present::PresentJson;
use crate::cli::what_if::report::Interruption;
use crate::cli::what_if::rows::CLASSES;
use operate::{
    Case, Class, GuessedHosts, Instances as _, ProcedureJson, Proof, RehearsedProcedure, Rejection,
};

/// The report as JSON. The cases are serialised one by one, because there may be half a million.
#[derive(Serialize)]
struct ClusterReportJson<'a> {
    #[serde(flatten)]
    present: PresentJson<'a>,
    already_failing: Vec<&'a str>,
    #[serde(flatten)]
    plan: ProcedureJson,
    double: CasesJson<'a>,
    /// Set if the simulations omit the replicas of unaffected shards.
    #[serde(skip_serializing_if = "Option::is_none")]
    extract: Option<bool>,
    node_timeout_ms: u64,
    nodes: usize,
    notes: Vec<String>,
    proof: Proof,
    /// Version of Redis or Valkey that was simulated.
    rules: String,
    single: CasesJson<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<Interruption>,
    trials: u64,
}

#[derive(Serialize)]
struct ClusterCaseJson<'a> {
    class: Class,
    lost: Vec<UnitJson<'a>>,
    masters_lost: usize,
    masters_without_replica: usize,
    one_after_the_other: Option<Class>,
    outage_ms: OutagesJson,
    slots_interrupted: u32,
    slots_stranded: u32,
    votes: usize,
    votes_needed: usize,
    why: String,
}

/// Failures, worst first.
struct CasesJson<'a> {
    findings: &'a ClusterFindings<'a>,
    cases: &'a [Case],
}

impl Serialize for CasesJson<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let CasesJson { findings, cases } = self;
        let ranked = CLASSES.iter().flat_map(|&class| findings.ranked(cases, class, usize::MAX));
        serializer.collect_seq(ranked.map(|case| findings.case_json(case)))
    }
}

impl ClusterFindings<'_> {
    pub(super) fn json(&self) -> impl Serialize {
        let advice = &self.advice;
        let layout = self.survey.layout;
        let mut notes = self.present.json_notes();
        notes.extend(already_down_note(&layout.down_addresses()));
        notes.extend(GuessedHosts::of(layout).map(|guess| guess.json_note()));
        notes.extend(layout.notes.iter().cloned());
        notes.extend(advice.rejection.as_ref().and_then(Rejection::why_withheld));
        ClusterReportJson {
            present: self.present.json(),
            already_failing: layout.down_addresses(),
            plan: advice.plan.as_ref().map(RehearsedProcedure::json).unwrap_or_default(),
            double: CasesJson { findings: self, cases: &self.survey.doubles },
            extract: self.survey.uses_extracts().then_some(true),
            node_timeout_ms: self.args.node_timeout(),
            nodes: self.survey.layout.members.len(),
            notes,
            proof: advice.confirmed,
            rules: version_name(self.survey.layout.version),
            single: CasesJson { findings: self, cases: &self.survey.singles },
            stopped: self.stopped,
            trials: self.args.trials,
        }
    }

    fn case_json(&self, case: &Case) -> ClusterCaseJson<'_> {
        let verdict = self.survey.verdict(case);
        ClusterCaseJson {
            class: verdict.class,
            lost: self.survey.lost(case).map(UnitJson::of).collect(),
            masters_lost: verdict.masters.len(),
            masters_without_replica: verdict.bare,
            one_after_the_other: verdict.staggered,
            outage_ms: OutagesJson::of(self.survey.outages(case)),
            slots_interrupted: verdict.slots,
            slots_stranded: verdict.stranded,
            votes: verdict.votes,
            votes_needed: verdict.needed,
            why: verdict.why,
        }
    }
}
