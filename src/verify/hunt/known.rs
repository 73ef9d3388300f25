//! The violations that the user already knows, as the file of `--known` lists them.

use std::collections::BTreeSet;

use super::signature::{Signature, is_about};
use super::{Verdict, breaks_all};
use engine::base::{Error, error};
use engine::check::{Invariant, InvariantResult, invariant};

/// Violations that the user already knows about. A run shows one of them if it has a violation
/// with the same `Signature`.
#[derive(Clone, Debug, Default)]
pub struct Known(BTreeSet<Signature>);

impl Known {
    /// Parses lines such as `one-win-per-epoch: n4 and n6 both won epoch 7`. Ignores blank lines
    /// and `#` comments. An entry in backticks may be wrapped over several lines.
    ///
    /// # Errors
    /// If a line does not begin with the name of a check.
    pub fn parse(text: &str) -> Result<Known, Error> {
        let signatures = entries(text).into_iter().map(|entry| parse_entry(&entry));
        Ok(Known(signatures.collect::<Result<_, _>>()?))
    }

    /// Returns the signatures as the folder of a search stores them.
    pub(super) fn stored(&self) -> Vec<String> {
        self.0.iter().cloned().map(String::from).collect()
    }

    /// Returns whether the finding is a known violation.
    pub(super) fn has(&self, finding: &InvariantResult) -> bool {
        Signature::of_finding(finding).is_some_and(|signature| self.0.contains(&signature))
    }

    /// Returns the invariants to report a run for: all `targets`, or without targets the one with
    /// the earliest new violation. Returns none unless one of them is violated in a new way.
    pub(super) fn reportable(
        &self,
        verdict: &Verdict,
        targets: &[&'static Invariant],
    ) -> Vec<&'static Invariant> {
        let mut new = verdict.findings.iter().filter(|f| f.is_violated() && !self.has(f));
        if targets.is_empty() {
            return Vec::from_iter(earliest(new).map(|finding| finding.invariant));
        }
        if breaks_all(&verdict.findings, targets) && new.any(|finding| is_about(finding, targets)) {
            targets.to_vec()
        } else {
            Vec::new()
        }
    }

    /// Returns whether a run is what a search for `targets` looks for.
    pub(super) fn is_hit(&self, verdict: &Verdict, targets: &[&'static Invariant]) -> bool {
        !self.reportable(verdict, targets).is_empty()
    }
}

/// Returns the violation that came first. Of those at the end of a run, it is the first one listed.
pub(super) fn earliest<'a>(
    findings: impl Iterator<Item = &'a InvariantResult>,
) -> Option<&'a InvariantResult> {
    findings
        .filter(|finding| finding.is_violated())
        .min_by_key(|finding| Some(finding.violation()?.0))
}

/// Returns the entries of a file, each joined into one line.
fn entries(text: &str) -> Vec<String> {
    let mut entries: Vec<String> = Vec::new();
    for line in text.split(['\n', '\r']).map(str::trim) {
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        if let Some(entry) = entries.last_mut()
            && is_unfinished(entry)
            && parse_entry(line).is_err()
        {
            entry.push(' ');
            entry.push_str(line);
        } else {
            entries.push(line.into());
        }
    }
    entries
}

/// Returns whether an entry begins with a backtick that it has not closed yet.
fn is_unfinished(entry: &str) -> bool {
    entry.starts_with('`') && (!entry.ends_with('`') || has_unpaired_backtick(entry))
}

fn has_unpaired_backtick(text: &str) -> bool {
    text.matches('`').count() % 2 == 1
}

/// Parses `INVARIANT: DESCRIPTION`, with or without backticks around it.
fn parse_entry(line: &str) -> Result<Signature, Error> {
    let Some((name, description)) = line.trim_matches('`').split_once(':') else {
        return Err(error!(
            "no colon after the invariant in `{line}`",
            "`{line}` 中不变量的后面没有冒号"
        ));
    };
    let mut description = description.trim().to_string();
    // If the description ends with a word in backticks, its last backtick has been trimmed too.
    if has_unpaired_backtick(&description) {
        description.push('`');
    }
    Ok(Signature::new(invariant::violable(name.trim())?.name, &description))
}
