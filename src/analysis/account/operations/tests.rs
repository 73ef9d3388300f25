use std::path::Path;

use super::*;
use engine::base::Dur;
use engine::trace::Level;

const CLUSTER: &str = "[cluster]\nform = 'settled'\nconfig.cluster-node-timeout = 5000\n";
const SENTINEL: &str = "[replication]\nreplicas = 1\n[sentinel]\nsentinels = 3\n";
const RESHARD: &str = "--cluster reshard n1 --cluster-from n1 --cluster-to n2 --cluster-slots 40";

fn command(at: &str, node: &str, run: &str) -> String {
    step(at, &format!("command = {{ node = '{node}', run = '{run}' }}"))
}

fn redis_cli(at: &str, run: &str) -> String {
    step(at, &format!("redis-cli.run = '{run}'"))
}

fn step(at: &str, action: &str) -> String {
    format!("[[step]]\nat = '{at}'\ndo.{action}\n")
}

/// Runs the steps, and returns the operations at the end. On the way, it checks that a reader which
/// follows the run agrees with one that reads it afterwards, at every time.
fn operations(deployment: &str, steps: &[String]) -> Operations {
    let text = format!("title = 'Commands'\n{deployment}\n{}", steps.concat());
    let scenario = scenario::parse("commands", &text, Path::new("")).expect("valid");
    let mut w = engine::check::Run::new(&scenario.plan, 1, Level::Notice).world;
    let mut follower = OperationsReader::default();
    let mut seen = Vec::new();
    for pause in [Dur::ms(2); 600].into_iter().chain([Dur::ms(100); 150]) {
        w.run_for(pause);
        follower.read(&w.trace.events, &w.names);
        seen.push((w.now(), follower.at(w.now())));
    }
    let mut at_once = OperationsReader::default();
    at_once.read(&w.trace.events, &w.names);
    assert_eq!(follower, at_once);
    for (time, operations) in seen {
        assert_eq!(at_once.at(time), operations, "at {time:?}");
    }
    at_once.at(w.now())
}

/// Returns the outcome of each operation in a few words.
fn outcomes(deployment: &str, steps: &[String]) -> Vec<String> {
    let mut outcomes = Vec::new();
    for operation in operations(deployment, steps).all {
        let progress = match &operation.progress {
            Progress::Running { .. } => "Running".into(),
            Progress::Done => "Done".into(),
            Progress::Failed(Failure::ProcessEnded(_)) => "ProcessEnded".into(),
            Progress::Failed(failure) => format!("{failure:?}"),
        };
        let slots = operation.slots_moved.map(|slots| format!(", {slots} slots"));
        outcomes.push(progress + &slots.unwrap_or_default());
    }
    outcomes
}

fn version(name: &str) -> String {
    format!("{CLUSTER}version = '{name}'\n[data]\nsize = '300mb'\n")
}

#[test]
fn a_command_ends_with_its_reply_or_its_process() {
    let steps = [
        command("1s", "n1", "BLPOP b 2"),
        command("1s", "n2", "CLUSTER NONSENSE"),
        command("4s", "n1", "BLPOP b 0"),
        command("4s", "n6", "SHUTDOWN NOSAVE"),
        command("5s", "n6", "PING"),
        step("5s", "pause = 'n5'"),
        command("6s", "n5", "PING"),
        step("7s", "kill = 'n5'"),
        step("8s", "remove = ['/backup/none']"),
    ];
    let unknown = r#"Error("ERR unknown subcommand 'NONSENSE'. Try CLUSTER HELP.")"#;
    assert_eq!(
        outcomes(CLUSTER, &steps),
        ["Done", unknown, "Running", "Done", "NotRunning", "ProcessEnded", "NoSuchFile"]
    );
}

#[test]
fn a_redirected_redis_cli_is_one_operation() {
    let steps = [redis_cli("1s", "-c -p 7000 SET a 1"), redis_cli("2s", "-p 7000 SET a 1")];
    let [followed, refused] = &operations(CLUSTER, &steps).all[..] else { panic!("two") };
    assert_eq!((&followed.progress, followed.requests.len()), (&Progress::Done, 2));
    assert_eq!(refused.complaint(), Some("MOVED 15495 127.0.0.1:7002"));
}

