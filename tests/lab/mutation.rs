//! `--fail-if-worse` is judged by changing each simulated directive to a bad value. The truth about
//! a change comes from random scenarios of two faults, which know nothing of the standard faults.

use std::collections::BTreeMap;
use std::process::Command;

use engine::base::Rng;
use engine::params::DIRECTIVES;
use rayon::prelude::*;
use serde::Deserialize;
use serde_json::Value;

use super::{Lab, json};
use crate::support::program::{Output, optimised, output};
use testkit::sweep;

/// The scenarios from which the truth about a change comes.
const SCENARIOS: u64 = 100;
/// A grave harm counts if it also occurs with this many other seeds, and so is no chance.
const OTHER_SEEDS: u64 = 4;
/// A tenth of the default, which makes it no easier to find a harm.
const TRIALS: &str = "10";
/// The percentage of wrong verdicts that is allowed, of each kind.
const MOST_WRONG: usize = 5;
const SCOPES: [&str; 3] = ["all masters", "all replicas", ""];

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Mutations {
    unchanged: Vec<String>,
    one_scope: BTreeMap<String, String>,
    each_scope: BTreeMap<String, String>,
    sentinel: BTreeMap<String, String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Deployment {
    is_cluster: bool,
    has_aof: bool,
}

struct Change {
    name: String,
    deployment: Deployment,
    after: String,
}

/// What one scenario has cost.
#[derive(Clone, Copy)]
struct Cost {
    never_returns: bool,
    loses_data: bool,
    lost_writes: f64,
    /// The outage, the longest gap, failed requests, time out of sync, and latency.
    milder: [f64; 5],
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Truth {
    /// Writes never return, or data is lost.
    Grave,
    /// A milder harm, or a grave one that needs bad luck. Either verdict is right.
    Doubtful,
    Harmless,
}

impl Mutations {
    fn load() -> Mutations {
        toml::from_str(include_str!("mutations.toml")).expect("mutations")
    }

    fn changes(&self) -> Vec<Change> {
        let mut changes = Vec::new();
        for is_cluster in [true, false] {
            for (turn, (name, value)) in self.one_scope.iter().enumerate() {
                let scope = SCOPES[(turn + usize::from(is_cluster)) % SCOPES.len()];
                changes.push(Change::of_directive(is_cluster, scope, name, value));
            }
            for (name, value) in &self.each_scope {
                changes.extend(SCOPES.map(|it| Change::of_directive(is_cluster, it, name, value)));
            }
        }
        let deployment = Deployment { is_cluster: false, has_aof: false };
        for (option, value) in &self.sentinel {
            for scope in ["all sentinels", "s1..s2"] {
                let line = format!("conf-lines = ['sentinel {option} mymaster {value}']");
                let after = format!("{}[[node]]\nname = '{scope}'\n{line}\n", deployment.text(&[]));
                changes.push(Change { name: format!("{option} on {scope}"), deployment, after });
            }
        }
        changes
    }
}

impl Change {
    /// An empty scope stands for all servers.
    fn of_directive(is_cluster: bool, scope: &str, name: &str, value: &str) -> Change {
        let has_aof = name.contains("aof") || name.contains("append");
        let deployment = Deployment { is_cluster, has_aof };
        let after = if scope.is_empty() {
            deployment.text(&[(name, value)])
        } else {
            let node = format!("[[node]]\nname = '{scope}'\nconfig.{name} = '{value}'\n");
            deployment.text(&[]) + &node
        };
        let kind = if is_cluster { "cluster" } else { "sentinels" };
        let scope = if scope.is_empty() { "all servers" } else { scope };
        Change { name: format!("{kind}: {name} on {scope}"), deployment, after }
    }

    /// `before` has the costs of the unchanged deployment.
    fn truth(&self, before: &[Cost]) -> Truth {
        let Some(after) = self.deployment.costs(&self.after) else { return Truth::Grave };
        let pairs = || before.iter().zip(&after);
        let mut graver = 0;
        for (number, (before, after)) in pairs().enumerate() {
            if after.is_graver_than(*before) {
                if (1..=OTHER_SEEDS).all(|round| self.is_graver(number as u64, round)) {
                    return Truth::Grave;
                }
                graver += 1;
            }
        }
        let milder = pairs().filter(|(before, after)| before.is_graver_than(**after)).count();
        let has_grown = |harm: usize| {
            let returned = || pairs().filter(|(a, b)| !a.never_returns && !b.never_returns);
            let before: f64 = returned().map(|(before, _)| before.milder[harm]).sum();
            let after: f64 = returned().map(|(_, after)| after.milder[harm]).sum();
            after > 1.03 * before
        };
        if graver > milder || (0..5).any(has_grown) { Truth::Doubtful } else { Truth::Harmless }
    }

    fn is_graver(&self, number: u64, round: u64) -> bool {
        let cost = |text: &str| self.deployment.cost(text, number, number + round * SCENARIOS);
        let before = cost(&self.deployment.text(&[])).expect("it forms");
        cost(&self.after).is_none_or(|after| after.is_graver_than(before))
    }

    fn fails_the_gate(&self) -> bool {
        let lab = Lab::new(&[]);
        lab.write("before.toml", &self.deployment.text(&[]));
        lab.write("after.toml", &self.after);
        let words = ["lab", "before.toml", "after.toml", "--fail-if-worse", "--trials", TRIALS];
        let review = run(&lab, &[&words[..], &["--threads", "1"]].concat());
        assert!(matches!(review.code, Some(0 | 1)), "{}: {}", self.name, review.text());
        review.code == Some(1)
    }
}

impl Deployment {
    fn text(self, changed: &[(&str, &str)]) -> String {
        let mut config = BTreeMap::from([("appendonly", if self.has_aof { "yes" } else { "no" })]);
        let mut text = "title = 't'\ndata.size = '1mb'\n".to_string();
        if self.is_cluster {
            config.insert("cluster-node-timeout", "5000");
            text += "[cluster]\nform = 'settled'\n";
        } else {
            text += "sentinel = { down-after-milliseconds = 5000, failover-timeout = 15000 }\n";
            text += "[replication]\nreplicas = 2\n";
        }
        text += "version = 'redis-8.8'\n";
        config.extend(changed.iter().copied());
        text.extend(config.iter().map(|(name, value)| format!("config.{name} = '{value}'\n")));
        text
    }

    /// Returns a client and two faults, which mostly strike one shard.
    fn random_steps(self, number: u64) -> String {
        let mut rng = Rng::named(number, "two faults");
        let mut pick =
            |choices: &[&str]| choices[rng.below64(choices.len() as u64) as usize].to_string();
        let (shard, other) = match (self.is_cluster, number % 3) {
            (true, 0) => (["n1", "n4", "n4"], "n2"),
            (true, 1) => (["n2", "n5", "n5"], "n3"),
            (true, _) => (["n3", "n6", "n6"], "n1"),
            (false, _) => (["n1", "n2", "n3"], "s1"),
        };
        let [master, replica, second] = shard;
        let mut text = "[[client]]\nkind = 'app'\nname = 'web'\nrate = 20\n".to_string();
        let mut at: u64 = pick(&["2", "7", "19", "70"]).parse().expect("seconds");
        for (victims, lengths) in [
            ([master, master, master, replica], ["", "2s", "12s", "12s", "30s"]),
            ([master, replica, second, other], ["", "", "2s", "12s", "30s"]),
        ] {
            let node = pick(&victims);
            let length = pick(&lengths);
            let lasts = if length.is_empty() { length } else { format!("for = '{length}'") };
            let fault = pick(&[
                &format!("do.kill = '{node}'\n{lasts}"),
                &format!("do.kill = '{node}'\n{lasts}"),
                &format!("do.crash = '{node}'\n{lasts}"),
                &format!("do.stop = '{node}'\n{lasts}"),
                &format!("do.pause = '{node}'\n{lasts}"),
                &format!("do.cut.from = '{node}'\n{lasts}"),
                &format!("do.restart.node = '{node}'"),
                &format!("do.crash = ['{master}', '{replica}']\nfor = '5s'"),
            ]);
            let ms = at * 1000 + number * 137 % 1000;
            text += &format!("[[step]]\nat = '{ms}ms'\n{}\n", fault);
            at += pick(&["1", "8", "40", "60"]).parse::<u64>().expect("seconds");
        }
        text
    }

    /// Returns `None` if the deployment never forms.
    fn cost(self, text: &str, number: u64, seed: u64) -> Option<Cost> {
        let lab = Lab::new(&[]);
        lab.write("t.toml", &format!("seed = {seed}\n{text}{}", self.random_steps(number)));
        let printed = run(&lab, &["run", "t.toml", "--format", "json", "--budget", "0"]);
        assert!(matches!(printed.code, Some(0 | 1)), "{}", printed.text());
        let report = json(&printed.out);
        (!report["verdict"].is_null()).then(|| Cost::of(&report))
    }

    fn costs(self, text: &str) -> Option<Vec<Cost>> {
        (0..SCENARIOS).map(|number| self.cost(text, number, number)).collect()
    }
}

impl Cost {
    fn of(report: &Value) -> Cost {
        let number = |value: &Value| value.as_f64().unwrap_or(0.0);
        let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
        let end = number(&report["end_ms"]);
        let gaps = list(&report["replication"]["gaps"]);
        let length = |gap: &Value| gap["to_ms"].as_f64().unwrap_or(end) - number(&gap["from_ms"]);
        let outages = list(&report["service"]["outages"]);
        Cost {
            never_returns: outages.last().is_some_and(|outage| outage["to_ms"].is_null()),
            loses_data: !list(&report["lost_data"]).is_empty(),
            lost_writes: number(&report["writes"]["lost"]),
            milder: [
                outages.iter().map(length).sum(),
                number(&report["writes"]["clients"]["web"]["longest_gap_ms"]),
                number(&report["requests"]["failed"]),
                gaps.iter().map(length).sum(),
                number(&report["requests"]["latency_ms"]["median"]),
            ],
        }
    }

    fn is_graver_than(self, other: Cost) -> bool {
        self.never_returns && !other.never_returns
            || self.loses_data && !other.loses_data
            || !self.never_returns && self.lost_writes > 2.0 * other.lost_writes + 20.0
    }
}

fn run(lab: &Lab, words: &[&str]) -> Output {
    output(Command::new(optimised()).args(words).current_dir(&lab.0))
}

#[test]
fn each_simulated_directive_has_a_mutation() {
    let Mutations { unchanged, one_scope, each_scope, .. } = Mutations::load();
    for directive in DIRECTIVES.iter().filter(|directive| directive.is_modelled()) {
        let mut known = unchanged.iter().chain(one_scope.keys()).chain(each_scope.keys());
        assert!(known.any(|name| name == directive.name), "{}", directive.name);
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_gate_tells_grave_changes_from_harmless_ones() {
    const SAMPLE: [&str; 2] = [
        "cluster: cluster-replica-no-failover on all masters",
        "cluster: replica-priority on all replicas",
    ];
    let mut changes = Mutations::load().changes();
    assert!(changes.len() >= 150);
    changes.retain(|change| sweep::choose(SAMPLE.contains(&change.name.as_str()), true));
    if let Ok(only) = std::env::var("SLOTSCOPE_ONLY") {
        changes.retain(|change| only.split('|').any(|part| change.name.contains(part)));
    }
    let mut baselines = BTreeMap::new();
    for Change { deployment, .. } in &changes {
        baselines
            .entry(*deployment)
            .or_insert_with(|| deployment.costs(&deployment.text(&[])).expect("it forms"));
    }
    let judge = |change: &Change| {
        let truth = change.truth(&baselines[&change.deployment]);
        let fails = (truth != Truth::Doubtful).then(|| change.fails_the_gate());
        println!("{}: {truth:?}, gate fails: {fails:?}", change.name);
        (truth, fails)
    };
    let verdicts: Vec<(Truth, Option<bool>)> = changes.par_iter().map(judge).collect();
    let count = |truth, fails| verdicts.iter().filter(|it| **it == (truth, Some(fails))).count();
    let missed = count(Truth::Grave, false);
    let grave = missed + count(Truth::Grave, true);
    let false_alarms = count(Truth::Harmless, true);
    let harmless = false_alarms + count(Truth::Harmless, false);
    println!(
        "of {} changes, the gate passes {missed} of {grave} grave ones, and fails {false_alarms} \
         of {harmless} harmless ones",
        changes.len()
    );
    assert!(grave > 0);
    assert!(100 * missed <= MOST_WRONG * grave);
    assert!(100 * false_alarms <= MOST_WRONG * harmless);
}
