//! What a comparison with real servers is asked to do, and the folder for its real trials.

use engine::base::Error;
use engine::redis::rules::Version;
use lab::rows::TrialRow;
use lab::{FORMAT, Identity, Provenance, Shard, Store};
use scenario::{Scenario, Setting, Source};
use std::path::Path;
use support::Job;

pub struct Request<'a> {
    /// The number of trials on real servers.
    pub trials: u64,
    /// The number of trials in the model.
    pub simulated: u64,
    pub seed: u64,
    /// Changes of the scenario on both sides, and of the rules in the model.
    pub set: &'a [Setting],
    /// The version to simulate, if it is not the server's.
    pub version: Option<Version>,
    /// The folder that keeps the real trials.
    pub out: Option<&'a Path>,
    pub resume: bool,
}

impl Request<'_> {
    /// Opens the folder for the real trials of a scenario, and returns those that it has. `server`
    /// is the setting that names the program.
    pub fn open_store(
        &self,
        dir: &Path,
        source: &Source,
        scenario: &Scenario,
        server: String,
        version: Option<Version>,
        job: &Job,
    ) -> Result<(Store, Vec<TrialRow>), Error> {
        let mut settings = vec![server];
        settings.extend(self.set.iter().map(Setting::to_string));
        settings.extend(version.map(|version| format!("version={version}")));
        let mut identity = Identity {
            format: FORMAT,
            scenario: scenario.name.clone(),
            title: scenario.title.clone(),
            text: source.text.clone(),
            settings,
            sweeps: Vec::new(),
            first_seed: self.seed,
            trials: self.trials,
            precision: None,
        };
        let files = scenario::named(source)?;
        identity.replace_secrets_of_options(&source.secrets);
        let mut provenance = Provenance::from(identity).with_files(&files);
        provenance.secrets = source.secrets.clone();
        let opened = Store::open(dir, &provenance, Shard::WHOLE, self.resume)?;
        for note in &opened.notes {
            job.note(note);
        }
        Ok((opened.store, opened.rows))
    }
}
