//! The comparison of versions as JSON.

use serde::Serialize;

use super::VersionComparison;
use crate::cli::lab::QuantilesJson;
use lab::{Cause, VersionRow};

impl VersionComparison<'_> {
    pub(super) fn json(&self) -> ComparisonJson<'_> {
        let mut cases = Vec::new();
        for case in &self.cases {
            let versions = case.rows.iter().map(VersionJson::of).collect();
            cases.push(CaseJson { killed: case.killed, versions });
        }
        ComparisonJson { cases }
    }
}

/// The output of `--format json`. The fields of all its parts are in alphabetical order.
#[derive(Serialize)]
pub(super) struct ComparisonJson<'a> {
    cases: Vec<CaseJson<'a>>,
}

#[derive(Serialize)]
struct CaseJson<'a> {
    killed: Option<usize>,
    versions: Vec<VersionJson<'a>>,
}

#[derive(Serialize)]
struct VersionJson<'a> {
    bus_messages_per_s: f64,
    causes: Vec<CauseJson<'a>>,
    elections_per_failover: Option<f64>,
    lost_writes_mean: Option<f64>,
    not_recovered: usize,
    outage_ms: QuantilesJson,
    unserved: usize,
    version: String,
}

impl VersionJson<'_> {
    fn of(row: &VersionRow) -> VersionJson<'_> {
        let figures = &row.figures;
        VersionJson {
            bus_messages_per_s: figures.messages,
            causes: row.causes().map(CauseJson::of).collect(),
            elections_per_failover: row.elections(),
            lost_writes_mean: figures.mean_lost(),
            not_recovered: figures.not_recovered,
            outage_ms: QuantilesJson::of(&figures.outages(), &[("median", 0.5), ("p99", 0.99)]),
            unserved: figures.unserved,
            version: row.version.name(),
        }
    }
}

#[derive(Serialize)]
struct CauseJson<'a> {
    from: &'a str,
    outage_change_without_it_ms: f64,
    rule: &'static str,
    to: &'a str,
}

impl CauseJson<'_> {
    fn of(cause: &Cause) -> CauseJson<'_> {
        CauseJson {
            from: &cause.from,
            outage_change_without_it_ms: cause.worth,
            rule: cause.key,
            to: &cause.to,
        }
    }
}
