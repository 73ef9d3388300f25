//! Detects lost writes during a run, checking whenever a slot changes owner or keys may have been
//! deleted.
//!
//! A client numbers its writes to each key, and the value contains the number
//! ([`crate::redis::tools::clients::history`]). So the value on a node identifies the last write it
//! has, and all later ones are lost. Between checks, a write is safe if the owner of its slot
//! acknowledged it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::loss::{Loss, LossCourse, OwnerChange, situation_now};
use super::owners::{Move, Owners, Process};
use super::record::{AckedWrites, WriteRecord};
use super::values::{copies, has_key, has_member, newest_replica, version_on, write_number};
use super::{Cause, clients};
use crate::check::shards::ShardHistory;
use crate::redis::tools::clients::history::{History, Register};
use crate::redis::tools::clients::{App, ClientSpec};
use crate::slot::key_slot;
use crate::trace::{Fact, HostId};
use crate::world::{World, host::Program};

/// Tracks the outcome of all writes during a run. Call [`Book::watch`] after every event.
#[derive(Clone, Debug, Default)]
pub struct Book {
    events_seen: usize,
    pub(super) owners: Owners,
    has_begun: bool,
    /// Nodes that received CLUSTER FAILOVER with FORCE or TAKEOVER, and have not taken over any
    /// slots since.
    forced: Vec<HostId>,
    promoted: Vec<HostId>,
    /// The hosts on which `redis-cli --cluster fix` is running. It changes the owner of a slot
    /// before it moves the keys, so until it ends, keys on any master count.
    fixing: BTreeSet<HostId>,
    /// Promoted replicas that did not have their shard's data.
    promoted_without_data: Vec<HostId>,
    shards: ShardHistory,
    pub(super) records: BTreeMap<HostId, WriteRecord>,
    /// Shared with copies, of which the player makes several for each simulated second.
    pub(super) owner_changes: Arc<Vec<OwnerChange>>,
    /// Nodes that have not synchronised with a master since their last restart.
    restarted: BTreeSet<HostId>,
    /// For each write by a client without a [`History`], the number of leading entries in
    /// `owner_changes` that it is known to have survived.
    pub(super) survived: BTreeMap<HostId, Vec<usize>>,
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
    has_dropped_slots: bool,
    has_moved_node: bool,
    fixes_started: Vec<HostId>,
    tools_ended: Vec<HostId>,
}

