//! The console: redis-cli as people type it, commands that wait, files, and the help.

use std::path::Path;
use std::sync::Arc;

use super::{console_lines, screen, settle, type_keys};
use crate::tui::theme::{Depth, Theme};
use crate::tui::{Model, Msg, press, update};
use engine::base::Dur;
use engine::trace::{Fact, Level};
use scenario::Scenario;

const CLUSTER: &str = r#"
    [cluster]
    masters = 3
    replicas-per-master = 1
    form = "nodes.conf"
    config = { cluster-node-timeout = 1000, appendonly = "yes" }
"#;
const STANDALONE: &str = r#"
    [replication]
    replicas = 1
    base-port = 6379
"#;

fn parse(deployment: &str) -> Scenario {
    let text = format!(
        r#"
        title = "Console"
        end = "60s"
        {deployment}
        "#
    );
    scenario::parse("console.toml", &text, Path::new("")).unwrap_or_else(|e| panic!("{e}"))
}

fn open(scenario: &Scenario) -> Model {
    let plan = Arc::clone(&scenario.plan);
    let mut model = Model::new(plan, scenario.seed, None, Theme::new(Depth::Sixteen), (80, 24));
    settle(&mut model);
    model.playing = false;
    wait(&mut model, 3);
    model
}

fn wait(model: &mut Model, seconds: u64) {
    model.seek(model.now() + Dur::secs(seconds));
    settle(model);
}

/// Runs a line until the clock stops, and returns what the console shows below it.
fn run(model: &mut Model, line: &str) -> Vec<String> {
    let before = model.timeline().actions().len();
    model.note = None;
    update(model, Msg::Line(line.into()));
    settle(model);
    assert!(model.timeline().actions().len() > before, "{line}: {:?}", model.note);
    while model.playing {
        update(model, Msg::Tick(Dur::ms(50)));
        settle(model);
    }
    let all = model.transcript();
    let command = all.iter().rposition(|(_, typed, _)| *typed).expect("a command");
    all[command + 1..].iter().map(|(.., text)| text.clone()).collect()
}

fn error(model: &mut Model, line: &str) -> String {
    let before = model.timeline().actions().len();
    update(model, Msg::Line(line.into()));
    assert_eq!(model.timeline().actions().len(), before, "{line}");
    model.note.take().unwrap_or_default()
}

/// Returns the commands that nodes have received, with their replies.
fn received(model: &Model) -> Vec<String> {
    let mut all = Vec::new();
    for event in model.record() {
        if let Fact::Command { text, reply } = &event.fact {
            all.push(format!(
                "{}> {text}: {reply}",
                model.timeline().names().host_name(event.host)
            ));
        }
    }
    all
}

#[test]
fn redis_cli_follows_redirections_only_with_c() {
    let mut model = open(&parse(CLUSTER));
    let start = model.now();
    let moved = "MOVED 11673 127.0.0.1:7002";
    assert_eq!(
        run(&mut model, "redis-cli -c -p 7000 set order:3001 42   # it's n3's key"),
        ["OK".to_string(), format!("(n1 replied {moved}, so redis-cli asked n3)")]
    );
    assert_eq!(
        received(&model),
        [format!("n1> set order:3001 42: (error) {moved}"), "n3> set order:3001 42: OK".into()]
    );
    assert_eq!(run(&mut model, "redis-cli -p 7000 GET order:3001"), [format!("(error) {moved}")]);
    for node in ["-p 7002", "-h localhost -p 7002", "-h n3", "-p n3", "-p {n3.port}"] {
        assert_eq!(run(&mut model, &format!("redis-cli {node} GET order:3001")), ["\"42\""]);
    }
    run(&mut model, "redis-cli -p 7001 CLUSTER SETSLOT 5061 IMPORTING n1");
    run(&mut model, "n1> CLUSTER SETSLOT 5061 MIGRATING n2");
    assert_eq!(run(&mut model, "redis-cli -c -p 7002 SET bar '#'")[0], "OK");
    assert!(received(&model).ends_with(&["n2> ASKING: OK".into(), "n2> SET bar #: OK".into()]));
    assert!(model.now().since(start) < Dur::ms(50), "quick commands take no noticeable time");
}

