//! Extracts the time of each synchronisation step from the logs and the network traffic.

use std::collections::BTreeMap;

use engine::trace::{Fact, HostId, log};
use engine::world::World;
use lab::round1;

/// The recorder's name for each step, paired with text that identifies the step's log line.
pub type Steps = [(&'static str, &'static str)];

pub const REPLICA: &Steps = &[
    ("connecting", "Connecting to MASTER"),
    ("sync_started", "MASTER <-> REPLICA sync started"),
    ("connected", "Non blocking connect for SYNC fired"),
    ("ping_reply", "Master replied to PING"),
    ("psync_try", "Trying a partial resynchronization"),
    ("psync_no_cache", "Partial resynchronization not possible (no cached master)"),
    ("full_resync", "Full resync from master"),
    ("receiving", "MASTER <-> REPLICA sync: receiving"),
    ("flushing", "Flushing old data"),
    ("loading", "Loading DB in memory"),
    ("finished", "sync: Finished with success"),
    ("psync_ok", "Successful partial resynchronization with master"),
    ("timeout", "MASTER timeout: no data nor PING"),
    ("connect_timeout", "Timeout connecting to the MASTER"),
    ("lost", "Connection with master lost"),
    ("reconnecting", "Reconnecting to MASTER"),
];

pub const MASTER: &Steps = &[
    ("bgsave_start", "Starting BGSAVE for SYNC"),
    ("bgsave_done", "Background saving terminated with success"),
    ("transfer_done", "Background RDB transfer terminated with success"),
    ("succeeded", "Synchronization with replica"),
    ("partial_accepted", "Partial resynchronization request from"),
    ("partial_refused", "Unable to partial resync with replica"),
    ("replica_timeout", "Disconnecting timedout replica"),
    ("replica_lost", "Connection with replica"),
];

/// Returns when each step was first logged, in ms since the wall-clock time `t0`. Ignores lines
/// from more than 2 ms before `t0`.
pub fn logged(w: &World, host: HostId, steps: &Steps, t0: f64) -> BTreeMap<&'static str, f64> {
    let mut out = BTreeMap::new();
    for (_, line) in log::all(&w.trace.events, &w.names).filter(|(e, _)| e.host == host) {
        let at = (line.clock / 1000) as f64;
        for (name, text) in steps {
            if at >= t0 - 2.0 && line.text.contains(text) {
                out.entry(*name).or_insert(round1(at - t0));
            }
        }
    }
    out
}

/// Returns when each kind of message between a replica and its master was first sent after `since`,
/// in wall-clock ms.
pub fn wire(w: &World, master: HostId, replica: HostId, since: f64) -> BTreeMap<&'static str, f64> {
    let mut out = BTreeMap::new();
    for event in &w.trace.events {
        let at = (w.plan.epoch_us + event.at.0) as f64 / 1000.0;
        if at < since {
            continue;
        }
        let names = if event.host == replica {
            sent_by_replica(&event.fact)
        } else if event.host == master {
            seen_at_master(&event.fact, w, replica)
        } else {
            continue;
        };
        for &name in names {
            out.entry(name).or_insert(at);
        }
    }
    out
}

/// Returns the recorder's names for the messages that a replica sends along with a fact.
fn sent_by_replica(fact: &Fact) -> &'static [&'static str] {
    match fact {
        Fact::SyncStarted => &["SYN"],
        Fact::SyncConnected => &["PING"],
        Fact::MasterPonged => &["REPLCONF_port", "REPLCONF_capa"],
        Fact::PsyncNoCache | Fact::PsyncTry { .. } => &["PSYNC"],
        _ => &[],
    }
}

/// Returns the recorder's names for the messages that a master exchanges along with a fact.
fn seen_at_master(fact: &Fact, w: &World, replica: HostId) -> &'static [&'static str] {
    match fact {
        Fact::BgsaveStarted { .. } => &["FULLRESYNC"],
        Fact::ReplicaPartial { .. } => &["CONTINUE"],
        Fact::ReplicaLost { .. } => &["fin"],
        Fact::CommandRead { from, text } if *from == w.hosts[replica].ip => match &**text {
            "PING" => &["PONG"],
            text if text.starts_with("REPLCONF ACK") => &["first_ACK"],
            _ => &[],
        },
        _ => &[],
    }
}
