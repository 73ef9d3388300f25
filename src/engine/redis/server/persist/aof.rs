//! The append-only file (AOF): writing, fsync and rewrites.
//!
//! Instead of storing the commands, the model tracks the file's size and the dataset that replaying
//! it would produce. A server writes at the end of each turn of the event loop, so the file always
//! matches some earlier state of the dataset. When the process exits, that state is reconstructed
//! from the dataset's journal.

use super::{Child, Command, Cx, Databases, Effect, Fact, Job, Persist, Server, Timer};
use crate::params::AppendFsync;
use crate::redis::formats::DumpFormat;
use crate::redis::{AofImage, DiskWrite, StoredData, data::files::aof::AofWriter, repl::select};

/// Maximum time in seconds that a write is postponed while an fsync is in progress.
///
/// redis: flushAppendOnlyFile @7.0.15
const MAX_POSTPONE_SECS: u64 = 2;
/// Number of consecutive failures after which rewrites are delayed.
///
/// redis: AOF_REWRITE_LIMITE_THRESHOLD @7.0.15
const FAILURES_BEFORE_PAUSE: u64 = 3;
const MAX_PAUSE_MINUTES: u64 = 60;
/// The journal is replaced by a copy of the dataset once its length exceeds both this limit and the
/// number of keys.
const MAX_JOURNAL: u64 = 4096;
/// Size in bytes of an empty RDB file.
pub const EMPTY_BASE: u64 = 88;

/// Commands not yet written to a real file on the user's disk.
#[derive(Clone, Debug, Default)]
struct CommandLog {
    waiting: Vec<(u32, Command)>,
    feed: AofWriter,
}

impl CommandLog {
    /// Drains the pending commands and encodes them in AOF format.
    fn take(&mut self) -> DiskWrite {
        let mut out = Vec::new();
        for (db, command) in self.waiting.drain(..) {
            self.feed.push(&mut out, db, &command, None);
        }
        DiskWrite::AofCommands(out)
    }
}

/// State of the append-only file.
#[derive(Clone, Debug, Default)]
pub struct Aof {
    pub enabled: bool,
    /// Size of the whole file, in bytes.
    pub bytes: u64,
    /// Size in bytes of the base file, which the last rewrite created.
    pub base_bytes: u64,
    /// See [`AofImage`].
    base_format: Option<DumpFormat>,
    is_folder: bool,
    /// Size in bytes of the buffered commands that have not been written yet.
    pub buffered_bytes: u64,
    /// The database selected at the end of the file. `None` at the start of a file.
    selected_db: Option<u32>,
    /// The dataset that the file represented as of the last write.
    written: StoredData,
    /// The dataset that is known to be on disk, after an fsync or a write-back by the kernel.
    synced: StoredData,
    synced_bytes: u64,
    /// Number of bytes known to be on disk because this process called fsync. The kernel may have
    /// written back more.
    fsynced_bytes: u64,
    /// The sequence number in the name of the base file.
    pub sequence: u64,
    /// The sequence number in the name of the last incremental file.
    pub incremental_sequence: u64,
    has_incremental: bool,
    /// The replication offset at the start of the incremental file.
    start_offset: i64,
    /// The replication offset at its end, if the server was shut down.
    end_offset: Option<i64>,
    /// Whether `DiskWrite::AofWritten` has reported data that the kernel has not yet written back.
    /// Further writes are not reported while this flag is set.
    dirty: bool,
    /// The file's contents and size at the start of the fsync in progress, if any.
    pub syncing: Option<(StoredData, u64)>,
    /// Time of the last fsync, in Unix ms.
    last_fsync: u64,
    /// What is added to the clock for the timing of fsyncs, in ms.
    phase: u64,
    postponed_since: Option<u64>,
    pub delayed_fsyncs: u64,
    pub write_ok: bool,
    pub rewrite: Rewrites,
    /// The file size at startup or after the last rewrite, used as the baseline for growth.
    ///
    /// redis: aof_rewrite_base_size @7.0.15
    pub base_size: u64,
    commands: Option<CommandLog>,
}

