//! What the operator's writes have done to their keys. A reply does not tell: `INCR`, `LPUSH` or
//! `SET NX` would each need a rule of their own. Nothing in a run reads this.

use crate::base::{Bytes, SimTime};
use crate::redis::data::keyspace::Object;
use crate::redis::server::command::{self, CommandFlags};
use crate::resp::Value;
use crate::trace::{FactId, HostId};
use crate::world::World;

/// A key in the memory of a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StoredKey {
    pub object: Object,
    /// In Unix milliseconds.
    pub expires: Option<u64>,
}

#[derive(Clone, Debug)]
pub struct CommandWrite {
    command: FactId,
    pub node: HostId,
    pub key: Bytes,
    pub before: Option<StoredKey>,
    /// The same as `before` until the reply has come.
    pub after: Option<StoredKey>,
    /// `None` unless a reply has confirmed it, and it has changed the key.
    pub acked_at: Option<SimTime>,
    has_reply: bool,
}

impl CommandWrite {
    /// Returns what it has left in its key.
    pub(crate) fn value(&self) -> Option<&Object> {
        self.after.as_ref().map(|after| &after.object)
    }

    pub(crate) fn has_expired(&self, w: &World) -> bool {
        let now_ms = w.hosts[self.node].clock.read(w.now()).ms();
        self.after.as_ref().and_then(|after| after.expires).is_some_and(|at| at <= now_ms)
    }
}

/// Returns the keys that a request names.
pub fn keys_of(words: &[Bytes]) -> Vec<Bytes> {
    let found = command::find(words).filter(|it| command::arity_ok(it.spec.arity, words.len()));
    found.map_or(Vec::new(), |found| found.spec.keys_of(words).cloned().collect())
}

/// Returns the first key of a request that writes. MIGRATE only moves what another one has written.
pub fn written_key(words: &[Bytes]) -> Option<Bytes> {
    let spec = command::find(words)?.spec;
    if !spec.flags.contains(CommandFlags::WRITE) || spec.name == "migrate" {
        return None;
    }
    keys_of(words).into_iter().next()
}

impl World {
    pub fn last_write(&self) -> Option<&CommandWrite> {
        self.command_writes.last()
    }

    pub fn command_writes(&self) -> &[CommandWrite] {
        &self.command_writes
    }

    /// Returns a key as a running server has it, in the first database that does.
    pub fn stored_key(&self, node: HostId, key: &[u8]) -> Option<StoredKey> {
        self.server(node)?.db.non_empty().find_map(|(_, keyspace)| {
            Some(StoredKey { object: keyspace.get(key)?.clone(), expires: keyspace.expire_at(key) })
        })
    }

    pub(in crate::world) fn note_command(
        &mut self,
        node: HostId,
        command: FactId,
        words: &[Bytes],
    ) {
        if let Some(key) = written_key(words) {
            let before = self.stored_key(node, &key);
            self.command_writes.push(CommandWrite {
                command,
                node,
                key,
                after: before.clone(),
                before,
                acked_at: None,
                has_reply: false,
            });
        }
    }

    pub(in crate::world) fn note_reply(&mut self, node: HostId, command: FactId, reply: &Value) {
        let is_answered = |write: &CommandWrite| write.command == command && !write.has_reply;
        let Some(index) = self.command_writes.iter().rposition(is_answered) else { return };
        let after = self.stored_key(node, &self.command_writes[index].key);
        let is_confirmed = !reply.is_error() && self.server(node).is_some();
        let now = self.now();
        let write = &mut self.command_writes[index];
        write.acked_at = (is_confirmed && after != write.before).then_some(now);
        write.after = after;
        write.has_reply = true;
    }
}
