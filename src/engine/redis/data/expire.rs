//! Key lookup and expiry.

use crate::base::Bytes;
use crate::redis::server::{Server, command::Caller};
use crate::redis::{Cx, data::keyspace::Object};

/// The number of keys that the active expire cycle samples at a time.
///
/// redis: ACTIVE_EXPIRE_CYCLE_KEYS_PER_LOOP @7.0.15
const KEYS_PER_LOOP: usize = 20;
/// The cycle continues while more than this percentage of a sample has expired.
/// redis: ACTIVE_EXPIRE_CYCLE_ACCEPTABLE_STALE @7.0.15
const ACCEPTABLE_STALE: usize = 10;

impl Server {
    /// redis: keyIsExpired @7.0.15
    pub(crate) fn has_expired(&self, key: &[u8], now_ms: u64) -> bool {
        !self.loading && self.db.expire_at(key).is_some_and(|at| now_ms > at)
    }

    /// Returns whether a key has expired from this caller's point of view. If so, a master deletes
    /// it, as does a writable replica before a write. No key is deleted while writes are paused.
    /// Commands from the replication stream still see expired keys. redis: expireIfNeeded @7.0.15
    pub(super) fn expire_if_needed(
        &mut self,
        cx: &Cx<'_>,
        caller: Caller,
        key: &[u8],
        write: bool,
    ) -> bool {
        if self.db.expires_len() == 0 || !self.has_expired(key, cx.now.ms()) {
            return false;
        }
        if caller.is_master && (self.db.is_hidden(key) || self.repl.is_replica()) {
            return false;
        }
        if self.repl.is_replica() && (!write || self.conf.replica_read_only) {
            return true;
        }
        if !self.is_paused(cx.now.ms()) {
            self.delete_expired(key);
        }
        true
    }

    /// redis: deleteExpiredKeyAndPropagate @7.0.15
    fn delete_expired(&mut self, key: &[u8]) {
        self.db.remove(key);
        self.stats.expired_keys += 1;
        self.signal_modified_key(key);
        self.propagate([Bytes::from(b"DEL"), Bytes::from(key)].into());
    }

    /// Looks up a key for reading, and counts a keyspace hit or miss. redis: lookupKeyRead @7.0.15
    pub(crate) fn lookup_read(
        &mut self,
        cx: &Cx<'_>,
        caller: Caller,
        key: &[u8],
    ) -> Option<&Object> {
        self.lookup_read_generic(cx, caller, key, true)
    }

    /// Like [`lookup_read`](Self::lookup_read), but resets the key's idle time only if `touch` is
    /// true.
    pub(crate) fn lookup_read_generic(
        &mut self,
        cx: &Cx<'_>,
        caller: Caller,
        key: &[u8],
        touch: bool,
    ) -> Option<&Object> {
        let expired = self.expire_if_needed(cx, caller, key, false);
        let found = if touch { self.db.touch(key) } else { self.db.get(key) };
        let found = if expired { None } else { found };
        let count = if found.is_some() {
            &mut self.stats.keyspace_hits
        } else {
            &mut self.stats.keyspace_misses
        };
        *count += 1;
        found
    }

    /// Like [`lookup_read`](Self::lookup_read), but neither counts a hit or miss nor resets the
    /// key's idle time.
    ///
    /// redis: lookupKeyReadWithFlags LOOKUP_NOSTATS @7.0.15
    pub(crate) fn peek(&mut self, cx: &Cx<'_>, caller: Caller, key: &[u8]) -> Option<&Object> {
        let expired = self.expire_if_needed(cx, caller, key, false);
        if expired { None } else { self.db.get(key) }
    }

    /// Looks up a key for writing. redis: lookupKeyWrite @7.0.15
    pub(crate) fn lookup_write(
        &mut self,
        cx: &Cx<'_>,
        caller: Caller,
        key: &[u8],
    ) -> Option<&Object> {
        let expired = self.expire_if_needed(cx, caller, key, true);
        let found = self.db.touch(key);
        if expired { None } else { found }
    }

