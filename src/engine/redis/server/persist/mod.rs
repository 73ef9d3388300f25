//! Persistence: RDB files (`rdb`), the append-only file (`aof`), loading (`load`), and the
//! background save child process.
//!
//! The server accesses the disk only through effects. The simulated world decides what survives a
//! crash.

pub mod aof;
mod load;
mod rdb;

use std::sync::Arc;

pub use self::{aof::Aof, load::Loading};
use super::Server;
use crate::base::Dur;
use crate::params::{Config, Declared};
use crate::redis::formats::Unreadable;
use crate::redis::repl::{LinkState, ReplicaState, master::Job, part_len};
use crate::redis::{ABORTED, Cx, Databases, Effect, Message, Rdb, ReplId, Timer, request::Command};
use crate::redis::{DiskWrite, data::keyspace::Ballast};
use crate::trace::Fact;

/// Minimum interval, in seconds, at which a replica logs disk errors.
const DISK_ERROR_LOG_INTERVAL: u64 = 10;
/// Size of a memory page in bytes. Copy-on-write copies whole pages.
const PAGE: u64 = 4096;

/// A forked child process.
#[derive(Clone, Debug)]
pub struct Child {
    pub job: Job,
    /// The dataset as it was at the fork.
    pub data: Arc<Databases>,
    pub bytes: u64,
    /// The replication id, offset and selected database at the time of the snapshot.
    pub history: Option<(ReplId, i64, u32)>,
    /// Start time in Unix seconds.
    pub since: u64,
    /// Number of changes between the last save and the fork.
    pub dirty: u64,
    /// Size of the append-only file at the fork, in bytes.
    pub aof_bytes: u64,
    /// Bytes written to the pipe.
    pub sent: u64,
    /// Time of the last write to the pipe, in Unix seconds.
    pub last_write: u64,
    /// Whether the child succeeded, or `None` while it is running. The parent only notices the exit
    /// later, usually in its cron.
    pub succeeded: Option<bool>,
    pub killed: bool,
}

/// Persistence state. redis: redisServer rdb_*, aof_* @7.0.15
#[derive(Clone, Debug, Default)]
pub struct Persist {
    pub child: Option<Child>,
    /// Whether a BGSAVE is scheduled to start once the current child exits.
    pub bgsave_scheduled: bool,
    /// Whether the last save succeeded.
    pub bgsave_ok: bool,
    /// The number of background saves that have failed since the last one that worked.
    pub failed_bgsaves: u64,
    /// Time of the last attempt to save, in Unix seconds.
    pub last_bgsave_try: Option<u64>,
    pub last_bgsave_s: Option<u64>,
    pub forks: u64,
    pub last_fork: Dur,
    pub rdb_cow: u64,
    pub aof: Aof,
    pub loading: Option<Loading>,
    /// When this replica last logged a disk write error, in Unix seconds.
    pub disk_error_logged: Option<u64>,
    /// What it could not read in this turn. The world takes it from here.
    pub(crate) rejected: Option<Unreadable>,
}

impl Persist {
    pub fn new(unix: u64) -> Persist {
        Persist { bgsave_ok: true, aof: Aof::new(unix), ..Persist::default() }
    }

    pub fn job(&self) -> Option<Job> {
        self.child.as_ref().map(|child| child.job)
    }

    fn running_child(&mut self) -> Option<&mut Child> {
        self.child.as_mut().filter(|child| child.succeeded.is_none())
    }
}

