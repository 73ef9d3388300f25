//! Detects lost writes during a run, checking whenever a slot changes owner or keys may have been
//! deleted.
//!
//! A client numbers its writes to each key, and the value contains the number
//! ([`crate::redis::tools::clients::history`]). So the value on a node identifies the last write it
//! has, and all later ones are lost. Between checks, a write is safe if the owner of its slot
//! acknowledged it.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::data::Shortfall;
use super::flushes::{Flush, UndoneFlush};
use super::loss::{Loss, LossCourse, OwnerChange};
use super::owners::{Move, Owners, Process};
use super::record::{AckedWrites, WriteRange, WriteRecord};
use super::takeovers::Takeovers;
use super::values::{copies, newest_replica, version_on, write_number};
use super::{Cause, clients};
use crate::redis::tools::clients::history::{History, Register};
use crate::redis::tools::clients::{App, Client};
use crate::trace::{Fact, HostId, Level};
use crate::world::World;

/// Tracks the outcome of all writes during a run. Call [`Book::watch`] after every event.
#[derive(Clone, Debug, Default)]
pub struct Book {
    events_seen: usize,
    late_writes_seen: usize,
    pub(super) owners: Owners,
    /// Whether the deployment was already formed at the previous call of [`Book::watch`].
    has_begun: bool,
    takeovers: Takeovers,
    /// The hosts on which `redis-cli --cluster fix` is running. It changes the owner of a slot
    /// before it moves the keys, so until it ends, keys on any master count.
    fixing: BTreeSet<HostId>,
    /// The owners whose host has come back without data, but not as the master of their slots.
    erased: Vec<Process>,
    pub(super) records: BTreeMap<HostId, WriteRecord>,
    /// Shared with copies, of which the player makes several for each simulated second.
    pub(super) owner_changes: Arc<Vec<OwnerChange>>,
    /// For each write by a client without a [`History`], the number of leading entries in
    /// `owner_changes` that it is known to have survived.
    pub(super) survived: BTreeMap<HostId, Vec<usize>>,
    pub(super) shortfalls: Vec<Shortfall>,
    pub(super) flushes: Vec<Flush>,
    pub undone_flushes: Vec<UndoneFlush>,
    /// By their index in [`World::command_writes`].
    pub(super) commands_lost_in_changes: BTreeMap<usize, Loss>,
    /// When [`Book::close`] last settled all writes.
    closed_at: Option<EventCounts>,
}

/// Identifies a moment of a run, even among several at the same time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct EventCounts {
    dispatched: u64,
    recorded: usize,
}

impl EventCounts {
    fn of(w: &World) -> EventCounts {
        EventCounts { dispatched: w.dispatched(), recorded: w.trace.events.len() }
    }
}

/// What the latest events have done that calls for a look at the keys.
#[derive(Default)]
struct News {
    may_have_deleted: bool,
    has_copied_master: bool,
    has_dropped_slots: bool,
    has_moved_node: bool,
    has_started_server: bool,
    fixes_started: Vec<HostId>,
    tools_ended: Vec<HostId>,
    flushed: Vec<HostId>,
}

