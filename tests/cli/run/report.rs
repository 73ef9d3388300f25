//! The report of `run`: its verdict, its story and its options.

use crate::support::program::{Output, output, program};

const CLUSTER: &str =
    "[cluster]\nform = \"nodes.conf\"\nconfig = { cluster-node-timeout = 1000 }\n";
const APP: &str = "[[client]]\nkind = \"app\"\nname = \"shop\"\nrate = 20\n";
const KILL: &str = "[[step]]\nat = \"1s\"\ndo.kill = \"n1\"\n";

/// Runs a scenario with these tables on a screen of 80 columns.
fn run(tables: &[&str], args: &[&str]) -> Output {
    let folder = tempfile::tempdir().expect("a folder");
    let text = format!("title = \"T\"\nend = \"8s\"\n{}", tables.concat());
    std::fs::write(folder.path().join("s.toml"), text).expect("written");
    output(program(["run", "s.toml"]).args(args).current_dir(folder.path()).env("COLUMNS", "80"))
}

#[test]
fn the_verdict_names_the_successor_and_the_outage_that_json_has() {
    let report = run(&[CLUSTER, APP, KILL], &[]);
    let json = run(&[CLUSTER, APP, KILL], &["--format", "json"]).out;
    let json: serde_json::Value = serde_json::from_str(&json).expect("JSON");
    let ms = json["service"]["outage_ms"].as_f64().expect("an outage");
    let verdict =
        format!("n4 replaced n1. Outage: {:.2} s. No acknowledged write was lost.", ms / 1000.0);
    let top: Vec<&str> = report.out.lines().take(3).collect();
    assert_eq!(top, ["T (Redis 7.0, seed 1)", "", &verdict]);
    report.has(&["1 s  n1 is killed", "ok: no invariant violated", "slotscope explain s.toml\n"]);
    assert_eq!(run(&[CLUSTER, APP, KILL], &["-q"]).out, verdict + "\n");
}

#[test]
fn every_run_ends_with_a_verdict() {
    let calm = run(&[CLUSTER], &[]);
    calm.has(&["At the end, clients can write, the replicas follow, and all agree.\n"]);
    let degraded = run(&[CLUSTER, KILL], &[]);
    degraded.has(&["At the end, clients can write. Still, n1 is down.\n"]);
    degraded.lacks(&["rehearsed plan"]);

    let outage = [CLUSTER, "[[step]]\nat = \"1s\"\ndo.pause = [\"n1\", \"n2\"]\n"];
    run(&outage, &["-q"]).has(&["Outage: 7 s, and not over.", "clients cannot write."]);
    let report = run(&outage, &[]);
    report.has(&[
        "n1 and n2 are frozen",
        "1 of 3 masters with slots can vote",
        "A rehearsed plan: slotscope explain s.toml\n",
    ]);
    run(&outage, &["-v"]).has(&["too few nodes agree that the master has failed (n3 says `"]);
    report.lacks(&["have not been replaced", "Left alone", "too few nodes agree"]);
    assert_eq!(report.code, Some(0));
}

#[test]
fn a_failed_expectation_is_in_the_verdict_and_json_keeps_its_stored_text() {
    let expects = "[[step]]\nat = \"2s\"\nexpect.writes = { client = \"shop\", lost = \">= 5\" }\n";
    let tables = [CLUSTER, APP, expects];
    let quiet = run(&tables, &["-q"]);
    assert!(quiet.out.starts_with("FAILED: 1 expectation not met.\n"), "{}", quiet.out);
    assert_eq!(quiet.code, Some(1));
    run(&tables, &[]).has(&["FAILED at 2 s: expected that shop has at least 5 lost writes, but"]);
    run(&tables, &["--lang", "zh"]).has(&["预期 shop 有至少 5 次丢失的写入"]);
    run(&tables, &["--lang", "zh", "--format", "json"])
        .has(&["\"writes of shop: lost at least 5\"", "\"0 lost\""]);
}

#[test]
fn an_invariant_that_should_have_been_violated_fails_the_run() {
    let report = run(&["breaks = [\"one-vote-per-epoch\"]\n", CLUSTER], &[]);
    report.has(&[
        "FAILED: 1 invariant in `breaks` not violated.",
        "one-vote-per-epoch held, but the scenario",
    ]);
    assert_eq!(report.code, Some(1));
}

#[test]
fn only_verbose_says_that_lasting_recovery_was_not_checked() {
    run(&[CLUSTER, KILL], &[]).has(&["ok: no invariant violated\n"]);
    run(&[CLUSTER, KILL], &["-v"]).has(&["(not checked: lasting recovery)"]);
}

#[test]
fn latency_has_a_p99_only_with_enough_requests() {
    run(&[CLUSTER, APP], &[]).has(&["Latency: median", "p99"]);
    let few = run(&[CLUSTER, APP], &["--set", "end=2s"]);
    few.has(&["Latency: median", "max"]);
    few.lacks(&["p99"]);
}

