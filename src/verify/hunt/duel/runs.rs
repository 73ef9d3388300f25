//! Runs a scenario on both sides, and remembers the scores, so that no run is made twice.
//!
//! A score is kept under a hash of its side, its scenario and its seed. A folder of such scores
//! therefore continues a comparison, and serves any later one that has a side in common with it.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use serde::{Deserialize, Serialize};

use super::score::RunScore;
use super::{Both, Side, Which};
use crate::hunt::{catch_panic, run_for_search};
use engine::base::{Error, text};
use engine::trace::MODEL;
use lab::Journal;
use scenario::Scenario;
use support::{par_map_while, path_error};

pub const RUNS: &str = "runs.jsonl";
/// Part of each key. It must change whenever a run gets another score.
const FORMAT: u32 = 1;
/// The number of bytes of SHA-256 in a key.
const KEY_BYTES: usize = 12;

/// Where the steps of a [`Case`] come from.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Origin {
    /// The built-in scenario with this name.
    Aimed(String),
    /// Random faults that this seed has drawn.
    Seed(u64),
}

/// A scenario that both sides run.
#[derive(Clone, Debug)]
pub struct Case {
    pub scenario: Scenario,
    pub origin: Origin,
    /// A text that differs whenever the runs may.
    identity: String,
}

impl Case {
    pub fn new(scenario: Scenario, origin: Origin) -> Case {
        let portable = scenario.on_the_model();
        let identity = scenario::write(&portable)
            .unwrap_or_else(|_| format!("{:?} {:?}", portable.plan, portable.script));
        Case { scenario, origin, identity }
    }
}

/// The scores of one seed. `None` if a side cannot run the scenario.
pub(super) type Pair = Option<Both<RunScore>>;

#[derive(Serialize, Deserialize)]
struct SavedRun {
    key: String,
    score: RunScore,
}

pub(super) struct Runs {
    pub sides: Both<Side>,
    journal: Option<Journal>,
    /// The scores that the folder had at the start.
    saved: BTreeMap<String, RunScore>,
    recent: Mutex<BTreeMap<String, RunScore>>,
    /// The first failure to write to the folder, after which nothing more runs.
    pub error: OnceLock<Error>,
}

impl Runs {
    pub fn new(sides: Both<Side>) -> Runs {
        Runs {
            sides,
            journal: None,
            saved: BTreeMap::new(),
            recent: Mutex::default(),
            error: OnceLock::new(),
        }
    }

    /// Reads the scores in a folder, and adds each new one to it. Returns warnings about it.
    pub fn keep_in(&mut self, dir: &Path) -> Result<Vec<String>, Error> {
        std::fs::create_dir_all(dir).map_err(|e| path_error(dir, &e))?;
        let advice = text!("wait until it has ended", "请等它结束");
        let (journal, lines) = Journal::open(&dir.join(RUNS), advice)?;
        let (rows, damage) = lines.parse::<SavedRun>("key")?;
        self.saved = rows.into_iter().map(|row| (row.key, row.score)).collect();
        self.journal = Some(journal);
        Ok(Vec::from_iter(damage))
    }

    /// Frees the scores of cases that will not come again.
    pub fn forget_recent(&self) {
        self.recent().clear();
    }

    /// Runs each case with its seed. Returns fewer pairs than were asked for once `is_over`.
    pub fn pairs(&self, wanted: &[(&Case, u64)], is_over: &(dyn Fn() -> bool + Sync)) -> Vec<Pair> {
        let scores = par_map_while(2 * wanted.len(), |i| {
            if is_over() || self.error.get().is_some() {
                return None;
            }
            let (case, seed) = wanted[i / 2];
            Some(self.score(&self.sides[Which::BOTH[i % 2]], case, seed))
        });
        let mut scores = scores.into_iter();
        let mut pairs = Vec::new();
        while let (Some(old), Some(new)) = (scores.next(), scores.next()) {
            pairs.push(old.zip(new).map(|(old, new)| Both { old, new }));
        }
        pairs
    }

    /// Runs a case on one side, with its first seeds.
    pub fn scores(
        &self,
        which: Which,
        case: &Case,
        count: u64,
        is_over: &(dyn Fn() -> bool + Sync),
    ) -> Vec<RunScore> {
        par_map_while(count as usize, |i| {
            let seed = case.scenario.seed.wrapping_add(i as u64);
            if is_over() { None } else { self.score(&self.sides[which], case, seed) }
        })
    }

    fn score(&self, side: &Side, case: &Case, seed: u64) -> Option<RunScore> {
        let key = key_of(side, case, seed);
        if let Some(score) = self.saved.get(&key) {
            return Some(score.clone());
        }
        if let Some(score) = self.recent().get(&key) {
            return Some(score.clone());
        }
        let mut scenario = Scenario { seed, ..side.apply(&case.scenario).ok()? };
        let is_beside_real = self.sides.old.is_real() && !side.is_real();
        if is_beside_real {
            Arc::make_mut(&mut scenario.plan).forms_like_real = true;
        }
        let (run, downtime) = catch_panic(|| run_for_search(&scenario))?;
        let row = SavedRun { key, score: RunScore::of(&run, downtime) };
        // Beside a real program, the model costs nothing, and may have changed by the next time.
        if !is_beside_real
            && let Some(journal) = &self.journal
            && let Err(error) = journal.append(&row)
        {
            self.error.get_or_init(|| error);
        }
        self.recent().insert(row.key, row.score.clone());
        Some(row.score)
    }

    fn recent(&self) -> MutexGuard<'_, BTreeMap<String, RunScore>> {
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn key_of(side: &Side, case: &Case, seed: u64) -> String {
    let text = format!("{FORMAT} {MODEL} {} {seed} {}", side.name(), case.identity);
    let hash = hmac_sha256::Hash::hash(text.as_bytes());
    hash[..KEY_BYTES].iter().map(|byte| format!("{byte:02x}")).collect()
}
