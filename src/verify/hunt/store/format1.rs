//! Continues a search that was saved in format 1. Its results have today's fields, but its
//! provenance is a single text that lacks the known violations and the real servers.

use std::path::Path;

use serde::Deserialize;

use super::{LoadedResults, SAVED, SearchProvenance};
use crate::hunt::{Hunt, results::SearchResults, search::SearchOptions, signature::Signature};
use engine::base::{Error, error, tr};
use engine::check::invariant::Kind;
use lab::{Differences, refuse_if_different};

/// The contents of `search.json`.
#[derive(Deserialize)]
pub(super) struct Saved {
    /// A line such as `model 9, faults ["kill"], checks []`, then the scenario with the faults of
    /// the first seed, and then the line `orders` if message orders were varied.
    subject: String,
    /// The next seed to run.
    next: u64,
    #[serde(flatten)]
    results: SearchResults,
}

impl Saved {
    /// Returns the results, and a warning about what could not be compared.
    ///
    /// # Errors
    /// If the file is damaged or belongs to another search.
    pub fn migrate(
        self,
        dir: &Path,
        now: &SearchProvenance,
        hunt: &Hunt,
        options: &SearchOptions,
    ) -> Result<LoadedResults, Error> {
        let Some((then, first_run)) = self.provenance(now) else {
            let path = dir.join(SAVED);
            return Err(error!(
                "{} is damaged: its `subject` is invalid",
                "{} 已损坏：其中的 `subject` 无效",
                path.display()
            ));
        };
        // Format 1 has the faults as they were given, so an empty list means the default.
        let now = SearchProvenance { faults: options.faults.clone(), ..now.clone() };
        let mut found = then.differences(&now);
        // Other options would draw other faults, which would look like a change of the scenario.
        if found.sentences.is_empty() {
            let mut with_all_faults = Hunt::new(&hunt.base, &options.faults)?;
            with_all_faults.faults.retain(|fault| !fault.is_story());
            let first_run = now.secrets.in_scenario(first_run);
            found
                .scenario(&first_run, &scenario::write(&with_all_faults.scenario(now.first_seed))?);
        }
        self.compare_known(&now.known, &mut found);
        refuse_if_different(dir, &tr!("search", "搜索"), &found.sentences)?;

        let note = tr!(
            "{} was written by an older version, which did not save --known and --verify. The \
             search assumes that they are unchanged.",
            "{} 由旧版本写入，没有保存 --known 和 --verify。本次搜索假定它们没有变。",
            dir.display()
        );
        let mut results = self.results;
        results.has_uncounted_orders = now.tries_orders;
        Ok(LoadedResults { results, notes: vec![note], model: Some(then.model) })
    }

    /// Returns the provenance and the scenario of the first seed. Whatever format 1 lacks is taken
    /// from `now`.
    fn provenance(&self, now: &SearchProvenance) -> Option<(SearchProvenance, &str)> {
        let (header, rest) = self.subject.split_once('\n')?;
        let (model, lists) = header.strip_prefix("model ")?.split_once(", faults ")?;
        let (faults, checks) = lists.split_once(", checks ")?;
        let before_orders = rest.strip_suffix("\norders\n");
        let provenance = SearchProvenance {
            model: model.parse().ok()?,
            first_seed: self.next.checked_sub(self.results.seeds())?,
            faults: serde_json::from_str(faults).ok()?,
            tries_orders: before_orders.is_some(),
            checks: serde_json::from_str(checks).ok()?,
            ..now.clone()
        };
        Some((provenance, before_orders.unwrap_or(rest)))
    }

    /// Adds the differences in known violations that the results reveal.
    fn compare_known(&self, known: &[String], found: &mut Differences) {
        if self.results.known > 0 && known.is_empty() {
            found.values("--known", tr!("given", "已设置"), tr!("none", "未设置"));
        }
        for tally in self.results.tally().into_iter().filter(|tally| tally.kind != Kind::Sometimes)
        {
            let Some((_, seen)) = tally.first else { continue };
            let counted = String::from(Signature::new(tally.invariant, &seen));
            if known.contains(&counted) {
                found.lines("--known", &[], &[counted]);
            }
        }
    }
}
