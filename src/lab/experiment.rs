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

use super::earlier_rules::{EARLIER_RULES, restore_digests};
use super::metric::{self, Metric};
use super::store;
use super::{
    formed::ClusterCache, measure::measure, provenance::Provenance, report::rows::TrialRow,
    samples::Samples,
};
use crate::base::{Dur, Error, Lang, error, text, tr};
use crate::check::recovery::RunLength;
use crate::check::{Onlooker, Outcome};
use crate::real_server::Executable;
use crate::redis::rules::Version;
use crate::report::grouped;
use crate::scenario::faults::{FAULT, NO_FAULT, StandardFault};
use crate::scenario::vary::{OFF, Setting, vary_staged};
use crate::scenario::{Directives, Named, Scenario, Source, has_key, named};
use crate::world::World;

pub use super::shard::Shard;
#[doc(hidden)]
pub use crate::lab::deprecated::experiment::*;

/// A setting with several values to try: `KEY=A,B,C`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sweep {
    /// The name of the setting.
    pub key: String,
    /// The values to try.
    pub values: Vec<String>,
}

impl Sweep {
    pub(crate) fn settings(&self) -> Vec<Setting> {
        let setting = |value: &String| Setting { key: self.key.clone(), value: value.clone() };
        self.values.iter().map(setting).collect()
    }
}

impl std::str::FromStr for Sweep {
    type Err = String;

    fn from_str(text: &str) -> Result<Sweep, String> {
        let Setting { key, value } = text.parse()?;
        let values = split_values(&value);
        if values.iter().any(String::is_empty) {
            return Err(tr!(
                "`{text}` has an empty value; write, for example, {key}=1000,2000",
                "`{text}` 中有空值，应写成 {key}=1000,2000 这样"
            ));
        }
        if let Some((_, twice)) = values.iter().enumerate().find(|(i, v)| values[..*i].contains(v))
        {
            return Err(tr!("`{text}` lists {twice} twice", "`{text}` 中 {twice} 出现了两次"));
        }
        Ok(Sweep { key, values })
    }
}

