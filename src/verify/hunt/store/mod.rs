//! Keeps the work of a search in a folder, so that an interrupted search can continue.
//!
//! `search.json` holds the provenance and the results of the first seeds, added up. Each later seed
//! is appended to the journal `seeds.jsonl` as soon as it finishes. The journal is emptied once
//! `search.json` includes all of its seeds, so the folder doesn't grow with the number of seeds.

mod format1;

use std::fs;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::results::{SearchResults, names};
use super::seed::SeedRow;
use super::{Hunt, report, search::SearchOptions};
use engine::base::{Error, text, tr};
use engine::trace::MODEL;
use lab::{
    Differences, Files, Journal, files_with_stand_ins, pretty, read_saved, refuse_if_different,
    settings_of,
};
use scenario::{Directives, Scenario, Secrets, Source};
use support::path_error;

const SAVED: &str = "search.json";
pub const JOURNAL: &str = "seeds.jsonl";
/// Version of the format of both files.
const FORMAT: u32 = 2;
const FIRST_MODEL_WITH_STORIES: u32 = 11;

/// The folder of a search, locked by this process.
pub(super) struct SearchStore {
    pub dir: PathBuf,
    provenance: SearchProvenance,
    lacks_stories: bool,
    journal: Journal,
}

/// An opened folder with its finished seeds.
pub(super) struct OpenedSearch {
    pub store: SearchStore,
    /// The model of its results, unless that is the present one.
    pub other_model: Option<u32>,
    pub results: SearchResults,
    /// The finished seeds that are not in `results`.
    pub rows: Vec<SeedRow>,
    /// Warnings about the folder.
    pub notes: Vec<String>,
}

/// The results in a folder, and warnings about them.
#[derive(Default)]
struct LoadedResults {
    model: Option<u32>,
    results: SearchResults,
    notes: Vec<String>,
}

/// The contents of `search.json`.
#[derive(Serialize, Deserialize)]
struct Saved {
    format: u32,
    /// Whether the search was begun by a release without stories.
    #[serde(default)]
    lacks_stories: bool,
    #[serde(flatten)]
    provenance: SearchProvenance,
    #[serde(flatten)]
    results: SearchResults,
}

/// Everything that affects the results of a search or its reports. The last seed is not part of it,
/// so a finished search can be extended.
#[derive(Clone, Serialize, Deserialize)]
struct SearchProvenance {
    model: u32,
    first_seed: u64,
    /// The kinds of faults that are injected.
    faults: Vec<String>,
    tries_orders: bool,
    checks: Vec<String>,
    /// The signatures of the known violations.
    known: Vec<String>,
    /// The real servers that reports are verified on.
    servers: Vec<String>,
    /// The real program that is searched, if any.
    #[serde(default)]
    program: Option<String>,
    /// The text of the scenario.
    scenario: String,
    files: Files,
    #[serde(skip)]
    secrets: Secrets,
}

impl SearchProvenance {
    fn new(
        hunt: &Hunt,
        options: &SearchOptions,
        source: &Source,
        servers: Vec<String>,
    ) -> Result<SearchProvenance, Error> {
        Ok(SearchProvenance {
            model: MODEL,
            first_seed: options.first_seed,
            faults: hunt.faults().iter().map(|f| f.name.into()).collect(),
            tries_orders: options.orders,
            checks: names(&options.targets),
            known: options.known.stored(),
            servers,
            program: hunt.base.plan.real_program().map(|program| program.to_string()),
            scenario: source.text.clone(),
            files: settings_of(&scenario::named(source)?),
            secrets: source.secrets.clone(),
        })
    }

    /// Compares the provenance of a folder with that of the search that is about to start.
    fn differences(&self, now: &SearchProvenance) -> Differences<'static> {
        let orders = |p: &SearchProvenance| {
            if p.tries_orders { tr!("on", "开") } else { tr!("off", "关") }
        };
        let mut found = Differences::then_and_now();
        found.values(&tr!("the first seed", "第一个种子"), self.first_seed, now.first_seed);
        found.words("--faults", &self.faults, &now.faults);
        found.values("--orders", orders(self), orders(now));
        found.words("--check", &self.checks, &now.checks);
        found.lines("--known", &self.known, &now.known);
        found.words("--verify", &self.servers, &now.servers);
        found.words("--server", self.program.as_slice(), now.program.as_slice());
        // Releases before 0.1.9 stored true passwords.
        found.scenario(&now.secrets.in_scenario(&self.scenario), &now.scenario);
        found.files(&files_with_stand_ins(&self.files, &now.secrets), &now.files);
        found
    }
}

