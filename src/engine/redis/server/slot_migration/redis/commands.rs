//! CLUSTER MIGRATION, and the internal CLUSTER SYNCSLOTS command.

use std::sync::Arc;

use super::destination::{INTERNAL_USER, secret};
use super::{
    Bytes, Command, ConnId, Cx, Fact, NodeId, Ranges, Server, Task, TaskState, Value, now_ms,
};
use crate::base::Hex;
use crate::base::release::REDIS_8_0;
use crate::redis::server::command::{Caller, NoReply, Reply};
use crate::redis::server::commands::cluster::{BAD_SLOT, parse_slot};
use crate::redis::server::commands::{SYNTAX, error, refuse, wrong_arity};
use crate::redis::server::slot_migration::InternalConn;
use crate::redis::{bus::Bus, registry::NodeName, repl::random_replid};
use crate::resp::integer;
use crate::slot::SlotSet;

/// redis: parseSlotRangesOrReply, validateSlotRanges @8.4
fn parse_ranges(words: &[Bytes]) -> Result<Ranges, Value> {
    let mut list = Vec::new();
    for [first, last] in words.as_chunks().0 {
        let (Some(first), Some(last)) = (parse_slot(first), parse_slot(last)) else {
            return Err(error(BAD_SLOT));
        };
        list.push((first, last));
    }
    let mut seen = SlotSet::EMPTY;
    for &(first, last) in &list {
        if first > last {
            return Err(error(&format!(
                "start slot number {first} is greater than end slot number {last}"
            )));
        }
        if let Some(slot) = (first..=last).find(|&slot| !seen.insert(slot)) {
            return Err(error(&format!("Slot {slot} specified multiple times")));
        }
    }
    Ok(Ranges::new(list))
}

/// Returns the owner of the slots, or an error if they cannot be imported. They must not overlap
/// those of `other_task`, if that is an import.
///
/// redis: validateImportSlotRanges @8.4
pub(super) fn source_of(
    server: &Server,
    ranges: &Ranges,
    other_task: Option<&Task>,
) -> Result<NodeId, String> {
    let bus = server.bus.as_ref().ok_or("no cluster")?;
    if !bus.me().is_master() {
        return Err("slot migration not allowed on replica.".into());
    }
    if !bus.importing_from.is_empty() || !bus.migrating_to.is_empty() {
        return Err("all slot states must be STABLE to start a slot migration task.".into());
    }
    let mut source = NodeId::NONE;
    for &(first, last) in ranges.list.iter() {
        let task = other_task.filter(|task| task.is_import);
        if task.is_some_and(|task| task.ranges.overlaps(&Ranges::new(vec![(first, last)]))) {
            return Err(format!("overlapping import exists for slot range: {first}-{last}"));
        }
        for slot in first..=last {
            match bus.owners.get(slot) {
                None => return Err(format!("slot has no owner: {slot}")),
                Some(owner) if source.is_some() && owner != source => {
                    return Err("slots belong to different source nodes".into());
                }
                Some(owner) => source = owner,
            }
        }
    }
    Ok(source)
}

/// CLUSTER MIGRATION IMPORT first last ... | STATUS \[ID id | ALL\] | CANCEL \[ID id | ALL\]
///
/// redis: clusterMigrationCommand @8.4
pub fn migration(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let action = args[2].to_ascii_lowercase();
    if action == b"import" {
        return import(server, cx, args);
    }
    if action != b"status" && action != b"cancel" {
        return refuse("unknown argument");
    }
    let id = match (args[3].to_ascii_lowercase().as_slice(), &args[4..]) {
        (b"id", [id]) => Some(String::from_utf8_lossy(id).into_owned()),
        (b"all", []) => None,
        (b"id" | b"all", _) | (_, [_, _, ..]) => return wrong_arity("cluster|migration"),
        _ => return refuse("unknown argument"),
    };
    let is_meant = |task: &Task| id.as_ref().is_none_or(|id| *id == *task.id);
    if action == b"cancel" {
        let cancels = server.slot_migrations.task.as_deref().is_some_and(is_meant);
        if cancels {
            server.cancel_task(cx, "user request");
        }
        return Ok(Value::Int(cancels.into()));
    }
    let migrations = &server.slot_migrations;
    let all = migrations.task.as_deref().into_iter().chain(&migrations.finished_tasks);
    Ok(Value::Array(all.filter(|task| is_meant(task)).map(|task| task.status(cx)).collect()))
}

