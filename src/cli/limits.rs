//! Input and output limits. The book's Limits page is generated from this table.

use std::fmt::Write;

use super::export::length;
use crate::base::halt::MAX_DATA_BYTES;
use crate::check::recovery;
use crate::fidelity::recording;
use crate::files::{size, table};
use crate::import::compose;
use crate::keys::{groups::MAX_GROUP_BYTES, read::MAX_KEY_BYTES};
use crate::lab::experiment;
use crate::report::grouped;
use crate::resp::RequestLimits;
use crate::servers::loopback;
use crate::tui::{cast, html};
use crate::world::timeline;
use crate::{ingest, what_if, what_if::trouble};
use crate::{params, player, redis_output, scenario, serve};

/// The name of a limit, the maximum, and the effect of exceeding it.
type Limit = (&'static str, String, &'static str);

const REJECTED: &str = "rejected";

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
        for (what, most, beyond) in limits {
            let _ = writeln!(out, "| {what} | {most} | {beyond} |");
        }
    }
    out
}

fn input_limits() -> Vec<Limit> {
    vec![
        ("scenario file", size(scenario::MAX_BYTES), REJECTED),
        ("nodes of a scenario", grouped(scenario::MAX_NODES), REJECTED),
        ("clients of a scenario", grouped(scenario::MAX_CLIENTS), REJECTED),
        ("workers of all these clients", grouped(scenario::MAX_WORKERS), REJECTED),
        (
            "data that a scenario writes, estimated from its clients and DEBUG POPULATE",
            size(MAX_DATA_BYTES),
            REJECTED,
        ),
        (
            "data that the simulated masters hold during a run, without the copies on replicas",
            size(MAX_DATA_BYTES),
            "the command stops with an error",
        ),
        ("a time in a scenario, such as `end`", format!("{} days", scenario::MAX_DAYS), REJECTED),
        (
            "run without `end`, with all repeats and the synchronisations that it may wait for",
            format!("{} days", recovery::MAX_RUN_DAYS),
            REJECTED,
        ),
        ("declared `size` of one server's data", size(scenario::MAX_DECLARED_BYTES), REJECTED),
        (
            "bytes that one write of a `throughput` stands for",
            size(scenario::MAX_DECLARED_WRITE),
            REJECTED,
        ),
        ("steps of a scenario", grouped(scenario::MAX_STEPS), REJECTED),
        (
            "faults of all steps with roles, `for` or `times`",
            grouped(scenario::MAX_STEPS),
            REJECTED,
        ),
        ("redis.conf, sentinel.conf", size(params::MAX_CONF_BYTES as u64), REJECTED),
        (
            "CLUSTER NODES, INFO and other texts of Redis",
            size(redis_output::MAX_TEXT_BYTES as u64),
            REJECTED,
        ),
        ("lines of such a text", grouped(redis_output::MAX_TEXT_LINES), REJECTED),
        (
            "nodes of a cluster for double failures in `what-if`",
            grouped(what_if::survey::MOST_NODES),
            "only single failures are tried",
        ),
        (
            "processes for a forecast or a plan of `what-if`",
            grouped(trouble::MAX_REBUILT),
            "only the facts are printed",
        ),
        ("compose file for `new --from`", size(compose::MAX_BYTES), REJECTED),
        ("a file that it refers to", size(compose::MAX_BYTES), "counts as not found"),
        ("nesting of its YAML", format!("{} levels", compose::MAX_DEPTH), REJECTED),
        (
            "text that its aliases, variables and scripts expand to",
            size(compose::MAX_EXPANDED_BYTES),
            REJECTED,
        ),
        ("a key in a list of keys", size(MAX_KEY_BYTES as u64), "rejected, as in Redis"),
        ("a group of keys for `slot --groups`", size(MAX_GROUP_BYTES as u64), REJECTED),
        ("a row of a table of keys or hosts", size(table::MAX_ROW_BYTES as u64), REJECTED),
        ("cells of such a row", grouped(table::MAX_CELLS), REJECTED),
        ("requests of a recorded session", size(scenario::MAX_SESSION_BYTES), REJECTED),
        ("recording for `verify --compare`", size(recording::MAX_BYTES), REJECTED),
        ("log for `ingest`", size(ingest::MAX_LOG_BYTES), REJECTED),
        (
            "line of a log",
            size(ingest::MAX_LOG_LINE as u64),
            "skipped; a file that begins with such a line is rejected",
        ),
        (
            "log with the newest line first",
            size(ingest::MAX_TURNED_BYTES as u64),
            "rejected; reverse it with `tac`",
        ),
        (
            "events in the logs of one `ingest`",
            grouped(ingest::MAX_EVENTS),
            "rejected; select a time with `--from` and `--to`",
        ),
    ]
}

fn output_limits() -> Vec<Limit> {
    vec![
        (
            "run for `export --html`, `--svg` and `--cast`",
            format!("{} days", length::MAX_TIME.0 / 86_400_000_000),
            REJECTED,
        ),
        ("client commands in such a run", grouped(length::MAX_COMMANDS), REJECTED),
        ("page of `export --html`", size(html::MAX_PAGE as u64), "not written"),
        ("recording of `export --cast`", format!("{} frames", grouped(cast::MAX_FRAMES)), REJECTED),
        (
            "events of a run that the player lists one by one",
            grouped(timeline::MAX_DEBUG_FACTS),
            "later events of level debug, such as each write, are left out",
        ),
        (
            "deployment in which the player marks protected masters, and reviews a run",
            format!("{} nodes", player::MAX_RERUN_NODES),
            "no marks, and no review",
        ),
        ("connections to a served deployment", grouped(serve::MAX_CONNECTIONS), REJECTED),
        (
            "replies that a client of `serve` has not read, unless `client-output-buffer-limit` \
             sets a hard limit",
            size(serve::MAX_UNSENT),
            "the connection is closed",
        ),
        (
            "requests of such a client that wait for a blocked or paused node",
            size(RequestLimits::default().max_buffer as u64),
            "the connection is closed",
        ),
        (
            "requests that `serve` keeps for `save`",
            size(serve::MAX_RECORD),
            "the session can no longer be saved",
        ),
        ("points of the sweeps of `lab`", grouped(experiment::MAX_POINTS), REJECTED),
        (
            "wait for recovery in a trial of `lab` without `end`",
            format!(
                "detection, {0} failover attempts, {0} full synchronisations of `[data]` and {1} s",
                recovery::ATTEMPTS,
                recovery::GRACE.as_ms() / 1000
            ),
            "the trial [counts as not recovered](../lab.md#trials-that-do-not-recover)",
        ),
        ("processes of `verify`", grouped(loopback::MAX_PROCESSES), REJECTED),
    ]
}
