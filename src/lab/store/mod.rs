//! Saves finished trials in a folder, so that an interrupted run can be resumed and shards from
//! several machines can be merged.
//!
//! `experiment.json` holds the trials' [`Provenance`]. Each shard has a `trials-I-of-N.jsonl` file
//! with one line per trial, appended as soon as the trial finishes. Only one process at a time may
//! write to it. A line truncated by a crash or a full disk is discarded.

mod merging;
mod older;
mod true_secrets;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use super::differences::{Differences, refuse_if_different};
use super::earlier_rules::has_faults_in_control_group;
use super::experiment::{Experiment, Shard, Sweep};
use super::journal::Journal;
use super::metric::Metric;
use super::provenance::Provenance;
use super::report::{pretty, rows::TrialRow};
use engine::base::{Bilingual, Error, Lang, error, listed, text, tr};
pub use merging::merge;
use older::OlderFolder;
use scenario::{Secrets, Source};
use support::path_error;
use true_secrets::Stored;

const PROVENANCE: &str = "experiment.json";

/// An append-only store of finished trials, backed by a folder.
#[derive(Debug)]
pub struct Store {
    journal: Journal,
    /// The labels that are stored under another name.
    labels: BTreeMap<String, String>,
}

/// An opened folder with its finished trials.
#[derive(Debug)]
#[non_exhaustive]
pub struct Opened {
    pub store: Store,
    /// The finished trials, in completion order.
    pub rows: Vec<TrialRow>,
    /// Warnings about the folder.
    pub notes: Vec<String>,
    /// A warning that the folder mixes trials from an older version with trials whose results
    /// differ. Any report on these trials must include this warning.
    pub mixed: Option<String>,
    /// The same warning for stored reports, which do not depend on the language.
    pub mixed_in_english: Option<String>,
}

impl Opened {
    fn warn_of_mixture(&mut self, note: impl Fn() -> String) {
        self.mixed = Some(note());
        self.mixed_in_english = Some(Lang::En.scope(&note));
        self.notes.push(note());
    }
}

/// Returns the folder of an experiment, if a path names one or its `experiment.json`.
pub fn folder_at(path: &Path) -> Option<&Path> {
    let dir = if path.ends_with(PROVENANCE) { path.parent()? } else { path };
    let dir = if dir.as_os_str().is_empty() { Path::new(".") } else { dir };
    dir.join(PROVENANCE).is_file().then_some(dir)
}

/// Returns the version of the model that has simulated the trials of a folder.
pub(super) fn model_of(dir: &Path) -> Option<u32> {
    Provenance::read(&dir.join(PROVENANCE)).ok()?.model
}

/// Returns whether a folder is from a release that stored true passwords, and has some.
pub(super) fn has_true_secrets(dir: &Path) -> bool {
    Stored::read(dir, &Secrets::default()).is_ok_and(|stored| stored.has_true_secrets())
}

/// Returns the sweeps of a folder's experiment, if it has begun.
pub fn sweeps_of(dir: &Path) -> Option<Vec<Sweep>> {
    Some(Provenance::read(&dir.join(PROVENANCE)).ok()?.identity.sweeps)
}

/// Gives each built-in scenario the text that it had when the folder's experiment began, because a
/// release may have changed it. Returns whether any text was different.
pub fn restore_built_in_scenarios(dir: &Path, sources: &mut [Source]) -> bool {
    let Ok(saved) = Provenance::read(&dir.join(PROVENANCE)) else { return false };
    let path_of = |source: &Source| library::find(&source.shown).unwrap_or(source.shown.clone());
    let mut has_changed = false;
    for (index, source) in sources.iter_mut().enumerate().take(1 + saved.other_texts.len()) {
        let earlier = saved.source(index);
        if source.is_built_in() && path_of(source) == path_of(&earlier) {
            let text = source.secrets.in_scenario(&earlier.text);
            has_changed |= source.text != text;
            source.text = text;
            source.name = earlier.name;
        }
    }
    has_changed
}