impl SearchStore {
    /// Opens or creates the folder of a search. A folder that is refused keeps its results.
    ///
    /// # Errors
    /// If the folder can't be written, is in use by another process or belongs to another search.
    pub fn open(
        dir: &Path,
        hunt: &Hunt,
        options: &SearchOptions,
        source: &Source,
        servers: Vec<String>,
    ) -> Result<OpenedSearch, Error> {
        let provenance = SearchProvenance::new(hunt, options, source, servers)?;
        let read = || read_results(dir, &provenance, hunt, options);
        fs::create_dir_all(dir).map_err(|e| path_error(dir, &e))?;
        // Don't create a journal in a folder that is then refused.
        if !dir.join(JOURNAL).exists() {
            read()?;
        }
        let (journal, lines) =
            Journal::open(&dir.join(JOURNAL), text!("wait until it has ended", "请等它结束"))?;
        let loaded = read()?;
        let is_new = loaded.is_none();
        let LoadedResults { results, mut notes, model } = loaded.unwrap_or_default();
        let mut rows = Vec::new();
        if is_new {
            // Without `search.json`, nothing says which search the journal belongs to.
            journal.clear()?;
        } else {
            let (intact, damaged) = lines.parse::<SeedRow>("seed")?;
            rows = intact;
            notes.extend(damaged);
        }
        // A process may have been killed after it saved the results, but before it emptied the
        // journal.
        let is_later = |i: u64| i >= results.seeds();
        rows.retain(|row| row.seed.checked_sub(provenance.first_seed).is_some_and(is_later));

        support::remove_leftovers(&dir.join(SAVED));
        for defect in &results.defects {
            report::remove_leftovers(&dir.join(&defect.name));
        }
        let store = SearchStore {
            dir: dir.into(),
            provenance,
            lacks_stories: is_from_before_stories(dir),
            journal,
        };
        let other_model = model.filter(|&model| model != MODEL);
        Ok(OpenedSearch { store, other_model, results, rows, notes })
    }

    /// Saves a finished seed. Once this returns, the seed survives a crash of the process.
    pub fn add(&self, row: &SeedRow) -> Result<(), Error> {
        self.journal.append(row)
    }

    /// Replaces the saved results.
    pub fn save(&self, results: &SearchResults) -> Result<(), Error> {
        let provenance = self.provenance.clone();
        let saved = Saved {
            format: FORMAT,
            lacks_stories: self.lacks_stories,
            provenance,
            results: results.clone(),
        };
        let text = pretty(&saved).map_err(|e| e.to_string())?;
        support::update_state(&self.dir.join(SAVED), text.as_bytes())
    }

    /// Empties the journal. The saved results must include all of its seeds.
    pub fn clear_journal(&self) -> Result<(), Error> {
        self.journal.clear()
    }
}

/// Returns whether the folder has a search of a release without stories, which goes on without
/// them.
pub(super) fn is_from_before_stories(dir: &Path) -> bool {
    let path = dir.join(SAVED);
    match read_saved::<Saved>(&path, FORMAT) {
        Ok(saved) => saved.provenance.model < FIRST_MODEL_WITH_STORIES || saved.lacks_stories,
        Err(_) => read_saved::<format1::Saved>(&path, FORMAT).is_ok(),
    }
}

/// Returns the folder's scenario, if it differs from `source` only in what a search ignores, such
/// as the expectations.
pub(super) fn equivalent_scenario(dir: &Path, source: &Source) -> Option<String> {
    let saved = source.secrets.in_scenario(&saved_scenario(dir)?);
    let then = Scenario::read(&source.with_text(saved.clone()), Directives::Any).ok()?;
    let now = Scenario::read(source, Directives::Any).ok()?;
    scenario::have_same_plan(&then, &now).then_some(saved)
}

/// Returns the folder's scenario, if it is `hunt/sentinel` from a release in which that had no
/// writer, and `source` differs from it in nothing else but the title.
pub(super) fn scenario_without_writer(dir: &Path, source: &Source) -> Option<String> {
    let saved = saved_scenario(dir)?;
    let built_in = scenario::source(Path::new("@/hunt/sentinel.toml")).ok()?;
    let built_in: toml::Table = built_in.text.parse().ok()?;
    let mut now: toml::Table = source.text.parse().ok()?;
    let is_built_in = ["title", "client"].iter().all(|&key| now.get(key) == built_in.get(key));
    let then: toml::Table = saved.parse().ok()?;
    now.remove("client");
    now.insert("title".into(), then.get("title")?.clone());
    (is_built_in && then == now).then_some(saved)
}

fn saved_scenario(dir: &Path) -> Option<String> {
    let saved: Saved = read_saved(&dir.join(SAVED), FORMAT).ok()?;
    Some(saved.provenance.scenario)
}

/// Returns the results in the folder, or `None` if the folder is new.
///
/// # Errors
/// If the results can't be read or belong to another search.
fn read_results(
    dir: &Path,
    now: &SearchProvenance,
    hunt: &Hunt,
    options: &SearchOptions,
) -> Result<Option<LoadedResults>, Error> {
    let path = dir.join(SAVED);
    if !path.exists() {
        return Ok(None);
    }
    if let Ok(old) = read_saved::<format1::Saved>(&path, FORMAT) {
        return old.migrate(dir, now, hunt, options).map(Some);
    }
    let saved: Saved = read_saved(&path, FORMAT)?;
    let differences = saved.provenance.differences(now);
    refuse_if_different(dir, &tr!("search", "搜索"), &differences.sentences)?;
    Ok(Some(LoadedResults {
        results: saved.results,
        notes: Vec::new(),
        model: Some(saved.provenance.model),
    }))
}
