//! Requests and replication as results, and datasets that are only declared.

#![allow(clippy::disallowed_types)] // compares figures with a tolerance

use engine::base::Dur;
use engine::trace::{HostId, Level};
use engine::world::World;
use serde_json::Value;

use super::{json_of, parse, run_text};

const MB: f64 = 1_048_576.0;
const PAIR: &str = r#"
replication.replicas = 1
replication.config.save = ""
replication.config.repl-diskless-sync-delay = 0
replication.config.enable-debug-command = "yes"
"#;
const BUSY: &str = "client = [{ kind = 'app', rate = 100, throughput = '10mb' }]";
const GIGABYTE: &str = "data = { size = '1gb', dump-rate = '200mb', load-rate = '200mb' }";
const PAUSE: &str = "step = [{ at = '1s', do.pause = 'n2', for = '5s' }]";
const EMPTIED: &str = r#"
[[step]]
at = "2s"
do.restart = { node = "n2", disk = "empty" }
"#;

fn buffer_limit(size: &str) -> String {
    format!("replication.config.client-output-buffer-limit = 'replica {size} 0 0'")
}

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or_else(|| panic!("not a number: {value}"))
}

/// Returns the cause of each synchronisation, or `partial`.
fn causes(run: &Value) -> Vec<&str> {
    let syncs = run["replication"]["syncs"].as_array().expect("synchronisations");
    syncs.iter().map(|sync| sync["cause"].as_str().unwrap_or("partial")).collect()
}

fn peak(run: &Value, field: &str) -> f64 {
    let periods = run["requests"]["periods"].as_array().expect("periods");
    periods.iter().map(|period| number(&period[field])).fold(0.0, f64::max)
}

#[track_caller]
fn assert_close(found: f64, expected: f64, tolerance: f64) {
    assert!((found / expected - 1.0).abs() <= tolerance, "{found} is not about {expected}");
}

#[test]
fn a_replica_that_does_not_read_fills_its_buffer_and_is_disconnected() {
    let with = |limit| {
        let scenario = ["end = '9s'", PAIR, &buffer_limit(limit), BUSY, PAUSE];
        json_of(&scenario, "--set repl-backlog-size=1mb")
    };
    let roomy = with("100mb");
    assert_eq!(causes(&roomy), [""; 0]);
    // The sockets hold the other 4 MiB.
    assert_close(number(&roomy["replication"]["peak_buffer_bytes"]), 46.0 * MB, 0.03);

    let tight = with("20mb");
    assert_eq!(tight["replication"]["buffer_overflows"], 1);
    assert_eq!(causes(&tight), ["backlog"]);
}

#[test]
fn lag_agrees_with_the_offsets_in_info() {
    let scenario = ["end = '8s'", PAIR, BUSY, PAUSE];
    let run = json_of(&scenario, "");
    assert_close(peak(&run, "lag_ms"), 5000.0, 0.03);

    let scenario = parse(&scenario);
    let mut world = World::new(scenario.plan, scenario.seed, Level::Headline);
    assert!(world.run_until_formed());
    let mut offset_after = |time: Dur, node: u32| {
        world.run_for(time);
        let info = world.ask(HostId(node), &["INFO", "replication"]).expect("a reply").to_raw();
        let info = String::from_utf8(info).expect("text");
        let line = info.lines().find_map(|line| line.strip_prefix("master_repl_offset:"));
        line.and_then(|offset| offset.parse::<f64>().ok()).expect("an offset")
    };
    let of_replica = offset_after(Dur::ms(999), 1);
    let of_master = offset_after(Dur::secs(5), 0);
    assert_close(peak(&run, "lag_bytes"), of_master - of_replica, 0.03);
}

#[test]
fn the_end_of_a_chain_lags_while_its_middle_is_down() {
    let kill = "step = [{ at = '1s', do.kill = 'n2', for = '5s' }]";
    let scenario = ["end = '7s'", PAIR, "replication.chain = true", BUSY, kill];
    let run = json_of(&scenario, "--set replication.replicas=2");
    let periods = run["requests"]["periods"].as_array().expect("periods");
    let at_five_seconds = &periods[49];
    assert_close(number(&at_five_seconds["lag_ms"]), 4000.0, 0.05);
    assert_close(number(&at_five_seconds["lag_bytes"]), 40.0 * MB, 0.05);
}