impl Store {
    /// Opens the folder for one shard of an experiment. A new folder gets the provenance.
    ///
    /// # Errors
    /// If the folder can't be created or written, is in use by another process or belongs to
    /// another experiment, or if it has trials and `resume` is false.
    pub fn open(
        dir: &Path,
        provenance: &Provenance,
        shard: Shard,
        resume: bool,
    ) -> Result<Opened, Error> {
        fs::create_dir_all(dir).map_err(|e| path_error(dir, &e))?;
        // If two processes race here, both read back whichever provenance was saved first.
        support::create_if_absent(&dir.join(PROVENANCE), to_json(provenance)?.as_bytes())?;
        let mut saved = Stored::read(dir, &provenance.secrets)?;
        let differ = saved.provenance.differences(provenance, Differences::then_and_now());
        refuse_if_different(dir, &tr!("experiment", "实验"), &differ)?;
        let path = dir.join(trial_file(shard));
        let advice = text!("use --resume once it has ended", "等它结束后再用 --resume");
        let (journal, lines) = Journal::open(&path, advice)?;
        if !lines.is_empty() && !resume {
            return Err(error!("{} already has trials", "{} 中已经有试验", path.display())
                .with_help(text!(
                    "add --resume to continue, or use a new folder for --out",
                    "加上 --resume 可以继续，或者给 --out 换一个新目录"
                )));
        }
        let (mut rows, damaged) = lines.parse("trial")?;
        let labels = saved.labels_for_new_trials(dir)?;
        saved.replace_secrets(&mut rows);
        let duplicates =
            if provenance.model.is_some() { Duplicates::MustAgree } else { Duplicates::MayDiffer };
        let rows = deduplicate(rows, duplicates)?;
        let store = Store { journal, labels };
        Ok(Opened {
            store,
            rows,
            notes: damaged.into_iter().collect(),
            mixed: None,
            mixed_in_english: None,
        })
    }

    /// Like [`Store::open`], for simulated trials. If the folder's trials come from an older model,
    /// or its provenance is incomplete (format 1), the first and last trial are simulated again. If
    /// both give the same results and the folder has no other shards, the current provenance is
    /// saved.
    ///
    /// # Errors
    /// Same as [`Store::open`]. Also fails if a repeated trial gives a different result, unless the
    /// provenance is incomplete.
    pub fn open_for(
        dir: &Path,
        experiment: &Experiment,
        shard: Shard,
        resume: bool,
    ) -> Result<Opened, Error> {
        let provenance = experiment.provenance();
        // Without a saved provenance, `open` saves the current one.
        let saved = Provenance::read(&dir.join(PROVENANCE)).ok();
        if saved.as_ref().is_some_and(has_faults_in_control_group) {
            return Err(older::refusal(dir, control_group_note(dir)));
        }
        let is_complete = saved.as_ref().is_none_or(Provenance::is_complete);
        let was_mixed = saved.as_ref().is_some_and(|saved| saved.mixed);
        let older_model =
            saved.and_then(|saved| saved.model).filter(|model| Some(*model) < provenance.model);
        let accepted = Provenance { model: older_model.or(provenance.model), ..provenance };
        let mut opened = Store::open(dir, &accepted, shard, resume)?;
        if was_mixed {
            opened.warn_of_mixture(|| mixed_note(dir));
        } else if !is_complete || older_model.is_some() {
            OlderFolder { dir, is_complete, model: older_model }.adopt(
                &mut opened,
                experiment,
                shard,
            )?;
        }
        Ok(opened)
    }

    /// Saves a finished trial. Once this returns, the trial survives a crash of the process.
    ///
    /// # Errors
    /// If writing fails. The message contains the path, and an incomplete line is removed.
    pub fn add(&self, row: &TrialRow) -> Result<(), Error> {
        match self.labels.get(&row.variant) {
            Some(label) => self.journal.append(&TrialRow { variant: label.clone(), ..row.clone() }),
            None => self.journal.append(row),
        }
    }
}

/// Returns the metric that a folder's `--precision` refers to, if earlier releases stored the
/// outage under this name.
pub fn earlier_precision_metric(dir: &Path) -> Option<Metric> {
    let (saved, _) = Provenance::read(&dir.join(PROVENANCE)).ok()?.identity.precision?;
    Some(Metric::parse(&saved)).filter(|it| matches!(it, Metric::SlotsServed | Metric::NewMaster))
}

