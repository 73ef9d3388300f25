//! A server's data: keys and values, the commands that operate on them, Lua scripts, RDB files and
//! append-only files.
//!
//! None of this is needed for failovers. It exists so that ordinary programs can talk to a
//! simulated node.

pub(crate) mod commands;
mod expire;
pub mod files;
pub mod keyspace;
pub(crate) mod script;
