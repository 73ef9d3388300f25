//! Which violations count as the same, and which of them the user already knows.

use std::collections::BTreeSet;

use super::{Verdict, breaks_all};
use crate::base::{Error, SimTime, error};
use crate::check::{Finding, Invariant, Judgement, invariant};

/// Violations that the user already knows about. Two violations match if their descriptions differ
/// only in numbers, such as those in node names.
#[derive(Clone, Debug, Default)]
pub(crate) struct Known(BTreeSet<String>);

impl Known {
    /// Parses lines such as `one-win-per-epoch: n4 and n6 both won epoch 7`. Ignores blank lines
    /// and `#` comments. An entry in backticks may be wrapped over several lines.
    ///
    /// # Errors
    /// If a line does not begin with the name of a check.
    pub(crate) fn parse(text: &str) -> Result<Known, Error> {
        let mut entries: Vec<String> = Vec::new();
        for line in text.split(['\n', '\r']).map(str::trim) {
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            if let Some(entry) = entries.last_mut()
                && has_open_backtick(entry)
                && Known::parse_entry(line).is_err()
            {
                entry.push(' ');
                entry.push_str(line);
            } else {
                entries.push(line.into());
            }
        }
        entries.iter().map(|entry| Known::parse_entry(entry)).collect::<Result<_, _>>().map(Known)
    }

    /// Returns the signature of an entry.
    fn parse_entry(line: &str) -> Result<String, Error> {
        let (check, seen) = line.trim_matches('`').split_once(':').ok_or_else(|| {
            error!("no colon after the invariant in `{line}`", "`{line}` 中不变量的后面没有冒号")
        })?;
        let mut seen = seen.trim().to_string();
        // The description itself may end with a word in backticks.
        if seen.matches('`').count() % 2 == 1 {
            seen.push('`');
        }
        Ok(signature(invariant::violable(check.trim())?.name, &seen))
    }

    pub(super) fn signatures(&self) -> Vec<String> {
        self.0.iter().cloned().collect()
    }

    /// Returns whether the finding is a known violation.
    pub(super) fn has(&self, finding: &Finding) -> bool {
        signatures(std::slice::from_ref(finding), &[]).iter().any(|s| self.0.contains(s))
    }

    /// Returns the invariants to report a run for: all `targets`, or without targets the one with
    /// the earliest new violation. Returns none unless one of them is violated in a new way.
    pub(super) fn reportable(
        &self,
        verdict: &Verdict,
        targets: &[&'static Invariant],
    ) -> Vec<&'static Invariant> {
        let mut new = verdict.findings.iter().filter(|f| f.is_broken() && !self.has(f));
        if targets.is_empty() {
            return Vec::from_iter(earliest(new).map(|finding| finding.invariant));
        }
        let is_target = |f: &Finding| targets.iter().any(|target| target.name == f.invariant.name);
        if breaks_all(&verdict.findings, targets) && new.any(is_target) {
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
pub(super) fn earliest<'a>(findings: impl Iterator<Item = &'a Finding>) -> Option<&'a Finding> {
    findings.filter(|finding| finding.is_broken()).min_by_key(|finding| match finding.held {
        Judgement::No { at, .. } => at,
        _ => SimTime::MAX,
    })
}

fn has_open_backtick(entry: &str) -> bool {
    entry.starts_with('`') && (!entry.ends_with('`') || entry.matches('`').count() % 2 == 1)
}

/// Returns the signatures of the violations of the invariants in `among`, or of all invariants if
/// it is empty.
pub(super) fn signatures(findings: &[Finding], among: &[&'static Invariant]) -> Vec<String> {
    let is_meant = |i: &Invariant| among.is_empty() || among.iter().any(|a| a.name == i.name);
    let broken = findings.iter().filter(|f| f.is_broken() && is_meant(f.invariant));
    let signature = |f: &Finding| match &f.held {
        Judgement::No { seen, .. } => Some(signature(f.invariant.name, seen)),
        _ => None,
    };
    broken.filter_map(signature).collect()
}

/// Returns a violation's description with the digits stripped, so that similar violations compare
/// equal.
pub(super) fn signature(check: &str, seen: &str) -> String {
    let seen: Vec<&str> =
        seen.split(|c: char| c.is_ascii_digit()).filter(|part| !part.is_empty()).collect();
    format!("{check}: {}", seen.join("#"))
}
