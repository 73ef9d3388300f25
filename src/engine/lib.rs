//! The engine of Slotscope: Redis and Sentinel as state machines, the world that they run in, and
//! the checks of a run.
//!
//! **This crate is internal. Use the package `slotscope` instead.** That exports the items which
//! releases keep. Everything else here is public only for Slotscope's own tools, and may change in
//! any release.
//!
//! It never knows a scenario file, a screen or the wall clock. A simulated server knows only its
//! host's clock and its messages. Begin with `redis::bus`, and with `world::event`.

#![deny(unsafe_code)]
#![deny(clippy::disallowed_types, clippy::disallowed_methods)]
// WebAssembly has no Lua, which leaves some items unused.
#![cfg_attr(target_family = "wasm", allow(dead_code, unused_imports))]

pub mod base;
pub mod check;
pub mod params;
pub mod real_server;
pub mod redis;
pub mod redis_output;
pub mod rerun;
pub mod resp;
pub mod service;
pub mod trace;
pub mod world;

#[cfg(not(target_family = "wasm"))]
use either as _;
extern crate slot;
