//! An experiment runs a scenario with one or more combinations of settings. All combinations use
//! the same seeds, so any difference is due to the settings.
//!
//! [`Grid`] lists the combinations, [`Experiment`] runs them, and [`Shard`] divides the trials
//! between several machines. A trial gives the same result on any machine and with any number of
//! threads.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::earlier_rules::restore;
use super::metric::{self, Metric};
use super::store;
use super::{
    formed::ClusterCache,
    measure::{add_protection, measure},
    provenance::Provenance,
    report::rows::TrialRow,
};
use engine::base::{Dur, Error, Lang, error, text, tr};
use engine::check::recovery::RunLength;
use engine::check::{Onlooker, Outcome};
use engine::real_server::Executable;
use engine::redis::rules::Version;
use engine::rerun::drills::StandardFault;
use engine::world::{World, plan::Plan, unsimulated};
use scenario::effect::{self, Servers, Variant};
use scenario::{
    Directives, FAULT, Named, Scenario, Secrets, Setting, Source, has_steps, named, run_length,
    vary,
};

pub(crate) use super::grid::Point;
pub use super::grid::SCENARIO;
pub use super::grid::{Grid, Sweep};
pub use super::shard::Shard;

/// The current version of the results folder format. Older versions can still be read.
pub const FORMAT: u32 = 2;

/// The key under which `--version` is stored. Unlike the setting `version`, it also applies to
/// nodes that have a version of their own.
pub const VERSION_OPTION: &str = "--version";

/// The key under which the real program of `--server` is stored. Its value has the program's
/// version and hash.
pub const SERVER: &str = "server";

/// The scenario and the options that determine the trials of an experiment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// Version of the folder format.
    pub format: u32,
    /// Name of the scenario.
    pub scenario: String,
    /// Title of the scenario.
    pub title: String,
    /// Text of the scenario file.
    pub text: String,
    /// Settings from `--set`, as `key=value`.
    pub settings: Vec<String>,
    /// Settings from `--sweep`.
    pub sweeps: Vec<Sweep>,
    /// Seed of trial 0. Trials use consecutive seeds.
    pub first_seed: u64,
    /// Number of trials per point of the grid.
    pub trials: u64,
    /// A metric and a relative tolerance, such as `2%`. A point is finished once the 95% confidence
    /// interval of the metric's median is within this tolerance of the median.
    pub precision: Option<(String, String)>,
}

impl Identity {
    pub fn replace_secrets_of_options(&mut self, secrets: &Secrets) {
        for text in &mut self.settings {
            if let Ok(setting) = text.parse() {
                *text = secrets.in_setting(&setting).to_string();
            }
        }
        for sweep in &mut self.sweeps {
            sweep.values = sweep.settings().iter().map(|it| secrets.in_setting(it).value).collect();
        }
    }
}

/// An experiment that is ready to run.
#[derive(Clone, Debug)]
pub struct Experiment {
    pub grid: Grid,
    /// One for each point of the grid.
    setups: Vec<PointSetup>,
    /// The scenario files.
    sources: Vec<Source>,
    /// The configuration files that they refer to.
    files: Vec<Named>,
    clusters: ClusterCache,
    /// Whether it runs with a rule of an earlier model, to continue a folder of that model.
    pub(super) has_earlier_rule: bool,
    /// Whether it continues a folder with true passwords, on which the stored digests may depend.
    pub(super) had_true_secrets: bool,
}

impl Experiment {
    /// Loads the scenario for each point of the grid, with that point's settings. Relative paths in
    /// the scenario are resolved against `dir`.
    ///
    /// # Errors
    /// If the scenario, a setting or the grid is invalid.
    pub fn new(dir: &Path, mut identity: Identity) -> Result<Experiment, Error> {
        let source = Source::new(&identity.scenario, identity.text, dir);
        let source = source.with_stand_ins(&Secrets::default());
        identity.text = source.text.clone();
        Experiment::of(vec![source], identity, &[])
    }

