//! Judges the causes and the remedies of reports by experiment. It changes the scenario's file as a
//! user would, and runs it with seeds that no report has used. Of those runs, it reads only the
//! figures, and none of the blame.

#![allow(clippy::disallowed_types)] // the JSON has floats

mod prices;

use std::io::Write as _;
use std::ops::Range;
use std::process::{Command, Stdio};

use rayon::prelude::*;
use serde_json::Value;

use crate::support::broken::setting;
use crate::support::program::optimised;
use crate::support::random::{Case, Step};

const CASES: u64 = 300;
const SEEDS_FOR_CAUSES: Range<u64> = 1000..1008;
const SEEDS_FOR_CHANGES: Range<u64> = 1000..1016;
/// The fields of `reruns.harm` that have causes, each with the least amount that does not vanish in
/// the noise of the seeds.
const HARMS: [(&str, f64); 6] = [
    ("no_recovery", 1.0),
    ("lost_keys", 1.0),
    ("lost_writes", 5.0),
    ("downtime_ms", 1000.0),
    ("stuck_client_ms", 500.0),
    ("out_of_sync_ms", 500.0),
];

fn json(command: &str, case: &Case, options: &[String]) -> Value {
    let mut child = Command::new(optimised())
        .args([command, "/dev/stdin", "--format", "json"])
        .args(options)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    child.stdin.take().expect("a pipe").write_all(case.text().as_bytes()).expect("it reads");
    let output = child.wait_with_output().expect("the program ends");
    let errors = String::from_utf8_lossy(&output.stderr);
    serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{}\n{errors}", case.text()))
}

fn run(case: &Case, seed: u64, settings: &[String]) -> Value {
    let mut options = vec![format!("--seed={seed}"), "--budget=0".into()];
    options.extend(settings.iter().map(|setting| format!("--set={setting}")));
    json("run", case, &options)
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or_else(|| panic!("{value} is no number"))
}

fn causes(report: &Value) -> impl Iterator<Item = &Value> {
    list(&report["service"]["outages"]).iter().flat_map(|outage| list(&outage["causes"]))
}

/// A report says that a harm needs these steps, and no others.
#[derive(Clone, Debug)]
struct Claim {
    /// A field of `reruns.harm`.
    harm: &'static str,
    amount: f64,
    end_ms: u64,
    blamed: Vec<u64>,
}

#[derive(Debug, PartialEq)]
enum Ruling {
    Confirmed,
    NothingBlamed,
    /// The harm hardly occurs with other seeds.
    Rare,
    /// The blamed steps alone do far less harm.
    NotEnough,
    /// This step makes no difference, with or without those that are not blamed.
    Innocent(u64),
    /// Most of the harm needs this step, which is not blamed.
    Unnamed(u64),
}

fn claims(case: &Case) -> Vec<Claim> {
    let reruns = json("explain", case, &["--no-plan".into()])["reruns"].take();
    let report = run(case, 1, &[]);
    let mut claims = Vec::new();
    for (field, least) in HARMS {
        let amount = amount(&report, field);
        let reported = &reruns["harm"][field];
        if amount < least || !(*reported == true || reported.as_f64() >= Some(least)) {
            continue;
        }
        let mut causes = list(&reruns["causes"]).iter().filter(|it| it["harm"] == field).peekable();
        // A report mentions only some of the times for which replicas are out of sync.
        if field == "out_of_sync_ms" && causes.peek().is_none() {
            continue;
        }
        let faults = causes.flat_map(|it| list(&it["faults"]));
        let mut blamed = Vec::from_iter(faults.map(|fault| number(&fault["step_at_ms"]) as u64));
        blamed.dedup();
        let end_ms = number(&report["end_ms"]) as u64;
        claims.push(Claim { harm: field, amount, end_ms, blamed });
    }
    claims
}

/// Like [`harm`], but a client that only waits for the servers is not stuck.
fn amount(report: &Value, field: &str) -> f64 {
    if field != "stuck_client_ms" {
        return harm(report, field);
    }
    let stuck = list(&report["service"]["stuck_clients"]).iter();
    let end = |span: &Value| span["to_ms"].as_f64().unwrap_or(number(&report["end_ms"]));
    stuck.map(|span| end(span) - number(&span["from_ms"])).fold(0.0, f64::max)
}