impl Book {
    /// Processes the events since the last call.
    pub fn watch(&mut self, w: &World) {
        if self.events_seen >= w.trace.events.len() && !self.has_late_writes(w) {
            return;
        }
        let news = self.read_events(w);
        if news.has_moved_node {
            // A node has moved to another address. Process the clients' histories now, because they
            // identify nodes by address, and another node may soon get the old one.
            self.read_histories(w);
        }
        let moves = self.owners.update(w);
        if !self.has_begun {
            self.has_begun = w.formed_at.is_some();
        } else if !moves.is_empty() {
            self.apply_moves(w, &moves);
        }
        for &host in &news.flushed {
            self.note_flush(w, host);
        }
        self.verify_late_writes(w);
        if news.has_started_server {
            self.note_erased_owners(w);
        }
        // Writes are settled before `fix` closes a slot, and again before the owner has to have
        // all keys.
        let has_fixed = news.tools_ended.iter().any(|host| self.fixing.contains(host));
        if self.has_begun && (has_fixed || !news.fixes_started.is_empty()) {
            self.verify(w, Cause::LeftBehind);
        }
        self.fixing.extend(news.fixes_started);
        self.fixing.retain(|host| !news.tools_ended.contains(host));
        if self.has_begun && news.may_have_deleted {
            self.verify(w, Cause::Deleted);
        }
        let has_tool_ended = !news.tools_ended.is_empty();
        if self.has_begun && (news.may_have_deleted || news.has_copied_master || has_tool_ended) {
            self.look_for_wipes(w);
        }
        if self.has_begun && (has_fixed || news.has_dropped_slots) {
            // If two nodes each believe that the other one owns a slot, no node claims it. Then
            // `moves` does not contain the slot, although its keys are gone.
            self.verify(w, Cause::LeftBehind);
        }
    }

    /// Like [`Book::watch`], but finds the same in a run with debug facts as in one without them.
    pub(crate) fn watch_notices(&mut self, w: &World) {
        let news = w.trace.events.get(self.events_seen..).unwrap_or_default();
        if news.iter().any(|event| event.fact.level() <= Level::Notice) || self.has_late_writes(w) {
            self.watch(w);
        } else {
            self.events_seen = w.trace.events.len();
        }
    }

    /// Returns whether servers have read writes that their clients had given up. No event tells.
    pub(in crate::check) fn has_late_writes(&self, w: &World) -> bool {
        self.late_writes_seen < w.net.late_writes.len()
    }

    /// Looks at the keys of late writes now, before their next write hides what they have replaced.
    fn verify_late_writes(&mut self, w: &World) {
        for (host, key) in &w.net.late_writes[self.late_writes_seen..] {
            let Some(app) = w.client(*host).and_then(Client::app) else { continue };
            let Some(key) = app.number_of_key(key) else { continue };
            let mut record = self.records.remove(host).unwrap_or_default();
            record.read_history(w, app);
            self.verify_key(w, &mut record, app, key, Cause::Overtaken);
            self.records.insert(*host, record);
        }
        self.late_writes_seen = w.net.late_writes.len();
    }