    /// Returns when the active expire cycle is next due: 0 (every cron run) if any key has a TTL,
    /// otherwise `u64::MAX` (never).
    pub(crate) fn expire_due(&self) -> u64 {
        if self.db.any(|db| db.expires_len() > 0) { 0 } else { u64::MAX }
    }

    /// Deletes some expired keys in each database.
    ///
    /// redis: activeExpireCycle, activeExpireCycleTryExpire @7.0.15
    /// deviates: has no CPU time limit, and so no fast cycle; checks keys in the order of a fixed
    /// hash.
    pub(crate) fn active_expire_cycle(&mut self, cx: &Cx<'_>) {
        let now = cx.now.ms();
        if self.expire_due() > now || self.is_paused(now) || self.active_expire_disabled {
            return;
        }
        if !self.is_master() {
            self.expire_own_keys(now);
            return;
        }
        self.expire_in_selected_database(now);
        let others =
            self.db.others().filter(|(_, db)| db.expires_len() > 0).map(|(number, _)| number);
        for number in others.collect::<Vec<_>>() {
            self.db.select(number);
            self.expire_in_selected_database(now);
        }
        self.db.select(0);
    }

    /// Deletes the expired keys of a dump that has just been loaded, and returns their number.
    /// Replicas that resume from the backlog get a DEL for each.
    ///
    /// redis: rdbLoadRioWithLoadingCtx @7.0.15
    pub(crate) fn drop_expired_keys_of_dump(&mut self, now: u64) -> u64 {
        let mut expired = Vec::new();
        for (number, db) in self.db.non_empty() {
            let keys = db.expires_from(0).filter(|&(.., at)| at < now);
            expired.extend(keys.map(|(_, key, _)| (number, key.clone())));
        }
        for (number, key) in &expired {
            self.db.select(*number);
            self.db.remove(key);
            self.repl.feed(*number, [Bytes::from(b"DEL"), key.clone()].into());
        }
        self.db.select(0);
        expired.len() as u64
    }

    /// Notes those of `keys` that have a TTL, after a client has written them to a replica.
    ///
    /// redis: rememberSlaveKeyWithExpire @7.0.15
    pub(crate) fn remember_own_expiries<'a>(&mut self, keys: impl Iterator<Item = &'a Bytes>) {
        for key in keys {
            if self.db.expire_at(key).is_some() {
                self.own_expiries.insert((self.db.selected_number(), key.clone()));
            }
        }
    }

    /// Deletes a replica's own expired keys, for which its master will never send DEL.
    ///
    /// redis: expireSlaveKeys @7.0.15
    /// deviates: checks all such keys, and not a sample.
    fn expire_own_keys(&mut self, now: u64) {
        for (number, key) in std::mem::take(&mut self.own_expiries) {
            self.db.select(number);
            if self.has_expired(&key, now) {
                self.delete_expired(&key);
                self.propagate_pending(false);
            } else if self.db.expire_at(&key).is_some() {
                self.own_expiries.insert((number, key));
            }
        }
        self.db.select(0);
    }

    fn expire_in_selected_database(&mut self, now: u64) {
        let number = self.db.selected_number();
        loop {
            let count = self.db.expires_len().min(KEYS_PER_LOOP as u64) as usize;
            if count == 0 {
                return;
            }
            let from = self.expire_cursors.get(&number).copied().unwrap_or(0);
            let walk = self.db.expires_from(from).map(|(place, key, at)| (place, key.clone(), at));
            let mut sample: Vec<_> = walk.take(count + 1).collect();
            let next = sample.get(count).map_or(0, |&(cursor, ..)| cursor);
            self.expire_cursors.insert(number, next);
            sample.truncate(count);
            let mut expired = 0;
            for (_, key, at) in &sample {
                if now > *at && !self.db.is_hidden(key) {
                    self.delete_expired(key);
                    self.propagate_pending(false);
                    expired += 1;
                }
            }
            // An empty sample means that the cursor was at the end. The next cycle starts over.
            if sample.is_empty() || expired * 100 / sample.len() <= ACCEPTABLE_STALE {
                return;
            }
        }
    }
}