#[test]
fn redis_cli_prints_what_the_real_one_prints() {
    let mut model = open(&parse(STANDALONE));
    assert_eq!(run(&mut model, "redis-cli -n 1 SET a{n1} n1"), ["OK"]);
    assert_eq!(run(&mut model, "redis-cli GET a{n1}"), ["(nil)"]);
    assert_eq!(run(&mut model, "redis-cli -n 1 GET a{n1}"), ["\"n1\""]);
    assert_eq!(
        run(&mut model, "redis-cli -n 99 PING"),
        ["SELECT 99 failed: ERR DB index is out of range", "PONG"]
    );
    assert_eq!(
        run(&mut model, "redis-cli -p 1234 PING"),
        [
            "Could not connect to Redis at 127.0.0.1:1234: Connection refused",
            "(No node is at 127.0.0.1:1234. Nodes: n1 127.0.0.1:6379, n2 :6380)"
        ]
    );
    let info = run(&mut model, "redis-cli INFO replication");
    assert_eq!(info[..2], ["# Replication", "role:master"]);
    assert_eq!(run(&mut model, "redis-cli INFO | grep role"), ["role:master"]);
    assert_eq!(
        run(&mut model, "redis-cli SUBSCRIBE news")[..2],
        ["Reading messages... (press Ctrl-C to quit)", "1) \"subscribe\""]
    );
    run(&mut model, "redis-cli PUBLISH news hello");
    wait(&mut model, 1);
    assert!(model.transcript().iter().any(|(.., line)| line == "3) \"hello\""));
    assert!(run(&mut model, "redis-cli SHUTDOWN NOSAVE").is_empty());
    assert!(error(&mut model, "redis-cli --latency").contains("no option `--latency`"));
}

#[test]
fn redis_cli_reaches_a_port_on_another_machine() {
    let scenario = scenario::load(Path::new("@/sentinel/sandbox.toml")).expect("a scenario");
    let mut model = open(&scenario);
    let reply = run(&mut model, "redis-cli -p 26379 SENTINEL get-master-addr-by-name mymaster");
    assert_eq!(reply.last().map(String::as_str), Some("2) \"6379\""), "{reply:?}");
}

#[test]
fn steps_run_redis_cli_like_the_console() {
    let steps = r#"
        [[step]]
        at = "3s"
        do.redis-cli.run = "-c -p 7000 MSET 'user{1001}:a' 1 'user{1001}:b' 2  # one slot"
        [[step]]
        at = "4s"
        expect.reply = { node = "n3", contains = "OK" }
        expect.redis-cli = { exit = 0, prints = "OK" }
        [[step]]
        at = "4.1s"
        do.redis-cli.run = """--cluster reshard n1 --cluster-from n1,n2 --cluster-to n3 \
            --cluster-slots 2 --cluster-yes"""
        [[step]]
        at = "5s"
        expect.redis-cli = { exit = 0, prints = "Moving slot 5461" }
    "#;
    let scenario = parse(&format!("{CLUSTER}{steps}"));
    let outcome = scenario.run(1, Level::Headline);
    assert!(outcome.ok(), "{:#?}", outcome.verdicts);
}

#[test]
fn the_clock_stops_for_a_node_that_cannot_answer() {
    let mut model = open(&parse(CLUSTER));
    for fault in ["pause n6", "power-loss n6"] {
        run(&mut model, fault);
        let start = model.now();
        let output = run(&mut model, "redis-cli --cluster check n1");
        assert_eq!(output.last().expect("a note"), "(waiting for n6, which does not respond)");
        assert!(model.now().since(start) < Dur::ms(100));
    }
}

