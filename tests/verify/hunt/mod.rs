//! `slotscope hunt`: known defects are found again, and shrunk scenarios still show them.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

mod comparison;
mod folder;
#[cfg_attr(not(target_os = "linux"), path = "../../support/needs_linux.rs")]
mod interrupted;
mod lost_time;

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;

use engine::base::Dur;
use engine::check::{InvariantResult, InvariantStatus};
use engine::trace::{Fact, Level};
use engine::world::plan::{Action, Step};
use slotscope::scenario::{self, Scenario};
use verify::{Hunt, shrink};

use crate::support::program::{interrupt, output, program, slotscope};
use crate::support::transcript::transcripts;
use testkit::sweep;

transcripts![
    #[ignore = "not in the sample: .ci/run rest"]
    continued,
    #[ignore = "not in the sample: .ci/run rest"]
    durations,
    #[ignore = "not in the sample: .ci/run rest"]
    format_1,
    #[ignore = "slow: .ci/run long"]
    options,
    #[ignore = "not in the sample: .ci/run rest"]
    other_search,
    #[ignore = "slow: .ci/run slow"]
    findings,
    #[ignore = "slow: .ci/run slow"]
    known,
    #[ignore = "slow: .ci/run slow"]
    versions,
];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn load(file: &Path) -> Scenario {
    scenario::load(file).unwrap_or_else(|e| panic!("{e}"))
}

fn files() -> Vec<PathBuf> {
    let mut found = Vec::new();
    for folder in std::fs::read_dir(root().join("scenarios")).expect("scenarios") {
        let folder = folder.expect("an entry").path();
        let files = std::fs::read_dir(&folder).into_iter().flatten().flatten().map(|e| e.path());
        found.extend(files.filter(|file| file.extension().is_some_and(|e| e == "toml")));
    }
    found.sort();
    assert!(found.len() > 60, "{}", found.len());
    found
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn written_scenarios_give_the_same_run() {
    for file in sweep::every(8, files()) {
        let name = file.display().to_string();
        let scenario = load(&file);
        let text = scenario::write(&scenario).unwrap_or_else(|e| panic!("{name}: {e}"));
        let again = scenario::parse(&scenario.name, &text, Path::new(""))
            .unwrap_or_else(|e| panic!("{name}: {e}"));
        assert_eq!(scenario::write(&again).as_ref(), Ok(&text), "{name}: written twice");
        // The same plan and seed give the same run. A plan may differ in where sentinels keep their
        // files, which is not written.
        let [before, after] = [&scenario, &again].map(|scenario| format!("{:?}", scenario.plan));
        if before != after {
            assert!(scenario.plan.has_sentinels(), "{name}: another plan:\n{text}");
            let digest = |scenario: &Scenario| {
                scenario.run(scenario.seed, Level::Headline).world.trace.digest
            };
            assert_eq!(digest(&scenario), digest(&again), "{name}: another run:\n{text}");
        }
    }
}

/// A known defect of Redis 7.0.15: the saved scenario, the checks that it breaks, and how to find
/// it. No faults means all. The last seed finds it; after a change to the model, search for
/// another.
struct Defect {
    file: &'static str,
    checks: &'static [&'static str],
    base: &'static str,
    faults: &'static [&'static str],
    seeds: RangeInclusive<u64>,
}

const DEFECTS: [Defect; 5] = [
    Defect {
        file: "stale-mark",
        checks: &["newer-claim-wins", "coverage-returns"],
        base: "cluster",
        faults: &["move-slot", "restart", "kill", "force", "failover"],
        seeds: 1117..=1118,
    },
    Defect {
        file: "old-votes-forced",
        checks: &["one-win-per-epoch"],
        base: "cluster",
        faults: &["force"],
        seeds: 18..=19,
    },
    Defect {
        file: "old-votes",
        checks: &["one-win-per-epoch"],
        base: "cluster",
        faults: &["failover", "force"],
        seeds: 3..=4,
    },
    Defect {
        file: "ghost-keys",
        checks: &["no-ghost-keys"],
        base: "cluster",
        faults: &["move-slot"],
        seeds: 1..=1,
    },
    Defect {
        file: "chosen-without-data",
        checks: &["chosen-has-data"],
        base: "sentinel",
        faults: &[],
        seeds: 38..=39,
    },
];

/// Maximum number of steps in a saved scenario.
const SMALL: usize = 5;

/// Whether the run meets its expectations and breaks the checks.
fn shows(scenario: &Scenario, checks: &[&str]) -> bool {
    let outcome = verify::run_hunt(scenario);
    let broken = |name: &&str| {
        outcome
            .invariants
            .iter()
            .any(|finding| finding.is_violated() && finding.invariant.name == *name)
    };
    outcome.ok() && checks.iter().all(broken)
}

