//! Judges the causes and the remedies of reports by experiment. It changes the scenario's file as a
//! user would, and runs it with seeds that no report has used. Of those runs, it reads only the
//! figures, and none of the blame.

#![allow(clippy::disallowed_types)] // the JSON has floats

mod prices;
mod random;

use std::io::Write as _;
use std::ops::Range;
use std::process::{Command, Stdio};

use rayon::prelude::*;
use serde_json::Value;

use crate::support::program::optimised;
use random::{Case, Step};

const CASES: u64 = 300;
const SEEDS_FOR_CAUSES: Range<u64> = 1000..1008;
const SEEDS_FOR_CHANGES: Range<u64> = 1000..1016;
/// Smaller harms vanish in the noise of the seeds.
const MIN_OUTAGE_MS: f64 = 500.0;
const MIN_LOST_WRITES: f64 = 5.0;
/// With another seed, the same thing happens up to this much earlier.
const JITTER_MS: f64 = 1500.0;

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
    let mut options = vec![format!("--seed={seed}")];
    options.extend(settings.iter().map(|setting| format!("--set={setting}")));
    json("run", case, &options)
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or_else(|| panic!("{value} is no number"))
}

/// Returns the end of a span. That of a span that is not over lies far in the future.
fn end_ms(span: &Value) -> f64 {
    span["to_ms"].as_f64().unwrap_or(1e9)
}

fn causes(report: &Value) -> impl Iterator<Item = &Value> {
    list(&report["service"]["outages"]).iter().flat_map(|outage| list(&outage["causes"]))
}

/// A report says that these steps have caused a harm.
#[derive(Clone, Debug)]
struct Claim {
    harm: Harm,
    amount: f64,
    /// Later steps cannot be its cause.
    until_ms: f64,
    blamed: Vec<u64>,
}

#[derive(Clone, Debug)]
enum Harm {
    /// The slots of this master were down at this time, in an outage that began at `began_ms`.
    Outage { master: Value, time: Range<f64>, began_ms: f64 },
    /// Lost writes that these nodes have acknowledged, the last of them at this time or later.
    Loss { acked_by: Vec<Value>, since_ms: f64 },
}

impl Harm {
    /// Returns how much of it another run has.
    fn amount_in(&self, report: &Value) -> f64 {
        let mut sum = 0.0;
        match self {
            Harm::Outage { master, time, .. } => {
                for cause in causes(report).filter(|cause| cause["master"] == *master) {
                    let from = number(&cause["from_ms"]).max(time.start);
                    sum += (end_ms(cause).min(time.end) - from).max(0.0);
                }
            }
            Harm::Loss { acked_by, since_ms } => {
                for loss in list(&report["losses"]) {
                    let is_earlier = number(&loss["last_ack_ms"]) < *since_ms;
                    if !is_earlier && list(&loss["acked_by"]).iter().any(|it| acked_by.contains(it))
                    {
                        sum += number(&loss["writes"]);
                    }
                }
            }
        }
        sum
    }
}

#[derive(Debug, PartialEq)]
enum Ruling {
    Confirmed,
    NothingBlamed,
    /// The harm hardly occurs with other seeds.
    Rare,
    /// The harm stays without the blamed steps.
    NotTheCause,
    /// This step makes no difference, with or without any of the other blamed ones.
    Innocent(u64),
}

/// Returns how early the last of these writes can be acknowledged with another seed. Writes from
/// before a restart of their node are a different loss.
fn earliest_last_ack_ms(report: &Value, loss: &Value) -> f64 {
    let last_ack_ms = number(&loss["last_ack_ms"]);
    let mut earliest_ms = last_ack_ms - JITTER_MS;
    for cause in causes(report) {
        let is_same_node = list(&loss["acked_by"]).contains(&cause["master"]);
        if is_same_node && cause["reason"] == "down" && end_ms(cause) < last_ack_ms {
            earliest_ms = earliest_ms.max(end_ms(cause));
        }
    }
    earliest_ms
}

fn claims(report: &Value) -> Vec<Claim> {
    let blamed = |harm: &Value| {
        let faults = list(&harm["faults"]).iter();
        let mut steps = Vec::from_iter(faults.map(|fault| number(&fault["step_at_ms"]) as u64));
        steps.sort_unstable();
        steps.dedup();
        steps
    };
    let mut claims = Vec::new();
    for outage in list(&report["service"]["outages"]) {
        let mut causes = Vec::from_iter(list(&outage["causes"]));
        // Of an outage for which nothing is blamed, one cause remains, to be counted as such.
        let longest =
            causes.iter().copied().max_by_key(|it| (end_ms(it) - number(&it["from_ms"])) as u64);
        causes.retain(|cause| !blamed(cause).is_empty());
        for cause in if causes.is_empty() { Vec::from_iter(longest) } else { causes } {
            let time = number(&cause["from_ms"])..end_ms(cause).min(number(&report["end_ms"]));
            let amount = time.end - time.start;
            let until_ms = time.end;
            if amount >= MIN_OUTAGE_MS {
                let began_ms = number(&outage["from_ms"]);
                let harm = Harm::Outage { master: cause["master"].clone(), time, began_ms };
                claims.push(Claim { harm, amount, until_ms, blamed: blamed(cause) });
            }
        }
    }
    for loss in list(&report["losses"]) {
        let amount = number(&loss["writes"]);
        if amount >= MIN_LOST_WRITES {
            let until_ms = number(&loss["at_ms"]);
            let acked_by = list(&loss["acked_by"]).to_vec();
            let harm = Harm::Loss { acked_by, since_ms: earliest_last_ack_ms(report, loss) };
            claims.push(Claim { harm, amount, until_ms, blamed: blamed(loss) });
        }
    }
    claims
}

