//! Properties of the recording machine that can be derived from a recording.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::fidelity::compare::Exceptions;
use crate::fidelity::recording::{Recording, Trial};
use engine::base::{Quantiles, tr};

/// The longest gap between acknowledgements to the client that asks the sentinels for the master.
const RESOLVING_GAP: &str = "longest_ack_gap:w";
/// The same for all clients that are never isolated.
const GAPS: [&str; 2] = [RESOLVING_GAP, "longest_ack_gap:sticky"];
/// The same for the client that is isolated together with the old master and continues to write to
/// it.
const ISOLATED_GAP: &str = "longest_ack_gap:minority";
/// Gaps between acknowledgements longer than this, in ms, are attributed to the machine, because
/// clients write every 10 ms and reconnect about as fast.
const STALL: f64 = 60.0;
/// Minimum number of samples needed to estimate a distribution.
const MIN_SAMPLES: usize = 5;

/// Returns the metrics that are artefacts of the recording machine, each with an explanation. These
/// are the longest gaps between acknowledgements in trials where neither the fault nor the failover
/// explains the gap.
pub fn machines_own(recording: &Recording) -> Exceptions {
    let mut out = Exceptions::new();
    for variant in recording.variants() {
        let trials: Vec<&Trial> =
            recording.trials.iter().filter(|trial| trial.variant == variant).collect();
        let nobody_promoted = || trials.iter().all(|trial| value(trial, "switch_first").is_none());
        let (why, gaps) = match (recording.scenario.as_str(), variant) {
            ("T4", _) => (explain_manual_gaps(&trials), &GAPS[..]),
            ("T6", _) => (explain_unblocked_gaps(&trials, ISOLATED_GAP), &[ISOLATED_GAP][..]),
            ("T10", _) if nobody_promoted() => {
                (explain_unblocked_gaps(&trials, RESOLVING_GAP), &GAPS[..])
            }
            ("T2", "nomajority") | ("T5", _) | ("T7", "allprio0") => {
                (explain_early_gaps(&trials), &GAPS[..])
            }
            _ => continue,
        };
        for &metric in gaps {
            if trials.iter().any(|trial| value(trial, metric).is_some()) {
                out.insert((variant.to_owned(), metric.to_owned()), why.clone());
            }
        }
    }
    out
}

/// Returns the distribution of the time that a sentinel takes to save its state. When it votes, it
/// saves once between the log lines `+new-epoch` and `+vote-for-leader`. `None` if the recording
/// has too few votes.
///
/// redis: sentinel.c sentinelVoteLeader @7.0.15
pub fn save_times(recording: &Recording) -> Option<Quantiles> {
    let ms = recording.trials.iter().filter_map(save_times_in).flatten();
    quantiles(&Vec::from_iter(ms))
}

/// Returns the ms that each sentinel but the leader took to save its state in one trial.
fn save_times_in(trial: &Trial) -> Option<Vec<f64>> {
    let epochs: BTreeMap<String, f64> = parse(trial.other.get("new_epoch")?)?;
    let votes: BTreeMap<String, f64> = parse(trial.other.get("vote")?)?;
    let leader: String = parse(trial.other.get("leader")?)?;
    let voters = votes.iter().filter(|(sentinel, _)| **sentinel != leader);
    let ms = voters.filter_map(|(sentinel, vote)| Some(vote - epochs.get(sentinel)?));
    Some(ms.filter(|ms| *ms >= 0.0).collect())
}

/// Returns the distribution of the time from the start of a server to its log line
/// `Server initialized`. `None` if the recording has too few restarts.
pub fn startup_times(recording: &Recording) -> Option<Quantiles> {
    quantiles(&Vec::from_iter(recording.trials.iter().filter_map(startup_time_in)))
}

fn startup_time_in(trial: &Trial) -> Option<f64> {
    let marks: BTreeMap<String, f64> = parse(trial.marks.as_ref()?)?;
    let start = *marks.get("restart")?;
    let lines: Vec<RecordedLine> = parse(trial.events.as_ref()?)?;
    let initialized = lines.iter().find(|line| {
        line.ms >= start - 1.0 && line.node == "m1" && line.text == "Server initialized"
    })?;
    Some(initialized.ms - start)
}