/// Splits a text at its commas, except for those in a table or in a list such as `["n1","n4"]`.
fn split_values(text: &str) -> Vec<String> {
    let mut depth = 0_usize;
    let values = text.split(|c| {
        match c {
            '[' | '{' => depth += 1,
            ']' | '}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        c == ',' && depth == 0
    });
    values.map(|value| value.trim().to_string()).collect()
}

/// The scenario and the options that determine the trials of an experiment. [`Provenance`] adds the
/// configuration files.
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

/// The key of the first sweep if an experiment compares scenarios. Its values are their names.
pub(crate) const SCENARIO: &str = "scenario";
/// The key under which `--version` is stored. Unlike the setting `version`, it also applies to
/// nodes that have a version of their own.
pub(crate) const VERSION_OPTION: &str = "--version";

/// The key under which the real program of `--server` is stored. Its value has the program's
/// version and hash.
pub(crate) const SERVER: &str = "server";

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
    let (mut scenario, _) =
        vary_staged(&source.shown, &source.text, &source.dir, &settings, directives)?;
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

/// Returns when a run of the scenario with this text and these settings ends: at its `end`, or else
/// once it has recovered. The scenario's other files need not exist.
pub(crate) fn run_length(scenario: &str, settings: &[Setting]) -> RunLength {
    let mut has_end = has_key(scenario, "end");
    for Setting { key, value } in settings {
        if key == "end" {
            has_end = value != OFF;
        } else if key == FAULT && value != NO_FAULT {
            has_end = false;
        }
    }
    if has_end { RunLength::Fixed } else { RunLength::UntilRecovered }
}

/// The current version of the results folder format. Older versions can still be read.
pub const FORMAT: u32 = 2;
/// Maximum number of points in a grid.
pub const MAX_POINTS: usize = 10_000;

/// One combination of settings.
#[derive(Clone, Debug)]
pub struct Point {
    /// The swept settings as `key=value key=value`. Without a sweep, the scenario's name.
    pub label: String,
    /// Index of this point's value in each sweep.
    pub at: Vec<usize>,
}

impl Point {
    fn new(identity: &Identity, index: usize) -> Point {
        let mut at = vec![0; identity.sweeps.len()];
        let mut rest = index;
        for (choice, sweep) in at.iter_mut().zip(&identity.sweeps).rev() {
            *choice = rest % sweep.values.len();
            rest /= sweep.values.len();
        }
        let mut words = Vec::new();
        for (Sweep { key, values }, &choice) in identity.sweeps.iter().zip(&at) {
            // Earlier releases ran a review's files only without a fault, under these labels.
            if key != FAULT || values[choice] != NO_FAULT {
                words.push(format!("{key}={}", values[choice]));
            }
        }
        let label = if words.is_empty() { identity.scenario.clone() } else { words.join(" ") };
        Point { label, at }
    }
}

/// All points of an experiment.
#[derive(Clone, Debug)]
pub struct Grid {
    pub identity: Identity,
    pub points: Vec<Point>,
}

/// An experiment that is ready to run.
#[derive(Clone, Debug)]
pub struct Experiment {
    pub grid: Grid,
    /// The scenario of each point.
    scenarios: Vec<Scenario>,
    /// When the trials of each point end.
    lengths: Vec<RunLength>,
    /// The scenario files.
    sources: Vec<Source>,
    /// The configuration files that they refer to.
    files: Vec<Named>,
    clusters: ClusterCache,
    /// Whether it runs with a rule of an earlier model, to continue a folder of that model.
    pub(super) has_earlier_rule: bool,
}

impl Grid {
    /// Builds the Cartesian product of all sweeps. The last sweep varies fastest.
    ///
    /// # Errors
    /// If there are too many points or a key is set twice.
    pub fn new(identity: Identity) -> Result<Grid, String> {
        Ok(Self::try_new(identity)?)
    }

    pub(crate) fn try_new(identity: Identity) -> Result<Grid, Error> {
        let sweeps = &identity.sweeps;
        for (i, Sweep { key, .. }) in sweeps.iter().enumerate() {
            let prefix = format!("{key}=");
            let is_fixed =
                identity.settings.iter().any(|s| s.trim_start_matches('-').starts_with(&prefix));
            if is_fixed || sweeps[..i].iter().any(|earlier| earlier.key == *key) {
                return Err(error!("`{key}` is set twice", "`{key}` 被设置了两次"));
            }
        }
        let size = sweeps.iter().try_fold(1usize, |n, s| n.checked_mul(s.values.len()));
        let size = size.filter(|&n| n <= MAX_POINTS).ok_or_else(|| {
            let most = grouped(MAX_POINTS);
            error!("the sweeps have more than {most} combinations", "取值组合超过了 {most} 种")
                .with_help(text!("use fewer values", "请减少取值"))
        })?;
        let points = (0..size).map(|index| Point::new(&identity, index)).collect();
        Ok(Grid { identity, points })
    }

    /// Returns the settings that the sweeps vary, with their values at this point of the grid.
    pub(crate) fn swept_settings(&self, point: usize) -> impl Iterator<Item = Setting> + '_ {
        let sweeps = self.identity.sweeps.iter().zip(&self.points[point].at);
        sweeps.map(|(sweep, &v)| Setting { key: sweep.key.clone(), value: sweep.values[v].clone() })
    }

    /// Returns the number of scenarios that the experiment compares, or 1.
    pub(crate) fn scenario_count(&self) -> usize {
        self.sweep_of_scenarios().map_or(1, |sweep| sweep.values.len())
    }

    /// Stored experiments have no field for several scenarios, so these are their first sweep.
    fn sweep_of_scenarios(&self) -> Option<&Sweep> {
        self.identity.sweeps.first().filter(|sweep| sweep.key == SCENARIO)
    }

    /// Returns the index of a point's scenario.
    pub(crate) fn scenario_of(&self, point: usize) -> usize {
        if self.scenario_count() > 1 { self.points[point].at[0] } else { 0 }
    }

    /// Returns the faults of a review, in which the other sweeps are compared under each of them.
    /// Empty for other experiments.
    pub(crate) fn faults(&self) -> Vec<&'static StandardFault> {
        match &self.identity.sweeps[..] {
            [_, .., last] if last.key == FAULT => {
                let faults = last.values.iter().map(|name| StandardFault::find(name));
                faults.collect::<Result<_, _>>().unwrap_or_default()
            }
            _ => Vec::new(),
        }
    }

    /// Returns all settings that change the scenario at a point.
    pub(crate) fn settings(&self, point: usize) -> Vec<Setting> {
        let fixed = self.identity.settings.iter().filter_map(|setting| setting.parse().ok());
        let selects_scenario = |it: &Setting| it.key == SCENARIO && self.scenario_count() > 1;
        fixed.chain(self.swept_settings(point).skip_while(selects_scenario)).collect()
    }

    /// Returns the index of the point with this label.
    pub fn find(&self, label: &str) -> Option<usize> {
        self.points.iter().position(|p| p.label == label)
    }

    /// Returns the index of each point, keyed by label.
    pub fn numbers(&self) -> BTreeMap<&str, usize> {
        self.points.iter().enumerate().map(|(i, p)| (p.label.as_str(), i)).collect()
    }

    /// Sorts rows by point, then by trial.
    pub fn in_order(&self, rows: &mut [TrialRow]) {
        let numbers = self.numbers();
        rows.sort_by_key(|r| (numbers.get(r.variant.as_str()).copied(), r.trial));
    }
}

