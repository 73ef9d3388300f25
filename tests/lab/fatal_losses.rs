//! `what-if`, `explain` and `lab` agree on which losses a random deployment would not survive.

use std::collections::BTreeSet;
use std::process::Command;

use engine::base::Rng;
use rayon::prelude::*;
use serde_json::Value;

use super::{Lab, json, number};
use crate::support::no_mistakes;
use crate::support::program::{optimised, output};
use testkit::sweep;

const HOSTS: [&str; 4] = ["a", "b", "c", "d"];

struct Deployment {
    text: String,
    masters: usize,
    /// The host of each process.
    hosts: Vec<&'static str>,
}

impl Deployment {
    fn random(seed: u64) -> Deployment {
        let mut rng = Rng::named(seed, "fatal losses");
        let mut below = |count: usize| rng.below64(count as u64) as usize;
        let is_cluster = seed.is_multiple_of(2);
        let masters = if is_cluster { 2 + below(3) } else { 1 };
        let replicas = [0, 1, 1, 2, 2][below(5)];
        let sentinels = if is_cluster { 0 } else { 1 + below(4) };
        let mut text = "title = 't'\nend = '1s'\n".to_string();
        if is_cluster {
            text += &format!("[cluster]\nform = 'settled'\nmasters = {masters}\n");
            text +=
                &format!("replicas-per-master = {replicas}\nconfig.cluster-node-timeout = 1000\n");
        } else {
            text += &format!(
                "[sentinel]\nsentinels = {sentinels}\nquorum = {}\n",
                1 + below(sentinels)
            );
            text += "down-after-milliseconds = 1000\nfailover-timeout = 3000\n";
            text += &format!("[replication]\nreplicas = {replicas}\n");
        }
        text += ["version = 'redis-7.0'\n", "version = 'valkey-9.1'\n"][below(2)];
        if replicas > 0 && below(5) == 0 {
            text += "config.min-replicas-to-write = 1\n";
        }
        let servers = (1..=masters * (1 + replicas)).map(|number| format!("n{number}"));
        let mut hosts = Vec::new();
        for name in servers.chain((1..=sentinels).map(|number| format!("s{number}"))) {
            let host = HOSTS[below(HOSTS.len())];
            hosts.push(host);
            text += &format!("[[node]]\nname = '{name}'\nhost = '{host}'\n");
            if below(5) == 0 {
                text += match (is_cluster, name.starts_with('s')) {
                    (true, _) => "config.cluster-replica-no-failover = 'yes'\n",
                    (false, false) => "config.replica-priority = 0\n",
                    (false, true) => {
                        "conf-lines = ['sentinel down-after-milliseconds mymaster 4000']\n"
                    }
                };
            }
        }
        Deployment { text, masters, hosts }
    }

    /// Returns the hosts, in the order in which seeds take them.
    fn distinct_hosts(&self) -> Vec<&str> {
        Vec::from_iter(BTreeSet::from_iter(self.hosts.iter().copied()))
    }

    /// `what-if` lists a host with one process as that process.
    fn is_listed(&self, victim: &str) -> bool {
        let Some(host) = victim.strip_prefix("host:") else { return true };
        self.hosts.iter().filter(|it| **it == host).count() > 1
    }
}

fn ask(lab: &Lab, words: &str) -> Value {
    let mut command = Command::new(optimised());
    command.args(words.split(' ')).args(["t.toml", "--format", "json"]).current_dir(&lab.0);
    json(&output(&mut command).out)
}

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

fn fatal_by_what_if(lab: &Lab, deployment: &Deployment) -> BTreeSet<String> {
    let report = ask(lab, "what-if --single --trials 1");
    let mut fatal = BTreeSet::new();
    for case in list(&report["single"]).iter().filter(|case| case["class"] == "fatal") {
        let name = case["lost"][0]["name"].as_str().expect("a name");
        let mut masters = 0..deployment.masters;
        if case["lost"][0]["kind"] == "host" {
            fatal.insert(format!("host:{name}"));
        } else if let Some(index) = masters.find(|index| name.ends_with(&format!(":700{index}"))) {
            fatal.insert(format!("n{}", index + 1));
        }
    }
    fatal
}

fn fatal_by_explain(lab: &Lab) -> BTreeSet<String> {
    let report = ask(lab, "explain");
    let answers = list(&report["reruns"]["readiness"]);
    assert!(!answers.is_empty() && answers.iter().all(|it| it["outcome"].is_string()), "{report}");
    let fatal = answers.iter().filter(|answer| answer["outcome"] != "ready");
    fatal.map(|answer| answer["victim"].as_str().expect("a name").to_string()).collect()
}

/// Returns the victims of a standard fault after which writes are down, or new clients lost.
fn fatal_by_lab(lab: &Lab, fault: &str, victims: Vec<String>) -> BTreeSet<String> {
    let report = ask(lab, &format!("lab --set fault={fault} --trials {}", victims.len()));
    let mut fatal = BTreeSet::new();
    for (trial, victim) in list(&report["trials"]).iter().zip(victims) {
        let metrics = &trial["metrics"];
        if metrics["outage"].is_null() || metrics["no_new_clients"] == 1.0 {
            fatal.insert(victim);
        }
    }
    fatal
}

/// Returns the number of fatal losses, or else how the commands disagree.
fn compare(seed: u64) -> Result<usize, String> {
    let deployment = Deployment::random(seed);
    let lab = Lab::new(&[]);
    lab.write("t.toml", &deployment.text);
    let by_explain = fatal_by_explain(&lab);
    let masters = (1..=deployment.masters).map(|number| format!("n{number}")).collect();
    let hosts = deployment.distinct_hosts().iter().map(|host| format!("host:{host}")).collect();
    let mut by_lab = fatal_by_lab(&lab, "kill", masters);
    let fatal_masters = by_lab.len() as f64;
    by_lab.extend(fatal_by_lab(&lab, "host", hosts));
    let untouched = ask(&lab, "lab --set fault=none --trials 1");
    let unprotected = number(&untouched["trials"][0]["metrics"]["n_unprotected"]);
    let by_what_if = fatal_by_what_if(&lab, &deployment);
    let listed = by_explain.iter().filter(|victim| deployment.is_listed(victim));
    if by_lab == by_explain && listed.eq(&by_what_if) && unprotected == fatal_masters {
        return Ok(by_explain.len());
    }
    Err(format!(
        "seed {seed}: what-if {by_what_if:?}, explain {by_explain:?}, lab {by_lab:?} and \
         {unprotected} unprotected\n{}",
        deployment.text
    ))
}

#[test]
#[ignore = "slow: .ci/run long"]
fn three_commands_agree() {
    let seeds = 0..sweep::choose(6, 300_u64);
    let results: Vec<_> = seeds.into_par_iter().map(compare).collect();
    let mistakes = Vec::from_iter(results.iter().filter_map(|result| result.clone().err()));
    no_mistakes("the commands agree on which losses are fatal", &mistakes);
    let counts = Vec::from_iter(results.into_iter().flatten());
    let with_fatal = counts.iter().filter(|count| **count > 0).count();
    let all: usize = counts.iter().sum();
    println!("{with_fatal} of {} deployments have {all} fatal losses", counts.len());
    assert!(with_fatal > 0);
}
