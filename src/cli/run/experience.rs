//! Requests, replication and the choices of routines in the report of a run.

use serde::Serialize;

use crate::cli::json::{ms, since_formed};
use crate::cli::signature::origin;
use analysis::{Account, Experience};
use engine::base::{Error, Histogram, error, text};
use engine::redis::tools::clients::ClientSpec;
use engine::service::{Span, syncs::Attempt};
use engine::trace::HostId;
use engine::world::{World, plan::Plan, readings::Period, routine::Choice};
use lab::Chart;
use lab::course::{self, Course};
use scenario::Source;

/// Checks that the scenario has a client whose requests [`chart`] can draw.
pub(super) fn check_chart(plan: &Plan) -> Result<(), Error> {
    if plan.clients.iter().any(|client| matches!(client.spec, ClientSpec::App(_))) {
        return Ok(());
    }
    Err(error!("--svg: the scenario has no requests to draw", "--svg：场景中没有可以画出的请求")
        .with_help(text!(
            "add a [[client]] with `kind = \"app\"`",
            "请添加 `kind = \"app\"` 的 [[client]]"
        )))
}

/// Returns the requests over time as SVG.
pub(super) fn chart(
    w: &World,
    account: &Account,
    title: String,
    subtitle: String,
    source: &Source,
) -> Result<String, Error> {
    let course = Course::of(w).ok_or_else(|| {
        error!(
            "--svg: the run has ended before there were any requests to draw",
            "--svg：运行结束时还没有可以画出的请求"
        )
    })?;
    let experience = Experience::of(w, account);
    let plot = course::plot(&[(String::new(), &[course])], experience.has_notable_lag());
    let caption = experience.request_sentence(w).unwrap_or_default();
    Ok(Chart { title, subtitle, caption, plot }
        .svg_with_footer(&origin(w.seed, source).with_command()))
}

/// The requests of all applications. Times are in ms.
#[derive(Serialize)]
pub(super) struct RequestsJson {
    /// Reads and writes that got their reply, and from WAIT their confirmation.
    succeeded: u64,
    /// Requests that were refused, timed out or were dropped.
    failed: u64,
    /// How long the successful ones took; null if there were none.
    latency_ms: Option<QuantilesJson>,
    /// For how long the values of stale reads had been outdated; null if there were none.
    stale_age_ms: Option<QuantilesJson>,
    /// The length of each of the `periods`.
    period_ms: f64,
    /// The run over time.
    periods: Vec<PeriodJson>,
}

#[derive(Serialize)]
struct QuantilesJson {
    /// The median.
    median: f64,
    /// The 99th percentile.
    p99: f64,
    /// The maximum.
    max: f64,
}

#[derive(Serialize)]
struct PeriodJson {
    /// The requests that succeeded in it.
    succeeded: u64,
    /// The requests that failed in it.
    failed: u64,
    /// The greatest replication lag in it, as a time.
    lag_ms: f64,
    /// The lag in bytes.
    lag_bytes: u64,
}

/// How replicas kept up. Times are ms since the deployment was formed.
#[derive(Serialize)]
pub(super) struct ReplicationJson<'a> {
    /// The synchronisations that began.
    syncs: Vec<SyncJson<'a>>,
    /// The times in which a replica was out of sync.
    gaps: Vec<GapJson<'a>>,
    /// How often a replica was disconnected because of its output buffer.
    buffer_overflows: u64,
    /// The largest output buffer; null without an application, and for real servers.
    peak_buffer_bytes: Option<u64>,
}

#[derive(Serialize)]
struct SyncJson<'a> {
    /// The replica.
    replica: &'a str,
    /// When it began.
    at_ms: f64,
    /// Whether all data was sent.
    full: bool,
    /// Why: `no history`, `other history`, `backlog`, `output buffer`, `timeout`, `interrupted` or,
    /// on real servers, `unknown`; null for a partial one.
    cause: Option<&'static str>,
}

#[derive(Serialize)]
struct GapJson<'a> {
    /// The replica.
    replica: &'a str,
    /// When it started, or lost its link.
    from_ms: f64,
    /// When it was in sync again; null if it was not when the run ended.
    to_ms: Option<f64>,
}

/// What a selector such as `any 2 nodes` stood for.
#[derive(Serialize)]
pub(super) struct ChoiceJson<'a> {
    /// When, in ms since the deployment was formed.
    at_ms: f64,
    /// The selector.
    selector: String,
    /// The nodes and clients.
    hosts: Vec<&'a str>,
}

pub(super) fn requests_json(experience: &Experience) -> Option<RequestsJson> {
    let readings = experience.readings.as_ref()?;
    let mut periods = Vec::new();
    for &Period { succeeded, failed, lag, lag_bytes, .. } in &readings.periods {
        periods.push(PeriodJson { succeeded, failed, lag_ms: ms(lag), lag_bytes });
    }
    Some(RequestsJson {
        succeeded: experience.of_apps.succeeded(),
        failed: experience.of_apps.failed(),
        latency_ms: quantiles(&experience.latencies),
        stale_age_ms: quantiles(&experience.stale_ages),
        period_ms: ms(readings.period),
        periods,
    })
}

pub(super) fn replication_json<'a>(w: &'a World, experience: &Experience) -> ReplicationJson<'a> {
    let sync = |attempt: &Attempt| SyncJson {
        replica: w.names.host_name(attempt.replica),
        at_ms: since_formed(w, attempt.at),
        full: attempt.cause.is_some(),
        cause: attempt.cause.map(|cause| cause.name().en),
    };
    let gap = |&(replica, span): &(HostId, Span)| GapJson {
        replica: w.names.host_name(replica),
        from_ms: since_formed(w, span.from),
        to_ms: span.is_over.then(|| since_formed(w, span.to)),
    };
    ReplicationJson {
        syncs: experience.syncs.attempts.iter().map(sync).collect(),
        gaps: experience.syncs.gaps.iter().map(gap).collect(),
        buffer_overflows: experience.syncs.overflows,
        peak_buffer_bytes: experience.has_lag_readings.then(|| experience.peak_buffer()),
    }
}

pub(super) fn choices_json(w: &World) -> Vec<ChoiceJson<'_>> {
    let json = |choice: &Choice| ChoiceJson {
        at_ms: since_formed(w, choice.at),
        selector: choice.selector.to_string(),
        hosts: choice.hosts.iter().map(|&host| w.names.host_name(host)).collect(),
    };
    w.routines.choices.iter().map(json).collect()
}

fn quantiles(times: &Histogram) -> Option<QuantilesJson> {
    let at = |percent| times.percentile(percent).map(ms);
    Some(QuantilesJson { median: at(50)?, p99: at(99)?, max: ms(times.max()?) })
}