/// The schedule and the statistics of rewrites.
#[derive(Clone, Debug, Default)]
pub struct Rewrites {
    pub is_scheduled: bool,
    pub last_ok: bool,
    pub count: u64,
    /// The number of consecutive failures.
    pub failures: u64,
    /// How long the last one took.
    pub last_seconds: Option<u64>,
    pub cow_bytes: u64,
    /// When the pause after repeated failures ends, in Unix seconds.
    next_try: Option<u64>,
    pause_minutes: u64,
}

impl Rewrites {
    fn record_failure(&mut self, now: u64) {
        self.failures += 1;
        if self.failures >= FAILURES_BEFORE_PAUSE {
            self.pause_minutes = (self.pause_minutes * 2).clamp(1, MAX_PAUSE_MINUTES);
            self.next_try = Some(now + self.pause_minutes * 60);
        }
    }

    fn is_paused(&self, now: u64) -> bool {
        self.failures >= FAILURES_BEFORE_PAUSE && self.next_try.is_some_and(|at| now < at)
    }
}

impl Aof {
    pub fn new(unix: u64) -> Aof {
        let rewrite = Rewrites { last_ok: true, ..Rewrites::default() };
        Aof { last_fsync: unix * 1000, write_ok: true, rewrite, ..Aof::default() }
    }

    /// Lets the present second of fsyncs have begun `phase` ms ago, in any version.
    pub(crate) fn shift_rhythm(&mut self, now_ms: u64, phase: u64) {
        self.phase = 1000 - now_ms % 1000 + phase;
        self.last_fsync = now_ms + self.phase - phase;
    }

    /// Enables reporting of the written commands themselves, as [`DiskWrite::AofCommands`].
    pub fn keep_commands(&mut self) {
        self.commands = Some(CommandLog::default());
    }

    /// Returns whether all commands have been written and fsynced.
    pub(super) fn is_flushed(&self) -> bool {
        self.buffered_bytes == 0 && self.fsynced_bytes == self.bytes
    }

    /// Writes the buffer to the file.
    pub fn write(&mut self, db: &mut Databases) {
        if self.enabled {
            self.bytes += std::mem::take(&mut self.buffered_bytes);
            self.mark_written(db);
        }
    }

    /// Resumes numbering from the existing files' sequence numbers.
    ///
    /// redis: aofLoadManifestFromDisk @7.0.15
    pub(super) fn resume_sequence_numbers(&mut self, image: &AofImage) {
        self.sequence = image.sequence;
        self.incremental_sequence = image.incremental;
        self.has_incremental = image.incremental > 0;
    }

    /// Records that the file matches the current dataset.
    pub(super) fn mark_written(&mut self, db: &mut Databases) {
        self.written = StoredData::AsOf(db.mark_moment());
    }

    /// Records that the kernel has written the whole file to disk.
    pub fn mark_written_back(&mut self) {
        self.synced = self.written.clone();
        self.synced_bytes = self.bytes;
        self.dirty = false;
    }

    /// Brings `image` up to date with the writes that went unreported while `dirty` was set.
    pub fn update_image(&self, image: &mut AofImage) {
        if self.dirty {
            image.written = self.written.clone();
            image.bytes = self.bytes;
        }
    }

    fn held_states(&mut self) -> impl Iterator<Item = &mut StoredData> {
        [&mut self.written, &mut self.synced]
            .into_iter()
            .chain(self.syncing.as_mut().map(|(held, _)| held))
    }

    /// Trims journal entries that the AOF no longer needs. If the journal has grown too long,
    /// replaces it with snapshots of the dataset.
    fn trim_journal(&mut self, db: &mut Databases) {
        let (keys, _) = db.stored_keys_and_bytes();
        if db.journal_len() > keys.max(MAX_JOURNAL) {
            let now = Some(db.mark_moment());
            for held in self.held_states().filter(|held| held.moment() != now) {
                held.materialize(db);
            }
        }
        match self.held_states().filter_map(|held| held.moment()).min() {
            Some(first) => db.trim_journal(first),
            None if db.has_journal() => db.stop_journal(),
            None => {}
        }
    }

