//! A search over many seeds. It can be saved and resumed, and gives the same results with any
//! number of threads.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::{collections::BTreeMap, path::Path};

use serde::{Deserialize, Serialize};

use super::{Hunt, Known, Tally, Verdict, run, signatures, tally, wanted};
use crate::check::{Finding, Invariant};
use crate::files::{read_text, write_whole};
use crate::lab::{parallel::par_map_while, report::pretty};
use crate::scenario::Scenario;

/// Number of seeds to run between saves.
const BATCH: u64 = 200;
/// Maximum size of a saved search.
const MAX_BYTES: u64 = 64 << 20;

/// The results of a search so far.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Search {
    /// Describes the scenario and the options. A saved search can be resumed only if both are
    /// unchanged.
    subject: String,
    /// The next seed to run.
    pub next: u64,
    /// Number of seeds run so far.
    pub run: u64,
    /// Number of seeds that hit an already known violation.
    pub familiar: u64,
    /// Seeds that are left out because the simulator panicked.
    pub panicked: Vec<u64>,
    pub defects: Vec<Found>,
    results: BTreeMap<String, Count>,
}

/// A defect for which the search has written a folder.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Found {
    /// Name of the folder.
    pub name: String,
    /// Number of seeds that trigger the defect.
    pub seeds: u64,
    /// Whether the folder's `reproduce.sh` covers every step. It omits steps that cannot be
    /// performed with signals or redis-cli.
    pub is_repeatable: bool,
    /// The invariants that the reduced scenario must violate.
    checks: Vec<String>,
    /// Descriptions of all violations in the reduced scenario, with the numbers removed.
    violations: Vec<String>,
}

impl Found {
    /// Returns the invariants that the reduced scenario must violate.
    pub(crate) fn invariants(&self) -> Vec<&'static Invariant> {
        self.checks.iter().filter_map(|name| wanted(name).ok()).collect()
    }

    /// Returns whether a scenario violates the same invariants as this defect, in the same way.
    pub(crate) fn is_shown_by(&self, s: &Scenario) -> bool {
        let found =
            guarded(|| signatures(&run(s).findings, &self.invariants())).unwrap_or_default();
        found.len() == self.checks.len() && found.iter().all(|v| self.violations.contains(v))
    }
}

/// The part of a [`Tally`] that is saved.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Count {
    judged: u64,
    hits: u64,
    first: Option<(u64, String)>,
}

impl Search {
    /// Resumes the search saved in `file`, if it exists. Otherwise, starts a new search at seed
    /// `first`.
    ///
    /// # Errors
    /// If the file belongs to another search or cannot be read.
    pub(crate) fn open(file: Option<&Path>, subject: String, first: u64) -> Result<Search, String> {
        let new = Search { subject, next: first, ..Search::default() };
        let Some(path) = file.filter(|path| path.exists()) else { return Ok(new) };
        let fail = |e: &dyn std::fmt::Display| format!("{}: {e}", path.display());
        let text = read_text(path, MAX_BYTES).map_err(|e| fail(&e))?.text;
        let saved: Search = serde_json::from_str(&text).map_err(|e| fail(&e))?;
        match saved.subject == new.subject {
            true => Ok(saved),
            false => Err(fail(
                &"belongs to a search with another scenario or other options; use a new folder",
            )),
        }
    }

    /// # Errors
    /// If the file cannot be written.
    pub(crate) fn save(&self, path: &Path) -> Result<(), String> {
        write_whole(path, pretty(self).map_err(|e| e.to_string())?.as_bytes())
    }

    /// Runs the next batch of at most [`BATCH`] seeds, up to `last`. Stops if `go_on` returns
    /// false. Returns the results in seed order, with `None` for seeds that made the simulator
    /// panic.
    pub(crate) fn batch(
        &self,
        hunt: &Hunt,
        last: u64,
        go_on: &(dyn Fn() -> bool + Sync),
    ) -> Vec<Option<Verdict>> {
        let count = BATCH.min(last + 1 - self.next) as usize;
        par_map_while(count, |i| go_on().then(|| guarded(|| hunt.verdict(self.next + i as u64))))
    }

    /// Adds the result of the next seed.
    pub(crate) fn add(&mut self, verdict: Option<&Verdict>, known: &Known) {
        let Some(verdict) = verdict else {
            self.panicked.push(self.next);
            self.next += 1;
            return;
        };
        (self.next, self.run) = (self.next + 1, self.run + 1);
        if known.has(verdict) {
            self.familiar += 1;
            return;
        }
        let shown = self.defect(&verdict.findings).map(|defect| defect.name.clone());
        self.defects
            .iter_mut()
            .filter(|defect| Some(&defect.name) == shown.as_ref())
            .for_each(|d| d.seeds += 1);
        for t in tally(std::slice::from_ref(verdict)) {
            let count = self.results.entry(t.invariant.into()).or_default();
            (count.judged, count.hits) = (count.judged + t.judged, count.hits + t.hits);
            count.first = count.first.take().or(t.first);
        }
    }

    /// Returns the recorded defect that has a violation in common with these findings, or `None` if
    /// there is none.
    pub(crate) fn defect(&self, findings: &[Finding]) -> Option<&Found> {
        let seen = signatures(findings, &[]);
        self.defects.iter().find(|defect| defect.violations.iter().any(|v| seen.contains(v)))
    }

    /// Adds a defect, or replaces the one with this name. Runs its reduced scenario `s` to record
    /// the violations.
    pub(crate) fn found(
        &mut self,
        name: String,
        s: &Scenario,
        checks: &[&'static Invariant],
        is_repeatable: bool,
    ) {
        let old = self.defects.iter().position(|defect| defect.name == name);
        let seeds = old.map_or(0, |i| self.defects.remove(i).seeds);
        let checks = checks.iter().map(|check| check.name.into()).collect();
        let violations = signatures(&run(s).findings, &[]);
        self.defects.push(Found { name, seeds, is_repeatable, checks, violations });
    }

    /// Returns the results of each invariant.
    pub(crate) fn tally(&self) -> Vec<Tally> {
        let filled = |t: Tally| match self.results.get(t.invariant).cloned() {
            Some(Count { judged, hits, first }) => Tally { judged, hits, first, ..t },
            None => t,
        };
        tally(&[]).into_iter().map(filled).collect()
    }
}

/// Calls `run`, returning `None` if the simulator panics.
pub(super) fn guarded<T>(run: impl FnOnce() -> T) -> Option<T> {
    catch_unwind(AssertUnwindSafe(run)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_costs_only_its_own_seed() {
        assert_eq!(guarded(|| 1), Some(1));
        assert_eq!(guarded(|| panic!("a defect of the simulator")), None::<u32>);
        let mut search = Search::open(None, String::new(), 7).expect("a new search");
        search.add(None, &Known::default());
        assert_eq!((search.next, search.run, search.panicked), (8, 0, vec![7]));
    }
}
