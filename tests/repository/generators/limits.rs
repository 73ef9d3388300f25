//! The page on the limits of inputs and outputs.

use std::fmt::Write;

use engine::base::halt::MAX_DATA_BYTES;
use engine::base::{Dur, wording::grouped};
use engine::check::recovery;
use engine::resp::RequestLimits;
use engine::world::time_travel;
use engine::{params, redis_output};
use support::size;

const DAY: Dur = Dur::secs(86_400);

/// A row of the page.
struct Limit {
    what: &'static str,
    maximum: String,
    /// What happens above the maximum.
    effect: &'static str,
}

impl Limit {
    /// Returns a limit above which the input is rejected.
    fn new(what: &'static str, maximum: String) -> Limit {
        Limit { what, maximum, effect: "rejected" }
    }

    fn with_effect(self, effect: &'static str) -> Limit {
        Limit { effect, ..self }
    }
}

/// Renders the book's Limits page.
pub fn reference_markdown() -> String {
    let mut out = String::from(
        "# Limits\n\nInput beyond these limits is rejected immediately, with an error that says \
         where and what is allowed. Below the\nlimits, time and memory grow linearly with the input, \
         except with many nodes, or with thousands of faults at once: see\n\
         [performance](../internals/performance.md#input-size). Missing features are listed \
         under\n[What is not simulated](../not-simulated.md).\n",
    );
    for (title, limits) in [("Input", input_limits()), ("Output", output_limits())] {
        let _ = write!(out, "\n## {title}\n\n| what | maximum | above it |\n| --- | --- | --- |\n");
        for Limit { what, maximum, effect } in limits {
            let _ = writeln!(out, "| {what} | {maximum} | {effect} |");
        }
    }
    out
}

fn input_limits() -> Vec<Limit> {
    vec![
        Limit::new("scenario file", size(scenario::MAX_BYTES)),
        Limit::new("nodes of a scenario", grouped(scenario::MAX_NODES)),
        Limit::new("clients of a scenario", grouped(scenario::MAX_CLIENTS)),
        Limit::new("workers of all these clients", grouped(scenario::MAX_WORKERS)),
        Limit::new(
            "data that a scenario writes, estimated from its clients and DEBUG POPULATE",
            size(MAX_DATA_BYTES),
        ),
        Limit::new(
            "data that the simulated masters hold during a run, without the copies on replicas",
            size(MAX_DATA_BYTES),
        )
        .with_effect("the command stops with an error"),
        Limit::new("a time in a scenario, such as `end`", format!("{} days", scenario::MAX_DAYS)),
        Limit::new(
            "run without `end`, with all repeats and the timeouts and synchronisations that it may wait for",
            format!("{} days", recovery::MAX_RUN_DAYS),
        ),
        Limit::new("declared `size` of one server's data", size(scenario::MAX_DECLARED_BYTES)),
        Limit::new(
            "bytes that one write of a `throughput` stands for",
            size(scenario::MAX_DECLARED_WRITE),
        ),
        Limit::new("steps of a scenario", grouped(scenario::MAX_STEPS)),
        Limit::new(
            "faults of all steps with roles, `for` or `times`",
            grouped(scenario::MAX_STEPS),
        ),
        Limit::new("redis.conf, sentinel.conf", size(params::MAX_CONF_BYTES as u64)),
        Limit::new(
            "CLUSTER NODES, INFO and other texts of Redis",
            size(redis_output::MAX_TEXT_BYTES as u64),
        ),
        Limit::new("lines of such a text", grouped(redis_output::MAX_TEXT_LINES)),
        Limit::new(
            "nodes of a cluster for double failures in `what-if`",
            grouped(operate::MOST_NODES),
        )
        .with_effect("only single failures are tried"),
        Limit::new(
            "processes for a forecast or a plan of `what-if`",
            grouped(operate::trouble::MAX_REBUILT),
        )
        .with_effect("only the facts are printed"),
        Limit::new("compose file for `new --from`", size(operate::compose::MAX_BYTES)),
        Limit::new("a file that it refers to", size(operate::compose::MAX_BYTES))
            .with_effect("counts as not found"),
        Limit::new("nesting of its YAML", format!("{} levels", operate::compose::MAX_DEPTH)),
        Limit::new(
            "text that its aliases, variables and scripts expand to",
            size(operate::compose::MAX_EXPANDED_BYTES),
        ),
        Limit::new("a key in a list of keys", size(keys::MAX_KEY_BYTES as u64))
            .with_effect("rejected, as in Redis"),
        Limit::new("keys for `bench`", size(slotscope::internal::MAX_TIMED_BYTES as u64)),
        Limit::new("file with replies to CLUSTER SLOT-STATS", size(keys::MAX_REPLY_BYTES)),
        Limit::new("a group of keys for `slot --groups`", size(keys::MAX_GROUP_BYTES as u64)),
        Limit::new("a row of a table of keys or hosts", size(support::table::MAX_ROW_BYTES as u64)),
        Limit::new("cells of such a row", grouped(support::table::MAX_CELLS)),
        Limit::new("requests of a recorded session", size(scenario::MAX_SESSION_BYTES)),
        Limit::new("recording for `verify --compare`", size(verify::MAX_BYTES)),
        Limit::new("log for `ingest`", size(operate::MAX_LOG_BYTES)),
        Limit::new("line of a log", size(operate::MAX_LOG_LINE as u64))
            .with_effect("skipped; a file that begins with such a line is rejected"),
        Limit::new("log with the newest line first", size(operate::MAX_TURNED_BYTES as u64))
            .with_effect("rejected; reverse it with `tac`"),
        Limit::new("restarts, syncs or lost connections in one log", grouped(operate::MAX_RECORDS))
            .with_effect("later ones are only in the timeline"),
        Limit::new("events in the logs of one `ingest`", grouped(operate::MAX_EVENTS))
            .with_effect("rejected; select a time with `--from` and `--to`"),
        Limit::new("request to `play --browser`", size(learn::MAX_BODY_BYTES)),
        Limit::new("headers of such a request", size(learn::MAX_HEAD_BYTES)),
        Limit::new("runs of `play --browser`, one or two for each tab", grouped(learn::MAX_RUNS)),
        Limit::new("connections to it", grouped(learn::MAX_CONNECTIONS))
            .with_effect("the connection is closed"),
    ]
}

