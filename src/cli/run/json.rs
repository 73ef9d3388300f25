//! `run --format json`.

use std::collections::BTreeMap;

use serde::Serialize;

use super::experience::{self, ChoiceJson, ReplicationJson, RequestsJson};
use super::operations::OperationJson;
use crate::cli::causes::{LossJson, LostDataJson, MissJson};
use crate::cli::json::ms;
use crate::cli::service_json::ServiceJson;
use analysis::{Blame, DiagnosisJson, Ending, Experience, Failover, TracedRun};
use engine::check::{InvariantResult, Ledger, Outcome, Verdict, Writes};
use engine::redis::tools::clients::App;
use engine::trace::MODEL;
use engine::world::World;
use scenario::{MixedCluster, Scenario};

#[derive(Serialize)]
pub(super) struct RunJson<'a> {
    #[serde(flatten)]
    header: HeaderJson<'a>,
    service: ServiceJson<'a>,
    verdict: Option<DiagnosisJson>,
    failovers: Vec<MomentsJson<'a>>,
    writes: WritesJson<'a>,
    losses: Vec<LossJson<'a>>,
    lost_data: Vec<LostDataJson<'a>>,
    missed_steps: Vec<MissJson<'a>>,
    operations: Vec<OperationJson<'a>>,
    /// A sentence for each pair of releases in the cluster that fails on real servers.
    known_failures: Vec<String>,
    requests: Option<RequestsJson>,
    replication: ReplicationJson<'a>,
    choices: Vec<ChoiceJson<'a>>,
    expectations: Vec<ExpectationJson<'a>>,
    checks: Vec<CheckJson>,
}

#[derive(Serialize)]
struct HeaderJson<'a> {
    /// The name of the scenario: its file without the ending.
    scenario: &'a str,
    /// The seed of the run.
    seed: u64,
    /// 16 hex digits. Equal digests are equal runs, event by event.
    digest: String,
    /// Version of the model. Another version may give another run for the same seed.
    model: u32,
    /// With `--server`: the program's version and hash.
    #[serde(skip_serializing_if = "Option::is_none")]
    server: Option<String>,
    /// When the run ended, ms since the deployment was formed.
    end_ms: f64,
    /// How many events the engine dispatched.
    events: u64,
    /// Whether the run has reached its end, and every expectation and every check held. Otherwise
    /// the exit code is 1, or 130 after Ctrl-C.
    ok: bool,
    /// Only there if Ctrl-C has stopped the run.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    stopped: bool,
}

#[derive(Serialize)]
struct MomentsJson<'a> {
    kind: &'static str,
    victim: &'a str,
    winner: Option<&'a str>,
    injected_at_ms: f64,
    metrics: BTreeMap<&'static str, Option<serde_json::Number>>,
}

/// The fields of a [`Ledger`], which describes them.
#[derive(Serialize)]
struct LedgerJson {
    sent: u64,
    acked: u64,
    refused: u64,
    unknown: u64,
    pending: u64,
    dropped: u64,
    kept: u64,
    lost: u64,
    lost_by_cause: BTreeMap<&'static str, u64>,
    unserved: u64,
    reads: u64,
    failed_reads: u64,
    stale_reads: u64,
}

#[derive(Serialize)]
struct WritesJson<'a> {
    #[serde(flatten)]
    total: LedgerJson,
    lost_of_commands: u64,
    clients: BTreeMap<&'a str, ClientJson>,
}

#[derive(Serialize)]
struct ClientJson {
    #[serde(flatten)]
    ledger: LedgerJson,
    longest_gap_ms: Option<f64>,
    #[serde(flatten)]
    app: Option<AppJson>,
}

#[derive(Serialize)]
struct AppJson {
    /// Whose rules the client follows. This and what is below: clients of the kind `app` only.
    library: String,
    /// Commands that were sent again.
    retries: u64,
    /// Answers that named another node: MOVED and ASK.
    redirections: u64,
    /// How often the client heard the whole map of slots.
    refreshes: u64,
    /// Commands that were given up for want of an answer.
    timeouts: u64,
}

#[derive(Serialize)]
struct ExpectationJson<'a> {
    /// When it was judged, ms since the deployment was formed.
    at_ms: f64,
    /// What was expected, as a sentence.
    text: &'a str,
    /// Whether it came true.
    ok: bool,
    /// What was seen instead, or what it was seen by.
    seen: &'a str,
}

#[derive(Serialize)]
struct CheckJson {
    /// The name of the check.
    name: &'static str,
    /// `always`, `eventually` or `sometimes`.
    kind: &'static str,
    /// Whether it holds, or is broken as the scenario says.
    ok: bool,
}

