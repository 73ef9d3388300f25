//! Breaks deployments at random, gives each command only what an operator would have, and follows
//! the printed plan in the true world. No advice may lose more than it says, or promise a recovery
//! that does not come.
//!
//! SLOTSCOPE_STATES sets the number of broken states, and SLOTSCOPE_FIRST_STATE the first seed.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use engine::base::{Dur, Rng};
use engine::trace::HostId;
use rayon::prelude::*;
use serde::Deserialize;
use serde_json::Value;
use slotscope::scenario;

use super::shell::Shell;
use super::truth::{NODE, SENTINEL, Truth};
use crate::support::broken::{self, setting};
use crate::support::program::{optimised, output};

/// What following the advice of one command has led to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Ending {
    HealthyAtOnce,
    HealthyAfterQuestion,
    NotHealthy(String),
    /// The advice said something that turned out to be false.
    Untrue(String),
}

/// What the advice is based on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    Run,
    AllNodes,
    OneNode,
    Logs,
}

/// What the advice says that its plan achieves for certain.
#[derive(Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Promise {
    Nothing,
    #[serde(rename = "writes if slots are kept")]
    WritesIfSlotsAreKept,
    Writes,
    Health,
}

/// The number of states that the advice of one command has made healthy.
#[derive(Default)]
struct Repaired {
    at_once: usize,
    after_question: usize,
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_advice_holds_when_it_is_followed() {
    let states = setting("SLOTSCOPE_STATES").unwrap_or(12) as usize;
    let is_broken = |seed: &u64| !Truth::after(&broken::scenario(*seed)).is_healthy();
    let first = setting("SLOTSCOPE_FIRST_STATE").unwrap_or(1);
    let seeds: Vec<u64> = (first..).filter(is_broken).take(states).collect();
    let ends: Vec<_> = seeds.par_iter().map(|&seed| (seed, follow_all(seed))).collect();

    let mut counts: BTreeMap<Evidence, Repaired> = BTreeMap::new();
    let mut untrue = Vec::new();
    for (seed, ends_of_seed) in &ends {
        for (evidence, end) in ends_of_seed {
            let count = counts.entry(*evidence).or_default();
            match end {
                Ending::HealthyAtOnce => count.at_once += 1,
                Ending::HealthyAfterQuestion => count.after_question += 1,
                Ending::NotHealthy(state) => {
                    println!("seed {seed}, {evidence:?}: not healthy ({state})")
                }
                Ending::Untrue(what) => untrue.push(format!("seed {seed}, {evidence:?}: {what}")),
            }
        }
    }
    println!("{states} broken states; healthy after the first plan, or after one question:");
    for (evidence, Repaired { at_once, after_question }) in &counts {
        println!("{at_once:>5} {after_question:>5}  {evidence:?}");
    }
    assert!(untrue.is_empty(), "{}", untrue.join("\n"));
    // `explain` knows the true world. The others refuse a plan where their simulation does not fit.
    for (evidence, least_percent) in [
        (Evidence::Run, 90),
        (Evidence::AllNodes, 60),
        (Evidence::OneNode, 50),
        (Evidence::Logs, 40),
    ] {
        let healthy = counts[&evidence].at_once + counts[&evidence].after_question;
        assert!(
            healthy * 100 >= states * least_percent,
            "{evidence:?}: too few plans restore health"
        );
    }
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_advice_holds_in_rare_states() {
    let seeds = vec![
        67, 148, 236, 371, 598, 620, 696, 704, 800, 904, 914, 945, 1056, 1133, 1137, 1364, 1401,
        1402,
    ];
    let ends: Vec<_> = seeds.par_iter().map(|&seed| (seed, follow_all(seed))).collect();
    for (seed, all) in ends {
        assert!(
            !all.iter().any(|(_, end)| matches!(end, Ending::Untrue(_))),
            "seed {seed}: {all:?}"
        );
    }
}

fn follow_all(seed: u64) -> Vec<(Evidence, Ending)> {
    let folder = tempfile::tempdir().expect("a folder");
    let scenario = broken::scenario(seed);
    let text = scenario::write(&scenario).expect("it can be written");
    std::fs::write(folder.path().join("run.toml"), &text).expect("a file");
    let case = Case { folder: folder.path(), truth: Truth::after(&scenario), seed };
    let mut ends = vec![(Evidence::Run, case.with_the_run())];
    if let Some(replies) = case.one_view() {
        let all = case.with_all_views();
        ends.push((Evidence::OneNode, case.with_one_view(&replies)));
        ends.push((Evidence::Logs, case.with_the_logs(&all)));
        ends.push((Evidence::AllNodes, all));
    }
    ends
}

struct Case<'a> {
    folder: &'a Path,
    truth: Truth,
    seed: u64,
}

impl Case<'_> {
    fn slotscope(&self, arguments: &str) -> String {
        let mut command = Command::new(optimised());
        command.args(arguments.split(' ')).current_dir(self.folder).env("LC_ALL", "C.UTF-8");
        let printed = output(&mut command);
        // Nothing can be rehearsed then, so the state counts as not repaired.
        if printed.err.contains("no sentinel that has replied monitors the master") {
            return Value::Null.to_string();
        }
        assert!(matches!(printed.code, Some(0 | 1)), "seed {}: {}", self.seed, printed.text());
        printed.out
    }

