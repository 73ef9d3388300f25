//! Turns the options of `slotscope lab` into an experiment.

use std::collections::BTreeSet;
use std::path::Path;

use crate::cli::lab::LabArgs;
use crate::cli::output;
use engine::base::{Error, error};
use lab::{Experiment, FORMAT, Identity, Metric, SCENARIO, SERVER, Sweep, VERSION_OPTION, share};
use scenario::{FAULT, Setting, Source};

/// Returns the experiment and the metrics to report, or the first error in the options.
pub(super) fn prepare(
    args: &LabArgs,
    sources: Vec<Source>,
) -> Result<(Experiment, Vec<Metric>), Error> {
    let options = &args.experiment;
    let mut experiment = design(args, sources)?;
    // An experiment that has begun goes on with the settings that its release accepted.
    if options.out.as_deref().and_then(lab::sweeps_of).is_none() {
        experiment.check_settings()?;
    }
    options.outputs.check(&experiment.grid)?;
    let names = &options.outputs.metric;
    let metrics =
        names.iter().map(|name| experiment.metric(name)).collect::<Result<Vec<_>, _>>()?;
    if let Some(precision) = &options.precision {
        share(precision)?;
        let metric = precision_metric(&metrics, options.out.as_deref());
        experiment.grid.identity.precision = Some((metric.name(), precision.clone()));
    }
    // The report begins with these.
    let unknown = lab::unknown_releases(&experiment.grid, &experiment.provenance());
    let reported = Vec::from_iter(unknown.iter().filter_map(|version| version.caveat()));
    for note in experiment.notes() {
        if !reported.iter().any(|it| it == note) {
            output::note(note);
        }
    }
    Ok((experiment, metrics))
}

/// Returns the experiment that the scenarios, settings, sweeps and programs make.
fn design(args: &LabArgs, sources: Vec<Source>) -> Result<Experiment, Error> {
    let options = &args.experiment;
    let mut settings: Vec<String> = options.overrides.set.iter().map(Setting::to_string).collect();
    settings.extend(options.overrides.version.map(|version| format!("{VERSION_OPTION}={version}")));
    let mut sweeps = options.sweep.clone();
    if sources.len() > 1 {
        sweeps.insert(0, scenario_sweep(&sources)?);
    }
    let has_upgrade = |source: &Source| {
        scenario::vary(source, &options.overrides.set, options.servers.directives())
            .is_ok_and(|scenario| scenario.plan.has_upgrade())
    };
    let is_upgrade = options.servers.paths.len() > 1 && sources.iter().any(has_upgrade);
    let programs = options.servers.programs_for(is_upgrade)?;
    let values = Vec::from_iter(programs.iter().map(ToString::to_string));
    match values.as_slice() {
        [] => {}
        [program] => settings.push(format!("{SERVER}={program}")),
        _ => sweeps.push(Sweep { key: SERVER.into(), values }),
    }
    let mut identity = Identity {
        format: FORMAT,
        scenario: sources[0].name.clone(),
        title: String::new(),
        text: sources[0].text.clone(),
        settings,
        sweeps,
        first_seed: args.seed,
        trials: args.trials,
        precision: None,
    };
    let experiment = Experiment::of(sources.clone(), identity.clone(), &programs)?;
    // Scenarios without steps are compared under standard faults. A stored experiment keeps those
    // of its release, which may have had none.
    let mut faults = experiment.sweep_of_faults();
    if faults.is_some()
        && let Some(saved) = options.out.as_deref().and_then(lab::sweeps_of)
    {
        faults = saved.into_iter().find(|sweep| sweep.key == FAULT);
    }
    if let Some(faults) = faults {
        identity.sweeps.push(faults);
        return Experiment::of(sources, identity, &programs);
    }
    Ok(experiment)
}

/// Returns the metric that `--precision` applies to. A stored experiment keeps its own measure of
/// the outage.
fn precision_metric(metrics: &[Metric], folder: Option<&Path>) -> Metric {
    let metric = metrics.first().cloned().unwrap_or(Metric::Outage);
    match metric {
        Metric::Outage | Metric::FirstWrite => {
            folder.and_then(lab::earlier_precision_metric).unwrap_or(metric)
        }
        _ => metric,
    }
}

/// Returns the sweep that compares several scenarios. It uses their names if those differ.
fn scenario_sweep(sources: &[Source]) -> Result<Sweep, Error> {
    let names = sources.iter().map(|source| source.name.clone()).collect();
    let paths = sources.iter().map(|source| source.shown.clone()).collect();
    let are_distinct = |all: &Vec<String>| all.iter().collect::<BTreeSet<_>>().len() == all.len();
    let values = [names, paths].into_iter().find(are_distinct);
    let values =
        values.ok_or_else(|| error!("a scenario is named twice", "同一个场景出现了两次"))?;
    Ok(Sweep { key: SCENARIO.into(), values })
}