#[test]
fn commands_finish_in_a_lesson() {
    let lesson = scenario::load(Path::new("21-wait")).expect("a lesson");
    let mut model = open(&parse(STANDALONE));
    model.lesson = lesson.lesson;
    model.hold = Some(model.now());
    assert_eq!(run(&mut model, "redis-cli WAIT 5 1500"), ["(integer) 1"]);
}

#[test]
fn the_transcript_has_nothing_from_the_future() {
    let mut model = open(&parse(STANDALONE));
    run(&mut model, "redis-cli BLPOP list 2");
    run(&mut model, "redis-cli PING");
    model.seek(model.timeline().actions()[0].0 + Dur::secs(1));
    settle(&mut model);
    let lines = console_lines(&model);
    assert!(lines.len() == 2 && lines[1].starts_with("(waiting for "), "{lines:?}");
}

/// With `appendonly yes`, a node ignores dump.rdb even if it has no append-only file.
#[test]
fn restores_a_lost_shard_from_a_backup() {
    let mut model = open(&parse(CLUSTER));
    let mut all = |lines: &str| {
        for line in lines.split("; ") {
            run(&mut model, line);
        }
        wait(&mut model, 3);
        run(&mut model, "redis-cli -c -p 7000 GET order:3001").remove(0)
    };
    all("n3> SET order:3001 42; n3> SAVE");
    all("cp n3:dump.rdb /backup/n3.rdb; cp n3:nodes.conf /backup/n3.conf");
    let lost = all("kill n3 n6; rm n3:dump.rdb n3:nodes.conf n3:appendonlydir");
    assert!(lost.contains("CLUSTERDOWN"), "{lost}");
    assert_eq!(
        all("cp /backup/n3.rdb n3:dump.rdb; cp /backup/n3.conf n3:nodes.conf; start n3"),
        "(nil)"
    );
    assert_eq!(all("n3> CONFIG SET appendonly no; n3> CONFIG REWRITE; restart n3"), "\"42\"");
    all("n3> CONFIG SET appendonly yes; n3> CONFIG REWRITE");
    assert_eq!(all("rm n3:dump.rdb; restart n3"), "\"42\"");

    update(&mut model, Msg::Line("ls".into()));
    assert_eq!(console_lines(&model).pop().expect("a file"), "/backup/n3.rdb  (1 key)");
    assert!(error(&mut model, "cp n3:dump.rdb /x").contains("`n3:dump.rdb` does not name"));
    for target in ["n3", "n3/", "/data/7002/dump.rdb", "dump.rdb", "."] {
        let error = error(&mut model, &format!("cp /backup/n3.rdb {target}"));
        assert!(error.contains("type `cp /backup/n3.rdb n3:dump.rdb`"), "{target}: {error}");
    }
    assert!(error(&mut model, "cp /backup/n3.conf n3:dump.rdb").contains("not the same kind"));
    assert!(error(&mut model, "rm n3:dump").contains("n3:dump.rdb"));
}

#[test]
fn typing_ahead_does_not_cut_a_command_short() {
    let mut model = open(&parse(CLUSTER));
    for key in ":redis-cli -c -p 7000 SET foo 1\nn3> GET foo\nn3> BLPOP {foo}s 1\n".chars() {
        press(&mut model, key);
    }
    settle(&mut model);
    type_keys(&mut model, "n3> PI");
    while model.playing {
        update(&mut model, Msg::Tick(Dur::ms(50)));
        settle(&mut model);
    }
    let replies = received(&model);
    assert_eq!(replies[2..], ["n3> GET foo: \"1\"", "n3> BLPOP {foo}s 1: (nil)"]);
}

#[test]
fn help_opens_at_the_faults() {
    let mut model = open(&parse(CLUSTER));
    type_keys(&mut model, ":CLUSTER INFO\nhelp\n");
    let help = screen(&model);
    assert!(help.contains("kill NODE...") && help.contains("pgdn shows more"), "{help}");
    assert!(!help.contains("cluster_size"), "{help}");
    type_keys(&mut model, "PING\n");
    assert!(screen(&model).contains("PONG"));
}
