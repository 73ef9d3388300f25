//! Detects logs that were copied together with their line numbers.

use std::collections::BTreeSet;

use super::source::{Source, read_beginning};
use engine::base::{Error, error};
use engine::trace::read::line;
use support::paste::{Unwrapper, are_line_numbers};

/// Number of log lines to look at.
const SAMPLE_LINES: usize = 50;

/// Returns whether the labels before the lines, as in `12 | `, are line numbers instead of names.
///
/// # Errors
/// Fails if line numbers are joined to the pids, because it is not clear where a pid begins.
pub(super) fn has_line_numbers(log: &impl Source) -> Result<bool, Error> {
    let mut unwrapper = Unwrapper::default();
    let mut labels = Vec::new();
    let mut pids = Vec::new();
    read_beginning(log, |text| {
        let unwrapped = unwrapper.line(text);
        if let Some(line) = line(unwrapped.text) {
            labels.push(unwrapped.from.unwrap_or_default().to_string());
            pids.push(line.pid.to_string());
        }
        pids.len() < SAMPLE_LINES
    });
    if labels.iter().all(String::is_empty) && begin_with_line_numbers(&pids) {
        let error = error!(
            "line numbers seem to be joined to the pids ({}, ...): copy the log without them",
            "行号似乎和进程号连在了一起（{}……）：请复制不带行号的日志",
            pids[..3].join(", ")
        );
        return Err(error.at(log.name()));
    }
    Ok(are_line_numbers(labels.iter().map(String::as_str)))
}

/// Returns whether all pids differ, and at least half of them, and three, follow their predecessor.
fn begin_with_line_numbers(pids: &[String]) -> bool {
    let steps = pids.windows(2).filter(|pair| are_consecutive(&pair[0], &pair[1])).count();
    let never_repeat = pids.iter().collect::<BTreeSet<_>>().len() == pids.len();
    never_repeat && steps >= 3 && steps * 2 >= pids.len()
}

/// Returns whether two numbers have the same ending after consecutive numbers, like 91001 and
/// 101001.
fn are_consecutive(first: &str, second: &str) -> bool {
    let ending = first.bytes().rev().zip(second.bytes().rev()).take_while(|(a, b)| a == b).count();
    let head = |pid: &str| pid[..pid.len() - ending].parse::<u64>().ok();
    ending > 0 && head(first).is_some_and(|number| head(second) == Some(number + 1))
}
