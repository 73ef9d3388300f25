//! Recognises the lines in which redis-cli or a server reports trouble. A paste has nothing but
//! their words. Collectors write the same lines, and [`HUNG`], for which redis-cli has none.

use super::{Address, Silence};
use engine::params::without_echoed_arguments;
use support::printable;

/// The line that collectors write for a process that accepts a connection, but does not reply.
pub(crate) const HUNG: &str = "Connected, but no reply in time";

/// The error codes with which a process refuses to answer a question.
const REFUSALS: &[&str] =
    &["ERR", "NOAUTH", "WRONGPASS", "NOPERM", "DENIED", "LOADING", "BUSY", "MASTERDOWN", "MISCONF"];
/// The error codes that say something about the deployment.
const OTHER_ERRORS: &[&str] =
    &["CLUSTERDOWN", "NOQUORUM", "NOGOODSLAVE", "NOREPLICAS", "READONLY", "OOM", "INPROG"];
/// Parts of words by which a line of unknown format reports trouble.
const SIGNS: &[&str] = &[
    "error",
    "fail",
    "fatal",
    "warning",
    "refused",
    "denied",
    "unreachable",
    "timeout",
    "cannot",
    "can't",
    "timed out",
];

pub(super) enum TroubleLine {
    /// There was no connection to this address.
    NoConnection(Address, Silence),
    /// The process that was asked gave no usable reply.
    NoReply(Silence),
    Complaint,
    /// A line that only looks like trouble.
    Harmless,
}

/// Recognises the messages of redis-cli and the error replies of servers.
pub(super) fn trouble(line: &str) -> Option<TroubleLine> {
    let line = line.trim();
    if let Some(rest) = line.strip_prefix("Could not connect to ") {
        return Some(no_connection(rest).unwrap_or(TroubleLine::Complaint));
    }
    if line.starts_with(HUNG) {
        return Some(TroubleLine::NoReply(Silence::Hung));
    }
    if line == "^C" || line.contains("called without any password configured") {
        return Some(TroubleLine::Harmless);
    }
    if let Some(why) = line.strip_prefix("Error: ") {
        let is_late = why.contains("timed out") || why.contains("temporarily unavailable");
        let silence = if is_late { Silence::TimedOut } else { Silence::Unreachable };
        return Some(TroubleLine::NoReply(silence));
    }
    if ["[ERR]", "[WARNING]", "*** "].iter().any(|mark| line.starts_with(mark)) {
        return Some(TroubleLine::Complaint);
    }
    let error = line.trim_start_matches("(error) ").trim_start_matches("AUTH failed: ");
    let (code, _) = error.trim_start_matches('-').split_once(' ')?;
    if REFUSALS.contains(&code) {
        return Some(TroubleLine::NoReply(Silence::Error(shown(error))));
    }
    (OTHER_ERRORS.contains(&code) || error != line).then_some(TroubleLine::Complaint)
}

/// Parses `Redis at 10.0.0.1:6379: Connection refused`.
fn no_connection(text: &str) -> Option<TroubleLine> {
    let (_, rest) = text.split_once(" at ")?;
    let (address, why) = rest.split_once(": ")?;
    let is_refused = why.starts_with("Connection refused") || why.contains("actively refused");
    let silence = if is_refused { Silence::Refused } else { Silence::Unreachable };
    Some(TroubleLine::NoConnection(Address::parse(address)?, silence))
}

/// Returns whether a line that no reader understands seems to report trouble.
pub(super) fn looks_like_trouble(line: &str) -> bool {
    let is_shell_trace = line.starts_with('+') && line.trim_start_matches('+').starts_with(' ');
    if is_shell_trace {
        return false;
    }
    let line = line.to_lowercase();
    SIGNS.iter().any(|sign| line.contains(sign))
}

/// Returns an error in a form that can be printed.
pub(super) fn shown(line: &str) -> String {
    printable(without_echoed_arguments(line).trim()).to_string()
}
