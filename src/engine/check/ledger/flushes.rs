//! Finds the flushes that a master has executed, and whose data a later owner has again.

use super::loss::OwnerChange;
use super::owners::Process;
use super::{Book, Cause};
use crate::redis::ReplId;
use crate::trace::HostId;
use crate::world::World;

/// A flush that never reached the successor of its master. That is the master itself if it has
/// restarted from an older dump.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UndoneFlush {
    pub master: HostId,
    pub successor: HostId,
}

/// The latest flush of a process, and where it ends in the replication stream.
#[derive(Clone, Copy, Debug)]
pub(super) struct Flush {
    process: Process,
    replid: ReplId,
    offset: i64,
}

fn has_data(w: &World, host: HostId) -> bool {
    w.db(host).is_some_and(|data| data.has_keys() || data.ballast.bytes > 0)
}

impl Book {
    pub(super) fn note_flush(&mut self, w: &World, host: HostId) {
        let Some(server) = w.server(host) else { return };
        let process = Process::on(w, host);
        if self.owners.processes().contains(&process) {
            self.flushes.retain(|flush| flush.process != process);
            let repl = &server.repl;
            self.flushes.push(Flush { process, replid: repl.replid, offset: repl.offset });
            return;
        }
        // It may not know yet that it has been replaced.
        if let Some(change) = self.owner_changes.iter().rfind(|it| it.from == Some(process))
            && change.cause != Cause::LeftBehind
            && let Some(owner) = self.owners.owner_of(change.slots[0])
            && has_data(w, owner.host)
        {
            self.add_undone(UndoneFlush { master: host, successor: owner.host });
        }
    }

    /// Checks that a new owner has got the latest flush of its predecessor.
    pub(super) fn compare_flushes(&mut self, w: &World, change: &OwnerChange) {
        let successor = change.to.host;
        if let Some(flush) = self.flushes.iter().find(|flush| Some(flush.process) == change.from)
            && let Some(server) = w.server(successor)
            && server.repl.replid2 == flush.replid
            && server.repl.second_offset.is_some_and(|first_own| first_own <= flush.offset)
            && has_data(w, successor)
        {
            self.add_undone(UndoneFlush { master: flush.process.host, successor });
        }
    }

    fn add_undone(&mut self, flush: UndoneFlush) {
        if !self.undone_flushes.contains(&flush) {
            self.undone_flushes.push(flush);
        }
    }
}
