//! A report leads with the worst harm in which its variants differ.

use super::compare::partition;
use super::recovery::{APP, CLUSTER, KILL, SENTINELS, json, lab, lab_in};

const LOOP: &str = "title = 't'\nend = '40s'\n[replication]\nreplicas = 1\n\
    config = { save = '', repl-diskless-sync-delay = 0 }\n[data]\nsize = '1gb'\n\
    [[client]]\nkind = 'app'\nrate = 10\nthroughput = '10mb'\n\
    [[step]]\nat = '1s'\ndo.restart.node = 'n2'\n";

fn first_line(scenario: &str, words: &str) -> String {
    let output = lab(scenario, &format!("t.toml {words}"));
    output.out.lines().next().unwrap_or_else(|| panic!("{}", output.err)).into()
}

#[test]
fn the_smallest_buffer_that_ends_a_loop_is_the_headline() {
    let sweep = "--sweep 'client-output-buffer-limit=replica 32mb 0 0,replica 512mb 0 0'";
    let line = first_line(LOOP, &format!("--trials 2 {sweep}"));
    assert!(
        line.starts_with("replica 512mb 0 0 may be better, because with replica 32mb 0 0, "),
        "{line}"
    );
    assert!(line.contains("a full synchronisation typically took ≥39 s (against 1"), "{line}");
}

#[test]
fn the_smallest_backlog_that_avoids_a_full_synchronisation_is_the_headline() {
    let cut = LOOP.replace("do.restart.node = 'n2'", "do.cut.from = 'n2'\nfor = '5s'");
    let words = "--trials 2 --set repl-timeout=3 --sweep repl-backlog-size=1mb,16mb,128mb,256mb";
    let line = first_line(&cut, words);
    assert!(line.starts_with("repl-backlog-size=128mb and 256mb may be best"), "{line}");
}

#[test]
fn stale_reads_are_the_headline_and_lesser_harms_that_no_trial_has_are_left_out() {
    let output = lab("", "replica-reads --trials 8 --sweep step.0.do.slow.extra=1ms,200ms");
    assert!(
        output.out.lines().next().is_some_and(|line| line.contains("stale")),
        "{}",
        output.text()
    );
    output.lacks(&["outage", "failover", "synchronisation"]);
}

#[test]
fn a_few_long_outages_are_not_hidden_behind_equal_medians() {
    let faults = "[[step]]\nat = '1s'\ndo.kill = ['n1', 'any replica']\nfor = '12s'\n";
    let line =
        first_line(&format!("{CLUSTER}{faults}"), "--trials 40 --sweep replicas-per-master=1,2");
    assert!(line.starts_with("replicas-per-master=2 is better"), "{line}");
    assert!(
        line.contains("of 40 trials had 14.0 s or more of downtime (against 0 of 40 trials)"),
        "{line}"
    );
}

#[test]
fn an_availability_target_becomes_a_number_of_incidents() {
    let plain = "title = 't'\n[replication]\nreplicas = 1\n";
    let line = first_line(&format!("{plain}{KILL}for = '100s'\n"), "--trials 2 --metric 99.95%");
    // 0.05% of 30 days is 1,296 s.
    assert!(line.starts_with("99.95% allows 12 such incidents in 30 days"), "{line}");
}

#[test]
fn a_variant_without_downtime_fits_any_target() {
    let plain = format!("title = 't'\n[replication]\n{KILL}for = '100s'\n");
    let line = first_line(&plain, "--trials 2 --metric 99.95% --sweep step.do.kill=n1,n2");
    assert!(line.starts_with("With kill=n1, 99.95% allows 12 such incidents"), "{line}");
    assert!(line.contains("with kill=n2, it allows any number."), "{line}");
}

#[test]
fn an_availability_takes_the_mean_and_promises_nothing_if_an_incident_does_not_end() {
    let plain =
        "title = 't'\n[replication]\nreplicas = 2\n[[step]]\nat = '1s'\ndo.kill = 'any node'\n";
    let words = "--trials 10 --seed 11 --metric 99.95%";
    let short = format!("{plain}for = '20s'\n");
    let report = json(&lab(&short, &format!("t.toml {words} --format json")).out);
    let downtime = &report["summary"]["t"]["total_downtime"];
    assert_ne!(downtime["mean"], downtime["median"]);
    let incidents = (1_296_000.0 / downtime["mean"].as_f64().expect("a mean")).floor();
    let line = first_line(&short, words);
    assert!(line.starts_with(&format!("99.95% allows {incidents} such incidents")), "{line}");

    let line = first_line(plain, words);
    assert!(line.starts_with("99.95% cannot be promised, because "), "{line}");
}

