//! Finds the releases in a comparison whose rules are unknown. Such a comparison has no verdict.

use std::collections::{BTreeMap, BTreeSet};

use super::experiment::{Grid, SERVER, load};
use super::provenance::Provenance;
use engine::base::{listed, tr};
use engine::redis::rules::Version;
use engine::world::plan::{Action, Plan};
use scenario::{Setting, Source};

/// Returns the versions that the nodes start with or are upgraded to.
pub fn in_plan(plan: &Plan) -> BTreeSet<Version> {
    let mut versions = BTreeSet::from_iter(plan.nodes.iter().map(|node| node.rules.version));
    for step in plan.steps.iter() {
        if let Action::Upgrade { version, .. } = step.action {
            versions.insert(version);
        }
    }
    versions
}

/// Returns the simulated releases whose rules are unknown, if the variants differ in version.
pub fn unknown(grid: &Grid, provenance: &Provenance) -> Vec<Version> {
    let mut variants = BTreeMap::new();
    for point in 0..grid.points.len() {
        let settings = grid.settings(point);
        if settings.iter().any(|setting| setting.key == SERVER) {
            return Vec::new();
        }
        // Points that name the same versions need only be loaded once.
        let scenario = grid.scenario_of(point);
        let named = Vec::from_iter(settings.iter().map(|it| named_in(&it.value)));
        let versions = || in_variant(&provenance.source(scenario), &settings);
        variants.entry((scenario, named)).or_insert_with(versions);
    }
    let distinct = BTreeSet::from_iter(variants.into_values());
    if distinct.len() < 2 {
        return Vec::new();
    }
    unknown_among(&Vec::from_iter(BTreeSet::from_iter(distinct.into_iter().flatten())))
}

/// Returns the versions that cannot be compared with the others.
pub fn unknown_among(versions: &[Version]) -> Vec<Version> {
    versions.iter().copied().filter(|version| version.is_unknown_among(versions)).collect()
}

fn in_variant(source: &Source, settings: &[Setting]) -> BTreeSet<Version> {
    if let Ok(scenario) = load(source, settings) {
        return in_plan(&scenario.plan);
    }
    // The machine that merges folders may lack the scenario's configuration files.
    let texts = settings.iter().map(|setting| &setting.value).chain([&source.text]);
    texts.flat_map(|text| named_in(text)).collect()
}

fn named_in(text: &str) -> Vec<Version> {
    let words = text.split(['"', '\'']).filter(|word| word.contains('-'));
    words.filter_map(|word| Version::read(word).ok()).collect()
}

/// Says why there is no verdict and what to use instead. `None` if all rules are known.
pub fn no_verdict(unknown: &[Version]) -> Option<String> {
    let known = BTreeSet::from_iter(unknown.iter().filter_map(|version| version.substitute()));
    let unknown = Vec::from_iter(unknown.iter().map(|version| version.name()));
    let known = Vec::from_iter(known.into_iter().map(Version::name));
    (!unknown.is_empty()).then(|| {
        tr!(
            "No verdict: the rules of {} are not known yet, so the figures use those of {}. Name \
             a known release, or compare real programs with `slotscope lab --server`.",
            "没有结论：还不知道 {} 的规则，所以数字是按 {} 的规则模拟的。\
             请改用已知的版本，或用 `slotscope lab --server` 比较真实的程序。",
            listed(&unknown),
            listed(&known)
        )
    })
}
