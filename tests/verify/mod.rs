//! The model beside real Redis and Valkey: running servers, and recordings of them. `hunt` and
//! `command` test the subcommands `hunt` and `verify`.

mod command;
pub(crate) mod differential;
#[cfg(has_preload)]
mod dumps;
mod hunt;
#[cfg(has_preload)]
mod preload;
pub(crate) mod recordings;
#[cfg(has_preload)]
mod upgrades;
#[cfg(has_preload)]
pub(crate) mod virtual_time;
