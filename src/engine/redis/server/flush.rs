//! The time that FLUSHALL and FLUSHDB take to free declared data, and who waits for it.

use super::command::{Caller, NoReply, Reply};
use super::{Bytes, Config, ConnId, Cx, Server, Timer, Value};
use crate::redis::rules::Rules;
use crate::trace::{Fact, Level};

/// Tells a server that its background thread has freed the flushed data.
pub(super) const FREED: Timer = Timer::Tick(1);

/// Who waits until flushed data has been freed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FlushWait {
    Nobody,
    Sender,
    Everybody,
}

impl FlushWait {
    /// Returns `None` if the options of the command are invalid.
    ///
    /// redis: getFlushCommandFlags, flushCommandCommon @8.4
    pub(crate) fn of(options: &[Bytes], conf: &Config, rules: &Rules) -> Option<FlushWait> {
        let is_async = match options {
            [] => conf.lazyfree_lazy_user_flush,
            [word] if word.eq_ignore_ascii_case(b"async") => true,
            [word] if word.eq_ignore_ascii_case(b"sync") => false,
            _ => return None,
        };
        Some(if is_async {
            FlushWait::Nobody
        } else if rules.replication.flushes_in_background {
            FlushWait::Sender
        } else {
            FlushWait::Everybody
        })
    }
}

/// The background thread that frees flushed data.
#[derive(Clone, Debug, Default)]
pub(super) struct LazyFree {
    is_running: bool,
    /// The clients that wait for it. [`ConnId::NONE`] is the master.
    waiting: Vec<ConnId>,
}

impl LazyFree {
    pub fn blocks_master(&self) -> bool {
        self.waiting.contains(&ConnId::NONE)
    }

    pub fn forget(&mut self, conn: ConnId) {
        self.waiting.retain(|&waiting| waiting != conn);
    }
}

impl Server {
    /// Counts the keys that a flush deletes as changes.
    pub(crate) fn count_flushed(&mut self, cx: &mut Cx<'_>, keys: u64) {
        self.dirty += keys;
        if keys > 0 && self.is_master() {
            cx.note(Level::Account, || Fact::Flushed);
        }
    }

    /// Takes the time to free `keys` declared keys, and returns the reply to the flush.
    ///
    /// redis: flushCommandCommon @8.4
    /// deviates: a replica never blocks as a whole for a flush inside its master's transaction.
    pub(crate) fn free_flushed(
        &mut self,
        cx: &mut Cx<'_>,
        caller: Caller,
        wait: FlushWait,
        keys: u64,
    ) -> Reply {
        // A transaction or a script cannot be suspended.
        let wait =
            if wait == FlushWait::Sender && self.in_exec { FlushWait::Everybody } else { wait };
        if keys > 0 {
            let time = cx.machine.flush(keys);
            if wait == FlushWait::Everybody {
                cx.spend(time);
            } else {
                self.lazy_free.is_running = true;
                cx.arm(FREED, time);
            }
        }
        if wait != FlushWait::Sender || !self.lazy_free.is_running {
            return Ok(Value::ok());
        }
        self.lazy_free.waiting.push(caller.conn);
        if let Some(client) = self.client_mut(caller.conn) {
            client.blocked = true;
        }
        Err(NoReply)
    }

    /// Answers the clients that have waited. The master's stream resumes at the end of the turn.
    ///
    /// redis: flushallSyncBgDone @8.4
    pub(super) fn end_lazy_free(&mut self, cx: &mut Cx<'_>) {
        for conn in std::mem::take(&mut self.lazy_free).waiting {
            if conn.is_some() {
                self.end_wait(cx, conn, Value::ok());
            }
        }
    }
}
