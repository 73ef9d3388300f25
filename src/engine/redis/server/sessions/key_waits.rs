//! Clients blocked on keys by BLPOP, BLMOVE, BZPOPMIN and similar commands.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::redis::data::commands::blocking::Pop;
use crate::redis::data::keyspace::{Bytes, Kind, Trie};
use crate::trace::ConnId;

/// A client blocked until one of these keys has an element.
#[derive(Clone, Debug)]
pub struct KeyWait {
    pub db: u32,
    pub keys: Vec<Bytes>,
    pub deadline_ms: Option<u64>,
    pub want: Pop,
}

/// The clients blocked on one key.
#[derive(Clone, Debug, Default)]
struct Queue {
    /// The blocked clients in FIFO order, longest-waiting first.
    conns: VecDeque<ConnId>,
    ready: bool,
}

/// Clients blocked on keys, indexed by client, key and deadline.
///
/// redis: server.h blocking_keys, ready_keys, clients_timeout_table @7.0.15
#[derive(Clone, Debug, Default)]
pub struct KeyWaits {
    clients: BTreeMap<ConnId, KeyWait>,
    /// The queues of blocked clients, keyed by database and then by key.
    queues: BTreeMap<u32, Trie<Queue>>,
    /// Keys with new elements, in the order in which the elements arrived.
    ready: VecDeque<(u32, Bytes)>,
    /// Client deadlines as Unix times in ms, earliest first.
    deadlines: Vec<(u64, ConnId)>,
}

impl KeyWaits {
    pub fn is_empty(&self) -> bool {
        self.clients.is_empty()
    }
    pub fn len(&self) -> usize {
        self.clients.len()
    }
    /// Returns the number of keys that clients are blocked on.
    pub fn key_count(&self) -> usize {
        let keys =
            self.clients.values().flat_map(|waiter| waiter.keys.iter().map(|key| (waiter.db, key)));
        keys.collect::<BTreeSet<_>>().len()
    }
    pub fn conns(&self) -> Vec<ConnId> {
        self.clients.keys().copied().collect()
    }
    pub fn get(&self, conn: ConnId) -> Option<&KeyWait> {
        self.clients.get(&conn)
    }

    /// Returns the keys in a database that clients are blocked on.
    pub fn keys_of(&self, db: u32) -> Vec<Bytes> {
        self.queues.get(&db).into_iter().flat_map(Trie::iter).map(|(key, _)| key.clone()).collect()
    }

    /// redis: blockForKeys @7.0.15
    pub fn add(&mut self, conn: ConnId, mut waiter: KeyWait) {
        let queues = self.queues.entry(waiter.db).or_default();
        let mut named = Vec::with_capacity(waiter.keys.len());
        for key in waiter.keys {
            if !queues.contains(&key) {
                queues.insert(key.clone(), Queue::default());
            }
            let queue = queues.get_mut(&key).expect("a missing queue was just added");
            // Don't queue the client twice if the command repeats a key.
            if queue.conns.back() != Some(&conn) {
                queue.conns.push_back(conn);
                named.push(key);
            }
        }
        waiter.keys = named;
        if let Some(deadline) = waiter.deadline_ms {
            let when = (deadline, conn);
            let at = self.deadlines.partition_point(|other| *other < when);
            self.deadlines.insert(at, when);
        }
        self.clients.insert(conn, waiter);
    }

    /// redis: unblockClientWaitingData @7.0.15
    pub fn remove(&mut self, conn: ConnId) -> Option<KeyWait> {
        let waiter = self.clients.remove(&conn)?;
        if let Some(queues) = self.queues.get_mut(&waiter.db) {
            for key in &waiter.keys {
                let Some(queue) = queues.get_mut(key) else { continue };
                if let Some(at) = queue.conns.iter().position(|&c| c == conn) {
                    queue.conns.remove(at);
                }
                if queue.conns.is_empty() {
                    queues.remove(key);
                }
            }
        }
        if let Some(deadline) = waiter.deadline_ms
            && let Ok(at) = self.deadlines.binary_search(&(deadline, conn))
        {
            self.deadlines.remove(at);
        }
        Some(waiter)
    }

    /// Marks a key as ready if clients are blocked on it. redis: signalKeyAsReady @7.0.15
    pub fn signal(&mut self, db: u32, key: &[u8]) {
        let queue = self.queues.get_mut(&db).and_then(|queues| queues.get_mut(key));
        if let Some(queue) = queue.filter(|queue| !queue.ready) {
            queue.ready = true;
            self.ready.push_back((db, Bytes::from(key)));
        }
    }

    pub fn has_ready(&self) -> bool {
        !self.ready.is_empty()
    }

    pub fn next_ready(&mut self) -> Option<(u32, Bytes)> {
        let (db, key) = self.ready.pop_front()?;
        if let Some(queue) = self.queues.get_mut(&db).and_then(|queues| queues.get_mut(&key)) {
            queue.ready = false;
        }
        Some((db, key))
    }

    /// Returns the longest-waiting client that is blocked on `key` and can pop from a value of type
    /// `kind`.
    pub fn first_waiter(&self, db: u32, key: &[u8], kind: Kind) -> Option<ConnId> {
        let queue = self.queues.get(&db)?.get(key)?;
        let fits =
            |conn: &ConnId| self.clients.get(conn).is_some_and(|waiter| waiter.want.kind == kind);
        queue.conns.iter().copied().find(fits)
    }

    /// Returns the client with the earliest deadline, if that deadline has passed.
    ///
    /// redis: handleBlockedClientsTimeout @7.0.15
    pub fn next_timed_out(&self, now_ms: u64) -> Option<ConnId> {
        self.deadlines.first().filter(|(deadline, _)| *deadline < now_ms).map(|&(_, conn)| conn)
    }
}
