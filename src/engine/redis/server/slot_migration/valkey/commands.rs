//! CLUSTER MIGRATESLOTS, GETSLOTMIGRATIONS and CANCELSLOTMIGRATIONS, and the internal SYNCSLOTS
//! command.

use super::{Bytes, Command, Cx, Job, JobRole, JobState, NodeId, Ranges, SLOTS_TAG, Server, Value};
use crate::base::Hex;
use crate::redis::server::command::{Caller, NoReply, NoResult, Reply};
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

/// Parses slot ranges up to the first non-numeric argument, and removes them from `rest`. Returns
/// the ranges and their owner.
///
/// valkey: parseSlotRangesOrReply @9.1
fn parse_ranges(server: &Server, rest: &mut &[Bytes]) -> Result<(Ranges, NodeId), Value> {
    let mut list = Vec::<(u16, u16)>::new();
    let mut owner = NodeId::NONE;
    while let [first, more @ ..] = *rest
        && integer(first).is_some()
    {
        let first = parse_slot(first).ok_or_else(|| error(BAD_SLOT))?;
        let [last, more @ ..] = more else { return Err(error("No end slot for final slot range")) };
        let last = parse_slot(last).ok_or_else(|| error(BAD_SLOT))?;
        if first > last {
            let why = format!("Start slot number {first} is greater than end slot number {last}.");
            return Err(error(&why));
        }
        for slot in first..=last {
            match server.bus.as_ref().and_then(|bus| bus.owners.get(slot)) {
                None => return Err(error(&format!("Slot {slot} has no node served."))),
                Some(node) if owner.is_some() && node != owner => {
                    return Err(error("Requested slots span multiple shards"));
                }
                Some(node) => owner = node,
            }
        }
        if let Some((a, b)) = list.iter().find(|&&(a, b)| last >= a && first <= b) {
            let why = format!("Slot range {first}-{last} overlaps with previous range {a}-{b}.");
            return Err(error(&why));
        }
        list.push((first, last));
        *rest = more;
    }
    if list.is_empty() {
        return Err(error("No slot ranges specified"));
    }
    Ok((Ranges::new(list), owner))
}

/// Parses `NODE id`, and removes it from `rest`.
fn parse_target(server: &Server, cx: &Cx<'_>, rest: &mut &[Bytes]) -> Result<NodeId, NoResult> {
    let [keyword, id, more @ ..] = *rest else { return refuse(SYNTAX) };
    if !keyword.eq_ignore_ascii_case(b"node") {
        return refuse(SYNTAX);
    }
    *rest = more;
    let id = String::from_utf8_lossy(id);
    if id.len() != 40 {
        return refuse(format!("Invalid node name: {id}"));
    }
    let bus = server.bus.as_ref().ok_or(NoReply)?;
    let known = NodeName::from_hex(&id).and_then(|name| cx.names.find_node(name));
    match known.and_then(|id| bus.find(id)) {
        None => refuse(format!("Unknown node name: {id}")),
        Some(node) if node == ME => refuse("Target node can not be this node."),
        Some(node) => Ok(bus.row(node).id),
    }
}

fn is_exporting(server: &Server, slot: u16) -> bool {
    let mut jobs = server.slot_migrations.jobs.iter();
    jobs.any(|job| job.is_export && !job.state.is_finished() && job.ranges.slots.contains(slot))
}

/// CLUSTER MIGRATESLOTS SLOTSRANGE first last [first last ...] NODE id [SLOTSRANGE ...]
///
/// valkey: clusterCommandMigrateSlots @9.1
pub fn migrateslots(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    check_start(server)?;
    let me = server.bus.as_ref().ok_or(NoReply)?.me().id;
    let mut new = Vec::<Job>::new();
    let mut rest = &args[2..];
    while let Some(keyword) = rest.split_off_first() {
        if !keyword.eq_ignore_ascii_case(b"slotsrange") {
            return refuse(SYNTAX);
        }
        let (ranges, owner) = parse_ranges(server, &mut rest)?;
        if owner != me {
            return refuse("Slots are not served by this node.");
        }
        if let Some(slot) = ranges.slots.iter().find(|&slot| is_exporting(server, slot)) {
            return refuse(format!("I am already migrating slot {slot}."));
        }
        if new.iter().any(|job| job.ranges.overlaps(&ranges)) {
            return refuse("Slot ranges in migrations overlap");
        }
        let target = parse_target(server, cx, &mut rest)?;
        let name = random_replid(&mut server.random);
        new.push(Job::new(cx, name, ranges, JobRole::Export { source: me, target }));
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
    if caller.conn.is_some()
        && let Some(i) = server.job_on(caller.conn)
    {
        server.handle_job_request(cx, i, args);
        return Err(NoReply);
    }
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

/// Removes the next argument from `rest`. It must be 40 hex digits.
fn parse_name(rest: &mut &[Bytes]) -> Result<NodeName, Value> {
    let word = rest.split_off_first().and_then(|word| std::str::from_utf8(word).ok());
    word.and_then(NodeName::from_hex).ok_or_else(|| error(SYNTAX))
}

/// Looks up the source of an import. A replica follows its master even if it does not know it.
fn find_source(
    server: &Server,
    cx: &Cx<'_>,
    caller: Caller,
    name: NodeName,
) -> Result<NodeId, NoResult> {
    let bus = server.bus.as_ref().ok_or(NoReply)?;
    let source = match cx.names.find_node(name).filter(|&id| bus.find(id).is_some()) {
        Some(source) => source,
        None if caller.is_master => NodeId::NONE,
        None => return refuse("Target node does not know the source node"),
    };
    if source == bus.me().id {
        return refuse("Source node is target node itself");
    }
    Ok(source)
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
    let mut rest = &args[3..];
    while let Some(keyword) = rest.split_off_first() {
        match keyword.to_ascii_lowercase().as_slice() {
            b"source" if source.is_none() => {
                source = Some(find_source(server, cx, caller, parse_name(&mut rest)?)?);
            }
            b"name" if name.is_none() => {
                let NodeName(id) = parse_name(&mut rest)?;
                name = Some(id);
            }
            b"slotsrange" if found.is_none() => {
                let (ranges, owner) = parse_ranges(server, &mut rest)?;
                let arriving = server.db.importing_slots();
                if ranges.slots.iter().any(|slot| arriving.contains(slot)) {
                    return refuse(
                        "Slot is already being imported on the target by a different migration",
                    );
                }
                found = Some((ranges, owner));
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
        let mut pairs = args[3..].as_chunks().0.iter();
        pairs.find(|[name, _]| name.eq_ignore_ascii_case(word)).map(|[_, value]| value.clone())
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