#[test]
fn many_steps_clients_and_failures_fit_one_screen() {
    let step = |i: u32| {
        format!(
            "[[step]]\nat = \"{}ms\"\ndo.command = {{ node = \"n2\", run = \"PING\" }}\n\
             expect.role.n2 = \"replica\"\n",
            100 * i
        )
    };
    let steps: String = (11..50).map(step).collect();
    let report = run(&[CLUSTER, APP, "count = 30\n", KILL, &steps], &[]);
    report.has(&[
        "n1 is killed",
        "`PONG` (39 times, until 4.90 s)",
        "all 30",
        "other checks failed too",
    ]);
    assert!(report.out.lines().count() <= 24, "{}", report.out);
}

#[test]
fn the_report_grows_rather_than_lose_its_faults_and_commands() {
    let mut steps = KILL.to_string();
    for action in [
        "slow = { from = 'n2', extra = '5ms' }\nfor = '1s'",
        "pause = 'n5'\nfor = '100ms'",
        "cut = { from = 'n5', to = 'n6' }\nfor = '200ms'",
        "command = { node = 'n2', run = 'PING' }",
    ] {
        steps += &format!("[[step]]\nat = '6s'\ndo.{action}\n");
    }
    let unmet = "[[step]]\nat = '7s'\nexpect.role = { n2 = 'replica', n3 = 'replica' }\n";
    let report = run(&[CLUSTER, APP, "count = 4\n", &steps, unmet], &[]);
    report.has(&[
        "n1 is killed",
        "n4 wins the election",
        "links of n2 get a delay",
        "a delay on links of n2 ends",
        "n5 is paused",
        "n5 resumes",
        "a partition separates",
        "can reach",
        "`PING`",
        "\nsucceeded ",
    ]);
    assert!(report.out.lines().count() > 24, "{}", report.out);
}

#[test]
fn a_flood_of_distinct_commands_is_counted() {
    let step =
        |i| format!("[[step]]\nat = '5s'\ndo.command = {{ node = 'n2', run = 'ECHO {i}' }}\n");
    let steps: String = (0..40).map(step).collect();
    let last = "[[step]]\nat = '7s'\ndo.pause = 'n5'\n";
    run(&[CLUSTER, KILL, &steps, last], &[]).has(&["n5 is paused", "and 29 more commands"]);
}

#[test]
fn a_sigterm_is_shown_if_the_process_does_not_exit() {
    let stop = "[[step]]\nat = '2s'\ndo.stop = 'n4'\n";
    run(&[CLUSTER, stop], &[]).lacks(&["SIGTERM"]);
    let pause = "[[step]]\nat = '1s'\ndo.pause = 'n4'\n";
    run(&[CLUSTER, pause, stop], &[]).has(&["2 s  n4 is sent SIGTERM"]);
}

#[test]
fn names_the_sides_of_a_partition() {
    let cut =
        |how: &str| run(&[CLUSTER, &format!("[[step]]\nat = \"1s\"\ndo.cut = {{ {how} }}\n")], &[]);
    cut("from = [\"n4\", \"n5\"], to = \"n6\"").has(&["a partition separates n6 from n4 and n5"]);
    cut("from = \"n6\", to = \"n4\", one-way = true").has(&["packets from n6 to n4 are dropped"]);
}

#[test]
fn narration_without_a_translation_is_left_to_verbose() {
    let translated = "[[step]]\nat = \"1s\"\nsay.en = \"All is well.\"\nsay.zh = \"一切正常。\"\n";
    run(&[CLUSTER, translated], &["--lang", "zh"]).has(&["一切正常。"]);
    let english = "[[step]]\nat = \"1s\"\nsay = \"All is well.\"\n";
    run(&[CLUSTER, english], &["--lang", "zh"]).lacks(&["All is well."]);
    run(&[CLUSTER, english], &["--lang", "zh", "-v"]).has(&["All is well."]);
}

#[test]
fn settings_change_the_run_and_the_next_command() {
    let options = ["--set", "cluster-node-timeout=60s", "--version", "valkey-9.1", "--seed", "3"];
    run(&[CLUSTER, KILL], &options).has(&[
        "T (Valkey 9.1, seed 3)",
        "n1 failed and was not replaced.",
        "explain s.toml --set 'cluster-node-timeout=60s' --version valkey-9.1 --seed 3\n",
    ]);
}

#[test]
fn long_times_have_hours() {
    let alone = "[replication]\nreplicas = 0\n";
    for (end, outage) in [
        ("3600s", "59 min 59 s"),
        ("3601s", "1 h"),
        ("3661s", "1 h 1 min"),
        ("176075s", "48 h 54 min 34 s"),
    ] {
        run(&[alone, KILL], &["--set", &format!("end={end}")])
            .has(&[&format!("Outage: {outage},")]);
    }
}
