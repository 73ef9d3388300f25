//! `run` and `export`, and what all subcommands share.

mod every_command;
mod export;
mod run;
mod typed;
