//! The library that is preloaded into a real server. It replaces the calls through which a process
//! meets the outside, so that the world decides what they return.
//!
//! | module | replaces |
//! | --- | --- |
//! | `clock` | clocks and sleeping |
//! | `sockets` | TCP and host names. No socket of the kernel is opened |
//! | `files` | reading, writing, polling and syncing; `/dev/urandom`, `/proc` and `/sys` |
//! | `disk` | the streams through which dumps are written and loaded |
//! | `tasks` | threads, children and signals, of which only one runs at a time |
//!
//! `process` has the state, and talks to the world on the standard input. `guard` makes the kernel
//! stop every call that would get around all this.
//!
//! The program's build script compiles this crate without cargo, for x86-64 Linux with glibc. `c`
//! declares the structures and constants of that system, and `sys` calls it.
//!
//! Each exported function keeps the contract of the C function whose name it has, or ends the run
//! with `process::unhandled`. Its comment says where the simulated machine is simpler than Linux.

#![deny(
    unsafe_op_in_unsafe_fn,
    clippy::missing_safety_doc,
    clippy::multiple_unsafe_ops_per_block,
    clippy::undocumented_unsafe_blocks
)]

mod c;
mod clock;
mod disk;
mod files;
mod guard;
mod process;
mod sockets;
mod sys;
mod tasks;
#[path = "../wire.rs"]
mod wire;

#[used]
#[unsafe(link_section = ".init_array")]
static BEFORE_MAIN: extern "C" fn() = start;

#[used]
#[unsafe(link_section = ".fini_array")]
static AFTER_MAIN: extern "C" fn() = process::send_last_notes;

extern "C" fn start() {
    process::lock().threads.push(process::Wait::OVER);
    guard::install();
    process::begin_turn();
}