    fn json(&self, arguments: &str) -> Value {
        serde_json::from_str(&self.slotscope(&format!("{arguments} --format json"))).expect("JSON")
    }

    fn what_if(&self, file: &str, replies: &str) -> Value {
        std::fs::write(self.folder.join(file), replies).expect("a file");
        let version = self.truth.world.plan.nodes[0].rules.version.name();
        let options = format!("--single --trials 1 --node-timeout 5s --version {version}");
        self.json(&format!("what-if {file} {options}"))
    }

    fn with_the_run(&self) -> Ending {
        let advice = &self.json("explain run.toml")["advice"];
        let mut truth = self.truth.clone();
        let plan = &advice["plans"][0];
        let followed = Shell::new(&mut truth).follow(&lines(&plan["script"]));
        let end = judge(advice, plan, Promise::Health, followed, &self.truth, &mut truth);
        let lost = truth.lost().saturating_sub(self.truth.lost());
        match plan["lost_writes"].as_u64() {
            Some(said) if lost > said => Ending::Untrue(format!("lost {lost} writes, not {said}")),
            _ => end,
        }
    }

    /// Returns what a random node or sentinel says about the others.
    fn one_view(&self) -> Option<String> {
        let mut truth = self.truth.clone();
        let is_cluster = truth.world.is_cluster();
        let mut nodes: Vec<HostId> = truth.world.node_hosts().collect();
        nodes.retain(|&node| truth.is_running(node) && (is_cluster || truth.is_sentinel(node)));
        let witness =
            *nodes.get(Rng::named(self.seed, "witness").below(nodes.len() as u32) as usize)?;
        let replies = self.view_of(&mut truth, witness);
        (!replies.is_empty()).then_some(replies)
    }

    fn view_of(&self, truth: &mut Truth, witness: HostId) -> String {
        let questions = if truth.world.is_cluster() { &NODE[..1] } else { &SENTINEL[..3] };
        let ask = |question: &&str| truth.reply(witness, &Vec::from_iter(question.split(' ')));
        questions.iter().map(ask).collect()
    }

    /// Asks every node, follows the plan, and does both again if the answer says so.
    fn with_all_views(&self) -> Ending {
        let mut truth = self.truth.clone();
        let answer = self.what_if("all.txt", &truth.transcript(""));
        let end = self.follow(&answer, &mut truth);
        if !matches!(end, Ending::NotHealthy(_)) {
            return end;
        }
        truth.advance(Dur::ms(answer["trouble"]["ask_again_ms"].as_u64().unwrap_or(0)));
        let again = self.what_if("again.txt", &truth.transcript(""));
        after_question(self.follow(&again, &mut truth))
    }

    /// Runs the printed question, and gives `what-if` its output together with the first text.
    fn with_one_view(&self, replies: &str) -> Ending {
        let mut truth = self.truth.clone();
        let answer = self.what_if("one.txt", replies);
        if answer["trouble"]["advice"]["plans"][0].is_object() {
            return Ending::Untrue("a plan from one view".into());
        }
        let mut text = replies.to_string();
        let question = lines(&answer["question"]["script"]);
        text += &Shell::new(&mut truth).ask(&question);
        text += &truth.transcript(&question.join(" "));
        after_question(self.follow(&self.what_if("more.txt", &text), &mut truth))
    }