impl Server {
    /// Forks a child process. redis: redisFork @7.0.15
    pub(super) fn fork(&mut self, cx: &mut Cx<'_>, job: Job) {
        let (keys, bytes) = self.db.keys_and_bytes();
        let stall = cx.machine.fork(bytes);
        cx.block_for(stall);
        self.persist.last_fork = stall;
        self.persist.forks += 1;
        let now = cx.now.unix();
        let mut data = self.db.snapshot();
        if cx.rules.cluster.setslot_replicated {
            data.open_slots = self.bus.as_ref().map(|bus| Arc::new(bus.copy_open_slots()));
        }
        let child = Child {
            job,
            data: Arc::new(data),
            bytes,
            history: self.replication_history(),
            since: now,
            dirty: self.dirty,
            aof_bytes: self.persist.aof.bytes,
            sent: 0,
            last_write: now,
            succeeded: None,
            killed: false,
        };
        cx.emit(Fact::ChildForked { job });
        let time = match job {
            Job::Sockets => cx.dump_time(0, 0, false) + last_chunk_delay(&self.conf, &child),
            Job::Slots => cx.dump_time(0, 0, false),
            // The child fails at its first write.
            _ if cx.disk_full => cx.dump_time(0, 0, false),
            _ => cx.dump_time(keys, bytes, true) + key_delay(self.conf.rdb_key_save_delay, keys),
        };
        self.persist.child = Some(child);
        cx.arm(Timer::Child, time);
    }

    /// Adds declared data to the dataset, and to the files that a server of its age would have.
    pub(super) fn take_ballast(&mut self, cx: &mut Cx<'_>) {
        let Declared { keys, bytes, .. } = *cx.declared;
        self.db.ballast = Ballast { keys, bytes, is_whole: true };
        self.fit_ballast_to_slots(cx);
        if self.persist.aof.enabled {
            self.grow_aof_base(cx, self.db.ballast.bytes);
        }
        if !self.conf.save.is_empty() || self.repl.is_replica() {
            self.dirty = 0;
            self.last_save = cx.now.unix();
            cx.persist(DiskWrite::Rdb(Some(self.dump_file(cx))));
        }
    }

    /// Lets declared data come and go with the slots of this node's shard.
    pub(super) fn fit_ballast_to_slots(&mut self, cx: &Cx<'_>) {
        if cx.declared.shards == 0 {
            return;
        }
        let Some(bus) = &self.bus else { return };
        let master = bus.row(bus.my_master_or_me());
        let slots = match self.db.slots_without_ballast() {
            Some(empty) => cx.names.slots(master.slots).without(empty).len(),
            None => master.numslots,
        };
        let ballast = &mut self.db.ballast;
        if self.repl.is_replica() && !self.repl.is_connected() {
            ballast.is_whole = ballast.bytes > 0;
        } else if ballast.is_whole || slots == 0 {
            let (keys, bytes) = cx.declared.in_slots(slots.into());
            *ballast = Ballast { keys, bytes, is_whole: true };
        }
    }

    /// Returns the file that a save would write now.
    fn dump_file(&self, cx: &Cx<'_>) -> Arc<Rdb> {
        let format = cx.rules.version.dump_format();
        Arc::new(Rdb { data: self.snapshot_data(), repl: self.replication_history(), format })
    }

    /// Returns a snapshot of all databases.
    pub(super) fn snapshot_data(&self) -> Arc<Databases> {
        Arc::new(self.db.snapshot())
    }

    /// Handles the child process's timer, which fires when the child finishes or the next chunk of
    /// a diskless transfer is due.
    /// redis: rdbSaveRio, rdbPipeReadHandler @7.0.15
    pub(super) fn child_step(&mut self, cx: &mut Cx<'_>) {
        let Some(child) = self.persist.running_child() else { return };
        match child.job {
            Job::Slots => self.slot_copy_step(cx),
            Job::Sockets => self.send_next_chunk(cx),
            Job::Disk => child.succeeded = Some(!cx.disk_full && !cx.refused.dump),
            Job::Aof => child.succeeded = Some(!cx.disk_full),
        }
    }

