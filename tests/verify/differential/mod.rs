//! Sends the same commands to real servers on loopback and to simulated ones, and compares what
//! they do.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // real servers run on real time

mod admin;
mod both;
mod cluster;
mod data;
mod data_commands;
mod files;
mod key_lists;
mod lines;
mod live;
#[cfg_attr(not(has_preload), path = "../../support/needs_linux.rs")]
mod permissions;
mod persist;
mod proxy;
mod real;
mod replication;
mod scripts;
mod sentinel;
mod sentinel_conf;
mod shape;
mod side;

const POLL_MS: u64 = 50;

// The indexes of the two sides, in arrays that have a value for each.
const REAL: usize = 0;
const SIM: usize = 1;