#[test]
fn a_replica_that_returns_lacks_the_writes_of_its_absence() {
    let kill = "step = [{ at = '1s', do.kill = 'n2', for = '5s' }]";
    let run = json_of(&["end = '30s'", PAIR, GIGABYTE, BUSY, kill], "");
    let in_sync_at = number(&run["replication"]["gaps"][0]["to_ms"]);
    assert_close(peak(&run, "lag_ms"), in_sync_at - 1000.0, 0.05);
}

#[test]
fn the_lag_behind_a_slow_link_is_its_delay() {
    let slow = r#"
        client = [{ kind = "app" }]
        step = [{ at = "0s", do.slow = { from = "n1", to = "n2", extra = "250ms" } }]
    "#;
    let run = json_of(&["end = '3s'", PAIR, slow], "");
    assert_close(peak(&run, "lag_ms"), 250.0, 0.1);
}

#[test]
fn a_replica_lags_throughout_a_full_synchronisation_on_either_channel() {
    let scenario = ["end = '20s'", PAIR, GIGABYTE, BUSY, EMPTIED];
    for channel in ["no", "yes"] {
        let run =
            json_of(&scenario, &format!("--version redis-8.0 --set repl-rdb-channel={channel}"));
        let gap = &run["replication"]["gaps"][0];
        let ms = number(&gap["to_ms"]) - number(&gap["from_ms"]);
        assert_close(peak(&run, "lag_ms"), ms, 0.05);
        assert_close(peak(&run, "lag_bytes"), ms / 1000.0 * 10.0 * MB, 0.05);
        let periods = run["requests"]["periods"].as_array().expect("periods");
        assert!(number(&periods[periods.len() - 1]["lag_ms"]) < 100.0, "{channel}");
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_declared_dataset_takes_as_long_as_a_stored_one() {
    let time_to_sync = |settings: &str, data: &str| {
        let run = json_of(&["end = '6s'", PAIR, data, EMPTIED], settings);
        let gap = &run["replication"]["gaps"][0];
        number(&gap["to_ms"]) - number(&run["replication"]["syncs"][0]["at_ms"])
    };
    let stored = r#"
        [[step]]
        at = "0s"
        do.command = { node = "n1", run = "DEBUG POPULATE 50000 k 1000" }
    "#;
    let declared = "data = { size = 50_500_000, keys = 50000 }";
    for settings in ["", "--set repl-diskless-sync=no", "--set repl-diskless-load=swapdb"] {
        let expected = time_to_sync(settings, stored);
        assert!(expected > 3.0 * time_to_sync(settings, ""), "{settings}");
        assert_close(time_to_sync(settings, declared), expected, 0.05);
    }
}

#[test]
fn the_stated_rates_determine_a_full_synchronisation() {
    let data = r#"
        [data]
        size = "1gb"
        fork-per-gb = "1s"
        dump-rate = "512mb"
        transfer-rate = "256mb"
        load-rate = "128mb"
    "#;
    let run = json_of(&["end = '30s'", PAIR, data, EMPTIED], "--set repl-diskless-sync=no");
    let gap = &run["replication"]["gaps"][0];
    assert_close(number(&gap["to_ms"]) - number(&gap["from_ms"]), 15_000.0, 0.05);
}

#[test]
fn a_small_buffer_keeps_a_replica_in_a_loop() {
    let with =
        |limit| json_of(&["end = '40s'", PAIR, &buffer_limit(limit), GIGABYTE, BUSY, EMPTIED], "");
    assert_eq!(causes(&with("128mb")), ["no history"]);
    // The first limit is reached during the transfer, the second while the replica loads.
    for limit in ["32mb", "80mb"] {
        let run = with(limit);
        assert_eq!(causes(&run)[..3], ["no history", "output buffer", "output buffer"], "{limit}");
        assert_eq!(run["replication"]["gaps"][0]["to_ms"], Value::Null, "{limit}");
    }
}

#[test]
fn the_periods_add_up_to_the_requests_and_show_when_they_failed() {
    let kill = r#"
        client = [{ kind = "app", rate = 100 }]
        step = [{ at = "2s", do.kill = "n1", for = "2s" }]
    "#;
    let run = json_of(&["end = '8s'", PAIR, kill], "");
    let requests = &run["requests"];
    let periods = requests["periods"].as_array().expect("periods");
    for field in ["succeeded", "failed"] {
        assert_eq!(
            periods.iter().map(|it| number(&it[field])).sum::<f64>(),
            number(&requests[field])
        );
    }
    assert_close(number(&requests["failed"]), 200.0, 0.1);
    let first = periods.iter().position(|period| period["failed"] != 0).expect("a failure");
    assert!(first as f64 * number(&requests["period_ms"]) >= 2000.0);
}

#[test]
fn a_replica_that_is_promoted_is_not_out_of_sync() {
    let crash = r#"
        cluster = { form = "nodes.conf", config.cluster-node-timeout = 1000 }
        step = [{ at = "1s", do.crash = "n1", for = "5s" }]
    "#;
    let run = json_of(&[crash], "");
    let gaps = run["replication"]["gaps"].as_array().expect("gaps");
    assert_eq!(Vec::from_iter(gaps.iter().map(|gap| &gap["replica"])), ["n1"]);
}

#[test]
fn a_small_size_without_a_unit_has_a_note() {
    for (size, has_note) in [("20", true), ("'20'", true), ("'20kb'", false), ("50_500_000", false)]
    {
        let notes = parse(&[PAIR, &format!("data.size = {size}")]).notes;
        assert_eq!(notes.iter().any(|note| note.contains("has no unit")), has_note, "{size}");
    }
}

/// Returns the number of full synchronisations that a new replica begins, with a small buffer.
fn syncs_of_new_replica(version: &str, settings: &str, rates: &str) -> usize {
    let data = format!("data = {{ size = '10mb', {rates} }}");
    let scenario = ["end = '20s'", PAIR, &buffer_limit("20mb"), &data, BUSY, EMPTIED];
    causes(&json_of(&scenario, &format!("--version {version} {settings}"))).len()
}

#[test]
fn on_redis_8_an_overflow_during_a_load_begins_a_loop() {
    assert_eq!(syncs_of_new_replica("redis-8.8", "", "load-rate = '3mb'"), 1);
    assert_eq!(syncs_of_new_replica("redis-8.8", "", "load-rate = '1280kb'"), 3);
}

#[test]
fn a_buffer_on_the_replica_ends_a_loop() {
    for (version, setting, rate) in [
        ("redis-8.8", "--set replica-full-sync-buffer-limit=256mb", "dump-rate = '2mb'"),
        ("valkey-9.1", "--set dual-channel-replication-enabled=yes", "dump-rate = '3mb'"),
    ] {
        assert!(syncs_of_new_replica(version, "", rate) > 2, "{version}");
        assert_eq!(syncs_of_new_replica(version, setting, rate), 1, "{version}");
    }
}

#[test]
fn a_reshard_takes_as_long_as_its_data_needs() {
    let reshard = r#"
        cluster = { form = "settled", replicas-per-master = 0, version = "valkey-9.1" }

        [[step]]
        at = "1s"
        [step.do.redis-cli]
        run = "--cluster reshard n1 --cluster-from n1 --cluster-to n2 --cluster-slots 20 --cluster-yes"
    "#;
    let seconds = |size: &str, atomic: bool| {
        let options = format!("--set data.size={size} --set step.0.do.redis-cli.atomic={atomic}");
        let report = run_text(&[reshard], &options).out;
        let (_, rest) =
            report.split_once("reshard` moved 20 slots in ").expect("the time of the reshard");
        rest.split(' ').next().and_then(|time| time.parse::<f64>().ok()).expect("seconds")
    };
    let key_by_key = seconds("80gb", false);
    assert_close(key_by_key, 2.0 * seconds("40gb", false), 0.1);
    // The 20 slots have 300 MB, which take 3 s to dump.
    assert!((3.0..key_by_key).contains(&seconds("80gb", true)));
}
