//! CLUSTER MIGRATESLOTS, GETSLOTMIGRATIONS and CANCELSLOTMIGRATIONS, and the internal SYNCSLOTS
//! command.

use super::{Bytes, Command, Cx, Job, JobRole, JobState, NodeId, Ranges, SLOTS_TAG, Server, Value};
use crate::base::Hex;
use crate::redis::server::command::{Caller, NoReply, Reply};
use crate::redis::server::commands::cluster::{BAD_SLOT, parse_slot};
use crate::redis::server::commands::{SYNTAX, client::describe_client, error, refuse};
use crate::redis::{ReplId, bus::node::ME, registry::NodeName, repl::random_replid};
use crate::resp::integer;

/// Returns an error if a migration cannot be started right now.
///
/// valkey: validateSlotMigrationCanStartOrReply @9.1
fn check_start(server: &Server) -> Result<(), Value> {
    let Some(bus) = &server.bus else { return Ok(()) };
    if !bus.me().is_master() {
        return Err(error("Slot migration can only be used on primary nodes."));
    }
    if !bus.importing_from.is_empty() {
        return Err(error("Slots are being manually imported"));
    }
    if !bus.migrating_to.is_empty() {
        return Err(error("Slots are being manually migrated"));
    }
    Ok(())
}

/// Parses slot ranges up to the first non-numeric argument. Returns the ranges, their owner and
/// that argument's index.
///
/// valkey: parseSlotRangesOrReply @9.1
fn parse_ranges(
    server: &Server,
    args: &[Bytes],
    from: usize,
) -> Result<(Ranges, NodeId, usize), Value> {
    let invalid = |text: String| Err(error(&text));
    let mut list = Vec::<(u16, u16)>::new();
    let mut owner = NodeId::NONE;
    let mut at = from;
    while args.get(at).is_some_and(|word| integer(word).is_some()) {
        let Some(first) = parse_slot(&args[at]) else { return invalid(BAD_SLOT.into()) };
        let Some(word) = args.get(at + 1) else {
            return invalid("No end slot for final slot range".into());
        };
        let Some(last) = parse_slot(word) else { return invalid(BAD_SLOT.into()) };
        if first > last {
            return invalid(format!(
                "Start slot number {first} is greater than end slot number {last}."
            ));
        }
        for slot in first..=last {
            match server.bus.as_ref().and_then(|bus| bus.owners.get(slot)) {
                None => return invalid(format!("Slot {slot} has no node served.")),
                Some(node) if owner.is_some() && node != owner => {
                    return invalid("Requested slots span multiple shards".into());
                }
                Some(node) => owner = node,
            }
        }
        if let Some((a, b)) = list.iter().find(|&&(a, b)| last >= a && first <= b) {
            return invalid(format!(
                "Slot range {first}-{last} overlaps with previous range {a}-{b}."
            ));
        }
        list.push((first, last));
        at += 2;
    }
    if list.is_empty() {
        invalid("No slot ranges specified".into())
    } else {
        Ok((Ranges::new(list), owner, at))
    }
}

/// CLUSTER MIGRATESLOTS SLOTSRANGE first last [first last ...] NODE id [SLOTSRANGE ...]
///
/// valkey: clusterCommandMigrateSlots @9.1
pub fn migrateslots(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    check_start(server)?;
    let me = server.bus.as_ref().ok_or(NoReply)?.me().id;
    let is =
        |at: usize, word: &[u8]| args.get(at).is_some_and(|arg| arg.eq_ignore_ascii_case(word));
    let mut new = Vec::<Job>::new();
    let mut at = 2;
    while at < args.len() {
        if !is(at, b"slotsrange") {
            return refuse(SYNTAX);
        }
        let (ranges, owner, next) = parse_ranges(server, args, at + 1)?;
        if owner != me {
            return refuse("Slots are not served by this node.");
        }
        let exports = |slot: &u16| {
            let mut jobs = server.slot_migrations.jobs.iter();
            jobs.any(|job| {
                job.is_export && !job.state.is_finished() && job.ranges.slots.contains(*slot)
            })
        };
        if let Some(slot) = ranges.slots.iter().find(exports) {
            return refuse(format!("I am already migrating slot {slot}."));
        }
        if new.iter().any(|job| job.ranges.overlaps(&ranges)) {
            return refuse("Slot ranges in migrations overlap");
        }
        if !is(next, b"node") || next + 1 >= args.len() {
            return refuse(SYNTAX);
        }
        let word = String::from_utf8_lossy(&args[next + 1]).into_owned();
        if word.len() != 40 {
            return refuse(format!("Invalid node name: {word}"));
        }
        let known = NodeName::from_hex(&word).and_then(|name| cx.names.find_node(name));
        let row = known.and_then(|id| server.bus.as_ref()?.find(id));
        let Some(row) = row else { return refuse(format!("Unknown node name: {word}")) };
        if row == ME {
            return refuse("Target node can not be this node.");
        }
        let target = server.bus.as_ref().ok_or(NoReply)?.row(row).id;
        let name = random_replid(&mut server.random);
        new.push(Job::new(cx, name, ranges, JobRole::Export { source: me, target }));
        at = next + 2;
    }
    let by = describe_client(server, cx, caller);
    // Start the migrations in reverse order, but keep the job list in request order.
    for job in new.into_iter().rev() {
        let what = "Slot migration initiated through CLUSTER MIGRATESLOTS command";
        notice!(cx, "{what}: {} (user request from '{by}')", job.description);
        server.slot_migrations.jobs.insert(0, job);
        server.slot_migrations.in_progress = true;
        server.start_export(cx, 0);
    }
    Ok(Value::ok())
}

