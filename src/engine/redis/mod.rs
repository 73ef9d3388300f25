//! The simulated programs as pure state machines: Redis, Sentinel, redis-cli and clients.
//!
//! - [`bus`]: the cluster bus: failure detection, elections, slots
//! - [`repl`]: replication between masters and replicas
//! - [`sentinel`]: Redis Sentinel
//! - [`rules`]: the differences between versions of Redis and Valkey
//! - [`server`], [`data`], [`tools`]: event loop and commands; the dataset; redis-cli and clients
//!
//! A program receives an [`Input`], changes its state and returns [`Effect`]s through its context
//! [`Cx`]. It knows only the clock of its host and what it received in messages, never true time or
//! the state of another host.
//!
//! In a turn of the event loop a program handles all pending inputs (sockets before timers), then
//! runs `before_sleep`. Then its effects are applied in order.
//!
//! This module is public only for tests and may change with any release. Programs that use the
//! library should use [`world`](crate::world).

pub mod access;
mod addr;
pub mod bus;
pub mod catalog;
mod context;
pub mod data;
mod disk;
mod effect;
pub mod formats;
pub mod machine;
mod message;
pub mod pubsub;
pub mod registry;
pub mod release;
pub mod renamed;
pub mod repl;
pub mod request;
#[cfg(test)]
mod rig;
pub mod rules;
pub mod sentinel;
pub mod server;
pub mod slot_words;
pub mod tools;
pub mod users;

pub use addr::{Addr, ClusterShape};
pub use bus::nodes_conf::{NodesFile, NodesImage};
pub(crate) use context::Recorder;
pub use context::{ConnIds, Cx};
pub use data::keyspace::{Databases, Keyspace, Moment};
pub use disk::{AofImage, Disk, DiskWrite, File, Rdb, Refused, StoredData};
use effect::ABORTED;
pub use effect::{Effect, Input, Timer};
pub use message::Message;
pub use repl::stream::StreamChunk;

/// A replication id of 160 random bits.
pub type ReplId = [u8; 20];