#[test]
fn the_best_value_loses_no_writes_and_then_has_the_shortest_downtime() {
    let watched = format!("{SENTINELS}{APP}{KILL}[[step]]\nat = '6s'\ndo.start-empty = 'n1'\n");
    let line = first_line(&watched, "--trials 12 --sweep down-after-milliseconds=2s,3s,9s");
    let start = "down-after-milliseconds=2s is best, because with down-after-milliseconds=9s, 12 of \
                 12 trials lost all data";
    assert!(line.starts_with(start), "{line}");
    assert!(line.contains(", and with down-after-milliseconds=3s, the typical downtime"), "{line}");
}

#[test]
fn a_few_trials_that_never_recover_lead_although_they_may_be_chance() {
    let two =
        format!("end = '6s'\n{CLUSTER}[[step]]\nat = '1s'\ndo.kill = ['n1', 'any replica']\n");
    let line = first_line(&two, "--trials 8 --seed 40 --sweep replicas-per-master=1,2");
    assert!(line.starts_with("replicas-per-master=2 may be better, because with "), "{line}");
    assert!(
        line.contains("of 8 trials did not recover before the end (against 0 of 8 trials)."),
        "{line}"
    );
    assert!(line.contains("If the difference is real, "), "{line}");
    let alone = first_line(&two, "--trials 8 --seed 40");
    assert!(alone[1..].starts_with(" of 8 trials did not recover before the end."), "{alone}");
}

#[test]
fn the_client_that_is_stuck_longest_is_named() {
    let takeover =
        "[[step]]\nat = '1s'\ndo.command = { node = 'n4', run = 'CLUSTER FAILOVER TAKEOVER' }\n";
    let scenario =
        format!("end = '20s'\n{CLUSTER}[[client]]\nkind = 'app'\nrate = 5\n{KILL}{takeover}");
    lab(&scenario, "t.toml --trials 1 --sweep client.library=go-redis-9.7,lettuce-6").has(&[
        "client.library=go-redis-9.7 may be better",
        "with client.library=lettuce-6, client1 was stuck",
    ]);
}

#[test]
fn a_gap_that_both_sides_have_is_no_difference_although_only_one_has_failed_requests() {
    let scenario = "title = 't'\nend = '9s'\n[replication]\nconfig = { repl-timeout = 2 }\n\
        [[client]]\nkind = 'app'\nrate = 20\nkeys = 5\nreads = 80\nread-from = 'replica'\n\
        [[step]]\nat = '1s'\ndo.cut = { from = 'n1', to = 'n2' }\n";
    let line = first_line(scenario, "--trials 2 --sweep replica-serve-stale-data=yes,no");
    assert!(
        line.contains("trade-off: with replica-serve-stale-data=no, 2 of 2 trials had "),
        "{line}"
    );
    assert!(line.contains("% of their requests fail or hang (against 0 of 2 trials)"), "{line}");
    assert!(line.contains("=yes, the typical number of stale reads"), "{line}");
}

#[test]
fn what_is_asked_for_comes_first_and_its_price_is_named() {
    let words = "--trials 2 --sweep client.wait=off,1 --metric longest_gap";
    let line = first_line(&partition(), words);
    assert!(line.starts_with("A possible trade-off: with client.wait=1, a client "), "{line}");
    assert!(line.contains("but with client.wait=off, 2 of 2 trials lost "), "{line}");
}

#[test]
fn the_requests_of_all_variants_share_a_time_axis_that_ends_in_calm() {
    let words = "t.toml --trials 2 --metric share_failed --sweep cluster-node-timeout=1s,9s";
    let report = lab(&format!("{CLUSTER}{APP}{KILL}"), words).out;
    let rows = |start: &str| {
        Vec::from_iter(report.lines().map(str::trim).filter(|it| it.starts_with(start)))
    };
    let axes = rows("0 s -");
    assert!(axes.len() == 2 && axes[0] == axes[1], "{report}");
    for failed in rows("failed, worst") {
        let (blocks, _) = failed.rsplit_once(' ').expect("a figure");
        assert!(blocks.ends_with("   "), "{report}");
    }
}

#[test]
fn requests_over_time_are_drawn_in_the_terminal_as_svg_and_on_the_page() {
    let dir = tempfile::tempdir().expect("a folder");
    let words = "t.toml --trials 4 --metric share_failed --svg chart.svg --html report.html";
    let output = lab_in(dir.path(), &format!("{CLUSTER}{APP}{KILL}"), words);
    output.has(&["succeeded", "failed, worst", "^kill n1"]);
    for file in ["chart.svg", "report.html"] {
        let text = std::fs::read_to_string(dir.path().join(file)).expect("it was written");
        assert!(text.contains("Requests per second") && text.contains("kill n1"), "{file}");
    }
}

#[test]
fn the_best_variants_of_a_grid_are_named_by_what_they_have_in_common() {
    let sweeps = "--sweep down-after-milliseconds=2s,6s --sweep hz=10,11";
    let line = first_line(&format!("{SENTINELS}{KILL}"), &format!("--trials 12 {sweeps}"));
    assert!(line.starts_with("down-after-milliseconds=2s is best, because "), "{line}");
}
