//! Reports of an experiment as text, HTML, JSON and CSV. All numbers come from
//! [`stats`](super::stats).

pub(crate) mod chart;
pub mod charts;
mod columns;
pub mod experiment;
mod format;
pub mod html;
pub(crate) mod json;
pub(crate) mod odds;
pub mod rows;
pub mod spark;
pub(crate) mod verdict;

use std::io::Write;

use serde::Serialize;

pub(crate) use format::{Scale, name, number};

#[doc(hidden)]
pub use crate::deprecated::lab::report::*;

/// Formats a value as indented JSON.
///
/// # Errors
/// If a map has keys that aren't strings.
pub(crate) fn pretty(value: &impl Serialize) -> serde_json::Result<String> {
    let mut out = Vec::new();
    serde_json::to_writer_pretty(&mut out as &mut dyn Write, value)?;
    out.push(b'\n');
    Ok(String::from_utf8_lossy(&out).into_owned())
}