/// redis: clusterMigrationCommandImport, asmCreateImportTask @8.4
fn import(server: &mut Server, cx: &mut Cx<'_>, args: &Command) -> Reply {
    // Three arguments precede the slot pairs, so the total must be odd.
    if args.len().is_multiple_of(2) {
        return wrong_arity("cluster|migration");
    }
    let ranges = parse_ranges(&args[3..])?;
    let current = server.slot_migrations.task.as_deref();
    let source = source_of(server, &ranges, current).map_err(|why| error(&why))?;
    let me = server.bus.as_ref().ok_or(NoReply)?.me().id;
    if source == me {
        return refuse("this node is already the owner of the slot range");
    }
    match &server.slot_migrations.task {
        Some(task) if task.state == TaskState::Failed => {
            server.cancel_task(cx, "new import requested")
        }
        Some(_) => return refuse("another ASM task is already in progress"),
        None => {}
    }
    let id: Arc<str> = Hex(&random_replid(&mut server.random)).to_string().into();
    let from = cx.names.node_name(source);
    let to = cx.names.node_name(me);
    let slots = ranges.text.clone();
    notice!(cx, "Import task {id} created: src={from}, dest={to}, slots={slots}");
    let task = Task { is_import: true, ..Task::new(id.clone(), ranges, source, me, now_ms(cx)) };
    server.slot_migrations.task = Some(Box::new(task));
    server.slot_migrations.in_progress = true;
    Ok(Value::bulk(&*id))
}

impl Server {
    /// Returns the slot migration lines of CLUSTER INFO. Trimming is instantaneous in the
    /// simulation, so it never shows as in progress.
    ///
    /// redis: asmCatInfoString @8.4
    pub(crate) fn slot_migration_info(&self) -> String {
        let is_active = |task: &Task| task.is_import || task.state != TaskState::Failed;
        let active = u8::from(self.slot_migrations.task.as_deref().is_some_and(is_active));
        let mut out = format!("cluster_slot_migration_active_tasks:{active}\r\n");
        for name in [
            "active_trim_running",
            "active_trim_current_job_keys",
            "active_trim_current_job_trimmed",
            "stats_active_trim_started",
            "stats_active_trim_completed",
            "stats_active_trim_cancelled",
        ] {
            out.push_str(&format!("cluster_slot_migration_{name}:0\r\n"));
        }
        out
    }

    /// Handles AUTH from another cluster node. Returns false if the request came from an ordinary
    /// client.
    pub(crate) fn authenticate_node(
        &mut self,
        cx: &Cx<'_>,
        conn: ConnId,
        words: &[Bytes],
    ) -> Result<bool, Value> {
        let [user, password] = words else { return Ok(false) };
        if !self.cluster_enabled
            || !cx.release().includes(REDIS_8_0)
            || *user != *INTERNAL_USER.as_bytes()
        {
            return Ok(false);
        }
        if *password != *secret(cx).as_bytes() {
            return Err(Value::error("WRONGPASS invalid internal password"));
        }
        let Some(client) = self.client_mut(conn) else { return Ok(false) };
        client.authenticated = true;
        self.slot_migrations.internal_conns.push(InternalConn { conn, node: NodeId::NONE });
        Ok(true)
    }
}