pub fn getslotmigrations(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    Ok(Value::Array(server.slot_migrations.jobs.iter().map(|job| job.status(cx)).collect()))
}

/// valkey: clusterCommandCancelSlotMigrations @9.1
pub fn cancelslotmigrations(
    server: &mut Server,
    cx: &mut Cx<'_>,
    caller: Caller,
    _: &Command,
) -> Reply {
    let exports = |job: &Job| job.is_export && job.state.is_in_progress();
    if !server.slot_migrations.jobs.iter().any(exports) {
        return refuse("No migrations ongoing");
    }
    for i in 0..server.slot_migrations.jobs.len() {
        if exports(&server.slot_migrations.jobs[i]) {
            server.finish_job(cx, i, JobState::Cancelled, None);
        }
    }
    let by = describe_client(server, cx, caller);
    notice!(cx, "Canceled all in progress slot migrations (user request from '{by}')");
    Ok(Value::ok())
}

/// Handles CLUSTER SYNCSLOTS from an ordinary client, from the master, or from a node that is
/// setting up a migration.
///
/// valkey: clusterCommandSyncSlots @9.1
pub fn syncslots(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let word = String::from_utf8_lossy(&args[2]).to_ascii_uppercase();
    match word.as_str() {
        "ESTABLISH" => establish(server, cx, caller, args),
        "FINISH" => finish(server, cx, args),
        "CAPA" => Err(NoReply),
        "SNAPSHOT-EOF" | "REQUEST-PAUSE" | "PAUSED" | "REQUEST-FAILOVER" | "FAILOVER-GRANTED"
        | "ACK" => refuse(format!(
            "CLUSTER SYNCSLOTS {word} should only be used by slot migration clients"
        )),
        _ => refuse(SYNTAX),
    }
}

/// Returns the argument after index `at`, or `None` if it is not 40 hex digits.
fn name_after(args: &Command, at: usize) -> Option<NodeName> {
    args.get(at + 1).and_then(|word| NodeName::from_hex(std::str::from_utf8(word).ok()?))
}

/// SOURCE id NAME name SLOTSRANGE first last ..., in any order.
///
/// valkey: clusterCommandSyncSlotsEstablish @9.1
fn establish(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    if !caller.is_master {
        check_start(server)?;
    }
    let me = server.bus.as_ref().ok_or(NoReply)?.me().id;
    let mut source = None;
    let mut name = None::<ReplId>;
    let mut found = None;
    let mut at = 3;
    while at < args.len() {
        match args[at].to_ascii_lowercase().as_slice() {
            b"source" if source.is_none() => {
                let Some(id) = name_after(args, at) else { return refuse(SYNTAX) };
                let node = cx
                    .names
                    .find_node(id)
                    .filter(|&id| server.bus.as_ref().is_some_and(|b| b.find(id).is_some()));
                let Some(node) = node.or(caller.is_master.then_some(NodeId::NONE)) else {
                    return refuse("Target node does not know the source node");
                };
                if node == me {
                    return refuse("Source node is target node itself");
                }
                source = Some(node);
                at += 2;
            }
            b"name" if name.is_none() => {
                let Some(id) = name_after(args, at) else { return refuse(SYNTAX) };
                name = Some(id.0);
                at += 2;
            }
            b"slotsrange" if found.is_none() => {
                let (ranges, owner, next) = parse_ranges(server, args, at + 1)?;
                let arriving = server.db.importing_slots();
                if ranges.slots.iter().any(|slot| arriving.contains(slot)) {
                    return refuse(
                        "Slot is already being imported on the target by a different migration",
                    );
                }
                found = Some((ranges, owner));
                at = next;
            }
            _ => return refuse(SYNTAX),
        }
    }
    let (Some(source), Some(name), Some((ranges, owner))) = (source, name, found) else {
        return refuse(SYNTAX);
    };
    if caller.is_master {
        server.track_import(cx, name, ranges);
        return Err(NoReply);
    }
    if source != owner {
        return refuse("Target node does not agree about current slot ownership");
    }
    let mut job = Job::new(cx, name, ranges, JobRole::Import { source, target: me });
    job.conn = caller.conn;
    cx.tag(caller.conn, SLOTS_TAG);
    server.add_import(cx, job);
    server.repl.feed_without_db(args.clone());
    Ok(Value::ok())
}

/// STATE state NAME name [MESSAGE text], sent by a master to its replicas when an import ends.
///
/// valkey: clusterCommandSyncSlotsFinish @9.1
fn finish(server: &mut Server, cx: &mut Cx<'_>, args: &Command) -> Reply {
    let after = |word: &[u8]| {
        args[3..]
            .chunks_exact(2)
            .find(|pair| pair[0].eq_ignore_ascii_case(word))
            .map(|pair| pair[1].clone())
    };
    let (Some(state), Some(name)) = (after(b"state"), after(b"name")) else {
        return refuse(SYNTAX);
    };
    let job = server
        .slot_migrations
        .jobs
        .iter()
        .position(|job| *Hex(&job.name).to_string().as_bytes() == *name);
    let Some(i) = job else { return refuse("No such slot migration job") };
    let state = match state.to_ascii_lowercase().as_slice() {
        b"success" => JobState::Success,
        b"failed" => JobState::Failed,
        _ => return refuse(SYNTAX),
    };
    let message = after(b"message").map(|text| String::from_utf8_lossy(&text).into_owned());
    server.finish_job(cx, i, state, message.as_deref());
    Ok(Value::ok())
}