    /// Returns whether a write has to wait for the fsync in progress. Reports a wait that has
    /// become too long.
    fn postpones_write(&mut self, cx: &mut Cx<'_>, now_ms: u64) -> bool {
        if self.syncing.is_none() {
            return false;
        }
        let since = *self.postponed_since.get_or_insert(now_ms);
        if now_ms.saturating_sub(since) < MAX_POSTPONE_SECS * 1000 {
            return true;
        }
        self.delayed_fsyncs += 1;
        cx.emit(Fact::AofFsyncSlow);
        false
    }

    /// Handles a full disk. With `appendfsync always`, the process exits.
    fn fail_write(&mut self, cx: &mut Cx<'_>, policy: AppendFsync) {
        let always = policy == AppendFsync::Always;
        if self.write_ok {
            cx.emit(Fact::AofWriteFailed { always });
        }
        self.write_ok = false;
        if always {
            cx.out.push(Effect::Exit(1));
        }
    }

    fn sync_if_due(&mut self, cx: &mut Cx<'_>, policy: AppendFsync, now_ms: u64) {
        match policy {
            AppendFsync::Always => {
                self.synced = self.written.clone();
                self.synced_bytes = self.bytes;
                self.fsynced_bytes = self.bytes;
                self.last_fsync = now_ms;
                cx.persist(self.synced_write());
                cx.out.push(Effect::FsyncNow);
            }
            AppendFsync::EverySec if now_ms >= self.last_fsync + 1000 => {
                if self.syncing.is_none() {
                    self.syncing = Some((self.written.clone(), self.bytes));
                    cx.out.push(Effect::Fsync(Timer::FsyncDone));
                }
                self.last_fsync = now_ms;
            }
            _ => {}
        }
    }

    fn image(&self) -> DiskWrite {
        DiskWrite::Aof(Box::new(AofImage {
            written: self.written.clone(),
            synced: self.synced.clone(),
            base_bytes: self.base_bytes,
            bytes: self.bytes,
            synced_bytes: self.synced_bytes,
            sequence: self.sequence,
            incremental: if self.has_incremental { self.incremental_sequence } else { 0 },
            offsets: (self.start_offset, self.end_offset),
            base_format: self.base_format,
            is_folder: self.is_folder,
        }))
    }

    fn synced_write(&self) -> DiskWrite {
        DiskWrite::AofSynced(self.synced.clone(), self.synced_bytes)
    }
}

impl Server {
    /// Opens the existing file, or creates one with the current data as its base.
    ///
    /// redis: loadAppendOnlyFiles, aofOpenIfNeededOnServerStart @7.0.15
    /// deviates: with `repl.offset-from-aof`, the offsets are not stored in the manifests that
    /// `slotscope serve` writes. Writes before the first replica connects don't advance the offset.
    pub(super) fn open_aof(&mut self, cx: &mut Cx<'_>, found: Option<&AofImage>) {
        let (keys, bytes) = self.db.keys_and_bytes();
        let base = if keys == 0 { EMPTY_BASE } else { bytes };
        let is_folder = cx.rules.texts.has_aof_folder;
        let new_format = if is_folder { self.aof_base_format(cx) } else { None };
        let aof = &mut self.persist.aof;
        aof.enabled = true;
        aof.base_format = found.map_or(new_format, |image| image.base_format);
        aof.is_folder = is_folder;
        aof.selected_db = None;
        (aof.bytes, aof.base_bytes) =
            found.map_or((base, base), |image| (image.bytes, image.base_bytes));
        match found {
            Some(image) => aof.resume_sequence_numbers(image),
            None => aof.sequence = 1,
        }
        // Append to the last incremental file, or create the first one.
        let begun = !aof.has_incremental;
        aof.incremental_sequence += u64::from(begun);
        aof.has_incremental = true;
        aof.base_size = aof.bytes;
        aof.fsynced_bytes = aof.bytes;
        match found {
            Some(image) => {
                aof.written = image.written.clone();
                aof.synced = image.synced.clone();
                aof.synced_bytes = image.synced_bytes;
            }
            None => {
                aof.mark_written(&mut self.db);
                aof.synced = aof.written.clone();
                aof.synced_bytes = aof.bytes;
                cx.emit(Fact::AofCreated);
            }
        }
        let (start, end) = found.map_or((0, None), |image| image.offsets);
        aof.start_offset = start;
        aof.end_offset = None;
        if cx.rules.replication.aof_keeps_offset {
            self.repl.offset = end.unwrap_or(start + (aof.bytes - aof.base_bytes) as i64);
        }
        let moves_into_folder = found.is_some_and(|image| image.is_folder != is_folder);
        if begun || end.is_some() || moves_into_folder {
            cx.persist(aof.image());
        }
    }