    /// Like [`Experiment::new`], with one source for each value of the sweep [`SCENARIO`]. The
    /// identity has the name and the text of the first. `programs` are those that it names as
    /// [`SERVER`].
    pub fn of(
        sources: Vec<Source>,
        mut identity: Identity,
        programs: &[Arc<Executable>],
    ) -> Result<Experiment, Error> {
        for setting in &identity.settings {
            setting.parse::<Setting>()?;
        }
        identity.replace_secrets_of_options(&sources[0].secrets);
        let mut grid = Grid::new(identity)?;
        if grid.scenario_count() != sources.len() {
            return Err(error!("`{SCENARIO}` is not a setting", "`{SCENARIO}` 不是一项设置")
                .with_help(text!(
                    "to compare scenarios, name them: `slotscope lab a.toml b.toml`",
                    "要比较多个场景，直接列出它们：`slotscope lab a.toml b.toml`"
                )));
        }
        let mut setups = Vec::new();
        for point in 0..grid.points.len() {
            let source = &sources[grid.scenario_of(point)];
            setups.push(PointSetup::new(source, &grid.settings(point), programs)?);
        }
        grid.identity.title = match grid.title_of_faults(&sources[0].text) {
            Some(title) => title.en.into(),
            None => setups.first().map(|setup| setup.scenario.title.clone()).unwrap_or_default(),
        };
        let files = configuration_files(&sources, &grid)?;
        Ok(Experiment {
            grid,
            setups,
            sources,
            files,
            clusters: ClusterCache::default(),
            has_earlier_rule: false,
            had_true_secrets: false,
        })
    }

    /// Checks that each setting and sweep can affect each of the scenarios.
    ///
    /// # Errors
    /// Says why one cannot.
    pub fn check_settings(&self) -> Result<(), Error> {
        effect::refuse_seed(&self.grid.settings(0), "--seed FIRST --trials COUNT")?;
        let is_real = self.plans().any(|plan| plan.real_program().is_some());
        let servers = if is_real { Servers::Real } else { Servers::Simulated };
        for (index, source) in self.sources.iter().enumerate() {
            let mut variants = Vec::new();
            for (point, plan) in self.plans().enumerate() {
                if self.grid.scenario_of(point) == index {
                    variants.push(Variant { settings: self.grid.settings(point), plan });
                }
            }
            let result = effect::check(source, &variants, servers);
            result.map_err(|it| if self.sources.len() > 1 { it.at(&source.name) } else { it })?;
        }
        Ok(())
    }

    /// Returns the deduplicated notes produced while parsing the scenarios.
    pub fn notes(&self) -> Vec<&str> {
        let notes: BTreeSet<&str> =
            self.scenarios().flat_map(|s| &s.notes).map(String::as_str).collect();
        notes.into_iter().collect()
    }

    /// Returns a sentence about the settings that matter, but are not simulated.
    pub fn caveat(&self) -> Option<String> {
        unsimulated::caveat(self.plans())
    }

    /// Returns the provenance of this experiment's trials.
    pub fn provenance(&self) -> Provenance {
        let provenance =
            Provenance::from(self.grid.identity.clone()).with_files(&self.files).simulated();
        let provenance = Provenance {
            formations: self.formations(),
            programs: self.program_paths(),
            paths: self.sources.iter().map(|source| source.shown.clone()).collect(),
            other_texts: self.sources[1..].iter().map(|source| source.text.clone()).collect(),
            secrets: self.sources[0].secrets.clone(),
            ..provenance
        };
        Provenance { command: Some(provenance.lab_command(&self.grid)), ..provenance }
    }

    /// Goes back to the rules and digests of the model of a folder. Returns a note if that changes
    /// a rule.
    pub fn adopt_rules_of(&mut self, dir: &Path) -> Option<String> {
        self.had_true_secrets = store::has_true_secrets(dir);
        let model = store::model_of(dir)?;
        let restored = self.restore_model(model);
        let options = Vec::from_iter(restored).join(" ");
        (!options.is_empty()).then(|| {
            tr!(
                "Valkey keeps the rules that it had when this experiment began. To replay one of \
                 its trials, add `{options}`",
                "Valkey 沿用这个实验开始时的规则。重放它的试验时，请加上 `{options}`"
            )
        })
    }

