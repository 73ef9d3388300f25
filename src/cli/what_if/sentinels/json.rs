//! The report on a master with sentinels as JSON.

use serde::Serialize;

use super::{SentinelCase, SentinelFindings};
use crate::cli::what_if::already_down_note;
use crate::cli::what_if::json::{OutagesJson, UnitJson, version_name};
use crate::cli::what_if::present::PresentJson;
use crate::cli::what_if::report::Interruption;
use operate::{Class, Instances as _, ProcedureJson, Proof, RehearsedProcedure, Rejection};

#[derive(Serialize)]
pub(super) struct SentinelReportJson<'a> {
    #[serde(flatten)]
    present: PresentJson<'a>,
    master: &'a str,
    quorum: usize,
    /// Version of Redis or Valkey that was simulated.
    rules: String,
    already_down: Vec<&'a str>,
    single: Vec<SentinelCaseJson<'a>>,
    double: Vec<SentinelCaseJson<'a>>,
    #[serde(flatten)]
    plan: ProcedureJson,
    fatal_after: usize,
    fatal_after_failover: usize,
    proof: Proof,
    notes: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<Interruption>,
}

#[derive(Serialize)]
struct SentinelCaseJson<'a> {
    lost: Vec<UnitJson<'a>>,
    class: Class,
    why: &'a str,
    master_lost: bool,
    outage_ms: OutagesJson,
}

impl SentinelFindings<'_> {
    pub(super) fn json(&self) -> SentinelReportJson<'_> {
        let SentinelFindings { watch, advice, .. } = self;
        let mut notes = self.present.json_notes();
        notes.extend(already_down_note(&watch.down_addresses()));
        notes.extend(watch.json_notes());
        notes.extend(self.present.unchecked.note());
        notes.extend(advice.rejection.as_ref().and_then(Rejection::why_withheld));
        SentinelReportJson {
            present: self.present.json(),
            master: &watch.name,
            quorum: watch.quorum,
            rules: version_name(watch.version),
            already_down: watch.down_addresses(),
            single: self.singles.iter().map(SentinelCase::json).collect(),
            double: self.doubles.iter().map(SentinelCase::json).collect(),
            plan: advice.plan.as_ref().map(RehearsedProcedure::json).unwrap_or_default(),
            fatal_after: advice.fatal,
            fatal_after_failover: advice.fatal_after_failover,
            proof: advice.confirmed,
            notes,
            stopped: self.stopped,
        }
    }
}

impl SentinelCase {
    fn json(&self) -> SentinelCaseJson<'_> {
        SentinelCaseJson {
            lost: self.units.iter().map(UnitJson::of).collect(),
            class: self.judged.class,
            why: &self.judged.why,
            master_lost: self.judged.master,
            outage_ms: OutagesJson::of(&self.outages),
        }
    }
}
