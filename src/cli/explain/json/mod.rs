//! `explain --format json`. Times are in ms since the fault or command that began each failover.

use serde::Serialize;

use crate::cli::causes::LossJson;
use crate::cli::service_json::ServiceJson;
use analysis::{AdviceJson, Blame, DiagnosisJson, ExplainedPhase, ExplainedRun, Investigation};
use cluster::ClusterJson;
use engine::base::SimTime;
use reruns::RerunsJson;
use sentinel::SentinelJson;

mod cluster;
mod reruns;
mod sentinel;

#[derive(Serialize)]
pub(super) struct ExplanationJson<'a> {
    scenario: &'a str,
    seed: u64,
    service: ServiceJson<'a>,
    verdict: Option<DiagnosisJson>,
    losses: Vec<LossJson<'a>>,
    reruns: Option<RerunsJson<'a>>,
    advice: Option<AdviceJson>,
    #[serde(flatten)]
    deployment: DeploymentJson<'a>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum DeploymentJson<'a> {
    Cluster(ClusterJson<'a>),
    Sentinel { sentinel: SentinelJson<'a> },
}

#[derive(Serialize)]
struct PhaseJson {
    /// One or two words.
    name: &'static str,
    /// Its beginning.
    from: f64,
    /// Its end.
    to: f64,
    /// What happens in it, and who decides how long it is.
    what: String,
}

impl<'a> ExplanationJson<'a> {
    pub fn of(run: &'a ExplainedRun<'_>, found: &'a Investigation, blame: &Blame) -> Self {
        let ExplainedRun { scenario, world: w, ending, .. } = run;
        let rehearsed = found.rehearsed.as_ref();
        let summary = ending.summary();
        let directory = &ending.directory;
        let deployment = if w.plan.has_sentinels() {
            DeploymentJson::Sentinel { sentinel: SentinelJson::of(w, &summary.account.failovers) }
        } else {
            let outlook = rehearsed.map(|rehearsed| rehearsed.sentences(directory));
            DeploymentJson::Cluster(ClusterJson::of(
                w,
                &summary.account,
                &outlook.unwrap_or_default(),
            ))
        };
        ExplanationJson {
            scenario: &scenario.title,
            seed: scenario.seed,
            service: ServiceJson::of(w, &summary.account, blame),
            verdict: ending.json(),
            losses: LossJson::all(w, &summary, blame),
            reruns: found.reruns.as_ref().map(|reruns| RerunsJson::of(w, reruns)),
            advice: rehearsed.map(|rehearsed| rehearsed.advice.json(directory)),
            deployment,
        }
    }
}

impl PhaseJson {
    fn of(phase: &ExplainedPhase, by_sentinels: bool, at: impl Fn(SimTime) -> f64) -> PhaseJson {
        let what = phase.what.clone();
        PhaseJson { name: phase.key(by_sentinels), from: at(phase.from), to: at(phase.to), what }
    }
}

/// Converts µs to ms with one decimal.
fn ms(us: i64) -> f64 {
    (us as f64 / 1000.0 * 10.0).round() / 10.0
}