    /// Returns the approximate size of a copy in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let keys: usize = self.records.values().map(|record| record.keys.bytes()).sum();
        let survived: usize = self.survived.values().map(|all| size_of_val(&all[..])).sum();
        keys + survived
    }

    fn read_events(&mut self, w: &World) -> News {
        let events = &w.trace.events;
        let mut news = News::default();
        for e in events.get(self.events_seen..).unwrap_or_default() {
            self.takeovers.watch(w, e);
            match &e.fact {
                Fact::MasterModeEnabled { .. } => self.owners.note_promotion(w, e.host),
                Fact::Command { text, .. } => news.may_have_deleted |= may_delete(text),
                Fact::Flushed => news.flushed.push(e.host),
                Fact::SyncDone => news.has_copied_master = true,
                Fact::DirtySlotsDeleted { .. } => news.has_dropped_slots = true,
                Fact::Ready { .. } => news.has_started_server = true,
                Fact::Moved { .. } => news.has_moved_node = true,
                Fact::ToolStarted { line } if is_fix(line) => news.fixes_started.push(e.host),
                Fact::ToolEnded { .. } => news.tools_ended.push(e.host),
                _ => {}
            }
        }
        self.events_seen = events.len();
        news
    }

    /// Catches up on the histories of the clients, so that a copy does not have to.
    pub fn read_histories(&mut self, w: &World) {
        for (host, app) in apps(w) {
            self.records.entry(host).or_default().read_history(w, app);
        }
    }

    /// Returns the book with all writes so far settled.
    pub(super) fn closed(&self, w: &World) -> Cow<'_, Book> {
        let mut book = Cow::Borrowed(self);
        if self.closed_at != Some(EventCounts::of(w)) {
            book.to_mut().close(w);
        }
        book
    }

    /// Settles the remaining writes at the end of the run.
    pub(in crate::check) fn close(&mut self, w: &World) {
        self.watch(w);
        // A slot may have changed hands in a reshard, and nobody has recorded that yet.
        let moves = self.owners.update(w);
        if self.has_begun && !moves.is_empty() {
            self.apply_moves(w, &moves);
        }
        self.verify(w, Cause::Unexplained);
        self.note_erased_owners(w);
        self.mark_erased_as_lost(w);
        self.closed_at = Some(EventCounts::of(w));
    }

    /// Handles slots that changed owner. Writes that the new owner does not have are lost.
    fn apply_moves(&mut self, w: &World, moves: &[Move]) {
        let mut groups = self.group_by_owners(w, moves);
        for change in &groups {
            self.compare_data(w, change);
            self.compare_commands(w, change);
            self.compare_flushes(w, change);
        }
        for (host, app) in apps(w) {
            let mut record = self.records.remove(&host).unwrap_or_default();
            record.read_history(w, app);
            for change in &groups {
                for key in record.keys_in(&app.history, &change.slots) {
                    self.apply_change(w, &mut record, app, key, change);
                }
            }
            self.records.insert(host, record);
        }
        Arc::make_mut(&mut self.owner_changes).append(&mut groups);
        self.note_survivors(w);
        self.takeovers.complete(moves);
    }

    /// Returns one change for each pair of an old and a new owner.
    fn group_by_owners(&self, w: &World, moves: &[Move]) -> Vec<OwnerChange> {
        let mut groups: Vec<OwnerChange> = Vec::new();
        for moved in moves {
            let same_owners =
                groups.iter_mut().find(|change| change.from == moved.from && change.to == moved.to);
            match same_owners {
                Some(change) => change.slots.extend(moved.slots.clone()),
                None => groups.push(OwnerChange {
                    at: w.now(),
                    from: moved.from,
                    to: moved.to,
                    slots: moved.slots.clone().collect(),
                    cause: self.takeovers.cause(w, moved.from, moved.to.host),
                }),
            }
        }
        groups
    }

    /// Settles the writes to one key whose slot has changed owner.
    fn apply_change(
        &self,
        w: &World,
        record: &mut WriteRecord,
        app: &App,
        key: u32,
        change: &OwnerChange,
    ) {
        let history = &app.history;
        let register = history.register(key);
        let new = change.to.host;
        self.settle(w, record, history, key, change.from, Some(new));
        record.recover(history, key, || version_on(w, new, app, key));
        record.restore(key, |loss| loss.is_still_on(w, new));
        record.keys.entry(key).owner_changes += 1;
        let newest = self.last_write_on_owner(w, change.to, app, key);
        let old = change.from.map(|from| from.host);
        let last_ack = old.and_then(|old| record.last_acks.get(&old).copied());
        let loss = Loss::in_change(w, change, last_ack.unwrap_or(change.at));
        if newest < register.acked {
            self.mark_dropped_by_new_owner(w, record, history, key, change, newest);
            if let Some((version, replica)) = newest_replica(w, app, key, old) {
                let on_replica = WriteRange { after: newest, last: version.min(register.acked) };
                record.mark_lost(history, key, on_replica, Loss { copy_on: Some(replica), ..loss });
            }
        }
        let returned = self.is_return_of_former_owner(change, register.slot).then_some(new);
        record.apply_owner_change(history, key, newest, loss, returned);
    }

    /// Marks the writes after number `newest` as lost that the new owner has acknowledged as a
    /// second master, and has dropped since.
    fn mark_dropped_by_new_owner(
        &self,
        w: &World,
        record: &mut WriteRecord,
        history: &History,
        key: u32,
        change: &OwnerChange,
        newest: u32,
    ) {
        let Register { acked, slot, .. } = history.register(key);
        let new = change.to.host;
        let old = change.from.map(|from| from.host);
        let missing =
            WriteRange { after: record.keys.entry(key).inherited.max(newest), last: acked };
        for AckedWrites { writes, by } in record.writes_by_node(key, missing) {
            if by == new && old != Some(new) {
                let last_ack = record.last_acks.get(&new).copied().unwrap_or(change.at);
                let loss = Loss::stray(w, new, old, last_ack, self.changes_of(slot));
                record.mark_lost(history, key, writes, loss);
            }
        }
    }

    /// Returns whether a former owner got the slot back without an orderly handover.
    fn is_return_of_former_owner(&self, change: &OwnerChange, slot: u16) -> bool {
        let was_owner = |before: &OwnerChange| {
            before.from.is_some_and(|f| f.host == change.to.host) && before.moves(slot)
        };
        let is_other_host = change.from.is_some_and(|f| f.host != change.to.host);
        is_other_host
            && !matches!(change.cause, Cause::LeftBehind | Cause::Superseded | Cause::Resynced)
            && self.owner_changes.iter().any(was_owner)
    }

    pub(super) fn changes_of(&self, slot: u16) -> impl DoubleEndedIterator<Item = &OwnerChange> {
        self.owner_changes.iter().filter(move |change| change.moves(slot))
    }

    /// Decides whether the writes to a key that were acknowledged since the last call are kept or
    /// lost. They are kept if the slot's current or next owner acknowledged them, or if the current
    /// owner already had them when it became the owner.
    fn settle(
        &self,
        w: &World,
        record: &mut WriteRecord,
        history: &History,
        key: u32,
        owner: Option<Process>,
        next: Option<HostId>,
    ) {
        let Register { acked, slot, .. } = history.register(key);
        let settled = *record.keys.entry(key);
        let unsettled = WriteRange { after: settled.last, last: acked };
        if unsettled.is_empty() {
            return;
        }
        for AckedWrites { mut writes, by } in record.writes_by_node(key, unsettled) {
            let is_by_owner = owner
                .is_some_and(|owner| owner.host == by || self.is_being_merged(w, by, owner.host));
            writes.after = writes.after.max(settled.inherited);
            if !is_by_owner && next != Some(by) && !writes.is_empty() {
                let last_ack = record.last_acks.get(&by).copied().unwrap_or(w.now());
                let owner = owner.map(|owner| owner.host);
                let loss = Loss::stray(w, by, owner, last_ack, self.changes_of(slot));
                record.mark_lost(history, key, writes, loss);
            }
        }
        record.keys.entry(key).last = acked;
    }

    /// Returns whether `redis-cli --cluster fix` may be about to move keys from a node to an owner.
    fn is_being_merged(&self, w: &World, node: HostId, owner: HostId) -> bool {
        !self.fixing.is_empty()
            && w.hosts.get(node).is_some_and(|host| host.is_active())
            && w.claimed(node).is_some()
            && !w.net.is_cut(node, owner)
    }

    /// Returns the number of the last write to a key that its owner has, or zero if there is none.
    /// Keys that are being moved to or from the owner count as well.
    fn last_write_on_owner(&self, w: &World, owner: Process, app: &App, key: u32) -> u32 {
        let newest_on = |host| version_on(w, host, app, key);
        let slot = app.history.register(key).slot;
        let newest = newest_on(owner.host).max(importer(w, owner, slot).map_or(0, newest_on));
        if self.fixing.is_empty() {
            return newest;
        }
        let others = w.node_hosts().filter(|&node| self.is_being_merged(w, node, owner.host));
        others.map(newest_on).fold(newest, u32::max)
    }

    /// Compares every key with the data of its slot's owner. Missing writes count as lost due to
    /// `cause`, or due to [`Cause::Overtaken`] if an older write replaced them.
    fn verify(&mut self, w: &World, cause: Cause) {
        for (host, app) in apps(w) {
            let mut record = self.records.remove(&host).unwrap_or_default();
            record.read_history(w, app);
            record.unserved = 0;
            for (key, register) in app.history.registers.iter() {
                if register.acked > 0 {
                    self.verify_key(w, &mut record, app, key, cause);
                }
            }
            self.records.insert(host, record);
        }
    }

    fn verify_key(&self, w: &World, record: &mut WriteRecord, app: &App, key: u32, cause: Cause) {
        let history = &app.history;
        let Register { acked, slot, .. } = history.register(key);
        let owner = self.owners.owner_of(slot);
        let importer = owner.and_then(|owner| importer(w, owner, slot));
        self.settle(w, record, history, key, owner, importer);
        let Some(owner) = owner.filter(|owner| owner.is_running(w)) else {
            record.unserved += record.count_kept(history, key);
            return;
        };
        record.recover(history, key, || version_on(w, owner.host, app, key));
        let newest = self.last_write_on_owner(w, owner, app, key);
        // An unacknowledged write can arrive after newer, acknowledged ones and replace them.
        let is_late = newest > 0 && history.acked_between(key, newest - 1, newest) == 0;
        let cause = if is_late { Cause::Overtaken } else { cause };
        let loss = Loss::found(w, cause, LossCourse::Other);
        record.mark_lost(history, key, WriteRange { after: newest, last: acked }, loss);
    }

    /// Remembers them, because such a host may later stop again, or copy other data.
    fn note_erased_owners(&mut self, w: &World) {
        for owner in self.owners.processes() {
            let is_erased = !owner.is_running(w)
                && w.server(owner.host).is_some_and(|server| !server.loading)
                && w.db(owner.host).is_some_and(|db| db.total_keys() == 0);
            if is_erased && !self.erased.contains(&owner) {
                self.erased.push(owner);
            }
        }
    }

    /// Returns the loss of a slot's writes if its owner was restarted without data, and no node has
    /// served the slot since.
    pub(super) fn erasure(&self, w: &World, slot: u16) -> Option<Loss> {
        let owner = self.owners.owner_of(slot).filter(|owner| self.erased.contains(owner))?;
        Some(Loss::found(w, Cause::EmptyRestart, LossCourse::Restart { master: owner.host }))
    }

    /// Marks the unserved writes of erased slots as lost if no other node has them.
    fn mark_erased_as_lost(&mut self, w: &World) {
        for (host, app) in apps(w) {
            let mut record = self.records.remove(&host).unwrap_or_default();
            for (key, register) in app.history.registers.iter() {
                let Some(loss) = self.erasure(w, register.slot) else { continue };
                let name = app.key(key);
                let copies = copies(w, &name).map(|value| write_number(Some(value)));
                // A stray master's later write says nothing about the earlier ones.
                let newest = copies.filter(|&number| !record.is_lost(key, number)).max();
                let missing = WriteRange { after: newest.unwrap_or(0), last: register.acked };
                record.unserved -= record.mark_lost(&app.history, key, missing, loss);
            }
            self.records.insert(host, record);
        }
    }
}

fn apps(w: &World) -> impl Iterator<Item = (HostId, &App)> {
    clients(w).filter_map(|(host, c)| Some((host, c.app()?)))
}

/// Returns the node to which the owner is migrating a slot. It accepts writes after ASK.
pub(super) fn importer(w: &World, owner: Process, slot: u16) -> Option<HostId> {
    w.names.owner(*w.bus(owner.host)?.migrating_to.get(&slot)?)
}

/// Returns whether the arguments of redis-cli contain `--cluster fix`.
fn is_fix(line: &str) -> bool {
    let words: Vec<&str> = line.split(' ').collect();
    words.windows(2).any(|pair| pair == ["--cluster", "fix"])
}

/// Returns whether an operator's command may change data.
fn may_delete(text: &str) -> bool {
    let first = text.split(' ').next().unwrap_or("");
    !["CLUSTER", "INFO", "CONFIG", "PING", "GET", "DBSIZE"]
        .iter()
        .any(|c| first.eq_ignore_ascii_case(c))
}