impl Claim {
    /// Returns the mean of the harm without some steps.
    fn without(&self, case: &Case, undone: &[u64], seeds: Range<u64>) -> f64 {
        let mut case = case.clone();
        case.steps.retain(|it| !undone.contains(&it.at_ms));
        let end = [format!("end={}ms", self.end_ms)];
        let mut sum = 0.0;
        for seed in seeds.clone() {
            let report = run(&case, seed, &end);
            // A client is no better off if the servers never come back.
            let is_hidden = self.harm == "stuck_client_ms" && harm(&report, "no_recovery") > 0.0;
            sum += if is_hidden { harm(&report, self.harm) } else { amount(&report, self.harm) };
        }
        sum / seeds.count() as f64
    }

    fn judge(&self, case: &Case) -> Ruling {
        let without = |undone: &[u64]| self.without(case, undone, SEEDS_FOR_CAUSES);
        let with_all = without(&[]);
        if with_all < self.amount / 2.0 {
            return Ruling::Rare;
        }
        for step in case.steps.iter().map(|step| step.at_ms) {
            if !self.blamed.contains(&step)
                && self.without(case, &[step], 1..2) < self.amount / 2.0
                && without(&[step]) < with_all / 3.0
            {
                return Ruling::Unnamed(step);
            }
        }
        if self.blamed.is_empty() {
            return Ruling::NothingBlamed;
        }
        let mut others = Vec::from_iter(case.steps.iter().map(|step| step.at_ms));
        others.retain(|step| !self.blamed.contains(step));
        let with_blamed = without(&others);
        if with_blamed < with_all / 3.0 {
            return Ruling::NotEnough;
        }
        for &step in &self.blamed {
            let matters = without(&[&others[..], &[step]].concat()) < with_blamed * 0.9
                || without(&[step]) < with_all * 0.9;
            if !matters {
                return Ruling::Innocent(step);
            }
        }
        Ruling::Confirmed
    }
}

fn claim(case: &Case, harm: &str) -> Claim {
    claims(case).into_iter().find(|claim| claim.harm == harm).expect("such a harm")
}