    /// Returns the format of the base that a rewrite creates. `None` if that consists of commands.
    fn aof_base_format(&self, cx: &Cx<'_>) -> Option<DumpFormat> {
        self.conf.aof_use_rdb_preamble.then(|| cx.rules.version.dump_format())
    }

    /// Returns whether the append-only file is on, but will only exist once a child has written it.
    ///
    /// redis: server.h AOF_WAIT_REWRITE @7.0.15
    pub(crate) fn is_writing_first_aof(&self) -> bool {
        self.conf.appendonly && !self.persist.aof.enabled && self.persist.job() == Some(Job::Aof)
    }

    /// Makes the file hold the present data, with a base that is longer by `bytes`.
    pub(super) fn grow_aof_base(&mut self, cx: &mut Cx<'_>, bytes: u64) {
        self.persist.aof.base_format = self.aof_base_format(cx);
        let aof = &mut self.persist.aof;
        aof.bytes += bytes;
        aof.base_bytes += bytes;
        aof.base_size += bytes;
        aof.fsynced_bytes += bytes;
        aof.mark_written(&mut self.db);
        aof.mark_written_back();
        cx.persist(aof.image());
    }

    /// Stores the replication offset with the AOF before a shutdown, in versions that support this.
    pub(crate) fn close_aof(&mut self, cx: &mut Cx<'_>) {
        if self.persist.aof.enabled && cx.rules.replication.aof_keeps_offset {
            self.persist.aof.end_offset = Some(self.repl.offset);
            cx.persist(self.persist.aof.image());
        }
    }

    /// Adds a command to the AOF buffer. redis: feedAppendOnlyFile @7.0.15
    pub(crate) fn feed_aof(&mut self, db: u32, command: &Command) {
        let aof = &mut self.persist.aof;
        // Messages only go to replicas.
        let is = |name: &[u8]| command[0].eq_ignore_ascii_case(name);
        if !aof.enabled || is(b"publish") || is(b"spublish") {
            return;
        }
        if aof.selected_db != Some(db) {
            aof.selected_db = Some(db);
            aof.buffered_bytes += select(db).wire_len();
        }
        aof.buffered_bytes += command.wire_len();
        if let Some(log) = &mut aof.commands {
            log.waiting.push((db, command.clone()));
        }
    }