#[test]
fn a_failover_by_command_lasts_until_it_succeeds_or_is_given_up() {
    let steps = [
        command("1s", "n4", "CLUSTER FAILOVER"),
        command("2s", "n5", "CLUSTER FAILOVER TAKEOVER"),
        step("3s", "pause = 'n3'"),
        redis_cli("3100ms", "-p 7005 CLUSTER FAILOVER"),
    ];
    let timed_out = r#"Abandoned("Manual failover timed out.")"#;
    assert_eq!(outcomes(CLUSTER, &steps), ["Done", "Done", timed_out]);

    let steps = [
        command("1s", "n1", "FAILOVER"),
        step("5s", "pause = 'n1'"),
        command("5100ms", "n2", "SET a 1"),
        command("6s", "n2", "FAILOVER TIMEOUT 500"),
    ];
    let aborted = r#"Abandoned("Replica never caught up before timeout")"#;
    assert_eq!(outcomes("[replication]\nreplicas = 1\n", &steps), ["Done", "Done", aborted]);

    let all = operations(SENTINEL, &[command("1s", "s1", "SENTINEL FAILOVER mymaster")]).all;
    assert_eq!(all[0].progress, Progress::Done);
    assert!(all[0].span.length() > Dur::ms(100), "{all:?}");
}

#[test]
fn counts_the_slots_of_a_reshard() {
    let confirmed = redis_cli("1s", &format!("{RESHARD} --cluster-yes"));
    assert_eq!(outcomes(CLUSTER, std::slice::from_ref(&confirmed)), ["Done, 40 slots"]);
    let question = "Do you want to proceed with the proposed reshard plan (yes/no)?";
    let unconfirmed = format!("Unconfirmed({question:?}), 0 slots");
    assert_eq!(outcomes(CLUSTER, &[redis_cli("1s", RESHARD)]), [unconfirmed]);

    // valkey-cli exits with 0 all the same.
    let steps = [confirmed, step("1500ms", "kill = 'n2'")];
    let [reshard] = &operations(&version("valkey-9.1"), &steps).all[..] else { panic!("one") };
    assert_eq!(reshard.exit.map(|exit| exit.code), Some(0));
    assert!(
        reshard.complaint().is_some_and(|line| line.contains("MoveSlot failed")),
        "{reshard:?}"
    );
    assert!((1..40).contains(&reshard.slots_moved.expect("a reshard")), "{reshard:?}");
}

#[test]
fn an_atomic_migration_lasts_until_its_slots_have_moved() {
    let export = command("1s", "n1", "CLUSTER MIGRATESLOTS SLOTSRANGE 0 1999 NODE {n2.id}");
    let import = command("1s", "n2", "CLUSTER MIGRATION IMPORT 0 999 2000 2999");
    let valkey = version("valkey-9.1");
    let redis = version("redis-8.8");
    assert_eq!(outcomes(&valkey, std::slice::from_ref(&export)), ["Done, 2000 slots"]);
    assert_eq!(outcomes(&redis, std::slice::from_ref(&import)), ["Done, 2000 slots"]);

    let failed = &outcomes(&valkey, &[export, step("1020ms", "kill = 'n2'")])[0];
    assert!(failed.starts_with("Abandoned(") && failed.ends_with(", 0 slots"), "{failed}");

    // Redis retries until the import is cancelled.
    let steps = [
        step("500ms", "kill = 'n4'"),
        import,
        step("1020ms", "kill = 'n1'"),
        command("9s", "n2", "CLUSTER MIGRATION CANCEL ALL"),
    ];
    let retried = &operations(&redis, &steps[..3]).all[0];
    assert!(retried.is_running() && retried.complaint().is_some(), "{retried:?}");
    let cancelled = r#"Abandoned("Cancelled due to user request"), 0 slots"#;
    assert_eq!(outcomes(&redis, &steps), [cancelled, "Done"]);
}

#[test]
fn only_a_shutdown_that_waits_in_vain_has_timed_out() {
    let mut steps =
        vec![step("1s", "pause = 'n4'"), command("2s", "n1", "SET b 1"), step("3s", "stop = 'n1'")];
    let redis = version("redis-8.8");
    let [timeout] = operations(&redis, &steps).shutdown_timeouts[..] else { panic!("one") };
    assert_eq!((timeout.span.length().as_ms() / 1000, timeout.lagging_replicas), (10, 1));
    steps.push(step("5s", "resume = 'n4'"));
    assert_eq!(operations(&redis, &steps).shutdown_timeouts, []);
}

#[test]
fn a_reset_ends_the_failover_that_a_replica_is_waiting_for() {
    let steps = [
        step("100ms", "pause = 'n1'"),
        command("200ms", "n4", "CLUSTER FAILOVER"),
        command("1s", "n4", "CLUSTER RESET"),
    ];
    assert_eq!(outcomes(CLUSTER, &steps), [r#"Abandoned("CLUSTER RESET")"#, "Done"]);
}