impl Book {
    /// Processes the events since the last call.
    pub fn watch(&mut self, w: &World) {
        if self.events_seen >= w.trace.events.len() {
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
        if self.has_begun && (has_fixed || news.has_dropped_slots) {
            // If two nodes each believe that the other one owns a slot, no node claims it. Then
            // `moves` does not contain the slot, although its keys are gone.
            self.verify(w, Cause::LeftBehind);
        }
    }

    fn read_events(&mut self, w: &World) -> News {
        let events = &w.trace.events;
        let mut news = News::default();
        for e in &events[self.events_seen..] {
            if !self.shards.observe(w, e) {
                self.promoted_without_data.push(e.host);
            }
            match &e.fact {
                Fact::TakingOver | Fact::ManualAccepted { forced: true } => {
                    self.forced.push(e.host)
                }
                Fact::Promoted { .. } => self.promoted.push(e.host),
                Fact::MasterModeEnabled { .. } => self.owners.note_promotion(w, e.host),
                Fact::Command { text, .. } => news.may_have_deleted |= may_delete(text),
                Fact::DirtySlotsDeleted { .. } => news.has_dropped_slots = true,
                Fact::Moved { .. } => news.has_moved_node = true,
                Fact::ToolStarted { line } if is_fix(line) => news.fixes_started.push(e.host),
                Fact::ToolEnded { .. } => news.tools_ended.push(e.host),
                Fact::Started { boot: 2.., .. } => {
                    self.restarted.insert(e.host);
                }
                Fact::SyncDone | Fact::PartialResync { .. } => {
                    self.restarted.remove(&e.host);
                }
                _ => {}
            }
        }
        self.events_seen = events.len();
        news
    }

    /// Catches up on the histories of the clients, so that a copy does not have to.
    pub(crate) fn read_histories(&mut self, w: &World) {
        for (host, app) in apps(w) {
            self.records.entry(host).or_default().read_history(w, app);
        }
    }

    /// Returns whether `close` has been called and nothing has happened in the world since.
    pub(super) fn is_closed(&self, w: &World) -> bool {
        self.closed_at == Some(EventCounts::of(w))
    }

    /// Returns a copy in which all writes so far are settled, for several counts of one moment.
    pub(crate) fn closed_copy(&self, w: &World) -> Book {
        let mut book = self.clone();
        book.close(w);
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
        self.mark_erased_as_lost(w);
        self.closed_at = Some(EventCounts::of(w));
    }

    /// Handles slots that changed owner. Writes that the new owner does not have are lost.
    fn apply_moves(&mut self, w: &World, moves: &[Move]) {
        let mut groups = self.group_by_owners(w, moves);
        for (host, app) in apps(w) {
            let mut record = self.records.remove(&host).unwrap_or_default();
            record.read_history(w, app);
            for (key, register) in app.history.registers.iter() {
                if register.issued > 0
                    && let Some(change) = groups.iter().find(|change| change.moves(register.slot))
                {
                    self.apply_change(w, &mut record, app, key, change);
                }
            }
            self.records.insert(host, record);
        }
        Arc::make_mut(&mut self.owner_changes).append(&mut groups);
        self.note_survivors(w);
        self.promoted.clear();
        self.promoted_without_data.clear();
        let taken: Vec<HostId> = moves.iter().map(|m| m.to.host).collect();
        self.forced.retain(|h| !taken.contains(h));
    }

    /// Returns one change for each pair of an old and a new owner.
    fn group_by_owners(&self, w: &World, moves: &[Move]) -> Vec<OwnerChange> {
        let mut groups: Vec<OwnerChange> = Vec::new();
        for moved in moves {
            match groups
                .iter_mut()
                .find(|change| change.from == moved.from && change.to == moved.to)
            {
                Some(change) => change.slots.extend(moved.slots.clone()),
                None => {
                    let cause = self.cause(w, moved.from, moved.to);
                    groups.push(OwnerChange {
                        at: w.now(),
                        from: moved.from,
                        to: moved.to,
                        slots: moved.slots.clone().collect(),
                        cause,
                        was_restarted: self.restarted.contains(&moved.to.host),
                    });
                }
            }
        }
        groups
    }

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
        record.restore(history, key, |loss| loss.is_still_on(w, new));
        record.keys.entry(key).owner_changes += 1;
        let has = self.last_write_on_owner(w, change.to, app, key);
        let old = change.from.map(|from| from.host);
        let last_ack = old.and_then(|old| record.last_acks.get(&old).copied());
        let loss = Loss::in_change(w, change, last_ack.unwrap_or(change.at));
        if has < register.acked {
            // The new owner may have acknowledged some as a second master, and dropped them.
            let base = record.keys.entry(key).base.max(has);
            for AckedWrites { from, to, by } in record.writes_by_node(key, base, register.acked) {
                if by == new && old != Some(new) {
                    let last_ack = record.last_acks.get(&new).copied().unwrap_or(change.at);
                    let stray = Loss::stray(w, new, old, last_ack, self.changes_of(register.slot));
                    record.mark_lost(history, key, from, to, stray);
                }
            }
            if let Some((version, replica)) = newest_replica(w, app, key, old) {
                let loss = Loss { copy_on: Some(replica), ..loss };
                record.mark_lost(history, key, has, version.min(register.acked), loss);
            }
        }
        let returned = self.is_return_of_former_owner(change, register.slot).then_some(new);
        record.apply_owner_change(history, key, has, loss, returned);
    }

    /// Records which writes survived this ownership change, so that a later loss is not blamed on
    /// it.
    fn note_survivors(&mut self, w: &World) {
        for (host, machine) in w.hosts.enumerate() {
            let Some(program) = &machine.program else { continue };
            let Some(present) = self.writes_on_owners(w, program) else { continue };
            let survived = self.survived.entry(host).or_default();
            survived.resize(present.len(), 0);
            for (survived, is_present) in survived.iter_mut().zip(present) {
                if is_present {
                    *survived = self.owner_changes.len();
                }
            }
        }
    }

