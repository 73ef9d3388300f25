//! Scenarios with configuration files. `run` and `explain` must agree.

mod access;
mod addresses;
mod after;
mod clients;
mod encodings;
#[cfg(target_os = "linux")]
mod interrupted;
mod large;
mod layouts;
mod memory;
mod outages;
mod replication;
mod report;
mod routines;

use crate::support::program::{Output, in_inputs, output, program};

/// Runs a scenario, which gets its title here.
fn run_text(scenario: &str, options: &str) -> Output {
    let dir = tempfile::tempdir().expect("a folder");
    std::fs::write(dir.path().join("t.toml"), format!("title = 't'\n{scenario}")).expect("a file");
    output(program(["run", "t.toml"]).args(options.split_whitespace()).current_dir(&dir))
}

fn json_of(scenario: &str, options: &str) -> serde_json::Value {
    let output = run_text(scenario, &format!("--format json {options}"));
    serde_json::from_str(&output.out).unwrap_or_else(|_| panic!("{}", output.err))
}

fn run(file: &str) -> Output {
    in_inputs("run", &["run", file, "-v"])
}

fn explain(file: &str) -> Output {
    in_inputs("run", &["explain", file, "-v", "--no-plan"])
}

fn explain_with_plan(file: &str) -> Output {
    in_inputs("run", &["explain", file, "-v"])
}

/// Returns a function that reads the log of a node.
fn logs(file: &str) -> impl Fn(&str) -> String {
    let dir = tempfile::tempdir().expect("a folder");
    let output = in_inputs("run", &["run", file, "--log", &dir.path().display().to_string()]);
    assert_eq!(output.code, Some(0), "{}{}", output.out, output.err);
    move |node| std::fs::read_to_string(dir.path().join(format!("{node}.log"))).expect("a log")
}

/// Counts the lines with a level: `.` debug, `-` verbose, `*` notice, `#` warning.
fn count_lines_with_level(log: &str, mark: &str) -> usize {
    log.lines().filter(|line| line.split(' ').nth(5) == Some(mark)).count()
}

#[test]
fn recommends_force_if_a_majority_can_vote() {
    let output = explain_with_plan("takeover-advice.toml");
    output.has(&["n3 was not replaced", "1. Run CLUSTER FAILOVER FORCE on n6"]);
    output.lacks(&["TAKEOVER"]);
    // The advice works.
    let followed = run("force-helps.toml");
    assert_eq!(followed.code, Some(0), "{}", followed.out);
}

#[test]
fn recommends_force_for_a_replica_without_automatic_failover() {
    let output = explain_with_plan("no-failover.toml");
    output.has(&["cluster-replica-no-failover is yes", "CLUSTER FAILOVER FORCE on n4"]);
    output.lacks(&["TAKEOVER", "keeps trying"]);
}

