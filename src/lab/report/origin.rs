//! What the reader of a result needs in order to repeat it.

use serde::Serialize;

use super::study::Study;
use engine::base::tr;

#[derive(Serialize)]
pub struct Origin {
    /// The release of Slotscope that ran the trials; null if they were stored before 0.1.7.
    pub release: Option<String>,
    /// The version of its model.
    pub model: Option<u32>,
    /// The seed of the first trial. The others have the following ones.
    pub first_seed: u64,
    /// The command that runs the same trials.
    pub command: String,
}

impl Origin {
    pub(super) fn of(study: &Study<'_>) -> Origin {
        let provenance = study.provenance;
        Origin {
            release: provenance.release.clone(),
            model: provenance.model,
            first_seed: provenance.identity.first_seed,
            command: provenance.lab_command(study.results.grid),
        }
    }

    /// Names the release, the model and the seeds, as far as the trials have stored them.
    pub(super) fn text(&self) -> String {
        let mut text = "Slotscope".to_string();
        text.extend(self.release.iter().map(|release| format!(" {release}")));
        text.extend(self.model.map(|model| tr!(", model {model}", "，模型 {model}")));
        tr!("{text}, seeds from {}", "{text}，种子从 {} 起", self.first_seed)
    }

    pub fn with_command(&self) -> String {
        tr!("{}: {}", "{}：{}", self.text(), self.command)
    }
}