    fn with_the_logs(&self, after_asking_all: &Ending) -> Ending {
        self.slotscope("run run.toml --log logs");
        if self.slotscope("ingest logs").contains("slotscope what-if redis://") {
            // What is untrue of that answer is counted there.
            let is_enough = *after_asking_all == Ending::HealthyAtOnce;
            return if is_enough {
                Ending::HealthyAfterQuestion
            } else {
                Ending::NotHealthy("asking all nodes is not enough".into())
            };
        }
        let is_healthy = self.truth.clone().wait_until(Truth::is_healthy);
        if is_healthy { Ending::HealthyAtOnce } else { Ending::NotHealthy("no advice".into()) }
    }

    /// Follows the plan of `what-if` whose condition is true.
    fn follow(&self, answer: &Value, truth: &mut Truth) -> Ending {
        truth.stop_clients();
        let before = truth.clone();
        let advice = &answer["trouble"]["advice"];
        let mut plans = advice["plans"].as_array().into_iter().flatten();
        let plan = plans.find(|plan| is_true(truth, &plan["if"])).unwrap_or(&Value::Null);
        let promise = match Option::deserialize(&answer["trouble"]["promise"]).expect("a promise") {
            Some(Promise::WritesIfSlotsAreKept) if truth.hides_given_up_slots() => Promise::Nothing,
            promise => promise.unwrap_or(Promise::Nothing),
        };
        let script = lines(&plan["script"]);
        let followed = Shell::new(truth).follow(&script);
        let end = judge(advice, plan, promise, followed, &before, truth);
        if script.is_empty() {
            let trouble = &answer["trouble"];
            let reason = format!("no plan: {} {}", trouble["differences"], trouble["facts"]);
            return if let Ending::NotHealthy(_) = end { Ending::NotHealthy(reason) } else { end };
        }
        unannounced_loss(plan, &before, truth).map_or(end, Ending::Untrue)
    }
}

/// Describes data that a plan has lost without saying so.
fn unannounced_loss(plan: &Value, before: &Truth, after: &Truth) -> Option<String> {
    let given_up = [lines(&plan["discards_data_of"]), lines(&plan["restarts_from_files"])].concat();
    if given_up.is_empty() && after.lost() > before.lost() {
        return Some(format!("lost {} writes, not 0", after.lost() - before.lost()));
    }
    let kept = after.all_keys();
    for node in before.world.node_hosts() {
        let address = before.address(node);
        let lost = before.keys(node).difference(&kept).count();
        if lost > 0 && !given_up.contains(&&*address) {
            return Some(format!("{address} lost {lost} keys"));
        }
    }
    None
}

/// Compares what the advice has promised with what has happened.
fn judge(
    advice: &Value,
    plan: &Value,
    promise: Promise,
    followed: Result<(), String>,
    before: &Truth,
    after: &mut Truth,
) -> Ending {
    let is_healthy = after.wait_until(Truth::is_healthy);
    let recovers_alone = advice["writable_by_itself_ms"].as_u64() > Some(0);
    let ends_outage = plan["writable_ms"].as_u64() > Some(0);
    if promise != Promise::Nothing
        && recovers_alone
        && !before.clone().wait_until(Truth::is_writable)
    {
        return Ending::Untrue("it does not recover by itself".into());
    }
    let state = format!("{followed:?}, {:?}", analysis::waits_for(&after.world));
    if promise != Promise::Nothing && ends_outage && !after.is_writable() {
        return Ending::Untrue(format!("clients cannot write after the plan ({state})"));
    }
    if promise == Promise::Health
        && plan["standing"] == "healthy"
        && !is_healthy
        && !after.has_unlisted_nodes()
    {
        return Ending::Untrue(format!("it is not healthy after the plan ({state})"));
    }
    after.advance(Dur::secs(5));
    if is_healthy && followed.is_ok() { Ending::HealthyAtOnce } else { Ending::NotHealthy(state) }
}

fn after_question(end: Ending) -> Ending {
    if end == Ending::HealthyAtOnce { Ending::HealthyAfterQuestion } else { end }
}

/// Returns whether an operator who looks at the hosts finds the condition of a plan to be true.
fn is_true(truth: &Truth, condition: &Value) -> bool {
    let Some(condition) = condition.as_str() else { return true };
    // Either choice of data is the operator's to make.
    let (condition, _) = condition.split_once("you keep").unwrap_or((condition, ""));
    if condition.is_empty() {
        return true;
    }
    let nodes = condition.split([' ', ',']).filter_map(|word| truth.node(word));
    let running: Vec<bool> = nodes.map(|node| truth.world.hosts[node].is_up()).collect();
    !running.is_empty() && running.contains(&true) == condition.contains("still running")
}

fn lines(array: &Value) -> Vec<&str> {
    array.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}