    /// Sends the next chunk of a diskless transfer, or ends the child after the last one.
    fn send_next_chunk(&mut self, cx: &mut Cx<'_>) {
        let Some(child) = &mut self.persist.child else { return };
        child.last_write = cx.now.unix();
        let total = child.bytes;
        // Even an empty dataset takes one chunk, which counts as one byte.
        if child.sent >= total.max(1) {
            child.succeeded = Some(true);
            cx.emit(Fact::PipeDone { up: self.repl.replicas_awaiting_dump().len() as u32 });
            return;
        }
        let len = part_len(total).min(total - child.sent);
        child.sent += len + u64::from(total == 0);
        let is_last = child.sent >= total;
        self.repl.relay(cx, &file_of(cx, child), len.max(1), is_last);
        // Send the next chunk once the child has produced it and the slowest replica has read this
        // one.
        let time = if is_last { Dur::ZERO } else { chunk_time(cx, &self.conf, child, len) };
        cx.out.push(Effect::ArmWhenSent(Timer::Child, time, self.repl.replicas_awaiting_dump()));
    }

    /// Checks whether the child has exited and, if so, handles its result.
    ///
    /// redis: checkChildrenDone @7.0.15
    pub(super) fn reap_child(&mut self, cx: &mut Cx<'_>) {
        let Some(child) = self.persist.child.take_if(|child| child.succeeded.is_some()) else {
            return;
        };
        let worked = child.succeeded == Some(true);
        match child.job {
            Job::Disk => self.bgsave_done(cx, &child, worked),
            Job::Sockets => {
                cx.emit(Fact::BgsaveDone { sockets: true, ok: worked, killed: child.killed });
                self.persist.last_bgsave_s = Some(cx.now.unix().saturating_sub(child.since));
                if worked {
                    self.repl.finish_diskless_transfer(cx);
                } else {
                    self.repl.abort_full_sync(cx, ReplicaState::WaitBgsaveEnd);
                }
            }
            Job::Aof => self.rewrite_done(cx, &child, worked),
            Job::Slots => self.slot_copy_done(cx, worked, child.killed),
        }
        self.persist.rdb_cow = self.cow_bytes(&child);
        self.refresh_good_replicas(cx.now.unix());
        // Replicas may have been waiting for the child to exit.
        // redis: replicationStartPendingFork @7.0.15
        if self.repl.has_waited_enough(&self.conf, cx.now.unix()) {
            self.fork_for_replicas(cx);
        }
    }

    /// Returns the number of bytes duplicated by copy-on-write since the fork.
    ///
    /// redis: sendChildInfo @7.0.15
    /// deviates: assumes one page per change; Redis asks the kernel.
    pub fn cow_bytes(&self, child: &Child) -> u64 {
        (self.dirty.saturating_sub(child.dirty) * PAGE).min(child.bytes)
    }

    /// redis: killRDBChild @7.0.15
    pub(crate) fn kill_rdb_child(&mut self) {
        self.kill_child(Job::Disk);
        self.kill_child(Job::Sockets);
    }

    /// Kills the child process if it is running `job`.
    pub(super) fn kill_child(&mut self, job: Job) {
        if let Some(child) = self.persist.running_child()
            && child.job == job
        {
            child.succeeded = Some(false);
            child.killed = true;
        }
    }

    /// Runs the persistence part of serverCron: finished children, save points, AOF rewrites and
    /// flushes.
    ///
    /// redis: serverCron @7.0.15
    pub(super) fn persist_cron(&mut self, cx: &mut Cx<'_>) {
        if self.persist.child.is_some() {
            self.reap_child(cx);
        } else if let Some((changes, secs)) = self.save_point_due() {
            cx.emit(Fact::SaveTriggered { changes, secs });
            self.bgsave(cx);
        } else if let Some(percent) = self.rewrite_due(self.unixtime) {
            cx.emit(Fact::AofRewriteTriggered { percent });
            self.rewrite_aof(cx);
        }
        if self.persist.child.is_none() {
            if self.persist.aof.rewrite.is_scheduled {
                self.rewrite_aof(cx);
            } else if self.persist.bgsave_scheduled {
                self.persist.bgsave_scheduled = false;
                self.bgsave(cx);
            }
        }
        self.flush_aof(cx, false);
    }

