//! What one record in a sentinel's replies says about a process.

use crate::what_if::evidence::{Evidence, Fields, RecordFlag, Role};
use engine::base::Dur;
use engine::redis::sentinel::max_link_down;

/// A sentinel pings once per second, so a process that has replied within this time runs.
const FRESH_MS: i64 = 2000;

pub(super) fn time(record: &Fields, name: &str) -> Dur {
    Dur::ms(record.number(name).unwrap_or(0).clamp(0, u32::MAX.into()) as u64)
}

/// Returns whether a sentinel gets replies from a process, even if they are errors.
pub(super) fn gets_replies(record: &Fields) -> bool {
    let is_down = record.has(RecordFlag::SubjectivelyDown) || record.has(RecordFlag::Disconnected);
    match record.number("last-ping-reply") {
        Some(ms) if is_down => ms < FRESH_MS && record.number("last-ping-sent") != Some(ms),
        _ => !is_down && record.number("last-ping-sent").is_none_or(|ms| ms < FRESH_MS),
    }
}

pub(super) fn is_rejected(record: &Fields) -> bool {
    gets_replies(record) && record.number("last-ok-ping-reply").is_some_and(|ms| ms > 2 * FRESH_MS)
}

/// Returns whether a replica lost its link too long before the sentinel saw the master down.
pub(super) fn is_too_old(replica: &Fields, master: &Fields) -> bool {
    let times = master.number("s-down-time").zip(master.number("down-after-milliseconds"));
    times.is_some_and(|(down, down_after)| {
        replica.number("master-link-down-time") > Some(max_link_down(down_after, down))
    })
}

/// Returns whether the process of a record says that it is a replica.
pub(super) fn is_replica(record: &Fields, evidence: &Evidence) -> bool {
    let own = evidence.witnesses.iter().find(|witness| witness.address == record.address());
    own.and_then(|witness| witness.fields.role()).or(record.role()) == Some(Role::Replica)
}

/// Returns whether a process replies to the sentinel, or at least still sends hello messages.
pub(crate) fn shows_life(record: &Fields) -> bool {
    let greets = record.number("last-hello-message").is_some_and(|ms| ms < 2 * FRESH_MS);
    gets_replies(record) || record.has(RecordFlag::SubjectivelyDown) && greets
}

/// Returns the fields of INFO that a sentinel's record repeats.
pub(super) fn info_in(record: &Fields) -> Fields {
    let mut fields = Fields::new();
    for (name, in_info) in [
        ("role-reported", "role"),
        ("master-host", "master_host"),
        ("master-port", "master_port"),
        ("slave-repl-offset", "slave_repl_offset"),
    ] {
        if let Some(value) = record.text(name) {
            fields.insert(in_info.into(), value.into());
        }
    }
    // Until it has seen the server as a replica, a sentinel knows nothing about a link.
    let has_seen_link = record.text("master-host") != Some("?");
    if let Some(is_up) = record.flag("master-link-status")
        && has_seen_link
    {
        fields.insert("master_link_status".into(), if is_up { "up" } else { "down" }.into());
    }
    fields
}
