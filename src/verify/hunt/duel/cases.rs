//! Chooses what a comparison runs: the aimed scenarios, and the seeds that are worth a real run.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::runs::{Case, Origin};
use crate::hunt::{Hunt, catch_panic, run_for_search};
use engine::base::Error;
use engine::trace::happening::HAPPENINGS;
use scenario::{Directives, Scenario, Setting};
use support::{Order as _, par_map};

/// The scenarios that have shown a defect. Their expectations describe it, and are left out.
const REGRESSIONS: &str = "regressions/";

/// An event, after the one before it on the same host.
type Transition = (&'static str, &'static str);

/// Returns the scenarios with which a comparison begins, with the directives among `settings`.
///
/// # Errors
/// If one of these directives has a wrong value.
pub fn aimed_cases(settings: &[Setting], directives: Directives) -> Result<Vec<Case>, Error> {
    let settings = Vec::from_iter(settings.iter().filter(|s| s.is_directive()).cloned());
    let mut cases = Vec::new();
    for folder in [library::AIMED, REGRESSIONS] {
        for path in library::all_paths().filter(|path| library::inside(path).starts_with(folder)) {
            let mut scenario = Scenario::load_with(Path::new(&path), &settings, directives)?;
            scenario.script.breaks.clear();
            if folder == REGRESSIONS {
                scenario.script.end = scenario.script.over();
                scenario.script.expectations.clear();
            }
            cases.push(Case::new(scenario, Origin::Aimed(library::inside(&path).into())));
        }
    }
    Ok(cases)
}

/// Returns `count` of the seeds, in their order: those whose runs in the model do most that the
/// others don't.
pub(super) fn most_promising(hunt: &Hunt, seeds: &[u64], count: usize) -> Vec<u64> {
    let runs = par_map(seeds.len(), |i| transitions(&hunt.with_faults(seeds[i]).on_the_model()));
    let mut frequency: BTreeMap<Transition, u32> = BTreeMap::new();
    for &transition in runs.iter().flatten() {
        *frequency.entry(transition).or_default() += 1;
    }
    let mut ranked = Vec::new();
    for (&seed, run) in seeds.iter().zip(&runs) {
        let rarity: f64 = run.iter().map(|transition| 1.0 / f64::from(frequency[transition])).sum();
        ranked.push((seed, rarity));
    }
    ranked.order_by(|(_, a), (_, b)| b.total_cmp(a));
    let mut chosen = Vec::from_iter(ranked.into_iter().take(count).map(|(seed, _)| seed));
    chosen.sort_unstable();
    chosen
}

fn transitions(scenario: &Scenario) -> BTreeSet<Transition> {
    let mut found = BTreeSet::new();
    let Some((run, _)) = catch_panic(|| run_for_search(scenario)) else { return found };
    let mut latest = BTreeMap::new();
    for event in &run.world.trace.events {
        if let Some(what) = HAPPENINGS.iter().find(|what| (what.read)(&event.fact).is_some())
            && let Some(before) = latest.insert(event.host, what.name)
        {
            found.insert((before, what.name));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn promising_seeds_reach_more_than_the_first_ones() {
        let base = scenario::load(Path::new("hunt/cluster")).expect("a scenario");
        let hunt = Hunt::new(&base, &[]).expect("a hunt");
        let reach = |seeds: &[u64]| {
            BTreeSet::from_iter(seeds.iter().flat_map(|&seed| transitions(&hunt.scenario(seed))))
        };
        let seeds = Vec::from_iter(1..=12);
        let chosen = most_promising(&hunt, &seeds, 2);
        assert!(reach(&chosen).len() > reach(&seeds[..2]).len(), "{chosen:?}");
    }
}