#[test]
fn recommends_takeover_without_a_majority() {
    let output = explain_with_plan("no-majority.toml");
    output.has(&[
        "1 of 3 masters with slots can vote, and an election needs 2",
        "CLUSTER FAILOVER TAKEOVER on n4",
    ]);
    output.lacks(&["FORCE"]);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_master_without_slots_has_no_vote() {
    let ran = run("empty-master-votes.toml");
    let explained = explain("empty-master-votes.toml");
    ran.has(&["move 5,462 slots from n2 to n1 in their slot tables, one by one until "]);
    explained.has(&["has no slots, so it has no vote"]);
    for output in [ran, explained] {
        output.has(&[
            "n1 was not replaced",
            "1 of 2 masters with slots can vote, and an election needs 2",
        ]);
        assert!(output.out.lines().count() < 200, "{} lines", output.out.lines().count());
    }
}

#[test]
fn logs_respect_loglevel() {
    let log = logs("loglevel.toml");
    assert_eq!(
        count_lines_with_level(&log("n1"), ".") + count_lines_with_level(&log("n1"), "-"),
        0,
        "{}",
        log("n1")
    );
    assert!(count_lines_with_level(&log("n1"), "*") > 0);

    let log = logs("loglevel-set.toml");
    assert_eq!(
        (count_lines_with_level(&log("n4"), "*"), count_lines_with_level(&log("n4"), ".")),
        (0, 0),
        "{}",
        log("n4")
    );
    assert!(count_lines_with_level(&log("n4"), "#") > 0);
    assert!(count_lines_with_level(&log("n5"), ".") > 0);
    // Only lines after CONFIG SET.
    assert!(
        count_lines_with_level(&log("n6"), "*") > 0 && count_lines_with_level(&log("n6"), ".") == 0,
        "{}",
        log("n6")
    );
    assert!(!log("n6").contains("monotonic clock"));

    assert_eq!(logs("valkey.toml")("n1"), "", "loglevel nothing");
}

#[test]
fn notes_each_unsupported_valkey_directive_once() {
    let output = run("valkey.toml");
    assert_eq!(output.code, Some(0), "{}{}", output.out, output.err);
    let all = output.out.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(
        all.contains(
            "note: valkey.conf: without effect in the simulator: `io-threads`, `locale-collate`"
        ),
        "{all}"
    );
    for name in ["`io-threads`", "`rdb-version-check`", "`set-max-listpack-value`", "`log-format`"]
    {
        let files = if name == "`io-threads`" { 2 } else { 1 };
        assert_eq!(all.matches(name).count(), files, "{name} in {all}");
    }
    // The directive is supported, this value is not.
    assert!(all.contains("`cluster-replica-no-failover if-empty`"), "{all}");
    // These directives are supported.
    output.lacks(&["`repl-diskless-load`", "`primaryauth`", "`include`", "`loglevel`"]);
}

#[test]
fn asks_to_enable_cluster_mode_in_a_default_file() {
    let refused = run("cluster-off.toml");
    assert_eq!(refused.code, Some(2));
    refused.has(&["does not enable cluster mode", "config = { cluster-enabled = \"yes\" }"]);
    assert_eq!(run("cluster-on.toml").code, Some(0));
}

#[test]
fn reports_circular_includes_with_all_other_errors() {
    let output = run("circle.toml");
    assert_eq!(output.code, Some(2));
    output.has(&[
        "circle-b.conf:2",
        "circle-a.conf > circle-b.conf > circle-a.conf",
        "circle-b.conf:1",
        "maxclients",
    ]);
    output.lacks(&["are both"]);
    assert_eq!(output.err.matches("error: ").count(), 2, "{}", output.err);
}

#[test]
fn counts_sentinels_that_no_longer_exist() {
    let output = explain("gone-sentinel.toml");
    output.has(&[
        "given up: not elected in time",
        "1 of 2 votes, 2 needed",
        "1 more sentinel that s1 remembers",
        "2 votes are needed, but s1 knows 2 sentinels, and only 1 can vote",
        "s1 knows 2 sentinels, itself included, of which 1 is running and connected",
        "s1 remembers a sentinel at 127.0.0.1:26399",
        "no candidate has a majority",
    ]);
    output.lacks(&["  failover\n", "a failover is possible\n", "1 of 1"]);
}

#[test]
fn explains_a_missing_quorum() {
    let output = explain("one-sentinel-left.toml");
    output.has(&[
        "n1 failed and was not replaced.",
        "s3 knows 3 sentinels, itself included, of which 1 is running and connected. 2 must agree",
    ]);
}

#[test]
fn notes_a_sentinel_that_monitors_a_replica() {
    let note = "note: s1 monitors n2, which is a replica of n1";
    let ran = run("watches-a-replica.toml");
    assert_eq!(ran.code, Some(1), "{}", ran.out);
    for output in [ran, explain("watches-a-replica.toml")] {
        output.has(&[note]);
        output.lacks(&["needless:", "no answer for 0 ms", "a failover is possible"]);
    }
}

#[test]
fn explains_why_a_deployment_does_not_form() {
    for output in [explain("does-not-form.toml"), run("does-not-form.toml")] {
        output.has(&["did not form", "n2 follows 127.0.0.1:7999, where no node listens"]);
        output.lacks(&["No failover took place"]);
    }
}

#[test]
fn explains_why_a_master_was_not_replaced() {
    for output in [explain("ends-too-soon.toml"), run("ends-too-soon.toml")] {
        output.has(&["n1 failed and was not replaced. Outage: 10 s, and not over."]);
        output.lacks(&["No failover took place"]);
    }
    run("back-at-once.toml").has(&["No failover took place: n1 restarted at once"]);
    explain("back-at-once.toml").has(&["5 s  n1 goes down", "came back without data"]);
}

#[test]
fn explains_why_a_replica_waits() {
    explain("data-too-old.toml").has(&[
        "n4 replaced n1",
        "because its data is too old for cluster-replica-validity-factor; then n4 waits",
    ]);
}

#[test]
fn explains_a_missing_candidate() {
    let output = explain("no-candidate.toml");
    output.has(&["given up", "replica-priority 0", "no replica is ready to take over"]);
    output.lacks(&["  failover\n", "a failover is possible\n"]);
}

#[test]
fn explains_partitioned_sentinels() {
    let output = explain("sentinels-apart.toml");
    output.has(&["s2 knows 3 sentinels, itself included, of which 1 is running and connected. 2 \
                must agree"]);
}

#[test]
fn says_when_a_replica_had_the_lost_writes() {
    let (_, text) = crate::support::program::slotscope(["run", "oldest-data-wins"]);
    let line = text.lines().find(|line| line.contains("although n4 had them")).expect("a cause");
    let count = line.strip_prefix("Cause of ").and_then(|rest| rest.split(' ').next());
    let count = count.and_then(|count| count.replace(',', "").parse::<u64>().ok());
    assert!(count >= Some(1000), "{text}");
}
