//! A search over many seeds.
//!
//! Seeds finish in any order, but they are counted, and their reports are written, in the order of
//! their numbers. The results and the reports therefore depend neither on the number of threads nor
//! on interruptions.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use super::results::{ReportedDefect, SearchResults, Written, invariants};
use super::seed::{SeedFindings, SeedOutcome, SeedRow, Symptom};
use super::store::{self, SearchStore};
use super::{Hunt, Known, catch_panic, defect_folder, report, shrink::keep_repeatable_steps};
use engine::base::halt::unless_interrupted;
use engine::base::{Error, Lang, error, text, tr};
use engine::check::Invariant;
use engine::trace::MODEL;
use scenario::{Scenario, Source};
use support::{par_map, par_map_until};

/// Maximum number of seeds that run before their results are added up. This limits memory and the
/// size of the journal.
const BATCH: u64 = 1000;

/// The largest seed whose run can be saved. A scenario's seed is a TOML integer, and a report may
/// choose one of the following seeds instead.
const MAX_SAVED_SEED: u64 = i64::MAX as u64 - report::RUNS;

/// This many seeds of a folder with another model run again, besides its examples.
const RECHECKED_SEEDS: u64 = 16;

/// The options that affect the results of a search.
pub struct SearchOptions {
    pub first_seed: u64,
    /// The kinds of faults to inject. Empty means all that suit the deployment.
    pub faults: Vec<String>,
    /// Whether to vary the order of messages.
    pub orders: bool,
    /// The invariants that a run must violate to be reported. Empty means any.
    pub targets: Vec<&'static Invariant>,
    pub known: Known,
}

/// The parts of a search that involve the terminal, the clock or real servers.
pub trait Driver: Sync {
    /// Returns whether another seed may start.
    fn has_time(&self) -> bool;

    /// Is called when a seed has finished.
    fn seed_finished(&self);