/// Returns the warning for a folder that is marked as mixed.
pub fn mixed_note(dir: &Path) -> String {
    tr!(
        "{} mixes two experiments: it was resumed although its earlier trials no longer gave the \
         same results.",
        "{} 中混有两个实验：继续运行时，先前的试验已无法得到相同的结果。",
        dir.display()
    )
}

fn control_group_note(dir: &Path) -> Bilingual {
    text!(
        "{} was simulated by an older version, in which fault=none kept the scenario's steps, so \
         those trials had faults",
        "{} 由旧版本模拟，当时 fault=none 会保留场景中的步骤，所以那些试验中其实有故障",
        dir.display()
    )
}

fn trial_names(rows: &[TrialRow]) -> String {
    let name = |row: &TrialRow| {
        let TrialRow { trial, variant, .. } = row;
        tr!("trial {trial} of `{variant}`", "`{variant}` 的第 {trial} 次试验")
    };
    listed(&rows.iter().map(name).collect::<Vec<_>>())
}

fn to_json(provenance: &Provenance) -> Result<String, Error> {
    pretty(provenance).map_err(|e| Error::new(e.to_string()))
}

/// Returns the files in which a folder keeps the trials of a shard.
pub fn file_names(shard: Shard) -> [String; 2] {
    [PROVENANCE.into(), trial_file(shard)]
}

fn trial_file(shard: Shard) -> String {
    format!("trials-{}-of-{}.jsonl", shard.index, shard.of)
}

/// Lists the trial files in the folder.
fn trial_files(dir: &Path) -> Result<Vec<PathBuf>, Error> {
    let listing = fs::read_dir(dir).map_err(|e| path_error(dir, &e))?;
    let mut files: Vec<PathBuf> = listing.filter_map(|f| f.ok().map(|f| f.path())).collect();
    files.retain(|f| f.extension().is_some_and(|e| e == "jsonl"));
    files.sort();
    Ok(files)
}

/// What is expected of a trial that was saved twice.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Duplicates {
    MustAgree,
    /// Trials on real servers are not reproducible.
    MayDiffer,
}

/// Removes duplicate trials, which occur if two processes wrote to the same folder.
fn deduplicate(mut rows: Vec<TrialRow>, duplicates: Duplicates) -> Result<Vec<TrialRow>, Error> {
    if duplicates == Duplicates::MustAgree
        && let Some(row) = first_contradicted(&rows)
    {
        let trial = trial_names(std::slice::from_ref(row));
        return Err(error!(
            "{trial} exists twice with different results",
            "{trial}有两份不同的结果"
        ));
    }
    let mut seen = BTreeSet::new();
    rows.retain(|row| seen.insert((row.variant.clone(), row.trial)));
    Ok(rows)
}