/// redis: clusterSyncSlotsCommand @8.4
pub fn syncslots(server: &mut Server, cx: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let word = args[2].to_ascii_lowercase();
    if caller.is_master {
        if word == b"conf" && args.len() == 5 && args[3].eq_ignore_ascii_case(b"asm-task") {
            server.receive_master_task(&args[4]);
        }
        return Err(NoReply);
    }
    let Some(i) =
        server.slot_migrations.internal_conns.iter().position(|known| known.conn == caller.conn)
    else {
        server.sessions.close_after_reply = Some(caller.conn);
        return refuse("CLUSTER SYNCSLOTS subcommands are only allowed for internal clients");
    };
    match (word.as_slice(), &args[3..]) {
        (b"conf", [option, id]) if option.eq_ignore_ascii_case(b"node-id") => {
            let id = String::from_utf8_lossy(id).into_owned();
            let node = NodeName::from_hex(&id).and_then(|name| cx.names.find_node(name));
            let Some(node) = node
                .filter(|&node| server.bus.as_ref().is_some_and(|bus| bus.find(node).is_some()))
            else {
                return refuse(format!("Node {id} not found in cluster"));
            };
            server.slot_migrations.internal_conns[i].node = node;
            Ok(Value::ok())
        }
        (b"sync", [id, slots @ ..]) if slots.len() >= 2 && slots.len().is_multiple_of(2) => {
            let dest = server.slot_migrations.internal_conns[i].node;
            sync(server, cx, caller.conn, dest, id, slots)
        }
        (b"rdbchannel", [id]) => {
            let fits = |task: &&mut Box<Task>| {
                task.state == TaskState::WaitRdbchannel && *task.id.as_bytes() == **id
            };
            let Some(task) = server.slot_migrations.task.as_mut().filter(fits) else {
                return refuse("No slot migration task in progress");
            };
            task.rdb_conn = caller.conn;
            task.state = TaskState::WaitBgsaveStart;
            task.rdb_state = TaskState::WaitBgsaveStart;
            Err(NoReply)
        }
        (b"ack", [_, applied]) => {
            if let Some(applied) = integer(applied) {
                server.handle_task_ack(cx, caller.conn, applied.max(0) as u64);
            }
            Err(NoReply)
        }
        _ => refuse(SYNTAX),
    }
}

/// Handles a request to export slots.
fn sync(
    server: &mut Server,
    cx: &mut Cx<'_>,
    conn: ConnId,
    dest: NodeId,
    id: &Bytes,
    slots: &[Bytes],
) -> Reply {
    let ranges = parse_ranges(slots)?;
    let me = server.bus.as_ref().ok_or(NoReply)?.me().id;
    let current = server.slot_migrations.task.as_deref();
    if source_of(server, &ranges, current).map_err(|why| error(&why))? != me {
        return refuse("This node is not the owner of the slots");
    }
    let is_master = |bus: &Bus| bus.find(dest).is_some_and(|row| bus.row(row).is_master());
    if !server.bus.as_ref().is_some_and(is_master) {
        return refuse(format!("Destination node {} is not a master", cx.names.node_name(dest)));
    }
    let id: Arc<str> = String::from_utf8_lossy(id).into();
    let task = match &server.slot_migrations.task {
        Some(task) if task.state != TaskState::Failed => {
            return refuse("Another ASM task is already in progress");
        }
        Some(task) if task.id == id && !task.is_import => Some(task.next_attempt()),
        _ => {
            server.cancel_task(cx, "new migration requested");
            None
        }
    };
    let now = now_ms(cx);
    let new =
        || Task { started: Some(now), ..Task::new(id.clone(), ranges.clone(), me, dest, now) };
    let task = Task {
        main_conn: conn,
        state: TaskState::WaitRdbchannel,
        last_io: cx.now.unix(),
        ..task.unwrap_or_else(new)
    };
    let from = cx.names.node_name(me);
    let to = cx.names.node_name(dest);
    let text = &ranges.text;
    notice!(cx, "Migrate task {id} created: src={from}, dest={to}, slots={text}");
    let keys = ranges.slots.iter().map(|slot| server.db.total_in_slot(slot)).sum::<u64>();
    notice!(cx, "Migrate task {id} started for slots: {text} (number of keys at start: {keys})");
    cx.emit(Fact::SlotMoveBegun { slots: ranges.text, to: dest });
    server.slot_migrations.task = Some(Box::new(task));
    server.slot_migrations.in_progress = true;
    server.replicate_task(cx);
    Ok(Value::status("RDBCHANNELSYNCSLOTS"))
}