impl Claim {
    /// Returns the mean of a harm without some steps.
    fn without(&self, harm: &Harm, case: &Case, undone: &[u64]) -> f64 {
        let mut case = case.clone();
        case.steps.retain(|it| it.at_ms as f64 <= self.until_ms && !undone.contains(&it.at_ms));
        let end = [format!("end={}ms", (self.until_ms as u64).min(40_000) + 15_000)];
        let sum: f64 = SEEDS_FOR_CAUSES.map(|it| harm.amount_in(&run(&case, it, &end))).sum();
        sum / SEEDS_FOR_CAUSES.count() as f64
    }

    fn judge(&self, case: &Case) -> Ruling {
        if self.blamed.is_empty() {
            return Ruling::NothingBlamed;
        }
        let with_all = self.without(&self.harm, case, &[]);
        if with_all < self.amount / 4.0 {
            return Ruling::Rare;
        }
        let margin = self.amount.min(with_all) / 10.0;
        if self.without(&self.harm, case, &self.blamed) >= with_all - margin {
            return Ruling::NotTheCause;
        }
        if self.blamed.len() > 1
            && let Some(&step) = self.blamed.iter().find(|&&it| !self.matters(case, it, margin))
        {
            return Ruling::Innocent(step);
        }
        Ruling::Confirmed
    }

    /// Returns whether a step makes a difference, with or without any of the other blamed ones.
    fn matters(&self, case: &Case, step: u64, margin: f64) -> bool {
        // Alone, a fault may do its harm earlier, or cause only the start of a long outage.
        let (harm, margin) = match self.harm.clone() {
            Harm::Loss { acked_by, .. } => (Harm::Loss { acked_by, since_ms: 0.0 }, margin),
            Harm::Outage { master, time, began_ms } => {
                let harm = Harm::Outage { master, time: began_ms..time.end, began_ms };
                (harm, margin.min(MIN_OUTAGE_MS))
            }
        };
        let others = Vec::from_iter(self.blamed.iter().copied().filter(|&it| it != step));
        let mut backgrounds = vec![Vec::new(), others.clone()];
        backgrounds.extend(others.iter().map(|&other| vec![other]));
        backgrounds.iter().any(|undone| {
            let also_step = [&undone[..], &[step]].concat();
            self.without(&harm, case, &also_step) < self.without(&harm, case, undone) - margin
        })
    }
}

fn sentinel_case(steps: &[(u64, &str)]) -> Case {
    let deployment = r#"
        title = "t"
        [replication]
        replicas = 1
        config.repl-diskless-sync-delay = 0
        [sentinel]
        down-after-milliseconds = 1000
        [[client]]
        kind = "app"
        rate = 5
    "#;
    let steps = steps.iter().map(|&(at_ms, keys)| Step { at_ms, keys: keys.into() }).collect();
    Case { deployment: deployment.into(), steps }
}

#[test]
fn the_judge_rejects_a_fault_that_came_after_the_loss() {
    let case = sentinel_case(&[
        (1000, "do.command = { node = 's1', run = 'SENTINEL FAILOVER mymaster' }"),
        (20_000, "do.kill = 'n1'"),
    ]);
    let claim = claims(&run(&case, 1, &[])).remove(0);
    assert!(matches!(claim.harm, Harm::Loss { .. }) && claim.blamed == [1000], "{claim:?}");
    assert_eq!(claim.judge(&case), Ruling::Confirmed);
    assert_eq!(Claim { blamed: vec![20_000], ..claim }.judge(&case), Ruling::NotTheCause);
}

/// Without the kill, n1 comes back empty and wipes n2, which loses the writes before the restart.
/// With the kill, n2 keeps those, and the writes after the restart are lost.
#[test]
fn the_judge_tells_the_writes_before_a_restart_from_those_after_it() {
    let deployment = r#"
        title = "t"
        [replication]
        replicas = 1
        config.save = ""
        [sentinel]
        down-after-milliseconds = 2000
        [[client]]
        kind = "app"
        rate = 30
    "#;
    let restart = Step { at_ms: 2000, keys: "do.kill = 'n1'\nfor = '500ms'".into() };
    let kill = Step { at_ms: 3000, keys: "do.kill = 'n1'".into() };
    let case = Case { deployment: deployment.into(), steps: vec![restart, kill] };
    let claim = claims(&run(&case, 1, &[])).pop().expect("a claim");
    assert!(matches!(claim.harm, Harm::Loss { .. }) && claim.blamed == [3000], "{claim:?}");
    assert_eq!(claim.judge(&case), Ruling::Confirmed);
}

#[test]
fn the_judge_wants_both_of_two_faults_that_each_suffice() {
    let case = sentinel_case(&[(1000, "do.kill = 'n1'"), (1001, "do.pause = 'n1'")]);
    let claim = claims(&run(&case, 1, &[])).remove(0);
    assert_eq!(claim.blamed, [1000, 1001]);
    assert_eq!(Claim { blamed: vec![1000], ..claim }.judge(&case), Ruling::NotTheCause);
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_undoing_what_a_report_blames_makes_the_harm_smaller() {
    let judge = |number: u64| {
        let case = Case::random(number);
        let claims = claims(&run(&case, 1, &[]));
        Vec::from_iter(claims.into_iter().map(|claim| (claim.judge(&case), claim, case.text())))
    };
    let rulings: Vec<_> = (0..CASES).into_par_iter().flat_map(judge).collect();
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
    let length = |span: &Value| end_ms(span) - number(&span["from_ms"]);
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
