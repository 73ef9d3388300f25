//! Taking evidence away from an experiment never turns a harm into an all-clear.

use engine::base::Rng;

use super::{APP, CLUSTER, Lab, ROWS, SENTINELS, json, unwrapped};
use crate::support::program::output;
use testkit::sweep;

/// A deployment, its fault, and a sweep whose second value does harm.
const HARMFUL: [(&str, &str, &str); 4] = [
    (CLUSTER, "do.kill = 'n1'", "cluster-replica-no-failover=no,yes"),
    (SENTINELS, "do.restart.node = 'n1'", "appendonly=yes,no"),
    (SENTINELS, "do.kill = 'n1'", "down-after-milliseconds=1s,4s"),
    (CLUSTER, "do.kill = 'n1'", "min-replicas-to-write=0,1"),
];
const TRIALS: u32 = 8;

/// Each way to take evidence away, with its name in JSON and the words that must give it away.
const REMOVALS: [(&str, &str, &str); 6] = [
    ("the client", "no_writer", "Not measured"),
    ("the end", "ended_early", "Not measured"),
    ("the fault", "no_fault", "No fault"),
    ("planned trials", "few_trials", "rare failures may not show"),
    ("finished trials", "not_run", "of 16 trials"),
    ("a shard", "not_run", "of 16 trials"),
];

fn lab_with((deployment, fault, _): (&str, &str, &str)) -> Lab {
    Lab::new(&[deployment, APP, &format!("step = [{{ at = '1s', {fault} }}]")])
}

/// Stores an experiment in the folder `out`, without a random amount of one kind of evidence.
fn run_without(lab: &Lab, sweep: &str, removed: &str, rng: &mut Rng) {
    let trials = if removed == "planned trials" { 1 + rng.below(5) } else { TRIALS };
    let option = match removed {
        "the client" => "--set client=off".into(),
        "the end" => format!("--set end={}ms", 1001 + rng.below(900)),
        "the fault" => "--set step=off".into(),
        "a shard" => format!("--shard {}/{}", rng.below(2), 2 + rng.below(8)),
        _ => String::new(),
    };
    let seed = rng.below(1000);
    lab.run(&format!("t.toml --sweep {sweep} --trials {trials} --seed {seed} --out out {option}"));
    if removed == "finished trials" {
        let rows = lab.read(ROWS);
        let mut rows = Vec::from_iter(rows.lines());
        rows.sort_unstable();
        for _ in 0..=rng.below(2 * TRIALS - 1) {
            rows.remove(rng.below(rows.len() as u32) as usize);
        }
        lab.write(ROWS, &(rows.join("\n") + "\n"));
    }
}

#[test]
fn with_all_evidence_the_harm_is_seen() {
    for case @ (_, _, sweep) in sweep::every(4, HARMFUL) {
        let words = format!("t.toml --sweep {sweep} --trials {TRIALS} --fail-if-worse");
        let report = lab_with(case).run_with_exit(1, &words);
        let (key, _) = sweep.split_once('=').expect("a sweep");
        let (_, reason) = report.err.split_once("--fail-if-worse fails. ").expect("a reason");
        assert!(reason.contains(key), "{reason}");
        report.lacks(&["Not measured"]);
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn with_less_evidence_no_report_gives_an_all_clear() {
    for seed in 0..sweep::choose(12, 120) {
        let mut rng = Rng::named(seed, "evidence");
        let case @ (_, _, sweep) = HARMFUL[rng.below(HARMFUL.len() as u32) as usize];
        let (removed, name, words) = REMOVALS[seed as usize % REMOVALS.len()];
        let lab = lab_with(case);
        run_without(&lab, sweep, removed, &mut rng);

        let report =
            output(&mut lab.command("merge out --fail-if-worse --svg a.svg --html a.html"));
        let context = format!("seed {seed}, {sweep} without {removed}:\n{}", report.text());
        assert!(matches!(report.code, Some(1 | 2)), "{context}");
        report.lacks(&["No clear difference", "Use "]);
        for text in [&report.out, &lab.read("a.svg"), &lab.read("a.html")] {
            assert!(unwrapped(&without_tags(text)).contains(words), "{context}\n{text}");
        }
        let report = json(&output(&mut lab.command("merge out --format json")).out);
        let blind_spots = report["not_measured"].as_array().expect("a list");
        assert!(blind_spots.contains(&name.into()), "{context}");
        for score in report["scorecard"].as_array().expect("a list") {
            let has_evidence =
                score["trials"].as_u64() >= Some(6) && score["evidence"] != "not_measured";
            assert!(has_evidence || score["verdict"] != "same", "{context}\n{score}");
        }
    }
}

fn without_tags(text: &str) -> String {
    text.split('<').map(|part| part.split_once('>').map_or(part, |(_, text)| text)).collect()
}

#[test]
fn trials_run_seed_by_seed() {
    let lab = Lab::new(&[super::QUICK]);
    lab.run("t.toml --sweep masters=3,4 --trials 3 --threads 1 --out out");
    let seeds = Vec::from_iter(lab.read(ROWS).lines().map(|row| json(row)["seed"].clone()));
    assert_eq!(seeds, [1, 1, 2, 2, 3, 3]);
}
