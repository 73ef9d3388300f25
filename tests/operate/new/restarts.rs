//! The restart policies of compose files.

use std::fs;

use engine::base::Dur;
use engine::world::plan::Action;

use super::{assert_rejected, printed, run_in, run_with};
use crate::support::program::Output;

const ALWAYS: &str =
    include_str!("../../fixtures/inputs/new/projects/wipe-restart-always/compose.yaml");
const CLUSTER: &str =
    include_str!("../../fixtures/inputs/new/projects/wipe-cluster-restart/compose.yaml");
const NO_LOSS: &str = "No acknowledged write was lost";
const WIPE: &str = "acknowledged writes were lost";

fn from(compose: &str) -> Output {
    run_with(&[("compose.yaml", compose)], "new --from compose.yaml")
}

/// Gives the master these keys in place of its `restart`.
fn with_keys(keys: &str) -> String {
    ALWAYS.replace("restart: always", keys)
}

/// Returns the nodes that start again after a kill, each with its delay.
fn restarted(compose: &str) -> Vec<(String, Dur)> {
    let mut nodes = Vec::new();
    for step in &printed(&from(compose)).plan.steps {
        if let (Action::Start { node, .. }, Some(trigger)) = (&step.action, &step.trigger) {
            nodes.push((node.clone(), trigger.by));
        }
    }
    nodes
}

/// Translates a file, and runs a command on the scenario `s.toml`.
fn answer(compose: &str, command: &str) -> Output {
    let dir = tempfile::tempdir().expect("a folder");
    fs::write(dir.path().join("s.toml"), from(compose).out).expect("written");
    run_in(dir.path(), command)
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_killed_master_comes_back_when_its_policy_says() {
    const SWARM: &str = "placement: { constraints: [node.role == worker] }";
    let at_once = Some(Dur::ms(500));
    for (keys, delay) in [
        ("restart: always", at_once),
        ("restart: unless-stopped", at_once),
        ("restart: on-failure", at_once),
        ("restart: on-failure:3", at_once),
        ("restart: ${NOT_SET_HERE}", at_once),
        ("restart: no", None),
        ("restart: 'no'", None),
        ("init: true", None),
        ("deploy: { restart_policy: { max_attempts: 3 } }", at_once),
        ("restart: always\n    deploy: { restart_policy: { condition: none } }", None),
        ("deploy: { restart_policy: { condition: any, delay: 30s } }", at_once),
        (
            &format!("deploy: {{ {SWARM}, restart_policy: {{ delay: 1m30s }} }}"),
            Some(Dur::secs(90)),
        ),
        (&format!("deploy: {{ {SWARM}, restart_policy: {{ condition: none }} }}"), None),
        (&format!("deploy: {{ {SWARM} }}"), Some(Dur::secs(5))),
    ] {
        let expected = Vec::from_iter(delay.map(|delay| ("n1".to_string(), delay)));
        assert_eq!(restarted(&with_keys(keys)), expected, "{keys}");
    }
}

#[test]
fn says_what_it_cannot_follow_in_a_policy() {
    let invalid = from(&with_keys("restart: yes"));
    assert_rejected(&invalid, &["redis-master, because `yes` is not a restart policy"]);
    let with_delay =
        |delay| with_keys(&format!("deploy: {{ restart_policy: {{ delay: {delay} }} }}"));
    from(&with_delay("30s")).has(&["`docker compose` ignores `restart_policy.delay`"]);
    from(&with_delay("30")).has(&["`30` is not a valid value of `delay`"]);
}

#[test]
fn each_service_has_its_own_policy() {
    let compose = CLUSTER.replace("node-2: *node", "node-2: { <<: *node, restart: 'no' }");
    let names = Vec::from_iter(restarted(&compose).into_iter().map(|(name, _)| name));
    assert_eq!(names, ["n1", "n3", "n4", "n5", "n6"]);
}

#[test]
fn docker_does_not_restart_one_of_the_servers_in_a_container_but_supervisord_does() {
    let compose = "
services:
  all:
    image: redis:8.8
    restart: always
    command: sh -c 'redis-server & redis-server --port 6380 --replicaof localhost 6379 & wait'
";
    assert_eq!(restarted(compose), []);
    assert_eq!(restarted("services: { all: { image: grokzen/redis-cluster } }").len(), 6);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn the_standard_kill_keeps_the_policy_and_other_faults_do_without_it() {
    for compose in [ALWAYS, CLUSTER] {
        for command in ["run s.toml -q", "run s.toml -q --set fault=kill --seed 2"] {
            let run = answer(compose, command);
            assert_eq!(run.code, Some(0), "{}", run.text());
            run.has(&[WIPE]);
            run.lacks(&[NO_LOSS, "replaced"]);
        }
    }
    let run = answer(ALWAYS, "run s.toml -q --set fault=power-loss");
    assert_eq!(run.code, Some(0), "{}", run.text());
    run.has(&["replaced n1"]);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_review_of_two_files_that_differ_only_in_their_policy_shows_the_wipe() {
    let dir = tempfile::tempdir().expect("a folder");
    for (name, compose) in [("never.toml", &*with_keys("restart: no")), ("always.toml", ALWAYS)] {
        let mut file: toml::Table = from(compose).out.parse().expect("a scenario");
        file["step"].as_array_mut().expect("steps").retain(|step| step.get("at").is_none());
        fs::write(dir.path().join(name), file.to_string()).expect("written");
    }
    let review = run_in(dir.path(), "lab never.toml always.toml --trials 1 --format rows");
    let wipes = |scenario: &str| {
        let mut rows = review.out.lines().flat_map(serde_json::from_str::<serde_json::Value>);
        let row = rows.find(|row| row["scenario"] == scenario && row["fault"] == "kill");
        row.unwrap_or_else(|| panic!("no kill: {}", review.text()))["n_writes_lost"] != 0
    };
    assert_eq!((wipes("never"), wipes("always")), (false, true));
}

#[test]
fn a_restart_does_not_hide_that_the_master_cannot_be_replaced() {
    let compose = ALWAYS.replace("--save \"\"", "--appendonly yes").replace("6379 2", "6379 4");
    let run = answer(&compose, "run s.toml");
    assert_eq!(run.code, Some(1), "{}", run.text());
    run.has(&["needs 4 sentinels"]);
}
