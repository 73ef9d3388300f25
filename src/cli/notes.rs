//! The notes about a scenario that commands print to stderr.

use super::output;
use engine::redis::rules::Version;
use scenario::Scenario;

/// Prints the scenario's notes about directives without effect to stderr.
pub(super) fn note_ignored_directives(scenario: &Scenario) {
    for note in &scenario.ignored_directives {
        output::note(note);
    }
}

/// Prints to stderr if the rules of a version are unknown or unconfirmed.
pub(super) fn note_caveat(version: Option<Version>) {
    if let Some(note) = version.and_then(Version::caveat) {
        output::note(note);
    }
}

/// Prints which of the scenario's settings real servers do not get to stderr.
pub(super) fn note_overrides(scenario: &Scenario) {
    if let Some(note) = scenario.overrides_note() {
        output::note(note);
    }
}
