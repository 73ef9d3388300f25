//! Atomic slot migration, in Redis since 8.4 and in Valkey since 9.0.
//!
//! The source sends a snapshot of the keys and then streams subsequent writes, much like a full
//! synchronisation. Once the target has nearly caught up, the source pauses writes and the target
//! claims all the slots with a new config epoch. Clients never see ASK redirections.
//!
//! In Valkey, the source starts the migration (`valkey`). In Redis, the target does (`redis`). The
//! rest of the server calls the functions in `hooks`. `copy` is the child process that sends the
//! snapshot, `keys` generates the snapshot's commands, and `import` applies them on the target.

/// Writes a log line, at warning level if `warning` is true.
macro_rules! log {
    ($cx:expr, $warning:expr, $($text:tt)+) => {
        $cx.note($crate::trace::Level::Notice, || $crate::trace::Fact::SlotMoveLog {
            text: format!($($text)+).into(),
            warning: $warning,
        })
    };
}

/// Writes a log line at notice level.
macro_rules! notice {
    ($cx:expr, $($text:tt)+) => { log!($cx, false, $($text)+) };
}

/// Writes a log line at warning level.
macro_rules! warning {
    ($cx:expr, $($text:tt)+) => { log!($cx, true, $($text)+) };
}

/// Defines the states of a migration, with their names.
macro_rules! states {
    ($state:ident: $($(#[$doc:meta])* $name:ident = $text:literal,)*) => {
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
        pub(super) enum $state { $($(#[$doc])* $name,)* }

        impl $state {
            fn text(self) -> &'static str {
                match self { $($state::$name => $text,)* }
            }
        }
    };
}

pub(super) mod commands;
mod copy;
mod hooks;
mod import;
mod keys;
mod ranges;
mod redis;
mod valkey;

use copy::SlotCopy;
use ranges::Ranges;
use redis::Task;
use valkey::Job;

use super::Server;
use super::command::{Caller, Reply, lookup};
use crate::base::Bytes;
use crate::redis::bus::{Todo, node::ME};
use crate::redis::{
    Addr, Cx, Message, data::keyspace::Keyspace, repl::stream::StreamChunk, request::Command,
};
use crate::slot::{SlotSet, key_slot};
use crate::trace::{ConnId, NodeId};

/// The `tag` that identifies inputs from slot migration connections.
pub(super) const SLOTS_TAG: u32 = 0x0200_0000;

/// Size of a client's static reply buffer in bytes. redis: server.h PROTO_REPLY_CHUNK_BYTES @7.0.15
const STATIC_REPLY_BUFFER: u64 = 16 << 10;

#[derive(Clone, Debug, Default)]
pub(super) struct SlotMigrations {
    /// When the write pause for a migration ends, in ms.
    pub paused_until: Option<u64>,
    /// Whether any migration or its cleanup is unfinished.
    pub in_progress: bool,
    copy: Option<SlotCopy>,
    /// A Valkey server's migration jobs, newest first.
    jobs: Vec<Job>,
    /// The `bus::todo` flags for newly claimed slots, deferred until the next event loop iteration.
    pending_todo: Todo,
    /// The current migration (Redis only).
    task: Option<Box<Task>>,
    /// Finished migrations (Redis only).
    finished_tasks: Vec<Task>,
    /// Whether the running import has rejected declared data, and gone on without it.
    has_skipped_declared_data: bool,
    /// Slots whose keys will be deleted as soon as writes are no longer paused.
    pending_trims: Vec<Ranges>,
    /// On a replica: the slots of its master's latest task, if the master has to delete their keys.
    /// That is after a failed import, and after an export that has not failed.
    masters_trim: Option<Ranges>,
    /// Connections from other nodes, authenticated by the cluster secret.
    internal_conns: Vec<InternalConn>,
    /// Set by DEBUG SLOTMIGRATION PREVENT-PAUSE. While it is set, migrations wait instead of
    /// pausing writes.
    prevents_pause: bool,
    /// Set by DEBUG SLOTMIGRATION PREVENT-FAILOVER: migrations stop before the target claims the
    /// slots.
    prevents_takeover: bool,
}

#[derive(Clone, Copy, Debug)]
struct InternalConn {
    conn: ConnId,
    /// [`NodeId::NONE`] until the other node has sent its id.
    node: NodeId,
}

/// Writes waiting to be sent to the target. Here each command is paired with its database instead
/// of a replication offset.
#[derive(Clone, Debug, Default)]
struct PendingWrites {
    commands: StreamChunk,
    bytes: u64,
}

impl PendingWrites {
    fn push(&mut self, db: u32, command: Command) {
        self.bytes += command.wire_len();
        self.commands.push((db.into(), command));
    }

    /// The reported size of the output buffer, in bytes.
    ///
    /// redis: getClientOutputBufferMemoryUsage @7.0.15
    fn buffer_memory(&self) -> u64 {
        self.bytes.saturating_sub(STATIC_REPLY_BUFFER).next_multiple_of(STATIC_REPLY_BUFFER)
    }

    fn flush(&mut self, cx: &mut Cx<'_>, conn: ConnId) {
        if !self.commands.is_empty() {
            self.bytes = 0;
            cx.send(conn, Message::Stream(std::mem::take(&mut self.commands)));
        }
    }
}

/// Opens a connection for a slot migration.
fn connect(server: &Server, cx: &mut Cx<'_>, node: NodeId) -> Option<(ConnId, Addr)> {
    let bus = server.bus.as_ref()?;
    let at = cx.names.endpoint_of(bus.row(bus.find(node)?).endpoint);
    let addr = Addr { ip: at.ip?, port: at.port };
    Some((cx.connect(addr, SLOTS_TAG), addr))
}

/// Returns the node that owns all of these slots, or `None` if there is no such node.
fn owner_of(server: &Server, ranges: &Ranges) -> Option<NodeId> {
    let bus = server.bus.as_ref()?;
    let mut owners = ranges.list.iter().flat_map(|&(first, last)| bus.owners.runs_of(first..=last));
    let (_, first) = owners.next()?;
    if owners.all(|(_, owner)| owner == first) { first } else { None }
}

impl Server {
    /// Queues an executed write for the migration target if the write's slot is being exported.
    pub(super) fn feed_slot_migrations(&mut self, db: u32, command: &Command) {
        let Some(spec) = command.first().and_then(|name| lookup(name)) else { return };
        let Some(slot) = spec.keys_of(command).next().map(|key| key_slot(key)) else { return };
        let jobs = self.slot_migrations.jobs.iter_mut();
        for job in jobs.filter(|job| job.wants_writes_to(slot)) {
            job.pending_writes.push(db, command.clone());
        }
        if let Some(task) =
            self.slot_migrations.task.as_mut().filter(|task| task.wants_writes_to(slot))
        {
            task.queue_write(db, command.clone());
        }
    }

    /// Claims slots with a new config epoch. redis: clusterBumpConfigEpochWithoutConsensus @7.0.15
    fn take_over_slots(&mut self, cx: &mut Cx<'_>, slots: &SlotSet) {
        if std::mem::take(&mut self.slot_migrations.has_skipped_declared_data) {
            self.db.leave_out_ballast(slots);
        }
        self.with_bus(cx, |bus, cx, _| {
            bus.bump_epoch(cx);
            bus.assign_slots(cx, slots, Some(ME));
            bus.update_state(cx);
            bus.todo |= Todo::SAVE_CONFIG | Todo::FSYNC_CONFIG | Todo::BROADCAST;
        });
    }

    /// Deletes the keys in any of `slots` that this node does not own, and replicates the
    /// deletions. Returns the number deleted.
    fn delete_foreign_keys(&mut self, slots: &SlotSet) -> u32 {
        let me = self.bus.as_ref().map(|bus| bus.me().id);
        let foreign = |slot: &u16| self.bus.as_ref().and_then(|bus| bus.owners.get(*slot)) != me;
        let foreign: Vec<u16> = slots.iter().filter(foreign).collect();
        let mut deleted = 0;
        for slot in foreign {
            deleted += self.delete_slot_keys(slot, true);
        }
        deleted
    }

    /// Deletes a slot's keys and replicates the deletions as DEL or UNLINK. Returns the number of
    /// keys deleted.
    ///
    /// redis: propagateTrimSlots @8.4
    /// deviates: replicates the deletion of each key, not of whole slots.
    pub(super) fn delete_slot_keys(&mut self, slot: u16, lazily: bool) -> u32 {
        let command: &[u8] = if lazily { b"UNLINK" } else { b"DEL" };
        let here = self.db.selected_number();
        let mut count = 0;
        for number in self.db.non_empty().map(|(number, _)| number).collect::<Vec<u32>>() {
            self.db.select(number);
            let keys: Vec<Bytes> = self.db.keys_in_slot(slot).into_iter().cloned().collect();
            for key in &keys {
                self.db.remove(key);
                self.signal_modified_key(key);
                self.dirty += 1;
                self.propagate_now(number, [Bytes::from(command), key.clone()].into());
            }
            count += keys.len() as u32;
        }
        self.db.select(here);
        count
    }

    // ---- keys that are being imported -----------------------------------------------------------

    /// Returns whether commands such as CLUSTER COUNTKEYSINSLOT ignore the slot's keys because it
    /// is being imported atomically, or belongs to another shard (Redis only).
    pub(super) fn hides_slot(&self, cx: &Cx<'_>, slot: u16) -> bool {
        if let Some(bus) = &self.bus
            && cx.rules.texts.hides_foreign_slots
            && !bus.importing_from.contains_key(&slot)
            && !cx.names.slots(bus.row(bus.my_master_or_me()).slots).contains(slot)
        {
            return true;
        }
        !cx.release().valkey && self.db.importing_slots().contains(slot)
    }

    /// Returns the number of keys that clients can see in a database, and how many of them have an
    /// expiry.
    pub(crate) fn visible_keys(&self, db: &Keyspace) -> (u64, u64) {
        let mut all = db.len();
        let mut expiring = db.expires_len();
        for key in self.db.importing_slots().iter().flat_map(|slot| db.keys_in_slot(slot)) {
            all -= 1;
            expiring -= u64::from(db.expire_at(key).is_some());
        }
        (all, expiring)
    }
}
