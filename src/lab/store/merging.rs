//! Merges the shards of an experiment.

use std::path::{Path, PathBuf};

use super::{
    Duplicates, Stored, control_group_note, deduplicate, mixed_note, trial_file, trial_files,
};
use crate::differences::Differences;
use crate::earlier_rules::has_faults_in_control_group;
use crate::experiment::{Identity, Shard};
use crate::journal::JournalLines;
use crate::provenance::{MODEL, Provenance};
use crate::report::rows::TrialRow;
use engine::base::{Error, error, text, tr};
use scenario::Secrets;

/// The results of an experiment, merged from several folders.
#[derive(Debug)]
#[non_exhaustive]
pub struct Merged {
    pub identity: Identity,
    /// The finished trials.
    pub rows: Vec<TrialRow>,
    /// Warnings about the folders.
    pub notes: Vec<String>,
    pub provenance: Provenance,
    /// Whether the experiment was run in several shards.
    pub is_sharded: bool,
    /// A folder that mixes two experiments, if there is one.
    pub mixed_dir: Option<PathBuf>,
}

/// Like [`merge`], but also returns warnings.
///
/// # Errors
/// Same as [`merge`].
pub fn merge(dirs: &[PathBuf]) -> Result<Merged, Error> {
    let mut merger = Merger::default();
    for dir in dirs {
        merger.add(dir)?;
    }
    let Merger { references, rows, mut notes, incomplete, mixed_dir, is_sharded, .. } = merger;
    let Some((_, provenance)) = references.into_iter().next() else {
        return Err(error!("no folder to merge", "没有要合并的目录"));
    };
    if incomplete > 0 {
        notes.push(incomplete_note(incomplete, dirs.len()));
    }
    if provenance.model.is_some_and(|model| model != MODEL) {
        notes.push(other_model_note());
    }
    let mut rows = deduplicate(rows, Duplicates::MustAgree)?;
    rows.sort_by(|a, b| (&a.variant, a.trial).cmp(&(&b.variant, b.trial)));
    let identity = provenance.identity.clone();
    Ok(Merged { identity, rows, notes, provenance, is_sharded, mixed_dir })
}

/// The contents of the folders that have been read so far.
#[derive(Default)]
struct Merger<'a> {
    /// What later folders are compared with: the first one and, if its provenance is incomplete,
    /// also the first complete one.
    references: Vec<(&'a Path, Provenance)>,
    rows: Vec<TrialRow>,
    notes: Vec<String>,
    /// The number of folders whose provenance is incomplete.
    incomplete: usize,
    mixed_dir: Option<PathBuf>,
    is_sharded: bool,
    secrets: Secrets,
}

impl<'a> Merger<'a> {
    fn add(&mut self, dir: &'a Path) -> Result<(), Error> {
        let stored = Stored::read(dir, &self.secrets)?;
        let provenance = &stored.provenance;
        require_same_experiment(dir, provenance, &self.references)?;
        if provenance.mixed {
            self.notes.push(mixed_note(dir));
            self.mixed_dir = Some(dir.into());
        }
        if has_faults_in_control_group(provenance) {
            self.notes.push(control_group_note(dir).to_string());
        }
        self.incomplete += usize::from(!provenance.is_complete());
        let has_complete = self.references.iter().any(|(_, other)| other.is_complete());
        if self.references.is_empty() || provenance.is_complete() && !has_complete {
            self.references.push((dir, provenance.clone()));
        }
        for path in trial_files(dir)? {
            let (mut rows, damaged) = JournalLines::read(&path)?.parse::<TrialRow>("trial")?;
            stored.replace_secrets(&mut rows);
            self.is_sharded |= !path.ends_with(trial_file(Shard::WHOLE));
            self.rows.extend(rows);
            self.notes.extend(damaged);
        }
        Ok(())
    }
}

fn incomplete_note(older: usize, all: usize) -> String {
    tr!(
        "{older} of {all} folders: written by an older version, which did not save the \
         configuration files. They were not compared.",
        "{all} 个目录中有 {older} 个由旧版本写入，其中没有保存配置文件，所以未作比较。"
    )
}

fn other_model_note() -> String {
    tr!(
        "the trials ran on another version of the model, so a replay may differ",
        "这些试验使用的是另一个版本的模型，重放的结果可能不同"
    )
}

fn require_same_experiment(
    dir: &Path,
    provenance: &Provenance,
    others: &[(&Path, Provenance)],
) -> Result<(), Error> {
    for (other, found) in others {
        let here = tr!("in {}", "目录 {} 中", dir.display());
        let there = tr!("in {}", "目录 {} 中", other.display());
        let differ = provenance.differences(found, Differences::new(&here, &there));
        if !differ.is_empty() {
            let message = text!("these are different experiments", "这些目录属于不同的实验");
            let help = text!("report on each of them separately", "请分别为它们生成报告");
            return Err(Error::new(format!("{message}\n{}", differ.join("\n"))).with_help(help));
        }
    }
    Ok(())
}
