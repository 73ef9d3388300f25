//! Reports of an experiment as text, HTML, JSON and CSV. All numbers come from
//! [`stats`](super::stats).
//!
//! For people, `study` groups the trials by variant, `labels` names the variants and metrics, and
//! `scorecard` judges them. `blind_spots` has what they do not show, and `conclusion` what they do.
//! `sheets` and `plots` make the tables and charts that `terminal` and `html` put together.

mod availability;
mod blind_spots;
pub(crate) mod changes;
pub(crate) mod chart;
pub(crate) mod charts;
mod commands;
pub(crate) mod conclusion;
pub(crate) mod course;
pub(crate) mod csv;
mod dots;
pub(crate) mod experiment;
mod format;
pub(crate) mod gate;
pub(crate) mod html;
pub(crate) mod json;
mod labels;
pub(crate) mod no_effect;
mod numeric;
pub(crate) mod odds;
pub(crate) mod origin;
mod phrases;
pub(crate) mod plots;
pub(crate) mod rows;
pub(crate) mod scorecard;
mod sheets;
pub(crate) mod spark;
mod statistic;
pub(crate) mod study;
pub(crate) mod terminal;
pub(crate) mod tidy;
mod variants;
pub(crate) mod verdict;

use std::io::Write;

use serde::Serialize;

pub use format::{Scale, name, number};

/// Formats a value as indented JSON.
///
/// # Errors
/// If a map has keys that aren't strings.
pub fn pretty(value: &impl Serialize) -> serde_json::Result<String> {
    let mut out = Vec::new();
    serde_json::to_writer_pretty(&mut out as &mut dyn Write, value)?;
    out.push(b'\n');
    Ok(String::from_utf8_lossy(&out).into_owned())
}
