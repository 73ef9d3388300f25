//! The costs of the timeouts as JSON.

use std::collections::BTreeMap;

use serde::Serialize;

use super::BudgetReport;
use crate::cli::lab::QuantilesJson;
use engine::base::Dur;
use lab::{Interruption, MeasuredCost, Sample};

impl BudgetReport<'_> {
    pub(super) fn json(&self) -> BudgetJson {
        BudgetJson {
            directive: self.detector.directive(),
            limit_per_week: self.args.limit,
            max_outage_ms: self.args.max_outage.map(Dur::as_ms),
            prices: self.measured.iter().map(CostJson::of).collect(),
            recommended_ms: self.recommendation().map(|measured| measured.cost.timeout),
            stopped: self.stopped,
        }
    }
}

/// The output of `--format json`. The fields of all its parts are in alphabetical order.
#[derive(Serialize)]
pub(super) struct BudgetJson {
    directive: &'static str,
    limit_per_week: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    max_outage_ms: Option<u64>,
    prices: Vec<CostJson>,
    recommended_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stopped: Option<Interruption>,
}

#[derive(Serialize)]
struct CostJson {
    false_failovers_per_week: f64,
    false_failovers_per_week_at_most: f64,
    not_recovered: usize,
    outage_ms: QuantilesJson,
    pauses_run: usize,
    pauses_that_failed_over: usize,
    phases_ms: BTreeMap<&'static str, QuantilesJson>,
    timeout_ms: u64,
    trials: usize,
    unserved: usize,
}

impl CostJson {
    fn of(measured: &MeasuredCost) -> CostJson {
        let spread = |sample: &Sample| {
            QuantilesJson::of(sample, &[("median", 0.5), ("p90", 0.9), ("p99", 0.99), ("max", 1.0)])
        };
        CostJson {
            false_failovers_per_week: measured.cost.false_per_week,
            false_failovers_per_week_at_most: measured.false_per_week_at_most,
            not_recovered: measured.not_recovered,
            outage_ms: spread(&measured.outage),
            pauses_run: measured.cost.paused,
            pauses_that_failed_over: measured.cost.failovers,
            phases_ms: measured.phases.iter().map(|(name, times)| (*name, spread(times))).collect(),
            timeout_ms: measured.cost.timeout,
            trials: measured.runs,
            unserved: measured.runs - measured.with_new_master,
        }
    }
}
