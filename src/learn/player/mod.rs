//! The parts of the player that the terminal and browser front ends share.
//!
//! - `prompt` decides what a typed line means, [`transcript`] lists the replies, and `pending`
//!   decides whether time must run for a command.
//! - A `branch` is a run that is being played. `branches` keeps the unmodified run beside the
//!   changed ones, and `comparison` plays two runs on one clock.
//! - [`totals`] has the writes, outages and takeovers of a run, and [`accounts`] keeps them between
//!   frames.
//! - `service_cache` keeps the account of the service between frames.
//! - `protection` finds out whether each shard would survive its master.
//! - `last_action` finds the latest command or fault, and what has changed since.
//! - `adviser` rehearses remedies for a moment of the run, and follows the user through the plan.
//! - `coach` has the challenges of the sandboxes, and finds out what would have helped in a run.
//! - `failovers` has the phases that pictures draw, and `speed` the type of playback speeds.
//! - `moments` are the times that Enter goes to.
//! - `outline` says how a scenario has been changed, `narration` shows its lines and questions, and
//!   `run_bar` the whole run.
//! - `path` leads through a lesson, stop by stop, and `saving` turns a run into a scenario.
//! - [`answers`], [`text`] and [`words`] contain user-facing text in every language.
//!
//! This module may use worlds and scenarios, but never a screen, a keyboard or a browser.

pub mod accounts;
pub(crate) mod adviser;
pub mod answers;
pub(crate) mod branch;
pub(crate) mod branches;
pub(crate) mod coach;
pub(crate) mod comparison;
pub(crate) mod connection;
pub(crate) mod failovers;
pub(crate) mod ink;
mod last_action;
mod moments;
mod narration;
pub(crate) mod outline;
pub(crate) mod path;
pub(crate) mod pending;
pub(crate) mod prompt;
pub(crate) mod protection;
mod reshard_questions;
pub(crate) mod run_bar;
pub(crate) mod saving;
pub(crate) mod search;
mod server_log;
mod service_cache;
pub(crate) mod slot_lookup;
pub(crate) mod speed;
pub(crate) mod stage;
pub mod text;
pub mod totals;
pub mod transcript;
pub(crate) mod typed_commands;
pub mod words;

/// The largest deployment, in nodes, for which the player runs copies between frames.
pub const MAX_RERUN_NODES: usize = 30;
