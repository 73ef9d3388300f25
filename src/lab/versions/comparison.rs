//! Measures each version, and how it differs from the one before it.

use crate::budget::Trials;
use crate::experiment::{FORMAT, Grid, Identity, Sweep};
use crate::provenance::Provenance;
use crate::report::conclusion::worse_than_outage;
use crate::report::{experiment::Results, rows::TrialRow, study::Study};
use crate::versions::{Cause, Figures, RuleEffect, Upgrade, figures_of_length, killing};
use crate::{bounds, releases};
use engine::base::{Error, error};
use engine::check::recovery::RunLength;
use engine::redis::rules::{Rules, Version};
use scenario::{Scenario, Setting};
use support::Job;

/// The results for one value of `--killed`, or for the unmodified scenario.
pub struct KilledCase {
    pub killed: Option<usize>,
    pub rows: Vec<VersionRow>,
}

/// A version, and how it differs from the previous row.
pub struct VersionRow {
    pub version: Version,
    pub figures: Figures,
    /// The change of the median outage in ms, if it is significant.
    pub change: Option<f64>,
    /// Whether the outage differs noticeably in most seeds, even if they are too few for a test.
    pub differs: bool,
    /// Whether every trial has the same figures.
    pub is_identical: bool,
    /// The rules that change the outage. `None` if there was no search.
    pub effects: Option<Vec<RuleEffect>>,
}

impl VersionRow {
    fn uncompared(version: Version, figures: Figures) -> VersionRow {
        VersionRow {
            version,
            figures,
            change: None,
            differs: false,
            is_identical: false,
            effects: None,
        }
    }

    pub fn outage(&self, quantile: f64) -> Option<bounds::Value> {
        self.figures.outages().quantile(quantile)
    }

    /// Returns the rules for JSON and Markdown, which list them without a test.
    pub fn causes(&self) -> impl Iterator<Item = &Cause> {
        let effects = if self.differs { self.effects.as_deref() } else { None };
        effects.into_iter().flatten().map(|effect| &effect.cause)
    }

    /// Returns the rules that the report names.
    pub fn significant_effects(&self) -> impl Iterator<Item = &RuleEffect> {
        self.effects.iter().flatten().filter(|effect| effect.is_significant)
    }

    pub fn has_causes(&self) -> bool {
        self.causes().next().is_some()
    }

    /// Returns the mean number of elections, unless runs that did not recover could change it.
    pub fn elections(&self) -> Option<f64> {
        (self.figures.not_recovered == 0).then_some(self.figures.elections)
    }
}

/// The versions to compare in a scenario, and the trials that each gets.
pub struct VersionTrials<'a> {
    pub scenario: &'a Scenario,
    /// The overrides that `scenario` was read with.
    pub settings: &'a [Setting],
    pub versions: &'a [Version],
    /// The values of `--killed`.
    pub killed: &'a [usize],
    pub trials: Trials,
    pub length: RunLength,
}

impl VersionTrials<'_> {
    /// Runs the trials of each version, for each value of `--killed`. Versions are compared only if
    /// the rules of all are known.
    pub fn run(&self, job: &Job) -> Result<Vec<KilledCase>, Error> {
        let VersionTrials { versions, trials, length, .. } = *self;
        let subjects = subjects(self.killed, self.scenario)?;
        let are_known = releases::unknown_among(versions).is_empty();
        if are_known {
            for note in versions.iter().filter_map(|version| version.substitute_note()) {
                job.note(note);
            }
        }
        job.bar.set_length(trials.count * (versions.len() * subjects.len()) as u64);
        let mut cases = Vec::new();
        for (killed, scenario) in subjects {
            let comparer =
                Comparer { scenario: &scenario, trials, comparisons: versions.len() - 1, job };
            let mut rows = Vec::new();
            for &version in versions {
                let rules = Rules::of(version);
                let measured =
                    figures_of_length(&scenario, length, &rules, trials, &|| job.advance(1));
                let Some(figures) = measured else { break };
                rows.push(match rows.last() {
                    Some(before) if are_known => comparer.compare(before, version, figures),
                    _ => VersionRow::uncompared(version, figures),
                });
            }
            cases.push(KilledCase { killed, rows });
        }
        Ok(cases)
    }

    /// Lets the scorecard of `lab` judge the trials, as if they came from `--sweep version=...`.
    pub fn harms(&self, rows: &[VersionRow]) -> Result<Vec<String>, Error> {
        let source = &self.scenario.source;
        let values = rows.iter().map(|row| row.version.name()).collect();
        let settings = self.settings.iter().map(|it| source.secrets.in_setting(it).to_string());
        let grid = Grid::new(Identity {
            format: FORMAT,
            scenario: source.name.clone(),
            title: String::new(),
            text: source.text.clone(),
            settings: settings.collect(),
            sweeps: vec![Sweep { key: "version".into(), values }],
            first_seed: self.trials.first_seed,
            trials: self.trials.count,
            precision: None,
        })?;
        let mut trials = Vec::new();
        for (row, point) in rows.iter().zip(&grid.points) {
            let labelled =
                |trial: &TrialRow| TrialRow { variant: point.label.clone(), ..trial.clone() };
            trials.extend(row.figures.trials.iter().map(labelled));
        }
        let results = Results::new(&grid, trials);
        Ok(worse_than_outage(&Study::new(&results, &Provenance::from(grid.identity.clone()), &[])))
    }
}

/// Returns each value of `--killed` with its scenario, or else the unmodified scenario.
fn subjects(
    killed: &[usize],
    scenario: &Scenario,
) -> Result<Vec<(Option<usize>, Scenario)>, Error> {
    let mut subjects = Vec::new();
    for &n in killed {
        let subject = if n > 0 { killing(scenario, n) } else { None };
        let Some(subject) = subject else {
            return Err(error!(
                "--killed {n}: must be from 1 to the number of nodes that the scenario kills",
                "--killed {n}：必须在 1 到场景杀死的节点数之间"
            ));
        };
        subjects.push((Some(n), subject));
    }
    if subjects.is_empty() {
        subjects.push((None, scenario.clone()));
    }
    Ok(subjects)
}

/// Compares each version with the one before it.
struct Comparer<'a> {
    scenario: &'a Scenario,
    trials: Trials,
    /// The number of comparisons in the table, for which the test of significance corrects.
    comparisons: usize,
    job: &'a Job,
}

impl Comparer<'_> {
    fn compare(&self, before: &VersionRow, version: Version, figures: Figures) -> VersionRow {
        let change = figures.change_since(&before.figures, self.comparisons);
        let longer = figures.longer_than(&before.figures);
        let differs = longer.is_some_and(|ms| ms.abs() >= figures.min_noticeable_change());
        // Changes of two phases may cancel each other out.
        let has_changed =
            differs || change.is_some() || !figures.changed_phases(&before.figures).is_empty();
        let effects =
            if has_changed { self.find_effects(before.version, version, &figures) } else { None };
        let is_identical = figures.is_identical_to(&before.figures);
        VersionRow { version, figures, change, differs, is_identical, effects }
    }

    /// Searches for the rules behind a difference. `baseline` has the figures of `newer`.
    fn find_effects(
        &self,
        older: Version,
        newer: Version,
        baseline: &Figures,
    ) -> Option<Vec<RuleEffect>> {
        let Comparer { scenario, trials, job, .. } = *self;
        // The number of trials that the search needs is not known in advance.
        let tick = || {
            job.bar.inc_length(1);
            job.advance(1)
        };
        let upgrade = Upgrade { scenario, older, newer, baseline, trials, tick: &tick };
        upgrade.causes(baseline.min_noticeable_change())
    }
}