#[test]
fn saved_defects_are_small_and_still_occur() {
    for defect in &DEFECTS {
        let scenario = load(&root().join(format!("scenarios/regressions/{}.toml", defect.file)));
        assert!(
            scenario.plan.steps.len() <= SMALL,
            "{}: {} steps",
            defect.file,
            scenario.plan.steps.len()
        );
        assert!(shows(&scenario, defect.checks), "{}", defect.file);
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn finds_known_defects_and_shrinks_them() {
    let dir = tempfile::tempdir().expect("a folder");
    for defect in sweep::choose(&DEFECTS[3..4], &DEFECTS) {
        let base = format!("scenarios/hunt/{}.toml", defect.base);
        // The base scenario has no steps of its own.
        assert!(load(&root().join(&base)).plan.steps.is_empty(), "{base}");
        let kept = dir.path().join(format!("{}.toml", defect.file));
        let kept_text = kept.display().to_string();
        let seeds = format!("{}..{}", defect.seeds.start(), defect.seeds.end());
        let faults = defect.faults.join(",");
        let checks = defect.checks.join(",");
        let mut words =
            vec!["hunt", &base, "--seeds", &seeds, "--check", &checks, "--save", &kept_text];
        if !faults.is_empty() {
            words.extend(["--faults", &faults]);
        }
        let (code, text) = slotscope(&words);
        assert_eq!(code, Some(3), "{}: {text}", defect.file);
        let scenario = load(&kept);
        assert!(scenario.plan.steps.len() <= SMALL, "{}: {text}", defect.file);
        assert!(shows(&scenario, defect.checks), "{}: {text}", defect.file);
    }
}

#[test]
fn an_order_of_messages_shows_a_defect_of_a_plain_failover() {
    let dir = tempfile::tempdir().expect("a folder");
    let [file, saved] =
        ["failover.toml", "saved.toml"].map(|name| dir.path().join(name).display().to_string());
    let text = r#"
        title = "t"
        [cluster]
        masters = 1
        replicas-per-master = 2
        form = "nodes.conf"
        version = "redis-8.0"
        config = { cluster-node-timeout = 2000, repl-diskless-sync-delay = 0 }
        [[step]]
        at = "1s"
        do.command = { node = "n2", run = "CLUSTER FAILOVER" }
    "#;
    std::fs::write(&file, text).expect("written");
    assert!(verify::run_hunt(&load(Path::new(&file))).ok());
    let (code, text) = slotscope(["hunt", &file, "--orders", "--save", &saved]);
    assert!(code == Some(3) && text.contains("the event `promoted on n2`"), "{text}");
    assert!(shows(&load(Path::new(&saved)), &["replicas-follow-owner"]), "{text}");
}

#[test]
fn a_cluster_recovers_from_forgetting_and_from_an_upgrade() {
    let base = load(&root().join("scenarios/hunt/cluster.toml"));
    let run = |fault: &str| {
        let outcome =
            verify::run_hunt(&Hunt::new(&base, &[fault.into()]).expect("a hunt").scenario(1));
        let judged = |finding: &InvariantResult| {
            finding.invariant.name == "coverage-returns"
                && matches!(finding.status, InvariantStatus::Passed)
        };
        assert!(
            outcome.ok() && outcome.invariants.iter().any(judged),
            "{fault}: {:?}",
            outcome.invariants
        );
        outcome.world
    };
    let world = run("forget");
    assert!(world.trace.events.iter().any(|e| matches!(e.fact, Fact::NodeForgotten { .. })));
    assert!(
        world.node_hosts().all(|host| world
            .bus(host)
            .is_some_and(|bus| bus.nodes.len() == world.plan.nodes.len()))
    );
    let world = run("upgrade");
    assert!(world.plan.nodes.iter().all(|node| node.rules.version.name().starts_with("redis-6.2")));
    assert!(
        world
            .node_hosts()
            .all(|host| world.hosts[host].rules.version == base.plan.nodes[0].rules.version)
    );
    assert!(world.trace.events.iter().any(|e| matches!(e.fact, Fact::Promoted { .. })));
}

#[test]
fn a_lost_name_stops_resolving_where_sentinels_use_names() {
    let mut base = load(&root().join("scenarios/hunt/sentinel.toml"));
    let names = ["lost-name".to_string()];
    assert!(Hunt::new(&base, &names).is_err());
    let sentinels =
        Arc::make_mut(&mut base.plan).nodes.iter_mut().filter_map(|node| node.sentinel.as_mut());
    for conf in sentinels {
        Arc::make_mut(conf).resolve_hostnames = true;
    }
    let plan = Hunt::new(&base, &names).expect("a hunt").scenario(1).plan;
    assert!(
        plan.network.lost_names.is_some() && matches!(plan.steps[0].action, Action::Kill { .. })
    );
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_known_violation_hides_no_other_and_each_of_those_has_a_report() {
    let dir = tempfile::tempdir().expect("a folder");
    let known = "views-converge: n2 and n3 differ on the owner of some slot";
    std::fs::write(dir.path().join("known.txt"), known).expect("written");
    let pair = root().join("tests/fixtures/hunt/pair.toml");
    let words = "hunt --set cluster.masters=2 --seeds 5..5 --faults move-slot,force \
                 --known known.txt --report out";
    let found = output(program(words.split(' ')).arg(pair).current_dir(dir.path()));
    assert_eq!(found.code, Some(3), "{}", found.text());
    found.has(&["4 invariants were violated", "1 seed had both known and new violations"]);
    found.lacks(&["views-converge"]);
    found.has(&["then coverage-returns and states-agree"]);
    for (invariant, words) in
        [("newer-claim-wins *", "gave slots to"), ("no-lost-time *", "knew no owner")]
    {
        let row = found.out.lines().find(|line| line.contains(invariant)).expect("a row");
        let (_, name) = row.trim_end_matches(')').split_once("(report ").expect("a report");
        let page = dir.path().join("out").join(name).join("report.md");
        let page = std::fs::read_to_string(page).expect("a page");
        assert!(page.contains(words), "{page}");
    }
}

#[test]
fn shrinking_removes_steps_without_effect() {
    let mut scenario = load(&root().join("scenarios/regressions/old-votes.toml"));
    let small = scenario.plan.steps.len();
    let nodes: Vec<String> = scenario.plan.nodes.iter().map(|node| node.name.clone()).collect();
    let plan = Arc::make_mut(&mut scenario.plan);
    // Adds commands without effect.
    let first = plan.steps.first().map_or(Dur::ZERO, |step| step.at);
    for (i, node) in nodes.iter().enumerate() {
        let words = vec!["PING".to_string(), i.to_string()];
        plan.steps.push(Step::new(first, Action::Command { node: node.clone(), words }));
    }
    plan.steps.sort_by_key(|step| step.at);
    let target = verify::wanted("one-win-per-epoch").expect("a check");
    let (best, runs) = shrink(&scenario, &[target], &|_, _| true);
    assert!(best.plan.steps.len() <= small && runs > 0, "{} steps", best.plan.steps.len());
    assert!(verify::run_hunt(&best).ok());
    // If it is stopped, it returns the best scenario so far.
    let (same, runs) = shrink(&scenario, &[target], &|_, _| false);
    assert!(runs == 1 && same.plan.steps.len() == scenario.plan.steps.len());
}

#[test]
fn a_seed_always_draws_the_same_faults() {
    let base = load(&root().join("scenarios/hunt/cluster.toml"));
    let all = Hunt::new(&base, &[]).expect("a hunt");
    let steps = |seed| format!("{:?}", all.scenario(seed).plan.steps);
    assert_eq!(steps(7), steps(7));
    assert_ne!(steps(7), steps(8));
    // Everything that is drawn can be written as a scenario.
    for seed in 1..=50 {
        scenario::write(&all.scenario(seed)).unwrap_or_else(|e| panic!("seed {seed}: {e}"));
    }
}

/// The summary reruns the seeds with violations, which takes longer than Ctrl-C allows.
#[test]
#[ignore = "slow: .ci/run long"]
fn an_interrupted_search_reports_what_it_has_found() {
    let mut command = program(["hunt", "hunt/cluster", "--seeds", "1..1000000"]);
    let mut child =
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");
    // Some seeds finish meanwhile. The outcome does not depend on how many.
    std::thread::sleep(std::time::Duration::from_secs(8));
    interrupt(&mut child);
    let output = child.wait_with_output().expect("it ends");
    let warning = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(130), "{warning}");
    assert!(warning.contains(" of 1,000,000 seeds"), "{warning}");
    assert!(!output.stdout.is_empty());
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn an_interrupted_search_says_how_far_it_got() {
    let lesson =
        concat!(env!("CARGO_MANIFEST_DIR"), "/scenarios/lessons/18-automatic-failover.toml");
    for (args, says) in [
        (
            &["hunt", lesson, "--seeds", "1..1000000", "--check", "one-vote-per-epoch"][..],
            " of 1,000,000 seeds",
        ),
        (
            &["lab", "no-return", lesson, "n_failovers > 0", "--futures", "100000"][..],
            " of 3,100,000 branches",
        ),
        (&["lab", "budget", lesson, "--trials", "1000000"][..], " of 6,000,000 trials"),
    ] {
        let mut child =
            program(args).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it starts");
        interrupt(&mut child);
        let output = child.wait_with_output().expect("it ends");
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(130), "{args:?}: {:?} {error}", output.status);
        assert!(error.contains("stopped after ") && error.contains(says), "{args:?}: {error}");
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(
            !text.contains("Use cluster-node-timeout") && !text.contains("No timeout"),
            "{text}"
        );
    }
}
