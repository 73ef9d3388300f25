//! Reads the state of one server or sentinel, from its own replies and the sentinels' records.

use std::sync::Arc;

use super::record::{gets_replies, info_in, is_rejected, is_too_old, shows_life, time};
use super::roster::{MASTER, SentinelReplies, SentinelRoster};
use super::{MAX_SETTING, PASSWORD};
use crate::what_if::evidence::{Address, Fields, RecordFlag, Witness};
use crate::what_if::trouble::Assumptions;
use crate::what_if::trouble::node::{ObservedNode, PORT, Presence, ServedKeys, ip};
use engine::base::{Dur, tr};
use engine::params::{Config, MonitorConf, ReplicaOf, SENTINEL_PORT, SentinelConf};
use slot::{SLOTS, SlotSet};

pub(super) fn node(
    process: usize,
    roster: &SentinelRoster<'_>,
    assumed: &Assumptions,
) -> ObservedNode {
    let mut node = ObservedNode::new(process, roster.addresses[process].as_ref(), assumed.version);
    // The replies of the process itself override what the sentinels say about it.
    apply_records(&mut node, process, roster);
    let own = roster.replies().find(|&(sentinel, _)| sentinel == process).map(|(_, view)| view);
    for witness in &roster.evidence.witnesses {
        let is_there = witness.address.is_some() && witness.address == roster.addresses[process];
        if is_there || own.is_some_and(|view| std::ptr::eq(view.witness, witness)) {
            node.apply_replies(witness, roster.evidence);
        }
    }
    if roster.is_sentinel(process) {
        make_sentinel(
            &mut node,
            process - roster.server_count,
            own.unwrap_or(roster.oldest_view()).master,
        );
        node.named_master = own.and_then(|view| view.master.address());
        node.faults.is_rejecting = own.is_some_and(SentinelReplies::is_rejected_by_all);
        node.may_be_server = own.is_none() && roster.records(process).next().is_none();
    } else {
        add_role(&mut node, process, roster);
        add_faults(&mut node, process, roster);
        configure_server(&mut node, process, roster);
    }
    node
}

fn apply_records(node: &mut ObservedNode, process: usize, roster: &SentinelRoster<'_>) {
    let records = || roster.records(process).map(|(_, record)| record);
    if records().next().is_some() && !records().any(shows_life) {
        node.presence = Presence::Silent;
    }
    let newest =
        records().filter(|record| gets_replies(record)).min_by_key(|r| r.number("info-refresh"));
    node.fields = newest.map(info_in).unwrap_or_default();
    node.peer_view.is_connected = records().any(gets_replies);
    let flags = [(RecordFlag::ObjectivelyDown, "o_down"), (RecordFlag::SubjectivelyDown, "s_down")];
    let gravest = flags.into_iter().find(|&(flag, _)| records().any(|record| record.has(flag)));
    node.peer_view.flag = gravest.map(|(_, word)| word);
    let silence = records().map(|record| time(record, "last-ok-ping-reply")).min();
    node.peer_view.silent_for = silence.filter(|&silence| silence >= Dur::secs(1));
}

fn add_role(node: &mut ObservedNode, process: usize, roster: &SentinelRoster<'_>) {
    let records = || roster.records(process).map(|(_, record)| record);
    if node.is_running() && node.field("role").is_none() && records().next().is_none() {
        // It is only known because a master lists it, or because a replica follows it.
        let mut listed = roster.evidence.witnesses.iter().flat_map(Witness::connected_replicas);
        let is_listed = listed.any(|at| Some(at) == roster.addresses[process]);
        node.fields.insert("role".into(), if is_listed { "slave" } else { "master" }.into());
    }
    let is_named = |view: &SentinelReplies<'_>| view.master.address() == roster.addresses[process];
    if roster.views.iter().any(is_named) {
        node.claims = SlotSet::from_range(0..=SLOTS - 1);
    }
    node.peer_view.is_marked_down = records().any(|record| record.has(RecordFlag::ObjectivelyDown));
    node.peer_view.unheard = records().map(|record| time(record, "last-ping-reply")).min();
    node.peer_view.was_following =
        records().any(|record| record.master() == roster.addresses[MASTER]);
    if process == MASTER {
        node.served = ServedKeys::Tagged("key".into());
    } else {
        node.master = Some(MASTER);
    }
}

fn add_faults(node: &mut ObservedNode, process: usize, roster: &SentinelRoster<'_>) {
    let records = || roster.records(process).map(|(_, record)| record);
    // A paused server blocks each sentinel at its next hello message, and with it its PINGs.
    let waits = |record: &Fields| !gets_replies(record) && !record.has(RecordFlag::Disconnected);
    node.faults.may_be_paused = node.field("paused_actions").is_none()
        && node.number("blocked_clients") > Some(0)
        && records().next().is_some()
        && records().all(waits);
    let is_in_trouble = node.has_disk_error() || node.error.is_some();
    let is_explained =
        is_in_trouble || roster.views.iter().all(SentinelReplies::is_rejected_by_all);
    node.faults.is_rejecting =
        records().next().is_some() && records().all(is_rejected) && !is_explained;
    node.faults.is_too_old = process != MASTER
        && node.is_running()
        && roster.views.iter().any(|view| finds_too_old(view, roster.addresses[process].as_ref()));
}

/// Returns whether a sentinel would not promote the replica at an address, because of its age.
fn finds_too_old(view: &SentinelReplies<'_>, replica: Option<&Address>) -> bool {
    let mut records = view.witness.records.iter();
    let record = records.find(|record| record.address().as_ref() == replica);
    record.is_some_and(|record| is_too_old(record, view.master))
}

fn configure_server(node: &mut ObservedNode, process: usize, roster: &SentinelRoster<'_>) {
    let listed = roster.records(process).find_map(|(_, record)| record.number("slave-priority"));
    let priority = node.number("slave_priority").or(listed);
    let is_announced = node.fields.flag("replica_announced") != Some(false);
    let conf = node.conf();
    conf.replica_announced = is_announced;
    conf.requirepass = PASSWORD.into();
    conf.masterauth = PASSWORD.into();
    conf.replica_priority =
        priority.and_then(|p| p.try_into().ok()).unwrap_or(conf.replica_priority);
    conf.replicaof =
        (process != MASTER).then(|| ReplicaOf { host: ip(0, MASTER).to_string(), port: PORT });
}

fn make_sentinel(node: &mut ObservedNode, position: usize, master: &Fields) {
    let name = master.text("name").unwrap_or_default().to_string();
    let quorum = master.number("quorum").unwrap_or(1).max(1);
    let mut monitor = MonitorConf::new(name, ip(0, MASTER).to_string(), PORT, quorum);
    for (field, setting) in [
        ("down-after-milliseconds", &mut monitor.down_after_ms),
        ("failover-timeout", &mut monitor.failover_timeout_ms),
        ("parallel-syncs", &mut monitor.parallel_syncs),
    ] {
        *setting = master.number(field).unwrap_or(*setting).clamp(1, MAX_SETTING);
    }
    monitor.auth_pass = Some(PASSWORD.into());
    let mut conf = Config::default();
    conf.port = SENTINEL_PORT;
    node.spec.conf = Arc::new(conf);
    node.spec.name = format!("s{}", position + 1);
    node.spec.ip = ip(1, position);
    node.spec.sentinel =
        Some(Arc::new(SentinelConf { masters: vec![monitor], ..Default::default() }));
    if node.contact.address.is_none() {
        node.contact.name = tr!("the sentinel that was asked", "被询问的哨兵");
    }
}
