//! Asks a rebuilt world the questions that the real deployment was asked, and compares the replies.
//!
//! Every difference counts, unless this file lists it as harmless.

use std::collections::BTreeSet;

use super::deployment::{Deployment, OWN_SETTINGS};
use super::lookup::{NodeLookup, ReplyOrigin};
use super::node::{ObservedNode, Presence};
use super::statements::{ReplyDifference, Statements, Texts, TopicNode};
use super::symptom::Symptom;
use crate::what_if::evidence::{Asked, Evidence, Fields, HELLO, RecordFlag, Witness};
use crate::what_if::evidence::{count_field, questions};
use engine::base::{Dur, Id as _};
use engine::redis_output::{NodeFlags, NodeLine, parse_info};
use engine::trace::HostId;
use engine::world::World;

/// The sections of INFO about the machine, its load and its data, which a rehearsal scales down.
/// A [`Symptom`] in them is compared.
const HARMLESS_SECTIONS: [&str; 7] =
    ["Server", "Clients", "Memory", "Stats", "CPU", "Errorstats", "Keyspace"];

/// Parts of the names of numbers that count, measure or date something.
const HARMLESS_NUMBERS: [&str; 19] = [
    "time",
    "second",
    "ping",
    "refresh",
    "hello",
    "epoch",
    "offset",
    "backlog",
    "buffer",
    "link-",
    "rdb_",
    "aof_",
    "current_",
    "fork",
    "stats",
    "total",
    "_nodes",
    "slaves",
    "sentinel_masters",
];

/// Parts of the names of other harmless fields.
const HARMLESS_FIELDS: [&str; 13] = [
    // Names and addresses. The node that they stand for is compared.
    "replid",
    "runid",
    "myid",
    "name",
    "master_host",
    "master_port",
    "voted-leader",
    // A sentinel's copy of a server's INFO. The server itself is asked.
    "role-reported",
    "master-",
    "slave-priority",
    "replica-announced",
    // Each rehearsal is run with current files, and with none.
    "save",
    // Sentinels without a majority try again and again.
    "failover-state",
];

/// For how long a question waits for a simulated process that is busy.
const MAX_BUSY_TIME: Dur = Dur::ms(500);

/// Returns the differences between the real replies and those of a world.
pub(super) fn differences(
    deployment: &Deployment,
    evidence: &Evidence,
    w: &World,
) -> Vec<ReplyDifference> {
    let mut world = w.clone();
    let real_names = NodeLookup::real(deployment, evidence);
    let mut differences = Vec::new();
    for (node, process) in deployment.nodes.iter().enumerate() {
        let Some(replies) = process.replies else { continue };
        let real = statements(deployment, node, &evidence.witnesses[replies], &real_names);
        let (witness, harmless) = ask(&mut world, deployment, node);
        let names = NodeLookup::simulated(&world, node, &witness);
        let simulated = statements(deployment, node, &witness, &names);
        differences.extend(real.compare(&simulated, node, &harmless));
    }
    differences
}

/// Returns the replies of a simulated process, and the fields of its harmless sections.
fn ask(w: &mut World, deployment: &Deployment, node: usize) -> (Witness, BTreeSet<String>) {
    let process = &deployment.nodes[node];
    let asked = match &deployment.group {
        None => Asked::ClusterNode,
        Some(group) if process.is_sentinel() => Asked::Sentinel(group),
        Some(_) => Asked::Server,
    };
    let slots = Vec::from_iter(deployment.doubts.slots.iter().map(|slot| slot.to_string()));
    let mut questions = questions(asked);
    if process.is_master() {
        questions.extend(slots.iter().map(|slot| vec!["cluster", "countkeysinslot", slot]));
    }
    let host = HostId::new(node);
    let mut transcript = String::new();
    let mut harmless = BTreeSet::new();
    for question in questions {
        wait_until_reading(w, host);
        let Some(reply) = w.ask(host, &question) else { break };
        let reply = String::from_utf8_lossy(&reply.to_raw()).replace('\r', "");
        if question == ["info"] {
            harmless.extend(fields_of_harmless_sections(&reply));
        }
        transcript += &format!("node:1> {}\n{reply}\n", question.join(" "));
    }
    // The reader of the real replies reads these too, so that both are normalised alike.
    let witnesses = Evidence::read("", &transcript).unwrap_or_default().witnesses;
    (witnesses.into_iter().next().unwrap_or_default(), harmless)
}

fn wait_until_reading(w: &mut World, host: HostId) {
    let end = w.now() + MAX_BUSY_TIME;
    while !w.hosts[host].is_reading(w.now()) && w.now() < end {
        w.run_for(Dur::ms(1));
    }
}

fn fields_of_harmless_sections(info: &str) -> Vec<String> {
    let mut names = Vec::new();
    for section in parse_info(info).unwrap_or_default() {
        if HARMLESS_SECTIONS.contains(&section.title.as_str()) {
            names.extend(section.fields.into_iter().map(|(name, _)| name));
        }
    }
    names
}

