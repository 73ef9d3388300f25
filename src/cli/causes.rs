//! The causes of lost writes, and the faults behind a harm, in the JSON of `run` and `explain`.

use serde::Serialize;

use super::json::{ms, names, since_formed};
use crate::cli::progress::new_job;
use analysis::{
    Blame, Episode, Removal, Summary, ack_node, ack_period, describe_fault, loss_events, removal,
};
use engine::base::{halt, tr};
use engine::check::ledger::{LossGroup, LostData};
use engine::check::recovery::RunLength;
use engine::check::{Outcome, Script};
use engine::rerun::{Budget, OneByOne};
use engine::world::World;
use engine::world::journal::{Entry, FaultKind, Miss};
use support::counted;

/// Finds the faults of each outage and loss. After Ctrl-C, and for real servers, it reruns nothing.
pub(super) fn blame(outcome: &Outcome, script: &Script, length: RunLength, events: u64) -> Blame {
    let within = |mut budget| analysis::blame(outcome, script, length, &mut budget);
    let job = new_job(0, &tr!("reruns", "次重跑"));
    let can_rerun = !job.is_stopped() && !outcome.world.is_real();
    let events = if can_rerun { events } else { 0 };
    let found = halt::catch(|| within(Budget::new(events, &job)));
    job.bar.finish_and_clear();
    found.unwrap_or_else(|_| within(Budget::new(0, &OneByOne)))
}

/// A fault or a command that is behind a harm.
#[derive(Serialize)]
pub(super) struct FaultJson<'a> {
    /// `kill`, `power-loss`, `stop`, `empty-disk`, `pause`, `busy`, `cut`, `slow`, `fill-disk`,
    /// `slow-disk`, `error`, `clock-jump`, `copy` or `command`.
    kind: &'static str,
    /// Its node; null for the network and for redis-cli.
    node: Option<&'a str>,
    /// When it began.
    at_ms: f64,
    /// The `at` of the step that it comes from; null if it comes from none.
    step_at_ms: Option<f64>,
    /// Its name in reports.
    text: String,
}

impl FaultJson<'_> {
    pub fn all<'a, 'e>(
        w: &'a World,
        faults: impl IntoIterator<Item = &'e Entry>,
    ) -> Vec<FaultJson<'a>> {
        let json = |fault: &Entry| FaultJson {
            kind: kind_name(fault.kind),
            node: fault.node.map(|node| w.names.host_name(node)),
            at_ms: since_formed(w, fault.from),
            step_at_ms: fault.step.map(ms),
            text: describe_fault(w, fault),
        };
        faults.into_iter().map(json).collect()
    }
}

fn kind_name(kind: FaultKind) -> &'static str {
    match kind {
        FaultKind::Kill => "kill",
        FaultKind::PowerLoss => "power-loss",
        FaultKind::Shutdown => "stop",
        FaultKind::EmptyDisk => "empty-disk",
        FaultKind::Pause => "pause",
        FaultKind::SlowCommand => "busy",
        FaultKind::Cut => "cut",
        FaultKind::Delay => "slow",
        FaultKind::FullDisk => "fill-disk",
        FaultKind::SlowDisk => "slow-disk",
        FaultKind::Errors => "error",
        FaultKind::ClockJump => "clock-jump",
        FaultKind::FileChange => "copy",
        FaultKind::Command => "command",
    }
}

/// Writes that were lost in the same way. Times are ms since the deployment was formed.
#[derive(Serialize)]
pub(super) struct LossJson<'a> {
    /// Their number.
    writes: u64,
    /// The [cause](scenario.md#causes-of-lost-writes), as in `lost_by_cause`.
    cause: &'static str,
    /// The nodes that acknowledged them.
    acked_by: Vec<&'a str>,
    /// When the master that had them last acknowledged a write.
    last_ack_ms: f64,
    /// From when on the last of them was missing on the master of its slot.
    at_ms: f64,
    /// The event that removed the last copy; null if a node still has one, or if it is not known.
    removal: Option<RemovalJson<'a>>,
    /// The faults and commands that this loss [needs](run.md#causes).
    faults: Vec<FaultJson<'a>>,
    /// All of this in a few sentences.
    text: String,
}

#[derive(Serialize)]
struct RemovalJson<'a> {
    /// The node that had the last copy.
    node: &'a str,
    /// `full-sync`, or `stop` if its process ended.
    event: &'static str,
    /// When.
    at_ms: f64,
}

impl LossJson<'_> {
    /// Must be called in English.
    pub fn all<'a>(w: &'a World, summary: &Summary, blame: &Blame) -> Vec<LossJson<'a>> {
        let removal_json = |Removal { node, at, is_by_sync }| RemovalJson {
            node: w.names.host_name(node),
            event: if is_by_sync { "full-sync" } else { "stop" },
            at_ms: since_formed(w, at),
        };
        let json = |lost: &LossGroup| LossJson {
            writes: lost.count,
            cause: lost.loss.cause.name(),
            acked_by: names(w, &lost.loss.acked_by),
            last_ack_ms: since_formed(w, lost.loss.last_ack),
            at_ms: since_formed(w, lost.loss.at.max(lost.loss.last_ack)),
            removal: removal(w, lost.loss).map(removal_json),
            faults: FaultJson::all(w, blame.of(Episode::loss(w, lost))),
            text: loss_text(w, lost),
        };
        summary.losses.iter().filter(|lost| !lost.is_of_commands).map(json).collect()
    }
}

fn loss_text(w: &World, lost: &LossGroup) -> String {
    let writes = counted(lost.count, "lost write", "次写入丢失");
    let mut text =
        format!("{writes}, acknowledged by {} ({})", ack_node(w, lost), ack_period(w, lost));
    for (at, event) in loss_events(w, lost.loss) {
        let at = at.map(|at| format!(" ({})", analysis::since_formed(w, at).readable()));
        text += &format!("; {event}{}", at.unwrap_or_default());
    }
    text + "."
}

/// Declared data, or keys of commands, that a master lacked when it began to serve.
#[derive(Serialize)]
pub(super) struct LostDataJson<'a> {
    /// That master.
    node: &'a str,
    /// When it began to serve.
    at_ms: f64,
    /// The number of keys that are gone, or have an older value.
    keys: u64,
    /// Whether it had no data at all.
    wiped: bool,
}

impl LostDataJson<'_> {
    pub fn all<'a>(w: &'a World, summary: &Summary) -> Vec<LostDataJson<'a>> {
        let json = |lost: &LostData| LostDataJson {
            node: w.names.host_name(lost.master),
            at_ms: since_formed(w, lost.at),
            keys: lost.keys,
            wiped: lost.is_wiped,
        };
        summary.account.writes.lost_data.iter().map(json).collect()
    }
}

/// A fault or a command for a process that was not running, or a repair of what was not broken.
#[derive(Serialize)]
pub(super) struct MissJson<'a> {
    /// As in the faults of a loss, or `repair`.
    kind: &'static str,
    /// Its node; null for the network.
    node: Option<&'a str>,
    /// When it was due.
    at_ms: f64,
}

impl MissJson<'_> {
    pub fn all(w: &World) -> Vec<MissJson<'_>> {
        let json = |miss: &Miss| MissJson {
            kind: miss.kind.map_or("repair", kind_name),
            node: miss.node.map(|node| w.names.host_name(node)),
            at_ms: since_formed(w, miss.at),
        };
        w.journal.misses.iter().map(json).collect()
    }
}
