//! A plan and a seed determine the run: every time, in every process, and however one moves through
//! it. Tested with every scenario in the repository.
//!
//! `.ci/run determinism` also compares the traces of debug and release builds.

mod cost;
mod faults;
mod formation;
mod levels;
mod settled;
mod shortcuts;

use std::path::{Path, PathBuf};

use engine::base::{Dur, SimTime};
use engine::trace::Level;
use engine::world::World;
use engine::world::time_travel::Timeline;
use rayon::prelude::*;
use slotscope::scenario::{self, Scenario};

use crate::support::program::{output, program};
use testkit::sweep;

/// Moments at which runs are compared, in milliseconds. Most scenarios have had their first fault
/// by the last one, and `.ci/run determinism` compares whole runs.
const MOMENTS: [u64; 5] = [1, 2_000, 7_300, 9_111, 14_000];

fn files() -> Vec<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios");
    let entries = |dir: &Path| -> Vec<PathBuf> {
        let list = std::fs::read_dir(dir).expect("the scenarios are there");
        let mut paths: Vec<PathBuf> = list.map(|entry| entry.expect("readable").path()).collect();
        paths.sort();
        paths
    };
    let folders = entries(&root).into_iter().filter(|p| p.is_dir());
    let files: Vec<PathBuf> = folders
        .flat_map(|dir| entries(&dir))
        .filter(|p| p.extension().is_some_and(|e| e == "toml"))
        .collect();
    assert!(files.len() > 30, "{}", files.len());
    // Scenarios for recordings have no steps of their own, so one is enough.
    files
        .into_iter()
        .filter(|f| !f.to_string_lossy().contains("oracle") || f.ends_with("S2.toml"))
        .collect()
}

fn load(file: &Path) -> Scenario {
    scenario::load(file).unwrap_or_else(|e| panic!("{e}"))
}

fn at(moment: usize) -> SimTime {
    SimTime::ZERO + Dur::ms(MOMENTS[moment])
}

/// What must be equal in two runs at the same moment.
#[derive(Debug, PartialEq)]
struct State {
    now: SimTime,
    events: u64,
    digest: String,
}

fn state(world: &World) -> State {
    State { now: world.now(), events: world.dispatched(), digest: world.trace.digest.to_string() }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn runs_of_a_scenario_are_identical() {
    sweep::every(32, files()).par_iter().for_each(|file| compare_runs(file));
}

/// Compares a straight run with one that has another trace level and is cloned half way, and with
/// seeking to and fro.
fn compare_runs(file: &Path) {
    let scenario = load(file);
    let name = file.display().to_string();
    let run = |seed: u64, level: Level| World::new(scenario.plan.clone(), seed, level);
    let mut straight = run(scenario.seed, Level::Headline);
    let mut states = Vec::new();
    for moment in 0..MOMENTS.len() {
        straight.run_until(at(moment));
        states.push(state(&straight));
    }

    let mut traced = run(scenario.seed, Level::Packet);
    traced.run_until(at(2));
    let copy = traced.clone();
    for mut world in [traced, copy] {
        world.run_until(at(4));
        assert_eq!(
            world.trace.digest, straight.trace.digest,
            "{name}: compare the traces of two runs"
        );
        levels::assert_same_data(&name, &world, &straight);
    }

    let mut timeline = Timeline::with_checkpoint_interval(
        scenario.plan.clone(),
        scenario.seed,
        Level::Headline,
        20_000,
    );
    for moment in [2, 0, 3] {
        timeline.seek(at(moment));
        assert_eq!(state(timeline.world()), states[moment], "{name}, after seeking");
    }

    let mut other = run(scenario.seed + 1, Level::Headline);
    other.run_until(at(1));
    assert_ne!(state(&other), states[1], "{name}: the seed has no effect");
}

#[test]
fn another_process_gives_the_same_run() {
    for name in sweep::every(3, ["chapter-cluster", "two-replicas", "minority-partition"]) {
        let file = format!("scenarios/cluster/{name}.toml");
        let scenario = load(&Path::new(env!("CARGO_MANIFEST_DIR")).join(&file));
        let here = scenario.run(scenario.seed, Level::Headline).world.trace.digest.to_string();
        let there = output(&mut program(["run", &file, "--budget", "0", "--format", "json"])).out;
        assert!(there.contains(&here), "{file}: {here} here, elsewhere {there}");
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn reports_do_not_depend_on_the_number_of_threads() {
    let files = ["scenarios/cluster/chapter-cluster.toml", "scenarios/oracle/S4.toml"];
    for file in sweep::every(2, files) {
        let report = |threads| {
            let mut lab = program(["lab", file, "--trials", "4", "--format", "csv"]);
            output(lab.args(["--threads", threads])).out
        };
        let one = report("1");
        assert!(!one.is_empty());
        assert_eq!(one, report("3"), "{file}");
    }
}
