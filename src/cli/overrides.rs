//! `--set` and `--version`, which every command that runs a scenario accepts.

use std::{path::Path, sync::Arc};

use super::{options::parse_version, stored_trial};
use engine::base::{Error, tr};
use engine::check::recovery::RunLength;
use engine::redis::rules::Version;
use engine::world::plan::Plan;
use lab::SCENARIO;
use scenario::effect::{self, Servers, Variant};
use scenario::{Directives, Scenario, Setting, Source, run_length, vary};
use support::shell_quote;

#[derive(clap::Args, Clone, Debug, Default)]
pub(super) struct Overrides {
    #[arg(long, value_name = "KEY=VALUE", help = tr!(
        "Change a setting, such as cluster-node-timeout=5s or fault=partition. Can be repeated",
        "修改一项设置，例如 cluster-node-timeout=5s 或 fault=partition。可重复使用"
    ))]
    pub set: Vec<Setting>,
    #[arg(long, value_name = "VERSION", value_parser = parse_version, help = tr!(
        "Redis or Valkey version to simulate, such as valkey-9.1 [default: the scenario's]",
        "要模拟的 Redis 或 Valkey 版本，例如 valkey-9.1 [默认：场景中的版本]"
    ))]
    pub version: Option<Version>,
}

impl Overrides {
    /// Returns both options as settings.
    pub fn settings(&self) -> Vec<Setting> {
        let mut settings = self.set.clone();
        if let Some(version) = self.version {
            settings.push(Setting { key: "version".into(), value: version.to_string() });
        }
        settings
    }

    pub fn is_empty(&self) -> bool {
        self.set.is_empty() && self.version.is_none()
    }

    /// Returns the text of a scenario with the options applied, for pages and saved runs.
    pub fn apply(&self, mut source: Source, directives: Directives) -> Result<Source, Error> {
        let mut settings = self.settings();
        if lab::folder_at(Path::new(&source.shown)).is_some() {
            // That has chosen the source.
            settings.retain(|setting| setting.key != SCENARIO);
        }
        if settings.is_empty() {
            return Ok(source);
        }
        if let Some(version) = self.version {
            // Also nodes and sentinels that have a version of their own.
            let tables: toml::Table = source.text.parse().unwrap_or_default();
            for name in ["node", "sentinel"].into_iter().filter(|name| tables.contains_key(*name)) {
                settings
                    .push(Setting { key: format!("{name}.version"), value: version.to_string() });
            }
        }
        // An error then names the settings, instead of only a line that the user did not write.
        vary(&source, &settings, directives)?;
        source = source.varied(&settings, directives)?;
        if library::has(&source.shown) {
            // The text is not the built-in one any more.
            source.shown.clone_from(&source.name);
        }
        Ok(source)
    }

    /// Returns the scenario and the options as words of a command that the user can copy.
    pub fn command_words(&self, file: &Path, source: &Source) -> String {
        let mut words = scenario::path_in_command(file);
        for setting in &self.set {
            let setting = source.secrets.in_setting(setting);
            words += &format!(" --set {}", shell_quote(&setting.to_string()));
        }
        if let Some(version) = self.version {
            words += &format!(" --version {version}");
        }
        words
    }

    /// Returns when a run of the scenario ends: at its `end`, or else once it has recovered.
    pub fn run_length(&self, source: &Source) -> RunLength {
        run_length(&source.text, &self.set)
    }

    /// Checks that each `--set` can affect at least one of the plans that `source` gives.
    pub fn check(&self, source: &Source, plans: &[&Plan], servers: Servers) -> Result<(), Error> {
        let variants = plans.iter().map(|plan| Variant { settings: self.settings(), plan });
        effect::check(source, &Vec::from_iter(variants), servers)
    }

    /// Like [`Overrides::check`], for a scenario that runs in each of these versions, if any.
    pub fn check_in_versions(
        &self,
        scenario: &Scenario,
        versions: &[Version],
        servers: Servers,
    ) -> Result<(), Error> {
        let mut plans = vec![Plan::clone(&scenario.plan); versions.len().max(1)];
        for (plan, &version) in plans.iter_mut().zip(versions) {
            plan.set_version(version);
        }
        self.check(&scenario.source, &Vec::from_iter(&plans), servers)
    }

    /// Loads a file, a built-in scenario or a trial of a stored experiment, applies the options to
    /// all but its `source`, and checks them.
    pub fn load(&self, file: &Path, directives: Directives) -> Result<Scenario, Error> {
        let scenario = self.load_unchecked(file, directives)?;
        self.check(&scenario.source, &[&scenario.plan], directives.into())?;
        Ok(scenario)
    }

    /// Like [`Overrides::load`], for a command that runs other plans too, and checks them together.
    pub fn load_unchecked(&self, file: &Path, directives: Directives) -> Result<Scenario, Error> {
        let mut scenario = match lab::folder_at(file) {
            Some(dir) if scenario::built_in_named(file).is_none() => {
                stored_trial::load(dir, &self.settings(), directives)?
            }
            _ => Scenario::load_with(file, &self.settings(), directives)?,
        };
        if let Some(version) = self.version {
            // Also nodes that have a version of their own.
            Arc::make_mut(&mut scenario.plan).set_version(version);
        }
        Ok(scenario)
    }
}