    /// Returns the `--set` options that have the same effect as the restored rules.
    fn restore_model(&mut self, model: u32) -> BTreeSet<String> {
        let mut options = BTreeSet::new();
        for (point, setup) in self.setups.iter_mut().enumerate() {
            let plan = Arc::make_mut(&mut setup.scenario.plan);
            let restored = restore(plan, model, &self.grid.settings(point));
            self.has_earlier_rule |= restored.has_changed;
            options.extend(restored.options);
        }
        options
    }

    /// Returns the paths of each real program and of its upgrade.
    fn program_paths(&self) -> BTreeMap<String, Vec<String>> {
        let mut paths = BTreeMap::new();
        for program in self.plans().filter_map(Plan::real_program) {
            let both = [Some(program), program.upgrade.as_deref()].into_iter().flatten();
            paths.insert(
                program.to_string(),
                both.map(|program| program.path.display().to_string()).collect(),
            );
        }
        paths
    }

    /// Returns the number of formed clusters that trials share. `None` if each trial forms its own.
    pub(crate) fn formations(&self) -> Option<u64> {
        self.plans().map(|plan| plan.formations).max().filter(|&n| n > 0)
    }

    /// Returns the metric that a name on the command line means.
    ///
    /// # Errors
    /// If no trial can have it.
    pub fn metric(&self, name: &str) -> Result<Metric, Error> {
        let has_sentinels = self.plans().all(Plan::has_sentinels);
        let metric = Metric::from_option(name, has_sentinels);
        if !metric.is_derived() {
            metric::check(&metric, self.scenarios())?;
        }
        Ok(metric)
    }

    /// Returns the sweep of the standard faults that suit all points. `None` unless the experiment
    /// compares several deployments without steps.
    pub fn sweep_of_faults(&self) -> Option<Sweep> {
        let has_steps = self.sources.iter().any(|source| has_steps(&source.text));
        let has_fault = self.grid.settings(0).iter().any(|setting| setting.key == FAULT);
        if self.sources.len() < 2 || has_steps || has_fault {
            return None;
        }
        let plans = Vec::from_iter(self.plans());
        let faults = StandardFault::suiting(&plans);
        let values = Vec::from_iter(faults.iter().map(|fault| fault.name.to_string()));
        (!values.is_empty()).then(|| Sweep { key: FAULT.into(), values })
    }

    /// Returns whether the trials of some point go on until they have recovered.
    pub(crate) fn waits_for_recovery(&self) -> bool {
        self.setups.iter().any(|setup| setup.length == RunLength::UntilRecovered)
    }

    /// Repeats trial `i` of a point up to `end`. Returns `None` if the onlooker stops it.
    pub(crate) fn world_at(
        &self,
        point: usize,
        i: u64,
        end: Dur,
        onlooker: Onlooker,
    ) -> Option<World> {
        let seed = self.seed_of(i);
        let mut scenario = self.setups[point].scenario.clone();
        scenario.script.end = end;
        let level = scenario.explained_at();
        Some(self.clusters.run_watched(&scenario, seed, level, RunLength::Fixed, onlooker)?.world)
    }

    /// Runs trial `i` of a point. Its seed is the same at every point. If the scenario has no
    /// `end`, the trial goes on until the deployment has recovered, up to a limit.
    pub fn trial(&self, point: usize, i: u64) -> TrialRow {
        self.trial_of_length(point, i, self.setups[point].length)
    }

    /// Like [`Experiment::trial`]. Returns `None` if the onlooker stops the trial.
    pub(crate) fn watched_trial(
        &self,
        point: usize,
        i: u64,
        onlooker: Onlooker,
    ) -> Option<(TrialRow, Outcome)> {
        self.run_trial(point, i, self.setups[point].length, onlooker)
    }