fn parse<T: DeserializeOwned>(json: &RawValue) -> Option<T> {
    serde_json::from_str(json.get()).ok()
}

/// A log line in a recording, which stores it as a list of these fields.
#[derive(serde::Deserialize)]
struct RecordedLine {
    ms: f64,
    node: String,
    _level: String,
    text: String,
}

/// Returns the quantiles of the intervals between log lines. Log timestamps have 1 ms resolution,
/// so ties are spread evenly over 1 ms.
fn quantiles(ms: &[f64]) -> Option<Quantiles> {
    if ms.len() < MIN_SAMPLES {
        return None;
    }
    let mut ms = lab::sorted(ms);
    for equal in ms.chunk_by_mut(|a, b| a.round() == b.round()) {
        let count = equal.len() as f64;
        for (i, time) in equal.iter_mut().enumerate() {
            *time = time.round() - 0.5 + (i as f64 + 0.5) / count;
        }
    }
    let at = |q| (lab::quantile(&ms, q).unwrap_or_default().max(0.05) * 1000.0) as u64;
    Some(Quantiles::new(at(0.0), at(0.5), at(0.9), at(0.99), at(1.0)))
}

fn value(trial: &Trial, metric: &str) -> Option<f64> {
    trial.metrics.get(metric).copied().flatten()
}

fn gaps<'a>(trials: &'a [&'a Trial]) -> impl Iterator<Item = f64> + 'a {
    trials.iter().flat_map(|trial| GAPS.into_iter().filter_map(|metric| value(trial, metric)))
}

fn have_all_clients_stalled(trial: &Trial) -> bool {
    GAPS.iter().all(|metric| value(trial, metric).is_some_and(|gap| gap > STALL))
}

/// Explains the gaps in a manual failover. The old master accepts writes until it becomes a
/// replica, and then its clients only have to reconnect. So only the recording machine can have
/// caused long gaps.
fn explain_manual_gaps(trials: &[&Trial]) -> String {
    let most = gaps(trials).fold(0.0, f64::max);
    let stalled = trials.iter().filter(|trial| have_all_clients_stalled(trial)).count();
    tr!(
        "caused by the recording machine. A manual failover stops these clients only until they \
         reconnect, but in {} of {} recorded trials, both had a gap of more than {STALL} ms, up \
         to {most:.0} ms",
        "由录制所用的机器造成。手动故障转移只会让这些客户端停到重连为止，但录制的试验中有 {} \
         次（共 {} 次）两个客户端都中断了 {STALL} ms 以上，最长 {most:.0} ms",
        stalled,
        trials.len()
    )
}

/// Explains the write gaps of a client that is never blocked, either because it is isolated along
/// with the old master or because no failover occurs. Such gaps can only be caused by the recording
/// machine.
fn explain_unblocked_gaps(trials: &[&Trial], metric: &str) -> String {
    let gaps = trials.iter().filter_map(|trial| value(trial, metric));
    let least = gaps.fold(f64::INFINITY, f64::min);
    tr!(
        "caused by the recording machine. In some of these trials, nothing stops this client, \
         which writes every 10 ms, but the shortest recorded gap is {least:.0} ms",
        "由录制所用的机器造成。这个客户端每 10 ms 写入一次，在部分试验中不受任何影响，\
         但录制到的最短中断也有 {least:.0} ms"
    )
}

/// Explains the gaps in trials without a failover. No write is acknowledged after the fault, so all
/// gaps come before it, and only the recording machine can have caused them.
fn explain_early_gaps(trials: &[&Trial]) -> String {
    let least = gaps(trials).fold(f64::INFINITY, f64::min);
    let most = gaps(trials).fold(0.0, f64::max);
    tr!(
        "caused by the recording machine. All acknowledgements come before the fault, when \
         nothing stops a client that writes every 10 ms, but the recorded gaps are {least:.0} to \
         {most:.0} ms",
        "由录制所用的机器造成。所有确认都在故障之前，那时每 10 ms 写入一次的客户端不受任何影响，\
         但录制到的中断有 {least:.0} 到 {most:.0} ms"
    )
}
