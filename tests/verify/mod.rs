//! The model beside real Redis and Valkey: running servers, and recordings of them. `hunt` and
//! `command` test the subcommands `hunt` and `verify`.

mod command;
pub(crate) mod differential;
#[cfg_attr(not(has_preload), path = "../support/needs_linux.rs")]
pub(crate) mod dumps;
mod hunt;
#[cfg_attr(not(has_preload), path = "../support/needs_linux.rs")]
mod preload;
pub(crate) mod recordings;
#[cfg_attr(not(has_preload), path = "../support/needs_linux.rs")]
mod upgrades;
#[cfg_attr(not(has_preload), path = "../support/needs_linux.rs")]
pub(crate) mod virtual_time;