fn sentinel_case(steps: &[(u64, &str)]) -> Case {
    let deployment = r#"
        title = "t"
        end = "25s"
        [replication]
        replicas = 1
        config.repl-diskless-sync-delay = 0
        [sentinel]
        down-after-milliseconds = 1000
        [[client]]
        kind = "app"
        name = "web"
        rate = 5
    "#;
    let steps = steps.iter().map(|&(at_ms, keys)| Step { at_ms, keys: keys.into() }).collect();
    Case { deployment: deployment.into(), steps }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_judge_rejects_a_fault_that_came_after_the_loss() {
    let case = sentinel_case(&[
        (1000, "do.command = { node = 's1', run = 'SENTINEL FAILOVER mymaster' }"),
        (20_000, "do.kill = 'n1'"),
    ]);
    let claim = claim(&case, "lost_writes");
    assert_eq!((claim.judge(&case), &claim.blamed[..]), (Ruling::Confirmed, &[1000][..]));
    assert_eq!(
        Claim { blamed: vec![1000, 20_000], ..claim }.judge(&case),
        Ruling::Innocent(20_000)
    );
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_judge_wants_each_fault_that_a_harm_needs() {
    let case = sentinel_case(&[(1000, "do.kill = 'n2'"), (2000, "do.kill = 'n1'")]);
    let claim = claim(&case, "no_recovery");
    assert_eq!(claim.blamed, [1000, 2000]);
    assert_eq!(Claim { blamed: vec![2000], ..claim }.judge(&case), Ruling::Unnamed(1000));
}

#[test]
#[ignore = "slow: .ci/run long"]
fn of_two_faults_that_each_suffice_the_first_is_blamed() {
    let case = sentinel_case(&[(1000, "do.kill = 'n1'"), (1001, "do.cut.from = 'n1'")]);
    let claim = claim(&case, "downtime_ms");
    assert_eq!((claim.judge(&case), &claim.blamed[..]), (Ruling::Confirmed, &[1000][..]));
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_explain_blames_the_faults_that_a_harm_needs_and_no_others() {
    let judge = |number: u64| {
        let case = Case::random(number);
        let claims = claims(&case);
        Vec::from_iter(claims.into_iter().map(|claim| (claim.judge(&case), claim, case.text())))
    };
    let first = setting("SLOTSCOPE_FIRST_STATE").unwrap_or(0);
    let count = setting("SLOTSCOPE_STATES").unwrap_or(CASES);
    let rulings: Vec<_> = (first..first + count).into_par_iter().flat_map(judge).collect();
    let count = |ruling: Ruling| rulings.iter().filter(|(it, ..)| *it == ruling).count();
    let [confirmed, unblamed, rare] =
        [Ruling::Confirmed, Ruling::NothingBlamed, Ruling::Rare].map(count);
    println!("{} harms: {confirmed} confirmed, {unblamed} unblamed, {rare} rare", rulings.len());
    for (ruling, claim, text) in &rulings {
        if !matches!(ruling, Ruling::Confirmed | Ruling::Rare) {
            println!("{ruling:?}: {claim:?}\n{text}");
        }
    }
    assert_eq!(confirmed + unblamed + rare, rulings.len(), "some causes are wrong");
    assert!(confirmed * 10 >= rulings.len() * 9, "saying nothing is no way to pass");
}

/// Returns a field of `reruns.harm`, from the figures that `run` has always had.
fn harm(report: &Value, field: &str) -> f64 {
    let end_ms = number(&report["end_ms"]);
    let length = |span: &Value| span["to_ms"].as_f64().unwrap_or(end_ms) - number(&span["from_ms"]);
    let outages = list(&report["service"]["outages"]);
    match field {
        "no_recovery" => outages.iter().filter(|it| it["to_ms"].is_null()).count() as f64,
        "lost_keys" => list(&report["lost_data"]).iter().map(|it| number(&it["keys"])).sum(),
        "lost_writes" => number(&report["writes"]["lost"]),
        "downtime_ms" => outages.iter().map(length).sum(),
        "stuck_client_ms" => number(&report["writes"]["clients"]["web"]["longest_gap_ms"]),
        "out_of_sync_ms" => {
            list(&report["replication"]["gaps"]).iter().map(length).fold(0.0, f64::max)
        }
        // All masters have the same share of the slots.
        "slots" => causes(report).map(length).sum::<f64>() / harm(report, "downtime_ms").max(1.0),
        _ => panic!("unknown harm {field}"),
    }
}

/// Returns the number of changes that `explain` lists, and those that fail.
fn judge_changes(case: &Case) -> (usize, Vec<String>) {
    let explanation = json("explain", case, &["--no-plan".into()]);
    let helps = list(&explanation["reruns"]["helps"]);
    let mut unchanged = Vec::new();
    let mut failures = Vec::new();
    for help in helps {
        if unchanged.is_empty() {
            unchanged.extend(SEEDS_FOR_CHANGES.map(|seed| run(case, seed, &[])));
        }
        let settings: Vec<String> = serde_json::from_value(help["set"].clone()).expect("texts");
        let field = help["reduces"].as_str().expect("a name");
        let mut balance = 0;
        for (seed, before) in SEEDS_FOR_CHANGES.zip(&unchanged) {
            let after = harm(&run(case, seed, &settings), field);
            balance += harm(before, field).total_cmp(&after) as i32;
        }
        if balance <= 0 {
            failures.push(format!("no gain with other seeds: {help}\n{}", case.text()));
        }
        let repeated = run(case, 1, &settings);
        let is_same = match field {
            "lost_writes" => repeated["writes"]["lost"] == help["harm"][field],
            "no_recovery" | "downtime_ms" => {
                repeated["service"]["downtime_ms"] == help["harm"]["downtime_ms"]
            }
            _ => true,
        };
        if !is_same {
            failures.push(format!("`--set` gives another figure: {help}\n{}", case.text()));
        }
    }
    (helps.len(), failures)
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_every_change_that_would_have_helped_helps_with_other_seeds() {
    let judge = |number| judge_changes(&Case::random(number));
    let (counts, failures): (Vec<_>, Vec<_>) = (0..CASES).into_par_iter().map(judge).unzip();
    let changes: usize = counts.iter().sum();
    let failures = failures.concat();
    println!("{changes} changes, of which {} fail", failures.len());
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    assert!(changes as u64 >= CASES / 2, "saying nothing is no way to pass");
}