    /// Writes the buffer and calls fsync as configured. With `forced`, the write is not postponed
    /// by an fsync in progress.
    ///
    /// redis: flushAppendOnlyFile @7.0.15
    pub(crate) fn flush_aof(&mut self, cx: &mut Cx<'_>, forced: bool) {
        let is_exact = cx.rules.replication.times_fsync_exactly;
        let exact = cx.now.ms() + self.persist.aof.phase;
        let now = if is_exact { exact } else { exact / 1000 * 1000 };
        let policy = self.conf.appendfsync;
        let may_sync = !(self.conf.no_appendfsync_on_rewrite && self.persist.child.is_some());
        let aof = &mut self.persist.aof;
        if !aof.enabled || aof.is_flushed() {
            return;
        }
        let everysec = policy == AppendFsync::EverySec;
        if aof.buffered_bytes > 0 {
            if everysec && !forced && aof.postpones_write(cx, now) {
                return;
            }
            aof.postponed_since = None;
            if cx.disk_full {
                aof.fail_write(cx, policy);
                return;
            }
            if !aof.write_ok {
                aof.write_ok = true;
                cx.emit(Fact::AofWritesAgain);
            }
            aof.write(&mut self.db);
            if let Some(log) = &mut aof.commands {
                cx.persist(log.take());
            }
        }
        if may_sync {
            aof.sync_if_due(cx, policy, now);
        }
        if !everysec || self.db.journal_len() > MAX_JOURNAL {
            aof.trim_journal(&mut self.db);
        }
        if !aof.dirty {
            cx.persist(DiskWrite::AofWritten(aof.written.clone(), aof.bytes));
            aof.dirty = aof.synced_bytes < aof.bytes;
        }
    }

    /// Records the end of a background fsync. redis: aof_background_fsync @7.0.15
    pub(crate) fn fsync_done(&mut self, cx: &mut Cx<'_>) {
        let aof = &mut self.persist.aof;
        if let Some((data, bytes)) = aof.syncing.take() {
            aof.fsynced_bytes = bytes;
            if bytes >= aof.synced_bytes {
                aof.synced = data;
                aof.synced_bytes = bytes;
            }
            aof.trim_journal(&mut self.db);
            cx.persist(aof.synced_write());
        }
    }

    /// Returns the AOF's growth as a percentage if an automatic rewrite is due.
    ///
    /// redis: serverCron, aofRewriteLimited @7.0.15
    pub(crate) fn rewrite_due(&self, now: u64) -> Option<u64> {
        let aof = &self.persist.aof;
        let percent = u64::from(self.conf.auto_aof_rewrite_percentage);
        let is_small = aof.bytes <= self.conf.auto_aof_rewrite_min_size;
        if !aof.enabled || percent == 0 || self.persist.child.is_some() || is_small {
            return None;
        }
        let base = aof.base_size.max(1);
        let growth = (aof.bytes * 100 / base).saturating_sub(100);
        (growth >= percent && !aof.rewrite.is_paused(now)).then_some(growth)
    }

    /// redis: rewriteAppendOnlyFileBackground @7.0.15
    pub(crate) fn rewrite_aof(&mut self, cx: &mut Cx<'_>) {
        // The new base replaces everything up to here. Later commands go to a new incremental file.
        self.flush_aof(cx, true);
        self.persist.aof.rewrite.is_scheduled = false;
        self.persist.aof.rewrite.count += 1;
        self.persist.aof.selected_db = None;
        self.fork(cx, Job::Aof);
    }

