//! Estimates the memory used by checkpoints.

use super::{World, host::Program};
use crate::redis::server::Server;

/// Estimated memory per host, excluding its dataset, in bytes.
const HOST: u64 = 8 << 10;
/// Estimated memory for the records of a fault, in bytes.
const FAULT: u64 = 512;
/// Estimated overhead per key, in bytes. On top of that, each byte of keys and values in a dump
/// file counts as `VALUE` bytes.
const KEY: u64 = 96;
const VALUE: u64 = 4;
/// Estimated number of bytes that two checkpoints stop sharing for each command executed between
/// them.
const CHANGE: u64 = 4 << 10;

/// The estimated memory use of one checkpoint. Sizes are in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Weight {
    own: u64,
    /// Size of the datasets and replication backlogs. Unchanged parts are shared between
    /// checkpoints.
    shared: u64,
    /// Number of commands that the servers have executed.
    changes: u64,
}

impl Weight {
    pub fn of(world: &World) -> Weight {
        // The digest keeps 16 bytes for every 1,024 events.
        let mut w = Weight { own: world.dispatched() / 64, ..Weight::default() };
        w.own += world.readings.bytes();
        w.own += size_of_val(&world.stances.changes[..]) as u64;
        w.own += FAULT * world.journal.entries.len() as u64;
        for host in world.hosts.iter() {
            w.own += HOST;
            match &host.program {
                Some(Program::Server(s)) => w.add_server(s),
                Some(Program::Client(c)) => w.own += c.bytes() as u64,
                Some(Program::SentinelClient(c)) => w.own += size_of_val(&c.acks[..]) as u64,
                _ => {}
            }
        }
        w
    }

    fn add_server(&mut self, s: &Server) {
        self.own += s.bus.as_ref().map_or(0, |b| b.nodes.heap_bytes()) as u64;
        // The factors below are estimates. A command of 50 bytes takes 16 bytes in each server's
        // backlog, and 112 bytes that all servers share.
        let backlog = s.repl.backlog.as_ref().map_or(0, |b| b.memory());
        self.own += backlog / 2;
        self.shared += if s.repl.is_replica() { 0 } else { backlog * 2 };
        let (keys, bytes) = s.db.stored_keys_and_bytes();
        self.shared += keys * KEY + bytes * VALUE;
        self.changes += s.stats.commands;
    }

    /// Returns the extra memory, in bytes, that this checkpoint needs on top of the earlier
    /// checkpoint `before`.
    pub fn bytes_added_to(self, before: Weight) -> u64 {
        self.own + self.shared.min(self.changes.saturating_sub(before.changes) * CHANGE)
    }
}