impl<'a> RunJson<'a> {
    pub fn of(scenario: &'a Scenario, outcome: &'a Outcome, blame: &Blame) -> Self {
        let w = &outcome.world;
        let ending = Ending::of_run(outcome);
        let summary = ending.summary();
        let failovers = analysis::views(TracedRun::of(w), &summary.account.failovers);
        let experience = Experience::of(w, &summary.account);
        RunJson {
            header: HeaderJson {
                scenario: &scenario.name,
                seed: w.seed,
                digest: w.trace.digest.to_string(),
                model: MODEL,
                server: w.plan.real_program().map(ToString::to_string),
                end_ms: w.since_formed(w.now()) as f64 / 1000.0,
                events: w.dispatched(),
                ok: outcome.ok() && !outcome.is_stopped,
                stopped: outcome.is_stopped,
            },
            service: ServiceJson::of(w, &summary.account, blame),
            verdict: ending.json(),
            losses: LossJson::all(w, &summary, blame),
            lost_data: LostDataJson::all(w, &summary),
            missed_steps: MissJson::all(w),
            operations: OperationJson::all(outcome, experience.operations),
            known_failures: MixedCluster::of_run(w).known_failures(),
            failovers: failovers.iter().map(|failover| MomentsJson::of(failover, w)).collect(),
            writes: WritesJson::of(w, &summary.account.writes),
            requests: experience::requests_json(&experience),
            replication: experience::replication_json(w, &experience),
            choices: experience::choices_json(w),
            expectations: outcome.verdicts.iter().map(ExpectationJson::of).collect(),
            checks: outcome.invariants.iter().map(CheckJson::of).collect(),
        }
    }
}

impl<'a> MomentsJson<'a> {
    fn of(failover: &Failover, w: &'a World) -> Self {
        let mut metrics = BTreeMap::new();
        for (name, time) in failover.milestones.named() {
            let ms = time.map(|time| (failover.since(time) as f64 / 100.0).round() / 10.0);
            metrics.insert(name, ms.and_then(serde_json::Number::from_f64));
        }
        metrics.insert("announced_delay", failover.announced_delay_ms.map(Into::into));
        MomentsJson {
            kind: "cluster",
            victim: w.names.host_name(failover.victim),
            winner: failover.winner.map(|host| w.names.host_name(host)),
            injected_at_ms: w.since_formed(failover.injected_at) as f64 / 1000.0,
            metrics,
        }
    }
}

impl<'a> WritesJson<'a> {
    fn of(w: &'a World, writes: &Writes) -> Self {
        let mut clients = BTreeMap::new();
        for client in &writes.clients {
            let json = ClientJson {
                ledger: LedgerJson::of(&client.ledger),
                longest_gap_ms: client.gap_length().map(ms),
                app: w.client(client.host).and_then(|client| client.app()).map(AppJson::of),
            };
            clients.insert(w.names.host_name(client.host), json);
        }
        WritesJson {
            total: LedgerJson::of(&writes.total()),
            lost_of_commands: writes.lost() - writes.total().lost,
            clients,
        }
    }
}

impl LedgerJson {
    fn of(ledger: &Ledger) -> LedgerJson {
        let causes = ledger.lost_by_cause.iter();
        LedgerJson {
            sent: ledger.sent,
            acked: ledger.acked,
            refused: ledger.refused,
            unknown: ledger.unknown,
            pending: ledger.pending,
            dropped: ledger.dropped,
            kept: ledger.kept,
            lost: ledger.lost,
            lost_by_cause: causes.map(|(cause, &count)| (cause.name(), count)).collect(),
            unserved: ledger.unserved,
            reads: ledger.reads,
            failed_reads: ledger.failed_reads,
            stale_reads: ledger.stale_reads,
        }
    }
}

impl AppJson {
    fn of(app: &App) -> AppJson {
        let counts = app.history.counts;
        AppJson {
            library: app.spec().rules.name.to_string(),
            retries: counts.retries,
            redirections: counts.redirections,
            refreshes: counts.refreshes,
            timeouts: counts.timeouts,
        }
    }
}

impl<'a> ExpectationJson<'a> {
    fn of(verdict: &'a Verdict) -> Self {
        let Verdict { at, text, ok, seen, .. } = verdict;
        ExpectationJson { at_ms: ms(*at), text, ok: *ok, seen }
    }
}

impl CheckJson {
    fn of(finding: &InvariantResult) -> CheckJson {
        let invariant = finding.invariant;
        CheckJson { name: invariant.name, kind: invariant.kind.name(), ok: finding.is_ok() }
    }
}
