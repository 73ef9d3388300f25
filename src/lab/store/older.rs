//! Decides whether a folder of an older version can be resumed, by repeating two of its trials.

use std::path::Path;

use super::{Opened, PROVENANCE, to_json, trial_files, trial_names};
use crate::differences::use_a_new_folder;
use crate::experiment::{Experiment, FORMAT, Shard};
use crate::metric::Metric;
use crate::provenance::{Provenance, read_saved};
use crate::remaining::Progress;
use crate::report::rows::TrialRow;
use engine::base::{Bilingual, Error, text, tr};

const FIRST_MODEL_WITH_WHOLE_LAG: u32 = 16;

pub(super) struct OlderFolder<'a> {
    pub dir: &'a Path,
    /// Whether its provenance has the configuration files.
    pub is_complete: bool,
    /// The version of its model, if that is known to be older.
    pub model: Option<u32>,
}

/// The result of repeating the first and the last trial, with the trials that changed.
enum Recheck {
    Same,
    /// Both changed, and the experiment is finished.
    Outdated(Vec<TrialRow>),
    /// Only one changed, or new trials will be added to the old ones.
    Mixed(Vec<TrialRow>),
}

impl Recheck {
    fn run(experiment: &Experiment, rows: &[TrialRow], shard: Shard) -> Recheck {
        let ends = match rows {
            [first, .., last] => vec![first.clone(), last.clone()],
            few => few.to_vec(),
        };
        let (same, changed): (Vec<_>, Vec<_>) =
            ends.into_iter().partition(|row| experiment.reproduces(row));
        if changed.is_empty() {
            Recheck::Same
        } else if same.is_empty() && Progress::of(&experiment.grid, rows, shard).is_none() {
            Recheck::Outdated(changed)
        } else {
            Recheck::Mixed(changed)
        }
    }
}

impl OlderFolder<'_> {
    /// Checks the trials, updates the saved provenance, and adds warnings to `opened`.
    ///
    /// # Errors
    /// If a trial has changed although the provenance is complete, or if writing fails.
    pub fn adopt(
        &self,
        opened: &mut Opened,
        experiment: &Experiment,
        shard: Shard,
    ) -> Result<(), Error> {
        let recheck = Recheck::run(experiment, &opened.rows, shard);
        match &recheck {
            Recheck::Same => {
                // The trials of other shards were not checked, so they keep the old provenance.
                let is_as_now = !experiment.has_earlier_rule && !experiment.had_true_secrets;
                if is_as_now && trial_files(self.dir)?.len() == 1 {
                    self.save(&experiment.provenance())?;
                }
                if !opened.rows.is_empty() {
                    opened.notes.push(self.note(&recheck));
                }
            }
            Recheck::Outdated(changed) | Recheck::Mixed(changed) if self.is_complete => {
                return Err(changed_trials_error(self.dir, changed));
            }
            Recheck::Outdated(_) => opened.notes.push(self.note(&recheck)),
            Recheck::Mixed(_) => {
                // Unlike `Provenance::read`, this keeps the format of the file.
                let saved = read_saved(&self.dir.join(PROVENANCE), FORMAT)?;
                self.save(&Provenance { mixed: true, ..saved })?;
                opened.warn_of_mixture(|| self.note(&recheck));
            }
        }
        let has_lag = opened.rows.iter().any(|row| Metric::Lag.is_in(&row.metrics));
        if has_lag && self.model.is_some_and(|model| model < FIRST_MODEL_WITH_WHOLE_LAG) {
            opened.notes.push(tr!(
                "Its trials measured no lag while a replica needed a full synchronisation, so \
                 `lag` and `bytes_lag` may be too low in them.",
                "其中的试验没有计入全量同步期间的复制延迟，所以 `lag` 和 `bytes_lag` 可能偏低。"
            ));
        }
        Ok(())
    }

    fn save(&self, provenance: &Provenance) -> Result<(), Error> {
        support::update_state(&self.dir.join(PROVENANCE), to_json(provenance)?.as_bytes())
    }

    fn note(&self, recheck: &Recheck) -> String {
        let dir = self.dir.display();
        let origin = if self.is_complete {
            tr!("{dir} was written by an older version.", "{dir} 由旧版本写入。")
        } else {
            tr!(
                "{dir} was written by an older version, which did not save the \
                 configuration files.",
                "{dir} 由旧版本写入，其中没有保存配置文件。"
            )
        };
        let result = match recheck {
            Recheck::Same => tr!(
                "The first and last trial gave the same results again. The \
                 others were not checked.",
                "重新运行第一次和最后一次试验，结果不变。其余试验没有核对。"
            ),
            Recheck::Outdated(changed) => {
                let trials = trial_names(changed);
                tr!(
                    "Run again, {trials} gave a different result. Use a new folder for --out.",
                    "重新运行后，{trials}得到了不同的结果。请给 --out 换一个新目录。"
                )
            }
            Recheck::Mixed(changed) => {
                let trials = trial_names(changed);
                tr!(
                    "Run again, {trials} gave a different result, so the folder now mixes two \
                     experiments. Use a new folder for --out.",
                    "重新运行后，{trials}得到了不同的结果，所以目录中现在混有两个实验。请给 --out \
                     换一个新目录。"
                )
            }
        };
        tr!("{origin} {result}", "{origin}{result}")
    }
}

fn changed_trials_error(dir: &Path, changed: &[TrialRow]) -> Error {
    let message = text!(
        "{} was simulated by an older version. Run again, {} gave a different result",
        "{} 由旧版本模拟。重新运行后，{}得到了不同的结果",
        dir.display(),
        trial_names(changed)
    );
    refusal(dir, message)
}

/// Returns the error for a folder that cannot be resumed.
pub(super) fn refusal(dir: &Path, message: Bilingual) -> Error {
    let new_folder = use_a_new_folder();
    let dir = dir.to_string_lossy();
    let dir = support::shell_quote(&dir);
    let help = text!(
        "{new_folder}. To report the finished trials: `slotscope lab merge {dir}`",
        "{new_folder}。查看已完成试验的报告：`slotscope lab merge {dir}`"
    );
    Error::new(message).with_help(help)
}