    fn trial_of_length(&self, point: usize, i: u64, length: RunLength) -> TrialRow {
        let (row, _) =
            self.run_trial(point, i, length, Onlooker::default()).expect("nobody stops the trial");
        row
    }

    fn run_trial(
        &self,
        point: usize,
        i: u64,
        length: RunLength,
        onlooker: Onlooker,
    ) -> Option<(TrialRow, Outcome)> {
        let seed = self.seed_of(i);
        let scenario = &self.setups[point].scenario;
        let level = scenario.explained_at();
        // The names of some metrics contain sentences.
        Lang::En.scope(|| {
            let outcome = self.clusters.run_watched(scenario, seed, level, length, onlooker)?;
            let mut metrics = measure(&outcome);
            if self.setups[point].is_drill {
                add_protection(&mut metrics, &outcome.world, i);
            }
            let row = TrialRow {
                trial: i,
                seed,
                variant: self.grid.points[point].label.clone(),
                ok: outcome.ok(),
                digest: outcome.world.trace.digest.to_string(),
                metrics,
            };
            Some((row, outcome))
        })
    }

    /// Runs the trial of this row again and returns whether the result is the same.
    pub(super) fn reproduces(&self, row: &TrialRow) -> bool {
        self.grid
            .find(&row.variant)
            .is_some_and(|point| self.confirms(row, &self.trial(point, row.trial)))
    }

    /// Returns whether a stored trial has the result that it has had `again`.
    pub(crate) fn confirms(&self, row: &TrialRow, again: &TrialRow) -> bool {
        let Some(point) = self.grid.find(&row.variant) else { return false };
        // A trial may have failed a check that is not made any more.
        if Metric::Recovered.is_in(&row.metrics) {
            let digest = if self.had_true_secrets { &row.digest } else { &again.digest }.clone();
            return TrialRow { ok: again.ok && row.ok, digest, ..again.clone() }.agrees_with(row);
        }
        // Older versions did not wait for recovery, and also recorded times that were not final.
        let again = self.trial_of_length(point, row.trial, RunLength::Fixed);
        let agrees = |(name, then): (&String, &Option<f64>)| {
            Metric::parse(name).get(&again.metrics).is_none_or(|now| Some(now) == *then)
        };
        again.seed == row.seed
            && (again.digest == row.digest || self.had_true_secrets)
            && (again.ok || !row.ok)
            && row.metrics.iter().all(agrees)
    }

    pub fn seed_of(&self, trial: u64) -> u64 {
        self.grid.identity.first_seed.wrapping_add(trial)
    }

    fn scenarios(&self) -> impl Iterator<Item = &Scenario> {
        self.setups.iter().map(|setup| &setup.scenario)
    }

    /// Returns the plan of each point.
    pub fn plans(&self) -> impl Iterator<Item = &Plan> {
        self.scenarios().map(|scenario| &*scenario.plan)
    }
}

/// What the trials of one point run.
#[derive(Clone, Debug)]
struct PointSetup {
    scenario: Scenario,
    length: RunLength,
    is_drill: bool,
}

impl PointSetup {
    fn new(
        source: &Source,
        settings: &[Setting],
        programs: &[Arc<Executable>],
    ) -> Result<PointSetup, Error> {
        let mut scenario = load(source, settings)?;
        if let Some(server) = settings.iter().find(|setting| setting.key == SERVER) {
            scenario.install(find_program(programs, &server.value)?)?;
        }
        let is_drill = settings.iter().any(|setting| setting.key == FAULT);
        Ok(PointSetup { scenario, length: run_length(&source.text, settings), is_drill })
    }
}

