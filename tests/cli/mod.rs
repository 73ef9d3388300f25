//! The program as people run it: one folder per subcommand, and three for what all of them share.

pub(crate) mod every_command;
pub(crate) mod explain;
pub(crate) mod export;
pub(crate) mod hunt;
pub(crate) mod ingest;
pub(crate) mod lab;
pub(crate) mod new;
pub(crate) mod play;
pub(crate) mod run;
pub(crate) mod serve;
pub(crate) mod slot;
pub(crate) mod truthful;
pub(crate) mod typed;
pub(crate) mod verify;
pub(crate) mod what_if;