fn output_limits() -> Vec<Limit> {
    vec![
        Limit::new(
            "run for `export --html`, `--svg` and `--cast`",
            format!("{} days", slotscope::internal::MAX_TIME.0 / DAY.0),
        ),
        Limit::new("client commands in such a run", grouped(slotscope::internal::MAX_COMMANDS)),
        Limit::new("page of `export --html`", size(learn::page::MAX_PAGE as u64))
            .with_effect("not written"),
        Limit::new(
            "recording of `export --cast`",
            format!("{} frames", grouped(learn::MAX_FRAMES)),
        ),
        Limit::new(
            "events of a run that the player lists one by one",
            grouped(time_travel::MAX_DEBUG_FACTS),
        )
        .with_effect("later events of level debug, such as each write, are left out"),
        Limit::new(
            "deployment in which the player marks protected masters, and reviews a run",
            format!("{} nodes", learn::MAX_RERUN_NODES),
        )
        .with_effect("no marks, and no review"),
        Limit::new(
            "deployment in which `export --html` marks protected masters throughout",
            format!("{} nodes", learn::MAX_NODES_WITH_MARKS),
        )
        .with_effect("marks only at the end of the recording"),
        Limit::new("connections to a served deployment", grouped(operate::MAX_CONNECTIONS)),
        Limit::new(
            "replies that a client of `serve` has not read, unless `client-output-buffer-limit` \
             sets a hard limit",
            size(operate::MAX_UNSENT),
        )
        .with_effect("the connection is closed"),
        Limit::new(
            "requests of such a client that wait for a blocked or paused node",
            size(RequestLimits::default().max_buffer as u64),
        )
        .with_effect("the connection is closed"),
        Limit::new("requests that `serve` keeps for `save`", size(operate::MAX_RECORD))
            .with_effect("the session can no longer be saved"),
        Limit::new("points of the sweeps of `lab`", grouped(lab::MAX_POINTS)),
        Limit::new(
            "wait for recovery in a trial of `lab` without `end`",
            format!(
                "detection, {0} failover attempts, {0} full synchronisations of `[data]` and {1} s",
                recovery::ATTEMPTS,
                recovery::GRACE.as_ms() / 1000
            ),
        )
        .with_effect("the trial [counts as not recovered](../lab.md#trials-that-do-not-recover)"),
        Limit::new("processes of `verify`", grouped(verify::MAX_PROCESSES)),
    ]
}
