//! Releases before 0.1.9 stored true passwords. They are replaced whenever such a folder is read,
//! and the folder stays as it is.

use std::collections::BTreeMap;
use std::path::Path;

use super::PROVENANCE;
use crate::experiment::Grid;
use crate::metric::Metric;
use crate::provenance::{Provenance, files_with_stand_ins};
use crate::report::rows::TrialRow;
use engine::base::Error;
use scenario::Secrets;

/// The provenance of a folder, with stand-ins.
pub(super) struct Stored {
    pub provenance: Provenance,
    /// The new label of each variant. Empty if the folder has no true secrets.
    labels: BTreeMap<String, String>,
}

impl Stored {
    pub fn read(dir: &Path, secrets: &Secrets) -> Result<Stored, Error> {
        let written = Provenance::read(&dir.join(PROVENANCE))?;
        let mut provenance = Provenance { secrets: secrets.clone(), ..written.clone() };
        provenance.files = written.files.as_ref().map(|files| files_with_stand_ins(files, secrets));
        provenance.identity.text = secrets.in_scenario(&written.identity.text);
        for text in &mut provenance.other_texts {
            *text = secrets.in_scenario(text);
        }
        provenance.identity.replace_secrets_of_options(secrets);
        provenance.identity.title = secrets.in_prose(&written.identity.title);

        let mut labels = BTreeMap::new();
        if (&provenance.identity, &provenance.other_texts, &provenance.files)
            != (&written.identity, &written.other_texts, &written.files)
        {
            let grid = Grid::new(provenance.identity.clone())?;
            provenance.command = written.command.map(|_| provenance.lab_command(&grid));
            for (then, now) in Grid::new(written.identity)?.points.into_iter().zip(grid.points) {
                labels.insert(then.label, now.label);
            }
        }
        Ok(Stored { provenance, labels })
    }

    /// Returns the label under which to add a trial of each variant. It is the one that the folder
    /// gives by itself, whose stand-ins can have other numbers than in the resumed experiment.
    pub fn labels_for_new_trials(&mut self, dir: &Path) -> Result<BTreeMap<String, String>, Error> {
        let mut new_labels = BTreeMap::new();
        for (written, own) in Stored::read(dir, &Secrets::default())?.labels {
            let Some(resumed) = self.labels.get(&written).cloned() else { continue };
            new_labels.insert(resumed, own);
        }
        self.labels.extend(new_labels.iter().map(|(resumed, own)| (own.clone(), resumed.clone())));
        Ok(new_labels)
    }

    pub fn has_true_secrets(&self) -> bool {
        !self.labels.is_empty()
    }

    pub fn replace_secrets(&self, rows: &mut [TrialRow]) {
        for row in rows {
            let Some(label) = self.labels.get(&row.variant) else { continue };
            row.variant.clone_from(label);
            for (name, value) in std::mem::take(&mut row.metrics) {
                let name = match Metric::parse(&name) {
                    Metric::Held(text) => {
                        Metric::Held(self.provenance.secrets.in_reply(&text)).name()
                    }
                    _ => name,
                };
                row.metrics.insert(name, value);
            }
        }
    }
}