/// Returns what a process says, without what is harmless.
fn statements(
    deployment: &Deployment,
    speaker: usize,
    witness: &Witness,
    names: &NodeLookup,
) -> Statements {
    let mut all = Statements::default();
    if witness.has_replied() && witness.silence.is_none() {
        all.add(None, own_fields(deployment, speaker, &witness.fields, names));
        let symptom = Symptom::of(&witness.fields);
        all.add_reply_to_writes(symptom.map_or("OK", |symptom| symptom.code().unwrap_or("-")));
    }
    for line in witness.table.iter().flat_map(|table| &table.nodes) {
        if let Some(&subject) = names.ids.get(line.name.as_str())
            && deployment.nodes[subject.node].presence != Presence::Gone
        {
            all.add(Some(subject), line_fields(deployment, subject, line, names));
        }
    }
    for record in &witness.records {
        if let Some(&node) = record.address().and_then(|at| names.addresses.get(&at)) {
            all.add(
                Some(TopicNode { node, is_former: false }),
                record_fields(&deployment.nodes[node], record),
            );
        }
    }
    all
}

fn own_fields(
    deployment: &Deployment,
    speaker: usize,
    fields: &Fields,
    names: &NodeLookup,
) -> Texts {
    let node = &deployment.nodes[speaker];
    let mut kept = without_harmless(fields);
    kept.retain(|name, _| name != HELLO && name != "dir");
    kept.retain(|name, _| !OWN_SETTINGS.iter().any(|start| name.starts_with(start)));
    if node.faults.is_too_old {
        // The simulated replica is set not to take over, which spares simulating its age.
        kept.retain(|name, _| !name.ends_with("no-failover") && name != "slave_priority");
    }
    if let Some(address) = fields.master() {
        let master = names.addresses.get(&address).copied();
        // It takes a replica up to a minute to notice a silent master.
        if master.is_some_and(|master| !deployment.nodes[master].is_running()) {
            kept.remove("master_link_status");
        }
        // Only the full syncs that the master confirms are simulated.
        kept.remove("master_sync_in_progress");
        kept.insert("master_host".into(), master.map_or("?".into(), |m| deployment.names(&[m])));
    }
    for slot in deployment.doubts.slots.iter() {
        let name = count_field(slot);
        let has_keys = fields.count(&name) > Some(0);
        kept.remove(&name);
        // A real node may hide keys, so a simulated one may have some where it shows none.
        if has_keys || names.origin == ReplyOrigin::Simulated && node.is_master() {
            kept.insert(name, if has_keys { "1+" } else { "0" }.into());
        }
    }
    kept
}

fn line_fields(
    deployment: &Deployment,
    subject: TopicNode,
    line: &NodeLine,
    names: &NodeLookup,
) -> Texts {
    let node = &deployment.nodes[subject.node];
    let slots = super::cluster::slots_of(line).to_string();
    let mut fields = Texts::from([("slots".into(), slots)]);
    // A silent node without slots takes no part in elections.
    if line.slots.is_empty() && (subject.is_former || !node.is_running()) {
        return fields;
    }
    let flags = line.flags.to_string();
    let flags = if node.faults.is_too_old { flags.replace(",nofailover", "") } else { flags };
    fields.insert("flags".into(), flags);
    let master = line.master.and_then(|id| names.ids.get(id.as_str()));
    fields.insert("master".into(), master.map_or("-".into(), |m| deployment.names(&[m.node])));
    if line.flags.has(NodeFlags::MASTER) {
        let open = BTreeSet::from_iter(line.open.iter().map(|open| open.slot()));
        let open = Vec::from_iter(open.iter().map(u16::to_string));
        fields.insert("open slots".into(), open.join(" "));
    }
    fields
}

fn record_fields(subject: &ObservedNode, record: &Fields) -> Texts {
    let mut kept = without_harmless(record);
    kept.retain(|name, _| name != "ip" && name != "port");
    let flags = kept.remove("flags").unwrap_or_default();
    let mut flags = Vec::from_iter(flags.split(','));
    flags.retain(|word| match RecordFlag::parse(word) {
        Some(RecordFlag::Transient) => false,
        // Only the verdict on a silent master decides anything.
        Some(RecordFlag::Disconnected) => subject.is_running(),
        Some(RecordFlag::SubjectivelyDown) => {
            subject.is_running() || record.has(RecordFlag::Master)
        }
        _ => true,
    });
    kept.insert("flags".into(), flags.join(","));
    kept
}

fn without_harmless(fields: &Fields) -> Texts {
    let kept = fields.iter().filter(|(name, text)| !is_harmless(name, text));
    kept.map(|(name, text)| (name.into(), text.into())).collect()
}

fn is_harmless(name: &str, value: &str) -> bool {
    let has = |parts: &[&str]| parts.iter().any(|part| name.contains(part));
    let is_number = value.parse::<f64>().is_ok();
    // The lines `slave0` and `master0` repeat what the processes in them say themselves.
    let is_repeated = value.contains('=');
    let is_status = name.ends_with("_status");
    !is_status && (is_number && has(&HARMLESS_NUMBERS) || has(&HARMLESS_FIELDS) || is_repeated)
}
