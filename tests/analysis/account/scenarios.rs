//! The scenarios in which the account is judged. The random ones have reshards, lag and several
//! clients.

use std::path::Path;

use engine::base::Rng;
use slotscope::scenario::{self, Scenario};

use crate::support::random::{Case, Step};
use testkit::sweep;

const RANDOM_CASES: u64 = 300;
const APPS: [&str; 5] = [
    "kind = 'app'\nrate = 60\nkeys = 3000\nlibrary = 'lettuce-adaptive'",
    "kind = 'app'\nrate = 40\nkeys = 30\nlibrary = 'jedis'\nin-flight = 10",
    "kind = 'app'\nworkers = 3\nthink = '50ms'\nlibrary = 'redis-py'\ntimeout = '1s'",
    "kind = 'app'\nrate = 80\nreads = 50\nread-from = 'replica'\nlibrary = 'go-redis'",
    "kind = 'writer'\nnode = 'n1'\nrate = 20",
];
const SENTINEL_WRITER: &str = "kind = 'sentinel-writer'\nlibrary = 'jedis'\nrate = 30";

pub struct Subject {
    pub name: String,
    pub scenario: Scenario,
    /// `None` for a built-in scenario.
    pub text: Option<String>,
}

impl Subject {
    /// Returns every `step`th one, or all in an exhaustive run.
    pub fn built_in(step: usize) -> Vec<Subject> {
        let mut subjects = Vec::new();
        for path in sweep::every(step, library::all_paths()) {
            let scenario = scenario::load(path.as_ref()).expect("a scenario");
            subjects.push(Subject { name: library::inside(&path).into(), scenario, text: None });
        }
        subjects
    }

    pub fn random(step: usize) -> Vec<Subject> {
        numbers(step).map(|number| Subject::of_case(number, &random_case(number))).collect()
    }

    /// Returns the deployments of the random scenarios, without faults and operations.
    pub fn healthy(step: usize) -> Vec<Subject> {
        let without_steps = |number| Case { steps: Vec::new(), ..random_case(number) };
        numbers(step).map(|number| Subject::of_case(number, &without_steps(number))).collect()
    }

    fn of_case(number: u64, case: &Case) -> Subject {
        let text = case.text();
        let scenario = scenario::parse("case", &text, Path::new(""));
        let scenario = scenario.unwrap_or_else(|error| panic!("{error}\n{text}"));
        Subject { name: format!("random {number}"), scenario, text: Some(text) }
    }
}

/// Even numbers are clusters, and odd ones have sentinels, so a sample takes them in pairs.
fn numbers(step: usize) -> impl Iterator<Item = u64> {
    sweep::every(step, 0..RANDOM_CASES / 2).into_iter().flat_map(|pair| [2 * pair, 2 * pair + 1])
}

fn random_case(number: u64) -> Case {
    let mut case = Case::random(number);
    let mut rng = Rng::named(number, "account");
    let mut pick = |choices: &[&'static str]| choices[rng.below(choices.len() as u32) as usize];
    let is_cluster = case.deployment.contains("[cluster]");
    let second = pick(&APPS);
    let third = if is_cluster { pick(&APPS) } else { pick(&[SENTINEL_WRITER, APPS[3]]) };
    let lag = pick(&["0ms", "0ms", "5ms", "50ms", "400ms", "1200ms"]);
    case.deployment += &format!(
        "[[client]]\nname = 'second'\n{second}\n[[client]]\nname = 'third'\n{third}\n\
         [network]\nreplication-lag = '{lag}'\n"
    );
    let slots = pick(&["", "40", "300", "1000"]);
    if is_cluster && !slots.is_empty() {
        let route = pick(&["n1 --cluster-to n2", "n1 --cluster-to n3", "n2 --cluster-to n1"]);
        let run = format!(
            "--cluster reshard n3 --cluster-from {route} --cluster-slots {slots} --cluster-yes"
        );
        case.steps.insert(0, Step { at_ms: 900, keys: format!("do.redis-cli.run = '{run}'") });
    }
    case
}