    /// redis: backgroundRewriteDoneHandler @7.0.15
    pub(super) fn rewrite_done(&mut self, cx: &mut Cx<'_>, child: &Child, worked: bool) {
        let now = cx.now.unix();
        let cow = self.cow_bytes(child);
        let base_format = self.aof_base_format(cx);
        let aof = &mut self.persist.aof;
        aof.rewrite.cow_bytes = cow;
        aof.rewrite.last_seconds = Some(now.saturating_sub(child.since));
        aof.rewrite.last_ok = worked || child.killed;
        cx.emit(Fact::AofRewritten { ok: worked });
        if !worked {
            aof.rewrite.record_failure(now);
            return;
        }
        aof.base_format = base_format;
        aof.is_folder = cx.rules.texts.has_aof_folder;
        aof.rewrite.failures = 0;
        aof.rewrite.pause_minutes = 0;
        if !aof.enabled {
            // BGREWRITEAOF creates a file even without `appendonly`, but nothing is appended to it.
            aof.enabled = self.conf.appendonly;
            aof.written = StoredData::Data(child.data.clone());
            if aof.enabled {
                aof.mark_written(&mut self.db);
            }
        }
        let since = aof.bytes.saturating_sub(child.aof_bytes);
        aof.base_bytes = if child.data.total_keys() == 0 { EMPTY_BASE } else { child.bytes };
        aof.bytes = aof.base_bytes + since;
        aof.base_size = aof.bytes;
        aof.sequence += 1;
        aof.start_offset = child.history.map_or(self.repl.offset, |(_, offset, _)| offset);
        aof.end_offset = None;
        if let Some(log) = &mut aof.commands {
            // Subsequent commands go to a new file.
            log.feed = AofWriter::default();
        }
        aof.incremental_sequence += u64::from(aof.enabled);
        aof.has_incremental = aof.enabled;
        // Translate offsets in the old file to offsets in the new one. The new base is already on
        // disk, but later commands are on disk only if they were synced in the old file.
        let translate = |offset: u64| offset.saturating_sub(child.aof_bytes) + aof.base_bytes;
        aof.synced_bytes = translate(aof.synced_bytes);
        aof.fsynced_bytes = translate(aof.fsynced_bytes);
        if let Some((_, bytes)) = &mut aof.syncing {
            *bytes = translate(*bytes);
        }
        if aof.synced_bytes <= aof.base_bytes {
            aof.synced = StoredData::Data(child.data.clone());
            aof.synced_bytes = aof.base_bytes;
        }
        aof.trim_journal(&mut self.db);
        cx.persist(aof.image());
    }

    /// Starts or stops the append-only file after CONFIG SET appendonly.
    ///
    /// redis: startAppendOnly, stopAppendOnly @7.0.15
    pub(crate) fn apply_appendonly(&mut self, cx: &mut Cx<'_>) {
        let want = self.conf.appendonly;
        let on = self.persist.aof.enabled;
        if want && !on {
            self.rewrite_aof_soon(cx);
        } else if !want && on {
            self.flush_aof(cx, true);
            self.stop_aof(cx);
            self.kill_child(Job::Aof);
        }
    }

    /// Stops appending to the AOF. The file gets its own copy of the dataset, so that later changes
    /// do not affect it.
    pub(super) fn stop_aof(&mut self, cx: &mut Cx<'_>) {
        let aof = &mut self.persist.aof;
        aof.enabled = false;
        if self.db.has_journal() {
            for held in aof.held_states() {
                held.materialize(&self.db);
            }
            aof.trim_journal(&mut self.db);
            cx.persist(aof.image());
        }
    }

    /// Rewrites the file after a full synchronisation has replaced the dataset.
    ///
    /// redis: restartAOFAfterSYNC @7.0.15
    pub(super) fn restart_aof(&mut self, cx: &mut Cx<'_>) {
        if self.conf.appendonly {
            self.stop_aof(cx);
            self.rewrite_aof_soon(cx);
        }
    }

    /// Restarts an append-only file that a failed synchronisation has stopped, unless the next one
    /// will do so.
    ///
    /// redis: replicationUnsetMaster @7.0.15
    pub(crate) fn resume_aof(&mut self, cx: &mut Cx<'_>) {
        let Persist { aof, loading, .. } = &self.persist;
        let is_stopped = !aof.enabled && !aof.rewrite.is_scheduled && !self.is_writing_first_aof();
        let awaits_full_sync = self.repl.is_replica() && self.repl.cached_master.is_none();
        if is_stopped && loading.is_none() && !awaits_full_sync {
            self.restart_aof(cx);
        }
    }

    fn rewrite_aof_soon(&mut self, cx: &mut Cx<'_>) {
        if self.persist.child.is_some() {
            self.persist.aof.rewrite.is_scheduled = true;
        } else {
            self.rewrite_aof(cx);
        }
    }
}