    /// Returns the time in ms at which [`Server::persist_cron`] is next due. 0 means on every run,
    /// and `u64::MAX` means never.
    pub(super) fn persist_due(&self) -> u64 {
        let Persist { child, bgsave_scheduled: scheduled, aof, .. } = &self.persist;
        let flushes = aof.enabled && !aof.is_flushed();
        let is_scheduled = *scheduled || aof.rewrite.is_scheduled;
        if child.is_some() || is_scheduled || flushes || self.rewrite_due(u64::MAX).is_some() {
            return 0;
        }
        let mut due = u64::MAX;
        for point in &self.conf.save {
            if self.dirty >= u64::from(point.changes) {
                due = due.min((self.last_save + point.seconds + 1) * 1000);
            }
        }
        due
    }

    /// Starts a save for the replicas waiting for a full synchronisation.
    ///
    /// redis: startBgsaveForReplication @7.0.15
    pub(super) fn fork_for_replicas(&mut self, cx: &mut Cx<'_>) {
        if self.persist.child.is_some() {
            return;
        }
        let sockets = self.repl.wants_diskless_sync(cx, &self.conf);
        cx.emit(Fact::BgsaveStarted { sockets });
        if sockets {
            self.repl.begin_full_sync(cx);
            self.fork(cx, Job::Sockets);
        } else {
            self.persist.last_bgsave_try = Some(cx.now.unix());
            self.fork(cx, Job::Disk);
            self.repl.begin_full_sync(cx);
        }
    }

    /// Kills the child process if it is saving only for replicas and they have all disconnected.
    ///
    /// redis: freeClient, rdbPipeWriteHandlerConnRemoved @7.0.15
    pub(super) fn kill_unneeded_child(&mut self) {
        if self.persist.child.is_none() || !self.repl.replicas_awaiting_dump().is_empty() {
            return;
        }
        match self.persist.job() {
            Some(Job::Sockets) => self.kill_child(Job::Sockets),
            Some(Job::Disk) if self.conf.save.is_empty() => self.kill_child(Job::Disk),
            _ => {}
        }
    }

    /// If a diskless transfer has made no progress for longer than `repl-timeout`, asks which
    /// replicas hold it up.
    ///
    /// redis: replicationCron, repl_last_partial_write @7.0.15
    pub(super) fn check_stalled_transfer(&self, cx: &mut Cx<'_>) {
        let Some(child) = &self.persist.child else { return };
        let idle = self.unixtime.saturating_sub(child.last_write);
        if child.job == Job::Sockets && idle > u64::from(self.conf.repl_timeout) {
            for conn in self.repl.replicas_awaiting_dump() {
                cx.out.push(Effect::CheckSendBuffer(conn, 0));
            }
        }
    }

    /// Returns the replication id, offset and selected database of the current dataset, or `None`
    /// if they could not be used for a partial resynchronisation.
    ///
    /// redis: rdbPopulateSaveInfo @7.0.15
    pub(super) fn replication_history(&self) -> Option<(ReplId, i64, u32)> {
        let repl = &self.repl;
        if !repl.is_replica() {
            let db = repl.selected_db.unwrap_or(0);
            return repl.backlog.is_some().then_some((repl.replid, repl.offset, db));
        }
        if repl.state == LinkState::Connected {
            return Some((repl.replid, repl.reploff, repl.master_db));
        }
        repl.cached_master.map(|cached| (cached.replid, cached.offset, repl.master_db))
    }

    /// redis: refreshGoodSlavesCount @7.0.15
    pub(super) fn refresh_good_replicas(&mut self, now: u64) {
        let lag = u64::from(self.conf.min_replicas_max_lag);
        self.good_replicas = self.repl.good_replicas(now, lag);
    }