    /// Returns for each write whether the owner of its slot has it. `None` unless the program is a
    /// client without a [`History`].
    fn writes_on_owners(&self, w: &World, program: &Program) -> Option<Vec<bool>> {
        let mut present = Vec::new();
        match program {
            Program::Client(client) => {
                let ClientSpec::Writer { key, .. } = &client.spec else { return None };
                for (i, write) in client.writes.iter().enumerate() {
                    let owner = self.owners.owner_of(write.slot);
                    present.push(owner.is_some_and(|owner| has_member(w, owner, key, i)));
                }
            }
            Program::SentinelClient(client) => {
                for (n, ..) in &client.acks {
                    let key = format!("{}:{n}", client.spec.prefix);
                    let owner = self.owners.owner_of(key_slot(key.as_bytes()));
                    present.push(owner.is_some_and(|owner| has_key(w, owner, &key)));
                }
            }
            _ => return None,
        }
        Some(present)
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

    /// Returns why writes are lost when `to` replaces `from` as the owner.
    fn cause(&self, w: &World, from: Option<Process>, to: Process) -> Cause {
        match from {
            Some(from) if from.host == to.host => {
                let empty = w.db(to.host).is_none_or(|db| !db.has_keys());
                if empty { Cause::EmptyRestart } else { Cause::OldFile }
            }
            _ if self.forced.contains(&to.host) => Cause::Forced,
            _ if self.promoted_without_data.contains(&to.host) => Cause::Unexplained,
            Some(from) if !self.promoted.contains(&to.host) && self.owners.is_running(w, from) => {
                match w.server(from.host) {
                    // Only cluster nodes can give slots away.
                    Some(s) if s.bus.is_some() => Cause::LeftBehind,
                    // The sentinels have replaced a master that is still running.
                    Some(s) if !s.repl.is_replica() && w.plan.has_sentinels() => {
                        situation_now(w, from.host, to.host)
                    }
                    _ => Cause::Resynced,
                }
            }
            Some(from) if self.owners.is_running(w, from) => situation_now(w, from.host, to.host),
            Some(_) => Cause::DiedFirst,
            None => Cause::Unexplained,
        }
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
        if acked <= settled.upto {
            return;
        }
        for AckedWrites { from, to, by } in record.writes_by_node(key, settled.upto, acked) {
            let is_owner = |o: Process| o.host == by || self.is_being_merged(w, by, o.host);
            let stale = !owner.is_some_and(is_owner) && next != Some(by);
            // Writes up to `base` are safe, because the current owner already had them when it
            // became the owner.
            let from = from.max(settled.base);
            if stale && from < to {
                let last_ack = record.last_acks.get(&by).copied().unwrap_or(w.now());
                let owner = owner.map(|owner| owner.host);
                let loss = Loss::stray(w, by, owner, last_ack, self.changes_of(slot));
                record.mark_lost(history, key, from, to, loss);
            }
        }
        record.keys.entry(key).upto = acked;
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
        let at = |host| version_on(w, host, app, key);
        let slot = app.history.register(key).slot;
        let has = at(owner.host).max(importer(w, owner, slot).map_or(0, at));
        if self.fixing.is_empty() {
            return has;
        }
        let others = w.node_hosts().filter(|&node| self.is_being_merged(w, node, owner.host));
        others.map(at).fold(has, u32::max)
    }

    /// Compares every key with the data of its slot's owner. Missing writes count as lost due to
    /// `cause`, or due to [`Cause::Overtaken`] if an older write replaced them.
    fn verify(&mut self, w: &World, cause: Cause) {
        for (host, app) in apps(w) {
            let mut record = self.records.remove(&host).unwrap_or_default();
            record.read_history(w, app);
            record.unserved = 0;
            for (key, register) in app.history.registers.iter() {
                if register.acked == 0 {
                    continue;
                }
                let owner = self.owners.owner_of(register.slot);
                let importer = owner.and_then(|owner| importer(w, owner, register.slot));
                self.settle(w, &mut record, &app.history, key, owner, importer);
                match owner.filter(|&process| self.owners.is_running(w, process)) {
                    Some(process) => {
                        record.recover(&app.history, key, || version_on(w, process.host, app, key));
                        let has = self.last_write_on_owner(w, process, app, key);
                        // An unacknowledged write can arrive after newer, acknowledged ones and
                        // replace them.
                        let late = has > 0 && app.history.acked_between(key, has - 1, has) == 0;
                        let cause = if late { Cause::Overtaken } else { cause };
                        let loss = Loss::found(w, cause, LossCourse::Other);
                        record.mark_lost(&app.history, key, has, register.acked, loss);
                    }
                    None => record.unserved += record.count_kept(&app.history, key),
                }
            }
            self.records.insert(host, record);
        }
    }

    /// Returns the loss of a slot's writes if its owner was restarted without data, and no node has
    /// served the slot since.
    pub(super) fn erasure(&self, w: &World, slot: u16) -> Option<Loss> {
        let owner = self.owners.owner_of(slot)?;
        let is_erased = !self.owners.is_running(w, owner)
            && w.server(owner.host).is_some_and(|server| !server.loading)
            && w.db(owner.host).is_some_and(|db| !db.has_keys());
        let course = LossCourse::Restart { master: owner.host };
        is_erased.then(|| Loss::found(w, Cause::EmptyRestart, course))
    }

    /// Marks the unserved writes of erased slots as lost if no other node has them.
    fn mark_erased_as_lost(&mut self, w: &World) {
        for (host, app) in apps(w) {
            let mut record = self.records.remove(&host).unwrap_or_default();
            for (key, register) in app.history.registers.iter() {
                let Some(loss) = self.erasure(w, register.slot) else { continue };
                let name = app.key(key);
                let newest = copies(w, &name).map(|value| write_number(Some(value))).max();
                let has = newest.unwrap_or(0);
                record.unserved -= record.mark_lost(&app.history, key, has, register.acked, loss);
            }
            self.records.insert(host, record);
        }
    }
}

fn apps(w: &World) -> impl Iterator<Item = (HostId, &App)> {
    clients(w).filter_map(|(host, c)| Some((host, c.app()?)))
}

/// Returns the node to which the owner is migrating a slot. It accepts writes after ASK.
fn importer(w: &World, owner: Process, slot: u16) -> Option<HostId> {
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