    /// Shrinks a scenario that violates these invariants.
    fn shrink(&self, scenario: &Scenario, broken: &[&'static Invariant]) -> Scenario;

    /// Writes the folder of a defect.
    fn write_report(
        &self,
        folder: &Path,
        scenario: &Scenario,
        broken: &[&'static Invariant],
    ) -> Result<Written, Error>;
}

/// A seed whose run is what the search looks for, and the invariants that it violates.
pub type Hit = (u64, Vec<&'static Invariant>);

/// A search and its results so far.
pub struct Search {
    pub hunt: Hunt,
    pub options: SearchOptions,
    store: Option<SearchStore>,
    /// The model of a folder whose seeds now give other results. It is reported, but not continued.
    pub outdated_model: Option<u32>,
    results: SearchResults,
    /// Finished seeds that are not in `results` yet.
    pending: BTreeMap<u64, SeedRow>,
    /// The first hit of a search that has no folder for reports, with its seed. One that needs no
    /// stray command takes precedence.
    first_hit: Option<(u64, SeedFindings)>,
}

impl Search {
    /// # Errors
    /// If the options don't suit the deployment.
    pub fn new(base: &Scenario, options: SearchOptions) -> Result<Search, Error> {
        let mut hunt = Hunt::new(base, &options.faults)?;
        if options.orders {
            hunt.try_orders(&options.targets, &options.known)?;
            // A scenario with its own steps gets random faults only on request.
            if !base.plan.steps.is_empty() && options.faults.is_empty() {
                hunt.faults.clear();
            }
        }
        Ok(Search {
            hunt,
            options,
            store: None,
            outdated_model: None,
            results: SearchResults::default(),
            pending: BTreeMap::new(),
            first_hit: None,
        })
    }

    /// Checks that a finding could be saved, so that a search fails now rather than after hours.
    ///
    /// # Errors
    /// If a scenario file cannot express the deployment or the seeds up to `last_seed`.
    pub fn check_savable(&self, last_seed: u64) -> Result<(), Error> {
        if last_seed > MAX_SAVED_SEED {
            return Err(error!(
                "seed {last_seed} is too large to be saved in a scenario",
                "种子 {last_seed} 太大，无法保存到场景中"
            )
            .with_help(text!(
                "with --save or --report, use seeds up to {MAX_SAVED_SEED}",
                "使用 --save 或 --report 时，种子不能超过 {MAX_SAVED_SEED}"
            )));
        }
        scenario::write(&self.hunt.with_faults(self.options.first_seed).on_the_model())?;
        Ok(())
    }

    /// Returns the run in which a seed is a hit.
    pub fn scenario_of(&self, seed: u64) -> Scenario {
        self.hunt.search_for(seed, &self.options.targets, &self.options.known).scenario
    }

    /// Keeps the results and a report for each defect in `dir`, and continues after the seeds that
    /// it already has. `source` is the scenario's file, and `servers` describes the real servers
    /// that the reports are verified on. Returns warnings about the folder.
    ///
    /// # Errors
    /// If the folder can't be written, is in use by another process or belongs to another search.
    pub fn open_store(
        &mut self,
        dir: &Path,
        source: &Source,
        servers: Vec<String>,
    ) -> Result<Vec<String>, Error> {
        if self.options.faults.is_empty() && store::is_from_before_stories(dir) {
            self.hunt.faults.retain(|fault| !fault.is_story());
        }
        let mut source = source.clone();
        if let Some(text) = store::scenario_without_writer(dir, &source) {
            source.text = text;
            Arc::make_mut(&mut self.hunt.base.plan).clients.clear();
        } else if let Some(text) = store::equivalent_scenario(dir, &source) {
            source.text = text;
        }
        let mut opened = SearchStore::open(dir, &self.hunt, &self.options, &source, servers)?;

        self.results = opened.results;
        self.pending = opened.rows.into_iter().map(|row| (row.seed, row)).collect();
        if let Some(model) = opened.other_model {
            if !Lang::En.scope(|| self.gives_stored_results()) {
                self.outdated_model = Some(model);
                return Ok(opened.notes);
            }
            opened.notes.push(tr!(
                "{} was searched with model {model}. A sample of its seeds gave the same results again",
                "{} 是用模型 {model} 搜索的。抽查其中的种子，结果不变",
                dir.display()
            ));
        }
        opened.store.save(&self.results)?;
        self.store = Some(opened.store);
        Ok(opened.notes)
    }

    /// Runs the first seeds and the stored examples again, and returns whether each check is first
    /// hit by the same seed as before.
    fn gives_stored_results(&self) -> bool {
        let (stored, _) = self.summary();
        let examples = stored.first_hits();
        let first = (0..stored.seeds().min(RECHECKED_SEEDS)).map(|i| self.options.first_seed + i);
        let seeds = BTreeSet::from_iter(first.chain(examples.values().flatten().copied()));
        let seeds = Vec::from_iter(seeds);
        let mut again = SearchResults::default();
        for row in par_map(seeds.len(), |i| self.run_seed(seeds[i])) {
            again.add(&row);
        }
        let now = again.first_hits();
        examples.iter().all(|(check, seed)| now.get(check).copied().flatten() == *seed)
    }

    /// Returns the number of seeds that have finished.
    pub fn finished_seeds(&self) -> u64 {
        self.results.seeds() + self.pending.len() as u64
    }

    /// Runs seeds until the first `count` have finished, the time is up, or `stop` is set.
    ///
    /// # Errors
    /// If the folder can't be written.
    pub fn run(&mut self, count: u64, driver: &dyn Driver, stop: &AtomicBool) -> Result<(), Error> {
        let goes_on = || !stop.load(Ordering::Relaxed) && driver.has_time();
        // The results and the bug reports are stored, so they are in English.
        Lang::En.scope(|| {
            self.add_pending(driver, stop)?;
            while self.results.seeds() < count && goes_on() {
                self.run_batch(count, driver, &goes_on)?;
                self.add_pending(driver, stop)?;
            }
            Ok(())
        })
    }

    /// Returns the results of all seeds up to the first unfinished one, and the first hit among
    /// them that has no report.
    pub fn summary(&self) -> (SearchResults, Option<Hit>) {
        let mut results = self.results.clone();
        let mut unreported =
            self.first_hit.as_ref().map(|(seed, hit)| (*seed, invariants(&hit.to_report)));
        // These seeds are left over if the search was stopped before a report was complete.
        while let Some(row) = self.next_row(&results) {
            if unreported.is_none()
                && let Some(symptom) = results.unreported(row, &self.options.targets)
            {
                unreported = Some((row.seed, symptom.invariants));
            }
            results.add(row);
        }
        (results, unreported)
    }

    /// Returns the seed that follows those in `results`, if it has finished.
    fn next_row(&self, results: &SearchResults) -> Option<&SeedRow> {
        self.pending.get(&self.options.first_seed.checked_add(results.seeds())?)
    }

    /// Runs the next seeds in parallel, and saves each one as soon as it has finished. Ends early
    /// at a new defect, so that its report doesn't wait for the rest of the batch.
    fn run_batch(
        &mut self,
        count: u64,
        driver: &dyn Driver,
        goes_on: &(dyn Fn() -> bool + Sync),
    ) -> Result<(), Error> {
        let done = self.results.seeds();
        let seeds: Vec<u64> = (done..count.min(done + BATCH))
            .map(|i| self.options.first_seed + i)
            .filter(|seed| !self.pending.contains_key(seed))
            .collect();
        let run_and_save = |i: usize| {
            if !goes_on() {
                return None;
            }
            let row = unless_interrupted(|| self.run_seed(seeds[i]))?;
            let saved = self.store.as_ref().map_or(Ok(()), |store| store.add(&row));
            driver.seed_finished();
            Some(saved.map(|()| row))
        };
        let ends_batch = |result: &Option<Result<SeedRow, Error>>| match result {
            Some(Ok(row)) => self.needs_new_report(row),
            Some(Err(_)) | None => true,
        };
        let finished = par_map_until(seeds.len(), run_and_save, ends_batch);
        for row in finished.into_iter().flatten() {
            let row = row?;
            self.pending.insert(row.seed, row);
        }
        Ok(())
    }

    fn run_seed(&self, seed: u64) -> SeedRow {
        let SearchOptions { targets, known, .. } = &self.options;
        let Some(searched) = catch_panic(|| self.hunt.search_for(seed, targets, known)) else {
            return SeedRow { seed, orders: 0, outcome: SeedOutcome::Panicked };
        };
        SeedRow {
            seed,
            orders: searched.orders,
            outcome: SeedOutcome::of(&searched, targets, known),
        }
    }

    fn needs_new_report(&self, row: &SeedRow) -> bool {
        self.store.is_some() && self.results.unreported(row, &self.options.targets).is_some()
    }

    /// Moves finished seeds to the results in order, and writes their reports. If `stop` interrupts
    /// a report, its seed stays pending, so that the next search writes the report again.
    fn add_pending(&mut self, driver: &dyn Driver, stop: &AtomicBool) -> Result<(), Error> {
        while let Some(row) = self.next_row(&self.results).cloned() {
            let status = match row.hit() {
                Some(hit) => self.report(row.seed, hit, driver, stop)?,
                None => ReportStatus::NotNeeded,
            };
            if status == ReportStatus::Stopped {
                break;
            }
            self.results.add(&row);
            self.pending.remove(&row.seed);
            if status == ReportStatus::Written {
                self.save()?;
            }
        }
        self.save()
    }

    fn save(&self) -> Result<(), Error> {
        let Some(store) = &self.store else { return Ok(()) };
        store.save(&self.results)?;
        if self.pending.is_empty() {
            store.clear_journal()?;
        }
        Ok(())
    }

    /// Makes sure that a report shows each symptom of a seed.
    fn report(
        &mut self,
        seed: u64,
        hit: &SeedFindings,
        driver: &dyn Driver,
        stop: &AtomicBool,
    ) -> Result<ReportStatus, Error> {
        let Some(dir) = self.store.as_ref().map(|store| store.dir.clone()) else {
            if self.first_hit.as_ref().is_none_or(|(_, first)| first.is_stray && !hit.is_stray) {
                self.first_hit = Some((seed, hit.clone()));
            }
            return Ok(ReportStatus::NotNeeded);
        };
        let before = self.results.defects.clone();
        let mut status = ReportStatus::NotNeeded;
        let mut handled = BTreeSet::new();
        for symptom in hit.symptoms(&self.options.targets) {
            if self.results.defect(&symptom).is_some_and(|old| handled.contains(&old.name)) {
                continue;
            }
            let reported =
                unless_interrupted(|| self.report_symptom(&dir, seed, &symptom, driver, stop));
            match reported.unwrap_or(Ok(ReportStatus::Stopped))? {
                ReportStatus::Stopped => {
                    // The next search starts this seed again, and must make the same choices.
                    self.results.defects = before;
                    return Ok(ReportStatus::Stopped);
                }
                ReportStatus::Written => status = ReportStatus::Written,
                ReportStatus::NotNeeded => {}
            }
            handled.extend(self.results.defect(&symptom).map(|defect| defect.name.clone()));
        }
        Ok(status)
    }

    /// Writes a folder for a symptom. If it has a folder, that script may omit steps that are hard
    /// to reproduce on real servers. It is replaced only in that case, and only if this seed
    /// triggers the defect without those steps.
    fn report_symptom(
        &mut self,
        dir: &Path,
        seed: u64,
        symptom: &Symptom,
        driver: &dyn Driver,
        stop: &AtomicBool,
    ) -> Result<ReportStatus, Error> {
        let is_stopped = || stop.load(Ordering::Relaxed);
        let old = self.results.defect(symptom);
        if old.is_some_and(|old| old.is_repeatable || old.is_stray != symptom.is_stray) {
            return Ok(ReportStatus::NotNeeded);
        }
        if is_stopped() {
            return Ok(ReportStatus::Stopped);
        }
        let example = match old {
            Some(old) => self.better_example_of(old, seed),
            None => Some(self.first_example_of(symptom, seed)),
        };
        let Some(DefectExample { name, scenario, broken }) = example else {
            return Ok(ReportStatus::NotNeeded);
        };
        let small = driver.shrink(&scenario, &broken);
        if is_stopped() {
            return Ok(ReportStatus::Stopped);
        }
        let small = report::make_reproducible(&small, &broken, report::RUNS);
        let small = prepare_for_saving(small, &broken);
        if old.is_some_and(|old| !old.can_be_replaced_by(&small)) {
            return Ok(ReportStatus::NotNeeded);
        }
        let name = if old.is_some() { name } else { defect_folder::name_for(&small, dir, &name)? };
        let written = driver.write_report(&dir.join(&name), &small, &broken)?;
        if is_stopped() {
            return Ok(ReportStatus::Stopped);
        }
        let defect = ReportedDefect::new(name, &small, &broken, symptom.is_stray, written);
        self.results.add_defect(defect);
        Ok(ReportStatus::Written)
    }

    fn first_example_of(&self, symptom: &Symptom, seed: u64) -> DefectExample {
        DefectExample {
            name: format!("{}-{seed}", symptom.invariants[0].name),
            scenario: self.scenario_of(seed),
            broken: symptom.invariants.clone(),
        }
    }

    /// Returns the seed's run with only those steps that a script can repeat, if it still shows a
    /// reported defect.
    fn better_example_of(&self, defect: &ReportedDefect, seed: u64) -> Option<DefectExample> {
        let scenario = keep_repeatable_steps(&self.scenario_of(seed));
        if !defect.is_reproduced_by(&scenario) {
            return None;
        }
        Some(DefectExample {
            name: defect.name.clone(),
            scenario,
            broken: invariants(&defect.checks),
        })
    }
}

/// A run from which the folder of a defect is made.
struct DefectExample {
    /// Name of the folder.
    name: String,
    scenario: Scenario,
    broken: Vec<&'static Invariant>,
}

#[derive(PartialEq)]
enum ReportStatus {
    Written,
    NotNeeded,
    Stopped,
}

/// Names a reduced scenario after its violations, makes it expect them, and records the version of
/// the model.
pub fn prepare_for_saving(mut small: Scenario, broken: &[&'static Invariant]) -> Scenario {
    small.script.breaks = broken.to_vec();
    let results = super::run(&small).invariants;
    if let Some(violation) = report::violations_of(&results, broken).next() {
        small.title = violation.title();
        let chinese = Lang::Zh.scope(|| violation.to_string());
        Arc::make_mut(&mut small.plan).translations.push([small.title.clone(), chinese]);
    }
    small.model = Some(MODEL);
    small.teaches = broken.iter().map(|i| i.doc.to_string()).collect();
    // The run may also violate other invariants. The saved scenario expects these violations, too,
    // so that it passes.
    small.script.breaks = results.iter().filter(|r| r.is_violated()).map(|r| r.invariant).collect();
    small
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_saved_run_names_the_model() {
        let text = r#"
            title = "t"
            end = "1s"
            [cluster]
            masters = 3
            form = "nodes.conf"
        "#;
        let base = scenario::parse("t", text, Path::new("")).expect("a scenario");
        assert_eq!(prepare_for_saving(base, &[]).model, Some(MODEL));
    }
}