    /// Handles a write from the master while this replica's disk is failing. Returns true if the
    /// process exits.
    ///
    /// redis: processCommand, serverPanic @7.0.15
    pub(super) fn handle_replica_disk_error(&mut self, cx: &mut Cx<'_>) -> bool {
        if !self.conf.replica_ignore_disk_write_errors {
            cx.emit(Fact::ReplicaCannotWrite { fatal: true });
            cx.out.push(Effect::Exit(ABORTED));
            return true;
        }
        let now = cx.now.unix();
        let logged = self.persist.disk_error_logged;
        if logged.is_none_or(|at| now.saturating_sub(at) > DISK_ERROR_LOG_INTERVAL) {
            self.persist.disk_error_logged = Some(now);
            cx.emit(Fact::ReplicaCannotWrite { fatal: false });
        }
        false
    }

    /// Returns the error that writes and PING get after an AOF write has failed, or after an RDB
    /// save has failed with `stop-writes-on-bgsave-error` enabled.
    ///
    /// redis: writeCommandsDeniedByDiskError, writeCommandsGetDiskErrorMessage @7.0.15
    pub fn disk_error(&self) -> Option<&'static str> {
        if !self.persist.bgsave_ok
            && self.conf.stop_writes_on_bgsave_error
            && !self.conf.save.is_empty()
        {
            return Some(
                "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to \
                 persist to disk. Commands that may modify the data set are disabled, because \
                 this instance is configured to report errors during writes if RDB snapshotting \
                 fails (stop-writes-on-bgsave-error option). Please check the Redis logs for \
                 details about the RDB error.",
            );
        }
        if self.persist.aof.enabled && !self.persist.aof.write_ok {
            return Some("MISCONF Errors writing to the AOF file: No space left on device");
        }
        None
    }
}

/// Returns the total delay for a number of keys. A positive `delay` is in µs per key, a negative
/// one in keys per µs.
///
/// redis: debug.c debugDelay @7.0.15
pub(super) fn key_delay(delay: i64, keys: u64) -> Dur {
    match u64::try_from(delay) {
        Ok(us) => Dur(us * keys),
        Err(_) => Dur(keys / delay.unsigned_abs()),
    }
}

/// Returns how long the child takes until its next chunk, after it has sent one of `len` bytes.
fn chunk_time(cx: &Cx<'_>, conf: &Config, child: &Child, len: u64) -> Dur {
    let keys = u128::from(child.data.total_keys());
    let keys_in = |bytes: u64| (keys * u128::from(bytes) / u128::from(child.bytes.max(1))) as u64;
    let dump_time =
        cx.dump_time(keys_in(len), len, false).saturating_sub(cx.dump_time(0, 0, false));
    let whole_keys = keys_in(child.sent) - keys_in(child.sent - len);
    let production = dump_time + key_delay(conf.rdb_key_save_delay, whole_keys);
    production.max(cx.machine.copy(len)) + last_chunk_delay(conf, child)
}

/// Returns the `rdb-key-save-delay` for the keys of the next chunk, if that ends the transfer. The
/// delay of any other chunk passes after it has been sent.
fn last_chunk_delay(conf: &Config, child: &Child) -> Dur {
    let left = child.bytes.saturating_sub(child.sent);
    if left > part_len(child.bytes) {
        return Dur::ZERO;
    }
    let keys = u128::from(child.data.total_keys());
    let share = (keys * u128::from(left)).div_ceil(u128::from(child.bytes.max(1)));
    key_delay(conf.rdb_key_save_delay, share as u64)
}

/// Returns the RDB file that a child writes.
fn file_of(cx: &Cx<'_>, child: &Child) -> Arc<Rdb> {
    let format = cx.rules.version.dump_format();
    Arc::new(Rdb { data: child.data.clone(), repl: child.history, format })
}