impl Experiment {
    /// Loads the scenario for each point of the grid, with that point's settings. Relative paths in
    /// the scenario are resolved against `dir`.
    ///
    /// # Errors
    /// If the scenario, a setting or the grid is invalid.
    pub fn new(dir: &Path, identity: Identity) -> Result<Experiment, String> {
        let name = identity.scenario.clone();
        let text = identity.text.clone();
        let source = Source { shown: name.clone(), name, text, dir: dir.into() };
        Ok(Experiment::of(vec![source], identity, &[])?)
    }

    /// Like [`Experiment::new`], with one source for each value of the sweep [`SCENARIO`]. The
    /// identity has the name and the text of the first. `programs` are those that it names as
    /// [`SERVER`].
    pub(crate) fn of(
        sources: Vec<Source>,
        identity: Identity,
        programs: &[Arc<Executable>],
    ) -> Result<Experiment, Error> {
        for setting in &identity.settings {
            setting.parse::<Setting>()?;
        }
        let mut grid = Grid::try_new(identity)?;
        if grid.scenario_count() != sources.len() {
            return Err(error!("`{SCENARIO}` is not a setting", "`{SCENARIO}` 不是一项设置")
                .with_help(text!(
                    "to compare scenarios, name them: `slotscope lab a.toml b.toml`",
                    "要比较多个场景，直接列出它们：`slotscope lab a.toml b.toml`"
                )));
        }
        let mut scenarios = Vec::new();
        let mut lengths = Vec::new();
        for point in 0..grid.points.len() {
            let source = &sources[grid.scenario_of(point)];
            let settings = grid.settings(point);
            let mut scenario = load(source, &settings)?;
            if let Some(server) = settings.iter().find(|setting| setting.key == SERVER) {
                scenario.install(find_program(programs, &server.value)?)?;
            }
            scenarios.push(scenario);
            lengths.push(run_length(&source.text, &settings));
        }
        grid.identity.title = scenarios.first().map_or_else(String::new, |s| s.title.clone());
        let files = configuration_files(&sources, &grid)?;
        Ok(Experiment {
            grid,
            scenarios,
            lengths,
            sources,
            files,
            clusters: ClusterCache::default(),
            has_earlier_rule: false,
        })
    }

    /// Returns the deduplicated notes produced while parsing the scenarios.
    pub fn notes(&self) -> Vec<&str> {
        let notes: BTreeSet<&str> =
            self.scenarios.iter().flat_map(|s| &s.notes).map(String::as_str).collect();
        notes.into_iter().collect()
    }

