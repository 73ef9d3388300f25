//! The result of one seed, as the journal of a search keeps it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::known::earliest;
use super::results::names;
use super::signature::{Signature, signatures};
use super::{Known, Searched, wanted};
use engine::check::invariant::{INVARIANTS, Kind};
use engine::check::{
    Downtime, Invariant, InvariantResult, InvariantStatus, Outcome, Violation, ledger,
};

/// The result of one seed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct SeedRow {
    pub seed: u64,
    /// Number of message orders tried.
    pub orders: u64,
    pub outcome: SeedOutcome,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum SeedOutcome {
    /// The simulator panicked.
    Panicked,
    /// The run shows violations, and the user already knows all of them.
    Known,
    Checked(SeedFindings),
}

/// The findings of a run, without its known violations.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct SeedFindings {
    /// The invariants that could be checked. Those that count as a hit in their tally have its
    /// violation, which is empty for a rare event.
    pub judged: BTreeMap<String, Option<Violation>>,
    pub violations: Vec<Signature>,
    /// The invariants to report the run for. Empty if it is not what the search looks for.
    pub to_report: Vec<String>,
    /// Whether the violations need a command that no operator would send.
    #[serde(default)]
    pub is_stray: bool,
    /// Whether the run also shows a known violation.
    #[serde(default)]
    pub has_known: bool,
    /// The earliest violation.
    #[serde(default)]
    earliest: Option<Signature>,
    #[serde(default)]
    pub damage: Damage,
}

/// What a run has cost beyond the price of its faults. Writes weigh more than time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Damage {
    pub lost_writes: u64,
    pub lost_ms: u64,
}

impl Damage {
    pub(super) fn of(outcome: &Outcome, downtime: Downtime) -> Damage {
        let mut lost = ledger(&outcome.world, &outcome.book, None).lost_by_cause;
        lost.retain(|cause, _| !cause.is_price_of_a_fault());
        Damage { lost_writes: lost.values().sum(), lost_ms: downtime.needless.as_ms() }
    }
}

/// What one report has to show.
pub(super) struct Symptom {
    pub invariants: Vec<&'static Invariant>,
    /// Their new violations.
    pub violations: Vec<Signature>,
    pub is_stray: bool,
}

impl SeedFindings {
    /// Returns what needs a report: the `targets` together, or without targets each violation that
    /// does not follow from another.
    pub fn symptoms(&self, targets: &[&'static Invariant]) -> Vec<Symptom> {
        if !targets.is_empty() {
            return Vec::from_iter(self.symptom(targets));
        }
        let causes = INVARIANTS.iter().filter(|invariant| !self.is_consequence(invariant));
        causes.filter_map(|invariant| self.symptom(&[invariant])).collect()
    }

    /// Returns `None` if the run violates none of these invariants.
    fn symptom(&self, invariants: &[&'static Invariant]) -> Option<Symptom> {
        let mut violations = Vec::new();
        for invariant in invariants {
            if let Some(violation) = self.violation_of(invariant) {
                violations.push(Signature::of_violation(invariant.name, violation));
            }
        }
        if violations.is_empty() {
            return None;
        }
        Some(Symptom { invariants: invariants.to_vec(), violations, is_stray: self.is_stray })
    }

    fn violation_of(&self, invariant: &Invariant) -> Option<&Violation> {
        if invariant.kind == Kind::Sometimes {
            return None;
        }
        self.judged.get(invariant.name)?.as_ref()
    }

    fn is_consequence(&self, invariant: &Invariant) -> bool {
        self.violation_of(invariant)
            .is_some_and(|violation| self.cause_of(invariant.name, violation).is_some())
    }

    /// Returns the earlier violation that is the likely cause of this one.
    pub fn cause_of(&self, invariant: &str, violation: &Violation) -> Option<Signature> {
        let own = Signature::of_violation(invariant, violation);
        let may_follow = wanted(invariant).is_ok_and(Invariant::is_often_a_consequence);
        self.earliest.clone().filter(|earliest| may_follow && *earliest != own)
    }
}

impl SeedOutcome {
    /// Classifies a run for a search that looks for violations of `targets`.
    pub fn of(searched: &Searched, targets: &[&'static Invariant], known: &Known) -> SeedOutcome {
        let verdict = &searched.verdict;
        let mut new = verdict.findings.clone();
        new.retain(|finding| !known.has(finding));
        let has_known = new.len() < verdict.findings.len();
        if has_known && !new.iter().any(InvariantResult::is_violated) {
            return SeedOutcome::Known;
        }
        let mut judged = BTreeMap::new();
        for result in &verdict.findings {
            let hit = match result.status {
                InvariantStatus::Skipped(_) => continue,
                _ if known.has(result) => continue,
                InvariantStatus::Passed if result.is_rare_event() => {
                    Some(Violation::Verbatim(String::new()))
                }
                _ => result.violation().map(|(_, violation)| violation.clone()),
            };
            judged.insert(result.invariant.name.into(), hit);
        }
        SeedOutcome::Checked(SeedFindings {
            judged,
            violations: signatures(&new),
            to_report: names(&known.reportable(verdict, targets)),
            is_stray: searched.is_stray,
            has_known,
            earliest: earliest(new.iter()).and_then(Signature::of_finding),
            damage: searched.damage,
        })
    }
}

impl SeedRow {
    /// Returns the findings if the run is what the search looks for.
    pub fn hit(&self) -> Option<&SeedFindings> {
        match &self.outcome {
            SeedOutcome::Checked(checked) if !checked.to_report.is_empty() => Some(checked),
            _ => None,
        }
    }
}