/// Returns the first trial that was saved again with other results.
fn first_contradicted(rows: &[TrialRow]) -> Option<&TrialRow> {
    let mut sorted = Vec::from_iter(rows);
    sorted.sort_by_key(|&row| (&row.variant, row.trial));
    for (&earlier, &later) in sorted.iter().zip(sorted.iter().skip(1)) {
        let is_same_trial = earlier.variant == later.variant && earlier.trial == later.trial;
        if is_same_trial && !earlier.agrees_with(later) {
            return Some(earlier);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use crate::experiment::Identity;
    use crate::remaining::missing;
    use crate::store::merging::Merged;
    use std::{fs::File, io::Write};

    use super::*;
    use crate::experiment::FORMAT;

    fn experiment(trials: u64) -> Experiment {
        let text = r#"
            title = "idle"
            end = "1s"
            [cluster]
            masters = 3
            replicas-per-master = 0
        "#;
        let identity = Identity {
            format: FORMAT,
            scenario: "idle".into(),
            title: String::new(),
            text: text.into(),
            settings: Vec::new(),
            sweeps: vec!["cluster-node-timeout=1000,2000".parse().unwrap()],
            first_seed: 1,
            trials,
            precision: None,
        };
        Experiment::new(Path::new(""), identity).unwrap()
    }

    #[test]
    fn resumes_a_killed_run_and_merges_shards() {
        let e = experiment(3);
        let whole: Vec<TrialRow> =
            missing(&e.grid, &[], Shard::WHOLE).iter().map(|&(p, i)| e.trial(p, i)).collect();
        assert_eq!(whole.len(), 6);
        let dir = tempfile::tempdir().unwrap();
        let mut dirs = Vec::new();
        for index in 0..2 {
            let shard = Shard { index, of: 2 };
            let part = dir.path().join(format!("part{index}"));
            let Opened { store, rows, .. } =
                Store::open(&part, &e.provenance(), shard, false).unwrap();
            assert!(rows.is_empty());
            let todo = missing(&e.grid, &rows, shard);
            store.add(&e.trial(todo[0].0, todo[0].1)).unwrap();
            drop(store);
            // Simulate a process that is killed while it writes the second row.
            let file = part.join(format!("trials-{index}-of-2.jsonl"));
            let mut f = File::options().append(true).open(&file).unwrap();
            f.write_all(b"{\"trial\":1,\"se").unwrap();
            assert!(
                Store::open(&part, &e.provenance(), shard, false)
                    .unwrap_err()
                    .to_string()
                    .contains("--resume")
            );
            let Opened { store, rows, .. } =
                Store::open(&part, &e.provenance(), shard, true).unwrap();
            assert_eq!(rows.len(), 1);
            for (p, i) in missing(&e.grid, &rows, shard) {
                store.add(&e.trial(p, i)).unwrap();
            }
            dirs.push(part);
        }
        let Merged { identity, mut rows, .. } = merge(&dirs).unwrap();
        e.grid.in_order(&mut rows);
        assert_eq!((identity, rows.clone()), (e.grid.identity.clone(), whole));
        assert!(missing(&e.grid, &rows, Shard::WHOLE).is_empty());
        // One shard alone is missing trials, and a shard from another experiment is rejected.
        assert_eq!(missing(&e.grid, &merge(&dirs[..1]).unwrap().rows, Shard::WHOLE).len(), 3);
        let other = experiment(4);
        let says = Store::open(&dirs[0], &other.provenance(), Shard { index: 0, of: 2 }, true)
            .unwrap_err()
            .to_string();
        assert!(says.contains("--trials: 3 then, 4 now"), "{says}");
        assert!(merge(&[dir.path().join("nowhere")]).is_err());
    }

    #[test]
    fn continues_trials_of_an_older_model_if_they_still_give_the_same_results() {
        let e = experiment(2);
        let dir = tempfile::tempdir().unwrap();
        let saved = || Provenance::read(&dir.path().join(PROVENANCE)).unwrap().model;
        let current = e.provenance().model;
        let older = Provenance { model: current.map(|model| model - 1), ..e.provenance() };
        let row = e.trial(0, 0);
        Store::open(dir.path(), &older, Shard::WHOLE, false).unwrap().store.add(&row).unwrap();
        let Opened { store, rows, notes, .. } =
            Store::open_for(dir.path(), &e, Shard::WHOLE, true).unwrap();
        drop(store);
        assert!(notes[0].contains("gave the same results again"), "{notes:?}");
        assert_eq!((saved(), rows), (current, vec![row]));

        fs::write(dir.path().join(PROVENANCE), to_json(&older).unwrap()).unwrap();
        let file = dir.path().join("trials-0-of-1.jsonl");
        let rows = fs::read_to_string(&file).unwrap();
        fs::write(&file, rows.replacen("\"seed\":1", "\"seed\":2", 1)).unwrap();
        let says = Store::open_for(dir.path(), &e, Shard::WHOLE, true)
            .map(|_| ())
            .unwrap_err()
            .to_string();
        assert!(says.contains("gave a different result"), "{says}");
        assert_eq!(saved(), older.model);
    }

    #[test]
    fn opening_an_unwritable_folder_fails() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("file");
        fs::write(&file, "x").unwrap();
        assert!(
            Store::open(&file.join("out"), &experiment(1).provenance(), Shard::WHOLE, false)
                .is_err()
        );
    }
}
