//! `maxmemory`: refuses commands that need memory once the limit is exceeded.

use super::Server;
use super::command::{CommandFlags, Spec};
use super::dispatch::CombinedFlags;
use crate::base::halt::{self, Halt, KEY_BYTES, MAX_DATA_BYTES};
use crate::params::MaxmemoryPolicy;

pub(crate) const OOM: &str = "OOM command not allowed when used memory > 'maxmemory'.";

impl Server {
    /// Returns the bytes that INFO reports as `used_memory`: keys, values and the backlog.
    pub fn used_memory(&self) -> u64 {
        let (_, data) = self.db.keys_and_bytes();
        data + self.imported_declared_bytes() + self.backlog_memory()
    }

    /// Returns what the data counts towards the simulator's own limit.
    pub(crate) fn stored_bytes(&self) -> u64 {
        let (keys, bytes) = self.db.stored_keys_and_bytes();
        bytes.max(keys * KEY_BYTES)
    }

    /// For commands that can write any amount of data, for a long time, within one event.
    pub(crate) fn halt_if_needed(&self) {
        halt::if_interrupted();
        if self.stored_bytes() > MAX_DATA_BYTES {
            Halt::TooMuchData.raise();
        }
    }

    pub(crate) fn backlog_memory(&self) -> u64 {
        self.repl.backlog.as_ref().map_or(0, |b| b.histlen(self.repl.offset).max(0) as u64)
    }

    /// Returns whether the server is over its limit and may not evict keys.
    ///
    /// redis: processCommand @7.0.15
    /// deviates: keys are never evicted, so policies other than noeviction set no limit. Memory is
    /// counted as in INFO, without overhead. Replicas always ignore the limit.
    pub fn is_out_of_memory(&self) -> bool {
        !self.repl.is_replica() && !self.loading && self.exceeds_maxmemory()
    }

    /// Returns whether the server would be out of memory as a master.
    pub fn exceeds_maxmemory(&self) -> bool {
        self.conf.maxmemory != 0
            && self.conf.maxmemory_policy == MaxmemoryPolicy::NoEviction
            && self.used_memory() > self.conf.maxmemory
    }

    /// Returns whether a command must be refused for lack of memory. Queueing a command in a
    /// transaction needs memory, whatever the command is.
    pub(super) fn lacks_memory_for(
        &mut self,
        now_ms: u64,
        spec: &Spec,
        flags: CombinedFlags,
        in_multi: bool,
    ) -> bool {
        self.began_out_of_memory = self.is_out_of_memory() && !self.is_paused(now_ms);
        let is_queued = in_multi && !matches!(spec.name, "exec" | "discard" | "quit" | "reset");
        self.began_out_of_memory && (is_queued || flags.has(CommandFlags::DENYOOM))
    }
}
