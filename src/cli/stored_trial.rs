//! Lets `run`, `explain` and `play` replay a trial from the folder of an experiment.

use std::path::Path;
use std::sync::Arc;

use super::output;
use engine::base::{Error, error, text, tr};
use lab::terminal::suggested_trial;
use lab::{Grid, MODEL, Results, SCENARIO, SERVER, Study, VERSION_OPTION};
use scenario::{Directives, Scenario, Setting, varied_text};
use support::path_error;

/// Loads the trial that the report suggests. The `chosen` settings replace its own, and
/// `scenario=NAME` among them chooses the file. The source has all other settings in its text.
pub(super) fn load(
    dir: &Path,
    chosen: &[Setting],
    directives: Directives,
) -> Result<Scenario, Error> {
    let stored = lab::merge(&[dir.into()])?;
    let provenance = &stored.provenance;
    let grid = Grid::new(provenance.identity.clone())?;
    let results = Results::new(&grid, stored.rows);
    let suggested = suggested_trial(&Study::new(&results, provenance, &[]));
    let (point, seed) = suggested.unwrap_or((0, grid.identity.first_seed));
    output::note(tr!(
        "without --seed and --set, this is the worst trial: seed {seed} of `{}`",
        "不加 --seed 和 --set 时，回放的是最差的试验：`{}` 的种子 {seed}",
        grid.points[point].label
    ));

    let scratch = tempfile::tempdir().map_err(|e| path_error(&std::env::temp_dir(), &e))?;
    let mut sources = lab::restored_sources(provenance, &grid, scratch.path())?;
    let mut source =
        sources.swap_remove(chosen_file(&grid, chosen)?.unwrap_or(grid.scenario_of(point)));
    let mut own = grid.settings(point);
    own.retain(|it| it.key != SERVER && chosen.iter().all(|other| other.key != it.key));
    for setting in own.iter_mut().filter(|setting| setting.key == VERSION_OPTION) {
        setting.key = "version".into();
    }
    source = source.varied(&own, directives)?;
    source.text = source.self_contained(directives)?;
    let seed = Setting { key: "seed".into(), value: seed.to_string() };
    source.text = varied_text(&source, &[seed], directives)?;
    source.shown = dir.display().to_string();

    let chosen = Vec::from_iter(chosen.iter().filter(|it| it.key != SCENARIO).cloned());
    let mut scenario = scenario::vary(&source, &chosen, directives)?;
    if let Some(model) = provenance.model.filter(|&model| model != MODEL) {
        let plan = Arc::make_mut(&mut scenario.plan);
        lab::restore_earlier_rules(plan, model, &[own, chosen].concat());
        scenario.model = Some(model);
    }
    Ok(scenario)
}

/// Returns the index of the file that `scenario=NAME` names, if there is such a setting.
fn chosen_file(grid: &Grid, chosen: &[Setting]) -> Result<Option<usize>, Error> {
    let Some(Setting { value, .. }) = chosen.iter().find(|it| it.key == SCENARIO) else {
        return Ok(None);
    };
    let names = match grid.sweep_of_scenarios() {
        Some(sweep) => sweep.values.clone(),
        None => vec![grid.identity.scenario.clone()],
    };
    let index = names.iter().position(|name| name == value || format!("{name}.toml") == *value);
    let all = names.join(", ");
    index.map(Some).ok_or_else(|| {
        error!("the experiment has no scenario `{value}`", "实验中没有场景 `{value}`")
            .with_help(text!("it has {all}", "它的场景有 {all}"))
    })
}
