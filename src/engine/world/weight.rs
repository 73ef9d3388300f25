//! Estimates the memory used by checkpoints.

use super::{World, host::Program};
use crate::redis::server::Server;

/// The digest keeps 16 bytes for every 1,024 events.
const EVENTS_PER_DIGEST_BYTE: u64 = 1024 / 16;
/// Estimated memory per host, excluding its dataset, in bytes.
const HOST_BYTES: u64 = 8 << 10;
/// Estimated memory for the records of a fault, in bytes.
const FAULT_BYTES: u64 = 512;
/// Estimated overhead per key, in bytes. On top of that, each byte of keys and values in a dump
/// file counts as `VALUE_FACTOR` bytes.
const KEY_BYTES: u64 = 96;
const VALUE_FACTOR: u64 = 4;
/// Estimated number of bytes that two checkpoints stop sharing for each command executed between
/// them.
const COMMAND_BYTES: u64 = 4 << 10;

/// The estimated memory use of one checkpoint. Sizes are in bytes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Weight {
    /// Size of the parts that each checkpoint has for itself.
    own: u64,
    /// Size of the datasets and replication backlogs. Unchanged parts are shared between
    /// checkpoints.
    shared: u64,
    /// Number of commands that the servers have executed.
    commands: u64,
}

impl Weight {
    pub fn of(world: &World) -> Weight {
        let mut weight =
            Weight { own: world.dispatched() / EVENTS_PER_DIGEST_BYTE, ..Weight::default() };
        weight.own += world.readings.bytes();
        weight.own += size_of_val(&world.stances.changes[..]) as u64;
        weight.own += FAULT_BYTES * world.journal.entries.len() as u64;
        for host in world.hosts.iter() {
            weight.own += HOST_BYTES;
            match &host.program {
                Some(Program::Server(server)) => weight.add_server(server),
                Some(Program::Client(client)) => weight.own += client.bytes() as u64,
                Some(Program::SentinelClient(client)) => {
                    weight.own += size_of_val(&client.acks[..]) as u64
                }
                _ => {}
            }
        }
        weight
    }

    pub fn with_own(self, bytes: usize) -> Weight {
        Weight { own: self.own + bytes as u64, ..self }
    }

    fn add_server(&mut self, server: &Server) {
        self.own += server.bus.as_ref().map_or(0, |b| b.nodes.heap_bytes()) as u64;
        // The factors below are estimates. A command of 50 bytes takes 16 bytes in each server's
        // backlog, and 112 bytes that all servers share.
        let backlog = server.repl.backlog.as_ref().map_or(0, |b| b.memory());
        self.own += backlog / 2;
        self.shared += if server.repl.is_replica() { 0 } else { backlog * 2 };
        let (keys, bytes) = server.db.stored_keys_and_bytes();
        self.shared += keys * KEY_BYTES + bytes * VALUE_FACTOR;
        self.commands += server.stats.commands;
    }

    /// Returns the extra memory, in bytes, that this checkpoint needs on top of the earlier
    /// checkpoint `before`.
    pub fn bytes_added_to(self, before: Weight) -> u64 {
        let commands_between = self.commands.saturating_sub(before.commands);
        self.own + self.shared.min(commands_between * COMMAND_BYTES)
    }
}