/// Parses a scenario with the settings of one point, except for [`SERVER`].
pub(super) fn load(source: &Source, settings: &[Setting]) -> Result<Scenario, Error> {
    let directives = Directives::new(settings.iter().any(|setting| setting.key == SERVER));
    let mut settings = settings.to_vec();
    settings.retain(|setting| setting.key != SERVER);
    let mut version = None;
    if let Some(setting) = settings.iter_mut().find(|setting| setting.key == VERSION_OPTION) {
        version = Some(Version::read(&setting.value)?);
        setting.key = "version".into();
    }
    let mut scenario = vary(source, &settings, directives)?;
    if let Some(version) = version {
        Arc::make_mut(&mut scenario.plan).set_version(version);
    }
    if !settings.is_empty() && source.is_built_in_story(&scenario) {
        scenario.script.expectations.clear();
    }
    Ok(scenario)
}

/// Returns the program that a value of [`SERVER`] names.
fn find_program<'a>(
    programs: &'a [Arc<Executable>],
    name: &str,
) -> Result<&'a Arc<Executable>, Error> {
    programs.iter().find(|program| program.to_string() == name).ok_or_else(|| {
        error!("`{SERVER}` is not a setting", "`{SERVER}` 不是一项设置")
            .with_help(text!("name a real program with --server", "请用 --server 指定真实的程序"))
    })
}

/// Returns the configuration files of all scenarios.
fn configuration_files(sources: &[Source], grid: &Grid) -> Result<Vec<Named>, Error> {
    let mut files = Vec::new();
    for (i, source) in sources.iter().enumerate() {
        for mut file in named(source)? {
            file.name = grid.file_key(i, &file.name);
            files.push(file);
        }
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::provenance::shared_clusters;

    const TEXT: &str = r#"
        title = "idle"
        end = "1s"
        [cluster]
        masters = 3
        replicas-per-master = 0
    "#;

    fn identity(sweeps: &[&str]) -> Identity {
        Identity {
            format: FORMAT,
            scenario: "idle".into(),
            title: String::new(),
            text: TEXT.into(),
            settings: Vec::new(),
            sweeps: sweeps.iter().map(|s| s.parse().unwrap()).collect(),
            first_seed: 1,
            trials: 2,
            precision: None,
        }
    }

    #[test]
    fn a_grid_has_every_combination_under_the_same_seeds() {
        let sweeps = ["cluster-node-timeout=1000,2000", "loss=0%,1%,2%"];
        let e = Experiment::new(Path::new(""), identity(&sweeps)).unwrap();
        let labels: Vec<&str> = e.grid.points.iter().map(|p| p.label.as_str()).collect();
        assert_eq!(labels[0], "cluster-node-timeout=1000 loss=0%");
        assert_eq!((labels[4], labels.len()), ("cluster-node-timeout=2000 loss=1%", 6));
        let a = e.trial(0, 1);
        let b = e.trial(4, 1);
        assert_eq!((a.seed, b.seed), (2, 2));
        assert_ne!(a.digest, b.digest);
        assert_eq!(a, e.trial(0, 1));
    }

    #[test]
    fn reports_say_that_trials_share_formed_clusters() {
        let note = |masters| {
            let sweeps = [format!("cluster.masters={masters}")];
            shared_clusters(
                Experiment::new(Path::new(""), identity(&[&sweeps[0]])).unwrap().formations(),
            )
        };
        assert_eq!(note("3,199"), None);
        assert!(note("3,200").is_some_and(|note| note.contains("one of 2 formed clusters")));
    }

    #[test]
    fn rejects_invalid_grids() {
        for (sweeps, says) in
            [(vec!["loss=0%", "loss=1%"], "twice"), (vec!["loss=never"], "loss=never")]
        {
            let e = Experiment::new(Path::new(""), identity(&sweeps)).unwrap_err();
            assert!(e.to_string().contains(says), "{e}");
        }
        assert!("loss=0%,,1%".parse::<Sweep>().is_err());
        assert!("loss=1%,1%".parse::<Sweep>().is_err());
        let many: Vec<String> = (1..=101).map(|i| i.to_string()).collect();
        let many = [format!("masters={}", many.join(",")), format!("base-port={}", many.join(","))];
        let e = Experiment::new(Path::new(""), identity(&[&many[0], &many[1]])).unwrap_err();
        assert!(e.to_string().contains("more than 10,000"), "{e}");
    }
}