    /// Returns a sentence about the settings that matter, but are not simulated.
    pub(crate) fn caveat(&self) -> Option<String> {
        crate::world::unsimulated::caveat(self.scenarios.iter().map(|scenario| &*scenario.plan))
    }

    /// Returns the provenance of this experiment's trials.
    pub fn provenance(&self) -> Provenance {
        let provenance =
            Provenance::from(self.grid.identity.clone()).with_files(&self.files).simulated();
        Provenance {
            formations: self.formations(),
            programs: self.program_paths(),
            paths: self.sources.iter().map(|source| source.shown.clone()).collect(),
            other_texts: self.sources[1..].iter().map(|source| source.text.clone()).collect(),
            ..provenance
        }
    }

    /// Goes back to the rules and digests of the model of a folder. Returns a note if that changes
    /// a rule.
    pub(crate) fn adopt_rules_of(&mut self, dir: &Path) -> Option<String> {
        let model = store::model_of(dir)?;
        let mut restored = BTreeSet::new();
        for rule in EARLIER_RULES.iter().filter(|rule| model <= rule.model) {
            for (point, scenario) in self.scenarios.iter_mut().enumerate() {
                // A value that the user has chosen means the same in every model.
                let is_set = self.grid.settings(point).iter().any(|set| set.key == rule.key);
                if !is_set && rule.restore(Arc::make_mut(&mut scenario.plan)) {
                    restored.insert(format!("--set {}={}", rule.key, rule.value));
                }
            }
        }
        self.has_earlier_rule = !restored.is_empty();
        for scenario in &mut self.scenarios {
            self.has_earlier_rule |= restore_digests(Arc::make_mut(&mut scenario.plan), model);
        }
        let options = Vec::from_iter(restored).join(" ");
        (!options.is_empty()).then(|| {
            tr!(
                "Valkey keeps the rules that it had when this experiment began. To replay one of \
                 its trials, add `{options}`",
                "Valkey 沿用这个实验开始时的规则。重放它的试验时，请加上 `{options}`"
            )
        })
    }

    /// Returns the paths of each real program and of its upgrade.
    fn program_paths(&self) -> BTreeMap<String, Vec<String>> {
        let mut paths = BTreeMap::new();
        for program in self.scenarios.iter().filter_map(|scenario| scenario.plan.real_program()) {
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
        self.scenarios.iter().map(|s| s.plan.formations).max().filter(|&n| n > 0)
    }

    /// Returns the metric that a name on the command line means.
    ///
    /// # Errors
    /// If no trial can have it.
    pub(crate) fn metric(&self, name: &str) -> Result<Metric, Error> {
        let has_sentinels = self.scenarios.iter().all(|s| s.plan.has_sentinels());
        let metric = Metric::from_option(name, has_sentinels);
        if !metric.is_derived() {
            metric::check(&metric, &self.scenarios)?;
        }
        Ok(metric)
    }

    /// Returns the sweep of the standard faults that suit all points. `None` unless the experiment
    /// compares several deployments without steps.
    pub(crate) fn sweep_of_faults(&self) -> Option<Sweep> {
        let has_steps = self.sources.iter().any(|source| has_key(&source.text, "step"));
        let has_fault = self.grid.settings(0).iter().any(|setting| setting.key == FAULT);
        if self.sources.len() < 2 || has_steps || has_fault {
            return None;
        }
        let plans = Vec::from_iter(self.scenarios.iter().map(|scenario| &*scenario.plan));
        let faults = StandardFault::suiting(&plans);
        let values = Vec::from_iter(faults.iter().map(|fault| fault.name.to_string()));
        (!values.is_empty()).then(|| Sweep { key: FAULT.into(), values })
    }

    /// Returns whether the trials of some point go on until they have recovered.
    pub(crate) fn waits_for_recovery(&self) -> bool {
        self.lengths.contains(&RunLength::UntilRecovered)
    }

    /// Repeats trial `i` of a point up to `end`. Returns `None` if the onlooker stops it.
    pub(crate) fn world_at(
        &self,
        point: usize,
        i: u64,
        end: Dur,
        onlooker: Onlooker,
    ) -> Option<World> {
        let seed = self.grid.identity.first_seed.wrapping_add(i);
        let mut scenario = self.scenarios[point].clone();
        scenario.script.end = end;
        let level = scenario.explained_at();
        Some(self.clusters.run_watched(&scenario, seed, level, RunLength::Fixed, onlooker)?.world)
    }

    /// Runs trial `i` of a point. Its seed is the same at every point. If the scenario has no
    /// `end`, the trial goes on until the deployment has recovered, up to a limit.
    pub fn trial(&self, point: usize, i: u64) -> TrialRow {
        self.trial_of_length(point, i, self.lengths[point])
    }

    /// Like [`Experiment::trial`]. Returns `None` if the onlooker stops the trial.
    pub(crate) fn watched_trial(
        &self,
        point: usize,
        i: u64,
        onlooker: Onlooker,
    ) -> Option<(TrialRow, Outcome)> {
        self.run_trial(point, i, self.lengths[point], onlooker)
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
        let seed = self.grid.identity.first_seed.wrapping_add(i);
        let scenario = &self.scenarios[point];
        let level = scenario.explained_at();
        // The names of some metrics contain sentences.
        Lang::En.scope(|| {
            let outcome = self.clusters.run_watched(scenario, seed, level, length, onlooker)?;
            let row = TrialRow {
                trial: i,
                seed,
                variant: self.grid.points[point].label.clone(),
                ok: outcome.ok(),
                digest: outcome.world.trace.digest.to_string(),
                metrics: measure(&outcome),
            };
            Some((row, outcome))
        })
    }

    /// Runs the trial of this row again and returns whether the result is the same.
    pub(super) fn reproduces(&self, row: &TrialRow) -> bool {
        let Some(point) = self.grid.find(&row.variant) else { return false };
        // A trial may have failed a check that is not made any more.
        if Metric::Recovered.is_in(&row.metrics) {
            let again = self.trial(point, row.trial);
            return TrialRow { ok: again.ok && row.ok, ..again }.agrees_with(row);
        }
        // Older versions did not wait for recovery, and also recorded times that were not final.
        let again = self.trial_of_length(point, row.trial, RunLength::Fixed);
        let agrees = |(name, then): (&String, &Option<f64>)| {
            Metric::parse(name).get(&again.metrics).is_none_or(|now| Some(now) == *then)
        };
        (again.seed, again.ok && row.ok, &again.digest) == (row.seed, row.ok, &row.digest)
            && row.metrics.iter().all(agrees)
    }
}

/// Returns the configuration files of all scenarios. Two scenarios may have different files of the
/// same name, so those of the second and later ones begin with the name of their scenario.
fn configuration_files(sources: &[Source], grid: &Grid) -> Result<Vec<Named>, Error> {
    let mut files = Vec::new();
    for (i, source) in sources.iter().enumerate() {
        for mut file in named(source)? {
            if i > 0
                && let Some(scenarios) = grid.sweep_of_scenarios()
            {
                file.name = format!("{}: {}", scenarios.values[i], file.name);
            }
            files.push(file);
        }
    }
    Ok(files)
}

/// Collects the measured values of all rows. Trials that have not recovered lack some, so use
/// [`Results`](super::report::experiment::Results) for statistics.
pub fn samples(rows: &[TrialRow]) -> Samples {
    let mut samples = Samples::default();
    for row in rows {
        samples.push(&row.variant, row.metrics.iter().map(|(k, v)| (k.clone(), *v)));
    }
    samples
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lab::provenance::shared_clusters;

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
            assert!(e.contains(says), "{e}");
        }
        assert!("loss=0%,,1%".parse::<Sweep>().is_err());
        assert!("loss=1%,1%".parse::<Sweep>().is_err());
        let many: Vec<String> = (1..=101).map(|i| i.to_string()).collect();
        let many = [format!("masters={}", many.join(",")), format!("base-port={}", many.join(","))];
        let e = Experiment::new(Path::new(""), identity(&[&many[0], &many[1]])).unwrap_err();
        assert!(e.contains("more than 10,000"), "{e}");
    }
}
